// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubAdmin
import NIOHTTP1
import ProcessHub
import TestSupport
import Testing

@testable import phub

@Suite("Dead letters and stuck sends over HTTP", .live)
struct FailedSendsTests {
    struct Jam: Error, CustomStringConvertible { var description: String { "paper\u{1B}[2J jam" } }

    struct Fax: Activity {
        static var retry: ActivityRetry { .attempts(2, backOff: .seconds(3_000) ... .seconds(3_000)) }
        func run(_: ActivityContext) throws { throw Jam() }
    }

    struct Telegram: Activity {
        static var retry: ActivityRetry { .never }
        func run(_: ActivityContext) throws { throw Jam() }
    }

    distributed actor Desk: Replicated {
        static var kind: ProcessKind { "desk" }
        private var notes: [String] = []
        private var isJammed = false

        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        distributed func post(_ notes: [String], to other: Desk) async throws {
            for note in notes { try await send(to: other) { try await $0.take(note) } }
        }

        distributed func take(_ note: String) async throws {
            if isJammed, note == "long" {
                do { try await Task.sleep(for: .seconds(600)) } catch { throw RetryLater(after: .zero) }
            }
            notes.append(note)
        }

        distributed func refuse() throws { throw RetryLater(after: .zero, reason: Jam().description) }

        distributed func order(from other: Desk) async throws {
            try await send(to: other) { try await $0.refuse() }
            for activity in [Fax(), Fax()] { try await perform(activity) }
            try await perform(Telegram())
        }

        distributed func jam(_ isJammed: Bool) { self.isJammed = isJammed }
        distributed func all() -> [String] { notes }

        func prepareHandoverState() -> [String] { notes }
        func alterHandoverState(_ received: [String]) { notes = received }
    }

    private func run(_ body: @Sendable (AdminCluster, Hub) async throws -> Void) async throws {
        let store = MemoryStore()
        try await AdminCluster.run(["a", "b"]) {
            ($0.processes, $0.store) = ([Desk.self], store)
            $0.activities = [Fax.self, Telegram.self]
        } _: {
            try await body($0, $0.hubs[0])
        }
    }

    private func list(_ cluster: AdminCluster, until isWanted: (AsidesAnswer) -> Bool) async throws -> AsidesAnswer {
        try await ask(until: isWanted) {
            try await cluster.client.ask(AsidesAnswer.self, .GET, ["v1", "set-aside"], query: ["stuckSeconds": "0"])
        }
    }

