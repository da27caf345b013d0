// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import Logging
internal import Synchronization

// Ending instances: running turns finish, the last state is copied, and `terminate` is called.

extension Instances.End {
    init(_ order: StopOrder) {
        shutdown = order.shutdown
        exit = .stopped
        leavesState = order.leavesState
        savesState = order.savesState
        isScoped = order.isScoped
        switch order.cause {
        case .stopped: (reason, closing) = (.stopped, .stopped)
        case .shutdown: (reason, closing) = (.shutdown, .ended)
        case .superseded(let route):
            (reason, closing) = (.superseded, route.map(Closing.superseded) ?? .ended)
            manner = .gentle  // Let the running calls finish.
        }
    }

    /// An end that the hub did not order.
    init(_ reason: TerminationReason, _ instance: Instance) {
        self.init(reason: reason, exit: .stopped, closing: .ended, shutdown: instance.shutdown)
    }
}

extension Instances {
    /// Ends instances concurrently. An instance that is still initializing ends when its initializer returns.
    func stop(_ orders: [StopOrder], for owner: InstanceOwner) {
        for order in orders {
            let id = owner.process(order.instance.child)
            if let instance = instance(order.instance, of: owner) {
                stop(instance, order)
            } else if let start = state.withLock({ $0.starts.find(id, order.instance.epoch) }), start.stop(order) {
                continue
            } else if let instance = instance(order.instance, of: owner) {
                stop(instance, order)  // It was opened between the two lookups.
            } else if discard(order, for: owner) {
                continue
            } else if let ending = ending(id, order.instance.epoch) {
                for tell in ending.takeOwnStopWaiters() { tell() }
            } else {
                owner.report(.ended(order.instance, .stopped))
            }
        }
    }

    /// An instance whose own code awaits the stop ends after that code returns.
    private func stop(_ instance: Instance, _ order: StopOrder) {
        let isAsked = order.cause == .stopped || order.cause == .superseded(nil)
        let ownStopWaiters = isAsked ? instance.takeOwnStopWaiters() : []
        var end = End(order)
        // No redirect yet: a node that knew the next epoch would reject this instance's last state.
        if end.savesState, instance.copies?.hasState == true { end.closing = .ended }
        if end.savesState { return endAfterTurns(instance, end) }
        let isAwaited =
            !order.chain.isEmpty && instance.gate.withLock { gate in order.chain.contains { gate.runs($0) } }
        if !ownStopWaiters.isEmpty || isAwaited { end.manner = .gentle }
        begin(ending: instance, end)
        for tell in ownStopWaiters { tell() }
        if isAwaited { instance.owner.report(.letGo(order.instance)) }
    }

    /// Ends an instance that moves without a handover. It stays reachable while turns run, because they may need their
    /// call-backs.
    private func endAfterTurns(_ instance: Instance, _ end: End) {
        let sealing = instance.beginSealing()
        guard instance.isBusy else { return begin(ending: instance, end) }
        instance.pauseBody()
        state.withLock { $0.lingering[ObjectIdentifier(instance)] = instance }
        let began = Clock.elapsed()
        // The task ends within the shutdown time.
        Task.detached {
            _ = await instance.turnsEnded(for: sealing, atMost: end.shutdown)
            var end = end
            end.waited = min(end.shutdown, began.duration(to: Clock.elapsed()))
            self.begin(ending: instance, end)
            self.state.withLock { $0.lingering[ObjectIdentifier(instance)] = nil }
        }
    }

    /// A process asked for its own end.
    func endAsAsked(_ instance: Instance) {
        begin(
            ending: instance,
            End(reason: .stopped, exit: .normal, closing: .ended, shutdown: instance.shutdown, manner: .gentle))
    }

    /// Puts an idle process to sleep. If its state cannot be saved, the end is reported as a failure instead.
    func sleep(_ instance: Instance) {
        var end = End(.idle, instance)
        end.exit = .normal
        end.manner = .gentle
        end.sleeps = true
        begin(ending: instance, end)
    }

