// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("Exporting, importing and erasing many entities", .live)
struct BulkTests {
    distributed actor Item: Entity {
        enum Size: String, Codable { case small, large }
        struct Point: Codable, Hashable { var x = 0 }
        struct State: Codable, Equatable, Sendable {
            var shop = "", count = 0, isNew = false, size = Size.small, serial = UUID()
            var note: String? = "none"
            var made = Date(timeIntervalSince1970: 0), bytes = Data(), large = UInt64.zero, weight = 0.0
            var byPoint: [Point: Int] = [:], byNumber: [Int: String] = [:]
            var link: URL?
        }
        static var fields: [Field<State>] { [Field("shop", \.shop)] }
        static var history: Duration? { .seconds(3_600) }
        static var secretProperties: [String] { ["note"] }
        var state = State()

        distributed func read() -> State { state }
    }

    /// Has no fields, so that a hub without a store does not track its changes.
    distributed actor Tally: Entity {
        var state = 0
        distributed func add() -> Int { state += 1; return state }
    }

    distributed actor Lease: Entity {
        static var expiry: Duration? { .seconds(800) }
        var state = 0

        distributed func read() -> Int { state }
    }

    distributed actor Alarm: Entity {
        var state = 0

        init(actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        init(_: NoArguments, actorSystem: HubActorSystem) async throws {
            self.actorSystem = actorSystem
            try await schedule("first", after: .seconds(300)) { try await $0.ring() }
        }

        distributed func arm() async throws { try await schedule("ring", after: .seconds(60)) { try await $0.ring() } }
        distributed func ring() { state += 1 }
    }

    private final class Scratch: Sendable {
        let path = FileManager.default.temporaryDirectory.appending(path: "bulk-\(UUID())").path
        deinit { try? FileManager.default.removeItem(atPath: path) }

        func holding(_ text: String, as encoding: String.Encoding = .utf8) throws -> String {
            try #require(text.data(using: encoding)).write(to: URL(filePath: path))
            return path
        }
    }

    private func run(_ body: (TestCluster, Hub, Scratch) async throws -> Void) async throws {
        let scratch = Scratch()
        defer { withExtendedLifetime(scratch) {} }
        try await withTestCluster(nodes: 2, store: .shared) {
            $0.processes = [Item.self, Lease.self, Alarm.self]
        } body: { cluster throws in
            try await body(cluster, cluster.hub, scratch)
        }
    }

    @Test("progress is told on the caller's actor")
    func progress() async throws {
        try await run { _, hub, file throws in
            try await hub.importEntity(Item.self, "a", state: .init(shop: "a"))
            #expect(try await countsOnMainActor(hub, path: file.path) == [1, 1, 1])
        }
    }

    @MainActor
    private func countsOnMainActor(_ hub: Hub, path: String) async throws -> [Int] {
        var counts: [Int] = []
        func note(_ count: Int) {
            MainActor.preconditionIsolated()
            counts.append(count)
        }
        let matches = hub.query(Item.self).where(\.shop == "a")
        try await matches.export(to: path) { note($0) }
        try await matches.eraseAll { note($0) }
        try await hub.importEntities(Item.self, from: path) { note($0.created) }
        return counts
    }

    @Test("an export imports again as equal states, after an erasure that leaves the other entities")
    func roundTrip() async throws {
        try await run { _, hub, file throws in
            var state = Item.State(shop: "a", count: .min, note: nil, bytes: Data([0, 255]), large: .max)
            state.made = Date(timeIntervalSinceReferenceDate: 0.123_456_789_012_3)
            state.weight = -.infinity
            state.byPoint = [.init(x: 1): 2]
            state.byNumber = [-1: "é\n\""]
            for number in 0..<12 { try await hub.importEntity(Item.self, "a:\(number)", state: state) }
            try await hub.importEntity(Item.self, "b", state: .init(shop: "b"))
            let matches = hub.query(Item.self).where(\.shop == "a").limit(12)
            #expect(try await matches.export(to: file.path) == 12)
            #expect(try await matches.eraseAll() == 12)
            #expect(try await hub.query(Item.self).keys().items == ["b"])
            #expect(try await hub.history(of: Item.self, "a:0").entries.isEmpty)

            #expect(try await hub.importEntities(Item.self, from: file.path, dryRun: true).checked == 12)
            #expect(try await matches.count() == 0)
            let first = try await withHistoryUser("ada") { try await hub.importEntities(Item.self, from: file.path) }
            let second = try await hub.importEntities(Item.self, from: file.path)
            let counts: [Int] = [first.created, first.existing, second.created, second.existing]
            #expect(counts == [12, 0, 0, 12])
            let states = try await matches.limit(20).states().items.map(\.state)
            #expect(states.count == 12 && states.allSatisfy { $0 == state })
            let calls = try await hub.history(of: Item.self, "a:0").entries.flatMap(\.calls)
            #expect(calls.map(\.method) == ["(import)"])
            #expect(calls.first?.name == "ada")
        }
    }

    @Test("an import overwrites no entity, and one of several wins", arguments: [TestStore.shared, .perNode, .none])
    func neverOverwrites(store: TestStore) async throws {
        try await withTestCluster(nodes: 2, store: store) {
            $0.processes = [Tally.self]
        } body: { cluster throws in
            let hub = cluster.hub
            #expect(try await hub[Tally.self, "used"].add() == 1)
            try await cluster.advance(by: .seconds(600))
            #expect(try await !hub.importEntity(Tally.self, "used", state: 50))
            #expect(try await hub[Tally.self, "used"].add() == 2)
            async let one = hub.importEntity(Tally.self, "new", state: 100)
            async let other = hub.importEntity(Tally.self, "new", state: 200)
            let created = try await [one, other]
            #expect(created.count(where: \.self) == 1)
            #expect(try await hub[Tally.self, "new"].add() == (created[0] ? 101 : 201))
        }
    }

    @Test("an imported entity expires and has its initializer's timers, and a call's timer makes an entity exist")
    func lifetimes() async throws {
        try await run { cluster, hub, _ in
            #expect(try await hub[Lease.self, "a"].read() == 0)
            #expect(try await hub.importEntity(Lease.self, "a", state: 1))
            #expect(try await hub.importEntity(Lease.self, "initial", state: 0))
            try await hub[Alarm.self, "a"].arm()
            #expect(try await !hub.importEntity(Alarm.self, "a", state: 5))
            #expect(try await hub.importEntity(Alarm.self, "b", state: 5))
            try await cluster.advance(by: .seconds(700))
            #expect(try await hub.query(Alarm.self).states().items.map(\.state) == [2, 6])
            #expect(try await hub.query(Lease.self).keys().items == ["a", "initial"])
            try await cluster.advance(by: .seconds(700))
            #expect(try await hub.query(Lease.self).count() == 0)
        }
    }

    @Test("CSV reads as spreadsheets save it, and missing columns keep each entity's initial values")
    func spreadsheets() async throws {
        try await run { _, hub, file throws in
            let text =
                "Key;SHOP;Count;Is new;size;note\r\n\r\n1;007;007;TRUE;large;\r\n;;;;;\r\n2;\"a;\"\"b\"\"\n😀\"; 2;no;small;x"
            try await hub.importEntities(Item.self, from: file.holding(text, as: .utf16))
            let states = try await hub.query(Item.self).states().items.map(\.state)
            #expect(states.map(\.shop) == ["007", "a;\"b\"\n😀"])
            #expect(states.map(\.count) == [7, 2])
            #expect(states.map(\.isNew) == [true, false])
            #expect(states.map(\.note) == [nil, "x"])
            #expect(states.map(\.size) == [Item.Size.large, .small])
            #expect(Set(states.map(\.serial)).count == 2)

            let typed = "key, shop, made\n3, \"b, c\", 1970-01-01 00:01:00Z"
            try await hub.importEntities(Item.self, from: file.holding(typed))
            let third = try await hub[Item.self, "3"].read()
            #expect(third.shop == "b, c")
            #expect(third.made.timeIntervalSince1970 == 60)
        }
    }

    @Test("an error names the line and the property, and a short file with one creates nothing")
    func faults() async throws {
        let good = #"{"key":"1","state":{}}"# + "\n\n"
        let files = [
            (good + #"{"key":"2","state":{"count":1.5}}"#, "line 3: count"),
            (good + #"{"key":"2","state":{"size":"huge"}}"#, "line 3: size"),
            (good + #"{"key":"2","state":{"cuont":1}}"#, "line 3: there is no property cuont"),
            (good + #"{"key":"\n","state":{}}"#, "line 3: key"),
            (good + #"{"key":"2","state":{}"#, "line 3: invalid JSON"),
            (good + good, "line 3: key: an earlier line"),
            (good + #"{"key":"2","state":{"shop":"\#(String(repeating: "x", count: 1_000_000))"}}"#, "at most 1000000"),
            ("key,count\n1,1\n2,\"1,5\"", "line 3: count: \"1,5\""),
            ("key,cuont\n1,", "line 1: the column \"cuont\""),
            ("shop\na", "line 1: the first line must be a header"),
            ("key,shop\n1,a,b", "line 2: cell 3"),
            ("key,shop\n1", "line 2: it has 1 cells"),
            ("key,shop\n1,a\n2,\"b", "line 3: a quote is not closed"),
        ]
        try await run { _, hub, file throws in
            for (text, words) in files {
                let path = try file.holding(text)
                let error = await #expect(throws: HubError.self) { try await hub.importEntities(Item.self, from: path) }
                #expect(error?.message.contains(words) == true, "\(words): \(error?.message ?? "")")
            }
            #expect(try await hub.query(Item.self).count() == 0)
        }
    }

    enum Later {
        distributed actor Note: Entity {
            struct State: Codable { var text = "", colour = "" }
            var state = State()
        }
    }

    enum Earlier {
        distributed actor Note: Entity {
            struct State: Codable { var text = "" }
            var state = State()
        }
    }

    @Test("an export that would lose something fails, and leaves the earlier file")
    func incomplete() async throws {
        try await run { cluster, hub, file in
            let path = try file.holding("earlier")
            let link = URL(string: "b", relativeTo: URL(string: "https://a.example/"))
            try await hub.importEntity(Item.self, "a", state: .init(link: link))
            var error = await #expect(throws: HubError.self) { try await hub.query(Item.self).export(to: path) }
            #expect(error?.message.contains("Item:a") == true)

            try await cluster.deploy { $0.processes = [Item.self, Later.Note.self] }
            try await cluster.hub.importEntity(Later.Note.self, "a", state: .init(text: "a", colour: "red"))
            try await cluster.deploy { $0.processes = [Item.self, Earlier.Note.self] }
            let notes = cluster.hub.query(Earlier.Note.self)
            error = await #expect(throws: HubError.self) { try await notes.export(to: path) }
            #expect(error?.message.contains("colour") == true)
            #expect(try String(contentsOfFile: path, encoding: .utf8) == "earlier")
        }
    }

    /// When one ends, the case "z" is reopened.
    distributed actor Case: Entity {
        struct State: Codable { var status = "" }
        static var fields: [Field<State>] { [Field("status", \.status)] }
        var state = State()

        distributed func mark(_ status: String) { state.status = status }
        func terminate(_ reason: TerminationReason) async {
            if key != "z" { try? await context.hub[Case.self, "z"].mark("open") }
        }
    }

    @Test(
        "an entity that stops matching while its page is erased stays", .needs(.fullRun),
        arguments: [TestStore.shared, .perNode])
    func changedMeanwhile(store: TestStore) async throws {
        try await withTestCluster(nodes: 3, store: store) {
            $0.processes = [Case.self]
        } body: { cluster throws in
            let hub = cluster.hub
            // "z" comes last, and 200 are erased at a time.
            for key in (0..<200).map(String.init) + ["z"] { try await hub[Case.self, key].mark("closed") }
            #expect(try await hub.query(Case.self).where(\.status == "closed").eraseAll() == 200)
            #expect(try await hub.query(Case.self).keys().items == ["z"])
        }
    }

    @Test("an id with an unknown kind is not erased while the store cannot say whether it is misspelt")
    func misspeltInDoubt() async throws {
        try await withTestCluster(nodes: 1, store: .shared) {
            $0.processes = [Case.self]
        } body: { cluster throws in
            try await cluster.setStore(.unavailable)
            let error = await #expect(throws: HubError.self) { try await cluster.hub.erase("case:ada") }
            #expect(error?.outcome == .notExecuted && error?.message.contains("may be misspelt") == true)
            try await cluster.setStore(.working)
        }
    }

    @Test("a whole kind is erased only on request", arguments: [TestStore.shared, .perNode, .none])
    func wholeKind(store: TestStore) async throws {
        try await withTestCluster(nodes: 2, store: store) {
            $0.processes = [Tally.self]
        } body: { cluster throws in
            let hub = cluster.hub
            #expect(try await hub[Tally.self, "a"].add() == 1)
            let error = await #expect(throws: HubError.self) { try await hub.query(Tally.self).eraseAll() }
            #expect(error?.code == .invalidConfiguration)
            #expect(try await hub.query(Tally.self).eraseAll(wholeKind: true) == 1)
            #expect(try await hub[Tally.self, "a"].add() == 1)
        }
    }
}
