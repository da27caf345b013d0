// SPDX-License-Identifier: Apache-2.0

// The source's side of moving a child to another node: performs the actions of ``MoveSource``. A move with a state has
// these steps:
//
// 1. The child gets a new owner. Its ``MigrationStrategy`` decides when and how it moves.
// 2. The source offers the child. The target prepares a hidden instance, which takes no calls
//    (`Hosting+Arriving.swift`). The source still serves calls.
// 3. The source *seals* its instance: running calls finish, and new ones wait. It then sends the state.
// 4. The target loads the state, and publishes in the registry that it is prepared.
// 5. The source publishes that the child has moved. This is the *commit*: the old instance never resumes.
// 6. The target sees the commit, and opens its instance. The waiting calls are redirected.
//
// If a step before the commit fails or times out, the child stays, and the move is retried after a back-off, so that
// calls are not paused constantly. The registry is authoritative; messages only carry requests and state. A move is
// identified by the epoch that it proposes for the target's instance.
//
// `show` publishes a child's status in the registry, `wake` sets a timer to recheck it, `order` ends its instance,
// `rest` makes it wait for a restart, and `drop` removes its entry. The phase `given` means that only the entry of the
// move is left. This node is *evacuating* if it is unable to host, and so moves all its children away.

extension Hosting {
    private var canLeave: Bool { children.leaving < movesAtOnce }

    /// Halves the concurrency after a transfer timed out. On a busy machine, fewer transfers finish sooner.
    private mutating func moveFewer() { movesAtOnce = max(1, movesAtOnce / 2) }

    var canMoveMore: Bool { canLeave && moveQueue.count > 0 }

    /// Dequeues the next child to move if there is capacity for it.
    mutating func nextToLeave(_ hub: inout HubContext) -> Slot? {
        while hub.budget > 0, canLeave, let reference = moveQueue.popFirst() {
            hub.budget -= 1
            guard let slot = hub.registry.slot(of: reference), let index = children.index(of: slot) else { continue }
            children.change(index) { $0.waitsToLeave = false }
            return slot
        }
        return nil
    }

    /// Mutates the child's outgoing move; returns `nil` if it has none.
    private mutating func change<R>(_ index: UInt32, _ body: (inout MoveSource) -> R) -> R? {
        guard var move = children[index]?.leaving else { return nil }
        let result = body(&move)
        children.change(index) { $0.move = .leaving(move) }
        return result
    }

    /// Starts, queues or retries the move of a local child that belongs on another node.
    mutating func considerMove(_ slot: Slot, to owner: NodeName, _ hub: inout HubContext) {
        mergeDuplicateStates(slot, &hub)
        guard let index = children.index(of: slot), let child = children[index] else { return }
        if let move = child.leaving {
            guard move.stage == .offered else { return resume(move, index, slot, &hub) }
            if move.due <= hub.now { offerAgain(index, &hub) }
            return
        }
        guard child.phase == .active || child.phase == .waiting, !child.isSuspended || hub.isEvacuating,
            !child.isMerging, !staysAfterGivingUp(child, &hub), hub.treeEnds[slot] == nil
        else { return }
        if staysWithParent(slot, &hub) { return resumeWaiting(index, &hub) }
        if child.phase == .active, !child.isStateOnly, hub.isStuck(slot, before: owner) { return }
        // The target would take calls at once.
        if unacknowledged.contains(slot), child.phase == .active {
            return wake(index, at: hub.now.advanced(by: Limits.moveBackoffMinimum), &hub)
        }
        // The child waits out `staysUntil`. A draining node skips a wait that the strategy asked for, and so does a
        // move that the instance deferred, because both are decided anew below. A backoff is skipped only for a last
        // try.
        if child.staysUntil > hub.now, hub.drain == nil || child.failedMoves > 0, !isOnLastTry(child, &hub),
            child.deferredMove == nil || child.failedMoves > 0
        {
            return resumeWaiting(index, &hub)
        }
        guard canLeave else {
            if !child.waitsToLeave {
                moveQueue.append(child.slot)
                children.change(index) { $0.waitsToLeave = true }
            }
            return resumeWaiting(index, &hub)
        }
        offer(index, to: owner, &hub)
    }

    /// Restarts a child here whose restart is due while it cannot leave yet.
    private mutating func resumeWaiting(_ index: UInt32, _ hub: inout HubContext) {
        guard let child = children[index], child.phase == .waiting, child.restartAt <= hub.now else { return }
        restart(index, &hub)
    }

