// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import HubWire
internal import Logging
internal import Synchronization

/// Runs one hub's state machine on one node: feeds it events and performs its effects.
final class HubRuntime: NodeComponent {
    private struct State {
        /// Operations requested before the node was running.
        var early: [Early] = []
        var view: MemberView?
        var hasBegun = false
        var isOver = false
    }

    /// An operation that waits for the node to run.
    private struct Early {
        let record: OperationRecord
        let deadline: Instant
        let event: @Sendable (Duration) -> HubEvent
    }

    let id: HubID
    /// The kinds that the hub may run on this node.
    let kinds: Set<ProcessKind>
    let instances: Instances
    let logger: Logger
    let hooks: HookDispatcher
    private let declared: [Child]
    private let driver: Driver<HubMachine>
    private let handler: HubEffectHandler
    private let distribution: HubDistribution
    private let recall: StoreRecall?
    /// Whether children are placed by hashing unless explicitly moved. Hashing would ignore a child's preferred nodes.
    let isHashed: Bool
    private let state = Mutex(State())
    /// Children that are being started on demand.
    let waking = Mutex<[ChildID: Waking]>([:])

    var calls: CallDriver { instances.calls }

    /// - Parameter clock: the clock of an earlier hub with this id on this node.
    init(
        _ id: HubID, _ configuration: HubConfiguration, kinds: Set<ProcessKind>, instances: Instances,
        clock: StampClock? = nil, network: Node.Network = .sameRegion
    ) {
        var logger = instances.logger
        logger[metadataKey: "hub"] = "\(id)"
        let calls = instances.calls
        var settings = HubSettings()
        settings.distribution = configuration.distribution
        settings.migration = configuration.migration
        settings.partition = configuration.partition
        settings.distance = MembershipSettings.distance(roundTrip: network.roundTrip)
        settings.synchronization = configuration.synchronization
        settings.minimumMembers = configuration.minimumMembers
        settings.registry.isRecorded = configuration.store != nil
        settings.registry.tombstoneLife = configuration.stopRetention
        settings.reunion = configuration.formerMembersTime
        settings.kinds = kinds
        settings.authority = configuration.authority == nil ? .local : .asked
        settings.restarts = configuration.restarts
        settings.declared = configuration.children.map(\.id)
        settings.undeclared = configuration.undeclaredChildren
        for type in configuration.processes where type.startDeadline != settings.startDeadline {
            settings.startDeadlines[type.kind] = type.startDeadline
        }
        settings.handovers = kinds.filter { calls.kinds.plan(of: $0)?.handover != nil }
        let machine = HubMachine(
            hub: id, node: calls.name, incarnation: calls.incarnation, seed: .random(in: 0 ... .max),
            settings: settings, clock: clock)
        let hooks = HookDispatcher(
            calls.deadlines, codec: calls.codec, faults: HookFaults(logger: logger, meters: calls.meters),
            check: { child throws(HubError) in try ChildRules.check(child) })
        let handler = HubEffectHandler(
            id, kinds: kinds, configuration, margin: settings.takeoverMargin, instances: instances, hooks: hooks,
            logger: logger)
        let distribution = HubDistribution(configuration.distribution, handler, calls)
        self.id = id
        self.kinds = kinds
        self.instances = instances
        self.logger = logger
        self.handler = handler
        self.hooks = hooks
        self.distribution = distribution
        recall = handler.storage.map { StoreRecall($0, calls.deadlines, logger) }
        isHashed = configuration.distribution is RendezvousHashing
        declared = configuration.children
        // Spacing coalesces ticks: finished operations leave many timers that expire with nothing to do.
        driver = Driver(machine, spacing: Limits.tickSpacing, onPerformed: { handler.hasPerformed() }) {
            if case .place(let question) = $0 { distribution.ask(question) } else { handler.perform($0) }
        }
        handler.bind { [driver] in driver.post($0) }
        handler.copies.bind { [driver] id in Self.child(id, of: driver) }
    }
}

// MARK: - Node events

extension HubRuntime {
    var storage: HubStorage? { handler.storage }
    var copies: HubCopies { handler.copies }
    var claimant: Claimant? { handler.claimant }

