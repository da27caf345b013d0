// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

private distributed actor Worker: Handover {
    private let jobs = AsyncStream.makeStream(of: Int.self)
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    func run() async throws {
        try context.dependency(Logbook.self).add("runs")
        for await _ in jobs.stream {}
    }

    func prepareHandoverState() throws -> Int { throw Habits.Oops() }
    func alterHandoverState(_ received: Int) {}
}

private distributed actor SavingAtEnd: HubProcess {
    init(_: NoArguments, actorSystem: HubActorSystem) async throws {
        self.actorSystem = actorSystem
        try context.dependency(Logbook.self).add("loaded")
    }

    func terminate(_ reason: TerminationReason) { try? context.dependency(Logbook.self).add("saved") }
}

private distributed actor Slow: Entity {
    var state = 0

    distributed func work() async throws {
        try await Task.sleep(for: .milliseconds(300))
        state += 1
    }

    distributed func count() -> Int { state }
}

@Suite("Habits of Swift programmers", .live)
struct HabitTests {
    private let log = Logbook()

    private func run(_ kinds: [any HubProcess.Type], isHot: Bool = false, _ body: (TestCluster) async throws -> Void)
        async throws
    {
        try await withTestCluster(nodes: 2, store: .shared, options: TestCluster.Options(logger: log.logger)) { [log] in
            $0.processes = kinds
            $0.dependencies[Logbook.self] = log
            $0.allowsTransactions = true
            if isHot { $0.migration = .hotSwap() }
        } body: {
            try await body($0)
        }
    }

    private func isLogged(_ words: String...) -> Bool { log.lines.contains { line in words.allSatisfy(line.contains) } }

    @Test("each keeps its answered calls, and no other, through a throw, a sleep, a move and a crash", .needs(.fullRun))
    func habits() async throws {
        try await run(Habits.all) { cluster in
            func change<Kind: Habit>(_ kind: Kind.Type, to total: Int) async throws {
                let entity = cluster.hub[kind, "a"]
                await #expect(throws: RemoteError.self) { try await entity.add(5, thenThrow: true) }
                try await entity.add(1, thenThrow: false)
                await #expect(throws: (any Error).self) {
                    try await cluster.hub.transaction { try await entity.add(7, thenThrow: true) }
                }
                #expect(try await entity.total() == total, "\(kind)")
            }
            func changeAll(to total: Int) async throws { for kind in Habits.all { try await change(kind, to: total) } }
            try await changeAll(to: 1)
            try await cluster.advance(by: .seconds(600))
            try await changeAll(to: 2)
            for kind in Habits.all { try await cluster.hub.move(ChildID("\(kind.kind):a"), to: "a") }
            try await changeAll(to: 3)
            try await cluster.crash("a")
            try await changeAll(to: 4)
            #expect(!isLogged("ignoredWarnings", "state"))
        }
    }

    @Test("a run() whose stream has ended with a failed move is named")
    func endedStream() async throws {
        try await run([Worker.self]) { cluster in
            _ = try await cluster.hub.start(Worker.self, id: "w")
            try await eventually { log.lines.contains("runs") }
            let other: NodeName = try cluster.host(of: "w") == "a" ? "b" : "a"
            await #expect(throws: HubError.self) { try await cluster.hub.move("w", to: other, deadline: .seconds(2)) }
            try await eventually { isLogged("run() has ended", "Worker", "AsyncStream") }
        }
    }

    @Test(
        "a process without Handover ends before its successor loads, unless a hot swap is chosen",
        arguments: [false, true])
    func savingAtEnd(isHot: Bool) async throws {
        try await run([SavingAtEnd.self], isHot: isHot) { cluster in
            _ = try await cluster.hub.start(SavingAtEnd.self, id: "s")
            try await cluster.leave(cluster.host(of: "s"))
            let steps = log.lines.filter(["loaded", "saved"].contains)
            #expect(steps == (isHot ? ["loaded", "loaded", "saved"] : ["loaded", "saved", "loaded"]))
        }
    }

    @Test("the repeat of a transaction may make its calls in another order")
    func reordered() async throws {
        try await run([Habits.Deferring.self]) { cluster in
            func pay(_ amounts: [Int]) async throws {
                try await withIdempotencyKey("k") {
                    try await cluster.hub.transaction {
                        for amount in amounts {
                            try await cluster.hub[Habits.Deferring.self, "\(amount % 2)"].add(amount, thenThrow: false)
                        }
                    }
                }
            }
            for amounts in [[1, 2, 3, 4, 4, 6], [6, 4, 3, 2, 4, 1], [4, 4, 2, 6, 1, 3]] { try await pay(amounts) }
            let error = await #expect(throws: HubError.self) { try await pay([1, 2, 3, 6, 6, 6]) }
            #expect(error?.code == .keyReused)
            #expect(try await cluster.hub[Habits.Deferring.self, "0"].total() == 16)
        }
    }

    @Test("calls that have waited until they cannot finish are refused", .needs(.fullRun), arguments: [false, true])
    func burst(isLocal: Bool) async throws {
        try await run([Slow.self]) { cluster in
            // If the machine stalls, the refusals come after the deadline, and their callers rightly do not know the
            // outcome. Without refusals, every round has such a call.
            for key in (1...10).map(String.init) {
                _ = try await cluster.hub[Slow.self, key].count()
                let hub = try isLocal ? cluster.hub(on: cluster.host(of: ChildID("Slow:\(key)"))) : cluster.hub
                let errors = await errors(ofTwelveCallsTo: hub[Slow.self, key])
                let unknown = errors.count { $0.outcome == .unknown }
                #expect(errors.count >= 6)
                #expect(try await (0...unknown).contains(hub[Slow.self, key].count() - (12 - errors.count)))
                if unknown == 0 { return }
            }
            Issue.record("every round had a call with an unknown outcome")
        }
    }

    private func errors(ofTwelveCallsTo slow: Slow) async -> [HubError] {
        await withTaskGroup(of: HubError?.self) { group in
            for _ in 0..<12 {
                group.addTask {
                    do { try await withCallDeadline(.seconds(2)) { try await slow.work() } } catch {
                        return error as? HubError
                    }
                    return nil
                }
            }
            return await group.reduce(into: []) { if let error = $1 { $0.append(error) } }
        }
    }
}
