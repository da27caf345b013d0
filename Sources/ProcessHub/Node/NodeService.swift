// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import Logging
internal import ServiceLifecycle
internal import Synchronization
internal import UnixSignals

// A node's life from start to exit. `serve` checks the settings, loads the stores, listens, and runs the node's
// background tasks. `leave` then moves or stops the processes, and closes the connections.
//
// The node's `components` are its hubs, its `switchboard` owns its connections, and `membership` runs the protocol that
// tracks the other nodes. The *body* is the closure passed to `run(_:)`.

extension Node {
    /// Runs the node until its `ServiceGroup` shuts down gracefully or its task is cancelled. The node then leaves: it
    /// moves or stops its processes, awaits running calls, sends their replies, and closes its connections.
    ///
    /// Leaving takes at most 25 seconds, unless you set ``shutdownTime``. A process has its child's `shutdown`
    /// time (5 seconds by default) to finish its turns and `run()`, and the same again for `terminate`. A process that
    /// exceeds its own or the node's limit is logged and abandoned; it may still be running when this returns.
    ///
    /// - Throws: ``HubError`` if a setting is invalid, a certificate is unreadable, the address cannot be bound, or the
    ///   node has run before. Nothing has started in these cases. It also throws if PostgreSQL's tables need a change
    ///   that the node's role may not make, or if a declared child has other arguments at the same revision. Throws
    ///   ``HubError/Code/nameTaken`` (outcome `executed`) after leaving if another node with this name joined first;
    ///   the later node closes its connections before it stops its processes. A node that has run for 30 seconds only
    ///   logs a refused connection, and stays until the members decide which of the two must leave.
    public func run() async throws { try await run(beside: nil) }

    fileprivate func run(beside body: NodeBody?) async throws {
        try lifecycle.begin()
        defer { lifecycle.end() }
        do {
            try await serve(beside: body)
        } catch {
            // Fail everything that is waiting for the node to run.
            lifecycle.end()
            calls.shutDown()
            components.end()
            board.close()
            throw error
        }
        if let fault = lifecycle.leftBecause ?? refusalToRun { throw fault }
        try body?.result()
    }

    private func checkSettingsAndLimits() throws(HubError) {
        try validateCallDeadline()
        try validateTraits()
        try validateNetwork()
        try validateShutdownTime()
        try ThreadLimit.check()
        _ = FileLimit.budget
    }

