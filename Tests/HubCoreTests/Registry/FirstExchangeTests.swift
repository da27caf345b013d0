// SPDX-License-Identifier: Apache-2.0

internal import Testing

@testable import HubCore

/// Wakes wait for the first exchange with a node that joins, so it must complete at the first attempt.
@Suite("The first exchange")
struct FirstExchangeTests {
    enum Entry: CaseIterable { case running, stopped, asleep }

    private func write(_ entry: Entry, on node: Int, in world: inout RegistryWorld) {
        world.start("a", on: node, isStarting: false)
        switch entry {
        case .running: break
        case .stopped: world.stop("a", on: node)
        case .asleep: world.act(node) { _ = $0.setStopped("a", because: .sleep, since: nil, at: $1, into: &$2) }
        }
        world.run(for: .seconds(1))
    }

    @Test("it completes at once, whatever the two nodes know of a child", arguments: Entry.allCases, Entry.allCases)
    func completes(older: Entry, newer: Entry) {
        for behind in 0...1 {
            var world = RegistryWorld(2)
            write(older, on: behind, in: &world)
            write(newer, on: 1 - behind, in: &world)
            world.meet()
            world.run(for: .milliseconds(10))
            #expect(world.nodes.allSatisfy { $0.exchangedMembers == 1 }, "n\(behind) is behind")
            #expect(world.nodes[behind].counts.running == (newer == .running ? 1 : 0), "n\(behind) is behind")
        }
    }
}