    /// Offers the child to `target`, unless the strategy or the instance postpones the move.
    ///
    /// - Parameters:
    ///   - tried: the targets that did not take the child.
    ///   - kept: the child's state, if it has no instance.
    private mutating func offer(
        _ index: UInt32, to target: NodeName, tried: [NodeName] = [], kept: HandedState? = nil, _ hub: inout HubContext
    ) {
        guard let child = children[index], let id = instance(index, &hub)?.child else { return }
        var plan = plan(child, to: target, &hub)
        if plan.wait == nil, hub.drain == nil, wouldNeedLostStore(child, plan, &hub) { plan.wait = Limits.storeDoubt }
        if let wait = plan.wait, hub.drain?.leaves != true {
            if let drain = hub.drain, hub.now.advanced(by: wait) >= drain.deadline { hub.keep(child.slot.slot, true) }
            return put(off: index, for: wait, &hub)
        }
        if child.move == nil, let wait = deferral(of: index, to: target, &hub) {
            return put(off: index, for: wait, &hub)
        }
        let epoch = hub.registry.mintEpoch(at: hub.now)
        // The target finishes a stop from the saved state.
        let isStopping = hub.stops[id] != nil && child.phase != .active
        let manner = isStopping ? .cold : kept == nil ? self.manner(of: child, plan, &hub) : .handover
        hub.step.announce(.redistributed(id, to: target))
        var kept = manner == .handover ? kept ?? child.state?.state : nil
        // The child may have run elsewhere while this node counted as dead.
        if child.epoch.stamp < hub.incarnationBegan { kept?.isReoffered = true }
        var move = MoveSource(to: target, under: epoch, manner, tried: tried, kept: kept, at: hub.now)
        move.hasSentOwnsState = child.ownsState
        children.change(index) { $0.retention = plan.retention }
        children.change(index) { $0.move = .leaving(move) }
        show(index, &hub)
        wake(index, at: move.due, &hub)
        sendOffer(index, &hub)
    }

    private mutating func sendOffer(_ index: UInt32, _ hub: inout HubContext) {
        guard let child = children[index], let move = child.leaving else { return }
        let id = hub.registry.id(of: child.slot.slot)
        let makesFirst = move.manner != .cold || (move.isCommitted && move.kept != nil)
        let stop = makesFirst ? nil : hub.stops[id]?.handed
        let offer = MoveMessage.offered(id, move.epoch, makesFirst: makesFirst, ownsState: child.ownsState, stop: stop)
        hub.step.send(.move(offer), to: move.target)
    }

    /// Resends an accepted offer if ``HostedChild/ownsState`` has become true since, so that the target learns of it.
    mutating func resendOfferIfStateOwned(_ index: UInt32, _ hub: inout HubContext) {
        guard let child = children[index], child.ownsState, let move = child.leaving, move.holdsCallers,
            !move.hasSentOwnsState
        else { return }
        _ = change(index) { $0.hasSentOwnsState = true }
        sendOffer(index, &hub)
    }

    private mutating func plan(_ child: HostedChild, to target: NodeName, _ hub: inout HubContext) -> MovePlan {
        if let usual = hub.settings.migration as? HotSwap { return usual.plan }
        guard let recorded = hub.registry.child(of: child.slot.slot), let member = hub.view?[target] else {
            return .stay
        }
        let cause: MoveCause = hub.drain != nil ? .drain : hub.isPlacedByHand(child.slot.slot) ? .asked : .ownerChanged
        let moving = MovingChild(
            id: recorded.id, kind: recorded.kind, metadata: recorded.metadata, tags: recorded.tags,
            handsOver: hub.settings.handovers.contains(recorded.kind))
        return hub.settings.migration.plan(moving, to: member, because: cause)
    }

    /// Whether the state would have to travel through a store that this node cannot reach, so that the move should
    /// wait. A node without quorum or authority cannot run the child either, so it does not wait.
    private func wouldNeedLostStore(_ child: HostedChild, _ plan: MovePlan, _ hub: inout HubContext) -> Bool {
        guard hub.selfFencing.hasSteppedAside, !hub.isHalted, child.phase == .active, !(plan.isHot && plan.handsOver)
        else {
            return false
        }
        return hub.registry.kind(of: child.slot.slot).map(hub.settings.handovers.contains) ?? false
    }

