// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import HubCore

@Suite("Feed")
struct FeedTests {
    @Test("the store places the readers of a process that may be unlisted, before its host is asked")
    func awaitsStore() {
        var feed = Feed(id: 1, .store, mayBeUnlisted: true)
        let reader = feed.addReader(after: nil, at: .zero)
        feed.moved(to: .host(Route(node: "b", epoch: .none), isComing: false), at: .zero)
        #expect(feed.takeActions().actions == [.lookUp(request: 1)])
        #expect(feed.awaitsStore && feed.host == nil)
        feed.found(EventLog(), for: 1, at: .zero)
        #expect(!feed.awaitsStore && feed.host == "b" && feed.cursor(of: reader) == EventLog().end)
    }

    @Test(
        "after a broken link, the store is read again if the process may have run unlisted", arguments: [true, false])
    func relinked(mayBeUnlisted: Bool) {
        var feed = Feed(id: 1, .store, mayBeUnlisted: mayBeUnlisted)
        feed.linked("b", at: .zero)
        #expect(feed.takeActions().actions == (mayBeUnlisted ? [.lookUp(request: 1)] : []))
    }

    @Test("a reader that is ahead of its log is told of a loss only by a node that can be sure")
    func ahead() {
        let cursor = EventCursor(history: 1, number: 5)
        var (feed, now) = (Feed(id: 1, .store), Instant.zero)
        let reader = feed.addReader(after: cursor, at: now)
        func readTwice() -> [Feed.Read] {
            (0..<2).map { _ in
                now = now.advanced(by: Limits.cursorPatience)
                return feed.read(reader, at: now)
            }
        }
        feed.found(EventLog(), for: 1, at: now)
        feed.isCutOff = true
        #expect(readTwice() == [.waits, .waits])

        feed.isCutOff = false
        feed.moved(to: .noHost, at: now)
        #expect(readTwice() == [.waits, .waits])

        feed.moved(to: .store, at: now)
        feed.found(EventLog(), for: 3, at: now)
        #expect(readTwice() == [.waits, .rewound(cursor)])
    }
}
