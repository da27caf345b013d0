// SPDX-License-Identifier: Apache-2.0

import HubTesting
import ProcessHub

/// The steps of the example, in their order. Each prints what happens, and throws if that is not what it should be.
struct Tour {
    struct Surprise: Error { var expected: String }

    let cluster: TestCluster
    private var hub: Hub { cluster.hub }

    func startChildren() async throws {
        print("Start twelve workers and a ledger")
        let workers = (1...12).map { number in
            let queue = number <= 3 ? "mail" : "images"
            return Child(Worker.self, id: "worker-\(number)", .init(queue: queue), tags: ["worker", queue])
        }
        let started = try await hub.start(workers + [Child(Ledger.self, id: "ledger", tags: ["vital"])]).result
        try expect(started.errors.isEmpty, "all children have started")
    }

    func lookUpByTag() async throws {
        print("Look up the tag \"mail\"")
        let ids = hub.knownChildren(tagged: "mail").map(\.id).sorted()
        for id in ids { print("  \(id) does \(try await hub.process(id, as: Worker.self).report())") }
        try expect(ids.count == 3, "three workers have the tag")
    }

    func failAWorker() async throws {
        print("Let worker-1 fail after one job, which the hub logs as an error")
        let worker = try hub.process("worker-1", as: Worker.self)
        try await worker.work()
        try await worker.disconnect()
        // The reference names the process and not its instance, so it also reaches the restarted worker.
        try await expectSoon("the hub has restarted it") { try await worker.isOnline() }
        try expect(await worker.done() == 1, "it still knows of its job")
    }

    func joinANode() async throws {
        print("Give each worker a job with a broadcast, and add a node")
        let ids = try await hub.broadcast(tagged: "worker", as: Worker.self) { try await $0.work() }.get().keys

        let node = try await cluster.addNode()
        let moved = try ids.filter { try cluster.host(of: $0) == node }
        try expect(!moved.isEmpty, "node \(node) has taken over \(moved.count) workers with a hot swap")

        let jobs = try await hub.broadcast(tagged: "worker", as: Worker.self) { try await $0.done() }.get()
        try expect(jobs.values.reduce(0, +) == 13, "the workers still know of all 13 jobs")
    }

    func changeArguments() async throws {
        print("Give worker-1 new arguments")
        let worker = try await hub.start(
            Worker.self, id: "worker-1", .init(queue: "video"), options: .init(existing: .update))
        try expect(await worker.report().hasPrefix("video"), "it does video now")
        try expect(await worker.done() == 2, "it still knows of its two jobs")
    }

    func loseTheQuorum() async throws {
        print("Book 100, and cut the ledger's node off")
        let ledger = try hub.process("ledger", as: Ledger.self)
        _ = try await ledger.book(100)
        let replicas = try hub.replicas("ledger", as: Ledger.self)
        for replica in replicas { print("  the ledger is \(replica.role) on node \(replica.node)") }
        try expect(replicas.count == 2, "our strategy has given it a replica")

        let host = try cluster.host(of: "ledger")
        try await cluster.partition([host])
        do {
            _ = try await cluster.hub(on: host).process("ledger", as: Ledger.self).book(1)
            throw Surprise(expected: "a node without a quorum refuses calls")
        } catch let error as HubError where error.code == .partitioned {
            print("  node \(host) refuses calls, so the balance cannot fork")
        }
        try expect(await ledger.book(10) == 110, "the majority books 10 with the replica, which makes 110")

        print("Heal the network")
        try await cluster.heal()
        try expect(await cluster.hub(on: host).process("ledger", as: Ledger.self).book(0) == 110, "\(host) reads 110")
    }

    func crashANode() async throws {
        let host = try cluster.host(of: "ledger")
        print("Crash node \(host), which runs the ledger")
        try await cluster.crash(host)
        let balance = try await hub.process("ledger", as: Ledger.self).book(0)
        try expect(balance == 110, "the ledger goes on with 110 on node \(cluster.host(of: "ledger"))")
        try expect(hub.knownChildren(tagged: "worker").count == 12, "all twelve workers run on the other nodes")
    }

    func runATeam() async throws {
        print("Start a team with three workers as its children, and move it")
        let team = try await hub.start(Team.self, id: "team")
        let ids: [ChildID] = ["ada", "bob", "eve"]
        try await team.hire(ids)
        let target: NodeName = try cluster.host(of: "team") == "a" ? "b" : "a"
        try await hub.move("team", to: target)
        try await expectSoon("its workers have followed it to node \(target)") {
            try ids.allSatisfy { try cluster.host(of: $0) == target }
        }

        print("Stop bob, and then the team")
        try await hub.stop("bob")
        try await expectSoon("the team's watch has reported bob") { try await team.leavers() == ["bob"] }
        try await hub.stop("team")
        try expect(hub.knownChildren().isEmpty, "ada and eve have stopped with their parent")
    }

    private func expectSoon(_ statement: String, _ holds: () async throws -> Bool) async throws {
        for _ in 0..<300 {
            if (try? await holds()) == true { break }
            try await Task.sleep(for: .milliseconds(100))
        }
        try expect(await holds(), statement)
    }

    private func expect(_ holds: Bool, _ statement: String) throws {
        guard holds else { throw Surprise(expected: statement) }
        print("  \(statement)")
    }
}