    /// Chooses how the child moves: with its state (`handover`), by starting the new instance before the old one ends
    /// (`makeFirst`), or by ending the old one first (`cold`).
    private func manner(of child: HostedChild, _ plan: MovePlan, _ hub: inout HubContext) -> MoveManner {
        guard plan.isHot, let kind = hub.registry.kind(of: child.slot.slot) else { return .cold }
        if let penalty = hub.penalty(of: child.slot.slot), penalty.barsInstances {
            let givesState = child.isStateOnly || !penalty.bars(.saving)
            if !givesState || !plan.handsOver || !hub.settings.handovers.contains(kind) { return .cold }
        }
        if plan.handsOver, hub.settings.handovers.contains(kind) {
            // With no state here, the target must recover it from replicas or the store, as after a crash.
            return child.phase == .active || child.state != nil ? .handover : .cold
        }
        // With `makeFirst` the instances overlap, but an authority allows only one owner.
        return hub.settings.authority == .asked || !plan.overlaps ? .cold : .makeFirst
    }

    private mutating func put(off index: UInt32, for wait: Duration, _ hub: inout HubContext) {
        let until = hub.now.advanced(by: wait)
        children.change(index) { child in
            child.failedMoves = 0
            child.staysUntil = until
        }
        wake(index, at: until, &hub)
        resumeWaiting(index, &hub)
    }

    /// Resends an unanswered offer, or treats it as declined once the retries run out.
    private mutating func offerAgain(_ index: UInt32, _ hub: inout HubContext) {
        guard let move = children[index]?.leaving, let child = children[index] else { return }
        let kind = hub.registry.kind(of: child.slot.slot)
        let timeout = (kind.map(hub.settings.startDeadline(of:)) ?? hub.settings.startDeadline) + Limits.offerAnswer
        let asksAgain =
            !isLost(move, child.slot.slot, &hub)
            && change(index) { $0.asksAgain(at: hub.now, timeout: timeout) } == true
        guard asksAgain, let due = children[index]?.leaving?.due else { return declined(index, &hub) }
        wake(index, at: due, &hub)
        sendOffer(index, &hub)
    }

    /// Handles a peer's acceptance of an offer. The same message also acknowledges a duplicate instance's state.
    mutating func accepted(_ child: ChildID, _ epoch: Epoch, by peer: NodeName, isMade: Bool, _ hub: inout HubContext) {
        guard let index = leaving(child, under: epoch, to: peer, &hub) else {
            duplicateAccepted(of: child, epoch, by: peer)
            if isMade { hub.step.send(.move(.declined(child, epoch)), to: peer) }  // the instance is not needed
            return
        }
        let isRunning = phase(index) == .active
        let mustLeave = hub.drain?.leaves ?? false
        perform(
            change(index) { $0.accepted(isMade: isMade, isRunning: isRunning, mustLeave: mustLeave) }, index, &hub)
        resendOfferIfStateOwned(index, &hub)
    }

    private mutating func perform(_ action: MoveSource.Action?, _ index: UInt32, _ hub: inout HubContext) {
        guard let move = children[index]?.leaving, let instance = instance(index, &hub) else { return }
        switch action {
        case .nothing, nil: break
        case .seal:
            show(index, &hub)
            hub.step.seal(SealOrder(instance: instance, retention: children[index]?.retention ?? Limits.retention))
        case .end: order(index, .superseded(Route(node: move.target, epoch: move.epoch)), &hub)
        case .hand(let state):
            // Large states are sent one at a time, so their timeouts add up.
            let time = Duration.milliseconds(state.byteCount * 1_000 / Limits.stateBytesPerSecond)
            transfersEndAt = max(transfersEndAt, hub.now).advanced(by: time)
            let due = transfersEndAt.advanced(by: Limits.pauseLimit)
            _ = change(index) { $0.due = due }
            show(index, &hub)
            wake(index, at: due, &hub)
            hub.step.send(.move(.state(instance.child, move.epoch, state)), to: move.target)
        case .commit: commit(index, move, &hub)
        case .giveUp: declined(index, &hub)
        }
    }

