// SPDX-License-Identifier: Apache-2.0

internal import CSwiftRuntime
internal import HubCore
internal import Synchronization

/// The task-local context that a call inherits: its call chain, its deadline, and whether it needs a reply.
///
/// A busy mailbox uses the chain to recognize a call-back, which it must admit to avoid a deadlock.
@usableFromInline
struct CallFrame: Sendable {
    /// The turn that this task started in. It may have ended.
    private(set) var scope: TurnScope?
    /// The deadline set by `withCallDeadline`. It also applies to running local turns.
    private(set) var explicitLimit: Instant?
    /// The next call to this process is a cast: it is sent, not awaited.
    var castTarget: CastTarget?
    /// Calls to this process go to one of its replicas.
    var copyTarget: CopyTarget?
    /// Special handling for the calls, such as an idempotency key or a transaction.
    var purpose: CallPurpose?
    /// The urgency of calls outside a turn. Load shedding refuses the least urgent calls first.
    var leastUrgency = Urgency.new
    /// Whether ``Stopwatch/current`` is set, which saves other calls that task-local lookup. It is `false` inside a
    /// method, because the method's time includes its calls.
    var isTimed = false

    @TaskLocal static var current = CallFrame()
    /// For code that is inlined into its caller's module.
    @usableFromInline static var slot: TaskLocal<CallFrame> { $current }

    init() {}

    init(in scope: TurnScope) {
        self.scope = scope
    }

    /// The frame for an internal call that belongs to work in progress, so that load shedding does not refuse it.
    init(begunUntil limit: Instant) {
        explicitLimit = limit
        leastUrgency = .begun
    }

    /// The enclosing turn; `nil` if the task has outlived it.
    var turn: TurnScope? {
        guard let scope, !scope.hasEnded else { return nil }
        return scope
    }

    var stopwatch: Stopwatch? { isTimed ? Stopwatch.current : nil }

    var urgency: Urgency { turn == nil ? leastUrgency : .begun }

    /// Whether the task started in the turn of a call, which may have ended.
    var beganInTurn: Bool { scope?.isCall == true }

    var chain: [TurnID] { turn?.chain ?? [] }

    /// The earlier of the explicit and inherited deadlines.
    var limit: Instant? {
        guard let inherited = turn?.limit else { return explicitLimit }
        return explicitLimit.map { min($0, inherited) } ?? inherited
    }

    /// Whether the caller stops waiting for a running local turn at the deadline.
    var boundsLocalTurns: Bool { explicitLimit != nil }

    /// Sets the explicit deadline, unless an earlier one is set.
    mutating func bound(at limit: Instant) {
        explicitLimit = explicitLimit.map { min($0, limit) } ?? limit
    }
}

/// The target of a cast. A class, to keep frames small.
final class CastTarget: Sendable {
    let id: ProcessID
    init(_ id: ProcessID) { self.id = id }
}

/// Which replica of a process is called. A class, to keep frames small.
final class CopyTarget: Sendable {
    let id: ProcessID
    /// The replica's node; `nil` for the nearest replica.
    let node: NodeName?
    /// The version and age of the state that answered the call.
    let answered = Mutex<(version: UInt64?, age: Duration)>((nil, .zero))
    /// Whether `node` should still have a replica.
    let isAssigned: @Sendable () -> Bool

    init(_ id: ProcessID, on node: NodeName? = nil, isAssigned: @escaping @Sendable () -> Bool = { false }) {
        self.id = id
        self.node = node
        self.isAssigned = isAssigned
    }
}

/// Special handling for the calls in a closure, such as an idempotency key. A class, to keep frames small.
final class CallPurpose: Sendable {
    enum Sort {
        /// Every call has this idempotency key.
        case key(String, KeyTerms)
        /// The next call to this process is not made, but recorded for a timer or a send.
        case keep(ProcessID)
        /// The first call to this process also fetches the cursor of its events.
        case cursor(ProcessID)
        /// The code is part of a transaction, and has no other purpose.
        case transaction
    }

    let sort: Sort
    /// The enclosing transaction. A nested purpose inherits it, so that no call escapes the transaction's checks.
    let transaction: TransactionScope?
    /// What the closure has produced: the call recorded for `keep` and its receiver's kind, or the fetched `cursor`.
    let result = Mutex<(kept: SavedCall?, kind: ProcessKind?, cursor: EventCursor?)>((nil, nil, nil))

    private let hasSpentRequest = Atomic(false)

    /// Returns the terms for one call or transaction under the key. Only the first stands for the client's request: a
    /// second one would be taken for its repeat, and be skipped in silence.
    func spending(_ terms: KeyTerms) -> KeyTerms {
        var terms = terms
        if terms.request != 0, hasSpentRequest.exchange(true, ordering: .relaxed) { terms.request = 0 }
        return terms
    }

    init(_ sort: Sort) {
        self.sort = sort
        transaction = CallFrame.current.purpose?.transaction
    }

    init(in transaction: TransactionScope) {
        sort = .transaction
        self.transaction = transaction
    }

