// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Draws a ``Plan`` from a seed: *storms*, which are bursts of faults, separated by calm periods in which the cluster
/// must converge.
///
/// Here a *process* is a node's OS process, and a *world* is one simulation run. A *twin* is a second node with the
/// same name. `plan.shapes` records the patterns for coverage.
package struct PlanMaker {
    private var plan: Plan
    private var chance: SeededGenerator
    /// The relative probability of each pattern of faults in this run.
    private var weights: [(trouble: Trouble, weight: UInt64)] = []

    /// A pattern of one or more faults. Storms are made of these.
    ///
    /// `draw(_:at:)` leads to the faults that make up each pattern.
    enum Trouble: CaseIterable {
        case crash, vanish, restartStorm, crashTogether, coldStart
        case pause, pauseTogether, hiccups, slowDown
        case cut, oneWay, isolation, halves, swizzle, ring, reject, sever, flaps
        case loss, doubling, delay, jump
        case drain, leave, twin, find, hubs
        case relapse, shrink, newFirst, dwindle
        case minority, mute, stutter, halfHeal

        /// The patterns that a run without a profile mixes.
        static var usual: [Trouble] { Array(allCases.prefix { $0 != .relapse }) }
    }

    /// - Parameter profile: `nil` lets the seed draw its own mixture, and its own limits.
    package static func plan(seed: UInt64, nodes: Int, duration: Time, profile: Profile? = nil) -> Plan {
        var maker = PlanMaker(seed: seed, nodes: nodes, duration: duration, profile: profile)
        maker.draw()
        return maker.plan
    }

    private init(seed: UInt64, nodes: Int, duration: Time, profile: Profile?) {
        plan = Plan(seed: seed, nodes: nodes, duration: duration, profile: profile)
        chance = Chance.faults.stream(of: seed)
        plan.conditions = ConditionsMaker.conditions(seed: seed, nodes: nodes, profile: profile)
        plan.settings = ["conditions \(profile?.rawValue ?? "drawn")"]
        weights = Self.weights(of: plan.profile, hasStore: plan.conditions.hubs.store != .none, using: &chance)
    }

    private static func weights(
        of profile: Profile?, hasStore: Bool, using chance: inout SeededGenerator
    ) -> [(trouble: Trouble, weight: UInt64)] {
        guard let profile else {
            return Trouble.usual.map { trouble in
                let weight = chance.below(3) == 0 ? chance.below(10) : 0
                return (trouble: trouble, weight: weight)
            }
        }
        let usual: [Trouble] =
            switch profile {
            case .calm: [.drain, .leave, .hubs, .find]
            case .lossy: [.loss, .doubling, .delay, .hubs]
            case .flapping: [.flaps, .sever, .flaps, .oneWay, .reject]
            case .pausing: [.pause, .pauseTogether, .hiccups]
            case .partitions: [.cut, .oneWay, .isolation, .halves, .swizzle, .ring, .reject]
            case .quorums: [.cut, .isolation, .halves, .halves, .ring, .pause, .crash, .vanish, .leave]
            case .churn: [.crash, .vanish, .restartStorm, .crashTogether, .coldStart, .leave, .drain, .twin]
            case .copies: Self.troublesOfReplicas
            case .records where !hasStore, .stops where !hasStore: Self.troublesOfReplicas
            case .stores, .records, .stops:
                [.crash, .vanish, .pause, .isolation, .leave, .drain, .relapse, .shrink, .coldStart]
            case .forks: [.isolation, .halves, .halves, .pause, .crashTogether, .coldStart, .newFirst, .leave]
            case .defaults: [.isolation, .halves, .pause, .crashTogether, .coldStart, .leave, .dwindle, .dwindle]
            case .splits: [.minority, .minority, .cut, .oneWay, .mute, .stutter, .stutter, .halfHeal]
            case .overlaps, .recommended, .majority, .activities, .watches, .overload, .erasures, .releases,
                .transactions, .transactionsInLoadSpikes, .upkeep, .differences, .trees, .supervision:
                []
            case .entities: [.crash, .vanish, .pause, .isolation, .sever, .loss, .leave, .relapse, .shrink, .coldStart]
            case .slow: [.slowDown, .hubs]
            case .moves where chance.below(2) == 0: [.leave, .drain]
            case .moves: [.leave, .leave, .drain, .drain, .crash, .vanish, .pause, .hiccups, .cut, .sever, .loss]
            }
        return usual.map { (trouble: $0, weight: 1) }
    }

    private static let troublesOfReplicas: [Trouble] = [
        .crash, .crash, .vanish, .pause, .isolation, .sever, .leave, .drain, .relapse,
    ]

    // MARK: - Storms

    private mutating func draw() {
        if plan.profile == .supervision { return plan = SupervisionMaker.complete(plan, chance) }
        if plan.profile == .overlaps { return plan.faults = OverlapMaker.faults(of: plan, chance) }
        if plan.profile?.isProduction == true { return plan.faults = RecommendedMaker.faults(of: plan, chance) }
        if plan.conditions.hubs.isOrderly { return drawDeploy() }
        if plan.profile?.keepsState == true { return drawOneAtATime() }
        if plan.nodes > 2, chance.below(4) == 0 { plan.absent = [chance.index(below: plan.nodes)] }
        for seat in plan.absent { plan.faults.append(Planned(within(2...10), .start(seat))) }
        var time = Time.seconds(3) + within(0...2)
        while time < plan.duration {
            let end = min(plan.duration, time + within(1...12))
            storm(from: time, to: end)
            time = max(end, latest) + Time.milliseconds(Int64(chance.below(14_000)))
        }
        drawExtra()
        plan.faults.sort { $0.time < $1.time }
    }

    /// Nodes leave or drain in quick succession, two at a time if three remain.
    private mutating func drawDeploy() {
        var time = within(10...14)
        while time < plan.duration {
            let first = someNode
            for node in plan.nodes < 5 ? [first] : [first, (first + 1) % plan.nodes] {
                let start = time + anySpan(upTo: 1)
                let span = within(1...3)
                add(start, chance.below(2) == 0 ? .leave(node, backAfter: span) : .empty(node, for: span))
            }
            time = latest + within(2...4)
        }
        plan.faults.sort { $0.time < $1.time }
    }

    /// Each fault ends, and its node returns, before the next one starts.
    private mutating func drawOneAtATime() {
        // The slow authority has no leases, so it cannot fence a returning node.
        if plan.conditions.hubs.isAuthoritySlow {
            weights.removeAll { [.pause, .isolation, .relapse].contains($0.trouble) }
        }
        var time = within(10...14)
        while time < plan.duration {
            draw(chance.pick(weights).trouble, at: time)
            time =
                latest + within(8...12)
                + (plan.profile != .forks && plan.conditions.hubs.store != .none ? .seconds(8) : 0)
        }
        plan.faults.sort { $0.time < $1.time }
    }

    /// When the last of the planned faults that end by themselves is over.
    private var latest: Time { plan.faults.map(\.end).max() ?? 0 }

    /// Adds one to four patterns at random times in this period, chosen by their weights.
    private mutating func storm(from start: Time, to end: Time) {
        let total = weights.reduce(0) { $0 + $1.weight }
        guard total > 0 else { return }
        for _ in 0...chance.below(4) {
            var left = chance.below(total)
            for (trouble, weight) in weights {
                if left < weight {
                    draw(trouble, at: chance.within(start...end))
                    break
                }
                left -= weight
            }
        }
    }

    private mutating func add(_ time: Time, _ fault: Fault) { plan.faults.append(Planned(time, fault)) }

    private mutating func draw(_ trouble: Trouble, at time: Time) {
        switch trouble {
        case .crash, .vanish, .restartStorm, .crashTogether, .coldStart: drawEnds(trouble, at: time)
        case .pause, .pauseTogether, .hiccups, .slowDown: drawPauses(trouble, at: time)
        case .cut, .oneWay, .isolation, .halves, .swizzle, .ring, .reject, .sever, .flaps: drawCuts(trouble, at: time)
        case .loss: add(time, .lose(perMillion: 20_000 + chance.below(300_000), for: within(1...5)))
        case .doubling: add(time, .double(perMillion: chance.below(500_000), for: within(1...5)))
        case .delay: add(time, .delay(by: .milliseconds(Int64(chance.below(300))), for: within(1...5)))
        case .jump: add(time, .jump(someNode, byMilliseconds: chance.within(-3_600_000...3_600_000)))
        case .drain, .leave, .twin, .find, .hubs: drawOrders(trouble, at: time)
        case .relapse, .shrink, .newFirst, .dwindle: drawPair(trouble, at: time)
        case .minority, .mute, .stutter, .halfHeal: drawSplit(trouble, at: time)
        }
    }

    private var someNode: Int { mutating get { chance.index(below: plan.nodes) } }

    /// A span of so many seconds, at random.
    private mutating func within(_ seconds: ClosedRange<Int64>) -> Time {
        chance.within(.seconds(seconds.lowerBound)...(.seconds(seconds.upperBound)))
    }

    /// A roughly log-uniform duration.
    private mutating func anySpan(upTo seconds: Int64) -> Time {
        let longest = Time.seconds(seconds)
        return chance.within(.milliseconds(20)...max(.milliseconds(30), longest >> Int64(chance.below(8))))
    }

    private mutating func someNodes() -> [Int] {
        var all = Array(0..<plan.nodes)
        chance.shuffle(&all)
        return Array(all.prefix(1 + chance.index(below: max(1, plan.nodes - 1)))).sorted()
    }
}

