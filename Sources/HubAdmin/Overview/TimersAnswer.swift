// SPDX-License-Identifier: Apache-2.0

internal import ProcessHub

/// The response of `GET /v1/timers`: the timers of the processes that are due next.
package struct TimersAnswer: Codable, Sendable {
    package struct Row: Codable, Sendable {
        package var hub: String
        package var id: String
        package var timer: ShownPending.Timer
    }

    /// The next one first.
    package var timers: [Row]

    init(of hubs: [Hub]) async {
        var due: [(Hub, ChildID)] = []
        for hub in hubs { due += await hub.nextDue().map { (hub, $0) } }
        let rows = await due.concurrentMap { hub, id -> [Row] in
            guard let pending = try? await hub.pending(of: id) else { return [] }
            return ShownPending(pending).timers.map { Row(hub: hub.id.rawValue, id: id.rawValue, timer: $0) }
        }.joined()
        let sorted = rows.sorted { ($0.timer.nextAttempt, $0.id) < ($1.timer.nextAttempt, $1.id) }
        timers = Array(sorted.prefix(AdminLimits.pageLength))
    }
}
