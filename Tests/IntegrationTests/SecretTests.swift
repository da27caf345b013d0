// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubAdmin
import HubCommand
import HubSecret
import ProcessHub
import TestPostgres
import TestSupport
import Testing

@Suite("A cluster with a secret", .live)
struct SecretTests {
    private static let old = "3f9c1e7ab04d8265c7e1905bd3a6f482"
    private static let new = "b71d40e9c2a85f36d09e4b7a1c63f85e"

    /// Starts `phub node` without a name.
    private func start(_ town: Town, _ variables: [String: String]) async throws -> RunningProgram {
        let place = ["PHUB_CLUSTER": town.cluster, "PHUB_STATUS": town.directory.path, "PHUB_LISTEN": "127.0.0.1:0"]
        return try await RunningProgram(
            [Program.url.path, "node"], environment: place.merging(variables) { $1 }, printing: .apart)
    }

    private func address(of node: RunningProgram) async throws -> String {
        let line = #/listening: node \S+ at (\S+),/#
        try await eventually("it listens: \(node.errors)") { node.output.contains(line) }
        return String(try #require(node.output.firstMatch(of: line)).output.1)
    }

    private func members(of node: RunningProgram) -> Int {
        node.output.split(separator: "\n").last { $0.hasPrefix("view") }?.count { $0 == "," } ?? 0
    }

    private func meet(_ first: [String: String], _ second: [String: String]) async throws {
        let town = Town()
        let one = try await start(town, first)
        let other = try await start(town, second.merging(["PHUB_SEEDS": try await address(of: one)]) { $1 })
        try await eventually("they meet: \(one.errors) \(other.errors)") { [one, other].map(members) == [2, 2] }
    }

    @Test("nobody is warned of a node that takes the address of one that has left", .needs(.fullRun))
    func reusedAddress() async throws {
        let (town, secret) = (Town(), ["PHUB_SECRET": Self.new])
        let stays = try await start(town, secret)
        var variables = secret.merging(["PHUB_SEEDS": try await address(of: stays)]) { $1 }
        let leaves = try await start(town, variables)
        variables["PHUB_LISTEN"] = try await address(of: leaves)
        try await eventually { members(of: stays) == 2 }
        leaves.send(SIGTERM)
        _ = try await leaves.end()
        let next = try await start(town, variables)
        try await eventually("they meet: \(stays.errors) \(next.errors)") { members(of: next) == 2 }
        // Long enough for some more dials.
        try await Task.sleep(for: .seconds(2))
        #expect(!(stays.errors + next.errors).contains("trust"), "\(stays.errors) \(next.errors)")
    }

    @Test("each step of a change of the secret meets the one before")
    func change() async throws {
        let both = ["PHUB_SECRET": Self.new, "PHUB_FORMER_SECRET": Self.old]
        try await meet(["PHUB_SECRET": Self.old], both)
        try await meet(both, ["PHUB_SECRET": Self.new + "\r\n"])
    }

    @Test(
        "a reference that was not expanded is refused, and not shown",
        arguments: [
            "$(head -c 32 /dev/urandom | base64)", "`head -c 32 /dev/urandom | base64`", "op://vault/item/key",
            "\"op://production/shop-cluster/credential\"\r\n", "${SHOP_PRODUCTION_CLUSTER_KEY_2027}",
            "$SHOP_PRODUCTION_CLUSTER_KEY_OF_2027", "shop-production-${CLUSTER_KEY}-2027",
            "${{ shared.SHOP_PRODUCTION_CLUSTER_KEY }}", "{{ .Values.shop.production.clusterKey }}",
            "%SHOP_PRODUCTION_CLUSTER_KEY_2027%", "arn:aws:ssm:eu-west-1:123456789012:parameter/shop",
            "ref+vault://kv/production/shop#/cluster", "<a random text of 32 characters or more>",
            "/run/credentials/shop.service/cluster-key",
        ])
    func reference(secret: String) throws {
        let files = TLS(certificateChain: "a.pem", privateKey: "a.key", authority: "ca.pem")
        let errors = [
            #expect(throws: HubError.self) { try TLS.secret(secret) },
            #expect(throws: HubError.self) { try files.alsoTrusting(secret: secret) },
        ]
        for error in errors {
            #expect(error?.code == .invalidConfiguration && error?.message.contains("not expanded") == true)
            #expect(error?.message.contains(secret) == false)
        }
    }

    @Test("a random password with punctuation is no reference")
    func punctuation() {
        var random = SeededGenerator(seed: 1)
        for _ in 0..<1_000 {
            let password = String(decoding: (0..<32).map { _ in UInt8(33 + random.next() % 94) }, as: UTF8.self)
            #expect(!SecretReference.matches(password), "\(password)")
        }
    }

    @Test("a cluster can give up a reference, and is warned until it has")
    func awayFromReference() async throws {
        let reference = "$(head -c 32 /dev/urandom | base64)"
        let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try #require(try await Program.run(["certs", folder, "a"]).status == 0)
        let both = ["PHUB_SECRET": Self.new, "PHUB_FORMER_SECRET": reference]
        let files = [
            "PHUB_NAME": "a", "PHUB_CERT": "\(folder)/a.pem", "PHUB_KEY": "\(folder)/a.key",
            "PHUB_CA": "\(folder)/ca.pem",
        ]
        for variables in [both, both.merging(files) { $1 }] {
            let town = Town()
            defer { withExtendedLifetime(town) {} }
            let node = try await start(town, variables)
            _ = try await address(of: node)
            try await eventually("it warns") { node.errors.contains("the former secret was not expanded") }
        }
        // Release 1.4 derives this authority from the reference.
        guard case .made(let text) = try TLS.secret(Self.new, former: reference).authorities[1] else {
            throw CancellationError()
        }
        let bytes = try #require(Data(base64Encoded: text.split(separator: "\n").dropFirst().dropLast().joined()))
        #expect(String(decoding: bytes, as: UTF8.self).contains("ProcessHub-272c7bad6c3eb39a"))
    }

    @Test("a client verifies the admin API by each of its hosts, and by no other")
    func adminHosts() async throws {
        let town = Town()
        let node = try await start(
            town, ["PHUB_SECRET": Self.new, "PHUB_ADMIN": "*:0", "PHUB_ADMIN_HOSTS": "phub,phub.shop.svc,é"])
        try await eventually("it serves: \(node.errors)") { node.output.contains("admin: ") }
        let admin = try #require(AdminAddress.all(in: town.directory).first)
        let authority = try #require(admin.authority)
        for (name, isKnown) in [("phub", true), ("phub.shop.svc", true), ("other", false)] {
            let answer = try await Program.run([
                "nodes", "--url", "https://127.0.0.1:\(admin.port)", "--via", name, "--ca", authority, "--status",
                town.directory.path,
            ])
            #expect((answer.status == 0) == isKnown, "\(name): \(answer.output)")
        }
        withExtendedLifetime(node) {}
    }

    @Test("the admin API's certificate has an admin host that is an IP address")
    func adminAddress() async throws {
        let town = Town()
        let node = try await start(
            town, ["PHUB_SECRET": Self.new, "PHUB_ADMIN": "0.0.0.0:0", "PHUB_ADMIN_HOSTS": "127.0.0.1"])
        try await eventually("it serves: \(node.errors)") { node.output.contains("admin: ") }
        let admin = try #require(AdminAddress.all(in: town.directory).first)
        #expect(admin.certifiedHost == "127.0.0.1")
        withExtendedLifetime(node) {}
    }

    @Test("each step of a change from files meets the one before", .needs(.fullRun))
    func fromFiles() async throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try #require(try await Program.run(["certs", folder, "a", "b"]).status == 0)
        let (secret, authority) = (["PHUB_SECRET": Self.new], ["PHUB_CA": "\(folder)/ca.pem"])
        func files(_ name: String) -> [String: String] {
            ["PHUB_NAME": name, "PHUB_CERT": "\(folder)/\(name).pem", "PHUB_KEY": "\(folder)/\(name).key"]
                .merging(authority) { $1 }
        }
        let steps = [files("a"), files("b").merging(secret) { $1 }, authority.merging(secret) { $1 }, secret]
        for (one, next) in zip(steps, steps.dropFirst()) { try await meet(one, next) }
    }

