// SPDX-License-Identifier: Apache-2.0

internal import Baselines
internal import Harness
internal import ProcessHub

/// Single-node cost of starting, looking up and listing children.
enum ChildCases {
    private static let many = Crowd(round: 0, count: 100_000)

    /// - Parameters:
    ///   - hub: a running hub with few children.
    ///   - full: a second hub, which this method fills.
    static func cases(_ hub: Hub, full: Hub) async throws -> [Case] {
        let skeleton = Skeleton()
        let drivenByCaller = DrivenByCaller()
        // One child of a hundred is tagged.
        let children = many.children(0..<many.count).enumerated().map { place, child in
            var child = child
            child.tags = place % 100 == 0 ? ["rare"] : []
            if place % 10_000 == 0 { child.tags.insert("ten") }
            if place % 10 == 0 { child.metadata = ["team": place % 10_000 == 0 ? "ten" : .integer(Int64(place))] }
            return child
        }
        _ = try await full.start(children, options: .init(deadline: .seconds(60))).result.get()
        let lookups = Lookups(hub: full, ids: children.map(\.id))
        return [
            Case("skeleton 1") { time in
                skeleton.begin()
                defer { skeleton.end() }
                return try await Callers(1, timesEach: true).run(for: time) { _ in await skeleton.once() }
            },
            Case("skeleton driven by its caller 1") { time in
                try await Callers(1, timesEach: true).run(for: time) { _ in await drivenByCaller.once() }
            },
            Case("start 1") { try await Single.starts(on: hub, for: $0) },
            Case("start 1, 100000 present") { try await Single.starts(on: full, for: $0) },
            Case("lookup 1") { try await lookups.run(1, for: $0) },
            Case("lookup 2") { try await lookups.run(2, for: $0) },
            Case("list 100000") { time in
                try await Callers(1, timesEach: true).run(for: time) { _ in
                    guard full.knownChildren().count >= many.count else { throw WrongAnswer() }
                }
            },
            Case("tag query 1000 of 100000") { time in
                try await Callers(1, timesEach: true).run(for: time) { _ in
                    guard full.knownChildren(tagged: "rare").count == many.count / 100 else { throw WrongAnswer() }
                }
            },
            Case("tag query 10 of 100000") { time in
                try await Callers(1, timesEach: true).run(for: time) { _ in
                    guard full.knownChildren(tagged: "ten").count == 10 else { throw WrongAnswer() }
                }
            },
            Case("metadata query 10 of 100000") { time in
                try await Callers(1, timesEach: true).run(for: time) { _ in
                    guard full.knownChildren(with: ["team": "ten"]).count == 10 else { throw WrongAnswer() }
                }
            },
        ]
    }

    static let goals = [
        Goal("start 1", .p50, .reported, of: "skeleton 1"),
        Goal("start 1, 100000 present", .p50, .reported, of: "skeleton 1"),
        Goal("lookup 1", .rate, .reported),
        Goal("lookup 2", .rate, .reported),
        Goal("list 100000", .p50, .reported),
        Goal("tag query 1000 of 100000", .p50, .reported),
        Goal("metadata query 10 of 100000", .p50, .atMost(3), of: "tag query 10 of 100000"),
    ]
}

/// Looks up children in a cache-unfriendly order.
struct Lookups: Sendable {
    let hub: Hub
    let ids: [ChildID]

    func run(_ threads: Int, for time: Duration) async throws -> Sample {
        // Batches of 100 amortize the harness's overhead.
        var sample = try await Callers(threads).run(for: time) { [hub, ids] caller in
            var place = (caller &* 7_919 &+ Int(truncatingIfNeeded: Clocks.elapsed())) % ids.count
            for _ in 0..<100 {
                place = (place &+ 7_919) % ids.count
                guard hub.knownChild(ids[place])?.host != nil else { throw WrongAnswer() }
            }
        }
        sample[.rate] = (sample[.rate] ?? 0) * 100
        sample[.cpu] = (sample[.cpu] ?? 0) / 100
        return sample
    }
}
