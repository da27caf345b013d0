// SPDX-License-Identifier: Apache-2.0

// What hooks are told of members that come and go, and of children that change places for that.

extension HubMachine {
    /// Compares the members of a new view with those of the one before, and tells of each that came or went.
    mutating func tellMembers(of next: MemberView) {
        if next.standing == .left { return }
        let lives = Set(next.members.map(\.incarnation))
        let left = hub.view?.members.filter { $0.name != hub.node && !lives.contains($0.incarnation) } ?? []
        let joined = next.members.filter { $0.name != hub.node && !hub.memberLives.contains($0.incarnation) }
        if left.isEmpty, joined.isEmpty { return }
        let news =
            left.map { NodesRedistribution(member: $0, change: .left) }
            + joined.map { NodesRedistribution(member: $0, change: .joined) }
        for change in news { hub.step.announce(.memberChanged(change, .noticed)) }
        lock()
        for change in news { hub.step.announce(.memberChanged(change, .acting)) }
        changes.open += news
        changes.isSure = nil
        // Of a node that sees many come and go, and never gets to act.
        while changes.open.count > Limits.peers { hub.step.tell(.memberChanged(changes.open.removeFirst(), .settled)) }
    }

    private mutating func lock() {
        if changes.isLocked { return }
        changes.isLocked = true
        hub.step.announce(.locked(true))
    }

    /// Tells whether children change places, and when they have found them after members came or went.
    mutating func tellSettled() {
        let isMoving = hosting.children.leaving > 0 || hosting.children.arriving > 0 || hosting.children.retried > 0
        if isMoving || (hub.isPartitioned && isBorn) { return lock() }
        guard changes.isLocked, isBorn else { return }
        if !changes.open.isEmpty {
            guard hasRedistributed() else { return }
            for change in changes.open { hub.step.tell(.memberChanged(change, .settled)) }
            changes.open = []
        }
        changes.isLocked = false
        hub.step.tell(.locked(false))
    }

    private mutating func hasRedistributed() -> Bool {
        if changes.isSure == nil { changes.isSure = hub.isConfirmed() }
        guard sweep.left == 0, !hub.registry.hasDirty, hosting.children.takenOver == 0, hosting.moveQueue.count == 0,
            !placer.isAskingStrategy(&hub)
        else {
            return false
        }
        return hub.isPastMargin() && (changes.isSure == true || hub.now >= hub.confirmedAnyway)
    }
}

/// Members that came or went, for which children still change places.
struct MemberChanges: Hashable, Sendable {
    var open: [NodesRedistribution] = []
    /// Whether all others had told what they have when the last of them was noticed. If not, a joiner may have refused children
    /// that it takes in a moment, and what a lost node ran is taken over once they had the time to.
    var isSure: Bool?
    /// What ``HubNote/locked(_:)`` told last.
    var isLocked = false
}
