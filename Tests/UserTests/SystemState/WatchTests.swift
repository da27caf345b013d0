// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubTesting
import ProcessHub
import TestSupport
import Testing

extension WatchTests {
    distributed actor Pump: Replicated {
        struct Dry: Error {}
        static func configure(restarts: inout RestartSettings) { restarts.giveUpAfter = 2 }
        private var isDry = false

        init(_ size: Int, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        func run() async throws { if isDry { throw Dry() } }
        distributed func runDry(_ isDry: Bool = true) { self.isDry = isDry }
        distributed func quit() { context.stop() }
        func prepareHandoverState() -> Bool { isDry }
        func alterHandoverState(_ received: Bool) { isDry = received }
    }

    distributed actor Warden: Replicated {
        struct Upset: Error {}
        private var heard: [String] = []

        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        distributed func mind(_ pumps: [Pump]) async throws { try await watch(pumps) { try await $0.ended($1) } }
        distributed func mind(registrar: Registrar) async throws {
            try await watch(registrar) { try await $0.ended($1) }
        }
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
    distributed actor DeafWarden: Handover {
        static var kind: ProcessKind { Warden.kind }
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        func prepareHandoverState() -> [String] { [] }
        func alterHandoverState(_ received: [String]) {}
    }

    /// Saves nothing.
    distributed actor Onlooker: HubProcess {
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed func mind(_ pump: Pump) async throws { try await watch(pump) { try await $0.ended($1) } }
        distributed func ended(_ end: ProcessEnd) throws { try context.dependency(Logbook.self).add("\(end.id)") }
    }

    distributed actor Registrar: Entity {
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
}

extension TestCluster {
    fileprivate func pumps(_ ids: ChildID...) async throws -> [WatchTests.Pump] {
        var pumps: [WatchTests.Pump] = []
        for id in ids { pumps.append(try await hub.start(WatchTests.Pump.self, id: id, 1)) }
        return pumps
    }

    fileprivate func warden(of pumps: [WatchTests.Pump]) async throws -> WatchTests.Warden {
        let warden = try await hub.start(WatchTests.Warden.self, id: "warden")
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
    private static let kinds: [any HubProcess.Type] = [Pump.self, Warden.self, Onlooker.self, Registrar.self]

    private func run(log: Logbook = Logbook(), _ body: (TestCluster) async throws -> Void) async throws {
        try await Keeping.sharedStore.run(Self.kinds, log: log, body: body)
    }

    @Test("only an end is reported, and once, through moves and crashes of both", arguments: Keeping.tried)
    func once(keeping: Keeping) async throws {
        try await keeping.run([Pump.self, Warden.self]) { cluster in
            let warden = try await cluster.warden(of: cluster.pumps("a", "b"))
            try await cluster.move("a")
            try await cluster.hub.restart("a")
            _ = try await cluster.hub.start(Pump.self, id: "a", 2, options: .init(existing: .update))
            try await cluster.move("warden")
            try await cluster.failOver("a")
            try await cluster.stop("b")
            #expect(try await warden.ends() == ["b stopped"])
            try await cluster.failOver("warden")
            try await cluster.stop("a")
            #expect(try await warden.ends() == ["a stopped", "b stopped"])
        }
    }

    @Test("a watcher that keeps moving misses no stop", .needs(.fullRun))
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
            let sleeper = try cluster.hub.process("s", as: Pump.self, orStart: 1, idle: .seconds(10))
            try await sleeper.runDry(false)
            func expect(_ code: HubError.Code, _ call: () async throws -> Void) async {
                let error = await #expect(throws: RemoteError.self) { try await call() }
                #expect(error.map { "\($0)".contains("\(code): ") } == true)
            }
            for _ in ["awake", "asleep"] {
                await expect(.unsupportedKind) { try await warden.mind(pumps + [sleeper]) }
                try await cluster.advance(by: .seconds(60))
            }
            await expect(.unsupportedKind) { try await warden.mind(registrar: cluster.hub[Registrar.self, "l"]) }
            await expect(.invalidConfiguration) { try await warden.peek(at: pumps[0]) }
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
            let registrar = cluster.hub[Registrar.self, "l"]
            await #expect(throws: (any Error).self) { try await registrar.mind(pumps[0], fails: true) }
            await #expect(throws: (any Error).self) {
                try await cluster.hub.transaction {
                    try await registrar.mind(pumps[1])
                    try await cluster.hub[Registrar.self, "m"].mind(pumps[1], fails: true)
                }
            }
            try await cluster.hub.transaction { try await registrar.mind(pumps[2]) }
            let pending = try await cluster.hub.pending(of: registrar.id.child)
            #expect(pending.watches.map(\.id) == ["c"] && pending.timers == [])
            try await cluster.advance(by: .seconds(3_600))
            try await cluster.restartAll(crashing: true)
            try await cluster.stop("a", "b", "c")
            #expect(try await cluster.hub.pending(of: registrar.id.child).watches == [])
            #expect(try await registrar.ends() == ["c"])
        }
    }

    @Test("a method that throws becomes a dead letter, in an entity after ten attempts", .needs(.fullRun))
    func throwing() async throws {
        try await run { cluster in
            let pumps = try await cluster.pumps("upsetting", "calm")
            let warden = try await cluster.warden(of: pumps)
            let registrar = cluster.hub[Registrar.self, "l"]
            for pump in pumps { try await registrar.mind(pump) }
            try await cluster.stop("upsetting", "calm")
            #expect(try await cluster.hub.deadLetters().map(\.failed.sender.child) == ["warden"])
            try await cluster.advance(by: .seconds(1_000))
            #expect(try await cluster.hub.deadLetters().map(\.failed.send.failures).sorted() == [1, 10])
            #expect(try await warden.ends() == ["calm stopped", "upsetting stopped"])
            #expect(try await registrar.ends() == ["calm"])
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
            try await cluster.settle()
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
                try await hub.start(Warden.self, id: "warden").mind([hub.start(Pump.self, id: "p", 1)])
            }
        }
        func checkRelease(of warden: any HubProcess.Type) async throws {
            try await Hub.checkRelease("test") { ($0.processes, $0.store) = ([Pump.self, warden], store) }
        }
        try await checkRelease(of: Warden.self)
        let refusal = await #expect(throws: ReleaseRefused.self) { try await checkRelease(of: DeafWarden.self) }
        #expect(refusal?.report.kinds.flatMap(\.findings).map(\.subject) == [.timer])
    }
}
