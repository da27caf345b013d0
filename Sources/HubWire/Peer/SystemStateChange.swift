// SPDX-License-Identifier: Apache-2.0

package import HubCore

// The wire and store format of ``SystemStateChange``. A saved state is a list of these changes. Each is one step in a
// process's own state or in its *system state*, which the library saves with it: timers, events, idempotency keys with
// their answers, and an outbox. A call in that outbox is a *send*, and is retried until its receiver has committed it.
//
// Every release must read what an earlier one wrote. So new fields go at the end of a change, and are left out if they
// have their default values. An optional field must still be written if a later one is.

/// The first byte of a `SystemStateChange`. Stores have these numbers, so they never change.
private enum Tag: UInt8 {
    case state = 0
    case change = 1
    case timer = 2
    case timerRemoved = 3
    case key = 4
    /// Also stands for `digests`.
    case keysForgotten = 5
    case send = 6
    case sendFailed = 7
    case sendRemoved = 8
    case sendEnded = 9
    case receiverForgot = 10
    case received = 11
    case senderForgotten = 12
    case eventsBegin = 13
    case event = 14
    case eventsDropped = 15
    /// Also stands for `sendsLeft`.
    case stopAsked = 16
    case difference = 17
}

/// The first byte of a `Once`, the mark on a call that the library must examine before the method runs, mostly to run
/// it only once. The numbers never change.
private enum OnceTag: UInt8 {
    case key = 0
    case send = 1
    case forget = 2
    /// Also stands for `activity`, if a byte with the value 1 follows.
    case cursor = 3
}

extension ByteWriter {
    mutating func time(_ time: WallTime) { varint(UInt64(max(0, time))) }

    mutating func position(_ position: JournalPosition) {
        varint(UInt64(position.count))
        u64(position.hash)
    }

    mutating func cursor(_ cursor: EventCursor) {
        varint(cursor.history)
        varint(cursor.number)
    }

    mutating func once(_ once: Once) {
        switch once {
        case .key(let key, let fingerprint, let terms):
            u8(OnceTag.key.rawValue)
            text(key)
            u64(fingerprint)
            if terms != KeyTerms() { self.terms(terms) }
            if terms.repeatsAfterError || terms.request != 0 { u8(terms.repeatsAfterError ? 1 : 0) }
            if terms.request != 0 { u64(terms.request) }
        case .send(let id, let wantsAnswer, let firstID, let previous):
            sendID(id, tag: .send)
            let flags: UInt8 = (wantsAnswer ? 1 : 0) | (firstID == nil ? 0 : 2) | (previous == nil ? 0 : 4)
            if flags != 0 { u8(flags) }
            if let firstID { sendID(firstID) }
            if let previous { varint(previous) }
        case .forget(let id): sendID(id, tag: .forget)
        case .cursor(let namesPublisher):
            u8(OnceTag.cursor.rawValue)
            if namesPublisher { u8(2) }
        // A release without activities reads this as `cursor`, and then refuses the call for its unknown method.
        case .activity: raw([OnceTag.cursor.rawValue, 1] as [UInt8])
        }
    }

    /// Writes the owner of an idempotency key, and when the key was created.
    private mutating func terms(_ terms: KeyTerms) {
        varint(terms.owner)
        time(terms.born)
    }

    private mutating func sendID(_ id: SendID, tag: OnceTag? = nil) {
        if let tag { u8(tag.rawValue) }
        stamp(id.producer)
        varint(id.number)
    }

    private mutating func receiver(_ receiver: Receiver) throws(WireFault) {
        try name(receiver.child)
        try name(receiver.hub)
        try name(receiver.kind)
    }

    private mutating func call(_ call: SavedCall) throws(WireFault) {
        try name(call.method)
        prefixed(call.arguments)
    }

    /// Writes the retry state of a timer or send. The last byte is 0, or the outcome plus one if the send was given up.
    private mutating func failures(_ failures: Failures, abandoned: Outcome? = nil) {
        varint(UInt64(failures.count))
        text(failures.last)
        time(failures.retryAt)
        u8(abandoned.map { $0.rawValue + 1 } ?? 0)
    }

    /// Writes a change as a tag, a length and its fields. The length lets a later release add fields at the end.
    package mutating func change(_ change: SystemStateChange) throws(WireFault) {
        u8(change.tag.rawValue)
        try lengthPrefixed { writer throws(WireFault) in try writer.content(of: change) }
    }

