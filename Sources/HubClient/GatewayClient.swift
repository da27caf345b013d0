// SPDX-License-Identifier: Apache-2.0

public import Foundation

#if canImport(FoundationNetworking)
    public import FoundationNetworking
#endif

/// Calls and follows processes through a gateway, for one user. Make one when the user signs in, and share it.
///
/// Each client has its own order of commands, and so has an ``Outbox``, whose commands bring no optimistic updates. Up
/// to 1,000 ordered commands for one id can wait, and up to 32 of them share a request. A command's time includes its
/// wait. If that time ends or the call is cancelled meanwhile, it fails with the code `waitingForCommand`.
public struct GatewayClient: Sendable {
    let connection: Connection
    let streams: Streams
    private let signals: SignalQueue

    /// Creates a client. It connects when it is first used.
    ///
    /// - Parameters:
    ///   - url: where the gateway is, such as `https://example.com/hub`.
    ///   - user: the id that the server gives this user. A token of anybody else is rejected.
    ///   - session: the settings for HTTP; by default, ephemeral ones.
    ///   - token: returns a bearer token, or `nil` to send none. It is called before the first request and after the
    ///     last token was rejected, never twice at once.
    public init(
        _ url: URL, user: String, session: URLSessionConfiguration? = nil,
        token: @escaping @Sendable () async throws -> String?
    ) {
        let settings = session ?? .ephemeral
        connection = Connection(user: user, transport: SessionTransport(url, settings).send, token: token)
        // Calls and streams must not take each other's connections, of which a session has few.
        streams = Streams(connection, over: SessionTransport(url, settings).send)
        signals = SignalQueue(connection)
    }

    init(user: String, transport: @escaping Transport, token: @escaping @Sendable () async throws -> String?) {
        connection = Connection(user: user, transport: transport, token: token)
        streams = Streams(connection, over: transport)
        signals = SignalQueue(connection)
    }

    /// Runs a command, and repeats its request until the outcome is known. It takes effect at most once.
    ///
    /// - Parameters:
    ///   - command: what to run.
    ///   - id: names the process.
    ///   - input: the command's input.
    ///   - time: no attempt begins after this, or after the task is cancelled. One may take 15 seconds.
    ///   - waitsForLists: `false` returns with the answer, although the client's lists may not show the command yet.
    ///   - optimistic: what the client's lists show until they have the command. See ``LiveList/optimistic(_:)``.
    ///   - ordered: whether it runs after the client's earlier ordered commands for this kind and id. By default, a
    ///     command is ordered if it has an optimistic update. If its time ends before a request has carried it, it is
    ///     not executed. It also goes after an `unknown` outcome, although that command may still run.
    ///   - isolation: the caller's actor, on which the command takes its place in that order.
    /// - Throws: ``CallError``, which says whether the command was refused, did not run or may have run.
    @discardableResult
    public func call<Input, Output, Refusal>(
        _ command: Command<Input, Output, Refusal>, _ id: String, _ input: Input, within time: Duration = .seconds(30),
        waitsForLists: Bool = true, optimistic: [OptimisticUpdate] = [], ordered: Bool? = nil,
        isolation: isolated (any Actor)? = #isolation
    ) async throws(CallError<Refusal>) -> Output {
        guard let json = try? Wire.encode(input) else { throw .notExecuted(code: "unencodableArguments") }
        // Before the first suspension, after which a later call could overtake this one.
        let isOrdered = ordered ?? !optimistic.isEmpty
        let place = isOrdered ? connection.order.join(command.name, id) : nil
        if isOrdered, place == nil { throw .notExecuted(code: "tooManyRequests") }
        let call = Wire.Call(name: command.name, id: id, key: UUID().uuidString)
        let reply = await streams.showing(call, waits: waitsForLists, optimistic: optimistic) { call in
            await send(call, json, from: place, within: time, hasUpdates: !optimistic.isEmpty)
        }
        return try reply.result(or: Refusal.self).get()
    }

