// SPDX-License-Identifier: Apache-2.0

// A running instance: how its `SnapshotStream` begins, saves snapshots and releases replies.
//
// 1. A turn ends, and its reply waits (`deferReply`). `CopySource` says when to take a snapshot.
// 2. `took` labels the snapshot with its lineage, and `advance` sends it to the store and the replicas. If it is like
//    the last one, they only confirm that the epoch is still current.
// 3. When all have acknowledged it (`stored`, `held`), the reply leaves. If a later instance exists, it never does.
//
// That wait protects acknowledged updates, so it has no timeout of its own. The caller's deadline ends the call.
//
// A stream's `source` is its `CopySource`, in which `node` stands for this node's store. Its `rows` are the states that
// it has given to transactions. A *synchronous* kind replies only after its change is saved.
extension DurabilityMachine {
    /// Changes a stream, and then performs what has become due. The stream is taken out of `streams` meanwhile.
    mutating func change(_ id: SnapshotStreamID?, _ body: (inout DurabilityMachine, inout SnapshotStream) -> Void) {
        guard let id, let place = streams.place(of: id), var box = streams.lend(at: place) else { return }
        guard apply(body, to: &box.value) else { return streams.putBack(box, at: place) }
        streams.release(id)
        remove(box.value)
    }

    /// Runs `body` on the stream, and then does what has become due.
    ///
    /// - Returns: whether the stream is over.
    private mutating func apply(
        _ body: (inout DurabilityMachine, inout SnapshotStream) -> Void, to stream: inout SnapshotStream
    ) -> Bool {
        body(&self, &stream)
        advance(&stream)
        return stream.isEnded && !needsStore(stream)
    }

    /// Creates the stream of a new instance. It may save at once if its fence is decided; otherwise a fence is opened.
    mutating func began(_ instance: BegunInstance) {
        let activating = instance.activating
        var stream = SnapshotStream(instance, settings.kinds[activating.child.kind] ?? CopyPolicy(), at: now)
        stream.latest = instance.fenced?.startingCopy ?? activating.own.map { FoundCopy(state: $0, number: 0) }
        stream.lineage = stream.latest?.state.lineage
        if let start = stream.latest?.state, start.isJournal { stream.replicas.journals[node] = start.position }
        stream.isLatestReplicated = activating.own == nil || stream.policy.isSynchronous
        stream.sharedStore.hasLatest = instance.fenced?.isStored == true && isFencedByStore(stream)
        stream.restore.request = instance.fenced?.restoring
        if stream.restore.request != nil { asides.chosen[stream.child.id] = nil }
        dropFallback(of: stream.child.id)
        streams[stream.id] = stream
        let other = current[stream.child.id]
        let highest = max(other.flatMap { streams[$0]?.epoch } ?? .none, promises[stream.child.id])
        if other == nil || highest <= stream.epoch { current[stream.child.id] = stream.id }
        change(other) { $0.outrank(&$1, by: activating.epoch) }
        endStandby(of: stream.child.id, isStopped: false)
        change(stream.id) { machine, stream in
            if !stream.policy.hasState {
                stream.status = .serving
                machine.chooseReplicas(&stream)
            } else if highest > stream.epoch {
                machine.outrank(&stream, by: highest)
            } else if let fenced = instance.fenced {
                machine.serve(&stream, fenced, isRepeated: false, isUnclean: false)
            } else {
                stream.fence.number = machine.open(
                    Fence(.first(stream.id), activating, own: stream.latest, at: machine.now))
            }
        }
    }

    /// Lets a running instance go on under a higher epoch, which needs a new fence.
    mutating func renew(_ stream: inout SnapshotStream, under epoch: Epoch) {
        stream.epoch = epoch
        stream.sharedStore.hasLatest = false
        if current[stream.child.id].flatMap({ streams[$0]?.epoch }) ?? .none < epoch {
            current[stream.child.id] = stream.id
        }
        stream.source.renewed()
        guard stream.policy.hasState, !stream.status.isOutdated else { return }
        close(stream.fence.number)
        stream.status = .fencing
        stream.fence.wasInDoubt = true
        stream.fence.isLate = true
        stream.lineages = 0
        let activating = Activating(stream.child, under: epoch)
        let own = stream.rows.first?.committed?.row ?? stream.latest
        stream.fence.number = open(Fence(.first(stream.id), activating, own: own, at: now))
    }

    /// Repeats the fence of an instance that may have been replaced unnoticed. It answers nothing until that is
    /// decided.
    mutating func doubt(_ stream: inout SnapshotStream) {
        guard stream.policy.hasState, stream.status == .serving || stream.status == .confirming else { return }
        close(stream.fence.number.take())
        stream.status = .confirming
        stream.fence.wasInDoubt = true
        repeatFence(&stream)
    }

