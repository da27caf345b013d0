// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

@Suite("RestartHistory")
struct RestartHistoryTests {
    let settings = RestartSettings()

    func at(_ milliseconds: Int64) -> Instant { Instant(nanoseconds: milliseconds * 1_000_000) }

    @Test("the first restart does not wait, each further one waits twice as long, up to 30 s and for ever")
    func backoff() {
        var history = RestartHistory()
        let waits = (0..<200).map { history.failed(at: at($0), settings) }
        #expect(waits.prefix(4) == [.zero, .milliseconds(50), .milliseconds(100), .milliseconds(200)])
        #expect(waits[12...].allSatisfy { $0 == .seconds(30) })
        #expect(history.failures == 200)
    }

    @Test("running for a while resets the count of consecutive failures")
    func steady() {
        var history = RestartHistory()
        for turn in 0..<50 {
            #expect(history.failed(at: at(Int64(turn) * 20_000), settings) == .zero)
            history.began(at: at(Int64(turn) * 20_000 + 1))
        }
    }

    @Test("own failures count within the window, however long each try lived, and only they reach the limit")
    func window() {
        var settings = settings
        settings.giveUpAfter = 5
        for (pace, isOwn, count) in [(10_500 as Int64, true, 5), (100_000, true, 3), (10_500, false, 1)] {
            var history = RestartHistory()
            for turn in Int64(1)...5 {
                _ = history.failed(at: at(turn * pace), isOwn: isOwn, settings)
                history.began(at: at(turn * pace))
            }
            #expect(history.failures == count && history.hasGivenUp == (count == 5))
        }
    }

    @Test("time spent waiting or in a failed initializer does not count as running time")
    func neverRan() {
        var history = RestartHistory()
        for turn in 0..<10 { _ = history.failed(at: at(Int64(turn) * 60_000), settings) }
        #expect(history.failures == 10)
    }
}

@Suite("ExitVerdict")
struct ExitVerdictTests {
    @Test(
        "the restart policy decides what follows an exit",
        arguments: [
            (RestartPolicy.permanent, ExitReason.normal, ExitVerdict.stopDesiring),
            (.permanent, .failed("x"), .restart), (.transient, .normal, .stopDesiring),
            (.transient, .failed("x"), .restart),
            (.temporary, .normal, .stopDesiring), (.temporary, .failed("x"), .stopDesiring),
        ])
    func verdicts(policy: RestartPolicy, reason: ExitReason, verdict: ExitVerdict) {
        #expect(ExitVerdict(policy, after: reason) == verdict)
    }
}
