// SPDX-License-Identifier: Apache-2.0

internal import Foundation
public import HubClient
internal import NIOCore
public import ProcessHub
internal import Synchronization

// Serves live lists: queries whose results are sent to a client again whenever they change.
//
// A client's lists show its own commands by the time that the commands return, although another node may stream them:
//
// 1. The gateway that answers a command sends a signal on the client's channel (`notice(of:)`).
// 2. Each of the client's lists hears it, and builds and runs its query again.
// 3. The list writes the result, and then a `shown` event with the command's key, for which the client waits.
//
// A client that asks for it gets a `Difference` from the last result instead, if that is much shorter.

extension Gateway {
    /// Lets clients follow a query. Clients with equal queries share its runs.
    ///
    /// - Parameters:
    ///   - list: the declaration that clients share.
    ///   - allow: whether a user may have the list with an input. Its answer holds for ``GatewayLimits/allowTime``.
    ///   - query: gets the input and the user. It runs again after each of the client's commands, and every 40 seconds.
    ///   - show: makes what the user may see of each result.
    /// - Throws: `HubError` if the name is invalid or already exposed.
    public func expose<Input, Found, Value>(
        _ list: LiveList<Input, Value>, allow: @escaping @Sendable (User, Input) async throws -> Bool,
        query: @escaping @Sendable (Input, User) async throws -> LiveQuery<Found>,
        show: @escaping @Sendable (Found, User) throws -> Value
    ) throws(HubError) {
        try expose(list, allow: allow, query: query, showing: { user in .immediate { try show($0, user) } })
    }

    /// Lets clients follow a query, with a `show` that can await, for example to add a customer's name to each order.
    ///
    /// `show` runs for each follower: when the query's result changes, and after each of the client's commands. A change
    /// of other data that it reads does not make it run. It gets one result at a time, and skips to the latest. A stream
    /// runs four at once.
    ///
    /// It is cancelled after ten seconds. If it throws, the client keeps its last value and is told that the list is
    /// not live, until a retry succeeds.
    ///
    /// - Throws: `HubError` if the name is invalid or already exposed.
    public func expose<Input, Found, Value>(
        _ list: LiveList<Input, Value>, allow: @escaping @Sendable (User, Input) async throws -> Bool,
        query: @escaping @Sendable (Input, User) async throws -> LiveQuery<Found>,
        show: @escaping @Sendable (Found, User) async throws -> Value
    ) throws(HubError) {
        try expose(list, allow: allow, query: query, showing: { user in .awaited { try await show($0, user) } })
    }

    private func expose<Input, Found, Value>(
        _ list: LiveList<Input, Value>, allow: @escaping @Sendable (User, Input) async throws -> Bool,
        query: @escaping @Sendable (Input, User) async throws -> LiveQuery<Found>,
        showing: @escaping @Sendable (User) -> Show<Found, Value>
    ) throws(HubError) {
        try add(
            list.name, as: .list,
            .live { feed, caller in
                let input: Input = try await self.input(in: feed.id, from: caller)
                let authorization = Authorization(validFor: self.limits.allowTime) {
                    try await allow(caller.user, input)
                }
                feed.authorization = authorization
                try await self.serve(list: feed, to: caller, show: showing(caller.user)) {
                    try await authorization.check()
                    do { return try await query(input, caller.user) } catch { throw GatewayFault(preparing: error) }
                }
            })
        describe(.list, list.name, [.input: Input.self, .output: Value.self])
    }

    /// Runs one client's feed of a list: follows the query, writes its results, and rebuilds the query when needed.
    private func serve<Found, Value: Encodable & Sendable>(
        list feed: FeedWriter, to caller: Caller, show: Show<Found, Value>,
        query: @escaping @Sendable () async throws -> LiveQuery<Found>
    ) async throws {
        // Listen before building the query, so that a command which ends meanwhile is not missed.
        let commands = feed.client.map { hub.listenToSignals(of: Self.channel(of: $0, caller)) }
        feed.stream.unshown.add(list: feed.index, of: feed.client)
        defer { feed.stream.unshown.remove(list: feed.index) }
        let first = try await query()
        let permit = Mutex(try admit(list: first.identity, of: caller))
        try quotas.withLock { try $0.admitID(first.identity, of: caller.account, at: .now) }
        let follower = try first.follow(by: turn(of: caller, for: first.identity)).get()
        // One at a time, so that an earlier query never replaces a later one.
        let renewal = AsyncSemaphore(permits: 1)
        let renew: @Sendable ([RawSignal]) async throws -> Void = { commands in
            for command in commands { self.beginTiming(command, in: feed) }
            try await renewal.acquire()
            defer { renewal.release() }
            let next = try await withTimeLimit(GatewayLimits.requestTime, query)
            try permit.withLock { permit in
                permit.leave()
                permit = try self.admit(list: next.identity, of: caller)
            }
            try follower.replaceQuery(with: next, expecting: commands.map(\.client))
        }
        let relay: @Sendable () async throws -> Void = {
            try await feed.relay(follower, show: show) {
                self.report(GatewayFault(calling: $0), of: feed.name, to: caller.logger).wire.code
            }
        }
        try await feed.race([relay] + feed.renewals(after: commands, renew))
    }

