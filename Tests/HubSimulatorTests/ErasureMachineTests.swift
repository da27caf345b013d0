// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

@Suite("ErasureMachine")
struct ErasureMachineTests {
    /// - Parameter outbox drainers: what the outbox drainer has after each stop.
    /// - Returns: the number of stops until the process is erased.
    private func stops(drainers: [SystemStateChange]) -> Int? {
        var machine = ErasureMachine("a", by: .distantFuture)
        var stops = 0
        while stops < 10 {
            if machine.step == .stop { stops += 1 }
            var systemState = SystemState()
            if stops <= drainers.count { systemState.apply(drainers[stops - 1]) }
            if case .erased = machine.heard(machine.step == .readDrainer ? .systemState(systemState) : .done, at: .zero)
            {
                return stops
            }
        }
        return nil
    }

    @Test("it goes on while an old answer returns, but not for new answers")
    func answers() {
        func key(_ name: String) -> SystemStateChange { .key(name, SavedAnswer(.gone, to: 1, expires: 1)) }
        #expect(stops(drainers: ["old", "new", "newer"].map(key)) == 2)
        #expect(stops(drainers: ["old", "old", "old", "new"].map(key)) == 4)
    }

    @Test("it goes on while each life leaves a send to the next")
    func ownSends() {
        func send(of life: UInt64) -> SystemStateChange {
            let id = SendID(Stamp(time: life, incarnation: Incarnation(rawValue: 1)), 1)
            return .send(SavedSend(id, to: Receiver("a", of: "h", kind: "k"), SavedCall("m()", [0]), start: nil))
        }
        #expect(stops(drainers: [1, 2, 3, 3].map(send)) == 4)
    }
}
