// SPDX-License-Identifier: Apache-2.0

package import HubCore

/// What a restore does to one process, or would do in a preview. A state that it replaces is set aside, so that an
/// operator can put it back.
package struct RestoreChange: Codable, Sendable {
    package enum Action: String, Codable, CaseIterable, Sendable {
        case replace, add, remove, same, keep
        /// The process exists and may not be overwritten, so the restore fails.
        case refuse
    }

    /// How many timers, undelivered calls (`sends`) and idempotency keys the process has now that the backup lacks.
    package struct Losses: Codable, Sendable {
        /// Includes watches.
        package let timers: Int
        /// Includes activities.
        package let sends: Int
        package let keys: Int

        init(of old: SystemState, in new: SystemState) {
            timers =
                old.timers.values.count { !$0.isOfLibrary && new.timers[$0.name] == nil }
                + old.watches.all.count { new.watches[$0.start.child].isEmpty }
            sends = Set(old.allSends.map(\.id)).subtracting(new.allSends.map(\.id)).count
            keys = old.keys.keys.count { new.keys[$0] == nil }
        }
    }

    package let id: String
    package var action: Action
    var bytes: Int?
    package var isSetAside = false
    package var isUnreadable = false
    /// A call was still running, and its changes are not set aside.
    var isBusy = false
    /// How the current state differs from the backup's. Only a preview fills in this and `losses`.
    package var difference: StateDifference?
    package var losses: Losses?
    /// See ``BackupProgress/expired``. Only a preview sets this and the next.
    package var hasExpired: Bool?
    /// The process has stopped since the backup, and any idempotency keys that it has left are dropped.
    package var dropsLaterKeys: Bool?

    init(_ id: ChildID, _ action: Action) {
        self.id = id.rawValue
        self.action = action
    }

    /// Whether the process's current state cannot be put back: it is unreadable, was still changing, or was not set
    /// aside.
    package var isLost: Bool { isUnreadable || isBusy || lacksRoom }

    /// Whether the state was not set aside, because the hub has too many such states or the store has refused its size.
    package var lacksRoom: Bool { bytes != nil && !isSetAside }
}

/// A node's answer when it compares a batch of a backup with the hub.
package struct RestoreComparison: Codable, Sendable {
    var processes: [RestoreChange] = []
    /// The ids among `processes` that the hub's configuration declares. A restore never removes such a process.
    var declared: [String] = []
    /// How much room the hub had for set-aside states before this batch.
    package let room: ReplacementRoom
}
