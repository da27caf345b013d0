// SPDX-License-Identifier: Apache-2.0

// The pauses of an instance. They queue, and the first one goes through its stages, such as taking a snapshot.
//
// A *pause* is anything that keeps new turns from starting. The *body* is the process's `run()`, and `isQuiet` means
// that neither it nor a turn runs. `work` is the id of the awaited result, and `step` collects the effects.

extension InstanceState {
    mutating func pause(_ purpose: Purpose, until due: Instant? = nil) {
        pauses.append(Pause(purpose: purpose, due: due))
        _ = mailbox.seal()
    }

    /// Cancels the matching pauses, and reports a cancelled snapshot or merge. A move is answered by what cancels it.
    mutating func cancelPauses(where isLifted: (Pause) -> Bool, _ step: inout Step) {
        while let index = pauses.firstIndex(where: isLifted) {
            if pauses[index].isTaking { step.add(.cancelTaking) }
            switch pauses[index].purpose {
            case .snapshot, .merge: abort(index, .busy, &step)
            default: remove(index)
            }
        }
    }

    mutating func remove(_ index: Int) {
        if index == 0 { work &+= 1 }
        pauses.remove(at: index)
    }

    /// Moves the first pause to a stage, with an optional timeout. Results of its earlier work are then ignored.
    mutating func wait(for stage: Stage, until due: Instant? = nil) {
        work &+= 1
        pauses[0].stage = stage
        pauses[0].due = due
    }

    mutating func ask(
        _ asked: InstanceEffect.Work, as stage: Stage = .working, within time: Duration? = nil, _ step: inout Step
    ) {
        wait(for: stage, until: time.map(step.after))
        step.add(.begin(asked, work))
    }

    /// Pauses for a move. If the body is overdue, calls go on, and the pause begins when the body has ended.
    mutating func seal(_ order: SealOrder, _ step: inout Step) {
        note = .none
        if pauses.contains(where: \.isReverting) { return step.add(.report(.notSealed(order.instance, .reverts))) }
        cancelPauses(where: { $0.isMove || $0.isSnapshot }, &step)
        if isBodyOverdue, isBodyRunning { return note = .waitingMove(order, until: step.after(Limits.overdueBody)) }
        pause(.move(order), until: step.after(order.retention))
    }

    mutating func giveUpWaitingMove(_ fault: SealFault, _ step: inout Step) {
        guard let move = waitingMove else { return }
        note = .none
        step.add(.report(.notSealed(move.order.instance, fault)))
    }

    /// Advances the first pause if the turns or the body that it waits for have ended. Returns whether it did.
    mutating func proceed(_ step: inout Step) -> Bool {
        let facts = step.facts
        let isBusy = mailbox.runningCount > 0
        switch (pauses[0].purpose, pauses[0].stage) {
        // The turns of a concurrent kind may overlap for ever, so its snapshot does not wait for them to end.
        case (.snapshot, .turns) where facts.isConcurrent && facts.hasSystemState:
            ask(.awaitSystemState, as: .systemState, within: Limits.pauseLimit, &step)
        case (.snapshot, .turns) where facts.isConcurrent || !isBusy, (.move, .body) where isQuiet: take(&step)
        case (.move, .turns) where !isBusy: wait(for: .body, until: step.after(Limits.pauseLimit))
        case (.merge, .turns) where !isBusy: wait(for: .body, until: step.after(facts.shutdown))
        case (.merge(let order), .body) where isQuiet: ask(.merge(order.state, mailbox.copyOfFinishedTurns()), &step)
        case (.handover(let order), .turns): ask(.give(order.state), &step)
        case (.opening(let start), .turns):
            // Read the copies first if the state was not handed over directly. Also do so if replies wait for the
            // copies: they would wait for the fence anyway, and until then a newer state can still replace this one.
            let asks = facts.copies == .synchronous || (facts.copies != .none && !start.isHandedOver)
            if asks { ask(.recover(start), &step) } else { serve(from: start, &step) }
        case (.roleChange(let role), .turns): ask(.tellRole(role), &step)
        case (.lingering(let end), _) where !isBusy: begin(end, by: pauses[0].due, &step)
        case (.end, .turns) where isQuiet, (.end, .cancelledTurns) where isQuiet: leaveDuplicateState(&step)
        default: return false
        }
        return true
    }

