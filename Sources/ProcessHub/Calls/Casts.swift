// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Instrumentation

// Casts are one-way calls: the caller gets no reply, not even a refusal. So the node that holds a cast forwards it if
// the process has moved, and counts it if it is dropped.

extension CallDriver {
    /// Sends a one-way call. Returns once it is queued at the process or on a connection.
    ///
    /// No turn waits for a cast, so it carries no call chain and cannot re-enter a mailbox.
    func cast(_ id: ProcessID, _ method: MethodPlan, _ arguments: Arguments, _ frame: CallFrame) async throws {
        if testHooks?.callsAreRemote != true, !method.passesObjects, let instance = table.instance(id) {
            let deadline = frame.limit ?? Clock.elapsed().advanced(by: callDeadline)
            if server.pause.isOn, let refusal = await server.waitOutPause(until: deadline) {
                throw HubError(refused: refusal, "\(id).\(method.name)", outcome: .notExecuted)
            }
            if try server.admit(LocalCast(method, arguments, until: deadline), to: instance) { return }
        }
        try await sender.castRemotely(id, method, try sender.encode(arguments, for: id, method), frame)
    }
}

extension CallSender {
    /// Sends a cast to another node. During a deploy, an entity is first moved to a member that has the method, because
    /// a host cannot report that it lacks the method of a cast.
    func castRemotely(
        _ id: ProcessID, _ method: MethodPlan, _ arguments: [UInt8], _ frame: CallFrame, once: Once? = nil
    )
        async throws
    {
        if kinds.plan(of: method.kind)?.watchesTurns == true, let home, home.mayMixReleases(id.hub) {
            let end = frame.limit ?? Clock.elapsed().advanced(by: callDeadline)
            _ = try? await home.move(id, toRun: method.name, of: method.kind, by: end)
        }
        _ = try await callRemotely(id, method, arguments, frame, isCast: true, once: once)
    }
}

extension CallServer {
    /// Runs a cast on a local instance, or queues it in the mailbox.
    ///
    /// - Returns: `false` if the instance has moved or stopped.
    fileprivate func admit(_ cast: LocalCast, to instance: Instance) throws -> Bool {
        guard instance.kind.kind == cast.method.kind else { throw wrongKind(instance, cast.method) }
        guard instance.isOwned else {
            throw HubError(refused: .partitioned, "\(instance.id).\(cast.method.name)", outcome: .notExecuted)
        }
        if let refusal = penalties.refusal(by: instance) { throw refusal }
        guard instance.stateOnly == nil else { return false }
        admitDueTimers(of: instance)
        let turn = mintTurn()
        cast.arm(deadlines.add(.action { self.expire(cast, turn, of: instance) }, at: cast.deadline))
        let now = Clock.elapsed()
        let (admission, _) = instance.arrive(
            turn, from: .local(expected: .none), chain: [],
            priority: CallPriority(.begun, since: now, until: cast.deadline, place: .ofCast),
            waiter: .cast(cast), at: now)
        switch admission {
        case .run: run(cast, turn: turn, in: instance)
        case .waiting: break
        case .refuse(.stopped), .refuse(.notHere):
            disarm(cast)
            return false  // The read table decides whether the process will run again.
        case .refuse(let refusal):
            disarm(cast)
            guard case .redirect(let route) = refusal else {
                throw HubError(refused: refusal, "\(instance.id).\(cast.method.name)", outcome: .notExecuted)
            }
            sender.raise(instance.id, to: route)
            return false
        case .joined, .answer, .redirectHere: disarm(cast)  // Only wire requests get these.
        }
        return true
    }

