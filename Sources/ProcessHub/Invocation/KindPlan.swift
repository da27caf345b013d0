// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import Logging
internal import Synchronization

/// A registered process type: its wire name, methods and registered error types.
final class KindPlan: Sendable {
    let kind: ProcessKind
    let type: any DistributedActor.Type
    /// Whether its turns run side by side instead of one after another.
    let isConcurrent: Bool
    let methods: [MethodName: MethodPlan]
    /// The library's method ``ActivityReport/method``. The hub handles it, and not the actor.
    private let reportMethod: MethodPlan
    let errors: ErrorForms
    /// How state is handed over between instances; `nil` if the kind has no handover.
    let handover: HandoverPlan?
    /// How state is replicated; `nil` if the kind is not replicated.
    let replication: CopyPlan?
    let systemState: SystemStatePlan
    let entity: EntityPlan?
    let initialStates = InitialStates()
    let checksReads: Bool
    /// Whether its methods run through `CallServer.supervise`. It is stored, because testing `entity` would copy that
    /// plan in every call.
    let watchesTurns: Bool
    /// The warnings that were logged, or that the kind ignores.
    private let silenced: Mutex<Set<KindWarning>>
    private let nextUnreadableLog = Mutex(Instant(nanoseconds: .min))
    /// Whether `run` and `terminate` are the default no-ops. Each flag is set when the default is first called.
    private let bodyIsUsual = Atomic(false)
    private let endIsUsual = Atomic(false)

    var keepsStateAfterFailure: Bool { handover?.keepsStateAfterFailure == true }
    var hasNoBody: Bool { bodyIsUsual.load(ordering: .relaxed) }
    var hasNoEnd: Bool { endIsUsual.load(ordering: .relaxed) }
    /// Called by the default `run` and `terminate`, which shows that the kind does not implement them.
    func noteUsualBody() { bodyIsUsual.store(true, ordering: .relaxed) }
    func noteUsualEnd() { endIsUsual.store(true, ordering: .relaxed) }

    /// - Throws: ``HubError`` if the type is generic, two of its methods or errors share a name, or `idempotent` names
    ///   a method that it does not have; nothing was registered.
    init<P: DistributedActor>(
        _ type: P.Type, kind: ProcessKind, isConcurrent: Bool, idempotent: Set<MethodName>, errors: ErrorForms,
        handover: HandoverPlan? = nil, replication: CopyPlan? = nil, systemState: SystemStatePlan = SystemStatePlan(),
        entity: EntityPlan? = nil, ignoredWarnings: Set<KindWarning> = [],
        fallback: @escaping TargetExecutor
    ) throws(HubError) {
        try kind.validate()
        let names = try MethodNames(of: type).functions
        let known = Set(names.map(\.name))
        if let unknown = idempotent.subtracting(known).sorted().first {
            throw HubError(
                .invalidConfiguration, "\(kind) declares \(unknown) idempotent but has no such method",
                outcome: .notExecuted)
        }
        if let unknown = (handover?.saving.reads ?? []).subtracting(known).sorted().first {
            throw HubError(
                .invalidConfiguration, "\(kind) declares \(unknown) read-only but has no such method",
                outcome: .notExecuted)
        }
        if let version = handover?.version, version < 1 || version >= HandedState.framedVersion {
            throw HubError(
                .invalidConfiguration,
                "\(kind) has the state version \(version), but versions begin at 1 and stay below 2^40",
                outcome: .notExecuted)
        }
        try systemState.validate(for: kind)
        let plans = names.map { name, function in
            MethodPlan(
                kind: kind, name: name, identifier: function.identifier, isIdempotent: idempotent.contains(name),
                execution: RuntimeAssumption.readsSignatures ? ExecutionPlan(of: function) : nil, fallback: fallback)
        }
        self.kind = kind
        self.type = type
        self.isConcurrent = isConcurrent
        self.errors = errors
        self.handover = handover
        self.replication = replication
        self.systemState = systemState
        self.entity = entity
        silenced = Mutex(ignoredWarnings)
        #if DEBUG
            checksReads =
                handover?.saving.reads.isEmpty == false && !isConcurrent && !systemState.isJournaled
                && entity == nil && !ignoredWarnings.contains(.changingRead)
        #else
            checksReads = false
        #endif
        watchesTurns = checksReads || entity != nil
        methods = Dictionary(uniqueKeysWithValues: plans.map { ($0.name, $0) })
        reportMethod = MethodPlan(kind: kind, name: ActivityReport.method, identifier: "", isIdempotent: true) {
            _, _, _, _ in
            throw HubError(.unknownMethod, "\(kind) has no such method", outcome: .notExecuted)
        }
    }

