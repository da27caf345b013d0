// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@testable import HubSimulator

/// Random callers reach every entity soon after a fault, and so repair what a crash has left. Here nobody calls again.
@Suite("A crash after any write", .serialized, .computing, .needs(.fullRun))
struct CrashBetweenWritesTests {
    private static let stories = [
        "at 5s: schedule c0 on a in 5s\nat 7s: call c0 on b",
        "at 5s: schedule c0 on a in 8s\nat 7s: schedule c0 on b in 4s",
        "at 5s: send c0 on a to c1",
        "at 5s: transact ca0,ca1,ca2 on a",
    ]

    @Test("what is saved happens, though nobody calls again", arguments: stories, [false, true])
    func everyWrite(story: String, keepsOrder: Bool) async throws {
        let text = "setup votes\n\(keepsOrder ? "" : "writes unordered\n")idle 300ms\nseconds 28\n\(story)\n"
        let script = try Script(text)
        let calm = Simulation.run(script.plan, steps: script.steps)
        let writes = calm.storeWrites.filter { $0.time >= .seconds(5) }
        #expect(calm.violation == nil && writes.count >= 3)
        for (time, seat) in writes {
            var plan = script.plan
            plan.faults = [Planned(time + 1, .crash(seat, backAfter: .seconds(1)))]
            #expect(Simulation.run(plan, steps: script.steps).violation == nil, "\(text)\(plan.scenario)")
            await Task.yield()
        }
    }
}
