// SPDX-License-Identifier: Apache-2.0

/// Decides which state a process starts from, where its states are saved, and when a synchronous reply is safe. Each
/// node has one per hub, beside the ``HubMachine`` that decides where processes run.
///
/// The rule is *fence, read, then serve*. Read the extensions in this order:
///
/// 1. A wake. Before anything is saved under a new epoch, a ``Fence`` shuts out lower epochs and reads the existing
///    states (`+Fencing`, `+Answering`). ``StateChoice`` picks the state that goes on (`+FenceDecision`).
/// 2. A save. A ``SnapshotStream`` takes the instance's snapshots to the store and the replicas. A synchronous reply
///    waits until they have its turn, and never leaves if a later instance exists (`+Streams`, `+Sending`, `+Replies`).
/// 3. An end. The last state is saved, moved or erased (`+Ending`, `+Moving`, `+Registry`).
///
/// For a shared store without replicas, such as entities on PostgreSQL, also read `+StoreFences`, `+Rechecking` and
/// `+StoreHealth`. The code for replicas, a directory on each node, and states that fork begins at `+FenceQuorum`.
///
/// A *synchronous* kind replies only after its change is saved. A *copy* is a replica of a state, and a *directory* is
/// a node's own store on disk.
package struct DurabilityMachine: Machine {
    let node: NodeName
    package let settings: DurabilitySettings
    /// Looks a child up in the routing table that the hub's machine publishes.
    let registration: @Sendable (ChildID) -> ChildRegistration?
    var random: SeededGenerator
    var now = Instant.zero
    var effects: [DurabilityEffect] = []
    var due = DueQueue<Timer>()
    /// Whether a `continueWork` effect is pending.
    var isContinued = false
    var lastNumber: UInt64

    // The core: the members, and the instances on this node.
    var view: MemberView?
    /// Whether any child of the hub has had an idle time, so that an unknown id may be asleep in a store.
    var hasSleepers = false
    var fences = Fences()
    var streams = Slab<SnapshotStream>()
    /// The newest stream of each child.
    var current: [ChildID: SnapshotStreamID] = [:]
    /// Streams whose destinations, the store and the replicas, must be chosen again.
    var streamsToReassign: [SnapshotStreamID] = []
    /// Whether no member kept copies at the last change of members. Serving streams then need no new check.
    var dependsOnlyOnStore = false
    /// Streams whose instances have ended, and whose last states wait for the store.
    var lingering: Set<SnapshotStreamID> = []
    /// Requests that are answered once no stream lingers.
    var flushes: [Ticket] = []
    /// The streams that have been unable to commit, and since when.
    var stalled: [SnapshotStreamID: Instant] = [:]

    // For a shared store.
    var storeHealth = StoreHealth()

    // For replicas and directories: which nodes have states.
    package internal(set) var placement: CopyPlacement
    var roster: ReplicaStoreRoster
    var members = Members()
    /// Set if copies are counted against the cluster's size; see `DurabilityMachine+Majority.swift`.
    var clusterSize: Int?
    /// How many streams have found too few nodes for their copies since the members changed.
    var underReplicatedCount = 0

    // For replicas and directories: this node as a *replica store*, which keeps copies for other hosts.
    var promises = Promises()
    var writeCounts: WriteCounts
    /// The batches of fence questions that wait for the directory.
    var readings: [UInt64: Reading] = [:]
    var replicaCache = ReplicaCache()
    /// The states that wait for the directory, and since when.
    var unwritten: [HeldState: Instant] = [:]
    var isDiskWatched = false
    var isReplicaCacheWatched = false
    var repair = Repair()
    var leaving: Leaving?
    var asides = Asides()
    /// For the children whose last instance has failed here, until they run again.
    var fallbacks: [ChildID: Fallback] = [:]
    var standbys = Standbys()

    enum Timer: Equatable, Sendable {
        case stream(SnapshotStreamID)
        case sealing(SnapshotStreamID, Ticket)
        /// Checks whether the stream has committed the turns that it had when the timer was set.
        case commit(SnapshotStreamID, turns: UInt64, since: Instant)
        case fence(UInt64)
        case reading(UInt64)
        case slowDisk
        case storeHealth
        case writeCounts
        case promise(ChildID)
        case membersSettled
        case gaps
        case replicaCache
        case restore(UInt64)
        case chosen(ChildID)
        case repair
        case leaving
        case standby(ChildID)
        case promotion(InstanceID)
    }

    package init(
        node: NodeName, seed: UInt64, settings: DurabilitySettings,
        registration: @escaping @Sendable (ChildID) -> ChildRegistration?
    ) {
        self.node = node
        self.settings = settings
        self.registration = registration
        random = SeededGenerator(seed: seed)
        // Random, so that an answer to an earlier boot of this hub matches nothing.
        lastNumber = random.next() >> 20
        writeCounts = WriteCounts(bootID: lastNumber)
        roster = ReplicaStoreRoster(own: ReplicaStore(node, id: random.next()))
        placement = CopyPlacement(
            node: node, kinds: Set(settings.kinds.keys), settings.redundancy, settings.distribution,
            margin: settings.margin)
    }

    package static var timePassed: DurabilityEvent { .timePassed }
    package var nextTick: Instant? { due.next }

    package mutating func handle(_ event: DurabilityEvent, at now: Instant, into effects: inout [DurabilityEffect]) {
        self.now = now
        swap(&effects, &self.effects)
        take(event)
        swap(&effects, &self.effects)
    }

    private mutating func take(_ event: DurabilityEvent) {
        switch event {
        case .recalled(let stored): recall(stored)
        case .viewChanged(let view): see(view)
        case .quorumChanged(let hasQuorum):
            placement.hasQuorum = hasQuorum
            membersChanged()
        case .sizeChanged(let size):
            if settings.sendsCopies, settings.store != .shared { clusterSize = size }
            membersChanged()
        case .storeAway(let isAway): become(storeAway: isAway)
        case .storeWentBack: storeWentBack()
        case .linkUp(let peer): linked(peer)
        case .received(let message, let peer): receive(message, from: peer)
        case .stopped(let children, let isAwaited): for child in children { erase(child, isAwaited: isAwaited) }
        case .published(let rows): published(rows)
        case .sleeperSeen: hasSleepers = true
        case .dueStatesSeen(let states): for stored in states { checkSuccessor(dueIn: stored) }
        case .storeAnswered(let ticket, let answer): storeAnswered(ticket, answer)
        case .timePassed: timePassed()
        case .workContinued: continueWork()
        case .recoveryAsked(let ticket, let activating): recover(activating, for: ticket)
        case .merged(let number, let state): merged(number, state)
        case .began(let instance): began(instance)
        case .renewed(let id, let epoch): change(id) { $0.renew(&$1, under: epoch) }
        case .changed(let id, let turns): change(id) { $1.source.turnEnded(turns) }
        case .took(let id, let state, let turns, let isLast):
            change(id) { machine, stream in
                if !stream.isStopping, !stream.isEnded { stream.phase = isLast ? .ending : .running }
                machine.took(state, changed: turns, isLast: isLast, &stream)
            }
        case .notTaken(let id, let fault, let turns, let mayRevert):
            change(id) { $0.notTaken(fault, changed: turns, mayRevert: mayRevert, &$1) }
        case .hasNoBody(let id): streams[id]?.policy.changesWithoutCalls = false
        case .intervalSkipped(let id): change(id) { $1.source.skipInterval() }
        case .changedOutsideTurn(let id): change(id) { $1.source.renewed() }
        case .replyWaits(let id, let ticket, let turns): deferReply(ticket, of: id, changed: turns)
        case .stopping(let id):
            change(id) { _, stream in
                stream.phase = stream.isEnded ? .ended(wasStopping: true) : .stopping
                stream.policy.isSynchronous = true
            }
        case .failing(let id, let turns): keepFallback(of: id, changed: turns)
        case .suspended(let id): change(id) { $0.failReplies(&$1, .partitioned) }
        case .lostConflict(let id): change(id) { if $1.policy.hasState { $0.outdate(&$1) } }
        case .sealed(let id, let ticket, let state): sealed(id, ticket, state)
        case .ended(let id, let ending): ended(id, ending)
        case .rowAsked(let id, let ticket, let state, let end): askForRow(state, of: id, ticket, until: end)
        case .rowEnded(let id, let outcome): change(id) { $0.endRow(as: outcome, &$1) }
        case .described(let descriptions): described(descriptions)
        case .standby(let instance, let report): standby(instance, report)
        case .promotionAsked(let ticket, let child, let isWanted): promote(child, isWanted: isWanted, for: ticket)
        case .lookupAsked(let ticket, let child, let orTombstone):
            lookUp(child, orTombstone ? .stateOrTombstone : .state, for: ticket)
        case .eventsAsked(let ticket, let child): lookUp(child, .events, for: ticket)
        case .evacuationAsked(let ticket, let end, let needsPeers): evacuate(ticket, by: end, needsPeers: needsPeers)
        case .flushAsked(let ticket, let awaitsEnded):
            if awaitsEnded, !lingering.isEmpty {
                flushes.append(ticket)
            } else {
                effects.append(.finished(ticket, nil))
            }
        case .missingGivenUp: giveUpMissing()
        case .asideAsked(let ticket, let id): readAside(id, for: ticket)
        case .replacementAsked(let ticket, let copy): setAside(replaced: copy, for: ticket)
        case .discardAsked(let ticket, let id): discard(id, for: ticket)
        case .restoreAsked(let ticket, let copy, let end): restore(copy, for: ticket, by: end)
        }
    }

    private mutating func recall(_ stored: StoredDurability) {
        hasSleepers = hasSleepers || stored.hasSleepers
        storeHealth.heedsFences = stored.heedsFences
        for entry in stored.asides { asides.entries[entry.id] = entry }
        asides.discarded += stored.discarded
        recallRoster(stored)
    }

    /// Schedules a new check of the streams and fences that depend on the members. `continueWork` does it in batches.
    mutating func membersChanged() {
        let isAlone = settings.store == .shared && !settings.sendsCopies && placement.replicaStores.isEmpty
        let wasAlone = exchange(&dependsOnlyOnStore, with: isAlone)
        if streams.isEmpty, fences.open.isEmpty { return }
        if isAlone, wasAlone {
            let waiting = streams.selectKeys {
                $0.status != .serving || $0.replicas.areTooFew || !$0.fence.reach.missed.isEmpty
            }
            streamsToReassign = Set(streamsToReassign + waiting).sorted(by: >)
        } else {
            streamsToReassign = streams.keys.sorted(by: >)
        }
        underReplicatedCount = 0
        fences.awaitingCheck = fences.open.keys.sorted(by: >)
        workLater()
    }

    private mutating func storeAnswered(_ ticket: StoreTicket, _ answer: StoreAnswer) {
        noteHealth(answer)
        switch (ticket, answer) {
        case (.ownState, .done), (.heldState, .done), (.floor, .done), (.adopted, .done): countWrite()
        default: break
        }
        switch ticket {
        case .none: break
        case .writeCount(let replicaStore, let count):
            if case .done = answer { announceWriteCount(count, of: replicaStore) }
        case .ownState(let id, let epoch, let number), .checkedState(let id, let epoch, let number):
            change(id) { if $1.epoch == epoch { $0.stored(number, answer, &$1) } }
        case .recheck(let id, let epoch): change(id) { $0.rechecked(under: epoch, answer, &$1) }
        case .heldState(let held): written(held, answer)
        case .floor(let epoch): handleFloorWrite(epoch, answer)
        case .reading(let number): finishReading(number, answer)
        case .fence(let number): handleSharedStoreAnswer(number, answer)
        case .page(let number): handleRepairPage(number, answer)
        case .offered, .sent, .adopted: handleRepairAnswer(ticket, answer)
        case .setAside(let number, let id): handleAsideWrite(id, of: number, answer)
        case .asideFor(let peer): if case .aside(let copy?) = answer { send(.aside(copy), to: peer) }
        case .user(let ticket): answerUser(ticket, answer)
        }
    }

    private mutating func timePassed() {
        for _ in 0..<Limits.batchWork {
            switch due.popDue(at: now) {
            case nil: return
            case .stream(let id):
                change(id) { [now] in if let wake = $1.timers.wake, wake <= now { $1.timers.wake = nil } }
            case .sealing(let id, let ticket):
                change(id) { if $1.move.sealing?.ticket == ticket { $0.endSealing(&$1) } }
            case .commit(let id, let turns, let since): change(id) { $0.checkCommit(of: turns, since: since, &$1) }
            case .fence(let number): handleFenceTimer(number)
            case .reading(let number): failSlowReading(number)
            case .slowDisk: answerForSlowDisk()
            case .storeHealth: checkStore()
            case .promise(let child): if registration(child) == nil, current[child] == nil { promises.forget(child) }
            case .membersSettled: membersSettled()
            case .writeCounts: saveWriteCounts()
            case .gaps: closeGaps()
            case .replicaCache: askHosts()
            case .restore(let request): askToRestore(request)
            case .chosen(let child):
                if asides.chosen[child].map({ $0.until <= now }) ?? false { asides.chosen[child] = nil }
            case .repair: handleRepairTimer()
            case .leaving: handleLeavingTimer()
            case .standby(let child): handleStandbyTimer(child)
            case .promotion(let instance): abortLatePromotion(instance)
            }
        }
    }

    private mutating func continueWork() {
        chooseNextReplicas()
        checkNextFences()
        isContinued = false
        sendQuestions()
        askForDescriptions()
        if !streamsToReassign.isEmpty || !fences.awaitingCheck.isEmpty { workLater() }
    }

    /// Schedules `continueWork`, unless it is pending.
    mutating func workLater() {
        if !isContinued { effects.append(.continueWork) }
        isContinued = true
    }

    mutating func nextNumber() -> UInt64 {
        lastNumber += 1
        return lastNumber
    }

    mutating func send(_ message: CopyMessage, to peer: NodeName) {
        if peer != node { effects.append(.send(message, to: peer)) }
    }

    mutating func sendAll<Item>(_ items: [Item], to peer: NodeName, _ message: ([Item]) -> CopyMessage) {
        for first in stride(from: 0, to: items.count, by: Limits.copiesPerMessage) {
            send(message(Array(items[first..<min(first + Limits.copiesPerMessage, items.count)])), to: peer)
        }
    }
}

