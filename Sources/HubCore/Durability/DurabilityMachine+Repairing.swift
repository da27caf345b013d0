// SPDX-License-Identifier: Apache-2.0

/// Keeps each stored state in two nodes' directories while members come and go.
///
/// A running child copies its own state, but a sleeping one cannot. A pass reads the directory page by page, offers the
/// versions to the members that should hold them, and sends the states that they lack.
struct Repair: Sendable {
    struct Pass: Sendable {
        /// Set for an *evacuation*: the pass of a draining node, which puts all copies on other members.
        var ticket: Ticket?
        var end = Instant.distantFuture
        /// Whether the pass fails if there is no other member to copy to.
        var needsPeers = false
        /// The ids of the directories that were missing or leaving when the pass began.
        var gaps: [UInt64] = []
        /// Members that failed. Their states go to the next member in the hashing order.
        var excluded: Set<NodeName> = []
        /// The last child that was read; the next page begins after it.
        var last: ChildID?
        var page: [StoredState] = []
        /// The states of the page that are still to be offered, by member.
        var portions: [(peer: NodeName, states: [StoredState])] = []
        /// The states that the current member has asked for, and that are still to be sent.
        var batches: [[StoredState]] = []
        var step = Step.reading
        var request: UInt64 = 0
        var due = Instant.distantFuture
        var sent = 0
    }

    enum Step: Sendable {
        /// A page is being read. (An arrow lists the possible next steps.) → offering, or the end
        case reading
        /// The member has not said which states it lacks. → sending, offering, reading
        case offering(NodeName, [StoredState])
        /// The member has not acknowledged a batch yet. → sending, offering, reading
        case sending(NodeName)
    }

    var pass: Pass?
    var nextAt: Instant?
    /// No pass has copied to another member since this node started or was alone.
    var hasOnlyCopies = true
    /// Whether an evacuation has copied all of this node's states to other members.
    var isEvacuated = false
}

extension DurabilityMachine {
    private static func staying(in view: MemberView?) -> [Member] {
        view?.members.filter { $0.service != .draining } ?? []
    }

    /// Handles a new view. If the members that stay have changed, an ordinary pass is cancelled and scheduled anew.
    mutating func scheduleRepair(after old: MemberView?) {
        let staying = Self.staying(in: view)
        guard settings.store == .local, staying.map(\.incarnation) != Self.staying(in: old).map(\.incarnation) else {
            return
        }
        if repair.pass?.ticket == nil { repair.pass = nil }
        repair.nextAt = nil
        // A restarting node gets time to return, unless the states are waiting for their second copy.
        let pause = roster.share == .sole && staying.count > 1 ? Limits.copyRetry : settings.formerMembersTime
        if staying.contains(where: { $0.name == node }) { repairLater(by: pause) }
        switch repair.pass?.step {
        case .offering(let peer, _), .sending(let peer):
            if !staying.contains(where: { $0.name == peer }) { exclude(peer) }
        case .reading, nil: break
        }
    }

    mutating func repairLater(by time: Duration) {
        repair.nextAt = now.advanced(by: time)
        due.add(.repair, at: now.advanced(by: time))
    }

    /// Whether a state lacks a copy because a member's directory was slow or has failed. `stream` has the
    /// snapshots of one local instance.
    private func lacksStoredCopy(_ stream: SnapshotStream) -> Bool {
        settings.store == .local && !(stream.replicas.failed.isEmpty && stream.replicas.unstored.isEmpty)
            && stream.lineage.map { $0.id.copies < wantedCopies(of: stream.child) } == true
    }

    /// Whether a member whose directory has failed may still answer. An idle process waits a little for it before it
    /// sleeps, because a repair takes much longer.
    func awaitsFailedReplica(_ stream: SnapshotStream) -> Bool {
        guard lacksStoredCopy(stream), let began = stream.fence.number.flatMap({ fences.open[$0]?.began }) else {
            return false
        }
        return began.duration(to: now) < Limits.copySearch
    }

    /// Schedules a repair if a process falls asleep with too few copies, because no instance will make the missing one.
    mutating func scheduleRepair(afterEndOf stream: SnapshotStream) {
        if stream.child.idle != nil, lacksStoredCopy(stream) { ensureRepair() }
    }

    /// Schedules a pass, unless one is scheduled or this node drains.
    mutating func ensureRepair() {
        guard settings.store == .local, repair.nextAt == nil, view?[node]?.service != .draining else { return }
        repairLater(by: settings.formerMembersTime)
    }

