// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

/// One simulation run: a cluster of production state machines on one thread, with a simulated network and clocks.
///
/// It is a discrete-event simulation that takes the next ``Happening`` from a queue. The ``Plan`` says which faults
/// occur, the ``Judge`` checks membership, and ``HubWorld`` has the hubs.
///
/// Runs are deterministic: all randomness comes from the seed, and simultaneous events have a fixed order.
///
/// Exclusivity checks are off, because they would take a tenth of the run time. A world is single-threaded and is never
/// re-entered during a mutation.
package final class World {
    package let plan: Plan
    let air: Air
    @exclusivity(unchecked) package internal(set) var now: Time = 0
    @exclusivity(unchecked) var queue = EventQueue<Happening>()
    @exclusivity(unchecked) var nodes: [SimulatedNode] = []
    @exclusivity(unchecked) var wires: [Wire] = []
    @exclusivity(unchecked) var freeWires: [Int32] = []
    let barriers: Barriers
    @exclusivity(unchecked) var networkFaults = NetworkFaults()
    @exclusivity(unchecked) var trace = Trace()
    @exclusivity(unchecked) package var coverage = Coverage()
    @exclusivity(unchecked) var judge: Judge
    /// Receives each line of the trace.
    @exclusivity(unchecked) var reporter: ((String) -> Void)?
    let meddler: (any Meddler)?
    let hubs: HubWorld?
    @exclusivity(unchecked) var delays: SeededGenerator
    @exclusivity(unchecked) var losses: SeededGenerator
    @exclusivity(unchecked) var drivers: SeededGenerator
    @exclusivity(unchecked) var machineSeeds: SeededGenerator
    @exclusivity(unchecked) var incarnations: [Incarnation: Int] = [:]
    /// Events that machines handled.
    @exclusivity(unchecked) package internal(set) var coreEvents: UInt64 = 0
    @exclusivity(unchecked) package internal(set) var messagesSent: UInt64 = 0
    @exclusivity(unchecked) package internal(set) var bytesSent: UInt64 = 0
    /// How many faults, starts and exits there have been. A scheduled check is skipped if this has changed since.
    @exclusivity(unchecked) var disturbances: UInt64 = 0
    /// How many *twins* have started: nodes that are given another node's name, to provoke a clash.
    @exclusivity(unchecked) var twins = 0
    /// When all faults except name clashes end.
    @exclusivity(unchecked) var troubledUntil: Time = 0
    @exclusivity(unchecked) var scratch = ByteWriter(capacity: 4_096)
    @exclusivity(unchecked) var read = ReadMessages()

    package init(_ plan: Plan, meddler: (any Meddler)? = nil, reporter: ((String) -> Void)? = nil) {
        self.plan = plan
        air = Air(plan.conditions)
        self.meddler = meddler
        self.reporter = reporter
        let seats = plan.seats
        barriers = Barriers(seats: seats)
        judge = Judge(plan, seats: seats)
        delays = Chance.delays.stream(of: plan.seed)
        losses = Chance.losses.stream(of: plan.seed)
        drivers = Chance.drivers.stream(of: plan.seed)
        machineSeeds = Chance.machines.stream(of: plan.seed)
        hubs = plan.conditions.hubs.hubs > 0 ? HubWorld(plan, barriers, meddler: meddler) : nil
        build(seats)
        guard let hubs, reporter != nil else { return }
        hubs.reporter = { [unowned self] seat, text in report(seat, text) }
    }

    private func build(_ seats: Int) {
        var clocks = Chance.conditions.stream(of: plan.seed ^ 0x5EED)
        let skew = plan.conditions.skewPerMillion
        for seat in 0..<seats {
            let clock = NodeClock(
                origin: clocks.within(0...Int64.seconds(1_000_000)), perMillion: clocks.within(-skew...skew),
                wallOffset: clocks.within(-plan.conditions.wallSpread...plan.conditions.wallSpread))
            nodes.append(SimulatedNode(seat: seat, name: name(of: seat), clock: clock))
            let isAbsent = seat >= plan.nodes || plan.absent.contains(seat)
            if !isAbsent {
                queue.add(.starts(seat), at: delays.within(0...plan.conditions.startSpread))
            }
        }
        if let slow = plan.conditions.slowNode { nodes[slow].slowUntil = plan.duration }
        for index in plan.faults.indices { queue.add(.planned(index), at: plan.faults[index].time) }
        for index in plan.expectations.indices { queue.add(.expected(index), at: plan.expectations[index].time) }
        for index in plan.requests.indices { queue.add(.asked(index), at: plan.requests[index].time) }
        if hubs?.liveness != nil { queue.add(.audit, at: LivenessChecker.startUp) }
        if hubs?.recorder != nil { queue.add(.looks, at: .seconds(1)) }
        for shape in plan.shapes { coverage.reach(.shape(shape)) }
        disturb(until: max(plan.conditions.startSpread, plan.introduction))
    }

    /// Seats beyond the plan's nodes belong to twins, which reuse another node's name.
    private func name(of seat: Int) -> NodeName {
        let names = plan.twinNames
        let index = seat - plan.firstTwin
        return Seats.name(names.indices.contains(index) ? names[index] : seat)
    }

    // MARK: - Running

    package var violation: Violation? { judge.violation }
    package var traceHash: UInt64 {
        guard let hubs else { return trace.hash }
        var both = ByteWriter(capacity: 16)
        both.u64(trace.hash)
        both.u64(hubs.trace.hash)
        return XXHash64.hash(both.bytes)
    }
    package var operationsEnded: UInt64 { hubs?.operationsEnded ?? 0 }
    package var callsEnded: UInt64 { hubs?.calls.ended ?? 0 }

    /// Runs the plan, then heals everything and waits for agreement.
    package func run() {
        let end = max(plan.duration, plan.faults.map(\.end).max() ?? 0)
        run(until: end)
        // Callers go on, to show that the last fault has left nothing behind.
        if let calm = hubs?.liveness?.calmFrom { run(until: calm + 2 * LivenessChecker.answer) }
        healAll()
        hubs?.isClosing = true
        if plan.conditions.hubs.hasSystemState { run(until: now + OnceChecker.timeout) }
        // A paused node that was asked to leave does so now, and may then restart.
        var quiet = now
        repeat {
            quiet = judge.calmSince
            run(until: quiet + max(judge.bounds.agreement, hubs == nil ? 0 : judge.bounds.hubs) + .seconds(1))
        } while violation == nil && judge.calmSince > quiet
        for _ in 0..<18 where violation == nil && hubs?.hasLongWait == true {
            hubs?.hasLongWait = false
            run(until: now + .seconds(10))
            judge.checkHubs(self)
        }
        // The last check accepts none, unless queued moves have kept bringing new ones.
        hubs?.allowsLongWaits = hubs?.hasLongWait == true
        judge.finish(self)
    }

    package func run(until end: Time) {
        while judge.violation == nil, let next = queue.nextTime, next <= end, let event = queue.popFirst() {
            now = event.time
            happen(event.element)
        }
        now = max(now, end)
    }

    private func happen(_ happening: Happening) {
        switch happening {
        case .wake(let seat): runTimeSlice(of: nodes[seat])
        case .message(let wire, let bytes): deliver(.message(wire, bytes), over: wire)
        case .arrives(let wire, let item): deliver(.arrived(wire, item), over: wire)
        case .planned(let index): apply(plan.faults[index].fault)
        case .over(let over): end(over)
        case .reaches(let wire): reach(wire)
        case .dialed(let wire, let fault): deliver(.dialed(wire, fault), over: wire)
        case .listens(let wire): listen(wire)
        case .late(let wire): expire(wire)
        case .noticed(let wire): deliver(.ended(wire, .failed("broken")), over: wire)
        case .starts(let seat): start(seat)
        case .due(let number): judge.checkDetection(number, self)
        case .twinDue(let twin, let seat, let since): judge.namesakes(of: seat, twin, since: since, self)
        case .twinEnds(let twin, let seat): endTwin(twin, of: seat)
        case .asked(let index):
            let request = plan.requests[index]
            offer(.resident(.hubOrder(.request(index))), to: nodes[hubs?.seat(for: request) ?? request.seat])
        case .looks:
            if let hubs { hubs.recorder?.look(at: hubs, now) }
            queue.add(.looks, at: now + .seconds(1))
        case .expected(let index): judge.expect(plan.expectations[index], in: self)
        case .settled(let count): if count == disturbances { judge.settle(self) }
        case .hubsSettled(let count): if count == disturbances { judge.settleHubs(self) }
        case .audit:
            hubs?.audit(at: now)
            collectComplaints()
            queue.add(.audit, at: now + LivenessChecker.auditInterval)
        }
    }

    /// Records a fault that lasts until `time`, and schedules the convergence checks.
    func disturb(until time: Time) {
        disturbances += 1
        judge.disturbed(until: max(now, time))
        hubs?.recorder?.disturbed(now...judge.calmSince + judge.bounds.agreement)
        queue.add(.settled(disturbances), at: judge.calmSince + judge.bounds.agreement)
        if hubs != nil { queue.add(.hubsSettled(disturbances), at: judge.calmSince + judge.bounds.hubs) }
    }

    func report(_ seat: Int, _ text: @autoclosure () -> String) {
        guard let reporter else { return }
        reporter("\(Self.stamp(now)) \(seat < 0 ? "-" : nodes[seat].name.rawValue) \(text())")
    }

    /// Formats a time as seconds with nine decimals.
    private static func stamp(_ time: Time) -> String {
        let fraction = String(time % .seconds(1))
        return "\(time / .seconds(1))." + String(repeating: "0", count: 9 - fraction.count) + fraction
    }
}

