// SPDX-License-Identifier: Apache-2.0

// This node as a replica store: it keeps copies of the states of children that run on other nodes. The copies are in
// memory, and in the node's directory if it has one.
//
// A new instance's fence reads these copies, and this node promises to accept only snapshots with that instance's
// epoch. `DurabilityMachine+PossibleForks.swift` has the copies with updates that the running instance may lack.
//
// `promises[child]` is the epoch that this node has promised, and `registration(child)` the child's entry in the
// routing table. A state `isImplied` if finding none means the same, so it is not written.
extension DurabilityMachine {
    /// Keeps a snapshot from a child's host, and acknowledges or refuses it.
    mutating func keep(_ copy: FoundCopy, of child: ChildID, from host: NodeName) {
        // The snapshot holds only the latest changes, so join it to the state that it continues.
        if copy.state.continues != nil {
            let own = current[child].flatMap { streams[$0]?.latest?.state }
            var whole = copy
            guard let state = copy.state.joined(to: replicaCache[child]?.copy.state) ?? copy.state.joined(to: own)
            else {
                return send(.lacks([child]), to: host)
            }
            whole.state = state
            return keep(whole, of: child, from: host)
        }
        let registered = registration(child)
        // A snapshot may replace this node's copy only if the fence of its epoch has been shown that copy.
        if copy.state.lineage != nil, promises[child] != copy.epoch {
            return send(.refused(child, copy.epoch, promised: promises[child]), to: host)
        }
        guard replicaCache.receive(copy, of: child, from: host, route: registered?.route, at: now) else {
            let later = max(replicaCache[child]?.epoch ?? .none, registered?.route?.epoch ?? .none)
            if copy.state.lineage != nil, later > copy.epoch {
                send(.refused(child, copy.epoch, promised: later), to: host)
            }
            return
        }
        let held = HeldState(child: child, host: host, epoch: copy.epoch, number: copy.number)
        let isStored = settings.store == .local && copy.hasState && !copy.state.isImplied
        // A synchronous kind is acknowledged only after the write. So is a child whose kind is not known here yet.
        let waits = isStored && (registered.flatMap { settings.kinds[$0.kind]?.isSynchronous } ?? true)
        if waits {
            if let since = unwritten.updateValue(now, forKey: held) { unwritten[held] = since }
            watchDisk(since: now)
        } else {
            send(.held(child, copy.epoch, number: copy.number), to: host)
        }
        if isStored { effects.append(.store(waits ? .heldState(held) : .none, .saveState(child, copy))) }
        if isStored, !waits { countWrite() }
        updateStandby(of: child)
        watchReplicaCache()
    }

    /// Answers for an unchanged snapshot as ``keep(_:of:from:)`` would, but writes nothing. A host that was replaced
    /// must learn so before it replies, because even a read-only call may have seen an outdated state.
    mutating func confirm(_ child: ChildID, _ epoch: Epoch, _ number: UInt64, from host: NodeName) {
        let isCurrent =
            promises[child] == epoch && replicaCache[child]?.epoch == epoch
            && registration(child)?.route?.epoch ?? .none <= epoch
        send(isCurrent ? .held(child, epoch, number: number) : .lacks([child]), to: host)
    }

    /// Handles the directory's answer to the write of a snapshot, and acknowledges or refuses it to the host.
    mutating func written(_ held: HeldState, _ answer: StoreAnswer) {
        guard unwritten.removeValue(forKey: held) != nil else { return }
        // This node has answered a later fence meanwhile, perhaps without this snapshot.
        guard promises[held.child] <= held.epoch else {
            return send(.refused(held.child, held.epoch, promised: promises[held.child]), to: held.host)
        }
        let isStored = if case .done = answer { true } else { false }
        send(.held(held.child, held.epoch, number: held.number, isStored: isStored), to: held.host)
    }

    private mutating func watchDisk(since: Instant) {
        if !isDiskWatched { due.add(.slowDisk, at: since.advanced(by: Limits.pauseLimit)) }
        isDiskWatched = true
    }

    /// Acknowledges the snapshots whose writes have taken too long, as being in memory only.
    mutating func answerForSlowDisk() {
        isDiskWatched = false
        let late = unwritten.filter { $0.value.advanced(by: Limits.pauseLimit) <= now }.keys
        for held in late.sorted(by: { ($0.child, $0.epoch, $0.number) < ($1.child, $1.epoch, $1.number) }) {
            written(held, .failed("slow"))
        }
        if let since = unwritten.values.min() { watchDisk(since: since) }
    }

    /// Handles a host's message that it no longer needs this node's copy.
    mutating func dismiss(_ child: ChildID, by peer: NodeName) {
        guard replicaCache.dismiss(child, by: peer, route: registration(child)?.route, at: now) else { return }
        endStandby(of: child, isStopped: false)
        dismissed(child)
    }

