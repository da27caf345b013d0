// SPDX-License-Identifier: Apache-2.0

// Keeps the state of a child between two instances, if no replica or store does. The child's entry has it for as long as
// the pause lasts, and gives it to the next instance or to the target of a move.
//
// A state that is dropped instead, as by a stop, goes back to the runtime, which delivers the sends in it.

extension Hosting {
    /// Takes the last state of an instance that has failed or is being restarted.
    mutating func keep(_ state: HandedState, of instance: InstanceID, _ kind: ProcessKind, _ hub: inout HubContext) {
        guard let index = hub.registry.slot(of: instance.child).flatMap({ children.index(of: $0) }),
            let child = children[index], child.runs(instance.epoch), !child.isFresh
        else { return hub.step.announce(.stateDropped(instance.child, kind, state)) }
        var kept = RetainedState(state, since: hub.now)
        kept.soleKind = kind
        children.change(index) { $0.state = kept }
    }

    /// Repeats a restart at once from the last saved state, because its instance could not apply a later one. That
    /// instance's failure then does not count. An update fails instead, because its arguments may be to blame.
    mutating func refusedState(_ instance: InstanceID, _ hub: inout HubContext) {
        guard let (index, slot) = find(instance, &hub), let child = children[index], child.phase == .starting,
            child.cause == .restart, !child.isFresh, updates[slot]?.stage != .trying
        else { return }
        startFresh(index, &hub)
        restart(index, &hub)
    }

    /// Discards a child's unsaved state, for the restart that follows.
    ///
    /// - Returns: `false` if that is not possible now.
    mutating func makeFresh(_ slot: Slot, _ hub: inout HubContext) -> Bool {
        guard let index = children.index(of: slot) else { return !hub.registry.hasForeignCopy(slot) }
        guard children[index]?.move == nil, phase(index) == .active || phase(index) == .waiting else { return false }
        startFresh(index, &hub)
        return true
    }

    private mutating func startFresh(_ index: UInt32, _ hub: inout HubContext) {
        dropState(index, &hub)
        children.change(index) { $0.isFresh = true }
    }

    mutating func dropState(_ index: UInt32, _ hub: inout HubContext) {
        guard let kept = children[index]?.state, let child = instance(index, &hub)?.child else { return }
        children.change(index) { $0.state = nil }
        if let kind = kept.soleKind { hub.step.announce(.stateDropped(child, kind, kept.state)) }
    }

    /// Offers the state of a waiting child to the instance that another node has started, as after a conflict.
    mutating func leaveStateToSurvivor(_ index: UInt32, _ hub: inout HubContext) {
        guard let child = children[index], child.move == nil, var kept = child.state, kept.soleKind != nil,
            let id = instance(index, &hub)?.child
        else { return }
        kept.state.isDuplicate = true
        left(id, under: child.epoch, kept.state, &hub)
    }
}
