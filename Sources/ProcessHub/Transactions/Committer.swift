// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import HubWire
internal import Synchronization

/// Commits transactions to the store. Each transaction is a set of *rows*, the new states of its entities, which are
/// written atomically. ``CommitQueue`` groups the transactions of a node into batches, and interprets the store's
/// answers.
final class Committer: Sendable {
    private struct State {
        var queue: CommitQueue
        var waiters: [Ticket: Promise<HubError?>] = [:]
        var hasTimer = false
    }

    static let unfitStore = HubError(
        inTransaction: "transactions need a store that commits several states at once: use PostgreSQL, a directory on "
            + "a single node, or `store: .shared` in a test. With any other, use a send")

    private let store: any Committing
    private let storage: HubStorage
    private let durability: Durability
    private let state: Mutex<State>

    init?(_ durability: Durability) {
        guard let storage = durability.storage, let store = storage.store as? any Committing else { return nil }
        self.store = store
        self.storage = storage
        self.durability = durability
        state = Mutex(State(queue: CommitQueue(isShared: store.isShared)))
    }

    private var deadlines: Deadlines { storage.calls.deadlines }

    var expectedWait: Duration { state.withLock { $0.queue.expectedWait(at: Clock.elapsed()) } }

    var isCommitting: Bool { state.withLock { !$0.waiters.isEmpty } }

    /// Throws a ``HubError`` with the reason, unless the store can commit transactions.
    func checkStore() throws(HubError) {
        guard store.isShared || durability.driver.inspect({ $0.hasOneStore }) else { throw Self.unfitStore }
    }

    /// Encodes an entity's new state as a row. If that begins a large segment of its history, the start of the segment
    /// is written first, outside the transaction.
    func row(_ copy: FoundCopy, of child: ChildID, by end: Instant) async throws(HubError) -> TransactionRow {
        var row: TransactionRow
        do {
            row = try storage.writer.row(copy, of: child)
        } catch {
            throw HubError(.unsavableState, "\(child): \(error)", outcome: .notExecuted)
        }
        let early = row.takeLargeSegmentStart().map { storage.writer.record($0, version: row.version) }
        if early.isEmpty { return row }
        let group = early + (store.isShared ? [storage.writer.record(row.fence)] : [])
        let result = await deadlines.within(Clock.elapsed().duration(to: end)) { [store] in
            try await store.commit([group]) == [true]
        }
        guard case .success(let isWritten)? = result else {
            throw HubError(.deadlineExceeded, "a transaction: the store does not answer", outcome: .notExecuted)
        }
        if isWritten { return row }
        throw HubError(.deadlineExceeded, "a transaction: \(child) has a later instance", outcome: .notExecuted)
    }

    /// Queues a transaction and waits for its commit. Returns `nil` if the rows are committed, or else the error.
    func commit(_ rows: [TransactionRow], until end: Instant) async -> HubError? {
        let answer = Promise<HubError?>()
        let ticket = state.withLock { state in
            let ticket = state.queue.add(rows)
            state.waiters[ticket] = answer
            return ticket
        }
        let withdraw: @Sendable () -> Void = {
            let outcome = self.state.withLock { state in
                state.waiters[ticket] = nil
                return state.queue.withdraw(ticket)
            }
            answer.fulfill(HubError(.deadlineExceeded, "the store has not committed in time", outcome: outcome))
        }
        let timer = deadlines.add(.action(withdraw), at: end)
        defer { deadlines.cancel(timer) }
        proceed()
        return await answer.value()
    }

    /// Starts the next batch if one may go, and sets a timer for when a batch may overtake a slow one.
    private func proceed() {
        let (batch, wake) = state.withLock { state in
            let batch = state.queue.take(at: Clock.elapsed())
            let wake = state.hasTimer ? nil : state.queue.overtakesAt
            if wake != nil { state.hasTimer = true }
            return (batch, wake)
        }
        // The task ends when the store answers, or is too late.
        if let batch { Task.detached { await self.perform(batch) } }
        guard let wake else { return }
        let overtake: @Sendable () -> Void = {
            self.state.withLock { $0.hasTimer = false }
            self.proceed()
        }
        _ = deadlines.add(.action(overtake), at: wake)
    }

