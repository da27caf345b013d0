// SPDX-License-Identifier: Apache-2.0

import TestSupport
import Testing

@testable import HubCore

extension Epoch {
    fileprivate static let running = Epoch(Stamp(time: 1, incarnation: Incarnation(rawValue: 1)))
}

/// A rule that the model leaves out.
enum LeadRule: CaseIterable {
    case refusesOnArrival, evictsQueued, reserves
}

/// Runs transactions through real mailboxes, with seeded delays. Nothing times out, so a deadlock lasts.
private final class Chains {
    private typealias Reply = (HubError?) -> Void

    private struct Sent {
        let step: TransactionStep
        let included: [TransactionStep.Part]
        let reply: Reply
    }

    private static let caller = Incarnation(rawValue: 1)
    private static let end = Instant.zero.advanced(by: .seconds(3_600))
    private let missing: LeadRule?
    private var random: SeededGenerator
    private var events: [(time: Instant, work: () -> Void)] = []
    private var mailboxes: [ChildID: Mailbox] = [:]
    private var leading: Set<ChildID> = []
    private var held = HeldEntities()
    private var sent: [TurnID: Sent] = [:]
    private var sequence: UInt64 = 0
    private(set) var now = Instant.zero
    private(set) var open = 0

    init(seed: UInt64, without missing: LeadRule? = nil) {
        random = SeededGenerator(seed: seed)
        self.missing = missing
    }

    /// Runs until nothing is left to do, or the time is up. Returns whether there is a deadlock.
    func run(for time: Duration) -> Bool {
        while let index = events.indices.min(by: { events[$0].time < events[$1].time }) {
            let event = events.remove(at: index)
            if event.time > Instant.zero.advanced(by: time) { break }
            now = event.time
            event.work()
        }
        defer {
            events = []
            sent = [:]
        }
        return events.isEmpty && open > 0
    }

    func begin(lead: ChildID? = nil, _ others: [ChildID], then done: @escaping () -> Void = {}) {
        func parts(_ ids: [ChildID]) -> [TransactionStep.Part] {
            ids.map { .init($0, kind: "k", start: nil, calls: []) }
        }
        var step = TransactionStep(parts(lead.map { [$0] } ?? others))
        step.isLed = lead != nil
        sequence += 1
        step.born = WallTime(sequence)
        open += 1
        let attempts = TransactionAttempts(step, hasKey: false, deadline: Self.end, seed: random.next())
        attempt(attempts, including: lead == nil ? [] : parts(others), then: done)
    }

    /// A caller that begins one transaction after another.
    func keepBusy(lead: ChildID, _ others: [ChildID], counting count: @escaping () -> Void) {
        begin(lead: lead, others) {
            count()
            self.keepBusy(lead: lead, others, counting: count)
        }
    }

    func after(_ time: Duration, _ work: @escaping () -> Void) { events.append((now.advanced(by: time), work)) }

    private func soon(_ work: @escaping () -> Void) { after(.microseconds(100 + random.next() % 3_000), work) }

    private func attempt(
        _ attempts: TransactionAttempts, including parts: [TransactionStep.Part], then done: @escaping () -> Void
    ) {
        send(attempts.step(at: now), including: parts) { [self] error in
            guard let error else {
                open -= 1
                return done()
            }
            var attempts = attempts
            guard let pause = try? attempts.pause(after: error, at: now) else { return }
            after(pause) { self.attempt(attempts, including: parts, then: done) }
        }
    }

    private func send(_ step: TransactionStep, including parts: [TransactionStep.Part] = [], reply: @escaping Reply) {
        sequence += 1
        let turn = TurnID(incarnation: Self.caller, sequence: sequence)
        let request = RequestID(caller: Self.caller, sequence: sequence)
        let child = step.parts[0].child
        sent[turn] = Sent(step: step, included: parts) { error in self.soon { reply(error) } }
        soon { [self] in
            let admission = mailboxes[child, default: Mailbox(epoch: .running)]
                .arrive(turn, from: .wire(request, .first(expected: .running)), chain: [], deadline: Self.end, at: now)
            if admission == .run { return takePart(turn) }
            guard !step.rows.isEmpty, missing != (leading.contains(child) ? .refusesOnArrival : .evictsQueued) else {
                return
            }
            refuse(mailboxes[child]?.noteRows(of: request))
        }
    }

    private func refuse(_ turns: [TurnID]?) {
        var forgotten = HeldEntities()
        for call in (turns ?? []).compactMap({ sent.removeValue(forKey: $0) }) {
            call.reply(missing == .reserves ? forgotten.refuse(call.step, at: now) : held.refuse(call.step, at: now))
        }
    }

