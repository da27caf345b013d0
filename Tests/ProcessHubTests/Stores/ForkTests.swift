// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubStores
import HubWire
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

@Suite("Histories that fork", .live)
struct ForkTests {
    private func hub(
        _ name: NodeName, _ disk: Disk?, waits: Bool = false, formerMembersTime: Duration = .milliseconds(300)
    ) throws -> Hub {
        try Hub("h", on: testNode(name)) {
            ($0.processes, $0.store) = ([SafeMeter.self, Tab.self, CopiedMeter.self], disk)
            if disk == nil { ($0.processes, $0.redundancy) = ([CopiedMeter.self], .replicated(2)) }
            $0.formerMembersTime = formerMembersTime
            if !waits { $0.partition = .divergence }
        }
    }

    private func join(_ hubs: Hub...) async throws {
        for hub in hubs.dropFirst() { try hub.node.connect(to: try await hubs[0].node.whenListening()) }
        try await eventually { hubs.allSatisfy { $0.members.count == hubs.count } }
    }

    private func count(_ id: ChildID, in hub: Hub) async -> Int? {
        try? await hub.process(id, as: SafeMeter.self).add(0)
    }

    @Test("a new node that starts first wipes nothing, and what it acknowledged can be read, restored and discarded")
    func newNodeFirst() async throws {
        let disks = (Disk(isShared: false), Disk(isShared: false))
        let earlier = try hub("a", disks.0)
        try await running(earlier.node) {
            let meter = try await earlier.start(SafeMeter.self, id: "m")
            for _ in 0..<30 { _ = try await meter.add(1) }
        }

        let (old, new) = (try hub("a", disks.0), try hub("b", disks.1))
        let told = Journal()
        for hub in [old, new] { try hub.addHooks([.on(.stateSetAside, id: "t") { told.note($0.child.rawValue) }]) }
        try await running(old.node, new.node) {
            #expect(try await new.start(SafeMeter.self, id: "m").add(100) == 100)
            try await join(old, new)
            try await eventually { old.forkedStates().count == 1 && new.forkedStates().count == 1 }
            try await eventually { await count("m", in: new) == 30 && told.entries == ["m"] }

            let aside = try #require(new.forkedStates().first)
            #expect(aside.child == "m" && aside.kind == SafeMeter.kind)
            for hub in [old, new] { #expect(try await hub.read(aside, as: SafeMeter.self) == 100) }
            #expect(await failure { try await new.read(aside, as: Tab.self) }?.code == .wrongKind)

            try await old.restore(aside)
            #expect(await count("m", in: new) == 100)
            try await new.discard(aside)
            #expect(await failure { try await new.restore(aside) }?.code == .unknownProcess)
            try await eventually { old.forkedStates().count == 1 && old.forkedStates() == new.forkedStates() }
        }

        let first = try hub("a", disks.0)
        try await running(first.node) {
            try await first.whenReady()
            let replaced = try #require(first.forkedStates().first)
            #expect(first.forkedStates().count == 1)
            #expect(try await first.read(replaced, as: SafeMeter.self) == 30)
        }
    }

    @Test("erasing a process discards its states that were set aside, on every member")
    func erasing() async throws {
        let disk = Disk(isShared: false)
        let earlier = try hub("a", disk)
        try await running(earlier.node) {
            let meter = try await earlier.start(SafeMeter.self, id: "m")
            for _ in 0..<30 { _ = try await meter.add(1) }
        }
        let (old, new) = (try hub("a", disk), try hub("b", Disk(isShared: false)))
        try await running(old.node, new.node) {
            _ = try await new.start(SafeMeter.self, id: "m").add(100)
            try await join(old, new)
            try await eventually { old.forkedStates().count == 1 && new.forkedStates().count == 1 }
            try await eventually { await count("m", in: new) == 30 }
            try await new.erase("m")
            #expect(new.forkedStates().isEmpty)
            try await eventually { old.forkedStates().isEmpty }
        }
    }

    @Test(
        "a kind that resolves conflicts gets both states, asleep or awake",
        arguments: [nil, Duration.milliseconds(200)])
    func merges(idle: Duration?) async throws {
        let hubs = [try hub("a", Disk(isShared: false)), try hub("b", Disk(isShared: false))]
        try await running(hubs[0].node, hubs[1].node) {
            for (number, hub) in hubs.enumerated() {
                try await hub.whenReady()
                let tab =
                    if let idle {
                        try hub.process("t", as: Tab.self, orStart: .init(), idle: idle)
                    } else {
                        try await hub.start(Tab.self, id: "t")
                    }
                #expect(try await tab.add(number) == [number])
            }
            if idle != nil { try await eventually { hubs.allSatisfy { $0.knownChildren().isEmpty } } }
            try await join(hubs[0], hubs[1])
            try await eventually { (try? await hubs[0].process("t", as: Tab.self).add(0)) == [0, 1] }
            #expect(hubs.allSatisfy { $0.forkedStates().isEmpty })
        }
    }

    @Test("without a store, the loser of a partition is set aside in memory")
    func inMemory() async throws {
        let hubs = [try hub("a", nil), try hub("b", nil)]
        try await running(hubs[0].node, hubs[1].node) {
            let longer = try await hubs[0].start(CopiedMeter.self, id: "m")
            for _ in 0..<5 { _ = try await longer.add(1) }
            _ = try await hubs[1].start(CopiedMeter.self, id: "m").add(70)
            try await join(hubs[0], hubs[1])
            try await eventually { hubs.allSatisfy { $0.forkedStates().count == 1 } }
            #expect(try await hubs[1].read(try #require(hubs[1].forkedStates().first), as: CopiedMeter.self) == 70)
            try await eventually { (try? await longer.add(0)) == 5 }
        }
    }

    @Test("with a shared store, the unsaved changes of a losing instance are set aside, and any node restores them")
    func sharedStore() async throws {
        let disk = Disk(isShared: true)
        let hubs = try ["a", "b"].map { name in
            try Hub("h", on: testNode(NodeName(name))) {
                ($0.processes, $0.store) = ([SeldomSaved.self], disk)
                $0.partition = .divergence
            }
        }
        try await running(hubs[0].node, hubs[1].node) {
            for hub in hubs { try await hub.whenReady() }
            let shorter = try await hubs[0].start(SeldomSaved.self, id: "m")
            try await eventually { try await hubs[0].runtime.storage?.load(["m"]).isEmpty == false }
            _ = try await hubs[1].start(SeldomSaved.self, id: "m")
            let longer = try hubs[1].process("m", as: SeldomSaved.self)
            for _ in 0..<9 { _ = try await longer.add(1) }
            _ = try await shorter.add(70)
            try await join(hubs[0], hubs[1])
            try await eventually { hubs.allSatisfy { $0.forkedStates().count == 1 } }
            #expect(try await shorter.add(0) == 9)

            let aside = try #require(hubs[0].forkedStates().first)
            for hub in hubs {
                try await hub.restore(aside)
                #expect(try await longer.add(1) == 71)
            }
        }
    }

    @Test(
        "a directory that starts alone makes an unclean failover, unless it is told to wait", arguments: [false, true])
    func alone(waits: Bool) async throws {
        let disks = (0..<3).map { _ in Disk(isShared: false) }
        let hubs = [try hub("a", disks[0]), try hub("b", disks[1]), try hub("c", disks[2])]
        let backup = Disk(isShared: false)
        try await running(hubs[0].node, hubs[1].node, hubs[2].node) {
            try await join(hubs[0], hubs[1], hubs[2])
            _ = try await hubs[0].start(SafeMeter.self, id: "m").add(1)
            try await hubs[0].move("m", to: "a")
            #expect(await count("m", in: hubs[0]) == 1)
            let keys = [
                StoredRecord.Key(hub: "h", part: .state, child: "m"), .init(hub: "h", part: .child, child: "m"),
            ]
            _ = try backup.write(disks[0].read(keys + [.init(hub: "h", part: .hub, child: StoredForm.roster)]))
        }

        let alone = try hub("a", backup, waits: waits)
        try await running(alone.node) {
            if waits {
                try await eventually { alone.knownChild("m")?.failures ?? 0 > 1 }
                alone.resetClusterSize()
            }
            try await eventually { await count("m", in: alone) == 1 }
        }
    }
}

distributed actor CopiedMeter: Replicated {
    static var replication: CopyPace { .synchronous }
    private var count = 0
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    func prepareHandoverState() -> Int { count }
    func alterHandoverState(_ received: Int) { count = received }

    distributed func add(_ n: Int) -> Int {
        count += n
        return count
    }
}

distributed actor SeldomSaved: Handover {
    static var saving: CopyPace { .every(.seconds(3_600)) }
    private var count = 0
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    func prepareHandoverState() -> Int { count }
    func alterHandoverState(_ received: Int) { count = received }

    distributed func add(_ n: Int) -> Int {
        count += n
        return count
    }
}
