// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import Foundation
internal import HTTPTypes
public import HubClient
public import ProcessHub
internal import Synchronization

// How a server exposes its processes to clients, as commands, reads and live values. Each `expose` registers a named
// endpoint. A request to it passes `allow` and the user's quotas before it reaches the process.

extension Gateway {
    /// The entities of a kind. A client's id is the entity's key.
    public subscript<Kind: Entity>(kind: Kind.Type) -> Processes<Kind> {
        Processes(gateway: self, find: { [hub] in hub[Kind.self, $0] }, idsNameKind: true)
    }

    /// Processes that are not entities.
    ///
    /// - Parameter find: turns a client's id into a reference, after `allow` has agreed. Give the id a prefix, so that
    ///   clients cannot take the ids of other kinds.
    public func processes<Kind: HubProcess>(_ find: @escaping @Sendable (String) throws -> Kind) -> Processes<Kind> {
        Processes(gateway: self, find: find, idsNameKind: false)
    }

    /// The processes of one kind, on which you expose commands, reads and live values.
    public struct Processes<Kind: HubProcess>: Sendable {
        /// Decides whether a user may reach the process with an id. It runs for every attempt, before anything starts.
        public typealias Rule = @Sendable (_ user: User, _ id: String) async throws -> Bool

        let gateway: Gateway
        let find: @Sendable (String) throws -> Kind
        /// Whether the process ids include the kind, as those of entities do. `find` then cannot return another kind.
        let idsNameKind: Bool
    }
}

