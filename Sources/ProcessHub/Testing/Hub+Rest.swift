// SPDX-License-Identifier: Apache-2.0

package import HubCore
internal import Synchronization

// What a test cluster asks a hub to tell whether it has *settled*, with no work in progress, and how it fires the hub's
// timers when the test advances the clock.
//
// A process's background work consists of timers, sends and activities.
extension Hub {
    /// What the hub is still doing on this node; `nil` if it is at rest.
    package var unfinishedWork: String? {
        guard let version = node.view?.version, runtime.isInformed else { return "it is synchronizing" }
        if !runtime.deploys.isAtRest { return "it compares releases" }
        if let work = runtime.driver.inspect({ $0.unfinishedWork(inView: version) }) { return work }
        if (try? runtime.environment.dependency(JobTable.self))?.hasTried == false { return "it declares its jobs" }
        return node.instances.hasEnded(id) ? nil : "an instance is starting or ending"
    }

    /// The timers, sends, activities and commits that are in progress, and will finish without the clock advancing.
    ///
    /// - Parameter withRetries: whether failed work that waits for a retry counts too.
    package func outstandingWork(withRetries: Bool) -> [OwedWork] {
        // A backup or a restore has paused deliveries, so waiting would not finish the work.
        if runtime.deliveries.isOn { return [] }
        let ofSystemStates = systemStates.compactMap { systemState in
            systemState.outstandingWork(withRetries: withRetries).map {
                OwedWork(text: $0, began: systemState.lastWork)
            }
        }
        return ofSystemStates
            + runtime.handler.systemStates.activities.jobs.values.map {
                OwedWork(text: "\($0.child) is busy with an activity", began: $0.began)
            }
    }

    /// When a system state last began a timer, a send or a save.
    package var lastWork: Instant? { systemStates.map(\.lastWork).max() }

    /// Whether a method or an activity is running.
    package var runsCode: Bool {
        runtime.handler.systemStates.activities.hasRunningAttempts
            || node.calls.table.instances().contains(where: \.isBusy)
    }

    /// Retries at once the sends that could not reach their receivers, and returns whether there were any.
    package func repeatMissedSends() -> Bool {
        let senders = systemStates.filter { $0.state.withLock { $0.scheduler.repeatMissedSends() } }
        for systemState in senders { systemState.proceed() }
        return !senders.isEmpty
    }

    /// Wakes the sleeping processes that have due timers or sends, as the periodic scan of the stored due times does in
    /// production.
    ///
    /// - Returns: whether there may have been any.
    package func wakeDueSleepers(isAwake: (ChildID) -> Bool) async -> Bool {
        guard runtime.readsIndex else { return false }
        let pass = try? await runtime.timers.visit(
            0...TimerIndexEntry.time(of: node.calls.wall), isAll: true, isAwake: isAwake)
        return pass.map { $0.hasWoken || $0.isIncomplete } ?? true
    }

    /// The system states of the processes that run here, and of stopped ones (`orphans`) that still deliver their
    /// sends.
    private var systemStates: [SystemStateCell] {
        let running = node.calls.table.instances().filter { $0.owner.visibleHub == id && $0.role == .active }
        return running.compactMap(\.info.systemState)
            + runtime.handler.systemStates.state.withLock { $0.orphans.values }
    }

    package var childrenAndSystemProcesses: [RegistryEntry] {
        (knownChildren() + node.calls.table.registryEntries(of: id).filter(\.kind.isSystem)).filter {
            !$0.isUnregistered
        }
    }

    /// Whether the hub is still replacing a lost node as a holder of replicas. Until then, losing a second node could
    /// lose states.
    package var isReplacingReplicaStores: Bool { runtime.durability.driver.inspect { $0.isReplacingReplicaStores } }

    /// Whether the hub has no quorum, and its last request for the votes that decide the quorum has failed.
    package var awaitsVotes: Bool { isPartitioned && countsVotes && runtime.handler.votes?.fault != nil }

    /// The epoch of the process on this node; `nil` if it takes no calls here.
    package func epoch(ofInstance child: ChildID) -> Epoch? { instance(child)?.epoch }

    package func defersMoves(_ child: ChildID) -> Bool { runtime.driver.inspect { $0.defersMoves(child) } }

    package func isInTurn(_ child: ChildID) -> Bool { instance(child)?.isBusy ?? false }

    package func standbyNodes(of child: ChildID) -> [NodeName] { runtime.replicas(of: child).dropFirst().map(\.node) }

    package func hasStandby(of child: ChildID) -> Bool { runtime.durability.standbys.isReady(child) }

    /// Puts the processes to sleep that are idle by the test's clock. See ``IdleWatch/pollAll()``.
    package func lookForIdleProcesses() -> (next: HubClock.Instant?, isAnyIdle: Bool) {
        runtime.durability.idle.pollAll()
    }

