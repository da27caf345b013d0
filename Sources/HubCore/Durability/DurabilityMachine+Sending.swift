// SPDX-License-Identifier: Apache-2.0

// Takes an instance's snapshots to the store and the replicas.
//
// 1. A turn ends. The stream's `source`, a ``CopySource``, says when to take a snapshot.
// 2. `took` labels the snapshot with its lineage, and `advance` sends it. If it is like the last one, the receivers only
//    confirm that the epoch is still current.
// 3. The store's answer arrives in `stored`. Once all receivers have acknowledged, the waiting replies leave.
//
// Among the receivers, this node's own name stands for its store.

extension DurabilityMachine {
    /// Makes a snapshot the stream's `latest`, unless it is out of date or the stream may not save now.
    mutating func took(_ state: HandedState?, changed: UInt64, isLast: Bool, _ stream: inout SnapshotStream) {
        if stream.policy.hasState { stream.source.turnEnded(min(changed, state?.mailbox.version ?? .max)) }
        guard var state, stream.accepts(state, isLast: isLast) else { return stream.source.notTaken(at: now) }
        if stream.unsavable?.reverts == false { stream.unsavable = nil }
        guard stream.status == .serving else {
            if isLast { stream.last = state }
            return stream.source.notTaken(at: now)
        }
        let replacesRow = stream.replaceRows()
        if stream.policy.hasState { label(&state, &stream) }
        stream.move.handed = nil
        let previous = stream.latest?.state
        // The last snapshot also saves the replies that callers may still ask for.
        let mustSave = (isLast && state.mailbox.version != previous?.mailbox.version) || replacesRow
        let isNews = mustSave || !stream.isLikeLatest(state)
        // Acknowledgements of earlier snapshots no longer count: `run()` or a stop changes the state without a turn.
        if isLast, stream.policy.changesWithoutCalls || stream.isStopping { stream.source.renewed() }
        let number = stream.source.took(state.mailbox.version, isNews: isNews, at: now)
        if isLast, stream.source.isCopied(state.mailbox.version) { stream.sharedStore.rechecks.noteAllTurnsChecked() }
        stream.same = (isNews ? number : stream.same.since, state.mailbox.version)
        // An instance that exists only to record a stop may not know the child's specification.
        let spec =
            stream.child.idle == nil ? nil : stream.isStopping ? stream.latest?.child ?? stream.child : stream.child
        if stream.sharedStore.hasLatest {
            stream.sharedStore.hasLatest = !mustSave && !stream.isStopping && stream.repeatsLatest(state, of: spec)
        }
        stream.latest = FoundCopy(state: isNews ? state : previous ?? state, number: number, child: spec)
        stream.latestAt = now
    }

    /// Puts the stream's lineage into a snapshot, and notes whether the state has changed.
    mutating func label(_ state: inout HandedState, _ stream: inout SnapshotStream) {
        if stream.lineage?.unchangedSince != nil || stream.isLatestReplicated, stream.differs(state) {
            stream.lineage?.unchangedSince = nil
            stream.isLatestReplicated = false
        }
        if !stream.policy.isSynchronous { stream.lineage?.confirmed = nil }
        state.lineage = stream.lineage
    }

    /// Does what is due for a stream: sends the latest snapshot, releases replies, and asks for the next snapshot.
    mutating func advance(_ stream: inout SnapshotStream) {
        watchCommit(&stream)
        if !stream.rows.isEmpty { offerRow(&stream) }
        if stream.move.sealing?.awaitsSave == true, !mustSaveBeforeMove(stream) { endSealing(&stream) }
        let expects = stream.policy.isSynchronous && stream.status == .serving && stream.source.hasReplicas
        if expects != stream.expectsSnapshots { effects.append(.expectSnapshots(stream.id, expects)) }
        stream.expectsSnapshots = expects
        switch stream.status {
        case .serving: break
        case .fencing, .confirming: return
        case .outranked, .outdated: return remind(&stream)
        }
        let step = stream.source.next(
            changesWithoutCalls: stream.policy.hasState && stream.policy.changesWithoutCalls, at: now)
        if let wake = step.wake { self.wake(&stream, at: wake) }
        if !step.receivers.isEmpty, let latest = stream.latest {
            for peer in step.receivers where !stream.policy.hasState || isReached(peer, stream.fence.reach) {
                copy(latest, to: peer, &stream)
            }
        }
        for peer in step.dismissed where !stream.policy.hasState || isReached(peer, stream.fence.reach) {
            send(.dropped([stream.child.id]), to: peer)
        }
        failUnsavable(&stream)
        release(&stream)
        restartIfReverting(&stream)
        guard step.takes else { return }
        if stream.policy.hasState, !stream.isEnded { return effects.append(.snapshot(stream.id)) }
        // There is no instance to ask: reuse the last state, or send an empty snapshot for a kind without state.
        let nothing = HandedState(
            bytes: [], stateVersion: 0, mailbox: MailboxCopy(epoch: stream.epoch, version: 0, since: stream.epoch))
        let state = stream.policy.hasState ? stream.current : nothing
        stream.source.end(at: state?.mailbox.version ?? 0)
        took(state, changed: 0, isLast: stream.isEnded, &stream)
        advance(&stream)
    }

