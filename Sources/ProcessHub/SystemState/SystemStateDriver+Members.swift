// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import HubWire
internal import Synchronization

// Handles the messages that members exchange about system states (`SystemStateMessage`): subscriptions to events, a
// journal that is copied ahead of a move, and queries for pending timers and sends.
//
// The target of a move can fetch most of a journal early.

extension SystemStateDriver {
    /// Sends a message to a member. A message to this node is handled at once.
    @discardableResult
    func send(_ message: SystemStateMessage, to node: NodeName) -> SendResult {
        guard node == calls.name else { return callbacks?.send(message, node) ?? .closed }
        received(message, from: node)
        return .queued
    }

    func received(_ message: SystemStateMessage, from peer: NodeName) {
        switch message {
        case .follow(let child, let follow): followed(child, follow, by: peer)
        case .unfollow(let child, let subscription):
            state.withLock { $0.publishers[child] }?.state.withLock { $0.publisher?.unfollow(subscription, of: peer) }
        case .events(let child, let slice): heard(slice, of: child, from: peer)
        case .journalAsked(let child, let request, let position):
            // Copying a large journal must not block the connection's thread.
            questions.answer(atMost: Limits.operations) {
                self.send(.journal(request: request, self.journal(of: child, position, for: peer)), to: peer)
            }
        case .pendingAsked(let child, let request): send(.pending(request: request, pending(of: child)), to: peer)
        case .giveUp(let child, let id, let request):
            let isOwed = instance(of: child).map {
                $0.info.systemState?.change { $0.scheduler.giveUp(send: id) } ?? false
            }
            send(
                .owing(request: request, isOwed == true ? [child] : [], absent: isOwed == nil ? [child] : []), to: peer)
        case .signals, .lists, .reauthorize, .reauthorized: break  // The runtime passes them to their owners.
        case .cancelAttempt(let stamp): cancel(attempt: stamp)
        case .reporting(let send, let isDone): heard(reportOf: send, isDone: isDone, from: peer)
        case .stuckAsked(let request, let time): send(stuckSends(atLeast: time, request), to: peer)
        case .journal(let request, _), .pending(let request, _), .owing(let request, _, _), .stuck(let request, _, _):
            questions.heard(message, to: request, from: peer)
        }
    }

    /// Sends a request to a member, and waits for the answer.
    ///
    /// - Returns: `nil` if no answer came in time.
    func ask(_ node: NodeName, within time: Duration, _ question: (UInt64) -> SystemStateMessage) async
        -> SystemStateMessage?
    {
        await questions.ask(node, within: time) { send(question($0), to: node) == .queued }
    }

    func instance(of child: ChildID) -> Instance? { calls.table.instance(ProcessID(hub: hub, child: child)) }

    /// Summarizes the timers and sends of a process for an operator; `nil` if it does not run here.
    private func pending(of child: ChildID) -> PendingWork? {
        instance(of: child).map { instance in
            if let stateOnly = instance.stateOnly?.state {
                return PendingWork((try? stateOnly.systemState()) ?? SystemState())
            }
            return instance.info.systemState?.state.withLock { PendingWork($0.scheduler.state) } ?? PendingWork()
        }
    }
}

// MARK: - Events

extension SystemStateDriver {
    private func followed(_ child: ChildID, _ follow: Follow, by peer: NodeName) {
        let systemState = state.withLock { follow.isForStopped ? $0.stopped[child] : $0.publishers[child] }
        let isSuspended = !follow.isForStopped && instance(of: child)?.readMailbox { $0.isSuspended } == true
        systemState?.change { state in
            let log = state.scheduler.state.events
            let visible = state.scheduler.visibleEvents
            state.publisher?.follow(follow, from: peer, log, visible: visible, isSuspended: isSuspended)
        }
    }

    /// Sends batches of events to their subscribers. Retries later if a connection is full, and unsubscribes if it is
    /// closed.
    func send(_ slices: [(node: NodeName, slice: EventSlice)], of child: ChildID, for systemState: SystemStateCell) {
        var failed: [(node: NodeName, subscription: UInt64)] = []
        for (node, slice) in slices where !failed.contains(where: { $0 == (node, slice.subscription) }) {
            let result = send(.events(child, slice), to: node)
            if result == .queued { continue }
            failed.append((node, slice.subscription))
            systemState.state.withLock { state in
                guard result == .overloaded else {
                    return state.publisher?.unfollow(slice.subscription, of: node) ?? ()
                }
                state.publisher?.notSent(slice, to: node)
            }
            if result == .overloaded { LoopTimer.after(Limits.followRetry.lowerBound) { systemState.proceed() } }
        }
    }

    /// Forgets the readers on nodes that are gone.
    func membersChanged() {
        let systemStates = state.withLock { Array($0.publishers.values) }
        let switchboard = calls.switchboard
        let name = calls.name
        for systemState in systemStates {
            systemState.state.withLock { $0.publisher?.drop { $0 != name && switchboard?.connection(to: $0) == nil } }
        }
    }
}

// MARK: - Journals before a move

extension SystemStateDriver {
    /// The part of a process's journal that the target of its move does not have yet.
    private func journal(of child: ChildID, _ position: JournalPosition, for target: NodeName) -> HandedState? {
        guard callbacks?.handsOver(child, target) == true, let systemState = instance(of: child)?.info.systemState
        else {
            return nil
        }
        let journal = systemState.state.withLock { state in
            state.writer.keptUntil = Clock.elapsed().advanced(by: Limits.journalKept)
            state.targets = [target: position]
            return state.writer.journal
        }
        return journal.map { $0.changes(after: position) ?? $0 }
    }

    /// Copies the journal to the target of a move while the old instance still serves, which keeps the move's pause
    /// short.
    func catchUp(_ instance: Instance) async {
        guard let host = calls.table[instance.id]?.route?.node, host != calls.name else { return }
        var known = callbacks?.replica(instance.child)
        for round in 1...Limits.catchUpRounds {
            // If this fails, the whole state is transferred during the move's pause.
            guard !Task.isCancelled,
                case .journal(_, let part?)? = await ask(
                    host, within: Limits.retention,
                    { .journalAsked(instance.child, request: $0, known?.position ?? .none) }),
                let whole = part.joined(to: known), await instances.give(whole, to: instance) == nil
            else { return }
            // In the first round the process decodes the whole state, which takes longest. So a second round always
            // follows.
            if round > 1, part.continues != nil, part.byteCount < Limits.caughtUpBytes { return }
            known = whole
        }
    }

    /// The state for a move, without the part of the journal that the target already has.
    func shortened(_ handed: HandedState, of child: ChildID, for target: NodeName) -> HandedState {
        guard handed.isFramed, !handed.isDuplicate, let systemState = instance(of: child)?.info.systemState else {
            return handed
        }
        return systemState.state.withLock { $0.targets.removeValue(forKey: target) }.flatMap(handed.changes(after:))
            ?? handed
    }

    /// Undoes ``shortened(_:of:for:)`` on the target. The rest of the journal is in the new instance, which is still
    /// hidden.
    func whole(_ handed: HandedState, of child: ChildID, under epoch: Epoch) -> HandedState? {
        let hidden = instances.unreachableInstances(ProcessID(hub: hub, child: child)).first {
            $0.phase == .hidden && $0.epoch == epoch
        }
        return handed.joined(to: hidden?.info.systemState?.state.withLock { $0.writer.journal })
    }
}
