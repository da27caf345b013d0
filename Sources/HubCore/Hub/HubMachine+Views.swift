// SPDX-License-Identifier: Apache-2.0

// Reacts to a new view, to a new connection, and to news that a member cannot run a kind of child. A change of owners
// begins a sweep, which reconciles the children that may concern this node.
//
// A `damped` member gets no new children. Unless it is also `isClosed`, the reason is that it keeps dropping out. The
// `.confirmation` timer begins a sweep, and `act()` performs what the registry has asked for.

extension HubMachine {
    /// Passes a new view to every part of the machine. The first view also starts the hub.
    mutating func see(_ view: MemberView) {
        if !hasFirstView {
            hasFirstView = true
            if !hub.settings.declared.isEmpty { hub.due.add(.declared, at: hub.renewStopsLater()) }
            if let own = view[hub.node] { hub.incarnation = own.incarnation }
            if isRecalled {
                hub.registry.renew(hub.incarnation, at: hub.now, into: &hub.step.actions)
            } else {
                hub.registry = Registry(
                    node: hub.node, incarnation: hub.incarnation, at: hub.now, settings: hub.registry.settings,
                    clock: clock)
            }
        }
        if let own = view[hub.node], own.incarnation != hub.incarnation { renew(own.incarnation) }
        tellMembers(of: view)
        tellTraps(toNewMembersOf: view)
        let old = hub.view
        hub.view = view
        let hasFlapping = view.members.contains { $0.service == .damped && !$0.isClosed }
        for member in old?.members ?? [] where view[member.name]?.incarnation != member.incarnation {
            // A member that left may have moved children away, and their new hosts may not have reported them yet.
            if !view.contains(member.name), view.departure(of: member.name, member.incarnation) == .left {
                delayFailovers(by: Limits.settleTime)
            }
            // A member that keeps dropping out does not know that placement skips it, and still claims the ids that it
            // would own. Wait longer, so that it acts first.
            if hasFlapping { delayFailovers(by: Limits.settleTime * 2) }
        }
        watchQuorum(in: view)
        hub.lostMembers.see(view, after: old, hub.settings, at: hub.now)
        awaitFormerMembers(in: view)
        endEmptying(after: old)
        for member in view.members
        where !hub.memberIncarnations.contains(member.incarnation) && hub.registry.knowsCopies(of: member.incarnation) {
            sweep.newcomers.insert(member.incarnation)
        }
        let hasJoined = view.members.contains { !hub.memberIncarnations.contains($0.incarnation) }
        if hub.candidates.rebalances, hasJoined { placer.rebalances = true }
        if hub.candidates.balances, hub.candidates.movesOnJoin, hasJoined { placer.mustEvenOut = true }
        hub.memberIncarnations = Set(view.members.map(\.incarnation))
        seeDeclarations()
        hub.otherMembers = view.members.count - (view.contains(hub.node) ? 1 : 0)
        hub.candidates.failing = hub.failingKinds.lacking(in: view)
        hub.candidates.see(view, isDraining: hub.drain != nil)
        if hub.candidates.isEmpty { nobodyTakes() } else { hub.drain?.stopsAt = nil }
        hub.registry.viewChanged(view, at: hub.now, into: &hub.step.actions)
        hub.seeGracePeriods(in: view, after: old)
        hub.chooseRecipients()
        checkMembersKnowParents()
        act()
        compareMembers()
        awaitConfirmation()
        if isInformed, !hub.hasHeard() { tellInformed(false) }
        requests.wakeOperations(&hub)
        requests.retryOpenChunks(&hub)
        unregistered.follows.tellAll()
        hub.announceLacking(Limits.lackingRepeats)
    }

    /// Takes a new incarnation after this node was declared dead. Its instances are renewed unless taken over.
    mutating func renew(_ incarnation: Incarnation) {
        hub.incarnation = incarnation
        hub.registry.renew(incarnation, at: hub.now, into: &hub.step.actions)
        markInstancesAsSuspect()
        // The members come back into view one by one, and a majority of them may lack a child's host and its replicas.
        delayFailovers(by: Limits.failoverAfterRejoin)
    }

    /// Marks all current instances as possibly replaced. Each must check for a duplicate and take a new epoch.
    mutating func markInstancesAsSuspect() {
        // An authority's grants stay valid, so no other node can have taken those children over.
        if hub.settings.authority == .local { hub.incarnationBegan = hub.registry.mint(at: hub.now) }
    }

    /// Keeps this node from taking over lost children for `time`, scaled by the distance between the nodes.
    private mutating func delayFailovers(by time: Duration) {
        hub.failoverFrom = max(hub.failoverFrom, hub.now.advanced(by: time * hub.settings.distance))
        hub.due.add(.confirmation, at: hub.failoverFrom)
    }

    /// Brings a member up to date after a connection to it has opened.
    mutating func linked(_ node: NodeName, _ incarnation: Incarnation) {
        guard hasFirstView else { return }  // the first view synchronizes with all members
        hub.repeatGracePeriods(to: incarnation)
        hub.registry.linked(node, incarnation, at: hub.now, into: &hub.step.actions)
        act()
        hub.tellCluster(to: node)
        hub.tellLacking(to: node)
        tellFailingKinds(to: node)
        hub.tellDeclared(to: node)
        unregistered.follows.tellAll()
        if !hub.traps.isEmpty { hub.tellTraps(to: node) }
    }

    /// Reports whether this node has heard enough from the members for its lookups to be trusted.
    mutating func tellInformed(_ isInformed: Bool) {
        self.isInformed = isInformed
        hub.step.tell(.informed(isInformed))
        if isInformed, !exchange(&requests.wasInformed, with: true) { requests.resumePreparations() }
    }

    /// Sweeps now, and again after the timeout for members to report what they run.
    private mutating func awaitConfirmation() {
        hub.confirmationDeadline = hub.now.advanced(by: hub.settings.confirmation)
        hub.due.add(.confirmation, at: hub.confirmationDeadline)
        beginSweep()
    }

    /// Ends a wait for the members' first reports. The sweep begins a new wait if one is still needed.
    mutating func endWaitForReports() {
        if hub.reportsDue.take() != nil { beginSweep() }
    }

    /// Sweeps again once the registry is ready, which can be long after the view. Earlier sweeps could not act.
    mutating func becameReady() {
        awaitConfirmation()
        requests.wakeOperations(&hub)
    }

    /// The node that the child should move to; `nil` if it stays in place or is backing off after a failed move.
    package mutating func home(of child: ChildID) -> NodeName? {
        guard hub.candidates.movesOnJoin, let slot = hub.registry.slot(of: child) else { return nil }
        if let index = hosting.children.index(of: slot), (hosting.children[index]?.failedMoves ?? 0) > 0 { return nil }
        return hub.owner(of: slot)
    }

    /// Records that a member cannot run these kinds, which changes their owners.
    mutating func noteLacking(_ kinds: [ProcessKind], _ node: NodeName, _ incarnation: Incarnation) {
        let news = kinds.prefix(Limits.kindsPerHub).filter { hub.candidates.note(node, incarnation, lacks: $0) }
        if news.isEmpty { return }
        beginSweep()
        requests.askElsewhere(for: news, &hub)
    }

    /// Records and announces that this node cannot run a kind.
    mutating func lack(_ kind: ProcessKind) {
        guard hub.candidates.note(hub.node, hub.incarnation, lacks: kind) else { return }
        hub.announceLacking(Limits.lackingRepeats)
        beginSweep()
        requests.askElsewhere(for: CollectionOfOne(kind), &hub)
    }
}