    @Test("a node with another secret stays outside, and both sides say why")
    func stranger() async throws {
        let town = Town()
        let one = try await start(town, ["PHUB_SECRET": Self.old])
        let other = try await start(town, ["PHUB_SECRET": Self.new, "PHUB_SEEDS": try await address(of: one)])
        try await eventually("both say why: \(one.errors) \(other.errors)") {
            [one, other].allSatisfy { $0.errors.contains("another secret") }
        }
        #expect(members(of: one) == 1 && !one.errors.contains(Self.old))
    }

    @Test(
        "a weak secret is refused, and not shown",
        arguments: [
            "3f9c1e7ab04d8265", String(repeating: "3f9c1e7a", count: 8), "abcdefghijklmnopqrstuvwxyz0123456789",
            "please-CHANGE-me-before-going-to-production",
        ])
    func weak(secret: String) throws {
        let error = try #require(throws: HubError.self) { try TLS.secret(Self.new, former: secret) }
        #expect(error.code == .invalidConfiguration && error.message.contains("former") && !"\(error)".contains(secret))
    }

    @Test("random secrets are accepted, and every release derives the same authority")
    func derivation() throws {
        var random = SeededGenerator(seed: 1)
        for _ in 0..<50 { _ = try TLS.secret((0..<32).map { _ in String(random.next() % 16, radix: 16) }.joined()) }
        let tls = try TLS.secret(Self.old)
        guard case .made(let text) = tls.authorities[0] else { throw CancellationError() }
        let bytes = try #require(Data(base64Encoded: text.split(separator: "\n").dropFirst().dropLast().joined()))
        #expect(String(decoding: bytes, as: UTF8.self).contains("ProcessHub-a24170a6ca37b9f0"))
        #expect(!String(reflecting: tls).contains("PRIVATE"))
    }

