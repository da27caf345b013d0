// SPDX-License-Identifier: Apache-2.0

public import Logging
public import ProcessHub

/// Runs a test once without a fault, and then twice for each save that it has made: the process's node crashes just
/// before that save, and just after it. A save that takes several writes gets a third run, with a crash between them.
///
/// `test` makes its fakes and calls `withTestCluster`, so that each run begins anew. The crashed node restarts at once,
/// and the test's calls go on or fail as they would in production.
///
/// Each step is logged before it runs, so a failed expectation follows the line that names its step.
///
/// To check that a timer or a send survives without a further call, advance the clock and look at your fakes before you
/// call the entity again. After a crash, an activity's next attempt comes 5 to 10 seconds later, plus its usual pause.
///
/// Call `settle()` before you cause a fault of your own, because nodes that are starting or leaving are not crashed.
///
/// - Parameters:
///   - only: the one step to run, to repeat a failure.
///   - logger: where the steps are logged, at the level `info`.
///   - name: the test's name in the log.
///   - isolation: the caller's actor, on which `test` runs.
///   - test: must give its processes the same ids in each run.
/// - Returns: the steps at which a node has crashed. Changes that follow each other closely may share a save, so a run
///   may end before its step.
/// - Throws: ``CrashFailure`` if a run with a crash throws, and the error itself if the first run does. `HubError` if no
///   run has reached its step, for example because the hub has neither a store nor replicas.
@discardableResult
public func withCrashAtEverySave(
    only: CrashStep? = nil, logger: Logger = Logger(label: "HubTesting"), name: String = #function,
    isolation: isolated (any Actor)? = #isolation, _ test: () async throws -> Void
) async throws -> [CrashStep] {
    let first = CrashRun(nil)
    if only == nil {
        logger.info("\(name) runs without a crash")
        try await CrashRun.$current.withValue(first) { try await test() }
    }
    var reached: [CrashStep] = []
    for step in only.map({ [$0] }) ?? first.steps {
        try Task.checkCancellation()
        logger.info("\(name) runs with a crash \(step)")
        let run = CrashRun(step)
        do {
            try await CrashRun.$current.withValue(run) { try await test() }
        } catch {
            throw Task.isCancelled ? error : CrashFailure(step: step, error: error)
        }
        if run.hasCrashed {
            reached.append(step)
        } else if !run.steps.contains(where: { $0.process == step.process }) {
            logger.warning("\(name) had no crash, because \(step.process) never saved: use the same ids in each run")
        }
    }
    guard reached.isEmpty else { return reached }
    let why = only.map { "the test has no save \($0.save) of \($0.process)" }
    throw HubError(
        misuse: why ?? "no node has crashed: the test needs a store or replicas, and the same ids in each run")
}

/// The moment at which `withCrashAtEverySave` crashes a node.
public struct CrashStep: Hashable, Sendable, CustomStringConvertible {
    /// Whether the save has reached the store or a replica. In both cases its node has not acted on it.
    public let isAfter: Bool
    private var isDuring = false
    /// Which of the process's saves it is, from 1.
    public let save: Int
    /// The process that saves; for an entity, its reference's `id.child`.
    public let process: ChildID

    /// The step of the run that the current task belongs to; `nil` in the run without a crash.
    public static var current: CrashStep? { CrashRun.current?.step }

    /// The process has made its changes in memory, and they are lost.
    public static func before(save: Int, of process: ChildID) -> CrashStep {
        CrashStep(isAfter: false, save: save, process: process)
    }

    /// The save's first write (the process's next wake-up time, or a part of its journal) is stored, but the state
    /// itself is lost.
    public static func during(save: Int, of process: ChildID) -> CrashStep {
        CrashStep(isAfter: false, isDuring: true, save: save, process: process)
    }

    /// The changes are saved, but no reply, send or activity has followed from them.
    public static func after(save: Int, of process: ChildID) -> CrashStep {
        CrashStep(isAfter: true, save: save, process: process)
    }

    /// The step as Swift code, to pass as `only:`.
    public var description: String {
        ".\(isAfter ? "after" : isDuring ? "during" : "before")(save: \(save), of: \(process.rawValue.debugDescription))"
    }
}

/// A test has thrown in a run with a crash.
public struct CrashFailure: Error, CustomStringConvertible {
    /// Pass it as `only:` to repeat that run alone.
    public let step: CrashStep
    /// What the test threw.
    public let error: any Error

    /// The step and the error.
    public var description: String { "the test failed with a crash \(step): \(error)" }
}
