// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Logging
internal import Synchronization

/// Performs the effects of a hub's ``HubMachine``: sends its messages, starts and stops instances, publishes routes to
/// the node's read table, and completes callers' operations. It also creates and owns the parts that do this work.
///
/// A *note* is an effect that only reports something. Notes go to hooks, the log and the other parts.
///
/// An *operation* is a caller's start, stop or move of children. The hub is *informed* once it has synchronized its
/// registry with the members. `durability` saves states, and `systemStates` runs timers and sends.
final class HubEffectHandler: Sendable {
    private let hub: HubID
    let instances: Instances
    let logger: Logger
    let owner: InstanceOwner
    private let state: MachineLink
    let sender: HubSender
    /// Opens when the initial sync of the registry is visible in the read table, or when the hub ends.
    let ready = Latch()
    /// Whether the read table currently reflects the members' registries.
    let isInformed = Atomic(false)
    /// This node's side of the cluster may run nothing.
    let isPartitioned = Atomic(false)
    /// This node cannot save while a majority of the members can, so it leaves its processes to that majority.
    let hasSteppedAside = Atomic(false)
    /// Whether some member may run entities that are in no registry but its own.
    let hasUnregistered = Atomic(false)
    let isRedistributing = Atomic(false)
    /// Opens when every child has moved or stopped. See `drainResult`.
    let drained = Latch()
    let drainResult = Mutex<(moved: Int, left: [ChildID])>((0, []))
    /// The children that end with this node because no member took them.
    let shutDown = Mutex<Set<ChildID>>([])
    /// The children whose deferrals the current drain has ended early.
    private let overruled = Mutex<[ChildID]>([])
    /// The drain in progress on a node that keeps running.
    private let emptying = Mutex<Emptying?>(nil)
    private let hooks: HubHooks
    let operations: PendingOperations
    let searches = OpenSearches()
    let spans: HubSpans?
    let durability: Durability
    /// `nil` unless the hub allows transactions.
    let transactions: Transactions?
    let systemStates: SystemStateDriver
    let signals: SignalDriver
    let lists: LiveLists
    let storage: HubStorage?
    let traps: HubTraps
    let authorityClient: AuthorityClient?
    /// Checks that this node has the same store and time as the others.
    let fitness: Fitness
    let votes: StoredVotes?

    private var calls: CallDriver { instances.calls }

    init(
        _ hub: HubID, kinds: Set<ProcessKind>, _ configuration: HubConfiguration, _ settings: DurabilitySettings,
        instances: Instances, hooks dispatcher: HookDispatcher, logger: Logger, environment: HubEnvironment
    ) {
        let state = MachineLink()
        let hooks = HubHooks(dispatcher, on: instances.calls.name)
        self.hooks = hooks
        spans = HubSpans(hub, configuration.interceptors, instances.calls)
        self.hub = hub
        self.instances = instances
        self.logger = logger
        self.state = state
        operations = PendingOperations(of: hub, instances) { state.post($0) }
        let sender = HubSender(hub, instances.calls, instances.carrier) { state.post($0) }
        let storage = configuration.store.map { HubStorage($0, of: hub, instances.calls, logger) }
        let callbacks = Durability.HubCallbacks(
            send: { sender.add($0, to: $1) }, flush: { sender.flushCopies() }, post: { state.post($0) },
            tell: { note in
                if case .setAside(let entry) = note { dispatcher.tell(.stateSetAside, SetAsideState(entry)) }
                if case .storeDoubted = note { state.post(.saving(.doubted)) }
                if case .storeWentBack = note { state.post(.fitness(.storeWentBack)) }
            })
        // This cannot fail, because the configuration was validated.
        let activities = ActivityBoard((try? ActivityPlan.all(configuration.activities)) ?? [:], environment)
        signals = SignalDriver(instances.calls) { _ = sender.send(now: .systemState($0), to: $1) }
        lists = LiveLists(on: instances.calls.name, instances.calls.meters, logger)
        let systemStates = SystemStateDriver(
            hub, instances, dispatcher, logger, overdueTimers: configuration.overdueTimers, activities: activities,
            signals, lists)
        self.systemStates = systemStates
        storage?.writer.bind(lists)
        let durability = Durability(hub, settings, storage, instances, systemStates, logger, callbacks)
        let authorityClient = configuration.authority.map { authority in
            AuthorityClient(authority, for: hub, instances.calls, logger) { state.post($0) }
        }
        self.sender = sender
        self.durability = durability
        transactions =
            settings.allowsTransactions ? Transactions(durability, interceptors: environment.interceptors) : nil
        self.storage = storage
        traps = HubTraps(of: hub, instances, storage, dispatcher, logger)
        self.authorityClient = authorityClient
        fitness = Fitness(of: hub, instances.calls, storage, authorityClient, logger) { state.post(.fitness($0)) }
        votes = storage.map { storage in StoredVotes(in: storage, logger) { state.post($0) } }
        owner = InstanceOwner(
            hub: hub, kinds: kinds, of: instances.calls.kinds, hooks: dispatcher, copies: durability,
            systemStates: systemStates,
            transactions: transactions, signal: durability.standbys.signal, leaseExpiry: authorityClient?.leaseExpiry,
            maySuspend: authorityClient != nil || !(configuration.partition is Divergence),
            on: instances
        ) { report in
            // These failures are routine, so hooks and operators are not told: a wake has guessed the specification
            // wrongly, or was refused under load.
            if case .failed(_, let fault) = report,
                fault == .wrongSpeculation || fault == .outdatedSpecification || fault.bottleneck != nil
            {
                return state.post(HubEvent(report))
            }
            hooks.note(report)
            instances.logIfRestartFailed(report, in: hub)
            instances.calls.observatory.note(report, in: hub)
            instances.calls.testHooks?.note(report, in: hub)
            state.post(HubEvent(report))
        }
    }

