// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@testable import ProcessHub

@Suite("ReadTable")
struct ReadTableTests {
    private func id(_ child: String, hub: HubID = "h") -> ProcessID { ProcessID(hub: hub, child: ChildID(child)) }
    private func epoch(_ time: UInt64) -> Epoch { Epoch(Stamp(time: time, incarnation: Incarnation(rawValue: 1))) }
    private func route(_ node: NodeName, _ time: UInt64) -> Route { Route(node: node, epoch: epoch(time)) }

    private func desired(
        at hosts: Route..., kind: ProcessKind = "k", tags: Set<String> = [], metadata: [String: MetadataValue] = [:]
    ) -> ReadRow.Content { .desired(kind, metadata: metadata, tags: tags, hosts: hosts) }

    @Test(
        "ids with different bytes are different children, even if canonically equivalent",
        arguments: [("é", "e\u{301}")])
    func unicode(one: String, other: String) {
        let table = ReadTable()
        table.publish(desired(), of: id(one))
        #expect(table[id(one)]?.kind == "k" && table[id(other)] == nil)
        table.publish(desired(kind: "l"), of: id(other))
        #expect(
            table[id(one)]?.kind == "k" && table[id(other)]?.kind == "l" && table.registryEntries(of: "h").count == 2)
    }

    @Test("a child is found on whatever node, however many came and went", .needs(.fullRun))
    func nodes() {
        let table = ReadTable()
        table.publish(desired(at: route("stays", 1)), of: id("other"))
        for time in 1...70_000 as ClosedRange<UInt64> {
            table.publish(desired(at: route(NodeName("n\(time)"), time)), of: id("c"))
            guard table[id("c")]?.route == route(NodeName("n\(time)"), time) else {
                Issue.record("not found on n\(time)")
                return
            }
        }
        #expect(table[id("other")]?.route == route("stays", 1))
    }

    @Test("a lookup by metadata follows changes, and needs every item")
    func metadata() {
        let table = ReadTable()
        func found(_ items: [String: MetadataValue]) -> Set<ChildID> {
            Set(table.registryEntries(of: "h", with: items).map(\.id))
        }
        table.publish(desired(metadata: ["team": 1, "zone": "eu"]), of: id("a"))
        table.publish(desired(metadata: ["team": 2, "zone": "eu"]), of: id("b"))
        table.publish(desired(metadata: ["team": 1]), of: id("a", hub: "other"))
        #expect(found(["zone": "eu"]) == ["a", "b"] && found(["zone": "eu", "team": 1]) == ["a"])
        #expect(found(["team": 1.0]).isEmpty && found(["zone": "eu", "team": 3]).isEmpty)
        table.publish(desired(metadata: ["team": 2]), of: id("a"))
        table.publish(desired(), of: id("b"))
        #expect(found(["team": 2]) == ["a"] && found(["team": 1]).isEmpty && found(["zone": "eu"]).isEmpty)
    }

    @Test("children are counted by node and kind, each copy on its own, and those that fail")
    func counts() {
        let table = ReadTable()
        for number in 0..<200 { table.publish(desired(at: route("a", 1), tags: ["t"]), of: id("a\(number)")) }
        table.publish(desired(at: route("b", 1), route("a", 2), kind: "l"), of: id("copied"))
        table.publish(desired(), of: id("waiting"))
        table.publish(desired(), of: id("failing"), failures: 3)
        table.publish(desired(at: route("a", 1)), of: id("other", hub: "i"))
        table.publish(.gone, of: id("a0"))
        var counts = ChildCounts()
        table.tally("h", into: &counts)
        #expect(counts.running == ["a": ["k": 199, "l": 1], "b": ["l": 1]])
        #expect(counts.failing == 1)
    }

    @Test("children of one id in two hubs are two children")
    func hubs() {
        let table = ReadTable()
        table.publish(desired(tags: ["t"]), of: id("c", hub: "a"))
        #expect(table[id("c", hub: "b")] == nil)
        #expect(table.registryEntries(of: "a").count == 1 && table.registryEntries(of: "b").isEmpty)
        #expect(
            table.registryEntries(of: "a", tagged: "t").count == 1
                && table.registryEntries(of: "b", tagged: "t").isEmpty)
        table.publish(.gone, of: id("c", hub: "a"))
        #expect(table[id("c", hub: "a")] == nil && table.registryEntries(of: "a").isEmpty)
        #expect(table.registryEntries(of: "a", tagged: "t").isEmpty)
    }

    @Test("a table matches a dictionary after random insertions and removals", arguments: [1, 2, 3] as [UInt64])
    func model(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        let table = ReadTable()
        var model: [String: (UInt64, Set<String>)] = [:]
        for time in 1...20_000 as ClosedRange<UInt64> {
            let child = "c\(Int.random(in: 0..<2_000, using: &random))"
            if Int.random(in: 0..<3, using: &random) == 0 {
                table.publish(.gone, of: id(child))
                model[child] = nil
            } else {
                let tags: Set<String> = time % 5 == 0 ? ["t\(time % 3)"] : []
                table.publish(desired(at: route("n", time), tags: tags), of: id(child))
                model[child] = (time, tags)
            }
        }
        for number in 0..<2_000 {
            let entry = table.registryEntry(id("c\(number)"))
            #expect(entry?.host?.epoch == model["c\(number)"].map { epoch($0.0) })
            #expect(entry?.tags == model["c\(number)"]?.1)
        }
        #expect(Set(table.registryEntries(of: "h").map(\.id.rawValue)) == Set(model.keys))
        for tag in ["t0", "t1", "t2"] {
            let expected = Set(model.filter { $0.value.1.contains(tag) }.keys)
            #expect(Set(table.registryEntries(of: "h", tagged: tag).map(\.id.rawValue)) == expected)
        }
    }

    @Test("a redirect outranks lower epochs published later, but an entry without a host clears it (S12)")
    func reportedRoutes() {
        let table = ReadTable()
        let child = id("c")
        #expect(!table.raise(child, to: route("b", 5)))
        table.publish(desired(at: route("a", 1)), of: child)
        #expect(table.raise(child, to: route("b", 5)))
        #expect(!table.raise(child, to: route("c", 4)))
        table.publish(desired(at: route("c", 4)), of: child)
        #expect(table[child]?.route == route("b", 5))
        table.publish(desired(at: route("d", 6)), of: child)
        #expect(table[child]?.route == route("d", 6))
        table.publish(desired(), of: child)
        #expect(table[child]?.route == nil && table[child]?.kind == "k")
    }

    @Test("after a conflict calls go to the surviving instance, even if its epoch is lower (S12)")
    func survivor() {
        let table = ReadTable()
        let child = id("c")
        table.publish(desired(at: route("a", 1)), of: child)
        #expect(table.raise(child, to: route("b", 5)))
        table.publish(desired(at: route("b", 5), route("a", 1)), of: child)
        table.publish(desired(at: route("a", 1)), of: child)
        #expect(table[child]?.route == route("a", 1))
    }

    @Test("a listing shows kind, hosts, tags and metadata, and what changed")
    func registryEntry() {
        let table = ReadTable()
        let child = id("c")
        table.publish(
            desired(at: route("a", 2), route("b", 1), tags: ["x", "y"], metadata: ["n": 1]), of: child)
        let entry = table.registryEntry(child)
        #expect(entry?.hosts == [ChildHost(route("a", 2)), ChildHost(route("b", 1))])
        #expect(entry?.tags == ["x", "y"] && entry?.metadata == ["n": 1] && entry?.kind == "k")
        #expect(table.registryEntries(of: "h", on: "b").count == 1 && table.registryEntries(of: "h", on: "c").isEmpty)
        table.publish(desired(at: route("a", 2), tags: ["y"]), of: child)
        #expect(
            table.registryEntries(of: "h", tagged: "x").isEmpty
                && table.registryEntries(of: "h", tagged: "y").count == 1)
        #expect(table.registryEntry(child)?.metadata == [:] && table.registryEntry(child)?.hosts.count == 1)
    }
}
