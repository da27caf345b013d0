// SPDX-License-Identifier: Apache-2.0

// How the registry stores a ``Copy``. A copy is a node's record that it has an instance of a child, with that
// instance's epoch and status.

/// One copy in a slice. Each row is linked into its slice's list, ordered by number, and into its child's chain.
struct CopyRow: Equatable, Sendable {
    var number: UInt64 = 0
    var epoch = Stamp.zero
    var start = Stamp.zero
    var child = UInt32.none
    var nextOfChild = UInt32.none
    var previous = UInt32.none
    var next = UInt32.none
    /// An index into `targets`, for a copy that is moving or has a version.
    var target = UInt32.none
    var slice: UInt16 = 0
    var status = Status.active
    /// Bits: `goesOn`, `mayHaveCursor`, `isLoose` and `isQueued`.
    var flags: UInt8 = 0

    /// The status of a ``Copy`` without its payload, which is in `target`. The raw values are used on the wire.
    enum Status: UInt8, Equatable, Sendable {
        case active = 0
        case moving = 1
        case moved = 2
        case prepared = 3
        case passive = 4
        case starting = 5
        case idle = 6
    }

    /// `false` if the instance is ending, and no other follows it on its node.
    var goesOn: Bool {
        get { flags & 1 != 0 }
        set { flags = newValue ? flags | 1 : flags & ~1 }
    }

    /// Whether this node's starting copy has no instance yet, because it waits for its turn or for the authority. Peers
    /// are not told.
    var isQueued: Bool {
        get { flags & 8 != 0 }
        set { flags = newValue ? flags | 8 : flags & ~8 }
    }

    /// Whether a transfer of the slice may point at this row, and must be adjusted when the row is unlinked.
    var mayHaveCursor: Bool {
        get { flags & 2 != 0 }
        set { flags = newValue ? flags | 2 : flags & ~2 }
    }

    /// Whether the row arrived out of order, or is unregistered. It is valid, but linked into the slice's `loose` list.
    var isLoose: Bool {
        get { flags & 4 != 0 }
        set { flags = newValue ? flags | 4 : flags & ~4 }
    }

    /// This row's contribution to the slice's hash.
    func digest(_ childHash: UInt64) -> UInt64 {
        Mix.finish(childHash ^ Mix.finish(number ^ Mix.finish(epoch.time) &+ UInt64(status.rawValue)))
    }
}

/// Rarely used fields of a copy: the target node and epoch of a move, and the state version.
struct CopyTarget: Equatable, Sendable {
    var node: NodeName?
    var epoch = Epoch.none
    var version: UInt64 = 0
}
