// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Simulates transactions: their callers, the entities' methods, and the database's commit. A transaction is a chain of
// calls, one *step* for each entity. Each entity keeps its turn and passes its new state on, and the last one commits
// all states at once. The production `Participant` decides each step.
//
// A *row* is an entity's new state, ready for the database. A transaction may have a *lead*, an entity that runs first
// and decides which others take part.

struct SimulatedTransactions {
    var waiting = TransactionQueue(timeout: Limits.transactionTimeout)
    var waiters: [Ticket: (HostedHub, TransactionQueue.Verdict?) -> Void] = [:]
    var tick: Instant?
    /// The entities on this node whose turns are held by a transaction.
    var held = HeldEntities()
    var queue = CommitQueue(isShared: true)
    var commits: [Ticket: SimulatedStep] = [:]
    /// The turns whose methods have run.
    var turns: Set<TurnID> = []
}

struct SimulatedStep {
    let instance: UInt64
    let turn: TurnID
    let caller: CallWaiter
    let transaction: Int
    var participant: Participant
    /// What the method has produced: the new state, the changes to the system state, and whether it asks to stop.
    var state: CallChecker.State = 0
    var draft = SchedulerDraft()
    var stops = false
    var reply = StoredReply.empty
    /// The entity's history if the transaction commits.
    var history: SimulatedHistory?
}

extension StoredReply {
    fileprivate static let thrown = StoredReply(bytes: [0], isFailure: false)

    fileprivate init(_ code: HubError.Code, _ outcome: Outcome) {
        self.init(bytes: [code.number, outcome.rawValue], isFailure: true)
    }
}

extension SimulatedInstance {
    fileprivate mutating func changeMailbox(_ change: (inout Mailbox) -> [TurnID]) -> [TurnID] { change(&mailbox) }
}

extension TransactionStep.Part {
    fileprivate init(of child: ChildID) { self.init(child, kind: "any", start: nil, calls: []) }
}

// MARK: - Callers

extension HostedHub {
    /// Makes a few transactions at once, so that they meet at entities and in batches.
    func makeTransactions() {
        guard isReady else { return }
        let account = callChance.pick(TransactionChecker.accounts)
        if callChance.below(2) == 0 {
            read(account)
        } else {
            call(account, withNewKey: world.calls.begin(account, of: self))
        }
        for _ in 0...callChance.below(4) { makeTransaction() }
        if callChance.below(2) == 0 { repeatTransaction() }
    }

    func makeTransaction() {
        let pool = callChance.below(2) == 0 ? TransactionChecker.accounts : HubWorld.entities
        let children = Set((0..<callChance.pick([2, 2, 3])).map { _ in callChance.pick(pool) }).sorted()
        let hasKey = callChance.below(3) > 0
        // In one transaction of six, one entity's method is likely to throw.
        let thrower = callChance.below(6) == 0 ? callChance.pick(children) : nil
        let lead = callChance.below(3) == 0 ? callChance.pick(children) : nil
        transact(children, hasKey: hasKey, thrower: thrower, lead: lead)
    }

    func transact(_ children: [ChildID], hasKey: Bool, thrower: ChildID? = nil, lead: ChildID? = nil) {
        let number = world.transactions.all.count
        let name = Once.name(ofTransactionKey: "t\(number)")
        let key = hasKey ? Once.key(name, fingerprint: 1, KeyTerms(born: wall)) : nil
        world.transactions.all.append(
            TransactionChecker.Transaction(children: children, lead: lead, key: key, thrower: thrower))
        begin(transaction: number)
    }

    /// A client repeats a transaction with its key, whatever it has heard of it.
    private func repeatTransaction() {
        let keyed = world.transactions.all.indices.suffix(200).filter { world.transactions.all[$0].key != nil }
        if !keyed.isEmpty { begin(transaction: callChance.pick(keyed)) }
    }

    func retry(_ children: [ChildID]) {
        if let number = world.transactions.all.lastIndex(where: { $0.children == children }) {
            begin(transaction: number)
        }
    }