    private func input<Input: Decodable>(in json: String, from caller: Caller) async throws(GatewayFault) -> Input {
        guard json.utf8.count <= limits.listInputBytes else { throw .largeListInput }
        let body = Data("{\"input\":\(json)}".utf8)
        try check(body)
        do {
            return try await caller.traffic.streams.spend(
                inDebt: .wait, on: { try caller.read { try Wire.input(Input.self, in: body) } }, bytes: { _ in 0 })
        } catch {
            throw GatewayFault(preparing: error)
        }
    }

    /// Counts the list against the user's limit until the permit is released. At the limit, it also probes the user's
    /// streams, so that dead ones free their share.
    private func admit(list: Int, of caller: Caller) throws -> Permit {
        do {
            try quotas.withLock { try $0.follow(list: list, of: caller.account) }
        } catch {
            probeStreams(of: caller)
            throw error
        }
        return Permit { self.quotas.withLock { $0.unfollow(list: list, of: caller.account) } }
    }

    /// Returns the identity under which the list's queries are scheduled. The node divides its query budget among these
    /// identities, and a user with a higher request limit gets several.
    private func turn(of caller: Caller, for list: Int) -> ListUser {
        caller.account.hashValue &+ Int(list.magnitude % UInt(limits.weight))
    }

    /// Tells the gateways that stream a client's lists that one of its commands has been answered.
    typealias Notice = (signal: RawSignal, channel: ChildID)

    /// Returns `nil` if the client has no lists.
    func notice(of call: Wire.Call, from caller: Caller, answeredIn time: Duration) -> Notice? {
        let answered = UnshownCommands.Answered(
            name: call.name, microseconds: .init(clamping: time.wholeNanoseconds / 1_000))
        guard let client = call.lists, let key = call.key, key.isWord(atMost: GatewayLimits.keyBytes),
            var signal = try? RawSignal(checking: "done", answered)
        else { return nil }
        signal.client = key
        return (signal, Self.channel(of: client, caller))
    }

    /// Starts measuring, for the metrics, how long the client's lists take to show a command.
    private func beginTiming(_ command: RawSignal, in feed: FeedWriter) {
        guard let answered = try? Wire.decode(UnshownCommands.Answered.self, in: Data(command.json)),
            let meter = meters.withLock({ $0[answered.name] })
        else { return }
        feed.stream.unshown.begin(command.client, answered, of: feed.client, on: meter)
    }

    /// The pseudo process id under which a client's answered commands are signalled. No real process has this id.
    private static func channel(of client: String, _ caller: Caller) -> ChildID {
        ChildID("$hub.lists \(caller.account) \(XXHash64.hash(client))")
    }
}

/// Makes what one user may see of a list's result.
private enum Show<Found: Sendable, Value: Encodable & Sendable>: Sendable {
    /// Runs when the stream is ready to write, and its time counts as the user's traffic.
    case immediate(@Sendable (Found) throws -> Value)
    /// Runs before that, so that the user's other feeds can write meanwhile.
    case awaited(@Sendable (Found) async throws -> Value)
}

extension FeedWriter {
    /// The loops that rebuild a list's query: one periodically, and one after each of the client's commands.
    fileprivate func renewals(
        after commands: SignalListener?, _ renew: @escaping @Sendable ([RawSignal]) async throws -> Void
    ) -> [@Sendable () async throws -> Void] {
        let refresh: @Sendable () async throws -> Void = {
            while true {
                // Lists that began together, as after a deploy, should not all be due together.
                try await Task.sleep(for: stream.limits.listRefresh * Double.random(in: 0.8...1))
                try await renew([])
            }
        }
        guard let commands else { return [refresh] }
        let listen: @Sendable () async throws -> Void = {
            while true {
                var signals: [RawSignal] = []
                for case .signal(let signal) in try await commands.news() { signals.append(signal) }
                try await renew(signals)
                try await stream.count(bytes: 0)
            }
        }
        return [refresh, listen]
    }

