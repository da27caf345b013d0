// SPDX-License-Identifier: Apache-2.0

/// Decides the steps of one restore, after its file was checked.
///
/// The driver ends each step for all processes before it reports, so that no old process meets a restored one, and no
/// restored process acts before the others are there. All that a step relies on is in the stores, so a new machine on any
/// node can repeat a restore that has failed.
package struct RestoreMachine: Sendable {
    package enum Existing: Sendable { case refuse, keep, overwrite, removeAll }

    package enum Step: Sendable {
        /// Fail if one of the processes exists. → close, findReceivers
        case checkVacant
        /// Keep callers and senders out. → checkVacant, clear, stop, findReceivers
        case close
        /// Stop all processes of the hubs. → stop
        case clear
        /// Stop the processes of the backup, and discard their sends. → stop, findReceivers
        case stop
        /// Tell ``RestoredSends`` which receivers the backup has, and which exist. → save
        case findReceivers
        /// Save the states, with the sends given up that may have arrived. Sleepers lack their due times. → record
        case save
        /// Record those that do not sleep as desired, in the stores only. → release, open
        case record
        /// Give the sleepers their due times. → open, unless it has come after that
        case release
        /// Start what is recorded, and let callers in. → release, unless it has come after that
        case open
    }

    package enum Answer: Sendable {
        case done
        /// A member of an earlier release stays open.
        case closed(onAllMembers: Bool)
        case stopped(Int)
    }

    /// `nil` once the restore is complete.
    package private(set) var step: Step?
    private let existing: Existing
    /// `nil` until the hubs are closed.
    private var areAllClosed: Bool?
    private var stopRounds = 0

    package init(_ existing: Existing) {
        self.existing = existing
        step = existing == .refuse ? .checkVacant : .close
    }

    /// Whether a failure of the step opens the hubs that the restore has closed. After a write they stay closed.
    package var reopensOnFailure: Bool {
        step == .close || step == .checkVacant || (step == .findReceivers && stopRounds == 0)
    }

    package mutating func heard(_ answer: Answer) {
        switch answer {
        case .done: break
        case .closed(let onAllMembers): areAllClosed = onAllMembers
        case .stopped(let count):
            stopRounds += 1
            // A process that is not stopped yet may start one that is.
            if count > 0, stopRounds < Limits.restoreStopRounds { return }
        }
        step = step.flatMap(next(after:))
    }

    private func next(after step: Step) -> Step? {
        switch (step, existing) {
        case (.checkVacant, _): areAllClosed == nil ? .close : .findReceivers
        // A caller may have started one since the first look.
        case (.close, .refuse): .checkVacant
        case (.close, .removeAll): .clear
        case (.close, .overwrite), (.clear, _): .stop
        case (.close, .keep), (.stop, _): .findReceivers
        case (.findReceivers, _): .save
        case (.save, _): .record
        // A member that is not closed wakes a sleeper as soon as that has its due time.
        case (.record, _): areAllClosed == true ? .release : .open
        case (.release, _): areAllClosed == true ? .open : nil
        case (.open, _): areAllClosed == true ? nil : .release
        }
    }
}
