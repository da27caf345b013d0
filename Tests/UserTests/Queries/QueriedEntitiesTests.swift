// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubPostgres
import HubTesting
import ProcessHub
import TestPostgres
import TestSupport
import Testing

private struct TooFew: Error, Codable {}

private distributed actor Bin: Entity {
    static var fields: [Field<Int>] { [Field("count", \.self)] }
    static var expiry: Duration? { .seconds(86_400) }
    static var errors: [any (Error & Codable & Sendable).Type] { [TooFew.self] }
    var state = 0

    distributed func add(_ count: Int) throws {
        state += count
        if state < 0 { throw TooFew() }
    }

    distributed func refillLater() async throws {
        try await schedule("refill", after: .seconds(3_600)) { try await $0.add(1) }
    }
}

private distributed actor JournaledBin: Entity, Journaled {
    /// Each decoding gives the set another order.
    struct State: Codable { var count = 0, shelves = Set(0..<40) }

    static var fields: [Field<State>] { [Field("count", \.count)] }
    static var errors: [any (Error & Codable & Sendable).Type] { [TooFew.self] }
    var state = State()

    func apply(_ change: Int) { state.count += change }
    distributed func add(_ count: Int) throws {
        try record(count)
        if state.count < 0 { throw TooFew() }
    }
}

private distributed actor FirstBill: Entity {
    static var kind: ProcessKind { "Bill" }
    static var fields: [Field<String>] { [Field("status", \.self)] }
    var state = ""

    distributed func open() { state = "open" }
    static func migrate(_ later: EncodedState) throws -> String {
        try later.decode(String.self).replacingOccurrences(of: "unpaid", with: "open")
    }
}

private distributed actor SecondBill: Entity {
    static var kind: ProcessKind { "Bill" }
    static var fields: [Field<String>] { [Field("status", \.self)] }
    static var stateVersion: Int { 2 }
    var state = ""

    distributed func open() { state = "unpaid" }
    static func migrate(_ old: EncodedState) throws -> String {
        try old.decode(String.self).replacingOccurrences(of: "open", with: "unpaid")
    }
}

@Suite("The entities that a query sees", .live)
struct QueriedEntitiesTests {
    @Test(
        "a refused call makes no entity that is listed", arguments: FullRun.cases([TestStore.none, .perNode]))
    func refused(store: TestStore) async throws {
        try await withTestCluster(nodes: 2, store: store) {
            $0.processes = [Bin.self, JournaledBin.self]
        } body: {
            try await checkRefusals(in: $0)
        }
    }

    @Test("an index lists none either, and each release finds what it migrates to", .needs(.postgresTrait, .postgres))
    func indexed() async throws {
        #if Postgres
            let server = try await PostgresServer()
            defer { server.end() }
            let address = server.address(port: nil)
            try await withTestCluster(nodes: 2) {
                $0.processes = [Bin.self, JournaledBin.self, FirstBill.self]
                $0.store = .postgres(address)
            } body: { cluster in
                try await checkRefusals(in: cluster)
                for key in 0..<20 { try await cluster.hub[FirstBill.self, "\(key)"].open() }
                try await cluster.restartAll()
                try await cluster.deploy { hub, node in
                    hub.processes = [Bin.self, JournaledBin.self, node == "a" ? FirstBill.self : SecondBill.self]
                    hub.store = .postgres(address)
                }
                let old = try cluster.hub(on: "a").query(FirstBill.self)
                let new = try cluster.hub(on: "b").query(SecondBill.self)
                #expect(try await new.where(\.self == "unpaid").count() == 20)
                for key in 20..<30 { try await cluster.hub[SecondBill.self, "\(key)"].open() }
                #expect(try await new.where(\.self == "unpaid").count() == 30)
                #expect(try await new.where(\.self == "open").count() == 0)
                #expect(try await old.where(\.self == "open").count() == 30)
                #expect(try await old.where(\.self == "unpaid").count() == 0)
            }
        #endif
    }

    private func checkRefusals(in cluster: TestCluster) async throws {
        func add(_ count: Int, to id: String, key: String) async -> Bool {
            let plain: Void? = try? await withIdempotencyKey(key) { try await cluster.hub[Bin.self, id].add(count) }
            let journaled: Void? = try? await withIdempotencyKey(key) {
                try await cluster.hub[JournaledBin.self, id].add(count)
            }
            return plain != nil || journaled != nil
        }
        func expect(_ keys: [String]) async throws {
            #expect(try await cluster.hub.query(Bin.self).keys().items == keys + ["waiting"])
            #expect(try await cluster.hub.query(JournaledBin.self).where(\.count < 9).keys().items == keys)
        }
        for id in ["emptied", "refused", "waiting"] { #expect(await !add(-1, to: id, key: "first")) }
        for count in [1, -1] { #expect(await add(count, to: "emptied", key: "\(count)")) }
        try await cluster.hub[Bin.self, "waiting"].refillLater()
        try await expect(["emptied"])
        for node in cluster.nodes { try await cluster.restart(node) }
        for id in ["emptied", "refused"] { #expect(await !add(-1, to: id, key: "second")) }
        try await expect(["emptied"])
        #expect(await add(5, to: "refused", key: "third"))
        #expect(await !add(-1, to: "refused", key: "first"), "the refusal is remembered")
        try await expect(["emptied", "refused"])
    }
}
