// SPDX-License-Identifier: Apache-2.0

import Dispatch
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

@Suite("Cancellations", .live)
struct CancellationsTests {
    @Test("blocked handlers take no more threads than the limit, and the others run once one is free")
    func bound() async throws {
        let cancellations = Cancellations(threads: 2)
        let release = DispatchSemaphore(value: 0)
        let begun = Atomic(0)
        defer { for _ in 0..<5 { release.signal() } }
        for _ in 0..<5 {
            cancellations.add {
                begun.add(1, ordering: .relaxed)
                release.wait()
            }
        }
        for expected in 2...5 {
            try await eventually { begun.load(ordering: .relaxed) >= expected }
            try await Task.sleep(for: .milliseconds(120))
            let count = begun.load(ordering: .relaxed)
            #expect(count == expected)
            release.signal()
        }
    }
}
