// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

/// All hubs of one simulated node. It passes them the node's views, connections and frames, and starts, drains and
/// stops them on an operator's orders. As in the runtime, each hub has its own machine, and they share connections.
final class HubResident: Resident {
    /// Unsafe for speed, as in ``HostedHub``. A node outlives everything that runs on it.
    unowned(unsafe) let node: SimulatedNode
    /// Unowned to avoid a retain cycle: the world owns its residents.
    unowned(unsafe) let world: HubWorld
    /// In the order of their ids.
    @exclusivity(unchecked) private(set) var hubs: [HostedHub] = []
    @exclusivity(unchecked) var view: MemberView?
    @exclusivity(unchecked) var links: [(peer: NodeName, incarnation: Incarnation, number: UInt64)] = []
    @exclusivity(unchecked) var lastNumber: UInt64 = 0
    /// Frames of calls, to be put on their connections.
    @exclusivity(unchecked) var frames: [ResidentOrder] = []
    /// Calls that arrived while turns are paused, in order.
    @exclusivity(unchecked) var held: [HeldCall] = []
    /// The time of the node's last tick, if any.
    @exclusivity(unchecked) var lastPulse: Instant?
    /// Whether the node is presumed to have been paused, because it has not ticked for a long time.
    @exclusivity(unchecked) var isPresumed = false
    @exclusivity(unchecked) var lastSeen: Instant?
    /// When the last pause ended.
    @exclusivity(unchecked) var runsSince = Instant.zero
    @exclusivity(unchecked) private(set) var isLeaving = false
    /// The drain deadline; `nil` unless the node leaves afterwards.
    @exclusivity(unchecked) private var leavesAt: Instant?
    @exclusivity(unchecked) private var isStopping = false
    /// The highest number of an operation of a hub that was stopped.
    @exclusivity(unchecked) private var lastOperation: UInt64 = 0
    /// The clocks of stopped hubs.
    @exclusivity(unchecked) private var clocks: [HubID: StampClock] = [:]

    init(_ node: SimulatedNode, world: HubWorld) {
        self.node = node
        self.world = world
    }

    subscript(id: HubID) -> HostedHub? { hubs.first { $0.id == id } }

    var nextTick: Instant? {
        var next = leavesAt?.nanoseconds ?? .max
        for hub in hubs { next = min(next, hub.nextTick) }
        return next == .max ? nil : Instant(nanoseconds: next)
    }

    func handle(_ event: ResidentEvent, at now: Instant, into orders: inout [ResidentOrder]) {
        poll(at: now)
        switch event {
        case .viewChanged(let view):
            self.view = view
            for hub in hubs { see(view, hub) }
            release()
        case .linkUp(let peer, let incarnation):
            links.removeAll { $0.peer == peer }
            links.append((peer, incarnation, mint()))
            for hub in hubs {
                hub.post(.linkUp(peer, incarnation))
                hub.linked(peer)
            }
        case .linkDown(let peer, _): lost(peer)
        case .hubOrder(let order): obey(order, at: now)
        case .timePassed: drive(at: now, into: &orders)
        case .frame(let bytes, let peer, _): receive(bytes, from: peer)
        }
        hand(over: &orders)
    }

    func nodePolled(at now: Instant, into orders: inout [ResidentOrder]) {
        poll(at: now)
        lastPulse = now
        isPresumed = false
        release()
        hand(over: &orders)
    }

    func received(_ message: HubMessage, for hub: HubID, from peer: NodeName, _ incarnation: Incarnation) {
        self[hub]?.post(.received(message, from: peer, incarnation))
    }

    private func drive(at now: Instant, into orders: inout [ResidentOrder]) {
        for hub in hubs {
            guard hub.nextTick <= now.nanoseconds else { continue }
            hub.drive(at: now)
            if hub.orders.isEmpty { continue }
            if orders.isEmpty { swap(&orders, &hub.orders) } else { orders += hub.orders }
            if !hub.orders.isEmpty { hub.orders.removeAll(keepingCapacity: true) }
        }
        leaveIfDrained(at: now, into: &orders)
    }

    /// Gives the hub a view of the members that run it, including this node.
    private func see(_ view: MemberView, _ hub: HostedHub) {
        let own = view.members(running: hub.id)
        // Skip a view that does not yet list this node as running the hub, as happens just after the hub's start.
        if view.status == .serving, own[node.name] == nil { return }
        hub.see(own)
    }

    /// Ends all hubs, because the node has crashed or exited.
    func abandon() {
        for hub in hubs { world.forget(hub) }
        hubs = []
    }
}

// MARK: - Orders

