// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

enum CallingProcessesGuide {
    static func call(in hub: Hub) async throws -> Int {
        let account = try hub.process("ada", as: Account.self)  // never waits, never touches the network
        let balance = try await account.deposit(20)
        return balance
    }

    static func soon(_ account: Account) async throws -> Int {
        // Doc: CallingProcesses.md
        let soon = try await withCallDeadline(.milliseconds(200)) { try await account.balance }
        // Doc: end
        return soon
    }

    static func start(in hub: Hub) async throws {
        do throws(any Error) {
            let account = try await hub.start(Account.self, id: "grace")
            print(try await account.balance)
        } catch let error as HubError where error.outcome == .notExecuted {
            print("nothing happened: \(error)")
        }
    }

    distributed actor Account: HubProcess {
        struct Overdrawn: Error, Codable {}
        // Doc: CallingProcesses.md
        static var errors: [any (Error & Codable & Sendable).Type] { [Overdrawn.self] }
        static var idempotent: Set<MethodName> { ["balance()"] }
        // Doc: end

        private var cents = 0
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        distributed var balance: Int { cents }
        distributed func deposit(_ amount: Int) -> Int { cents += amount; return cents }
        distributed func withdraw(_ amount: Int) throws {
            guard amount <= cents else { throw Overdrawn() }
            cents -= amount
        }
    }

    static func quietly(_ account: Account) async throws {
        // Doc: CallingProcesses.md
        try await account.cast { try await $0.deposit(1) }
        // Doc: end
    }

    static func asTenant(_ account: Account) async throws -> String? {
        // Doc: CallingProcesses.md
        try await withCallValues(["tenant": "acme"]) { try await account.withdraw(5) }
        // Doc: end
        // Doc: CallingProcesses.md
        let tenant = CallValues.current["tenant"]
        // Doc: end
        return tenant
    }

    static func here(_ account: Account) async throws -> Int? {
        let fast = try await account.withLocal { $0.deposit(10) }
        return fast
    }

    // Doc: CallingProcesses.md
    struct ReadOnly: CallInterceptor {
        struct Closed: Error {}

        func intercept(_ call: InterceptedCall, next: @concurrent () async throws -> Void) async throws {
            if call.side == .process, call.method != "balance()" { throw Closed() }
            try await next()
        }
    }
    // Doc: end

    static func readOnly(on node: Node) throws -> Hub {
        let hub = try Hub("bank", on: node) {
            $0.processes = [Account.self]
            $0.interceptors = [.tracing, .metrics, ReadOnly()]
        }
        return hub
    }
}

@Suite("Guide to calling processes", .live)
struct CallingProcessesTests {
    typealias Account = CallingProcessesGuide.Account

    @Test("calls are answered from either node, errors arrive as themselves, casts and local calls count")
    func account() async throws {
        try await withTestCluster(nodes: 2, configure: { $0.processes = [Account.self] }) { cluster in
            let hubs = try cluster.nodes.map(cluster.hub(on:))
            let account = try await hubs[0].start(Account.self, id: "ada")
            try await cluster.settle()
            for hub in hubs { _ = try await CallingProcessesGuide.call(in: hub) }
            try await CallingProcessesGuide.quietly(account)
            let other = try hubs[1].process("ada", as: Account.self)
            await #expect(throws: Account.Overdrawn.self) { try await other.withdraw(1_000) }
            let balances = [
                try await CallingProcessesGuide.here(account), try await CallingProcessesGuide.here(other),
            ]
            #expect(balances.count { $0 == nil } == 1)
            #expect(try await account.balance == 51)
            try await CallingProcessesGuide.start(in: hubs[1])
        }
    }

    @Test("the guide's interceptor lets only reads through")
    func readOnly() async throws {
        let node = Node(name: "a")
        let hub = try CallingProcessesGuide.readOnly(on: node)
        try await node.run {
            let account = try await hub.start(Account.self, id: "ada")
            let error = await #expect(throws: HubError.self) { try await account.deposit(1) }
            #expect(error?.code == .refused && error?.outcome == .notExecuted)
            #expect(try await account.balance == 0)
        }
    }
}
