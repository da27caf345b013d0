// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import HubWire

/// A node's side of a restore: writes the processes of a backup into a running hub, one ``RestoreStep`` at a time.
/// ``Restore`` is the client that orders the steps. All that a step relies on is in the stores, so a failed restore can
/// be repeated from any node.
///
/// A sleeper's state is first saved as *dormant*, without its due time, so that its timers and sends do not run before
/// the other processes are restored. The last step *releases* it, by saving it again with the due time.
///
/// A *head* is a saved state without its bytes.
struct Restorer: HubPart {
    let parts: HubParts
    let inquiries: StoreInquiries
    let listing: ProcessListing
    let backups: BackupSource
    let timers: TimerSweep
    let declared: [ChildID]
    /// Whether children are placed by hashing, which ignores their preferred nodes.
    let isHashed: Bool

    /// The ids among these that have a process, awake or asleep.
    func existing(among ids: [ChildID]) async throws(HubError) -> [ChildID] {
        try await checkWritable()
        try await runtime.register(ids)
        return try await existing(among: ids, listing.heads(of: ids))
    }

    private func existing(among ids: [ChildID], _ heads: [ChildID: StoredCopies]) async throws(HubError) -> [ChildID] {
        let recorded = try await recorded(among: ids)
        return ids.filter { exists($0, heads[$0]) || recorded[$0] != nil }
    }

    /// Whether a process runs or sleeps. A dormant state does not count: an unfinished restore has left it, and the
    /// next restore takes it over.
    private func exists(_ child: ChildID, _ stored: StoredCopies?) -> Bool {
        isKnown(child) || stored.map { $0.mayBeAsleep && ($0.isUndecodable || $0.winner?.isDormant != true) } ?? false
    }

    /// The children among `ids` that the shared store's registry entries say should run.
    private func recorded(among ids: [ChildID]) async throws(HubError) -> [ChildID: Child] {
        storage?.isShared == true ? listing.running(in: try await records(of: ids)) : [:]
    }

    /// The registry entries of these ids in this node's store.
    private func records(of ids: [ChildID]) async throws(HubError) -> [StoredRecord] {
        let storage = try ownStorage
        do {
            return try await storage.reader.read(ids.map { storage.key(.child($0)) })
        } catch {
            throw HubError(.notStored, "the store cannot be read: \(error)", outcome: .notExecuted)
        }
    }

    /// Performs one step for a batch of the backup's processes.
    ///
    /// - Returns: how many processes were stopped or saved; 0 for the other steps.
    func restore(
        _ step: RestoreStep, _ entries: [BackupEntry], _ policy: RestoreOptions.Existing, as restore: UInt64?
    ) async throws(HubError) -> Int {
        for entry in entries { try ChildRules.check(entry.child) }
        try await checkWritable()
        if step != .check { try checkClosed(for: restore) }
        // An entity that has never changed has no stored state, and may be known only to its host. Register it.
        if step == .stop || step == .save { try await runtime.register(entries.map(\.child.id)) }
        switch step {
        case .check:
            try await checkKinds(of: entries.map(\.child))
            guard restore != nil,
                let (child, estate) = try await estatesWithKeys(of: entries).first(where: { $1.sendCount > 0 })
            else { break }
            let why =
                "\(child) has stopped since the backup, and is not done with \(estate.allSends.named.joined(separator: ", "))"
            throw HubError(.refused, why + ": wait for that, or discard it with --overwrite", outcome: .notExecuted)
        case .stop:
            let ids = policy == .overwrite ? entries.map(\.child.id) : try await estatesWithKeys(of: entries).map(\.0)
            let drainers = ids.map(\.drainer)
            let stopped = policy == .overwrite ? try await stopExisting(among: ids) : 0
            if try await stopExisting(among: drainers) > 0 {
                try await inquiries.askMembers(StoreInquiry(.discard, about: drainers))
            }
            return stopped
        case .save: return try await save(entries, policy)
        case .record: try await record(entries.filter { $0.child.idle == nil }, policy)
        case .start: try await tellMembers(StoreInquiry(.recall))
        case .release:
            try await saveTombstones(for: entries.filter { $0.child.kind == .drainer })
            let heads = entries.filter(\.wakesByItself).compactMap { try? StoredState($0.child.id, $0.copy.head) }
            try await inquiries.askStores(StoreInquiry(.release, heads))
        }
        return 0
    }

