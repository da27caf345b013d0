// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub
import Synchronization
import TestSupport
import Testing

/// Runs a closure of the test in its initializer.
distributed actor Sprout: HubProcess {
    struct Arguments: Codable, Sendable {
        typealias Body = @Sendable (Hub) async throws -> Void
        private static let bodies = Mutex<[Body]>([])
        private var number: Int

        init(_ body: @escaping Body) {
            number = Self.bodies.withLock { bodies in
                bodies.append(body)
                return bodies.count - 1
            }
        }

        var body: Body { Self.bodies.withLock { $0[number] } }
    }

    init(_ arguments: Arguments, actorSystem: HubActorSystem) async throws {
        self.actorSystem = actorSystem
        try await arguments.body(context.hub)
    }

    distributed func ping() {}
}

extension Journal {
    /// Notes how a call ended.
    fileprivate func attempt(_ call: @Sendable () async throws -> Void) async {
        do {
            try await withCallDeadline(timeout) { try await call() }
            note("answered")
        } catch {
            note("\(error)")
        }
    }

    fileprivate func call(_ id: ChildID, in hub: Hub) async {
        await attempt { _ = try await hub.process(id, as: Player.self).value() }
    }

    fileprivate func count(of code: HubError.Code) -> Int {
        entries.count { $0.hasPrefix("\(code): ") && $0.hasSuffix("(notExecuted)") }
    }
}

@Suite("Cycles through starts and ends", .serialized, .live)
struct TransitionTests {
    /// With the parent on each in turn, its child is local once and remote once.
    private static let nodes: [NodeName] = ["a", "b"]

    private func run(_ count: Int = 2, _ body: @escaping @Sendable (Cluster, Journal) async throws -> Void) async throws
    {
        try await Cluster.run(count) {
            $0.processes = [Player.self, Sprout.self]
        } body: {
            try await body($0, Journal())
        }
    }

    private func parent(on node: NodeName, in cluster: Cluster, _ body: @escaping Player.Act.Body) async throws {
        let parent = try await cluster.hubs[0].player("parent", on: node)
        try await eventually { cluster.hubs.allSatisfy { $0.knownChild("parent")?.host?.node == node } }
        try await withCallDeadline(timeout) { try await parent.play(body) }
    }

    @Test(
        "an initializer's call to the process that waits for it fails with the cycle", arguments: nodes, [true, false])
    func initializer(node: NodeName, isOnDemand: Bool) async throws {
        try await run { cluster, journal in
            let arguments = Sprout.Arguments { await journal.call("parent", in: $0) }
            try await parent(on: node, in: cluster) { parent in
                let hub = parent.context.hub
                if !isOnDemand { try await hub.start(Sprout.self, id: "child", arguments) }
                try await hub.process("child", as: Sprout.self, orStart: arguments).ping()
            }
            let cycle = "h/parent.perform(_:) -> h/child.init -> h/parent"
            #expect(journal.entries == ["deadlock: h/parent: the call closes a cycle: \(cycle) (notExecuted)"])
        }
    }

    @Test("cycles are found through nested starts of more children than one probe names")
    func nested() async throws {
        try await run { cluster, journal in
            let leaf = Sprout.Arguments { await journal.call("parent", in: $0) }
            let options = StartOptions(deadline: timeout)
            let branch = Sprout.Arguments { hub in
                let leaves = (0..<300).map { Child(Sprout.self, id: "leaf-\($0)", leaf) }
                _ = try await hub.start(leaves, options: options).result.get()
            }
            try await parent(on: "a", in: cluster) {
                try await $0.context.hub.start(Sprout.self, id: "branch", branch, options: options)
            }
            #expect(journal.count(of: .deadlock) == 300)
        }
    }

