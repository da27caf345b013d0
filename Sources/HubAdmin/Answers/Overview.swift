// SPDX-License-Identifier: Apache-2.0

package import Foundation
package import ProcessHub

// The admin API's response bodies that tell an operator what is wrong in the cluster. Times are ISO 8601.

/// The state of the whole cluster, gathered from its members.
package struct OverviewAnswer: Codable, Sendable {
    package var cluster: String
    /// The time on the node that was asked.
    package var time: String
    package var access: String?
    package var nodes: [ShownNode]
    package var dead: [ShownDeadNode]
    /// The first processes that are stalled, are down after a failure or have just failed, and their total number.
    package var failing: [ShownProcess]
    package var failingCount: Int
    package var quarantines: [ShownQuarantine]
    /// The processes with the highest load. `queues` has those with the most waiting calls.
    package var busiest: [ProcessLoad]
    package var queues: [ProcessLoad]
    /// For each kind of the node that was asked, a sentence on what it may lose in a crash.
    package var crashCosts: [String]
    /// Newest first.
    package var events: [ShownPastEvent]
    /// Messages between processes whose delivery keeps failing, the longest stuck first.
    package var stuckSends: [ShownStuckSend]
    /// A sentence for each new kind that is refused, because it may be a renamed type.
    package var orphans: [String]
    /// The number of messages and activities that were given up, over the hubs that could count them. Left out if no
    /// hub could.
    package var deadLetterCount: Int?
    /// The load of each type of *activity*, outside work that a process has the hub run.
    package var activities: [ShownActivityLoad]
    /// The load of each method, from the members that count by method.
    package var methods: [MethodLoad]
    /// Oldest first.
    package var deploys: [ShownDeploy]
    /// A few examples of each sort of failing work, such as timers and jobs, and an upper bound on the number of
    /// others.
    package var failingWork: [FailingWork]
    package var moreFailingWork: Int
    /// Whether every member has reported its failing work.
    package var isWorkKnown: Bool
    /// The load of each gateway endpoint.
    package var gateway: [EndpointLoad]
    /// The imports, erasures and backfills that are under way, or have just ended.
    package var progress: [ShownProgress]
    /// The latest unknown names and malformed requests of the gateways' clients.
    package var badRequests: [ShownBadRequest]
}

package struct ShownBadRequest: Codable, Hashable, Sendable {
    package var hub: String
    package var name: String?
    package var text: String
    package var count: Int
    package var time: String
}

package struct ShownProgress: Codable, Hashable, Sendable {
    package var hub: String
    package var text: String
}

extension ShownProgress {
    init(_ work: BulkWork, on node: NodeName) {
        let failed = work.failed > 0 ? ", \(work.failed) failed" : ""
        let last = "\(work.hasEnded ? "ended" : "last step") \(ShownTime.distance(of: ShownTime.text(work.time)))"
        self.init(hub: work.hub, text: "\(work.name) on \(node): \(work.done) done\(failed); \(last)")
    }
}

package struct ShownDeploy: Codable, Hashable, Sendable {
    package var release: String
    package var time: String
}

/// What a member reports about its own health.
package struct ShownHealth: Codable, Hashable, Sendable {
    /// The CPU usage, in cores.
    package var cores: Double
    package var memoryBytes: Int
    /// By how many seconds writes to the store are behind. `storeFault` says why they fail, if they do.
    package var storeLag: Double?
    package var storeFault: String?
    package var isPartitioned: Bool
    /// Why the node has lately refused calls.
    package var overloads: [Overload]?
    /// The nodes that use the same store but are not members.
    package var strangers: [String]?
}

package struct ShownDeadNode: Codable, Hashable, Sendable {
    package var name: String
    package var time: String
    package var why: String
}

package struct ShownFailure: Codable, Hashable, Sendable {
    package var error: String
    package var node: String
    package var time: String
    package var count: Int
    /// When the next instance starts; null unless the process waits for that.
    @Nullable package var retry: String?
}

package struct ShownQuarantine: Codable, Hashable, Sendable {
    package var hub: String
    package var kind: String
    /// Null if the whole kind is quarantined.
    @Nullable package var id: String?
    package var why: String
}

package struct ShownReplica: Codable, Hashable, Sendable {
    package var node: String
    package var role: String
}

package struct HistoryAnswer: Codable, Sendable {
    /// Newest first.
    package var events: [ShownPastEvent]
}

package struct ShownPastEvent: Codable, Hashable, Sendable {
    package var event: String
    package var time: String
    package var node: String
    package var hub: String?
    package var id: String?
    package var count: Int
    /// The event in plain words.
    package var text: String
    /// Whether it is a sign of trouble.
    package var isBad: Bool
}

/// Formats and parses the API's times, which are ISO 8601 with milliseconds.
package enum ShownTime {
    private static let style = Date.ISO8601FormatStyle(includingFractionalSeconds: true)

    static var now: String { Date.now.formatted(style) }

    package static func text(_ milliseconds: Int64) -> String {
        // Add half a millisecond, because the formatter truncates.
        Date(timeIntervalSince1970: (Double(milliseconds) + 0.5) / 1_000).formatted(style)
    }

    static func milliseconds(_ text: String) -> Int64? {
        date(text).flatMap { Int64(exactly: ($0.timeIntervalSince1970 * 1_000).rounded()) }
    }

    package static func date(_ text: String) -> Date? { try? DateText.date(text) }

    /// A time relative to now, such as `12 s ago` or `in 3 min`.
    package static func distance(of text: String, from now: String? = nil) -> String {
        guard let time = date(text) else { return text }
        let seconds = time.timeIntervalSince(now.flatMap(date) ?? .now)
        let (size, unit): (Double, String) =
            switch abs(seconds) {
            case ..<120: (1, "s")
            case ..<7_200: (60, "min")
            case ..<172_800: (3_600, "h")
            default: (86_400, "days")
            }
        let count = Int((abs(seconds) / size).rounded(seconds > 0 ? .up : .down))
        return seconds > 0 ? "in \(count) \(unit)" : "\(count) \(unit) ago"
    }
}

extension ShownFailure {
    init(_ failure: ProcessFailure) {
        self.init(
            error: ErrorText.shown(failure.error), node: failure.node, time: ShownTime.text(failure.time),
            count: failure.count,
            retry: failure.retry.map(ShownTime.text))
    }
}

extension ShownProcess {
    /// The process's stall or failure in plain words; `nil` if it has neither.
    package func trouble(at now: String? = nil) -> String? {
        let parts = [stalled, failureText(at: now)].compactMap(\.self)
        return parts.isEmpty ? nil : parts.joined(separator: " ")
    }

    private func failureText(at now: String?) -> String? {
        let hold = held.map { "\(isQuarantined == true ? "It is quarantined" : "It is held back"): \($0)." }
        let end = hasGivenUp == true ? "It has given up, and runs again after `phub restart`." : hold
        guard let failure else { return end }
        let count = failure.count == 1 ? "once" : "\(failure.count) times in a row, last"
        // The time of the retry, or "now" if it is overdue. Without a retry, say whether the process has recovered.
        let next =
            failure.retry.map {
                "Next try \($0 > now ?? ShownTime.now ? ShownTime.distance(of: $0, from: now) : "now")."
            }
            ?? (state == .running ? "It runs again." : nil)
        let last = "It failed \(count) \(ShownTime.distance(of: failure.time, from: now)) on \(failure.node)"
        return ["\(last): \(failure.error).", end ?? next].compactMap(\.self).joined(separator: " ")
    }
}
