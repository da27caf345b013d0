// SPDX-License-Identifier: Apache-2.0

public import Distributed
internal import HubCore

/// An entity that knows which users follow it through a gateway.
///
/// A user is present while any of their tabs or apps follows one of its live values. See <doc:Presence>.
///
/// Every 4 seconds, each gateway tells the entity who follows it, in a call named `(presence)`. A leave is reported
/// like this:
///
/// - If the user closes their last tab or stops following: after about 7 seconds, or up to 20 if their previous stream
///   was at another gateway. A hidden tab stays present, unless the browser freezes or discards it.
/// - If the user reconnects within 5 seconds, or within 14 after a gateway has ended: never.
/// - If the client does not come back, or its gateway cannot reach the entity: within 20 seconds.
/// - If all nodes crash, and the hub has a store: 20 seconds after the restart, for the users who have not come back.
/// - If a device loses its network without closing the connection: within a minute.
/// - If the entity is stopped or erased: never. It forgets who was present, and users who still follow it join the
///   fresh entity.
public protocol PresenceTracking: Entity, Publishing {
    /// Tells the entity who has come and gone. It runs like a call, and is saved together with ``present``.
    ///
    /// - Parameters:
    ///   - joined: the ids of the users who were not present before, sorted.
    ///   - left: those of the users who no longer are, sorted.
    func presenceChanged(joined: [String], left: [String]) async
}

extension PresenceTracking {
    /// The ids of the users who are present, sorted. In ``presenceChanged(joined:left:)``, it includes the change.
    public var present: [String] { id.info.flatMap(actorSystem.calls.presenceList)?.users ?? [] }

    /// By default, it does nothing.
    public func presenceChanged(joined: [String], left: [String]) async {}

    /// Sends the entity a gateway's report of the users who follow it there.
    package nonisolated func tell(_ report: PresenceReport) async throws {
        try await actorSystem.calls.send(report, to: id, of: Self.kind)
    }

    static var presenceExecutor: TargetExecutor {
        { actor, _, arguments, _ in
            let report: PresenceReport = try arguments.decodeNextArgument()
            try await (actor as? Self)?.whenLocal { try await $0.hear(report) }
        }
    }

    /// Applies a gateway's report: saves the new list of present users, and calls `presenceChanged` if anyone came or
    /// left. The list is saved as the argument of a library timer.
    private func hear(_ report: PresenceReport) async throws {
        guard let info = id.info, let instance = info.instance else { return }
        let calls = actorSystem.calls
        let old = calls.presenceList(of: info) ?? PresenceList(since: calls.wall)
        let new = calls.lease(to: old, at: instance, hearing: report)
        if new == old { return }
        let users = Set(new.users)
        let joined = users.subtracting(old.users).sorted()
        let left = old.users.filter { !users.contains($0) }
        let timer = try SavedTimer(new, with: calls.codec)
        try changeScheduler { scheduler throws(HubError) in
            if users.isEmpty { scheduler.cancel(timer: timer.name) } else { try scheduler.schedule(timer) }
        }
        if joined.isEmpty, left.isEmpty { return }
        await presenceChanged(joined: joined, left: left)
    }
}
