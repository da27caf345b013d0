// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import HubWire

// Deadlock detection in `init` and `terminate`. Such code, which starts or ends an instance, is called a *transition*.
// Calls to its process wait for it, and so do starts, stops and restarts.
//
// A *probe* is a message that follows what code waits for. The probes of `Cycles.swift` start at a mailbox and pass
// through transitions, but a cycle may contain no mailbox. So a transition that waits sends its own probes. If one
// finds a call to the transition's own process, that call fails. `carrier` takes a probe between nodes.

extension ProcessCode {
    /// Runs this code as a transition.
    ///
    /// - Parameter turn: the id that represents the transition in call chains; `nil` if nothing waits for it.
    @inline(__always)
    func run<Value>(as turn: TurnID?, _ body: () async throws -> Value) async rethrows -> Value {
        guard let turn, !owner.hub.isOfCopies else { return try await run(body) }
        let scope = TurnScope(turn, transition: self)
        defer { scope.end() }
        return try await CallFrame.$current.withValue(CallFrame(in: scope)) { try await run(body) }
    }

    /// Tells the hub which processes an initializer waits for. Its children among them would otherwise wait for it.
    func awaits(_ children: [ChildID], of hub: HubID) {
        if site.code == .starting, hub == owner.hub { owner.report(.initializerAwaits(child, children)) }
    }
}

extension NodePart {
    /// Records a wait of the current task. Pass the result to `waits.remove`.
    func note(_ wait: Waits.Wait, in scope: TurnScope) -> Waits.Ticket {
        let ticket = waits.add(wait, in: scope)
        guard let code = scope.outermost.transition else { return ticket }
        if case .remote(let call) = wait, isWaitingChild(call.id) { code.awaits([call.id.child], of: call.id.hub) }
        home?.calls.watchTransition(scope.outermost)
        return ticket
    }

    /// Whether the process has a parent and no instance.
    fileprivate func isWaitingChild(_ id: ProcessID) -> Bool {
        table[id].map { $0.route == nil || $0.isComing } == true && table.registryEntry(id)?.parent != nil
    }
}

extension CallDriver {
    /// Sends probes for as long as a transition waits.
    fileprivate func watchTransition(_ scope: TurnScope, after time: Duration = ProbeLimits.interval.lowerBound) {
        guard let code = scope.transition, waits.watch(scope, for: .cycles) else { return }
        let action: @Sendable () -> Void = {
            self.waits.unwatch(scope, for: .cycles)
            let hasAwaitedChild = self.waits.hasAwaitedChild(code.id)
            guard !scope.hasEnded, self.waits.newest(of: [scope.id]) != nil else { return }
            // An initializer that has waited for one of its children through another node may do so for the next.
            let pause = hasAwaitedChild ? .zero : Backoff.pause(after: time, in: ProbeLimits.interval)
            self.watchTransition(scope, after: max(pause, ProbeLimits.interval.lowerBound))
            var carrier = WaitProbe(id: self.mintTurn(), stalled: [])
            carrier.source = .init(hub: code.owner.hub, child: code.child, isStart: code.site.code == .starting)
            // With the lowest initiator id, the probe stops at any call that is queued in a mailbox. That mailbox sends
            // probes of its own.
            let lowest = TurnID(incarnation: Incarnation(rawValue: 0), sequence: 0)
            self.chase(CycleProbe(initiator: lowest), from: [scope.id], as: carrier)
        }
        _ = deadlines.add(.action(action), at: Clock.elapsed().advanced(by: time))
    }

    /// Follows a call that has no instance to go to.
    ///
    /// - Returns: the turns of this node that it waits for.
    func follow(unrouted call: RemoteCall, with probe: CycleProbe, as carrier: WaitProbe) -> [TurnID] {
        if call.isEnded || call.id.hub.isOfCopies || sender.failIfNoSuccessor(call) { return [] }
        guard let source = carrier.source, call.id == ProcessID(hub: source.hub, child: source.child) else {
            return follow(WaitProbe.Awaited([call.id.child], of: call.id.hub), with: probe, as: carrier)
        }
        let error = HubError(source.isStart ? .deadlock : .processStopped, closing: probe, at: call.id)
        if sender.fail(unrouted: call, with: error) { meters.count(.brokenCycle) }
        return []
    }

    /// Follows a wait for processes to start or end. The probe is broadcast for those that are not in transition here,
    /// because the registry does not say where they are.
    ///
    /// - Returns: the turns of this node that are waited for.
    func follow(_ awaited: WaitProbe.Awaited, with probe: CycleProbe, as carrier: WaitProbe) -> [TurnID] {
        reportIfAwaitedByParent(awaited, carrier)
        let local = transitions(of: awaited)
        let others = zip(awaited.children, local).filter { $1.isEmpty }.map(\.0)
        if !others.isEmpty, carrier.hops < Limits.chainTurns, let peers = switchboard?.connections,
            waits.admitsBroadcast(of: others.count * peers.count, at: Clock.elapsed())
        {
            var next = carrier
            next.cycle = probe
            next.awaited = WaitProbe.Awaited(others, of: awaited.hub)
            for peer in peers { send(next, stream: 0, over: peer) }
        }
        return local.flatMap(\.self)
    }

    /// Handles a probe that follows no call.
    func probedTransitions(by probe: WaitProbe) {
        var carrier = probe
        guard let cycle = probe.cycle, let awaited = carrier.awaited.take() else { return }
        reportIfAwaitedByParent(awaited, carrier)
        chase(cycle, from: transitions(of: awaited).flatMap(\.self), as: carrier)
    }

    /// Tells the hub if a probe from an initializer on this node has arrived at children that have yet to start.
    private func reportIfAwaitedByParent(_ awaited: WaitProbe.Awaited, _ carrier: WaitProbe) {
        guard let source = carrier.source, source.isStart, source.hub == awaited.hub else { return }
        let children = awaited.children.filter { isWaitingChild(ProcessID(hub: awaited.hub, child: $0)) }
        guard !children.isEmpty else { return }
        waits.noteAwaitedChild(by: ProcessID(hub: source.hub, child: source.child))?.awaits(children, of: awaited.hub)
    }

    /// For each child, the turns that hold up its start or end on this node.
    private func transitions(of awaited: WaitProbe.Awaited) -> [[TurnID]] {
        awaited.children.map { child in
            let id = ProcessID(hub: awaited.hub, child: child)
            return waits.transitions(of: id) + (home?.lastTurns(of: id) ?? [])
        }
    }
}