extension HubResident {
    private func obey(_ order: HubOrder, at now: Instant) {
        switch order {
        case .start(let id): start(id, at: now)
        case .stop(let id):
            guard let index = hubs.firstIndex(where: { $0.id == id }) else { return }
            lastOperation = max(lastOperation, hubs[index].lastOperation)
            clocks[id] = hubs[index].machine.clock
            world.forget(hubs.remove(at: index))
        case .drain: drain(at: now)
        case .empty: for hub in hubs { hub.later(.empties, after: 0) }
        case .leave:
            if isLeaving { return }
            isLeaving = true
            drain(at: now)
            leavesAt = hubs.isEmpty ? now : now.advanced(by: world.plan.conditions.hubs.drainDeadline)
        case .request(let number):
            // An idle hub's clock is stale.
            for hub in hubs { hub.now = max(hub.now, now) }
            hubs.first?.perform(world.plan.requests[number])
        case .step(let step):
            for hub in hubs { hub.now = max(hub.now, now) }
            hubs.first?.play(step)
        }
    }

    private func start(_ id: HubID, at now: Instant) {
        guard self[id] == nil, !isLeaving else { return }
        let hub = HostedHub(
            id, on: self, node: node, bootNumber: world.newBootNumber(), world: world, seed: world.chance.next(),
            clock: clocks[id])
        hub.now = now
        hub.lastOperation = lastOperation
        hub.beginRequests()
        let hasUsers = node.seat < world.plan.nodes || world.plan.conditions.isElastic
        if world.plan.conditions.callers > 0, hasUsers { hub.nextCalls = now }
        hubs.append(hub)
        hubs.sort { $0.id < $1.id }
        if hub.settings.registry.isRecorded { hub.recallRegistry() }
        hub.makeDurability()
        if world.plan.conditions.hubs.store != .none {
            var stored = hub.store.durability
            stored.heedsFences = hub.copying.storeWritesInOrder && hub.copying.storeReadsInWrites
            hub.tell(.recalled(stored))
        }
        hub.beginLeasing()
        for (peer, incarnation, _) in links { hub.post(.linkUp(peer, incarnation)) }
        if let view { see(view, hub) }
    }

    private func drain(at now: Instant) {
        for hub in hubs { hub.askToDrain(at: now) }
    }

    /// Advances a graceful leave: wait for the drain, stop the remaining instances, and then leave the cluster.
    private func leaveIfDrained(at now: Instant, into orders: inout [ResidentOrder]) {
        guard let due = leavesAt, now >= due || hubs.allSatisfy(\.hasDrained) else { return }
        if !isStopping {
            isStopping = true
            for hub in hubs { hub.stopAll() }
            leavesAt = now.advanced(by: Limits.childShutdown)
        }
        guard now >= leavesAt ?? now || hubs.allSatisfy(\.hasEnded) else { return }
        leavesAt = nil
        for hub in hubs {
            hub.endLease()
            hub.withdrawVote()
            world.forget(hub)
        }
        hubs = []
        orders.append(.leave)
    }
}

extension HostedHub {
    /// Asks the hub to drain, at times after a short delay. As on a busy real node, the deadline has already begun when
    /// the machine gets the request, so the machine stops the remaining children late.
    func askToDrain(at now: Instant) {
        let delay: Time = chance.below(2) == 0 ? 0 : chance.within(0...(.milliseconds(50)))
        errands.add(.drains, at: now.nanoseconds + delay)
    }

    /// Returns the name of the node at an index of the scenario, or that index's default name if it does not run this
    /// hub.
    func nodeName(at seat: Int) -> NodeName { world.hubs(of: id).first { $0.seat == seat }?.name ?? Seats.name(seat) }

    var hasEnded: Bool { instances.isEmpty && !storePlan.queue.isWriting }

    /// Whether the view contains the other hub's current incarnation.
    func sees(_ other: HostedHub) -> Bool { other === self || view?[other.name]?.incarnation == other.node.incarnation }

    func see(_ view: MemberView) {
        world.checkForDivision(of: id)
        defer { world.checkForDivision(of: id) }
        if view.status == .serving, servesSince == nil { servesSince = world.now }
        if let old = self.view, old.members.count < view.members.count {
            smallerView = (
                min(old.members.count, smallerView.until > world.now ? smallerView.count : .max),
                world.now + .seconds(3)
            )
        }
        if self.view?.members.contains(where: { !view.contains($0.name) }) == true {
            for number in operations.keys { operations[number]?.hasLostMember = true }
        }
        self.view = view
        viewChangedAt = world.now
        post(.viewChanged(view))
    }
}
