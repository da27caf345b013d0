// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import HubWire
internal import Logging
internal import Synchronization

/// Writes the batches of a hub's ``StoreQueue`` to its store, with a timeout, and reports the results.
///
/// ``StorePlan`` decides what to write and in which order. This class runs one task for each busy ``StoreLane``, and
/// each lane has one write in flight.
///
/// ``WriteSentinels`` show whether a shared store has lost writes. A write is *late* when other processes may overtake
/// it in another lane.
final class StoreWriter: Sendable {
    /// A caller that waits until the records up to `number` are written.
    private struct Flush {
        let number: UInt64
        /// Empty for all.
        let children: [ChildID]
        let done: @Sendable (String?) -> Void
    }

    private struct State {
        var plan: StorePlan
        var queue: StoreQueue { plan.queue }
        var answer: (@Sendable ([DurabilityEvent]) -> Void)?
        var lists: LiveLists?
        var flushes: [Flush] = []
        /// Desired children whose records are too large for the store, with the reason.
        var oversized: [ChildID: String] = [:]
        /// Opened to cut a lane's retry backoff short.
        var pauses: [StoreLane: Latch] = [:]
        /// Opened when all records are written.
        var ends: [Latch] = []
        /// Counts each lane's attempts that have ended. Either the store's answer or the timeout ends one.
        var attempts = StoreLane.allCases.map { _ in UInt64(0) }
        var singleFailures = 0
        /// When each lane's write under way is late, and whether a timer waits for the first.
        var lateAt = StoreLane.allCases.map { _ in Instant.distantFuture }
        var watchesLateness = false

        /// Ends an attempt.
        ///
        /// - Returns: `false` if it has ended already.
        mutating func end(attempt: UInt64, in lane: StoreLane) -> Bool {
            guard attempts[lane.rawValue] == attempt else { return false }
            attempts[lane.rawValue] += 1
            lateAt[lane.rawValue] = .distantFuture
            return true
        }

        /// The time for which to set the timer for late writes, if one is needed: only while other records wait.
        mutating func takeLateTime() -> Instant? {
            guard !watchesLateness, plan.hasWaiting, let time = lateAt.min(), time < .distantFuture else { return nil }
            watchesLateness = true
            return time
        }

        mutating func takeFlushes(where isOver: (Flush) -> Bool) -> [Flush] {
            var over: [Flush] = []
            flushes.removeAll { flush in
                guard isOver(flush) else { return false }
                over.append(flush)
                return true
            }
            return over
        }

        mutating func takeWrittenFlushes() -> [Flush] {
            if flushes.isEmpty { return [] }
            let (queue, first) = (queue, queue.firstUnwritten)
            return takeFlushes { $0.number < first && !queue.holdsBack($0.children, through: $0.number) }
        }
    }

    private struct StoreResponse {
        var refused: Set<StoredRecord.Key> = []
        /// By the key that was written, the answer to its ``StoreWrite/nextRead(in:)``.
        var reads: [StoreKey: StoreAnswer] = [:]
    }

    private let store: any HubStore
    private let readingStore: (any ReadingInWrites)?
    private let directory: DirectoryStore?
    private let hub: HubID
    private let sentinelsHub: HubID
    private let historyHub: HubID
    private let table: ReadTable
    private let meters: Meters
    private let showUnsaved: @Sendable (Int) -> Void
    private let deadlines: Deadlines
    private let timeout: Duration
    private let logger: Logger
    private let testHooks: TestHooks?
    private let faults = LogRate()
    private let wall: @Sendable () -> WallTime
    private let state: Mutex<State>
    private let waitNanoseconds = Atomic<Int64>(0)

    /// - Parameter timeout: the write timeout, which doubles each time it expires.
    init(
        _ store: any HubStore, of hub: HubID, _ calls: CallDriver, _ logger: Logger,
        timeout: Duration = Limits.storeAnswer
    ) {
        self.store = store
        readingStore = store as? any ReadingInWrites
        directory = store as? DirectoryStore
        self.hub = hub
        sentinelsHub = StoredForm.sentinels(of: hub)
        historyHub = StoredForm.histories(of: hub)
        table = calls.table
        self.logger = logger
        self.timeout = timeout
        let writes = readingStore == nil ? Int.max : Limits.writesPerSentinel
        let sentinels = store.isShared ? WriteSentinels(bootID: .random(in: 0 ... .max), writesPerName: writes) : nil
        let plan = StorePlan(isShared: store.isShared, keepsOrder: store is any WritingInOrder, sentinels: sentinels)
        state = Mutex(State(plan: plan))
        testHooks = calls.testHooks
        wall = { calls.wall }
        meters = calls.meters
        deadlines = calls.deadlines
        showUnsaved = meters.unsavedRecords(of: hub.rawValue)
    }

