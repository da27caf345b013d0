// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubCore
import Testing

@testable import ProcessHub

@Suite("CalendarRule")
struct CalendarRuleTests {
    private func wall(_ time: String) throws -> WallTime {
        Int64(try Date(time, strategy: .iso8601).timeIntervalSince1970) * 1_000_000_000
    }

    @Test(
        "the ticks of an outage are counted, also across a change of the clocks and beyond those counted one by one",
        arguments: [
            ("2040-10-27T07:00:00Z", 0, "2040-10-28T08:00:00Z"), ("2040-10-30T07:30:00Z", 2, "2040-10-30T08:00:00Z"),
            ("2043-10-27T12:00:00Z", 1_095, "2043-10-28T08:00:00Z"),
        ])
    func outage(until: String, missed: Int, next: String) throws {
        let rule = try CalendarRule(DateComponents(hour: 9), in: try #require(TimeZone(identifier: "Europe/Berlin")))
        let (first, period, bytes) = try rule.timing(after: try wall("2040-10-26T12:00:00Z"))
        var timer = KeptTimer("t", KeptCall("m()", []), at: first, every: period)
        timer.calendar = bytes
        let ticks = CalendarRule.ticks(of: timer, at: try wall(until))
        #expect(period == .seconds(86_400))
        #expect(try ticks.missed == missed && ticks.next == wall(next))
    }
}
