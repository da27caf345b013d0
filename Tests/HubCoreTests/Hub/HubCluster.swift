// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

/// A small cluster of hub machines: messages are delivered with seeded delay, loss and repetition; instances are made up
/// and do what their kind says. Views are what the test says.
///
/// Kinds: `ok`; `client` is not made during an outage; `slow` needs 200 ms to be made; `fail` throws; `hang` is never made; `crash` and `exit` end right after
/// they began; `only-a` can be made on the node `a` alone; `cart` takes its state along, and so does `heavy`, whose
/// initializer needs 200 ms.
final class HubCluster {
    struct Weather {
        var loss = 0.0
        var duplication = 0.0
        var delay: ClosedRange<Int64> = 100_000...900_000
        /// By how much instances are slower than usual to report, as on a busy machine.
        var slowness: Int64 = 1
    }

    final class Node {
        let name: NodeName
        var machine: HubMachine
        var incarnation: Incarnation
        var isUp = true
        var bootNumber = 0
        var tick: Int64?
        var instances: [InstanceID: State] = [:]
        /// What the instances have counted: the state of a `cart`.
        var counts: [InstanceID: Int] = [:]
        /// The children whose instances take no calls until enough members know of their starts.
        var unacknowledged: Set<ChildID> = []
        var rows: [ChildID: ReadRow.Content] = [:]
        /// How often in a row children failed, as its readers see it.
        var failures: [ChildID: Int] = [:]
        /// Children that its readers saw and then did not see any more.
        var forgotten: Set<ChildID> = []
        /// Up to where it was told to erase the states of children.
        var erased: [ChildID: Stamp] = [:]
        var activated: [InstanceID: Int] = [:]
        var notes: [HubNote] = []
        var stops: [StopOrder] = []
        var husks: Set<InstanceID> = []
        /// The instances that are saving a stop. They end when the test says so.
        var savingStops: [InstanceID] = []
        /// What outlives it.
        var disk = Disk()
        var drained: (moved: Int, failed: [ChildID])?
        /// Work of the tables since the last continuation, and the most there was.
        var batchStart: UInt64 = 0
        var worstBatch: UInt64 = 0
        var batchEvents = 0

        struct Disk {
            var desiredEntries: [ChildID: DesiredChild] = [:]
            var horizon = Stamp.zero
            var members: [NodeName] = []
        }

        func record(_ records: DesiredRecords) {
            for desiredEntry in records.desiredEntries { disk.desiredEntries[desiredEntry.id] = desiredEntry }
            for key in records.forgotten where disk.desiredEntries[key.id]?.version == key.version {
                disk.desiredEntries[key.id] = nil
            }
            disk.horizon = records.horizon
            disk.members = records.members ?? disk.members
        }

        enum State { case made, hidden, running, sealed, suspended, ending }

        init(name: NodeName, incarnation: Incarnation, machine: HubMachine) {
            self.name = name
            self.incarnation = incarnation
            self.machine = machine
        }

        var running: [ChildID] { instances.filter { $0.value == .running }.keys.map(\.child).sorted() }
    }

    enum Item: Equatable, Sendable {
        case event(NodeName, bootNumber: Int, HubEvent)
        case tick(NodeName, bootNumber: Int)
    }

