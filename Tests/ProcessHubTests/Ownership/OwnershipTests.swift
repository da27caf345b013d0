// SPDX-License-Identifier: Apache-2.0

import HubCore
import ProcessHub
import Synchronization
import TestSupport
import Testing

@Suite("Ownership that is granted", .live)
struct OwnershipTests {
    private func run(
        _ count: Int, _ register: Register, body: @Sendable @escaping (Cluster) async throws -> Void
    ) async throws {
        let configure: @Sendable (inout HubConfiguration) -> Void = {
            $0.processes = [Bench.self, Other.self]
            $0.authority = register
        }
        try await Cluster.run(count, configure: configure, body: body)
    }

    @Test("children run on the nodes that own them, move, and go on elsewhere when a node leaves")
    func moves() async throws {
        let register = Register()
        try await run(2, register) { cluster in
            let ids = (0..<300).map { ChildID("c-\($0)") }
            _ = try await cluster.hubs[0].start(ids.map { Child(Bench.self, id: $0, .init()) }).result
            try await cluster.agree(on: Set(ids))
            #expect(register.state.withLock { $0.entries.count } == 300)
            let process = try cluster.hubs[0].process("c-1", as: Bench.self)
            let before = try await process.fence()
            let host = try #require(cluster.hubs[0].knownChild("c-1")?.host?.node)
            try await cluster.hubs[0].move("c-1", to: host == "a" ? "b" : "a")
            #expect(try await process.fence() > before)
            cluster.nodes[1].leave()
            try await eventually { cluster.hubs[0].knownChildren().allSatisfy { $0.hosts.map(\.node) == ["a"] } }
            #expect(try await process.fence() > before)
            // The node gave its lease back.
            try await eventually { register.state.withLock { $0.leases.values.count { $0 > .now } } == 1 }
            try await cluster.hubs[0].stop("c-1")
            try await eventually { register.state.withLock { $0.entries.count } == 299 }
        }
    }

    @Test("a node that cannot renew its lease serves no calls, and resumes with its states once it can")
    func pause() async throws {
        let register = Register(time: .seconds(2))
        try await run(1, register) { cluster in
            let bench = try await cluster.hubs[0].start(Bench.self, id: "c", .init(start: 5))
            let epoch = try await bench.fence()
            register.change { $0.isAway = true }
            try await eventually { await failure { try await bench.value }?.code == .partitioned }
            #expect(await failure { try await bench.value }?.outcome == .notExecuted)
            await #expect(throws: HubError.self) { try await bench.withLocal { _ in } }
            register.change { state in
                state.time = .seconds(60)
                state.isAway = false
            }
            try await eventually { await failure { try await bench.increment(by: 1) } == nil }
            #expect(try await bench.value >= 6)
            #expect(try await bench.fence() == epoch)
        }
    }

    @Test("an instance stops if its child was granted to another node, and the next one has a higher epoch")
    func taken() async throws {
        let register = Register(time: .seconds(2))
        try await run(1, register) { cluster in
            let bench = try await cluster.hubs[0].start(Bench.self, id: "c", .init(start: 5))
            #expect(try await bench.increment(by: 1) == 6)
            let epoch = try await bench.fence()
            register.change { $0.isAway = true }
            try await eventually { await failure { try await bench.value }?.code == .partitioned }
            // An hour ahead, by a clock that is wrong.
            let later = Epoch(Stamp(time: epoch.stamp.time + 3_600_000 << 16, incarnation: Incarnation(rawValue: 1)))
            register.change { state in
                state.time = .seconds(60)
                for lease in state.leases.keys { state.leases[lease] = .now }
                state.leases[99] = .now + .milliseconds(300)
                state.entries["c"] = Register.Entry(epoch: later, lease: 99)
                state.isAway = false
            }
            try await eventually { (try? await bench.fence()) ?? epoch > later }
            #expect(try await bench.value == 5)
        }
    }

    @Test("a partial or missing answer blocks no other child", .needs(.fullRun))
    func badAnswers() async throws {
        let register = Register()
        register.change { state in
            state.answers = 1
            state.ignored = ["never"]
        }
        try await run(1, register) { cluster in
            let hub = cluster.hubs[0]
            let ids = ["a", "b", "c", "d"] as [ChildID]
            async let never = hub.start(Bench.self, id: "never", .init(), options: .init(deadline: .seconds(60)))
            let all = hub.start(ids.map { Child(Bench.self, id: $0, .init()) }, options: .init(deadline: .seconds(60)))
            #expect(try await all.result.ids.count == 4)
            register.change { $0.ignored = [] }
            _ = try await never
        }
    }

    @Test(
        "a refused start proceeds as soon as the owner releases the child",
        arguments: [OwnershipChange.released(["c"]), .leaseEnded])
    func freed(by change: OwnershipChange) async throws {
        let register = Register()
        register.change { state in
            state.leases[99] = .now + .seconds(3_600)
            state.entries["c"] = Register.Entry(epoch: .none, lease: 99)
        }
        try await run(1, register) { cluster in
            let start = cluster.hubs[0].start(
                [Child(Bench.self, id: "c", .init())], options: .init(deadline: .seconds(60)))
            try await eventually { register.state.withLock { $0.refusals > 0 && !$0.watchers.isEmpty } }
            register.change { $0.entries = [:] }
            for report in register.state.withLock({ $0.watchers }) { report(change) }
            #expect(try await start.result.ids == ["c"])
        }
    }

    @Test("a failed release is retried even when the hub is idle")
    func release() async throws {
        let register = Register()
        try await run(1, register) { cluster in
            try await cluster.hubs[0].start(Bench.self, id: "c", .init())
            register.change { $0.failingReleases = 2 }
            try await cluster.hubs[0].stop("c")
            try await eventually(within: 9) { register.state.withLock { $0.entries.isEmpty } }
        }
    }

    @Test("active-active replication cannot be combined with an authority")
    func everywhere() throws {
        #expect(throws: HubError.self) {
            try Hub("h", on: testNode("a")) {
                $0.processes = [Bench.self]
                $0.redundancy = .replicated(2, model: .activeActive)
                $0.authority = Register()
            }
        }
    }
}
