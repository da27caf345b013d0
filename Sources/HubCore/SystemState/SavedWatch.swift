// SPDX-License-Identifier: Apache-2.0

// A *watch* has a process's method called once, when another process has ended. `Scheduler+Watches.swift` describes its
// way. This file has what is saved of it.
//
// A watch is stored as a timer that never fires, because every earlier release keeps such a timer as it is. The timer's
// name says which start is watched, and its time where the reason is in its arguments.

/// One start of a registered process. Moves, restarts and changes keep it.
package struct WatchedStart: Hashable, Comparable, Sendable {
    package let child: ChildID
    /// The ``DesiredChild/since`` of its registry entry; `.zero` if the process did not run when the watch was made.
    package let since: Stamp
    /// The operation that has started it. Two owners may each have decided that, and the later stamp then wins.
    let starter: RequestID

    package init(
        _ child: ChildID, since: Stamp = .zero, starter: RequestID = RequestID(node: Incarnation(rawValue: 0))
    ) {
        self.child = child
        self.since = since
        self.starter = starter
    }

    package static func < (left: Self, right: Self) -> Bool {
        (left.child, left.since, left.starter) < (right.child, right.since, right.starter)
    }

    /// The name of a timer that belongs to this start.
    func name(_ prefix: String) -> String {
        let numbers = [since.time, since.incarnation.rawValue, starter.caller.rawValue, starter.sequence]
        return "\(prefix)\(numbers.map { String($0, radix: 36) }.joined(separator: "-")) \(child.rawValue)"
    }

    /// Reads what ``name(_:)`` has written; `nil` for any other name.
    init?(name: String, _ prefix: String) {
        guard name.utf8.starts(with: prefix.utf8) else { return nil }
        let parts = name.utf8.dropFirst(prefix.utf8.count).split(separator: UInt8(ascii: " "), maxSplits: 1)
        let numbers = parts.first?.split(separator: UInt8(ascii: "-")).compactMap { UInt64(Substring($0), radix: 36) }
        guard parts.count == 2, let numbers, numbers.count == 4 else { return nil }
        self.init(
            ChildID(rawValue: String(decoding: parts[1], as: UTF8.self)),
            since: Stamp(time: numbers[0], incarnation: Incarnation(rawValue: numbers[1])),
            starter: RequestID(caller: Incarnation(rawValue: numbers[2]), sequence: numbers[3]))
    }
}

/// A watch in a process's system state.
package struct SavedWatch: Hashable, Sendable {
    /// How the names begin of the timer that stores a watch, and of the timer that calls its method.
    static let storedPrefix = "(watch) "
    static let endedPrefix = "(ended) "

    package let start: WatchedStart
    package let then: CallBack

    package init(_ start: WatchedStart, then: CallBack) {
        self.start = start
        self.then = then
    }

    /// `nil` unless the timer stores a watch.
    package init?(_ timer: SavedTimer) {
        guard timer.due >= SavedTimer.never, let start = WatchedStart(name: timer.name, Self.storedPrefix) else {
            return nil
        }
        var call = timer.call
        let offset = Int(clamping: timer.due - SavedTimer.never)
        let reason = CallBack.Answer.ended(.unknown).bytes
        guard call.arguments.dropFirst(offset).starts(with: reason) else { return nil }
        call.arguments.removeSubrange(offset..<offset + reason.count)
        self.init(start, then: CallBack(call, answerAt: offset))
    }

    /// The stored form. Its call is complete, so that a release check can decode it.
    package var timer: SavedTimer {
        let call = then.call(with: .ended(.unknown))
        return SavedTimer(start.name(Self.storedPrefix), call, at: SavedTimer.never + WallTime(then.offset))
    }

    /// The call that reports an end. The cause follows the reason, unless 2.0 has recorded the call.
    func call(with end: ProcessEnd) -> SavedCall {
        var call = then.call
        let key = CallBack.encoded("cause")
        let empty = key + CallBack.encoded("")
        if let text = end.cause?.text, call.arguments.dropFirst(then.offset).starts(with: empty) {
            call.arguments.replaceSubrange(then.offset..<then.offset + empty.count, with: key + CallBack.encoded(text))
        }
        return CallBack(call, answerAt: then.offset).call(with: .ended(end.reason))
    }

    fileprivate var byteCount: Int { then.call.byteCount + start.child.rawValue.utf8.count }
}

/// The watches of one process. They are kept apart from its timers, whose order would make each change cost time in
/// proportion to their number.
package struct WatchTable: Equatable, Sendable {
    /// An id has several only until the watch of its earlier start has ended.
    private var byChild: [ChildID: [SavedWatch]] = [:]
    package private(set) var count = 0
    private var byteCount = 0
    /// The XOR of the hashes of the watched starts.
    private(set) var digest: UInt64 = 0

    package var isEmpty: Bool { count == 0 }

    /// In the order of their ids.
    package var all: [SavedWatch] { byChild.values.joined().sorted { $0.start < $1.start } }

    package subscript(child: ChildID) -> [SavedWatch] { byChild[child] ?? [] }
    package subscript(start: WatchedStart) -> SavedWatch? { self[start.child].first { $0.start == start } }

    /// The stored forms, the latest first. An earlier release sorts its timers so, and then reads each in constant time.
    var timers: [SavedTimer] { byChild.values.joined().map(\.timer).sorted { ($0.due, $0.name) > ($1.due, $1.name) } }

    /// Throws unless these watches fit in. One that replaces another adds nothing to the count.
    package func checkRoom(for new: [SavedWatch]) throws(HubError) {
        let replaced = new.compactMap { self[$0.start] }
        let growth = new.reduce(0) { $0 + $1.byteCount } - replaced.reduce(0) { $0 + $1.byteCount }
        if count + new.count - replaced.count <= Limits.watches, byteCount + growth <= Limits.watchBytes { return }
        let limit = "\(Limits.watches) watches, or \(Limits.watchBytes) bytes of their ids and arguments"
        throw HubError(.overloaded, "the process would exceed \(limit): use several watchers", outcome: .notExecuted)
    }

    mutating func insert(_ watch: SavedWatch) {
        remove(watch.start)
        byChild[watch.start.child, default: []].append(watch)
        tally(watch, 1)
    }

    mutating func remove(_ start: WatchedStart) {
        guard let watch = self[start] else { return }
        let others = self[start.child].filter { $0.start != start }
        byChild[start.child] = others.isEmpty ? nil : others
        tally(watch, -1)
    }

    private mutating func tally(_ watch: SavedWatch, _ sign: Int) {
        count += sign
        byteCount += sign * watch.byteCount
        digest ^= DesiredDigest.of(XXHash64.hash(watch.start.child.rawValue), watch.start.since)
    }
}

extension SavedTimer {
    /// In the year 2255.
    package static let never: WallTime = 9_000_000_000_000_000_000

    /// Whether it calls the method of a watch, and becomes a dead letter if that fails once more, as a send would.
    package var isOnLastAttempt: Bool {
        failures.count + 1 >= Limits.sendFailures && name.utf8.starts(with: SavedWatch.endedPrefix.utf8)
    }
}
