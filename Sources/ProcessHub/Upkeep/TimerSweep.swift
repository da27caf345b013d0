// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import HubWire
internal import Logging
internal import Synchronization

/// Wakes sleeping processes whose timers or sends are due. The store's ``TimerIndex`` is read in polls and sweeps. With
/// a shared store, each member reads only its ``TimerShare``. ``TimerIndex`` decides what to read, and
/// ``TimerIndexEntry`` what to do about each entry.
///
/// An entry may be outdated, so the stored state is always checked before a wake. If a crash interrupts the replacement
/// of an entry, the next sweep finishes it. A tombstone is the empty record that a deleted entry may leave behind.
final class TimerSweep: HubPart {
    let parts: HubParts
    private let inquiries: StoreInquiries
    private let wakes: Wakes
    private let ignoredKinds: Set<ProcessKind>
    private let index = Mutex(TimerIndex())

    init(_ parts: HubParts, _ inquiries: StoreInquiries, _ wakes: Wakes, ignoring kinds: Set<ProcessKind>) {
        (self.parts, self.inquiries, self.wakes, ignoredKinds) = (parts, inquiries, wakes, kinds)
    }

    func start() {
        parts.runUntilEnd { await self.pollRepeatedly() }
        parts.runUntilEnd { await self.sweepRepeatedly() }
    }

    /// Forgets what was read, so that the next sweep reads the whole index.
    func reset() { index.withLock { $0 = TimerIndex() } }

    func entriesWereAdded() { index.withLock { $0.timerEntriesWereAdded() } }

    private func pollRepeatedly() async {
        var pause = Duration.zero
        while (try? await Task.sleep(for: pause)) != nil {
            let next = try? await pollIndex().next
            pause =
                next.map { min(max(.nanoseconds($0 - calls.wall), Limits.tickSpacing), Limits.clockPollInterval) }
                ?? Limits.clockPollInterval
        }
    }

    private func sweepRepeatedly() async {
        var pause = Duration.zero
        var failures = 0
        var nextCheck = Clock.elapsed()
        while (try? await rest(for: pause)) != nil {
            if let storage, storage.isShared, !storage.hasSleepers, isInformed, nextCheck <= Clock.elapsed() {
                nextCheck = Clock.elapsed().advanced(by: Limits.sweepPause.lowerBound)
                try? await checkForSleepers(in: storage)
            }
            do {
                pause = try await sweepIndex() ?? Limits.clockPollInterval
                failures = 0
            } catch {
                if Task.isCancelled { return }
                if error is CancellationError { continue }
                pause = Limits.clockPollInterval
                failures = failures + 1
                guard failures % 20 == 1 else { continue }
                logger.error(
                    "the timers of sleeping processes cannot be read", metadata: ["why": "\(Escaped("\(error)"))"])
            }
        }
    }

    /// A node that never was a member may have started the hub's first sleeper.
    func checkForSleepers(in storage: HubStorage) async throws {
        if try await storage.reader.read([storage.key(.hub(StoredForm.sleepersKey))]).isEmpty { return }
        storage.noteSleepers()
        durability.recorded()
    }

    /// The pause between two sweeps, which a poll may cut short.
    private func rest(for pause: Duration) async throws {
        let end = Clock.elapsed().advanced(by: pause)
        repeat {
            try await Task.sleep(for: min(max(.zero, Clock.elapsed().duration(to: end)), Limits.clockPollInterval))
        } while !index.withLock({ exchange(&$0.isBehind, with: false) }) && Clock.elapsed() < end
    }

    /// Visits the index entries that have become due.
    ///
    /// - Returns: when to poll next, and whether a process was woken.
    private func pollIndex() async throws -> (next: WallTime?, hasWoken: Bool) {
        guard readsIndex else { return (nil, false) }
        let share = self.share
        let times = index.withLock { $0.pollAhead(at: calls.wall) }
        var pass = TimerIndex.Pass()
        pass.next = times.upperBound + 1
        if let part = share.part(of: times) { pass = try await visit(part) }
        index.withLock { $0.didPoll(at: times) }
        let next = pass.next.flatMap(share.first)
        return (next.map { Int64(clamping: $0.multipliedFullWidth(by: 1_000_000).low) }, pass.hasWoken)
    }

    /// The due times of the processes that are due next, by id, in milliseconds since 1970. It covers the processes
    /// that run on this node and those in the timer index.
    func nextDue() async -> [String: UInt64] {
        var times: [String: UInt64] = [:]
        var last = StoredForm.timerEntries(from: 0)
        var read = 0
        while times.count < ObservationLimits.dueProcesses, read < ObservationLimits.dueTimerEntries,
            let page = try? await storage?.page(of: StoredForm.timerEntries(of: id), after: last)
        {
            last = page.last?.key.child ?? last
            read += page.count
            let timerEntries = page.compactMap { StoredForm.timerEntry(in: StoredState($0)).timerEntry }
            times.merge(timerEntries.map { ($0.child.rawValue, $0.time) }) { first, _ in first }
        }
        for (systemState, time) in handler.systemStates.alarms.earliest(ObservationLimits.dueProcesses) {
            if let child = systemState.child { times[child.rawValue] = TimerIndexEntry.time(of: time) }
        }
        return times
    }