    private func begin(transaction number: Int) {
        let lead = world.transactions.all[number].lead
        let children = lead.map { [$0] } ?? world.transactions.all[number].children
        let key = world.transactions.all[number].key
        world.transactions.all[number].callers += 1
        var step = TransactionStep(children.map(TransactionStep.Part.init(of:)))
        step.isLed = lead != nil
        // Real clocks tell apart the transactions that begin at one simulated instant.
        step.born = wall + WallTime(number)
        let deadline = now.advanced(by: Limits.callDeadline)
        let attempts = TransactionAttempts(step, hasKey: key != nil, deadline: deadline, seed: callChance.next())
        let ticket = transactions.waiting.enter(step, CallPriority(.new, since: now, until: deadline), at: now)
        transactions.waiters[ticket] = { [began = world.now] hub, verdict in
            if verdict == .begins { return hub.attempt(number, attempts, with: ticket, since: began) }
            let call = OngoingCall(child: children[0], number: 0, deadline: deadline, hasFullDeadline: false)
            hub.end(number, with: ticket, since: began, as: .notExecuted, call, .failed(.notExecuted))
        }
        errands.add(
            .resumes { $0.transactions.waiters.removeValue(forKey: ticket)?($0, nil) }, at: deadline.nanoseconds)
        letTransactionsBegin()
    }

    private func letTransactionsBegin() {
        transactions.waiting.timePassed(at: now)
        for (ticket, verdict) in transactions.waiting.takeVerdicts() {
            transactions.waiters.removeValue(forKey: ticket)?(self, verdict)
        }
        if let tick = transactions.waiting.nextTick, tick != transactions.tick {
            transactions.tick = tick
            errands.add(.resumes { $0.letTransactionsBegin() }, at: tick.nanoseconds)
        }
    }

    /// Sends a transaction to its first entity, and retries after a failure as long as `attempts` allows.
    private func attempt(_ number: Int, _ attempts: TransactionAttempts, with ticket: Ticket, since began: Time) {
        let priority = CallPriority(attempts.isInDoubt ? .background : .new, since: now, until: attempts.deadline)
        call(attempts.step(at: now), of: number, priority, from: nil) { hub, call, end in
            var attempts = attempts
            var outcome: Outcome = call.hasThrown ? .notExecuted : .executed
            if case .failed(let known) = end {
                do throws(HubError) {
                    let pause = try attempts.pause(after: HubError(call.code, "", outcome: known), at: hub.now)
                    hub.world.coverage.reach(.systemState(.repeatedTransaction))
                    let again = Errand.resumes { $0.attempt(number, attempts, with: ticket, since: began) }
                    return hub.later(again, after: Time(pause))
                } catch {
                    outcome = error.outcome
                }
            }
            hub.end(number, with: ticket, since: began, as: outcome, call, end)
        }
    }

    private func end(
        _ number: Int, with ticket: Ticket, since began: Time, as outcome: Outcome, _ call: OngoingCall,
        _ end: CallChecker.End
    ) {
        transactions.waiting.leave(ticket, failure: end == .answered ? nil : call.code, at: now)
        later(.resumes { $0.letTransactionsBegin() }, after: 0)
        world.transactions.ended(number, as: outcome, on: self)
        let children = world.transactions.all[number].children
        if children.contains(where: { world.stops.mayHaveStopped($0, since: began) }) { return }
        var whole = call
        whole.madeAt = began
        checkLiveness(of: whole, end)
    }

    private func call(
        _ step: TransactionStep, of transaction: Int, _ priority: CallPriority, from participant: Participant?,
        then: @escaping (HostedHub, OngoingCall, CallChecker.End) -> Void
    ) {
        let child = step.parts[0].child
        let number = world.calls.begin(child, of: self)
        world.note(call: number, self, "takes transaction \(transaction) to \(child)")
        world.transactions.steps[number] = (transaction, (try? step.encoded()) ?? [], !step.rows.isEmpty)
        let once = participant == nil ? world.transactions.all[transaction].key : nil
        let key = resident.mint()
        calls[key] = OngoingCall(
            child: child, number: number, deadline: priority.deadline, hasFullDeadline: false,
            purpose: .step(once, priority, from: participant, then), mayStart: true)
        later(.wakes(key), after: Time(now.duration(to: priority.deadline)))
        goOut(key)
    }
}

// MARK: - Entities

