// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import Synchronization

// A process's *system state* is its timers, idempotency keys, outbox of sends, events and journal. It is saved in the
// same write as the process's own state, and the hub acts on it only after that write, which is called the *commit*.
// `Scheduler` decides what is due, `SystemStateCell` holds it for one instance, and `SystemStateDriver` does the work.
//
// When a process stops, its outbox drainer takes over its sends and keys in messages called *handoffs*.

/// What a ``SystemStateCell`` needs of its hub.
protocol SystemStateDelegate: AnyObject, Sendable {
    /// The time on the clock that processes read.
    var wall: WallTime { get }
    var activityTerms: [MethodName: ActivityTerms] { get }
    func isMember(_ incarnation: Incarnation) -> Bool
    /// - Throws: ``HubError`` unless the hub can run an activity of this type.
    func checkIsRegistered(_ type: any Any.Type, named name: MethodName) throws(HubError)
    /// Makes an entity known to all members, so that they restart it if this node is lost.
    func register(_ child: ChildID)
    /// Tells live queries of a change that is not written to any store.
    func changed(_ child: ChildID)
    func send(_ signal: RawSignal, of child: ChildID)
    func opened(_ systemState: SystemStateCell, of instance: Instance)
    func perform(_ work: SystemStateCell.Work, for systemState: SystemStateCell)
    /// Runs a turn that the mailbox has admitted for due timers.
    func fire(_ due: DueTimers, as turn: TurnID, in instance: Instance)
    func ended(_ systemState: SystemStateCell, of id: ProcessID, isStopped: Bool)
    /// Brings the target instance of a move, which takes no calls yet, up to date with the serving instance's journal.
    func catchUp(_ instance: Instance) async
    /// The outbox drainer that takes over a process's sends when it stops; `nil` if the process can have none.
    func drainer(of child: ChildID) -> SystemTarget?
    /// The system process that keeps the child's undeliverable sends.
    func deadLetters(for child: ChildID) -> SystemTarget
    func log(givenUp send: SavedSend, of child: ChildID, isRateLimited: Bool)
    /// See ``Scheduler/reportsUnderWay``.
    func announce(reports: [SendID])
    /// Whether any member would start an outbox drainer now.
    var mayStartDrainers: Bool { get }
    /// Delivers handoffs, and returns an error text if the outbox drainer may not have received them all.
    func deliver(_ handoffs: [SavedCall], to drainer: SystemTarget) async -> String?
    /// Whether the stores return a state that cannot be decoded.
    func isDamaged(_ child: ChildID) async -> Bool
    /// The system state of a process's outbox drainer; empty if it has none.
    func estate(of child: ChildID, by end: Instant?) async throws(HubError) -> SystemState
    /// Gives a system state the keys and the records of received sends of a stopped process with the same id.
    ///
    /// - Parameter always: whether to look for an outbox drainer even if nothing shows a stop.
    func inherit(into systemState: SystemStateCell, of instance: Instance, always: Bool, by end: Instant?)
        async throws(HubError)
    /// Keeps the state that an edit is about to replace, and returns its id.
    func setAside(edited state: HandedState, of child: Child) async throws(HubError) -> String
    /// Deletes a state that `setAside` has kept, because the edit has failed.
    func discard(setAsideAs id: String) async
    func state(setAsideAs id: String, of child: ChildID) async throws(HubError) -> FoundCopy
    /// Reports that the entity has been passivated.
    func slept(_ systemState: SystemStateCell, of child: ChildID)
}

/// Holds an instance's system state under one lock, and passes the work that becomes due to its hub. It decides
/// nothing. An instance gets a cell when it first needs one.
final class SystemStateCell: Sendable {
    /// What one poll of the scheduler has found to do.
    struct Work {
        let id: ProcessID
        /// `nil` once the instance has ended.
        let instance: Instance?
        /// Identifies the instance in the ids of its watches.
        let producer: Stamp
        let now: Instant
        var step = Scheduler.Step()
        var losses: [ActivityLoss] = []
        var slices: [(node: NodeName, slice: EventSlice)] = []
        /// Take a snapshot to compact the journal. It has grown to the size of the state, and no copy asks for
        /// snapshots.
        var compacts = false
        /// The instance has ended, and none of its sends is left.
        var isDone = false
        var hasFailures = false
    }

