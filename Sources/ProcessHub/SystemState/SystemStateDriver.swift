// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import HubWire
internal import Logging
internal import Synchronization

/// Does the work that is due in the system states of a hub's instances: fires timers, delivers sends, runs activities
/// and passes events to readers. It decides nothing.
///
/// A *system state* is what is saved with a process's own state: its timers, idempotency keys, outbox, events and
/// journal. Each instance has its own in a ``SystemStateCell``, whose ``Scheduler`` says what is due. Sends leave only
/// after the state that contains them has been saved. Overdue timers first wait in ``OverdueTimers``.
///
/// An *orphan* is the system state of an instance that has ended while its sends go on.
final class SystemStateDriver: Sendable {
    /// What the driver needs of the rest of the hub.
    struct HubCallbacks {
        let send: @Sendable (SystemStateMessage, NodeName) -> SendResult
        /// Reads the saved state of a sleeping process.
        let lookUp: @Sendable (ChildID, @escaping @Sendable (Recovery) -> Void) -> Void
        let mayBeUnregistered: @Sendable (ChildID) -> Bool
        let register: @Sendable (ChildID) -> Void
        /// See ``HubEvent/followed(_:_:)``.
        let follow: @Sendable (ChildID, Bool) -> Void
        let watch: @Sendable ([WatchChange]) -> Void
        /// The copy that this node has of a child that runs elsewhere.
        let replica: @Sendable (ChildID) -> HandedState?
        /// Whether this node is moving the child to that node.
        let handsOver: @Sendable (ChildID, NodeName) -> Bool
        let members: @Sendable () -> [Member]
        let durability: Durability
        /// Whether this node has synchronized its registry with the cluster.
        let isInformed: @Sendable () -> Bool
        /// Lets a process deliver to its outbox drainer during a backup.
        let exemptFromBackup: @Sendable (ChildID) async -> Void
        let isDamaged: @Sendable (ChildID) async -> Bool
    }

    struct State {
        var callbacks: HubCallbacks?
        /// The system states with events, of running and of stopped processes. The latter stay for a while, for readers
        /// that were switching hosts.
        var publishers: [ChildID: SystemStateCell] = [:]
        var stopped: [ChildID: SystemStateCell] = [:]
        /// The system states of ended instances whose sends go on.
        var orphans: [ObjectIdentifier: SystemStateCell] = [:]
        /// The system states that have opened watches, by their producers.
        var watchers: [Stamp: SystemStateCell] = [:]
        var lastSubscription = UInt64.random(in: 0..<1 << 40)
        var subscriptions = EventSubscriptions()
        /// Opens when an orphan has made progress.
        var progress: Latch?
        /// The system states with a send that could not reach its receiver, for operators who ask for stuck sends.
        var missing: [ObjectIdentifier: ChildID] = [:]
        var untold = PendingForgetNotices()
        /// The failed sends whose hook was running when their process left a node, by their ids.
        var announced: [String: (node: NodeName, isDone: Latch)] = [:]
        var isOver = false
    }

    let hub: HubID
    let instances: Instances
    let alarms: Alarms
    let overdue: OverdueTimers
    let activities: ActivityBoard
    let deliveries = DeliveryPause()
    let state = Mutex(State())
    /// These two are told what processes and their activities do.
    let signals: SignalDriver
    private let lists: LiveLists
    /// This node's requests to other members that wait for an answer.
    let questions = Questions<SystemStateMessage>()
    let hooks: HookDispatcher
    let logger: Logger
    /// This and the following limit how often each kind of log line is written.
    private let faults = LogRate()
    let failedAttempts = LogRate()
    let cutSends = LogRate()
    private let unchangedTimers = LogRate()

    var calls: CallDriver { instances.calls }
    /// `nil` once the hub has ended.
    var members: [Member]? { callbacks?.members() }
    var callbacks: HubCallbacks? { state.withLock { $0.callbacks } }

