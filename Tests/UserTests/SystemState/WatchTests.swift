// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubTesting
import ProcessHub
import TestSupport
import Testing

private distributed actor Pump: Replicated {
    struct Dry: Error {}
    static func configure(restarts: inout RestartSettings) { restarts.giveUpAfter = 2 }
    private var isDry = false

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    func run() async throws { if isDry { throw Dry() } }
    distributed func runDry(_ isDry: Bool = true) { self.isDry = isDry }
    distributed func quit() { context.stop() }
    func prepareHandoverState() -> Bool { isDry }
    func alterHandoverState(_ received: Bool) { isDry = received }
}

private distributed actor Warden: Replicated {
    struct Upset: Error {}
    private var heard: [String] = []

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func mind(_ pumps: [Pump]) async throws { try await watch(pumps) { try await $0.ended($1) } }
    distributed func mind(ledger: Ledger) async throws { try await watch(ledger) { try await $0.ended($1) } }
    distributed func peek(at pump: Pump) async throws {
        try await watch(pump) { try await $0.note($1.reason.rawValue) }
    }
    distributed func forget(_ pump: Pump) { unwatch(pump) }
    distributed func note(_ text: String) { heard.append(text) }
    distributed func ends() -> [String] { heard.sorted() }

    distributed func ended(_ end: ProcessEnd) throws {
        heard.append("\(end.id) \(end.reason)")
        if end.id == "upsetting" { throw Upset() }
    }

    func prepareHandoverState() -> [String] { heard }
    func alterHandoverState(_ received: [String]) { heard = received }
}

/// A release of ``Warden`` without its method `ended`.
private distributed actor DeafWarden: Handover {
    static var kind: ProcessKind { "Warden" }
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    func prepareHandoverState() -> [String] { [] }
    func alterHandoverState(_ received: [String]) {}
}

/// Saves nothing.
private distributed actor Onlooker: HubProcess {
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    distributed func mind(_ pump: Pump) async throws { try await watch(pump) { try await $0.ended($1) } }
    distributed func ended(_ end: ProcessEnd) throws { try context.dependency(Logbook.self).add("\(end.id)") }
}

private distributed actor Ledger: Entity {
    struct Refused: Error {}
    struct State: Codable { var ends: [ChildID] = [] }
    var state = State()

    distributed func mind(_ pump: Pump, fails: Bool = false) async throws {
        try await watch(pump) { try await $0.ended($1) }
        if fails { throw Refused() }
    }

    distributed func ended(_ end: ProcessEnd) throws {
        state.ends.append(end.id)
        if end.id == "upsetting" { throw Refused() }
    }

    distributed func ends() -> [ChildID] { state.ends }
}

extension TestCluster {
    fileprivate func pumps(_ ids: ChildID...) async throws -> [Pump] {
        var pumps: [Pump] = []
        for id in ids { pumps.append(try await hub.start(Pump.self, id: id)) }
        return pumps
    }

    fileprivate func warden(of pumps: [Pump]) async throws -> Warden {
        let warden = try await hub.start(Warden.self, id: "warden")
        try await warden.mind(pumps)
        return warden
    }

    fileprivate func stop(_ ids: ChildID...) async throws {
        for id in ids { try await hub.stop(id) }
        try await settle()
    }
}

@Suite("Watches", .live)
struct WatchTests {
    private static let kinds: [any HubProcess.Type] = [Pump.self, Warden.self, Onlooker.self, Ledger.self]

    private func run(log: Logbook = Logbook(), _ body: (TestCluster) async throws -> Void) async throws {
        try await Keeping.sharedStore.run(Self.kinds, log: log, body: body)
    }

