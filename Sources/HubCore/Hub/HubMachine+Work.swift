// SPDX-License-Identifier: Apache-2.0

// The work loop of the hub's machine, and its timers. After each event, the loop serves all queues round-robin until
// they are empty or the *budget*, the number of rows that one batch may process, is spent. The machine then asks its
// driver for another batch, so that a large job never holds up other events. A *dirty* child is a process whose
// registry entry has changed since it was last reconciled. A *sweep* rechecks all children after a change of the view.
//
// After the loop, `act()` performs what the registry has asked for, and `record()` saves its changes. Messages are held
// back while `expectsMore` says that another event follows at once. The hub is informed once the members' registries
// have arrived.

extension HubMachine {
    /// The maximum number of children reconciled between two messages.
    private static var stride: Int { 64 }

    /// The number of timers that run even without budget, so that an overloaded node keeps its deadlines.
    private static var leastDue: Int { 64 }

    private static var accessesPerRow: UInt64 { 4 }

    /// Serves the queues, and then sends, saves and reports what has accumulated.
    mutating func pump() {
        var isIdle = false
        while hub.budget > 0, !isIdle {
            isIdle = true
            // Most queues are empty, and an inline check is cheaper than a call.
            if hasFirstView, hub.registry.hasDirty, reconcileDirtyChildren() { isIdle = false }
            if hub.intake.count > 0, takeMessage() { isIdle = false }
            if requests.runnable.count > 0, requests.runOperation(queuedStarts: hosting.starts.count, &hub) {
                isIdle = false
            }
            if requests.unseen.count > 0, requests.reportVisibleAnswers(&hub) { isIdle = false }
            if hosting.starts.count > 0, hosting.startMore(&hub) { isIdle = false }
            if hosting.moveQueue.count > 0, startQueuedMoves() { isIdle = false }
            if hosting.waitingOffers.count > 0, answerQueuedOffers() { isIdle = false }
            if hub.stops.hasQueued, advanceQueuedStop() { isIdle = false }
            if sweep.stepsLeft > 0, continueSweep() { isIdle = false }
            if hub.registry.families.hasUnvisited, visitDescendants() { isIdle = false }
            if hosting.recovery.left > 0, hub.budget > 0 {
                hosting.recoverMore(&hub)
                isIdle = false
            }
            if hub.candidates.balances { requests.uncountEndedStarts(&hub) }
            if hub.candidates.isAsked, placer.askStrategy(isSweeping: sweep.stepsLeft > 0, &hub) { isIdle = false }
            if hub.registry.hasWork {
                hub.registry.work(&hub.budget, at: hub.now, into: &hub.step.actions)
                isIdle = false
            }
            if unregistered.hasWork, workOnUnregistered() { isIdle = false }
            while let number = requests.rollCalls.popLast() { searches.add(nil, for: .stop(number)) }
            if watches.hasWork {
                watches.work(&searches, &hub)
                isIdle = false
            }
            if searches.hasWork {
                for search in searches.work(&hub) { tell(search) }
                isIdle = false
            }
            if hosting.unacknowledged.awaitsHolders, hosting.acknowledgeStarts(&hub) { isIdle = false }
            if acknowledgements.answerReplicatedItems(hosting.children, &hub) { isIdle = false }
            act()
        }
        hub.decided.forget(at: hub.now, limit: 16)
        acknowledgements.unpinUnwatched(&hub)
        hosting.publishWithheld(&hub)
        if hub.registry.owesReceipts {
            hub.registry.sendDelayedReceipts(to: hub.step.receivers, into: &hub.step.actions)
        }
        if !expectsMore { flush() }
        act()
        record()
        // Publish the received rows before reporting `informed`.
        if !isInformed, !hub.registry.hasDirty, !wasUndecided, hub.hasHeard() { tellInformed(true) }
        tellSettled()
        if !expectsMore { endDrainIfDone() }
    }