    func bind(_ post: @escaping @Sendable (HubEvent) -> Void) { state.bind(post) }
    func unbind() { state.bind(nil) }

    func perform(_ effect: HubEffect) {
        // Batches hold only consecutive sends or notes, so any other effect flushes them first.
        if case .send = effect {} else { sender.flush() }
        if case .tell = effect {} else { hooks.flush() }
        switch effect {
        case .send(var message, let peer):
            hooks.note(message, to: peer)
            if case .move(.state(let child, let epoch, let state)) = message, state.isFramed {
                message = .move(.state(child, epoch, systemStates.shortened(state, of: child, for: peer)))
            }
            sender.send(message, to: peer)
        case .startInstances(let orders):
            instances.start(orders, for: owner)
        case .openInstances, .handOver, .sealInstances, .unsealInstances, .renewInstances, .suspendInstances,
            .resumeInstances, .acknowledgeInstances, .sleepInstances, .tellParents:
            for (instance, order) in effect.instanceOrders { instances.post(order, to: instance, of: owner) }
        case .countTurns(let activations): count(activations)
        case .passivateInstances(let activations): passivate(activations)
        case .stopInstances(let orders):
            shutDown.withLock { for order in orders where order.cause == .shutdown { $0.insert(order.instance.child) } }
            instances.stop(orders, for: owner)
        case .publish(let rows): publish(rows)
        case .answer(let number, let answers): operations[number]?.answer(answers)
        case .record(let records):
            // Each node normally writes only its own entries. A joining node also writes those that it learns from the
            // members, because it did not find them in the store.
            let writesAll = records.areForAll || !operations.isEmpty || !ready.isOpen
            let incarnation = instances.calls.incarnation
            storage?.record(records) { writesAll || $0.stamp.incarnation == incarnation }
            durability.recorded()
        case .finished(let number, let isRolledBack): finishOnceStored(number, isRolledBack: isRolledBack)
        case .failed(let number, let fault): operations.take(number)?.fail(HubError(fault, on: calls.name))
        case .lookUp(let lookup): operations.lookUp(lookup)
        case .ask(let action): authorityClient?.ask(action)
        case .place: break  // by `HubDistribution`
        case .drained(let moved, let failed):
            logOverruledDeferrals()
            if let emptying = emptying.withLock({ $0 }) {
                emptying.isOver.open()
            } else {
                drainResult.withLock { $0 = (moved, failed) }
                drained.open()
            }
        case .continueWork: state.post(.workContinued)
        case .tell(let note): dispatchNote(note)
        }
    }

    func flushAfterEffects() {
        sender.flush()
        hooks.flush()
        authorityClient?.flush()
    }

    func see(_ view: MemberView) { hooks.see(Set(view.members.map(\.name))) }

    /// Makes changes of the registry visible to calls and lookups, and tells the parts that follow them.
    private func publish(_ rows: [ReadRow]) {
        let news = hooks.news(in: rows) { calls.table.registryEntry(ProcessID(hub: hub, child: $0))?.hosts ?? [] }
        durability.willPublish(rows, isAwaited: !operations.isEmpty)
        calls.sender.publish(rows, of: hub)
        durability.published(rows)
        for row in rows {
            if case .stopped(let stop) = row.end { signals.change { $0.machine.stopped(row.child, at: stop?.stamp) } }
        }
        systemStates.published(rows)
        if storage == nil { lists.changed(rows.map { ($0.child, .unknown) }) }
        hooks.tell(news)
    }

