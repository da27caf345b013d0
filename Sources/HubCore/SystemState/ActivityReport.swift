// SPDX-License-Identifier: Apache-2.0

/// One attempt of an *activity*, which is outside work that a process has scheduled and that is stored as a send in its
/// outbox. The process saves that it has counted the attempt before the attempt runs. `Scheduler+Activities.swift`
/// describes the steps.
package struct ActivityAttempt: Hashable, Sendable {
    /// The failure text of an attempt that a shutdown has cancelled.
    static let shutdown = "its node shut down"

    package let send: SavedSend
    /// Identifies the attempt. It includes the incarnation of the node that runs it.
    package let stamp: Stamp

    /// Counted from 1.
    package var number: Int { send.failures.count }

    package func report(_ end: ActivityReport.End) -> ActivityReport {
        ActivityReport(key: send.receiver.child.rawValue, attempt: stamp, end: end)
    }

    /// The report of an attempt that its node has cancelled in order to shut down.
    package var interruption: ActivityReport {
        var report = report(.failed(Self.shutdown))
        report.isInterrupted = true
        return report
    }
}

/// Describes an activity, its answer or its checkpoint, that was dropped without being kept as a dead letter. The node logs it.
package struct ActivityLoss: Sendable {
    package enum Cause: Sendable {
        /// The activity was given up, and only its answer method is told.
        case givenUp
        case cancelled
        /// The activity goes on, but its process has ended, so its answer method will not be called.
        case processEnded
        /// A restore from a backup has replaced the process.
        case discarded
        /// The activity goes on, but its latest checkpoint does not fit into the outbox.
        case noRoom
    }

    package let send: SavedSend
    package let cause: Cause
}

/// Says how an attempt has ended. The node that ran the attempt sends this to the process that scheduled the activity,
/// wherever that process runs by now.
package struct ActivityReport: Hashable, Codable, Sendable {
    package enum End: Hashable, Codable, Sendable {
        /// The encoded result; empty if it cannot be kept.
        case value([UInt8])
        /// A registered error, encoded for a call-back, and its text.
        case thrown([UInt8], String)
        case failed(String)
        case notBegun
        /// A failure that names the time of the next attempt.
        case postponed(String, until: WallTime)

        /// Why the attempt has failed, if it has.
        package var failure: String? {
            switch self {
            case .failed(let why), .postponed(let why, _): why
            case .value, .thrown, .notBegun: nil
            }
        }

        /// Whether this outcome is still reported if it comes after the attempt was counted as failed, as after a
        /// timeout.
        package var countsLate: Bool { if case .postponed = self { true } else { isFinal } }

        /// The outcome to report if the attempt had been cancelled. A result becomes a failure, because it may cover
        /// only a part of the work.
        package var afterCancellation: End { isFinal ? .failed("its result came after its cancellation") : self }

        /// Whether this outcome ends the activity, so that no retry follows.
        package var isFinal: Bool {
            switch self {
            case .value, .thrown: true
            case .failed, .postponed, .notBegun: false
            }
        }
    }

    /// What an attempt has left for the next one.
    package struct Checkpoint: Hashable, Codable, Sendable {
        package var attempt: Stamp
        package let bytes: [UInt8]
        /// Whether it differs from the one that its attempt began with. Releases up to 1.6 leave this out.
        package var isProgress: Bool?
    }

    /// The pseudo-method that carries a report to a process of any kind. Without arguments, a call only wakes the
    /// process.
    package static let method: MethodName = "(activity)"

    package let key: String
    package let attempt: Stamp
    package let end: End
    /// Whether a shutdown caused the failure.
    package fileprivate(set) var isInterrupted: Bool?
    package var checkpoint: Checkpoint?
}

/// Decides where a node sends an ``ActivityReport`` next, and when. It goes to the process, or to the process's *outbox
/// drainer*, an internal process that takes over its unfinished sends and activities when it is stopped.
///
/// A stop ends only after the drainer has the pending messages. So an activity that neither of the two has is over.
package struct ActivityReporting: Sendable {
    package enum Answer: Sendable {
        /// The report is committed.
        case taken
        /// No such process exists, or it does not have the activity.
        case notOwed
        /// The call has failed, and is to be retried.
        case missed
        /// This node is leaving, and cannot wake a process that all members knew. It may be asleep or stopped.
        case notWoken
    }

    /// Whether the process's outbox drainer is asked next, and not the process.
    package private(set) var asksDrainer = false
    private let hasDrainer: Bool
    /// The drainer is asked although the process has not said that it lacks the activity.
    private var isUnsure = false
    private let end: Instant
    private var pause = Limits.reportPause.lowerBound

    package init(hasDrainer: Bool, at now: Instant) {
        self.hasDrainer = hasDrainer
        end = now.advanced(by: Limits.reportTimeout)
    }

    /// Handles the answer to one call with the report, and decides on the next call.
    ///
    /// - Parameter isInTransit: the instance on this node has ended, and ``Scheduler/mayPassOn(_:in:)`` holds for it.
    /// - Returns: the pause before the next call; `nil` if there is none.
    package mutating func heard(_ answer: Answer, isInTransit: Bool, at now: Instant) -> Duration? {
        if answer == .taken || now >= end { return nil }
        if exchange(&isUnsure, with: false) {
            asksDrainer = false
        } else if answer == .notWoken, hasDrainer, !asksDrainer {
            (asksDrainer, isUnsure) = (true, true)
            return .zero
        } else if answer == .notOwed {
            asksDrainer = hasDrainer && !asksDrainer
            if asksDrainer { return .zero }
            guard isInTransit else { return nil }
        }
        defer { pause = Backoff.pause(after: pause, in: Limits.reportPause) }
        return pause
    }
}
