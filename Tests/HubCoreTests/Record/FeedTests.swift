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

    @Test("after a broken link, a shared store is read again", arguments: [true, false])
    func relinked(isStoreShared: Bool) {
        var feed = Feed(id: 1, .store, isStoreShared: isStoreShared)
        feed.linked("b", at: .zero)
        #expect(feed.takeActions().actions == (isStoreShared ? [.lookUp(request: 1)] : []))
    }

    @Test("the store is read once more, for a wake and a sleep between a new link and the meeting of its nodes")
    func reread() {
        var feed = Feed(id: 1, .store, isStoreShared: true)
        feed.linked("b", at: .zero)
        var reads: [Instant] = []
        var now: Instant? = .zero
        while let time = now, reads.count < 5 {
            feed.timePassed(at: time)
            for case .lookUp(let request) in feed.takeActions().actions {
                reads.append(time)
                feed.found(EventLog(), for: request, at: time)
            }
            now = feed.wake
        }
        #expect(reads == [.zero, Instant.zero.advanced(by: Limits.followRetry.upperBound)])
    }

    @Test("each sleep costs one read of the store, also if its wake was not seen")
    func slept() {
        var feed = Feed(id: 1, .noHost)
        for request: UInt64 in 1...2 {
            feed.slept(at: .zero)
            feed.moved(to: .store, at: .zero)
            #expect(feed.takeActions().actions == [.lookUp(request: request)])
        }
    }

    @Test("a suspended instance, whose log may be an old one, keeps its answers until it has resumed")
    func suspendedHost() {
        var publisher = Publisher(after: .start)
        func ask(_ request: UInt64, isSuspended: Bool) -> [UInt64?] {
            let follow = Follow(feed: 1, request: request, after: nil, resets: true)
            publisher.follow(follow, from: "b", EventLog(), visible: 0, isSuspended: isSuspended)
            return publisher.next(EventLog(), visible: 0, EventRetention(count: 1)).map(\.slice.answer?.request)
        }
        #expect(ask(1, isSuspended: true) == [])
        #expect(ask(2, isSuspended: false) == [1, 2])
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
