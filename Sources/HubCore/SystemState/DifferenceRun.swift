// SPDX-License-Identifier: Apache-2.0

/// Decides for how long a saved state may hold data that its process has removed, and when it is written whole again.
///
/// A save that only appends leaves the earlier bytes in the store. A *run* lasts from the first such save that removes
/// something until the next whole one. Each run has a deadline, and none outlasts its instance.
///
/// A run costs a whole save at its end. So changed states are appended, as differences or beside a much larger system
/// state, only after some changes, and after more of them if the last run was too short to pay.
package struct DifferenceRun: Equatable, Sendable {
    /// When the timer index wakes the entity if its node has not ended the run; `nil` outside a run.
    package private(set) var due: WallTime?
    /// Whether the next snapshot must hold no removed data.
    package private(set) var isEnding = false
    /// How many changed states the run has appended; `nil` if it was not begun for them.
    private var differences: Int?
    private var wholeSavesLeft = Limits.savesBeforeDifferences.lowerBound
    /// How many whole saves follow the next run that does not pay.
    private var pause = Limits.savesBeforeDifferences.lowerBound

    package init() {}

    package var isOpen: Bool { due != nil }

    /// Counts a changed state that could be appended.
    ///
    /// - Returns: whether it should be.
    package mutating func countChange() -> Bool {
        if wholeSavesLeft == 0 { return true }
        wholeSavesLeft -= 1
        return false
    }

    /// Opens a run, unless one is open.
    package mutating func begin(until due: WallTime) { if !isOpen { (self.due, isEnding) = (due, false) } }

    package mutating func countDifferences(_ count: Int) { differences = (differences ?? 0) + count }

    /// Notes that the state was written whole.
    package mutating func ended() {
        (due, isEnding) = (nil, false)
        guard let differences else { return }
        let limits = Limits.savesBeforeDifferences
        let hasPaid = differences >= Limits.payingDifferences
        let (left, pause) = hasPaid ? (0, limits.lowerBound) : (pause, min(2 * pause, limits.upperBound))
        self = DifferenceRun()
        (wholeSavesLeft, self.pause) = (left, pause)
    }

    fileprivate mutating func askToEnd() {
        isEnding = true
        wholeSavesLeft = max(1, wholeSavesLeft)
    }
}

extension Scheduler {
    /// Keeps removed data out of the next snapshot, and has one taken if a run is open. Call this before a snapshot that
    /// may be the instance's last, and when a member joins that cannot read differences.
    package mutating func endDifferences() {
        if differences.isOpen, !differences.isEnding { isChanged = true }
        differences.askToEnd()
    }

    /// Takes over the run that a predecessor has left, in order to end it at once.
    package mutating func adoptDifferences() { differences.begin(until: 0) }

    /// Ends a run a little before it is due, so that other nodes need not try to wake the entity.
    mutating func pollDifferences(_ step: inout Step, at wall: WallTime) {
        guard let due = differences.due, !differences.isEnding, !isOrphan else { return }
        let time = due - (settings.differenceTime / 10).wholeNanoseconds
        if time <= wall { endDifferences() } else { step.ring(at: time) }
    }
}
