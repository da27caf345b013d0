// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import HubWire
internal import Logging

/// Background upkeep of the store's ``TimerIndex``. One task deletes the entries that no state needs any more. Another
/// reads all states now and then, adds any entry that is missing, and cleans the states that hold removed data.
struct StoreTidier: HubPart {
    let parts: HubParts
    let timers: TimerSweep
    let deploys: Deploys

    func start() {
        parts.runUntilEnd { await tidyRepeatedly() }
        parts.runUntilEnd { await searchTimerEntriesRepeatedly() }
    }

    private func tidyRepeatedly() async {
        var pause = Limits.sweepPause.lowerBound
        while (try? await Task.sleep(for: pause)) != nil {
            guard readsIndex else { continue }
            let times = [try? await tidyIndex(), try? await tidyChunks()]
            pause = TimerIndex.pause(afterTidyingFor: times.reduce(.zero) { $0 + ($1 ?? .zero) })
        }
    }

    /// On one member of each store, deletes the chunks that a crash has left behind. It rests as ``tidyIndex()`` does.
    ///
    /// - Returns: how long it has worked.
    func tidyChunks() async throws -> Duration {
        guard let storage, TimerEntrySearch.isRun(on: calls.name, among: members, isShared: storage.isShared)
        else { return .zero }
        var last = ChildID?.none
        var worked = Duration.zero
        repeat {
            let time = try await ContinuousClock().measure { last = try await storage.tidyChunks(after: last) }
            try await Task.sleep(for: time)
            worked += time
        } while last != nil
        return worked
    }

    /// Deletes superseded index entries, and the tombstones that earlier releases have left. After each page it sleeps
    /// for as long as that page took, to limit the load on the store.
    ///
    /// - Returns: how long it has worked.
    func tidyIndex() async throws -> Duration {
        guard let storage, try await storage.delete([]) else { return .zero }
        var last = ChildID?.none
        var worked = Duration.zero
        var began = ContinuousClock.now
        while let page = try await storage.page(of: StoredForm.timerEntries(of: id), after: last) {
            last = page.last?.key.child
            let tombstones = page.filter(\.value.isEmpty).map {
                StoreWrite(.timerEntry($0.key.child), version: $0.version, value: [])
            }
            let timerEntries = try await superseded(
                among: page.compactMap { StoredForm.timerEntry(in: StoredState($0)).timerEntry }, in: storage)
            _ = try await storage.delete(
                tombstones + timerEntries.map { StoreWrite(StoredForm.key(of: $0), version: $0.version, value: []) })
            let time = began.duration(to: .now)
            try await Task.sleep(for: time)
            worked = worked + time
            began = .now
        }
        return worked
    }

    /// The entries that this node is responsible for, and that their processes' stored states no longer need.
    private func superseded(among timerEntries: [TimerIndexEntry], in storage: HubStorage) async throws
        -> [TimerIndexEntry]
    {
        let share = timers.share
        let wall = calls.wall
        let own = timerEntries.filter { share.tidies($0, at: wall) }
        var found: [TimerIndexEntry] = []
        for first in stride(from: 0, to: own.count, by: Limits.tidiedTimerEntries) {
            let part = own[first...].prefix(Limits.tidiedTimerEntries)
            let stored = try await storage.storedHeads(of: part.map(\.child)).copies
            found += part.filter { stored[$0.child].map($0.isSuperseded) ?? false }
        }
        return found
    }
}

// MARK: - Missing index entries

