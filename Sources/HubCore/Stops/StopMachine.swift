// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

// How a process is stopped if its state is in replicas or a store. Any other stop only writes a tombstone.
//
// 1. A caller, a rollback or the hub asks this machine for the stop, on the process's host. A process that stops itself
//    or expires tells its own system state, and first delivers its sends (`Scheduler+Stops.swift`).
//    A parent waits for its descendants to end (`Hosting+Trees.swift`).
// 2. The instance ends, and saves its last state with a stop entry (`InstanceState.swift`). From here on the stop is
//    certain: no instance serves from such a state. The state is saved as due to wake at once, so after a crash an
//    instance is started that finishes the stop.
// 3. The instance gives its undelivered sends to its outbox drainer. The state never changes again, and the drainer
//    ignores duplicates, so this step may be repeated on any node.
// 4. The host writes the tombstone. In a shared store it erases the states up to that instance's epoch, and no later.
//    Replicas and directories are erased up to the time of the request, if that is later.
//
// A state-only instance does steps 2 and 3 in place of the process. It reads the saved state, shuts out older
// instances, and runs none of the process's code. One is started for a process that sleeps, has failed or hangs, and
// whenever a start finds the stop entry. It drops unsaved changes and damaged states, and logs that. At most
// `Limits.parallelStops` are started at a time, so that outbox drainers can still start.
//
// A node that cannot save gives up a stop whose caller will repeat the request. Any other stop moves with its child.

/// A stop that is not saved yet, as a move's source passes it to the target.
package struct HandedStop: Hashable, Sendable {
    package enum Cause: Hashable, Sendable {
        case requested(RequestID)
        case rollback(start: RequestID)
        /// The child is temporary and has lost its host, or is no longer declared.
        case abandoned
        /// The child is temporary and has failed.
        case failed
    }

    package let cause: Cause
    /// The operation that started the child.
    package let starter: RequestID
    package let askedAt: Stamp

    package init(_ cause: Cause, starter: RequestID, askedAt: Stamp) {
        self.cause = cause
        self.starter = starter
        self.askedAt = askedAt
    }
}

/// The stops that this node has been asked for and has not finished.
struct StopMachine: Equatable, Sendable {
    typealias Cause = HandedStop.Cause

    /// An operation that waits for the stop. `place` is the child's position in that operation's batch.
    struct Asker: Equatable, Sendable {
        var request: OperationRequest
        let place: UInt8
    }

    struct Stop: Equatable, Sendable {
        let cause: Cause
        /// The operation that started the child.
        let starter: RequestID
        /// When the stop was last requested. It also ends other starts of the child up to this time. The time is frozen
        /// while an instance is ending, because that instance may have saved the stop long ago, and the id may have a new
        /// process by now.
        var askedAt = Stamp.zero
        var askers: [Asker] = []
        /// When to give up unless a caller repeats its request. This node may have been cut off since the last request,
        /// and must not stop a process that has run meanwhile. `nil` if no caller would repeat the request.
        var wantedUntil: Instant?
        /// What the tombstone tells watchers.
        var end: ProcessEnd.Cause?
        /// The node to which the child was offered when the stop came.
        var target: NodeName?
        /// The earliest time for the next state-only instance.
        fileprivate var nextTry = Instant(nanoseconds: .min)

        /// Whether the process's idempotency keys go to its outbox drainer.
        var leavesKeys: Bool { askers.contains(where: \.request.leavesKeys) }

        var handed: HandedStop { HandedStop(cause, starter: starter, askedAt: askedAt) }

        /// Returns whether this stop applies to the start that `starter` made at `since`.
        func ends(startOf starter: RequestID, since: Stamp) -> Bool { starter == self.starter || since <= askedAt }
    }

    struct Facts {
        enum Instance {
            /// No instance is here, or it waits to restart. (An arrow lists the possible next states.) → queued
            case none
            /// It waits in the queue of starts, and will start as state-only. → stopping, none
            case queued
            /// It is the target of a move. → running, none
            case arriving
            /// Its initializer runs, or it serves. → stopping
            case running
            /// It is ending, or state-only. → none
            case stopping
        }

        var instance = Instance.none
        /// The start under which the registry says that the child should run, if it does.
        var start: (starter: RequestID, since: Stamp)?
        /// This node cannot save, and hands its children to members that can.
        var isEvacuating = false
        /// The child has an entry here that a move could take away.
        var isMovable = false
        /// Requests for the stop still come to this node.
        var isDecidedHere = true
        /// Whether a state-only instance may start, because no other node can be running the child.
        var mayStart = true
        /// The child's descendants have begun to end for this stop, so it is not given up with its callers.
        var hasEndedChildren = false
    }

    enum Step: Equatable {
        /// Check again when the child changes, and at this time.
        case wait(until: Instant?)
        /// Let the reconciler begin or continue a move.
        case reconcile
        case endInstance
        case startStateOnly
        /// Forget the stop. If its stop entry is saved, the child's next start finishes it.
        case giveUp
    }

    private var stops: [ChildID: Stop] = [:]
    /// The children that have a state-only instance.
    private var stateOnlyChildren: Set<ChildID> = []
    /// The children that wait for a state-only instance, in order and as a set.
    private var queue: Deque<ChildID> = []
    private var queued: Set<ChildID> = []

    var isEmpty: Bool { stops.isEmpty }

    subscript(child: ChildID) -> Stop? { stops.isEmpty ? nil : stops[child] }

