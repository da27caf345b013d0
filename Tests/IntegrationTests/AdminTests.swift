// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import DemoProcesses
import Distributed
import Foundation
import HubAdmin
import HubTransport
import NIOCore
import NIOHTTP1
import NIOPosix
import ProcessHub
import Synchronization
import TestSupport
import Testing

@testable import phub

distributed actor GrowingBasket: HubProcess {
    struct Item: Growing {
        var text = ""
        var count = 7
    }

    private let first: Item

    init(_ first: Item, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        self.first = first
    }

    distributed func counts(of items: [Item]) -> [Int] { ([first] + items).map(\.count) }
}

/// The HTTP API of a node, asked over the wire by the client of `phub`.
@Suite("Administration", .live)
struct AdminTests {
    /// A node with the kinds of the demo, and a client that knows one of its tokens.
    private func asking(
        _ access: AdminAccess = .all, discovery: Discovery = .none, kinds: [any HubProcess.Type] = DemoKinds.all,
        _ body: @escaping @Sendable (AdminClient) async throws -> Void
    ) async throws {
        let directory = StatusDirectory(FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path)
        defer { try? FileManager.default.removeItem(atPath: directory.path) }
        let node = Node(name: "a", discovery: discovery, cluster: "admin")
        _ = try Hub("demo", on: node) { $0.processes = kinds }
        try node.serveAdmin(AdminConfiguration(directory: directory) { "up 1\n" })
        try await node.run {
            try await eventually("the API listens") { !AdminAddress.all(in: directory).isEmpty }
            let options = try AdminOptions.parse(["--status", directory.path])
            try await body(options.client(access: access))
        }
        #expect(AdminAddress.all(in: directory).isEmpty)
    }

    private func send(
        _ target: AdminTarget, _ method: HTTPMethod, _ path: String, _ body: String? = nil
    ) async throws -> (Int, String) {
        let request = AdminExchange.Request(method: method, path: path, body: body.map { Data($0.utf8) })
        let answer = try await AdminExchange(target).perform(request)
        return (answer.status, String(decoding: answer.body, as: UTF8.self))
    }

