// SPDX-License-Identifier: Apache-2.0

// Children that configurations name. Each member makes sure of them when it begins, which is no start that a user asked for:
// what somebody stopped stays stopped, for as long as any member names it.

extension HubMachine {
    /// Who was a member and named children may be gone.
    mutating func seeDeclarations() {
        guard declarations.see(otherLives, besides: Set(hub.settings.declared), at: hub.now) else { return }
        hub.due.add(.undeclared, at: hub.now.advanced(by: hub.settings.undeclared.time))
    }

    private var otherLives: Set<Incarnation> { hub.memberLives.subtracting(CollectionOfOne(hub.incarnation)) }

    /// Each member finds the same; who runs a child acts.
    mutating func findUndeclared() {
        let found = declarations.take(after: hub.settings.undeclared.time, others: otherLives, at: hub.now)
        for child in found {
            guard let slot = hub.registry.slot(of: child), hub.registry.desired(of: slot) == .running,
                let place = hosting.children.place(of: slot), hosting.phase(place) != .given
            else { continue }
            hub.step.tell(.undeclared(child))
            if hub.settings.undeclared.stops { hub.stopDesiring(of: slot) }
        }
        if declarations.isWaiting { hub.due.add(.undeclared, at: hub.now.advanced(by: hub.settings.undeclared.time)) }
    }
}
