// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import HubCore

@Suite("The wake machine")
struct WakeMachineTests {
    private struct Waking {
        var machine = WakeMachine<String> { $0 == "running" }
        var now = Instant.zero

        /// Handles the events as one batch, and describes the effects.
        mutating func handle(_ events: WakeEvent<String>...) -> [String] {
            var effects: [WakeEffect<String>] = []
            for (place, event) in events.enumerated() {
                machine.expect(more: place + 1 < events.count)
                machine.handle(event, at: now, into: &effects)
            }
            return effects.map {
                switch $0 {
                case .lookUp(let children): "look up \(children.map(\.rawValue).joined(separator: " "))"
                case .start(let number, let children, let options):
                    "start \(number): \(children.map(\.kind.rawValue).joined(separator: " ")), "
                        + "\(options.sleepers.count) asleep"
                case .routesLost: "routes lost"
                case .woken(let ticket, let fault): "ticket \(ticket): \(fault ?? "woken")"
                case .search(let child, _): "search \(child)"
                case .ended(let child, let fault): "\(child): \(fault ?? "ended")"
                }
            }
        }

        mutating func tick() throws -> [String] {
            now = try #require(machine.nextTick)
            return handle(.timePassed)
        }
    }

    @Test("a refused wake fails the calls that the owner was asked for, and any other call asks again")
    func refusal() {
        func priority(_ urgency: Urgency, _ seconds: Int) -> CallPriority {
            CallPriority(urgency, since: .zero, until: Instant.zero.advanced(by: .seconds(seconds)))
        }
        var waking = Waking()
        let starts = waking.handle(
            .speculative(spec("a"), priority: priority(.new, 5)), .speculative(spec("b"), priority: priority(.begun, 5))
        )
        #expect(starts.count == 2)
        #expect(waking.handle(.refused(1, "a", "busy")) == ["a: ended"])
        let fails = [priority(.new, 5), priority(.new, 60), priority(.begun, 5), nil].map {
            waking.machine.failure(of: "a", hasSpec: true, calledAt: .zero, priority: $0) != nil
        }
        #expect(fails == [true, false, false, false])
    }

