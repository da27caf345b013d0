// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubCore
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

/// A process without a body and an end of its own.
private distributed actor Settler: HubProcess {
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
}

@Suite("Kinds with the default body and terminate", .live)
struct UsualPartsTests {
    private func plan(_ hub: Hub) throws -> KindPlan { try #require(hub.node.calls.kinds.plan(of: Settler.kind)) }
    private func hub(on node: Node) throws -> Hub { try Hub("h", on: node) { $0.processes = [Settler.self] } }

    @Test("an instance with the default terminate ends as soon as it is stopped")
    func endedAtOnce() async throws {
        let node = testNode("a")
        let hub = try hub(on: node)
        try await running(node) {
            // Its end is reported after its start, which another thread may be about to report while calls reach it.
            var isAtOnce = false
            for number in 0..<50 where !isAtOnce {
                let started = Latch()
                let ended = Mutex<[InstanceID]>([])
                let owner = InstanceOwner(
                    hub: hub.id, kinds: [Settler.kind], of: node.calls.kinds, on: node.instances
                ) {
                    if case .ended(let activation, _) = $0 { ended.withLock { $0.append(activation) } }
                    if case .started = $0 { started.open() }
                }
                let child = Child(Settler.self, id: ChildID("\(number)"), NoArguments())
                let epoch = Epoch(Stamp(time: 1, incarnation: Incarnation(rawValue: 1)))
                let order = StartOrder(
                    child: child, epoch: epoch, activation: .fresh, cause: .start, deadline: .seconds(60))
                node.instances.start([order], for: owner)
                await started.wait()
                try self.plan(hub).noteUsualEnd()
                node.instances.stop(
                    [StopOrder(instance: order.instance, shutdown: .seconds(5), cause: .stopped)], for: owner)
                isAtOnce = ended.withLock { $0 } == [order.instance]
                #expect(node.calls.table.instance(owner.process(child.id)) == nil)
                try await eventually { ended.withLock { $0 } == [order.instance] }
            }
            #expect(isAtOnce)
        }
    }

    @Test("the default body and terminate are detected after their first call")
    func usual() async throws {
        let node = testNode("a")
        let hub = try Hub("h", on: node) { $0.processes = [Settler.self, Subject.self] }
        try await running(node) {
            let child = try await hub.start(Settler.self, id: "s")
            try await eventually { try self.plan(hub).hasNoBody }
            try await hub.stop("s")
            try await eventually { try self.plan(hub).hasNoEnd }
            let script = Subject.Script()
            _ = try await hub.start(Subject.self, id: "t", .init(script))
            try await eventually { script.journal.entries.contains("run") }
            try await hub.stop("t")
            let subject = try #require(node.calls.kinds.plan(of: Subject.kind))
            #expect(!subject.hasNoBody && !subject.hasNoEnd)
            _ = child
        }
    }
}