    init(
        _ hub: HubID, _ instances: Instances, _ hooks: HookDispatcher, _ logger: Logger, overdueTimers: Int,
        activities: ActivityBoard, _ signals: SignalDriver, _ lists: LiveLists
    ) {
        self.hub = hub
        self.activities = activities
        for plan in activities.plans.values { instances.calls.kinds.register(plan.errors, as: plan.errorKind(in: hub)) }
        self.instances = instances
        self.hooks = hooks
        self.logger = logger
        (self.signals, self.lists) = (signals, lists)
        alarms = Alarms(instances.calls)
        overdue = OverdueTimers(permits: overdueTimers, instances.calls.deadlines)
    }

    func bind(_ callbacks: HubCallbacks) { state.withLock { $0.callbacks = callbacks } }

    /// Waits for the orphans' sends during a shutdown, while they make progress and for at most half of the time left.
    /// Then gives up the rest, and waits briefly for those to be reported.
    func waitForOrphanSends(by end: Instant) async {
        let end = Clock.elapsed().advanced(by: Clock.elapsed().duration(to: end) / 2)
        await waitForOrphanSends(by: end, timeout: Limits.lastSends)
        for systemState in unsent { systemState.change { $0.scheduler.abandonSends() } }
        await waitForOrphanSends(by: Clock.elapsed().advanced(by: Limits.pauseLimit), timeout: Limits.pauseLimit)
    }

    /// Waits until the orphans have no sends left, or stop making progress.
    ///
    /// - Parameter timeout: how long to wait for the next send to end.
    private func waitForOrphanSends(by end: Instant, timeout: Duration) async {
        var fewest = Int.max
        var due = end
        while Clock.elapsed() < due {
            let progress = Latch()
            state.withLock { $0.progress = progress }
            let count = unsent.reduce(0) { $0 + $1.state.withLock { $0.scheduler.state.sendCount } }
            if count < fewest { fewest = count; due = min(end, Clock.elapsed().advanced(by: timeout)) }
            guard count > 0, await progress.wait(atMost: Clock.elapsed().duration(to: due)) else { return }
        }
    }

    /// The orphans that still have sends.
    private var unsent: [SystemStateCell] {
        state.withLock { Array($0.orphans.values) }.filter { $0.state.withLock { $0.scheduler.state.sendCount > 0 } }
    }

    /// Stops all work, because the hub ends on this node.
    func end() {
        alarms.end()
        overdue.end()
        logUnreported()
        activities.interruptAll()
        deliveries.end()
        let last = state.withLock { state in
            defer { state = State(isOver: true) }
            return state
        }
        questions.giveUp()
        for subscription in last.subscriptions.all.values { subscription.abandon() }
    }
}

// MARK: - Instances

extension SystemStateDriver: SystemStateDelegate {
    var wall: WallTime { calls.wall }

    /// Tells the live queries that a process has changed.
    func changed(_ child: ChildID) { lists.changed([(child, .unknown)]) }
    func send(_ signal: RawSignal, of child: ChildID) { signals.send(signal, of: child) }
    func register(_ child: ChildID) { callbacks?.register(child) }

    /// Handles an instance that has begun to serve: makes its events available to readers, and leases its presence
    /// list.
    func opened(_ systemState: SystemStateCell, of instance: Instance) {
        if instance.kind.tracksPresence, let list = calls.presenceList(of: instance.info) {
            calls.lease(to: list, at: instance)
        }
        // Only a kind with events publishes, and an older instance must not displace a newer one.
        guard instance.kind.systemState.events != nil, !instance.owner.hub.isOfCopies,
            calls.table.instance(instance.id).map({ $0.epoch <= instance.epoch }) ?? true
        else { return }
        state.withLock { if !$0.isOver { $0.publishers[instance.child] = systemState } }
    }

