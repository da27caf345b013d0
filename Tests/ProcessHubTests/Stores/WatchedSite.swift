// SPDX-License-Identifier: Apache-2.0

import HubCore

@testable import ProcessHub

/// Lets a test act before the requests of a backup or a restore. Its pages have one process each.
struct WatchedSite: BackupSite {
    struct Killed: Error {}

    private let site: any BackupSite
    /// Whether it restores without closing the hub, as the HTTP API allows.
    private let leavesOpen: Bool
    private let before: @Sendable (_ step: String) async throws -> Void

    init(_ hub: Hub, leavesOpen: Bool = false, before: @escaping @Sendable (_ step: String) async throws -> Void) {
        site = hub.backupSite
        self.leavesOpen = leavesOpen
        self.before = before
    }

    func backUp(_ hub: HubID, to file: String, _ options: BackupOptions = BackupOptions()) async throws {
        _ = try await Backup.write([hub], to: file, from: self, options) { _ in }
    }

    func restore(from file: String, _ options: RestoreOptions) async throws {
        _ = try await Backup.restore(nil, from: file, into: self, options) { _ in }
    }

    func page(of hub: HubID, after last: ChildID?) async throws -> BackupPage {
        try await before("after \(last?.rawValue ?? "")")
        let page = try await site.page(of: hub, after: last)
        guard let batch = page.batches.first, let entry = try BackupEntry.entries(in: batch).first else { return page }
        return BackupPage(batches: try BackupEntry.batches(of: [entry]), unreadable: [], next: entry.child.id)
    }

    func existing(among ids: [ChildID], in hub: HubID) async throws -> [ChildID] {
        try await site.existing(among: ids, in: hub)
    }

    func children(of parents: [ChildID], in hub: HubID) async throws -> [ChildID] {
        try await site.children(of: parents, in: hub)
    }

    func pauseDeliveries(_ step: PauseStep, of hub: HubID, for backup: UInt64) async throws {
        try await site.pauseDeliveries(step, of: hub, for: backup)
    }

    func allowsTransactions(_ hub: HubID) async throws -> Bool { try await site.allowsTransactions(hub) }

    func close(_ hub: HubID, for restore: UInt64, _ options: RestoreOptions) async throws -> Closing {
        try await before("close")
        return leavesOpen ? Closing(wasClosed: false) : try await site.close(hub, for: restore, options)
    }

    func compare(_ batch: [UInt8], with hub: HubID, as restore: UInt64?) async throws -> RestoreComparison {
        var comparison = try await site.compare(batch, with: hub, as: leavesOpen ? nil : restore)
        // An open hub sets nothing aside, so it needs no room.
        if leavesOpen { comparison.processes = [] }
        return comparison
    }

    func clear(_ hub: HubID, after last: ChildID?, as restore: UInt64) async throws -> ChildID? {
        try await site.clear(hub, after: last, as: restore)
    }

    func restore(
        _ step: RestoreStep, _ batch: [UInt8], into hub: HubID, _ existing: RestoreOptions.Existing, as restore: UInt64?
    ) async throws -> Int {
        try await before(step.rawValue)
        // An open hub wakes a sleeper as soon as that has its due time.
        if leavesOpen, step == .release { _ = try await site.restore(.start, [], into: hub, existing, as: nil) }
        return try await site.restore(step, batch, into: hub, existing, as: leavesOpen ? nil : restore)
    }

    func open(_ hub: HubID, after restore: UInt64?) async throws -> Bool {
        try await before("open")
        return try await site.open(hub, after: leavesOpen ? nil : restore)
    }
}
