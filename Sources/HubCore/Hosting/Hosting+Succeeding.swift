// SPDX-License-Identifier: Apache-2.0

// Handles an instance on this node whose child has an entry of a later start. `Registry+Starts.swift` has the rules.

extension Hosting {
    /// Ends the child's instance if its start has ended, and otherwise makes it an instance of the entry's start.
    mutating func followStart(of slot: Slot, _ hub: inout HubContext) {
        guard let index = children.index(of: slot), hub.registry.desired(of: slot) == .running,
            case let start = hub.registry.start(of: slot), start != .zero, children[index]?.start != start,
            let child = children[index], child.phase != .ending || child.copy.goesOn
        else { return }
        guard hub.registry.hasEnded(child.start, of: slot) else {
            children.change(index) { $0.start = start }
            if !hub.registry.isWithheld(slot) { show(index, &hub) }
            return
        }
        updates[slot] = nil
        end(slot, .stopped, &hub)
        hub.eraseState(of: child, succeededAt: start)
    }

    /// Forgets a child without an instance if its start has ended. Its failure or its own stop must not count for the
    /// later start.
    ///
    /// - Returns: whether it had.
    mutating func dropIfSucceeded(_ index: UInt32, _ hub: inout HubContext) -> Bool {
        guard let child = children[index], hub.hasSuccessor(child) else { return false }
        abandonMove(of: index, child, &hub)
        drop(index, &hub)
        return true
    }
}

extension HubContext {
    /// Erases the state of an instance whose id now has a kind without a state. That kind neither replaces the state nor
    /// erases it at its stop, so a later start would get it.
    fileprivate mutating func eraseState(of child: HostedChild, succeededAt start: Stamp) {
        let id = registry.id(of: child.slot.slot)
        guard settings.savedKinds != nil, !savesStop(of: id, child.slot.slot), restore.phase(of: id) == .open else {
            return
        }
        // A node that was away may not have heard of still later starts, whose states must stay.
        let wasAway = child.epoch.stamp < incarnationBegan || doubt(about: .resuming) != nil
        let last = wasAway ? min(child.epoch.stamp.time, start.time - 1) : child.epoch.stamp.time
        step.announce(.erased(StoppedChild(id, at: Stamp(erasingUpTo: last), kind: .standIn)))
    }

    /// Whether the hosted child's start has ended, and its id has been started again.
    @inline(__always)
    func hasSuccessor(_ child: HostedChild) -> Bool { registry.hasSuccessor(child.start, of: child.slot.slot) }
}
