// SPDX-License-Identifier: Apache-2.0

internal import CSwiftRuntime
internal import Foundation
internal import HubCore
internal import HubTransport
internal import Logging
internal import Synchronization

/// A dedicated thread that ends the program in an orderly way when Swift's thread pool cannot be relied on.
///
/// It handles three cases for all nodes of the program. If process code traps, the signal handler parks that thread
/// while the nodes hand their processes over and leave. If the pool is blocked, the nodes take no new processes, and
/// may finally leave. If a shutdown misses its deadline, the program exits. `Containment` has the settings.
final class Watchdog: Sendable {
    /// What the signal handler found in the task that trapped.
    struct Suspect {
        /// The method call that was running, if any.
        let turn: TurnScope?
        /// The process code that was running, which also covers code outside a method call.
        let code: ProcessCode?
        /// `false` if memory may be corrupt.
        let isSound: Bool
    }

    private struct Watched {
        let node: Node
        let containment: Containment?
        var stall: StallWatch
    }

    /// Why the program is about to end.
    private enum Doom { case trap, blocked }

    private struct Deadline {
        let began: Instant
        var end: Instant
        let logger: Logger
        /// Whether ending the program would cut no work short.
        let isDone: @Sendable () -> Bool
    }

    private struct State {
        /// All running nodes, because a trap ends those without containment too.
        var nodes: [Watched] = []
        var suspects: [Suspect] = []
        var doom: Doom?
        /// For each node that is shutting down, when to end the program unless its `run` has returned by then.
        var deadlines: [ObjectIdentifier: Deadline] = [:]
    }

    static let shared = Watchdog()

    /// `EX_SOFTWARE`.
    private static let exitStatus: Int32 = 70

    private let state = Mutex(State())
    /// Wakes the watchdog's thread for a trap or a new deadline.
    private let news = DispatchSemaphore(value: 0)
    private let hasBegun = Atomic(false)
    /// Set by a probe task, which shows that the thread pool has run something since the last poll.
    private let poolHasRun = Atomic(true)

    var hasTrapped: Bool { state.withLock { $0.doom == .trap } }

    /// Starts watching a node. The first node with containment starts the watchdog's thread.
    func watch(_ node: Node) {
        let containment = node.containment.withLock { $0 } ?? nil
        let stall = StallWatch(limit: containment?.endsWhenBlocked)
        state.withLock { $0.nodes.append(Watched(node: node, containment: containment, stall: stall)) }
        guard let containment else { return }
        if !hasBegun.exchange(true, ordering: .relaxed) { Thread.detachNewThread { self.run() } }
        if containment.catchesTraps, !Self.catchesTraps {
            node.logger.notice("traps are not contained on this platform: a trap ends the node at once")
        }
        if containment.growsPool, !GrowingPool.takeOver() {
            node.logger.notice("the concurrency pool cannot be replaced on this platform or in this program")
        }
    }

    /// Stops watching a node. After a trap or a blocked pool this never returns, so that the program cannot go on to
    /// exit with a different status.
    func hasLeft(_ node: Node) async {
        let (doom, isLast) = state.withLock { state in
            state.nodes.removeAll { $0.node === node }
            return (state.doom, state.nodes.isEmpty)
        }
        guard let doom else {
            // Tasks that were stuck in the blocked pool may keep `run` from ever returning.
            if GrowingPool.isOn { shorten(deadlineOf: node, to: node.shutdownPlan.exitGrace) }
            return
        }
        if isLast, doom == .trap { hub_traps_release() }
        if isLast, doom == .blocked { _exit(Self.exitStatus) }
        await Latch().wait()
    }

    /// The loop of the watchdog's thread: handles traps, enforces shutdown deadlines, and polls the thread pool.
    private func run() {
        var nextPoll = DispatchTime.now()
        while true {
            // Wake at the next deadline, not only at the next poll: with a short shutdown time, the platform would kill
            // the program before that poll.
            let deadline = state.withLock { $0.deadlines.values.map(\.end).min() }
            let time =
                deadline.map { max(Limits.drainPollInterval, Clock.elapsed().duration(to: $0)) }
                ?? Limits.poolPollInterval
            if news.wait(timeout: min(nextPoll, .now() + time / .seconds(1))) == .success {
                if let suspect = state.withLock({ $0.suspects.popLast() }) { contain(suspect) }
                continue
            }
            keepDeadlines()
            guard nextPoll <= .now() else { continue }
            nextPoll = .now() + Limits.poolPollInterval / .seconds(1)
            pollPool()
        }
    }

