// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

/// What a restore asks a node to do with a batch of processes.
package enum RestoreStep: String, CaseIterable, Sendable {
    /// Fail if no member runs the kind of one of the processes. In a closed hub, also fail if `stop` would drop sends.
    case check
    /// Stop the processes and their outbox drainers. Unless the restore overwrites, stop only the drainers that have keys.
    case stop
    /// Save their states. The state of a process that may sleep is saved as *dormant*, without the time at which it is
    /// next due, so that it does not wake yet.
    case save
    /// For the processes that never sleep, write to the stores that they should run, without starting them yet.
    case record
    /// Start the processes that `record` has written. Only a client that has not closed the hub needs this step.
    case start
    /// Give the dormant states their due times back, so that their timers and sends can wake them.
    case release
}

/// The client's side of a restore. ``RestoreMachine`` orders the steps, and this class performs each by sending the
/// file's processes to a ``BackupSite``. It reads the file once for each step, with a few frames in memory at a time.
///
/// While it writes, the restore keeps each hub *closed*, so that no calls get in. Sends that may have been delivered
/// since the backup are *given up* instead of being delivered twice, as ``RestoredSends`` decides.
final class Restore {
    /// How many batches are saved at once, unless they are large.
    private static let overlap = 4

    private let file: BackupFile
    /// `nil` for all hubs in the file.
    private let hub: HubID?
    private let site: any BackupSite
    private let options: RestoreOptions
    private let progress: (BackupProgress) async -> Void
    /// The processes to restore, and for each its outbox drainer; `nil` for all.
    private let wanted: Set<ChildID>?
    private var sends: RestoredSends
    private var count = 0
    private var givenUp = 0
    /// How many overwritten states were set aside for an operator to put back, and how many could not be.
    private var replaced = (setAside: 0, lost: 0, readableLost: 0)
    /// How many restored entities have expired since the backup.
    private var expiredCount = 0
    private var fraction = 0.0
    /// The restored processes that never sleep, and so must be started.
    private var trees: [HubID: RestoredTrees] = [:]
    private var hasDormant = false
    private let id = UInt64.random(in: 1 ... .max)
    private var closed: [HubID: Closing] = [:]

    init(
        _ file: BackupFile, _ hub: HubID?, _ site: any BackupSite, _ options: RestoreOptions,
        _ progress: @escaping (BackupProgress) async -> Void
    ) {
        self.file = file
        self.hub = hub
        self.site = site
        self.options = options
        self.progress = progress
        wanted = options.wanted
        sends = RestoredSends(keepsExisting: options.existing == .keep)
    }

    private var status: BackupProgress {
        BackupProgress(
            processes: count, fraction: fraction, givenUpSends: givenUp, statesSetAside: replaced.setAside,
            statesLost: replaced.lost, expired: expiredCount, readableStatesLost: replaced.readableLost)
    }

    private var existing: RestoreMachine.Existing {
        switch options.existing {
        case .refuse: .refuse
        case .keep: .keep
        case .overwrite: options.removesOthers ? .removeAll : .overwrite
        }
    }

    func run() async throws -> BackupProgress {
        let hubs = try await check()
        // Find out first whether all states fit, so that a refusal does not use up the room.
        if options.existing == .overwrite, !options.force, wanted == nil {
            try await preview(hubs) { try checkRoom(for: $1) }
        }
        var machine = RestoreMachine(existing)
        do {
            while let step = machine.step { machine.heard(try await perform(step, in: hubs)) }
        } catch  where machine.reopensOnFailure {
            // Reopen only the hubs that were open before. One that an earlier, unfinished restore has closed stays
            // closed.
            let own = closed.filter { !$0.value.wasClosed }.map(\.key)
            // A task of its own, because this one may be cancelled.
            await Task { [site, id] in for name in own { _ = try? await site.open(name, after: id) } }.value
            throw error
        } catch var error as HubError {
            // Something may have been written or stopped already, so the caller must not assume that nothing was done.
            if count > 0 || options.existing == .overwrite { error.outcome = .unknown }
            throw error
        }
        fraction = 1
        await progress(status)
        return status
    }