// MARK: - Kinds of trouble

extension PlanMaker {
    private mutating func drawEnds(_ trouble: Trouble, at time: Time) {
        switch trouble {
        case .crash: add(time, .crash(someNode, backAfter: anySpan(upTo: 12)))
        case .vanish: add(time, .vanish(someNode, backAfter: anySpan(upTo: 16)))
        case .restartStorm:
            plan.shapes.append(.restartStorm)
            let node = someNode
            var next = time
            for _ in 0...(1 + chance.below(5)) {
                let rest = anySpan(upTo: 2)
                add(next, .crash(node, backAfter: rest))
                next += rest + anySpan(upTo: 3)
            }
        case .crashTogether:
            plan.shapes.append(.crashTogether)
            for node in someNodes() { add(time, .crash(node, backAfter: anySpan(upTo: 10))) }
        default:
            plan.shapes.append(.coldStart)
            for node in 0..<plan.nodes { add(time, .crash(node, backAfter: anySpan(upTo: 6))) }
        }
    }

    private mutating func drawPauses(_ trouble: Trouble, at time: Time) {
        switch trouble {
        case .pause:
            let node = someNode
            let span = anySpan(upTo: 25)
            add(time, .pause(node, for: span))
            if chance.below(8) == 0 { askToLeave([node], from: time, for: span) }
        case .pauseTogether:
            plan.shapes.append(.pauseTogether)
            let span = anySpan(upTo: 20)
            let nodes = chance.below(3) == 0 ? Array(0..<plan.nodes) : someNodes()
            for node in nodes { add(time + .milliseconds(Int64(chance.below(50))), .pause(node, for: span)) }
            if chance.below(4) == 0 { askToLeave(nodes, from: time + .milliseconds(50), for: span) }
        case .hiccups: hiccups(at: time)
        default: add(time, .slow(someNode, for: within(2...15)))
        }
    }

