// SPDX-License-Identifier: Apache-2.0

// Queries by which a test cluster finds out whether a node has settled.
//
// A node has *stepped aside* if it hosts nothing because it alone cannot save. A member's *share* is the range of ids
// that it owns (``HashRanges``). *Votes* are the records by which the nodes count each other in the shared store.

extension HubMachine {
    /// Describes what this node's part of the hub is still doing; `nil` if it is idle. It looks at every hosted child,
    /// so it is meant for a test cluster.
    ///
    /// - Parameter version: the version of the node's newest view of the members.
    package func unfinishedWork(inView version: UInt64) -> String? {
        guard hub.view?.version == version, isIdle else { return "it is acting on a change" }
        if hub.awaitsVerdict { return "it is comparing its store and its clock with the members'" }
        if votes?.isUnsettled(at: hub.now) == true {
            return "it is counting \(hub.quorum.knownSize) votes in the store"
        }
        if saving.hasSteppedAside, !saving.isFailing { return "it is about to take processes again" }
        if !hub.hashRanges.isAtRest, !hub.isHalted { return "members are exchanging their shares" }
        if let child = hosting.duplicates.keys.min() { return "a state of \(child) waits to be merged" }
        if watches.isConfirming { return "it is asking the members whether a watched process has ended" }
        if hosting.children.retried > 0, !hub.isHalted { return "a move is about to be retried" }
        for index in 0..<hosting.children.capacity {
            guard let child = hosting.children[UInt32(index)], let work = unfinishedWork(of: child) else { continue }
            return "\(hub.registry.id(of: child.slot.slot)) is \(work)"
        }
        return nil
    }

    /// Describes what a child is in the middle of. A *halted* node lacks its quorum or its authority.
    private func unfinishedWork(of child: HostedChild) -> String? {
        if hub.isHalted { return child.phase == .active && !child.isSuspended ? "being suspended" : nil }
        switch child.phase {
        case .waiting, .given: return nil
        case .queued, .claiming, .starting, .hidden, .opening, .ending: return "\(child.phase)"
        case .active:
            if child.move != nil { return "moving" }
            if hosting.unacknowledged.contains(child.slot.slot) { return "not known to enough members yet" }
            if child.mayPassivate { return "falling asleep" }
            if child.isMerging || child.countedUntil != nil { return "meeting a duplicate" }
            return child.isSuspended || child.epoch.stamp < hub.incarnationBegan ? "being resumed" : nil
        }
    }
}

extension HubMachine {
    /// When each grace period for a lost node ends.
    package var gracePeriodEnds: [Instant] { hub.gracePeriods.all.map(\.end) }

    /// Shortens backoffs and grace periods, as a test's clock advances.
    mutating func age(by time: Duration) {
        hosting.age(by: time)
        hub.ageGracePeriods(by: time)
    }

    mutating func wakeAfterAging() {
        hosting.wakeAfterAging(&hub)
        if hub.endGracePeriods() { beginSweep() }
        for end in gracePeriodEnds { hub.due.add(.grace, at: end) }
    }

    /// Whether the child is about to move to this node with its state.
    package func handsOver(_ child: ChildID, to target: NodeName) -> Bool {
        let move = registry.peek(child).flatMap(hosting.children.index(of:)).flatMap { hosting.children[$0]?.leaving }
        return move?.target == target && move?.manner == .handover
    }
}
