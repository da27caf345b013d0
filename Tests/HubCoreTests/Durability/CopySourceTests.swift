// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

@Suite("CopySource")
struct CopySourceTests {
    private var now = Instant.zero

    @Test("a reply is released once every replica has the state")
    func hasAcknowledged() {
        var source = CopySource(every: .zero, version: 0)
        source.choose(["b", "c"], present: ["b", "c"])
        #expect(source.next(at: now).takes)
        source.turnEnded(1)
        #expect(!source.next(at: now).takes, "one at a time")
        #expect(source.took(0, at: now) == 1)
        let step = source.next(at: now)
        #expect(step.takes && step.receivers == ["b", "c"])
        source.acknowledged(1, by: "b")
        source.acknowledged(1, by: "c")
        #expect(source.isCopied(0) && !source.isCopied(1))
        #expect(source.took(1, at: now) == 2)
        #expect(source.next(at: now).receivers == ["b", "c"])
        source.acknowledged(2, by: "c")
        #expect(!source.isCopied(1))
        source.acknowledged(1, by: "b")
        #expect(!source.isCopied(1), "a late word of an earlier state")
        source.acknowledged(2, by: "b")
        #expect(source.isCopied(1))
    }

    @Test("replies wait for an awaited silent replica, and their state counts as unconfirmed")
    func silentReplica() {
        var source = CopySource(every: .zero, version: 4)
        source.choose(["b"], present: ["b", "c"])
        source.turnEnded(5)
        source.choose(["c"], present: ["c"], awaited: ["b"])
        let number = source.took(5, at: now)
        _ = source.next(at: now)
        source.acknowledged(number, by: "c")
        _ = source.next(at: now)
        #expect(!source.isCopied(5) && source.confirmed == 4)
        source.choose(["c"], present: ["c"])
        _ = source.next(at: now)
        #expect(source.isCopied(5) && source.confirmed == 5)
    }

    @Test("a previous host's replica gets no updates and is dismissed once the new one has the state")
    func inherited() {
        var source = CopySource(every: .zero, version: 0)
        source.choose(["b"], present: ["b", "c"])
        source.inherit("c")
        let number = source.took(0, at: now)
        let step = source.next(at: now)
        #expect(step.receivers == ["b"] && step.dismissed == [])
        source.acknowledged(number, by: "b")
        #expect(source.next(at: now).dismissed == ["c"])
    }

    @Test("a slow replica gets the newest state and skips those in between")
    func newest() {
        var source = CopySource(every: .zero, version: 0)
        source.choose(["b"], present: ["b"])
        for version in 0..<5 as Range<UInt64> {
            source.turnEnded(version)
            _ = source.next(at: now)
            _ = source.took(version, at: now)
            #expect(source.next(at: now).receivers == (version == 0 ? ["b"] : []))
        }
        source.acknowledged(1, by: "b")
        #expect(source.next(at: now).receivers == ["b"])
        source.acknowledged(5, by: "b")
        #expect(source.isCopied(4))
    }

    @Test("a snapshot is taken at most once per interval, and only if the state changed")
    func pace() {
        var source = CopySource(every: .milliseconds(100), version: 0)
        source.choose(["b"], present: ["b"])
        #expect(source.next(at: now).takes)
        _ = source.took(0, at: now)
        source.turnEnded(1)
        let later = now.advanced(by: .milliseconds(100))
        #expect(!source.next(at: now).takes && source.next(at: now).wake == later)
        #expect(source.next(at: later).takes)
        _ = source.took(1, at: later)
        source.acknowledged(1, by: "b")
        #expect(!source.next(at: later.advanced(by: .seconds(1))).takes)
        #expect(source.next(changesWithoutCalls: true, at: later.advanced(by: .seconds(1))).takes)
    }

    @Test("a copy is dropped only once its replacement exists, and a lost node is not awaited")
    func changes() {
        var source = CopySource(every: .zero, version: 3)
        source.choose(["b"], present: ["b", "c"])
        _ = source.next(at: now)
        _ = source.took(3, at: now)
        _ = source.next(at: now)
        source.acknowledged(1, by: "b")
        source.choose(["c"], present: ["b", "c"])
        let step = source.next(at: now)
        #expect(step.receivers == ["c"] && step.dismissed.isEmpty && !source.isCopied(3))
        source.acknowledged(1, by: "c")
        #expect(source.next(at: now).dismissed == ["b"] && source.isCopied(3) && source.nodes == ["c"])
        source.choose([], present: [])
        #expect(source.isCopied(9) && source.next(at: now) == CopySource.Step())
    }
}