// MARK: - Queries

extension DurabilityMachine {
    /// The copy of a child that runs elsewhere, for its standby.
    package func replica(of child: ChildID) -> ReplicaCache.Kept? {
        current[child] == nil ? replicaCache[child].flatMap { $0.host == node ? nil : $0 } : nil
    }

    /// The turns of a synchronous instance that may have been acknowledged to callers.
    package func acknowledgedTurns(of id: SnapshotStreamID) -> UInt64? {
        streams[id].flatMap { $0.policy.isSynchronous ? $0.acknowledged : nil }
    }

    /// Whether an earlier process of the instance's id may have been stopped; `nil` until its first fence is decided.
    package func followsStop(_ id: SnapshotStreamID) -> Bool? {
        guard let earlier = streams[id]?.lineage?.earlier else {
            return streams[id]?.status.isOutdated == true ? true : nil
        }
        return earlier.count >= Limits.earlierLineages || earlier.contains { $0.lineage == .stop }
    }

    /// Whether the instance may sleep, because its copies have every change.
    package func isSaved(_ id: SnapshotStreamID, changed: UInt64) -> Bool {
        guard let stream = streams[id], stream.policy.hasState else { return true }
        return isCopied(max(changed, stream.turns), stream) && !awaitsFailedReplica(stream)
    }

    var missingReplicaStores: [NodeName] { lostReplicaStores.map(\.name) }

    package var statesSetAside: [AsideEntry] { asides.entries.values.sorted { ($0.child, $0.id) < ($1.child, $1.id) } }
}
