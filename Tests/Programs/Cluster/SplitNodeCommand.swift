// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import Foundation
internal import HubCommand
internal import Logging
internal import ProcessHub

/// A test node for network partitions, run by `dev/nodes/cuts.sh`. It has one hub per partition strategy and calls
/// their counters continuously. `dev/nodes/cuts.mjs` checks the output.
struct SplitNodeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "split-node", abstract: "A node that reports the effects of a network partition.",
        shouldDisplay: false)

    @OptionGroup var node: NodeOptions
    @Option var members: Int

    /// These ids place at least one counter on each of the nodes n1 to n5.
    private static let counters = (1...10).map { ChildID("t-\($0)") }

    func run() async throws {
        signal(SIGPIPE, SIG_IGN)
        let node = try node.settings().node(log: StreamLogHandler.standardError)
        let hubs = try [
            hub("divergence", on: node, .divergence),
            hub("majority", on: node, .majority),
            hub("static", on: node, .staticQuorum(members / 2 + 1)),
            hub("dynamic", on: node, .dynamicQuorum(percent: 55)),
            hub("majority-gossip", on: node, .majority) { $0.synchronization = .gossip(fanout: 2) },
            hub("majority-replicas", on: node, .majority) { $0.redundancy = .replicated(2) },
            hub("divergence-replicas", on: node, .divergence) { $0.redundancy = .replicated(2) },
        ]
        try await node.run {
            try await withThrowingDiscardingTaskGroup { group in
                for hub in hubs {
                    for id in Self.counters { group.addTask { try await Self.call(id, in: hub) } }
                }
            }
        }
    }

    private func hub(
        _ name: String, on node: Node, _ partition: any PartitionStrategy,
        _ configure: (inout HubConfiguration) -> Void = { _ in }
    ) throws -> Hub {
        try Hub(HubID(name), on: node) {
            $0.processes = [SplitCounter.self]
            $0.children = Self.counters.map { Child(SplitCounter.self, id: $0, .init()) }
            $0.partition = partition
            $0.minimumMembers = members
            $0.hooks = [
                .on(.activated, id: "say") { Self.say(name, $0.child.rawValue, "activated", "\($0.cause)") },
                .on(.partitionChanged, id: "say") { Self.say(name, "-", "quorum", $0.isPartitioned ? "no" : "yes") },
            ]
            configure(&$0)
        }
    }

    /// Increments a counter in a loop. A reply is `behind` if it lacks increments seen in an earlier one.
    private static func call(_ id: ChildID, in hub: Hub) async throws {
        var seen: [Int: Int] = [:]
        var said: [String: String] = [:]
        // Prints a fact only when its value changes.
        func note(_ fact: String, _ value: String) {
            if said.updateValue(value, forKey: fact) != value { say(hub.id.rawValue, id.rawValue, fact, value) }
        }
        let counter = try hub.process(id, as: SplitCounter.self)
        while true {
            do {
                let slots = try await withCallDeadline(.seconds(1)) { try await counter.increment() }
                seen.merge(slots, uniquingKeysWith: max)
                note("answer", seen == slots ? "whole" : "behind")
            } catch {
                note("answer", (error as? HubError).map { "\($0.code)" } ?? "thrown")
            }
            note("host", hub.knownChild(id)?.host?.node.rawValue ?? "none")
            try await Task.sleep(for: .milliseconds(.random(in: 700...1_100)))
        }
    }

    /// Prints one line for `cuts.mjs`: the time, the hub, the counter, its instance, and a fact with its value.
    static func say(_ hub: String, _ child: String, _ fact: String, _ value: String, instance: Int = 0) {
        let line = "\(Int(Date().timeIntervalSince1970 * 1_000)) \(hub) \(child) \(instance) \(fact) \(value)\n"
        try? FileHandle.standardOutput.write(contentsOf: Data(line.utf8))
    }
}
