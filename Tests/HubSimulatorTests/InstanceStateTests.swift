// SPDX-License-Identifier: Apache-2.0

@testable import HubCore
import Testing

@testable import HubSimulator

/// Plays a hub, a process and a clock around one instance.
private struct Stage {
    static let epoch = Epoch(Stamp(time: 1, incarnation: Incarnation(rawValue: 1)))
    static let state = HandedState(bytes: [1], mailbox: MailboxCopy(epoch: epoch, version: 0, since: epoch))

    var life: InstanceState
    var facts = InstanceFacts(child: "c", shutdown: .seconds(5))
    var checker = InstanceChecker()
    var now = Instant.zero
    /// For each thing that is under way, the ways in which it can end.
    var open: [[InstanceEvent]] = [[.made(nil), .made(nil), .made(nil), .startFailed(.timedOut), .stateRefused("no")]]
    var reports: [InstanceReport] = []
    var remains: InstanceEnd.Remains?
    var id: InstanceID { InstanceID(child: "c", epoch: life.mailbox.epoch) }

    init(isHidden: Bool = false, isConcurrent: Bool = false, isUnacknowledged: Bool = false) {
        var order = StartOrder(
            child: Child(id: "c", kind: "k"), epoch: Self.epoch, activation: .fresh, cause: .start,
            deadline: .seconds(9))
        (order.isHidden, facts.isConcurrent, facts.handsOver) = (isHidden, isConcurrent, true)
        order.isUnacknowledged = isUnacknowledged
        life = InstanceState(order, isConcurrent: isConcurrent)
    }

    mutating func post(_ event: InstanceEvent) {
        let effects = life.handle(event, facts, at: now)
        checker.check(event, effects, life)
        for effect in effects {
            switch effect {
            case .report(let report): reports.append(report)
            case .leave(let left): remains = left
            case .reportStart: open.append([.startReported])
            case .startBody: open.append([.bodyEnded(failure: nil), .bodyEnded(failure: "threw")])
            case .postponeStop: open.append([.stopAsked(isPostponed: false), .stopAsked(isPostponed: true)])
            case .begin(.takeState, let id), .begin(.takeDuplicateState, let id), .begin(.takeStoppedState, let id):
                open.append([.stateTaken(id, .success(Self.state)), .stateTaken(id, .failure(.noState("threw")))])
            case .begin(.label, let id): open.append([.stateLabelled(id, Self.state), .stateLabelled(id, nil)])
            case .begin(.awaitCopies, let id):
                open.append([true, false].map { .stateCopied(id, $0, callersWait: .seconds(1)) })
            case .begin(.recover, let id):
                open.append([.found(nil), .unreachable("away"), .retry(above: Self.epoch)].map { .recovered(id, $0) })
            case .begin(_, let id): open.append([.done(id), .done(id, failure: "threw")])
            default: break
            }
        }
    }

    /// Lets all that is under way succeed.
    mutating func settle(steps: Int = .max) {
        var left = steps
        while left > 0, !open.isEmpty {
            post(open.removeFirst()[0])
            left -= 1
        }
    }

    mutating func passTime() {
        now = checker.timer ?? now
        post(.timePassed(callersWait: .seconds(1)))
    }

    mutating func step(_ number: UInt64, _ chance: inout SeededGenerator) {
        var (stop, duplicate) = (StopOrder(instance: id, shutdown: .seconds(5), cause: .superseded(nil)), Self.state)
        (stop.savesState, stop.leavesState, duplicate.isDuplicate) = (chance.below(2) == 0, chance.below(2) == 0, true)
        if !stop.savesState, !stop.leavesState { (stop.cause, stop.savesStop) = (.stopped, chance.below(2) == 0) }
        switch chance.below(16) {
        case 0..<6 where !open.isEmpty: post(chance.pick(open.remove(at: Int(chance.below(UInt64(open.count))))))
        case 6 where life.phase == .serving:
            let turn = TurnID(incarnation: Incarnation(rawValue: 1), sequence: number)
            _ = life.mailbox.arrive(
                turn, from: .local(expected: .none), chain: [], deadline: Instant(nanoseconds: .max), at: now)
        case 7 where life.mailbox.runningCount > 0, 8 where life.mailbox.runningCount > 0:
            _ = life.endTurn(life.mailbox.runningTurns[0], reply: nil, needsSnapshot: chance.below(2) == 0)
            post(.changed)
        case 9: passTime()
        case 10:
            post(
                chance.pick([
                    .stop(stop), .stop(stop), .stopAsked(isPostponed: true), .stopAsked(isPostponed: false), .idled,
                    .nodeLeaves,
                    .lost(.trapped, "trap"), .replaced(.stopped),
                ]))
        default:
            facts.isPenalized = chance.below(8) == 0
            post(
                chance.pick([
                    .seal(SealOrder(instance: id, retention: .seconds(5))), .unseal, .suspend, .resume, .quorumLost,
                    .handOver(HandoverOrder(instance: id, state: duplicate)),
                    .handOver(HandoverOrder(instance: id, state: Self.state)),
                    .open(OpenOrder(instance: id, epoch: id.epoch, activation: .handedOver)),
                    .snapshotAsked(reader: nil), .acknowledged,
                    .renew(Epoch(Stamp(time: number, incarnation: Incarnation(rawValue: 1)))),
                    .initializing(within: .seconds(9)),
                ]))
        }
    }
}