    private(set) var nodes: [NodeName: Node] = [:]
    var weather = Weather()
    /// What arrives of a message.
    var censor: (HubMessage) -> HubMessage? = { $0 }
    var settings = HubSettings()
    var labels: [NodeName: [String: String]] = [:]
    /// How nodes went that are in a view no longer; who is not named here fell silent.
    var departures: [Departure] = []
    /// Those in the shared store, by run.
    private var votes: [UInt64: Vote] = [:]
    /// What the authority grants has to be above it.
    var highestGranted = Epoch.none
    /// The owners, if the authority is to refuse the claims of other nodes.
    var owners: [ChildID: Route]?
    /// No initializer accepts these.
    static let refusedArguments: [UInt8] = [0xBA, 0xD]
    /// What each instance was made from.
    private(set) var arguments: [InstanceID: [UInt8]] = [:]
    /// The kind `client` cannot be made meanwhile.
    var isOutage = false
    /// Instances fail right after they began if they are on these nodes, or of these children.
    var failingNodes: Set<NodeName> = []
    var failingChildren: Set<ChildID> = []
    /// The nodes whose release cannot decode the states that move to them.
    var refusingStates: Set<NodeName> = []
    /// The children that passivate when they are asked to.
    var idle: Set<ChildID> = []
    /// How long a node's probe of the shared store takes; `nil` if it gets no answer.
    var probeTime: (NodeName) -> Duration? = { _ in .milliseconds(2) }
    /// The children that lookups find asleep in the store.
    var stored: [ChildID: Sleeper] = [:]
    var isStoreAway = false
    /// How long after a lookup has read the store its answer arrives.
    var lookupTime = Duration.milliseconds(1)
    private(set) var lookups: [SleeperLookup] = []
    /// The operations that ended before any owner was asked.
    private(set) var failed: [UInt64: OperationFault] = [:]
    /// Instances that end only when the test says so.
    var lingering: Set<InstanceID> = []
    var now = Instant(nanoseconds: 0, wallMilliseconds: 1_700_000_000_000)
    private var queue = DueQueue<Item>()
    private var random: SeededGenerator
    private var nextIncarnation: UInt64 = 1
    private var versions: UInt64 = 0
    private var cuts: Set<[NodeName]> = []
    private(set) var answers: [UInt64: [ChildID: ChildOutcome]] = [:]
    private(set) var finished: [UInt64: Bool] = [:]
    private var nextOperation: UInt64 = 1
    private var epochs: Set<InstanceID> = []
    private(set) var delivered = 0
    private(set) var sent = 0
    /// The children that got an instance while they had one, other than by a move.
    private(set) var doubled: [ChildID] = []
    private(set) var faults: [String] = []
    /// What the strategy was asked.
    private(set) var questions: [PlacementQuestion] = []

    init(seed: UInt64 = 1) { random = SeededGenerator(seed: seed) }

    subscript(name: NodeName) -> Node { nodes[name]! }

    // MARK: - Faults

    func boot(_ name: NodeName) {
        let incarnation = Incarnation(rawValue: nextIncarnation)
        nextIncarnation += 1
        let machine = HubMachine(
            hub: "hub", node: name, incarnation: incarnation, seed: random.next(), settings: settings)
        let node = Node(name: name, incarnation: incarnation, machine: machine)
        node.bootNumber = (nodes[name]?.bootNumber ?? 0) + 1
        let disk = nodes[name]?.disk
        nodes[name] = node
        guard settings.registry.isRecorded, let disk else { return }
        node.disk = disk
        let desiredEntries = disk.desiredEntries.values.sorted { $0.id < $1.id }
        post(
            .recalled(DesiredRecords(desiredEntries: desiredEntries, horizon: disk.horizon), members: disk.members),
            to: name)
    }

    func kill(_ name: NodeName) {
        self[name].isUp = false
        self[name].instances = [:]
    }

    func cut(_ one: NodeName, _ other: NodeName) { cuts.insert([one, other].sorted()) }

    func heal() { cuts = [] }

    /// Tells these nodes that the members are these; links come up between them.
    ///
    /// - Parameters:
    ///   - cordoned: those that are to be emptied and stay.
    ///   - idle: those that take no children.
    ///   - flapping: those that these nodes keep out of placement.
    func view(
        of names: [NodeName], for seers: [NodeName]? = nil, draining: [NodeName] = [], cordoned: [NodeName] = [],
        idle: [NodeName] = [], flapping: [NodeName] = [], isPartial: Bool = false
    ) {
        versions += 1
        let members = names.sorted().map {
            var member = Member(
                name: $0, incarnation: self[$0].incarnation,
                traits: NodeTraits(weight: idle.contains($0) ? 0 : 1, labels: labels[$0] ?? [:]), hubs: ["hub"],
                service: (draining + cordoned).contains($0) ? .draining : .inService)
            member.isClosed = cordoned.contains($0)
            if flapping.contains($0) { member.service = .damped }
            return member
        }
        for seer in seers ?? names where self[seer].isUp {
            let status: MembershipStatus = draining.contains(seer) ? .leaving : .serving
            var view = MemberView(
                version: versions, node: seer, status: status, members: members, departures: departures)
            view.isPartial = isPartial
            post(.viewChanged(view), to: seer)
            for member in members where member.name != seer {
                post(.linkUp(member.name, member.incarnation), to: seer)
            }
        }
    }

