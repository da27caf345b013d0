// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubEtcd
import HubPostgres
import HubSQLite
import ProcessHub
import TestEtcd
import TestPostgres
import TestSupport
import Testing

/// Opens copies of what a release wrote. The `main.swift` in its folder shows what is in them.
struct KeptStores {
    /// Gets the hub, and the lines with which timers, sends and activities have arrived.
    typealias Check = (Hub, Logbook) async throws -> Void

    private let kept: URL
    private let configure: @Sendable (inout HubConfiguration) -> Void

    /// - Parameter configure: adds what only this format needs.
    init(_ folder: String, configure: @escaping @Sendable (inout HubConfiguration) -> Void = { _ in }) {
        kept = URL(filePath: #filePath).deletingLastPathComponent().appending(path: folder)
        self.configure = configure
    }

    func directory(_ check: Check) async throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "kept-\(UUID().uuidString)")
        try FileManager.default.copyItem(at: kept.appending(path: "directory"), to: folder)
        defer { try? FileManager.default.removeItem(at: folder) }
        try await run(check) { $0.store = .directory(folder.path) }
    }

    func backup(processes: Int, _ check: Check) async throws {
        try await run { hub, arrivals in
            #expect(try await hub.restoreBackup(from: kept.appending(path: "hub.backup").path) == processes)
            try await check(hub, arrivals)
        } store: {
            $0.store = MemoryStore()
        }
    }

    func postgres(_ check: Check) async throws {
        #if Postgres
            let server = try await PostgresServer()
            defer { server.end() }
            let dump = kept.appending(path: "postgres.sql").path
            try await RunningProgram.output(of: [
                server.program("psql"), "-Xqv", "ON_ERROR_STOP=1", "-f", dump, server.address(),
            ])
            // The writer's lease has run out, whatever this machine's clock says.
            try await server.execute("update process_hub_leases set expires = least(expires, now())")
            try await run(check) {
                $0.store = .postgres(server.address())
                $0.authority = .postgres(server.address())
            }
        #endif
    }

    func sqlite(_ check: Check) async throws {
        #if SQLite
            let folder = FileManager.default.temporaryDirectory.appending(path: "kept-\(UUID().uuidString)")
            try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
            defer { try? FileManager.default.removeItem(at: folder) }
            let file = folder.appending(path: "hub.sqlite")
            try FileManager.default.copyItem(at: kept.appending(path: "hub.sqlite"), to: file)
            let store = try SQLiteStore(file.path)
            try await run(check, keepsHistories: false) { $0.store = store }
        #endif
    }

    func etcd(_ check: Check) async throws {
        struct Dump: Decodable { let kvs: [[String: String]] }
        let server = try await EtcdServer()
        defer { server.end() }
        for pair in try JSONDecoder().decode(Dump.self, from: Data(contentsOf: kept.appending(path: "etcd.json"))).kvs {
            let put = #"{"key": "\#(pair["key"] ?? "")", "value": "\#(pair["value"] ?? "")"}"#
            try #require(server.post("kv/put", put)["header"] != nil)
        }
        try await run(check, keepsHistories: false) { $0.store = .etcd(server.endpoints) }
    }

    private func run(_ check: Check, keepsHistories: Bool = true, store: (inout HubConfiguration) -> Void) async throws
    {
        let arrivals = Logbook()
        try await GuideCluster.run(["a"]) { node in
            try Hub("chronicles", on: node) {
                $0.processes = [Chronicle.self, Passbook.self, Errand.self, Tab.self, KeptShelf.self, KeptDiary.self]
                $0.activities = [Errand.Fetch.self]
                $0.dependencies[Chronicle.Arrival.self] = .init { arrivals.add($0) }
                store(&$0)
                configure(&$0)
                if !keepsHistories { $0.processes.removeAll { $0 == KeptDiary.self || $0 == KeptShelf.self } }
            }
        } body: { hubs in
            try await check(hubs[0], arrivals)
        }
    }
}
