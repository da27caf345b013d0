// SPDX-License-Identifier: Apache-2.0

// Persists the registry's desired entries, which say which children should run, so that they survive a restart of the
// whole cluster. The registry only collects the changes, and its caller writes them to the store.

package struct DesiredRecords: Equatable, Sendable {
    /// New and updated entries.
    package var desiredEntries: [DesiredChild] = []
    /// Entries to delete from the store, such as garbage-collected tombstones.
    package var forgotten: [DesiredKey] = []
    /// Tombstones at or below this stamp may have been collected.
    package var horizon = Stamp.zero
    /// Whether this node must also write the entries of other nodes to a shared store, and not only its own.
    package var areForAll = false
    /// The members to wait for after a restart, if they have changed.
    package var members: [NodeName]?

    package init(desiredEntries: [DesiredChild] = [], forgotten: [DesiredKey] = [], horizon: Stamp = .zero) {
        self.desiredEntries = desiredEntries
        self.forgotten = forgotten
        self.horizon = horizon
    }
}

extension Registry {
    @inline(__always)
    package var hasUnrecorded: Bool {
        settings.isRecorded && (unrecorded.count > 0 || !forgotten.isEmpty || horizon != recordedHorizon)
    }

    /// Returns the changes since the last call, and clears them.
    package mutating func takeRecords() -> DesiredRecords {
        var records = DesiredRecords(forgotten: forgotten, horizon: horizon)
        forgotten = []
        recordedHorizon = horizon
        while let index = unrecorded.popFirst() {
            guard desiredEntries[index].isUnrecorded else { continue }
            desiredEntries[index].isUnrecorded = false
            // Skip the stop of an unregistered child, which only this node tracks.
            if hasLocalTombstone(Slot(index)), !isAsleep(Slot(index)) { continue }
            if let desiredEntry = desiredEntry(of: Slot(index)) { records.desiredEntries.append(desiredEntry) }
        }
        return records
    }

    /// Loads the entries persisted by an earlier boot. Call it first. The cost is linear in the number of children.
    package mutating func recall(_ records: DesiredRecords, at now: Instant, into actions: inout [RegistryAction]) {
        for desiredEntry in records.desiredEntries {
            guard case .newer(let slot) = take(desiredEntry, from: node, at: now, into: &actions) else { continue }
            desiredEntries[slot.index].isUnrecorded = false
        }
        raise(records.horizon, from: node, at: now, into: &actions)
        recordedHorizon = horizon
    }

    /// Queues the child's entry to be persisted.
    mutating func noteUnrecorded(_ slot: Slot) {
        guard settings.isRecorded, !desiredEntries[slot.index].isUnrecorded else { return }
        desiredEntries[slot.index].isUnrecorded = true
        unrecorded.append(slot.index)
    }

    /// Queues the deletion of a stored entry that is about to be erased without a replacement.
    mutating func noteForgotten(_ slot: Slot) {
        guard settings.isRecorded, let key = key(of: slot) else { return }
        forgotten.append(key)
    }
}
