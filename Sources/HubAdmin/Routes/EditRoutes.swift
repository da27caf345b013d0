// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HTTPTypes
internal import Hummingbird
internal import HummingbirdCore
internal import Logging
internal import ProcessHub

/// Reads an entity's state with its revision, and changes it.
struct EditRoutes: Sendable {
    let hubs: KnownHubs

    var all: [AdminRoute] {
        let path = "/v1/processes/{id}/edit"
        return [
            .get(path, query: ["hub", "id"]) { try await read($0) }.scoped,
            .post(path, query: ["hub", "id", "preview"]) { try await edit($0) }.scoped,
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
        let (hub, kind) = try await entity(of: request)
        let edit = try Self.edit(in: body)
        let id = try request.id()
        if isPreview { return .json(EditAnswer(try await hub.edit(id, of: kind, edit, isPreview: true))) }
        guard edit.revision != nil else {
            throw AdminFault.bad("\"revision\" is missing; a GET or a preview returns it")
        }
        let result = try await request.logging("an edit", of: id, in: hub) { log in
            let result = try await hub.edit(id, of: kind, edit)
            log[metadataKey: "changes"] = "\(result.difference.count)"
            log[metadataKey: "setAside"] = result.setAside.map { "\($0)" }
            return result
        }
        return .json(EditAnswer(result))
    }

    /// The entity must exist, so that a mistyped key makes no new one.
    private func entity(of request: AdminRequest) async throws -> (Hub, ProcessKind) {
        func check(_ kind: String) throws {
            guard let grant = request.grant else { return try request.checkFullAccess() }
            guard grant.allows(editing: kind) else { throw AdminFault.lacking("--edit \(kind)", to: "edit this state") }
        }
        try check(request.id().entityName?.kind.rawValue ?? "*")
        let (hub, process) = try await hubs.findAwakeOrAsleep(request.id(), in: request.hub())
        try check(process.kind)
        return (hub, ProcessKind(process.kind))
    }

    private static func edit(in body: Data) throws -> StateEdit {
        guard let text = ThisProgram.text(ofSaved: body), case .object(let fields) = try StateJSON(parsing: text.utf8)
        else { throw AdminFault.bad("the body must be a JSON object") }
        let keys = ["revision", "state", "set"]
        if let stranger = Set(fields.keys).subtracting(keys).min() {
            throw AdminFault.bad("unknown key \"\(stranger.prefix(64))\"; \(validKeys(keys))")
        }
        var edit = StateEdit()
        switch fields["revision"] {
        case .string(let revision): edit.revision = revision
        case nil: break
        default: throw AdminFault.bad("\"revision\" must be a string")
        }
        switch (fields["state"], fields["set"]) {
        case (let state?, nil): edit.values = ["": state.text]
        case (nil, .object(let values)): edit.values = values.mapValues(\.text)
        default: throw AdminFault.bad("the body needs either \"state\", or \"set\" with an object of paths and values")
        }
        return edit
    }
}

extension AdminRequest {
    /// Logs who changes a state, but none of its values. The first line is there even if this node crashes meanwhile.
    func logging<Value>(
        _ deed: String, of id: ChildID, in hub: Hub, _ body: (inout Logger) async throws -> Value
    ) async throws -> Value {
        var log = hub.node.log
        log.logLevel = min(log.logLevel, .notice)
        log[metadataKey: "process"] = "\("\(hub.id)/\(id)".escaped)"
        log[metadataKey: "token"] = "\(grant == nil ? "(full access)" : tokenName)"
        log.notice("\(deed) begins")
        do {
            let value = try await body(&log)
            log.notice("\(deed) is done")
            hub.noteEdit(of: id, by: grant == nil ? nil : tokenName)
            return value
        } catch {
            let fault = AdminFault(error)
            log.notice("\(deed) has failed", metadata: ["code": "\(fault.code)", "outcome": "\(fault.outcome)"])
            throw error
        }
    }
}
