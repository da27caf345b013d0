// SPDX-License-Identifier: Apache-2.0

import Handoff
import ProcessHub
import ServiceLifecycle
import Synchronization
import TestSupport
import Testing

@Suite("StateHandoff in a cluster", .live)
struct ClusterHandoffTests {
    /// Runs nodes that hand over to each other; `body` gets a handoff of each, and the nodes.
    private func run<Data: Codable & Sendable>(
        _ names: [NodeName], of type: Data.Type = Data.self,
        _ body: ([StateHandoff<Data>], [Node]) async throws -> Void
    ) async throws {
        let made = Mutex<[StateHandoff<Data>]>([])
        // The nodes are ready once this hub is, and that of the handoffs too.
        try await GuideCluster.run(names) { node in
            made.withLock { $0.append(StateHandoff(on: node, label: "test")) }
            return try Hub("other", on: node)
        } body: { hubs in
            for hub in hubs { try await hub.node.whenReady() }
            try await body(made.withLock(\.self), hubs.map(\.node))
        }
    }

    @Test("an item is offered on every node, goes to one claimant and outlives the node that left it")
    func leave() async throws {
        try await run(["a", "b", "c"], of: String.self) { handoffs, nodes in
            let left = try await handoffs[0].leave("rooms of a")
            #expect(left.copies >= 2)
            nodes[0].leave()
            async let first = handoffs[1].available.first { _ in true }
            async let second = handoffs[2].available.first { _ in true }
            try await eventually { try await handoffs[1].waiting().contains { $0.claimant != nil } }
            try await handoffs[1].leave("rooms of b")
            let items = await [first, second].compactMap(\.self)
            #expect(Set(items.map(\.data)) == ["rooms of a", "rooms of b"])
            for item in items { try await item.complete() }
            let late = await #expect(throws: HandoffError.self) { try await left.completed(within: .seconds(60)) }
            #expect(late?.code == .unavailable, "its node has left")
            #expect(try await handoffs[2].waiting().isEmpty)
        }
    }

    @Test("a claimant on the item's own node is notified, and handoffs with the same label share items")
    func sameNode() async throws {
        try await run(["a"], of: Int.self) { handoffs, nodes in
            async let found = handoffs[0].available.first { _ in true }
            let left = try await StateHandoff<Int>(on: nodes[0], label: "test").leave(5)
            #expect(left.copies == 1)
            let item = await found
            #expect(item?.data == 5)
        }
    }

    @Test("claimants on all nodes at once: each item goes to one of them, whichever node it came from")
    func many() async throws {
        try await run(["a", "b", "c"], of: Int.self) { handoffs, _ in
            let found = Found()
            await withTaskGroup(of: Void.self) { group in
                for number in 0..<9 {
                    group.addTask {
                        for await item in handoffs[number % 3].available {
                            found.withLock { $0.append(item.data) }
                            try? await item.complete()
                        }
                    }
                }
                await withTaskGroup(of: Void.self) { leavers in
                    for number in 0..<30 {
                        leavers.addTask { _ = try? await handoffs[number % 3].leave(number) }
                    }
                }
                while found.withLock({ $0.count }) < 30 { try? await Task.sleep(for: .milliseconds(10)) }
                group.cancelAll()
            }
            #expect(found.withLock { $0.sorted() } == Array(0..<30))
        }
    }

    @Test("an item is offered again if its claimant's node leaves first, and is not completed twice")
    func deadClaimant() async throws {
        try await run(["a", "b"], of: Int.self) { handoffs, nodes in
            try await handoffs[0].leave(1)
            let lost = try #require(await handoffs[1].available.first { _ in true })
            #expect(try await handoffs[0].claimAll().isEmpty)
            nodes[1].leave()
            let item = try #require(await handoffs[0].available.first { _ in true })
            try await item.complete()
            let error = await #expect(throws: HandoffError.self) { try await lost.complete() }
            #expect(error != nil)
        }
    }

    @Test("a 10 MiB item reaches another node and is not retained")
    func large() async throws {
        try await run(["a", "b"], of: [UInt8].self) { handoffs, nodes in
            var data = [UInt8](repeating: 7, count: 10 << 20)
            for (number, place) in stride(from: 0, to: data.count, by: 64 << 10).enumerated() {
                data[place] = UInt8(truncatingIfNeeded: number)
            }
            try await handoffs[0].leave(data)
            let item = try #require(await handoffs[1].available.first { _ in true })
            #expect(item.data == data)
            try await item.complete()
            #expect(try await handoffs[1].waiting().isEmpty)
        }
    }

    @Test("in a service that shuts down gracefully the sequence ends, and then its state is left")
    func service() async throws {
        struct Shop: Service {
            let handoff: StateHandoff<[String]>

            func run() async throws {
                var orders = ["own"]
                for await item in handoff.available {
                    orders += item.data
                    try await item.complete()
                }
                try await handoff.leave(orders)
            }
        }
        try await run(["a", "b"], of: [String].self) { handoffs, _ in
            try await handoffs[1].leave(["tea"])
            let group = ServiceGroup(services: [Shop(handoff: handoffs[0])], logger: GuideCluster.logger)
            async let end: Void = group.run()
            try await eventually { try await handoffs[1].waiting().isEmpty }
            await group.triggerGracefulShutdown()
            try await end
            #expect(try await handoffs[1].claimAll().map(\.data) == [["own", "tea"]])
        }
    }

    @Test("leaving state on a node that shuts down without peers fails with the code alone")
    func alone() async throws {
        try await run(["a"], of: Int.self) { handoffs, _ in
            let task = Task {
                while !Task.isCancelled { await Task.yield() }
                return await #expect(throws: HandoffError.self) { try await handoffs[0].leave(1) }
            }
            task.cancel()
            #expect(await task.value?.code == .alone)
        }
    }
}
