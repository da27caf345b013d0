// SPDX-License-Identifier: Apache-2.0

internal import Baselines
internal import Foundation
internal import Harness
internal import HubCore

/// What entities cost, and whether that grows with the nodes or with the sleepers.
struct EntityCases {
    private(set) var cases: [Case] = []
    var goals: [Goal] = []
    let milliseconds: Int

    init(_ options: Options) {
        milliseconds = max(1, Int(options.seconds * 1_000))
        addCalls(.replicated, port: nil, baseline: "redis")
        addDirectoryList()
        #if Postgres
            guard let port = options.postgres else { return }
            for way in [StateNode.Way.postgres, .owned] {
                addCalls(way, port: port, baseline: "postgres")
                addWakes(way, port: port)
            }
            addEffects(port: port)
            addSizes(port: port)
            addLiveLists(port: port)
            addKeys(port: port)
            addHotEntity(port: port)
            addCommands(port: port)
            addBusy(port: port)
            addBulk(port: port)
            addFollowers(port: port)
            addOverload(port: port)
            addLists(among: 100_000, port: port)
            if options.only?.contains("ten of 1000000") == true { addLists(among: 1_000_000, port: port) }

            addCycles(port: port)
            addBystander(port: port)
            if let count = options.sleepers { addSleepers(count, port: port) }
        #endif
    }

    mutating func add(_ name: String, _ run: @escaping @Sendable () async throws -> Sample) {
        cases.append(Case(name, isOnce: true) { _ in try await run() })
    }

    /// The rate is that of 64 callers, and the time that of one.
    private mutating func compare(_ name: String, to baseline: String, goal: Goal.Limit) {
        goals += [
            Goal(name, .rate, goal, of: "\(baseline) 64"), Goal(name, .p50, .reported, of: "\(baseline) 1"),
        ]
    }

    private mutating func addCalls(_ way: StateNode.Way, port: Int?, baseline: String) {
        add("entities: calls, \(way)") { [milliseconds] in
            let cluster = try StateCluster(way, database: port.map { try Database.empty(on: $0) })
            _ = (try cluster.ask("create 1000 0"), try cluster.ask("entities 1000 64 500"))
            let before = cluster.cpu
            let rate = try cluster.ask("entities 1000 64 \(milliseconds)")[0]
            let cpu = (cluster.cpu - before) / (rate * Double(milliseconds) / 1_000)
            return [.rate: rate, .cpu: cpu, .p50: try cluster.ask("entities 1000 1 \(milliseconds)")[1]]
        }
        compare("entities: calls, \(way)", to: baseline, goal: way == .postgres ? .atLeast(1) : .reported)
    }

    /// The rates are those of the 200th to the 400th call of each of 100 entities, and the times are means.
    private mutating func addKeys(port: Int) {
        let name = "entities: keyed calls"
        for (name, order) in [("\(name), without keys", "unkeyed"), (name, "keyed")] {
            add(name) {
                let cluster = try StateCluster(.postgres, database: .empty(on: port))
                _ = try cluster.ask("\(order) 100 64 20000")
                let before = cluster.cpu
                let time = try cluster.ask("\(order) 100 64 20000")[0] / 20_000
                let cpu = (cluster.cpu - before) / 20_000
                return [.rate: 1e9 / time, .cpu: cpu, .p50: try cluster.ask("\(order) 100 1 1000")[0] / 1_000]
            }
        }
        add("\(name), stored") {
            let database = try Database.empty(on: port)
            let cluster = try StateCluster(.postgres, database: database)
            _ = try cluster.ask("keyed 1 64 12000")
            // A journal grows until it is written anew.
            var sum = 0.0
            for _ in 0..<20 {
                _ = try cluster.ask("keyed 1 8 150")
                let size = try database.run("select sum(pg_column_size(value)) from process_hub_records")
                guard let bytes = Double(size.dropLast()) else { throw WrongAnswer() }
                sum += bytes
            }
            return [.bytes: sum / 20]
        }
        compare(name, to: "postgres", goal: .reported)
        goals.append(Goal(name, .rate, .reported, of: "\(name), without keys"))
    }

    /// It is on another node than its callers in two runs of three.
    private mutating func addHotEntity(port: Int) {
        add("entities: one hot entity") { [milliseconds] in
            let cluster = try StateCluster(.postgres, database: .empty(on: port))
            _ = try cluster.ask("entities 1 64 500")
            let figures = try cluster.ask("entities 1 64 \(milliseconds)")
            return [.rate: figures[0], .p99: figures[2]]
        }
        goals.append(Goal("entities: one hot entity", .rate, .reported, of: "postgres 64"))
    }