    @Test("only an end is reported, and once, through moves and crashes of both", arguments: Keeping.tried)
    func once(keeping: Keeping) async throws {
        try await keeping.run([Pump.self, Warden.self]) { cluster in
            let warden = try await cluster.warden(of: cluster.pumps("a", "b"))
            try await cluster.move("a")
            try await cluster.hub.restart("a")
            try await cluster.move("warden")
            try await cluster.failOver("a")
            try await cluster.stop("b")
            #expect(try await warden.ends() == ["b stopped"])
            try await cluster.failOver("warden")
            try await cluster.stop("a")
            #expect(try await warden.ends() == ["a stopped", "b stopped"])
        }
    }

    @Test("a watcher that keeps moving misses no stop")
    func moving() async throws {
        try await withTestCluster {
            $0.processes = [Pump.self, Warden.self]
        } body: { cluster in
            var pumps: [Pump] = []
            for number in 0..<30 { pumps += try await cluster.pumps(ChildID("p\(number)")) }
            let warden = try await cluster.warden(of: pumps)
            for (index, pump) in pumps.enumerated() {
                async let move: Void = cluster.hub.move("warden", to: cluster.nodes[index % 3], deadline: .seconds(120))
                try await cluster.hub.stop(pump.id.child)
                try await move
            }
            try await cluster.settle()
            #expect(try await warden.ends() == pumps.map { "\($0.id.child) stopped" }.sorted())
        }
    }

    @Test("each end has its reason, and one that has happened is reported at once")
    func reasons() async throws {
        try await run { cluster in
            let pumps = try await cluster.pumps("dry", "quits", "gone", "forgotten", "twice")
            try await cluster.stop("gone")
            let warden = try await cluster.warden(of: pumps + [cluster.hub.process("never", as: Pump.self)])
            try await warden.mind([pumps[4]])
            try await warden.forget(pumps[3])
            try await pumps[0].runDry()
            try? await cluster.hub.restart("dry")
            try await pumps[1].quit()
            try await cluster.advance(by: .seconds(5))
            try await cluster.stop("forgotten", "twice")
            let expected = ["dry gaveUp", "gone stopped", "never unknown", "quits stopped", "twice stopped"]
            #expect(try await warden.ends() == expected)
            #expect(try await cluster.hub.pending(of: "warden").watchCount == 0)
        }
    }