    private mutating func content(of change: SystemStateChange) throws(WireFault) {
        switch change {
        case .state(let version, let bytes), .change(let version, let bytes):
            varint(version)
            raw(bytes)
        case .difference(let hash, let bytes):
            u64(hash)
            raw(bytes)
        case .timer(let timer): try keptTimer(timer)
        case .timerRemoved(let name): text(name)
        case .key(let key, let answer):
            text(key)
            keptReply(answer.reply)
            u64(answer.fingerprint)
            time(answer.expires)
            if answer.terms != KeyTerms() || answer.request != 0 { terms(answer.terms) }
            if answer.request != 0 { u64(answer.request) }
        case .digests(let added, let dropped, let horizon):
            // The leading 0 makes a release without digests read this as `keysForgotten(0)`, which changes nothing.
            for count in [0, dropped, added.count] { varint(UInt64(count)) }
            time(horizon)
            for digest in added {
                u64(digest.name)
                varint(UInt64(digest.fingerprint))
                time(digest.expires)
                terms(digest.terms)
            }
        case .keysForgotten(let count), .eventsDropped(let count): varint(UInt64(count))
        case .send(let send): try keptSend(send)
        case .sendFailed(let receiver, let failures, let abandoned, let count):
            try self.receiver(receiver)
            self.failures(failures, abandoned: abandoned)
            let lastFlags = failures.progressFlags | (failures.isPostponed ? 1 : 0)
            guard count != 1 || failures.flags != 0 || lastFlags != 0 else { return }
            varint(UInt64(count))
            if failures.flags != 0 || lastFlags != 0 { u8(failures.flags) }
            activityFields(of: failures)
            lastFields(of: failures, flags: lastFlags)
        case .sendRemoved(let receiver): try self.receiver(receiver)
        case .sendEnded(let ended):
            sendID(ended.id)
            try receiver(ended.receiver)
            try name(ended.method)
            time(ended.due)
            varint(UInt64(ended.attempts))
        case .receiverForgot(let key):
            try receiver(key.receiver)
            stamp(key.producer)
        case .received(let id, let time, let answer):
            sendID(id)
            self.time(time)
            if let answer { keptReply(.whole(answer)) }
        case .senderForgotten(let producer): stamp(producer)
        case .eventsBegin(let cursor): self.cursor(cursor)
        case .event(let event):
            varint(event.history)
            raw(event.bytes)
        case .stopAsked: break
        case .sendsLeft: u8(1)
        }
    }

    private mutating func keptTimer(_ timer: SavedTimer) throws(WireFault) {
        text(timer.name)
        try call(timer.call)
        for value in [timer.due, timer.period?.wholeNanoseconds, timer.deadline?.wholeNanoseconds] {
            time(value ?? 0)
        }
        failures(timer.failures)
        let values = timer.call.storedValues
        let hasMore = !timer.calendar.isEmpty || !values.isEmpty
        if timer.setter != .unknown || hasMore { u8(timer.setter.rawValue) }
        if hasMore { prefixed(timer.calendar) }
        if !values.isEmpty { prefixed(values) }
    }

    /// Writes a send. Its optional fields follow a byte of flags, whose lower five bits are `parts` in order.
    private mutating func keptSend(_ send: SavedSend) throws(WireFault) {
        sendID(send.id)
        try receiver(send.receiver)
        try call(send.call)
        u8(send.start == nil ? 0 : 1)
        if let start = send.start { try specification(start) }
        failures(send.failures, abandoned: send.abandoned)
        var flags = send.failures.flags
        let parts = [send.then != nil, send.sender != nil, send.isUntried, send.deadline != nil, send.firstID != nil]
        for (bit, isSet) in parts.enumerated() where isSet { flags |= 1 << bit }
        let values = send.call.storedValues
        let lastFlags: UInt8 =
            (send.isUrgent ? 1 : 0) | (send.failures.isPostponed ? 2 : 0) | send.failures.progressFlags
        let hasTail = !values.isEmpty || lastFlags != 0
        guard flags != 0 || hasTail else { return }
        u8(flags)
        if let then = send.then {
            try call(then.call)
            varint(UInt64(then.offset))
        }
        if let sender = send.sender { try name(sender) }
        if let deadline = send.deadline { time(deadline.wholeNanoseconds) }
        if let firstID = send.firstID { sendID(firstID) }
        activityFields(of: send.failures)
        if hasTail { prefixed(values) }
        lastFields(of: send.failures, flags: lastFlags)
    }

    private mutating func lastFields(of failures: Failures, flags: UInt8) {
        if flags != 0 { u8(flags) }
        if failures.beforeProgress > 0 { varint(UInt64(failures.beforeProgress)) }
    }