    @Test("a misspelled variable is named with the nearest setting")
    func misspelled() {
        let names = [
            "PHUB_PARTITON", "PHUB_LOGLEVEL", "PHUB_FORMER_SECRET", "PHUB_CA", "PHUB_PORT", "PHUB_SERVICE_HOST",
        ]
        #expect(
            NodeConfiguration.misspellings(in: Dictionary(uniqueKeysWithValues: names.map { ($0, "x") })) == [
                "PHUB_LOGLEVEL is no setting: did you mean PHUB_LOG_LEVEL?",
                "PHUB_PARTITON is no setting: did you mean PHUB_PARTITION?",
            ])
    }

    #if Postgres
        @Test("copies find each other in PostgreSQL, and leave together", .enabled(if: PostgresServer.isInstalled))
        func copies() async throws {
            let (town, server) = (Town(), try await PostgresServer())
            defer { server.end() }
            var nodes: [RunningProgram] = []
            for _ in 0..<3 {
                nodes.append(try await start(town, ["PHUB_SECRET": Self.new, "PHUB_STORE": server.address()]))
            }
            try await eventually("one cluster") { [nodes] in nodes.map(members) == [3, 3, 3] }
            for node in nodes { node.send(SIGTERM) }
            for node in nodes {
                #expect(try await node.end().status == 0)
                #expect(!node.errors.contains("is dead"), "\(node.errors)")
            }
            let named =
                "select count(*) from process_hub_records where child like '\(NodeName.automatic.rawValue.dropLast(8))%'"
            #expect(try await server.execute(named).hasPrefix("0"))
        }
    #endif
}
