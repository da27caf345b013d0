// SPDX-License-Identifier: Apache-2.0

package import HubCore

/// Turns each batch of a ``StoreQueue`` into the writes that a store gets, in an order that is safe if the node crashes
/// between any two.
///
/// A state may need two other kinds of records. Its *timer index entry* says when to wake the process. A long journal
/// is cut into *chunks*, so that a save writes only the new end. A *lane* has one write in flight.
///
/// Those records are written first, and the state only once the store has them. A store that keeps the order within a
/// write gets the index entry in the same write as the state. No chunk that the stored state needs is ever overwritten.
/// Chunks that it no longer needs are deleted afterwards. If that deletion is lost, they only take room until a sweep.
///
/// A shared store may *go back*, which means that it loses acknowledged writes, as in a failover. ``WriteSentinels``
/// notice that with the next write, before it is acknowledged. The plan then forgets all that it knew of the store, and
/// plans the batches in flight anew.
package struct StorePlan: Sendable {
    /// What the store has of a child that has a long journal, an index entry or a history.
    private struct Stored: Sendable {
        var epoch: Epoch
        var version: [UInt8]
        /// The chunks that the stored state refers to.
        var runs: [JournalRun] = []
        /// Where the chunks end; `nil` if the next state must not rely on them.
        var position: JournalPosition?
        /// The tag that this instance has last used in the names of its chunks. See ``JournalRun``.
        var tag: UInt64?
        /// When the state is due, and the time of an index entry that is no later.
        var timerEntry: (due: UInt64, time: UInt64)?
        /// A long journal was written whole, and its instance's next save makes chunks of it.
        var isUncut = false
        /// The serial of the last record of its history that this epoch has written.
        var history: UInt64 = 0

        /// Whether there is anything to remember.
        var isWorthRemembering: Bool { isUncut || timerEntry != nil || !runs.isEmpty || history > 0 }
    }

    /// An index entry or a chunk, which must be written before its state. A chunk's bytes are copied out of the journal
    /// only when it is sent.
    private struct Prerequisite: Sendable {
        let write: StoreWrite
        let child: ChildID
        var source: (state: HandedState, range: Range<Int>)?
    }

    private struct Batch: Sendable {
        /// The writes that must precede the states, in reverse order.
        var early: [Prerequisite] = []
        var earlyUnderWay = 0
        var writes: [StoreWrite] = []
        /// What the store will have afterwards.
        var planned: [(child: ChildID, stored: Stored)] = []
        var chunked: Set<ChildID> = []
        /// The size of the long journals that are written whole.
        var uncutBytes = 0
        /// The states that are answered without being written.
        var withheld: [StoreKey: StoreAnswer] = [:]
        var time = Duration.zero
        /// Only sentinels are under way.
        var isChecking = false
    }

    package private(set) var queue: StoreQueue
    private let isShared: Bool
    private let keepsOrder: Bool
    /// A cache in two generations: the recently used children, and those used before them.
    private var stored: [ChildID: Stored] = [:]
    private var older: [ChildID: Stored] = [:]

    private var batches: [Batch?] = StoreLane.allCases.map { _ in nil }
    /// The states whose new chunks are stored, but whose own write has failed. The store may have applied that write
    /// all the same, so a retry must repeat it unchanged.
    private var pinned: [ChildID: (write: StoreWrite, stored: Stored)] = [:]
    private var sweeps: [ChunkSweep] = []

    package private(set) var sentinels: WriteSentinels?
    private var storeLossCount: UInt16 = 0
    /// The store has failed since the last write, so it may be another server by now.
    private var isDoubted = false
    private var hasJustGoneBack = false

    /// - Parameters:
    ///   - keepsOrder: whether no record of a write takes effect before an earlier one.
    ///   - sentinels: for a shared store.
    package init(isShared: Bool, keepsOrder: Bool = false, sentinels: WriteSentinels? = nil) {
        self.isShared = isShared
        self.keepsOrder = keepsOrder
        self.sentinels = sentinels
        queue = StoreQueue(isShared: isShared)
    }

    package mutating func add(_ write: StoreWrite) { queue.add(write) }

    package mutating func laneToBegin() -> StoreLane? { queue.laneToBegin() }

    package var backlog: (unsaved: Int, wait: Duration) { (queue.unsaved, queue.expectedWait) }
    package var lateAfter: Duration { queue.lateAfter }
    package var hasWaiting: Bool { queue.hasWaiting }
    package mutating func isLate(_ lane: StoreLane) { queue.isLate(lane) }
    package mutating func unwritten(_ key: StoreKey) -> StoreWrite? { queue.unwritten(key) }

    package mutating func failed(_ why: String, in lane: StoreLane, hurries: Bool) -> StoreOutcome {
        isDoubted = true
        return queue.failed(why, in: lane, hurries: hurries)
    }

    /// Writes no more sentinels, unless a write is under way.
    ///
    /// - Returns: the sentinels that may be deleted.
    package mutating func endSentinels() -> [StoreSentinel] { queue.isWriting ? [] : sentinels.take()?.all ?? [] }

    /// Handles a read that has looked for this node's sentinels. If one is missing, a write is queued to check, because
    /// the read may only have met a lagging replica.
    ///
    /// - Parameter found: `nil` if the read has failed.
    package mutating func polled(for asked: [StoreSentinel], found: Set<StoreSentinel>?) {
        if sentinels == nil || found?.isSuperset(of: asked) == true { return }
        isDoubted = true
        if found != nil { queue.add(.probe) }
    }

    package mutating func takeSweeps() -> [ChunkSweep] {
        defer { sweeps = [] }
        return sweeps
    }

    // MARK: What the store has

    private subscript(child: ChildID) -> Stored? {
        get { stored.isEmpty && older.isEmpty ? nil : stored[child] ?? older[child] }
        set {
            if !older.isEmpty { older[child] = nil }
            if stored.count >= Limits.rememberedRecords { older = stored; stored = [:] }
            stored[child] = newValue
        }
    }

    /// Records that a state with chunks was read. The next save builds on those chunks only once they are known to be
    /// complete.
    package mutating func saw(_ head: StoredHead, of child: ChildID) {
        let version = head.copy.version
        guard self[child]?.version.lexicographicallyPrecedes(version) ?? true else { return }
        let tag = head.runs.last.flatMap { $0.epoch == head.copy.epoch ? $0.tag : nil }
        self[child] = Stored(epoch: head.copy.epoch, version: version, runs: head.runs, tag: tag)
    }

    /// Records whether the chunks of a state were complete when they were read. The state may have been replaced
    /// meanwhile.
    package mutating func checked(_ head: StoredHead, of child: ChildID, isWhole: Bool) {
        guard let known = self[child] else { return }
        if !isWhole {
            self[child]?.position = nil
        } else if known.version == head.copy.version, known.runs == head.runs {
            self[child]?.position = head.copy.state.continues
        }
    }
}

