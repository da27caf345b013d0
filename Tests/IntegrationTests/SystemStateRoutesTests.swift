// SPDX-License-Identifier: Apache-2.0

import DemoProcesses
import Distributed
import Foundation
import HubAdmin
import NIOHTTP1
import ProcessHub
import Synchronization
import TestSupport
import Testing
import phubSupport

@testable import phub

/// Idempotency keys, timers, sends and published events, through the HTTP API and `phub`.
@Suite("Keys, timers and events over HTTP", .live)
struct SystemStateRoutesTests {
    @Test("a call with a key runs once, and the key does not serve another call")
    func keys() async throws {
        try await AdminCluster.run(["a", "b"]) { cluster in
            try await cluster.hubs[0].start(Counter.self, id: "c", .init())
            for host in ["b", "a"] as [NodeName] {
                try await cluster.hubs[0].move("c", to: host)
                #expect(try await cluster.phub("call", "--key", "order 7", "c", "increment", "1").output == "1\n")
            }
            for (key, amount, status, word) in [
                ("order 7", 1, 200, #""result":1"#), (#""order 7""#, 1, 200, #""result":1"#),
                ("order 7", 2, 422, "keyReused"), ("order 8", 2, 200, #""result":3"#), ("", 1, 400, "idempotency key"),
                (String(repeating: "k", count: 256), 1, 400, "idempotency key"),
            ] {
                let body = #"{"method": "increment", "arguments": [\#(amount)]}"#
                let answer = try await cluster.send(
                    .POST, "/v1/processes/c/call", body, headers: ["Idempotency-Key": key])
                #expect(answer.status == status && answer.text.contains(word), "\(key): \(answer)")
            }
            let late = try await cluster.phub(
                "call", "--key", "k", "--born", "2001-01-31T14:07:12Z", "c", "increment", "1")
            #expect(late.status != 0 && "\(late)".contains("older than"), "\(late)")
            let headers = ["Idempotency-Key": "k", "Idempotency-Key-Born": "yesterday"]
            let body = #"{"method": "increment", "arguments": [1]}"#
            #expect(try await cluster.send(.POST, "/v1/processes/c/call", body, headers: headers).status == 400)
            #expect(try await cluster.phub("call", "--key", "a\nb", "c", "increment", "1").status == 64)
        }
    }

    @Test("each token has its own keys, and keeps them when it is rotated")
    func keysOfTokens() async throws {
        try await AdminCluster.run { cluster in
            try await cluster.hubs[0].start(Counter.self, id: "c", .init())
            for _ in 0..<2 {
                for (name, sum) in [("ann", 1), (nil, 2), ("bob", 3)] as [(String?, Int)] {
                    let token = try name.map {
                        try ScopedToken.made($0, Grant(call: ["*": ["*"]]), in: cluster.directory)
                    }
                    let answer = try await cluster.send(
                        .POST, "/v1/processes/c/call", #"{"method": "increment", "arguments": [1]}"#,
                        token: token?.token.text, headers: ["Idempotency-Key": "k"])
                    #expect(answer.text.contains(#""result":\#(sum)"#), "\(answer)")
                    if let name { try ScopedToken.revoke(name, in: cluster.directory) }
                }
            }
        }
    }

    distributed actor Planner: Publishing {
        typealias Event = Int

        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        distributed func plan() async throws {
            try await schedule("remind <b>", after: .seconds(7_200)) { try await $0.say(0) }
        }

        distributed func order(from slow: Slow) async throws {
            try await send(to: slow) { try await $0.work(seconds: 60) }
        }

        distributed func say(_ number: Int) { publish(number) }

        func prepareHandoverState() -> Int { 0 }
        func alterHandoverState(_ received: Int) {}

        static var kind: ProcessKind { "planner" }
        static var eventRetention: EventRetention { EventRetention(count: 3) }
    }

    @Test("a lookup on another node shows timers and sends, and the timers of a process that sleeps on")
    func pending() async throws {
        let store = MemoryStore()
        try await AdminCluster.run(["a", "b"]) {
            $0.processes.append(Planner.self)
            $0.store = store
        } _: { cluster in
            let hub = cluster.hubs[0]
            let awake = try await hub.start(Planner.self, id: "awake")
            try await hub.move("awake", to: "b")
            try await awake.plan()
            // Its shutdown time is short, so that the end of the test does not wait for the send.
            _ = try await hub.start([Child(Slow.self, id: "s", shutdown: .milliseconds(1))]).result.get()
            try await awake.order(from: hub.process("s", as: Slow.self))
            let text = try await cluster.phub("lookup", "awake").output
            #expect(
                text.contains("timer remind <b>: say(_:) at 2") && text.contains("send to s: work(seconds:)"), "\(text)"
            )
            try await hub.stop("awake")
            try await hub.stop("s")

            try await hub.process("asleep", as: Planner.self, orStart: .init(), idle: .milliseconds(100)).plan()
            try await eventually("it sleeps") { hub.knownChild("asleep") == nil }
            let shown = try JSONLine.value(
                try await cluster.phub("lookup", "asleep", "--json").output, as: ShownProcess.self)
            #expect(shown.pending?.timers.map(\.name) == ["remind <b>"] && shown.kind == "planner" && shown.node == nil)
            #expect(hub.knownChild("asleep") == nil)
        }
    }

    private final class Lines: Sendable {
        private let lines = Mutex<[String]>([])

        func add(_ line: String) { lines.withLock { $0.append(line) } }
        func all(_ field: String) -> [String] {
            lines.withLock { $0 }.filter { $0.hasPrefix("\(field):") }.map { String($0.dropFirst(field.count + 2)) }
        }
    }

    @Test("events resume after their id through a move, end after a stop, and need the right to subscribe")
    func events() async throws {
        try await AdminCluster.run(["a", "b"]) {
            $0.processes.append(Planner.self)
        } _: { cluster in
            let (hub, path) = (cluster.hubs[0], "/v1/processes/p/events")
            let planner = try await hub.start(Planner.self, id: "p")
            try await hub.start(Counter.self, id: "c", .init())
            for number in 1...2 { try await planner.say(number) }
            func token(_ name: String, _ grant: Grant) throws -> String {
                try ScopedToken.made(name, grant, in: cluster.directory).token.text
            }
            var target = cluster.client.target
            target.token = try token("viewer", Grant(subscribe: ["planner"]))
            let (all, rest, exchange) = (Lines(), Lines(), AdminExchange(target))
            async let first = exchange.perform(.init(method: .GET, path: "\(path)?after=start")) { all.add($0) }
            try await eventually("two events") { all.all("data").count == 2 }
            let resumed = AdminExchange.Request(
                method: .GET, path: "\(path)?after=start", headers: ["Last-Event-ID": all.all("id")[1]])
            async let second = exchange.perform(resumed) { rest.add($0) }
            try await eventually("the second event") { rest.all("data") == ["2"] }
            for (number, host) in [(3, "a"), (4, "b"), (5, "a")] as [(Int, NodeName)] {
                try await hub.move("p", to: host)
                try await planner.say(number)
                try await eventually("event \(number)") {
                    [all, rest].allSatisfy { $0.all("data").last == "\(number)" }
                }
            }
            let reading = try AdminToken(file: AdminToken.path(in: cluster.directory, for: .read)).text
            for (path, token, status, word) in [
                (path, reading, 403, "--subscribe"),
                (path, try token("caller", Grant(call: ["*": ["*"]])), 403, "--subscribe"),
                (path, try token("other", Grant(subscribe: ["auction"])), 403, "--subscribe planner"),
                ("\(path)?after=x", nil, 400, "start"), ("/v1/processes/c/events", nil, 409, "publishes no events"),
                ("/v1/processes/none/events", nil, 404, "unknownProcess"),
            ] as [(String, String?, Int, String)] {
                let answer = try await cluster.send(.GET, path, token: token)
                #expect(answer.status == status && answer.text.contains(word), "\(path): \(answer)")
            }
            let call = try await cluster.send(
                .POST, "/v1/processes/p/call", #"{"method": "plan"}"#, token: target.token)
            #expect(call.status == 403 && call.text.contains("--call"))
            try await hub.stop("p")
            _ = try await (first, second)
            #expect(all.all("data") == ["1", "2", "3", "4", "5", "{}"] && all.all("event") == ["end"])
            #expect(rest.all("id") == Array(all.all("id").dropFirst()))
        }
    }

    @Test("a reader that reconnects before its first event misses none", arguments: FullRun.cases([0, 2]))
    func earlyReconnect(earlier: Int) async throws {
        try await AdminCluster.run(["a", "b"]) {
            $0.processes.append(Planner.self)
        } _: { cluster in
            let (hub, path) = (cluster.hubs[0], "/v1/processes/p/events")
            let planner = try await hub.start(Planner.self, id: "p")
            try await hub.move("p", to: "b")
            for _ in 0..<earlier { try await planner.say(0) }
            let (lost, again, exchange) = (Lines(), Lines(), AdminExchange(cluster.client.target))
            async let first = exchange.perform(.init(method: .GET, path: path)) { lost.add($0) }
            try await eventually("an id without an event") { lost.all("id").count == 1 }
            try await planner.say(7)
            let resumed = AdminExchange.Request(method: .GET, path: path, headers: ["Last-Event-ID": lost.all("id")[0]])
            async let second = exchange.perform(resumed) { again.add($0) }
            try await eventually("the event in between") { again.all("data") == ["7"] }
            try await hub.stop("p")
            _ = try await (first, second)
        }
    }

    @Test("a reader that is behind the log or ahead of it gets an error, and a revoked one too")
    func errors() async throws {
        try await AdminCluster.run(["a"]) {
            $0.processes.append(Planner.self)
        } _: { cluster in
            let planner = try await cluster.hubs[0].start(Planner.self, id: "p")
            for number in 1...9 { try await planner.say(number) }
            let behind = try await cluster.phub("watch", "p", "--after", "start")
            #expect(behind.status == 1 && behind.output.contains("fellBehind"), "\(behind)")
            let ahead = try await cluster.send(.GET, "/v1/processes/p/events?after=zz-9").text
            #expect(ahead.contains("event: error\ndata: {\"code\":\"rewound\""), "\(ahead)")

            var target = cluster.client.target
            target.token = try ScopedToken.made("viewer", Grant(subscribe: ["*"]), in: cluster.directory).token.text
            let (lines, exchange) = (Lines(), AdminExchange(target))
            async let stream = exchange.perform(.init(method: .GET, path: "/v1/processes/p/events")) { lines.add($0) }
            try await eventually("it has subscribed") { !lines.all("id").isEmpty }
            try ScopedToken.revoke("viewer", in: cluster.directory)
            var said = 0
            try await ask(until: { $0.contains("error") }) {
                // The log keeps three events, so a reader that is outrun would end for that reason.
                if lines.all("data").count == said {
                    said += 1
                    try await planner.say(0)
                }
                return lines.all("event")
            }
            _ = try await stream
            #expect(lines.all("data").contains { $0.contains("missingRight") }, "\(lines.all("data"))")
        }
    }

    @Test("phub watch prints signals if it is asked to")
    func watchSignals() async throws {
        try await AdminCluster.run { cluster in
            #expect(try await cluster.phub("call", "lot", "bid", "1", "ann", "--start", "auction").status == 0)
            let lot = try cluster.hubs[0].process("lot", as: Auction.self)
            let watcher = try await RunningProgram(
                [Program.url.path, "watch", "lot", "--signals", "--status", cluster.directory.path], printing: .apart)
            try await eventually("a signal") {
                lot.passOn(try RawSignal(checking: "going", 2))
                return watcher.output.contains(#"signal {"name":"going","value":2}"#)
            }
            try await cluster.hubs[0].stop("lot")
            #expect(try await watcher.end().status == 0)
        }
    }

    @Test("phub watch goes on at another node when its own is killed, and ends with the process", .needs(.fullRun))
    func watch() async throws {
        let town = Town()
        let a = try await RunningNode("a", in: town, ["--weight", "0"])
        let b = try await RunningNode("b", in: town, seeds: [try await a.address()])
        try await town.agrees(on: "a", "b")
        try await eventually("the APIs listen") { AdminAddress.all(in: town.directory).count == 2 }
        let place = ["--status", town.directory.path]
        #expect(try await Program.run(["call", "lot", "bid", "1", "ann", "--start", "auction"] + place).status == 0)
        let watcher = try await RunningProgram(
            [Program.url.path, "watch", "lot", "--after", "start"] + place, printing: .apart)
        try await eventually("the first bid") { watcher.output.contains("ann") }
        a.send(SIGKILL)
        #expect(try await Program.run(["call", "lot", "bid", "2", "bob", "--via", "b"] + place).status == 0)
        try await eventually("the second bid") { watcher.output.contains("bob") }
        #expect(try await Program.run(["stop", "lot", "--via", "b"] + place).status == 0)
        #expect(try await watcher.end().status == 0)
        #expect(watcher.output == #"{"amount":1,"bidder":"ann"}\#n{"amount":2,"bidder":"bob"}\#n"#)
        withExtendedLifetime(b) {}
    }

    @Test(
        "the Python and the JavaScript program work",
        .needs(.fullRun, .python, .nodeJS))
    func example() async throws {
        let script = URL(filePath: #filePath).deletingLastPathComponent()
            .appending(path: "../../Examples/other-languages/run.sh")
        let (status, output) = try await Program.run([], of: script, environment: ["PHUB": Program.url.path])
        #expect(status == 0 && output.contains("the auction is over"), "\(output)")
    }
}