    /// What stopped processes have left to their outbox drainers, where that includes idempotency keys.
    private func estatesWithKeys(of entries: [BackupEntry]) async throws(HubError) -> [(ChildID, SystemState)] {
        var estates: [(ChildID, SystemState)] = []
        for child in entries.map(\.child.id) {
            let estate = try await handler.systemStates.estate(of: child, by: nil)
            if !estate.keys.isEmpty || estate.digests.count > 0 { estates.append((child, estate)) }
        }
        return estates
    }

    /// Stops a page of all processes, except the declared ones.
    ///
    /// - Returns: the id to continue after; `nil` at the end.
    func clear(after last: ChildID?, as restore: UInt64) async throws(HubError) -> ChildID? {
        try await checkWritable()
        try checkClosed(for: restore)
        // An interrupted restore of another file may have recorded processes that are in no registry yet.
        if last == nil { try await tellMembers(StoreInquiry(.recall)) }
        let page = try await listing.page(after: last, withStates: false)
        let declared = Set(declared)
        _ = try await stopExisting(among: page.all.map(\.child.id).filter { !declared.contains($0) })
        if page.next == nil { try await inquiries.askMembers(StoreInquiry(.discard)) }
        return page.next
    }

    /// Throws unless the hub has a store and a quorum, and all members that may have states are present.
    func checkWritable() async throws(HubError) {
        _ = try ownStorage
        try await whenInformed()
        if isPartitioned { throw HubError(.partitioned, "hub \(id) has no quorum here", outcome: .notExecuted) }
        try await listing.checkReplicaStores()
    }

    private func tellMembers(_ inquiry: StoreInquiry) async throws(HubError) {
        try await inquiries.ask(members.map { ($0.name, inquiry) })
    }

    private func checkKinds(of children: [Child]) async throws(HubError) {
        let asked = children.map { KindQuestion(kind: $0.kind, mustRun: false, child: $0.id).row }
        let answers = try await inquiries.ask(members.map { ($0.name, StoreInquiry(.kinds, asked)) })
        let known = Set(answers.joined().map { KindQuestion(row: $0).kind })
        guard let child = children.first(where: { !known.contains($0.kind) }) else { return }
        throw HubError(
            .unknownKind, "no member of hub \(id) runs \(child.kind), the kind of \(child.id)", outcome: .notExecuted)
    }

    private func stopExisting(among ids: [ChildID]) async throws(HubError) -> Int {
        let heads = try await listing.heads(of: ids)
        let taken = ids.filter { exists($0, heads[$0]) }
        if taken.isEmpty { return 0 }
        var count = 0
        let stop = try runtime.stop(taken, StopOptions(), keepsBackfills: false)
        for (child, outcome) in try await stop.outcome().children {
            if let error = outcome.error(of: child) {
                if error.code != .unknownProcess { throw error }
            } else {
                count += 1
            }
        }
        return count
    }

    private func save(_ entries: [BackupEntry], _ policy: RestoreOptions.Existing) async throws(HubError) -> Int {
        var entries = entries
        let ids = entries.map(\.child.id)
        var earlier = try await listing.heads(of: ids)
        if policy == .overwrite {
            if ids.contains(where: { exists($0, earlier[$0]) }) {
                _ = try await stopExisting(among: ids)
                earlier = try await listing.heads(of: ids)
            }
        } else {
            let taken = Set(try await existing(among: ids, earlier))
            if policy == .refuse, let first = taken.min() { throw HubError(existing: first, in: id) }
            entries.removeAll { taken.contains($0.child.id) }
        }
        if !entries.isEmpty { try await inquiries.askMembers(StoreInquiry(.discard, about: entries.map(\.child.id))) }
        if entries.contains(where: { $0.child.idle != nil }) { try await tellMembers(StoreInquiry(.sleepers)) }
        try await saveStates(of: entries.filter(\.copy.hasState), over: earlier)
        return entries.count { !$0.child.kind.isSystem }
    }

