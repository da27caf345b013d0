// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

/// What a hub's machine tells of members that come and go.
@Suite("HubMachine, member events", .computing)
struct HubMemberTests {
    /// What a node told since `start`; what was told of many children stands there once.
    private func told(_ cluster: HubCluster, on node: NodeName, since start: Int) -> [String] {
        var lines: [String] = []
        for note in cluster.nodes[node]?.notes.dropFirst(start) ?? [] {
            let line: String? =
                switch note {
                case .memberChanged(let change, let moment): "\(change.member.name) \(change.change) \(moment)"
                case .locked(let isLocked): isLocked ? "locked" : "unlocked"
                case .redistributed(_, let target): "children to \(target)"
                case .activated(_, _, let cause): "activated for \(cause)"
                case .childMoved(_, _, let target): "moved to \(target)"
                default: nil
                }
            let isOfChild = line?.contains(" to ") ?? false || line?.hasPrefix("activated") ?? false
            if let line, !isOfChild || !lines.contains(line) { lines.append(line) }
        }
        return lines
    }

    private func cluster(_ names: [NodeName], children: Int) -> HubCluster {
        let cluster = HubCluster(seed: 7)
        for name in names { cluster.boot(name) }
        cluster.view(of: names)
        cluster.run(.seconds(2))
        let all = (0..<children).map { Child(id: ChildID("c-\($0)"), kind: "ok") }
        let start = cluster.start(all, on: "a")
        #expect(cluster.run(.seconds(5)) { cluster.finished[start] == false })
        cluster.run(.seconds(2))
        return cluster
    }

    @Test("a join is reported before children move to the member, and as settled once they arrive")
    func join() {
        let cluster = cluster(["a", "b"], children: 60)
        let start = cluster.nodes["a"]?.notes.count ?? 0
        cluster.boot("c")
        cluster.view(of: ["a", "b", "c"])
        cluster.run(.seconds(10))
        #expect(
            told(cluster, on: "a", since: start) == [
                "c joined noticed", "locked", "c joined acting", "children to c", "moved to c", "c joined settled",
                "unlocked",
            ])
        #expect(cluster.faults == [])
    }

    @Test("a lost member is reported before its children are taken over, and as settled once they run")
    func crash() {
        let cluster = cluster(["a", "b", "c"], children: 60)
        let start = cluster.nodes["a"]?.notes.count ?? 0
        cluster.kill("c")
        cluster.view(of: ["a", "b"])
        cluster.run(.seconds(10))
        #expect(
            told(cluster, on: "a", since: start) == [
                "c left noticed", "locked", "c left acting", "children to a", "activated for failover",
                "c left settled", "unlocked",
            ])
        #expect(cluster.faults == [])
    }

    @Test("all member events are reported at once if nothing has to move")
    func empty() {
        let cluster = cluster(["a", "b"], children: 0)
        let start = cluster.nodes["a"]?.notes.count ?? 0
        cluster.boot("c")
        cluster.view(of: ["a", "b", "c"])
        cluster.run(.seconds(3))
        #expect(
            told(cluster, on: "a", since: start) == [
                "c joined noticed", "locked", "c joined acting", "c joined settled", "unlocked",
            ])
    }
}
