// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import Synchronization
import TestSupport
import Testing

/// What the processes of one test do in each phase of their lives, and what they have done.
final class Script: Sendable {
    typealias Step = @Sendable (ProcessContext) async throws -> Void
    enum Phase: String { case `init`, run, terminate, call }
    struct Failure: Error, CustomStringConvertible { var description = "broken" }

    let log = Logbook()
    private let steps = Mutex<[String: Step]>([:])

    func on(_ phase: Phase, of id: ChildID, _ step: Step?) { steps.withLock { $0["\(phase) \(id)"] = step } }

    /// Logs the phase when it is over.
    func play(_ phase: Phase, _ context: ProcessContext) async throws {
        let name = "\(phase) \(context.id.child)"
        try await steps.withLock { $0[name] }?(context)
        log.add(name)
    }

    /// The processes that have finished this phase, in that order.
    func finished(_ phase: Phase) -> [String] {
        log.lines.filter { $0.hasPrefix("\(phase) ") }.map { String($0.dropFirst(phase.rawValue.count + 1)) }
    }
}

distributed actor Branch: Handover {
    static func configure(restarts: inout RestartSettings) { restarts.giveUpAfter = 2 }
    private var items: [String] = []

    init(_ version: Int, actorSystem: HubActorSystem) async throws {
        self.actorSystem = actorSystem
        try await context.dependency(Script.self).play(.`init`, context)
    }

    func run() async throws { try await context.dependency(Script.self).play(.run, context) }

    func terminate(_ reason: TerminationReason) async {
        try? context.dependency(Script.self).log.add("\(context.id.child) ends \(reason) with \(items.sorted())")
        try? await context.dependency(Script.self).play(.terminate, context)
    }

    @discardableResult
    distributed func add(_ item: String) -> [String] {
        items.append(item)
        return items
    }

    distributed func act() async throws { try await context.dependency(Script.self).play(.call, context) }
    distributed func formerNode() -> NodeName? { context.formerNode }
    distributed func mind(_ other: Branch) async throws { try await watch(other) { try await $0.ended($1) } }
    distributed func mind(also other: Branch) async throws { try await watch(other) { try await $0.noted($1) } }
    distributed func forget(_ other: Branch) { unwatch(other) }
    distributed func noted(_ end: ProcessEnd) throws { try context.dependency(Script.self).log.add("noted \(end.id)") }

    distributed func ended(_ end: ProcessEnd) throws {
        let cause = end.cause.map { "\($0)" } ?? "none"
        try context.dependency(Script.self).log.add("heard \(end.id) \(end.reason) \(cause)")
    }

    func prepareHandoverState() -> [String] { items }
    func alterHandoverState(_ received: [String]) { items = received }
}

extension Hub {
    func branch(_ id: ChildID) throws -> Branch { try process(id, as: Branch.self) }
}

extension Script {
    static let stores = [TestStore.none, .shared]
    static let ids: [ChildID] = ["root", "mid", "leaf", "twig"]

    /// `mid` and `twig` are children of `root`, and `leaf` is a child of `mid`.
    static func tree(shutdown: Duration = .seconds(60)) -> [Child] {
        zip(ids, [nil, "root", "mid", "root"]).map { Child(Branch.self, id: $0, 1, parent: $1, shutdown: shutdown) }
    }

    func run(
        nodes: Int = 2, store: TestStore = .none, tree: [Child] = tree(),
        configure: @escaping @Sendable (inout HubConfiguration) -> Void = { _ in },
        _ body: (TestCluster) async throws -> Void
    ) async throws {
        try await withTestCluster(nodes: nodes, store: store) {
            $0.processes = [Branch.self]
            $0.dependencies[Script.self] = self
            configure(&$0)
        } body: { cluster in
            try await cluster.hub.start(tree).result.get()
            try await body(cluster)
        }
    }

    /// Has each child give its id to its parent while it ends.
    func flushToParents() {
        for child in Self.tree().dropFirst() {
            on(.terminate, of: child.id) { context in
                try await Task.sleep(for: .milliseconds(20))
                try await context.hub.branch(child.parent ?? "").add(child.id.rawValue)
            }
        }
    }

    func expectFlushed(reason: TerminationReason = .stopped, sourceLocation: SourceLocation = #_sourceLocation) {
        let expected = ["mid ends \(reason) with \(["leaf"])", "root ends \(reason) with \(["mid", "twig"])"]
        #expect(log.lines.filter(expected.contains) == expected, "\(log.lines)", sourceLocation: sourceLocation)
    }
}

@Suite("The order of a tree's starts", .live)
struct TreeStartTests {
    private let script = Script()

