// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Logging
internal import Synchronization

// Moves. The old node seals the instance, takes its state, then ends or resumes it. The new node creates a hidden
// instance, gives it the state, and opens it.

/// Instances that exist but are not reachable yet, with the states that they were given.
struct HiddenInstances {
    private var all: [ProcessID: [Hidden]] = [:]

    struct Hidden {
        let instance: Instance
        /// `nil` if no state was handed over.
        var state: HandedState?
    }

    var instances: [Instance] { all.values.flatMap { $0.map(\.instance) } }

    mutating func insert(_ instance: Instance) { all[instance.id, default: []].append(Hidden(instance: instance)) }

    func find(_ id: ProcessID, _ epoch: Epoch) -> Instance? { all[id]?.first { $0.instance.epoch == epoch }?.instance }

    mutating func took(_ state: HandedState, _ instance: Instance) {
        guard let place = all[instance.id]?.firstIndex(where: { $0.instance === instance }) else { return }
        all[instance.id]?[place].state = state
    }

    mutating func take(_ id: ProcessID, _ epoch: Epoch) -> Hidden? {
        guard let place = all[id]?.firstIndex(where: { $0.instance.epoch == epoch }) else { return nil }
        let hidden = all[id]?.remove(at: place)
        if all[id]?.isEmpty ?? false { all[id] = nil }
        return hidden
    }
}

// MARK: - The old node

extension Instances {
    /// Takes the states of instances, each as soon as its turns and its body have ended.
    func seal(_ orders: [SealOrder], for owner: InstanceOwner) {
        for order in orders {
            guard let instance = instance(order.instance, of: owner) else {
                owner.report(.notSealed(order.instance, .noState("it has ended")))
                continue
            }
            // Seal synchronously, because an unseal order may follow.
            let sealing = instance.beginSealing()
            if instance.gate.withLock({ $0.isSuspended && $0.runningCount == 0 }) { instance.turnsAreOver() }
            // The task has a time limit. The hub's machine waits for its report.
            Task.detached {
                let report: InstanceOwner.Report
                do throws(SealFault) {
                    let state = try await self.state(of: instance, sealing, order.retention)
                    report = .sealed(order.instance, try await self.label(state, of: instance, order.retention))
                } catch {
                    report = .notSealed(order.instance, error)
                }
                // An instance that asked to be stopped must not go on elsewhere. Its end aborts the move.
                if instance.isSealed(by: sealing), !instance.info.isStopAsked { owner.report(report) }
            }
        }
    }

    /// The state of an instance that is being sealed, once its turns and its body have ended.
    func state(
        of instance: Instance, _ sealing: Instance.Sealing, _ retention: Duration
    ) async throws(SealFault) -> HandedState {
        guard await instance.turnsEnded(for: sealing, atMost: retention) else { throw .busy }
        guard await instance.endBody(for: sealing, atMost: instance.shutdown) else { throw .bodyRuns }
        guard instance.isSealed(by: sealing) else { throw .busy }
        return try await restingState(of: instance)
    }

    /// The state of an instance in which no turn runs.
    ///
    /// - Throws: `busy` if a turn runs or ran meanwhile, because it is then unknown which calls the state includes.
    func restingState(of instance: Instance, isTimed: Bool = true) async throws(SealFault) -> HandedState {
        let version = instance.gate.withLock { $0.version }
        return try await state(of: instance, isTimed: isTimed) {
            instance.gate.withLock { $0.version == version ? $0.copy() : nil }
        }
    }

    /// - Parameters:
    ///   - isTimed: `false` if the caller keeps the time limit itself.
    ///   - gate: called once the process has given its state; `nil` rejects that state.
    func state(of instance: Instance, isTimed: Bool = true, gate: () -> GateCopy?) async throws(SealFault)
        -> HandedState
    {
        if let kept = instance.husk?.state {
            guard let gate = gate() else { throw .busy }
            return kept.taken(with: gate)
        }
        guard let handover = instance.kind.handover else { throw .noState("it does not support handover") }
        let (actor, codec) = (instance.actor, calls.stateCodec)
        var state: HandedState
        switch await inTime(.takingState, of: instance, isTimed: isTimed, { try await handover.take(actor, codec) }) {
        case .success(let taken): state = taken
        case .failure(let error): throw .noState(Self.text(of: error))
        }
        guard state.byteCount <= Limits.stateBytes else { throw .tooLarge(state.byteCount) }
        guard let gate = gate() else { throw .busy }
        state.gate = gate
        return state
    }

