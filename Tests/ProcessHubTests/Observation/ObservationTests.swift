// SPDX-License-Identifier: Apache-2.0

import HubCore
import HubWire
import Synchronization
import Testing

@testable import ProcessHub

@Suite("Observation")
struct ObservationTests {
    @Test("calls are counted exactly, few of many are timed, and their weights add up to about all")
    func sampling() {
        let meter = CallMeter()
        let weights = (0..<100_000).map { _ in meter.count() }
        #expect(weights.count { $0 > 0 } < 3_000)
        #expect(abs(weights.reduce(0, +) - 100_000) < 1_000)
        #expect(meter.take().calls == 100_000 && meter.take().isEmpty)
    }

    @Test("the 99th percentile is within a quarter of the truth, and slow calls are all timed")
    func percentile() {
        let meter = CallMeter()
        for milliseconds in Int64(1)...1_000 { meter.record(milliseconds * 1_000_000, weight: 1) }
        #expect((0..<5_000).allSatisfy { _ in meter.count() == 1 })
        let sample = meter.take()
        #expect((0.99...1.24).contains(sample.p99 ?? 0) && (0.50...0.51).contains(sample.mean ?? 0))
    }

    @Test("the loads of a method add up, and a rare method with errors stays in the bounded list")
    func methods() {
        let busy = (0..<200).map { MethodLoad(kind: "k", method: "m\($0)", calls: 99, errors: 0, refusals: 9) }
        let one = MethodLoad(kind: "k", method: "rare", calls: 3, errors: 1, refusals: 0, mean: 1, p99: 7)
        let other = MethodLoad(kind: "k", method: "rare", calls: 1, errors: 0, refusals: 1, mean: 5, p99: 5)
        let all = MethodLoad.ranked(busy + [one, other])
        #expect(all.count == ObservationLimits.shownMethods)
        #expect(all[0] == MethodLoad(kind: "k", method: "rare", calls: 4, errors: 1, refusals: 1, mean: 2, p99: 7))
    }

    @Test("a hot process stays in the bounded table among many others, until two steps have passed")
    func loads() {
        var table = LoadTable(at: 0)
        let hot = ProcessID(hub: "h", child: "hot")
        for number in 0..<3_000 {
            table.add(calls: 1, to: ProcessID(hub: "h", child: ChildID("p-\(number)")))
            if number.isMultiple(of: 10) { table.add(calls: 1, to: hot) }
        }
        table.step(at: 1)
        #expect(table.loads.count <= ObservationLimits.countedProcesses && table.loads[hot]?.calls == 300)
        table.step(at: 2)
        #expect(table.loads.isEmpty)
    }

    @Test("a flood of failures is bounded, and does not push out the death of a node")
    func flood() {
        let observatory = Observatory(of: "a")
        observatory.note(.died("c", Incarnation(rawValue: 1), .silence))
        for number in 0..<5_000 {
            let instance = InstanceID(child: ChildID("p-\(number)"), epoch: .none)
            observatory.note(.deactivated(instance, .failed("no")), in: "h")
        }
        let memory = observatory.memory.withLock { $0 }
        #expect(memory.failures.count <= ObservationLimits.failures)
        #expect(memory.events.recent.count == ObservationLimits.events + 1)
        #expect(memory.events.recent.first?.sort == "died")
        #expect(memory.events.history(of: "p-0", in: "h").isEmpty)
        #expect(memory.events.history(of: "p-4999", in: "h").count == 1)
    }

    @Test("a deploy and its rollback are one event each, however many nodes start or report them")
    func deploys() {
        let starts = ["41", "41", "42", "42", "41", "41"].enumerated().map {
            ReleaseStart(release: $1, node: "n\($0)", time: Int64($0))
        }
        #expect(ReleaseStart.deploys(among: starts + starts).map(\.node) == ["n2", "n4"])
        let observatory = Observatory(of: "a")
        observatory.noteStart(of: "43")
        observatory.learn(starts)
        #expect(ReleaseStart.deploys(among: observatory.releases).map(\.detail) == ["42", "41", "43"])
        observatory.learn((10..<999).map { ReleaseStart(release: "\($0)", node: "n", time: $0) })
        #expect(observatory.releases.count == ObservationLimits.releases + 1)
    }

    @Test("nodes that pass on no releases still exchange samples with those that do")
    func earlierRelease() throws {
        enum Earlier: Codable { case keepAll([NodeSample], Sampler.Source) }
        let source = Sampler.Source(node: "a", incarnation: 1)
        let new = Inquiry.keepAll([], source, releases: [ReleaseStart(release: "1", node: "a", time: 1)])
        _ = try ValueDecoder().decode(Earlier.self, from: ValueEncoder().encode(new))
        _ = try ValueDecoder().decode(Inquiry.self, from: ValueEncoder().encode(Earlier.keepAll([], source)))
    }
}
