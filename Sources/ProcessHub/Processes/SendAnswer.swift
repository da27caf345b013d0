// SPDX-License-Identifier: Apache-2.0

internal import Distributed
public import HubCore

/// How a send (a call through the process's outbox) or an activity has ended.
///
/// The sender gets it in its *answer method*, the one that its `then` closure calls. `Value` is the result of the
/// receiver's method, or `Void`.
public enum SendAnswer<Value: Sendable>: Sendable {
    /// The method has returned this, and its state is saved.
    case value(Value)
    /// The method has thrown one of its kind's ``HubProcess/errors``. On a node that does not know that kind, it is a
    /// ``RemoteError``.
    case thrown(any Error)
    /// No answer will come. ``Outcome/executed`` means that the result could not be encoded, or exceeds 256 KiB.
    case givenUp(Outcome)
}

extension SendAnswer: Codable {
    /// Decodes an answer.
    public init(from decoder: any Decoder) throws {
        // A tag comes first: 0 for a value, 1 for a registered error, 2 for `givenUp`, and 3 for a `RemoteError`.
        var list = try decoder.unkeyedContainer()
        switch try list.decode(Int.self) {
        case 0:
            let decoded: Any = if let type = Value.self as? any Decodable.Type { try list.decode(type) } else { () }
            guard let value = decoded as? Value else {
                throw DecodingError.dataCorruptedError(in: list, debugDescription: "\(Value.self) is not Decodable")
            }
            self = .value(value)
        case 1:
            let error = try list.decode(EncodedError.self)
            let system = decoder.userInfo[.actorSystemKey]
            self = .thrown((system as? HubActorSystem)?.calls.sender.decoded(error) ?? error)
        case 2: self = .givenUp(try list.decode(Outcome.self))
        default: self = .thrown(try list.decode(RemoteError.self))
        }
    }

    /// Encodes the answer. An error becomes a ``RemoteError``.
    public func encode(to encoder: any Encoder) throws {
        if case .thrown(let placeholder as Placeholder) = self { return try placeholder.token.encode(to: encoder) }
        var list = encoder.unkeyedContainer()
        switch self {
        case .value(let value):
            try list.encode(0)
            if let value = value as? any Encodable { try list.encode(value) } else { try list.encodeNil() }
        case .givenUp(let outcome):
            try list.encode(2)
            try list.encode(outcome)
        case .thrown(let error):
            try list.encode(3)
            try list.encode(error as? RemoteError ?? RemoteError(describing: error))
        }
    }
}

/// Stands for the answer while the call of an answer method is recorded. Its random token marks the answer's position
/// in the encoded arguments.
struct Placeholder: Error {
    let token = String(UInt128.random(in: 0 ... .max), radix: 36)
}

extension HubProcess {
    /// Sends a call like ``send(to:deadline:_:)``, and has one of this process's own methods called once with the result.
    ///
    /// ```swift
    /// try await send(to: bank) { try await $0.charge(cents) } then: { try await $0.charged($1) }
    /// ```
    ///
    /// An error that the receiver lists in its `errors` ends the send at once. The answer method runs like a timer: it
    /// is repeated if it throws, and a stop cancels it.
    ///
    /// - Parameters:
    ///   - receiver: the process to call.
    ///   - deadline: how long one attempt may take.
    ///   - call: its first call to the given process is kept with its arguments, and no code after that runs.
    ///   - then: runs now, with a stand-in for the answer, which it must pass on unchanged to a method of the given
    ///     process.
    /// - Throws: ``HubError`` as ``send(to:deadline:_:)`` does, and ``HubError/Code/invalidConfiguration`` unless `then` passes on
    ///   the answer exactly once. Nothing is sent then.
    public func send<Other: HubProcess, T: Sendable, U>(
        to receiver: Other, deadline: Duration? = nil, _ call: @Sendable (Other) async throws -> T,
        then: @Sendable (Self, SendAnswer<T>) async throws -> U
    ) async throws {
        let systemState = ownSystemState
        systemState.block()
        defer { systemState.release(1) }
        try await send(call, to: receiver, try await callBack(then), deadline: deadline)
    }

    /// Records the call that the closure `then` makes, with a gap in its arguments where the answer will be inserted.
    func callBack<T: Sendable, U>(_ then: @Sendable (Self, SendAnswer<T>) async throws -> U) async throws -> CallBack {
        let placeholder = Placeholder()
        return try await callBack(around: placeholder.token) { try await then($0, .thrown(placeholder)) }
    }

    /// Records a call to this process, with a gap where its arguments have the token.
    func callBack<U>(around token: String, _ call: @Sendable (Self) async throws -> U) async throws -> CallBack {
        var kept = try await capture(call, to: self).call
        let places = kept.arguments.ranges(of: try actorSystem.calls.codec.encode(token))
        guard places.count == 1 else {
            let why = "the closure `then` runs before the answer or end exists: it must pass it on, once and unchanged"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
        kept.arguments.removeSubrange(places[0])
        return CallBack(kept, answerAt: places[0].lowerBound)
    }
}