    /// Tells the machine how many turns each instance has run, from which it detects idleness.
    private func count(_ activations: [InstanceID]) {
        for activation in activations {
            let instance = calls.table.instance(owner.process(activation.child))
            let turns = instance.map(durability.turns(of:)) ?? 0
            state.post(.turnsCounted(activation, turns))
        }
    }

    /// Passivates the instances that are idle, and tells the machine which were busy. All count as busy if an actor is
    /// blocked, so that the look for unsaved changes does not end.
    private func passivate(_ activations: [InstanceID]) {
        let found = activations.map { instances.instance($0, of: owner) }
        Task.detached { [self] in
            let looked = await calls.deadlines.within(Limits.pauseLimit) { [calls] in
                for case let instance? in found { await calls.server.lookForChange(in: instance) }
            }
            var passivating: [InstanceID] = []
            var busy: [InstanceID] = []
            for (id, instance) in zip(activations, found) {
                if looked != nil, instance.map(durability.idle.passivate) == true {
                    passivating.append(id)
                } else {
                    busy.append(id)
                }
            }
            state.post(.instancesPassivated(passivating, busy: busy))
        }
    }

    /// Starts collecting the results of a drain on a node that keeps running.
    func beginEmptying() -> Emptying {
        let new = Emptying()
        emptying.withLock { $0 = new }
        return new
    }

    /// Returns a receipt of the children that moved and those that remain.
    func endEmptying(_ emptying: Emptying) -> DrainReceipt {
        self.emptying.withLock { if $0 === emptying { $0 = nil } }
        return emptying.receipt(of: hub, left: calls.table.registryEntries(of: hub, on: calls.name).map(\.id))
    }
}

// MARK: - Notes

extension HubEffectHandler {
    /// Passes a note to the hooks, the tracer and the parts that it concerns, and logs it. Every note comes here, in
    /// order.
    private func dispatchNote(_ note: HubNote) {
        hooks.note(note)
        spans?.note(note)
        calls.observatory.note(note, in: hub)
        emptying.withLock { $0 }?.note(note, in: hub)
        switch note {
        case .activated, .deactivated, .childMoved, .memberChanged, .redistributed, .loadSeen: break
        case .traps(let note): traps.perform(note)
        case .wakeRefused:
            calls.admissions.watch.refused(for: storage == nil ? .processor : .wakes, at: Clock.elapsed())
        case .saving(let note): perform(note)
        case .fitness(let note): fitness.perform(note)
        case .votes(let note): votes?.perform(note)
        case .hashRangesUnanswered(let members):
            logger.warning(
                "members have not said which entities they run: wakes go on without them",
                metadata: ["members": "\(members.prefix(10).map(\.rawValue).joined(separator: ", "))"])
        case .erased(let stop): durability.post(.stopped([stop], isAwaited: true))
        case .stateDropped(let child, let kind, let state):
            instances.deliverSends(in: state, of: child, kind, for: owner)
        case .signalled(let child, let signal): systemStates.signalled(child, signal)
        case .watchEnded(let watch, let end): systemStates.heard(watch, end)
        case .moveIsDue(let instance, let time): instances.instance(instance, of: owner)?.noteMove(within: time)
        case .deferralOverruled(let child): overruled.withLock { $0.append(child) }
        case .searched(let number, let result): searches.answer(number, result)
        case .unregisteredExpected:
            hasUnregistered.store(true, ordering: .relaxed)
            storage?.noteSleepers()
            durability.recorded()
        case .sizeChanged(let size): durability.post(.sizeChanged(size))
        case .locked(let isLocked): isRedistributing.store(isLocked, ordering: .relaxed)
        case .informed(let isInformed):
            self.isInformed.store(isInformed, ordering: .releasing)
            guard isInformed else { return }
            ready.open()
            calls.sender.informed(of: hub)
            systemStates.informed()
        case .quorumChanged(let hasQuorum, let members, let size): quorumChanged(hasQuorum, members: members, of: size)
        case .keepsFailing(let child, let failures): log("a child keeps failing", of: child, after: failures)
        case .gaveUp(let child, let failures):
            log("a child has given up, and waits for a restart", of: child, after: failures)
        case .failingKind(let note): log(note)
        case .undeclared(let child):
            logger.notice(
                "a child is no longer declared by any member", metadata: ["child": "\(Escaped(child.rawValue))"])
        case .conflictResolved(let child, let kept, let ended):
            logger.warning(
                "found two instances of a child and stopped one",
                metadata: ["child": "\(Escaped(child.rawValue))", "kept": "\(kept)", "ended": "\(ended)"])
        case .droppedAsStopped(let child):
            logger.warning(
                "dropped a stopped child that a returning member still had",
                metadata: ["child": "\(Escaped(child.rawValue))"])
        case .refusedStamp(let stamp, let peer):
            calls.meters.count(.refusedEpoch)
            logger.warning(
                "a timestamp is too far in the future: check the clocks",
                metadata: ["stamp": "\(stamp)", "from": "\(peer)"])
        case .moveDeferred(let child, let target, let time):
            logger.debug(
                "a move is deferred",
                metadata: ["child": "\(Escaped(child.rawValue))", "to": "\(target)", "atMost": "\(time)"])
        case .moveFailed(let child, let target, let why):
            logger.warning(
                "a child could not be moved and stays on its node",
                metadata: ["child": "\(Escaped(child.rawValue))", "to": "\(target)", "why": "\(Escaped(why.text))"])
        }
    }
}

