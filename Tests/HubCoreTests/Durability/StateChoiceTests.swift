// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import HubCore

@Suite("StateChoice")
struct StateChoiceTests {
    private static let era = epoch(1).stamp
    private static let main = Lineage(Lineage.ID(era, number: 0, copies: 2), era: era)

    private static func epoch(_ time: UInt64) -> Epoch {
        Epoch(Stamp(time: time, incarnation: Incarnation(rawValue: 1)))
    }

    private func state(_ time: UInt64, turns: UInt64, in lineage: Lineage? = main) -> FoundCopy {
        let epoch = Self.epoch(time)
        var state = HandedState(bytes: [UInt8(turns)], mailbox: MailboxCopy(epoch: epoch, version: turns, since: epoch))
        state.lineage = lineage
        return FoundCopy(state: state, number: turns)
    }

    /// The lineage of an instance that starts under an epoch from these states, and has changed since unless told.
    private func lineage(
        _ time: UInt64, from states: [FoundCopy], silent: Int, copies: Int = 2, era: Stamp = era, isChanged: Bool = true
    ) -> Lineage {
        let id = Lineage.ID(Self.epoch(time).stamp, number: 0, copies: copies)
        var lineage = StateChoice(among: states).lineage(id, under: Self.epoch(time), era: era, silent: silent)
        if isChanged { lineage.unchangedSince = nil }
        return lineage
    }

    @Test("within a line the later epoch wins, whatever its turns")
    func sameLine() {
        let choice = StateChoice(among: [state(2, turns: 9), state(3, turns: 5), state(3, turns: 4)])
        #expect(choice.winner == state(3, turns: 5))
        #expect(choice.losers.isEmpty)
    }

    @Test(
        "the copy of a silent replica store stays an ancestor through many unclean failovers, and is forgotten once it is replaced"
    )
    func oldCopy() {
        let old = state(2, turns: 1)
        var last = old
        for time: UInt64 in 3...60 { last = state(time, turns: time, in: lineage(time, from: [last], silent: 2)) }
        #expect(StateChoice(among: [old, last]).losers.isEmpty)
        #expect(lineage(61, from: [last], silent: 0).earlier.count == Limits.earlierLineages)
    }

    @Test(
        "a state that could not be saved neither wins against a shared store nor forks from it",
        arguments: [2, 9] as [UInt64])
    func unsaved(time: UInt64) {
        var branch = Lineage(
            Lineage.ID(Self.epoch(time).stamp, number: 1, copies: 1), era: .zero, earlier: [state(2, turns: 2).point])
        branch.confirmed = state(2, turns: 1).point
        let own = state(time, turns: 10, in: branch)
        let choice = StateChoice(among: [state(3, turns: 3)], own: own, answersFromStore: true)
        #expect(choice.winner == state(3, turns: 3) && choice.losers.isEmpty)
        #expect(StateChoice(among: [state(2, turns: 1)], own: own, answersFromStore: true).winner == own)
    }

    @Test("only an instance that the other history never went on from is apart")
    func apart() {
        let failover = lineage(3, from: [state(2, turns: 5)], silent: 2)
        #expect(failover.apart(from: Self.main) == Self.epoch(3).stamp)
        #expect(Self.main.apart(from: failover) == nil)
    }

    @Test("a complete fence continues the line, and so dominates a write that was never acknowledged")
    func complete() {
        let next = state(3, turns: 6, in: lineage(3, from: [state(2, turns: 5)], silent: 1))
        #expect(next.state.lineage?.id == Self.main.id)
        #expect(next.dominates(state(2, turns: 9)))
    }

    @Test(
        "an unclean failover does not dominate what it missed, and the state with more turns goes on",
        arguments: [6, 20] as [UInt64])
    func failover(turns: UInt64) {
        let unclean = state(3, turns: turns, in: lineage(3, from: [state(2, turns: 5)], silent: 2))
        let missed = state(2, turns: 9)
        #expect(unclean.dominates(state(2, turns: 5)))
        let choice = StateChoice(among: [unclean, missed, state(2, turns: 5)])
        #expect(choice.winner == (turns > 9 ? unclean : missed))
        #expect(choice.losers == [turns > 9 ? missed : unclean])

        let resolved = state(4, turns: 21, in: lineage(4, from: [unclean, missed], silent: 0))
        #expect(resolved.dominates(unclean) && resolved.dominates(missed))
        #expect(!state(5, turns: 10).dominates(resolved), "a host that missed the resolution must not undo it")
    }

    @Test("turns that no replica confirmed do not win a fork", arguments: [4, 5, 6] as [UInt64])
    func unconfirmed(confirmed: UInt64) {
        var lineage = Self.main
        lineage.confirmed = state(2, turns: confirmed).point
        let cutOff = state(2, turns: 90, in: lineage)
        let next = state(
            3, turns: 6, in: self.lineage(3, from: [state(2, turns: 5)], silent: 0, era: Self.epoch(2).stamp))
        let choice = StateChoice(among: [cutOff, next])
        #expect(choice.winner == (confirmed <= 5 ? next : cutOff))
        #expect(choice.losers.count == 1)

        let stranger = state(9, turns: 1, in: self.lineage(9, from: [], silent: 0, copies: 1, era: Self.epoch(8).stamp))
        #expect(StateChoice(among: [cutOff, stranger]).winner == cutOff)
    }

