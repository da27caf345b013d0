// SPDX-License-Identifier: Apache-2.0

/// The messages by which members check that they have the same store, time and settings. See ``FitnessWatch``.
///
/// A *sentinel* is a tiny record that one node writes to its store, and another looks for in its own.
package enum FitnessMessage: Equatable, Sendable {
    /// - `asked`: the sender's elapsed nanoseconds, which come back with the answer.
    case question(asked: Int64, Need)
    case answer(asked: Int64, FitnessReport)

    package enum Need: UInt8, Sendable {
        /// The receiver's last sentinel is enough.
        case routine = 0
        /// The receiver is to write a new sentinel first.
        case freshSentinel = 1
        /// Like `freshSentinel`, after the sender has failed to find one. The receiver should check the sender's too.
        case proof = 2
    }
}

/// What a member says about itself in an answer.
package struct FitnessReport: Equatable, Sendable {
    /// How established a node is as a host of processes. If nodes use different stores, the more established side wins.
    package enum Status: UInt8, Comparable, Sendable {
        /// It has found itself misconfigured.
        case unfit = 0
        /// It has hosted nothing yet.
        case new = 1
        case hosting = 2
        /// It has hosted for ``Limits/seniority``.
        case senior = 3

        package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
    }

    package var status: Status
    /// Milliseconds since 1970.
    package var wall: UInt64
    package var sharesStore = false
    /// `nil` if the sender could not write one.
    package var sentinel: StoreSentinel?
    /// Whether the sentinel was written after the question had arrived.
    package var isFresh = false
    package var settings: [String] = []

    package init(_ status: Status, wall: UInt64) { self.status = status; self.wall = wall }
}

package struct FitnessSettings: Hashable, Sendable {
    package var sharesStore = false
    /// Whether a kind keeps a history in this node's directory. A history must be in one store, so only one node may
    /// host processes.
    package var hostsAlone = false
    /// `nil` if clocks are not compared.
    package var clockTolerance: Duration?
    /// The settings that all members must have alike, each as `name: value`. Later releases may only append.
    package var shared: [String] = []

    package init() {}
}

/// Why a node must host nothing.
package enum Misconfiguration: Equatable, Sendable {
    /// Its store lacks what these members write.
    case store(unlike: [NodeName])
    /// Most clocks are this far ahead of its own, or behind if negative.
    case clock(Duration)
    /// A kind keeps a history in a directory, and this member was there first.
    case secondDirectory(after: NodeName)

    package var isOfStore: Bool { if case .store = self { true } else { false } }
    /// Whether it holds until the node restarts.
    var isLasting: Bool { if case .secondDirectory = self { true } else { false } }

    package var text: String {
        switch self {
        case .store(let members):
            "its store is not the one that the members use (\(members.prefix(10).map(\.rawValue).joined(separator: ", ")))"
        case .clock(let lead):
            "its clock is about \(lead.components.seconds.magnitude) s \(lead < .zero ? "ahead of" : "behind") most others"
        case .secondDirectory(let first):
            "a kind keeps a history, and a directory can do that only on a single node, which is \(first): "
                + "use `store = .postgres(…)`, or remove `history`"
        }
    }
}

/// A request to the shared store that bypasses its write queue: write this node's sentinel, then look for others.
package struct StorePoll: Equatable, Sendable {
    package var write: StoreSentinel?
    package var read: [StoreSentinel] = []
    package var readsClock = false

    package struct Result: Equatable, Sendable {
        /// Those of ``StorePoll/read`` that the store has; `nil` if it has failed.
        package var found: Set<StoreSentinel>?
        /// Milliseconds since 1970, if the store has a clock.
        package var clock: UInt64?
        package var hasSaved = false

        package init() {}
    }
}

package enum FitnessEvent: Equatable, Sendable {
    /// The answer to ``FitnessNote/poll(_:)``.
    case polled(StorePoll.Result)
    /// The store lacks a write of this node that it had acknowledged.
    case storeWentBack
}

package enum FitnessNote: Equatable, Sendable {
    /// Answer within ``Limits/storeProbe``.
    case poll(StorePoll)
    /// Why this node hosts nothing; `nil` once it may again.
    case misconfiguration(Misconfiguration?)
    /// Use this setting of the clock for timers and expiries.
    case trusted(TrustedClock)
    /// `nil` once most clocks agree again.
    case clocksDisputed(ClockDispute?)
    case otherStore(NodeName)
    case otherSetting(NodeName, own: String, theirs: String)
    /// The store has changed. Write the node's records again, except process states, and trust no earlier read. With
    /// `wentBack`, it has lost writes.
    case storeRenewed(wentBack: Bool)
}