    struct State {
        var writer: FramedStateWriter
        var publisher: Publisher?
        /// How much of the journal each target of a move has.
        var targets: [NodeName: JournalPosition] = [:]
        /// Counts the operations that block snapshots, because the process's own state and its system state may
        /// disagree until they end.
        var blocks = 0
        /// Opens when `blocks` is zero again.
        fileprivate var released: Latch?
        /// Counts the timers and sends that were added. If the count changes while a snapshot reads the process's own
        /// state, the snapshot starts over.
        var keptCalls = 0
        /// Whether nothing that is added now could take effect.
        var isClosed = false
        var isCompacting = false
        /// The last timers that have fired since the last snapshot, with their times.
        var unsavedTimers: [String: WallTime] = [:]
        /// The timers whose changes were dropped when the previous instance reverted to its last saved state. Their
        /// next attempt fails without running.
        var revertedTimers: [String: (due: WallTime, why: String)] = [:]
        /// When a timer is set to call ``SystemStateCell/proceed()``.
        var wake: Instant?

        fileprivate var phase = Phase.made
        /// The process and its hub; `nil` until `begin`.
        fileprivate var home: (id: ProcessID, delegate: any SystemStateDelegate)?
        /// A retain cycle until the instance ends.
        fileprivate var instance: Instance?
        /// Where the events ended in the state that the instance started from.
        fileprivate var adopted = EventCursor.start
        /// A thread is in `proceed()`. `proceedsAgain` asks it for one more poll.
        fileprivate var isProceeding = false
        fileprivate var proceedsAgain = false
        fileprivate var lastWork = Instant.zero
        fileprivate var lastPoll: WallTime = 0

        var scheduler: Scheduler {
            _read { yield writer.scheduler }
            _modify { yield &writer.scheduler }
        }

        /// Notes that a timer which the scheduler has admitted fires. Call this in the timer's turn.
        ///
        /// - Returns: why it has failed already; `nil` to call its method.
        mutating func begin(_ timer: SavedTimer) -> String? {
            if let (due, why) = revertedTimers.removeValue(forKey: timer.name), due == timer.due {
                return "its changes were dropped: \(why)".capped(bytes: Limits.shownBytes)
            }
            if unsavedTimers.count >= 2 * Limits.firingTimers { unsavedTimers = [:] }
            if writer.scheduler.settings.isSynchronous { unsavedTimers[timer.name] = timer.due }
            return nil
        }
    }

    fileprivate enum Phase {
        /// The cell has no hub yet. Next: `begun`.
        case made
        /// The cell waits for its instance to take calls. Next: `open` or `ended`.
        case begun(Scheduler.Commit?)
        /// The hub acts on the system state. Next: `ended`.
        case open
        /// With `goesOn`, the cell still delivers its committed sends.
        case ended(isStopped: Bool, goesOn: Bool)
    }

    let state: Mutex<State>
    let publishes: Bool

    init(_ plan: SystemStatePlan, producer: Stamp, _ settings: SchedulerSettings, leastJournalBytes: Int) {
        let writer = FramedStateWriter(
            Scheduler(producer: producer, settings), isJournaled: plan.isJournaled, leastJournalBytes: leastJournalBytes
        )
        state = Mutex(State(writer: writer))
        publishes = plan.events != nil
    }

    /// Changes the system state, and does what has become due.
    @discardableResult
    func change<Value: Sendable, Failure>(_ body: (inout State) throws(Failure) -> Value) throws(Failure) -> Value {
        defer { proceed() }
        return try state.withLock { state throws(Failure) in try body(&state) }
    }

    var child: ChildID? { state.withLock { $0.home?.id.child } }

