// SPDX-License-Identifier: Apache-2.0

extension HubContext {
    var hasOlderMembers: Bool { older.nodes.contains { view?.contains($0) == true } }

    /// Whether this node, as the owner, may write the tombstone of a child on an older host. If not, it has announced
    /// the stop, and decides again when the request is repeated.
    mutating func olderHostOwesNothing(for child: ChildID, on host: NodeName) -> Bool {
        let number = SlotTable.hash(child.rawValue)
        if let time = older.settled.removeValue(forKey: number), time.duration(to: now) < Limits.stopWanted {
            return true
        }
        step.send(
            .record(.stopComing([child], request: number, stop: random.next(), within: Limits.stopWanted * 2)), to: host
        )
        return false
    }

    mutating func heardFromOlderHost(_ message: RecordMessage) {
        guard case .owing(let number, [], absent: []) = message else { return }
        if older.settled.count >= Limits.decidedChunks { older.settled = [:] }
        older.settled[number] = now
    }
}

extension HubMachine {
    /// An older member finds an heir, and an entity that it has readers of, only in the registry.
    mutating func needsListingForOlder(_ slot: Slot, _ kind: ProcessKind) -> Bool {
        guard hub.hasOlderMembers else { return false }
        return kind == .heir
            || listing.follows.nodes(following: hub.registry.id(of: slot)).contains(where: hub.older.contains)
    }

    /// Whether an older owner would write a child's tombstone without this node saving the stop first.
    package mutating func isStoppedByOlderOwner(_ child: ChildID) -> Bool {
        hub.ownerOrRefuser(of: child, hub.registry.find(child), kind: nil).map(hub.older.contains) ?? false
    }
}
