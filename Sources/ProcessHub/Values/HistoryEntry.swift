// SPDX-License-Identifier: Apache-2.0

internal import HubWire

#if canImport(FoundationEssentials)
    public import FoundationEssentials
#else
    public import Foundation
#endif

/// One saved change of an entity. See <doc:History>.
public struct HistoryEntry<State: Sendable>: Sendable {
    /// Identifies the entry among those of its entity.
    public let id: String
    /// The key of the entity.
    public let key: String
    /// When the state was taken for its save.
    public let time: Date
    /// The label `version` of the entity's node.
    public let release: String?
    /// The calls whose changes were saved together in this entry.
    public let calls: [HistoryCall]
    /// The ``Entity/secretProperties`` that the calls changed. `before` and `after` show a fresh entity's values for
    /// them.
    public let changedSecrets: [String]
    /// The state before the calls; `nil` if the running release cannot decode it, or the store has lost it.
    public let before: State?
    /// The state after the calls; `nil` in the same cases, and after a stop.
    public let after: State?
    /// Whether the entity was stopped, which deleted its state.
    public let isStop: Bool
    /// Whether an unrecorded change, such as a restore, lies between the previous entry and this one.
    public let followsGap: Bool
}

/// Some entries of a history.
public struct HistoryPage<State: Sendable>: Sendable {
    /// The entries, newest first for each entity.
    public let entries: [HistoryEntry<State>]
    /// Pass it as `after` for the next page; `nil` at the end.
    public let next: String?
    /// On the first page of one entity, whether its state has changed without an entry since the newest one.
    public let endsInGap: Bool
}

/// A call that has changed an entity. Its arguments are not kept.
public struct HistoryCall: Hashable, Codable, Sendable {
    /// What has led to a call. The calls that its method makes have the same origin.
    public struct Origin: RawRepresentable, Hashable, Codable, Sendable {
        /// Its name in the HTTP API.
        public let rawValue: String

        /// An origin by its name.
        public init(rawValue: String) { self.rawValue = rawValue }

        /// A gateway's user, or that of ``withHistoryUser(_:isolation:_:)``.
        public static let user = Origin(rawValue: "user")
        /// A token of the admin API.
        public static let `operator` = Origin(rawValue: "operator")
        /// A timer.
        public static let timer = Origin(rawValue: "timer")
        /// A process that has sent the call through its outbox, or that answers such a call.
        public static let sender = Origin(rawValue: "sender")
        /// An activity.
        public static let activity = Origin(rawValue: "activity")
        /// A job.
        public static let job = Origin(rawValue: "job")
        /// Users who join or leave a ``PresenceTracking`` entity.
        public static let presence = Origin(rawValue: "presence")
        /// A transaction that has none of these origins.
        public static let transaction = Origin(rawValue: "transaction")
        /// Any other code.
        public static let code = Origin(rawValue: "code")
    }

    /// Such as `buy(_:)`. The library's own are in brackets, such as `(edit)`, `(stop)` and `(migration)`.
    public let method: String
    /// What caused the call.
    public let origin: Origin
    /// The name of the user, token, timer, sender, activity or job.
    ///
    /// The full-access token is called `(full access)`. An answer method has the name of its activity, or the id of the
    /// process that answers its send.
    public let name: String?
    /// The same text for all calls of one transaction, whichever entities they changed.
    public let transaction: String?
    /// How many such calls the entry has.
    public let count: Int

    init(_ call: PastCall) {
        method = call.method
        origin = Origin(rawValue: call.origin.sort)
        name = call.origin.name.isEmpty ? nil : call.origin.name
        transaction = call.origin.transaction == 0 ? nil : String(call.origin.transaction, radix: 36)
        count = call.count
    }
}