    /// The part of the timer index that this node reads. Getting it also passes the current members to ``TimerIndex``.
    var share: TimerShare {
        let node = storage?.isShared == true ? calls.name : nil
        return index.withLock { index in
            index.see(members, sharingOn: node)
            return index.share
        }
    }

    /// Visits the index entries that are overdue.
    ///
    /// - Returns: the pause until the next sweep; `nil` if the hub is not ready for one.
    func sweepIndex() async throws -> Duration? {
        guard readsIndex else { return nil }
        let times = index.withLock { $0.sweep(at: calls.wall) }
        let began = Clock.elapsed()
        let tombstones = index.withLock { $0.hasSwept } ? Int.max : Limits.sweptTombstones
        var pass = try await visit(times, isPaced: true, tombstones: tombstones)
        // The first sweep has met too many tombstones. Start over, and read the range in parts.
        if pass.tombstones > tombstones {
            pass = TimerIndex.Pass()
            for part in index.withLock({ $0.parts(of: times) }) {
                pass.add(earlier: try await visit(part, isPaced: true))
            }
        }
        if let immediate = TimerIndex.immediate(besides: times) {
            pass.add(earlier: try await visit(immediate, isPaced: true))
        }
        return index.withLock { $0.didSweep(times, pass, took: began.duration(to: Clock.elapsed())) }
    }

    /// Reads the index entries in a range of times, and acts on them.
    ///
    /// - Parameters:
    ///   - isAll: whether to act on the index entries of other members too.
    ///   - isPaced: whether to wake sleepers only as fast as this node fires overdue timers.
    ///   - tombstones: the visit ends early once it has read more tombstones than this.
    ///   - isAwake: whether a process is known to run on another node.
    func visit(
        _ times: ClosedRange<UInt64>, isAll: Bool = false, isPaced: Bool = false, tombstones: Int = .max,
        isAwake: (ChildID) -> Bool = { _ in false }
    ) async throws -> TimerIndex.Pass {
        let share = self.share
        var pass = TimerIndex.Pass()
        var last = StoredForm.timerEntries(from: times.lowerBound)
        // Most polls find nothing, so the first page is small.
        var limit = Limits.firstTimerEntries
        while let storage, pass.next == nil, pass.tombstones <= tombstones, !isOver,
            let page = try await storage.page(of: StoredForm.timerEntries(of: id), after: last, limit: limit)
        {
            last = page.last?.key.child ?? last
            limit = min(limit * 4, Limits.storePage)
            let entries = page.map { StoredForm.timerEntry(in: StoredState($0)) }
            pass.entries += entries.count
            pass.tombstones += entries.count { $0.timerEntry == nil }
            pass.next = entries.first { $0.time > times.upperBound && ($0.timerEntry != nil || !isAll) }?.time
            let timerEntries = entries.compactMap { $0.time <= times.upperBound ? $0.timerEntry : nil }
            let wall = calls.wall
            var due = unpaused(among: timerEntries, at: wall, isAll: isAll)
            due.removeAll { isAwake($0.child) }
            if !isAll { due.removeAll { !share.has($0, at: wall) } }
            let step = isPaced ? Limits.sweptSleepers : Limits.storePage
            for first in stride(from: 0, to: due.count, by: step) {
                if isPaced { try await handler.systemStates.overdue.waitUntilFewQueued() }
                // The hub may have begun to leave meanwhile.
                if isPaced, !readsIndex { throw CancellationError() }
                try await visit(Array(due[first...].prefix(step)), in: storage, &pass)
            }
            if pass.first == nil {
                pass.first = index.withLock { index in timerEntries.first { !index.unwoken.awaitsKind($0) } }?.time
            }
        }
        return pass
    }

    /// The entries that are not paused. With `isAll`, that includes those which were left to another member.
    private func unpaused(among timerEntries: [TimerIndexEntry], at wall: WallTime, isAll: Bool) -> [TimerIndexEntry] {
        let unwoken = index.withLock { $0.unwoken }
        return timerEntries.filter {
            !unwoken.isPaused($0, at: wall)
                && (isAll || !unwoken.runsElsewhere($0, at: wall, isKnown: isKnown($0.child)))
        }
    }