    @Test("a start or a call that is not awaited forms no cycle", arguments: [true, false])
    func notAwaited(awaitsStart: Bool) async throws {
        try await run { cluster, journal in
            let arguments = Sprout.Arguments { hub in
                guard awaitsStart else { return await journal.call("parent", in: hub) }
                Task { await journal.call("parent", in: hub) }
                try await Task.sleep(for: .milliseconds(200))
            }
            try await parent(on: "a", in: cluster) { parent in
                let start = parent.context.hub.start([Child(Sprout.self, id: "child", arguments)])
                if awaitsStart { _ = try await start.result } else { try await Task.sleep(for: .milliseconds(200)) }
            }
            try await eventually { !journal.entries.isEmpty }
            #expect(journal.entries == ["answered"])
        }
    }

    @Test("initializers that call each other in a ring do not hold up their starts", arguments: [1, 6])
    func ring(size: Int) async throws {
        try await run { cluster, journal in
            let children = (0..<size).map { place in
                let next = ChildID("s-\((place + 1) % size)")
                let arguments = Sprout.Arguments { hub in
                    journal.note("begun")
                    try await eventually { journal.entries.count >= size }
                    await journal.attempt {
                        try await hub.process(next, as: Sprout.self, orStart: .init { _ in }).ping()
                    }
                }
                return Child(Sprout.self, id: "s-\(place)", arguments)
            }
            _ = try await cluster.hubs[0].start(children, options: StartOptions(deadline: timeout)).result.get()
            #expect(journal.count(of: .deadlock) > 0)
        }
    }

    @Test(
        "a call from terminate to the process that waits for it fails with the cycle", arguments: nodes, [true, false])
    func terminate(node: NodeName, restarts: Bool) async throws {
        try await run { cluster, journal in
            let farewell = Player.Act { if $0.count > 0 { await journal.call("parent", in: $0.context.hub) } }
            try await cluster.hubs[0].player("child", .init(terminate: farewell)).play { $0.count = 1 }
            try await parent(on: node, in: cluster) { parent in
                let hub = parent.context.hub
                if restarts { try await hub.restart("child") } else { try await hub.stop("child") }
            }
            #expect(journal.count(of: .deadlock) == 1)
            #expect(journal.entries.first?.contains("-> h/child.terminate(_:) -> h/parent") == true)
        }
    }

    /// Starts `x` on `a` and `y` on `b`. Once both are in `terminate`, each calls the other.
    private func pair(in cluster: Cluster, _ journal: Journal, staysForBoth: Bool) async throws {
        for (id, other, node) in [("x", "y", "a"), ("y", "x", "b")] as [(ChildID, ChildID, NodeName)] {
            let farewell = Player.Act { player in
                guard player.count > 0 else { return }
                journal.note("\(id) ends")
                try await journal.until("\(other) ends")
                await journal.call(other, in: player.context.hub)
                if staysForBoth { try await eventually { journal.entries.count == 4 } }
            }
            try await cluster.hubs[0].player(id, on: node, .init(terminate: farewell)).play { $0.count = 1 }
        }
        try await cluster.agree(on: ["x", "y"])
    }

    @Test("processes on two nodes that call each other in terminate do not hold up each other's restart")
    func mutualRestart() async throws {
        try await run { cluster, journal in
            try await pair(in: cluster, journal, staysForBoth: false)
            async let first: Void = cluster.hubs[0].restart("x")
            try await cluster.hubs[0].restart("y")
            try await first
            #expect(journal.count(of: .processStopped) > 0)
        }
    }

    @Test(
        "calls from terminate fail at once when all hosts leave, even if another member stays", .needs(.fullRun),
        arguments: [2, 3])
    func hostsLeave(members: Int) async throws {
        try await run(members) { cluster, journal in
            try await pair(in: cluster, journal, staysForBoth: true)
            for node in cluster.nodes { node.cordon() }
            try await eventually { cluster.hubs.allSatisfy { $0.members.allSatisfy { $0.service != .inService } } }
            for node in cluster.nodes.prefix(2) { node.leave() }
            try await eventually { journal.entries.count == 4 }
            #expect(journal.entries.count { $0.contains("no member takes the process") } == 2, "\(journal.entries)")
        }
    }
}
