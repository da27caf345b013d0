// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import Synchronization

/// Who is told when a call may run, or why it may not.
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
}

/// A running copy of a child on this node: the actor behind its gate.
final class Instance: Sendable {
    /// What only an instance that ends needs.
    private final class Ending: Sendable {
        /// No turn runs and none will, and the body has ended.
        let quiet = Latch()
        let ended = Latch()
        /// How it ended, if that is to be reported once its start is.
        let owed = Mutex<ExitReason?>(nil)
    }

    /// What an instance needs only while no turn may begin.
    final class Sealing: Sendable {
        fileprivate let turnsEnded = Latch()
        fileprivate let bodyEnded = Latch()
        fileprivate let resumed = Latch()
    }

    /// A body that was cancelled for a while: for a move, or because the node's side of the cluster lacks quorum.
    private enum Pause {
        /// No body ran, and none may begin. → rests, or none
        case barred
        /// → begins, or none
        case rests
        /// It begins anew once it has ended. → rests, or none
        case begins
    }

    private struct State {
        /// What runs the body and can cancel it, while it runs.
        var body: (any TurnTask)?
        var turns: [TurnID: any TurnTask] = [:]
        /// What few instances need, and no idle one.
        private var more: [More] = []

        private struct More {
            /// Turns that were cancelled before their tasks were known.
            var cancelled: Set<TurnID> = []
            var ending: Ending?
            var sealing: Sealing?
            var pause: Pause?
            /// Of its own code that awaits its stop.
            var insiders: [@Sendable () -> Void] = []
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

        /// - Returns: what is to be cancelled.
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

