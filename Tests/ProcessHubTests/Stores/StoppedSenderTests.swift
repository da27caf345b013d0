// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubCore
import HubTesting
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

@Suite("Acknowledged sends outlive every stop", .live)
struct StoppedSenderTests {
    /// Refuses money until it is opened, so that sends stay in their outbox.
    distributed actor Trader: Replicated {
        struct Shut: Error {}
        static var replication: CopyPace { .synchronous }
        private var coins: [Int] = []
        private var fails = false

        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        distributed var total: Int { coins.reduce(0, +) }
        distributed func open() { coins.append(0) }
        distributed func fail() { fails = true }
        distributed func spoil() { coins = [-1] }
        distributed func quit() { context.stop() }
        distributed func opened(_: SendAnswer<Void>) throws { try add(5) }

        distributed func add(_ amount: Int) throws {
            if coins.isEmpty { throw RetryLater(after: .zero) }
            coins.append(amount)
        }

        distributed func pay(thenStops: Bool = false) async throws {
            try await send(to: context.hub.process("shop", as: Trader.self)) { try await $0.add(10) }
            if thenStops { try await context.hub.stop(id.child) }
        }

        /// It ignores its cancellation.
        distributed func payAndHang() async throws {
            try await pay()
            try await Task { try await Task.sleep(for: .seconds(30)) }.value
        }

        distributed func ask() async throws {
            try await send(to: context.hub.process("shop", as: Trader.self)) {
                try await $0.open()
            } then: {
                try await $0.opened($1)
            }
        }

        func run() async throws {
            while id.child == "fragile" {
                if fails { throw Shut() }
                try await Task.sleep(for: .milliseconds(20))
            }
        }

        func prepareHandoverState() -> [Int] { coins }
        func alterHandoverState(_ received: [Int]) throws {
            if received == [-1] { throw Shut() }
            coins = received
        }
    }

    private func withShop(
        _ store: TestStore = .shared, declares: Bool = false, _ body: (TestCluster) async throws -> Void
    ) async throws {
        try await withTestCluster(store: store) {
            ($0.processes, $0.undeclaredChildren) = ([Trader.self], .stop(after: .seconds(1)))
            if declares { $0.children = [Child(Trader.self, id: "payer")] }
        } body: { cluster in
            try await cluster.hub.start(Trader.self, id: "shop")
            try await body(cluster)
        }
    }

    private func trader(_ id: ChildID, _ cluster: TestCluster) throws -> Trader {
        try cluster.hub.process(id, as: Trader.self, orStart: .init(), idle: .seconds(60))
    }

    private func expectPaidAfterPowerCut(_ cluster: TestCluster) async throws {
        try await cluster.restartAll(crashing: true)
        try await trader("shop", cluster).open()
        try await eventually {
            try? await cluster.advance(by: .seconds(5))
            return (try? await trader("shop", cluster).total) ?? 0 > 0
        }
        #expect(try await trader("shop", cluster).total == 10)
    }

    @Test("a method that is still running at the stop answers once its send is saved")
    func running() async throws {
        try await withShop { cluster in
            try await trader("payer", cluster).pay(thenStops: true)
            try await expectPaidAfterPowerCut(cluster)
            try await eventually { try await cluster.hub.stored().map(\.id) == ["shop"] }
        }
    }