    var mayJoin: Bool { recall?.mayJoin.isOpen ?? true }
    var isPrepared: Bool { recall?.isPrepared.isOpen ?? true }
    private var hasBegun: Bool { state.withLock { $0.hasBegun } }

    func prepareToJoin() async {
        recall?.start()
        _ = await recall?.mayJoin.waitUnlessCancelled()
    }

    func prepare() async {
        recall?.start()
        _ = await recall?.isPrepared.waitUnlessCancelled()
    }

    func begin() {
        if isOver { return }
        let early = state.withLock { state in
            defer { state.early = [] }
            state.hasBegun = true
            return state.early
        }
        let recalled = recall?.hubBegins { [driver] in driver.post($0) }
        driver.start(with: recalled.map { [$0] } ?? [])
        claimant?.begin()
        for one in early where one.record.isSent() {
            driver.post(one.event(Clock.elapsed().duration(to: one.deadline)))
        }
        distribution.begin()
        ensureDeclared()
    }

    func viewChanged(_ view: MemberView) {
        let own = view.members(running: id)
        guard hasBegun else {
            if own.members.contains(where: { $0.name != calls.name }) { recall?.sawMember() }
            return
        }
        handler.see(own)
        handler.copies.see(own)  // Before the view can start any instance.
        driver.post(.viewChanged(own))
        // Post first: code that sees a new member may send a child there, so the machine must know the member.
        state.withLock { $0.view = own }
    }

    var clock: StampClock { driver.look { $0.clock } }

    var members: [Member] { state.withLock { $0.view?.members ?? [] } }

    var isInformed: Bool { handler.isInformed.load(ordering: .relaxed) }
    /// After a full restart, whether the members that may hold newer state have returned or timed out.
    var isReunited: Bool { driver.look { $0.isReunited(at: Clock.elapsed()) } }
    var isLocked: Bool { handler.isLocked.load(ordering: .relaxed) }

    /// The desired child with this id.
    func child(_ id: ChildID) -> Child? { Self.child(id, of: driver) }

    private static func child(_ id: ChildID, of driver: Driver<HubMachine>) -> Child? {
        driver.look { machine -> Child? in
            guard let slot = machine.registry.peek(id) else { return nil }
            return machine.registry.recordedChild(of: slot)
        }
    }

    /// The nodes that have an instance of a child, starting with the one that receives calls.
    func replicas(of id: ChildID) -> [(node: NodeName, role: Role)] {
        guard let host = calls.table[ProcessID(hub: self.id, child: id)]?.route?.node, let child = child(id) else {
            return []
        }
        let others = handler.copies.nodes(of: child, besides: host)
        return ([host] + others).map { ($0, handler.copies.role(of: id, on: $0, host: host, among: others)) }
    }

    /// The node that the hub's rules currently assign to a child; `nil` if the child stays where it is.
    func home(of id: ChildID) -> NodeName? {
        driver.look { machine -> NodeName? in
            // `home(of:)` is mutating, so use a copy.
            var asked = copy machine
            return asked.home(of: id)
        }
    }

    var isPartitioned: Bool { handler.isPartitioned.load(ordering: .relaxed) }

    func resetClusterSize() { driver.post(.clusterSizeReset) }

    func whenReady() async throws(HubError) {
        guard await handler.ready.waitUnlessCancelled() else {
            throw HubError(.cancelled, "cancelled while waiting for hub \(id)", outcome: .notExecuted)
        }
        if isOver { throw left() }
    }

    func linkUp(_ peer: NodeName, _ incarnation: Incarnation) {
        driver.post(.linkUp(peer, incarnation))
        handler.copies.linked(peer)
    }

    func received(
        _ payload: UnsafeRawBufferPointer, over connection: PeerConnection
    ) throws(WireFault) {
        _ = post(try Self.message(in: payload), bytes: payload.count, from: connection)
    }

    func received(
        _ state: [UInt8], of payload: UnsafeRawBufferPointer, over connection: PeerConnection
    ) throws(WireFault) -> Bool {
        guard let message = try Self.message(in: payload).carrying(state) else {
            throw WireFault(.invalidField, at: 0)
        }
        return post(message, bytes: payload.count + state.count, from: connection)
    }

