// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@testable import ProcessHub

/// Hooks of a hub on one node, as its users meet them.
@Suite("Hooks of a hub", .live)
struct HubHookTests {
    /// Runs a hub on one node while `body` does.
    private func hub(
        _ configure: (inout HubConfiguration) -> Void, body: @Sendable @escaping (Hub) async throws -> Void
    ) async throws {
        let node = testNode("a")
        let hub = try Hub("h", on: node) {
            $0.processes = [Bench.self]
            configure(&$0)
        }
        try await running(node) { try await body(hub) }
    }

    @Test("a start, a restart and a stop are reported in that order")
    func order() async throws {
        let journal = Journal()
        try await hub {
            $0.hooks = EveryKey.hooks(journal)
        } body: { hub in
            _ = try await hub.start(Bench.self, id: "c", .init())
            let started = [
                "preChildrenStart c start", "alter c start", "childDataAlter c", "postChildrenStart c",
                "registryInserted c a", "activated c start", "processStartups c",
            ]
            try await eventually { journal.entries == started }
            try await hub.restart("c")
            // On a busy machine the new start may come before the end of the old instance was heard.
            try await eventually { journal.entries.contains("deactivated c") }
            let restarted = [
                "preChildrenStart c restart", "alter c restart", "childDataAlter c",
                "postChildrenStart c", "registryUpdated c a", "activated c restart", "processStartups c",
            ]
            try await eventually { journal.entries.filter { $0 != "deactivated c" } == started + restarted }
            try await hub.stop("c")
            try await eventually { journal.entries.last == "deactivated c" }
            #expect(journal.entries.suffix(2) == ["registryRemoved c a", "deactivated c"])
        }
        #expect(journal.entries.last == "hubShutdown h")
    }

    @Test("arguments, metadata and tags are altered for each activation, and lookups show the originals")
    func alter() async throws {
        try await hub {
            $0.hooks = [
                .alter(id: "second") { child, cause in child.metadata["cause"] = .string("\(cause)") },
                .alter(id: "first", priority: 1) { child, _ in
                    try child.changeArguments(of: Bench.self) { $0.start += 100 }
                    child.tags.insert("altered")
                },
            ]
        } body: { hub in
            let bench = try await hub.start(Bench.self, id: "c", .init(start: 5), tags: ["t"])
            for cause in ["start", "restart"] {
                #expect(try await bench.value == 105)
                #expect(try await bench.tags() == ["altered", "t"])
                #expect(try await bench.withLocal { $0.context.metadata } == ["cause": .string(cause)])
                #expect(hub.knownChild("c")?.tags == ["t"] && hub.knownChild("c")?.metadata == [:])
                if cause == "start" { try await hub.restart("c") }
            }
        }
    }

    @Test("both notified and awaited hooks may start children")
    func starting() async throws {
        try await hub { _ in
        } body: { hub in
            try hub.addHooks([
                .on(.preChildrenStart, id: "before") { start in
                    guard start.children.contains(where: { $0.id == "c" }) else { return }
                    _ = try await hub.start(Bench.self, id: "before", .init())
                },
                .alter(id: "beside") { child, _ in
                    if child.id == "c" { _ = try await hub.start(Bench.self, id: "beside", .init()) }
                },
                .on(.activated, id: "after") { one in
                    if one.child == "c" { _ = try await hub.start(Bench.self, id: "after", .init()) }
                },
            ])
            _ = try await hub.start(Bench.self, id: "c", .init())
            #expect(hub.knownChild("before")?.host != nil && hub.knownChild("beside")?.host != nil)
            try await eventually { hub.knownChild("after")?.host != nil }
        }
    }

    @Test("hooks of strategies are registered with the hub, before those of the configuration")
    func strategies() async throws {
        struct Placing: DistributionStrategy {
            let journal: Journal
            var hooks: [Hook] { [.on(.activated, id: "placing") { _ in journal.note("placing") }] }
            func owners(of children: [ChildID], copies: Int, in view: PlacementView) -> [[NodeName]] {
                RendezvousHashing().owners(of: children, copies: copies, in: view)
            }
        }
        struct Moving: MigrationStrategy {
            let journal: Journal
            var hooks: [Hook] { [.on(.activated, id: "moving") { _ in journal.note("moving") }] }
            func plan(_ child: MovingChild, to target: Member, because cause: MoveCause) -> MovePlan { .hot() }
        }
        let journal = Journal()
        try await hub {
            $0.distribution = Placing(journal: journal)
            $0.migration = Moving(journal: journal)
            $0.hooks = [.on(.activated, id: "own") { _ in journal.note("own") }]
        } body: { hub in
            _ = try await hub.start(Bench.self, id: "c", .init())
            try await eventually { journal.entries == ["placing", "moving", "own"] }
        }
    }

