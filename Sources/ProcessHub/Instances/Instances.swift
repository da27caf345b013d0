// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import Foundation
internal import HubCore
internal import Logging
internal import Synchronization

/// Creates, runs and ends a node's instances on orders from the hubs' state machines. Each order is answered once,
/// through its ``InstanceOwner``.
final class Instances: Sendable {
    struct State {
        /// The node is leaving, so no new instances are created.
        var isLeaving = false
        /// Starts in progress, from before the initializer is called until the instance is reachable.
        var starts = PendingStarts()
        var hidden = HiddenInstances()
        /// Instances that have left the read table but have not ended yet.
        var ending: [ProcessID: [Instance]] = [:]
        /// Instances that stay in the read table until their turns are over, and then end.
        var lingering: [ObjectIdentifier: Instance] = [:]

        var isSettled: Bool { isLeaving && starts.isEmpty }
    }

    /// How running turns are treated when an instance ends.
    enum Manner {
        /// Turns with their own task are cancelled immediately.
        case firm
        /// Turns are cancelled after the shutdown time. Used if a turn requested the stop or the process moves.
        case gentle
    }

    /// Why an instance ends, as reported to the process, the hub and the callers.
    struct End {
        var reason: TerminationReason
        var exit: ExitReason
        var closing: Closing
        var shutdown: Duration
        var manner = Manner.firm
        /// The part of the shutdown time that the turns have already had.
        var waited = Duration.zero
        /// The instance lost to a duplicate, which may merge its state.
        var leavesState = false
        /// The process moves without a handover.
        var savesState = false
        /// See ``StopOrder/isScoped``.
        var isScoped = false
        /// The instance was idle. The next call starts a new one with its state.
        var sleeps = false
    }

    let calls: CallDriver
    let actorSystem: HubActorSystem
    let logger: Logger
    let state = Mutex(State())
    /// Transfers large process states to and from other nodes.
    let carrier: StateCarrier
    /// Opens once the node is leaving and no start is pending.
    let settled = Latch()
    private let lastOperation = Atomic<UInt64>(0)
    /// The earliest time for the next `sched_yield`, in nanoseconds.
    private let nextYield = Atomic<Int64>(.min)

    init(calls: CallDriver, actorSystem: HubActorSystem, logger: Logger) {
        self.calls = calls
        self.actorSystem = actorSystem
        self.logger = logger
        carrier = StateCarrier(calls.deadlines)
    }

    /// The reachable instance with exactly this epoch.
    func instance(_ id: InstanceID, of owner: InstanceOwner) -> Instance? {
        calls.table.instance(owner.process(id.child)).flatMap { $0.epoch == id.epoch ? $0 : nil }
    }

    var isLeaving: Bool { state.withLock { $0.isLeaving } }

    /// Returns an id that is unique across the node, so a hub that is stopped and recreated never reuses one.
    func nextOperation() -> OperationID { OperationID(lastOperation.add(1, ordering: .relaxed).newValue) }
}

// MARK: - Starting

extension Instances {
    /// Creates instances concurrently, so a slow or throwing initializer delays no other. An instance is unreachable
    /// until its initializer has returned.
    func start(_ orders: [StartOrder], for owner: InstanceOwner) {
        var starts: [PendingStart] = []
        starts.reserveCapacity(orders.count)
        var batch = StartBatch()
        for (index, order) in orders.enumerated() {
            if index % Limits.startsAtOnce == 0 { batch = StartBatch() }
            starts.append(PendingStart(order, owner: owner, batch: batch))
        }
        guard insert(starts) else {
            for start in starts { owner.report(.failed(start.activation, .nodeLeaves)) }
            return
        }
        let queue = StartQueue(starts)
        guard let hooks = owner.hooks, hooks.preparesStarts else { return begin(queue, of: starts.count) }
        // The task ends when the hooks return or time out.
        Task.detached {
            await hooks.prepare(orders)
            self.begin(queue, of: orders.count)
        }
    }