    /// Validates the options and the whole file before anything is written.
    ///
    /// - Returns: the hubs that the restore changes.
    private func check() async throws -> [HubID] {
        try options.validate()
        if options.removesOthers, options.existing != .overwrite || wanted != nil {
            let why = "a restore can remove other processes only if it overwrites all of its own"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
        var kinds: [HubID: [ProcessKind: BackupEntry]] = [:]
        var missing = wanted ?? []
        let hubs = try await pass(0...0.1) { name, entries in
            for entry in entries {
                try ChildRules.check(entry.child)
                if kinds[name]?[entry.child.kind] == nil { kinds[name, default: [:]][entry.child.kind] = entry.head }
                if entry.child.idle == nil { trees[name, default: RestoredTrees()].add(entry.child) }
                if entry.wakesByItself { hasDormant = true }
                missing.remove(entry.child.id)
                sends.add(outbox: entry.copy.state.outbox)
            }
        }
        if let hub, !hubs.contains(hub) {
            throw file.fault("it has no hub \(hub), but \(hubs.map(\.rawValue).joined(separator: ", "))")
        }
        // A chosen process counts as present if the file has either it or its outbox drainer.
        if let id = options.chosen?.filter({ missing.isSuperset(of: [$0, $0.drainer]) }).min() {
            throw file.fault("it has no process \(id)")
        }
        if wanted == nil { sends.wholeHubs = Set(hubs.filter { hub == nil || $0 == hub }) }
        // Also fails for a hub that is missing or has no store.
        for (name, examples) in kinds.sorted(by: { $0.key < $1.key }) {
            try await take(.check, examples.values.sorted { $0.child.id < $1.child.id }, in: name)
            if let trees = trees[name] { try await check(trees, in: name) }
            if wanted != nil || options.existing == .keep, !options.force, try await site.allowsTransactions(name) {
                let why = "hub \(name) has transactions, and to restore only some of its entities can leave half of one"
                throw HubError(.refused, why + ": restore all, or check and then force it", outcome: .notExecuted)
            }
        }
        return options.removesOthers ? sends.wholeHubs.sorted() : kinds.keys.sorted()
    }

    /// Refuses a chosen child that would have no parent, and a parent whose stop would erase children for good.
    private func check(_ trees: RestoredTrees, in hub: HubID) async throws {
        if wanted != nil, case let parents = trees.otherParents,
            let missing = Set(parents).subtracting(try await find(parents, in: hub)).min()
        {
            let why = "the parent \(missing) of a chosen process does not exist: restore it too, or start it first"
            throw HubError(.refused, why, outcome: .notExecuted)
        }
        guard options.existing == .overwrite, !options.removesOthers, !options.force else { return }
        for ids in pages(of: trees.ids) {
            guard let child = try await site.children(of: ids, in: hub).first(where: { !trees.contains($0) }) else {
                continue
            }
            let why = "to overwrite the parent of \(child) would stop that child, which the restore does not bring back"
            throw HubError(.refused, why + ": restore or stop it too, or force it", outcome: .notExecuted)
        }
    }

    /// Records one generation after the other, because a child's entry names the start of its parent.
    private func recordParentsFirst() async throws {
        for depth in 0...(trees.values.map(\.depth).max() ?? 0) {
            try await pass(0.8...0.9) { hub, entries in
                try await take(.record, entries.filter { trees[hub]?.depth(of: $0.child.id) == depth }, in: hub)
            }
        }
    }

    /// Performs one step in all hubs, and returns the result that the machine needs to choose the next.
    private func perform(_ step: RestoreMachine.Step, in hubs: [HubID]) async throws -> RestoreMachine.Answer {
        switch step {
        case .checkVacant:
            try await pass(closed.isEmpty ? 0.1...0.2 : 0.2...0.3) { name, entries in
                let taken = try await site.existing(among: entries.map(\.child.id), in: name)
                if let first = taken.first { throw HubError(existing: first, in: name) }
            }
        case .close:
            for name in hubs { closed[name] = try await site.close(name, for: id, options) }
            // Setting aside belongs to this step, because a failure here still opens the hubs again.
            if options.existing == .overwrite { try await setAside(in: hubs) }
            // A resumed restore has passed this check, and may have restored outbox drainers since.
            try await passOverStopped { hub, stopped in
                if !isResumed(in: hub) { try await take(.check, stopped, in: hub) }
            }
        case .clear: for name in hubs { try await clear(name) }
        case .stop:
            var stopped = 0
            try await pass(0.1...0.3) { stopped += try await take(.stop, $1, in: $0) }
            return .stopped(stopped)
        case .findReceivers where !sends.isEmpty:
            try await pass(0.3...0.3) { name, entries in
                for entry in entries { sends.restores(entry.child.id, of: name, to: entry.copy) }
            }
            for name in sends.wholeHubs.union(hubs).sorted() { try await findReceivers(in: name) }
        case .save:
            try await passOverStopped { try await take(.stop, $1, in: $0) }
            try await saveAll()
        case .record where !trees.isEmpty: try await recordParentsFirst()
        case .release where hasDormant:
            try await pass(0.9...1) { try await take(.release, $1.filter(\.wakesByItself), in: $0) }
        case .open: for name in hubs { try await site.open(name, after: id) }
        case .findReceivers, .record, .release: break
        }
        return .done
    }

    private func clear(_ hub: HubID) async throws {
        var last: ChildID?
        repeat {
            try Task.checkCancellation()
            last = try await site.clear(hub, after: last, as: id)
        } while last != nil
    }

    /// Tells `sends` which receivers of the restored sends exist in the hub, or have existed since the backup.
    private func findReceivers(in hub: HubID) async throws {
        let sought = sends.sought(in: hub)
        sends.found(try await find(sought, in: hub), in: hub)
        if options.existing != .overwrite { try await compareKeptReceivers(in: hub) }
        let restored = sends.restored(in: hub)
        let notInFile = Set(sought).subtracting(restored).sorted()
        // A receiver that is not in the file may have started after the backup, passed the send's effect on to a
        // process that is kept, and stopped without a trace. So treat it as existing.
        if options.existing == .keep, !isResumed(in: hub), !notInFile.isEmpty,
            try await !site.page(of: hub, after: nil).batches.isEmpty
        {
            sends.found(notInFile, in: hub)
        }
        // An outbox drainer shows that its process has existed and stopped, so count that receiver as found too.
        let mayHaveDrainer = notInFile + (options.existing == .overwrite ? [] : restored)
        let drainers = Set(try await find(mayHaveDrainer.map(\.drainer), in: hub))
        sends.found(mayHaveDrainer.filter { drainers.contains($0.drainer) }, in: hub)
    }

    /// Whether this restore continues an unfinished one, which had left the hub closed.
    private func isResumed(in hub: HubID) -> Bool { closed[hub]?.wasClosed == true }

    private func find(_ ids: [ChildID], in hub: HubID) async throws -> [ChildID] {
        var found: [ChildID] = []
        for page in pages(of: ids) { found += try await site.existing(among: page, in: hub) }
        return found
    }

    private func pages(of ids: [ChildID]) -> [[ChildID]] {
        stride(from: 0, to: ids.count, by: Limits.storePage).map { Array(ids[$0...].prefix(Limits.storePage)) }
    }

    /// Shows `sends` the current states of the receivers that are in the file but are not overwritten, because an
    /// interrupted restore may have written them.
    private func compareKeptReceivers(in hub: HubID) async throws {
        guard let end = sends.lastKept(in: hub) else { return }
        var last: ChildID?
        repeat {
            try Task.checkCancellation()
            let page = try await site.page(of: hub, after: last)
            for entry in try page.batches.flatMap(BackupEntry.entries(in:)) {
                sends.compare(entry.child.id, of: hub, stored: entry.copy)
            }
            last = page.next
        } while last ?? end < end
    }

    /// This restore's id if it has closed the hub, and otherwise `nil`.
    private func claim(on hub: HubID) -> UInt64? { closed[hub] == nil ? nil : id }

    /// Returns the entries with their doubtful sends marked as given up, and adds those sends to `givenUp`.
    private func givingUpSends(of entries: [BackupEntry], in hub: HubID) async throws -> [BackupEntry] {
        var counts: [ChildID: Int] = [:]
        let changed = try entries.map { entry in
            var copy = entry.copy
            if case let count = try copy.state.giveUp(sends), count > 0 { counts[entry.child.id] = count }
            return BackupEntry(entry.child, copy)
        }
        // Do not count the sends of existing processes, which are kept. After an interrupted restore, do count them,
        // because that restore has not reported the sends that it gave up.
        if options.existing == .keep, !isResumed(in: hub), !counts.isEmpty {
            for kept in try await site.existing(among: counts.keys.sorted(), in: hub) { counts[kept] = nil }
        }
        givenUp += counts.values.reduce(0, +)
        return changed
    }

    /// The entities that the restore writes, but that have expired since the backup.
    private func expired(among entries: [BackupEntry], in hub: HubID) async throws -> Set<ChildID> {
        let wall = site.wall
        let expired = entries.filter {
            !$0.child.id.isSystem && $0.copy.state.due ?? .max <= wall
                && (try? $0.copy.state.systemState())?.hasExpired(at: wall) == true
        }.map(\.child.id)
        return Set(expired).subtracting(options.existing == .overwrite ? [] : try await find(expired, in: hub))
    }

    /// The processes that have stopped since the backup, and have left an outbox drainer. That may have the keys of
    /// calls which the restored state lacks, and would answer their repeats. A restore that overwrites stops it anyway.
    private func stopped(among entries: [BackupEntry], in hub: HubID) async throws -> Set<ChildID> {
        let own = options.existing == .overwrite ? [] : entries.map(\.child.id).filter { !$0.isSystem }
        let drainers = Set(try await find(own.map(\.drainer), in: hub))
        let drained = own.filter { drainers.contains($0.drainer) }
        return Set(drained).subtracting(try await find(drained, in: hub))
    }

    private func passOverStopped(_ body: (HubID, [BackupEntry]) async throws -> Void) async throws {
        if options.existing == .overwrite { return }
        try await pass(0.1...0.1) { hub, entries in
            let ids = try await stopped(among: entries, in: hub)
            if !ids.isEmpty { try await body(hub, entries.filter { ids.contains($0.child.id) }) }
        }
    }

    private func saveAll() async throws {
        var batches: [(hub: HubID, bytes: [UInt8])] = []
        try await pass(0.3...0.8) { hub, entries in
            expiredCount += try await expired(among: entries, in: hub).count
            batches += try await BackupEntry.batches(of: givingUpSends(of: entries, in: hub)).map { (hub, $0) }
            let bytes = batches.reduce(0) { $0 + $1.bytes.count }
            guard batches.count >= Self.overlap || bytes >= Limits.storeBatchBytes else { return }
            try await save(batches)
            batches = []
        }
        try await save(batches)
    }

    /// Saves batches concurrently. It waits for all even if one fails, so that nothing is written after the restore has
    /// ended.
    private func save(_ batches: [(hub: HubID, bytes: [UInt8])]) async throws {
        let site = site
        let existing = options.existing
        let results = await batches.map { ($0.hub, $0.bytes, claim(on: $0.hub)) }.concurrentResults {
            hub, bytes, claim in
            try await site.restore(.save, bytes, into: hub, existing, as: claim)
        }
        count += results.reduce(0) { $0 + ((try? $1.get()) ?? 0) }
        for case .failure(let error) in results { throw error }
    }

    /// Has the hub perform a step for these entries, sent without their states' bytes. Returns how many it has stopped.
    @discardableResult
    private func take(_ step: RestoreStep, _ entries: [BackupEntry], in hub: HubID) async throws -> Int {
        var count = 0
        for batch in try BackupEntry.batches(of: entries.map(\.head)) {
            count += try await site.restore(step, batch, into: hub, options.existing, as: claim(on: hub))
        }
        return count
    }

    /// Reads the whole file, and calls `body` with the chosen processes of each frame. The reported progress moves
    /// through `span`.
    ///
    /// - Returns: the hubs in the file.
    @discardableResult
    private func pass(_ span: ClosedRange<Double>, _ body: (HubID, [BackupEntry]) async throws -> Void) async throws
        -> [HubID]
    {
        var hubs: [HubID] = []
        try await file.rewind()
        while let (frame, payload) = try await file.next() {
            try Task.checkCancellation()
            if frame == .hub {
                hubs.append(HubID(String(decoding: payload, as: UTF8.self)))
                continue
            }
            guard let name = hubs.last, let entries = try? BackupEntry.entries(in: payload) else {
                throw file.fault("it has a process that this release cannot read")
            }
            let chosen = entries.filter { wanted?.contains($0.child.id) ?? true }
            if hub == nil || hub == name, !chosen.isEmpty { try await body(name, chosen) }
            fraction = max(fraction, span.lowerBound + (await file.fraction) * (span.upperBound - span.lowerBound))
            await progress(status)
        }
        return hubs
    }
}

// MARK: - What a restore replaces

extension Restore {
    /// Calls `show` with what the restore would do to each process, and writes nothing.
    func preview(_ show: (HubID, RestoreChange) throws -> Void) async throws {
        try await preview(check(), show)
    }

