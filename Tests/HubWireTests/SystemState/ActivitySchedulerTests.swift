// SPDX-License-Identifier: Apache-2.0

import HubCore
import HubWire
import Testing

@Suite("Activities in a scheduler")
struct ActivitySchedulerTests {
    private static let second: WallTime = 1_000_000_000

    private static func stamp(_ time: UInt64) -> Stamp { Stamp(time: time, incarnation: Incarnation(rawValue: 1)) }

    private func scheduler(attempts: Int = 1, longestPause: Duration = .seconds(1)) throws -> Scheduler {
        var settings = SchedulerSettings(kind: nil)
        settings.activities["Pay"] = ActivityTerms(
            attempts: attempts, backOff: .seconds(1)...longestPause, deadline: .seconds(60))
        var scheduler = Scheduler(producer: Self.stamp(1), settings)
        _ = scheduler.begin(since: nil)
        try scheduler.send(SavedCall("Pay", [0]), to: Receiver("key", of: "h", kind: .activity), start: nil)
        return scheduler
    }

    private func commit(_ scheduler: inout Scheduler) throws {
        let commit = scheduler.turnEnds(at: .zero).commit
        scheduler.ended(try #require(commit), isCopied: true, at: .zero)
    }

    private func next(_ scheduler: inout Scheduler, after seconds: Int64 = 0) -> Scheduler.Step.Activities {
        scheduler.next(at: Instant(nanoseconds: seconds * Self.second), wall: 1 + seconds * Self.second, isInTurn: true)
            .activities
    }

    private func claim(_ scheduler: inout Scheduler, as time: UInt64) {
        #expect(next(&scheduler).asks == ["Pay"])
        let isClaimed = scheduler.claim("Pay", as: Self.stamp(time), at: .zero, wall: 1)
        #expect(isClaimed)
    }

    @Test("an attempt begins only after its commit, and a repeated report that an earlier one did not changes nothing")
    func atMostOnce() throws {
        var scheduler = try scheduler()
        claim(&scheduler, as: 2)
        #expect(next(&scheduler).isEmpty)
        let report = try #require(next(&scheduler, after: 5).unbegun.first).report(.notBegun)
        _ = scheduler.heard(report, in: "h", at: 1)
        #expect(next(&scheduler).isEmpty, "a process that cannot save asks for no place")
        try commit(&scheduler)
        claim(&scheduler, as: 3)
        try commit(&scheduler)
        #expect(next(&scheduler).attempts.map(\.number) == [1])
        _ = scheduler.heard(report, in: "h", at: 1)
        #expect(next(&scheduler).isEmpty && scheduler.state.allSends.first?.failures.count == 1)
        #expect(!scheduler.maySleep(isStored: true, at: 1) && scheduler.due == 0)
    }

    @Test("a process is due when the first of its waiting activities is, and at once if one does not wait")
    func due() throws {
        var scheduler = try scheduler(attempts: 3)
        claim(&scheduler, as: 2)
        try commit(&scheduler)
        let attempt = try #require(next(&scheduler).attempts.first)
        _ = scheduler.heard(attempt.report(.failed("away")), in: "h", at: 1)
        #expect(scheduler.due == 0)
        #expect(next(&scheduler).isEmpty && scheduler.due == 1 + Self.second)
        try scheduler.send(SavedCall("Pay", [0]), to: Receiver("other", of: "h", kind: .activity), start: nil)
        #expect(scheduler.due == 0)
        #expect(next(&scheduler).asks == ["Pay"])
        scheduler.waits(for: "Pay", behind: 1_000, at: 1)
        #expect(scheduler.due == 1 + Self.second)
        scheduler.cancel(activity: "key", in: "h")
        _ = next(&scheduler)
        #expect(try #require(scheduler.due) > 1 + Self.second)
        try scheduler.send(SavedCall("add", [0]), to: Receiver("other", of: "h", kind: "k"), start: nil)
        #expect(scheduler.due == 0)
    }

    @Test("the digest of the work follows sends, and not attempts")
    func digest() throws {
        var scheduler = try scheduler()
        let first = try #require(scheduler.workDigest)
        claim(&scheduler, as: 2)
        try commit(&scheduler)
        #expect(scheduler.workDigest == first)
        try scheduler.send(SavedCall("add", [0]), to: Receiver("other", of: "h", kind: "k"), start: nil)
        #expect(scheduler.workDigest != first && scheduler.workDigest != nil)

        var state = HandedState(bytes: [0], mailbox: MailboxCopy(epoch: .none, version: 1, since: .none))
        state.workDigest = first
        let message = HubMessage.move(.state("c", .none, state))
        #expect(try HubMessage.decode(message.encoded) == message)
    }

    /// Makes the attempts that the scheduler allows. The first three are interrupted, and the others fail.
    private func exhaust(_ scheduler: inout Scheduler) throws -> [ActivityAttempt] {
        var attempts: [ActivityAttempt] = []
        for time in stride(from: Int64(2), to: 20, by: 2) where !next(&scheduler, after: time).asks.isEmpty {
            let wall = time * Self.second
            _ = scheduler.claim("Pay", as: Self.stamp(UInt64(time)), at: Instant(nanoseconds: wall), wall: wall)
            try commit(&scheduler)
            let attempt = try #require(next(&scheduler, after: time).attempts.first)
            attempts.append(attempt)
            let report = attempts.count <= 3 ? attempt.interruption : attempt.report(.failed("away"))
            for _ in 0..<2 { _ = scheduler.heard(report, in: "h", at: wall) }
        }
        return attempts
    }

    @Test("an interrupted attempt is made up for, unless it is the only one", arguments: [(1, 1), (2, 5)])
    func interruptions(allowed: Int, made: Int) throws {
        var scheduler = try scheduler(attempts: allowed)
        scheduler.changes = []
        #expect(try exhaust(&scheduler).map(\.number) == Array(1...made))
        #expect(scheduler.state.allSends.first?.abandoned == .unknown)
        let changes = scheduler.state.asChanges + (scheduler.changes ?? [])
        #expect(try OutboxHandoff.changes(in: changes.flatMap(OutboxHandoff.bytes(of:))) == changes)
    }

    @Test("an interruption is stored as a last flag and a last field")
    func interruptionBytes() throws {
        var scheduler = try scheduler()
        _ = try exhaust(&scheduler)
        var send = try #require(scheduler.state.allSends.first)
        let fields = Array(OutboxHandoff.bytes(of: .send(send)).dropFirst(2))
        send.failures.excused = 0
        #expect(fields == Array(OutboxHandoff.bytes(of: .send(send)).dropFirst(2)) + [128, 1])
    }

    @Test("a late postponement lengthens the pause")
    func postponement() throws {
        var scheduler = try scheduler(attempts: 2)
        claim(&scheduler, as: 2)
        try commit(&scheduler)
        let attempt = try #require(next(&scheduler).attempts.first)
        let report = attempt.report(.postponed("busy", until: 20 * Self.second))
        _ = scheduler.heard(attempt.report(.failed("no answer")), in: "h", at: 1)
        _ = scheduler.heard(report, in: "h", at: 1)
        #expect(next(&scheduler, after: 19).isEmpty)
        #expect(next(&scheduler, after: 20).asks == ["Pay"])
    }

    @Test("a postponed activity is not failing, and an operator can end its pause")
    func endedPause() throws {
        var scheduler = try scheduler(attempts: 3)
        let first = try begin(&scheduler).attempt
        _ = scheduler.heard(first.report(.postponed("busy", until: 200 * Self.second)), in: "h", at: 1)
        #expect(next(&scheduler).isEmpty && !scheduler.state.hasFailures)
        scheduler.endBackOff(ofActivity: "key", in: "h")
        let second = try begin(&scheduler, after: 1).attempt
        _ = scheduler.heard(second.report(.failed("away")), in: "h", at: 1)
        #expect(second.number == 2 && scheduler.state.hasFailures)
    }

    @Test("the fields of attempts, deadlines and retries survive their encoding")
    func encoding() throws {
        var scheduler = try scheduler()
        scheduler.changes = []
        claim(&scheduler, as: 2)
        scheduler.cancel(activity: "key", in: "h")
        var letter = SavedSend(
            SendID(Self.stamp(7), 7), to: Receiver("r", of: "h", kind: "K"), SavedCall("m()", []), start: nil)
        letter.deadline = .seconds(90)
        try scheduler.retry(letter)
        let changes = scheduler.state.asChanges + (scheduler.changes ?? [])
        #expect(try OutboxHandoff.changes(in: changes.flatMap(OutboxHandoff.bytes(of:))) == changes)
        #expect(scheduler.state.allSends.last?.once == .send(SendID(Self.stamp(1), 2), firstID: letter.id))
    }

    private func begin(_ scheduler: inout Scheduler, after seconds: Int64 = 0) throws -> AttemptProgress {
        let now = Instant(nanoseconds: seconds * Self.second)
        _ = next(&scheduler, after: seconds)
        _ = scheduler.claim("Pay", as: Self.stamp(2 + UInt64(seconds)), at: now, wall: now.nanoseconds)
        try commit(&scheduler)
        let attempt = try #require(next(&scheduler, after: seconds).attempts.first)
        return AttemptProgress(attempt, deadline: .seconds(60), silence: .seconds(10), at: now)
    }

    private func save(_ bytes: [UInt8], of progress: inout AttemptProgress, in scheduler: inout Scheduler) throws {
        _ = progress.made(checkpoint: bytes, at: .zero)
        let report = progress.beginSave()
        _ = scheduler.heard(try #require(report), in: "h", at: 1)
    }

    /// Ends attempts until the activity is given up, and returns the seconds of the pause after each. An attempt fails
    /// (`f`), fails after progress (`p`), is lost after progress (`l`), undoes its progress (`u`), or asks to wait (`w`).
    private func pauses(attempts: Int, _ script: String) throws -> [Int64] {
        var scheduler = try scheduler(attempts: attempts, longestPause: .seconds(60))
        var pauses: [Int64] = []
        for (number, step) in script.enumerated() {
            let time = Int64(number) * 200
            _ = next(&scheduler, after: time)
            if scheduler.state.allSends.first?.abandoned != nil { break }
            var progress = try begin(&scheduler, after: time)
            let (attempt, end) = (progress.attempt, (time + 75) * Self.second + 1)
            if "plu".contains(step) { try save(Array("\(number)".utf8), of: &progress, in: &scheduler) }
            if step == "u" { _ = progress.made(checkpoint: attempt.send.call.checkpoint, at: .zero) }
            let send = try #require(scheduler.state.allSends.first)
            let changes: [SystemStateChange] = [.send(send), .sendFailed(send.receiver, send.failures, abandoned: nil)]
            #expect(try OutboxHandoff.changes(in: changes.flatMap(OutboxHandoff.bytes(of:))) == changes)
            if step == "l" { for late: Int64 in [70, 75] { _ = next(&scheduler, after: time + late) } }
            let report = attempt.report(step == "w" ? .postponed("busy", until: end + 9 * Self.second) : .failed("x"))
            for _ in 0..<2 { _ = scheduler.heard(progress.end(with: report), in: "h", at: end) }
            pauses.append((try #require(scheduler.state.allSends.first).failures.retryAt - end) / Self.second)
        }
        return pauses
    }

    @Test("progress and waiting use up no retry, except the only one, and progress resets the pause")
    func excuses() throws {
        #expect(try pauses(attempts: 5, "fffpfff") == [1, 2, 4, 1, 1, 2])
        #expect(try pauses(attempts: 3, "plwfwuuu") == [1, 1, 9, 1, 9, 2, 4])
        #expect(try pauses(attempts: 1, "pp") == [1] && pauses(attempts: 1, "ww") == [9])
    }

    @Test("an activity that always makes progress or asks to wait still ends", arguments: ["p", "w"])
    func ceiling(step: String) throws {
        #expect(try pauses(attempts: 3, String(repeating: step, count: 2_000)).count == Limits.excusedAttempts + 3)
    }

    @Test("a report that cannot wake its process goes to the drainer, and only the process can end it unanswered")
    func notWoken() {
        var reporting = ActivityReporting(hasDrainer: true, at: .zero)
        func heard(_ answer: ActivityReporting.Answer) -> [Bool] {
            let goesOn = reporting.heard(answer, isInTransit: false, at: .zero) != nil
            return [goesOn, reporting.asksDrainer]
        }
        for answer in [ActivityReporting.Answer.notOwed, .missed, .notWoken] {
            #expect(heard(.notWoken) == [true, true])
            #expect(heard(answer) == [true, false])
        }
        #expect(heard(.notOwed) == [true, true])
        #expect(heard(.notOwed) == [false, false])
    }

    @Test("a checkpoint ends no attempt, and that of a replaced attempt is ignored")
    func replacedCheckpoint() throws {
        var scheduler = try scheduler(attempts: 3)
        var first = try begin(&scheduler)
        try save([1], of: &first, in: &scheduler)
        #expect(scheduler.state.allSends.first?.failures.attempt == first.attempt.stamp)
        for seconds: Int64 in [70, 75] { _ = next(&scheduler, after: seconds) }
        var second = try begin(&scheduler, after: 80)
        #expect(second.attempt.send.call.checkpoint == [1])
        try save([2], of: &second, in: &scheduler)
        try save([3], of: &first, in: &scheduler)
        _ = scheduler.heard(first.end(with: first.attempt.interruption), in: "h", at: 1)
        #expect(scheduler.state.allSends.map(\.call.checkpoint) == [[2]])
        #expect(scheduler.state.allSends.map(\.erased.call.checkpoint) == [[]])

        try save(Array(repeating: 4, count: Limits.argumentBytes), of: &second, in: &scheduler)
        let losses = scheduler.takeActivityLosses()
        #expect(losses.map(\.cause) == [.noRoom] && scheduler.state.allSends.map(\.call.checkpoint) == [[2]])
    }

    @Test("one checkpoint is saved at a time, signs of life put off the silence, and nothing follows the end")
    func progress() throws {
        var scheduler = try scheduler()
        var progress = try begin(&scheduler)
        func time(_ seconds: Int64) -> Instant { Instant(nanoseconds: seconds * Self.second) }
        var answers = [progress.made(checkpoint: [1], at: time(1)), progress.made(checkpoint: [2], at: time(2))]
        let saved = progress.beginSave()?.checkpoint?.bytes
        answers += [progress.saveEnded(isMissed: true), progress.saveEnded(isMissed: false)]
        answers += [progress.made(checkpoint: [2], at: time(3)), progress.gaveOutput(at: time(9))]
        #expect(saved == [2] && answers == [true, false, true, false, false, true])
        #expect(progress.nextCheck == time(19) && progress.timeout(at: time(18)) == nil)
        let timeout = try #require(progress.timeout(at: time(19)))
        _ = progress.gaveOutput(at: time(55))
        #expect(timeout.end.failure?.hasPrefix("no output") == true && progress.nextCheck == time(60))

        let last = progress.end(with: timeout)
        answers = [progress.gaveOutput(at: time(56)), progress.made(checkpoint: [3], at: time(56))]
        #expect(last.checkpoint?.bytes == [2] && answers == [false, false] && progress.nextCheck == nil)
    }

    @Test("a checkpoint is stored as the last header of the call's values, which earlier releases keep")
    func checkpointBytes() throws {
        let values: [UInt8] = [2, 61, 97, 1, 98]
        var call = SavedCall("Pay", [0], values: values)
        var earlier = call
        call.checkpoint = [0xFF, 0]
        earlier.values += [12] + Array("@ checkpoint".utf8) + [2, 0xFF, 0]
        func changes(with call: SavedCall) -> [SystemStateChange] {
            let receiver = Receiver("key", of: "h", kind: .activity)
            var send = SavedSend(SendID(Self.stamp(1), 1), to: receiver, call, start: nil)
            send.failures.isPostponed = true
            return [
                .send(send), .timer(SavedTimer("t", call, at: 1)), .sendFailed(receiver, send.failures, abandoned: nil),
            ]
        }
        let bytes = changes(with: call).flatMap(OutboxHandoff.bytes(of:))
        #expect(bytes == changes(with: earlier).flatMap(OutboxHandoff.bytes(of:)))
        #expect(try OutboxHandoff.changes(in: bytes) == changes(with: call))
    }

    @Test("a queue serves processes in turn, and asking again keeps a position")
    func queue() {
        var queue = ActivityQueue<String>(permits: 1)
        #expect(["a", "b", "c", "b"].map { queue.ask($0) } == [0, 1, 2, 1])
        var served: [String] = []
        for _ in 0..<4 {
            guard let waiter = queue.offer(), queue.offer() == nil else { break }
            served.append(waiter)
            queue.found(waiter)
            if waiter == "a" { _ = queue.ask(waiter) }
            queue.free()
        }
        #expect(served == ["a", "b", "c", "a"])
    }
}
