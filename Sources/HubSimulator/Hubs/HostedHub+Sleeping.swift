// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Puts idle instances to sleep, and drives the production `WakeMachine`, which starts a sleeping process when a call or
// a timer needs it.
//
// To *passivate* an idle instance is to put it to sleep at the `HubMachine`'s request, before its idle time is over.
// `rows` is the registry as this node sees it, and `isInformed` says whether that reflects the members' registries.

extension HostedHub {
    /// Handles an instance's idle timer: puts the instance to sleep, or sets the timer again.
    func idles(_ number: UInt64) {
        guard let instance = instances[number], open[instance.id.child] == number,
            var idleness = instance.stream?.idleness
        else { return }
        let isSaved = durability?.isSaved(number, changed: instance.stream?.changed ?? 0) ?? true
        let isBusy =
            instance.mailbox.runningCount > 0
            || instance.systemState?.writer.scheduler.maySleep(isStored: true, at: wall) == false
            || jobs.keptAwake.contains(instance.id.child)
        guard idleness.poll(turns: instance.mailbox.version, isBusy: isBusy, isSaved: isSaved, at: now) != .sleeps
        else {
            world.desiredEntries.slept(instance.id.child, on: self)
            return post(.idled, to: number)
        }
        instances[number]?.stream?.idleness = idleness
        errands.add(.idles(number), at: idleness.next.nanoseconds)
    }

    /// Puts those of the instances to sleep that are idle now, and tells the `HubMachine` which were busy.
    func passivate(_ asked: [InstanceID]) {
        let passivating = asked.filter { places[$0].map(passivate) == true }
        post(.instancesPassivated(passivating, busy: asked.filter { !passivating.contains($0) }))
    }

    private func passivate(_ number: UInt64) -> Bool {
        guard let instance = instances[number], let stream = instance.stream, stream.idleness != nil,
            !instance.id.child.isSystem
        else { return false }
        let isIdle = Idleness.mayPassivate(
            quiet: .nanoseconds(world.now - max(instance.usedAt, instance.openSince)),
            isBusy: !stream.answers.isEmpty
                || instance.systemState?.writer.scheduler.maySleep(isStored: true, at: wall) == false,
            hasDifferences: instance.systemState?.writer.scheduler.differences.isOpen == true,
            isSaved: durability?.isSaved(number, changed: stream.changed) == true)
        guard isIdle, instances[number]?.life.passivate(after: instance.mailbox.version) == true else { return false }
        instances[number]?.checker.hasPassivated = true
        checkHasNoDifferences(instance.id)
        world.desiredEntries.slept(instance.id.child, on: self)
        world.coverage.reach(.systemState(.doze))
        return true
    }

    var routingFacts: RoutingFacts {
        RoutingFacts(isInformed: isInformed, isPartitioned: isPartitioned, hasUnregistered: hasUnregistered)
    }

    /// Whether lookups must wait, because states are in the nodes' local stores and former members are still missing.
    var awaitsFormerMembers: Bool { copying.store == .local && !machine.areFormerMembersBack(at: now) }

    func recentRoute(of child: ChildID) -> Route? { wakes?.recentRoute(of: child, calledAt: now, routingFacts) }

    func request(toWake child: ChildID, spec: Child?, calledAt: Instant) -> WakeRequest {
        var request = WakeRequest(child, spec: spec, calledAt: calledAt, routingFacts, copying)
        request.isEntity = spec.map { settings.entities.contains($0.kind) } ?? false
        request.awaitsFormerMembers = awaitsFormerMembers
        request.restorePhase = restoreStatus.phase(of: child)
        return request
    }

    /// Asks the machine to wake a process. With `mayStart`, a process that has no saved state is started.
    @discardableResult
    func askToWake(_ child: ChildID, mayStart: Bool, calledAt: Instant, priority: CallPriority? = nil) -> WakeAdmission<
        String
    > {
        var request = request(toWake: child, spec: mayStart ? spec(of: child) : nil, calledAt: calledAt)
        request.priority = priority
        let admission = wakes?.admit(request) ?? .hubEnded
        if case .wakes(let event) = admission { wakeInbox.append(event) }
        return admission
    }

    /// Wakes a child if it is asleep, and starts it otherwise.
    func lookUp(_ child: ChildID) { if rows[child] == nil { askToWake(child, mayStart: true, calledAt: now) } }

    func spec(of child: ChildID) -> Child {
        var spec = Child(
            id: child, kind: child == .deadLetters ? .deadLetters : child.isSystem ? .drainer : Behaviour.ok.kind)
        if speculates, !child.isSystem { vary(&spec) }
        spec.idle = world.plan.conditions.hubs.idle
        if world.isRecommended, child.isSystem {
            spec.idle = child == .deadLetters ? Limits.deadLettersIdle : Limits.drainerIdle
        }
        return spec
    }

