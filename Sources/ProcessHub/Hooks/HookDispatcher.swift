// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// Dispatches one hub's events to its hooks and event streams.
///
/// A *hook* is a user's closure for one sort of event, which its *key* names. Most hooks run later, from a queue. Only
/// those that run before a process starts are awaited. Without listeners, dispatching costs one atomic load.
final class HookDispatcher: Sendable {
    private struct State {
        var hooks = HookTable()
        /// The buffers of the event streams. They are weak, so that a stream that its user has dropped stops listening.
        var readers: [WeakReader] = []
        var isOver = false

        var isHeard: Bool { !hooks.isEmpty || !readers.isEmpty }
    }

    private struct WeakReader {
        weak var reader: HookReader?
    }

    /// Whether there may be a hook or a reader.
    private let isHeard = Atomic(false)
    private let state = Mutex(State())
    private let queue: HookQueue
    private let deadlines: Deadlines
    private let codec: Codec
    private let faults: HookFaults
    private let environment: HubEnvironment?
    private let limit: Duration
    private let check: @Sendable (Child) throws(HubError) -> Void

    /// - Parameters:
    ///   - limit: how long one hook may take.
    ///   - check: validates a child that a hook has changed.
    init(
        _ deadlines: Deadlines, codec: Codec, faults: HookFaults, environment: HubEnvironment? = nil,
        limit: Duration = Limits.hookTime,
        check: @escaping @Sendable (Child) throws(HubError) -> Void = { _ in }
    ) {
        self.deadlines = deadlines
        self.codec = codec
        self.faults = faults
        self.limit = limit
        self.check = check
        self.environment = environment
        queue = HookQueue(deadlines, codec: codec, faults: faults, environment: environment, limit: limit)
    }

    @inline(__always)
    var isListening: Bool { isHeard.load(ordering: .relaxed) }

    func hears<Payload: Sendable>(_ key: HookKey<Payload>) -> Bool {
        isListening && state.withLock { !$0.readers.isEmpty || !$0.hooks[key.name].isEmpty }
    }

    /// Dispatches an event without waiting for its listeners.
    ///
    /// - Parameter payload: evaluated only if there is a listener.
    func tell<Payload: Sendable>(_ key: HookKey<Payload>, _ payload: @autoclosure () -> Payload) {
        guard isListening else { return }
        let (hooks, readers) = listeners(of: key.name)
        if hooks.isEmpty, readers.isEmpty { return }
        let payload = payload()
        for reader in readers { reader.put(HookEvent(key: key.name, payload: payload)) }
        if !hooks.isEmpty { queue.add(hooks, payload) }
    }

    /// The hooks of a key, and all event streams. Also forgets the streams that were dropped.
    private func listeners(of key: String) -> ([RegisteredHook], [HookReader]) {
        state.withLock { state in
            let readers = state.readers.compactMap(\.reader)
            if readers.count < state.readers.count {
                state.readers.removeAll { $0.reader == nil }
                isHeard.store(state.isHeard, ordering: .relaxed)
            }
            return (state.hooks[key], readers)
        }
    }
}

// MARK: - Registration

extension HookDispatcher {
    /// - Throws: ``HubError``: two hooks of one key have the same id; none was added.
    func add(_ hooks: [Hook]) throws(HubError) {
        try state.withLock { state throws(HubError) in
            if state.isOver { return }
            try state.hooks.add(hooks)
            isHeard.store(state.isHeard, ordering: .relaxed)
        }
    }

    func remove(_ id: String, key: String) -> Bool {
        state.withLock { state in
            let wasThere = state.hooks.remove(id, key: key)
            isHeard.store(state.isHeard, ordering: .relaxed)
            return wasThere
        }
    }

    func hooks(of key: String) -> [Hook] { state.withLock { $0.hooks[key] }.map(\.hook) }

    /// Opens a new stream of all events from now on.
    func read() -> HookEvents {
        let reader = HookReader()
        let isOver = state.withLock { state in
            if !state.isOver { state.readers.append(WeakReader(reader: reader)) }
            isHeard.store(state.isHeard, ordering: .relaxed)
            return state.isOver
        }
        if isOver { reader.end() }
        return HookEvents(reader: reader)
    }

    /// Waits up to `time` for the queued hook calls to finish.
    func settled(atMost time: Duration) async {
        if isListening, time > .zero { await queue.settled(atMost: time) }
    }

