// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// The simulated network: it opens connections (*wires*), delivers their traffic with random latency, and closes them.
// Frames of calls arrive in order, as over TCP. The state machines' messages may also be lost, duplicated or reordered.
//
// `air` has the run's lasting network conditions, and `networkFaults` the temporary ones. A wire's `generation` grows
// when its slot is freed, which invalidates old references.

extension World {
    /// An end of a connection; `nil` once the connection is no more.
    subscript(_ wire: WireRef) -> WireEnd? {
        _read {
            if wires[Int(wire.place)].generation == wire.generation {
                yield wires[Int(wire.place)].ends[Int(wire.end)]
            } else {
                yield nil
            }
        }
        _modify {
            let isThere = wires[Int(wire.place)].generation == wire.generation
            var end: WireEnd? = isThere ? wires[Int(wire.place)].ends[Int(wire.end)] : nil
            defer { if isThere, let end { wires[Int(wire.place)].ends[Int(wire.end)] = end } }
            yield &end
        }
    }

    /// Reads an endpoint in place, to avoid a large copy.
    func inspect<Result>(at wire: WireRef, _ body: (borrowing WireEnd) -> Result) -> Result? {
        let place = Int(wire.place)
        guard wires[place].generation == wire.generation else { return nil }
        return body(wires[place].ends[Int(wire.end)])
    }

    func travel() -> Time {
        let extra = networkFaults.delayUntil > now ? networkFaults.delay : 0
        return air.delay + extra + (air.jitter > 0 ? delays.within(0...air.jitter) : 0)
    }

    // MARK: - Dialing

    /// Dials a peer through the relay node at `address`. In every fifth seed, nodes refuse to relay.
    func dial(_ id: LinkID, _ peer: NodeName, through address: PeerAddress, from dialer: SimulatedNode) {
        guard plan.seed % 5 != 4, let seat = seats(at: address), nodes[seat].isRunning,
            let onward = nodes[seat].links.onwardAddress(of: peer, for: dialer.name)
        else { return perform(dialer.links.closed(id, at: dialer.clock.instant(at: now)), by: dialer) }
        dial(id, onward, expecting: peer, from: dialer, through: seat)
    }

    /// Breaks the connections that this node relays.
    ///
    /// - Parameter end: only the connections of this seat.
    func breakRelays(through seat: Int, of end: Int? = nil) {
        for place in wires.indices where wires[place].relay == seat && wires[place].isAccepted {
            guard wires[place].ends.contains(where: { $0.seat == end ?? $0.seat }) else { continue }
            breakUp(WireRef(place: Int32(place), generation: wires[place].generation, end: 0))
        }
    }

    func isCut(from one: Int, to other: Int, on wire: WireRef) -> Bool {
        barriers.isCut(from: one, to: other, at: now) && wires[Int(wire.place)].relay == nil
    }

    func dial(
        _ id: LinkID, _ address: PeerAddress, expecting node: NodeName?, from dialer: SimulatedNode,
        through relay: Int? = nil
    ) {
        let place: Int32
        let own = WireEnd(seat: dialer.seat, boot: dialer.boot, id: id)
        let listener = WireEnd(seat: Self.nobody, boot: 0, id: LinkID(isDialed: false, number: 0))
        let wire = Wire(
            generation: 0, ends: [own, listener], target: address, expected: node, dialedAt: now, relay: relay)
        if let old = freeWires.popLast() {
            place = old
            let generation = wires[Int(old)].generation
            wires[Int(old)] = wire
            wires[Int(old)].generation = generation
        } else {
            place = Int32(wires.count)
            wires.append(wire)
        }
        let reference = WireRef(place: place, generation: wires[Int(place)].generation, end: 0)
        var identity = identity(of: dialer)
        if relay != nil { identity.port = 0 }
        wires[Int(place)].ends[0].handshake = Handshake(identity: identity, side: .dialer(.main, expecting: node))
        dialer.add(reference, as: id)
        queue.add(.reaches(reference), at: now + travel())
    }

    /// The node index of a listening end that no node has accepted yet.
    static let nobody = -1
    /// An address that is no seat's.
    static let nonMember = PeerAddress(host: "10.9.9.9", port: 1)

    private func identity(of node: SimulatedNode) -> NodeIdentity {
        var identity = NodeIdentity(cluster: "simulated", node: node.name, incarnation: node.incarnation)
        identity.port = node.address.port
        return identity
    }

