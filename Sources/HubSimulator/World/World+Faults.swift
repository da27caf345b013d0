// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// Applies each ``Fault`` of the plan to the simulated nodes and network, and ends it. It also tells the checkers, which
// tolerate some failures during a fault.
//
// Here a *process* is a node's OS process, and a *wire* a connection. `offer` queues input for a node, and `disturb`
// postpones the checks that need a settled cluster.

extension World {
    func apply(_ fault: Fault) {
        if let kind = fault.kind { coverage.reach(.fault(kind)) }
        trace.begin(.fault, UInt64(fault.kind?.rawValue ?? 255), at: now, seat: -1)
        report(-1, "fault: \(fault.words)")
        let wasCalm = judge.calmSince + .seconds(3) <= now
        disturb(until: Planned(now, fault).end)
        if case .twin = fault {} else { troubledUntil = max(troubledUntil, Planned(now, fault).lasts) }
        judge.struck(by: fault, at: now)
        if let hubs, fault.disruptsCommunication {
            hubs.disruptedUntil = max(hubs.disruptedUntil, Planned(now, fault).lasts)
        }
        if !fault.isOrderly { hubs?.troubled(until: Planned(now, fault).lasts) }
        hubs?.liveness?.struck(by: Planned(now, fault), isOrderly: fault.isOrderly)
        if wasCalm { expectDetection(of: fault) }
        switch fault {
        case .crash(let seat, let span):
            crash(nodes[seat], .stopped, backAfter: span)
            if span == nil { hubs?.liveness?.killed(leaving: nodes.count(where: \.isRunning), at: now) }
        case .vanish(let seat, let span):
            crash(nodes[seat], .gone, backAfter: span)
            if plan.conditions.hubs.losesDisks { hubs?.stores.wipe(seat) }
        case .pause(let seat, let span): pause(nodes[seat], for: span)
        case .copyDisk(let seat): hubs?.stores.copy(seat)
        case .resume(let seat): resume(nodes[seat])
        case .slow(let seat, let span): nodes[seat].slowUntil = end(of: span)
        case .cut(let one, let other, let both, let span):
            cut(from: one, to: other, for: span)
            if both { cut(from: other, to: one, for: span) }
        case .split(let side, let span): split(side, for: span)
        case .reject(let one, let other, let span):
            for (from, to) in [(one, other), (other, one)] { barriers.reject(from: from, to: to, until: end(of: span)) }
            sever(one, other)
        case .sever(let one, let other): sever(one, other)
        case .heal(let one, let other): heal(one, other)
        case .healAll: healAll()
        case .jump(let seat, let milliseconds): nodes[seat].clock.wallOffset += milliseconds
        case .start(let seat): start(seat)
        case .outage(let seat, let hangs, let span):
            hubs?.outages.append(Outage(seat: seat, hangs: hangs, times: now..<now + span))
        case .loadSpike(let span): hubs?.loadSpikeEnd = now + span
        case .rewindVotes(let span): hubs?.rewindVotes(by: span, at: now)
        case .lose, .double, .delay: worsen(fault)
        case .drain, .empty, .leave, .find, .startHub, .stopHub, .twin: order(fault)
        }
    }

    /// Begins a period in which messages are lost, duplicated or delayed.
    private func worsen(_ fault: Fault) {
        switch fault {
        case .lose(let perMillion, let span):
            networkFaults.lossPerMillion = perMillion
            networkFaults.lossUntil = now + span
        case .double(let perMillion, let span):
            networkFaults.doublePerMillion = perMillion
            networkFaults.doubleUntil = now + span
        case .delay(let delay, let span):
            networkFaults.delay = delay
            networkFaults.delayUntil = now + span
        default: break
        }
    }

    private func order(_ fault: Fault) {
        switch fault {
        case .drain(let seat):
            offer(.event(.drainAsked), to: nodes[seat])
            if hubs != nil { offer(.resident(.hubOrder(.drain)), to: nodes[seat]) }
        case .empty(let seat, let span):
            offer(.event(.cordonAsked(.emptied)), to: nodes[seat])
            offer(.resident(.hubOrder(.empty)), to: nodes[seat])
            if let span { queue.add(.over(.emptiness(seat)), at: now + span) }
        case .leave(let seat, let span):
            leave(nodes[seat])
            if let span { queue.add(.starts(seat), at: now + span) }
        case .find(let seat, let other): offer(.event(.candidatesFound([Seats.address(other)])), to: nodes[seat])
        case .startHub(let seat, let hub): startHub(HubWorld.name(hub), on: nodes[seat])
        case .stopHub(let seat, let hub):
            if hubs != nil { offer(.resident(.hubOrder(.stop(HubWorld.name(hub)))), to: nodes[seat]) }
            offer(.event(.hubStopped(HubWorld.name(hub))), to: nodes[seat])
        case .twin(let seat): bringTwin(of: seat)
        default: break
        }
    }

