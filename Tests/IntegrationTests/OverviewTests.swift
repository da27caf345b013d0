// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import DemoProcesses
import Distributed
import Foundation
import HubAdmin
import NIOHTTP1
import ProcessHub
import Synchronization
import TestSupport
import Testing

@testable import phub

/// What an operator learns from any one node. `dev/browser/bad-night.mjs` does the same in a browser.
@Suite("Overview", .live)
struct OverviewTests {
    private func overview(_ cluster: AdminCluster) async throws -> OverviewAnswer {
        try await cluster.client.ask(OverviewAnswer.self, .GET, ["v1", "overview"])
    }

    @Test("phub top on any node names a killed node, a process that fails and a hot one", .needs(.fullRun))
    func badNight() async throws {
        let town = Town()
        let a = try await RunningNode("a", in: town)
        let seeds = [try await a.address()]
        let (b, c) = (
            try await RunningNode("b", in: town, seeds: seeds), try await RunningNode("c", in: town, seeds: seeds)
        )
        defer { withExtendedLifetime((a, b)) {} }
        try await town.agrees(on: "a", "b", "c")
        try await eventually("the APIs listen") { AdminAddress.all(in: town.directory).count == 3 }
        func phub(_ words: String...) async throws -> (status: Int32, output: String) {
            try await Program.run(words + ["--status", town.directory.path])
        }
        c.send(SIGKILL)
        try await town.agrees(on: "a", "b")
        #expect(try await phub("start", "crasher", "mailer", "--arguments", #"{"seconds": 0.05}"#).status == 0)
        let client = try AdminOptions.parse(["--status", town.directory.path]).client()
        func call(_ id: String) async throws {
            let body = JSONValue(typed: #"{"method": "work", "arguments": [0.01], "start": {"kind": "slow"}}"#)
            _ = try await client.ask(.POST, ["v1", "processes", id, "call"], body: body)
        }
        let faults = #/c is DEAD, since .*\n(?:.*\n)*mailer .* in a row.*Crash.*\n\nbusiest.*\nhot /#
        for via in ["a", "b"] {
            try await ask(until: { $0.output.contains(faults) }) {
                for id in ["cold"] + Array(repeating: "hot", count: 10) { try await call(id) }
                return try await phub("top", "--via", via)
            }
            try await ask(until: { $0.output.contains("Crash") }) { try await phub("why", "mailer", "--via", via) }
            #expect(try await phub("nodes", "--via", via).output.contains("c is DEAD"))
        }
        #expect(try await phub("dismiss", "b").output.contains("notDead"))
        #expect(try await phub("dismiss", "c", "--via", "a").status == 0)
        try await ask(until: { !$0.output.contains("DEAD") }) { try await phub("top", "--via", "b") }
    }

    @Test("a process that cannot start is shown with what it waits for, until it runs", .needs(.fullRun))
    func stalled() async throws {
        try await AdminCluster.run(["a", "b"]) { cluster in
            let hub = cluster.hubs[0]
            _ = try await hub.start(Counter.self, id: "c", .init())
            try await hub.move("c", to: "b")
            _ = try await hub.node.drain()
            // Until it knows of the cordon, b would hand the process back.
            try await ask(until: { $0.first?.service == .draining }) { cluster.hubs[1].members }
            cluster.hubs[1].node.leave()
            let sick = try await ask(until: { $0.failingCount == 1 }) { try await overview(cluster) }
            #expect(sick.failing.first?.stalled?.hasSuffix("it waits for a member that can run its kind.") == true)
            #expect(try await cluster.phub("why", "c").output.contains("unable to start on a"))
            hub.node.uncordon()
            try await ask(until: { $0.failing.isEmpty }) { try await overview(cluster) }
        }
    }

    distributed actor Turnstile: Entity {
        var state = 0

        distributed func pass() async -> Int {
            try? await Task.sleep(for: .milliseconds(40))
            state += 1
            return state
        }
    }

    @Test("an entity with too many calls refuses only its own, and phub top names it")
    func overloaded() async throws {
        try await AdminCluster.run(["a", "b"]) {
            $0.processes.append(Turnstile.self)
        } _: { cluster in
            let hot = cluster.hubs[0][Turnstile.self, "hot"]
            _ = try await hot.pass()
            try await withThrowingTaskGroup(of: Void.self) { group in
                defer { group.cancelAll() }
                for _ in 0..<600 {
                    group.addTask { _ = try await withCallDeadline(.seconds(600)) { try await hot.pass() } }
                }
                try await ask(until: { (error: HubError?) in
                    error?.message.contains("mailbox") == true && error?.outcome == .notExecuted
                }) {
                    do { _ = try await withCallDeadline(.milliseconds(200)) { try await hot.pass() } } catch {
                        return error as? HubError
                    }
                    return nil
                }
                #expect(try await cluster.hubs[0][Turnstile.self, "cold"].pass() == 1)
                try await ask(until: {
                    $0.output.contains(#/refuses calls: .*one process is the limit: .*Turnstile:hot/#)
                }) {
                    try await cluster.phub("top")
                }
            }
        }
    }

    @Test("a dead node is shown until it returns", .needs(.fullRun))
    func returning() async throws {
        try await AdminCluster.run { cluster in
            let town = Town()
            let address = try await cluster.hubs[0].node.whenListening()
            let flags = ["--cluster", cluster.hubs[0].node.clusterName.rawValue]
            let first = try await RunningNode("b", in: town, seeds: [address], flags)
            try await ask(until: { $0.nodes.last?.name == "b" && $0.nodes.last?.health != nil }) {
                try await overview(cluster)
            }
            first.send(SIGKILL)
            let sick = try await ask(until: { !$0.dead.isEmpty }) { try await overview(cluster) }
            #expect(sick.nodes.map(\.name) == ["a"] && sick.dead.map(\.name) == ["b"])
            #expect(sick.events.first?.text == "b died: \(sick.dead[0].why)" && sick.events.first?.isBad == true)
            let second = try await RunningNode("b", in: town, seeds: [address], flags)
            let well = try await ask(until: { $0.nodes.count == 2 }) { try await overview(cluster) }
            #expect(well.dead.isEmpty)
            withExtendedLifetime(second) {}
        }
    }

    /// Fails when told to, so that a test can look at it while it is up.
    distributed actor Fragile: HubProcess {
        struct Broken: Error, CustomStringConvertible {
            var description: String { "disk \u{1B}[31m is full" }
        }

        private let blows = AsyncStream.makeStream(of: Void.self)

        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        distributed func hit() { blows.continuation.yield() }

        func run() async throws { for await _ in blows.stream { throw Broken() } }
    }

    @Test("another node shows a failure with its count, while the process is up and with its retry while it is down")
    func failure() async throws {
        try await AdminCluster.run(["a", "b"]) {
            $0.processes.append(Fragile.self)
            ($0.restarts.shortestWait, $0.restarts.longestWait) = (.seconds(3_600), .seconds(3_600))
            $0.restarts.steadyTime = .seconds(3_600)
        } _: { cluster in
            let fragile = try await cluster.hubs[0].start(Fragile.self, id: "f")
            try await cluster.hubs[0].move("f", to: "b")
            func lookup() async throws -> ShownProcess {
                try await cluster.client.ask(ShownProcess.self, .GET, ["v1", "processes", "f"])
            }
            try? await fragile.hit()
            let up = try await ask(until: { $0.failure != nil && $0.state == .running }, lookup)
            #expect(up.failure?.count == 1 && up.failure?.node == "b" && up.failure?.error.contains("is full") == true)
            try? await fragile.hit()
            try await ask(until: { $0.failure?.retry != nil && $0.state == .failing }, lookup)
            let why = try await cluster.phub("why", "f").output
            #expect(why.contains(#/failed 2 times in a row.* on b: disk .* is full. Next try in \d+ min/#), "\(why)")
            #expect(!why.contains("\u{1B}"))
            let overview = try await ask(until: { !$0.failing.isEmpty }) { try await self.overview(cluster) }
            #expect(
                overview.failingCount == 1 && overview.events.contains { $0.text.hasPrefix("f failed 2 times on b") })
            try await ask(until: { $0.events.count { $0.event == "failed" } == 2 }) {
                try await cluster.client.ask(HistoryAnswer.self, .GET, ["v1", "processes", "f", "history"])
            }
            try await cluster.hubs[0].stop("f")
            try await ask(until: { $0.failingCount == 0 }) { try await self.overview(cluster) }
        }
    }

    @Test("a process that has moved is counted once, and the tools show that it has given up", .needs(.fullRun))
    func givingUp() async throws {
        try await AdminCluster.run(["a", "b"]) {
            $0.processes.append(Fragile.self)
            $0.restarts.giveUpAfter = 2
        } _: { cluster in
            let hub = cluster.hubs[0]
            let fragile = try await hub.start(Fragile.self, id: "f")
            for (node, failures) in [("a" as NodeName, 1), ("b", 1), ("b", 2)] {
                try await hub.move("f", to: node)
                try? await fragile.hit()
                try await ask(until: { $0.failure?.node == node.rawValue && $0.failure?.count == failures }) {
                    try await cluster.client.ask(ShownProcess.self, .GET, ["v1", "processes", "f"])
                }
            }
            let sick = try await ask(until: { $0.failing.first?.hasGivenUp == true }) { try await overview(cluster) }
            #expect(sick.failingCount == 1 && sick.events.contains { $0.text == "f gave up on b" })
            #expect(try await cluster.phub("ps").output.contains("gave up (2)"))
            for command in ["why", "lookup"] {
                #expect(try await cluster.phub(command, "f").output.contains("is full. It has given up"))
            }
            #expect(try await cluster.phub("restart", "f").status == 0)
            #expect(hub.knownChild("f")?.host != nil)
        }
    }

    @Test("a node that serves no API is cordoned, drained and uncordoned through another")
    func otherNode() async throws {
        try await AdminCluster.run(["a", "b"]) { cluster in
            try await cluster.hubs[0].start(Counter.self, id: "c", .init())
            try await cluster.hubs[0].move("c", to: "b")
            for (command, service) in [("cordon", "cordoned"), ("drain", "draining"), ("uncordon", "inService")] {
                let (status, output) = try await cluster.phub(command, "b")
                #expect(status == 0 && output.hasPrefix(command == "drain" ? "b: 1 moved" : "b takes"), "\(output)")
                try await ask(until: { $0.nodes.map(\.service) == ["inService", service] }) {
                    try await overview(cluster)
                }
            }
            try await ask(until: { $0.events.contains { $0.text == "c moved from b to a" } }) {
                try await overview(cluster)
            }
            let (status, text) = try await cluster.send(.POST, "/v1/nodes/z/drain")
            #expect(status == 404 && text.contains("there are a, b"))
        }
    }

    @Test("the graphs add up the calls of all nodes, and keep those of a node that is gone")
    func graphs() async throws {
        try await AdminCluster.run(["a", "b"]) { cluster in
            let hub = cluster.hubs[0]
            let ledger = try await hub.start(Ledger.self, id: "l")
            try await hub.move("l", to: "b")
            for _ in 0..<3 { try? await ledger.transfer(1, from: "x", to: "y") }
            for _ in 0..<4 { _ = try await ledger.balances() }
            for hub in cluster.hubs { hub.node.takeSample() }
            cluster.hubs[1].node.leave()
            try await eventually("b has left") { hub.node.members.count == 1 }
            try await ask(until: { $0 == [7, 0] }) { () -> [Int] in
                let kinds = await hub.node.samples(after: 0).filter { $0.node == "b" }.flatMap(\.kinds)
                return [kinds.reduce(0) { $0 + $1.calls }, kinds.reduce(0) { $0 + $1.errors }]
            }
            let points = try await cluster.client.ask(GraphsAnswer.self, .GET, ["v1", "graphs"]).points
            #expect(points.contains { $0.nodes["b"]?.memoryBytes ?? 0 > 1 << 20 })
            #expect(points.contains { $0.kinds["ledger"].map { $0.callsPerSecond > 0 && $0.p99 ?? 0 > 0 } == true })
            #expect(
                try await cluster.send(.GET, "/v1/graphs?since=2999-01-01T00:00:00Z").text.contains(#""points":[]"#))
            #expect(try await cluster.send(.GET, "/v1/graphs?since=yesterday").status == 400)
        }
    }

    @Test("a process that is stuck in one call is found by its queue")
    func queue() async throws {
        try await AdminCluster.run { cluster in
            let slow = try await cluster.hubs[0].start(Slow.self, id: "stuck")
            try await withThrowingTaskGroup(of: Void.self) { group in
                for _ in 0..<6 {
                    group.addTask {
                        _ = try? await withCallDeadline(.seconds(300)) { try await slow.work(seconds: 300) }
                    }
                }
                defer { group.cancelAll() }
                let seen = try await ask(until: { $0.queues.first?.waiting == 5 }) { try await overview(cluster) }
                #expect(seen.queues.map(\.id) == ["stuck"])
            }
        }
    }

    private final class FullStore: HubStore {
        struct Full: Error {}

        let isFull = Atomic(false)
        private let store = MemoryStore()

        func write(_ records: [StoredRecord]) async throws -> Set<StoredRecord.Key> {
            if isFull.load(ordering: .relaxed) { throw Full() }
            return store.write(records)
        }

        func read(_ keys: [StoredRecord.Key]) async throws -> [StoredRecord] { store.read(keys) }

        func children(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord] {
            store.children(of: hub, after: last, limit: limit)
        }
        func states(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord] {
            store.states(of: hub, after: last, limit: limit)
        }
        func delete(_ old: [StoredRecord]) -> Bool { false }
    }

    @Test("a store that fails is named with its error until it works again")
    func store() async throws {
        let store = FullStore()
        try await AdminCluster.run {
            $0.store = store
        } _: { cluster in
            func health() async throws -> ShownHealth? {
                cluster.hubs[0].node.takeSample()
                return try await overview(cluster).nodes.first?.health
            }
            store.isFull.store(true, ordering: .relaxed)
            cluster.hubs[0].start([Child(Slow.self, id: "s")])
            let sick = try await ask(until: { $0?.storeFault != nil }, health)
            #expect(sick?.storeFault?.contains("Full") == true && sick?.storeLag ?? 0 > 0)
            store.isFull.store(false, ordering: .relaxed)
            try await ask(until: { $0?.storeFault == nil }, health)
        }
    }

    @Test("pages of a listing hold each process once and in order")
    func pages() async throws {
        try await AdminCluster.run { cluster in
            let ids = (0..<900).map { "p-\($0)" }
            _ = try await cluster.hubs[0].start(ids.map { Child(Slow.self, id: ChildID($0)) }).result.get()
            var (seen, after) = ([String](), String?.none)
            repeat {
                let page = try await cluster.client.ask(
                    ProcessesAnswer.self, .GET, ["v1", "processes"], query: ["limit": "150", "after": after])
                #expect(page.total == ids.count && page.processes.count == 150)
                (seen, after) = (seen + page.processes.map(\.id), page.next)
            } while after != nil
            #expect(seen == ids.sorted())
        }
    }
}