extension StoreTidier {
    private func searchTimerEntriesRepeatedly() async {
        var pause = Limits.sweepPause.lowerBound
        var hasEnded = false
        while (try? await Task.sleep(for: pause)) != nil {
            pause = Limits.sweepPause.lowerBound
            guard readsIndex, let storage else { continue }
            do {
                if deploys.releases.leavesRemovedData {
                    hasEnded = false
                    try await storage.write(now: [StoredForm.write(earlierReleaseSeenAt: calls.wall)])
                }
                guard !hasEnded, TimerEntrySearch.isRun(on: calls.name, among: members, isShared: storage.isShared)
                else { continue }
                let began = ContinuousClock.now
                switch try await searchTimerEntries(in: storage) {
                case .read: pause = TimerEntrySearch.pause(afterWorkingFor: began.duration(to: .now))
                case .wait: break
                case .end: hasEnded = true
                }
            } catch {
                if Task.isCancelled { return }
                pause = Limits.sweepPause.upperBound
                logger.warning(
                    "the search for sleepers that are due has failed, and goes on later",
                    metadata: ["why": "\(Escaped("\(error)"))"])
            }
        }
    }

    @discardableResult
    func searchTimerEntries(in storage: HubStorage) async throws -> TimerEntrySearch.Step {
        let keys = [StoredForm.timerEntrySearchKey, StoredForm.earlierReleaseKey].map { storage.key(.hub($0)) }
        let records = try await storage.reader.read(keys).map(StoredState.init)
        let stored = records.first { $0.child == StoredForm.timerEntrySearchKey }.flatMap(
            StoredForm.timerEntrySearch(in:))
        let seen = records.first { $0.child == StoredForm.earlierReleaseKey }.flatMap(StoredForm.time(in:))
        let step = TimerEntrySearch.step(after: stored, earlierReleaseSeen: seen, at: calls.wall)
        guard case .read(let search) = step else { return step }
        let page = try await storage.records(after: search.last)
        try await addTimerEntries(for: page, in: storage)
        for record in page { try await compactIfNeeded(record, in: storage) }
        try await storage.write(now: [StoredForm.write(search.advanced(to: page.last?.key.child))])
        return step
    }

    /// Wakes a sleeper whose stored state holds removed data, as ProcessHub 1.6 and earlier leave it. Its instance then
    /// writes the state anew.
    private func compactIfNeeded(_ record: StoredRecord, in storage: HubStorage) async throws {
        let id = record.key.child
        guard !id.isSystem, let value = try await storage.whole(record.value, of: id),
            let copy = try? StoredForm.copy(from: value, version: record.version, at: 0), let kind = copy.child?.kind,
            let contents = try? FramedStateContents(copy.state), case let plan = calls.kinds.plan(of: kind),
            contents.needsCompaction(
                isJournaled: plan?.systemState.isJournaled ?? !contents.changes.isEmpty,
                hasSecrets: plan?.hasSecrets == true)
        else { return }
        guard let (_, found) = try await runtime.lookUp([id]).first else {
            throw HubStorage.Fault(description: "\(id) cannot be read")
        }
        guard !isKnown(id), let found, let fault = try await runtime.wake([found], atMost: Limits.callDeadline)[id]
        else { return }
        if fault.code.isTransient, fault.code != .noOwner { throw fault }
        logger.warning("\(Escaped("\(id) keeps removed data in the store until it can wake: \(fault.message)"))")
    }

    private func addTimerEntries(for states: [StoredRecord], in storage: HubStorage) async throws {
        let needed = states.compactMap { record in
            let copy = try? StoredForm.copy(from: record.value, version: record.version, at: Clock.wallMilliseconds())
            return copy.flatMap { StoredForm.timerEntry(for: $0, of: record.key.child) }
        }
        if needed.isEmpty { return }
        let keys = needed.map { storage.key(StoredForm.key(of: $0)) }
        let found = Dictionary(try await storage.reader.read(keys).map { ($0.key, StoredState($0)) }) { $1 }
        let missing = zip(needed, keys).compactMap { TimerEntrySearch.repair($0, found: found[$1]) }
        if missing.isEmpty { return }
        try await storage.write(now: missing.map { StoredForm.write($0) })
        timers.entriesWereAdded()
    }
}

extension HubStorage {
    /// Writes past the store's queue, and waits for the answer.
    func write(now writes: [StoreWrite]) async throws {
        let records = writes.map(writer.record)
        _ = try await reader.inTime { [store] in try await store.write(records) }
    }
}
