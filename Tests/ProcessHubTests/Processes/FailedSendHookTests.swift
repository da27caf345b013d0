// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubCore
import HubTesting
import TestSupport
import Testing

@testable import ProcessHub

@Suite("The hook of a failed send", .live)
struct FailedSendHookTests {
    distributed actor Courier: Entity {
        struct Failure: Error {}
        var state = 0

        distributed func refuse() throws { throw Failure() }
        distributed func post(to other: Courier) async throws { try await send(to: other) { try await $0.refuse() } }
    }

    enum Interruption: CaseIterable { case move, stop, moveAndCrash }

    @Test("it fires again only if a crash has cut it short", .needs(.fullRun), arguments: Interruption.allCases)
    func once(through interruption: Interruption) async throws {
        let (reports, mayReturn) = (Occurrences(), Latch())
        try await withTestCluster(nodes: 2, store: .shared) {
            $0.processes = [Courier.self]
            $0.hooks = [
                .on(.sendFailed, id: "count") { _ in
                    reports.add()
                    await mayReturn.wait()
                }
            ]
        } body: { cluster in
            let hub = cluster.hub
            try await hub[Courier.self, "a"].post(to: hub[Courier.self, "b"])
            // It returns only when the hook has.
            let passing = Task { while reports.count == 0 { try await cluster.advance(by: .seconds(20)) } }
            try await eventually { reports.count > 0 }
            let host = try cluster.host(of: "Courier:a")
            if interruption == .stop {
                try await hub.stop("Courier:a")
            } else {
                try await hub.move("Courier:a", to: try #require(cluster.nodes.first { $0 != host }))
            }
            // It too returns only when the successor's hook has.
            async let crash: Void = interruption == .moveAndCrash ? cluster.crash(host) : ()
            if interruption == .moveAndCrash { try await eventually { reports.count == 2 } }
            mayReturn.open()
            try await crash
            try await passing.value
            try await eventually { try await hub.deadLetters().count == 1 }
            try await cluster.advance(by: .seconds(60))
            #expect(reports.count == (interruption == .moveAndCrash ? 2 : 1))
        }
    }
}
