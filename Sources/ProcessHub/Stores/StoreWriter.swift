// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import Logging
internal import Synchronization

/// Writes what a hub keeps: what waits goes together, one batch after the other, and of one key only the newest.
///
/// A store that is slow, full or away stops nobody: what it did not take waits, and is written when it does.
final class StoreWriter: Sendable {
    enum Outcome: Sendable {
        case kept
        /// The store has a later version.
        case refused
        /// It is tried again, and told again, unless the store has no room for it.
        case failed(String)
    }

    private struct Waiting {
        var record: StoredRecord
        /// Of all that was written; a newer record takes the place of an older one.
        let number: UInt64
        var done: (@Sendable (Outcome) -> Void)?
    }

    private struct Flush {
        let number: UInt64
        let done: @Sendable (String?) -> Void
    }

    private struct State {
        var waiting: [StoredRecord.Key: Waiting] = [:]
        var order = PiecedQueue<StoredRecord.Key>()
        /// What the store has and has not answered, or did not take.
        var batch: [StoredRecord.Key: Waiting] = [:]
        var last: UInt64 = 0
        var flushes: [Flush] = []
        /// Children that are to run and whose record is too large for the store, with the reason.
        var oversized: [ChildID: String] = [:]
        var isWriting = false
        var failures = 0
        /// What the store did not take is tried again once this opens, or in time.
        var pause: Latch?
        /// Who waits until all is written.
        var ends: [Latch] = []

        var unsaved: Int { batch.count + waiting.count }
    }

    private let store: any HubStore
    private let meters: Meters
    private let showUnsaved: @Sendable (Int) -> Void
    private let deadlines: Deadlines
    private let patience: Duration
    private let logger: Logger
    private let faults = LogRate()
    private let state = Mutex(State())

    /// - Parameter patience: after how long a write is cancelled, and made again with twice the time.
    init(
        _ store: any HubStore, of hub: HubID, _ calls: CallDriver, _ logger: Logger,
        patience: Duration = Limits.storeAnswer
    ) {
        self.store = store
        self.logger = logger
        self.patience = patience
        meters = calls.meters
        deadlines = calls.deadlines
        showUnsaved = meters.unsavedRecords(of: hub.rawValue)
    }

    /// - Parameter done: what became of the record, or of a newer one of its key; none if a newer one has a `done` of its own.
    func write(_ record: StoredRecord, done: (@Sendable (Outcome) -> Void)? = nil) {
        let isFirst = state.withLock { state in
            state.last += 1
            if var known = state.waiting[record.key] {
                // Later of two that were encoded side by side.
                guard !record.version.lexicographicallyPrecedes(known.record.version) else { return false }
                known.record = record
                known.done = done
                state.waiting[record.key] = known
            } else {
                state.waiting[record.key] = Waiting(record: record, number: state.last, done: done)
                state.order.append(record.key)
            }
            defer { state.isWriting = true }
            return !state.isWriting
        }
        show()
        // It ends when everything is written.
        if isFirst { Task.detached { await self.work() } }
    }

    /// Again if it changed meanwhile, so that of two threads the later count stays.
    private func show() {
        var shown: Int?
        while case let count = state.withLock({ $0.unsaved }), count != shown {
            showUnsaved(count)
            shown = count
        }
    }

    /// What was given to ``write(_:done:)`` and is perhaps not in the store yet.
    func unwritten(_ key: StoredRecord.Key) -> StoredRecord? {
        state.withLock { ($0.waiting[key] ?? $0.batch[key])?.record }
    }

    /// Does something once all that was given until now is written, or could not be: then with the reason.
    func afterWrites(_ done: @escaping @Sendable (String?) -> Void) {
        let isIdle = state.withLock { state in
            if !state.isWriting { return true }
            state.flushes.append(Flush(number: state.last, done: done))
            return false
        }
        if isIdle { done(nil) }
    }

    /// Nothing comes any more: all is written, however often that fails, or time is up.
    ///
    /// - Returns: how many records the store has not taken.
    func finish(by end: Instant) async -> Int {
        let isOver = Latch()
        let (isWriting, pause) = state.withLock { state in
            if state.isWriting { state.ends.append(isOver) }
            return (state.isWriting, state.pause)
        }
        guard isWriting else { return 0 }
        pause?.open()
        _ = await isOver.wait(atMost: Clock.elapsed().duration(to: end))
        return state.withLock { $0.unsaved }
    }

