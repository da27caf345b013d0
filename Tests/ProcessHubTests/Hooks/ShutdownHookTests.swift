// SPDX-License-Identifier: Apache-2.0

import ProcessHub
import TestSupport
import Testing

@Suite("The shutdown hook", .live)
struct ShutdownHookTests {
    @Test("the shutdown hook runs once, before any child moves", arguments: [false, true])
    func shutdown(stopsHubOnly: Bool) async throws {
        try await Cluster.run(2) { cluster in
            let (hub, journal) = (cluster.hubs[1], Journal())
            let ids = (1...20).map { ChildID("c-\($0)") }
            try await hub.start(ids.map { Child(Bench.self, id: $0, .init()) }).result.get()
            try await eventually { !hub.isRedistributing }
            let local = hub.knownChildren(on: "b").count
            try hub.addHooks([
                .on(.hubShutdown, id: "note") { _ in
                    try await Task.sleep(for: .milliseconds(100))
                    journal.note("shutdown with \(hub.knownChildren(on: "b").count)")
                },
                .on(.lockChanged, id: "note") { if $0.isLocked { journal.note("locked") } },
                .on(.preChildrenRedistribution, id: "note") { _ in journal.note("moving") },
            ])
            if stopsHubOnly { await hub.shutDown() } else { hub.node.leave() }
            try await eventually { cluster.hubs[0].members.count == 1 && journal.entries.contains("moving") }
            #expect(journal.entries.first == "shutdown with \(local)")
            #expect(journal.entries.count { $0.hasPrefix("shutdown") } == 1)
        }
    }
}
