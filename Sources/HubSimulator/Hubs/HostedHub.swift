// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

/// One hub on one simulated node, from its start to its end (a *boot*).
///
/// This class stands in for the runtime: it feeds events to the production state machines (`HubMachine`,
/// `DurabilityMachine` and `WakeMachine`), and performs their effects on simulated instances, stores and connections.
/// Each `HostedHub+` file simulates one subject.
///
/// Properties that end in `chance` are seeded random generators. Exclusivity checks are off for speed. `world` is
/// shared by all hubs of the run, and has the checkers. `resident` is shared by the hubs of this node. An *errand* is
/// an event that the hub has scheduled for itself.
final class HostedHub: MachineHolder {
    let id: HubID
    /// Unsafe for speed on the hot path. The world and its nodes outlive every hub.
    unowned(unsafe) let node: SimulatedNode
    let bootNumber: Int
    unowned(unsafe) let world: HubWorld
    unowned(unsafe) let resident: HubResident
    let settings: HubSettings
    let copying: DurabilitySettings
    let hasCopies: Bool
    private let looksAtTimersFirst: Bool
    @exclusivity(unchecked) var machine: HubMachine
    @exclusivity(unchecked) var chance: SeededGenerator
    @exclusivity(unchecked) var view: MemberView?
    @exclusivity(unchecked) var viewChangedAt: Time = 0
    /// When it first served.
    @exclusivity(unchecked) var servesSince: Time?
    /// The size of the smallest recent view, and until when it counts.
    @exclusivity(unchecked) var smallerView: (count: Int, until: Time) = (.max, 0)

    @exclusivity(unchecked) var inbox: [HubEvent] = []
    @exclusivity(unchecked) var effects: [HubEffect] = []
    /// When the driver resumes work on its inbox.
    @exclusivity(unchecked) var resumeAt: Instant?
    /// Keeps an ineffective tick from repeating at once.
    @exclusivity(unchecked) var tickNotBefore = Instant(nanoseconds: .min)
    @exclusivity(unchecked) var now = Instant.zero
    @exclusivity(unchecked) var orders: [ResidentOrder] = []
    @exclusivity(unchecked) var load: BatchLoad
    @exclusivity(unchecked) private var lastDelta: (delta: DeltaName, bytes: [UInt8])?
    /// The machines' next ticks, cached because they are expensive to get.
    @exclusivity(unchecked) private var machineTick: Instant?
    @exclusivity(unchecked) var durabilityTick: Instant?
    @exclusivity(unchecked) var wakeTick: Instant?

    @exclusivity(unchecked) var instances: [UInt64: SimulatedInstance] = [:]
    /// The key in `instances` of each instance that has not ended.
    @exclusivity(unchecked) var places: [InstanceID: UInt64] = [:]
    /// For each process, the key in `instances` of the instance that takes its calls.
    @exclusivity(unchecked) var open: [ChildID: UInt64] = [:]
    @exclusivity(unchecked) var lastInstance: UInt64 = 0
    /// The events that this hub has scheduled for itself.
    @exclusivity(unchecked) var errands = EventQueue<Errand>()
    @exclusivity(unchecked) var isLeaving = false
    /// Set only for a final drain. An emptied node can take children again.
    @exclusivity(unchecked) var isDraining = false
    @exclusivity(unchecked) var hasDrained = false

    /// The registry as lookups on this node see it.
    @exclusivity(unchecked) var rows: [ChildID: ReadRow.Content] = [:]
    /// Whether lookups reflect the members' registries.
    @exclusivity(unchecked) var isInformed = false
    @exclusivity(unchecked) var failedHosts: [ChildID: FailedHost] = [:]
    @exclusivity(unchecked) var routes = KnownRoutes()
    /// Outgoing calls and their unanswered attempts.
    @exclusivity(unchecked) var calls: [UInt64: OngoingCall] = [:]
    @exclusivity(unchecked) var sendings: [UInt64: CallSending] = [:]
    @exclusivity(unchecked) var openRequests = OpenRequests()
    @exclusivity(unchecked) var pool = SimulatedPool()
    @exclusivity(unchecked) var transactions = SimulatedTransactions()
    @exclusivity(unchecked) var nextCalls: Instant?
    /// The end of the last fault after which it has called every entity.
    @exclusivity(unchecked) var probedAfter: Time = 0
    @exclusivity(unchecked) var callChance: SeededGenerator
    /// Turn completions deferred while turns are paused.
    @exclusivity(unchecked) var heldTurns: [Errand] = []
    @exclusivity(unchecked) var hooks = HookChecker()
    @exclusivity(unchecked) var operations: [UInt64: AskedWork] = [:]
    @exclusivity(unchecked) var lastOperation: UInt64 = 0
    @exclusivity(unchecked) var nextRequest: Instant?