    /// Runs the `hubShutdown` hooks, and waits up to `time` for them. The events of processes are dropped unless they
    /// are delivered soon. Failed sends stay, because their senders wait for the hook and then forget them.
    func announceShutdown(of hub: HubID, within time: Duration) async {
        guard hears(.hubShutdown) else { return }
        let end = Clock.elapsed().advanced(by: time)
        await settled(atMost: min(Limits.hookLag, time / 2))
        queue.drop { hook, isOfCluster in !isOfCluster && hook.key != HookKey.sendFailed.name }
        tell(.hubShutdown, hub)
        await settled(atMost: min(Limits.hookTime, Clock.elapsed().duration(to: end)))
    }

    /// Waits a moment for the last hook calls. It drops the rest, which would otherwise vanish with the program.
    func ended() async {
        await queue.settled(atMost: Limits.hookLag / 2)
        queue.drop { _, _ in true }
    }

    /// Releases the hooks and finishes the event streams. Queued events are still delivered, until `ended`.
    func end() {
        let readers = state.withLock { state in
            defer { state = State(isOver: true) }
            isHeard.store(false, ordering: .relaxed)
            return state.readers.compactMap(\.reader)
        }
        for reader in readers { reader.end() }
    }
}

// MARK: - Awaited hooks

extension HookDispatcher: StartHooks {
    var preparesStarts: Bool { hears(.preChildrenStart) }
    var altersChildren: Bool { hears(.childDataAlter) }

    /// Runs and awaits the `preChildrenStart` hooks for processes that are about to start, once for each cause of a
    /// start.
    func prepare(_ orders: [StartOrder]) async {
        // Deliver earlier events first, but with a timeout: a slow hook may be waiting for this start.
        await queue.settled(atMost: Limits.hookOrder)
        for cause in ActivationCause.allCases {
            let children = orders.filter { $0.cause == cause && !$0.child.kind.isSystem }.map(\.child)
            if children.isEmpty { continue }
            let payload = ChildrenStart(children: children, cause: cause)
            let key = HookKey<ChildrenStart>.preChildrenStart.name
            let (hooks, readers) = listeners(of: key)
            for reader in readers { reader.put(HookEvent(key: key, payload: payload)) }
            for hook in hooks {
                guard case .observing(let body) = hook.hook.body else { continue }
                await run(hook.hook) { try await body(payload) }
            }
        }
    }

    /// Lets the `childDataAlter` hooks change a process's arguments, metadata and tags before it starts. A hook's
    /// change is discarded if the hook fails, or the result is invalid.
    func alter(_ child: Child, _ cause: ActivationCause, in start: Instance?) async -> Child {
        var child = child
        let (hooks, readers) = listeners(of: Hook.alterKey)
        for registered in hooks {
            guard case .altering(let body) = registered.hook.body else { continue }
            let before = child
            let changed = await run(registered.hook) {
                // Only so many processes may start at once. If the hook waits for the hub, this lets it free its slot
                // meanwhile.
                try await Placement.$current.withValue(Placement(in: start)) {
                    var child = before
                    try await body(&child, cause)
                    return child
                }
            }
            guard let changed else { continue }
            child.arguments = changed.arguments
            child.metadata = changed.metadata
            child.tags = changed.tags
            do throws(HubError) {
                try check(child)
            } catch {
                faults.failed(registered.hook, error)
                child = before
            }
        }
        for reader in readers { reader.put(HookEvent(key: Hook.alterKey, payload: child)) }
        let observing = hooks.filter { !$0.hook.isAltering }
        if !observing.isEmpty { queue.add(observing, child) }
        return child
    }

    /// Runs a hook under the time limit. Returns `nil`, and logs why, if the hook threw or timed out.
    @discardableResult
    private func run<Value: Sendable>(
        _ hook: Hook, _ body: @escaping @Sendable () async throws -> Value
    ) async -> Value? {
        let codec = codec
        let environment = environment
        let result = await deadlines.within(limit) {
            try await ArgumentCoding.$codec.withValue(codec) {
                try await HubEnvironment.$ofHook.withValue(environment) { try await body() }
            }
        }
        switch result {
        case .success(let value): return value
        case .failure(let error): faults.failed(hook, error)
        case nil: faults.overran(hook)
        }
        return nil
    }
}

extension Hook {
    fileprivate var isAltering: Bool { if case .altering = body { true } else { false } }
}
