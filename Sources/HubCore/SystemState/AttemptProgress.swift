// SPDX-License-Identifier: Apache-2.0

/// Follows one attempt of an activity on the node that runs it. It decides when the attempt's time is up, and when its
/// latest *checkpoint*, the value that a later attempt resumes from, is sent to its process.
///
/// One checkpoint is under way at a time, and those made meanwhile replace each other. The attempt's last report has
/// the latest one. Output that comes after that is dropped, so followers never see more than the checkpoint covers.
package struct AttemptProgress: Sendable {
    package let attempt: ActivityAttempt
    package let began: Instant
    private let deadline: Duration
    private let silence: Duration?
    /// When the attempt began, or last gave output or a checkpoint.
    private var lastSign: Instant
    private var latest: ActivityReport.Checkpoint?
    private var isUnsaved = false
    /// Whether a save is scheduled or under way.
    private var isSaving = false
    private var hasEnded = false

    package init(_ attempt: ActivityAttempt, deadline: Duration, silence: Duration?, at now: Instant) {
        self.attempt = attempt
        self.deadline = deadline
        self.silence = silence
        began = now
        lastSign = now
    }

    /// When to ask ``timeout(at:)`` next; `nil` once the attempt has ended.
    package var nextCheck: Instant? {
        hasEnded ? nil : min(began.advanced(by: deadline), silence.map(lastSign.advanced) ?? .distantFuture)
    }

    /// The failure to end the attempt with, if one of its deadlines has passed.
    package func timeout(at now: Instant) -> ActivityReport? {
        if began.duration(to: now) >= deadline {
            return attempt.report(.failed("no answer within its deadline of \(deadline)"))
        }
        guard let silence, lastSign.duration(to: now) >= silence else { return nil }
        return attempt.report(.failed("no output or checkpoint for \(silence)"))
    }

    /// Notes a value of the attempt's output, and returns whether followers may see it.
    package mutating func gaveOutput(at now: Instant) -> Bool {
        lastSign = now
        return !hasEnded
    }

    /// Keeps a checkpoint.
    ///
    /// - Returns: whether to call ``beginSave()`` after ``Limits/checkpointPause``.
    package mutating func made(checkpoint bytes: [UInt8], at now: Instant) -> Bool {
        guard gaveOutput(at: now), bytes != latest?.bytes else { return false }
        latest = ActivityReport.Checkpoint(
            attempt: attempt.stamp, bytes: bytes, isProgress: bytes != attempt.send.call.checkpoint)
        isUnsaved = true
        return !exchange(&isSaving, with: true)
    }

    /// Returns the report to send once, followed by ``saveEnded(isMissed:)``; `nil` if the attempt has ended.
    ///
    /// The report ends no attempt, because it names none. So a release without checkpoints ignores it.
    package mutating func beginSave() -> ActivityReport? {
        if hasEnded { return nil }
        isUnsaved = false
        return ActivityReport(
            key: attempt.send.receiver.child.rawValue, attempt: .zero, end: .notBegun, checkpoint: latest)
    }

    /// - Returns: whether to call ``beginSave()`` again after ``Limits/checkpointPause``.
    package mutating func saveEnded(isMissed: Bool) -> Bool {
        isSaving = (isUnsaved || isMissed) && !hasEnded
        return isSaving
    }

    /// Ends the attempt, and returns its last report with the latest checkpoint. A result needs none.
    package mutating func end(with report: ActivityReport) -> ActivityReport {
        hasEnded = true
        if case .value(let bytes) = report.end, !bytes.isEmpty { return report }
        var report = report
        report.checkpoint = latest
        return report
    }
}
