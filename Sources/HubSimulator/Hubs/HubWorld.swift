// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

/// The hub layer of a simulation run: the hubs of all nodes, their stores and authority, and the checkers that record
/// what they do. ``World`` has the nodes and the network below it.
///
/// A *world* is one such run. The first letter of a child's id can give it a role: where there are stops, ids that
/// begin with `c` are never stopped.
final class HubWorld {
    let plan: Plan
    let meddler: (any Meddler)?
    private let barriers: Barriers
    @exclusivity(unchecked) var chance: SeededGenerator
    /// Simulated time, set before anything happens.
    @exclusivity(unchecked) var now: Time = 0
    /// The last fault is old enough for all nodes to agree.
    @exclusivity(unchecked) var isCalm = false
    /// No fault is active.
    @exclusivity(unchecked) var isQuiet = false
    /// When each node was last seen to leave gracefully, by any other.
    var lastLeaves: [NodeName: Time] = [:]
    /// The children that have had their trap.
    var trapped: Set<ChildID> = []
    /// An operator has reset the cluster size.
    @exclusivity(unchecked) var areSidesSet = false
    /// Callers ask for nothing more.
    @exclusivity(unchecked) var isClosing = false
    /// A check has found a child that waits for longer than the bounds allow, with a reason.
    var hasLongWait = false
    /// Since when each such child has waited.
    var longWaits: [HubChild: Time] = [:]
    var allowsLongWaits = true
    /// Some wall clock jumps or is far off.
    let hasJumps: Bool
    private let areChildrenKept: Bool
    /// The children whose unsaved state an operator has asked to discard.
    var freshlyRestarted: Set<ChildID> = []
    /// The instances that were ended with no successor ready: by a leaving node, or to take a higher epoch.
    var cutShort: Set<Epoch> = []
    /// Whether the run uses the recommended production setup: entities on a shared database.
    let isRecommended: Bool
    let hasStops: Bool
    /// Whether answered calls must survive crashes and partitions. Copies on members need three nodes for that.
    let losesNothing: Bool

    @exclusivity(unchecked) private var residents: [HubResident?]
    @exclusivity(unchecked) private var lastRun = 0
    /// The final registries of recently ended hubs.
    @exclusivity(unchecked) private var remains: [(hub: HubID, at: Time, registry: HubRegistry)] = []

    /// Children that are started and not yet stopped, where each id is used once.
    @exclusivity(unchecked) var sessions: [HubID: [ChildID]] = [:]
    /// Until when some node was unreachable or paused.
    @exclusivity(unchecked) var disruptedUntil: Time = 0

    /// When each child was last ordered to end, and how many checks that excused.
    @exclusivity(unchecked) private var stirred: [HubChild: (at: Time, excuses: Int)] = [:]