    /// Whether a call to this process is recorded, for a timer, a send or a transaction, instead of made.
    func keepsCall(to id: ProcessID) -> Bool {
        if case .keep(id) = sort { true } else { transaction?.isRecording == true }
    }
}

/// The context of a running turn, or of a transition: the code that starts or ends an instance.
final class TurnScope: Sendable {
    let id: TurnID
    /// The deadline for calls made in this turn.
    let limit: Instant?
    /// The length of the call chain, including this turn.
    let depth: Int
    /// The process and its method; `nil` in a transition. Tasks that outlive the turn must not keep the instance alive.
    let process: InstanceInfo?
    let method: MethodPlan?
    /// The turn on this node that has made the call.
    let outer: TurnScope?
    /// The `init` or `terminate` that runs; `nil` for a call.
    let transition: ProcessCode?
    let published = Atomic<UInt64>(0)
    /// The caller was already cancelled when the turn began, as cleanup code is. The turn runs anyway, as on any actor.
    let isOfCancelledCaller: Bool
    /// When the turn began, in nanoseconds, if its duration is recorded in ``TurnTimes``.
    private let timedFrom = Atomic<Int64>(.min)
    /// Whether `outer` is certain to wait for this turn.
    private let isAwaited: Bool
    private let task = Atomic(CurrentTask.address)
    /// Turns of other nodes that wait for this one.
    private let remote: [TurnID]
    private let isOver = Atomic<Bool>(false)

    init(_ id: TurnID, inside outer: TurnScope?, limit: Instant?, of process: InstanceInfo?, _ method: MethodPlan?) {
        hub_traps_prepare_thread()
        self.process = process
        self.method = method
        isAwaited = outer?.awaitsCurrentTask ?? false
        isOfCancelledCaller = Task.isCancelled
        self.id = id
        self.limit = limit
        self.outer = outer
        transition = nil
        remote = []
        depth = (outer?.depth ?? 0) + 1
    }

    init(_ id: TurnID, transition: ProcessCode) {
        self.id = id
        self.transition = transition
        process = nil
        method = nil
        limit = nil
        outer = nil
        isAwaited = false
        isOfCancelledCaller = false
        remote = []
        depth = 1
    }

    init(of call: WireCall) {
        hub_traps_prepare_thread()
        id = call.turn
        limit = call.deadline
        remote = call.chain
        process = call.instance.info
        method = call.method
        isAwaited = false
        isOfCancelledCaller = false
        outer = nil
        transition = nil
        depth = remote.count + 1
    }

    var chain: [TurnID] { (waiting?.chain ?? remote) + [id] }
    /// The part of `chain` after its last hop between nodes.
    var localChain: [TurnID] { (waiting?.localChain ?? []) + [id] }
    /// The calling turn. Once it has ended, neither it nor its callers wait for this one.
    private var waiting: TurnScope? { outer?.hasEnded == false ? outer : nil }
    var outermost: TurnScope { waiting?.outermost ?? self }
    /// `false` for a transition.
    var isCall: Bool { process != nil }

    /// The turn's name in error messages.
    var place: String {
        if let transition { return "\(transition.id).\(transition.site.name)" }
        return "\(process?.instance?.id.description ?? "?").\(TrapSite(turnOf: method).name)"
    }

    /// Whether the turn is certain to wait for the current task. An unstructured task inherits the turn, but the turn
    /// may end without it.
    var awaitsCurrentTask: Bool { CurrentTask.isAwaited(by: task.load(ordering: .relaxed)) }

    /// Records that the current task runs the turn. Call this in a task that was spawned for the turn.
    func runsInCurrentTask() {
        hub_traps_prepare_thread()
        task.store(CurrentTask.address, ordering: .relaxed)
    }

    /// The local turns from `first` to this one; `nil` unless each is certain to wait for the next.
    func awaitingTurns(from first: TurnID) -> [TurnScope]? {
        if id == first { return [self] }
        return isAwaited ? waiting?.awaitingTurns(from: first).map { $0 + [self] } : nil
    }

    /// Starts timing the method of a call that has waited in a queue.
    ///
    /// - Returns: `false` if the call has waited so long that its method would probably miss the deadline.
    func begins(for priority: CallPriority) -> Bool {
        let now = Clock.elapsed()
        guard TurnTimes.concerns(priority, at: now), let method, !method.isStep else { return true }
        guard method.times.withLock({ $0.allows(priority, at: now) }) else { return false }
        timedFrom.store(now.nanoseconds, ordering: .relaxed)
        return true
    }

    var hasEnded: Bool { isOver.load(ordering: .relaxed) }

    func end() {
        isOver.store(true, ordering: .relaxed)
        let began = Instant(nanoseconds: timedFrom.load(ordering: .relaxed))
        guard began.nanoseconds != .min, case let now = Clock.elapsed() else { return }
        method?.times.withLock { $0.note(began.duration(to: now), at: now) }
    }
}

/// Thrown by a cast, which has no result to return, once it is on its way. `cast` catches it.
struct CastSent: Error {}