    private mutating func addCommands(port: Int) {
        func add(_ name: String, nodes: Int?, isFar: Bool = false, _ load: Commands.Load = Commands.Load()) {
            self.add(name) { [time = Duration.milliseconds(milliseconds)] in
                let distance = isFar ? try await Distance(to: port) : nil
                defer { withExtendedLifetime(distance) {} }
                let database = Database(port: distance?.port ?? port, name: try Database.empty(on: port).name)
                let cluster = try StateCluster(.postgres, count: nodes ?? 1, database: database)
                let server = Int(try cluster.ask("\(nodes == nil ? "server" : "gateway") \(database.address)")[0])
                _ = try await Commands.send(load, to: server, for: .seconds(2))
                let before = cluster.cpu
                let sample = try await Commands.send(load, to: server, for: time)
                let rate = sample[.rate, default: 0] * Double(load.together)
                return [
                    .rate: rate, .p99: sample[.p99] ?? 0,
                    .core: rate * (time / .seconds(1)) * 1e9 / (cluster.cpu - before),
                ]
            }
        }
        func compare(_ name: String, _ limit: Goal.Limit, to baseline: String = "") {
            goals.append(Goal("entities: commands" + name, .rate, limit, of: "plain server" + baseline))
        }
        let variants: [(name: String, isFar: Bool, ids: Int, limit: Goal.Limit)] = [
            ("", false, 1_000, .atLeast(1.1)), (", 1 ms away", true, 1_000, .atLeast(2.6)),
            (", five hot ids", false, 5, .reported), (", five hot ids 1 ms away", true, 5, .reported),
        ]
        for (name, isFar, ids, limit) in variants {
            add("plain server" + name, nodes: nil, isFar: isFar, Commands.Load(ids: ids))
            add("entities: commands" + name, nodes: 3, isFar: isFar, Commands.Load(ids: ids))
            compare(name, limit, to: name)
        }
        add("entities: commands, one node", nodes: 1)
        compare(", one node", .atLeast(1.6))
        add("entities: commands, 16 in a request", nodes: 3, Commands.Load(together: 16))
        compare(", 16 in a request", .reported)
    }

    private mutating func addFollowers(port: Int) {
        let events = max(1, milliseconds / 10)
        add("broadcast 3000") { try await Followers.ofBroadcast(events: events) }
        add("followers 3000") {
            try await Followers.ofGateway(on: StateCluster(.postgres, database: .empty(on: port)), events: events)
        }
        goals.append(Goal("followers 3000", .peer, .reported, of: "broadcast 3000"))
        goals.append(Goal("followers 3000", .p99, .atMost(2e9)))
    }

    /// The time is a mean, for the slower order of the two conditions.
    private mutating func addLists(among count: Int, port: Int) {
        for list in SaleList.allCases {
            let name = "lists: ten of \(count), \(list)"
            add("\(name), SQL") {
                let database = try Database.kept(on: port, sales: count)
                return try Databases.pgbench(list.sql, on: port, database: database.name, transactions: 2_000)
            }
            add(name) { [milliseconds] in
                let cluster = try StateCluster(.postgres, database: .kept(on: port, sales: count))
                _ = try cluster.ask("sales \(list) 0 200")
                let rates = try [0, 1].map { try cluster.ask("sales \(list) \($0) \(milliseconds)")[0] }
                return [.p50: 1e9 / min(rates[0], rates[1])]
            }
            goals.append(Goal(name, .p50, .reported, of: "\(name), SQL"))
            if count > 100_000 { goals.append(Goal(name, .p50, .reported, of: "lists: ten of 100000, \(list)")) }
        }
    }

    private mutating func addOverload(port: Int) {
        add("overload: capacity") { try StateCluster(.postgres, database: .empty(on: port)).overload(by: nil) }
        for percent in [50, 100, 200, 500, 1_000] {
            let name = "overload: \(percent) %"
            add(name) { try StateCluster(.postgres, database: .empty(on: port)).overload(by: Double(percent) / 100) }
            goals.append(
                Goal(
                    name, .rate, percent == 500 ? .atLeast(0.7) : .reported,
                    of: "overload: capacity"))
        }
    }

    private mutating func addWakes(_ way: StateNode.Way, port: Int) {
        add("entities: wakes, \(way)") { [count = milliseconds * 10] in
            let database = try Database.empty(on: port)
            let cluster = try StateCluster(way, database: database)
            try database.seed(2 * count, through: cluster)
            return try Alarms(cluster, among: 2 * count).measure(count)
        }
        compare("entities: wakes, \(way)", to: "postgres", goal: way == .postgres ? .atLeast(0.35) : .reported)
    }

