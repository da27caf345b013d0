// SPDX-License-Identifier: Apache-2.0

import Foundation
import ProcessHub
import Testing

@testable import HubAdmin

/// `openapi.yaml` beside the routes that the server has.
@Suite("OpenAPI description")
struct DescriptionTests {
    @Test("the description names each route of the server, and no other")
    func routes() throws {
        let root = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
            .deletingLastPathComponent()
        let lines = try String(contentsOf: root.appending(path: "openapi.yaml"), encoding: .utf8)
            .split(separator: "\n")
        var (described, parameters): (Set<String>, [String: Set<String>]) = ([], [:])
        var (path, operation) = ("", "")
        for line in lines.drop(while: { $0 != "paths:" }).prefix(while: { $0 != "components:" }) {
            if let found = line.firstMatch(of: #/^  (/.*):$/#) {
                path = String(found.output.1)
            } else if let found = line.firstMatch(of: #/^    (get|post|put|patch|delete):$/#) {
                operation = "\(found.output.1.uppercased()) \(path)"
                described.insert(operation)
            } else if let found = line.firstMatch(of: #/name: (\w+), in: query/#) {
                parameters[operation, default: []].insert(String(found.output.1))
            }
        }
        let routes = AdminServer.routes(Node(name: "a")) { "" }
        #expect(described == Set(routes.map { "\($0.method) \($0.path)" }))
        let own = routes.map { ("\($0.method) \($0.path)", Set($0.query).subtracting(["hub", "id"])) }
        #expect(parameters == Dictionary(uniqueKeysWithValues: own.filter { !$0.1.isEmpty }))
    }
}
