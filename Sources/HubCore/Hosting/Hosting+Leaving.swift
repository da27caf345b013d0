// SPDX-License-Identifier: Apache-2.0

// The source of a move: where a child goes from running to moving. ``MoveSource`` decides what comes next; here it is done.
// What stands in the slices counts; messages only ask, and carry the state.

extension Hosting {
    private var canLeave: Bool { children.leaving < movesAtOnce }

    /// A state did not reach its target in time: on a busy machine fewer at once arrive sooner.
    private mutating func moveFewer() { movesAtOnce = max(1, movesAtOnce / 2) }

    /// While there is room among the leaving ones: whether somebody waits for it.
    var canMoveMore: Bool { canLeave && moveQueue.count > 0 }

    /// The next child that waited for a place among the leaving ones, while there is one.
    mutating func nextToLeave(_ hub: inout HubContext) -> Slot? {
        while hub.budget > 0, canLeave, let reference = moveQueue.popFirst() {
            hub.budget -= 1
            guard let slot = hub.registry.slot(of: reference), let place = children.place(of: slot) else { continue }
            children.change(place) { $0.waitsToLeave = false }
            return slot
        }
        return nil
    }

    /// Changes the source's half of a child's move.
    private mutating func change<R>(_ place: UInt32, _ body: (inout MoveSource) -> R) -> R? {
        guard var move = children[place]?.leaving else { return nil }
        let result = body(&move)
        children.change(place) { $0.move = .leaving(move) }
        return result
    }

    /// The child belongs elsewhere, and is here.
    mutating func considerMove(_ slot: Slot, to owner: NodeName, _ hub: inout HubContext) {
        mergeWaiting(slot, &hub)
        guard let place = children.place(of: slot), let child = children[place] else { return }
        if let move = child.leaving {
            if move.stage == .offered, move.due <= hub.now { offerAgain(place, &hub) }
            return
        }
        guard child.phase == .active || child.phase == .waiting, !child.isSuspended, !child.isMerging else { return }
        // A node that is to be empty asks the strategy anew.
        if child.staysUntil > hub.now, hub.drain == nil || child.failedMoves > 0 { return resumeWaiting(place, &hub) }
        guard canLeave else {
            if !child.waitsToLeave {
                moveQueue.append(child.slot)
                children.change(place) { $0.waitsToLeave = true }
            }
            return resumeWaiting(place, &hub)
        }
        offer(place, to: owner, &hub)
    }

    /// A child that cannot leave yet is restarted here in the meantime.
    private mutating func resumeWaiting(_ place: UInt32, _ hub: inout HubContext) {
        guard let child = children[place], child.phase == .waiting, child.restartAt <= hub.now else { return }
        restart(place, &hub)
    }

    /// - Parameters:
    ///   - tried: the targets that did not take it.
    ///   - kept: its state, if it has no instance.
    private mutating func offer(
        _ place: UInt32, to target: NodeName, tried: [NodeName] = [], kept: HandedState? = nil, _ hub: inout HubContext
    ) {
        guard let child = children[place], let id = instance(place, &hub)?.child else { return }
        let plan = plan(child, to: target, &hub)
        if let wait = plan.wait, hub.drain?.leaves != true {
            if let drain = hub.drain, hub.now.advanced(by: wait) >= drain.deadline { hub.keep(child.slot.slot, true) }
            return put(off: place, for: wait, &hub)
        }
        let epoch = hub.registry.mintEpoch(at: hub.now)
        let manner = kept == nil ? self.manner(of: child, plan, &hub) : .handover
        hub.step.announce(.redistributed(id, to: target))
        let move = MoveSource(
            to: target, under: epoch, manner, tried: tried, kept: kept ?? child.state?.state, at: hub.now)
        children.change(place) { $0.retention = plan.retention }
        children.change(place) { $0.move = .leaving(move) }
        show(place, &hub)
        wake(place, at: move.due, &hub)
        hub.step.send(.move(.offered(id, epoch, makesFirst: manner != .cold)), to: target)
    }

    /// What the hub's strategy says about a child that is to move.
    private mutating func plan(_ child: HostedChild, to target: NodeName, _ hub: inout HubContext) -> MovePlan {
        if let usual = hub.settings.migration as? HotSwap { return usual.plan }
        guard let wished = hub.registry.child(of: child.slot.slot), let member = hub.view?[target] else { return .stay }
        let cause: MoveCause = hub.drain != nil ? .drain : hub.isPlacedByHand(child.slot.slot) ? .asked : .ownerChanged
        let moving = MovingChild(
            id: wished.id, kind: wished.kind, metadata: wished.metadata, tags: wished.tags,
            handsOver: hub.settings.handovers.contains(wished.kind))
        return hub.settings.migration.plan(moving, to: member, because: cause)
    }

