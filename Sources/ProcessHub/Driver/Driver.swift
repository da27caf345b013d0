// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// Runs one state machine in real time: delivers all of its events and performs its effects.
///
/// A machine has no thread of its own, because thread wake-ups would dominate latency and idle CPU. Events go to an
/// inbox, and a thread that posts to an idle inbox drains it. Other threads only append meanwhile. The draining thread
/// takes the whole inbox, runs the machine, and performs the effects in order without blocking; slow work reports back
/// as an event. After a few batches it hands over to an event loop that serves no connections, so no poster is held for
/// long. That loop finishes the work, which keeps the machine's memory in one core's cache.
///
/// Nothing is handled before ``start(with:)``. A machine says when it next needs a *tick*, the event that time has
/// passed, and the driver sets a timer, the *alarm*, for it. ``Batch`` has the order of events, effects and ticks.
///
/// If an alarm is late (the OS process was suspended or the system slept), the tick waits for a *read round*, in which
/// every event loop reads its pending input. So unread messages are not mistaken for a silent peer.
final class Driver<M: Machine>: Sendable {
    private struct Inbox {
        var events: [M.Event] = []
        var queuedBytes: [NodeName: Int] = [:]
        var tick = Tick.none
        var alarm = Alarm.off
        /// The earliest time for the next alarm.
        var quietUntil = Instant.zero
        var lastReading: UInt64 = 0
        /// A thread is draining the inbox, or will once the driver starts.
        var isDriven = true
        /// A caller of `add` has queued an event, and must still call `proceed()`.
        var isOwed = false
        /// A task is about to call `proceed()`.
        var hasTask = false
        var isOver = false
    }

    private enum Tick {
        case none
        case rung
        /// Every event loop has finished a read round since the alarm rang late.
        case read
    }

    private enum Alarm: Equatable {
        case off
        case set(Instant)
        /// Waiting for the read round with this number. The tick follows it.
        case reading(UInt64)
    }

    private struct Core {
        var machine: M
        var effects: [M.Effect] = []
    }

    private let time: any DriverTime
    private let spacing: Duration
    private let inbox = Mutex(Inbox())
    /// Uncontended except for `inspect`: only the draining thread uses it.
    private let core: Mutex<Core>
    private let performer: Mutex<Callback<M.Effect>?>
    private let onTick: @Sendable () -> Void
    private let onPerformed: @Sendable () -> Void

    /// - Parameters:
    ///   - perform: performs one effect without blocking. Events that it posts are handled in a later batch. It runs on
    ///     the posting thread, so never post while holding a lock that it takes.
    ///   - spacing: the minimum interval between alarms. Timers due within it share one tick.
    ///   - onTick: called after each tick and its effects.
    ///   - onPerformed: called after effects were performed, before anything else is handled.
    init(
        _ machine: M, time: any DriverTime = LoopTime(), spacing: Duration = .zero,
        onTick: @escaping @Sendable () -> Void = {}, onPerformed: @escaping @Sendable () -> Void = {},
        perform: @escaping @Sendable (M.Effect) -> Void
    ) {
        self.time = time
        self.spacing = spacing
        self.onTick = onTick
        self.onPerformed = onPerformed
        core = Mutex(Core(machine: machine))
        performer = Mutex(Callback(perform))
    }

    /// Starts the machine with these events, followed by any that were posted earlier.
    func start(with first: [M.Event] = []) {
        inbox.withLock { $0.events.insert(contentsOf: first, at: 0) }
        arm(core.withLock { $0.machine.nextTick })
        drive()
    }

    /// Posts an event. May return before the machine has handled it.
    func post(_ event: M.Event) {
        enter { $0.events.append(event) }
    }

    /// Posts an event that is handled after the tasks that are ready to run, in one batch with their events. It needs a
    /// thread of the pool, so do not use it for events that must be handled while all those threads are busy.
    func postSoon(_ event: M.Event) {
        let needsTask = inbox.withLock { inbox in
            guard !inbox.isOver else { return false }
            inbox.events.append(event)
            guard !inbox.isDriven, !inbox.hasTask else { return false }
            inbox.hasTask = true
            return true
        }
        guard needsTask else { return }
        // The task only drains the inbox.
        Task.detached {
            self.inbox.withLock { $0.hasTask = false }
            self.proceed()
        }
    }