    /// Handles the end of an instance. Its system state becomes an orphan, and after a stop its last events stay
    /// readable for a while.
    func ended(_ systemState: SystemStateCell, of id: ProcessID, isStopped: Bool) {
        alarms.remove(systemState)
        if isStopped {
            calls.observatory.failingWork.withLock { $0.remove(id) }
        } else {
            calls.observatory.noteFailures(in: systemState, of: id, at: wall)
        }
        if isStopped { signals.change { $0.machine.stopped(id.child, at: nil) } }
        let isKept = state.withLock { state in
            if !state.isOver { state.orphans[ObjectIdentifier(systemState)] = systemState }
            state.missing[ObjectIdentifier(systemState)] = nil
            if state.publishers[id.child] === systemState { state.publishers[id.child] = nil }
            guard isStopped, systemState.publishes, !state.isOver else { return false }
            state.stopped[id.child] = systemState
            return true
        }
        guard isKept else { return }
        LoopTimer.after(Limits.lastEventsTimeout) { [weak self, key = ObjectIdentifier(systemState)] in
            self?.state.withLock {
                if $0.stopped[id.child].map(ObjectIdentifier.init) == key { $0.stopped[id.child] = nil }
            }
        }
    }

    /// Performs one step of a scheduler: sends events, sets alarms, and starts tasks for sends, timers and saves.
    func perform(_ work: SystemStateCell.Work, for systemState: SystemStateCell) {
        let step = work.step
        if work.instance == nil { state.withLock { $0.progress.take() }?.open() }
        if !step.watches.isEmpty || work.instance == nil { passOnWatches(of: work, for: systemState) }
        if !work.slices.isEmpty { send(work.slices, of: work.id.child, for: systemState) }
        if !calls.hasCrashed { perform(activitiesOf: work, for: systemState) }
        if work.isDone {
            alarms.remove(systemState)
            return state.withLock { $0.orphans[ObjectIdentifier(systemState)] = nil }
        }
        if calls.hasCrashed { return }
        if work.hasFailures, calls.observatory.failingWork.withLock({ $0.takes(work.id) }) {
            calls.observatory.noteFailures(in: systemState, of: work.id, at: wall)
        }
        if let alarm = step.alarm { alarms.set(systemState, at: alarm) }
        if let wake = step.wake, !calls.isOver {
            let action: @Sendable () -> Void = { systemState.change { if $0.wake == wake { $0.wake = nil } } }
            LoopTimer.after(work.now.duration(to: wake), action)
        }
        // The scheduler counts these tasks until they report back, and allows `Limits.sendsUnderWay`. They end by the
        // deadlines of their calls and hooks, and `end()` frees those that a backup holds.
        for (index, send) in step.sends.enumerated() where send.previous == nil {
            let sends = [send] + step.sends[(index + 1)...].prefix { $0.previous != nil }
            Task.detached { await self.deliver(sends, of: work.id.child, since: work.now, for: systemState) }
        }
        for sends in step.abandoned {
            Task.detached { await self.report(sends, of: work.id.child, in: work.instance, for: systemState) }
        }
        for send in step.ended { Task.detached { await self.tellToForget(send, for: systemState) } }
        guard let instance = work.instance else { return }
        warn(of: step.warnings, instance)
        if step.stops { instance.info.requestStop(always: true) }
        for timer in step.timers { fire(timer, in: instance, for: systemState) }
        if step.touches { inTask { await self.touch(instance, for: systemState, $0) } }
        if work.compacts { Task.detached { await self.compact(instance, for: systemState) } }
    }

    /// Tells the hub's machine which watches an instance has opened and closed.
    private func passOnWatches(of work: SystemStateCell.Work, for systemState: SystemStateCell) {
        state.withLock { $0.watchers[work.producer] = work.instance == nil || $0.isOver ? nil : systemState }
        if !work.step.watches.isEmpty { callbacks?.watch(work.step.watches) }
    }

    /// Handles the machine's report that a watched process has ended.
    func heard(_ watch: OpenWatch, _ end: ProcessEnd) {
        state.withLock { $0.watchers[watch.id.producer] }?.change { $0.scheduler.heard(watch, end) }
    }

    private func warn(of warnings: Scheduler.Warnings, _ instance: Instance) {
        var metadata: Logger.Metadata {
            ["child": "\(Escaped(instance.child.rawValue))", "kind": "\(instance.kind.kind)"]
        }
        if let name = warnings.loopingTimer {
            let fix = "schedule it for a later time than the one that it fires for, or with every:"
            log("a timer keeps setting itself for a time that has come", instance.child, ["timer": name, "mend": fix])
        }
        guard let name = warnings.unchangedTimers.first, unchangedTimers.admits(at: Clock.elapsed()) else { return }
        logger.warning(
            "a timer keeps its old period, because a method may have set it: schedule it in a method to change it",
            metadata: metadata.merging(["timer": "\(Escaped(name))"]) { $1 })
    }

