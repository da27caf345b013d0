// SPDX-License-Identifier: Apache-2.0

internal import Distributed
public import HubCore
internal import HubWire

// A *send* is a call that is saved in the sender's outbox together with its state, and then retried until it is
// delivered.

extension HubProcess {
    /// Calls another process once, if and only if the current state of this process is kept.
    ///
    /// ```swift
    /// try await send(to: other) { try await $0.credit(amount) }
    /// balance -= amount
    /// ```
    ///
    /// It returns without waiting. The call leaves after this process's state has been saved, and is repeated until the
    /// receiver has saved its own. Sends to one receiver run in order. One that cannot be delivered ends in the hook
    /// ``HookKey/sendFailed`` and as a ``DeadLetter``. See <doc:Sends>.
    ///
    /// If this process stops, a library process delivers its sends: the *outbox drainer* `$hub.heir:ID`. The sends of a
    /// fresh entity with the same id may overtake them. An answer that had arrived before the stop, and was not handled
    /// yet, becomes a dead letter.
    ///
    /// - Parameters:
    ///   - receiver: a reference from ``Hub/process(_:as:orStart:metadata:tags:idle:)`` starts it if necessary.
    ///   - deadline: how long one attempt may take before it is cancelled: at most an hour, and the node's call deadline
    ///     by default. The receiver answers no other call meanwhile, so prefer an ``Activity`` for an outside service.
    ///   - call: its first call to the given process is kept with its arguments, and no code after that runs.
    /// - Throws: ``HubError`` if the arguments cannot be encoded or the deadline is out of range, or with
    ///   ``HubError/Code/overloaded`` if too many sends are pending. Nothing is sent then.
    public func send<Other: HubProcess, T>(
        to receiver: Other, deadline: Duration? = nil, _ call: @Sendable (Other) async throws -> T
    ) async throws {
        try await send(call, to: receiver, nil, deadline: deadline)
    }

    func send<Other: HubProcess, T>(
        _ call: @Sendable (Other) async throws -> T, to receiver: Other, _ then: CallBack?, deadline: Duration? = nil
    )
        async throws
    {
        guard deadline.map({ $0 > .zero && $0 <= Limits.sendDeadline }) ?? true else {
            let why = "a send's deadline must be positive, and at most an hour"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
        // An enclosing `withCallDeadline` also sets the send's deadline, if it allows more time than the default.
        let asked = CallFrame.current.explicitLimit.map { min(Clock.elapsed().duration(to: $0), Limits.sendDeadline) }
        let deadline = deadline ?? asked.flatMap { $0 > actorSystem.calls.callDeadline ? $0 : nil }
        let id = receiver.id
        try id.hub.validate()
        try id.child.validate()
        try checkMaySend("send")
        let start = actorSystem.calls.kinds.spec(of: id, try actorSystem.calls.kinds.register(Other.self).kind)
        // If the answer changes this process, its history names the receiver as the origin.
        let answerer = then == nil ? nil : actorSystem.calls.kinds.origin(.sender, named: id.child.rawValue)
        let headers = CallTrace.saved.bytes + CallTrace(answerOrigin: answerer).bytes
        try await keep(call, to: receiver) { kept, kind, scheduler throws(HubError) in
            try Self.checkNotStopped(self.id, scheduler)
            var kept = kept
            kept.values += headers
            try scheduler.send(
                kept, to: Receiver(id.child, of: id.hub, kind: kind), start: start, then: then, deadline: deadline)
        }
    }

    /// Throws if the code is the `run()` of an entity, outside any call. `act` names the attempted action in the error.
    func checkMaySend(_ act: String) throws(HubError) {
        guard let info = id.info, info.entity != nil, info.inOpenCall({ _ in true }) == nil,
            ProcessCode.current?.site == .body
        else { return }
        let why = "\(id): the run() of an entity cannot \(act), because it cannot change the state: use a timer"
        throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
    }

    /// Throws if a process whose state is stored or replicated has already asked to stop.
    static func checkNotStopped(_ id: ProcessID, _ scheduler: Scheduler) throws(HubError) {
        guard scheduler.settings.hasCopies, id.info?.isStopAsked == true else { return }
        let why = "\(id) has stopped, so a crash would lose the send: send before context.stop()"
        throw HubError(.processStopped, why, outcome: .notExecuted)
    }
}

/// A send that its receiver has yet to confirm.
public struct PendingSend: Hashable, Sendable {
    /// The receiver sees it as ``ProcessContext/callID``, unless this is the retry of a dead letter.
    public let id: String
    /// The process that it is for.
    public let receiver: ProcessID
    /// The method that it calls.
    public let method: MethodName
    /// How often that method has thrown.
    public let failures: Int
    /// Why the last attempt has failed.
    public let lastError: String?

    init(_ send: SavedSend) {
        id = send.id.text
        method = send.call.method
        failures = send.failures.count
        receiver = ProcessID(hub: send.receiver.hub, child: send.receiver.child)
        lastError = send.failures.last.isEmpty ? nil : send.failures.last
    }
}

extension ProcessContext {
    /// The process's sends that are not confirmed yet, in their order for each receiver.
    public var pendingSends: [PendingSend] {
        id.info?.readSystemState(\.allSends)?.filter { !$0.isActivity }.map(PendingSend.init) ?? []
    }
}

extension HookKey where Payload == FailedSend {
    /// A process on this node has given up a send. A crash or a shutdown may report the same send again.
    ///
    /// If your hook gives money back, do that only when the outcome is not `unknown`, and use the send's id as the
    /// idempotency key of the refund. A move or a stop of the sender does not wait for the hook. The sender's next node
    /// reports the send again, unless it hears within seconds that the hook has returned.
    public static var sendFailed: Self { Self("sendFailed") }
}

/// A send that was given up: its receiver does not exist, keeps throwing, or was out of reach for a day.
public struct FailedSend: Sendable {
    /// The process that made it.
    public let sender: ProcessID
    /// Its id, its receiver and the last error.
    public let send: PendingSend
    /// ``Outcome/unknown`` if an attempt may have succeeded without the sender learning of it.
    public let outcome: Outcome
    /// The activity's key, if the send stands for an ``Activity``. The send's method is then the activity's name, and
    /// its one argument the activity.
    public let activityKey: String?
    private let arguments: [UInt8]
    private let codec: Codec

    init(_ kept: SavedSend, from sender: ProcessID, _ codec: Codec) {
        self.sender = sender
        send = PendingSend(kept)
        outcome = kept.abandoned ?? .unknown
        activityKey = kept.isActivity ? kept.receiver.child.rawValue : nil
        arguments = kept.call.arguments
        self.codec = codec
    }

    /// The arguments as they are encoded. The method that gave them their types may be gone.
    package var plainArguments: any Encodable {
        if arguments.isEmpty { return [Int]() }
        return PlainValue((try? ValueTree(decoding: arguments)) ?? .bytes(arguments))
    }

    /// Decodes the call's arguments: `let (amount, note) = try failed.arguments(Int.self, String.self)`.
    ///
    /// - Parameter types: the types of the first arguments, or of all.
    /// - Throws: if the call has fewer arguments, or others.
    public func arguments<each Value: Decodable>(_ types: repeat (each Value).Type) throws -> (repeat each Value) {
        var offset = CallArray.header(of: arguments)?.offset ?? 0
        return (repeat try codec.decodePrefix(each types, from: arguments, at: &offset))
    }
}
