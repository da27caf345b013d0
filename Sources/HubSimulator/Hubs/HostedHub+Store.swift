// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// A hub's requests to its ``SimulatedStore``, with random latency and outages. Writes go through the production
// `StorePlan`, which queues and batches them. Reads bypass that queue. Writes that have not reached the store when the
// node ends are lost.
//
// A long journal is stored in *chunks*, and a *sweep* deletes those that are no longer needed. A *sentinel* is a marker
// record by which nodes notice that a store has lost writes.
extension HostedHub {
    var store: SimulatedStore { world.stores.store(of: id, on: copying.store == .shared ? nil : seat) }

    /// Stores registry entries. In a shared store, a node with no pending operation writes only the entries that it has
    /// made and those of sleeping processes.
    func keep(_ records: DesiredRecords) {
        var records = records
        if copying.store == .shared, isInformed, operations.isEmpty {
            records.desiredEntries.removeAll { !$0.isOfSleeper && $0.stamp.incarnation != node.incarnation }
        }
        store.keep(records)
    }

    /// Reads the stored registry and gives it to the `HubMachine`. With a shared store the read is at times delayed, so
    /// that the hub finds other members first.
    func recallRegistry(mayBeSlow: Bool = true) {
        let isShared = copying.store == .shared
        if isShared, isStoreAway || (mayBeSlow && world.hubs(of: id).count > 1 && storeChance.below(3) == 0) {
            return later(.resumes { $0.recallRegistry(mayBeSlow: false) }, after: storeChance.within(1...(.seconds(3))))
        }
        guard let (records, members) = store.recalled else { return }
        post(.recalled(records, members: isShared ? [] : members, hasStates: store.durability.hasStates))
        world.desiredEntries.recalled(records, by: self)
    }

    /// Performs a request of the `DurabilityMachine`: queues it if it is a write, and begins it if it is a read.
    func askStore(_ request: StoreRequest, for ticket: StoreTicket) {
        do {
            let write = try StoredForm.write(request, for: ticket, at: now.wallMilliseconds) {
                Epoch(Stamp(time: resident.mint(), incarnation: node.incarnation))
            }
            guard let write else { return read(request, for: ticket) }
            add(write)
        } catch {
            complain(.wire, "a record cannot be encoded: \(error)")
        }
    }

    private func add(_ write: StoreWrite) {
        storePlan.add(write)
        beginWriting()
    }

    private func beginWriting() {
        if let lane = storePlan.laneToBegin() { later(.takesBatch(lane), after: storeChance.within(0...50_000)) }
    }

    private func read(_ request: StoreRequest, for ticket: StoreTicket) {
        if case .listStates(nil) = request, storePlan.queue.unsaved > 0, storePlan.queue.failures == 0, !isStoreAway {
            // The first page waits for the queue, which is never long.
            return later(.store(request, ticket, unwritten: []), after: .milliseconds(9))
        }
        let (time, succeeds) = storeTime(within: Limits.storeAnswer)
        guard succeeds else {
            if ticket != .none { later(.durability(.storeAnswered(ticket, .failed("away"))), after: time) }
            return
        }
        var children: [ChildID] = []
        if case .loadStates(let all, _, skipsQueue: false) = request { children = all }
        if case .compare(let bytes) = request { children = (try? StoredForm.states(in: bytes))?.map(\.child) ?? [] }
        later(.store(request, ticket, unwritten: children.compactMap { storePlan.unwritten(.state($0)) }), after: time)
    }

    /// The scenario's outage that now affects this node or all nodes. Of several, the one that ends last.
    private var plannedOutage: Outage? {
        world.outages.filter { $0.times.contains(world.now) && $0.seat ?? seat == seat }
            .max { $0.times.upperBound < $1.times.upperBound }
    }

    var isStoreAway: Bool { now.nanoseconds < storeOutage.until || plannedOutage != nil }

