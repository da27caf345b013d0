// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubTesting
import ProcessHub
import TestSupport
import Testing

private struct Note: Codable { var text = "" }
private struct Strict: Codable { var text = "", isUrgent = true }
private struct Lenient: Growing { var text = "", isUrgent = true }

private distributed actor Almanac: Entity, Journaled, Publishing {
    typealias Event = Note
    var state: [Note] = []

    init(actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    init(_: NoArguments, actorSystem: HubActorSystem) async throws {
        self.actorSystem = actorSystem
        try await schedule("tick", every: .seconds(9_000)) { try await $0.tick() }
    }

    distributed func tick() {}
    distributed func ring(_ note: Note) throws { throw CancellationError() }

    distributed func write(_ note: Note) async throws {
        try record(note)
        publish(note)
        try await schedule("ring", after: .seconds(5_000)) { try await $0.ring(note) }
        if key == "a" { try await send(to: context.hub[Almanac.self, "b"]) { try await $0.ring(note) } }
    }

    func apply(_ change: Note) { state.append(change) }
}

private distributed actor StrictAlmanac: Entity, Journaled, Publishing {
    typealias Event = Strict
    static var kind: ProcessKind { "Almanac" }
    var state: [Strict] = []

    distributed func ring(_ note: Strict) {}
    func apply(_ change: Strict) { state.append(change) }
}

private distributed actor LenientAlmanac: Entity, Journaled, Publishing {
    typealias Event = Lenient
    static var kind: ProcessKind { "Almanac" }
    var state: [Lenient] = []

    init(actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    init(_: NoArguments, actorSystem: HubActorSystem) async throws {
        self.actorSystem = actorSystem
        cancel(timer: "tick")
    }

    distributed func ring(_ note: Lenient) throws { try record(note) }
    distributed func urgent() -> Int { state.count(where: \.isUrgent) }
    distributed func timers() -> [String] { context.timers.map(\.name) }
    func apply(_ change: Lenient) { state.append(change) }
}

private distributed actor Pump: HubProcess {
    init(_: Note, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
}

/// Fails the test if it is written to.
private struct Sealed: HubStore {
    let base: MemoryStore

    func write(_ records: [StoredRecord]) -> Set<StoredRecord.Key> {
        Issue.record("the check has written")
        return []
    }

    func read(_ keys: [StoredRecord.Key]) -> [StoredRecord] { base.read(keys) }
    func children(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
        base.children(of: hub, after: last, limit: 1)
    }
    func delete(_ old: [StoredRecord]) -> Bool { false }
    func states(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
        base.states(of: hub, after: last, limit: 1)
    }
}

@Suite("The check of a release", .live)
struct CheckReleaseTests {
    @Test("it counts what a release would refuse, and a release that passes reads all of it", .needs(.fullRun))
    func check() async throws {
        let store = MemoryStore()
        try await withTestCluster(nodes: 1) {
            ($0.processes, $0.store) = ([Almanac.self, Pump.self], store)
        } body: { cluster in
            func check(_ kind: any HubProcess.Type, ignoring: Set<ProcessKind> = []) async throws -> ReleaseReport {
                try await Hub.checkRelease(cluster.hub.id) {
                    ($0.processes, $0.ignoredKinds, $0.store) = ([kind], ignoring, Sealed(base: store))
                }
            }
            for key in ["a", "b"] { try await cluster.hub[Almanac.self, key].write(Note(text: key)) }
            _ = try await cluster.hub.start(Pump.self, id: "pump", Note())
            let refused = try await #require(throws: ReleaseRefused.self) { try await check(StrictAlmanac.self) }.report
            // Whether a note is stored in a state or as a change depends on timing, and each has its own finding.
            var counts: [String: Int] = [:]
            for kind in refused.kinds {
                for finding in kind.findings { counts["\(kind.kind) \(finding.subject)", default: 0] += finding.count }
            }
            let expected = [
                "Almanac send": 1, "Almanac event": 2, "Almanac process": 2, "Almanac timer": 4, "Pump process": 1,
            ]
            #expect(counts == expected)
            #expect(refused.description.contains("an argument of ring(_:): missingKey (isUrgent)"))

            let passed = try await check(LenientAlmanac.self, ignoring: ["Pump"])
            #expect(passed.kinds.map { [$0.processes, $0.timers, $0.sends, $0.events] } == [[2, 4, 1, 2]])
            #expect(passed.skipped == 1)
            try await cluster.deploy { ($0.processes, $0.store) = ([LenientAlmanac.self, Pump.self], store) }
            try await cluster.advance(by: .seconds(6_000))
            let almanac = cluster.hub[LenientAlmanac.self, "b"]
            #expect(try await almanac.urgent() == 3)
            #expect(try await almanac.timers() == [])
            #expect(try await almanac.events(after: .start).take(1).map(\.isUrgent) == [true])
        }
    }

    @Test("it reads a directory that a node has open, and creates none")
    func directory() async throws {
        let path = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
        defer { try? FileManager.default.removeItem(atPath: path) }
        func configure(_ hub: inout HubConfiguration) {
            (hub.processes, hub.store) = ([Almanac.self], .directory(path))
        }
        let error = await #expect(throws: HubError.self) { try await Hub.checkRelease("shop", configure) }
        #expect(error?.code == .notStored && !FileManager.default.fileExists(atPath: path))
        try await GuideCluster.run(["a"]) {
            try Hub("shop", on: $0, configure)
        } body: { hubs in
            try await hubs[0][Almanac.self, "b"].write(Note())
            #expect(try await Hub.checkRelease("shop", configure).processes == 1)
        }
    }

    @Test("it refuses a history if several nodes have directories")
    func historyInDirectories() async throws {
        let path = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
        defer { try? FileManager.default.removeItem(atPath: path) }
        try await GuideCluster.run(["a", "b"]) { node in
            try Hub("shop", on: node) {
                ($0.processes, $0.store) = ([Almanac.self], .directory("\(path)/\(node.name)"))
            }
        } body: { hubs in
            try await hubs[0][Almanac.self, "b"].write(Note())
            let error = await #expect(throws: HubError.self) {
                try await Hub.checkRelease("shop") {
                    ($0.processes, $0.store) = ([Almanac.self, KeptTill.self], .directory("\(path)/a"))
                }
            }
            #expect(error?.message.contains("remove `history`") == true)
        }
    }
}
