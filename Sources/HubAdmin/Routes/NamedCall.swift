// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import Foundation
internal import HTTPTypes
internal import ProcessHub

/// A call described in JSON: a method name, with or without labels, and positional arguments.
struct NamedCall: Sendable {
    private let process: ShownProcess
    private let hub: Hub
    private let node: Node

    private struct Body: AdminBody {
        var method: String
        var arguments: [JSONValue]?
        static let keys = ["method", "arguments"]
    }

    init(of process: ShownProcess, in hub: Hub, on node: Node) {
        self.process = process
        self.hub = hub
        self.node = node
    }

    /// Makes the call.
    ///
    /// - Returns: JSON.
    func answer(to data: Data) async throws -> Data {
        let body = try AdminRequest.decode(Body.self, from: data)
        let (method, types) = try method(body.method, taking: body.arguments?.count ?? 0)
        let decoder = JSONDecoder.admin
        decoder.userInfo[.actorSystemKey] = node.actorSystem
        decoder.userInfo[TypedArguments.key] = ParameterTypes(all: types)
        let arguments = try AdminFault.readingArguments {
            types.isEmpty ? [] : try decoder.decode(TypedArguments.self, from: data).values
        }
        let result: (any Encodable)?
        do {
            result = try await hub.call(method, of: ChildID(process.id), arguments)
        } catch let error as HubError {
            throw error
        } catch {
            // The method itself threw: it was executed.
            throw AdminFault(.unprocessableContent, "thrown", "\(method.name) threw \(error)", outcome: .executed)
        }
        guard let answer = try? JSONEncoder.admin.encode(Returned(value: result)) else {
            throw AdminFault(
                .unprocessableContent, "unencodableResult", "the result cannot be encoded as JSON", outcome: .executed)
        }
        return answer
    }

    /// Resolves a method by name and argument count.
    private func method(_ name: String, taking count: Int) throws -> (NamedMethod, [any Codable.Type]) {
        guard let methods = hub.methods(of: ProcessKind(process.kind)) else {
            throw AdminFault(
                .badRequest, "unknownKind",
                "this node does not know the kind \"\(process.kind)\"; send the request to \(process.node ?? "another")"
            )
        }
        let exact = methods.filter { $0.name.rawValue == name }
        let short = methods.filter { $0.name.rawValue.prefix { $0 != "(" } == name }
        let found = exact.isEmpty ? short : exact
        guard !found.isEmpty else {
            let known = methods.map(\.name.rawValue).joined(separator: ", ")
            throw AdminFault(.badRequest, "unknownMethod", "\(process.kind) has no method \"\(name)\"; it has \(known)")
        }
        let fitting = found.compactMap { method in method.parameters.map { (method, $0) } }
            .filter { $0.1.count == count }
        guard let first = fitting.first else {
            let names = found.map(\.name.rawValue).joined(separator: ", ")
            throw AdminFault.arguments("\(names) does not take \(count) arguments")
        }
        guard fitting.count == 1 else {
            let names = fitting.map(\.0.name.rawValue).joined(separator: ", ")
            throw AdminFault(.badRequest, "unknownMethod", "the method name is ambiguous: use one of \(names)")
        }
        return first
    }
}

/// The arguments of a request, decoded as the method's parameter types.
private struct TypedArguments: Decodable {
    /// The `userInfo` key for the parameter types.
    static let key = CodingUserInfoKey(rawValue: "process-hub.types").unsafelyUnwrapped

    let values: [any Codable]

    private enum CodingKeys: String, CodingKey { case arguments }

    init(from decoder: any Decoder) throws {
        let types = (decoder.userInfo[Self.key] as? ParameterTypes)?.all ?? []
        var list = try decoder.container(keyedBy: CodingKeys.self).nestedUnkeyedContainer(forKey: .arguments)
        values = try types.map { try list.decode($0) }
    }
}

/// Metatypes are immutable, so they are safe to share.
private struct ParameterTypes: @unchecked Sendable {  // `any Codable.Type` cannot be declared Sendable.
    let all: [any Codable.Type]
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
