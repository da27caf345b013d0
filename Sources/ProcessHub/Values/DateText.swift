// SPDX-License-Identifier: Apache-2.0

package import Foundation

/// The one parser of dates in text. Foundation's would read 30 February as 2 March, and ignore what follows a date.
///
/// It reads ISO 8601 with a zone, and the variants that databases write: a space for the `T` or before the zone, `UTC`,
/// an offset with seconds, and `BC`. The calendar is Foundation's, which is the Julian one before October 1582.
package struct DateText {
    package enum Fault: String, Error {
        case form = "write it year first, such as 2030-01-31T12:00:00Z"
        case noZone = "it needs a time and a zone, such as 2030-01-31T12:00:00Z or 2030-01-31 13:00:00+01"
        case unreal = "there is no such day, time or offset"
        case abbreviation = "an abbreviation may name several zones; write an offset, such as 2030-01-31 13:00:00+01"
        case clockChange = "the zone's clocks skip or repeat this time; write its offset, such as +01"
        case infinite = "a Date cannot be infinite; write a day, or null for an optional"
    }

    /// A zone's seconds east of Greenwich, at a time in seconds since 1970.
    package typealias Zone = @Sendable (Int64) -> Int64

    private var rest: Substring.UTF8View
    private let zone: Zone?

    /// - Parameter zone: that of a day or a time which has none. A day stands for its first moment.
    package static func date(_ text: String, in zone: Zone? = nil) throws(Fault) -> Date {
        guard !text.hasSuffix("infinity") else { throw .infinite }
        var parser = DateText(rest: text[...].utf8, zone: zone)
        return try parser.date()
    }

    package static func date(in value: any SingleValueDecodingContainer) throws -> Date {
        do { return try date((try? value.decode(String.self)) ?? "") } catch {
            let why = error == .form ? "expected a date such as 2030-01-31T12:00:00.250Z" : error.rawValue
            throw DecodingError.dataCorruptedError(in: value, debugDescription: why)
        }
    }

    private mutating func date() throws(Fault) -> Date {
        var year = (take("-") ? -1 : 1) * (try number(digits: 4...6))
        let month = try number(after: "-", digits: 1...2)
        let day = try number(after: "-", digits: 1...2)
        if rest.isEmpty {
            guard let midnight = Self.midnight(year, month, day) else { throw .unreal }
            return try moment(showing: midnight, isDay: true)
        }
        guard take("T", "t", " ") else { throw .form }
        let hour = try number(digits: 1...2)
        let minute = try number(after: ":")
        let hasSeconds = take(":")
        let second = hasSeconds ? try number() : 0
        let fraction = hasSeconds && take(".", ",") ? Double("0.\(try digits(1...Int.max))") ?? 0 : 0
        let offset = rest.isEmpty ? nil : try offset()
        if year > 0, take(" BC") { year = 1 - year }
        guard rest.isEmpty else { throw .form }
        guard hour < 24, minute < 60, second < 60, let midnight = Self.midnight(year, month, day) else { throw .unreal }
        let shown = midnight + Double(3_600 * hour + 60 * minute + second)
        guard let offset else { return try moment(showing: shown, isDay: false) + fraction }
        return shown - Double(offset) + fraction
    }

    /// The moment at which the zone's clocks show what those of Greenwich show at `shown`.
    private func moment(showing shown: Date, isDay: Bool) throws(Fault) -> Date {
        guard let zone else { throw .noZone }
        let seconds = Int64(shown.timeIntervalSince1970)
        let offsets = [zone(seconds - 86_400), zone(seconds + 86_400)]
        let fitting = offsets.filter { zone(seconds - $0) == $0 }
        guard isDay || Set(fitting).count == 1 else { throw .clockChange }
        return shown - Double(fitting.first ?? offsets[0])
    }

    /// The zone's seconds east of Greenwich.
    private mutating func offset() throws(Fault) -> Int {
        _ = take(" ")
        guard !rest.isEmpty else { throw .noZone }
        if take("Z", "z") { return 0 }
        let isNamed = take("UTC", "GMT")
        let sign = take("+") ? 1 : take("-") ? -1 : 0
        guard sign != 0 else {
            // An abbreviation such as CST or IST names several zones.
            if isNamed { return 0 } else { throw rest.allSatisfy { (65...90).contains($0) } ? .abbreviation : .form }
        }
        let first = try digits(1...4)
        guard first.count != 3, let number = Int(first) else { throw .form }
        let hours = first.count == 4 ? number / 100 : number
        let minutes = first.count == 4 ? number % 100 : take(":") ? try self.number() : 0
        let seconds = first.count < 4 && take(":") ? try self.number() : 0
        guard hours <= 18, minutes < 60, seconds < 60 else { throw .unreal }
        return sign * (3_600 * hours + 60 * minutes + seconds)
    }

    /// - Returns: `nil` for a day that Foundation would move, because it does not exist.
    private static func midnight(_ year: Int, _ month: Int, _ day: Int) -> Date? {
        guard let date = calendar.date(from: DateComponents(year: year, month: month, day: day)) else { return nil }
        let found = calendar.dateComponents([.era, .year, .month, .day], from: date)
        return (found.year, found.month, found.day) == (found.era == 0 ? 1 - year : year, month, day) ? date : nil
    }

    private static let calendar = {
        var calendar = Calendar(identifier: .gregorian)
        calendar.timeZone = .gmt
        return calendar
    }()

    /// Consumes the first of the words that comes next, and returns whether there was one.
    private mutating func take(_ words: String...) -> Bool {
        guard let word = words.first(where: { rest.starts(with: $0.utf8) }) else { return false }
        rest = rest.dropFirst(word.utf8.count)
        return true
    }

    private mutating func digits(_ count: ClosedRange<Int>) throws(Fault) -> String {
        let digits = rest.prefix { (0x30...0x39).contains($0) }
        guard count.contains(digits.count) else { throw .form }
        rest = rest.dropFirst(digits.count)
        return String(decoding: digits, as: UTF8.self)
    }

    private mutating func number(after mark: String = "", digits count: ClosedRange<Int> = 2...2) throws(Fault) -> Int {
        guard take(mark), let number = Int(try digits(count)) else { throw .form }
        return number
    }
}
