// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// Starts, schedules and kills simulated nodes. Here a *process* is a node's operating-system process. In each time
// slice it reads its input, runs its machines and fires its timers.
//
// `disturb` postpones the checks that need a settled cluster. The numbers given to `trace.begin` only tell its records
// apart. A *resident* is what runs a node's hubs.

extension World {
    /// Starts a seat's process unless it runs. Like a supervisor, waits for a leaving process to exit first.
    func start(_ seat: Int) {
        let node = nodes[seat]
        guard !node.isRunning else {
            if node.isAskedToLeave { node.isAwaited = true }
            return
        }
        if node.state == .gone { resetConnections(to: node) }
        if plan.conditions.isElastic { rename(node) }
        node.boot += 1
        node.state = .running
        node.isLeaving = false
        node.hasLeft = false
        node.gaveWay = false
        node.isAskedToLeave = false
        node.isAwaited = false
        node.pausedUntil = now
        node.runsSince = now
        node.busyUntil = now
        node.wakeAt = SimulatedNode.never
        node.inputs = []
        node.inbox = []
        node.connections = Connections()
        makeMachines(of: node)
        trace.begin(.process, 1, at: now, seat: seat)
        trace.add(node.incarnation.rawValue)
        report(seat, "process: starts as \(node.incarnation)")
        disturb(until: now)
        if seat < plan.firstTwin { troubledUntil = max(troubledUntil, now) }
        judge.started(node, at: now)
        hubs?.liveness?.started(seat, at: now)
        let address = plan.conditions.addressesAreShown ? nil : node.address
        offer(.event(.started(address: address, seeds: seeds(of: seat))), to: node)
        for hub in hubs?.usual(of: node) ?? [] { startHub(hub, on: node) }
    }

    /// The process gets the address of its seat, and a new name.
    private func rename(_ node: SimulatedNode) {
        if node.boot > 0 { node.name = NodeName("\(Seats.name(node.seat))-\(node.boot)") }
        node.misdials = []
        let isFirst = !nodes.contains { $0.isRunning && !$0.isAskedToLeave }
        if isFirst, now > LivenessChecker.startUp { hubs?.liveness?.startedFromNone(at: now) }
    }

    func startHub(_ hub: HubID, on node: SimulatedNode) {
        if hubs != nil { offer(.resident(.hubOrder(.start(hub))), to: node) }
        offer(.event(.hubStarted(hub)), to: node)
    }

    private func makeMachines(of node: SimulatedNode) {
        node.incarnation = newIncarnation(of: node.seat)
        var settings = plan.conditions.membership
        meddler?.change(&settings)
        let traits = NodeTraits(labels: plan.conditions.hubs.labelled.contains(node.seat) ? HubConditions.label : [:])
        node.machine = NodeMachine(
            name: node.name, incarnation: node.incarnation, traits: traits, settings: settings,
            seed: machineSeeds.next())
        node.links = LinkMachine(
            node: node.name, incarnation: node.incarnation, limits: plan.conditions.links, seed: machineSeeds.next())
        node.contest = NameContest(begun: node.clock.instant(at: now), using: &machineSeeds)
        meddler?.began(seat: node.seat, &node.machine)
        node.hubs = hubs?.resident(of: node)
    }

    /// Random, as on a real node, so that its order means nothing.
    private func newIncarnation(of seat: Int) -> Incarnation {
        while true {
            let incarnation = Incarnation(rawValue: machineSeeds.next() | 1)
            guard incarnations[incarnation] == nil else { continue }
            incarnations[incarnation] = seat
            return incarnation
        }
    }

    private func seeds(of seat: Int) -> [PeerAddress] {
        if plan.conditions.findsInStore { return [] }
        let count = plan.nodes
        switch plan.conditions.seeds {
        case .first: return [Seats.address(0)]
        case .three: return (0..<min(3, count)).map(Seats.address)
        case .all: return (0..<count).map(Seats.address)
        case .ring: return [Seats.address((seat + 1) % count), Seats.address(0)]
        case .withStranger: return [Seats.address(0), Seats.address(min(1, count - 1)), Self.nonMember]
        }
    }

