// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import HubWire
internal import Synchronization

// The reader's side of event subscriptions. All readers of one process on this node share an `EventSubscription`, a
// state machine that fetches the process's events from its host, or from the saved state while it sleeps. This file
// performs the subscription's actions and resumes its readers.

struct EventSubscriptions {
    /// All subscriptions by id, including those that wait for the last events of a stopped process.
    var all: [UInt64: SubscriptionDriver] = [:]
    var current: [ChildID: SubscriptionDriver] = [:]
}

/// Runs one ``EventSubscription``, and resumes the readers that wait for it.
final class SubscriptionDriver: Sendable {
    fileprivate struct State {
        var subscription: EventSubscription
        var waiters: [UInt64: [Promise<Void>]] = [:]
        /// When the subscription's timer fires; `nil` if none is set.
        var wake: Instant?
        /// Whether the last reader has left, or the hub has ended.
        var isAbandoned = false
        /// Releases this node's calls to the process, which are held back while ``EventSubscription/awaitsStore`` is
        /// set.
        var releaseCalls: (@Sendable () -> Void)?
    }

    let id: UInt64
    let child: ChildID
    /// Whether the process may run without the cluster's registry knowing. Its owner is then asked to report on it.
    let mayBeUnregistered: Bool
    fileprivate let state: Mutex<State>

    init(_ id: UInt64, of child: ChildID, mayBeUnregistered: Bool) {
        self.mayBeUnregistered = mayBeUnregistered
        self.id = id
        self.child = child
        state = Mutex(State(subscription: EventSubscription(id: id)))
    }

    /// Ends the subscription and resumes its readers, because the hub has ended on this node.
    func abandon() {
        let waiters = state.withLock { state in
            defer { state.waiters = [:]; state.isAbandoned = true }
            return state.waiters
        }
        for waiter in waiters.values.joined() { waiter.fulfill(()) }
        releaseCallsIfDue()
    }

    fileprivate func releaseCallsIfDue() {
        guard mayBeUnregistered else { return }
        state.withLock { $0.subscription.awaitsStore && !$0.isAbandoned ? nil : $0.releaseCalls.take() }?()
    }
}

extension SystemStateDriver {
    /// Adds a reader, and sends its request to the host before returning.
    func addReader(of child: ChildID, after cursor: EventCursor?, hasSnapshot: Bool) -> EventReader? {
        func add(to subscription: inout EventSubscription) -> UInt64 {
            guard hasSnapshot, let cursor else { return subscription.addReader(after: cursor, at: Clock.elapsed()) }
            return subscription.addReader(afterSnapshot: cursor, at: Clock.elapsed())
        }
        let source = source(of: child)
        let callbacks = callbacks
        let mayBeUnregistered = callbacks?.mayBeUnregistered(child) == true
        let isStoreShared = callbacks?.durability.storage?.isShared == true
        var isNew = false
        let added = state.withLock { state -> (subscription: SubscriptionDriver, number: UInt64)? in
            if state.isOver { return nil }
            if let subscription = state.subscriptions.current[child],
                let number = subscription.state.withLock({ $0.subscription.isStopped ? nil : add(to: &$0.subscription) }
                )
            {
                return (subscription, number)
            }
            state.lastSubscription += 1
            isNew = true
            let subscription = SubscriptionDriver(
                state.lastSubscription, of: child, mayBeUnregistered: mayBeUnregistered)
            state.subscriptions.all[subscription.id] = subscription
            state.subscriptions.current[child] = subscription
            return subscription.state.withLock { state in
                state.subscription = EventSubscription(
                    id: subscription.id, source, mayBeUnregistered: mayBeUnregistered, isStoreShared: isStoreShared)
                if state.subscription.awaitsStore { state.releaseCalls = delayCalls(to: child) }
                return (subscription, add(to: &state.subscription))
            }
        }
        guard let (subscription, number) = added else { return nil }
        if isNew, mayBeUnregistered { callbacks?.follow(child, true) }
        poll(at: subscription)  // The process may have moved before the subscription was in the table.
        return EventReader(number, of: subscription, self)
    }

