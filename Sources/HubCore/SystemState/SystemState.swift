// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

// The *system state* of a process is what the library saves together with the process's own state: its timers,
// watches, idempotency keys, outbox and recent events. This file has its parts, `SystemState` itself, and the changes that can
// be applied to it. `Scheduler` decides on those changes.

extension WallTime {
    /// Saturates instead of overflowing.
    package func later(by time: Duration) -> WallTime { Instant(nanoseconds: self).advanced(by: time).nanoseconds }
}

/// A saved call, which a timer or a send makes later.
package struct SavedCall: Hashable, Sendable {
    package var method: MethodName
    package var arguments: [UInt8]
    /// The encoded call values of a send or a timer, and a send's tracing headers.
    package var values: [UInt8]
    /// The encoded value that an activity resumes from, or that its call-back can read; empty if there is none.
    package var checkpoint: [UInt8] = []

    package init(_ method: MethodName, _ arguments: [UInt8], values: [UInt8] = []) {
        self.method = method
        self.arguments = arguments
        self.values = values
    }

    var byteCount: Int { arguments.count + values.count + checkpoint.count }
}

/// How often a kept call has failed in a row, and when it is made again.
package struct Failures: Hashable, Sendable {
    package var count = 0
    /// The text of the last error.
    package var last = ""
    package var retryAt: WallTime = 0
    /// For an activity, the attempt in flight. It is counted already, and `retryAt` is its deadline.
    package var attempt: Stamp?
    /// For an activity, whether its process has cancelled it, so that it makes no dead letter.
    package var isCancelled = false
    /// For an activity, how many counted attempts have used up no retry.
    package var excused = 0
    /// For an activity, whether the attempt in flight has changed the checkpoint. Releases up to 1.6 drop this.
    package var hasProgressed = false
    /// For an activity, the retries that were used up at its last progress. They no longer lengthen the pause. Releases
    /// up to 1.6 drop this.
    package var beforeProgress = 0
    /// For an activity, whether the last attempt has chosen the time of the next.
    package var isPostponed = false

    package init() {}

    mutating func add(_ error: String, backOff: ClosedRange<Duration>, at wall: WallTime) {
        retryAt = wall.later(by: Backoff.pause(doubled: count - excused - beforeProgress, in: backOff))
        count = count + 1
        last = error
        isPostponed = false
    }
}

/// A saved timer of a process.
package struct SavedTimer: Hashable, Sendable {
    package var name: String
    package var call: SavedCall
    /// When the timer is due.
    package var due: WallTime
    package var period: Duration?
    /// An encoded rule that gives its ticks. A release without calendars drops it, and goes on by the period.
    package var calendar: [UInt8] = []
    /// How long the method may run; `nil` for the node's call deadline.
    package var deadline: Duration?
    package var failures = Failures()
    /// Who has set the timer. A later initializer may change only a timer that an initializer has set.
    package var setter = Setter.unknown
    /// Whether the caller gave the time of the first tick. This is not saved.
    package var isAligned = false

    package enum Setter: UInt8, Sendable { case unknown, initializer, method }

    package init(_ name: String, _ call: SavedCall, at due: WallTime, every period: Duration? = nil) {
        self.name = name
        self.call = call
        self.due = due
        self.period = period
    }

    /// When the timer next fires, including its back-off after a failure.
    package var next: WallTime { max(due, failures.retryAt) }

    /// How many later ticks of a periodic timer have passed too.
    package func missedTicks(at wall: WallTime) -> Int {
        period.map { Int(max(0, wall - due) / max(1, $0.wholeNanoseconds)) } ?? 0
    }
}

/// The first answer to an idempotency key.
package struct SavedAnswer: Equatable, Sendable {
    /// A hash of the method and its arguments.
    package var fingerprint: UInt64
    package var expires: WallTime
    package var reply: CachedReply
    package var terms = KeyTerms()
    /// See ``KeyTerms/request``.
    package var request: UInt64 = 0

    package init(_ reply: CachedReply, to fingerprint: UInt64, expires: WallTime) {
        self.reply = reply
        self.fingerprint = fingerprint
        self.expires = expires
    }

    var byteCount: Int { if case .whole(let stored) = reply { stored.bytes.count } else { 0 } }
}