    /// Publishes that the child belongs to the target. This cannot be undone.
    private mutating func commit(_ index: UInt32, _ move: MoveSource, _ hub: inout HubContext) {
        guard let child = children[index], let id = instance(index, &hub)?.child else { return }
        if hub.registry.desired(of: child.slot.slot) != .running, child.hasNoInstance || child.phase == .ending {
            return drop(index, &hub)
        }
        if move.kept == nil { dropState(index, &hub) } else { children.change(index) { $0.state = nil } }
        let hasInstance = child.phase == .active
        if !hasInstance { children.change(index) { $0.phase = .given } }
        let due = hub.now.advanced(by: Limits.offerAnswer)
        _ = change(index) { $0.due = due }
        wake(index, at: due, &hub)
        if hasInstance {
            order(index, .superseded(Route(node: move.target, epoch: move.epoch)), &hub)
        } else {
            show(index, &hub)
        }
        hub.hasUrgentNews = true
        hub.registry.sendChangesDirectly(move.target, at: hub.now)
        release(id, under: child.epoch, &hub)
    }

    mutating func endedForMove(_ index: UInt32, _ hub: inout HubContext) {
        guard let child = children[index], let move = child.leaving else { return }
        guard hub.registry.desired(of: child.slot.slot) == .running else { return drop(index, &hub) }
        children.change(index) { $0.phase = .given }
        if move.stage == .ending { return perform(change(index) { $0.ended() }, index, &hub) }
        if isLost(move, child.slot.slot, &hub) { moveElsewhere(index, &hub) }
    }

    /// Sends the captured state to the target, unless the target is lost.
    mutating func sealed(_ instance: InstanceID, _ state: HandedState, _ hub: inout HubContext) {
        hub.budget -= 1
        if state.isDuplicate { return left(instance.child, under: instance.epoch, state, &hub) }
        if sealedForUpdate(instance, fault: nil, &hub) { return }
        guard let (index, slot) = find(instance, &hub), let move = children[index]?.leaving, phase(index) == .active
        else {
            return
        }
        if isLost(move, slot, &hub) { return declined(index, &hub) }
        perform(change(index) { $0.sealed(state) }, index, &hub)
    }

    /// Aborts a move because the instance could not be sealed or returned no state.
    mutating func notSealed(_ instance: InstanceID, _ why: SealFault, _ hub: inout HubContext) {
        hub.budget -= 1
        if sealedForUpdate(instance, fault: why, &hub) { return }
        guard let (index, _) = find(instance, &hub), let move = children[index]?.leaving, move.stage == .sealing else {
            return
        }
        hub.step.tell(.moveFailed(instance.child, to: move.target, why))
        if why == .mayBeOutdated, hub.isEvacuating, hub.settings.sharesStore, let child = children[index] {
            // This node cannot find out, and has acknowledged none of the changes. The owner starts from the store.
            abandonMove(of: index, child, &hub)
            return order(index, .superseded(nil), &hub)
        }
        if case .tooLarge = why { return declined(index, rest: Limits.largeStateRest, &hub) }
        declined(index, &hub)
    }

    /// Commits the move after the target has published that it holds the state.
    mutating func targetPrepared(_ slot: Slot, _ hub: inout HubContext) {
        guard let index = children.index(of: slot) else { return }
        perform(change(index) { $0.prepared() }, index, &hub)
    }

    /// Gives up on the current target, then tries the next one or backs off.
    ///
    /// - Parameter rest: the minimum backoff, for a failure that would recur with any target.
    mutating func declined(_ index: UInt32, rest: Duration? = nil, _ hub: inout HubContext) {
        guard let child = children[index], let move = child.leaving else { return }
        if move.stage != .offered, child.phase == .active { hub.step.unseal(instance(index, &hub)) }
        if let id = instance(index, &hub)?.child { hub.step.send(.move(.declined(id, move.epoch)), to: move.target) }
        let slot = child.slot.slot
        // Try a non-owner only during a drain, because the child would move twice for one change.
        if rest == nil, hub.drain != nil, let next = move.next(among: otherCandidates(for: slot, &hub)) {
            let kept = child.phase == .active ? nil : move.kept
            return offer(index, to: next, tried: move.tried, kept: kept, &hub)
        }
        stay(index, atLeast: rest ?? .zero, &hub)
    }

