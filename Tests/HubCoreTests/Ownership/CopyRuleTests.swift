// SPDX-License-Identifier: Apache-2.0

@testable import HubCore
import Testing

@Suite("CopyRule")
struct CopyRuleTests {
    func epoch(_ time: UInt64) -> Epoch { Epoch(Stamp(time: time, incarnation: Incarnation(rawValue: 1))) }
    func copy(_ node: NodeName, _ time: UInt64, _ version: UInt64) -> RankedCopy {
        RankedCopy(node: node, epoch: epoch(time), version: version)
    }

    @Test("of two instances the one with updated state survives, and both sides agree")
    func survivor() {
        let lived = copy("a", 1, 40)
        let fresh = copy("b", 2, 0)
        #expect(CopyRule.survivor(of: lived, fresh) == lived)
        #expect(CopyRule.survivor(of: fresh, lived) == lived)
        let other = copy("c", 3, 0)
        #expect(CopyRule.survivor(of: fresh, other) == other)
        #expect(CopyRule.survivor(of: other, fresh) == other)
    }
}
