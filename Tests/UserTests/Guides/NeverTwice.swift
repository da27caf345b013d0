// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubEtcd
import HubTesting
import ProcessHub
import TestEtcd
import TestSupport
import Testing

enum NeverTwiceGuide {
    static func hub(on node: Node, accounts: Accounts = Accounts()) throws -> Hub {
        // Doc: NeverTwice.md
        let hub = try Hub("accounts", on: node) {
            $0.processes = [Account.self]
            $0.dependencies[Accounts.self] = accounts
            $0.authority = .etcd(["http://10.0.0.1:2379", "http://10.0.0.2:2379", "http://10.0.0.3:2379"])
        }
        // Doc: end
        return hub
    }

    distributed actor Account: HubProcess {
        static var dependencies: [any Any.Type] { [Accounts.self] }
        private var balance: Int?  // as the store has it; nil if that is not known
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        distributed func deposit(_ amount: Int) async throws -> Int {
            let accounts = try context.dependency(Accounts.self)
            let (id, epoch) = (context.id.child, context.epoch)
            if balance == nil { balance = try await accounts.take(id, under: epoch) }
            let sum = (balance ?? 0) + amount
            balance = nil
            try await accounts.write(sum, to: id, under: epoch)
            balance = sum
            return sum
        }
    }

    /// Stands for a table of a database.
    actor Accounts {
        struct NotOwner: Error {}

        private var rows: [ChildID: (epoch: Epoch, balance: Int)] = [:]

        func take(_ id: ChildID, under epoch: Epoch) throws -> Int {
            let row = rows[id] ?? (epoch, 0)
            guard row.epoch <= epoch else { throw NotOwner() }
            rows[id] = (epoch, row.balance)
            return row.balance
        }

        func write(_ balance: Int, to id: ChildID, under epoch: Epoch) throws {
            guard rows[id]?.epoch == epoch else { throw NotOwner() }
            rows[id] = (epoch, balance)
        }
    }
}

@Suite("Guide to processes that never run twice", .live)
struct NeverTwiceTests {
    @Test(
        "an account goes on with its balance on another node, and the store refuses its earlier owner",
        .needs(.etcd))
    func account() async throws {
        let etcd = try await EtcdServer()
        let accounts = NeverTwiceGuide.Accounts()
        try await withTestCluster(nodes: 2) {
            $0.processes = [NeverTwiceGuide.Account.self]
            $0.dependencies[NeverTwiceGuide.Accounts.self] = accounts
            $0.authority = .etcd(etcd.endpoints)
        } body: { cluster in
            let account = try await cluster.hub.start(NeverTwiceGuide.Account.self, id: "a-1")
            #expect(try await account.deposit(5) == 5)
            let old = try #require(cluster.hub.knownChild("a-1")?.host)
            try await cluster.hub.move("a-1", to: old.node == "a" ? "b" : "a")
            #expect(try await account.deposit(2) == 7)
            await #expect(throws: NeverTwiceGuide.Accounts.NotOwner.self) {
                try await accounts.write(0, to: "a-1", under: old.epoch)
            }
        }
    }

    @Test("etcd settings are validated when the hub is created")
    func settings() throws {
        _ = try NeverTwiceGuide.hub(on: Node(name: "a"))
        #expect(throws: HubError.self) { try UsingEtcdGuide.authority("secret").validate() }
    }
}
