// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubCore
import HubStores
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

/// Tells how often its state was taken.
distributed actor Dial: Handover {
    static var saving: CopyPace { .synchronous }
    static var reads: Set<MethodName> { ["snapshots()"] }
    static var ignoredWarnings: Set<KindWarning> { [.changingRead] }
    private var value = 0
    private var taken = 0
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    func prepareHandoverState() -> Int {
        taken += 1
        return value
    }
    func alterHandoverState(_ received: Int) { value = received }

    distributed func set(_ new: Int) -> Int {
        defer { value = new }
        return value
    }
    distributed func snapshots() -> Int { taken }
}

@Suite("Calls that change nothing", .live)
struct UnchangedStateTests {
    private func run(_ disks: [Disk], _ body: @escaping @Sendable (Cluster) async throws -> Void) async throws {
        let left = Left(disks)
        try await Cluster.run(
            2,
            configure: {
                $0.processes = [Dial.self]
                $0.store = left.disks.withLock { $0.removeFirst() }
            }, body: body)
    }

    private final class Left: Sendable {
        let disks: Mutex<[Disk]>
        init(_ disks: [Disk]) { self.disks = Mutex(disks) }
    }

    @Test("a call that changes nothing writes nothing, and the next change is stored", arguments: [true, false])
    func writesNothing(isShared: Bool) async throws {
        let first = Disk(isShared: isShared)
        let disks = [first, isShared ? first : Disk(isShared: false)]
        let stored: @Sendable () throws -> [StoredRecord] = {
            try disks.flatMap { try $0.read([.init(hub: "h", part: .state, child: "d")]) }
        }
        try await run(disks) { cluster in
            let dial = try await cluster.hubs[0].start(Dial.self, id: "d")
            _ = try await dial.set(7)
            // A change of members would write it again.
            try await eventually {
                let before = try stored()
                for hub in cluster.hubs { #expect(try await hub.process("d", as: Dial.self).set(7) == 7) }
                return try before.count == 2 && stored() == before
            }
            let before = try stored()
            _ = try await dial.set(8)
            #expect(zip(try stored(), before).allSatisfy { $0 != $1 })
        }
        try await run(disks) { cluster in
            try await cluster.agree(on: ["d"])
            #expect(try await cluster.hubs[1].process("d", as: Dial.self).set(8) == 8)
        }
    }

    @Test("no state is taken after a read, nor while a process without run() is idle")
    func takesNothing() async throws {
        let disk = Disk(isShared: true)
        try await run([disk, disk]) { cluster in
            let dial = try await cluster.hubs[0].start(Dial.self, id: "d")
            _ = try await dial.set(7)
            try await eventually {
                let before = try await dial.snapshots()
                try await Task.sleep(for: Limits.copyIdle * 1.2)
                return try await dial.snapshots() == before
            }
        }
    }
}
