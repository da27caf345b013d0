// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Simulates activities, the work that a process has an outside service do. The process asks its node for a permit,
// which limits how many attempts run at once. It then saves a *claim* to the next attempt, and the service runs it. The
// result goes to the process or, if that has stopped, to its outbox drainer, the system process that finishes its
// pending work.
//
// The ``ActivityLedger`` checks the outcome. A parameter `number` identifies an instance on this hub. `orphans` has the
// schedulers of ended instances that still have work. Here a *call-back* is the call of an answer method.

/// A process that waits for a permit to run an activity.
struct ActivityHolder: Hashable {
    let child: ChildID
    /// The number of its instance, if that has ended.
    let orphan: UInt64?
}

extension HostedHub {
    /// At random, makes the running method request an activity, at times after cancelling its previous one.
    func mayPerform(in number: UInt64) {
        guard storeChance.below(6) == 0, let instance = instances[number], !instance.life.isStopAsked,
            let owed = instance.systemState?.writer.scheduler.state, !owed.isStopAsked
        else { return }
        if storeChance.below(4) == 0, let send = owed.allSends.last(where: \.isActivity) {
            world.activities.entries[CallChecker.state(in: send.call.arguments)]?.mayBeCancelled = true
            change(schedulerOf: number) { $0.cancel(activity: send.receiver.child.rawValue, in: id) }
        }
        addActivity(in: number)
    }

    /// Makes an instance request an activity, usually with a call-back for the result.
    func addActivity(in number: UInt64) {
        guard let instance = instances[number] else { return }
        let child = instance.id.child
        let key = world.calls.begin(child, of: self)
        let name = storeChance.pick(ActivityLedger.terms.keys.sorted())
        let then = storeChance.below(3) > 0 ? world.calls.begin(child, of: self) : nil
        world.activities.entries[key] = ActivityLedger.Entry(
            name: name, sender: child, increment: instance.state, madeAt: world.now, then: then)
        world.note(call: key, self, "is an activity \(name) of state \(instance.state) of \(child)")
        change(schedulerOf: number) { scheduler in
            try? scheduler.send(
                SavedCall(name, CallChecker.bytes(of: key)), to: Receiver(ChildID("\(key)"), of: id, kind: .activity),
                start: nil, then: then.map { CallBack(SavedCall("done", CallChecker.bytes(of: $0)), answerAt: .max) })
        }
    }

    /// Does what the instance's scheduler asks: begins attempts, reports those that will not begin, and queues for
    /// permits.
    func perform(_ step: Scheduler.Step.Activities, of child: ChildID, in number: UInt64) {
        for attempt in step.attempts { begin(attempt, of: child, in: number) }
        for attempt in step.unbegun { end(attempt, attempt.report(.notBegun), of: child, in: number) }
        for name in step.asks {
            let holder = ActivityHolder(child: child, orphan: orphans[number] == nil ? nil : number)
            let behind = activityQueues[name, default: ActivityQueue(permits: ActivityLedger.permits)].ask(holder)
            if behind > 0 { change(schedulerOf: number) { $0.waits(for: name, behind: behind, at: wall) } }
            wakeScheduler(number, after: 0)
            offerPermits(of: name)
        }
    }

    /// Reports the attempts that an ending instance has claimed as not begun, which frees their permits.
    func giveBackClaims(of number: UInt64) {
        guard let child = instances[number]?.id.child else { return }
        for attempt in change(schedulerOf: number, { $0.takeClaims() }) ?? [] {
            later(.resumes { $0.end(attempt, attempt.report(.notBegun), of: child, in: number) }, after: 0)
        }
    }

    /// Offers each free permit to the next waiting process, and first calls that process if it does not run here.
    private func offerPermits(of name: MethodName) {
        while let holder = activityQueues[name]?.offer() {
            guard holder.orphan == nil, open[holder.child] == nil else {
                claim(name, for: holder)
                continue
            }
            tell(holder.child, nil) { hub, _ in
                hub.claim(name, for: holder)
                hub.offerPermits(of: name)
            }
        }
    }

    /// Lets a process claim an attempt with the permit that it was offered. The permit is declined if it cannot.
    private func claim(_ name: MethodName, for holder: ActivityHolder) {
        activityQueues[name]?.found(holder)
        let stamp = Stamp(time: resident.mint(), incarnation: node.incarnation)
        guard let number = holder.orphan ?? open[holder.child],
            change(schedulerOf: number, { $0.claim(name, as: stamp, at: now, wall: wall) }) == true
        else { return activityQueues[name]?.declined() ?? () }
        wakeScheduler(number, after: 0)
    }

