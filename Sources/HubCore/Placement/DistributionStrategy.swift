// SPDX-License-Identifier: Apache-2.0

/// Decides which node runs which child: a value, asked with whole batches.
///
/// There are two ways to answer. ``owners(of:copies:in:)`` names the same nodes on every node and each time, as hashing does.
/// ``place(_:_:copies:in:)`` is asked once, about whole children, and its answer is recorded: it may look at load, chance
/// or what the start says.
///
/// ```swift
/// struct ByName: DistributionStrategy {
///     func owners(of children: [ChildID], copies: Int, in view: PlacementView) -> [[NodeName]] {
///         let names = view.members.map(\.name).sorted()
///         return children.map { _ in Array(names.prefix(copies)) }
///     }
/// }
/// ```
public protocol DistributionStrategy: Sendable {
    /// ``DecidedBy/everyNode`` by default. ``DecidedBy/leader`` is the older way to say that answers are recorded:
    /// ``owners(of:copies:in:)`` answers for ``place(_:_:copies:in:)`` then.
    var decidedBy: DecidedBy { get }
    /// Whether children move when a node joins; they do by default. Of answers that are recorded only those of a strategy
    /// that looks at load are asked anew then.
    var movesOnJoin: Bool { get }
    /// Registered with the hub for as long as it uses the strategy; none by default.
    var hooks: [Hook] { get }

    /// How often nodes measure their load for this strategy; `nil`, the default, if it does not look at it.
    var loadMeasurement: LoadMeasurement? { get }

    /// Looks at a start before anything is done about it; accepts all by default. Called once, on the node that was asked.
    ///
    /// - Throws: ``HubError`` if these children cannot be placed; nothing of the start is done then.
    func validate(_ children: [Child], _ options: StartOptions) throws(HubError)

    /// The nodes that own each child, the one that shall run it first.
    ///
    /// With ``DecidedBy/everyNode`` the same children, copies and members must give the same answer on every node and
    /// each time.
    ///
    /// - Parameters:
    ///   - children: the ids to place.
    ///   - copies: how many nodes each child shall be on, at least 1; fewer are named where there are fewer.
    ///   - view: who is there; the answer names no others.
    /// - Returns: as many lists as there are children, in their order; an empty list where no node takes the child.
    func owners(of children: [ChildID], copies: Int, in view: PlacementView) -> [[NodeName]]

    /// The nodes that each of these children is to run on, the first choice first; by default `nil`: ``owners(of:copies:in:)``
    /// decides.
    ///
    /// Asked once, by the node that was asked for the start, with all its children; the answer is recorded with them. When
    /// all nodes recorded for a child are lost, one node asks again, with ``Child/nodes`` as they were recorded: the same
    /// answer lets the child wait for them, one that names no member leaves it to `owners`.
    ///
    /// It may take its time: nothing else waits for it.
    ///
    /// - Parameters:
    ///   - children: the children to place.
    ///   - options: of the start; `nil` when the strategy is asked again.
    ///   - copies: how many nodes each child shall be on, at least 1.
    ///   - view: who is there. A start whose children are given other nodes than these, or none, fails as a whole.
    /// - Returns: as many lists as there are children, in their order. ``NodeName/anywhere`` stands for all others.
    func place(
        _ children: [Child], _ options: StartOptions?, copies: Int, in view: PlacementView
    ) -> [[NodeName]]?
}

extension DistributionStrategy {
    public var decidedBy: DecidedBy { .everyNode }
    public var movesOnJoin: Bool { true }
    public var hooks: [Hook] { [] }
    public var loadMeasurement: LoadMeasurement? { nil }
    public func validate(_ children: [Child], _ options: StartOptions) throws(HubError) {}
    public func place(
        _ children: [Child], _ options: StartOptions?, copies: Int, in view: PlacementView
    ) -> [[NodeName]]? {
        decidedBy == .leader ? owners(of: children.map(\.id), copies: copies, in: view) : nil
    }
}

/// Who asks a strategy where a child belongs.
public enum DecidedBy: UInt8, Hashable, Sendable, CaseIterable {
    /// Each node for itself, whenever it wants to know: the answer must be the same everywhere.
    case everyNode = 0
    /// One node, once; its answer is recorded with the wish, so it need not be the same each time.
    case leader = 1
}

extension NodeName {
    /// Last in a list of nodes for a child: any other, by hashing, while none of those before it is there.
    public static let anywhere: NodeName = "*"
}
