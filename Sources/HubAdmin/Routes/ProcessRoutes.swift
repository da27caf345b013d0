// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HTTPTypes
internal import Hummingbird
internal import HummingbirdCore
internal import ProcessHub

/// Routes that inspect and change processes.
struct ProcessRoutes: Sendable {
    let hubs: KnownHubs

    var all: [AdminRoute] {
        let one = "/v1/processes/{id}"
        let names = ["hub", "id"]
        return [
            .get("/v1/processes", query: ProcessQuery.names) {
                let query = try ProcessQuery($0)
                return .json(
                    query.state == .asleep ? try await query.sleepers(in: hubs) : try await query.answer(from: hubs))
            },
            .get("/v1/tagged", query: ["hub", "tag"]) { .json(try await tagged($0)) },
            .get(one, query: names) {
                let (hub, entry) = try await hubs.findAwakeOrAsleep($0.id(), in: $0.hub())
                var process = await entry.detailed(in: hub)
                // Arguments are the users' data, as states are.
                if $0.access == .all, let arguments = await hub.arguments(of: ChildID(entry.id)) {
                    process.arguments = try? JSONDecoder().decode(
                        JSONValue.self, from: JSONEncoder.admin.encode(arguments))
                }
                return .json(process)
            },
            .get("\(one)/why", query: names) {
                let (hub, entry) = try await hubs.findAwakeOrAsleep($0.id(), in: $0.hub())
                return .json(Whereabouts(of: await entry.detailed(in: hub), in: hub))
            },
            .post("/v1/processes", query: ["hub"]) { try await start($0) },
            .delete(one, query: names) {
                let hub = try await hubs.hub(of: $0.id(), in: $0.hub())
                if let name = try $0.id().backfillName { return .json(try await ChangeAnswer(halting: name, in: hub)) }
                try await hub.stop($0.id())
                return .json(ChangeAnswer())
            }.logged(as: "a stop"),
            .post("\(one)/erase", query: names + ["preview", "cancelActivities"]) { try await erase($0) }
                .logged(as: "an erasure"),
            .post("\(one)/call", query: names) { .json(try await NamedCall($0, among: hubs).answer()) }.scoped
                .logged(as: AdminRoute.call),
            .post("\(one)/move", query: names) { try await move($0) },
            .post("/v1/rebalance", query: ["hub", "preview"]) { .json(try await rebalance($0)) }
                .logged(as: "a rebalancing"),
            .post("\(one)/restart", query: names + ["fresh"]) {
                _ = try await $0.body(NoBody.self)
                let isFresh = try $0.choice("fresh", ["false", "true"])
                let (hub, entry) = try await hubs.findAwakeOrAsleep($0.id(), in: $0.hub())
                try await hub.restart(ChildID(entry.id), fresh: isFresh)
                var answer = hubs.changed(ChildID(entry.id), in: hub)
                answer.startsOver = hub.startsOver(ChildID(entry.id), isFresh: isFresh)
                return .json(answer)
            },
        ]
    }

    /// Lists every process with a tag, or fails. It never guesses among several hubs that have some.
    private func tagged(_ request: AdminRequest) async throws -> TaggedAnswer {
        guard let tag = request["tag"] else { throw AdminFault.bad("\"tag\" is missing") }
        var found: [TaggedAnswer] = []
        for hub in try hubs.named(request.hub()) {
            let (all, unreadable) = try await hub.children(tagged: tag, includingSleepers: true)
            if all.isEmpty, unreadable.isEmpty { continue }
            let ids = all.map(\.id).sorted().map(\.rawValue)
            found.append(TaggedAnswer(hub: hub.id.rawValue, ids: ids, unreadable: unreadable.map(\.rawValue)))
        }
        guard found.count < 2 else {
            let names = found.compactMap(\.hub).joined(separator: ", ")
            throw AdminFault(.conflict, "severalHubs", "several hubs have the tag \(tag): set ?hub= to one of \(names)")
        }
        return found.first ?? TaggedAnswer(hub: nil, ids: [], unreadable: [])
    }

    private func start(_ request: AdminRequest) async throws -> Response {
        let start = try await NamedStart(request.data(), on: hubs.node)
        let (hub, kind) = try hubs.hub(running: start.kind, named: request.hub())
        let child = try start.child(of: kind, in: hub)
        request.note("id", child.id)
        try await hub.start([child]).result.get()
        return .json(hubs.changed(child.id, in: hub), status: .created)
    }

    private func erase(_ request: AdminRequest) async throws -> Response {
        _ = try await request.body(NoBody.self)
        let id = try request.id()
        let isPreview = try request.choice("preview", ["false", "true"])
        let cancels = try request.choice("cancelActivities", ["false", "true"])
        let hub = try await hubs.hub(erasing: id, in: request.hub())
        if let name = id.backfillName, !isPreview { return .json(try await ChangeAnswer(halting: name, in: hub)) }
        try await hub.checkKind(ofErased: id)
        let hadData = await hub.hasData(of: id)
        if !isPreview { try await hub.erase(id, cancellingActivities: cancels) }
        return .json(ChangeAnswer(outcome: isPreview ? "notExecuted" : "executed", hadData: hadData))
    }

    private func rebalance(_ request: AdminRequest) async throws -> RebalanceAnswer {
        _ = try await request.body(NoBody.self)
        let isPreview = try request.choice("preview", ["false", "true"])
        let named = try hubs.named(request.hub())
        let balanced = named.filter(\.isLoadBalanced)
        guard balanced.count < 2 else {
            let names = balanced.map(\.id.rawValue).joined(separator: ", ")
            throw AdminFault(
                .conflict, "severalHubs", "several hubs use the load balancer: set ?hub= to one of \(names)")
        }
        // Any other hub says why it cannot be rebalanced.
        guard let hub = balanced.first ?? named.first else {
            throw AdminFault(.notFound, "unknownHub", "the node has no hub")
        }
        let result = try await hub.rebalance(dryRun: isPreview)
        return RebalanceAnswer(
            hub: hub.id.rawValue, moves: result.moves.map { .init($0) },
            failures: result.failures.map { .init($0.move, error: "\($0.error)") })
    }

    private struct Move: AdminBody {
        var to: String
        static let keys = ["to"]
    }

    private func move(_ request: AdminRequest) async throws -> Response {
        let (hub, entry) = try await hubs.findAwakeOrAsleep(request.id(), in: request.hub())
        let target = NodeName(try await request.body(Move.self).to)
        guard let member = hub.members.first(where: { $0.name == target }) else {
            let members = hub.members.map(\.name.rawValue).joined(separator: ", ")
            throw AdminFault(.badRequest, "unknownNode", "no member is named \"\(target)\"; there are \(members)")
        }
        guard member.service == .inService || entry.node == target.rawValue else {
            throw AdminFault(
                .conflict, "notInService",
                "\(target) is \(member.serviceWord) and takes no processes; run `phub uncordon \(target)`")
        }
        try await hub.move(ChildID(entry.id), to: target)
        return .json(hubs.changed(ChildID(entry.id), in: hub))
    }
}

/// The response of `POST /v1/rebalance`.
package struct RebalanceAnswer: Codable, Sendable {
    package struct Move: Codable, Sendable {
        package var id: String
        package var from: String
        package var to: String
        package var error: String?

        fileprivate init(_ move: RebalanceMove, error: String? = nil) {
            (id, from, to) = (move.id.rawValue, move.from.rawValue, move.to.rawValue)
            self.error = error
        }
    }

    package var hub: String
    package var moves: [Move]
    package var failures: [Move]
}