extension HubEffectHandler {
    private func log(_ message: String, of child: ChildID, after failures: Int) {
        let id = ProcessID(hub: hub, child: child)
        guard let kind = calls.table[id]?.kind else { return }
        let last = calls.observatory.memory.withLock { $0.failures[id]?.error } ?? ""
        instances.failureLog.note(
            message, of: id, kind, ["failures": "\(failures)", "lastFailure": "\(Escaped(last))"])
    }

    private func logOverruledDeferrals() {
        let children = overruled.withLock { exchange(&$0, with: []) }
        guard !children.isEmpty else { return }
        let shown = children.prefix(10).map { Escaped($0.rawValue).description }.joined(separator: ", ")
        logger.warning(
            "the drain could not wait for processes that deferred their moves",
            metadata: ["overruled": "\(children.count)", "children": "\(shown)"])
    }

    private func log(_ note: KindNote) {
        switch note {
        case .lacked(let kind, let pause, let child):
            let last = calls.observatory.memory.withLock { $0.failures[ProcessID(hub: hub, child: child)]?.error }
            logger.error(
                "this node lacks a kind for a while: all its processes keep failing here, and others run elsewhere",
                metadata: ["kind": "\(Escaped(kind.rawValue))", "for": "\(pause)", "why": "\(Escaped(last ?? ""))"])
        case .offered(let kind, let reason):
            logger.notice(
                "this node takes a kind again",
                metadata: ["kind": "\(Escaped(kind.rawValue))", "why": "\(reason.rawValue)"])
        }
    }

    private func quorumChanged(_ hasQuorum: Bool, members: Int, of size: Int) {
        isPartitioned.store(!hasQuorum, ordering: .relaxed)
        durability.post(.quorumChanged(hasQuorum))
        durability.standbys.quorumChanged(hasQuorum)
        if !hasQuorum {
            for instance in instances.all where instance.owner === owner { instance.post(.quorumLost) }
        }
        let metadata: Logger.Metadata = ["members": "\(members)", "of": "\(size)"]
        if hasQuorum {
            logger.notice("this side of the cluster has quorum: processes run", metadata: metadata)
        } else {
            logger.warning(
                "this side of the cluster has no quorum: starts and calls are refused", metadata: metadata)
        }
    }

    private func perform(_ note: SavingNote) {
        switch note {
        case .storeAway(let isAway): durability.post(.storeAway(isAway))
        case .steppedAside(let hasStepped):
            hasSteppedAside.store(hasStepped, ordering: .relaxed)
            if hasStepped {
                logger.error("this node cannot save while most members can: it leaves its processes to them")
            } else {
                logger.notice("this node takes processes again")
            }
        }
    }
}

// MARK: - Pending operations

extension HubEffectHandler {
    func refuse(_ number: OperationID, _ fault: HubError) { operations.take(number)?.fail(fault) }
    func post(_ event: HubEvent) { state.post(event) }

    /// Completes an operation, after its records are persisted if the hub has a store.
    private func finishOnceStored(_ number: OperationID, isRolledBack: Bool) {
        guard let storage else { return finish(number, isRolledBack: isRolledBack) }
        let children = operations[number]?.children ?? []
        // A stop's tombstone reaches the store's queue through the durability machine, so flush that first.
        durability.ask({ .flushAsked($0, awaitsEnded: false) }) { _ in
            storage.afterWrites(of: children) { fault in
                guard let fault else { return self.finish(number, isRolledBack: isRolledBack) }
                let why = "applied, but lost if all nodes stop: the store write failed: \(fault)"
                self.refuse(number, HubError(.notStored, why, outcome: .unknown))
            }
        }
    }

    private func finish(_ number: OperationID, isRolledBack: Bool) {
        operations.take(number)?.finish(isRolledBack: isRolledBack)
    }
}

/// Holds the callback that posts events to the machine.
private final class MachineLink: Sendable {
    private let callback = Mutex<Callback<HubEvent>?>(nil)

    func bind(_ post: (@Sendable (HubEvent) -> Void)?) { callback.withLock { $0 = post.map(Callback.init) } }
    func post(_ event: HubEvent) { callback.withLock { $0 }?(event) }
}
