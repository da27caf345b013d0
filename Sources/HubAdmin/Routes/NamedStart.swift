// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import Foundation
internal import ProcessHub

/// A start as JSON says it: the kind by its name, its arguments as the kind's type reads them.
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

    /// Refuses a name in the arguments that their type does not have: it would be misspelt, and do nothing.
    private func expectNoStranger(beside arguments: some Encodable) throws {
        let decoder = JSONDecoder.admin
        guard let given = try? decoder.decode(Typed<[String: JSONValue]>.self, from: data).arguments,
            let read = try? JSONEncoder.admin.encode(arguments),
            let known = try? decoder.decode([String: JSONValue].self, from: read)
        else { return }
        // What is null there is left out here.
        guard let stranger = given.filter({ $0.value != .null && known[$0.key] == nil }).keys.min() else { return }
        let names = AdminRequest.known(known.keys.sorted())
        throw AdminFault.arguments("\"\(stranger.prefix(64))\" means nothing to the kind \(kind); \(names)")
    }

    private func metadata() throws -> [String: MetadataValue] {
        try (body.metadata ?? [:]).mapValues { value in
            guard let value = value.metadata else { throw AdminFault.bad("\"metadata\" has no null") }
            return value
        }
    }
}