    var expectedWait: Duration { .nanoseconds(waitNanoseconds.load(ordering: .relaxed)) }

    func bind(_ answer: @escaping @Sendable ([DurabilityEvent]) -> Void) { state.withLock { $0.answer = answer } }

    func bind(_ lists: LiveLists) { state.withLock { $0.lists = lists } }

    var lists: LiveLists? { state.withLock { $0.lists } }
    var isWriting: Bool { state.withLock { $0.queue.isWriting } }

    func tell(_ answers: [DurabilityEvent]) { if !answers.isEmpty { state.withLock { $0.answer }?(answers) } }

    func write(_ write: StoreWrite) {
        add(write)
        proceed()
    }

    /// Queues a record. The caller must call ``proceed()`` after its last one, so that they leave together.
    func add(_ write: StoreWrite) { state.withLock { $0.plan.add(write) } }

    /// Starts a task for a lane that has work and no task.
    func proceed() {
        let (lane, late) = state.withLock { ($0.plan.laneToBegin(), $0.takeLateTime()) }
        if let late { watchLateness(at: late) }
        updateGauge()
        if let lane { begin(lane, timeout: timeout) }
    }

    /// Updates the gauge of unsaved records. Loops so that a racing thread cannot leave a stale count.
    private func updateGauge() {
        var shown: Int?
        while case let (count, wait) = state.withLock({ $0.plan.backlog }), count != shown {
            waitNanoseconds.store(wait.wholeNanoseconds, ordering: .relaxed)
            showUnsaved(count)
            shown = count
        }
    }

    func unwritten(_ key: StoreKey) -> StoreWrite? { state.withLock { $0.plan.unwritten(key) } }

    /// Encodes a state for a transaction's commit. See ``StorePlan/row(_:of:at:)``.
    func row(_ copy: FoundCopy, of child: ChildID) throws(WireFault) -> TransactionRow {
        try state.withLock { state throws(WireFault) in
            try state.plan.row(copy, of: child, at: Clock.wallMilliseconds())
        }
    }

    /// Notes that a state with chunks was read. See ``StorePlan/saw(_:of:)``.
    func saw(_ head: StoredHead, of child: ChildID) { state.withLock { $0.plan.saw(head, of: child) } }

    /// Notes whether its chunks were complete. See ``StorePlan/checked(_:of:isWhole:)``.
    func checked(_ head: StoredHead, of child: ChildID, isWhole: Bool) {
        state.withLock { $0.plan.checked(head, of: child, isWhole: isWhole) }
    }

    var sentinels: WriteSentinels? { state.withLock { $0.plan.sentinels } }

    func endSentinels() -> [StoreSentinel] { state.withLock { $0.plan.endSentinels() } }

    func polled(for sentinels: [StoreSentinel], found: Set<StoreSentinel>?) {
        state.withLock { $0.plan.polled(for: sentinels, found: found) }
        proceed()
    }

    /// Converts a write to the store's record, with the history entries that must be committed together with it.
    func record(_ write: StoreWrite) -> StoredRecord {
        var record = StoredRecord(key: StoredRecord.Key(write.key, of: hub), version: write.version, value: write.value)
        record.fields = write.fields
        record.sameCommitRows = write.history.map { self.record($0, version: write.version) }
        return record
    }

    func record(_ entry: HistoryRecord, version: [UInt8]) -> StoredRecord {
        StoredRecord(key: .init(hub: historyHub, part: .child, child: entry.name), version: version, value: entry.value)
    }

    /// Calls `done` once all records queued so far are written, or with the reason if a write fails.
    ///
    /// - Parameter children: if there are any, the records that are slow or fail for other processes do not count.
    func afterWrites(of children: [ChildID] = [], _ done: @escaping @Sendable (String?) -> Void) {
        let isIdle = state.withLock { state in
            let last = state.queue.last
            if state.queue.firstUnwritten > last, !state.queue.holdsBack(children, through: last) { return true }
            state.flushes.append(Flush(number: last, children: children, done: done))
            return false
        }
        if isIdle { done(nil) }
    }