        var insiders: [@Sendable () -> Void] {
            get { more.isEmpty ? [] : more[0].insiders }
            set {
                if more.isEmpty { more.append(More()) }
                more[0].insiders = newValue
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
    let gate: Mutex<InstanceGate>
    /// Copies its state to other nodes; `nil` if its hub has it on one alone.
    let copies: CopyFlow?
    /// How long it may take to end.
    private let shutdownNanoseconds: Int64
    /// Written under the lock of ``state`` alone, so that no body begins once it is set; read without, after every turn.
    private let endingFlag = Atomic<Bool>(false)
    /// Whether the hub was told that it started. Touched under the lock of ``state``.
    private let startFlag = Atomic<Bool>(false)
    /// How many turns are in the set of the cancelled, or about to be.
    private let earlyCancellations = Atomic<Int32>(0)
    private let state = Mutex(State())

    init(
        _ order: StartOrder, kind: KindPlan, actor: any DistributedActor, info: InstanceInfo, owner: InstanceOwner
    ) {
        self.owner = owner
        child = order.child.id
        self.kind = kind
        self.actor = actor
        self.info = info
        shutdownNanoseconds = order.child.shutdown.wholeNanoseconds
        copies = owner.copies?.flow(for: order, of: kind)
        gate = Mutex(InstanceGate(epoch: order.epoch, concurrent: kind.isConcurrent))
    }

    var id: ProcessID { ProcessID(hub: owner.hub, child: child) }
    /// It may go on in place under a higher one.
    var epoch: Epoch { gate.withLock { $0.epoch } }
    /// Which activation it is.
    var activation: InstanceID { InstanceID(child: child, epoch: epoch) }
    var shutdown: Duration { .nanoseconds(shutdownNanoseconds) }

    /// Whether a turn runs.
    var isBusy: Bool { gate.withLock { $0.runningCount > 0 } }

    /// Nothing is admitted any more.
    var isEnding: Bool { endingFlag.load(ordering: .acquiring) }

    /// It asks for its end.
    func requestStop() { owner.onStopRequest(self) }

    // MARK: The body

    /// Lets the body begin, unless the instance ends already: then it has none. During a pause it begins after that.
    ///
    /// - Parameter task: what cancels it.
    func beginBody(in task: any TurnTask) -> Bool {
        state.withLock { state in
            guard !endingFlag.load(ordering: .relaxed) else { return false }
            if state.pause == nil { state.body = task } else { state.pause = .rests }
            return state.pause == nil
        }
    }

    /// A task that is kept keeps its memory, several times that of an idle instance.
    ///
    /// - Returns: whether it is to begin anew.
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

    /// - Returns: whether the body is to begin anew. One that has yet to end says so when it has.
    func resumeBody() -> Bool {
        state.withLock { state in
            if state.pause == .barred { state.pause = nil }
            guard state.pause != nil else { return false }
            state.pause = state.body == nil ? nil : .begins
            return state.body == nil
        }
    }

    // MARK: Turns with a task of their own

    /// Takes note of what cancels a turn, before the turn begins.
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

    /// The gate has let go of a turn: from now on it cannot be cancelled.
    func turnOver(_ turn: TurnID) {
        if earlyCancellations.load(ordering: .relaxed) > 0 { disown(turn) }
    }

    private func takeEarlyCancellation(of turn: TurnID, from state: inout State) -> Bool {
        guard !state.cancelled.isEmpty, state.cancelled.remove(turn) != nil else { return false }
        earlyCancellations.subtract(1, ordering: .relaxed)
        return true
    }

    /// Cancels a turn, also one whose task is only just being made. One that runs in its caller's task goes on.
    func cancel(_ turn: TurnID) {
        // Before the gate is asked, so that whoever finishes the turn after that sees it.
        earlyCancellations.add(1, ordering: .relaxed)
        let (task, isKept) = state.withLock { state -> ((any TurnTask)?, Bool) in
            if let task = state.turns[turn] { return (task, false) }
            // Bounded by the turns that run.
            return (nil, gate.withLock { $0.runs(turn) } && state.cancelled.insert(turn).inserted)
        }
        if !isKept { earlyCancellations.subtract(1, ordering: .relaxed) }
        task?.cancel()
    }

    /// The turns that run in tasks of their callers.
    var turnsOfCallers: [TurnID] {
        guard isBusy else { return [] }
        let running = gate.withLock { $0.runningTurns }
        return state.withLock { state in running.filter { state.turns[$0] == nil } }
    }

    // MARK: Moves

    /// Lets no more turns begin from now on. The last one to be begun counts, and ``unseal()`` ends it.
    func beginSealing() -> Sealing {
        state.withLock { seal(&$0) }
    }

    /// The gate is sealed and opened under the lock of the state: else the end of a pause could open what a move has just sealed.
    private func seal(_ state: inout State) -> Sealing {
        let sealing = Sealing()
        state.sealing = sealing
        if gate.withLock({ $0.seal() }) { sealing.turnsEnded.open() }  // nobody waits yet
        return sealing
    }

    /// Lets no turn begin for a moment: to copy its state, or to tell its role.
    ///
    /// - Returns: `nil` if it is sealed already, or ends.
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

    /// It stays after all.
    ///
    /// - Returns: whether its body is to begin again.
    func unseal() -> Bool {
        state.withLock { $0.sealing = nil }
        return resumeBody()
    }

    // MARK: The end

    /// A stop has arrived.
    ///
    /// - Returns: who is to be told, of the code that awaits it in here.
    func takeInsiders() -> [@Sendable () -> Void] {
        state.withLock { state in
            if state.insiders.isEmpty { return [] }
            defer { state.insiders = [] }
            return state.insiders
        }
    }

    /// - Returns: whether the caller is the first to end this instance.
    func beginEnding() -> Bool {
        state.withLock { state in
            guard !endingFlag.exchange(true, ordering: .acquiringAndReleasing) else { return false }
            state.ending = Ending()
            return true
        }
    }

    /// Cancels the body.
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

    /// It has ended.
    ///
    /// - Returns: whether its start was reported. If not, whoever reports that reports this too.
    func hasEnded(_ exit: ExitReason) -> Bool {
        let (ending, isStartReported) = state.withLock { state in
            let isStartReported = startFlag.load(ordering: .relaxed)
            if !isStartReported { state.ending?.owed.withLock { $0 = exit } }
            return (state.ending, isStartReported)
        }
        ending?.ended.open()
        return isStartReported
    }

    /// The hub was told that it started.
    ///
    /// - Returns: how it ended, if it did before: that is to be reported now.
    func startIsReported() -> ExitReason? {
        state.withLock { state in
            startFlag.store(true, ordering: .relaxed)
            return state.ending?.owed.withLock { $0.take() }
        }
    }

    /// Waits until an ending instance has ended.
    func untilEnded() async { await state.withLock { $0.ending }?.ended.wait() }

    /// What an ending instance waits for, as an operator reads it.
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
    func awaitsOwnStop(_ tell: @escaping @Sendable () -> Void) { state.withLock { $0.insiders.append(tell) } }
}
