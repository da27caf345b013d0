// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import Synchronization

/// A queued call, to be notified when it is admitted or refused.
enum Waiter: Sendable {
    /// A caller on this node, whose own task runs the turn.
    case local(UnsafeContinuation<TurnAnswer, Never>)
    /// A call from the wire, which gets a task.
    case wire(WireCall)
    /// A cast of this node, which gets a task too.
    case cast(LocalCast)
}

enum TurnAnswer: Sendable {
    case run
    case refused(Refusal)
    case failed(HubError)
}

/// A running copy of a child on this node: the actor behind its gate.
final class Instance: Sendable {
    /// State allocated only when the instance starts ending.
    private final class Ending: Sendable {
        /// No turn runs and none will, and the body has ended.
        let quiet = Latch()
        let ended = Latch()
        /// The exit reason, held back until the start has been reported.
        let owed = Mutex<ExitReason?>(nil)
        /// Stands for `terminate` in call chains; `nil` if the next instance does not wait for this one.
        let lastTurn: TurnID?

        init(lastTurn: TurnID?) { self.lastTurn = lastTurn }
    }

    /// State allocated only while the gate is sealed.
    final class Sealing: Sendable {
        fileprivate let turnsEnded = Latch()
        fileprivate let bodyEnded = Latch()
        fileprivate let resumed = Latch()
    }

    /// A body that was cancelled for a while: for a move, or because the node's side of the cluster lacks quorum.
    private enum Pause {
        /// No body was running, and none may start. → rests, or none
        case barred
        /// The body was cancelled or deferred, and starts on resume. → begins, or none
        case rests
        /// The body restarts once its cancelled run has ended. → rests, or none
        case begins
    }

    private struct State {
        /// The task of the running body.
        var body: (any TurnTask)?
        var turns: [TurnID: any TurnTask] = [:]
        /// Rarely used fields, stored out of line to keep idle instances small.
        private var more: [More] = []

        private struct More {
            /// Turns that were cancelled before their tasks were known.
            var cancelled: Set<TurnID> = []
            var ending: Ending?
            var sealing: Sealing?
            var pause: Pause?
            /// Callbacks for the instance's own code that awaits its stop.
            var ownStopWaiters: [@Sendable () -> Void] = []
        }

        var sealing: Sealing? {
            get { more.isEmpty ? nil : more[0].sealing }
            set {
                if more.isEmpty { more.append(More()) }
                more[0].sealing = newValue
            }
        }

        var pause: Pause? {
            get { more.isEmpty ? nil : more[0].pause }
            set {
                if more.isEmpty, newValue == nil { return }
                if more.isEmpty { more.append(More()) }
                more[0].pause = newValue
            }
        }

        /// - Returns: the body task to cancel.
        mutating func pauseBody() -> (any TurnTask)? {
            pause = body == nil ? pause ?? .barred : .rests
            return body
        }

        var ending: Ending? {
            get { more.isEmpty ? nil : more[0].ending }
            set {
                if more.isEmpty { more.append(More()) }
                more[0].ending = newValue
            }
        }

        var ownStopWaiters: [@Sendable () -> Void] {
            get { more.isEmpty ? [] : more[0].ownStopWaiters }
            set {
                if more.isEmpty { more.append(More()) }
                more[0].ownStopWaiters = newValue
            }
        }

        var cancelled: Set<TurnID> {
            get { more.isEmpty ? [] : more[0].cancelled }
            _modify {
                if more.isEmpty { more.append(More()) }
                yield &more[0].cancelled
            }
        }
    }