    /// The last epoch that the slow authority granted for a child.
    @exclusivity(unchecked) var granted: [HubChild: Epoch] = [:]
    @exclusivity(unchecked) var epochs = EpochChecker()
    @exclusivity(unchecked) var desiredEntries = DesiredChecker()
    /// `nil` unless the ``SupervisionModel`` judges the run.
    let recorder: HistoryRecorder?
    @exclusivity(unchecked) var stores = SimulatedStores()
    @exclusivity(unchecked) var calls = CallChecker()
    @exclusivity(unchecked) var once = OnceChecker()
    @exclusivity(unchecked) var stops = StopChecker()
    @exclusivity(unchecked) var activities = ActivityLedger()
    var watches: WatchChecker
    @exclusivity(unchecked) var lives = LifeChecker()
    @exclusivity(unchecked) var trees = TreeChecker()
    @exclusivity(unchecked) var transactions = TransactionChecker()
    @exclusivity(unchecked) var restores = RestoreChecker()
    @exclusivity(unchecked) var upkeep = UpkeepChecker()
    /// When each stored run of differences was first seen, to check that it is replaced by a whole state in time.
    var differenceRuns: [[UInt8]: Time] = [:]
    /// An erasure asks system processes which sends are still open. This has the last answer to each such call.
    @exclusivity(unchecked) var erasingCalls: [Int: [String]] = [:]
    @exclusivity(unchecked) var service = ServiceChecker()
    /// `nil` unless the profile checks response times.
    @exclusivity(unchecked) var liveness: LivenessChecker?
    /// The calls that do not change their process's state.
    @exclusivity(unchecked) var idleCalls: [Int: IdleCall] = [:]
    @exclusivity(unchecked) var outages: [Outage] = []
    @exclusivity(unchecked) var loadSpikeEnd: Time = 0
    @exclusivity(unchecked) var authority = SimulatedAuthority()
    /// The arguments with which each child has answered, where calls start it speculatively.
    @exclusivity(unchecked) var arguments: [HubChild: (bytes: [UInt8], since: Time)] = [:]
    /// Until when faults may make calls fail.
    @exclusivity(unchecked) private var troubledUntil: Time = 0
    /// The seats that executed turns since the last check.
    @exclusivity(unchecked) var executedOn: [Int] = []
    /// Until when a partition may leave a child with conflicting instances.
    @exclusivity(unchecked) private var dividedUntil: [HubID: Time] = [:]
    /// Until when one child may have conflicting instances, because both sides of a network cut have started it.
    @exclusivity(unchecked) private var doubledUntil: [HubChild: Time] = [:]
    @exclusivity(unchecked) var trace = Trace()
    @exclusivity(unchecked) var coverage = Coverage()
    /// Receives each line of the trace.
    @exclusivity(unchecked) var reporter: ((Int, String) -> Void)?
    @exclusivity(unchecked) private(set) var complaints: [(rule: Violation.Rule, seat: Int, text: String)] = []
    /// Whether users and methods do only what a scenario's steps say.
    @exclusivity(unchecked) var isScripted = false
    /// When the stores took each write of such a world, and from which seat.
    var storeWrites: [(time: Time, seat: Int)] = []
    var scriptedCalls: [Int: UserStep] = [:]
    @exclusivity(unchecked) private(set) var handled: UInt64 = 0
    @exclusivity(unchecked) var operationsEnded: UInt64 = 0
    @exclusivity(unchecked) var scratch = ByteWriter(capacity: 4_096)

    init(_ plan: Plan, _ barriers: Barriers, meddler: (any Meddler)?) {
        self.plan = plan
        self.barriers = barriers
        self.meddler = meddler
        chance = Chance.hubs.stream(of: ~plan.seed)
        watches = WatchChecker(chance: Chance.watches.stream(of: plan.seed))
        residents = Array(repeating: nil, count: plan.seats)
        let isSomeClockSet = plan.faults.contains { if case .jump = $0.fault { true } else { false } }
        hasJumps = isSomeClockSet || plan.conditions.wallSpread > 50
        areChildrenKept =
            plan.profile == .moves || plan.profile?.keepsState == true
            || (!plan.requests.isEmpty && !plan.requests.contains { $0.asks == .end } && plan.profile != .supervision)
        recorder = plan.profile == .supervision ? HistoryRecorder(plan.conditions.hubs) : nil
        isRecommended = plan.profile?.isProduction == true
        hasStops = plan.conditions.hubs.hasStops
        losesNothing = plan.profile?.keepsState == true && (plan.nodes > 2 || plan.conditions.hubs.store == .shared)
        liveness = isRecommended ? LivenessChecker(plan) : nil
    }

    /// Whether histories may fork, so that an answered call may survive in a state that was set aside.
    var mayFork: Bool { plan.profile == .forks }

    /// Whether tombstones may expire during a partition.
    var forgetsSoon: Bool {
        plan.conditions.hubs.setup.stopRetention < .seconds(3_600)
            || plan.conditions.hubs.limits.registry.tombstones < 1_000
    }

    /// Returns whether a start may have been dropped as older than a registry's *horizon*, the time up to which it has
    /// discarded tombstones. That happens only if tombstones are short-lived.
    func isOvertaken(_ child: ChildID, on hub: HostedHub) -> Bool {
        guard forgetsSoon else { return false }
        if hub.hooks.dropped.contains(child) { return true }
        let since = hub.inspect { machine -> Stamp? in
            guard let slot = machine.registry.peek(child), machine.registry.desired(of: slot) == .running else {
                return nil
            }
            return machine.registry.since(of: slot)
        }
        guard let since else { return false }
        return hubs(of: hub.id).contains { $0.inspect { $0.registry.horizon >= since } }
    }