    /// Removes a reader, and ends the subscription at the host if no reader is left.
    fileprivate func removeReader(_ number: UInt64, of subscription: SubscriptionDriver) {
        var isLast = false
        let (waiters, host) = state.withLock { table in
            subscription.state.withLock { state -> ([Promise<Void>], NodeName?) in
                state.subscription.removeReader(number)
                let waiters = state.waiters.removeValue(forKey: number) ?? []
                guard state.subscription.isEmpty, table.subscriptions.all.removeValue(forKey: subscription.id) != nil
                else {
                    return (waiters, nil)
                }
                if table.subscriptions.current[subscription.child] === subscription {
                    table.subscriptions.current[subscription.child] = nil
                }
                isLast = true
                state.isAbandoned = true
                return (waiters, state.subscription.host)
            }
        }
        for waiter in waiters { waiter.fulfill(()) }
        if let host { send(.unfollow(subscription.child, subscription: subscription.id), to: host) }
        guard isLast, subscription.mayBeUnregistered else { return }
        subscription.releaseCallsIfDue()
        callbacks?.follow(subscription.child, false)
    }

    /// Holds back this node's calls to a process, and returns the function that releases them.
    private func delayCalls(to child: ChildID) -> @Sendable () -> Void {
        let id = ProcessID(hub: hub, child: child)
        let sender = calls.sender
        sender.waiting.delay(id, true)
        return {
            sender.waiting.delay(id, false)
            sender.changed(id)
        }
    }

    /// Makes all subscriptions read the store again. A node that is or was out of contact may have published events
    /// that they missed.
    func readStoredEventsAgain() {
        for subscription in state.withLock({ Array($0.subscriptions.current.values) }) {
            change(subscription) { $0.subscription.readStoreAgain(at: Clock.elapsed()) }
        }
    }

    func restoreEnded(_ status: RestoreStatus) {
        for subscription in state.withLock({ Array($0.subscriptions.current.values) })
        where status.only?.contains(subscription.child) ?? true {
            change(subscription) { $0.subscription.restored(at: Clock.elapsed()) }
        }
    }

    /// Returns where the process's events come from, according to this node's routing table.
    private func source(of child: ChildID) -> EventSubscription.Source {
        guard let entry = calls.table[ProcessID(hub: hub, child: child)] else {
            return callbacks?.isInformed() == true ? .store : .unknown
        }
        // A subscription follows the target of a move at once. The target answers a repeated request, once the process
        // runs there.
        return entry.route.map { .host($0, isComing: entry.isComing) } ?? .noHost
    }

    /// Tells the subscription where its process is now, and whether a partition cuts it off.
    private func poll(at subscription: SubscriptionDriver) {
        let source = source(of: subscription.child)
        let instance = calls.table.instance(ProcessID(hub: hub, child: subscription.child))
        let isCutOff = calls.isPartitioned(hub) || instance?.readMailbox { $0.isSuspended } == true
        change(subscription) { state in
            state.subscription.isCutOff = isCutOff
            state.subscription.moved(to: source, at: Clock.elapsed())
            if instance != nil { state.subscription.endWaitForStore(at: Clock.elapsed()) }
        }
    }

    // MARK: What happens to subscriptions

    /// Handles changes of the routing table: tells the subscriptions of moves, sleeps and stops.
    func published(_ rows: [ReadRow]) {
        let changed = state.withLock { state in
            state.subscriptions.current.isEmpty
                ? []
                : rows.compactMap { row in
                    state.subscriptions.current[row.child].map { ($0, row.hasNeverRun ? nil : row.end) }
                }
        }
        for (subscription, end) in changed {
            if case .sleeps = end { change(subscription) { $0.subscription.slept(at: Clock.elapsed()) } }
            if case .stopped(let stop) = end {
                change(subscription) { $0.subscription.stopped(upTo: stop?.stamp, at: Clock.elapsed()) }
            }
            poll(at: subscription)
        }
    }