    @Test("phub lists, shows, retries and discards dead letters, and no request sees or reaches their clerk")
    func deadLetters() async throws {
        try await run { cluster, hub in
            try await hub.start(Desk.self, id: "ann").post(["secret", "2"], to: hub.process("bob", as: Desk.self))
            let ids = try await list(cluster) { $0.deadLetters?.count == 2 }.deadLetters?.map(\.send.id) ?? []
            let text = try await cluster.phub("set-aside", "--limit", "1").output
            #expect(text.contains(ids[0]) && !text.contains(ids[1]) && text.contains("raise --limit"), "\(text)")
            #expect(try await cluster.phub("top").output.contains("2 dead letters"))
            #expect(try await cluster.phub("set-aside", "show", ids[0]).output.contains("secret"))

            let reader = try AdminToken(file: AdminToken.path(in: cluster.directory, for: .read)).text
            for path in ["set-aside", "overview", "processes", "processes?state=asleep", "kinds", "nodes", "graphs"] {
                let (status, text) = try await cluster.send(.GET, "/v1/\(path)", token: reader)
                #expect(status == 200 && !text.contains("$hub") && !text.contains("secret"), "\(path): \(text)")
            }
            let (letter, target) = ("set-aside/\(ids[0])", "processes/%24hub.dead-letters")
            for (method, path, body, token, status) in [
                (.GET, letter, nil, reader, 403), (.POST, "\(letter)/retry", nil, reader, 403),
                (.POST, "\(letter)/retry", #"{"force": 1}"#, nil, 400), (.GET, "set-aside?limit=0", nil, nil, 400),
                (.POST, "\(letter)/give-up", nil, nil, 404), (.POST, "\(letter)/keep", nil, nil, 404),
                (.DELETE, target, nil, nil, 403), (.GET, "processes/-/state?id=%24hub.heir:ann", nil, nil, 403),
                (.POST, "\(target)/call", #"{"method": "discard", "arguments": ["x"]}"#, nil, 403),
                (.POST, "processes", #"{"id": "$hub.heir:x", "kind": "desk"}"#, nil, 400),
                (.POST, "processes", #"{"id": "$hub.heir:x", "kind": "$hub.Heir"}"#, nil, 400),
            ] as [(HTTPMethod, String, String?, String?, Int)] {
                let answer = try await cluster.send(method, "/v1/\(path)", body, token: token)
                #expect(answer.status == status, "\(path): \(answer)")
            }

            let bob = try await hub.start(Desk.self, id: "bob")
            #expect(try await cluster.phub("set-aside", "discard", ids[1]).status == 0)
            #expect(try await cluster.send(.POST, "/v1/\(letter)/retry", #"{"force": true}"#).status == 200)
            #expect(try await cluster.phub("set-aside", "retry", ids[0]).output.contains("unknownSend"))
            try await ask(until: { $0 == ["secret"] }) { try await bob.all() }
            #expect(try await hub.deadLetters().isEmpty)
        }
    }

    @Test(
        "top, lookup and why show failing activities and sends with their error as text, and a dead letter has its key")
    func activities() async throws {
        try await run { cluster, hub in
            try await hub.start(Desk.self, id: "ann").order(from: hub.start(Desk.self, id: "bob"))
            let letter = try await list(cluster) { $0.deadLetters?.count == 1 }.deadLetters?.first
            let key = try #require(letter?.activityKey)
            try await ask(until: { $0.filter { $0.nextAttempt != nil }.count == 2 }) {
                try await hub.pending(of: "ann").activities
            }
            try await ask(until: { $0.first?.lastError != nil }) { try await hub.pending(of: "ann").sends }
            let overview = try await cluster.client.ask(OverviewAnswer.self, .GET, ["v1", "overview"])
            #expect(
                overview.activities.map { "\($0.name) \($0.failed) \($0.isFailing)" } == [
                    "Fax 2 true", "Telegram 1 true",
                ])
            for (command, words) in [
                (["top"], "Fax last failed"), (["lookup", "ann"], "is tried again in 50 min, after 1 attempt"),
                (["why", "ann"], "It has 2 activities"), (["why", "ann"], "of refuse() to bob is stuck"),
                (["set-aside"], "activity with the key \(key)"),
            ] {
                let text = try await cluster.phub(command).output
                #expect(text.contains(words) && text.contains("[2J jam") && !text.contains("\u{1B}"), "\(text)")
            }
        }
    }

    @Test("a dead letter is not called safe if its method has run and thrown", arguments: [0, 10])
    func thrown(failures: Int) throws {
        let json = """
            {"states": [], "deadLetters": [{"hub": "h", "sender": "ann", "time": "", "outcome": "notExecuted",
            "needsForce": false, "send": {"id": "1", "hub": "h", "to": "bob", "method": "m", "failures": \(failures)}}]}
            """
        let text = try JSONDecoder().decode(AsidesAnswer.self, from: Data(json.utf8)).lines.joined()
        #expect(text.contains("safe") == (failures == 0))
        #expect((text.contains("ran and threw 10 times") && text.contains("outside effects")) == (failures > 0))
    }

    @Test(
        "a stuck send of a stopped process is given up, frees its lane, and is retried only by force", .needs(.fullRun))
    func stuck() async throws {
        try await run { cluster, hub in
            let bob = try await hub.start(Desk.self, id: "bob")
            try await bob.jam(true)
            try await hub.start(Desk.self, id: "ann").post(["long", "next"], to: bob)
            try await hub.stop("ann")
            let answer = try await list(cluster) { $0.stuckSends?.count == 1 }
            #expect(answer.lines.last?.contains("ann (stopped)") == true, "\(answer.lines)")
            let id = try #require(answer.stuckSends?.first).send.id
            #expect(try await cluster.phub("set-aside", "give-up", id).status == 0)
            let letter = try await list(cluster) { $0.deadLetters?.count == 1 }.deadLetters?.first
            #expect(letter?.sender == "ann" && letter?.outcome == "unknown")
            try await ask(until: { $0 == ["next"] }) { try? await bob.all() }
            try await bob.jam(false)
            #expect(try await cluster.phub("set-aside", "retry", id).output.contains("needsForce"))
            #expect(try await cluster.phub("set-aside", "retry", id, "--force").status == 0)
            try await ask(until: { $0 == ["next", "long"] }) { try await bob.all() }
        }
    }
}
