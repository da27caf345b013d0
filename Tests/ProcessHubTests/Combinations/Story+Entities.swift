// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub
import TestSupport
import Testing

distributed actor StoryEntity: Entity {
    static var fields: [Field<Int>] { [Field("count", \.self)] }
    var state = 0

    distributed func add(_ number: Int) throws -> Int {
        state += number
        if number < 0 { throw Story.Fault(description: "negative") }
        return state
    }

    distributed func shift(by number: Int) { state += number }

    distributed func borrow(_ number: Int, from lender: StoryEntity) async throws {
        state += number
        try await include(lender) { try await $0.shift(by: -number) }
    }

    distributed func pay(_ other: StoryEntity) async throws {
        state += 1
        try await send(to: other) { try await $0.add(1) }
    }

    distributed func double(_ number: Int) async throws {
        try await perform(StoryActivity(number: number)) { try await $0.doubled($1) }
    }

    distributed func doubled(_ answer: SendAnswer<Int>) { if case .value(let number) = answer { state += number } }
}

distributed actor StoryDiary: Entity {
    static var history: Duration? { .seconds(3_600) }
    var state = 0

    distributed func write() { state += 1 }
}

distributed actor StoryRoom: PresenceTracking {
    typealias Event = Int
    var state = 0

    distributed var summary: String { "\(state) \(present)" }

    func presenceChanged(joined: [String], left: [String]) { state += joined.count - left.count }
}

/// Its first attempt fails.
struct StoryActivity: Activity {
    let number: Int

    static var retry: ActivityRetry { .attempts(9, backOff: .milliseconds(10) ... .seconds(1)) }

    func run(_ context: ActivityContext) throws -> Int {
        try context.report(context.attempt)
        if context.attempt == 1 { throw Story.Fault(description: "away") }
        return number * 2
    }
}

extension Combination {
    /// An entity has one state, and names no nodes.
    var hasEntities: Bool { !isActiveActive && distribution != .guided }
    var hasHistories: Bool { hasEntities && store == .sharedStore }
    var hasTransactions: Bool { transactions == .transactions && store == .sharedStore }
}

extension Story {
    /// An entity goes to the node that is killed next. Each node adds one to it, after a call that throws.
    func useEntities() async throws {
        guard settings.hasEntities else { return }
        let id = hub[StoryEntity.self, "e"].id.child
        _ = try await hub[StoryEntity.self, "e"].add(0)
        try await hub.move(id, to: "c")
        var list = hub.query(StoryEntity.self).where(\.self == nodes.hubs.count).liveKeys().makeAsyncIterator()
        try demand(try await list.next()?.items == [], "a live list begins with an entity")
        for (place, hub) in nodes.hubs.enumerated() {
            _ = try? await hub[StoryEntity.self, "e"].add(-10)
            let count = try await hub[StoryEntity.self, "e"].add(1)
            try demand(count == place + 1, "the entity counts \(count), not \(place + 1)")
            let found = try await self.hub.query(StoryEntity.self).where(\.self == count).keys().items
            try demand(found == ["e"], "a query for \(count) finds \(found)")
        }
        try demand(try await list.next()?.items == ["e"], "a live list lacks the entity")
        try await editEntity(id)
        try await transfer(5)
        guard settings.hasHistories else { return }
        let diary = hub[StoryDiary.self, "d"]
        try await diary.write()
        try await hub.move(diary.id.child, to: "c")
        try await diary.write()
    }

    private func readHistory() async throws {
        try await hub[StoryDiary.self, "d"].write()
        let entries = try await hub.history(of: StoryDiary.self, "d").entries
        try demand(
            entries.map(\.after) == [3, 2, 1] && !entries.contains(where: \.followsGap), "the history is \(entries)")
        try await hub.stop(hub[StoryDiary.self, "d"].id.child)
    }

    /// Changes the entity that is killed next together with another, if the settings allow that.
    private func transfer(_ number: Int) async throws {
        let error = await failure { [hub] in
            try await withIdempotencyKey("transfer \(number)") {
                guard number > 0 else {
                    return try await hub.transaction(from: hub[StoryEntity.self, "lender"]) {
                        try await $0.borrow(-number, from: hub[StoryEntity.self, "e"])
                    }
                }
                try await hub.transaction {
                    try await hub[StoryEntity.self, "e"].shift(by: number)
                    try await hub[StoryEntity.self, "lender"].shift(by: -number)
                }
            }
        }
        let code: HubError.Code? = settings.hasTransactions ? nil : .invalidConfiguration
        try demand(error?.code == code, "a transaction gives \(error as Any)")
    }

