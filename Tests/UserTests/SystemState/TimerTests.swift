// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

/// Sets a timer when it is made.
private distributed actor Kettle: Handover {
    private var boiled = 0

    init(_: NoArguments, actorSystem: HubActorSystem) async throws {
        self.actorSystem = actorSystem
        try await schedule("boil", after: .seconds(60)) { try await $0.boil() }
    }

    distributed func boil() { boiled += 1 }
    distributed func count() -> Int { boiled }
    func prepareHandoverState() -> Int { boiled }
    func alterHandoverState(_ received: Int) { boiled = received }
}

/// A release of ``Alarm`` without its method `ring`.
private distributed actor Mute: Handover {
    static var kind: ProcessKind { "Alarm" }
    private var state = Alarm.State()
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    func prepareHandoverState() -> Alarm.State { state }
    func alterHandoverState(_ received: Alarm.State) { state = received }
}

@Suite("Timers", .live)
struct TimerTests {
    @Test(
        "a timer fires once through a move and a crash, and its name replaces and cancels it",
        arguments: Keeping.tried)
    func once(keeping: Keeping) async throws {
        try await keeping.run([Alarm.self]) { cluster in
            let alarm = try await cluster.hub.start(Alarm.self, id: "a")
            try await alarm.set("x", after: .seconds(10), says: "replaced")
            try await alarm.set("x", after: .seconds(60), says: "minute")
            try await alarm.set("y", after: .seconds(30), says: "cancelled")
            try await alarm.set("z", after: .seconds(365 * 86_400), says: "year")
            try await alarm.unset("y")
            try await cluster.move("a")
            try await cluster.failOver("a")
            #expect(try await alarm.names() == ["x", "z"])
            #expect(try await cluster.hub.pending(of: "a").timers.map(\.method) == ["ring(_:)", "ring(_:)"])
            try await cluster.advance(by: .seconds(59))
            #expect(try await alarm.rings() == [])
            try await cluster.advance(by: .seconds(1))
            try await cluster.failOver("a")
            try await cluster.advance(by: .seconds(366 * 86_400))
            #expect(try await alarm.rings() == ["minute", "year"])
            #expect(try await cluster.hub.pending(of: "a").isEmpty)
        }
    }

