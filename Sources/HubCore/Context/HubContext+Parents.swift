// SPDX-License-Identifier: Apache-2.0

// What follows from a child's parent: whether the child must stop, and which node owns it. Each node works that out
// from its registry, so no message about a parent is ever sent. `HubMachine+Parents.swift` acts on it.
//
// The *root* of a tree is the ancestor that has no parent. An *orphan* is a child whose parent, or another ancestor,
// has ended.

/// What the registry says about a child's ancestors.
enum Ancestry: Equatable {
    /// All of them should run. A process without a parent is its own root.
    case root(Slot)
    /// This ancestor was stopped, by this operation if a user asked for it.
    case ended(ChildID, by: RequestID?)
    /// The registry does not have this ancestor's start. That proves nothing, because the entry may be on its way.
    case unknown(ChildID)
}

extension HubContext {
    mutating func ancestry(of slot: Slot) -> Ancestry {
        guard let link = registry.families.link(of: slot) else { return .root(slot) }
        return ancestry(link, since: registry.originalSince(of: slot))
    }

    /// The link of a child that is about to start. It belongs to whichever start its parent has by now.
    mutating func updated(_ link: ParentLink) -> ParentLink {
        guard case let found = registry.find(link.parent), isRunning(found), let parent = found.slot else {
            return link
        }
        return ParentLink(to: link.parent, start: max(link.start, registry.since(of: parent)))
    }

    mutating func ancestry(ofNew link: ParentLink) -> Ancestry {
        let link = updated(link)
        return ancestry(link, since: link.start)
    }

    /// - Parameter since: when the child with this link was started.
    private mutating func ancestry(_ link: ParentLink, since: Stamp, depth: Int = 1) -> Ancestry {
        let found = registry.find(link.parent)
        let start = isRunning(found) ? found.slot.map(registry.since(of:)) : nil
        if let stop = stop(of: link.parent, at: found.slot), stop.since >= link.start, stop.since != start {
            return .ended(link.parent, by: stop.operation)
        }
        guard let parent = found.slot, let start, start >= link.start else { return .unknown(link.parent) }
        // A second start counts as a stop of the first, whose tombstone this node may have missed. That does not hold
        // for a declared parent, which a node starts anew if it boots without contact with the others.
        let began = registry.originalSince(of: parent)
        let isSecondStart = began > max(since, link.start) && !settings.declared.contains(link.parent)
        if isSecondStart || registry.hasEnded(link.start, of: parent) {
            return .ended(link.parent, by: nil)
        }
        guard let next = registry.families.link(of: parent) else { return .root(parent) }
        // Starts on two sides of a split may have made a longer chain, or a circle.
        return depth < Limits.treeDepth ? ancestry(next, since: began, depth: depth + 1) : .unknown(next.parent)
    }

    /// The last stop of a parent that this node knows of. One that a running instance is about to override is none.
    private func stop(of parent: ChildID, at slot: Slot?) -> Families.Stop? {
        guard let slot, let stop = registry.stop(of: slot) else { return registry.families.lastStop(of: parent) }
        return registry.isStopContested(slot) ? nil : stop
    }

    /// The row of the child's parent, if that should run.
    mutating func parent(of slot: Slot) -> Slot? {
        guard let link = registry.families.link(of: slot), case let found = registry.find(link.parent) else {
            return nil
        }
        return isRunning(found) ? found.slot : nil
    }

    mutating func isOrphan(_ slot: Slot) -> Bool {
        if registry.desired(of: slot) == .running, case .ended = ancestry(of: slot) { true } else { false }
    }
}

// MARK: - Placement

extension HubContext {
    /// Whether the child is placed by its root. None is while a member runs 1.6: that member would keep moving it to
    /// the node of its own id, and that node would keep moving it back.
    @inline(__always)
    func followsRoot(_ slot: Slot) -> Bool {
        !registry.families.isEmpty && !hasMemberWithoutParents && registry.families.link(of: slot) != nil
            && registry.desired(of: slot) == .running
    }