    /// Delivers a dial to its target. If the path is blocked, retries until the dial times out.
    func reach(_ wire: WireRef) {
        guard let end = self[wire], end.phase == .connecting else { return }
        let address = wires[Int(wire.place)].target
        if address == Self.nonMember, plan.seed & 1 == 1 {
            // A node of another cluster lives there.
            return queue.add(.dialed(wire, .turnedAway), at: now + 2 * travel())
        }
        let target = seats(at: address)
        if let relay = wires[Int(wire.place)].relay {
            guard let target, nodes[target].isRunning, nodes[relay].isRunning, !nodes[relay].isPaused(at: now),
                isOpen(end.seat, relay), isOpen(relay, target)
            else { return deliver(.dialed(wire, .unreachable), over: wire) }
            return accept(wire, by: nodes[target])
        }
        guard let target, nodes[target].state != .gone, target == end.seat || isOpen(end.seat, target) else {
            let isOver = now - wires[Int(wire.place)].dialedAt >= Time(plan.conditions.links.handshakeTime)
            if isOver {
                deliver(.dialed(wire, .unreachable), over: wire)
            } else {
                queue.add(.reaches(wire), at: now + .seconds(1))
            }
            return
        }
        let listener = nodes[target]
        let isRejected = barriers.isRejecting(from: end.seat, to: target, at: now)
        guard listener.isRunning, !isRejected else { return queue.add(.dialed(wire, .refused), at: now + travel()) }
        accept(wire, by: listener)
    }

    private func seats(at address: PeerAddress) -> Int? {
        let parts = address.host.split(separator: ".").compactMap { Int($0) }
        guard parts.count == 4 else { return nil }
        let seat = parts[2] * 250 + parts[3] - 1
        return nodes.indices.contains(seat) ? seat : nil
    }

    private func isOpen(_ one: Int, _ other: Int) -> Bool {
        !barriers.isCut(from: one, to: other, at: now) && !barriers.isCut(from: other, to: one, at: now)
    }

    private func accept(_ wire: WireRef, by listener: SimulatedNode) {
        listener.lastAccepted += 1
        let far = wire.other
        let place = Int(wire.place)
        wires[place].isAccepted = true
        wires[place].ends[1] = WireEnd(
            seat: listener.seat, boot: listener.boot,
            id: LinkID(isDialed: false, number: listener.lastAccepted), phase: .greeting,
            handshake: Handshake(identity: identity(of: listener), side: .listener))
        listener.add(far, as: LinkID(isDialed: false, number: listener.lastAccepted))
        offer(.accepted(far), to: listener)
        queue.add(.dialed(wire, nil), at: now + travel())
        let timeout = now + Time(plan.conditions.links.handshakeTime)
        queue.add(.late(wire), at: timeout)
        queue.add(.late(far), at: timeout)
    }

    func expire(_ wire: WireRef) {
        guard let end = self[wire], end.phase != .up, end.phase != .ended else { return }
        deliver(.ended(wire, .late), over: wire)
    }

    // MARK: - Delivery

    func deliver(_ input: SimulatedNode.Input, over wire: WireRef) {
        guard let end = inspect(at: wire, { (seat: $0.seat, boot: $0.boot, phase: $0.phase) }), end.phase != .ended
        else {
            if case .message = input { coverage.reach(.travel(.connectionGone)) }
            return
        }
        let node = nodes[end.seat]
        guard node.boot == end.boot, node.isRunning else { return }
        offer(input, to: node)
    }

    /// Sends in order.
    func stream(_ item: StreamItem, from wire: WireRef) {
        let far = wire.other
        guard let own = inspect(at: wire, { $0.seat }),
            let end = inspect(
                at: far,
                { (seat: $0.seat, phase: $0.phase, isStalled: !$0.stalled.isEmpty, lastArrival: $0.lastArrival) }),
            end.phase != .ended, end.seat != Self.nobody, !wires[Int(wire.place)].isBroken
        else { return }
        guard nodes[end.seat].state != .gone else { return }
        if isCut(from: own, to: end.seat, on: wire) || end.isStalled {
            self[far]?.stalled.append(item)
            return
        }
        let arrival = max(end.lastArrival, now + travel())
        self[far]?.lastArrival = arrival
        queue.add(.arrives(far, item), at: arrival)
    }

    func release(_ wire: WireRef) {
        guard let end = self[wire], !end.stalled.isEmpty || !end.stalledMessages.isEmpty else { return }
        self[wire]?.stalled = []
        self[wire]?.stalledMessages = []
        if wires[Int(wire.place)].isBroken { return }
        // The retransmission delay.
        let again = now + delays.within(0...(.milliseconds(400)))
        for bytes in end.stalledMessages { queue.add(.message(wire, bytes), at: again + travel()) }
        for item in end.stalled {
            let arrival = max(self[wire]?.lastArrival ?? 0, again + travel())
            self[wire]?.lastArrival = arrival
            queue.add(.arrives(wire, item), at: arrival)
        }
    }

