// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// Puts instances to sleep that have had no call for their idle time, or earlier when memory is short. It polls each
/// instance, and ``Idleness`` decides. Polls that are due together share one timer, a *sweep*.
///
/// In a test cluster it sets no timers: the cluster calls ``pollAll()`` whenever it has moved its clock.
///
/// An instance that passivates ends without a last save, because all is saved. Instances are named by the ids of their
/// snapshot streams.
final class IdleWatch: Sendable {
    private let driver: Driver<DurabilityMachine>
    private let instances: Instances
    private let hasStore: Bool
    private let mayPassivate: Bool
    private let watched = Mutex<[SnapshotStreamID: (instance: Instance, idleness: Idleness)]>([:])
    /// The instances to look at, by the time of their sweep.
    private let sweeps = Mutex<[Instant: [SnapshotStreamID]]>([:])
    private let window = Mutex(SleepWindow())
    /// The entities to put to sleep while memory is short, in reverse order, and when that order expires.
    private let order = Mutex((streams: [SnapshotStreamID](), until: Instant.zero))

    init(_ driver: Driver<DurabilityMachine>, _ instances: Instances, _ settings: DurabilitySettings) {
        hasStore = settings.store != .none
        mayPassivate = settings.store == .shared && !settings.hasReplicas
        self.driver = driver
        self.instances = instances
    }

    private var manualClock: ManualClock? { instances.calls.testHooks?.hand.clock }

    private var now: Instant {
        manualClock.map { Instant(nanoseconds: $0.now.since1970.wholeNanoseconds) } ?? Clock.elapsed()
    }

    func watch(_ instance: Instance, _ stream: SnapshotStreamID, _ idle: Duration, turns: UInt64) {
        let idleness = Idleness(idle, turns: turns, at: now)
        watched.withLock { $0[stream] = (instance, idleness) }
        if manualClock == nil { poll(at: stream, on: idleness.sweep) }
    }

    func forget(_ stream: SnapshotStreamID) { watched.withLock { $0[stream] = nil } }

    func sleepEnded(isSaved: Bool) { window.withLock { $0.sleepEnded(isSaved: isSaved) } }

    func nextPoll(at child: ChildID) -> Instant? {
        watched.withLock { $0.values.first { $0.instance.child == child }?.idleness.next }
    }

    /// Polls all instances now.
    ///
    /// - Returns: when to check again, and whether an instance has begun to sleep or waits for a save to do so.
    func pollAll() -> (next: HubClock.Instant?, isAnyIdle: Bool) {
        var earliest = nil as Instant?
        var isAnyIdle = false
        for stream in watched.withLock({ $0.filter { !$0.value.instance.isEnding }.keys.sorted() }) {
            switch poll(at: stream) {
            case (.sleeps, _)?, (.unsaved, _)?: isAnyIdle = true
            case (.awake, let idleness)?: Instant.lower(&earliest, to: idleness.next)
            case (.busy, _)?, nil: break
            }
        }
        return (earliest.map { HubClock.Instant(since1970: .nanoseconds($0.nanoseconds)) }, isAnyIdle)
    }

    /// Puts entities to sleep early, beginning with the lowest ``Idleness/evictionRank(turns:)``.
    func relieve(_ pressure: MemoryPressure) {
        var (streams, until) = order.withLock { exchange(&$0, with: ([], .zero)) }
        if streams.isEmpty || until <= Clock.elapsed() {
            streams = evictionOrder()
            until = Clock.elapsed().advanced(by: Limits.sleepOrder)
        }
        var surplus = pressure.surplus(among: watched.withLock { $0.count }, window.withLock { $0 })
        var falling: [SnapshotStreamID] = []
        while surplus > 0, let stream = streams.popLast() {
            guard poll(at: stream, isUrgent: true)?.0 == .sleeps else { continue }
            surplus -= 1
            falling.append(stream)
        }
        // Entities that are still falling asleep count first next time, so a slow store is given no more saves.
        order.withLock { $0 = (streams.isEmpty ? [] : streams + falling, until) }
    }

    private func evictionOrder() -> [SnapshotStreamID] {
        let entities = watched.withLock { Array($0) }.filter { $0.value.instance.kind.entity != nil }
        return entities.map {
            (stream: $0, rank: $1.idleness.evictionRank(turns: $1.instance.readMailbox { $0.version }))
        }
        .sorted { $0.rank > $1.rank }.map(\.stream)
    }