    private func manner(of child: HostedChild, _ plan: MovePlan, _ hub: inout HubContext) -> MoveManner {
        guard plan.isHot, let kind = hub.registry.kind(of: child.slot.slot) else { return .cold }
        if plan.handsOver, hub.settings.handovers.contains(kind) {
            // Without a state here its target has to look for one, in copies and stores, as after a crash.
            return child.phase == .active || child.state != nil ? .handover : .cold
        }
        // Otherwise the old instance goes on until the new one is there, and only one may own the child.
        return hub.settings.authority == .asked ? .cold : .makeFirst
    }

    /// The strategy has it stay for a while.
    private mutating func put(off place: UInt32, for wait: Duration, _ hub: inout HubContext) {
        let until = hub.now.advanced(by: wait)
        children.change(place) { child in
            child.failedMoves = 0
            child.staysUntil = until
        }
        wake(place, at: until, &hub)
        resumeWaiting(place, &hub)
    }

    /// No answer came: asked once more, and then somebody else.
    private mutating func offerAgain(_ place: UInt32, _ hub: inout HubContext) {
        guard let move = children[place]?.leaving, let child = children[place], let id = instance(place, &hub)?.child
        else {
            return
        }
        let kind = hub.registry.kind(of: child.slot.slot)
        let patience = (kind.map(hub.settings.startDeadline(of:)) ?? hub.settings.startDeadline) + Limits.offerAnswer
        let asksAgain =
            !isLost(move, child.slot.slot, &hub)
            && change(place) { $0.asksAgain(at: hub.now, patience: patience) } == true
        guard asksAgain, let due = children[place]?.leaving?.due else { return declined(place, &hub) }
        wake(place, at: due, &hub)
        hub.step.send(.move(.offered(id, move.epoch, makesFirst: move.manner != .cold)), to: move.target)
    }

    /// The target takes the child.
    mutating func accepted(_ child: ChildID, _ epoch: Epoch, by peer: NodeName, isMade: Bool, _ hub: inout HubContext) {
        guard let place = leaving(child, under: epoch, to: peer, &hub) else {
            rivalAccepted(epoch, by: peer)
            if isMade { hub.step.send(.move(.declined(child, epoch)), to: peer) }  // nobody will ever ask for it
            return
        }
        let (isRunning, mustLeave) = (phase(place) == .active, hub.drain?.leaves ?? false)
        perform(
            change(place) { $0.accepted(isMade: isMade, isRunning: isRunning, mustLeave: mustLeave) }, place, &hub)
    }

    /// Does what the source's half of a move says.
    private mutating func perform(_ action: MoveSource.Action?, _ place: UInt32, _ hub: inout HubContext) {
        guard let move = children[place]?.leaving, let instance = instance(place, &hub) else { return }
        switch action {
        case .nothing, nil: break
        case .seal:
            show(place, &hub)
            hub.step.seal(SealOrder(instance: instance, retention: children[place]?.retention ?? Limits.retention))
        case .end: order(place, .superseded(Route(node: move.target, epoch: move.epoch)), &hub)
        case .hand(let state):
            // Large states travel one after the other.
            let time = Duration.milliseconds(state.bytes.count * 1_000 / Limits.stateBytesPerSecond)
            statesArrived = max(statesArrived, hub.now).advanced(by: time)
            let due = statesArrived.advanced(by: Limits.pauseLimit)
            _ = change(place) { $0.due = due }
            show(place, &hub)
            wake(place, at: due, &hub)
            hub.step.send(.move(.state(instance.child, move.epoch, state)), to: move.target)
        case .commit: commit(place, move, &hub)
        case .giveUp: declined(place, &hub)
        }
    }

    /// Shows that the child is the target's: from here on it is, whatever happens.
    private mutating func commit(_ place: UInt32, _ move: MoveSource, _ hub: inout HubContext) {
        guard let child = children[place], let id = instance(place, &hub)?.child else { return }
        if hub.registry.desired(of: child.slot.slot) != .running, child.hasNoInstance || child.phase == .ending {
            return drop(place, &hub)
        }
        let hasInstance = child.phase == .active
        if !hasInstance { children.change(place) { $0.phase = .given } }
        let due = hub.now.advanced(by: Limits.offerAnswer)
        _ = change(place) { $0.due = due }
        wake(place, at: due, &hub)
        if hasInstance {
            order(place, .superseded(Route(node: move.target, epoch: move.epoch)), &hub)
        } else {
            show(place, &hub)
        }
        hub.hasUrgentNews = true
        hub.registry.tellDirectly(move.target, at: hub.now)
        release(id, under: child.epoch, &hub)
    }

