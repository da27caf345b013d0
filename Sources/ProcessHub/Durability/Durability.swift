// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import Logging
internal import Synchronization

/// Runs a hub's ``DurabilityMachine``, which decides how states are loaded, saved and replicated. This class reports
/// instances and messages to the machine, and performs its effects. It decides nothing itself.
///
/// A *stream* tracks the snapshots of one instance. A *ticket* is a request id that comes back with the answer.
final class Durability: Sendable {
    struct HubCallbacks {
        let send: @Sendable (CopyMessage, NodeName) -> Void
        /// Ends a batch of sends.
        let flush: @Sendable () -> Void
        let post: @Sendable (HubEvent) -> Void
        let tell: @Sendable (DurabilityNote) -> Void
    }

    enum Answer: Sendable {
        case recovered(Recovery)
        case labelled(HandedState?)
        case promoted(InstanceID?)
        case finished(Unfinished?)

        var recovery: Recovery {
            switch self {
            case .recovered(let recovery): recovery
            case .finished(let fault): .unreachable(fault?.why ?? "")
            case .labelled, .promoted: .found(nil)
            }
        }
    }

    private struct State {
        var instances: [SnapshotStreamID: Instance] = [:]
        var waiting: [Ticket: @Sendable (Answer) -> Void] = [:]
        var wake: (@Sendable (ChildID) -> Void)?
        /// For each child, a latch that opens when its first fence is decided.
        var fences: [ChildID: Latch] = [:]
        var isOver = false
    }

    let hub: HubID
    let settings: DurabilitySettings
    let instances: Instances
    let storage: HubStorage?
    let driver: Driver<DurabilityMachine>
    let standbys: StandbyInstances
    let idle: IdleWatch
    let memory: MemoryWatch
    private let callbacks: HubCallbacks
    private let log: DurabilityLog
    private let state = Mutex(State())
    private let lastNumber = Atomic<UInt64>(0)
    /// Whether any state may be kept here. Until then the machine is not told of children.
    private let isInUse: Atomic<Bool>
    private let hasSleepers = Atomic(false)

    var calls: CallDriver { instances.calls }

    init(
        _ hub: HubID, _ settings: DurabilitySettings, _ storage: HubStorage?, _ instances: Instances,
        _ systemStates: any SystemStateDelegate, _ logger: Logger, _ callbacks: HubCallbacks
    ) {
        self.hub = hub
        self.settings = settings
        self.storage = storage
        self.instances = instances
        self.callbacks = callbacks
        isInUse = Atomic(settings.hasReplicas || storage != nil)
        let calls = instances.calls
        let performer = Performer()
        log = DurabilityLog(logger, calls.meters)
        let machine = DurabilityMachine(node: calls.name, seed: .random(in: 0 ... .max), settings: settings) { child in
            calls.table[ProcessID(hub: hub, child: child)].map { ChildRegistration(kind: $0.kind, route: $0.route) }
        }
        let proceed: @Sendable () -> Void = { [weak storage, flush = callbacks.flush] in
            flush()
            storage?.proceed()
        }
        driver = Driver(machine, spacing: Limits.tickSpacing, onPerformed: proceed) { effect in
            performer.target.withLock(\.self)?.perform(effect)
        }
        standbys = StandbyInstances(hub, settings, driver, instances, systemStates, log)
        idle = IdleWatch(driver, instances, settings)
        memory = MemoryWatch(settings, calls.context, idle, logger)
        performer.target.withLock { $0 = self }
        storage?.writer.bind { [driver, weak self] answers in
            if calls.testHooks != nil { for answer in answers { self?.showTest(answer) } }
            driver.post(contentsOf: answers)
        }
    }

    /// Lets the driver's closure reach `self`, which does not exist yet when the closure is made. The driver releases
    /// it on stop.
    private final class Performer: Sendable {
        let target = Mutex<Durability?>(nil)
    }

    func bind(child: @escaping @Sendable (ChildID) -> Child?, wake: @escaping @Sendable (ChildID) -> Void) {
        standbys.bind(child)
        state.withLock { $0.wake = wake }
    }

