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
        for _ in 0..<300 {
            if (try? await worker.isOnline()) == true { break }
            try await Task.sleep(for: .milliseconds(100))
        }
        try expect(await worker.isOnline(), "the hub has restarted it")
        try expect(await worker.done() == 1, "it still knows of its job")
    }

    func joinANode() async throws {
        print("Give each worker a job, and add a node")
        let ids = hub.knownChildren(tagged: "worker").map(\.id)
        let workers = try ids.map { try hub.process($0, as: Worker.self) }
        for worker in workers { try await worker.work() }

        let node = try await cluster.addNode()
        let moved = try ids.filter { try cluster.host(of: $0) == node }
        try expect(!moved.isEmpty, "node \(node) has taken over \(moved.count) workers with a hot swap")

        var jobs = 0
        for worker in workers { jobs += try await worker.done() }
        try expect(jobs == 13, "the workers still know of all 13 jobs")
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

    private func expect(_ holds: Bool, _ statement: String) throws {
        guard holds else { throw Surprise(expected: statement) }
        print("  \(statement)")
    }
}
