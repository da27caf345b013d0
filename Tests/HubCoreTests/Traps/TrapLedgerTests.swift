// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

@Suite("TrapLedger")
struct TrapLedgerTests {
    private func trap(
        _ child: ChildID, at second: UInt64, in code: TrapSite.Code = .serving, release: UInt64 = 1
    ) -> Trap {
        let stamp = Stamp(time: (second * 1_000) << 16, incarnation: Incarnation(rawValue: 1))
        return Trap(of: child, "k", in: TrapSite(code, "m()"), on: ("a", Release(release)), at: stamp)
    }

    private func ledger(_ traps: [Trap]) -> TrapLedger {
        var ledger = TrapLedger()
        _ = ledger.merge(traps)
        return ledger
    }

    private func penalty(_ child: ChildID, _ ledger: TrapLedger, release: UInt64 = 1, isRecent: Bool = false)
        -> Penalty?
    {
        ledger.penalties(on: Release(release)) { _ in isRecent }.penalty(of: child, "k")
    }

    @Test("one trap holds a process for its back-off, and two until it is forgiven, on their release only")
    func child() {
        var ledger = ledger([trap("x", at: 1)])
        #expect(penalty("x", ledger, isRecent: true)?.cause == .backoff && penalty("x", ledger) == nil)
        _ = ledger.merge([trap("x", at: 5_000)])
        #expect(penalty("x", ledger)?.cause == .child)
        #expect(penalty("y", ledger) == nil && penalty("x", ledger, release: 2) == nil)
        ledger.forgive("x")
        _ = ledger.merge([trap("x", at: 1), trap("x", at: 6_000)])
        #expect(penalty("x", ledger) == nil, "an old report does not undo the pardon")
    }

    @Test("three processes of a kind that trap within ten minutes quarantine the kind")
    func kind() {
        #expect(penalty("w", ledger([trap("x", at: 1), trap("y", at: 2), trap("z", at: 700)])) == nil)
        #expect(penalty("w", ledger([trap("x", at: 1), trap("y", at: 2), trap("y", at: 3)])) == nil)
        #expect(penalty("w", ledger([trap("x", at: 1), trap("y", at: 2), trap("z", at: 3, release: 2)])) == nil)
        var ledger = ledger([trap("x", at: 1), trap("y", at: 2)])
        ledger.forgive(kind: "k")
        ledger.forgive("x")
        _ = ledger.merge([trap("z", at: 3)])
        #expect(penalty("w", ledger)?.cause == .kind)
        ledger.forgive(kind: "k")
        #expect(penalty("w", ledger) == nil)
    }

    @Test("the pause of a kind doubles up to an hour, and begins anew once the kind has run for ten minutes")
    func pauses() throws {
        var (ledger, second, pauses) = (TrapLedger(), UInt64(0), [Int64]())
        for round in 0..<11 {
            // Six nodes trap at once, which is still one quarantine.
            _ = ledger.merge((1...6).map { trap("x-\(round)-\($0)", at: second + $0) })
            let begun = try #require(penalty("w", ledger))
            pauses.append(try #require(begun.pause).components.seconds)
            ledger.forgiveKind(until: begun.last)
            second += UInt64(pauses[round]) + (round == 9 ? 700 : 10)
        }
        #expect(pauses == [15, 30, 60, 120, 240, 480, 960, 1_920, 3_600, 3_600, 15])
    }

    @Test("a trap keeps its rule if a node of 1.6 passes it on without")
    func rule() {
        let bare = [trap("x", at: 1), trap("y", at: 2), trap("z", at: 3)]
        var ruled = bare
        for index in ruled.indices { ruled[index].rule = TrapRule(threshold: 4) }
        #expect(ledger(bare + ruled) == ledger(ruled + bare) && penalty("w", ledger(bare + ruled)) == nil)
    }

    @Test("a hold bars the code that trapped, and a quarantine bars serving too")
    func code() throws {
        let once = try #require(penalty("x", ledger([trap("x", at: 1, in: .starting)]), isRecent: true))
        #expect(once.barsInstances && !once.barsServing && !once.bars(.saving))
        let twice = try #require(penalty("x", ledger([trap("x", at: 1, in: .ending), trap("x", at: 2, in: .ending)])))
        #expect(!twice.barsInstances && twice.barsServing && twice.bars(.ending))
    }

    @Test("reports merge in any order, and the oldest traps are dropped")
    func merging() {
        var traps = (1...UInt64(Limits.traps + 10)).map { trap("x-\($0)", at: $0) }
        traps.append(traps[100])
        traps[100].isForgiven = true
        let (one, other) = (ledger(traps), traps.reversed().reduce(into: TrapLedger()) { _ = $0.merge([$1]) })
        #expect(one == other && one.traps.count == Limits.traps && one.traps.first?.child == "x-11")
        #expect(one.traps.count(where: \.isForgiven) == 1)
    }
}

@Suite("StallWatch")
struct StallWatchTests {
    @Test("a node closes once when the pool stands still, gives up only if it is set to, and reopens")
    func stall() {
        var (lenient, strict) = (StallWatch(limit: nil), StallWatch(limit: .seconds(6)))
        let polls = [false, true] + Array(repeating: false, count: 6) + [true]
        #expect(
            polls.map { lenient.polled(hasRun: $0) } == [
                .none, .none, .none, .none, .none, .close, .none, .none, .reopen,
            ])
        #expect(polls.dropLast().map { strict.polled(hasRun: $0) }.suffix(3) == [.close, .none, .giveUp])
    }
}