    private func begin(_ queue: StartQueue, of count: Int) {
        for _ in 0..<min(Limits.startingTasks, (count - 1) / Limits.startsAtOnce + 1) {
            // The task ends when the queue is empty. Each start owns the task launched for it.
            Task.detached { self.work(through: queue) }
        }
    }

    /// - Returns: `false` if the node is leaving.
    func insert(_ starts: [PendingStart]) -> Bool {
        state.withLock { state in
            if !state.isLeaving { for start in starts { state.starts.insert(start) } }
            return !state.isLeaving
        }
    }

    func work(through queue: StartQueue) {
        while let slice = queue.take() {
            for start in slice { launch(start) }
            guard let first = slice.first else { continue }
            let started = first.batch.close()
            if !started.isEmpty { reportStart(of: started, to: first.owner) }
            giveWay()
        }
    }

    /// Yields the CPU. With few cores, starts would make a thread woken for a probe or a call wait a full time slice.
    /// If other programs keep the cores busy, each yield is slow, so a slow yield backs off for a second.
    private func giveWay() {
        let before = Clock.elapsed()
        guard before.nanoseconds >= nextYield.load(ordering: .relaxed) else { return }
        sched_yield()
        let after = Clock.elapsed()
        guard before.duration(to: after) > .milliseconds(10) else { return }
        nextYield.store(after.advanced(by: .seconds(1)).nanoseconds, ordering: .relaxed)
    }

    /// Creates an instance, running on this thread until the first suspension.
    private func launch(_ start: PendingStart) {
        let hooks = start.owner.hooks.flatMap { $0.altersChildren ? $0 : nil }
        let strand = calls.rig?.hand.clock.beginStrand()
        let task = ImmediateTask.begin {
            if let strand {
                await ManualClock.Strand.$current.withValue(strand) { await self.make(start, hooks) }
            } else {
                await self.make(start, hooks)
            }
            start.end()
        }
        if start.runs(task), hooks == nil { watch(start) }
    }

    /// Gives up an order whose initializer does not return in time.
    private func watch(_ start: PendingStart) {
        let due = Clock.elapsed().advanced(by: start.order.deadline)
        let timer = calls.deadlines.add(.action { self.giveUp(start) }, at: due)
        if !start.arm(timer) { calls.deadlines.cancel(timer) }
    }

    func giveUp(_ start: PendingStart, _ fault: StartFault = .timedOut) {
        let (isInTime, stop) = start.giveUp()
        guard isInTime else { return }
        leavePlace(of: start)
        start.owner.report(.failed(start.activation, fault))
        if stop != nil { start.owner.report(.ended(start.activation, .stopped)) }
    }

    /// - Parameter hooks: may alter the child first, under their own timeout. The start deadline begins afterwards.
    private func make(_ start: PendingStart, _ hooks: (any StartHooks)?) async {
        guard let plan = start.plan, let type = plan.type as? any HubProcess.Type else {
            return fail(start, .unknownKind)
        }
        guard let hooks else { return await make(type, plan, start, from: start.order.child) }
        let child = await hooks.alter(start.order.child, start.order.cause, in: start)
        watch(start)
        await make(type, plan, start, from: child)
    }