    /// `nil` where children have no copies.
    @exclusivity(unchecked) var durability: DurabilityMachine?
    @exclusivity(unchecked) var durabilityInbox: [DurabilityEvent] = []
    @exclusivity(unchecked) var questions: [Ticket: DurabilityQuestion] = [:]
    @exclusivity(unchecked) var wakes: WakeMachine<String>?
    @exclusivity(unchecked) var wakeInbox: [WakeEvent<String>] = []
    @exclusivity(unchecked) var searches: [UInt64: (child: ChildID, since: Instant)] = [:]
    /// What follows the answers to ``WatchEvent/targetsAsked(_:_:)``, by their numbers.
    var watchQuestions: [UInt64: (HostedHub) -> Void] = [:]
    /// The children that are being looked for in the stores because a timer of theirs is due.
    @exclusivity(unchecked) var waking: Set<ChildID> = []
    /// `nil` unless it follows a live list.
    @exclusivity(unchecked) var list: SimulatedList?
    @exclusivity(unchecked) var timerIndex = TimerIndex()
    /// The wakes for entries of the timer index that are under way, by their tickets.
    @exclusivity(unchecked) var dueWakes: [UInt64: (entry: TimerIndexEntry, began: Instant, members: [Member])] = [:]
    /// What the wakes for operations report to the `HubMachine` when they have ended, by ticket.
    @exclusivity(unchecked) var operationWakes: [UInt64: (SleeperLookup, [ChildID: Sleeper])] = [:]
    @exclusivity(unchecked) var lastWakeTicket: UInt64 = 0
    @exclusivity(unchecked) var jobs = SimulatedJobs()
    @exclusivity(unchecked) var standbys: [InstanceID: SimulatedStandby] = [:]
    @exclusivity(unchecked) var promoting: [Ticket: ChildID] = [:]
    /// The processes that wait for a permit, for each activity.
    @exclusivity(unchecked) var activityQueues: [MethodName: ActivityQueue<ActivityHolder>] = [:]
    /// The system states of stopped instances that still deliver sends, by instance number.
    @exclusivity(unchecked) var orphans: [UInt64: SimulatedOrphan] = [:]
    @exclusivity(unchecked) var storePlan: StorePlan
    @exclusivity(unchecked) var feeds: [ChildID: SimulatedFeed] = [:]
    /// The events of stopped processes, which stay a while for their readers.
    @exclusivity(unchecked) var lastEvents: [ChildID: LastEvents] = [:]
    @exclusivity(unchecked) var storeOutage: (until: Int64, fails: Bool) = (.min, false)
    /// Whether this node leaves its processes to others, because it cannot save.
    @exclusivity(unchecked) var hasSteppedAside = false
    @exclusivity(unchecked) var storeChance: SeededGenerator

    /// An independent quorum count, if the hub needs quorum.
    @exclusivity(unchecked) var side: SideChecker?
    @exclusivity(unchecked) var voter: SimulatedVoter
    @exclusivity(unchecked) var isPartitioned = false
    @exclusivity(unchecked) var restoreStatus = RestoreStatus()

    /// Claims pending at the slow authority.
    @exclusivity(unchecked) var claims: [InstanceID] = []
    @exclusivity(unchecked) var isAuthorityAwaited = false
    @exclusivity(unchecked) var isAuthorityLost = false
    /// `nil` unless the authority is in the database.
    @exclusivity(unchecked) var claimant: SimulatedClaimant?

