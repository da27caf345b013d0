// SPDX-License-Identifier: Apache-2.0

// Queries by which a test cluster tells whether durability has work left, or has settled.
extension DurabilityMachine {
    /// Whether a lost member is about to be taken off the roster, the list of nodes that may hold states.
    ///
    /// This counts only where replicas are kept in memory, and at least two nodes are left to replace the lost ones.
    /// Directories take minutes to repair, and a lone node waits until another joins. No test could wait for either.
    package var isReplacingReplicaStores: Bool {
        settings.hasReplicas && settings.store == .none && placement.hasQuorum
            && !missingReplicaStores.isEmpty && roster.replicaStores.count - missingReplicaStores.count > 1
            && !awaitsLostReplicaStores
    }

    /// Returns whether all replicas have acknowledged the instance's last snapshot. Counting calls would not show that,
    /// because `run()` can change the state without one.
    package func hasCopiedLastSnapshot(of id: SnapshotStreamID) -> Bool {
        guard let stream = streams[id], let latest = stream.latest else { return true }
        return stream.source.hasAcknowledged(latest.number)
    }
}
