// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

/// Nodes whose messages and polls take a millisecond each.
private final class Fleet {
    final class Database {
        var sentinels: [ChildID: [UInt8]] = [:]
        var hasClock = true
        var fails = false
        /// What reads see instead, as on a replica that lags.
        var lagging: [ChildID: [UInt8]]?

        func clone() -> Database {
            let clone = Database()
            clone.sentinels = sentinels
            return clone
        }
    }

    final class Node {
        var watch: FitnessWatch
        var database: Database?
        /// Seconds.
        var ahead: Int64
        var isSilent = false
        var saves = false
        var notes: [FitnessNote] = []
        /// Whether it was ever free to host.
        var hasHosted = false

        init(_ watch: FitnessWatch, _ database: Database?, ahead: Int64) {
            (self.watch, self.database, self.ahead) = (watch, database, ahead)
        }

        var dispute: ClockDispute? {
            notes.reduce(nil) { if case .clocksDisputed(let new) = $1 { new } else { $0 } }
        }

        var alarms: [FitnessNote] { notes.filter { if case .trusted = $0 { false } else { true } } }
    }

    static let day: Int64 = 86_400
    var nodes: [NodeName: Node] = [:]
    private(set) var writes = 0
    private var time: Int64 = 0
    private var runs: UInt64 = 0
    private var pending: [() -> Void] = []

    subscript(name: NodeName) -> Node { nodes[name].unsafelyUnwrapped }
    var unfit: [NodeName] { nodes.filter { $1.watch.misconfiguration != nil }.keys.sorted() }

    func join(
        _ names: NodeName..., to database: Database?, ahead: Int64 = 0, setting: String = "a: 1",
        hostsAlone: Bool = false
    ) {
        for name in names {
            var settings = FitnessSettings()
            (settings.sharesStore, settings.clockTolerance, settings.shared) = (
                database != nil, .seconds(30), [setting]
            )
            settings.hostsAlone = hostsAlone
            runs += 1
            nodes[name] = Node(FitnessWatch(node: name, bootID: runs, settings), database, ahead: ahead)
            self[name].watch.mayHost = true
        }
        showMembers()
    }

    func remove(_ names: NodeName...) {
        for name in names { nodes[name] = nil }
        showMembers()
    }

    func run(for seconds: Double) {
        let end = time + Int64(seconds * 1000)
        while time < end {
            let tick = nodes.values.filter { !$0.isSilent }.compactMap(\.watch.nextTick).min()
            time = pending.isEmpty ? min(end, max(time + 1, (tick?.nanoseconds ?? .max) / 1_000_000)) : time + 1
            for work in exchange(&pending, with: []) { work() }
            for name in nodes.keys.sorted() { change(name) { $0.round(at: $1) } }
        }
    }

    private func showMembers() {
        for name in nodes.keys.sorted() {
            let others = nodes.filter { $0.key != name }.mapValues { _ in Incarnation(rawValue: 1) }
            self[name].watch.weighted = Set(nodes.keys).subtracting(["client"])
            change(name) { $0.see(others, at: $1) }
        }
    }

    private func wall(ahead: Int64) -> UInt64 { UInt64(1_800_000_000_000 + time + ahead * 1000) }

    private func change(_ name: NodeName, _ body: (inout FitnessWatch, Instant) -> Void) {
        guard let node = nodes[name], !node.isSilent else { return }
        body(&node.watch, Instant(nanoseconds: time * 1_000_000, wallMilliseconds: wall(ahead: node.ahead)))
        if !node.watch.isWaiting, node.watch.misconfiguration == nil { node.hasHosted = true }
        for action in node.watch.takeActions() {
            switch action {
            case .send(let message, let peer):
                pending.append { self.change(peer) { $0.hear(message, from: name, at: $1) } }
            case .note(.poll(let poll)): pending.append { self.perform(poll, on: node, name) }
            case .note(let note): node.notes.append(note)
            }
        }
    }

