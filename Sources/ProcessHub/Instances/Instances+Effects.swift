// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import Logging
internal import Synchronization

// Performs the effects that an instance's state machine, `InstanceState`, returns. Effects never block, and never run a
// process's code on the calling thread: such work gets a task, which reports back with an event.
//
// The *body* is the process's `run()`. An instance is *unreachable* for calls while it is ending or is the unfinished
// target of a move.
extension Instances: InstanceHost {
    var penalties: PenaltyBoard { calls.penalties }

    func perform(_ effect: InstanceEffect, for instance: Instance) {
        switch effect {
        case .report(.failed(let id, .timedOut)) where instance.awaitsState.load(ordering: .relaxed):
            let why = "its saved state did not arrive in time: the store or a replica does not answer"
            instance.owner.report(.failed(id, StartFault(.startFailed, why)))
        case .report(let report): instance.owner.report(report)
        case .reportStart: StartBatch.report([(instance.activation, instance)])
        case .setTimer(let due): setTimer(of: instance, to: due)
        case .warn(let warning): log(warning, of: instance)
        case .hide: refile(instance, isUnreachable: true)
        case .enter(let start): enter(instance, from: start)
        case .publish: publish(instance)
        case .withdraw(let end, let isAwaited):
            if isAwaited { instance.state.withLock { $0.inFlightWork.lastTurn = calls.mintTurn() } }
            refile(instance, isUnreachable: true)
            if end.leavesState { instance.copies?.lostConflict() }
            calls.server.close(instance, successor: end.successor)
        case .leave(let remains): leave(remains, of: instance)
        case .forget:
            calls.server.stopWatchingForChanges(of: instance)
            instance.noteMove(within: nil)
            refile(instance, isUnreachable: false)
            if instance.phase == .ended { instance.info.release(instance) }
        case .runTurns(let turns): calls.server.run(turns, in: instance)
        case .refuse(let turns, let refusal): calls.server.turnAway(turns, from: instance, with: refusal)
        case .cancelTurns(let turns): turns.forEach(instance.cancel)
        case .startBody: startBody(of: instance)
        case .cancelBody: instance.state.withLock { $0.task }?.cancel()
        case .releaseOwnStop:
            for tell in instance.state.withLock({ exchange(&$0.inFlightWork.ownStops, with: []) }) { tell() }
        case .holdReports(let areHeld): instance.info.systemState?.change { $0.scheduler.holdReports(areHeld) }
        case .postponeStop: instance.info.requestStop(always: true)
        case .renewed(let epoch):
            instance.copies?.renewed(under: epoch)
            if !instance.isEnding {
                calls.sender.raise(instance.id, to: Route(node: calls.name, epoch: epoch), isComing: false)
            }
        case .suspended: instance.copies?.suspended()
        case .changedOutsideTurn: instance.copies?.changedOutsideTurn()
        case .snapshot(.success, nil) where instance.hasBodyThrown.load(ordering: .relaxed): instance.copies?.took(nil)
        case .snapshot(let result, nil): instance.owner.copies?.took(result, of: instance)
        case .snapshot(let result, let reader?):
            instance.state.withLock { $0.inFlightWork.readers.removeValue(forKey: reader) }?.fulfill(result)
        case .stopping: instance.copies?.stopping()
        case .failing: instance.copies?.failing()
        case .copyLast(let state): instance.copies?.took(state, isLast: true)
        case .begin(.awaitCopies, let id): awaitCopies(id, of: instance)
        case .begin(let work, let id):
            // Detached, so it inherits no deadline, call chain or priority. The instance keeps its time limit.
            let handle = TurnHandle()
            instance.state.withLock { $0.inFlightWork.snapshotTaker = handle }
            handle.runs(Task.detached { await self.perform(work, id, for: instance) })
        case .cancelTaking: instance.state.withLock { $0.inFlightWork.snapshotTaker.take() }?.cancel()
        }
    }

