// SPDX-License-Identifier: Apache-2.0

/// Decides what runs where in one hub: one per hub and node, fed with views by the node's machine.
///
/// What is desired and what runs stands in the registry; every change there marks its child, and a marked child is looked
/// at: published to readers, compared with what should be, and whoever waits for it is answered. So nothing depends on
/// the order in which messages arrive, nor on one of them arriving.
///
/// The machine gives each event to the part that it concerns. Parts share a ``HubContext`` and never call each other.
///
/// No event does work in proportion to the number of children. What may be much waits in queues, and at most
/// ``Limits/batchWork`` rows are looked at between two ``HubEvent/workContinued``, whatever else happens.
package struct HubMachine: Machine, Hashable {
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

    /// The first view came.
    var isBorn = false
    /// What an earlier life recorded is in the registry.
    var isRecalled = false
    /// What ``HubNote/informed(_:)`` told last.
    var isInformed = false
    /// It has quorum again, and looks at what it sealed as soon as all members told what they have.
    var opensOnceConfirmed = false
    /// ``HubEffect/continueWork`` was asked for.
    var isContinued = false
    /// Until when what is new waits to be told to others.
    var flushDue: Instant?
    var sweep = Sweep()
    /// The registry's messages of this step.
    var registrySends: [HubEffect] = []

    /// - Parameter clock: of an earlier life of this hub on the node, if there was one since the node began.
    package init(
        hub: HubID, node: NodeName, incarnation: Incarnation, seed: UInt64, settings: HubSettings = HubSettings(),
        clock: StampClock? = nil
    ) {
        id = hub
        self.hub = HubContext(node: node, incarnation: incarnation, seed: seed, settings: settings, clock: clock)
        hosting = Hosting(parallelMoves: settings.parallelMoves)
    }

    package static var timePassed: HubEvent { .timePassed }

    package var nextTick: Instant? { findTick() }

    @inline(__always)
    private func findTick() -> Instant? {
        guard isBorn else { return hub.due.next }
        var next = hub.registry.nextTick
        Instant.lower(&next, to: hub.due.next)
        Instant.lower(&next, to: hub.decided.nextForgetting)
        Instant.lower(&next, to: flushDue)
        Instant.lower(&next, to: hosting.withheld.first?.until)
        return next
    }

    package mutating func handle(_ event: HubEvent, at now: Instant, into effects: inout [HubEffect]) {
        hub.now = now
        // Mostly there is nothing but these messages: they use the caller's memory.
        if effects.isEmpty { swap(&effects, &registrySends) }
        take(event)
        pump()
        finishStep(into: &effects)
    }

    private mutating func take(_ event: HubEvent) {
        switch event {
        case .recalled(let records, let members): recall(records, members)
        case .viewChanged(let view): see(view)
        case .linkUp(let node, let incarnation): linked(node, incarnation)
        case .received(let message, let node, let incarnation): hub.enqueue(message, from: node, incarnation)
        case .drainAsked(let deadline): beginDrain(deadline)
        case .emptyAsked(let deadline): beginEmptying(deadline)
        case .clusterSizeReset: resetClusterSize()
        case .timePassed: timePassed()
        case .workContinued: (hub.budget, isContinued) = (Limits.batchWork, false)
        case .startAsked(let id, let children, let options):
            requests.ask(id, .start(children, options), deadline: options.deadline, &hub)
        case .stopAsked(let id, let children, let options):
            requests.ask(id, .stop(children), deadline: options.deadline, chain: options.chain, &hub)
        case .changeAsked(let id, let child, let metadata, let tags, let deadline):
            let item = ChangeItem(child: child, known: .zero, metadata: metadata, tags: tags)
            requests.ask(id, .change(item), deadline: deadline, &hub)
        case .moveAsked(let id, let child, let node, let deadline):
            var item = ChangeItem(child: child, known: .zero, metadata: nil, tags: nil)
            item.host = node
            requests.ask(id, .change(item), deadline: deadline, &hub)
        case .restartAsked(let id, let child, let deadline):
            requests.ask(id, .change(ChangeItem(restarting: child)), deadline: deadline, &hub)
        case .instancesStarted(let instances): for instance in instances { hosting.started(instance, &hub) }
        case .instancesMade(let instances): for instance in instances { hosting.made(instance, &hub) }
        case .instanceFailed(let instance, let fault): failed(instance, fault)
        case .instanceWaits(let instance): hosting.startWaits(instance, &hub)
        case .instanceLetGo(let instance):
            if let slot = hosting.letGo(instance, &hub) { acknowledgements.settle(slot, hosting.children, &hub) }
        case .instanceSealed(let instance, let state): hosting.sealed(instance, state, &hub)
        case .instanceNotSealed(let instance, let why): hosting.notSealed(instance, why, &hub)
        case .stateTaken(let instance): stateTaken(by: instance)
        case .turnsCounted(let instance, let turns): hosting.counted(instance, turns, &hub)
        case .instanceEnded(let instance, let reason): hosting.ended(instance, reason, &hub)
        case .instanceSlept(let instance): hosting.ended(instance, .normal, sleeps: true, &hub)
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

    /// For a later life of this hub on the same node.
    package var clock: StampClock { hub.registry.clock }

    /// ``nextTick``, ``isIdle`` and what all tables counted, for who asks after every event: where the machine lies, for it is
    /// copied to answer anything that does not say that it changes it.
    package mutating func pulse() -> (tick: Instant?, isIdle: Bool, work: UInt64) {
        (findTick(), isIdle, hub.registry.totalWork)
    }

    /// Nothing waits for the next batch of the driver.
    package var isIdle: Bool { !isContinued }
}