    private func perform(_ poll: StorePoll, on node: Node, _ name: NodeName) {
        var result = StorePoll.Result()
        result.hasSaved = node.saves
        if let database = node.database, !database.fails {
            if let sentinel = poll.write {
                (database.sentinels[sentinel.name], writes) = (sentinel.version, writes + 1)
            }
            result.found = Set(poll.read.filter { $0.isIn((database.lagging ?? database.sentinels)[$0.name]) })
            if poll.readsClock, database.hasClock { result.clock = wall(ahead: 0) }
        }
        change(name) { $0.polled(result, at: $1) }
    }
}

@Suite("A node with another store or another time")
struct FitnessWatchTests {
    private let fleet = Fleet()
    private let database = Fleet.Database()

    private func start(age: Double = 1) {
        fleet.join("b", "c", "d", to: database)
        fleet.run(for: age)
    }

    @Test("members of one store host within a few round trips, and then write nothing while they save nothing")
    func atRest() {
        start(age: 0.02)
        #expect(fleet.nodes.values.allSatisfy { $0.hasHosted })
        let writes = fleet.writes
        fleet.run(for: 60)
        #expect(fleet.writes == writes && fleet.nodes.values.allSatisfy { $0.alarms.isEmpty })
    }

    @Test("a newcomer with another store never hosts, even with a fresh clone", arguments: [false, true])
    func otherStore(isClone: Bool) {
        start()
        fleet.join("a", to: isClone ? database.clone() : Fleet.Database())
        fleet.run(for: 5)
        #expect(fleet.unfit == ["a"] && !fleet["a"].hasHosted)
        #expect(fleet["a"].watch.misconfiguration == .store(unlike: ["b", "c", "d"]))
        #expect(fleet["b"].alarms == [.otherStore("a")])
    }

    @Test("a deploy with a wrong address never takes over, even when the last right node has gone")
    func wrongDeploy() {
        start(age: 11)
        let other = Fleet.Database()
        for (old, new): (NodeName, NodeName) in [("b", "x"), ("c", "y")] {
            fleet.remove(old)
            fleet.join(new, to: other)
            fleet.run(for: 20)
        }
        #expect(fleet.unfit == ["x", "y"])
        fleet.remove("d")
        fleet.run(for: 5)
        #expect(fleet.unfit == ["x", "y"] && !fleet["y"].hasHosted)
    }

    @Test("of nodes that start together, the majority's store is right, and a tie has one winner")
    func together() {
        fleet.join("a", to: Fleet.Database())
        fleet.run(for: 0.5)
        fleet.join("b", to: database)
        fleet.run(for: 2)
        #expect(fleet.unfit == ["b"])
        fleet.join("c", to: database)
        fleet.run(for: 3)
        #expect(fleet.unfit == ["a"])
    }

    @Test("a node whose address comes to lead to a clone is unfit until it leads back", arguments: ["b", "c"])
    func switched(saver: NodeName) {
        start(age: 20)
        fleet["b"].database = database.clone()
        fleet[saver].saves = true
        fleet.run(for: 5)
        #expect(fleet.unfit == ["b"])
        fleet["b"].database = database
        fleet.run(for: 3)
        #expect(fleet.unfit.isEmpty)
    }

    @Test("an outage, a lagging replica, a restore, a silent member and a first store raise no alarm")
    func noAlarm() {
        fleet.join("old", to: nil)
        start()
        for node in fleet.nodes.values { node.saves = true }
        let early = database.sentinels
        fleet.run(for: 3)
        database.lagging = early
        fleet.join("e", to: database)
        fleet.run(for: 5)
        (database.lagging, database.fails) = (nil, true)
        fleet.join("f", to: database)
        fleet.run(for: 5)
        database.fails = false
        for _ in 0..<20 {
            fleet.run(for: 0.503)
            database.sentinels = early
        }
        fleet["c"].isSilent = true
        fleet.join("g", to: database)
        fleet.run(for: 0.02)
        #expect(fleet.nodes.values.allSatisfy { $0.hasHosted && $0.alarms.isEmpty })
    }

