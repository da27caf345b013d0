// SPDX-License-Identifier: Apache-2.0

// Resolves *duplicates*: two instances of one child, as after a partition. Each publishes how many turns it has
// finished, which decides the survivor. The loser sends its state to the survivor, which may merge it. State that does
// not arrive within ``Limits/duplicateWaits`` is lost.
//
// The copies refuse epochs below the one that was last fenced. So the survivor is *renewed*: it gets an epoch above the
// loser's.
//
// `show` publishes a child's status in the registry, and `wake` sets a timer to recheck it. `hub.doubt` is `nil` once
// this node can trust its view.

extension Hosting {
    /// Gives the running instance a new epoch, and resumes it if it was suspended.
    ///
    /// - Parameter met: the epoch of the duplicate that it has won against, if any.
    mutating func renew(_ slot: Slot, met: Epoch?, _ hub: inout HubContext) {
        guard let index = children.index(of: slot), let old = instance(index, &hub), let child = children[index] else {
            return
        }
        let epoch = hub.registry.mintEpoch(at: hub.now)
        abandonMove(of: index, child, reopens: true, &hub)
        children.change(index) { child in
            if child.begun == .none { child.begun = old.epoch }
            child.take(unfenced: epoch)
            child.phase = .active
            child.turns = 0
            child.countedUntil = nil
            if let met { child.met = met }
        }
        show(index, &hub)
        hub.step.renew(RenewOrder(instance: old, epoch: epoch))
        resume(sealed: index, &hub)  // ends a suspension
        hub.step.tell(.deactivated(old, .stopped))
        let new = InstanceID(child: old.child, epoch: epoch)
        hub.step.tell(.activated(new, .restored(version: max(child.turns, 1) - 1, age: .zero), .failover))
        if let met { hub.step.tell(.conflictResolved(old.child, kept: epoch, ended: met)) }
    }

    /// Records that an instance's fence is complete. `isEmpty` means that it found no earlier state.
    mutating func fenced(_ instance: InstanceID, isEmpty: Bool, _ hub: inout HubContext) {
        guard let index = hub.registry.slot(of: instance.child).flatMap({ children.index(of: $0) }),
            children[index]?.runs(instance.epoch) == true
        else { return }
        children.change(index) { child in
            child.noteFenced(instance.epoch)
            if isEmpty { child.ownsState = true }
        }
        resendOfferIfStateOwned(index, &hub)
    }

    /// Handles replicas or a store that refuse the instance's state because they were promised to a higher epoch. If no
    /// instance with that epoch is known, this one gets a still higher epoch. Otherwise the two are resolved as
    /// duplicates.
    mutating func outranked(_ instance: InstanceID, by epoch: Epoch, _ hub: inout HubContext) {
        guard hub.registry.observe(epoch.stamp, from: hub.node, at: hub.now, into: &hub.step.actions),
            let (index, slot) = find(instance, &hub), let child = children[index], child.phase == .active,
            !child.mayPassivate
        else { return }
        children.change(index) { $0.outranker = epoch }
        guard child.leaving?.isCommitted != true, hub.doubt(about: .resuming) == nil,
            hub.duplicate(of: slot, against: child.epoch) == nil
        else { return }
        // An authority grants an epoch only to a new instance.
        if hub.settings.authority == .asked { endToRestart(slot, &hub) } else { renew(slot, met: nil, &hub) }
    }

    /// Requests the instance's turn count, which decides a conflict.
    mutating func count(_ slot: Slot, _ hub: inout HubContext) {
        guard let index = children.index(of: slot), let instance = instance(index, &hub),
            children[index]?.countedUntil == nil
        else { return }
        let until = hub.now.advanced(by: Limits.countTimeout)
        let duplicate = hub.duplicate(of: slot, against: instance.epoch) ?? Epoch.none
        children.change(index) {
            $0.countedUntil = until; $0.duplicate = duplicate
        }
        wake(index, at: until, &hub)
        hub.step.count(instance)
    }

    /// Whether the running instance has a conflict to resolve, or cannot tell yet.
    mutating func mayHaveDuplicate(_ slot: Slot, _ hub: inout HubContext) -> Bool {
        guard let child = children[slot], child.phase == .active else { return false }
        return child.isMerging || hub.doubt(about: .resuming) != nil
            || hub.duplicate(of: slot, against: child.epoch) != nil
    }

    /// Publishes the instance's turn count.
    mutating func counted(_ instance: InstanceID, _ turns: UInt64, _ hub: inout HubContext) {
        guard let (index, _) = find(instance, &hub), phase(index) == .active, children[index]?.countedUntil != nil
        else { return }
        children.change(index) { $0.turns = turns &+ 1 }
        show(index, &hub)
    }

    /// Ends a conflict once the duplicate is gone, and resets the count for the next one. If the duplicate had the
    /// higher epoch, and ended before its count arrived here, this instance is renewed to outrank it.
    mutating func endConflictIfDuplicateIsGone(_ slot: Slot, _ hub: inout HubContext) {
        guard let index = children.index(of: slot), children[index]?.countedUntil != nil, let child = children[index],
            child.phase == .active, hub.duplicate(of: slot, against: child.epoch) == nil,
            hub.doubt(about: .resuming) == nil
        else { return }
        if child.duplicate > child.epoch { return renew(slot, met: child.duplicate, &hub) }
        children.change(index) {
            $0.countedUntil = nil; $0.turns = 0
        }
        show(index, &hub)
    }

