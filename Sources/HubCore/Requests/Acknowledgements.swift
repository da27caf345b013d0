// SPDX-License-Identifier: Apache-2.0

/// The owner's side of starts, stops and moves: answers the requesting node (the *asker*) once an operation is
/// complete, and enough members have its registry entry that it cannot be forgotten.
///
/// A request comes in chunks (``DecidedChunks``), and an `ItemPlace` identifies one child in a chunk. A `position` is
/// that of the entry in this node's log of registry changes. A *holder* is a member that has acknowledged the log up to
/// there.
///
/// `hub.activation` is a child's running instance on any member. A ``Copy`` is the registry's record of an instance.
struct Acknowledgements: Equatable, Sendable {
    /// The completed items that wait for enough holders.
    var holding = HolderQueue()
    /// Stopped children whose hosts have not acknowledged the tombstone.
    var awaitingHosts = ChunkedQueue<Slot>()
    var isAwaitingHosts: Set<Slot> = []
    /// How many of `awaitingHosts` to recheck after a new acknowledgement.
    var awaitingDue = 0
    private var unsent: [UnsentAnswers] = []
}

private struct UnsentAnswers: Equatable, Sendable {
    var chunk: UInt32
    var key: ChunkKey
    var asker: NodeName
    var items: [ItemAnswer]
}

extension Acknowledgements {
    /// Makes an item wait for a child. The slot is pinned until the item is answered or evicted.
    mutating func watch(_ slot: Slot, _ item: ItemPlace, _ hub: inout HubContext) {
        if hub.decided.watch(slot, item) { hub.registry.pin(slot) }
    }

    /// Lets the registry reuse the slots that no item waits for any more.
    mutating func unpinUnwatched(_ hub: inout HubContext) {
        while let slot = hub.decided.takeUnwatched() { hub.registry.unpin(slot) }
    }

    /// Checks the operations that wait for a child after it changed.
    mutating func settle(_ slot: Slot, _ hosted: borrowing HostedChildren, _ hub: inout HubContext) {
        guard hub.decided.isWatched(slot) else { return }
        for place in hub.decided.watchers(of: slot) {
            switch hub.decided.state(of: place) {
            case .starting(let stamp, let position, _, _): settleStart(slot, stamp, position, place, hosted, &hub)
            case .stopping(let stamp, let position, let hosts):
                guard hasStopped(slot, stamp, position, hosts, hosted, &hub) else { continue }
                hub.decided.unwatch(slot, place)
                awaitHolders(.stopped(hosts: hosts, holders: 1), stamp, LogPosition(position), slot, place, &hub)
            case .moving(let stamp, let position, let host):
                if answerIfDeferred(slot, hosted[slot]?.deferredMove, place, &hub) { continue }
                settleMove(slot, stamp, position, to: host, place, &hub)
            case .holding, .answered, nil: hub.decided.unwatch(slot, place)
            }
        }
    }

    /// Completes a start once an instance runs or the child has given up, or fails it if the child was stopped.
    private mutating func settleStart(
        _ slot: Slot, _ stamp: Stamp, _ position: UInt64, _ place: ItemPlace, _ hosted: borrowing HostedChildren,
        _ hub: inout HubContext
    ) {
        if hub.registry.desired(of: slot) != .running {
            // The child was stopped while it was starting.
            hub.decided.unwatch(slot, place)
            if !hub.registry.isRegistered(slot) { return say(.outdated(hub.registry.stamp(of: slot)), place, &hub) }
            return say(.decided(.failed(.unknown), stamp: hub.registry.stamp(of: slot)), place, &hub)
        }
        // Another operation has started the id since. The requester asks again, and is told what that means for it.
        if position != 0, hub.registry.start(of: slot) > stamp, let operation = hub.decided.key(of: place.chunk),
            !hub.registry.isWritten(slot, by: operation.operation), hub.registry.originalSince(of: slot) > stamp
        {
            hub.decided.unwatch(slot, place)
            return say(.outdated(hub.registry.stamp(of: slot)), place, &hub)
        }
        let running = hub.activation(of: slot)
        if let running, isToRestart(slot, after: running, hosted, &hub) { return }
        guard let route = running ?? hub.gaveUp(slot) else { return }
        hub.decided.unwatch(slot, place)
        if !hub.registry.isRegistered(slot) {
            return say(.decided(.started(route, holders: 0), stamp: .zero), place, &hub)
        }
        // Position 0 means that the child was only replicated after the request, so wait for the whole current log.
        let (stamp, position) =
            position == 0 ? (hub.registry.stamp(of: slot), hub.registry.log.last) : (stamp, position)
        awaitHolders(.started(route, holders: 1), stamp, LogPosition(position), slot, place, &hub)
    }

