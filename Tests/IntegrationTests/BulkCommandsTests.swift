// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubAdmin
import NIOHTTP1
import ProcessHub
import Synchronization
import TestSupport
import Testing

@Suite("phub export, import and erase for many entities", .live)
struct BulkCommandsTests {
    distributed actor Case: Entity {
        struct State: Codable { var tenant = "", size = 0 }
        static var fields: [Field<State>] { [Field("tenant", \.tenant)] }
        static var history: Duration? { .seconds(3_600) }
        var state = State()
    }

    /// A store that can fail every deletion, and with it the last step of each erasure.
    private final class FailingStore: Committing {
        let inner = MemoryStore()
        let failsDeletions = Atomic(false)

        func write(_ records: [StoredRecord]) async throws -> Set<StoredRecord.Key> { inner.write(records) }
        func read(_ keys: [StoredRecord.Key]) async throws -> [StoredRecord] { inner.read(keys) }
        func commit(_ groups: [[StoredRecord]]) async throws -> [Bool] { inner.commit(groups) }
        func delete(_ records: [StoredRecord]) async throws -> Bool {
            if !records.isEmpty, failsDeletions.load(ordering: .relaxed) { throw CancellationError() }
            return await inner.delete(records)
        }
        func children(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord] {
            inner.children(of: hub, after: last, limit: limit)
        }
        func states(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord] {
            inner.list(.state, of: hub, after: last, limit: limit)
        }
    }

    private func run(
        on store: FailingStore = FailingStore(), _ body: @Sendable (AdminCluster, Hub) async throws -> Void
    )
        async throws
    {
        try await AdminCluster.run(["a", "b"]) {
            $0.processes.append(Case.self)
            $0.store = store
        } _: { cluster in
            let file = cluster.directory.path + "/cases.csv"
            try "key,tenant,size\n1,acme,1\n2,acme,2\n3,other,3\n".write(
                toFile: file, atomically: true, encoding: .utf8)
            #expect(try await cluster.phub("import", "Case", file, "--dry-run").output.hasPrefix("3 valid"))
            #expect(try await cluster.phub("import", "Case", file).output == "3 created, 0 already there\n")
            try await body(cluster, cluster.hubs[0])
        }
    }

    @Test(
        "imported entities fall asleep, and only the full-access token and clear conditions reach them",
        .needs(.fullRun))
    func commands() async throws {
        try await run { cluster, hub in
            try await ask(until: { $0.split(separator: "asleep").count == 4 }) {
                try await cluster.phub("find", "Case").output
            }
            let exported = try await cluster.phub("export", "Case", "tenant=other").output
            #expect(exported.hasPrefix(#"{"key":"3","state":{"size":3,"tenant":"other"},"stateVersion":1}"# + "\n"))
            let reader = try AdminToken(file: AdminToken.path(in: cluster.directory, for: .read)).text
            for (method, route) in [(HTTPMethod.GET, "export"), (.POST, "import"), (.POST, "erase")] {
                #expect(try await cluster.send(method, "/v1/entities/\(route)?kind=Case", token: reader).status == 403)
            }
            #expect(try await cluster.send(.POST, "/v1/entities/erase?kind=Case&where=").status == 400)
            for words in [
                ["", "-y"], ["tenant=", "-y"], ["tenat=acme", "-y"], ["tenant!=acm", "-y"], ["tenant=acme"],
            ] {
                #expect(try await cluster.phub(["erase", "Case"] + words).status != 0, "\(words)")
            }
            #expect(try await cluster.phub("erase", "Case", "-y").output.contains("no entity of the kind Case"))
            #expect(try await hub.query(Case.self).count() == 3)
            #expect(try await cluster.phub("erase", "Case", "tenant=acme", "-y").output.contains("2 erased"))
            #expect(try await hub.query(Case.self).keys().items == ["3"])
            #expect(try await cluster.phub("erase", "Case", "--all", "-y").output.contains("1 erased"))
        }
    }

    @Test("the next erasure finishes the entities that have left the query, and spares one that is new")
    func interrupted() async throws {
        let store = FailingStore()
        try await run(on: store) { cluster, hub in
            let matches = hub.query(Case.self).where(\.tenant == "acme")
            store.failsDeletions.store(true, ordering: .relaxed)
            let first = Task { try await matches.eraseAll() }
            try await ask(until: { $0 == 0 }) { try await matches.count() }
            first.cancel()
            _ = await first.result
            store.failsDeletions.store(false, ordering: .relaxed)
            #expect(try await !hub.history(of: Case.self, "1").entries.isEmpty)
            #expect(try await hub.importEntity(Case.self, "2", state: .init(tenant: "other")))

            let next = try await cluster.phub("erase", "Case", "tenant=acme", "--json")
            #expect(next.output.hasSuffix(#"{"erased":0,"finished":1}"# + "\n"))
            #expect(try await hub.history(of: Case.self, "1").entries.isEmpty)
            #expect(try await hub.history(of: Case.self, "2").entries.map(\.after?.tenant) == ["other"])
            #expect(try await hub.query(Case.self).keys().items == ["2", "3"])
        }
    }
}
