// SPDX-License-Identifier: Apache-2.0

internal import CoreMetrics
internal import HubCore
internal import HubTransport
internal import Logging
internal import Synchronization
internal import Tracing

// Runs activities, the outside work that processes have saved in their system states. `Scheduler+Activities.swift`
// decides. An activity is a send in a lane of its own, so it is saved, passed to an outbox drainer and kept as a dead
// letter like any send.
//
// 1. When it is due, the process asks for a permit. `ActivityQueue` serves the processes in turn, and those that have
//    fallen asleep are woken. Under a rate limit, each permit also needs a time slot of `ActivityPacer`.
// 2. The process counts the attempt in its system state. The attempt begins only after that is saved.
// 3. This node runs the attempt, and then calls the process, or else its outbox drainer, with an `ActivityReport`.
//    Checkpoints go the same way while the attempt runs.
// 4. If no report comes by the attempt's deadline, or its node has left the view, the process counts it as failed.
// 5. A node that leaves reports the attempts that it cancels as interrupted.
//
// An *orphan* is the system state of an instance that has ended while its sends or activities go on.

extension SystemStateDriver {
    private typealias Holder = ActivityBoard.Holder

    var activityTerms: [MethodName: ActivityTerms] { activities.terms }

    func isMember(_ incarnation: Incarnation) -> Bool { members?.contains { $0.incarnation == incarnation } ?? true }