    /// Sends a machine message, which may be lost, duplicated, delayed or reordered.
    func message(_ bytes: [UInt8], from wire: WireRef) {
        let far = wire.other
        guard let own = inspect(at: wire, { $0.seat }),
            let end = inspect(at: far, { (seat: $0.seat, phase: $0.phase) }),
            end.phase != .ended, !wires[Int(wire.place)].isBroken, nodes[end.seat].state != .gone
        else { return coverage.reach(.travel(.connectionGone)) }
        let loss = air.lossPerMillion + (networkFaults.lossUntil > now ? networkFaults.lossPerMillion : 0)
        if losses.happens(perMillion: loss) { return coverage.reach(.travel(.lost)) }
        if isCut(from: own, to: end.seat, on: wire) {
            guard air.cutsHold, inspect(at: far, { $0.stalledMessages.count }) ?? 0 < 64 else {
                return coverage.reach(.travel(.cutOff))
            }
            self[far]?.stalledMessages.append(bytes)
            return coverage.reach(.travel(.heldUp))
        }
        var arrival = now + travel()
        if losses.happens(perMillion: air.latePerMillion) {
            arrival += delays.within(0...air.lateness)
            coverage.reach(.travel(.late))
        }
        queue.add(.message(far, bytes), at: arrival)
        let double = air.doublePerMillion + (networkFaults.doubleUntil > now ? networkFaults.doublePerMillion : 0)
        guard losses.happens(perMillion: double) else { return }
        coverage.reach(.travel(.doubled))
        queue.add(.message(far, bytes), at: now + travel())
    }

    // MARK: - Closing

    /// Closes an endpoint. The peer sees the close after all earlier data.
    func close(_ wire: WireRef, _ loss: LinkLoss) {
        guard let end = self[wire], end.phase != .ended else { return }
        let node = nodes[end.seat]
        let isBroken = wires[Int(wire.place)].isBroken
        self[wire]?.phase = .ended
        self[wire]?.handshake = nil
        self[wire]?.held = []
        self[wire]?.stalled = []
        self[wire]?.stalledMessages = []
        node.remove(wire, as: end.id)
        if end.phase == .up { down(end, node, loss, wire) } else { failed(end, node, loss, wire) }
        if !isBroken { stream(.end, from: wire) }
        free(wire)
        if let meeting = NameContest.Meeting(loss, of: end.peerIncarnation, own: node.incarnation),
            node.contest.meets(meeting, at: node.clock.instant(at: now))
        {
            node.gaveWay = true
            return exit(node)
        }
        perform(node.links.closed(end.id, at: node.clock.instant(at: now)), by: node)
    }

    private func down(_ end: WireEnd, _ node: SimulatedNode, _ loss: LinkLoss, _ wire: WireRef) {
        guard let peer = end.peer else { return }
        let ended = LinkEnd(loss)
        coverage.reach(.linkEnd(ended))
        if node.connections[peer] == wire { node.connections[peer] = nil }
        node.inbox.append(.linkDown(peer, end.peerIncarnation, ended))
        tell(.linkDown(peer, end.peerIncarnation), to: node)
    }

    /// Reports a dialed connection that never came up as a failed dial.
    private func failed(_ end: WireEnd, _ node: SimulatedNode, _ loss: LinkLoss, _ wire: WireRef) {
        guard wire.end == 0, let fault = DialFault(loss), let (address, meant) = node.links.dialed(end.id) else {
            return
        }
        coverage.reach(.dialFault(fault.kind))
        if fault == .otherNode, let meant { misdialed(meant, by: node) }
        node.inbox.append(.dialFailed(address, node: meant, fault))
    }

    /// Checks a dial that reached another node than the one it was meant for. Each such dial logs a warning on both
    /// nodes, so it must not be repeated once the members agree.
    private func misdialed(_ name: NodeName, by node: SimulatedNode) {
        guard now - judge.bounds.agreement > judge.calmSince, !node.misdials.insert(name).inserted else { return }
        judge.fail(.agreement, node.seat, "still dials \(name), though another node answers there", at: now)
    }

    /// Frees the connection's slot once both ends are closed.
    func free(_ wire: WireRef) {
        let place = Int(wire.place)
        let isOver = wires[place].ends.allSatisfy { $0.phase == .ended || $0.seat == Self.nobody }
        guard isOver else { return }
        wires[place].generation &+= 1
        freeWires.append(wire.place)
    }
}
