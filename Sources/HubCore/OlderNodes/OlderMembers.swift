// SPDX-License-Identifier: Apache-2.0

// This folder has what only nodes of 1.0 and 1.1 need, as have those of this name in `ProcessHub` and `HubTransport`.
// A release forms one cluster with the two before it. So what is for 1.0 can go in 1.3, and the rest in 1.4.

package enum OlderRelease: Equatable, Sendable {
    /// It has no heirs.
    case version1
    /// Its owners and requesters announce a stop, and it finds an unlisted process only by having it listed.
    case version1Point1
}

/// The peers that run an older release.
struct OlderMembers: Equatable, Sendable {
    fileprivate var releases: [NodeName: OlderRelease] = [:]
    /// When a host of 1.1 has said that a child owes nothing, by the hash of the child's id.
    fileprivate var settled: [UInt64: Instant] = [:]

    func contains(_ node: NodeName) -> Bool { !releases.isEmpty && releases[node] != nil }

    /// - Returns: whether this is news.
    mutating func see(_ node: NodeName, _ release: OlderRelease?) -> Bool {
        exchange(&releases[node], with: release) != release
    }
}

extension HubContext {
    var hasOlderMembers: Bool { older.releases.keys.contains { view?.contains($0) == true } }

    /// Whether this node, as the owner, may write the tombstone of a child on an older host. If not, it has announced
    /// the stop, and decides again when the request is repeated.
    mutating func olderHostOwesNothing(for child: ChildID, on host: NodeName) -> Bool {
        guard older.releases[host] == .version1Point1 else { return true }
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

extension Registry {
    /// Whether the node is known to check a guessed specification.
    func takesGuesses(_ name: NodeName) -> Bool {
        let named = peers.indices.filter { peers[$0].name == name }
        return !named.isEmpty && named.allSatisfy { peers[$0].takesGuesses == true }
    }

    /// Whether a member runs a release that finds only listed children.
    var needsAllListed: Bool { peers.indices.contains { peers[$0].isMember && peers[$0].takesGuesses == false } }
}
