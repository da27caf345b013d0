// SPDX-License-Identifier: Apache-2.0

// Decides when a `Fence` has enough answers, and which state its instance goes on with. The rule for enough is in
// `DurabilityMachine+StoreFences.swift` or in `DurabilityMachine+FenceQuorum.swift`.
//
// A fence has a `stream` if its instance already runs, and a `reach`, the members that answered before, if it is
// repeated. The `audience` is the nodes that it asks. A *replica store* is a node's memory or directory of copies.
extension DurabilityMachine {
    enum FenceProgress {
        /// Check again at this time, or when something arrives.
        case waits(until: Instant)
        /// As `waits`, but a start or a lookup fails now.
        case blocked(String)
        /// Decide now, although these replica stores have not answered.
        case decides(silent: [NodeName])
        /// Enough members have answered, but the instance must get a new epoch and fence again.
        case needsEpoch
    }

    /// Decides a fence, fails it, or sets the timer for the next check.
    mutating func judge(_ number: UInt64) {
        let asked = audience.count
        let now = now
        guard fences.open[number]?.isTooEarlyToDecide(among: asked, at: now) == false, let fence = fences.open[number],
            fence.resolving == nil
        else { return }
        if fence.epoch != .none, fence.highest > fence.epoch { return outranked(number, fence) }
        // A fence that was repeated for new members is needless once those members are gone.
        if case .repeated(let id) = fence.purpose, let stream = streams[id], stream.status == .serving,
            reachesAll(stream.fence.reach)
        {
            streams[id]?.fence.number = nil  // The members that it was for are gone.
            return close(number)
        }
        replaceFailedReplicas(after: fence)
        var wake = fence.askAgainAt
        switch progress(of: fence) {
        case .decides(let silent): return decide(number, fence, silent: silent)
        case .needsEpoch:
            close(number)
            return change(fence.stream) {
                $1.fence.number = nil; $1.status = .outranked($1.epoch); $1.timers.remindAt = now
            }
        case .waits(let until): wake = min(wake, until)
        case .blocked(let why):
            if settings.store == .local, fences.open[number]?.prepareRetryOfFailed(at: now) == true {
                fences.awaitingCheck.append(number)
                return workLater()
            }
            switch fence.purpose {
            case .lookup(let ticket, _), .recovery(let ticket):
                close(number)
                return effects.append(.recovered(ticket, .unreachable(why)))
            case .first(let id): change(id) { $0.failReplies(&$1, .notStored(why)) }
            case .repeated: break
            }
        }
        guard fence.wake.map({ wake < $0 }) ?? true else { return }
        fences.open[number]?.wake = wake
        due.add(.fence(number), at: wake)
    }

    /// Ends a fence that has met a higher epoch. A starting instance retries above it, and a running one stops saving.
    private mutating func outranked(_ number: UInt64, _ fence: Fence) {
        close(number)
        if case .recovery(let ticket) = fence.purpose {
            effects.append(.recovered(ticket, .retry(above: fence.highest)))
        }
        change(fence.stream) { $0.outrank(&$1, by: fence.highest) }
    }

    /// Returns whether the fence waits, fails or can be decided now.
    private func progress(of fence: Fence) -> FenceProgress {
        let unheard = audience.filter { !fence.answered.contains($0) && !fence.failed.contains($0) }
        // Any member may have a conflicting state, so slow members get a grace period. They are asked again afterwards.
        let hasState = fence.stream != nil || fence.activating.isHandedOver
        let asked = fence.retry?.began ?? fence.began
        let grace = asked.advanced(by: hasState ? Limits.copyRetry : Limits.copySearchOfNewMembers)
        if !unheard.isEmpty, now < grace { return .waits(until: grace) }
        // A repeated fence keeps waiting while only members have answered that earlier fences had reached.
        if let reach = fence.reach, let stream = fence.stream.flatMap({ streams[$0] }), stream.status == .serving,
            fence.answered.allSatisfy({ isReached($0, reach) })
        {
            return .waits(until: .distantFuture)  // It would add nobody.
        }
        if settings.store == .shared { return progressInSharedStore(of: fence) }
        return progressAmongMembers(of: fence, unheard: unheard)
    }

    func awaited(by fence: Fence) -> String {
        if let fault = fence.fault { return "the store: \(fault)" }
        if settings.store == .shared || !fence.answered.contains(node) { return "the store" }
        return awaitedMembers(by: fence)
    }
}

// MARK: - The decision

