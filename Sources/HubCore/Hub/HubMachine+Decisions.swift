// SPDX-License-Identifier: Apache-2.0

// The owner's side of the operations that start or change a child. A *requester* on any node sends its operation to the
// node that it takes for the child's owner. That node *decides* it: it writes the desired entry, and answers once
// enough members have received that entry. A request for a child of another node is forwarded. Where the code returns
// without an answer, the requester retries. Stops are in `HubMachine+Stops.swift`.
//
// A request has one *item* per child, and an `ItemPlace` identifies the item that an answer is for.
//
// The *hash owner* is the member that a child's id hashes to, whatever its kind and placement. `acknowledgements.say`
// answers an item now, and `watch` once the child is as requested. `holders` counts the nodes that have the entry.

extension HubMachine {
    /// Decides the items of a request that this node owns, and forwards the rest.
    mutating func decide(_ request: OperationRequest) {
        guard hub.acts, hub.registry.observe(request.stamp, from: request.asker, at: hub.now, into: &hub.step.actions),
            let request = requests.wanted(request, &hub)
        else { return }
        hub.registry.sendChangesDirectly(request.asker, at: hub.now)
        hub.step.waitingTurns = request.chain
        defer { hub.step.waitingTurns = [] }
        guard let chunk = open(request) else { return }
        noteLacking(request)
        var toForward: [(owner: NodeName, work: OperationRequest.Work)] = []
        switch request.work {
        case .start(let items, let existing):
            for item in items {
                let place = ItemPlace(chunk: chunk, place: item.place)
                if resendAnswerIfRetry(place) { continue }
                decideStart(item, existing, request, place, &toForward)
            }
        case .stop(let items), .undo(let items):
            for item in items {
                let place = ItemPlace(chunk: chunk, place: item.place)
                if resendAnswerIfRetry(place) { continue }
                let owner = decider(ofStop: item.child)
                guard owner == hub.node else {
                    let work = request.work.isUndo ? OperationRequest.Work.undo([item]) : .stop([item])
                    pass(work, to: owner, request, place, &toForward)
                    continue
                }
                stop(item, request, place)
            }
        case .change(let item):
            let place = ItemPlace(chunk: chunk, place: 0)
            if resendAnswerIfRetry(place) { return }
            let owner = decider(of: item)
            guard owner == hub.node else {
                return pass(.change(item), to: owner, request, place, &toForward, now: true)
            }
            change(item, request, place)
        }
        passOn(toForward, request)
    }

    /// Starts or refuses one child, or passes it on to the node that must decide.
    private mutating func decideStart(
        _ item: StartItem, _ existing: StartOptions.ExistingPolicy, _ request: OperationRequest, _ place: ItemPlace,
        _ toForward: inout [(owner: NodeName, work: OperationRequest.Work)]
    ) {
        let isLacking = isLacking(item.child.kind)
        let found = hub.registry.find(item.child.id)
        let mayBeInTree = item.child.link != nil || !hub.registry.families.isEmpty
        if mayBeInTree, waitsForOrphan(.start([item], existing), found, request) { return }
        // The owner gets the item without the nodes that only name it.
        let named = item
        var item = item
        if request.namesOwners, item.child.link == nil { item.placedOn = [] }
        let host = existing == .update ? host(toUpdate: found) : hostsSupervised(found) ? hub.node : nil
        // The requester has taken the child for running. A new start must pass the hash owner, which orders them.
        if request.hops == 0, found.slot != nil,
            hub.startsAtHashOwner(item.child, found, isSpeculative: request.isSpeculative),
            let first = hub.refuser(hash: found.hash), first != hub.node, hub.registry.knowsStarts(first)
        {
            return pass(.start([named], existing), to: first, request, place, &toForward)
        }
        guard let owner = host ?? hub.decider(of: named, found) else {
            if hub.isAway(named, found) {
                waitForNodes(of: item, found, existing, request, place, &toForward)
                return
            }
            // No member can run this kind. The node that would otherwise own the child rejects the start.
            let refuser = hub.refuser(hash: found.hash)
            if refuser == hub.node { refuseKind(item, found, existing, request, place) }
            if refuser != hub.node { pass(.start([item], existing), to: refuser, request, place, &toForward) }
            return
        }
        let decider = host ?? serialize(&item, found, request, owner: owner)
        guard decider == hub.node else {
            pass(.start([item], existing), to: decider, request, place, &toForward)
            return
        }
        if mayBeInTree, !link(&item.child, found, existing, request, place) { return }
        if isLacking {  // this node lacks more kinds than members track
            refuseKind(item, found, existing, request, place)
        } else {
            start(item, found, existing, request, place)
        }
    }