    init(
        _ id: HubID, on resident: HubResident, node: SimulatedNode, bootNumber: Int, world: HubWorld, seed: UInt64,
        clock: StampClock? = nil
    ) {
        self.id = id
        self.resident = resident
        self.bootNumber = bootNumber
        self.world = world
        self.node = node
        var (settings, copying) = world.plan.conditions.hubs.settings(of: node.seat)
        // As with `clockTolerance = nil`. These worlds show that no state depends on a clock.
        if world.hasJumps { settings.fitness?.clockTolerance = nil }
        // Production hubs know their kinds, but a missing kind may also surface only at start.
        if world.plan.seed % 2 == 1, !world.isRecommended, world.recorder == nil { settings.kinds = nil }
        world.meddler?.change(&settings)
        world.meddler?.change(&copying)
        self.settings = settings
        self.copying = copying
        hasCopies = copying.hasReplicas || copying.store != .none
        let isShared = world.plan.conditions.hubs.store == .shared
        storePlan = StorePlan(
            isShared: isShared, keepsOrder: copying.storeWritesInOrder,
            sentinels: isShared ? WriteSentinels(bootID: seed) : nil)
        storeChance = Chance.disks.stream(of: seed)
        side = SideChecker(world.plan.conditions.hubs.settings(of: 0).hub.partition)
        voter = SimulatedVoter(chance: Chance.sides.stream(of: seed))
        load = BatchLoad(nodes: world.plan.nodes)
        looksAtTimersFirst = world.meddler?.looksAtHubTimersFirst == true
        chance = SeededGenerator(seed: seed)
        callChance = Chance.callers.stream(of: seed)
        machine = HubMachine(
            hub: id, node: node.name, incarnation: node.incarnation, seed: chance.next(), settings: settings,
            clock: clock)
    }

    var seat: Int { node.seat }
    var name: NodeName { node.name }

    /// The next tick in nanoseconds of the node's clock, or `.max` for none. A plain integer, because it is read
    /// several times per event.
    var nextTick: Int64 {
        if hasEvents, resumeAt == nil { return .min }
        var next = resumeAt?.nanoseconds ?? .max
        if let tick = durabilityTick { next = min(next, tick.nanoseconds) }
        if let tick = wakeTick { next = min(next, tick.nanoseconds) }
        if let tick = machineTick { next = min(next, max(tick.nanoseconds, tickNotBefore.nanoseconds)) }
        if let time = errands.nextTime { next = min(next, time) }
        if let due = nextRequest { next = min(next, due.nanoseconds) }
        if let due = nextCalls { next = min(next, due.nanoseconds) }
        return next
    }

    private var hasEvents: Bool { !(inbox.isEmpty && durabilityInbox.isEmpty && wakeInbox.isEmpty) }

    func post(_ event: HubEvent) { inbox.append(event) }

    func later(_ errand: Errand, after span: Time) { errands.add(errand, at: now.nanoseconds + max(0, span)) }

    /// Reports a violation, which fails the run.
    func complain(_ rule: Violation.Rule, _ text: String) { world.complain(rule, seat, "\(id): \(text)") }
}

// MARK: - The driver

extension HostedHub {
    /// Runs due errands, then the inbox in whole batches, then timers.
    func drive(at now: Instant) {
        self.now = now
        adoptRestoreStatus()
        let isPushed = resumeAt == nil && hasEvents
        resumeAt = nil
        while let time = errands.nextTime, time <= now.nanoseconds, let next = errands.popFirst() {
            happen(next.element)
        }
        if let due = nextRequest, due.nanoseconds <= now.nanoseconds { request() }
        if let due = nextCalls, due.nanoseconds <= now.nanoseconds { makeCalls() }
        for _ in 0..<Limits.driverBatches {
            if looksAtTimersFirst { tick() }
            if [driveHub(), driveDurability(), driveWakes()] == [false, false, false] { break }
        }
        if hasEvents { resumeAt = now.advanced(by: .microseconds(2)) }
        load.checkSpin(self, isPushed: isPushed)
    }

    /// - Returns: whether there was anything to do.
    private func driveHub() -> Bool {
        var events = [HubEvent]()
        var hasTicked = false
        swap(&events, &inbox)
        Batch.run(events) { slice in
            slice.forEach { event, more in
                machine.expect(more: more)
                handle(event)
            }
        } perform: {
            performEffects()
        } passTime: {
            hasTicked = tick()
        }
        return hasTicked || !events.isEmpty
    }

