// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub
import TestSupport
import Testing

/// Stops itself when its `run()` returns.
distributed actor Errand: Handover {
    private var runs = 0
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    func prepareHandoverState() -> Int { runs }
    func alterHandoverState(_ received: Int) { runs = received }
    distributed func count() -> Int { runs }

    func run() async {
        runs += 1
        try? await Task.sleep(for: .seconds(3_600))
        context.stop()
    }
}

@Suite("Processes that stop themselves", .live)
struct SelfStopTests {
    @Test("a run() that a handover cancels does not stop its process", .needs(.fullRun))
    func move() async throws {
        try await Cluster.run(2) {
            $0.processes = [Errand.self]
        } body: { cluster in
            let hub = cluster.hubs[0]
            let errand = try await hub.start(Errand.self, id: "e")
            try await eventually { (try? await errand.count()) == 1 }
            try await hub.move("e", to: hub.knownChild("e")?.host?.node == "a" ? "b" : "a")
            try await eventually { (try? await errand.count()) == 2 }
        }
    }
}
