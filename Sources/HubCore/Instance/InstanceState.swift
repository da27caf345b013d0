// SPDX-License-Identifier: Apache-2.0

/// The state machine for the whole life of one instance of a process, from its start order to its end. It takes an
/// ``InstanceEvent`` and returns ``InstanceEffect`` values. The runtime and the simulator both run it.
///
/// An instance is in one ``Phase``. A *pause* is anything that keeps new turns from starting, such as a snapshot, a
/// move or the end. Pauses queue, and the first one goes through its stages. After each event, the phase and the pauses
/// decide whether the mailbox is open and whether the *body*, the process's `run()`, may run.
///
/// This file takes the events. `InstanceState+Starting.swift`, `InstanceState+Pauses.swift` and
/// `InstanceState+Ending.swift` have the steps.
package struct InstanceState: Sendable {
    package enum Phase: Comparable, Sendable {
        /// Its actor is being made. → hidden, serving, ending, ended
        case making
        /// The target of a move. → serving, ending
        case hidden
        /// Calls reach it, unless it has asked to stop and only waits for its sends to be delivered. → ending
        case serving
        /// Its turns and body end, its last state is copied, and `terminate` runs. → ended
        case ending
        case ended
    }

    /// The state of the process's `run()`. An arrow lists the states that may follow.
    package enum Body: Sendable {
        /// It starts as soon as it may. → runs, over
        case due
        /// → cancelled, over
        case runs
        /// → due
        case cancelled
        case over
    }

    /// Whether a request to stop waits for the process's children to end.
    enum OwnStop {
        case unhindered
        /// The system state holds the request, or none has come yet.
        case waits
        /// The instance ends once its children have.
        case isDue
    }

    /// Why an instance is paused, and which ``Stage`` values that pause goes through.
    indirect enum Purpose {
        /// Waiting for the initializer. Stages: over.
        case start
        /// Stages: turns or systemState, taking.
        case snapshot(reader: UInt64?)
        /// Stages: turns, body, taking, labelling, copies, over.
        case move(SealOrder)
        /// Merging a duplicate activation's state. Stages: turns, body, working.
        case merge(HandoverOrder)
        /// Applying the state that a move brought. Stages: working.
        case handover(HandoverOrder)
        /// A hidden instance enters service. Stages: working, and over between attempts to reach the copies.
        case opening(StartingState)
        /// The process is told its role, after a move or a change of the quorum. Stages: working.
        case roleChange(Role)
        /// The state could not be saved. No turn starts until `judged` says whether the instance reverts to its last
        /// saved state, because that turn would be reverted too. Stages: over.
        case verdict
        /// The hub is about to restart the instance from its last saved state. Stages: turns, for ever.
        case reverting
        /// About to end, but still reachable, because the running turns may need their call-backs. Stages: turns.
        case lingering(InstanceEnd)
        /// Stages: turns, cancelledTurns, duplicate, taking, copies, working, pendingMessages.
        case end
    }

    indirect enum Stage {
        case turns, cancelledTurns, body, systemState, duplicate, labelling, working, pendingMessages
        /// Taking a snapshot, to which this copy of the mailbox is added.
        case taking(MailboxCopy)
        /// Waiting for the copies to save the state. While callers wait for replies, the wait extends up to `limit`.
        case copies(HandedState, limit: Instant)
        /// Nothing is in progress. Only an event from outside or the pause's timer ends this stage.
        case over
    }

    struct Pause {
        var purpose: Purpose
        var due: Instant?
        var stage = Stage.turns

        var isMove: Bool { if case .move = purpose { true } else { false } }
        var isSnapshot: Bool { if case .snapshot = purpose { true } else { false } }
        var isVerdict: Bool { if case .verdict = purpose { true } else { false } }
        var isReverting: Bool { if case .reverting = purpose { true } else { false } }
        var isRoleChange: Bool { if case .roleChange = purpose { true } else { false } }
        var isLingering: Bool { if case .lingering = purpose { true } else { false } }

        var isTaking: Bool {
            switch stage {
            case .taking, .duplicate, .systemState: true
            default: false
            }
        }

        /// Whether `run()` must not run during this stage.
        var barsBody: Bool {
            switch (purpose, stage) {
            case (.snapshot, _), (.verdict, _), (.roleChange, _), (.move, .turns), (.merge, .turns): false
            default: true
            }
        }
    }

    /// Rarely needed data, boxed so that it takes one word.
    indirect enum Note {
        case none
        /// What a hidden instance was given.
        case state(HandedState)
        /// How the instance ends, or will end once its actor has been made.
        case end(InstanceEnd)
        /// The reports of the end, held back until the start has been reported.
        case owed([InstanceReport])
        /// A move that waits for an overdue body, while calls are served.
        case waitingMove(SealOrder, until: Instant)
    }

    /// The handling of one event: its inputs, and the effects so far.
    struct Step {
        let facts: InstanceFacts
        let now: Instant
        var effects: [InstanceEffect] = []

        mutating func add(_ effect: InstanceEffect) {
            if effects.isEmpty { effects.reserveCapacity(8) }
            effects.append(effect)
        }

        func after(_ time: Duration) -> Instant { now.advanced(by: time) }
    }

    /// Calls arrive and are withdrawn here directly. They end in ``endTurn(_:reply:needsSnapshot:)``.
    package var mailbox: Mailbox
    var pauses: [Pause] = []
    var note = Note.none
    /// The id of the asynchronous work that the first pause waits for. Incrementing it makes a late result void.
    var work: WorkID = 0
    package internal(set) var phase = Phase.making
    package private(set) var body = Body.due
    /// The process has asked to be stopped, which decides the exit that is reported.
    package internal(set) var isStopAsked = false
    /// The system state has postponed a stop request, because it has pending messages.
    var wasStopPostponed = false
    /// The postponed stop became due after the state had left for a move. The target finishes it if the move succeeds.
    var isStopLeftToTarget = false
    /// Its children are ending, so its body must not run.
    var areChildrenEnding = false
    var ownStop = OwnStop.unhindered
    /// `false` during the `terminate` of an instance that never owned its process. A database must refuse its writes.
    package internal(set) var ownsEpoch = true
    /// It was made for a move, and has not served.
    var isHidden: Bool
    var hasServed = false
    /// Too few members know of its start.
    package private(set) var isUnacknowledged: Bool
    /// `false` once its hub has no more use for a report, as after a failed start.
    var reportsEnd = true
    var isReportingStart = false
    /// An active process has been told that it is passive, because another node may have taken it over.
    private var isToldPassive = false
    /// The last body did not end soon after a move had cancelled it.
    var isBodyOverdue = false
    /// The idle instance has closed its mailbox for good. The next event, such as an arriving call, ends it.
    package private(set) var isPassivating = false

    package init(_ order: StartOrder, isConcurrent: Bool = false) {
        mailbox = Mailbox(epoch: order.epoch, concurrent: isConcurrent, held: true)
        isHidden = order.isHidden
        isUnacknowledged = order.isUnacknowledged
    }

    /// Whether the end of a turn must be followed by `changed`.
    package var isPaused: Bool { !pauses.isEmpty }
    package var isBodyBarred: Bool {
        mailbox.isSuspended || pauses.contains { $0.barsBody || (isBodyOverdue && $0.isMove) }
    }
    /// Whether the instance is moving or ending, so that a snapshot taken now may be its last.
    package var isHandingOver: Bool { phase >= .ending || pauses.contains(where: \.isMove) }
    package var isBodyRunning: Bool { body == .runs || body == .cancelled }
    package var end: InstanceEnd? { if case .end(let end) = note { end } else { nil } }
    var isQuiet: Bool { mailbox.runningCount == 0 && !isBodyRunning }
    var waitingMove: (order: SealOrder, until: Instant)? {
        if case .waitingMove(let order, let until) = note { (order, until) } else { nil }
    }
    private var nextTick: Instant? { pauses.reduce(into: waitingMove?.until) { Instant.lower(&$0, to: $1.due) } }
    func id(_ step: Step) -> InstanceID { InstanceID(child: step.facts.child, epoch: mailbox.epoch) }

    /// Whether its system state may still save a stop request.
    package var mayPostponeStop: Bool { phase == .serving || (phase == .ending && mailbox.runningCount > 0) }

    /// Whether to honor a stop request from outside a turn. A body that was cancelled, as for a move, may ask to stop
    /// only because of that cancellation, so its request is ignored.
    package var heedsStopOfBody: Bool {
        isStopAsked || mailbox.isRetired || ownStop != .unhindered || (phase <= .serving && body != .cancelled)
    }

    /// Finishes a turn, and returns the mailbox's result and whether a snapshot will be taken.
    ///
    /// - Parameter needsSnapshot: the reply waits for a snapshot. The next turn is then held back until that is taken,
    ///   because it may be long or may itself wait for the reply.
    package mutating func endTurn(_ turn: TurnID, reply: StoredReply?, needsSnapshot: Bool) -> (Ended?, Bool) {
        let takes = needsSnapshot && pauses.isEmpty && phase == .serving && mailbox.runningCount == 1
        if takes { pause(.snapshot(reader: nil)) }
        return (mailbox.finish(turn, reply: reply), takes)
    }

    /// Closes an idle instance's mailbox, unless it has had more than `turns` turns by now. Returns whether it did.
    package mutating func passivate(after turns: UInt64) -> Bool {
        guard phase == .serving, !isPaused, isQuiet, mailbox.isOpen, !mailbox.isRetired, !isStopAsked,
            mailbox.version == turns
        else { return false }
        isPassivating = mailbox.seal()
        return isPassivating
    }

    /// Applies an event, advances the pauses as far as possible, and returns the effects to perform.
    package mutating func handle(_ event: InstanceEvent, _ facts: InstanceFacts, at now: Instant) -> [InstanceEffect] {
        var step = Step(facts: facts, now: now)
        var timer = nextTick
        if case .timePassed = event { timer = Instant(nanoseconds: .min) }  // It is used up.
        if exchange(&isPassivating, with: false) {
            begin(InstanceEnd(reason: .idle, exit: .normal, hasPassivated: true), &step)
        }
        apply(event, &step)
        if isStopLeftToTarget, !isHandingOver {
            isStopLeftToTarget = false
            stopAsked(isPostponed: false, &step)
        }
        while !pauses.isEmpty, proceed(&step) {}
        if pauses.isEmpty { pauses = [] }  // An idle instance keeps no storage.
        steerMailboxAndBody(&step)
        if nextTick != timer { step.add(.setTimer(nextTick)) }
        return step.effects
    }

    private mutating func apply(_ event: InstanceEvent, _ step: inout Step) {
        switch (event, phase) {
        case (.initializing(let time), .making) where reportsEnd:
            pauses = [Pause(purpose: .start, due: step.after(time), stage: .over)]
        case (.made(let start), .making): made(from: start, &step)
        case (.startFailed(let fault), .making):
            fail(fault, &step)
            phase = .ended
            pauses = []
            step.add(.forget)
        case (.stateRefused(let why), .making):
            ownsEpoch = false
            if reportsEnd { step.add(.report(.refusedState(id(step)))) }
            fail(.initializerThrew(why), ending: .failed(why), &step)
        case (.startReported, _):
            isReportingStart = false
            if case .owed(let reports) = note { reportEnd(reports, &step) }

        case (.handOver(let order), .hidden) where !order.state.isDuplicate: pause(.handover(order))
        case (.open(let order), .hidden): open(order, &step)

        case (.snapshotAsked(let reader), .serving)
        where !pauses.contains { $0.isMove || $0.isLingering || $0.isReverting }:
            pause(.snapshot(reader: reader), until: step.after(Limits.pauseLimit))
        case (.snapshotAsked(let reader), _): step.add(.snapshot(.failure(.busy), reader: reader))
        case (.judged(let reverts), .serving): judged(reverts: reverts, &step)
        case (.seal(let order), .serving): seal(order, &step)
        case (.unseal, .serving):
            note = .none
            cancelPauses(where: \.isMove, &step)
        case (.handOver(let order), .serving) where order.state.isDuplicate:
            cancelPauses(where: \.isSnapshot, &step)
            pause(.merge(order), until: step.after(Limits.retention))
        case (.renew(let epoch), .serving), (.renew(let epoch), .ending):
            mailbox.take(epoch, as: .newLineage)
            step.add(.renewed(epoch))
        case (.suspend, .serving):
            step.effects += [.refuse(mailbox.suspend(), .partitioned), .suspended, .cancelTurns(mailbox.runningTurns)]
            tell(.passive, step)
        case (.resume, .serving) where mailbox.isSuspended:
            _ = mailbox.open()  // No call waits at a suspended mailbox.
            tell(.active, step)
            if isPaused || isUnacknowledged { _ = mailbox.seal() }
        case (.acknowledged, _): isUnacknowledged = false
        case (.quorumOfStandby(let hasQuorum), .serving): tell(hasQuorum ? .active : .passive, step)
        // The hub does not suspend an instance that it has told to end, so the lost quorum cancels its turns here.
        case (.quorumLost, _) where phase == .ending || pauses.contains(where: \.isLingering):
            mailbox.interrupt()
            step.add(.cancelTurns(mailbox.runningTurns))

        case (.stop(let order), _): stop(order, &step)
        case (.parentStops, .serving)
        where !isStopAsked && !wasStopPostponed && ownStop == .unhindered && !isHandingOver:
            ownStop = .waits
            step.add(.report(.awaitsChildren(id(step))))
        case (.children(let stage), .serving): children(stage, &step)
        case (.stopAsked(let isPostponed), _): stopAsked(isPostponed: isPostponed, &step)
        case (.bodyEnded(let failure), _):
            body = body == .cancelled ? .due : .over
            if body == .over, let failure { bodyThrew(failure, &step) }
            if let move = waitingMove { seal(move.order, &step) }
        case (.idled, .serving): begin(InstanceEnd(reason: .idle, exit: .normal, isGentle: true), &step)
        case (.replaced(let exit), .serving): begin(InstanceEnd(reason: .superseded, exit: exit), &step)
        case (.promoted, .serving):
            reportsEnd = false
            begin(InstanceEnd(reason: .promoted, isGentle: true), &step)
        case (.nodeLeaves, .making): if end == nil { note = .end(InstanceEnd(reason: .shutdown)) }
        case (.nodeLeaves, _): begin(InstanceEnd(reason: .shutdown), &step)
        case (.lost(let code, let why), _): endStuckInstance(code, why, &step)
        case (.timePassed(let callersWait), _): timePassed(callersWait, &step)
        default: finishWork(with: event, &step)
        }
    }

    /// Ends the wait for the verdict on a state that could not be saved. An instance that reverts to its saved state
    /// keeps its mailbox closed until it ends. A move would delay that end.
    private mutating func judged(reverts: Bool, _ step: inout Step) {
        guard reverts else { return cancelPauses(where: \.isVerdict, &step) }
        if let move = pauses.firstIndex(where: \.isMove) { abort(move, .reverts, &step) }
        giveUpWaitingMove(.reverts, &step)
        cancelPauses(where: { $0.isVerdict || $0.isSnapshot }, &step)
        pause(.reverting)
    }

    /// Tells an active process whether it may still act as one. Nothing else about the instance changes.
    private mutating func tell(_ role: Role, _ step: Step) {
        guard step.facts.hearsRole, !step.facts.isPassive, isToldPassive != (role == .passive) else { return }
        isToldPassive.toggle()
        pause(.roleChange(role))
    }

    /// Takes the result of the current work. Any other event has come too late, or in the wrong phase.
    private mutating func finishWork(with event: InstanceEvent, _ step: inout Step) {
        switch event {
        case .stateTaken(work, let result): snapshotTaken(result, &step)
        case .stateLabelled(work, let state): labelled(state, &step)
        case .stateCopied(work, let isCopied, let callersWait): copied(isCopied, callersWait, &step)
        case .recovered(work, let recovery): recovered(recovery, &step)
        case .done(work, let failure): done(failure, &step)
        default: if let refusal = event.refusal { step.add(.report(refusal)) }
        }
    }

    /// Opens the mailbox if nothing pauses it, and starts or cancels the body as needed.
    private mutating func steerMailboxAndBody(_ step: inout Step) {
        let serves = phase == .serving && !isUnacknowledged
        if serves, !isPaused, !mailbox.isSuspended, case let turns = mailbox.open(), !turns.isEmpty {
            step.add(.runTurns(turns))
        }
        let mayRun =
            serves && !mailbox.isRetired && !step.facts.isPenalized && !isBodyBarred
            && !areChildrenEnding && ownStop == .unhindered
        if body == .runs, !mayRun {
            body = .cancelled
            step.add(.cancelBody)
        } else if body == .due, mayRun, !pauses.contains(where: \.isRoleChange) {
            body = step.facts.hasBody && !step.facts.isPassive ? .runs : .over
            isBodyOverdue = false
            if body == .runs { step.add(.startBody) }
        }
    }
}