    private func takePart(_ turn: TurnID) {
        guard let call = sent.removeValue(forKey: turn) else { return }
        let child = call.step.parts[0].child
        let priority = CallPriority(.begun, since: now, until: Self.end)
        var participant = Participant(call.step, priority, timeout: .seconds(3_600), at: now)
        let end: Reply = { [self] error in
            participant.heard(fromStore: error?.outcome ?? .executed)
            held.end(participant, failing: error?.code, at: now)
            leading.remove(child)
            call.reply(error)
            for next in mailboxes[child]?.finish(turn)?.starts ?? [] { takePart(next.id) }
        }
        do throws(HubError) {
            try held.begin(&participant, commitWait: .zero)
            if call.step.isForLead {
                leading.insert(child)
                refuse(mailboxes[child]?.lead(in: turn))
                try participant.include(call.included)
            }
            switch try participant.pass(on: TransactionRow(child, version: [], value: []), at: now) {
            case .call(let next, _): send(next, reply: end)
            case .commit: soon { end(nil) }
            }
        } catch {
            end(error)
        }
    }
}

@Suite("Transactions with a lead", .computing)
struct LeadTests {
    private func deadlocks(seed: UInt64, without rule: LeadRule?) -> Bool {
        let chains = Chains(seed: seed, without: rule)
        var random = SeededGenerator(seed: ~seed)
        for _ in 0..<6 {
            let ids = (["a", "b", "c", "d"] as [ChildID]).shuffled(using: &random).prefix(2 + Int(random.next() % 2))
            if random.next() % 2 == 0 {
                chains.begin(lead: ids[0], Array(ids.dropFirst()))
            } else {
                chains.begin(Array(ids))
            }
        }
        return chains.run(for: .seconds(5)) || chains.open > 0
    }

    @Test("leads and ordinary transactions on the same entities all commit")
    func noDeadlock() { #expect((1...100).filter { deadlocks(seed: $0, without: nil) } == []) }

    @Test("without either rule they deadlock", arguments: [LeadRule.refusesOnArrival, .evictsQueued])
    func deadlock(rule: LeadRule) { #expect((1...100).contains { deadlocks(seed: $0, without: rule) }) }

    @Test(
        "an ordinary transaction gets past five busy leads only by reserving them", arguments: [nil, LeadRule.reserves])
    func busyLeads(without rule: LeadRule?) {
        for seed in 1...2 as ClosedRange<UInt64> {
            let chains = Chains(seed: seed, without: rule)
            let leads: [ChildID] = ["b", "c", "d", "e", "f"]
            var isDone = false
            var ledLater = 0
            for lead in leads + leads + leads { chains.keepBusy(lead: lead, []) { if isDone { ledLater += 1 } } }
            chains.after(.milliseconds(50)) { chains.begin(["a"] + leads) { isDone = true } }
            #expect(!chains.run(for: .seconds(1)))
            #expect(isDone == (rule == nil) && (ledLater > 100) == isDone, "seed \(seed)")
        }
    }

    @Test("two busy leads that include each other both get their share", arguments: 1...3 as ClosedRange<UInt64>)
    func mutual(seed: UInt64) {
        let chains = Chains(seed: seed)
        var counts = [0, 0]
        for _ in 0..<4 {
            chains.keepBusy(lead: "a", ["b"]) { counts[0] += 1 }
            chains.keepBusy(lead: "b", ["a"]) { counts[1] += 1 }
        }
        #expect(!chains.run(for: .seconds(3)))
        #expect(counts.allSatisfy { $0 > 30 }, "\(counts)")
    }

    @Test("a lead refuses a queued step with its resends, but a step that has run gets its reply")
    func resent() {
        let caller = Incarnation(rawValue: 1)
        let turns = (0..<6).map { TurnID(incarnation: caller, sequence: $0) }
        let requests = (0..<3).map { RequestID(caller: caller, sequence: $0) }
        var mailbox = Mailbox(epoch: .running)
        func arrive(_ turn: Int, _ request: Int) -> Admission {
            let source = CallSource.wire(requests[request], .again(first: .running, expected: .running))
            return mailbox.arrive(turns[turn], from: source, chain: [], deadline: .distantFuture, at: .zero)
        }
        #expect(arrive(0, 0) == .run)
        _ = mailbox.finish(turns[0], reply: .empty)
        #expect([arrive(1, 1), arrive(2, 2), arrive(3, 2)] == [.run, .waiting, .joined])
        #expect(mailbox.noteRows(of: requests[2]) == [])
        #expect(mailbox.lead(in: turns[1]) == [turns[2], turns[3]])
        #expect(arrive(4, 0) == .answer(.empty))
    }
}
