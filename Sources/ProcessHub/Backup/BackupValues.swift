// SPDX-License-Identifier: Apache-2.0

public import HubCore

/// How to take a backup.
public struct BackupOptions: Hashable, Sendable {
    /// Whether *sends*, the calls that processes have saved for later delivery, stay in their outboxes until the backup
    /// ends, so that a restore neither loses nor repeats one.
    ///
    /// A hub that allows transactions refuses a backup with this option. A backup without it may contain half of a
    /// transaction.
    public var holdsDeliveries: Bool

    /// Creates options; by default, deliveries are held back.
    public init(holdsDeliveries: Bool = true) { self.holdsDeliveries = holdsDeliveries }
}

/// How to restore a backup.
public struct RestoreOptions: Hashable, Sendable {
    /// What to do about processes of the backup that exist in the hub, awake or asleep.
    public enum Existing: String, Hashable, Sendable {
        /// Fail before anything is written.
        case refuse
        /// Leave them as they are, and restore the others.
        case keep
        /// Set their states aside, stop them, and restore them. See ``Hub/replacedStates()``.
        case overwrite
    }

    /// What to do about processes that already exist; by default, the restore fails.
    public var existing: Existing
    /// The only process to restore; `nil` for all.
    public var only: ChildID?
    /// The processes to restore together, at most 1,000, beside ``only``. If both are `nil`, all are restored.
    public var ids: Set<ChildID>?
    /// Whether to stop the processes that the backup lacks too, after setting their states aside. Declared children
    /// stay. It needs ``Existing/overwrite``, and cannot be combined with ``only`` or ``ids``.
    public var removesOthers: Bool
    /// Whether to restore only some processes of a hub with transactions, although that can leave half of one. Such a
    /// hub needs it with ``only``, ``ids`` and ``Existing/keep``. It also lets a restore replace states for good that
    /// the hub has no room to set aside.
    public var force = false

    /// Creates options; by default, all processes are restored, and none of them may exist.
    public init(existing: Existing = .refuse, only: ChildID? = nil, removesOthers: Bool = false) {
        self.existing = existing
        self.only = only
        self.removesOthers = removesOthers
    }

    /// Creates options to restore some processes together, so that the sends between them are delivered.
    public init(existing: Existing = .refuse, ids: Set<ChildID>) {
        self.init(existing: existing)
        self.ids = ids
    }

    /// The ids in `only` and `ids` together; `nil` if all processes are restored.
    package var chosen: Set<ChildID>? { only.map { Set([$0]).union(ids ?? []) } ?? ids }
    /// `chosen`, plus the outbox drainer of each.
    var wanted: Set<ChildID>? { chosen.map { $0.union($0.map(\.drainer)) } }

    func validate() throws(HubError) {
        guard let chosen else { return }
        guard (1...Limits.restoredIDs).contains(chosen.count) else {
            let why = "a restore takes 1 to \(Limits.restoredIDs) ids, not \(chosen.count)"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
        for id in ids ?? [] { try id.validate() }
    }
}

/// How far a backup or a restore has come.
public struct BackupProgress: Hashable, Sendable {
    /// The processes that were written so far.
    public let processes: Int
    /// From 0 to 1, including the checks before a restore; `nil` during a backup, whose size is not known ahead.
    public let fraction: Double?
    /// The restored sends that are given up, because their receivers were not restored and may have run them. Each ends
    /// in its answer method or as a dead letter, with ``Outcome/unknown``.
    public internal(set) var givenUpSends = 0
    /// The states that the restore has replaced and set aside. See ``Hub/replacedStates()``.
    public internal(set) var statesSetAside = 0
    /// The states that the restore has replaced for good, because they were unreadable, or it was forced to.
    public internal(set) var statesLost = 0
    /// The restored entities whose ``Entity/expiry`` has passed since the backup. They are removed again.
    public internal(set) var expired = 0

    /// Those of ``statesLost`` that were readable. The restore then fails at its end, unless it is forced.
    package internal(set) var readableStatesLost = 0

    package var warnings: [String] {
        let all = [
            (statesLost, "of the replaced states are lost: they were unreadable, or found no room"),
            (
                givenUpSends,
                "of the restored sends may have arrived already, and will not be repeated. Each becomes a dead letter, "
                    + "or its answer method is told; see `phub set-aside`"
            ),
            (expired, "of the restored entities have expired since the backup, and are removed again"),
        ]
        return all.filter { $0.0 > 0 }.map { "\($0) \($1)" }
    }
}

/// A backup file cannot be written or used.
public struct BackupError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The file that could not be written or read.
    public let path: String
    /// What is wrong, such as "it is cut off".
    public let reason: String

    public var description: String { "\(path): \(reason)".escaped }
}

/// A backup lacks processes whose stored states cannot be read. It has all others, and restores like any backup.
public struct IncompleteBackup: Error, Hashable, Sendable, CustomStringConvertible {
    /// The file that was written: the requested path with `.incomplete` appended.
    public let path: String
    /// The number of processes in the file.
    public let processes: Int
    /// The processes that were left out. Their states are damaged, or only a later release can read them.
    public let unreadable: [ProcessID]

    public var description: String {
        let named = unreadable.prefix(20).map(\.description).joined(separator: ", ")
        let more = unreadable.count > 20 ? " and \(unreadable.count - 20) more" : ""
        return "the stored states of \(named)\(more) cannot be read; the other processes are in \(path)".escaped
    }
}

extension HubError {
    init(existing child: ChildID, in hub: HubID) {
        self.init(
            .alreadyStarted, "\(child) exists in hub \(hub), and the restore may not overwrite it",
            outcome: .notExecuted)
    }
}