    private mutating func activityFields(of failures: Failures) {
        if let attempt = failures.attempt { stamp(attempt) }
        if failures.excused > 0 { varint(UInt64(failures.excused)) }
    }
}

extension Failures {
    /// The upper three bits of a flags byte: an activity has an attempt in flight, is cancelled, or had excused ones.
    fileprivate var flags: UInt8 { (attempt == nil ? 0 : 32) | (isCancelled ? 64 : 0) | (excused > 0 ? 128 : 0) }
    /// Two bits of the last byte of flags.
    fileprivate var progressFlags: UInt8 { (hasProgressed ? 4 : 0) | (beforeProgress > 0 ? 8 : 0) }
}

extension SystemStateChange {
    fileprivate var tag: Tag {
        switch self {
        case .state: .state
        case .change: .change
        case .difference: .difference
        case .timer: .timer
        case .timerRemoved: .timerRemoved
        case .key: .key
        case .keysForgotten, .digests: .keysForgotten
        case .send: .send
        case .sendFailed: .sendFailed
        case .sendRemoved: .sendRemoved
        case .sendEnded: .sendEnded
        case .receiverForgot: .receiverForgot
        case .received: .received
        case .senderForgotten: .senderForgotten
        case .eventsBegin: .eventsBegin
        case .event: .event
        case .eventsDropped: .eventsDropped
        case .stopAsked, .sendsLeft: .stopAsked
        }
    }
}

extension ByteReader {
    mutating func time() throws(WireFault) -> WallTime { Int64(clamping: try varint()) }

    /// Reads a count. It is capped at 32 bits, so that arithmetic on it cannot overflow.
    mutating func number() throws(WireFault) -> Int { Int(Int32(clamping: try varint())) }

    mutating func position() throws(WireFault) -> JournalPosition {
        JournalPosition(count: try number(), hash: try u64())
    }

    mutating func cursor() throws(WireFault) -> EventCursor { EventCursor(history: try varint(), number: try varint()) }

    mutating func once() throws(WireFault) -> Once {
        switch OnceTag(rawValue: try u8()) {
        case .key:
            let (key, fingerprint) = (try text(limit: Limits.nameBytes), try u64())
            var terms = try terms()
            terms.repeatsAfterError = try lastByte() == 1
            if !isAtEnd { terms.request = try u64() }
            return .key(key, fingerprint: fingerprint, terms)
        case .send:
            let id = try sendID()
            let flags = try lastByte()
            let firstID = flags & 2 == 0 ? nil : try sendID()
            let previous = flags & 4 == 0 ? nil : try varint()
            return .send(id, wantsAnswer: flags & 1 != 0, firstID: firstID, previous: previous)
        case .forget: return .forget(try sendID())
        case .cursor:
            let flag = try lastByte()
            return flag == 1 ? .activity : .cursor(namesPublisher: flag == 2)
        case nil: throw fault(.laterVersion)
        }
    }

    /// Reads an optional trailing byte; 0 if it was not written.
    private mutating func lastByte() throws(WireFault) -> UInt8 { isAtEnd ? 0 : try u8() }

    private mutating func terms() throws(WireFault) -> KeyTerms {
        isAtEnd ? KeyTerms() : KeyTerms(owner: try varint(), born: try time())
    }

    /// Reads `keysForgotten`, or `digests`, which shares its tag and begins with a count of 0. A digest is what remains
    /// of an idempotency key after its answer is dropped.
    private mutating func forgottenKeys() throws(WireFault) -> SystemStateChange {
        let keys = try number()
        guard keys == 0, !isAtEnd else { return .keysForgotten(keys) }
        let dropped = try number()
        let count = try number()
        let horizon = try time()
        var added: [KeyDigest] = []
        for _ in 0..<count {
            let name = try u64()
            let fingerprint = UInt32(truncatingIfNeeded: try varint())
            added.append(KeyDigest(name: name, fingerprint: fingerprint, expires: try time(), try terms()))
        }
        return .digests(added, dropped: dropped, horizon: horizon)
    }

    private mutating func sendID() throws(WireFault) -> SendID { SendID(try stamp(), try varint()) }

    private mutating func receiver() throws(WireFault) -> Receiver {
        Receiver(try name(), of: try name(), kind: try name())
    }

    private mutating func call() throws(WireFault) -> SavedCall { SavedCall(try name(), Array(try prefixed())) }

    private mutating func duration() throws(WireFault) -> Duration? {
        let nanoseconds = try time()
        return nanoseconds == 0 ? nil : .nanoseconds(nanoseconds)
    }

