// SPDX-License-Identifier: Apache-2.0

internal import ProcessHub

// Advances a test cluster's clock. Between its stops, the cluster waits until it is *at rest*, which means that all
// code of the processes has ended or sleeps on the clock, and until no due work is left (`untilNothingIsOwed`).

extension TestCluster {
    /// Moves ``clock`` forward, and returns when what was due has run and the cluster has settled.
    ///
    /// The clock stops at each instant at which a task sleeps on it, a timer is due or a process becomes idle, so a
    /// loop that sleeps for an hour runs 24 times in a day. At each stop, the woken code runs until it ends or sleeps
    /// on the clock again. If it does neither within half a second, the clock moves on without it.
    ///
    /// A `Task.detached` or a task of the test gets only 20 ms. The intervals of saves keep real time.
    ///
    /// The wait before a failed process restarts ends by this clock or in real time, whichever comes first. So does a
    /// grace period for a lost node. The clock stops for those up to 100 times. Deadlines and failure detection keep real
    /// time, so advancing fails no call and kills no node.
    ///
    /// - Throws: `HubError` if `time` is negative, or would pass the year 2250.
    public func advance(by time: Duration) async throws {
        try checkRunning()
        let latest = HubClock.Instant(since1970: .seconds(280 * 365 * 86_400))
        guard time >= .zero, time <= clock.now.duration(to: latest) else {
            throw HubError(misuse: "the clock cannot advance by \(time)")
        }
        let end = clock.now.advanced(by: time)
        try await untilAtRest()
        try await untilNothingIsOwed()
        try await untilAtRest()
        var failures = 0
        var restartStops = 0
        while true {
            _ = try await runTimers()
            let idle = try await putIdleProcessesToSleep()
            let timer = try await runTimers()
            // The first restart is immediate, so a second failure may follow at the same instant.
            for _ in 0..<2 where failures != failuresSeen {
                failures = failuresSeen
                try await untilRestarted()
            }
            let restart = restartStops < TestTiming.restartStops ? nextRestarts(until: end) : nil
            let next = [idle, timer, restart, self.time.nextDeadline].compactMap(\.self).min()
            if clock.now >= end, next.map({ $0 > end }) ?? true { break }
            if move(to: min(next ?? end, end)) { try await waitForStrayTasks() }
            if let restart, restart <= clock.now {
                restartStops += 1
                try await untilRestarted()
            }
            try await untilAtRest()
        }
        for hub in live.filter({ $0.phase == .running }).flatMap(\.node.hubs) { await hub.lookForChanges() }
        try await untilNothingIsOwed()
    }

    private var failuresSeen: Int { live.flatMap(\.node.hubs).reduce(0) { $0 + $1.failuresSeen } }

    /// The running hubs of the nodes on which a process has failed, or waits for a lost node.
    private var troubledHubs: [Hub] {
        live.filter { $0.phase == .running }.flatMap(\.node.hubs).filter { $0.failuresSeen > 0 || $0.hasGracePeriods }
    }

    /// When to stop for the next restarts. Waits that differ only by their jitter share one stop.
    private func nextRestarts(until end: HubClock.Instant) -> HubClock.Instant? {
        let waits = troubledHubs.flatMap(\.backoffs).filter { $0 <= clock.now.duration(to: end) }
        guard let shortest = waits.min() else { return nil }
        return waits.filter { $0 <= shortest * 2 }.max().map(clock.now.advanced(by:))
    }

    /// Moves the clock, and the backoffs with it. No process fails or restarts by the new time before both have moved.
    ///
    /// - Returns: whether it has woken a task that no process started.
    private func move(to instant: HubClock.Instant) -> Bool {
        let hubs = troubledHubs
        for hub in hubs { hub.clockAdvances(by: max(.zero, clock.now.duration(to: instant))) }
        defer { if !hubs.isEmpty { for hub in live.flatMap(\.node.hubs) { hub.clockAdvanced() } } }
        return time.move(to: instant)
    }

    /// Waits until each process that has failed runs again, or waits for its next try.
    private func untilRestarted() async throws {
        var poller = Poller()
        while poller.waited < TestTiming.rest, troubledHubs.contains(where: \.mayBeRestarting) {
            try await poller.pause()
        }
        try await untilNothingIsOwed(sweeps: false)
        try await untilAtRest()
    }

    /// Runs the timers that are due on all running nodes, and the work that follows from them.
    ///
    /// - Returns: when the next timer is due.
    private func runTimers() async throws -> HubClock.Instant? {
        // The rounds are limited, because a sleeping process that cannot start would be woken again and again.
        for round in 1... {
            var next = [HubClock.Instant]()
            var hasRun = false
            for hub in live.filter({ $0.phase == .running }).flatMap(\.node.hubs) {
                let found = await hub.runTimers()
                if let time = found.next, time > clock.now { next.append(time) }
                hasRun = hasRun || found.hasRun
            }
            guard hasRun, round < 8 else { return next.min() }
            try await untilNothingIsOwed(sweeps: false)
            try await untilAtRest()
        }
        return nil
    }

    /// Passivates the processes whose idle time has passed.
    ///
    /// - Returns: when the next process may be idle.
    private func putIdleProcessesToSleep() async throws -> HubClock.Instant? {
        var next: HubClock.Instant?
        // The first round may only find that a state must be saved. A process whose state cannot be saved stays awake.
        for _ in 0..<3 {
            let found = live.filter { $0.phase == .running }.flatMap(\.node.hubs).map { $0.lookForIdleProcesses() }
            next = found.compactMap(\.next).min()
            guard found.contains(where: \.isAnyIdle) else { break }
            try await untilNothingIsOwed(sweeps: false)
            try await untilAtRest()
        }
        return next
    }

    /// Waits until the code of the processes has ended or sleeps on the clock.
    private func untilAtRest() async throws {
        try Task.checkCancellation()
        // Most code is quicker than the shortest sleep.
        for _ in 0..<100 {
            if isAtRest { return }
            await Task.yield()
        }
        var poller = Poller()
        var activity = time.activity
        var since = Duration.zero
        while !isAtRest {
            if activity != time.activity { activity = time.activity; since = poller.waited }
            guard poller.waited - since < TestTiming.rest, poller.waited < TestTiming.longestRest else {
                time.giveUpWaiting()
                return calls.forgetCasts()
            }
            try await poller.pause()
        }
    }

    /// The clock is checked twice to close a race. A cast is counted before the clock stops tracking its sender, and
    /// the clock tracks its receiver before the count drops.
    private var isAtRest: Bool { time.isAtRest && !calls.hasCastsUnderWay && time.isAtRest }

    /// Gives a moment to the woken tasks that no process started, such as the test's own.
    private func waitForStrayTasks() async throws {
        var poller = Poller()
        while poller.waited < TestTiming.strayTask { try await poller.pause() }
    }
}
