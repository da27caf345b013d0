// SPDX-License-Identifier: Apache-2.0

/// The states that a node keeps of children that run elsewhere.
package struct CopyVault: Hashable, Sendable {
    package struct Kept: Hashable, Sendable {
        package var copy: FoundCopy
        package var host: NodeName
        /// When the copy arrived.
        package var since: Instant
        /// When the host last sent the copy or was asked about it.
        package var heard: Instant

        package var epoch: Epoch { copy.state.gate.epoch }
    }

    private var all: [ChildID: Kept] = [:]

    package init() {}

    package var isEmpty: Bool { all.isEmpty }
    package var count: Int { all.count }
    package subscript(child: ChildID) -> Kept? { all[child] }

    /// Keeps a state, unless a newer one is here.
    ///
    /// - Returns: whether it is kept, or was before.
    package mutating func keep(_ copy: FoundCopy, of child: ChildID, from host: NodeName, at now: Instant) -> Bool {
        if let known = all[child], !copy.isNewer(than: known.copy) {
            let isSame = known.copy.number == copy.number && known.copy.state.gate.epoch == copy.state.gate.epoch
            if isSame { all[child]?.heard = now }
            return isSame
        }
        all[child] = Kept(copy: copy, host: host, since: now, heard: now)
        return true
    }

    /// Keeps a state from its host, unless that host was superseded. The host may then acknowledge calls.
    ///
    /// - Parameter route: where the child runs, as far as this node knows.
    package mutating func receive(
        _ copy: FoundCopy, of child: ChildID, from host: NodeName, route: Route?, at now: Instant
    ) -> Bool {
        let epoch = copy.state.gate.epoch
        // Another node took the child over, and goes on without this state.
        if let route, route.node != host, route.epoch > epoch { return false }
        if let known = all[child], known.epoch > epoch, route == Route(node: host, epoch: epoch),
            isAbandoned(known, at: now)
        {
            all[child] = nil
        }
        return keep(copy, of: child, from: host, at: now)
    }

    /// Drops a copy at a peer's request, if the peer sent it or has taken the child over since.
    ///
    /// - Returns: whether it is dropped.
    package mutating func dismiss(_ child: ChildID, by peer: NodeName, route: Route?, at now: Instant) -> Bool {
        if let kept = all[child], kept.host != peer {
            guard let route, route.node == peer, route.epoch >= kept.epoch || isAbandoned(kept, at: now) else {
                return false
            }
        }
        drop(child)
        return true
    }

    /// For a copy newer than any known activation: whether that activation would be known by now if it were alive.
    private func isAbandoned(_ kept: Kept, at now: Instant) -> Bool {
        kept.since.duration(to: now) >= Limits.copyResend
    }

    /// The copy to return to a search, with its current age.
    ///
    /// - Parameter own: the last state of a local instance. The newer of the two is returned.
    package func found(_ child: ChildID, own: FoundCopy? = nil, at now: Instant) -> FoundCopy? {
        guard let kept = all[child], own.map(kept.copy.isNewer) ?? true else { return own }
        var copy = kept.copy
        copy.age = copy.age + kept.since.duration(to: now)
        return copy
    }

    package mutating func drop(_ child: ChildID) { all[child] = nil }

    /// The children without an update for `time`, sorted. Resets their timers.
    package mutating func takeUnheard(since time: Duration, at now: Instant) -> [ChildID] {
        let due = all.filter { $0.value.heard.duration(to: now) >= time }.map(\.key).sorted()
        for child in due { all[child]?.heard = now }
        return due
    }
}