    /// Whether a supervised child runs here, or is about to. This node then decides a second start of it, because its
    /// owner may not have heard of the first.
    private mutating func hostsSupervised(_ found: Registry.Found) -> Bool {
        guard hub.isRunning(found), let slot = found.slot, let child = hosting.children[slot] else { return false }
        return child.start != .zero && child.start == hub.registry.start(of: slot) && child.arriving == nil
            && child.leaving?.isCommitted != true
    }

    /// Opens the table entry that keeps this request's answers, so that a retry gets the same ones.
    ///
    /// - Returns: the number of that entry; `nil` if the requester has given up.
    mutating func open(_ request: OperationRequest) -> UInt32? {
        let key = ChunkKey(operation: request.operation, chunk: request.chunk)
        let forgetAt = hub.now.advanced(by: request.remaining + Limits.decidedTime)
        return hub.decided.open(key, asker: request.asker, forgetAt: forgetAt, priority: request.priority(at: hub.now))
    }

    /// The owner of a new child depends on its kind, its labels, its parent and the strategy, so its starts pass the hash
    /// owner. That lets them go to only one node, until the first has changed the registry.
    ///
    /// - Returns: the node that decides the start; `nil` if its requester must retry.
    private mutating func serialize(
        _ item: inout StartItem, _ found: Registry.Found, _ request: OperationRequest, owner: NodeName
    ) -> NodeName? {
        let (child, isPlaced) = (item.child, !item.placedOn.isEmpty)
        let isBound = isPlaced || !child.requires.isEmpty || child.link != nil || request.namesOwners
        guard !hub.candidates.isPlain || isBound || !passedStarts.isEmpty,
            isPlaced ? !hub.isRunning(found) : hub.needsOrder(child, found, isSpeculative: request.isSpeculative)
        else { return owner }
        let entry = found.slot.map { hub.registry.stamp(of: $0) } ?? .zero
        if let first = passedStarts.recent(of: child.id, at: hub.now), first.entry == entry,
            first.host != owner || first.kind != child.kind, hub.view?.contains(first.host) == true,
            !hub.candidates.takers(of: first.kind, requires: [:]).isEmpty
        {
            let isRepeat = first.operation == request.operation
            guard isRepeat || first.differsOnlyInNodes(from: item) else { return nil }
            // A repeat that has been forwarded is coming back from that member.
            if !isRepeat || request.hops == 0, !hub.candidates.lacks(first.kind, first.host) {
                // With the first one's nodes, that member decides both, in whichever order they arrive.
                item.placedOn = first.item.placedOn
                return first.host
            }
        }
        if owner != hub.node, isBound || hub.candidates.avoids(child.kind, hub.node) {
            passedStarts.note(item, of: request.operation, to: owner, over: entry, at: hub.now)
        }
        return owner
    }

    /// Handles a start while none of the child's nodes is a member. The hash owner decides for an existing child. For a
    /// new child, the requester picks other nodes.
    private mutating func waitForNodes(
        of item: StartItem, _ found: Registry.Found, _ existing: StartOptions.ExistingPolicy,
        _ request: OperationRequest, _ place: ItemPlace,
        _ toForward: inout [(owner: NodeName, work: OperationRequest.Work)]
    ) {
        guard hub.isRunning(found), let slot = found.slot else { return }
        let owner = hub.candidates.owner(ofHash: found.hash)
        guard owner == hub.node else { return pass(.start([item], existing), to: owner, request, place, &toForward) }
        startExisting(slot, item, existing, request, place)
    }

