// SPDX-License-Identifier: Apache-2.0

import Distributed
import Logging
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

/// Has quorum while the test says so. `resetClusterSize()` makes the nodes ask.
private final class Lever: PartitionStrategy {
    let isUp = Atomic(true)
    var takeoverMargin: Duration { .zero }
    func hasQuorum(in view: ClusterView) -> Bool { isUp.load(ordering: .relaxed) }
}

/// Calls another process in `terminate`, once both have got there, and notes how that ended.
private func farewell(to other: ChildID, _ journal: Journal) -> Player.Arguments {
    .init(
        terminate: Player.Act { player in
            guard journal.entries.contains("armed"), player.count > 0 else { return }
            journal.note("\(player.id.child) ends")
            try await journal.until("\(other) ends")
            let peer = try player.peer(other)
            let error = await failure { @Sendable in try await peer.value() }
            journal.note(error.map { "\($0.code) \($0.outcome)" } ?? "answered")
        })
}

@Suite("Calls and ends", .live)
struct EndingCallTests {
    private func run(_ count: Int, body: @escaping @Sendable (Cluster) async throws -> Void) async throws {
        try await Cluster.run(count, configure: { $0.processes = [Player.self] }, body: body)
    }

    @Test(
        "after an on-demand process has stopped itself, the next call makes a new one", .needs(.fullRun),
        arguments: [1, 2])
    func stopOnDemand(nodes: Int) async throws {
        try await run(nodes) { cluster in
            try await withThrowingDiscardingTaskGroup { group in
                for number in 0..<8 {
                    let hub = cluster.hubs[number % nodes]
                    let player = try hub.process("p-\(number / 2)", as: Player.self, orStart: .init())
                    group.addTask {
                        for _ in 0..<40 {
                            let count = try await player.countAndStop()
                            #expect(count == 1)
                        }
                    }
                }
            }
        }
    }

    @Test("the call that stops an on-demand process through its hub does not start it again")
    func stopThroughHub() async throws {
        try await run(1) { cluster in
            let hub = cluster.hubs[0]
            try await hub.process("p", as: Player.self, orStart: .init()).play { _ in
                try await hub.stop("p")
                try await Task.sleep(for: .milliseconds(50))
            }
            #expect(hub.knownChild("p") == nil)
        }
    }

    @Test("finish() holds while the process moves, so its job runs once", arguments: [true, false], [true, false])
    func finish(handsOver: Bool, leaves: Bool) async throws {
        try await Cluster.run(2) {
            $0.processes = [Player.self]
            $0.migration = .hotSwap(handover: handsOver)
        } body: { cluster in
            let journal = Journal()
            let job = Player.Act { player in
                journal.note("job")
                await untilCancelled()
                player.context.finish()
            }
            let slowEnd = Player.Act { _ in try await Task.sleep(for: .milliseconds(50)) }
            try await cluster.hubs[0].start(Player.self, id: "p", .init(run: job, terminate: slowEnd))
            try await journal.until("job")
            let host = try #require(cluster.hubs[0].knownChild("p")?.host?.node)
            let other = cluster.hubs[host == "a" ? 1 : 0]
            try await cluster.agree(on: ["p"])
            if leaves {
                cluster.nodes[host == "a" ? 0 : 1].leave()
                try await eventually { other.members.count == 1 }
            } else {
                #expect(await failure { try await other.move("p", to: other.node.name) }?.code == .unknownProcess)
            }
            try await eventually { other.knownChild("p") == nil }
            #expect(journal.entries == ["job"])
        }
    }

    @Test("a stop() from a run() that was cancelled for a restart is ignored and logged")
    func ignoredStop() async throws {
        let journal = Journal()
        let node = Node(name: "a", logger: Logger(label: "test") { _ in JournalHandler(journal: journal) })
        let hub = try Hub("h", on: node) { ($0.processes, $0.store) = ([Player.self], .memory) }
        try await running(node) {
            let job = Player.Act { player in
                journal.note("job")
                await untilCancelled()
                player.context.stop()
            }
            try await hub.start(Player.self, id: "p", .init(run: job))
            try await journal.until("job")
            try await hub.restart("p")
            #expect(journal.entries.count { $0.contains("ignored context.stop()") } == 1)
        }
    }

    @Test("a task that is already cancelled sends no remote call; its local calls run, even if they must wait")
    func alreadyCancelled() async throws {
        try await run(2) { cluster in
            let (hub, journal) = (cluster.hubs[0], Journal())
            let (near, far) = (try await hub.player("near"), try await hub.player("far", on: "b"))
            async let busy: Void = near.play { _ in
                journal.note("busy")
                try await journal.until("calls")
                try await Task.sleep(for: .milliseconds(20))
            }
            try await journal.until("busy")
            let task = Task {
                await untilCancelled()
                let error = await failure { try await far.play { $0.count += 1 } }
                #expect(error?.code == .cancelled && error?.outcome == .notExecuted)
                try await far.cast { try await $0.play { $0.count += 10 } }
                journal.note("calls")
                for _ in 0..<2 { try await near.play { $0.count += 1 } }
            }
            task.cancel()
            _ = try await (task.value, busy)
            #expect(try await near.value() == 2)
            #expect(try await far.value() == 10)
        }
    }

