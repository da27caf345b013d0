// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import DemoProcesses
import Distributed
import Foundation
import HubAdmin
import Logging
import NIOHTTP1
import ProcessHub
import TestSupport
import Testing

@testable import phub

@Suite("Commands for what is stored", .live)
final class StoredCommandsTests: Sendable {
    private let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
    private var status: StatusDirectory { StatusDirectory("\(folder)/status") }

    init() throws { try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true) }
    deinit { try? FileManager.default.removeItem(atPath: folder) }

    private func hub(_ name: NodeName, servesAdmin: Bool = true) throws -> Hub {
        let traits = NodeTraits(labels: ["region": "eu"])
        let node = Node(name: name, traits: traits, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        let hub = try Hub("demo", on: node) {
            $0.processes = DemoKinds.all
            $0.store = .directory("\(folder)/\(name)")
        }
        if servesAdmin { try node.serveAdmin(AdminConfiguration(directory: status)) }
        return hub
    }

    private func phub(_ words: String..., ends code: Int32 = 0) async throws -> String {
        try await eventually("the API listens") { !AdminAddress.all(in: status).isEmpty }
        let result = try await Program.run(words + ["--status", status.path])
        #expect(result.status == code, "\(words): \(result.output)")
        return result.output
    }

    @Test("phub lists, explains, shows, backs up and restores processes that sleep", .needs(.fullRun))
    func sleepers() async throws {
        let (old, new, file, odd) = (try hub("old"), try hub("new"), "\(folder)/backup", "a'; 🦀")
        try await old.node.run { [self] in
            for id in [odd, "b", "c"] {
                _ = try await old.process(ChildID(id), as: Counter.self, orStart: .init(), idle: .milliseconds(50)).add(
                    41)
            }
            try await old.start(Counter.self, id: "up", .init(start: 7))
            try await eventually("they sleep") { old.knownChildren().count == 1 }
            let page = try await phub("ps", "--state", "asleep", "--limit", "2")
            #expect(page.contains(odd) && page.contains("continue with --after b") && !page.contains("up "))
            #expect(try await phub("lookup", "c").contains("asleep"))
            #expect(try await phub("why", "c").contains("the next call wakes it"))
            #expect(try await phub("state", odd).contains(#/"sum" ?: 41/#))
            #expect(try await phub("state", "up", "--json").contains(#""source":"instance""#))
            let reader = try AdminOptions.parse(["--status", status.path]).client(access: .read)
            await #expect(throws: AdminTarget.Fault.self) {
                try await reader.ask(.GET, ["v1", "processes", "c", "state"])
            }
            #expect(try await phub("backup", file).contains("4 processes written"))
            #expect(try await phub("restore", file, ends: 1).contains("--overwrite"))
            #expect(old.knownChildren().count == 1)
            #expect(try await phub("restart", "b").contains("runs again"))
            #expect(try await phub("restart", "b", "--fresh").contains("runs again"))
            #expect(try await phub("move", "c", "old").contains("c runs"))
        }
        try await new.node.run { [self] in
            try await new.whenReady()
            #expect(try await phub("restore", file, "--id", "b").contains("1 process restored"))
            #expect(try await phub("restore", file, "--keep-existing").contains("3 processes restored"))
            #expect(try await new.process(ChildID(odd), as: Counter.self).value() == 41)
            #expect(try await new.process("up", as: Counter.self).value() == 7)
        }
    }

    #if os(Linux)
        distributed actor Label: Entity {
            var state = ["": ""]

            distributed func set(_ text: String) { state = [text: text] }
        }

        @Test("a terminal gets a state's control and direction characters as escapes of JSON, and a pipe gets them raw")
        func terminal() async throws {
            let text = "é\u{7F}\u{9B}2J\u{202E}\u{2028}\u{E0041}\u{1B}"
            let node = Node(name: "a", logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
            let hub = try Hub("demo", on: node) {
                $0.processes = [Label.self]
                $0.store = .directory("\(folder)/a")
            }
            try node.serveAdmin(AdminConfiguration(directory: status))
            try await node.run { [self] in
                let label = hub[Label.self, "l"]
                try await label.set(text)
                let id = label.id.child.rawValue
                #expect(try await phub("state", id).unicodeScalars.contains("\u{202E}"))
                for words in ["state \(id)", "state \(id) --json", "edit \(id) --print", "export \(Label.kind)"] {
                    let command = "'\(Program.url.path)' \(words) --status '\(status.path)'"
                    let shown = try await RunningProgram.output(of: ["script", "-qec", command, "/dev/null"])
                    #expect(shown.contains(#"é\u007f\u009b2J\u202e\u2028\udb40\udc41\u001b"#), "\(words): \(shown)")
                    #expect(!shown.unicodeScalars.contains("\u{202E}"))
                }
            }
        }
    #endif

    @Test("phub backup names a state that it cannot read and fails, and phub restore replaces that state")
    func unreadable() async throws {
        let (store, file): (any HubStore, String) = (MemoryStore(), "\(folder)/backup")
        try await AdminCluster.run {
            $0.store = store
        } _: { cluster in
            let hub = cluster.hubs[0]
            _ = try await hub.process("c", as: Counter.self, orStart: .init(), idle: .milliseconds(50)).add(41)
            try await eventually("it sleeps") { hub.knownChild("c") == nil }
            #expect(try await cluster.phub("backup", file).status == 0)
            let state = try #require(try await store.states(of: hub.id, after: nil, limit: 1).first)
            let damaged = StoredRecord(key: state.key, version: state.version, value: Array(state.value.prefix(9)))
            _ = try await store.write([damaged])
            let failed = try await cluster.phub("backup", file)
            #expect(failed.status == 1 && failed.output.contains("c cannot be read"), "\(failed)")
            #expect(try await cluster.phub("restore", file, "--overwrite").status == 0)
            #expect(try await hub.process("c", as: Counter.self).value() == 41)
        }
    }

    @Test("phub removes what a backup lacks, and cancels a restore that keeps callers out")
    func closing() async throws {
        let (store, file): (any HubStore, String) = (MemoryStore(), "\(folder)/backup")
        try await AdminCluster.run {
            $0.store = store
        } _: { cluster in
            let hub = cluster.hubs[0]
            #expect(try await cluster.phub("backup", file, "--no-hold").status == 0)
            try await hub.start(Counter.self, id: "c", .init())
            #expect(try await cluster.phub("restore", file, "--overwrite", "--remove-others").status == 0)
            #expect(hub.knownChildren().isEmpty)
            #expect(try await cluster.send(.POST, "/v1/backup/close", #"{"restore": "x"}"#).status == 400)
            #expect(try await cluster.send(.POST, "/v1/backup/close", #"{"restore": "1f"}"#).status == 200)
            let call = try await cluster.send(.POST, "/v1/processes/c/call", #"{"method": "value"}"#)
            #expect(call.status == 503 && call.text.contains("being restored"), "\(call)")
            #expect(try await cluster.phub("restore", "--cancel").output.contains("is cancelled"))
            try await hub.start(Counter.self, id: "c", .init())
        }
    }

    @Test("phub discards all states that have lost a fork, and shows arguments and labels", .needs(.fullRun))
    func discardForked() async throws {
        let (a, b) = (try hub("a"), try hub("b", servesAdmin: false))
        try await a.node.run { [self] in
            try await b.node.run { [self] in
                for id in ["c", "d"] as [ChildID] {
                    for hub in [a, b] { _ = try await hub.start(Counter.self, id: id, .init(start: 41)).add(1) }
                }
                try b.node.connect(to: try await a.node.whenListening())
                try await eventually("states are set aside") { a.forkedStates().count == 2 }
                #expect(try await phub("set-aside", "discard-forked", "--kind", "other").hasSuffix(": 0\n"))
                #expect(try await phub("set-aside", "discard-forked") == "forked states discarded: 2\n")
                try await eventually("all nodes discard them") { b.forkedStates().isEmpty }
                #expect(try await phub("lookup", "c").contains(#/arguments: .*41/#))
                #expect(try await phub("nodes").contains("labels of b: region=eu"))
            }
        }
    }

    @Test("phub lists, shows, keeps and discards a state that was set aside", .needs(.fullRun))
    func setAside() async throws {
        let (a, b) = (try hub("a"), try hub("b", servesAdmin: false))
        try await a.node.run { [self] in
            try await b.node.run { [self] in
                let counter = try await a.start(Counter.self, id: "c", .init())
                for _ in 0..<5 { _ = try await counter.add(1) }
                _ = try await b.start(Counter.self, id: "c", .init()).add(100)
                try b.node.connect(to: try await a.node.whenListening())
                try await eventually("a state is set aside") { a.forkedStates().count == 1 }
                let lost = try #require(a.forkedStates().first).id
                #expect(try await phub("set-aside").contains(lost))
                let isHundred = try await phub("set-aside", "show", lost).contains(#/"sum" ?: 100/#)
                #expect(try await phub("set-aside", "keep", lost).contains("runs from that state"))
                #expect(try await counter.value() == (isHundred ? 100 : 5))
                try await eventually("the other one is set aside") {
                    a.forkedStates().map { $0.id == lost } == [false]
                }
                _ = try await phub("set-aside", "discard", try #require(a.forkedStates().first).id)
                #expect(try await phub("set-aside", "list").contains("no states"))
                #expect(try await phub("set-aside", "show", lost, ends: 1).contains("unknownState"))
            }
        }
    }
}
