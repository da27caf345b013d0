// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Logging
internal import Synchronization

/// Logs the failures of processes so that an outage of thousands takes a few lines. The first failure of a kind and
/// cause is logged at once. Those that follow are summed up in one line now and then, until they cease.
final class FailureLog: Sendable {
    private struct Subject: Hashable {
        let message: String
        let hub: HubID
        let kind: ProcessKind
    }

    /// The failures since the last line.
    private struct Tally {
        var children: Set<ChildID> = []
        var count = 0
        /// What is logged of the latest one.
        var example: Logger.Metadata = [:]
    }

    private let logger: Logger
    private let later: @Sendable (Duration, @escaping @Sendable () -> Void) -> Void
    /// The tallies of each subject, by cause.
    private let tallies = Mutex<[Subject: [String: Tally]]>([:])
    /// How many failures were noted so far.
    let total = Atomic(0)

    /// - Parameter later: runs a closure after a time.
    init(_ logger: Logger, later: @escaping @Sendable (Duration, @escaping @Sendable () -> Void) -> Void) {
        self.logger = logger
        self.later = later
    }

    /// - Parameter cause: what like failures have in common, such as the type of their error.
    func note(_ message: String, of id: ProcessID, _ kind: ProcessKind, cause: String = "", _ details: Logger.Metadata)
    {
        total.add(1, ordering: .relaxed)
        let subject = Subject(message: message, hub: id.hub, kind: kind)
        let example = details.merging(["process": "\(Escaped("\(id)"))", "kind": "\(kind)"]) { $1 }
        let newCause = tallies.withLock { all -> String? in
            let isTold = all[subject]?[cause] != nil || all[subject]?.count ?? 0 < Limits.failureLog.causes
            let cause = isTold ? cause : "others"
            let isNew = all[subject]?[cause] == nil
            if isNew { all[subject, default: [:]][cause] = Tally() }
            all[subject]?[cause]?.children.insert(id.child)
            all[subject]?[cause]?.count += 1
            all[subject]?[cause]?.example = example
            return isNew ? cause : nil
        }
        guard let newCause else { return }
        logger.error("\(message)", metadata: example)
        sumUp(subject, newCause, after: Limits.failureLog.first, logged: 1)
    }

    /// - Parameter logged: how many failures of the tally have had a line of their own.
    private func sumUp(_ subject: Subject, _ cause: String, after time: Duration, logged: Int = 0) {
        later(time) { [weak self] in
            guard let self else { return }
            let tally = tallies.withLock { all in
                let tally = all[subject]?[cause] ?? Tally()
                all[subject]?[cause] = tally.count > 0 ? Tally() : nil
                return tally
            }
            if tally.count > 0 { sumUp(subject, cause, after: Limits.failureLog.interval) }
            guard tally.count > logged else { return }
            let counts: Logger.Metadata = [
                "processes": "\(tally.children.count)", "times": "\(tally.count)",
                "seconds": "\(time.components.seconds)",
            ]
            logger.error("\(subject.message)", metadata: tally.example.merging(counts) { $1 })
        }
    }
}

extension Instances {
    /// Logs an initializer that has failed in a restart. The error of a first start goes to its caller.
    func logIfRestartFailed(_ report: InstanceReport, in hub: HubID) {
        guard case .failed(let instance, let fault) = report, fault.isOwn,
            case let id = ProcessID(hub: hub, child: instance.child), let entry = calls.table.registryEntry(id),
            entry.failures > 0
        else { return }
        // The text of a thrown error begins with its type.
        let why = if case .initializerThrew(let text) = fault { text } else { "it did not return in time" }
        let cause = String(why.prefix { $0 != ":" })
        failureLog.note("an initializer failed", of: id, entry.kind, cause: cause, ["why": "\(Escaped(why))"])
    }
}