    @Test("a timer's sleeper is started plainly if its owner turns the speculative start down")
    func needed() {
        var waking = Waking()
        #expect(
            waking.handle(.needed(spec("a"), sleptUnder: .none, mayStayUnregistered: true, ticket: 7)) == [
                "start 1: new, 1 asleep"
            ])
        #expect(waking.handle(.started(1, "a", nil)) == ["start 2: new, 1 asleep"])
        #expect(waking.handle(.started(2, "a", "no quorum")) == ["ticket 7: no quorum", "a: no quorum"])
    }

    private func spec(_ id: ChildID) -> Child { Child(id: id, kind: "new") }

    private func sleeper(_ id: ChildID) -> FoundCopy {
        let state = HandedState(bytes: [1], mailbox: MailboxCopy(epoch: .none, version: 1, since: .none))
        return FoundCopy(state: state, number: 1, child: Child(id: id, kind: "stored"))
    }

    @Test("calls share a round, and a stored specification takes precedence over the caller's")
    func rounds() {
        var waking = Waking()
        let first = waking.handle(
            .called("a", spec: spec("a")), .called("b", spec: spec("b")), .called("a", spec: nil),
            .called("running", spec: nil))
        #expect(first == ["running: ended", "look up a b"])
        #expect(waking.handle(.called("c", spec: nil), .lookedUp("a", sleeper("a"))) == [])
        #expect(waking.handle(.lookedUp("b", nil)) == ["look up c", "start 2: stored new, 1 asleep"])
        #expect(waking.handle(.started(2, "a", nil), .started(2, "a", nil)) == ["a: ended"])
    }

    @Test("a failure no longer stands when the members have changed")
    func failureAndMembers() {
        var waking = Waking()
        _ = (waking.handle(.speculative(spec("a"))), waking.handle(.started(1, "a", "no quorum")))
        #expect(waking.machine.failure(of: "a", hasSpec: true, calledAt: .zero) != nil)
        _ = waking.handle(Self.members("x", "y"))
        #expect(waking.machine.failure(of: "a", hasSpec: true, calledAt: .zero) == nil)
        #expect(waking.handle(.speculative(spec("a"))) == ["start 2: new, 0 asleep"])
    }

    @Test("a large round holds the next back for longer, but not its last child")
    func largeRound() {
        var waking = Waking()
        let ids = (0..<40).map { ChildID("\($0)") }
        for id in ["first"] + ids { _ = waking.handle(.speculative(spec(id))) }
        _ = waking.handle(.started(1, "first", "broken"))
        #expect(waking.handle(.speculative(spec("late"))) == [])
        #expect(waking.machine.nextTick == Instant.zero.advanced(by: Limits.longestWakeRound))
        for id in ids.dropFirst() { _ = waking.handle(.located(2, id, Route(node: "b", epoch: .none))) }
        #expect(waking.machine.nextTick == Instant.zero.advanced(by: Limits.wakeRound))
    }

    @Test("a speculative start goes to the owner at once, and is looked up only if the owner turns it down")
    func speculation() {
        var waking = Waking()
        #expect(waking.handle(.speculative(spec("a"))) == ["start 1: new, 0 asleep"])
        #expect(waking.handle(.started(1, "a", nil)) == ["a: ended"])
        #expect(waking.handle(.speculative(spec("a"))) == ["look up a"])
        #expect(waking.handle(.started(1, "a", nil), .lookedUp("a", sleeper("a"))) == ["start 3: stored, 1 asleep"])
    }

    @Test("a child that has ended before its speculative start is answered is not started again without a call")
    func lateAnswer() throws {
        var waking = Waking()
        _ = waking.handle(.speculative(spec("a")))
        #expect(waking.handle(.started(1, "a", nil)) == ["a: ended"])
        #expect(try waking.tick() == [] && waking.machine.nextTick == nil)
        #expect(waking.handle(.speculative(spec("a"))) == ["start 2: new, 0 asleep"])
    }

    @Test("a plain start that is answered with an unregistered route ends")
    func locatedAfterLookup() {
        var waking = Waking()
        _ = waking.handle(.called("a", spec: nil))
        _ = waking.handle(.lookedUp("a", sleeper("a")))
        #expect(waking.handle(.located(2, "a", Route(node: "b", epoch: .none))) == ["a: ended"])
    }

    @Test("a route is kept for a while, not asked for again at once, and dropped with its node")
    func routes() throws {
        var waking = Waking()
        let (route, later) = (Route(node: "b", epoch: .none), Instant.zero.advanced(by: .milliseconds(500)))
        _ = waking.handle(Self.members("a", "b"), .speculative(spec("x")))
        #expect(waking.handle(.located(1, "x", route), .speculative(spec("x"))) == ["x: ended"])
        #expect(try waking.tick() == ["x: ended"])
        #expect(waking.machine.route(of: "x", calledAt: later) == route)
        #expect(waking.machine.route(of: "x", calledAt: later, isCast: true) == nil)
        let renewed = Route(node: "b", epoch: Epoch(Stamp(time: 9, incarnation: Incarnation(rawValue: 1))))
        _ = waking.handle(.redirected("x", renewed), .redirected("x", route))
        #expect(waking.machine.route(of: "x", calledAt: later) == renewed)
        #expect(waking.handle(Self.members("a")) == ["routes lost"])
        #expect(waking.machine.route(of: "x", calledAt: later) == nil)
    }

    @Test("a slow child delays the others for one round at most")
    func slowChild() throws {
        var waking = Waking()
        #expect(waking.handle(.called("slow", spec: nil)) == ["look up slow"])
        #expect(waking.machine.nextTick == nil)
        #expect(waking.handle(.called("next", spec: nil)) == [])
        #expect(try waking.tick() == ["look up next"])
        #expect(Instant.zero.duration(to: waking.now) == Limits.wakeRound)
    }

    @Test("a failure stands for a while, with its cause")
    func failure() throws {
        var waking = Waking()
        _ = waking.handle(.called("a", spec: spec("a")))
        #expect(waking.handle(.lookupFailed("a", "no store")) == ["a: no store"])
        guard case .fault("no store")? = waking.machine.failure(of: "a", hasSpec: true, calledAt: .zero) else {
            Issue.record("the cause is gone")
            return
        }
        #expect(waking.handle(.called("a", spec: spec("a"))) == ["a: ended"])
        #expect(try waking.tick() == [])
        #expect(waking.handle(.called("a", spec: nil)) == ["look up a"])
    }

    @Test("a caller with a spec follows an attempt that found nothing without one")
    func laterSpec() {
        var waking = Waking()
        _ = waking.handle(.called("a", spec: nil))
        #expect(waking.handle(.lookedUp("a", nil)) == ["search a"])
        #expect(waking.handle(.called("a", spec: spec("a"))) == ["look up a"])
        #expect(waking.handle(.searched("a", since: .zero, .absent)) == [])
        #expect(waking.handle(.lookedUp("a", nil)) == ["start 3: new, 0 asleep"])
    }

    @Test("a child is unknown only to the calls that began before the members were asked for it")
    func unknown() {
        var waking = Waking()
        _ = waking.handle(.called("a", spec: nil))
        _ = waking.handle(.lookedUp("a", nil))
        waking.now = Instant(nanoseconds: 2)
        #expect(waking.handle(.searched("a", since: .zero, .absent)) == ["look up a"])
        #expect(waking.handle(.lookedUp("a", nil)) == ["a: ended"])
        #expect(waking.machine.failure(of: "a", hasSpec: false, calledAt: .zero) != nil)
        #expect(waking.machine.failure(of: "a", hasSpec: true, calledAt: .zero) == nil)
        #expect(waking.machine.failure(of: "a", hasSpec: false, calledAt: Instant(nanoseconds: 1)) == nil)
    }

    @Test("the outcome of an earlier start does not end a later wake")
    func lateOutcome() {
        var waking = Waking()
        for _ in 0..<2 {
            _ = waking.handle(.started(2, "a", nil), .called("a", spec: nil))
            _ = waking.handle(.lookedUp("a", sleeper("a")))
        }
        #expect(waking.handle(.started(2, "a", "late")) == [])
        #expect(waking.handle(.started(4, "a", nil)) == ["a: ended"])
    }

    private static func members(_ names: NodeName..., renewed: NodeName? = nil) -> WakeEvent<String> {
        .membersChanged(names.reduce(into: [:]) { $0[$1] = Incarnation(rawValue: $1 == renewed ? 2 : 1) })
    }

    @Test("readers look again when a node was declared dead, although the members' names are the same")
    func renewal() {
        var waking = Waking()
        #expect(waking.handle(Self.members("a", "b"), Self.members("a", "b")) == [])
        #expect(waking.handle(Self.members("a", "b", renewed: "a")) == ["routes lost"])
    }

    @Test("instances that begin at about the same time fall asleep together, and never early")
    func idleness() {
        let ends = (0..<100).map { (place: Int) -> Instant in
            let began = Instant.zero.advanced(by: .milliseconds(place))
            var idleness = Idleness(.seconds(60), turns: 0, at: began)
            var now = idleness.next
            while idleness.poll(turns: 1, isBusy: false, isSaved: true, at: now) != .sleeps { now = idleness.next }
            #expect((.seconds(60) ... .seconds(75)).contains(began.duration(to: now)))
            return now
        }
        #expect(Set(ends).count == 1)
    }
}
