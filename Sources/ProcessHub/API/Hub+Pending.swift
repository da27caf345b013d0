// SPDX-License-Identifier: Apache-2.0

public import HubCore
internal import HubWire

/// What a process has yet to do, and what it remembers so that nothing happens twice.
public struct PendingActions: Hashable, Sendable {
    /// The next 100 timers.
    public let timers: [ScheduledTimer]
    /// The number of all its timers.
    public let timerCount: Int
    /// The first 100 sends (calls in its outbox) that their receivers have not confirmed.
    public let sends: [PendingSend]
    /// The number of all such sends.
    public let sendCount: Int
    /// The oldest 100 activities that have not ended.
    public let activities: [PendingActivity]
    /// The number of all such activities.
    public let activityCount: Int
    /// The first 100 watches, by the ids of their processes.
    public let watches: [PendingWatch]
    /// The number of all its watches.
    public let watchCount: Int
    /// The number of idempotency keys that it remembers.
    public let keyCount: Int
    /// The number of senders and receivers that it remembers in order to deduplicate recent sends.
    public let receiptCount: Int

    /// Whether the process has none of these.
    public var isEmpty: Bool { timerCount + sendCount + activityCount + watchCount + keyCount + receiptCount == 0 }

    fileprivate init(_ work: PendingWork) {
        let stored = work.changes.compactMap { if case .timer(let timer) = $0 { timer } else { nil } }
        timers = stored.filter { SavedWatch($0) == nil }.map(ScheduledTimer.init)
        watches = stored.compactMap(SavedWatch.init).map(PendingWatch.init)
        watchCount = max(work.watches, watches.count)
        let owed = work.changes.compactMap { if case .send(let send) = $0 { send } else { nil } }
        sends = owed.filter { !$0.isActivity }.map(PendingSend.init)
        activities = owed.filter(\.isActivity).map(PendingActivity.init)
        activityCount = max(work.activities, activities.count)
        timerCount = work.timers
        sendCount = work.sends - activityCount
        keyCount = work.keys
        receiptCount = work.receipts
    }
}

extension Hub {
    package var activityLoads: [ActivityLoad] { runtime.handler.systemStates.activities.loads }

    /// The timers, sends, activities and watches of a process, wherever it runs. This neither wakes a sleeping process
    /// nor waits for a busy one.
    ///
    /// - Throws: ``HubError``: ``HubError/Code/unknownProcess``, or ``HubError/Code/deadlineExceeded`` if it has no
    ///   instance or its host does not answer.
    public func pending(of id: ChildID, deadline: Duration = .seconds(2)) async throws -> PendingActions {
        try id.validate()
        let end = Clock.elapsed().advanced(by: deadline)
        await runtime.register([id])
        repeat {
            // If this node's registry lacks the process, read it from the store, or else ask the other members.
            guard let entry = node.calls.table[ProcessID(hub: self.id, child: id)] else {
                if runtime.storage != nil, let sleeper = try await runtime.sleeping([id]).first {
                    return PendingActions(PendingWork(try sleeper.copy.state.systemState()))
                }
                try await runtime.search(id)
                if runtime.isKnown(id) { continue }
                throw HubError(.unknownProcess, "\(id) does not exist", outcome: .notExecuted)
            }
            if let host = entry.route?.node,
                case .pending(_, let work?)? = await runtime.handler.systemStates.ask(
                    host, within: Clock.elapsed().duration(to: end), { .pendingAsked(id, request: $0) })
            {
                return PendingActions(work)
            }
            try await Task.sleep(for: Limits.declaredPollInterval)
        } while Clock.elapsed() < end
        throw HubError(.deadlineExceeded, "\(id): no host answered", outcome: .notExecuted)
    }
}
