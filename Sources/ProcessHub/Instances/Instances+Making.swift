// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import Foundation
internal import HubCore
internal import HubWire
internal import Logging
internal import Synchronization

// Starts instances, as their hub orders. Each start passes admission if it is a wake, runs the hooks, recovers the
// saved state if it needs one, runs the initializer, and gives the state to the new actor. The result is posted to the
// `Instance`.
//
// A state-only instance is made after a trap, or to finish a stop. The *body* is the process's `run()`.
// A penalty is a back-off or quarantine after a trap, and a revert restarts a process from its last saved state.
// Standbys run under a hub id of their own, for which `isOfCopies` is true.
extension Instances {
    /// Creates instances concurrently, so a slow or throwing initializer delays no other.
    func start(_ orders: [StartOrder], for owner: InstanceOwner) {
        guard let queue = queue(orders, for: owner) else { return }
        guard let hooks = owner.hooks, hooks.preparesStarts else { return begin(queue) }
        // The task ends when the hooks return or time out.
        Task.detached {
            await hooks.prepare(orders.filter { !$0.finishesStop })
            self.begin(queue)
        }
    }

    /// Creates an ``Instance`` for each order and records it as starting. Returns `nil` if the node is leaving.
    func queue(_ orders: [StartOrder], for owner: InstanceOwner) -> StartQueue? {
        var starts: [StartBatch.Start] = []
        starts.reserveCapacity(orders.count)
        for order in orders {
            guard let plan = owner.plan(of: order.child.kind) else {
                owner.report(.failed(order.instance, .unknownKind))
                continue
            }
            starts.append((order, Instance(order, kind: plan, owner: owner, standIn: standIn)))
        }
        let isLeaving = state.withLock { state in
            for index in starts.indices where !state.isLeaving {
                starts[index].instance.startIndex.store(Int32(state.starts.count), ordering: .relaxed)
                state.starts.append(starts[index].instance)
            }
            return state.isLeaving
        }
        guard isLeaving else { return StartQueue(starts) }
        for start in starts { start.instance.post(.startFailed(.nodeLeaves)) }
        return nil
    }

    private func begin(_ queue: StartQueue) {
        for _ in 0..<min(Limits.startingTasks, (queue.starts.count - 1) / Limits.startsAtOnce + 1) {
            // The task ends when the queue is empty. Each instance owns the task launched for it.
            Task.detached { self.work(through: queue) }
        }
    }

