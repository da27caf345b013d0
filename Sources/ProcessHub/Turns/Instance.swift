// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import Synchronization

/// The part of a node that performs the effects of its instances.
protocol InstanceHost: AnyObject, Sendable {
    var penalties: PenaltyBoard { get }
    func perform(_ effect: InstanceEffect, for instance: Instance)
    /// Takes the instance's state in the current task, and posts the result to the instance.
    func postState(of instance: Instance, for id: WorkID) async
}

/// One activation of a process on this node, from its start order to its end: the user's actor, and the
/// ``InstanceState`` machine that contains its mailbox.
///
/// The machine decides under the lock in `state`, and its effects are performed after the lock is released. Never take
/// the lock of the system state, of `copies` or of `info` while holding it.
///
/// The *body* is the process's `run()`.
final class Instance: Sendable {
    struct State {
        var life: InstanceState
        fileprivate var isPerforming = false
        /// Whether calls can reach the instance.
        var isPublished = false
        var waiters: [TurnID: Waiter] = [:]
        /// The running turns that have a task of their own; `nil` for one that was cancelled before that was known.
        var turns: [TurnID: (any TurnTask)?] = [:]
        /// The task of the initializer or the body. It uses several times the memory of an idle instance.
        var task: TurnHandle?
        /// Holds `inFlightWork` out of line, to keep an idle instance small: at most one element, and none while idle.
        fileprivate var box: [InFlightWork] = []

        var inFlightWork: InFlightWork {
            get { box.first ?? InFlightWork() }
            _modify {
                if box.isEmpty { box.append(InFlightWork()) }
                yield &box[0]
            }
        }
    }

    /// Work in progress that effects have started: queued effects, the timer, and those who wait for a result.
    struct InFlightWork {
        fileprivate var effects: [InstanceEffect] = []
        var timer: TimerID?
        var snapshotTaker: (any TurnTask)?
        var readers: [UInt64: Promise<Result<HandedState, SealFault>>] = [:]
        /// Callbacks that unblock the process's own code, if that code is waiting for the process's stop.
        var ownStops: [@Sendable () -> Void] = []
        /// Stands for `terminate` in call chains, if the next instance starts only after this one has ended.
        var lastTurn: TurnID?
        /// When the instance ends at the latest for a move that it defers, and what its code waits on for that news.
        fileprivate var moveDue: Instant?
        fileprivate var moveNews: Latch?
        fileprivate var ended: Latch?

        fileprivate var isEmpty: Bool {
            timer == nil && readers.isEmpty && ownStops.isEmpty && lastTurn == nil && ended == nil && moveDue == nil
                && moveNews == nil
        }
    }

    let owner: InstanceOwner
    let child: ChildID
    let kind: KindPlan
    /// Copies the state to other nodes or a store; `nil` if the child needs no copies.
    let copies: CopyStream?
    let state: Mutex<State>
    // Safe: set under the lock by the task that makes the actor, before others can reach it. A placeholder until then.
    @exclusivity(unchecked) private(set) nonisolated(unsafe) var actor: any DistributedActor
    // As above.
    @exclusivity(unchecked) private(set) nonisolated(unsafe) var info: InstanceInfo
    // As above. With a state-only instance, `actor` stays a stand-in.
    @exclusivity(unchecked) private(set) nonisolated(unsafe) var stateOnly: StateOnly?
    private let shutdownNanoseconds: Int64
    /// The bytes of arguments of the calls from the wire that have no answer yet.
    let waitingBytes = Atomic(0)
    /// The index in the node's list of pending starts, or -1. It changes only under the lock of ``Instances``.
    let startIndex = Atomic<Int32>(-1)
    let role: Role
    let awaitsFirstCall: Atomic<Bool>
    /// Its start waits for its saved state, so its initializer has not begun.
    let awaitsState = Atomic(false)
    /// Its `run()` has been cancelled before, so the next one runs on the same actor.
    let hadCancelledBody = Atomic(false)
    /// Its `run()` has thrown, and `life` has not heard of it yet. A snapshot must not count as one from before that.
    let hasBodyThrown = Atomic(false)

    init(_ order: StartOrder, kind: KindPlan, owner: InstanceOwner, standIn: (any DistributedActor, InstanceInfo)) {
        self.owner = owner
        self.kind = kind
        child = order.child.id
        role = order.role
        (actor, info) = standIn
        awaitsFirstCall = Atomic(order.priority != nil)
        shutdownNanoseconds = order.child.shutdown.wholeNanoseconds
        copies = owner.copies?.stream(for: order, of: kind)
        state = Mutex(State(life: InstanceState(order, isConcurrent: kind.isConcurrent)))
    }

    func replacePlaceholder(_ process: any DistributedActor, _ info: InstanceInfo) {
        state.withLock { _ in
            actor = process; self.info = info
        }
    }

    /// Makes this a state-only instance, which holds an encoded state and has no actor.
    func replacePlaceholder(_ stateOnly: StateOnly, _ order: StartOrder) {
        state.withLock { _ in
            self.stateOnly = stateOnly; info = InstanceInfo()
        }
        info.belong(to: self, order, as: order.child, order.activation)
    }

    func read<Value: Sendable>(_ body: (borrowing InstanceState) -> Value) -> Value { state.withLock { body($0.life) } }
    func readMailbox<Value: Sendable>(_ body: (borrowing Mailbox) -> Value) -> Value {
        state.withLock { body($0.life.mailbox) }
    }

