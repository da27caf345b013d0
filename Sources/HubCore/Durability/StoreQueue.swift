// SPDX-License-Identifier: Apache-2.0

/// Names one of a hub's records in its store.
package enum StoreKey: Hashable, Sendable {
    /// A child's specification, and whether it should run.
    case child(ChildID)
    case state(ChildID)
    /// The highest epoch that has fenced a child, in a shared store.
    case fence(ChildID)
    /// A state that was set aside.
    case aside(String)
    /// What a node remembers of the hub itself.
    case hub(ChildID)
    /// A part of a journal, and an entry of the index of sleepers that are due, each by its name in the store.
    case piece(ChildID)
    case hint(ChildID)
}

package struct StoreWrite: Sendable {
    package let key: StoreKey
    package let version: [UInt8]
    /// Empty for a tombstone.
    package let value: [UInt8]
    package let ticket: StoreTicket
    /// A state that is encoded only when its turn comes, because that depends on what the store has by then.
    package var state: (copy: FoundCopy, givenAt: UInt64)? {
        get { states.first }
        set { states = newValue.map { [$0] } ?? [] }
    }
    private var states: [(copy: FoundCopy, givenAt: UInt64)] = []

    /// About how much of a batch it takes.
    var byteCount: Int {
        states.first.map { min($0.copy.state.byteCount, $0.copy.state.isJournal ? Limits.journalTailBytes : .max) }
            ?? value.count
    }

    package init(_ key: StoreKey, version: [UInt8], value: [UInt8], ticket: StoreTicket = .none) {
        self.key = key
        self.version = version
        self.value = value
        self.ticket = ticket
    }
}

/// The records that a hub has yet to write. They leave in one batch at a time, and only the newest of each key waits.
///
/// A slow, full or unavailable store blocks nothing. Records stay queued until it recovers.
package struct StoreQueue: Sendable {
    private struct Waiting {
        var write: StoreWrite
        /// The position in the write order. A newer record for the same key inherits it.
        let number: UInt64
    }

    private var waiting: [StoreKey: Waiting] = [:]
    private var order = PiecedQueue<StoreKey>()
    /// In flight, or awaiting a retry.
    private var batch: [StoreWrite] = []
    /// The places in `batch`, once a read has needed them.
    private var places: [StoreKey: Int] = [:]
    /// The number of the last record that was added.
    package private(set) var last: UInt64 = 0
    /// Whether a writer is at work, or is about to be.
    package private(set) var isWriting = false
    /// Failed writes in a row.
    package private(set) var failures = 0

    package init() {}

    package var unsaved: Int { batch.count + waiting.count }

    /// A record that a newer one replaces in the queue is not answered.
    ///
    /// - Returns: whether a writer must begin to ``take()``.
    package mutating func add(_ write: StoreWrite) -> Bool {
        last += 1
        if let place = waiting.index(forKey: write.key) {
            // Records that are encoded concurrently may arrive out of order.
            if write.version.lexicographicallyPrecedes(waiting.values[place].write.version) { return false }
            waiting.values[place].write = write
        } else {
            waiting[write.key] = Waiting(write: write, number: last)
            order.append(write.key)
        }
        defer { isWriting = true }
        return !isWriting
    }

    /// The newest record of a key that the store has not acknowledged. Reads must take it into account.
    package mutating func unwritten(_ key: StoreKey) -> StoreWrite? {
        if unsaved == 0 { return nil }
        if places.isEmpty { for place in batch.indices { places[batch[place].key] = place } }
        let (queued, sent) = (waiting[key]?.write, places[key].map { batch[$0] })
        guard let queued, let sent else { return queued ?? sent }
        return queued.version.lexicographicallyPrecedes(sent.version) ? sent : queued
    }

    /// Whether the records up to a value of ``last`` are written. Ask between two batches.
    package func hasWritten(through number: UInt64) -> Bool {
        batch.isEmpty && number < order.first.flatMap { waiting[$0]?.number } ?? .max
    }

    /// The batch to write, which is the same again after a failure; `nil` ends the writer's work.
    package mutating func take() -> [StoreWrite]? {
        if !batch.isEmpty { return batch }
        var bytes = 0
        while batch.count < Limits.storeBatch, let key = order.first, let place = waiting.index(forKey: key) {
            bytes += waiting.values[place].write.byteCount
            guard batch.isEmpty || bytes <= Limits.storeBatchBytes else { break }
            _ = order.popFirst()
            batch.append(waiting.remove(at: place).value.write)
        }
        isWriting = !batch.isEmpty
        return isWriting ? batch : nil
    }

    /// The store has taken the batch.
    ///
    /// - Parameter answer: what became of one record.
    package mutating func written(_ answer: (StoreKey) -> StoreAnswer) -> [DurabilityEvent] {
        defer { (batch, places, failures) = ([], [:], 0) }
        return batch.compactMap { $0.ticket == .none ? nil : .storeAnswered($0.ticket, answer($0.key)) }
    }

    /// How long a directory should let records gather before its next flush. A flush costs about the same for few as for
    /// many, and the callers of a batch come back soon. A few callers are never delayed.
    package func pause(after count: Int, writtenIn time: Duration) -> Duration? {
        guard count >= Limits.gathering.records.lowerBound, waiting.count < Limits.gathering.records.upperBound else {
            return nil
        }
        return min(time * 2, Limits.gathering.time)
    }

    /// The store has failed. The records behind the batch are not stored either.
    ///
    /// - Returns: the answers, and the time until the next attempt. That stays well below a call's deadline, because
    ///   records that are added meanwhile are answered only then.
    package mutating func failed(_ why: String, hurries: Bool) -> (answers: [DurabilityEvent], pause: Duration) {
        failures += 1
        let behind = waiting.values.sorted { $0.number < $1.number }.map(\.write)
        let answers = (batch + behind).compactMap {
            $0.ticket == .none ? nil : DurabilityEvent.storeAnswered($0.ticket, .failed(why))
        }
        return (answers, Limits.storeRetry * (hurries ? 1 : min(failures, 4)))
    }
}