    func work(through queue: StartQueue) {
        while let slice = queue.take() {
            let batch = StartBatch()
            for (order, instance) in slice { launch(instance, order, in: batch) }
            batch.close()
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

    /// Makes an instance and then runs its body, on this thread until the first suspension.
    private func launch(_ instance: Instance, _ order: StartOrder, in batch: StartBatch) {
        let hooks = instance.owner.hooks.flatMap {
            $0.altersChildren && !order.child.kind.isSystem && !order.finishesStop ? $0 : nil
        }
        let strand = calls.testHooks?.hand.clock.beginStrand()
        let handle = TurnHandle()
        instance.state.withLock { $0.task = handle }
        let task = ImmediateTask.begin {
            guard let strand else { return await self.start(instance, order, hooks, batch) }
            await ManualClock.Strand.$current.withValue(strand) { await self.start(instance, order, hooks, batch) }
        }
        guard instance.state.withLock({ $0.task != nil }) else { return }
        handle.runs(task)
        if hooks == nil { instance.post(.initializing(within: order.deadline)) }
    }

    /// Performs one start, from admission to the end of `run()`.
    ///
    /// - Parameter hooks: may alter the child first, under their own timeout. The start deadline begins afterwards.
    private func start(_ instance: Instance, _ order: StartOrder, _ hooks: (any StartHooks)?, _ batch: StartBatch) async
    {
        guard let type = instance.kind.type as? any HubProcess.Type else {
            return instance.post(.startFailed(.unknownKind))
        }
        if order.finishesStop { return instance.post(await makeToStop(instance, order)) }
        if let priority = order.priority {
            switch await calls.admissions.wait(priority, in: .wakes, storeWait: instance.storeWait, at: Clock.elapsed())
            {
            case nil, .passed: break
            case .dropped, .cancelled: return instance.post(.startFailed(StartFault(.processor)))
            case .refused(let bottleneck): return instance.post(.startFailed(StartFault(bottleneck)))
            }
        }
        let child = await hooks?.alter(order.child, order.cause, in: instance) ?? order.child
        if hooks != nil { instance.post(.initializing(within: order.deadline)) }
        let isStateOnly = order.isStateOnly || penalties.penaltyOnInstances(of: instance.id, instance.kind.kind) != nil
        let result = isStateOnly ? await makeStateOnly(instance, order) : await make(type, instance, order, from: child)
        var runsBody = false
        // Take over two effects: report the start with its batch, and run the body in this task instead of a new one.
        instance.post(result) { effect in
            if case .reportStart = effect { return !order.isHidden && batch.add((order.instance, instance)) }
            guard case .startBody = effect, instance.state.withLock({ $0.task != nil }) else { return false }
            runsBody = true
            return true
        }
        if isStateOnly { replaceIfPenaltyEnded(instance) }
        if runsBody { await runBody(of: instance) }
    }

    /// Decodes the arguments, recovers the state, runs the initializer and gives the actor its state.
    ///
    /// - Returns: the event that tells the instance how that went.
    private func make<P: HubProcess>(_ type: P.Type, _ instance: Instance, _ order: StartOrder, from child: Child) async
        -> InstanceEvent
    {
        let plan = instance.kind
        let owner = instance.owner
        let code = code(.initializer, of: instance)
        if plan.entity != nil, let fault = owner.copies?.refusal(toWake: order) { return .startFailed(fault) }
        let arguments: P.Arguments
        do {
            arguments = try ProcessCode.$current.withValue(code) {
                try calls.codec.decode(P.Arguments.self, from: child.arguments)
            }
        } catch {
            if order.speculation != nil { return .startFailed(.wrongSpeculation) }
            return .startFailed(.undecodableArguments("\(error)".capped(bytes: Limits.shownBytes)))
        }
        var start = order.state == nil ? nil : StartingState(order)
        var standby = nil as Instance?
        if order.recovers, let fault = await recover(instance, order, child.arguments, into: &start, &standby) {
            return .startFailed(fault)
        }
        if let start, start.isStopped { return makeStateOnly(instance, order, from: start) }
        if order.speculation == .exact { owner.report(.confirmed(order.instance)) }
        // The process may have trapped elsewhere while its state was recovered. The next start makes a state-only
        // instance.
        if let penalty = penalties.penaltyOnInstances(of: instance.id, plan.kind) {
            return .startFailed(StartFault(penalty.errorCode, penalty.reason))
        }
        // During a move, calls go to the old instance and do not wait for this one.
        let turn = order.isHidden ? nil : calls.mintTurn()
        var process = standby?.actor as? P
        let info =
            process?.id.info
            ?? InstanceInfo(plan.kind.isSystem ? nil : calls.home?.environment(of: owner.visibleHub), of: plan)
        info.belong(to: instance, order, as: child, start?.activation ?? order.activation)
        if process == nil {
            do { process = try await initialize(type, arguments, for: instance, info, as: child, in: turn) } catch {
                info.release(instance)
                return .startFailed(.initializerThrew(Self.text(of: error)))
            }
        }
        if let process { instance.replacePlaceholder(process, info) }
        // An entity that expires needs a system state for its timer. A speculative start is followed by a call or a
        // timer, which creates one. Any other start may never get a call, so create it here.
        let expires = plan.entity?.expiry != nil && order.speculation == nil
        if plan.systemState.isJournaled || plan.systemState.events != nil || expires {
            _ = calls.server.systemState(of: info, plan)
        }
        if order.isHidden {
            if plan.systemState.isJournaled { await owner.systemStates?.catchUp(instance) }
            return .made(nil)
        }
        return await load(start, into: instance, info, order, in: turn)
    }

    /// Runs the process's initializer, and notes an entity's initial state.
    private func initialize<P: HubProcess>(
        _ type: P.Type, _ arguments: P.Arguments, for instance: Instance, _ info: InstanceInfo, as child: Child,
        in turn: TurnID?
    ) async throws -> P {
        let code = code(.initializer, of: instance)
        let id = ProcessID(ProcessID(hub: instance.owner.visibleHub, child: instance.child), info: info)
        let process = try await Placement.$current.withValue(Placement(id: id, type: type, of: instance)) {
            try await code.run(as: turn) { try await P(arguments, actorSystem: self.actorSystem) }
        }
        guard let entity = instance.kind.entity else { return process }
        await entity.made(process)
        if instance.copies?.hasState == true, !instance.kind.kind.isSystem {
            await code.run { await compareInitialState(of: process, as: child, in: instance) }
        }
        return process
    }

    /// Gives a new actor its state and its role, which is the last step before it takes calls.
    private func load(
        _ start: StartingState?, into instance: Instance, _ info: InstanceInfo, _ order: StartOrder, in turn: TurnID?
    ) async -> InstanceEvent {
        if start?.followsStop == true {
            do { try await info.followEarlierHistory(of: instance.child) } catch {
                return .startFailed(StartFault(.startFailed, Self.text(of: error)))
            }
        }
        if start?.state == nil, let failure = await refusal(ofNew: instance, info) { return .stateRefused(failure) }
        if let state = start?.state {
            if let failure = await give(state, to: instance, as: turn) {
                logRefusedState(
                    failure, of: instance, isRetried: order.cause == .restart && !order.isFresh && !order.isForUpdate)
                return .stateRefused(failure)
            }
        } else if instance.kind.systemState.isJournaled {
            _ = await takeState(of: instance)  // The journal begins with the state that the initializer made.
        }
        if order.cause == .restart { await resumeAfterRevert(instance) }
        if instance.owner.signal != nil { await tell(order.role, to: instance, as: turn) }
        return .made(start)
    }

    /// Returns why an entity may not start empty: its type may have been renamed. The start's deadline ends the wait.
    private func refusal(ofNew instance: Instance, _ info: InstanceInfo) async -> String? {
        guard let kind = instance.kind.entity?.kind, let why = await info.environment?.releases.checkedRefusal(of: kind)
        else { return nil }
        if Task.isCancelled { return why }
        let failure = UnreadableState(of: kind, HubError(.invalidConfiguration, why, outcome: .notExecuted)).description
        calls.observatory.note(unreadable: ProcessID(hub: instance.owner.visibleHub, child: instance.child), failure)
        return failure
    }

    /// Has a new entity saved before its first answer, if the initial states of its kind vary. To find that out at once,
    /// the node makes the kind's first entity twice.
    private func compareInitialState<P: HubProcess>(of process: P, as child: Child, in instance: Instance) async {
        let (plan, states) = (instance.kind, instance.kind.initialStates)
        func note(_ actor: any DistributedActor) async {
            if !states.vary, let state = await plan.handover?.comparable(actor, calls.stateCodec) { states.note(state) }
        }
        if states.first.withLock({ $0 == nil }),
            let twin = try? await makeUnattached(P.self, plan, from: child, in: instance.owner.visibleHub)
        {
            await note(twin.actor)
        }
        await note(process)
        if states.vary { process.id.info?.entity?.needsSave.store(true, ordering: .relaxed) }
    }

    /// Makes a state-only instance, or fails the start if none was ordered or it would have no state.
    private func makeStateOnly(_ instance: Instance, _ order: StartOrder) async -> InstanceEvent {
        let isStandby = instance.owner.hub.isOfCopies
        let refusal = penalties.refusal(ofStateOnly: instance.id, instance.kind.kind)
        let refused = InstanceEvent.startFailed(StartFault(refusal.code, refusal.message))
        guard order.isStateOnly || isStandby else { return refused }
        var start = StartingState(order) as StartingState?
        var standby = nil as Instance?
        if order.recovers, let fault = await recover(instance, order, order.child.arguments, into: &start, &standby) {
            return .startFailed(fault)
        }
        if order.isHidden || isStandby { return makeStateOnly(instance, order, from: nil) }
        return start?.state == nil && start?.isStopped != true ? refused : makeStateOnly(instance, order, from: start)
    }

    private func makeStateOnly(_ instance: Instance, _ order: StartOrder, from start: StartingState?) -> InstanceEvent {
        instance.replacePlaceholder(StateOnly(start?.state, of: start?.storedKind), order)
        return .made(start)
    }

    /// Makes a state-only instance for a stop. A damaged state must not keep a process from being stopped.
    private func makeToStop(_ instance: Instance, _ order: StartOrder) async -> InstanceEvent {
        var start = StartingState(order) as StartingState?
        var standby = nil as Instance?
        if let fault = await recover(instance, order, order.child.arguments, into: &start, &standby) {
            guard await instance.owner.systemStates?.isDamaged(instance.child) == true else {
                return .startFailed(fault)
            }
            logDroppedState(of: instance, "\(fault)")
        }
        return makeStateOnly(instance, order, from: start)
    }

    /// Logs a state that cannot be decoded or applied, where no caller may see the error: a timer has caused the wake,
    /// or the hub starts the process again without that state.
    private func logRefusedState(_ failure: String, of instance: Instance, isRetried: Bool) {
        guard isRetried || failure.hasPrefix(StartFault.unreadablePrefix),
            instance.kind.logsUnreadable(at: Clock.elapsed())
        else { return }
        logger.error(
            isRetried
                ? "a process cannot start from its last state, and tries the last saved one" : "a process cannot start",
            metadata: ["process": "\(Escaped("\(instance.id)"))", "why": "\(failure.escaped)"])
    }

    private func logDroppedState(of instance: Instance, _ why: String) {
        logger.error(
            "a stop discards a state that cannot be decoded, with any sends in it",
            metadata: ["process": "\(Escaped("\(instance.id)"))", "why": "\(Escaped(why))"])
    }

    /// Finds the state and the standby for an instance whose predecessor was lost, failed or went to sleep.
    ///
    /// - Parameter arguments: the child's arguments after the hooks.
    /// - Returns: the reason if the start must fail.
    private func recover(
        _ instance: Instance, _ order: StartOrder, _ arguments: [UInt8], into start: inout StartingState?,
        _ standby: inout Instance?
    ) async -> StartFault? {
        guard let copies = instance.owner.copies else { return nil }
        var found = StartingState(order)
        var child = order.child
        let mayHaveState = copies.mayHaveState(instance.kind)
        instance.awaitsState.store(mayHaveState, ordering: .relaxed)
        let recovery = mayHaveState ? await copies.recover(found.activating(child)) : nil
        // The start's deadline cancels this task before it reports the failure.
        if !Task.isCancelled { instance.awaitsState.store(false, ordering: .relaxed) }
        if let fault = order.refutation(by: recovery) { return fault }
        if let recovery, let (why, epoch) = found.take(recovery) {
            if let epoch { instance.owner.report(.outdated(order.instance, by: epoch)) }
            return StartFault(.startFailed, why)
        }
        if !found.lookForStop(order) { logDroppedState(of: instance, "its record is unknown") }
        start = found
        child.arguments = arguments
        if found.isStopped { return nil }
        let isWanted = order.state == nil && (found.state != nil || !mayHaveState)
        standby = await copies.promoteStandby(of: child, isWanted: isWanted)
        return nil
    }
}