    /// One wake, one call and one sleep, without what the nodes use when they are idle.
    private mutating func addCycles(port: Int) {
        for size in [3, 24] {
            add("growth: cycle, \(size) nodes") { [count = milliseconds * 4] in
                let database = try Database.empty(on: port)
                let cluster = try StateCluster(.owned, count: size, database: database)
                try database.seed(2 * count, through: cluster)
                let alarms = Alarms(cluster, among: 2 * count)
                try alarms.cycle(count / 4)
                let idle = try await Self.use(of: cluster) { try await Task.sleep(for: .seconds(4)) }
                let busy = try await Self.use(of: cluster) { try alarms.cycle(count) }
                return busy.sample.merging(idle.sample) { max(0, $0 - $1 * busy.time / idle.time) / Double(count) }
            }
        }
        goals.append(Goal("growth: cycle, 24 nodes", .bytes, .reported, of: "growth: cycle, 3 nodes"))
        goals.append(Goal("growth: cycle, 24 nodes", .cpu, .reported, of: "growth: cycle, 3 nodes"))
    }

    private mutating func addBystander(port: Int) {
        add("growth: awake elsewhere") { [count = milliseconds * 20] in
            let cluster = try StateCluster(.postgres, count: 2, database: .empty(on: port))
            try cluster.add([StateNode.bystander])
            _ = try cluster.ask("create \(count / 10) \(count)")
            try await Task.sleep(for: .seconds(2))
            let before = cluster.nodes[2].residentBytes()
            _ = try cluster.ask("create \(count) 0")
            return [.bytes: Double(max(0, cluster.nodes[2].residentBytes() - before)) / Double(count)]
        }
        // An idle node also touches a few new pages.
        goals.append(Goal("growth: awake elsewhere", .bytes, .reported))
    }

    private mutating func addSleepers(_ few: Int, port: Int) {
        for work in ["restart", "join", "wakes"] {
            for size in [few, 10 * few] {
                add("sleepers: \(work), \(size)") { [count = min(few / 2, milliseconds * 10)] in
                    let database = try Database.kept(on: port, sleepers: size)
                    var start = Clocks.elapsed()
                    let alarms = Alarms(try StateCluster(.postgres, database: database), among: size)
                    try alarms.wake(64)
                    if work == "wakes" { return try alarms.measure(count) }
                    if work == "join" {
                        start = Clocks.elapsed()
                        try alarms.cluster.add(["n3"])
                        try alarms.wake(64, from: 3)
                    }
                    return [.p50: Double(Clocks.elapsed() - start)]
                }
            }
            goals.append(Goal("sleepers: \(work), \(10 * few)", .p50, .reported, of: "sleepers: \(work), \(few)"))
        }
        goals.append(Goal("sleepers: wakes, \(10 * few)", .rate, .reported, of: "sleepers: wakes, \(few)"))
    }

    /// The nodes' CPU time and, on Linux, the bytes that the whole machine sends over its loopback interface.
    private static func use(of cluster: StateCluster, in body: () async throws -> Void) async throws -> (
        sample: Sample, time: Double
    ) {
        func read() -> Sample {
            var sample: Sample = [.cpu: cluster.cpu]
            #if os(Linux)
                let words = (try? String(contentsOfFile: "/proc/net/dev", encoding: .utf8))?.split(separator: " ")
                sample[.bytes] = words?.drop { $0 != "lo:" }.dropFirst().first.flatMap { Double($0) }
            #else
                sample[.bytes] = nil
            #endif
            return sample
        }
        let before = read()
        let start = Clocks.elapsed()
        try await body()
        return (read().merging(before, uniquingKeysWith: -), Double(Clocks.elapsed() - start))
    }
}

/// Wakes a database's sleepers, none of them twice.
private final class Alarms {
    let cluster: StateCluster
    private let sleepers: Int
    private var next: Int

    init(_ cluster: StateCluster, among sleepers: Int) {
        self.cluster = cluster
        self.sleepers = sleepers
        next = .random(in: 0..<sleepers)
    }

    /// - Returns: the nanoseconds for each.
    @discardableResult
    func wake(_ count: Int, callers: Int = 64, from node: Int = 0) throws -> Double {
        defer { next += count }
        return try cluster.ask("dozers \(count) \(callers) \(next) \(sleepers)", on: node)[0] / Double(count)
    }

    func cycle(_ count: Int) throws {
        try wake(count)
        for node in cluster.nodes.indices { _ = try cluster.ask("dozed", on: node) }
    }

    /// The time of a lone wake is a mean.
    func measure(_ count: Int) throws -> Sample {
        try wake(count / 10)
        let lone = try wake(max(1, count / 40), callers: 1)
        let before = cluster.cpu
        let each = try wake(count)
        return [.rate: 1e9 / each, .p50: lone, .cpu: (cluster.cpu - before) / Double(count)]
    }
}
