// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("Guide to testing", .live)
struct TestingYourProcessesTests {
    typealias Order = TimersAndSendsGuide.Order
    typealias Shelf = TimersAndSendsGuide.Shelf

    // Doc: TestingYourProcesses.md
    @Test func anUnpaidOrderLapses() async throws {
        try await withTestCluster(nodes: 3, store: .shared) {
            $0.processes = [Order.self, Shelf.self]
        } body: { cluster in
            let (order, shelf) = (cluster.hub[Order.self, "o-1"], cluster.hub[Shelf.self, "tea"])
            try await order.place("tea")
            try await cluster.settle()
            #expect(try await shelf.count() == 9)

            try await cluster.crash(cluster.host(of: order.id.child))
            try await cluster.advance(by: .seconds(3600))
            #expect(try await shelf.count() == 10)
        }
    }
    // Doc: end

    typealias Bank = OutsideServicesGuide.Bank
    typealias Charge = OutsideServicesGuide.Charge
    typealias Invoice = OutsideServicesGuide.Invoice

    // Doc: TestingYourProcesses.md
    actor FakeBank: Bank {
        var charges: [String: Int] = [:]

        func charge(_ cents: Int, key: String) -> String {
            charges[key] = cents
            return "receipt"
        }
    }

    @Test func anInvoiceIsChargedOnce() async throws {
        try await withCrashAtEverySave {
            let bank = FakeBank()
            try await withTestCluster(nodes: 1, store: .shared) {
                $0.processes = [Invoice.self]
                $0.activities = [Charge.self]
                $0.dependencies[(any Bank).self] = bank
            } body: { cluster in
                let invoice = cluster.hub[Invoice.self, "i-1"]
                try await withIdempotencyKey("pay-1") { try await invoice.pay(900) }
                try await cluster.advance(by: .seconds(60))
                try #require(await bank.charges.count == 1)
                try #require(await invoice.status() == .paid(receipt: "receipt"))
            }
        }
    }
    // Doc: end

    distributed actor Cart: Replicated {
        static var replication: CopyPace { .synchronous }
        private var items: [String] = []
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        distributed func add(_ item: String) { items.append(item) }
        distributed var contents: [String] { items }

        func prepareHandoverState() -> [String] { items }
        func alterHandoverState(_ received: [String]) { items = received }
    }

    @Test func survivesACrash() async throws {
        try await withTestCluster(nodes: 3) {
            $0.processes = [Cart.self]
            $0.redundancy = .replicated(2)
        } body: { cluster in
            let cart = try await cluster.hub.start(Cart.self, id: "ada")
            try await cart.add("tea")
            try await cluster.crash(cluster.host(of: "ada"))
            #expect(try await cart.contents == ["tea"])
        }
    }

    @Test func refusesCallsInAMinority() async throws {
        try await withTestCluster(nodes: 3) {
            $0.processes = [Cart.self]
            $0.redundancy = .replicated(2)
            $0.partition = .majority
        } body: { cluster in
            let cart = try await cluster.hub.start(Cart.self, id: "ada")
            try await cart.add("tea")
            let host = try cluster.host(of: "ada")
            try await cluster.partition([host])

            let cutOff = try cluster.hub(on: host).process("ada", as: Cart.self)
            await #expect(throws: HubError.self) { try await cutOff.add("honey") }
            try await cart.add("milk")
            try await cluster.heal()
            #expect(try await cutOff.contents == ["tea", "milk"])
        }
    }

    distributed actor Wallet: Handover {
        private var cents = 0
        private var payments = 0
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        distributed func pay(_ amount: Int) { cents += amount; payments += 1 }
        distributed var summary: String { "\(cents) cents in \(payments) payments" }

        func prepareHandoverState() -> Int { cents }  // forgets the payments
        func alterHandoverState(_ received: Int) { cents = received }
    }

    @Test func forgetsAField() async throws {
        try await withTestCluster(options: .movingAfterEveryCall, configure: { $0.processes = [Wallet.self] }) {
            cluster in
            let wallet = try await cluster.hub.start(Wallet.self, id: "ada")
            try await wallet.pay(20)
            #expect(try await wallet.summary == "20 cents in 0 payments")
        }
    }

    distributed actor CountingCart: Handover {
        static var kind: ProcessKind { "Cart" }
        static var stateVersion: Int { 2 }
        private var counts: [String: Int] = [:]
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        distributed func count(of item: String) -> Int { counts[item, default: 0] }

        func prepareHandoverState() -> [String: Int] { counts }
        func alterHandoverState(_ received: [String: Int]) { counts = received }
        static func migrate(_ old: EncodedState) throws -> [String: Int] {
            try old.decode([String].self).reduce(into: [:]) { $0[$1, default: 0] += 1 }
        }
    }

    @Test func migratesInADeploy() async throws {
        try await withTestCluster(configure: { $0.processes = [Cart.self] }) { cluster in
            let cart = try await cluster.hub.start(Cart.self, id: "ada")
            for _ in 1...2 { try await cart.add("tea") }
            try await cluster.deploy { $0.processes = [CountingCart.self] }
            #expect(try await cluster.hub.process("ada", as: CountingCart.self).count(of: "tea") == 2)
        }
    }

    @Test func sleepsAfterADay() async throws {
        try await withTestCluster(store: .shared, configure: { $0.processes = [Cart.self] }) { cluster in
            let cart = try cluster.hub.process("ada", as: Cart.self, orStart: .init(), idle: .seconds(86_400))
            try await cart.add("tea")
            try await cluster.advance(by: .seconds(86_400))
            #expect(cluster.hub.knownChild("ada") == nil)
            #expect(try await cart.contents == ["tea"])
        }
    }
}
