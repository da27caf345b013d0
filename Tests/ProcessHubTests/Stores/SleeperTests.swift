// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubCore
import HubStores
import TestSupport
import Testing

@testable import ProcessHub

@Suite("Sleeping processes", .live)
struct SleeperTests {
    private let ids = (0..<30).map { ChildID("m-\($0)") }

    private func hub(
        _ name: NodeName, _ disk: Disk, beside other: Hub? = nil, repairDelay: Duration = .seconds(600),
        diverges: Bool = false
    ) async throws -> Hub {
        let seed = try await other?.node.whenListening()
        return try Hub("h", on: testNode(name, discovery: .seeds(seed.map { [$0] } ?? []))) {
            $0.processes = [Meter.self, Page.self]
            $0.store = disk
            $0.formerMembersTime = repairDelay
            if diverges { $0.partition = .divergence }
        }
    }

    /// Leaves a meter asleep at 7 under each id.
    private func putToSleep(_ ids: [ChildID], in hub: Hub) async throws {
        for id in ids {
            _ = try await hub.process(id, as: Meter.self, orStart: .init(), idle: .seconds(1)).add(7)
        }
        try await eventually { !ids.contains(where: hub.runtime.isKnown) }
    }

    private func count(_ ids: [ChildID], on disk: Disk) -> Int {
        (try? disk.read(ids.map { .init(hub: "h", part: .state, child: $0) }).count) ?? 0
    }

    @Test("starting a sleeping id never replaces its state, even after a restart", arguments: [true, false])
    func start(isShared: Bool) async throws {
        let disk = Disk(isShared: isShared)
        let earlier = try await hub("a", disk)
        try await running(earlier.node) { try await putToSleep(["m"], in: earlier) }
        let hub = try await hub("a", disk)
        let early = hub.start([Child(Meter.self, id: "m"), Child(Meter.self, id: "new")])
        try await running(hub.node) {
            #expect(try await early.result.ids == ["new"])
            #expect(await failure { try await hub.start(Meter.self, id: "m") }?.code == .alreadyStarted)
            var options = StartOptions(existing: .keep)
            let other = await failure { [options] in try await hub.start(Page.self, id: "m", "", options: options) }
            #expect(other?.code == .alreadyStarted)
            options.onFailure = .rollBack
            let undone = hub.start(
                [Child(Meter.self, id: "m"), Child(SafeMeter.self, id: "unknown")], options: options)
            #expect(try await undone.result.isRolledBack)
            #expect(try await undone.result.rolledBack.isEmpty, "it existed before")
            #expect(try await hub.start(Meter.self, id: "m", options: options).add(1) == 8)
            try await hub.stop("m")
            #expect(try await hub.start(Meter.self, id: "m").add(1) == 1)
        }
    }

    @Test("an update wakes a process, and its new tags survive the next sleep")
    func update() async throws {
        let hub = try await hub("a", Disk(isShared: true))
        try await running(hub.node) {
            try await putToSleep(["m"], in: hub)
            try await eventually { await failure { try await hub.update("m", tags: ["gold"]) } == nil }
            try await eventually { !hub.runtime.isKnown("m") }
            #expect(try await hub.runtime.sleeping(["m"]).first?.child.tags == ["gold"])
        }
    }

    @Test("a stop that races with falling asleep succeeds and erases the state")
    func stop() async throws {
        let hub = try await hub("a", Disk(isShared: true))
        try await running(hub.node) {
            for id in ids {
                _ = try await hub.process(id, as: Meter.self, orStart: .init(), idle: .seconds(600)).add(7)
                let instance = try #require(hub.node.calls.table.instance(ProcessID(hub: "h", child: id)))
                instance.post(.idled)
                await instance.untilEnded()
                try await hub.stop(id)
                #expect(try await hub.runtime.sleeping([id]).first == nil)
            }
        }
    }

