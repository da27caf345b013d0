// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import Synchronization
import TestSupport
import Testing

/// Notes the metadata and the tags that it sees while it ends.
distributed actor LastWitness: HubProcess {
    static let seen = Mutex<[String]>([])

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    func run() async {
        try? await Task.sleep(for: .seconds(3_600))
        await note("run")
    }

    func terminate(_ reason: TerminationReason) async { await note("terminate") }

    private func note(_ place: String) async {
        try? await eventually { [hub = context.hub, child = id.child] in hub.knownChild(child) == nil }
        let isWhole = context.metadata == ["owner": "grace"] && context.tags == ["chess"]
        Self.seen.withLock { $0.append(isWhole ? place : "\(place) has lost them") }
    }
}

@Suite("The metadata of a stopped process", .live)
struct LastMetadataTests {
    @Test("run() and terminate see the last metadata and tags after a stop")
    func afterStop() async throws {
        try await withTestCluster(nodes: 1) {
            $0.processes = [LastWitness.self]
        } body: { cluster in
            try await cluster.hub.start(LastWitness.self, id: "w", metadata: ["owner": "ada"], tags: ["chess"])
            try await cluster.hub.update("w", metadata: ["owner": "grace"])
            try await cluster.settle()
            try await cluster.hub.stop("w")
            #expect(LastWitness.seen.withLock { $0 } == ["run", "terminate"])
        }
    }
}
