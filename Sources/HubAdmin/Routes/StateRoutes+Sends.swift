// SPDX-License-Identifier: Apache-2.0

internal import HTTPTypes
internal import Hummingbird
internal import HummingbirdCore
internal import ProcessHub

// Admin routes for sends that could not be delivered. A *stuck send* is still being retried, and a *dead letter* was
// given up. The id of a send is unique among all hubs.
extension StateRoutes {
    private struct Retry: AdminBody {
        var force: Bool?
        static let keys = ["force"]
    }

    /// Adds dead letters and stuck sends to the list. Reading dead letters needs a quorum and the store, so a failure
    /// is only reported in the answer, and does not hide the rest.
    func addingSends(to states: AsidesAnswer, _ request: AdminRequest) async throws -> AsidesAnswer {
        let limit = try request.number("limit", in: 1...Limits.deadLetters) ?? AdminLimits.pageLength
        let seconds = try request.number("stuckSeconds", in: 0...Int(Limits.sendTimeout.components.seconds))
        let hubs = try hubs.named(request.hub())
        async let stuck = hubs.stuckSends(seconds: seconds ?? AdminLimits.stuckSeconds)
        var answer = states
        var letters = [ShownDeadLetter]()
        var hasMore = false
        for hub in hubs {
            do {
                let page = try await hub.deadLetters(limit: limit + 1)
                letters += page.prefix(limit).map(ShownDeadLetter.init)
                hasMore = hasMore || page.count > limit
            } catch {
                answer.deadLettersFault = ErrorText.shown(AdminFault(error).message)
            }
        }
        answer.deadLetters = letters
        answer.hasMoreDeadLetters = hasMore
        answer.stuckSends = await stuck.sends.map { ShownStuckSend($1, in: $0.id) }
        answer.silent = await stuck.silent?.rawValue
        return answer
    }

    func showDeadLetter(_ request: AdminRequest) async throws -> Response {
        let id = try request.id().rawValue
        for hub in try hubs.named(request.hub()) {
            guard let letter = try await hub.deadLetters().first(where: { $0.id == id }) else { continue }
            let arguments = StateAnswer.Value(value: letter.failed.plainArguments)
            return .json(DeadLetterAnswer(deadLetter: ShownDeadLetter(letter), arguments: arguments))
        }
        throw try unknown("state or dead letter", request)
    }

    func discardDeadLetter(_ request: AdminRequest) async throws -> Response {
        for hub in try hubs.named(request.hub()) where try await hub.discard(deadLetter: request.id().rawValue) {
            return .json(ChangeAnswer())
        }
        throw try unknown("state or dead letter", request)
    }

    func retryDeadLetter(_ request: AdminRequest) async throws -> Response {
        let id = try request.id().rawValue
        let force = try await request.body(Retry.self).force ?? false
        for hub in try hubs.named(request.hub()) {
            do {
                try await hub.retry(deadLetter: id, force: force)
                return .json(ChangeAnswer())
            } catch let error as HubError where error.code == .refused {
                throw AdminFault(.conflict, "needsForce", error.message)
            } catch let error as HubError where error.code == .unknownProcess {
                continue
            }
        }
        throw try unknown("dead letter", code: "unknownSend", request)
    }

    /// Stops retrying a send. The parameter `of` names its sender, which is otherwise looked up among the stuck sends.
    func giveUp(_ request: AdminRequest) async throws -> Response {
        _ = try await request.body(NoBody.self)
        let id = try request.id().rawValue
        let hubs = try hubs.named(request.hub())
        if let sender = request["of"] {
            for hub in hubs {
                do {
                    try await hub.giveUp(send: id, of: ChildID(sender))
                    return .json(ChangeAnswer())
                } catch let error as HubError where error.code == .unknownProcess {}
            }
            throw try unknown("open send or activity", code: "unknownSend", request)
        }
        // A node reports a limited number of sends. Try the listing's threshold first, or younger ones could hide this
        // one.
        for seconds in [AdminLimits.stuckSeconds, 0] {
            for (hub, stuck) in await hubs.stuckSends(seconds: seconds).sends where stuck.send.id == id {
                try await hub.giveUp(send: id, of: stuck.sender)
                return .json(ChangeAnswer())
            }
        }
        throw try unknown("stuck send", code: "unknownSend", request)
    }
}

extension [Hub] {
    func countDeadLetters() async -> Int? {
        let counts = await concurrentMap { await $0.countDeadLetters() }.compactMap(\.self)
        return counts.isEmpty ? nil : counts.reduce(0, +)
    }

    /// The stuck sends, the longest stuck first. Sends to system processes are left out: they cannot be given up, and a
    /// system process that accepts none is shown as failing.
    ///
    /// - Returns: also a member that did not answer.
    func stuckSends(seconds: Int = AdminLimits.stuckSeconds) async -> (sends: [(Hub, StuckSend)], silent: NodeName?) {
        let found = await concurrentMap { (hub: $0, known: await $0.knownStuckSends(atLeast: .seconds(seconds))) }
        let all = found.flatMap { hub, known in
            known.sends.filter { !$0.send.receiver.child.isSystem }.map { (hub, $0) }
        }
        return (all.sorted { $0.1.time > $1.1.time }, found.compactMap(\.known.silent).first)
    }
}
