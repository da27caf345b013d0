// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HTTPTypes
internal import Hummingbird
internal import HummingbirdCore
internal import ProcessHub

/// Admin routes that show a process's state, and let an operator decide about what the hub has *set aside*: states that
/// lost a conflict with a diverged copy or were replaced, messages whose delivery keeps failing (*stuck sends*), and
/// those that were given up (*dead letters*).
struct StateRoutes: Sendable {
    let hubs: KnownHubs

    var all: [AdminRoute] {
        let one = "/v1/set-aside/{id}"
        return [
            .get("/v1/processes/{id}/state", query: ["hub", "id"]) { request in
                try request.checkFullAccess()
                let (hub, process) = try await hubs.findAwakeOrAsleep(request.id(), in: request.hub())
                let state = try await hub.inspect(ChildID(process.id), of: ProcessKind(process.kind))
                return try show(
                    state, of: (process.id, process.kind), in: hub, from: state.isLive ? "instance" : "store")
            },
            .get("/v1/set-aside", query: ["hub", "limit", "stuckSeconds"]) { .json(try await list($0)) },
            .get(one, query: ["hub"]) { request in
                try request.checkFullAccess()
                guard let (hub, state) = try aside(request) else { return try await showDeadLetter(request) }
                return try show(
                    await hub.inspect(state), of: (state.child.rawValue, state.kind.rawValue), in: hub, from: "setAside"
                )
            },
            .post("\(one)/keep", query: ["hub"]) { request in
                _ = try await request.body(NoBody.self)
                guard let (hub, state) = try aside(request) else { throw try unknown("state", request) }
                try await hub.restore(state)
                request.noteEdit(of: state.child, in: hub)
                try await hub.discard(state)
                return .json(hubs.changed(state.child, in: hub))
            }.logged(as: "putting back a state"),
            .delete(one, query: ["hub"]) { request in
                guard let (hub, state) = try aside(request) else { return try await discardDeadLetter(request) }
                try await hub.discard(state)
                return .json(ChangeAnswer())
            },
            .delete("/v1/replaced-states", query: ["hub"]) { try await discard($0) { $0.replacedStates() } },
            .delete("/v1/forked-states", query: ["hub", "kind"]) { request in
                let kind = request["kind"]
                return try await discard(request) {
                    $0.forkedStates().filter { kind == nil || $0.kind.rawValue == kind }
                }
            },
            .post("\(one)/retry", query: ["hub"]) { try await retryDeadLetter($0) },
            .post("\(one)/give-up", query: ["hub", "of"]) { try await giveUp($0) },
        ]
    }

    private func discard(_ request: AdminRequest, _ states: (Hub) -> [SetAsideState]) async throws -> Response {
        let all = try hubs.named(request.hub()).flatMap { hub in states(hub).map { (hub, $0) } }
        for (hub, state) in all { try await hub.discard(state) }
        return .json(DiscardAnswer(states: all.count))
    }

    private func list(_ request: AdminRequest) async throws -> AsidesAnswer {
        let states = try hubs.named(request.hub()).flatMap { hub in
            hub.allStatesSetAside.map { state in
                AsidesAnswer.Entry(
                    id: state.id, hub: hub.id.rawValue, process: state.child.rawValue, kind: state.kind.rawValue,
                    epoch: "\(state.epoch)", turns: state.turns, replacedBy: state.replacement?.rawValue,
                    // The time of an epoch has the milliseconds above its lowest 16 bits.
                    replacedAt: state.replacement.map { _ in ShownTime.text(Int64(state.epoch.stamp.time >> 16)) })
            }
        }
        return try await addingSends(to: AsidesAnswer(states: states), request)
    }

    /// Finds the set-aside state with the request's id. If there is none, the id may be a dead letter's.
    private func aside(_ request: AdminRequest) throws -> (Hub, SetAsideState)? {
        let id = try request.id()
        for hub in try hubs.named(request.hub()) {
            if let state = hub.allStatesSetAside.first(where: { $0.id == id.rawValue }) { return (hub, state) }
        }
        return nil
    }

    func unknown(_ thing: String, code: String = "unknownState", _ request: AdminRequest) throws -> AdminFault {
        AdminFault(.notFound, code, "there is no \(thing) \(try request.id()); `phub set-aside` lists them")
    }

    private func show(
        _ state: InspectedState, of process: (id: String, kind: String), in hub: Hub, from source: String
    ) throws -> Response {
        func encoded(_ value: any Encodable) throws -> Data {
            try JSONEncoder.admin.encode(
                StateAnswer(
                    id: process.id, hub: hub.id.rawValue, kind: process.kind, source: source, version: state.version,
                    turns: state.turns, state: .init(value: value)))
        }
        // Prefer the state as its own type encodes it, and fall back to its untyped form.
        if let data = state.value.flatMap({ try? encoded($0) }) ?? (try? encoded(state.plain)) { return .json(data) }
        // With the answer around it, the state is too deep for Foundation.
        guard case .object(var answer) = try StateJSON(parsing: encoded(0)) else {
            return .json(try encoded(state.plain))
        }
        let value: any Encodable = state.value ?? state.plain
        answer["state"] = try StateJSON(encoding: value)
        return .json(Data(StateJSON.object(answer).text.utf8))
    }
}

extension AdminRequest {
    /// States and arguments are the users' data, which the read-only token does not show.
    func checkFullAccess() throws {
        guard access == .all else {
            throw AdminFault(.forbidden, "readOnly", "this data needs the full-access token; `phub token` prints it")
        }
    }
}
