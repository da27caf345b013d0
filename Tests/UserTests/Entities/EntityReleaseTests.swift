// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

private distributed actor First: Entity {
    struct State: Codable { var items: [String] = [] }
    static var kind: ProcessKind { "Basket" }
    static var expiry: Duration? { .seconds(8_000) }
    var state = State()

    distributed func add(_ item: String) -> [String] {
        state.items.append(item)
        return state.items
    }
}

private distributed actor Grown: Entity {
    struct State: Codable { var items: [String] = [], coupons = ["welcome"] }
    static var kind: ProcessKind { "Basket" }
    static var expiry: Duration? { .seconds(80_000) }
    var state = State()

    distributed func grant(_ coupon: String) -> [String] {
        state.coupons.append(coupon)
        return state.items + state.coupons
    }
}

private distributed actor Renamed: Entity {
    struct State: Codable { var goods: [String] = [] }
    static var kind: ProcessKind { "Basket" }
    var state = State()
    distributed func goods() -> [String] { state.goods }
}

private distributed actor Migrated: Entity {
    static var kind: ProcessKind { "Basket" }
    static var stateVersion: Int { 2 }
    var state = Renamed.State()
    distributed func goods() -> [String] { state.goods }

    static func migrate(_ old: EncodedState) throws -> Renamed.State {
        .init(goods: try old.decode(First.State.self).items)
    }
}

private distributed actor Emptied: Entity {
    struct State: Codable {}
    static var kind: ProcessKind { "Basket" }
    var state = State()
}

private distributed actor Declared: Entity {
    static var kind: ProcessKind { "Basket" }
    static var formerProperties: [FormerProperty] { [.renamed("items", to: "goods")] }
    var state = Renamed.State()
    distributed func goods() -> [String] { state.goods }
}

private distributed actor Contradicted: Entity {
    static var formerProperties: [FormerProperty] { [.dropped("items")] }
    var state = First.State()
}

private distributed actor Retyped: Entity {
    struct State: Codable { var items = 0 }
    static var kind: ProcessKind { "Basket" }
    var state = State()
    distributed func count() -> Int { state.items }
}

private distributed actor Trolley: Entity {
    var state = First.State()
    distributed func items() -> [String] { state.items }
}

private protocol Ban: Codable, Sendable {
    init()
    var reason: String? { get set }
}

private struct BlockedFor: Ban {
    var name = "", blockedFor: String?
    var reason: String? {
        get { blockedFor }
        set { blockedFor = newValue }
    }
}

private struct BlockReason: Ban {
    var name = "", reason: String?
}

private struct Bans<Value: Ban>: Codable {
    enum Phase: Codable { case none, some(Value) }
    var top = Value(), list: [Value] = [], phase = Phase.none

    mutating func block(in place: String) {
        var ban = Value()
        ban.reason = "fraud"
        if place == "top" { top = ban } else if place == "list" { list = [ban] } else { phase = .some(ban) }
    }
}

private distributed actor OldPatron: Entity {
    static var kind: ProcessKind { "Patron" }
    var state = Bans<BlockedFor>()
    distributed func block() { state.block(in: key) }
    distributed func look() {}
}

private distributed actor NewPatron: Entity {
    static var kind: ProcessKind { "Patron" }
    var state = Bans<BlockReason>()
    distributed func block() { state.block(in: key) }
    distributed func look() {}
}

private distributed actor OldGuard: Journaled {
    static var kind: ProcessKind { "Guard" }
    static var saving: CopyPace { .synchronous }
    private var ban = BlockedFor()
    init(_ reason: String?, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        ban.reason = reason
    }
    distributed func block() throws { try record(BlockedFor(blockedFor: "fraud")) }
    func apply(_ change: BlockedFor) { ban.name = "" }
    func prepareHandoverState() -> BlockedFor { ban }
    func alterHandoverState(_ received: BlockedFor) { ban = received }
}