    /// Keeps an ended instance's state in this node's memory, where it counts as a copy until a successor replaces it.
    mutating func keepLastState(of stream: inout SnapshotStream) {
        let child = stream.child.id
        if settings.store == .shared, stream.policy.isSynchronous, stream.hasLostUnsavedChanges {
            effects.append(.tell(.refusedStateDropped))
        }
        guard registration(child) != nil || (settings.store != .none && stream.status != .serving) else { return }
        if let latest = stream.latest(at: now), settings.sendsCopies || !stream.isLatestReplicated {
            replicaCache.keepOwn(latest, of: child, on: node, at: now)
        }
        // An instance that ended before its fence was decided may have answered calls that no snapshot has.
        let hasOwnUpdates = !stream.policy.isSynchronous || stream.acknowledged > stream.turns
        if let last = stream.last, hasOwnUpdates, stream.differs(last) || !stream.isLatestReplicated {
            let spec = stream.child.idle == nil ? nil : stream.child
            let afterAllSnapshots = UInt64.max - 1
            let copy = FoundCopy(state: withBranchedLineage(last, &stream), number: afterAllSnapshots, child: spec)
            replicaCache.addPossibleFork(copy, of: child)
        }
        if stream.status.isOutdated { replicaCache.notePossibleFork(of: child, on: node) }
        offerPossibleForks(of: child)
        watchReplicaCache()
    }

    // MARK: The registry

    /// What to tell each host: this node has an earlier host's copies of the `moved` children, and none of the
    /// `lacked`.
    struct HostNotices {
        var moved = [NodeName: [ChildID]]()
        var lacked = [NodeName: [ChildID]]()
    }

    /// Handles a changed registry row of a child that should run. If the child has moved, its new host is told of this
    /// node's copy.
    mutating func reviewCopy(_ kept: ReplicaCache.Kept?, ofRegistered row: ReadRow, _ notices: inout HostNotices) {
        if row.host != nil { offerPossibleForks(of: row.child) }
        guard let kept else { return }
        updateStandby(of: row.child)
        if let host = row.host, host.node != node, host.epoch > kept.epoch {
            notices.moved[host.node, default: []].append(row.child)
        }
    }

    /// Drops the copy of a child that has left the registry, and notes that its host must be told.
    mutating func dropCopy(_ kept: ReplicaCache.Kept?, of child: ChildID, _ notices: inout HostNotices) {
        // The copy may belong to a later start that has not reached this node yet.
        if let kept, kept.host != node { notices.lacked[kept.host, default: []].append(child) }
        unregistered(child)
    }

    mutating func tellHosts(_ notices: HostNotices) {
        for (host, children) in notices.lacked.sorted(by: { $0.key < $1.key }) {
            sendAll(children, to: host) { .lacks($0) }
        }
        for (host, children) in notices.moved.sorted(by: { $0.key < $1.key }) {
            sendAll(children, to: host) { .holds($0) }
        }
    }

    /// Drops the copy and the standby of a child that was stopped or fell asleep.
    private mutating func unregistered(_ child: ChildID) {
        replicaCache.drop(child)
        if settings.store == .none { replicaCache.dropPossibleForks(of: child) }
        endStandby(of: child, isStopped: true)
        forgetPromiseLater(child)
    }

    mutating func forgetPromiseLater(_ child: ChildID) {
        if promises[child] != .none { due.add(.promise(child), at: now.advanced(by: Limits.promiseKept)) }
    }

    // MARK: Forgotten copies

    mutating func watchReplicaCache() {
        guard !isReplicaCacheWatched else { return }
        isReplicaCacheWatched = true
        due.add(.replicaCache, at: now.advanced(by: Limits.copiesUnheard / 2))
    }

    /// Asks hosts whether copies without recent updates are still needed.
    mutating func askHosts() {
        isReplicaCacheWatched = false
        let unheard = replicaCache.takeStaleChildren(since: Limits.copiesUnheard, at: now)
        // A state may come after the stop of its child.
        for child in unheard where registration(child) == nil { unregistered(child) }
        tellHosts(of: unheard)
        if !replicaCache.isEmpty { watchReplicaCache() }
    }

    /// Tells the hosts that this node holds copies of these children. Also offers all possible forks again.
    mutating func tellHosts(of children: [ChildID]) {
        var held: [NodeName: [ChildID]] = [:]
        for child in children {
            if let host = registration(child)?.route?.node { held[host, default: []].append(child) }
        }
        for (host, children) in held.sorted(by: { $0.key < $1.key }) { sendAll(children, to: host) { .holds($0) } }
        for child in replicaCache.childrenWithPossibleForks {
            // Only a fence resolves a fork, and only a running child has one.
            if registration(child) == nil { effects.append(.wake(child)) } else { offerPossibleForks(of: child) }
        }
    }
}
