// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Checks activities, the work that a process has done by an outside service. None may begin before it is saved or more
/// often than its retry policy allows, and each must end with a true report. An attempt must resume from what the
/// one before it has left, and an attempt that has made progress must not use up a retry.
///
/// The ``StopChecker`` checks that no call-back takes effect twice. Here a *call-back* is the call of the activity's
/// answer method.
struct ActivityLedger {
    struct Entry {
        let name: MethodName
        /// The process that requested the activity.
        let sender: ChildID
        /// The state in which it did so. The activity may begin only once that state is saved.
        let increment: CallChecker.State
        let madeAt: Time
        /// The number of its call-back in the ``CallChecker``, if it has one.
        let then: Int?
        var begins = 0
        var hasSucceeded = false
        var mayBeCancelled = false
        var wasInterrupted = false
        /// The attempts that have begun and may be excused, because they make checkpoints or ask to wait.
        var excusable = 0
        /// The attempts that have begun: their numbers, and the checkpoints that they began with and made.
        var attempts: [Stamp: (number: Int, checkpoints: [[UInt8]])] = [:]
        /// Each attempt that has failed with a checkpoint, by the text of its failure: how it began, and its last one.
        var failed: [String: (failures: Failures, checkpoint: [UInt8])] = [:]

        var allowedBegins: Int {
            guard let terms = terms[name], terms.attempts > 1 else { return 1 }
            return terms.attempts + (wasInterrupted ? 1 : 0) + min(excusable, terms.lastExcused)
        }
    }

    static let terms: [MethodName: ActivityTerms] = [
        "once": ActivityTerms(attempts: 1, backOff: .seconds(1) ... .seconds(1), deadline: .seconds(2)),
        "retried": ActivityTerms(
            attempts: 2, backOff: .milliseconds(200) ... .seconds(3), deadline: .seconds(2), lastExcused: 2),
    ]
    static let permits = 4
    /// How long an activity may take to end. It is long, because each attempt may be lost with its node, and the
    /// process may sleep while it waits for a permit there.
    static let timeout: Time = .seconds(50)

    /// The activities, by their numbers in the ``CallChecker``.
    var entries: [Int: Entry] = [:]
    /// The encoded result that each call-back received, by the state that the call-back produced.
    var answers: [CallChecker.State: [UInt8]] = [:]
    /// The arguments and results of calls with reports, because a simulated call carries only its number.
    var reports: [Int: ActivityReport] = [:]
    var results: [Int: Bool] = [:]
    /// The attempts that run, or did when their node was lost.
    var progress: [Stamp: AttemptProgress] = [:]
    private var checkpoints = 0

    /// Returns a checkpoint that is like no other.
    ///
    /// - Parameter failure: set if it is the last of an attempt that fails.
    mutating func makeCheckpoint(of attempt: ActivityAttempt, failingWith failure: String? = nil) -> [UInt8] {
        checkpoints += 1
        let (key, bytes) = (CallChecker.state(in: attempt.send.call.arguments), CallChecker.bytes(of: checkpoints))
        entries[key]?.attempts[attempt.stamp]?.checkpoints.append(bytes)
        if let failure { entries[key]?.failed[failure] = (attempt.send.failures, bytes) }
        return bytes
    }

    /// Returns what is wrong with the checkpoint that an attempt begins with, if anything.
    private func fault(ofResuming attempt: ActivityAttempt, _ entry: Entry, in world: HubWorld) -> String? {
        let checkpoint = attempt.send.call.checkpoint
        if let last = entry.failed[attempt.send.failures.last] {
            guard last.checkpoint == checkpoint else {
                return "knows how its last attempt has failed, but not that attempt's last checkpoint"
            }
            let isExcused = attempt.send.failures.excused > last.failures.excused
            if !isExcused, last.failures.count <= Self.terms[entry.name]?.lastExcused ?? 0 {
                return "has used up a retry for an attempt that made progress"
            }
        }
        // An outbox drainer may have begun with an older state of the process.
        let before = entry.attempts.values.filter { $0.number == attempt.number - 1 }
        guard world.losesNothing, attempt.send.sender == nil, !before.isEmpty else { return nil }
        return before.contains { $0.checkpoints.contains(checkpoint) }
            ? nil : "resumes from a stale checkpoint"
    }

    mutating func begin(_ attempt: ActivityAttempt, _ key: Int, on hub: HostedHub) {
        if let entry = entries[key], let fault = fault(ofResuming: attempt, entry, in: hub.world) {
            hub.complain(.lost, "activity \(key) of \(entry.sender) \(fault)")
        }
        entries[key]?.attempts[attempt.stamp] = (attempt.number, [attempt.send.call.checkpoint])
        entries[key]?.begins += 1
        guard let entry = entries[key], entry.begins > entry.allowedBegins, hub.world.losesNothing else { return }
        hub.complain(.twice, "activity \(key) of \(entry.sender) begins \(entry.begins) times")
    }

    /// Checks the outcome of every activity. Call this once the cluster has settled.
    func check(on hub: HostedHub) {
        for (key, entry) in entries.sorted(by: { $0.key < $1.key }) {
            guard let fault = fault(of: key, entry, in: hub.world) else { continue }
            hub.complain(.lost, "activity \(key) of \(entry.sender) \(fault)")
        }
    }

    /// Returns what is wrong with an activity's outcome, if anything.
    private func fault(of key: Int, _ entry: Entry, in world: HubWorld) -> String? {
        guard world.stops.isSaved(entry.increment) else {
            return entry.begins == 0 ? nil : "has begun, and was never saved"
        }
        let answer = entry.then.flatMap(world.stops.effect(of:)).flatMap { answers[$0] }
        let letter = world.stops.deadLetters[key]
        // An encoded result starts with `0x82, 0` if it is a value, and with `0x82, 2` if it is a failure with an
        // outcome.
        if entry.begins > 0, letter == .notExecuted || answer == [0x82, 2, Outcome.notExecuted.rawValue] {
            return "has begun, and is said not to have"
        }
        if answer?.starts(with: [0x82, 0]) == true, !entry.hasSucceeded { return "has a value that no attempt gave" }
        guard entry.madeAt + Self.timeout <= world.now, answer == nil else { return nil }
        if entry.then != nil, !world.mayBeStopped(entry.sender) { return "never calls back" }
        // A stop makes a dead letter of a call-back that is due.
        let isReported = letter != nil || entry.then.flatMap { world.stops.deadLetters[$0] } != nil
        return isReported || entry.hasSucceeded || entry.mayBeCancelled ? nil : "was neither done nor reported"
    }
}