    /// Waits at shutdown until all records are written or the deadline passes.
    ///
    /// - Returns: the number of unwritten records.
    func finish(by end: Instant) async -> Int {
        proceed()
        let isOver = Latch()
        let (isWriting, pauses) = state.withLock { state in
            if state.queue.isWriting { state.ends.append(isOver) }
            return (state.queue.isWriting, state.pauses)
        }
        guard isWriting else { return 0 }
        for pause in pauses.values { pause.open() }
        _ = await isOver.wait(atMost: Clock.elapsed().duration(to: end))
        return state.withLock { $0.queue.unsaved }
    }

    // MARK: - Batches

    /// One attempt to write a batch. Its timeout starts before the task runs, because a directory's thread may be
    /// stuck.
    private struct Attempt {
        let lane: StoreLane
        let number: UInt64
        let isProbe: Bool
        let timer: TimerID
    }

    /// Starts a task that writes a lane's batches.
    ///
    /// - Parameter fault: why the write under way has failed, if this task takes over from one that has timed out.
    private func begin(_ lane: StoreLane, timeout: Duration, after fault: String? = nil) {
        let task = TurnHandle()
        // The task ends when the lane is empty, or another takes over from it.
        guard let fault else {
            let first = attempt(in: lane, within: timeout, in: task)
            // On a directory's own thread, a batch costs no hop to that thread and back.
            let executor = directory?.writingExecutor
            return task.runs(
                Task.detached(executorPreference: executor) { await self.work(first, timeout: timeout, in: task) })
        }
        task.runs(
            Task.detached {
                await self.act(on: self.failed(fault, in: lane), in: lane)
                await self.work(self.attempt(in: lane, within: timeout, in: task), timeout: timeout, in: task)
            })
    }

    /// Begins an attempt. If it times out, its task is cancelled, and a new task retries with a doubled timeout.
    private func attempt(in lane: StoreLane, within time: Duration, in task: TurnHandle) -> Attempt {
        let (number, isProbe) = state.withLock { ($0.attempts[lane.rawValue], $0.queue.probe(in: lane) != nil) }
        let timer = deadlines.add(
            .action {
                guard self.state.withLock({ $0.end(attempt: number, in: lane) }) else { return }
                // The versions make it harmless if the write is applied late.
                task.cancel()
                let next = isProbe ? time : min(time * 2, Limits.longestStoreWrite)
                self.begin(lane, timeout: next, after: "no answer in \(time)")
            }, at: Clock.elapsed().advanced(by: isProbe ? min(time, Limits.storeProbe) : time))
        return Attempt(lane: lane, number: number, isProbe: isProbe, timer: timer)
    }

    /// Returns the next batch, and answers the callers whose records are written.
    ///
    /// - Returns: `nil` if the lane is empty, or another task has taken over.
    private func take(in attempt: Attempt) -> [StoreWrite]? {
        var ends = [Latch]()
        var flushed = [Flush]()
        var other = StoreLane?.none
        var late: Instant?
        let batch = state.withLock { state -> [StoreWrite]? in
            guard state.attempts[attempt.lane.rawValue] == attempt.number else { return nil }
            let batch = state.plan.take(in: attempt.lane, at: wall())
            waitNanoseconds.store(state.plan.backlog.wait.wholeNanoseconds, ordering: .relaxed)
            other = state.plan.laneToBegin()
            flushed = state.takeWrittenFlushes()
            if batch == nil {
                state.attempts[attempt.lane.rawValue] += 1
            } else if store.isShared, attempt.lane != .side {
                state.lateAt[attempt.lane.rawValue] = Clock.elapsed().advanced(by: state.plan.lateAfter)
                late = state.takeLateTime()
            }
            if !state.queue.isWriting { swap(&ends, &state.ends) }
            return batch
        }
        if batch == nil { deadlines.cancel(attempt.timer) }
        if let late { watchLateness(at: late) }
        if let other { begin(other, timeout: timeout) }
        for flush in flushed { flush.done(nil) }
        for end in ends { end.open() }
        return batch
    }

    private func watchLateness(at time: Instant) {
        let isLate: @Sendable () -> Void = {
            self.state.withLock { state in
                state.watchesLateness = false
                for lane in StoreLane.allCases where state.lateAt[lane.rawValue] <= time {
                    state.lateAt[lane.rawValue] = .distantFuture
                    state.plan.isLate(lane)
                }
            }
            self.proceed()
        }
        _ = deadlines.add(.action(isLate), at: time)
    }

