// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

/// A node's side of a backup: reads its pages, and pauses the delivery of sends on all members, so that the backup has
/// each sender and its receiver in matching states. The backup holds a lease on every member, and deliveries resume
/// when that ends or lapses. ``DeliveryLeases`` says why that is enough.
struct BackupSource: HubPart {
    let parts: HubParts
    let inquiries: StoreInquiries
    let listing: ProcessListing

    /// The next processes for a backup, with their whole states.
    func page(after last: ChildID?) async throws -> BackupPage {
        var page = try await listing.page(after: last, withStates: true)
        applyPinnedStates(into: &page, after: last)
        var entries: [BackupEntry] = []
        for process in page.all {
            var copy = process.copy
            if let saved = copy { copy = await compacted(saved, of: process.child) }
            entries.append(BackupEntry(process.child, copy))
        }
        return BackupPage(batches: try BackupEntry.batches(of: entries), unreadable: page.unreadable, next: page.next)
    }

    /// Returns a saved state without removed data, for a copy that is kept. It applies the journal of a kind that has
    /// secrets, unless that fails.
    func compacted(_ copy: FoundCopy, of child: Child) async -> FoundCopy {
        var copy = copy
        var applied: FramedStateContents.Encoded?
        if let plan = calls.kinds.plan(of: child.kind), plan.systemState.isJournaled, plan.hasSecrets, copy.hasState,
            calls.penalties.penalty(of: ProcessID(hub: id, child: child.id), child.kind)?.last.site != .querying
        {
            let code = ProcessCode(.querying, of: child.id, child.kind, owner: handler.owner, on: instances)
            applied = try? await code.run { [state = copy.state] in
                try await FramedStateContents(instances.flattened(state, of: child, in: id)).state
            }
        }
        copy.state = (try? copy.state.compacted(applied: applied)) ?? copy.state
        return copy
    }

    /// Asks every member to begin, renew or end the backup's lease. `begin` is retried until all members report the
    /// same member list, because a member that this node does not see would go on delivering.
    func pauseDeliveries(_ step: DeliveryLeases.Step, for backup: UInt64) async throws(HubError) {
        _ = try ownStorage
        if step == .begin { try refuseBackupOfTransactions() }
        try await whenInformed()
        let request = PauseRequest(step: step, backup: backup)
        let end = Clock.elapsed().advanced(by: Limits.backupAgreement)
        while true {
            let answers = try await inquiries.askMembers(StoreInquiry(.lease, [request.row]))
            if step != .begin || PauseRequest.membersAgree(in: answers) { return }
            guard Clock.elapsed() < end, (try? await Task.sleep(for: Limits.storeRetry)) != nil else {
                throw HubError(.notStored, "the members of hub \(id) are changing", outcome: .notExecuted)
            }
        }
    }

    func answer(pause row: StoredState) throws -> StoredState {
        guard let request = PauseRequest(row: row) else {
            throw HubError(.notStored, StoreInquiry.unknownTopic, outcome: .notExecuted)
        }
        let step = request.step
        if step == .begin { try refuseBackupOfTransactions() }
        if step != .end, deliveries.restoreStatus.phase != .open { throw HubError(restoring: id) }
        if step != .end, isPartitioned {
            let why = "hub \(id) has no quorum here, so a backup cannot hold back its deliveries"
            throw HubError(.partitioned, why, outcome: .notExecuted)
        }
        guard deliveries.take(step, of: request.backup) else {
            if step == .begin { throw HubError(.overloaded, "other backups are under way", outcome: .notExecuted) }
            let why = "the members changed, or a page took over \(Limits.deliveryLease)"
            throw HubError(.notStored, "the backup's hold on deliveries has lapsed: \(why)", outcome: .notExecuted)
        }
        let digest = XXHash64.hash(members.map { "\($0.name) \($0.incarnation.rawValue)" }.joined(separator: " "))
        return request.answer(membersDigest: digest)
    }

    /// A backup reads page by page. A transaction could commit between two pages, and the file would have half of it.
    private func refuseBackupOfTransactions() throws(HubError) {
        guard handler.transactions != nil else { return }
        throw HubError(
            inTransaction: "hub \(id) allows transactions, and a backup file could have half of one: use pg_dump, or "
                + "copy the directory of a stopped node. If nothing changes meanwhile, --no-hold takes it all the same")
    }
}

// MARK: - Stops during a backup

extension BackupSource {
    /// Lets a stopping child hand its undelivered sends to its outbox drainer while deliveries are paused.
    ///
    /// All members first *pin* both processes: they keep the current states for the backup to read instead of the
    /// store's. If that fails, this returns after a short delay, and the child's deliveries stay paused.
    func exemptFromBackup(_ child: ChildID) async {
        guard let backups = deliveries.leases.backups(at: Clock.elapsed()), !deliveries.leases.isExemptFromPause(child)
        else {
            return
        }
        do {
            var processes: [(child: ChildID, bytes: [UInt8])] = []
            for id in [child, child.drainer] { processes.append((id, try await backedUp(id))) }
            try await inquiries.askMembers(StoreInquiry(.pin, PinRequest(backups: backups, processes: processes).rows))
            try await inquiries.askMembers(
                StoreInquiry(.free, PinRequest(backups: backups, processes: [(child, [])]).rows))
        } catch {
            try? await Task.sleep(for: Limits.copyRetry)
        }
    }

    /// The process as a backup would contain it now; empty if a backup would leave it out.
    private func backedUp(_ id: ChildID) async throws -> [UInt8] {
        let copy = try await storedCopy(of: id)
        guard let child = (isKnown(id) ? child(id) : nil) ?? copy?.child, isBackedUp(child) else { return [] }
        return try BackupEntry.batches(of: [BackupEntry(child, copy)]).first ?? []
    }

    func answer(pin question: StoreInquiry) throws(HubError) {
        if let request = PinRequest(rows: question.states), let first = request.processes.first {
            if question.topic == .free { return deliveries.exempt(first.child, for: request.backups) }
            if deliveries.pin(request.processes.map { ($0.child, $0.bytes) }, for: request.backups) { return }
        }
        throw HubError(.overloaded, "a state cannot be kept for the backup", outcome: .notExecuted)
    }

    /// Replaces the processes in a backup's page with their pinned states. Call this after the page was read: a process
    /// is pinned before it changes, so any change that the page shows has a pin by then.
    private func applyPinnedStates(into page: inout ProcessListing.Page, after last: ChildID?) {
        let next = page.next
        let pinned = deliveries.leases.pinned(at: Clock.elapsed()).filter {
            $0.key > last ?? "" && $0.key <= next ?? $0.key
        }
        if pinned.isEmpty { return }
        page.all.removeAll { pinned[$0.child.id] != nil }
        for entry in pinned.values.flatMap({ (try? BackupEntry.entries(in: $0)) ?? [] }) {
            page.all.append(.init(child: entry.child, isAsleep: false, copy: entry.copy))
        }
        page.all.sort { $0.child.id < $1.child.id }
    }
}

extension KindPlan {
    var hasSecrets: Bool { (type as? any Entity.Type)?.secretProperties.isEmpty == false }
}
