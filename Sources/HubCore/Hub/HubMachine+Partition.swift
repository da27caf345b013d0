// SPDX-License-Identifier: Apache-2.0

// Partitions. A side without quorum, or a node that lost its authority, starts nothing and suspends its instances. They
// keep their state and resume on recovery, unless another node runs their children.

extension HubMachine {
    mutating func watchQuorum(in view: MemberView) {
        if hub.quorum.isIdle { return }
        if hub.quorum.see(view, hub.settings.partition, at: hub.now) { leaveToSilent() }
        tellQuorum()
        if !hub.quorum.missesSilent { hub.takeoverFrom = min(hub.takeoverFrom, hub.now) }
        for member in view.members where member.name != hub.node && !hub.memberIncarnations.contains(member.incarnation)
        {
            hub.tellCluster(to: member.name)
        }
    }

    private mutating func leaveToSilent() {
        let margin = hub.settings.takeoverMargin
        guard margin > .zero else { return }
        hub.takeoverFrom = hub.now.advanced(by: margin)
        hub.due.add(.confirmation, at: hub.takeoverFrom)
    }

    mutating func heard(_ news: ClusterNews, from peer: NodeName) {
        guard hub.registry.observe(news.reset, from: peer, at: hub.now, into: &hub.step.actions) else { return }
        // Ignore late messages from a node that has left, because its information is stale.
        // A node that is a majority by itself must not make a newcomer one too.
        let isForNewcomer = !hub.quorum.hasBegun && (news.size > 1 || hub.quorum.majoritySize == nil)
        guard hub.view?.contains(peer) == true || isForNewcomer else { return }
        hub.quorum.hear(news, in: hub.view, hub.settings.partition, at: hub.now)
        tellQuorum()
    }

    /// Treats the current members as the whole cluster, at an operator's request.
    mutating func resetClusterSize() {
        guard let view = hub.view else { return }
        if !searches.mayAbandon(&hub) { beginSweep() }
        searches.forgetSilent()
        hub.quorum.resetSize(under: hub.registry.mint(at: hub.now), in: view, hub.settings.partition, at: hub.now)
        tellQuorum()
        for member in view.members where member.name != hub.node { hub.tellCluster(to: member.name) }
    }

    private mutating func tellQuorum() {
        if let size = hub.quorum.majoritySize, size != reportedSize {
            reportedSize = size
            hub.step.announce(.sizeChanged(size))
        }
        guard reportedQuorum != hub.quorum.hasQuorum else { return }
        reportedQuorum = hub.quorum.hasQuorum
        hub.step.announce(.quorumChanged(hub.quorum.hasQuorum, members: hub.quorum.members, of: hub.quorum.knownSize))
        // Another side may have had quorum until now.
        if hub.quorum.hasQuorum, hub.quorum.missesSilent { leaveToSilent() }
        compareMembers()
        beginSweep()
        requests.wakeOperations(&hub)
        opensOnceConfirmed = hub.quorum.hasQuorum
    }

    /// Once all members have reported their copies, resumes the suspended instances that were not taken over.
    mutating func openIfConfirmed() {
        guard opensOnceConfirmed, hub.isConfirmed() else { return }
        opensOnceConfirmed = false
        beginSweep()
    }

    /// Refuses starts without quorum. A cluster that is still forming does not answer, so the requester retries. Nor does
    /// a new node that has yet to reach the members that it was told of.
    mutating func refusesStart(_ place: ItemPlace) -> Bool {
        guard hub.isPartitioned else { return false }
        if hub.quorum.hasBegun, !hub.registry.isViewPartial {
            acknowledgements.say(.decided(.failed(.partitioned), stamp: .zero), place, &hub)
        }
        return true
    }
}