    /// When the cell last began a timer, a send or a save.
    var lastWork: Instant { state.withLock { $0.lastWork } }

    /// Describes the work that is in progress or due without the clock advancing; `nil` if there is none.
    ///
    /// - Parameter withRetries: whether failed work counts while it waits for its retry.
    func outstandingWork(withRetries: Bool) -> String? {
        state.withLock { state in
            let isOwed = withRetries ? state.scheduler.hasUnsettledWork(at: state.lastPoll) : state.scheduler.isWorking
            guard isOwed || state.isProceeding else { return nil }
            return "\(state.home?.id.child ?? "") is busy with \(state.scheduler.work)"
        }
    }
}

// MARK: - Beginning and ending

extension SystemStateCell {
    /// Loads the system state from the saved state that the instance starts from.
    func adopt(_ handed: HandedState, _ contents: FramedStateContents, hasSecrets: Bool) {
        change { state in
            state.writer.adopt(handed, contents, hasSecrets: hasSecrets)
            state.adopted = state.scheduler.state.events.end
        }
    }

    /// Binds the cell to its instance and hub. Only the first call has an effect.
    ///
    /// - Parameter isFirst: no snapshot of the instance has been asked for yet.
    func begin(_ instance: Instance, isFirst: Bool) {
        let epoch = instance.epoch
        state.withLock { state in
            guard case .made = state.phase, let delegate = instance.owner.systemStates else { return }
            state.scheduler.settings.hasCopies = instance.copies?.hasState == true
            state.scheduler.settings.isSynchronous = instance.copies?.isSynchronous == true
            state.scheduler.settings.activities = delegate.activityTerms
            state.scheduler.settings.epoch = epoch
            state.home = (ProcessID(hub: instance.owner.visibleHub, child: instance.child), delegate)
            state.instance = instance
            state.phase = .begun(state.scheduler.begin(since: isFirst ? Clock.elapsed() : nil, at: delegate.wall))
            if publishes { state.publisher = Publisher(after: state.adopted) }
        }
    }

    /// Starts acting on the system state, because the instance now takes calls. A passive replica's system state stays
    /// idle until the replica takes over.
    func open(_ instance: Instance) {
        if instance.owner.hub.isOfCopies, instance.role == .passive { return }
        begin(instance, isFirst: false)
        let commit = state.withLock { state -> Scheduler.Commit?? in
            guard case .begun(let commit) = state.phase else { return nil }
            state.phase = .open
            return commit
        }
        guard let commit else { return }
        if state.withLock({ $0.scheduler.state.isStopAsked }) {
            _ = postponeStopIfNeeded(of: instance)
            instance.post(.stopAsked(isPostponed: true))
        }
        instance.owner.systemStates?.opened(self, of: instance)
        turnEnded(commit, in: instance)
    }

    /// See ``Scheduler/postponeStopIfNeeded(drainer:isParent:at:)``.
    func postponeStopIfNeeded(of instance: Instance, isParent: Bool = false) -> Bool {
        guard instance.role == .active else { return false }
        begin(instance, isFirst: false)
        let drainer = instance.owner.systemStates?.drainer(of: instance.child)
        let wall = instance.owner.systemStates?.wall ?? 0
        return state.withLock { $0.scheduler.postponeStopIfNeeded(drainer: drainer, isParent: isParent, at: wall) }
    }

    /// If the instance is handing over, tells the members which hooks for its failed sends are still running (see
    /// ``Scheduler/reportsUnderWay``). Call this before a state is taken that may be the instance's last.
    func announceReports(of instance: Instance) {
        let reports = state.withLock { $0.scheduler.reportsUnderWay }
        if !reports.isEmpty, instance.isHandingOver { instance.owner.systemStates?.announce(reports: reports) }
    }

