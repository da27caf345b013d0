// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import NIOHTTP1
import ProcessHub
import TestSupport
import Testing
import phubSupport

@testable import phub

private distributed actor Shelf: Entity {
    var state = ["salt"]
    distributed func count() -> Int { state.count }
    distributed func add(_ item: String) { state.append(item) }
}

@Suite("Entities over HTTP", .live)
struct EntityRoutesTests {
    @Test("operators find, count, explain and move the entities that only another node lists")
    func unlisted() async throws {
        try await AdminCluster.run(["a", "b"]) { [store = MemoryStore()] in
            $0.processes.append(Shelf.self)
            $0.store = store
        } _: { cluster async throws in
            for key in 10..<40 { try await cluster.hubs[0][Shelf.self, "\(key)"].add("tea") }
            let unseen = cluster.hubs[1].children().map(\.id).filter { cluster.hubs[0].lookup($0) == nil }.map(
                \.rawValue)
            try #require(unseen.count >= 2)
            let listing = try await cluster.phub("ps").output
            #expect((10..<40).allSatisfy { listing.contains("Shelf:\($0)") })
            #expect(try await !cluster.send(.GET, "/v1/processes?state=asleep").text.contains("Shelf"))
            #expect(await cluster.hubs[0].node.countChildren().running.values.flatMap(\.values).reduce(0, +) == 30)
            #expect(try await cluster.send(.GET, "/v1/processes/\(unseen[0])").text.contains("running"))
            #expect(try await cluster.phub("why", unseen[0]).status == 0)
            #expect(try await cluster.send(.POST, "/v1/processes/\(unseen[1])/move", #"{"to": "a"}"#).status == 200)
            #expect(try await cluster.hubs[0].locate(ChildID(unseen[1]))?.host?.node == "a")
        }
    }

    @Test("a call starts an entity by its id, and operators see its state and what a crash costs it")
    func calls() async throws {
        try await AdminCluster.run(["a"]) {
            $0.processes.append(Shelf.self)
            $0.store = MemoryStore()
        } _: { cluster async throws in
            #expect(try await cluster.phub("call", "Shelf:ada", "count").output == "1\n")
            #expect(try await cluster.send(.GET, "/v1/processes/Shelf:ada/state").text.contains("salt"))
            let body = #"{"method": "add", "arguments": ["tea"]}"#
            #expect(try await cluster.send(.POST, "/v1/processes/Shelf:bob/call", body).status == 200)
            #expect(try await cluster.send(.POST, "/v1/processes/counter:bob/call", body).status == 404)
            #expect(try await cluster.hubs[0][Shelf.self, "bob"].count() == 2)
            #expect(try await cluster.phub("kinds").output.contains("A crash loses no answered call."))
            #expect(try await cluster.send(.GET, "/v1/overview").text.contains("loses no answered call."))
        }
    }
}
