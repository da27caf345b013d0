// SPDX-License-Identifier: Apache-2.0

// Deferred moves: an instance may ask that its moves wait, as a game does until its round is over. A move then waits
// until the instance is ready, its limit has passed, or a drain's deadline is near. So does an update of its arguments.
//
// A tree's move is that of its root, which waits for the deferrals of all its processes. The descendants then follow.

/// An instance's request to stay on its node for now. It ends with that instance.
package struct MoveDeferral: Hashable, Sendable {
    var limit: Duration
    /// When the instance was told that it ends for a move or an update.
    var told: Instant?
    var update: DeferredUpdate?
}

struct DeferredUpdate: Hashable, Sendable {
    let operation: RequestID
    let since: Instant
    /// When its requester must be answered.
    let deadline: Instant
}

/// A move that is due, and has met a deferral.
struct WaitingMove: Hashable, Sendable {
    let since: Instant
    var until: Instant
    /// The process with the longest deferral.
    var holder: Slot
}

extension Hosting {
    /// Records an instance's request that its moves wait.
    ///
    /// - Parameter limit: `nil` if the instance is ready to move.
    /// - Returns: the child, if a move or an update has waited for it.
    mutating func deferMoves(of instance: InstanceID, atMost limit: Duration?, _ hub: inout HubContext) -> Slot? {
        guard let (index, slot) = find(instance, &hub) else { return nil }
        let old = children[index]?.deferral
        children.change(index) { $0.deferral = limit.map { MoveDeferral(limit: $0, update: old?.update) } }
        // Asking again does not prolong the wait of a move.
        let mover = hub.mover(of: slot)
        guard let move = children[mover]?.deferredMove else { return old?.update == nil ? nil : slot }
        if let limit { tell(index, endsAt: hub.end(of: limit, since: move.since), &hub) }
        return slot
    }

    /// Returns how much longer a due move waits for deferrals, and records that wait; `nil` if the move may begin.
    ///
    /// A move does not wait if this node is unable to host, or for a process that has a penalty for crashing a node.
    /// During a drain, the wait ends early enough to leave time for the move itself.
    mutating func deferral(of index: UInt32, to target: NodeName, _ hub: inout HubContext) -> Duration? {
        guard let child = children[index], case let slot = child.slot.slot, hub.mover(of: slot) == slot else {
            return nil
        }
        let since = child.deferredMove?.since ?? hub.now
        var move: WaitingMove?
        for member in movingWith(slot, &hub) {
            guard let position = children.index(of: member), let limit = limit(of: member, &hub) else { continue }
            let until = hub.end(of: limit, since: since)
            if until > hub.now {
                tell(position, endsAt: until, &hub)
            } else if since.advanced(by: limit) > hub.now {
                overruleDeferral(position, &hub)
            }
            if move.map({ until > $0.until }) ?? true { move = WaitingMove(since: since, until: until, holder: member) }
        }
        if move != child.deferredMove { children.change(index) { $0.deferredMove = move } }
        guard let move, move.until > hub.now else { return nil }
        let wait = hub.now.duration(to: move.until)
        if child.deferredMove == nil {
            hub.step.tell(.moveDeferred(hub.registry.id(of: slot), to: target, atMost: wait))
        }
        return wait
    }

    /// The child, and the descendants whose moves follow its own.
    private func movingWith(_ slot: Slot, _ hub: inout HubContext) -> [Slot] {
        hub.hasMemberWithoutOrder || !hub.registry.hasChildren(slot)
            ? [slot] : [slot] + hub.registry.descendants(of: slot)
    }

    private func limit(of slot: Slot, _ hub: inout HubContext) -> Duration? {
        guard let child = children[slot], let deferral = child.deferral, child.phase == .active, !child.isSuspended,
            !hub.isEvacuating, hub.penalty(of: slot) == nil
        else { return nil }
        return deferral.limit
    }

    /// Tells a deferring instance how long it has left, if that is news.
    private mutating func tell(_ index: UInt32, endsAt end: Instant?, _ hub: inout HubContext) {
        guard let deferral = children[index]?.deferral, deferral.told != end, let instance = instance(index, &hub)
        else { return }
        children.change(index) { $0.deferral?.told = end }
        hub.step.tell(.moveIsDue(instance, within: end.map { max(.zero, hub.now.duration(to: $0)) }))
    }

    /// Ends a deferral, if the instance has one, because a drain cannot wait for it.
    mutating func overruleDeferral(_ index: UInt32, _ hub: inout HubContext) {
        guard let child = children[index], child.deferral != nil, child.phase == .active else { return }
        tell(index, endsAt: hub.now, &hub)
        children.change(index) { $0.deferral = nil }
        hub.step.tell(.deferralOverruled(hub.registry.id(of: child.slot.slot)))
    }

    /// Has a tree's waiting move decided anew, if this is the process that it has waited for.
    mutating func recheckDeferredMove(heldBy slot: Slot, _ hub: inout HubContext) {
        let root = hub.mover(of: slot)
        if root != slot, children[root]?.deferredMove?.holder == slot { hub.registry.touch(root) }
    }

    /// Forgets a waiting move because the child belongs here again. Its next move may wait for the whole limit.
    mutating func forgetDeferredMove(_ index: UInt32, _ hub: inout HubContext) {
        guard let child = children[index], child.deferredMove != nil else { return }
        children.change(index) { child in
            child.deferredMove = nil
            child.staysUntil = Instant(nanoseconds: .min)
        }
        for member in movingWith(child.slot.slot, &hub).compactMap(children.index(of:)) {
            tell(member, endsAt: nil, &hub)
        }
    }
}

// MARK: - Updates

extension Hosting {
    enum UpdateVerdict { case goesOn, waits, fails }

    /// Decides whether an update must wait for the instance's deferral. It fails just before its deadline, so that its
    /// requester learns why.
    mutating func deferUpdate(of slot: Slot, _ request: OperationRequest, _ hub: inout HubContext) -> UpdateVerdict {
        guard let index = children.index(of: slot), let limit = limit(of: slot, &hub) else { return .goesOn }
        let known = children[index]?.deferral?.update
        let deadline = hub.now.advanced(by: request.remaining - min(hub.timeToAnswer, request.remaining / 4))
        // Updates that overlap have been due since the first of them.
        let since = known.flatMap { $0.deadline >= hub.now ? $0.since : nil } ?? hub.now
        let new = DeferredUpdate(operation: request.operation, since: since, deadline: deadline)
        let update = known.flatMap { $0.operation == request.operation ? $0 : nil } ?? new
        let end = update.since.advanced(by: limit)
        let verdict: UpdateVerdict = update.deadline <= hub.now ? .fails : end <= hub.now ? .goesOn : .waits
        children.change(index) { $0.deferral?.update = update }
        if children[hub.mover(of: slot)]?.deferredMove == nil {
            tell(index, endsAt: verdict == .fails ? nil : end, &hub)
        }
        if verdict == .waits { wake(index, at: min(end, update.deadline), &hub) }
        return verdict
    }
}

extension HubContext {
    /// The process whose move decides that of the child: its root, or else the child itself.
    fileprivate mutating func mover(of slot: Slot) -> Slot { followsHost(slot) ? placingRow(of: slot) : slot }

    fileprivate func end(of limit: Duration, since: Instant) -> Instant {
        min(since.advanced(by: limit), drain?.lastMoves ?? .distantFuture)
    }

    /// How long before its deadline an operation is told that it has met a deferral.
    var timeToAnswer: Duration { Limits.deferralAnswer * max(1, settings.distance) }
}