    func post(_ event: DurabilityEvent) { driver.post(event) }

    func wake(_ child: ChildID) { state.withLock { $0.wake }?(child) }

    /// Stops the machine when the hub ends on this node, and fails everything that waits for it.
    func end() {
        driver.stop()
        standbys.end()
        memory.end()
        let last = state.withLock { state in
            defer { state = State(isOver: true) }
            return state
        }
        for instance in last.instances.values { instance.copies?.end(.ended) }
        for answer in last.waiting.values { answer(.finished(Unfinished(child: "", why: "the hub has ended"))) }
    }
}

// MARK: - Events

extension Durability {
    /// Queues a member's message for the machine.
    ///
    /// - Returns: whether the caller must call the driver's `proceed()`.
    func add(_ message: CopyMessage, from peer: NodeName) -> Bool {
        if case .keeps = message { isInUse.store(true, ordering: .relaxed) }
        if calls.testHooks != nil { showTest(.received(message, from: peer)) }
        return driver.add(.received(message, from: peer), from: peer, bytes: nil).isFirst
    }

    /// Tells the machine of the stops among changed rows of the routing table. Call this before the rows are published,
    /// while the table still has the kinds of the stopped children.
    func willPublish(_ rows: [ReadRow], isAwaited: @autoclosure () -> Bool) {
        guard isInUse.load(ordering: .relaxed) else { return }
        let stops = rows.compactMap { row -> StoppedChild? in
            guard case .stopped(var stop?)? = row.end else { return nil }
            stop.kind = stop.kind ?? calls.table[ProcessID(hub: hub, child: row.child)]?.kind
            return stop
        }
        if !stops.isEmpty { post(.stopped(stops, isAwaited: isAwaited())) }
    }

    func published(_ rows: [ReadRow]) { if isInUse.load(ordering: .relaxed) { post(.published(rows)) } }

    /// Tells the machine, once, that some child may sleep. Call this after registry entries were stored.
    func recorded() {
        if storage?.hasSleepers == true, !hasSleepers.exchange(true, ordering: .relaxed) { post(.sleeperSeen) }
    }

    /// Posts a request, and calls `done` with the machine's answer or when the hub ends.
    func ask(_ event: (Ticket) -> DurabilityEvent, done: @escaping @Sendable (Answer) -> Void) {
        if let ticket = ticket(for: done) { post(event(ticket)) }
    }

    /// Registers `done` for an answer.
    ///
    /// - Returns: `nil` if the hub has ended, and `done` was told so.
    private func ticket(for done: @escaping @Sendable (Answer) -> Void) -> Ticket? {
        let ticket = lastNumber.add(1, ordering: .relaxed).newValue
        let isOver = state.withLock { state in
            if !state.isOver { state.waiting[ticket] = done }
            return state.isOver
        }
        if isOver { done(.finished(Unfinished(child: "", why: "the hub has ended"))) }
        return isOver ? nil : ticket
    }

    func ask(_ event: (Ticket) -> DurabilityEvent) async -> Answer {
        let promise = Promise<Answer>()
        ask(event) { promise.fulfill($0) }
        return await promise.value()
    }

    func request(_ event: (Ticket) -> DurabilityEvent) async throws(Unfinished) {
        if case .finished(let fault?) = await ask(event) { throw fault }
    }

    func find(_ event: (Ticket) -> DurabilityEvent) async -> Recovery { await ask(event).recovery }

    /// Looks for children in the stores, and calls `done` for each: with `nil` if it is not asleep, and with an error if
    /// the store cannot be read or members do not respond.
    func lookUp(
        _ children: [ChildID], done: @escaping @Sendable (ChildID, Result<SleepingChild?, HubError>) -> Void
    ) {
        let events = children.compactMap { child in
            ticket { answer in
                switch answer.recovery {
                case .found(let copy?):
                    done(child, .success(copy.child.map { SleepingChild(child: $0, copy: copy) }))
                case .unreachable(let why):
                    done(child, .failure(HubError(.notStored, "\(child): \(why)", outcome: .notExecuted)))
                default: done(child, .success(nil))
                }
            }.map { DurabilityEvent.lookupAsked($0, child) }
        }
        driver.post(contentsOf: events)
    }