    /// Sends registry changes to peers. While many instances are starting it waits briefly, so that a child's start and
    /// the news that it runs go out together.
    private mutating func flush() {
        guard hub.registry.hasNews else {
            flushDue = nil
            return
        }
        if hosting.isStartingMany, !hub.hasUrgentNews, !hub.registry.peers.isEmpty {
            let due = flushDue ?? hub.now.advanced(by: Limits.startBatchTime)
            flushDue = due
            if hub.now < due { return }
        }
        flushDue = nil
        hub.hasUrgentNews = false
        if hub.registry.needsChoice { hub.chooseRecipients() }
        let isAwaited = acknowledgements.isAwaiting || hosting.unacknowledged.awaitsHolders
        hub.registry.flush(isAwaited: isAwaited, at: hub.now, budget: &hub.budget, into: &hub.step.actions)
    }

    /// Returns whether to ask the driver for another batch, and notes that it was asked. A half-spent budget also needs
    /// one, to be refilled.
    mutating func wantsToContinue() -> Bool {
        guard !isContinued else { return false }
        let hasMore =
            hub.registry.hasWork || (hasFirstView && hub.registry.hasDirty) || (readsMessages && hub.intake.count > 0)
            || requests.runnable.count > 0
            || sweep.stepsLeft > 0 || hosting.recovery.left > 0 || acknowledgements.awaitingDue > 0
            || hosting.canMoveMore || hub.registry.families.hasUnvisited
            || hosting.canAnswerQueuedOffer || searches.hasWork || watches.hasWork || hub.stops.hasQueued
            || (hub.budget <= 0 && hasFirstView && unregistered.hasWork)
            || (hub.budget <= 0 && (requests.unseen.count > 0 || hosting.canStart(&hub)))
            || (hub.budget <= 0 && hosting.canAcknowledge(&hub))
        isContinued = hasMore || hub.budget < Limits.batchWork / 2
        return isContinued
    }

    private mutating func reconcileDirtyChildren() -> Bool {
        var left = min(hub.budget, Self.stride)
        var didAny = false
        while left > 0, let slot = hub.registry.takeDirty() {
            reconcile(slot)
            left -= 1
            didAny = true
        }
        return didAny
    }

    /// Whether queued messages may be handled. They wait for the first view of the members, without which they cannot
    /// be checked, and for the verdict that this node's store and clock match the members'.
    private var readsMessages: Bool { hasFirstView && !hub.awaitsVerdict }

    private mutating func takeMessage() -> Bool {
        guard readsMessages, let next = hub.intake.popFirst() else { return false }
        hub.budget -= max(1, next.weight)
        switch next.message {
        case .registry(let message):
            guard let incarnation = next.incarnation else { return true }
            if !hub.gracePeriods.isEmpty { hub.tellGracePeriods(to: next.node, incarnation) }
            let before = hub.registry.totalWork
            hub.registry.receive(message, from: next.node, incarnation, at: hub.now, into: &hub.step.actions)
            chargeExcessWork(of: hub.registry.totalWork &- before, over: next.weight)
        case .operation(.asked(let request)): decide(request)
        case .operation(.answered(let key, let chunk, let items)):
            requests.answered(key, chunk, items, from: next.node, &hub)
        case .operation(.abandoned(let key)): hub.decided.abandon(key)
        case .move(let message):
            guard let incarnation = next.incarnation else { return true }
            hub.registry.sendChangesDirectly(next.node, at: hub.now)
            heard(message, from: next.node, incarnation)
        case .lacking(let kinds):
            guard let incarnation = next.incarnation else { return true }
            noteLacking(kinds, next.node, incarnation)
        case .kinds(let message): if let incarnation = next.incarnation { heard(message, from: next.node, incarnation) }
        case .grace(let news): hub.noteGracePeriod(news, informed: hub.memberIncarnations)
        case .cluster(let news): heard(news, from: next.node)
        case .load(let load): placer.noteLoad(load, of: next.node, &hub)
        case .declares(let children):
            if let incarnation = next.incarnation { declarations.note(Set(children), of: incarnation) }
        case .traps(let news): if let incarnation = next.incarnation { heard(news, from: next.node, incarnation) }
        case .selfFenced(let isSelfFenced): heard(isSelfFenced: isSelfFenced, from: next.node)
        case .saving(let report): heard(report, from: next.node)
        case .sought(let number, let children): searches.answer(number, children, to: next.node, &hub)
        case .registered(let number, let children, let since):
            searches.heard(number, children, since: since, from: next.node, &hub)
        case .hashRange(let news): if let incarnation = next.incarnation { heard(news, from: next.node, incarnation) }
        case .follows(let children): unregistered.follows.heard(children, from: next.node, &hub)
        case .signals(let signals, let stamp): unregistered.follows.heard(signals, stamp, from: next.node, &hub)
        case .copy, .systemState, .fitness, .votes, .unknown: break  // they never wait here
        }
        return true
    }