    mutating func take(_ step: inout Step) {
        let work = end?.stop.map { InstanceEffect.Work.takeStoppedState(leavesKeys: $0.leavesKeys) } ?? .takeState
        ask(work, as: .taking(mailbox.copyOfFinishedTurns()), within: Limits.handoverTime, &step)
    }

    /// Passes a finished snapshot to a reader, the target of a move, a surviving duplicate, the hub or the copies.
    mutating func snapshotTaken(_ result: Result<HandedState, SealFault>, _ step: inout Step) {
        var state: HandedState
        do { state = try result.get() } catch { return abort(0, error, &step) }
        guard state.byteCount <= Limits.stateBytes || end?.stop != nil else {
            return abort(0, .tooLarge(state.byteCount), &step)
        }
        // The stage is `duplicate`: this state is for the instance that has won a conflict.
        guard case .taking(let copy) = pauses[0].stage else {
            state.isDuplicate = true
            step.add(.report(.sealed(id(step), state)))
            return copyLastState(&step)
        }
        state.mailbox = copy
        // The instance may have got a new epoch while the snapshot was taken.
        if copy.epoch != mailbox.epoch { state.mailbox.epoch = mailbox.epoch; state.mailbox.since = mailbox.since }
        switch pauses[0].purpose {
        case .snapshot(let reader):
            remove(0)
            step.add(.snapshot(.success(state), reader: reader))
        case .move where step.facts.copies == .none: handOver(state, &step)
        case .move: ask(.label(state), as: .labelling, &step)
        case _ where step.facts.copies == .none:
            if var end {
                end.kept = state
                note = .end(end)
            }
            terminate(isLastStateCopied: nil, &step)
        default:
            if end?.stop != nil { step.add(.stopping) }
            if end?.isFailure == true { step.add(.failing) }
            step.add(.copyLast(state))
            // If the save times out, a sleep becomes a restart. With synchronous copies the restarted instance would
            // wait for the same store, so the save gets the whole shutdown time.
            let getsShutdownTime =
                end?.savesState == true || (end?.reason == .idle && step.facts.copies == .synchronous)
            let time = max(
                end?.stop == nil ? Limits.pauseLimit : Limits.stopStep, getsShutdownTime ? shutdown(step) : .zero)
            ask(.awaitCopies, as: .copies(state, limit: step.after(shutdown(step))), within: time, &step)
        }
    }

    /// Continues a move once the snapshot carries its lineage. If replies wait for the copies, the move waits too, so
    /// that they are sent first.
    mutating func labelled(_ state: HandedState?, _ step: inout Step) {
        guard let state, case .move(let order) = pauses[0].purpose else {
            return abort(0, .mayBeOutdated, &step)
        }
        guard step.facts.copies == .synchronous else { return handOver(state, &step) }
        ask(.awaitCopies, as: .copies(state, limit: step.after(order.retention)), within: Limits.pauseLimit / 2, &step)
    }

    /// Handles the end of the wait for the copies. A move goes on if they have the state, or no caller waits any more.
    mutating func copied(_ isCopied: Bool, _ callersWait: Duration, _ step: inout Step) {
        guard pauses[0].isMove, case .copies(let state, _) = pauses[0].stage else {
            return terminate(isLastStateCopied: isCopied, &step)
        }
        if isCopied || callersWait <= .zero { handOver(state, &step) } else { abort(0, .busy, &step) }
    }

    /// Reports the state of a move to the hub. The pause then lasts until the move is committed or cancelled.
    private mutating func handOver(_ state: HandedState, _ step: inout Step) {
        if case .move(let order) = pauses[0].purpose { step.add(.report(.sealed(order.instance, state))) }
        wait(for: .over)
    }

