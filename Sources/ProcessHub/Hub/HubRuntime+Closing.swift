// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import Logging
internal import Synchronization

// Closes a hub to callers and senders for a restore, and opens it again. ``RestoreMark`` has the phases.

extension HubRuntime {
    func close(for restore: UInt64, _ options: RestoreOptions) async throws(HubError) -> Closing {
        try options.validate()
        try await checkWritable()
        try await spread(nil)
        let last = deliveries.mark
        guard let mark = last.closed(by: restore, only: options.chosen, at: Clock.wallMilliseconds()) else {
            throw HubError(restoring: id)
        }
        do throws(HubError) {
            try await spread(mark)
        } catch {
            if last.phase == .open { adopt(mark.advanced(to: .open)) }
            throw error
        }
        return Closing(wasClosed: last.phase != .open)
    }

    /// - Parameter restore: `nil` for a restore that has not closed the hub.
    func checkClosed(for restore: UInt64?) throws(HubError) {
        let mark = deliveries.mark
        if restore == (mark.phase == .closed ? mark.restore : nil) { return }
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
        let mark = deliveries.mark
        if restore != nil { try checkClosed(for: restore) }
        if mark.phase == .open { return false }
        try await finishOpening(mark)
        return true
    }

    private func finishOpening(_ mark: RestoreMark) async throws(HubError) {
        try await spread(mark.advanced(to: .opening))
        try await askMembers(StoreInquiry(.recall))
        try await spread(mark.advanced(to: .open))
    }

    /// Has all members store a mark, and learns theirs.
    private func spread(_ mark: RestoreMark?) async throws(HubError) {
        let marks = try await askMembers(StoreInquiry(.mark, mark.map { [StoredState($0)] } ?? []))
        for mark in marks.compactMap(\.restoreMark) { adopt(mark) }
        if let mark, mark.phase == .closed, mark.only?.count ?? 0 > 1,
            marks.compactMap(\.restoreMark).contains(where: mark.isLater)
        {
            let why = "a member runs a release that restores only one id at a time: finish the deploy first"
            throw HubError(.refused, why, outcome: .notExecuted)
        }
    }
}

// MARK: - On each member

extension HubRuntime {
    func answer(mark state: StoredState?) async throws -> StoredState {
        if let mark = state?.restoreMark {
            adopt(mark)
            if storage != nil {
                // Again, because another thread may have adopted it and not queued it yet.
                store(deliveries.mark)
                try await untilWritten([StoredForm.restoreMark])
            }
        }
        return StoredState(deliveries.mark)
    }

    /// Call this before the hub's machine hears of a node. The mark then arrives before the registry does, without
    /// which that node starts nothing. No question has the number 0.
    func showMark(to nodes: [NodeName]) {
        let mark = deliveries.mark
        guard mark != RestoreMark(), let bytes = try? StoreInquiry(.mark, [StoredState(mark)]).bytes() else { return }
        for node in nodes where node != calls.name {
            handler.sender.send(ahead: .copy(.store(.inquiry(request: 0, bytes))), to: node)
        }
    }

    func heard(mark bytes: [UInt8]) {
        guard bytes.first == StoreInquiry.Topic.mark.rawValue else { return }
        if let mark = StoreInquiry(bytes)?.states.first?.restoreMark { adopt(mark) }
    }

    func adopt(_ mark: RestoreMark) {
        guard let old = deliveries.adopt(mark, publish: { calls.bans.replace(with: mark, of: id) }) else { return }
        driver.post(.restoreMarked(mark))
        store(mark)
        showMark(to: members.map(\.name))
        if old.phase == .open, mark.phase == .open { return }
        // The task ends by itself. It keeps this work off the thread of a connection.
        Task.detached { await self.obey(mark) }
    }

    private func store(_ mark: RestoreMark) {
        storage?.writer.write(StoreWrite(.hub(StoredForm.restoreMark), version: mark.version, value: mark.value))
    }

    private func obey(_ mark: RestoreMark) async {
        for instance in calls.table.instances() where instance.owner.shownHub == id { instance.post(.changed) }
        calls.sender.informed(of: id)
        switch mark.phase {
        case .closed:
            let scope: Logger.Metadata? = mark.only.map {
                ["child": "\(Escaped($0.sorted().map(\.rawValue).joined(separator: ", ")))"]
            }
            logger.warning("a restore keeps callers out until it is done, repeated or cancelled", metadata: scope)
        case .opening:
            // The node that opens the hub may fail half way.
            _ = await calls.deadlines.within(Limits.openingPatience) { await self.deliveries.whileOpening() }
            guard (try? await whenInformed()) != nil, deliveries.mark == mark else { return }
            try? await startRestored()
            try? await finishOpening(mark)
            adopt(mark.advanced(to: .open))
        case .open:
            logger.notice("the restore has ended, and callers are let in")
            // Only a whole sweep finds the sleepers that have become due meanwhile.
            state.withLock { $0.index = TimerIndex() }
            if calls.rig == nil { _ = try? await sweepIndex() }
        }
    }
}

extension StoredState {
    fileprivate init(_ mark: RestoreMark) { self.init(child: "mark", version: mark.version, value: mark.value) }
    fileprivate var restoreMark: RestoreMark? { RestoreMark(version: version, value: value) }
}
