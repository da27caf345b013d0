// SPDX-License-Identifier: Apache-2.0

// What becomes of an instance's state when it moves or ends.
extension DurabilityMachine {
    mutating func sealed(_ id: FlowID, _ ticket: Ticket, _ state: HandedState) {
        guard flows[id]?.policy.hasState == true else { return effects.append(.labelled(ticket, state)) }
        change(id) { machine, flow in
            if let earlier = flow.sealing { machine.effects.append(.labelled(earlier.ticket, nil)) }
            flow.sealing = Flow.Sealing(ticket: ticket, state: state)
            if flow.standing != .fencing, flow.standing != .confirming { machine.seal(&flow) }
            if flow.sealing == nil { return }
            machine.due.add(.sealing(id, ticket), at: machine.now.advanced(by: Limits.pauseLimit))
        }
    }

    /// Lets a moving state go, unless the store must get it first.
    mutating func seal(_ flow: inout Flow) {
        guard let state = flow.sealing?.state else { return }
        if flow.standing == .serving, flow.unsavable?.reverts != true, isFencedByStore(flow) {
            took(state, changed: state.gate.version, isLast: false, &flow)
        }
        if mustSaveBeforeMove(flow) { flow.sealing?.awaitsSave = true } else { endSealing(&flow) }
    }

    /// The target's fence would refuse the save, and the target may stop before it saves, as when all nodes leave.
    func mustSaveBeforeMove(_ flow: Flow) -> Bool {
        flow.standing == .serving && isFencedByStore(flow) && !storeHealth.isAway && flow.awaitsSave(on: node)
    }

    /// Gives a moving state its lineage.
    mutating func endSealing(_ flow: inout Flow) {
        guard let sealing = flow.sealing.take() else { return }
        var state = sealing.state
        flow.handed = nil
        if flow.unsavable?.reverts == true { return effects.append(.labelled(sealing.ticket, nil)) }
        if flow.standing == .serving, state.gate.epoch == flow.epoch {
            // Replies that wait for copies are sent before the move.
            if flow.policy.isSynchronous { took(state, changed: state.gate.version, isLast: false, &flow) }
            label(&state, &flow)
            if !flow.policy.isSynchronous, settings.store != .none { flow.handed = state }
            return effects.append(.labelled(sealing.ticket, state))
        }
        // Turns that were never acknowledged must not outweigh a state whose turns were.
        let mayMove =
            flow.standing != .outdated && state.gate.epoch == flow.epoch
            && (!flow.policy.isSynchronous || !flow.differs(state))
        effects.append(.labelled(sealing.ticket, mayMove ? apart(state, &flow) : nil))
    }

    /// Labels a state that no fence vouches for, so that it replaces nothing but what it was made from.
    private func apart(_ state: HandedState, _ flow: inout Flow) -> HandedState {
        var state = state
        state.lineage = flow.branched(copies: 1, era: .zero)
        if flow.differs(state) { state.lineage?.unchangedSince = nil }
        if settings.store == .shared, flow.policy.isSynchronous, state.lineage?.confirmed == nil {
            state.lineage?.confirmed = .nothing
        }
        return state
    }

    mutating func ended(_ id: FlowID, _ ending: DurabilityEvent.Ending) {
        guard var flow = flows.removeValue(forKey: id) else { return }
        if let sealing = flow.sealing.take() { effects.append(.labelled(sealing.ticket, nil)) }
        if !flow.replies.isEmpty { effects.append(.release(id, flow.replies.map(\.ticket), .ended)) }
        (flow.replies, flow.isEnded) = ([], true)
        offerRow(&flow)
        // The stop's own tombstone does not cover an epoch that was taken before the stop was known here.
        if ending == .stopped, flow.policy.hasState { erase(flow.child.id, at: flow.epoch.stamp) }
        guard ending == .other, flow.policy.hasState else { return remove(flow) }
        scheduleRepair(afterEndOf: flow)

        if flow.standing == .serving, isReached(node, flow.reach) || settings.store == .none {
            takeHanded(&flow)
            // The last state may not be queued yet if the store is still writing an earlier one.
            if let latest = flow.latest, latest.epoch == flow.epoch, settings.store != .none,
                !flow.source.hasAcknowledged(latest.number, on: node)
            {
                save(latest, &flow)
            }
            keepLast(of: &flow)
            return remove(flow)
        }
        keepLast(of: &flow)
        flows[id] = flow
        lingering.insert(id)
        change(id) { $0.chooseHolders(&$1) }
    }

