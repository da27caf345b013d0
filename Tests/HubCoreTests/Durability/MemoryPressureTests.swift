// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

@Suite struct MemoryPressureTests {
    @Test("early sleeps follow what the store saves in time")
    func slowStore() {
        let pressure = MemoryPressure(used: 85, of: 100, threshold: 0.8)
        var window = SleepWindow()
        func batch(saving capacity: Int) -> Int {
            let count = pressure.surplus(among: 50_000, window)
            for place in 0..<count { window.sleepEnded(isSaved: place < capacity) }
            return count
        }
        #expect((0..<20).map { _ in batch(saving: 100) }.max() == 125)
        #expect((0..<20).map { _ in batch(saving: .max) }.last == 2_000)
        #expect([batch(saving: 0), batch(saving: 0), batch(saving: 0)] == [2_000, 16, 16])
    }
}