    /// Compares index entries with the stored states: wakes the sleepers that are due, and replaces or deletes outdated
    /// entries.
    private func visit(_ timerEntries: [TimerIndexEntry], in storage: HubStorage, _ pass: inout TimerIndex.Pass)
        async throws
    {
        // 1. Judge each entry by its process's stored state.
        let (stored, unread) = try await storage.storedHeads(of: timerEntries.map(\.child))
        var replacements = [StoreWrite]()
        var removed = [StoreWrite]()
        var sleepers: [ChildID: (timerEntry: TimerIndexEntry, stored: FoundCopy)] = [:]
        var awake: [FoundCopy] = []
        var jobs: Set<ChildID> = []
        func remove(_ timerEntry: TimerIndexEntry, _ version: [UInt8]) {
            removed.append(StoreWrite(StoredForm.key(of: timerEntry), version: version, value: []))
        }
        let status = deliveries.restoreStatus
        for timerEntry in timerEntries
        where !unread.contains(timerEntry.child) && status.phase(of: timerEntry.child) == .open {
            let verdict = timerEntry.verdict(on: stored[timerEntry.child], at: calls.wall)
            if verdict == .wake, timerEntry.child.entityName?.kind == .job { jobs.insert(timerEntry.child) }
            switch verdict {
            case .keep: break
            case .remove(let version): remove(timerEntry, version)
            case .replace(let new):
                replacements.append(StoredForm.write(new))
                if new.time != timerEntry.time { remove(timerEntry, new.version) }
            case .wake where isKnown(timerEntry.child): if let copy = stored[timerEntry.child] { awake.append(copy) }
            case .wake:
                guard let copy = stored[timerEntry.child], let kind = copy.child?.kind else { break }
                let wall = calls.wall
                if index.withLock({ $0.unwoken.admit(timerEntry, of: kind, at: wall) }) {
                    sleepers[timerEntry.child] = (timerEntry, copy)
                }
            }
        }
        for job in await dropIfRemoved(jobs) { sleepers[job] = nil }
        if !awake.isEmpty { durability.post(.dueStatesSeen(awake)) }
        // 2. Look up the newest state of each sleeper, which may be on another node, and wake those that are due.
        var due: [SleepingChild] = []
        let found = try await runtime.lookUp(Array(sleepers.keys))
        if !unread.isEmpty || found.count < sleepers.count { pass.isIncomplete = true }
        for (child, newest) in found where !isKnown(child) {
            guard let (timerEntry, stored) = sleepers[child] else { continue }
            let verdict = TimerIndexEntry.verdict(
                on: stored, newest: newest?.copy, isShared: storage.isShared, at: calls.wall)
            if case .remove(let version) = verdict { remove(timerEntry, version) }
            if verdict == .wake, let newest { due.append(newest) }
        }
        due.sort { $0.copy.state.due ?? 0 < $1.copy.state.due ?? 0 }
        if !due.isEmpty { pass.hasWoken = true }
        try await wake(due, for: timerEntries)
        // 3. Update the index.
        if !replacements.isEmpty { try await storage.write(now: replacements) }
        // If the store cannot delete, write tombstones. After an error, the next sweep finds the entries again.
        if !removed.isEmpty, (try? await storage.delete(removed)) == false {
            for tombstone in removed { storage.writer.write(tombstone) }
        }
    }

    /// Stops the entities of jobs that are due while no member has any job. Each would stop itself if it could run.
    /// Left alone, it would take the time without it for an outage, and catch up when a release brings it back.
    ///
    /// - Returns: those that have stopped.
    private func dropIfRemoved(_ jobs: Set<ChildID>) async -> Set<ChildID> {
        // A node that hosts nothing may be all that is left in an outage.
        guard !jobs.isEmpty, !kinds.isEmpty, !kinds.contains(.job),
            members.contains(where: { $0.name == calls.name && $0.traits.weight > 0 }),
            await inquiries.kindsRun(among: [.job]) == []
        else { return [] }
        var options = StopOptions()
        options.deadline = Limits.callDeadline
        return (try? await runtime.stop(jobs.sorted(), options, keepsBackfills: false).outcome().check()) == nil
            ? [] : jobs
    }

    /// Wakes sleepers that are due. Records those that cannot start or run on another node in ``UnwokenSleepers``, so
    /// that sweeps back off.
    private func wake(_ due: [SleepingChild], for timerEntries: [TimerIndexEntry]) async throws {
        if due.isEmpty { return }
        let members = members
        let began = Clock.elapsed()
        let faults = try await runtime.wake(due, atMost: Limits.shortestSleep)
        let located = wakes.located(among: due.map(\.child.id), since: began)
        index.withLock { [wall = calls.wall] index in
            for timerEntry in timerEntries where located.contains(timerEntry.child) {
                index.unwoken.foundElsewhere(timerEntry, among: members, at: wall)
            }
        }
        if faults.isEmpty { return }
        var absent = Set(due.filter { faults[$0.child.id]?.code == .unknownKind }.map(\.child.kind))
        // A kind is not absent if some member runs it, and merely takes no processes for now.
        if !absent.isEmpty { absent = await inquiries.kindsRun(among: absent).map { absent.subtracting($0) } ?? [] }
        let wall = calls.wall
        let new = index.withLock { index -> [ProcessKind] in
            guard index.unwoken.members == members else { return [] }
            for timerEntry in timerEntries {
                if let fault = faults[timerEntry.child] {
                    index.unwoken.wakeFailed(for: timerEntry, with: fault.code, at: wall)
                }
            }
            return absent.sorted().filter { index.unwoken.absentKinds.insert($0).inserted }
        }
        for kind in new where !ignoredKinds.contains(kind) {
            logger.notice(
                "timers, sends and activities wait for a node that runs their kind",
                metadata: ["kind": "\(Escaped(kind.rawValue))"])
        }
    }
}
