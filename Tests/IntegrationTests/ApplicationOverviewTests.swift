// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubAdmin
import NIOHTTP1
import ProcessHub
import TestSupport
import Testing

@testable import phub

@Suite("Overview of the application", .live)
struct ApplicationOverviewTests {
    distributed actor Kiosk: Entity {
        struct SoldOut: Error, Codable {}
        struct Bug: Error {}
        struct State: Codable, Sendable { var sold = 0 }

        static var errors: [any (Error & Codable & Sendable).Type] { [SoldOut.self] }
        var state = State()

        distributed func sell(_ count: Int) throws {
            if count < 0 { throw Bug() }
            if count > 9 { throw SoldOut() }
            state.sold += count
        }

        distributed func reset() { state.sold = 0 }

        distributed func resetDaily() async throws {
            try await schedule("night", every: DateComponents(hour: 3), in: .gmt) { try await $0.reset() }
        }
    }

    private func withKiosks(_ body: @Sendable (AdminCluster) async throws -> Void) async throws {
        let store = MemoryStore()
        try await AdminCluster.run(["a", "b"]) {
            $0.processes.append(Kiosk.self)
            $0.store = store
        } _: {
            try await body($0)
        }
    }

    private func overview(_ cluster: AdminCluster) async throws -> OverviewAnswer {
        try await cluster.client.ask(OverviewAnswer.self, .GET, ["v1", "overview"])
    }

    @Test("calls are counted by method for five minutes, and a declared refusal is no error")
    func methods() async throws {
        try await withKiosks { cluster in
            for hub in cluster.hubs {
                for count in [1, 10, 10, -1] { try? await hub[Kiosk.self, "k"].sell(count) }
                try await hub[Kiosk.self, "k"].reset()
            }
            for hub in cluster.hubs { hub.node.takeSample() }
            let methods = try await ask(until: { $0.count == 2 }) { try await overview(cluster).methods }
            #expect(methods.map(\.method) == ["sell(_:)", "reset()"])
            #expect(methods.map { [$0.calls, $0.errors, $0.refusals] } == [[8, 2, 4], [2, 0, 0]])
            #expect(methods.allSatisfy { $0.p99 != nil })
            try await ask(until: { $0 == 2 }) { () -> Int in
                await cluster.hubs[0].node.samples(after: 0).flatMap(\.kinds).map(\.errors).reduce(0, +)
            }
            for hub in cluster.hubs { for _ in 0..<30 { hub.node.takeSample() } }
            #expect(try await overview(cluster).methods == [])
        }
    }

    @Test("the recent events have an edit, but neither its preview nor a wake")
    func events() async throws {
        try await withKiosks { cluster in
            try await cluster.hubs[0][Kiosk.self, "k"].sell(1)
            let path = "/v1/processes/Kiosk:k/edit"
            let preview = try await cluster.send(.POST, path + "?preview=true", #"{"set": {"sold": 5}}"#).text
            let revision = try JSONDecoder().decode(EditAnswer.self, from: Data(preview.utf8)).revision
            let edit = #"{"revision": "\#(revision)", "set": {"sold": 5}}"#
            #expect(try await cluster.send(.POST, path, edit).status == 200)
            let events = try await overview(cluster).events.filter { $0.id != nil && $0.event != "moved" }
            #expect(events.map(\.text) == ["The state of Kiosk:k was edited"])
        }
    }

    @Test("the timers of all entities are listed, and phub shows a calendar's rule")
    func timers() async throws {
        try await withKiosks { cluster in
            for key in ["x", "y", "z"] { try await cluster.hubs[0][Kiosk.self, key].resetDaily() }
            let answer = try await ask(until: { $0.timers.count == 3 }) {
                try await cluster.client.ask(TimersAnswer.self, .GET, ["v1", "timers"])
            }
            #expect(answer.timers.map(\.id) == ["Kiosk:x", "Kiosk:y", "Kiosk:z"])
            #expect(answer.timers[0].timer.rule == "every day at 03:00 (GMT)")
            #expect(try await cluster.phub("lookup", "Kiosk:x").output.contains("), every day at 03:00 (GMT)"))
        }
    }
}
