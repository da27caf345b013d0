// SPDX-License-Identifier: Apache-2.0

// Finds the hosts of a child in the registry, and publishes them to *readers*: this node's lookups, lists and calls. A
// ``Copy`` is what one node reports about a child, such as that it runs there. A ``Route`` is a node with an epoch.

extension HubContext {
    /// Publishes the child's current ``ReadRow``.
    ///
    /// - Returns: whether the child should run, but has no active instance.
    @discardableResult
    mutating func publish(_ slot: Slot) -> Bool {
        let id = registry.id(of: slot)
        guard registry.desired(of: slot) == .running, let kind = registry.kind(of: slot) else {
            guard !id.rawValue.isEmpty, !registry.isStopContested(slot) else { return false }
            var row = ReadRow(child: id, content: .gone)
            if let reason = registry.stopReason(of: slot) {
                row.end = end(of: slot, reason)
                if case .neverRan = reason { row.hasNeverRun = true }
            }
            step.publish(row)
            return false
        }
        let (hosts, isComing) = whereabouts(of: slot)
        let content = ReadRow.Content.desired(
            kind, metadata: registry.metadata(of: slot), tags: registry.tags(of: slot), hosts: hosts
        )
        let failed = hosts.isEmpty ? failures(of: slot) : nil
        var failures = failed?.count ?? 0
        if !traps.penalties.isEmpty { failures = max(failures, traps.penalties.children[id]?.count ?? 0) }
        var row = ReadRow(child: id, content: content, isComing: isComing, failures: failures)
        row.failedOn = failed?.host
        // Its ancestor may call it, and could not end while that call waits.
        if hosts.isEmpty, endsWithAncestor(slot) {
            row.failedOn = FailedHost(node: node, epoch: .none, stage: .stopping)
        }
        row.isUnregistered = !registry.isRegistered(slot)
        row.parent = registry.families.link(of: slot)?.parent
        row.hasNewArguments = registry.hasNewArguments(slot)
        step.publish(row)
        return hosts.isEmpty || isComing
    }

    /// Tells readers how the child ended: whether it sleeps or is stopped, and up to which stamp its states are erased.
    private func end(of slot: Slot, _ reason: StopReason) -> ReadRow.End {
        var stop = StoppedChild(registry.id(of: slot), at: registry.stamp(of: slot), kind: nil)
        // A tombstone may be rewritten to erase more, and by then readers have dropped the row that named the kind.
        if reason.scope != nil || registry.isWidened(slot) { stop.kind = registry.kind(of: slot) }
        switch reason {
        case .sleep: return .sleeps
        case .requested, .abandoned:
            stop.stamp = registry.erasure(of: slot)
            return .stopped(stop)
        case .ended(let scope), .neverRan(let scope), .takenBack(let scope, _):
            stop.stamp = Stamp(erasingUpTo: scope.states)
            return .stopped(scope.erases ? stop : nil)
        }
    }

    /// The failure count of a child that is not running, and the member that will restart it.
    mutating func failures(of slot: Slot) -> (count: Int, host: FailedHost)? {
        var newest: KnownCopy?
        var walk = registry.walk(slot)
        while let known = registry.next(&walk) {
            guard known.copy.status == .idle || known.copy.status == .starting, known.node == node || isMember(known)
            else { continue }
            if known.copy.epoch >= newest?.copy.epoch ?? .none { newest = known }
        }
        guard let newest, case let copy = newest.copy, copy.version > 0 else { return nil }
        let stage: FailedHost.Stage = copy.hasGivenUp ? .gaveUp : copy.status == .idle ? .waiting : .starting
        return (Int(clamping: copy.version), FailedHost(node: newest.node, epoch: copy.epoch, stage: stage))
    }

    /// The child's last instance, if the child has given up.
    mutating func gaveUp(_ slot: Slot) -> Route? {
        guard let host = failures(of: slot)?.host, host.stage == .gaveUp, hosts(of: slot).isEmpty else { return nil }
        return Route(node: host.node, epoch: host.epoch)
    }

    /// The member that has an instance of the child or will make the next one, by the newest copy. After a commit, that
    /// is the target of the move.
    mutating func host(of slot: Slot) -> NodeName? {
        var newest: (node: NodeName, epoch: Epoch)?
        var walk = registry.walk(slot)
        while let known = registry.next(&walk) {
            guard known.node == node || isMember(known), known.copy.epoch > newest?.epoch ?? .none else { continue }
            switch known.copy.status {
            case .moved(let target, _): if view?.contains(target) == true { newest = (target, known.copy.epoch) }
            case .starting, .active, .moving: newest = (known.node, known.copy.epoch)
            case .idle: if known.copy.goesOn || known.copy.hasGivenUp { newest = (known.node, known.copy.epoch) }
            case .prepared, .passive: break
            }
        }
        return newest?.node
    }

