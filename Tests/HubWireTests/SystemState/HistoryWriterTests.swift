// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@testable import HubWire

@Suite("HistoryWriter", .computing)
struct HistoryWriterTests {
    /// An instance, and a store that writes some of its snapshots.
    private struct World {
        var state = PastState(version: 1, bytes: Array(repeating: 0, count: 300))
        var calls = 0
        var writer: HistoryWriter
        var records: [ChildID: [UInt8]] = [:]
        var stored: (state: PastState, calls: Int, end: HistoryTail?)

        init() {
            writer = HistoryWriter(of: "a", release: "1", keptFor: .seconds(800), fresh: state)
            stored = (state, 0, nil)
        }

        func changed(at place: Int) -> PastState {
            var bytes = state.bytes
            bytes[place] &+= 1
            return PastState(version: 1, bytes: bytes)
        }

        mutating func store(_ tail: HistoryTail) {
            for record in tail.unsaved { records[record.name] = record.value }
            stored = (state, calls, HistoryTail(end: tail.end))
        }

        mutating func succeed(from tail: HistoryTail?, release: String) {
            writer = HistoryWriter(of: "a", release: release, keptFor: .seconds(800), fresh: nil)
            writer.adopt(tail, taken: state, stored: state, exists: calls > 0)
        }

        /// Oldest first.
        var steps: [PastStep] {
            let names = records.keys.filter { $0.rawValue.hasPrefix(SegmentID.entries(of: "a")) }.sorted(by: >)
            var changes = names.compactMap { PastChange(records[$0] ?? []) }[...]
            var steps: [PastStep] = []
            while let first = changes.first {
                let own = changes.prefix { $0.segment == first.segment }
                let base = SegmentBase(records[SegmentID("a", start: first.segment).base(in: first.release)] ?? [])
                steps += PastStep.replay(Array(own), of: "a", from: base, after: steps.last?.change).reversed()
                changes.removeFirst(own.count)
            }
            return steps
        }
    }

    @Test("whichever saves and answers are lost, the entries name each call once and end at the stored state")
    func model() {
        for seed in UInt64(1)...40 {
            var random = SeededGenerator(seed: seed)
            var world = World()
            var wall: WallTime = 1 << 60
            for _ in 0..<400 {
                wall += .random(in: -2_000_000_000...4_000_000_000, using: &random)
                let new = world.changed(at: .random(in: 0..<300, using: &random))
                switch Int.random(in: 0..<30, using: &random) {
                case 0:
                    (world.state, world.calls) = (world.stored.state, world.stored.calls)
                    world.succeed(from: world.stored.end, release: "\(wall % 2)")
                case 1: world.succeed(from: world.writer.tail, release: "\(wall % 2)")
                case 2: world.store(world.writer.tail)
                case 3, 4:
                    world.store(world.writer.tail)
                    world.writer.saved(through: world.writer.tail.unsaved.last?.serial ?? 0)
                case 5: _ = world.writer.row(new, after: [PastCall("undone")], at: wall)
                case 6, 7:
                    let row = world.writer.row(new, after: [PastCall("row")], at: wall)
                    (world.state, world.calls, world.writer) = (new, world.calls + 1, row.committed)
                    world.store(row.tail)
                default:
                    (world.state, world.calls) = (new, world.calls + 1)
                    world.writer.note([PastCall("call")])
                    world.writer.took(new, at: wall)
                }
            }
            let steps = world.steps
            #expect(steps.last?.after == world.stored.state, "seed \(seed)")
            #expect(steps.flatMap(\.change.calls).map(\.count).reduce(0, +) == world.stored.calls, "seed \(seed)")
            #expect(steps.allSatisfy { !$0.followsGap && $0.after != nil }, "seed \(seed)")
        }
    }

