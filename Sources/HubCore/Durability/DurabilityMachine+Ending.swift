// SPDX-License-Identifier: Apache-2.0

// When an instance ends, its last state is erased if the process was stopped, and otherwise saved and kept in memory.
// The stream lingers after its instance while that state still has to reach the store.
//
// A *stream* (`SnapshotStream`) has one local instance's snapshots and waiting replies. Its `latest` is the
// last snapshot, and `last` a final state that still waits for the fence. In `source`, `node` means the store.
// A *flush* is a request to wait until the last states are saved.

extension DurabilityMachine {
    /// Handles the end of an instance: fails whatever waits for it, and erases or saves its last state.
    mutating func ended(_ id: SnapshotStreamID, _ ending: DurabilityEvent.Ending) {
        guard var stream = streams.removeValue(forKey: id) else { return }
        if let sealing = stream.move.sealing.take() { effects.append(.labelled(sealing.ticket, nil)) }
        if !stream.replies.isEmpty { effects.append(.release(id, stream.replies.map(\.ticket), .ended)) }
        stream.replies = []
        stream.phase = .ended(wasStopping: stream.isStopping)
        offerRow(&stream)
        // Erase up to this instance's own epoch. The stop's tombstone does not cover an instance that started here
        // after the stop, before this node heard of it.
        if ending == .stopped, stream.policy.hasState { erase(stream.child.id, at: stream.epoch.stamp) }
        guard ending == .other, stream.policy.hasState else { return remove(stream) }
        scheduleRepair(afterEndOf: stream)

        // The fence is done, so the last state can go to the store's queue, and the stream need not linger.
        let mayFinishNow = stream.status == .serving && (isReached(node, stream.fence.reach) || settings.store == .none)
        if mayFinishNow {
            adoptMovedState(&stream)
            saveLastState(&stream)
            keepLastState(of: &stream)
            return remove(stream)
        }
        keepLastState(of: &stream)
        streams[id] = stream
        lingering.insert(id)
        change(id) { $0.chooseReplicas(&$1) }
    }

    /// Queues the last state for the store. It may not be queued yet, if the store is still writing an earlier one.
    private mutating func saveLastState(_ stream: inout SnapshotStream) {
        guard settings.store != .none, let latest = stream.latest, latest.epoch == stream.epoch else { return }
        if !stream.source.hasAcknowledged(latest.number, on: node) { save(latest, &stream) }
    }

    /// If the instance has moved away, makes the state that it sent its last snapshot, so that this node saves it. The
    /// move's target may stop before it saves, as when all nodes leave.
    private mutating func adoptMovedState(_ stream: inout SnapshotStream) {
        guard let handed = stream.move.handed, handed.mailbox.epoch == stream.epoch else { return }
        // Keep the ancestry that the target was sent. With a newer one, the target would see this state as a conflict.
        stream.lineage = handed.lineage
        took(handed, changed: handed.mailbox.version, isLast: true, &stream)
    }

    /// Whether an ended instance's last state still waits for the store to answer its fence, or to keep it.
    func needsStore(_ stream: SnapshotStream) -> Bool {
        guard settings.store != .none, current[stream.child.id] == stream.id else { return false }
        switch stream.status {
        case .fencing, .confirming: return stream.last != nil
        case .serving:
            guard let latest = stream.latest, latest.epoch == stream.epoch else { return false }
            return !stream.source.hasAcknowledged(latest.number, on: node)
        case .outranked, .outdated: return false
        }
    }

    /// Forgets a stream. Flushes finish with the last stream that lingers.
    mutating func remove(_ stream: SnapshotStream) {
        close(stream.fence.number)
        if !stalled.isEmpty { stalled[stream.id] = nil }
        if current[stream.child.id] == stream.id { current[stream.child.id] = nil }
        // Its successor may have sent a state while it ended.
        updateStandby(of: stream.child.id)
        // The node may leave at once. The members would take its directory for lost unless they hear otherwise first.
        if repair.isEvacuated, streams.isEmpty { closeGaps() }
        guard lingering.remove(stream.id) != nil, lingering.isEmpty else { return }
        for ticket in flushes { effects.append(.finished(ticket, nil)) }
        flushes = []
    }
}