    /// Resumes sealed instances: restarts their bodies and runs their queued calls.
    func unseal(_ instances: [InstanceID], for owner: InstanceOwner) {
        for id in instances {
            if let instance = instance(id, of: owner) { unseal(instance) }
        }
    }

    func unseal(_ instance: Instance) {
        if instance.unsealIfSuspended() { return }
        if instance.unseal() { beginBody(of: instance) }
        calls.run(instance.gate.withLock { $0.open() }, in: instance)
    }
}

extension Instances {
    func inTime<Value: Sendable>(
        _ body: @escaping @Sendable () async throws -> Value
    ) async -> Result<Value, any Error> {
        let late = HubError(.deadlineExceeded, "it did not return in time", outcome: .unknown)
        return await calls.deadlines.within(Limits.handoverTime, body) ?? .failure(late)
    }
}

// MARK: - The new node

extension Instances {
    /// Keeps a new instance hidden until it receives its state or is opened.
    func hide(_ instance: Instance, _ start: PendingStart) {
        _ = instance.startIsReported()  // This start is never reported, so the end report must not wait for it.
        let (fate, timer) = start.finish()
        if let timer { calls.deadlines.cancel(timer) }
        var isLeaving = false
        if case .open = fate {
            isLeaving = state.withLock { state in
                if !state.isLeaving { state.hidden.insert(instance) }
                return state.isLeaving
            }
        }
        let stop = start.opened()
        switch fate {
        case .givenUp:
            begin(ending: instance, End(.failed("its initializer did not return in time"), instance), isReported: false)
        case .stopped(let order): begin(ending: instance, End(order))
        case .open where isLeaving:
            begin(ending: instance, End(.shutdown, instance), isReported: false)
            start.owner.report(.failed(start.activation, .nodeLeaves))
        case .open:
            start.owner.report(.made(start.activation))
            if let stop { discard(stop, for: start.owner) }
        }
        leavePlace(of: start)
    }

    /// Ends a hidden instance.
    ///
    /// - Returns: whether the instance was found.
    @discardableResult
    func discard(_ order: StopOrder, for owner: InstanceOwner) -> Bool {
        let id = owner.process(order.instance.child)
        guard let hidden = state.withLock({ $0.hidden.take(id, order.instance.epoch) }) else { return false }
        begin(ending: hidden.instance, End(order))
        return true
    }

    /// Gives hidden instances the states of their predecessors.
    func handOver(_ orders: [HandoverOrder], for owner: InstanceOwner) {
        for order in orders {
            if order.state.isRival {
                merge(order, for: owner)
                continue
            }
            let id = owner.process(order.instance.child)
            guard let instance = state.withLock({ $0.hidden.find(id, order.instance.epoch) }) else { continue }
            // The task has a time limit. The hub's machine waits for its report.
            Task.detached { await self.handOver(order, to: instance, for: owner) }
        }
    }

    private func handOver(_ order: HandoverOrder, to instance: Instance, for owner: InstanceOwner) async {
        if let failure = await give(order.state, to: instance) {
            logger.error(
                "a process could not restore the handover state; the old instance keeps running",
                metadata: ["process": "\(Escaped("\(instance.id)"))", "error": "\(Escaped(failure))"])
            let stop = StopOrder(instance: order.instance, shutdown: instance.shutdown, cause: .superseded(nil))
            guard let hidden = state.withLock({ $0.hidden.take(instance.id, order.instance.epoch) }) else { return }
            begin(ending: hidden.instance, End(stop), isReported: false)
            return owner.report(.failed(order.instance, .initializerThrew(failure)))
        }
        state.withLock { $0.hidden.took(order.state, instance) }
        owner.report(.took(order.instance))
    }