// MARK: - Batches

extension StorePlan {
    /// The records to write next; `nil` ends the work of the lane's writer.
    package mutating func take(in lane: StoreLane, at wall: WallTime) -> [StoreWrite]? {
        if let probe = queue.probe(in: lane) { return probe }
        guard let batch = batches[lane.rawValue] ?? queue.take(in: lane).map({ plan($0, at: wall) }) else { return nil }
        batches[lane.rawValue] = batch
        guard let sentinels = sentinels?.take(in: lane) else { return take(from: batch, in: lane) }
        // After a failure, first write only the sentinels. If the store has gone back, a state could otherwise refer to
        // lost chunks until the next write.
        let checksFirst = isDoubted && !batch.planned.isEmpty && sentinels.count > 1
        batches[lane.rawValue]?.isChecking = checksFirst
        return checksFirst ? sentinels : take(from: batch, in: lane) + sentinels
    }

    /// Returns the batch's next prerequisites, or its states and other records once none are left.
    private mutating func take(from batch: Batch, in lane: StoreLane) -> [StoreWrite] {
        if batch.early.isEmpty {
            return batch.withheld.isEmpty ? batch.writes : batch.writes.filter { batch.withheld[$0.key] == nil }
        }
        var writes = [StoreWrite]()
        var bytes = 0
        for next in batch.early.reversed() {
            if writes.count >= Limits.storeBatch || bytes >= Limits.storeBatchBytes { break }
            let value = next.source.map { $0.state.content(in: $0.range) } ?? next.write.value
            writes.append(StoreWrite(next.write.key, version: next.write.version, value: value))
            bytes += value.count
        }
        batches[lane.rawValue]?.earlyUnderWay = writes.count
        return writes
    }

