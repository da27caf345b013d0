// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubAdmin
import NIOHTTP1
import ProcessHub
import TestSupport
import Testing

@Suite("Recipe for repairing data, with phub and over HTTP", .live)
struct RepairCommandsTests {
    distributed actor Player: Entity {
        struct State: Codable { var gold = 100, items: [String] = [], note: String? }
        static var history: Duration? { .seconds(86_400) }
        var state = State()

        distributed var summary: String { "\(state.gold) \(state.items.joined())" }

        distributed func charge(_ price: Int, for item: String?) {
            state.gold -= price
            if let item { state.items.append(item) }
        }
    }

    private let store = MemoryStore()

    private func run(_ body: @Sendable (AdminCluster, Player) async throws -> Void) async throws {
        try await AdminCluster.run {
            $0.processes.append(Player.self)
            $0.store = store
        } _: {
            let ada = $0.hubs[0][Player.self, "ada"]
            try await ada.charge(1, for: nil)
            try await body($0, ada)
        }
    }

    @Test(
        "a preview shows the purchase that a restore would take, and an edit keeps it and can be undone",
        .needs(.fullRun))
    func recipe() async throws {
        try await run { cluster, ada in
            let file = "\(cluster.directory.path)/file"
            try await cluster.hubs[0].backup(to: file)
            try await ada.charge(96, for: "sword")
            let preview = try await cluster.phub("restore", file, "--overwrite", "--dry-run").output
            #expect(preview.contains("  gold: 3 -> 99\n  items.0: \"sword\" -> (none)\n"), "\(preview)")
            #expect(try await cluster.phub("lookup", "Player:ada").output.contains("last saved: 2"))
            let unasked = try await cluster.phub("edit", "Player:ada", "--set", "gold=90")
            #expect(unasked.status == 1 && unasked.output.contains("gold: 3 -> 90"), "\(unasked)")

            let printed = try await cluster.phub("edit", "Player:ada", "--print").output
            try printed.replacing(": 3,", with: ": 90,").write(toFile: file, atomically: false, encoding: .utf16)
            #expect(try await cluster.phub("edit", "Player:ada", "--file", file, "--yes").status == 0)
            #expect(try await cluster.phub("edit", "Player:ada", "--file", file, "--yes").output.contains("(stale)"))
            #expect(try await ada.summary == "90 sword")

            let old = try #require(cluster.hubs[0].replacedStates().first)
            #expect(try await cluster.phub("set-aside", "keep", old.id).status == 0)
            #expect(try await ada.summary == "3 sword")
            #expect(try await cluster.phub("set-aside", "discard-replaced").output == "replaced states discarded: 1\n")
        }
    }

    @Test("phub shows a history as text, and brings a stopped entity back")
    func history() async throws {
        try await run { cluster, ada in
            try await withHistoryUser("eve\u{1B}[2J") { try await ada.charge(9, for: "tea") }
            let lines = try await cluster.phub("history", "Player:ada").output.split(separator: "\n")
            try #require(lines.count == 5, "\(lines)")
            #expect(lines[0].contains("charge(_:for:) by user eve") && !lines[0].contains("\u{1B}"))
            #expect(lines[1] == "    gold: 99 -> 90")

            try await cluster.hubs[0].stop("Player:ada")
            for (time, status) in [("25:00", 64), ("2001-01-01 10:00", 1), (String(lines[0].prefix(23)), 0)] {
                let result = try await cluster.phub("edit", "Player:ada", "--as-of", time, "--yes")
                #expect(Int(result.status) == status, "\(result)")
            }
            #expect(try await ada.summary == "90 tea")
            let last = try await cluster.phub("history", "Player:ada", "--limit", "1").output
            #expect(last.contains("(edit) by operator (full access)") && last.contains("--after"), "\(last)")
            let revert = try await cluster.phub("revert", "--kind", "Player", "--release", "7", "--yes")
            #expect(revert.output == "reverted: 0, skipped: 0, failed: 0\n")
        }
    }

    @Test("an edit needs its own right, the revision, and values that fit")
    func refusals() async throws {
        try await run { cluster, ada in
            let path = "/v1/processes/Player:ada/edit"
            let grants = [
                Grant(call: ["*": ["*"]], start: ["*"], subscribe: ["*"]), Grant(edit: ["Room"]),
                Grant(edit: ["player"]),
            ]
            var tokens = try grants.enumerated().map { try ScopedToken.made("t\($0)", $1, in: cluster.directory).token }
            tokens.append(try AdminToken(file: AdminToken.path(in: cluster.directory, for: .read)))
            for (token, status) in zip(tokens, [403, 403, 200, 403]) {
                #expect(try await cluster.send(.GET, path, token: token.text).status == status)
                for (method, path) in [
                    (HTTPMethod.GET, "/v1/processes/Player:ada/changes"), (.GET, "/v1/changes?kind=Player&release=1"),
                    (.POST, "/v1/changes/revert?kind=Player&release=1"),
                ] {
                    #expect(try await cluster.send(method, path, token: token.text).status == status)
                }
                let answer = try await cluster.send(
                    .POST, "\(path)?preview=true", #"{"set":{"gold":1}}"#, token: token.text)
                #expect(answer.status == status)
            }
            for (body, words) in [
                (#"{"set":{"gold":"x"}}"#, "gold is not a valid Int"), (#"{"set":{"gold":1.5}}"#, "does not fit"),
                (#"{"set":{"nota":"x"}}"#, "no property nota"), (#"{"set":{"items.3":"x"}}"#, "has no items.3"),
                (#"{"state":{"gold":1}}"#, "lacks"), (#"{"gold":1}"#, "unknown key"), ("{\n,", "line 2"),
            ] {
                let answer = try await cluster.send(.POST, "\(path)?preview=true", body)
                #expect(answer.status == 400 && answer.text.contains(words), "\(answer)")
            }
            #expect(try await cluster.send(.POST, path, #"{"set":{"gold":1}}"#).status == 400)
            #expect(try await cluster.send(.POST, path, #"{"set":{"gold":1},"revision":"x"}"#).status == 409)
            #expect(try await cluster.send(.GET, "/v1/processes/Player:adda/edit").status == 404)
            #expect(try await ada.summary == "99 ")
            #expect(cluster.hubs[0].replacedStates().isEmpty)
        }
    }

    @Test("a restore takes all states or some from a store, and refuses one without the hub")
    func fromStore() async throws {
        try await run { cluster, ada in
            let hub = cluster.hubs[0]
            for options in [RestoreOptions(existing: .overwrite), .init(existing: .overwrite, only: "Player:ada")] {
                let source = try await RestoreSource(copying: [hub.id], of: "c", in: store, options)
                try await ada.charge(9, for: "hat")
                let end = try await Backup.restore(nil, from: source, into: hub.backupSite, options) { _ in }
                #expect(end.statesSetAside == 1)
                #expect(try await ada.summary == "99 ")
                await #expect(throws: BackupError.self) {
                    try await RestoreSource(copying: ["other"], of: "c", in: store, options)
                }
            }
        }
    }
}
