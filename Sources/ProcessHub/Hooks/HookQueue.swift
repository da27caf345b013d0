// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// Runs a hub's *hooks*, the user's closures for its events, one at a time, without making the hub wait.
/// ``HookBacklog`` decides their order.
///
/// One worker task drains the queue. If a hook times out, that task stays stuck in it, and a new worker takes over.
/// Later calls of that hook are skipped until it returns.
final class HookQueue: Sendable {
    fileprivate struct Call: Sendable {
        let registered: RegisteredHook
        let payload: any Sendable
    }

    fileprivate struct State {
        var backlog = HookBacklog<Call>()
        /// The task that drains the queue; `nil` while the queue is empty.
        var worker: Task<Void, Never>?
        /// The number of the running call; 0 between calls.
        var running: UInt64 = 0
        /// Hooks that took too long and have not returned.
        var stuck: Set<ObjectIdentifier> = []
        /// The waiters of `settled`, each with the number of the last call it waits for.
        var barriers: [(number: UInt64, isReached: Latch)] = []
    }

    private let deadlines: Deadlines
    private let codec: Codec
    private let faults: HookFaults
    private let environment: HubEnvironment?
    private let limit: Duration
    private let state = Mutex(State())

    /// - Parameter limit: how long one hook may take.
    init(_ deadlines: Deadlines, codec: Codec, faults: HookFaults, environment: HubEnvironment?, limit: Duration) {
        self.environment = environment
        self.limit = limit
        self.deadlines = deadlines
        self.codec = codec
        self.faults = faults
    }

    /// Queues a call of each hook of one key, or drops them all if the queue is full.
    func add(_ hooks: [RegisteredHook], _ payload: any Sendable) {
        guard let key = hooks.first?.hook.key else { return }
        let calls = hooks.map { Call(registered: $0, payload: payload) }
        let isAdded = state.withLock { state in
            guard state.backlog.add(calls, of: key, at: Clock.elapsed()) else { return false }
            if case nil = state.worker { state.worker = work() }
            return true
        }
        if !isAdded { for hook in hooks { faults.skipped(hook.hook) } }
    }

    /// Drops the waiting calls that `drops` selects, because the hub shuts down.
    func drop(where drops: (Hook, _ isOfCluster: Bool) -> Bool) {
        let dropped = state.withLock { $0.backlog.drop { drops($0.registered.hook, $1) } }
        faults.droppedAtShutdown(dropped.map(\.registered.hook))
    }

    /// Waits up to `time` for the calls queued so far to finish.
    func settled(atMost time: Duration) async {
        let isReached = state.withLock { state -> Latch? in
            guard state.worker != nil else { return nil }
            let isReached = Latch()
            state.barriers.append((state.backlog.lastNumber, isReached))
            return isReached
        }
        _ = await isReached?.wait(atMost: time)
    }

    /// Starts a worker. It ends when the queue is empty or after a hook that timed out.
    private func work() -> Task<Void, Never> {
        Task.detached {
            await ArgumentCoding.$codec.withValue(self.codec) {
                while let (call, number) = self.take() {
                    let due = Clock.elapsed().advanced(by: self.limit)
                    let timer = self.deadlines.add(.action { self.overran(call, number) }, at: due)
                    await self.run(call)
                    self.deadlines.cancel(timer)
                    guard self.returned(call, number) else { return }
                }
            }
        }
    }

    private func run(_ call: Call) async {
        guard case .observing(let body) = call.registered.hook.body else { return }
        do {
            try await HubEnvironment.$ofHook.withValue(environment) { try await body(call.payload) }
        } catch {
            faults.failed(call.registered.hook, error)
        }
    }

    /// Handles a call's timeout, if it still runs: marks its hook as stuck, cancels the worker, and starts another.
    private func overran(_ call: Call, _ number: UInt64) {
        let worker = state.withLock { state -> Task<Void, Never>? in
            guard state.running == number else { return nil }
            state.running = 0
            state.stuck.insert(ObjectIdentifier(call.registered))
            defer { state.worker = work() }
            return state.worker
        }
        guard let worker else { return }
        worker.cancelElsewhere()
        faults.overran(call.registered.hook)
    }

    /// Notes that a hook has returned.
    ///
    /// - Returns: `false` if the hook had timed out, so that another worker has taken over and this one must end.
    private func returned(_ call: Call, _ number: UInt64) -> Bool {
        state.withLock { state in
            guard state.running == number else {
                state.stuck.remove(ObjectIdentifier(call.registered))
                return false
            }
            state.running = 0
            return true
        }
    }

    /// Returns the next call, skipping stuck hooks. On `nil` the worker must end.
    private func take() -> (call: Call, number: UInt64)? {
        while true {
            let (next, isStuck, reached) = state.withLock { $0.take() }
            for barrier in reached { barrier.open() }
            guard let next, isStuck else { return next }
            faults.skipped(next.call.registered.hook)
        }
    }
}

extension HookQueue.State {
    /// Removes the next call. Also returns whether its hook is stuck, and the latches of the `settled` waiters to
    /// resume.
    fileprivate mutating func take() -> (next: (call: HookQueue.Call, number: UInt64)?, isStuck: Bool, reached: [Latch])
    {
        let reached = reached(before: backlog.firstNumber)
        guard let next = backlog.next(at: Clock.elapsed()) else {
            worker = nil
            return (nil, false, reached)
        }
        let isStuck = stuck.contains(ObjectIdentifier(next.call.registered))
        if !isStuck { running = next.number }
        return (next, isStuck, reached)
    }

    /// Removes and returns the latches of the waiters that only wait for calls before `number`.
    private mutating func reached(before number: UInt64) -> [Latch] {
        if barriers.isEmpty { return [] }
        let reached = barriers.prefix { $0.number < number }
        barriers.removeFirst(reached.count)
        return reached.map(\.isReached)
    }
}