    /// Records that an instance of the child was ordered to stop, so that it may run nowhere for a moment.
    func stir(_ child: ChildID, of id: HubID) {
        stirred[HubChild(hub: id, child: child), default: (now, 0)].at = now
    }

    /// Returns whether the child may be between two hosts, because it was ordered to stop in the last two seconds. Each
    /// `true` uses up one of the child's five excuses.
    func isMoving(_ child: ChildID, of id: HubID) -> Bool {
        let key = HubChild(hub: id, child: child)
        guard let last = stirred[key], last.at > now - .seconds(2), last.excuses < 5 else { return false }
        stirred[key]?.excuses += 1
        return true
    }

    /// Whether the activation lost a conflict, or is being replaced on its node. A registry may have seen only its end
    /// or its removal.
    func isSuperseded(_ child: ChildID, _ route: Route, on hub: HostedHub) -> Bool {
        let (mayHaveEnded, isReplaced) = hub.inspect { machine in
            guard let slot = machine.registry.peek(child) else { return (false, false) }
            let known = machine.registry.copies(of: slot).first { $0.node == route.node }?.copy
            return (known?.hasEnded(route.epoch) ?? true, known?.epoch ?? .none > route.epoch)
        }
        let running = hubs(of: hub.id).compactMap { other in
            other.open[child].flatMap { other.instances[$0] }?.id.epoch
        }
        return (isReplaced || (mayHaveEnded && running.contains { $0 > route.epoch })) && !running.contains(route.epoch)
    }

    /// Detects live, previously serving nodes that do not see each other and so may run the same children.
    func checkForDivision(of id: HubID) {
        guard plan.conditions.callers > 0 else { return }
        let serving = hubs(of: id).filter { $0.servesSince.map { $0 < now - .seconds(2) } ?? false }
        let isDivided = serving.contains { one in serving.contains { !one.sees($0) } }
        if isDivided || areIslands(hubs(of: id)) { dividedUntil[id] = now + .seconds(20) }
    }

    /// Detects a second start of a child across a cut that no view shows yet.
    func checkForDivision(startOf child: ChildID, on hub: HostedHub) {
        let isSecond = hubs(of: hub.id).contains { other in
            barriers.isCut(from: other.seat, to: hub.seat, at: now) && other.places.keys.contains { $0.child == child }
        }
        if isSecond { doubledUntil[HubChild(hub: hub.id, child: child)] = now + .seconds(20) }
    }

    func isCut(from one: HostedHub, to other: HostedHub) -> Bool {
        barriers.isCut(from: one.seat, to: other.seat, at: now)
    }

    /// Whether two new hubs run children without knowing of each other.
    private func areIslands(_ hubs: [HostedHub]) -> Bool {
        let hosts = hubs.filter { !$0.open.isEmpty }
        return hosts.contains { one in hosts.contains { !one.sees($0) && !$0.sees(one) } }
    }

    /// Whether two instances of the child may have served side by side.
    func isDivided(_ child: ChildID, of id: HubID) -> Bool {
        checkForDivision(of: id)
        return now < max(dividedUntil[id] ?? 0, doubledUntil[HubChild(hub: id, child: child)] ?? 0)
    }

    /// Excuses failed calls, because a fault lasts until this time.
    func troubled(until time: Time) { troubledUntil = max(troubledUntil, time) }

    /// Whether only graceful joins, leaves and moves happened recently, so no call may fail.
    ///
    /// A profile that checks response times knows that exactly. An orderly one has no faults, and only needs time to
    /// form a cluster that keeps a majority. Any other must have had none for long enough to recover.
    var isSmooth: Bool {
        if let calm = liveness?.calmFrom { return now >= calm }
        if plan.conditions.hubs.isOrderly { return plan.nodes > 2 && now > .seconds(10) }
        return areChildrenKept && !plan.conditions.hubs.isAuthoritySlow && plan.conditions.hubs.idle == nil
            && areExchangesQuick
            && max(troubledUntil, disruptedUntil) < now - .seconds(15)
    }