    /// Asks some paused nodes to leave. They see the request first when they resume.
    private mutating func askToLeave(_ nodes: [Int], from time: Time, for span: Time) {
        plan.shapes.append(.askedInVain)
        for node in nodes where chance.below(2) == 0 {
            add(time + chance.within(0...span), .leave(node, backAfter: anySpan(upTo: 12)))
        }
    }

    /// Pauses processes in turn, each once and too briefly to be declared dead.
    private mutating func hiccups(at time: Time) {
        plan.shapes.append(.hiccups)
        var next = time
        for node in someNodes() {
            add(next, .pause(node, for: chance.within(.milliseconds(300)...Plan.shortPause)))
            next += chance.within(.milliseconds(100)...(.milliseconds(1_200)))
        }
    }

    private mutating func drawCuts(_ trouble: Trouble, at time: Time) {
        guard plan.nodes > 1 else { return }
        let first = someNode
        let second = (first + 1 + chance.index(below: plan.nodes - 1)) % plan.nodes
        switch trouble {
        case .cut: add(time, .cut(first, second, both: true, for: anySpan(upTo: 20)))
        case .oneWay: add(time, .cut(first, second, both: false, for: anySpan(upTo: 20)))
        case .isolation:
            plan.shapes.append(.isolation)
            add(time, .split([first], for: anySpan(upTo: 20)))
        case .halves:
            plan.shapes.append(.halves)
            add(time, .split(someNodes(), for: anySpan(upTo: 20)))
        case .swizzle: swizzle(at: time)
        case .ring: ring(at: time)
        case .reject: add(time, .reject(first, second, for: anySpan(upTo: 15)))
        case .sever: add(time, .sever(first, second))
        default: flap(first, at: time)
        }
    }

    /// Several links are cut one after another and healed in another order.
    private mutating func swizzle(at time: Time) {
        plan.shapes.append(.swizzle)
        var pairs = (0..<plan.nodes).flatMap { one in ((one + 1)..<plan.nodes).map { (one, $0) } }
        if pairs.isEmpty { return }
        chance.shuffle(&pairs)
        for (one, other) in pairs.prefix(2 + chance.index(below: 6)) {
            let start = time + .milliseconds(Int64(chance.below(4_000)))
            add(start, .cut(one, other, both: chance.below(3) > 0, for: anySpan(upTo: 12)))
        }
    }

