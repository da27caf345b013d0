// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Backups. See <doc:BackingUp>.
extension Hub {
    /// Writes every process to a file while the hub runs, with its specification and its last saved state.
    ///
    /// It wakes no process. The file appears under its name, replacing an earlier one, only once it is complete.
    ///
    /// - Parameters:
    ///   - path: the file, which only its owner can read.
    ///   - progress: called after each page.
    /// - Returns: the number of processes in the file.
    /// - Throws: ``IncompleteBackup`` if some states cannot be read, after it has written the others to another file.
    ///   ``BackupError`` if the file cannot be written, and ``HubError`` as ``stored(kind:after:limit:)`` does or if
    ///   the hub has no store.
    @discardableResult
    public func backup(to path: String, progress: (BackupProgress) -> Void = { _ in }) async throws -> Int {
        try await Backup.write([id], to: path, from: OwnHub(hub: self), progress: progress)
    }

    /// Adds this hub's processes from a backup to the running hub, under new epochs.
    ///
    /// The whole file is checked before anything is written, and no restored process starts or fires a timer before all
    /// states are saved. If the restore fails half way, repeat it: with ``RestoreOptions/Existing/keep``, or with
    /// ``RestoreOptions/Existing/overwrite`` if you used that.
    ///
    /// - Returns: the number of processes that were restored.
    /// - Throws: ``BackupError`` if the file is damaged or lacks the hub or the id. ``HubError``:
    ///   ``HubError/Code/alreadyStarted`` for a process that exists, ``HubError/Code/unknownKind`` for a kind that no
    ///   member runs, ``HubError/Code/notStored``, and others.
    @discardableResult
    public func restore(
        from path: String, options: RestoreOptions = RestoreOptions(), progress: (BackupProgress) -> Void = { _ in }
    ) async throws -> Int {
        try await Backup.restore(id, from: path, into: OwnHub(hub: self), options, progress: progress)
    }

    /// The hub, as the HTTP API offers it to a backup elsewhere.
    package var backupSite: some BackupSite { OwnHub(hub: self) }
}

private struct OwnHub: BackupSite {
    let hub: Hub

    func page(of _: HubID, after last: ChildID?) async throws -> BackupPage {
        let page = try await hub.runtime.listing(after: last, withStates: true)
        let batches = try BackupEntry.batches(of: page.all.map { BackupEntry($0.child, $0.copy) })
        return BackupPage(batches: batches, unreadable: page.unreadable, next: page.next)
    }

    func existing(among ids: [ChildID], in _: HubID) async throws -> [ChildID] {
        try await hub.runtime.existing(among: ids)
    }

    func restore(_ step: RestoreStep, _ batch: [UInt8], into _: HubID, _ existing: RestoreOptions.Existing) async throws
        -> Int
    {
        guard let entries = step == .start ? [] : try? BackupEntry.entries(in: batch) else {
            throw HubError(.undecodableArguments, "these are no processes of a backup", outcome: .notExecuted)
        }
        return try await hub.runtime.restore(step, entries, existing)
    }
}