extension HostedHub {
    /// Runs an entity's step in instance `number`: deduplicates it, runs the method on a draft, and asks for the
    /// database row that would save the result.
    func takePart(_ number: UInt64, _ turn: TurnID, _ caller: CallWaiter) {
        guard let (transaction, bytes, _) = world.transactions.steps[caller.number],
            let arrived = try? TransactionStep(decoding: bytes)
        else { return complain(.wire, "a step cannot be read") }
        let verdict = caller.once.flatMap { once in change(schedulerOf: number) { $0.admit(once, at: wall) } } ?? .run
        noteCall(in: number, runs: verdict == .run)
        if case .answer(.whole(let reply)) = verdict {
            if arrived.isForLead, reply != .thrown { world.coverage.reach(.systemState(.repeatedResult)) }
            return finish(turn, of: number, for: caller, as: .step(reply))
        }
        guard verdict == .run else {
            return finish(turn, of: number, for: caller, as: .step(StoredReply(.expired, .unknown)))
        }

        let priority = CallPriority(.new, since: now, until: caller.deadline)
        var step = SimulatedStep(
            instance: number, turn: turn, caller: caller, transaction: transaction,
            participant: Participant(arrived, priority, timeout: copying.transactionTimeout, at: now))
        do {
            try transactions.held.begin(&step.participant, commitWait: transactions.queue.expectedWait(at: now))
        } catch {
            return end(step, failing: error.code)
        }
        transactions.turns.insert(turn)
        runMethod(of: &step)
        if arrived.isForLead { lead(&step) }
        if world.transactions.all[transaction].thrower == arrived.parts[0].child, storeChance.below(3) > 0 {
            return end(step, failing: nil)
        }
        guard let instance = instances[number], var systemState = instance.systemState, let request = caller.request,
            let writer = try? systemState.writer.committing(
                step.draft, stops: step.stops, key: caller.once, reply: step.reply, at: wall)
        else { return end(step, failing: .overloaded) }
        systemState.writer = writer
        let mailbox = instance.mailbox.copy(committing: request, reply: step.reply)
        systemState.history = nil
        guard var state = systemState.snapshot(of: CallChecker.bytes(of: step.state), with: mailbox, at: now) else {
            return end(step, failing: .unsavableState)
        }
        if let row = instances[number]?.systemState?.history?.row(after: step.state, stops: step.stops, at: now) {
            state.history = row.tail
            step.history = row.committed
        }
        ask(.savedSystemState { [step] in $0.pass(on: $1, in: step) }) {
            .rowAsked(number, $0, state, until: step.participant.readyBy)
        }
    }

    /// Does what only a lead does: refuses the steps that wait for it, includes entities, and returns its new state.
    private func lead(_ step: inout SimulatedStep) {
        refuseSteps(in: step.instance) { [turn = step.turn] in $0.lead(in: turn) }
        let own = step.participant.part.child
        let others = world.transactions.all[step.transaction].children(after: step.state).filter { $0 != own }
        try? step.participant.include(others.map(TransactionStep.Part.init(of:)))
        step.reply = (try? step.participant.step.reply(returning: CallChecker.bytes(of: step.state))) ?? .empty
    }

    func carriesRows(_ waiter: CallWaiter) -> Bool { world.transactions.steps[waiter.number]?.carriesRows == true }

    /// Refuses the steps that `change` has removed from the mailbox, because they would wait for a lead.
    func refuseSteps(in number: UInt64, _ change: (inout Mailbox) -> [TurnID]) {
        guard let epoch = instances[number]?.mailbox.epoch else { return }
        let removed = instances[number]?.changeMailbox(change) ?? []
        for waiter in instances[number]?.take(removed) ?? [] {
            guard let step = try? TransactionStep(decoding: world.transactions.steps[waiter.number]?.bytes ?? []) else {
                return complain(.wire, "a step cannot be read")
            }
            world.coverage.reach(.systemState(.refusedByLead))
            answer(waiter, .hub(HubFailure(transactions.held.refuse(step, at: now))), epoch)
        }
    }

    /// Runs the entity's method, which changes the state, and may publish, set a timer, send or stop.
    private func runMethod(of step: inout SimulatedStep) {
        guard let systemState = instances[step.instance]?.systemState else { return }
        let child = step.participant.part.child
        step.state = world.calls.execute(world.calls.begin(child, of: self), in: step.instance, on: self)
        world.transactions.note(step.state, madeIn: step.transaction)
        let bytes = CallChecker.bytes(of: step.state)
        var edits: [SchedulerDraft.Edit] = []
        if systemState.isJournaled {
            let change = bytes + [UInt8](repeating: 0, count: storeChance.pick([0, 0, 300, 2_000]))
            edits.append { $0.record(.change(version: 1, change)) }
        }
        if !TransactionChecker.accounts.contains(child) {
            let log = systemState.writer.scheduler.state.events
            world.once.previousEvents[step.state] = log.count == 0 ? 0 : CallChecker.state(in: log[log.count - 1].bytes)
            edits.append { $0.publish(bytes) }
        }
        if !world.isClosing, world.isScripted || storeChance.below(6) == 0 {
            edits.append(pendingMessage(of: child, in: step.state))
        }
        for edit in edits { try? step.draft.add(edit, onlyAppends: true, over: systemState.writer.scheduler) }
        // Ids that begin with `e` are the ones meant to stop themselves.
        step.stops = child.begins(with: "e") && !world.isClosing && storeChance.below(4) == 0
        if step.stops { world.lives.asksToStop(in: step.state, world.calls) }
    }

