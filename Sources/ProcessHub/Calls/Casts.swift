// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Instrumentation
internal import Synchronization

extension CallDriver {
    /// Sends a one-way call. Returns once it is queued at the process or on a connection.
    ///
    /// No turn waits for a cast, so it carries no call chain and cannot re-enter a gate.
    func cast(_ id: ProcessID, _ method: MethodPlan, _ arguments: Arguments, _ frame: CallFrame) async throws {
        if let instance = table.instance(id) {
            let deadline = frame.limit ?? Clock.elapsed().advanced(by: callDeadline)
            if pause.isOn, let refusal = await heldBack(until: deadline) {
                throw HubError(refused: refusal, "\(id).\(method.name)", outcome: .notExecuted)
            }
            if try admit(LocalCast(method, arguments, until: deadline), to: instance) { return }
        }
        _ = try await callRemotely(id, method, try encode(arguments, for: id, method), frame, isCast: true)
    }

    /// - Returns: `false` if the instance has moved or stopped.
    private func admit(_ cast: LocalCast, to instance: Instance) throws -> Bool {
        guard instance.kind.kind == cast.method.kind else { throw wrongKind(instance, cast.method) }
        guard instance.isOwned else {
            throw HubError(refused: .partitioned, "\(instance.id).\(cast.method.name)", outcome: .notExecuted)
        }
        let turn = mintTurn()
        cast.arm(deadlines.add(.action { self.expire(cast, turn, of: instance) }, at: cast.deadline))
        let admission = instance.gate.withLock {
            $0.arrive(
                turn, from: .local(hint: .none), chain: [], deadline: cast.deadline, waiter: .cast(cast),
                at: Clock.elapsed())
        }
        switch admission {
        case .run: run(cast, turn: turn, in: instance)
        case .waiting: break
        case .refuse(.stopped):
            disarm(cast)
            return false  // The read table decides whether the process will run again.
        case .refuse(let refusal):
            disarm(cast)
            guard case .redirect(let route) = refusal else {
                throw HubError(refused: refusal, "\(instance.id).\(cast.method.name)", outcome: .notExecuted)
            }
            raise(instance.id, to: route)
            return false
        case .joined, .answer, .redirectHere: disarm(cast)  // Only wire requests get these.
        }
        return true
    }

    func run(_ cast: LocalCast, turn: TurnID, in instance: Instance) {
        instance.own(cast.handle, as: turn)
        // Detached, so the cast does not inherit task-locals from the task that ended the previous turn.
        let task = Task.detached {
            let scope = TurnScope(turn, inside: nil, limit: cast.deadline)
            do {
                if self.pause.isOn { await self.pause.untilServing() }
                guard instance.isOwned else { throw OwnershipLost() }
                try await CallFrame.$current.withValue(CallFrame(in: scope)) {
                    try await ServiceContext.$current.withValue(cast.context) {
                        try await cast.method.callForNobody(on: instance.actor, cast.arguments.value)
                    }
                }
            } catch {
                self.meters.count(.failedCast)
            }
            scope.end()
            self.disarm(cast)
            instance.disown(turn)
            self.finish(turn, of: instance)
        }
        cast.handle.runs(task)
    }

    /// Discards a cast that the gate refused.
    func drop(_ cast: LocalCast) {
        disarm(cast)
        meters.count(.droppedCast)
    }

    private func expire(_ cast: LocalCast, _ turn: TurnID, of instance: Instance) {
        withdraw(turn, of: instance, .deadlinePassed)
        cast.handle.cancel()
    }

    private func disarm(_ cast: LocalCast) {
        if let timer = cast.disarm() { deadlines.cancel(timer) }
    }
}
