// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import HubWire
internal import Logging
internal import Synchronization

/// One hub on one node. It owns the ``HubMachine``, which decides where processes run, and feeds it events: changes of
/// membership, messages from peers and callers' operations. ``HubEffectHandler`` performs the machine's effects.
///
/// This file has the hub's setup and its lifecycle, from `prepare` and `begin` to `drain` and `end`, which
/// ``NodeComponent`` documents. Wakes and operations are in the extensions beside it. Every other job has a service.
///
/// The hub is *informed* once it has synchronized its registry with the members.
final class HubRuntime: NodeComponent, HubPart, HubOperations {
    struct State {
        var hasBegun = false
        var hasAwaitedDeclared = false
        var hasStartedDeclared = false
        var hasAnnouncedShutdown = false
    }

    let parts: HubParts
    let ignoredKinds: Set<ProcessKind>
    let jobNames: [String]
    let backfillNames: [String]
    /// The calls that the hub's gateways expose to apps; `nil` unless the hub was made for a schema.
    let exposed = Mutex<[ExposedCall]?>(nil)
    let hooks: HookDispatcher
    let declared: [Child]
    /// The declared children whose first start on this node has no final outcome yet.
    let declaring: Mutex<Set<ChildID>>
    private let distribution: HubDistribution
    /// Loads the stored registry before the hub begins.
    private let recall: StoreRecall?
    private let setup: SetupWatch
    /// Whether children are placed by hashing unless explicitly moved. Hashing would ignore a child's preferred nodes.
    let isHashed: Bool
    /// Whether replicas may be active too, so that lookups must list them.
    let mayHaveSeveralActive: Bool
    let state = Mutex(State())
    let wakes: Wakes

    // The services. Each owns its state and its tasks.
    let inquiries: StoreInquiries
    let listing: ProcessListing
    let timers: TimerSweep
    let tidier: StoreTidier
    let fields: FieldFiller
    let histories: Histories
    let releases: ReleaseShapes
    let deploys: Deploys
    let backups: BackupSource
    let restorer: Restorer
    let signingKeys: SigningKeys
    let reauthorizers: Reauthorizers

    var operations: PendingOperations { handler.operations }