    func nodes(of child: Child, besides host: NodeName) -> [NodeName] {
        guard settings.hasReplicas else { return [] }
        return driver.inspect { $0.placement }.nodes(of: child, besides: host, at: Clock.elapsed())
    }

    /// The turns that count in a conflict with a duplicate instance: for a synchronous kind, only the acknowledged
    /// ones.
    func turns(of instance: Instance) -> UInt64 {
        instance.copies.flatMap { stream in driver.inspect { $0.acknowledgedTurns(of: stream.id) } }
            ?? instance.readMailbox { $0.version }
    }
}

/// A child that exists only in a store.
struct SleepingChild {
    var child: Child
    var copy: FoundCopy

    var epoch: Epoch { copy.epoch }
}

// MARK: - Instances

extension Durability: DurabilityDelegate {
    /// Returns the stream for a new instance; `nil` if it has no replicas, no stored state and no idle time.
    func stream(for order: StartOrder, of kind: KindPlan) -> CopyStream? {
        guard let policy = settings.kinds[kind.kind],
            settings.hasReplicas || idleTime(of: order.child, kind) != nil || (storage != nil && policy.hasState)
        else { return nil }
        let id = lastNumber.add(1, ordering: .relaxed).newValue
        var reads = kind.handover?.saving.reads ?? []
        // A report of who is present counts as a read-only call. If it changes anything, that is saved separately.
        if let report = kind.entity?.presence { reads.insert(report.name) }
        if kind.entity != nil { reads.insert(StateEdit.previewMethod) }
        return CopyStream(id, order, policy, reads: reads) { [driver] event in
            switch event {
            case .replyWaits, .took(_, _?, _, _): driver.postSoon(event)
            default: driver.post(event)
            }
        }
    }

    /// Returns how long the child may be idle before it sleeps. An entity takes that from its kind as declared now. A
    /// process with a state never sleeps without a store.
    private func idleTime(of child: Child, _ kind: KindPlan) -> Duration? {
        if storage == nil, kind.handover != nil { return nil }
        guard let entity = kind.entity, child.idle != nil else { return child.idle }
        return entity.idle
    }

    /// Returns the error for a start that is refused because memory is full.
    func refusal(toWake order: StartOrder) -> StartFault? {
        guard order.cause == .start, !order.isHidden, memory.refusesWakes else { return nil }
        return StartFault(.overloaded, "\(calls.name) is short of memory")
    }

    var storeWait: Duration { storage?.writer.expectedWait ?? .zero }

    func mayHaveState(_ kind: KindPlan) -> Bool {
        isInUse.load(ordering: .relaxed) && settings.kinds[kind.kind]?.hasState == true
    }

    func recover(_ activating: Activating) async -> Recovery { await find { .recoveryAsked($0, activating) } }

    /// Returns the child's ended standby (spare instance), whose actor the new instance takes over.
    func promoteStandby(of child: Child, isWanted: Bool) async -> Instance? {
        guard settings.hasReplicas,
            case .promoted(let standby?) = await ask({ .promotionAsked($0, child, isWanted: isWanted) })
        else { return nil }
        return await standbys.retire(standby)
    }

    /// Reports an instance that is about to take calls, and begins to watch whether it is idle.
    func began(_ instance: Instance, _ activating: Activating, fenced: Fenced?) {
        guard let stream = instance.copies else { return }
        state.withLock { if !$0.isOver { $0.instances[stream.id] = instance } }
        let turns = instance.readMailbox { $0.version }
        if storage != nil, stream.child.idle != nil, instance.kind.entity?.spec(of: instance.child) != nil {
            instance.info.entity?.state.withLock { $0.mayBeBlank = true }
        }
        let begun = BegunInstance(stream.id, activating, turns: turns, fenced: fenced)
        stream.expectsSnapshots.store(begun.expectsSnapshots(isSynchronous: stream.isSynchronous), ordering: .relaxed)
        stream.noteUse()
        driver.postSoon(.began(begun))
        if let time = idleTime(of: stream.child, instance.kind) { idle.watch(instance, stream.id, time, turns: turns) }
    }