    // MARK: Asking

    mutating func begin(_ child: ChildID, _ cause: Cause, starter: RequestID, for end: ProcessEnd.Cause? = nil) {
        if stops[child] == nil { stops[child] = Stop(cause: cause, starter: starter, end: end) }
    }

    /// Takes over the stop of a child that has moved here, unless the child has been started anew since.
    mutating func adopt(_ handed: HandedStop, of child: ChildID, startedBy starter: RequestID, since: Stamp) {
        let stop = Stop(cause: handed.cause, starter: handed.starter, askedAt: handed.askedAt)
        guard stop.ends(startOf: starter, since: since) else { return }
        stops[child, default: stop].wantedUntil = nil
    }

    /// Begins a stop for an operation, or adds the operation to the stop that is under way.
    mutating func ask(_ child: ChildID, for asker: Asker, starter: RequestID, at now: Instant) {
        let request = asker.request
        let isRollback = asker.request.work.isUndo
        let cause: Cause = isRollback ? .rollback(start: starter) : .requested(request.operation)
        var stop = stops[child] ?? Stop(cause: cause, starter: starter, wantedUntil: now)
        stop.askers.removeAll { $0.request.operation == request.operation }
        if stop.askers.count < Limits.parkedRequests { stop.askers.append(asker) }
        let until = now.advanced(by: min(request.remaining, Limits.stopWanted))
        stop.wantedUntil = isRollback ? nil : stop.wantedUntil.map { max($0, until) }
        stops[child] = stop
    }

    mutating func noteOffer(of child: ChildID, to target: NodeName) { stops[child]?.target = target }

    func isAsked(_ child: ChildID, by operation: RequestID) -> Bool {
        self[child]?.askers.contains { $0.request.operation == operation } ?? false
    }

    /// Returns the stop requests that were made from inside a running call. The instance cannot end before such a call
    /// does, so these requests are answered now, and the stop goes on without a deadline.
    mutating func takeAskersInsideCalls(_ child: ChildID) -> [Asker] {
        stops[child]?.wantedUntil = nil
        return stops[child]?.askers.filter { !$0.request.chain.isEmpty } ?? []
    }

    // MARK: Going on

    mutating func next(for child: ChildID, _ facts: Facts, at now: Instant) -> Step {
        guard var stop = stops[child] else { return .reconcile }
        if facts.instance == .stopping { return .wait(until: nil) }
        for asker in stop.askers where !asker.request.work.isUndo {
            stop.askedAt = max(stop.askedAt, asker.request.stamp)
        }
        stops[child] = stop
        guard let start = facts.start, stop.ends(startOf: start.starter, since: start.since) else { return .giveUp }
        // The callers of an evacuating node repeat their requests to the next host.
        if let until = stop.wantedUntil, (until <= now && !facts.hasEndedChildren) || facts.isEvacuating {
            return .giveUp
        }
        switch facts.instance {
        case .running: return .endInstance
        case .arriving: return .reconcile
        case .queued where facts.isEvacuating: return .reconcile
        case .queued, .stopping: return .wait(until: stop.wantedUntil)
        case .none: stateOnlyChildren.remove(child)
        }
        if facts.isEvacuating, facts.isMovable { return .reconcile }
        guard facts.isDecidedHere else { return .giveUp }
        guard facts.mayStart, stop.nextTry <= now else { return .wait(until: now.advanced(by: Limits.stopRetry)) }
        guard stateOnlyChildren.count < Limits.parallelStops else {
            if queued.insert(child).inserted { queue.append(child) }
            return .wait(until: stop.wantedUntil)
        }
        stateOnlyChildren.insert(child)
        stops[child]?.nextTry = now.advanced(by: Limits.stopRetry)
        return .startStateOnly
    }

    /// A child whose turn to get a state-only instance has come.
    mutating func takeQueued() -> ChildID? {
        while stateOnlyChildren.count < Limits.parallelStops, let child = queue.popFirst() {
            queued.remove(child)
            if stops[child] != nil { return child }
        }
        return nil
    }

    var hasQueued: Bool { !queue.isEmpty && stateOnlyChildren.count < Limits.parallelStops }

    mutating func remove(_ child: ChildID) -> Stop? {
        stateOnlyChildren.remove(child)
        return stops.removeValue(forKey: child)
    }

    // MARK: The tombstone

    /// The reason to record in the tombstone, once the outbox drainer has the child's pending messages.
    ///
    /// A shared store has kept out every other instance, so the tombstone erases no later state, which would belong to
    /// a new process with the same id. Without a shared store, a requested stop also erases what the other side of a
    /// partition had started by the time of the request.
    ///
    /// - Parameters:
    ///   - cause: `nil` if the process has stopped itself, or a start has found the stop entry.
    ///   - scope: the instance that has finished the stop, and those before it.
    static func reason(for cause: Cause?, _ scope: StopScope, sharesStore: Bool) -> StopReason {
        // `takenBack` ends all instances of one start, and erases only the states in its scope.
        let wholeStart = StopScope(instancesFrom: scope.instances.lowerBound, states: scope.states)
        switch cause {
        case .requested(let operation):
            return sharesStore ? .takenBack(wholeStart, start: operation) : .requested(operation)
        case .abandoned: return sharesStore ? .takenBack(wholeStart, start: nil) : .abandoned
        case .rollback(let start): return .takenBack(wholeStart, start: start)
        case .failed, nil: return .ended(scope)
        }
    }
}
