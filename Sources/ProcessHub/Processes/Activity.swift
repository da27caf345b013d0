// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import Foundation
public import HubCore
internal import Synchronization

/// Work outside the cluster, such as a payment or a mail, that runs once the call which asked for it is saved.
///
/// List its type in ``HubConfiguration/activities``. Its properties are saved with the process's state. See
/// <doc:CallingOutsideServices>.
public protocol Activity: Codable, Sendable {
    /// What ``run(_:)`` returns. It must be `Codable` or `Void`.
    associatedtype Output: Sendable = Void

    /// The name under which it is saved; by default, that of its type.
    static var name: String { get }
    /// How long one attempt may take before it is cancelled; a minute by default, and at most a day.
    static var deadline: Duration { get }
    /// How long an attempt may go without output or a checkpoint before it is cancelled, and fails; by default, until
    /// its ``deadline``.
    static var silenceDeadline: Duration? { get }
    /// How many attempts of this type one node runs at a time; 16 by default.
    static var concurrency: Int { get }
    /// How many attempts of this type the whole cluster begins in a given time; unlimited by default.
    static var rate: ActivityRate { get }
    /// How often it is tried; by default 20 times, with pauses that double from a second to an hour.
    static var retry: ActivityRetry { get }
    /// The errors that are an answer, such as a declined card. They end the activity, and any other error is retried.
    static var errors: [any (Error & Codable & Sendable).Type] { get }
    /// Whether an attempt that returns after its task was cancelled has done all its work. By default its result does not
    /// count, because cancellation ends a loop over a stream without an error. Leave it `false` if `run` reads a stream,
    /// or an answer that was cut off counts as a success.
    static var finishesWhenCancelled: Bool { get }

    /// Whether this activity starts before the waiting activities of its type, which still get every fourth start. It
    /// is read once, in `perform`, and is `false` by default.
    var isUrgent: Bool { get }

    /// Makes one attempt. It does not block the process's calls, and may run again unless ``retry`` is
    /// ``ActivityRetry/never``. Throw ``RetryLater`` to choose the time of the next attempt.
    ///
    /// A trap in it counts as a trap of the process that has performed the activity.
    func run(_ context: ActivityContext) async throws -> Output
}

extension Activity {
    /// By default, the name of the type without its module.
    public static var name: String { String(describing: Self.self) }
    /// By default a minute.
    public static var deadline: Duration { .seconds(60) }
    /// By default `nil`.
    public static var silenceDeadline: Duration? { nil }
    /// By default 16.
    public static var concurrency: Int { 16 }
    /// By default unlimited.
    public static var rate: ActivityRate { .unlimited }
    /// By default 20 attempts, over about eight hours.
    public static var retry: ActivityRetry { .attempts(20) }
    /// By default empty, so every error is retried.
    public static var errors: [any (Error & Codable & Sendable).Type] { [] }
    /// By default `false`.
    public static var finishesWhenCancelled: Bool { false }
    /// By default `false`.
    public var isUrgent: Bool { false }
}

/// How often an ``Activity`` is tried.
public struct ActivityRetry: Hashable, Sendable {
    let attempts: Int
    let backOff: ClosedRange<Duration>

    /// The activity begins at most once. Use this for a service that takes no idempotency key.
    public static var never: Self { .attempts(1) }

    /// Gives up after `count` failed attempts. The first pause is the lower bound of `backOff`, and each later one is
    /// twice as long, up to the upper bound.
    ///
    /// An attempt that a shutdown cancels does not count. Among the first 1 000 attempts, nor does one that throws
    /// ``RetryLater``, or one that has changed the checkpoint, which also resets the pause. If `count` is 1, all count.
    public static func attempts(_ count: Int, backOff: ClosedRange<Duration> = .seconds(1) ... .seconds(3_600)) -> Self
    {
        Self(attempts: count, backOff: backOff)
    }
}

/// What an attempt of an ``Activity`` knows.
public struct ActivityContext: Sendable {
    /// A random UUID that is the same in every attempt, also after an operator's retry. Give it to the service as its
    /// idempotency key.
    public let key: String
    /// The number of this attempt, from 1. It includes attempts that have used up no retry, so it can exceed the
    /// limit of ``Activity/retry``.
    public let attempt: Int
    /// The clock that processes read.
    public let clock: HubClock
    let calls: CallDriver
    let hubID: HubID
    let environment: HubEnvironment
    /// The checkpoint that the attempt began with; empty if there was none.
    let inherited: [UInt8]
    let output: @Sendable ([UInt8]) -> Void
    let keepCheckpoint: @Sendable ([UInt8]) -> Void

    /// Adds a value to this attempt's output, which the followers of its process see at once. Nothing is saved, and it
    /// never waits. See <doc:Signals>.
    ///
    /// - Throws: ``HubError`` if the value has no JSON form, or one of more than 16 KiB.
    public func report(_ value: some Encodable) throws(HubError) { output(try SignalJSON.encode(value)) }

    /// Returns one of the ``HubConfiguration/dependencies`` of the hub on this node.
    ///
    /// - Throws: ``HubError`` with ``HubError/Code/invalidConfiguration`` if the hub has none of this type.
    public func dependency<Value: Sendable>(_ type: Value.Type) throws(HubError) -> Value {
        try environment.dependency(type)
    }
}

