// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// Turns what happens in a hub into the events of the user's hooks. The inputs are the notes of the hub's machine, the
/// reports of instances, and changes of the registry. Starts and moves are batched until ``flush()``.
final class HubHooks: Sendable {
    /// Events that are delivered in batches.
    fileprivate struct Gathered {
        var started: [ActivatedChild] = []
        var moved: [ChildrenMigrated] = []
        var moving: [ChildrenRedistribution] = []
    }

    private let dispatcher: HookDispatcher
    private let node: NodeName
    private let gathered = Mutex(Gathered())
    private let watch = RegistryWatch()

    init(_ dispatcher: HookDispatcher, on node: NodeName) {
        self.dispatcher = dispatcher
        self.node = node
    }

    /// Calls the hooks for a note of the machine, or adds the note to a batch.
    func note(_ note: HubNote) {
        guard dispatcher.isListening, !note.isOfSystem else { return }
        switch note {
        case .activated, .childMoved, .redistributed: break
        default: flush()
        }
        switch note {
        case .activated(let instance, let activation, let cause):
            let child = ActivatedChild(
                child: instance.child, epoch: instance.epoch, activation: activation, cause: cause)
            dispatcher.tell(.activated, child)
            if dispatcher.hears(.processStartups) { gathered.withLock { $0.started.append(child) } }
        case .deactivated(let instance, let reason):
            dispatcher.tell(
                .deactivated, DeactivatedChild(child: instance.child, epoch: instance.epoch, reason: reason))
        case .keepsFailing(let child, let failures):
            dispatcher.tell(.childKeepsFailing, FailingChild(child: child, failures: failures))
        case .gaveUp(let child, let failures):
            dispatcher.tell(.childGaveUp, FailingChild(child: child, failures: failures))
        case .undeclared(let child): dispatcher.tell(.childUndeclared, child)
        case .conflictResolved(let child, let kept, let ended):
            dispatcher.tell(.conflictResolved, ResolvedConflict(child: child, kept: kept, ended: ended))
        case .droppedAsStopped(let child): dispatcher.tell(.droppedAsStopped, child)
        case .childMoved(let child, let source, let target):
            if dispatcher.hears(.childrenMigrated) { gathered.withLock { $0.add(child, from: source, to: target) } }
        case .memberChanged(let change, let moment): self.note(change, moment)
        case .locked(let isLocked): dispatcher.tell(.lockChanged, LockState(isLocked: isLocked))
        case .quorumChanged(let hasQuorum, let members, let size):
            dispatcher.tell(
                .partitionChanged, PartitionState(isPartitioned: !hasQuorum, members: members, size: size))
        case .redistributed(let child, let target):
            if dispatcher.hears(.preChildrenRedistribution) { gathered.withLock { $0.add(child, to: target) } }
        case .moveDeferred(let child, let target, let time):
            dispatcher.tell(.moveDeferred, DeferredMove(child: child, target: target, limit: time))
        case .loadSeen(let node, let load, let before):
            dispatcher.tell(.scoreboardUpdated, ScoreboardUpdate(node: node, load: load, before: before))
        case .informed, .refusedStamp, .searched, .sizeChanged, .moveFailed, .traps, .erased, .signalled, .watchEnded,
            .moveIsDue, .deferralOverruled,
            .unregisteredExpected, .hashRangesUnanswered, .wakeRefused, .saving, .fitness, .votes, .failingKind,
            .stateDropped:
            break
        }
    }

    private func note(_ change: NodesRedistribution, _ moment: MemberMoment) {
        let member = change.member
        switch (moment, change.change) {
        case (.noticed, .joined): dispatcher.tell(.preClusterJoin, member)
        case (.noticed, .left): dispatcher.tell(.preClusterLeave, member)
        case (.acting, .joined):
            dispatcher.tell(.postClusterJoin, member)
            dispatcher.tell(.preNodesRedistribution, change)
        case (.acting, .left): dispatcher.tell(.preNodesRedistribution, change)
        case (.settled, .joined): dispatcher.tell(.postNodesRedistribution, change)
        case (.settled, .left):
            dispatcher.tell(.postNodesRedistribution, change)
            dispatcher.tell(.postClusterLeave, member)
        }
    }

