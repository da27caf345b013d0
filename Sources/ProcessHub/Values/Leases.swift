// SPDX-License-Identifier: Apache-2.0

// Presence: which users currently follow an entity.
//
// 1. Each gateway's `Attendance` sends a `PresenceReport` to the entity, at each change and every few seconds.
// 2. `Leases` decides in memory who is present. `PresenceCalls.swift` counts the seconds, and saves the result as a
//    `PresenceList` together with the entity's state.
// 3. After a crash or a move, the new instance gives each saved user the rest of a lease, until the gateways report.

package enum PresenceLimits {
    /// How often a gateway repeats its report.
    package static let beat = Duration.seconds(4)
    static let reportTime = Duration.seconds(5)
    /// The most users who can be present at one entity.
    package static let users = 5_000
    /// How long a lease lasts after a gateway's last report. It covers a failover of the entity or a gateway's restart.
    static let silentSeconds = 18
    /// How long a lease lasts after the user's last stream closes. It covers a reconnection or a page reload.
    static let closedSeconds = 5
    /// A *round*: the time within which every gateway that has a user will have reported.
    static let roundSeconds = 8
    /// How often a new instance saves for how long it has waited for its users to be reported.
    static let countSeconds = 2
}

/// One gateway's report to an entity of the users who follow it there.
package struct PresenceReport: Codable, Sendable {
    /// The name of the reporting method, which no kind's own method can have, and of the timer that stores the
    /// ``PresenceList``.
    static let name = "(presence)"

    package var gateway: UInt64
    package var following: [String]
    /// The users whose last stream has closed since the previous report.
    package var closed: [String]
    /// The users who leave at once, as those of a test do.
    package var gone: [String]?

    package init(gateway: UInt64, following: [String] = [], closed: [String] = []) {
        self.gateway = gateway
        self.following = following
        self.closed = closed
    }
}

/// The saved list of the users that the entity knows as present. It names no gateways, so a reconnection does not
/// change it.
struct PresenceList: Codable, Equatable, Sendable {
    /// Sorted.
    var users: [String] = []
    /// When the first of them came, in nanoseconds since 1970.
    var since: Int64 = 0
    /// For the users whom no gateway has reported lately, the seconds of their leases that have passed. Without this,
    /// each move would give those users a full lease again.
    var silence: [String: Int]?
    /// Those of them who have been silent for a round, as 1.4 and earlier have saved it instead.
    var unheard: [String]?
}

/// Decides who is present at an entity: whoever has a lease from some gateway. Leases are never saved.
struct Leases: Sendable {
    /// For each user and gateway, the second in which the lease ends. A `nil` gateway marks a lease that was inherited
    /// from the previous instance.
    private var ends: [String: [UInt64?: Int]] = [:]
    private var now = 0
    /// The second in which a gateway has last named each user.
    private var named: [String: Int] = [:]

    /// Starts with a lease for each saved user. A new instance does not know their gateways, which need time to report.
    init(inheriting list: PresenceList) {
        let unheard = Set(list.unheard ?? [])
        for user in list.users {
            let last = -(list.silence?[user] ?? (unheard.contains(user) ? PresenceLimits.roundSeconds : 0))
            named[user] = last
            ends[user] = [nil: last + PresenceLimits.silentSeconds]
        }
    }

    /// What to save as ``PresenceList/silence``. Each change of it costs a save, so it is coarse. A user whom a gateway
    /// has named counts as silent for one round at most. An inherited lease is counted in small steps, because one move
    /// often follows another.
    var silence: [String: Int]? {
        var silence: [String: Int] = [:]
        for (user, last) in named {
            let seconds = now - last
            if ends[user]?.keys.allSatisfy({ $0 == nil }) == true, seconds >= PresenceLimits.countSeconds {
                silence[user] = seconds - seconds % PresenceLimits.countSeconds
            } else if seconds >= PresenceLimits.roundSeconds {
                silence[user] = PresenceLimits.roundSeconds
            }
        }
        return silence.isEmpty ? nil : silence
    }

    /// Returns `list` with the users who hold a lease now, and their silence.
    func updating(_ list: PresenceList) -> PresenceList {
        var list = list
        if case let users = users, users != Set(list.users) { list.users = users.sorted() }
        list.silence = silence
        list.unheard = nil
        return list
    }

    var users: Set<String> { Set(ends.keys) }
    var isEmpty: Bool { ends.isEmpty }

    /// Applies a gateway's report: ends the leases of users who are gone, shortens those of users whose streams have
    /// closed, and renews the others.
    mutating func heard(_ report: PresenceReport) {
        for user in report.gone ?? [] {
            ends[user] = ends[user]?.filter { $0.key != nil && $0.key != report.gateway }
            guard ends[user]?.isEmpty == true else { continue }
            ends[user] = nil
            named[user] = nil
        }
        for user in report.closed where ends[user] != nil {
            grant(user, PresenceLimits.closedSeconds, by: report.gateway)
        }
        for user in report.following where ends[user] != nil || ends.count < PresenceLimits.users {
            grant(user, PresenceLimits.silentSeconds, by: report.gateway)
        }
    }

    /// Sets a user's lease from one gateway. An inherited lease then lasts at most one more round.
    private mutating func grant(_ user: String, _ seconds: Int, by gateway: UInt64) {
        ends[user, default: [:]][gateway] = now + seconds
        named[user] = now
        if let inherited = ends[user]?[nil] { ends[user]?[nil] = min(inherited, now + PresenceLimits.roundSeconds) }
    }

    /// Advances the time by a second, and expires leases.
    ///
    /// - Returns: whether some user is no longer present.
    mutating func secondPassed() -> Bool {
        now += 1
        let count = ends.count
        for (user, leases) in ends where leases.values.contains(where: { $0 <= now }) {
            let rest = leases.filter { $0.value > now }
            ends[user] = rest.isEmpty ? nil : rest
            if rest.isEmpty { named[user] = nil }
        }
        return ends.count < count
    }
}
