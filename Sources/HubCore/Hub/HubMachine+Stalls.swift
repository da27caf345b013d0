// SPDX-License-Identifier: Apache-2.0

// Diagnostics for operators: finds the children that should run but have had no instance for too long (*stalls*), and
// says what each waits for.

extension HubMachine {
    /// Records since when a child that this node must start has had no instance, or forgets the child once it has one.
    mutating func watchForStall(_ slot: Slot, isUnstarted: Bool) {
        if isUnstarted, isToStart(slot) {
            let child = hub.registry.id(of: slot)
            if unstarted[child] == nil { unstarted[child] = hub.now }
        } else if !unstarted.isEmpty {
            unstarted[hub.registry.id(of: slot)] = nil
            if unstarted.isEmpty { unstarted = [:] }  // Frees the memory of a large batch.
        }
    }

    /// Whether this node is responsible for starting the child. If no member can run it, the first member is.
    private mutating func isToStart(_ slot: Slot) -> Bool {
        // A child that is down after its own failure waits for nothing that an operator could provide.
        if let child = hosting.children[slot] {
            return child.phase != .given
                && (!child.isDown || hub.isHalted || hub.stops[hub.registry.id(of: slot)] != nil)
        }
        if hub.gaveUp(slot) != nil { return false }
        return hub.supervisor(of: slot) ?? hub.view?.members.first?.name == hub.node
    }

    package func stalledChildren(at now: Instant) -> [ChildID] {
        let latest = now.advanced(by: .zero - Limits.stall)
        return unstarted.compactMap { $0.value <= latest ? $0.key : nil }
    }

    /// Whether this node is to start the child, and has a queue of starts.
    package func isBehindWithStart(of child: ChildID) -> Bool { hosting.starts.count > 0 && unstarted[child] != nil }

    /// Whether the child or one of its descendants defers its moves.
    package func defersMoves(_ child: ChildID) -> Bool {
        guard let slot = hub.registry.peek(child) else { return false }
        return ([slot] + hub.registry.descendants(of: slot)).contains { hosting.children[$0]?.deferral != nil }
    }

    /// The move of the child or of its root, if that is waiting because an instance asked for it.
    package func deferredMove(of child: ChildID, at now: Instant) -> Stall? {
        guard let slot = hub.registry.peek(child),
            let move = ([slot] + hub.registry.ancestors(of: slot)).lazy.compactMap({
                hosting.children[$0]?.deferredMove
            })
            .first, move.until > now
        else { return nil }
        let left = now.duration(to: move.until).components.seconds + 1
        let holder = move.holder == slot ? "" : ", as \(hub.registry.id(of: move.holder)) has asked"
        return Stall(child: child, work: .move, since: move.since, awaited: "at most \(left) s more\(holder)")
    }

    /// Whether the child has children, which end before it.
    package func hasChildren(_ child: ChildID) -> Bool { !hub.registry.families.children(of: child).isEmpty }

    package func stalls(of children: [ChildID], at now: Instant) -> [Stall] {
        if unstarted.isEmpty { return [] }
        var machine = self  // Its queries are `mutating`.
        machine.hub.now = now
        return children.compactMap { child in
            guard let since = unstarted[child], since.duration(to: now) >= Limits.stall,
                let slot = hub.registry.peek(child)
            else { return nil }
            return Stall(child: child, work: .start, since: since, awaited: machine.awaited(by: slot))
        }
    }

    /// What keeps the child from having a node to run on, in words that follow "waits for".
    package func awaitedForPlacement(by child: ChildID, at now: Instant) -> String? {
        var hub = hub  // Its queries are `mutating`.
        hub.now = now
        return hub.registry.peek(child).flatMap { hub.awaitedForPlacement(by: $0) }
    }

    /// What the child waits for, in words that follow "waits for".
    private mutating func awaited(by slot: Slot) -> String {
        if hub.penalty(of: slot) != nil { return "the end of its hold after a trap" }
        if let host = hub.registry.copies(of: slot).first(where: { $0.copy.start > hub.registry.since(of: slot) }) {
            return "the registry entry of its later start, which \(host.node) has"
        }
        guard let child = hosting.children[slot] else {
            if let awaited = hub.awaitedForPlacement(by: slot) { return awaited }
            if hub.supervisor(of: slot) == nil { return "a member that can run its kind" }
            if hub.hashRangeVerdict(on: slot) == .unsettled, let member = hub.hashRanges.awaited.first {
                return "\(member) to say which entities it runs"
            }
            if hosting.awaitsAbsentParent(slot, &hub) { return "its parent to start" }
            if let doubt = hub.doubt(about: .takingOver) { return doubt.awaited }
            if hub.isOnSmallerSide, hub.desiredFact(slot) == .running(.temporary, isNew: false) {
                return ViewDoubt.nonMemberVotes.awaited
            }
            return "another node that has it, or had it last"
        }
        if hub.isHalted, let doubt = hub.doubt(about: .resuming) { return doubt.awaited }
        if hub.endsWithAncestor(slot) { return "the stop of its ancestor" }
        return switch child.phase {
        case .queued where child.isHeldBack: "its parent to start"
        case .queued: "other initializers on its node"
        case .claiming: "the authority"
        case .waiting where hub.stops[hub.registry.id(of: slot)] != nil: "the next try of its stop"
        case .waiting: child.waitsForOwnership ? "the authority" : "its next try after a failure"
        case .starting: "its state or its initializer"
        case .hidden, .opening, .active, .given: "the end of its move"
        case .ending: "the end of its last instance"
        }
    }
}

extension HubContext {
    /// The same for a child whose start may have been rolled back, or has not been recorded.
    mutating func awaitedForPlacement(by child: Child) -> String? {
        if case let found = registry.find(child.id), isRunning(found), let slot = found.slot {
            return awaitedForPlacement(by: slot)
        }
        guard !child.requires.isEmpty, !candidates.hasMember(meeting: child.requires) else { return nil }
        return "a member in service with the labels \(child.requires.asLabels)"
    }

    fileprivate mutating func awaitedForPlacement(by slot: Slot) -> String? {
        guard let period = gracePeriod(of: slot) else {
            return awaitedForRoot(by: slot) ?? awaitedForRequirement(by: slot)
        }
        let seconds = max(0, now.duration(to: period.end).components.seconds) + 1
        return "its lost node \(period.host) to return, for at most \(seconds) s more"
    }
}
