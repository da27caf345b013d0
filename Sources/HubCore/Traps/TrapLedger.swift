// SPDX-License-Identifier: Apache-2.0

/// The latest traps of a hub, which are Swift runtime failures in a process's code. Every member keeps the ledger and
/// passes it on, and derives from it which processes and kinds get a ``Penalty``.
package struct TrapLedger: Equatable, Sendable {
    /// Oldest first.
    package private(set) var traps: [Trap] = []

    package init() {}

    /// Adds another member's traps, and keeps only the newest ones.
    ///
    /// - Returns: the traps that were unknown.
    package mutating func merge(_ others: [Trap]) -> [Trap] {
        var news: [Trap] = []
        for other in others {
            guard let index = traps.firstIndex(where: { $0.stamp == other.stamp }) else {
                traps.append(other)
                news.append(other)
                continue
            }
            if other.isForgiven { traps[index].isForgiven = true }
            if other.isForgivenForKind { traps[index].isForgivenForKind = true }
            if traps[index].rule == nil { traps[index].rule = other.rule }
        }
        traps.sort { $0.stamp < $1.stamp }
        traps.removeFirst(max(0, traps.count - Limits.traps))
        return news.filter { $0.stamp >= traps[0].stamp }
    }

    /// Stops counting a process's traps against it. They still count against its kind.
    package mutating func forgive(_ child: ChildID) {
        for index in traps.indices where traps[index].child == child { traps[index].isForgiven = true }
    }

    /// Ends the quarantine of a kind. If the kind has none, its traps go on counting toward one.
    package mutating func forgive(kind: ProcessKind) {
        guard traps.contains(where: { $0.kind == kind && penaltyOfKind(until: $0) != nil }) else { return }
        for index in traps.indices where traps[index].kind == kind { traps[index].isForgivenForKind = true }
    }

    /// Stops counting a trap, and the earlier ones of its kind and release, against the kind.
    package mutating func forgiveKind(until last: Trap) {
        for index in traps.indices where traps[index].precedes(last) { traps[index].isForgivenForKind = true }
    }

    /// Computes the penalties for one release (one build of the application).
    ///
    /// - Parameters:
    ///   - threshold: replaces the thresholds of the kinds.
    ///   - isRecent: whether the back-off after a trap still lasts.
    package func penalties(on release: Release, threshold: Int? = nil, isRecent: (Trap) -> Bool) -> Penalties {
        var penalties = Penalties()
        for last in traps where last.release == release {
            if let penalty = penaltyOfKind(until: last, threshold: threshold) { penalties.kinds[last.kind] = penalty }
            if last.isForgiven { continue }
            let row = traps(like: last) { $0.child == last.child && !$0.isForgiven }
            if row.count >= Limits.trapsInRow {
                penalties.children[last.child] = Penalty(.child, after: row)
            } else if isRecent(last) {
                penalties.children[last.child] = Penalty(.backoff, after: row)
            }
        }
        for (kind, penalty) in penalties.kinds { penalties.kinds[kind]?.pause = pause(after: penalty.last) }
        return penalties
    }

    /// The quarantine of a kind, if enough different processes of it had trapped shortly before `last`, inclusive.
    private func penaltyOfKind(until last: Trap, threshold: Int? = nil) -> Penalty? {
        if last.isForgivenForKind { return nil }
        let recent = traps(like: last) { !$0.isForgivenForKind && $0.age(at: last.milliseconds) <= Limits.trapMemory }
        let threshold = threshold ?? (last.rule ?? TrapRule()).threshold
        return Set(recent.map(\.child)).count >= threshold ? Penalty(.kind, after: recent) : nil
    }

    /// The length of the quarantine that `last` has begun. It is twice that of the one before, unless the kind has run
    /// for long enough in between. The earlier quarantines follow from the traps that are forgiven.
    private func pause(after last: Trap) -> Duration {
        let rule = last.rule ?? TrapRule()
        let first = max(rule.wait, Limits.quarantinePauses.lowerBound)
        var earlier: (trap: Trap, pause: Duration)?
        func pause(begunBy trap: Trap) -> Duration {
            guard let earlier, earlier.trap.age(at: trap.milliseconds) <= earlier.pause + Limits.trapMemory else {
                return first
            }
            return max(first, min(earlier.pause * 2, Limits.quarantinePauses.upperBound))
        }
        var recent: [Trap] = []
        for trap in traps(like: last, where: \.isForgivenForKind) {
            // Nodes that trap at the same moment begin only one quarantine.
            if let earlier, earlier.trap.age(at: trap.milliseconds) < earlier.pause { continue }
            recent = recent.filter { $0.age(at: trap.milliseconds) <= Limits.trapMemory } + [trap]
            guard Set(recent.map(\.child)).count >= rule.threshold else { continue }
            earlier = (trap, pause(begunBy: trap))
            recent = []
        }
        return pause(begunBy: last)
    }

    /// The traps of the same kind and release, up to this one.
    private func traps(like last: Trap, where counts: (Trap) -> Bool) -> [Trap] {
        traps.filter { $0.precedes(last) && counts($0) }
    }
}

extension Trap {
    /// Whether this is `last`, or an earlier trap of its kind and release.
    fileprivate func precedes(_ last: Trap) -> Bool {
        stamp <= last.stamp && release == last.release && kind == last.kind
    }
}
