// SPDX-License-Identifier: Apache-2.0

/// The bugs that are not mended yet. Each has a scenario of its name in `Simulation/KnownBugs`, which must fail.
///
/// A checker that recognises one names it in its complaint. The run then counts the bug and goes on.
package enum KnownBug: String, CaseIterable, Sendable {
    case mergeRepeatsTimer = "merge-repeats-timer"
    case mergeRepeatsSend = "merge-repeats-send"
    case mergeRepeatsActivity = "merge-repeats-activity"
    case stoppedEntityReturns = "stopped-entity-returns"
    case stopRewindsReader = "stop-rewinds-reader"
    case stopAfterMoveDelaysStart = "stop-after-move-delays-start"
    case stopSkipsSave = "stop-skips-save"
    case sleepHidesStop = "sleep-hides-stop"
    case lateReader = "late-reader"
    case movesStarveCall = "moves-starve-call"
    case timerBacklog = "timer-backlog"
    case staleLookup = "stale-lookup"
    case startMissesSleep = "start-misses-sleep"
    case restartsDelayHeir = "restarts-delay-heir"
    case unsavedStateSetAside = "unsaved-state-set-aside"

    /// Words of the violation that ends its scenario, if no checker can tell that violation from a new bug.
    var symptom: String? {
        switch self {
        case .stoppedEntityReturns: "at 19s: expect"
        case .stopSkipsSave: "neither delivered nor reported"
        case .lateReader: "rests at event"
        case .movesStarveCall: "passes its deadline, and processes only moved"
        case .timerBacklog: "is owed and was never executed"
        case .staleLookup: "readers find"
        case .startMissesSleep: "after the last fault"
        case .restartsDelayHeir: "without any fault"
        case .unsavedStateSetAside: "is set aside"
        default: nil
        }
    }
}
