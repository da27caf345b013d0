// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import HubWire
internal import Logging
internal import Synchronization

/// Gives the batches of a hub's ``StoreQueue`` to its store, with a time limit, and reports what became of them.
final class StoreWriter: Sendable {
    private struct Flush {
        let number: UInt64
        let done: @Sendable (String?) -> Void
    }

    private struct State {
        var plan: StorePlan
        var queue: StoreQueue { plan.queue }
        var answer: (@Sendable ([DurabilityEvent]) -> Void)?
        var flushes: [Flush] = []
        /// Desired children whose records are too large for the store, with the reason.
        var oversized: [ChildID: String] = [:]
        /// Opened to cut the retry backoff short.
        var pause: Latch?
        /// Opened when all records are written.
        var ends: [Latch] = []
        /// Counts the attempts that have ended. Either the store's answer or the timeout ends one.
        var attempt: UInt64 = 0
    }

    private let store: any HubStore
    private let hub: HubID
    private let meters: Meters
    private let showUnsaved: @Sendable (Int) -> Void
    private let deadlines: Deadlines
    private let patience: Duration
    private let logger: Logger
    private let faults = LogRate()
    private let wall: @Sendable () -> WallTime
    private let state: Mutex<State>

    /// - Parameter patience: the write timeout, which doubles each time it expires.
    init(
        _ store: any HubStore, of hub: HubID, _ calls: CallDriver, _ logger: Logger,
        patience: Duration = Limits.storeAnswer
    ) {
        self.store = store
        self.hub = hub
        self.logger = logger
        self.patience = patience
        state = Mutex(State(plan: StorePlan(isShared: store.isShared)))
        wall = { calls.wall }
        meters = calls.meters
        deadlines = calls.deadlines
        showUnsaved = meters.unsavedRecords(of: hub.rawValue)
    }

    /// Sets the receiver of the answers to tickets.
    func bind(_ answer: @escaping @Sendable ([DurabilityEvent]) -> Void) { state.withLock { $0.answer = answer } }

    func tell(_ answers: [DurabilityEvent]) { if !answers.isEmpty { state.withLock { $0.answer }?(answers) } }

    func write(_ write: StoreWrite) {
        let isFirst = state.withLock { $0.plan.add(write) }
        show()
        if isFirst { begin(patience: patience) }
    }

    /// Updates the gauge. Loops so that a racing thread cannot leave a stale count.
    private func show() {
        var shown: Int?
        while case let count = state.withLock({ $0.queue.unsaved }), count != shown {
            showUnsaved(count)
            shown = count
        }
    }

    /// See ``StoreQueue/unwritten(_:)``.
    func unwritten(_ key: StoreKey) -> StoreWrite? { state.withLock { $0.plan.unwritten(key) } }

    /// See ``StorePlan/saw(_:of:)``.
    func saw(_ head: StoredHead, of child: ChildID) { state.withLock { $0.plan.saw(head, of: child) } }

    /// See ``StorePlan/checked(_:of:isWhole:)``.
    func checked(_ head: StoredHead, of child: ChildID, isWhole: Bool) {
        state.withLock { $0.plan.checked(head, of: child, isWhole: isWhole) }
    }

    func record(_ write: StoreWrite) -> StoredRecord {
        StoredRecord(key: StoredRecord.Key(write.key, of: hub), version: write.version, value: write.value)
    }

    /// Calls `done` once all records queued so far are written, or with the reason if a write fails.
    func afterWrites(_ done: @escaping @Sendable (String?) -> Void) {
        let isIdle = state.withLock { state in
            if state.queue.unsaved == 0 { return true }
            state.flushes.append(Flush(number: state.queue.last, done: done))
            return false
        }
        if isIdle { done(nil) }
    }

