// SPDX-License-Identifier: Apache-2.0

// Helpers to find the entry of a child that this node hosts, publish its status in the registry, and schedule its next
// check. An `index` is a position in `children`; a ``Slot`` is a position in the registry.

extension Hosting {
    /// Publishes the child's status in this node's part of the registry.
    mutating func show(_ index: UInt32, _ hub: inout HubContext) {
        guard let child = children[index] else { return }
        hub.registry.set(child.copy, of: child.slot.slot)
    }

    /// Reads the phase in a single access; see ``Pool/update(_:_:)``.
    @inline(__always)
    mutating func phase(_ index: UInt32) -> HostedChild.Phase? { children[index]?.phase }

    @inline(__always)
    mutating func set(_ phase: HostedChild.Phase, _ index: UInt32) {
        children.change(index) { $0.phase = phase }
    }

    /// The id of the child's current instance. Its `place` caches the index, to speed up `find`.
    mutating func instance(_ index: UInt32, _ hub: inout HubContext) -> InstanceID? {
        children[index].map { child in
            var instance = InstanceID(child: hub.registry.id(of: child.slot.slot), epoch: child.epoch)
            instance.place = index
            return instance
        }
    }

    /// The entry of an instance; `nil` for an earlier activation.
    mutating func find(_ instance: InstanceID, _ hub: inout HubContext) -> (index: UInt32, slot: Slot)? {
        // Epochs are unique, so a matching epoch validates the cached index.
        if instance.place < children.capacity, let child = children[instance.place], child.epoch == instance.epoch {
            return (instance.place, child.slot.slot)
        }
        guard let slot = hub.registry.slot(of: instance.child), let index = children.index(of: slot),
            children[index]?.epoch == instance.epoch
        else { return nil }
        return (index, slot)
    }

    /// Sets a timer to reconcile the child. This is not the wake of a sleeping process.
    mutating func wake(_ index: UInt32, at instant: Instant, _ hub: inout HubContext) {
        if let reference = children[index]?.slot { hub.due.add(.child(reference), at: instant) }
    }
}