    /// Writes a state again that a read has found damaged. A journal would otherwise be appended to the damaged part.
    mutating func rewrite(_ child: ChildID) {
        var copy = replica(of: child)?.copy
        // Prefer the running instance's last snapshot, if the directory has acknowledged it before.
        if let stream = current[child].flatMap({ streams[$0] }), let latest = stream.latest,
            latest.epoch == stream.epoch,
            stream.source.hasAcknowledged(latest.number, on: node)
        {
            copy = latest
        }
        // A write that waits replaces the state anyway, and must keep its ticket.
        guard let copy, copy.hasState, !unwritten.keys.contains(where: { $0.child == child }) else { return }
        if copy.state.isImplied { return }
        effects.append(.store(.none, .saveState(child, copy)))
    }

    /// Handles the repair timer: a step of the current pass has timed out, or the next pass begins.
    mutating func handleRepairTimer() {
        if let pass = repair.pass {
            guard pass.due <= now else { return }
            switch pass.step {
            case .offering(let peer, _) where now < pass.end, .sending(let peer) where now < pass.end: exclude(peer)
            default: endPass(because: "the deadline passed")
            }
        } else if let next = repair.nextAt, next <= now {
            repair.nextAt = nil
            begin(Repair.Pass(gaps: roster.replicaStores.map(\.id).filter { roster.gaps[$0] != nil }))
        }
    }

    /// Gets this node's states to the members that stay, and then answers `ticket`.
    mutating func evacuate(_ ticket: Ticket, by end: Instant, needsPeers: Bool) {
        if settings.store == .none, !needsPeers { return leave(ticket, by: end) }
        guard settings.store == .local else { return effects.append(.finished(ticket, nil)) }
        if repair.pass?.ticket != nil { endPass(because: "another drain began") }
        begin(Repair.Pass(ticket: ticket, end: end, needsPeers: needsPeers))
    }

    private mutating func begin(_ pass: Repair.Pass) {
        repair.pass = pass
        // The state of a child that does not sleep is copied by its instance. A node that leaves cannot rely on that,
        // because the instance's host may fail first. Nor can one that was alone, whose children may not run yet.
        guard hasSleepers || pass.ticket != nil || roster.share == .sole, homes(besides: []).hasPeers || pass.needsPeers
        else {
            return endPass()
        }
        readPage()
    }

    private func homes(besides excluded: Set<NodeName>) -> StoreHomes {
        StoreHomes(
            view?.members ?? [], on: node, without: repair.pass?.ticket == nil ? excluded : excluded.union([node]))
    }

    /// Enters a step with a timeout, and returns the number for its request.
    private mutating func wait(_ step: Repair.Step, for time: Duration) -> UInt64 {
        let request = nextNumber()
        let until = min(now.advanced(by: time), repair.pass?.end ?? now)
        repair.pass?.step = step
        repair.pass?.request = request
        repair.pass?.due = until
        due.add(.repair, at: until)
        return request
    }

    private mutating func readPage() {
        let request = wait(.reading, for: Limits.storeAnswer)
        effects.append(.store(.page(request), .listStates(after: repair.pass?.last)))
    }

    mutating func handleRepairPage(_ request: UInt64, _ answer: StoreAnswer) {
        guard repair.pass?.request == request else { return }
        if case .failed(let why) = answer { return endPass(because: why) }
        guard case .page(let page) = answer, let last = page.last else { return endPass() }
        let states = page.filter(isWorthCopying)
        repair.pass?.last = last.child
        repair.pass?.page = states
        apportion()
    }

    /// Skips old tombstones, which stores would otherwise exchange forever.
    private func isWorthCopying(_ state: StoredState) -> Bool {
        // A version begins with its epoch, in 16 bytes. A stamp's time has the milliseconds above its low 16 bits.
        guard state.value.isEmpty, let stop = Epoch(bytes: state.version.prefix(16)) else { return true }
        let wall = now.wallMilliseconds
        return .milliseconds(wall - min(wall, stop.stamp.time >> 16)) < Limits.stopCopied
    }

    /// Divides the current page among the members that should hold its states, and begins to offer them.
    private mutating func apportion() {
        guard let pass = repair.pass else { return }
        guard homes(besides: []).hasPeers else {
            return endPass(because: pass.needsPeers ? "no other member stores states" : nil)
        }
        let homes = homes(besides: pass.excluded)
        guard homes.hasPeers else { return endPass(because: "no member stored them") }
        repair.pass?.portions = homes.portions(of: pass.page.map(\.child), copies: 2).sorted { $0.key < $1.key }.map {
            ($0.key, $0.value.map { pass.page[$0] })
        }
        offerNext()
    }

    private mutating func exclude(_ peer: NodeName) {
        repair.pass?.excluded.insert(peer)
        apportion()
    }