    /// Finds a method among the kind's own, and those that the library adds.
    func method(_ name: MethodName) -> MethodPlan? {
        if let own = methods[name] { return own }
        let library: [MethodPlan?] = [reportMethod, entity?.presence, entity?.step]
        for case let method? in library where method.name == name { return method }
        return entity?.edits.first { $0.name == name }
    }

    var allMethods: [MethodPlan] {
        let library: [MethodPlan?] = [reportMethod, entity?.presence, entity?.step]
        return Array(methods.values) + library.compactMap(\.self) + (entity?.edits ?? [])
    }

    /// Logs a likely mistake, once.
    ///
    /// - Parameter level: `error` if the mistake has just done harm. By default, a test cluster shows only errors.
    func warn(
        _ warning: KindWarning, _ logger: Logger, as level: Logger.Level = .warning,
        _ text: @autoclosure () -> String, fix: String
    ) {
        guard silenced.withLock({ $0.insert(warning).inserted }) else { return }
        logger.log(
            level: level, "\(text())",
            metadata: ["kind": "\(kind)", "mend": "\(fix); or add .\(warning.name) to ignoredWarnings"])
    }

    /// Returns whether to log an unreadable state now. The log is rate-limited, because a release that cannot read one
    /// state usually cannot read many.
    func logsUnreadable(at now: Instant) -> Bool {
        nextUnreadableLog.withLock { next in
            if now < next { return false }
            next = now.advanced(by: ObservationLimits.unreadableLog)
            return true
        }
    }

    /// Wraps an error whose type the kind has not registered, for the caller. Warns if registering seems forgotten.
    func described(_ error: any Error, _ logger: Logger) -> RemoteError {
        if errors.isEmpty, error is any Codable, !(error is HubError) {
            warn(
                .unregisteredError, logger,
                "callers get \(Swift.type(of: error)) as a RemoteError, because the kind registers no errors",
                fix: "list it in `static var errors: [any (Error & Codable & Sendable).Type]`, with exactly this type")
        }
        return RemoteError(describing: error)
    }
}

/// How the state of a kind gets to other nodes, or to a store, while it runs.
struct CopyPlan: Sendable {
    /// The time between copies. If `isSynchronous`, each reply waits for its own copy.
    let interval: Duration
    let isSynchronous: Bool
    let reads: Set<MethodName>
    /// Whether the kind has not chosen this pace.
    var isDefault = false
}

/// How the state of a kind is taken from one instance and given to another.
struct HandoverPlan: Sendable {
    let version: Int
    /// How often the state is saved to a store.
    let saving: CopyPlan
    let keepsStateAfterFailure: Bool
    /// Takes an actor's state. The result does not contain the mailbox's data yet.
    let take: @Sendable (any DistributedActor, Codec) async throws -> HandedState
    let give: @Sendable (HandedState, any DistributedActor, Codec) async throws -> Void
    /// Bytes that are equal for equal states; `nil` if the process gives none.
    let comparable: @Sendable (any DistributedActor, Codec) async -> [UInt8]?
    /// Returns whether the kind implements `resolveConflict`, by trying it on the given state.
    let merges: @Sendable (HandedState, Codec) throws -> Bool
    /// Merges diverged states into the first one; returns `nil` if the kind does not merge states.
    let resolve: @Sendable (HandedState, [HandedState], SystemState.Fork?, Codec) throws -> HandedState?
}

/// A kind's settings for what the library saves beside its state: idempotency keys, events and the journal.
struct SystemStatePlan: Sendable {
    var keys = KeyRetention()
    /// `nil` unless the kind publishes events.
    var events: EventRetention?
    /// The version of its changes; `nil` unless the kind is journaled.
    var changeVersion: Int?

    var isJournaled: Bool { changeVersion != nil }

    func validate(for kind: ProcessKind) throws(HubError) {
        func check(_ isValid: Bool, _ rule: String) throws(HubError) {
            if !isValid { throw HubError(.invalidConfiguration, "\(kind): \(rule)", outcome: .notExecuted) }
        }
        try check(keys.time > .zero, "keyRetention.time must be positive")
        try check((1...Limits.keys).contains(keys.count), "keyRetention.count must be from 1 to \(Limits.keys)")
        try check((0...Limits.keys).contains(keys.digests), "keyRetention.digests must be from 0 to \(Limits.keys)")
        try check(changeVersion ?? 1 >= 1, "changeVersion must be at least 1")
        guard let events else { return }
        let count = Limits.retainedEvents
        let bytes = Limits.retainedEventBytes
        try check((1...count).contains(events.count), "eventRetention.count must be from 1 to \(count)")
        try check((1...bytes).contains(events.bytes), "eventRetention.bytes must be from 1 to \(bytes)")
    }
}
