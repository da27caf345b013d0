// SPDX-License-Identifier: Apache-2.0

import Distributed
import Synchronization
import TestSupport
import Testing

@testable import HubCore
@testable import ProcessHub

/// A process whose initializer waits; its kind has no `terminate`, so that its end takes no time.
private distributed actor Late: HubProcess {
    static let begins = Latch()

    init(_: NoArguments, actorSystem: HubActorSystem) async {
        self.actorSystem = actorSystem
        await Self.begins.wait()
    }
}

@Suite("Hidden instances", .live)
struct HiddenInstancesTests {
    @Test("a discarded instance reports its end, even if it was discarded during initialization")
    func end() async throws {
        let node = testNode("a")
        let hub = try Hub("h", on: node) { $0.processes = [Late.self, Bench.self] }
        try await running(node) {
            let ended = Mutex<Set<ChildID>>([])
            let made = Mutex<Set<ChildID>>([])
            let owner = InstanceOwner(
                hub: hub.id, kinds: [Late.kind, Bench.kind], of: node.calls.kinds, on: node.instances
            ) { report in
                switch report {
                case .made(let instance): _ = made.withLock { $0.insert(instance.child) }
                case .ended(let instance, _): _ = ended.withLock { $0.insert(instance.child) }
                default: break
                }
            }
            let epoch = Epoch(Stamp(time: 1, incarnation: Incarnation(rawValue: 1)))
            let orders = [Child(Late.self, id: "late"), Child(Bench.self, id: "made", .init())].map { child in
                var order = StartOrder(
                    child: child, epoch: epoch, activation: .fresh, cause: .move, deadline: .seconds(60))
                order.isHidden = true
                return order
            }
            node.instances.start(orders, for: owner)
            try await eventually { made.withLock { $0 } == ["made"] }
            let stops = orders.map {
                StopOrder(
                    instance: InstanceID(child: $0.child.id, epoch: epoch), shutdown: .seconds(5),
                    cause: .superseded(nil))
            }
            node.instances.stop(stops, for: owner)
            Late.begins.open()
            try await eventually { ended.withLock { $0 } == ["late", "made"] }
        }
    }
}