    private func serve(beside body: NodeBody?) async throws(HubError) {
        try checkSettingsAndLimits()
        try await RuntimeAssumption.checkAll(logger: logger)
        let settings = try plan.settings(adding: addedSeeds.withLock { $0 }, testHooks: calls.testHooks)
        let names = try plan.names()
        try statusDirectory?.prepare()
        watchName()
        guard await prepareComponents() else { return endEarly() }
        let membership = makeDriver(settings)
        let switchboard = Switchboard(
            settings: settings,
            receiver: FrameRouter(
                calls: calls, carrier: instances.carrier, membership: membership, components: components))
        let bound = try await switchboard.start()
        calls.links.connect(switchboard)
        if let bound { publish(bound, advertised: settings.advertised) }
        let status = try statusDirectory.map { directory throws(HubError) in
            try StatusBoard(directory, settings.identity, address: bound, logger: logger, meters: calls.meters)
        }
        membership.show(on: status)
        logger.info("listening", metadata: ["address": "\(bound.map(String.init(describing:)) ?? "nowhere")"])
        self.membership.withLock { $0 = membership }
        for seed in addedSeeds.withLock({ $0 }) where !settings.seeds.contains(seed) { dial(seed) }
        Watchdog.shared.watch(self)
        calls.observatory.note(.joined(name, calls.incarnation))
        if let release = traits.labels["version"] { calls.observatory.noteStart(of: release) }
        sampleFromNowOn()
        let hubs = components.begin { membership.post(.hubStarted($0)) }
        lifecycle.begin(listeningAt: bound)
        await withTaskGroup(of: Void.self) { group in
            group.addTask {
                // Returns on a graceful shutdown and on cancellation.
                try? await gracefulShutdown()
                self.lifecycle.leave()
            }
            if let body {
                group.addTask {
                    await body.run(on: self)
                    self.lifecycle.leave()
                }
            }
            let address = settings.advertised ?? bound.flatMap { $0.isWildcard ? nil : $0 }
            group.addTask {
                await self.discover(names, besides: settings.seeds, at: address, hubs: hubs, for: membership)
            }
            if let tls = settings.tls {
                let watch = CertificateWatch(tls)
                group.addTask { await self.reload(watch, every: Limits.certificatePollInterval, switchboard) }
            }
            group.addTask { await self.keepSamplesCopied() }
            if let status { group.addTask { await status.refresh() } }
            for task in backgroundTasks.take() {
                group.addTask {
                    do throws(HubError) { try await task(self) } catch { self.lifecycle.leave(because: error) }
                }
            }
            await self.lifecycle.untilLeaving()
            // Count the shutdown time from the signal, which on a busy machine may have come a while ago.
            let end = (Watchdog.shared.shutdownBegan(of: self) ?? Clock.elapsed()).advanced(by: shutdownPlan.leaving)
            // Wait for the body only in an orderly shutdown. After a trap it may be stuck on the thread that trapped.
            let waitsForBody = self.lifecycle.leftBecause == nil && !Watchdog.shared.hasTrapped
            await body?.end(within: waitsForBody ? self.shutdownPlan.step : .zero)
            // Connections stay open until this finishes, even if this task is cancelled.
            await self.leave(switchboard, membership, by: end)
            await Watchdog.shared.hasLeft(self)
            group.cancelAll()
        }
        await status?.remove()
    }

