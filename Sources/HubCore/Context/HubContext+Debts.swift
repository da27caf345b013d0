// SPDX-License-Identifier: Apache-2.0

/// Asks whether a stop would erase what its children owe. Answered by ``HubEvent/debtsChecked(_:owing:)``.
package struct DebtCheck: Hashable, Sendable {
    package let number: UInt64
    /// The only node to tell of the stop; `nil` if the children run nowhere. Across a partition, another node may run
    /// these ids by another start.
    package let host: NodeName?
    /// Its requester has secured nothing.
    package let isRollback: Bool
    package var children: [ChildID] = []
}

/// The children that this node has given up, and whose stops wait until their heirs have what they owe.
struct Settlements: Equatable, Sendable {
    struct Stop: Equatable, Sendable {
        /// The start that it ends.
        let since: Stamp
        let reason: StopReason
        let isRunning: Bool
    }

    var stops: [ChildID: Stop] = [:]
    var queued: [ChildID] = []
    var underWay = 0
}

extension HubContext {
    /// A sleeper, or a kind that this node does not know, may have a state.
    func mayOwe(_ slot: Slot?) -> Bool {
        guard settings.hasHeirs, let kind = slot.flatMap(registry.kind(of:)) else { return settings.hasHeirs }
        return settings.handovers.contains(kind) || settings.kinds?.contains(kind) != true
    }

    /// Stops a child that has not asked for it, and that no user has stopped.
    mutating func giveUp(_ slot: Slot, because reason: StopReason, isRunning: Bool = false) {
        guard registry.kind(of: slot) != nil, mayOwe(slot) else { return stopDesiring(of: slot, because: reason) }
        if isGivenUp(slot) { return }
        let child = registry.id(of: slot)
        settlements.stops[child] = .init(since: registry.since(of: slot), reason: reason, isRunning: isRunning)
        settlements.queued.append(child)
        settleMore()
    }

    func isGivenUp(_ slot: Slot) -> Bool {
        !settlements.stops.isEmpty && settlements.stops[registry.id(of: slot)]?.since == registry.since(of: slot)
    }

    private mutating func settleMore() {
        while settlements.underWay < Limits.parallelSettlements, let child = settlements.queued.popLast() {
            guard let stop = settlements.stops[child] else { continue }
            settlements.underWay += 1
            step.tell(.debtsDue(child, since: stop.since, isRunning: stop.isRunning))
        }
    }

    mutating func debtsTried(of child: ChildID, since: Stamp, areSafe: Bool, mayAbandon: Bool) {
        settlements.underWay -= 1
        settleMore()
        guard let stop = settlements.stops[child], stop.since == since else { return }
        settlements.stops[child] = nil
        guard let slot = registry.slot(of: child), registry.desired(of: slot) == .running,
            registry.since(of: slot) == since
        else { return }
        let isAbandoned = stop.reason == .abandoned
        if areSafe, mayAbandon || !isAbandoned { return stopDesiring(of: slot, because: stop.reason) }
        // Its host may be back.
        if isAbandoned, !stop.isRunning { return registry.touch(slot) }
        if !areSafe { giveUp(slot, because: stop.reason, isRunning: stop.isRunning) }
    }
}