    func sleepSoon(_ instance: Instance) { idle.sleepSoon(instance) }

    func took(_ result: Result<HandedState, SealFault>, of instance: Instance) {
        guard let stream = instance.copies else { return }
        if instance.kind.hasNoBody { stream.hasNoBody() }
        switch result {
        case .success(let state):
            instance.info.systemState?.state.withLock { $0.unsavedTimers = [:] }
            stream.took(state)
        case .failure(.busy): stream.took(nil)
        case .failure(let fault): stream.notTaken(fault)
        }
    }

    /// Returns a moving state with its ancestry added; `nil` if it must not move.
    func label(_ state: HandedState, of stream: SnapshotStreamID) async -> HandedState? {
        if case .labelled(let state) = await ask({ .sealed(stream, $0, state) }) { state } else { nil }
    }

    /// Waits for the instance's first fence, and returns whether an earlier process of its id may have been stopped.
    /// Returns `nil` if the task is cancelled or the hub ends.
    func followsStop(_ stream: CopyStream) async -> Bool? {
        defer { state.withLock { $0.fences.removeValue(forKey: stream.child.id) }?.open() }
        while !Task.isCancelled {
            let decided = state.withLock { state in
                let latch = state.fences[stream.child.id] ?? Latch()
                state.fences[stream.child.id] = latch
                return latch
            }
            if let follows = driver.inspect({ $0.followsStop(stream.id) }) { return follows }
            // Wait until the machine has handled the earlier events, so that it knows of the instance.
            if case .finished(_?) = await ask({ .flushAsked($0, awaitsEnded: false) }) { return nil }
            if let follows = driver.inspect({ $0.followsStop(stream.id) }) { return follows }
            _ = await decided.wait(atMost: Limits.copyRetry)
        }
        return nil
    }

    func ended(_ instance: Instance, _ remains: InstanceEnd.Remains) {
        guard let stream = instance.copies else { return }
        stream.end(remains.releasesReplies ? nil : .ended)
        if remains.sleeps, instance.kind.entity != nil {
            idle.sleepEnded(isSaved: remains.releasesReplies || remains.hasPassivated)
        }
        idle.forget(stream.id)
        if state.withLock({ $0.instances.removeValue(forKey: stream.id) }) != nil {
            post(.ended(stream.id, remains.state))
        }
    }
}

// MARK: - Effects

