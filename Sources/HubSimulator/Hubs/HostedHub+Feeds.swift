// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Simulates subscribers to a process's events. Each subscription follows one process through the production
// `EventSubscription`, and checks that it gets the events in order, without gaps or repeats. An event is the number of
// the state that published it.
//
// Here a *feed* is such a subscription; no gateway takes part. `isInformed` says whether this node's lookups reflect
// the members' registries.

/// One subscription, with its only reader.
struct SimulatedFeed {
    var subscription: EventSubscription
    var reader: UInt64
    /// The last event that it has read; `nil` before the first.
    var last: CallChecker.State?
    var wake: Instant?
    /// An event whose call was answered and that the reader still has to get, and since when.
    var awaited: (event: CallChecker.State, since: Time)?
}

struct LastEvents {
    let instance: UInt64
    var publisher: Publisher
    let scheduler: Scheduler
}

extension HostedHub {
    /// Follows a process unless this node has four subscriptions already. In some profiles, may first end an older
    /// subscription.
    func subscribe(to child: ChildID) {
        let hasFew = speculates || world.isRecommended
        if hasFew, callChance.below(speculates ? 50 : 5) == 0, let old = feeds.keys.min() { unsubscribe(from: old) }
        if feeds.count < 4 { follow(child) }
    }

    func follow(_ child: ChildID) {
        guard feeds[child] == nil else { return }
        if mayBeUnregistered(child) { post(.followed(child, true)) }
        var subscription = EventSubscription(
            id: resident.mint(), source(of: child), mayBeUnregistered: mayBeUnregistered(child),
            isStoreShared: world.plan.conditions.hubs.store == .shared)
        let reader = subscription.addReader(after: callChance.below(2) == 0 ? .start : nil, at: now)
        feeds[child] = SimulatedFeed(subscription: subscription, reader: reader)
        change(feedOf: child) { _ in }
    }

    private func unsubscribe(from child: ChildID) {
        feeds[child] = nil
        guard mayBeUnregistered(child) else { return }
        post(.followed(child, false))
        later(.resumes { $0.routeChanged(of: child) }, after: 0)
    }

    /// Returns where a process's events can be read now: at its host, in the store, or nowhere yet.
    private func source(of child: ChildID) -> EventSubscription.Source {
        switch routes[child] {
        case .route(let route)?: .host(route, isComing: false)
        case .coming(let route)?: .host(route, isComing: true)
        case .noHost?: .noHost
        case .unknownProcess?, nil: isInformed && machine.areFormerMembersBack(at: now) ? .store : .unknown
        }
    }

    /// Tells a subscription if a changed registry row says that its process has gone to sleep or stopped.
    func showFeed(_ row: ReadRow) {
        change(feedOf: row.child) { [now] subscription in
            if case .sleeps = row.end { subscription.slept(at: now) }
            if case .stopped(let stop) = row.end, !row.hasNeverRun { subscription.stopped(upTo: stop?.stamp, at: now) }
        }
    }

    func pollFeed(of child: ChildID) { change(feedOf: child) { _ in } }

    /// Applies `body` to a subscription, updates its source, reads its new events and performs its actions.
    func change(feedOf child: ChildID, _ body: (inout EventSubscription) -> Void) {
        guard var own = feeds[child] else { return }
        body(&own.subscription)
        own.subscription.isCutOff = isPartitioned || isAuthorityLost
        own.subscription.moved(to: source(of: child), at: now)
        if open[child] != nil { own.subscription.endWaitForStore(at: now) }
        if own.subscription.awaitsStore != feeds[child]?.subscription.awaitsStore {
            later(.resumes { $0.routeChanged(of: child) }, after: 0)
        }
        guard read(&own, of: child) else { return unsubscribe(from: child) }
        let actions = own.subscription.takeActions().actions
        if let wake = own.subscription.wake, wake != own.wake {
            later(.feed(child), after: Time(now.duration(to: wake)))
        }
        own.wake = own.subscription.wake
        feeds[child] = own
        for action in actions {
            switch action {
            case .follow(let follow, let node): send(.follow(child, follow), to: node)
            case .followEverywhere(let follow):
                for member in view?.members ?? [] { send(.follow(child, follow), to: member.name) }
            case .askCopies(let since): askCopies(forFeedOf: child, since: since)
            case .lookUp(let request): ask(.events(child, request: request)) { .eventsAsked($0, child) }
            case .wake: if rows[child] == nil { askToWake(child, mayStart: false, calledAt: now) }
            }
        }
    }

    private func askCopies(forFeedOf child: ChildID, since: Instant) {
        let question = DurabilityQuestion.savedSystemState { hub, recovery in
            guard case .found(let copy) = recovery else { return }
            let log = copy.flatMap { try? $0.state.systemState().events } ?? EventLog()
            hub.change(feedOf: child) { $0.handleSavedLog(log, stop: copy?.lastStop, since: since, at: hub.now) }
        }
        ask(question) { .lookupAsked($0, child, orTombstone: true) }
    }

    /// Reads and checks all events that are available.
    ///
    /// - Returns: whether the subscription goes on.
    private func read(_ own: inout SimulatedFeed, of child: ChildID) -> Bool {
        while true {
            switch own.subscription.read(own.reader, at: now) {
            case .waits: return true
            case .fellBehind: return false
            case .ended:
                world.coverage.reach(.systemState(.endedFeed))
                let hasEnded = own.last.map { !world.losesNothing || self.hasEnded($0, of: child) } ?? true
                if !world.mayBeStopped(child) || !hasEnded { complain(.lost, "a reader of \(child) is told of a stop") }
                return false
            case .rewound(let cursor):
                if world.losesNothing, !world.mayFork { complain(.lost, "\(child) has lost the event \(cursor)") }
                return false
            case .events(let log):
                world.coverage.reach(.systemState(.event))
                for event in (0..<log.count).map({ CallChecker.state(in: log[$0].bytes) }) {
                    if let last = own.last, world.once.previousEvents[event] != last {
                        complain(.lost, "a reader of \(child) gets event \(event) after \(last)")
                    }
                    own.last = event
                }
            }
        }
    }