    @discardableResult
    private func tick() -> Bool {
        guard let due = machineTick, max(due.nanoseconds, tickNotBefore.nanoseconds) <= now.nanoseconds else {
            return false
        }
        tickNotBefore = now.advanced(by: .microseconds(1))
        handle(.timePassed)
        performEffects()
        return true
    }

    private func handle(_ event: HubEvent) {
        world.note(event, self)
        if hasCopies { showDurability(event) }
        if load.begins(with: event) { load.start = machine.pulse().work }
        let known = effects.count
        if let meddler = world.meddler {
            meddler.handle(event, at: now, seat: seat, by: &machine, into: &effects)
        } else {
            machine.handle(event, at: now, into: &effects)
        }
        if side != nil { checkSide(after: event, effects[known...]) }
        let pulse = machine.pulse()
        if case .recalled = event { load.start = pulse.work }  // one batch, before the hub has callers
        machineTick = pulse.tick
        if let excess = load.end(pulse.work, isOver: pulse.isIdle && !endsWithContinuation) {
            complain(.work, "one batch took \(excess) accesses of tables")
        }
    }

    private var endsWithContinuation: Bool {
        guard let last = effects.indices.last, case .continueWork = effects[last] else { return false }
        return true
    }

    /// Accesses the machine in place, to avoid a copy.
    func inspect<R>(_ body: (inout HubMachine) -> R) -> R { body(&machine) }

    private func performEffects() {
        guard !effects.isEmpty else { return }
        var done = effects
        effects = []
        done.takeAll { perform($0) }
        if effects.isEmpty { effects = done }
    }

    private func perform(_ effect: consuming HubEffect) {
        world.note(effect, self)
        for (instance, order) in effect.instanceOrders { give(order, to: instance) }
        switch consume effect {
        case .send(let message, let peer): send(message, to: peer)
        case .startInstances(let orders): for order in orders { make(order) }
        case .openInstances, .handOver, .sealInstances, .unsealInstances, .stopInstances, .renewInstances,
            .suspendInstances, .resumeInstances, .acknowledgeInstances, .sleepInstances, .tellParents:
            break
        case .countTurns(let instances): for instance in instances { count(instance) }
        case .passivateInstances(let instances): passivate(instances)
        case .publish(let rows):
            world.trees.checkEnds(in: rows, on: self)
            publish(rows)
        case .answer(let operation, let answers):
            load.noteProgress()
            answered(operation.number, answers)
        case .finished(let operation, let isRolledBack): finished(operation.number, isRolledBack: isRolledBack)
        case .failed(let operation, _): failed(operation: operation.number)
        case .lookUp(let lookup): perform(lookup)
        case .ask(let action): asked(action)
        case .place(let question): later(.places(question), after: chance.within(1_000...(.milliseconds(20))))
        case .drained where isDraining && hasCopies:
            let end = now.advanced(by: world.plan.conditions.hubs.drainDeadline)
            ask(.evacuation) { .evacuationAsked($0, by: end, needsPeers: false) }
        case .drained:
            hasDrained = isDraining
            tell(.evacuationAsked(resident.mint(), by: now.advanced(by: Limits.drainDeadline), needsPeers: true))
        case .continueWork: post(.workContinued)
        case .record(let records):
            keep(records)
            if records.desiredEntries.contains(where: \.isOfSleeper) { tell(.sleeperSeen) }
        case .tell(let note): hear(note)
        }
    }