    /// - Parameter clock: the logical clock of an earlier hub with this id on this node.
    /// - Parameter distance: a multiplier for membership timeouts, for nodes that are far apart.
    init(
        _ id: HubID, _ configuration: HubConfiguration, kinds: Set<ProcessKind>, instances: Instances,
        clock: StampClock? = nil, distance: Double = 1
    ) {
        var logger = instances.logger
        logger[metadataKey: "hub"] = "\(id)"
        let calls = instances.calls
        let plans = kinds.compactMap(calls.kinds.plan(of:))
        let (settings, copying) = HubSetup(configuration, kinds: plans, distance: calls.testHooks?.distance ?? distance)
            .settings()
        let machine = HubMachine(
            hub: id, node: calls.name, incarnation: calls.incarnation, seed: .random(in: 0 ... .max),
            settings: settings, clock: clock)
        let environment = calls.makeEnvironment(
            configuration.dependencies, configuration.interceptors, store: configuration.store)
        let hooks = HookDispatcher(
            calls.deadlines, codec: calls.codec, faults: HookFaults(logger: logger, meters: calls.meters),
            environment: environment,
            check: { child throws(HubError) in try ChildRules.check(child) })
        let handler = HubEffectHandler(
            id, kinds: kinds, configuration, copying, instances: instances, hooks: hooks, logger: logger,
            environment: environment)
        handler.hasUnregistered.store(!settings.unregisteredKinds.isEmpty, ordering: .relaxed)
        let distribution = HubDistribution(configuration.distribution, handler, calls)
        ignoredKinds = configuration.ignoredKinds
        jobNames = configuration.jobs.map(\.name)
        backfillNames = configuration.declaredBackfills.map(\.name)
        self.hooks = hooks
        self.distribution = distribution
        setup = SetupWatch(configuration.store, configuration.authority, logger)
        recall = handler.storage.map { StoreRecall($0, for: handler.durability, calls.deadlines, logger) }
        isHashed = configuration.distribution is RendezvousHashing
        wakes = Wakes(of: id, calls)
        declared = configuration.children
        declaring = Mutex(Set(settings.declared))
        mayHaveSeveralActive =
            settings.hasReplicas && (configuration.redundancy as? ReplicatedInstances)?.model != .activePassive
        // Spacing coalesces ticks: finished operations leave many timers that expire with nothing to do.
        let driver = Driver(machine, spacing: Limits.tickSpacing, onPerformed: { handler.flushAfterEffects() }) {
            if case .place(let question) = $0 { distribution.ask(question) } else { handler.perform($0) }
        }
        parts = HubParts(id, kinds, environment, driver, handler)
        inquiries = StoreInquiries(parts: parts)
        listing = ProcessListing(parts, inquiries)
        timers = TimerSweep(parts, inquiries, wakes, ignoring: ignoredKinds)
        deploys = Deploys(parts, inquiries, wakes, configuration)
        tidier = StoreTidier(parts: parts, timers: timers, deploys: deploys)
        fields = FieldFiller(parts)
        histories = Histories(parts, inquiries)
        releases = ReleaseShapes(parts: parts, inquiries: inquiries, listing: listing, ignoredKinds: ignoredKinds)
        backups = BackupSource(parts: parts, inquiries: inquiries, listing: listing)
        restorer = Restorer(
            parts: parts, inquiries: inquiries, listing: listing, backups: backups, timers: timers,
            declared: declared.map(\.id), isHashed: isHashed)
        signingKeys = SigningKeys(parts)
        reauthorizers = Reauthorizers(parts)
        bindParts()
    }

    private func bindParts() {
        let handler = handler
        parts.state.withLock { $0.runtime = self }
        wakes.start { [weak self] in self?.perform($0) }
        bindLists()
        // If the store has lost writes or was replaced, read the whole timer index again: it may now have entries at
        // times that were already swept.
        handler.fitness.bind { [weak self] in self?.timers.reset() }
        recall?.bind { [weak self] in self?.restorer.adopt($0) }
        handler.votes?.bind { [weak self] in self?.restorer.adopt($0) }
        operations.bind { [weak self] in self?.perform($0) }
        handler.bind { [driver] event in
            switch event {
            // Many processes wake and sleep at once, and each reports that from a task of its own.
            case .instancesStarted(let started, _) where started.count == 1: driver.postSoon(event)
            case .instanceSlept: driver.postSoon(event)
            default: driver.post(event)
            }
        }
        handler.durability.bind(
            child: { [driver] id in Self.child(id, of: driver) },
            wake: { [weak self] child in
                guard let self, !isKnown(child) else { return }
                _ = wakeIfPossible(ProcessID(hub: id, child: child), calledAt: Clock.elapsed(), priority: nil)
            })
        handler.systemStates.bind(
            SystemStateDriver.HubCallbacks(
                send: { handler.sender.send(now: .systemState($0), to: $1) },
                lookUp: { [weak self] in self?.lookUpEvents(of: $0, done: $1) },
                mayBeUnregistered: { [weak self] in self?.storage?.isShared == true && self?.isOfEntity($0) == true },
                register: { [weak self] child in
                    if self?.mayRunUnregistered(child) == true { self?.search(child) { _ in } }
                },
                follow: { [driver] in driver.postSoon(.followed($0, $1)) },
                watch: { [driver] in driver.postSoon(.watches(.changed($0))) },
                replica: { child in handler.durability.driver.inspect { $0.replica(of: child)?.copy.state } },
                handsOver: { [driver] child, target in driver.inspect { $0.handsOver(child, to: target) } },
                members: { [weak self] in self?.members ?? [] }, durability: handler.durability,
                isInformed: { handler.isInformed.load(ordering: .acquiring) },
                exemptFromBackup: { [weak self] in await self?.backups.exemptFromBackup($0) },
                isDamaged: { [weak self] in await self?.listing.isDamaged($0) == true }))
    }

