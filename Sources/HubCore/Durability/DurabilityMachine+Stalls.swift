// SPDX-License-Identifier: Apache-2.0

// Finds instances whose turns stay uncommitted for too long, and tells operators what each of them waits for.
//
// A turn is *committed* when the store and the replicas have acknowledged a snapshot that includes it.
//
// A *stream* (`SnapshotStream`) has one local instance's snapshots and waiting replies. `stream.source.version` counts
// the turns that need saving.
extension DurabilityMachine {
    /// Sets a timer if the stream has turns to commit. A busy stream has one timer at a time.
    mutating func watchCommit(_ stream: inout SnapshotStream) {
        guard !stream.timers.watchesCommit, stream.policy.hasState, !isCopied(stream.source.version, stream) else {
            return
        }
        stream.timers.watchesCommit = true
        let since = now.advanced(by: stream.policy.interval)
        due.add(.commit(stream.id, turns: stream.source.version, since: since), at: now.advanced(by: Limits.stallCheck))
    }

    /// Handles that timer. Marks the stream as stalled if `turns` have been uncommitted for too long, and checks again
    /// later.
    mutating func checkCommit(of turns: UInt64, since: Instant, _ stream: inout SnapshotStream) {
        guard !isCopied(turns, stream) else { return (stream.timers.watchesCommit, stalled[stream.id]) = (false, nil) }
        if since.duration(to: now) >= Limits.stall { stalled[stream.id] = since }
        due.add(.commit(stream.id, turns: turns, since: since), at: max(now, since).advanced(by: Limits.stallCheck))
    }

    package var stalledChildren: [ChildID] { stalled.keys.compactMap { streams[$0]?.child.id } }

    package func stalls(of children: [ChildID]) -> [Stall] {
        children.compactMap { child in
            guard let id = current[child], let since = stalled[id], let stream = streams[id] else { return nil }
            return Stall(child: child, work: .commit, since: since, awaited: awaited(by: stream))
        }
    }

    private func awaited(by stream: SnapshotStream) -> String {
        guard placement.hasQuorum else { return ViewDoubt.noQuorum.awaited }
        if case .outranked = stream.status { return "a new epoch, or the end of a later instance" }
        if stream.status.isOutdated { return "its restart from a later state" }
        if let unsavable = stream.unsavable, unsavable.turns != nil {
            return "a state that can be saved: \(unsavable.why)"
        }
        let lagging = stream.source.lagging
        if let fence = stream.fence.number.flatMap({ fences.open[$0] }),
            stream.status != .serving || lagging.contains(where: { !isReached($0, stream.fence.reach) })
        {
            return awaited(by: fence)
        }
        if !lagging.isEmpty {
            return lagging.map { $0 == node ? "the store" : "its copy on \($0)" }.joined(separator: " and ")
        }
        return stream.replicas.areTooFew ? "another member to hold a copy" : "a snapshot of its state"
    }
}