    /// Closes the cell when its instance ends. `sends` says what happens to undelivered sends: they stay in the saved
    /// state for the next instance, this cell goes on delivering them, or they become dead letters.
    func end(_ instance: Instance, isStopped: Bool, sends: InstanceEnd.Sends) {
        begin(instance, isFirst: false)
        if sends == .goOn { announceReports(of: instance) }
        let delegate = instance.owner.systemStates
        let hasSendsLeft = sends == .goOn && state.withLock { $0.scheduler.hasPendingMessages }
        let needsDrainer = hasSendsLeft && instance.role == .active && instance.copies?.hasState == true
        let drainer = needsDrainer && delegate?.mayStartDrainers == true ? delegate?.drainer(of: instance.child) : nil
        let wall = delegate?.wall ?? 0
        let deadLetterBox = sends == .inDoubt ? delegate?.deadLetters(for: instance.child) : nil
        let goesOn = sends != .stay
        let (home, letters) = state.withLock { state in
            state.phase = .ended(isStopped: isStopped, goesOn: goesOn)
            state.instance = nil
            state.isClosed = true
            state.writer.forgetJournal()
            if let deadLetterBox { return (state.home, state.scheduler.endInDoubt(keptBy: deadLetterBox)) }
            // If the stop was not saved, the pending messages have not been handed to the outbox drainer yet.
            if let drainer, let handoffs = state.scheduler.takeHandoffs(for: drainer, at: wall) {
                state.scheduler.send(handoffs.calls, to: drainer)
            }
            if goesOn { state.scheduler.orphan(isAlone: isStopped || instance.kind.handover == nil) }
            return (state.home, [])
        }
        for letter in letters { delegate?.log(givenUp: letter, of: instance.child, isRateLimited: false) }
        if let home { home.delegate.ended(self, of: home.id, isStopped: isStopped) }
        proceed()
    }

    /// Makes a cell that has no instance deliver the sends of the state that it has adopted.
    func orphan(of id: ProcessID, _ delegate: any SystemStateDelegate) {
        state.withLock { state in
            state.scheduler.settings.activities = delegate.activityTerms
            state.home = (id, delegate)
            state.phase = .ended(isStopped: false, goesOn: true)
            state.isClosed = true
            _ = state.scheduler.begin(since: nil, at: delegate.wall)
            state.scheduler.orphan(isAlone: false)
        }
        delegate.ended(self, of: id, isStopped: false)
        proceed()
    }
}

// MARK: - Turns

extension SystemStateCell {
    /// Returns whether the turn has changed the system state, and what to commit. Call this just before the mailbox
    /// finishes the turn, and ``turnEnded(_:in:)`` just after.
    func turnEnds() -> (isChanged: Bool, commit: Scheduler.Commit?) {
        state.withLock { state in
            if case .made = state.phase { (false, nil) } else { state.scheduler.turnEnds(at: Clock.elapsed()) }
        }
    }

    /// Waits for the copies to have the turn's changes, and then tells the scheduler that they are committed.
    func turnEnded(_ commit: Scheduler.Commit?, in instance: Instance) {
        guard let commit else { return proceed() }
        let ended: @Sendable (Bool) -> Void = { isCopied in
            self.change { $0.scheduler.ended(commit, isCopied: isCopied, at: Clock.elapsed()) }
        }
        guard let copies = instance.copies, copies.hasState else { return ended(instance.isOwned) }
        copies.afterCopied(by: nil) { loss in ended(loss == nil && instance.isOwned) }
        if !copies.isSynchronous { copies.skipInterval() }
        proceed()
    }

    /// Polls the scheduler, and has the hub do what is due. Only one thread does so at a time, so that events leave in
    /// order.
    func proceed() {
        var next = state.withLock { state -> (delegate: any SystemStateDelegate, instance: Instance?)? in
            guard let delegate = state.home?.delegate else { return nil }
            state.proceedsAgain = state.isProceeding
            defer { state.isProceeding = true }
            return state.isProceeding ? nil : (delegate, state.instance)
        }
        while let (delegate, instance) = next {
            let isInTurn = instance.map { !$0.kind.isConcurrent && $0.isBusy } ?? false
            let wall = delegate.wall
            if let work = state.withLock({ Self.work(&$0, delegate, wall: wall, isInTurn: isInTurn) }) {
                delegate.perform(work, for: self)
            }
            next = state.withLock { state in
                state.isProceeding = state.proceedsAgain
                state.proceedsAgain = false
                return state.isProceeding ? (delegate, state.instance) : nil
            }
        }
    }