    /// Charges the budget for work beyond a message's row count. For example, a message that compares registries names
    /// few buckets, but makes this node scan all their entries.
    private mutating func chargeExcessWork(of accesses: UInt64, over weight: Int) {
        hub.budget -= max(0, Int(clamping: accesses / Self.accessesPerRow) - max(1, weight))
    }

    mutating func act() {
        if hub.step.actions.isEmpty { return }
        var actions: [RegistryAction] = []
        swap(&actions, &hub.step.actions)
        actions.reverseByMoving()
        while !actions.isEmpty { act(on: actions.removeLast()) }
        if hub.step.actions.isEmpty { swap(&actions, &hub.step.actions) }
    }

    mutating func act(on action: consuming RegistryAction) {
        switch consume action {
        case .send(let message, let node): registrySends.append(.send(.registry(message), to: node))
        case .held: acknowledgements.awaitingDue = acknowledgements.awaitingHosts.count
        case .exchanged(let node):
            hub.tellCluster(to: node)
            hub.tellLacking(to: node)
            hub.tellDeclared(to: node)
            exchangedHashRanges(with: node)
            checkMembersKnowParents()
            resumeIfConfirmed()
            endWaitForReports()
        case .continueWork: break
        case .becameReady: becameReady()
        case .dropped(let child): hub.step.tell(.droppedAsStopped(child))
        case .refusedStamp(let stamp, let node): hub.step.tell(.refusedStamp(stamp, from: node))
        }
    }

    mutating func timePassed() {
        trapsDue()
        failingKindsDue()
        savingDue()
        if let due = fitness?.nextTick, due <= hub.now { watchFitness { $0.round(at: $1) } }
        if let due = votes?.nextTick, due <= hub.now { watchVotes { $0.proceed(at: $1) } }
        hub.registry.timePassed(at: hub.now, into: &hub.step.actions)
        act()
        var done = 0
        while hub.budget > 0 || done < Self.leastDue, let next = hub.due.popDue(at: hub.now) {
            hub.budget -= 1
            done += 1
            switch next {
            case .child(let reference): if let slot = hub.registry.slot(of: reference) { reconcile(slot) }
            case .operation(let number): requests.operationDue(number, &hub)
            case .search(let number): searches.roundIsDue(number, &hub)
            case .arrivals: hosting.dropArrivals(&hub)
            case .confirmation: beginSweep()
            case .firstReports: endWaitForReports()
            case .founding: tellQuorum()
            case .drain: drainDue()
            case .declared: hub.renewStops()
            case .undeclared: findUndeclared()
            case .grace: if hub.endGracePeriods() { beginSweep() }
            case .selfFencing: selfFencingDue()
            case .hashRange: hashRangeDue()
            case .passivations: passivationsDue()
            case .follows: followsDue()
            case .watches: watches.retryPostponed()
            case .lacking(let repeats): hub.announceLacking(repeats)
            }
        }
    }
}
