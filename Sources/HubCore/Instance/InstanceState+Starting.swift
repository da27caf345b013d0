// SPDX-License-Identifier: Apache-2.0

// The start of an instance: from the making of its actor until it serves, or its start fails.
//
// `pause` queues a reason to start no turns, and `ask` begins asynchronous work for the first pause. `step` collects
// the effects. `begin` begins the instance's end. `end` is set if an end was asked for while the actor was being made.

extension InstanceState {
    /// Handles the newly made actor. It ends at once if a stop is pending, stays hidden for a move, or else serves.
    mutating func made(from start: StartingState?, _ step: inout Step) {
        pauses = []
        let isStateOnly = start?.isStopped == true
        if var end {
            guard end.order != nil else { return fail(.nodeLeaves, ending: end, &step) }
            if end.stop != nil { enter(from: start, &step) }
            if isStateOnly, start?.state == nil { end.stop?.hasState = false }
            if !isHidden, !isStateOnly { reportStart(&step) }
            return begin(end, &step)
        }
        if let start, isStateOnly {
            enter(from: start, &step)
            // The stop may need the outbox drainer to start here, so this start must not count as a parallel start.
            step.add(.report(.waits(id(step))))
            return begin(
                InstanceEnd(finishing: .init(leavesKeys: start.leavesKeys, hasState: start.state != nil)), &step)
        }
        guard isHidden else { return serve(from: start, &step) }
        phase = .hidden
        step.effects += [.hide, .report(.made(id(step)))]
    }

    /// Reports the failed start, at most once. That also answers a stop order that waited for the start.
    mutating func fail(_ fault: StartFault, ending: InstanceEnd? = nil, _ step: inout Step) {
        let isNews = reportsEnd
        let isStopped = end?.order != nil
        reportsEnd = false
        if let ending { begin(ending, &step) }
        if isNews { step.add(.report(.failed(id(step), fault))) }
        if isNews, isStopped { step.add(.report(.ended(id(step), .stopped))) }
    }

    /// Stops waiting for the initializer. If that returns after all, its actor is terminated.
    mutating func giveUp(_ fault: StartFault, _ step: inout Step) {
        step.add(.cancelBody)
        fail(fault, &step)
        pauses = []
        note = .end(.failed("its initializer did not return in time"))
        step.add(.forget)
    }

    mutating func open(_ order: OpenOrder, _ step: inout Step) {
        cancelPauses(where: { _ in true }, &step)
        mailbox.take(order.epoch, as: .newLineage)
        var own: HandedState?
        if case .state(let state) = note { own = state }
        pause(.opening(StartingState(order, own: own)))
    }

    /// Handles what the copies returned for an instance that opens: it loads a newer state, fails, retries or serves.
    mutating func recovered(_ recovery: Recovery, _ step: inout Step) {
        guard case .opening(var start)? = pauses.first?.purpose else { return }
        _ = start.take(recovery)
        switch recovery {
        case .run(let copy?, _, _):
            start.isUnbroken = false
            pauses[0].purpose = .opening(start)
            ask(.give(copy.state), &step)
        case .run where start.own != nil: done("it was stopped after the state that moved", &step)
        // A moved state may have updates that no other has, so it runs, and saves nothing until that is resolved.
        case .retry(let epoch) where start.own == nil:
            step.add(.report(.outdated(id(step), by: epoch)))
            done(StartingState.outranked, &step)
        case .unreachable where !start.isHandedOver: wait(for: .over, until: step.after(Limits.settleTime))
        default: serve(from: start, &step)
        }
    }

    /// Restores the mailbox from the starting state, and sets up the system state and the copies.
    private mutating func enter(from start: StartingState?, _ step: inout Step) {
        if let start, let copy = start.state?.mailbox {
            let lineage: Continuation = start.isUnbroken ? .unbroken : .newLineage
            mailbox = Mailbox(continuing: copy, under: mailbox.epoch, as: lineage, concurrent: step.facts.isConcurrent)
        }
        hasServed = true
        step.add(.enter(start))
    }

    /// Lets calls reach the instance, unless its initializer has already asked to stop, and reports the start.
    mutating func serve(from start: StartingState?, _ step: inout Step) {
        cancelPauses(where: { _ in true }, &step)
        enter(from: start, &step)
        if isHidden, step.facts.hearsRole { pause(.roleChange(.active)) }
        phase = .serving
        note = .none
        isHidden = false
        if isStopAsked, step.facts.hasSystemState {
            _ = mailbox.retire()
            step.add(.postponeStop)
        }
        if isStopAsked, !mailbox.isRetired { begin(.asked, &step) } else { step.add(.publish) }
        reportStart(&step)
    }

    private mutating func reportStart(_ step: inout Step) {
        isReportingStart = true
        step.add(.reportStart)
    }
}