    /// Whether the child follows its root's host, and not its root's owner. None does while a member runs 2.0.
    @inline(__always)
    func followsHost(_ slot: Slot) -> Bool { followsRoot(slot) && !hasMemberWithoutOrder }

    /// Where the descendants of a root belong: on its host, or on its owner while it has none that takes children.
    mutating func nodeOfTree(_ root: Slot) -> NodeName? {
        guard !hasMemberWithoutOrder, let host = host(of: root), view?[host]?.service != .draining,
            host != node || drain == nil
        else { return owner(of: root) }
        return host
    }

    /// The row whose id and recorded nodes place the child: its root's, or else its own.
    mutating func placingRow(of slot: Slot) -> Slot {
        if followsRoot(slot), case .root(let root) = ancestry(of: slot) { root } else { slot }
    }

    /// The owner of a child that follows its root; `nil` while it waits. An orphan's owner only has to stop it.
    mutating func ownerByRoot(of slot: Slot) -> NodeName? {
        switch ancestry(of: slot) {
        case .unknown: return nil
        case .ended: return refuser(hash: registry.hash(of: slot))
        case .root(let root):
            guard let node = nodeOfTree(root), let kind = registry.kind(of: slot) else { return nil }
            return candidates.lacks(kind, node) ? nil : node
        }
    }

    /// The owner of a child that is about to start.
    mutating func owner(ofNew link: ParentLink) -> NodeName? {
        if case .root(let root) = ancestry(ofNew: link) { nodeOfTree(root) } else { nil }
    }

    /// What keeps a child from running beside its root, in words that follow "waits for".
    mutating func awaitedForRoot(by slot: Slot) -> String? {
        guard followsRoot(slot), ownerByRoot(of: slot) == nil else { return nil }
        switch ancestry(of: slot) {
        case .ended: return nil
        case .unknown(let ancestor):
            return
                "its ancestor \(ancestor), which this node does not know. If that is gone for good, stop this process"
        case .root(let root):
            let name = registry.id(of: root)
            guard let node = nodeOfTree(root) else { return "a member that can run its root \(name)" }
            return "its root \(name) to move to a node that runs its kind, which \(node) does not"
        }
    }
}

// MARK: - Refusals

// The requester checks these too, because an owner that runs 1.6 does not.
extension HubContext {
    /// Why a start cannot go ahead with the parent that it names, or omits.
    ///
    /// - Parameter replaces: whether the start may replace the specification of an existing child.
    mutating func refusal(toStart child: Child, replaces: Bool) -> String? {
        let found = registry.find(child.id)
        if isRunning(found), let slot = found.slot {
            if replaces, child.idle != nil, registry.hasChildren(slot) { return "it has children, so it cannot sleep" }
            let parent = registry.families.link(of: slot)?.parent
            guard child.parent != parent, replaces || child.parent != nil, !isOrphan(slot) else { return nil }
            return "its parent is \(parent?.rawValue ?? "none"), and cannot change: stop it, and start it again"
        }
        guard let parent = child.parent else { return nil }
        if settings.hasReplicas { return "a hub with replicas has no parents: use another hub for the tree" }
        if settings.entities.contains(child.kind) { return "an entity cannot have a parent: use a supervised process" }
        if hasMemberWithoutParents { return "a member runs ProcessHub 1.6, which has no parents: upgrade it first" }
        return refusal(ofParent: parent)
    }

    private mutating func refusal(ofParent parent: ChildID) -> String? {
        let found = registry.find(parent)
        let slot = isRunning(found) ? found.slot : nil
        if (slot.flatMap(registry.kind(of:)) ?? parent.entityName?.kind).map(settings.entities.contains) == true {
            return "its parent \(parent) is an entity: use a supervised process"
        }
        if slot.map(registry.isOnDemand) == true {
            return "its parent \(parent) sleeps when idle: start that without `idle`"
        }
        guard registry.ancestors(of: parent).count >= Limits.treeDepth else { return nil }
        return "a child has at most \(Limits.treeDepth) ancestors: choose a parent nearer to the root"
    }
}
