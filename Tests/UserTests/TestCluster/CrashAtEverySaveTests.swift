// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

private distributed actor Porter: Entity {
    var state = 0

    distributed func count() -> Int { state }

    /// Has an outside effect inside the turn.
    distributed func ring() throws {
        try context.dependency(Logbook.self).add("ring")
        state += 1
    }

    distributed func pass(to other: Porter) async throws {
        try await send(to: other) { try await $0.ring() }
    }

    distributed func plan(deadline: Duration?) async throws {
        try await schedule("nap", after: .seconds(1), deadline: deadline) { try await $0.nap() }
    }

    distributed func nap() async throws { try await context.clock.sleep(for: .seconds(7)) }
}

@Suite("A crash at every save", .live)
struct CrashAtEverySaveTests {
    private struct Twice: Error {}

    private func ringOnce(nodes: Int = 1, store: TestStore = .shared) async throws {
        let bell = Logbook()
        try await withTestCluster(nodes: nodes, store: store) {
            ($0.processes, $0.dependencies[Logbook.self]) = ([Porter.self], bell)
        } body: { cluster in
            let porter = cluster.hub[Porter.self, "p"]
            try await withIdempotencyKey("k") { try await porter.ring() }
            #expect(try await porter.count() == 1)
            if bell.lines.count > 1 { throw Twice() }
        }
    }

    @Test("an effect inside a turn is repeated after a crash before the save, and the failure can be repeated alone")
    func namesTheStep() async throws {
        let log = Logbook()
        let failure = try await #require(throws: CrashFailure.self) {
            try await withCrashAtEverySave(logger: log.logger) { try await ringOnce() }
        }
        #expect(failure.step == .before(save: 1, of: "Porter:p") && failure.error is Twice)
        #expect(log.lines.last?.contains(#"with a crash .before(save: 1, of: "Porter:p")"#) == true)

        let after = CrashStep.after(save: 1, of: "Porter:p")
        let reached = try await withCrashAtEverySave(only: after, logger: log.logger) {
            #expect(CrashStep.current == after)
            try await ringOnce()
        }
        #expect(reached == [after])
    }

    /// Ignores the key, as if the activity did not pass it on.
    private struct KeylessBank: OutsideServicesGuide.Bank {
        let charges = Logbook()

        func charge(_ cents: Int, key _: String) -> String {
            charges.add("\(cents)")
            return "receipt"
        }
    }

    @Test("an activity without its key charges twice after a crash before its answer is saved", .needs(.fullRun))
    func chargesTwice() async throws {
        let failure = try await #require(throws: CrashFailure.self) {
            try await withCrashAtEverySave(logger: Logbook().logger) {
                let bank = KeylessBank()
                try await withTestCluster(nodes: 1, store: .shared) {
                    OutsideServicesGuide.configure(&$0, bank: bank)
                } body: { cluster in
                    try await withIdempotencyKey("k") {
                        try await cluster.hub[OutsideServicesGuide.Invoice.self, "i"].pay(9)
                    }
                    try await cluster.advance(by: .seconds(60))
                    #expect(!bank.charges.lines.isEmpty)
                    if bank.charges.lines == ["9", "9"] { throw Twice() }
                }
            }
        }
        #expect(failure.error is Twice && !failure.step.isAfter, "\(failure)")
    }

    @Test("a test that saves nothing does not pass for one that has survived crashes")
    func nothingSaved() async {
        let error = await hubError {
            try await withCrashAtEverySave(logger: Logbook().logger) { try await ringOnce(store: .none) }
        }
        #expect(error?.message.contains("needs a store or replicas") == true)
    }

    @Test(
        "a send arrives once at every step",
        arguments: Thorough.extent([.none, .shared, .perNode], otherwise: [TestStore.none]))
    func sends(store: TestStore) async throws {
        let only = Thorough.extent(nil, otherwise: CrashStep.after(save: 1, of: "Porter:q"))
        try await withCrashAtEverySave(only: only, logger: Logbook().logger) {
            try await withTestCluster(store: store) {
                ($0.processes, $0.dependencies[Logbook.self]) = ([Porter.self], Logbook())
                if store == .none { $0.redundancy = .replicated(2) }
            } body: { cluster in
                let other = cluster.hub[Porter.self, "q"]
                try await withIdempotencyKey("k") { try await cluster.hub[Porter.self, "p"].pass(to: other) }
                try await cluster.settle()
                #expect(try await other.count() == 1, "\(String(describing: CrashStep.current))")
            }
        }
    }
}

@Suite("Methods that production would cut off", .live)
struct SlowMethodTests {
    private func warnings(
        limit: Duration? = nil, _ body: (Porter, TestCluster) async throws -> Void
    ) async throws -> [String] {
        let log = Logbook()
        var options = TestCluster.Options(logger: log.logger)
        if let limit { options.productionCallDeadline = limit }
        try await withTestCluster(nodes: 1, options: options) {
            ($0.processes, $0.dependencies[Logbook.self]) = ([Porter.self], Logbook())
        } body: {
            try await body($0.hub[Porter.self, "p"], $0)
            try await $0.advance(by: .seconds(10))
        }
        return log.lines.filter { $0.contains("production would cancel") }
    }

    @Test(
        "a timer that sleeps for 7 s is warned of, unless its deadline is longer", .needs(.fullRun),
        arguments: [nil, 30])
    func timer(seconds: Int?) async throws {
        let lines = try await warnings { porter, _ in try await porter.plan(deadline: seconds.map { .seconds($0) }) }
        #expect(lines.map { $0.hasSuffix("Porter:p nap() 5.0 seconds") } == (seconds == nil ? [true] : []), "\(lines)")
    }

    @Test("a send that takes too much real time is warned of, and a call is not")
    func realTime() async throws {
        let lines = try await warnings(limit: .nanoseconds(1)) { porter, cluster in
            try await porter.ring()
            try await porter.pass(to: cluster.hub[Porter.self, "q"])
        }
        #expect(lines.map { $0.contains("Porter:q ring()") } == [true], "\(lines)")
    }
}