    /// Handles the store's answer to the records that ``take(in:at:)`` returned.
    ///
    /// - Parameter answer: what became of one record.
    package mutating func written(in lane: StoreLane, took time: Duration, _ answer: (StoreKey) -> StoreAnswer)
        -> StoreOutcome
    {
        if queue.probe(in: lane) != nil {
            let pinned = giveUp(batches[lane.rawValue].take() ?? Batch())
            return queue.probed(in: lane, took: time, pinned: pinned)
        }
        if sentinels?.written(in: lane, answer) == true { return wentBack() }
        isDoubted = false
        hasJustGoneBack = false
        guard batches[lane.rawValue]?.isChecking == false, var batch = batches[lane.rawValue].take() else {
            return StoreOutcome()
        }
        batch.time = max(batch.time, time)
        // Prerequisites were written. A state whose prerequisite has failed is not written.
        guard batch.early.isEmpty else {
            for done in batch.early.suffix(batch.earlyUnderWay) {
                switch (answer(done.write.key), done.write.key) {
                // An index entry is refused only after a later state has been seen.
                case (.done, _), (.refused, .timerEntry): break
                case (let other, _): batch.withheld[.state(done.child)] = other
                }
            }
            var outcome = StoreOutcome()
            outcome.halfSaved = batch.early.suffix(batch.earlyUnderWay).map(\.child)
            batch.early.removeLast(batch.earlyUnderWay)
            batches[lane.rawValue] = batch
            return outcome
        }
        let withheld = batch.withheld
        let outcome = queue.written(in: lane, took: batch.time) { key in
            withheld.isEmpty ? answer(key) : withheld[key] ?? answer(key)
        }
        for (child, new) in batch.planned {
            if !pinned.isEmpty { pinned[child] = nil }
            switch withheld[.state(child)] ?? answer(.state(child)) {
            case .done, .fence: replaced(by: new, of: child)
            default: break
            }
        }
        return outcome
    }

    /// Forgets all that was known of the store. The queue keeps each lane's records until they are answered, so the
    /// next ``take(in:at:)`` plans them again.
    private mutating func wentBack() -> StoreOutcome {
        stored = [:]
        older = [:]
        pinned = [:]
        sweeps = []
        isDoubted = false
        batches = batches.map { _ in nil }
        storeLossCount &+= 1
        var outcome = StoreOutcome()
        outcome.answers = [.storeWentBack]
        // A store that loses every write must not keep a thread busy.
        if exchange(&hasJustGoneBack, with: true) { outcome.pause = Limits.storeRetry }
        return outcome
    }

    /// Drops the plan of a failed batch. Its states are planned anew, although the store may have them or get them
    /// late.
    ///
    /// - Returns: the keys of the states that must be retried unchanged.
    private mutating func giveUp(_ batch: Batch) -> Set<StoreKey> {
        var keys: Set<StoreKey> = []
        for (child, new) in batch.planned {
            self[child]?.timerEntry = nil
            guard batch.early.isEmpty, batch.chunked.contains(child), batch.withheld[.state(child)] == nil,
                let write = batch.writes.first(where: { $0.key == .state(child) })
            else { continue }
            pinned[child] = (write, new)
            keys.insert(write.key)
        }
        return keys
    }

    /// A newer state replaces a pinned one. The store may have either the pinned state or the one before, so the chunks
    /// of both must be deleted.
    private mutating func unpin(_ child: ChildID) {
        guard let lost = pinned.removeValue(forKey: child)?.stored else { return }
        var known = self[child] ?? lost
        known.runs += lost.runs.filter { !known.runs.contains($0) }
        known.position = nil
        known.timerEntry = nil
        self[child] = known
    }

    /// Records that a new state is stored, and queues the deletion of the chunks that it no longer needs.
    private mutating func replaced(by new: Stored, of child: ChildID) {
        let old = self[child]
        self[child] = new.isWorthRemembering ? new : nil
        for run in old?.runs ?? [] where !new.runs.contains(where: { $0.epoch == run.epoch && $0.tag == run.tag }) {
            for name in run.chunks(0..<run.count, of: child) {
                queue.add(StoreWrite(deleting: name, version: new.version, storeLossCount: storeLossCount))
            }
        }
        // After an instance's first save that involves chunks, search for those that earlier instances left behind.
        guard old?.epoch != new.epoch || old?.runs.isEmpty == true, !new.runs.isEmpty || old?.runs.isEmpty == false
        else { return }
        let first = old?.runs.first?.epoch ?? .none
        sweeps.append(
            ChunkSweep(
                of: child, from: first, head: (new.epoch, new.version), keeping: new.runs,
                storeLossCount: storeLossCount))
    }

    private mutating func plan(_ writes: [StoreWrite], at wall: WallTime) -> Batch {
        var batch = Batch()
        batch.writes.reserveCapacity(writes.count)
        for write in writes {
            if let planned = plan(write, in: &batch, at: wall) { batch.writes.append(planned) }
        }
        batch.early.reverse()
        return batch
    }

