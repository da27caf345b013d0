// SPDX-License-Identifier: Apache-2.0

/// Wishes as they are kept where they outlive every node.
package struct DesiredRecords: Hashable, Sendable {
    /// New ones, and later ones of the same children.
    package var wishes: [DesiredChild] = []
    /// Stops that nobody needs to know of any more.
    package var forgotten: [DesiredKey] = []
    /// Stops at or below it may be forgotten.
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

    /// What changed since the last time.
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

    /// Takes in what was recorded in an earlier life, before anything else is known: work in proportion to all children.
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

    /// The wish is about to be erased, and not for a later one.
    mutating func noteForgotten(_ slot: Slot) {
        guard settings.isRecorded, let key = key(of: slot) else { return }
        forgotten.append(key)
    }
}
