// SPDX-License-Identifier: Apache-2.0

extension HubMachine {
    /// Whether this node has begun to stop the children that it could not move, and no member takes this child either.
    package mutating func hasNoTaker(for child: ChildID) -> Bool {
        guard hub.drain?.failed.isEmpty == false, let slot = hub.registry.slot(of: child) else { return false }
        return hub.candidates.isEmpty || (hub.owner(of: slot) == nil && !hub.isPlacedLater(slot))
    }
}
