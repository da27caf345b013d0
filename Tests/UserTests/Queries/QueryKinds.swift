// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import ProcessHub

/// A state with a field of each sort, and awkward values for them.
struct Sample: Codable, Equatable, Sendable {
    enum Phase: String, Codable, CaseIterable { case open, paid, sent }

    var user = ""
    var total = 0
    var ratio = 0.0
    var phase = Phase.open
    var isRush = false
    var due = Date(timeIntervalSinceReferenceDate: 0)
    var coupon: String?
    var tags: Set<String> = []
    var serial: UInt64 = 0
    var writes = 0

    var tagCount: Int { tags.count }

    static let texts = [
        "", "ada", "ada ", "ad", "Ada", "\u{E9}", "e\u{301}", "\0", "\u{1}", "a\0b", "!", "#", "~", "\u{7F}", "🦀", "\\",
        "'; drop table process_hub_records; --", "\"", "%", String(repeating: "x", count: 250),
    ]
    static let totals = [.min, -1, 0, 1, 2, 255, 256, 1 << 53 + 1, .max]
    static let ratios: [Double] = [-1e300, -1.5, -0.0, 0, .leastNonzeroMagnitude, 0.1, 1, 1e300]
    static let dates = [.distantPast, Date(timeIntervalSinceReferenceDate: 0.1), Date(timeIntervalSince1970: 0)]
    static let serials: [UInt64] = [0, 7, 1 << 63, .max]
}

/// The same throws in each run.
struct Dice: RandomNumberGenerator {
    var state: UInt64

    mutating func next() -> UInt64 {
        state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
        return state ^ state >> 32
    }
}

extension RandomAccessCollection where Index == Int {
    func any(_ chance: inout some RandomNumberGenerator) -> Element {
        self[.random(in: startIndex..<endIndex, using: &chance)]
    }
}

extension Sample {
    init(by chance: inout some RandomNumberGenerator) {
        self.init(
            user: (Self.texts + [String(repeating: "x", count: 4_000)]).any(&chance), total: Self.totals.any(&chance),
            ratio: Self.ratios.any(&chance), phase: Phase.allCases.any(&chance), isRush: .random(using: &chance),
            due: Self.dates.any(&chance), coupon: [nil, "", "ada"].any(&chance), serial: Self.serials.any(&chance),
            writes: 1)
        for _ in 0..<Int.random(in: 0...4, using: &chance) { tags.insert(Self.texts.suffix(8).any(&chance)) }
    }
}

distributed actor Sampled: Entity {
    struct Undone: Error, Codable {}

    static var fields: [Field<Sample>] {
        [
            Field("user", \.user), Field("total", \.total), Field("ratio", \.ratio), Field("rush", \.isRush),
            Field("phase", \.phase, sortedBy: "total"), Field("due", \.due),
            Field("coupon", \.coupon, sortedBy: "user"),
            Field("tags", \.tags, sortedBy: "ratio"), Field("serial", \.serial), Field("it's \"$1\" \\", \.tagCount),
        ]
    }
    var state = Sample()

    distributed func put(_ sample: Sample, failing: Bool = false) throws {
        state = sample
        if failing { throw Undone() }
    }

    distributed func read() -> Sample { state }
    distributed func leave() { context.stop() }
}

/// A query, and the same in plain Swift.
struct RandomQuery {
    typealias Row = (key: String, value: Sample)

    var query: Query<Sampled>
    var text = ""
    private var tests: [(Sample) -> Bool] = []
    private var order: (Sample, Sample) -> Bool = { _, _ in false }
    private var isDescending = false

    init(in hub: Hub, by chance: inout some RandomNumberGenerator) {
        query = hub.query(Sampled.self)
        for _ in 0..<[0, 1, 1, 1, 2, 2, 3].any(&chance) { addCondition(&chance) }
        switch Int.random(in: 0..<9, using: &chance) {
        case 0: sort(\.user, &chance, Self.precedes)
        case 1, 2: sort(\.total, &chance, <)
        case 3: sort(\.ratio, &chance, <)
        case 4: sort(\.due, &chance, <)
        case 5: sort(\.phase, &chance) { $0.rawValue < $1.rawValue }
        default: break
        }
        query = query.limit([2, 7, 1_000].any(&chance))
    }

    func expected(among all: [String: Sample]) -> [Row] {
        let rows = all.filter { row in tests.allSatisfy { $0(row.value) } }.sorted { one, other in
            order(one.value, other.value) || (!order(other.value, one.value) && Self.precedes(one.key, other.key))
        }
        return isDescending ? rows.reversed() : rows
    }

    private static func precedes(_ one: String, _ other: String) -> Bool {
        one.utf8.lexicographicallyPrecedes(other.utf8)
    }

    private mutating func addCondition(_ chance: inout some RandomNumberGenerator) {
        switch Int.random(in: 0..<11, using: &chance) {
        case 0: compare(\.user, Sample.texts, &chance, Self.precedes)
        case 1, 2: compare(\.total, Sample.totals, &chance, <)
        case 3: compare(\.ratio, Sample.ratios, &chance, <)
        case 4: compare(\.due, Sample.dates, &chance, <)
        case 5: compare(\.serial, Sample.serials, &chance, <)
        case 6: compare(\.tagCount, [0, 2], &chance, <)
        case 7: equate(\.phase, Sample.Phase.allCases, &chance)
        case 8: equate(\.coupon, [nil, "", "ada"], &chance)
        case 9: equate(\.isRush, [false, true], &chance)
        default:
            let tag = Sample.texts.suffix(8).any(&chance)
            (query, text) = (query.where(\.tags, contains: tag), "\(text) tags ~ \(tag)")
            tests.append { $0.tags.contains(tag) }
        }
    }

    private mutating func equate<Value: Equatable>(
        _ path: KeyPath<Sample, Value>, _ values: [Value], _ chance: inout some RandomNumberGenerator
    ) {
        let (value, isEqual) = (values.any(&chance), [true, true, false].any(&chance))
        (query, text) = (query.where(isEqual ? path == value : path != value), "\(text) \(path) \(isEqual) \(value)")
        tests.append { ($0[keyPath: path] == value) == isEqual }
    }

    private mutating func compare<Value: Comparable>(
        _ path: KeyPath<Sample, Value>, _ values: [Value], _ chance: inout some RandomNumberGenerator,
        _ less: @escaping (Value, Value) -> Bool
    ) {
        let value = values.any(&chance)
        let choices: [(QueryCondition<Sample>, Set<Int>)] = [
            (path == value, [0]), (path != value, [-1, 1]), (path < value, [-1]), (path <= value, [-1, 0]),
            (path > value, [1]), (path >= value, [0, 1]),
        ]
        let (condition, signs) = choices.any(&chance)
        (query, text) = (query.where(condition), "\(text) \(path) \(signs) \(value)")
        tests.append { signs.contains(less($0[keyPath: path], value) ? -1 : less(value, $0[keyPath: path]) ? 1 : 0) }
    }

    private mutating func sort<Value>(
        _ path: KeyPath<Sample, Value>, _ chance: inout some RandomNumberGenerator,
        _ less: @escaping (Value, Value) -> Bool
    ) {
        isDescending = .random(using: &chance)
        query = query.sorted(by: path, isDescending ? .descending : .ascending)
        text += " by \(path) \(isDescending)"
        order = { less($0[keyPath: path], $1[keyPath: path]) }
    }
}
