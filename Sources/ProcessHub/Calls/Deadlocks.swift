// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import HubWire

// Resolves two kinds of deadlock: among the call-backs to one process, and between a call and an instance that is
// ending. `Cycles.swift` handles cycles between unrelated chains.

// MARK: - Among call-backs

// A busy mailbox admits a call whose chain contains its innermost turn, and queues other call-backs. While those wait,
// probes follow the calls of the blocking turn, and a call-back that closes a cycle is admitted. This is edge chasing,
// as in Chandy, Misra and Haas, "Distributed Deadlock Detection" (1983). Probes repeat, so a lost or early probe does
// no harm.

extension CallDriver {
    /// Sends probes for as long as call-backs wait in the instance's mailbox.
    ///
    /// - Parameter last: the newest wait that the previous probe followed.
    func watchCallBacks(
        of instance: Instance, after time: Duration = Limits.waitProbes.lowerBound, last: UInt64? = nil
    ) {
        guard instance.readMailbox({ $0.hasWaitingCallBacks }), waits.watch(instance, for: .callBacks) else { return }
        let action: @Sendable () -> Void = {
            self.waits.unwatch(instance, for: .callBacks)
            let newest = self.probeCallBacks(of: instance)
            let range = Limits.waitProbes
            self.watchCallBacks(
                of: instance, after: newest == last ? Backoff.pause(after: time, in: range) : range.lowerBound,
                last: newest)
        }
        _ = deadlines.add(.action(action), at: Clock.elapsed().advanced(by: time))
    }

    /// Sends one probe, starting at the turns that block the mailbox. It carries the *stalled* turns, which cannot end
    /// before the queued call-backs have run.
    ///
    /// - Returns: the number of the blocking turns' newest wait; `nil` if they wait for nothing.
    private func probeCallBacks(of instance: Instance) -> UInt64? {
        let blocking = instance.readMailbox { $0.blockingTurns }
        guard let newest = waits.newest(of: blocking) else { return nil }
        let stalled = instance.readMailbox { $0.blockingTurns == blocking ? $0.stalledTurns : [] }
        if stalled.isEmpty { return newest }
        let probe = WaitProbe(id: mintTurn(), stalled: Array(stalled.prefix(Limits.probedTurns)))
        spread(probe, Set(probe.stalled), from: blocking)
        return newest
    }

    func probed(_ call: WireCall, by probe: WaitProbe) {
        if let cycle = probe.cycle { return chase(cycle, after: call, as: probe) }
        let stalled = Set(probe.stalled)
        spread(probe, stalled, from: reach(call, stalled))
    }

    /// Follows the calls that `turns` wait for, and forwards the probe along those that went to other nodes.
    private func spread(_ probe: WaitProbe, _ stalled: Set<TurnID>, from turns: [TurnID]) {
        var turns = turns
        while let turn = turns.popLast() {
            for wait in waits.visit(turn, by: probe.id) {
                switch wait {
                case .queued(let queued, let instance, let caller):
                    turns += reach(queued, of: nil, from: caller, at: instance, stalled)
                case .remote(let call):
                    guard let node = call.machine.sentTo else { continue }
                    if node != name { send(probe, after: call, to: node) }
                    if node == name, let arrival = call.arrival { turns += reach(arrival, stalled) }
                case .operation: break
                }
            }
        }
    }

    private func reach(_ call: WireCall, _ stalled: Set<TurnID>) -> [TurnID] {
        guard let caller = call.chain.last else { return [] }
        return reach(call.turn, of: call.request, from: caller, at: call.instance, stalled)
    }

    /// Takes the probe to a call in a mailbox, and starts the call if it is deadlocked.
    ///
    /// - Returns: the turns that the call waits for; none if it has now started.
    private func reach(
        _ turn: TurnID, of request: RequestID?, from caller: TurnID, at instance: Instance, _ stalled: Set<TurnID>
    ) -> [TurnID] {
        switch instance.probe(turn, of: request, from: caller, stalling: stalled) {
        case .waits(let turns): return turns
        case .started(let turn): server.run([turn], in: instance)
        }
        return []
    }

    func send(_ probe: WaitProbe, after call: RemoteCall, to node: NodeName) {
        guard probe.hops < Limits.chainTurns, let stream = call.stream,
            let connection = switchboard?.connection(to: node)
        else { return }
        send(probe, stream: stream, over: connection)
    }

    func send(_ probe: WaitProbe, stream: UInt64, over connection: PeerConnection) {
        var next = probe
        next.hops += 1
        connection.send(.calls) { writer, _ in (try? writer.frame(.waitProbe, stream: stream, next)) != nil }
    }
}

// MARK: - With an ending instance

// An ending instance takes no calls, and its successor starts only after it has ended. So if its last turns or its
// `terminate` wait for a call to the same process, that call must fail instead of waiting for the successor.

extension CallSender {
    /// Whether the process's next instance cannot start before the calls of this chain have ended.
    func failIfAwaitingRoute(of id: ProcessID, _ chain: [TurnID]) -> Bool {
        guard !chain.isEmpty, let home else { return false }
        let search = mintTurn()
        var turns = home.lastTurns(of: id)
        while let turn = turns.popLast() {
            if chain.contains(turn) { return true }
            for case .remote(let call) in waits.visit(turn, by: search) { turns += home.lastTurns(of: call.id) }
        }
        return false
    }

    /// Fails a call that its process has refused, if this node is leaving and no member takes the process over. The
    /// registry shows the old host until `terminate` has returned there.
    func failIfNoSuccessor(_ call: RemoteCall) -> Bool {
        guard table[call.id]?.isComing == false, home?.hasNoSuccessor(call.id) == true else { return false }
        return fail(unrouted: call, with: nobodyTakes(call))
    }

    func nobodyTakes(_ call: RemoteCall) -> HubError {
        HubError(.nodeStopped, "\(call.place): \(name) leaves, and no member takes the process", outcome: .notExecuted)
    }

    /// Fails a call that is waiting for a route to its process.
    ///
    /// - Returns: `false` if the call is not waiting for a route.
    func fail(unrouted call: RemoteCall, with error: HubError) -> Bool {
        guard case .fail(_, let outcome, _) = call.tell({ $0.failIfAwaitingRoute() }) else { return false }
        var error = error
        error.outcome = outcome
        end(call, .failure(error))
        return true
    }

    /// Polls a call that waits for a process's next instance. The call fails if it keeps that instance from starting,
    /// or if no node will start one.
    func watchSuccessor(for call: RemoteCall) {
        let action: @Sendable () -> Void = {
            if !self.failIfNoSuccessor(call), self.failIfAwaitingRoute(of: call.id, call.chain) {
                self.perform(call.tell { $0.failIfAwaitingRoute() }, for: call)
            }
            if !call.isEnded { self.watchSuccessor(for: call) }
        }
        _ = deadlines.add(.action(action), at: Clock.elapsed().advanced(by: Limits.endingTimeout))
    }

    /// Answers a call from the wire that found no instance. If the call keeps the next instance from starting, the
    /// answer is `stopped`, so that the caller does not retry.
    func turnAway(_ id: ProcessID, _ chain: [TurnID], with answer: Answer, send: @escaping @Sendable (Answer) -> Void) {
        guard case .failure(.refusal, _) = answer, failIfAwaitingRoute(of: id, chain) else { return send(answer) }
        _ = deadlines.add(
            .action { send(self.failIfAwaitingRoute(of: id, chain) ? .refusal(.stopped) : answer) },
            at: Clock.elapsed().advanced(by: Limits.endingTimeout))
    }
}
