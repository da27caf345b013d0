// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubAdmin
import HubWire
import NIOHTTP1
import ProcessHub
import TestSupport
import Testing

/// What the tools do in situations that a cell of `ToolMatrixTests` does not have.
@Suite("Tools that erase and repair", .live)
struct ToolCasesTests {
    private typealias Item = Running.Item
    private let stage = MatrixStage()

    private func put(_ keys: some Sequence<String>, in group: String, _ cluster: AdminCluster) async throws {
        for key in keys { try await cluster.hub[Item.self, key].put(group, "<\(key)>") }
    }

    // MARK: Erasing

    @Test("an erasure or an export refuses a limit that more entities match, also stopped ones")
    func limits() async throws {
        try await stage.run(release: "1") { cluster in
            try await put(["a", "b", "c"], in: "g", cluster)
            let matches = cluster.hub.query(Item.self).where(\.group == "g").sorted(by: \.group)
            let error = await #expect(throws: HubError.self) { try await matches.limit(2).eraseAll() }
            #expect(error?.outcome == .notExecuted && error?.message.contains("more than 2") == true)
            let file = try stage.file("limited")
            await #expect(throws: HubError.self) { try await matches.limit(2).export(to: file) }
            #expect(!FileManager.default.fileExists(atPath: file))
            #expect(try await matches.limit(3).export(to: file) == 3)
            try await cluster.hub.stop("Item:a")
            await #expect(throws: HubError.self) { try await matches.limit(2).eraseAll() }
            #expect(try await matches.limit(3).eraseAll() == 3)
        }
    }

    @Test("stopped entities are erased by their last state, and named if only a secret could tell")
    func stopped() async throws {
        try await stage.run(release: "1") { cluster in
            try await put(["kept", "gone", "moved", "again"], in: "g", cluster)
            try await cluster.hub[Item.self, "moved"].put("other", "")
            for key in ["gone", "moved", "again"] { try await cluster.hub.stop(ChildID("Item:\(key)")) }
            try await cluster.hub[Item.self, "again"].put("other", "")
            #expect(try await cluster.phub("erase", "Item", "group=g", "-y").output.hasSuffix("\n2 erased\n"))
            let left = ["kept", "gone", "moved", "again"].filter { !stage.records(with: "<\($0)>").isEmpty }
            #expect(left == ["moved", "again"])

            try await cluster.hub[Running.Vault.self, "v"].put("g", "1234")
            try await cluster.hub.stop("Vault:v")
            let vaults = cluster.hub.query(Running.Vault.self)
            try await cluster.hub[Running.Vault.self, "w"].put("g", "1234")
            let error = await #expect(throws: HubError.self) { try await vaults.where(\.pin == "1234").eraseAll() }
            #expect(error?.message.hasPrefix("1 erased, but 1 left:\nVault:v has stopped") == true)
            #expect(try await vaults.where(\.pin == "").where(\.group == "other").eraseAll() == 0)
            #expect(try await vaults.where(\.group == "g").eraseAll() == 1)
        }
    }

