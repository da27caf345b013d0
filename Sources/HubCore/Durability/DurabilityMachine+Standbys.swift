// SPDX-License-Identifier: Apache-2.0

/// A spare instance of a process whose primary runs on another node. It applies the snapshots that this node gets, and
/// is *promoted* to primary when the child starts here. This file decides; the runtime's `StandbyInstances.swift` runs
/// the instances.
struct Standby: Sendable {
    enum Phase: Sendable {
        /// The child's specification is being looked up. (An arrow lists the possible next phases.) → unwanted, making,
        /// resting
        case describing
        /// No instance is needed. This node has the state only so that it is on a second disk.
        case unwanted
        /// The instance is being created. → ready, resting
        case making
        /// It waits for the next state. → taking, resting
        case ready
        /// It is applying a state. → ready, resting
        case taking
        /// It has failed, and is made again at `next`. → describing
        case resting
    }

    var phase = Phase.describing
    var epoch = Epoch.none
    /// The standby is promoted only if the new primary is to start with the same arguments.
    var arguments: [UInt8] = []
    /// The last state that it was given.
    var taken: (epoch: Epoch, number: UInt64) = (.none, 0)
    /// Whether the standby answers calls. If not, it gets states at a slow pace, and the newest when it takes over.
    var isCalled = false
    /// The earliest time for the next state, or for the retry after a failure.
    var next = Instant(nanoseconds: .min)
    var hasTimer = false
    var history = RestartHistory()
    var kind: ProcessKind?
}

struct Standbys: Sendable {
    var all: [ChildID: Standby] = [:]
    /// The children whose specifications will be looked up with the next batch.
    var undescribed: [ChildID] = []
    /// The standbys that take over once they have applied their last state.
    var promoted: [InstanceID: Ticket] = [:]
}

extension DurabilityMachine {
    /// Makes the standby of a child, or gives it the newest state.
    mutating func updateStandby(of child: ChildID) {
        guard settings.hasReplicas else { return }
        guard let index = standbys.all.index(forKey: child) else {
            guard replica(of: child) != nil, view?[node]?.service != .draining else { return }
            standbys.all[child] = Standby()
            return describe(child)
        }
        guard standbys.all.values[index].phase == .ready, !standbys.all.values[index].hasTimer,
            let copy = replica(of: child)?.copy, copy.hasState,
            standbys.all.values[index].taken < (copy.epoch, copy.number)
        else { return }
        var standby = standbys.all.values[index]
        defer { standbys.all.values[index] = standby }
        guard standby.next <= now else {
            standby.hasTimer = true
            return due.add(.standby(child), at: standby.next)
        }
        standby.phase = .taking
        standby.taken = (copy.epoch, copy.number)
        if !standby.isCalled { standby.next = now.advanced(by: Limits.standbyPace) }
        effects.append(.giveStandby(InstanceID(child: child, epoch: standby.epoch), copy.state))
    }

    private mutating func describe(_ child: ChildID) {
        standbys.undescribed.append(child)
        workLater()
    }

    mutating func askForDescriptions() {
        if !standbys.undescribed.isEmpty { effects.append(.describe(standbys.undescribed)) }
        standbys.undescribed = []
    }

    /// Handles the looked-up specifications, and starts the standbys that this node should have.
    mutating func described(_ descriptions: [ChildDescription]) {
        var orders: [StartOrder] = []
        for description in descriptions {
            let id = description.id
            guard var standby = standbys.all[id], standby.phase == .describing else { continue }
            guard let kept = replica(of: id), description.child != nil || registration(id) != nil else {
                standbys.all[id] = nil  // The next state, or the child's row, begins anew.
                continue
            }
            guard let child = description.child else {
                rest(id, standby.history, for: Limits.copyRetry)
                continue
            }
            defer { standbys.all[id] = standby }
            standby.phase = placement.allows(child, on: node) && placement.copies(of: child) > 1 ? .making : .unwanted
            guard standby.phase == .making else { continue }
            var order = StartOrder(
                child: child, epoch: description.epoch, activation: .fresh, cause: .start,
                deadline: Limits.operationDeadline)
            let others = placement.nodes(of: child, besides: kept.host, at: now) + [node]
            order.role = settings.role(of: id, on: node, host: kept.host, among: others)
            if kept.copy.hasState { order.state = kept.copy.state }
            standby.epoch = order.epoch
            standby.arguments = child.arguments
            standby.kind = child.kind
            standby.taken = (kept.epoch, kept.copy.number)
            standby.isCalled = order.role == .active || settings.kinds[child.kind]?.hasReplicaReads == true
            orders.append(order)
        }
        if !orders.isEmpty { effects.append(.startStandbys(orders)) }
    }

