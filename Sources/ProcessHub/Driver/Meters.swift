// SPDX-License-Identifier: Apache-2.0

internal import CoreMetrics
internal import Synchronization

/// A node's metrics. Names and dimensions are public API, because dashboards depend on them.
struct Meters: Sendable {
    enum Event: String, CaseIterable {
        /// A cast threw an error.
        case failedCast = "failed_casts"
        /// A cast was in the queue of a process that stopped or moved.
        case droppedCast = "dropped_casts"
        /// A method was still running after its caller's deadline.
        case overdueTurn = "overdue_turns"
        /// A call was refused because it would have waited too long, or found no room to wait.
        case refusedCall = "refused_calls"
        /// A call was failed because it closed a cycle of waiting calls.
        case brokenCycle = "broken_cycles"
        /// A process trapped, on any member of one of this node's hubs.
        case trap = "traps"
        case poolStall = "pool_stalls"
        /// A reply could not be queued on its connection.
        case droppedAnswer = "dropped_answers"
        /// A peer sent an invalid or unsupported frame.
        case refusedFrame = "refused_frames"
        /// A state machine message was dropped because of a full queue or a missing connection.
        case droppedMessage = "dropped_machine_messages"
        /// A node's status could not be written.
        case failedStatus = "failed_status_writes"
        case failedStore = "failed_store_writes"
        /// A shared store has lost a write that it had acknowledged.
        case storeWentBack = "store_setbacks"
        /// A process resumed after a failover without waiting any longer for members that may have a newer state of it,
        /// or that cannot save its replicas.
        case uncleanFailover = "guessed_states"
        /// Two diverged states of one process were found. The one that was not chosen is kept for an operator to
        /// inspect.
        case stateSetAside = "states_set_aside"
        /// A replaced instance had changes that it had not answered, and that the shared store refused.
        case refusedStateDropped = "refused_states"
        /// A send was abandoned. It is kept as a dead letter.
        case deadLetter = "dead_letters"
        /// The hub had no room for a dead letter, which waits in its sender's outbox.
        case refusedDeadLetter = "refused_dead_letters"
        /// A job has skipped a scheduled run, because its previous run had not ended.
        case skippedJobRun = "skipped_job_runs"
        case transaction = "transactions"
        /// The caller of a transaction has made another attempt.
        case repeatedTransaction = "repeated_transactions"
        /// An entity has restarted to learn the outcome of a transaction.
        case transactionRestart = "transaction_restarts"
        /// This node has run the query of a live list.
        case listRun = "list_runs"
        /// A peer's epoch was more than a year ahead and was ignored.
        case refusedEpoch = "refused_epochs"
        /// A hook threw, or changed a process's specification so that it breaks a limit.
        case failedHook = "failed_hooks"
        case overdueHook = "overdue_hooks"
        /// A hook call was dropped because earlier calls were too slow.
        case droppedHook = "dropped_hook_calls"
    }

    private let counters = Dictionary(
        uniqueKeysWithValues: Event.allCases.map { ($0, Counter(label: "process_hub_\($0.rawValue)_total")) })

    func count(_ event: Event, times: Int = 1) {
        counters[event]?.increment(by: times)
    }

    // The counters are created eagerly, because a rate needs a zero sample before the first event.
    private let memberships = Dictionary(
        uniqueKeysWithValues: MembershipWord.allCases.map { word in
            (word, Counter(label: "process_hub_membership_events_total", dimensions: [("event", word.rawValue)]))
        })
    private let transports = WordCounters(label: "process_hub_transport_events_total")

    /// Counts a membership event, such as a death or a suspicion.
    func membership(_ word: MembershipWord) {
        memberships[word]?.increment()
    }

    /// How long the node's certificates are still valid.
    func certificateEnds(inSeconds seconds: Int64) {
        Gauge(label: "process_hub_certificate_seconds_left").record(seconds)
    }

    /// How many processes of a hub are unable to start or to commit.
    func stalledProcesses(_ count: Int, of hub: String) {
        Gauge(label: "process_hub_stalled_processes", dimensions: [("hub", hub)]).record(count)
    }

    /// How many entities of a hub are taking part in a transaction right now.
    func entitiesInTransactions(_ count: Int, of hub: String) {
        Gauge(label: "process_hub_entities_in_transactions", dimensions: [("hub", hub)]).record(count)
    }

    /// How many stored entities of a kind lack fields that this release declares.
    func fieldGaps(_ count: Int, of kind: String, in hub: String) {
        Gauge(label: "process_hub_field_gaps", dimensions: [("hub", hub), ("kind", kind)]).record(count)
    }

    /// Whether this node hosts nothing for a hub, because its store or its clock is wrong.
    func unfit(_ isUnfit: Bool, for hub: String) {
        Gauge(label: "process_hub_unfit", dimensions: [("hub", hub)]).record(isUnfit ? 1 : 0)
    }

    /// Whether this node has lately refused calls because of a limit.
    func overloaded(_ isOverloaded: Bool, by limit: String) {
        Gauge(label: "process_hub_overloaded", dimensions: [("limit", limit)]).record(isOverloaded ? 1 : 0)
    }

    func unsavedRecords(of hub: String) -> @Sendable (Int) -> Void {
        let gauge = Gauge(label: "process_hub_unsaved_records", dimensions: [("hub", hub)])
        return { gauge.record($0) }
    }

    static func attempts(of activity: String, in hub: String, haveAnswered: Bool) -> Counter {
        let dimensions = [("hub", hub), ("activity", activity), ("result", haveAnswered ? "answered" : "failed")]
        return Counter(label: "process_hub_activity_attempts_total", dimensions: dimensions)
    }

    /// Updates the gauges of an activity type. It also creates the counters, so that a rate includes their first
    /// events.
    static func show(_ load: ActivityLoad, in hub: String) {
        let dimensions = [("hub", hub), ("activity", load.name)]
        Gauge(label: "process_hub_activities_running", dimensions: dimensions).record(load.running)
        Gauge(label: "process_hub_activities_waiting", dimensions: dimensions).record(load.waiting)
        for haveAnswered in [true, false] { _ = attempts(of: load.name, in: hub, haveAnswered: haveAnswered) }
    }

    /// Updates the gauge of a hub's failing work, for each sort.
    static func show(_ work: [FailingWork], in hub: String) {
        for sort in FailingWork.Sort.allCases.map(\.rawValue) {
            let count = work.count { $0.hub == hub && $0.sort == sort }
            Gauge(label: "process_hub_failing_work", dimensions: [("hub", hub), ("sort", sort)]).record(count)
        }
    }

    /// Counts a transport event by name, such as a refused handshake or a lost connection.
    func transport(_ word: String) {
        transports.count(word)
    }
}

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

/// The `event` dimension of the membership counter. Public API, like the metric names.
enum MembershipWord: String, CaseIterable {
    case joined, suspected, cleared, died, left, draining, damped, paused, renewed, alone
    case nameClash = "name-clash"
    case clockSkew = "clock-skew"
}
