// SPDX-License-Identifier: Apache-2.0

/// The registry's index from parents to their children. A *family* is the children that name one parent.
///
/// A stopped child stays in its family until its instances and its own children have ended. If its id is started again
/// meanwhile, its *former* link still counts. So the tree below a start is gone once no link names that start.
struct Families: Equatable, Sendable {
    private var families: [ChildID: Family] = [:]
    private var members: [Slot: Member] = [:]
    private var formerLinks: [Slot: [ParentLink]] = [:]
    /// How many links, current or former, name each start of each parent.
    private var linkCounts: [ChildID: [Stamp: Int]] = [:]
    /// The families with children that are to be visited.
    private var queue = ChunkedQueue<ChildID>()

    private struct Family: Equatable, Sendable {
        var children: [Slot] = []
        /// The children before this position are to be visited, from the last to the first.
        var unvisited = 0
        var parent: ParentFacts?
        var lastStop: Stop?
    }

    private struct Member: Equatable, Sendable {
        let link: ParentLink
        /// Its index in the family's `children`.
        var position: Int
    }

    /// All that a child's fate, its owner and its waits depend on in its parent.
    struct ParentFacts: Equatable, Sendable {
        let desired: Desired?
        let since: Stamp
        let isStopContested: Bool
        let placedOn: [NodeName]
        let owner: NodeName?
        let host: NodeName?
        /// About its entry on this node: whether it has one that has not moved away, whether its children wait for its
        /// initializer, and whether a drain keeps it.
        let isHere: Bool
        let holdsChildrenBack: Bool
        let isKept: Bool
    }

    /// What the children need of their parent's tombstone.
    struct Stop: Equatable, Sendable {
        let since: Stamp
        let operation: RequestID?
    }

    @inline(__always)
    var isEmpty: Bool { linkCounts.isEmpty }
    @inline(__always)
    var hasUnvisited: Bool { queue.count > 0 }

    @inline(__always)
    func link(of child: Slot) -> ParentLink? { isEmpty ? nil : members[child]?.link }

    func children(of parent: ChildID) -> [Slot] { families[parent]?.children ?? [] }

    /// Whether anything is left of the trees below the parent's starts up to `stop`, or below any of its starts.
    func hasDescendants(_ parent: ChildID, upTo stop: Stamp? = nil) -> Bool {
        !isEmpty && linkCounts[parent]?.keys.contains { $0 <= stop ?? $0 } == true
    }

    func hasFormerLinks(_ child: Slot) -> Bool { !formerLinks.isEmpty && formerLinks[child] != nil }

    func lastStop(of parent: ChildID) -> Stop? { families[parent]?.lastStop }

    /// Keeps a tombstone that the registry drops. Otherwise the children that are not stopped yet would stay for good.
    mutating func remember(_ stop: Stop, of parent: ChildID) { families[parent]?.lastStop = stop }

    mutating func add(_ child: Slot, _ link: ParentLink) {
        members[child] = Member(link: link, position: families[link.parent]?.children.count ?? 0)
        families[link.parent, default: Family()].children.append(child)
        linkCounts[link.parent, default: [:]][link.start, default: 0] += 1
    }

    /// Takes the child out of its family. Its link becomes a former one.
    mutating func remove(_ child: Slot) {
        guard let member = members.removeValue(forKey: child), case let parent = member.link.parent,
            let last = families[parent]?.children.popLast()
        else { return }
        if last != child {
            families[parent]?.children[member.position] = last
            members[last]?.position = member.position
        }
        if families[parent]?.children.isEmpty == true { families[parent] = nil }
        formerLinks[child, default: []].append(member.link)
    }

    /// - Returns: the parents that have a start without links now.
    mutating func dropFormerLinks(of child: Slot) -> [ChildID] {
        (formerLinks.removeValue(forKey: child) ?? []).compactMap { link in
            linkCounts[link.parent]?[link.start]? -= 1
            guard linkCounts[link.parent]?[link.start] == 0 else { return nil }
            linkCounts[link.parent]?[link.start] = nil
            if linkCounts[link.parent]?.isEmpty == true { linkCounts[link.parent] = nil }
            return link.parent
        }
    }

    // MARK: Visiting

    /// Has the parent's children visited, if the facts differ from the last ones.
    mutating func see(_ facts: ParentFacts, of parent: ChildID) {
        guard families[parent]?.parent != facts else { return }
        families[parent]?.parent = facts
        visitChildren(of: parent)
    }