    private func preview(_ hubs: [HubID], _ show: (HubID, RestoreChange) throws -> Void) async throws {
        var rooms: [HubID: ReplacementRoom] = [:]
        try await compare(with: hubs) { hub, comparison, entries in
            let expired = try await expired(among: entries, in: hub)
            let stopped = try await stopped(among: entries, in: hub)
            for var change in comparison.processes {
                if options.existing != .overwrite, change.action != .add {
                    change = RestoreChange(ChildID(change.id), options.existing == .keep ? .keep : .refuse)
                }
                if let bytes = change.bytes { change.isSetAside = rooms[hub, default: comparison.room].take(bytes) }
                if expired.contains(ChildID(change.id)) { change.hasExpired = true }
                if stopped.contains(ChildID(change.id)) { change.dropsLaterKeys = true }
                try show(hub, change)
            }
        }
    }

    /// Throws if the restore would replace a state for good, and is not forced to.
    private func checkRoom(for change: RestoreChange) throws(HubError) {
        guard change.lacksRoom, !options.force else { return }
        let why = "no room is left to set \(change.id) aside: make some with `phub set-aside discard-replaced`"
        throw HubError(.tooLarge, why + ", or take a backup and then pass --force", outcome: .notExecuted)
    }

    /// Has the hubs keep the states that the restore will overwrite.
    private func setAside(in hubs: [HubID]) async throws {
        try await compare(with: hubs) { _, comparison, _ in
            for change in comparison.processes { try checkRoom(for: change) }
            replaced.setAside += comparison.processes.count(where: \.isSetAside)
            replaced.lost += comparison.processes.count(where: \.isLost)
            replaced.readableLost += comparison.processes.count { $0.isLost && !$0.isUnreadable }
        }
    }