    /// Writes batches until the lane is empty, or an attempt has timed out.
    private func work(_ first: Attempt, timeout: Duration, in task: TurnHandle) async {
        var attempt = first
        var time = timeout
        let lane = first.lane
        while let batch = take(in: attempt) {
            let began = ContinuousClock.now
            let result = await write(batch, in: lane)
            guard state.withLock({ $0.end(attempt: attempt.number, in: lane) }) else { return }
            deadlines.cancel(attempt.timer)
            let end = ContinuousClock.now
            let outcome: StoreOutcome
            switch result {
            case .success(let response):
                outcome = written(batch, in: lane, took: end - began, response)
                // Reset the timeout, except in the side lane, where the record that needs more time may come next.
                if lane != .side, !attempt.isProbe { time = self.timeout }
            case .failure(let fault as OversizedRecords):
                outcome = written(batch, in: lane, took: end - began, StoreResponse(refused: fault.refused), fault)
            case .failure(let error): outcome = failed("\(error)".capped(bytes: Limits.shownBytes), in: lane)
            }
            for child in outcome.halfSaved { testHooks?.onSave(Save(halfOf: child)) }
            await act(on: outcome, in: lane)
            attempt = self.attempt(in: lane, within: time, in: task)
            guard lane == .main, let directory,
                let pause = state.withLock({ $0.queue.pause(after: batch.count, writtenIn: end - began) })
            else { continue }
            await directory.pauseWriting(until: end + pause)
        }
    }

    /// Writes a batch, and then makes its deletions. Those are skipped if the store has accepted a sentinel check,
    /// which shows that it has lost writes.
    private func write(_ batch: [StoreWrite], in lane: StoreLane) async -> Result<StoreResponse, any Error> {
        do {
            let deletions = batch.filter(\.isDeletion)
            let response = try await write(
                records: deletions.isEmpty ? batch : batch.filter { !$0.isDeletion }, in: lane)
            guard !deletions.isEmpty,
                batch.allSatisfy({ !$0.isSentinelCheck || response.refused.contains(record($0).key) })
            else { return .success(response) }
            try await store.remove(deletions.map(record))
            return .success(response)
        } catch {
            return .failure(error)
        }
    }

    /// Writes records. A store that can do so also reads in the same request: the state for a fence, and the fence for
    /// a state.
    private func write(records batch: [StoreWrite], in lane: StoreLane) async throws -> StoreResponse {
        if batch.isEmpty { return StoreResponse() }
        guard let store = readingStore else { return StoreResponse(refused: try await store.write(batch.map(record))) }
        let keys = batch.compactMap { $0.nextRead(in: lane) }.map { StoredRecord.Key($0, of: hub) }
        let (refused, found) = try await store.write(batch.map(record), reading: keys)
        var response = StoreResponse(refused: refused)
        let now = Clock.wallMilliseconds()
        for record in found {
            let state = StoreKey.state(record.key.child)
            let fence = StoreKey.fence(record.key.child)
            let (read, written) = record.key.part == .state ? (state, fence) : (fence, state)
            // This node may have a later state than the store.
            if record.key.part == .state, unwritten(state) != nil { continue }
            response.reads[written] = StoredForm.answer(toReadOf: read, StoredState(record), at: now)
        }
        return response
    }

    func oversized(among children: [ChildID]) -> String? {
        state.withLock { state in
            if state.oversized.isEmpty { return nil }
            return children.first { state.oversized[$0] != nil }.flatMap { state.oversized[$0] }
        }
    }

    /// Handles a batch that the store has answered, and returns what to tell the machine.
    private func written(
        _ batch: [StoreWrite], in lane: StoreLane, took time: Duration, _ response: StoreResponse,
        _ fault: OversizedRecords? = nil
    ) -> StoreOutcome {
        if let fault { log(fault) }
        lists?.changed(changes(in: batch, response))
        for write in batch where !write.history.isEmpty && fault == nil { confirmHistory(in: write, response) }
        let (outcome, wasFailing, sweeps) = state.withLock { state in
            if fault != nil || !state.oversized.isEmpty {
                for case .child(let child) in batch.map(\.key) {
                    state.oversized[child] = fault?.reason(for: StoredRecord.Key(.child(child), of: hub))
                }
            }
            let wasFailing = state.queue.failures > 0
            let isPlain = fault == nil && response.refused.allSatisfy { $0.hub == sentinelsHub }
            let outcome = state.plan.written(in: lane, took: time) { key in
                if case .sentinel = key {
                    // The error does not list the refused records, so the result of the sentinel's check is unknown.
                    if let fault, fault.refused.isEmpty { return .failed("") }
                } else if isPlain {
                    return response.reads[key] ?? .done
                }
                let key = StoredRecord.Key(key, of: hub)
                return fault?.reason(for: key).map(StoreAnswer.failed)
                    ?? (response.refused.contains(key) ? .refused : .done)
            }
            return (outcome, wasFailing && state.queue.failures == 0, state.plan.takeSweeps())
        }
        if wasFailing { logger.notice("store writes succeed again") }
        // The task ends after one pass, or when the store fails. What it misses only takes space.
        if !sweeps.isEmpty { Task.detached { for sweep in sweeps { await self.perform(sweep) } } }
        return outcome
    }

