// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// The large states of the profile `differences`, and the checks that differences do not outlast their time. A wrong
// difference needs no check of its own: the state cannot be read then, and its updates count as lost.
//
// A *difference* is saved instead of a whole state, and has only what has changed. A *run* is a whole state with the
// differences that follow it. It must end in time, and before its instance sleeps or moves.

enum LargeState {
    /// Replaces ``Limits/differenceTime``, which is longer than a simulation.
    static let differenceTime: Duration = .seconds(4)

    private static let noise: [UInt8] = {
        var random = SeededGenerator(seed: 1)
        return (0..<4 * Limits.leastDifferenceBytes).map { _ in UInt8(truncatingIfNeeded: random.next()) }
    }()

    /// The state's number, and a window of noise that slides, grows and has an edit in it. Now and then it all changes.
    static func bytes(of state: CallChecker.State) -> [UInt8] {
        let number = Int(state)
        let start = number % 97 + (number % 41 == 0 ? 2 * Limits.leastDifferenceBytes : 0)
        var window = Array(noise[start..<start + Limits.leastDifferenceBytes + number % 61])
        window[number % window.count] ^= 1
        return CallChecker.bytes(of: state) + window
    }
}

extension HandedState {
    /// The end of its first frame, if it has differences. That identifies their run.
    fileprivate var run: [UInt8]? {
        guard isJournal, (try? FramedStateContents(self))?.hasDifferences == true else { return nil }
        let end = FramedStateForm.baseBytes(of: self)
        return content(in: end - 8..<end)
    }
}

extension HostedHub {
    var hasLargeStates: Bool { world.plan.conditions.hubs.hasLargeStates }

    /// Takes a snapshot for a save, a move or the instance's end.
    func takeState(of number: UInt64) -> HandedState? {
        let isLast = instances[number]?.life.isHandingOver == true
        if isLast, world.meddler?.differenceBug != .keepsAtEnd { change(schedulerOf: number) { $0.endDifferences() } }
        guard let state = instances[number]?.snapshot(at: now) else { return nil }
        guard instances[number]?.systemState?.isJournaled == false else { return state }
        if hasLargeStates, state.run != nil { world.coverage.reach(.systemState(.difference)) }
        if isLast, (try? FramedStateContents(state))?.needsCompaction(isJournaled: false, hasSecrets: false) == true {
            complain(.erased, "the last state of instance \(number) has differences, or other removed data")
        }
        if instances[number]?.systemState?.writer.scheduler.differences.isOpen == true {
            wakeScheduler(number, after: 0)
        }
        return state
    }

    /// Checks the store for an instance that falls asleep without a last save.
    func checkHasNoDifferences(_ instance: InstanceID) {
        guard hasLargeStates, let stored = store.state(of: instance.child, at: 0),
            stored.epoch == instance.epoch, stored.state.run != nil
        else { return }
        complain(.erased, "\(instance.child) falls asleep with differences")
    }
}

extension HubWorld {
    func auditDifferences(on hub: HostedHub) {
        guard hub.hasLargeStates else { return }
        var runs: [[UInt8]: Time] = [:]
        for child in hub.store.states.keys.sorted() {
            guard let run = hub.store.state(of: child, at: 0)?.state.run else { continue }
            let seen = differenceRuns[run] ?? now
            runs[run] = seen
            guard let fault = liveness?.waits(since: seen + Time(LargeState.differenceTime), at: now) else { continue }
            hub.complain(.overdue, "the end of the differences of \(child) \(fault)")
        }
        differenceRuns = runs
    }
}
