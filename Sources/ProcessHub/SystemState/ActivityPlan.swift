// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// An internal activity that sets its own deadline, and is told how each of its attempts has ended.
protocol ObservedActivity: Activity {
    /// The deadline of one attempt, which is at most the deadline of the activity's type.
    func deadline(in environment: HubEnvironment) -> Duration?
    func attemptEnded(_ times: ClosedRange<WallTime>, error: String?, in environment: HubEnvironment) async
}

/// A registered ``Activity`` type: its validated settings, and how to decode and run it.
struct ActivityPlan: Sendable {
    let type: any Activity.Type
    let name: MethodName
    let terms: ActivityTerms
    let silenceDeadline: Duration?
    let concurrency: Int
    let rate: ActivityRate
    let errors: ErrorForms
    let decode: @Sendable (SavedCall, Codec) throws -> any Activity

    /// - Throws: ``HubError`` with ``HubError/Code/invalidConfiguration``, which names the setting that is wrong.
    static func all(_ types: [any Activity.Type]) throws(HubError) -> [MethodName: ActivityPlan] {
        var plans: [MethodName: ActivityPlan] = [:]
        for type in types {
            let plan = try ActivityPlan(type)
            if let other = plans.updateValue(plan, forKey: plan.name), other.type != type {
                throw HubError(.invalidConfiguration, "two activities are named \(plan.name)", outcome: .notExecuted)
            }
        }
        return plans
    }

    private init<Work: Activity>(_ type: Work.Type) throws(HubError) {
        self.type = type
        name = MethodName(type.name)
        silenceDeadline = type.silenceDeadline.map { min($0, Limits.activityDeadline) }
        concurrency = type.concurrency
        errors = try ErrorForms(type.errors)
        terms = ActivityTerms(attempts: type.retry.attempts, backOff: type.retry.backOff, deadline: type.deadline)
        rate = type.rate
        decode = { call, codec in
            var offset = CallArray.header(of: call.arguments)?.offset ?? 0
            return try codec.decodePrefix(Work.self, from: call.arguments, at: &offset)
        }
        let rules = [
            (
                (try? name.validate()) != nil,
                "its name must have 1 to \(Limits.nameBytes) bytes, and no control characters"
            ),
            (
                Work.Output.self == Void.self || Work.Output.self is any Codable.Type,
                "its result must be Codable or Void"
            ),
            (
                terms.deadline > .zero && terms.deadline <= Limits.activityDeadline,
                "its deadline must be positive, and at most a day"
            ),
            (type.silenceDeadline.map { $0 > .zero } ?? true, "its silenceDeadline must be positive"),
            (concurrency >= 1, "its concurrency must be at least 1"),
            ((rate.count ?? 1) >= 1, "its rate must allow at least 1 attempt"),
            (
                rate.period > .zero && rate.period <= Limits.ratePeriod,
                "the period of its rate must be positive, and at most a day"
            ),
            (terms.attempts >= 1, "its retry must allow at least 1 attempt"),
            (
                terms.backOff.lowerBound > .zero && terms.backOff.upperBound <= Limits.activityPause,
                "its pauses must be positive, and at most a year"
            ),
        ]
        guard let (_, why) = rules.first(where: { !$0.0 }) else { return }
        throw HubError(.invalidConfiguration, "the activity \(type): \(why)", outcome: .notExecuted)
    }

    /// Decodes the activity if its type is an ``ObservedActivity``.
    func observed(_ call: SavedCall, with codec: Codec) -> (any ObservedActivity)? {
        type is any ObservedActivity.Type ? (try? decode(call, codec)) as? any ObservedActivity : nil
    }

    var pacer: ActivityPacer? { rate.count.map { ActivityPacer(count: $0, per: rate.period) } }

    /// Returns the name under which the node registers the activity's error types. It includes the hub, because two
    /// hubs may have different activities of one name.
    func errorKind(in hub: HubID) -> String { "\(ProcessKind.activity) \(hub) \(name)" }

    struct Result {
        let end: ActivityReport.End
        /// Why the activity cannot be decoded, or its answer cannot be stored.
        var fault: String?
        /// The error with which the attempt has failed.
        var error: (any Error)?
    }

    /// Makes one attempt.
    func run(_ send: SavedSend, _ context: ActivityContext, with codec: Codec) async -> Result {
        let activity: any Activity
        do { activity = try decode(send.call, codec) } catch {
            return Result(end: .notBegun, fault: Instances.text(of: error))
        }
        do {
            let output: any Sendable = try await activity.run(context)
            if send.then == nil { return Result(end: .value([])) }
            guard let output = output as? any Encodable else { return encodeResult(Int?.none, codec) }
            return encodeResult(output, codec)
        } catch {
            let text = Instances.text(of: error)
            if let time = (error as? RetryLater)?.time(from: context.clock.now, orAfter: terms.backOff.lowerBound) {
                return Result(end: .postponed(text, until: time), error: error)
            }
            guard errors.contains(error) else { return Result(end: .failed(text), error: error) }
            let kind = errorKind(in: send.receiver.hub)
            let form = errors.encoded(error, with: codec).flatMap { $0.bytes.count <= Limits.keptReplyBytes ? $0 : nil }
            // An error that cannot be kept is still final, and arrives as a `RemoteError`.
            let encoded = EncodedError(
                kind: kind, type: form?.name ?? "\(Swift.type(of: error))", bytes: form?.bytes ?? [])
            let fault = form == nil ? "its error is too large, or cannot be encoded" : nil
            return Result(end: .thrown((try? codec.encode(encoded)) ?? [], text), fault: fault)
        }
    }

    /// Encodes a result for saving. If that fails or it is too large, returns an empty value and the reason.
    private func encodeResult(_ output: any Encodable, _ codec: Codec) -> Result {
        do {
            let bytes = try codec.encode(output)
            if bytes.count <= Limits.keptReplyBytes { return Result(end: .value(bytes)) }
            return Result(
                end: .value([]), fault: "its result has \(bytes.count) bytes, and may have \(Limits.keptReplyBytes)")
        } catch {
            return Result(end: .value([]), fault: "its result cannot be encoded: \(Instances.text(of: error))")
        }
    }
}
