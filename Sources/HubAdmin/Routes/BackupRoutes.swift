// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HTTPTypes
internal import Hummingbird
internal import HummingbirdCore
internal import NIOCore
internal import NIOFoundationCompat
internal import ProcessHub

/// Admin routes for the steps of `phub backup` and `phub restore`. The backup file stays on the machine of `phub`,
/// which reads or sends it in batches.
struct BackupRoutes: Sendable {
    /// The largest request body, which must hold the largest state in base64.
    private static let restoreBytes = 96 << 20

    let hubs: KnownHubs

    private struct Page: AdminBody {
        var after: String?
        static let keys = ["after"]
    }

    private struct Existing: AdminBody {
        var ids: [String]
        static let keys = ["ids"]

        func checked() throws -> [ChildID] {
            guard ids.count <= AdminLimits.longestPage else {
                throw AdminFault.bad("\"ids\" has more than \(AdminLimits.longestPage)")
            }
            let children = ids.map { ChildID($0) }
            for id in children { try id.validate() }
            return children
        }
    }

    private struct Restore: Decodable {
        var step: String
        var batch: Data
        var existing: String
        var restore: String?
    }

    private struct Compare: Decodable {
        var batch: Data
        var restore: String?
    }

    private struct Hold: AdminBody {
        var step: String
        var backup: String
        static let keys = ["step", "backup"]
    }

    private struct Close: AdminBody {
        var restore: String
        var only: String?
        var ids: [String]?
        var removesOthers: Bool?
        static let keys = ["restore", "only", "ids", "removesOthers"]
    }

    private struct Clear: AdminBody {
        var restore: String
        var after: String?
        static let keys = ["restore", "after"]
    }

    private struct Open: AdminBody {
        var restore: String?
        static let keys = ["restore"]
    }

    var all: [AdminRoute] {
        (copying + guarding).map { route in
            let isOfBackup = ["/v1/backup/hold", "/v1/backup/page"].contains(route.path)
            return route.method == .get ? route : route.logged(as: "a step of a \(isOfBackup ? "backup" : "restore")")
        }
    }

    /// The routes that keep other work from interfering. `hold` pauses the delivery of messages between processes
    /// during a backup. `close` makes a hub refuse calls during a restore, `clear` stops its processes page by page,
    /// and `open` lets calls in again.
    private var guarding: [AdminRoute] {
        [
            .post("/v1/backup/hold", query: ["hub"]) { request in
                let hub = try hub(of: request)
                let body = try await request.body(Hold.self)
                guard let step = PauseStep(rawValue: body.step) else {
                    throw AdminFault.bad("\"step\" must be one of begin, renew, end")
                }
                try await hub.backupSite.pauseDeliveries(step, of: hub.id, for: Self.run(body.backup))
                return .json(HoldAnswer())
            },
            .post("/v1/backup/close", query: ["hub"]) { request in
                let hub = try hub(of: request)
                let body = try await request.body(Close.self)
                let only = body.only.map { ChildID($0) }
                try only?.validate()
                var options = RestoreOptions(only: only, removesOthers: body.removesOthers ?? false)
                options.ids = body.ids.map { Set($0.map { ChildID($0) }) }
                let closing = try await hub.backupSite.close(hub.id, for: Self.run(body.restore), options)
                return .json(CloseAnswer(wasClosed: closing.wasClosed))
            },
            .post("/v1/backup/clear", query: ["hub"]) { request in
                let hub = try hub(of: request)
                let body = try await request.body(Clear.self)
                let last = body.after.map { ChildID($0) }
                try last?.validate()
                let next = try await hub.backupSite.clear(hub.id, after: last, as: Self.run(body.restore))
                return .json(ClearAnswer(next: next?.rawValue))
            },
            .post("/v1/backup/open", query: ["hub"]) { request in
                let hub = try hub(of: request)
                let restore = try await request.body(Open.self).restore.map(Self.run)
                return .json(OpenAnswer(wasClosed: try await hub.backupSite.open(hub.id, after: restore)))
            },
        ]
    }

