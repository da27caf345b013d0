// SPDX-License-Identifier: Apache-2.0

import HubTesting
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

@Suite("Sampler", .live)
struct SamplerTests {
    private static func samples(of node: String, count: Int, kinds: Int = 0) -> [NodeSample] {
        let kind = NodeSample.Kind(kind: String(repeating: "k", count: 255), calls: 1, errors: 0)
        let now = Observatory.now
        return (0..<count).map {
            NodeSample(
                node: node, time: now - Int64(count - $0), seconds: 10, cores: 0, memoryBytes: 0, moves: 0,
                kinds: Array(repeating: kind, count: kinds))
        }
    }

    @Test("the graphs outlast all nodes that have measured them", .needs(.fullRun), arguments: [false, true])
    func replaced(atOnce: Bool) async throws {
        // A node that leaves gives up on a member that is slow to answer, as on a busy machine.
        try await eventually { try await samplesOutlastNodes(leavingAtOnce: atOnce) }
    }

    private func samplesOutlastNodes(leavingAtOnce atOnce: Bool) async throws -> Bool {
        try await withTestCluster(nodes: 3) { _ in
        } body: { cluster in
            // The caller's node is never replaced, so it must not be the one that remembers.
            cluster.hub.node.sampler.state.withLock {
                $0.isLeaving = true
                $0.kept = [:]
            }
            let names = cluster.nodes
            for name in names { try cluster.hub(on: name).node.takeSample() }
            let before = try names.flatMap { try cluster.hub(on: $0).node.sampler.state.withLock { $0.own } }
            #expect(before.count >= 3)
            if atOnce {
                _ = try await cluster.addNode()
                for name in names { try cluster.hub(on: name).node.leave() }
                try await eventually { cluster.hub.node.members.count == 2 }
            } else {
                try await cluster.deploy { _ in }
            }
            return await cluster.hub.node.samples(after: 0).isSuperset(of: before)
        }
    }

    @Test("a node that leaves does not rely on the copies that it has made before")
    func leaving() async throws {
        try await withTestCluster(nodes: 1) { _ in
        } body: { cluster in
            let node = try cluster.hub(on: cluster.nodes[0]).node
            let source = Sampler.Source(node: "x", incarnation: 1)
            #expect(node.sampler.keep(Self.samples(of: "x", count: 1), of: source, as: node.name))
            for isLeaving in [false, true] {
                try await eventually {
                    await node.copySamples(isLeaving: isLeaving)
                    return cluster.hub.node.sampler.state.withLock { $0.kept.removeValue(forKey: source) } != nil
                }
            }
        }
    }

    @Test("samples that exceed a frame are passed on and answered in full")
    func large() async throws {
        try await withTestCluster(nodes: 1) { _ in
        } body: { cluster in
            let samples = Self.samples(of: "x", count: 250, kinds: ObservationLimits.sampledKinds)
            let node = try cluster.hub(on: cluster.nodes[0]).node
            let source = Sampler.Source(node: "x", incarnation: 1)
            #expect(node.sampler.keep(samples, of: source, as: node.name))
            try await eventually {
                await node.copySamples(within: .seconds(60))
                return cluster.hub.node.sampler.state.withLock { $0.kept[source]?.count } == samples.count
            }
            try await cluster.crash(node.name)
            #expect(await cluster.hub.node.samples(after: 0).count { $0.node == "x" } == samples.count)
        }
    }

    @Test("a node keeps no sample twice, and no more than its limit")
    func bounded() {
        let sampler = Sampler()
        for number in 1...10 {
            let samples = Self.samples(of: "n\(number)", count: 400)
            let source = Sampler.Source(node: "n", incarnation: UInt64(number))
            for _ in 0..<2 { #expect(sampler.keep(samples, of: source, as: "a")) }
        }
        let kept = sampler.samples(after: 0, besides: [])
        #expect(kept.count == ObservationLimits.keptSamples && Set(kept).count == kept.count)
    }
}
