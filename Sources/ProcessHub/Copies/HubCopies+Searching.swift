// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import Synchronization

// State recovery for a child that lost its host, failed or slept.

extension HubCopies {
    /// Finds a child's newest state on this node and on all members that may have one.
    func beginning(of order: StartOrder, _ kind: KindPlan) async -> Beginning {
        let child = order.child.id
        var left = Beginning()
        let plan = plan(of: kind)
        // No node keeps copies.
        if isSingle, storage == nil || plan == nil,
            state.withLock({ $0.placement.keepers.isEmpty && $0.vault.isEmpty && $0.standbys.isEmpty })
        {
            return left
        }
        if plan != nil {
            left = await recover(
                order.child, kind, since: order.since, under: order.epoch, isWaking: order.cause == .start)
            if left.fault != nil { return left }
        }
        let standby = state.withLock { $0.standbys.removeValue(forKey: child) }
        // Wait for a state that the standby is still applying, or it could overwrite the newest one.
        let isReady = await standby?.taking?.wait(atMost: Limits.pauseLimit) ?? true
        if let standby, standby.isMade, isReady, standby.arguments == order.child.arguments,
            let instance = calls.table.instance(ProcessID(hub: hub.ofCopies, child: child)),
            left.copy != nil || plan == nil
        {
            await instances.retire(instance)
            left.standby = instance
        } else if let standby, standby.epoch > .none {
            stop(standby: InstanceID(child: child, epoch: standby.epoch), .superseded(nil))
        }
        return left
    }

    func beginning(
        of child: Child, _ kind: KindPlan, after moved: GateCopy?, since: Stamp, under epoch: Epoch, mayBeStale: Bool
    ) async -> Beginning {
        guard let plan = plan(of: kind), !isSingle || storage != nil else { return Beginning() }
        var found: Beginning
        if moved == nil || (plan.isSynchronous && mayBeStale) {
            found = await recover(child, kind, since: since, under: epoch, isWaking: false)
        } else {
            // Ordinary moves, and kinds that save at intervals, continue during a store outage.
            let stored = await calls.deadlines.within(Limits.pauseLimit) { [storage] in
                try await storage?.load([child.id])
            }
            let best = await search(child.id, since: since, stored: try? stored?.get()?[child.id], isBrief: true).best
            // As in a conflict, a fresh start never beats accumulated state.
            guard plan.isSynchronous || best?.state.gate.version ?? 0 > moved?.version ?? 0 else { return Beginning() }
            found = Beginning(copy: best).checked(against: epoch)
        }
        if found.copy?.supersedes(moved) != true { (found.copy, found.isUnbroken) = (nil, false) }
        return found
    }

    private func recover(_ child: Child, _ kind: KindPlan, since: Stamp, under epoch: Epoch, isWaking: Bool) async
        -> Beginning
    {
        // Each wake is a new start, so an on-demand child accepts states from earlier starts.
        let found = await search(
            child.id, since: child.idle == nil ? since : .zero, isWaking: isWaking,
            needsStore: storesEveryReply(of: kind))
        // The state of a concurrent kind may include parts of unfinished calls, which must not run again.
        let isUnbroken = found.isComplete && plan(of: kind)?.isSynchronous == true && !kind.isConcurrent
        return Beginning(copy: found.best, isUnbroken: isUnbroken, fault: found.fault).checked(against: epoch)
    }

    /// Looks for the newest state of a child.
    ///
    /// - Parameter needsStore: only the store is certain to have every acknowledged update.
    /// - Returns: `fault` says why the child must not start with what was found.
    func search(
        _ child: ChildID, since: Stamp, isWaking: Bool, needsStore: Bool = false
    ) async -> (best: FoundCopy?, isComplete: Bool, fault: String?) {
        var stored: FoundCopy?
        var fault: String?
        do {
            stored = try await storage?.load([child])[child]
        } catch {
            fault = "its store cannot be read: \(error)"
            if needsStore { return (nil, false, fault) }
        }
        let found = await search(child, since: since, stored: stored)
        if let repair {
            let lost = repair.recentlyLost
            let mayMissSleeper = found.mayMissSleeper(
                isOwnDiskSilent: fault != nil, lost: lost.hadOnlyCopies ? 2 : lost.count, isReplicated: repair.isSettled
            )
            let mayMissState = found.mayMissState(lost: lost.count, isHolder: state.withLock { $0.vault[child] != nil })
            if isWaking ? mayMissSleeper && storage?.hasSleepers == true : mayMissState {
                return (nil, false, fault ?? "members that may have its state are not responding")
            }
        }
        return (found.best, found.isComplete && fault == nil, found.best == nil ? fault : nil)
    }

