// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// The error for records that exceed a store's size limit. The rest of the write has been applied.
public struct OversizedRecords: Error, Hashable, Sendable, CustomStringConvertible {
    /// The value size of each oversized record, in bytes.
    public let sizes: [StoredRecord.Key: Int]
    /// The maximum value size.
    public let limitBytes: Int
    /// The other records of the write that were rejected as stale.
    public let refused: Set<StoredRecord.Key>

    /// Creates the error that a store throws after it has written the records that fit.
    public init(sizes: [StoredRecord.Key: Int], limitBytes: Int, refused: Set<StoredRecord.Key> = []) {
        self.sizes = sizes
        self.limitBytes = limitBytes
        self.refused = refused
    }

    public var description: String {
        let largest = sizes.max { $0.value < $1.value }
        let others = sizes.count > 1 ? ", and \(sizes.count - 1) more are too large" : ""
        return "\(largest.map { text(of: $0.key.child, $0.value) } ?? "")\(others)"
    }

    /// The error message for a record; `nil` unless it was oversized.
    package func reason(for key: StoredRecord.Key) -> String? { sizes[key].map { text(of: key.child, $0) } }

    private func text(of child: ChildID, _ bytes: Int) -> String {
        "the record of \(child) has \(bytes) bytes; the store's limit is \(limitBytes)"
    }
}