    /// Whether the route points to a local instance that a restart is replacing.
    private func isToRestart(
        _ slot: Slot, after route: Route, _ hosted: borrowing HostedChildren, _ hub: inout HubContext
    ) -> Bool {
        guard route.node == hub.node, let child = hosted.index(of: slot).flatMap({ hosted[$0] }) else { return false }
        return child.isToRestart || (child.phase != .active && child.epoch != route.epoch)
    }

    /// Completes a move once the child runs on `host`, or fails it if the child was stopped.
    private mutating func settleMove(
        _ slot: Slot, _ stamp: Stamp, _ position: UInt64, to host: NodeName, _ place: ItemPlace, _ hub: inout HubContext
    ) {
        if hub.registry.desired(of: slot) != .running {
            hub.decided.unwatch(slot, place)
            return say(.decided(.failed(.unknown), stamp: hub.registry.stamp(of: slot)), place, &hub)
        }
        guard hub.activation(of: slot)?.node == host else { return }
        hub.decided.unwatch(slot, place)
        awaitHolders(.changed(holders: 1), stamp, LogPosition(position), slot, place, &hub)
    }

    /// Tells the requester of a move, just before its deadline, that the move still waits for a deferral.
    ///
    /// - Returns: whether it was told.
    private mutating func answerIfDeferred(
        _ slot: Slot, _ move: WaitingMove?, _ place: ItemPlace, _ hub: inout HubContext
    ) -> Bool {
        // 2.0 would say that the move has no effect.
        guard let move, move.until > hub.now, let deadline = hub.decided.deadline(of: place.chunk),
            hub.decided.asker(of: place.chunk).map(hub.registry.knowsStarts) == true
        else { return false }
        let due = deadline.advanced(by: .zero - hub.timeToAnswer)
        guard due <= hub.now else {
            hub.due.add(.child(hub.registry.reference(to: slot)), at: due)
            return false
        }
        hub.decided.unwatch(slot, place)
        say(.decided(.failed(.startFailed(.deferredMove, on: hub.node)), stamp: .zero), place, &hub)
        return true
    }

    /// Whether a stop is complete: every possible host has the tombstone or has left, and no instance is left of the
    /// stopped start or of its descendants.
    private mutating func hasStopped(
        _ slot: Slot, _ stamp: Stamp, _ position: UInt64, _ hosts: [NodeName], _ hosted: borrowing HostedChildren,
        _ hub: inout HubContext
    ) -> Bool {
        let letGo = hosted.index(of: slot).flatMap { hosted[$0]?.isLetGo } == true ? hub.node : nil
        let isStartedAgain = hub.registry.desired(of: slot) == .running
        // An instance that was already starting may have found the stop in the store, and keeps the child registered
        // only to finish that stop.
        let isStillHosted = hub.registry.copies(of: slot).contains { known in
            guard hub.isMember(known), known.node != letGo else { return false }
            return !isStartedAgain
                || (known.node != hub.node && known.copy.status == .starting && known.copy.epoch.stamp < stamp)
        }
        let hasUninformedHost = hosts.contains { host in
            host != hub.node && hub.view?.contains(host) == true && !hub.registry.holds(host, LogPosition(position))
        }
        if isStillHosted || hasUninformedHost {
            waitForHosts(slot)
            return false
        }
        // The end of the last child brings the parent here again. A member that runs 1.6 would never stop its own.
        if hub.hasMemberWithoutParents { return true }
        return isStartedAgain
            ? !hub.registry.hasRemains(slot, upTo: stamp, besides: letGo)
            : !hub.registry.families.hasDescendants(hub.registry.id(of: slot))
    }

    /// Queues the child for a recheck, because a member's acknowledgement does not cause one by itself.
    private mutating func waitForHosts(_ slot: Slot) {
        if isAwaitingHosts.insert(slot).inserted { awaitingHosts.append(slot) }
    }

    /// Rechecks pending stops after a member acknowledged more entries.
    mutating func settleAwaited(_ hosted: borrowing HostedChildren, _ hub: inout HubContext) {
        while awaitingDue > 0, hub.budget > 0, let slot = awaitingHosts.popFirst() {
            awaitingDue -= 1
            hub.budget -= 1
            isAwaitingHosts.remove(slot)
            settle(slot, hosted, &hub)
        }
    }

