// SPDX-License-Identifier: Apache-2.0

import Distributed
import NIOHTTP1
import ProcessHub
import TestSupport
import Testing

@testable import HubAdmin

@Suite("The texts of errors", .live)
struct ErrorTextTests {
    struct Declined: Error { var card = "card-4242" }

    distributed actor Payment: Entity {
        var state = 0
        distributed func begin() async throws { try await schedule("pay", after: .zero) { try await $0.pay() } }
        distributed func pay() throws { throw Declined() }
    }

    distributed actor Terminal: HubProcess {
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        func run() async throws { throw Declined() }
    }

    @Test("the read-only token sees that something fails, but not the error")
    func hidden() async throws {
        try await AdminCluster.run(["a"]) {
            $0.processes += [Payment.self, Terminal.self]
            $0.store = .memory
        } _: { cluster in
            try await cluster.hubs[0][Payment.self, "p"].begin()
            _ = try await cluster.hubs[0].start(Terminal.self, id: "t", .init())
            let reader = try AdminToken(file: AdminToken.path(in: cluster.directory, for: .read)).text
            for path in ["overview"]
                + ["Payment:p", "Payment:p/why", "t", "t/why", "t/history"].map({ "processes/\($0)" })
            {
                try await ask(until: { $0.contains("card-4242") }) { try await cluster.send(.GET, "/v1/\(path)").text }
                let text = try await cluster.send(.GET, "/v1/\(path)", token: reader).text
                #expect(!text.contains("card-4242") && text.contains("full-access token"), "\(path): \(text)")
            }
        }
    }
}