    private func bindLists() {
        handler.lists.bind(
            LiveLists.HubCallbacks(
                send: { [weak self] message, node in
                    guard let self else { return }
                    if node == calls.name { return received(.lists(message), from: node) }
                    _ = handler.sender.send(now: .systemState(.lists(message)), to: node)
                },
                trouble: { [weak self] in self?.troubleOfLists },
                isSaving: { [weak self] in self?.isSaving == true }))
    }

    /// Why live lists cannot be kept current now; `nil` if they can.
    private var troubleOfLists: HubError? {
        if isPartitioned {
            return HubError(.partitioned, "a live list: this node has no quorum", outcome: .notExecuted)
        }
        guard isStoreSilent else { return nil }
        return HubError(.notStored, "a live list: the store does not answer", outcome: .notExecuted)
    }

    /// Whether a write or a commit is in flight, or the node is short of processor time.
    private var isSaving: Bool {
        storage?.writer.isWriting == true || handler.transactions?.committer?.isCommitting == true
            || calls.admissions.watch.lacksProcessor
    }
}

// MARK: - Node events

extension HubRuntime {
    var authorityClient: AuthorityClient? { handler.authorityClient }

    var mayJoin: Bool { recall?.mayJoin.isOpen ?? true }
    var isPrepared: Bool { recall?.isPrepared.isOpen ?? true }
    var recallFault: String? { recall?.fault }
    var hasBegun: Bool { state.withLock { $0.hasBegun } }

    func prepareToJoin() async { await prepare(until: recall?.mayJoin) }
    func prepare() async { await prepare(until: recall?.isPrepared) }

    private func prepare(until latch: Latch?) async {
        recall?.start()
        handler.traps.read { [driver] in driver.post($0) }
        _ = await latch?.waitUnlessCancelled()
        if isPrepared { await handler.traps.untilRead() }
    }

    func trapped(_ child: ChildID, _ kind: ProcessKind, in site: TrapSite) {
        driver.post(.traps(.trapped(child, kind, site)))
    }

    func begin() {
        if isOver { return }
        state.withLock { $0.hasBegun = true }
        setup.start()
        for plan in kinds.sorted().compactMap(calls.kinds.plan(of:)) where !plan.kind.isSystem {
            logger.info("in a crash, \(plan.kind) loses \(durability.settings.crashCost(of: plan.kind))")
        }
        durability.memory.start()
        let recalled = recall?.hubBegins { [driver] in driver.post($0) }
        durability.driver.start()
        driver.start(with: recalled.map { [$0] } ?? [])
        authorityClient?.begin { [weak self] in
            self.map { .init(of: $0.calls.name, among: $0.members, hasQuorum: !$0.isPartitioned) }
        }
        operations.begin()
        distribution.begin()
        ensureDeclared()
        // In a test cluster, the test's clock triggers these reads of the store instead.
        if storage != nil, calls.testHooks == nil {
            timers.start()
            tidier.start()
            histories.start()
        }
        releases.start()
        fields.start()
        watchStalls()
    }

    func viewChanged(_ view: MemberView) {
        let own = view.members(running: id)
        guard hasBegun else {
            if own.members.contains(where: { $0.name != calls.name }) { recall?.sawMember() }
            return
        }
        if parts.state.withLock({ $0.view == nil }) {
            // The node may have a view before it announces the hub, as it does when it has no seeds.
            guard own.contains(calls.name) else { return }
            // The first view can make the hub ready, and a ready hub has members.
            parts.state.withLock { $0.view = own }
        }
        restorer.membersWillChange(to: own.members)
        deploys.learnReleases(of: own.members)
        handler.signals.change { $0.members = Set(own.members.map(\.name)) }
        handler.see(own)
        durability.post(.viewChanged(own))  // Before the view can start any instance.
        driver.post(.viewChanged(own))
        // Post first: code that sees a new member may send a child there, so the machine must know the member.
        parts.state.withLock { $0.view = own }
        handler.systemStates.membersChanged()
        handler.lists.see(members: own.members.map(\.name), areAsked: storage?.store.isShared != true)
        wakes.see(own.members)
        if isLeaving { calls.sender.informed(of: id) }
    }