@Suite("InstanceState")
struct InstanceStateTests {
    @Test(
        "an instance that never serves does not stop its child, whatever its initializer asks",
        arguments: [true, false])
    func stopOfUnserved(isHidden: Bool) {
        var stage = Stage(isHidden: isHidden)
        stage.post(.stopAsked(isPostponed: nil))
        if isHidden { stage.settle() }
        stage.post(.stop(StopOrder(instance: stage.id, shutdown: .seconds(5), cause: .superseded(nil))))
        stage.settle()
        let exits = stage.reports.compactMap { if case .ended(_, let exit) = $0 { exit } else { nil } }
        #expect(exits == [.stopped])
    }

    @Test("any order of events keeps the invariants, and an end needs nothing but time")
    func anyOrder() throws {
        for seed in 1...UInt64(2_000) {
            var chance = SeededGenerator(seed: seed)
            var stage = Stage(isHidden: seed % 3 == 0, isConcurrent: seed % 5 == 0, isUnacknowledged: seed % 6 == 1)
            stage.facts.copies = chance.pick([.none, .atIntervals, .synchronous])
            (stage.facts.hasSystemState, stage.facts.hearsRole) = (chance.below(2) == 0, chance.below(2) == 0)
            stage.facts.keepsStateAfterFailure = seed % 4 != 0
            for number in 1...UInt64(40) { stage.step(number, &chance) }
            stage.post(.nodeLeaves)
            if stage.life.phase == .making { stage.settle(steps: 1) }
            for _ in 1...12 { stage.passTime() }
            try #require(stage.life.phase == .ended, "seed \(seed)")
            stage.settle()
            try #require(stage.checker.faults == [], "seed \(seed)")
        }
    }

    @Test("a stop request at any stage of a move decides the exit", arguments: 0...4)
    func stopDuringMove(steps: Int) {
        var stage = Stage()
        stage.facts.copies = .synchronous
        stage.settle(steps: 2)
        stage.post(.seal(SealOrder(instance: stage.id, retention: .seconds(5))))
        stage.settle(steps: steps)
        let before = stage.reports
        stage.post(.stopAsked(isPostponed: false))
        stage.post(.stop(StopOrder(instance: stage.id, shutdown: .seconds(5), cause: .superseded(nil))))
        stage.settle()
        #expect(stage.reports == before + [.ended(stage.id, .normal)])
    }

    @Test(
        "a postponed stop that is due after the state has left is the target's, unless the move fails",
        arguments: [false, true])
    func stopDueAfterHandover(moveFails: Bool) {
        var stage = Stage()
        (stage.facts.copies, stage.facts.hasSystemState) = (.synchronous, true)
        stage.settle()
        stage.post(.stopAsked(isPostponed: true))
        stage.post(.seal(SealOrder(instance: stage.id, retention: .seconds(5))))
        stage.settle()
        stage.post(.stopAsked(isPostponed: false))
        #expect(stage.life.phase == .serving)
        let moved = StopOrder(instance: stage.id, shutdown: .seconds(5), cause: .superseded(nil))
        stage.post(moveFails ? .unseal : .stop(moved))
        stage.settle()
        let end: InstanceReport =
            moveFails ? .stopEnded(stage.id, .normal, isFinished: true) : .ended(stage.id, .stopped)
        #expect(stage.reports.last == end)
    }

    @Test("an instance that is ending leaves its own stop, and what it owes, to its successor")
    func stopWhileEnding() {
        var stage = Stage()
        (stage.facts.copies, stage.facts.hasSystemState) = (.synchronous, true)
        stage.settle()
        let turn = TurnID(incarnation: Incarnation(rawValue: 1), sequence: 1)
        _ = stage.life.mailbox.arrive(
            turn, from: .local(expected: .none), chain: [], deadline: .distantFuture, at: .zero)
        stage.post(.stop(StopOrder(instance: stage.id, shutdown: .seconds(5), cause: .superseded(nil))))
        stage.post(.stopAsked(isPostponed: true))
        _ = stage.life.endTurn(turn, reply: nil, needsSnapshot: true)
        stage.post(.changed)
        stage.settle()
        #expect(stage.reports.last == .ended(stage.id, .stopped) && stage.remains?.systemState?.sends == .stay)
    }