    // MARK: - Holders

    /// Answers a completed item once enough members hold its desired entry. A start also waits for a quorum, because a
    /// majority of the members that are left on this side would not keep the others from denying the child.
    mutating func awaitHolders(
        _ outcome: ChildOutcome, _ stamp: Stamp, _ position: LogPosition, _ slot: Slot, _ place: ItemPlace,
        _ hub: inout HubContext
    ) {
        guard let asker = hub.decided.asker(of: place.chunk) else { return }
        let isStart = if case .started = outcome { true } else { false }
        if position.number == 0 || (!(isStart && hub.isPartitioned) && isHeld(position.number, asker, &hub)) {
            return say(.decided(outcome.held(by: holders(position, asker, &hub)), stamp: stamp), place, &hub)
        }
        hub.decided.set(.holding(outcome, stamp: stamp, position: position.number), of: place, slot: slot)
        holding.append(
            HolderQueue.Entry(item: place, slot: slot, position: position.number), asker: asker, isStart: isStart)
    }

    /// The number of nodes that have the entry, counting the requester even if it has not acknowledged it yet.
    private mutating func holders(_ position: LogPosition, _ asker: NodeName, _ hub: inout HubContext) -> Int {
        let known = hub.registry.holders(of: position)
        return asker == hub.node || hub.view?.contains(asker) != true || hub.registry.holds(asker, position)
            ? known : known + 1
    }

    /// Whether enough nodes have the entry. The requester counts, because it answers its caller only once it has it.
    private mutating func isHeld(_ position: UInt64, _ asker: NodeName, _ hub: inout HubContext) -> Bool {
        let known = hub.registry.holders(of: LogPosition(position))
        let needed = hub.neededHolders
        if known >= needed { return true }
        // Only the requester can make up for one missing holder.
        return known + 1 == needed && holders(LogPosition(position), asker, &hub) >= needed
    }

    mutating func answerHeld(_ hub: inout HubContext) {
        var queue = holding
        holding = HolderQueue()
        let entries = queue.take(limit: max(1, hub.budget), hasQuorum: !hub.isPartitioned) { isHeld($0, $1, &hub) }
        holding = queue
        hub.budget -= entries.count
        for entry in entries {
            guard case .holding(let outcome, let stamp, let position) = hub.decided.state(of: entry.item),
                let asker = hub.decided.asker(of: entry.item.chunk)
            else { continue }
            let held = outcome.held(by: holders(LogPosition(position), asker, &hub))
            say(.decided(held, stamp: stamp), entry.item, &hub)
        }
    }

    /// Answers one child of a chunk, and remembers the answer.
    mutating func say(_ result: ItemResult, _ place: ItemPlace, _ hub: inout HubContext) {
        guard let key = hub.decided.key(of: place.chunk), let asker = hub.decided.asker(of: place.chunk) else { return }
        switch result {
        case .decided: hub.decided.answer(result, place)
        case .outdated: hub.decided.passOn(place)  // the requester retries with a newer stamp
        }
        let item = ItemAnswer(place: place.place, result: result)
        if let last = unsent.last, last.chunk == place.chunk {
            unsent[unsent.count - 1].items.append(item)
        } else {
            unsent.append(UnsentAnswers(chunk: place.chunk, key: key, asker: asker, items: [item]))
        }
    }

    mutating func sendAnswers(_ hub: inout HubContext) {
        let all = unsent
        unsent = []
        for answer in all {
            hub.send(.answered(answer.key.operation, chunk: answer.key.chunk, answer.items), to: answer.asker)
        }
    }

    var isAwaiting: Bool { !holding.isEmpty || !isAwaitingHosts.isEmpty }

    mutating func answerReplicatedItems(_ hosted: borrowing HostedChildren, _ hub: inout HubContext) -> Bool {
        if awaitingDue > 0 { settleAwaited(hosted, &hub) }
        if !holding.isEmpty { answerHeld(&hub) }
        if unsent.isEmpty { return false }
        sendAnswers(&hub)
        return true
    }
}

extension ChildOutcome {
    func held(by holders: Int) -> ChildOutcome {
        switch self {
        case .started(let route, _): .started(route, holders: holders)
        case .stopped(let hosts, _): .stopped(hosts: hosts, holders: holders)
        case .changed: .changed(holders: holders)
        case .failed: self
        }
    }
}
