// SPDX-License-Identifier: Apache-2.0

package import HubCore
internal import Logging

/// Backups. See <doc:BackingUp>.
extension Hub {
    /// Writes every process to a file while the hub runs, with its specification and its last saved state.
    ///
    /// It wakes no process. Calls go on, but by default the delivery of sends (calls in the outboxes of processes)
    /// pauses until the backup ends. The file appears under its name, replacing an earlier one, only once it is
    /// complete.
    ///
    /// - Parameters:
    ///   - path: the file, which only its owner can read.
    ///   - options: whether to hold back deliveries.
    ///   - isolation: the actor on which `progress` runs; by default, the caller's.
    ///   - progress: called after each page.
    /// - Returns: the number of processes in the file.
    /// - Throws: ``IncompleteBackup`` if some states cannot be read, after it has written the others to another file.
    ///   ``BackupError`` if the file cannot be written, and ``HubError`` as ``stored(kind:after:limit:)`` does, if
    ///   the hub has no store, or if the pause of deliveries lapses, as when a member joins or leaves.
    @discardableResult
    public func backup(
        to path: String, options: BackupOptions = BackupOptions(), isolation: isolated (any Actor)? = #isolation,
        progress: (BackupProgress) -> Void = { _ in }
    ) async throws -> Int {
        try await ProgressRelay.run(progress, on: isolation) { relay in
            try await Backup.write([id], to: path, from: OwnHub(hub: self), options, progress: relay.tell)
        }
    }

    /// Adds this hub's processes from a backup to the running hub.
    ///
    /// The processes get new epochs (fencing tokens). The whole file is checked before anything is written. From then
    /// on, calls and starts fail with ``HubError/Code/notStored``, and sends and timers wait. If the restore fails half
    /// way or its task is cancelled, they keep failing until you call ``cancelRestore()`` or repeat the restore. Repeat
    /// it with ``RestoreOptions/Existing/keep``, or with ``RestoreOptions/Existing/overwrite`` if you used that.
    ///
    /// A send whose receiver is not restored with it is given up. The last `progress` has their number in
    /// ``BackupProgress/givenUpSends``, beside the other reasons to look at the result. The node logs a warning for
    /// each.
    ///
    /// - Returns: the number of processes that were restored.
    /// - Throws: ``BackupError`` if the file is damaged or lacks the hub or the id. ``HubError``:
    ///   ``HubError/Code/alreadyStarted`` for a process that exists, ``HubError/Code/unknownKind`` for a kind that no
    ///   member runs, ``HubError/Code/notStored``, and others. If a readable state could not be set aside, it
    ///   finishes the restore, and then throws ``HubError/Code/unsavableState`` with ``Outcome/executed``, unless
    ///   it is forced.
    @discardableResult
    public func restoreBackup(
        from path: String, options: RestoreOptions = RestoreOptions(), isolation: isolated (any Actor)? = #isolation,
        progress: (BackupProgress) -> Void = { _ in }
    ) async throws -> Int {
        let end = try await ProgressRelay.run(progress, on: isolation) { relay in
            try await Backup.restore(id, from: path, into: OwnHub(hub: self), options, progress: relay.tell)
        }
        for warning in end.warnings { runtime.logger.warning("\(warning)") }
        guard end.readableStatesLost == 0 || options.force else {
            let why =
                "the restore is done, but \(end.readableStatesLost) of the states that it replaced could not be set aside"
            throw HubError(.unsavableState, why, outcome: .executed)
        }
        return end.processes
    }

    /// Whether a restore keeps callers out, because it is under way or was interrupted.
    public var isRestoring: Bool { runtime.deliveries.restoreStatus.phase != .open }

    /// Gives up an unfinished restore and lets callers in. It undoes nothing, so processes may be missing.
    ///
    /// - Returns: whether there was one.
    /// - Throws: ``HubError`` if a member or the store does not answer.
    @discardableResult
    public func cancelRestore() async throws -> Bool { try await runtime.restorer.open(after: nil) }

    /// Whether the process may be missing only because a restore has yet to write it.
    package func awaitsRestore(of child: ChildID) -> Bool { runtime.deliveries.restoreStatus.phase(of: child) != .open }

    /// Whether the hub allows transactions. The HTTP API reports this to a backup that runs in another program.
    package var allowsTransactions: Bool { runtime.durability.settings.allowsTransactions }

    package var backupSite: some BackupSite { OwnHub(hub: self) }
}

/// Gives the backup and restore procedures access to a hub in this program, as opposed to one behind the HTTP API.
private struct OwnHub: BackupSite {
    let hub: Hub

    var wall: WallTime { hub.runtime.calls.wall }

    func page(of _: HubID, after last: ChildID?) async throws -> BackupPage {
        try await hub.runtime.backups.page(after: last)
    }

    func existing(among ids: [ChildID], in _: HubID) async throws -> [ChildID] {
        try await hub.runtime.restorer.existing(among: ids)
    }

    func children(of parents: [ChildID], in _: HubID) async throws -> [ChildID] {
        try await hub.runtime.whenInformed()
        return hub.runtime.descendants(of: parents).first?.sorted() ?? []
    }

    func pauseDeliveries(_ step: PauseStep, of _: HubID, for backup: UInt64) async throws {
        try await hub.runtime.backups.pauseDeliveries(step, for: backup)
    }

    func allowsTransactions(_: HubID) -> Bool { hub.allowsTransactions }

    /// Keeps callers out of the hub for a restore, until `open` lets them in again.
    func close(_: HubID, for restore: UInt64, _ options: RestoreOptions) async throws -> Closing {
        try await hub.runtime.restorer.close(for: restore, options)
    }

    func clear(_: HubID, after last: ChildID?, as restore: UInt64) async throws -> ChildID? {
        try await hub.runtime.restorer.clear(after: last, as: restore)
    }

    func open(_: HubID, after restore: UInt64?) async throws -> Bool {
        try await hub.runtime.restorer.open(after: restore)
    }

    func restore(
        _ step: RestoreStep, _ batch: [UInt8], into _: HubID, _ existing: RestoreOptions.Existing, as restore: UInt64?
    ) async throws -> Int {
        try await hub.runtime.restorer.restore(step, step == .start ? [] : entries(in: batch), existing, as: restore)
    }

    func compare(_ batch: [UInt8], with _: HubID, as restore: UInt64?) async throws -> RestoreComparison {
        try await hub.runtime.restorer.compare(entries(in: batch), as: restore)
    }

    private func entries(in batch: [UInt8]) throws -> [BackupEntry] {
        guard let entries = try? BackupEntry.entries(in: batch) else {
            throw HubError(.undecodableArguments, "these are no processes of a backup", outcome: .notExecuted)
        }
        return entries
    }
}