    /// The state that is put back must outlast the kill too.
    private func editEntity(_ id: ChildID) async throws {
        let edit = try await hub.edit(id, of: StoryEntity.kind, StateEdit(["": "70"]))
        let found = try await hub.query(StoryEntity.self).where(\.self == 70).keys().items
        try demand(found == ["e"], "a query for the edited entity finds \(found)")
        try await eventually { hub.replacedStates().contains { $0.id == edit.setAside } }
        for state in hub.replacedStates() where state.id == edit.setAside { try await hub.restore(state) }
        let count = try await hub[StoryEntity.self, "e"].add(0)
        try demand(count == nodes.hubs.count, "the entity counts \(count) after its state was put back")
    }

    func countEntities() async throws {
        guard settings.hasEntities else { return }
        if settings.hasHistories { try await readHistory() }
        if settings.hasTransactions {
            try await transfer(-5)
            let lender = hub[StoryEntity.self, "lender"]
            try demand(try await lender.add(0) == 0, "the kill has left half of a transaction")
            try await hub.stop(lender.id.child)
        }
        let count = try await hub[StoryEntity.self, "e"].add(0)
        let kept = settings.store != .noStore || settings.instances > 1 ? 3 : 0
        try demand(count == kept, "the entity counts \(count), not \(kept)")
        try await stopEntities()
        let worker = hub[StoryEntity.self, "worker"]
        let outputs = worker.activityOutput(of: StoryActivity.self, as: Int.self)
        try await worker.double(4)
        let output = try await outputs.first { $0.isOver && $0.attempt > 1 }
        try demand(
            output.map { $0.values == [$0.attempt] || $0.isCutShort } == true, "the output of attempts has mixed")
        try await eventually { try await worker.add(0) > 0 }
        try demand(try await worker.add(0) == 8, "the activity has not answered once")
        try await hub.stop(worker.id.child)
        try await attendRoom()
        try await burst()
    }

    /// More calls at once than a node admits in one round, from every node to entities that must wake.
    private func burst() async throws {
        let hubs = nodes.hubs
        let counts = try await withThrowingTaskGroup(of: Int.self) { group in
            for number in 0..<300 {
                group.addTask { try await hubs[number % hubs.count][StoryEntity.self, "burst\(number / 100)"].add(1) }
            }
            return try await group.reduce(0, +)
        }
        try demand(counts == 3 * 5_050, "the answers of a burst add up to \(counts)")
        for number in 0..<3 { try await hub.stop(hub[StoryEntity.self, "burst\(number)"].id.child) }
    }

    /// Two gateways report the same user.
    private func attendRoom() async throws {
        for gateway: UInt64 in [1, 2] {
            let report = PresenceReport(gateway: gateway, following: ["ada"])
            try await eventually { (try? await hub[StoryRoom.self, "r"].tell(report)) != nil }
        }
        let room = hub[StoryRoom.self, "r"]
        let summary = try await room.summary
        try demand(summary == #"1 ["ada"]"#, "the room has \(summary)")
        try await hub.stop(room.id.child)
    }

    /// An entity is stopped while it owes a send, and another is erased after a call with a key.
    private func stopEntities() async throws {
        let (payer, shop) = (hub[StoryEntity.self, "payer"], hub[StoryEntity.self, "shop"])
        try await payer.pay(shop)
        try await hub.stop(payer.id.child)
        let keys = try await hub.query(StoryEntity.self).keys().items
        try demand(!keys.contains("payer"), "a query finds the stopped entity")
        try await eventually { try await shop.add(0) == 1 }
        try demand(try await payer.add(0) == 0, "the stopped entity has its state")
        _ = try await withIdempotencyKey("k") { try await shop.add(1) }
        try await hub.erase(StoryEntity.self, "shop")
        try demand(try await shop.add(0) == 0, "the erased entity has its state")
        let imports = [
            try await hub.importEntity(StoryEntity.self, "shop", state: 7),
            try await hub.importEntity(StoryEntity.self, "shop", state: 8),
        ]
        try demand(imports == [true, false], "two imports have returned \(imports)")
        try demand(try await shop.add(0) == 7, "the imported entity has another state")
        for entity in [payer, shop] { try await hub.stop(entity.id.child) }
    }
}