    var clock: StampClock { driver.inspect { $0.clock } }

    var hasSteppedAside: Bool { handler.hasSteppedAside.load(ordering: .relaxed) }

    var isRedistributing: Bool { handler.isRedistributing.load(ordering: .relaxed) }

    /// The nodes that have an instance of a child, starting with the one that receives calls.
    func replicas(of id: ChildID) -> [(node: NodeName, role: Role)] {
        calls.table[ProcessID(hub: self.id, child: id)]?.route.map { replicas(of: id, hostedOn: $0.node) } ?? []
    }

    /// The active instances besides the one that receives calls. The registry does not record them.
    func activeReplicas(of id: ChildID, besides host: ChildHost) -> [ChildHost] {
        guard mayHaveSeveralActive else { return [] }
        return replicas(of: id, hostedOn: host.node).dropFirst().filter { $0.role == .active }
            .map { ChildHost(Route(node: $0.node, epoch: host.epoch)) }
    }

    private func replicas(of id: ChildID, hostedOn host: NodeName) -> [(node: NodeName, role: Role)] {
        guard let child = child(id) else { return [] }
        let others = durability.nodes(of: child, besides: host)
        return ([host] + others).map { ($0, durability.settings.role(of: id, on: $0, host: host, among: others)) }
    }

    /// The node that the hub's rules currently assign to a child; `nil` if the child stays where it is.
    func home(of id: ChildID) -> NodeName? {
        driver.inspect { machine -> NodeName? in
            // `home(of:)` is mutating, so use a copy.
            var asked = copy machine
            return asked.home(of: id)
        }
    }

    /// Tells the machines that the missing members are gone for good.
    func resetClusterSize() {
        driver.post(.clusterSizeReset)
        durability.post(.missingGivenUp)
    }

    /// Waits until the hub is informed, and for a limited time until the declared children are registered.
    func whenReady() async throws(HubError) {
        try await whenInformed()
        guard !declared.isEmpty, !state.withLock({ $0.hasAwaitedDeclared }) else { return }
        guard (try? await untilDeclared(declared.map(\.id), atMost: Limits.declaredWait)) != nil else {
            throw cancelled()
        }
        try checkDeclared()
        state.withLock { $0.hasAwaitedDeclared = true }
    }

    func linkUp(_ peer: NodeName, _ incarnation: Incarnation) {
        restorer.sendRestoreStatus(to: [peer])
        driver.post(.linkUp(peer, incarnation))
        durability.post(.linkUp(peer))
        handler.signals.change { $0.machine.linked() }
        handler.lists.tell { machine, _ in machine.linked(peer) }
        handler.systemStates.linked(peer)
    }

    func received(
        _ payload: UnsafeRawBufferPointer, over connection: PeerConnection
    ) throws(WireFault) -> Bool {
        var reader = ByteReader(payload)
        let first = try HubMessage(from: &reader)
        let rest = try CopyBatch.rest(after: first, from: &reader)
        var isFirst = add(first, bytes: payload.count, from: connection).isFirst
        for message in rest where add(message, bytes: 0, from: connection).isFirst { isFirst = true }
        return isFirst
    }

    func readFinished() {
        durability.driver.proceed()
        driver.proceed()
    }

    func received(
        _ state: [UInt8], of payload: UnsafeRawBufferPointer, over connection: PeerConnection
    ) throws(WireFault) -> Bool {
        guard let message = try Self.message(in: payload).carrying(state) else {
            throw WireFault(.invalidField, at: 0)
        }
        defer { readFinished() }
        return add(message, bytes: payload.count + state.count, from: connection).hasRoom
    }

