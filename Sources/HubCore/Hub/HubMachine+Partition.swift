// SPDX-License-Identifier: Apache-2.0

// Sides of a split. One without quorum begins nothing and seals what it runs; its instances keep their states, and go on
// once the side has quorum and nobody else runs their children. So does a node that lost who grants it ownership.

extension HubMachine {
    /// The settled view changed.
    mutating func watchQuorum(in view: MemberView) {
        if hub.quorum.isIdle { return }
        // Nobody who is asked before the first view is told that there is none.
        let hadQuorum = hub.quorum.hasQuorum || hub.quorum.members == 0
        if hub.quorum.see(view, hub.settings.partition, at: hub.now) { leaveToSilent() }
        tellQuorum(before: hadQuorum)
        if !hub.quorum.missesSilent { hub.takeoverFrom = min(hub.takeoverFrom, hub.now) }
        for member in view.members where member.name != hub.node && !hub.memberLives.contains(member.incarnation) {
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
        // One that left may still be heard, and knows less by now.
        guard hub.view?.contains(peer) == true || !hub.quorum.hasBegun else { return }
        let hadQuorum = hub.quorum.hasQuorum
        hub.quorum.hear(news, in: hub.view, hub.settings.partition, at: hub.now)
        tellQuorum(before: hadQuorum)
    }

    /// The operator says that nobody is missing.
    mutating func resetClusterSize() {
        guard let view = hub.view else { return }
        let hadQuorum = hub.quorum.hasQuorum
        hub.quorum.resetSize(under: hub.registry.mint(at: hub.now), in: view, hub.settings.partition, at: hub.now)
        tellQuorum(before: hadQuorum)
        for member in view.members where member.name != hub.node { hub.tellCluster(to: member.name) }
    }

    private mutating func tellQuorum(before hadQuorum: Bool) {
        guard hadQuorum != hub.quorum.hasQuorum else { return }
        hub.step.announce(.quorumChanged(hub.quorum.hasQuorum, members: hub.quorum.members, of: hub.quorum.knownSize))
        // Until now another side may have had it.
        if hub.quorum.hasQuorum, hub.quorum.missesSilent { leaveToSilent() }
        beginSweep()
        requests.wakeOperations(&hub)
        opensOnceConfirmed = hub.quorum.hasQuorum
    }

    /// The last member told what it has: what is sealed and nobody else runs can go on.
    mutating func openIfConfirmed() {
        guard opensOnceConfirmed, hub.isConfirmed() else { return }
        opensOnceConfirmed = false
        beginSweep()
    }

    /// A side without quorum starts nothing. One that never had any is not complete yet: the asking node asks again.
    mutating func refusesStart(_ place: ItemPlace) -> Bool {
        guard hub.isPartitioned else { return false }
        if hub.quorum.hasBegun { acknowledgements.say(.decided(.failed(.partitioned), stamp: .zero), place, &hub) }
        return true
    }
}
