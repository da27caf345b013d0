// SPDX-License-Identifier: Apache-2.0

// The end of an instance: its turns and body end, its last state is copied, `terminate` runs, and the end is reported.
//
// The *body* is the process's `run()`. `pause` queues a reason to start no turns, and `ask` begins asynchronous work
// for the first pause. `step` collects the effects. `note` keeps the `end` once that is known. A *gentle* end lets the
// running turns finish before it cancels them.

extension InstanceState {
    func shutdown(_ step: Step) -> Duration { end?.order?.shutdown ?? step.facts.shutdown }

    mutating func stop(_ order: StopOrder, _ step: inout Step) {
        var end = InstanceEnd(order)
        // If the process's own code (`isOwn`) or one of its turns (`isAwaited`) waits for this stop, that code is not
        // cancelled, and is released early. Otherwise each would wait for the other.
        let mayBeOwn = phase != .serving || [.stopped, .withAncestor, .superseded(nil)].contains(order.cause)
        let isOwn = step.facts.awaitsOwnStop && mayBeOwn
        let isAwaited = order.chain.contains(where: mailbox.runs)
        if isOwn || isAwaited { end.isGentle = true }
        // An ancestor's stop is not certain yet. It goes on without this instance, whose code is released afterwards.
        let staysBlocked = isOwn && order.cause == .withAncestor
        switch phase {
        case _ where !reportsEnd: step.add(.report(.ended(order.instance, .stopped)))
        case .making: note = .end(end)
        case .serving where order.savesState:
            // No redirect yet: a node that knew the next epoch would reject this instance's last state.
            if step.facts.copies != .none { end.refusal = .notHere }
            cancelPauses(where: { _ in true }, &step)
            pause(.lingering(end), until: step.after(order.shutdown))
        case .hidden, .serving:
            begin(end, &step)
            if isAwaited || staysBlocked { step.add(.report(.letGo(order.instance))) }
        case .ending: if isAwaited, order.savesStop { step.add(.report(.letGo(order.instance))) }
        case .ended: break
        }
        if isOwn, !staysBlocked { step.add(.releaseOwnStop) }
    }

    /// Handles news of the process's children, and goes on with a stop request that has waited for them.
    mutating func children(_ stage: ParentOrder.Children, _ step: inout Step) {
        areChildrenEnding = stage != .goOn
        step.add(.holdReports(areChildrenEnding))
        guard stage != .areEnding else { return }
        let isDue = exchange(&ownStop, with: .unhindered) == .isDue
        if isDue || wasStopPostponed { stopAsked(isPostponed: !isDue, &step) }
    }

    /// Ends an instance whose body has thrown. Its running turns finish first.
    mutating func bodyThrew(_ why: String, _ step: inout Step) {
        var end = InstanceEnd.failed(why)
        end.isGentle = true
        end.keepsState = step.facts.keepsStateAfterFailure
        // Another end may replace a lingering one, and would then save a state that its kind distrusts.
        guard end.keepsState || !step.facts.handsOver else { return begin(end, &step) }
        cancelPauses(where: { _ in true }, &step)
        pause(.lingering(end), until: step.after(shutdown(step)))
    }

    /// Handles the process's own request to stop. Its system state first *postpones* the stop until its sends are
    /// delivered, and then asks again with `isPostponed` false.
    mutating func stopAsked(isPostponed: Bool?, _ step: inout Step) {
        guard phase != .ended else { return }
        // The postponed request is part of the last state, so the next instance acts on it, unless that is lost.
        if isPostponed == true, awaitsLastState(step) { return }
        if phase == .ending, wasStopPostponed || end?.stop != nil { return }
        if ownStop != .unhindered, phase == .serving, let isPostponed, !isHandingOver {
            if isPostponed { wasStopPostponed = true } else { ownStop = .isDue }
            isStopAsked = !wasStopPostponed
            return
        }
        // The move's target would fence out this instance's save of the stop, so the stop is left to the target.
        if wasStopPostponed, isPostponed == false, let move = pauses.first, move.isMove, case .over = move.stage {
            isStopAsked = false
            isStopLeftToTarget = true
            return
        }
        isStopAsked = true
        guard phase == .serving else { return }
        guard let isPostponed else { return step.effects += [.refuse(mailbox.retire(), .notHere), .postponeStop] }
        guard isPostponed else { return begin(wasStopPostponed ? InstanceEnd(finishing: .init()) : .asked, &step) }
        if let move = pauses.first, move.isMove {
            // A snapshot that was taken earlier lacks the stop request. If it has been sent to the target already, only
            // ending this instance can stop the process.
            switch move.stage {
            case .over where !wasStopPostponed: return begin(.asked, &step)
            case .taking, .labelling, .copies: abort(0, .busy, &step)
            default: break
            }
        }
        isStopAsked = false
        wasStopPostponed = true
        step.add(.refuse(mailbox.retire(), .notHere))
    }

    /// Whether it is ending, and will copy its state once its turns are over.
    private func awaitsLastState(_ step: Step) -> Bool {
        guard phase == .ending, hasServed, end?.copiesLastState(step.facts, isStopAsked: false) == true else {
            return false
        }
        return switch pauses.first?.stage {
        case .turns?, .cancelledTurns?: true
        default: false
        }
    }