    /// Handles the result of the first pause's work; `failure` is `nil` if it succeeded.
    mutating func done(_ failure: String?, _ step: inout Step) {
        switch (pauses[0].purpose, failure) {
        case (.snapshot, _): take(&step)
        case (.merge, let why?): abort(0, .noState(why), &step)
        case (.merge(let order), nil):
            remove(0)
            step.effects += [.changedOutsideTurn, .report(.took(order.instance))]
        case (.handover, let why?):
            step.add(.warn(.notHandedOver(why)))
            fail(.initializerThrew(why), ending: InstanceEnd(reason: .superseded), &step)
        case (.handover(let order), nil):
            remove(0)
            note = .state(order.state)
            step.add(.report(.took(order.instance)))
        case (.opening, let why?): fail(.initializerThrew(why), ending: .failed(why), &step)
        case (.opening(let start), nil): serve(from: start, &step)
        case (.end, _):
            if case .pendingMessages = pauses[0].stage {
                passedOnPendingMessages(failure, &step)
            } else {
                passOnPendingMessages(&step)
            }
        default: remove(0)
        }
    }

    /// Gives up a pause that could not get its snapshot. The mailbox reopens at once, without an `unseal` event.
    mutating func abort(_ index: Int, _ fault: SealFault, _ step: inout Step) {
        switch (pauses[index].purpose, pauses[index].stage) {
        case (.end, .duplicate):
            if fault != .busy { step.add(.warn(.notMerged(fault.text))) }
            return copyLastState(&step)
        case (.end, _):
            let mayLose = step.facts.copies == .atIntervals || end?.keepsState == true
            let isLoss = mayLose && end?.stop == nil && fault != .busy
            if isLoss { step.add(.warn(.lastStateLost(fault.text))) }
            return terminate(isLastStateCopied: false, &step)
        case (.snapshot(nil), _) where fault.isLasting && step.facts.copies == .synchronous:
            step.add(.snapshot(.failure(fault), reader: nil))
            pauses[0].purpose = .verdict
            return wait(for: .over, until: step.after(Limits.pauseLimit))
        case (.snapshot(let reader), _): step.add(.snapshot(.failure(fault), reader: reader))
        case (.move(let order), _): step.add(.report(.notSealed(order.instance, fault)))
        case (.merge(let order), _): step.effects += [.warn(.notMerged(fault.text)), .report(.took(order.instance))]
        default: break
        }
        remove(index)
    }

    mutating func timePassed(_ callersWait: Duration, _ step: inout Step) {
        if let move = waitingMove, move.until <= step.now { giveUpWaitingMove(.bodyRuns, &step) }
        guard let index = pauses.firstIndex(where: { $0.due.map { $0 <= step.now } == true }) else { return }
        if pauses[index].isTaking { step.add(.cancelTaking) }
        switch (pauses[index].purpose, pauses[index].stage) {
        case (.start, _): giveUp(.timedOut, &step)
        case (.opening, _): wait(for: .turns)
        case (.lingering(let end), _): begin(end, by: step.now, &step)
        case (_, .copies(_, let limit)) where callersWait > .zero && step.now < limit:
            pauses[index].due = min(limit, step.after(callersWait))
        case (_, .copies): copied(false, callersWait, &step)
        case (_, .taking), (_, .duplicate): abort(index, .noState("it did not return in time"), &step)
        case (.end, .turns):
            cancelTurns(within: min(shutdown(step), Limits.leaving) * Limits.lateShutdownFraction, &step)
        case (.end, .cancelledTurns):
            let unfinished = (isBodyRunning ? ["run()"] : []) + mailbox.runningTurns.map { "turn \($0)" }
            step.add(.warn(.abandoned(unfinished: unfinished.joined(separator: ", "))))
            copyLastState(&step)
        case (.end, .pendingMessages): passedOnPendingMessages("its heir has not answered", &step)
        case (.end, _):
            step.add(.warn(.abandoned(unfinished: "terminate")))
            passOnPendingMessages(&step)
        case (.move(let order), .body):
            isBodyOverdue = true
            seal(order, &step)
        case (_, .body): abort(index, .bodyRuns, &step)
        default: abort(index, .busy, &step)
        }
    }
}