    /// Handles a target that received the state but rejected it, as when its release cannot decode it.
    private mutating func handleRejectedState(_ index: UInt32, _ move: MoveSource, _ hub: inout HubContext) {
        guard let child = children[index] else { return }
        if isOnLastTry(child, &hub), move.next(among: otherCandidates(for: child.slot.slot, &hub)) == nil {
            let id = hub.registry.id(of: child.slot.slot)
            hub.drain?.failed.append(id)
            abandonMove(of: index, child, &hub)
            return order(index, .shutdown, &hub)
        }
        declined(index, &hub)
        children.change(index) { $0.wasRefused = true }
    }

    /// Whether a leaving node should stop retrying a move whose state was rejected, because its store has that state.
    private func isOnLastTry(_ child: HostedChild, _ hub: inout HubContext) -> Bool {
        child.wasRefused && child.phase == .active && hub.drain?.leaves == true && hub.settings.registry.isRecorded
    }

    /// The nodes that would own the child, the best first.
    private mutating func ranking(of slot: Slot, _ hub: inout HubContext) -> [NodeName] {
        let (row, nodes) = (hub.placingRow(of: slot), hub.nodes(of: slot))
        return hub.candidates.ranking(
            hash: hub.registry.hash(of: row), kind: hub.registry.kind(of: slot), on: nodes,
            requires: hub.registry.requirement(of: row))
    }

    private mutating func otherCandidates(for slot: Slot, _ hub: inout HubContext) -> [NodeName] {
        ranking(of: slot, &hub).filter { $0 != hub.node && hub.view?.contains($0) == true }
    }

    /// Keeps the child here after a failed move, and backs off before the next one. A pending restart keeps its time. A
    /// child whose instance has already ended for the move restarts at once, with its state. During a drain, either
    /// restart waits for the backoff.
    private mutating func stay(_ index: UInt32, atLeast rest: Duration = .zero, _ hub: inout HubContext) {
        guard let child = children[index] else { return }
        let failures = Int(child.failedMoves) + (rest > .zero ? Limits.retriedMoves + 1 : 1)
        let until = hub.now.advanced(by: max(rest, MoveBackoff.wait(after: failures)))
        let kept = child.leaving?.kept.map { RetainedState($0, since: hub.now) }
        children.change(index) { child in
            child.failedMoves = UInt8(clamping: failures)
            child.wasRefused = false
            child.staysUntil = until
            child.move = nil
            if child.phase != .active { child.state = child.state ?? kept }
        }
        wake(index, at: until, &hub)
        if child.phase == .active { return show(index, &hub) }
        let restartAt = child.phase == .waiting ? child.restartAt : hub.now
        self.rest(index, until: hub.drain == nil ? restartAt : until, &hub)
    }

    /// Handles a target that failed after the commit: offers the child to the next node, or restarts it here.
    private mutating func moveElsewhere(_ index: UInt32, _ hub: inout HubContext) {
        guard let child = children[index], let move = child.leaving, move.stage == .committed, child.phase == .given
        else {
            return
        }
        let slot = child.slot.slot
        if let next = ranking(of: slot, &hub).first, next != hub.node {
            children.change(index) { $0.phase = .waiting }
            return offer(index, to: next, tried: move.tried, kept: move.kept, &hub)
        }
        if hub.drain != nil { return stay(index, &hub) }
        let kept = move.kept.map { RetainedState($0, since: hub.now) }
        children.change(index) { child in
            child.move = nil
            child.state = kept
        }
        restart(index, because: .move, &hub)
    }

    /// Whether the target has left or cannot run the child's kind.
    func isLost(_ move: MoveSource, _ slot: Slot, _ hub: inout HubContext) -> Bool {
        hub.view?.contains(move.target) != true
            || hub.registry.kind(of: slot).map { hub.candidates.lacks($0, move.target) } ?? false
    }

    mutating func arrived(_ slot: Slot, _ hub: inout HubContext) {
        guard let index = children.index(of: slot), let child = instance(index, &hub)?.child,
            let move = children[index]?.leaving
        else { return }
        if move.stage == .arrived { return forgetMove(index, move, &hub) }
        guard move.stage == .committed else { return }
        hub.drain?.moved += 1
        movesAtOnce = min(parallelMoves, movesAtOnce + 1)
        endMove(index, &hub)
        hub.step.tell(.childMoved(child, from: hub.node, to: move.target))
    }

    /// Stops waiting for the target of a committed move, and keeps the entry for a while.
    mutating func endMove(_ index: UInt32, _ hub: inout HubContext) {
        let until = hub.now.advanced(by: Limits.movedEntry)
        _ = change(index) { $0.arrived(until: until) }
        wake(index, at: until, &hub)
    }