    @Test("entities, sleepers and a closure that looks at the end are refused")
    func refusals() async throws {
        try await run { cluster in
            let pumps = try await cluster.pumps("p")
            let warden = try await cluster.warden(of: [])
            let sleeper = try cluster.hub.process("s", as: Pump.self, orStart: .init(), idle: .seconds(10))
            try await sleeper.runDry(false)
            for _ in ["awake", "asleep"] {
                let error = await #expect(throws: HubError.self) { try await warden.mind(pumps + [sleeper]) }
                #expect(error?.code == .unsupportedKind)
                try await cluster.advance(by: .seconds(60))
            }
            let ledger = cluster.hub[Ledger.self, "l"]
            #expect(
                await #expect(throws: HubError.self) { try await warden.mind(ledger: ledger) }?.code == .unsupportedKind
            )
            let error = await #expect(throws: HubError.self) { try await warden.peek(at: pumps[0]) }
            #expect(error?.code == .invalidConfiguration)
            #expect(try await cluster.hub.pending(of: "warden").watches == [])
        }
    }

    @Test("an entity's watch is undone with its call or transaction, and otherwise keeps it awake")
    func entity() async throws {
        try await withTestCluster(store: .shared) {
            $0.processes = Self.kinds
            $0.allowsTransactions = true
        } body: { cluster in
            let pumps = try await cluster.pumps("a", "b", "c")
            let ledger = cluster.hub[Ledger.self, "l"]
            await #expect(throws: (any Error).self) { try await ledger.mind(pumps[0], fails: true) }
            await #expect(throws: (any Error).self) {
                try await cluster.hub.transaction {
                    try await ledger.mind(pumps[1])
                    try await cluster.hub[Ledger.self, "m"].mind(pumps[1], fails: true)
                }
            }
            try await cluster.hub.transaction { try await ledger.mind(pumps[2]) }
            let pending = try await cluster.hub.pending(of: ledger.id.child)
            #expect(pending.watches.map(\.id) == ["c"] && pending.timers == [])
            try await cluster.advance(by: .seconds(3_600))
            try await cluster.restartAll(crashing: true)
            try await cluster.stop("a", "b", "c")
            #expect(try await cluster.hub.pending(of: ledger.id.child).watches == [])
            #expect(try await ledger.ends() == ["c"])
        }
    }

    @Test("a method that throws becomes a dead letter, in an entity after ten attempts")
    func throwing() async throws {
        try await run { cluster in
            let pumps = try await cluster.pumps("upsetting", "calm")
            let warden = try await cluster.warden(of: pumps)
            let ledger = cluster.hub[Ledger.self, "l"]
            for pump in pumps { try await ledger.mind(pump) }
            try await cluster.stop("upsetting", "calm")
            #expect(try await cluster.hub.deadLetters().map(\.failed.sender.child) == ["warden"])
            try await cluster.advance(by: .seconds(1_000))
            #expect(try await cluster.hub.deadLetters().map(\.failed.send.failures).sorted() == [1, 10])
            #expect(try await warden.ends() == ["calm stopped", "upsetting stopped"])
            #expect(try await ledger.ends() == ["calm"])
        }
    }

    @Test("a watch ends with its watcher, and with an instance that saves nothing")
    func endedWatcher() async throws {
        let log = Logbook()
        try await run(log: log) { cluster in
            let pumps = try await cluster.pumps("a", "b")
            let onlooker = try await cluster.hub.start(Onlooker.self, id: "onlooker")
            try await onlooker.mind(pumps[0])
            try await cluster.hub.restart("onlooker")
            try await onlooker.mind(pumps[1])
            _ = try await cluster.warden(of: pumps)
            try await cluster.stop("warden")
            let next = try await cluster.warden(of: [])
            try await cluster.stop("a", "b")
            #expect(try await next.ends() == [] && log.lines == ["b"])
            #expect(try await cluster.hub.deadLetters().isEmpty)
        }
    }

    @Test(
        "a restore is no end, here or in a new cluster", arguments: FullRun.cases([Keeping.sharedStore, .directories]))
    func restore(keeping: Keeping) async throws {
        let path = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
        defer { try? FileManager.default.removeItem(atPath: path) }
        func restoreAndStop(in cluster: TestCluster) async throws {
            try await cluster.hub.restoreBackup(from: path, options: .init(existing: .overwrite))
            try await cluster.move("a")
            try await cluster.move("warden")
            try await cluster.stop("b")
            #expect(try await cluster.hub.process("warden", as: Warden.self).ends() == ["b stopped"])
        }
        try await keeping.run([Pump.self, Warden.self]) { cluster in
            _ = try await cluster.warden(of: cluster.pumps("a", "b"))
            try await cluster.hub.backup(to: path)
            try await restoreAndStop(in: cluster)
        }
        try await keeping.run([Pump.self, Warden.self], body: restoreAndStop)
    }

    @Test("a release that lacks the method of a saved watch is refused")
    func release() async throws {
        let store = MemoryStore()
        let node = Node(name: "a", logger: Logbook().logger)
        let hub = try Hub("test", on: node) { ($0.processes, $0.store) = ([Pump.self, Warden.self], store) }
        try await node.run {
            try await withCallDeadline(.seconds(120)) {
                try await hub.start(Warden.self, id: "warden").mind([hub.start(Pump.self, id: "p")])
            }
        }
        func check(_ warden: any HubProcess.Type) async throws {
            try await Hub.checkRelease("test") { ($0.processes, $0.store) = ([Pump.self, warden], store) }
        }
        try await check(Warden.self)
        let refusal = await #expect(throws: ReleaseRefused.self) { try await check(DeafWarden.self) }
        #expect(refusal?.report.kinds.flatMap(\.findings).map(\.subject) == [.timer])
    }
}
