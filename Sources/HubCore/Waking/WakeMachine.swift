// SPDX-License-Identifier: Apache-2.0

/// The inputs of ``WakeMachine``, which starts a sleeping child when it is needed. A `spec` is a child's specification.
package enum WakeEvent<Fault: Sendable>: Sendable {
    /// A call needs the child. `spec` says how to start it if it is not asleep. Without a priority, the wake must not
    /// be refused under load.
    case called(ChildID, spec: Child?, priority: CallPriority? = nil)
    /// Like `called`, but the caller skips the lookup, and only the owner looks for a stored state.
    case speculative(Child, priority: CallPriority? = nil)
    /// A timer or an operation needs a sleeping child that it has already looked up. `sleptUnder` is the epoch of its
    /// stored state. ``WakeEffect/woken(_:_:)`` answers with the ticket.
    case needed(Child, sleptUnder: Epoch, mayStayUnregistered: Bool, ticket: UInt64)
    /// The answer to `lookUp`: the child's saved state, or `nil` if the stores have none.
    case lookedUp(ChildID, FoundCopy?)
    case lookupFailed(ChildID, Fault)
    /// The answer to the search that began at this time.
    case searched(ChildID, since: Instant, SearchResult)
    /// The start request of this round has an outcome for the child. It may be reported more than once.
    case started(UInt64, ChildID, Fault?)
    /// Like `started`, for a child that only its host registers.
    case located(UInt64, ChildID, Route)
    /// Like `started`, for a wake that its owner has refused because it is overloaded.
    case refused(UInt64, ChildID, Fault)
    case membersChanged([NodeName: Incarnation])
    /// A host has named a later activation than a call expected.
    case redirected(ChildID, Route)
    case timePassed
}

package enum WakeEffect<Fault: Sendable>: Sendable {
    /// Ask the members whether one of them runs the child.
    case search(ChildID, since: Instant)
    /// Read the children's saved states and specs from the stores.
    case lookUp([ChildID])
    /// Ask the owners to start the children. The number is that of the round.
    case start(UInt64, [Child], StartOptions)
    /// The child's calls may look for it again. Follows every `called`.
    case ended(ChildID, Fault?)
    /// The wake with this ticket has ended. Follows every `needed`.
    case woken(UInt64, Fault?)
    /// The members have changed, so all waiting calls and readers must look for their children again.
    case routesLost
}

