// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HTTPTypes
internal import HubClient
internal import HubHTTP
internal import Hummingbird
internal import NIOCore
internal import ProcessHub
internal import ServiceLifecycle
internal import Synchronization

// The route `POST v1/stream`. A *stream* is one response of server-sent events, and carries several feeds. Each feed
// runs in its own task, and retries on its own after a failure.

extension Gateway {
    func stream(_ request: Request, from caller: Caller) async throws -> Response {
        let json = try await body(of: request)
        let wanted = try await caller.decode(json) {
            try GatewayFault.bad.unless { try Wire.decode(Wire.Stream.self, in: json) }
        }
        guard (1...ClientLimits.feedsInStream).contains(wanted.follow.count) else {
            throw GatewayFault.wrong("follow", needs: "1 to \(ClientLimits.feedsInStream) entries")
        }
        let name = try GatewayFault.word(wanted.stream ?? UUID().uuidString, in: "stream")
        try check(wanted.user, is: caller)
        let stream = OpenStream(limits, countedIn: caller.traffic.streams, sendsDifferences: wanted.differences == true)
        do {
            try quotas.withLock { try $0.open(stream, named: name, of: caller.account) }?.end()
        } catch {
            probeStreams(of: caller)
            throw error
        }
        let permit = Permit { self.quotas.withLock { $0.close(stream, named: name, of: caller.account) } }
        let begun = RequestMoment(ofRequestWith: caller.logger, notBefore: caller.arrived - limits.middlewareTime)
        if quotas.withLock({ $0.isReauthorized(caller.account, since: begun) }) { stream.end() }
        let body = ResponseBody { writer in
            defer { permit.leave() }
            let listening = wanted.changes == true ? self.offerChanges(of: stream, to: caller) : nil
            defer { listening?.cancel() }
            try await stream.run(on: writer, feeds: wanted.follow.count) {
                _ = self.report(.behind, to: caller.logger)
            } serve: { index in
                await self.serve(FeedWriter(wanted.follow[index], at: index, of: stream), to: caller)
            }
        }
        var response = Response(type: "text/event-stream", body: body)
        for field in HTTPFields.eventStream { response.headers[field.name] = field.value }
        return response
    }

    /// Writes to all of a user's streams to find the dead ones, as of closed pages, which frees their quota.
    func probeStreams(of caller: Caller) {
        for stream in quotas.withLock({ $0.streams(of: caller.account) }) { stream.probe() }
    }

    /// Runs one feed until the stream ends. After a failure it backs off and starts again with a snapshot, so that one
    /// feed never interrupts the others.
    func serve(_ feed: FeedWriter, to caller: Caller) async {
        var feed = feed
        var pause = Duration.zero
        var hasNodeStopped = false
        // `false` while the client still has to be told if the feed is held up.
        var hasToldWhy = false
        feed.meter = meters.withLock { $0[feed.name] }
        let removeFollower = feed.meter?.addFollower { [stream = feed.stream, index = feed.index] in
            stream.lag.isBehind(index) ? GatewayFault.behind.mistake?.why : stream.failures.withLock { $0[index] }
        }
        defer {
            removeFollower?()
            // If the gateway itself ended the stream, the user stays present for long enough to reconnect.
            if let follower = feed.follower {
                let mayReturn = hasNodeStopped || Task.isShuttingDownGracefully || feed.stream.hasLapsed
                attendance.leave(follower, isClosed: !mayReturn)
            }
        }
        repeat {
            let start = ContinuousClock.now
            // The client has not been told of a failure, and may take its last value for current. So track the lag.
            if !hasToldWhy { feed.stream.lag.begin(feed.index) }
            do {
                // A pause means that this is a retry, which counts against the user's rate limit.
                guard pause == .zero || admitsRetry(of: caller) else { throw RetryRefused() }
                try await caller.traffic.streams.spend(bytes: GatewayLimits.leastBytes.attempt)
                hasToldWhy = true
                guard case .live(let run) = endpoints.withLock({ $0[feed.name] }) else {
                    throw GatewayFault.unknownName
                }
                try await run(&feed, caller)
                try await feed.write("end")
            } catch let error as HubError where error.code == .nodeStopped {
                hasNodeStopped = true
                return feed.stream.end()
            } catch let error as HubError where [.fellBehind, .rewound].contains(error.code) {
                // Events were lost or rolled back. Start again soon with a snapshot, without an error event.
                pause = .zero
                hasToldWhy = false
            } catch is RetryRefused {
                if !exchange(&hasToldWhy, with: true) {
                    try? await feed.write("error", ["code": GatewayFault.tooMany.wire.code])
                }
            } catch {
                if Task.isCancelled { return }
                let fault = report(GatewayFault(calling: error), of: feed.name, to: caller.logger)
                feed.note(fault)
                if fault.wire == GatewayFault.forbidden.wire, let follower = feed.follower.take() {
                    attendance.leave(follower, isClosed: true)
                }
                try? await feed.write("error", ["code": fault.wire.code])
            }
            let pauses = GatewayLimits.feedPause
            if start.duration(to: .now) > pauses.upperBound { pause = .zero }
            pause = Backoff.pause(after: pause, in: pauses)
        } while (try? await Task.sleep(for: pause * Double.random(in: 0.5...1))) != nil
    }
}