    /// Waits at shutdown until all records are written or the deadline passes.
    ///
    /// - Returns: the number of unwritten records.
    func finish(by end: Instant) async -> Int {
        let isOver = Latch()
        let (isWriting, pause) = state.withLock { state in
            if state.queue.isWriting { state.ends.append(isOver) }
            return (state.queue.isWriting, state.pause)
        }
        guard isWriting else { return 0 }
        pause?.open()
        _ = await isOver.wait(atMost: Clock.elapsed().duration(to: end))
        return state.withLock { $0.queue.unsaved }
    }

    // MARK: - Batches

    /// One batch's time with the store. It begins before the task runs, because a directory's thread may be stuck.
    private struct Attempt {
        let number: UInt64
        let timer: TimerID
    }

    /// - Parameter fault: why the batch under way has failed.
    private func begin(patience: Duration, after fault: String? = nil) {
        let task = TurnHandle()
        // The task ends when the queue is empty, or another takes over from it.
        guard let fault else {
            let first = attempt(within: patience, in: task)
            // On a directory's own thread, a batch costs no hop to that thread and back.
            let executor = (store as? DirectoryStore)?.writingExecutor
            return task.runs(
                Task.detached(executorPreference: executor) { await self.work(first, patience: patience, in: task) })
        }
        task.runs(
            Task.detached {
                await self.failed(fault)
                await self.work(self.attempt(within: patience, in: task), patience: patience, in: task)
            })
    }

    private func attempt(within time: Duration, in task: TurnHandle) -> Attempt {
        let number = state.withLock { $0.attempt }
        let timer = deadlines.add(
            .action {
                guard self.state.withLock({ Self.end(attempt: number, &$0) }) else { return }
                // The versions make it harmless if the write is applied late.
                task.cancel()
                self.begin(patience: time * 2, after: "no answer in \(time)")
            }, at: Clock.elapsed().advanced(by: time))
        return Attempt(number: number, timer: timer)
    }

    /// - Returns: `false` if it has ended already.
    private static func end(attempt: UInt64, _ state: inout State) -> Bool {
        guard state.attempt == attempt else { return false }
        state.attempt += 1
        return true
    }

    /// - Returns: `nil` if the queue is empty, or another task has taken over.
    private func take(in attempt: Attempt) -> [StoredRecord]? {
        let (batch, ends) = state.withLock { state -> ([StoreWrite]?, [Latch]) in
            guard state.attempt == attempt.number else { return (nil, []) }
            if let batch = state.plan.take(at: wall()) { return (batch, []) }
            defer { (state.attempt, state.ends) = (state.attempt + 1, []) }
            return (nil, state.ends)
        }
        if batch == nil { deadlines.cancel(attempt.timer) }
        for end in ends { end.open() }
        return batch?.map(record)
    }

    private func work(_ first: Attempt, patience: Duration, in task: TurnHandle) async {
        var (attempt, time) = (first, patience)
        while let batch = take(in: attempt) {
            let (began, result) = (ContinuousClock.now, await write(batch))
            guard state.withLock({ Self.end(attempt: attempt.number, &$0) }) else { return }
            deadlines.cancel(attempt.timer)
            let end = ContinuousClock.now
            switch result {
            case .success(let refused):
                written(batch, refused: refused)
                time = self.patience
            case .failure(let fault as OversizedRecords): written(batch, refused: fault.refused, fault)
            case .failure(let error): await failed("\(error)".capped(bytes: Limits.shownBytes))
            }
            show()
            attempt = self.attempt(within: time, in: task)
            guard let directory = store as? DirectoryStore,
                let pause = state.withLock({ $0.queue.pause(after: batch.count, writtenIn: end - began) })
            else { continue }
            await directory.pauseWriting(until: end + pause)
        }
    }

    private func write(_ batch: [StoredRecord]) async -> Result<Set<StoredRecord.Key>, any Error> {
        do { return .success(batch.isEmpty ? [] : try await store.write(batch)) } catch { return .failure(error) }
    }

    /// The error for the first of these children whose record is oversized.
    func oversized(among children: [ChildID]) -> String? {
        state.withLock { state in
            if state.oversized.isEmpty { return nil }
            return children.first { state.oversized[$0] != nil }.flatMap { state.oversized[$0] }
        }
    }