    @Test("the arguments of a start and of a call take the defaults of growing types")
    func growing() async throws {
        try await asking(kinds: [GrowingBasket.self]) { client in
            let rows = [
                ("", #"[[{"text": "a"}, {"count": 1}]]"#, "[7,7,1]"),
                (#", "arguments": {"count": 2}"#, #"{"of": [{}]}"#, "[2,7]"),
                ("", #"{"of": [{"cuont": 1}]}"#, "arguments.of[0].cuont: there is no such property"),
                ("", #"[[{"count": 1.5}]]"#, "arguments[0][0].count is not a valid Int"),
            ]
            for (id, (more, arguments, expected)) in rows.enumerated() {
                let start = #"{"kind": "\#(GrowingBasket.kind)"\#(more)}"#
                let body = #"{"method": "counts", "arguments": \#(arguments), "start": \#(start)}"#
                let (_, answer) = try await send(client.target, .POST, "/v1/processes/\(id)/call", body)
                #expect(answer.contains(expected))
            }
        }
    }

    @Test("a process is started, called by name, found, explained and stopped")
    func lifecycle() async throws {
        try await asking { client in
            let target = client.target
            let id = "a%2Fb%20%3Cb%3E"  // "a/b <b>"
            func ask(_ method: HTTPMethod, _ path: String, _ body: String? = nil) async throws -> String {
                let (status, text) = try await send(target, method, path, body)
                #expect((200..<300).contains(status), "\(method) \(path): \(text)")
                return text
            }
            let start = """
                {"id": "a/b <b>", "kind": "counter", "arguments": {"start": 5}, "tags": ["t"], "metadata": {"n": 1}}
                """
            #expect(try await ask(.POST, "/v1/processes", start).contains(#""outcome":"executed""#))
            let called = try await ask(.POST, "/v1/processes/\(id)/call", #"{"method": "increment", "arguments": [2]}"#)
            #expect(called == #"{"outcome":"executed","result":7}"#)
            let list = try await client.ask(
                ProcessesAnswer.self, .GET, ["v1", "processes"], query: ["search": "A/B", "tag": "t"])
            #expect(list.total == 1 && list.next == nil && list.processes.first?.metadata == ["n": .integer(1)])
            #expect(try await ask(.GET, "/v1/processes/\(id)/why").contains(#""reason":"hashed""#))
            let nodes = try await client.ask(NodesAnswer.self, .GET, ["v1", "nodes"]).nodes
            #expect(nodes.map(\.name) == ["a"] && nodes.first?.kinds == ["counter": 1])
            let restart = ["v1", "processes", "a/b <b>", "restart"]
            #expect(try await client.ask(ChangeAnswer.self, .POST, restart).startsOver == false)
            let restarted = try await client.ask(ChangeAnswer.self, .POST, restart, query: ["fresh": "true"])
            #expect(restarted.words("c", "runs again").hasPrefix("c runs again on a; its state starts over"))
            #expect(try await ask(.DELETE, "/v1/processes/\(id)").contains("executed"))
            #expect(try await send(target, .GET, "/v1/processes/\(id)").0 == 404)
            for change in ["cordon", "uncordon"] { _ = try await ask(.POST, "/v1/node/\(change)") }
            #expect(try await ask(.GET, "/ready") == "ready\n")
            #expect(try await ask(.GET, "/metrics") == "up 1\n")
        }
    }

    @Test("in a query a plus sign is a space, as browsers, Python and Go write it")
    func plusSigns() async throws {
        try await asking { client in
            for id in ["a b", "a+b", "50%"] {
                let start = #"{"id": "\#(id)", "kind": "counter", "tags": ["t \#(id)"]}"#
                #expect(try await send(client.target, .POST, "/v1/processes", start).0 == 201)
            }
            for (query, ids) in [
                ("search=a+b", ["a b"]), ("search=a%20b", ["a b"]), ("search=a%2Bb", ["a+b"]), ("search=50%", ["50%"]),
                ("tag=t+a%2Bb", ["a+b"]), ("after=a+b", ["a+b"]), ("&%74ag=t+a+b&kind", ["a b"]),
            ] {
                let (_, text) = try await send(client.target, .GET, "/v1/processes?\(query)")
                let list = try AdminClient.decode(ProcessesAnswer.self, from: Data(text.utf8))
                #expect(list.processes.map(\.id) == ids, "\(query)")
            }
            #expect(try await send(client.target, .GET, "/v1/processes/a+b").1.contains(#""id":"a+b""#))
        }
    }

    @Test("every id can be given in the query, also those that clients remove from a path")
    func idsInQuery() async throws {
        try await asking { client in
            for id in [".", "..", "-", "a/../b c"] {
                let start = #"{"id": "\#(id)", "kind": "counter"}"#
                #expect(try await send(client.target, .POST, "/v1/processes", start).0 == 201)
                for (method, rest, body) in [
                    (.GET, "", nil), (.GET, "/why", nil), (.POST, "/move", #"{"to": "a"}"#), (.POST, "/restart", nil),
                    (.POST, "/call", #"{"method": "increment", "arguments": [1]}"#), (.DELETE, "", nil),
                ] as [(HTTPMethod, String, String?)] {
                    let path = "/v1/processes/-\(rest)?id=\(id.replacing(" ", with: "+"))&hub=demo"
                    let (status, text) = try await send(client.target, method, path, body)
                    #expect(status == 200, "\(method) \(path): \(text)")
                }
            }
            #expect(try await client.ask(ProcessesAnswer.self, .GET, ["v1", "processes"]).total == 0)
            for path in ["/v1/processes/a?id=b", "/v1/processes/-?id=", "/v1/processes?id=a"] {
                #expect(try await send(client.target, .GET, path).0 == 400, "\(path)")
            }
        }
    }

    @Test("phub starts, calls, finds and stops the ids . and .., and refuses an empty one")
    func dotsInCommands() async throws {
        let town = Town()
        let node = try await RunningNode("a", in: town)
        try await eventually("the API listens") { !AdminAddress.all(in: town.directory).isEmpty }
        let place = ["--status", town.directory.path]
        for id in [".", ".."] {
            for command in [["start", "counter", id], ["call", id, "increment", "1"], ["lookup", id], ["stop", id]] {
                let (status, output) = try await Program.run(command + place)
                #expect(status == 0, "\(command): \(output)")
            }
        }
        #expect(try await Program.run(["stop", ""] + place).output.contains("empty"))
        withExtendedLifetime(node) {}
    }

    @Test("invalid input is refused with a suitable status and message, and changes nothing")
    func wrong() async throws {
        let cases: [(HTTPMethod, String, String?, Int, String)] = [
            (.GET, "/nowhere", nil, 404, "no such path"), (.PUT, "/v1/nodes", "", 405, "GET"),
            (.GET, "/v1/processes/c/call", nil, 405, "POST"), (.GET, "/v1/processes?limit=0", nil, 400, "limit"),
            (.GET, "/v1/processes?state=odd", nil, 400, "running"), (.GET, "/v1/processes?kinds=x", nil, 400, "kinds"),
            (.GET, "/v1/processes?hub=x", nil, 404, "demo"), (.POST, "/v1/processes", "{", 400, "invalid JSON"),
            (.POST, "/v1/processes", "{}", 400, "id"),
            (.POST, "/v1/processes", #"{"id": "c", "kind": 1}"#, 400, "kind"),
            (.POST, "/v1/processes", #"{"id": "c", "kind": "odd"}"#, 400, "counter"),
            (.POST, "/v1/processes", #"{"id": "", "kind": "counter"}"#, 400, "empty"),
            (.POST, "/v1/processes", #"{"id": "c", "kind": "counter", "argument": 1}"#, 400, "argument"),
            (.POST, "/v1/processes", #"{"id": "c", "kind": "counter", "arguments": {"start": "x"}}"#, 400, "start"),
            (.POST, "/v1/processes", #"{"id": "k", "kind": "counter"}"#, 409, "already"),
            (.POST, "/v1/processes/k/call", #"{"method": "odd"}"#, 400, "increment(by:)"),
            (.POST, "/v1/processes/k/call", #"{"method": "increment"}"#, 400, "0 arguments"),
            (.POST, "/v1/processes/k/call", #"{"method": "increment", "arguments": ["x"]}"#, 400, "arguments[0]"),
            (.POST, "/v1/processes/k/call", #"{"method": "add", "arguments": [1.5]}"#, 400, "undecodableArguments"),
            (.POST, "/v1/processes/k/move", #"{"to": "z"}"#, 400, "there are a"),
            (.DELETE, "/v1/processes/%00", nil, 400, "control"),
            (.POST, "/v1/node/drain", #"{"seconds": -1}"#, 400, "seconds"),
            (.POST, "/v1/node/cordon", #"{"seconds": 1}"#, 400, "seconds"),
            (.RAW(value: "QUERY"), "/v1/nodes", nil, 405, "GET"),
            (.POST, "/v1/processes", #"{"id": "l", "kind": "counter", "arguments": {"strt": 1}}"#, 400, "strt"),
            (.POST, "/v1/processes", "[]", 400, "not a valid JSON object"),
            (.POST, "/v1/processes", String(repeating: "[", count: 100), 400, "nested"),
            (.POST, "/v1/processes", #"{"id": "\"\#(String(repeating: "[", count: 100))"}"#, 400, "kind"),
        ]
        try await asking { client in
            _ = try await send(client.target, .POST, "/v1/processes", #"{"id": "k", "kind": "counter"}"#)
            for (method, path, body, code, word) in cases {
                let (status, text) = try await send(client.target, method, path, body)
                #expect(status == code && text.contains(word), "\(method) \(path) \(body ?? ""): \(status) \(text)")
                #expect(text.contains(#""outcome":"notExecuted""#))
            }
            let thrown = try await send(client.target, .POST, "/v1/processes", #"{"id": "l", "kind": "ledger"}"#)
            #expect(thrown.0 == 201)
            let (code, text) = try await send(
                client.target, .POST, "/v1/processes/l/call", #"{"method": "transfer", "arguments": [1, "x", "y"]}"#)
            #expect(code == 422 && text.contains("x has 0") && text.contains(#""outcome":"executed""#), "\(text)")
        }
    }

    @Test(
        "an unusable address is refused with a message that says what is missing",
        arguments: [
            ("https://127.0.0.1:1", "--via"), ("https://a:1", "/nowhere/ca.pem"), ("ftp://a", "https://host:port"),
            ("http://127.0.0.1:99999", "host:port"),
        ])
    func addresses(url: String, word: String) async throws {
        do {
            let target = try AdminTarget(url: url, name: nil, authority: "/nowhere/ca.pem", token: "t")
            _ = try await AdminClient(target: target).ask(.GET, ["v1", "nodes"])
            Issue.record("\(url) was asked")
        } catch let fault as AdminTarget.Fault {
            #expect(fault.description.contains(word))
        }
    }

    @Test("nothing moves to a node that takes nothing, and the answer says how to change that")
    func cordoned() async throws {
        try await asking { client in
            _ = try await send(client.target, .POST, "/v1/processes", #"{"id": "k", "kind": "counter"}"#)
            let nodes = try await client.ask(NodesAnswer.self, .GET, ["v1", "nodes"]).nodes
            let seed = try #require(nodes.first?.address)
            // Without weight it does not get the process by itself.
            let b = Node(name: "b", discovery: .seeds([seed]), cluster: "admin", traits: NodeTraits(weight: 0))
            _ = try Hub("demo", on: b) { $0.processes = DemoKinds.all }
            try await b.run {
                b.cordon()
                while try await client.ask(NodesAnswer.self, .GET, ["v1", "nodes"]).nodes.last?.service != "cordoned" {
                    try await Task.sleep(for: .milliseconds(20))
                }
                let (status, text) = try await send(client.target, .POST, "/v1/processes/k/move", #"{"to": "b"}"#)
                #expect(status == 409 && text.contains("phub uncordon b"), "\(text)")
            }
        }
    }

    @Test("without the token only the probes are answered")
    func token() async throws {
        try await asking { client in
            var stranger = client.target
            stranger.token = "not-the-token-at-all"
            for path in ["/v1/nodes", "/v1/processes", "/v1/events", "/metrics"] {
                let (status, _) = try await send(stranger, .GET, path)
                #expect(status == 401)
            }
            let drained = try await send(stranger, .POST, "/v1/node/drain")
            let live = try await send(stranger, .GET, "/live")
            #expect(drained.0 == 401 && live.0 == 200)
        }
    }

    @Test("the read-only token shows everything and changes nothing")
    func reading() async throws {
        try await asking(.read) { client in
            for path in ["/v1/nodes", "/v1/processes", "/metrics"] {
                let (status, text) = try await send(client.target, .GET, path)
                #expect(status == 200 && (path != "/v1/nodes" || text.contains(#""access":"read""#)), "\(text)")
            }
            let changes: [(HTTPMethod, String)] = [
                (.POST, "/v1/processes"), (.DELETE, "/v1/processes/c"), (.POST, "/v1/processes/c/call"),
                (.POST, "/v1/node/cordon"),
            ]
            for (method, path) in changes {
                let (status, text) = try await send(client.target, method, path)
                #expect(status == 403 && text.contains("readOnly"), "\(method) \(path): \(status) \(text)")
            }
        }
    }

    @Test("no number that is given to a demo kind or to drain ends the program")
    func numbers() async throws {
        #expect(throws: (any Error).self) { try DrainCommand.parse(["a", "--seconds", "nan"]) }
        let deposit = ("/l/call", #"{"method": "deposit", "arguments": [\#(Int.max), "x"]}"#)
        let requests = [
            ("", #"{"id": "t", "kind": "ticker", "arguments": {"seconds": "NaN"}}"#),
            ("", #"{"id": "s", "kind": "slow"}"#), ("/s/call", #"{"method": "work", "arguments": ["NaN"]}"#),
            ("", #"{"id": "l", "kind": "ledger"}"#), deposit, deposit,
        ]
        try await asking { client in
            for (path, body) in requests {
                let (status, text) = try await send(client.target, .POST, "/v1/processes\(path)", body)
                #expect(status < 300, "\(text)")
            }
        }
    }

    @Test("phub nodes shows a node that serves the API but keeps no status file")
    func nodesWithoutStatus() async throws {
        let directory = StatusDirectory(FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path)
        defer { try? FileManager.default.removeItem(atPath: directory.path) }
        let node = Node(name: "without-file", cluster: "admin")
        try node.serveAdmin(AdminConfiguration(directory: directory))
        try await node.run {
            try await eventually("the API listens") { !AdminAddress.all(in: directory).isEmpty }
            let shown = try await Program.run(["nodes", "--status", directory.path])
            #expect(shown.status == 0 && shown.output.contains("without-file"))
            // A failed query is not an error, or it would end --watch.
            let wrong = "\(directory.path)/wrong-token"
            _ = FileManager.default.createFile(
                atPath: wrong, contents: Data(repeating: 0x61, count: 64), attributes: [.posixPermissions: 0o600])
            let refused = try await Program.run(["nodes", "--status", directory.path, "--token-file", wrong])
            #expect(refused.status == 0 && refused.output.contains("no node has a status file"))
        }
    }

    @Test("a command about one node does not change another one that --url leads to")
    func otherNode() async throws {
        try await asking { client in
            let file = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
            defer { try? FileManager.default.removeItem(atPath: file) }
            try client.target.token.write(toFile: file, atomically: false, encoding: .utf8)
            chmod(file, 0o600)
            let flags = ["--url", "http://127.0.0.1:\(client.target.port)", "--token-file", file]
            #expect(try await NodeTarget.parse(["a"] + flags).route().path == ["v1", "node"])
            await #expect(throws: AdminTarget.Fault.self) {
                try await NodeTarget.parse(["b"] + flags).change("cordon", done: "")
            }
        }
    }

    @Test("idle clients are evicted to make room for a probe")
    func silent() async throws {
        try await asking { client in
            var channels: [any Channel] = []
            defer { for channel in channels { channel.close(promise: nil) } }
            for _ in 0..<AdminLimits.idleConnections {
                let bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                channels.append(try await bootstrap.connect(host: client.target.host, port: client.target.port).get())
            }
            #expect(try await send(client.target, .GET, "/live").0 == 200)
            try await eventually("one of them is closed") { [channels] in channels.contains { !$0.isActive } }
        }
    }

    @Test("a node that is alone is not ready before a name server has answered")
    func unresolved() async throws {
        let answer = Mutex<NameCache.Answer>(.failure(LookupFault(reason: "away")))
        try await NameCache.$current.withValue(NameCache { _, done in done(answer.withLock { $0 }) }) {
            try await asking(discovery: .dns("localhost", port: 1)) { client in
                let (status, text) = try await send(client.target, .GET, "/ready")
                #expect(status == 503 && text.contains("DNS"))
                let nodes = try await client.ask(NodesAnswer.self, .GET, ["v1", "nodes"]).nodes
                let own = try PeerAddress(parsing: try #require(nodes.first?.address))
                answer.withLock { $0 = .success([own]) }
                while try await send(client.target, .GET, "/ready").0 != 200 {
                    try await Task.sleep(for: .milliseconds(20))
                }
            }
        }
    }

    @Test("events arrive as they happen")
    func events() async throws {
        try await asking { client in
            let (lines, source) = AsyncStream.makeStream(of: String.self)
            let reader = Task { try await client.events { source.yield($0) } }
            defer { reader.cancel() }
            // The reader may come later than the first start.
            let starter = Task {
                for number in 0..<1_000 {
                    let body: JSONValue = .object(["id": .string("c-\(number)"), "kind": .string("counter")])
                    _ = try await client.ask(.POST, ["v1", "processes"], body: body)
                    try await Task.sleep(for: .milliseconds(20))
                }
            }
            defer { starter.cancel() }
            for await line in lines where line.contains("registryInserted") {
                #expect(line.contains(#""node":"a""#) && line.contains(#""on":"a""#) && line.contains(#""time":"20"#))
                break
            }
        }
    }
}
