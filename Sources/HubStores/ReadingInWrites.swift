// SPDX-License-Identifier: Apache-2.0

/// A shared store that can read in the transaction of a write, which saves a round trip.
package protocol ReadingInWrites: HubStore {
    /// Writes like ``HubStore/write(_:)``, and returns records as they were at the moment of the last commit.
    ///
    /// It may leave out any of them, so only a read of its own shows that one is missing.
    func write(_ records: [StoredRecord], reading keys: [StoredRecord.Key]) async throws -> (
        refused: Set<StoredRecord.Key>, found: [StoredRecord]
    )
}
