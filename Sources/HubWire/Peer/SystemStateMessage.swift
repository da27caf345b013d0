// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// The wire format of ``SystemStateMessage``, by which a member asks the node that hosts a process about what is saved
// with it: its events, its journal of changes, its timers, and its sends. It also wraps the messages of signals and
// live queries.
//
// Every message begins with a tag and one number. That is a request id, the tag of an inner message, or the id of a
// node's subscription to a process's events.

/// The first byte of a `SystemStateMessage`. The numbers never change.
private enum Tag: UInt8 {
    case follow = 0
    case unfollow = 1
    case events = 2
    case journalAsked = 3
    case noJournal = 4
    case journal = 5
    case pendingAsked = 6
    case noPending = 7
    case pending = 8
    // 9 to 13 are retired. Earlier releases have used them, so no new message may.
    case giveUp = 14
    case owing = 15
    case stuckAsked = 16
    case stuck = 17
    // 18 is retired too.
    case signals = 19
    case cancelAttempt = 20
    case lists = 21
    case reauthorize = 22
    case reauthorized = 23
    case reporting = 24
}

extension SystemStateMessage {
    func encode(into writer: inout ByteWriter) throws(WireFault) {
        try writer.fields { writer throws(WireFault) in
            switch self {
            case .follow(let child, let follow):
                try writer.head(.follow, follow.subscription, child)
                writer.varint(follow.request)
                writer.u8((follow.resets ? 1 : 0) | (follow.isForStopped ? 2 : 0) | (follow.after == nil ? 0 : 4))
                if let after = follow.after { writer.cursor(after) }
            case .unfollow(let child, let subscription): try writer.head(.unfollow, subscription, child)
            case .events(let child, let slice):
                try writer.head(.events, slice.subscription, child)
                try writer.slice(slice)
            case .signals(let child, let message):
                try writer.head(.signals, message.tag, child)
                message.encode(into: &writer)
            case .journalAsked(let child, let request, let position):
                try writer.head(.journalAsked, request, child)
                writer.position(position)
            case .journal(let request, let state):
                try writer.head(state == nil ? .noJournal : .journal, request)
                try state?.encode(into: &writer)
            case .pendingAsked(let child, let request): try writer.head(.pendingAsked, request, child)
            case .pending(let request, let work):
                try writer.head(work == nil ? .noPending : .pending, request)
                guard let work else { return }
                for count in [work.timers, work.sends, work.keys, work.receipts] { writer.varint(UInt64(count)) }
                try writer.rowCount(work.changes.count)
                for change in work.changes { try writer.change(change) }
                if work.activities > 0 { try writer.extensionField(1) { $0.varint(UInt64(work.activities)) } }
                if work.watches > 0 { try writer.extensionField(2) { $0.varint(UInt64(work.watches)) } }
            case .cancelAttempt(let stamp):
                try writer.head(.cancelAttempt, 0)
                writer.stamp(stamp)
            case .lists(let message):
                try writer.head(.lists, message.tag)
                try message.encode(into: &writer)
            case .reauthorize(let user, let request):
                try writer.head(.reauthorize, request)
                writer.text(user)
            case .reauthorized(let request): try writer.head(.reauthorized, request)
            case .reporting(let send, let isDone):
                try writer.head(.reporting, isDone ? 1 : 0)
                writer.text(send)
            case .giveUp(let child, let send, let request):
                try writer.head(.giveUp, request, child)
                writer.text(send)
            // The answer to `giveUp`: the processes that still have the send, and those that do not run on the sender.
            case .owing(let request, let children, let absent):
                try writer.head(.owing, request)
                try writer.list(children)
                try writer.list(absent)
            case .stuckAsked(let request, let time):
                try writer.head(.stuckAsked, request)
                writer.time(time.wholeNanoseconds)
            case .stuck(let request, let sends, let times):
                try writer.head(.stuck, request)
                try writer.rowCount(min(sends.count, times.count))
                for (send, time) in zip(sends, times) {
                    try writer.change(.send(send))
                    writer.time(time.wholeNanoseconds)
                }
            }
        }
    }

