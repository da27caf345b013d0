// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import Logging

// Closes a hub to callers and senders for a restore, and opens it again. The hub's ``RestoreStatus`` goes from `closed`
// through `opening` to `open`. Every member stores the status and passes it on, and the later status wins.
//
// In `opening`, the restored processes are started while callers are still kept out. A *sender* is a process with
// saved sends to deliver.

extension Restorer {
    /// Closes the hub on all members for the restore with this id. It may take over from an unfinished restore.
    func close(for restore: UInt64, _ options: RestoreOptions) async throws(HubError) -> Closing {
        try options.validate()
        try await checkWritable()
        try await spread(nil)
        let last = deliveries.restoreStatus
        guard let status = last.closed(by: restore, only: options.chosen, at: Clock.wallMilliseconds()) else {
            throw HubError(restoring: id)
        }
        do throws(HubError) {
            try await spread(status)
        } catch {
            if last.phase == .open { adopt(status.advanced(to: .open)) }
            throw error
        }
        return Closing(wasClosed: last.phase != .open)
    }

    /// Throws unless the hub is closed by exactly this restore, or by none if `restore` is `nil`.
    ///
    /// - Parameter restore: `nil` for a restore that has not closed the hub.
    func checkClosed(for restore: UInt64?) throws(HubError) {
        let status = deliveries.restoreStatus
        if restore == (status.phase == .closed ? status.restore : nil) { return }
        if restore == nil { throw HubError(restoring: id) }
        throw HubError(.cancelled, "the restore was cancelled, or another has taken over", outcome: .unknown)
    }

    /// Starts what was restored, and lets callers in.
    ///
    /// - Parameter restore: `nil` to cancel any.
    /// - Returns: whether the hub was closed.
    func open(after restore: UInt64?) async throws(HubError) -> Bool {
        guard storage != nil else { return false }
        try await whenInformed()
        try await spread(nil)
        let status = deliveries.restoreStatus
        if restore != nil { try checkClosed(for: restore) }
        if status.phase == .open { return false }
        try await finishOpening(status)
        return true
    }

    private func finishOpening(_ status: RestoreStatus) async throws(HubError) {
        try await spread(status.advanced(to: .opening))
        try await inquiries.askMembers(StoreInquiry(.recall))
        try await spread(status.advanced(to: .open))
    }

    /// Has all members adopt and store a status, and adopts any later status that they return. With `nil`, it only
    /// collects the members' statuses.
    private func spread(_ status: RestoreStatus?) async throws(HubError) {
        let rows = try await inquiries.askMembers(StoreInquiry(.restoreStatus, status.map { [$0.row] } ?? []))
        let statuses = rows.compactMap(RestoreStatus.init(row:))
        for status in statuses { adopt(status) }
        if let status, status.phase == .closed, status.only?.count ?? 0 > 1, statuses.contains(where: status.isLater) {
            let why = "a member runs a release that restores only one id at a time: finish the deploy first"
            throw HubError(.refused, why, outcome: .notExecuted)
        }
    }
}

// MARK: - On each member

extension Restorer {
    /// Adopts and stores the sender's status, if it sent one, and returns this member's.
    func answer(restoreStatus row: StoredState?) async throws -> StoredState {
        if let status = row.flatMap(RestoreStatus.init(row:)) {
            adopt(status)
            if storage != nil {
                // Store it again, because another thread may have adopted the status and not yet queued its write.
                store(deliveries.restoreStatus)
                try await untilWritten([StoredForm.restoreKey])
            }
        }
        return deliveries.restoreStatus.row
    }

    /// Sends the restore status to nodes, unasked. Such a message has the request number 0, which no real request has.
    ///
    /// Call this before the hub's machine hears of a node. The status then reaches the node before the registry does,
    /// and the node starts nothing without the registry.
    func sendRestoreStatus(to nodes: [NodeName]) {
        let status = deliveries.restoreStatus
        guard status != RestoreStatus(), let bytes = try? StoreInquiry(.restoreStatus, [status.row]).bytes()
        else { return }
        for node in nodes where node != calls.name {
            handler.sender.send(ahead: .copy(.store(.inquiry(request: 0, bytes))), to: node)
        }
    }

    /// Drops the backups' leases when the members change, which fails those backups: a new member has not paused its
    /// deliveries, and a member that has left cannot confirm that it has. Also sends the restore status to new members.
    func membersWillChange(to new: [Member]) {
        let old = Set(members.map(\.incarnation))
        if Set(new.map(\.incarnation)) == old { return }
        deliveries.dropLeases()
        sendRestoreStatus(to: new.filter { !old.contains($0.incarnation) }.map(\.name))
    }

    func heard(restoreStatus bytes: [UInt8]) {
        guard bytes.first == StoreInquiry.Topic.restoreStatus.rawValue else { return }
        if let status = StoreInquiry(bytes)?.states.first.flatMap(RestoreStatus.init(row:)) { adopt(status) }
    }

    /// Takes over a status if it is later than this node's: stores it, passes it on and acts on it.
    func adopt(_ status: RestoreStatus) {
        guard let old = deliveries.adopt(status, publish: { calls.penalties.replace(with: status, of: id) }) else {
            return
        }
        driver.post(.restoreChanged(status))
        handler.lists.tell { $0.anythingChanged(at: $1) }
        store(status)
        sendRestoreStatus(to: members.map(\.name))
        if status.phase == .open { handler.systemStates.restoreEnded(status) }
        if old.phase == .open, status.phase == .open { return }
        // The task ends by itself. It keeps this work off the thread of a connection.
        Task.detached { await self.obey(status) }
    }

    private func store(_ status: RestoreStatus) {
        storage?.writer.write(StoreWrite(.hub(StoredForm.restoreKey), version: status.version, value: status.value))
    }

    /// Applies a new status on this node: tells the instances and waiting calls, and does what the phase requires.
    private func obey(_ status: RestoreStatus) async {
        for instance in calls.table.instances() where instance.owner.visibleHub == id { instance.post(.changed) }
        calls.sender.informed(of: id)
        switch status.phase {
        case .closed:
            let scope: Logger.Metadata? = status.only.map {
                ["child": "\(Escaped($0.sorted().map(\.rawValue).joined(separator: ", ")))"]
            }
            logger.warning("a restore keeps callers out until it is done, repeated or cancelled", metadata: scope)
        case .opening:
            // The node that opens the hub may fail half way. After a timeout, each member finishes the opening itself.
            _ = await calls.deadlines.within(Limits.openingTimeout) { await self.deliveries.whileOpening() }
            guard (try? await whenInformed()) != nil, deliveries.restoreStatus == status else { return }
            try? await startRestored()
            try? await finishOpening(status)
            adopt(status.advanced(to: .open))
        case .open:
            logger.notice("the restore has ended, and callers are let in")
            // Reset the timer index, because only a full sweep finds the sleepers that became due while the hub was
            // closed.
            timers.reset()
            if calls.testHooks == nil { _ = try? await timers.sweepIndex() }
        }
    }
}
