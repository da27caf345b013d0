// SPDX-License-Identifier: Apache-2.0

public import Distributed
@_exported public import HubCore
@_exported public import HubStores

/// A process type: a distributed actor that a hub starts, finds and stops.
///
/// ```swift
/// distributed actor Counter: HubProcess {
///     struct Arguments: Codable, Sendable { var start = 0 }
///     private var count: Int
///
///     init(_ arguments: Arguments, actorSystem: HubActorSystem) {
///         self.actorSystem = actorSystem
///         count = arguments.start
///     }
///
///     distributed func increment(by n: Int) -> Int { count += n; return count }
/// }
/// ```
///
/// Any cluster member can call any `distributed` method, even a `private` one. A trap in a process ends its node; see
/// <doc:Troubleshooting>. If you add a property to `Arguments` later, make it optional or the type ``Growing``:
/// synthesized decoding ignores default values.
public protocol HubProcess: DistributedActor where ActorSystem == HubActorSystem {
    /// The arguments passed to the initializer.
    associatedtype Arguments: Codable & Sendable = NoArguments

    /// The stable name of this process type (its kind) on the wire; by default the type's name without its module.
    static var kind: ProcessKind { get }
    /// The error types that callers receive unchanged. Any other error arrives as a ``RemoteError``.
    static var errors: [any (Error & Codable & Sendable).Type] { get }
    /// The methods that are safe to retry when it is unknown whether a call was executed.
    static var idempotent: Set<MethodName> { get }
    /// Whether calls run one after another (the default) or side by side.
    static var turns: Turns { get }
    /// The initializer's timeout on a restart or move; 10 seconds by default. An explicit start can allow more time
    /// through its own deadline.
    static var startDeadline: Duration { get }
    /// Changes how this kind is restarted after a failure. `restarts` arrives as ``HubConfiguration/restarts``.
    static func configure(restarts: inout RestartSettings)
    /// How long the processes of a lost node wait for a node of that name, before they start elsewhere: at most a day.
    /// Not for entities, or hubs with replicas. See <doc:Strategies#Waiting-for-a-lost-node>.
    static var lostNodeGrace: Duration { get }

    /// The types that the kind needs in ``HubConfiguration/dependencies``. A hub that lacks one cannot be created.
    static var dependencies: [any Any.Type] { get }

    /// How long each process remembers the answers to idempotency keys. See <doc:ExactlyOnce>.
    static var keyRetention: KeyRetention { get }

    /// The warnings about likely mistakes that are not logged for this kind.
    static var ignoredWarnings: Set<KindWarning> { get }

    /// Makes an instance. It may be slow or throw without blocking other processes.
    ///
    /// Acquire external resources in ``run()``: in a handover, the new instance is created before the old one ends.
    init(_ arguments: Arguments, actorSystem: HubActorSystem) async throws

    /// The optional body, which starts after activation and interleaves with calls. It is cancelled and awaited before
    /// a stop. If it returns, the process keeps serving calls. If it throws without being cancelled, the instance ends.
    func run() async throws
    /// Called last, after all calls and `run()` have ended. If they ignore cancellation, it is called after the
    /// process's `shutdown` time (5 seconds by default). The hub waits as long again for this method.
    func terminate(_ reason: TerminationReason) async
    /// Notifies the instance that it is active or on standby. Called before its first call and on every role change, if
    /// the hub runs processes on several nodes (``HubConfiguration/redundancy``). An active instance is passive while
    /// its node has no quorum.
    func roleChanged(to role: Role) async
}

extension HubProcess {
    /// By default, the type's name without its module, so renaming the type changes the kind.
    public static var kind: ProcessKind { ProcessKind(TypeText.unqualified(Self.self)) }
    /// By default empty, so callers receive the kind's own errors as a ``RemoteError``.
    public static var errors: [any (Error & Codable & Sendable).Type] { [] }
    /// By default empty, so no method is taken as safe to run twice.
    public static var idempotent: Set<MethodName> { [] }
    /// By default, calls run one at a time.
    public static var turns: Turns { .one }
    /// By default 10 seconds.
    public static var startDeadline: Duration { StartOptions.defaultDeadline }
    /// By default, it keeps the hub's settings.
    public static func configure(restarts: inout RestartSettings) {}
    /// By default zero, so the processes of a lost node start elsewhere at once.
    public static var lostNodeGrace: Duration { .zero }
    /// By default empty, so creating the hub checks no dependency for this kind.
    public static var dependencies: [any Any.Type] { [] }
    /// By default, keys are kept for a day, and the last 1,000 with their answers.
    public static var keyRetention: KeyRetention { KeyRetention() }
    /// By default empty.
    public static var ignoredWarnings: Set<KindWarning> { [] }

    /// By default, it returns at once, and the process only serves calls.
    public func run() async throws { actorSystem.plan(of: Self.self)?.noteUsualBody() }
    /// By default, it does nothing.
    public func terminate(_ reason: TerminationReason) async { actorSystem.plan(of: Self.self)?.noteUsualEnd() }
    /// By default, it does nothing.
    public func roleChanged(to role: Role) async {}
}

/// The arguments of a process that needs none.
public struct NoArguments: Codable, Sendable, Hashable {
    /// Creates the only value of this type.
    public init() {}
}

/// How a process schedules its calls.
public enum Turns: Hashable, Sendable {
    /// One call at a time, in the order of arrival; a call that awaits something keeps the next one waiting.
    case one
    /// Calls interleave where they suspend, as in any actor.
    case concurrent
}

/// Why an instance ended. More reasons may come with later versions.
public struct TerminationReason: Hashable, Sendable, CustomStringConvertible {
    private let wrapped: InstanceEnd.Reason

    init(_ wrapped: InstanceEnd.Reason) { self.wrapped = wrapped }

    /// The process was stopped explicitly or stopped itself.
    public static let stopped = TerminationReason(.stopped)
    /// The node is leaving the cluster.
    public static let shutdown = TerminationReason(.shutdown)
    /// The process moved, or another instance replaced this one.
    public static let superseded = TerminationReason(.superseded)
    /// The process received no call within its idle time. The next call starts it again.
    public static let idle = TerminationReason(.idle)
    /// ``HubProcess/run()`` threw; the text describes the error.
    public static func failed(_ failure: String) -> TerminationReason { TerminationReason(.failed(failure)) }

    /// The text of the error that ``HubProcess/run()`` threw; `nil` for other reasons.
    public var failure: String? {
        if case .failed(let failure) = wrapped { failure } else { nil }
    }

    public var description: String {
        switch wrapped {
        case .stopped: "stopped"
        case .shutdown: "shutdown"
        case .superseded, .promoted: "superseded"
        case .idle: "idle"
        case .failed(let failure): "failed: \(failure)"
        }
    }
}
