// SPDX-License-Identifier: Apache-2.0

import TestSupport
import Testing

@testable import ProcessHub

@Suite("Latch", .live)
struct LatchTests {
    @Test("an abandoned wait leaves nothing behind")
    func inVain() async {
        let latch = Latch()
        #expect(await !latch.wait(atMost: .milliseconds(1)))
        #expect(latch.waiterCount == 0)
        #expect(!latch.isOpen)
    }

    @Test("opening wakes waiters at once, and later callers do not wait")
    func reached() async throws {
        let latch = Latch()
        async let bounded = latch.wait(atMost: .seconds(Int.max) * 2)
        async let unbounded: Void = latch.wait()
        try await eventually { latch.waiterCount == 2 }
        latch.open()
        #expect(await bounded)
        await unbounded
        #expect(await latch.wait(atMost: .zero))
        #expect(latch.waiterCount == 0 && latch.isOpen)
    }
}
