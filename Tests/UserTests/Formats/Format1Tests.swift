// SPDX-License-Identifier: Apache-2.0

import ProcessHub
import TestSupport
import Testing

@Suite("Format 1", .live)
struct Format1Tests {
    private let kept = KeptStores("Format1") { $0.processes.append(KeptJar.self) }

    @Test("a directory keeps its running, sleeping and stopped processes")
    func directory() async throws { try await kept.directory(check) }

    @Test("SQLite keeps its running, sleeping and stopped processes", .needs(.sqliteTrait))
    func sqlite() async throws { try await kept.sqlite(check) }

    @Test("etcd keeps its running, sleeping and stopped processes", .needs(.etcd))
    func etcd() async throws { try await kept.etcd(check) }

    private func check(_ hub: Hub, _: Logbook) async throws {
        try await eventually { hub.knownChildren(tagged: "kept").map(\.id) == ["running"] }
        #expect(hub.knownChildren(with: ["owner": "ada"]).map(\.id) == ["running"])
        let running = try hub.process("running", as: KeptJar.self)
        try await running.add(6)
        #expect(try await running.read() == "rent: [1, 2, 3, 6]")
        #expect(try await hub.process("sleeper", as: KeptJar.self).read() == "holiday: [5]")
        #expect(try await hub.start(KeptJar.self, id: "stopped", "new").read() == "new: []")
    }
}
