// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import Logging
internal import Synchronization

/// Manages all instances of a node: it passes the hubs' orders, such as a start or a stop, to the right ``Instance``,
/// and performs the effects that result. Each instance's ``InstanceState`` makes the decisions.
///
/// The *stand-in* is a placeholder actor.
final class Instances: Sendable {
    /// The instances that calls cannot reach, and that are therefore not in the ``ReadTable``. An instance is added to
    /// its next collection before it leaves the previous one.
    struct State {
        /// The node is leaving, so no new instances are created.
        var isLeaving = false
        /// The instances that are starting. The hubs bound their number.
        var starts: [Instance] = []
        /// The instances that are ending, or are hidden as the target of a move.
        var unreachableInstances: [ProcessID: [Instance]] = [:]
        /// Why processes are being restarted from their last saved states.
        var reverts: [ProcessID: Revert] = [:]
    }

    let calls: CallDriver
    let actorSystem: HubActorSystem
    let logger: Logger
    let failureLog: FailureLog
    let state = Mutex(State())
    /// Transfers large process states to and from other nodes.
    let carrier: StateCarrier
    let bodies: BodySampler
    let standIn: (any DistributedActor, InstanceInfo)
    /// The earliest time for the next `sched_yield`, in nanoseconds.
    let nextYield = Atomic<Int64>(.min)
    /// Opens once the node is leaving and no start is pending.
    private let startsEnded = Latch()
    private let lastOperation = Atomic<UInt64>(0)

    init(calls: CallDriver, actorSystem: HubActorSystem, logger: Logger) {
        self.calls = calls
        self.actorSystem = actorSystem
        self.logger = logger
        failureLog = FailureLog(logger) { [deadlines = calls.deadlines] time, action in
            _ = deadlines.add(.action(action), at: Clock.elapsed().advanced(by: time))
        }
        carrier = StateCarrier(calls.deadlines)
        bodies = BodySampler(calls.observatory)
        standIn = (NoProcess(actorSystem: actorSystem), InstanceInfo())
    }

    var isLeaving: Bool { state.withLock { $0.isLeaving } }

    /// Returns an id that is unique across the node, so a hub that is stopped and recreated never reuses one.
    func nextOperation() -> OperationID { OperationID(lastOperation.add(1, ordering: .relaxed).newValue) }

    func instance(_ id: InstanceID, of owner: InstanceOwner) -> Instance? {
        calls.table.instance(owner.process(id.child)).flatMap { $0.epoch == id.epoch ? $0 : nil }
    }

    func unreachableInstances(_ id: ProcessID) -> [Instance] { state.withLock { $0.unreachableInstances[id] ?? [] } }
    private var unreachableInstances: [Instance] { state.withLock { $0.unreachableInstances.values.flatMap(\.self) } }

    /// Every instance that has an actor, whether it is reachable or not.
    var all: [Instance] { calls.table.instances() + unreachableInstances }

    /// Posts an order to its instance, whether that is starting, serving, hidden or ending.
    func post(_ order: InstanceEvent, to id: InstanceID, of owner: InstanceOwner) {
        let process = owner.process(id.child)
        func unreachable() -> Instance? {
            state.withLock { state in
                state.unreachableInstances[process]?.first { $0.epoch == id.epoch }
                    ?? state.starts.first { $0.id == process && $0.epoch == id.epoch }
            }
        }
        // Search twice, because the instance may enter the table and leave it again during one search.
        for _ in 1...2 {
            if let instance = instance(id, of: owner) ?? unreachable() { return instance.post(order) }
        }
        // No such instance exists. Tell the hub, if it expects an answer to this order.
        if let refusal = order.refusal { owner.report(refusal) }
    }

    func stop(_ orders: [StopOrder], for owner: InstanceOwner) {
        for order in orders { post(.stop(order), to: order.instance, of: owner) }
    }

    /// Removes an instance from `starts`, and adds it to `unreachableInstances` or removes it from there.
    func refile(_ instance: Instance, isUnreachable: Bool) {
        let isSettled = state.withLock { state in
            // Remove from `starts` by moving the last element into its slot.
            let index = instance.startIndex.exchange(-1, ordering: .relaxed)
            if index >= 0, let last = state.starts.popLast(), index < state.starts.count {
                state.starts[Int(index)] = last
                last.startIndex.store(index, ordering: .relaxed)
            }
            if isUnreachable || index < 0 {
                var same = state.unreachableInstances[instance.id]?.filter { $0 !== instance } ?? []
                if isUnreachable { same.append(instance) }
                state.unreachableInstances[instance.id] = same.isEmpty ? nil : same
            }
            return state.isLeaving && state.starts.isEmpty
        }
        if isSettled { startsEnded.open() }
    }

    /// Whether the hub has no starting or ending instances left.
    func hasEnded(_ hub: HubID) -> Bool {
        state.withLock { $0.starts + $0.unreachableInstances.values.joined() }
            .allSatisfy { $0.owner.hub != hub || [.hidden, .ended].contains($0.phase) }
    }

    /// The turns and the `terminate` that must end before the process gets its next instance.
    func lastTurns(of id: ProcessID) -> [TurnID] {
        guard calls.table.instance(id) == nil else { return [] }
        return unreachableInstances(id).flatMap { instance in
            instance.state.withLock { state in
                state.inFlightWork.lastTurn.map { state.life.mailbox.runningTurns + [$0] } ?? []
            }
        }
    }

    /// Stops all local processes and prevents new starts. Waits up to the shutdown time for running initializers; an
    /// instance whose initializer returns later is ended then.
    ///
    /// - Parameter end: the deadline. Processes still running then are logged and abandoned.
    func stopAll(by end: Instant) async {
        let hasEnded = Latch()
        Task.detached {
            await self.stopAll()
            hasEnded.open()
        }
        if await !hasEnded.wait(atMost: Clock.elapsed().duration(to: end)) {
            warn("shutdown timed out: abandoned the remaining processes", unreachableInstances)
        }
    }

    private func stopAll() async {
        let starts = state.withLock { state in
            state.isLeaving = true
            return state.starts
        }
        let others = unreachableInstances + all
        for instance in starts + others { instance.post(.nodeLeaves) }
        if !starts.isEmpty, await !startsEnded.wait(atMost: Limits.childShutdown) {
            warn("processes are still initializing", state.withLock { $0.starts })
        }
        for instance in others + starts where instance.phase != .making { await instance.untilEnded() }
    }

    private func warn(_ text: Logger.Message, _ instances: [Instance]) {
        let names = instances.map { Escaped("\($0.id)").description }.sorted().prefix(10)
        logger.warning(
            text, metadata: ["count": "\(instances.count)", "processes": "\(names.joined(separator: ", "))"])
    }

    static func text(of error: any Error) -> String {
        if let error = error as? UnreadableState { return error.description }
        return "\(TypeText(type(of: error))): \(error)".capped(bytes: Limits.shownBytes)
    }
}

/// The placeholder actor of a state-only instance, and of an instance whose initializer has not returned.
private distributed actor NoProcess {
    typealias ActorSystem = HubActorSystem
}