    @Test("a node that leaves hands its sleeping states to a member with an empty disk")
    func leave() async throws {
        let first = try await hub("a", Disk(isShared: false))
        try await running(first.node) {
            try await putToSleep(ids, in: first)
            try await first.stop(ids[0])
            // Together these are too large for an ordinary message.
            let pages = (0..<10).map { ChildID("a-\($0)") }
            for id in pages {
                let page = try first.process(id, as: Page.self, orStart: "", idle: .milliseconds(300))
                try await page.write(String(repeating: "x", count: 9_000))
            }
            try await eventually { first.knownChildren().isEmpty }
            let disk = Disk(isShared: false)
            let second = try await hub("b", disk, beside: first)
            try await running(second.node) {
                try await eventually { first.members.count == 2 && second.members.count == 2 }
                first.node.leave()
                try await eventually { second.members.count == 1 }
                #expect(count(pages, on: disk) == pages.count)
                #expect(await failure { try await second.start(Meter.self, id: ids[1]) }?.code == .alreadyStarted)
                for id in ids.dropFirst() { #expect(try await second.process(id, as: Meter.self).add(1) == 8) }
                #expect(try await second.start(Meter.self, id: ids[0]).add(1) == 1)
            }
        }
    }

    @Test("the remaining members restore the second copy of each state after a node is lost", .needs(.fullRun))
    func repair() async throws {
        let disks = (0..<3).map { _ in Disk(isShared: false) }
        let first = try await hub("a", disks[0], repairDelay: .zero)
        try await running(first.node) {
            try await putToSleep(ids, in: first)
            let second = try await hub("b", disks[1], beside: first, repairDelay: .zero)
            try await running(second.node) {
                try await eventually { count(ids, on: disks[1]) == ids.count }
                let third = try await hub("c", disks[2], beside: first, repairDelay: .zero)
                try await running(third.node) {
                    try await eventually { second.members.count == 3 && third.members.count == 3 }
                    await first.crash()
                    try await eventually { count(ids, on: disks[2]) == ids.count }
                }
            }
        }
    }

    @Test(
        "a process does not start empty when the node that ran alone is lost soon after another joined",
        .needs(.fullRun),
        arguments: [false, true])
    func onlyCopy(diverges: Bool) async throws {
        let first = try await hub("a", Disk(isShared: false), diverges: diverges)
        try await running(first.node) {
            try await putToSleep(["m"], in: first)
            #expect(try await !first.node.drain().isComplete)
            first.node.uncordon()
            let second = try await hub("b", Disk(isShared: false), beside: first, diverges: diverges)
            try await running(second.node) {
                try await eventually { second.members.count == 2 && second.runtime.storage?.hasSleepers == true }
                await first.crash()
                try await eventually { second.members.count == 1 }
                let meter = try second.process("m", as: Meter.self, orStart: .init(), idle: .seconds(600))
                #expect(await failure { try await meter.add(1) }?.code == (diverges ? .notStored : .partitioned))
            }
        }
    }

    @Test("a process does not start empty while the only disk with its state fails, and a drain reports that disk")
    func failingDisk() async throws {
        let disk = Disk(isShared: false)
        let first = try await hub("a", disk)
        try await running(first.node) {
            try await putToSleep(["m"], in: first)
            let second = try await hub("b", Disk(isShared: false), beside: first)
            try await running(second.node) {
                try await eventually { first.members.count == 2 && second.members.count == 2 }
                disk.set(isAway: true)
                let meter = try second.process("m", as: Meter.self, orStart: .init(), idle: .seconds(600))
                #expect(await failure { try await meter.add(1) }?.code == .notStored)
                #expect(try await !first.node.drain().isComplete)
                disk.set(isAway: false)
                #expect(try await first.node.drain().isComplete)
                try await eventually { await failure { try await meter.add(0) } == nil }
                #expect(try await meter.add(1) == 8)
            }
        }
    }
}
