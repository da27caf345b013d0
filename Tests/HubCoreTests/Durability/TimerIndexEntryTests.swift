// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

@Suite("The index entries that wake sleepers")
struct TimerIndexEntryTests {
    private func copy(_ number: UInt64, due: WallTime?) -> FoundCopy {
        var state = HandedState(bytes: [1], mailbox: MailboxCopy(epoch: .none, version: number, since: .none))
        state.due = due
        return FoundCopy(state: state, number: number, child: Child(id: "a", kind: "any"))
    }

    @Test("waiting for the store does not put off the next sweep, and a wake hurries it")
    func sweepPause() {
        var (index, pass) = (TimerIndex(), TimerIndex.Pass())
        pass.entries = 20
        #expect(index.didSweep(0...1, pass, took: .seconds(8)) == .seconds(5))
        pass.hasWoken = true
        #expect(index.didSweep(0...1, pass, took: .seconds(8)) == .seconds(1))
        pass.entries = 100_000
        #expect(index.didSweep(0...1, pass, took: .seconds(2)) == .seconds(20))
    }

    @Test("a shared store keeps an index entry until it has the state that outdates it", arguments: [false, true])
    func outdated(isShared: Bool) {
        let stored = copy(1, due: 5)
        let verdicts = [stored, copy(2, due: 7), copy(2, due: 20), copy(2, due: nil), nil].map {
            TimerIndexEntry.verdict(on: stored, newest: $0, isShared: isShared, at: 10)
        }
        let removal = TimerIndexEntry.Verdict.remove(version: stored.version)
        let outdated = isShared ? .keep : removal
        #expect(verdicts == [.wake, .wake, outdated, outdated, outdated])
    }

    @Test("an index entry whose own state was never written still wakes the stored one, and stays for it")
    func overwritten() {
        let entry = TimerIndexEntry("a", time: 1, version: copy(2, due: 5).version)
        let later = WallTime(0).later(by: Limits.strayTimerEntryTime * 2)
        #expect(entry.verdict(on: copy(1, due: 5), at: 10) == .wake)
        #expect(entry.verdict(on: copy(1, due: later + 1), at: later) == .keep)
        #expect(entry.verdict(on: copy(1, due: nil), at: 10) == .keep)
        #expect(entry.verdict(on: copy(1, due: nil), at: later) == .remove(version: entry.version))
    }

    @Test("the index entry of a near timer is left to the sweeps, and is never later than its timer")
    func near() {
        let wall = WallTime(0).later(by: .seconds(125))
        let times = [0, 125_200, 127_000, 127_001].map {
            TimerIndexEntry("a", time: $0, version: []).forSweeps(at: wall).time
        }
        #expect(times == [0, 120_000, 120_000, 127_001])
    }

    @Test("sweeps of a cluttered index visit an entry that is written for a time long past")
    func past() {
        var index = TimerIndex()
        var pass = TimerIndex.Pass()
        pass.tombstones = Limits.sweptTombstones + 1
        let wall = WallTime(0).later(by: .seconds(900))
        _ = index.didSweep(index.sweep(at: wall), pass, took: .zero)
        let times = index.sweep(at: wall)
        #expect(!times.contains(1) && TimerIndex.immediate(besides: times) == 0...0)
        for due in stride(from: UInt64(1), through: 900_000, by: 7_001) {
            let time = TimerIndexEntry("a", time: due, version: []).keptInSight(at: 900_000).time
            #expect(time == 0 || (time == due && times.contains(time)))
        }
    }

    @Test("each time has one reader, and many nodes sweep in turn", arguments: [1, 3, 24])
    func shares(count: Int) {
        let members = (0..<count).map { Member(name: NodeName("n\($0)"), incarnation: Incarnation(rawValue: 1)) }
        let shares = members.map { TimerShare(of: $0.name, among: members) }
        for time in stride(from: UInt64(0), to: 5_000, by: 37) {
            let entry = TimerIndexEntry("a", time: time, version: [])
            #expect(shares.count { $0.has(entry, at: 0) } == 1 && shares.count { $0.part(of: time...time) != nil } == 1)
            #expect(shares.allSatisfy { $0.has(entry, at: WallTime(0).later(by: .seconds(9))) })
        }
        let pauses = members.map { member in
            var index = TimerIndex()
            index.see(members, sharingOn: member.name)
            return index.didSweep(0...1_000, TimerIndex.Pass(), took: .zero)
        }
        #expect(Set(pauses).count == (count == 24 ? 24 : 1) && pauses.min() ?? .zero <= .milliseconds(6_500))
    }

    @Test("a missing index entry is written so that no tombstone refuses it")
    func repair() {
        let entry = TimerIndexEntry("a", time: 1, version: [1])
        #expect(TimerEntrySearch.repair(entry, found: nil) == entry)
        #expect(TimerEntrySearch.repair(entry, found: StoredState(child: "", version: [2], value: []))?.version == [2])
        #expect(TimerEntrySearch.repair(entry, found: StoredState(child: "", version: [2], value: [1])) == nil)
    }

    @Test("a search resumes, and is the last if it began after an earlier release was last seen")
    func search() {
        func step(_ stored: TimerEntrySearch?, seen: Int?, at now: Int) -> TimerEntrySearch.Step {
            TimerEntrySearch.step(after: stored, earlierReleaseSeen: seen.map(time), at: time(now))
        }
        func time(_ seconds: Int) -> WallTime { WallTime(0).later(by: .seconds(seconds)) }
        let half = TimerEntrySearch(began: time(100)).advanced(to: "x")
        let whole = half.advanced(to: nil)
        let week = 7 * 86_400
        #expect(step(nil, seen: nil, at: 100) == .read(TimerEntrySearch(began: time(100))))
        #expect(step(half, seen: 200, at: 9 * week) == .read(half) && half.last == "x")
        #expect([nil, 99].map { step(whole, seen: $0, at: 9 * week) } == [.end, .end])
        #expect([step(whole, seen: 200, at: 259), step(whole, seen: week, at: week)] == [.wait, .wait])
        #expect(step(whole, seen: 200, at: 260) == .read(TimerEntrySearch(began: time(260))))
        #expect(step(whole, seen: week + 100, at: week + 100) == .read(TimerEntrySearch(began: time(week + 100))))
    }
}