    /// As in the runtime, a node drains its hubs first.
    private func leave(_ node: SimulatedNode) {
        node.isAskedToLeave = node.isRunning
        guard hubs != nil else { return offer(.event(.leaveAsked), to: node) }
        offer(.event(.drainAsked), to: node)
        offer(.resident(.hubOrder(.leave)), to: node)
    }

    /// Starts a process with a duplicate name. It is ended later, and the original restarts if it yielded.
    private func bringTwin(of seat: Int) {
        let twin = plan.firstTwin + twins
        twins += 1
        start(twin)
        for span in [Plan.twinDecided, Plan.twinTime] { queue.add(.twinDue(twin, seat, since: now), at: now + span) }
        queue.add(.twinEnds(twin, seat), at: now + Plan.twinTime)
    }

    func endTwin(_ twin: Int, of seat: Int) {
        if nodes[twin].isRunning {
            disturb(until: now)
            crash(nodes[twin], .stopped, backAfter: nil)
            nodes[twin].twinEndedAt = now
        }
        if plan.nodes > seat, nodes[seat].hasLeft { start(seat) }
    }

    /// In a calm cluster, a crashed or silent node must be detected in time.
    private func expectDetection(of fault: Fault) {
        guard judge.bounds.areStrict else { return }
        let bounds = judge.bounds
        switch fault {
        case .crash(let seat, _): expect(seat, .dead, within: bounds.ended)
        case .vanish(let seat, _):
            expect(seat, .suspected, within: bounds.suspected)
            expect(seat, .dead, within: bounds.dead)
        case .pause(let seat, let span):
            if span ?? .max > bounds.suspected { expect(seat, .suspected, within: bounds.suspected) }
            if span ?? .max > bounds.dead { expect(seat, .dead, within: bounds.dead) }
        default: break
        }
    }

    /// Schedules a check that all other nodes see this node in `state` within `span`, if they all see it alive now.
    private func expect(_ seat: Int, _ state: Roster.State, within span: Time) {
        guard nodes[seat].isRunning, !nodes[seat].isPaused(at: now),
            judge.isKnownToAll(nodes[seat].incarnation, except: seat)
        else { return }
        let detection = Judge.Detection(
            incarnation: nodes[seat].incarnation, seat: seat, atLeast: state, disturbance: disturbances)
        queue.add(.due(judge.add(detection)), at: now + span)
    }

    private func end(of span: Time?) -> Time { span.map { now + $0 } ?? Time.max }

    func end(_ over: Happening.Over) {
        switch over {
        case .pause(let seat): if nodes[seat].pausedUntil == now, nodes[seat].pausedSince < now { goOn(nodes[seat]) }
        case .link(let one, let other):
            if !barriers.isCut(from: one, to: other, at: now) { reopen(from: one, to: other) }
        case .emptiness(let seat): offer(.event(.cordonAsked(.open)), to: nodes[seat])
        }
    }
}

// MARK: - Pauses

extension World {
    private func pause(_ node: SimulatedNode, for span: Time?) {
        guard node.isRunning, !node.isPaused(at: now) else { return }
        node.pausedSince = now
        breakRelays(through: node.seat)
        node.pausedUntil = end(of: span)
        if let span { queue.add(.over(.pause(node.seat)), at: now + span) }
        mute(from: node)
    }

    private func resume(_ node: SimulatedNode) {
        guard node.isPaused(at: now) else { return }
        node.pausedUntil = now
        goOn(node)
    }

    private func goOn(_ node: SimulatedNode) {
        guard node.isRunning else { return }
        judge.wentOn(node, after: now - node.pausedSince, at: now)
        node.runsSince = now
        for wire in node.wires {
            unmute(wire.other)
            guard let end = self[wire], end.mutedSince != nil else { continue }
            // The node's own pause does not count as silence.
            self[wire]?.mutedSince = now
            listenLater(wire)
        }
        wake(node, at: now)
    }
}

// MARK: - Cuts

extension World {
    private func split(_ side: [Int], for span: Time?) {
        for one in side {
            for other in nodes.indices where !side.contains(other) {
                cut(from: one, to: other, for: span)
                cut(from: other, to: one, for: span)
            }
        }
    }