    /// An instance that was to end for a move has ended.
    mutating func endedForMove(_ place: UInt32, _ hub: inout HubContext) {
        guard let child = children[place], let move = child.leaving else { return }
        guard hub.registry.desired(of: child.slot.slot) == .running else { return drop(place, &hub) }
        children.change(place) { $0.phase = .given }
        if move.stage == .ending { return perform(change(place) { $0.ended() }, place, &hub) }
        if isLost(move, child.slot.slot, &hub) { moveElsewhere(place, &hub) }
    }

    /// Its state was taken: it goes to the target, if that still waits for it.
    mutating func sealed(_ instance: InstanceID, _ state: HandedState, _ hub: inout HubContext) {
        hub.budget -= 1
        if state.isRival { return left(instance.child, under: instance.epoch, state, &hub) }
        guard let (place, slot) = find(instance, &hub), let move = children[place]?.leaving, phase(place) == .active
        else {
            return
        }
        if isLost(move, slot, &hub) { return declined(place, &hub) }
        perform(change(place) { $0.sealed(state) }, place, &hub)
    }

    /// It could not be sealed, or gave no state: it goes on here.
    mutating func notSealed(_ instance: InstanceID, _ why: SealFault, _ hub: inout HubContext) {
        hub.budget -= 1
        guard let (place, _) = find(instance, &hub), let move = children[place]?.leaving, move.stage == .sealing else {
            return
        }
        hub.step.tell(.moveFailed(instance.child, to: move.target, why))
        if case .tooLarge = why { return declined(place, rest: Limits.largeStateRest, &hub) }
        declined(place, &hub)
    }

    /// The target shows that it has the state.
    mutating func targetPrepared(_ slot: Slot, _ hub: inout HubContext) {
        guard let place = children.place(of: slot) else { return }
        perform(change(place) { $0.prepared() }, place, &hub)
    }

    /// This target does not take it: the next one is asked, or the child stays for a while.
    ///
    /// - Parameter rest: for how long at least, if no other target would take it either.
    mutating func declined(_ place: UInt32, rest: Duration? = nil, _ hub: inout HubContext) {
        guard let child = children[place], let move = child.leaving else { return }
        if move.stage != .offered, child.phase == .active { hub.step.unseal(instance(place, &hub)) }
        if let id = instance(place, &hub)?.child { hub.step.send(.move(.declined(id, move.epoch)), to: move.target) }
        let slot = child.slot.slot
        // Another node than its owner takes it only if it cannot stay: it would move twice for one change (L6).
        if rest == nil, hub.drain != nil, let next = move.next(among: others(for: slot, &hub)) {
            let kept = child.phase == .active ? nil : move.kept
            return offer(place, to: next, tried: move.tried, kept: kept, &hub)
        }
        stay(place, atLeast: rest ?? .zero, &hub)
    }

    /// The nodes that would own the child, the best first.
    private mutating func ranking(of slot: Slot, _ hub: inout HubContext) -> [NodeName] {
        hub.candidates.ranking(
            hash: hub.registry.hash(of: slot), kind: hub.registry.kind(of: slot), on: hub.nodes(of: slot))
    }

    /// The same, but for this one.
    private mutating func others(for slot: Slot, _ hub: inout HubContext) -> [NodeName] {
        ranking(of: slot, &hub).filter { $0 != hub.node && hub.view?.contains($0) == true }
    }

    /// Nobody takes it for now: it goes on here, unless this node is to run nothing more. What waited to be restarted still
    /// does; what had been given away begins again at once, with its state.
    private mutating func stay(_ place: UInt32, atLeast rest: Duration = .zero, _ hub: inout HubContext) {
        guard let child = children[place] else { return }
        let failures = Int(child.failedMoves) + (rest > .zero ? Limits.retriedMoves + 1 : 1)
        let until = hub.now.advanced(by: max(rest, MoveBackoff.wait(after: failures)))
        let kept = child.leaving?.kept.map { KeptState($0, since: hub.now) }
        children.change(place) { child in
            child.failedMoves = UInt8(clamping: failures)
            child.staysUntil = until
            child.move = nil
            if child.phase != .active { child.state = kept ?? child.state }
        }
        wake(place, at: until, &hub)
        if child.phase == .active { return show(place, &hub) }
        let restartAt = child.phase == .waiting ? child.restartAt : hub.now
        self.rest(place, until: hub.drain == nil ? restartAt : until, &hub)
    }