    @Test("a whole kind goes by its ids, and so takes unreadable states and stored refusals")
    func wholeKind() async throws {
        try await stage.run(release: "2", Other.kinds) { try await $0.call("Item:dark", "darken") }
        try await stage.run(release: "1") { cluster in
            await #expect(throws: Running.Refusal.self) {
                try await withIdempotencyKey("k") { try await cluster.hub[Item.self, "refuser"].refuse("<refusal>") }
            }
            try await eventually { !stage.records(with: "<refusal>").isEmpty }
            for more in [[], ["--count"], ["--json"]] {
                #expect(try await cluster.phub(["find", "Item", "group=g"] + more).status == 1)
            }
            // A client that ignores new fields gets an error.
            let page = try await cluster.send(.POST, "/v1/entities/erase?kind=Item&where=group%3Dg")
            #expect(page.status >= 400 && page.text.contains("Item:dark"))
            #expect(try await cluster.phub("erase", "Item", "group=g").status == 1)
            #expect(try await cluster.phub("erase", "Item", "--all", "-y").output.hasSuffix("\n2 erased\n"))
            #expect(stage.records(with: "<refusal>").isEmpty)
            #expect(try await cluster.hub.stored().isEmpty)
            #expect(try await cluster.send(.GET, "/v1/overview").text.contains("an erasure of Item on a: 2 done"))
        }
    }

    @Test("a misspelt kind is refused, and erasing nothing says so", .needs(.fullRun))
    func misspelt() async throws {
        try await stage.run(release: "1") { cluster in
            try await put(["ada"], in: "g", cluster)
            for id in ["item:ada", "Items:ada", "Item"] {
                #expect(try await cluster.phub("erase", id).status == 1, "\(id)")
                await #expect(throws: HubError.self) { try await cluster.hub.erase(ChildID(id)) }
            }
            #expect(try await cluster.phub("erase", "Item:ada") == (0, "Item:ada is erased\n"))
            #expect(
                try await cluster.phub("erase", "Item:ada") == (
                    0, "nothing to erase: the hub has no data of Item:ada\n"
                ))
            try await cluster.call("Book:old", "put", "g", "<old>")
        }
        // A kind that a release has removed is still stored.
        try await stage.run(release: "2", [Item.self]) { cluster in
            let result = try await cluster.phub("erase", "Book:old")
            #expect(result.status == 0 && stage.records(with: "<old>").isEmpty)
        }
    }

    @Test(
        "an entity with a failing mail fails only its own erasure, until its activities are cancelled", .needs(.fullRun)
    )
    func failingMail() async throws {
        try await stage.run(release: "1", on: ["a", "b"]) { cluster in
            try await put(["stuck", "beside"], in: "ada", cluster)
            try await put(["other"], in: "bob", cluster)
            try await cluster.hub[Item.self, "stuck"].mail()
            let first = try await cluster.phub("erase", "Item", "group=ada", "-y")
            #expect(first.status == 1 && first.output.contains("1 erased, but 1 left:\nItem:stuck"), "\(first)")
            let other = try await cluster.phub("erase", "Item", "group=bob", "-y")
            #expect(other.status == 0 && other.output.contains("1 entities of other erasures"), "\(other)")
            let last = try await cluster.phub("erase", "Item", "group=ada", "--cancel-activities")
            #expect(last.output.hasSuffix("0 erased, and 1 of an interrupted erasure finished\n"), "\(last)")
            #expect(stage.records(with: "<stuck>").isEmpty)
            #expect(try await cluster.hub.deadLetters().isEmpty)
        }
    }

    @Test("a snapshot without events is never continued by the events of an erased or a restored entity")
    func followers() async throws {
        try await stage.run(release: "1", on: ["a", "b"]) { cluster in
            let item = cluster.hub[Item.self, "ada"]
            func follow() async throws -> EventStream<String> {
                try await item.subscribe { try await $0.echo("") }.events
            }
            let first = try await follow()
            try await put(["ada"], in: "g", cluster)
            try await item.announce()
            #expect(try await first.first { _ in true }?.value == "<ada>")
            try await cluster.hub.backup(to: stage.file("backup"))
            try await cluster.hub.stop("Item:ada")

            let beforeErasure = try await follow()
            try await cluster.hub.erase("Item:ada")
            #expect((try? await beforeErasure.first { _ in true }) == nil)

            let beforeRestore = try await follow()
            try await cluster.hub.restoreBackup(
                from: stage.file("backup"), options: RestoreOptions(existing: .overwrite))
            #expect((try? await beforeRestore.first { _ in true }) == nil)
        }
    }

    // MARK: Repairing

    @Test("a revert skips and lists what operators have imported or edited under the bad release")
    func operatorsWork() async throws {
        try await stage.run(release: "good") { try await put(["victim", "repaired"], in: "g", $0) }
        try await stage.run(release: "bad") { cluster in
            for key in ["imported", "spoiled"] {
                try await cluster.hub.importEntity(Item.self, key, state: .init(n: 500))
            }
            for key in ["victim", "repaired", "spoiled"] { try await cluster.hub[Item.self, key].spoil() }
            #expect(try await cluster.phub("edit", "Item:repaired", "--set", "n=9", "-y").status == 0)
            let result = try await cluster.phub("revert", "--kind", "Item", "--release", "bad", "--property", "n", "-y")
            #expect(
                result.output.contains("Item:imported  skipped: an operator")
                    && result.output.contains("Item:repaired  skipped") && result.status == 1)
            let states = try await cluster.hub.query(Item.self).states().items
            #expect(states.map { "\($0.key) \($0.n)" } == ["imported 500", "repaired 9", "spoiled 500", "victim 1"])
        }
    }

    @Test("after a rollback, a revert takes back a property that only the bad release has", .needs(.fullRun))
    func unknownProperty() async throws {
        try await stage.run(release: "good") { try await put(["ada"], in: "g", $0) }
        try await stage.run(release: "bad", Other.kinds) { cluster in
            for method in ["annotate", "spoil"] { try await cluster.call("Item:ada", method) }
        }
        try await stage.run(release: "good") { cluster in
            let words = ["revert", "--kind", "Item", "--release", "bad", "--property", "note", "-y"]
            #expect(try await cluster.phub(words).output.hasPrefix("Item:ada  note: \"noted\" -> (none)\nreverted: 1"))
            let state = try await cluster.saved("Item:ada")
            #expect(state?["note"] == nil && state?["n"] as? Int == 2)
            #expect(try await cluster.phub(words).output.hasPrefix("reverted: 0, skipped: 0"))
        }
    }

    @Test("an edit sets no secret aside, and putting its state back keeps the current one")
    func editedSecret() async throws {
        try await stage.run(release: "1") { cluster in
            try await cluster.hub[Running.Vault.self, "v"].put("g", "<old>")
            #expect(try await cluster.phub("edit", "Vault:v", "--set", "pin=new", "--set", "n=5", "-y").status == 0)
            try await eventually { stage.records(with: "<old>").isEmpty }
            let aside = try #require(cluster.hub.replacedStates().first)
            #expect(try await cluster.hub.read(aside, as: Running.Vault.self).pin == "")
            try await cluster.hub.restore(aside)
            let state = try await cluster.saved("Vault:v")
            #expect(state?["n"] as? Int == 1 && state?["pin"] as? String == "new")
        }
    }

    #if canImport(Glibc)
        @Test("the tools take a state that is as deep as the hub saves", .needs(.fullRun))
        func deepState() async throws {
            try await stage.run(release: "1", [Running.Tree.self]) { cluster in
                try await cluster.hub[Running.Tree.self, "t"].grow(Limits.valueDepth / 2 - 1)
                let file = try stage.file("deep")
                let commands = [
                    ["state", "Tree:t"], ["export", "Tree", "-o", file], ["erase", "Tree:t"], ["import", "Tree", file],
                    ["edit", "Tree:t", "--set", "children=[]", "-y"],
                ]
                for words in commands {
                    let result = try await cluster.phub(words)
                    #expect(result.status == 0, "\(words): \(result.output.suffix(300))")
                }
            }
        }
    #endif

    @Test("a stopped entity comes back only with its secrets, or by force", .needs(.fullRun), arguments: [false, true])
    func lostSecrets(isForced: Bool) async throws {
        try await stage.run(release: "1") { cluster in
            try await cluster.call("Vault:v", "put", "g", "1234")
            let entry = try #require(try await cluster.hub.history(of: Running.Vault.self, "v").entries.first).id
            try await cluster.hub.stop("Vault:v")
            let words = ["edit", "Vault:v", "--as-of", entry, "-y"]
            let refused = try await cluster.phub(words)
            #expect(refused.status == 1 && refused.output.contains("which no history has: pin"), "\(refused)")
            // The node refuses too, for a client that knows nothing of this.
            let path = "/v1/processes/Vault:v/edit"
            let preview = try await cluster.send(.POST, path + "?preview=true", #"{"asOf":"\#(entry)"}"#)
            let revision = try JSONDecoder().decode(EditAnswer.self, from: Data(preview.text.utf8)).revision
            #expect(
                try await cluster.send(.POST, path, #"{"asOf":"\#(entry)","revision":"\#(revision)"}"#).status >= 400)

            #expect(try await cluster.phub(words + (isForced ? ["--force"] : ["--set", #"pin="9""#])).status == 0)
            let state = try await cluster.saved("Vault:v")
            #expect(state?["pin"] as? String == (isForced ? "" : "9") && state?["n"] as? Int == 1)
        }
    }

    @Test(
        "a secret that an edit has replaced is only in the state that was set aside", .needs(.fullRun),
        arguments: ["a", "b", "c", "d"])
    func replacedSecret(key: String) async throws {
        try await stage.run(release: "1", on: ["a", "b"]) { cluster in
            let id = "Vault:\(key)"
            try await cluster.call(ChildID(id), "put", "g", "<old pin>")
            #expect(try await cluster.phub("edit", id, "--print").output.contains("<old pin>"))
            #expect(try await cluster.phub("edit", id, "--set", "pin=new", "-y").status == 0)
            #expect(try await cluster.phub("set-aside", "discard-replaced").status == 0)
            #expect(stage.records(with: "<old pin>").isEmpty)
        }
    }

    distributed actor Newer: Entity {
        struct State: Codable { var group = "", n = 0, text = "", shade = "plain", filler = "", token: String? }
        static var kind: ProcessKind { "Item" }
        static var history: Duration? { .seconds(3_600) }
        static var secretProperties: [String] { ["token"] }
        var state = State()

        distributed func signIn() { state = State(n: 1, token: "<token>") }
    }

    @Test("a newer release's secret stays out of the history after a rollback, and going back keeps it")
    func newerSecret() async throws {
        try await stage.run(release: "2", [Newer.self]) { try await $0.call("Item:ada", "signIn") }
        try await stage.run(release: "1") { cluster in
            try await cluster.hub[Item.self, "ada"].spoil()
            let entry = try #require(try await cluster.hub.history(of: Item.self, "ada").entries.last).id
            let result = try await cluster.phub("edit", "Item:ada", "--as-of", entry, "-y")
            #expect(result.output.hasPrefix("n: 2 -> 1\nItem:ada is edited"), "\(result)")
            #expect(try await cluster.saved("Item:ada")?["token"] as? String == "<token>")
            #expect(!stage.records(with: "<token>").contains { $0.hub == StoredForm.histories(of: "demo") })
        }
    }

    distributed actor Brief: Entity {
        static var expiry: Duration? { .seconds(1) }
        var state = 0

        distributed func put() { state = 1 }
    }

    @Test("a restore warns of expired entities, and its preview also of the later keys that it drops")
    func restoreWarnings() async throws {
        try await stage.run(release: "1", [Item.self, Brief.self]) { cluster in
            let file = try stage.file("backup")
            try await put(["ada"], in: "g", cluster)
            try await ask(until: { $0 == 2 }) {
                try await cluster.hub[Brief.self, "b"].put()
                return try await cluster.hub.backup(to: file)
            }
            try await withIdempotencyKey("k") { try await cluster.hub[Item.self, "ada"].close() }
            try await ask(until: \.isEmpty) { try await cluster.hub.stored() }
            let preview = try await cluster.phub("restore", file, "--dry-run").output
            #expect(
                preview.contains("Brief:b in hub demo\n  it has expired") && preview.contains("later idempotency keys"))
            let result = try await cluster.phub("restore", file, "--json").output
            #expect(result == #"{"expired":1,"processes":2}"# + "\n")
        }
    }
}
