// SPDX-License-Identifier: Apache-2.0

/// A batch of desired entries in the form that the store persists.
package struct DesiredRecords: Hashable, Sendable {
    /// New and updated entries.
    package var wishes: [DesiredChild] = []
    /// Entries that can be deleted, such as collected tombstones.
    package var forgotten: [DesiredKey] = []
    /// Tombstones at or below this stamp may have been collected.
    package var horizon = Stamp.zero

    package init(wishes: [DesiredChild] = [], forgotten: [DesiredKey] = [], horizon: Stamp = .zero) {
        self.wishes = wishes
        self.forgotten = forgotten
        self.horizon = horizon
    }
}

extension Registry {
    @inline(__always)
    package var hasUnrecorded: Bool {
        settings.isRecorded && (unrecorded.count > 0 || !forgotten.isEmpty || horizon != recordedHorizon)
    }

    /// The changes since the last call.
    package mutating func takeRecords() -> DesiredRecords {
        var records = DesiredRecords(forgotten: forgotten, horizon: horizon)
        forgotten = []
        recordedHorizon = horizon
        while let index = unrecorded.popFirst() {
            guard wishes[index].isUnrecorded else { continue }
            wishes[index].isUnrecorded = false
            if let wish = wish(of: Slot(index)) { records.wishes.append(wish) }
        }
        return records
    }

    /// Loads the entries persisted by an earlier run. Call it first. The cost is linear in the number of children.
    package mutating func recall(_ records: DesiredRecords, at now: Instant, into actions: inout [RegistryAction]) {
        for wish in records.wishes {
            guard case .newer(let slot) = take(wish, from: node, at: now, into: &actions) else { continue }
            wishes[slot.index].isUnrecorded = false
        }
        raise(records.horizon, from: node, at: now, into: &actions)
        recordedHorizon = horizon
    }

    mutating func noteUnrecorded(_ slot: Slot) {
        guard settings.isRecorded, !wishes[slot.index].isUnrecorded else { return }
        wishes[slot.index].isUnrecorded = true
        unrecorded.append(slot.index)
    }

    /// Queues the deletion of a stored entry that is about to be erased without a replacement.
    mutating func noteForgotten(_ slot: Slot) {
        guard settings.isRecorded, let key = key(of: slot) else { return }
        forgotten.append(key)
    }
}