    private mutating func offerNext() {
        guard let (peer, states) = repair.pass?.portions.popLast() else { return readPage() }
        let request = wait(.offering(peer, states), for: Limits.copyResend)
        send(
            .store(.offer(request: request, states.map { StoredState(child: $0.child, version: $0.version) })), to: peer
        )
    }

    private mutating func sendNext(to peer: NodeName) {
        guard let batch = repair.pass?.batches.popLast() else { return offerNext() }
        let bytes = batch.reduce(0) { $0 + $1.value.count }
        let request = wait(.sending(peer), for: Limits.copyResend + .seconds(bytes / Limits.stateBytesPerSecond))
        repair.pass?.sent += batch.count
        effects.append(.sendStates(batch, request: request, to: peer))
    }

    /// Handles a member's reply to an offer, or to a batch of states.
    private mutating func heard(missing: [ChildID], _ request: UInt64, from peer: NodeName) {
        guard let pass = repair.pass, pass.request == request else { return }
        switch pass.step {
        case .offering(peer, let states):
            let wanted = Set(missing)
            repair.pass?.batches = states.filter { wanted.contains($0.child) }.batches(bytes: Limits.storeBatchBytes)
            sendNext(to: peer)
        case .sending(peer): if missing.isEmpty { sendNext(to: peer) } else { exclude(peer) }
        default: break
        }
    }

    private mutating func endPass(because fault: String? = nil) {
        let hasPeers = homes(besides: []).hasPeers
        guard let pass = repair.pass.take() else { return }
        if let next = repair.nextAt, next <= now { due.add(.repair, at: now) }
        if fault == nil, hasPeers, hasSleepers { effects.append(.tell(.repaired(copied: pass.sent))) }
        if let ticket = pass.ticket {
            repair.isEvacuated = fault == nil && hasPeers
            if repair.isEvacuated {
                if roster.share == .sole { setShare(.complete) } else { saveRoster() }
            }
            closeGaps()
            let child = pass.page.first?.child ?? pass.last ?? ""
            return effects.append(.finished(ticket, fault.map { Unfinished(child: child, why: $0) }))
        }
        if let fault {
            effects.append(.tell(.repairFailed(fault)))
            return repairLater(by: max(settings.formerMembersTime, Limits.repairRetry))
        }
        if hasPeers { repair.hasOnlyCopies = false }
        if hasPeers, roster.share == .sole { setShare(.complete) }
        for id in pass.gaps { roster.gaps[id]?.isRepaired = true }
    }
}

// MARK: - Receiving

extension DurabilityMachine {
    mutating func receive(_ message: StoreMessage, from peer: NodeName) {
        guard settings.store != .none else { return }
        if !hasSleepers { effects.append(.store(.none, .noteSleepers)) }
        hasSleepers = true
        guard settings.store == .local else { return }
        switch message {
        case .hasSleepers, .inquiry: break
        case .offer(let request, let states):
            effects.append(.store(.offered(states, by: peer, request: request), .loadVersions(states.map(\.child))))
        case .states(let request, let bytes): effects.append(.store(.sent(by: peer, request: request), .compare(bytes)))
        case .missing(let request, let children): heard(missing: children, request, from: peer)
        }
    }

    /// Continues with a peer's offer or batch, once this node's store has answered.
    mutating func handleRepairAnswer(_ ticket: StoreTicket, _ answer: StoreAnswer) {
        // A leaving node must not acknowledge: its own last pass may already be past these states.
        guard repair.pass?.ticket == nil, view?[node]?.service != .draining else { return }
        switch (ticket, answer) {
        case (.offered(let states, let peer, let request), .versions(let versions)):
            // Ask for every state except one that is no newer than the stored state of the same instance (the first 16
            // bytes of a version). An older state of another instance may have updates that the stored one lacks.
            let missing = states.filter { state in
                guard let own = versions[state.child] else { return true }
                return own.prefix(16) != state.version.prefix(16) || own.lexicographicallyPrecedes(state.version)
            }
            send(.store(.missing(request: request, missing.map(\.child))), to: peer)
        case (.sent(let peer, let request), .compared(let states)):
            var adopted = [StoredState]()
            var forks = [ChildID]()
            for (record, offered, stored) in states {
                if let stored, stored.dominates(offered) { continue }
                if stored.map({ offered.dominates($0) && offered.isNewer(than: $0) }) ?? true {
                    adopted.append(record)
                } else {
                    forks.append(record.child)
                }
            }
            // Waking a child resolves the conflict between its states. Until then the sender must keep its state.
            for child in forks { effects.append(.wake(child)) }
            effects.append(.store(.adopted(by: peer, request: request, forks: forks), .adopt(adopted)))
        case (.adopted(let peer, let request, let forks), .done):
            send(.store(.missing(request: request, forks)), to: peer)
        default: break
        }
    }
}