    /// How long a request takes. During an outage the store fails, or hangs until it is back or the limit has passed.
    func storeTime(within limit: Duration) -> (time: Time, succeeds: Bool) {
        if let outage = plannedOutage {
            world.coverage.reach(.systemState(.outage))
            let left = outage.times.upperBound - world.now + .milliseconds(10)
            return outage.hangs ? (min(left, Time(limit)), left < Time(limit)) : (.milliseconds(1), false)
        }
        if world.plan.conditions.hubs.areStoresFaulty, !world.isClosing, !isStoreAway, storeChance.below(400) == 0 {
            let outage = storeChance.within(.milliseconds(100)...(.seconds(3)))
            world.troubled(until: world.now + outage + Time(Limits.storeRetry * 4))
            world.coverage.reach(.storeFault)
            storeOutage = (now.nanoseconds + outage, storeChance.below(2) == 0)
        }
        guard isStoreAway else { return (storeChance.within(20_000...(.milliseconds(4))), true) }
        return storeOutage.fails ? (1_000, false) : (storeOutage.until - now.nanoseconds, true)
    }

    /// Makes a database request that bypasses the write queue. It takes effect at the moment of its answer.
    func askDatabase(
        within limit: Duration = Limits.storeAnswer, _ then: @escaping (HostedHub) -> Void,
        orElse failed: @escaping (HostedHub) -> Void
    ) {
        let (time, succeeds) = storeTime(within: limit)
        later(.resumes(succeeds ? then : failed), after: time)
    }

    /// Handles the hub's news about saving. A node that alone cannot save *steps aside*, so that others take its
    /// processes. Doing so while no node can save is a violation.
    func perform(_ note: SavingNote) {
        switch note {
        case .storeAway(let isAway): tell(.storeAway(isAway))
        case .steppedAside(let hasStepped):
            hasSteppedAside = hasStepped
            guard hasStepped else { return }
            world.coverage.reach(.systemState(.steppedAside))
            // The members' last reports may be from before the outage.
            let recent = world.now - Time(Limits.savingReport)
            if world.outages.contains(where: {
                $0.seat == nil && $0.times.contains(recent) && $0.times.contains(world.now)
            }) {
                complain(.placement, "it steps aside, and no node can save")
            }
        }
    }

    /// Performs the `FitnessWatch`'s polls of the store. All simulated nodes share one store that never loses writes,
    /// so any alarm about it, or about the clocks, is a violation.
    func perform(_ note: FitnessNote) {
        switch note {
        case .poll(let poll):
            askDatabase(within: Limits.storeProbe) { hub in
                if let sentinel = poll.write { _ = hub.store.write(StoreWrite(sentinel)) }
                var result = StorePoll.Result()
                result.found = Set(poll.read.filter { $0.isIn(hub.store.sentinels[$0.name]) })
                result.hasSaved = hub.storePlan.queue.isWriting
                hub.post(.fitness(.polled(result)))
            } orElse: {
                $0.post(.fitness(.polled(StorePoll.Result())))
            }
        case .trusted, .otherSetting: break
        case .misconfiguration, .clocksDisputed, .otherStore, .storeRenewed:
            complain(.placement, "a false alarm: \(note)")
        }
    }

    /// Begins the next batch of writes in a *lane*, a slot for one batch in flight, and draws its duration and outcome.
    func takeBatch(in lane: StoreLane) {
        defer { beginWriting() }
        let limit = storePlan.queue.probe(in: lane) == nil ? Limits.storeAnswer : Limits.storeProbe
        guard let batch = storePlan.take(in: lane, at: wall) else { return }
        var (time, succeeds) = storeTime(within: limit)
        // A busy database keeps some statements waiting for a lock.
        if world.isInLoadSpike, storeChance.below(20) == 0 { time += storeChance.within(0...(.milliseconds(600))) }
        if copying.store == .shared, case let late = Time(storePlan.lateAfter), late < time {
            let isLate = Errand.resumes { hub in
                hub.storePlan.isLate(lane)
                hub.beginWriting()
            }
            later(isLate, after: late)
        }
        let isKept = succeeds || storeChance.below(4) == 0
        later(.writes(batch, lane, isKept: isKept, isAcknowledged: succeeds), after: time)
    }