    /// Handles an owner's report on an unregistered process.
    func signalled(_ child: ChildID, _ signal: EventSubscription.Signal) {
        guard let subscription = state.withLock({ $0.subscriptions.current[child] }) else { return }
        change(subscription) { $0.subscription.signalled(signal, at: Clock.elapsed()) }
    }

    /// Updates all subscriptions once this node has synchronized its registry.
    func informed() {
        for subscription in state.withLock({ Array($0.subscriptions.current.values) }) { poll(at: subscription) }
    }

    /// Handles a new connection to a peer. Messages may have been lost with the previous connection.
    func linked(_ peer: NodeName) {
        for subscription in state.withLock({ Array($0.subscriptions.all.values) }) {
            change(subscription) { $0.subscription.linked(peer, at: Clock.elapsed()) }
        }
    }

    /// Handles events from a host, and unsubscribes if their subscription no longer exists.
    func heard(_ slice: EventSlice, of child: ChildID, from peer: NodeName) {
        guard let subscription = state.withLock({ $0.subscriptions.all[slice.subscription] }),
            subscription.child == child
        else {
            if !slice.isLast { send(.unfollow(child, subscription: slice.subscription), to: peer) }
            return
        }
        change(subscription) { $0.subscription.heard(slice, from: peer, at: Clock.elapsed()) }
    }

    /// Changes a subscription, and does what it asks.
    @discardableResult
    fileprivate func change<Value: Sendable>(
        _ subscription: SubscriptionDriver, _ body: (inout SubscriptionDriver.State) -> Value
    ) -> Value {
        let (value, actions, woken, wake) = subscription.state.withLock { state in
            let value = body(&state)
            let (actions, readers) = state.subscription.takeActions()
            let woken =
                readers?.flatMap { state.waiters.removeValue(forKey: $0) ?? [] } ?? Array(state.waiters.values.joined())
            if readers == nil { state.waiters.removeAll(keepingCapacity: true) }
            let wake = state.subscription.wake.flatMap { due in state.wake.map { due < $0 } ?? true ? due : nil }
            Instant.lower(&state.wake, to: wake)
            return state.isAbandoned ? (value, [], woken, nil) : (value, actions, woken, wake)
        }
        for waiter in woken { waiter.fulfill(()) }
        for action in actions { perform(action, for: subscription) }
        if let wake { arm(subscription.id, at: wake) }
        subscription.releaseCallsIfDue()
        return value
    }

    private func arm(_ id: UInt64, at wake: Instant) {
        LoopTimer.after(Clock.elapsed().duration(to: wake)) { [weak self] in
            guard let self, let subscription = state.withLock({ $0.subscriptions.all[id] }) else { return }
            change(subscription) { state in
                if state.wake == wake { state.wake = nil }
                state.subscription.timePassed(at: max(wake, Clock.elapsed()))
            }
            poll(at: subscription)
        }
    }

    /// Reads a process's events from its saved state. The subscription retries if this fails.
    private func askCopies(for subscription: SubscriptionDriver, since: Instant) async throws {
        let copy = try await savedCopy(of: subscription.child, orTombstone: true, within: Limits.callDeadline)
        let log = copy.flatMap { try? $0.state.systemState().events } ?? EventLog()
        change(subscription) {
            $0.subscription.handleSavedLog(log, stop: copy?.lastStop, since: since, at: Clock.elapsed())
        }
    }

