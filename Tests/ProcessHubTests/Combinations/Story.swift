// SPDX-License-Identifier: Apache-2.0

import ProcessHub
import Testing

/// What happens to six processes on three nodes, under one combination of settings. After each step, everything must be
/// as the guides say: see `Story+Checking.swift`.
final class Story {
    static let timeout = Duration.seconds(60)
    static let lastSends = 20

    /// What the story expects of a child that is started.
    struct Expected {
        /// Its list under guided distribution.
        var nodes: [NodeName]
        /// The node that it was moved to by hand.
        var pin: NodeName?
        var count = 0
        /// The instance that gave the last answer.
        var epoch: Epoch?
        /// Whether the next instance begins with `count`, rather than with zero.
        var keepsCount = false
    }

    struct Fault: Error, CustomStringConvertible {
        let description: String
    }

    private static let early: [ChildID: [NodeName]] = ["p1": ["a", "b"], "p2": ["b", "a"], "p3": ["b", .anywhere]]
    private static let late: [ChildID: [NodeName]] = ["p4": ["c", "b"], "p5": ["c"], "p6": ["b"]]
    static let lists = early.merging(late) { first, _ in first }

    let settings: Combination
    let watch: Watch
    let nodes: StoryNodes
    var expected: [ChildID: Expected] = [:]
    /// Each calls one process all the time, and ends with the errors that it got.
    var callers: [ChildID: Task<[String], Never>] = [:]
    private let watchNumber: Int

    var hub: Hub { nodes.hubs[0] }
    var ids: [ChildID] { expected.keys.sorted() }

    init(_ settings: Combination) throws {
        let (watch, number) = Watch.make()
        let declared = settings.origin == .declared ? Self.early.map { settings.child($0, on: $1, watch: number) } : []
        self.settings = settings
        self.watch = watch
        watchNumber = number
        nodes = try StoryNodes(settings, declaring: declared, watch)
    }

    func tell() async {
        let steps: [(String, () async throws -> Void)] = [
            ("start", begin), ("join", join), ("move", move), ("sleep", sleep), ("failure", fail), ("restart", restart),
            ("leave", leave), ("return", comeBack), ("loss of the store", loseStore), ("entities", useEntities),
            ("new release", useNewRelease), ("kill", kill), ("old release", useOldRelease),
            ("entities after the kill", countEntities), ("stop", stop),
        ]
        for (name, step) in steps {
            do {
                try await step()
                try await check()
            } catch {
                Issue.record("\(settings) at the \(name): \(error)")
                break
            }
        }
        _ = await endCallers(of: Array(callers.keys))
        await nodes.end()
    }

    // MARK: - Steps

    private func begin() async throws {
        try await nodes.boot("a")
        if settings.origin == .declared {
            _ = try await settings.add(0, to: "p1", in: hub)
            for (id, list) in Self.early { expected[id] = Expected(nodes: list) }
        }
        try await nodes.boot("b")
        try await untilSettled()
        if settings.origin == .started { try await start(Array(Self.early.keys)) }
    }

    private func join() async throws {
        try await prepare()
        try await nodes.boot("c")
        try await untilSettled()
        try await start(Array(Self.late.keys))
    }

    private func move() async throws {
        try await prepare()
        let host = try host(of: "p1")
        let target: NodeName = host == "c" ? "b" : "c"
        try await nodes.hubs[1].move("p1", to: target)
        let rest = settings.instances > 1 ? Self.lists["p1", default: []].filter { $0 != target } : []
        expected["p1"]?.nodes = [target] + rest
        expected["p1"]?.pin = target
    }

    private func sleep() async throws {
        // Without a store, a timer keeps its process awake.
        guard settings.idle == .idle, settings.systemState == .noSystemState || settings.isStored else { return }
        let sleepers: [ChildID] = ["p2", "p4"]
        try await prepare()
        _ = await endCallers(of: sleepers)
        try await until { sleepers.lazy.compactMap(self.traces).first }
        for id in sleepers where settings.isStored { expected[id]?.keepsCount = true }
        for id in sleepers {
            if settings.isStored {
                _ = try await settings.add(0, to: id, in: nodes.hubs[2])
            } else {
                try await start([id])
            }
        }
    }

    /// Makes `run()` throw in each active instance, and last in the one that receives calls.
    private func fail() async throws {
        let id: ChildID = "p4"
        let host = try host(of: id)
        for node in watch.bodies(of: id).filter({ $0 != host }) + [host] {
            try await prepare()
            if node == host {
                await lose([id])
                expected[id]?.keepsCount = settings.kind != .plain
            }
            let instance = try #require(watch.fail(Watch.Place(child: id, node: node)))
            try await until { self.watch.hasEnded(instance) ? nil : "\(id) has not ended on \(node)" }
            try await check()
        }
        if expected[id] == nil { try await start([id]) }
    }

    private func restart() async throws {
        let id: ChildID = "p2"
        try await prepare()
        _ = await endCallers(of: [id])
        expected[id]?.keepsCount = settings.kind != .plain
        try await hub.restart(id, deadline: Self.timeout)
        try demand(hub.startsOver(id, isFresh: true) == !isCopied, "the operator is misled about the state of \(id)")
    }