    /// Kills the process. The OS closes its connections, unless the host is gone too.
    func crash(_ node: SimulatedNode, _ state: SimulatedNode.State, backAfter span: Time?) {
        guard node.isRunning else { return }
        report(node.seat, "process: \(state == .gone ? "is gone" : "ends")")
        trace.begin(.process, state == .gone ? 3 : 2, at: now, seat: node.seat)
        if state == .gone { mute(from: node) }
        breakRelays(through: node.seat)
        node.pausedUntil = now
        endConnections(of: node, telling: state != .gone)
        node.state = state
        node.inputs = []
        node.inbox = []
        dismiss(of: node)
        judge.ended(node, at: now, wasTold: state != .gone)
        if let span = span ?? (node.isAwaited ? 0 : nil) { queue.add(.starts(node.seat), at: now + span) }
    }

    /// Discards the process's hubs.
    func dismiss(of node: SimulatedNode) {
        node.hubs = nil
        hubs?.now = now
        hubs?.died(node.seat)
    }

    private func endConnections(of node: SimulatedNode, telling isTold: Bool) {
        let wires = node.removeWires()
        node.connections = Connections()
        for wire in wires where self[wire] != nil {
            if isTold { stream(.end, from: wire) }
            self[wire]?.phase = .ended
            self[wire]?.handshake = nil
            free(wire)
        }
    }

    /// A rebooted host resets its earlier connections.
    private func resetConnections(to node: SimulatedNode) {
        for other in nodes where other !== node {
            for wire in other.wires where self[wire.other]?.seat == node.seat { breakUp(wire) }
        }
    }

    // MARK: - Time slices

    /// Queues input for a process's next time slice.
    func offer(_ input: SimulatedNode.Input, to node: SimulatedNode) {
        guard node.isRunning else { return }
        node.inputs.append(input)
        guard !node.isPaused(at: now) else { return }
        wake(node, at: max(node.busyUntil, now + hesitation(of: node)))
    }

    /// The scheduling delay. A slow process runs for 5 ms in every 100 ms.
    private func hesitation(of node: SimulatedNode) -> Time {
        if node.isSlow(at: now) { return drivers.within(0...(.milliseconds(95))) }
        return air.driverPause > 0 ? drivers.within(0...air.driverPause) : 0
    }

    func wake(_ node: SimulatedNode, at time: Time) {
        guard time < node.wakeAt else { return }
        node.wakeAt = time
        queue.add(.wake(node.seat), at: time)
    }

    /// Runs one time slice: input, then the machine's inbox, then timers.
    func runTimeSlice(of node: SimulatedNode) {
        guard node.wakeAt == now else { return }
        node.wakeAt = SimulatedNode.never
        guard node.isRunning, !node.isPaused(at: now) else { return }
        let instant = node.clock.instant(at: now)
        if meddler?.looksAtTimersFirst == true { passTime(for: node, at: instant) }
        let count = takeInputs(of: node, at: instant)
        handleInbox(of: node, at: instant)
        passTime(for: node, at: instant)
        guard node.isRunning else { return }
        if node.isSlow(at: now) {
            node.busyUntil = now + .milliseconds(2) * Time(count + 1)
            if node.hubs != nil, let end = judge.isKeptBusy(node.seat, from: now, until: node.busyUntil) {
                disturb(until: end)
            }
        }
        planWake(of: node)
    }

    private func takeInputs(of node: SimulatedNode, at instant: Instant) -> Int {
        var inputs = node.takenInputs
        node.takenInputs = []
        swap(&inputs, &node.inputs)
        let count = inputs.count
        inputs.takeAll { if node.isRunning { take($0, by: node, at: instant) } }
        node.takenInputs = inputs
        return count
    }

    /// Schedules a process's next time slice, for waiting input or its earliest timer.
    private func planWake(of node: SimulatedNode) {
        if !node.inputs.isEmpty || !node.inbox.isEmpty { wake(node, at: max(now, node.busyUntil)) }
        var next = node.nextMachineTick
        Instant.lower(&next, to: node.nextLinkTick)
        Instant.lower(&next, to: node.hubs?.nextTick)
        guard let next, let time = node.clock.time(of: next) else { return }
        let due = max(time, now)
        guard due < node.wakeAt else { return }
        wake(node, at: max(due + hesitation(of: node), node.busyUntil))
    }

