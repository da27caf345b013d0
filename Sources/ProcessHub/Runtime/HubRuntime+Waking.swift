// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// Wakes: on-demand starts of children that are asleep in a store, or are called through an `orStart` reference.
//
// A call that finds no process comes to `wakeIfPossible`. ``WakeMachine`` decides whether to look the child up in the
// store, to search the members or to start it, and `perform` does that. When the wake ends, the waiting calls are
// routed again. Timers and operations wake children through the `wake` functions at the end of this file.

extension HubRuntime {
    private var routingFacts: RoutingFacts {
        RoutingFacts(isInformed: isInformed, isPartitioned: isPartitioned, hasUnregistered: hasUnregistered)
    }

    func recentRoute(of child: ChildID, calledAt: Instant) -> Route? {
        let facts = routingFacts
        return wakes.driver.inspect { $0.recentRoute(of: child, calledAt: calledAt, facts) }
    }

    func routing(for call: MissedCall) -> Routing? {
        let facts = routingFacts
        return wakes.driver.inspect { $0.routing(for: call, facts) }
    }

    private func request(toWake child: ChildID, spec: Child?, calledAt: Instant) -> WakeRequest {
        var request = WakeRequest(child, spec: spec, calledAt: calledAt, routingFacts, durability.settings)
        request.isEntity = spec.flatMap { calls.kinds.plan(of: $0.kind) }?.entity != nil
        request.hasStartHooks = hooks.preparesStarts || hooks.altersChildren
        request.awaitsFormerMembers = awaitsFormerMembers
        request.restorePhase = deliveries.restoreStatus.phase(of: child)
        request.isDeclaring = isDeclaring(child)
        request.hasHubEnded = isOver
        request.isShortOfMemory = durability.memory.refusesWakes
        return request
    }

    /// Why a call may not create this entity. One that is stored already can still be woken.
    private func refusal(toCreate spec: Child) -> HubError? {
        do { try spec.id.rawValue.checkComposed("its key") } catch {
            let isEntity = calls.kinds.plan(of: spec.kind)?.entity != nil
            // The name of a job or a backfill comes from the program, and not from a user.
            if isEntity, spec.kind != .job, spec.kind != .backfill { return error }
        }
        return nil
    }

    /// Begins to wake the process for a call that has found none, or says why it cannot. It does not wait for the wake.
    func wakeIfPossible(_ process: ProcessID, calledAt: Instant, priority: CallPriority?) -> WakeProgress {
        let refusal = process.spec.flatMap(refusal(toCreate:))
        var request = request(toWake: process.child, spec: refusal == nil ? process.spec : nil, calledAt: calledAt)
        request.priority = priority
        switch wakes.driver.inspect({ $0.admit(request) }) {
        case .wakes(let event):
            if let spans = handler.spans, request.spec != nil || storage != nil {
                wakes.beginSpan(of: request.child, spans)
            }
            // Post asynchronously, because the caller may hold the lock of a call.
            wakes.driver.postSoon(event)
            return .underWay
        case .waits: return .underWay
        case .unknown: return refusal.map { .failed($0) } ?? .unknown
        case .unsure(let doubt): return .unsure(doubt)
        case .failed(let fault), .invalidID(let fault): return .failed(fault)
        case .restoring: return .failed(HubError(restoring: id))
        case .hubEnded: return .failed(left())
        case .shortOfMemory:
            return .failed(HubError(.overloaded, "\(calls.name) is short of memory", outcome: .notExecuted))
        }
    }

    func perform(_ effect: WakeEffect<HubError>) {
        switch effect {
        case .lookUp(let children) where awaitsFormerMembers:
            // The task ends when the members are back, or the hub has ended.
            Task.detached {
                await self.untilFormerMembersAreBack()
                self.lookUpToWake(children)
            }
        case .lookUp(let children): lookUpToWake(children)
        case .search(let child, let since):
            search(child) { [driver = wakes.driver] in driver.postSoon(.searched(child, since: since, $0)) }
        case .start(let number, let children, let options): wake(children, options, as: number)
        case .woken(let ticket, let fault): wakes.woken(ticket, fault)
        case .routesLost:
            calls.sender.informed(of: id)
            handler.systemStates.readStoredEventsAgain()
        case .ended(let child, let fault):
            wakes.endSpan(of: child, fault)
            calls.sender.changed(ProcessID(hub: id, child: child))
        }
    }

    private func lookUpToWake(_ children: [ChildID]) {
        lookUp(children) { [driver = wakes.driver] child, result in
            switch result {
            case .success(let sleeper): driver.postSoon(.lookedUp(child, sleeper?.copy))
            case .failure(let fault): driver.postSoon(.lookupFailed(child, fault))
            }
        }
    }

    /// Starts children for the wake machine. Each outcome is reported as it arrives, so a slow child does not delay the
    /// callers of the others.
    private func wake(_ children: [Child], _ options: StartOptions, as number: UInt64) {
        @Sendable func event(_ child: ChildID, _ outcome: OperationOutcome.One) -> WakeEvent<HubError> {
            if case .done(let done) = outcome {
                return WakeEvent(done, of: child, in: number) { outcome.error(of: child) }
            }
            return .started(number, child, outcome.error(of: child))
        }
        let driver = wakes.driver
        let tracker = start(children, options) { [admissions = calls.admissions] answers in
            // Count only refusals before the deadline as overload. After it, even an idle owner drops the wake.
            if let priority = options.priority, priority.isRefusable, Clock.elapsed() < priority.deadline {
                for case let (owner, bottleneck)? in answers.map(\.outcome.refusedWake) {
                    admissions.refused(priority, by: owner, for: bottleneck)
                }
            }
            driver.post(contentsOf: answers.map { event($0.child, .done($0.outcome)) })
        }
        // The task ends when the starts succeed, fail or time out.
        Task.detached {
            do throws(HubError) {
                driver.post(contentsOf: try await tracker.outcome().children.map(event))
            } catch {
                driver.post(contentsOf: tracker.children.map { .started(number, $0, error) })
            }
        }
    }
}