    @Test(
        "a stop is finished only by the owner, with its stop entry saved and its pending messages passed on",
        arguments: 0...4)
    func savedStop(failing: Int) {
        var stage = Stage()
        (stage.facts.copies, stage.facts.hasSystemState, stage.facts.isOwned) = (.synchronous, true, failing != 3)
        (stage.facts.hasBody, stage.facts.terminates) = (false, false)
        stage.settle()
        var stop = StopOrder(instance: stage.id, shutdown: .seconds(5), cause: .stopped)
        stop.savesStop = true
        stage.post(.stop(stop))
        // The state is taken, it is saved, and the outbox drainer answers.
        for step in 0...2 {
            while let answers = stage.open.first, case .bodyEnded = answers[0] { stage.settle(steps: 1) }
            if !stage.open.isEmpty { stage.post(stage.open.removeFirst()[step == failing ? 1 : 0]) }
        }
        #expect(stage.reports.last == .stopEnded(stage.id, .stopped, isFinished: failing == 4))
        #expect(stage.remains?.systemState?.sends == (failing == 4 ? .goOn : .stay))
    }

    @Test("a stop lets unsaved replies and sends go only from the owner", arguments: [false, true], [false, true])
    func stopOfReplaced(mayBeReplaced: Bool, isOwned: Bool) {
        var stage = Stage()
        (stage.facts.copies, stage.facts.isOwned) = (.synchronous, isOwned)
        stage.settle()
        var stop = StopOrder(instance: stage.id, shutdown: .seconds(5), cause: .stopped)
        stop.mayBeReplaced = mayBeReplaced
        stage.post(.stop(stop))
        stage.settle()
        let goOn = isOwned && !mayBeReplaced
        #expect(
            stage.remains?.releasesReplies == goOn && stage.remains?.systemState?.sends == (goOn ? .goOn : .inDoubt))
    }

    @Test("a stop while the actor is made is answered after the start is reported (S13)")
    func stopWhileMade() {
        var stage = Stage()
        stage.facts.terminates = false
        stage.post(.stop(StopOrder(instance: stage.id, shutdown: .seconds(5), cause: .stopped)))
        stage.settle(steps: 1)
        #expect(stage.life.phase == .ended && stage.reports.isEmpty)
        stage.settle()
        #expect(stage.reports == [.ended(stage.id, .stopped)])
    }

    @Test("a body that is due while it is barred starts afterwards, and one that has returned stays so")
    func lateBody() {
        var stage = Stage()
        stage.facts.isPenalized = true
        stage.settle()
        #expect(stage.life.body == .due)
        stage.facts.isPenalized = false
        stage.post(.changed)
        #expect(stage.life.body == .runs)
        stage.settle()
        stage.post(.suspend)
        stage.post(.resume)
        #expect(stage.life.body == .over)
    }

    @Test("a move serves calls while its body is overdue, and never starts that again", arguments: [false, true])
    func overdueBody(isRetried: Bool) {
        var stage = Stage()
        stage.settle(steps: 1)
        let seal = InstanceEvent.seal(SealOrder(instance: stage.id, retention: .seconds(5)))
        stage.post(seal)
        stage.passTime()
        #expect(stage.now == Instant.zero.advanced(by: .seconds(1)) && stage.life.mailbox.isOpen)
        if isRetried {
            stage.passTime()
            #expect(stage.reports == [.notSealed(stage.id, .bodyRuns)])
            stage.post(seal)
            #expect(stage.life.mailbox.isOpen)
        }
        stage.settle()
        #expect(stage.reports.last == .sealed(stage.id, Stage.state) && stage.life.body == .due)
        #expect(stage.checker.faults == [])
    }

    @Test("calls and the body wait until the start is acknowledged, also after a suspension")
    func unacknowledged() {
        var stage = Stage(isUnacknowledged: true)
        stage.settle()
        for event in [InstanceEvent.changed, .suspend, .resume] {
            stage.post(event)
            #expect(stage.life.phase == .serving && !stage.life.mailbox.isOpen && stage.life.body == .due)
        }
        stage.post(.acknowledged)
        #expect(stage.life.mailbox.isOpen && stage.life.body == .runs)
    }

    @Test("the end of one pause does not open a mailbox that another holds")
    func overlappingPauses() {
        var stage = Stage()
        stage.settle()
        for event in [.seal(SealOrder(instance: stage.id, retention: .seconds(5))), .suspend, InstanceEvent.resume] {
            stage.post(event)
            #expect(!stage.life.mailbox.isOpen)
        }
        stage.post(.unseal)
        #expect(stage.life.mailbox.isOpen)
    }
}
