// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubCore
import HubStores
import HubWire
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

/// The next release of ``Meter``, which counts in hundredths.
distributed actor FineMeter: Handover {
    static var kind: ProcessKind { Meter.kind }
    static var stateVersion: Int { 2 }
    static func migrate(_ old: EncodedState) throws -> Int { try old.decode(Int.self) * 100 }
    private var count = 0
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    func prepareHandoverState() -> Int { count }
    func alterHandoverState(_ received: Int) { count = received }
    distributed func add(_ n: Int) -> Int {
        count += n
        return count
    }
}

distributed actor Unversioned: Handover {
    static var stateVersion: Int { 0 }
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    func prepareHandoverState() -> Int { 0 }
    func alterHandoverState(_ received: Int) {}
}

@Suite("Stores and configuration changes", .live)
struct StoreUpgradeTests {
    private func hub(
        _ name: NodeName, _ store: (any HubStore)?, _ kind: any HubProcess.Type = Meter.self, beside other: Hub? = nil
    ) async throws -> Hub {
        let seed = try await other?.node.whenListening()
        return try Hub("h", on: testNode(name, discovery: .seeds(seed.map { [$0] } ?? []))) {
            ($0.processes, $0.store) = ([kind], store ?? .memory)
        }
    }

    @Test("a shared store that is added in a rolling deploy gets the processes that already run")
    func added() async throws {
        let (store, ids) = (MemoryStore(), (0..<20).map { ChildID("m-\($0)") })
        let old = try await hub("a", nil)
        try await running(old.node) {
            for id in ids { _ = try await old.start(Meter.self, id: id).add(7) }
            let new = try await hub("b", store, beside: old)
            try await running(new.node) {
                try await eventually { old.members.count == 2 && new.members.count == 2 }
                old.node.leave()
                try await eventually { new.knownChildren(on: "b").count == ids.count && new.members.count == 1 }
            }
        }
        let restarted = try await hub("c", store)
        try await running(restarted.node) {
            for id in ids {
                let meter = try restarted.process(id, as: Meter.self)
                #expect(try await meter.add(1) == 8)
            }
        }
    }

    @Test("after a rollback, a state of a later version is refused and kept")
    func rollback() async throws {
        let store = MemoryStore()
        let first = try await hub("a", store)
        try await running(first.node) { _ = try await first.start(Meter.self, id: "m").add(7) }
        try await addHundredth(in: store, expecting: 701)
        let back = try await hub("a", store)
        try await running(back.node) { try await eventually(within: 30) { back.knownChild("m")?.failures ?? 0 > 0 } }
        try await addHundredth(in: store, expecting: 702)
    }

    private func addHundredth(in store: MemoryStore, expecting sum: Int) async throws {
        let hub = try await hub("a", store, FineMeter.self)
        try await running(hub.node) {
            let meter = try hub.process("m", as: FineMeter.self)
            #expect(try await meter.add(1) == sum)
        }
    }

    @Test("a hub that is stopped waits for its store")
    func stopped() async throws {
        let store = Disk(isShared: true)
        let hub = try await hub("a", store)
        try await running(hub.node) {
            let meter = try await hub.start(Meter.self, id: "m")
            store.set(isAway: true)
            _ = try await meter.add(7)
            let stopping = Task { await hub.shutDown() }
            try await eventually { hub.runtime.instances.hasEnded("h") && hub.knownChild("m")?.host == nil }
            store.set(isAway: false)
            await stopping.value
            let saved = try #require(try store.read([.init(hub: "h", part: .state, child: "m")]).first)
            #expect(try StoredForm.copy(from: saved.value).0.state.bytes == [7])
        }
    }

    @Test("a store cannot be combined with several active instances of a kind with state")
    func severalActive() {
        #expect(throws: HubError.self) {
            try Hub("h", on: testNode("a")) {
                ($0.processes, $0.store) = ([Meter.self], MemoryStore())
                $0.redundancy = .replicated(2, model: .activeActive)
            }
        }
    }

    @Test("a state version below 1 is refused")
    func version() async throws {
        #expect(await failure { try await hub("a", nil, Unversioned.self) }?.code == .invalidConfiguration)
    }
}
