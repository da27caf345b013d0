// SPDX-License-Identifier: Apache-2.0

import Foundation
import ProcessHub
import TestSupport
import Testing

@testable import phub

/// Nodes in processes of their own, and what `phub nodes` says of them.
@Suite("Nodes", .serialized, .live)
struct NodesTests {
    /// Three nodes, of which the second and the third know only the first.
    private func three(in town: Town, _ more: (String) -> [String] = { _ in [] }) async throws -> [RunningNode] {
        let a = try await RunningNode("a", in: town, more("a"))
        let seed = try await a.address()
        let b = try await RunningNode("b", in: town, seeds: [seed], more("b"))
        return [a, b, try await RunningNode("c", in: town, seeds: [seed], more("c"))]
    }

    @Test("three processes agree on one view after a start, a leave, a kill -9 and a restart")
    func comeAndGo() async throws {
        let town = Town()
        let nodes = try await three(in: town)
        try await town.agrees(on: "a", "b", "c")
        let seed = try await nodes[0].address()
        let first = town.incarnation(of: "c")

        let shown = try await Program.run(["nodes", "--status", town.directory.path])
        #expect(shown.status == 0 && shown.output.contains("one view: a, b, c"))
        let version = try await Program.run(["--version"]).output
        let build = try #require(version.split(whereSeparator: \.isWhitespace).last)
        #expect(shown.output.ranges(of: build).count == 3, "\(shown.output)")

        let asked = ContinuousClock.now
        nodes[1].send(SIGTERM)
        #expect(try await nodes[1].status() == 0)
        try await town.agrees(on: "a", "c", since: asked)
        #expect(nodes[1].text.contains("leaving"))
        try await eventually("all know that b left") { town.state(of: "b") == "left" }

        nodes[2].send(SIGKILL)
        try await town.agrees(on: "a")
        try await eventually("all know that c is dead") { town.state(of: "c") == "dead" }

        let again = try await RunningNode("c", in: town, seeds: [seed])
        try await town.agrees(on: "a", "c")
        #expect(town.incarnation(of: "c") != first)
        // What the killed one left behind is gone.
        #expect(town.directory.statuses().filter { $0.node == "c" }.map(\.process) == [again.pid])
        withExtendedLifetime(nodes) {}
    }

    @Test(
        "two of three processes that are killed and restarted together rejoin quickly",
        arguments: FullRun.cases([true, false]))
    func twoRestarted(atTheirAddresses isSame: Bool) async throws {
        let town = Town()
        let nodes = try await three(in: town)
        try await town.agrees(on: "a", "b", "c")
        let (seed, agreed) = (try await nodes[0].address(), ContinuousClock.now)
        // A connection that ends within its first second is not dialed again at once.
        try await eventually("the connections are steady") { ContinuousClock.now - agreed > .milliseconds(1_200) }
        var again: [RunningNode] = []
        let killed = ContinuousClock.now
        for node in nodes[1...] { node.send(SIGKILL) }
        for node in nodes[1...] {
            let place = isSame ? ["--listen", try await node.address()] : []
            again.append(try await RunningNode(node.name, in: town, seeds: [seed], place))
        }
        try await town.agrees(on: "a", "b", "c", since: killed)
        try await eventually("the new processes speak") {
            again.allSatisfy { node in town.directory.statuses().contains { $0.process == node.pid } }
        }
        withExtendedLifetime(nodes) {}
    }

    @Test(
        "S15: a paused process is suspected, declared dead and rejoins as a new incarnation, suspecting no peer",
        .needs(.fullRun))
    func pause() async throws {
        let town = Town()
        let nodes = try await three(in: town)
        try await town.agrees(on: "a", "b", "c")
        let old = town.incarnation(of: "c")
        let stopped = ContinuousClock.now
        nodes[2].send(SIGSTOP)
        func within(_ seconds: Double) -> Double { seconds - (ContinuousClock.now - stopped) / .seconds(1) }
        for witness in ["a", "b"] {
            try await eventually("\(witness) suspects c", within: within(Promised.suspicion)) {
                ["suspected", "dead"].contains(town.word(of: witness, on: "c"))
            }
        }
        for witness in ["a", "b"] {
            try await eventually("c is dead to \(witness)", within: within(Promised.death)) {
                town.word(of: witness, on: "c") == "dead"
            }
        }
        try await eventually("one view without c") { town.survey?.opinions.map(\.members) == [["a", "b"]] }
        #expect(town.state(of: "c") == "stopped, dead")
        // Ten seconds, longer than every timeout: it was pinged until it was given up.
        try await Task.sleep(until: stopped + .seconds(10), clock: .continuous)
        nodes[2].send(SIGCONT)
        try await town.agrees(on: "a", "b", "c")
        #expect(town.incarnation(of: "c") != old)
        #expect(nodes[2].process.isRunning)
        // It first heard what lay unread: nobody is dead to it who only was not heard. On a starved machine an answer may
        // be late all the same; that is a suspicion, and it ends with the answer.
        let log = nodes[2].log
        #expect(log.contains("this node was paused for"))
        #expect(!log.contains(" is dead"), "\(log)")
    }