    /// - Parameter isBrief: gives up on silent members early.
    private func search(_ child: ChildID, since: Stamp, stored: FoundCopy?, isBrief: Bool = false) async -> CopySearch {
        let now = Clock.elapsed()
        let search = state.withLock { state -> Search in
            let members = tellsMembers || !state.placement.keepers.isEmpty ? state.placement.present : []
            let others = members.subtracting([own])
            let strangers = others.filter { state.placement.keepers[$0] == nil }
            var search = Search(
                search: CopySearch(asking: others, since: since), strangers: strangers, isOver: Latch())
            search.search.heard(state.vault.found(child, at: now), from: nil)
            search.search.heard(stored, from: nil)
            if search.search.isOver { return search }
            state.searches[child, default: []].append(search)
            return search
        }
        if search.search.isOver { return search.search }
        ask(for: child)
        if await !search.isOver.wait(atMost: Limits.copySearchOfStrangers), !isBrief {
            giveUpStrangers(of: child)
            // Each state is on two disks, so one failing disk need not hold up every call that wakes a child.
            let silent = state.withLock { $0.searches[child]?.first { $0.isOver === search.isOver }?.search.silent }
            if silent != 1 || repair?.isSettled != true { _ = await search.isOver.wait(atMost: Limits.copySearch) }
        }
        return state.withLock { state in
            guard let place = state.searches[child]?.firstIndex(where: { $0.isOver === search.isOver }),
                var found = state.searches[child]?.remove(at: place).search
            else { return search.search }
            if state.searches[child]?.isEmpty ?? false { state.searches[child] = nil }
            found.giveUp()
            return found
        }
    }

    /// Repeats pending queries to a newly connected member, which may have missed them.
    func askAgain(_ peer: NodeName) {
        let children = state.withLock { state in
            state.searches.filter { $0.value.contains { $0.search.awaits(peer) } }.map(\.key)
        }
        if !children.isEmpty { sendAll(children, to: peer) { .wanted($0) } }
    }

    /// Stops waiting for members whose version lacks replication. Members that are not connected yet may still reply.
    private func giveUpStrangers(of child: ChildID) {
        let connected = Set(state.withLock { $0.searches[child] ?? [] }.flatMap(\.strangers)).filter {
            calls.switchboard?.connection(to: $0)?.isOpen ?? false
        }
        let over = state.withLock { state in
            let strangers = (state.searches[child] ?? []).reduce(into: Set<NodeName>()) { $0.formUnion($1.strangers) }
            return strangers.filter { state.placement.keepers[$0] == nil && connected.contains($0) }.flatMap { node in
                state.updateSearches(of: child) { $0.heard(nil, from: node) }
            }
        }
        for search in over { search.open() }
    }

    /// Queries all members, batching concurrent searches.
    private func ask(for child: ChildID) {
        let isFirst = state.withLock { state in
            state.wanted.append(child)
            return state.wanted.count == 1
        }
        guard isFirst else { return }
        // The task ends when the queries are sent.
        Task.detached {
            let (children, members) = self.state.withLock { state in
                defer { state.wanted = [] }
                return (state.wanted, state.placement.present)
            }
            for member in members where member != self.own { self.sendAll(children, to: member) { .wanted($0) } }
        }
    }

    func answer(_ children: [ChildID], to peer: NodeName) {
        let now = Clock.elapsed()
        var lacking: [ChildID] = []
        for child in children {
            // Include a running instance's state: a peer with a different view may be taking the child over.
            if let copy = state.withLock({ $0.vault.found(child, own: $0.flows[child]?.latest, at: now) }) {
                send(.found(child, copy), to: peer)
            } else {
                lacking.append(child)
            }
        }
        if lacking.isEmpty { return }
        guard let storage, !storage.isShared else { return sendAll(lacking, to: peer) { .lacks($0) } }
        // The task ends with the read. On failure send nothing, because `lacks` would claim that there is no state.
        Task.detached { [lacking] in
            guard let stored = try? await storage.load(lacking) else { return }
            for (child, copy) in stored { self.send(.found(child, copy), to: peer) }
            let others = lacking.filter { stored[$0] == nil }
            if !others.isEmpty { self.sendAll(others, to: peer) { .lacks($0) } }
        }
    }

    func heard(_ copy: FoundCopy?, of child: ChildID, from peer: NodeName) {
        let over = state.withLock { $0.updateSearches(of: child) { $0.heard(copy, from: peer) } }
        for search in over { search.open() }
    }
}