    @Test("calls between terminating processes fail at once when the last nodes leave", arguments: [1, 2])
    func lastNode(nodes: Int) async throws {
        let journal = Journal()
        try await run(nodes) { cluster in
            for (id, other, node) in [("x", "y", 0), ("y", "x", nodes - 1)] as [(ChildID, ChildID, Int)] {
                let player = try await cluster.hubs[0].player(
                    id, on: cluster.nodes[node].name, farewell(to: other, journal))
                try await player.play { $0.count = 1 }
            }
            for node in cluster.nodes { node.cordon() }
            journal.note("armed")
        }
        let expected = "\(HubError.Code.nodeStopped) \(Outcome.notExecuted)"
        // The two nodes end in any order.
        #expect(journal.entries.filter { !$0.hasSuffix(" ends") }.suffix(2) == [expected, expected])
    }

    @Test("processes that call each other in terminate do not hold up each other's restart")
    func mutualRestart() async throws {
        try await run(1) { cluster in
            let (hub, journal) = (cluster.hubs[0], Journal())
            try await hub.player("x", farewell(to: "y", journal)).play { $0.count = 1 }
            try await hub.player("y", farewell(to: "x", journal)).play { $0.count = 1 }
            journal.note("armed")
            async let first: Void = hub.restart("x")
            try await hub.restart("y")
            try await first
            #expect(journal.entries.contains("\(HubError.Code.processStopped) \(Outcome.notExecuted)"))
        }
    }

    @Test("losing quorum cancels running calls, and none reports success", arguments: ["a", "b"] as [NodeName])
    func lostQuorum(node: NodeName) async throws {
        let lever = Lever()
        try await Cluster.run(2) {
            $0.processes = [Player.self]
            $0.partition = lever
        } body: { cluster in
            let (hub, journal) = (cluster.hubs[0], Journal())
            let (willing, deaf) = (try await hub.player("willing", on: node), try await hub.player("deaf", on: node))
            let local = try await hub.player("local")
            let lasting: Player.Act.Body = { player in
                journal.note("\(player.id.child)")
                await Task { try? await journal.until("quorum is back") }.value
            }
            async let cancelled = failure {
                try await willing.play { _ in
                    journal.note("willing")
                    await untilCancelled()
                }
            }
            let ending = try await hub.player("ending", on: node)
            async let last = failure {
                try await ending.play { player in
                    player.context.stop()
                    journal.note("ending")
                    await untilCancelled()
                }
            }
            async let ignored = failure { try await deaf.play(lasting) }
            async let closure = failure { try await local.withLocal(lasting) }
            try await eventually { journal.entries.count == 4 }
            lever.isUp.store(false, ordering: .relaxed)
            hub.resetClusterSize()
            var errors = [await cancelled, await last]
            for player in [deaf, local] {
                try await eventually { await failure { try await player.value() }?.code == .partitioned }
            }
            lever.isUp.store(true, ordering: .relaxed)
            hub.resetClusterSize()
            try await eventually { (try? await willing.value()) == 0 }
            journal.note("quorum is back")
            errors += [await ignored, await closure]
            for error in errors { #expect(error?.code == .partitioned && error?.outcome == .unknown) }
        }
    }

    @Test("losing quorum cancels a local call of a method that used to answer at once")
    func noLongerQuick() async throws {
        let lever = Lever()
        try await Cluster.run(1) {
            $0.processes = [Player.self]
            $0.partition = lever
        } body: { cluster in
            let (hub, journal) = (cluster.hubs[0], Journal())
            let player = try await hub.player("p")
            // Real calls need not be quick on a busy machine.
            let kind = try #require(hub.knownChild("p")).kind
            let methods = try #require(hub.node.calls.kinds.plan(of: kind)).methods
            for method in methods.values { while !method.isQuick { method.noteTurn(of: .zero) } }
            try await player.play { _ in try await Task.sleep(for: .milliseconds(100)) }
            async let error = failure {
                try await player.play { _ in
                    journal.note("runs")
                    await untilCancelled()
                }
            }
            try await journal.until("runs")
            lever.isUp.store(false, ordering: .relaxed)
            hub.resetClusterSize()
            #expect(await error?.code == .partitioned)
        }
    }

    @Test(
        "a call that never ends delays a restart or cold move by less than twice the shutdown time", .needs(.fullRun),
        arguments: [true, false])
    func endlessCall(restarts: Bool) async throws {
        try await Cluster.run(2) {
            $0.processes = [Player.self]
            $0.migration = .coldSwap
        } body: { cluster in
            let (hub, journal) = (cluster.hubs[0], Journal())
            let player = try await hub.player("p", shutdown: .seconds(3))
            async let call: Void = player.play { player in
                player.count = 1
                journal.note("runs")
                await Task { try? await journal.until("over") }.value
            }
            try await journal.until("runs")
            let error = await failure {
                if restarts { return try await hub.restart("p", deadline: .seconds(6)) }
                try await hub.move("p", to: "b", deadline: .seconds(6))
            }
            #expect(error == nil)
            #expect(try await player.value() == 0)
            journal.note("over")
            try await call
        }
    }
}