    /// Removes the entry of a completed move once the old instance has ended, and the entry has expired or the target
    /// no longer has the child. While the entry exists, no node starts the child.
    mutating func forgetMove(_ index: UInt32, _ move: MoveSource, _ hub: inout HubContext) {
        guard phase(index) == .given, let slot = children[index]?.slot.slot else { return }
        // A node that is stopping did not wait for the target to report the child, so a missing report proves nothing.
        let hasEndedThere = hub.drain?.isStopping != true && !hub.registry.hasForeignCopy(slot)
        if hasEndedThere || move.due <= hub.now || hub.view?.contains(move.target) != true { drop(index, &hub) }
    }

    /// Continues a move whose timer fired or whose target is lost.
    mutating func resume(_ move: MoveSource, _ index: UInt32, _ slot: Slot, _ hub: inout HubContext) {
        switch move.stage {
        case .offered: if let child = children[index] { abandonMove(of: index, child, &hub) }  // the move is not needed
        case .sealing, .ending: break  // wait for the instance
        case .handing:
            guard move.due <= hub.now || isLost(move, slot, &hub) else { return }
            if move.due <= hub.now { moveFewer() }
            declined(index, &hub)
        case .committed:
            if isLost(move, slot, &hub) { return moveElsewhere(index, &hub) }
            guard move.due <= hub.now, mayBeDeclined(move, &hub) else { return }
            let due = hub.now.advanced(by: Limits.offerAnswer)
            _ = change(index) { $0.due = due }
            wake(index, at: due, &hub)
            sendOffer(index, &hub)
        case .arrived: forgetMove(index, move, &hub)
        }
    }

    /// Whether the target of a committed move may never start the child: it can lose the state, or reach the end of its
    /// drain. The source repeats its offer to find out.
    private func mayBeDeclined(_ move: MoveSource, _ hub: inout HubContext) -> Bool {
        move.kept != nil || hub.view?[move.target]?.service == .draining
    }

    /// Cancels the child's outgoing move, if it has one.
    ///
    /// - Parameter reopens: whether a sealed instance takes calls again.
    mutating func abandonMove(of index: UInt32, _ child: HostedChild, reopens: Bool = false, _ hub: inout HubContext) {
        guard let move = child.leaving, let instance = instance(index, &hub) else { return }
        if reopens, move.holdsCallers, child.phase == .active { hub.step.unseal(instance) }
        if !move.isCommitted { hub.step.send(.move(.declined(instance.child, move.epoch)), to: move.target) }
        children.change(index) { $0.move = nil }
    }

    private mutating func leaving(_ child: ChildID, under epoch: Epoch, to target: NodeName, _ hub: inout HubContext)
        -> UInt32?
    {
        guard let slot = hub.registry.slot(of: child), let index = children.index(of: slot),
            let move = children[index]?.leaving, move.epoch == epoch, move.target == target
        else { return nil }
        return index
    }

    /// Handles a peer's cancellation of a move. The peer may be its target or its source.
    mutating func declined(
        _ child: ChildID, _ epoch: Epoch, by peer: NodeName, _ incarnation: Incarnation, _ hub: inout HubContext
    ) {
        if let index = leaving(child, under: epoch, to: peer, &hub), let move = children[index]?.leaving {
            switch move.stage {
            case .offered: declined(index, &hub)
            case .handing: handleRejectedState(index, move, &hub)
            case .sealing: break  // ignored; the transfer that follows times out
            // Another node of that name cannot speak for the member, which may be running the child. The offer is
            // repeated, so a restarted target is heard once it is the member.
            case .committed where mayBeDeclined(move, &hub) && hub.view?[peer]?.incarnation != incarnation: break
            // Back off, because the target may keep failing to apply a newer state.
            case .committed where move.isRepeated && phase(index) == .given: stay(index, &hub)
            case .committed: if mayBeDeclined(move, &hub) { moveElsewhere(index, &hub) }
            case .ending, .arrived: break
            }
        } else if let slot = hub.registry.slot(of: child), let index = children.index(of: slot),
            let arriving = children[index]?.arriving, arriving.id == epoch, arriving.incarnation == incarnation
        {
            // The source's incarnation must match. A restarted source declines every old move, although the hidden
            // instance here may have the only copy of the state.
            discard(index, &hub)
        }
    }
}
