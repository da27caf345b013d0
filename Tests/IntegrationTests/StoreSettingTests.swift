// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubCommand
import ProcessHub
import TestPostgres
import TestSupport
import Testing

@Suite("A database on the command line", .live)
struct StoreSettingTests {
    @Test(
        "a shared store decides which side serves, unless the node can meet no other",
        arguments: [
            [:], ["PHUB_SECRET": "secret"], ["PHUB_SEEDS": "127.0.0.1:7946"], ["PHUB_LISTEN": "127.0.0.1:7946"],
        ] as [[String: String]])
    func partition(environment: [String: String]) throws {
        var hub = HubConfiguration()
        hub.store = MemoryStore()
        try NodeConfiguration(environment: environment).hubSettings()(&hub)
        #expect((hub.partition is Divergence) == environment.isEmpty)
        #expect((hub.partition is SharedStoreQuorum) == !environment.isEmpty)
    }

    @Test(
        "a mistaken address is refused without its password", .needs(.fullRun),
        arguments: [
            ("STORE", "postgresql://u:sesame@x@127.0.0.1/d"), ("STORE", "postgresql://u:sesame%zz@127.0.0.1/d"),
            ("STORE", "postgresql:/u:sesame@127.0.0.1/d"), ("STORE", "user=u password=sesame"),
            ("STORE", "u:sesame@127.0.0.1/d"), ("OWNERSHIP", "postgresql://u:sesame@127.0.0.1/d"),
            ("AUTHORITY", "postgresql://u:sesame@127.0.0.1/d"), ("STORE", "postgresql://u:sesame%40127.0.0.1/d"),
            ("STORE", "postgresql://u:sesame/d"), ("STORE", "u:sesame%40127.0.0.1/d"),
            ("STORE", "u:a/sesame@127.0.0.1/d"), ("STORE", "postgres//u:sesame/d"),
            ("STORE", "Host=127.0.0.1;Password=sesame"),
        ])
    func mistaken(name: String, value: String) async throws {
        let answer = try await Program.run(["node", "--name", "a"], environment: ["PHUB_\(name)": value])
        #expect(answer.status == 64 && answer.output.contains(name.lowercased()) && !answer.output.contains("sesame"))
    }

    @Test("an address in a file is not taken for a relative path")
    func file() throws {
        let town = Town()
        defer { withExtendedLifetime(town) {} }
        try town.directory.prepare()
        let path = "\(town.directory.path)/node.json"
        try Data(#"{"store": "postgres://db/shop"}"#.utf8).write(to: URL(filePath: path))
        #expect(try NodeConfiguration.read(path).store == "postgres://db/shop")
    }

    #if Postgres
        @Test("a node keeps states and leases in the database, and warns of an asynchronous standby", .needs(.postgres))
        func database() async throws {
            let (town, server) = (Town(), try await PostgresServer())
            defer { server.end() }
            func phub(_ words: String...) async throws -> String {
                try await Program.run(words + ["--status", town.directory.path]).output
            }
            try await server.execute("create role shop login password '\(PostgresServer.password)'")
            try await server.execute("grant create on schema public to shop")
            let flags = ["--store", server.address(user: "shop"), "--log-level", "trace"]
            let a = try await RunningNode("a", in: town, flags)
            try await eventually("a serves") { a.text.contains("admin:") && a.text.contains("serving") }
            _ = try await phub("start", "counter", "c")
            #expect(try await phub("call", "c", "increment", "41") == "41\n")
            #expect(try await server.execute("select count(*) from process_hub_leases") == "0")
            a.send(SIGKILL)

            try await server.attachStandby()
            try await ask(until: { $0 == "async" }) {
                try await server.execute("select sync_state from pg_stat_replication")
            }
            let b = try await RunningNode("b", in: town, flags + ["--ownership", "store"])
            try await ask(until: { $0 == "41\n" }) { try await phub("call", "c", "value", "--via", "b") }
            #expect(try await server.execute("select count(*) from process_hub_owners") == "1")
            try await eventually("b warns") { b.log.contains("none is synchronous") }
            #expect(b.log.ranges(of: "none is synchronous").count == 1 && !a.log.contains("none is synchronous"))
            let shown = try await [phub("nodes", "--json"), phub("top", "--via", "b"), a.log, a.text, b.log, b.text]
            #expect(!shown.joined().contains(PostgresServer.password))
        }
    #else
        @Test("without the trait, the error says what to add")
        func trait() throws {
            let settings = try NodeConfiguration(environment: ["PHUB_STORE": "postgresql://db/shop"])
            let fault = #expect(throws: NodeConfiguration.Fault.self) { try settings.hubSettings() }
            #expect(fault?.description.contains(#"traits: ["Postgres"]"#) == true)
        }
    #endif
}