    /// Writes each result that differs from the last, followed by the keys of the client's commands that it includes.
    fileprivate func relay<Found, Value>(
        _ follower: ListFollower<Found>, show: Show<Found, Value>, code: (HubError) -> String
    ) async throws {
        var lastHash: Int?
        var kept: KeptResult?
        while true {
            let lag = try await follower.waitForNews()
            let outdated = ContinuousClock.now - lag
            stream.lag.begin(index, after: lag)
            let read = try await reader(of: follower, show)
            try await stream.writeLarge(under: authorization) {
                // If the client was told that the list is behind, send the result even if it has not changed.
                if stream.lag.end(index) { lastHash = nil }
                guard let (update, keys, value) = try read(lastHash == nil) else { return ByteBuffer() }
                let (snapshot, failure) = try self.news(of: update, value, code)
                let hash = [snapshot.hashValue, failure.hashValue].hashValue
                var events = ByteBuffer()
                if exchange(&lastHash, with: hash) != hash {
                    if let snapshot { events = shortened(snapshot, after: &kept) }
                    if let failure { events.writeImmutableBuffer(try event("error", ["code": failure])) }
                }
                if !keys.isEmpty { events.writeImmutableBuffer(try event("shown", ["keys": keys])) }
                stream.failures.withLock { $0[index] = nil }
                stream.unshown.end(in: index) { update.failure != nil || keys.contains($0) }
                meter?.record(update.failure == nil ? .ok : .error, in: .now - outdated, query: follower.queryTime)
                return events
            }
        }
    }

    /// An update, the keys of the commands that it includes, and what the user may see of it.
    private typealias Shown<Found: Sendable, Value> = (update: LiveQuery<Found>.Update, keys: [String], value: Value?)

    /// Returns a function that gives the list's next update to write. Its argument asks for one even if nothing is new.
    ///
    /// An awaited `show` runs here. The keys are read together with its result, so a command that returns meanwhile is
    /// reported with the next one. The function holds the stream's permit, which bounds the values that wait in memory.
    private func reader<Found, Value>(of follower: ListFollower<Found>, _ show: Show<Found, Value>) async throws
        -> (Bool) throws -> Shown<Found, Value>?
    {
        switch show {
        case .immediate(let make):
            return { again in
                guard let (update, _, keys) = follower.read(again: again) else { return nil }
                return (update, keys, try update.shownResult.map(make))
            }
        case .awaited(let make):
            try await authorization?.check()
            try await stream.shows.acquire()
            let permit = Permit { [stream] in stream.shows.release() }
            guard let (update, _, keys) = follower.read(again: true) else { return { _ in nil } }
            var value: Value?
            do {
                if let found = update.shownResult {
                    value = try await withTimeLimit(stream.limits.showTime) { try await make(found) }
                }
            } catch is TimeIsUp {
                let why = "the list's show took more than \(stream.limits.showTime)"
                throw HubError(.deadlineExceeded, why, outcome: .notExecuted)
            }
            return { [value] _ in withExtendedLifetime(permit) { (update, keys, value) } }
        }
    }

    /// The data of the last snapshot that the client has got of a list.
    private typealias KeptResult = (data: [UInt8], permit: Permit)

    /// Returns a `snapshot` event, or a `difference` from the kept result if that is much shorter.
    private func shortened(_ snapshot: ByteBuffer, after kept: inout KeptResult?) -> ByteBuffer {
        let old = kept.take()?.data
        let view = snapshot.readableBytesView.dropFirst("event: snapshot\ndata: ".utf8.count).dropLast(2)
        kept = stream.admitResult(bytes: view.count).map { (view.withUnsafeBytes { Array($0) }, $0) }
        guard let old, let new = kept?.data else { return snapshot }
        let difference = Difference(from: old, to: new)
        let short = try? event("difference", ["parts": difference.parts, "check": difference.check])
        return short.flatMap { $0.readableBytes <= snapshot.readableBytes / 2 ? $0 : nil } ?? snapshot
    }

    /// The `snapshot` event for one update, and the code for an `error` event. A snapshot that is not live carries the
    /// reason too, which the `error` event repeats for clients that know only that event.
    private func news<Found>(
        of update: LiveQuery<Found>.Update, _ value: (some Encodable)?, _ report: (HubError) -> String
    ) throws -> (snapshot: ByteBuffer?, failure: String?) {
        var code: String?
        if let failure = update.failure {
            switch failure.code {
            case .nodeStopped: throw failure
            case .undecodableResult: code = Wire.incomplete
            case .fellBehind: code = Wire.behind
            default: return (nil, report(failure))
            }
        }
        guard let value else { return (nil, code) }
        var fields: [String: any Encodable] = ["cursor": "", "value": value]
        fields["code"] = code
        return (try event("snapshot", fields), code)
    }
}

extension LiveQuery.Update {
    /// The result, unless a failure keeps it from being sent.
    fileprivate var shownResult: Value? {
        switch failure?.code {
        case nil, .undecodableResult, .fellBehind: value
        default: nil
        }
    }
}
