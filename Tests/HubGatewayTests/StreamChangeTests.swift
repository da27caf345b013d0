// SPDX-License-Identifier: Apache-2.0

import Foundation
import HTTPTypes
import HubTesting
import ProcessHub
import TestSupport
import Testing

@testable import HubClient
@testable import HubGateway

@Suite("Changing the feeds of a stream", .live)
struct StreamChangeTests {
    private struct Member: Identifiable, CustomReflectable {
        let id = "ada"
        let role: String
        var customMirror: Mirror { Mirror(self, children: ["id": id]) }
    }

    enum Route: CaseIterable { case sameNode, otherNode, otherNodeWithoutComparing, nowhere }

    /// Two nodes with a gateway each. Streams go to the first.
    private struct Pair {
        let role = Shared("reader")
        /// The role of the user at each start of a feed, after the feed's id.
        let starts = Shared<[String]>([])
        let streams = Shared(0)

        func run(_ route: Route, body: (GatewayClient) async throws -> Void) async throws {
            try await withTestCluster(nodes: 2, store: .shared) {
                $0.processes = [Pad.self]
            } body: { cluster in
                let ports = cluster.nodes.map { _ in Shared(0) }
                let servers = try zip(cluster.nodes, ports).map { try server(cluster.hub(on: $0), port: $1) }
                for server in servers where route == .otherNode { server.gateway.compareRights { $0.role } }
                let tasks = servers.map { server in Task { try await server.run() } }
                defer { for task in tasks { task.cancel() } }
                try await eventually { ports.allSatisfy { $0.value != 0 } }
                let sessions = try ports.map {
                    SessionTransport(try #require(URL(string: "http://127.0.0.1:\($0.value)/hub")))
                }
                let transport: Transport = { [streams] path, body, token in
                    if path == "stream" { streams.change { $0 += 1 } }
                    if path == "change", route == .nowhere { return ResponseParts { _ in } }
                    return sessions[path == "change" && route != .sameNode ? 1 : 0].send(path, body, token)
                }
                try await body(GatewayClient(user: "ada", transport: transport) { nil })
            }
        }

        private func server(_ hub: Hub, port: Shared<Int>) throws -> GatewayServer<Member> {
            let server = try GatewayServer(
                hub, port: 0, onListening: { number in port.change { $0 = number } },
                authenticate: { [role] _ in Member(role: role.value) })
            let pads = server.gateway.processes { try hub.process(ChildID($0), as: Pad.self, orStart: .init()) }
            try pads.expose(API.add, allow: { _, _ in true }) { pad, text, _ in try await pad.add(text) }
            try pads.expose(API.text) { [starts] user, id in
                !starts.change { $0.append("\(id) \(user.role)") }.isEmpty
            } snapshot: {
                try await $0.text
            }
            return server
        }
    }

    @Test("only a new feed starts, and a dropped one makes room", arguments: [Route.sameNode, .otherNode])
    func change(route: Route) async throws {
        let pair = Pair()
        try await pair.run(route) { client in
            var watchers = (0..<ClientLimits.feedsInStream).map { _ in Watcher("old", client) }
            for watcher in watchers { try await watcher.shows(" live") }
            let before = (starts: pair.starts.value.count, streams: pair.streams.value)
            for round in 0..<3 {
                watchers.removeFirst(2)
                try await eventually { await client.streams.count == ClientLimits.feedsInStream - 2 - round }
                watchers.append(Watcher("new\(round)", client))
                try await watchers.last?.shows(" live")
            }
            #expect(pair.starts.value[before.starts...] == ["new0 reader", "new1 reader", "new2 reader"])
            #expect(pair.streams.value == before.streams)
            for id in ["old", "new2"] { try await client.call(API.add, id, id) }
            try await watchers.first?.shows("old live")
            try await watchers.last?.shows("new2 live")
        }
    }

    @Test("a new feed has the rights that its user has then, by a new stream if need be", arguments: Route.allCases)
    func rights(route: Route) async throws {
        let pair = Pair()
        try await pair.run(route) { client in
            let old = Watcher("old", client)
            try await old.shows(" live")
            pair.role.change { $0 = "guest" }
            try await Watcher("new", client).shows(" live")
            #expect(Set(pair.starts.value.filter { $0.hasPrefix("new") }) == ["new guest"])
            #expect(pair.streams.value == (route == .sameNode ? 1 : 2))
            try await old.shows(" live")
        }
    }

    @Test("a change runs once, only for the stream's user, and never beyond the stream's limit")
    func requests() async throws {
        try await Site.run { site throws in
            site.gateway.compareRights { _ in "" }
            let text = Shared("")
            let body = Data(#"{"changes":true,"follow":[{"name":"text","id":"a"}]}"#.utf8)
            let reading = Task {
                for try await case .data(let data) in SessionTransport(site.url).send("stream", body, "ada") {
                    text.change { $0 += String(decoding: data, as: UTF8.self) }
                }
            }
            defer { reading.cancel() }
            try await eventually { text.value.contains("snapshot") }
            let handle = try #require(text.value.firstMatch(of: #/"handle":"(\w+)"/#)).output.1
            func change(_ number: Int, adding count: Int, drop: [Int] = [], as user: String = "ada") async throws {
                let feeds = Array(repeating: "{'name':'text','id':'b'}", count: count).joined(separator: ",")
                let json = "{'handle':'\(handle)','number':\(number),'follow':[\(feeds)],'drop':\(drop)}"
                #expect(try await site.post(json, to: "change", as: user).hasPrefix("200"))
            }
            try await change(1, adding: 5, as: "bob")
            try await change(1, adding: ClientLimits.feedsInStream)
            try await eventually { text.value.contains("event: unchanged") }
            for _ in 0..<2 { try await change(2, adding: 1, drop: [0, -1, 99]) }
            try await eventually { text.value.contains(#""index":1"#) }
            for id in ["a", "b"] { try await site.client().call(API.add, id, "x") }
            try await eventually { text.value.contains("event: event") }
            let events = text.value.matches(of: #/event: (\w+)/#).map(\.output.1)
            #expect(events == ["opened", "snapshot", "unchanged", "changed", "snapshot", "event"])
            #expect(text.value.contains(#""index":1,"value":"x""#))
        }
    }
}
