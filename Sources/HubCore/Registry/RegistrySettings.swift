// SPDX-License-Identifier: Apache-2.0

/// The intervals and limits of a ``Registry``. The simulator randomizes them.
///
/// ``Registry`` explains their terms.
package struct RegistrySettings: Equatable, Sendable {
    /// The interval between full exchanges with a member.
    package var antiEntropy: Duration = Limits.antiEntropyInterval
    /// How long a tombstone is kept, on this node's monotonic clock.
    package var tombstoneLifetime: Duration = Limits.tombstoneLifetime
    /// Above this count, the oldest tombstones are collected early, once they are replicated.
    package var tombstones: Int = Limits.tombstones
    /// Unacknowledged entries kept in the local log. A member that lags further needs an exchange.
    package var logRows: Int = Limits.desiredLogRows
    /// Removals kept per slice, or as many as the slice has copies if that is more. A peer that lags further needs a
    /// resync.
    package var removals: Int = Limits.sliceRemovals
    package var messageRows: Int = Limits.messageRows
    package var windowRows: Int = Limits.windowRows
    /// The timeout before unacknowledged deltas are resent. It doubles per attempt, up to 16 times this value.
    package var resend: Duration = Limits.resendDelay

    /// Whether this node gossips: it sends changes to a few members and relays those it receives.
    package var relaysChanges = false
    /// Whether desired entries are persisted.
    package var isRecorded = false
    /// Whether this node may run unregistered children.
    package var hasHashRange = false
    /// The kinds whose states a shared store keeps.
    package var storedKinds: Set<ProcessKind> = []
    /// See ``HubSettings/entities`` and ``HubSettings/declared``.
    var entities: Set<ProcessKind> = []
    var declared: Set<ChildID> = []
    /// The kinds whose children wait for a lost host, and for how long.
    package var lostNodeGrace: [ProcessKind: Duration] = [:]
    /// Whether the registry keeps ``NodeCosts``.
    package var countsCosts = false

    package init() {}
}