    /// How many failures of processes this node has seen, in all its hubs.
    package var failuresSeen: Int { node.instances.failureLog.total.load(ordering: .relaxed) }

    /// Whether an instance whose body has ended still lets its calls finish, or the hub has yet to act on an event.
    package var mayBeRestarting: Bool {
        !runtime.driver.isIdle || node.instances.all.contains { $0.read { $0.body == .over && $0.isPaused } }
    }

    /// How long each process that has failed still waits for its restart, and each grace period still lasts.
    package var backoffs: [Duration] {
        let now = Clock.elapsed()
        return runtime.driver.inspect { $0.nextTries + $0.gracePeriodEnds }.filter { $0 > now }.map(now.duration(to:))
    }

    package var hasGracePeriods: Bool { runtime.driver.inspect { !$0.gracePeriodEnds.isEmpty } }

    /// Makes failures older, and backoffs and grace periods shorter, just before the test's clock advances by `time`.
    package func clockAdvances(by time: Duration) { runtime.driver.post(.clockAdvances(by: time)) }

    /// Begins the restarts that have become due, now that the test's clock has advanced.
    package func clockAdvanced() {
        runtime.driver.post(.clockAdvanced)
        node.downtimes.withLock { $0.forgetAnswers() }
    }

    /// Fires the timers that are due by the test's clock, and wakes the sleepers whose timers are.
    ///
    /// - Returns: when the next one is due, and whether any was.
    package func runTimers() async -> (next: HubClock.Instant?, hasRun: Bool) {
        let alarms = runtime.handler.systemStates.alarms.ring()
        let slots = runtime.handler.systemStates.offerSlots()
        var index: TimerIndex.Pass?
        if runtime.storage?.hasSleepers == true, runtime.isInformed, !runtime.isPartitioned {
            index = try? await runtime.timers.visit(0...UInt64(max(0, node.calls.wall)) / 1_000_000, isAll: true)
        }
        let next = [alarms.next, slots.next, index?.next.map { Int64(clamping: $0) &* 1_000_000 }].compactMap(\.self)
            .min()
        let hasRun = alarms.hasRung || slots.hasOffered || index?.hasWoken == true
        return (next.map { HubClock.Instant(since1970: .nanoseconds($0)) }, hasRun)
    }

    /// Has the changes saved that tasks have made to entities, without waiting for the next look.
    package func lookForChanges() async {
        for state in copiedStates { await node.calls.server.lookForChange(in: state.instance) }
    }

    /// The states of this node's instances that go to replicas or a store.
    package var copiedStates: [CopiedState] {
        node.calls.table.instances().compactMap { instance in
            guard instance.owner.hub == id, let stream = instance.copies, stream.hasState else { return nil }
            return CopiedState(runtime: runtime, instance: instance, stream: stream, changed: stream.changed)
        }
    }

    private func instance(_ child: ChildID) -> Instance? { node.calls.table.instance(ProcessID(hub: id, child: child)) }
}

/// One pending step of a process's timers, sends or activities. Successive steps compare unequal, which shows progress.
package struct OwedWork: Hashable, Sendable {
    package let text: String
    fileprivate let began: Instant
}

/// The state that an instance had at some moment, on its way to replicas or a store.
package struct CopiedState: Sendable {
    fileprivate let runtime: HubRuntime
    fileprivate let instance: Instance
    fileprivate let stream: CopyStream
    /// The number of the last method call that had changed the state at that moment.
    fileprivate let changed: UInt64

    package var child: ChildID { instance.child }

    package var hasEnded: Bool { instance.isEnding }
    package var isSynchronous: Bool { stream.isSynchronous }

    /// Whether the replicas or the store have this state or a later one.
    package var isSaved: Bool {
        runtime.durability.driver.inspect {
            $0.isSaved(stream.id, changed: changed)
                && (instance.kind.hasNoBody || $0.hasCopiedLastSnapshot(of: stream.id))
        }
    }

    /// Whether the process has a `run()` method, which may have changed the state since the last snapshot.
    package var mayBeOutdated: Bool { !instance.kind.hasNoBody }

    /// Whether a method is running, so that no snapshot can be taken.
    package var isBusy: Bool { !instance.kind.isConcurrent && instance.isBusy }

    /// Takes a snapshot for the copies now, ahead of the kind's interval.
    ///
    /// - Returns: whether it was taken; `nil` if the process gives no state.
    package func snapshot() async -> Bool? {
        do {
            guard let state = try await runtime.instances.snapshot(of: instance) else { return false }
            stream.took(state)
            // The machine handles events in order, so its answer proves that it has received the snapshot.
            _ = await runtime.durability.ask { .flushAsked($0, awaitsEnded: false) }
            return true
        } catch {
            return nil
        }
    }
}
