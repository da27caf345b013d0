// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

// Copies of children that run on other nodes.

extension HubCopies {
    /// Handles a peer's replication message, on the connection's event loop.
    func received(_ message: CopyMessage, from peer: NodeName) {
        switch message {
        case .keeps(let kinds, let asks): keeps(Set(kinds), peer, asks: asks)
        case .state(let child, let copy): keep(copy, of: child, from: peer)
        case .held(let child, let epoch, let number):
            state.withLock { $0.flows[child] }?.held(number, under: epoch, by: peer)
        case .dropped(let children):
            for child in children { dismiss(child, by: peer) }
        case .holds(let children): for flow in flows(of: children) { flow.update { $0.inherit(peer) } }
        case .store(let message):
            storage?.noteSleepers()
            repair?.received(message, from: peer)
        case .wanted(let children): answer(children, to: peer)
        case .found(let child, let copy): heard(copy.hasState || copy.isErased ? copy : nil, of: child, from: peer)
        case .lacks(let children):
            for child in children { heard(nil, of: child, from: peer) }
            for flow in flows(of: children) { flow.update { $0.linked(peer, isNew: true) } }
        }
    }

    private func flows(of children: [ChildID]) -> [CopyFlow] {
        state.withLock { state in children.compactMap { state.flows[$0] } }
    }

    private func route(to child: ChildID) -> Route? { calls.table[ProcessID(hub: hub, child: child)]?.route }

    private func dismiss(_ child: ChildID, by peer: NodeName) {
        let (route, now) = (route(to: child), Clock.elapsed())
        let isDropped = state.withLock { $0.vault.dismiss(child, by: peer, route: route, at: now) }
        if isDropped { endStandby(of: child, .superseded(nil)) }
    }

    private func keeps(_ kinds: Set<ProcessKind>, _ peer: NodeName, asks: Bool) {
        let isNews = state.withLock { $0.placement.note(peer, keeps: kinds) }
        if asks { greet(peer, asks: false) }
        askAgain(peer)
        guard isNews else { return }
        // Messages sent before the peer was ready are lost.
        for flow in state.withLock({ Array($0.flows.values) }) { flow.update { $0.linked(peer, isNew: false) } }
        chooseAgain()
    }

    private func keep(_ copy: FoundCopy, of child: ChildID, from peer: NodeName) {
        let (route, now) = (route(to: child), Clock.elapsed())
        let isKept = state.withLock {
            !$0.isOver && $0.vault.receive(copy, of: child, from: peer, route: route, at: now)
        }
        guard isKept else { return }
        let held = CopyMessage.held(child, copy.state.gate.epoch, number: copy.number)
        let disk = storage?.isShared == false && copy.hasState ? storage : nil
        if let disk, isSynchronous(child) {
            // If this disk fails or hangs, the host's disk and this node's memory still have the state.
            let limit = now.advanced(by: Limits.pauseLimit)
            let timer = calls.deadlines.add(.action { self.send(held, to: peer) }, at: limit)
            disk.save(copy, of: child) { _ in
                self.calls.deadlines.cancel(timer)
                self.send(held, to: peer)
            }
        } else {
            send(held, to: peer)
            disk?.save(copy, of: child)
        }
        standBy(child)
        watch()
    }

    /// Also `true` for a child that this node has not heard of yet.
    private func isSynchronous(_ child: ChildID) -> Bool {
        let kind = calls.table[ProcessID(hub: hub, child: child)]?.kind
        return kind.flatMap(calls.kinds.plan(of:)).flatMap(plan(of:))?.isSynchronous ?? true
    }

    /// Periodically asks hosts whether copies without recent updates are still needed.
    func watch() {
        let isFirst = state.withLock { state in
            defer { state.isWatched = true }
            return !state.isWatched && !state.isOver
        }
        guard isFirst else { return }
        let next = Clock.elapsed().advanced(by: Limits.copiesUnheard / 2)
        _ = calls.deadlines.add(.action { [weak self] in self?.askHosts() }, at: next)
    }

    private func askHosts() {
        let now = Clock.elapsed()
        let (unheard, isEmpty) = state.withLock { state in
            state.isWatched = false
            return (state.vault.takeUnheard(since: Limits.copiesUnheard, at: now), state.vault.isEmpty)
        }
        for child in unheard {
            // A state may come after the stop of its child.
            if calls.table[ProcessID(hub: hub, child: child)] == nil { drop(child, .stopped) }
            if route(to: child)?.node == own { drop(child, .superseded(nil)) }
        }
        tellHosts(of: unheard)
        if !isEmpty { watch() }
    }

    /// Reports all copies to their hosts after a join, because a dismissal may have been lost while connecting.
    func tellHostsOfAll() {
        // The task ends when the messages are sent.
        Task.detached {
            self.tellHosts(of: self.state.withLock { $0.vault.takeUnheard(since: .zero, at: Clock.elapsed()) })
        }
    }

    private func tellHosts(of children: [ChildID]) {
        for case (let host?, let held) in Dictionary(grouping: children, by: { route(to: $0)?.node }) where host != own
        {
            sendAll(held, to: host) { .holds($0) }
        }
    }

    func sendAll(_ children: [ChildID], to peer: NodeName, _ message: ([ChildID]) -> CopyMessage) {
        for first in stride(from: 0, to: children.count, by: Limits.copiesPerMessage) {
            let end = min(first + Limits.copiesPerMessage, children.count)
            send(message(Array(children[first..<end])), to: peer)
        }
    }

    /// Drops the local copy of a child and ends its standby.
    func drop(_ child: ChildID, _ cause: StopOrder.Cause) {
        state.withLock { $0.vault.drop(child) }
        endStandby(of: child, cause)
    }

    func endStandby(of child: ChildID, _ cause: StopOrder.Cause) {
        let standby = state.withLock { $0.standbys.removeValue(forKey: child) }
        guard let standby, standby.epoch > .none else { return }
        stop(standby: InstanceID(child: child, epoch: standby.epoch), cause)
    }

    func stop(standby instance: InstanceID, _ cause: StopOrder.Cause) {
        let shutdown = calls.table.instance(ProcessID(hub: hub.ofCopies, child: instance.child))?.shutdown
        let order = StopOrder(instance: instance, shutdown: shutdown ?? Limits.childShutdown, cause: cause)
        instances.stop([order], for: standbys)
    }
}
