// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

extension CallServer {
    /// What is left to the task whose turn has ended.
    struct AfterTurn {
        /// The instance lost its quorum while the turn ran.
        var wasInterrupted = false
        /// For a call from the wire: the next such call that the gate has admitted.
        var next: WireCall?
        /// For a call from the wire: the state that its task should take, which saves a task.
        var taking: WorkID?
    }

    /// Ends every turn: of a local or remote call, a cast, `withLocal`, a timer or a send. The order is fixed: the record,
    /// the gate, the copies, the reply, the next turn.
    ///
    /// - Parameters:
    ///   - isAwaited: whether a reply will wait for the copies.
    ///   - local: the reply to a caller on this node, if it waits for the copies.
    ///   - wire: the call from the wire, its answer, and whether that is only safe once the copies have the turn.
    @discardableResult
    @inline(__always)
    func endTurn(
        _ scope: TurnScope, of instance: Instance, isAwaited: Bool, local: LocalReply? = nil,
        wire: (call: WireCall, answer: Answer, isCopied: Bool)? = nil
    ) -> AfterTurn {
        scope.end()
        let record = instance.info.record
        let noted = record?.turnEnds()
        let finished = instance.finish(
            scope.id, of: noted?.isChanged == true ? nil : scope.method, isAwaited: isAwaited, wire?.call,
            wire?.answer.stored)
        if !finished.takesSnapshot { instance.copies?.copyChanges() }
        // Before the reply, so that readers are shown the events that the reply shows.
        record?.turnEnded(noted?.commit, in: instance)
        local?.turnEnded()
        if let (call, answer, isCopied) = wire {
            memory.remember(call, growth: finished.growth, at: Clock.elapsed(), sweeping: deadlines)
            if isCopied { reply(call, answer, finished.epoch) } else { self.answer(call, answer, finished.epoch) }
            for case .wire(let retry)? in finished.next?.answered.map(instance.takeWaiter) ?? [] {
                reply(retry, answer, finished.epoch)
            }
        }
        guard let ended = finished.next else { return AfterTurn() }
        return goOn(after: ended, in: instance, isPaused: finished.isPaused, task: wire?.call)
    }

    private func goOn(after ended: Ended, in instance: Instance, isPaused: Bool, task: WireCall?) -> AfterTurn {
        var after = AfterTurn(wasInterrupted: ended.wasInterrupted)
        after.next = run(ended.starts, in: instance, keepsFirst: task != nil)
        guard isPaused else { return after }
        instance.post(.changed) { effect in
            guard let task, case .begin(.takeState, let id) = effect, after.next == nil, after.taking == nil,
                !Task.isCancelled
            else { return false }
            instance.state.withLock { $0.errands.taker = task }
            after.taking = id
            return true
        }
        return after
    }

    /// Runs the turns that a gate has admitted.
    ///
    /// - Returns: with `keepsFirst`, the first call from the wire, which the caller must run.
    @discardableResult
    func run(_ turns: [Turn], in instance: Instance, keepsFirst: Bool = false) -> WireCall? {
        var first: WireCall?
        for turn in turns {
            switch instance.takeWaiter(of: turn.id) {
            case .local(let continuation): continuation.resume(returning: .run)
            case .cast(let cast): run(cast, turn: turn.id, in: instance)
            case .wire(let call): if keepsFirst, first == nil { first = call } else { run(call) }
            case nil: break
            }
        }
        return first
    }

    /// Refuses the calls that waited at a gate when it closed. Casts follow a process that goes on.
    func turnAway(_ turns: [TurnID], from instance: Instance, with refusal: Refusal) {
        var casts: [LocalCast] = []
        for waiter in turns.compactMap(instance.takeWaiter) {
            switch (waiter, refusal) {
            case (.cast(let cast), .notHere), (.cast(let cast), .redirect): casts.append(cast)
            // The next instance waits for the turn that waits for this call.
            case (.wire(let call), .notHere) where instance.runs(anyOf: call.chain): refuse(waiter, .stopped)
            default: refuse(waiter, refusal)
            }
        }
        casts.forEach(disarm)
        if !casts.isEmpty { sender.forward(casts, after: refusal, at: instance) }
    }

    /// Removes a call from a gate's queue, if it is still queued.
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
        }
    }
}
