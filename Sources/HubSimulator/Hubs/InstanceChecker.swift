// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Checks the lifecycle state machine of one instance (``InstanceState``) from its events and effects. For example,
/// phases only advance, every request is answered once, and no call runs after the state was handed over.
///
/// The *body* is the process's long-running task. A move *seals* an instance: it closes the mailbox and takes the
/// state. S13 names a rule in `PROMISES.md`.
struct InstanceChecker {
    private var phase = InstanceState.Phase.making
    private var epoch = Epoch.none
    private var isStartAnswered = false
    private var isEndReported = false
    private var isStopOrdered = false
    private var isStopAsked = false
    private var openStops = 0
    private var openSeals = 0
    private var openSnapshots = 0
    private var isBodyRunning = false
    private var isHandedOver = false
    private var isLastStateTaken = false
    private var isPostponed = false
    private var isToldPassive = false
    /// A postponed stop became due after a move had taken the state, which includes the stop request. This instance
    /// must stop only if the move fails.
    private var isStopLeftToTarget = false
    /// Whether a move has asked the instance to close its mailbox and hand over its state.
    private(set) var isSealed = false
    /// The idle instance has closed its mailbox for good.
    var hasPassivated = false
    private(set) var timer: Instant?
    private(set) var faults: [String] = []

    private mutating func expect(_ holds: Bool, _ rule: StaticString) { if !holds { faults.append("\(rule)") } }

    mutating func check(_ event: InstanceEvent, _ effects: [InstanceEffect], _ life: InstanceState) {
        switch event {
        case .stop: openStops = openStops + 1; isStopOrdered = true
        case .seal: openSeals = 1; isSealed = true; isHandedOver = false
        case .unseal:
            openSeals = 0
            isSealed = false
            isHandedOver = false
            if exchange(&isStopLeftToTarget, with: false), phase == .serving { isStopAsked = true }
        case .snapshotAsked: openSnapshots += 1
        // The stop request is saved in the last state, so a successor will carry it out.
        case .stopAsked(true?) where phase == .ending && !isLastStateTaken: break
        case .stopAsked where phase == .ending && (isPostponed || life.end?.savesStop == true): break
        case .stopAsked(false?) where isPostponed && isHandedOver && phase == .serving:
            isStopAsked = false
            isStopLeftToTarget = true
        case .stopAsked(let isPostponed) where phase != .ended:
            isStopAsked = isPostponed != true || life.phase != .serving
            if !isStopAsked { self.isPostponed = true }
        case .bodyEnded: isBodyRunning = false
        case .timePassed: timer = nil
        default: break
        }
        for case .begin(.takeState, _) in effects where life.phase == .ending { isLastStateTaken = true }
        expect(life.phase >= phase && life.mailbox.epoch >= epoch, "phases and epochs only advance")
        phase = life.phase
        epoch = life.mailbox.epoch
        for effect in effects { check(effect, life) }
        expect(!life.mailbox.isOpen || (phase == .serving && !life.isPaused), "calls start only while it serves")
        expect(!life.isUnacknowledged || (!life.mailbox.isOpen && !life.isBodyRunning), "nothing runs unacknowledged")
        expect(!isHandedOver || (!life.mailbox.isOpen && life.mailbox.runningCount == 0), "no turn follows a handover")
        expect(
            !hasPassivated || (phase >= .ending && life.mailbox.runningCount == 0 && !isLastStateTaken),
            "no turn or save follows passivation")
        expect(phase < .ending || life.mailbox.waitingCount == 0, "an end answers every queued call")
        expect(phase < .ending || (timer != nil) == (phase == .ending), "an end has a time limit, and leaves no timer")
    }

    private mutating func check(_ effect: InstanceEffect, _ life: InstanceState) {
        switch effect {
        case .setTimer(let due): timer = due
        case .snapshot: openSnapshots = max(0, openSnapshots - 1)
        case .startBody:
            expect(!isBodyRunning && phase == .serving && !life.isBodyBarred, "one body runs, while it serves")
            expect(!isToldPassive, "a body starts only after its process was told that it is active")
            isBodyRunning = true
        case .begin(.tellRole(let role), _):
            expect(!isToldPassive || role == .active, "a process is told of each change of its role once")
            isToldPassive = role == .passive
        case .reportStart, .report(.failed):
            expect(!isStartAnswered && !isEndReported, "a start is answered once, before its end (S13)")
            isStartAnswered = true
        case .report(.sealed(_, let state)) where state.isDuplicate: break
        case .report(.sealed), .report(.notSealed):
            expect(openSeals == 1, "a seal is answered once")
            openSeals = 0
            if case .report(.sealed) = effect { isHandedOver = true }
        case .report(.ended), .report(.slept), .report(.stopEnded):
            expect(!isEndReported || openStops > 0, "an end is reported once")
            isEndReported = true
            openStops = 0
        case .leave: expect(!isStopAsked || life.isStopAsked, "a stop request decides the exit")
        case .forget:
            expect(isStartAnswered || isEndReported, "every start is answered")
            expect(openStops == 0 && openSnapshots == 0, "every stop and snapshot is answered")
        default: break
        }
    }

    var isStopping: Bool { isStopOrdered || phase >= .ending }
}
