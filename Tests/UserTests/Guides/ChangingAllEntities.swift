// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("Recipe for changing all entities", .live)
struct ChangingAllEntitiesTests {
    // Doc: ChangingAllEntities.md
    distributed actor Customer: Entity {
        struct State: Codable { var hasJoined = false, points = 0, bonuses: Set<String> = [] }
        var state = State()

        distributed func join() { state.hasJoined = true }

        distributed func grant(_ bonus: String) {
            guard state.hasJoined, state.bonuses.insert(bonus).inserted else { return }
            state.points += 100
        }
    }
    // Doc: end

    // Doc: ChangingAllEntities.md
    distributed actor BonusJob: Entity {
        struct State: Codable { var cursor: QueryCursor?, hasSentAll = false }
        var state = State()

        distributed func isDone() -> Bool { state.hasSentAll && context.pendingSends.isEmpty }

        distributed func begin(perSecond count: Int) async throws {
            state.hasSentAll = false
            try await schedule("step", every: .seconds(1)) { try await $0.step(count) }
        }

        distributed func step(_ count: Int) async throws {
            guard context.pendingSends.count < 1_000 else { return }
            let (hub, bonus) = (context.hub, key)
            let page = try await hub.query(Customer.self).limit(count).keys(after: state.cursor)
            for customer in page.items {
                try await send(to: hub[Customer.self, customer]) { try await $0.grant(bonus) }
            }
            state = State(cursor: page.next, hasSentAll: page.next == nil)
            if state.hasSentAll { cancel(timer: "step") }
        }
    }
    // Doc: end

    static func start(in hub: Hub) async throws {
        // Doc: ChangingAllEntities.md
        try await hub[BonusJob.self, "anniversary"].begin(perSecond: 100)
        // Doc: end
    }

    @Test(
        "each customer gets the bonus once, although the job crashes and then runs again",
        arguments: [CrashStep.before(save: 2, of: "BonusJob:anniversary"), .after(save: 2, of: "BonusJob:anniversary")])
    func once(step: CrashStep) async throws {
        try await withCrashAtEverySave(only: step, logger: GuideCluster.logger) {
            try await withTestCluster(nodes: 1, store: .shared) {
                $0.processes = [Customer.self, BonusJob.self]
            } body: { cluster in
                let job = cluster.hub[BonusJob.self, "anniversary"]
                func expectOneBonusEach() async throws {
                    try await cluster.advance(by: .seconds(10))
                    #expect(try await job.isDone())
                    let customers = try await cluster.hub.query(Customer.self).states().items
                    #expect(customers.map(\.state.points) == [100, 100, 100])
                }
                for name in ["ada", "bob", "cy"] { try await cluster.hub[Customer.self, name].join() }
                try await job.begin(perSecond: 2)
                try await expectOneBonusEach()
                try await Self.start(in: cluster.hub)
                try await cluster.hub[Customer.self, "erased"].grant("anniversary")
                try await expectOneBonusEach()
            }
        }
    }
}