extension Plan {
    /// When the only seed node starts. No cluster can form before that.
    fileprivate var introduction: Time {
        guard conditions.seeds == .first, absent.contains(0) else { return 0 }
        return faults.first { if case .start(0) = $0.fault { true } else { false } }?.time ?? 0
    }

    /// The nodes whose name another process is given, in the order of the faults.
    var twinNames: [Int] {
        faults.compactMap { if case .twin(let seat) = $0.fault { seat } else { nil } }
    }

    /// The first seat of a twin: beyond all nodes, and those that faults name.
    var firstTwin: Int {
        let struck = faults.map { $0.fault.highestSeat }.max() ?? 0
        return max(nodes, struck + 1, (absent.max() ?? 0) + 1)
    }

    /// Seats of nodes, of twins, and of those that only an expectation names.
    var seats: Int {
        let expected = expectations.map { $0.condition.highestSeat }.max() ?? 0
        let asked = requests.map(\.seat).max() ?? 0
        return max(firstTwin + twinNames.count, expected + 1, asked + 1)
    }
}

extension Fault {
    fileprivate var highestSeat: Int {
        switch self {
        case .crash(let seat, _), .vanish(let seat, _), .pause(let seat, _), .slow(let seat, _), .jump(let seat, _),
            .drain(let seat), .leave(let seat, _), .start(let seat), .twin(let seat), .startHub(let seat, _),
            .stopHub(let seat, _), .resume(let seat), .copyDisk(let seat), .empty(let seat, _):
            seat
        case .cut(let one, let other, _, _), .reject(let one, let other, _), .sever(let one, let other),
            .find(let one, let other),
            .heal(let one, let other):
            max(one, other)
        case .split(let side, _): side.max() ?? 0
        case .outage(let seat, _, _): seat ?? 0
        case .loadSpike, .rewindVotes: 0
        case .lose, .double, .delay, .healAll: 0
        }
    }
}