    func post(contentsOf events: [M.Event]) {
        enter { $0.events.append(contentsOf: events) }
    }

    /// Posts an event from a peer, unless that peer's quota of the inbox is used up.
    ///
    /// - Parameter bytes: a lower bound on the event's size.
    /// - Returns: whether there was room.
    func post(_ event: M.Event, from peer: NodeName, bytes: Int) -> Bool {
        defer { proceed() }
        return add(event, from: peer, bytes: bytes).hasRoom
    }

    /// Queues an event from a peer without handling it, so that the events of one socket read form one batch.
    ///
    /// - Parameter bytes: as above; `nil` if the event does not count against the peer's quota.
    /// - Returns: whether there was room, and whether the caller must call ``proceed()``.
    func add(_ event: M.Event, from peer: NodeName, bytes: Int?) -> (hasRoom: Bool, isFirst: Bool) {
        inbox.withLock { inbox in
            guard !inbox.isOver else { return (false, false) }
            if let bytes {
                let queued = inbox.queuedBytes[peer, default: 0]
                // The last event may exceed the limit. Otherwise a large process state would never fit.
                guard queued < Limits.peerInboxBytes else { return (false, false) }
                inbox.queuedBytes[peer] = queued + max(bytes, Limits.leastMessageBytes)
            }
            inbox.events.append(event)
            guard !inbox.isDriven, !inbox.isOwed else { return (true, false) }
            inbox.isOwed = true
            return (true, true)
        }
    }

    /// Handles the events that were added.
    func proceed() {
        let mustDrive = inbox.withLock { inbox in
            inbox.isOwed = false
            guard !inbox.isDriven, !inbox.events.isEmpty else { return false }
            inbox.isDriven = true
            return true
        }
        if mustDrive { drive() }
    }

    /// Stops handling events and releases `perform` to break retain cycles.
    func stop() {
        inbox.withLock { inbox in
            inbox.isOver = true
            inbox.events = []
            inbox.queuedBytes = [:]
            inbox.tick = .none
        }
        performer.withLock { $0 = nil }
    }

    /// Changes the machine between batches. Post an event afterwards, so that it acts on the change.
    func alter(_ body: (inout M) -> Void) { core.withLock { body(&$0.machine) } }

    /// Reads the machine's state between batches.
    func inspect<R: Sendable>(_ body: (borrowing M) -> R) -> R { core.withLock { body($0.machine) } }

    /// Whether all posted events have been handled, and their effects performed.
    var isIdle: Bool { inbox.withLock { !$0.isDriven && $0.events.isEmpty } }
}

// MARK: - Driving

extension Driver {
    /// Modifies the inbox, then drains it unless another thread is doing so.
    private func enter(_ change: (inout Inbox) -> Void) {
        let mustDrive = inbox.withLock { inbox in
            guard !inbox.isOver else { return false }
            change(&inbox)
            defer { inbox.isDriven = true }
            return !inbox.isDriven
        }
        if mustDrive { drive() }
    }

    /// Drains the inbox: handles its events and ticks in batches, and performs their effects.
    ///
    /// - Parameter batches: how many batches to handle before handing over to an event loop without connections. That
    ///   loop handles one batch at a time, so the machines that share it take turns.
    private func drive(batches: Int = Limits.driverBatches) {
        // Arm the timer last: work that finishes immediately needs no alarm.
        var due: Instant?
        defer { arm(due) }
        for _ in 0..<batches {
            guard let work = take() else { return }
            Batch.run(work.events, handle: handle, perform: perform) { handle(work.tick) }
            // Read this now: once the inbox is idle, another thread may lock the machine for a whole batch.
            due = core.withLock { $0.machine.nextTick }
        }
        time.soon { self.drive(batches: 1) }
    }