    /// - Parameter turn: set if a start waits for this.
    /// - Returns: the error text; `nil` on success.
    func give(_ handed: HandedState, to instance: Instance, as turn: TurnID? = nil) async -> String? {
        if let husk = instance.husk {
            husk.state = handed
            return nil
        }
        guard let handover = instance.kind.handover else { return "the kind does not support handover on this node" }
        let (actor, codec) = (instance.actor, calls.stateCodec)
        let result = await inTime(.givingState, of: instance, as: turn) {
            try await handover.give(handed, actor, codec)
        }
        if case .failure(let error) = result { return Self.text(of: error) }
        return nil
    }

    /// Makes hidden instances reachable.
    func open(_ orders: [OpenOrder], for owner: InstanceOwner) {
        for order in orders {
            let id = owner.process(order.instance.child)
            guard let hidden = state.withLock({ $0.hidden.take(id, order.instance.epoch) }) else { continue }
            let instance = hidden.instance
            let gate = hidden.state?.gate ?? GateCopy(epoch: order.epoch, version: 0, since: order.epoch)
            goOn(from: gate, in: instance, under: order.epoch, isUnbroken: order.activation == .handedOver)
            instance.info.update { facts in (facts.epoch, facts.activation) = (order.epoch, order.activation) }
            var activating = instance.copies.map { Activating($0.child, under: order.epoch) }
            activating?.own = hidden.state
            activating?.isHandedOver = !order.mayBeStale
            // A synchronous reply would wait for the fence anyway. Before it, the state can still be exchanged.
            guard let activating, let flow = instance.copies, flow.hasState, order.mayBeStale || flow.isSynchronous
            else {
                reveal(instance, activating, fenced: nil)
                continue
            }
            state.withLock { $0.hidden.insert(instance) }
            // The task ends when the instance is revealed or discarded.
            Task.detached { await self.catchUp(instance, activating, order) }
        }
    }

    func reveal(_ instance: Instance, _ activating: Activating?, fenced: Fenced?) {
        // First, because an instance has one pause at a time, and its first snapshot takes one too.
        let pause = instance.husk == nil && instance.owner.signal.tells(.active) ? instance.pauseTurns() : nil
        instance.info.record?.begin(instance, isFirst: true)
        if let activating { instance.owner.copies?.began(instance, activating, fenced: fenced) }
        instance.isHidden.store(false, ordering: .relaxed)
        instance.expectStartReport()
        let displaced = serve(instance)
        reportStart(of: [StartBatch.Started(activation: instance.activation, instance: instance)], to: instance.owner)
        if let displaced { begin(ending: displaced, End(.superseded, displaced)) }
        if !instance.isEnding { takeUpWork(instance, after: pause) }
    }

    /// Restores the predecessor's gate state in an instance that is not reachable yet.
    func goOn(from copy: GateCopy, in instance: Instance, under epoch: Epoch, isUnbroken: Bool) {
        instance.gate.withLock { gate in
            gate = InstanceGate(
                continuing: copy, under: epoch, as: isUnbroken ? .unbroken : .newLine,
                concurrent: instance.kind.isConcurrent)
            _ = gate.open()
        }
        calls.memory.adopt(copy, of: instance, at: Clock.elapsed(), sweeping: calls.deadlines)
    }

    /// Runs an initialized instance's body in a new task.
    func beginBody(of instance: Instance) {
        guard !instance.kind.hasNoBody, let process = instance.actor as? any HubProcess else { return }
        let handle = TurnHandle()
        let strand = calls.rig?.hand.clock.beginStrand()
        // The instance owns the task, which ends with the body.
        let task = Task.detached {
            await ManualClock.Strand.$current.withValue(strand) {
                await self.runBody(of: process, instance, in: handle)
            }
        }
        handle.runs(task)
    }
}
