// SPDX-License-Identifier: Apache-2.0

// What this node may do just now. Questions are `mutating` so that the context is not copied to answer them.

extension HubContext {
    /// Whether this node acts at all: a joining node waits, an unsure one as well.
    @inline(__always)
    var serves: Bool {
        mutating get { view?.standing == .serving && (registry.isReady) && !isHalted }
    }

    /// Whether it asks others for something: also while it leaves.
    @inline(__always)
    var acts: Bool {
        mutating get { registry.isReady && (view?.standing == .serving || view?.standing == .leaving) }
    }

    /// Whether it runs what it agreed to take before it began to leave: who gave it counts on that.
    var takesIn: Bool {
        mutating get { acts && !isHalted && !(drain?.isStopping ?? false) }
    }

    /// Whether what nobody seems to have may be started: the others have told what they have, or had the time to.
    @inline(__always)
    mutating func mayStart() -> Bool {
        serves && isConfirmed() && isPastMargin() && formerMembers.areBack(at: now)
    }

    /// Whether what a life of this node ran that was declared dead, and nobody seems to have taken, may go on.
    @inline(__always)
    mutating func mayGoOn() -> Bool {
        acts && !isHalted && isConfirmed() && isPastMargin()
    }

    @inline(__always)
    mutating func isConfirmed() -> Bool {
        view != nil && (now >= confirmedAnyway || registry.exchangedMembers == otherMembers)
    }

    /// Whether some member has told what it has, if there are any, or had the time to.
    mutating func hasHeard() -> Bool {
        registry.isReady && (registry.exchangedMembers > 0 || isConfirmed())
    }

    /// How many nodes are to hold a wish before it is acknowledged: a majority, so at least two where there are two. Where a
    /// node tells only a few, as many as these: so one of them may be slow.
    @inline(__always)
    var neededHolders: Int {
        let majority = (view?.members.count ?? 1) / 2 + 1
        return registry.fanout.map { min(majority, max($0, min(2, $0 + 1))) } ?? majority
    }

    /// Whether this node's side of the cluster may run nothing.
    var isPartitioned: Bool { !quorum.hasQuorum }

    /// Whether this node may run nothing, whoever says so.
    var isHalted: Bool { isAuthorityLost || isPartitioned }

    /// Whether what members fell silent with may be taken over: by now they know that they lack quorum.
    func isPastMargin() -> Bool { now >= takeoverFrom }

    /// Whether this node, which leaves, runs a child no longer: nobody takes it, or there is no more time.
    func isLeft(owner: NodeName?, isMoving: Bool = false) -> Bool {
        guard let drain, drain.leaves else { return false }
        return drain.isStopping || (owner == nil && !isMoving && drain.stopsAt == nil)
    }

    /// Notes whether a node that stays has to keep a child.
    mutating func keep(_ slot: Slot, _ isKept: Bool) {
        if isKept { drain?.kept.insert(slot) } else if drain?.kept.isEmpty == false { drain?.kept.remove(slot) }
    }
}
