// SPDX-License-Identifier: Apache-2.0

// The initiator's side of an *exchange* (in names, a *round*), the anti-entropy protocol that repairs the registry
// changes that a node has missed. The children are hashed into buckets.
//
// 1. The initiator sends its summary, and the peer replies with its own and with its buckets' digests.
// 2. For the buckets that differ, the initiator sends the keys (id and version) of its desired entries. Each side then
//    gets the entries that it lacks. This repeats until all buckets match.
// 3. The initiator waits until it has the peer's slice.
// 4. It adopts the peer's horizon (see ``Registry``).
//
// A new node wakes no child before its first exchange, because it has not heard of earlier starts and stops.
//
// A *vacancy* is a child whose host has removed its instance without a known stop. Its takeover waits for an exchange.

extension Registry {
    /// Counts on from this hub's birth. A reply to an earlier boot of the node may still arrive, and must match no
    /// exchange of this one.
    mutating func nextRoundNumber() -> UInt64 { hubBoot.birth.time &+ nextNumber() }

    mutating func beginRound(_ peerIndex: Int, at now: Instant, into actions: inout [RegistryAction]) {
        let round = ExchangeRound(
            number: nextRoundNumber(), position: log.last, horizon: horizon,
            retryAt: now.advanced(by: settings.resend * 2))
        peers[peerIndex].round = round
        peers[peerIndex].roundDue = nextRound(peerIndex, at: now)
        actions.append(.send(message(.compare(summary(round.number))), to: peers[peerIndex].name))
    }

    func summary(_ round: UInt64) -> Summary {
        var summary = Summary(
            round: round, horizon: horizon, isReady: isReady, relaysChanges: settings.relaysChanges, digest: digest,
            slices: sliceSummaries)
        summary.hasHashRange = settings.hasHashRange
        (summary.knowsParents, summary.knowsStarts) = (true, true)
        return summary
    }

    mutating func compared(
        _ theirs: Summary, _ buckets: [BucketDigest], with peerIndex: Int, at now: Instant,
        into actions: inout [RegistryAction]
    ) {
        peers[peerIndex].isReady = theirs.isReady
        heard(theirs, from: peerIndex, at: now)
        guard let round = peers[peerIndex].round, round.number == theirs.round, round.theirs == nil else { return }
        askForSlices(theirs.slices, of: peerIndex, at: now, into: &actions)
        let birth = peers[peerIndex].birth
        peers[peerIndex].round?.theirs = theirs
        peers[peerIndex].round?.sliceTarget = theirs.slices.first { $0.hubBoot.birth == birth }?.number ?? 0
        if buckets.count == digests.count {
            work.count(buckets.count / 64)
            peers[peerIndex].round?.counts = buckets.map(\.count)
            peers[peerIndex].round?.queue = buckets.indices.reversed().filter {
                buckets[$0].digest != digests[$0] || buckets[$0].count != digestCounts[$0]
            }.map { UInt16($0) }
        }
        sendNextKeys(peerIndex, at: now, into: &actions)
    }

    private mutating func sendNextKeys(_ peerIndex: Int, at now: Instant, into actions: inout [RegistryAction]) {
        while var keys = peers[peerIndex].round?.beginKeys() {
            var asked: [UInt16] = []
            var rows = 0
            while let (index, cost) = peers[peerIndex].round?.takeBucket(
                of: asked.isEmpty ? .max : settings.messageRows - rows, beside: digestCounts)
            {
                guard peers[peerIndex].round?.countPass(of: index) == true else { continue }
                rows += cost
                asked.append(index)
                keys.buckets.append(BucketKeys.Bucket(index: index, keys: self.keys(inBucket: Int(index))))
            }
            guard !asked.isEmpty else { continue }
            peers[peerIndex].round?.asked.append(asked)
            peers[peerIndex].round?.retryAt = now.advanced(by: settings.resend * 2)
            actions.append(.send(message(.keys(keys)), to: peers[peerIndex].name))
        }
    }

    func key(of slot: Slot) -> DesiredKey? {
        guard isRegistered(slot), let desired = desired(of: slot) else { return nil }
        return DesiredKey(id: id(of: slot), version: version(of: slot), desired: desired)
    }

    mutating func keys(inBucket bucket: Int) -> [DesiredKey] {
        table.slots(inBucket: bucket).compactMap { isAsleep($0) ? nil : key(of: $0) }
    }

    mutating func take(
        _ differences: BucketDifferences, from peerIndex: Int, at now: Instant, into actions: inout [RegistryAction]
    ) {
        guard let round = peers[peerIndex].round, round.number == differences.round else { return }
        var wanted = differences.wanted
        for desiredEntry in differences.desiredEntries {
            let taken = learn(desiredEntry, from: peerIndex, isExchange: true, at: now, into: &actions)
            // The local entry is newer and says that the child sleeps. The keys omit sleeping children, so the peer
            // cannot ask for that entry. Send it unasked.
            if case .older(let slot) = taken, isAsleep(slot) { wanted.append(desiredEntry.id) }
        }
        for key in differences.covered { drop(key, at: now, into: &actions) }
        send(wanted, to: peerIndex, into: &actions)
        let equal = Set(differences.equal)
        let answered = equal.union(differences.unequal)
        guard let flight = round.asked.firstIndex(where: { !answered.isDisjoint(with: $0) }) else { return }
        peers[peerIndex].round?.asked.remove(at: flight)
        peers[peerIndex].round?.attempts = 0
        // Requeue unanswered buckets as well as unequal ones.
        let open = round.asked[flight].filter { !equal.contains($0) }
        peers[peerIndex].round?.queue.append(contentsOf: open.reversed())
        for index in open { peers[peerIndex].round?.counts[Int(index)] = digestCounts[Int(index)] }
        sendNextKeys(peerIndex, at: now, into: &actions)
    }

