// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

@testable import HubSimulator

@Suite("TraceLine")
struct TraceLineTests {
    @Test("the hash tells apart events of one kind, and details that the text omits")
    func differences() {
        let events: [HubEvent] = [
            .followed("a", true), .followed("a", false), .followed("b", true), .searchAsked(1, "a"),
            .drainAsked(deadline: .seconds(1)), .drainAsked(deadline: .seconds(2)),
        ]
        #expect(Set(events.map(\.traceHash)).count == events.count)
        let lists: [[ChildID]] = [["a", "bc"], ["ab", "c"], ["bc", "a"]]
        #expect(Set(lists.map { HubEffect.drained(moved: 0, failed: $0).traceHash }).count == lists.count)
    }

    @Test("a line evaluates only what its use needs")
    func laziness() {
        var evaluated: [String] = []
        func part(_ name: String) -> String {
            evaluated.append(name)
            return name
        }
        func line<Use>(_ use: Use.Type) -> TraceLine<Use> {
            evaluated = []
            return "\(part("a")) \(shown: part("b"))\(hashed: part("c"))"
        }
        _ = line(ForKind.self)
        #expect(evaluated.isEmpty)
        _ = line(ForHash.self)
        #expect(evaluated == ["a", "c"])
        let text = line(ForText.self).words
        #expect(text == "a b" && evaluated == ["a", "b"])
    }

    @Test("each coverage point has a counter of its own")
    func places() {
        var coverage = Coverage()
        for point in CoveragePoint.allCases { coverage.reach(point) }
        #expect(CoveragePoint.allCases.filter { coverage[$0] != 1 } == [])
    }
}