private distributed actor NewGuard: Journaled {
    static var kind: ProcessKind { "Guard" }
    init(_: String?, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    distributed func block() throws {}
    func apply(_ change: BlockReason) {}
    func prepareHandoverState() -> BlockReason { BlockReason() }
    func alterHandoverState(_ received: BlockReason) {}
}

@Suite("Entities in a new release", .live)
struct EntityReleaseTests {
    @Test(
        "a property is added, outlasts a rollback, and is renamed only by a migration; a longer expiry applies",
        .needs(.fullRun))
    func releases() async throws {
        try await withTestCluster(nodes: 1, store: .shared, configure: { $0.processes = [First.self] }) { cluster in
            func deploy<E: Entity>(_ type: E.Type) async throws -> E {
                try await cluster.advance(by: .seconds(200))
                try await cluster.deploy { $0.processes = [type] }
                return cluster.hub[type, "a"]
            }
            _ = try await cluster.hub[First.self, "a"].add("tea")
            let grown = try await deploy(Grown.self)
            try await cluster.advance(by: .seconds(20_000))
            #expect(try await grown.grant("ten") == ["tea", "welcome", "ten"])
            #expect(try await deploy(First.self).add("jam") == ["tea", "jam"])
            #expect(try await deploy(Grown.self).grant("two") == ["tea", "jam", "welcome", "ten", "two"])
            let error = await #expect(throws: HubError.self) { try await deploy(Renamed.self).goods() }
            #expect(error?.message.contains(#"[.dropped("coupons"), .dropped("items")]"#) == true)
            let migrated = try await deploy(Migrated.self)
            try await cluster.advance(by: .seconds(200_000))
            #expect(try await migrated.goods() == ["tea", "jam"])
        }
    }

    @Test(
        "a drop and a later addition are no rename, also on a new node",
        arguments: FullRun.cases([TestStore.shared, .perNode, .none]))
    func dropped(store: TestStore) async throws {
        try await withTestCluster(nodes: 1, store: store, configure: { $0.processes = [First.self] }) { cluster in
            _ = try await cluster.hub[First.self, "a"].add("tea")
            try await cluster.advance(by: .seconds(200))
            try await cluster.deploy { $0.processes = [Emptied.self] }
            try await cluster.deploy { $0.processes = [Renamed.self] }
            try await cluster.addNode()
            try await cluster.leave("a")
            #expect(try await cluster.hub[Renamed.self, "a"].goods() == [])
        }
    }

    @Test("one line declares a rename, and may not name a property that the state has")
    func declared() async throws {
        try await withTestCluster(nodes: 1, store: .shared, configure: { $0.processes = [First.self] }) { cluster in
            _ = try await cluster.hub[First.self, "a"].add("tea")
            try await cluster.deploy { $0.processes = [Declared.self] }
            #expect(try await cluster.hub[Declared.self, "a"].goods() == ["tea"])
        }
        #expect(throws: HubError.self) { try Hub("h", on: Node(name: "a")) { $0.processes = [Contradicted.self] } }
    }

    @Test("the last old node gives up a state that no member can read, and callers get the reason")
    func unreadable() async throws {
        try await withTestCluster(nodes: 1, store: .shared) { hub, node in
            hub.processes = node == "b" ? [Retyped.self] : [First.self]
        } body: { cluster in
            _ = try await cluster.hub[First.self, "a"].add("tea")
            let new = try await cluster.addNode()
            try await cluster.leave("a")
            let error = await #expect(throws: HubError.self) {
                try await cluster.hub(on: new)[Retyped.self, "a"].count()
            }
            #expect(error?.code == .startFailed && error?.outcome == .notExecuted)
            #expect(error?.message.contains("saved state of Basket: wrongType at byte 7 (items)") == true)
            let remote = await #expect(throws: HubError.self) { try await cluster.hub[First.self, "a"].add("jam") }
            #expect(remote?.code == .startFailed)
        }
    }

    @Test(
        "a renamed type is refused until the old kind is declared, and a rollback never is", .needs(.fullRun),
        arguments: FullRun.cases([TestStore.shared, .perNode]))
    func renamedType(store: TestStore) async throws {
        try await withTestCluster(nodes: 1, store: store, configure: { $0.processes = [First.self] }) { cluster in
            _ = try await cluster.hub[First.self, "a"].add("tea")
            for _ in 0..<2 {
                try await cluster.advance(by: .seconds(200))
                try await cluster.deploy { $0.processes = [Trolley.self] }
                let error = await #expect(throws: HubError.self) { try await cluster.hub[Trolley.self, "a"].items() }
                #expect(error?.code == .startFailed && error?.message.contains(#"ProcessKind { "Basket" }"#) == true)
                await #expect(throws: HubError.self) { try await cluster.hub.query(Trolley.self).count() }
            }
            try await cluster.deploy { ($0.processes, $0.ignoredKinds) = ([Trolley.self], ["Basket"]) }
            #expect(try await cluster.hub[Trolley.self, "a"].items() == [])
            try await cluster.deploy { ($0.processes, $0.ignoredKinds) = ([First.self], []) }
            #expect(try await cluster.hub[First.self, "a"].add("jam") == ["tea", "jam"])
        }
    }

    @Test(
        "a renamed optional is refused at any depth, also by the check of a release, and a rollback is not",
        arguments: FullRun.cases(["list", "top", "phase"]))
    func renamedOptional(place: String) async throws {
        let store = MemoryStore()
        try await withTestCluster(nodes: 1) {
            ($0.processes, $0.store) = ([OldPatron.self], store)
        } body: { cluster in
            try await cluster.hub[OldPatron.self, place].block()
            try await cluster.advance(by: .seconds(200))
            await #expect(throws: ReleaseRefused.self) {
                try await Hub.checkRelease(cluster.hub.id) { ($0.processes, $0.store) = ([NewPatron.self], store) }
            }
            try await cluster.deploy { ($0.processes, $0.store) = ([NewPatron.self], store) }
            let error = await #expect(throws: HubError.self) { try await cluster.hub[NewPatron.self, place].look() }
            #expect(error?.message.contains(#".blockedFor", to: "reason")"#) == true)
            try await cluster.hub[NewPatron.self, "new"].block()
            try await cluster.advance(by: .seconds(200))
            try await cluster.deploy { ($0.processes, $0.store) = ([OldPatron.self], store) }
            for key in [place, "new"] { try await cluster.hub[OldPatron.self, key].look() }
        }
    }

    @Test(
        "another process's state, or a journal's change, is refused if it would lose a property",
        arguments: [("fraud", "stateVersion"), (nil, "changeVersion")])
    func wouldLose(reason: String?, remedy: String) async throws {
        let store = MemoryStore()
        try await withTestCluster(nodes: 1) {
            ($0.processes, $0.store) = ([OldGuard.self], store)
        } body: { cluster in
            try await cluster.hub.process("g", as: OldGuard.self, orStart: reason, idle: .seconds(60)).block()
            try await cluster.crash("a")
        }
        try await withTestCluster(nodes: 1) {
            ($0.processes, $0.store) = ([NewGuard.self], store)
        } body: { cluster in
            let error = await #expect(throws: HubError.self) {
                try await cluster.hub.process("g", as: NewGuard.self).block()
            }
            #expect(error?.message.contains("it has blockedFor") == true && error?.message.contains(remedy) == true)
        }
    }
}