    private func leave() async throws {
        try await prepare()
        await lose(ids.filter { allowedNodes(of: $0) == ["b"] })
        try await sendAndStop(on: "b")
        try await nodes.leave("b")
        for id in ids where expected[id]?.pin == "b" { expected[id]?.pin = nil }
    }

    private func comeBack() async throws {
        try await prepare()
        try await nodes.boot("b")
    }

    /// Node `b` alone loses the store, with changes that it has not saved, and then gets it back.
    private func loseStore() async throws {
        guard settings.connection == .storeLost, settings.store == .sharedStore else { return }
        try await prepare()
        let cut = try #require(nodes.hubs.first { $0.node.name == "b" })
        let own = try ids.filter { try allowedNodes(of: $0).count > 1 && host(of: $0) == "b" }
        nodes.storeOfB.isCut = true
        defer { nodes.storeOfB.isCut = false }
        for id in own where settings.isStored && !settings.isSynchronous && settings.systemState == .noSystemState {
            expected[id]?.count = try await settings.add(1, to: id, in: hub).count
        }
        _ = try? await cut.stored()
        try await until { cut.hasSteppedAside ? nil : "b has not stepped aside" }
        if settings.handsOver || settings.kind == .plain {
            try await until { own.first { (try? self.host(of: $0)) ?? "b" == "b" }.map { "\($0) has not left b" } }
        }
        nodes.storeOfB.isCut = false
        try await until { cut.hasSteppedAside ? "b has not returned" : nil }
        // Calls that waited for a save on b have failed.
        _ = await endCallers(of: ids)
    }

    private func kill() async throws {
        try await prepare()
        await lose(try ids.filter { try host(of: $0) == "c" })
        await nodes.kill("c")
        for id in ids where expected[id]?.pin == "c" { expected[id]?.pin = nil }
    }

    private func stop() async throws {
        _ = await endCallers(of: ids)
        // A keyed call that has stopped its process is answered again, by the outbox drainer.
        if settings.systemState == .keysAndTimers, settings.kind != .plain, isCopied, !settings.isActiveActive,
            ["p1", "p2"].allSatisfy({ expected[$0] != nil && !allowedNodes(of: $0).isEmpty })
        {
            let first = try await withIdempotencyKey("last") { try await settings.add(-2, to: "p1", in: hub) }
            expected["p1"] = nil
            try await until { self.traces(of: "p1") }
            let again = try await withIdempotencyKey("last") { try await settings.add(-2, to: "p1", in: hub) }
            try demand(again.count == first.count, "a repeat after the stop gets another answer")
        }
        if !ids.isEmpty { try await nodes.hubs[1].stop(ids, options: .init(deadline: Self.timeout)).result.get() }
        expected = [:]
    }

    // MARK: - Parts of steps

    private func start(_ ids: [ChildID]) async throws {
        let children = ids.sorted().map { settings.child($0, on: Self.lists[$0, default: []], watch: watchNumber) }
        let started = try await hub.start(children, options: .init(deadline: Self.timeout)).result.get()
        for one in started {
            expected[one.child] = Expected(nodes: Self.lists[one.child, default: []])
            let active = settings.isActiveActive ? instances(of: one.child) : 1
            try demand(one.hosts.count == active, "the start of \(one.child) names \(one.hosts)")
        }
    }

    /// A process on the node stops itself while it has sends to one on another node.
    private func sendAndStop(on node: NodeName) async throws {
        // A declared one would run again when the node returns.
        let senders = ids.filter { settings.origin != .declared || Self.early[$0] == nil }
        guard settings.systemState == .keysAndTimers, settings.kind != .plain, isCopied, !settings.isActiveActive,
            let sender = try senders.first(where: { try host(of: $0) == node && allowedNodes(of: $0).count > 1 }),
            let heir = try ids.first(where: { try host(of: $0) != node }), let number = Int(heir.rawValue.dropFirst())
        else { return }
        _ = await endCallers(of: [sender])
        _ = try await settings.add(-number, to: sender, in: hub)
        expected[sender] = nil
        expected[heir]?.count += Self.lastSends
    }

    /// Notes what a move would leave of each state, and waits for the copies that are made at intervals.
    private func prepare() async throws {
        for id in ids where !allowedNodes(of: id).isEmpty {
            expected[id]?.keepsCount = settings.handsOver || isCopied
            guard isCopied, !settings.isSynchronous, let count = expected[id]?.count else { continue }
            // Nothing tells when a copy has arrived. It has after a few more were taken.
            try await until { self.watch.timesTaken(count, of: id) > 3 ? nil : "the state of \(id) is not copied" }
        }
    }

    /// Notes that the instances of these children are about to end without a move.
    private func lose(_ ids: [ChildID]) async {
        _ = await endCallers(of: ids)
        for id in ids {
            expected[id]?.keepsCount = isCopied
            if settings.restart == .temporary { expected[id] = nil }
        }
    }

    /// A state is copied to other nodes even if its process may run on only one.
    private var isCopied: Bool { settings.isStored || (settings.isReplicated && settings.instances > 1) }

    private func host(of id: ChildID) throws -> NodeName {
        guard let host = hub.knownChild(id)?.host else { throw Fault(description: "\(id) has no host") }
        return host.node
    }
}
