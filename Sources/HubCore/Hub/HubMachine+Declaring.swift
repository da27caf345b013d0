// SPDX-License-Identifier: Apache-2.0

// Finds *undeclared* children: those that a member's configuration declared, and no remaining member's does. They are
// reported, and stopped if the settings say so.
//
// Each member starts the children that it declares when it boots. Unlike a user's start, that does not override a stop:
// the child stays stopped as long as any member declares it.

extension HubMachine {
    /// Schedules a check for undeclared children if a declaring member has left.
    mutating func seeDeclarations() {
        guard declarations.see(otherIncarnations, besides: Set(hub.settings.declared), at: hub.now) else { return }
        hub.due.add(.undeclared, at: hub.now.advanced(by: hub.settings.undeclared.time))
    }

    /// Whether this node or another member declares the child.
    func isDeclared(_ child: ChildID) -> Bool {
        hub.registry.settings.declared.contains(child) || declarations.contains(child)
    }

    private var otherIncarnations: Set<Incarnation> {
        hub.memberIncarnations.subtracting(CollectionOfOne(hub.incarnation))
    }

    /// Reports or stops the undeclared children that this node hosts. Every member finds the same ones.
    mutating func findUndeclared() {
        // During a partition, the declaring member may still run on the other side. Stop nothing yet.
        if hub.settings.undeclared.stops, hub.isOnSmallerSide { return hub.lostMembers.hasPostponedStop = true }
        if hub.settings.undeclared.stops, let end = hub.endOfWaitForLost { return hub.due.add(.undeclared, at: end) }
        let found = declarations.take(after: hub.settings.undeclared.time, others: otherIncarnations, at: hub.now)
        for child in found {
            // A child in the phase `given` has moved to another node.
            guard let slot = hub.registry.slot(of: child), hub.registry.desired(of: slot) == .running,
                let index = hosting.children.index(of: slot), hosting.phase(index) != .given
            else { continue }
            hub.step.tell(.undeclared(child))
            if hub.settings.undeclared.stops { hub.giveUp(slot, .abandoned, or: .abandoned) }
        }
        if declarations.isWaiting { hub.due.add(.undeclared, at: hub.now.advanced(by: hub.settings.undeclared.time)) }
    }
}