    let owner: InstanceOwner
    let child: ChildID
    let kind: KindPlan
    let actor: any DistributedActor
    let info: InstanceInfo
    /// If set, `actor` is a stand-in, and not of the type of `kind`.
    let husk: Husk?
    let gate: Mutex<InstanceGate>
    /// Copies the state to other nodes or a store; `nil` if the child needs no copies.
    let copies: CopyFlow?
    private let shutdownNanoseconds: Int64
    /// Whether it is the target of a move and has not been put into service.
    let isHidden: Atomic<Bool>
    /// Written only under the ``state`` lock, so no body starts once it is set. Read without the lock after every turn.
    private let endingFlag = Atomic<Bool>(false)
    /// Whether the start was reported to the hub. Accessed under the ``state`` lock.
    private let startFlag = Atomic<Bool>(false)
    /// The size of `State.cancelled`, including insertions in progress.
    private let earlyCancellations = Atomic<Int32>(0)
    /// The arguments of the calls from the wire that have no answer yet.
    let waitingBytes = Atomic(0)
    private let state = Mutex(State())

    init(
        _ order: StartOrder, kind: KindPlan, actor: any DistributedActor, info: InstanceInfo, owner: InstanceOwner
    ) {
        self.owner = owner
        child = order.child.id
        self.kind = kind
        self.actor = actor
        self.info = info
        husk = order.isHusk ? Husk() : nil
        isHidden = Atomic(order.isHidden)
        shutdownNanoseconds = order.child.shutdown.wholeNanoseconds
        copies = owner.copies?.flow(for: order, of: kind)
        gate = Mutex(InstanceGate(epoch: order.epoch, concurrent: kind.isConcurrent))
    }

    var id: ProcessID { ProcessID(hub: owner.hub, child: child) }
    /// The current epoch. It can increase while the instance runs.
    var epoch: Epoch { gate.withLock { $0.epoch } }
    var activation: InstanceID { InstanceID(child: child, epoch: epoch) }
    var shutdown: Duration { .nanoseconds(shutdownNanoseconds) }

    /// Whether a turn runs.
    var isBusy: Bool { gate.withLock { $0.runningCount > 0 } }

    /// Whether the instance has stopped admitting calls for good.
    var isEnding: Bool { endingFlag.load(ordering: .acquiring) }

    /// Called when the process asks to be stopped.
    func requestStop() { owner.onStopRequest(self) }

    // MARK: The body

    /// Returns whether the body may start now. It never starts in an ending instance, and is deferred during a pause.
    ///
    /// - Parameter task: the handle that cancels the body.
    func beginBody(in task: any TurnTask) -> Bool {
        state.withLock { state in
            guard !endingFlag.load(ordering: .relaxed), !gate.withLock({ $0.isRetired }) else { return false }
            if state.pause == nil { state.body = task } else { state.pause = .rests }
            return state.pause == nil
        }
    }

    /// Releases the body's task, which uses several times the memory of an idle instance.
    ///
    /// - Returns: whether the body must restart.
    func endBody() -> Bool {
        let (sealing, begins) = state.withLock { state in
            state.body = nil
            let begins = state.pause == .begins
            if begins { state.pause = nil }
            return (state.sealing, begins)
        }
        sealing?.bodyEnded.open()
        turnEnded()
        return begins
    }

    /// Ends the body until ``resumeBody()``, if it runs or is about to.
    func pauseBody() { state.withLock { $0.pauseBody() }?.cancel() }

    /// Whether a move or a suspension has cancelled the body, or keeps it from starting.
    var isPaused: Bool { state.withLock { $0.pause != nil } }

    /// Whether the body is still running after a handover or a suspension cancelled it.
    var isBodyInterrupted: Bool { state.withLock { $0.pause != nil && $0.body != nil } }

    /// - Returns: whether to restart the body now. If it is still running, `endBody()` requests the restart.
    func resumeBody() -> Bool {
        state.withLock { state in
            if state.pause == .barred { state.pause = nil }
            guard state.pause != nil else { return false }
            state.pause = state.body == nil ? nil : .begins
            return state.body == nil
        }
    }

    // MARK: Turns with a task of their own

    /// Registers a turn's task for cancellation, before the turn starts.
    func own(_ task: any TurnTask, as turn: TurnID) {
        let isCancelled = state.withLock { state in
            state.turns[turn] = task
            return takeEarlyCancellation(of: turn, from: &state)
        }
        if isCancelled { task.cancel() }
    }

