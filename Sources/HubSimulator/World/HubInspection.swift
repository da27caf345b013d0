// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

/// Checks one hub across all nodes once the cluster has settled: the registries agree, each desired child runs exactly
/// once on its owner, and no answered call is lost. The S and L numbers name the rules in `PROMISES.md`.
///
/// A hub's `open` has the instances that take calls there, and its `rows` are what lookups see. `hubs.isClosing` means
/// that callers have stopped, at the end of the run.
struct HubInspection {
    private let id: HubID
    private let world: World
    private let bounds: Bounds
    private let hubs: HubWorld
    private let all: [HostedHub]
    private let serving: [HostedHub]
    /// The serving hubs that every node considers able to host children.
    private let takers: [HostedHub]

    init(_ id: HubID, _ world: World, _ bounds: Bounds) {
        self.id = id
        self.world = world
        self.bounds = bounds
        hubs = world.hubs ?? HubWorld(world.plan, world.barriers, meddler: nil)
        all = hubs.hubs(of: id)
        let living = all.filter { !world.nodes[$0.seat].isPaused(at: world.now) }
        serving = living.filter { $0.view?.status == .serving }
        takers = serving.filter { hub in
            living.allSatisfy { $0.view?[hub.name]?.service == .inService }
        }
    }

    /// Whether the last operation on the child and its ancestors is old enough to have settled.
    private func isQuiet(_ child: ChildID) -> Bool {
        // The requests of the model's workload reach a child through its parents, and do not pause before the end.
        guard hubs.recorder == nil || hubs.isClosing else { return false }
        guard hubs.trees.parent(of: child).map(isQuiet) != false else { return false }
        guard let entry = hubs.desiredEntries[HubChild(hub: id, child: child)] else { return true }
        return entry.pending == 0 && entry.touched <= world.now - bounds.hubs
    }

    func check() {
        for hub in serving {
            hub.hooks.check(hub)
            hub.checkCalls()
            hub.checkStandbys(of: isQuiet)
        }
        // A node without quorum runs nothing and delivers nothing. Its registry and the stores must still be right.
        let allHaveQuorum = checkQuorum()
        if world.plan.conditions.hubs.idle != nil { checkSleepers() }
        if allHaveQuorum, world.plan.conditions.hubs.hasSystemState, hubs.losesNothing, !hubs.mayFork {
            checkSystemStates()
        }
        for child in children() where isQuiet(child) {
            if let host = serving.first(where: { $0.isUnregistered(child) }) {
                if allHaveQuorum { checkUnregistered(child, on: host) }
                continue
            }
            guard let desiredEntry = checkDesiredEntry(child) else { return }
            guard allHaveQuorum, !hubs.isMoving(child, of: id) else { continue }
            if desiredEntry?.desired == .running, hubs.trees.hasParent(child), !checkAncestors(of: child) { continue }
            checkRunning(child, desiredEntry)
        }
    }

    /// An unregistered child runs once, on its owner, with all its calls. No other node registers it, or waits for its
    /// events.
    private func checkUnregistered(_ child: ChildID, on host: HostedHub) {
        guard let epoch = host.open[child].flatMap({ host.instances[$0] })?.id.epoch, host.mayBeUnregistered(child)
        else {
            if !host.isAuthorityLost { host.complain(.placement, "\(child) is neither listed nor served (L1)") }
            return
        }
        hubs.coverage.reach(.systemState(.unlistedAtRest))
        for hub in serving {
            checkPromises(child, host.inspect { Self.known(child, $0.registry) }, hub)
            guard hub !== host, hub.rows[child] != nil || hub.open[child] != nil || hub.isUnregistered(child) else {
                continue
            }
            hub.complain(.placement, "\(child) is known here, and unlisted on \(host.name) (L1)")
        }
        checkPlace(child, host)
        checkState(child, host)
        checkRows(child, [Route(node: host.name, epoch: epoch)], on: [host])
    }

    /// S10: where all that run the hub see each other, each has quorum.
    ///
    /// - Returns: whether all have it.
    private func checkQuorum() -> Bool {
        guard let hub = serving.first(where: \.isPartitioned) else { return true }
        let usual = (0..<world.plan.nodes).count { $0 % world.plan.conditions.hubs.everySeat == 0 }
        if id == HubWorld.name(0), serving.count >= usual,
            serving.allSatisfy({ $0.view?.members.count == serving.count })
        {
            hub.complain(.quorum, "it has no quorum, and sees all \(serving.count) (S10)")
        }
        return false
    }

