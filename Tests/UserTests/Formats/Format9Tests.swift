// SPDX-License-Identifier: Apache-2.0

import ProcessHub
import TestPostgres
import TestSupport
import Testing

@Suite("Format 9", .live)
struct Format9Tests {
    private let kept = KeptStores("Format9") {
        $0.processes += [KeptBranch.self, KeptWarden.self]
        $0.activities.append(KeptWarden.Survey.self)
    }

    @Test("a directory keeps its trees, requirements, watches and the progress of activities")
    func directory() async throws { try await kept.directory(check) }

    @Test("a backup keeps its trees and watches")
    func backup() async throws { try await kept.backup(processes: 4) { hub, _ in try await checkTree(in: hub) } }

    @Test(
        "a database keeps its trees, requirements, watches and the progress of activities",
        .needs(.postgresTrait, .postgres))
    func postgres() async throws { try await kept.postgres(check) }

    private func check(_ hub: Hub, _: Logbook) async throws {
        try await checkTree(in: hub)
        // This node lacks the label that the willow requires.
        #expect(try #require(hub.knownChild("willow")).host == nil)
        try await eventually { try await hub[KeptWarden.self, "surveying"].read() == ["7"] }
    }

    private func checkTree(in hub: Hub) async throws {
        try await eventually { hub.knownChildren(of: "oak").map(\.id) == ["oak/twig"] }
        #expect(hub.knownChild("oak")?.metadata == ["age": 90])
        #expect(try await hub.process("oak/twig", as: KeptBranch.self).grow(by: 0) == 2)
        #expect(try await hub[KeptWarden.self, "watching"].read() == [])
        try await hub.stop("oak")
        #expect(hub.knownChild("oak/twig") == nil)
        try await eventually { try await hub[KeptWarden.self, "watching"].read() == ["stopped"] }
    }
}
