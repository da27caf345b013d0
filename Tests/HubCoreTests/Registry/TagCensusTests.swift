// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@Suite("TagCensus", .computing)
struct TagCensusTests {
    @Test("a child counts if any member lists it, unless the newest entry has stopped it or taken its tag")
    func behind() {
        let cluster = HubClusterTests().cluster(3)
        cluster.start(["kept", "stopped", "untagged"].map { Child(id: $0, kind: "ok", tags: ["t"]) }, on: "a")
        cluster.run(.seconds(2))
        // From here on, "c" hears nothing.
        for other: NodeName in ["a", "b"] { cluster.cut("c", other) }
        cluster.view(of: ["a", "b"])
        cluster.run(.seconds(10))
        cluster.start([Child(id: "new", kind: "ok", tags: ["t"])], on: "a")
        cluster.stop(["stopped"], on: "a")
        _ = cluster.ask("a") { .changeAsked($0, "untagged", metadata: nil, tags: [], deadline: .seconds(5)) }
        cluster.run(.seconds(5))

        let lists = cluster.live.map { node in
            node.rows.compactMapValues { row -> ProcessKind? in
                if case .desired(let kind, _, let tags, _) = row, tags.contains("t") { kind } else { nil }
            }
        }
        #expect(Set(lists[2].keys) == ["kept", "stopped", "untagged"])
        for own in lists {
            var census = TagCensus(own.map { ($0.key, $0.value) })
            for list in lists { census.add(list) }
            census.add(stored: Child(id: "asleep", kind: "ok"))
            #expect(Set(census.disputed.keys) == ["new", "stopped", "untagged", "asleep"])
            for node in cluster.live {
                for id in census.disputed.keys {
                    if let entry = node.machine.registry.censusEntry(of: id, tag: "t") { census.hear(entry, of: id) }
                }
            }
            #expect(census.children.map(\.id).sorted() == ["asleep", "kept", "new"])
        }
    }

    @Test("the digest of a list depends on its ids, and not on their order")
    func digest() {
        let digest = TagCensus.digest(of: [("x", "ok"), ("y", "ok")])
        #expect(digest == TagCensus.digest(of: [("y", "ok"), ("x", "ok")]))
        #expect(digest != TagCensus.digest(of: [("x", "ok"), ("z", "ok")]))
    }
}
