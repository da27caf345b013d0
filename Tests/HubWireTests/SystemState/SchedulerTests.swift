// SPDX-License-Identifier: Apache-2.0

import HubCore
import HubWire
import Testing

@Suite("Schedulers")
struct SchedulerTests {
    private static let mailbox = MailboxCopy(epoch: .none, version: 0, since: .none)
    private static let second: WallTime = 1_000_000_000

    private func writer(_ time: UInt64 = 1) -> FramedStateWriter {
        let producer = Stamp(time: time, incarnation: Incarnation(rawValue: 1))
        return FramedStateWriter(Scheduler(producer: producer, SchedulerSettings(kind: nil)), isJournaled: false)
    }

    private func run(_ once: Once, answering byte: UInt8, in scheduler: inout Scheduler) -> [UInt8]? {
        let verdict = scheduler.admit(once, at: 1)
        if verdict == .run { scheduler.finish(once, keeping: StoredReply(bytes: [byte], isFailure: false), at: 1) }
        return if case .answer(.whole(let reply)) = verdict { reply.bytes } else if verdict == .run { [byte] } else {
            nil
        }
    }

    @Test("each owner has its own keys, and a key without an owner is everybody's")
    func owners() {
        var scheduler = writer().scheduler
        let calls: [(String, UInt64)] = [("k", 1), ("k", 2), ("k", 1), ("k", 2), ("k", 0), ("old", 0), ("old", 2)]
        let answers = calls.enumerated().map { place, call in
            run(.key(call.0, fingerprint: 1, KeyTerms(owner: call.1)), answering: UInt8(place), in: &scheduler)
        }
        #expect(answers == [[0], [1], [0], [1], [0], [5], [5]])
    }

    @Test("a draft shows its own timers, and counts the process's against the limit")
    func draft() throws {
        var (scheduler, draft) = (writer().scheduler, SchedulerDraft())
        _ = scheduler.begin(since: nil)
        func timer(_ name: String) -> SavedTimer { SavedTimer(name, SavedCall("m()", []), at: 1) }
        func add(_ name: String) throws {
            let timer = timer(name)
            try draft.add(
                { scheduler throws(HubError) in try scheduler.schedule(timer) }, onlyAppends: false, over: scheduler)
        }
        for number in 2..<Limits.timers { try scheduler.schedule(timer("\(Limits.timers * 3 - number)")) }
        for name in ["a", "a", "b", "b"] { try add(name) }
        #expect(throws: HubError.self) { try add("c") }
        #expect(draft.preview(over: scheduler).timers.count == Limits.timers && scheduler.state.timers["a"] == nil)
        try draft.apply(to: &scheduler)
        #expect(scheduler.state.timers.count == Limits.timers)

        (scheduler, draft) = (writer().scheduler, SchedulerDraft())
        try scheduler.schedule(timer("old"))
        try add("new")
        #expect(draft.preview(over: scheduler).timers.keys.sorted() == ["new", "old"])
    }

