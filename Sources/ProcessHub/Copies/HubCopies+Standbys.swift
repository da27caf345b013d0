// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Logging
internal import Synchronization

// Standby instances, which apply each replicated state and wait to take over.

extension HubCopies {
    /// Makes an instance of a child that runs elsewhere, or gives it the newest state.
    func standBy(_ child: ChildID) {
        if isSingle { return }  // Copies then serve only as backups for stores.
        enum Next { case nothing, make, take(until: Latch) }
        let next = state.withLock { state -> Next in
            guard !state.isOver, state.flows[child] == nil, let kept = state.vault[child], kept.host != own else {
                return .nothing
            }
            guard var standby = state.standbys[child] else {
                state.standbys[child] = Standby()
                return .make
            }
            guard standby.isMade, standby.taking == nil, kept.copy.hasState,
                standby.taken.map(kept.copy.isNewer) ?? true
            else { return .nothing }
            let isOver = Latch()
            standby.taking = isOver
            state.standbys[child] = standby
            return .take(until: isOver)
        }
        switch next {
        case .nothing: return
        // The task ends once the start is ordered. The connection's event loop must not wait for the hub's machine.
        case .make: Task.detached { self.make(child) }
        case .take(let isOver): Task.detached { await self.takeStates(of: child, until: isOver) }
        }
    }

    private func make(_ child: ChildID) {
        guard let recorded = state.withLock({ $0.child })?(child) else {
            // The machine does not know the child yet. `published` retries once it does.
            return state.withLock { $0.standbys[child] = nil }
        }
        let epoch = calls.mintEpoch()
        let kept = state.withLock { state -> CopyVault.Kept? in
            guard let kept = state.vault[child], state.standbys[child] != nil else { return nil }
            state.standbys[child]?.epoch = epoch
            state.standbys[child]?.arguments = recorded.arguments
            state.standbys[child]?.taken = kept.copy
            return kept
        }
        guard let kept else { return }
        var order = StartOrder(
            child: recorded, epoch: epoch, activation: .fresh, cause: .start, deadline: Limits.operationDeadline)
        order.role = role(of: child, on: own, host: kept.host, among: nodes(of: recorded, besides: kept.host) + [own])
        if kept.copy.hasState { order.state = kept.copy.state }
        instances.start([order], for: standbys)
    }

    /// Handles a lifecycle report from a standby.
    func heard(_ report: InstanceOwner.Report) {
        switch report {
        case .started(let activations):
            for activation in activations {
                let isWanted = state.withLock { state in
                    guard state.standbys[activation.child]?.epoch == activation.epoch else { return false }
                    state.standbys[activation.child]?.isMade = true
                    return true
                }
                // It may have been dismissed just before it was ordered.
                if isWanted { standBy(activation.child) } else { stop(standby: activation, .superseded(nil)) }
            }
        case .failed(let activation, let fault):
            warn("a standby instance could not be created", activation.child, "\(fault)")
            forget(activation)
        case .ended(let activation, _), .slept(let activation): forget(activation)
        default: break
        }
    }

    /// The next replicated state creates a new standby.
    private func forget(_ activation: InstanceID) {
        state.withLock { state in
            if state.standbys[activation.child]?.epoch == activation.epoch { state.standbys[activation.child] = nil }
        }
    }

    private func takeStates(of child: ChildID, until isOver: Latch) async {
        defer { isOver.open() }
        while let copy = nextState(of: child, until: isOver) {
            guard let instance = calls.table.instance(ProcessID(hub: hub.ofCopies, child: child)) else { break }
            if let why = await instances.give(copy.state, to: instance) {
                warn("an instance could not apply a replicated state", child, why)
            }
        }
        state.withLock { if $0.standbys[child]?.taking === isOver { $0.standbys[child]?.taking = nil } }
    }

    private func nextState(of child: ChildID, until isOver: Latch) -> FoundCopy? {
        state.withLock { state in
            // The standby may have been promoted and replaced.
            guard let standby = state.standbys[child], standby.taking === isOver else { return nil }
            guard let copy = state.vault[child]?.copy, standby.taken.map(copy.isNewer) ?? true else {
                // Clear under the same lock, so that the next state starts a new task.
                state.standbys[child]?.taking = nil
                return nil
            }
            state.standbys[child]?.taken = copy
            return copy
        }
    }
}
