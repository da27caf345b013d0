// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import ProcessHub

@Suite("Leases")
struct LeasesTests {
    /// The second in which each user leaves, if the reports come in these seconds.
    private func leaves(inheriting users: [String] = [], _ reports: [(Int, PresenceReport)]) -> [String: Int] {
        var (leases, left) = (Leases(inheriting: PresenceList(users: users)), [String: Int]())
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

    @Test("moves in a row do not keep a user who has left, nor lose one who follows", arguments: 2...20)
    func moved(everySeconds: Int) {
        var list = PresenceList(users: ["ada", "bob"])
        var leases = Leases(inheriting: list)
        var left: Int?
        for second in 1...60 {
            _ = leases.secondPassed()
            if second % 4 == 0 { leases.heard(PresenceReport(gateway: 1, following: ["ada"])) }
            list = leases.updating(list)
            #expect(list.users.contains("ada"))
            if !list.users.contains("bob") { left = left ?? second }
            if second % everySeconds == 0 { leases = Leases(inheriting: list) }
        }
        #expect((18...26).contains(left ?? .max))
    }

    @Test("a user who is reported costs no save, and a gateway that falls silent costs one before the leave")
    func saves() {
        var list = PresenceList(users: ["ada"])
        var leases = Leases(inheriting: list)
        var saves: [Int] = []
        for second in 0..<60 {
            if second % 4 == 0, second <= 20 { leases.heard(PresenceReport(gateway: 1, following: ["ada"])) }
            _ = leases.secondPassed()
            if leases.updating(list) != list { saves.append(second + 1) }
            list = leases.updating(list)
        }
        #expect(saves == [28, 38])
    }

    @Test("a list that 1.4 has saved tells who has been silent for a round")
    func earlierNodes() {
        let list = PresenceList(users: ["ada", "bob"], unheard: ["bob"])
        var leases = Leases(inheriting: list)
        #expect(leases.updating(list).silence?.keys.sorted() == ["bob"])
        #expect((1...20).filter { _ in leases.secondPassed() } == [10, 18])
    }

    @Test("a full room keeps its users, and admits no other")
    func full() {
        var leases = Leases(inheriting: PresenceList(users: (0..<PresenceLimits.users).map(String.init)))
        leases.heard(PresenceReport(gateway: 1, following: ["ada", "0"]))
        #expect(leases.users.count == PresenceLimits.users && !leases.users.contains("ada"))
    }
}