    @Test("a key outlasts 2,000 others, and saves stay small")
    func digests() throws {
        var (first, written, last) = (writer(), 0, nil as HandedState?)
        first.scheduler.settings.keys.digests = 1
        for number in 0...2_001 {
            _ = run(.key("\(number)", fingerprint: 1), answering: 0, in: &first.scheduler)
            let state = try first.snapshot(of: (1, [0]), with: Self.mailbox, at: .zero)
            written += (last?.position.flatMap(state.changes(after:)) ?? state).byteCount
            last = state
        }
        #expect(written / 2_000 < 300)
        let systemState = try FramedStateContents(try #require(last)).systemState
        #expect(systemState == first.scheduler.state)
        #expect(systemState.verdict(on: .key("0", fingerprint: 1), at: 1) == .answer(.gone))
    }

    @Test("keys with a birth push no other key out, and their own number stays bounded")
    func mixedKeys() throws {
        var (writer, keys) = (writer(), [Once]())
        writer.scheduler.settings.keys = KeyRetention(count: 2, digests: 10)
        for number in 0..<300 {
            keys.append(.key("\(number)", fingerprint: 1, KeyTerms(born: number % 50 == 0 ? 0 : WallTime(number))))
            #expect(run(keys[number], answering: 0, in: &writer.scheduler) != nil)
            _ = writer.scheduler.turnEnds(at: .zero)
            let saved = try writer.snapshot(of: (1, [0]), with: Self.mailbox, at: .zero)
            #expect(try FramedStateContents(saved).systemState == writer.scheduler.state)
        }
        #expect(writer.scheduler.state.digests.count <= 22)
        for key in keys { #expect(writer.scheduler.admit(key, at: 1) != .run) }
    }

    @Test("a process that is full of keys without a birth refuses only new keys of that sort, until some expire")
    func fullOfKeys() {
        var scheduler = writer().scheduler
        let digests = (0..<UInt64(Limits.keys)).map { KeyDigest(name: $0, fingerprint: 1, expires: 5, KeyTerms()) }
        scheduler.record(.digests(digests, dropped: 0, horizon: 0))
        #expect(scheduler.admit(.key("k", fingerprint: 1), at: 1) == .full)
        #expect(scheduler.admit(.key("born", fingerprint: 1, KeyTerms(born: 1)), at: 1) == .run)
        #expect(scheduler.admit(.key("k", fingerprint: 1), at: 5) == .run)
    }

    @Test("digests share their times, and still no key runs twice or is forgotten sooner", arguments: [1, 100_000])
    func sharedTimes(milliseconds: Int64) {
        var scheduler = writer().scheduler
        scheduler.settings.keys = KeyRetention(time: .seconds(30 * 86_400), count: 640, digests: 500)
        var chance = SeededGenerator(seed: 1)
        let step = milliseconds * 1_000_000
        let retention = 30 * 86_400 * Self.second
        var wall = Self.second + 10 * step
        var calls: [(key: Once, at: WallTime)] = []
        for number in 0..<1_600 {
            wall += step
            let born = wall - Int64(chance.next() % UInt64(3 * step))
            calls.append((.key("\(number)", fingerprint: 1, KeyTerms(born: born)), wall))
            #expect(scheduler.admit(calls[number].key, at: wall) == .run)
            scheduler.finish(calls[number].key, keeping: StoredReply(bytes: [], isFailure: false), at: wall)
            if number >= 1_140 { #expect(scheduler.admit(calls[number - 1_140].key, at: wall) == .expired) }
        }
        for call in calls[460..<960] {
            #expect(scheduler.state.verdict(on: call.key, at: call.at + retention - 1) == .answer(.gone))
            #expect(scheduler.state.verdict(on: call.key, at: call.at + retention + retention / 990) == nil)
        }
        #expect(scheduler.admit(.key("late", fingerprint: 1, KeyTerms(born: calls[471].at)), at: wall) == .run)
        var times: Set<WallTime> = []
        for case .digests(let digests, _, _) in scheduler.state.asChanges {
            times.formUnion(digests.flatMap { [$0.expires, $0.terms.born] })
        }
        #expect((2..<100).contains(times.count))
        _ = scheduler.next(at: .zero, wall: wall + retention + 5 * Self.second, isInTurn: false)
        #expect(scheduler.state.digests.count == 0)
    }

    @Test("a system state in doubt turns its acknowledged sends into dead letters", arguments: [false, true])
    func inDoubt(isSynchronous: Bool) throws {
        var scheduler = writer().scheduler
        scheduler.settings.isSynchronous = isSynchronous
        _ = scheduler.begin(since: nil)
        let shop = Receiver("shop", of: "hub", kind: "Shop")
        try scheduler.send(SavedCall("saved()", []), to: shop, start: nil)
        let commit = scheduler.turnEnds(at: .zero).commit
        scheduler.ended(try #require(commit), isCopied: true, at: .zero)
        let attempts = scheduler.next(at: .zero, wall: 1, isInTurn: false).sends
        try scheduler.send(SavedCall("unsaved()", []), to: shop, start: nil)
        scheduler.publish([1])

        let box = SystemTarget(Child(id: .deadLetters, kind: .deadLetters), of: "hub", for: "payer")
        let letters = scheduler.endInDoubt(keptBy: box)
        #expect(Set(letters.map(\.call.method)) == (isSynchronous ? ["saved()"] : ["saved()", "unsaved()"]))
        #expect(letters.allSatisfy { $0.abandoned == .unknown && $0.sender == "payer" })
        #expect(scheduler.visibleEvents == (isSynchronous ? 0 : 1))
        scheduler.delivered(try #require(attempts.first), .missed("cut off", .unknown), at: .zero, wall: 1)
        let handoffs = scheduler.next(at: .zero, wall: 1, isInTurn: false).sends
        #expect(handoffs.map(\.receiver) == [box.receiver])
        for handoff in handoffs { scheduler.delivered(handoff, .committed, at: .zero, wall: 1) }
        #expect(scheduler.isDone)
    }

    /// Commits, and returns the attempts that begin at this time. The receiver throws at each.
    private func fail(_ scheduler: inout Scheduler, at wall: WallTime) -> [SavedSend] {
        var attempts = [SavedSend]()
        for _ in 1...2 {
            if let commit = scheduler.turnEnds(at: .zero).commit { scheduler.ended(commit, isCopied: true, at: .zero) }
            for send in scheduler.next(at: .zero, wall: wall, isInTurn: false).sends {
                scheduler.delivered(send, .threw("closed"), at: .zero, wall: wall)
                attempts.append(send)
            }
        }
        return attempts
    }

    /// Returns a scheduler with a send that has failed so often, and the successor that has loaded its state.
    private func takeOver(afterFailures count: Int) throws -> (old: Scheduler, new: Scheduler) {
        var (old, new) = (writer(1).scheduler, writer(2).scheduler)
        _ = old.begin(since: nil)
        try old.send(SavedCall("knock()", []), to: Receiver("door", of: "hub", kind: "Door"), start: nil)
        for minute in 1...count { #expect(fail(&old, at: WallTime(minute) * 60 * Self.second).count == 1) }
        new.adopt(old.state, initialTimers: [])
        _ = new.begin(since: nil)
        return (old, new)
    }

    @Test("a successor makes a send's last attempt only when none of the replaced instance can still arrive")
    func lastAttempt() throws {
        var (old, new) = try takeOver(afterFailures: Limits.sendFailures - 1)
        let start = 1_000 * Self.second
        let end = start.later(by: Limits.sendConfirmation + new.settings.callDeadline + Limits.sendMargin)
        #expect(fail(&new, at: start).isEmpty && fail(&new, at: end - 1).isEmpty)
        #expect(fail(&new, at: end).count == 1)
        #expect(new.state.allSends.map(\.abandoned) == [.notExecuted])
        // The instance that has made the send need not wait.
        #expect(fail(&old, at: start).count == 1)
        #expect(old.state.allSends.map(\.abandoned) == [.notExecuted])
    }

    @Test("a send that an operator gives up soon after a takeover may still run", arguments: [true, false])
    func givenUpAfterTakeover(isSoon: Bool) throws {
        var new = try takeOver(afterFailures: 1).new
        let start = 1_000 * Self.second
        if !isSoon { #expect(fail(&new, at: start - 60 * Self.second).count == 1) }
        let isFound = new.giveUp(send: try #require(new.state.allSends.first).id.text)
        #expect(isFound && fail(&new, at: start).count == 1)
        #expect(new.state.allSends.map(\.abandoned) == [isSoon ? .unknown : .notExecuted])
    }

    @Test("an initializer's new period applies, unless a method has replaced or cancelled the timer")
    func periods() throws {
        func timer(_ name: String, _ seconds: Int64) -> SavedTimer {
            SavedTimer(name, SavedCall("tick()", []), at: seconds * Self.second, every: .seconds(seconds))
        }
        let names = ["cancelled", "old", "own", "replaced"]
        var (old, new) = (writer(), writer(2))
        for name in names { try old.scheduler.schedule(timer(name, 60)) }
        _ = old.scheduler.begin(since: nil)
        old.scheduler.cancel(timer: "cancelled")
        try old.scheduler.schedule(timer("replaced", 30))
        old.scheduler.record(.timer(timer("old", 60)))
        let state = try old.snapshot(of: (1, [0]), with: Self.mailbox, at: .zero)

        for name in names { try new.scheduler.schedule(timer(name, 10)) }
        new.adopt(state, try FramedStateContents(state))
        _ = new.scheduler.begin(since: nil)
        #expect(
            names.map { new.scheduler.state.timers[$0]?.period } == [nil, .seconds(60), .seconds(10), .seconds(30)])
        #expect(new.scheduler.due == 10 * Self.second)
        #expect(new.scheduler.next(at: .zero, wall: 0, isInTurn: false).warnings.unchangedTimers == ["old"])
    }

    @Test("an initializer cancels a timer that came with the state, and a rollback brings it back")
    func cancelledByInitializer() throws {
        func timer(_ name: String, _ method: MethodName = "m()") -> SavedTimer {
            SavedTimer(name, SavedCall(method, []), at: Self.second, every: .seconds(1))
        }
        func start(after old: Scheduler?, _ initializer: (inout Scheduler) throws -> Void) rethrows -> Scheduler {
            var scheduler = writer().scheduler
            try initializer(&scheduler)
            if let old { scheduler.adopt(old.state, initialTimers: old.initialTimers) }
            _ = scheduler.begin(since: nil)
            return scheduler
        }
        let first = try start(after: nil) { for name in ["old", "kept"] { try $0.schedule(timer(name)) } }
        let second = try start(after: first) { scheduler in
            for name in ["old", "kept"] { scheduler.cancel(timer: name) }
            for name in ["new", "kept"] { try scheduler.schedule(timer(name, "renamed()")) }
        }
        #expect(second.state.timers.mapValues(\.call.method) == ["new": "renamed()", "kept": "renamed()"])
        #expect(try start(after: second) { try $0.schedule(timer("old")) }.state.timers["old"] != nil)
    }

    @Test(
        "a key with a birth never runs after a stop, although the outbox drainer's clock is ahead", arguments: [0, 2],
        0...2)
    func skewedDrainer(digests: Int, laterKeys: Int) {
        var settings = SchedulerSettings(kind: nil)
        settings.keys = KeyRetention(time: .seconds(10), count: 1, digests: digests)
        let key = Once.key("k", fingerprint: 1, KeyTerms(born: 3 * Self.second))
        var stopped = Scheduler(producer: .zero, settings)
        _ = run(key, answering: 1, in: &stopped)
        for later in 0..<laterKeys { _ = run(.key("\(later)", fingerprint: 1), answering: 2, in: &stopped) }
        if digests > 0, laterKeys == 1 { stopped.revoke(.key("0", fingerprint: 1), at: 1) }
        for wall in stride(from: Self.second, to: 25 * Self.second, by: Int(Self.second)) {
            var (drainer, successor) = (Scheduler(producer: .zero, settings), Scheduler(producer: .zero, settings))
            drainer.inherit(stopped.state.memory(withKeys: true, at: 1), at: wall + 4 * Self.second)
            successor.inherit(drainer.state.memory(withKeys: true, at: wall), at: wall)
            #expect(successor.admit(key, at: wall) != .run, "at \(wall)")
        }
        #expect(stopped.state.memory(withKeys: true, at: 18 * Self.second).isEmpty)
    }

    @Test("receipts outlast any outage, and go a day after a later one shows that the cluster runs")
    func receiptsAfterOutage() {
        let day = 86_400 * Self.second
        func receive(from sender: UInt64, at wall: WallTime, in scheduler: inout Scheduler) -> Bool {
            // Each new instance sweeps.
            var next = writer().scheduler
            next.adopt(scheduler.state, initialTimers: [])
            let once = Once.send(SendID(Stamp(time: sender, incarnation: Incarnation(rawValue: 1)), 1))
            guard next.admit(once, at: wall) == .run else { return false }
            next.finish(once, keeping: StoredReply(bytes: [], isFailure: false), at: wall)
            scheduler = next
            return true
        }
        var (scheduler, drainer, since) = (writer().scheduler, writer().scheduler, day)
        #expect(receive(from: 1, at: day, in: &scheduler))
        drainer.inherit(scheduler.state.memory(withKeys: false, at: day), at: day)
        #expect(receive(from: 2, at: 400 * day, in: &scheduler))
        #expect(!receive(from: 1, at: 401 * day - 1, in: &scheduler))
        #expect([401 * day - 1, 401 * day].map { scheduler.state.memory(withKeys: false, at: $0).count } == [2, 1])
        #expect(receive(from: 3, at: 401 * day, in: &scheduler) && scheduler.state.received.count == 2)

        for (walls, reviews) in [([1, 2, 3], [2, 3, nil]), ([1, 400, 401], [2, 401, nil])] as [([Int64], [Int64?])] {
            since = day
            let found = walls.map { drainer.nextReview(since: &since, sleeps: true, at: $0 * day) }
            #expect(found == reviews.map { $0.map { $0 * day } })
        }
    }

    @Test("a receiver that fills the outbox leaves room for the others")
    func room() throws {
        var scheduler = writer().scheduler
        func send(to child: ChildID) throws {
            try scheduler.send(SavedCall("m()", []), to: Receiver(child, of: "h", kind: "K"), start: nil)
        }
        for _ in 0..<Limits.outboxSends { try send(to: "stuck") }
        #expect(throws: HubError.self) { try send(to: "stuck") }
        try send(to: "live")
    }

    @Test("new fields follow those of format 2, under its tags")
    func trailingFields() throws {
        let id = SendID(Stamp(time: 1, incarnation: Incarnation(rawValue: 2)), 3)
        let plain = SavedSend(id, to: Receiver("c", of: "h", kind: "K"), SavedCall("m()", [0x80]), start: nil)
        var (send, answer) = (plain, SavedAnswer(.gone, to: 1, expires: 2))
        (send.then, send.sender) = (CallBack(SavedCall("n(_:)", [0x81]), answerAt: 1), "s")
        answer.terms = KeyTerms(owner: 4, born: 5)
        let digest = KeyDigest(name: 1, fingerprint: 2, expires: 3, answer.terms)
        let pairs: [(SystemStateChange, SystemStateChange)] = [
            (.send(plain), .send(send)), (.key("k", SavedAnswer(.gone, to: 1, expires: 2)), .key("k", answer)),
            (.keysForgotten(0), .digests([digest], dropped: 6, horizon: 7)),
            (.received(id, at: 1), .received(id, at: 1, answer: StoredReply(bytes: [1], isFailure: true))),
            (
                .sendFailed(plain.receiver, Failures(), abandoned: .unknown),
                .sendFailed(plain.receiver, Failures(), abandoned: .unknown, count: 9)
            ),
        ]
        for (old, new) in pairs {
            let (short, long) = (OutboxHandoff.bytes(of: old), OutboxHandoff.bytes(of: new))
            #expect(short[0] == long[0] && long.dropFirst(2).starts(with: short.dropFirst(2)))
            #expect(try OutboxHandoff.changes(in: short + long) == [old, new])
        }
    }

    @Test("a drainer unpacks the handoffs in a saved outbox, and keeps their sends ahead of later ones")
    func handoffsInOutbox() throws {
        let (receiver, call) = (Receiver("r", of: "h", kind: "k"), SavedCall("m()", []))
        var (stopped, drainer) = (
            Scheduler(producer: .zero, SchedulerSettings(kind: nil)),
            Scheduler(producer: .zero, SchedulerSettings(kind: nil))
        )
        let first = SavedSend(SendID(.zero, 0), to: receiver, call, start: nil)
        try stopped.send(call, to: receiver, start: nil)
        let target = SystemTarget(Child(id: ChildID("s").drainer, kind: .drainer), of: "h", for: "s")
        stopped.send(OutboxHandoff(keys: nil).calls(with: [.send(first)]), to: target)
        var handoff = OutboxHandoff(keys: nil)
        handoff.bytes = (stopped.takePendingMessages(for: target, at: 1)?.1 ?? []).flatMap(OutboxHandoff.bytes(of:))
        try drainer.take(handoff, at: 1)
        #expect(drainer.state.allSends.map(\.id.number) == [0, 1])
    }

    @Test(
        "a process that stops itself leaves a stuck send to its outbox drainer, so that two never wait for each other")
    func stuckStop() throws {
        var scheduler = Scheduler(producer: .zero, SchedulerSettings(kind: nil))
        try scheduler.send(SavedCall("m()", []), to: Receiver("r", of: "h", kind: "k"), start: nil)
        _ = scheduler.postponeStopIfNeeded(
            drainer: SystemTarget(Child(id: ChildID("s").drainer, kind: .drainer), of: "h", for: "s"))
        if let commit = scheduler.turnEnds(at: .zero).commit { scheduler.ended(commit, isCopied: true, at: .zero) }
        // The receiver stops too, so the attempt gets no answer.
        let step = scheduler.next(at: .zero, wall: 1, isInTurn: false)
        let second = Instant.zero.advanced(by: .seconds(1))
        #expect(step.sends.contains { $0.receiver.kind == "k" } && step.wake == second)
        #expect(!step.stops && scheduler.next(at: second, wall: 1, isInTurn: false).stops)
        // The saved state has the send, so the outbox drainer gets it even if its answer comes now.
        scheduler.freeze(
            for: SystemTarget(Child(id: ChildID("s").drainer, kind: .drainer), of: "h", for: "s"), leaving: .none)
        scheduler.delivered(try #require(step.sends.first), .committed, at: second, wall: 1)
        #expect(scheduler.takePendingMessages(at: 1)?.1.count == 1 && scheduler.state.sendCount == 0)
    }

    @Test(
        "a send whose sender stops during its report, or just before, is left to the outbox drainer",
        arguments: [true, false])
    func reportDuringStop(isUnderWay: Bool) throws {
        func stepAfterSave(_ scheduler: inout Scheduler) throws -> Scheduler.Step {
            _ = scheduler.next(at: .zero, wall: 1, isInTurn: false)
            let commit = scheduler.turnEnds(at: .zero).commit
            scheduler.ended(try #require(commit), isCopied: true, at: .zero)
            return scheduler.next(at: .zero, wall: 1, isInTurn: false)
        }
        var (sender, drainer) = (writer(1).scheduler, writer(2).scheduler)
        try sender.send(SavedCall("m()", []), to: Receiver("r", of: "h", kind: "k"), start: nil)
        let send = try #require(try stepAfterSave(&sender).sends.first)
        sender.delivered(send, .refused([], "no"), at: .zero, wall: 1)
        let first = try #require(try stepAfterSave(&sender).abandoned.first)
        let isToldBySender = sender.tryBeginReport(of: first, isHandingOver: !isUnderWay, at: .zero)
        #expect(sender.reportsUnderWay == (isUnderWay ? [send.id] : []))
        sender.freeze(
            for: SystemTarget(Child(id: ChildID("s").drainer, kind: .drainer), of: "h", for: "s"), leaving: .none)
        drainer.inherit(sender.takePendingMessages(at: 1)?.1 ?? [], at: 1)
        var letters = isToldBySender ? sender.reported(first, at: 1) : []
        letters += try stepAfterSave(&drainer).abandoned.flatMap { drainer.reported($0, at: 1) }
        #expect(isToldBySender == isUnderWay)
        #expect(letters.map(\.id) == [send.id])
    }

    @Test("a stop from outside leaves the keys of transactions, however long they are and whoever owns them")
    func keysOfTransactions() {
        var scheduler = writer(1).scheduler
        let long = String(repeating: "k", count: Limits.nameBytes - 1)
        let kept = [("t", 1), ("t", 2), (long, 0)].map { key, owner in
            Once.key(Once.name(ofTransactionKey: key), fingerprint: 1, KeyTerms(owner: owner))
        }
        let plain = Once.key("t", fingerprint: 1)
        for key in kept + [plain] { scheduler.finish(key, keeping: .empty, at: 1) }
        var without = scheduler
        scheduler.freeze(for: nil, leaving: .ofTransactions)
        without.freeze(for: nil, leaving: .none)
        #expect(kept.allSatisfy { scheduler.state.verdict(on: $0, at: 2) == .answer(.whole(.empty)) })
        #expect(scheduler.state.verdict(on: plain, at: 2) == nil)
        #expect(kept.allSatisfy { without.state.verdict(on: $0, at: 2) == nil })
    }

    @Test("dead letters are bounded, and none makes room for another")
    func bounded() {
        var box = DeadLetters()
        let letters = (0..<UInt64(Limits.deadLetters + 1)).map {
            DeadLetters.Letter(SendID(.zero, $0), [0], at: 0, isReported: false)
        }
        box.apply(.added(letters.dropLast()))
        #expect(box.hasRoom(for: [letters[0]]) && !box.hasRoom(for: letters.suffix(2)))
        box.apply(.removed(letters[1].id))
        #expect(box.hasRoom(for: letters.suffix(2)))
    }
}