/// Identifies one send. The *producer* is the sending instance, which numbers its own sends, so no two histories of a
/// process use the same id.
package struct SendID: Hashable, Comparable, Sendable {
    package var producer: Stamp
    package var number: UInt64

    package init(_ producer: Stamp, _ number: UInt64) {
        self.producer = producer
        self.number = number
    }

    package static func < (left: Self, right: Self) -> Bool {
        (left.producer, left.number) < (right.producer, right.number)
    }

    /// A hash that is the same on every node.
    var stableHash: UInt64 { Mix.finish(Mix.finish(producer.time ^ producer.incarnation.rawValue) &+ number) }

    package var text: String {
        [producer.time, producer.incarnation.rawValue, number].map { String($0, radix: 36) }.joined(separator: "-")
    }
}

/// The process that a send goes to. For an activity, `child` holds the activity's key.
package struct Receiver: Hashable, Comparable, Sendable {
    package var hub: HubID
    package var child: ChildID
    package var kind: ProcessKind

    package init(_ child: ChildID, of hub: HubID, kind: ProcessKind) {
        self.hub = hub
        self.child = child
        self.kind = kind
    }

    package static func < (left: Self, right: Self) -> Bool {
        (left.hub, left.child, left.kind) < (right.hub, right.child, right.kind)
    }
}

/// The call that tells a sender how a send has ended, or a watcher how a process has. The answer is inserted into its
/// arguments once it is known.
package struct CallBack: Hashable, Sendable {
    enum Answer {
        case value([UInt8])
        case thrown([UInt8])
        case givenUp(Outcome)
        case ended(ProcessEnd.Reason)

        /// In CBOR. A send's answer is an array of the case's number and its content, and a reason is a short text.
        var bytes: [UInt8] {
            switch self {
            case .value(let bytes): [0x82, 0] + bytes
            case .thrown(let bytes): [0x82, 1] + bytes
            case .givenUp(let outcome): [0x82, 2, outcome.rawValue]
            case .ended(let reason): CallBack.encoded(reason.rawValue)
            }
        }
    }

    /// A text of less than 64 KiB in CBOR, in its shortest form.
    static func encoded(_ text: String) -> [UInt8] {
        let count = text.utf8.count
        let (high, low) = (UInt8(truncatingIfNeeded: count >> 8), UInt8(truncatingIfNeeded: count))
        let head: [UInt8] = count < 24 ? [0x60 + low] : high == 0 ? [0x78, low] : [0x79, high, low]
        return head + text.utf8
    }

    package let call: SavedCall
    /// The position in the encoded arguments at which the answer is inserted.
    package let offset: Int

    package init(_ call: SavedCall, answerAt offset: Int) {
        self.call = call
        self.offset = min(offset, call.arguments.count)
    }

    /// The name of the timer that makes the call-back. Timers with equal times fire in the order of their names, so the
    /// name begins with the send's number, at a fixed width.
    static func timer(for send: SendID) -> String { "then \(String(send.number | 1 << 60, radix: 16)) \(send.text)" }

    /// Returns whether a timer's name was made by ``timer(for:)``.
    static func isTimer(_ name: String) -> Bool {
        name.utf8.starts(with: "then 1000".utf8) && name.utf8.dropFirst(21).first == 0x20
    }

    /// The call as it is made if the send is given up.
    package var sample: SavedCall { call(with: .givenUp(.unknown)) }

    func call(with answer: Answer) -> SavedCall {
        var whole = call
        whole.arguments.insert(contentsOf: answer.bytes, at: offset)
        return whole
    }
}

