// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import ProcessHub
internal import phubSupport

/// The parameters of a storm.
struct StormPlan: Sendable {
    let nodes: Int
    let children: Int
    let kills: Int
    let timeout: Duration
    let seed: UInt64
}

/// One run of the chaos test `cluster-program storm`: launches nodes as subprocesses, kills and restarts them while the hub's
/// processes start and stop, and checks the cluster after each kill.
struct StormRun {
    private let plan: StormPlan
    private let names: [String]
    private var chance: SeededGenerator
    private var screen = Screen()
    private let reports = StormReports()
    private let cluster = "storm-\(getpid())"
    private var nodes: [String: RunningNode] = [:]
    private var launches = 0
    private var killed = 0
    private var recoveries: [Duration] = []

    private struct RunningNode {
        let launch: Int
        let program: OwnProgram
    }

    init(_ plan: StormPlan) {
        self.plan = plan
        names = (0..<plan.nodes).map { "n-\($0)" }
        chance = SeededGenerator(seed: plan.seed)
    }

    /// Runs the storm, and always terminates its child processes.
    ///
    /// - Returns: whether nothing was lost.
    mutating func play() async throws -> Bool {
        defer { for node in nodes.values { node.program.close() } }
        for name in names { try await begin(name) }
        try await agree()
        await tell(names[0], reports.start(plan.children, through: nodes[names[0]]?.launch ?? 0))
        guard try await check() else { return false }
        screen.say("\(names.count) nodes run \(plan.children) children")
        while killed < plan.kills {
            try await blow()
            guard try await check() else { return false }
        }
        let sorted = recoveries.sorted()
        let median = sorted.isEmpty ? nil : sorted[sorted.count / 2]
        screen.say(
            screen.style.green(
                "\(killed) nodes killed, \(await reports.answered) requests answered: nothing lost, nothing back that was "
                    + "stopped; once begun again, a node saw all in \(short(median)), at most \(short(sorted.last))"))
        return true
    }

    /// Kills and restarts one node, or sometimes two of five or more, while requests are in flight.
    private mutating func blow() async throws {
        try await traffic(for: .milliseconds(Int.random(in: 50...500, using: &chance)))
        let count = names.count >= 5 && Int.random(in: 0..<5, using: &chance) == 0 ? 2 : 1
        let victims = Array(names.shuffled(using: &chance).prefix(count))
        await reports.willKill(count)
        for name in victims { nodes.removeValue(forKey: name)?.program.kill() }
        killed += count
        try await traffic(for: .milliseconds(Int.random(in: 0...1_000, using: &chance)))
        let since = ContinuousClock.now
        for name in victims { try await begin(name) }
        try await agree()
        recoveries.append(since.duration(to: .now))
    }

    /// Launches a node with the two oldest as its seeds, and waits until it listens.
    private mutating func begin(_ name: String) async throws {
        var seeds: [String] = []
        for node in nodes.values.sorted(by: { $0.launch < $1.launch }).prefix(2) {
            if let address = await reports.address(of: node.launch) { seeds += ["--seed", address] }
        }
        launches += 1
        let launch = launches
        let reports = reports
        let program = try OwnProgram(["storm-node", "--name", name, "--cluster", cluster] + seeds)
        nodes[name] = RunningNode(launch: launch, program: program)
        Task.detached {
            for await line in program.lines { await reports.hear(line, from: launch) }
            await reports.ended(launch)
        }
        try await wait("node \(name) to listen") { await reports.address(of: launch) != nil }
    }

    /// Keeps up the traffic until every node sees all members.
    private mutating func agree() async throws {
        let names = names
        let reports = reports
        let end = ContinuousClock.now + plan.timeout
        while ContinuousClock.now < end {
            var agreed = 0
            for node in nodes.values where await reports.sees(names, node.launch) { agreed += 1 }
            if agreed == names.count { return }
            try await traffic(for: .milliseconds(20))
        }
        throw OwnProgram.Failure(description: "the nodes do not see each other")
    }

    // MARK: - Requests

    private mutating func traffic(for time: Duration) async throws {
        let end = ContinuousClock.now + time
        repeat {
            await request()
            try await Task.sleep(for: .milliseconds(Int.random(in: 1...20, using: &chance)))
        } while ContinuousClock.now < end
    }

    /// Sends a random node a crash, a start or a stop. Starts are likelier while there are too few children.
    private mutating func request() async {
        guard let name = nodes.keys.sorted().randomElement(using: &chance), let launch = nodes[name]?.launch else {
            return
        }
        let running = await reports.checker.running
        switch Int.random(in: 0..<10, using: &chance) {
        case 0:
            guard let id = running.randomElement(using: &chance) else { return }
            await tell(name, .crash(ids: [id]))
        case 1..<(running.count < plan.children ? 7 : 4):
            await tell(name, reports.start(Int.random(in: 1...4, using: &chance), through: launch))
        default:
            let ids = running.shuffled(using: &chance).prefix(Int.random(in: 1...3, using: &chance))
            if !ids.isEmpty { await tell(name, reports.stop(Array(ids), through: launch)) }
        }
    }

    private func tell(_ name: String, _ fact: StormFact) async {
        guard let node = nodes[name] else { return }
        do { try node.program.tell(fact) } catch { await reports.ended(node.launch) }
    }

    // MARK: - Verification

    /// Waits for pending requests, then checks that the cluster reaches the expected state in time.
    private mutating func check() async throws -> Bool {
        let reports = reports
        try await wait("all requests to be answered") { await reports.isCalm }
        let end = ContinuousClock.now + plan.timeout
        var faults: [String] = []
        while ContinuousClock.now < end {
            if let failure = await reports.failure { throw OwnProgram.Failure(description: failure) }
            let fact = await reports.survey()
            for name in names { await tell(name, fact) }
            let launches = Dictionary(uniqueKeysWithValues: nodes.map { ($1.launch, $0) })
            try await wait("all nodes to say what they know") { await reports.faults(of: launches) != nil }
            faults = await reports.faults(of: launches) ?? []
            if faults.isEmpty {
                await reports.allAgree()
                if killed % 20 < 2 {
                    screen.say("\(killed) killed, \(await reports.checker.running.count) children run")
                }
                return true
            }
            try await Task.sleep(for: .milliseconds(50))
        }
        screen.say(screen.style.red("after \(killed) kills, \(faults.count) not as they must be:"))
        for fault in faults.prefix(20) { screen.say("  " + fault) }
        return false
    }

    private func wait(_ what: String, _ isSo: @Sendable () async -> Bool) async throws {
        let end = ContinuousClock.now + max(plan.timeout, .seconds(30))
        while await !isSo() {
            guard ContinuousClock.now < end else {
                throw OwnProgram.Failure(description: "timed out waiting for \(what)")
            }
            try await Task.sleep(for: .milliseconds(2))
        }
    }
}