    /// Stops all local processes and prevents new starts. Waits up to the shutdown time for running initializers; an
    /// instance whose initializer returns later is ended then.
    ///
    /// - Parameter end: the deadline. Processes still running then are logged and abandoned.
    func stopAll(_ reason: TerminationReason, by end: Instant) async {
        let hasEnded = Latch()
        Task.detached {
            await self.stopAll(reason)
            hasEnded.open()
        }
        guard await !hasEnded.wait(atMost: Clock.elapsed().duration(to: end)) else { return }
        let left = state.withLock { $0.ending.values.flatMap(\.self) }.map { Escaped("\($0.id)").description }
        logger.warning(
            "shutdown timed out: abandoned the remaining processes",
            metadata: ["count": "\(left.count)", "processes": "\(left.sorted().prefix(10).joined(separator: ", "))"])
    }

    private func stopAll(_ reason: TerminationReason) async {
        let isSettled = state.withLock { state in
            state.isLeaving = true
            return state.isSettled
        }
        if isSettled { settled.open() }
        async let isSettledInTime = settled.wait(atMost: Limits.childShutdown)
        await endAll(reason)
        if await !isSettledInTime {
            let late = state.withLock { $0.starts.all.map { Escaped("\($0.id)").description } }.sorted().prefix(10)
            logger.warning(
                "processes are still initializing", metadata: ["processes": "\(late.joined(separator: ", "))"])
        }
        // End the instances that opened since the first pass.
        await endAll(reason)
    }

    /// Whether the hub has no starting or ending instances left.
    func hasEnded(_ hub: HubID) -> Bool {
        state.withLock { state in
            state.ending.keys.allSatisfy { $0.hub != hub } && state.starts.all.allSatisfy { $0.id.hub != hub }
        }
    }

    private func endAll(_ reason: TerminationReason) async {
        // Read in this order: an instance is added to `ending` before it leaves the table.
        let running = calls.table.instances() + state.withLock { $0.hidden.instances }
        let ending = state.withLock { $0.ending.values.flatMap(\.self) }
        for instance in running { begin(ending: instance, End(reason, instance)) }
        for instance in running + ending { await instance.untilEnded() }
    }

    /// Stops admitting calls and starts ending an instance, unless it is already ending. May complete synchronously.
    func begin(ending instance: Instance, _ end: End, isReported: Bool = true) {
        let isAwaited = (end.closing == .ended || end.savesState) && !instance.isHidden.load(ordering: .relaxed)
        guard instance.beginEnding(lastTurn: isAwaited ? calls.mintTurn() : nil) else { return }
        instance.info.end()
        state.withLock { $0.ending[instance.id, default: []].append(instance) }
        if end.leavesState { instance.copies?.lostConflict() }
        calls.close(instance, end.closing, cancellingTurns: end.manner == .firm)
        instance.cancelBody()
        if instance.kind.hasNoEnd, !end.leavesState, !isCopied(instance, end), instance.isQuiet {
            return hasEnded(instance, end, isReported)
        }
        // Detached, so it inherits no deadline, call chain or priority. Tracked through `state.ending`.
        Task.detached {
            var end = end
            if await !self.finish(instance, end), end.sleeps {
                (end.sleeps, end.exit) = (false, .failed("its state could not be stored before sleeping"))
            }
            self.hasEnded(instance, end, isReported)
        }
    }

    func hasEnded(_ instance: Instance, _ end: End, _ isReported: Bool) {
        forget(instance)
        leaveState(ofHusk: instance)
        let exit = instance.info.isStopAsked ? .normal : end.exit
        instance.owner.copies?.ended(instance, end.closing == .stopped && !end.isScoped ? .stopped : .other)
        endRecord(of: instance, end, isReported)
        if end.sleeps, !instance.info.isStopAsked { instance.copies?.isAsleep.store(true, ordering: .relaxed) }
        if instance.hasEnded(exit), isReported { reportEnd(of: instance, exit) }
    }

    /// The sends of an instance go on from here unless its state does elsewhere.
    private func endRecord(of instance: Instance, _ end: End, _ hasStarted: Bool) {
        guard let record = instance.info.record else { return }
        let isStopped = hasStarted && (end.closing == .stopped || instance.info.isStopAsked)
        var isKept = instance.copies?.hasState == true
        if case .failed = end.exit, instance.copies?.child.restart == .temporary { isKept = false }
        if case .superseded = end.closing, instance.kind.handover != nil, !end.savesState, !end.leavesState {
            isKept = true
        }
        record.end(instance, isStopped: isStopped, goesOn: isStopped || (hasStarted && !isKept && !calls.hasCrashed))
    }

