// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

/// The host's side of event subscriptions: decides which events of one process each subscribed node is sent next.
/// ``EventSubscription`` is the subscriber's side.
///
/// It keeps a cursor for each subscription and no events of its own, so a slow reader costs it nothing.
package struct Publisher: Sendable {
    /// One subscription: the readers of this process on one node.
    private struct Follower: Sendable {
        let node: NodeName
        let subscription: UInt64
        var sent: EventCursor
        /// The subscription was told to drop the events up to this number.
        var dropped: UInt64 = 0
        /// Whether the next slice replaces what the subscription has, instead of continuing it.
        var isReset = true
        /// Whether the subscription gets nothing until it asks again, because the process was suspended when it last
        /// asked.
        var waits = false
        /// The answers to the subscription's requests, which leave with its next slices.
        var answers: [EventSlice.Answer] = []
    }

    private var followers: [Follower] = []
    /// The end of the log when this instance began.
    private let inherited: EventCursor

    package init(after inherited: EventCursor) { self.inherited = inherited }

    /// Handles a subscription's request: adds the subscription if it is new, and queues the answer.
    ///
    /// - Parameters:
    ///   - visible: see ``Scheduler/visibleEvents``.
    ///   - isSuspended: the log may have gone on elsewhere, so the answer waits until the subscription asks again.
    package mutating func follow(
        _ follow: Follow, from node: NodeName, _ log: EventLog, visible: UInt64?, isSuspended: Bool = false
    ) {
        let now = visible.map { log.cursor(after: Self.count(through: $0, in: log)) } ?? inherited
        let known = followers.firstIndex { $0.subscription == follow.subscription && $0.node == node }
        if known == nil {
            followers.append(Follower(node: node, subscription: follow.subscription, sent: follow.after ?? now))
        }
        let index = known ?? followers.count - 1
        followers[index].waits = isSuspended
        if follow.resets {
            followers[index].sent = follow.after ?? followers[index].sent
            followers[index].isReset = true
        }
        followers[index].answers.append(EventSlice.Answer(to: follow.request, now: now, began: inherited))
        if followers[index].answers.count > Limits.waitingMessages { followers[index].answers.removeFirst() }
    }

    package mutating func unfollow(_ subscription: UInt64, of node: NodeName) {
        followers.removeAll { $0.subscription == subscription && $0.node == node }
    }

    /// Forgets the subscriptions of nodes that are gone. They subscribe again if they return.
    package mutating func drop(where isGone: (NodeName) -> Bool) { followers.removeAll { isGone($0.node) } }

    /// Handles a slice that did not fit into the connection. The next slice repeats its events.
    package mutating func notSent(_ slice: EventSlice, to node: NodeName) {
        guard let index = followers.firstIndex(where: { $0.subscription == slice.subscription && $0.node == node })
        else { return }
        followers[index].sent = slice.log.start
        followers[index].isReset = true
    }

    /// Returns the slices (batches of events) to send now, up to the event numbered `visible`.
    ///
    /// - Parameter isStopped: the log is final. Its followers are dropped once they have it.
    package mutating func next(
        _ log: EventLog, visible: UInt64?, _ retention: EventRetention, isStopped: Bool = false
    ) -> [(node: NodeName, slice: EventSlice)] {
        guard let visible, !followers.isEmpty else { return [] }
        let end = Self.count(through: visible, in: log)
        var slices: [(node: NodeName, slice: EventSlice)] = []
        for index in followers.indices where isStopped || !followers[index].waits {
            var follower = followers[index]
            var next = 0
            if case .at(let count) = log.place(of: follower.sent) { next = count } else { follower.isReset = true }
            // The subscription has events that this instance has yet to commit.
            if next > end { continue }
            var answers = follower.answers[...]
            // Even an empty slice must go out to announce a reset, a stop, or that old events were dropped.
            var mustSend = follower.isReset || isStopped || (next == 0 && follower.dropped < log.start.number)
            while next < end || mustSend || !answers.isEmpty {
                var slice = EventSlice(subscription: follower.subscription, log.slice(next..<end), retention)
                slice.dropsEarlier = next == 0 && log.start != .start
                if slice.dropsEarlier { follower.dropped = log.start.number }
                next += slice.log.events.count
                if next == end { slice.answer = answers.popFirst() }
                slice.isFirst = follower.isReset
                slice.isLast = isStopped && next == end && answers.isEmpty
                follower.isReset = false
                mustSend = false
                slices.append((follower.node, slice))
            }
            follower.sent = log.cursor(after: end)
            follower.answers = []
            followers[index] = follower
        }
        if isStopped { followers = [] }
        return slices
    }

    private static func count(through number: UInt64, in log: EventLog) -> Int {
        min(Int(clamping: number - min(number, log.start.number)), log.events.count)
    }
}
