// SPDX-License-Identifier: Apache-2.0

// Applies changes of the registry to saved states: a stop erases a child's state, and new metadata is saved with it.
//
// A tombstone supersedes a child's states up to a stamp.
//
// A child's *stream* has its instance's snapshots. It *lingers* after the instance has ended, until the last state is
// saved. `hasSleepers` says that some child of the hub sleeps when idle.
extension DurabilityMachine {
    /// Leaves a tombstone in place of a stopped child's state.
    mutating func erase(_ stop: StoppedChild, isAwaited: Bool) {
        // Skip a kind that is known to have no state. A kind that this node does not know may have one.
        guard stop.kind.map({ settings.kinds[$0]?.hasState ?? true }) ?? (hasSleepers || settings.store == .none) else {
            return
        }
        replicaCache.dropPossibleForks(of: stop.child)
        endLingering(of: stop.child)
        // With a shared store, only the node that made the stop writes the tombstone, unless a call here could wake the
        // child before that write.
        let isOwn = stop.writer == view?[node]?.incarnation
        guard settings.store != .shared || hasSleepers || isOwn || isAwaited else {
            // Remember the stop in memory: the id may be started here before that write, and must not get the old
            // state.
            return replicaCache.noteStop(of: stop.child, at: stop.stamp)
        }
        erase(stop.child, at: stop.stamp)
    }

    /// Gives up saving the last state of an instance that has ended.
    private mutating func endLingering(of child: ChildID) {
        if let id = current[child], lingering.contains(id), let stream = streams.removeValue(forKey: id) {
            remove(stream)
        }
    }

    /// Writes a tombstone for the child's states up to `stamp`, or remembers the stop in memory if there is no store.
    mutating func erase(_ child: ChildID, at stamp: Stamp) {
        dropFallback(of: child)
        guard settings.store != .none else { return replicaCache.noteStop(of: child, at: stamp) }
        effects.append(.store(.none, .erase(child, at: stamp)))
        countWrite()
        if recordsFences { effects.append(.store(.none, .saveFence(child, Epoch(stamp), expires: true))) }
    }

    /// Handles the registry's changed rows. A stop that erases states also comes as the event `stopped`.
    mutating func published(_ rows: [ReadRow]) {
        var notices = HostNotices()
        for row in rows {
            let kept = replicaCache[row.child]
            if row.end != nil || row.host.map({ $0.node != node }) == true { dropFallback(of: row.child) }
            if case .desired(_, let metadata, let tags, _) = row.content {
                if hasSleepers { revise(row.child, metadata: metadata, tags: tags) }
                if row.hasNewArguments { replaceStandby(of: row.child) }
                reviewCopy(kept, ofRegistered: row, &notices)
            } else if case .stopped(nil)? = row.end, kept?.copy.hasState != false {
                // The child was stopped without erasing its state, so this node keeps its copy.
                if current[row.child].flatMap({ streams[$0] })?.latest == nil { endLingering(of: row.child) }
                endStandby(of: row.child, isStopped: true)
                forgetPromiseLater(row.child)
            } else if row.end != nil {
                dropCopy(kept, of: row.child, &notices)
            }
        }
        tellHosts(notices)
    }

    /// Saves changed metadata and tags with the state, which is all that is stored of a sleeping child.
    private mutating func revise(_ child: ChildID, metadata: [String: MetadataValue], tags: Set<String>) {
        guard let id = current[child], let known = streams[id]?.child, known.idle != nil,
            known.metadata != metadata || known.tags != tags
        else { return }
        change(id) { _, stream in
            stream.child.metadata = metadata
            stream.child.tags = tags
            stream.source.renewed()
        }
    }
}
