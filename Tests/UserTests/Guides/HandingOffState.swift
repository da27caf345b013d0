// SPDX-License-Identifier: Apache-2.0

import Handoff
import Logging
import ProcessHub
import ServiceLifecycle
import TestEtcd
import TestSupport
import Testing

enum HandingOffStateGuide {
    // Doc: FirstProcess.md
    actor Visits: Service {
        private var pages: [String: Int] = [:]
        private let handoff: StateHandoff<[String: Int]>

        init(_ handoff: StateHandoff<[String: Int]>) { self.handoff = handoff }

        func count(_ page: String) { pages[page, default: 0] += 1 }

        func run() async throws {
            for await item in handoff.available {  // ends at shutdown
                pages.merge(item.data, uniquingKeysWith: +)
                do { try await item.complete() } catch { print("these visits may be counted twice: \(error)") }
            }
            do {
                try await handoff.leave(pages)  // returns when another node has it too
            } catch {
                print("the visits may be lost: \(error)")  // `alone` if this is the last node
            }
        }
    }
    // Doc: end

    static func program(on node: Node, logger: Logger) -> ServiceGroup {
        // Doc: FirstProcess.md
        let visits = Visits(StateHandoff(on: node))
        let program = ServiceGroup(
            services: [node, visits], gracefulShutdownSignals: [.sigterm, .sigint], logger: logger)
        // Doc: end
        return program
    }

    static func run(_ program: ServiceGroup) async throws {
        // Doc: FirstProcess.md
        try await program.run()
        // Doc: end
    }

    static func begin(_ handoff: StateHandoff<[String: Int]>) async throws -> [String: Int] {
        var pages: [String: Int] = [:]
        for item in try await handoff.claimAll() {
            pages.merge(item.data, uniquingKeysWith: +)
            try await item.complete()
        }
        return pages
    }

    struct Page: Codable {
        var name: String
        var visits: Int
    }

    static func renewed(on node: Node) -> StateHandoff<[Page]> {
        // Doc: HandingOffState.md
        let handoff = StateHandoff<[Page]>(on: node, label: "visits", version: 2) { old in
            try old.decode([String: Int].self).map { Page(name: $0, visits: $1) }
        }
        // Doc: end
        return handoff
    }

    static func list(_ handoff: StateHandoff<[String: Int]>) async throws {
        for item in try await handoff.waiting() {
            print(item.id, item.age, item.claimant ?? "free", item.problem ?? "")
        }
    }

    static func leave(_ pages: [String: Int], _ handoff: StateHandoff<[String: Int]>) async throws {
        let left = try await handoff.leave(pages)
        // On timeout, `unclaimed` names the claimant or the decoding problem.
        try await left.completed(within: .seconds(20))
    }
}

@Suite("Guide to handing off state", .live)
struct HandingOffStateTests {
    typealias Guide = HandingOffStateGuide

    @Test("the program ends normally when the last node leaves, or all at once", arguments: [1, 3])
    func lastNodes(count: Int) async throws {
        let ports = try EtcdServer.freePorts(count).map(Int.init)
        let seeds = Discovery.seeds(ports.map { "127.0.0.1:\($0)" })
        let nodes = ports.map {
            Node(name: NodeName("n\($0)"), listen: .loopback($0), discovery: seeds, logger: GuideCluster.logger)
        }
        let programs = nodes.map { Guide.program(on: $0, logger: GuideCluster.logger) }
        try await withThrowingTaskGroup(of: Void.self) { group in
            for program in programs { group.addTask { try await Guide.run(program) } }
            for node in nodes {
                try await node.whenReady()
                try await eventually { node.members.count == count }
            }
            for program in programs { await program.triggerGracefulShutdown() }
            try await group.waitForAll()
        }
    }

    @Test("visits go from a service that ends to the next one, also to one of the next version")
    func visits() async throws {
        let first = Guide.Visits(StateHandoff(.local, label: "visits"))
        let group = ServiceGroup(services: [first], logger: GuideCluster.logger)
        async let end: Void = group.run()
        for _ in 1...3 { await first.count("/") }
        await group.triggerGracefulShutdown()
        try await end
        let next = StateHandoff<[String: Int]>(.local, label: "visits")
        try await Guide.list(next)
        #expect(try await Guide.begin(next) == ["/": 3])

        async let taken = next.available.first { _ in true }?.complete()
        try await Guide.leave(["/": 4], next)
        _ = try await taken

        let node = Node(name: "a", logger: GuideCluster.logger)
        let renewed = Guide.renewed(on: node)
        try await node.run {
            try await StateHandoff<[String: Int]>(on: node, label: "visits").leave(["/": 5])
            #expect(try await renewed.claimAll().first?.data.first?.visits == 5)
        }
    }
}
