// SPDX-License-Identifier: Apache-2.0

// Holds back the replies of a *synchronous* kind, which answers only after its change is saved.
//
// A reply leaves once the store and the replicas have acknowledged a snapshot that includes its turn. If a later
// instance exists, it never does. That wait protects acknowledged updates, so it has no timeout of its own. The
// caller's deadline ends the call.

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

    /// Notes what all replicas have acknowledged, and sends the replies that this makes safe.
    mutating func release(_ stream: inout SnapshotStream) {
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
}
