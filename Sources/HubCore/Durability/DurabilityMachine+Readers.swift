// SPDX-License-Identifier: Apache-2.0

// Decides which state of a sleeping process the readers of its events may see.
//
// The newest state that a lookup finds may be that of a call which was never answered. If too few stores have it, the
// next wake can miss it, and would undo its events.
extension DurabilityMachine {
    /// Returns the newest state that the next wake is sure to find. `fence` is the lookup with the stores' answers, and
    /// `choice` the best state among them.
    func stateForReaders(_ choice: StateChoice, in fence: Fence, hasHeardAll: Bool) -> Recovery {
        guard let newest = choice.winner, let kind = newest.child?.kind, settings.kinds[kind]?.isSynchronous != false
        else { return .found(choice.winner) }
        switch settings.store {
        case .none:
            return .found(newest)
        case .shared:
            let saved = fence.found.filter { $0.isErased || $0.version == fence.storedVersion }
            return .found(StateChoice(among: saved).winner)
        case .local:
            // A repair copies the states of unanswered calls too, and a silent directory may have a later instance's.
            let confirmed = hasHeardAll ? fence.lastConfirmed(upTo: newest) : nil
            return confirmed?.number == newest.number ? .found(newest) : .unconfirmed(newest, confirmed: confirmed)
        }
    }
}

extension Fence {
    /// Returns the last state of `newest`'s instance that is on as many nodes' disks as a reply needs. A node with a
    /// later state of that instance counts too.
    fileprivate func lastConfirmed(upTo newest: FoundCopy) -> FoundCopy? {
        let needed = max(1, Int(newest.point.lineage.copies))
        let states = saved.values.filter { $0.epoch == newest.epoch }.sorted { $0.number > $1.number }
        return states.dropFirst(needed - 1).first
    }
}