    private func hear(_ note: HubNote) {
        hooks.note(note, self)
        switch note {
        case .informed(let isInformed): informed(isInformed)
        case .sizeChanged(let size): tell(.sizeChanged(size))
        case .gaveUp(let child, _):
            world.watches.gaveUp.insert(child)
            later(.resumes { $0.restart(child) }, after: .seconds(6))
        case .searched(let number, let result):
            guard let goOn = watchQuestions.removeValue(forKey: number) else { return searched(number, result) }
            if case .unsure = result {} else { goOn(self) }
        case .watchEnded(let watch, let end): heard(watch, end)
        case .erased(let stop): tell(.stopped([stop], isAwaited: true))
        case .stateDropped(let child, _, _): excuseDroppedState(of: child)
        case .signalled(let child, let signal): change(feedOf: child) { [now] in $0.signalled(signal, at: now) }
        case .saving(let note): perform(note)
        case .fitness(let note): perform(note)
        case .votes(let note): perform(note)
        case .hashRangesUnanswered(let members): checkSilence(of: members)
        case .quorumChanged(let hasQuorum, _, _):
            isPartitioned = !hasQuorum
            tell(.quorumChanged(hasQuorum))
        default: break
        }
    }

    private func send(_ message: HubMessage, to peer: NodeName) {
        guard peer != name else { return complain(.contract, "a message to itself") }
        guard let bytes = encode(message) else { return }
        world.trace.add(bytes)
        orders.append(.tell(bytes, to: peer))
    }

    /// Encodes a message once for all its recipients, as the production driver does.
    func encode(_ message: HubMessage) -> [UInt8]? {
        let delta = message.delta
        if let delta, let lastDelta, lastDelta.delta == delta { return lastDelta.bytes }
        world.scratch.removeAll()
        do throws(WireFault) {
            try world.scratch.frame(.machine, stream: 0) { (writer) throws(WireFault) in
                try MachineEnvelope(.hub(id)).encode(into: &writer)
                try message.encode(into: &writer)
            }
        } catch {
            complain(.wire, "a message cannot be encoded: \(error)")
            return nil
        }
        let bytes = world.scratch.copy
        if let delta { lastDelta = (delta, bytes) }
        return bytes
    }

    private func publish(_ changed: consuming [ReadRow]) {
        if hasCopies { showDurability(changed) }
        changed.takeAll { row in
            if case .gone = row.content { rows[row.child] = nil } else { rows[row.child] = row.content }
            if row.failedOn != nil || !failedHosts.isEmpty { noteFailedHost(in: row) }
            if !hasCopies, world.plan.conditions.callers == 0 { return }
            routes.publish(row)
            if !feeds.isEmpty { showFeed(row) }
            if !calls.isEmpty { routeChanged(of: row.child) }
        }
    }
}

/// Identifies a delta, a batch of registry changes that is sent to several peers.
private struct DeltaName: Equatable {
    var birth: Stamp
    var number: UInt64
}

extension HubMessage {
    fileprivate var delta: DeltaName? {
        guard case .registry(let message) = self, case .delta(let delta) = message.body else { return nil }
        return DeltaName(birth: message.birth, number: delta.number)
    }
}

/// Counts table accesses between continuations, which must not grow with the number of children.
struct BatchLoad {
    var start: UInt64 = 0
    private var events = 0
    private var spinSince = Instant(nanoseconds: .min)
    private var spins = 0

    /// The limit per batch. Each row is touched a few times, and some are sent to every peer.
    private let most: UInt64

    init(nodes: Int) { most = UInt64((3 + max(5, nodes)) * Limits.batchWork) }

    mutating func begins(with event: HubEvent) -> Bool {
        events += 1
        var isFirst = events > Limits.driverEvents
        if case .workContinued = event { isFirst = true }
        if isFirst { events = 0 }
        return isFirst
    }

    /// - Returns: the batch's work, if it exceeds the limit.
    mutating func end(_ total: UInt64, isOver: Bool) -> UInt64? {
        // A new registry restarts the count.
        if total < start { start = 0 }
        let work = total - start
        if isOver { start = total }
        return work > most ? work : nil
    }

    /// A large batch may need thousands of steps in a millisecond, but each of its children is answered only once.
    mutating func noteProgress() { spins = 0 }

    /// Detects a machine that keeps rescheduling itself.
    mutating func checkSpin(_ hub: HostedHub, isPushed: Bool) {
        if isPushed || spinSince > hub.now || spinSince.duration(to: hub.now) > .milliseconds(1) {
            spinSince = hub.now
            spins = 0
        }
        spins += 1
        if spins == 2_000 { hub.complain(.work, "the driver does not come to rest") }
    }
}
