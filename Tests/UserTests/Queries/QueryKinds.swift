// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import ProcessHub

/// A state with a field of each sort, and awkward values for them.
struct Sample: Codable, Sendable {
    enum Phase: String, Codable, CaseIterable { case open, paid, sent }

    enum Priority: String, Codable, Comparable {
        case low, normal, high, urgent

        static let all: [Priority] = [.low, .normal, .high, .urgent]
        static func < (one: Self, other: Self) -> Bool { all.prefix { $0 != other }.contains(one) }
    }

    /// Its case does not matter.
    struct Mail: RawRepresentable, Codable, Hashable, Comparable {
        let rawValue: String

        static func == (one: Self, other: Self) -> Bool { one.rawValue.lowercased() == other.rawValue.lowercased() }
        static func < (one: Self, other: Self) -> Bool { one.rawValue.lowercased() < other.rawValue.lowercased() }
        func hash(into hasher: inout Hasher) { hasher.combine(rawValue.lowercased()) }
    }

    /// Its sign does not matter, and it is not `Hashable`.
    struct Swing: RawRepresentable, Codable, Comparable {
        let rawValue: Decimal

        static func == (one: Self, other: Self) -> Bool { abs(one.rawValue) == abs(other.rawValue) }
        static func < (one: Self, other: Self) -> Bool { abs(one.rawValue) < abs(other.rawValue) }
    }

    var user = ""
    var total = 0
    var ratio = 0.0
    var phase = Phase.open
    var isRush = false
    var due = Date(timeIntervalSinceReferenceDate: 0)
    var coupon: String?
    var tags: Set<String> = []
    var serial: UInt64 = 0
    var price: Decimal = 0
    var sent: Date?
    var token: UUID?
    var priority = Priority.low
    var former: Priority?
    var mail = Mail(rawValue: "")
    var swing = Swing(rawValue: 0)
    var writes = 0

    var tagCount: Int { tags.count }
    var swings: [Swing] { [swing, Swing(rawValue: Decimal(tags.count))] }

    static let marks = ["", "\0", "\u{1}", "a\0b", "!", "#", "~", "\u{7F}", "\\", "'; drop table x; --", "\"", "%"]
    static let words = [
        "ada", "ada ", "ad", "Ada", "e", "f", "ß", "İ", "ёж", "שָׁלוֹם", "東", "東京", "น้ำ", "\u{FF5E}", "🦀", "👩‍👧",
    ]
    /// Swift takes each for equal to its neighbour.
    static let equivalents = [
        "\u{E9}", "e\u{301}", "Vi\u{1EC7}t", "Vie\u{302}\u{323}t", "\u{D55C}", "\u{1112}\u{1161}\u{11AB}", "\u{304C}",
        "\u{304B}\u{3099}", "\u{95B}", "\u{91C}\u{93C}", "\u{628}\u{651}\u{64E}", "\u{628}\u{64E}\u{651}", "K",
        "\u{212A}",
    ]
    static let longTexts =
        ["", "e", "e\u{301}", "\u{E9}", "eb", "ea"].map { String(repeating: "x", count: 255) + $0 }
        + ["b", "a", ""].map { String(repeating: "語", count: 86) + $0 + String(repeating: "~", count: 20) }
    static let texts = marks + words + equivalents + longTexts
    static let tags = Array(marks.suffix(3)) + equivalents.prefix(4) + longTexts.suffix(2)
    static let coupons: [String] = ["", "ada"] + equivalents.prefix(2) + longTexts.prefix(6)
    static let totals = [.min, -1, 0, 1, 2, 255, 256, 1 << 53 + 1, .max]
    static let ratios: [Double] = [-.infinity, -1.5, -0.0, 0, .leastNonzeroMagnitude, 0.1, 1e300, .infinity, .nan]
    static let dates = [.distantPast] + [0.1, -0.0, 0, .infinity].map(Date.init(timeIntervalSinceReferenceDate:))
    static let prices: [Decimal] = [
        "-1e30", "-10", "-1.55", "-1.5", "-0.001", "0", "1e-30", "0.1", "0.10000000000000000000001", "1.5", "1.50",
        "9.99",
        "10", "100", "1e30",
    ].compactMap { Decimal(string: $0) }
    static let tokens = ["0", "9", "A"].compactMap { UUID(uuidString: $0 + "0000000-0000-0000-0000-000000000000") }
    static let mails = ["ada", "Ada", "ADA", "bob", "Zoe", "\u{E9}", "E\u{301}"].map(Mail.init(rawValue:))
    static let swings = prices.map(Swing.init(rawValue:))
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
    fileprivate var orNil: [Element?] { [nil] + map(Optional.some) }

