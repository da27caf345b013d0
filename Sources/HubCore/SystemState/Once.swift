// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

/// Marks a call that the library must examine before the method runs, mostly in order to run it only once. That applies
/// to a call with an idempotency key, and to a send.
package enum Once: Hashable, Sendable {
    /// A call with an idempotency key. The fingerprint is a hash of its method and arguments.
    case key(String, fingerprint: UInt64, KeyTerms = KeyTerms())
    /// A send. With `wantsAnswer`, the receiver keeps the result or the registered error for duplicates. See
    /// ``SavedSend/firstID`` and ``SavedSend/previous``.
    case send(SendID, wantsAnswer: Bool = false, firstID: SendID? = nil, previous: UInt64? = nil)
    /// Runs nothing: the receiver may forget this send, and the earlier ones from the same sending instance.
    case forget(SendID)
    /// A call whose result is preceded by the cursor of the last event that it reflects. With `namesPublisher`, a
    /// process without events answers with ``Scheduler/firstCursor`` instead of ``EventCursor/start``.
    case cursor(namesPublisher: Bool = false)
    /// Runs nothing: its arguments are an ``ActivityReport``, and its result says whether the system state has that
    /// activity.
    case activity

    /// Whether the reply waits until the state is saved, even if the process otherwise saves at intervals.
    package var awaitsCommit: Bool {
        switch self {
        case .send, .forget, .activity: true
        case .key, .cursor: false
        }
    }

    /// Whether an error that the method throws is kept as the answer for a repeat.
    package var keepsError: Bool {
        if case .key(_, _, let terms) = self { !terms.repeatsAfterError } else { wantsAnswer }
    }

    package var isDeduplicated: Bool { if case .cursor = self { false } else { true } }

    package var wantsAnswer: Bool {
        if case .send(_, let wants, _, _) = self { wants } else { !awaitsCommit || self == .activity }
    }

    /// Whether this is a send that may run only right after the one before it.
    package var isPipelined: Bool { if case .send(_, _, _, _?) = self { true } else { false } }
}

/// The owner of an idempotency key, and when the key was created. Each is 0 if the caller or an earlier release did not
/// say.
package struct KeyTerms: Hashable, Sendable {
    /// A hash of the client's name.
    package var owner: UInt64
    package var born: WallTime
    /// Whether a call that throws leaves its key unused, so that a repeat runs again. It is not stored.
    package var repeatsAfterError = false
    /// A hash of the request as a client has sent it; 0 if there is none. Unlike the call's arguments, it is the same
    /// whichever release has decoded it. A digest does not keep it.
    package var request: UInt64 = 0

    package init(owner: UInt64 = 0, born: WallTime = 0) { self.owner = owner; self.born = born }

    /// Whether two callers see each other's keys. A key without an owner is visible to all.
    func sharesKeys(with other: KeyTerms) -> Bool { owner == other.owner || owner == 0 || other.owner == 0 }
}

/// How long a process remembers idempotency keys. Within its time, no key runs twice.
public struct KeyRetention: Hashable, Sendable {
    /// A day by default.
    public var time: Duration
    /// How many keys of one process keep their answers; 1,000 by default, and from 1 to 100,000.
    public var count: Int
    /// How many more keys with a `born` time are remembered without their answers; 10,000 by default, and at most
    /// 100,000. Older ones are refused. Keys without that time do not count, and stay for their whole ``time``.
    public var digests: Int

    /// Creates a retention.
    public init(time: Duration = .seconds(86_400), count: Int = 1_000, digests: Int = 10_000) {
        self.time = time
        self.count = count
        self.digests = digests
    }
}

/// The small remainder of an idempotency key whose answer was dropped. It still lets a repeated call be recognized.
package struct KeyDigest: Equatable, Sendable {
    /// The hash of the name that it was kept under.
    package var name: UInt64
    package var fingerprint: UInt32
    package var expires: WallTime
    package var terms: KeyTerms

    package init(name: UInt64, fingerprint: UInt32, expires: WallTime, _ terms: KeyTerms) {
        self.name = name
        self.fingerprint = fingerprint
        self.expires = expires
        self.terms = terms
    }

    var isDated: Bool { terms.born > 0 }

    init(_ name: String, _ answer: SavedAnswer) {
        self.init(
            name: XXHash64.hash(name), fingerprint: UInt32(truncatingIfNeeded: answer.fingerprint),
            expires: answer.expires, answer.terms)
    }
}

/// The digests of one process's keys. They still recognize a repeated call after its answer was dropped.
package struct KeyDigests: Equatable, Sendable {
    private(set) var byName: [UInt64: KeyDigest] = [:]
    /// Oldest first.
    private(set) var order: Deque<UInt64> = []
    /// The latest creation time among the keys that are forgotten altogether. An unknown key that is no newer may have
    /// been used, so it is refused.
    private(set) var horizon: WallTime = 0
    /// How many are *undated*: their keys have no time of birth, so the horizon could not stand in for them.
    private(set) var undatedCount = 0

    package var count: Int { order.count }
    var isEmpty: Bool { order.isEmpty && horizon == 0 }
    var all: [KeyDigest] { order.compactMap { byName[$0] } }

    mutating func apply(_ added: [KeyDigest], dropped: Int, horizon: WallTime) {
        for _ in 0..<min(dropped, order.count) where byName.removeValue(forKey: order.removeFirst())?.isDated == false {
            undatedCount -= 1
        }
        for digest in added {
            let old = byName.updateValue(digest, forKey: digest.name)
            if old == nil { order.append(digest.name) }
            undatedCount += (digest.isDated ? 0 : 1) - (old?.isDated == false ? 1 : 0)
        }
        self.horizon = max(self.horizon, horizon)
    }
}

extension Once {
    private static let transactionSuffix = " (tx)"

    /// The name under which a transaction's key is kept. A call beside the transaction may use the key too.
    package static func name(ofTransactionKey key: String) -> String {
        key.utf8.count + transactionSuffix.utf8.count <= Limits.nameBytes ? key + transactionSuffix : key
    }

    /// Returns whether a saved key has the transaction suffix, or is too long to have been given it.
    ///
    /// - Parameter name: that of a kept key, which may end with a tab and its owner.
    static func mayBeOfTransaction(_ name: String) -> Bool {
        let suffix = transactionSuffix.utf8
        let owned = name.utf8.lastIndex(of: UInt8(ascii: "\t")).map { name.utf8[..<$0] }
        return [name.utf8[...], owned].contains { key in
            guard let key else { return false }
            return key.count + suffix.count > Limits.nameBytes || key.suffix(suffix.count).elementsEqual(suffix)
        }
    }

    /// How an overloaded node treats the call: it may refuse `new`, lets `background` wait, and passes `begun`.
    package var urgency: Urgency {
        switch self {
        case .key, .cursor: .new
        case .send, .forget: .background
        case .activity: .begun
        }
    }
}