    /// Calls `body` with each comparison of a batch of the file with the hub. A closed hub also sets the differing
    /// states aside.
    private func compare(with hubs: [HubID], _ body: (HubID, RestoreComparison, [BackupEntry]) async throws -> Void)
        async throws
    {
        var inFile: [HubID: Set<ChildID>] = [:]
        try await pass(0.1...0.2) { hub, entries in
            if options.removesOthers { inFile[hub, default: []].formUnion(entries.map(\.child.id)) }
            for batch in try BackupEntry.batches(of: entries) {
                try await body(hub, site.compare(batch, with: hub, as: claim(on: hub)), entries)
            }
        }
        for hub in hubs where options.removesOthers {
            try await compareOthers(than: inFile[hub] ?? [], in: hub) { try await body(hub, $0, []) }
        }
    }

    /// Compares the hub's processes that are not in the file, which the restore removes. Each is compared with an entry
    /// that has no state.
    private func compareOthers(than ids: Set<ChildID>, in hub: HubID, _ body: (RestoreComparison) async throws -> Void)
        async throws
    {
        var last: ChildID?
        repeat {
            try Task.checkCancellation()
            let page = try await site.page(of: hub, after: last)
            let others = try page.batches.flatMap(BackupEntry.entries(in:)).filter { !ids.contains($0.child.id) }
            for batch in try BackupEntry.batches(of: others.map { BackupEntry($0.child, nil) }) {
                var found = try await site.compare(batch, with: hub, as: claim(on: hub))
                // Processes that the hub's configuration declares are not removed, so report them only if their state
                // was set aside.
                found.processes.removeAll { [found] in !$0.isSetAside && found.declared.contains($0.id) }
                for index in found.processes.indices { found.processes[index].action = .remove }
                try await body(found)
            }
            last = page.next
        } while last != nil
    }
}
