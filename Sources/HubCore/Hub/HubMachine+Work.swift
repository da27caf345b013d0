// SPDX-License-Identifier: Apache-2.0

// How the work of an event is done: a little of everything that waits, until the budget of the batch is spent.

extension HubMachine {
    /// Children that are looked at before the next message is.
    private static var stride: Int { 64 }

    /// What is due and done though the batch did enough: a node that is told more than it can read keeps its deadlines.
    private static var leastDue: Int { 64 }

    /// What a row of a message takes of the tables, as a rule.
    private static var accessesPerRow: UInt64 { 4 }

    mutating func pump() {
        var isIdle = false
        while hub.budget > 0, !isIdle {
            isIdle = true
            // Most of it has nothing to do, which is seen here: a call takes longer than to look.
            if isBorn, hub.registry.hasDirty, lookAtChanged() { isIdle = false }
            if hub.intake.count > 0, takeMessage() { isIdle = false }
            if requests.runnable.count > 0, requests.runOperation(queuedStarts: hosting.startQueue.count, &hub) {
                isIdle = false
            }
            if requests.unseen.count > 0, requests.seeAnswers(&hub) { isIdle = false }
            if hosting.startQueue.count > 0, hosting.startMore(&hub) { isIdle = false }
            if hosting.moveQueue.count > 0, moveMore() { isIdle = false }
            if hosting.waitingOffers.count > 0, takeMore() { isIdle = false }
            if sweep.left > 0, sweepOn() { isIdle = false }
            if hosting.recovery.left > 0, hub.budget > 0 {
                hosting.recoverMore(&hub)
                isIdle = false
            }
            if hub.candidates.isAsked, placer.askStrategy(isSweeping: sweep.left > 0, &hub) { isIdle = false }
            if hub.registry.hasWork {
                hub.registry.work(&hub.budget, at: hub.now, into: &hub.step.actions)
                isIdle = false
            }
            if acknowledgements.settleHeld(hosting.children, &hub) { isIdle = false }
            act()
        }
        hub.decided.forget(at: hub.now, limit: 16)
        acknowledgements.unpinUnwatched(&hub)
        hosting.tellWithheld(&hub)
        if hub.registry.owesReceipts { hub.registry.payReceipts(to: hub.step.receivers, into: &hub.step.actions) }
        flush()
        act()
        record()
        // What was heard is shown first.
        if !isInformed, !hub.registry.hasDirty, hub.hasHeard() { tellInformed(true) }
        tellSettled()
        endDrainIfDone()
    }

    /// Tells the others what is new. While instances are being made that waits a little, so that a wish and its instance
    /// are told at once.
    private mutating func flush() {
        guard hub.registry.hasNews else {
            flushDue = nil
            return
        }
        if hosting.isStartingMany, !hub.hasUrgentNews, !hub.registry.peers.isEmpty {
            let due = flushDue ?? hub.now.advanced(by: Limits.startsTold)
            flushDue = due
            if hub.now < due { return }
        }
        flushDue = nil
        hub.hasUrgentNews = false
        if hub.registry.needsChoice { hub.chooseRecipients() }
        hub.registry.flush(
            isAwaited: acknowledgements.isAwaiting, at: hub.now, budget: &hub.budget, into: &hub.step.actions)
    }

    /// Whether the next batch of the driver has to go on with it.
    mutating func wantsToContinue() -> Bool {
        guard !isContinued else { return false }
        let hasMore =
            hub.registry.hasWork || (isBorn && (hub.registry.hasDirty || hub.intake.count > 0))
            || requests.runnable.count > 0
            || sweep.left > 0 || hosting.recovery.left > 0 || acknowledgements.awaitingDue > 0 || hosting.canMoveMore
            || hosting.canTakeMore
            || (hub.budget <= 0 && (requests.unseen.count > 0 || hosting.canStart(&hub)))
        isContinued = hasMore || hub.budget < Limits.batchWork / 2
        return isContinued
    }

    private mutating func lookAtChanged() -> Bool {
        var left = min(hub.budget, Self.stride)
        var didAny = false
        while left > 0, let slot = hub.registry.takeDirty() {
            look(at: slot)
            left -= 1
            didAny = true
        }
        return didAny
    }

    /// Before the first view there is nothing to compare a message with, and what it brings would begin another life:
    /// it waits.
    private mutating func takeMessage() -> Bool {
        guard isBorn, let next = hub.intake.popFirst() else { return false }
        hub.budget -= max(1, next.weight)
        switch next.message {
        case .registry(let message):
            guard let incarnation = next.incarnation else { return true }
            let before = hub.registry.totalWork
            hub.registry.receive(message, from: next.node, incarnation, at: hub.now, into: &hub.step.actions)
            takeExcess(of: hub.registry.totalWork &- before, over: next.weight)
        case .operation(.asked(let request)): decide(request)
        case .operation(.answered(let key, let chunk, let items)):
            requests.answered(key, chunk, items, from: next.node, &hub)
        case .operation(.abandoned(let key)): hub.decided.abandon(key)
        case .move(let message):
            guard let incarnation = next.incarnation else { return true }
            hub.registry.tellDirectly(next.node, at: hub.now)
            heard(message, from: next.node, incarnation)
        case .lacking(let kinds):
            guard let incarnation = next.incarnation else { return true }
            noteLacking(kinds, next.node, incarnation)
        case .cluster(let news): heard(news, from: next.node)
        case .load(let load): placer.noteLoad(load, of: next.node, &hub)
        case .declares(let children):
            if let incarnation = next.incarnation { declarations.note(Set(children), of: incarnation) }
        case .copy, .unknown: break  // copies are kept beside the machine
        }
        return true
    }

    /// A message may cost far more than its rows tell: a comparison names a few buckets, and all that lies in them is
    /// looked at.
    private mutating func takeExcess(of accesses: UInt64, over weight: Int) {
        hub.budget -= max(0, Int(clamping: accesses / Self.accessesPerRow) - max(1, weight))
    }

    /// Does what the registry asks for.
    mutating func act() {
        if hub.step.actions.isEmpty { return }
        var actions: [RegistryAction] = []
        swap(&actions, &hub.step.actions)
        actions.turnRound()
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
            openIfConfirmed()
            endReunionIfAlive()
        case .continueWork: break
        case .becameReady: becameReady()
        case .dropped(let child): hub.step.tell(.droppedAsStopped(child))
        case .refusedStamp(let stamp, let node): hub.step.tell(.refusedStamp(stamp, from: node))
        }
    }

    mutating func timePassed() {
        hub.registry.timePassed(at: hub.now, into: &hub.step.actions)
        act()
        var done = 0
        while hub.budget > 0 || done < Self.leastDue, let next = hub.due.popDue(at: hub.now) {
            hub.budget -= 1
            done += 1
            switch next {
            case .child(let reference): if let slot = hub.registry.slot(of: reference) { look(at: slot) }
            case .operation(let number): requests.operationDue(number, &hub)
            case .arrivals: hosting.dropArrivals(&hub)
            case .confirmation: beginSweep()
            case .drain: drainDue()
            case .declared: hub.renewStops()
            case .undeclared: findUndeclared()
            case .lacking(let repeats): hub.announceLacking(repeats)
            }
        }
    }
}
