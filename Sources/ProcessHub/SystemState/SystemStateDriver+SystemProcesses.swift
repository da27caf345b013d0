// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import HubWire
internal import Synchronization

// Access to a hub's system processes: the `DeadLetterBox`, and the `OutboxDrainer`. A drainer's system state is called
// that process's *estate*. A new process with the same id inherits the keys from it.

extension SystemStateDriver {
    /// Returns the address of a process's outbox drainer; `nil` for a system process, or if the hub saves no states.
    func drainer(of child: ChildID) -> SystemTarget? {
        guard !child.isSystem, keepsStates, callbacks != nil else { return nil }
        var start = Child(OutboxDrainer.self, id: child.drainer, child.rawValue)
        if hasStore { start.idle = Limits.drainerIdle }
        return SystemTarget(start, of: hub, for: child)
    }

    var mayStartDrainers: Bool { members?.contains { $0.service == .inService && $0.traits.weight > 0 } == true }

    func isDamaged(_ child: ChildID) async -> Bool { await callbacks?.isDamaged(child) == true }

    func deadLetters(for child: ChildID) -> SystemTarget {
        var start = Child(DeadLetterBox.self, id: .deadLetters, NoArguments())
        if hasStore { start.idle = Limits.deadLettersIdle }
        return SystemTarget(start, of: hub, for: child)
    }

    private var hasStore: Bool { callbacks?.durability.storage != nil }
    private var keepsStates: Bool { hasStore || callbacks?.durability.settings.hasReplicas == true }

    /// Calls a system process. No interceptor sees the call.
    func call(_ call: SavedCall, of target: SystemTarget, starts: Bool = true, by end: Instant) async throws -> [UInt8]
    {
        var id = ProcessID(hub: hub, child: target.start.id)
        var frame = CallFrame()
        if starts { id = ProcessID(id, spec: StartSpec(target.start)) }
        frame.bound(at: end)
        frame.leastUrgency = .begun
        let method = calls.sender.method(call.method, of: target.start.kind)
        return try await calls.sender.callRemotely(id, method, call.arguments, frame)
    }

    /// The system state that replicas or stores have of a process, whether it runs or not.
    func savedSystemState(of child: ChildID, within time: Duration) async throws(HubError) -> SystemState {
        guard let copy = try await savedCopy(of: child, within: time) else { return SystemState() }
        do { return try copy.state.systemState() } catch {
            throw HubError(.notStored, "\(child) cannot be read: \(error)", outcome: .unknown)
        }
    }

    /// Reads a process's saved state from the replicas or stores, or with `orTombstone` also the record of its stop.
    func savedCopy(of child: ChildID, orTombstone: Bool = false, within time: Duration) async throws(HubError)
        -> FoundCopy?
    {
        guard keepsStates, let durability = callbacks?.durability else { return nil }
        switch await calls.deadlines.within(
            time, { await durability.find { .lookupAsked($0, child, orTombstone: orTombstone) } })
        {
        case .success(.found(let copy))?: return copy
        case .success(.unreachable(let why))?:
            throw HubError(.notStored, "\(child) cannot be read: \(why)", outcome: .unknown)
        default: throw HubError(.deadlineExceeded, "\(child) was not read in time", outcome: .unknown)
        }
    }

    /// Reads what the outbox drainer of a stopped process holds.
    func estate(of child: ChildID, by end: Instant?) async throws(HubError) -> SystemState {
        var estate = try await savedSystemState(
            of: child.drainer, within: end.map { Clock.elapsed().duration(to: $0) } ?? calls.callDeadline)
        // Without a store or another node for a replica, an outbox drainer saves nothing, so also read its memory.
        if !hasStore, let own = instance(of: child.drainer)?.info.systemState?.state.withLock({ $0.scheduler.state }) {
            estate.merge(own)
        }
        return estate
    }

    /// Gives a new instance the keys and receipts of a stopped process with the same id, so that repeated calls do not
    /// run again. Unless `always` is set, the drainer is read only if something shows that there was a stop.
    func inherit(into systemState: SystemStateCell, of instance: Instance, always: Bool, by end: Instant?)
        async throws(HubError)
    {
        var memory: [SystemStateChange]?
        if !instance.child.isSystem, let stream = instance.copies, let durability = instance.owner.copies {
            // A registered drainer shows a stop too. Without a store, all members that knew of it may have been
            // replaced.
            let isRegistered = calls.table[ProcessID(hub: hub, child: instance.child.drainer)] != nil
            guard let followsStop = always || isRegistered ? true : await durability.followsStop(stream) else {
                throw HubError(.notStored, "\(instance.id): its copies do not answer", outcome: .unknown)
            }
            if followsStop { memory = try await estate(of: instance.child, by: end).memory(withKeys: true, at: wall) }
        }
        let wall = wall
        systemState.state.withLock { [memory] state in
            state.scheduler.inherit(memory ?? [], at: wall)
            if always || memory != nil { state.scheduler.hasAskedDrainer = true }
        }
    }

    /// Hands a stopped process's sends and keys to its outbox drainer. Returns why that has failed; `nil` on success.
    func deliver(_ handoffs: [SavedCall], to drainer: SystemTarget) async -> String? {
        guard handoffs.isEmpty || mayStartDrainers else { return "no member takes processes" }
        let end = Clock.elapsed().advanced(by: Limits.stopStep)
        for handoff in handoffs {
            await callbacks?.exemptFromBackup(drainer.sender)
            let delivery = await deliveries.attempt(from: drainer.sender, toDrainer: true) {
                do { _ = try await call(handoff, of: drainer, by: end) } catch { return .missed("\(error)", .unknown) }
                return .committed
            }
            guard delivery == .committed else { return "\(delivery)" }
        }
        return nil
    }
}
