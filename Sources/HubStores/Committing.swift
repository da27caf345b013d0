// SPDX-License-Identifier: Apache-2.0

/// A store that can write several records atomically, as transactions need. Its ordinary writes also store a record
/// atomically with the records that are attached to it as ``StoredRecord/sameCommitRows``.
package protocol Committing: HubStore {
    /// Writes each group whole, unless ``HubStore/write(_:)`` would refuse one of its records. Neither a crash nor a
    /// dump leaves a part of a group.
    ///
    /// - Parameter groups: each has a key at most once. Those that share a key take effect in their order.
    /// - Returns: whether each group is written. A driver may repeat a statement, so a group that is refused may have
    ///   been written before. After an error, any group may be written, even later.
    func commit(_ groups: [[StoredRecord]]) async throws -> [Bool]
}