    // MARK: - One batch after the other

    private func work() async {
        var time = patience
        while let batch = take() {
            switch await deadlines.within(time, { [store] in try await store.write(batch) }) {
            case .success(let refused)?:
                told(refused, of: batch)
                time = patience
            case .failure(let fault as OversizedRecords)?: told(fault.refused, fault, of: batch)
            case .failure(let error)?: await failed("\(error)".capped(bytes: Limits.shownBytes))
            case nil:
                // Should it be carried out late, its versions keep it from doing harm.
                await failed("no answer in \(time)")
                time *= 2
            }
            show()
        }
        let ends = state.withLock { state -> [Latch] in
            guard !state.isWriting else { return [] }  // somebody else goes on already
            defer { state.ends = [] }
            return state.ends
        }
        for end in ends { end.open() }
    }

    private func take() -> [StoredRecord]? {
        state.withLock { state in
            if !state.batch.isEmpty { return state.batch.values.map(\.record) }
            var (records, bytes) = ([StoredRecord](), 0)
            while records.count < Limits.storeBatch, let key = state.order.first, let next = state.waiting[key],
                records.isEmpty || bytes + next.record.value.count <= Limits.storeBatchBytes
            {
                _ = state.order.popFirst()
                state.waiting[key] = nil
                state.batch[key] = next
                records.append(next.record)
                bytes += next.record.value.count
            }
            state.isWriting = !records.isEmpty
            return records.isEmpty ? nil : records
        }
    }

    /// Why the store has no room for one of these children, if so.
    func oversized(among children: [ChildID]) -> String? {
        state.withLock { state in
            if state.oversized.isEmpty { return nil }
            return children.first { state.oversized[$0] != nil }.flatMap { state.oversized[$0] }
        }
    }

    private func told(_ refused: Set<StoredRecord.Key>, _ fault: OversizedRecords? = nil, of batch: [StoredRecord]) {
        if let fault { log(fault) }
        func outcome(of key: StoredRecord.Key) -> Outcome {
            if let why = fault?.reason(for: key) { return .failed(why) }
            return refused.contains(key) ? .refused : .kept
        }
        let (done, flushed, wasFailing) = state.withLock { state in
            defer {
                state.batch = [:]
                state.failures = 0
            }
            if fault != nil || !state.oversized.isEmpty {
                for record in batch where record.key.part == .child {
                    state.oversized[record.key.child] = fault?.reason(for: record.key)
                }
            }
            let done = batch.compactMap { record in
                state.batch[record.key]?.done.map { ($0, outcome(of: record.key)) }
            }
            let first = state.order.first.flatMap { state.waiting[$0]?.number } ?? .max
            let flushed = state.flushes.filter { $0.number < first }
            state.flushes.removeAll { $0.number < first }
            return (done, flushed, state.failures > 0)
        }
        if wasFailing { logger.notice("the store takes records again") }
        for (done, outcome) in done { done(outcome) }
        for flush in flushed { flush.done(nil) }
    }

    private func log(_ fault: OversizedRecords) {
        meters.count(.failedStore)
        guard faults.admits(at: Clock.elapsed()) else { return }
        logger.error("the store has no room for it: it is lost if all nodes end", metadata: ["why": "\(fault)"])
    }

    private func failed(_ why: String) async {
        let (done, flushes, unsaved, failures) = state.withLock { state in
            state.failures += 1
            defer { state.flushes = [] }
            // What waits behind the batch is not stored either.
            let done = state.batch.values.compactMap(\.done) + state.waiting.values.compactMap(\.done)
            return (done, state.flushes, state.unsaved, state.failures)
        }
        meters.count(.failedStore)
        if failures % 10 == 1, faults.admits(at: Clock.elapsed()) {
            logger.error(
                "the store took nothing: what is not stored is lost if all nodes end",
                metadata: ["records": "\(unsaved)", "why": "\(Escaped(why))"])
        }
        for done in done { done(.failed(why)) }
        for flush in flushes { flush.done(why) }
        let pause = Latch()
        let isEnding = state.withLock { state in
            state.pause = pause
            return !state.ends.isEmpty
        }
        // Far shorter than a call may take: who comes meanwhile is told after the next attempt.
        _ = await pause.wait(atMost: Limits.storeRetry * (isEnding ? 1 : min(failures, 4)))
    }
}
