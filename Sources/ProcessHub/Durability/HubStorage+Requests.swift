// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import HubWire
internal import Synchronization

// Performs the `StoreRequest`s of a `DurabilityMachine`. Writes go to the `StoreWriter`'s queue, and reads to the
// `StoreReader`. Each answer returns to the machine as an event with the request's ticket.
extension HubStorage {
    /// Starts one request now. ``StoreRequest`` says how often each is answered.
    func perform(_ request: StoreRequest, for ticket: StoreTicket) {
        add(request, for: ticket)
        proceed()
    }

    /// Starts the queued writes and reads.
    func proceed() {
        guard isOwed.exchange(false, ordering: .acquiring) else { return }
        writer.proceed()
        reader.proceed()
    }

    /// Queues a request. The caller must call ``proceed()`` after its last one, so that they reach the store together.
    func add(_ request: StoreRequest, for ticket: StoreTicket) {
        defer { isOwed.store(true, ordering: .releasing) }
        if case .noteSleepers = request { return noteSleepers() }
        do throws(WireFault) {
            let write = try StoredForm.write(request, for: ticket, at: Clock.wallMilliseconds(), mint: calls.mintEpoch)
            if let write { return writer.add(write) }
        } catch {
            return answer(ticket, .failed("\(error)"))
        }
        switch request {
        case .loadFence(let child): read(.fence(child), as: request, for: ticket)
        case .loadStates(let children, _, let skipsQueue)
        where isShared && children.count == 1 && (skipsQueue || writer.unwritten(.state(children[0])) == nil):
            read(.state(children[0]), as: request, for: ticket)
        default: fetchInTask(request, for: ticket)
        }
    }

    /// Answers a request by reading one record, as most wakes and replies need. Falls back to the general path if that
    /// record is not enough.
    private func read(_ key: StoreKey, as request: StoreRequest, for ticket: StoreTicket) {
        reader.add([self.key(key)]) { result in
            do {
                let (records, faults) = try result.get()
                guard faults.isEmpty else { throw StoreReader.Unread(faults: faults) }
                let record = records.first.map { StoredState($0) }
                let answer = StoredForm.answer(toReadOf: key, record, at: Clock.wallMilliseconds())
                if answer == nil { self.fetchInTask(request, for: ticket) }
                return answer.map { .storeAnswered(ticket, $0) }
            } catch {
                return .storeAnswered(ticket, .failed("\(error)"))
            }
        }
    }

    private func fetchInTask(_ request: StoreRequest, for ticket: StoreTicket) {
        // The task ends when the store responds or times out.
        Task.detached {
            do { self.answer(ticket, try await self.fetch(request)) } catch { self.answer(ticket, .failed("\(error)")) }
        }
    }

    private func answer(_ ticket: StoreTicket, _ answer: StoreAnswer) {
        if ticket != .none { writer.tell([.storeAnswered(ticket, answer)]) }
    }

    /// Performs a request that does not go through the writer's queue.
    private func fetch(_ request: StoreRequest) async throws -> StoreAnswer {
        switch request {
        case .loadStates(let children, let known, let skipsQueue):
            await lastCommit.withLock { $0 }?.wait()
            do {
                let (states, faults) = try await load(children, known: known, skipsQueue: skipsQueue)
                return .states(states, faults: faults)
            } catch let unread as StoreReader.Unread {
                // Some records cannot be read. Report those, and load the others.
                let failed = children.compactMap { child in unread.faults[key(.state(child))].map { (child, $0) } }
                if failed.isEmpty { throw unread }
                let (states, faults) = try await load(
                    children.filter { unread.faults[key(.state($0))] == nil }, known: known)
                return .states(states, faults: faults.merging(failed) { first, _ in first })
            }
        case .listStates(let last): return .page(try await states(after: last))
        case .loadVersions(let children):
            let stored = try await reader.read(children.map { key(.state($0)) })
            return .versions(Dictionary(stored.map { ($0.key.child, $0.version) }) { first, _ in first })
        case .compare(let bytes):
            let records = try StoredForm.states(in: bytes)
            let stored = try await load(records.map(\.child), known: [:]).states
            return .compared(
                try records.compactMap { record in
                    try head(in: self.record(record)).map { (record, $0.copy, stored[record.child]) }
                })
        // States from another member's store bypass the writer's queue, because their sender retries. Their wake-up
        // times are written first.
        case .adopt(let states):
            let timerEntries = try states.compactMap { state in
                try head(in: record(state)).flatMap { StoredForm.timerEntry(for: $0.copy, of: state.child) }
            }
            for records in [timerEntries.map { writer.record(StoredForm.write($0)) }, states.map(record)]
            where !records.isEmpty {
                _ = try await reader.inTime { _ = try await self.store.write(records) }
            }
            return .done
        case .loadAside(let id):
            var record = writer.unwritten(.aside(id)).map(writer.record)
            if record == nil { record = try await reader.read([key(.aside(id))]).first }
            return .aside(try record.flatMap { $0.value.isEmpty ? nil : try head(in: $0)?.copy })
        case .saveState, .erase, .saveFence, .saveRoster, .saveWriteCounts, .noteSleepers, .saveAside,
            .loadFence:
            return .done
        }
    }

    private func record(_ state: StoredState) -> StoredRecord {
        StoredRecord(key: key(.state(state.child)), version: state.version, value: state.value)
    }

    /// Loads what the machine needs at its start: the list of nodes that may hold states, the counts of writes, and the
    /// list of states that are kept for operators.
    func recallDurability() async throws -> StoredDurability {
        var stored = StoredDurability()
        stored.hasSleepers = hasSleepers
        stored.heedsFences = store is any WritingInOrder
        if !isShared, let record = try await reader.read([key(.hub(StoredForm.roster))]).first {
            // New writes must get higher versions, even if the clock was set back.
            if let epoch = Epoch(bytes: record.version) { _ = calls.observe(epoch) }
            do { stored.roster = try StoredForm.roster(from: record.value) } catch { unreadable(record.key, error) }
        }
        if !isShared, let record = try await reader.read([key(.hub(StoredForm.writeCounts))]).first {
            if let epoch = Epoch(bytes: record.version) { _ = calls.observe(epoch) }
            do { stored.writeCounts = try StoredForm.writeCounts(from: record.value) } catch {
                unreadable(record.key, error)
            }
        }
        var last: ChildID?
        while let page = try await page(of: StoredForm.asides(of: hub), after: last) {
            last = page.last?.key.child
            stored.discarded += page.filter(\.value.isEmpty).map(\.key.child.rawValue)
            stored.asides += page.compactMap { (try? StoredForm.copy(from: $0.value)).flatMap { AsideEntry($0.copy) } }
        }
        return stored
    }
}