    private mutating func repeatFence(_ stream: inout SnapshotStream) {
        guard stream.fence.number == nil, let own = stream.everything else { return }
        let activating = Activating(stream.child, under: stream.epoch)
        var fence = Fence(.repeated(stream.id), activating, own: own, at: now)
        fence.reach = stream.fence.reach
        stream.fence.number = open(fence)
    }

    /// Lets the instance save and answer, because its fence is decided and has found no update that it lacks.
    ///
    /// - Parameter isUnclean: so many members were silent that the fence may have missed a state.
    mutating func serve(_ stream: inout SnapshotStream, _ fenced: Fenced, isRepeated: Bool, isUnclean: Bool) {
        for peer in stream.source.nodes where !isReached(peer, stream.fence.reach) {
            stream.source.linked(peer, isNew: true)
        }
        stream.status = .serving
        stream.fence.reach = fenced.reach
        stream.fence.wasInDoubt = false
        stream.fence.decidedEpoch = stream.epoch
        if !isRepeated {
            stream.lineage = fenced.lineage
            if !stream.isLatestReplicated, fenced.lineage.id != stream.latest?.point.lineage {
                stream.lineage?.unchangedSince = nil
            }
            let isEmpty = stream.lineage?.unchangedSince == .nothing
            if isEmpty || stream.fence.isLate { effects.append(.fenced(stream.instance, isEmpty: isEmpty)) }
        } else if isUnclean, let lineage = stream.lineage {
            branch(&stream, copies: Int(lineage.id.copies))
        }
        // A process that wakes is about to be called, so its first snapshot waits briefly, and one write serves both.
        // Unless the store refuses writes below its fence, even an unchanged state is saved. That save keeps out a late
        // write of the previous instance.
        if !isRepeated, let idle = stream.child.idle, settings.store != .none, fenced.startingCopy != nil,
            stream.restore.request == nil
        {
            stream.source.postpone(by: min(idle / 2, Limits.copyIdle), at: now)
            // Its calls may have come already.
            if stream.fence.isLate { stream.source.stopAwaitingCall() }
        }
        chooseReplicas(&stream)
        if let last = stream.last.take() { took(last, changed: last.mailbox.version, isLast: true, &stream) }
        if stream.move.sealing != nil { seal(&stream) }
    }

    /// Stops the instance from saving because a higher epoch exists, until it gets a new epoch itself.
    mutating func outrank(_ stream: inout SnapshotStream, by epoch: Epoch) {
        guard stream.policy.hasState, !stream.status.isOutdated, epoch > stream.epoch else { return }
        close(stream.fence.number.take())
        // Tell the hub's machine only after a delay. If a successor is alive, it is in the registry by then, and the
        // hub ends this instance anyway.
        if case .outranked = stream.status {} else { stream.timers.remindAt = now.advanced(by: Limits.settleTime) }
        stream.status = .outranked(epoch)
    }

    /// Has the instance restarted, because it may lack updates that another state has.
    mutating func outdate(_ stream: inout SnapshotStream) {
        close(stream.fence.number.take())
        if !stream.status.isOutdated { stream.status = .outdated(isErased: false) }
        stream.timers.remindAt = now
        if stream.move.sealing != nil { endSealing(&stream) }
    }
}

// MARK: - Destinations

extension DurabilityMachine {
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
        // This node's own name stands for its store.
        let store = settings.store != .none && stream.policy.hasState ? [node] : []
        stream.source.choose(
            (stream.isEnded ? [] : replicas(of: stream)) + store,
            present: placement.present.union([node]), awaited: placement.awaited(at: now))
        guard stream.policy.hasState, let lineage = stream.lineage else { return }
        if !reachesAll(stream.fence.reach) { repeatFence(&stream) }
        if !stream.isEnded { reviewCopies(of: lineage, &stream) }
    }
}

// MARK: - Snapshots and replies

extension DurabilityMachine {
    /// Returns whether the store and the replicas have acknowledged a snapshot that includes this many turns.
    func isCopied(_ turns: UInt64, _ stream: SnapshotStream) -> Bool {
        stream.status == .serving && !stream.replicas.areTooFew && stream.source.isCopied(turns)
    }

    /// Holds a reply back until the first `changed` turns are saved.
    mutating func deferReply(_ ticket: Ticket, of id: SnapshotStreamID, changed: UInt64) {
        var waits = false
        // No snapshot is asked for here: the turn's snapshot is under way, or has been asked for.
        change(id) { _, stream in
            waits = !stream.isEnded
            let turns = max(changed, stream.source.version)
            if turns == stream.source.version { stream.source.stopAwaitingCall() }
            if waits {
                stream.replies.append((ticket, turns, stream.sharedStore.rechecks.number(forReplyAfter: turns)))
            }
        }
        if !waits { effects.append(.release(id, [ticket], .ended)) }
        guard storeHealth.isAway else { return }
        change(id) { if !$1.replies.isEmpty { $0.failReplies(&$1, .notStored(Self.storeAway)) } }
    }