    /// Reads the hubs' stores before the node becomes visible. An unreadable directory keeps it from joining.
    ///
    /// - Returns: whether the node may join. If not, it must leave.
    private func prepareComponents() async -> Bool {
        if components.mayJoin { return true }
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await self.components.prepareToJoin() }
            group.addTask { try? await gracefulShutdown() }
            group.addTask { await self.lifecycle.untilLeavingOrCancelled() }
            await group.next()
            group.cancelAll()
        }
        return components.mayJoin
    }

    func leave(forSetupFault why: String) {
        lifecycle.leave(because: HubError(.invalidConfiguration, why, outcome: .notExecuted))
    }

    func refuseToRun(because why: String) {
        lifecycle.refusal.withLock { $0 = $0 ?? HubError(.invalidConfiguration, why, outcome: .notExecuted) }
        lifecycle.leave()
    }

    package var refusalToRun: HubError? { lifecycle.refusal.withLock { $0 } }

    /// Cleans up, without throwing, after the node was asked to leave before it could join.
    private func endEarly() {
        lifecycle.leave()
        calls.shutDown()
        components.end()
        board.close()
    }

    private func validateTraits() throws(HubError) {
        guard !traits.isAcceptable else { return }
        let rules =
            "a weight of 0 to 1e9, a zone and at most \(Limits.labelsPerNode) labels, each of at most "
            + "\(Limits.nameBytes) bytes and without control characters"
        throw HubError(.invalidConfiguration, "the traits of node \(name) need \(rules)", outcome: .notExecuted)
    }

    private func validateNetwork() throws(HubError) {
        guard !(.zero ... .seconds(1)).contains(network.roundTrip) else { return }
        throw HubError(
            .invalidConfiguration, "the round trip must be from 0 to 1 s, not \(network.roundTrip)",
            outcome: .notExecuted)
    }

    private func validateCallDeadline() throws(HubError) {
        guard calls.callDeadline <= .zero else { return }
        throw HubError(
            .invalidConfiguration, "the call deadline must be positive, not \(calls.callDeadline)",
            outcome: .notExecuted)
    }

    private func makeDriver(_ settings: TransportSettings) -> NodeDriver {
        var membership = calls.testHooks?.membership ?? MembershipSettings(roundTrip: network.roundTrip)
        membership.discoversNodes = !plan.discovery.names.isEmpty || plan.discovery.usesStore
        let machine = NodeMachine(
            name: name, incarnation: settings.identity.incarnation, traits: traits, settings: membership,
            seed: .random(in: 0 ... .max))
        let handler = NodeEffectHandler(
            name: name, calls: calls, lifecycle: lifecycle, board: board, components: components,
            log: MembershipLog(logger: logger, meters: calls.meters), become: become)
        return NodeDriver(machine, handler)
    }

    /// Starts the membership machine after the first DNS lookups, then feeds it later results for as long as the node
    /// runs.
    private func discover(
        _ names: [PeerAddress], besides seeds: [PeerAddress], at address: PeerAddress?, hubs: [HubID],
        for membership: NodeDriver
    ) async {
        let resolution = Resolution(names: names, logger: logger)
        await resolution.run { found in
            self.lacksAddresses.store(!names.isEmpty && found.isEmpty, ordering: .relaxed)
            membership.begin(at: address, seeds: seeds, found: found, hubs: hubs)
        } more: { found in
            self.lacksAddresses.store(false, ordering: .relaxed)
            membership.post(.candidatesFound(found))
        }
    }

    /// Stops the processes, sends their last replies, announces the departure, and fails pending outgoing calls.
    ///
    /// If an error forces the node to leave (`leftBecause` is set), it does not wait for moves, last saves or the
    /// announcement.
    private func leave(_ switchboard: Switchboard, _ membership: NodeDriver, by end: Instant) async {
        let times = shutdownPlan
        let endOfStops = end.advanced(by: .zero - times.farewell)
        await components.announceShutdown(within: lifecycle.leftBecause == nil ? times.step : .zero)
        membership.post(.drainAsked)
        // A duplicate node disconnects first, so it does not block the name while its processes end.
        if lifecycle.leftBecause?.code == .nameTaken { await switchboard.shutdown() }
        if lifecycle.leftBecause == nil {
            // A task of its own, because this one may be cancelled.
            let copying = Task {
                async let passing: Void = passOnFailingWork()
                await copySamples(isLeaving: true)
                await passing
            }
            // Reserve time to stop the processes that do not move.
            await components.drain(within: Clock.elapsed().duration(to: endOfStops) - times.step)
            _ = await wait(until: endOfStops.advanced(by: .zero - times.step)) { await copying.value }
        }
        await instances.stopAll(by: endOfStops)
        if lifecycle.leftBecause == nil {
            let isSaved = await wait(until: end) { await self.components.keep(by: endOfStops) }
            if isSaved {
                lifecycle.finishWork()
            } else {
                logger.error("shutdown timed out in its last sends and saves")
            }
        }
        components.end()
        // The remaining steps only spare the other nodes a timeout. So they get a short deadline, and a member or store
        // that does not answer cannot delay the exit.
        let last = end.advanced(by: times.exitGrace / 2)
        if lifecycle.leftBecause == nil {
            await membership.leave(within: min(times.farewell, Clock.elapsed().duration(to: last)))
        }
        _ = await wait(until: last) { await self.components.ended() }
        calls.shutDown()
        _ = await wait(until: last) { await switchboard.shutdown() }
        membership.end()
        self.membership.withLock { $0 = nil }
        logger.info("left")
    }

    /// Runs `step`, and returns whether it has finished before `end`. A late step is not cancelled.
    private func wait(until end: Instant, for step: @escaping @Sendable () async -> Void) async -> Bool {
        let hasEnded = Latch()
        Task.detached {
            await step()
            hasEnded.open()
        }
        return await hasEnded.wait(atMost: max(.zero, Clock.elapsed().duration(to: end)))
    }

    /// Runs the node while `body` does, then leaves.
    ///
    /// ```swift
    /// try await node.run {
    ///     try await hub.start(Counter.self, id: "c-1", .init(start: 5))
    ///     try await Task.sleep(for: .seconds(3600))
    /// }
    /// ```
    ///
    /// The body starts when the node is ready (``whenReady()``). SIGTERM, SIGINT (Control-C) and ``leave()`` cancel it.
    /// The node then waits up to 5 seconds for the body before leaving. This method returns when both have finished.
    /// If that has not happened 27 seconds after a signal, the program ends: with status 0 if the body and the
    /// processes have ended, and otherwise with 70. These times follow ``shutdownTime``.
    ///
    /// The node runs with the default ``Containment``, unless you have called ``contain(_:)``.
    ///
    /// - Throws: the errors of ``run()`` and of `body`. A `CancellationError` or ``HubError`` that `body` throws only
    ///   because it was cancelled or the node is leaving is ignored.
    public func run(_ body: @escaping @Sendable () async throws -> Void) async throws {
        let service = NodeWithBody(node: self, body: NodeBody(body))
        let group = ServiceGroup(
            configuration: .init(
                services: [.init(service: service, successTerminationBehavior: .gracefullyShutdownGroup)],
                gracefulShutdownSignals: [.sigterm, .sigint], logger: logger))
        containment.withLock { if case .none = $0 { $0 = Containment() } }
        let isDone: @Sendable () -> Bool = { self.lifecycle.hasFinishedWork && service.body.hasSucceeded }
        try await Watchdog.shared.keepingDeadline(of: self, isDone: isDone) { try await group.run() }
    }
}