    private func hasEnded(_ event: CallChecker.State, of child: ChildID) -> Bool {
        world.lives.mayHaveEnded(event, of: child, in: world)
    }

    /// Keeps a stopped process's events for a while, so that its subscribers still get the last ones.
    func keepLastEvents(of child: ChildID, _ publisher: Publisher, _ scheduler: Scheduler, in number: UInt64) {
        if child.isSystem { return }
        lastEvents[child] = LastEvents(instance: number, publisher: publisher, scheduler: scheduler)
        sendLastEvents(of: child)
        let forget = Errand.resumes { if $0.lastEvents[child]?.instance == number { $0.lastEvents[child] = nil } }
        later(forget, after: Time(Limits.lastEventsTimeout))
    }

    private func sendLastEvents(of child: ChildID) {
        guard let scheduler = lastEvents[child]?.scheduler else { return }
        let slices = lastEvents[child]?.publisher.next(
            scheduler.state.events, visible: scheduler.visibleEvents, scheduler.settings.events, isStopped: true)
        for (node, slice) in slices ?? [] { send(.events(child, slice), to: node) }
    }

    func foundEvents(of child: ChildID, _ request: UInt64, _ recovery: Recovery) {
        guard let stored = StoredEvents(recovery) else {
            if mayBeUnregistered(child) { change(feedOf: child) { [now] in $0.endWaitForStore(at: now) } }
            return
        }
        change(feedOf: child) { [now] in $0.found(stored.log, isConfirmed: stored.isConfirmed, for: request, at: now) }
    }

    func send(_ message: SystemStateMessage, to peer: NodeName) {
        if peer == name { received(message, from: peer) } else { send(inOrder: .systemState(message), to: peer) }
    }

    func received(_ message: SystemStateMessage, from peer: NodeName) {
        switch message {
        case .follow(let child, let follow) where follow.isForStopped:
            guard let scheduler = lastEvents[child]?.scheduler else { return }
            lastEvents[child]?.publisher.follow(
                follow, from: peer, scheduler.state.events, visible: scheduler.visibleEvents)
            sendLastEvents(of: child)
        case .follow(let child, let follow):
            guard let number = open[child], let scheduler = instances[number]?.systemState?.writer.scheduler else {
                return
            }
            let isSuspended = instances[number]?.mailbox.isSuspended == true
            instances[number]?.systemState?.publisher.follow(
                follow, from: peer, scheduler.state.events, visible: scheduler.visibleEvents, isSuspended: isSuspended)
            sendEvents(of: number)
        case .events(let child, let slice) where feeds[child]?.subscription.id == slice.subscription:
            change(feedOf: child) { [now] in $0.heard(slice, from: peer, at: now) }
        case .events(let child, let slice):
            if !slice.isLast { send(.unfollow(child, subscription: slice.subscription), to: peer) }
        case .unfollow(let child, let subscription):
            if let number = open[child] { instances[number]?.systemState?.publisher.unfollow(subscription, of: peer) }
        case .lists(let message): changeLists { [now] in $0.received(message, from: peer, at: now) }
        case .journalAsked, .journal, .pendingAsked, .pending, .giveUp, .stuckAsked, .stuck, .owing, .signals,
            .cancelAttempt, .reauthorize, .reauthorized, .reporting:
            complain(.wire, "a question that no simulated node asks")
        }
    }

    func sendEvents(of number: UInt64) {
        guard let child = instances[number]?.id.child, let scheduler = instances[number]?.systemState?.writer.scheduler
        else {
            return
        }
        let slices = instances[number]?.systemState?.publisher.next(
            scheduler.state.events, visible: scheduler.visibleEvents, scheduler.settings.events)
        for (node, slice) in slices ?? [] { send(.events(child, slice), to: node) }
    }

    /// Checks that, without faults, each reader that has read anything gets the later events in time, unless its
    /// process has stopped since.
    func auditReaders() {
        guard let calmFrom = world.liveness?.calmFrom, !resident.isLeaving else { return }
        for (child, own) in feeds.sorted(by: { $0.key < $1.key }) {
            guard let read = own.last, !hasEnded(read, of: child) else { continue }
            if let (event, since) = own.awaited, read < event {
                if world.now - max(since, calmFrom) > LivenessChecker.event {
                    complain(
                        .overdue,
                        "a reader of \(child) has lacked event \(event) for \((world.now - since) / 1_000_000) ms")
                }
                continue
            }
            let answered = max(world.lives.lastAnswer(of: child), world.calls.lastAnswer(of: child, on: self))
            feeds[child]?.awaited = (answered, world.now)
        }
    }

    /// At rest, each reader that has read anything has the last event of the surviving history.
    func checkReaders(_ states: [ChildID: CallChecker.State]) {
        for (child, own) in feeds.sorted(by: { $0.key < $1.key }) {
            guard let read = own.last, let last = states[child].map(world.calls.lastEvent), read != last else {
                continue
            }
            return complain(.lost, "a reader of \(child) rests at event \(read), and the last is \(last)")
        }
    }
}