    @Test("a process that saves once in each activation does not lose a fork to an unclean failover from an old copy")
    func manyWakes() {
        var last = state(2, turns: 5)
        for wake in 3...20 as ClosedRange<UInt64> {
            last = state(wake, turns: last.turns + 1, in: lineage(wake, from: [last], silent: 0))
        }
        let unclean = state(30, turns: 6, in: lineage(30, from: [state(2, turns: 5)], silent: 2))
        #expect(StateChoice(among: [unclean, last]).winner == last)
    }

    @Test("an unclean failover that changed nothing is no fork")
    func unchanged() {
        let unclean = state(3, turns: 5, in: lineage(3, from: [state(2, turns: 5)], silent: 2, isChanged: false))
        let choice = StateChoice(among: [unclean, state(2, turns: 9)])
        #expect(choice.winner == state(2, turns: 9))
        #expect(choice.losers.isEmpty)
    }

    @Test("a node that met nobody forks, also from states of a release without lines", arguments: [main, nil])
    func otherRoster(stored: Lineage?) {
        let fresh = state(9, turns: 1, in: lineage(9, from: [], silent: 0, copies: 1, era: Self.epoch(8).stamp))
        let choice = StateChoice(among: [fresh, state(2, turns: 50, in: stored)])
        #expect(choice.winner?.turns == 50)
        #expect(choice.losers == [fresh])
    }

    @Test("after members were given up, even a complete fence begins a new line")
    func newEra() {
        let next = lineage(5, from: [state(2, turns: 5)], silent: 0, era: Self.epoch(4).stamp)
        #expect(!state(5, turns: 6, in: next).dominates(state(2, turns: 9)))
    }

    @Test("a tombstone dominates every earlier line, and so does the first state after it")
    func tombstone() {
        let forked = state(3, turns: 50, in: lineage(3, from: [], silent: 2))
        let stop = FoundCopy.erased(at: Self.epoch(4).stamp)
        #expect(StateChoice(among: [forked, stop]).winner == nil)
        #expect(state(5, turns: 1, in: lineage(5, from: [stop], silent: 0)).dominates(forked))
    }

    @Test("an erased state does not return if the id was started again, and has not changed since")
    func erasedAndStartedAgain() {
        let (erased, stop) = (state(3, turns: 2), FoundCopy.erased(at: Self.epoch(4).stamp))
        let unchanged = state(5, turns: 0, in: lineage(5, from: [stop], silent: 0, isChanged: false))
        let choice = StateChoice(among: [unchanged], own: erased)
        #expect(choice.winner == unchanged && choice.losers.isEmpty)
    }

    @Test("states of a release without lines are ordered by epoch")
    func earlierRelease() {
        let choice = StateChoice(among: [state(2, turns: 5), state(3, turns: 7, in: nil), state(1, turns: 3, in: nil)])
        #expect(choice.winner?.turns == 7)
        #expect(choice.losers.isEmpty)
    }

    @Test("a state without a line does not replace one with a line and more turns")
    func earlierReleaseLoses() {
        let choice = StateChoice(among: [state(2, turns: 99), state(3, turns: 3, in: nil)])
        #expect(choice.winner?.turns == 99)
        #expect(choice.losers.count == 1)
    }

    @Test("a state that an operator chose wins, and the current one loses")
    func chosen() {
        let choice = StateChoice(among: [state(3, turns: 9)], chosen: state(2, turns: 1))
        #expect(choice.winner == state(2, turns: 1))
        #expect(choice.losers == [state(3, turns: 9)])
    }

    @Test("a promise is rounded up when it is forgotten, and a restarted directory cannot vouch for an old epoch")
    func promises() {
        var promises = Promises()
        #expect(promises.promise(Self.epoch(5), of: "a", isRepeated: false) == .promised)
        #expect(promises.promise(Self.epoch(4), of: "a", isRepeated: true) == .refused(Self.epoch(5)))
        promises.forget("a")
        #expect(promises.promise(Self.epoch(4), of: "a", isRepeated: false) == .refused(Self.epoch(5)))
        for _ in 0..<2 { #expect(promises.promise(Self.epoch(3), of: "b", isRepeated: true) == .unsure) }
        #expect(promises.promise(Self.epoch(4), of: "b", isRepeated: false) == .refused(Self.epoch(5)))
        #expect(promises.promise(Self.epoch(6), of: "b", isRepeated: false) == .promised)
    }

    @Test("an instance that begins many lines still dominates the lines of earlier instances")
    func manyLines() {
        func point(_ time: UInt64, _ number: UInt32) -> Lineage.Point {
            let stamp = Stamp(time: time, incarnation: Incarnation(rawValue: 1))
            return Lineage.Point(Lineage.ID(stamp, number: number, copies: 2), Epoch(stamp), turns: .max)
        }
        var lineage = Lineage(point(2, 100).lineage, era: .zero)
        lineage.name(point(1, 0))
        for number in 0..<100 as Range<UInt32> { lineage.name(point(2, number)) }
        #expect(lineage.earlier == (92..<100).reversed().map { point(2, $0) } + [point(1, 0)])
    }
}