    /// A life of a living node that was declared dead.
    func renew(_ name: NodeName) {
        self[name].incarnation = Incarnation(rawValue: nextIncarnation)
        nextIncarnation += 1
    }

    /// Makes the others take this node for one that runs 1.6.
    func pretendOlder(_ name: NodeName) {
        let old = self[name].incarnation
        censor = { message in
            guard case .registry(var registry) = message, registry.birth.incarnation == old else { return message }
            if case .compare(var summary) = registry.body {
                summary.knowsParents = false
                registry.body = .compare(summary)
            } else if case .compared(var summary, let buckets) = registry.body {
                summary.knowsParents = false
                registry.body = .compared(summary, buckets: buckets)
            }
            return .registry(registry)
        }
    }

    // MARK: - Users

    @discardableResult
    func start(_ children: [Child], on node: NodeName, _ options: StartOptions = StartOptions()) -> UInt64 {
        ask(node) { .startAsked($0, children, options) }
    }

    @discardableResult
    func stop(_ children: [ChildID], on node: NodeName, _ options: StopOptions = StopOptions()) -> UInt64 {
        ask(node) { .stopAsked($0, children, options) }
    }

    func ask(_ node: NodeName, _ event: (OperationID) -> HubEvent) -> UInt64 {
        let id = nextOperation
        nextOperation += 1
        answers[id] = [:]
        post(event(OperationID(id)), to: node)
        return id
    }

    func post(_ event: HubEvent, to node: NodeName, after delay: Int64 = 0) {
        let delay = if case .received = event { delay } else { delay * weather.slowness }
        queue.add(
            .event(node, bootNumber: self[node].bootNumber, event), at: Instant(nanoseconds: now.nanoseconds + delay))
    }

    /// All instances end with an error.
    func crashAll() {
        for node in live {
            for instance in node.instances.keys.sorted(by: { $0.epoch < $1.epoch }) {
                post(.instanceEnded(instance, .failed("lost")), to: node.name)
            }
        }
    }

    // MARK: - Time

    /// Runs until nothing happens for a while or the condition holds.
    ///
    /// - Returns: whether the condition held in time.
    @discardableResult
    func run(_ limit: Duration = .seconds(60), until isDone: () -> Bool = { false }) -> Bool {
        let end = now.advanced(by: limit)
        while !isDone() {
            guard let next = queue.next, next <= end else {
                advance(to: end)
                return isDone()
            }
            advance(to: next)
            while let item = queue.popDue(at: now) { perform(item) }
        }
        return true
    }

    private func advance(to instant: Instant) {
        guard instant.nanoseconds > now.nanoseconds else { return }
        now.wallMilliseconds = 1_700_000_000_000 + UInt64(instant.nanoseconds / 1_000_000)
        now.nanoseconds = instant.nanoseconds
    }

    private func perform(_ item: Item) {
        switch item {
        case .event(let name, let bootNumber, let event):
            let node = self[name]
            guard node.isUp, node.bootNumber == bootNumber else { return }
            handle(event, node)
        case .tick(let name, let bootNumber):
            let node = self[name]
            guard node.isUp, node.bootNumber == bootNumber, let tick = node.tick, tick <= now.nanoseconds else {
                return
            }
            node.tick = nil
            handle(.timePassed, node)
        }
    }

    private func handle(_ event: HubEvent, _ node: Node) {
        delivered += 1
        node.batchEvents += 1
        if event == .workContinued || node.batchEvents > Limits.driverEvents {
            (node.batchStart, node.batchEvents) = (node.machine.registry.totalWork, 0)
        }
        switch event {
        case .instancesStarted(let all, _):
            for instance in all where node.instances[instance] != .ending {
                node.instances[instance] = .running
                guard failingNodes.contains(node.name) || failingChildren.contains(instance.child) else { continue }
                post(.instanceEnded(instance, .failed("offline")), to: node.name, after: 100_000)
            }
        case .instancesMade(let all): for instance in all { node.instances[instance] = .hidden }
        case .instanceFailed(let instance, _), .instanceEnded(let instance, _), .instanceSlept(let instance),
            .stopEnded(let instance, _, _):
            (node.instances[instance], node.counts[instance]) = (nil, nil)
        default: break
        }
        var effects: [HubEffect] = []
        node.machine.handle(event, at: now, into: &effects)
        node.worstBatch = max(node.worstBatch, node.machine.registry.totalWork &- node.batchStart)
        if effects.contains(.continueWork) == false, node.machine.isIdle {
            node.batchStart = node.machine.registry.totalWork
        }
        for effect in effects { perform(effect, node) }
        schedule(node)
    }

