// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubCore
internal import HubWire

/// The times at which the clocks of a time zone match some date components.
///
/// It searches the *local* time, in which every day has 24 hours, and then finds the instant. So a change of the clocks
/// neither repeats nor drops a tick.
struct CalendarRule: Sendable {
    /// A timer stores this.
    private struct Form: Codable {
        var zone: String
        /// In the order of ``CalendarRule/units``.
        var values: [Int?]
    }

    private static let units: [(unit: Calendar.Component, range: ClosedRange<Int>)] = [
        (.year, 1970...2250), (.month, 1...12), (.day, 1...31), (.weekday, 1...7), (.weekdayOrdinal, 1...5),
        (.hour, 0...23), (.minute, 0...59), (.second, 0...59),
    ]
    private static let day: TimeInterval = 86_400

    private let zone: TimeZone
    private var components = DateComponents()

    /// The units below the largest one that is given default to their start, such as minute 0.
    init(_ given: DateComponents, in zone: TimeZone) throws(HubError) {
        self.init(Self.units.map { given.value(for: $0.unit) }, in: zone)
        let others = [
            given.nanosecond, given.quarter, given.weekOfMonth, given.weekOfYear, given.yearForWeekOfYear,
            given.dayOfYear,
        ]
        guard others.allSatisfy({ $0 == nil }), [nil, .gregorian, .iso8601].contains(given.calendar?.identifier),
            Self.units.contains(where: { given.value(for: $0.unit) != nil })
        else {
            throw Self.refusal(
                "it needs a Gregorian year, month, day, weekday, weekdayOrdinal, hour, minute or second, and nothing else"
            )
        }
        for (unit, range) in Self.units where !range.contains(given.value(for: unit) ?? range.lowerBound) {
            throw Self.refusal("its \(unit) must be from \(range.lowerBound) to \(range.upperBound)")
        }
        guard given.timeZone ?? zone == zone else { throw Self.refusal("it names two time zones") }
        let hasDay = (given.day ?? given.weekday ?? given.weekdayOrdinal) != nil
        if !hasDay, given.year != nil { components.month = given.month ?? 1 }
        if !hasDay, components.month != nil { components.day = 1 }
        if hasDay || components.day != nil { components.hour = given.hour ?? 0 }
        if components.hour != nil { components.minute = given.minute ?? 0 }
        components.second = given.second ?? 0
    }

    private init(_ values: [Int?], in zone: TimeZone) {
        self.zone = zone
        for ((unit, _), value) in zip(Self.units, values) { components.setValue(value, for: unit) }
    }

    private static func refusal(_ why: String) -> HubError {
        HubError(.invalidConfiguration, "a timer's date components are invalid: \(why)", outcome: .notExecuted)
    }

    /// What a timer keeps: its first tick, the period that a release without calendars goes on with, and this rule.
    func timing(after wall: WallTime) throws(HubError) -> (first: WallTime, period: Duration?, bytes: [UInt8]) {
        let ticks = Array(sequence(first: wall, next: tick(after:)).dropFirst().prefix(4))
        let form = Form(zone: zone.identifier, values: Self.units.map { components.value(for: $0.unit) })
        guard let first = ticks.first, let bytes = try? ValueEncoder().encode(form) else {
            throw Self.refusal("no time to come matches them")
        }
        // The middle one is not that of a change of the clocks.
        let gaps = zip(ticks.dropFirst(), ticks).map { $0 - $1 }.sorted()
        return (first, gaps.isEmpty ? nil : .nanoseconds(gaps[gaps.count / 2]), bytes)
    }

    /// How many later ticks of a timer that is due have passed too, and the first one of a calendar that has not.
    static func ticks(of timer: KeptTimer, at wall: WallTime) -> (missed: Int, next: WallTime?) {
        if timer.calendar.isEmpty { return (timer.missedTicks(at: wall), nil) }
        guard let form = try? ValueDecoder().decode(Form.self, from: timer.calendar),
            let zone = TimeZone(identifier: form.zone)
        else {
            // This node does not know the zone.
            let missed = timer.missedTicks(at: wall)
            return (missed, timer.period.map { timer.due.later(by: $0 * (missed + 1)) })
        }
        let rule = CalendarRule(form.values, in: zone)
        var (counted, missed) = (timer, 0)
        while missed < Limits.countedTicks {
            let next = rule.tick(after: counted.due)
            guard let next, next <= wall else { return (missed, next) }
            (counted.due, missed) = (next, missed + 1)
        }
        return (missed + counted.missedTicks(at: wall), rule.tick(after: wall))
    }

    func tick(after wall: WallTime) -> WallTime? {
        var calendar = Calendar(identifier: .gregorian)
        calendar.timeZone = .gmt
        let after = TimeInterval(wall / 1_000_000_000)
        // A time that the clocks have skipped may still be to come.
        var local = after + min(offset(at: after), offset(at: after - Self.day))
        while let next = nextMatch(after: local, in: calendar) {
            local = next
            if case let time = instant(of: local), time > after {
                return Duration.seconds(Int64(time)).wholeNanoseconds
            }
        }
        return nil
    }

    /// Walks the days, which costs little and needs no policy for a day that a month lacks.
    private func nextMatch(after local: TimeInterval, in calendar: Calendar) -> TimeInterval? {
        let january = components.year.flatMap { calendar.date(from: DateComponents(year: $0))?.timeIntervalSince1970 }
        let first = max((local / Self.day).rounded(.down) * Self.day, january ?? 0)
        // A date falls on each weekday within 40 years, even the 29th of February.
        for start in stride(from: first, to: first + Self.day * 366 * (january == nil ? 40 : 1), by: Self.day) {
            let date = Date(timeIntervalSince1970: start)
            let isMatch = Self.units.prefix(5).allSatisfy { unit, _ in
                components.value(for: unit).map { $0 == calendar.component(unit, from: date) } ?? true
            }
            guard isMatch else { continue }
            for hour in components.hour.map({ $0...$0 }) ?? 0...23 {
                for minute in components.minute.map({ $0...$0 }) ?? 0...59 {
                    let time = start + TimeInterval(hour * 3_600 + minute * 60 + (components.second ?? 0))
                    if time > local { return time }
                }
            }
        }
        return nil
    }

    /// The first of two instants with this local time. One that the clocks skip is as late as if they had not changed.
    private func instant(of local: TimeInterval) -> TimeInterval {
        let offsets = [offset(at: local - Self.day), offset(at: local + Self.day)]
        return local - (offsets.first { offset(at: local - $0) == $0 } ?? offsets[0])
    }

    private func offset(at time: TimeInterval) -> TimeInterval {
        TimeInterval(zone.secondsFromGMT(for: Date(timeIntervalSince1970: time)))
    }
}
