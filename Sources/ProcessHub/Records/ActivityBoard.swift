// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// Holds a hub's queues of activities and its running attempts on this node, under one lock.
final class ActivityBoard: Sendable {
    /// A process whose record has activities.
    struct Holder: Hashable, Sendable {
        let child: ChildID
        let kind: ProcessKind
        /// Its record, if its instance has ended.
        let orphan: ObjectIdentifier?
    }

    struct Lane {
        var queue: ActivityQueue<Holder>
        var load: ActivityLoad
    }

    struct Running {
        let task = TurnHandle()
        /// The end that is reported first. An attempt that ignores its cancellation may answer later.
        let end = Promise<ActivityReport.End>()

        func interrupt(_ why: String) { if end.fulfill(.failed(why)) { task.cancel() } }
    }

    struct State {
        var lanes: [MethodName: Lane]
        var running: [Stamp: Running] = [:]
        var isClosed = false
        /// The tasks that wake a process, make an attempt or report one.
        var tasks = 0
        var lastChange = Instant.zero
        /// Opens when no task is left.
        var idle: Latch?
    }

    let plans: [MethodName: ActivityPlan]
    let terms: [MethodName: ActivityTerms]
    let environment: HubEnvironment
    let state: Mutex<State>

    init(_ plans: [MethodName: ActivityPlan], _ environment: HubEnvironment) {
        (self.plans, terms, self.environment) = (plans, plans.mapValues(\.terms), environment)
        let lanes = plans.mapValues { plan in
            Lane(
                queue: ActivityQueue(places: plan.concurrency),
                load: ActivityLoad(name: plan.name.rawValue, limit: plan.concurrency))
        }
        state = Mutex(State(lanes: lanes))
    }

    var loads: [ActivityLoad] {
        let loads = state.withLock { state in
            state.lanes.values.map { lane in
                var load = lane.load
                load.waiting = lane.queue.waiting
                return load
            }
        }
        return loads.sorted { $0.name < $1.name }
    }

    /// Runs a task that a shutdown and a test cluster wait for. It ends by the deadlines of its attempt and its calls.
    func track(_ body: @escaping @Sendable () async -> Void) {
        state.withLock { ($0.tasks, $0.lastChange) = ($0.tasks + 1, Clock.elapsed()) }
        Task.detached {
            await body()
            self.state.withLock { state in
                (state.tasks, state.lastChange) = (state.tasks - 1, Clock.elapsed())
                return state.tasks == 0 ? state.idle.take() : nil
            }?.open()
        }
    }

    func isWorking(atMost time: Duration) -> Bool {
        state.withLock { $0.tasks > 0 && $0.lastChange.duration(to: Clock.elapsed()) < time }
    }

    func count(_ end: ActivityReport.End, of name: MethodName) {
        state.withLock { state in
            guard var load = state.lanes[name]?.load else { return }
            if case .failed(let why) = end {
                (load.failed, load.failuresInARow, load.lastError) = (load.failed + 1, load.failuresInARow + 1, why)
                load.lastFailure = Observatory.now
            } else {
                (load.succeeded, load.failuresInARow, load.lastAnswer) = (load.succeeded + 1, 0, Observatory.now)
            }
            state.lanes[name]?.load = load
        }
    }

    // MARK: Leaving

    /// Lets no attempt begin, and waits until those under way have ended and are reported.
    func close(waitingUntil end: Instant) async {
        let idle = state.withLock { state in
            state.isClosed = true
            for name in state.lanes.keys { state.lanes[name]?.queue.close() }
            if state.tasks > 0, state.idle == nil { state.idle = Latch() }
            return state.idle
        }
        _ = await idle?.wait(atMost: Clock.elapsed().duration(to: end))
    }

    /// Waits like ``close(waitingUntil:)``, but cancels what is left in time to report it.
    func finish(by end: Instant) async {
        await close(
            waitingUntil: end.advanced(by: .zero - min(Limits.lastReports, Clock.elapsed().duration(to: end) / 2)))
        interruptAll()
        await close(waitingUntil: end)
    }

    func interruptAll() {
        let running = state.withLock { state in
            state.isClosed = true
            return state.running.values
        }
        for attempt in running { attempt.interrupt("its node shut down") }
    }
}