    private func schedule(_ node: Node) {
        guard let next = node.machine.nextTick else { return }
        let at = max(next.nanoseconds, now.nanoseconds + 1)
        if let tick = node.tick, tick <= at, tick > now.nanoseconds { return }
        node.tick = at
        queue.add(.tick(node.name, bootNumber: node.bootNumber), at: Instant(nanoseconds: at))
    }

    // MARK: - Effects

    private func perform(_ effect: HubEffect, _ node: Node) {
        switch effect {
        case .send(let message, let target): send(message, from: node, to: target)
        case .startInstances(let orders): make(orders, node)
        case .openInstances(let orders): for order in orders { open(order, node) }
        case .handOver(let orders) where refusingStates.contains(node.name):
            for order in orders { post(.instanceFailed(order.instance, .initializerThrew("no")), to: node.name) }
        case .handOver(let orders):
            for order in orders {
                let own = order.state.isDuplicate ? node.counts[order.instance] ?? 0 : 0
                node.counts[order.instance] = own + order.state.bytes.count
                post(.stateTaken(order.instance), to: node.name, after: 50_000)
            }
        case .sealInstances(let orders): for order in orders { seal(order.instance, node) }
        case .unsealInstances(let instances):
            for instance in instances where node.instances[instance] == .sealed { node.instances[instance] = .running }
        case .suspendInstances(let instances):
            for instance in instances where node.instances[instance] == .running {
                node.instances[instance] = .suspended
            }
        case .resumeInstances(let instances):
            for instance in instances where node.instances[instance] == .suspended {
                node.instances[instance] = .running
            }
        case .acknowledgeInstances(let instances): node.unacknowledged.subtract(instances.map(\.child))
        case .tellParents: break
        case .passivateInstances(let instances):
            let (passivating, busy) = (
                instances.filter { idle.contains($0.child) }, instances.filter { !idle.contains($0.child) }
            )
            for instance in passivating { node.instances[instance] = .ending }
            post(.instancesPassivated(passivating, busy: busy), to: node.name)
        case .sleepInstances(let instances):
            for instance in instances {
                node.instances[instance] = nil
                post(.instanceSlept(instance), to: node.name)
            }
        case .countTurns(let instances):
            for instance in instances {
                let turns = UInt64(node.counts[instance] ?? 0)
                post(.turnsCounted(instance, turns), to: node.name, after: 20_000)
            }
        case .stopInstances(let orders): stopInstances(orders, node)
        case .renewInstances(let orders):
            for order in orders {
                rename(order.instance, order.epoch, node)
            }
        case .publish(let rows):
            for row in rows {
                if row.content == .gone, case .desired? = node.rows[row.child] { node.forgotten.insert(row.child) }
                if case .stopped(let stop?) = row.end { node.erased[row.child] = stop.stamp }
                node.rows[row.child] = row.content
                node.failures[row.child] = row.failures
            }
        case .answer(let id, let told): for answer in told { record(answer, id.number, node) }
        case .finished(let id, let isRolledBack):
            if finished[id.number] != nil { faults.append("\(id) finished twice") }
            finished[id.number] = isRolledBack
        case .failed(let id, let fault): failed[id.number] = fault
        case .lookUp(let lookup): answer(lookup, node)
        case .ask(let action): answer(action, node)
        case .place(let question):
            questions.append(question)
            let answer = try? question.answer(of: settings.distribution)
            post(.placed(question.reason, answer ?? .refused), to: node.name, after: 1_000_000)
        case .drained(let moved, let failed): node.drained = (moved, failed)
        case .continueWork: post(.workContinued, to: node.name)
        case .record(let records): node.record(records)
        case .tell(let note): tell(note, node)
        }
    }

    private func answer(_ lookup: SleeperLookup, _ node: Node) {
        lookups.append(lookup)
        let found = stored.filter { lookup.children.contains($0.key) }
        if lookup.purpose == .wake, !isStoreAway, let spec = found.values.first?.spec {
            start([spec], on: node.name, WakeMachine<String>.options(sleepers: found.mapValues(\.epoch)))
        }
        let event = HubEvent.lookedUp(
            lookup, isStoreAway ? .failure(.lookupFailed(.notStored, "away")) : .success(found))
        post(event, to: node.name, after: lookupTime.wholeNanoseconds)
    }