    /// Applies a batch to the store, answers its writers and begins the next batch.
    ///
    /// `isKept` says whether the store applies the batch, and `isAcknowledged` whether the node hears of success. A
    /// batch that is applied without acknowledgement may be applied only in part.
    func write(_ batch: [StoreWrite], in lane: StoreLane, _ isKept: Bool, _ isAcknowledged: Bool) {
        var answers: [StoreKey: StoreAnswer] = [:]
        let mayTear = !isAcknowledged && world.plan.conditions.hubs.hasSystemState
        if world.isScripted { world.storeWrites.append((world.now, seat)) }
        for write in batch where isKept {
            if mayTear, storeChance.below(2) == 0 {
                // PostgreSQL loses only the end of a write.
                if copying.storeWritesInOrder { break } else { continue }
            }
            let isFenced = copying.storeWritesInOrder && store.fenceRefuses(write, in: lane)
            answers[write.key] = isFenced || world.authority.refuses(write) ? .refused : store.write(write)
            if case .chunk = write.key { world.coverage.reach(.systemState(.chunk)) }
        }
        if world.plan.conditions.hubs.hasSystemState { checkStored(after: batch) }
        if isAcknowledged, copying.storeReadsInWrites { readAlong(batch, in: lane, into: &answers) }
        if isAcknowledged, hasUpkeep { confirmHistories(in: batch, answers) }
        if isAcknowledged, list != nil { tellLists(of: batch) }
        let outcome =
            isAcknowledged
            ? storePlan.written(in: lane, took: .zero) { answers[$0] ?? .done }
            : storePlan.failed("away", in: lane, hurries: isLeaving)
        for answer in outcome.answers { tell(answer) }
        if let pause = outcome.pause { return later(.takesBatch(lane), after: Time(pause)) }
        for var sweep in storePlan.takeSweeps() {
            var goesOn = true
            while goesOn {
                let step = sweep.read(store.chunks(after: sweep.last, limit: sweep.limit))
                for tombstone in step.tombstones { add(tombstone) }
                goesOn = step.goesOn
            }
        }
        takeBatch(in: lane)
    }

    /// Adds reads to the answers of a batch, as PostgreSQL does in the same statement. The write of a fence returns the
    /// process's state, and the write of a state returns its fence.
    private func readAlong(_ batch: [StoreWrite], in lane: StoreLane, into answers: inout [StoreKey: StoreAnswer]) {
        for write in batch where !write.isSentinelCheck { if case .refused? = answers[write.key] { return } }
        for write in batch {
            // The server leaves out a row that is being written.
            guard let key = write.nextRead(in: lane), let record = store.record(key), storeChance.below(10) > 0 else {
                continue
            }
            // This node may have a later state than the store.
            if case .state = key, storePlan.unwritten(key) != nil { continue }
            guard let answer = StoredForm.answer(toReadOf: key, record, at: now.wallMilliseconds) else { continue }
            answers[write.key] = answer
            world.coverage.reach(.systemState(.readInWrite))
        }
    }

    private func checkStored(after batch: [StoreWrite]) {
        // The name of a chunk does not always tell its child.
        let hasChunks = batch.contains { if case .chunk = $0.key { true } else { false } }
        let written = batch.compactMap { write -> ChildID? in
            if case .state(let child) = write.key { child } else { nil }
        }
        checkStored(hasChunks ? store.states.keys.sorted() : written)
    }

    /// Checks that a crash now would be safe: every stored state has its journal's chunks, and in a shared store every
    /// state with a due time has a timer index entry to wake it.
    func checkStored(_ children: [ChildID]) {
        let store = store
        for child in children {
            guard let record = store.states[child] else { continue }
            world.transactions.checkStored(child, on: self)
            if StoredForm.mayHaveChunks(record.value), store.state(of: child, at: 0) == nil {
                return complain(.lost, "the stored journal of \(child) lacks a piece")
            }
            if copying.store == .shared, let due = store.due(of: child),
                !store.hasTimerEntry(for: child, by: TimerIndexEntry.time(of: max(due, wall)))
            {
                return complain(.lost, "\(child) is stored without the hint that wakes it")
            }
        }
    }

    /// Answers a read. `unwritten` holds this node's writes of the same states that were queued when the read began.
    func readStore(_ request: StoreRequest, for ticket: StoreTicket, _ unwritten: [StoreWrite]) {
        do {
            if case .loadStates(let children, let known, _) = request {
                for child in children {
                    guard let head = store.head(of: child, at: 0), !head.runs.isEmpty else { continue }
                    storePlan.saw(head, of: child)
                    if known[child] == nil { storePlan.checked(head, of: child, isWhole: true) }
                }
            }
            let answer = try store.perform(request, unwritten, at: now.wallMilliseconds)
            if ticket != .none { tell(.storeAnswered(ticket, answer)) }
        } catch {
            complain(.wire, "a stored record cannot be decoded: \(error)")
        }
    }
}