    /// Dispatches the batched events. Call it before any other effect, to preserve their order.
    func flush() {
        guard dispatcher.isListening else { return }
        let all = gathered.withLock { gathered in
            defer { gathered = Gathered() }
            return gathered
        }
        for moving in all.moving { dispatcher.tell(.preChildrenRedistribution, moving) }
        for moved in all.moved { dispatcher.tell(.childrenMigrated, moved) }
        if !all.started.isEmpty { dispatcher.tell(.processStartups, all.started) }
    }

    func note(_ report: InstanceReport) {
        guard dispatcher.isListening else { return }
        switch report {
        case .started(let instances, _):
            let started = instances.map(\.child).filter { !$0.isSystem }
            if !started.isEmpty { dispatcher.tell(.postChildrenStart, ChildrenStarted(started: started)) }
        case .failed(let instance, let fault) where !instance.child.isSystem:
            let failure = ChildrenStarted.Failure(
                child: instance.child, why: HubError(.startFailed(fault, on: node), of: instance.child).message)
            dispatcher.tell(.postChildrenStart, ChildrenStarted(started: [], failed: [failure]))
        default: break
        }
    }

    /// Reports starts that are forwarded to another node.
    func note(_ message: HubMessage, to peer: NodeName) {
        guard dispatcher.isListening, case .operation(.asked(let request)) = message, request.hops > 0,
            case .start(let items, _) = request.work,
            case let children = items.map(\.child.id).filter({ !$0.isSystem }), !children.isEmpty
        else { return }
        dispatcher.tell(.forwardedMigration, ForwardedStart(children: children, to: peer))
    }
}

// MARK: - The registry

extension HubHooks {
    /// Returns the changes that these registry rows will make once they are published.
    ///
    /// - Parameter shown: a child's hosts before the rows are published.
    func news(in rows: [ReadRow], shown: (ChildID) -> [ChildHost]) -> [RegistryNews] {
        guard dispatcher.isListening, hearsOfRegistry else { return [] }
        return watch.news(in: rows.filter { !$0.child.isSystem }, shown: shown)
    }

    private var hearsOfRegistry: Bool {
        dispatcher.hears(.registryInserted) || dispatcher.hears(.registryRemoved)
            || dispatcher.hears(.registryUpdated)
    }

    func tell(_ news: [RegistryNews]) {
        for one in news {
            switch one {
            case .inserted(let child): dispatcher.tell(.registryInserted, child)
            case .removed(let child): dispatcher.tell(.registryRemoved, child)
            case .updated(let child): dispatcher.tell(.registryUpdated, child)
            }
        }
    }

    func see(_ members: Set<NodeName>) { watch.see(members) }
}

extension HubHooks.Gathered {
    fileprivate mutating func add(_ child: ChildID, from source: NodeName, to target: NodeName) {
        if let index = moved.firstIndex(where: { $0.to == target && $0.from == source }) {
            moved[index].children.append(child)
        } else {
            moved.append(ChildrenMigrated(children: [child], from: source, to: target))
        }
    }

    fileprivate mutating func add(_ child: ChildID, to target: NodeName) {
        if let index = moving.firstIndex(where: { $0.to == target }) {
            moving[index].children.append(child)
        } else {
            moving.append(ChildrenRedistribution(children: [child], to: target))
        }
    }
}

extension HubNote {
    /// Whether the note is about one of the library's own processes, which hooks do not see.
    var isOfSystem: Bool {
        switch self {
        case .activated(let instance, _, _), .deactivated(let instance, _): instance.child.isSystem
        case .keepsFailing(let child, _), .gaveUp(let child, _), .conflictResolved(let child, _, _),
            .droppedAsStopped(let child),
            .childMoved(let child, _, _), .redistributed(let child, _):
            child.isSystem
        default: false
        }
    }
}