    /// Writes a batch, tells the live queries, and gives each waiting transaction its outcome.
    private func perform(_ batch: [CommitQueue.Entry]) async {
        var outcomes: [Ticket: Outcome] = [:]
        var why = "the store has refused a transaction, because one of its entities has a later instance"
        do {
            outcomes = try await store.isShared ? writeInTime(batch) : writeBeforeWakes(batch)
        } catch {
            storage.calls.meters.count(.failedStore)
            // After a failover, the store may lack the journal chunks that the next rows would build on. So stop
            // trusting what is known of its contents.
            storage.writer.polled(for: [], found: nil)
            why = "the commit of a transaction has failed: \(error)".capped(bytes: Limits.shownBytes)
        }
        storage.writer.lists?.changed(
            batch.filter { outcomes[$0.ticket] != .notExecuted }.flatMap { entry in
                entry.rows.map { ($0.child, ChangeHint.Fields(outcomes[entry.ticket] == .executed ? $0.fields : nil)) }
            })
        let ended = state.withLock { [outcomes] state in
            let ends = state.queue.ended(batch, as: outcomes, at: Clock.elapsed())
            return ends.map { (state.waiters.removeValue(forKey: $0.ticket), $0.outcome) }
        }
        proceed()
        for (waiter, outcome) in ended {
            let code: HubError.Code = outcome == .unknown ? .notStored : .deadlineExceeded
            waiter?.fulfill(outcome == .executed ? nil : HubError(code, why, outcome: outcome))
        }
    }

    private func writeInTime(_ batch: [CommitQueue.Entry]) async throws -> [Ticket: Outcome] {
        // After this time nobody waits for the batch, which would still block the queue and hold its database locks.
        let time = durability.transactionTimeout * 2
        guard let result = await deadlines.within(time, { try await self.write(batch) }) else {
            throw HubStorage.Fault(description: "no answer in \(time)")
        }
        return try result.get()
    }

    /// Commits to a directory store, which has no fences to refuse an outdated instance. Instead, no state is read
    /// during a commit, and no row is committed if a later instance may already have read the entity's state.
    private func writeBeforeWakes(_ batch: [CommitQueue.Entry]) async throws -> [Ticket: Outcome] {
        let isOver = Latch()
        storage.lastCommit.withLock { $0 = isOver }
        defer { isOver.open() }
        let awaited = durability.driver.inspect { machine in
            batch.filter { $0.rows.allSatisfy { machine.awaitsCommit(of: $0.child, version: $0.version) } }
        }
        return try await write(awaited)
    }

    private func write(_ batch: [CommitQueue.Entry]) async throws -> [Ticket: Outcome] {
        let groups = batch.map { entry in
            entry.rows.flatMap { $0.writes(withFence: store.isShared) }.flatMap { storage.writer.record($0).group }
        }
        var outcomes: [Ticket: Outcome] = [:]
        for (entry, isWritten) in zip(batch, try await store.commit(groups)) {
            outcomes[entry.ticket] = isWritten ? .executed : await outcome(ofRefused: entry)
        }
        return outcomes
    }

    /// Reads back the records of a transaction that the store has refused, to find out whether it was committed.
    private func outcome(ofRefused entry: CommitQueue.Entry) async -> Outcome {
        guard store.isShared, let records = try? await store.read(entry.evidence.map(storage.key)) else {
            return .unknown
        }
        return entry.outcomeOfRefusal { key in records.first { $0.key == storage.key(key) }?.version ?? [] }
    }
}

extension Durability {
    /// The timeout of a transaction's attempt. A test cluster scales it with the call deadline, because test machines
    /// are busy.
    var transactionTimeout: Duration {
        guard calls.testHooks != nil else { return settings.transactionTimeout }
        return Limits.transactionTimeout * max(1, calls.callDeadline / Limits.callDeadline)
    }
}