    @Test("while the store is away, calls join the last entry")
    func outage() {
        var world = World()
        for number in 0..<1_200 {
            world.state = world.changed(at: number % 300)
            world.writer.note([PastCall("call", by: CallOrigin("user", name: "\(number)"))])
            world.writer.took(world.state, at: 1 << 60)
        }
        #expect(world.writer.tail.unsaved.count == HistoryLimits.unsaved.records)
        world.store(world.writer.tail)
        #expect(world.steps.last?.change.calls.count == HistoryLimits.namedCalls + 1)
    }

    @Test("a few changes to a large state take a few bytes")
    func differences() throws {
        var random = SeededGenerator(seed: 1)
        var lines = (0..<2_000).map { ["id": "\($0)", "text": "the same words in every single one of these lines"] }
        for _ in 0..<10 {
            let old = try ValueEncoder().ordering.encode(lines)
            lines.remove(at: .random(in: lines.indices, using: &random))
            lines.insert(["id": "new"], at: .random(in: lines.indices, using: &random))
            lines[.random(in: lines.indices, using: &random)]["text"] = "other"
            let new = try ValueEncoder().ordering.encode(lines)
            let difference = ByteDifference.between(old, new)
            #expect(difference.count < 1_000)
            #expect(ByteDifference.apply(difference, to: old) == new)
        }
    }

    @Test("sets and dictionaries come out in one order, and can be decoded")
    func order() throws {
        enum Side: String, Codable, CodingKeyRepresentable { case left, right }
        struct Value: Codable, Equatable {
            var names: Set<String>? = Set((0..<40).map(String.init))
            var byNumber = Dictionary(uniqueKeysWithValues: (0..<40).map { ($0, Set(0..<$0)) })
            var byWeight = Dictionary(uniqueKeysWithValues: (0..<40).map { (Double($0), $0) })
            var bySide: [Side: Int?] = [.left: nil, .right: 1]
        }
        let value = Value()
        let bytes = try ValueEncoder().ordering.encode(value)
        let decoded = try ValueDecoder().decode(Value.self, from: bytes)
        #expect(decoded == value)
        #expect(try ValueEncoder().ordering.encode(decoded) == bytes)
    }

    @Test("a segment that a longer history has gone on with expires by its last entry")
    func lengthened() {
        let times = [100, 170].map { WallTime(0).later(by: .seconds($0)) }
        let summary = SegmentSummary(id: SegmentID("a", start: 1), release: "", keptFor: .seconds(8), byteCount: 1)
        let cuts = times.map { wall in
            var sweep = HistorySweep()
            #expect(sweep.needsLastEntry(of: summary, keptFor: .seconds(80), at: wall))
            return sweep.cuts(at: summary, keptFor: .seconds(80), lastEntry: UInt64(times[0] / 2), at: wall)
        }
        #expect(cuts == [false, true])
    }

    @Test("a canary's segment stays as long as an older one of another member can have entries")
    func shorterCanary() {
        let summary = SegmentSummary(id: SegmentID("a", start: 1), release: "", keptFor: .seconds(8), byteCount: 1)
        let cuts = [89, 91].map { second in
            var sweep = HistorySweep()
            let wall = WallTime(0).later(by: .seconds(second))
            return sweep.cuts(at: summary, keptFor: .seconds(80), lastEntry: 2, at: wall)
        }
        #expect(cuts == [false, true])
    }

    @Test("the sweep cuts each entity's history at its size, but leaves two segments")
    func size() {
        var sweep = HistorySweep()
        func cuts(_ child: ChildID, megabytes: Int) -> [Int] {
            (0..<9).filter { _ in
                let id = SegmentID(child, start: 1)
                let summary = SegmentSummary(id: id, release: "", keptFor: .seconds(60), byteCount: megabytes << 20)
                return sweep.cuts(at: summary, keptFor: nil, at: 2)
            }
        }
        #expect([cuts("a", megabytes: 10), cuts("b", megabytes: 100), cuts("c", megabytes: 1)] == [[6], [2], []])
    }
}