    private static func silent<P: Sendable>(_ key: HookKey<P>) -> Hook { .on(key, id: "a") { _ in } }

    @Test("a duplicate hook id for a key is a configuration error")
    func twice() async throws {
        let node = testNode("a")
        let error = await failure {
            try Hub("h", on: node) { $0.hooks = [Self.silent(.activated), Self.silent(.activated)] }
        }
        #expect(error?.code == .invalidConfiguration)
        _ = try Hub("h", on: node) { $0.hooks = [Self.silent(.activated), Self.silent(.deactivated)] }
    }

    @Test("hooks can be added and removed while the hub runs, and custom keys are dispatched")
    func ownKey() async throws {
        let paid = HookKey<Int>("invoicePaid")
        let journal = Journal()
        try await hub { _ in
        } body: { hub in
            let events = hub.events
            try hub.addHooks(["a", "b"].map { id in .on(paid, id: id) { journal.note("\(id)\($0)") } })
            #expect(hub.hooks(of: paid).map(\.id) == ["a", "b"])
            hub.tell(paid, 1)
            try await eventually { journal.entries == ["a1", "b1"] }
            #expect(hub.removeHook("a", of: paid) && !hub.removeHook("nobody", of: paid))
            hub.tell(paid, 2)
            try await eventually { journal.entries == ["a1", "b1", "b2"] }
            var numbers: [Int] = []
            for await event in events {
                if let number = event[paid] { numbers.append(number) }
                if numbers.count == 2 { break }
            }
            #expect(numbers == [1, 2])
        }
    }
}

/// A hook on each key, which writes down what it is told.
enum EveryKey {
    static func hooks(_ journal: Journal) -> [Hook] {
        var all: [Hook] = []
        func add<P: Sendable>(_ key: HookKey<P>, _ text: @escaping @Sendable (P) -> String) {
            all.append(.on(key, id: "journal") { journal.note("\(key.name) \(text($0))") })
        }
        add(.preClusterJoin) { $0.name.rawValue }
        add(.postClusterJoin) { $0.name.rawValue }
        add(.preClusterLeave) { $0.name.rawValue }
        add(.postClusterLeave) { $0.name.rawValue }
        add(.preNodesRedistribution) { "\($0.member.name) \($0.change)" }
        add(.postNodesRedistribution) { "\($0.member.name) \($0.change)" }
        add(.preChildrenRedistribution) { "\(names($0.children)) \($0.to)" }
        add(.childrenMigrated) { "\(names($0.children)) \($0.to)" }
        add(.forwardedMigration) { "\(names($0.children)) \($0.to)" }
        add(.lockChanged) { "\($0.isLocked)" }
        add(.hubShutdown) { $0.rawValue }
        add(.preChildrenStart) { "\(names($0.children.map(\.id))) \($0.cause)" }
        add(.childDataAlter) { $0.id.rawValue }
        add(.postChildrenStart) { names($0.started + $0.failed.map(\.child)) }
        add(.processStartups) { names($0.map(\.child)) }
        add(.registryInserted) { "\($0.child) \($0.node)" }
        add(.registryRemoved) { "\($0.child) \($0.node)" }
        add(.registryUpdated) { "\($0.child) \($0.node)" }
        add(.activated) { "\($0.child) \($0.cause)" }
        add(.deactivated) { $0.child.rawValue }
        add(.conflictResolved) { $0.child.rawValue }
        add(.childKeepsFailing) { "\($0.child) \($0.failures)" }
        add(.droppedAsStopped) { $0.rawValue }
        add(.childUndeclared) { $0.rawValue }
        all.append(.alter(id: "alter") { child, cause in journal.note("alter \(child.id) \(cause)") })
        return all
    }

    private static func names(_ children: [ChildID]) -> String {
        children.map(\.rawValue).sorted().joined(separator: " ")
    }
}