    private static func message(in payload: UnsafeRawBufferPointer) throws(WireFault) -> HubMessage {
        var reader = ByteReader(payload)
        let message = try HubMessage(from: &reader)
        guard reader.isAtEnd else { throw reader.fault(.invalidField) }
        return message
    }

    /// Queues a peer's message for the machine that handles it.
    ///
    /// - Returns: whether the queue had room, and whether the message is the first in it, so that the queue must be
    ///   run.
    private func add(
        _ message: HubMessage, bytes: Int, from connection: PeerConnection
    ) -> (hasRoom: Bool, isFirst: Bool) {
        let peer = connection.peer
        var message = message
        switch message {
        case .copy(.store(.inquiry(let number, let bytes))):
            heard(inquiry: bytes, number, from: peer)
            return (true, false)
        case .copy(let message): return (true, durability.add(message, from: peer))
        case .systemState(let message):
            received(message, from: peer)
            return (true, false)
        case .move(.state(let child, let epoch, let state)) where state.continues != nil:
            // The message has only the end of a journal. Complete it from the part that is here, or decline the move.
            let whole = handler.systemStates.whole(state, of: child, under: epoch)
            message = .move(whole.map { .state(child, epoch, $0) } ?? .declined(child, epoch))
            if whole == nil { handler.sender.send(now: message, to: peer) }
        default: break
        }
        let result = driver.add(.received(message, from: peer, connection.incarnation), from: peer, bytes: bytes)
        if !result.hasRoom { calls.meters.count(.droppedMessage) }
        return result
    }

    private func received(_ message: SystemStateMessage, from peer: NodeName) {
        switch message {
        case .signals(let child, let message):
            handler.signals.change { $0.machine.received(message, of: child, from: peer) }
        case .lists(let message): handler.lists.tell { $0.received(message, from: peer, at: $1) }
        case .reauthorize, .reauthorized: reauthorizers.received(message, from: peer)
        default: handler.systemStates.received(message, from: peer)
        }
    }

    func announceShutdown(within time: Duration) async {
        let isFirst = state.withLock { !exchange(&$0.hasAnnouncedShutdown, with: true) }
        if isFirst { await hooks.announceShutdown(of: id, within: time) }
    }

    /// The time that a drain allows for stopping the children that do not move.
    private var timeToStop: Duration { calls.home?.shutdownPlan.step ?? Limits.childShutdown }

    func drain(within time: Duration) async {
        let end = Clock.elapsed().advanced(by: time + timeToStop)
        let endOfMoves = Clock.elapsed().advanced(by: time)
        await awaitActivities(by: endOfMoves)
        await moveOff(within: max(.zero, Clock.elapsed().duration(to: endOfMoves)))
        do throws(Unfinished) {
            if hasBegun { try await durability.request { .evacuationAsked($0, by: endOfMoves, needsPeers: false) } }
        } catch {
            let text: Logger.Message =
                storage == nil
                ? "this node leaves with replicas that no other has replaced"
                : "some stored states may be on this node only: keep its store"
            logger.warning(text, metadata: ["why": "\(error.why)"])
        }
        await hooks.settled(atMost: min(Limits.hookTime, Clock.elapsed().duration(to: end)))
    }

    /// Has the machine move or stop all children, and logs the result.
    private func moveOff(within time: Duration) async {
        parts.state.withLock { $0.isLeaving = true }
        calls.sender.informed(of: id)
        driver.post(.drainAsked(deadline: time))
        guard hasBegun else { return }
        // Allow extra time to stop the children that remain at the deadline.
        guard await handler.drained.wait(atMost: time + timeToStop) else { return }
        let (moved, left) = handler.drainResult.withLock(\.self)
        if left.isEmpty { return logger.info("drained", metadata: ["moved": "\(moved)"]) }
        // Expected on the last member; otherwise a warning.
        let shown = left.prefix(10).map { Escaped($0.rawValue).description }.joined(separator: ", ")
        logger.log(
            level: isLast ? .info : .warning, "stopped children that could not be moved to another member",
            metadata: ["moved": "\(moved)", "left": "\(left.count)", "children": "\(shown)"])
    }

