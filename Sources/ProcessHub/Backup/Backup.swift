// SPDX-License-Identifier: Apache-2.0

package import HubCore
internal import HubWire

/// The hubs that a backup is taken from or restored into: one of this node, or those behind an HTTP API.
package protocol BackupSite: Sendable {
    func page(of hub: HubID, after last: ChildID?) async throws -> BackupPage
    func existing(among ids: [ChildID], in hub: HubID) async throws -> [ChildID]
    /// - Returns: how many processes were stopped or saved; 0 for the other steps.
    func restore(_ step: RestoreStep, _ batch: [UInt8], into hub: HubID, _ existing: RestoreOptions.Existing)
        async throws -> Int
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

/// Moves processes between a file and hubs, with one page in memory at a time.
package enum Backup {
    package static func write(
        _ hubs: [HubID], to path: String, from site: some BackupSite, progress: (BackupProgress) -> Void
    ) async throws -> Int {
        let file = try await BackupFile.create(path)
        var (count, unreadable) = (0, [ProcessID]())
        for hub in hubs {
            try await file.append(.hub, Array(hub.rawValue.utf8))
            var last: ChildID?
            repeat {
                try Task.checkCancellation()
                let page = try await site.page(of: hub, after: last)
                for batch in page.batches {
                    count += try StoredForm.states(in: batch).count
                    try await file.append(.processes, batch)
                }
                unreadable += page.unreadable.map { ProcessID(hub: hub, child: $0) }
                last = page.next
                progress(BackupProgress(processes: count, fraction: nil))
            } while last != nil
        }
        let name = unreadable.isEmpty ? path : "\(path).incomplete"
        try await file.finish(as: name)
        guard unreadable.isEmpty else { throw IncompleteBackup(path: name, processes: count, unreadable: unreadable) }
        return count
    }

    /// - Parameter hub: `nil` for all hubs in the file.
    package static func restore(
        _ hub: HubID?, from path: String, into site: some BackupSite, _ options: RestoreOptions,
        progress: (BackupProgress) -> Void
    ) async throws -> Int {
        try await withoutActuallyEscaping(progress) { progress in
            try await Restore(try BackupFile.read(path), hub, site, options, progress).run()
        }
    }
}
