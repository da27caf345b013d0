// SPDX-License-Identifier: Apache-2.0

// Instances of a node that may run nothing keep their states, and go on once it may and nobody else runs their children.

extension Hosting {
    /// Seals an instance where the node may run nothing, and opens it again.
    ///
    /// - Returns: whether that is all there is to be done about the child for now.
    mutating func staysSealed(_ slot: Slot, _ hub: inout HubContext) -> Bool {
        guard !hub.quorum.isIdle || hub.settings.authority == .asked, let place = children.place(of: slot),
            let child = children[place], child.phase == .active, hub.registry.desired(of: slot) == .running
        else { return false }
        if hub.isHalted {
            if !child.isSuspended { suspend(place, child, &hub) }
            return true
        }
        guard child.isSuspended else { return false }
        // Somebody may have taken it over, or this node was declared dead: then it goes on under a new epoch, or not at all.
        guard hub.mayGoOn() else { return true }
        if child.epoch.stamp < hub.lifeBegan || hub.rival(of: slot, against: child.epoch) != nil { return false }
        resume(sealed: place, &hub)
        return false
    }

    private mutating func suspend(_ place: UInt32, _ child: HostedChild, _ hub: inout HubContext) {
        abandonMove(of: place, child, reopens: true, &hub)
        children.change(place) { $0.isSuspended = true }
        show(place, &hub)
        if let instance = instance(place, &hub) { hub.step.suspend(instance) }
    }

    /// It serves again.
    mutating func resume(sealed place: UInt32, _ hub: inout HubContext) {
        guard children[place]?.isSuspended ?? false, let instance = instance(place, &hub) else { return }
        children.change(place) { $0.isSuspended = false }
        hub.step.resume(instance)
    }
}
