// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

// What happens when a turn ends: its changes are sent to the copies, its caller gets the reply, and the mailbox starts
// the next calls.

extension CallServer {
    /// The result of ending a turn. The task of a remote call does the next work itself, to save starting a task.
    struct AfterTurn {
        /// The instance lost its quorum while the turn ran.
        var wasInterrupted = false
        /// A remote call that the mailbox has admitted, and that the task must run.
        var nextCall: WireCall?
        /// A snapshot of the state that the task must take.
        var snapshot: WorkID?
    }

    struct RemoteReply {
        let call: WireCall
        let answer: Answer
        /// Whether it may reveal a change that is not saved yet, and so may have to wait for the copies.
        let dependsOnState: Bool
    }

    /// Ends every turn: of a local or remote call, a cast, `withLocal`, a timer or a send.
    ///
    /// - Parameters:
    ///   - isAwaited: whether a reply will wait for the copies.
    ///   - local: the reply to a caller on this node, if it waits for the copies.
    @discardableResult
    @inline(__always)
    func endTurn(
        _ scope: TurnScope, of instance: Instance, isAwaited: Bool, local: LocalReply? = nil,
        remote: RemoteReply? = nil
    ) -> AfterTurn {
        scope.end()

        // 1. Ask the system state whether the turn has changed it, as by setting a timer.
        let systemState = instance.info.systemState
        let systemStateEnd = systemState?.turnEnds()

        // 2. Let the mailbox count the turn, cache its reply, and admit the next calls. A turn that has changed the
        //    system state, or found an unsaved state, counts as a change even if its method only reads.
        let needsSave = instance.info.entity?.needsSave.exchange(false, ordering: .relaxed) == true
        let method = needsSave || systemStateEnd?.isChanged == true ? nil : scope.method
        let finished = instance.finish(
            scope.id, method: method, isAwaited: isAwaited, call: remote?.call, reply: remote?.answer.stored)

        // 3. Have the changes copied. The system state waits for the copies ahead of the reply, so that readers get the
        //    turn's events no later than the caller gets its result.
        if !finished.takesSnapshot { instance.copies?.copyChanges() }
        systemState?.turnEnded(systemStateEnd?.commit, in: instance)

        // 4. Reply.
        local?.turnEnded()
        if let remote { sendReply(remote, after: finished, in: instance) }

        // 5. Start what has waited for the turn.
        guard let ended = finished.next else { return AfterTurn() }
        return startWaitingWork(after: ended, in: instance, isPaused: finished.isPaused, reusingTaskOf: remote?.call)
    }

    /// Replies to a remote call, and to the resends of it that have arrived while it ran.
    @inline(__always)
    private func sendReply(_ remote: RemoteReply, after finished: Instance.Finished, in instance: Instance) {
        memory.remember(remote.call, growth: finished.addedReplyBytes, at: Clock.elapsed(), sweeping: deadlines)
        if remote.dependsOnState {
            replyOnceCopied(remote.call, remote.answer, finished.epoch)
        } else {
            answer(remote.call, remote.answer, finished.epoch)
        }
        guard let resends = finished.next?.answered else { return }
        for case .wire(let resend)? in resends.map(instance.takeWaiter) {
            replyOnceCopied(resend, remote.answer, finished.epoch)
        }
    }

    /// Starts the calls that the mailbox has admitted, and tells the instance if it was waiting for the turn to end.
    ///
    /// - Parameter isPaused: whether the instance was waiting, for example to take a snapshot or to move.
    private func startWaitingWork(
        after ended: Ended, in instance: Instance, isPaused: Bool, reusingTaskOf call: WireCall?
    ) -> AfterTurn {
        var after = AfterTurn(wasInterrupted: ended.wasInterrupted)
        after.nextCall = run(ended.starts, in: instance, exceptFirstRemote: call != nil)
        guard isPaused else { return after }
        // The closure returns `true` for an effect that this task takes over.
        instance.post(.changed) { effect in
            guard let call, case .begin(.takeState, let snapshot) = effect else { return false }
            let isTaskFree = after.nextCall == nil && after.snapshot == nil && !Task.isCancelled
            guard isTaskFree else { return false }
            instance.state.withLock { $0.inFlightWork.snapshotTaker = call }
            after.snapshot = snapshot
            return true
        }
        return after
    }
}

// MARK: - Calls that wait in a mailbox

extension CallServer {
    /// Puts the timers that are due into the mailbox. Call this just before a call enters it.
    @inline(__always)
    func admitDueTimers(of instance: Instance) {
        if let due = instance.dueTimers { instance.admit(mintTurn(), for: due) }
    }

    /// Runs the turns that a mailbox has admitted.
    ///
    /// - Returns: with `exceptFirstRemote`, the first remote call, which the caller must run.
    @discardableResult
    func run(_ turns: [Turn], in instance: Instance, exceptFirstRemote: Bool = false) -> WireCall? {
        var first: WireCall?
        for turn in turns {
            switch instance.takeWaiter(of: turn.id) {
            case .local(let continuation): continuation.resume(returning: .run)
            case .cast(let cast): run(cast, turn: turn.id, in: instance)
            case .timers(let due): instance.owner.systemStates?.fire(due, as: turn.id, in: instance)
            case .wire(let call): if exceptFirstRemote, first == nil { first = call } else { run(call) }
            case nil: break
            }
        }
        return first
    }

    /// Refuses the calls that waited in a mailbox when it closed. If the process has moved or restarts, local casts are
    /// forwarded to its next instance.
    func turnAway(_ turns: [TurnID], from instance: Instance, with refusal: Refusal) {
        var casts: [LocalCast] = []
        for waiter in turns.compactMap(instance.takeWaiter) {
            switch (waiter, refusal) {
            case (.cast(let cast), .notHere), (.cast(let cast), .redirect): casts.append(cast)
            // A retry would deadlock: a running turn waits for this call, and no new instance starts until it ends.
            case (.wire(let call), .notHere) where instance.runs(anyOf: call.chain): refuse(waiter, .stopped)
            default: refuse(waiter, refusal)
            }
        }
        casts.forEach(disarm)
        if !casts.isEmpty { sender.forward(casts, after: refusal, at: instance) }
    }

    /// Removes a call from a mailbox's queue, if it is still queued.
    ///
    /// - Returns: the turn to cancel, if it is running and no other attempt waits for it.
    @discardableResult
    func withdraw(_ turn: TurnID, _ request: RequestID? = nil, of instance: Instance, _ reason: Refusal) -> TurnID? {
        let withdrawn = instance.withdraw(turn, of: request)
        for waiter in withdrawn.refused.compactMap(instance.takeWaiter) { refuse(waiter, reason) }
        return withdrawn.cancelled
    }

    private func refuse(_ waiter: Waiter, _ refusal: Refusal) {
        switch waiter {
        case .local(let continuation): continuation.resume(returning: .refused(refusal))
        case .wire(let call): answer(call, .refusal(refusal))
        case .cast(let cast): drop(cast)
        case .timers: break
        }
    }
}
