// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Detects deadlocks between call chains: a turn of A calls B, while an unrelated turn of B calls A, and each call waits
// in the other's mailbox. While a turn keeps the calls of other turns waiting, probes follow its own calls from mailbox
// to mailbox (edge chasing). If they find a cycle, one call in it fails with `deadlock`. Probes repeat, so a lost or
// early probe does no harm.
//
// A `CycleProbe` records the path so far, and its `carrier` is the message that takes it between nodes.

extension CallDriver {
    /// Starts deadlock detection at an instance. Call this when a call made by a turn has been queued in its mailbox.
    func watchWaits(at instance: Instance) {
        watchCallBacks(of: instance)
        watchCycles(at: instance)
    }

    /// Sends probes for as long as calls wait in the instance's mailbox.
    ///
    /// - Parameter last: the turn that the calls waited for at the last poll. Most turns end before the next poll, and
    ///   then no probe is sent.
    private func watchCycles(
        at instance: Instance, after time: Duration = Limits.cycleProbes.lowerBound, last: TurnID? = nil
    ) {
        guard waits.watch(instance, for: .cycles) else { return }
        let last = last ?? instance.readMailbox { $0.awaitedTurn }
        let action: @Sendable () -> Void = {
            self.waits.unwatch(instance, for: .cycles)
            guard let turn = instance.readMailbox({ $0.awaitedTurn }) else { return }
            let range = Limits.cycleProbes
            self.watchCycles(
                at: instance, after: turn == last ? Backoff.pause(after: time, in: range) : range.lowerBound, last: turn
            )
            if turn == last {
                self.chase(CycleProbe(initiator: turn), from: [turn], as: WaitProbe(id: self.mintTurn(), stalled: []))
            }
        }
        _ = deadlines.add(.action(action), at: Clock.elapsed().advanced(by: time))
    }

    func chase(_ probe: CycleProbe, after call: WireCall, as carrier: WaitProbe) {
        chase(probe, from: pass(probe, at: call.turn, of: call.request, call.instance), as: carrier)
    }

    /// Follows everything that the given local turns wait for, and everything that those waits lead to on this node.
    func chase(_ probe: CycleProbe, from turns: [TurnID], as carrier: WaitProbe) {
        var trails = turns.map { (probe, $0) }
        while let (trail, turn) = trails.popLast() {
            for (wait, turns, since) in waits.visitAwaited(turn, by: carrier.id) {
                var probe = trail
                probe.pass(turns.map(\.place))
                trails += follow(wait, since: since, with: probe, as: carrier).map { (probe, $0) }
            }
        }
    }

    /// Follows one wait. If it is for a call to another node, the probe is sent there.
    ///
    /// - Returns: the turns of this node that the wait leads to.
    private func follow(_ wait: Waits.Wait, since: Instant, with probe: CycleProbe, as carrier: WaitProbe) -> [TurnID] {
        let isOld = since.duration(to: Clock.elapsed()) >= ProbeLimits.timeout
        switch wait {
        case .queued(let turn, let instance, _): return pass(probe, at: turn, of: nil, instance)
        case .operation(let awaited): return isOld ? follow(awaited(), with: probe, as: carrier) : []
        case .remote(let call):
            guard let node = call.machine.sentTo else {
                return isOld ? follow(unrouted: call, with: probe, as: carrier) : []
            }
            if node == name { return call.arrival.map { pass(probe, at: $0.turn, of: $0.request, $0.instance) } ?? [] }
            var carrier = carrier
            carrier.cycle = probe
            send(carrier, after: call, to: node)
            return []
        }
    }

    /// Takes the probe through a mailbox, and fails the queued call if it closes the cycle.
    ///
    /// - Returns: the turn that the call waits for, if the probe goes on.
    private func pass(_ probe: CycleProbe, at turn: TurnID, of request: RequestID?, _ instance: Instance) -> [TurnID] {
        let step = instance.pass(probe, at: turn, of: request)
        if case .follow(let next) = step { return [next] }
        guard case .fail(let failed) = step else { return [] }
        let error = HubError(.deadlock, closing: probe, at: instance.id)
        meters.count(.brokenCycle)
        for waiter in failed.compactMap(instance.takeWaiter) {
            switch waiter {
            case .local(let continuation): continuation.resume(returning: .failed(error))
            case .wire(let call): server.answer(call, .error(error))
            case .cast(let cast): server.drop(cast)  // No turn waits for a cast.
            case .timers: break
            }
        }
        return []
    }
}

extension HubError {
    init(_ code: Code, closing probe: CycleProbe, at id: ProcessID) {
        let cycle = (probe.path + ["\(id)"]).joined(separator: " -> ")
        self.init(code, "\(id): the call closes a cycle: \(cycle)", outcome: .notExecuted)
    }
}
