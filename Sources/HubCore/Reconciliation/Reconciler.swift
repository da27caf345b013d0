// SPDX-License-Identifier: Apache-2.0

/// Compares what should run with what runs, for one child, and says what this node must do about its own instance.
///
/// It is level-triggered, so nothing depends on one message arriving. Recovery from a crash is the same comparison with
/// one member fewer: the new owner sees no copy, and starts the child. If the source or the target of a move fails, the
/// other one continues.
///
/// `duplicates` are the other members' records of their instances (``Copy``). In a move, the target's hidden instance
/// is *prepared* once it has the state. The source then *commits*, which gives the child away for good.
package enum Reconciler {
    package static func order(for child: ChildFacts) -> ReconcileOrder {
        guard case .running(let policy, let isNew) = child.desiredEntry else { return withoutEntry(child.own) }
        // That entry says whether this node's instance is a duplicate, or of a start that has ended.
        if child.isBehind { return .nothing }
        switch child.own {
        case .nothing: return begin(child, policy, isNew)
        case .idle(let epoch): return idle(child, epoch)
        case .starting(let epoch): return starting(child, epoch)
        case .running(let epoch, let version, let met): return running(child, epoch, version, met)
        case .ending: return .nothing
        case .held(let epoch, let version, let met): return held(child, epoch, version, met)
        case .moving(let target, let epoch): return moving(child, to: target, epoch)
        case .moved(let target, let epoch): return moved(child, to: target, epoch)
        case .arriving(let epoch, let isSourceThere, let isPrepared):
            return arriving(child, epoch, isSourceThere: isSourceThere, isPrepared: isPrepared)
        }
    }

    /// Ends or removes whatever this node has of a child that should not run.
    private static func withoutEntry(_ own: OwnFact) -> ReconcileOrder {
        switch own {
        case .nothing, .ending: .nothing
        case .idle, .moved, .arriving: .withdraw
        case .starting, .running, .held, .moving: .end(.stopped)
        }
    }

    /// Starts a child with no local entry if it was moved here, or if this node owns it and no member has a copy.
    private static func begin(_ child: ChildFacts, _ policy: RestartPolicy, _ isNew: Bool) -> ReconcileOrder {
        // A move with state may only activate the instance that received the state.
        if child.acceptsMoves, let given = committed(child), !given.hasState {
            return .begin(.move, epoch: given.epoch)
        }
        guard child.serves, child.mayStart || isNew, child.duplicates.isEmpty, child.owner == child.node else {
            return .nothing
        }
        // A stop is irreversible, so wait while a non-member has a copy.
        if policy == .temporary, !isNew { return child.isOnNonMember ? .nothing : .stopDesiring }
        return .begin(isNew ? .start : .failover, epoch: nil)
    }

    /// The epoch of a move that was committed to this node, unless the child has since run elsewhere.
    private static func committed(_ child: ChildFacts) -> (epoch: Epoch, hasState: Bool)? {
        var highest: (epoch: Epoch, hasState: Bool)?
        for duplicate in child.duplicates {
            guard case .moved(child.node, let epoch) = duplicate.copy.status, epoch > highest?.epoch ?? .none else {
                continue
            }
            // A committed move has a version only if it carries a state.
            highest = (epoch, duplicate.copy.version > 0)
        }
        guard let highest else { return nil }
        let isElsewhere = child.duplicates.contains { duplicate in
            // The record of a later move may be all that this node can see of the child.
            let hasMovedOn = if case .moved = duplicate.copy.status { true } else { false }
            return (duplicate.copy.status.hostsChild || hasMovedOn) && duplicate.copy.epoch >= highest.epoch
        }
        return isElsewhere ? nil : highest
    }

    /// Handles a child that waits here for a restart. It yields to a running or starting copy, and to a waiting copy
    /// with a higher epoch. If it was moved here, only copies with higher epochs count.
    private static func idle(_ child: ChildFacts, _ epoch: Epoch) -> ReconcileOrder {
        let isGiven = committed(child) != nil
        for duplicate in child.duplicates where !isGiven || duplicate.copy.epoch > epoch {
            switch duplicate.copy.status {
            case .active, .moving, .starting: return .withdraw
            case .idle where duplicate.copy.epoch > epoch: return .withdraw
            case .idle, .moved, .prepared, .passive: break
            }
        }
        return moveIfNotOwner(child)
    }

    /// Handles a starting instance. It yields to a running one, or to a starting one with a higher epoch. If the child
    /// was moved here, only higher epochs count, and a conflict with an older instance is resolved once both run.
    private static func starting(_ child: ChildFacts, _ epoch: Epoch) -> ReconcileOrder {
        let isGiven = committed(child) != nil
        for duplicate in child.duplicates where !isGiven || duplicate.copy.epoch > epoch {
            switch duplicate.copy.status {
            case .active: return .end(.superseded(Route(node: duplicate.node, epoch: duplicate.copy.epoch)))
            case .starting where duplicate.copy.epoch > epoch:
                return .end(.superseded(Route(node: duplicate.node, epoch: duplicate.copy.epoch)))
            default: break
            }
        }
        return .nothing
    }

    /// Handles a running instance, which may conflict with an active one on another member. With an authority, the
    /// higher epoch wins. Otherwise both publish how many method calls they have finished, and ``CopyRule`` picks the
    /// survivor. That takes a new epoch, and the other ends at once. The wait for a duplicate's count is bounded.
    private static func running(
        _ child: ChildFacts, _ epoch: Epoch, _ version: UInt64, _ met: Epoch
    ) -> ReconcileOrder {
        let duplicates = child.duplicates.filter { $0.copy.status == .active }
        if child.isGranted, let last = duplicates.max(by: { $0.copy.epoch < $1.copy.epoch }) {
            return last.copy.epoch > epoch
                ? .end(.superseded(Route(node: last.node, epoch: last.copy.epoch))) : .nothing
        }
        if !duplicates.isEmpty, version == 0 { return .count }
        if child.awaitsCount, duplicates.contains(where: { $0.copy.version == 0 }) { return .nothing }
        let own = RankedCopy(node: child.node, epoch: epoch, version: version)
        var highest = met
        let given = committed(child).flatMap { $0.hasState || child.isGranted ? nil : $0.epoch }
        // Two duplicates may both have moved here without a state, and only one instance began. The source of the move
        // with the higher epoch waits until the child runs under that epoch or a later one.
        if let given, given > epoch { highest = max(highest, given) }
        for duplicate in duplicates {
            let other = RankedCopy(node: duplicate.node, epoch: duplicate.copy.epoch, version: duplicate.copy.version)
            guard CopyRule.survivor(of: own, other) == own else {
                // The entry of the move would start the child here again. So stay until the survivor has seen this
                // instance, and has taken an epoch above that of the move.
                if given != nil, child.awaitsCount { return .nothing }
                return .end(.superseded(Route(node: duplicate.node, epoch: duplicate.copy.epoch)))
            }
            highest = max(highest, duplicate.copy.epoch)
        }
        return highest > met ? .renew(met: highest) : moveIfNotOwner(child)
    }

    private static func moveIfNotOwner(_ child: ChildFacts) -> ReconcileOrder {
        guard child.movesToOwner, let owner = child.owner, owner != child.node else { return .nothing }
        return .move(to: owner)
    }

    /// Handles an instance from before this node was declared dead. It resumes if no other node took over, even on a
    /// leaving node, which can then move it. Otherwise the conflict is resolved as after a partition.
    private static func held(
        _ child: ChildFacts, _ epoch: Epoch, _ version: UInt64, _ met: Epoch
    ) -> ReconcileOrder {
        if child.duplicates.contains(where: { $0.copy.status == .active }) {
            let order = running(child, epoch, version, met)
            if case .renew = order, !child.mayResume { return .nothing }
            return order
        }
        // If a successor is starting or moving, resolve the conflict once it runs.
        let hasSuccessor = child.duplicates.contains { $0.copy.epoch > epoch && $0.copy.status != .idle }
        return child.mayResume && !hasSuccessor ? .renew(met: nil) : .nothing
    }

    /// Commits a move once the target has published that it holds the state.
    private static func moving(_ child: ChildFacts, to target: NodeName, _ epoch: Epoch) -> ReconcileOrder {
        let isPrepared = child.duplicates.contains { $0.node == target && $0.copy.status == .prepared(epoch) }
        return isPrepared ? .commit : .nothing
    }

    /// Activates a hidden instance when the source commits, or with the received state if the source is lost.
    private static func arriving(
        _ child: ChildFacts, _ epoch: Epoch, isSourceThere: Bool, isPrepared: Bool
    ) -> ReconcileOrder {
        // Activating without the source is a failover, and waits like one. A source that has left may have given the
        // child to another node, whose report is still on the way.
        let awaitsSource = isSourceThere || (isPrepared && !child.mayFailOver)
        // This may be the only state left from one side of a partition. Activate it even if that causes a conflict.
        if isPrepared, !child.isGranted {
            if child.duplicates.contains(where: { $0.copy.status == .moved(to: child.node, epoch) }) {
                return child.acceptsMoves ? .activate(isRestored: false) : .nothing
            }
            if awaitsSource || child.duplicates.contains(where: { $0.copy.status == .moving(to: child.node, epoch) }) {
                return .nothing
            }
        }
        if let given = committed(child), given.epoch == epoch {
            guard isPrepared || !given.hasState else { return .withdraw }
            return child.acceptsMoves ? .activate(isRestored: false) : .nothing
        }
        let isElsewhere = child.duplicates.contains { duplicate in
            switch duplicate.copy.status {
            case .moved(_, let later), .prepared(let later): later > epoch
            default: duplicate.copy.status.hostsChild && duplicate.copy.epoch > epoch
            }
        }
        if isElsewhere { return .withdraw }
        if awaitsSource { return .nothing }
        guard isPrepared, !child.duplicates.contains(where: { $0.copy.status.hostsChild }) else { return .withdraw }
        return child.acceptsMoves && child.mayResume ? .activate(isRestored: true) : .nothing
    }

    /// Keeps the entry of a committed move until the child runs on the target, or elsewhere under a later epoch.
    private static func moved(_ child: ChildFacts, to target: NodeName, _ epoch: Epoch) -> ReconcileOrder {
        // The target has not seen the commit yet, so any other running instance is not the successor.
        if child.duplicates.contains(where: { $0.copy.status == .prepared(epoch) }) { return .nothing }
        let hasArrived = child.duplicates.contains { duplicate in
            switch duplicate.copy.status {
            case .active, .moving, .idle: duplicate.copy.epoch >= epoch
            case .moved(_, let later): later > epoch
            case .starting, .prepared, .passive: false
            }
        }
        return hasArrived ? .arrived : .nothing
    }
}