    /// The node to which it was given left before it ran there: it is begun on the next one, or here.
    private mutating func moveElsewhere(_ place: UInt32, _ hub: inout HubContext) {
        guard let child = children[place], let move = child.leaving, move.stage == .committed, child.phase == .given
        else {
            return
        }
        let slot = child.slot.slot
        if let next = ranking(of: slot, &hub).first, next != hub.node {
            children.change(place) { $0.phase = .waiting }
            return offer(place, to: next, tried: move.tried, kept: move.kept, &hub)
        }
        if hub.drain != nil { return stay(place, &hub) }
        let kept = move.kept.map { KeptState($0, since: hub.now) }
        children.change(place) { child in
            child.move = nil
            child.state = kept
        }
        restart(place, because: .move, &hub)
    }

    /// Whether the child will not run where it was given.
    func isLost(_ move: MoveSource, _ slot: Slot, _ hub: inout HubContext) -> Bool {
        hub.view?.contains(move.target) != true
            || hub.registry.kind(of: slot).map { hub.candidates.lacks($0, move.target) } ?? false
    }

    /// It runs where it went.
    mutating func arrived(_ slot: Slot, _ hub: inout HubContext) {
        guard let place = children.place(of: slot), let child = instance(place, &hub)?.child,
            let move = children[place]?.leaving
        else { return }
        if move.stage == .arrived { return forgetMove(place, move, &hub) }
        guard move.stage == .committed else { return }
        hub.drain?.moved += 1
        movesAtOnce = min(parallelMoves, movesAtOnce + 1)
        let until = hub.now.advanced(by: Limits.movedRecord)
        _ = change(place) { $0.arrived(until: until) }
        wake(place, at: until, &hub)
        hub.step.tell(.childMoved(child, from: hub.node, to: move.target))
    }

    /// The record of a move that is over goes when its time has come and its instance has ended.
    private mutating func forgetMove(_ place: UInt32, _ move: MoveSource, _ hub: inout HubContext) {
        guard phase(place) == .given, move.due <= hub.now || hub.view?.contains(move.target) != true else { return }
        drop(place, &hub)
    }

    /// Goes on with a move whose time has come, or whose target is lost.
    mutating func resume(_ move: MoveSource, _ place: UInt32, _ slot: Slot, _ hub: inout HubContext) {
        switch move.stage {
        case .offered: if let child = children[place] { abandonMove(of: place, child, &hub) }  // it stays after all
        case .sealing, .ending: break  // the instance answers
        case .handing:
            guard move.due <= hub.now || isLost(move, slot, &hub) else { return }
            if move.due <= hub.now { moveFewer() }
            declined(place, &hub)
        case .committed:
            if isLost(move, slot, &hub) { return moveElsewhere(place, &hub) }
            guard move.due <= hub.now, move.kept != nil, let child = instance(place, &hub)?.child else { return }
            // Should the target have lost what it was given, it says so.
            let due = hub.now.advanced(by: Limits.offerAnswer)
            _ = change(place) { $0.due = due }
            wake(place, at: due, &hub)
            hub.step.send(.move(.offered(child, move.epoch, makesFirst: true)), to: move.target)
        case .arrived: forgetMove(place, move, &hub)
        }
    }

    /// The child ends, begins anew or goes on otherwise: its move is over.
    mutating func abandonMove(of place: UInt32, _ child: HostedChild, reopens: Bool = false, _ hub: inout HubContext) {
        guard let move = child.leaving, let instance = instance(place, &hub) else { return }
        if reopens, move.holdsCallers, child.phase == .active { hub.step.unseal(instance) }
        if !move.isCommitted { hub.step.send(.move(.declined(instance.child, move.epoch)), to: move.target) }
        children.change(place) { $0.move = nil }
    }

    private mutating func leaving(_ child: ChildID, under epoch: Epoch, to target: NodeName, _ hub: inout HubContext)
        -> UInt32?
    {
        guard let slot = hub.registry.slot(of: child), let place = children.place(of: slot),
            let move = children[place]?.leaving, move.epoch == epoch, move.target == target
        else { return nil }
        return place
    }

    mutating func declined(
        _ child: ChildID, _ epoch: Epoch, by peer: NodeName, _ life: Incarnation, _ hub: inout HubContext
    ) {
        if let place = leaving(child, under: epoch, to: peer, &hub), let move = children[place]?.leaving {
            switch move.stage {
            case .offered, .handing: declined(place, &hub)
            case .sealing: break  // seen once the state is here
            case .committed: if move.kept != nil { moveElsewhere(place, &hub) }
            case .ending, .arrived: break
            }
        } else if let slot = hub.registry.slot(of: child), let place = children.place(of: slot),
            let arriving = children[place]?.arriving, arriving.id == epoch, arriving.life == life
        {
            // A later life of the source would say so of everything, and may have left its only state here.
            discard(place, &hub)
        }
    }
}
