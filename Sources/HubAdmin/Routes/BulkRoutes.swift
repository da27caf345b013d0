// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import Hummingbird
internal import HummingbirdCore
internal import Logging
internal import NIOCore
internal import NIOFoundationCompat
internal import ProcessHub

/// Admin routes for the steps of `phub export`, `phub import` and `phub erase` with conditions. All need the full-access
/// token.
struct BulkRoutes: Sendable {
    /// The largest body of an import, which must hold the longest line with all of its characters escaped.
    private static let importBytes = 64 << 20

    let hubs: KnownHubs

    var all: [AdminRoute] {
        [
            .get("/v1/entities/export", query: ["kind", "hub", "where", "after", "limit"]) { try await export($0) },
            .post("/v1/entities/import", query: ["kind", "hub", "preview"]) { try await importBatch($0) },
            .post("/v1/entities/erase", query: ["kind", "hub", "where", "all", "after"]) { try await erase($0) },
            .post("/v1/entities/finish-erasing", query: ["kind", "hub"]) { request in
                _ = try await request.body(NoBody.self)
                let (hub, kind, _, _) = try EntityRoutes(hubs: hubs).query(request)
                return .json(BulkPage(count: try await hub.finishErasures(of: kind)))
            },
        ]
    }

    private func export(_ request: AdminRequest) async throws -> Response {
        try request.checkFullAccess()
        var (hub, kind, _, terms) = try EntityRoutes(hubs: hubs).query(request)
        terms.limit = try request.number("limit", in: 1...Limits.queryPage.most) ?? terms.limit
        terms.cursor = request["after"]
        if terms.cursor == nil { log("an export begins", of: kind, in: hub, request) }
        return .json(try await hub.exportPage(of: kind, terms))
    }

    private func importBatch(_ request: AdminRequest) async throws -> Response {
        let isPreview = try request.choice("preview", ["false", "true"])
        let (hub, kind, _, _) = try EntityRoutes(hubs: hubs).query(request)
        let body = try await request.request.body.collect(upTo: Self.importBytes)
        let batch = try JSONDecoder().decode(ImportBatch.self, from: Data(buffer: body))
        guard batch.rows.count <= BulkLimits.batch.lines else {
            throw AdminFault.bad("a request may have \(BulkLimits.batch.lines) rows")
        }
        if !isPreview, !batch.rows.isEmpty {
            log("\(batch.rows.count) entities are imported", of: kind, in: hub, request)
        }
        return .json(try await hub.importBatch(batch, of: kind, isDryRun: isPreview))
    }

    private func erase(_ request: AdminRequest) async throws -> Response {
        _ = try await request.body(NoBody.self)
        var (hub, kind, _, terms) = try EntityRoutes(hubs: hubs).query(request)
        guard try request.choice("all", ["false", "true"]) || !terms.conditions.isEmpty else {
            throw AdminFault.bad("an erasure needs a condition in \"where\", or all=true")
        }
        terms.cursor = request["after"]
        log("a page of matches is erased", of: kind, in: hub, request)
        return .json(try await hub.erasePage(of: kind, terms))
    }

    /// Writes an audit log of who does what. It leaves the conditions out, because they may be personal data.
    private func log(_ deed: String, of kind: ProcessKind, in hub: Hub, _ request: AdminRequest) {
        var log = hub.node.log
        log.logLevel = min(log.logLevel, .notice)
        log.notice("\(deed)", metadata: ["hub": "\(hub.id)", "kind": "\(kind)", "token": "\(request.tokenLabel)"])
    }
}
