// SPDX-License-Identifier: Apache-2.0

package import HubCore

/// Makes the snapshots of one instance, from the process's own state and the system state in its ``Scheduler``.
///
/// A snapshot is a *framed state*, an append-only log (see ``FramedStateForm``). The writer keeps the last snapshot as
/// its `journal`, and decides whether the next one appends to it, or compacts it by writing the whole state anew.
/// Appending is cheaper, because replicas and stores then need only the new end. But it keeps what the process has
/// removed, such as its earlier state or a delivered send, so that needs a ``DifferenceRun``, which soon ends.
package struct FramedStateWriter: Sendable {
    /// What a snapshot needs in order to begin or continue a ``DifferenceRun``. Without terms, no changed state is
    /// appended, and the changes of a journal or a system state stay until the journal is full.
    package struct RunTerms: Sendable {
        let wall: WallTime
        /// The paths of the kind's secret properties.
        let secrets: [String]
        let savesDifferences: Bool

        package init(secrets: [String], savesDifferences: Bool, at wall: WallTime) {
            self.wall = wall
            self.secrets = secrets
            self.savesDifferences = savesDifferences
        }

        /// `false` for a state that is too small to gain, or too large to have room for differences.
        package func allowDifferences(of state: [UInt8]) -> Bool {
            savesDifferences && (Limits.leastDifferenceBytes...Limits.stateBytes / 2).contains(state.count)
        }
    }

    package var scheduler: Scheduler
    /// The last snapshot, if the next may append to it.
    package private(set) var journal: HandedState?
    /// The size of the journal's first frame, which holds the full state.
    private var baseBytes = 0
    /// The process's own state in the last snapshot, for a kind that has no journal of its own.
    private var lastState: FramedStateContents.Encoded?
    /// The estimated size of the scheduler's unsaved changes, and how many of them that estimate covers.
    private var unsaved = (bytes: 0, changes: 0)
    /// Whether the process records its own changes.
    private let isJournaled: Bool
    private let leastJournalBytes: Int
    /// Compaction is put off until this time. The target of a move already has the journal, and would need all of a new
    /// one.
    package var keptUntil = Instant(nanoseconds: .min)
    /// Whether the journal contains a state or changes of another version. It is then compacted, so that they are
    /// migrated only once.
    package var isOutdated = false
    /// After a failed compaction, the size that the journal must reach before the next attempt.
    private var retryBytes = 0
    /// Whether no call has changed the entity yet. See ``FramedStateContents/isUnchanged``.
    private var isUnchanged = false
    /// The hash of the secrets that all states in the journal have, once that was needed.
    private var secretDigest: UInt64?
    /// Whether this writer has begun the journal for differences.
    private var hasDifferences = false
    /// Whether this is the copy of a writer that makes a transaction's row. A row appends whenever it can, because it
    /// may otherwise have to carry more than it has room for. Its deadline or the next save cleans up after it.
    var makesRow = false

    package init(_ scheduler: Scheduler, isJournaled: Bool, leastJournalBytes: Int = Limits.leastJournalBytes) {
        self.scheduler = scheduler
        self.isJournaled = isJournaled
        self.leastJournalBytes = leastJournalBytes
    }

    /// The end of the journal; `nil` if the system state has changed since the last snapshot.
    package var position: JournalPosition? { scheduler.changes?.isEmpty == true ? journal?.position : nil }

    /// Continues from a state that the process has loaded.
    package mutating func adopt(_ state: HandedState, _ contents: FramedStateContents, hasSecrets: Bool = false) {
        if contents.isAppended {
            scheduler.follow(contents.rest, initialTimers: state.initialTimers)
        } else {
            scheduler.adopt(contents.systemState, initialTimers: state.initialTimers)
        }
        lastState = isJournaled ? nil : contents.state ?? lastState
        if contents.state != nil || !contents.changes.isEmpty { isUnchanged = contents.isUnchanged }
        keep(state)
        (secretDigest, hasDifferences) = (nil, false)
        if contents.hasDifferences { forgetJournal() }
        if contents.needsCompaction(isJournaled: isJournaled, hasSecrets: hasSecrets) { scheduler.adoptDifferences() }
    }

    /// Records whether no call has changed the entity yet. Call this before each snapshot of an entity.
    package mutating func note(isUnchanged: Bool) {
        guard exchange(&self.isUnchanged, with: isUnchanged) != isUnchanged else { return }
        // An appended state or change ends the mark too, which spares a row the digests.
        let hasRecorded = scheduler.changes?.contains { if case .change = $0 { true } else { false } } == true
        guard makesRow, hasManyDigests, !isUnchanged, !isJournaled || hasRecorded else { return forgetJournal() }
        lastState?.bytes = []
    }

    /// Makes the next snapshot write the whole state. Call this before a change that appending could not record.
    package mutating func forgetJournal() { journal = nil; lastState = nil; scheduler.changes = nil; unsaved = (0, 0) }

    /// For an outbox drainer, the system process that takes over from a stopped one: once no send is left, drops all
    /// cached answers, and compacts the journal so that they are gone from it too.
    ///
    /// - Returns: the sends that must end first; empty if the answers were erased.
    package mutating func eraseAnswers() -> [String] {
        guard scheduler.state.sendCount == 0 else { return scheduler.state.allSends.named }
        forgetJournal()
        scheduler.eraseAnswers()
        return []
    }

    /// Makes `state` the journal to append to, unless it is so small that rewriting it is cheaper.
    private mutating func keep(_ state: HandedState) {
        baseBytes = state.isFramed ? FramedStateForm.baseBytes(of: state) : 0
        guard state.isFramed, isJournaled || baseBytes >= Limits.smallFramedBytes else { return forgetJournal() }
        journal = state
        scheduler.changes = []
        unsaved = (0, 0)
    }

    /// Whether the next snapshot should compact the journal, usually because the appended part has outgrown the state.
    package mutating func isFull(at now: Instant) -> Bool {
        guard let size = journal?.byteCount else { return false }
        for change in scheduler.changes?.dropFirst(unsaved.changes) ?? [] { unsaved.bytes += change.roughSize }
        unsaved.changes = scheduler.changes?.count ?? 0
        let total = size + unsaved.bytes
        if total < retryBytes { return false }
        if total > Limits.stateBytes || (isOutdated && now >= keptUntil) { return true }
        // Compact sooner if the state is mostly digests of keys. They are cheap to write anew, and much smaller than
        // the calls that they replace in the journal.
        let room = max(baseBytes - scheduler.state.digests.count * Limits.digestBytes, baseBytes / 4)
        return now >= keptUntil && total - baseBytes > max(room, isJournaled ? leastJournalBytes : 0)
    }

    /// Drops changes that the next snapshot will not use, because it writes the framed state anew.
    package mutating func dropUnusedChanges(at now: Instant) {
        if retryBytes == 0, isFull(at: now), unsaved.bytes > max(baseBytes, Limits.unsavedChangeBytes) {
            forgetJournal()
        }
    }

    /// A snapshot that only appends the recorded changes; `nil` if the process must encode its whole state.
    package mutating func snapshot(with mailbox: MailboxCopy, at now: Instant, _ terms: RunTerms? = nil)
        throws(WireFault) -> HandedState?
    {
        // Keeping changes is what a journal is for, so only one with secrets has runs.
        let terms = terms?.secrets.isEmpty == false ? terms : nil
        guard isJournaled, mayAppend(terms, at: now) else { return nil }
        return try append(scheduler.changes ?? [], mailbox, terms)
    }

    private mutating func mayAppend(_ terms: RunTerms?, at now: Instant) -> Bool {
        guard journal != nil, !isFull(at: now) else { return false }
        guard scheduler.differences.isEnding, !makesRow else { return true }
        return !scheduler.differences.isOpen
            && (terms == nil || scheduler.changes?.contains(where: \.removesData) != true)
    }

    /// Appends to a journal that is full, because the process's state cannot be encoded or is too large. The journal's
    /// changes were acknowledged, and a later one may fix the state.
    ///
    /// - Returns: `nil` if there is no journal, or it would be too large itself.
    package mutating func snapshotWithoutState(with mailbox: MailboxCopy) throws(WireFault) -> HandedState? {
        guard isJournaled, journal != nil else { return nil }
        // The journal would keep the events that were dropped.
        for case .eventsBegin in scheduler.changes ?? [] { return nil }
        var longer = self
        guard let state = try longer.append(scheduler.changes ?? [], mailbox), state.byteCount <= Limits.stateBytes
        else {
            return nil
        }
        // Retry after at most half of the remaining room is used, because the sizes of unwritten changes are estimates.
        longer.retryBytes = min(2 * state.byteCount, (state.byteCount + Limits.stateBytes) / 2)
        longer.scheduler.differences.ended()
        self = longer
        return withSchedule(state)
    }

    /// A snapshot with the process's own encoded state.
    ///
    /// - Throws: ``SealFault`` if the framed state would be too large. A journal of changes is then unchanged.
    package mutating func snapshot(
        of state: FramedStateContents.Encoded, with mailbox: MailboxCopy, at now: Instant, _ terms: RunTerms? = nil
    ) throws -> HandedState {
        var snapshot: HandedState
        if !isJournaled, let own = change(to: state, terms, at: now),
            let appended = try append(own + (scheduler.changes ?? []), mailbox, terms)
        {
            lastState = state
            snapshot = appended
        } else {
            snapshot = try compacted(state, mailbox, isJournaled || isUnchanged ? nil : terms)
        }
        if makesRow, !isJournaled { snapshot.ownBytes = state.bytes.count }
        return snapshot
    }

    /// What to append so that the journal has this state; `nil` if it must be written anew.
    private mutating func change(to state: FramedStateContents.Encoded, _ terms: RunTerms?, at now: Instant)
        -> [SystemStateChange]?
    {
        guard mayAppend(terms, at: now), let last = lastState, let size = journal.map({ $0.byteCount + unsaved.bytes })
        else { return nil }
        let differs = terms?.allowDifferences(of: state.bytes) == true
        let room = baseBytes / Limits.differenceShare - (size - baseBytes)
        if last == state { return hasDifferences && !makesRow && (room < 0 || !differs) ? nil : [] }
        guard let terms, !isUnchanged, makesRow || last.version == state.version,
            size + state.bytes.count <= Limits.stateBytes,
            makesRow || (!scheduler.differences.isEnding && differs == hasDifferences)
        else { return nil }
        // Appending a whole state pays only if the system state is most of the framed state.
        let isSmall = max(state.bytes.count, last.bytes.count) * 4 < baseBytes || (makesRow && hasManyDigests)
        guard hasDifferences || isSmall, makesRow || keepsSecrets(terms.secrets, from: last.bytes, to: state.bytes)
        else { return nil }
        let limit = min(room, state.bytes.count / Limits.differenceShare)
        if hasDifferences, last.version == state.version,
            let difference = ByteDifference.between(last.bytes, state.bytes, atMost: limit)
        {
            scheduler.differences.countDifferences(1)
            return [.difference(hash: XXHash64.hash(state.bytes), difference)]
        }
        guard isSmall, makesRow || (!hasDifferences && scheduler.differences.countChange()) else { return nil }
        scheduler.differences.countDifferences(1)
        return [.state(version: state.version, state.bytes)]
    }

    /// A transaction's row has no room for many digests, so they stay in the chunks of a journal.
    private var hasManyDigests: Bool { scheduler.state.digests.count > Limits.digestsInRow }

    private mutating func keepsSecrets(_ paths: [String], from old: [UInt8], to new: [UInt8]) -> Bool {
        secretDigest = secretDigest ?? ValueTree.digest(of: paths, in: old)
        return secretDigest != nil && ValueTree.digest(of: paths, in: new) == secretDigest
    }

    /// Writes the framed state anew. That ends the open run, and may begin one of differences.
    private mutating func compacted(_ state: FramedStateContents.Encoded, _ mailbox: MailboxCopy, _ terms: RunTerms?)
        throws -> HandedState
    {
        let differs = terms?.allowDifferences(of: state.bytes) == true
        let begins =
            differs && !hasDifferences && !makesRow && !scheduler.differences.isEnding
            && lastState.map { $0 == state } != true && scheduler.differences.countChange()
        let snapshot = try whole(state, mailbox, isFramed: begins)
        scheduler.differences.ended()
        (secretDigest, hasDifferences) = (nil, begins)
        if differs { lastState = state }
        guard begins else { return withSchedule(snapshot) }
        scheduler.differences.countDifferences(0)
        // A difference that changes nothing marks the run. Its end then changes the bytes, and so is always saved.
        let mark = ByteDifference.between(state.bytes, state.bytes)
        return try append([.difference(hash: XXHash64.hash(state.bytes), mark)], mailbox, terms)
            ?? withSchedule(snapshot)
    }

    /// A snapshot of one frame.
    private mutating func whole(_ state: FramedStateContents.Encoded, _ mailbox: MailboxCopy, isFramed: Bool) throws
        -> HandedState
    {
        let wasJournal = journal?.isJournal == true || scheduler.differences.isOpen
        guard isFramed || isJournaled || isUnchanged || !scheduler.state.isEmpty else {
            forgetJournal()
            return HandedState(bytes: state.bytes, stateVersion: state.version, mailbox: mailbox)
        }
        var framed = try FramedStateForm.make(of: state, isUnchanged: isUnchanged, scheduler.state, mailbox: mailbox)
        guard framed.byteCount <= Limits.stateBytes else { throw SealFault.tooLarge(framed.byteCount) }
        // A large system state stays marked as a journal. Otherwise a store would get a long list of keys twice: whole
        // now, and in chunks with the next change.
        let staysJournal =
            framed.byteCount
            > max(state.bytes.count * 4, wasJournal ? Limits.journalTailBytes : Limits.storedChunkBytes)
        framed.isJournal = isJournaled || staysJournal || hasManyDigests
        isOutdated = false
        retryBytes = 0
        keep(framed)
        lastState = isJournaled || journal == nil ? nil : state
        return framed
    }

    /// Appends a frame. If that removes data, a run begins.
    private mutating func append(_ changes: [SystemStateChange], _ mailbox: MailboxCopy, _ terms: RunTerms? = nil)
        throws(WireFault)
        -> HandedState?
    {
        if !changes.isEmpty, let hash = journal?.position?.hash {
            let frame = try FramedStateForm.frame(of: changes, after: hash)
            journal?.append(frame)
            journal?.isJournal = true
            if let terms, !scheduler.differences.isOpen, changes.contains(where: \.removesData) {
                scheduler.differences.begin(until: terms.wall.later(by: scheduler.settings.differenceTime))
            }
            scheduler.changes = []
            unsaved = (0, 0)
        }
        return journal.map { withSchedule($0.taken(with: mailbox)) }
    }

    /// Adds what the store needs beside the bytes: what is due and when, and the names of the initial timers.
    private func withSchedule(_ state: HandedState) -> HandedState {
        var state = state
        state.due = scheduler.due
        if let due = scheduler.differences.due { state.due = min(due, state.due ?? due) }
        state.workDigest = scheduler.workDigest
        state.initialTimers = scheduler.initialTimers
        return state
    }

    /// Merges the system states of two or more instances that have diverged, as after a partition, into the state that
    /// the process continues from.
    ///
    /// - Parameters:
    ///   - merged: the process's own state, as its kind has merged it.
    ///   - states: the winner, and then the others.
    package static func merge(
        _ states: [HandedState], as merged: FramedStateContents.Encoded, after fork: SystemState.Fork?,
        with mailbox: MailboxCopy
    )
        throws -> HandedState
    {
        var systemState = nil as SystemState?
        var initialTimers = [String]()
        for state in states {
            let other = try state.systemState()
            var fork = fork
            fork?.apartSince = states[0].lineage.flatMap { state.lineage?.apart(from: $0) }
            for send in systemState?.merge(other, after: fork) ?? [] {
                if send.receiver.kind.isSystem {
                    systemState?.apply(.send(try OutboxHandoff.repeating(send)))
                } else {
                    systemState?.giveUp(doubtful: send)
                }
            }
            if systemState == nil { systemState = other }
            initialTimers += state.initialTimers.filter { !initialTimers.contains($0) }
        }
        var scheduler = Scheduler(producer: .zero, SchedulerSettings(kind: nil))
        scheduler.adopt(systemState ?? SystemState(), initialTimers: initialTimers.suffix(Limits.initialTimers))
        var writer = FramedStateWriter(scheduler, isJournaled: false)
        return try writer.snapshot(of: merged, with: mailbox, at: .zero)
    }
}

extension SystemStateChange {
    /// Whether the frames before it may hold data that the process no longer has, if it is appended.
    var removesData: Bool {
        switch self {
        case .state, .change, .difference, .timerRemoved, .keysForgotten, .sendRemoved, .eventsDropped: true
        default: false
        }
    }

    fileprivate var roughSize: Int {
        switch self {
        case .state(_, let bytes), .change(_, let bytes), .difference(_, let bytes): bytes.count + 8
        case .event(let event): event.bytes.count + 12
        case .timer(let timer): timer.call.arguments.count + timer.call.checkpoint.count + 48
        case .send(let send): send.call.arguments.count + send.call.checkpoint.count + 64
        case .key(_, let answer): if case .whole(let reply) = answer.reply { reply.bytes.count + 64 } else { 64 }
        case .digests(let added, _, _): max(1, added.count) * Limits.digestBytes
        // Forces a compaction, because the journal still has the events that were dropped.
        case .eventsBegin: Limits.stateBytes
        default: 32
        }
    }
}
