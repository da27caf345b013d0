// SPDX-License-Identifier: Apache-2.0

/// Finds the children that have a tag, from the lists of all members and of the store.
///
/// One node's registry may be behind, but some member has every start and change that was acknowledged. So a child
/// counts if any list has it. Where the lists differ, the newest entry says whether it has been stopped or has lost
/// the tag since.
package struct TagCensus: Sendable {
    /// What one member's entry says about a child.
    package struct Entry: Equatable, Sendable {
        package let version: DesiredChild.Version
        /// The child is stopped, or runs without the tag.
        package let rulesOut: Bool

        package init(version: DesiredChild.Version, rulesOut: Bool) {
            self.version = version
            self.rulesOut = rulesOut
        }
    }

    private let own: [(id: ChildID, kind: ProcessKind)]
    /// The children that some list has and another lacks.
    package private(set) var disputed: [ChildID: ProcessKind] = [:]
    private var newest: [ChildID: Entry] = [:]

    /// - Parameter own: this node's list.
    package init(_ own: [(id: ChildID, kind: ProcessKind)]) { self.own = own }

    /// Is the same for lists of the same ids, so that a member whose list agrees need not send it.
    package static func digest(of list: [(id: ChildID, kind: ProcessKind)]) -> UInt64 {
        list.reduce(0) { $0 &+ SlotTable.hash($1.id.rawValue) }
    }

    /// Whether the lists of the other members are enough. A majority includes a holder of every acknowledged start.
    package static func isComplete(without silent: Int, of members: Int) -> Bool { silent == 0 || silent * 2 < members }

    /// Adds the whole list of another member.
    package mutating func add(_ list: [ChildID: ProcessKind]) {
        var onlyThere = list
        for (id, kind) in own where onlyThere.removeValue(forKey: id) != kind { disputed[id] = list[id] ?? kind }
        disputed.merge(onlyThere) { $1 }
    }

    /// Adds a child whose stored specification has the tag. It may be awake, and have other tags by now.
    package mutating func add(stored child: Child) { disputed[child.id] = disputed[child.id] ?? child.kind }

    package mutating func hear(_ entry: Entry, of child: ChildID) {
        if newest[child].map({ $0.version < entry.version }) ?? true { newest[child] = entry }
    }

    /// The result, unordered.
    package var children: [(id: ChildID, kind: ProcessKind)] {
        if disputed.isEmpty { return own }
        return own.filter { disputed[$0.id] == nil }
            + disputed.filter { newest[$0.key]?.rulesOut != true }.map { ($0.key, $0.value) }
    }
}

extension Registry {
    /// `nil` if this node has no registered entry. The tags of any other are only a caller's guess.
    package func censusEntry(of child: ChildID, tag: String) -> TagCensus.Entry? {
        guard let slot = peek(child), isRegistered(slot), let desired = desired(of: slot) else { return nil }
        let rulesOut = desired == .running ? !tags(of: slot).contains(tag) : !isAsleep(slot)
        return TagCensus.Entry(version: version(of: slot), rulesOut: rulesOut)
    }
}