    private func setTimer(of instance: Instance, to due: Instant?) {
        let timer = due.map {
            calls.deadlines.add(
                .action { instance.post(.timePassed(callersWait: instance.copies?.callersWait ?? .zero)) }, at: $0)
        }
        if let old = instance.state.withLock({ exchange(&$0.inFlightWork.timer, with: timer) }) {
            calls.deadlines.cancel(old)
        }
    }

    /// Connects a newly made instance to the reply cache, its system state and its copies, before it takes calls.
    private func enter(_ instance: Instance, from start: StartingState?) {
        if let start { instance.info.update { $0.activation = start.activation } }
        if let mailbox = start?.state?.mailbox {
            calls.server.memory.adopt(mailbox, of: instance, at: Clock.elapsed(), sweeping: calls.deadlines)
        }
        if instance.role == .active { instance.info.systemState?.begin(instance, isFirst: true) }
        guard let child = instance.copies?.child else { return }
        let activating = start?.activating(child) ?? Activating(child, under: instance.epoch)
        instance.owner.copies?.began(instance, activating, fenced: start?.fenced)
    }

    /// Lets calls reach the instance. If two instances of the process meet, the one with the lower epoch is stopped.
    private func publish(_ instance: Instance) {
        instance.state.withLock { $0.isPublished = true }
        // Open the system state before any call, so that a reader who subscribes after the first call finds its events.
        instance.info.systemState?.open(instance)
        let displaced = calls.server.open(instance)
        if displaced !== instance { refile(instance, isUnreachable: false) }
        displaced?.post(.replaced(.stopped))
    }

    /// Tells the system state and the copies that the instance has ended.
    private func leave(_ remains: InstanceEnd.Remains, of instance: Instance) {
        // Tell the copies last: that releases the waiting replies, and the system state must have ended by then.
        defer { instance.owner.copies?.ended(instance, remains) }
        guard let (isStopped, sends) = remains.systemState else { return }
        if remains.sleeps, let systemState = instance.info.systemState {
            instance.owner.systemStates?.slept(systemState, of: instance.child)
        }
        instance.info.systemState?.end(instance, isStopped: isStopped, sends: calls.hasCrashed ? .stay : sends)
    }

    /// Delivers the sends in a state that no instance will get.
    func deliverSends(in state: HandedState, of child: ChildID, _ kind: ProcessKind, for owner: InstanceOwner) {
        guard state.isFramed, !calls.hasCrashed, let delegate = owner.systemStates,
            let contents = try? FramedStateContents(state)
        else { return }
        let systemState = calls.server.systemState(of: InstanceInfo(), calls.kinds.plan(of: kind))
        systemState.adopt(state, contents, hasSecrets: false)
        systemState.orphan(of: owner.process(child), delegate)
    }

    private func startBody(of instance: Instance) {
        let strand = calls.testHooks?.hand.clock.beginStrand()
        let handle = TurnHandle()
        instance.state.withLock { $0.task = handle }
        // The instance owns the task, which ends with the body.
        handle.runs(
            Task.detached { await ManualClock.Strand.$current.withValue(strand) { await self.runBody(of: instance) } })
    }

    private func log(_ warning: InstanceEffect.Warning, of instance: Instance) {
        let (level, text, key, detail): (Logger.Level, Logger.Message, String, String) =
            switch warning {
            case .abandoned(let rest):
                (.warning, "a process did not stop in time and was abandoned", "unfinished", rest)
            case .stopNotSaved:
                (.warning, "a stop could not be saved with a process's last state", "drops", "what no snapshot has")
            case .lastStateLost(let why):
                (.error, "a process has ended, and its changes since the last snapshot are lost", "why", why)
            case .pendingMessagesNotPassedOn(let why):
                (.warning, "a stop waits until what its process owes is saved", "why", why)
            case .notMerged(let why):
                (.error, "could not merge two instances of a process: the state of one is lost", "error", why)
            case .notHandedOver(let why):
                (.error, "a process could not restore the handover state; the old instance keeps running", "error", why)
            }
        logger.log(
            level: level, text, metadata: ["process": "\(Escaped("\(instance.id)"))", key: "\(Escaped(detail))"])
    }
}
