// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

@Suite("BackfillPace")
struct BackfillPaceTests {
    private func step(hasMore: Bool = true, fresh: Int = 0, failing: Int = 0, givenUp: Int = 0, isBusy: Bool = false)
        -> BackfillPace.Step
    {
        var pace = BackfillPace(perSecond: 1_000)
        return pace.step(hasMore: hasMore, fresh: fresh, failing: failing, givenUp: givenUp, isBusy: isBusy)
    }

    @Test("it yields to unanswered calls and a busy node")
    func yielding() {
        #expect(step(fresh: 5) == .page)
        #expect(step(fresh: 6) == .wait(.milliseconds(100)))
        #expect(step(isBusy: true) == .wait(.milliseconds(100)))
    }

    @Test("its pages grow to its rate, and shrink while they are late")
    func sizes() {
        var pace = BackfillPace(perSecond: 1_000)
        for (isLate, size) in [(false, 100), (true, 10)] {
            for _ in 0..<10 { pace.adapt(isLate: isLate) }
            #expect(pace.pageSize == size)
        }
    }

    @Test("failures pause it only at the limit")
    func failures() {
        #expect(step(failing: 2_000, givenUp: 2_999) == .page)
        #expect(step(failing: 2_000, givenUp: 3_000) == .wait(.seconds(1)))
        #expect(step(givenUp: 5_000) == .wait(.seconds(10)))
    }

    @Test("it finishes only when all calls have ended")
    func finishing() {
        #expect(step(hasMore: false, failing: 1) == .wait(.seconds(1)))
        #expect(step(hasMore: false, givenUp: 5_000, isBusy: true) == .finish)
    }
}