extension Gateway.Processes {
    /// Lets clients run a command. The kind must list the command's refusal in its `errors`.
    ///
    /// `run` is called for every attempt. It must make one call to the process or one transaction, with the same
    /// arguments each time. `allow` checks only the id that the client addresses.
    ///
    /// - Parameters:
    ///   - command: the declaration that clients share.
    ///   - allow: whether a user may reach an id.
    ///   - run: gets the process, the input and the user.
    /// - Throws: `HubError` if the name is invalid or already exposed, or the kind does not list the refusal.
    @_disfavoredOverload  // A closure without `return` would fit the output `Nothing` here too.
    public func expose<Input, Output, Refusal>(
        _ command: Command<Input, Output, Refusal>, allow: @escaping Rule,
        run: @escaping @Sendable (Kind, Input, User) async throws -> Output
    ) throws(HubError) {
        guard Refusal.self == Never.self || Self.lists(Refusal.self) else {
            throw Self.mistake("\(command.name): add \(Refusal.self) to the `errors` of \(Kind.kind)")
        }
        try gateway.add(
            command.name, as: .command,
            .call { call, json, caller in
                let (key, born) = try Self.key(of: call, from: caller)
                // Clients keep the text of the input for their repeats, but may write the fields before it in any order.
                let request = json[(json.range(of: Data(#""input""#.utf8))?.lowerBound ?? json.startIndex)...]
                return try await answer(call, json, caller, allow, isCommand: true) { process, input in
                    do {
                        return try await withIdempotencyKey(key, born: born, request: request) {
                            try await run(process, input, caller.user)
                        }
                    } catch let refusal as Refusal {
                        var fault = GatewayFault.thrown
                        fault.value = refusal
                        throw fault
                    }
                }
            })
        gateway.kinds.withLock { $0[command.name] = Kind.kind }
        gateway.describe(.command, command.name, [.input: Input.self, .output: Output.self, .refusal: Refusal.self])
    }

    /// Lets clients run a command that has no output.
    ///
    /// - Parameters:
    ///   - command: the declaration that clients share.
    ///   - allow: whether a user may reach an id.
    ///   - run: gets the process, the input and the user.
    /// - Throws: `HubError` if the name is invalid or already exposed, or the kind does not list the refusal.
    public func expose<Input, Refusal>(
        _ command: Command<Input, Nothing, Refusal>, allow: @escaping Rule,
        run: @escaping @Sendable (Kind, Input, User) async throws -> Void
    ) throws(HubError) {
        try expose(command, allow: allow) { process, input, user -> Nothing in
            try await run(process, input, user)
            return Nothing()
        }
    }

    /// Lets clients ask a process. `run` must change nothing, because a repeated request runs again.
    ///
    /// - Parameters:
    ///   - lookup: the declaration that clients share.
    ///   - allow: whether a user may reach an id.
    ///   - run: gets the process, the input and the user.
    /// - Throws: `HubError` if the name is invalid or already exposed.
    public func expose<Input, Output>(
        _ lookup: Lookup<Input, Output>, allow: @escaping Rule,
        run: @escaping @Sendable (Kind, Input, User) async throws -> Output
    ) throws(HubError) {
        try gateway.add(
            lookup.name, as: .read,
            .call { call, json, caller in
                try await answer(call, json, caller, allow, isCommand: false) { try await run($0, $1, caller.user) }
            })
        gateway.describe(.lookup, lookup.name, [.input: Input.self, .output: Output.self])
    }

    /// Lets clients ask a process for something that is the same for every user.
    ///
    /// - Parameters:
    ///   - read: the declaration that clients share.
    ///   - allow: whether a user may reach an id.
    ///   - run: asks the process, and changes nothing.
    /// - Throws: `HubError` if the name is invalid or already exposed.
    public func expose<Output>(
        _ read: Read<Output>, allow: @escaping Rule, run: @escaping @Sendable (Kind) async throws -> Output
    ) throws(HubError) {
        try expose(read, allow: allow) { process, _, _ in try await run(process) }
    }

    /// Lets clients follow a process. Whoever `allow` admits gets the events that follow their snapshot, the process's
    /// signals, and the output of its activities.
    ///
    /// `snapshot` makes one call to the process. It does not run for a client that resumes. If the kind is
    /// `PresenceTracking`, whoever follows is present.
    ///
    /// - Parameters:
    ///   - live: the declaration that clients share.
    ///   - allow: whether a user may reach an id. Its answer holds for ``GatewayLimits/allowTime``.
    ///   - snapshot: returns the value that later events change.
    /// - Throws: `HubError` if the name is invalid or already exposed.
    public func expose<Value>(
        _ live: Live<Value, Kind.Event>, allow: @escaping Rule,
        snapshot: @escaping @Sendable (Kind) async throws -> Value
    ) throws(HubError) where Kind: Publishing {
        let tracksPresence = Kind.self is any PresenceTracking.Type
        let shared = SharedEvents(Kind.eventRetention)
        try gateway.add(
            live.name, as: .live,
            .live { feed, caller in
                let start = ContinuousClock.now
                let stopwatch = Stopwatch()
                let process: Kind
                let authorization = Authorization(validFor: gateway.limits.allowTime) { [id = feed.id] in
                    try await allow(caller.user, id)
                }
                feed.authorization = authorization
                do {
                    process = try await reach(feed.id, for: caller) { _, _ in
                        try await authorization.check()
                        return true
                    }
                } catch {
                    if let follower = feed.follower.take() { gateway.attendance.leave(follower, isClosed: true) }
                    throw error
                }
                // Count the user as present at the entity until the subscription ends.
                if tracksPresence, feed.follower == nil, let entity = process as? any PresenceTracking {
                    try await caller.traffic.streams.spend(bytes: GatewayLimits.leastBytes.join)
                    feed.follower = gateway.attendance.add(caller.user.id.description, at: entity) {
                        _ = gateway.report(GatewayFault(calling: $0), of: live.name, to: caller.logger)
                    }
                    feed.stream.watchClient()
                }
                let events: EventStream<Kind.Event>
                let listener = feed.client == nil ? nil : process.listenToSignals()
                let signature = CursorSignature(
                    secret: await gateway.hub.signingSecret(), account: caller.account, process: process.id)
                let age = gateway.limits.streamTime + GatewayLimits.resumingTime
                let cursor = feed.cursor.take().flatMap { signature.verified($0, notOlderThan: age) }
                // Never resume from `.start`: that cursor would also match a process that was stopped and started
                // again.
                if let cursor, cursor != .start, try await isOfKind(process) {
                    events = process.events(after: cursor).untilEdit
                    feed.ticket = signature.ticket(from: cursor)
                    try await feed.write("resumed", ["cursor": "\(cursor)\(feed.ticket)"])
                } else {
                    (events, feed.ticket) = try await stopwatch.time { [feed] in
                        try await feed.write(snapshot, of: process, signature, countedIn: caller.traffic.streams)
                    }
                }
                feed.meter?.record(.ok, in: .now - start, stopwatch)
                try await feed.relay(events, shared, listener, to: caller.user.id.description)
            })
        gateway.describe(.live, live.name, [.output: Value.self, .event: Kind.Event.self])
    }

    /// Whether the process is of this kind. A call checks that by itself, but a subscription does not.
    func isOfKind(_ process: Kind) async throws -> Bool {
        if idsNameKind { return true }
        guard process.id.hub == gateway.hub.id else { return false }
        return try await gateway.hub.kind(of: process.id.child) == Kind.kind
    }

    /// Validates and authorizes a client's id, and returns the process. There is no other way from an id to a process.
    func reach(_ id: String, for caller: Gateway.Caller, _ allow: Rule) async throws(GatewayFault) -> Kind {
        do {
            guard id.utf8.count <= gateway.limits.idBytes else { throw GatewayFault(.badRequest, "invalidName") }
            try ChildID(id).validate()
            try id.checkComposed("the id")
            guard try await allow(caller.user, id) else { throw GatewayFault.forbidden }
            let process = try find(id)
            try gateway.quotas.withLock { try $0.admitID(process.id.hashValue, of: caller.account, at: .now) }
            return process
        } catch {
            throw GatewayFault(preparing: error)
        }
    }

    /// Runs a command or a read: authorizes it, decodes its input, calls the process, and encodes the response's body.
    private func answer<Input: Decodable, Output: Encodable>(
        _ call: Wire.Call, _ json: Data, _ caller: Gateway.Caller, _ allow: Rule, isCommand: Bool,
        run: (Kind, Input) async throws -> Output
    ) async throws -> Data {
        let process = try await reach(call.id, for: caller, allow)
        let input = try await caller.decode(json) { try Wire.input(Input.self, in: json) }
        // A read is safe to retry, so it is refused if the user gets into debt. But if its own input has already caused
        // the debt, a retry would be refused too, so it is allowed.
        let excess: Traffic.Excess = caller.traffic.requests.isExhausted ? .allow : .refuse
        let fetch = isCommand ? nil : try await caller.traffic.requests.beginFetch(inDebt: excess)
        defer { fetch?.leave() }
        do {
            func timed() async throws -> Output { try await caller.stopwatch.time { try await run(process, input) } }
            let output = try await gateway.hub.withRequest(to: process.id, of: Kind.kind, age: call.age) {
                try await withCallDeadline(GatewayLimits.requestTime) {
                    // Attach the user's id to the call only if an entity's history may record it.
                    guard gateway.hub.namesOrigins || (Kind.self as? any Entity.Type)?.history != nil else {
                        return try await timed()
                    }
                    return try await withHistoryUser(caller.user.id.description, timed)
                }
            }
            return try await caller.traffic.requests.spend(
                inDebt: .allow, on: { try JSONObject.answer(with: output) }, bytes: \.count)
        } catch let error where Self.lists(type(of: error)) {
            throw RemoteError(describing: error)
        }
    }

    /// The command's idempotency key, scoped to its user, and the time of its first attempt. No part of the key
    /// contains a space, so two users cannot produce the same key.
    private static func key(of call: Wire.Call, from caller: Gateway.Caller) throws(GatewayFault) -> (String, Date) {
        if call.key == nil { throw .wrong("key", needs: "a key, because it is a command: call it, and do not read it") }
        let key = try GatewayFault.word(call.key, in: "key")
        guard let birth = call.born, birth >= 0 else { throw .wrong("born", needs: "the milliseconds since 1970") }
        let born = Date(timeIntervalSince1970: Double(birth) / 1_000)
        // Refuse a time in the future. Once the process had evicted such a key, all older keys would count as expired.
        guard born.timeIntervalSinceNow <= GatewayLimits.skewSeconds else {
            throw GatewayFault(.badRequest, "tooEarly", retry: true)
        }
        return ("app \(caller.account) \(call.name) \(key)", born)
    }

    private static func lists(_ error: any Error.Type) -> Bool {
        Kind.errors.contains { ObjectIdentifier($0) == ObjectIdentifier(error) }
    }

    private static func mistake(_ why: String) -> HubError {
        HubError(.invalidConfiguration, why, outcome: .notExecuted)
    }
}