    /// A timer or a send, which must take effect if and only if the state does.
    private func pendingMessage(of child: ChildID, in state: CallChecker.State) -> SchedulerDraft.Edit {
        let receiver = storeChance.below(2) == 0 ? child : storeChance.pick(TransactionChecker.accounts)
        let owed = world.calls.begin(receiver, of: self)
        let message = OnceChecker.PendingMessage(
            hub: id, sender: child, increment: state, receiver: receiver, madeAt: world.now)
        world.once.add(message, as: owed)
        let kept = SavedCall("owed", CallChecker.bytes(of: owed))
        if receiver == child {
            let timer = SavedTimer("\(owed)", kept, at: wall + storeChance.within(0...(.seconds(6))))
            return { try? $0.schedule(timer) }
        }
        world.stops.sends.append((owed, nil))
        world.liveness?.openSends.append((owed, nil))
        let target = Receiver(receiver, of: id, kind: "any")
        return { [start = spec(of: receiver)] in try? $0.send(kept, to: target, start: start) }
    }

    /// Builds the entity's row from the `DurabilityMachine`'s answer, and passes it on. History records that are too
    /// large to travel with the row are written first.
    private func pass(on answer: Recovery, in step: SimulatedStep) {
        guard case .found(let copy?) = answer,
            var row = try? storePlan.row(copy, of: step.participant.part.child, at: now.wallMilliseconds)
        else { return end(step, failing: .deadlineExceeded) }
        if row.value.count < copy.state.byteCount { world.coverage.reach(.systemState(.rowAfterChunks)) }
        let early = row.takeLargeSegmentStart()
        if early.isEmpty { return pass(on: row, in: step) }
        commit(segmentStart: early, of: row, by: step.participant.readyBy) { [row] hub, isWritten in
            if isWritten { hub.pass(on: row, in: step) } else { hub.end(step, failing: .deadlineExceeded) }
        }
    }

    /// Calls the next entity with the rows so far or, in the last entity, queues the commit.
    private func pass(on row: TransactionRow, in step: SimulatedStep) {
        var step = step
        guard let next = try? step.participant.pass(on: row, at: now) else {
            return end(step, failing: .deadlineExceeded)
        }
        switch next {
        case .call(let onward, let priority):
            call(onward, of: step.transaction, priority, from: step.participant) { hub, call, end in
                var reply: Participant.Reply = call.hasThrown ? .threw : .committed
                if case .failed(let outcome) = end { reply = .failed(outcome) }
                if let machine = call.machine { step.participant.heard(reply, to: machine) }
                hub.end(step, failing: reply == .threw ? nil : step.participant.code(passingOn: call.code))
            }
        case .commit(let rows, let end):
            let ticket = transactions.queue.add(rows)
            transactions.commits[ticket] = step
            let withdraw = Errand.resumes { $0.endCommit(ticket, as: $0.transactions.queue.withdraw(ticket)) }
            errands.add(withdraw, at: end.nanoseconds)
            beginCommits()
        }
    }

    /// Ends an entity's step with the outcome that its participant knows, and answers its caller.
    ///
    /// - Parameter code: why it has not committed, unless a method has thrown.
    private func end(_ step: SimulatedStep, failing code: HubError.Code?) {
        let number = step.instance
        let outcome = step.participant.outcome
        let hasLed = transactions.turns.remove(step.turn) != nil && step.participant.step.isForLead
        transactions.held.end(step.participant, failing: code, at: now)
        world.note(call: step.caller.number, self, "ends its step: \(outcome)")
        guard let instance = instances[number] else { return }
        if hasLed, instance.waiters.values.contains(where: carriesRows) {
            complain(.stalled, "a step with rows has waited for the lead \(instance.id.child), which can deadlock")
        }
        var reply = StoredReply(code ?? .connectionLost, outcome)
        if outcome == .notExecuted, code == nil { reply = .thrown }
        if outcome == .executed {
            reply = step.reply
            if hasLed { world.coverage.reach(.systemState(.ledTransaction)) }
            conclude(step)
        }
        if let key = step.caller.once {
            change(schedulerOf: number) { $0.finish(key, keeping: reply.isFailure ? nil : reply, at: wall) }
        }
        if outcome == .unknown, world.meddler?.renewsInDoubt == true {
            tell(.rowEnded(number, .notExecuted))
            later(.resumes { $0.post(.instanceOutranked(instance.id, by: instance.id.epoch)) }, after: .milliseconds(1))
        } else {
            if outcome == .unknown {
                world.coverage.reach(.systemState(.restartInDoubt))
                post(.judged(reverts: true), to: number)
            }
            tell(.rowEnded(number, outcome))
        }
        finish(step.turn, of: number, for: step.caller, as: outcome == .executed ? .committed(reply) : .step(reply))
    }