    /// Runs a command that has no input.
    ///
    /// - Parameters:
    ///   - command: what to run.
    ///   - id: names the process.
    ///   - time: no attempt begins after this.
    ///   - waitsForLists: `false` returns with the answer, although the client's lists may not show the command yet.
    ///   - optimistic: what the client's lists show until they have the command. See ``LiveList/optimistic(_:)``.
    ///   - ordered: whether it runs after the client's earlier ordered commands for this kind and id. By default, a
    ///     command is ordered if it has an optimistic update. If its time ends before a request has carried it, it is
    ///     not executed. It also goes after an `unknown` outcome, although that command may still run.
    ///   - isolation: the caller's actor, on which the command takes its place in that order.
    /// - Throws: ``CallError``, which says whether the command was refused, did not run or may have run.
    @discardableResult
    public func call<Output, Refusal>(
        _ command: Command<Nothing, Output, Refusal>, _ id: String, within time: Duration = .seconds(30),
        waitsForLists: Bool = true, optimistic: [OptimisticUpdate] = [], ordered: Bool? = nil,
        isolation: isolated (any Actor)? = #isolation
    ) async throws(CallError<Refusal>) -> Output {
        try await call(
            command, id, Nothing(), within: time, waitsForLists: waitsForLists, optimistic: optimistic, ordered: ordered
        )
    }

    /// Asks a process, and repeats the request as for a command.
    ///
    /// - Parameters:
    ///   - lookup: what to ask.
    ///   - id: names the process.
    ///   - input: the lookup's input.
    ///   - time: no attempt begins after this.
    /// - Throws: ``CallError`` if the request is rejected, or gets no usable answer in time.
    public func read<Input, Output>(
        _ lookup: Lookup<Input, Output>, _ id: String, _ input: Input, within time: Duration = .seconds(30)
    ) async throws(CallError<Never>) -> Output {
        guard let json = try? Wire.encode(input) else { throw .notExecuted(code: "unencodableArguments") }
        let reply = await connection.perform(Wire.Call(name: lookup.name, id: id), input: json, within: time)
        return try reply.result(or: Never.self).get()
    }

    /// Asks a process without an input.
    ///
    /// - Parameters:
    ///   - read: what to ask.
    ///   - id: names the process.
    ///   - time: no attempt begins after this.
    /// - Throws: ``CallError`` if the request is rejected, or gets no usable answer in time.
    public func read<Output>(
        _ read: Read<Output>, _ id: String, within time: Duration = .seconds(30)
    ) async throws(CallError<Never>) -> Output {
        try await self.read(read, id, Nothing(), within: time)
    }

    /// The states of a live value, until the task is cancelled or nothing holds the sequence.
    ///
    /// A slow reader skips to the newest state, which includes every event. For a view, use ``Following``.
    public func follow<Value, Event>(_ live: Live<Value, Event>, of id: String) async -> AsyncStream<LiveState<Value>> {
        await streams.follow(live, of: id)
    }

    /// The states of a list, until the task is cancelled or nothing holds the sequence. For a view, use ``Following``.
    public func follow<Input, Value>(_ list: LiveList<Input, Value>, _ input: Input) async
        -> AsyncStream<LiveState<Value>>
    {
        await streams.follow(list, input)
    }

    /// The states of a list without an input.
    public func follow<Value>(_ list: LiveList<Nothing, Value>) async -> AsyncStream<LiveState<Value>> {
        await follow(list, Nothing())
    }

    /// Sends a signal to the other followers of a process. It returns at once, and is never repeated.
    ///
    /// - Parameters:
    ///   - signal: what to send.
    ///   - id: names the process.
    ///   - value: at most 16 KiB as JSON.
    ///   - failed: gets a code such as `forbidden` if no gateway has taken the signal.
    public func signal<Value>(
        _ signal: Signal<Value>, _ id: String, _ value: Value, failed: @escaping @Sendable (String) -> Void = { _ in }
    ) {
        signals.add(signal.name, id, value, failed: failed)
    }

    /// Sends a command with or after those ahead of it. The next goes at its answer, before any list shows it.
    private func send(
        _ call: Wire.Call, _ input: Data, from place: CommandOrder.Place?, within time: Duration, hasUpdates: Bool
    ) async -> Reply {
        let attempted: @Sendable (Bool) async -> Void = { [key = call.key] mayRun in
            if let key, hasUpdates { await streams.attempted(key, mayRun: mayRun) }
        }
        guard let place else { return await connection.perform(call, input: input, within: time, attempted: attempted) }
        defer { connection.order.leave(place) }
        var waiting = CommandOrder.Waiting(call: call, input: input, deadline: .now + time, attempted: attempted)
        waiting.call.user = connection.user
        let (command, answer, mayGo) = await connection.order.wait(at: place, with: waiting)
        return await connection.perform(
            command.call, input: input,
            Attempts(isInDoubt: command.isInDoubt, answer: answer ?? (mayGo ? nil : .waited)),
            within: mayGo ? command.deadline - .now : .zero, at: place, attempted: attempted)
    }
}