    func reportEnd(of instance: Instance, _ exit: ExitReason) {
        let isAsleep = instance.copies?.isAsleep.load(ordering: .relaxed) ?? false
        instance.owner.report(isAsleep ? .slept(instance.activation) : .ended(instance.activation, exit))
    }

    func ending(_ id: ProcessID, _ epoch: Epoch) -> Instance? {
        state.withLock { $0.ending[id] ?? [] }.first { $0.epoch == epoch }
    }

    /// The turns and the `terminate` that must end before the process gets its next instance.
    func lastTurns(of id: ProcessID) -> [TurnID] {
        guard calls.table.instance(id) == nil else { return [] }
        return state.withLock { $0.ending[id] ?? [] }.flatMap { instance in
            instance.lastTurn.map { last in instance.gate.withLock { $0.runningTurns } + [last] } ?? []
        }
    }

    private func forget(_ instance: Instance) {
        state.withLock { state in
            state.ending[instance.id]?.removeAll { $0 === instance }
            if state.ending[instance.id]?.isEmpty == true { state.ending[instance.id] = nil }
        }
    }

    /// Waits for the body and turns, then calls `terminate`. Each wait is limited to the shutdown time.
    ///
    /// - Returns: `false` if the final state had to be replicated and was not.
    private func finish(_ instance: Instance, _ end: End) async -> Bool {
        var isCopied = true
        var time = end.shutdown
        if end.manner == .gentle, await !instance.untilQuiet(atMost: end.shutdown - end.waited) {
            instance.cancelTurns()
            time = min(time, Limits.leaving) * Limits.lateShutdownShare
        }
        if await !instance.untilQuiet(atMost: time) {
            warn("a process did not stop in time and was abandoned", instance, waitingFor: instance.unfinished)
        }
        if end.leavesState { await leaveState(of: instance) }
        if self.isCopied(instance, end) { isCopied = await copyLast(of: instance, end) }
        if calls.hasCrashed { return isCopied }
        guard !instance.kind.hasNoEnd, let process = instance.actor as? any HubProcess else { return isCopied }
        guard calls.holds.hold(on: .ending, of: instance) == nil else { return isCopied }
        // It never owned the child, and its epoch may be above the owner's. A database must not accept its writes.
        if instance.isHidden.load(ordering: .relaxed) || instance.info.facts.role == .passive {
            instance.info.update { $0.epoch = .none }
        }
        let turn = instance.lastTurn ?? (end.closing == .stopped ? calls.mintTurn() : nil)
        let terminated = Latch()
        // The task ends when `terminate` returns, even if the wait below has timed out.
        _ = ImmediateTask.begin {
            await Placement.$current.withValue(Placement(in: instance)) {
                await self.code(.termination, of: instance).run(as: turn) { await Self.terminate(process, end.reason) }
            }
            terminated.open()
        }
        if await !terminated.wait(atMost: end.shutdown) {
            warn("a process did not stop in time and was abandoned", instance, waitingFor: "terminate")
        }
        return isCopied
    }

    private func warn(_ text: Logger.Message, _ instance: Instance, waitingFor unfinished: String) {
        logger.warning(
            text, metadata: ["process": "\(Escaped("\(instance.id)"))", "unfinished": "\(unfinished)"])
    }

    private static func terminate<P: HubProcess>(_ process: P, _ reason: TerminationReason) async {
        await process.whenLocal { await $0.terminate(reason) }
    }
}

extension InstanceInfo.Facts {
    init(_ order: StartOrder, _ child: Child) {
        self.init(
            epoch: order.epoch, activation: order.activation, role: order.role, metadata: child.metadata,
            tags: child.tags)
        let known = order.child
        if known.metadata != child.metadata || known.tags != child.tags {
            listed = InstanceInfo.Listed(metadata: known.metadata, tags: known.tags)
        }
    }
}