    /// Whether a seat can read a child's state. Some pairs simulate an incompatible release.
    func canRead(_ child: ChildID, on seat: Int) -> Bool {
        if !plan.requests.isEmpty || losesNothing { return true }
        return child.rawValue.utf8.reduce(UInt64(seat) &+ plan.seed) { $0 &* 31 &+ UInt64($1) } % 11 != 0
    }

    /// Picks a child to call; it may have been stopped.
    func someChild(of id: HubID, _ chance: inout SeededGenerator) -> ChildID? {
        let conditions = plan.conditions.hubs
        if plan.profile == .supervision { return ChildID(chance.pick(SupervisionMaker.ids).id) }
        if !plan.requests.isEmpty {
            let request = chance.pick(plan.requests)
            return ChildID(chance.pick(request.children))
        }
        if isRecommended { return someEntity(&chance) }
        if plan.profile == .splits, chance.below(3) == 0 { return newChild(back: Time(chance.below(6))) }
        if hasStops, chance.below(3) > 0 {
            return chance.pick(StopChecker.selfStopping + StopChecker.stoppedFromOutside)
        }
        // An id that is new every 700 ms, so that the first operations on it overlap.
        if plan.profile == .overlaps, chance.below(2) == 0 {
            return ChildID("o\(now / .milliseconds(700) - Time(chance.below(3)))")
        }
        guard conditions.isEachIDUsedOnce else { return ChildID("c\(chance.index(below: conditions.children))") }
        let living = sessions[id] ?? []
        return living.isEmpty ? nil : chance.pick(living)
    }

    /// An id that changes every few seconds, so that both sides of a split may start the same new child.
    func newChild(back: Time = 0) -> ChildID { ChildID("n\(max(0, now / .seconds(4) - back))") }

    /// Whether the id is from ``newChild(back:)``. Such a child may stop itself.
    func isNew(_ child: ChildID) -> Bool { plan.profile == .splits && child.rawValue.utf8.first == UInt8(ascii: "n") }

    /// Whether the process may be stopped. Its id can then have one history after another: see ``LifeChecker``.
    func mayBeStopped(_ child: ChildID) -> Bool { hasStops && child.rawValue.utf8.first != UInt8(ascii: "c") }

    func isDroppedAnywhere(_ child: ChildID, _ id: HubID) -> Bool {
        forgetsSoon && hubs(of: id).contains { $0.hooks.dropped.contains(child) }
    }

    /// Whether registry exchanges finish before members stop waiting for them.
    var areExchangesQuick: Bool {
        let conditions = plan.conditions
        return conditions.lossPerMillion == 0 && conditions.latePerMillion == 0 && conditions.slowNode == nil
            && conditions.delay + conditions.jitter <= .milliseconds(4)
            && conditions.hubs.limits.registry.messageRows >= 16
    }

    /// The hubs that a node runs from its start.
    func usual(of node: SimulatedNode) -> [HubID] {
        let conditions = plan.conditions.hubs
        return node.seat % conditions.everySeat == 0 ? (0..<conditions.hubs).map(Self.name) : []
    }
    static func name(_ number: Int) -> HubID { HubID("hub-\(number)") }

    func resident(of node: SimulatedNode) -> HubResident {
        let resident = HubResident(node, world: self)
        residents[node.seat] = resident
        return resident
    }

    func hubs(of id: HubID) -> [HostedHub] {
        var living: [HostedHub] = []
        living.reserveCapacity(residents.count)
        for resident in residents { if let hub = resident?[id] { living.append(hub) } }
        return living
    }

    func newBootNumber() -> Int {
        lastRun += 1
        return lastRun
    }

    func died(_ seat: Int) {
        residents[seat]?.abandon()
        residents[seat] = nil
    }

    func forget(_ hub: HostedHub) {
        for number in hub.operations.keys.sorted() {
            if let work = hub.operations[number] { desiredEntries.forgotten(work, hub) }
        }
        for (_, call) in hub.calls.sorted(by: { $0.key < $1.key }) { calls.end(call.number, .forgotten, on: hub) }
        calls.died(hub)
        recorder?.ended(hub)
        remains.removeAll { $0.at + .seconds(15) < now }
        let registry = HubRegistry(
            bootNumber: hub.bootNumber, isLiving: false, members: 0, holder: HubRemains(hub.machine))
        remains.append((hub.id, now, registry))
    }

