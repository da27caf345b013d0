// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubClient
import HubTesting
import ProcessHub
import TestSupport
import Testing

@testable import HubGateway

@Suite("Signed cursors, and ids in NFC", .live)
struct CursorTests {
    @Test("a cursor resumes only for its user and process, and not before their snapshot")
    func lowered() async throws {
        try await Site.run { site throws in
            func follow(
                _ id: String, after cursor: String, as user: String = "bob", until last: String = "event: snapshot"
            ) async throws -> String {
                try await site.post(
                    "{'follow':[{'name':'text','id':'\(id)','after':'\(cursor)'}]}", to: "stream", as: user, until: last
                )
            }
            func cursors(in text: String) -> [String] {
                text.matches(of: #/'cursor':'([^']+)'/#).map { String($0.1).replacing("\\", with: "") }
            }
            for text in ["a", "b"] { try await site.client().call(API.add, "pad", text) }
            let first = try #require(cursors(in: try await follow("pad", after: "")).first)
            for text in ["c", "d"] { try await site.client().call(API.add, "pad", text) }
            let resumed = try await follow("pad", after: first, until: "'value':'d'")
            #expect(
                resumed.contains("event: resumed") && !resumed.contains("snapshot") && cursors(in: resumed).count == 3)
            let later = try await follow("pad", after: cursors(in: resumed)[1], until: "'value':'d'")
            #expect(later.contains("event: resumed") && !later.contains("'value':'c'"))
            let lower = first.replacing("-2~", with: "-1~")
            for cursor in [lower, lower.replacing("~2~", with: "~1~"), String(lower.prefix { $0 != "~" })] {
                #expect(try await !follow("pad", after: cursor).contains("resumed"))
            }
            #expect(try await !follow("pad", after: first, as: "eve").contains("resumed"))
            #expect(try await !follow("other", after: first).contains("resumed"))
        }
    }

    @Test("an old ticket is not honoured")
    func age() {
        let signature = CursorSignature(secret: [1], account: "ada", process: ProcessID(hub: "h", child: "c"))
        let cursor = "k-1" + signature.ticket(from: .start, at: .now - 100)
        #expect(signature.verified(cursor, notOlderThan: .seconds(1_000)) == EventCursor("k-1"))
        #expect(signature.verified(cursor, notOlderThan: .seconds(50)) == nil)
    }

    @Test("all nodes get one key, and a store keeps it", arguments: [TestStore.none, .perNode, .shared])
    func key(store: TestStore) async throws {
        try await withTestCluster(nodes: 2, store: store, configure: { $0.processes = [Pad.self] }) { cluster in
            let hubs = try cluster.nodes.map(cluster.hub(on:))
            async let (one, other) = (hubs[0].signingSecret(), hubs[1].signingSecret())
            let secret = await one
            #expect(await other == secret && secret.count == 32)
            if store == .none { return }
            try await cluster.restartAll()
            #expect(try await cluster.hub(on: cluster.nodes[1]).signingSecret() == secret)
        }
    }

    @Test("the key in a store of format 9 is used")
    func keptKey() async throws {
        let kept = URL(filePath: #filePath).appending(path: "../../UserTests/Formats/Format9/directory").standardized
        let folder = FileManager.default.temporaryDirectory.appending(path: "kept-\(UUID().uuidString)")
        try FileManager.default.copyItem(at: kept, to: folder)
        defer { try? FileManager.default.removeItem(at: folder) }
        let hub = try Hub("chronicles", on: Node(name: "a")) { $0.store = .directory(folder.path) }
        try await hub.node.run {
            try await hub.whenReady()
            let secret = Data(await hub.signingSecret()).base64EncodedString()
            #expect(secret == "y2ufP3c3IQ4Pdnnv2pC7qtqDY5Io2ilK8lEdeDkP+Mo=")
        }
    }

    @Test("an id or a user's id that is not in NFC is refused")
    func spellings() async throws {
        try await Site.run { site throws in
            #expect(try await site.post(#"{'name':'look','id':'Jos\u00e9','input':{}}"#).hasPrefix("200"))
            #expect(try await site.post(#"{'name':'look','id':'Jose\u0301','input':{}}"#).contains("invalidName"))
            #expect(try await site.post("{'name':'look','id':'a','input':{}}", as: "decomposed").hasPrefix("403"))
        }
    }
}