    func lookedUp(_ child: ChildID, _ recovery: Recovery) {
        guard case .found(let copy) = recovery else { return wakeInbox.append(.lookupFailed(child, "unreachable")) }
        wakeInbox.append(.lookedUp(child, copy))
    }

    /// Handles the machine's queued events and its timer.
    ///
    /// - Returns: whether there was anything to do.
    func driveWakes() -> Bool {
        var events = [WakeEvent<String>]()
        var hasTicked = false
        swap(&events, &wakeInbox)
        Batch.run(events) { slice in
            var effects: [WakeEffect<String>] = []
            slice.forEach { event, more in
                wakes?.expect(more: more)
                wakeTick = wakes?.step(event, at: now, into: &effects)
            }
            return effects
        } perform: {
            $0.forEach(perform)
        } passTime: {
            guard let due = wakeTick, due <= now else { return }
            var effects: [WakeEffect<String>] = []
            wakeTick = wakes?.step(.timePassed, at: now, into: &effects)
            effects.forEach(perform)
            hasTicked = true
        }
        return hasTicked || !events.isEmpty
    }

    private func perform(_ effect: WakeEffect<String>) {
        switch effect {
        case .lookUp(let children) where world.plan.conditions.hubs.store == .none:
            wakeInbox += children.map { .lookedUp($0, nil) }
        case .lookUp where awaitsFormerMembers: later(.resumes { $0.perform(effect) }, after: Time(Limits.storeRetry))
        case .lookUp(let children): for child in children { ask(.lookup(child)) { .lookupAsked($0, child) } }
        case .start(let number, let children, let options): wake(children, options, as: number)
        case .search(let child, let since):
            let number = resident.mint()
            searches[number] = (child, since)
            post(.searchAsked(number, child))
        case .routesLost:
            informed(isInformed)
            for child in feeds.keys.sorted() {
                change(feedOf: child) { [now] in $0.readStoreAgain(at: now) }
            }
        case .ended(let child, _): routeChanged(of: child)
        case .woken(let ticket, let fault):
            guard let (lookup, sleepers) = operationWakes.removeValue(forKey: ticket) else {
                return dueWakeEnded(ticket)
            }
            post(.lookedUp(lookup, fault.map { .failure(.lookupFailed(.startFailed, $0)) } ?? .success(sleepers)))
        }
    }

    /// Reads the stores for an operation, which asks through ``HubEffect/lookUp(_:)``.
    func perform(_ lookup: SleeperLookup) {
        if awaitsFormerMembers { return later(.resumes { $0.perform(lookup) }, after: Time(Limits.storeRetry)) }
        var sleepers: [ChildID: Sleeper] = [:]
        var unread = lookup.children.count
        var hasFailed = false
        for child in lookup.children {
            readSystemState(of: child, by: now.advanced(by: lookup.time)) { hub, systemState, copy in
                if let copy, let spec = copy.child { sleepers[child] = Sleeper(spec, epoch: copy.epoch) }
                hasFailed = hasFailed || systemState == nil
                unread -= 1
                guard unread == 0 else { return }
                if hasFailed { return hub.post(.lookedUp(lookup, .failure(.lookupFailed(.notStored, "unreachable")))) }
                hub.answer(lookup, with: sleepers)
            }
        }
    }

    private func answer(_ lookup: SleeperLookup, with sleepers: [ChildID: Sleeper]) {
        guard lookup.purpose == .wake, let sleeper = sleepers.values.first, let spec = sleeper.spec,
            rows[spec.id] == nil
        else { return post(.lookedUp(lookup, .success(sleepers))) }
        lastWakeTicket += 1
        operationWakes[lastWakeTicket] = (lookup, sleepers)
        wakeInbox.append(.needed(spec, sleptUnder: sleeper.epoch, mayStayUnregistered: false, ticket: lastWakeTicket))
    }

    func searched(_ number: UInt64, _ result: SearchResult) {
        guard let (child, since) = searches.removeValue(forKey: number) else {
            return complain(.contract, "search \(number) ends twice")
        }
        wakeInbox.append(.searched(child, since: since, result))
    }

    /// Starts the processes that the machine wants woken. The answers go back to it under `number`.
    private func wake(_ children: [Child], _ options: StartOptions, as number: UInt64) {
        if isLeaving { return }
        start(children, options)
        operations[lastOperation]?.wake = number
    }
}