    private static func message(in payload: UnsafeRawBufferPointer) throws(WireFault) -> HubMessage {
        var reader = ByteReader(payload)
        let message = try HubMessage(from: &reader)
        guard reader.isAtEnd else { throw reader.fault(.invalidField) }
        return message
    }

    private func post(_ message: HubMessage, bytes: Int, from connection: PeerConnection) -> Bool {
        let peer = connection.peer
        if case .copy(let message) = message {
            handler.copies.received(message, from: peer)
            return true
        }
        let hasRoom = driver.post(.received(message, from: peer, connection.incarnation), from: peer, bytes: bytes)
        if !hasRoom { calls.meters.count(.droppedMessage) }
        return hasRoom
    }

    func drain(within time: Duration) async {
        let end = Clock.elapsed().advanced(by: time + Limits.childShutdown)
        hooks.tell(.hubShutdown, id)
        let endOfMoves = Clock.elapsed().advanced(by: time)
        await moveOff(within: time)
        do throws(StoreRepair.Unfinished) {
            // One copy is enough for now: the members that stay make the second.
            try await copies.repair?.evacuate(copies: 1, by: endOfMoves)
        } catch {
            logger.warning(
                "some stored states may be on this node only: keep its store", metadata: ["why": "\(error.why)"])
        }
        await hooks.settled(atMost: min(Limits.hookTime, Clock.elapsed().duration(to: end)))
    }

    private func moveOff(within time: Duration) async {
        driver.post(.drainAsked(deadline: time))
        guard hasBegun else { return }
        // Allow extra time to stop the children that remain at the deadline.
        guard await handler.drained.wait(atMost: time + Limits.childShutdown) else { return }
        let (moved, left) = handler.drainResult.withLock(\.self)
        if left.isEmpty { return logger.info("drained", metadata: ["moved": "\(moved)"]) }
        // Expected on the last member; otherwise a warning.
        let shown = left.prefix(10).map { Escaped($0.rawValue).description }.joined(separator: ", ")
        logger.log(
            level: isLast ? .info : .warning, "stopped children that could not be moved to another member",
            metadata: ["moved": "\(moved)", "left": "\(left.count)", "children": "\(shown)"])
    }

    /// Whether no other member will keep running.
    private var isLast: Bool { members.allSatisfy { $0.name == calls.name || $0.service == .draining } }

    func keep(by end: Instant) async {
        // Otherwise the remaining members have the states and will write them.
        guard let storage, isLast else { return }
        let left = await storage.finish(by: end)
        guard left > 0 else { return }
        logger.error(
            "shutdown timed out before all records were stored", metadata: ["records": "\(left)"])
    }

    func empty(within time: Duration) async -> DrainReceipt {
        guard hasBegun else { return DrainReceipt() }
        let end = Clock.elapsed().advanced(by: time)
        let emptying = handler.beginEmptying()
        driver.post(.emptyAsked(deadline: time))
        _ = await emptying.isOver.wait(atMost: time + Limits.operationGrace)
        var receipt = handler.endEmptying(emptying)
        do throws(StoreRepair.Unfinished) {
            try await copies.repair?.evacuate(copies: 2, by: end)
        } catch {
            let why = "the stored states from this id on may lack a copy: \(error.why)"
            receipt.failed.append(DrainReceipt.Failed(hub: id, child: error.child, why: why))
        }
        return receipt
    }

    func end() {
        let early = state.withLock { state in
            defer { state.early = [] }
            state.isOver = true
            return state.early
        }
        recall?.end()
        distribution.end()
        handler.copies.end()
        claimant?.end(isQuiet: instances.hasEnded(id))
        driver.stop()
        handler.unbind()
        for one in early { one.record.fail(left()) }
        let leaves = HubError(.nodeStopped, "node \(calls.name) left before the operation completed", outcome: .unknown)
        for record in handler.takeOperations() { record.abandon(leaves) }
        handler.ready.open()
        hooks.end()
    }

    func ended() async { await claimant?.ended() }
}

// MARK: - Operations