    /// S4: the stores have every answered call of a child that sleeps.
    private func checkSleepers() {
        guard let hub = serving.first else { return }
        for child in hubs.calls.answering(in: id) where all.allSatisfy({ $0.rows[child] == nil }) {
            let states = hubs.stores.all(of: id).compactMap { $0.state(of: child, at: 0) }
            // The next wake resolves a fork.
            guard case let choice = StateChoice(among: states), choice.losers.isEmpty else { continue }
            hubs.calls.checkKept(choice.winner.map { CallChecker.state(of: $0.state) } ?? 0, of: child, on: hub)
        }
    }

    /// Timers and sends have taken effect once, and readers have every event.
    private func checkSystemStates() {
        guard let first = serving.first else { return }
        var states = [ChildID: CallChecker.State]()
        var late = Set<Int>()
        for child in hubs.calls.answering(in: id) { states[child] = restingState(of: child, late: &late) }
        hubs.once.check(states, late: late, on: first)
        for child in hubs.lives.answering {
            states[child] = restingState(of: child, late: &late)
            if hubs.isClosing, let state = states[child] { hubs.lives.checkKept(state, of: child, on: first) }
        }
        if hubs.hasStops, hubs.isClosing { hubs.stops.check(on: first) }
        if hubs.isClosing { hubs.restores.check(on: first) }
        if hubs.isClosing { hubs.activities.check(on: first) }
        if hubs.isClosing { hubs.watches.check(states, isQuiet: isQuiet, on: first) }
        // While callers go on, an event may be on its way.
        if hubs.isClosing { for hub in serving { hub.checkReaders(states) } }
    }

    /// - Parameter late: gets the timers and sends that the child still has.
    /// - Returns: `nil` if the child is between two instances, or its next wake resolves a fork.
    private func restingState(of child: ChildID, late: inout Set<Int>) -> CallChecker.State? {
        guard let instance = all.compactMap({ hub in hub.open[child].flatMap { hub.instances[$0] } }).first else {
            guard all.allSatisfy({ $0.rows[child] == nil }) else { return nil }
            let choice = StateChoice(among: hubs.stores.all(of: id).compactMap { $0.state(of: child, at: 0) })
            guard choice.losers.isEmpty else { return nil }
            return choice.winner.map { CallChecker.state(of: $0.state) } ?? (hubs.mayBeStopped(child) ? 0 : nil)
        }
        guard let systemState = instance.systemState?.writer.scheduler.state else { return nil }
        // While callers go on, a process may be too busy for them, or their receiver may have just begun.
        if !hubs.isClosing {
            let calls = systemState.allTimers.map(\.call) + systemState.allSends.map(\.call)
            late.formUnion(calls.map { CallChecker.state(in: $0.arguments) })
        }
        return instance.state
    }

    private func children() -> [ChildID] {
        var known: Set<ChildID> = []
        for hub in serving {
            for child in hub.open.keys { known.insert(child) }
            // Iterate over a copy, so that this does not count as the machine's work.
            var registry = hub.machine.registry
            var index = UInt32(0)
            var steps = Int.max
            while let slot = registry.nextSlot(from: &index, steps: &steps) { known.insert(registry.id(of: slot)) }
        }
        return known.sorted()
    }

    /// One registry's entry for a child: whether it should run, and since which change.
    struct Known: Hashable {
        var desired: Desired
        var stamp: Stamp
        var restart: RestartPolicy
        var behaviour: Behaviour
    }

    /// Checks that all registries agree on a child. Returns `nil` if they do not, and `.some(nil)` if it has no entry.
    private func checkDesiredEntry(_ child: ChildID) -> Known?? {
        var first: (hub: HostedHub, known: Known?)?
        for hub in serving {
            let known = hub.inspect { Self.known(child, $0.registry) }
            checkPromises(child, known, hub)
            guard let other = first else {
                first = (hub, known)
                continue
            }
            // Collected and uncollected tombstones are equivalent.
            if other.known == known || (other.known?.desired != .running && known?.desired != .running) { continue }
            hub.complain(
                .placement,
                "\(child) is \(Self.words(known)) here and \(Self.words(other.known)) on \(other.hub.name) (L1)")
            return nil
        }
        return .some(first?.known ?? nil)
    }

    private static func words(_ known: Known?) -> String { known.map { "\($0.desired) at \($0.stamp)" } ?? "unknown" }