    /// Polls the scheduler once, and collects the due timers and sends, the events to publish and the next wake-up.
    private static func work(_ state: inout State, _ delegate: any SystemStateDelegate, wall: WallTime, isInTurn: Bool)
        -> Work?
    {
        guard let id = state.home?.id else { return nil }
        var work = Work(id: id, instance: state.instance, producer: state.scheduler.producer, now: Clock.elapsed())
        var isActive = false
        var isStopped = false
        switch state.phase {
        case .made, .begun: return nil
        case .open: isActive = state.instance?.isEnding == false
        case .ended(let stopped, let goesOn): isActive = goesOn; isStopped = stopped; work.isDone = !goesOn
        }
        if isActive {
            work.step = state.scheduler.next(at: work.now, wall: wall, isInTurn: isInTurn, isMember: delegate.isMember)
        }
        if !isActive { work.step.activities.unbegun = state.scheduler.takeClaims() }
        if state.instance == nil { work.step.watches += state.scheduler.closeWatches() }
        work.losses = state.scheduler.takeActivityLosses()
        work.hasFailures = state.instance != nil && state.scheduler.state.hasFailures
        state.lastPoll = wall
        if isActive, state.instance == nil { work.isDone = state.scheduler.isDone }
        if work.step.touches || !work.step.timers.isEmpty || !work.step.sends.isEmpty { state.lastWork = work.now }
        // No new timer is needed if one is already set to fire as early.
        if let wake = work.step.wake, state.wake.map({ $0 <= wake }) == true { work.step.wake = nil }
        Instant.lower(&state.wake, to: work.step.wake)
        if var publisher = state.publisher.take() {
            let log = state.scheduler.state.events
            let retention = state.scheduler.settings.events
            work.slices = publisher.next(log, visible: state.scheduler.visibleEvents, retention, isStopped: isStopped)
            state.publisher = publisher
        }
        if isActive, state.scheduler.settings.hasCopies { state.writer.dropUnusedChanges(at: work.now) }
        if isActive, !state.scheduler.settings.hasCopies, !state.isCompacting, state.writer.isFull(at: work.now) {
            work.compacts = true
            state.isCompacting = true
        }
        return work
    }
}

extension SystemStateCell {
    /// Waits until the process's own state and its system state agree, or the task is cancelled.
    func untilSnapshotsUnblocked() async {
        _ = await state.withLock { state in
            if state.blocks > 0, state.released == nil { state.released = Latch() }
            return state.released
        }?.waitUnlessCancelled()
    }

    func block() { state.withLock { $0.blocks += 1 } }

    /// Subtracts from `blocks`, and lets snapshots go on when it reaches zero.
    func release(_ blocks: Int) {
        guard blocks > 0 else { return }
        state.withLock { state in
            state.blocks -= blocks
            return state.blocks == 0 ? state.released.take() : nil
        }?.open()
    }
}

/// The task-local context of a method that runs for a timer, a send or a call with an idempotency key.
final class OnceCall: Sendable {
    @TaskLocal static var current: OnceCall?

    let process: InstanceInfo
    let id: String
    let missedTicks: Int
    /// In an activity's answer method, its last checkpoint.
    let checkpoint: [UInt8]
    /// Set by an intercepted call once the interceptors have let it through.
    let hasRun = Atomic(false)
    /// The method has thrown ``RetryLater``, and so says that a repeat is safe.
    let asksForRetry = Atomic(false)

    init(_ id: String, in process: InstanceInfo, missedTicks: Int = 0, checkpoint: [UInt8] = []) {
        self.id = id
        self.process = process
        self.missedTicks = missedTicks
        self.checkpoint = checkpoint
    }
}
