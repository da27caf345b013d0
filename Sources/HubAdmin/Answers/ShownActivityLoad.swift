// SPDX-License-Identifier: Apache-2.0

internal import ProcessHub

/// The load of one type of activity, added up over the members, for the admin API.
package struct ShownActivityLoad: Codable, Hashable, Sendable {
    package var hub: String
    package var name: String
    /// How many attempts may run at once on each node.
    package var limit: Int
    package var running: Int
    /// The processes that wait for a permit to run an attempt.
    package var waiting: Int
    /// The attempts that have succeeded and failed since the nodes started.
    package var answered: Int
    package var failed: Int
    /// Whether the last attempt in the cluster has failed, and not long ago.
    package var isFailing: Bool
    package var lastError: String?
    package var lastFailure: String?
    /// The attempts that have thrown ``RetryLater``.
    package var postponed: Int
    /// The seconds of the attempts that have ended in the last five minutes. `p99` is the highest of any node.
    package var mean: Double?
    package var p99: Double?
}

extension ShownActivityLoad {
    /// The failing types first, and then the busiest.
    ///
    /// - Parameter reports: each node's loads by hub.
    static func all(in reports: [[String: [ActivityLoad]]], at now: Int64) -> [ShownActivityLoad] {
        let hubs = reports.reduce(into: [:]) { $0.merge($1, uniquingKeysWith: +) }
        let all = hubs.flatMap { hub, loads in
            Dictionary(grouping: loads, by: \.name).map { ShownActivityLoad($0, in: hub, $1, at: now) }
        }
        func rank(_ load: ShownActivityLoad) -> (Int, Int, String, String) {
            (load.isFailing ? 0 : 1, load.waiting > 0 ? 0 : load.running > 0 ? 1 : 2, load.name, load.hub)
        }
        return Array(all.sorted { rank($0) < rank($1) }.prefix(ObservationLimits.shownFailures))
    }

    private init(_ name: String, in hub: String, _ loads: [ActivityLoad], at now: Int64) {
        func sum(_ count: (ActivityLoad) -> Int) -> Int { loads.reduce(0) { $0 &+ count($1) } }
        let last = loads.max { $0.lastFailure ?? 0 < $1.lastFailure ?? 0 }
        let failure = last?.lastFailure ?? 0
        let answer = loads.compactMap(\.lastAnswer).max() ?? 0
        // The last failure counts if no success has followed it, and it is not too old.
        let isRecent = failure >= max(answer, now - ObservationLimits.failingActivityMilliseconds)
        let timed = sum { $0.timed ?? 0 }
        let seconds = loads.reduce(0.0) { $0 + ($1.mean ?? 0) * Double($1.timed ?? 0) }
        self.init(
            hub: hub, name: name, limit: loads.map(\.limit).max() ?? 0, running: sum(\.running),
            waiting: sum(\.waiting), answered: sum(\.succeeded), failed: sum(\.failed),
            isFailing: isRecent && last?.failuresInARow != 0, lastError: last?.lastError.map(ErrorText.shown),
            lastFailure: last?.lastFailure.map(ShownTime.text), postponed: sum { $0.postponed ?? 0 },
            mean: timed > 0 ? seconds / Double(timed) : nil, p99: loads.compactMap(\.p99).max())
    }
}
