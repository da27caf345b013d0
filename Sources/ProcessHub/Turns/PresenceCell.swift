// SPDX-License-Identifier: Apache-2.0

internal import Synchronization

/// What an instance of a kind that tracks presence keeps in memory.
final class PresenceCell: Sendable {
    struct State {
        /// `nil` while nobody is present. A task counts their seconds for as long as they exist.
        var leases: Leases?
        /// The list may differ from the leases. Only a turn that finds them equal clears it, as a call may be undone.
        var owesTurn = false
    }

    let state = Mutex(State())

    var isAttended: Bool { state.withLock { $0.leases != nil } }
}