extension HubRuntime {
    /// Starts children. One that is asleep counts as started already.
    func start(_ children: [Child], _ options: StartOptions) -> OperationRecord {
        let record = OperationRecord(children.map(\.id))
        guard let storage, storage.hasSleepers || !handler.ready.isOpen else {
            return start(children, options, as: record)
        }
        return prepare(record, within: options.deadline) {
            // A rollback stops what this operation started, so another one must wake the children that it keeps.
            if options.onFailure == .rollBack, options.existing == .keep { try await self.wake(record.children) }
            return try await self.sleepers(among: record.children)
        } then: { sleepers, time in
            var (children, options, taken) = (children, options, [Int: ChildFailure]())
            options.deadline = time
            for (place, id) in record.children.enumerated() {
                guard let sleeper = sleepers[id] else { continue }
                let isRevised = options.isDeclared && children[place].revision >= sleeper.revision
                if options.existing != .keep || sleeper.kind != children[place].kind {
                    let route = self.calls.table[ProcessID(hub: self.id, child: id)]?.route
                    taken[place] = ChildFailure(id, .alreadyStarted(route))
                } else if children[place].idle == nil || !isRevised {
                    children[place] = sleeper
                    options.sleepers.insert(id)
                }
            }
            _ = self.start(children, options, refusing: taken, as: record)
        }
    }

    /// Runs an operation's asynchronous first step once the hub is ready, then calls `next` with the remaining time.
    private func prepare<Value: Sendable>(
        _ record: OperationRecord, within time: Duration, _ step: @escaping @Sendable () async throws -> Value,
        then next: @escaping @Sendable (Value, Duration) -> Void
    ) -> OperationRecord {
        let end = Clock.elapsed().advanced(by: time)
        // The task ends by the deadline.
        Task.detached {
            let result = await self.calls.deadlines.within(time) {
                try await self.whenReady()
                return try await step()
            }
            switch result {
            case .success(let value)?: next(value, Clock.elapsed().duration(to: end))
            case .failure(let fault as HubError)?: record.fail(fault)
            case .failure?, nil: record.fail(self.neverAsked())
            }
        }
        return record
    }

    /// Submits an operation after waking its sleeping children, which the registry does not know.
    private func ask(
        _ record: OperationRecord, waking ids: [ChildID], _ time: Duration,
        _ event: @escaping @Sendable (OperationID, Duration) -> HubEvent
    ) -> OperationRecord {
        if storage == nil || ids.allSatisfy(isKnown) { return ask(record, ids.isEmpty, time, event) }
        return prepare(record, within: time) {
            try await self.wake(ids)
        } then: { _, time in
            _ = self.ask(record, false, time, event)
        }
    }

    /// Starts children without looking for sleeping ones.
    func start(
        _ children: [Child], _ options: StartOptions, refusing taken: [Int: ChildFailure] = [:],
        as record: OperationRecord
    ) -> OperationRecord {
        var (accepted, refused) = sift(children, options, taken)
        if options.onFailure == .rollBack, !refused.isEmpty {
            refused = Self.rolledBack(record.children, because: refused)
            accepted = []
        }
        record.refuse(refused)
        return ask(record, accepted.isEmpty, options.deadline) { [accepted] number, time in
            var options = options
            options.deadline = time
            return .startAsked(number, accepted, options)
        }
    }

    /// Rejects invalid children before any node sees them.
    private func sift(
        _ children: [Child], _ options: StartOptions, _ taken: [Int: ChildFailure]
    ) -> (accepted: [Child], refused: [Int: ChildFailure]) {
        var refused = taken
        var seen: Set<ChildID> = []
        // Without a rollback, the machine rejects duplicate ids.
        let isUnique = options.onFailure == .rollBack && children.count > 1
        if isUnique { seen.reserveCapacity(children.count) }
        // Use indices: copying a child retains each of its fields.
        for place in children.indices {
            do throws(HubError) {
                try ChildRules.check(children[place])
                if isHashed, !children[place].nodes.isEmpty || !(options.nodes[children[place].id] ?? []).isEmpty,
                    !options.sleepers.contains(children[place].id)
                {
                    throw .unread(children[place].id)
                }
                guard !isUnique || seen.insert(children[place].id).inserted else {
                    throw HubError(.duplicate, of: children[place].id)
                }
            } catch {
                refused[place] = ChildFailure(children[place].id, error)
            }
        }
        if refused.isEmpty { return (children, refused) }
        return (children.indices.filter { refused[$0] == nil }.map { children[$0] }, refused)
    }