    /// Records why the program will end, and makes every node leave. It first replaces the thread pool by one that
    /// grows, so that the shutdown has threads to run on.
    private func doom(_ doom: Doom) {
        GrowingPool.takeOver()
        let nodes = state.withLock { state in
            if state.doom != .trap { state.doom = doom }
            return state.nodes
        }
        for watched in nodes { watched.node.leave() }
    }
}

// MARK: - Traps

extension Watchdog {
    private static let catchesTraps: Bool = {
        // The handler must not allocate after an `abort`, so everything that it needs is made now.
        _ = (CallFrame.current, ProcessCode.current)
        shared.state.withLock { $0.suspects.reserveCapacity(Limits.traps) }
        return hub_traps_catch { Watchdog.shared.trapped(isSound: $0) }
    }()

    /// Queues a trap for the watchdog's thread. It runs in the signal handler.
    ///
    /// - Returns: for how many milliseconds to park the thread; 0 if the trap is not contained.
    private func trapped(isSound: Bool) -> Int32 {
        let suspect = Suspect(turn: CallFrame.current.scope, code: ProcessCode.current, isSound: isSound)
        guard suspect.turn != nil || suspect.code != nil else { return 0 }
        let isCaught = state.withLock { state in
            guard state.nodes.contains(where: { $0.containment?.catchesTraps == true }) else { return false }
            state.suspects.append(suspect)
            state.doom = .trap
            return true
        }
        guard isCaught else { return 0 }
        news.signal()
        return Int32(((isSound ? Limits.leaving : Limits.lastWords) + Limits.exitGrace) / .milliseconds(1))
    }

    /// Handles a trap: logs the process, fails its calls, and makes the nodes leave. If memory may be corrupt, it lets
    /// the program crash after a short wait instead of handing processes over.
    private func contain(_ suspect: Suspect) {
        GrowingPool.takeOver()
        let nodes = state.withLock { $0.nodes }.map(\.node)
        let errors = nodes.compactMap { $0.blame(suspect) }
        let error = errors.first ?? HubError(.trapped, "a task of a process that has ended trapped", outcome: .unknown)
        if errors.isEmpty { nodes.first?.logger.critical("\(error.message)") }
        let parked = nodes.flatMap { node in
            node.instances.processes(parkedIn: suspect.turn, suspect.code).map { (node.instances, $0) }
        }
        guard suspect.isSound else {
            for (instances, id) in parked { instances.failTurns(of: id, with: error) }
            Thread.sleep(forTimeInterval: Limits.lastWords / .seconds(1))
            return hub_traps_release()
        }
        doom(.trap)
        for (instances, id) in parked { instances.lose(id, to: error) }
    }
}

// MARK: - A blocked pool

extension Watchdog {
    /// Checks whether the last probe task has run, starts the next, and lets each node react to a stall or to its end.
    private func pollPool() {
        guard state.withLock({ $0.doom == nil && $0.nodes.contains { $0.containment != nil } }) else { return }
        let hasRun = poolHasRun.exchange(false, ordering: .relaxed)
        // The probe task ends at once. An event loop's timer starts it, so that blocked timers count as a stall too.
        if hasRun { LoopTimer.after(.zero) { Task.detached { self.poolHasRun.store(true, ordering: .relaxed) } } }
        if !hasRun { rescueShutdowns() }
        let actions = state.withLock { state in
            state.nodes.indices.filter { state.nodes[$0].containment != nil }.map { index in
                (state.nodes[index].node, state.nodes[index].stall.polled(hasRun: hasRun))
            }
        }
        for (node, action) in actions {
            switch action {
            case .none: break
            case .close: node.poolStalled()
            case .reopen: node.poolRuns()
            case .giveUp: giveUp(node)
            }
        }
    }

