// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// The stored copies of one process's state, from all stores of a hub, and the one among them that the process would
/// start from if it were woken now.
struct StoredCopies {
    /// The states and tombstones that can be decoded.
    private(set) var all: [FoundCopy] = []
    /// The copy that the process would start from. It is usable only if `isUnreadable` is false.
    private(set) var winner: FoundCopy?
    /// Whether the newest record is damaged, or is of a later release.
    private(set) var isUndecodable = false
    /// The highest epoch in any record. A state that replaces these records needs a higher one.
    private(set) var epoch = Epoch.none

    init(_ states: [StoredState] = []) {
        var undecodable: [[UInt8]] = []
        for state in states {
            epoch = max(epoch, Epoch(bytes: state.version.prefix(16)) ?? .none)
            do { if let copy = try state.copy() { all.append(copy) } } catch { undecodable.append(state.version) }
        }
        // An undecodable record matters only if it is newer than all that could be decoded.
        isUndecodable = undecodable.contains { version in
            all.allSatisfy { $0.version.lexicographicallyPrecedes(version) }
        }
        winner = StateChoice(among: all).winner
        // `continues` is set if a copy holds only the later part of its journal. Prefer a complete copy that includes
        // everything in the damaged one.
        if let damaged = winner, damaged.state.continues != nil {
            winner = all.first { $0.state.continues == nil && $0.dominates(damaged) } ?? damaged
        }
    }

    /// Whether the newest state cannot be read in full. A damaged journal does not show if only the states' metadata
    /// was loaded.
    var isUnreadable: Bool { isUndecodable || winner?.state.continues != nil }

    /// Whether the process may exist although it runs nowhere. The state of a process that may sleep includes its
    /// specification (`child`), and an undecodable record might.
    var mayBeAsleep: Bool { isUndecodable || winner?.child != nil }
}
