// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import HubCore

@Suite("Isolation")
struct IsolationTests {
    /// Lets groups of workers exchange notes, and returns those that yield.
    private func yielding(_ groups: [[NodeName]], dead: [NodeName: String] = [:]) -> Set<NodeName> {
        var notes = dead
        var nodes: [NodeName: Isolation] = [:]
        for _ in 0..<6 {
            for group in groups {
                for node in group {
                    notes[node] = nodes[node]?.note ?? notes[node] ?? ""
                    let side = Isolation.Side(members: Set(group), workers: group.count, works: true)
                    nodes[node, default: Isolation()].read(notes, on: side)
                }
            }
        }
        return Set(nodes.filter(\.value.yields).keys)
    }

    @Test("only groups that are smaller than another one yield")
    func sizes() {
        #expect(yielding([["a"], ["b", "c"]]) == ["a"])
        #expect(yielding([["a", "b"], ["c", "d", "e"], ["f"]]) == ["a", "b", "f"])
        #expect(yielding([["a"], ["b"], ["c"]]).isEmpty)
        #expect(yielding([["a", "b"], ["c", "d"]]).isEmpty)
    }

    @Test("the leases of dead nodes make nobody yield")
    func dead() { #expect(yielding([["a"]], dead: ["b": "3 7", "c": "3 9"]).isEmpty) }
}