    private static func rolledBack(_ ids: [ChildID], because refused: [Int: ChildFailure]) -> [Int: ChildFailure] {
        var all = refused
        for (place, id) in ids.enumerated() where all[place] == nil {
            all[place] = ChildFailure(id, HubError(.rolledBack, of: id))
        }
        return all
    }

    func stop(_ ids: [ChildID], _ options: StopOptions) -> OperationRecord {
        var refused: [Int: ChildFailure] = [:]
        var accepted: [ChildID] = []
        var seen: Set<ChildID> = []
        for (place, id) in ids.enumerated() {
            do throws(HubError) {
                try id.validate()
                // A duplicate id is not an error; one stop covers both.
                if seen.insert(id).inserted { accepted.append(id) }
            } catch {
                refused[place] = ChildFailure(id, error)
            }
        }
        let record = OperationRecord(ids)
        record.refuse(refused)
        letGo(accepted, before: record)
        var options = options
        options.chain = CallFrame.current.chain.filter { $0.incarnation != calls.incarnation }
        if storage == nil || accepted.allSatisfy(isKnown) { return stop(accepted, options, as: record) }
        return prepare(record, within: options.deadline) { [accepted] in
            try await self.sleeping(accepted.filter { !self.isKnown($0) })
        } then: { [accepted, options] sleepers, time in
            var options = options
            options.deadline = time
            for sleeper in sleepers { options.sleepers[sleeper.child.id] = sleeper.epoch }
            _ = self.stop(accepted, options, as: record)
        }
    }

    private func stop(_ ids: [ChildID], _ options: StopOptions, as record: OperationRecord) -> OperationRecord {
        ask(record, ids.isEmpty, options.deadline) { number, time in
            var options = options
            options.deadline = time
            return .stopAsked(number, ids, options)
        }
    }

    func restart(_ id: ChildID, deadline: Duration) throws(HubError) -> OperationRecord {
        try id.validate()
        let record = OperationRecord([id])
        letGo([id], before: record)
        return ask(record, waking: [id], deadline) { number, time in .restartAsked(number, id, deadline: time) }
    }

    /// Avoids a deadlock when a process awaits its own stop: the process counts as stopped once the stop reaches it.
    private func letGo(_ children: [ChildID], before record: OperationRecord) {
        for process in calls.occupied(among: children, of: id) {
            process.awaitsOwnStop { [weak record, child = process.id.child, count = children.count] in
                record?.stopArrived(at: child, on: self.calls.name, of: count)
            }
        }
    }

    /// - Throws: ``HubError`` if the change exceeds a limit. Nothing is changed in that case.
    func change(
        _ id: ChildID, metadata: [String: MetadataValue]?, tags: Set<String>?, deadline: Duration
    ) throws(HubError) -> OperationRecord {
        try id.validate()
        if let metadata { try ChildRules.check(metadata: metadata, of: id) }
        if let tags { try ChildRules.check(tags: tags, of: id) }
        return ask(OperationRecord([id]), waking: [id], deadline) { number, time in
            .changeAsked(number, id, metadata: metadata, tags: tags, deadline: time)
        }
    }

    func move(_ id: ChildID, to node: NodeName, deadline: Duration) throws(HubError) -> OperationRecord {
        try id.validate()
        return ask(OperationRecord([id]), waking: [id], deadline) { number, time in
            .moveAsked(number, id, to: node, deadline: time)
        }
    }