    private static func known(_ child: ChildID, _ registry: borrowing Registry) -> Known? {
        guard let slot = registry.peek(child), let desired = registry.desired(of: slot) else { return nil }
        let kind = registry.kind(of: slot) ?? Behaviour.ok.kind
        return Known(
            desired: desired, stamp: registry.stamp(of: slot), restart: registry.restart(of: slot),
            behaviour: Behaviour(kind))
    }

    /// S8 and S9: acknowledged starts and stops still hold.
    private func checkPromises(_ child: ChildID, _ known: Known?, _ hub: HostedHub) {
        guard let entry = hubs.desiredEntries[HubChild(hub: id, child: child)] else { return }
        if let running = entry.running, survives(running), known?.desired != .running {
            hub.complain(.wishes, "\(child) was started, and is \(Self.words(known)) (S8)")
        }
        if let stopped = entry.stopped, survives(stopped), known?.desired == .running {
            hub.complain(.resurrection, "\(child) was stopped, and is \(Self.words(known)) (S9)")
        }
    }

    /// Whether a hub that held this acknowledged entry still runs.
    private func survives(_ certain: DesiredChecker.Certain) -> Bool {
        all.contains { certain.bootNumbers.contains($0.bootNumber) }
    }

    /// Checks a child that should run: no ancestor was stopped, and it runs on the node of its root.
    ///
    /// - Returns: `false` if the child may wait, because the start of an ancestor was lost with its nodes.
    private func checkAncestors(of child: ChildID) -> Bool {
        guard let hub = serving.first else { return false }
        let root = hubs.trees.checkAncestors(of: child, on: hub)
        guard let root, let host = all.first(where: { $0.open[root] != nil }), isSettled(host),
            host.machine.home(of: root) == host.name,
            let other = all.first(where: { $0.open[child] != nil }), other !== host, isSettled(other),
            other.machine.home(of: child) != nil,
            !isBesideParent(child, on: other)
        else { return root != nil }
        other.complain(.trees, "\(child) runs here, and its root \(root) on \(host.name)")
        return true
    }

    // MARK: - What runs

    private func checkRunning(_ child: ChildID, _ desiredEntry: Known?) {
        var hosts: [(hub: HostedHub, epoch: Epoch)] = []
        for hub in all {
            guard let number = hub.open[child], let instance = hub.instances[number] else { continue }
            hosts.append((hub, instance.id.epoch))
        }
        if let desiredEntry, desiredEntry.desired == .running { return checkDesired(child, desiredEntry, hosts) }
        guard let host = hosts.first else { return checkRows(child, []) }
        host.hub.complain(.orphan, "\(child) runs and is not desired (S11)")
    }

    /// Two waits can outlast the bounds: in the queue of a node that may run only a few initializers at once, and for a
    /// node that had a temporary child, and never became a member here. The run then goes on, and each child gets two
    /// minutes.
    private func isInLongWait(_ child: ChildID) -> Bool {
        let waits = all.contains { hub in
            (hub.settings.parallelStarts < 16 && hub.machine.isBehindWithStart(of: child))
                || hub.inspect { machine in
                    guard let slot = machine.registry.peek(child) else { return false }
                    return machine.registry.restart(of: slot) == .temporary
                        && machine.registry.copies(of: slot).contains { hub.view?.contains($0.node) == false }
                }
        }
        guard waits, hubs.allowsLongWaits else { return false }
        let since = hubs.longWaits[HubChild(hub: id, child: child)] ?? world.now
        hubs.longWaits[HubChild(hub: id, child: child)] = since
        hubs.hasLongWait = true
        return world.now - since < .seconds(120)
    }

