// SPDX-License-Identifier: Apache-2.0

/// Decides what runs where in one hub. Each node has one such machine per hub. It takes a ``HubEvent`` and returns
/// ``HubEffect`` values, and has no threads, sockets or clocks.
///
/// The registry holds the desired and the actual state, and every change marks its child dirty. The machine reconciles
/// a dirty child, publishes it to readers, and answers the operations that wait for it. Correctness therefore does not
/// depend on the order of messages, or on any single message arriving.
///
/// The machine dispatches each event to one of its parts. Parts share a ``HubContext`` and never call each other.
///
/// No event does work in proportion to the number of children. Bulk work is queued, and at most ``Limits/batchWork``
/// rows are processed between two ``HubEvent/workContinued`` events.
package struct HubMachine: Machine, Equatable {
    package let id: HubID
    var hub: HubContext

    // The parts.
    var hosting: Hosting
    var requests = Requests()
    var acknowledgements = Acknowledgements()
    var placer = Placer()
    var declarations = Declarations()
    var changes = MemberChanges()
    var refusals = Refusals()
    var passedStarts = PassedStarts()
    var searches = Searches()
    var watches = Watches()
    var unregistered = UnregisteredChildren()
    var saving: SavingWatch
    var fitness: FitnessWatch?
    /// `nil` without a shared store.
    var votes: VoteWatch?
    /// The records read from a shared store, held back until it is known to be the members' store.
    var recalled: DesiredRecords?
    /// For the children that this node is to start, since when each has had no instance.
    var unstarted: [ChildID: Instant] = [:]

    var hasFirstView = false
    /// The stored records of an earlier incarnation are loaded.
    var isRecalled = false
    /// Enough members have reported their children for this node's lookups to be trusted.
    var isInformed = false
    /// The last value reported by ``HubNote/quorumChanged(_:members:of:)``. Until then, callers assume quorum.
    var reportedQuorum = true
    /// This new node has not yet reported that it lacks a quorum, because it is about to find out.
    var wasUndecided = false
    /// Until when a new node that seeks its cluster keeps its callers waiting.
    var seeksUntil: Instant?
    var reportedSize: Int?
    /// The last test write to the shared store has failed.
    var hasProbeFailed = false
    /// Nothing should wait for the shared store, because this node cannot reach it, or has the wrong one.
    var isStoreAway = false
    /// Quorum or authority is back. Suspended instances are checked once all members have reported what they run.
    var resumesOnceConfirmed = false
    /// A ``HubEffect/continueWork`` is pending.
    var isContinued = false
    /// Another event follows at once. Messages are read together, and the registry's changes leave together.
    var expectsMore = false
    /// Received messages are queued and not handled yet, because more were expected.
    var hasUnread = false
    /// When delayed registry changes must be sent.
    var flushDue: Instant?
    /// The pass that rechecks all children, as after a change of the view.
    var sweep = Sweep()
    var registrySends: [HubEffect] = []

    /// - Parameter clock: the clock of this hub's previous boot, if it has run since the node started.
    package init(
        hub: HubID, node: NodeName, incarnation: Incarnation, seed: UInt64, settings: HubSettings = HubSettings(),
        clock: StampClock? = nil
    ) {
        id = hub
        self.hub = HubContext(node: node, incarnation: incarnation, seed: seed, settings: settings, clock: clock)
        hosting = Hosting(parallelStarts: settings.parallelStarts, parallelMoves: settings.parallelMoves)
        saving = SavingWatch(node: node, returnsAfter: Limits.wellBeforeReturn * settings.distance)
        fitness = settings.fitness.map { FitnessWatch(node: node, bootID: seed, $0) }
        guard settings.sharesStore else { return }
        votes = VoteWatch(
            Vote(bootID: seed, node: node, incarnation: incarnation), decides: settings.partition is SharedStoreQuorum,
            distance: settings.distance)
    }

    package static var timePassed: HubEvent { .timePassed }

    package var nextTick: Instant? { findTick() }

    @inline(__always)
    private func findTick() -> Instant? {
        guard hasFirstView else { return hub.due.next }
        var next = hub.registry.nextTick
        Instant.lower(&next, to: hub.due.next)
        Instant.lower(&next, to: hub.decided.nextForgetting)
        Instant.lower(&next, to: flushDue)
        Instant.lower(&next, to: hub.traps.nextTick)
        Instant.lower(&next, to: hub.failingKinds.nextTick)
        Instant.lower(&next, to: saving.nextTick)
        Instant.lower(&next, to: fitness?.nextTick)
        Instant.lower(&next, to: votes?.nextTick)
        Instant.lower(&next, to: hosting.withheld.first?.until)
        return next
    }

    /// Tells the machine whether another event follows at once, so that it can batch its work.
    package mutating func expect(more: Bool) { expectsMore = more }

    package mutating func handle(_ event: HubEvent, at now: Instant, into effects: inout [HubEffect]) {
        hub.now = now
        if case .received = event {
            hasUnread = expectsMore
            if expectsMore { return take(event) }
        } else if hasUnread {
            // No event overtakes a message. A member's last changes must be known before its departure is.
            let expectedMore = expectsMore
            hasUnread = false
            expectsMore = true
            pump()
            finishStep(into: &effects)
            expectsMore = expectedMore
        }
        // Registry messages are usually the only effects, so they reuse the caller's buffer.
        if effects.isEmpty { swap(&effects, &registrySends) }
        take(event)
        pump()
        finishStep(into: &effects)
    }

    private mutating func ask(_ id: OperationID, _ change: ChangeItem, by deadline: Duration) {
        requests.ask(id, .change(change), deadline: deadline, &hub)
    }

    private mutating func restoreChanged(to status: RestoreStatus) {
        // Statuses are posted from several threads, and a stale one could hold operations back for ever.
        if status.isLater(than: hub.restore) { hub.restore = status }
        requests.resumePreparations()
    }

    private mutating func take(_ event: HubEvent) {
        switch event {
        case .recalled(let records, let members, let hasStates):
            if hasStates { hub.quorum.mayFound = true }
            recall(records, members)
        case .viewChanged(let view): see(view)
        case .linkUp(let node, let incarnation): linked(node, incarnation)
        case .received(.fitness(let message), let node, _): watchFitness { $0.hear(message, from: node, at: $1) }
        case .received(.votes(let message), let node, let incarnation):
            watchVotes { $0.hear(message, from: node, incarnation, at: $1) }
        case .received(let message, let node, let incarnation): hub.enqueue(message, from: node, incarnation)
        case .drainAsked(let deadline): beginDrain(deadline)
        case .emptyAsked(let deadline): beginEmptying(deadline)
        case .clusterSizeReset: resetClusterSize()
        case .timePassed: timePassed()
        case .clockAdvances(let time): age(by: time)
        case .clockAdvanced: wakeAfterAging()
        case .workContinued: hub.budget = Limits.batchWork; isContinued = false
        case .startAsked(let id, let children, let options):
            requests.ask(id, .start(children, options), deadline: options.deadline, &hub)
        case .stopAsked(let id, let children, let options):
            let work = AskedOperation.Work.stop(children, leavesKeys: options.leavesKeys, origin: options.origin)
            requests.ask(id, work, deadline: options.deadline, chain: options.chain, &hub)
        case .changeAsked(let id, let child, let metadata, let tags, let deadline):
            ask(id, ChangeItem(child: child, known: .zero, metadata: metadata, tags: tags), by: deadline)
        case .moveAsked(let id, let child, let node, let end): ask(id, ChangeItem(moving: child, to: node), by: end)
        case .rebalanceAsked(let id, let child, let node, let deadline):
            ask(id, ChangeItem(moving: child, to: node, isRebalancing: true), by: deadline)
        case .temporaryPinAsked(let id, let child, let node, let deadline):
            ask(id, ChangeItem(moving: child, to: node, isTemporary: true), by: deadline)
        case .restartAsked(let id, let child, let isFresh, let deadline):
            forgive(child, withKind: true)
            ask(id, ChangeItem(restarting: child, isFresh: isFresh), by: deadline)
        case .searchAsked(let number, let child): searches.add(child, for: .caller(number))
        case .lookedUp(let lookup, let result): requests.lookedUp(lookup, result, &hub)
        case .restoreChanged(let status): restoreChanged(to: status)
        case .watches(let event): watches.take(event, &searches, &hub)
        case .instancesStarted(let instances, let recovered):
            for instance in instances { hosting.started(instance, recovered: recovered[instance], &hub) }
        case .instancesMade(let instances): for instance in instances { hosting.made(instance, &hub) }
        case .instanceFailed(let instance, let fault): failed(instance, fault)
        case .followed(let child, let isFollowed): unregistered.follows.set(child, isFollowed)
        case .speculationConfirmed(let instance): hosting.confirmed(instance, &hub)
        case .instanceWaits(let instance): hosting.startWaits(instance, &hub)
        case .instanceLetGo(let instance): letGo(instance)
        case .initializerAwaits(let child, let others): hosting.initializer(of: child, awaits: others, &hub)
        case .instanceAwaitsChildren(let instance): endChildren(before: instance)
        case .instanceDefersMoves(let instance, let limit):
            if let slot = hosting.deferMoves(of: instance, atMost: limit, &hub) { reconcile(slot) }
        case .stopEnded(let instance, let exit, let isFinished): stopEnded(instance, exit, isFinished: isFinished)
        case .instanceSealed(let instance, let state): hosting.sealed(instance, state, &hub)
        case .instanceNotSealed(let instance, let why): hosting.notSealed(instance, why, &hub)
        case .stateKept(let instance, let state, let kind): hosting.keep(state, of: instance, kind, &hub)
        case .stateRefused(let instance): hosting.refusedState(instance, &hub)
        case .stateTaken(let instance): stateTaken(by: instance)
        case .turnsCounted(let instance, let turns): hosting.counted(instance, turns, &hub)
        case .instanceEnded(let instance, let reason): hosting.ended(instance, reason, &hub)
        case .instanceSlept(let instance): hosting.ended(instance, .normal, sleeps: true, &hub)
        case .instancesPassivated(let instances, let busy): passivated(instances, busy: busy)
        case .instanceFenced(let instance, let isEmpty): hosting.fenced(instance, isEmpty: isEmpty, &hub)
        case .instanceOutranked(let instance, let epoch): hosting.outranked(instance, by: epoch, &hub)
        case .instanceOutdated(let instance, let isErased): hosting.endOutdated(instance, isErased: isErased, &hub)
        case .traps(let event): take(event)
        case .saving(let event): take(event)
        case .fitness(let event): take(event)
        case .votes(let event): watchVotes { $0.take(event, at: $1) }
        case .authorityAnswered(let answer): authority(answer)
        case .placed(let reason, let answer): placed(reason, answer)
        case .loadMeasured(let load): placer.measured(load, children: hosting.children.count, &hub)
        }
    }
}

extension HubMachine {
    package var incarnation: Incarnation { hub.incarnation }

    package internal(set) var registry: Registry {
        _read { yield hub.registry }
        _modify { yield &hub.registry }
    }

    package var entityKinds: Set<ProcessKind> { hub.settings.entities }

    /// The clock to pass to the next boot of this hub on the same node.
    package var clock: StampClock { hub.registry.clock }

    /// Returns ``nextTick``, ``isIdle`` and the tables' work count, for a driver that polls after every event. It is
    /// `mutating` to avoid copying the machine.
    package mutating func pulse() -> (tick: Instant?, isIdle: Bool, work: UInt64) {
        (findTick(), isIdle, hub.registry.totalWork)
    }

    /// Nothing waits for the next batch of the driver.
    package var isIdle: Bool { !isContinued }
}