    func run(_ cast: LocalCast, turn: TurnID, in instance: Instance) {
        instance.own(cast.handle, as: turn)
        // Detached, so the cast does not inherit task-locals from the task that ended the previous turn.
        let task = Task.detached {
            let scope = TurnScope(turn, inside: nil, limit: cast.deadline, of: instance.info, cast.method)
            do {
                if self.pause.isOn { await self.pause.untilServing() }
                guard instance.isOwned else { throw OwnershipLost() }
                if let refusal = self.penalties.refusal(by: instance) { throw refusal }
                try await CallFrame.$current.withValue(CallFrame(in: scope)) {
                    try await ServiceContext.$current.withValue(cast.context) {
                        try await self.invoke(cast, on: instance)
                    }
                }
            } catch {
                self.meters.count(.failedCast)
            }
            self.disarm(cast)
            self.endTurn(scope, of: instance, isAwaited: false)
        }
        cast.handle.runs(task)
    }

    func drop(_ cast: LocalCast) {
        disarm(cast)
        meters.count(.droppedCast)
    }

    private func expire(_ cast: LocalCast, _ turn: TurnID, of instance: Instance) {
        withdraw(turn, of: instance, .deadlinePassed)
        cast.handle.cancel()
    }

    func disarm(_ cast: LocalCast) {
        if let timer = cast.disarm() { deadlines.cancel(timer) }
    }
}

// MARK: - Forwarding

/// A cast that did not run on this node. Its sender gets no refusal, so this node has to forward it.
struct StrayCast {
    let method: MethodPlan
    let arguments: [UInt8]
    let trace: CallTrace
    let once: Once?
    let deadline: Instant

    init(_ method: MethodPlan, _ arguments: [UInt8], _ trace: CallTrace, _ once: Once? = nil, until deadline: Instant) {
        self.once = once
        self.method = method
        self.arguments = arguments
        self.trace = trace
        self.deadline = deadline
    }
}

extension CallSender {
    /// Forwards the casts of this node that were queued at an instance when it closed.
    func forward(_ casts: [LocalCast], after refusal: Refusal, at instance: Instance) {
        // The task ends after one pass. Encoding runs the user's code, which must not block the hub's driver.
        Task.detached {
            for cast in casts {
                guard let arguments = try? self.encode(cast.arguments.value, for: instance.id, cast.method) else {
                    self.meters.count(.droppedCast)
                    continue
                }
                let trace = ServiceContext.$current.withValue(cast.context) { CallTrace.current }
                self.forward(
                    StrayCast(cast.method, arguments, trace, until: cast.deadline), after: refusal, at: instance)
            }
        }
    }

    /// Forwards a cast that an instance refused, if the process continues in another one.
    func forward(_ cast: StrayCast, after refusal: Refusal, at instance: Instance) {
        switch refusal {
        case .redirect(let route): forward(cast, to: instance.id, from: route.epoch)
        case .notHere:
            // Only an instance with a higher epoch than the one that has refused may run the cast.
            let later = Stamp(time: instance.epoch.stamp.time &+ 1, incarnation: Incarnation(rawValue: 0))
            forward(cast, to: instance.id, from: Epoch(later))
        default: meters.count(.droppedCast)
        }
    }

    /// Sends a cast on to wherever its process runs now.
    ///
    /// - Parameter epoch: the lowest epoch that may run the cast. It never falls, so a cast cannot travel in circles.
    func forward(_ cast: StrayCast, to id: ProcessID, from epoch: Epoch) {
        let bytes = cast.arguments.count + Limits.forwardedCastBytes
        guard !isOver, !id.hub.isOfCopies, waitingBytes.claim(bytes) else { return meters.count(.droppedCast) }
        let machine = OutgoingCall(request: mintRequest(), deadline: cast.deadline, seen: epoch)
        let call = RemoteCall(id, cast.method, cast.arguments, .cast(cast.trace), machine: machine, once: cast.once)
        // Begin here, so that casts keep their order.
        begin(call, routing(for: call, machine), at: Clock.elapsed())
        // The task ends when the cast is sent, or at its deadline.
        Task.detached {
            if (try? await self.result(of: call)) == nil { self.meters.count(.droppedCast) }
            self.waitingBytes.release(bytes)
        }
    }
}
