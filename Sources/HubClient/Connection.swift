// SPDX-License-Identifier: Apache-2.0

internal import Foundation

/// What a client's calls and streams share: the HTTP transport, the bearer token, and an estimate of the gateway's
/// clock. It also runs the retry loop of a call.
actor Connection {
    struct Token: Sendable {
        let id = UUID()
        let text: String?
    }

    let user: String
    /// Identifies this client among those of the same user, for example so that it does not get its own signals back.
    let name = UUID().uuidString
    let order = CommandOrder()
    private let transport: Transport
    private let freshToken: @Sendable () async throws -> String?
    private var current: Token?
    private var isRenewing = false
    private let renewal = Waiters()
    private var clock: (milliseconds: Int64, readAt: ContinuousClock.Instant)?

    init(user: String, transport: @escaping Transport, token: @escaping @Sendable () async throws -> String?) {
        self.user = user
        self.transport = transport
        freshToken = token
    }

    /// The current token, renewed if needed. Only one renewal runs at a time, because a refresh token may be
    /// single-use.
    func token() async throws -> Token {
        try Task.checkCancellation()
        if current == nil, !isRenewing {
            isRenewing = true
            // A task of its own, so that a caller who gives up does not waste the refresh token.
            Task {
                current = try? await Token(text: withTimeLimit(ClientLimits.attemptTime, freshToken))
                isRenewing = false
                renewal.wake()
            }
        }
        while isRenewing, !Task.isCancelled { await renewal.wait() }
        guard let current else { throw TimeIsUp() }
        return current
    }

    /// Discards a token that the gateway has rejected, unless it has been replaced already.
    func rejected(_ token: Token) { if current?.id == token.id { current = nil } }

    /// Retries a call until it has a final result, its time is up or the task is cancelled.
    ///
    /// `leaving` gets a command's timestamp (`born`) before its first attempt, and can throw to prevent that.
    /// `attempted` gets `true` before an attempt leaves, and `false` if none has run. With a `place` in the order,
    /// each attempt carries the commands that wait behind it.
    func perform(
        _ call: Wire.Call, input: Data, _ attempts: Attempts = Attempts(), within time: Duration,
        at place: CommandOrder.Place? = nil,
        leaving: @Sendable (Int64) async throws -> Void = { _ in },
        attempted: @Sendable (_ mayRun: Bool) async -> Void = { _ in }
    ) async -> Reply {
        let start = ContinuousClock.now
        var call = call
        var attempts = attempts
        call.user = user
        var timeLeft: Duration { time - start.duration(to: .now) }
        repeat {
            // Fetch the time again, which proves that we are online. A command that is stamped while offline would age
            // towards expiry, and its outcome would become unknown.
            if attempts.isQueued, call.born == nil { clock = nil }
            let reply =
                if let answer = attempts.answer.take() { answer } else {
                    (try? await attempt(&call, input, place, leaving, attempted)) ?? .unsent
                }
            if reply.fault?.outcome == .unknown || reply.fault?.code == "tooEarly" { clock = nil }
            guard let pause = attempts.ended(with: reply, timeLeft: timeLeft, chance: .random(in: 0...1)) else {
                break
            }
            if !attempts.isInDoubt { await attempted(false) }
            guard (try? await Task.sleep(for: pause)) != nil else { break }
        } while timeLeft > .zero  // The app may have been suspended during the pause.
        return attempts.verdict
    }

    /// Makes one attempt, after stamping a new command with the gateway's time. Throws only if nothing was sent.
    private func attempt(
        _ call: inout Wire.Call, _ input: Data, _ place: CommandOrder.Place?,
        _ leaving: @Sendable (Int64) async throws -> Void,
        _ attempted: @Sendable (Bool) async -> Void
    ) async throws -> Reply {
        let token = try await token()
        if call.key != nil, call.born == nil {
            guard let born = try await now(token) else { return Reply(status: 401, body: Data()) }
            try await leaving(born)
            call.born = born
        }
        #if canImport(FoundationNetworking)
            // The connection is probably new, and its first request must be a short one: see `Streams.read`.
            if clock == nil { _ = try await now(token) }
        #endif
        let body = try call.body(input: input)
        await attempted(true)
        let carried = place.map { order.carry(behind: $0, body, at: knownTime) } ?? []
        if carried.isEmpty { return (try? await exchange("call", body, token)).map(Reply.init) ?? .lost }
        for one in carried { await one.command.attempted(true) }
        let (status, answer) =
            (try? await exchange("call", Wire.Call.body(body, next: carried.map(\.text)), token)) ?? (0, Data())
        let lines = status == 200 ? answer.split(separator: UInt8(ascii: "\n")) : []
        let replies = (lines.isEmpty ? [answer] : lines).map { Reply(status: status, body: Data($0)) }
        return await order.answer(carried, with: replies)
    }

    private var knownTime: Int64? {
        guard let clock, case let age = clock.readAt.duration(to: .now), age < ClientLimits.clockTime else {
            return nil
        }
        return clock.milliseconds &+ Int64(age / .milliseconds(1))
    }

    /// The gateway's time, or a little before; `nil` if the token was rejected.
    private func now(_ token: Token) async throws -> Int64? {
        if let knownTime { return knownTime }
        let (status, body) = try await exchange("time", nil, token)
        if status == 401 { return nil }
        let time = try Wire.decode(Wire.Time.self, in: body)
        clock = (time.now, .now)
        order.learn(time)
        return time.now
    }

    /// Makes one request and reads its whole response. An oversized body is returned as empty.
    func exchange(_ path: String, _ body: Data?, _ token: Token) async throws -> (status: Int, body: Data) {
        let (status, answer) = try await withTimeLimit(ClientLimits.attemptTime) { [transport] in
            var status = 0
            var answer = Data()
            for try await part in transport(path, body, token.text) {
                switch part {
                case .status(let code): status = code
                case .data(let data): answer.append(data)
                }
                if answer.count > ClientLimits.answerBytes + ClientLimits.sharedBytes { return (status, Data()) }
            }
            return (status, answer)
        }
        if status == 401 { rejected(token) }
        return (status, answer)
    }
}
