// SPDX-License-Identifier: Apache-2.0

extension DurabilityMachine {
    /// Whether a lost member still counts as a keeper of replicas, although it is about to be taken off the roster.
    /// With a directory, that waits for a repair, and so for much longer. A last keeper waits for another.
    package var isReplacingKeepers: Bool {
        settings.hasReplicas && settings.store == .none && !settings.neverGuesses && placement.hasQuorum
            && !missingKeepers.isEmpty && roster.keepers.count - missingKeepers.count > 1 && !awaitsLostKeepers
    }

    /// Whether the copies have the instance's last snapshot, which `run()` may have changed without a turn.
    package func hasCopiedLastSnapshot(of id: FlowID) -> Bool {
        guard let flow = flows[id], let latest = flow.latest else { return true }
        return flow.source.hasAcknowledged(latest.number)
    }
}