private struct RetryRefused: Error {}

struct FeedWriter: Sendable {
    let name: String
    let id: String
    /// Where the client wants to resume, until that has been tried.
    var cursor: String?
    /// What follows each cursor that this attempt writes. See ``CursorSignature``.
    var ticket = ""
    /// The user's presence at the entity, which lasts across the feed's retries.
    var follower: Attendance.Follower?
    /// Set by each attempt before it writes a value.
    var authorization: Authorization?
    var meter: EndpointMeter?
    let stream: OpenStream
    let index: Int
    let indexField: String
    /// Names the client, if it wants signals.
    let client: String?

    init(_ feed: Wire.Feed, at index: Int, of stream: OpenStream) {
        name = feed.name
        id = feed.id
        cursor = feed.after
        self.index = index
        self.stream = stream
        client = feed.signals
        indexField = #","index":\#(index)"#
    }

    /// Records a failure for the metrics and the dashboard. It has no duration, because the feed may have worked for
    /// hours before it.
    func note(_ fault: GatewayFault) {
        meter?.record(fault.result, in: .zero)
        let why = (fault.cause.map { "\($0)" } ?? fault.wire.code).capped(bytes: Limits.shownBytes)
        stream.failures.withLock { $0[index] = fault.result == .error ? "the list fails: \(why)" : nil }
    }

    /// Writes a status event, such as `resumed`, `end` or `error`, which tells the client whether the feed is live.
    func write(_ event: String, _ fields: [String: any Encodable] = [:]) async throws {
        let chunk = try self.event(event, fields)
        stream.lag.begin(index)
        try await stream.count(bytes: chunk.readableBytes)
        stream.lag.end(index)
        await stream.send(chunk)
    }

    /// Waits until the user's traffic limit allows the chunk, and checks the user's authorization.
    func admit(_ chunk: ByteBuffer) async throws {
        try await stream.count(bytes: chunk.readableBytes)
        try await authorization?.check()
    }

    /// Runs the parts of a feed until one of them ends.
    func race(_ parts: [@Sendable () async throws -> Void]) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            for part in parts { group.addTask { try await part() } }
            try await group.next()
        }
    }

    func event(_ event: String, _ fields: [String: any Encodable]) throws -> ByteBuffer {
        var buffer = ByteBuffer(string: "event: \(event)\ndata: ")
        buffer.writeBytes(try JSONObject(fields.merging(["index": index]) { $1 }).encoded())
        buffer.writeString("\n\n")
        return buffer
    }
}