    private func cut(from one: Int, to other: Int, for span: Time?) {
        guard one != other else { return }
        let isNew = barriers.cut(from: one, to: other, until: end(of: span), at: now)
        if let span { queue.add(.over(.link(one, other)), at: now + span) }
        if isNew { mute(from: one, to: other) }
        breakRelays(through: one, of: other)
        breakRelays(through: other, of: one)
    }

    private func heal(_ one: Int, _ other: Int) {
        for (from, to) in [(one, other), (other, one)] {
            let wasCut = barriers.isCut(from: from, to: to, at: now)
            barriers.heal(from: from, to: to, at: now)
            if wasCut { reopen(from: from, to: to) }
        }
    }

    func healAll() {
        hubs?.disruptedUntil = now
        for one in nodes.indices {
            for other in one..<nodes.count where barriers.latest > now { heal(one, other) }
            resume(nodes[one])
            nodes[one].slowUntil = min(nodes[one].slowUntil, now)
        }
        networkFaults = NetworkFaults()
        hubs?.outages = []
        hubs?.loadSpikeEnd = 0
        troubledUntil = now
        judge.healed(at: now)
        // Slow processes still finish their current work.
        disturb(until: nodes.map(\.busyUntil).max() ?? now)
    }

    /// Breaks the connections between two nodes. Each end notices independently.
    private func sever(_ one: Int, _ other: Int) {
        for wire in nodes[one].wires where self[wire.other]?.seat == other && self[wire]?.phase != .connecting {
            breakUp(wire)
        }
    }

    func breakUp(_ wire: WireRef) {
        guard self[wire] != nil, !wires[Int(wire.place)].isBroken else { return }
        wires[Int(wire.place)].isBroken = true
        for end in [wire, wire.other] where self[end]?.phase != .ended {
            queue.add(.noticed(end), at: now + delays.within(0...plan.conditions.noticing))
        }
    }
}

// MARK: - Silence

extension World {
    /// Whether nothing gets from one node to the other over this connection, because of a cut, a pause or a lost host.
    func isMute(_ one: Int, to other: Int, on wire: WireRef) -> Bool {
        isCut(from: one, to: other, on: wire) || nodes[one].isPaused(at: now) || nodes[one].state == .gone
    }

    func mute(from node: SimulatedNode) {
        for wire in node.wires { muteEnd(wire.other) }
    }

    private func mute(from one: Int, to other: Int) {
        for wire in nodes[other].wires where self[wire.other]?.seat == one && isCut(from: one, to: other, on: wire) {
            muteEnd(wire)
        }
    }

    /// Marks this end of a connection as receiving nothing from now on, and schedules its silence timeout.
    func muteEnd(_ wire: WireRef) {
        guard let end = self[wire], end.seat != Self.nobody, end.phase != .ended, end.mutedSince == nil else { return }
        self[wire]?.mutedSince = now
        listenLater(wire)
    }

    func listenLater(_ wire: WireRef) {
        let limits = plan.conditions.links
        queue.add(
            .listens(wire), at: now + Time(limits.silence) + delays.within(0...Time(limits.pingInterval)))
    }

    private func unmute(_ wire: WireRef) {
        guard let end = self[wire], end.mutedSince != nil, let far = self[wire.other], far.seat != Self.nobody else {
            return
        }
        if !isMute(far.seat, to: end.seat, on: wire) { self[wire]?.mutedSince = nil }
    }

    /// Checks an endpoint's silence timeout.
    func listen(_ wire: WireRef) {
        guard let end = self[wire], end.phase == .up, let since = end.mutedSince else { return }
        let node = nodes[end.seat]
        guard !node.isPaused(at: now), now - since >= Time(plan.conditions.links.silence) else { return }
        deliver(.ended(wire, .silent), over: wire)
    }

    /// Delivers the traffic that a cut held up.
    private func reopen(from one: Int, to other: Int) {
        for wire in nodes[other].wires where self[wire.other]?.seat == one {
            unmute(wire)
            release(wire)
        }
    }
}

extension Fault {
    /// Whether this is an operator action, which must not fail any call.
    fileprivate var isOrderly: Bool {
        switch self {
        case .start, .drain, .empty, .leave, .find: true
        default: false
        }
    }

    fileprivate var disruptsCommunication: Bool {
        switch self {
        case .vanish, .pause, .slow, .cut, .split, .reject, .sever, .lose, .double, .delay: true
        case .crash, .copyDisk, .resume, .heal, .healAll, .jump, .start, .drain, .empty, .leave, .find, .startHub,
            .stopHub, .twin, .outage, .loadSpike, .rewindVotes:
            false
        }
    }
}