    private mutating func send(_ wanted: [ChildID], to peerIndex: Int, into actions: inout [RegistryAction]) {
        var room = MessageRoom(rows: settings.messageRows)
        var desiredEntries: [DesiredChild] = []
        for id in wanted {
            guard let slot = slot(of: id), let desiredEntry = registeredEntry(of: slot) else { continue }
            if !room.hasSpace {
                actions.append(.send(message(.desiredEntries(desiredEntries)), to: peers[peerIndex].name))
                desiredEntries = []
                room = MessageRoom(rows: settings.messageRows)
            }
            desiredEntries.append(desiredEntry)
            room.take(desiredEntry.weight)
        }
        if !desiredEntries.isEmpty {
            actions.append(.send(message(.desiredEntries(desiredEntries)), to: peers[peerIndex].name))
        }
    }

    /// Ends the exchange once all entries are compared and the peer's slice has reached `sliceTarget` here.
    mutating func finishRound(_ peerIndex: Int, at now: Instant, into actions: inout [RegistryAction]) {
        guard peerIndex < peers.count, let round = peers[peerIndex].comparedRound(), let theirs = round.theirs else {
            return
        }
        let name = peers[peerIndex].name
        guard !round.isIncomplete else { return abandonRound(peerIndex, at: now) }
        guard hasSlice(of: peerIndex, upTo: round.sliceTarget) else { return }
        peers[peerIndex].round = nil
        resolveVacancies(of: peers[peerIndex].incarnation, before: round.number)
        actions.append(.send(message(.completed(round: round.number, horizon: round.horizon)), to: name))
        complete(peerIndex, horizon: theirs.horizon, position: round.position, at: now, into: &actions)
    }

    /// Ends an exchange that did not complete. Retries soon, with backoff, if this node has never completed one with
    /// the member, or if a takeover of one of its children waits for the result.
    private mutating func abandonRound(_ peerIndex: Int, at now: Instant) {
        peers[peerIndex].round = nil
        guard peers[peerIndex].isMember, !peers[peerIndex].isExchanged || hasVacancies(of: peers[peerIndex].incarnation)
        else {
            return
        }
        let pause = settings.resend * (1 << min(peers[peerIndex].abandonedRounds, 3))
        peers[peerIndex].abandonedRounds += 1
        peers[peerIndex].roundDue = min(peers[peerIndex].roundDue, now.advanced(by: pause))
    }

    /// Records a successful exchange, on either side.
    mutating func complete(
        _ peerIndex: Int, horizon: Stamp, position: UInt64, at now: Instant, into actions: inout [RegistryAction]
    ) {
        let name = peers[peerIndex].name
        peers[peerIndex].abandonedRounds = 0
        if !peers[peerIndex].isExchanged {
            peers[peerIndex].isExchanged = true
            if settings.relaysChanges { met(peerIndex, at: now) }
        }
        raise(horizon, from: name, at: now, into: &actions)
        if position > peers[peerIndex].exchangedUpTo {
            peers[peerIndex].exchangedUpTo = position
            actions.append(.held(name, upTo: LogPosition(position)))
        }
        actions.append(.exchanged(name))
        becomeReady(if: peers[peerIndex].isReady || hasExchangedWithAll, into: &actions)
    }

    /// Returns whether this node has the peer's slice up to `number`, with no hash mismatch pending.
    func hasSlice(of peerIndex: Int, upTo number: UInt64) -> Bool {
        guard number > 0, let birth = peers[peerIndex].birth else { return true }
        let hubBoot = HubBoot(node: peers[peerIndex].name, birth: birth)
        guard let slice = liveSlice(of: hubBoot) else { return false }
        return slices[slice].number >= number && !slices[slice].hasHashMismatch
    }

    /// Retries after a timeout. After too many attempts, gives up until the next exchange.
    mutating func retryRound(_ peerIndex: Int, at now: Instant, into actions: inout [RegistryAction]) {
        guard let round = peers[peerIndex].round else { return }
        guard round.attempts < Limits.exchangeAttempts else {
            peers[peerIndex].roundDue = isReady ? nextRound(peerIndex, at: now) : now.advanced(by: settings.resend)
            return abandonRound(peerIndex, at: now)
        }
        peers[peerIndex].round?.attempts += 1
        peers[peerIndex].round?.retryAt = now.advanced(by: settings.resend * (2 << min(round.attempts, 3)))
        guard round.theirs != nil else {
            actions.append(.send(message(.compare(summary(round.number))), to: peers[peerIndex].name))
            return
        }
        // With gossip the peer may not push its slice here, so repeat the request in case it was lost.
        if settings.relaysChanges, let theirs = round.theirs, !hasSlice(of: peerIndex, upTo: round.sliceTarget) {
            let own = theirs.slices.filter { $0.hubBoot.birth == peers[peerIndex].birth }
            askForSlices(own, of: peerIndex, at: now, into: &actions)
        }
        peers[peerIndex].round?.asked = []
        peers[peerIndex].round?.queue.append(contentsOf: round.asked.joined().reversed())
        for index in round.asked.joined() { peers[peerIndex].round?.passes[index, default: 1] -= 1 }
        sendNextKeys(peerIndex, at: now, into: &actions)
    }
}