    /// Puts an entity to sleep long before its idle time, unless it gets another call than the one that has woken it.
    func sleepSoon(_ instance: Instance) {
        if manualClock == nil, let stream = instance.copies?.id { pollSoon(at: stream, times: Self.earlyPolls) }
    }

    /// The first poll only notes the call, and a slow save may need some more.
    private static let earlyPolls = 8

    private func pollSoon(at stream: SnapshotStreamID, times: Int) {
        let action: @Sendable () -> Void = { [weak self] in
            guard let self, let (instance, idleness) = watched.withLock({ $0[stream] }),
                idleness.evictionRank(turns: instance.readMailbox { $0.version }).isCalledAgain == 0,
                poll(at: stream, isUrgent: true)?.0 != .sleeps, times > 1
            else { return }
            pollSoon(at: stream, times: times - 1)
        }
        _ = instances.calls.deadlines.add(
            .action(action), at: Clock.elapsed().advanced(by: Limits.quietBeforePassivation))
    }

    /// Closes the mailbox of an instance that may fall asleep without a last save. Look for a change of its state first.
    ///
    /// - Returns: whether it passivates.
    func passivate(_ instance: Instance) -> Bool {
        guard mayPassivate, instance.kind.entity != nil, let stream = instance.copies,
            let idleness = watched.withLock({ $0[stream.id]?.idleness })
        else { return false }
        let turns = instance.readMailbox { $0.version }
        let isIdle = Idleness.mayPassivate(
            quiet: manualClock == nil ? stream.quiet : idleness.quiet(turns: turns, at: now),
            isBusy: stream.hasWaiters || hasWork(instance)
                || instance.info.entity?.needsSave.load(ordering: .relaxed) == true,
            hasDifferences: instance.info.systemState?.state.withLock { $0.scheduler.differences.isOpen } == true,
            isSaved: driver.inspect { $0.isSaved(stream.id, changed: stream.changed) })
        return isIdle && instance.state.withLock { $0.life.passivate(after: turns) }
    }

    /// Returns whether the instance must stay awake: for users who are present, for its timers and outbox, or because
    /// it is kept awake explicitly.
    private func hasWork(_ instance: Instance) -> Bool {
        if instance.info.entity?.presence?.hasPresentUsers == true { return true }
        guard let systemState = instance.info.systemState else { return false }
        if instance.info.environment?.keptAwake.withLock({ $0.contains(instance.child) }) == true { return true }
        let isStored = hasStore && instance.copies?.hasState == true
        let wall = instances.calls.wall
        return !systemState.state.withLock { $0.scheduler.maySleep(isStored: isStored, at: wall) }
    }

    private func poll(at stream: SnapshotStreamID, on time: Instant) {
        let isFirst = sweeps.withLock { sweeps in
            defer { sweeps[time, default: []].append(stream) }
            return sweeps[time] == nil
        }
        guard isFirst else { return }
        _ = instances.calls.deadlines.add(.action { [weak self] in self?.sweep(time) }, at: time)
    }

    private func sweep(_ time: Instant) {
        for stream in sweeps.withLock({ $0.removeValue(forKey: time) }) ?? [] {
            if let (finding, idleness) = poll(at: stream), finding != .sleeps { poll(at: stream, on: idleness.sweep) }
        }
    }

    /// Polls one instance now, and tells it to sleep if it is idle.
    private func poll(at stream: SnapshotStreamID, isUrgent: Bool = false) -> (Idleness.Finding, Idleness)? {
        guard case (let instance, var idleness)? = watched.withLock({ $0[stream] }) else { return nil }
        let (turns, isInTurn) = instance.readMailbox { ($0.version, $0.runningCount > 0) }
        let changed = instance.copies?.changed ?? 0
        let finding = idleness.poll(
            turns: turns, isBusy: isInTurn || hasWork(instance),
            isSaved: driver.inspect { $0.isSaved(stream, changed: changed) }, isUrgent: isUrgent, at: now)
        if finding != .sleeps {
            watched.withLock { $0[stream]?.idleness = idleness }
        } else if isUrgent, mayPassivate {
            // Passivate where possible: many last saves at once would delay the calls of the entities that stay.
            Task.detached {
                await self.instances.calls.server.lookForChange(in: instance)
                _ = self.passivate(instance)
                instance.post(.idled)
            }
        } else {
            instance.post(.idled)
        }
        return (finding, idleness)
    }
}