    @Test("a child waits for its parent's initializer, also after a move and a crash", arguments: Script.stores)
    func order(store: TestStore) async throws {
        for id in ["root", "mid"] as [ChildID] {
            script.on(.`init`, of: id) { context in
                // A call to another process ends no wait.
                _ = try? await context.hub.branch("stranger").add("")
                try await Task.sleep(for: .milliseconds(100))
            }
        }
        func expectOrder() {
            let order = script.finished(.`init`)
            #expect(order.count == 4 && order.filter { $0 != "twig" } == ["root", "mid", "leaf"] && order[0] == "root")
            _ = script.log.take()
        }
        try await script.run(nodes: 3, store: store) { cluster in
            expectOrder()
            let source = try cluster.host(of: "root")
            let target: NodeName = source == "c" ? "b" : "c"
            try await cluster.hub.move("root", to: target)
            try await cluster.settle()
            expectOrder()
            #expect(try await cluster.hub.branch("leaf").formerNode() == source)
            try await cluster.crash(target)
            #expect(try await cluster.hub.branch("leaf").formerNode() == nil)
            try await cluster.settle()
            expectOrder()
        }
    }

    @Test("an initializer that starts or calls a descendant does not wait for itself", arguments: 0..<3)
    func awaited(way: Int) async throws {
        let child = Child(Branch.self, id: "new", 1, parent: "root")
        let step: Script.Step = { context in
            try await context.hub.start([child], options: .init(existing: .keep)).result.get()
            try await context.hub.branch("leaf").add("")
        }
        script.on(.call, of: "helper", step)
        try await script.run(nodes: 3) { cluster in
            try await cluster.hub.move("root", to: "c")
            try await cluster.hub.start(Branch.self, id: "helper", 1)
            try await cluster.settle()
            // The helper is on the node that takes the tree over in one case, and elsewhere in the other.
            try await cluster.hub.move("helper", to: way == 1 ? "a" : "b")
            script.on(.`init`, of: "root") {
                if way == 0 { try await step($0) } else { try await $0.hub.branch("helper").act() }
            }
            _ = script.log.take()
            try await cluster.crash("c")
            try await cluster.hub.branch("twig").add("")
            #expect(script.finished(.`init`) == ["new", "mid", "leaf", "root", "twig"])
        }
    }

    @Test("the children of a parent that fails to start go on without it")
    func failing() async throws {
        try await script.run(nodes: 3) { cluster in
            script.on(.`init`, of: "root") { _ in throw Script.Failure() }
            try await cluster.crash(cluster.host(of: "root"))
            #expect(try await cluster.hub.branch("leaf").add("a") == ["a"])
        }
    }

    @Test("a parent's restart revives a child, and restarts all if its kind asks for that", arguments: [false, true])
    func restarts(all: Bool) async throws {
        try await script.run(configure: { $0.restarts.restartsChildren = all }) { cluster in
            let hub = cluster.hub
            try await hub.branch("leaf").add("kept")
            script.on(.run, of: "twig") { _ in throw Script.Failure() }
            try? await hub.restart("twig")
            try await eventually { hub.knownChild("twig")?.hasGivenUp == true }
            script.on(.run, of: "twig", nil)
            script.on(.`init`, of: "root") { _ in try await Task.sleep(for: .milliseconds(50)) }
            _ = script.log.take()
            try await hub.restart("root")
            try await cluster.settle()
            let order = script.finished(.`init`)
            #expect(
                order.first == "root" && order.sorted() == (all ? ["leaf", "mid", "root", "twig"] : ["root", "twig"]))
            #expect(try await hub.branch("leaf").add("") == ["kept", ""])
        }
    }

    @Test("a parent that has given up with its child brings it back when it is restarted")
    func bothGiveUp() async throws {
        try await script.run { cluster in
            let hub = cluster.hub
            for id in ["twig", "root"] as [ChildID] {
                script.on(.run, of: id) { _ in throw Script.Failure() }
                try? await hub.restart(id)
                try await eventually { hub.knownChild(id)?.hasGivenUp == true }
            }
            try await eventually { hub.knownChild("twig")?.hasGivenUp == true }
            try await cluster.settle()
            for id in ["twig", "root"] as [ChildID] { script.on(.run, of: id, nil) }
            try await hub.restart("root")
            #expect(try await hub.branch("twig").add("a") == ["a"])
        }
    }

    @Test("a start that waits for a label names it")
    func label() async throws {
        try await script.run(tree: []) { cluster in
            let error = await #expect(throws: HubError.self) {
                try await cluster.hub.start(
                    Branch.self, id: "x", 1, requires: ["region": "eu"], options: .init(deadline: .milliseconds(300)))
            }
            #expect(error?.code == .deadlineExceeded && error?.message.contains("region=eu") == true, "\(error as Any)")
        }
    }
}

@Suite("The order of a tree's stops", .live)
struct TreeStopTests {
    private let script = Script()

    @Test("children end first, and can call their parents", arguments: Script.stores + [.perNode])
    func order(store: TestStore) async throws {
        script.flushToParents()
        try await script.run(store: store) { cluster in
            try await cluster.hub.branch("leaf").add("erased")
            try await cluster.hub.stop("root")
            script.expectFlushed()
            #expect(script.finished(.terminate).count == 4)
            try await cluster.hub.start(Script.tree()).result.get()
            #expect(try await cluster.hub.branch("leaf").add("") == [""])
        }
    }