    /// The node that decides a change. A restart goes to the host, because a cordoned node keeps children that other
    /// nodes own. So does a change of the entry, which could otherwise undo an update that the host has just recorded.
    private mutating func decider(of item: ChangeItem) -> NodeName? {
        let found = hub.registry.find(item.child)
        if item.isRestart, let slot = found.slot {
            let phase = hosting.children.index(of: slot).flatMap { hosting.phase($0) }
            if phase == .active || phase == .waiting { return hub.node }
            if let host = hub.gaveUp(slot)?.node { return host }
            if let host = hub.hosts(of: slot).first?.node, let member = hub.view?[host] {
                // After a trap, only the host knows whether it has ended the child's penalty.
                if member.service == .damped || (host != hub.node && !hub.traps.isEmpty) { return host }
            }
        }
        // A host that runs 2.0 would pass the change back. An entity has no arguments to update.
        if !item.isRestart, hub.isRunning(found), let slot = found.slot, hub.registry.start(of: slot) != .zero,
            let host = host(of: slot), hub.registry.knowsStarts(host)
        {
            return host
        }
        return hub.ownerOrRefuser(of: item.child, found, kind: nil)
    }

    /// Returns whether this node cannot run a kind, and if so announces that. It then no longer owns children of that
    /// kind, whose starts would only be rolled back.
    private mutating func isLacking(_ kind: ProcessKind) -> Bool {
        guard let kinds = hub.settings.kinds, !kinds.contains(kind) else { return false }
        lack(kind)
        return true
    }

    /// Records which members cannot run the requested kind. Each added its name as it forwarded the request.
    mutating func noteLacking(_ request: OperationRequest) {
        guard case .start(let items, _) = request.work, let kind = items.first?.child.kind else { return }
        for name in request.lacking.prefix(Int(Limits.operationHops)) where name != hub.node {
            guard let member = hub.view?[name] else { continue }
            noteLacking([kind], name, member.incarnation)
        }
    }

    private mutating func resendAnswerIfRetry(_ place: ItemPlace) -> Bool {
        guard let state = hub.decided.state(of: place) else { return false }
        if case .answered(let result) = state { acknowledgements.say(result, place, &hub) }
        return true
    }

    /// Rejects a request that is too old, as after it waited in a paused node. A caller that still waits sends a new
    /// one.
    ///
    /// - Returns: whether the request was rejected.
    mutating func rejectsIfTooOld(_ request: OperationRequest, _ place: ItemPlace) -> Bool {
        let present = hub.registry.mint(at: hub.now)
        guard present.isLate(for: request.stamp, by: Limits.stopWanted * 2 * max(1, hub.settings.distance)) else {
            return false
        }
        acknowledgements.say(.outdated(present), place, &hub)
        return true
    }

    // MARK: - Forwarding

    /// Adds an item to the batch for its owner, or fails the item if it was forwarded too often.
    private mutating func pass(
        _ work: OperationRequest.Work, to owner: NodeName?, _ request: OperationRequest, _ place: ItemPlace,
        _ toForward: inout [(owner: NodeName, work: OperationRequest.Work)], now: Bool = false
    ) {
        guard let owner else { return }  // no owner for now; the requester retries
        guard request.hops < Limits.operationHops else {
            if lacksKind(of: work) { return }  // the requester learns which nodes lack the kind and retries
            // Views differ briefly during a join or leave. The requester retries while it has time.
            if request.remaining > Limits.operationRetry { return }
            let result = ItemResult.decided(.failed(.tooManyHops), stamp: .zero)
            return acknowledgements.say(result, place, &hub)
        }
        if let known = toForward.firstIndex(where: { $0.owner == owner }),
            let joined = toForward[known].work.joined(work)
        {
            toForward[known].work = joined
        } else {
            toForward.append((owner, work))
        }
        if now { passOn(toForward, request) }
    }

    private mutating func passOn(
        _ toForward: [(owner: NodeName, work: OperationRequest.Work)], _ request: OperationRequest
    ) {
        for (owner, work) in toForward {
            var request = request
            request.hops += 1
            request.work = work
            if lacksKind(of: work), !request.lacking.contains(hub.node) { request.lacking.append(hub.node) }
            hub.send(.asked(request), to: owner)
        }
    }

