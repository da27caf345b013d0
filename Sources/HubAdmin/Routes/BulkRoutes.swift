// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import Hummingbird
internal import HummingbirdCore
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
            .get("/v1/entities/export", query: ["kind", "hub", "where", "after", "limit"]) { try await export($0) }
                .logged(as: "a step of an export"),
            .post("/v1/entities/import", query: ["kind", "hub", "preview"]) { try await importBatch($0) }
                .logged(as: "a step of an import"),
            .post(
                "/v1/entities/erase",
                query: ["kind", "hub", "where", "all", "after", "stopped", "cancelActivities", "preview"]
            ) { try await erase($0) }.logged(as: "a step of an erasure"),
        ]
    }

    private func export(_ request: AdminRequest) async throws -> Response {
        try request.checkFullAccess()
        var (hub, kind, _, terms) = try EntityRoutes(hubs: hubs).query(request)
        terms.limit = try request.number("limit", in: 1...Limits.queryPage.most) ?? terms.limit
        terms.cursor = request["after"]
        return try answer(await hub.exportPage(of: kind, terms), to: request, "exported", .notExecuted)
    }

    private func importBatch(_ request: AdminRequest) async throws -> Response {
        let isPreview = try request.choice("preview", ["false", "true"])
        let (hub, kind, _, _) = try EntityRoutes(hubs: hubs).query(request)
        let body = try await request.request.body.collect(upTo: Self.importBytes)
        let batch = try JSONDecoder().decode(ImportBatch.self, from: Data(buffer: body))
        guard batch.rows.count <= BulkLimits.batch.lines else {
            throw AdminFault.bad("a request may have \(BulkLimits.batch.lines) rows")
        }
        let imported = try await hub.importBatch(batch, of: kind, isDryRun: isPreview)
        var page = BulkPage(count: imported.created)
        page.failures = imported.failures
        return try answer(page, as: imported, to: request, "created", .unknown)
    }

    private func erase(_ request: AdminRequest) async throws -> Response {
        _ = try await request.body(NoBody.self)
        let (hub, kind, _, terms) = try EntityRoutes(hubs: hubs).query(request)
        func isOn(_ name: String) throws -> Bool { try request.choice(name, ["false", "true"]) }
        guard try isOn("all") || !terms.conditions.isEmpty else {
            throw AdminFault.bad("an erasure needs a condition in \"where\", or all=true")
        }
        var erasure = BulkErasure(terms)
        // A client passes this for the nodes of 1.6, which otherwise leave stopped entities.
        _ = try request.choice("stopped", ["true"])
        erasure.cancelsActivities = try isOn("cancelActivities")
        erasure.isPreview = try isOn("preview")
        let page = try await hub.erasePage(of: kind, erasure, after: request["after"])
        return try answer(page, to: request, "erased", erasure.isPreview ? .notExecuted : .unknown)
    }

    /// A step with failures is an error, so that no client takes it for a success. The error's value is the answer, with
    /// which a client can go on.
    private func answer(
        _ page: BulkPage, as body: (any Sendable & Encodable)? = nil, to request: AdminRequest, _ done: String,
        _ outcome: Outcome
    ) throws
        -> Response
    {
        request.note("entities", page.count)
        var result = BulkResult()
        result.add(page)
        do { try result.check(done, outcome: outcome) } catch {
            var fault = AdminFault(error)
            fault.value = body ?? page
            throw fault
        }
        return .json(try body.map { try JSONEncoder.admin.encode($0) } ?? JSONEncoder.admin.encode(page))
    }
}
