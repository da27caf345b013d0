// SPDX-License-Identifier: Apache-2.0

public import Foundation

#if canImport(FoundationNetworking)
    public import FoundationNetworking
#endif

/// Calls and follows processes through a gateway, for one user. Make one when the user signs in, and share it.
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
    /// - Throws: ``CallError``, which says whether the command was refused, did not run or may have run.
    @discardableResult
    public func call<Input, Output, Refusal>(
        _ command: Command<Input, Output, Refusal>, _ id: String, _ input: Input, within time: Duration = .seconds(30),
        waitsForLists: Bool = true, optimistic: [OptimisticUpdate] = []
    ) async throws(CallError<Refusal>) -> Output {
        let call = Wire.Call(name: command.name, id: id, key: UUID().uuidString)
        return try await perform(call, input, time, waits: waitsForLists, optimistic).result(or: Refusal.self).get()
    }

    /// Runs a command that has no input.
    ///
    /// - Parameters:
    ///   - command: what to run.
    ///   - id: names the process.
    ///   - time: no attempt begins after this.
    ///   - waitsForLists: `false` returns with the answer, although the client's lists may not show the command yet.
    ///   - optimistic: what the client's lists show until they have the command. See ``LiveList/optimistic(_:)``.
    /// - Throws: ``CallError``, which says whether the command was refused, did not run or may have run.
    @discardableResult
    public func call<Output, Refusal>(
        _ command: Command<Nothing, Output, Refusal>, _ id: String, within time: Duration = .seconds(30),
        waitsForLists: Bool = true, optimistic: [OptimisticUpdate] = []
    ) async throws(CallError<Refusal>) -> Output {
        try await call(command, id, Nothing(), within: time, waitsForLists: waitsForLists, optimistic: optimistic)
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
        try await perform(Wire.Call(name: lookup.name, id: id), input, time).result(or: Never.self).get()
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

    private func perform(
        _ call: Wire.Call, _ input: some Encodable, _ time: Duration, waits: Bool = true,
        _ optimistic: [OptimisticUpdate] = []
    ) async -> Reply {
        guard let json = try? Wire.encode(input) else { return Reply(Wire.Fault("unencodableArguments")) }
        let attempted: @Sendable (Bool) async -> Void = { mayRun in
            if let key = call.key, !optimistic.isEmpty { await streams.attempted(key, mayRun: mayRun) }
        }
        return await streams.showing(call, waits: waits, optimistic: optimistic) {
            await connection.perform($0, input: json, within: time, attempted: attempted)
        }
    }
}