    @Test("so they do when the last node shuts down")
    func shutdown() async throws {
        script.flushToParents()
        try await script.run(nodes: 1) { cluster in
            try await cluster.hub(on: "a").shutDown()
            script.expectFlushed(reason: .shutdown)
        }
    }

    @Test("so they do when the parent stops itself, or awaits its stop", arguments: Script.stores, [false, true])
    func own(store: TestStore, awaits: Bool) async throws {
        script.flushToParents()
        script.on(.call, of: "root") { if awaits { try await $0.hub.stop("root") } else { $0.stop() } }
        try await script.run(store: store) { cluster in
            try await cluster.hub.branch("root").act()
            try await eventually { cluster.hub.knownChildren().isEmpty }
            script.expectFlushed()
        }
    }

    @Test("a descendant that awaits the stop ends after it", arguments: Script.stores, [false, true])
    func inside(store: TestStore, throughOtherNode: Bool) async throws {
        script.on(.call, of: "helper") { try await $0.hub.stop("root") }
        script.on(.call, of: "leaf") {
            if throughOtherNode { try await $0.hub.branch("helper").act() } else { try await $0.hub.stop("root") }
        }
        try await script.run(store: store) { cluster in
            try await cluster.hub.start(Branch.self, id: "helper", 1)
            try await cluster.hub.move("helper", to: cluster.host(of: "root") == "a" ? "b" : "a")
            _ = script.log.take()
            try await cluster.hub.branch("leaf").act()
            try await eventually { cluster.hub.knownChildren().count == 1 && script.finished(.terminate).count == 4 }
            #expect(script.finished(.terminate).contains("leaf"))
        }
    }

    @Test(
        "a child's init or terminate that awaits the stop does not hold it up", arguments: Script.stores, [false, true])
    func insideTransition(store: TestStore, isStarting: Bool) async throws {
        try await script.run(store: store) { cluster in
            script.on(isStarting ? .`init` : .terminate, of: "leaf") { try await $0.hub.stop("root") }
            _ = script.log.take()
            try? await isStarting ? cluster.hub.restart("leaf") : cluster.hub.stop("root")
            try await eventually { cluster.hub.knownChildren().isEmpty }
            try await eventually { script.finished(isStarting ? .`init` : .terminate).contains("leaf") }
        }
    }

    @Test("meanwhile the parent serves calls, but gets no children and no reports", arguments: Script.stores)
    func meanwhile(store: TestStore) async throws {
        script.on(.terminate, of: "twig") { [log = script.log] _ in try await eventually { log.lines.contains("go") } }
        script.on(.call, of: "root") { try await $0.hub.branch("mid").add("") }
        try await script.run(store: store) { cluster in
            let hub = try cluster.hub(on: cluster.host(of: "root") == "a" ? "b" : "a")
            let root = try hub.branch("root")
            try await root.mind(hub.start(Branch.self, id: "stranger", 1))
            async let stop: Void = hub.stop("root")
            try await eventually { script.finished(.terminate).contains("mid") }
            try await hub.stop("stranger")
            #expect(try await root.add("served") == ["served"])
            let error = await #expect(throws: RemoteError.self) { try await root.act() }
            #expect("\(error as Any)".contains("processStopped"))
            let late = try await hub.start([Child(Branch.self, id: "late", 1, parent: "root")]).result
            #expect(late.errors.first?.error.code == .unknownProcess)
            script.log.add("go")
            try await stop
            #expect(!script.log.lines.contains { $0.hasPrefix("heard") })
        }
    }

    @Test("the parent waits only for the longest shutdown time of its descendants")
    func timeLimit() async throws {
        script.on(.terminate, of: "leaf") { _ in try await Task.sleep(for: .seconds(600)) }
        try await script.run(tree: Script.tree(shutdown: .milliseconds(200))) { cluster in
            try await cluster.hub.stop("root")
            #expect(script.finished(.terminate).sorted() == ["mid", "root", "twig"])
        }
    }

    @Test("a crash before the stop is certain erases no child's state")
    func uncertain() async throws {
        script.on(.terminate, of: "twig") { _ in try await Task.sleep(for: .seconds(2)) }
        try await script.run(nodes: 3, store: .shared) { cluster in
            let host = try cluster.host(of: "root")
            try await cluster.hub.branch("leaf").add("kept")
            // The request ends with its node.
            _ = try cluster.hub(on: host).stop(["root"])
            try await eventually { script.finished(.terminate).contains("mid") }
            try await cluster.crash(host)
            script.on(.terminate, of: "twig", nil)
            #expect(try await cluster.hub.branch("leaf").add("") == ["kept", ""])
        }
    }
}