    /// Takes the whole inbox. If it is empty, marks it idle and returns `nil`.
    private func take() -> (events: [M.Event], tick: Tick)? {
        inbox.withLock { inbox in
            guard !inbox.events.isEmpty || inbox.tick != .none else {
                inbox.isDriven = false
                return nil
            }
            defer {
                inbox.events = []
                inbox.queuedBytes.removeAll(keepingCapacity: true)
                inbox.tick = .none
            }
            return (inbox.events, inbox.tick)
        }
    }

    private func handle(_ slice: Batch<M.Event>.Slice) -> [M.Effect] {
        let now = time.now()
        return core.withLock { core in
            slice.forEach { event, more in
                core.machine.expect(more: more)
                core.machine.handle(event, at: now, into: &core.effects)
            }
            return core.effects.taken()
        }
    }

    private func perform(_ effects: [M.Effect]) {
        guard !effects.isEmpty, let perform = performer.withLock({ $0 }) else { return }
        for effect in effects { perform(effect) }
        onPerformed()
        core.withLock { $0.effects.reuse(effects) }
    }
}

// MARK: - Time

extension Driver {
    /// Delivers a tick. If the tick is late, reads pending input first.
    private func handle(_ tick: Tick) {
        guard tick != .none else { return }
        let now = time.now()
        let effects = core.withLock { core -> [M.Effect]? in
            guard let due = core.machine.nextTick, due <= now else { return [] }
            guard tick == .read || due.duration(to: now) <= Limits.tickLateness else { return nil }
            core.machine.handle(M.timePassed, at: now, into: &core.effects)
            return core.effects.taken()
        }
        guard let effects else { return readFirst() }
        perform(effects)
        onTick()
    }

    /// Waits for a read round, with a timeout so that one blocked event loop cannot stop the ticks.
    private func readFirst() {
        let reading = inbox.withLock { inbox in
            inbox.lastReading += 1
            inbox.alarm = .reading(inbox.lastReading)
            return inbox.lastReading
        }
        time.wake(after: Limits.readRoundTime) { self.haveRead(reading) }
        time.afterReading { self.haveRead(reading) }
    }

    /// Queues the delayed tick when a read round ends or times out, whichever comes first.
    private func haveRead(_ reading: UInt64) {
        let isHeard = inbox.withLock { inbox in
            guard inbox.alarm == .reading(reading) else { return false }
            inbox.alarm = .off
            return true
        }
        if isHeard { enter { $0.tick = .read } }
    }

    /// Sets the alarm for `due`, unless an earlier alarm is set or a read round is in progress.
    private func arm(_ due: Instant?) {
        guard let due else { return }
        let at = inbox.withLock { inbox -> Instant? in
            let at = max(due, inbox.quietUntil)
            switch inbox.alarm {
            case .reading: return nil
            case .set(let earlier) where earlier <= at: return nil
            case .set, .off: break
            }
            inbox.alarm = .set(at)
            return inbox.isOver ? nil : at
        }
        guard let at else { return }
        time.wake(after: time.now().duration(to: at)) { self.ring(at) }
    }

    /// Handles an alarm, unless it has been rescheduled.
    private func ring(_ due: Instant) {
        let isHeard = inbox.withLock { inbox in
            guard inbox.alarm == .set(due) else { return false }
            inbox.alarm = .off
            inbox.quietUntil = due.advanced(by: spacing)
            return true
        }
        if isHeard { enter { if $0.tick == .none { $0.tick = .rung } } }
    }
}

extension Array {
    fileprivate mutating func taken() -> [Element] {
        var elements: [Element] = []
        swap(&self, &elements)
        return elements
    }

    /// Takes over the memory of an array that is no longer needed.
    fileprivate mutating func reuse(_ old: consuming [Element]) {
        guard isEmpty, capacity < old.capacity, old.capacity <= Limits.driverEvents else { return }
        old.removeAll(keepingCapacity: true)
        self = old
    }
}
