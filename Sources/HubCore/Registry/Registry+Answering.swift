// SPDX-License-Identifier: Apache-2.0

// The responder's side of an exchange, in which two nodes compare their registries and repair the differences.
// `Registry+Exchange.swift` has the initiator's side. Each answer is independent of the earlier ones.
//
// Children are hashed into buckets. The nodes compare digests, and then the keys (id and version) of the desired
// entries. ``Registry`` explains the horizon. `index` is the peer's index in `peers`.

extension Registry {
    /// Answers the summary that starts a peer's exchange with this node's own, and with the bucket digests if needed.
    mutating func answer(
        _ theirs: Summary, to index: Int, at now: Instant, into actions: inout [RegistryAction]
    ) {
        peers[index].isReady = theirs.isReady
        heard(theirs, from: index, at: now)
        let name = peers[index].name
        noteRound(theirs, of: index, at: now)
        askForSlices(theirs.slices, of: index, at: now, into: &actions)
        var buckets: [BucketDigest] = []
        if theirs.digest == digest {
            // Equal digests count as a full comparison, so the peer's horizon can be adopted.
            raise(theirs.horizon, from: name, at: now, into: &actions)
        } else {
            work.count(digests.count / 64)
            buckets = zip(digests, digestCounts).map { BucketDigest(digest: $0, count: $1) }
        }
        actions.append(.send(message(.compared(summary(theirs.round), buckets: buckets)), to: name))
    }

    /// Records the peer's exchange and postpones this node's own, because one exchange serves both.
    private mutating func noteRound(_ theirs: Summary, of index: Int, at now: Instant) {
        guard peers[index].answered.map({ $0.round < theirs.round }) ?? true else { return }
        let target = theirs.slices.first { $0.hubBoot.birth == peers[index].birth }?.number ?? 0
        peers[index].answered = RegistryPeer.Answered(
            round: theirs.round, position: log.last, sliceTarget: target, horizon: theirs.horizon)
        if peers[index].round == nil, peers[index].isExchanged || node > peers[index].name {
            peers[index].roundDue = max(peers[index].roundDue, now.advanced(by: timeout(index)))
        }
    }

    /// How long this node waits for the peer to start or finish an exchange.
    func timeout(_ index: Int) -> Duration { settings.resend * 4 }

    /// Completes the peer's exchange once the peer reports it done and its slice has reached `sliceTarget` here.
    mutating func finishAnswered(_ index: Int, at now: Instant, into actions: inout [RegistryAction]) {
        guard index < peers.count, let answered = peers[index].completedAnswer(),
            hasSlice(of: index, upTo: answered.sliceTarget)
        else { return }
        peers[index].answered = nil
        // Cancel this node's own exchange as redundant, unless a takeover waits for it (see `Vacancy`).
        if !hasVacancies(of: peers[index].incarnation) {
            peers[index].round = nil
            if answered.position >= peers[index].base {
                peers[index].roundDue = nextRound(index, at: now).advanced(by: timeout(index))
            }
        }
        complete(index, horizon: answered.horizon, position: answered.position, at: now, into: &actions)
    }

    /// Answers the peer's keys for some buckets with the differences from this node's entries.
    mutating func answer(
        _ keys: BucketKeys, to index: Int, at now: Instant, into actions: inout [RegistryAction]
    ) {
        var answer = BucketDifferences(round: keys.round)
        var room = MessageRoom(rows: settings.messageRows)
        for bucket in keys.buckets where Int(bucket.index) < digests.count {
            let isEqual = compare(bucket, horizon: keys.horizon, into: &answer, room: &room, at: now, &actions)
            if isEqual { answer.equal.append(bucket.index) } else { answer.unequal.append(bucket.index) }
        }
        actions.append(.send(message(.differences(answer)), to: peers[index].name))
    }

    /// Compares one bucket with the peer's keys, and adds the entries to send, request or drop to `answer`.
    ///
    /// - Returns: whether neither side lacks anything in this bucket.
    private mutating func compare(
        _ bucket: BucketKeys.Bucket, horizon peerHorizon: Stamp, into answer: inout BucketDifferences,
        room: inout MessageRoom, at now: Instant, _ actions: inout [RegistryAction]
    ) -> Bool {
        var isEqual = true
        var listedByPeer: Set<Slot> = []
        for key in bucket.keys {
            work.count()
            guard let slot = slot(of: key.id), let mine = self.key(of: slot) else {
                isEqual = handleMissingKey(key, peerHorizon, &answer, &room) && isEqual
                continue
            }
            listedByPeer.insert(slot)
            guard mine.version != key.version else { continue }
            isEqual = false
            guard room.hasSpace else { continue }
            if mine.version > key.version { addEntry(slot, &answer, &room) } else { addRequest(key.id, &answer, &room) }
        }
        for slot in table.slots(inBucket: Int(bucket.index)) where !listedByPeer.contains(slot) && !isAsleep(slot) {
            guard let mine = key(of: slot) else { continue }
            if mine.version.since <= peerHorizon {
                // The peer lacks an entry below its horizon, so the child was stopped and the tombstone collected.
                if mine.desired == .running { drop(mine, at: now, into: &actions) }
            } else if mine.desired == .running || mine.version.since > horizon {
                isEqual = false
                if room.hasSpace { addEntry(slot, &answer, &room) }
            }
        }
        return isEqual
    }

    /// Handles an entry that only the peer has.
    ///
    /// - Returns: whether nothing has to be sent because of it.
    private mutating func handleMissingKey(
        _ key: DesiredKey, _ peerHorizon: Stamp, _ answer: inout BucketDifferences, _ room: inout MessageRoom
    ) -> Bool {
        if key.version.since <= horizon {
            if key.desired == .running { answer.covered.append(key) }
            return true
        }
        if key.desired == .stopped, key.version.since <= peerHorizon { return true }
        if room.hasSpace { addRequest(key.id, &answer, &room) }
        return false
    }

    private mutating func addEntry(_ slot: Slot, _ answer: inout BucketDifferences, _ room: inout MessageRoom) {
        guard let desiredEntry = desiredEntry(of: slot) else { return }
        answer.desiredEntries.append(desiredEntry)
        room.take(desiredEntry.weight)
    }

    private func addRequest(_ id: ChildID, _ answer: inout BucketDifferences, _ room: inout MessageRoom) {
        answer.wanted.append(id)
        room.take(SliceRow.weight)
    }
}
