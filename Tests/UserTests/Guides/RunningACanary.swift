// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("Recipe for a canary", .live)
struct RunningACanaryTests {
    distributed actor Wallet: Entity {
        var state: [Int] = []

        distributed func deposit(_ cents: Int) { state.append(cents) }
        distributed func entries() -> [Int] { state }

        // New in release 2.
        distributed func balance() -> Int { state.reduce(0, +) }
        distributed func close() { state.append(-balance()) }
    }

    func balance(of wallet: Wallet) async throws -> Int {
        do {
            return try await wallet.balance()
        } catch let error as HubError where error.code == .unknownMethod {
            return try await wallet.entries().reduce(0, +)
        }
    }

    func isDeployed(_ release: Int, in hub: Hub) -> Bool {
        let hosts = hub.members.filter { $0.traits.weight > 0 }
        let oldest = hosts.map { Int($0.traits.labels["version"] ?? "") ?? 0 }.min()
        return (oldest ?? 0) >= release
    }

    distributed actor FirstWallet: Entity {
        static var kind: ProcessKind { Wallet.kind }
        var state: [Int] = []

        distributed func deposit(_ cents: Int) { state.append(cents) }
        distributed func entries() -> [Int] { state }
    }

    @Test("no call fails beside a canary, after it is taken back, or once its release is deployed", .needs(.fullRun))
    func canary() async throws {
        try await withTestCluster(nodes: 1, store: .shared) { hub, node in
            hub.processes = node == "a" ? [FirstWallet.self] : [Wallet.self]
        } body: { cluster in
            let canary = try await cluster.addNode(traits: NodeTraits(weight: 0.2, labels: ["version": "2"]))
            let wallets = (1...60).map { cluster.hub[Wallet.self, "w-\($0)"] }
            var onCanary = 0
            for wallet in wallets {
                try await wallet.deposit(5)
                #expect(try await balance(of: wallet) == 5)
                if (try? await wallet.balance()) != nil { onCanary += 1 }
            }
            #expect((1..<30).contains(onCanary))
            #expect(!isDeployed(2, in: try cluster.hub(on: canary)))

            try await cluster.leave(canary)
            for wallet in wallets { #expect(try await balance(of: wallet) == 5) }

            try await cluster.restart(canary)
            try await cluster.leave("a")
            #expect(isDeployed(2, in: cluster.hub))
            for wallet in wallets {
                try await wallet.close()
                #expect(try await wallet.balance() == 0)
            }
        }
    }
}
