// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub
import TestSupport
import Testing

/// The Swift code of the README, and of Examples/hello-hub. A test of the repository compares the marked lines with both, but for
/// spaces.
enum Readme {
    // README
    distributed actor Counter: Handover {
        private var count = 0
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed func increment() -> Int { count += 1; return count }

        func prepareHandoverState() -> Int { count }  // the state that moves with it
        func alterHandoverState(_ received: Int) { count = received }
    }
    // README: end

    static func program() async throws {
        // README
        let isFirst = CommandLine.arguments.count == 1
        let node = Node(
            name: isFirst ? "one" : "two", listen: .loopback(isFirst ? 7950 : 7951),
            discovery: .seeds(["127.0.0.1:7950", "127.0.0.1:7951"]))
        let hub = try Hub("visits", on: node) { $0.processes = [Counter.self] }

        try await node.run {
            let counter = try await hub.start(Counter.self, id: "visits", options: .init(existing: .keep))
            while true {
                print(try await counter.increment(), "on node", hub.lookup("visits")?.host?.node ?? "?")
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
        let hub = try Hub("visits", on: node) { $0.processes = [Readme.Counter.self] }
        try await node.run {
            while hub.members.count < 2 || hub.lookup("visits")?.host == nil {
                try await Task.sleep(for: .milliseconds(10))
            }
            #expect(try await hub.process("visits", as: Readme.Counter.self).increment() > 0)
        }
        program.cancel()
        _ = await program.result
    }
}
