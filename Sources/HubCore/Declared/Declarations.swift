// SPDX-License-Identifier: Apache-2.0

// A *declared* child is one that a member's configuration lists. This file tracks when no member lists it any more.

/// What happens to declared children once no member's configuration declares them.
public struct UndeclaredChildren: Hashable, Sendable {
    let stops: Bool
    let time: Duration

    /// Keeps the children running, and reports each through the hook ``HookKey/childUndeclared``.
    public static let keep = Self(stops: false, time: .seconds(60))

    /// Stops the children after a delay.
    ///
    /// - Parameter time: how long a child must stay undeclared. Make it longer than a node takes to restart.
    public static func stop(after time: Duration = .seconds(60)) -> Self { Self(stops: true, time: time) }
}

/// Tracks which members declare which children. A child becomes undeclared when the last of them leaves.
package struct Declarations: Equatable, Sendable {
    private var declared: [Incarnation: Set<ChildID>] = [:]
    /// The undeclared children, and when each became so.
    private var left: [ChildID: Instant] = [:]

    /// An update of a declared child would make the configuration wrong.
    package static let refusalOfUpdate = "a configuration declares it: change it there, and raise its revision"

    package init() {}

    package mutating func note(_ children: Set<ChildID>, of incarnation: Incarnation) {
        declared[incarnation] = children
        for child in children { left[child] = nil }
    }

    /// Whether another member declares the child.
    func contains(_ child: ChildID) -> Bool { declared.values.contains { $0.contains(child) } }

    /// Forgets the declarations of members that have left. `own` are this node's declarations.
    ///
    /// - Returns: whether any child became undeclared.
    package mutating func see(_ others: Set<Incarnation>, besides own: Set<ChildID>, at now: Instant) -> Bool {
        let gone = declared.filter { !others.contains($0.key) }
        guard !gone.isEmpty else { return false }
        for incarnation in gone.keys { declared[incarnation] = nil }
        let named = declared.values.reduce(own) { $0.union($1) }
        let news = gone.values.reduce(into: Set<ChildID>()) { $0.formUnion($1) }.subtracting(named)
        for child in news where left[child] == nil { left[child] = now }
        return !news.isEmpty
    }

    /// Removes and returns the children that have been undeclared for `time`.
    ///
    /// - Parameter others: the other members. Nothing is returned until all have sent their declarations.
    package mutating func take(after time: Duration, others: Set<Incarnation>, at now: Instant) -> [ChildID] {
        guard others.allSatisfy({ declared[$0] != nil }) else { return [] }
        let due = left.filter { $0.value.advanced(by: time) <= now }.keys.sorted()
        for child in due { left[child] = nil }
        return due
    }

    /// Whether any undeclared child has yet to be returned by `take`.
    package var isWaiting: Bool { !left.isEmpty }
}
