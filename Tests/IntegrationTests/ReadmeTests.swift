// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import ProcessHub
import TestSupport
import Testing

/// The Swift code of the README, and of Examples/hello-hub. A test of the repository compares the marked lines with both, but for
/// spaces.
enum Readme {
    // README
    distributed actor Counter: Entity {
        var state = 0
        distributed func increment() -> String { state += 1; return "\(state) on node \(context.hub.node.name)" }
    }
    // README: end

    static func program() async throws {
        // README
        let isFirst = CommandLine.arguments.count == 1
        let node = Node(
            name: isFirst ? "one" : "two", listen: .loopback(isFirst ? 7950 : 7951),
            discovery: .seeds(["127.0.0.1:7950", "127.0.0.1:7951"]))
        let hub = try Hub("visits", on: node) {
            $0.processes = [Counter.self]
            $0.store = .directory(".data/\(node.name)")
        }

        try await node.run {
            while true {
                do { print(try await hub[Counter.self, "visits"].increment()) } catch { print(error) }
                try await Task.sleep(for: .seconds(1))
            }
        }
        // README: end
    }
}

@Suite("README", .live)
struct ReadmeTests {
    @Test(
        "the README's program runs on the ports that it names, and another node joins it",
        .enabled(if: Strict.isOn, "a node of the README may be running on this machine"), .timeLimit(.minutes(1)))
    func program() async throws {
        let program = Task { try await Readme.program() }
        // With the arguments of the tests it is the second node.
        let node = Node(name: "one", listen: .loopback(7950), discovery: .seeds(["127.0.0.1:7951"]))
        defer { try? FileManager.default.removeItem(atPath: ".data") }
        let hub = try Hub("visits", on: node) {
            ($0.processes, $0.store) = ([Readme.Counter.self], .directory(".data/one"))
        }
        try await node.run {
            while hub.members.count < 2 {
                try await Task.sleep(for: .milliseconds(10))
            }
            #expect(try await hub[Readme.Counter.self, "visits"].increment().contains("on node"))
        }
        program.cancel()
        _ = await program.result
    }
}
