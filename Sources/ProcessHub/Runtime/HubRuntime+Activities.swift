// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// How a node that drains or leaves waits for running activities. Each run is an *attempt*, and reports its result to
// its process, which may be on another node by then. A leaving node reports the attempts that it cancels as
// interrupted, and those do not count against their limit.

extension HubRuntime {
    /// Waits for the running attempts whose answers only this node's processes can take. If a member takes the
    /// processes, they move first, and the attempts go on.
    func awaitActivities(by end: Instant) async {
        let activities = handler.systemStates.activities
        let began = Clock.elapsed()
        let half = began.duration(to: end) / 2
        // Members that are stopped together hear of each other only after a moment.
        let moment = began.advanced(by: min(half, Limits.pauseLimit))
        await activities.close(waitingUntil: moment)
        await awaitReports(until: moment) { !isLast }
        await activities.close(waitingUntil: began.advanced(by: min(half, Limits.attemptWait))) { holdsAttempts }
        guard isLast else { return }
        await activities.finish(by: end) { holdsAttempts }
        // The other members are leaving too. No later instance could receive the results of their attempts.
        await awaitReports(until: end.advanced(by: .zero - Limits.pauseLimit)) { isLast }
    }

    /// Whether no member would take the process of an attempt.
    private var holdsAttempts: Bool {
        if isLast { return true }
        let children = handler.systemStates.activities.jobs.values.map(\.child)
        return driver.inspect { machine -> Bool in
            var asked = copy machine
            return children.contains { !asked.canMove($0) }
        }
    }

    /// Waits while a process of this node has an attempt on another member.
    private func awaitReports(until end: Instant, while isNeeded: () -> Bool) async {
        while isNeeded(), !isOver, Clock.elapsed() < end, handler.systemStates.awaitsReports {
            _ = await Latch().wait(atMost: Limits.drainPollInterval)
        }
    }

    /// Waits until this node's attempts have ended and are reported, or the node is no longer drained. It cancels none.
    ///
    /// - Parameter staying: the processes that have not moved. They may keep beginning attempts, so only their attempts
    ///   that were already running are awaited.
    /// - Returns: the other processes that still have an attempt here.
    func awaitAttempts(by end: Instant, staying: Set<ChildID>) async -> [DrainReceipt.Failed] {
        let began = Clock.elapsed()
        var awaited: [ActivityBoard.Job] {
            handler.systemStates.activities.jobs.values.filter {
                $0.attempt != nil && ($0.began <= began || !staying.contains($0.child))
            }
        }
        while !awaited.isEmpty, !isOver, Clock.elapsed() < end {
            // The view takes a moment to show a drain.
            let isDrained = members.contains { $0.name == calls.name && $0.service == .draining }
            guard isDrained || began.duration(to: Clock.elapsed()) < Limits.operationGrace,
                (try? await Task.sleep(for: Limits.drainPollInterval)) != nil
            else { break }
        }
        var named = staying
        return awaited.sorted { $0.child < $1.child }.compactMap { job in
            guard let name = job.attempt?.send.call.method, named.insert(job.child).inserted else { return nil }
            return DrainReceipt.Failed(hub: id, child: job.child, why: "its activity \(name) still runs here")
        }
    }
}
