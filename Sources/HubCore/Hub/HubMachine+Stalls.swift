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

    package func defersMoves(_ child: ChildID) -> Bool { deferral(of: child) != nil }

    /// The child's move, if it is waiting because the instance asked for that.
    package func deferredMove(of child: ChildID, at now: Instant) -> Stall? {
        guard let waiting = deferral(of: child)?.waiting, waiting.until > now else { return nil }
        let left = now.duration(to: waiting.until).components.seconds + 1
        return Stall(child: child, work: .move, since: waiting.since, awaited: "at most \(left) s more")
    }

    private func deferral(of child: ChildID) -> MoveDeferral? {
        hub.registry.peek(child).flatMap { hosting.children[$0]?.deferral }
    }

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
            if let doubt = hub.doubt(about: .takingOver) { return doubt.awaited }
            if hub.isOnSmallerSide, hub.desiredFact(slot) == .running(.temporary, isNew: false) {
                return ViewDoubt.nonMemberVotes.awaited
            }
            return "another node that has it, or had it last"
        }
        if hub.isHalted, let doubt = hub.doubt(about: .resuming) { return doubt.awaited }
        return switch child.phase {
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
    fileprivate mutating func awaitedForPlacement(by slot: Slot) -> String? {
        guard let period = gracePeriod(of: slot) else {
            return awaitedForRoot(by: slot) ?? awaitedForRequirement(by: slot)
        }
        let seconds = max(0, now.duration(to: period.end).components.seconds) + 1
        return "its lost node \(period.host) to return, for at most \(seconds) s more"
    }
}
