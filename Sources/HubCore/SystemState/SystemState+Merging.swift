// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

// Merges the system states of two histories of one process, for example after both sides of a partition have run it.
// Work that only one history still has may have been done by the other. Such *doubtful* work becomes a dead letter, so
// that it does not run twice.
//
// A send's producer is the instance that made it. A *receipt* lets a receiver recognize a repeated send, and a
// *digest* is what stays of an idempotency key without its answer.

extension SystemState {
    /// Describes two histories of a process that may have a common past.
    package struct Fork: Sendable {
        let process: Receiver
        let wall: WallTime
        /// Sends from instances that began at this time or later belong to only one history. See
        /// ``Lineage/apart(from:)``.
        package var apartSince: Stamp?

        package init(of process: Receiver, at wall: WallTime) {
            self.process = process
            self.wall = wall
        }
    }

    /// Adds the other history's timers, watches, sends, keys and receipts. Its events are not taken: their readers
    /// learn that their history is gone.
    ///
    /// - Parameter fork: `nil` if the two have no common past.
    /// - Returns: the work that this history may have done already, for ``giveUp(doubtful:)``.
    @discardableResult
    package mutating func merge(_ other: SystemState, after fork: Fork? = nil) -> [SavedSend] {
        var doubtful: [SavedSend] = []
        for timer in other.allTimers where timers[timer.name] == nil {
            if let call = fork?.call(ifFired: timer) {
                if sends[call.receiver]?.contains(where: { $0.id == call.id }) != true { doubtful.append(call) }
            } else {
                apply(.timer(timer))
            }
        }
        // A watch that only one history has may be new there. Keeping it may repeat a report, but loses none.
        for watch in other.watches.all where watches[watch.start] == nil { apply(.timer(watch.timer)) }
        for key in other.keyOrder where keys[key] == nil { other.keys[key].map { apply(.key(key, $0)) } }
        apply(.digests(other.digests.all, dropped: 0, horizon: other.digests.horizon))
        doubtful += mergeSends(of: other, after: fork)
        for (key, ended) in other.endedSends where endedSends[key].map({ $0.id < ended.id }) ?? true {
            apply(.sendEnded(ended))
        }
        for (producer, receipt) in other.received where received[producer]?.number ?? 0 < receipt.number {
            apply(.received(SendID(producer, receipt.number), at: receipt.at, answer: receipt.answer))
        }
        return doubtful
    }

    /// Adds the other history's sends that this one cannot have made, and returns the doubtful ones.
    private mutating func mergeSends(of other: SystemState, after fork: Fork?) -> [SavedSend] {
        // The last send that this history knows, for each producer and receiver. Such sends finish in order, so this
        // history cannot have delivered a later one.
        var lastKnown = endedSends.mapValues(\.id)
        let known = Set(allSends.map(\.id))
        for send in allSends where send.abandoned == nil {
            lastKnown[EndedSend.Key(send.receiver, send.id.producer)] = send.id
        }
        var doubtful: [SavedSend] = []
        for send in other.allSends where !known.contains(send.id) {
            if let last = lastKnown[EndedSend.Key(send.receiver, send.id.producer)] {
                if last < send.id { apply(.send(send)) }
            } else if let fork, fork.apartSince.map({ send.id.producer < $0 }) ?? true {
                doubtful.append(send)
            } else {
                apply(.send(send))
            }
        }
        return doubtful
    }

    /// Queues a doubtful send as given up, so that it becomes a dead letter. Its answer method is dropped, because the
    /// other history may have called it.
    package mutating func giveUp(doubtful: SavedSend) {
        var send = doubtful
        if send.failures.isCancelled { return }
        send.abandoned = .unknown
        send.then = nil
        send.failures.attempt = nil
        send.failures.last = "two states were merged, and the other one may have done this"
        apply(.send(send))
    }
}

extension SystemState.Fork {
    /// The timer as a send of the process to itself; `nil` unless it may have fired and ended in the other history.
    /// The library's own timers check whether they are still needed.
    fileprivate func call(ifFired timer: SavedTimer) -> SavedSend? {
        guard timer.period == nil, timer.due <= wall, !process.kind.isSystem,
            timer.name != SavedTimer.expiryName
        else { return nil }
        let name = XXHash64.hash("\(process.child) \(timer.name) \(timer.due)")
        let id = SendID(Stamp(time: 1, incarnation: Incarnation(rawValue: name)), 1)
        var send = SavedSend(id, to: process, timer.call, start: nil)
        send.deadline = timer.deadline
        return send
    }
}
