// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Synchronous replication, modelled on the runtime. Standby instances are omitted: a replica is only a state.

/// A hub's replication state, kept outside its machine.
struct SimulatedCopies {
    var placement: CopyPlacement
    var vault = CopyVault()
    /// Keyed by the instance that will start from the result.
    var searches: [UInt64: CopySearch] = [:]
}

/// Replicates one instance's state and delays its answers.
struct SimulatedFlow {
    var source: CopySource
    var latest: FoundCopy?
    var answers: [(version: UInt64, waiter: CallWaiter, epoch: Epoch)] = []
    var wake: Instant?
    /// The gate is sealed; the state is captured when the current turn ends.
    var isTaking = false
}

// MARK: - Members

extension HostedHub {
    /// Passes an event to replication before the machine handles it.
    func showCopies(_ event: HubEvent) {
        switch event {
        case .viewChanged(let view):
            guard let (new, changes) = copies?.placement.see(view, at: now) else { return }
            for node in new { greet(node, isNew: true) }
            for change in changes { errands.add(.choosesHolders, at: change.nanoseconds) }
            updateSearches { $0.see(Set(view.members.map(\.name))) }
            chooseHolders()
        case .linkUp(let peer, _): greet(peer, isNew: false)
        case .received(.copy(let message), let peer, _): receive(message, from: peer)
        default: break
        }
    }

    private var flows: [UInt64] { instances.filter { $0.value.flow != nil }.keys.sorted() }

    private func greet(_ peer: NodeName, isNew: Bool) {
        send(.keeps(Behaviour.kinds(on: seat), asks: true), to: peer)
        for number in flows { updateFlow(number) { $0.linked(peer, isNew: isNew) } }
    }

    func chooseHolders() { for number in flows { chooseHolders(number) } }

    private func chooseHolders(_ number: UInt64) {
        guard let placement = copies?.placement, let child = instances[number]?.order.child else { return }
        let nodes = placement.nodes(of: child, besides: name, at: now)
        updateFlow(number) { $0.choose(nodes, present: placement.present, awaited: placement.awaited(at: now)) }
    }

    private func send(_ message: CopyMessage, to peer: NodeName) {
        world.reporter?(seat, "\(id)   > \(HubEffect.send(.copy(message), to: peer).words)")
        if let bytes = encode(.copy(message)) { resident.frames.append(.send(bytes, to: peer)) }
    }

    private func receive(_ message: CopyMessage, from peer: NodeName) {
        switch message {
        case .keeps(let kinds, let asks): keeps(Set(kinds), peer, asks: asks)
        case .state(let child, let copy):
            let route = routes[child]?.route
            guard copies?.vault.receive(copy, of: child, from: peer, route: route, at: now) == true else { return }
            send(.held(child, copy.state.gate.epoch, number: copy.number), to: peer)
        case .held(let child, let epoch, let held):
            guard let number = open[child], instances[number]?.flow?.latest?.state.gate.epoch == epoch else { return }
            updateFlow(number) { $0.held(held, by: peer) }
        case .holds(let children):
            for number in children.compactMap({ open[$0] }) { updateFlow(number) { $0.inherit(peer) } }
        case .dropped(let children):
            for child in children { _ = copies?.vault.dismiss(child, by: peer, route: routes[child]?.route, at: now) }
        case .wanted(let children):
            for child in children {
                let own = flows.last { instances[$0]?.id.child == child }.flatMap { instances[$0]?.flow?.latest }
                send(
                    copies?.vault.found(child, own: own, at: now).map { .found(child, $0) } ?? .lacks([child]), to: peer
                )
            }
        case .found(let child, let copy): updateSearches(of: child) { $0.heard(copy, from: peer) }
        case .store: break
        case .lacks(let children):
            for child in children {
                updateSearches(of: child) { $0.heard(nil, from: peer) }
                if let number = open[child] { updateFlow(number) { $0.linked(peer, isNew: true) } }
            }
        }
    }

    private func keeps(_ kinds: Set<ProcessKind>, _ peer: NodeName, asks: Bool) {
        let isNews = copies?.placement.note(peer, keeps: kinds) ?? false
        if asks { send(.keeps(Behaviour.kinds(on: seat), asks: false), to: peer) }
        for number in copies?.searches.filter({ $0.value.awaits(peer) }).keys.sorted() ?? [] {
            if let child = instances[number]?.id.child { send(.wanted([child]), to: peer) }
        }
        guard isNews else { return }
        for number in flows { updateFlow(number) { $0.linked(peer, isNew: false) } }
        chooseHolders()
    }

    func showCopies(_ row: ReadRow) {
        guard let kept = copies?.vault[row.child] else { return }
        if row.end != nil {
            copies?.vault.drop(row.child)
            if kept.host != name { send(.lacks([row.child]), to: kept.host) }
        }
        if let host = row.host, host.node != name, host.epoch > kept.epoch { send(.holds([row.child]), to: host.node) }
    }
}

// MARK: - Children that run here

extension HostedHub {
    func beginFlow(_ number: UInt64) {
        guard copies != nil, let instance = instances[number], instance.behaviour.handsOver else { return }
        instances[number]?.flow = SimulatedFlow(source: CopySource(every: .zero, version: instance.gate.version))
        chooseHolders(number)
    }