    /// Cuts all links except those between neighbours in a ring.
    private mutating func ring(at time: Time) {
        guard plan.nodes > 3, plan.nodes <= 16 else { return }
        plan.shapes.append(.ring)
        let span = anySpan(upTo: 12)
        for one in 0..<plan.nodes {
            for other in (one + 1)..<plan.nodes where other - one > 1 && other - one < plan.nodes - 1 {
                add(time, .cut(one, other, both: true, for: span))
            }
        }
    }

    /// Makes one node fail and return several times in a row.
    private mutating func flap(_ node: Int, at time: Time) {
        plan.shapes.append(.flaps)
        if chance.below(4) == 0 { return flapQuickly(node, at: time) }
        var next = time
        let isProcess = chance.below(3) == 0
        for _ in 0...(2 + chance.below(6)) {
            let span = chance.within(.milliseconds(50)...(.milliseconds(1_500)))
            if isProcess {
                add(next, .crash(node, backAfter: span))
            } else if chance.below(3) == 0 {
                add(next, .sever(node, (node + 1) % plan.nodes))
            } else {
                add(next, .split([node], for: chance.below(4) == 0 ? span + .seconds(6) : span))
            }
            next += span + chance.within(.milliseconds(100)...(.milliseconds(2_500)))
        }
    }

    /// One process crash-loops while another one dies.
    private mutating func flapQuickly(_ node: Int, at time: Time) {
        var next = time
        for _ in 0...(12 + chance.below(12)) {
            let span = chance.within(.milliseconds(100)...(.milliseconds(250)))
            add(next, .crash(node, backAfter: span))
            next += span + chance.within(.milliseconds(100)...(.milliseconds(250)))
        }
        let other = (node + 1 + chance.index(below: plan.nodes - 1)) % plan.nodes
        add(time + .milliseconds(500), .crash(other, backAfter: .seconds(8)))
    }

    private mutating func drawOrders(_ trouble: Trouble, at time: Time) {
        let node = someNode
        switch trouble {
        case .drain where plan.profile == .moves || plan.profile?.keepsState == true:
            add(time, .empty(node, for: anySpan(upTo: 10)))
        case .drain: add(time, .drain(node))
        case .leave:
            if chance.below(5) == 0, plan.profile?.keepsState != true { return leaveTogether(from: time) }
            add(time, .leave(node, backAfter: anySpan(upTo: 12)))
            // A node that leaves does not count as lost, so a second one may fail meanwhile. Five nodes keep a
            // majority.
            if plan.profile?.keepsState == true, plan.conditions.hubs.store == .none, plan.nodes >= 5,
                case let other = someNode, other != node
            {
                add(time, .vanish(other, backAfter: within(10...12)))
            }
        case .twin: add(time, .twin(of: node))
        case .find:
            // Discovery looks again and again, and finds others.
            for round in 0...Int64(chance.below(3)) {
                add(time + .seconds(2) * round, .find(node, address: someNode))
            }
        default:
            let hub = chance.index(below: 3)
            add(time, .startHub(node, hub))
            guard chance.below(2) == 0 else { return }
            let span = anySpan(upTo: 5)
            add(time + span, .stopHub(node, hub))
            // The hub that runs everywhere comes back.
            if hub == 0 { add(time + 2 * span, .startHub(node, hub)) }
        }
    }
}

extension PlanMaker {
    /// Two faults, the second just after the first.
    private mutating func drawPair(_ trouble: Trouble, at time: Time) {
        let first = someNode
        let second = (first + 1 + chance.index(below: max(1, plan.nodes - 1))) % plan.nodes
        let soon = chance.within(.milliseconds(20)...(.milliseconds(900)))
        switch trouble {
        // A node comes back, and then its successor, or the link to it, fails.
        case .relapse:
            let span = within(11...13)
            add(time, chance.below(2) == 0 ? .pause(first, for: span) : .split([first], for: span))
            let cut = Fault.cut(first, second, both: true, for: within(2...8))
            add(time + span + soon, chance.below(2) == 0 ? .crash(second, backAfter: within(1...4)) : cut)
        case .shrink:
            add(time, .leave(first, backAfter: within(10...12)))
            add(time + .seconds(2) + soon, .crash(second, backAfter: within(3...6)))
        // The nodes leave one by one. The last goes on alone until it crashes, and comes back long after the others.
        case .dwindle:
            let end = time + .seconds(3 * Int64(plan.nodes))
            for step in 1..<max(1, plan.nodes) {
                let start = time + .seconds(3 * Int64(step - 1))
                add(start, .leave((first + step) % plan.nodes, backAfter: end - start + within(1...4)))
            }
            add(end, .crash(first, backAfter: within(16...20)))
        // All leave, and one comes back long before the others.
        default:
            for node in 0..<plan.nodes {
                add(time, .leave(node, backAfter: node == first ? .seconds(1) : within(7...9)))
            }
        }
    }