    /// Begins the instance's end. Every end begins here, and only the first counts.
    ///
    /// - Parameter due: when the turns of a gentle end are cancelled, if they have already had some of their time.
    mutating func begin(_ end: InstanceEnd, by due: Instant? = nil, _ step: inout Step) {
        guard phase < .ending else { return }
        cancelPauses(where: { _ in true }, &step)
        phase = .ending
        note = .end(end)
        step.add(.withdraw(end, isAwaited: !isHidden && (end.refusal == .notHere || end.savesState || end.stop != nil)))
        if case let refused = mailbox.stop().refused, !refused.isEmpty { step.add(.refuse(refused, end.refusal)) }
        pause(.end, until: due ?? step.after(shutdown(step)))
        if !end.isGentle { cancelTurns(within: shutdown(step), &step) }
    }

    mutating func cancelTurns(within time: Duration, _ step: inout Step) {
        if mailbox.runningCount > 0 { step.add(.cancelTurns(mailbox.runningTurns)) }
        wait(for: .cancelledTurns, until: step.after(time))
    }

    /// If the instance has lost a conflict, takes its state for the survivor to merge. Then goes on to the last save.
    mutating func leaveDuplicateState(_ step: inout Step) {
        guard end?.leavesState == true, step.facts.handsOver else { return copyLastState(&step) }
        let copy = MailboxCopy(epoch: mailbox.epoch, version: mailbox.version, since: mailbox.epoch)
        ask(.takeDuplicateState(copy), as: .duplicate, within: Limits.handoverTime, &step)
    }

    /// Takes the last state if that is needed and no code is still running, and otherwise goes on to `terminate`.
    mutating func copyLastState(_ step: inout Step) {
        if let stop = end?.stop, !stop.hasState || step.facts.copies == .none {
            return terminate(isLastStateCopied: true, &step)
        }
        guard hasServed, let end,
            end.stop != nil || end.copiesLastState(step.facts, isStopAsked: isStopAsked)
                || (end.leavesStateToHub(step.facts) && !isStopAsked)
        else { return terminate(isLastStateCopied: nil, &step) }
        if isQuiet { take(&step) } else { terminate(isLastStateCopied: false, &step) }
    }

    /// Runs the process's `terminate`, if any. `isLastStateCopied` is `nil` if the copies do not need the last state.
    mutating func terminate(isLastStateCopied: Bool?, _ step: inout Step) {
        guard var end else { return }
        if let isLastStateCopied {
            end.isLastStateCopied = isLastStateCopied && (end.stop == nil || step.facts.isOwned)
            if !isLastStateCopied, end.reason == .idle {
                end.exit = .failed("its state could not be stored before sleeping")
            }
            note = .end(end)
        }
        guard step.facts.terminates, end.reason != .promoted else { return passOnPendingMessages(&step) }
        if isHidden || step.facts.isPassive { ownsEpoch = false }
        ask(.terminate(end), within: shutdown(step), &step)
    }

    /// Hands the pending messages to the outbox drainer. This comes after `terminate`, which may add sends.
    mutating func passOnPendingMessages(_ step: inout Step) {
        guard let end, end.stop != nil else { return finish(&step) }
        guard end.isLastStateCopied else {
            step.add(.warn(.stopNotSaved))
            return finish(&step)
        }
        guard step.facts.hasSystemState else { return passedOnPendingMessages(nil, &step) }
        ask(.passOnPendingMessages, as: .pendingMessages, within: Limits.stopStep, &step)
    }

    mutating func passedOnPendingMessages(_ failure: String?, _ step: inout Step) {
        guard var end else { return }
        if let failure { step.add(.warn(.pendingMessagesNotPassedOn(failure))) }
        end.stop?.isFinished = failure == nil
        note = .end(end)
        finish(&step)
    }

    /// Ends an instance whose thread is stuck. None of its code is called again, or waited for.
    mutating func endStuckInstance(_ code: HubError.Code, _ why: String, _ step: inout Step) {
        switch phase {
        case .making: return giveUp(StartFault(code, why), &step)
        case .hidden: fail(StartFault(code, why), ending: .failed(why), &step)
        case .serving: begin(.failed(why), &step)
        case .ending: if end?.stop == nil { note = .end(.failed(why)) }
        case .ended: return
        }
        finish(&step)
    }

    private mutating func finish(_ step: inout Step) {
        guard let end else { return }
        remove(0)
        phase = .ended
        // A stop request from the initializer counts only once this instance has served, and so has the state.
        let isStopAsked = isStopAsked && hasServed
        if end.reason != .promoted {
            let remains = end.remains(step.facts, hasStarted: reportsEnd, isHidden: isHidden, isStopAsked: isStopAsked)
            step.add(.leave(remains))
        }
        if let stop = end.stop {
            return reportEnd([.stopEnded(id(step), end.exit, isFinished: stop.isFinished)], &step)
        }
        let sleeps = end.reason == .idle && end.exit == .normal && !isStopAsked
        var reports: [InstanceReport] = [sleeps ? .slept(id(step)) : .ended(id(step), isStopAsked ? .normal : end.exit)]
        if let kept = end.kept, !isStopAsked { reports.insert(.kept(id(step), kept, step.facts.kind), at: 0) }
        reportEnd(reports, &step)
    }

    /// Reports the end, but never before the start. Orders reach the instance until then, so that no other answer
    /// overtakes the report.
    mutating func reportEnd(_ reports: [InstanceReport], _ step: inout Step) {
        guard !isReportingStart else { return note = .owed(reports) }
        if reportsEnd { for report in reports { step.add(.report(report)) } }
        reportsEnd = false
        note = .none
        step.add(.forget)
    }
}
