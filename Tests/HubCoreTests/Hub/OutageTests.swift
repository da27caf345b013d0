// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@Suite("HubMachine, while initializers fail", .computing)
struct OutageTests {
    /// Three nodes whose children cannot be made any more, for a minute.
    private func outage(_ count: Int) -> (cluster: HubCluster, children: [Child]) {
        let cluster = HubClusterTests().cluster(3)
        let children = (0..<count).map { Child(id: ChildID("c\($0)"), kind: "client") }
        let start = cluster.start(children, on: "a")
        #expect(cluster.run(.seconds(5)) { cluster.finished[start] == false })
        cluster.isOutage = true
        cluster.crashAll()
        cluster.run(.seconds(60))
        return (cluster, children)
    }

    @Test("children restart within seconds after an outage ends, however long their backoff was", .needs(.fullRun))
    func recovery() {
        let (cluster, children) = outage(60)
        #expect(cluster.live.allSatisfy { $0.running.isEmpty })
        cluster.isOutage = false
        #expect(cluster.run(.seconds(6)) { cluster.runsOnceEverywhere(children.map(\.id)) })
        #expect(cluster.live.allSatisfy { node in children.allSatisfy { node.failures[$0.id] == 0 } })
        #expect(cluster.faults == [])
    }

    @Test("every node sees that a child fails, and can have it tried at once")
    func restart() {
        let (cluster, children) = outage(1)
        let child = children[0].id
        for node in cluster.live { #expect(node.failures[child] ?? 0 >= 10) }
        for node: NodeName in ["a", "b", "c"] {
            let vain = cluster.ask(node) { .restartAsked($0, child, deadline: .seconds(10)) }
            #expect(cluster.run(.seconds(1)) { cluster.finished[vain] == false })
            guard case .failed(.startFailed(.initializerThrew, on: _)) = cluster.answers[vain]?[child] else {
                Issue.record("\(String(describing: cluster.answers[vain]))")
                return
            }
        }
        cluster.isOutage = false
        let restart = cluster.ask("b") { .restartAsked($0, child, deadline: .seconds(10)) }
        #expect(cluster.run(.seconds(1)) { cluster.finished[restart] == false })
        #expect(HubCluster.started(cluster.answers[restart]?[child]))
        #expect(cluster.faults == [])
    }

    @Test("a restart requested on any node replaces a running child's instance")
    func restartRunning() {
        let cluster = HubClusterTests().cluster(3)
        let children = HubClusterTests().children(6)
        let start = cluster.start(children, on: "a")
        #expect(cluster.run(.seconds(5)) { cluster.finished[start] == false })
        for child in children {
            let restart = cluster.ask("c") { .restartAsked($0, child.id, deadline: .seconds(10)) }
            #expect(cluster.run(.seconds(1)) { cluster.finished[restart] == false })
            guard case .started(let before, _) = cluster.answers[start]?[child.id],
                case .started(let after, _) = cluster.answers[restart]?[child.id]
            else {
                Issue.record("\(String(describing: cluster.answers[restart]))")
                return
            }
            #expect(after.node == before.node && after.epoch > before.epoch)
        }
        let missing = cluster.ask("a") { .restartAsked($0, "nobody", deadline: .seconds(10)) }
        #expect(cluster.run(.seconds(1)) { cluster.finished[missing] == false })
        #expect(cluster.answers[missing] == ["nobody": .failed(.unknown)])
        #expect(cluster.runsOnceEverywhere(children.map(\.id)))
        #expect(cluster.faults == [])
    }

    @Test("an initializer may run until the deadline of the start request")
    func deadline() {
        let cluster = HubClusterTests().cluster(1)
        let start = cluster.start([Child(id: "h", kind: "hang")], on: "a", StartOptions(deadline: .seconds(30)))
        cluster.run(.seconds(29))
        #expect(cluster.finished[start] == nil && cluster["a"].instances.count == 1)
        #expect(cluster.run(.seconds(2)) { cluster.finished[start] == false })
    }
}
