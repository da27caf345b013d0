// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HTTPTypes
internal import Hummingbird
internal import HummingbirdCore
internal import ProcessHub

/// Admin routes with which an operator reads an entity's state as JSON, and changes it. The *revision* is a digest of
/// the state. An edit must name the one that it has read, so that it overwrites no concurrent change.
struct EditRoutes: Sendable {
    let hubs: KnownHubs

    var all: [AdminRoute] {
        let path = "/v1/processes/{id}/edit"
        return [
            .get(path, query: ["hub", "id"]) { try await read($0) }.scoped,
            .post(path, query: ["hub", "id", "preview"]) { try await edit($0) }.scoped.logged(as: "an edit"),
        ]
    }

    private func read(_ request: AdminRequest) async throws -> Response {
        let (hub, kind) = try await entity(of: request)
        let result = try await hub.edit(request.id(), of: kind, StateEdit(), isPreview: true)
        let state = try StateJSON(parsing: (result.state ?? "").utf8)
        return .json(Data(StateJSON.object(["revision": .string(result.revision), "state": state]).indentedText.utf8))
    }

    private func edit(_ request: AdminRequest) async throws -> Response {
        let isPreview = try request.choice("preview", ["false", "true"])
        let body = try await request.data()
        let parsed = Result { try Self.edit(in: body) }
        let (hub, kind) = try await entity(of: request, mayBeStopped: (try? parsed.get())?.time != nil)
        let edit = try parsed.get()
        let id = try request.id()
        if isPreview { return .json(EditAnswer(try await hub.edit(id, of: kind, edit, isPreview: true))) }
        guard edit.revision != nil else {
            throw AdminFault.bad("\"revision\" is missing; a GET or a preview returns it")
        }
        let result = try await hub.edit(id, of: kind, edit)
        request.noteEdit(of: id, in: hub)
        request.note("changes", result.difference.count)
        request.note("setAside", result.setAside)
        return .json(EditAnswer(result))
    }

    /// Finds the entity's hub and kind. The entity must exist, so that a mistyped key does not create a new one. An
    /// edit that goes back in the history passes `mayBeStopped`, because it can bring a stopped entity back.
    private func entity(of request: AdminRequest, mayBeStopped: Bool = false) async throws -> (Hub, ProcessKind) {
        try request.checkMayEdit(request.id().entityName?.kind.rawValue ?? "*")
        if mayBeStopped, let kind = try request.id().entityName?.kind {
            let found = try hubs.hub(running: kind.rawValue, named: request.hub())
            if found.1 == kind { return found }
        }
        let (hub, process) = try await hubs.findAwakeOrAsleep(request.id(), in: request.hub())
        try request.checkMayEdit(process.kind)
        return (hub, ProcessKind(process.kind))
    }

    private static func edit(in body: Data) throws -> StateEdit {
        guard let text = TextDecoder.text(of: body), case .object(let fields) = try StateJSON(parsing: text.utf8)
        else { throw AdminFault.bad("the body must be a JSON object") }
        let keys = ["revision", "state", "set", "asOf", "force"]
        if let unknown = Set(fields.keys).subtracting(keys).min() {
            throw AdminFault.bad("unknown key \"\(unknown.prefix(64))\"; \(validKeys(keys))")
        }
        var edit = StateEdit()
        switch fields["revision"] {
        case .string(let revision): edit.revision = revision
        case nil: break
        default: throw AdminFault.bad("\"revision\" must be a string")
        }
        switch (fields["state"], fields["set"], fields["asOf"]) {
        case (let state?, nil, nil): edit.values = ["": state.text]
        case (nil, .object(let values), nil): edit.values = values.mapValues(\.text)
        case (nil, nil, .string(let text)): edit.goBack(to: try time(text))
        case (nil, .object(let values), .string(let text)):
            edit.values = values.mapValues(\.text)
            edit.goBack(to: try time(text))
        default:
            throw AdminFault.bad(
                "the body needs either \"state\", or \"set\" with an object of paths and values, or \"asOf\"")
        }
        switch fields["force"] {
        case .literal("true") where edit.time != nil: edit.force = true
        case .literal("false"), nil: break
        default: throw AdminFault.bad("\"force\" must be true or false, and needs \"asOf\"")
        }
        return edit
    }

    /// Parses `asOf`, the id of a history entry or a time, into nanoseconds. A time includes all of its millisecond,
    /// because entries are shown with no more digits.
    private static func time(_ text: String) throws -> UInt64 {
        if let entry = UInt64(text) { return entry }
        guard let time = ShownTime.milliseconds(text), (0..<Int64.max / 1_000_000).contains(time) else {
            throw AdminFault.bad("\"asOf\" must be an entry of the history, or a time such as 2030-01-31T12:00:00Z")
        }
        return UInt64(time) * 1_000_000 + 999_999
    }
}

extension AdminRequest {
    /// What logs and histories call the request's token.
    var tokenLabel: String { grant == nil ? "(full access)" : tokenName }

    /// Throws unless the token may edit the kind's states. That right is also needed to see them here.
    func checkMayEdit(_ kind: String, to deed: String = "edit this state") throws {
        guard let grant else { return try checkFullAccess() }
        guard grant.allows(editing: kind) else { throw AdminFault.lacking("--edit \(kind)", to: deed) }
    }

    /// Notes a change of a state, in the log and among the process's events.
    func noteEdit(of id: ChildID, in hub: Hub) {
        note("process", "\(hub.id)/\(id)")
        hub.noteEdit(of: id, by: grant == nil ? nil : tokenName)
    }
}