    /// Plays the outside service: ends the attempt after a random time, with a random result. Meanwhile three of four
    /// attempts make checkpoints. Only the others may ask to wait.
    private func begin(_ attempt: ActivityAttempt, of child: ChildID, in number: UInt64) {
        let key = CallChecker.state(in: attempt.send.call.arguments)
        world.note(call: key, self, "begins attempt \(attempt.number)")
        world.activities.begin(attempt, key, on: self)
        let away = ActivityReport.End.failed("\(attempt.stamp) is away")
        let progresses = (key + attempt.number) % 4 != 0
        let busy = progresses ? away : .postponed("busy", until: wall.later(by: .milliseconds(200)))
        let ends: [ActivityReport.End] = [.value([0]), .value([0]), .thrown([0], "declined"), away, busy]
        let result = storeChance.pick(ends)
        if progresses || result == busy { world.activities.entries[key]?.excusable += 1 }
        if case .value = result { world.activities.entries[key]?.hasSucceeded = true }
        // Each activity is interrupted at most once, so that it ends within the ledger's timeout.
        let isInterrupted = !result.isFinal && key % 3 == 0 && world.activities.entries[key]?.wasInterrupted == false
        if isInterrupted { world.activities.entries[key]?.wasInterrupted = true }
        let report = isInterrupted ? attempt.interruption : attempt.report(result)
        let longest: Time = .milliseconds(storeChance.pick([20, 20, 20, 200, 2_000]))
        let time = storeChance.within(0...longest)
        guard progresses else { return later(.resumes { $0.end(attempt, report, of: child, in: number) }, after: time) }
        world.activities.progress[attempt.stamp] = AttemptProgress(
            attempt, deadline: .seconds(2), silence: nil, at: now)
        for share in 1...2 {
            later(.resumes { $0.checkpoint(attempt, of: child, pause: time / 4) }, after: time * Time(share) / 3)
        }
        later(.resumes { $0.finish(attempt, report, of: child, in: number) }, after: time)
    }

    /// Makes a checkpoint. Its save follows after `pause`, because the attempts here are shorter than the real pause.
    private func checkpoint(_ attempt: ActivityAttempt, of child: ChildID, pause: Time) {
        guard world.activities.progress[attempt.stamp] != nil else { return }
        let (bytes, now) = (world.activities.makeCheckpoint(of: attempt), now)
        guard world.activities.progress[attempt.stamp]?.made(checkpoint: bytes, at: now) == true else { return }
        saveCheckpoint(of: attempt, of: child, after: pause)
    }

    private func saveCheckpoint(of attempt: ActivityAttempt, of child: ChildID, after pause: Time) {
        let ended = { (hub: HostedHub, answer: ActivityReporting.Answer) in
            guard hub.world.activities.progress[attempt.stamp]?.saveEnded(isMissed: answer != .taken) == true else {
                return
            }
            hub.saveCheckpoint(of: attempt, of: child, after: pause + .milliseconds(10))
        }
        let save = { (hub: HostedHub) in
            guard let report = hub.world.activities.progress[attempt.stamp]?.beginSave() else { return }
            hub.tell(child, report) { hub, answer in
                guard answer == .notOwed, hub.drainer(of: child) != nil else { return ended(hub, answer) }
                hub.tell(child.drainer, report, ended)
            }
        }
        later(.resumes(save), after: pause)
    }

    /// Ends an attempt that has run, with a checkpoint that only its last report can carry.
    private func finish(_ attempt: ActivityAttempt, _ result: ActivityReport, of child: ChildID, in number: UInt64) {
        guard var progress = world.activities.progress.removeValue(forKey: attempt.stamp) else { return }
        let bytes = world.activities.makeCheckpoint(of: attempt, failingWith: result.end.failure)
        _ = progress.made(checkpoint: bytes, at: now)
        end(attempt, progress.end(with: result), of: child, in: number)
    }

    private func end(_ attempt: ActivityAttempt, _ result: ActivityReport, of child: ChildID, in number: UInt64) {
        world.note(call: CallChecker.state(in: attempt.send.call.arguments), self, "ends an attempt: \(result.end)")
        activityQueues[attempt.send.call.method]?.free()
        offerPermits(of: attempt.send.call.method)
        report(result, ActivityReporting(hasDrainer: drainer(of: child) != nil, at: now), of: child, in: number)
    }

    /// Delivers an attempt's result to whichever process now has the activity, and retries as `reporting` says.
    private func report(_ report: ActivityReport, _ reporting: ActivityReporting, of child: ChildID, in number: UInt64)
    {
        if orphans[number] != nil, change(schedulerOf: number, { $0.heard(report, in: id, at: wall) }) == true {
            return wakeScheduler(number, after: 0)
        }
        tell(reporting.asksDrainer ? child.drainer : child, report) { hub, answer in
            var reporting = reporting
            let isInTransit = hub.orphans[number]?.scheduler.mayPassOn(report, in: hub.id) == true
            guard let pause = reporting.heard(answer, isInTransit: isInTransit, at: hub.now) else { return }
            hub.later(
                .resumes { [reporting] in $0.report(report, reporting, of: child, in: number) }, after: Time(pause))
        }
    }

    /// Calls a process with a report. Without a report, the call only wakes it.
    private func tell(
        _ child: ChildID, _ report: ActivityReport?, _ goOn: @escaping (HostedHub, ActivityReporting.Answer) -> Void
    ) {
        let number = world.calls.begin(child, of: self)
        world.activities.reports[number] = report
        call(child, number, for: .activity(goOn))
    }

    /// Handles such a call in the receiving instance, and records whether its scheduler accepted the report.
    func takeReport(_ call: Int, in number: UInt64) {
        noteCall(in: number, runs: false)
        guard var report = world.activities.reports[call] else { return }
        world.meddler?.change(&report)
        world.activities.results[call] = change(schedulerOf: number) { $0.heard(report, in: id, at: wall) }
    }

    func answer(toReport call: OngoingCall, _ end: CallChecker.End) -> ActivityReporting.Answer {
        guard end == .answered else { return call.isReceiverUnknown ? .notOwed : .missed }
        return world.activities.results[call.number] == true ? .taken : .notOwed
    }
}
