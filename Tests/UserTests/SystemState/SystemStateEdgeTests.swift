// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

/// Pays a purse and stops, all in its initializer.
private distributed actor Donor: Replicated {
    static var replication: CopyPace { .synchronous }
    static var saving: CopyPace { .synchronous }

    init(_ amounts: [Int], actorSystem: HubActorSystem) async throws {
        self.actorSystem = actorSystem
        let purse = try context.hub.process("two", as: Purse.self, orStart: .init())
        for amount in amounts { try await send(to: purse) { try await $0.credit(amount) } }
        context.stop()
    }

    func prepareHandoverState() -> Int { 0 }
    func alterHandoverState(_ received: Int) {}
}

/// Publishes, and ends as soon as it is called. It saves at intervals.
private distributed actor Mayfly: Publishing {
    typealias Event = Int
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func live() throws {
        try context.dependency(Logbook.self).add("lived")
        for number in 1...3 { publish(number) }
        context.stop()
    }

    distributed func hatch(_ id: ChildID) async throws {
        try await send(to: context.hub.process(id, as: Mayfly.self, orStart: .init())) { try await $0.live() }
    }

    func prepareHandoverState() -> Int { 0 }
    func alterHandoverState(_ received: Int) {}
}

/// The next release of ``Scribe``. It publishes in `apply`.
private distributed actor Herald: Journaled, Publishing {
    typealias Event = String
    static var kind: ProcessKind { "Notebook" }
    static var stateVersion: Int { 2 }
    static var saving: CopyPace { .synchronous }
    private var lines: [String] = []

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    distributed func write(_ line: String) throws { try record(.wrote(line)) }
    distributed func read() -> [String] { lines }

    func apply(_ change: Scribe.Change) {
        guard case .wrote(let line) = change else { return }
        lines.append(line)
        publish(line)
    }

    func prepareHandoverState() -> [String] { lines }
    func alterHandoverState(_ received: [String]) { lines = received }
    static func migrate(_ old: EncodedState) throws -> [String] { ["\(UInt64.random(in: 0...UInt64.max))"] }
}

@Suite("System state at their edges", .live)
struct SystemStateEdgeTests {
    /// Takes a process that has stopped itself off its node. On a busy machine it may have ended first: after a real
    /// second without a delivery, its outbox drainer takes its sends.
    private func displace(_ id: ChildID, in cluster: TestCluster, crashing: Bool) async throws {
        do {
            if crashing { try await cluster.failOver(id) } else { try await cluster.move(id) }
        } catch let error as HubError where error.code == .unknownProcess {}
    }

    @Test("a receiver that stops itself runs a send once, and its reader gets its events")
    func shortLife() async throws {
        let log = Logbook()
        try await Keeping.sharedStore.run([Mayfly.self], log: log) { cluster in
            let mother = try await cluster.hub.start(Mayfly.self, id: "mother")
            async let read = cluster.hub.process("child", as: Mayfly.self).events(after: .start).take(.max)
            try await cluster.settle()
            try await mother.hatch("child")
            try await eventually { try await cluster.hub.pending(of: "mother").sendCount == 0 }
            #expect(log.lines == ["lived"])
            #expect(try await read == [1, 2, 3])
        }
    }

    @Test("a journal is migrated once, and reading it publishes nothing again", .needs(.fullRun))
    func migration() async throws {
        try await Keeping.sharedStore.run([Scribe.self]) { cluster in
            try await cluster.hub.start(Scribe.self, id: "s").write("old")
            try await cluster.deploy(Keeping.sharedStore.configuration([Herald.self]))
            for line in ["a", "b"] {
                try await cluster.hub.process("s", as: Herald.self).write(line)
                try await cluster.move("s")
            }
            let before = try await cluster.hub.process("s", as: Herald.self).read()
            try await cluster.restartAll(crashing: true)
            let herald = try cluster.hub.process("s", as: Herald.self)
            #expect(try await herald.read() == before)
            try await herald.write("c")
            #expect(try await herald.events(after: .start).take(3) == ["a", "b", "c"])
        }
    }

    @Test(
        "a sender stays awake while its receiver keeps throwing, and reports the send after it was stopped",
        .needs(.fullRun))
    func stoppedSender() async throws {
        let log = Logbook()
        try await Keeping.sharedStore.run([Purse.self], log: log) { cluster in
            let one = try cluster.hub.process("one", as: Purse.self, orStart: .init(), idle: .seconds(1))
            try await one.pay(-1, toNew: "two")
            try await cluster.advance(by: .seconds(10))
            try await cluster.hub.stop("one")
            try await eventually {
                try await cluster.advance(by: .seconds(60))
                return !log.lines.isEmpty
            }
            #expect(log.lines == ["send of -1 to two failed: notExecuted"])
        }
    }

    @Test(
        "a process that stops itself takes no more calls, and all its sends arrive in order", .needs(.fullRun),
        arguments: Keeping.tried, [false, true])
    func sendsBeforeStop(keeping: Keeping, crashes: Bool) async throws {
        let log = Logbook()
        try await keeping.run([Purse.self], log: log) { cluster in
            // The first send keeps failing, and holds the others back until the clock moves.
            let one = try await cluster.hub.start(Purse.self, id: "one")
            try await one.close(paying: [-1, 1, 2, 3], to: "two", stopsFirst: false)
            try await displace("one", in: cluster, crashing: crashes)
            let late = await #expect(throws: HubError.self) {
                try await withCallDeadline(.milliseconds(300)) {
                    try await cluster.hub.process("one", as: Purse.self).take(1)
                }
            }
            // After a real second without a delivery, the outbox drainer takes the sends and the process ends.
            #expect([.deadlineExceeded, .processStopped, .unknownProcess].contains(late?.code))
            try await eventually {
                try await cluster.advance(by: .seconds(60))
                return try await cluster.hub.process("two", as: Purse.self).credits().count >= 3
            }
            #expect(try await cluster.hub.process("two", as: Purse.self).credits() == [1, 2, 3])
            #expect(log.lines.count == 1)
            #expect(try await cluster.hub.start(Purse.self, id: "one").balance() == 100)
        }
    }

    // A replica would stop in its initializer too, and the cluster would wait for it to settle.
    @Test("a stop in an initializer waits for its sends too", .needs(.fullRun), arguments: [false, true])
    func sendsOfInitializer(crashes: Bool) async throws {
        try await Keeping.sharedStore.run([Purse.self, Donor.self]) { cluster in
            try await cluster.hub.start(Donor.self, id: "one", [-1, 1, 2, 3])
            try await cluster.settle()
            try await displace("one", in: cluster, crashing: crashes)
            try await eventually {
                try await cluster.advance(by: .seconds(60))
                let credits = try await cluster.hub.process("two", as: Purse.self).credits()
                return cluster.hub.knownChild("one") == nil && credits.count >= 3
            }
            #expect(try await cluster.hub.process("two", as: Purse.self).credits() == [1, 2, 3])
        }
    }

    @Test("a send after the process has stopped itself is refused")
    func sendAfterStop() async throws {
        try await Keeping.sharedStore.run([Purse.self]) { cluster in
            let one = try await cluster.hub.start(Purse.self, id: "one")
            let error = await #expect(throws: RemoteError.self) {
                try await one.close(paying: [1], to: "two", stopsFirst: true)
            }
            #expect(error?.message.contains("send before context.stop()") == true)
        }
    }
}