    mutating func standby(_ instance: InstanceID, _ report: StandbyReport) {
        let child = instance.child
        if report == .took, let ticket = standbys.promoted.removeValue(forKey: instance) {
            return effects.append(.promoted(ticket, instance))
        }
        guard var standby = standbys.all[child], standby.epoch == instance.epoch else { return }
        switch report {
        case .made, .took:
            if report == .made { standby.history.began(at: now) }
            standby.phase = .ready
            standbys.all[child] = standby
            updateStandby(of: child)
        case .failed(let isMade):
            let restarts = standby.kind.flatMap { settings.kindRestarts[$0] } ?? settings.restarts
            let wait = standby.history.failed(at: now, isMade: isMade, restarts)
            rest(child, standby.history, for: wait)
        case .ended: standbys.all[child] = nil
        }
    }

    private mutating func rest(_ child: ChildID, _ history: RestartHistory, for wait: Duration) {
        standbys.all[child] = Standby(phase: .resting, next: now.advanced(by: wait), history: history)
        due.add(.standby(child), at: now.advanced(by: wait))
    }

    mutating func handleStandbyTimer(_ child: ChildID) {
        guard let standby = standbys.all[child], standby.next <= now else { return }
        standbys.all[child]?.hasTimer = false
        guard standby.phase == .resting else { return updateStandby(of: child) }
        standbys.all[child]?.phase = .describing
        describe(child)
    }

    mutating func endStandby(of child: ChildID, isStopped: Bool) {
        guard !standbys.all.isEmpty, let epoch = standbys.all.removeValue(forKey: child)?.epoch, epoch != .none else {
            return
        }
        effects.append(.endStandby(InstanceID(child: child, epoch: epoch), isStopped: isStopped))
    }

    /// Ends the child's standby, if it has one, and soon makes another from the current specification.
    mutating func replaceStandby(of child: ChildID) {
        guard standbys.all[child] != nil else { return }
        endStandby(of: child, isStopped: false)
        rest(child, RestartHistory(), for: Limits.copyRetry)
    }

    // MARK: Taking over

    /// Answers a starting instance with the standby that it can take over, or with `nil`.
    mutating func promote(_ child: Child, isWanted: Bool, for ticket: Ticket) {
        guard isWanted, let standby = standbys.all[child.id], standby.arguments == child.arguments,
            standby.phase == .ready || standby.phase == .taking
        else {
            endStandby(of: child.id, isStopped: false)
            return effects.append(.promoted(ticket, nil))
        }
        standbys.all[child.id] = nil
        let instance = InstanceID(child: child.id, epoch: standby.epoch)
        guard standby.phase == .taking else { return effects.append(.promoted(ticket, instance)) }
        // Wait until it has applied its current state, which could otherwise overwrite the newest one.
        standbys.promoted[instance] = ticket
        due.add(.promotion(instance), at: now.advanced(by: Limits.pauseLimit))
    }

    /// Ends a standby that has not finished applying its state in time. The new primary starts without it.
    mutating func abortLatePromotion(_ instance: InstanceID) {
        guard let ticket = standbys.promoted.removeValue(forKey: instance) else { return }
        effects.append(.endStandby(instance, isStopped: false))
        effects.append(.promoted(ticket, nil))
    }

    package func hasStandby(of child: ChildID) -> Bool {
        standbys.all[child].map { $0.phase == .ready || $0.phase == .taking } ?? false
    }
}