    private func stopInstances(_ orders: [StopOrder], _ node: Node) {
        node.stops += orders
        for order in orders where order.savesStop && !node.savingStops.contains(order.instance) {
            node.instances[order.instance] = .ending
            node.savingStops.append(order.instance)
        }
        for order in orders where !node.savingStops.contains(order.instance) {
            if order.leavesState { leaveState(order.instance, node) }
            if node.husks.contains(order.instance) || (order.keepsState && node.counts[order.instance] != nil) {
                leaveState(order.instance, node, isDuplicate: false)
            }
            end(order.instance, node)
        }
    }

    private func record(_ answer: ChildAnswer, _ id: UInt64, _ node: Node) {
        if finished[id] != nil { faults.append("\(answer.child) answered after the end") }
        if answers[id]?[answer.child] != nil, answer.outcome != .failed(.duplicate),
            answers[id]?[answer.child] != .failed(.duplicate)
        {
            faults.append("\(answer.child) answered twice")
        }
        if answer.outcome != .failed(.duplicate) || answers[id]?[answer.child] == nil {
            answers[id]?[answer.child] = answer.outcome
        }
        // Read your writes: the asking node's readers see what its caller is told (S12).
        guard case .started(let route, _) = answer.outcome, answer.outcome.unregisteredRoute == nil else { return }
        if case .desired(_, _, _, let hosts) = node.rows[answer.child],
            hosts.contains(where: { $0.epoch >= route.epoch })
        {
            return
        }
        if node.rows[answer.child] != .gone { faults.append("\(answer.child) not seen by its caller") }
    }

    private func send(_ message: HubMessage, from node: Node, to target: NodeName) {
        guard let peer = nodes[target], peer.isUp, !cuts.contains([node.name, target].sorted()) else { return }
        guard let message = censor(message) else { return }
        sent += 1
        for _ in 0..<(chance(weather.duplication) ? 2 : 1) where !chance(weather.loss) {
            let delay = Int64.random(in: weather.delay, using: &random)
            post(.received(message, from: node.name, node.incarnation), to: target, after: delay)
        }
    }

    private func chance(_ probability: Double) -> Bool {
        probability > 0 && Double.random(in: 0..<1, using: &random) < probability
    }

    private func note(_ instance: InstanceID) {
        if !epochs.insert(instance).inserted { faults.append("\(instance) twice (S2)") }
    }

    private func open(_ order: OpenOrder, _ node: Node) {
        if order.epoch != order.instance.epoch { rename(order.instance, order.epoch, node) }
        let instance = InstanceID(child: order.instance.child, epoch: order.epoch)
        post(.instancesStarted([instance]), to: node.name, after: 10_000)
    }

    private func rename(_ instance: InstanceID, _ epoch: Epoch, _ node: Node) {
        guard let state = node.instances.removeValue(forKey: instance) else { return }
        let renamed = InstanceID(child: instance.child, epoch: epoch)
        note(renamed)
        arguments[renamed] = arguments[instance]
        node.instances[renamed] = state == .suspended ? .suspended : .running
        node.counts[renamed] = node.counts.removeValue(forKey: instance)
    }

    private func seal(_ instance: InstanceID, _ node: Node) {
        guard node.instances[instance] == .running || node.instances[instance] == .suspended else { return }
        if node.instances[instance] == .running { node.instances[instance] = .sealed }
        let count = node.counts[instance] ?? 0
        let mailbox = MailboxCopy(epoch: instance.epoch, version: UInt64(count), since: instance.epoch)
        let state = HandedState(bytes: Array(repeating: 1, count: count), mailbox: mailbox)
        post(.instanceSealed(instance, state), to: node.name, after: 100_000)
    }

    private func leaveState(_ instance: InstanceID, _ node: Node, isDuplicate: Bool = true) {
        let count = node.counts[instance] ?? 0
        let mailbox = MailboxCopy(epoch: instance.epoch, version: UInt64(count), since: instance.epoch)
        var state = HandedState(bytes: Array(repeating: 1, count: count), mailbox: mailbox)
        state.isDuplicate = isDuplicate
        post(
            isDuplicate ? .instanceSealed(instance, state) : .stateKept(instance, state, "cart"), to: node.name,
            after: 50_000)
    }

