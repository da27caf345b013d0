// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("Deferred moves", .live)
struct DeferredMoveTests {
    typealias RoundGame = StateHandoverGuide.RoundGame

    @Test(
        "a drain waits for a process until it is ready or its limit has passed, and never beyond its own deadline",
        .needs(.fullRun))
    func drain() async throws {
        try await withTestCluster(nodes: 2, store: .shared, configure: { $0.processes = [RoundGame.self] }) { cluster in
            let games = ["ready", "limited", "stubborn"].map { cluster.hub[RoundGame.self, $0] }
            for game in games {
                _ = try await game.isPlaying()
                try await cluster.hub.move(game.id.child, to: "a")
                try await game.startRound()
            }
            let (source, deferred) = (try cluster.hub(on: "a"), AsyncStream.makeStream(of: DeferredMove.self))
            try source.addHooks([.on(.moveDeferred, id: "note") { deferred.continuation.yield($0) }])
            async let receipt = source.node.drain(deadline: .seconds(600))
            for await move in deferred.stream.prefix(3) { #expect(move.target == "b" && move.limit > .seconds(60)) }
            for (game, end) in zip(games, [{ try await games[0].endRound() }, { try await games[1].hurry() }]) {
                #expect(try cluster.host(of: game.id.child) == "a")
                try await end()
                try await eventually { (try? cluster.host(of: game.id.child)) == "b" }
            }
            #expect(try cluster.host(of: games[2].id.child) == "a")
            await source.shutDown(deadline: .seconds(6))
            _ = try? await receipt
            #expect(try await games[2].isPlaying())
            #expect(try cluster.host(of: games[2].id.child) == "b")
        }
    }
}
