// SPDX-License-Identifier: Apache-2.0

internal import CoreMetrics
internal import Synchronization

/// What a node counts. Names and dimensions are part of the product: dashboards are built on them.
struct Meters: Sendable {
    enum Event: String, CaseIterable {
        /// A cast's turn ended with an error, which nobody is told.
        case failedCast = "failed_casts"
        /// A cast was in the queue of a process that stopped or moved.
        case droppedCast = "dropped_casts"
        /// A turn went on after its caller's deadline.
        case overdueTurn = "overdue_turns"
        /// A call was refused because a queue or the node's memory for waiting calls was full.
        case refusedCall = "refused_calls"
        /// An answer found no room on the way to its caller.
        case droppedAnswer = "dropped_answers"
        /// A peer sent what this node does not take.
        case refusedFrame = "refused_frames"
        /// A message between the machines of two nodes found no room or no connection.
        case droppedMessage = "dropped_machine_messages"
        /// A node's status could not be written.
        case failedStatus = "failed_status_writes"
        /// A hub's store took nothing.
        case failedStore = "failed_store_writes"
        /// An epoch lay more than a year ahead.
        case refusedEpoch = "refused_epochs"
        /// A hook threw, or changed a child into one that breaks a limit.
        case failedHook = "failed_hooks"
        /// A hook took longer than it may.
        case overdueHook = "overdue_hooks"
        /// A hook was not told of something, because it was too slow before.
        case droppedHook = "dropped_hook_calls"
    }

    private let counters = Dictionary(
        uniqueKeysWithValues: Event.allCases.map { ($0, Counter(label: "process_hub_\($0.rawValue)_total")) })

    func count(_ event: Event) {
        counters[event]?.increment()
    }

    // Made at once, as those above: a rate needs the zero before the first event.
    private let memberships = Dictionary(
        uniqueKeysWithValues: MembershipWord.allCases.map { word in
            (word, Counter(label: "process_hub_membership_events_total", dimensions: [("event", word.rawValue)]))
        })
    private let transports = WordCounters(label: "process_hub_transport_events_total")

    /// Counts what membership notices: deaths, suspicions and the like.
    func membership(_ word: MembershipWord) {
        memberships[word]?.increment()
    }

    /// How long the node's certificates are still valid.
    func certificateEnds(inSeconds seconds: Int64) {
        Gauge(label: "process_hub_certificate_seconds_left").record(seconds)
    }

    /// Shows how many records of a hub its store has yet to take.
    func unsavedRecords(of hub: String) -> @Sendable (Int) -> Void {
        let gauge = Gauge(label: "process_hub_unsaved_records", dimensions: [("hub", hub)])
        return { gauge.record($0) }
    }

    /// Counts what the transport reports, by its word: refused handshakes, lost links and the like.
    func transport(_ word: String) {
        transports.count(word)
    }
}

/// A counter for each word, made when it first comes up and kept.
private final class WordCounters: Sendable {
    private let label: String
    private let counters = Mutex<[String: Counter]>([:])

    init(label: String) { self.label = label }

    func count(_ word: String) {
        let known = counters.withLock { $0[word] }
        let counter = known ?? Counter(label: label, dimensions: [("event", word)])
        if known == nil { counters.withLock { $0[word] = counter } }
        counter.increment()
    }
}

/// The events that membership is counted by: part of the product, as the names of metrics are.
enum MembershipWord: String, CaseIterable {
    case joined, suspected, cleared, died, left, draining, damped, paused, renewed, alone
    case nameClash = "name-clash"
}