extension Expectation.Condition {
    fileprivate var highestSeat: Int {
        switch self {
        case .agreed(let seats): seats.max() ?? 0
        case .view(let seat, let seats): max(seat, seats.max() ?? 0)
        case .sees(let one, let other, _): max(one, other)
        case .stands(let seat, _), .exited(let seat): seat
        case .runs(_, let seat): seat ?? 0
        case .hosts(let seat, _), .hostsExactly(let seat, _): seat
        case .nobodyDied, .gone, .waits, .updated: 0
        }
    }
}

/// The conditions that apply to each message, extracted to avoid copying all of them.
struct Air {
    let delay: Time
    let jitter: Time
    let lossPerMillion: UInt64
    let doublePerMillion: UInt64
    let latePerMillion: UInt64
    let lateness: Time
    let cutsHold: Bool
    let driverPause: Time

    init(_ conditions: Conditions) {
        delay = conditions.delay
        jitter = conditions.jitter
        lossPerMillion = conditions.lossPerMillion
        doublePerMillion = conditions.doublePerMillion
        latePerMillion = conditions.latePerMillion
        lateness = conditions.lateness
        cutsHold = conditions.cutsHold
        driverPause = conditions.driverPause
    }
}

/// Temporary network faults on top of the conditions.
struct NetworkFaults {
    var lossPerMillion: UInt64 = 0
    var lossUntil: Time = 0
    var doublePerMillion: UInt64 = 0
    var doubleUntil: Time = 0
    var delay: Time = 0
    var delayUntil: Time = 0
}