    /// Sends a snapshot to a replica, or to the store if `peer` is this node. Content that it has is not sent again.
    private mutating func copy(_ copy: FoundCopy, to peer: NodeName, _ stream: inout SnapshotStream) {
        let hasSame = stream.policy.hasState && stream.source.hasAcknowledged(from: stream.same.since, on: peer)
        guard peer == node else { return replicate(copy, to: peer, hasSame: hasSame, &stream) }
        let isStored = exchange(&stream.sharedStore.hasLatest, with: false) && now >= storeHealth.savesUnchangedUntil
        if hasSame || isStored || copy.state.isImplied { return stored(copy.number, .done, &stream) }
        save(copy, &stream)
    }

    mutating func save(_ copy: FoundCopy, _ stream: inout SnapshotStream) {
        if copy.state.isImplied { return }
        var ticket = StoreTicket.ownState(stream.id, copy.epoch, number: copy.number)
        if settings.storeReadsInWrites, recordsFences, stream.policy.isSynchronous {
            stream.sharedStore.rechecks.saveReads(after: stream.turns)
            ticket = .checkedState(stream.id, copy.epoch, number: copy.number)
        }
        askStore(ticket, .saveState(stream.child.id, copy))
    }

    /// Handles the store's answer to a save. Where fences are recorded, a synchronous save counts only once a read of
    /// the fence has shown that no successor exists.
    mutating func stored(_ number: UInt64, _ answer: StoreAnswer, _ stream: inout SnapshotStream) {
        switch answer {
        case .done where recordsFences && stream.policy.isSynchronous:
            stream.sharedStore.rechecks.saveReads(after: stream.turns)
            askStore(.ownState(stream.id, stream.epoch, number: number), .loadFence(stream.child.id))
        case .fence(let epoch) where epoch > stream.epoch: outrank(&stream, by: epoch)
        case .done, .fence: stream.source.acknowledged(number, by: node)
        case .refused:
            // If only a fence is in the way, the instance may go on under a new epoch, and then save.
            if !isFencedByStore(stream) || settings.hasAuthority {
                failReplies(&stream, .notStored("the store has the state of a later activation"))
            }
            stream.fence.reach.missed.insert(node)
            doubt(&stream)
        case .failed(let why):
            failReplies(&stream, .notStored("the store write failed: \(why)"))
            // A write is retried by the store's queue, but the read of a fence is not.
            if recordsFences, stream.policy.isSynchronous { stream.source.resend(to: node, at: now) }
        default: break
        }
    }
}

// MARK: - Receivers

extension DurabilityMachine {
    /// Chooses the receivers of the next batch of streams, after the members have changed.
    mutating func chooseNextReplicas() {
        if streamsToReassign.isEmpty { return }
        for _ in 0..<Limits.batchWork / 4 {
            guard let id = streamsToReassign.popLast() else { break }
            change(id) { machine, stream in
                machine.chooseReplicas(&stream)
                let wanted = machine.placement.copies(of: stream.child)
                let others = stream.source.wanted.count { $0 != machine.node }
                if wanted != .max, stream.status == .serving, others + 1 < wanted { machine.underReplicatedCount += 1 }
            }
        }
        if streamsToReassign.isEmpty, underReplicatedCount > 0 {
            effects.append(.tell(.tooFewNodes(processes: underReplicatedCount)))
        }
    }

    /// Sets where the stream's snapshots go: to this node's store, and to the replicas if there are any.
    mutating func chooseReplicas(_ stream: inout SnapshotStream) {
        guard stream.status == .serving else { return }
        stream.replicas.failed.formIntersection(placement.present)
        let store = settings.store != .none && stream.policy.hasState ? [node] : []
        stream.source.choose(
            (stream.isEnded ? [] : replicas(of: stream)) + store,
            present: placement.present.union([node]), awaited: placement.awaited(at: now))
        guard stream.policy.hasState, let lineage = stream.lineage else { return }
        if !reachesAll(stream.fence.reach) { repeatFence(&stream) }
        if !stream.isEnded { reviewCopies(of: lineage, &stream) }
    }
}