private struct NodeWithBody: Service {
    let node: Node
    let body: NodeBody

    func run() async throws { try await node.run(beside: body) }
}

extension Node {
    /// Asks the node to leave, as SIGTERM does: its processes move to other members or are stopped, and ``run()``
    /// returns.
    ///
    /// Returns immediately. A node that is not running yet leaves as soon as it starts.
    public func leave() { lifecycle.leave() }

    /// Waits until the node has joined the cluster or knows that it is alone, and the lookups of all its hubs include
    /// the children on other members.
    ///
    /// You need not call this before calls and operations: they wait automatically, within their deadlines. The closure
    /// of ``run(_:)`` starts when the node is ready.
    ///
    /// - Throws: ``HubError``: ``HubError/Code/nodeStopped`` if the node has left, or could not run;
    ///   ``HubError/Code/cancelled`` if the task is cancelled.
    public func whenReady() async throws(HubError) {
        var isThere = false
        // The stream ends when the node has left or the task is cancelled.
        for await view in views where view.status != .joining && view.status != .left {
            isThere = true
            break
        }
        guard isThere else {
            throw Task.isCancelled
                ? HubError(.cancelled, "cancelled while waiting for node \(name)", outcome: .notExecuted)
                : HubError(.nodeStopped, "node \(name) has left", outcome: .notExecuted)
        }
        for component in components.all { try await component.whenReady() }
    }

    /// Whether a shutdown was requested. True even while the node waits for its body and still reports `serving`.
    package var isAskedToLeave: Bool { lifecycle.isAskedToLeave }

    /// Whether the node may be alone only because DNS has not returned any address yet.
    package var awaitsNameServer: Bool { lacksAddresses.load(ordering: .relaxed) && members.count < 2 }

    /// Waits until the node listens, and returns its address as `host:port`, with the real port in place of port 0.
    ///
    /// Unless the host is a wildcard, other nodes can pass the address to ``connect(to:)``.
    ///
    /// - Throws: ``HubError`` with ``HubError/Code/nodeNotRunning`` if the node does not run within a minute, or
    ///   ``HubError/Code/nodeStopped`` if it has left.
    public func whenListening() async throws(HubError) -> String {
        try await lifecycle.untilRunning(atMost: .seconds(60))
        return lifecycle.listeningAddress.map(String.init(describing:)) ?? ""
    }
}
