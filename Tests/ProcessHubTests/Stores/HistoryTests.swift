// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubStores
import HubTesting
import HubWire
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

@Suite("Histories", .live)
struct HistoryTests {
    struct Belongings: Codable, Equatable {
        var gold = 100
        var items: Set<String> = []
    }

    struct Quest: Activity {
        func run(_ context: ActivityContext) -> Int { 7 }
    }

    distributed actor Hero: Entity {
        struct Poor: Error {}
        static var kind: ProcessKind { "Hero" }
        static var history: Duration? { .seconds(8_000) }
        var state = Belongings()

        distributed func read() -> Belongings { state }
        distributed func find(_ item: String) { state.items.insert(item) }
        distributed func ruin() { state.gold = 0 }
        distributed func quit() { context.stop() }

        distributed func retire(after seconds: Int, leaving heir: Hero?) async throws {
            try await schedule("end", after: .seconds(seconds)) { try await $0.quit(leaving: heir) }
        }

        distributed func quit(leaving heir: Hero?) async throws {
            if let heir { try await send(to: heir) { try await $0.quit() } }
            context.stop()
        }

        distributed func earn(_ gold: Int) throws {
            state.gold += gold
            if state.gold < 0 { throw Poor() }
        }

        distributed func setOut() async throws { _ = try await perform(Quest()) { try await $0.receive($1) } }

        distributed func beg(_ other: Hero) async throws {
            try await send(to: other, { try await $0.give() }, then: { try await $0.receive($1) })
        }

        distributed func give() -> Int {
            state.gold -= 3
            return 3
        }

        distributed func receive(_ answer: SendAnswer<Int>) async throws {
            if case .value(let gold) = answer { state.gold += gold }
            try await schedule("tax", after: .seconds(5)) { try await $0.earn(-1) }
        }

        distributed func promise(_ other: Hero) async throws {
            try await send(to: other) { try await $0.earn(1) }
            try await schedule("wage", after: .seconds(600)) { try await $0.earn(2) }
        }
    }

    distributed actor ForgetfulHero: Entity {
        static var kind: ProcessKind { "Hero" }
        var state = Belongings()

        distributed func ruin() { state.gold = 0 }
    }

    distributed actor BriefHero: Entity {
        static var kind: ProcessKind { "Hero" }
        static var history: Duration? { .seconds(60) }
        var state = Belongings()

        distributed func ruin() { state.gold = 0 }
    }

    distributed actor DatedHero: Entity {
        struct State: Codable { var seen = Date(timeIntervalSince1970: 0) }
        static var kind: ProcessKind { "Hero" }
        static var history: Duration? { .seconds(8_000) }
        var state = State()

        distributed func visit() { state.seen += 86_400.25 }
    }

    distributed actor RankedHero: Entity {
        struct State: Codable { var seen = Date(timeIntervalSince1970: 0), rank = 1 }
        static var kind: ProcessKind { "Hero" }
        static var history: Duration? { .seconds(8_000) }
        static var stateVersion: Int { 2 }
        var state = State()

        distributed func visit() { state.seen += 86_400.25 }
    }

    distributed actor MigratedHero: Entity {
        static var kind: ProcessKind { "Hero" }
        static var history: Duration? { .seconds(8_000) }
        static var stateVersion: Int { 2 }
        static func migrate(_ old: EncodedState) -> Belongings { Belongings(gold: -1) }
        var state = Belongings()

        distributed func read() -> Belongings { state }
    }

    distributed actor Saga: Entity, Journaled {
        static var history: Duration? { .seconds(8_000) }
        static var expiry: Duration? { .seconds(2_000) }
        var state: [String] = []

        distributed func add(_ line: String) throws { try record(line) }
        func apply(_ change: String) { state.append(change) }
    }

    distributed actor Diary: Entity, Journaled {
        static var history: Duration? { .seconds(8_000) }
        var state: [String] = []

        distributed func read() -> [String] { state }
        distributed func add(_ line: String) throws { try record(line) }
        func apply(_ change: String) { state.append(change) }
    }

    private let store = MemoryStore()

    private func setup(_ hero: any HubProcess.Type = Hero.self) -> @Sendable (inout HubConfiguration) -> Void {
        { [store] in
            $0.processes = [hero, Saga.self, Diary.self]
            $0.store = store
            $0.activities = [Quest.self]
            $0.allowsTransactions = true
        }
    }

