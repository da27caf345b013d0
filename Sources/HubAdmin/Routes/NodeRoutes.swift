// SPDX-License-Identifier: Apache-2.0

internal import HTTPTypes
internal import Hummingbird
internal import HummingbirdCore
internal import ProcessHub

/// Routes for this node and the member list.
struct NodeRoutes: Sendable {
    let node: Node

    var all: [AdminRoute] {
        [
            .get("/live", isOpen: true) { _ in .text("live\n") },
            .get("/ready", isOpen: true) { _ in try ready() },
            .get("/v1/nodes") { .json(nodes(for: $0.access)) },
            .post("/v1/node/drain") { try await drain($0) },
            .post("/v1/node/cordon") {
                _ = try await $0.body(NoBody.self)
                try expectRunning()
                node.cordon()
                return .json(ChangeAnswer())
            },
            .post("/v1/node/uncordon") {
                _ = try await $0.body(NoBody.self)
                try expectRunning()
                node.uncordon()
                return .json(ChangeAnswer())
            },
        ]
    }

    private func ready() throws -> Response {
        let standing = node.view?.standing ?? .joining
        guard standing == .serving else {
            throw AdminFault(.serviceUnavailable, "notReady", "the node is \(standing)")
        }
        // Reporting ready would let a rollout go on to stop the nodes that hold the state.
        if node.awaitsNameServer {
            throw AdminFault(.serviceUnavailable, "notReady", "the node is alone, and its DNS names have no address")
        }
        guard node.hubs.allSatisfy(\.isInformed) else {
            throw AdminFault(.serviceUnavailable, "notReady", "the node has not yet synchronized with the members")
        }
        return .text("ready\n")
    }

    private func nodes(for access: AdminAccess?) -> NodesAnswer {
        let running = node.childCounts.running
        return NodesAnswer(
            nodes: node.members.map { ShownNode($0, running[$0.name] ?? [:], isSelf: $0.name == node.name) },
            access: access?.rawValue)
    }

    private struct Drain: AdminBody {
        var seconds: Double?
        static let keys = ["seconds"]
    }

    private func drain(_ request: AdminRequest) async throws -> Response {
        let seconds = try await request.body(Drain.self).seconds ?? AdminLimits.drainSeconds
        guard seconds > 0, seconds <= AdminLimits.longestDrain else {
            throw AdminFault.bad("\"seconds\" must be more than 0 and at most \(Int(AdminLimits.longestDrain))")
        }
        let receipt = try await node.drain(deadline: .seconds(seconds))
        let failed = receipt.failed.prefix(AdminLimits.shownIDs).map {
            DrainAnswer.Failure(hub: $0.hub.rawValue, id: $0.child.rawValue, why: $0.why)
        }
        return .json(DrainAnswer(moved: receipt.moved.count, left: receipt.failed.count, failed: failed))
    }

    private func expectRunning() throws {
        if node.view == nil {
            throw HubError(.nodeNotRunning, "the node is still joining its cluster", outcome: .notExecuted)
        }
    }
}

extension ShownNode {
    init(_ member: Member, _ kinds: [ProcessKind: Int], isSelf: Bool) {
        self.init(
            name: member.name.rawValue, zone: member.traits.zone, version: member.traits.labels["version"],
            weight: member.traits.weight.isFinite ? member.traits.weight : 0, service: member.serviceWord,
            processes: kinds.values.reduce(0, +),
            kinds: Dictionary(kinds.map { ($0.key.rawValue, $0.value) }, uniquingKeysWith: +),
            address: member.address?.description, isSelf: isSelf)
    }
}