    private func make<P: HubProcess>(
        _ type: P.Type, _ plan: KindPlan, _ start: PendingStart, from child: Child
    ) async {
        if start.order.isHusk || calls.holds.vacancy(of: start.id, plan.kind) != nil {
            return await makeHusk(plan, start)
        }
        let code = ProcessCode(.initializer, of: child.id, plan.kind, owner: start.owner, on: self)
        let arguments: P.Arguments
        do {
            arguments = try ProcessCode.$current.withValue(code) {
                try calls.codec.decode(P.Arguments.self, from: child.arguments)
            }
        } catch {
            return fail(start, .undecodableArguments("\(error)".capped(bytes: Limits.shownBytes)))
        }
        let left = await recover(start, plan, arguments: child.arguments)
        if let fault = left.fault { return fail(start, StartFault(.startFailed, fault)) }
        // The process may have trapped elsewhere during the search. The next start makes a husk.
        if let hold = calls.holds.vacancy(of: start.id, plan.kind) {
            return fail(start, StartFault(hold.errorCode, hold.reason))
        }
        var facts = InstanceInfo.Facts(start.order, child)
        if let copy = left.copy { facts.activation = .restored(version: copy.state.gate.version, age: copy.age) }
        // During a move, calls go to the old instance and do not wait for this one.
        let turn = start.order.isHidden ? nil : calls.mintTurn()
        let info: InstanceInfo
        let process: P
        if let standby = left.standby, let waiting = standby.actor as? P {
            (info, process) = (standby.info, waiting)
            info.become(facts)
        } else {
            info = InstanceInfo(facts, calls.home?.environment(of: start.owner.shownHub))
            do {
                let id = ProcessID(ProcessID(hub: start.owner.shownHub, child: start.order.child.id), info: info)
                process = try await Placement.$current.withValue(Placement(id: id, type: type, of: start)) {
                    try await code.run(as: turn) { try await P(arguments, actorSystem: self.actorSystem) }
                }
            } catch {
                return fail(start, .initializerThrew(Self.text(of: error)))
            }
        }
        let instance = Instance(
            start.order, kind: plan, actor: process, info: info, owner: start.owner)
        if plan.record.isJournaled || plan.record.events != nil { _ = calls.record(of: info, plan) }
        if start.order.isHidden {
            if plan.record.isJournaled { await start.owner.records?.catchUp(instance) }
            return hide(instance, start)
        }
        if let handed = left.copy?.state ?? (left.dropsOwn ? nil : start.order.state) {
            if let failure = await give(handed, to: instance, as: turn) {
                info.update { $0.epoch = .none }  // `terminate` must not overwrite the state that it could not read.
                begin(ending: instance, End(.failed(failure), instance), isReported: false)
                return fail(start, .initializerThrew(failure))
            }
            goOn(from: handed.gate, in: instance, under: start.order.epoch, isUnbroken: left.isUnbroken)
        } else if plan.record.isJournaled {
            _ = try? await restingState(of: instance)  // The journal begins with the state that the initializer made.
        }
        if start.owner.signal.tells(start.order.role) { await tell(start.order.role, to: process, instance, as: turn) }
        guard admit(instance, start, fenced: left.fenced), start.order.role == .active else { return }
        await runBody(of: process, instance, in: start)
    }

    func fail(_ start: PendingStart, _ fault: StartFault) {
        let (fate, timer) = start.finish()
        if let timer { calls.deadlines.cancel(timer) }
        if case .givenUp = fate { return }
        let stop = start.opened()
        leavePlace(of: start)
        start.owner.report(.failed(start.activation, fault))
        if stop != nil { start.owner.report(.ended(start.activation, .stopped)) }
    }

    /// Opens or ends an instance after its initializer has returned.
    ///
    /// - Returns: whether it is open.
    func admit(_ instance: Instance, _ start: PendingStart, fenced: Fenced?) -> Bool {
        let (fate, timer) = start.finish()
        if let timer { calls.deadlines.cancel(timer) }
        switch fate {
        case .givenUp:
            begin(ending: instance, End(.failed("its initializer did not return in time"), instance), isReported: false)
            return false
        case .stopped(let order):
            reportStart(of: instance, start)
            begin(ending: instance, End(order))
            leavePlace(of: start)
            return false
        case .open: break
        }
        if state.withLock({ $0.isLeaving }) {
            begin(ending: instance, End(.shutdown, instance), isReported: false)
            start.owner.report(.failed(start.activation, .nodeLeaves))
            if start.opened() != nil { start.owner.report(.ended(start.activation, .stopped)) }
            leavePlace(of: start)
            return false
        }
        if start.order.role == .active { instance.info.record?.begin(instance, isFirst: true) }
        if instance.copies != nil {
            let order = start.order
            let activating = Activating(order.child, under: order.epoch, own: order.state)
            start.owner.copies?.began(instance, activating, fenced: fenced)
        }
        let displaced = serve(instance)
        let stop = start.opened()
        reportStart(of: instance, start)
        if let stop { begin(ending: instance, End(stop)) }
        if let displaced { begin(ending: displaced, End(.superseded, displaced)) }
        // Only now, so that a task waiting for `settled` finds the instance in the table.
        leavePlace(of: start)
        return displaced !== instance
    }