    private func run(nodes: Int = 1, _ body: (TestCluster) async throws -> Void) async throws {
        try await withTestCluster(nodes: nodes, configure: setup(), body: body)
    }

    /// Oldest first.
    private func story(of key: String, in hub: Hub) async throws -> [String] {
        let page = try await hub.history(of: Hero.self, key)
        let lines = page.entries.reversed().map { entry in
            let calls = entry.calls.map { "\($0.method) \($0.origin.rawValue) \($0.name ?? "-")" }.joined(
                separator: ", ")
            return "\(entry.followsGap ? "gap, " : "")\(calls) \(entry.after.map { "\($0.gold)" } ?? "-")"
        }
        return page.endsInGap ? lines + ["gap"] : lines
    }

    private func records(of hub: Hub) -> [StoredRecord] {
        store.children(of: StoredForm.histories(of: hub.id), after: nil, limit: .max)
    }

    private func goBack(_ id: ChildID, to time: UInt64?, in hub: Hub) async throws {
        var edit = StateEdit()
        edit.goBack(to: try #require(time))
        _ = try await hub.edit(id, of: Hero.kind, edit)
    }

    @Test(
        "each change has its origin, through sleeps, moves and crashes, and no other call leaves an entry",
        .needs(.fullRun))
    func origins() async throws {
        try await run(nodes: 2) { cluster in
            var ada: Hero { cluster.hub[Hero.self, "ada"] }
            var bob: Hero { cluster.hub[Hero.self, "bob"] }
            _ = try await ada.read()
            try await withHistoryUser("ada l.") { try await ada.earn(5) }
            try await ada.earn(0)
            await #expect(throws: (any Error).self) { try await ada.earn(-500) }
            try await withHistoryUser("ada l.") { try await ada.promise(bob) }
            try await cluster.advance(by: .seconds(601))
            try await cluster.deploy(setup())
            for amount in [-500, 10] {
                try? await cluster.hub.transaction {
                    try await ada.earn(-amount)
                    try await bob.earn(amount)
                }
            }
            try await cluster.restartAll(crashing: true)
            let hub = cluster.hub
            #expect(
                try await story(of: "ada", in: hub) == [
                    "earn(_:) user ada l. 105", "earn(_:) timer wage 107", "earn(_:) transaction - 97",
                ])
            #expect(
                try await story(of: "bob", in: hub) == ["earn(_:) sender Hero:ada 101", "earn(_:) transaction - 111"])
            let id = try #require(try await hub.history(of: Hero.self, "ada").entries[0].calls[0].transaction)
            #expect(try await hub.history(of: Hero.self, "bob").entries[0].calls[0].transaction == id)
        }
    }

    @Test("an answer method names the activity or the process that answers")
    func answers() async throws {
        try await run(nodes: 2) { cluster in
            let hub = cluster.hub
            try await hub[Hero.self, "ada"].setOut()
            try await cluster.advance(by: .seconds(10))
            try await hub[Hero.self, "ada"].beg(hub[Hero.self, "bob"])
            try await cluster.advance(by: .seconds(10))
            #expect(
                try await story(of: "ada", in: hub) == [
                    "receive(_:) activity \(Quest.name) 107", "earn(_:) timer tax 106",
                    "receive(_:) sender Hero:bob 109", "earn(_:) timer tax 108",
                ])
            #expect(try await story(of: "bob", in: hub) == ["give() sender Hero:ada 97"])
        }
    }

    @Test("after a crash at any save, each call has one entry", .needs(.fullRun))
    func crashes() async throws {
        try await withCrashAtEverySave {
            try await withTestCluster(nodes: 2, store: .shared) {
                $0.processes = [Hero.self]
            } body: { cluster in
                for key in ["1", "2"] {
                    try await withIdempotencyKey(key) { try await cluster.hub[Hero.self, "ada"].earn(1) }
                }
                #expect(try await story(of: "ada", in: cluster.hub) == ["earn(_:) code - 101", "earn(_:) code - 102"])
            }
        }
    }

    @Test("pages of many calls at once join up", .needs(.fullRun))
    func pages() async throws {
        try await run { cluster in
            let ada = cluster.hub[Hero.self, "ada"]
            try await withThrowingDiscardingTaskGroup { group in
                for _ in 0..<100 { group.addTask { try await ada.earn(1) } }
            }
            for _ in 0..<260 { try await ada.earn(1) }
            for isOfRelease in [false, true] {
                var gold = 460
                var cursor: String?
                repeat {
                    let page =
                        try await isOfRelease
                        ? cluster.hub.history(of: Hero.self, release: "", after: cursor)
                        : cluster.hub.history(of: Hero.self, "ada", after: cursor)
                    for entry in page.entries {
                        try #require(entry.after?.gold == gold && !entry.followsGap)
                        gold -= entry.calls[0].count
                    }
                    cursor = page.next
                } while cursor != nil
                #expect(gold == 100)
            }
            await #expect(throws: HubError.self) {
                try await cluster.hub.history(of: Hero.self, "ada", after: "1-2-Hero:bob")
            }
            await #expect(throws: HubError.self) { try await cluster.hub.history(of: Hero.self, "ada", limit: 0) }
        }
    }

    @Test("a stopped entity can be brought back until its time is over, and an erased one leaves nothing")
    func ends() async throws {
        try await run { cluster in
            let hub = cluster.hub
            let sweeper = try cluster.hub(on: "a").runtime
            for key in ["ada", "bob"] { try await hub[Hero.self, key].earn(1) }
            try await withHistoryUser("bob") { try await hub[Hero.self, "bob"].quit() }
            try await cluster.advance(by: .seconds(7_000))
            try await sweeper.histories.sweep()
            #expect(try await story(of: "bob", in: hub) == ["earn(_:) code - 101", "(stop) user bob -"])
            try await cluster.advance(by: .seconds(1_500))
            #expect(try await story(of: "bob", in: hub) == [])
            try await cluster.advance(by: .seconds(1_000))
            try await sweeper.histories.sweep()
            #expect(records(of: hub).isEmpty)

            try await hub.stop("Hero:ada")
            let stop = try #require(try await hub.history(of: Hero.self, "ada").entries.first)
            await #expect(throws: HubError.self) { try await goBack("Hero:ada", to: 1, in: hub) }
            try await goBack("Hero:ada", to: UInt64(stop.id).map { $0 - 1_000 }, in: hub)
            #expect(try await story(of: "ada", in: hub) == ["(stop) code - -", "(edit) code - 101"])
            try await hub.erase(Hero.self, "ada")
            #expect(records(of: hub).isEmpty)
        }
    }

    @Test("an expiry, and a stop with or without a key or a transaction, each leave one entry")
    func stops() async throws {
        try await run { cluster in
            let hub = cluster.hub
            let ada = hub[Hero.self, "ada"]
            let ends: [() async throws -> Void] = [
                { try await hub.stop("Hero:ada") }, { try await ada.quit() },
                { try await withIdempotencyKey("k") { try await ada.quit() } },
                { try await hub.transaction { try await ada.quit() } },
            ]
            for end in ends {
                try await ada.earn(1)
                try await end()
                try await cluster.settle()
            }
            let entries = try await hub.history(of: Hero.self, "ada").entries
            #expect(entries.map(\.after?.gold) == [nil, 101, nil, 101, nil, 101, nil, 101])
            #expect(entries.allSatisfy { !$0.followsGap })

            try await hub[Saga.self, "s"].add("once")
            try await cluster.advance(by: .seconds(3_000))
            let last = try await hub.history(of: Saga.self, "s").entries.first
            #expect(last?.calls.map(\.name) == ["expiry"] && last?.before == ["once"])
        }
    }

    @Test(
        "a journal that is stopped in its sleep can be brought back, however old its entries are", .needs(.fullRun),
        arguments: [600, 7_000, 20_000], [nil, "42"])
    func sleepingJournal(seconds: Int, release: String?) async throws {
        try await run { cluster in
            for line in ["a", "b", "c"] { try await cluster.hub[Diary.self, "d"].add(line) }
            try await cluster.advance(by: .seconds(seconds))
            try await cluster.hub(on: "a").runtime.histories.sweep()
            if let release {
                try await cluster.addNode(traits: NodeTraits(labels: ["version": release]))
                try await cluster.leave("a")
            }
            let hub = cluster.hub
            try await hub.stop("Diary:d")
            let stop = try #require(try await hub.history(of: Diary.self, release: release ?? "").entries.first)
            #expect(stop.calls.map(\.method) == ["(stop)"] && stop.before == ["a", "b", "c"] && !stop.followsGap)

            try await cluster.advance(by: .seconds(7_000))
            var edit = StateEdit()
            edit.goBack(to: try #require(UInt64(stop.id)))
            _ = try await hub.edit("Diary:d", of: Diary.kind, edit)
            #expect(try await hub[Diary.self, "d"].read() == ["a", "b", "c"])
        }
    }

    @Test(
        "a release without a history leaves a gap, and a migration an entry that any release can show", .needs(.fullRun)
    )
    func releases() async throws {
        try await run { cluster in
            try await cluster.hub[Hero.self, "ada"].earn(1)
            try await cluster.deploy(setup(ForgetfulHero.self))
            try await cluster.hub[ForgetfulHero.self, "ada"].ruin()
            try await cluster.deploy(setup())
            #expect(try await story(of: "ada", in: cluster.hub) == ["earn(_:) code - 101", "gap"])
            let inGap = UInt64(try await cluster.hub.history(of: Hero.self, "ada").entries[0].id).map { $0 + 5_000_000 }
            try await cluster.advance(by: .seconds(1))
            await #expect(throws: HubError.self) { try await goBack("Hero:ada", to: inGap, in: cluster.hub) }
            try await cluster.hub[Hero.self, "ada"].earn(1)
            await #expect(throws: HubError.self) { try await goBack("Hero:ada", to: inGap, in: cluster.hub) }
            #expect(try await story(of: "ada", in: cluster.hub) == ["earn(_:) code - 101", "gap, earn(_:) code - 1"])
            try await cluster.deploy(setup(MigratedHero.self))
            _ = try await cluster.hub[MigratedHero.self, "ada"].read()
            try await cluster.advance(by: .seconds(600))
            try await cluster.deploy(setup())
            let last = try await cluster.hub.changes(HistorySearch(.entity("Hero:ada"))).entries[0]
            #expect(last.entry.calls.map(\.method) == ["(migration)"])
            #expect(last.difference?.changes.map { [$0.path, $0.old, $0.new] } == [["gold", "1", "-1"]])
        }
    }

    @Test("a revert fixes exactly a release's victims, and keeps what has happened since", .needs(.fullRun))
    func revert() async throws {
        try await run { cluster in
            func hero(_ number: Int) -> Hero { cluster.hub[Hero.self, "\(number)"] }
            for number in 0..<40 { try await hero(number).earn(number) }
            let bad = try await cluster.addNode(traits: NodeTraits(labels: ["version": "42"]))
            try await cluster.leave("a")
            for number in 0..<40 { try await number < 30 ? hero(number).ruin() : hero(number).earn(1) }
            try await cluster.addNode()
            try await cluster.leave(bad)
            try await hero(0).earn(7)
            for amount in [7, -7] { try await hero(1).earn(amount) }
            try await cluster.hub.stop("Hero:2")
            try await hero(3).find("sword")

            var search = HistorySearch(.kind("Hero"))
            (search.release, search.property, search.method) = ("42", "gold", "ruin")
            #expect(try await cluster.hub.changes(search).entries.count == 30)
            for (isPreview, count) in [(true, 27), (false, 27), (false, 0)] {
                var entities: [RevertedEntity] = []
                repeat {
                    let page = try await cluster.hub.revert(search, isPreview: isPreview)
                    entities += page.entities
                    search.cursor = page.next
                } while search.cursor != nil
                #expect(entities.filter { $0.skipped != nil }.map(\.id) == ["Hero:0", "Hero:1", "Hero:2"])
                #expect(entities.count { $0.difference != nil } == count)
            }
            #expect(try await hero(3).read() == Belongings(gold: 103, items: ["sword"]))
            #expect(
                try await [hero(0).read().gold, hero(29).read().gold, hero(30).read().gold] as [Int] == [7, 129, 131])
            let late = StateEdit(changing: "gold", from: .literal("0"), to: .literal("100"))
            let error = await #expect(throws: HubError.self) { try await cluster.hub.edit("Hero:0", of: "Hero", late) }
            #expect(error?.code == .stale)
            let ofStopped = StateEdit(changing: "gold", from: .literal("100"), to: .literal("5"))
            await #expect(throws: HubError.self) { try await cluster.hub.edit("Hero:2", of: "Hero", ofStopped) }
        }
    }

    @Test("a revert lists a victim that has its value again, splits no transaction unasked, and sets nothing aside")
    func hiddenVictims() async throws {
        try await run { cluster in
            func hero(_ key: String) -> Hero { cluster.hub[Hero.self, key] }
            func revert(isForced: Bool) async throws -> [String] {
                var search = HistorySearch(.kind("Hero"))
                search.release = "42"
                search.property = "gold"
                search.isForced = isForced
                let page = try await cluster.hub.revert(search, isPreview: false)
                #expect(page.entities.allSatisfy { $0.failed == nil })
                return page.entities.map { "\($0.id) \($0.skipped == nil ? "reverted" : "skipped")" }
            }
            let bad = try await cluster.addNode(traits: NodeTraits(labels: ["version": "42"]))
            try await cluster.leave("a")
            for key in ["earner", "idler"] { try await hero(key).earn(-10) }
            try await cluster.hub.transaction {
                try await hero("payer").earn(-50)
                try await hero("payee").earn(50)
            }
            try await cluster.addNode()
            try await cluster.leave(bad)
            try await hero("earner").earn(10)
            try await hero("payee").earn(1)
            #expect(
                try await revert(isForced: false) == [
                    "Hero:earner skipped", "Hero:idler reverted", "Hero:payee skipped", "Hero:payer skipped",
                ])
            #expect(try await hero("payer").read().gold == 50)
            try await hero("idler").earn(1)
            #expect(
                try await revert(isForced: true) == [
                    "Hero:earner skipped", "Hero:payee skipped", "Hero:payer reverted",
                ])
            #expect(cluster.hub.replacedStates().isEmpty)
        }
    }

    @Test(
        "a canary that shortens or removes a history deletes nothing that another member keeps", .needs(.fullRun),
        arguments: [true, false])
    func canary(isRemoved: Bool) async throws {
        try await withTestCluster(nodes: 2, configure: setup(BriefHero.self)) { cluster in
            try await cluster.hub[BriefHero.self, "ada"].ruin()
            let canary = setup(isRemoved ? ForgetfulHero.self : BriefHero.self)
            try await cluster.deploy { hub, node in (node == "b" ? setup() : canary)(&hub) }
            try await cluster.advance(by: .seconds(1_000))
            try await cluster.hub(on: "a").runtime.histories.sweep()
            #expect(try await story(of: "ada", in: cluster.hub(on: "b")) == ["ruin() code - 0"])
            try await cluster.deploy(canary)
            try await cluster.hub(on: "a").runtime.histories.sweep()
            #expect(records(of: cluster.hub).isEmpty)
        }
    }

    @Test(
        "a migration shares no entry with the call that wakes its entity, and dates stay dates",
        arguments: [true, false])
    func migration(isInTransaction: Bool) async throws {
        try await withTestCluster(nodes: 1, configure: setup(DatedHero.self)) { cluster in
            try await cluster.hub[DatedHero.self, "ada"].visit()
            try await cluster.advance(by: .seconds(600))
            try await cluster.deploy(setup(RankedHero.self))
            let ada = cluster.hub[RankedHero.self, "ada"]
            if isInTransaction {
                try await cluster.hub.transaction { try await ada.visit() }
            } else {
                try await ada.visit()
            }
            let entries = try await cluster.hub.changes(HistorySearch(.entity("Hero:ada"))).entries
            #expect(entries.map { $0.entry.calls.map(\.method) } == [["visit()"], ["(migration)"], ["visit()"]])
            #expect(entries.map { $0.difference?.changes.map(\.path) } == [["seen"], ["rank"], ["seen"]])
            #expect(entries.last?.difference?.changes.first?.new?.contains("1970-01-02T") == true)
        }
    }

    @Test("a stop by a timer or a send names it, awake or asleep", arguments: [1, 600])
    func stoppers(seconds: Int) async throws {
        try await run(nodes: 2) { cluster in
            let hub = cluster.hub
            for key in ["ada", "bob", "eve"] { try await hub[Hero.self, key].earn(1) }
            try await hub[Hero.self, "ada"].retire(after: seconds, leaving: hub[Hero.self, "bob"])
            try await hub[Hero.self, "eve"].retire(after: seconds, leaving: nil)
            try await cluster.advance(by: .seconds(700))
            for (key, origin) in [("ada", "timer end"), ("bob", "sender Hero:ada"), ("eve", "timer end")] {
                #expect(try await story(of: key, in: hub) == ["earn(_:) code - 101", "(stop) \(origin) -"])
            }
        }
    }

    @Test("a revert takes few large states at a time", .needs(.fullRun))
    func largeVictims() async throws {
        try await run { cluster in
            let keys = ["1", "2", "3"]
            for key in keys { try await cluster.hub[Hero.self, key].find(String(repeating: "x", count: 530_000)) }
            try await cluster.addNode(traits: NodeTraits(labels: ["version": "42"]))
            try await cluster.leave("a")
            for key in keys { try await cluster.hub[Hero.self, key].ruin() }
            var search = HistorySearch(.kind("Hero"))
            search.release = "42"
            search.property = "gold"
            for count in [2, 1] {
                let page = try await cluster.hub.revert(search, isPreview: false)
                #expect(page.entities.count { $0.difference != nil } == count)
                search.cursor = page.next
            }
            #expect(search.cursor == nil)
        }
    }

    @Test("a journal that is larger than a call takes part in transactions, and its entries stay small")
    func largeState() async throws {
        try await run { cluster in
            let saga = cluster.hub[Saga.self, "s"]
            for letter in "abc" { try await saga.add(String(repeating: letter, count: 400_000)) }
            try await cluster.advance(by: .seconds(1_100))
            let before = records(of: cluster.hub).map(\.value.count).reduce(0, +)
            for number in 0..<10 {
                try await cluster.hub.transaction { try await saga.add("\(number)") }
            }
            #expect(records(of: cluster.hub).map(\.value.count).reduce(0, +) - before < 1_210_000)
            let page = try await cluster.hub.history(of: Saga.self, "s")
            #expect(page.entries.map { $0.after?.last } == (3...9).reversed().map { "\($0)" })
            #expect(page.next != nil)
        }
    }

    /// Fails each commit without a state, and keeps it for later.
    private final class Delaying: Committing {
        struct Late: Error {}
        let records: MemoryStore
        let delayed = Mutex<[[StoredRecord]]>([])

        init(_ records: MemoryStore) { self.records = records }

        func commit(_ groups: [[StoredRecord]]) throws -> [Bool] {
            if groups.joined().contains(where: { $0.key.part == .state }) { return records.commit(groups) }
            delayed.withLock { $0 += groups }
            throw Late()
        }
        func write(_ new: [StoredRecord]) -> Set<StoredRecord.Key> { records.write(new) }
        func delete(_ old: [StoredRecord]) async -> Bool { await records.delete(old) }
        func read(_ keys: [StoredRecord.Key]) -> [StoredRecord] { records.read(keys) }
        func children(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
            records.children(of: hub, after: last, limit: limit)
        }
        func states(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
            records.states(of: hub, after: last, limit: limit)
        }
    }

    @Test("a large first state that arrives after an erasure is refused", arguments: [false, true])
    func lateSegment(hasSuccessor: Bool) async throws {
        let late = Delaying(store)
        try await withTestCluster(nodes: 1) { [setup = setup()] in
            setup(&$0)
            $0.store = late
        } body: { cluster in
            let saga = cluster.hub[Saga.self, "s"]
            try await saga.add(String(repeating: "x", count: 2 * HistoryLimits.baseInRowBytes))
            try await cluster.advance(by: .seconds(1_100))
            // Its second attempt succeeds, because a save has written that state by then.
            try await cluster.hub.transaction { try await saga.add("y") }
            if hasSuccessor { try await cluster.restartAll() }
            try await cluster.hub.erase(Saga.self, "s")
            #expect(Set(store.commit(late.delayed.withLock { $0 })) == [false])
            #expect(records(of: cluster.hub).isEmpty)
        }
    }

    @Test("a hub refuses a history that its store cannot keep", arguments: [TestStore.none, .perNode])
    func unfit(store: TestStore) async {
        let error = await #expect(throws: HubError.self) {
            try await withTestCluster(nodes: 1, store: store, configure: { $0.processes = [Hero.self] }, body: { _ in })
        }
        #expect(error?.message.hasPrefix("Hero keeps a history") == true)
    }
}