    private func written(_ batch: [StoredRecord], refused: Set<StoredRecord.Key>, _ fault: OversizedRecords? = nil) {
        if let fault { log(fault) }
        let (answers, flushed, wasFailing, sweeps) = state.withLock { state in
            if fault != nil || !state.oversized.isEmpty {
                for record in batch where record.key.part == .child && record.key.hub == hub {
                    state.oversized[record.key.child] = fault?.reason(for: record.key)
                }
            }
            let wasFailing = state.queue.failures > 0
            let answers = state.plan.written { key in
                if fault == nil, refused.isEmpty { return .done }
                let key = StoredRecord.Key(key, of: hub)
                return fault?.reason(for: key).map(StoreAnswer.failed) ?? (refused.contains(key) ? .refused : .done)
            }
            let flushed = Array(state.flushes.prefix { state.queue.hasWritten(through: $0.number) })
            state.flushes.removeFirst(flushed.count)
            return (answers, flushed, wasFailing && state.queue.failures == 0, state.plan.takeSweeps())
        }
        if wasFailing { logger.notice("store writes succeed again") }
        tell(answers)
        for flush in flushed { flush.done(nil) }
        // The task ends after one pass, or when the store fails. What it misses only takes space.
        if !sweeps.isEmpty { Task.detached { for sweep in sweeps { await self.perform(sweep) } } }
    }

    private func perform(_ sweep: PieceSweep) async {
        var (sweep, goesOn) = (sweep, true)
        while goesOn {
            let result = await deadlines.within(patience) { [store, hub, last = sweep.last] in
                try await store.children(of: StoredForm.pieces(of: hub), after: last, limit: Limits.sweptPieces)
            }
            guard let page = try? result?.get(), page.allSatisfy({ $0.key.child > sweep.last }) else { return }
            let step = sweep.read(page.map(StoredState.init))
            for tombstone in step.tombstones { write(tombstone) }
            goesOn = step.goesOn
        }
    }

    private func log(_ fault: OversizedRecords) {
        meters.count(.failedStore)
        guard faults.admits(at: Clock.elapsed()) else { return }
        logger.error("a record is too large for the store: it is lost if all nodes stop", metadata: ["why": "\(fault)"])
    }

    private func failed(_ why: String) async {
        let pause = Latch()
        let (failure, flushes, unsaved, failures) = state.withLock { state in
            defer { (state.flushes, state.pause) = ([], pause) }
            let failure = state.plan.failed(why, hurries: !state.ends.isEmpty)
            return (failure, state.flushes, state.queue.unsaved, state.queue.failures)
        }
        meters.count(.failedStore)
        if failures % 10 == 1, faults.admits(at: Clock.elapsed()) {
            logger.error(
                "the store write failed: unsaved records are lost if all nodes stop",
                metadata: ["records": "\(unsaved)", "why": "\(Escaped(why))"])
        }
        tell(failure.answers)
        for flush in flushes { flush.done(why) }
        _ = await pause.wait(atMost: failure.pause)
    }
}

extension StoredRecord.Key {
    init(_ key: StoreKey, of hub: HubID) {
        switch key {
        case .child(let child): self.init(hub: hub, part: .child, child: child)
        case .state(let child): self.init(hub: hub, part: .state, child: child)
        case .fence(let child): self.init(hub: StoredForm.fences(of: hub), part: .hub, child: child)
        case .aside(let id): self.init(hub: StoredForm.asides(of: hub), part: .child, child: ChildID(id))
        case .hub(let name): self.init(hub: hub, part: .hub, child: name)
        case .piece(let name): self.init(hub: StoredForm.pieces(of: hub), part: .child, child: name)
        case .hint(let name): self.init(hub: StoredForm.hints(of: hub), part: .child, child: name)
        }
    }
}

extension StoredState {
    init(_ record: StoredRecord) { self.init(child: record.key.child, version: record.version, value: record.value) }
}