/// Starts the children that a call finds no process for: those that sleep in a store, and those that the caller says
/// how to start.
///
/// The way of a wake:
///
/// 1. `WakeMachine+Routing.swift` tries a cached route, or decides whether the call may wake its process.
/// 2. This machine asks the owner for a speculative start. Without a specification, or if another is stored, it looks
///    the child up first.
/// 3. The owner's new instance makes the store refuse earlier instances, takes the newest state, and serves the call.
///
/// The machine works in rounds, so that wakes share their messages and reads. Each round looks up the children that
/// were called during the previous round, and starts the children that it found. A slow child delays the next round by
/// at most ``Limits/longestWakeRound``. A failed wake is not retried for ``Limits/wakingPause``, or until the members
/// change, so that retries do not flood the store.
package struct WakeMachine<Fault: Sendable>: Machine {
    /// Why a child's last wake did not start it.
    package enum Failure: Sendable {
        /// No member runs it, it is not asleep, and the caller did not say how to start it.
        case unknown
        /// The members could not be asked whether it runs.
        case unsure(ViewDoubt)
        case fault(Fault)
    }

    /// The stage of one child's wake. An arrow lists the stages that may follow; "gone" means that the wake is over.
    private enum Wake: Sendable {
        /// The stores are read. This is repeated after a search, during which the child may have fallen asleep. →
        /// searching, starting, failed, or gone
        case lookingUp(spec: Child?, searchedAt: Instant? = nil)
        /// The members are asked whether the child runs. → lookingUp, or gone
        case searching(since: Instant)
        /// The owner is asked to start the child. `round` is `nil` while it waits for the next one. → failed, or gone
        case starting(round: UInt64?, hadSpec: Bool)
        /// The owner is asked to start this spec. → refuted, failed, or gone
        case speculating(round: UInt64?, Child)
        /// The owner has turned the speculative start down, or the child has served its calls and ended already. The
        /// next call that asks for it looks it up first. → lookingUp, or gone
        case refuted(until: Instant)
        /// The owner has just named a route that a call could not use. Wait briefly before asking again. → gone
        case resting(until: Instant)
        /// Calls fail with this fault until the pause is over. → lookingUp, or gone
        case failed(Fault, hadSpec: Bool, until: Instant)
    }

    /// A wake that an overloaded owner has refused. Only calls that began before the refusal, and whose priority it
    /// covers, fail with it. Any other call asks again.
    private struct RefusedWake: Sendable {
        let fault: Fault
        let priority: CallPriority
        let at: Instant
    }

    /// The timers and operations that wait for a child.
    private struct Need: Sendable {
        var tickets: [UInt64]
        var sleptUnder: Epoch
    }

    private let isRegistered: @Sendable (ChildID) -> Bool
    private var wakes: [ChildID: Wake] = [:]
    /// The result of the last failed search for each child, and its time. It does not apply to calls that began later.
    private var misses: [ChildID: (failure: Failure, at: Instant, until: Instant)] = [:]
    private var toLookUp: [ChildID] = []
    /// The combined priority of each wake that only calls wait for. Once the owner is asked, it is the priority that
    /// the owner was told.
    private var priorities: [ChildID: CallPriority] = [:]
    private var refusals: [ChildID: RefusedWake] = [:]
    private var needs: [ChildID: Need] = [:]
    private var toSpeculate: [Child] = []
    private var routes = RecentRoutes()
    private var unstarted: [(child: Child, sleptUnder: Epoch?)] = []
    /// The children that the current round waits for.
    private var round: (number: UInt64, left: Set<ChildID>, began: Instant) = (0, [], .zero)
    /// When to forget each failure, refusal or pause.
    private var failures = DueQueue<ChildID>()
    /// Another event follows at once, so the next round waits for it.
    private var expectsMore = false

    package init(isRegistered: @escaping @Sendable (ChildID) -> Bool) { self.isRegistered = isRegistered }

    package static var timePassed: WakeEvent<Fault> { .timePassed }

    package var nextTick: Instant? {
        var next = failures.next
        if hasWork { Instant.lower(&next, to: roundEnd) }
        return next
    }

    /// When the next round may begin although this one is unfinished. It is later while many wakes are under way,
    /// because another small round would only take processor time from them.
    private var roundEnd: Instant {
        round.began.advanced(by: min(Limits.wakeRound * round.left.count, Limits.longestWakeRound))
    }

    private var hasWork: Bool { !(toLookUp.isEmpty && unstarted.isEmpty && toSpeculate.isEmpty) }

    /// Where an unregistered child ran when this node last asked.
    package func route(of child: ChildID, calledAt: Instant, isCast: Bool = false) -> Route? {
        guard let entry = routes.route(of: child, at: calledAt) else { return nil }
        return isCast && entry.learned.duration(to: calledAt) > Limits.castRouteAge ? nil : entry.route
    }

    package func hasLocated(_ child: ChildID, since: Instant) -> Bool {
        routes[child].map { since <= $0.learned } ?? false
    }

    /// Why the child's last wake failed, if that still applies to this call. A wake that failed without a spec does not
    /// apply to a caller that has one.
    package func failure(of child: ChildID, hasSpec: Bool, calledAt: Instant, priority: CallPriority? = nil) -> Failure?
    {
        if let priority, let refusal = refusals[child], calledAt <= refusal.at, refusal.priority.covers(priority) {
            return .fault(refusal.fault)
        }
        if !hasSpec, let miss = misses[child], calledAt <= miss.at { return miss.failure }
        guard case .failed(let fault, let hadSpec, _)? = wakes[child], hadSpec || !hasSpec else { return nil }
        return .fault(fault)
    }

    package static func options(sleepers: [ChildID: Epoch]) -> StartOptions {
        // Concurrent callers on any node share one start.
        var options = StartOptions(existing: .keep)
        options.isWake = true
        options.sleepers = sleepers
        return options
    }

    package mutating func expect(more: Bool) { expectsMore = more }

    package mutating func handle(_ event: WakeEvent<Fault>, at now: Instant, into effects: inout [WakeEffect<Fault>]) {
        switch event {
        case .called(let child, let spec, let priority):
            note(priority, for: child)
            called(child, spec, &effects)
        case .speculative(let spec, let priority):
            note(priority, for: spec.id)
            speculative(spec, at: now, &effects)
        case .needed(let child, let epoch, let mayStayUnregistered, let ticket):
            needs[child.id] = Need(tickets: (needs[child.id]?.tickets ?? []) + [ticket], sleptUnder: epoch)
            start(sleeper: child, isSpeculative: mayStayUnregistered)
        case .refused(let number, let child, let fault): refused(child, as: number, fault, at: now, &effects)
        case .located(let number, let child, let route):
            // An ordinary start gets this answer if its child fell asleep meanwhile, and a speculative start woke it
            // again.
            if case .starting(number, _)? = wakes[child] { end(child, nil, at: now, &effects) }
            guard case .speculating(number, let spec)? = wakes[child] else { break }
            let time = min(max(spec.idle ?? .zero, Limits.routeLifetime.lowerBound), Limits.routeLifetime.upperBound)
            routes[child] = isRegistered(child) ? nil : .init(route: route, learned: now, until: now.advanced(by: time))
            end(child, nil, at: now, &effects)
        case .membersChanged(let members):
            // Failures under the old membership, such as a lack of quorum, may not recur under the new one.
            for case (let child, .failed) in wakes { wakes[child] = nil }
            if routes.see(members) { effects.append(.routesLost) }
        case .lookedUp(let child, let copy): lookedUp(child, copy, at: now, &effects)
        case .redirected(let child, let route): routes.raise(child, to: route)
        case .lookupFailed(let child, let fault):
            if case .lookingUp? = wakes[child] { end(child, fault, at: now, &effects) }
        case .searched(let child, let since, let answer):
            guard case .searching(since)? = wakes[child] else { break }
            switch answer {
            case .registered: end(child, nil, at: now, &effects)
            case .unsure(let doubt): miss(child, .unsure(doubt), asOf: now, at: now, &effects)
            case .absent:
                wakes[child] = .lookingUp(spec: nil, searchedAt: since)
                toLookUp.append(child)
            }
        case .started(let number, let child, let fault):
            started(child, as: number, fault, at: now, &effects)
        case .timePassed:
            while let child = failures.popDue(at: now) {
                if case .failed(_, _, let until)? = wakes[child], until <= now { wakes[child] = nil }
                if case .refuted(let until)? = wakes[child], until <= now { wakes[child] = nil }
                if case .resting(let until)? = wakes[child], until <= now { end(child, nil, at: now, &effects) }
                if let miss = misses[child], miss.until <= now { misses[child] = nil }
                if let refusal = refusals[child], refusal.at.duration(to: now) >= Limits.wakingPause {
                    refusals[child] = nil
                }
            }
        }
        if hasWork, !expectsMore, round.left.isEmpty || roundEnd <= now { beginRound(at: now, &effects) }
    }

    /// Combines a new call's priority with that of the child's wake.
    private mutating func note(_ priority: CallPriority?, for child: ChildID) {
        switch wakes[child] {
        case .lookingUp, .searching, .starting(round: nil, _), .speculating(round: nil, _):
            priorities[child] = CallPriority.joined(priorities[child], priority)
        case .speculating(_, let spec) where priorities[child]?.isRefusable == true && priority?.isRefusable != true:
            // The priority has risen so that the wake may no longer be refused. Ask the owner again.
            priorities[child] = CallPriority.joined(priorities[child], priority)
            wakes[child] = .speculating(round: nil, spec)
            round.left.remove(child)
            toSpeculate.append(spec)
        case .refuted, nil: priorities[child] = priority
        case .starting, .speculating, .resting, .failed: break
        }
    }

    /// Starts a sleeper for a timer or an operation. This replaces a wake for calls, which the owner might refuse or
    /// leave unregistered.
    private mutating func start(sleeper child: Child, isSpeculative: Bool) {
        let isForCalls = priorities.removeValue(forKey: child.id) != nil
        switch wakes[child.id] {
        case .starting(let number, _) where number == nil || !isForCalls: return
        case .speculating(round: nil, _): toSpeculate.removeAll { $0.id == child.id }
        case .lookingUp: toLookUp.removeAll { $0 == child.id }
        default: break
        }
        if isSpeculative {
            wakes[child.id] = .speculating(round: nil, child)
            toSpeculate.append(child)
        } else {
            wakes[child.id] = .starting(round: nil, hadSpec: false)
            unstarted.append((child, needs[child.id]?.sleptUnder))
        }
    }

    /// Ends a wake that an overloaded owner has refused, and remembers the refusal for the calls that it applies to.
    private mutating func refused(
        _ child: ChildID, as number: UInt64, _ fault: Fault, at now: Instant, _ effects: inout [WakeEffect<Fault>]
    ) {
        switch wakes[child] {
        case .starting(number, _)?, .speculating(number, _)?: break
        default: return
        }
        // Remember the refusal only if it was meant for this priority. The owner may have refused another node's wake,
        // which this request joined too late.
        if let priority = priorities[child], priority.isRefusable || priority.deadline <= now {
            refusals[child] = RefusedWake(fault: fault, priority: priority, at: now)
            failures.add(child, at: now.advanced(by: Limits.wakingPause))
        }
        end(child, nil, at: now, &effects)
    }

    /// Begins a lookup for a called child, unless a wake that serves this call is under way or has just failed.
    private mutating func called(_ child: ChildID, _ spec: Child?, _ effects: inout [WakeEffect<Fault>]) {
        switch wakes[child] {
        case .lookingUp(nil, _) where spec != nil: wakes[child] = .lookingUp(spec: spec)
        case .lookingUp, .starting, .speculating, .resting: break
        case .searching where spec == nil: break
        case .failed(_, let hadSpec, _) where hadSpec || spec == nil: effects.append(.ended(child, nil))
        case .searching, .refuted, .failed, nil:
            wakes[child] = .lookingUp(spec: spec)
            toLookUp.append(child)
        }
    }

    /// Queues a speculative start, unless the child has a wake already, or its owner has only just answered.
    private mutating func speculative(_ spec: Child, at now: Instant, _ effects: inout [WakeEffect<Fault>]) {
        guard wakes[spec.id] == nil else { return called(spec.id, spec, &effects) }
        if let until = routes[spec.id]?.learned.advanced(by: Limits.routePause), now < until {
            wakes[spec.id] = .resting(until: until)
            return failures.add(spec.id, at: until)
        }
        wakes[spec.id] = .speculating(round: nil, spec)
        toSpeculate.append(spec)
    }

    /// Handles the outcome of a start that names no route. If a speculative start has left the child unregistered and
    /// has not failed, it was turned down, and the child needs an ordinary start.
    private mutating func started(
        _ child: ChildID, as number: UInt64, _ fault: Fault?, at now: Instant, _ effects: inout [WakeEffect<Fault>]
    ) {
        switch wakes[child] {
        case .starting(number, _)?: end(child, fault, at: now, &effects)
        case .speculating(number, let spec)?:
            routes[child] = nil
            if needs[child] != nil, fault == nil, !isRegistered(child) {
                round.left.remove(child)
                return start(sleeper: spec, isSpeculative: false)
            }
            end(child, fault, at: now, &effects)
            if fault != nil || isRegistered(child) { return }
            let until = now.advanced(by: Limits.wakingPause)
            wakes[child] = .refuted(until: until)
            failures.add(child, at: until)
        default: break
        }
    }

    /// Handles a lookup's result: queues the child's start, or asks the members if nothing says how to start it.
    private mutating func lookedUp(
        _ child: ChildID, _ copy: FoundCopy?, at now: Instant, _ effects: inout [WakeEffect<Fault>]
    ) {
        guard case .lookingUp(let spec, let searchedAt)? = wakes[child] else { return }
        if copy?.child == nil, isRegistered(child) { return end(child, nil, at: now, &effects) }
        // The stored specification takes precedence over the caller's.
        guard let found = copy?.child ?? spec else {
            if let searchedAt { return miss(child, .unknown, asOf: searchedAt, at: now, &effects) }
            wakes[child] = .searching(since: now)
            round.left.remove(child)
            return effects.append(.search(child, since: now))
        }
        wakes[child] = .starting(round: nil, hadSpec: spec != nil)
        unstarted.append((found, copy?.child == nil ? nil : copy?.epoch))
        round.left.remove(child)
    }

    /// Ends a wake whose search found no child, and remembers that for the calls that began before `time`.
    private mutating func miss(
        _ child: ChildID, _ failure: Failure, asOf time: Instant, at now: Instant, _ effects: inout [WakeEffect<Fault>]
    ) {
        let until = now.advanced(by: Limits.wakingPause)
        misses[child] = (failure, time, until)
        failures.add(child, at: until)
        end(child, nil, at: now, &effects)
    }

    private mutating func beginRound(at now: Instant, _ effects: inout [WakeEffect<Fault>]) {
        let called = toLookUp
        let found = unstarted
        let number = round.number + 1
        toLookUp = []
        unstarted = []
        round = (number, Set(called + found.map(\.child.id)), now)
        if !toSpeculate.isEmpty { askOwners(at: now, &effects) }
        var unregistered = [ChildID]()
        var sleepers = [ChildID: Epoch]()
        for child in called {
            if isRegistered(child) { end(child, nil, at: now, &effects) } else { unregistered.append(child) }
        }
        for (child, epoch) in found {
            if case .starting(_, let hadSpec)? = wakes[child.id] {
                wakes[child.id] = .starting(round: number, hadSpec: hadSpec)
            }
            sleepers[child.id] = epoch
        }
        if !unregistered.isEmpty { effects.append(.lookUp(unregistered)) }
        ask(for: found.map(\.child), Self.options(sleepers: sleepers), &effects)
    }

    private mutating func askOwners(at now: Instant, _ effects: inout [WakeEffect<Fault>]) {
        var asked = [Child]()
        var options = Self.options(sleepers: [:])
        options.isSpeculative = true
        for spec in exchange(&toSpeculate, with: []) {
            if isRegistered(spec.id) {
                end(spec.id, nil, at: now, &effects)
                continue
            }
            wakes[spec.id] = .speculating(round: round.number, spec)
            round.left.insert(spec.id)
            asked.append(spec)
            options.sleepers[spec.id] = needs[spec.id]?.sleptUnder
        }
        ask(for: asked, options, &effects)
    }

    /// Asks the owners to start the children. A start request has one priority, so the wakes that may be refused under
    /// load go in a separate request.
    private func ask(for children: [Child], _ options: StartOptions, _ effects: inout [WakeEffect<Fault>]) {
        var groups: [(children: [Child], priority: CallPriority?)] = []
        for child in children {
            let priority = priorities[child.id]
            guard let index = groups.firstIndex(where: { $0.priority?.isRefusable == priority?.isRefusable }) else {
                groups.append(([child], priority))
                continue
            }
            groups[index].children.append(child)
            groups[index].priority = CallPriority.joined(groups[index].priority, priority)
        }
        for group in groups {
            var options = options
            options.priority = group.priority
            effects.append(.start(round.number, group.children, options))
        }
    }

    /// Ends a child's wake, and resumes whatever waits for it. A fault is remembered for a short while.
    private mutating func end(
        _ child: ChildID, _ fault: Fault?, at now: Instant, _ effects: inout [WakeEffect<Fault>]
    ) {
        round.left.remove(child)
        priorities[child] = nil
        for ticket in needs.removeValue(forKey: child)?.tickets ?? [] { effects.append(.woken(ticket, fault)) }
        let hadSpec =
            switch wakes.removeValue(forKey: child) {
            case .lookingUp(let spec, _): spec != nil
            case .starting(_, let hadSpec): hadSpec
            case .speculating: true
            case .searching, .refuted, .failed, .resting, nil: false
            }
        if let fault {
            let until = now.advanced(by: Limits.wakingPause)
            wakes[child] = .failed(fault, hadSpec: hadSpec, until: until)
            failures.add(child, at: until)
        }
        effects.append(.ended(child, fault))
    }
}