    /// Encodes one record, and adds its prerequisites to the batch.
    ///
    /// - Returns: `nil` if the record is answered without being written.
    private mutating func plan(_ write: StoreWrite, in batch: inout Batch, at wall: WallTime) -> StoreWrite? {
        // Skip the deletion of a chunk if the store has lost writes since. The state that it has gone back to may need
        // the chunk.
        guard write.storeLossCount ?? storeLossCount == storeLossCount else {
            batch.withheld[write.key] = .done
            return nil
        }
        guard case .state(let child) = write.key else { return write }
        if !pinned.isEmpty, let (same, new) = pinned[child] {
            if same.version == write.version {
                // Its index entry may have been in the write that has failed.
                if keepsOrder, let timerEntry = write.state.flatMap({ StoredForm.timerEntry(for: $0.copy, of: child) })
                {
                    batch.writes.append(StoredForm.write(timerEntry))
                }
                batch.planned.append((child, new))
                var again = StoreWrite(same.key, version: same.version, value: same.value, ticket: write.ticket)
                again.fields = same.fields
                again.history = same.history
                return again
            }
            unpin(child)
        }
        let old = self[child]
        if let old, write.version.lexicographicallyPrecedes(old.version) {
            batch.withheld[write.key] = .refused
            return nil
        }
        guard let (copy, time) = write.state else {
            let epoch = Epoch(bytes: write.version.prefix(16)) ?? .none
            if old != nil { batch.planned.append((child, Stored(epoch: epoch, version: write.version))) }
            return write
        }
        var new = Stored(epoch: copy.epoch, version: write.version)
        var head = copy
        if let timerEntry = StoredForm.timerEntry(for: copy, of: child) {
            plan(timerEntry, after: old, &new, in: &batch, at: wall)
        }
        if isUncut(copy, after: old, in: batch) {
            new.isUncut = true
            batch.uncutBytes = batch.uncutBytes + copy.state.byteCount
        } else if copy.state.isJournal {
            head.state = planChunks(of: copy, child, after: old, &new, in: &batch)
        }
        if let old, old.epoch == new.epoch { new.history = old.history }
        let history = head.state.takeUnsavedHistory().filter { $0.serial > new.history }
        new.history = history.last?.serial ?? new.history
        if old != nil || new.isWorthRemembering { batch.planned.append((child, new)) }
        // A node's own store gets format 2 only if there are chunks. It may keep an outdated state for good, and one in
        // format 2 would keep an older version of the library from starting the process from a newer copy. That version
        // refuses a state with timers or an outbox anyway.
        let isNewFormat = !new.runs.isEmpty || (isShared && copy.state.isFramed)
        do {
            let value = try StoredForm.bytes(of: head, givenAt: time, after: isNewFormat ? new.runs : nil)
            var encoded = StoreWrite(write.key, version: write.version, value: value, ticket: write.ticket)
            encoded.fields = copy.state.fields
            encoded.history = history
            return encoded
        } catch {
            batch.withheld[write.key] = .failed("\(error)")
            return nil
        }
    }

    /// Adds the write of a state's index entry, unless the stored entry is enough. An entry for an earlier time is
    /// enough if it has not come due yet, because it is then moved to the state's due time.
    private func plan(
        _ timerEntry: TimerIndexEntry, after old: Stored?, _ new: inout Stored, in batch: inout Batch, at wall: WallTime
    ) {
        if let old, old.epoch == new.epoch, let (due, time) = old.timerEntry,
            due == timerEntry.time
                || (due < timerEntry.time && time > TimerIndexEntry.time(of: wall.later(by: Limits.shortestSleep)))
        {
            return new.timerEntry = (timerEntry.time, time)
        }
        let visible = timerEntry.keptInSight(at: TimerIndexEntry.time(of: wall))
        let written = keepsOrder ? visible.forSweeps(at: wall) : visible
        new.timerEntry = (timerEntry.time, written.time)
        let write = StoredForm.write(written)
        if keepsOrder {
            batch.writes.append(write)
        } else {
            batch.early.append(Prerequisite(write: write, child: timerEntry.child))
        }
    }

    /// Whether to write a long journal whole, without chunks. In a shared store, an instance's first save must write
    /// all of its journal anyway. Many entities sleep again after that save, and chunks would cost them another commit,
    /// another read at their next wake, and a deletion.
    private func isUncut(_ copy: FoundCopy, after old: Stored?, in batch: Batch) -> Bool {
        guard isShared, copy.state.isJournal, old?.epoch != copy.epoch else { return false }
        let size = copy.state.byteCount
        return size > Limits.journalTailBytes && size <= Limits.storedChunkBytes
            && batch.uncutBytes + size <= Limits.storeBatchBytes
    }

