// SPDX-License-Identifier: Apache-2.0

/// A message between a process's host and another member about the process's *system state*: the timers, outgoing
/// sends, events and journal that are saved with it. `request` matches an answer to its question.
package enum SystemStateMessage: Equatable, Sendable {
    /// Subscribes all readers on the sender's node to a process's events.
    case follow(ChildID, Follow)
    /// The sender has no readers left for this subscription.
    case unfollow(ChildID, subscription: UInt64)
    case events(ChildID, EventSlice)
    indirect case signals(ChildID, SignalMessage)
    /// Asks for the journal after this position, because the sender is about to take the process over.
    case journalAsked(ChildID, request: UInt64, JournalPosition)
    /// Answers `journalAsked` with the missing part; `nil` if the sender has no journal of the process.
    case journal(request: UInt64, HandedState?)
    /// Asks for the timers and sends of a process, for an operator. Answered by `pending`.
    case pendingAsked(ChildID, request: UInt64)
    /// The timers and sends of the process, without their arguments; `nil` if it does not run on the sender.
    case pending(request: UInt64, PendingWork?)
    /// Asks for a send to be given up. Answered by `owing`.
    case giveUp(ChildID, send: String, request: UInt64)
    /// Answers `giveUp` with the processes that still have the send, and those that do not run on the sender.
    case owing(request: UInt64, [ChildID], absent: [ChildID])
    /// Asks for the sends whose receivers have not answered for this long.
    case stuckAsked(request: UInt64, Duration)
    /// Answers `stuckAsked`. The sends name their senders, and lack their arguments.
    case stuck(request: UInt64, [SavedSend], times: [Duration])
    /// Cancels an attempt of an activity that the receiver is running.
    case cancelAttempt(Stamp)
    /// A message about live queries.
    case lists(ListMessage)
    /// Asks the receiver's gateways to end a user's streams.
    case reauthorize(user: String, request: UInt64)
    case reauthorized(request: UInt64)
    /// The sender's hook is being told of a failed send whose process is leaving it, or has been told.
    case reporting(send: String, isDone: Bool)
}

/// Asks a host for a process's events, now and from now on.
package struct Follow: Equatable, Sendable {
    /// Chosen by the asking node, and repeated in every slice.
    package var subscription: UInt64
    package var request: UInt64
    /// `nil` for the events that are yet to come.
    package var after: EventCursor?
    /// Whether to begin at `after` even if the subscription has been sent later events.
    package var resets: Bool
    /// Only an instance that was stopped is to answer.
    package var isForStopped = false

    package init(subscription: UInt64, request: UInt64, after: EventCursor?, resets: Bool) {
        self.subscription = subscription
        self.request = request
        self.after = after
        self.resets = resets
    }
}

/// Consecutive events that a host sends to one ``EventSubscription``.
package struct EventSlice: Equatable, Sendable {
    package var subscription: UInt64
    package var log: EventLog
    package var retention: EventRetention
    /// Whether this slice replaces what the subscription has from the slice's start on, instead of continuing the last
    /// slice.
    package var isFirst = false
    /// Set on the slice that ends the answer to a ``Follow``.
    package var answer: Answer?
    /// The process was stopped, and no event follows.
    package var isLast = false
    /// Whether the process has dropped all events before this slice, so that the subscription must not show them
    /// either.
    package var dropsEarlier = false

    package struct Answer: Equatable, Sendable {
        package var request: UInt64
        /// The last event when the request arrived, and when the instance began.
        package var now: EventCursor
        package var began: EventCursor

        package init(to request: UInt64, now: EventCursor, began: EventCursor) {
            self.request = request
            self.now = now
            self.began = began
        }
    }

    package init(subscription: UInt64, _ log: EventLog, _ retention: EventRetention) {
        self.subscription = subscription
        self.log = log
        self.retention = retention
    }
}

/// What operators see of a process's system state.
package struct PendingWork: Equatable, Sendable {
    /// The first timers, sends and activities, and the first watches in their stored form.
    package var changes: [SystemStateChange] = []
    package var timers = 0
    /// The number of sends. It includes the activities, because an earlier release knows them only as sends.
    package var sends = 0
    package var activities = 0
    package var watches = 0
    package var keys = 0
    /// Sends that have ended, and that their sender or receiver still remembers.
    package var receipts = 0

    package init() {}

    package init(_ state: SystemState) {
        timers = state.timers.count
        sends = state.sendCount
        keys = state.keys.count + state.digests.count
        receipts = state.endedSends.count + state.received.count
        for var timer in state.allTimers.prefix(Limits.shownWork) {
            timer.call.arguments = []
            timer.call.checkpoint = []
            changes.append(.timer(timer))
        }
        watches = state.watches.count
        for watch in state.watches.all.prefix(Limits.shownWork) {
            let bare = CallBack(SavedCall(watch.then.call.method, []), answerAt: 0)
            changes.append(.timer(SavedWatch(watch.start, then: bare).timer))
        }
        activities = state.activityCount
        let all = state.allSends
        let oldest = all.filter(\.isActivity).sorted { $0.id < $1.id }.prefix(Limits.shownWork)
        for var send in all.filter({ !$0.isActivity }).prefix(Limits.shownWork) + oldest {
            send.call.arguments = []
            send.call.checkpoint = []
            send.start = nil
            send.then = nil
            changes.append(.send(send))
        }
    }
}