    /// Submits an operation to the machine, or queues it until the node runs.
    private func ask(
        _ record: OperationRecord, _ isEmpty: Bool, _ time: Duration,
        _ event: @escaping @Sendable (OperationID, Duration) -> HubEvent
    ) -> OperationRecord {
        if record.isOfNothing {
            record.fail(HubError(.noChildren, "no children were specified", outcome: .notExecuted))
            return record
        }
        if isEmpty {
            record.finish(isRolledBack: false)
            return record
        }
        let number = instances.nextOperation()
        let deadline = Clock.elapsed().advanced(by: time)
        handler.add(record, as: number)
        arm(record, number, at: deadline)
        let (isReady, isOver, isFull) = state.withLock { state in
            let isFull = !state.hasBegun && state.early.count >= Limits.operations
            if !state.hasBegun, !state.isOver, !isFull {
                state.early.append(Early(record: record, deadline: deadline) { event(number, $0) })
            }
            return (state.hasBegun, state.isOver, isFull)
        }
        if isOver {
            handler.remove(number)
            record.fail(left())
        } else if isFull {
            handler.remove(number)
            let full = "\(Limits.operations) operations are already waiting for node \(calls.name) to run"
            record.fail(HubError(.overloaded, full, outcome: .notExecuted))
        } else if isReady, record.isSent() {
            driver.post(event(number, time))
        }
        return record
    }

    private func arm(_ record: OperationRecord, _ number: OperationID, at instant: Instant) {
        record.arm(calls.deadlines, at: instant) { self.overdue(record, number, since: instant) }
    }

    /// Handles an operation's deadline. The machine enforces it too, so a submitted operation gets a grace period.
    private func overdue(_ record: OperationRecord, _ number: OperationID, since deadline: Instant) {
        if record.wasSent, deadline.duration(to: Clock.elapsed()) < Limits.operationGrace {
            return arm(record, number, at: deadline.advanced(by: Limits.operationGrace))
        }
        handler.remove(number)
        if record.wasSent {
            record.abandon(HubError(.deadlineExceeded, "the deadline passed", outcome: .unknown))
        } else {
            state.withLock { state in state.early.removeAll { $0.record === record } }
            record.fail(neverAsked())
        }
    }

    /// The error for an operation that timed out before it was submitted.
    private func neverAsked() -> HubError {
        let why = isPrepared ? "has not been run" : "has not been run, or waits for the store of hub \(id)"
        return hasBegun
            ? HubError(.deadlineExceeded, "the deadline passed before the children were found", outcome: .notExecuted)
            : HubError(.nodeNotRunning, "node \(calls.name) \(why)", outcome: .notExecuted)
    }

    private func left() -> HubError {
        HubError(.nodeStopped, "hub \(id) does not run on node \(calls.name) any more", outcome: .notExecuted)
    }
}

// MARK: - Children that the configuration declares

extension HubRuntime {
    /// Starts the declared children, retrying until each is desired or has failed permanently.
    private func ensureDeclared() {
        guard !declared.isEmpty else { return }
        var options = StartOptions(existing: .keep)
        options.isDeclared = true
        // The task ends with the hub, which fails its operations and ends the retry loop.
        Task.detached {
            var missing = self.declared
            while !missing.isEmpty, !self.isOver {
                do throws(HubError) {
                    let outcome = try await self.start(missing, options).outcome()
                    missing = self.unsettled(of: missing, after: outcome)
                } catch {
                    if self.isOver { return }
                    guard error.code == .notStored || error.code == .deadlineExceeded else {
                        return self.logger.error(
                            "the declared children could not be started", metadata: ["why": "\(error)"])
                    }
                }
                if !missing.isEmpty { try? await Task.sleep(for: Limits.declaredRetry, clock: .continuous) }
            }
        }
    }

    /// Returns the children to retry, and logs permanent failures.
    private func unsettled(of children: [Child], after outcome: OperationOutcome) -> [Child] {
        zip(children, outcome.children).compactMap { child, decision in
            guard let error = decision.1.error(of: child.id) else { return nil }
            if Self.passing.contains(error.code) { return child }
            if Self.settled.contains(error.code) { return nil }
            logger.error(
                "a declared child could not be started",
                metadata: ["child": "\(Escaped(child.id.rawValue))", "why": "\(error)"])
            return nil
        }
    }

    /// Transient errors, which are retried.
    private static let passing: Set<HubError.Code> = [
        .deadlineExceeded, .noOwner, .partitioned, .overloaded, .nodeStopped,
    ]

    /// The child was stopped explicitly, or an older member without declarations reports it as running.
    private static let settled: Set<HubError.Code> = [.unknownProcess, .alreadyStarted]

    var isOver: Bool { state.withLock { $0.isOver } }
}
