// SPDX-License-Identifier: Apache-2.0

/// An entry in the queue of tombstones to collect. It is obsolete once the child has a newer desired entry.
struct Tombstone: Equatable, Sendable {
    var slot: UInt32
    var stamp: Stamp
    var due: Instant
    /// The position in the local log, or 0 if another node wrote the tombstone.
    var position: UInt64
}