    func hasNoSuccessor(_ child: ChildID) -> Bool {
        guard isLeaving else { return false }
        if isLast || handler.shutDown.withLock({ $0.contains(child) }) { return true }
        return driver.inspect { machine -> Bool in
            var asked = copy machine
            return asked.hasNoNextHost(for: child)
        }
    }

    /// Whether this node is the last: every other member is leaving too.
    var isLast: Bool { members.allSatisfy { $0.name == calls.name || $0.service == .draining } }

    /// Finishes activities and sends, and waits until the store has all queued writes or `end` has passed.
    func keep(by end: Instant) async {
        deliveries.dropLeases()
        let activities = handler.systemStates.activities
        // A member that has begun to leave since it took a process still waits for its attempts.
        if !isLast || (activities.hasRunningAttempts && handler.drainResult.withLock({ $0.moved > 0 })) {
            await activities.finish(by: end.advanced(by: .zero - Limits.pauseLimit))
        }
        await handler.systemStates.waitForOrphanSends(by: end)
        await handler.traps.untilWritten()
        if hasBegun { await releases.untilRecorded() }
        // The members that took the children have their states and will write them.
        guard let storage, isLast || !handler.drainResult.withLock({ $0.left.isEmpty }) else { return }
        let isQueued = Latch()
        durability.ask({ .flushAsked($0, awaitsEnded: true) }) { _ in isQueued.open() }
        var isLate = false
        if hasBegun { isLate = await !isQueued.wait(atMost: Clock.elapsed().duration(to: end)) }
        let left = max(await storage.finish(by: end), isLate ? 1 : 0)
        guard left > 0 else { return }
        logger.error(
            "shutdown timed out before all records were stored", metadata: ["records": "\(left)"])
    }

    func empty(within time: Duration) async -> DrainReceipt {
        guard hasBegun else { return DrainReceipt() }
        let end = Clock.elapsed().advanced(by: time)
        let emptying = handler.beginEmptying()
        driver.post(.emptyAsked(deadline: time))
        _ = await emptying.isOver.wait(atMost: time + Limits.operationGrace)
        var receipt = handler.endEmptying(emptying)
        do throws(Unfinished) {
            try await durability.request { .evacuationAsked($0, by: end, needsPeers: true) }
        } catch {
            let why = "the stored states from this id on may lack a copy: \(error.why)"
            receipt.failed.append(DrainReceipt.Failed(hub: id, child: error.child, why: why))
        }
        receipt.failed += await awaitAttempts(by: end, staying: Set(receipt.failed.map(\.child)))
        return receipt
    }

    func end() {
        parts.end()
        operations.close()
        handler.systemStates.end()
        handler.lists.end()
        handler.signals.change { $0.isOver = true }
        reauthorizers.questions.giveUp()
        calls.penalties.replace(with: RestoreStatus(), of: id)
        recall?.end()
        setup.end()
        handler.fitness.end()
        handler.traps.end()
        distribution.end()
        durability.end()
        authorityClient?.end(isQuiet: instances.hasEnded(id) && !calls.hasCrashed)
        driver.stop()
        handler.unbind()
        handler.searches.end()
        operations.end()
        handler.ready.open()
        hooks.end()
    }

    func ended() async {
        async let told: Void = hooks.ended()
        await release()
        await told
    }

    /// Gives up what this node holds at the authority and in the store.
    private func release() async {
        await authorityClient?.ended()
        if calls.hasCrashed { return }
        await handler.votes?.withdraw()
        await storage?.deleteSentinels()
    }
}