    /// Lets calls reach an instance, unless it has already asked to be stopped.
    ///
    /// - Returns: the instance that it displaced.
    func serve(_ instance: Instance) -> Instance? {
        // First, so that a stop that the first call requests keeps the second call out.
        if instance.info.begin(instance) { endAsAsked(instance) }
        if instance.isEnding {
            instance.info.end()
            return nil
        }
        // Before any call, so that a reader who comes after the first finds the process's events.
        instance.info.record?.open(instance)
        let displaced = calls.open(instance)
        // It may have begun to end before it was in the table.
        if instance.isEnding { calls.close(instance, .ended, cancellingTurns: false) }
        return displaced
    }

    private func reportStart(of instance: Instance, _ start: PendingStart) {
        let started = StartBatch.Started(activation: start.activation, instance: instance)
        if !start.batch.add(started) { reportStart(of: [started], to: start.owner) }
    }

    /// The start of an instance is reported before its end (S13): an end that came meanwhile is reported now.
    func reportStart(of started: [StartBatch.Started], to owner: InstanceOwner) {
        owner.report(.started(started.map(\.activation)))
        for started in started {
            if let exit = started.instance.startIsReported() {
                reportEnd(of: started.instance, exit)
            }
        }
    }

    func leavePlace(of start: PendingStart) {
        let isSettled = state.withLock { state in
            state.starts.remove(start)
            return state.isSettled
        }
        if isSettled { settled.open() }
    }

    /// An error's type name and description.
    static func text(of error: any Error) -> String {
        "\(TypeText(type(of: error))): \(error)".capped(bytes: Limits.shownBytes)
    }
}

// MARK: - The body

extension Instances {
    func runBody<P: HubProcess>(of process: P, _ instance: Instance, in task: any TurnTask) async {
        if instance.kind.hasNoBody { return }
        deferBodyIfHeld(of: instance)
        guard instance.beginBody(in: task) else { return }
        do {
            try await Placement.$current.withValue(Placement(in: instance)) {
                try await code(.body, of: instance).run { try await process.whenLocal { try await $0.run() } }
            }
        } catch {
            // An error from a cancelled body is not a failure.
            if !Task.isCancelled { bodyFailed(instance, error) }
        }
        if instance.endBody() { beginBody(of: instance) }
    }

    private func bodyFailed(_ instance: Instance, _ error: any Error) {
        logger.error(
            "a process failed",
            metadata: ["process": "\(Escaped("\(instance.id)"))", "error": "\(type(of: error))"])
        let text = String(describing: error).capped(bytes: Limits.shownBytes)
        begin(
            ending: instance,
            End(reason: .failed(text), exit: .failed(text), closing: .ended, shutdown: instance.shutdown))
    }
}

// MARK: - Renewing

extension Instances {
    /// Gives running instances a higher epoch, which starts a new state history.
    func renew(_ orders: [RenewOrder], for owner: InstanceOwner) {
        for order in orders {
            let id = owner.process(order.instance.child)
            if let instance = instance(order.instance, of: owner) {
                calls.renew(instance, under: order.epoch)
            } else if let ending = ending(id, order.instance.epoch) {
                ending.copies?.renewed(under: order.epoch)
                ending.gate.withLock { $0.take(order.epoch) }  // A later stop order uses the new epoch.
            }
        }
    }
}