/// A saved send: a call in the outbox, which is retried until its receiver has committed it.
package struct SavedSend: Hashable, Sendable {
    package var id: SendID
    package var receiver: Receiver
    package var call: SavedCall
    /// What to start if the receiver does not exist.
    package var start: Child?
    package var failures = Failures()
    /// Set once the send is given up, and says whether it may have run. The send stays until that has been reported.
    package var abandoned: Outcome?
    /// The call-back that gets the send's answer.
    package var then: CallBack?
    /// The original sender, if a system process has taken the send over.
    package var sender: ChildID?
    /// Set only in a handoff to an outbox drainer, if no delivery attempt can have run.
    package var isUntried = false
    /// How long an attempt may take; `nil` for the node's call deadline.
    package var deadline: Duration?
    /// For the retry of a dead letter, the id of the original send.
    package var firstID: SendID?
    /// Whether this is an activity that goes before the others of its type.
    package var isUrgent = false
    /// Set only in an attempt within a pipeline: the number of the send that must have run just before this one.
    package var previous: UInt64?

    package init(_ id: SendID, to receiver: Receiver, _ call: SavedCall, start: Child?) {
        self.id = id
        self.receiver = receiver
        self.call = call
        self.start = start
    }

    var byteCount: Int { call.byteCount + (start?.arguments.count ?? 0) + (then?.call.byteCount ?? 0) }

    /// Whether the last attempt failed and will be retried. An activity that a shutdown interrupted, or that has asked
    /// to wait, does not count.
    fileprivate var isFailing: Bool {
        !failures.last.isEmpty && abandoned == nil && failures.last != ActivityAttempt.shutdown
            && !failures.isPostponed && !receiver.kind.isSystem
    }

    package var once: Once { .send(id, wantsAnswer: then != nil, firstID: firstID, previous: previous) }

    /// The send in the form in which a system process gets it.
    package func passedOn(by child: ChildID) -> SavedSend {
        var send = self
        send.then = nil
        send.sender = sender ?? child
        return send
    }
}

/// The last send from one producer to one receiver that has ended. Once no duplicate can be in flight, the receiver is
/// told to forget it.
package struct EndedSend: Hashable, Sendable {
    package struct Key: Hashable, Comparable, Sendable {
        package var receiver: Receiver
        package var producer: Stamp

        package init(_ receiver: Receiver, _ producer: Stamp) {
            self.receiver = receiver
            self.producer = producer
        }

        package static func < (left: Self, right: Self) -> Bool {
            (left.receiver, left.producer) < (right.receiver, right.producer)
        }
    }

    package var id: SendID
    package var receiver: Receiver
    package var method: MethodName
    package var due: WallTime
    /// How often telling the receiver has failed.
    package var attempts = 0

    package init(_ id: SendID, to receiver: Receiver, method: MethodName, due: WallTime) {
        self.id = id
        self.receiver = receiver
        self.method = method
        self.due = due
    }

    package var key: Key { Key(receiver, id.producer) }
}

/// One change to a process's system state. Applying all changes in order rebuilds the state.
package enum SystemStateChange: Equatable, Sendable {
    /// The process's own state, which replaces the earlier one and its changes.
    case state(version: UInt64, [UInt8])
    /// A change that a journaled process applies to its own state.
    case change(version: UInt64, [UInt8])
    /// What turns the process's encoded state into the next one, which has this hash. It is new in format 8.
    case difference(hash: UInt64, [UInt8])
    /// These two also add and remove a watch, which is stored as a timer.
    case timer(SavedTimer)
    case timerRemoved(String)
    case key(String, SavedAnswer)
    /// Drops this many of the oldest keys.
    case keysForgotten(Int)
    /// Drops the oldest digests (hashes of keys without their answers), and adds new ones.
    case digests([KeyDigest], dropped: Int, horizon: WallTime)
    case send(SavedSend)
    /// `sendFailed` and `sendRemoved` apply to the oldest sends to the receiver.
    case sendFailed(Receiver, Failures, abandoned: Outcome?, count: Int = 1)
    case sendRemoved(Receiver)
    /// Remembers a finished send until its receiver has been told to forget it, which `receiverForgot` records.
    case sendEnded(EndedSend)
    case receiverForgot(EndedSend.Key)
    /// Remembers that an incoming send has run, until `senderForgotten` drops the receipt of its producer.
    case received(SendID, at: WallTime, answer: StoredReply? = nil)
    case senderForgotten(Stamp)
    /// The log is empty, and its next event follows this cursor.
    case eventsBegin(EventCursor)
    case event(LoggedEvent)
    case eventsDropped(Int)
    /// The process has asked for its stop, which waits for its sends.
    case stopAsked
    /// The stop entry: the process is stopped, and its outbox drainer may have its sends.
    case sendsLeft
}