    /// Parses the id of a backup or a restore.
    private static func run(_ text: String) throws -> UInt64 {
        guard text.utf8.count <= 16, text.allSatisfy(\.isHexDigit), let number = UInt64(text, radix: 16) else {
            throw AdminFault.bad("the id of a backup or a restore has 1 to 16 hexadecimal digits")
        }
        return number
    }

    /// The routes that read pages of a backup, and compare or write its batches.
    private var copying: [AdminRoute] {
        [
            .get("/v1/backup") { _ in
                let stored = try hubs.named(nil).filter(\.hasStore)
                let restoring = stored.filter(\.isRestoring)
                return .json(
                    StoresAnswer(
                        hubs: stored.map(\.id.rawValue), restoring: restoring.map(\.id.rawValue),
                        cluster: hubs.node.clusterName.rawValue,
                        withTransactions: stored.filter(\.allowsTransactions).map(\.id.rawValue)))
            },
            .post("/v1/backup/page", query: ["hub"]) { request in
                let hub = try hub(of: request)
                let last = try await request.body(Page.self).after.map { ChildID($0) }
                try last?.validate()
                let page = try await hub.backupSite.page(of: hub.id, after: last)
                return .json(
                    BackupPageAnswer(
                        batches: page.batches.map { Data($0) }, unreadable: page.unreadable.map(\.rawValue),
                        next: page.next?.rawValue))
            },
            .post("/v1/backup/existing", query: ["hub"]) { request in
                let hub = try hub(of: request)
                let found = try await hub.backupSite.existing(among: request.body(Existing.self).checked(), in: hub.id)
                return .json(ExistingAnswer(ids: found.map(\.rawValue)))
            },
            .post("/v1/backup/children", query: ["hub"]) { request in
                let hub = try hub(of: request)
                let found = try await hub.backupSite.children(of: request.body(Existing.self).checked(), in: hub.id)
                return .json(ExistingAnswer(ids: found.map(\.rawValue)))
            },
            .post("/v1/backup/compare", query: ["hub"]) { request in
                let hub = try hub(of: request)
                let body = try await Self.largeBody(Compare.self, of: request)
                let restore = try body.restore.map(Self.run)
                return .json(try await hub.backupSite.compare(Array(body.batch), with: hub.id, as: restore))
            },
            .post("/v1/backup/restore", query: ["hub"]) { request in
                let hub = try hub(of: request)
                let body = try await Self.largeBody(Restore.self, of: request)
                guard let existing = RestoreOptions.Existing(rawValue: body.existing) else {
                    throw AdminFault.bad("\"existing\" must be one of refuse, keep, overwrite")
                }
                guard let step = RestoreStep(rawValue: body.step) else {
                    let steps = RestoreStep.allCases.map(\.rawValue).joined(separator: ", ")
                    throw AdminFault.bad("\"step\" must be one of \(steps)")
                }
                let count = try await hub.backupSite.restore(
                    step, Array(body.batch), into: hub.id, existing, as: body.restore.map(Self.run))
                return .json(RestoreAnswer(processes: count))
            },
        ]
    }

    private static func largeBody<Body: Decodable>(_ type: Body.Type, of request: AdminRequest) async throws -> Body {
        do {
            let bytes = try await request.request.body.collect(upTo: restoreBytes)
            return try JSONDecoder.admin.decode(type, from: Data(buffer: bytes))
        } catch is NIOTooManyBytesError {
            throw AdminFault(.contentTooLarge, "tooLarge", "the request body exceeds \(restoreBytes) bytes")
        }
    }

    /// The hub that the request names, or else the node's only one.
    private func hub(of request: AdminRequest) throws -> Hub {
        let all = try hubs.named(request.hub())
        guard all.count == 1, let hub = all.first else {
            throw AdminFault(
                .conflict, "severalHubs", "set ?hub= to one of \(all.map(\.id.rawValue).joined(separator: ", "))")
        }
        return hub
    }
}