    var id: ProcessID { ProcessID(hub: owner.hub, child: child) }
    /// The current epoch. It can increase while the instance runs.
    var epoch: Epoch { readMailbox { $0.epoch } }
    var activation: InstanceID { InstanceID(child: child, epoch: epoch) }
    var shutdown: Duration { .nanoseconds(shutdownNanoseconds) }
    var phase: InstanceState.Phase { read { $0.phase } }
    var isEnding: Bool { phase >= .ending }
    var isHandingOver: Bool { state.withLock { $0.life.isHandingOver } }
    var isBusy: Bool { readMailbox { $0.runningCount > 0 } }

    /// Handles an event. The phase and the mailbox change at once. If another thread is already performing effects,
    /// that thread also performs the new ones.
    ///
    /// - Parameter takes: returns `true` for an effect that the caller performs in its own task, instead of the host.
    func post(_ event: InstanceEvent, takes: (InstanceEffect) -> Bool = { _ in false }) {
        let now = Clock.elapsed()
        var next = state.withLock { state -> [InstanceEffect]? in
            let facts = facts(awaitsOwnStop: !state.box.isEmpty && !state.box[0].ownStops.isEmpty)
            let effects = state.life.handle(event, facts, at: now)
            if state.life.phase != .making, !state.life.isBodyRunning { state.task = nil }
            if effects.isEmpty { return nil }
            if state.isPerforming { state.inFlightWork.effects += effects }
            defer { state.isPerforming = true }
            return state.isPerforming ? nil : effects
        }
        // Perform the effects outside the lock, then those that other threads have queued meanwhile.
        while let effects = next {
            for effect in effects where !takes(effect) { owner.host.perform(effect, for: self) }
            var ended: Latch?
            next = state.withLock { state in
                state.isPerforming = !state.box.isEmpty && !state.box[0].effects.isEmpty
                if state.isPerforming { return exchange(&state.box[0].effects, with: []) }
                if !state.box.isEmpty, state.life.phase == .ended {
                    ended = state.box[0].ended.take()
                    state.box[0].snapshotTaker = nil
                }
                if !state.box.isEmpty, state.box[0].isEmpty { state.box = [] }
                return nil
            }
            ended?.open()
        }
    }

    /// Collects what the state machine needs to know from outside its own state.
    private func facts(awaitsOwnStop: Bool) -> InstanceFacts {
        var facts = InstanceFacts(child: child, shutdown: shutdown)
        let hasCode = stateOnly == nil
        let penalties = owner.host.penalties
        if let copies, copies.hasState {
            facts.copies = copies.isSynchronous ? .synchronous : .atIntervals
            facts.isTemporary = copies.child.restart == .temporary
            facts.isOwned = isOwned
        }
        facts.kind = kind.kind
        facts.handsOver = kind.handover != nil
        // A standby starts again from the state that its node holds as a replica.
        facts.keepsStateAfterFailure = kind.keepsStateAfterFailure && !owner.isOfStandbys
        facts.isConcurrent = kind.isConcurrent
        facts.isPassive = role == .passive
        facts.hasSystemState = info.systemState != nil
        facts.hasBody = hasCode && !kind.hasNoBody
        facts.terminates = hasCode && !kind.hasNoEnd && penalties.penalty(on: .ending, of: self) == nil
        facts.hearsRole = hasCode && owner.signal != nil
        facts.isPenalized = penalties.bars(self)
        facts.awaitsOwnStop = awaitsOwnStop
        return facts
    }

    /// Waits until the instance has ended, and its system state and copies have been told.
    func untilEnded() async {
        await state.withLock { state -> Latch? in
            if state.life.phase == .ended, !state.isPerforming { return nil }
            if state.inFlightWork.ended == nil { state.inFlightWork.ended = Latch() }
            return state.inFlightWork.ended
        }?.wait()
    }

    /// Registers code that awaits the instance's stop but must return before the instance can end.
    ///
    /// - Parameter tell: called when the stop arrives, to unblock that code.
    func awaitsOwnStop(_ tell: @escaping @Sendable () -> Void) {
        state.withLock { $0.inFlightWork.ownStops.append(tell) }
    }
}

// MARK: - Deferred moves

extension Instance {
    var timeUntilMove: Duration? {
        state.withLock { $0.inFlightWork.moveDue }.map { max(.zero, Clock.elapsed().duration(to: $0)) }
    }

    /// - Parameter time: `nil` if no move waits for the instance any more.
    func noteMove(within time: Duration?) {
        state.withLock { state -> Latch? in
            if time == nil, state.box.isEmpty { return nil }
            state.inFlightWork.moveDue = time.map(Clock.elapsed().advanced(by:))
            return state.inFlightWork.moveNews.take()
        }?.open()
    }

    /// - Returns: `nil` if the task is cancelled, or the instance has ended.
    func untilMoveIsDue() async -> Duration? {
        while !Task.isCancelled, phase != .ended {
            if let time = timeUntilMove { return time }
            let news = state.withLock { state -> Latch? in
                guard state.inFlightWork.moveDue == nil, state.life.phase != .ended else { return nil }
                if state.inFlightWork.moveNews == nil { state.inFlightWork.moveNews = Latch() }
                return state.inFlightWork.moveNews
            }
            _ = await news?.waitUnlessCancelled()
        }
        return nil
    }
}
