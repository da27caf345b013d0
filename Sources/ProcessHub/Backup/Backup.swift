// SPDX-License-Identifier: Apache-2.0

package import HubCore
internal import HubWire

// The client's side of a backup. ``Backup`` pauses the delivery of sends, and copies the hubs' processes page by page
// into a ``BackupFile``. It reaches the hubs through a ``BackupSite``, so the same code runs in a node and in the
// command line.

package typealias PauseStep = DeliveryLeases.Step

/// The hubs that a backup is taken from or restored into: one of this node, or those behind an HTTP API.
package protocol BackupSite: Sendable {
    /// The time on the hub's clock.
    var wall: WallTime { get }
    /// Reads the next page of the hub's processes, in the order of their ids.
    func page(of hub: HubID, after last: ChildID?) async throws -> BackupPage
    func existing(among ids: [ChildID], in hub: HubID) async throws -> [ChildID]
    /// The processes that have one of these as their parent.
    func children(of parents: [ChildID], in hub: HubID) async throws -> [ChildID]
    /// Begins, renews or ends the pause of deliveries for the backup with this id.
    func pauseDeliveries(_ step: PauseStep, of hub: HubID, for backup: UInt64) async throws
    func allowsTransactions(_ hub: HubID) async throws -> Bool
    /// *Closes* the hub for the restore with this id: it admits no calls or sends until `open`.
    func close(_ hub: HubID, for restore: UInt64, _ options: RestoreOptions) async throws -> Closing
    /// Compares a batch of the backup's processes with their current states in the hub.
    ///
    /// - Parameter restore: the id of the restore that has closed the hub; `nil` for a preview. With an id, the current
    ///   states that differ are also set aside, so that an operator can put them back.
    func compare(_ batch: [UInt8], with hub: HubID, as restore: UInt64?) async throws -> RestoreComparison
    /// Stops a page of all processes, and returns the id to continue after.
    func clear(_ hub: HubID, after last: ChildID?, as restore: UInt64) async throws -> ChildID?
    /// Performs one step of a restore for a batch of processes.
    ///
    /// - Parameter restore: the id of the restore that has closed the hub; `nil` if the hub is open.
    /// - Returns: how many processes were stopped or saved; 0 for the other steps.
    func restore(
        _ step: RestoreStep, _ batch: [UInt8], into hub: HubID, _ existing: RestoreOptions.Existing, as restore: UInt64?
    ) async throws -> Int
    /// Starts the restored processes and lets callers in.
    ///
    /// - Parameter restore: the id of the restore that has closed the hub; `nil` cancels whichever restore has.
    /// - Returns: whether the hub was closed.
    @discardableResult
    func open(_ hub: HubID, after restore: UInt64?) async throws -> Bool
}

extension BackupSite {
    package var wall: WallTime { Clock.wallNanoseconds() }
}

package struct Closing: Sendable {
    /// Whether an unfinished restore had left the hub closed, and this restore has taken over from it.
    package let wasClosed: Bool

    package init(wasClosed: Bool) { self.wasClosed = wasClosed }
}

package struct BackupPage: Sendable {
    /// Encoded processes.
    package let batches: [[UInt8]]
    /// The processes that are left out, because their states cannot be read.
    package let unreadable: [ChildID]
    /// The id to continue after; `nil` at the end.
    package let next: ChildID?

    package init(batches: [[UInt8]], unreadable: [ChildID], next: ChildID?) {
        self.batches = batches
        self.unreadable = unreadable
        self.next = next
    }
}

/// The processes that a restore takes: a backup, or a copy of what another store has.
package struct RestoreSource: Sendable {
    let file: BackupFile

    package init(path: String) throws { file = try BackupFile.read(path) }
}

/// Moves processes between a file and hubs, with one page in memory at a time.
package enum Backup {
    /// Writes a backup of the hubs to `path`, and returns the number of processes in it.
    package static func write(
        _ hubs: [HubID], to path: String, from site: some BackupSite, _ options: BackupOptions,
        progress: (BackupProgress) async -> Void
    ) async throws -> Int {
        let file = try await BackupFile.create(path)
        let lease = Lease(site: site, hubs: options.holdsDeliveries ? hubs : [])
        let count: Int
        let unreadable: [ProcessID]
        do {
            try await lease.take(.begin)
            (count, unreadable) = try await copy(hubs, to: file, from: site, under: lease, progress)
            // A lapsed lease cannot be renewed, so this proves that no member has delivered since the backup began.
            try await lease.take(.renew)
        } catch {
            await lease.end()
            throw error
        }
        await lease.end()
        let name = unreadable.isEmpty ? path : "\(path).incomplete"
        try await file.finish(as: name)
        guard unreadable.isEmpty else { throw IncompleteBackup(path: name, processes: count, unreadable: unreadable) }
        return count
    }

    /// The lease under which the members pause their deliveries. It covers all hubs of a file, because their processes
    /// may send to each other.
    private struct Lease: Sendable {
        let site: any BackupSite
        let hubs: [HubID]
        let id = UInt64.random(in: 1 ... .max)

        func take(_ step: PauseStep) async throws {
            for hub in hubs { try await site.pauseDeliveries(step, of: hub, for: id) }
        }

        /// Ends the lease in a task of its own, so that this also works when the backup is cancelled.
        func end() async {
            await Task { for hub in hubs { try? await site.pauseDeliveries(.end, of: hub, for: id) } }.value
        }
    }

    private static func copy(
        _ hubs: [HubID], to file: BackupFile, from site: some BackupSite, under lease: Lease,
        _ progress: (BackupProgress) async -> Void
    ) async throws -> (count: Int, unreadable: [ProcessID]) {
        var count = 0
        var unreadable = [ProcessID]()
        var renewed = ContinuousClock.now
        for hub in hubs {
            try await file.append(.hub, Array(hub.rawValue.utf8))
            var last: ChildID?
            repeat {
                try Task.checkCancellation()
                // Only progress renews the lease, so a backup that hangs does not pause deliveries for long.
                if renewed.duration(to: .now) >= Limits.deliveryLeaseRenewal {
                    try await lease.take(.renew)
                    renewed = .now
                }
                let page = try await site.page(of: hub, after: last)
                for batch in page.batches {
                    count += try StoredForm.states(in: batch).count
                    try await file.append(.processes, batch)
                }
                unreadable += page.unreadable.map { ProcessID(hub: hub, child: $0) }
                last = page.next
                await progress(BackupProgress(processes: count, fraction: nil))
            } while last != nil
        }
        return (count, unreadable)
    }

    /// - Parameter hub: `nil` for all hubs in the file.
    package static func restore(
        _ hub: HubID?, from path: String, into site: some BackupSite, _ options: RestoreOptions,
        progress: (BackupProgress) async -> Void
    ) async throws -> BackupProgress {
        try await restore(hub, from: RestoreSource(path: path), into: site, options, progress: progress)
    }

    /// Tells `show` what a restore would do to each process, and writes nothing.
    package static func preview(
        _ hub: HubID?, from source: RestoreSource, into site: some BackupSite, _ options: RestoreOptions,
        show: (HubID, RestoreChange) throws -> Void
    ) async throws {
        try await Restore(source.file, hub, site, options) { _ in }.preview(show)
    }

    package static func restore(
        _ hub: HubID?, from source: RestoreSource, into site: some BackupSite, _ options: RestoreOptions,
        progress: (BackupProgress) async -> Void
    ) async throws -> BackupProgress {
        try await withoutActuallyEscaping(progress) { progress in
            try await Restore(source.file, hub, site, options, progress).run()
        }
    }
}