    /// Handles a pool that stays blocked for too long: makes the nodes leave without the processes that hold its
    /// threads.
    private func giveUp(_ node: Node) {
        node.logger.critical("the concurrency pool is still blocked: the node leaves and ends the program")
        begin(deadlineOf: node) { false }
        let holders = node.threadHolders()
        doom(.blocked)
        for id in holders {
            node.instances.lose(id, to: HubError(.processStopped, "\(id) blocked its thread", outcome: .unknown))
        }
    }
}

// MARK: - The shutdown deadline

extension Watchdog {
    /// Runs a node's service group, and ends the program if a signal does not make it return in time.
    ///
    /// - Parameter isDone: whether all work has finished, so that a forced exit may have the status 0.
    func keepingDeadline(
        of node: Node, isDone: @escaping @Sendable () -> Bool, _ run: () async throws -> Void
    ) async rethrows {
        guard node.containment.withLock({ $0 }) ?? nil != nil else { return try await run() }
        let queue = DispatchQueue(label: "ProcessHub.signals")
        let sources = [SIGTERM, SIGINT].map { DispatchSource.makeSignalSource(signal: $0, queue: queue) }
        for source in sources {
            source.setEventHandler { self.terminate(node, isDone) }
            source.activate()
        }
        defer {
            for source in sources { source.cancel() }
            queue.async { self.state.withLock { $0.deadlines[ObjectIdentifier(node)] = nil } }
        }
        try await run()
    }

    /// When the node's shutdown deadline was set, usually by a signal; `nil` if it has none.
    func shutdownBegan(of node: Node) -> Instant? { state.withLock { $0.deadlines[ObjectIdentifier(node)]?.began } }

    /// Handles SIGTERM or SIGINT. If the pool is blocked, the service group cannot notice the signal, so this replaces
    /// the pool and makes the node leave.
    private func terminate(_ node: Node, _ isDone: @escaping @Sendable () -> Bool) {
        begin(deadlineOf: node, isDone: isDone)
        let hasRun = DispatchSemaphore(value: 0)
        // The task ends at once.
        Task.detached { hasRun.signal() }
        guard hasRun.wait(timeout: .now() + Limits.poolPollInterval / .seconds(1)) == .timedOut else { return }
        GrowingPool.takeOver()
        node.leave()
    }

    /// Replaces the blocked pool, and makes the nodes leave that have received a signal. This covers a pool that became
    /// blocked after the signal, but before the service group acted on it.
    private func rescueShutdowns() {
        let nodes = state.withLock { state in
            state.nodes.map(\.node).filter { state.deadlines[ObjectIdentifier($0)] != nil }
        }
        if !nodes.isEmpty { GrowingPool.takeOver() }
        for node in nodes { node.leave() }
    }

    private func begin(deadlineOf node: Node, isDone: @escaping @Sendable () -> Bool) {
        let times = node.shutdownPlan
        let now = Clock.elapsed()
        let end = now.advanced(by: times.leaving + times.exitGrace)
        let deadline = Deadline(began: now, end: end, logger: node.logger, isDone: isDone)
        state.withLock { $0.deadlines.merge([ObjectIdentifier(node): deadline]) { first, _ in first } }
        news.signal()
    }

    private func shorten(deadlineOf node: Node, to time: Duration) {
        let end = Clock.elapsed().advanced(by: time)
        state.withLock { state in
            guard let known = state.deadlines[ObjectIdentifier(node)]?.end else { return }
            state.deadlines[ObjectIdentifier(node)]?.end = min(known, end)
        }
    }

    /// Ends the program if a node has missed its shutdown deadline.
    private func keepDeadlines() {
        let now = Clock.elapsed()
        let (all, doom) = state.withLock { ($0.deadlines.values, $0.doom) }
        guard let late = all.first(where: { $0.end <= now }) else { return }
        if doom == .trap { return hub_traps_release() }
        let status = doom == nil && all.allSatisfy { $0.isDone() } ? 0 : Self.exitStatus
        // Exit even if the next line hangs: a blocked thread may hold the logger's lock.
        LoopTimer.after(Limits.lastWords) { _exit(status) }
        late.logger.log(
            level: status == 0 ? .warning : .critical, "the shutdown did not end in time: ending the program")
        _exit(status)
    }
}

extension GrowingPool {
    /// More threads than a container has cores would use up its share early, and then all would be paused.
    @discardableResult
    fileprivate static func takeOver() -> Bool { takeOver(cores: MachineCores.available()) }
}
