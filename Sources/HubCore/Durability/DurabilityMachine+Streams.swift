// SPDX-License-Identifier: Apache-2.0

// Decides whether a running instance may save and reply. That is the status of its ``SnapshotStream``.
//
// An instance serves once its fence is decided. It stops serving when there is a sign that another instance has taken
// its place. A repeated fence then either clears it, or finds it *outranked* by a higher epoch, or *outdated* because
// another state has updates that it lacks.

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

    mutating func repeatFence(_ stream: inout SnapshotStream) {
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
        // write of the previous instance. New arguments are saved at once, because only the state has them.
        if !isRepeated, let idle = stream.child.idle, settings.store != .none, let stored = fenced.startingCopy,
            stream.restore.request == nil, (stored.child ?? stream.child).arguments == stream.child.arguments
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
