// SPDX-License-Identifier: Apache-2.0

package import HubCore
internal import HubWire

/// The hubs that a backup is taken from or restored into: one of this node, or those behind an HTTP API.
package protocol BackupSite: Sendable {
    /// - Returns: encoded processes, and the id to continue after; `nil` at the end.
    func page(of hub: HubID, after last: ChildID?) async throws -> (batches: [[UInt8]], next: ChildID?)
    func existing(among ids: [ChildID], in hub: HubID) async throws -> [ChildID]
    /// - Returns: how many were restored.
    func restore(_ batch: [UInt8], into hub: HubID, _ existing: RestoreOptions.Existing) async throws -> Int
}

/// Moves processes between a file and hubs, with one page in memory at a time.
package enum Backup {
    package static func write(
        _ hubs: [HubID], to path: String, from site: some BackupSite, progress: (BackupProgress) -> Void
    ) async throws -> Int {
        let file = try await BackupFile.create(path)
        var count = 0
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
                last = page.next
                progress(BackupProgress(processes: count, fraction: nil))
            } while last != nil
        }
        try await file.finish()
        return count
    }

    /// Reads the file three times: to check it, to look for what is in the way, and to write.
    ///
    /// - Parameter hub: `nil` for all hubs in the file.
    package static func restore(
        _ hub: HubID?, from path: String, into site: some BackupSite, _ options: RestoreOptions,
        progress: (BackupProgress) -> Void
    ) async throws -> Int {
        let file = try BackupFile.read(path)
        var (used, count) = (Set<HubID>(), 0)
        func pass(_ share: ClosedRange<Double>, _ body: (HubID, [BackupEntry]) async throws -> Void) async throws
            -> [HubID]
        {
            try await scan(file) { name, entries, fraction in
                let chosen = entries.filter { options.only == nil || $0.child.id == options.only }
                if hub == nil || hub == name, !chosen.isEmpty { try await body(name, chosen) }
                let whole = share.lowerBound + fraction * (share.upperBound - share.lowerBound)
                progress(BackupProgress(processes: count, fraction: whole))
            }
        }

        let hubs = try await pass(0...0.1) { name, entries in
            used.insert(name)
            for entry in entries { try ChildRules.check(entry.child) }
        }
        if let hub, !hubs.contains(hub) {
            throw file.fault("it has no hub \(hub), but \(hubs.map(\.rawValue).joined(separator: ", "))")
        }
        if let only = options.only, used.isEmpty { throw file.fault("it has no process \(only)") }
        // Fails for a hub that is missing or has no store.
        for name in used.sorted() { _ = try await site.existing(among: [], in: name) }
        if options.existing == .refuse {
            _ = try await pass(0.1...0.3) { name, entries in
                let taken = try await site.existing(among: entries.map(\.child.id), in: name)
                if let first = taken.first { throw HubError(existing: first, in: name) }
            }
        }
        do {
            _ = try await pass(0.3...1) { name, entries in
                for batch in try BackupEntry.batches(of: entries) {
                    count += try await site.restore(batch, into: name, options.existing)
                }
            }
        } catch var error as HubError {
            if count > 0 { error.outcome = .unknown }
            throw error
        }
        progress(BackupProgress(processes: count, fraction: 1))
        return count
    }

    /// - Returns: the hubs in the file.
    private static func scan(
        _ file: BackupFile, _ body: (HubID, [BackupEntry], _ fraction: Double) async throws -> Void
    ) async throws -> [HubID] {
        var hubs: [HubID] = []
        try await file.rewind()
        while let (frame, payload) = try await file.next() {
            try Task.checkCancellation()
            if frame == .hub {
                hubs.append(HubID(String(decoding: payload, as: UTF8.self)))
                continue
            }
            guard let hub = hubs.last, let entries = try? BackupEntry.entries(in: payload) else {
                throw file.fault("it has a process that this release cannot read")
            }
            try await body(hub, entries, await file.fraction)
        }
        return hubs
    }
}