    private func inTask(_ body: @escaping @Sendable (TurnHandle) async -> Void) {
        let handle = TurnHandle()
        handle.runs(Task.detached { await body(handle) })
    }

    /// Runs an empty turn, so that a snapshot follows and saves the system state's changes.
    private func touch(_ instance: Instance, for systemState: SystemStateCell, _ task: TurnHandle) async {
        await deliveries.untilOpen(instance.child)
        let turn = await calls.server.ownTurn(in: instance, of: nil)
        if let turn { await calls.server.run(turn, in: instance, of: nil, (task, calls.callDeadline)) {} }
        systemState.change { $0.scheduler.touched(isRun: turn != nil, at: Clock.elapsed()) }
    }

    /// Replaces a long journal by a new snapshot, or drops the journal if that is not possible.
    private func compact(_ instance: Instance, for systemState: SystemStateCell) async {
        if instance.kind.systemState.isJournaled, (try? await instances.snapshot(of: instance)) != nil {
            return systemState.state.withLock { $0.isCompacting = false }
        }
        // The next move takes the whole state.
        systemState.state.withLock { state in
            state.writer.forgetJournal()
            state.isCompacting = false
        }
    }
}

// MARK: - Timers

extension SystemStateDriver {
    /// Starts a task that fires the timer once it is admitted. An overdue timer first waits for a permit.
    private func fire(_ timer: SavedTimer, in instance: Instance, for systemState: SystemStateCell) {
        let kind = instance.kind.kind
        guard timer.isOverdue(at: wall), !kind.isSystem else {
            return whenAdmitted { await self.fire(timer, in: instance, for: systemState, $0) }
        }
        // The timer may first wait for its turn as long as a call does, and then runs until its own deadline.
        let limit = calls.callDeadline + (timer.deadline ?? calls.callDeadline)
        overdue.add(of: kind, due: timer.next, limit: limit) { done in
            self.whenAdmitted {
                await self.fire(timer, in: instance, for: systemState, $0)
                done()
            }
        }
    }

    /// Starts a timer's task when admission control lets it. It has no task while it waits, because the memory of those
    /// would slow a burst of timers down. A timer that is refused or dropped starts too.
    private func whenAdmitted(_ body: @escaping @Sendable (TurnHandle) async -> Void) {
        let now = Clock.elapsed()
        let priority = CallPriority(.background, since: now, until: .distantFuture)
        let verdict = calls.server.admissions.arrive(priority, in: .background, at: now) { { _ in self.inTask(body) } }
        if case .waits = verdict { return }
        inTask(body)
    }

    /// Waits for the timer's turn, and fires it unless that has become needless.
    private func fire(_ timer: SavedTimer, in instance: Instance, for systemState: SystemStateCell, _ task: TurnHandle)
        async
    {
        await deliveries.untilOpen(instance.child)
        let method = calls.sender.method(timer.call.method, of: instance.kind.kind)
        guard let turn = await calls.server.ownTurn(in: instance, of: method) else {
            return systemState.change { $0.scheduler.notFired(timer.name, at: Clock.elapsed()) }
        }
        let isDue = systemState.state.withLock { $0.scheduler.admit(timer: timer.name) }
        await run(isDue ? timer : nil, as: turn, in: instance, task) {}
    }

    func fire(_ due: DueTimers, as turn: TurnID, in instance: Instance) {
        inTask { [calls] task in
            if calls.server.pause.isOn { await calls.server.pause.untilServing() }
            var due = due
            // Otherwise the call is refused too.
            let mayRun = instance.isOwned && calls.penalties.refusal(by: instance) == nil
            let systemState = mayRun ? instance.info.systemState : nil
            let timer = systemState?.state.withLock { $0.scheduler.takeTimer(of: &due) }
            await self.run(timer, as: turn, in: instance, task) { [due] in
                guard systemState?.state.withLock({ $0.scheduler.nextTimer(of: due) }) != nil else { return }
                instance.admit(calls.server.mintTurn(), for: due, continues: true)
            }
        }
    }

