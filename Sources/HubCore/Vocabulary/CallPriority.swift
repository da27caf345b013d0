// SPDX-License-Identifier: Apache-2.0

/// The class of a call for load shedding: whether an overloaded node queues it, refuses it or lets it pass.
package enum Urgency: UInt8, Comparable, Sendable {
    /// A call from outside the hub. It is refused if it would wait too long.
    case new = 0
    /// Like `new`, but the call has already waited, as in a burst or for a move. So it is no sign of sustained
    /// overload.
    case delayed = 1
    /// An app's request, which its client repeats after a refusal. Queues give it no more than the default deadline.
    case request = 2
    /// A send or a timer. It waits, and is not refused.
    case background = 3
    /// Part of work that has begun, or an operator's call. It neither waits nor is refused.
    case begun = 4

    package var isRefusable: Bool { self <= .request }

    /// A retry after an unknown outcome counts as begun, because refusing it would leave its caller in doubt.
    package func ofAttempt(_ mode: CallMode) -> Urgency { if case .again = mode { .begun } else { self } }

    package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
}

/// How urgent some work is, and how long its caller waits for it.
package struct CallPriority: Hashable, Sendable {
    /// The urgency when the call began, at `since`.
    private var firstUrgency: Urgency
    private var since: Instant
    package var deadline: Instant
    package let place: Place

    package enum Place: Sendable {
        case last
        /// The call was sent before, perhaps to the queue of an instance that has moved. So it goes before the calls
        /// with later deadlines.
        case byDeadline
        /// A cast goes last and is never overtaken, because its task may make the next call.
        case ofCast
    }

    package init(_ urgency: Urgency, since: Instant, until deadline: Instant, place: Place = .last) {
        self.place = place
        firstUrgency = urgency
        self.since = since
        self.deadline = deadline
    }

    package var isRefusable: Bool { firstUrgency.isRefusable }
    package var isRequest: Bool { firstUrgency == .request }
    /// The total time that queues allow the call.
    package var time: Duration {
        isRequest ? min(since.duration(to: deadline), Limits.callDeadline) : since.duration(to: deadline)
    }

    package func timeLeft(at now: Instant) -> Duration { time - since.duration(to: now) }

    package func urgency(at now: Instant) -> Urgency {
        firstUrgency == .new && since.duration(to: now) > Limits.delayedCall ? .delayed : firstUrgency
    }

    /// Returns whether a node that refuses this priority would refuse the other too.
    package func covers(_ other: CallPriority) -> Bool {
        other.deadline <= deadline && (other.isRefusable || !isRefusable)
    }

    /// Returns the priority of shared work that two callers wait for, such as a wake. `nil` stands for work that is
    /// wanted in any case.
    ///
    /// The work may be refused only if both callers would be. So it gets the higher urgency, and the time from the
    /// earlier start to the later deadline. `request` is the exception, although it ranks above `new` and `delayed`:
    /// queues give it less time, which must not cut the other caller short.
    package static func joined(_ first: CallPriority?, _ second: CallPriority?) -> CallPriority? {
        guard let first, let second else { return nil }
        let higher = max(first.firstUrgency, second.firstUrgency)
        return CallPriority(
            higher == .request ? min(first.firstUrgency, second.firstUrgency) : higher,
            since: min(first.since, second.since),
            until: max(first.deadline, second.deadline))
    }
}

/// What a node has too little of.
package enum Bottleneck: UInt8, CaseIterable, Sendable {
    case processor = 0
    case store = 1
    /// Permits for the processes that start. Each is held while the store is read and the initializer runs.
    case wakes = 2

    /// Peers recognize a refused wake by this text, so it must not change.
    package var reason: String {
        switch self {
        case .processor: "too many calls wait for the node's processor"
        case .store: "too many saves wait for the node's store"
        case .wakes: "too many processes wait to wake on the node"
        }
    }
}