    private func perform(_ action: EventSubscription.Action, for subscription: SubscriptionDriver) {
        switch action {
        case .follow(let follow, let node): send(.follow(subscription.child, follow), to: node)
        case .followEverywhere(let follow):
            for node in members?.map(\.name) ?? [] { send(.follow(subscription.child, follow), to: node) }
        case .askCopies(let since):
            Task.detached { try? await self.askCopies(for: subscription, since: since) }
        case .lookUp(let request):
            // The subscription asks again if the lookup fails.
            callbacks?.lookUp(subscription.child) { answer in
                guard let stored = StoredEvents(answer) else {
                    return self.change(subscription) { $0.subscription.endWaitForStore(at: Clock.elapsed()) }
                }
                self.change(subscription) {
                    $0.subscription.found(
                        stored.log, isConfirmed: stored.isConfirmed, for: request, at: Clock.elapsed())
                }
            }
        case .wake: callbacks?.durability.wake(subscription.child)
        }
    }
}

/// One reader of a subscription. It ends when the reading task is cancelled, when events were lost, or when it is
/// deallocated.
final class EventReader: Sendable {
    private let number: UInt64
    private let subscription: SubscriptionDriver
    private let systemStates: SystemStateDriver
    /// The events that were taken from the subscription, and how many of them have been returned.
    private let taken = Mutex((log: EventLog(), count: 0))

    fileprivate init(_ number: UInt64, of subscription: SubscriptionDriver, _ systemStates: SystemStateDriver) {
        self.number = number
        self.subscription = subscription
        self.systemStates = systemStates
    }

    deinit { end() }

    private func end() { systemStates.removeReader(number, of: subscription) }

    /// Waits for the next event; `nil` once the process has stopped and all its events are read.
    func next() async throws -> (cursor: EventCursor, bytes: [UInt8])? {
        while true {
            if Task.isCancelled {
                end()
                throw CancellationError()
            }
            if let event = takeNext() { return event }
            let waiter = Promise<Void>()
            let read = systemStates.change(subscription) { state -> EventSubscription.Read? in
                let read = state.subscription.read(number, at: Clock.elapsed())
                guard read == .waits else { return read }
                if state.isAbandoned { return nil }
                state.waiters[number, default: []].append(waiter)
                return read
            }
            switch read {
            case .events(let log): taken.withLock { $0 = (log, 0) }
            case .waits: await withTaskCancellationHandler(operation: waiter.value) { waiter.fulfill(()) }
            case .ended:
                end()
                return nil
            case .fellBehind(let cursor):
                throw endWithError(.fellBehind, "the events after \(cursor) are no longer kept")
            case .rewound(let cursor): throw endWithError(.rewound, "its history no longer has the event \(cursor)")
            case nil: throw endWithError(.nodeStopped, "the hub has ended on this node")
            }
        }
    }

    /// Whether ``next()`` would return without asking the subscription.
    var hasTaken: Bool { taken.withLock { $0.count < $0.log.count } }
    /// How many readers share this reader's subscription, including itself.
    var feedReaderCount: Int { subscription.state.withLock { $0.subscription.readerCount } }

    /// Waits until the reader's starting cursor is known. A cancellation ends only the wait, not the reader.
    func place() async -> EventCursor? {
        while !Task.isCancelled {
            let waiter = Promise<Void>()
            let waits = subscription.state.withLock { state in
                guard !state.isAbandoned, state.subscription.awaitsCursor(number) else { return false }
                state.waiters[number, default: []].append(waiter)
                return true
            }
            guard waits else { break }
            await withTaskCancellationHandler(operation: waiter.value) { waiter.fulfill(()) }
        }
        return subscription.state.withLock { $0.subscription.cursor(of: number) }
    }

    private func takeNext() -> (cursor: EventCursor, bytes: [UInt8])? {
        taken.withLock { taken in
            guard taken.count < taken.log.count else { return nil }
            taken.count += 1
            defer { if taken.count == taken.log.count { taken = (EventLog(), 0) } }
            return (taken.log.cursor(after: taken.count), taken.log[taken.count - 1].bytes)
        }
    }

    private func endWithError(_ code: HubError.Code, _ why: String) -> HubError {
        end()
        return HubError(code, "\(systemStates.hub)/\(subscription.child): \(why)", outcome: .notExecuted)
    }
}
