// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import Foundation
internal import ProcessHub

/// A start request in JSON: the name of a kind, and arguments to decode as that kind's argument type.
struct NamedStart: Sendable {
    private struct Body: AdminBody {
        var id: String
        var kind: String
        var metadata: [String: JSONValue]?
        var tags: [String]?
        static let keys = ["id", "kind", "arguments", "metadata", "tags"]
    }

    /// The arguments, once their type is known.
    private struct Typed<Arguments: Decodable>: Decodable {
        var arguments: Arguments?
    }

    let kind: String
    private let body: Body
    private let data: Data
    private let node: Node

    init(_ data: Data, on node: Node) throws {
        self.data = data
        self.node = node
        body = try AdminRequest.decode(Body.self, from: data)
        kind = body.kind
    }

    func child(of type: any HubProcess.Type) throws -> Child { try AdminFault.readingArguments { try typed(type) } }

    private func typed<P: HubProcess>(_ type: P.Type) throws -> Child {
        let decoder = JSONDecoder.admin
        decoder.userInfo[.actorSystemKey] = node.actorSystem
        let arguments = try decoder.decode(Typed<P.Arguments>.self, from: data).arguments
        if let arguments { try expectNoStranger(beside: arguments) }
        return Child(
            type, id: ChildID(body.id), try arguments ?? decoder.decode(P.Arguments.self, from: Data("{}".utf8)),
            metadata: try metadata(), tags: Set(body.tags ?? []))
    }

    /// Rejects keys that the argument type does not have, so that a typo is not silently ignored.
    private func expectNoStranger(beside arguments: some Encodable) throws {
        let decoder = JSONDecoder.admin
        guard let given = try? decoder.decode(Typed<[String: JSONValue]>.self, from: data).arguments,
            let read = try? JSONEncoder.admin.encode(arguments),
            let known = try? decoder.decode([String: JSONValue].self, from: read)
        else { return }
        // Skip null values: re-encoding omits their keys.
        guard let stranger = given.filter({ $0.value != .null && known[$0.key] == nil }).keys.min() else { return }
        let names = AdminRequest.known(known.keys.sorted())
        throw AdminFault.arguments("unknown argument \"\(stranger.prefix(64))\" for kind \(kind); \(names)")
    }

    private func metadata() throws -> [String: MetadataValue] {
        try (body.metadata ?? [:]).mapValues { value in
            guard let value = value.metadata else { throw AdminFault.bad("\"metadata\" must not contain null") }
            return value
        }
    }
}
