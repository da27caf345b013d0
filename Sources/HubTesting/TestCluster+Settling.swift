// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Logging
internal import ProcessHub
internal import Synchronization

extension TestCluster {
    /// Waits until the cluster has settled.
    ///
    /// The nodes of each side then agree on the members and on where each process runs, nothing is starting or moving,
    /// and replicas and the store have every state, even of a kind that is copied at intervals. What cannot happen is
    /// not waited for, such as the start of a process that keeps failing. Anything else that makes no progress for
    /// eight seconds is logged as an error, and then no longer waited for.
    ///
    /// It also waits for the timers and sends that are under way.
    ///
    /// - Throws: `HubError` with `deadlineExceeded` if the nodes do not find each other within a minute.
    public func settle() async throws {
        try await untilSettled()
        // In production, a sweep wakes the sleepers whose sends and timers a crash has left behind.
        if state.withLock({ exchange(&$0.owesRecovery, with: false) }) { try await advance(by: .zero) }
    }

    private func untilSettled() async throws {
        guard try await untilPlaced() else { return }
        if try await saveStates() { _ = try await untilPlaced() }
        // A process that cannot start keeps this from ever happening, which is no news.
        var patience = Patience()
        while patience.waited < TestTiming.replacement,
            live.contains(where: { $0.phase == .running && $0.hub?.isReplacingKeepers == true })
        {
            try await patience.pause()
        }
    }

    /// Waits until the nodes of each side agree on its members.
    ///
    /// - Parameter isReplacing: whether the caller is the task that replaces a node which has crashed at a save.
    func meet(isReplacing: Bool = false) async throws {
        var patience = Patience()
        while true {
            try checkRunning()
            if !isReplacing { await untilReplaced() }
            tellFaults(isLate: patience.waited > TestTiming.succession)
            guard let why = Side.all(of: live, network).firstValue({ $0.disagreement(on: self.options.hub) })
            else { return }
            guard patience.waited < TestTiming.meeting else {
                throw HubError(.deadlineExceeded, "the test cluster did not settle: \(why)", outcome: .unknown)
            }
            try await patience.pause()
        }
    }

    /// A message on its way shows on no node, so the cluster must be at rest several times in a row.
    ///
    /// - Returns: `false` if it has given up.
    private func untilPlaced() async throws -> Bool {
        var (patience, rests) = (Patience(), 0)
        var last: (work: String, since: Duration)?
        while true {
            try await meet()
            guard let work = Side.all(of: live, network).firstValue(\.unfinishedWork) else {
                rests += 1
                if rests == 3 { return true }
                try await Task.sleep(for: .milliseconds(1))
                continue
            }
            rests = 0
            if work != last?.work { last = (work, patience.waited) }
            guard patience.waited - (last?.since ?? .zero) < TestTiming.stall, patience.waited < TestTiming.meeting
            else { return giveUp(work) }
            try await patience.pause()
        }
    }

    private func giveUp(_ work: String) -> Bool {
        logger.error("the test goes on although its cluster has not settled", metadata: ["why": "\(work)"])
        return false
    }
}

// MARK: - Copies

extension TestCluster {
    private struct Saving {
        let state: CopiedState
        /// When the next snapshot is due; `nil` if the hub takes it by itself.
        var due: Duration?
        /// The state may be newer than its last snapshot.
        var lacksSnapshot: Bool
    }

    /// - Returns: whether there was anything to wait for.
    private func saveStates() async throws -> Bool {
        let nodes = live.filter { $0.phase == .running }
        guard !nodes.contains(where: { $0.store != nil && stores.condition(on: $0.name) == .unavailable }) else {
            return false
        }
        var pending = nodes.compactMap(\.hub).filter { !$0.isPartitioned }.flatMap(\.copiedStates)
            .filter { $0.mayBeOutdated || !$0.isSaved }
            .map { Saving(state: $0, due: .zero, lacksSnapshot: $0.mayBeOutdated) }
        var patience = Patience()
        guard !pending.isEmpty else { return false }
        while true {
            var left: [Saving] = []
            for saving in pending { if let next = await step(saving, after: patience.waited) { left.append(next) } }
            guard let first = left.first else { return true }
            guard patience.waited < TestTiming.stall else {
                return giveUp("the state of \(first.state.child) has not reached its replicas or the store")
            }
            pending = left
            try await patience.pause()
        }
    }

    /// - Returns: `nil` if the state is saved, or cannot be.
    private func step(_ saving: Saving, after waited: Duration) async -> Saving? {
        var saving = saving
        if saving.state.hasEnded || (!saving.lacksSnapshot && saving.state.isSaved) { return nil }
        guard let due = saving.due, due <= waited else { return saving }
        if saving.state.isBusy {
            if waited < TestTiming.snapshot { return saving }
            // A turn that waits, perhaps for the clock, keeps the state to itself. The last snapshot is still copied.
            (saving.due, saving.lacksSnapshot) = (nil, false)
            return saving.state.isSynchronous ? saving : nil
        }
        guard let isTaken = await saving.state.snapshot() else { return nil }
        if isTaken { (saving.due, saving.lacksSnapshot) = (waited + TestTiming.snapshot, false) }
        return saving
    }
}