extension Durability {
    private func perform(_ effect: DurabilityEffect) {
        if let testHooks = calls.testHooks, !survives(effect, testHooks) { return }
        switch effect {
        case .send(let message, let peer): callbacks.send(message, peer)
        case .sendStates(let states, let request, let peer):
            var writer = ByteWriter()
            guard (try? writer.storedStates(states)) != nil else { return }
            callbacks.send(.store(.states(request: request, writer.bytes)), peer)
        case .store(let ticket, let request): storage?.add(request, for: ticket)
        // The task only posts the event. Until it runs, other threads add their work to the same batch.
        case .continueWork: Task.detached { self.post(.workContinued) }
        case .snapshot(let stream): instance(stream)?.post(.snapshotAsked(reader: nil))
        case .expectSnapshots(let stream, let expects):
            instance(stream)?.copies?.expectsSnapshots.store(expects, ordering: .relaxed)
        case .release(let stream, let tickets, let loss): instance(stream)?.copies?.release(tickets, loss)
        case .judged(let stream, nil): instance(stream)?.post(.judged(reverts: false))
        case .judged(let stream, let why?): if let instance = instance(stream) { instances.reverts(instance, for: why) }
        case .merge(let number, let child, let mine, let theirs): merge(theirs, into: mine, of: child, as: number)
        case .describe(let children): standbys.describe(children)
        case .startStandbys(let orders): standbys.start(orders)
        case .giveStandby(let standby, let state): standbys.give(state, to: standby)
        case .endStandby(let standby, let isStopped): standbys.stop(standby, isStopped ? .stopped : .superseded(nil))
        case .promoted(let ticket, let standby): answer(ticket, .promoted(standby))
        case .fenced(let instance, let isEmpty):
            callbacks.post(.instanceFenced(instance, isEmpty: isEmpty))
            state.withLock { $0.fences.removeValue(forKey: instance.child) }?.open()
        case .outranked(let instance, let epoch): callbacks.post(.instanceOutranked(instance, by: epoch))
        case .outdated(let instance, let isErased): callbacks.post(.instanceOutdated(instance, isErased: isErased))
        case .wake(let child): wake(child)
        case .recovered(let ticket, let recovery): answer(ticket, .recovered(recovery))
        case .labelled(let ticket, let state): answer(ticket, .labelled(state))
        case .finished(let ticket, let fault): answer(ticket, .finished(fault))
        case .tell(let note):
            log.tell(note)
            callbacks.tell(note)
        }
    }

    private func instance(_ stream: SnapshotStreamID) -> Instance? { state.withLock { $0.instances[stream] } }

    private func answer(_ ticket: Ticket, _ answer: Answer) {
        // Send pending messages first: the waiter may now move the process, or close the connections.
        callbacks.flush()
        state.withLock { $0.waiting.removeValue(forKey: ticket) }?(answer)
    }

    /// Has the kind merge conflicting states, and reports the result to the machine.
    private func merge(_ theirs: [HandedState], into mine: HandedState, of child: Child, as number: UInt64) {
        let handover = calls.kinds.plan(of: child.kind)?.handover
        let codec = calls.stateCodec
        // The task has a time limit. A state that cannot be merged is set aside.
        Task.detached {
            let merged = await self.instances.inTime {
                var states: [HandedState] = []
                for state in [mine] + theirs {
                    states.append(try await self.instances.flattened(state, of: child, in: self.hub))
                    states[states.count - 1].lineage = state.lineage
                }
                let fork = SystemState.Fork(
                    of: Receiver(child.id, of: self.hub, kind: child.kind), at: self.calls.wall)
                return try handover?.resolve(states[0], Array(states.dropFirst()), fork, codec)
            }
            self.post(.merged(number, try? merged.get()))
        }
    }
}

// MARK: - Test clusters

extension Durability {
    /// Lets the test crash the node before a save.
    ///
    /// - Returns: `false` if the node has crashed, and the effect would save or acknowledge something.
    private func survives(_ effect: DurabilityEffect, _ testHooks: TestHooks) -> Bool {
        switch effect {
        case .send(.state(let child, let copy), _), .store(.ownState, .saveState(let child, let copy)),
            .store(.checkedState, .saveState(let child, let copy)):
            testHooks.onSave(Save(child: child, epoch: copy.epoch, number: copy.number, isAcknowledged: false))
        case .send, .sendStates, .release(_, _, nil): break
        default: return true
        }
        return !testHooks.hasCrashed
    }

    /// Lets the test crash the node after a save.
    private func showTest(_ event: DurabilityEvent) {
        switch event {
        case .received(.held(let child, let epoch, let number, _), _):
            calls.testHooks?.onSave(Save(child: child, epoch: epoch, number: number, isAcknowledged: true))
        case .storeAnswered(_, .failed), .storeAnswered(_, .refused): break
        case .storeAnswered(.ownState(let stream, let epoch, let number), _),
            .storeAnswered(.checkedState(let stream, let epoch, let number), _):
            guard let child = instance(stream)?.child else { return }
            calls.testHooks?.onSave(Save(child: child, epoch: epoch, number: number, isAcknowledged: true))
        default: break
        }
    }
}
