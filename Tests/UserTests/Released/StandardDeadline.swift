// SPDX-License-Identifier: Apache-2.0

import ProcessHub
import Testing

// The two forms that SE-0526 adds to the standard library. Swift 6.2 refuses their default clock.
#if compiler(>=6.3)

    private func withDeadline<Value, Time: Clock>(
        _ end: Time.Instant, tolerance: Time.Duration? = nil, clock: Time = ContinuousClock(),
        operation: () async throws -> Value
    ) async throws -> Value {
        throw CancellationError()
    }

    private func withDeadline<Value, Time: Clock>(
        in time: Time.Duration, tolerance: Time.Duration? = nil, clock: Time = ContinuousClock(),
        operation: () async throws -> Value
    ) async throws -> Value {
        throw CancellationError()
    }

    @Test("a released call of withDeadline still finds ours beside Swift's")
    @available(*, deprecated)
    func standardDeadline() async {
        #expect(await withDeadline(.seconds(1)) { 1 } == 1)
    }
#endif