    /// Runs batches until the inbox is empty. Time passes afterwards, because the links have timers too.
    private func handleInbox(of node: SimulatedNode, at instant: Instant) {
        while !node.inbox.isEmpty, node.isRunning {
            var events: [NodeEvent] = []
            swap(&events, &node.inbox)
            Batch.run(events) { slice in
                slice.forEach { event, _ in handle(event, by: node, at: instant) }
            } perform: {
                performEffects(of: node, at: instant)
            } passTime: {
            }
        }
    }

    /// Fires the due timers of the links, the membership machine and the hubs, in that order.
    private func passTime(for node: SimulatedNode, at instant: Instant) {
        guard node.isRunning else { return }
        let time = instant.nanoseconds
        if let tick = node.nextLinkTick, tick.nanoseconds <= time { perform(node.links.tick(at: instant), by: node) }
        handleInbox(of: node, at: instant)
        if node.isRunning, let tick = node.nextMachineTick, tick.nanoseconds <= time {
            letTimePass(for: node, at: instant)
            performEffects(of: node, at: instant)
            feed(node) { $0.nodePolled(at: instant, into: &$1) }
        }
        if let tick = node.hubs?.nextTick, tick.nanoseconds <= time { tell(.timePassed, to: node) }
    }

    /// Fires the membership machine's timers, and lets the judge check them against any unread messages.
    private func letTimePass(for node: SimulatedNode, at instant: Instant) {
        if node.inputs.isEmpty { return handle(.timePassed, by: node, at: instant) }
        let before = node.machine
        let unread = unreadMessages(of: node)
        let start = node.effects.count
        handle(.timePassed, by: node, at: instant)
        let accusations = node.effects[start...].compactMap(\.accusation)
        judge.passedTime(accusations, before, unread: unread, node, at: now)
    }

    private func handle(_ event: NodeEvent, by node: SimulatedNode, at instant: Instant) {
        coreEvents += 1
        let kind = trace.record(.event, event, at: now, seat: node.seat)
        coverage.reach(.event(kind))
        report(node.seat, "< \(event.words)")
        judge.will(event, node, at: now)
        if let meddler {
            meddler.handle(event, at: instant, seat: node.seat, by: &node.machine, into: &node.effects)
        } else {
            node.machine.handle(event, at: instant, into: &node.effects)
        }
    }

    // MARK: - Residents

    /// Passes an event to a process's hubs and runs their orders.
    func tell(_ event: ResidentEvent, to node: SimulatedNode) {
        if case .frame(let bytes, _, _) = event {
            coreEvents += 1
            trace.begin(.resident, 0, at: now, seat: node.seat)
            trace.add(bytes)
        }
        feed(node) { $0.handle(event, at: node.clock.instant(at: now), into: &$1) }
    }

    /// Runs `say` on a node's hubs, then carries out their orders and collects their violations.
    private func feed(_ node: SimulatedNode, _ say: (any Resident, inout [ResidentOrder]) -> Void) {
        guard let resident = node.hubs else { return }
        hubs?.now = now
        hubs?.isQuiet = judge.calmSince <= now
        hubs?.isCalm = judge.calmSince <= now - judge.bounds.agreement
        var orders = node.orders
        node.orders = []
        say(resident, &orders)
        orders.takeAll { obey($0, of: node) }
        node.orders = orders
        collectComplaints()
    }

    func collectComplaints() {
        guard let hubs else { return }
        coreEvents += hubs.takeHandled()
        for seat in hubs.takeExecuted() { judge.executed(on: seat, at: now) }
        if hubs.complaints.isEmpty { return }
        for complaint in hubs.takeComplaints() {
            judge.fail(complaint.rule, complaint.seat, complaint.text, at: now)
        }
    }

    private func obey(_ order: ResidentOrder, of node: SimulatedNode) {
        switch order {
        case .send(let bytes, let peer):
            trace.begin(.order, 1, at: now, seat: node.seat)
            trace.add(bytes)
            if let wire = node.connections[peer] { stream(.frame(bytes), from: wire) }
        case .tell(let bytes, let peer):
            trace.begin(.order, 2, at: now, seat: node.seat)
            trace.add(bytes)
            guard let wire = node.connections[peer] else { return }
            messagesSent += 1
            bytesSent += UInt64(bytes.count)
            message(bytes, from: wire)
        case .leave: node.inbox.append(.leaveAsked)
        case .dial(let addresses): offer(.event(.candidatesFound(addresses)), to: node)
        }
    }
}