    mutating func failReplies(_ stream: inout SnapshotStream, _ loss: CopyLoss) {
        stream.source.noteRepliesFailed()
        if !stream.replies.isEmpty { effects.append(.release(stream.id, stream.replies.map(\.ticket), loss)) }
        stream.replies = []
    }

    /// Makes a snapshot the stream's `latest`, unless it is out of date or the stream may not save now.
    mutating func took(_ state: HandedState?, changed: UInt64, isLast: Bool, _ stream: inout SnapshotStream) {
        if stream.policy.hasState { stream.source.turnEnded(min(changed, state?.mailbox.version ?? .max)) }
        // Ignore a snapshot of an earlier epoch, one that follows the instance's last, and one older than `latest`.
        // Also ignore one with turns that are being reverted, or that would overwrite a transaction's commit.
        guard var state, state.mailbox.epoch == stream.epoch, !stream.isEnded || isLast,
            stream.latest?.epoch != stream.epoch || stream.turns <= state.mailbox.version,
            stream.unsavable?.reverts != true || state.mailbox.version <= stream.turns,
            stream.rows.isEmpty || stream.rows[0].allows(state)
        else {
            return stream.source.notTaken(at: now)
        }
        if stream.unsavable?.reverts == false { stream.unsavable = nil }
        guard stream.status == .serving else {
            if isLast { stream.last = state }
            return stream.source.notTaken(at: now)
        }
        let replacesRow = stream.replaceRows()
        if stream.policy.hasState { label(&state, &stream) }
        stream.move.handed = nil
        let last = stream.latest?.state
        var lastLineage = last?.lineage
        lastLineage?.confirmed = state.lineage?.confirmed
        // The last snapshot also saves the replies that callers may still ask for.
        let mustSave = (isLast && state.mailbox.version != last?.mailbox.version) || replacesRow
        // Whether the snapshot differs from the previous one, and so must be written.
        let isNews =
            last.map(state.hasSameContent) != true || stream.epoch != last?.mailbox.epoch
            || state.lineage != lastLineage
            || mustSave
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
        stream.latest = FoundCopy(state: isNews ? state : last ?? state, number: number, child: spec)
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
    private mutating func advance(_ stream: inout SnapshotStream) {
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

    /// Notes what all replicas have acknowledged, and sends the replies that this makes safe.
    private mutating func release(_ stream: inout SnapshotStream) {
        guard !stream.replicas.areTooFew else { return }
        confirmRestore(&stream)
        stream.acknowledged = max(stream.acknowledged, stream.source.confirmed)
        stream.noteConfirmed()
        if stream.source.hasAcknowledged(stream.latest?.number ?? 0), let latest = stream.latest,
            latest.epoch == stream.epoch
        {
            stream.isLatestReplicated = true
            if !stream.isEnded { replicaCache.dropAll(of: stream.child.id, dominatedBy: latest) }
        }
        guard !stream.replies.isEmpty else { return }
        recheck(&stream)
        if let held = stream.source.copiedVersion { releaseReplies(upTo: held, &stream) }
    }

    /// Sends the replies of the first `held` turns, except those that still wait for a read of the fence.
    mutating func releaseReplies(upTo held: UInt64, _ stream: inout SnapshotStream) {
        let passed = stream.sharedStore.rechecks.passed
        let ready = stream.replies.compactMap { $0.turns <= held && $0.recheck <= passed ? $0.ticket : nil }
        if ready.isEmpty { return }
        stream.replies.removeAll { $0.turns <= held && $0.recheck <= passed }
        effects.append(.release(stream.id, ready, nil))
    }

    /// Tells the hub's machine, at intervals, that the instance needs a new epoch or a restart.
    mutating func remind(_ stream: inout SnapshotStream) {
        if stream.status.isOutdated { failReplies(&stream, .ended) }
        guard !stream.isEnded else { return }
        if stream.timers.remindAt <= now {
            stream.timers.remindAt = now.advanced(by: Limits.settleTime)
            // An instance that is ending gets no new epoch, so its last save would only time out.
            if stream.phase != .running { failReplies(&stream, .ended) }
            if case .outranked(let epoch) = stream.status {
                effects.append(.outranked(stream.instance, by: epoch))
            } else {
                effects.append(.outdated(stream.instance, isErased: stream.status == .outdated(isErased: true)))
            }
        }
        wake(&stream, at: stream.timers.remindAt)
    }

    /// Sets the stream's timer, unless it is set to an earlier time.
    mutating func wake(_ stream: inout SnapshotStream, at instant: Instant) {
        guard stream.timers.wake.map({ instant < $0 }) ?? true else { return }
        stream.timers.wake = instant
        due.add(.stream(stream.id), at: instant)
    }
}