    func disown(_ turn: TurnID) {
        state.withLock { state in
            state.turns[turn] = nil
            _ = takeEarlyCancellation(of: turn, from: &state)
        }
    }

    /// Clears any pending cancellation after the gate has finished a turn.
    func turnOver(_ turn: TurnID) {
        if earlyCancellations.load(ordering: .relaxed) > 0 { disown(turn) }
    }

    private func takeEarlyCancellation(of turn: TurnID, from state: inout State) -> Bool {
        guard !state.cancelled.isEmpty, state.cancelled.remove(turn) != nil else { return false }
        earlyCancellations.subtract(1, ordering: .relaxed)
        return true
    }

    /// Cancels a turn, even if its task is still being created. A turn in its caller's task is not cancelled.
    func cancel(_ turn: TurnID) {
        // Increment before checking the gate, so a thread that finishes the turn afterwards sees the count.
        earlyCancellations.add(1, ordering: .relaxed)
        let (task, isKept) = state.withLock { state -> ((any TurnTask)?, Bool) in
            if let task = state.turns[turn] { return (task, false) }
            // Bounded by the turns that run.
            return (nil, gate.withLock { $0.runs(turn) } && state.cancelled.insert(turn).inserted)
        }
        if !isKept { earlyCancellations.subtract(1, ordering: .relaxed) }
        task?.cancel()
    }

    /// The turns that have a task of their own.
    var turnTasks: [TurnID: any TurnTask] { state.withLock { $0.turns } }

    /// The turns that run in tasks of their callers.
    var turnsOfCallers: [TurnID] {
        guard isBusy else { return [] }
        let running = gate.withLock { $0.runningTurns }
        return state.withLock { state in running.filter { state.turns[$0] == nil } }
    }

    // MARK: Moves

    /// Stops new turns from starting until ``unseal()``. A later seal replaces an earlier one.
    func beginSealing() -> Sealing {
        state.withLock { seal(&$0) }
    }

    /// Seal and unseal under the state lock, or the end of a pause could open a gate that a move just sealed.
    private func seal(_ state: inout State) -> Sealing {
        let sealing = Sealing()
        state.sealing = sealing
        if gate.withLock({ $0.seal() }) { sealing.turnsEnded.open() }  // No waiters yet.
        return sealing
    }

    /// Briefly holds new turns, to take a snapshot or deliver a role change.
    ///
    /// - Returns: `nil` if the instance is already sealed or is ending.
    func pauseTurns() -> Sealing? {
        state.withLock { state in
            guard state.sealing == nil, !endingFlag.load(ordering: .relaxed) else { return nil }
            return seal(&state)
        }
    }

    /// - Returns: the turns that begin now; none if a move has sealed it meanwhile.
    func resumeTurns(after pause: Sealing) -> [InstanceGate.Start] {
        defer { pause.resumed.open() }
        return state.withLock { state in
            guard state.sealing === pause else { return [] }
            state.sealing = nil
            return gate.withLock { $0.unseal() }
        }
    }

    func untilTurnsResume(atMost time: Duration) async {
        _ = await state.withLock { $0.sealing }?.resumed.wait(atMost: time)
    }

    func isSealed(by sealing: Sealing) -> Bool { state.withLock { $0.sealing === sealing } }

    /// The last turn that a seal waited for has ended.
    func turnsAreOver() { state.withLock { $0.sealing }?.turnsEnded.open() }

    /// Waits until the turns that run have ended.
    ///
    /// - Returns: whether they did in time.
    func turnsEnded(for sealing: Sealing, atMost time: Duration) async -> Bool {
        await sealing.turnsEnded.wait(atMost: time)
    }

    /// Cancels the body, and waits until it has ended.
    ///
    /// - Returns: whether it did in time.
    func endBody(for sealing: Sealing, atMost time: Duration) async -> Bool {
        let body = state.withLock { $0.sealing === sealing ? $0.pauseBody() : nil }
        guard let body else { return true }
        body.cancel()
        return await sealing.bodyEnded.wait(atMost: time)
    }