    private func lacksKind(of work: OperationRequest.Work) -> Bool {
        guard case .start(let items, _) = work, let kind = items.first?.child.kind else { return false }
        return hub.candidates.lacks(kind, hub.node)
    }

    // MARK: - Starts

    /// Decides the start of a child that this node owns.
    private mutating func start(
        _ item: StartItem, _ found: Registry.Found, _ existing: StartOptions.ExistingPolicy,
        _ request: OperationRequest, _ place: ItemPlace
    ) {
        if refusesStart(place) { return }
        // A stop is under way. The start waits until it is over.
        if let slot = found.slot, hub.stops[item.child.id] != nil || (hub.isRunning(found) && hub.isEnding(slot)) {
            return park(.start([item], existing), of: request, at: slot)
        }
        // Only a speculative start of the same kind leaves a child unregistered. Any other start registers it first,
        // and may have to wait for that.
        if let slot = found.slot, !hub.registry.isRegistered(slot),
            !request.isSpeculative || hub.registry.kind(of: slot) != item.child.kind,
            !register(slot, for: .start([item], existing), of: request)
        {
            return
        }
        // The answer `unknown` makes the requester look up the stored specification.
        if request.isSpeculative, needsSearch(found) {
            return acknowledgements.say(.decided(.failed(.unknown), stamp: .zero), place, &hub)
        }
        if let slot = found.slot, let desired = hub.registry.desired(of: slot) {
            if desired == .running { return startExisting(slot, item, existing, request, place) }
            if let refusal = refusal(toRevive: slot, item, request) {
                return acknowledgements.say(refusal, place, &hub)
            }
        }
        let since = hub.registry.since(request.stamp, at: hub.now)
        // An unregistered child's stop leaves no tombstone here, so an old request may predate a stop.
        if since != nil, hub.settings.unregisteredKinds.contains(item.child.kind), rejectsIfTooOld(request, place) {
            return
        }
        if let since, since <= hub.registry.horizon {
            return acknowledgements.say(.outdated(hub.registry.horizon), place, &hub)
        }
        // This is a wake, and the queue of starts is too long for its call to finish in time.
        if let priority = request.priority(at: hub.now), !hosting.starts.takes(priority, at: hub.now) {
            hub.step.tell(.wakeRefused)
            let fault = ChildFault.startFailed(StartFault(.wakes), on: hub.node)
            acknowledgements.say(.decided(.failed(fault), stamp: .zero), place, &hub)
            return shedWakes()
        }
        recordStart(item, found, since: since, request, place)
    }

    /// Writes the desired entry of a new start, and begins its instance.
    private mutating func recordStart(
        _ item: StartItem, _ found: Registry.Found, since: Stamp?, _ request: OperationRequest, _ place: ItemPlace
    ) {
        // A requester whose version does not consult the strategy leaves placement to the owner.
        var nodes = item.placedOn.isEmpty && hub.candidates.isRecorded ? [hub.node] : item.placedOn
        // The requester may not have known that its choice lacks the kind. The cost must count where the child runs.
        if hub.candidates.balances, nodes.contains(where: { hub.candidates.lacks(item.child.kind, $0) }) {
            nodes = [hub.node]
        }
        if item.child.link != nil { nodes = [] }  // Its root places it.
        let content = DesiredChild.Content.running(item.child, placedOn: nodes)
        // A wake or a repeated declaration ends no start.
        let isByUser = request.isByUser(item)
        var past = (isByUser ? found.slot : nil).map(hub.registry.pastOfNewStart(over:)) ?? .init()
        past.hasUsersArguments = isByUser && isDeclared(item.child.id)
        let recorded = hub.registry.setDesired(
            content, since: since, for: item.child.id, at: found, operationID: request.operation, past: past,
            as: request.isSpeculative ? .speculative : .registered, hub.now, into: &hub.step.actions)
        guard let recorded else {
            return acknowledgements.say(.decided(.failed(.overloaded), stamp: .zero), place, &hub)
        }
        if nodes.isEmpty { placer.noteOwned(recorded.slot, &hub) }
        let state = ItemState.starting(
            stamp: recorded.stamp, position: recorded.position.number, isOurs: !request.isDeclared, isFirst: true)
        hub.decided.set(state, of: place, slot: recorded.slot)
        acknowledgements.watch(recorded.slot, place, &hub)
        // A child that wakes is known to exist, and the store knows of an unregistered one.
        if item.sleptUnder == .none, hub.registry.isRegistered(recorded.slot), hub.neededHolders > 1 {
            hosting.unacknowledged.insert(recorded.slot, at: recorded.position)
        }
        hub.step.recordedStart = recorded.slot
        reconcile(recorded.slot)  // start in this step, so that the copy is replicated with the desired entry
        hub.step.recordedStart = nil
        if isStartUnderWay(recorded.slot) { hub.registry.clean(recorded.slot) }  // no need to reconcile again
    }

