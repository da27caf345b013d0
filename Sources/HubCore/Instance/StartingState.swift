// SPDX-License-Identifier: Apache-2.0

/// The state that an instance of a process starts from: what its start order or a move brought, or what was found in
/// the copies. Reading the copies also fences them.
package struct StartingState: Sendable {
    /// `nil` if it starts empty.
    package private(set) var state: HandedState?
    package private(set) var activation: Activation
    /// The result of fencing the copies, if they were read.
    package private(set) var fenced: Fenced?
    /// The state that this node was given, by a move or from a previous instance.
    let own: HandedState?
    let epoch: Epoch
    /// `own` came straight from an instance that served until then.
    var isHandedOver = false
    /// `state` holds every update that was acknowledged.
    var isUnbroken = false
    /// See ``StartOrder/isFresh``.
    private var isFresh = false

    /// The process is stopped. The instance runs none of its code, and only finishes the stop. See ``StopMachine``.
    package var isStopped = false
    /// The stop hands the process's idempotency keys to its outbox drainer.
    var leavesKeys = false

    /// The reason for a start that fails because the copies have a higher epoch.
    static let outranked = "its state was saved under a later epoch, by a node whose clock was ahead"

    package init(_ order: StartOrder) {
        state = order.state
        own = order.state
        epoch = order.epoch
        activation = order.activation
        isFresh = order.isFresh
        isStopped = order.finishesStop
        leavesKeys = order.leavesKeys
    }

    init(_ order: OpenOrder, own: HandedState?) {
        state = own
        self.own = own
        epoch = order.epoch
        activation = order.activation
        isHandedOver = !order.mayBeStale
        isUnbroken = order.activation == .handedOver
    }

    /// The kind that was saved with the state. Only a process that may sleep has its specification saved.
    package var storedKind: ProcessKind? { fenced?.startingCopy?.child?.kind }

    package func activating(_ child: Child) -> Activating {
        var activating = Activating(child, under: epoch, own: own)
        activating.isHandedOver = isHandedOver
        activating.isFresh = isFresh
        return activating
    }

    /// Whether a shared store has no state, and shows that the process was stopped at or after the stamp `start`.
    package func isErased(since start: Stamp?) -> Bool {
        state == nil && fenced?.lineage.isErased(since: start) == true
    }

    /// Whether the process begins anew after a stop, whose history may end later than this node's clock says.
    package var followsStop: Bool { state == nil && fenced?.lineage.lastStop != nil }

    /// Lets a stop go on without a state that cannot be read.
    package mutating func dropState() { state = nil }

    /// Applies the result of reading the copies.
    ///
    /// - Returns: `nil` if the process may start. Otherwise why not, and the epoch that its next start must exceed.
    package mutating func take(_ recovery: Recovery) -> (why: String, above: Epoch?)? {
        switch recovery {
        case .run(let copy, let isUnbroken, let fenced):
            state = copy?.state
            self.isUnbroken = isUnbroken && own == nil
            self.fenced = fenced
            if let copy { activation = .restored(version: copy.turns, age: copy.age) }
        case .keepOwn(let fenced): self.fenced = fenced
        case .found, .unconfirmed: break
        case .retry(let epoch): return (Self.outranked, epoch)
        case .unreachable(let why): return (why, nil)
        }
        return nil
    }
}

extension StartOrder {
    /// Whether the copies are asked before the actor is made, because a predecessor may have left a state.
    package var recovers: Bool { !isHidden && (cause != .start || child.idle != nil || finishesStop) }
}

extension StartOrder {
    /// Why the start must fail and use the stored specification instead, if it must.
    package func refutation(by recovery: Recovery?) -> StartFault? {
        if isSpeculationRefuted(by: recovery) { return .wrongSpeculation }
        // A sleep is not replicated for long. So a node that was away may bring back an entry from before an update.
        guard child.idle != nil, !isStateOnly, case .run(let copy?, _, _)? = recovery, let stored = copy.child,
            stored.revision > child.revision
        else { return nil }
        return .outdatedSpecification
    }

    /// Whether a speculative start must fail. Such a start uses the caller's specification before the stored one is
    /// read. It fails if the two differ, if the copies cannot be read, or if the child was stopped meanwhile.
    private func isSpeculationRefuted(by recovery: Recovery?) -> Bool {
        guard let speculation else { return false }
        guard let recovery else { return true }
        if case .unreachable = recovery { return true }
        // There is no state. The start fails if a stop erased it after the callers asked; those that still wait ask
        // again.
        if case .run(nil, _, let fenced) = recovery { return fenced.lineage.isErased(since: since) }
        guard case .run(let copy, _, _) = recovery, var stored = copy?.child else { return false }
        stored.nodes = child.nodes
        if speculation == .butForIdleTime { stored.idle = child.idle }
        return stored != child
    }
}

extension Lineage {
    /// Whether this ancestry records a stop at or after the stamp `start`.
    fileprivate func isErased(since start: Stamp?) -> Bool {
        guard let start, let stop = lastStop else { return false }
        // A limited erasure covers only the epochs up to its time.
        return stop.isLimitedErasure && stop >= start
    }
}
