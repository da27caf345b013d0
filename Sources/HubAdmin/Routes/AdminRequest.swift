// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import Hummingbird
internal import HummingbirdCore
internal import NIOCore
internal import NIOFoundationCompat
internal import ProcessHub

/// A request with its path parameters and access level.
struct AdminRequest: Sendable {
    let request: Request
    let access: AdminAccess?
    private let parameters: Parameters

    /// - Throws: ``AdminFault`` if the query has a parameter that the route does not accept.
    init(_ request: Request, _ context: AdminContext, of route: AdminRoute) throws {
        self.request = request
        access = context.access
        parameters = context.parameters
        for (name, _) in request.uri.queryParameters where !route.query.contains(String(name)) {
            let known = route.query.isEmpty ? "it takes none" : "it takes \(route.query.joined(separator: ", "))"
            throw AdminFault.bad("this path has no parameter \"\(name.prefix(64))\"; \(known)")
        }
    }

    /// A query parameter; `nil` if it is missing or empty.
    subscript(name: String) -> String? {
        request.uri.queryParameters[name[...]].map(String.init).flatMap { $0.isEmpty ? nil : $0 }
    }

    /// The child in the path.
    func id() throws -> ChildID {
        guard let id = parameters.get("id")?.removingPercentEncoding else {
            throw AdminFault.bad("the id in the path is not percent-encoded UTF-8")
        }
        try ChildID(id).validate()
        return ChildID(id)
    }

    func hub() -> HubID? { self["hub"].map { HubID($0) } }

    /// Decodes the body, rejecting unknown keys.
    func body<Body: AdminBody>(_ type: Body.Type = Body.self) async throws -> Body {
        try Self.decode(type, from: await data())
    }

    /// Lists the valid names for an error message.
    static func known(_ names: [String]) -> String {
        names.isEmpty ? "no keys are accepted" : "valid keys: \(names.map { "\"\($0)\"" }.joined(separator: ", "))"
    }

    func data() async throws -> Data {
        let bytes = try await request.body.collect(upTo: AdminLimits.bodyBytes)
        return bytes.readableBytes == 0 ? Data("{}".utf8) : Data(buffer: bytes)
    }

    static func decode<Body: AdminBody>(_ type: Body.Type = Body.self, from data: Data) throws -> Body {
        guard depth(of: data) <= AdminLimits.bodyDepth else {
            throw AdminFault.bad("the JSON is nested deeper than \(AdminLimits.bodyDepth)")
        }
        let decoder = JSONDecoder.admin
        let names = try decoder.decode(KeyNames.self, from: data).names
        if let stranger = names.filter({ !Body.keys.contains($0) }).min() {
            throw AdminFault.bad("unknown key \"\(stranger.prefix(64))\"; \(Self.known(Body.keys))")
        }
        return try decoder.decode(Body.self, from: data)
    }

    private static func depth(of json: Data) -> Int {
        var (depth, deepest, isInText, isEscaped) = (0, 0, false, false)
        for byte in json {
            switch Unicode.Scalar(byte) {
            case _ where isEscaped: isEscaped = false
            case "\\": isEscaped = true
            case "\"": isInText.toggle()
            case _ where isInText: break
            case "[", "{": depth += 1
            case "]", "}": depth -= 1
            default: break
            }
            deepest = max(deepest, depth)
        }
        return deepest
    }
}

/// A request body with a fixed set of allowed keys.
protocol AdminBody: Decodable, Sendable {
    static var keys: [String] { get }
}

/// An empty request body.
struct NoBody: AdminBody {
    static let keys: [String] = []
}

/// The keys of a JSON object.
private struct KeyNames: Decodable {
    let names: [String]

    private struct Name: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }
        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    init(from decoder: any Decoder) throws {
        names = try decoder.container(keyedBy: Name.self).allKeys.map(\.stringValue)
    }
}