    /// A call that is answered: wherever the child serves, of several the last activation.
    ///
    /// - Returns: whether it serves anywhere.
    func increment(_ child: ChildID) -> Bool {
        var serving: (node: Node, instance: InstanceID)?
        for node in live {
            for (instance, state) in node.instances where state == .running && instance.child == child {
                if instance.epoch > serving?.instance.epoch ?? .none { serving = (node, instance) }
            }
        }
        guard let serving else { return false }
        serving.node.counts[serving.instance, default: 0] += 1
        return true
    }

    /// What the instances of a child have counted, wherever they run.
    func counts(of child: ChildID) -> [Int] {
        live.flatMap { node in
            node.instances.filter { $0.key.child == child && $0.value == .running }.map { node.counts[$0.key] ?? 0 }
        }
    }

    private func make(_ orders: [StartOrder], _ node: Node) {
        var quick: [InstanceID] = []
        for order in orders {
            let instance = order.instance
            note(instance)
            if !settings.unregisteredKinds.isEmpty, !order.isHidden,
                live.contains(where: { $0.instances.contains { $0.key.child == instance.child && $0.value != .ending } }
                )
            {
                doubled.append(instance.child)
            }
            node.instances[instance] = .made
            if order.isUnacknowledged { node.unacknowledged.insert(instance.child) }
            arguments[instance] = order.child.arguments
            if order.isStateOnly { node.husks.insert(instance) }
            let kind = order.child.kind.rawValue
            if order.finishesStop, !kind.hasPrefix("only-") || kind.hasSuffix(node.name.rawValue) {
                node.savingStops.append(instance)
                continue
            }
            if let state = order.state { node.counts[instance] = state.bytes.count }
            if order.isHidden {
                switch order.child.kind.rawValue {
                case "fail", "hang": break
                case let kind where kind.hasPrefix("only-") && !kind.hasSuffix(node.name.rawValue): break
                case "slow", "heavy":
                    post(.instancesMade([instance]), to: node.name, after: 200_000_000)
                    continue
                default:
                    post(.instancesMade([instance]), to: node.name, after: 50_000)
                    continue
                }
            }
            switch order.child.kind.rawValue {
            case _ where order.child.arguments == Self.refusedArguments:
                post(.instanceFailed(instance, .initializerThrew("arguments")), to: node.name, after: 50_000)
            case "client" where isOutage:
                post(.instanceFailed(instance, .initializerThrew("no")), to: node.name, after: 50_000)
            case "fail": post(.instanceFailed(instance, .initializerThrew("no")), to: node.name, after: 50_000)
            case "hang":
                post(.instanceFailed(instance, .timedOut), to: node.name, after: order.deadline.wholeNanoseconds)
            case "slow", "heavy": post(.instancesStarted([instance]), to: node.name, after: 200_000_000)
            case "crash", "exit":
                post(.instancesStarted([instance]), to: node.name, after: 50_000)
                let reason: ExitReason = order.child.kind == "exit" ? .normal : .failed("crash")
                post(.instanceEnded(instance, reason), to: node.name, after: 60_000)
            case let kind where kind.hasPrefix("only-") && !kind.hasSuffix(node.name.rawValue):
                post(.instanceFailed(instance, .unknownKind), to: node.name, after: 50_000)
            default: quick.append(instance)
            }
        }
        if !quick.isEmpty { post(.instancesStarted(quick), to: node.name, after: 50_000) }
    }

    private func end(_ instance: InstanceID, _ node: Node) {
        guard let state = node.instances[instance] else { return }
        if state == .ending { faults.append("\(instance) ended twice") }
        if state == .made {
            // It is ended when it is made.
            post(.instanceEnded(instance, .stopped), to: node.name, after: max(300_000_000 / weather.slowness, 100_000))
        } else {
            node.instances[instance] = .ending
            if lingering.contains(instance) { return }
            post(.instanceEnded(instance, .stopped), to: node.name, after: 100_000)
        }
    }

    /// An authority that answers late and sometimes refuses.
    private func answer(_ action: AuthorityAction, _ node: Node) {
        if owners != nil { return answerByOwners(action, node) }
        guard case .claim(let claims) = action else { return }
        let instances = claims.map(\.instance)
        let isOutdated = instances.contains { $0.epoch < highestGranted }
        let answer: AuthorityAnswer =
            isOutdated
            ? .outdated(instances, by: highestGranted)
            : chance(0.2) ? .refused(instances, wait: .zero) : .granted(instances)
        post(.authorityAnswered(answer), to: node.name, after: Int64.random(in: 1_000_000...50_000_000, using: &random))
    }