    /// Has the children visited when the parent is next seen, which may by then have changed and changed back.
    mutating func expectChange(ofParentOf child: Slot) {
        if let parent = link(of: child)?.parent { families[parent]?.parent = nil }
    }

    mutating func visitChildren(of parent: ChildID) {
        guard let count = families[parent]?.children.count else { return }
        if families[parent]?.unvisited == 0 { queue.append(parent) }
        families[parent]?.unvisited = count
    }

    /// The next child to visit. A removal moves only the last child, and to an earlier position, so none is skipped.
    mutating func nextToVisit() -> Slot? {
        while let parent = queue.first {
            let left = families[parent].map { min($0.unvisited, $0.children.count) } ?? 0
            families[parent]?.unvisited = max(0, left - 1)
            if left <= 1 { _ = queue.popFirst() }
            if left > 0 { return families[parent]?.children[left - 1] }
        }
        return nil
    }
}

extension Registry {
    @inline(__always)
    func hasChildren(_ slot: Slot) -> Bool { !families.isEmpty && !families.children(of: id(of: slot)).isEmpty }

    /// The children of these parents that should run, then their children, and so on: one array for each generation.
    package func descendants(of parents: [ChildID]) -> [[ChildID]] {
        var generations: [[ChildID]] = []
        while !families.isEmpty, generations.count < Limits.treeDepth {
            let slots = (generations.last ?? parents).flatMap(families.children(of:))
            if slots.isEmpty { break }
            generations.append(slots.filter { desired(of: $0) == .running }.map(id(of:)))
        }
        return generations
    }

    /// The child's parent, that one's parent, and so on, as far as they are known.
    package func ancestors(of child: ChildID) -> [ChildID] {
        var ancestors: [ChildID] = []
        while ancestors.count < Limits.treeDepth, let link = peek(ancestors.last ?? child).flatMap(families.link(of:)) {
            ancestors.append(link.parent)
        }
        return ancestors
    }

    /// The rows of all descendants, also of those that are stopped and have yet to end.
    func descendants(of slot: Slot) -> [Slot] {
        var all: [Slot] = []
        var generation = [slot]
        for _ in 0..<Limits.treeDepth where !generation.isEmpty {
            generation = generation.flatMap { families.children(of: id(of: $0)) }.filter { $0 != slot }
            all += generation
        }
        return all
    }

    /// The rows of the child's ancestors, its parent first.
    func ancestors(of slot: Slot) -> [Slot] {
        var ancestors: [Slot] = []
        while ancestors.count < Limits.treeDepth, let link = families.link(of: ancestors.last ?? slot),
            let parent = peek(link.parent), parent != slot
        {
            ancestors.append(parent)
        }
        return ancestors
    }

    /// Enters a running child into its parent's family, or with `nil` takes it out.
    mutating func setLink(_ link: ParentLink?, of slot: Slot) {
        guard link != families.link(of: slot) else { return }
        families.remove(slot)
        if let link { families.add(slot, link) }
    }

    /// Makes an entry that changes a running child keep that child's parent.
    func keepLink(of slot: Slot, in entry: inout DesiredChild) {
        guard case .running(var child, let placedOn) = entry.content, desired(of: slot) == .running,
            entry.since == since(of: slot)
        else { return }
        child.link = families.link(of: slot)
        entry.content = .running(child, placedOn: placedOn)
    }

    /// Drops the links of the child's stopped starts, once nothing is left of them or their descendants.
    mutating func unlinkIfEnded(_ slot: Slot) {
        let isGone =
            desired(of: slot) != .running && desiredEntries[slot.index].firstCopy == .none
            && (desired(of: slot) == nil || !families.hasDescendants(id(of: slot)))
        if isGone { families.remove(slot) }
        guard families.hasFormerLinks(slot), isGone || !hasRemains(slot) else { return }
        // The stop of a parent waits for its last child.
        for parent in families.dropFormerLinks(of: slot).compactMap(peek) { touch(parent) }
    }

    /// The row's tombstone, unless it has none or only sleeps.
    func stop(of slot: Slot) -> Families.Stop? {
        guard let reason = stopReason(of: slot), reason != .sleep else { return nil }
        return Families.Stop(since: since(of: slot), operation: reason.operation)
    }

    /// The members that run 1.6, which knows neither parents nor requirements.
    var membersWithoutParents: Set<NodeName> {
        Set(peers.indices.filter { peers[$0].isMember && !peers[$0].knowsParents }.map { peers[$0].name })
    }
}
