// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubCore
import HubStores
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

/// Its initializer runs after earlier children of its batch have opened, and before their starts are reported.
distributed actor Latecomer: HubProcess {
    static let onInit = Mutex<(@Sendable () -> Void)?>(nil)

    init(_: NoArguments, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        Self.onInit.withLock { $0.take() }?()
    }
}

@Suite("Instances that end right after they open", .live)
struct EarlyEndTests {
    @Test("an instance that ends before its start is reported still saves its state")
    func beforeReport() async throws {
        let hub = try Hub("h", on: testNode("a")) {
            ($0.processes, $0.store) = ([Meter.self, Latecomer.self], MemoryStore())
        }
        try await running(hub.node) {
            let (instances, first) = (hub.runtime.instances, Promise<Instance?>())
            Latecomer.onInit.withLock {
                $0 = {
                    let meter = instances.calls.table.instance(ProcessID(hub: "h", child: "m"))
                    meter?.post(.nodeLeaves)
                    first.fulfill(meter)
                }
            }
            _ = try await hub.start([Child(Meter.self, id: "m"), Child(Latecomer.self, id: "n")]).result
            try await #require(await first.value()).untilEnded()
            let meter = try hub.process("m", as: Meter.self)
            #expect(try await meter.isRestored())
        }
    }
}