    /// Saves a tombstone for each stopped process whose outbox drainer is restored. A new process with that id looks
    /// for the drainer only if it finds a tombstone.
    private func saveTombstones(for drainers: [BackupEntry]) async throws(HubError) {
        var tombstones = drainers.compactMap { drainer in
            (try? calls.codec.decode(String.self, from: drainer.child.arguments)).map {
                StoredState(
                    child: ChildID($0), version: FoundCopy.erased(at: drainer.copy.epoch.stamp).version, value: [])
            }
        }
        let stored = try await listing.heads(of: tombstones.map(\.child))
        tombstones.removeAll { stored[$0.child] != nil || isKnown($0.child) }
        if !tombstones.isEmpty { try await inquiries.askStores(StoreInquiry(.save, tombstones)) }
    }

    /// Advances the clock of epochs past the earlier stops, so that their tombstones do not erase what the restore
    /// writes.
    private func observeStops() {
        _ = calls.observe(Epoch(Stamp(time: driver.inspect { $0.clock }.highest, incarnation: calls.incarnation)))
    }

    /// Writes the backup's states under new epochs, so that they supersede the `earlier` ones, and verifies them.
    private func saveStates(of entries: [BackupEntry], over earlier: [ChildID: StoredCopies]) async throws(HubError) {
        if entries.isEmpty { return }
        observeStops()
        let ids = entries.map(\.child.id)
        let homes = homes(of: ids)
        var portions = [NodeName: [StoredState]]()
        var points = [Lineage.Point]()
        for (entry, homes) in zip(entries, homes) {
            let earlier = earlier[entry.child.id] ?? StoredCopies()
            for epoch in [earlier.epoch, entry.copy.epoch] { _ = calls.observe(epoch) }
            let copy = entry.copy.renewed(under: calls.mintEpoch(), copies: homes.count, replacing: earlier.all)
            guard let state = try? StoredState(entry.child.id, copy) else { throw notRestored(entry.child.id) }
            for home in homes { portions[home, default: []].append(state) }
            points.append(copy.point)
        }
        try await inquiries.ask(
            portions.flatMap { home, states in
                states.batches(bytes: Limits.storeBatchBytes).map { (home, StoreInquiry(.save, $0)) }
            })
        // Read back, because a store refuses a stale or oversized state without failing the write.
        let stored = try await listing.heads(of: ids)
        for (id, point) in zip(ids, points) {
            // The restored state must be the newest, or an ancestor of the newest.
            guard let winner = stored[id]?.winner,
                ([winner.point] + (winner.state.lineage?.earlier ?? [])).contains(where: { $0.dominates(point) })
            else { throw notRestored(id) }
        }
    }

    private func notRestored(_ child: ChildID) -> HubError {
        let why = "it is too large for the store, or the process was started or stopped meanwhile"
        return HubError(.notStored, "the state of \(child) was not restored: \(why)", outcome: .unknown)
    }

    /// The nodes whose stores get each state: this node for a shared store, and with a directory on each node the two
    /// that normally hold it.
    private func homes(of ids: [ChildID]) -> [[NodeName]] {
        var homes = [[NodeName]](repeating: [], count: ids.count)
        if storage?.isShared == false {
            // `StoreHomes` leaves out the node that it is made on. No node has an empty name, so none is left out.
            for (node, places) in StoreHomes(members, on: "", without: []).portions(of: ids, copies: 2) {
                for index in places { homes[index].append(node) }
            }
        }
        return homes.map { $0.isEmpty ? [calls.name] : $0 }
    }