    func any(_ chance: inout some RandomNumberGenerator) -> Element {
        self[.random(in: startIndex..<endIndex, using: &chance)]
    }
}

extension Sample {
    init(by chance: inout some RandomNumberGenerator) {
        self.init()
        user = Self.texts.any(&chance)
        total = Self.totals.any(&chance)
        ratio = Self.ratios.any(&chance)
        phase = Phase.allCases.any(&chance)
        isRush = .random(using: &chance)
        due = Self.dates.any(&chance)
        coupon = Self.coupons.orNil.any(&chance)
        serial = Self.serials.any(&chance)
        price = (Self.prices + [.nan]).any(&chance)
        sent = Self.dates.orNil.any(&chance)
        token = Self.tokens.orNil.any(&chance)
        priority = Priority.all.any(&chance)
        former = Priority.all.orNil.any(&chance)
        mail = Self.mails.any(&chance)
        swing = Self.swings.any(&chance)
        writes = .random(in: 1 ... .max, using: &chance)
        for _ in 0..<Int.random(in: 0...4, using: &chance) { tags.insert(Self.tags.any(&chance)) }
    }
}

distributed actor Sampled: Entity {
    struct Undone: Error, Codable {}

    static var fields: [Field<Sample>] {
        [
            Field("user", \.user), Field("total", \.total), Field("ratio", \.ratio),
            Field("rush", \.isRush, sortedBy: "mail"),
            Field("phase", \.phase, sortedBy: "total"), Field("due", \.due),
            Field("coupon", \.coupon, sortedBy: "user"),
            Field("tags", \.tags, sortedBy: "ratio"), Field("serial", \.serial), Field("it's \"$1\" \\", \.tagCount),
            Field("price", \.price), Field("sent", \.sent), Field("token", \.token, sortedBy: "priority"),
            Field("priority", \.priority, sortedBy: "sent"), Field("former", \.former),
            Field("mail", \.mail, sortedBy: "price"), Field("swing", \.swing), Field("swings", \.swings),
        ]
    }
    static var indexes: [FieldIndex] {
        [
            FieldIndex("user", "tags"), FieldIndex("rush", "phase", sortedBy: "due"),
            FieldIndex("user", sortedBy: "total"),
            FieldIndex("tags", "mail", sortedBy: "priority"), FieldIndex("swings", sortedBy: "user"),
            FieldIndex("priority", "ratio"), FieldIndex("user", "coupon", sortedBy: "mail"),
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
        switch Int.random(in: 0..<16, using: &chance) {
        case 0: sort(\.user, &chance, <)
        case 1: sort(\.total, &chance, <)
        case 2: sort(\.ratio, &chance) { $0 < $1 || ($0.isNaN && !$1.isNaN) }
        case 3: sort(\.due, &chance, <)
        case 4: sort(\.phase, &chance) { $0.rawValue < $1.rawValue }
        case 5: sort(\.price, &chance, <)
        case 6: sort(\.priority, &chance, <)
        case 7: sort(\.mail, &chance, <)
        case 8: sort(\.swing, &chance, <)
        case 9: sort(\.sent, &chance, Self.nilFirst)
        case 10: sort(\.coupon, &chance, Self.nilFirst)
        case 11: sort(\.former, &chance, Self.nilFirst)
        case 12: sort(\.token, &chance, Self.nilFirst)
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

    private static func nilFirst<Value: Comparable>(_ one: Value?, _ other: Value?) -> Bool {
        guard let one, let other else { return other != nil }
        return one < other
    }

    private mutating func addCondition(_ chance: inout some RandomNumberGenerator) {
        switch Int.random(in: 0..<19, using: &chance) {
        case 0, 1: compare(\.user, Sample.texts, &chance)
        case 2: compare(\.total, Sample.totals, &chance)
        case 3: compare(\.ratio, Sample.ratios, &chance)
        case 4: compare(\.due, Sample.dates, &chance)
        case 5: compare(\.serial, Sample.serials, &chance)
        case 6: compare(\.tagCount, [0, 2], &chance)
        case 7: equate(\.phase, Sample.Phase.allCases, &chance)
        case 8: compare(optional: \.coupon, Sample.coupons, &chance)
        case 9: equate(\.isRush, [false, true], &chance)
        case 10: compare(\.price, Sample.prices + [.nan], &chance)
        case 11: compare(\.priority, Sample.Priority.all, &chance)
        case 12: compare(\.mail, Sample.mails, &chance)
        case 13: compare(\.swing, Sample.swings, &chance)
        case 14: compare(optional: \.sent, Sample.dates, &chance)
        case 15: compare(optional: \.token, Sample.tokens, &chance)
        case 16: compare(optional: \.former, Sample.Priority.all, &chance)
        case 17:
            let swing = Sample.swings.any(&chance)
            query = query.where(\.swings, contains: swing)
            text += " swings ~ \(swing)"
            tests.append { $0.swings.contains(swing) }
        default:
            let tag = Sample.tags.any(&chance)
            (query, text) = (query.where(\.tags, contains: tag), "\(text) tags ~ \(tag)")
            tests.append { $0.tags.contains(tag) }
        }
    }

    private mutating func equate<Value: Equatable>(
        _ path: KeyPath<Sample, Value>, _ values: [Value], _ chance: inout some RandomNumberGenerator
    ) {
        if Bool.random(using: &chance) { return list(path, values, &chance) }
        let (value, isEqual) = (values.any(&chance), [true, true, false].any(&chance))
        (query, text) = (query.where(isEqual ? path == value : path != value), "\(text) \(path) \(isEqual) \(value)")
        tests.append { ($0[keyPath: path] == value) == isEqual }
    }

    /// Adds a condition with `in`. Its list may be empty, and may repeat values.
    private mutating func list<Value: Equatable>(
        _ path: KeyPath<Sample, Value>, _ values: [Value], _ chance: inout some RandomNumberGenerator
    ) {
        let listed = (0..<[0, 1, 2, 2, 3, 5, 9, 40].any(&chance)).map { _ in values.any(&chance) }
        query = query.where(path, in: listed)
        text += " \(path) in \(listed)"
        tests.append { listed.contains($0[keyPath: path]) }
    }

    private mutating func compare<Value: Comparable>(
        _ path: KeyPath<Sample, Value>, _ values: [Value], _ chance: inout some RandomNumberGenerator
    ) {
        let value = values.any(&chance)
        let ranges: [QueryCondition<Sample>] = [path < value, path <= value, path > value, path >= value]
        let sign = Int.random(in: 0..<7, using: &chance)
        guard sign < ranges.count else { return equate(path, values, &chance) }
        query = query.where(ranges[sign])
        text += " \(path) sign \(sign) \(value)"
        tests.append { Self.holds($0[keyPath: path], sign, value) }
    }

    private mutating func compare<Value: Comparable>(
        optional path: KeyPath<Sample, Value?>, _ values: [Value], _ chance: inout some RandomNumberGenerator
    ) {
        let value = values.any(&chance)
        let ranges: [QueryCondition<Sample>] = [path < value, path <= value, path > value, path >= value]
        let sign = Int.random(in: 0..<7, using: &chance)
        guard sign < ranges.count else { return equate(path, values.orNil, &chance) }
        query = query.where(ranges[sign])
        text += " \(path) sign \(sign) \(value)"
        tests.append { $0[keyPath: path].map { Self.holds($0, sign, value) } ?? false }
    }

    private static func holds<Value: Comparable>(_ one: Value, _ sign: Int, _ other: Value) -> Bool {
        [one < other, one <= other, one > other, one >= other][sign]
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
