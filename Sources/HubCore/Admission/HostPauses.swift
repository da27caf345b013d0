// SPDX-License-Identifier: Apache-2.0

/// The hosts that have just refused this node's calls. For a moment, it refuses similar calls to them itself.
///
/// A refusal by the host costs two messages. At several times its capacity, those would take most of its processor.
/// During a pause, the share of calls that go on rises from none to all, so that few are under way at the next refusal.
package struct HostPauses: Sendable {
    private enum Refuser: Equatable, Sendable {
        case host(NodeName, Bottleneck)
        /// Its mailbox has refused a transaction that had begun elsewhere.
        case entity(ChildID)
    }

    private struct Pause: Sendable {
        let refuser: Refuser
        let length: Duration
        let until: Instant
        /// Calls that have more time go on.
        let time: Duration
        /// The sum of the shares since the last call that went on.
        var credit = 0.0
    }

    private var pauses: [Pause] = []

    package init() {}

    package mutating func refused(_ demand: Demand, by host: NodeName, for bottleneck: Bottleneck, at now: Instant) {
        refused(within: demand.time, by: .host(host, bottleneck), at: now)
    }

    mutating func refused(within time: Duration, by entity: ChildID, at now: Instant) {
        refused(within: time, by: .entity(entity), at: now)
    }

    private mutating func refused(within time: Duration, by refuser: Refuser, at now: Instant) {
        // What the host has queued makes up for the calls that the pause holds back.
        let length = min(time * (Limits.overloadedShare * 2), Limits.hostPause)
        let until = now.advanced(by: length)
        let known = pauses.firstIndex { $0.refuser == refuser }
        guard until > known.map({ pauses[$0].until }) ?? now else { return }
        if let known { pauses.remove(at: known) }
        pauses.append(Pause(refuser: refuser, length: length, until: until, time: time * Limits.similarTime))
    }

    /// Forgets the pauses that are over.
    package mutating func hasAny(at now: Instant) -> Bool {
        pauses.removeAll { $0.until <= now }
        return !pauses.isEmpty
    }

    /// - Parameter needs: whether the call needs that of its host.
    package mutating func refusal(by host: NodeName, deadline: Instant, at now: Instant, needs: (Bottleneck) -> Bool)
        -> Bottleneck?
    {
        let refuser = refuser(within: now.duration(to: deadline), at: now) {
            if case .host(host, let bottleneck) = $0 { needs(bottleneck) } else { false }
        }
        if case .host(_, let bottleneck)? = refuser { return bottleneck } else { return nil }
    }

    /// The entity for which a transaction with these is refused, if any.
    mutating func refusal(byAnyOf entities: some Sequence<ChildID>, within time: Duration, at now: Instant) -> ChildID?
    {
        let refuser = refuser(within: time, at: now) {
            if case .entity(let entity) = $0 { entities.contains(entity) } else { false }
        }
        if case .entity(let entity)? = refuser { return entity } else { return nil }
    }

    private mutating func refuser(within time: Duration, at now: Instant, where isNeeded: (Refuser) -> Bool) -> Refuser?
    {
        guard let latest = pauses.lastIndex(where: { now < $0.until && time <= $0.time && isNeeded($0.refuser) }) else {
            return nil
        }
        pauses[latest].credit += 1 - now.duration(to: pauses[latest].until) / pauses[latest].length
        guard pauses[latest].credit >= 1 else { return pauses[latest].refuser }
        pauses[latest].credit -= 1
        return nil
    }
}