    /// `nil` for a message that only a newer version knows.
    init?(from reader: inout ByteReader) throws(WireFault) {
        var fields = try reader.fields()
        guard let tag = Tag(rawValue: try fields.u8()) else { return nil }
        let number = try fields.varint()
        switch tag {
        case .follow:
            let (child, request, flags): (ChildID, UInt64, UInt8) = (
                try fields.name(), try fields.varint(), try fields.u8()
            )
            var follow = Follow(subscription: number, request: request, after: nil, resets: flags & 1 != 0)
            follow.isForStopped = flags & 2 != 0
            if flags & 4 != 0 { follow.after = try fields.cursor() }
            self = .follow(child, follow)
        case .unfollow: self = .unfollow(try fields.name(), subscription: number)
        case .events: self = .events(try fields.name(), try fields.slice(of: number))
        case .journalAsked: self = .journalAsked(try fields.name(), request: number, try fields.position())
        case .noJournal: self = .journal(request: number, nil)
        case .journal: self = .journal(request: number, try HandedState(from: &fields))
        case .pendingAsked: self = .pendingAsked(try fields.name(), request: number)
        case .noPending: self = .pending(request: number, nil)
        case .giveUp: self = .giveUp(try fields.name(), send: try fields.text(), request: number)
        case .owing: self = .owing(request: number, try fields.list(), absent: try fields.list())
        case .stuckAsked: self = .stuckAsked(request: number, .nanoseconds(try fields.time()))
        case .stuck:
            var sends = [SavedSend]()
            var times = [Duration]()
            for _ in 0..<(try fields.rowCount()) {
                guard case .send(let send) = try fields.change() else { throw fields.fault(.invalidField) }
                sends.append(send)
                times.append(.nanoseconds(try fields.time()))
            }
            self = .stuck(request: number, sends, times: times)
        case .cancelAttempt: self = .cancelAttempt(try fields.stamp())
        case .lists:
            guard let message = try ListMessage(tag: number, from: &fields) else { return nil }
            self = .lists(message)
        case .reauthorize: self = .reauthorize(user: try fields.text(), request: number)
        case .reauthorized: self = .reauthorized(request: number)
        case .reporting: self = .reporting(send: try fields.text(), isDone: number != 0)
        case .signals:
            let child: ChildID = try fields.name()
            guard let message = try SignalMessage(tag: number, from: &fields) else { return nil }
            self = .signals(child, message)
        case .pending:
            var work = PendingWork()
            work.timers = try fields.number()
            work.sends = try fields.number()
            work.keys = try fields.number()
            work.receipts = try fields.number()
            for _ in 0..<(try fields.rowCount()) { work.changes.append(try fields.change()) }
            if var field = try fields.extensionField(1) { work.activities = try field.number() }
            if var field = try fields.extensionField(2) { work.watches = try field.number() }
            self = .pending(request: number, work)
        }
        try fields.skipExtensionFields()
    }
}

extension ByteWriter {
    fileprivate mutating func list(_ children: [ChildID]) throws(WireFault) {
        try rowCount(children.count)
        try names(children)
    }

    /// Writes the start of a message: its tag, its number, and the process that it is about, if any.
    fileprivate mutating func head(_ tag: Tag, _ number: UInt64, _ child: ChildID? = nil) throws(WireFault) {
        u8(tag.rawValue)
        varint(number)
        if let child { try name(child) }
    }

    /// Writes a run of consecutive events for a subscription.
    fileprivate mutating func slice(_ slice: EventSlice) throws(WireFault) {
        let flags: UInt8 = (slice.isFirst ? 1 : 0) | (slice.isLast ? 2 : 0) | (slice.answer == nil ? 0 : 4)
        u8(flags | (slice.dropsEarlier ? 8 : 0))
        varint(UInt64(slice.retention.count))
        varint(UInt64(slice.retention.bytes))
        cursor(slice.log.start)
        try rowCount(slice.log.count)
        for index in 0..<slice.log.count {
            let event = slice.log[index]
            varint(event.history)
            prefixed(event.bytes)
        }
        guard let answer = slice.answer else { return }
        varint(answer.request)
        cursor(answer.now)
        cursor(answer.began)
    }
}

extension ByteReader {
    fileprivate mutating func list() throws(WireFault) -> [ChildID] { try names(try rowCount()) }

    fileprivate mutating func slice(of subscription: UInt64) throws(WireFault) -> EventSlice {
        let flags = try u8()
        let retention = EventRetention(
            count: min(try number(), Limits.retainedEvents), bytes: min(try number(), Limits.retainedEventBytes))
        var slice = EventSlice(subscription: subscription, EventLog(after: try cursor()), retention)
        for _ in 0..<(try rowCount()) {
            let history = try varint()
            slice.log.append(LoggedEvent(Array(try prefixed()), history: history))
        }
        slice.isFirst = flags & 1 != 0
        slice.isLast = flags & 2 != 0
        slice.dropsEarlier = flags & 8 != 0
        if flags & 4 != 0 { slice.answer = EventSlice.Answer(to: try varint(), now: try cursor(), began: try cursor()) }
        return slice
    }
}
