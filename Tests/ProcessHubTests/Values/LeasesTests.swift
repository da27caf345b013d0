// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import ProcessHub

@Suite("Leases")
struct LeasesTests {
    /// The second in which each user leaves, if the reports come in these seconds.
    private func leaves(inheriting users: [String] = [], _ reports: [(Int, PresenceReport)]) -> [String: Int] {
        var (leases, left) = (Leases(inheriting: users), [String: Int]())
        for second in 0..<60 {
            for (time, report) in reports where time == second { leases.heard(report) }
            let before = leases.users
            #expect(leases.secondPassed() == (before != leases.users))
            for user in before.subtracting(leases.users) { left[user] = left[user] ?? second + 1 }
        }
        return left
    }

    @Test("a closed stream ends a lease soon, and a silent gateway later")
    func ends() {
        let reports = [
            (0, PresenceReport(gateway: 1, following: ["ada", "bob"])),
            (2, PresenceReport(gateway: 1, following: ["ada"], closed: ["bob", "stranger"])),
        ]
        #expect(leaves(reports) == ["bob": 7, "ada": 20])
    }

    @Test("a user stays who comes back in time, or follows through another gateway", arguments: [1, 2] as [UInt64])
    func stays(gateway: UInt64) {
        let reports = [
            (0, PresenceReport(gateway: 1, following: ["ada"])), (1, PresenceReport(gateway: 1, closed: ["ada"])),
            (5, PresenceReport(gateway: gateway, following: ["ada"], closed: ["ada"])),
        ]
        #expect(leaves(reports) == ["ada": 23])
    }

    @Test("a new instance waits for the gateways of its saved users")
    func inherited() {
        let reports = [(1, PresenceReport(gateway: 1, following: ["ada"], closed: ["bob"]))]
        #expect(leaves(inheriting: ["ada", "bob", "eve"], reports) == ["bob": 9, "eve": 18, "ada": 19])
    }

    @Test("a move does not give a whole lease again to a user who has been silent for a round")
    func moved() {
        var first = Leases(inheriting: ["ada", "bob"])
        for _ in 0..<8 { _ = first.secondPassed() }
        first.heard(PresenceReport(gateway: 1, following: ["ada"]))
        #expect(first.unheard == ["bob"])
        var second = Leases(inheriting: ["ada", "bob"], unheard: ["bob"])
        let ends = (1...20).filter { _ in second.secondPassed() }
        #expect(ends == [10, 18])
    }

    @Test("a full room keeps its users, and admits no other")
    func full() {
        var leases = Leases(inheriting: (0..<PresenceLimits.users).map(String.init))
        leases.heard(PresenceReport(gateway: 1, following: ["ada", "0"]))
        #expect(leases.users.count == PresenceLimits.users && !leases.users.contains("ada"))
    }
}