    func updateFlow(_ number: UInt64, _ change: (inout CopySource) -> Void) {
        guard copies != nil, var flow = instances[number]?.flow, let child = instances[number]?.id.child else { return }
        change(&flow.source)
        let step = flow.source.next(at: now)
        let source = flow.source
        let ready = flow.answers.filter { source.isHeld($0.version) }
        flow.answers.removeAll { source.isHeld($0.version) }
        if let wake = step.wake, flow.wake.map({ $0 <= now || wake < $0 }) ?? true {
            flow.wake = wake
            errands.add(.copiesDue(number), at: wake.nanoseconds)
        }
        instances[number]?.flow = flow
        for answer in ready { replyNow(answer.waiter, answer.epoch, of: number) }
        if let latest = flow.latest { for node in step.receivers { send(.state(child, latest), to: node) } }
        for node in step.dismissed { send(.dropped([child]), to: node) }
        if step.takes { later(.takesCopy(number), after: 0) }
    }

    /// Takes the state as soon as no turn runs.
    func takeCopy(_ number: UInt64) {
        instances[number]?.flow?.isTaking = false
        guard instances[number]?.phase == .running else { return updateFlow(number) { $0.notTaken(at: now) } }
        _ = instances[number]?.gate.seal()
        guard let instance = instances[number], let gate = instance.gate.copy() else {
            instances[number]?.flow?.isTaking = true
            return
        }
        took(HandedState(bytes: CallBook.bytes(of: instance.state), gate: gate), number)
        begin(instances[number]?.gate.unseal() ?? [], number)
    }

    func took(_ state: HandedState, _ number: UInt64) {
        guard let given = instances[number]?.flow?.source.took(state.gate.version, at: now) else { return }
        instances[number]?.flow?.latest = FoundCopy(state: state, number: given)
        updateFlow(number) { _ in }
    }

    /// Replies once the replicas hold the call's effect.
    func reply(_ waiter: CallWaiter, _ epoch: Epoch, of number: UInt64) {
        guard let version = instances[number]?.flow?.source.version, world.meddler?.answersBeforeCopies != true else {
            return replyNow(waiter, epoch, of: number)
        }
        instances[number]?.flow?.answers.append((version, waiter, epoch))
        updateFlow(number) { _ in }
    }

    /// Expires a call whose answer may be waiting for replicas.
    func answerExpires(_ number: UInt64, _ waiter: CallWaiter) {
        let place = instances[number]?.flow?.answers.firstIndex { $0.waiter == waiter }
        guard let place, let late = instances[number]?.flow?.answers.remove(at: place) else { return }
        answer(waiter, .hub(HubFailure(HubError(.deadlineExceeded, "not copied", outcome: .unknown))), late.epoch)
    }

    /// Releases the answers that wait for an instance's replicas.
    ///
    /// - Parameter isStopped: whether the state is discarded. Otherwise the calls fail.
    func releaseAnswers(_ number: UInt64, isStopped: Bool) {
        guard let answers = instances[number]?.flow?.answers else { return }
        instances[number]?.flow?.answers = []
        instances[number]?.flow?.source.answersFailed()
        let failure = HubFailure(HubError(.processStopped, "not copied", outcome: .unknown))
        for (_, waiter, epoch) in answers {
            if isStopped { replyNow(waiter, epoch, of: number) } else { answer(waiter, .hub(failure), epoch) }
        }
    }
}

// MARK: - Children that are lost

extension HostedHub {
    /// Asks all members for replicas before replacing a lost instance, or after an interrupted move.
    ///
    /// - Returns: whether a search is needed.
    func searchCopies(_ number: UInt64) -> Bool {
        guard let present = copies?.placement.present, let instance = instances[number], instance.behaviour.handsOver
        else { return false }
        let (child, others) = (instance.id.child, present.subtracting([name]))
        let own = copies?.vault.found(child, at: now)
        copies?.searches[number] = CopySearch(asking: others, since: instance.order.since)
        for node in others.sorted() { send(.wanted([child]), to: node) }
        later(.searchEnds(number), after: Time(Limits.copySearch))
        updateSearch(number) { $0.heard(own, from: nil) }
        return true
    }

    private func updateSearches(of child: ChildID? = nil, _ change: (inout CopySearch) -> Void) {
        for number in copies?.searches.keys.sorted() ?? [] where child == nil || instances[number]?.id.child == child {
            updateSearch(number, change)
        }
    }

    func updateSearch(_ number: UInt64, _ change: (inout CopySearch) -> Void) {
        guard var search = copies?.searches[number] else { return }
        change(&search)
        copies?.searches[number] = search.isOver ? nil : search
        guard search.isOver else { return }
        let newer = search.best.flatMap { $0.supersedes(instances[number]?.handed) ? $0 : nil }
        if let order = instances[number]?.opening {
            return reveal(number, order, with: newer.flatMap { $0.state.gate.epoch < order.epoch ? $0.state : nil })
        }
        if let id = instances[number]?.id, let epoch = search.best?.state.gate.epoch, epoch > id.epoch {
            post(.authorityAnswered(.outdated([id], by: epoch)))
            return later(.failed(number, .initializerThrew("its copy is of a later epoch")), after: 0)
        }
        if search.isComplete, newer != nil { instances[number]?.line = .unbroken }
        if let newer { instances[number]?.take(newer.state) }
        initialize(number)
    }
}