extension DurabilityMachine {
    /// Chooses among the states that the fence has found, and answers the lookup, the start or the running instance.
    private mutating func decide(_ number: UInt64, _ fence: Fence, silent: [NodeName]) {
        let child = fence.activating.child
        let policy = settings.kinds[child.kind] ?? CopyPolicy()
        let choice = StateChoice(
            among: fence.found, own: fence.own, chosen: fence.chosen?.copy,
            answersFromStore: policy.isSynchronous && settings.store == .shared)
        if case .lookup(let ticket, let wanted) = fence.purpose {
            close(number)
            if choice.winner == nil { replicaCache.dropPossibleForks(of: child.id) }
            return effects.append(.recovered(ticket, find(wanted, choice, in: fence, silent: silent)))
        }
        // The host's own state has won.
        let hasWon = fence.chosen == nil && choice.winner?.point == fence.own?.point
        // So many are silent that they may hold all copies of a newer state.
        let isUnclean = silent.count >= wantedCopies(of: child)
        if isUnclean, !fence.activating.isHandedOver, settings.store != .shared {
            effects.append(.tell(.uncleanFailover(child.id, without: silent)))
        }
        var reach = Reach(arrivals: members.arrivals)
        reach.missed = Set(
            audience.filter { peer in
                !fence.answered.contains(peer) && !(fence.reach.map { isReached(peer, $0) } ?? false)
            })
        var fenced = Fenced(
            startingCopy: choice.winner, lineage: lineage(after: choice, fence, silent: silent.count), reach: reach)
        fenced.restoring = fence.chosen?.request
        fenced.isStored =
            fence.own == nil && fence.chosen == nil && choice.losers.isEmpty
            && choice.winner.map { $0.version == fence.storedVersion } == true

        if let id = fence.stream {
            if streams[id] == nil { close(number) }
            return change(id) { machine, stream in
                // If another instance has run and stopped since the last fence, this instance must restart even if it
                // has saved nothing. It lacks what the other one knew about calls and sends that have already run.
                let last = stream.fence.decidedEpoch
                let hasMissedStop = last != .none && fence.found.contains { $0.isErased && $0.epoch > last }
                stream.replicas.failed = fence.failed.subtracting([machine.node])
                var resolving = Fence.Resolving(choice: choice, fenced: fenced, isUnclean: isUnclean)
                if hasWon, choice.losers.isEmpty, !hasMissedStop {
                    return machine.goOn(&stream, after: number, resolving)
                }
                let heads = (choice.winner.map { [$0] } ?? []) + choice.losers
                let rivals = heads.filter { $0.point != fence.own?.point }
                guard fence.chosen == nil, !hasMissedStop, !rivals.isEmpty,
                    let victory = machine.victory(of: stream, over: rivals, among: fence.found)
                else {
                    machine.close(number)
                    stream.status = .outdated(isErased: choice.winner == nil)
                    return machine.outdate(&stream)
                }
                resolving.choice = victory
                resolving.fenced.lineage = machine.lineage(after: victory, fence, silent: silent.count)
                machine.resolve(number, resolving)
            }
        }
        if let recovery = fallBack(fence, choice, fenced) { return finish(number, recovery) }
        guard choice.losers.isEmpty else { return resolve(number, Fence.Resolving(choice: choice, fenced: fenced)) }
        let isUnbroken = policy.isSynchronous && !policy.isConcurrent && !isUnclean && fence.chosen == nil
        finish(
            number, hasWon && fence.own != nil ? .keepOwn(fenced) : .run(choice.winner, isUnbroken: isUnbroken, fenced))
    }

    private func find(_ wanted: Fence.Wanted, _ choice: StateChoice, in fence: Fence, silent: [NodeName]) -> Recovery {
        switch wanted {
        case .state: .found(choice.winner)
        case .stateOrTombstone: .found(choice.winner ?? choice.stop)
        case .events: stateForReaders(choice, in: fence, hasHeardAll: silent.isEmpty)
        }
    }

    private mutating func lineage(after choice: StateChoice, _ fence: Fence, silent: Int) -> Lineage {
        beginFirstEra()
        if silent == 0 { catchUpIfAllAreBehind() }
        let child = fence.activating.child
        let replicas = replicas(of: child, without: fence.failed.subtracting([node]))
        let id = Lineage.ID(fence.epoch.stamp, number: 0, copies: copies(of: child, on: replicas))
        // A shared store holds the only lineage that is acknowledged, whatever the members do.
        return choice.lineage(
            id, under: fence.epoch, era: settings.store == .shared ? .zero : roster.era, silent: silent)
    }

    /// Closes the fence of a starting instance, and tells it which state to start from.
    mutating func finish(_ number: UInt64, _ recovery: Recovery) {
        guard case .recovery(let ticket)? = fences.open[number]?.purpose else { return }
        close(number)
        effects.append(.recovered(ticket, recovery))
    }
}