    /// Runs the method of an admitted timer, gives the outcome to the scheduler, and reports a failure.
    ///
    /// - Parameters:
    ///   - timer: `nil` only ends the turn.
    ///   - then: runs after the method, before the turn ends.
    private func run(
        _ timer: SavedTimer?, as turn: TurnID, in instance: Instance, _ task: TurnHandle, then: () -> Void
    ) async {
        guard let timer, let systemState = instance.info.systemState else {
            return await calls.server.run(turn, in: instance, of: nil, (task, calls.callDeadline)) {}
        }
        let method = calls.sender.method(timer.call.method, of: instance.kind.kind)
        let blocks = instance.kind.isConcurrent ? 1 : 0
        let ended = calls.testHooks?.keptCalls.begin(method.name, of: instance.id, deadline: timer.deadline)
        defer { ended?() }
        var failed: SavedTimer?
        await calls.server.run(turn, in: instance, of: method, (task, timer.deadline ?? calls.callDeadline)) {
            let began = wall
            var error = systemState.state.withLock { state in
                state.blocks += blocks
                return state.begin(timer)
            }
            let ticks = CalendarRule.ticks(of: timer, at: began)
            var changed: Receiver?
            if error == nil, let failure = await call(timer, method, in: instance, missedTicks: ticks.missed) {
                error = failure.text
                // Only the calls of an entity are undone.
                let isFinal = failure.mayHaveChanged && instance.kind.entity == nil && !instance.kind.kind.isSystem
                if isFinal || timer.isOnLastAttempt {
                    changed = Receiver(instance.child, of: instance.id.hub, kind: instance.kind.kind)
                }
            }
            let end = wall
            failed = systemState.state.withLock {
                $0.scheduler.fired(timer, error: error, began: began, next: ticks.next, changed: changed, at: end)
            }
            systemState.release(blocks)
            then()
        }
        guard let failed else { return }
        let report = FailedTimer(
            child: instance.child, name: failed.name, failures: failed.failures.count, error: failed.failures.last)
        hooks.tell(.timerFailed, report)
        log("a timer failed", instance.child, ["timer": failed.name, "why": failed.failures.last])
    }

    /// Calls the timer's method.
    ///
    /// - Returns: the error's text, and whether the method may have changed the state; `nil` on success.
    private func call(_ timer: SavedTimer, _ method: MethodPlan, in instance: Instance, missedTicks: Int) async
        -> (text: String, mayHaveChanged: Bool)?
    {
        let call = OnceCall(
            "\(timer.name)@\(timer.due)", in: instance.info, missedTicks: missedTicks, checkpoint: timer.call.checkpoint
        )
        let origin = CallTrace(bytes: timer.call.values).answerOrigin ?? calls.kinds.origin(.timer, named: timer.name)
        do {
            try await OnceCall.$current.withValue(call) {
                try await timer.call.withValues(by: origin) {
                    try await calls.server.invoke(method, on: instance, bytes: timer.call.arguments)
                }
            }
            return nil
        } catch is ResultFault {
            return nil  // Nobody reads the result.
        } catch let refused as CallRefused {
            return (refused.error.message.capped(bytes: Limits.shownBytes), false)
        } catch let fault as ArgumentFault {
            return ("its arguments cannot be decoded: \(fault.reason)".capped(bytes: Limits.shownBytes), false)
        } catch {
            let hasRun = instance.kind.methods[method.name] != nil && call.hasRun.load(ordering: .relaxed)
            return (Instances.text(of: error), hasRun && !(error is RetryLater))
        }
    }

    func log(_ text: Logger.Message, _ child: ChildID, _ facts: [String: String], isRateLimited: Bool = true) {
        guard !isRateLimited || faults.admits(at: Clock.elapsed()) else { return }
        var metadata: Logger.Metadata = facts.mapValues { "\(Escaped($0))" }
        metadata["child"] = "\(Escaped(child.rawValue))"
        logger.error(text, metadata: metadata)
    }
}
