// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import Foundation
internal import HTTPTypes
internal import HubHTTP
internal import ProcessHub

/// An admin request that calls a method of a process. Its JSON body names the method, with or without argument labels,
/// and gives the arguments in order or by label.
struct NamedCall: Sendable {
    private struct Body: AdminBody {
        var method: String
        var arguments: JSONValue?
        var start: JSONValue?

        static let keys = ["method", "arguments", "start"]
    }

    private let request: AdminRequest
    private let hubs: KnownHubs
    private let id: ChildID
    private let data: Data
    private let body: Body
    /// The idempotency key, with which a repeated request takes effect once.
    private let key: String?
    /// When the first request with that key was made.
    private let born: Date?

    init(_ request: AdminRequest, among hubs: KnownHubs) async throws {
        self.request = request
        self.hubs = hubs
        id = try request.id()
        // A *scoped* token has a `grant` that lists what it may do. Refuse one that may call nothing.
        if let grant = request.grant, grant.call?.isEmpty ?? true {
            throw AdminFault.lacking("--call KIND.METHOD", to: "make calls")
        }
        // The header's draft standard puts the key in quotes, and most clients do not.
        key = try request.header("Idempotency-Key").map {
            $0.count > 1 && $0.hasPrefix("\"") && $0.hasSuffix("\"") ? String($0.dropFirst().dropLast()) : $0
        }
        born = try request.header("Idempotency-Key-Born").map { [key] text in
            guard key != nil, let date = try? DateText.date(text) else {
                throw AdminFault.bad(
                    "Idempotency-Key-Born needs an Idempotency-Key, and a time such as 2030-01-31T14:07:12Z")
            }
            return date
        }
        data = try await request.data()
        body = try Body.decode(data)
    }

    /// Makes the call.
    ///
    /// - Returns: JSON.
    func answer() async throws -> Data {
        let (hub, kind, spec) = try await target()
        let method = try method(of: kind, in: hub)
        if request.grant?.allows(calling: method.name.rawValue, of: kind.rawValue) == false {
            throw lacking(method.name.rawValue, of: kind)
        }
        let arguments = try arguments(of: method)
        // Wake the process first, because a wake may take longer than a call's timeout.
        if spec == nil, hub.knownChild(id) == nil { try await hub.wake(id) }
        let result: (any Encodable)?
        do {
            func call() async throws -> (any Encodable)? {
                // An operator's call skips admission control. A scoped token is an application's, so its call does not.
                if request.grant != nil { return try await hub.call(method, of: id, arguments, orStart: spec) }
                return try await withoutAdmission { try await hub.call(method, of: id, arguments, orStart: spec) }
            }
            let owner = request.tokenName
            result =
                if let key { try await withIdempotencyKey(key, owner: owner, born: born, call) } else {
                    try await call()
                }
        } catch let error as HubError {
            throw error
        } catch {
            throw AdminFault(thrown: error, by: method)
        }
        guard let answer = try? JSONEncoder.admin.encode(Returned(value: result)) else {
            throw AdminFault(
                .unprocessableContent, "unencodableResult", "the result cannot be encoded as JSON", outcome: .executed)
        }
        return answer
    }

    /// Finds the process's hub and kind without waking or starting it, which only a permitted call may do. `spec` is
    /// the process to start on demand, if the body has `start`.
    private func target() async throws -> (Hub, ProcessKind, spec: Child?) {
        guard body.start != nil else {
            let (hub, kind) = try await hubs.kind(of: id, in: request.hub())
            if request.grant?.allows(callsOf: kind.rawValue) == false { throw lacking(body.method, of: kind) }
            return (hub, kind, nil)
        }
        let start = try NamedStart(onDemand: id, in: data, on: hubs.node)
        if request.grant?.allows(starting: start.kind) == false {
            throw AdminFault.lacking("--start \(start.kind)", to: "start a process of the kind \(start.kind)")
        }
        let (hub, kind) = try hubs.hub(running: start.kind, named: request.hub())
        if let known = try await hub.kind(of: id), known != kind {
            throw HubError(.wrongKind, "\(id) is a \(known), not a \(kind)", outcome: .notExecuted)
        }
        return (hub, kind, try start.child(of: kind, in: hub))
    }