    /// Adds the writes of the journal's new chunks to the batch.
    ///
    /// - Returns: what is left for the state's own record.
    private func planChunks(
        of copy: FoundCopy, _ child: ChildID, after old: Stored?, _ new: inout Stored, in batch: inout Batch
    )
        -> HandedState
    {
        let isSameEpoch = old?.epoch == copy.epoch
        if isSameEpoch { new.tag = old?.tag }
        // Reuse the stored chunks if this journal continues them. In a shared store only this instance's own are safe,
        // because a replaced instance may still delete the chunks that it knows.
        if let old, let position = old.position, copy.state.contains(position), isSameEpoch || !isShared,
            old.runs.count < Limits.journalRuns
        {
            new.runs = old.runs
            new.position = position
        }
        let start = new.position?.count ?? 0
        if copy.state.byteCount - start > Limits.journalTailBytes {
            let tag = new.tag.map { $0 ^ 1 } ?? copy.number &* 2
            let own = new.runs.last?.epoch == copy.epoch ? new.runs.popLast() : nil
            var run = own ?? JournalRun(epoch: copy.epoch, tag: tag, count: 0)
            let starts = Array(stride(from: start, to: copy.state.byteCount, by: Limits.storedChunkBytes))
            for (name, first) in zip(run.chunks(run.count..<run.count + starts.count, of: child), starts) {
                let range = first..<min(first + Limits.storedChunkBytes, copy.state.byteCount)
                let write = StoreWrite(.chunk(name), version: new.version, value: [])
                batch.early.append(Prerequisite(write: write, child: child, source: (copy.state, range)))
            }
            batch.chunked.insert(child)
            run.count += starts.count
            new.runs = new.runs + [run]
            new.position = copy.state.position
            new.tag = run.tag
        }
        return new.position.flatMap(copy.state.changes(after:)) ?? copy.state
    }
}

// MARK: - Transactions

extension StorePlan {
    /// Encodes a state that a transaction writes, bypassing the queue. It builds on the chunks that the store has, and
    /// neither adds nor deletes any.
    ///
    /// - Parameter now: wall-clock milliseconds since 1970.
    package mutating func row(_ copy: FoundCopy, of child: ChildID, at now: UInt64) throws(WireFault) -> TransactionRow
    {
        var head = copy
        var runs: [JournalRun] = []
        if let old = self[child] {
            // The row may not need the stored index entry, which can then be removed. So the next save must write one.
            self[child]?.timerEntry = nil
            if old.epoch == copy.epoch, !isDoubted, queue.unwritten(.state(child)) == nil,
                let rest = old.position.flatMap(copy.state.changes(after:))
            {
                head.state = rest
                runs = old.runs
            } else {
                self[child]?.position = nil
            }
        }
        // Without chunks to build on, earlier frames would only make the row larger.
        if runs.isEmpty { head.state = try head.state.compacted() }
        let history = head.state.takeUnsavedHistory()
        let isNewFormat = !runs.isEmpty || (isShared && copy.state.isFramed)
        let value = try StoredForm.bytes(of: head, givenAt: now, after: isNewFormat ? runs : nil)
        var row = TransactionRow(child, version: copy.version, value: value)
        row.ownBytes = copy.state.ownBytes
        row.fields = copy.state.fields
        row.history = history
        row.due = StoredForm.timerEntry(for: copy, of: child)?.keptInSight(at: now).time
        return row
    }
}

extension TransactionRow {
    /// The records that a commit writes. With the fence, a shared store refuses them once the entity has a successor.
    package func writes(withFence: Bool) -> [StoreWrite] {
        var writes = [StoreWrite(.state(child), version: version, value: value)]
        writes[0].fields = fields
        writes[0].history = history
        if let due { writes.append(StoredForm.write(TimerIndexEntry(child, time: due, version: version))) }
        if withFence { writes.append(fence) }
        return writes
    }

    /// A commit that includes this record is refused once the entity has a successor, or is erased.
    package var fence: StoreWrite { StoreWrite(.fence(child), version: Array(version.prefix(16)), value: []) }
}

extension HandedState {
    fileprivate mutating func takeUnsavedHistory() -> [HistoryRecord] {
        defer { history?.unsaved = [] }
        return history?.unsaved ?? []
    }
}
