// SPDX-License-Identifier: Apache-2.0

import ProcessHub
import TestSupport
import Testing

@Test("the deprecated names of a hub's methods do what the new ones do", .live)
@available(*, deprecated)
func formerNames() async throws {
    let hub = try Hub("former", on: ReleasedAPITests.node("a")) { $0.processes = [PlainKind.self] }
    try await hub.node.run {
        try await hub.start(PlainKind.self, id: "p", metadata: ["region": "eu"])
        let entry = try #require(hub.lookup("p"))
        #expect(hub.children() == [entry] && hub.children(on: "a") == [entry])
        #expect(hub.children(with: ["region": "eu"]) == [entry] && hub.children(with: ["region": "us"]).isEmpty)
        try await hub.start(PlainKind.self, id: "t", tags: ["red"])
        #expect(hub.tagged("red").map(\.id) == ["t"] && hub.statesSetAside().isEmpty)
        try await eventually { !hub.isLocked }
        await #expect(throws: BackupError.self) { try await hub.restore(from: #filePath) }
        await hub.stop()
        let error = await #expect(throws: HubError.self) { try await hub.start(PlainKind.self, id: "q") }
        #expect(error?.code == .nodeStopped)
    }
}