    /// Removes the seal, as after an aborted move.
    ///
    /// - Returns: whether the body must restart.
    func unseal() -> Bool {
        state.withLock { $0.sealing = nil }
        return resumeBody()
    }

    /// Ends the move of a suspended instance, which must not resume.
    func unsealIfSuspended() -> Bool {
        guard gate.withLock({ $0.isSuspended }) else { return false }
        state.withLock { $0.sealing = nil }
        return true
    }

    // MARK: Ending

    /// Takes the callbacks of the instance's own code that awaits its stop. Called when the stop arrives.
    func takeOwnStopWaiters() -> [@Sendable () -> Void] {
        state.withLock { state in
            if state.ownStopWaiters.isEmpty { return [] }
            defer { state.ownStopWaiters = [] }
            return state.ownStopWaiters
        }
    }

    /// - Returns: whether the caller is the first to end this instance.
    func beginEnding(lastTurn: TurnID? = nil) -> Bool {
        state.withLock { state in
            guard !endingFlag.exchange(true, ordering: .acquiringAndReleasing) else { return false }
            state.ending = Ending(lastTurn: lastTurn)
            return true
        }
    }

    /// Stands for `terminate` in call chains, if the next instance starts only after this one has ended.
    var lastTurn: TurnID? { state.withLock { $0.ending }?.lastTurn }

    func cancelBody() {
        state.withLock { $0.body }?.cancel()
        turnEnded()
    }

    /// Cancels every turn that has a task of its own.
    func cancelTurns() {
        for turn in gate.withLock({ $0.runningTurns }) { cancel(turn) }
    }

    /// Body and turns of an ending instance have ended.
    var isQuiet: Bool { state.withLock { $0.ending }?.quiet.isOpen ?? false }

    /// Waits until body and turns of an ending instance have ended.
    ///
    /// - Returns: whether they did in time.
    func untilQuiet(atMost time: Duration) async -> Bool {
        guard let ending = state.withLock({ $0.ending }) else { return false }
        return await ending.quiet.wait(atMost: time)
    }

    /// Marks the instance as ended.
    ///
    /// - Returns: whether its start was reported. If not, the end is reported right after the start.
    func hasEnded(_ exit: ExitReason) -> Bool {
        let (ending, isStartReported) = state.withLock { state in
            let isStartReported = startFlag.load(ordering: .relaxed)
            if !isStartReported { state.ending?.owed.withLock { $0 = exit } }
            return (state.ending, isStartReported)
        }
        ending?.ended.open()
        return isStartReported
    }

    /// Holds back the report of an end until ``startIsReported()``.
    func expectStartReport() { state.withLock { _ in startFlag.store(false, ordering: .relaxed) } }

    /// Records that the start was reported to the hub.
    ///
    /// - Returns: the exit reason to report now, if the instance has already ended.
    func startIsReported() -> ExitReason? {
        state.withLock { state in
            startFlag.store(true, ordering: .relaxed)
            return state.ending?.owed.withLock { $0.take() }
        }
    }

    /// Waits until an ending instance has ended.
    func untilEnded() async { await state.withLock { $0.ending }?.ended.wait() }

    /// Describes the body and turns that are still running, for logs.
    var unfinished: String {
        let turns = gate.withLock { $0.runningTurns }.map { "turn \($0)" }
        return ((state.withLock { $0.body } == nil ? [] : ["run()"]) + turns).joined(separator: ", ")
    }

    /// Called whenever a turn or the body has ended.
    func turnEnded() {
        guard endingFlag.load(ordering: .acquiring) else { return }
        let ending = state.withLock { $0.body == nil ? $0.ending : nil }
        guard let ending, gate.withLock({ $0.runningCount == 0 }) else { return }
        ending.quiet.open()
    }
}

extension Instance: Occupied {
    func waitsForHub() {}  // its initializer has returned
    func awaitsOwnStop(_ tell: @escaping @Sendable () -> Void) { state.withLock { $0.ownStopWaiters.append(tell) } }
}