    private func answerByOwners(_ action: AuthorityAction, _ node: Node) {
        switch action {
        case .release(let claims):
            for claim in claims where owners?[claim.child]?.node == node.name { owners?[claim.child] = nil }
        case .claim(let claims):
            for claim in claims {
                let isFree = owners?[claim.child].map { $0.node == node.name || $0.epoch == claim.predecessor } ?? true
                if isFree { owners?[claim.child] = Route(node: node.name, epoch: claim.epoch) }
                let answer: AuthorityAnswer =
                    isFree ? .granted([claim.instance]) : .refused([claim.instance], wait: .seconds(1))
                post(.authorityAnswered(answer), to: node.name, after: 1_000_000)
            }
        }
    }

    private func tell(_ note: HubNote, _ node: Node) {
        node.notes.append(note)
        switch note {
        case .activated(let instance, _, _):
            if node.activated[instance] != nil { faults.append("\(instance) activated twice (S13)") }
            node.activated[instance] = 1
        case .deactivated(let instance, _):
            if node.activated[instance] != 1 { faults.append("\(instance) deactivated without activation (S13)") }
            node.activated[instance] = 0
        case .votes(.list(let dropped)):
            for vote in dropped { votes[vote.bootID] = nil }
            post(.votes(.listed(votes.values.sorted { $0.bootID < $1.bootID })), to: node.name, after: 1_000)
        case .votes(.write(let vote)):
            let time = min(probeTime(node.name) ?? Limits.storeProbe, Limits.storeProbe)
            if time < Limits.storeProbe { votes[vote.bootID] = vote }
            post(.votes(.written(time < Limits.storeProbe)), to: node.name, after: time.wholeNanoseconds)
        default: break
        }
    }
}

// MARK: - What tests ask

extension HubCluster {
    var live: [Node] { nodes.values.filter(\.isUp).sorted { $0.name < $1.name } }

    /// On which nodes the child runs.
    func hosts(of child: ChildID) -> [NodeName] { live.filter { $0.running.contains(child) }.map(\.name) }

    /// Every child runs once, and every node's readers find it there (L1, S12).
    func runsOnceEverywhere(_ children: [ChildID]) -> Bool {
        var running: [ChildID: [Route]] = [:]
        for node in live {
            for (instance, state) in node.instances where state == .running {
                running[instance.child, default: []].append(Route(node: node.name, epoch: instance.epoch))
            }
        }
        return children.allSatisfy { child in
            guard let routes = running[child], routes.count == 1 else { return false }
            return live.allSatisfy { node in
                guard case .desired(_, _, _, let hosts) = node.rows[child] else { return false }
                return hosts == routes
            }
        }
    }

    /// Whether a node knows that one ended its activation of a child, and that another runs it.
    func hasEnded(_ child: ChildID, on one: NodeName, but other: NodeName, asSeenBy seer: NodeName) -> Bool {
        var registry = self[seer].machine.registry
        guard let slot = registry.slot(of: child) else { return false }
        let copies = registry.copies(of: slot)
        return copies.contains { $0.node == one && $0.copy.status == .idle }
            && copies.contains { $0.node == other && $0.copy.status == .active }
    }

    /// None of them runs or is made, and readers know that they are gone.
    func areGone(_ children: [ChildID]) -> Bool {
        let gone = Set(children)
        return live.allSatisfy { node in
            !node.instances.keys.contains { gone.contains($0.child) }
                && children.allSatisfy { node.rows[$0] == nil || node.rows[$0] == .gone }
        }
    }

    /// Those of the children that any living node's registry has a running wish for.
    func desiredEntries(for children: [ChildID]) -> [ChildID] {
        children.filter { child in
            live.contains { node in
                guard let slot = node.machine.registry.peek(child) else { return false }
                return node.machine.registry.desired(of: slot) == .running
            }
        }
    }

    static func started(_ outcome: ChildOutcome?) -> Bool { if case .started = outcome { true } else { false } }
    static func stopped(_ outcome: ChildOutcome?) -> Bool { if case .stopped = outcome { true } else { false } }
}