    /// Tells an entity that the history records in this write are stored.
    private func confirmHistory(in write: StoreWrite, _ response: StoreResponse) {
        guard case .state(let child) = write.key, let last = write.history.last,
            !response.refused.contains(StoredRecord.Key(write.key, of: hub)),
            let instance = table.instance(ProcessID(hub: hub, child: child)),
            write.version.starts(with: instance.epoch.bytes)
        else { return }
        instance.info.entity?.history?.writer.withLock { $0?.saved(through: last.serial) }
    }

    /// Returns the changes of indexed fields in a batch, for live lists of entities.
    private func changes(in batch: [StoreWrite], _ response: StoreResponse) -> [(ChildID, ChangeHint.Fields)] {
        batch.compactMap { write in
            guard case .state(let child) = write.key, !response.refused.contains(StoredRecord.Key(write.key, of: hub))
            else { return nil }
            return (child, write.value.isEmpty ? .gone : ChangeHint.Fields(write.fields))
        }
    }

    /// Lists and deletes the journal chunks that earlier instances have left behind.
    private func perform(_ sweep: ChunkSweep) async {
        var sweep = sweep
        var goesOn = true
        while goesOn {
            let result = await deadlines.within(timeout) { [store, hub, sweep] in
                try await store.children(of: StoredForm.chunks(of: hub), after: sweep.last, limit: sweep.limit)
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

    private func failed(_ why: String, in lane: StoreLane) -> StoreOutcome {
        let (isProbe, outcome) = state.withLock { state in
            (state.queue.probe(in: lane) != nil, state.plan.failed(why, in: lane, hurries: !state.ends.isEmpty))
        }
        if !isProbe { meters.count(.failedStore) }
        return outcome
    }

    /// Delivers the answers of a write, completes the waiting flushes, and then waits out the backoff.
    private func act(on outcome: StoreOutcome, in lane: StoreLane) async {
        let pause = outcome.pause.map { (time: $0, end: Latch()) }
        let flushes = state.withLock { state in
            guard let fault = outcome.fault else { return state.takeWrittenFlushes() }
            state.pauses[lane] = pause?.end
            return state.takeFlushes { $0.children.isEmpty || fault.process.map($0.children.contains) ?? true }
        }
        if let (why, process) = outcome.fault { log(why, of: process) }
        tell(outcome.answers)
        for flush in flushes { flush.done(outcome.fault?.why) }
        updateGauge()
        if let pause { _ = await pause.end.wait(atMost: pause.time) }
    }

    private func log(_ why: String, of process: ChildID?) {
        let (unsaved, failures) = state.withLock { state in
            if process != nil { state.singleFailures += 1 }
            return (state.queue.unsaved, process == nil ? state.queue.failures : state.singleFailures)
        }
        guard failures % 10 == 1, faults.admits(at: Clock.elapsed()) else { return }
        var metadata: Logger.Metadata = ["records": "\(unsaved)", "why": "\(Escaped(why))"]
        if let process { metadata["child"] = "\(Escaped(process.rawValue))" }
        logger.error("the store write failed: unsaved records are lost if all nodes stop", metadata: metadata)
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
        case .chunk(let name): self.init(hub: StoredForm.chunks(of: hub), part: .child, child: name)
        case .sentinel(let name): self.init(hub: StoredForm.sentinels(of: hub), part: .hub, child: name)
        case .timerEntry(let name): self.init(hub: StoredForm.timerEntries(of: hub), part: .child, child: name)
        }
    }
}

extension StoredState {
    init(_ record: StoredRecord) { self.init(child: record.key.child, version: record.version, value: record.value) }
}
