// SPDX-License-Identifier: Apache-2.0

internal import HTTPTypes
internal import Hummingbird
internal import HummingbirdCore
internal import ProcessHub

/// Admin routes that report this node's health, list the cluster's members, and drain, cordon or dismiss one. A
/// *cordoned* node takes no new processes, and a *drained* one also moves its own away.
struct NodeRoutes: Sendable {
    let node: Node

    var all: [AdminRoute] {
        [
            .get("/live", isOpen: true) { _ in .text("live\n") },
            .get("/ready", isOpen: true) { _ in try ready() },
            .get("/v1/nodes") { .json(await nodes(for: $0.access)) },
            .delete("/v1/nodes/{name}") { try await dismiss($0) },
            .post("/v1/cluster/reset-size") { try await resetSize($0) },
        ]
            + ["/v1/node", "/v1/nodes/{name}"].flatMap { path -> [AdminRoute] in
                [
                    .post("\(path)/drain") { try await drain($0) },
                    .post("\(path)/cordon") { try await setCordon(true, $0) },
                    .post("\(path)/uncordon") { try await setCordon(false, $0) },
                ]
            }
    }

    private func ready() throws -> Response {
        if let why = node.whyNotReady { throw AdminFault(.serviceUnavailable, "notReady", why) }
        return .text("ready\n")
    }

    private func nodes(for access: AdminAccess?) async -> NodesAnswer {
        let (living, dead) = node.shownMembers(await node.countChildren(), dead: node.deadMembers)
        return NodesAnswer(nodes: living, access: access?.rawValue, dead: dead)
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
        let summary = try await node.drain(try member(request), seconds: seconds, listing: AdminLimits.shownIDs)
        let failed = summary.failed.map { DrainAnswer.Failure(hub: $0.hub, id: $0.id, why: $0.why) }
        return .json(
            DrainAnswer(moved: summary.moved, left: summary.left, failed: failed, overruled: summary.overruled))
    }

    private func setCordon(_ isOn: Bool, _ request: AdminRequest) async throws -> Response {
        _ = try await request.body(NoBody.self)
        try await node.setCordon(isOn, of: try member(request))
        return .json(ChangeAnswer())
    }

    /// Makes the current members count as the whole cluster, so that they have a quorum. Hubs that count votes in a
    /// shared store have no size to reset.
    private func resetSize(_ request: AdminRequest) async throws -> Response {
        _ = try await request.body(NoBody.self)
        let hubs = node.hubs.filter { !$0.countsVotes }
        guard !hubs.isEmpty else {
            throw AdminFault(
                .conflict, "noSize", "no hub has a size: under sharedStore, a node stops counting once it has ended")
        }
        guard hubs.allSatisfy({ !$0.members.isEmpty }) else {
            throw AdminFault(.serviceUnavailable, "notReady", "the node is still joining its cluster")
        }
        for hub in hubs { hub.resetClusterSize() }
        return .json(ChangeAnswer())
    }

    /// The member in the path, or else this node.
    private func member(_ request: AdminRequest) throws -> NodeName {
        guard let name = request.node(), name != node.name else { return node.name }
        guard node.members.contains(where: { $0.name == name }) else {
            let members = node.members.map(\.name.rawValue).joined(separator: ", ")
            throw AdminFault(.notFound, "unknownNode", "no member is named \"\(name)\"; there are \(members)")
        }
        return name
    }

    /// Removes a dead node from the list of dead nodes.
    private func dismiss(_ request: AdminRequest) async throws -> Response {
        let name = request.node() ?? node.name
        if (try? name.validate()) != nil, await node.dismiss(name) { return .json(ChangeAnswer()) }
        guard node.members.contains(where: { $0.name == name }) else {
            throw AdminFault(.notFound, "unknownNode", "no dead node is named \"\(name)\"")
        }
        throw AdminFault(.conflict, "notDead", "\(name) is a member; only a dead node can be dismissed")
    }
}

extension ShownNode {
    init(_ member: Member, _ kinds: [ProcessKind: Int], isSelf: Bool) {
        self.init(
            name: member.name.rawValue, zone: member.traits.zone, version: member.traits.labels["version"],
            weight: member.traits.weight.isFinite ? member.traits.weight : 0, service: member.serviceWord,
            processes: kinds.values.reduce(0, +),
            kinds: Dictionary(kinds.map { ($0.key.rawValue, $0.value) }, uniquingKeysWith: +),
            address: member.address?.description, isSelf: isSelf, labels: member.traits.labels)
    }
}