    private mutating func failures() throws(WireFault) -> (Failures, abandoned: Outcome?) {
        var failures = Failures()
        failures.count = try number()
        failures.last = try text()
        failures.retryAt = try time()
        return (failures, Outcome(rawValue: try u8() &- 1))
    }

    /// Reads the activity fields that `flags` announces into `failures`.
    private mutating func complete(_ failures: inout Failures, by flags: UInt8) throws(WireFault) {
        if flags & 32 != 0 { failures.attempt = try stamp() }
        failures.isCancelled = flags & 64 != 0
        if flags & 128 != 0 { failures.excused = try number() }
    }

    /// Reads the last byte of flags and the fields after it into `failures`, and returns that byte.
    private mutating func lastFields(of failures: inout Failures) throws(WireFault) -> UInt8 {
        let flags = try lastByte()
        failures.hasProgressed = flags & 4 != 0
        if flags & 8 != 0 { failures.beforeProgress = try number() }
        return flags
    }

    /// Reads one change.
    ///
    /// - Throws: ``WireFault``, also for a change that only a later release knows, because skipping it would lose data.
    package mutating func change() throws(WireFault) -> SystemStateChange {
        let tag = try u8()
        var fields = try prefixedReader()
        return try fields.content(ofChange: tag)
    }

    private mutating func content(ofChange tag: UInt8) throws(WireFault) -> SystemStateChange {
        switch Tag(rawValue: tag) {
        case .state: return .state(version: try varint(), Array(rest()))
        case .change: return .change(version: try varint(), Array(rest()))
        case .difference: return .difference(hash: try u64(), Array(rest()))
        case .timer:
            var timer = SavedTimer(try text(), try call(), at: try time(), every: try duration())
            timer.deadline = try duration()
            timer.failures = try failures().0
            timer.setter = SavedTimer.Setter(rawValue: try lastByte()) ?? .unknown
            if !isAtEnd { timer.calendar = Array(try prefixed()) }
            if !isAtEnd { timer.call.read(storedValues: try prefixed()) }
            return .timer(timer)
        case .timerRemoved: return .timerRemoved(try text())
        case .key:
            let key = try text()
            var answer = SavedAnswer(try keptReply(), to: try u64(), expires: try time())
            answer.terms = try terms()
            if !isAtEnd { answer.request = try u64() }
            return .key(key, answer)
        case .keysForgotten: return try forgottenKeys()
        case .send:
            var send = SavedSend(try sendID(), to: try receiver(), try call(), start: nil)
            if try u8() != 0 { send.start = try specification() }
            (send.failures, send.abandoned) = try failures()
            let flags = try lastByte()
            send.isUntried = flags & 4 != 0
            if flags & 1 != 0 { send.then = CallBack(try call(), answerAt: try number()) }
            if flags & 2 != 0 { send.sender = try name() as ChildID }
            if flags & 8 != 0 { send.deadline = try duration() }
            if flags & 16 != 0 { send.firstID = try sendID() }
            try complete(&send.failures, by: flags)
            if !isAtEnd { send.call.read(storedValues: try prefixed()) }
            let lastFlags = try lastFields(of: &send.failures)
            send.isUrgent = lastFlags & 1 != 0
            send.failures.isPostponed = lastFlags & 2 != 0
            return .send(send)
        case .sendFailed:
            let receiver = try receiver()
            var (failures, abandoned) = try failures()
            let count = isAtEnd ? 1 : try number()
            try complete(&failures, by: try lastByte())
            let lastFlags = try lastFields(of: &failures)
            failures.isPostponed = lastFlags & 1 != 0
            return .sendFailed(receiver, failures, abandoned: abandoned, count: count)
        case .sendRemoved: return .sendRemoved(try receiver())
        case .sendEnded:
            var ended = EndedSend(try sendID(), to: try receiver(), method: try name(), due: try time())
            ended.attempts = try number()
            return .sendEnded(ended)
        case .receiverForgot: return .receiverForgot(EndedSend.Key(try receiver(), try stamp()))
        case .received:
            let id = try sendID()
            let at = try time()
            guard !isAtEnd, case .whole(let answer) = try keptReply() else { return .received(id, at: at) }
            return .received(id, at: at, answer: answer)
        case .senderForgotten: return .senderForgotten(try stamp())
        case .eventsBegin: return .eventsBegin(try cursor())
        case .event:
            let history = try varint()
            return .event(LoggedEvent(Array(rest()), history: history))
        case .eventsDropped: return .eventsDropped(try number())
        case .stopAsked: return try lastByte() & 1 == 0 ? .stopAsked : .sendsLeft
        case nil: throw fault(.laterVersion)
        }
    }
}