    mutating func hosts(of slot: Slot) -> [Route] { whereabouts(of: slot).hosts }

    /// Returns the routes for callers: the active instances or, if there are none, the target of the latest move, with
    /// `isComing` set.
    ///
    /// A copy on a node outside the view (joining or gone) counts only if no member runs the child, and its epoch is
    /// above those of all members. That is the case when a member has ended its instance in favor of a node that this
    /// one does not see yet.
    private mutating func whereabouts(of slot: Slot) -> (hosts: [Route], isComing: Bool) {
        if let only = registry.onlyCopy(of: slot) { return soleHost(only) }
        var active: [Route] = []
        var elsewhere: [Route] = []
        var moved: [Route] = []
        var highestMemberEpoch = Epoch.none
        var walk = registry.walk(slot)
        while let known = registry.next(&walk) {
            let isOnMember = known.node == node || isMember(known)
            if isOnMember { highestMemberEpoch = max(highestMemberEpoch, known.copy.epoch) }
            guard let route = known.copy.route(on: known.node) else { continue }
            if case .moved = known.copy.status {
                moved.append(route)
            } else if isOnMember {
                active.append(route)
            } else {
                elsewhere.append(route)
            }
        }
        if active.isEmpty, !elsewhere.isEmpty { active = elsewhere.filter { $0.epoch > highestMemberEpoch } }
        if active.count == 1 { return (active, false) }
        if active.isEmpty { return (moved.max { $0.epoch < $1.epoch }.map { [$0] } ?? [], true) }
        return (active.sorted { $0.epoch > $1.epoch }, false)
    }

    /// The fast path for the usual case of a single known copy.
    private mutating func soleHost(_ known: KnownCopy) -> (hosts: [Route], isComing: Bool) {
        guard let route = known.copy.route(on: known.node) else { return ([], false) }
        if case .moved = known.copy.status { return ([route], true) }
        // The rule above for a single copy: a non-member's copy counts, because no member has a newer one.
        return (route.epoch > .none || known.node == node || isMember(known) ? [route] : [], false)
    }

    /// The active instance with the highest epoch among the members.
    mutating func activation(of slot: Slot) -> Route? {
        var highest: Route?
        var walk = registry.walk(slot)
        while let known = registry.next(&walk) {
            guard known.copy.status == .active, isMember(known), known.copy.epoch > highest?.epoch ?? .none else {
                continue
            }
            highest = Route(node: known.node, epoch: known.copy.epoch)
        }
        return highest
    }

    /// The highest epoch of a duplicate: an instance that another member runs, or is preparing under an epoch above
    /// `own`.
    mutating func duplicate(of slot: Slot, against own: Epoch) -> Epoch? {
        var highest: Epoch?
        var walk = registry.walk(slot)
        while let known = registry.next(&walk) {
            guard known.node != node, isMember(known) else { continue }
            switch known.copy.status {
            case .active, .moving: break
            case .moved, .prepared, .starting: if known.copy.epoch <= own { continue }
            case .passive, .idle: continue
            }
            highest = max(highest ?? known.copy.epoch, known.copy.epoch)
        }
        return highest
    }

    mutating func isMember(_ known: KnownCopy) -> Bool { memberIncarnations.contains(known.incarnation) }

    /// The nodes that run the child or may soon: those with a copy, and the targets of its moves.
    func possibleHosts(of slot: Slot) -> [NodeName] {
        var hosts: [NodeName] = []
        for known in registry.copies(of: slot) {
            hosts.append(known.node)
            switch known.copy.status {
            case .moving(let target, _), .moved(let target, _): hosts.append(target)
            default: break
            }
        }
        return Array(Set(hosts)).sorted()
    }

    /// Returns whether a child that seems to run nowhere may have a host after all, and if so schedules another check.
    /// That may be its last host, a node that is about to join, or a member whose copies are on their way.
    mutating func awaitsUnseenHost(of slot: Slot) -> Bool {
        if registry.awaitsUnseenHost(of: slot, at: now) { return true }
        if let until = registry.nonMemberDeadline(with: slot, at: now) {
            due.add(.child(registry.reference(to: slot)), at: until)
            return true
        }
        guard registry.awaitsKnownCopies(at: now) else { return false }
        if copiesDue <= now {
            copiesDue = now.advanced(by: Limits.vacancyAsked)
            due.add(.confirmation, at: copiesDue)
        }
        return true
    }
}
