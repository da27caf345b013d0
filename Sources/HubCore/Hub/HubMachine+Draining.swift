// SPDX-License-Identifier: Apache-2.0

// Draining: a node accepts no new children, and moves its own to other members. A node that is leaving the cluster
// stops the children that no member takes. A node that is only *emptied* keeps running those.
//
// A sweep (`HubMachine+Sweeping.swift`) begins the actual moves.

extension HubMachine {
    /// Begins the drain of a node that is leaving the cluster.
    mutating func beginDrain(_ deadline: Duration) {
        guard !(hub.drain?.leaves ?? false) else { return }
        hub.drain = Drain(deadline: hub.now.advanced(by: deadline))
        if let view = hub.view { hub.candidates.see(view, isDraining: true) }
        setTimersOfDrain()
        beginSweep()
        if hub.candidates.isEmpty { nobodyTakes() }
    }

    /// Drains the node without leaving.
    mutating func beginEmptying(_ deadline: Duration) {
        guard hub.drain == nil else { return }
        hub.drain = Drain(deadline: hub.now.advanced(by: deadline), leaves: false)
        if let view = hub.view { hub.candidates.see(view, isDraining: true) }
        setTimersOfDrain()
        beginSweep()
        if hub.candidates.isEmpty { endEmptying() }
    }

    private mutating func setTimersOfDrain() {
        guard let drain = hub.drain else { return }
        hub.due.add(.drain, at: drain.deadline)
        if drain.lastMoves > hub.now, !hub.registry.families.isEmpty { hub.due.add(.confirmation, at: drain.lastMoves) }
    }

    /// Cancels the drain if the view no longer shows this node as draining, so that all members agree on ownership.
    mutating func endEmptying(after old: MemberView?) {
        guard hub.drain != nil, old?[hub.node]?.service == .draining,
            hub.view?[hub.node].map({ $0.service != .draining }) ?? false
        else { return }
        endEmptying()
    }

    mutating func endEmptying() {
        guard let drain = hub.drain, !drain.leaves else { return }
        hub.drain = nil
        if let view = hub.view { hub.candidates.see(view, isDraining: false) }
        beginSweep()
        hub.step.drainEnded(moved: drain.moved, failed: drain.failed)
    }

    /// Handles a drain when no member accepts children. A leaving node waits a little for one before it stops its
    /// children, and longer if a member only refuses new children for now (`isClosed`, `damped`).
    mutating func nobodyTakes() {
        guard let drain = hub.drain, drain.leaves else { return endEmptying() }
        guard hub.otherMembers > 0 else {
            hub.drain?.isStopping = true
            return requests.giveUpAll(&hub)
        }
        let mayReturn = hub.view?.members.contains { $0.name != hub.node && ($0.isClosed || $0.service == .damped) }
        let stopsAt = hub.now.advanced(by: mayReturn == true ? Limits.uncordonWait : Limits.lastTargetWait)
        if let earlier = drain.stopsAt, earlier <= stopsAt { return }
        hub.drain?.stopsAt = stopsAt
        hub.due.add(.drain, at: stopsAt)
    }

    /// Ends a drain that timed out or found no target. A leaving node stops and reports its remaining children.
    mutating func drainDue() {
        guard let drain = hub.drain, !drain.isStopping, min(drain.deadline, drain.stopsAt ?? drain.deadline) <= hub.now
        else {
            return
        }
        if !drain.leaves { return endEmptying() }
        hub.drain?.isStopping = true
        requests.giveUpAll(&hub)
        beginSweep()
    }

    /// Reports the end of the drain once no child is left, except those that an emptied node must keep.
    mutating func endDrainIfDone() {
        guard let drain = hub.drain, !drain.isReported, sweep.stepsLeft == 0,
            hosting.children.present <= drain.kept.count
        else {
            return
        }
        if !drain.leaves {
            guard hosting.children.present == drain.kept.count(where: { hosting.children.index(of: $0) != nil }) else {
                return
            }
            return endEmptying()
        }
        hub.drain?.isReported = true
        requests.giveUpAll(&hub)
        hub.step.drainEnded(moved: drain.moved, failed: drain.failed)
    }
}