    @Test("a successor finishes a stop whose node has crashed", .needs(.fullRun))
    func successor() async throws {
        let store = HangingStore()
        store.only.withLock { $0 = { $0.key.child == ChildID("payer").drainer } }
        try await withTestCluster {
            ($0.processes, $0.store) = ([Trader.self], store)
        } body: { cluster in
            try await cluster.hub.start(Trader.self, id: "shop")
            try await trader("payer", cluster).pay()
            let host = try cluster.host(of: "payer")
            store.hangs.store(true, ordering: .relaxed)
            let error = await #expect(throws: HubError.self) {
                try await cluster.hub.stop("payer", options: .init(deadline: .seconds(1)))
            }
            #expect(error?.outcome == .unknown)
            // The outbox drainer starts only after the stop entry is saved.
            try await eventually { store.asked.load(ordering: .relaxed) > 0 }
            try await cluster.crash(host)
            store.hangs.store(false, ordering: .relaxed)
            try await expectPaidAfterPowerCut(cluster)
            try await eventually { try await cluster.hub.stored().map(\.id) == ["shop"] }
        }
    }

    @Test("a side without quorum refuses a stop, because it could not save it", .needs(.fullRun))
    func withoutQuorum() async throws {
        try await withTestCluster(nodes: 4, store: .perNode) {
            ($0.processes, $0.partition) = ([Trader.self], .majority)
        } body: { cluster in
            try await cluster.hub.start(Trader.self, id: "shop")
            try await trader("payer", cluster).pay()
            let host = try cluster.host(of: "payer")
            try await cluster.partition([host])
            let error = await #expect(throws: HubError.self) { try await cluster.hub(on: host).stop("payer") }
            #expect(error?.code == .partitioned && error?.outcome == .notExecuted)
            try await cluster.heal()
            try await expectPaidAfterPowerCut(cluster)
        }
    }

    @Test("a store that reads but does not write makes a stop wait, and drops nothing", .needs(.fullRun))
    func unwritable() async throws {
        let store = HangingStore()
        store.only.withLock { $0 = { $0.key.child == "payer" } }
        try await withTestCluster {
            ($0.processes, $0.store) = ([Trader.self], store)
        } body: { cluster in
            try await cluster.hub.start(Trader.self, id: "shop")
            try await cluster.hub.start(Trader.self, id: "payer").pay()
            store.hangs.store(true, ordering: .relaxed)
            await #expect(throws: HubError.self) {
                try await cluster.hub.stop("payer", options: .init(deadline: .seconds(12)))
            }
            store.hangs.store(false, ordering: .relaxed)
            try await expectPaidAfterPowerCut(cluster)
        }
    }

    @Test("a process that hangs is stopped from its saved state", .needs(.fullRun))
    func hung() async throws {
        try await withShop { cluster in
            var child = Child(Trader.self, id: "payer")
            child.shutdown = .milliseconds(100)
            _ = try await cluster.hub.start([child]).result
            let payer = try cluster.hub.process(child.id, as: Trader.self)
            try await payer.pay()
            try await payer.cast { try await $0.payAndHang() }
            try await eventually { try await cluster.hub.pending(of: "payer").sends.count == 2 }
            try await cluster.hub.stop("payer")
            try await expectPaidAfterPowerCut(cluster)
        }
    }

    @Test("a state that no longer decodes still gives its sends to the outbox drainer", .needs(.fullRun))
    func undecodable() async throws {
        try await withShop { cluster in
            let payer = try await cluster.hub.start(Trader.self, id: "payer")
            try await payer.pay()
            try await payer.spoil()
            try await cluster.restartAll(crashing: true)
            try await cluster.hub.stop("payer")
            try await expectPaidAfterPowerCut(cluster)
        }
    }

    @Test(
        "a temporary process fails, loses its host, or loses all nodes",
        arguments: FullRun.cases([("fails", TestStore.shared), ("host", .perNode), ("all", .shared)]))
    func temporary(end: String, store: TestStore) async throws {
        try await withShop(store) { cluster in
            var child = Child(Trader.self, id: "fragile")
            child.restart = .temporary
            _ = try await cluster.hub.start([child]).result
            let (payer, host) = try (cluster.hub.process(child.id, as: Trader.self), cluster.host(of: child.id))
            try await payer.pay()
            if end == "fails" { try? await payer.fail() }
            if end == "host" { try await cluster.crash(host) }
            if end != "all" { try await eventually { cluster.hub.knownChild("fragile") == nil } }
            if end == "host" { try await cluster.restart(host) }
            try await expectPaidAfterPowerCut(cluster)
            try await eventually { cluster.hub.knownChild("fragile") == nil }
        }
    }

    @Test("a process is no longer declared", .needs(.fullRun))
    func undeclared() async throws {
        try await withShop(declares: true) { cluster in
            try await trader("payer", cluster).pay()
            try await cluster.deploy {
                ($0.processes, $0.children, $0.undeclaredChildren) = ([Trader.self], [], .stop(after: .seconds(1)))
            }
            try await eventually { cluster.hub.knownChild("payer") == nil }
            try await expectPaidAfterPowerCut(cluster)
        }
    }

    @Test("a state that is out of reach does not count as owing nothing")
    func outage() async throws {
        try await withShop { cluster in
            try await trader("payer", cluster).open()
            try await cluster.advance(by: .seconds(100))
            try await cluster.setStore(.unavailable)
            let error = await #expect(throws: HubError.self) { try await cluster.hub.stop("payer") }
            #expect(error?.code == .notStored)
            try await cluster.setStore(.working)
        }
    }

    @Test(
        "a call-back that is due becomes a dead letter, which a successor can take",
        arguments: FullRun.cases([true, false]))
    func callBack(stopsItself: Bool) async throws {
        try await withShop { cluster in
            let (payer, hub) = (try trader("payer", cluster), cluster.hub)
            try await payer.ask()
            try await eventually { (try? await hub.pending(of: "payer").timers.first?.failures) ?? 0 > 0 }
            if stopsItself { try await payer.quit() } else { try await hub.stop("payer") }
            try await eventually { (try? await hub.deadLetters().count) == 1 && hub.knownChild("payer") == nil }
            let letter = try #require(try await hub.deadLetters().first)
            #expect(letter.failed.send.method == "opened(_:)" && letter.failed.outcome == .notExecuted)
            try await payer.open()
            try await hub.retry(deadLetter: letter.id)
            try await eventually { (try? await payer.total) == 5 }
        }
    }
}