    /// Returns the answer to a start that must not bring a stopped child back; `nil` if it may.
    private func refusal(toRevive slot: Slot, _ item: StartItem, _ request: OperationRequest) -> ItemResult? {
        let stopped = hub.registry.stamp(of: slot)
        // If this operation's own rollback stopped the child, this is a late retry.
        if hub.registry.operationID(of: slot) == request.operation {
            return .decided(.failed(.rolledBack), stamp: stopped)
        }
        // A wake must not revive a child whose state a stop has erased since it fell asleep. Nor does a start from a
        // configuration override a user's stop.
        let isErased = item.sleptUnder != .none && hub.registry.erasedUntil(slot) >= item.sleptUnder.stamp.time
        if isErased || (request.isDeclared && hub.isStoppedByUser(slot)) {
            return .decided(.failed(.unknown), stamp: stopped)
        }
        return stopped > request.stamp ? .outdated(stopped) : nil
    }

    /// Fails a start because no member can run the kind. The start's desired entry is rolled back, now or when it
    /// arrives here. If the child still runs on a member that accepts no new children, it is treated as already
    /// started.
    private mutating func refuseKind(
        _ item: StartItem, _ found: Registry.Found, _ existing: StartOptions.ExistingPolicy,
        _ request: OperationRequest, _ place: ItemPlace
    ) {
        // The kind is only the caller's guess, and the stored kind may differ.
        if request.isSpeculative { return acknowledgements.say(.decided(.failed(.unknown), stamp: .zero), place, &hub) }
        if hub.isRunning(found), let slot = found.slot, hub.registry.kind(of: slot) != item.child.kind {
            return startExisting(slot, item, existing, request, place)
        }
        var stamp = Stamp.zero
        let until = hub.now.advanced(by: request.remaining + Limits.decidedTime)
        refusals.note(item.child.id, of: request.operation, until: until, at: hub.now)
        if let slot = found.slot, hub.registry.desired(of: slot) == .running {
            let isOurs = hub.registry.isWritten(slot, by: request.operation)
            guard hub.registry.routes(of: slot).isEmpty, isOurs || existing != .refuse else {
                return startExisting(slot, item, existing, request, place)
            }
            if isOurs { hub.rollBackStart(of: slot) }
            stamp = hub.registry.stamp(of: slot)
        }
        acknowledgements.say(.decided(.failed(.startFailed(.unknownKind, on: hub.node)), stamp: stamp), place, &hub)
    }

    /// Whether this node has queued the child's start, or is performing it.
    mutating func isStartUnderWay(_ slot: Slot) -> Bool {
        guard let place = hosting.children.index(of: slot) else { return false }
        return switch hosting.phase(place) {
        case .queued, .claiming, .starting: true
        default: false
        }
    }

    /// Records another specification for the running child, without a new start.
    mutating func revise(_ slot: Slot, to child: Child, by operation: RequestID) {
        _ = hub.registry.setDesired(
            .running(child, placedOn: hub.registry.placedOn(slot)), since: hub.registry.since(of: slot), for: child.id,
            operationID: operation, at: hub.now, into: &hub.step.actions)
    }