    /// Cuts off fewer nodes than a state has copies, so that the others must not miss an answered call.
    private mutating func drawSplit(_ trouble: Trouble, at time: Time) {
        var rest = Array(0..<plan.nodes)
        chance.shuffle(&rest)
        let most = min(max(2, plan.conditions.hubs.copies) - 1, plan.nodes / 2)
        let side = rest.prefix(trouble == .minority ? most : 1 + chance.index(below: max(1, most))).sorted()
        rest.removeAll(where: side.contains)
        let span = within(2...14)
        switch trouble {
        case .mute:
            let isDeaf = chance.below(2) == 0
            for one in side {
                for other in rest {
                    add(time, .cut(isDeaf ? other : one, isDeaf ? one : other, both: false, for: span))
                }
            }
        case .stutter:
            var next = time
            for span in [span, within(2...7), within(2...7)].prefix(2 + chance.index(below: 2)) {
                add(next, .split(side, for: span))
                next += span + chance.within(.milliseconds(50)...(.milliseconds(2_500)))
            }
        case .halfHeal:
            add(time, .split(side, for: span))
            if let one = side.first, let other = rest.first {
                add(time, .cut(one, other, both: true, for: span + within(2...12)))
            }
        default: add(time, .split(side, for: span))
        }
    }

    /// Adds a fault to a few worlds, from a separate random stream so that other worlds are unaffected.
    private mutating func drawExtra() {
        var chance = Chance.extras.stream(of: plan.seed)
        let latest = plan.duration - .seconds(16)
        guard plan.profile == nil, plan.nodes > 2, latest > .seconds(4) else { return }
        switch chance.below(16) {
        case 0: usurp(from: .seconds(4)...latest, &chance)
        case 1: pauseDraining(from: .seconds(4)...latest, &chance)
        case 2: add(chance.within(.seconds(4)...latest), .empty(chance.index(below: plan.nodes), for: .seconds(8)))
        default: break
        }
    }

    /// Cuts off half of the nodes. The others declare them dead and admit a new process with one of their names.
    private mutating func usurp(from times: ClosedRange<Time>, _ chance: inout SeededGenerator) {
        plan.shapes.append(.usurper)
        var side = Array(0..<plan.nodes)
        chance.shuffle(&side)
        side.removeLast(plan.nodes / 2)
        let start = chance.within(times)
        add(start, .split(side.sorted(), for: chance.within(.seconds(8)...(.seconds(11)))))
        add(start + chance.within(0...(.seconds(2))), .twin(of: side[0]))
    }

    /// Pauses a draining process past the failure timeout, then makes it leave.
    private mutating func pauseDraining(from times: ClosedRange<Time>, _ chance: inout SeededGenerator) {
        let node = chance.index(below: plan.nodes)
        let start = chance.within(times)
        let pause = start + chance.within(.milliseconds(50)...(.seconds(1)))
        let span = chance.within(.seconds(4)...(.seconds(9)))
        add(start, .drain(node))
        add(pause, .pause(node, for: span))
        add(pause + span + chance.within(.milliseconds(500)...(.seconds(2))), .leave(node, backAfter: .seconds(1)))
    }

    /// Stops the whole cluster gracefully and restarts it.
    private mutating func leaveTogether(from time: Time) {
        plan.shapes.append(.leaveTogether)
        let spread = anySpan(upTo: 4)
        for node in 0..<plan.nodes {
            add(time + chance.within(0...spread), .leave(node, backAfter: anySpan(upTo: 12)))
        }
    }
}

extension Plan {
    /// A pause this long must not get a node declared dead.
    static let shortPause: Time = .milliseconds(1_500)
    /// The time allowed to resolve a name clash.
    static let twinDecided: Time = .seconds(8)
    /// How long a process with a duplicate name runs unless it is rejected.
    static let twinTime: Time = .seconds(12)
}

extension Planned {
    package var end: Time {
        switch fault {
        case .crash(_, let span), .vanish(_, let span), .leave(_, let span), .pause(_, let span), .slow(_, let span),
            .cut(_, _, _, let span), .split(_, let span), .reject(_, _, let span), .empty(_, let span):
            time + (span ?? 0)
        case .twin: time + Plan.twinTime
        case .lose(_, let span), .double(_, let span), .delay(_, let span), .outage(_, _, let span),
            .loadSpike(let span):
            time + span
        default: time
        }
    }
}