    /// Checks a child that should run: it has exactly one host, the right one, and all lookups name that host.
    private func checkDesired(_ child: ChildID, _ desiredEntry: Known, _ hosts: [(hub: HostedHub, epoch: Epoch)]) {
        if hosts.count > 1 {
            let names = hosts.map { "\($0.hub.name)@\($0.epoch)" }.joined(separator: " ")
            return hosts[0].hub.complain(.placement, "\(child) runs \(hosts.count) times: \(names) (L1)")
        }
        guard desiredEntry.behaviour.isSteady, !all.contains(where: \.isAuthorityLost) else { return }
        let canRun = takers.contains { desiredEntry.behaviour.canRun(on: $0.seat) }
        guard let host = hosts.first else {
            guard canRun, !hasRefusedArguments(child, on: takers[0]), !isInLongWait(child) else { return }
            return takers[0].complain(.placement, "\(child) is desired and runs nowhere (L1)")
        }
        // It has just come out of a long queue, and the other nodes have yet to hear of it.
        if hubs.allowsLongWaits, host.hub.settings.parallelStarts < 16, let number = host.hub.open[child],
            host.hub.instances[number]?.openSince ?? 0 > world.now - .seconds(1), !hubs.longWaits.isEmpty
        {
            return hubs.hasLongWait = true
        }
        hubs.longWaits[HubChild(hub: id, child: child)] = nil
        checkPlace(child, host.hub)
        checkState(child, host.hub)
        // Only a draining node must give up its children. One that is damped for flapping keeps them.
        let canGo = takers.contains { desiredEntry.behaviour.canRun(on: $0.seat) && hubs.canRead(child, on: $0.seat) }
        if canGo, host.hub.view?[host.hub.name]?.service == .draining {
            host.hub.complain(.orphan, "\(child) runs on a node that drains (S11)")
        }
        checkRows(child, [Route(node: host.hub.name, epoch: host.epoch)])
    }

    /// Whether its initializer always throws. A start that has timed out before the first try stays in effect even so.
    private func hasRefusedArguments(_ child: ChildID, on hub: HostedHub) -> Bool {
        let arguments = hub.inspect { machine in
            machine.registry.peek(child).flatMap(machine.registry.child(of:))?.arguments
        }
        return arguments == SimulatedInstance.arguments(ofUpdate: 0)
    }

    /// S3: the surviving state includes all acknowledged calls.
    private func checkState(_ child: ChildID, _ host: HostedHub) {
        guard let number = host.open[child], let instance = host.instances[number] else { return }
        hubs.calls.goesOn(child, with: instance.state, on: host)
        hubs.calls.checkKept(instance.state, of: child, on: host)
        // L3: the replica count is restored.
        guard instance.stream != nil, max(instance.openSince, host.viewChangedAt) < world.now - .seconds(15) else {
            return
        }
        // A real authority ends an instance once its child is granted elsewhere; the slow one does not.
        if hubs.granted[HubChild(hub: id, child: child)] ?? .none > instance.id.epoch { return }
        if hubs.losesNothing, !world.plan.conditions.hubs.areStoresFaulty,
            let stall = host.durability?.stalls(of: [child]).first
        {
            host.complain(.stalled, "\(child) waits for \(stall.awaited)")
        }
        let able = takers.filter { $0 !== host && instance.behaviour.canRun(on: $0.seat) }
        let replicas = all.count { $0 !== host && $0.durability?.replica(of: child)?.epoch == instance.id.epoch }
        if replicas < min(able.count, world.plan.conditions.hubs.copies - 1) {
            host.complain(.placement, "\(child) has \(replicas) copies, and \(able.count) nodes could hold one (L3)")
        }
    }

    /// S11: the child runs where its host thinks it belongs. The end of damping can start moves long after the last
    /// fault.
    private func checkPlace(_ child: ChildID, _ host: HostedHub) {
        guard isSettled(host), let owner = host.machine.home(of: child), owner != host.name else { return }
        if isBesideParent(child, on: host) { return }
        host.complain(.orphan, "\(child) runs here and belongs to \(owner) (S11)")
    }

    /// A parent that cannot move keeps its children. Its own place is checked.
    private func isBesideParent(_ child: ChildID, on host: HostedHub) -> Bool {
        hubs.trees.parent(of: child).flatMap { host.open[$0] } != nil
    }

    /// Whether the node has had time to move its children since its view changed.
    private func isSettled(_ host: HostedHub) -> Bool {
        host.settings.parallelMoves >= 64 && host.viewChangedAt <= world.now - (bounds.hubs - bounds.agreement)
    }

    /// S12: lookups return the actual hosts.
    private func checkRows(_ child: ChildID, _ hosts: [Route], on readers: [HostedHub]? = nil) {
        for hub in readers ?? serving {
            switch hub.rows[child] {
            case .desired(_, _, _, let seen) where seen != hosts:
                let words = seen.map { "\($0.node)@\($0.epoch)" }.joined(separator: " ")
                hub.complain(
                    .lookup, "readers find \(child) on \(words), and it runs on \(hosts.first?.node ?? "none") (S12)")
            case nil where !hosts.isEmpty: hub.complain(.lookup, "readers do not know \(child), which runs (S12)")
            default: break
            }
        }
    }
}
