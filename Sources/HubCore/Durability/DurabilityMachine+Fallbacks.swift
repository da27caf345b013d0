// SPDX-License-Identifier: Apache-2.0

// An instance whose body has thrown saves its last state, so that a crash or a shutdown in the pause loses nothing. But
// that state may be damaged. So its node also remembers the snapshot before it, for a *fresh* start: one that follows an
// instance which could not apply the last state, or that an operator has asked for.

/// The last snapshot that a failed instance took while it ran.
struct Fallback: Sendable {
    /// The failed instance's.
    let epoch: Epoch
    /// `nil` if the process had no saved state.
    let copy: FoundCopy?
}

extension DurabilityMachine {
    /// Remembers the stream's latest snapshot, unless a reply or a send depends on the save of its last state.
    mutating func keepFallback(of id: SnapshotStreamID, changed: UInt64) {
        guard let stream = streams[id], stream.replies.isEmpty, !stream.policy.isSynchronous || changed <= stream.turns
        else { return }
        fallbacks[stream.child.id] = Fallback(epoch: stream.epoch, copy: stream.latest(at: now))
    }

    mutating func dropFallback(of child: ChildID) { if !fallbacks.isEmpty { fallbacks[child] = nil } }

    /// What a fresh start gets instead of the failed instance's last state; `nil` if its fence has found any other.
    func fallBack(_ fence: Fence, _ choice: StateChoice, _ fenced: Fenced) -> Recovery? {
        guard fence.activating.isFresh, let fallback = fallbacks[fence.child], choice.winner?.epoch == fallback.epoch,
            choice.losers.isEmpty, fence.chosen == nil
        else { return nil }
        // The lineage stays that after the last state, so the new instance's first save replaces that state.
        var fenced = fenced
        fenced.startingCopy = fallback.copy
        fenced.isStored = false
        fenced.lineage.unchangedSince = nil
        return .run(fallback.copy, isUnbroken: false, fenced)
    }
}
