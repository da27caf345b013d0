// SPDX-License-Identifier: Apache-2.0

import Dispatch
import HubCore
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

/// Places children on the last member, unless their ids begin with `no`, and counts how often it is asked.
private final class Last: DistributionStrategy {
    static let refusal = HubError(.overloaded, "no room for that", outcome: .notExecuted)
    let asked = Atomic(0)
    /// Those whose ids begin with `slow` wait for this.
    let isFree = DispatchSemaphore(value: 0)

    func validate(_ children: [Child], _ options: StartOptions) throws(HubError) {
        if children.contains(where: { $0.id.rawValue.hasPrefix("no") }) { throw Self.refusal }
    }

    func owners(of children: [ChildID], copies: Int, in view: PlacementView) -> [[NodeName]] {
        children.map { _ in view.members.last.map { [$0.name] } ?? [] }
    }

    func place(
        _ children: [Child], _ options: StartOptions?, copies: Int, in view: PlacementView
    ) -> [[NodeName]]? {
        asked.add(1, ordering: .relaxed)
        if children.contains(where: { $0.id.rawValue.hasPrefix("slow") }) { isFree.wait() }
        return owners(of: children.map(\.id), copies: copies, in: view)
    }
}

/// Distribution strategies on real nodes.
@Suite("Distribution", .serialized, .live)
struct DistributionTests {
    private func children(_ count: Int, prefix: String = "c", on nodes: [NodeName] = []) -> [Child] {
        (0..<count).map { Child(Bench.self, id: ChildID("\(prefix)-\($0)"), .init(start: $0), on: nodes) }
    }

    @Test("a custom strategy is asked once per batch, and children that it refuses are not started")
    func own() async throws {
        let strategy = Last()
        try await Cluster.run(
            3,
            configure: {
                $0.processes = [Bench.self]
                $0.distribution = strategy
            }
        ) { cluster in
            let result = try await cluster.hubs[0].start(children(300)).result
            #expect(result.status == .ok && result.nodes == ["c"])
            #expect(strategy.asked.load(ordering: .relaxed) == 1)
            let error = await #expect(throws: HubError.self) {
                _ = try await cluster.hubs[1].start(children(2, prefix: "x") + children(1, prefix: "no")).result
            }
            #expect(error?.code == .overloaded && error?.message == Last.refusal.message)
            #expect(cluster.hubs[1].knownChild("x-0") == nil)
            #expect(try await cluster.hubs[2].process("c-7", as: Bench.self).value == 7)
        }
    }

    @Test("a slow strategy does not block calls, stops or other nodes' starts")
    func slow() async throws {
        let strategy = Last()
        try await Cluster.run(
            2,
            configure: {
                $0.processes = [Bench.self]
                $0.distribution = strategy
            }
        ) { cluster in
            let quick = try await cluster.hubs[0].start(Bench.self, id: "quick", .init())
            let slow = cluster.hubs[0].start(children(10, prefix: "slow"))
            try await eventually { strategy.asked.load(ordering: .relaxed) == 2 }
            #expect(try await quick.increment(by: 1) == 1)
            try await cluster.hubs[1].start(Bench.self, id: "other", .init())
            try await cluster.hubs[0].stop("quick")
            #expect(cluster.hubs[0].knownChild("slow-0") == nil)
            strategy.isFree.signal()
            #expect(try await slow.result.status == .ok)
        }
    }

    @Test("guided children run where they were sent, and a start that cannot be guided says why")
    func guided() async throws {
        try await Cluster.run(
            2,
            configure: {
                $0.processes = [Bench.self]
                $0.distribution = .guided
                $0.children = [Child(Bench.self, id: "declared", .init(), on: ["b"])]
            }
        ) { cluster in
            let hub = cluster.hubs[0]
            // A hub shows a member a moment before it sends children there.
            try await eventually { hub.knownChild("declared")?.host?.node == "b" }
            let carts = children(2, prefix: "cart")
            let result = try await hub.start(carts, options: .init(nodes: ["cart-0": ["a"], "cart-1": ["b", "a"]]))
                .result
            #expect(result.started.map(\.host.node) == ["a", "b"])
            let sent = try await hub.start(children(3, on: ["b"])).result
            #expect(sent.nodes == ["b"])
            let wrong: [(Child, HubError.Code)] = [
                (Child(Bench.self, id: "w", .init()), .missingNodes),
                (Child(Bench.self, id: "w", .init(), on: ["z"]), .unknownNode),
            ]
            for (child, code) in wrong {
                let error = await #expect(throws: HubError.self) {
                    _ = try await hub.start(children(1, prefix: "good", on: ["a"]) + [child]).result
                }
                #expect(error?.code == code && error?.outcome == .notExecuted)
                #expect(hub.knownChild("good-0") == nil && hub.knownChild("w") == nil)
            }
        }
    }

    @Test("nodes tell each other how busy they are, and children are spread over them")
    func balanced() async throws {
        let loads = Mutex<[ScoreboardUpdate]>([])
        try await Cluster.run(
            2,
            configure: {
                $0.processes = [Bench.self]
                $0.distribution = .loadBalancer(interval: .milliseconds(100))
                $0.hooks = [.on(.scoreboardUpdated, id: "test") { update in loads.withLock { $0.append(update) } }]
            }
        ) { cluster in
            let result = try await cluster.hubs[0].start(children(200)).result
            #expect(result.status == .ok && Set(result.nodes) == ["a", "b"])
            try await cluster.agree(on: Set(children(200).map(\.id)))
            try await eventually { loads.withLock { Set($0.map(\.node)) } == ["a", "b"] }
            #expect(loads.withLock { $0.allSatisfy { (0...1).contains($0.load) } })
        }
    }
}