    /// Delivers or queues the state of an instance that lost a conflict.
    mutating func left(_ child: ChildID, under epoch: Epoch, _ state: HandedState, _ hub: inout HubContext) {
        guard let slot = hub.registry.slot(of: child) else { return }
        let start = children[slot].flatMap { $0.runs(epoch) ? $0.start : nil } ?? hub.registry.start(of: slot)
        var duplicate = DuplicateState(
            child: child, epoch: epoch, start: min(start, epoch.stamp), state: state,
            until: hub.now.advanced(by: Limits.duplicateWaits))
        var waiting = duplicates.removeValue(forKey: child)?.filter { $0.epoch != epoch } ?? []
        if !pass(on: &duplicate, &hub), waiting.count < Limits.waitingDuplicates {
            waiting.append(duplicate)
            hub.due.add(.child(hub.registry.reference(to: slot)), at: duplicate.until)
        }
        if !waiting.isEmpty { duplicates[child] = waiting }
    }

    /// Acknowledges and deduplicates a duplicate's state. The sender retries until it is acknowledged.
    mutating func received(
        duplicate state: HandedState, of child: ChildID, _ epoch: Epoch, from peer: NodeName, _ hub: inout HubContext
    ) {
        hub.step.send(.move(.accepted(child, epoch, isMade: false)), to: peer)
        let sender = Route(node: peer, epoch: epoch)
        guard receivedDuplicates.insert(sender).inserted else { return }
        duplicateOrder.append(sender)
        if duplicateOrder.count > Limits.receivedDuplicates, let oldest = duplicateOrder.popFirst() {
            receivedDuplicates.remove(oldest)
        }
        left(child, under: epoch, state, &hub)
    }

    /// Drops a state that the peer acknowledged. If the state later follows a moving child back here, it is accepted.
    mutating func duplicateAccepted(of child: ChildID, _ epoch: Epoch, by peer: NodeName) {
        guard let index = duplicates[child]?.firstIndex(where: { $0.epoch == epoch && $0.receiver == peer }) else {
            return
        }
        duplicates[child]?.remove(at: index)
        if duplicates[child] == [] { duplicates[child] = nil }
        receivedDuplicates.remove(Route(node: peer, epoch: epoch))
    }

    mutating func mergeDuplicateStates(_ slot: Slot, _ hub: inout HubContext) {
        if duplicates.isEmpty { return }
        let child = hub.registry.id(of: slot)
        for var duplicate in duplicates.removeValue(forKey: child) ?? [] {
            let isDone = pass(on: &duplicate, &hub)
            if !isDone { duplicates[child, default: []].append(duplicate) }
        }
    }

    /// Hands a loser's state to the survivor on this node, or sends it to the survivor's node.
    ///
    /// - Returns: whether this node is done with the state. If not, it tries again later.
    private mutating func pass(on duplicate: inout DuplicateState, _ hub: inout HubContext) -> Bool {
        guard duplicate.until > hub.now, let slot = hub.registry.slot(of: duplicate.child),
            hub.registry.desired(of: slot) == .running, !hub.registry.hasEnded(duplicate.start, of: slot)
        else { return true }
        if duplicate.receiver == nil, let index = children.index(of: slot), let child = children[index],
            child.phase == .active
        {
            // This instance is itself the loser, and its end is about to be reported.
            if duplicate.epoch == child.epoch { return false }
            // A moving child merges the state at its target.
            guard child.move == nil, !child.isMerging, !child.isSuspended else { return false }
            // The loser may have taken a higher epoch that this node never saw. Renew the survivor above it, so that
            // the loser's replicas and stored state do not win later.
            if duplicate.epoch > child.epoch, hub.settings.authority == .local,
                hub.registry.observe(duplicate.epoch.stamp, from: hub.node, at: hub.now, into: &hub.step.actions)
            {
                guard hub.doubt(about: .resuming) == nil else { return false }
                renew(slot, met: duplicate.epoch, &hub)
            }
            guard let instance = instance(index, &hub) else { return false }
            children.change(index) { $0.isMerging = true }
            hub.step.hand(HandoverOrder(instance: instance, state: duplicate.state))
            return true
        }
        guard duplicate.resendAt <= hub.now, let host = duplicate.receiver ?? hub.activation(of: slot)?.node,
            host != hub.node
        else { return false }
        let travel = Duration.milliseconds(duplicate.state.byteCount * 1_000 / Limits.stateBytesPerSecond)
        duplicate.receiver = host
        duplicate.resendAt = hub.now.advanced(by: Limits.pauseLimit + travel)
        hub.due.add(.child(hub.registry.reference(to: slot)), at: duplicate.resendAt)
        hub.step.send(.move(.state(duplicate.child, duplicate.epoch, duplicate.state)), to: host)
        return false
    }

    /// Notes that an instance has finished merging.
    ///
    /// - Returns: the child's slot, if its instance was merging a duplicate's state.
    mutating func endMerging(_ child: ChildID, _ hub: inout HubContext) -> Slot? {
        guard let slot = hub.registry.slot(of: child), let index = children.index(of: slot),
            children[index].map(\.isMerging) ?? false
        else { return nil }
        children.change(index) { $0.isMerging = false }
        return slot
    }
}

/// The state of an instance that lost a conflict.
struct DuplicateState: Equatable, Sendable {
    let child: ChildID
    let epoch: Epoch
    /// The start of that instance, or a later stamp. The state is dropped once that start has ended.
    let start: Stamp
    let state: HandedState
    /// When the state is dropped if no instance has taken it.
    let until: Instant
    /// The node that the state was sent to. Retries go only there, because no other node knows if it was merged.
    var receiver: NodeName?
    var resendAt = Instant(nanoseconds: .min)
}
