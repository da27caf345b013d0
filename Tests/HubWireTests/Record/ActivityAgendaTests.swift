// SPDX-License-Identifier: Apache-2.0

import HubCore
import HubWire
import Testing

@Suite("Activities in an agenda")
struct ActivityAgendaTests {
    private static let second: WallTime = 1_000_000_000

    private static func stamp(_ time: UInt64) -> Stamp { Stamp(time: time, incarnation: Incarnation(rawValue: 1)) }

    private func agenda() throws -> Agenda {
        var settings = AgendaSettings()
        settings.activities["Pay"] = ActivityTerms(
            attempts: 1, backOff: .seconds(1) ... .seconds(1), deadline: .seconds(60))
        var agenda = Agenda(origin: Self.stamp(1), settings)
        _ = agenda.begin(since: nil)
        try agenda.send(KeptCall("Pay", [0]), to: Receiver("key", of: "h", kind: .activity), start: nil)
        return agenda
    }

    private func commit(_ agenda: inout Agenda) throws {
        let commit = agenda.turnEnds(at: .zero).commit
        agenda.ended(try #require(commit), isCopied: true, at: .zero)
    }

    private func next(_ agenda: inout Agenda, after seconds: Int64 = 0) -> Agenda.Step.Activities {
        agenda.next(at: Instant(nanoseconds: seconds * Self.second), wall: 1 + seconds * Self.second, isInTurn: true)
            .activities
    }

    private func claim(_ agenda: inout Agenda, as time: UInt64) {
        #expect(next(&agenda).asks == ["Pay"])
        let isClaimed = agenda.claim("Pay", as: Self.stamp(time), at: .zero, wall: 1)
        #expect(isClaimed)
    }

    @Test("an attempt begins only after its commit, and a repeated report that an earlier one did not changes nothing")
    func atMostOnce() throws {
        var agenda = try agenda()
        claim(&agenda, as: 2)
        #expect(next(&agenda).isEmpty)
        let report = try #require(next(&agenda, after: 5).unbegun.first).report(.notBegun)
        _ = agenda.heard(report, in: "h", at: 1)
        #expect(next(&agenda).isEmpty, "a process that cannot save asks for no place")
        try commit(&agenda)
        claim(&agenda, as: 3)
        try commit(&agenda)
        #expect(next(&agenda).attempts.map(\.number) == [1])
        _ = agenda.heard(report, in: "h", at: 1)
        #expect(next(&agenda).isEmpty && agenda.state.allSends.first?.failures.count == 1)
        #expect(!agenda.maySleep(isStored: true, at: 1) && agenda.due == 0)
    }

    @Test("the fields of attempts, deadlines and retries survive their encoding")
    func encoding() throws {
        var agenda = try agenda()
        agenda.changes = []
        claim(&agenda, as: 2)
        agenda.cancel(activity: "key", in: "h")
        var letter = KeptSend(
            SendID(Self.stamp(7), 7), to: Receiver("r", of: "h", kind: "K"), KeptCall("m()", []), start: nil)
        letter.deadline = .seconds(90)
        try agenda.retry(letter)
        let changes = agenda.state.asChanges + (agenda.changes ?? [])
        #expect(try Parcel.changes(in: changes.flatMap(Parcel.bytes(of:))) == changes)
        #expect(agenda.state.allSends.last?.once == .send(SendID(Self.stamp(1), 2), firstID: letter.id))
    }

    @Test("a queue serves processes in turn, and asking again keeps a position")
    func queue() {
        var queue = ActivityQueue<String>(places: 1)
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
