// SPDX-License-Identifier: Apache-2.0

// Tracks this node's quorum during network partitions. A side without quorum, or a node that has lost its authority,
// starts nothing and suspends its instances. They keep their state and resume on recovery, unless another node runs
// their children by then.
//
// ``QuorumWatch`` says which members count as silent.
//
// A *sweep* rechecks all children. The `.confirmation` timer begins one.

extension HubMachine {
    /// Re-evaluates the quorum for a new view of the members, and sends new members what this node knows of the
    /// cluster.
    mutating func watchQuorum(in view: MemberView) {
        changeVotes { [own = hub.incarnation] in $0.see(view, as: own, at: $1) }
        if hub.quorum.isIdle { return }  // no quorum is required
        if hub.quorum.see(view, hub.settings.partition, at: hub.now) { delayTakeovers() }
        if hub.quorum.seeksCluster, seeksUntil == nil {
            let end = hub.now.advanced(by: Limits.aloneAfter * max(1, hub.settings.distance))
            seeksUntil = end
            hub.due.add(.founding, at: end)
        }
        tellQuorum()
        if !hub.quorum.missesSilent { hub.takeoverFrom = min(hub.takeoverFrom, hub.now) }
        for member in view.members where member.name != hub.node && !hub.memberIncarnations.contains(member.incarnation)
        {
            hub.tellCluster(to: member.name)
        }
    }

    /// Delays takeovers by the *margin*: the time that a silent member needs to notice that it has no quorum.
    private mutating func delayTakeovers() {
        let margin = hub.settings.takeoverMargin
        guard margin > .zero else { return }
        hub.takeoverFrom = hub.now.advanced(by: margin)
        hub.due.add(.confirmation, at: hub.takeoverFrom)
    }

    /// Merges a peer's knowledge of the cluster's size, and of the last time that an operator reset it.
    mutating func heard(_ news: ClusterNews, from peer: NodeName) {
        guard hub.registry.observe(news.reset, from: peer, at: hub.now, into: &hub.step.actions) else { return }
        // Ignore a non-member, whose message may be late and stale. A node that has never had a quorum does listen,
        // except to a cluster of one under a majority rule: that size would make this node a majority by itself too.
        let isForNewcomer = !hub.quorum.hasBegun && (news.size > 1 || hub.quorum.majoritySize == nil)
        guard hub.view?.contains(peer) == true || isForNewcomer else { return }
        // A member that hosts nothing may know of no other host than this one.
        if hub.quorum.seeksCluster, hub.view?[peer]?.traits.weight == 0, news.size == 1, news.reset == .zero { return }
        let isOutnumbered = hub.lostMembers.outnumberThisSide || hub.isOutnumberedByNonMembers
        if news.reset > hub.quorum.reset, isOutnumbered { forgetLostMembers() }
        hub.quorum.hear(news, in: hub.view, hub.settings.partition, at: hub.now)
        tellQuorum()
    }

    /// Treats the current members as the whole cluster, at an operator's request.
    mutating func resetClusterSize() {
        guard let view = hub.view else { return }
        forgetLostMembers()
        hub.quorum.resetSize(under: hub.registry.mint(at: hub.now), in: view, hub.settings.partition, at: hub.now)
        tellQuorum()
        for member in view.members where member.name != hub.node { hub.tellCluster(to: member.name) }
    }

    private mutating func forgetLostMembers() {
        if hub.endOfWaitForLost != nil { beginSweep() }
        hub.lostMembers.forget()
        resumePostponedStops()
    }

    /// Rechecks the children whose automatic stop was postponed on the smaller side of a partition, once that is over.
    mutating func resumePostponedStops() {
        guard hub.lostMembers.hasPostponedStop, !hub.isOnSmallerSide else { return }
        hub.lostMembers.hasPostponedStop = false
        hub.due.add(.confirmation, at: hub.now)
        if declarations.isWaiting { hub.due.add(.undeclared, at: hub.now) }
    }

    /// Why this node has no quorum, in words that follow "because"; `nil` if it has one.
    package var quorumRefusal: String? {
        guard hub.isPartitioned else { return nil }
        let members = hub.quorum.members
        let least = hub.settings.minimumMembers
        if !hub.quorum.hasMinimum {
            return "it sees \(hub.view?.members.count ?? 0) members, and minimumMembers is \(least)"
        }
        if hub.quorum.seeksCluster {
            return "it has no states, and has not found the nodes that may have them: start those. If this is a new "
                + "cluster, run `phub reset-size`, or set `partition = .majority(initialSize:)`"
        }
        if let votes, votes.decides { return votes.refusal(at: hub.now) }
        let size = hub.quorum.majoritySize ?? hub.quorum.knownSize
        return "it sees \(members) of \(size) members: check its seeds and the network. If the others are gone "
            + "for good, run `phub reset-size`"
    }

    /// Reports a change of the quorum or of the cluster's size, and rechecks the children and the waiting operations.
    mutating func tellQuorum() {
        hub.registry.hasQuorum = hub.quorum.hasQuorum
        if let size = hub.quorum.majoritySize, size != reportedSize {
            reportedSize = size
            hub.step.announce(.sizeChanged(size))
        }
        // A new node reports nothing until it has counted the votes in the shared store, or has had time to meet the
        // nodes that start with it.
        let isSeeking = hub.quorum.seeksCluster && hub.now < seeksUntil ?? .distantFuture
        if votes?.isUndecided == true || isSeeking { return wasUndecided = true }
        let hasChanged = exchange(&reportedQuorum, with: hub.quorum.hasQuorum) != reportedQuorum
        guard exchange(&wasUndecided, with: false) || hasChanged else { return }
        if hasChanged {
            hub.step.announce(.quorumChanged(reportedQuorum, members: hub.quorum.members, of: hub.quorum.knownSize))
            // Another side may have had quorum until now.
            let mayOverlap = votes.map { !$0.decides || $0.mayOverlap } ?? true
            if hub.quorum.hasQuorum, hub.quorum.missesSilent, mayOverlap { delayTakeovers() }
        }
        compareMembers()
        beginSweep()
        requests.wakeOperations(&hub)
        resumesOnceConfirmed = hub.quorum.hasQuorum
    }

    /// Once all members have reported what they run, resumes the suspended instances that were not taken over.
    mutating func resumeIfConfirmed() {
        guard resumesOnceConfirmed, hub.isConfirmed() else { return }
        resumesOnceConfirmed = false
        beginSweep()
    }

    /// Returns whether a start is refused because this node has no quorum, and answers the requester. While the cluster
    /// is still forming, or a new node has not reached all members that it was told of, no answer is sent, so the
    /// requester retries.
    mutating func refusesStart(_ place: ItemPlace) -> Bool {
        guard hub.isPartitioned else { return false }
        if hub.quorum.hasBegun, !hub.registry.isViewPartial, !wasUndecided {
            acknowledgements.say(.decided(.failed(.partitioned), stamp: .zero), place, &hub)
        }
        return true
    }
}
