// SPDX-License-Identifier: Apache-2.0

// The rule that decides which state a process starts from, among those that its `Fence` has found in the stores and
// replicas.
//
// Epochs are taken without agreement, so a higher epoch is not enough to replace a state. Each state names its
// `Lineage` and the *points* of earlier lineages that it took over from. A state *dominates* another if these show that
// it has all of the other's updates. If neither dominates, the two *fork*.
//
// A point is a lineage, an epoch and a count of turns. A replica store is a node's memory or directory of copies, and
// a lineage's `id.copies` says how many must hold a state. A new era begins when giving one up may lose states.
extension Lineage.Point {
    /// Whether everything that was acknowledged up to `other` is part of the state at this point.
    ///
    /// A stop dominates all lineages.
    package func dominates(_ other: Self) -> Bool {
        (lineage == other.lineage || lineage == .stop) && (epoch, turns) >= (other.epoch, other.turns)
    }

    /// Whether a damaged state is certainly no later than this one. It then counts as absent, and the next save
    /// replaces it.
    ///
    /// - Parameter turns: `nil` if the damaged state's count of turns cannot be read either.
    package func replaces(damaged epoch: Epoch, turns: UInt64?) -> Bool {
        (self.epoch, self.turns) >= (epoch, turns ?? .max)
    }
}

extension Lineage {
    /// Adds a point to the lineage's ancestors, so that it dominates that point. The least useful point is forgotten
    /// beyond ``Limits/mostEarlierLineages``.
    mutating func name(_ point: Point) {
        let known = earlier.first { $0.lineage == point.lineage && $0.dominates(point) }
        earlier.removeAll { $0.lineage == point.lineage }
        earlier.insert(known ?? point, at: 0)
        // An instance whose replicas keep failing begins many lineages. They must not displace those of earlier
        // instances.
        let own = earlier.indices.filter { earlier[$0].lineage.stamp == point.lineage.stamp }
        if own.count > Limits.earlierLineagesOfInstance, let oldest = own.last { earlier.remove(at: oldest) }
        keep(Limits.mostEarlierLineages)
    }

    /// Forgets the least useful points, but not the last stop.
    fileprivate mutating func keep(_ count: Int) {
        while earlier.count > count, let last = earlier.lastIndex(where: { $0.lineage != .stop }) {
            earlier.remove(at: last)
        }
    }

    var lastStop: Stamp? { earlier.first { $0.lineage == .stop }?.epoch.stamp }
}

extension FoundCopy {
    package var point: Lineage.Point {
        isErased
            ? Lineage.Point(.stop, epoch, turns: .max) : Lineage.Point(state.lineage?.id ?? .zero, epoch, turns: turns)
    }

    /// Up to where the last stop of this id has erased its states.
    package var lastStop: Stamp? { isErased ? epoch.stamp : state.lineage?.lastStop }

    /// Whether the state's own instance has put it into a new lineage. With a shared store, a synchronous kind does
    /// that only to hand over a state that it could not save.
    fileprivate var isBranch: Bool { state.lineage.map { $0.id.number > 0 && $0.id.stamp == epoch.stamp } ?? false }

    /// Returns whether this saved state supersedes a branch that could not be saved: it includes all that the branch
    /// had acknowledged, and was not made from the branch.
    fileprivate func outdates(unsaved other: FoundCopy) -> Bool {
        !isBranch && other.isBranch && !other.dominates(self) && other.state.lineage?.confirmed.map(dominates) == true
    }

    package func dominates(_ other: FoundCopy) -> Bool {
        if other.isErased { return epoch >= other.epoch }
        if dominates(other.point) { return true }
        // An old version of the library, which knows no lineages, saves a state without one.
        if hasState, state.lineage == nil, mayFollow(other) { return true }
        // The other state may be unchanged since a point that this one dominates. But if it follows a stop that has
        // erased this one, it stands for that stop, whose tombstone it has replaced.
        guard hasState, other.state.lineage?.unchangedSince.map(dominates) == true else { return false }
        return other.lastStop.map { $0 < epoch.stamp } ?? true
    }