    @Test("a newcomer whose clock is two days off never hosts", arguments: [-2, 2], [false, true])
    func wrongClock(days: Int64, hasStore: Bool) {
        fleet.join("b", to: hasStore ? database : nil)
        if !hasStore { fleet.join("c", to: nil) }
        fleet.run(for: 1)
        fleet.join("a", to: hasStore ? database : nil, ahead: days * Fleet.day)
        fleet.run(for: 10)
        #expect(fleet.unfit == ["a"] && !fleet["a"].hasHosted && fleet["b"].alarms.isEmpty)
        #expect(fleet["a"].watch.misconfiguration?.text.contains(days > 0 ? "ahead of" : "behind") == true)
        fleet["a"].ahead = 20
        fleet.run(for: 2)
        #expect(fleet.unfit.isEmpty)
    }

    @Test("a clock that jumps is not believed, unless most do", arguments: [false, true])
    func jump(ofAll: Bool) throws {
        start(age: 5)
        for (name, node) in fleet.nodes where ofAll || name == "b" { node.ahead = Fleet.day }
        fleet.run(for: 2)
        #expect(fleet.unfit == (ofAll ? [] : ["b"]))
        let clock = try #require(
            fleet["b"].notes.compactMap { if case .trusted(let clock) = $0 { clock } else { nil } }.last)
        let (elapsed, right): (Int64, Int64) = (7_000_000_000, 1_800_000_007_000_000_000)
        let jumped = right + Fleet.day * 1_000_000_000
        #expect(clock.time(bySystem: jumped, elapsed: elapsed) == (ofAll ? jumped : right))
    }

    @Test("a tie is a dispute, and a lone node without a shared store trusts its clock")
    func tie() {
        fleet.join("a", to: nil, ahead: Fleet.day)
        fleet.run(for: 2)
        #expect(fleet["a"].alarms.isEmpty)
        fleet.join("b", to: nil)
        fleet.run(for: 2)
        #expect(fleet.unfit.isEmpty)
        #expect(fleet["a"].dispute?.earlier ?? .zero > .seconds(Fleet.day - 1) && fleet["a"].dispute?.later == .zero)
        #expect(fleet["b"].dispute?.later ?? .zero > .seconds(Fleet.day - 1) && fleet["b"].alarms.count == 1)
        fleet.remove("a", "b")
        fleet.join("lone", to: database, ahead: Fleet.day)
        fleet.run(for: 2)
        #expect(fleet.unfit.isEmpty && fleet["lone"].dispute != nil)
    }

    @Test("a disputed expiry waits for the slowest clock")
    func disputedExpiry() {
        let (day, hour): (Duration, WallTime) = (.seconds(Fleet.day), 3_600_000_000_000)
        var scheduler = Scheduler(producer: .zero, SchedulerSettings(kind: nil))
        scheduler.renew(expiry: day, at: 0)
        let expired = [30, 60].map { scheduler.hasExpired(after: day, at: $0 * hour, doubt: day) }
        #expect(expired == [false, true])
    }

    @Test("settings that differ for longer than a deploy are named once")
    func settings() {
        fleet.join("a", to: nil)
        fleet.join("b", to: nil, setting: "a: 2")
        fleet.run(for: 590)
        #expect(fleet["a"].alarms.isEmpty)
        fleet.run(for: 30)
        #expect(fleet["a"].alarms == [.otherSetting("b", own: "a: 1", theirs: "a: 2")])
    }

    @Test("with a history in a directory, only the first node with a weight hosts, even after it has left")
    func secondDirectory() {
        let fleet = Fleet()
        for name in ["client", "m", "a"] as [NodeName] {
            fleet.join(name, to: nil, hostsAlone: true)
            fleet.run(for: 2)
        }
        #expect(fleet["a"].watch.misconfiguration == .secondDirectory(after: "m") && !fleet["a"].hasHosted)
        fleet.remove("m")
        fleet.run(for: 2)
        fleet.join("m", to: nil, hostsAlone: true)
        fleet.run(for: 2)
        #expect(fleet.unfit == ["a"])
    }
}