    @Test(
        "with a short shutdown time, a node whose members are silent leaves in order, and exits with code 0",
        .needs(.fullRun))
    func shortShutdown() async throws {
        let town = Town()
        let nodes = try await three(in: town) { _ in ["--shutdown-time", "3"] }
        try await town.agrees(on: "a", "b", "c")
        // Moves to silent members use up their time.
        for number in 0..<9 {
            let start = ["start", "counter", "c\(number)", "--status", town.directory.path]
            #expect(try await Program.run(start).status == 0)
        }
        for node in nodes[1...] { node.send(SIGSTOP) }
        defer { for node in nodes[1...] { node.send(SIGKILL) } }
        nodes[0].send(SIGTERM)
        #expect(try await nodes[0].status() == 0, "\(nodes[0].log)")
    }

    @Test("a node that is repeatedly killed and restarted ends up as exactly one member")
    func restartStorm() async throws {
        let town = Town()
        let nodes = try await three(in: town)
        try await town.agrees(on: "a", "b", "c")
        let (seed, place) = (try await nodes[0].address(), try await nodes[2].address())
        var last = nodes[2]
        for round in 0..<6 {
            last.send(round % 3 == 2 ? SIGTERM : SIGKILL)
            _ = try await last.status()
            last = try await RunningNode("c", in: town, seeds: [seed], ["--listen", place])
            if round % 2 == 0 { _ = try await last.address() }
        }
        try await town.agrees(on: "a", "b", "c")
        #expect(town.incarnation(of: "c") == town.directory.statuses().first { $0.process == last.pid }?.incarnation)
        withExtendedLifetime(nodes) {}
    }

    @Test("S14: of two nodes with the same name one stays, and the other exits with the matching code")
    func oneName() async throws {
        let town = Town()
        let nodes = try await three(in: town)
        try await town.agrees(on: "a", "b", "c")
        // The newcomer knows another node than the one whose name it has.
        let twin = try await RunningNode("c", in: town, seeds: [try await nodes[1].address()])
        #expect(try await twin.status() == 76)
        #expect(twin.log.contains("another node named c"))
        try await town.agrees(on: "a", "b", "c")
        for node in nodes { #expect(node.process.isRunning) }
    }

    @Test("three nodes with certificates agree, and one without is not let in")
    func certificates() async throws {
        let town = Town()
        let folder = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
            .appending(path: "HubTransportTests/Certificates")
        let nodes = try await three(in: town) { name in
            [
                "--cert", folder.appending(path: "\(name).pem").path, "--key",
                folder.appending(path: "\(name).key").path,
                "--ca", folder.appending(path: "ca.pem").path,
            ]
        }
        try await town.agrees(on: "a", "b", "c")
        let stranger = try await RunningNode(
            "d", in: Town(), seeds: [try await nodes[0].address()], ["--cluster", town.cluster])
        try await eventually("the stranger is refused: \(stranger.log)") { stranger.log.contains("an invalid frame") }
        try await town.agrees(on: "a", "b", "c")
        stranger.send(SIGKILL)
        nodes[2].send(SIGTERM)
        #expect(try await nodes[2].status() == 0)
        try await town.agrees(on: "a", "b")
    }

    @Test("a node keeps looking for a seed that is not there yet, and ignores one that never will be")
    func lateSeed() async throws {
        let town = Town()
        let first = try await RunningNode("a", in: town)
        let place = try await first.address()
        first.send(SIGKILL)
        _ = try await first.status()
        let b = try await RunningNode("b", in: town, seeds: [place, "127.0.0.1:1"])
        try await town.agrees(on: "b")
        let a = try await RunningNode("a", in: town, ["--listen", place])
        try await town.agrees(on: "a", "b")
        withExtendedLifetime((a, b)) {}
    }

    @Test(
        "invalid settings are refused before anything starts, with an exit code and a message",
        arguments: [
            (["--store", "unused"], "lasting name", Int32(64)), (["--shutdown-time", "0"], "shutdown time", 64),
            (["--name", "a", "--listen", "nowhere"], "listen", 64),
            (["--name", "a", "--seed", "nowhere"], "nowhere", 64), (["--name", "a", "--seed", "a:0"], "a:0", 64),
            (["--name", "a", "--dns", "a:99999"], "99999", 64), (["--name", "a", "--weight=-1"], "weight", 64),
            (["--name", "a", "--label", "x"], "key=value", 64), (["--name", "a", "--log-level", "loud"], "loud", 64),
            (["--name", "a", "--cert", "x.pem"], "must be set together", 64),
            (["--name", "a", "--listen", "0.0.0.0:0"], "TLS", 64),
            (["--config", "/no/such/file"], "cannot be read", 64),
            (["--name", "a", "--cert", "/no", "--key", "/no", "--ca", "/no"], "/no: No such file", 77),
        ])
    func refused(arguments: [String], word: String, code: Int32) async throws {
        let town = Town()
        let end = try await Program.run(["node", "--status", town.directory.path] + arguments)
        #expect(end.status == code, "\(end.output)")
        #expect(end.output.contains(word), "\(end.output)")
    }

    @Test("an address in use has its own exit code")
    func addressTaken() async throws {
        let town = Town()
        let node = try await RunningNode("a", in: town)
        let end = try await Program.run(
            ["node", "--name", "b", "--status", town.directory.path, "--listen", try await node.address()])
        #expect(end.status == 69)
    }

    @Test("phub nodes says so when there is nothing to show")
    func nothing() async throws {
        let shown = try await Program.run(["nodes", "--status", "/no/such/directory"])
        #expect(shown.status == 0 && shown.output.contains("no node has a status file"))
    }
}