    /// Links restored children to the current starts of their parents. A parent that this restore has recorded is only
    /// in the store so far.
    private func linkedToParents(_ children: [Child]) async throws(HubError) -> [Child] {
        let parents = Set(children.compactMap(\.parent)).sorted()
        if parents.isEmpty { return children }
        let known = driver.inspect { machine in
            parents.compactMap { machine.registry.peek($0).flatMap(machine.registry.desiredEntry(of:)) }
        }
        let entries = try await known + records(of: parents).compactMap { try? StoredForm.desiredEntry(from: $0.value) }
        let newest = Dictionary(entries.map { ($0.id, $0) }) { $0.version > $1.version ? $0 : $1 }
        return children.map { child in
            guard let parent = child.parent.flatMap({ newest[$0] }), parent.isRunning else { return child }
            var child = child
            child.link = ParentLink(to: parent.id, start: parent.since)
            return child
        }
    }

    /// Writes the registry entries of children that never sleep to the stores. ``startRestored()`` starts them later.
    private func record(_ entries: [BackupEntry], _ policy: RestoreOptions.Existing) async throws(HubError) {
        let ids = entries.map(\.child.id)
        let heads = try await listing.heads(of: ids)
        let recorded = try await recorded(among: ids)
        var records: [StoredState] = []
        observeStops()
        for (entry, var child) in zip(entries, try await linkedToParents(entries.map(\.child))) {
            let isTaken = exists(child.id, heads[child.id]) || (recorded[child.id] != nil && policy != .overwrite)
            guard !isTaken, !entry.copy.hasState || heads[child.id]?.winner != nil else {
                if policy == .keep { continue }
                throw notRestored(child.id)
            }
            let nodes = isHashed ? [] : child.nodes
            child.nodes = []
            let desired = DesiredChild(restoring: child, placedOn: nodes, stamp: calls.mintEpoch().stamp)
            guard let value = try? StoredForm.bytes(of: desired) else { throw notRestored(child.id) }
            records.append(StoredState(child: child.id, version: [], value: value))
        }
        for batch in records.batches(bytes: Limits.storeBatchBytes) {
            try await inquiries.askStores(StoreInquiry(.desire, batch))
        }
    }
}

// MARK: - On each member

extension Restorer {
    /// Loads the restored children from the store into the registry. They are posted in one event, as at startup, so
    /// that all are registered before any of them starts.
    func startRestored() async throws {
        var records = DesiredRecords()
        var last = ChildID?.none
        while let page = try await ownStorage.page(of: id, after: last) {
            last = page.last?.key.child
            records.desiredEntries += page.compactMap { try? StoredForm.desiredEntry(from: $0.value) }
                .filter { $0.isRestored && !isKnown($0.id) }
        }
        if records.desiredEntries.isEmpty { return }
        driver.post(.recalled(records, members: []))
        let end = Clock.elapsed().advanced(by: Limits.storeAnswer)
        for entry in records.desiredEntries {
            while !isKnown(entry.id), !wasStopped(entry) {
                guard Clock.elapsed() < end else {
                    throw HubError(.deadlineExceeded, "\(entry.id) was restored but is not listed", outcome: .unknown)
                }
                try await Task.sleep(for: Limits.tickSpacing)
            }
        }
    }

    /// Whether the registry has a later entry for the child than this one, as after a stop.
    private func wasStopped(_ entry: DesiredChild) -> Bool {
        driver.inspect { machine in
            guard let slot = machine.registry.peek(entry.id) else { return false }
            return machine.registry.stamp(of: slot) > entry.stamp
        }
    }

    /// Saves dormant states again with their due times, which puts them into the timer index.
    func releaseDormant(_ heads: [StoredState]) async throws {
        let storage = try ownStorage
        let dormant = try await storage.heads(of: heads.map(\.child)).heads.filter(\.value.copy.isDormant)
        let states = try await storage.load(Array(dormant.keys))
        for head in heads {
            guard let copy = states[head.child], copy.isDormant else { continue }
            storage.perform(.saveState(head.child, copy.released(due: try head.copy()?.state.due)), for: .none)
        }
        try await untilWritten(heads.map(\.child))
        // Reset the timer index, because timers may be long overdue, and only a full sweep finds those.
        timers.reset()
    }
}