    /// Makes a moved state the last one, because its target may stop before it saves, as when all nodes leave.
    private mutating func takeHanded(_ flow: inout Flow) {
        guard let handed = flow.handed, handed.gate.epoch == flow.epoch else { return }
        // The target does not cover a lineage that began since, so the state would look like a fork there.
        flow.lineage = handed.lineage
        took(handed, changed: handed.gate.version, isLast: true, &flow)
    }

    /// Whether an ended instance's last state still waits for the store to answer its fence, or to keep it.
    func needsStore(_ flow: Flow) -> Bool {
        guard settings.store != .none, current[flow.child.id] == flow.id else { return false }
        switch flow.standing {
        case .fencing, .confirming: return flow.last != nil
        case .serving:
            guard let latest = flow.latest, latest.epoch == flow.epoch else { return false }
            return !flow.source.hasAcknowledged(latest.number, on: node)
        case .outranked, .outdated: return false
        }
    }

    /// The host's memory counts as a copy until a successor has replaced it.
    private mutating func keepLast(of flow: inout Flow) {
        let child = flow.child.id
        guard listing(child) != nil || (settings.store != .none && flow.standing != .serving) else { return }
        if let latest = flow.latest(at: now), settings.sendsCopies || !flow.isLatestSafe {
            vault.keepOwn(latest, of: child, on: node, at: now)
        }
        let hasOwnUpdates = !flow.policy.isSynchronous || flow.acknowledged > flow.turns
        if let last = flow.last, hasOwnUpdates, flow.differs(last) || !flow.isLatestSafe {
            let spec = flow.child.idle == nil ? nil : flow.child
            vault.addStray(FoundCopy(state: apart(last, &flow), number: .max - 1, child: spec), of: child)
        }
        if flow.standing == .outdated { vault.noteStray(of: child, on: node) }
        offerStrays(of: child)
        watchVault()
    }

    mutating func remove(_ flow: Flow) {
        close(flow.fence)
        if !stalled.isEmpty { stalled[flow.id] = nil }
        if current[flow.child.id] == flow.id { current[flow.child.id] = nil }
        // Its successor may have sent a state while it ended.
        updateStandby(of: flow.child.id)
        guard lingering.remove(flow.id) != nil, lingering.isEmpty else { return }
        for ticket in flushes { effects.append(.finished(ticket, nil)) }
        flushes = []
    }

    // MARK: Strays

    /// Shows the child's host the states on this node that no fence may have seen.
    mutating func offerStrays(of child: ChildID) {
        let strays = vault.strays(of: child)
        guard !strays.isEmpty, let host = listing(child)?.route?.node else { return }
        for copy in strays {
            if host == node {
                change(current[child]) { $0.judge(stray: copy, from: $0.node, &$1) }
            } else {
                send(.stray(child, copy), to: host)
            }
        }
    }

    mutating func judge(stray: FoundCopy, from peer: NodeName, _ flow: inout Flow) {
        guard flow.policy.hasState, !flow.isEnded, stray.hasState else { return }
        guard flow.standing == .serving, flow.everything?.covers(stray) == true else {
            // With a shared store, the next fence may ask no other node.
            vault.addStray(stray, of: flow.child.id)
            watchVault()
            if let fence = flow.fence { fences.open[fence]?.add(stray) }
            if flow.standing == .serving { outdate(&flow) }
            return
        }
        guard flow.isLatestSafe || flow.source.isCopied(0) else { return }
        if peer == node { vault.dropStray(of: flow.child.id, at: stray.point) }
        send(.covered(flow.child.id, stray.point), to: peer)
    }
}