    /// Handles the start of a child that this or another operation has already made desired.
    private mutating func startExisting(
        _ slot: Slot, _ item: StartItem, _ existing: StartOptions.ExistingPolicy, _ request: OperationRequest,
        _ place: ItemPlace
    ) {
        if existing != .refuse, !request.isDeclared, let why = hub.refusal(toKeep: slot, as: item.child) {
            return acknowledgements.say(.decided(.failed(.refused(why)), stamp: .zero), place, &hub)
        }
        let isFirst = hub.registry.operationID(of: slot) == request.operation
        let isOurs = hub.registry.isWritten(slot, by: request.operation)
        if existing == .update, !isOurs, update(slot, item, request, place) { return }
        if request.isDeclared, item.child.revision > hub.registry.revision(of: slot) {
            revise(slot, to: item.child, by: request.operation)
        }
        // The start succeeds if it is a retry, or accepts an existing child of the same kind.
        guard isOurs || (existing != .refuse && hub.registry.kind(of: slot) == item.child.kind) else {
            let route = hub.registry.routes(of: slot).first
            return acknowledgements.say(.decided(.failed(.alreadyStarted(route)), stamp: .zero), place, &hub)
        }
        if let host = hub.gaveUp(slot)?.node {
            // Calls would fail. A wake leaves that to them, because a send or a timer waits instead.
            if !isOurs, request.isByUser(item), request.callersWait == nil {
                return acknowledgements.say(
                    .decided(.failed(.startFailed(.gaveUp, on: host)), stamp: .zero), place, &hub)
            }
        } else if hosting.children[slot]?.waitsForOwnership == false {
            _ = hosting.endWait(of: slot, &hub)  // The start ends a backoff, but no wait for the authority.
        }
        hosting.joinStart(of: slot, request.priority(at: hub.now))
        // Replicate the entry again, whichever node wrote it, because the answer counts the nodes that acknowledge it.
        let position = hub.registry.replicateAgain(slot).number
        let state = ItemState.starting(
            stamp: hub.registry.stamp(of: slot), position: position, isOurs: isOurs && !request.isDeclared,
            isFirst: isFirst)
        hub.decided.set(state, of: place, slot: slot)
        acknowledgements.watch(slot, place, &hub)
        reconcile(slot)
    }

    // MARK: - Changes

    /// Decides a change of an existing child: a restart, a move, or new metadata and tags.
    private mutating func change(_ item: ChangeItem, _ request: OperationRequest, _ place: ItemPlace) {
        let slot = hub.registry.slot(of: item.child)
        if let slot, !register(slot, for: .change(item), of: request) { return }
        if let slot, !hub.registry.isRegistered(slot), hub.registry.desired(of: slot) == .running, refusesStart(place) {
            return
        }
        guard let slot, let desiredEntry = hub.registry.desiredEntry(of: slot),
            case .running(var child, let placedOn) = desiredEntry.content
        else {
            // The requester knows an entry that has not arrived here yet. It retries.
            if item.known > .zero, slot.map({ hub.registry.desired(of: $0) == nil }) ?? true { return }
            return miss(item.child, request, place)
        }
        if item.known > desiredEntry.stamp { return }
        if let why = hub.refusal(of: item) {
            return acknowledgements.say(.decided(.failed(.refused(why)), stamp: .zero), place, &hub)
        }
        if item.isRestart || item.host != nil, refusesStart(place) { return }
        // The requester has lifted the child's penalty, but that news has not arrived here. The requester retries.
        if item.isRestart, hub.penalty(of: slot) != nil { return }
        // An instance is starting, ending or moving with the state. The requester retries.
        if item.isFresh, !hosting.makeFresh(slot, &hub) { return }
        if item.isRestart { return restart(slot, place) }
        if let host = item.host, !acceptsKind(host, child.kind) {
            // A stamp says that an earlier request has recorded the placement, before that was known.
            let stamp = desiredEntry.operationID == request.operation ? desiredEntry.stamp : .zero
            return acknowledgements.say(
                .decided(.failed(.refused("\(host) does not accept children of this kind")), stamp: stamp), place, &hub)
        }
        // This is a retry of a change that is already recorded.
        if desiredEntry.operationID == request.operation {
            if let host = item.host {
                return watchMove(slot, desiredEntry.stamp, hub.registry.replicateAgain(slot), to: host, place)
            }
            return acknowledgements.awaitHolders(
                .changed(holders: 1), desiredEntry.stamp, hub.registry.replicateAgain(slot), slot, place, &hub)
        }
        if desiredEntry.stamp > request.stamp {
            return acknowledgements.say(.outdated(desiredEntry.stamp), place, &hub)
        }
        child.metadata = item.metadata ?? child.metadata
        child.tags = item.tags ?? child.tags
        if item.tags != nil, let why = hub.refusal(ofTagsOf: child) {
            return acknowledgements.say(.decided(.failed(.refused(why)), stamp: .zero), place, &hub)
        }
        guard let nodes = hub.nodes(placedOn, after: item) else {
            return acknowledgements.say(.decided(.failed(.refused("it is pinned")), stamp: .zero), place, &hub)
        }
        // The new entry goes out at once. Without the copy of a start that is under way, a new host would start another.
        if hub.registry.isWithheld(slot), let index = hosting.children.index(of: slot) { hosting.show(index, &hub) }
        let recorded = hub.registry.setDesired(
            .running(child, placedOn: nodes), since: desiredEntry.since, for: item.child,
            operationID: request.operation,
            at: hub.now, into: &hub.step.actions)
        guard let recorded else {
            return acknowledgements.say(.decided(.failed(.overloaded), stamp: .zero), place, &hub)
        }
        if let host = item.host { return watchMove(slot, recorded.stamp, recorded.position, to: host, place) }
        acknowledgements.awaitHolders(.changed(holders: 1), recorded.stamp, recorded.position, slot, place, &hub)
    }

