// SPDX-License-Identifier: Apache-2.0

internal import CoreMetrics
internal import ProcessHub
internal import Synchronization

/// Gauges for the counts of processes, members and activities, updated on every scrape.
final class Census: Sendable {
    private let node: Node
    private let factory = MetricsSystem.factory
    /// Every kind reported so far, so that its gauge drops to zero when it has no processes left.
    private let kinds = Mutex<Set<String>>([])

    init(of node: Node) { self.node = node }

    /// Updates all gauges.
    func take() {
        let counts = node.childCounts
        var here = Dictionary(uniqueKeysWithValues: kinds.withLock { $0 }.map { ($0, 0) })
        for (kind, count) in counts.running[node.name] ?? [:] { here[kind.rawValue, default: 0] += count }
        for (kind, count) in here {
            Gauge(label: "process_hub_processes", dimensions: [("kind", kind)], factory: factory).record(count)
        }
        kinds.withLock { $0.formUnion(here.keys) }
        Gauge(label: "process_hub_failing_processes", factory: factory).record(counts.failing)
        let quarantines = node.hubs.flatMap(\.quarantinesOfMembers)
        for (sort, count) in [
            "kind": quarantines.count { $0.child == nil }, "process": quarantines.count { $0.child != nil },
        ] {
            Gauge(label: "process_hub_quarantines", dimensions: [("of", sort)], factory: factory).record(count)
        }
        Gauge(label: "process_hub_members", factory: factory).record(node.members.count)
        node.measureActivities()
    }
}
