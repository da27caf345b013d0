// SPDX-License-Identifier: Apache-2.0

package import Foundation

/// The result of one attempt of a call, or the final result of all its attempts.
package struct Reply: Codable, Sendable {
    /// `nil` if the body has a result.
    var fault: Wire.Fault?
    var body = Data()

    static let unsent = Reply(Wire.Fault("unreachable", retry: true))
    static let waited = Reply(Wire.Fault("waitingForCommand"))
    /// No usable response, so the outcome is unknown. That holds even for a refused connection, because HTTP stacks
    /// resend a request by themselves when a reused connection breaks.
    static let lost = Reply(Wire.Fault("unreachable", .unknown, retry: true))

    init(_ fault: Wire.Fault) { self.fault = fault }

    /// Reads a response, which may be that of a proxy or a captive portal.
    package init(status: Int, body: Data) {
        if status == 401 {
            fault = Wire.Fault("unauthorized")
        } else if status == 200, (try? Wire.decode(Wire.Outcome.self, at: "outcome", in: body)) == .executed {
            self.body = body
        } else if let fault = try? Wire.decode(Wire.Fault.self, at: "error", in: body) {
            self.fault = fault
            self.body = body
        } else {
            self = .lost
        }
    }

    package func result<Output: Decodable, Refusal: Decodable>(or _: Refusal.Type) -> Result<Output, CallError<Refusal>>
    {
        guard let fault else {
            return Result { try Wire.decode(Output.self, at: "result", inAnswer: body) }
                .mapError { _ in .answerLost(code: "undecodableResult") }
        }
        switch fault.outcome {
        case .notExecuted: return .failure(.notExecuted(code: fault.code))
        case .unknown: return .failure(.unknown(code: fault.code))
        case .executed:
            let refusal = try? Wire.decode(Refusal.self, at: "error", "value", inAnswer: body)
            return .failure(refusal.map { .refused($0) } ?? .answerLost(code: fault.code))
        }
    }
}

/// The retry policy of one call: whether and when to try again, and which outcome the caller finally gets.
struct Attempts {
    /// Whether the command is from the ``Outbox``. It then keeps retrying until its user signs in again.
    let isQueued: Bool
    /// Whether an earlier attempt may have run. A later rejection does not disprove that.
    private(set) var isInDoubt: Bool
    private var last = Reply.unsent
    private var failures = 0
    /// What the request of an earlier command has brought for this one. It stands for the next attempt.
    var answer: Reply?

    init(isQueued: Bool = false, isInDoubt: Bool = false, answer: Reply? = nil) {
        self.answer = answer
        self.isQueued = isQueued
        self.isInDoubt = isInDoubt
    }

    /// The call's final result, if no further attempt follows.
    var verdict: Reply {
        var reply = last
        if isInDoubt, reply.fault?.outcome == .notExecuted { reply.fault?.outcome = .unknown }
        return reply
    }

    /// Records the result of an attempt, and decides whether to retry. `chance`, from 0 to 1, is the jitter.
    ///
    /// - Returns: the pause before the next attempt; `nil` if there is none.
    mutating func ended(with reply: Reply, timeLeft: Duration, chance: Double) -> Duration? {
        let hadFreshToken = last.fault?.code == "unauthorized"
        last = reply
        guard let fault = reply.fault, fault.outcome != .executed else { return nil }
        if fault.outcome == .unknown { isInDoubt = true }
        // A rejected token is renewed and tried once more, or without limit for a queued command.
        var repeats = fault.code == "unauthorized" ? isQueued || !hadFreshToken : fault.retry
        // A queued command outlasts a rollback, and waits for the release that has its name.
        if isQueued, fault.code == "unknownMethod" { repeats = true }
        if fault.code == "overloaded" { failures = max(failures, ClientLimits.overloadedFailures) }
        let pause = ClientLimits.pause(after: failures, chance: chance)
        failures += 1
        return repeats && pause < timeLeft ? pause : nil
    }
}