    @Test(
        "a timer wakes a sleeper after all nodes have crashed", .needs(.fullRun),
        arguments: FullRun.cases([Keeping.sharedStore, .directories]))
    func sleeper(keeping: Keeping) async throws {
        let log = Logbook()
        try await keeping.run([Alarm.self], log: log) { cluster in
            func alarm(_ number: Int) throws -> Alarm {
                try cluster.hub.process(ChildID("a\(number)"), as: Alarm.self, orStart: .init(), idle: .seconds(10))
            }
            for number in 0..<12 { try await alarm(number).set("x", after: .seconds(7200), says: "late") }
            try await cluster.advance(by: .seconds(60))
            #expect(cluster.hub.knownChild("a0") == nil)
            try await cluster.restartAll(crashing: true)
            try await cluster.advance(by: .seconds(7200))
            try await eventually { log.lines.count >= 12 }
            try await cluster.advance(by: .seconds(7200))
            for number in 0..<12 { #expect(try await alarm(number).rings() == ["late"]) }
        }
    }

    @Test("a periodic timer fires at each tick, and on the real clock too")
    func periodic() async throws {
        try await Keeping.replicas.run([Alarm.self]) { cluster in
            let alarm = try await cluster.hub.start(Alarm.self, id: "a")
            try await alarm.set("hour", every: .seconds(3600))
            try await cluster.advance(by: .seconds(3 * 3600))
            #expect(try await alarm.rings() == ["hour", "hour", "hour"])
        }
        try await GuideCluster.run(["a"]) { node in
            try Hub("alarms", on: node) {
                $0.processes = [Alarm.self]
                $0.dependencies[Logbook.self] = Logbook()
            }
        } body: { hubs in
            let alarm = try await hubs[0].start(Alarm.self, id: "a")
            try await alarm.set("tick", every: .milliseconds(5))
            try await eventually { try await alarm.rings().count >= 3 }
        }
    }

    @Test("a method that asks for a retry is called again with the same id, and each failure is reported")
    func failing() async throws {
        let log = Logbook()
        try await Keeping.replicas.run([Alarm.self], log: log) { cluster in
            let alarm = try await cluster.hub.start(Alarm.self, id: "a")
            try await alarm.jam(3)
            try await alarm.set("x", after: .seconds(1), says: "third")
            try await cluster.advance(by: .seconds(1))
            #expect(try await cluster.hub.pending(of: "a").timers.first?.lastError?.contains("Jammed") == true)
            try await cluster.move("a")
            try await cluster.advance(by: .seconds(600))
            #expect(try await alarm.rings() == ["third"])
            try await eventually { log.lines.contains("timer x failed 3") }
            let calls = log.lines.filter { $0.hasPrefix("third") }
            #expect(calls.count == 4 && Set(calls).count == 1 && calls[0] != "third as nobody")
        }
    }

    @Test("a method that has changed a supervised state and throws is not called again", arguments: [false, true])
    func failingHalfway(repeats: Bool) async throws {
        try await Keeping.replicas.run([Alarm.self], log: Logbook()) { cluster in
            let alarm = try await cluster.hub.start(Alarm.self, id: "a")
            if repeats {
                try await alarm.set("cracked", every: .seconds(100))
            } else {
                try await alarm.set("x", after: .seconds(100), says: "cracked")
            }
            try await cluster.advance(by: .seconds(250))
            #expect(try await alarm.rings().count == (repeats ? 2 : 1))
            try await eventually {
                try await cluster.hub.deadLetters().map(\.failed.outcome) == (repeats ? [] : [.unknown])
            }
        }
    }

    @Test("an initializer's timer is set once in the life of a process")
    func initializer() async throws {
        try await withTestCluster {
            $0.processes = [Kettle.self]
        } body: { cluster in
            let kettle = try await cluster.hub.start(Kettle.self, id: "k")
            try await cluster.advance(by: .seconds(40))
            try await cluster.move("k")
            try await cluster.advance(by: .seconds(20))
            #expect(try await kettle.count() == 1)
            try await cluster.move("k")
            try await cluster.advance(by: .seconds(600))
            #expect(try await kettle.count() == 1)
        }
    }

    @Test("a timer whose method a release lacks waits for one that has it", .needs(.fullRun))
    func missingMethod() async throws {
        try await Keeping.sharedStore.run([Alarm.self]) { cluster in
            try await cluster.hub.start(Alarm.self, id: "a").set("x", after: .seconds(60), says: "kept")
            try await cluster.deploy { $0.processes = [Mute.self] }
            try await cluster.advance(by: .seconds(61))
            #expect(try await cluster.hub.pending(of: "a").timers.first?.failures ?? 0 > 0)
            try await cluster.deploy(Keeping.sharedStore.configuration([Alarm.self]))
            try await cluster.advance(by: .seconds(3600))
            #expect(try await cluster.hub.process("a", as: Alarm.self).rings() == ["kept"])
        }
    }

    @Test("bad names, periods and closures are refused")
    func refusals() async throws {
        try await withTestCluster(nodes: 1) {
            $0.processes = [Alarm.self]
        } body: { cluster in
            let alarm = try await cluster.hub.start(Alarm.self, id: "a")
            await #expect(throws: (any Error).self) { try await alarm.set("", after: .zero, says: "") }
            await #expect(throws: (any Error).self) { try await alarm.set("x", every: .zero) }
            await #expect(throws: (any Error).self) { try await alarm.setNothing() }
            try await alarm.set("never", after: .seconds(Int64.max), says: "")
            #expect(try await alarm.names() == ["never"])
        }
    }
}
