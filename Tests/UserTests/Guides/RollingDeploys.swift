// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import Logging
import ProcessHub
import ServiceLifecycle
import TestSupport
import Testing

enum RollingDeploysGuide {
    static func run(_ node: Node, _ server: any Service, _ logger: Logger) async throws {
        // Doc: WithoutTheStarter.md
        var services = ServiceGroupConfiguration(
            services: [node, server], gracefulShutdownSignals: [.sigterm, .sigint], logger: logger)
        services.maximumGracefulShutdownDuration = .seconds(5)
        try await ServiceGroup(configuration: services).run()
        // Doc: end
    }

    static func empty(_ node: Node) async throws {
        let receipt = try await node.drain(deadline: .seconds(60))
        for child in receipt.failed { print("\(child.child) is still here: \(child.why)") }
    }
}

/// Ends when it wants to, whoever asks.
distributed actor Stubborn: HubProcess {
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    distributed func work() async { await Self.rest() }
    func terminate(_ reason: TerminationReason) async { await Self.rest() }

    private static func rest() async {
        // Not a child of the turn, which is cancelled.
        await Task.detached { try? await Task.sleep(for: .seconds(60)) }.value
    }
}

@Suite("Guide to rolling deploys", .live)
struct RollingDeploysTests {
    @Test("a drained node stays a member, and its processes run elsewhere")
    func empty() async throws {
        try await GuideCluster.run(["a", "b"], hub: StateHandoverGuide.hub) { hubs in
            let carts = (1...20).map { Child(StateHandoverGuide.Cart.self, id: "c-\($0)") }
            _ = try await hubs[0].start(carts).result.get()
            try await RollingDeploysGuide.empty(hubs[0].node)
            #expect(hubs[0].knownChildren(on: "a").isEmpty && hubs[0].members.count == 2)
            #expect(try await hubs[0].process("c-1", as: StateHandoverGuide.Cart.self).add("tea") == 1)
        }
    }

    @Test("a node shuts down within 25 s, whatever its processes do", .enabled(if: Strict.isOn, "it takes that long"))
    func leave() async throws {
        try await GuideCluster.run(["a", "b"]) { node in
            try Hub("h", on: node) { $0.processes = [Stubborn.self] }
        } body: { hubs in
            _ = try await hubs[0].start((1...8).map { Child(Stubborn.self, id: "s-\($0)") }).result.get()
            for id in hubs[0].knownChildren().map(\.id) {
                try await hubs[0].process(id, as: Stubborn.self).cast { try await $0.work() }
            }
            let start = ContinuousClock.now
            hubs[0].node.leave()
            try await eventually { hubs[1].members.count == 1 }
            #expect(ContinuousClock.now - start < .seconds(26))
        }
    }
}
