// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Logging
internal import Synchronization

/// What the services of one hub share on a node: the hub's machine, the performer of its effects, and its members.
/// It does not retain the runtime or any service, so they can all retain it.
final class HubParts: HubPart {
    struct State {
        var view: MemberView?
        var isLeaving = false
        var isOver = false
        weak var runtime: (any HubOperations)?
        fileprivate var tasks: [Task<Void, Never>] = []
    }

    let id: HubID
    let kinds: Set<ProcessKind>
    let environment: HubEnvironment
    let driver: Driver<HubMachine>
    let handler: HubEffectHandler
    let state = Mutex(State())
    /// The initial state of each entity type. Queries need it to fill in properties that stored states lack.
    let freshStates = Mutex<[ObjectIdentifier: any Sendable]>([:])

    var parts: HubParts { self }

    init(
        _ id: HubID, _ kinds: Set<ProcessKind>, _ environment: HubEnvironment, _ driver: Driver<HubMachine>,
        _ handler: HubEffectHandler
    ) {
        (self.id, self.kinds, self.environment, self.driver, self.handler) = (id, kinds, environment, driver, handler)
    }

    /// Starts a task that is cancelled when the hub ends.
    func runUntilEnd(_ body: @escaping @Sendable () async -> Void) {
        let task = Task.detached(operation: body)
        let isOver = state.withLock { state in
            if !state.isOver { state.tasks.append(task) }
            return state.isOver
        }
        if isOver { task.cancel() }
    }

    func end() {
        state.withLock { $0.isOver = true }
        for task in state.withLock({ $0.tasks }) { task.cancelElsewhere() }
    }
}

/// What a service may ask of the runtime that owns it. ``HubRuntime`` documents the methods.
protocol HubOperations: AnyObject, Sendable {
    func stop(_ ids: [ChildID], _ options: StopOptions, keepsBackfills: Bool) -> OperationTracker
    func pinTemporarily(_ id: ChildID, to node: NodeName?) -> OperationTracker
    func register(_ children: [ChildID]) async
    func lookUp(_ children: [ChildID]) async -> [(ChildID, SleepingChild?)]
    func wake(_ sleepers: [SleepingChild], atMost time: Duration) async -> [ChildID: HubError]
    func wakeIfPossible(_ process: ProcessID, calledAt: Instant, priority: CallPriority?) -> WakeProgress
    func answer(_ question: StoreInquiry) async throws -> [StoredState]
}

/// Gives a service direct access to its hub's ``HubParts``.
protocol HubPart: Sendable {
    var parts: HubParts { get }
}

extension HubPart {
    var id: HubID { parts.id }
    var kinds: Set<ProcessKind> { parts.kinds }
    var environment: HubEnvironment { parts.environment }
    var driver: Driver<HubMachine> { parts.driver }
    var handler: HubEffectHandler { parts.handler }
    var instances: Instances { handler.instances }
    var calls: CallDriver { instances.calls }
    var logger: Logger { handler.logger }
    var storage: HubStorage? { handler.storage }
    var isStoreSilent: Bool { storage?.reader.isSilent == true || handler.votes?.fault != nil }
    var durability: Durability { handler.durability }
    var deliveries: DeliveryPause { handler.systemStates.deliveries }
    var members: [Member] { parts.state.withLock { $0.view?.members ?? [] } }

    /// Whether the initial sync of the registry with the members is complete.
    var isInformed: Bool { handler.isInformed.load(ordering: .acquiring) }
    /// After a full restart, whether the members that may hold newer state have returned or timed out.
    var areFormerMembersBack: Bool { driver.inspect { $0.areFormerMembersBack(at: Clock.elapsed()) } }
    var isOver: Bool { parts.state.withLock { $0.isOver } }
    var isPartitioned: Bool { handler.isPartitioned.load(ordering: .relaxed) }
    var isLeaving: Bool { parts.state.withLock { $0.isLeaving } }

    /// Whether this node's read table has the child. It lacks sleeping children, and unregistered ones on other nodes.
    func isKnown(_ child: ChildID) -> Bool { calls.table[ProcessID(hub: id, child: child)] != nil }

    /// The specification of the child with this id, if the registry says that it should run.
    func child(_ id: ChildID) -> Child? { Self.child(id, of: driver) }

    static func child(_ id: ChildID, of driver: Driver<HubMachine>) -> Child? {
        driver.inspect { machine -> Child? in
            guard let slot = machine.registry.peek(id) else { return nil }
            return machine.registry.recordedChild(of: slot)
        }
    }

    var hasUnregistered: Bool { handler.hasUnregistered.load(ordering: .relaxed) }

    /// Whether the id has the form of an entity's, and names no kind that is known to be something else.
    func isOfEntity(_ child: ChildID) -> Bool {
        guard !child.isSystem, let kind = child.entityName?.kind else { return false }
        return calls.kinds.plan(of: kind).map { $0.entity != nil } ?? hasUnregistered
    }

    /// Whether this node should read the timer index now: the hub has sleepers, and the node is able to wake them. With
    /// a directory on each node, that requires that the members from before a restart are back.
    var readsIndex: Bool {
        storage?.hasSleepers == true && isInformed && !isPartitioned && !isLeaving
            && handler.fitness.misconfiguration == nil
            && (storage?.isShared == true || areFormerMembersBack)
    }

    /// Waits until the lookups include the children on all members.
    func whenInformed() async throws(HubError) {
        try calls.refuseBeforeStart("hub \(id)")
        guard await handler.ready.waitUnlessCancelled() else { throw cancelled() }
        if isOver { throw left() }
    }

    func cancelled() -> HubError {
        HubError(.cancelled, "cancelled while waiting for hub \(id)", outcome: .notExecuted)
    }

    func left() -> HubError { handler.operations.left() }

    /// Throws if the hub has ended and its runtime is freed.
    var runtime: any HubOperations {
        get throws(HubError) {
            guard let runtime = parts.state.withLock({ $0.runtime }) else { throw left() }
            return runtime
        }
    }

    /// The hub's storage. Throws if the hub has no store.
    var ownStorage: HubStorage {
        get throws(HubError) {
            guard let storage else {
                throw HubError(.invalidConfiguration, "hub \(id) has no store", outcome: .notExecuted)
            }
            return storage
        }
    }

    /// Waits until the store has the queued writes of these children, and throws if it fails or times out.
    func untilWritten(_ children: [ChildID]) async throws {
        let storage = try ownStorage
        let fault = Promise<String?>()
        let isOver = Latch()
        storage.afterWrites(of: children) {
            fault.fulfill($0)
            isOver.open()
        }
        let why =
            await isOver.wait(atMost: Limits.storeAnswer) ? await fault.value() : "no answer in \(Limits.storeAnswer)"
        if let why { throw HubError(.notStored, why, outcome: .unknown) }
    }

    func storedCopy(of child: ChildID) async throws(HubError) -> FoundCopy? {
        try await whenInformed()
        guard storage != nil else { return nil }
        switch await durability.find({ .lookupAsked($0, child) }) {
        case .found(let copy): return copy
        case .unreachable(let why): throw HubError(.notStored, "\(child): \(why)", outcome: .notExecuted)
        default: return nil
        }
    }
}