    private func lacking(_ method: String, of kind: ProcessKind) -> AdminFault {
        .lacking(
            "--call \(kind).\(method.prefix(256).prefix { $0 != "(" })", to: "call \(method.prefix(256)) of \(kind)")
    }

    /// Resolves a method by its name and by the number or the labels of the arguments.
    private func method(of kind: ProcessKind, in hub: Hub) throws -> NamedMethod {
        guard let methods = hub.methods(of: kind) else {
            let host = hub.knownChild(id)?.host?.node.rawValue ?? "another"
            throw AdminFault(
                .badRequest, "unknownKind", "this node does not know the kind \"\(kind)\"; send the request to \(host)")
        }
        func list(_ methods: [NamedMethod]) -> String { methods.map(\.name.rawValue).joined(separator: ", ") }
        let allowed = methods.filter { request.grant?.allows(calling: $0.name.rawValue, of: kind.rawValue) ?? true }
        let exact = methods.filter { $0.name.rawValue == body.method }
        let found = exact.isEmpty ? methods.filter { $0.name.rawValue.prefix { $0 != "(" } == body.method } : exact
        guard let named = found.first else {
            throw AdminFault(
                .badRequest, "unknownMethod", "\(kind) has no method \"\(body.method)\"; it has \(list(allowed))")
        }
        guard found.contains(where: { one in allowed.contains { $0.name == one.name } }) else {
            throw lacking(named.name.rawValue, of: kind)
        }
        let fitting = try found.filter(fits)
        guard let first = fitting.first else { throw mismatch(found) }
        guard fitting.count == 1 else {
            throw AdminFault(.badRequest, "unknownMethod", "the method name is ambiguous: use one of \(list(fitting))")
        }
        return first
    }

    /// Whether the request has as many arguments as the method, or the same labels.
    private func fits(_ method: NamedMethod) throws -> Bool {
        switch body.arguments {
        case nil: method.parameters?.isEmpty == true
        case .array(let values): method.parameters?.count == values.count
        case .object(let values): method.parameters != nil && Set(method.labels) == Set(values.keys)
        default: throw AdminFault.bad("\"arguments\" must be a JSON array, or an object with the labels as keys")
        }
    }

    private func mismatch(_ methods: [NamedMethod]) -> AdminFault {
        func list(_ labels: some Sequence<String>) -> String {
            "{\(labels.prefix(AdminLimits.shownIDs).map { "\"\($0.prefix(64))\"" }.joined(separator: ", "))}"
        }
        if case .object(let values) = body.arguments {
            let wanted = methods.map { "\($0.name) takes \(list($0.labels))" }.joined(separator: ", and ")
            return .arguments("\(wanted), not \(list(values.keys.sorted()))")
        }
        let count = if case .array(let values) = body.arguments { values.count } else { 0 }
        return .arguments("\(methods.map(\.name.rawValue).joined(separator: ", ")) does not take \(count) arguments")
    }

    private func arguments(of method: NamedMethod) throws -> [any Codable] {
        guard let types = method.parameters, !types.isEmpty else { return [] }
        let labels: [String]? = if case .object = body.arguments { method.labels } else { nil }
        let decoder = JSONDecoder.admin
        decoder.userInfo[.actorSystemKey] = hubs.node.actorSystem
        decoder.userInfo[TypedArguments.key] = ParameterTypes(all: types, labels: labels)
        return try AdminFault.readingArguments {
            try decoder.decode(Grown<TypedArguments>.self, from: data).value.values
        }
    }
}

extension AdminFault {
    /// The method itself threw, so it was executed. Only a registered error keeps its type, and has a value.
    fileprivate init(thrown error: any Error, by method: NamedMethod) {
        self.init(.unprocessableContent, "thrown", "\(method.name) threw \(error)", outcome: .executed)
        if let remote = error as? RemoteError {
            type = remote.typeName
        } else {
            type = "\(Swift.type(of: error))"
            value = error as? any Error & Encodable
        }
    }
}

/// The arguments of a request, decoded as the method's parameter types. The `Grown` wrapper around it fills in the
/// defaults of missing properties.
private struct TypedArguments: Decodable {
    /// The `userInfo` key for the parameter types.
    static let key = CodingUserInfoKey(rawValue: "process-hub.types").unsafelyUnwrapped

    let values: [any Codable]

    private enum CodingKeys: String, CodingKey { case arguments }

    init(from decoder: any Decoder) throws {
        let parameters = decoder.userInfo[Self.key] as? ParameterTypes
        let types = parameters?.all ?? []
        let body = try decoder.container(keyedBy: CodingKeys.self)
        if let labels = parameters?.labels {
            let object = try body.nestedContainer(keyedBy: AnyKey.self, forKey: .arguments)
            func value(_ type: (some Codable).Type, _ label: String) throws -> any Codable {
                try object.decode(type, forKey: AnyKey(stringValue: label))
            }
            var values: [any Codable] = []
            for (type, label) in zip(types, labels) { values.append(try value(type, label)) }
            self.values = values
        } else {
            var list = try body.nestedUnkeyedContainer(forKey: .arguments)
            values = try types.map { try list.decode($0) }
        }
    }
}

/// Metatypes are immutable, so they are safe to share.
private struct ParameterTypes: @unchecked Sendable {  // `any Codable.Type` cannot be declared Sendable.
    let all: [any Codable.Type]
    /// `nil` if the arguments are given in order.
    let labels: [String]?
}

/// What a method returned.
private struct Returned: Encodable {
    let value: (any Encodable)?

    private enum CodingKeys: String, CodingKey { case outcome, result }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode("executed", forKey: .outcome)
        if let value { try container.encode(value, forKey: .result) } else { try container.encodeNil(forKey: .result) }
    }
}