    /// Whether this state is later, and went on from all that the other's replicas had confirmed. The other's further
    /// turns may never have been answered, so they must not outweigh this state's.
    func succeeds(_ other: FoundCopy) -> Bool {
        epoch > other.epoch && other.state.lineage?.confirmed.map(dominates) ?? false
    }

    /// The best test without lineages: this state has no earlier epoch and no fewer turns than the other.
    func mayFollow(_ other: FoundCopy) -> Bool { epoch >= other.epoch && turns >= other.turns }

    private func dominates(_ other: Lineage.Point) -> Bool {
        other == .nothing || point.dominates(other) || state.lineage?.earlier.contains { $0.dominates(other) } ?? false
    }
}

/// The state that goes on, and those that fork from it.
package struct StateChoice: Equatable, Sendable {
    /// `nil` if the process starts empty.
    package private(set) var winner: FoundCopy?
    /// States that the winner does not dominate. They must be merged or set aside before anything replaces them.
    package private(set) var losers: [FoundCopy] = []
    /// The latest tombstone.
    let stop: FoundCopy?
    /// Everything that was found, which the next state must dominate.
    private let found: [Lineage.Point]

    /// - Parameters:
    ///   - own: the state that the host has in memory, which is preferred to an equal one.
    ///   - chosen: a state that an operator restores. It wins against all others.
    ///   - answersFromStore: the process answers only what a shared store has saved.
    package init(
        among states: [FoundCopy], own: FoundCopy? = nil, chosen: FoundCopy? = nil, answersFromStore: Bool = false
    ) {
        let stop = states.filter(\.isErased).max { $0.epoch < $1.epoch }
        let others = states.filter(\.hasState).sorted {
            ($0.epoch, $0.turns, $0.number) > ($1.epoch, $1.turns, $1.number)
        }
        let all = (own.map { [$0] } ?? []) + others
        found = (all + (stop.map { [$0] } ?? [])).map(\.point)
        self.stop = stop
        var living = all.filter { stop?.dominates($0) != true }
        if answersFromStore, living.count > 1 {
            living = living.filter { [living] state in !living.contains { $0.outdates(unsaved: state) } }
        }

        // Keep the states that no other dominates. Of states that dominate each other, the first stays.
        var heads: [FoundCopy] = []
        for state in living where !heads.contains(where: { $0.dominates(state) }) {
            heads.removeAll(where: state.dominates)
            heads.append(state)
        }
        heads.sort { ($0.turns, $0.epoch) > ($1.turns, $1.epoch) }
        winner = chosen ?? heads.first { head in !heads.contains { $0.succeeds(head) } }
        losers = heads.filter { $0.point != winner?.point }
    }

    /// The lineage that an instance writes after it has taken the winner.
    ///
    /// - Parameters:
    ///   - id: the id to use if a new lineage begins.
    ///   - silent: how many replica stores did not answer the fence.
    package func lineage(_ id: Lineage.ID, under epoch: Epoch, era: Stamp, silent: Int) -> Lineage {
        var lineage = Lineage(id, era: era, unchangedSince: .nothing)
        if let winner {
            let last = winner.state.lineage
            lineage.earlier = last?.earlier ?? []
            lineage.unchangedSince = losers.isEmpty ? last?.unchangedSince ?? winner.point : nil
            // With fewer silent replica stores than copies, the fence has seen the last acknowledged state of that
            // lineage.
            if let last, last.era == era, silent < last.id.copies {
                if last.id.copies == id.copies, losers.isEmpty {
                    lineage = last
                } else {
                    lineage.name(Lineage.Point(last.id, epoch, turns: 0))
                }
            }
        } else if silent < id.copies {
            // An earlier first state that was never acknowledged must not look like a fork.
            lineage.id = Lineage.ID(era, number: 0, copies: Int(id.copies))
        }
        lineage.confirmed = winner?.point
        for point in found.reversed() where point.lineage != lineage.id { lineage.name(point) }
        // A silent replica store may have a copy of any ancestor.
        if silent == 0 { lineage.keep(max(Limits.earlierLineages, found.count + 2)) }
        return lineage
    }
}
