// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

private protocol Shelf: Sendable {
    var label: String { get }
}

private struct FakeShelf: Shelf {
    let label: String
}

private distributed actor SystemTarget: HubProcess {
    static var dependencies: [any Any.Type] { [(any Shelf).self, Logbook.self] }
    private let log: Logbook

    init(_: NoArguments, actorSystem: HubActorSystem) throws {
        self.actorSystem = actorSystem
        log = try actorSystem.dependency(Logbook.self)
        log.add("init \(try actorSystem.dependency((any Shelf).self).label)")
    }

    distributed func label() throws -> String { try context.dependency((any Shelf).self).label }

    distributed func mistakes() async -> [String?] {
        [
            await hubError { try context.dependency(Int.self) }?.message,
            await hubError { try actorSystem.dependency(Logbook.self) }?.message,
        ]
    }

    func run() async throws { log.add("run \(try label())") }
    func terminate(_ reason: TerminationReason) { log.add("terminate \((try? label()) ?? "nothing")") }
}

@Suite("Dependencies", .live)
struct DependencyTests {
    @Test("a process gets the dependencies of the node that it runs on, from its initializer to its end")
    func perNode() async throws {
        let log = Logbook()
        try await withTestCluster(nodes: 2) { hub, node in
            hub.processes = [SystemTarget.self]
            hub.dependencies[(any Shelf).self] = FakeShelf(label: node.rawValue)
            hub.dependencies[Logbook.self] = log
        } body: { cluster in
            let target = try await cluster.hub.start(SystemTarget.self, id: "c")
            let first = try cluster.host(of: "c")
            #expect(try await target.label() == first.rawValue)
            try await cluster.advance(by: .zero)
            try await cluster.leave(first)
            try await cluster.advance(by: .zero)
            let second = try cluster.host(of: "c")
            #expect(try await target.label() == second.rawValue)
            let expected = ["init \(first)", "run \(first)", "terminate \(first)", "init \(second)", "run \(second)"]
            #expect(log.lines.sorted() == expected.sorted())
            #expect(try cluster.hub.dependency((any Shelf).self).label == "caller")

            let mistakes = try await target.mistakes()
            #expect(mistakes[0]?.contains("Swift.Int") == true)
            #expect(mistakes[1]?.contains("use context.dependency") == true)
        }
    }

    @Test("a hub that lacks a listed dependency is refused, and the error names the kind and the type")
    func missing() async {
        let error = await hubError {
            try Hub("h", on: Node(name: "a")) {
                $0.processes = [SystemTarget.self]
                $0.dependencies[Logbook.self] = Logbook()
                $0.dependencies[FakeShelf.self] = FakeShelf(label: "under its own type")
            }
        }
        #expect(error?.code == .invalidConfiguration)
        #expect(error?.message.wholeMatch(of: #/SystemTarget needs .*: \w+\.Shelf/#) != nil, "\(error?.message ?? "")")
    }

    @Test("hooks that are awaited and hooks that are not get the dependencies of their own hub")
    func hooks() async throws {
        let (node, logs) = (Node(name: "a"), [Logbook(), Logbook()])
        let hubs = try zip(["one", "two"], logs).map { id, log in
            try Hub(id, on: node) {
                $0.processes = [Notebook.self]
                $0.dependencies[Logbook.self] = log
                $0.hooks = [
                    .alter(id: "log") { child, _ in try Hook.dependency(Logbook.self).add("alter \(child.id)") },
                    .on(.activated, id: "log") { try Hook.dependency(Logbook.self).add("runs \($0.child)") },
                ]
            }
        }
        try await node.run {
            for hub in hubs { try await hub.start(Notebook.self, id: ChildID(hub.id.rawValue)) }
            try await eventually { logs.allSatisfy { $0.lines.count == 2 } }
            #expect(logs.map(\.lines) == [["alter one", "runs one"], ["alter two", "runs two"]])
        }
        #expect(throws: HubError.self) { try Hook.dependency(Logbook.self) }
    }
}
