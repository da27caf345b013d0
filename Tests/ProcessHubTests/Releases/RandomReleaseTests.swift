// SPDX-License-Identifier: Apache-2.0

import HubCore
import HubWire
import TestSupport
import Testing

@testable import ProcessHub

/// Holds the verdicts against the real decoders, with Swift's own coding.
@Suite("Random releases", .computing)
struct RandomReleaseTests {
    enum Use: CaseIterable { case entityState, state, event }

    private let codec = Codec { nil }

    @Test(
        "what is called safe is decoded in both directions, fails no call, and loses no value", arguments: Use.allCases)
    func verdicts(use: Use) throws {
        var counts: [ReleaseVerdict: Int] = [:]
        var confirmed = 0
        for seed in 0..<UInt64(Thorough.extent(20_000, otherwise: 600)) {
            var random = SeededGenerator(seed: seed)
            let (old, new) = RandomTypes.pair(depth: 1 + Int(seed % 3), &random)
            guard old != new else { continue }
            let comparison = SchemaComparison(from: schema(of: old, use), to: schema(of: new, use))
            let forward = try trial(from: old, to: new, use, &random)
            let backward = try trial(from: new, to: old, use, &random)
            var story: Comment { "seed \(seed): \(old) to \(new)\n\(comparison)" }
            switch comparison.verdict {
            case .safe: try #require(forward == .whole && backward == .whole, story)
            case .cannotBeRolledBack: try #require(forward != .refused, story)
            default: break
            }
            if !comparison.differences.isEmpty { counts[comparison.verdict, default: 0] += 1 }
            if comparison.verdict != .safe, forward != .whole || backward != .whole { confirmed += 1 }
        }
        // Calling everything unsafe must not pass.
        let alarms = counts.filter { $0.key != .safe }.values.reduce(0, +)
        #expect([.safe, .cannotBeRolledBack, .breaking].allSatisfy { counts[$0, default: 0] >= 3 }, "\(counts)")
        #expect(confirmed * 10 >= alarms * 8, "\(confirmed) of \(counts)")
    }

    private func schema(of type: any Any.Type, _ use: Use) -> ReleaseSchema {
        var reader = ShapeReader()
        let entry = SchemaEntry(use == .event ? .event : .state, shapes: [reader.shape(of: type)])
        return reader.schema(of: [SchemaDeclaration(use == .state ? .process : .entity, "Kind", [entry])])
    }

    private enum Fate { case whole, changed, failsCall, refused }

    /// The reader takes the writer's values. It saves a state again, which the writer then takes back.
    private func trial<Writer: RandomValue, Reader: RandomValue>(
        from _: Writer.Type, to _: Reader.Type, _ use: Use, _ random: inout SeededGenerator
    ) throws -> Fate {
        var fate = Fate.whole
        let (shape, schema) = ShapeReader.describe(Writer.self)
        for _ in 0..<12 {
            let bytes = try codec.encode(Writer.drawn(&random))
            try #require(schema.mismatch(of: ValueTree(decoding: bytes), with: shape) == nil, "\(Writer.self)")
            guard let saved = try? pass(bytes, through: Reader.self, use) else { return .refused }
            if use == .event { continue }
            let returned = try? codec.decode(Writer.self, from: pass(saved, through: Writer.self, use))
            if try returned != codec.decode(Writer.self, from: bytes) { fate = .changed }
            guard use == .entityState else { continue }
            // A call may make any other state of it.
            let unknown = try codec.decode(bytes, growingTo: Reader.fresh, after: FormerProperties()).unknown
            if (try? codec.match(unknown, with: Reader.drawn(&random), inPlace: false)) == nil { fate = .failsCall }
        }
        return fate
    }

    private func pass<Value: RandomValue>(_ bytes: [UInt8], through _: Value.Type, _ use: Use) throws -> [UInt8] {
        guard use == .entityState else {
            return try codec.encode(codec.decode(Value.self, from: bytes, isWhole: use == .state, version: ""))
        }
        let grown = try codec.decode(bytes, growingTo: Value.fresh, after: FormerProperties())
        return try codec.encode(state: grown.value, keeping: grown.unknown)
    }
}