extension HubProcess {
    /// Runs an activity, if and only if the current state of this process is kept. It returns without waiting.
    ///
    /// An activity that fails for good becomes a ``DeadLetter``. See <doc:Activities>.
    ///
    /// - Returns: the activity's ``ActivityContext/key``.
    /// - Throws: ``HubError``: ``HubError/Code/invalidConfiguration`` if the hub does not list the activity's type, or
    ///   an error of ``send(to:deadline:_:)``. Nothing runs then.
    @discardableResult
    public func perform(_ activity: some Activity) async throws -> String { try keep(activity, then: nil) }

    /// Runs an activity like ``perform(_:)``, and then calls one of this process's own methods once with the result.
    ///
    /// - Parameters:
    ///   - activity: the work.
    ///   - then: runs now, with a stand-in for the answer, which it must pass on unchanged to a method of the given
    ///     process. That method runs like a timer: it is repeated if it throws, and a stop cancels it.
    /// - Returns: the activity's ``ActivityContext/key``.
    /// - Throws: ``HubError`` as ``perform(_:)`` does, and ``HubError/Code/invalidConfiguration`` unless `then` passes on
    ///   the answer exactly once. Nothing runs then.
    @discardableResult
    public func perform<Work: Activity, T>(
        _ activity: Work, then: @Sendable (Self, SendAnswer<Work.Output>) async throws -> T
    ) async throws -> String {
        let systemState = ownSystemState
        systemState.block()
        defer { systemState.release(1) }
        return try keep(activity, then: try await callBack(then))
    }

    /// Lets no further attempt of an activity begin, and cancels one that runs. A key that the process does not have
    /// changes nothing.
    ///
    /// If the attempt finishes before the cancellation reaches it, its result counts. Otherwise the activity is given
    /// up, without a dead letter.
    public func cancel(activity key: String) {
        guard id.info?.systemState != nil else { return }
        try? changeScheduler { [hub = id.hub] scheduler throws(HubError) in scheduler.cancel(activity: key, in: hub) }
    }

    /// Adds the activity to the process's outbox, as a call to a pseudo receiver whose id is the new key. Returns that
    /// key.
    private func keep<Work: Activity>(_ activity: Work, then: CallBack?) throws -> String {
        let key = UUID().uuidString.lowercased()
        let name = MethodName(Work.name)
        try checkMaySend("perform an activity")
        guard let delegate = id.info?.instance?.owner.systemStates else {
            throw HubError(.processStopped, "\(id): no hub runs this actor", outcome: .notExecuted)
        }
        try delegate.checkIsRegistered(Work.self, named: name)
        let answerer = then == nil ? nil : actorSystem.calls.kinds.origin(.activity, named: Work.name)
        let values = CallValues.bytes + CallTrace.saved.bytes + CallTrace(answerOrigin: answerer).bytes
        let call: SavedCall
        do { call = SavedCall(name, try actorSystem.calls.codec.encode([activity]), values: values) } catch {
            throw HubError(
                .unencodableArguments, "the activity \(name) cannot be encoded: \(error)", outcome: .notExecuted)
        }
        ownSystemState.state.withLock { $0.keptCalls += 1 }
        try changeScheduler { [id, isUrgent = activity.isUrgent] scheduler throws(HubError) in
            try Self.checkNotStopped(id, scheduler)
            try scheduler.send(
                call, to: Receiver(ChildID(key), of: id.hub, kind: .activity), start: nil, then: then,
                isUrgent: isUrgent)
        }
        return key
    }
}

/// An activity that has not ended.
public struct PendingActivity: Hashable, Sendable {
    /// Its ``ActivityContext/key``.
    public let key: String
    /// The ``Activity/name`` of its type.
    public let name: String
    /// How many attempts it has had, including one that is running.
    public let attempts: Int
    /// Whether an attempt is under way.
    public let isRunning: Bool
    /// Whether its process has cancelled it.
    public let isCancelled: Bool
    /// Why the last attempt has failed.
    public let lastError: String?
    /// When its pause after a failure ends. After that, or if this is `nil`, it runs or waits for its type's
    /// concurrency or rate limit.
    public let nextAttempt: HubClock.Instant?
    /// When the running attempt began, in milliseconds since 1970.
    package let began: Int64?

    init(_ send: SavedSend) {
        let failures = send.failures
        key = send.receiver.child.rawValue
        name = send.call.method.rawValue
        attempts = failures.count
        isRunning = failures.attempt != nil
        began = failures.attempt.map { Int64($0.time >> 16) }
        isCancelled = failures.isCancelled
        lastError = failures.last.isEmpty ? nil : failures.last
        // It is backing off if an attempt has failed, none is running, and the activity has not been given up.
        let pauses = failures.attempt == nil && failures.count > 0 && failures.retryAt > 0 && send.abandoned == nil
        nextAttempt = pauses ? HubClock.Instant(since1970: .nanoseconds(failures.retryAt)) : nil
    }
}

extension ProcessContext {
    /// The process's activities that have not ended, oldest first.
    public var pendingActivities: [PendingActivity] {
        id.info?.readSystemState(\.allSends)?.filter(\.isActivity).sorted { $0.id < $1.id }.map(PendingActivity.init)
            ?? []
    }
}
