// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// Puts instances to sleep that have had no call for their idle time.
///
/// In a test cluster it sets no timers: the cluster calls ``lookAtAll()`` whenever it has moved its clock.
final class IdleWatch: Sendable {
    private let driver: Driver<DurabilityMachine>
    private let instances: Instances
    private let hasStore: Bool
    private let watched = Mutex<[FlowID: (instance: Instance, idleness: Idleness)]>([:])
    /// The instances to look at, by the time of their sweep.
    private let sweeps = Mutex<[Instant: [FlowID]]>([:])
    private let window = Mutex(SleepWindow())

    init(_ driver: Driver<DurabilityMachine>, _ instances: Instances, hasStore: Bool) {
        self.hasStore = hasStore
        self.driver = driver
        self.instances = instances
    }

    private var manualClock: ManualClock? { instances.calls.rig?.hand.clock }

    private var now: Instant {
        manualClock.map { Instant(nanoseconds: $0.now.since1970.wholeNanoseconds) } ?? Clock.elapsed()
    }

    func watch(_ instance: Instance, _ flow: FlowID, _ idle: Duration, turns: UInt64) {
        let idleness = Idleness(idle, turns: turns, at: now)
        watched.withLock { $0[flow] = (instance, idleness) }
        if manualClock == nil { look(at: flow, on: idleness.sweep) }
    }

    func forget(_ flow: FlowID) { watched.withLock { $0[flow] = nil } }

    func sleepEnded(isSaved: Bool) { window.withLock { $0.sleepEnded(isSaved: isSaved) } }

    /// When a child's instance is looked at next.
    func nextLook(at child: ChildID) -> Instant? {
        watched.withLock { $0.values.first { $0.instance.child == child }?.idleness.next }
    }

    /// - Returns: when to look again, and whether an instance has begun to sleep or waits for a save to do so.
    func lookAtAll() -> (next: HubClock.Instant?, isAnyIdle: Bool) {
        var (earliest, isAnyIdle) = (nil as Instant?, false)
        for flow in watched.withLock({ $0.filter { !$0.value.instance.isEnding }.keys.sorted() }) {
            switch look(at: flow) {
            case (.sleeps, _)?, (.unsaved, _)?: isAnyIdle = true
            case (.awake, let idleness)?: Instant.lower(&earliest, to: idleness.next)
            case (.busy, _)?, nil: break
            }
        }
        return (earliest.map { HubClock.Instant(since1970: .nanoseconds($0.nanoseconds)) }, isAnyIdle)
    }

    /// Puts the entities to sleep that have been idle longest.
    func relieve(_ pressure: MemoryPressure) {
        let awake = watched.withLock { all in
            all.compactMap { $1.instance.kind.entity == nil ? nil : (since: $1.idleness.since.nanoseconds, flow: $0) }
        }
        var surplus = pressure.surplus(among: awake.count, window.withLock { $0 })
        // Those that are still falling asleep come first and count, so a slow store is given no more.
        for (_, flow) in awake.sorted(by: <) where surplus > 0 {
            if look(at: flow, isUrgent: true)?.0 == .sleeps { surplus -= 1 }
        }
    }

    private func look(at flow: FlowID, on time: Instant) {
        let isFirst = sweeps.withLock { sweeps in
            defer { sweeps[time, default: []].append(flow) }
            return sweeps[time] == nil
        }
        guard isFirst else { return }
        _ = instances.calls.deadlines.add(.action { [weak self] in self?.sweep(time) }, at: time)
    }

    private func sweep(_ time: Instant) {
        for flow in sweeps.withLock({ $0.removeValue(forKey: time) }) ?? [] {
            if let (finding, idleness) = look(at: flow), finding != .sleeps { look(at: flow, on: idleness.sweep) }
        }
    }

    private func look(at flow: FlowID, isUrgent: Bool = false) -> (Idleness.Finding, Idleness)? {
        guard case (let instance, var idleness)? = watched.withLock({ $0[flow] }) else { return nil }
        let (turns, isInTurn) = instance.readGate { ($0.version, $0.runningCount > 0) }
        let (isStored, wall) = (hasStore && instance.copies?.hasState == true, instances.calls.wall)
        let maySleep = instance.info.record?.state.withLock { $0.agenda.maySleep(isStored: isStored, at: wall) }
        let changed = instance.copies?.changed ?? 0
        let isAttended = instance.info.entity?.presence?.isAttended == true
        let finding = idleness.look(
            turns: turns, isBusy: isInTurn || maySleep == false || isAttended,
            isSaved: driver.look { $0.isSaved(flow, changed: changed) }, isUrgent: isUrgent, at: now)
        if finding == .sleeps { instance.post(.idled) } else { watched.withLock { $0[flow]?.idleness = idleness } }
        return (finding, idleness)
    }
}