    /// Applies a committed step's state and draft to the instance.
    private func conclude(_ step: SimulatedStep) {
        var draft = step.draft
        instances[step.instance]?.state = step.state
        instances[step.instance]?.systemState?.history = step.history
        change(schedulerOf: step.instance) { try? draft.apply(to: &$0) }
        if let instance = instances[step.instance] {
            checkAnswer(to: world.calls.step(to: step.state).call, of: instance)
        }
        guard step.stops else { return }
        world.coverage.reach(.systemState(.stopInTransaction))
        change(schedulerOf: step.instance) { $0.saveStopRequest() }
        askToStop(step.instance)
    }

    func answer(step waiter: CallWaiter, with stored: StoredReply, _ epoch: Epoch, of number: UInt64) {
        guard !stored.isFailure else {
            let outcome = Outcome(rawValue: stored.bytes[1]) ?? .unknown
            return answer(waiter, .hub(HubFailure(code: stored.bytes[0], outcome: outcome, message: "")), epoch)
        }
        var waiter = waiter
        waiter.hasThrown = stored == .thrown
        waiter.reply = stored.bytes
        reply(waiter, epoch, of: number)
    }
}

// MARK: - The database

extension HostedHub {
    /// During faults, a commit may be slow, take effect after it has failed, or be repeated by the driver.
    private func beginCommits() {
        guard let batch = transactions.queue.take(at: now) else {
            if let time = transactions.queue.overtakesAt {
                errands.add(.resumes { $0.beginCommits() }, at: time.nanoseconds)
            }
            return
        }
        if batch.count > 1 { world.coverage.reach(.systemState(.commitBatch)) }
        var (time, succeeds) = storeTime(within: copying.transactionTimeout * 2)
        let unanswered = Errand.resumes { _ = $0.commit(batch) }
        switch world.liveness?.excusesSlowCommit(at: world.now) == true && succeeds ? storeChance.below(10) : .max {
        case 0:
            succeeds = false
            later(unanswered, after: storeChance.within(0...(.milliseconds(storeChance.pick([2, 100, 3_000])))))
        case 1:
            later(unanswered, after: time)
            time += storeChance.within(0...(.seconds(2)))
        case 2: time += storeChance.within(0...(.milliseconds(2_200)))
        default: break
        }
        let answer = Errand.resumes { hub in
            let outcomes = succeeds ? hub.commit(batch) : [:]
            for (ticket, outcome) in hub.transactions.queue.ended(batch, as: outcomes, at: hub.now) {
                let isBelieved = succeeds && outcome != .executed && hub.world.meddler?.believesRefusals == true
                hub.endCommit(ticket, as: isBelieved ? .notExecuted : outcome)
            }
            hub.beginCommits()
        }
        later(answer, after: time)
    }

    private func endCommit(_ ticket: Ticket, as outcome: Outcome) {
        guard var step = transactions.commits.removeValue(forKey: ticket) else { return }
        step.participant.heard(fromStore: outcome)
        end(step, failing: .deadlineExceeded)
    }

    /// Applies each transaction of a batch to the store atomically, and returns the outcomes.
    private func commit(_ batch: [CommitQueue.Entry]) -> [Ticket: Outcome] {
        var outcomes: [Ticket: Outcome] = [:]
        if world.isScripted { world.storeWrites.append((world.now, seat)) }
        for entry in batch {
            let writes = entry.rows.flatMap { $0.writes(withFence: world.meddler?.commitsWithoutFences != true) }
            guard !writes.contains(where: world.authority.refuses), store.commit(writes) else {
                world.coverage.reach(.systemState(.refusedCommit))
                outcomes[entry.ticket] = entry.outcomeOfRefusal { store.record($0)?.version ?? [] }
                continue
            }
            outcomes[entry.ticket] = .executed
            world.coverage.reach(.systemState(.transaction))
            world.transactions.committed(entry.rows.map(\.child), on: self)
            checkStored(entry.rows.map(\.child))
        }
        return outcomes
    }
}
