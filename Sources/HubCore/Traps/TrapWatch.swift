// SPDX-License-Identifier: Apache-2.0

/// What one node knows about a hub's traps (Swift runtime failures in a process's code): the shared ``TrapLedger``, the
/// back-offs by its own clock, and the releases of the members. A quarantine applies only to the release that trapped.
struct TrapWatch: Equatable, Sendable {
    /// The release (the build of the application) that one life of a node runs.
    struct Running: Equatable, Sendable {
        var release: Release
        var incarnation: Incarnation
    }

    private struct Pause: Equatable, Sendable {
        var last: Trap
        var length: Duration
        var end: Instant
    }

    var ledger = TrapLedger()
    private(set) var penalties = Penalties()
    private var quarantines: [Release: Penalties] = [:]
    /// What avoids each release while a member runs another. A kind does so after the default number of traps, whatever
    /// its threshold, because all nodes must agree on the owners, also those of 1.6.
    private var avoiding: [Release: Penalties] = [:]
    /// The last trap of each kind that is quarantined or avoids a release, and when that ends.
    private var pauses: [Pause] = []
    /// The quarantines of the members, as last reported.
    var reported: [NodeName: Penalties] = [:]
    /// When the back-off after each recent trap ends.
    private var backoffs: [Stamp: Instant] = [:]
    /// The release of each member. Members tell theirs only once there is a trap.
    var releases: [NodeName: Running] = [:]
    /// Since when children that trapped have been seen to run here.
    var runningSince: [ChildID: Instant] = [:]
    /// When to send the ledger to a random member.
    var nextRound: Instant?

    var isEmpty: Bool { ledger.traps.isEmpty }
    var hasQuarantines: Bool { !avoiding.isEmpty }
    var quarantinesOfMembers: [NodeName: Penalties] { releases.compactMapValues { quarantines[$0.release] } }

    var nextTick: Instant? {
        var next = nextRound
        if !backoffs.isEmpty { Instant.lower(&next, to: backoffs.values.min()) }
        for pause in pauses { Instant.lower(&next, to: pause.end) }
        return next
    }

    /// Begins what is left of the back-off after a trap.
    ///
    /// - Returns: whether anything is left.
    mutating func backOff(after trap: Trap, for wait: Duration, at now: Instant) -> Bool {
        runningSince[trap.child] = nil
        let left = wait - trap.age(at: now.wallMilliseconds)
        if left > .zero { backoffs[trap.stamp] = now.advanced(by: left) }
        return left > .zero
    }

    /// Forgives the kinds whose pause is over. That reaches the members with the ledger.
    mutating func endPauses(at now: Instant) {
        findQuarantines(at: now)
        guard pauses.contains(where: { $0.end <= now }) else { return }
        for pause in pauses where pause.end <= now { ledger.forgiveKind(until: pause.last) }
        findQuarantines(at: now)
    }

    private mutating func findQuarantines(at now: Instant) {
        let before = exchange(&pauses, with: [])
        quarantines = [:]
        avoiding = [:]
        for release in Set(ledger.traps.map(\.release)) {
            let own = ledger.penalties(on: release) { _ in false }
            let avoids = ledger.penalties(on: release, threshold: Limits.trappedOfKind) { _ in false }
            if !own.isEmpty { quarantines[release] = own }
            if !avoids.isEmpty { avoiding[release] = avoids }
            for (kind, penalty) in own.kinds.merging(avoids.kinds, uniquingKeysWith: { own, _ in own }) {
                let length = own.kinds[kind]?.pause ?? Limits.trapMemory
                // Keep a known end. The trap's node may have a clock that is ahead.
                let known = before.first { $0.last.stamp == penalty.last.stamp && $0.length == length }
                let end = known?.end ?? now.advanced(by: length - penalty.last.age(at: now.wallMilliseconds))
                pauses.append(Pause(last: penalty.last, length: length, end: end))
            }
        }
        pauses.sort { $0.last.stamp < $1.last.stamp }
    }

    /// Recomputes the penalties from the ledger. `release` is this node's.
    mutating func update(on release: Release, at now: Instant) {
        backoffs = backoffs.filter { $0.value > now }
        penalties = ledger.penalties(on: release) { [backoffs] in backoffs[$0.stamp] != nil }
    }

    func isQuarantined(_ child: ChildID, _ kind: ProcessKind) -> Bool {
        avoiding.values.contains { $0.penalty(of: child, kind) != nil }
    }

    /// Whether the node is known to run a release that the child does not avoid.
    func isFree(_ child: ChildID, _ kind: ProcessKind, on node: NodeName) -> Bool {
        releases[node].map { avoiding[$0.release]?.penalty(of: child, kind) == nil } ?? false
    }
}
