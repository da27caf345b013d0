// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import DemoProcesses
import Foundation
import HubAdmin
import Logging
import NIOHTTP1
import ProcessHub
import TestSupport
import Testing

@testable import phub

/// Nodes in this program with the demo's kinds. Only the first serves the HTTP API.
struct AdminCluster: Sendable {
    let hubs: [Hub]
    let directory: StatusDirectory
    let client: AdminClient

    static func run(
        _ names: [NodeName] = ["a"], release: String? = nil, logger: Logger? = nil,
        configure: @escaping @Sendable (inout HubConfiguration) -> Void = { _ in },
        _ body: @Sendable (AdminCluster) async throws -> Void
    ) async throws {
        let town = Town()
        defer { withExtendedLifetime(town) {} }
        try await withThrowingTaskGroup(of: Void.self) { group in
            var (hubs, seeds) = ([Hub](), [String]())
            defer { for hub in hubs { hub.node.leave() } }
            for name in names {
                let quiet = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
                let node = Node(
                    name: name, discovery: .seeds(seeds), cluster: ClusterName(town.cluster),
                    traits: NodeTraits(labels: release.map { ["version": $0] } ?? [:]), logger: logger ?? quiet)
                if hubs.isEmpty { try node.serveAdmin(AdminConfiguration(directory: town.directory)) }
                let hub = try Hub("demo", on: node) {
                    $0.processes = DemoKinds.all
                    $0.store = .memory
                    configure(&$0)
                }
                hubs.append(hub)
                group.addTask { try await node.run() }
                seeds.append(try await node.whenListening())
            }
            try await eventually("the nodes meet") { [hubs] in hubs.allSatisfy { $0.members.count == names.count } }
            try await eventually("the API listens") { !AdminAddress.all(in: town.directory).isEmpty }
            let client = try AdminOptions.parse(["--status", town.directory.path]).client()
            try await body(AdminCluster(hubs: hubs, directory: town.directory, client: client))
        }
    }

    func send(
        _ method: HTTPMethod, _ path: String, _ body: String? = nil, token: String? = nil,
        headers: [String: String] = [:]
    ) async throws -> (status: Int, text: String) {
        var target = client.target
        target.token = token ?? target.token
        let request = AdminExchange.Request(
            method: method, path: path, body: body.map { Data($0.utf8) }, headers: headers)
        let answer = try await AdminExchange(target).perform(request)
        return (answer.status, String(decoding: answer.body, as: UTF8.self))
    }

    func phub(_ words: String...) async throws -> (status: Int32, output: String) { try await phub(words) }

    func phub(_ words: [String]) async throws -> (status: Int32, output: String) {
        try await Program.run(words, environment: ["PHUB_STATUS": directory.path])
    }
}

/// Asks until the answer is as wanted, and returns it.
@discardableResult
func ask<Answer>(
    until isWanted: (Answer) -> Bool, _ question: () async throws -> Answer
) async throws -> Answer {
    var answer = try await question()
    if isWanted(answer) { return answer }
    try await eventually("another answer than \(answer)") {
        answer = try await question()
        return isWanted(answer)
    }
    return answer
}