    /// The children that are pinned to this node for a deploy. It reads the whole registry if any child is pinned.
    package mutating func temporaryPins() -> [ChildID] {
        guard !hub.candidates.places, hub.registry.counts.placed > 0 else { return [] }
        var index: UInt32 = 0
        var steps = Int.max
        var pinned: [ChildID] = []
        while let slot = hub.registry.nextSlot(from: &index, steps: &steps) {
            let nodes = hub.registry.placedOn(slot)
            if nodes.isTemporaryPin, nodes.first == hub.node { pinned.append(hub.registry.id(of: slot)) }
        }
        return pinned
    }

    private func acceptsKind(_ host: NodeName, _ kind: ProcessKind) -> Bool {
        hub.view?[host]?.service == .inService && !hub.candidates.lacks(kind, host)
    }

    /// Makes the operation wait until the child runs on `host`.
    private mutating func watchMove(
        _ slot: Slot, _ stamp: Stamp, _ position: LogPosition, to host: NodeName, _ place: ItemPlace
    ) {
        hub.decided.set(.moving(stamp: stamp, position: position.number, to: host), of: place, slot: slot)
        acknowledgements.watch(slot, place, &hub)
        reconcile(slot)
    }

    /// Restarts a child. The requester is answered when the next instance runs or fails to start.
    mutating func restart(_ slot: Slot, _ place: ItemPlace) {
        let position = hub.registry.replicateAgain(slot).number
        let state = ItemState.starting(stamp: hub.registry.stamp(of: slot), position: position, isOurs: false)
        hub.decided.set(state, of: place, slot: slot)
        acknowledgements.watch(slot, place, &hub)
        if !hosting.endWait(of: slot, &hub) { hosting.endToRestart(slot, &hub) }
        reconcile(slot)
    }
}

extension OperationRequest.Work {
    var isUndo: Bool { if case .undo = self { true } else { false } }

    func joined(_ other: Self) -> Self? {
        switch (self, other) {
        case (.start(let mine, let existing), .start(let more, _)):
            // One kind per message, because `lacking` applies to the whole request.
            mine.first?.child.kind == more.first?.child.kind ? .start(mine + more, existing) : nil
        case (.stop(let mine), .stop(let more)): .stop(mine + more)
        case (.undo(let mine), .undo(let more)): .undo(mine + more)
        default: nil
        }
    }
}