/// A process's timers, keys, outbox and events, which the library owns. It is taken in the same snapshot as the
/// process's own state.
package struct SystemState: Equatable, Sendable {
    package private(set) var timers: [String: SavedTimer] = [:]
    /// The timers' names, the next one last.
    private(set) var timerOrder: [String] = []
    private(set) var timerBytes = 0
    package private(set) var watches = WatchTable()

    package private(set) var keys: [String: SavedAnswer] = [:]
    /// Oldest first.
    private(set) var keyOrder: Deque<String> = []
    private(set) var keyBytes = 0
    package private(set) var digests = KeyDigests()

    /// The outbox: the sends to each receiver, in the order in which they were made.
    private(set) var sends: [Receiver: Deque<SavedSend>] = [:]
    package private(set) var sendCount = 0
    /// How many of the sends are activities.
    package private(set) var activityCount = 0
    private(set) var sendBytes = 0
    /// The XOR of the hashes of all sends' ids.
    private(set) var sendDigest: UInt64 = 0
    package private(set) var endedSends: [EndedSend.Key: EndedSend] = [:]
    /// The receipts: for each sending instance, the last of its sends that has run here.
    package private(set) var received: [Stamp: Receipt] = [:]

    /// The timers, and the first sends to these receivers, whose last attempt has failed and will be repeated.
    private var failingTimers: Set<String> = []
    private var failingReceivers: Set<Receiver> = []

    package private(set) var events = EventLog()
    package private(set) var isStopAsked = false
    /// Whether the process is stopped, so that its outbox drainer may have taken its sends.
    package private(set) var hasStopEntry = false

    package struct Receipt: Equatable, Sendable {
        package var number: UInt64
        var at: WallTime
        var answer: StoredReply?
    }

    package init() {}

    /// Whether it holds nothing.
    package var isEmpty: Bool {
        timers.isEmpty && keys.isEmpty && sends.isEmpty && endedSends.isEmpty && received.isEmpty
            && events.end == .start && !isStopAsked && digests.isEmpty && watches.isEmpty
    }

    package mutating func apply(_ change: SystemStateChange) {
        switch change {
        case .state, .change, .difference: break
        case .timer(let timer):
            if let watch = SavedWatch(timer) { return watches.insert(watch) }
            removeTimer(timer.name)
            timerOrder.insert(timer.name, at: orderIndex(of: timer))
            timers[timer.name] = timer
            timerBytes += timer.call.arguments.count
            if timer.failures.count > 0 { failingTimers.insert(timer.name) }
        case .timerRemoved(let name):
            if !watches.isEmpty, let start = WatchedStart(name: name, SavedWatch.storedPrefix) { watches.remove(start) }
            removeTimer(name)
        case .key(let key, let answer):
            let old = keys.updateValue(answer, forKey: key)
            if old != nil { keyOrder.removeFirst(key) }
            keyOrder.append(key)
            keyBytes += answer.byteCount - (old?.byteCount ?? 0)
        case .keysForgotten(let count):
            for _ in 0..<min(count, keyOrder.count) {
                keyBytes -= keys.removeValue(forKey: keyOrder.removeFirst())?.byteCount ?? 0
            }
        case .send(let send):
            sends[send.receiver, default: []].append(send)
            sendCount = sendCount + 1
            sendBytes = sendBytes + send.byteCount
            sendDigest ^= send.id.stableHash
            if send.isActivity { activityCount += 1 }
            if send.isFailing { updateFailure(of: send.receiver) }
        case .digests(let added, let dropped, let horizon): digests.apply(added, dropped: dropped, horizon: horizon)
        case .sendFailed(let receiver, let failures, let abandoned, let count):
            for index in 0..<min(count, sends[receiver]?.count ?? 0) {
                sends[receiver]?[index].failures = failures
                sends[receiver]?[index].abandoned = abandoned
            }
            updateFailure(of: receiver)
        case .sendRemoved(let receiver):
            guard let send = sends[receiver]?.popFirst() else { return }
            if sends[receiver]?.isEmpty == true { sends[receiver] = nil }
            sendCount = sendCount - 1
            sendBytes = sendBytes - send.byteCount
            sendDigest ^= send.id.stableHash
            if send.isActivity { activityCount -= 1 }
            updateFailure(of: receiver)
        case .sendEnded(let ended): endedSends[ended.key] = ended
        case .receiverForgot(let key): endedSends[key] = nil
        case .received(let id, let time, let answer):
            received[id.producer] = Receipt(number: id.number, at: time, answer: answer)
        case .senderForgotten(let producer): received[producer] = nil
        case .eventsBegin(let cursor): events = EventLog(after: cursor)
        case .event(let event): events.append(event)
        case .eventsDropped(let count): events.dropFirst(count)
        case .stopAsked: isStopAsked = true
        case .sendsLeft: isStopAsked = true; hasStopEntry = true
        }
    }

    private mutating func removeTimer(_ name: String) {
        guard let timer = timers[name] else { return }
        timerOrder.remove(at: orderIndex(of: timer))
        timers[name] = nil
        timerBytes -= timer.call.arguments.count
        if timer.failures.count > 0 { failingTimers.remove(name) }
    }

    private mutating func updateFailure(of receiver: Receiver) {
        if sends[receiver]?.first?.isFailing == true {
            failingReceivers.insert(receiver)
        } else if !failingReceivers.isEmpty {
            failingReceivers.remove(receiver)
        }
    }

    /// Whether a timer, a send or an activity is failing.
    package var hasFailures: Bool { !failingTimers.isEmpty || !failingReceivers.isEmpty }

    /// One example each of a failing timer, send and activity, where there is one.
    package var failures: (timer: SavedTimer?, sends: [SavedSend]) {
        let receivers = [false, true].compactMap { isActivity in
            failingReceivers.lazy.filter { ($0.kind == .activity) == isActivity }.min()
        }
        return (failingTimers.min().flatMap { timers[$0] }, receivers.compactMap { sends[$0]?.first })
    }

    /// Finds the timer's index in `timerOrder` by binary search.
    private func orderIndex(of timer: SavedTimer) -> Int {
        timerOrder.partitioningIndex { (timers[$0]?.next ?? 0, $0) <= (timer.next, timer.name) }
    }

    /// The names of the timers that may fire at this time, the latest first.
    func timerNames(dueAt wall: WallTime) -> ArraySlice<String> {
        guard timerOrder.last.flatMap({ timers[$0]?.next }) ?? .max <= wall else { return [] }
        return timerOrder[orderIndex(of: SavedTimer("", SavedCall("", []), at: wall.later(by: .nanoseconds(1))))...]
    }

    /// All timers, the next to fire first.
    package var allTimers: [SavedTimer] { timerOrder.reversed().compactMap { timers[$0] } }

    package var allSends: [SavedSend] { sends.keys.sorted().flatMap { sends[$0] ?? [] } }

    /// The changes that rebuild the digests and keys.
    var keyChanges: [SystemStateChange] {
        let all = digests.all
        let parts = stride(from: 0, to: digests.isEmpty ? 0 : max(1, all.count), by: Limits.digestsPerChange).map {
            SystemStateChange.digests(
                Array(all[$0...].prefix(Limits.digestsPerChange)), dropped: 0, horizon: digests.horizon)
        }
        return parts + keyOrder.compactMap { key in keys[key].map { .key(key, $0) } }
    }

    func receiptChanges(where isKept: (Receipt) -> Bool) -> [SystemStateChange] {
        received.sorted { $0.key < $1.key }.compactMap { producer, receipt in
            isKept(receipt) ? .received(SendID(producer, receipt.number), at: receipt.at, answer: receipt.answer) : nil
        }
    }

    /// The changes that make this state from an empty one.
    package var asChanges: [SystemStateChange] {
        var all = (watches.timers + timerOrder.compactMap { timers[$0] }).map(SystemStateChange.timer)
        all += keyChanges
        all += allSends.map(SystemStateChange.send)
        all += endedSends.sorted { $0.key < $1.key }.map { .sendEnded($0.value) }
        all += receiptChanges { _ in true }
        if isStopAsked { all.append(hasStopEntry ? .sendsLeft : .stopAsked) }
        if events.start != .start { all.append(.eventsBegin(events.start)) }
        return all + events.events.map(SystemStateChange.event)
    }
}
