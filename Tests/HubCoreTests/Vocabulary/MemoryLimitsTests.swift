// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import HubCore

@Suite struct MemoryLimitsTests {
    @Test(
        "a node's limits scale with available memory, up to a cap",
        arguments: [
            (nil, 64, 256), (64 << 30, 64, 256), (2 << 30, 64, 256), (512 << 20, 16, 64), (64 << 20, 4, 8), (0, 4, 4),
            (UInt64.max, 64, 256),
        ] as [(UInt64?, Int, Int)])
    func follows(available: UInt64?, waiting: Int, replies: Int) {
        let limits = MemoryLimits(available: available)
        #expect(limits.waitingBytes == waiting << 20 && limits.replyBytes == replies << 20)
    }
}