    /// Throws unless the activity type is registered with this hub.
    func checkIsRegistered(_ type: any Any.Type, named name: MethodName) throws(HubError) {
        guard let plan = activities.plans[name], plan.type == type || calls.testHooks != nil else {
            let why = "the hub has no activity \(type): add it to `activities` in the configuration"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
    }

    /// Does what the scheduler has decided: begins, returns and cancels attempts, and asks for permits.
    func perform(activitiesOf work: SystemStateCell.Work, for systemState: SystemStateCell) {
        for loss in work.losses { log(loss, of: work.id.child) }
        let step = work.step.activities
        guard !step.isEmpty, let kind = systemState.state.withLock({ $0.scheduler.settings.kind }) else { return }
        let holder = Holder(
            child: work.id.child, kind: kind, orphan: work.instance == nil ? ObjectIdentifier(systemState) : nil)
        // Names the code to blame if the attempt crashes the node. A system process is never blamed, because the
        // resulting back-off or quarantine would hit all others of its kind.
        let code = { (attempt: ActivityAttempt) in
            work.instance.flatMap {
                kind.isSystem
                    ? nil : self.instances.code(TrapSite(.serving, "activity \(attempt.send.call.method)"), of: $0)
            }
        }
        for attempt in step.attempts { begin(attempt, as: code(attempt), of: holder, systemState) }
        for attempt in step.unbegun { giveBack(attempt, of: holder, systemState) }
        for stamp in step.cancelled {
            if !cancel(attempt: stamp), let host = members?.first(where: { $0.incarnation == stamp.incarnation })?.name
            {
                send(.cancelAttempt(stamp), to: host)
            }
        }
        for name in step.asks {
            let urgencies = systemState.state.withLock { $0.scheduler.urgencies(of: name) }
            let wall = wall
            let behind = activities.state.withLock { state in
                urgencies.compactMap { state.lanes[name]?.queue.ask(holder, isUrgent: $0) }.min() ?? 0
            }
            if behind > 0 { systemState.change { $0.scheduler.waits(for: name, behind: behind, at: wall) } }
            offerPermits(of: name)
        }
    }

    /// Cancels an attempt if it runs on this node.
    ///
    /// - Returns: whether the attempt runs on this node.
    @discardableResult
    func cancel(attempt stamp: Stamp) -> Bool {
        let running = activities.state.withLock { $0.running[stamp] }
        running?.isUnwanted.store(true, ordering: .relaxed)
        running?.task.cancel()
        return running != nil
    }

    // MARK: Permits

    /// Offers the permits that rate limits allow by now. A test cluster calls this, because it sets no timers for that.
    ///
    /// - Returns: the time of the next slot that an activity waits for, and whether any slot was due.
    func offerSlots() -> (next: WallTime?, hasOffered: Bool) {
        var next: WallTime? { activities.state.withLock { $0.lanes.values.compactMap(\.queue.nextOffer).min() } }
        guard let first = next else { return (nil, false) }
        for name in activities.plans.keys.sorted() { offerPermits(of: name) }
        return (next, first <= wall)
    }

    /// Sets a timer for the next slot of a rate limit. The delay is capped, because the members or the system's time
    /// may change meanwhile.
    private func awaitSlot(of name: MethodName) {
        let slot = activities.state.withLock { state -> WallTime? in
            guard calls.testHooks == nil, !state.isClosed, state.lanes[name]?.hasTimer == false,
                let slot = state.lanes[name]?.queue.nextOffer
            else { return nil }
            state.lanes[name]?.hasTimer = true
            return slot
        }
        guard let slot else { return }
        LoopTimer.after(min(.nanoseconds(slot - wall), Limits.clockPollInterval)) {
            self.activities.state.withLock { $0.lanes[name]?.hasTimer = false }
            // The task ends after one pass, which must not delay the node's other timers.
            Task.detached { self.offerPermits(of: name) }
        }
    }

    /// Gives the free permits of an activity type to the waiting processes.
    private func offerPermits(of name: MethodName) {
        let hasRate = activities.plans[name]?.rate.count != nil
        if hasRate {
            guard let hosts = members?.filter({ $0.traits.weight > 0 }).map(\.name) else { return }
            activities.state.withLock { $0.lanes[name]?.queue.pacer?.divide(among: hosts, on: calls.name) }
        }
        defer { if hasRate { awaitSlot(of: name) } }
        // The clock is read under the lock, because an older reading would make a used slot come again.
        while let holder = activities.state.withLock({ $0.lanes[name]?.queue.offer(at: wall) }) {
            // An orphan or a running process claims at once. Any other process is first woken by an empty call.
            guard holder.orphan == nil, instance(of: holder.child)?.isEnding != false else {
                claim(name, for: holder)
                continue
            }
            activities.track(nil, of: holder) {
                _ = await self.tell(holder.child, of: holder.kind, [])
                self.claim(name, for: holder)
                self.offerPermits(of: name)
            }
        }
    }

    /// Offers a permit to a process. If the process has moved, the permit is declined, since it has asked again on its
    /// new node.
    private func claim(_ name: MethodName, for holder: Holder) {
        let isUrgent = activities.state.withLock { $0.lanes[name]?.queue.found(holder) } == true
        let systemState =
            if let key = holder.orphan { state.withLock { $0.orphans[key] } } else {
                instance(of: holder.child)?.info.systemState
            }
        let stamp = calls.server.mintEpoch().stamp
        let wall = wall
        let isClaimed = systemState?.change { state in
            state.isClosed == (holder.orphan != nil)
                && state.scheduler.claim(name, as: stamp, isUrgent: isUrgent, at: Clock.elapsed(), wall: wall)
        }
        if isClaimed != true { activities.state.withLock { $0.lanes[name]?.queue.declined() } }
    }

    private func freePermit(of name: MethodName) {
        activities.state.withLock { $0.lanes[name]?.queue.free() }
        offerPermits(of: name)
    }

    /// Frees the permit of an attempt that will not run, and reports the attempt as not begun.
    private func giveBack(_ attempt: ActivityAttempt, of holder: Holder, _ systemState: SystemStateCell) {
        activities.track(attempt, of: holder) {
            self.freePermit(of: attempt.send.call.method)
            await self.report(attempt.report(.notBegun), on: attempt.send, of: holder, systemState)
        }
    }

    // MARK: Attempts

    /// Starts an attempt, its deadline timer, and the task that reports its end. A restore, a shutdown or the rate
    /// limit makes it give the permit back instead.
    private func begin(
        _ attempt: ActivityAttempt, as code: ProcessCode?, of holder: Holder, _ systemState: SystemStateCell
    ) {
        let name = attempt.send.call.method
        guard let plan = activities.plans[name] else { return giveBack(attempt, of: holder, systemState) }
        let observed = plan.observed(attempt.send.call, with: calls.codec)
        let limit = observed?.deadline(in: activities.environment) ?? plan.terms.deadline
        let running = RunningAttempt(
            AttemptProgress(attempt, deadline: limit, silence: plan.silenceDeadline, at: Clock.elapsed()),
            calls.deadlines)
        let isOpen = deliveries.restoreStatus.phase(of: holder.child) == .open
        let mayBegin = activities.state.withLock { state in
            guard isOpen, !state.isClosed else { return false }
            if state.lanes[name]?.queue.pacer?.tryAdmitStart(at: wall) == false { return false }
            state.running[attempt.stamp] = running
            state.lanes[name]?.load.running += 1
            return true
        }
        guard mayBegin else { return giveBack(attempt, of: holder, systemState) }
        let began = wall
        running.watch()
        // The activity of an outbox drainer or an orphan has outlived its process, and so has no followers.
        if attempt.send.sender == nil, holder.orphan == nil {
            signals.change { $0.machine.begin(OutputSource(attempt), of: holder.child) }
        }
        activities.track(attempt, of: holder) {
            // Followers keep the output until the process has the result.
            defer { self.signals.change { $0.machine.end(attempt.stamp, of: holder.child) } }
            let report = await running.lastReport()
            self.observe(report, from: running, of: holder.child)
            if let observed, report.end != .notBegun, report.isInterrupted != true, !self.calls.hasCrashed {
                let times = began...max(began, self.wall)
                await observed.attemptEnded(times, error: report.end.failure, in: self.activities.environment)
            }
            await self.report(report, on: attempt.send, of: holder, systemState)
        }
        let context = context(of: running, holder, systemState)
        let strand = calls.testHooks?.hand.clock.beginStrand()
        // An attempt that ignores its cancellation keeps its permit until it ends.
        let task = Task.detached {
            let (end, fault) = await ManualClock.Strand.$current.withValue(strand) {
                await withoutAdmission { await self.run(running, plan, context, as: code, of: holder) }
            }
            if let fault, end == .notBegun {
                systemState.state.withLock { $0.scheduler.cannotDecode(attempt.send, because: fault) }
            } else if let fault {
                self.log(.error, "the answer of an activity cannot be kept", attempt.send, of: holder.child, why: fault)
            }
            self.activities.state.withLock { state in
                state.running[attempt.stamp] = nil
                state.lanes[name]?.load.running -= 1
            }
            self.freePermit(of: name)
            let report = attempt.report(end)
            // If a timeout or a cancellation was reported first, a late result gets a second report.
            guard !running.end.fulfill(report), end.countsLate else { return }
            self.activities.track(attempt, of: holder) {
                await self.report(report, on: attempt.send, of: holder, systemState)
            }
        }
        running.task.runs(task)
    }

    private func context(of running: RunningAttempt, _ holder: Holder, _ systemState: SystemStateCell)
        -> ActivityContext
    {
        let attempt = running.attempt
        return ActivityContext(
            key: attempt.send.receiver.child.rawValue, attempt: attempt.number, clock: instances.actorSystem.clock,
            calls: calls, hubID: hub, environment: activities.environment, inherited: attempt.send.call.checkpoint,
            output: { json in
                guard running.progress.withLock({ $0.gaveOutput(at: Clock.elapsed()) }) else { return }
                self.signals.change { $0.machine.report(json, in: attempt.stamp, of: holder.child) }
            },
            keepCheckpoint: { bytes in
                guard running.progress.withLock({ $0.made(checkpoint: bytes, at: Clock.elapsed()) }) else { return }
                self.saveCheckpoint(of: running, holder, systemState)
            })
    }

    /// Runs the activity's code with its context and tracing. `fault` says why it or its answer cannot be coded.
    private func run(
        _ running: RunningAttempt, _ plan: ActivityPlan, _ context: ActivityContext, as code: ProcessCode?,
        of holder: Holder
    ) async -> (end: ActivityReport.End, fault: String?) {
        let send = running.attempt.send
        let values = send.call.context(with: calls.kinds.origin(.activity, named: "\(plan.name)"))
        let isTraced = activities.environment.interceptors.contains { $0 is TracingInterceptor }
        let span = isTraced ? startSpan("process_hub activity \(plan.name)", context: values ?? .topLevel) : nil
        defer { span?.end() }
        span?.describe(ProcessID(hub: hub, child: send.sender ?? holder.child), on: calls.name) {
            $0["process_hub.activity.key"] = context.key.toSpanAttribute()
            $0["process_hub.activity.attempt"] = context.attempt.toSpanAttribute()
        }
        var result = await ServiceContext.$current.withValue(span?.context ?? values) {
            guard let code else { return await plan.run(send, context, with: calls.codec) }
            return await code.run { await plan.run(send, context, with: calls.codec) }
        }
        if Task.isCancelled, !plan.type.finishesWhenCancelled, result.end.isFinal {
            result = ActivityPlan.Result(end: result.end.afterCancellation, error: CancellationError())
            let why =
                "it was cancelled, so its result may be cut off: keep partial work with context.checkpoint, and set "
                + "finishesWhenCancelled only if run never returns a part"
            let level: Logger.Level = running.isUnwanted.load(ordering: .relaxed) ? .debug : .warning
            log(level, "the result of an activity came late, and does not count", send, of: holder.child, why: why)
        }
        if let span, let why = result.end.failure {
            span.setStatus(SpanStatus(code: .error, message: why))
            span.attributes["error.type"] = result.error.map(errorType)
        }
        return (result.end, result.fault)
    }

    /// Handles an activity that this node cannot run, which the scheduler passes on like an ordinary send. It is
    /// reported as missed.
    func miss(_ send: SavedSend, of child: ChildID, _ systemState: SystemStateCell) -> Delivery {
        let fault = systemState.state.withLock { $0.scheduler.whyUndecodable(send) }
        let why =
            fault.map { "\(calls.name) cannot decode the activity \(send.call.method): \($0)" }
            ?? "\(calls.name) has no activity \(send.call.method)"
        if why != send.failures.last, failedAttempts.admits(at: Clock.elapsed()) {
            log(.warning, "an activity waits for a release that can run it", send, of: child, why: why)
        }
        return .missed(why, .notExecuted)
    }

    // MARK: Logging

    /// Updates the statistics and metrics with the end of an attempt, and logs a failure.
    private func observe(_ report: ActivityReport, from running: RunningAttempt, of child: ChildID) {
        let send = running.attempt.send
        // An attempt that its process has cancelled has not failed.
        if report.end == .notBegun || (running.isUnwanted.load(ordering: .relaxed) && !report.end.isFinal) { return }
        if report.isInterrupted == true {
            return log(
                .warning, "an attempt of an activity was interrupted", send, of: child, why: "its node shut down")
        }
        let time = running.progress.withLock { $0.began }.duration(to: Clock.elapsed())
        activities.count(report.end, of: send.call.method, after: time)
        Meters.attempts(of: send.call.method.rawValue, in: hub.rawValue, haveAnswered: report.end.isFinal).increment()
        guard let why = report.end.failure, failedAttempts.admits(at: Clock.elapsed()) else { return }
        log(.warning, "an attempt of an activity failed", send, of: child, why: why)
    }

    private func log(_ loss: ActivityLoss, of child: ChildID) {
        let send = loss.send
        switch loss.cause {
        case .givenUp: log(givenUp: send, of: child, isRateLimited: false)
        case .cancelled: log(.info, "an activity was cancelled", send, of: child, why: "its process asked for that")
        case .processEnded:
            log(
                .notice, "the answer method of an activity is not called", send, of: child, why: "its process has ended"
            )
        case .discarded: log(.warning, "an activity was dropped", send, of: child, why: "its process was replaced")
        case .noRoom:
            guard failedAttempts.admits(at: Clock.elapsed()) else { return }
            let why = "the outbox is full, or the activity's properties and its checkpoint exceed a megabyte"
            log(.warning, "the checkpoint of an activity is not saved", send, of: child, why: why)
        }
    }

    /// Logs the attempts whose outcome has not reached their process when the hub ends.
    func logUnreported() {
        for job in activities.jobs.values {
            guard let send = job.attempt?.send else { continue }
            log(.warning, Self.unreported, send, of: job.child, why: "its node shut down")
        }
    }

    private static var unreported: Logger.Message { "the end of an attempt of an activity has not reached its process" }

    /// Logs a line about an activity. These lines are not rate-limited, because each may be the only trace of an
    /// outside effect.
    private func log(_ level: Logger.Level, _ text: Logger.Message, _ send: SavedSend, of child: ChildID, why: String) {
        if calls.hasCrashed { return }
        let facts = [
            "child": (send.sender ?? child).rawValue, "activity": send.call.method.rawValue,
            "key": send.receiver.child.rawValue, "attempt": "\(send.failures.count)", "why": why,
        ]
        logger.log(level: level, text, metadata: facts.mapValues { "\(Escaped($0))" })
    }

    // MARK: Reports

    /// Whether a process of this node has an attempt on another member.
    var awaitsReports: Bool {
        calls.table.instances().contains { instance in
            guard instance.owner.hub == hub, let systemState = instance.info.systemState else { return false }
            return systemState.state.withLock { $0.scheduler.attemptHosts }.contains {
                $0 != calls.incarnation && isMember($0)
            }
        }
    }

    /// After a pause, sends an attempt's latest checkpoint to its process, and goes on while there are newer ones.
    private func saveCheckpoint(of running: RunningAttempt, _ holder: Holder, _ systemState: SystemStateCell) {
        LoopTimer.after(Limits.checkpointPause) {
            guard !self.calls.hasCrashed, let report = running.progress.withLock({ $0.beginSave() }) else { return }
            self.activities.track(nil, of: holder) {
                var answer = await self.offer(report, to: holder, systemState, asksDrainer: false)
                if answer == .notOwed || answer == .notWoken, self.drainer(of: holder.child) != nil {
                    answer = await self.offer(report, to: holder, systemState, asksDrainer: true)
                }
                guard running.progress.withLock({ $0.saveEnded(isMissed: answer != .taken) }) else { return }
                self.saveCheckpoint(of: running, holder, systemState)
            }
        }
    }

    /// Gives a report to the orphan that has its activity, or else makes one call to the process or its outbox drainer.
    private func offer(_ report: ActivityReport, to holder: Holder, _ systemState: SystemStateCell, asksDrainer: Bool)
        async -> ActivityReporting.Answer
    {
        let wall = wall
        if systemState.change({ $0.scheduler.isOrphan && $0.scheduler.heard(report, in: hub, at: wall) }) {
            return .taken
        }
        guard let bytes = try? calls.codec.encode(report) else { return .notOwed }
        return await tell(
            asksDrainer ? holder.child.drainer : holder.child, of: asksDrainer ? .drainer : holder.kind, bytes)
    }

    /// Delivers a report to the process or its outbox drainer, and retries until one has saved it or neither wants it.
    private func report(_ report: ActivityReport, on send: SavedSend, of holder: Holder, _ systemState: SystemStateCell)
        async
    {
        var reporting = ActivityReporting(hasDrainer: drainer(of: holder.child) != nil, at: Clock.elapsed())
        var mayHaveArrived = false
        while callbacks != nil, !calls.hasCrashed {
            let answer = await offer(report, to: holder, systemState, asksDrainer: reporting.asksDrainer)
            let isInTransit = systemState.state.withLock {
                $0.scheduler.isOrphan && $0.scheduler.mayPassOn(report, in: hub)
            }
            if let pause = reporting.heard(answer, isInTransit: isInTransit, at: Clock.elapsed()) {
                if answer == .missed { mayHaveArrived = true }
                try? await Task.sleep(for: pause)
                continue
            }
            if answer == .missed || answer == .notWoken {
                log(.error, Self.unreported, send, of: holder.child, why: "it was out of reach for a day")
            } else if answer == .notOwed, report.end.isFinal {
                let why =
                    mayHaveArrived ? "the answer was repeated, and may have counted before" : "the answer is dropped"
                log(
                    mayHaveArrived ? .info : .warning, "an activity has answered after its end", send, of: holder.child,
                    why: why)
            }
            return
        }
    }

    /// Calls a process with an encoded report. That wakes a sleeping process, but starts none that does not exist.
    private func tell(_ child: ChildID, of kind: ProcessKind, _ report: [UInt8]) async -> ActivityReporting.Answer {
        let frame = CallFrame(begunUntil: Clock.elapsed().advanced(by: calls.callDeadline))
        do {
            let id = ProcessID(hub: hub, child: child)
            let method = calls.sender.method(ActivityReport.method, of: kind)
            return try await calls.sender.callRemotely(id, method, report, frame, once: .activity) == [1]
                ? .taken : .notOwed
        } catch {
            if let error = error as? HubError, error.code == .nodeStopped, error.outcome == .notExecuted {
                return .notWoken
            }
            return [.unknownProcess, .wrongKind].contains((error as? HubError)?.code) ? .notOwed : .missed
        }
    }
}