// MARK: - Operations on children that may be asleep

extension HubRuntime {
    /// Starts a child if it is asleep, and waits until it runs.
    ///
    /// - Returns: whether it was asleep.
    @discardableResult
    func wake(_ child: ChildID) async throws(HubError) -> Bool {
        guard !isKnown(child), let sleeper = try await sleeping(child) else { return false }
        try await wake(sleeper)
        return isKnown(child)  // It may have been stopped meanwhile.
    }

    func wake(_ sleeper: SleepingChild) async throws(HubError) {
        for end in wakes.wake([sleeper], mayStayUnregistered: { _ in false }) {
            if let fault = await end.value() { throw fault }
        }
    }

    /// Starts sleeping children, and waits a while for them to run.
    ///
    /// - Returns: the errors of the wakes that have failed within that time.
    func wake(_ sleepers: [SleepingChild], atMost time: Duration) async -> [ChildID: HubError] {
        if sleepers.isEmpty { return [:] }
        let ends = wakes.wake(sleepers) {
            mayRunUnregistered($0.id) && request(toWake: $0.id, spec: $0, calledAt: Clock.elapsed()).maySpeculate
        }
        _ = await calls.deadlines.within(time) { for end in ends { _ = await end.value() } }
        var faults: [ChildID: HubError] = [:]
        for (sleeper, end) in zip(sleepers, ends) {
            if case let fault?? = end.valueIfDecided { faults[sleeper.child.id] = fault }
        }
        return faults
    }

    /// Looks for children in the stores, and leaves out those for which that fails.
    func lookUp(_ children: [ChildID]) async -> [(ChildID, SleepingChild?)] {
        let (results, continuation) = AsyncStream<(ChildID, Result<SleepingChild?, HubError>)>.makeStream()
        lookUp(children) { continuation.yield(($0, $1)) }
        var found: [(ChildID, SleepingChild?)] = []
        for await (child, result) in results.prefix(children.count) {
            if case .success(let sleeper) = result { found.append((child, sleeper)) }
        }
        return found
    }

    /// The stored epochs of the sleeping processes among `ids`. A stop needs nothing else, so it works even if their
    /// states are unreadable.
    ///
    /// - Parameter time: how long to wait for heads after a lookup has failed.
    func epochsOfSleepers(among ids: [ChildID], within time: Duration) async throws -> [ChildID: Epoch] {
        var epochs: [ChildID: Epoch] = [:]
        do {
            for sleeper in try await sleeping(ids) { epochs[sleeper.child.id] = sleeper.epoch }
        } catch let error as HubError where error.code == .notStored {
            let stored = await calls.deadlines.within(time) {
                try await self.listing.checkReplicaStores()
                return try await self.listing.heads(of: ids).filter(\.value.mayBeAsleep).mapValues(\.epoch)
            }
            guard case .success(let epochs)? = stored else { throw error }
            return epochs
        }
        // With directories, a lookup skips a copy that it cannot read. Add the epochs of such copies here.
        guard let storage, storage.hasSleepers else { return epochs }
        for state in (try? await storage.heads(of: ids.filter { epochs[$0] == nil }))?.undecodable ?? [] {
            epochs[state.child] = StoredCopies([state]).epoch
        }
        return epochs
    }

    /// The sleeping children among `ids`, looked up in the stores with limited concurrency.
    func sleeping(_ ids: [ChildID]) async throws -> [SleepingChild] {
        try await withThrowingTaskGroup(of: SleepingChild?.self) { group in
            var found: [SleepingChild] = []
            for (index, id) in ids.enumerated() {
                if index >= Limits.copiesPerMessage, case let child?? = try await group.next() { found.append(child) }
                try Task.checkCancellation()
                group.addTask { try await self.sleeping(id) }
            }
            for try await case let child? in group { found.append(child) }
            return found
        }
    }

    private func sleeping(_ child: ChildID) async throws(HubError) -> SleepingChild? {
        guard await untilFormerMembersAreBack() else { return nil }
        let promise = Promise<Result<SleepingChild?, HubError>>()
        lookUp([child]) { promise.fulfill($1) }
        return try await promise.value().get()
    }

    /// Whether wakes must wait for members from before a full restart. One of their directories may have the newest
    /// state, and a start without it would fork the process's history.
    private var awaitsFormerMembers: Bool { storage?.isShared == false && !areFormerMembersBack && !isOver }

    /// - Returns: `false` if the task was cancelled.
    @discardableResult
    private func untilFormerMembersAreBack() async -> Bool {
        while awaitsFormerMembers {
            guard (try? await Task.sleep(for: Limits.storeRetry)) != nil else { return false }
        }
        return true
    }

    /// Looks for children in the stores, and calls `done` for each: with `nil` if it is not asleep there.
    func lookUp(
        _ children: [ChildID], done: @escaping @Sendable (ChildID, Result<SleepingChild?, HubError>) -> Void
    ) {
        guard storage != nil, !children.isEmpty else {
            for child in children { done(child, .success(nil)) }
            return
        }
        durability.lookUp(children) { child, result in
            let result = result.mapError {
                self.isPartitioned ? HubError(refused: .partitioned, "\(child)", outcome: .notExecuted) : $0
            }
            done(child, result)
        }
    }
}