    /// The registries of running and recently ended hubs.
    func registries(of id: HubID) -> [HubRegistry] {
        var all: [HubRegistry] = []
        all.reserveCapacity(residents.count + remains.count)
        for resident in residents {
            guard let hub = resident?[id] else { continue }
            let members = min(
                hub.view?.members.count ?? 0, hub.smallerView.until > now ? hub.smallerView.count : .max)
            all.append(HubRegistry(bootNumber: hub.bootNumber, isLiving: true, members: members, holder: hub))
        }
        // Iterate by index to avoid large copies.
        for index in remains.indices where remains[index].hub == id && remains[index].at + .seconds(15) >= now {
            all.append(remains[index].registry)
        }
        return all
    }

    // MARK: - Reporting

    func complain(_ rule: Violation.Rule, _ seat: Int, _ text: String) { complaints.append((rule, seat, text)) }

    func takeComplaints() -> [(rule: Violation.Rule, seat: Int, text: String)] {
        defer { complaints = [] }
        return complaints
    }

    func takeExecuted() -> [Int] {
        if executedOn.isEmpty { return [] }
        defer { executedOn = [] }
        return executedOn
    }

    func takeHandled() -> UInt64 {
        defer { handled = 0 }
        return handled
    }

    /// Adds a line about a call to the printed trace, if there is one.
    func note(call number: Int, _ hub: HostedHub, _ text: @autoclosure () -> String) {
        if let reporter { reporter(hub.seat, "\(hub.id) call \(number) \(text())") }
    }

    func note(_ event: HubEvent, _ hub: HostedHub) {
        handled += 1
        let kind = trace.record(.hubEvent, event, at: now, seat: hub.seat)
        coverage.reach(.hubEvent(kind))
        if case .authorityAnswered(let answer) = event { coverage.reach(.authorityAnswer(answer.kind)) }
        if let reporter { reporter(hub.seat, "\(hub.id) < \(event.words)") }
    }

    func note(_ event: DurabilityEvent, _ hub: HostedHub) {
        handled += 1
        guard let reporter else { return }
        if case .received = event { return }  // shown when it was sent
        reporter(hub.seat, "\(hub.id) durability < \(Self.plain(event))")
    }

    func note(_ effect: DurabilityEffect, _ hub: HostedHub) {
        if let kind = effect.kind { coverage.reach(.durability(kind)) }
        if case .sendStates = effect { coverage.reach(.copyMessage(.states)) }
        if case .send(let message, _) = effect, let kind = message.kind { coverage.reach(.copyMessage(kind)) }
        if let reporter { reporter(hub.seat, "\(hub.id) durability   > \(Self.plain(effect))") }
    }

    /// A value's description without its bytes and the names of its types, cut to a readable length.
    private static func plain(_ value: Any) -> String {
        var words = "\(value)".split(separator: "HubCore.").joined().split(separator: "Optional").joined()
        while let start = words.firstRange(of: "replies: ["), let end = words.firstRange(of: "forgotOthers: ") {
            words.removeSubrange(start.lowerBound..<end.upperBound)
        }
        while let start = words.firstRange(of: "bytes: ["), let end = words[start.upperBound...].firstIndex(of: "]") {
            words.replaceSubrange(start.lowerBound...end, with: "bytes")
        }
        return String(words.prefix(4_000))
    }

    func note(_ effect: HubEffect, _ hub: HostedHub) {
        let kind = trace.record(.hubEffect, effect, at: now, seat: hub.seat)
        coverage.reach(.hubEffect(kind))
        if let reporter { reporter(hub.seat, "\(hub.id)   > \(effect.words)") }
        switch effect {
        case .send(let message, _): if let kind = message.kind { coverage.reach(.hubMessage(kind)) }
        case .stopInstances(let orders): for order in orders { coverage.reach(.stopCause(order.cause.kind)) }
        case .tell(let note): if let kind = note.kind { coverage.reach(.hubNote(kind)) }
        default: break
        }
    }
}

extension HubWorld {
    var running: [HubID] { Set(residents.flatMap { $0?.hubs.map(\.id) ?? [] }).sorted() }
}
