// SPDX-License-Identifier: Apache-2.0

// Where a child runs, as the registry has it, and what readers are shown of that.

extension HubContext {
    mutating func publish(_ slot: Slot) {
        let id = registry.id(of: slot)
        guard registry.desired(of: slot) == .running, let kind = registry.kind(of: slot) else {
            guard !id.rawValue.isEmpty else { return }
            var row = ReadRow(child: id, content: .gone)
            if registry.desired(of: slot) == .stopped {
                row.end = registry.origin(of: slot) == DesiredChild.sleep ? .sleeps : .stopped(registry.stamp(of: slot))
            }
            step.publish(row)
            return
        }
        let (hosts, isComing) = whereabouts(of: slot)
        let content = ReadRow.Content.wished(
            kind, metadata: registry.metadata(of: slot), tags: registry.tags(of: slot), hosts: hosts
        )
        step.publish(
            ReadRow(
                child: id, content: content, isComing: isComing, failures: hosts.isEmpty ? failures(of: slot) : 0))
    }

    /// How often in a row a child failed that nobody runs, as the member says that is to make its next instance.
    private mutating func failures(of slot: Slot) -> Int {
        var most: UInt64 = 0
        var walk = registry.walk(slot)
        while let known = registry.next(&walk) {
            guard known.copy.status == .idle || known.copy.status == .starting else { continue }
            if known.node == node || isMember(known) { most = max(most, known.copy.version) }
        }
        return Int(clamping: most)
    }

    mutating func hosts(of slot: Slot) -> [Route] { whereabouts(of: slot).hosts }

    /// Where callers go: the activations or, while there is none, where a source says that it moved. What is told of nodes
    /// that are in no view, which may be about to join or be gone, counts only where no member runs the child, and only if
    /// it came after all that members say: one may have ended its activation for that of a node which this one has yet
    /// to see.
    private mutating func whereabouts(of slot: Slot) -> (hosts: [Route], isComing: Bool) {
        if let only = registry.onlyCopy(of: slot) { return soleHost(only) }
        var active: [Route] = []
        var elsewhere: [Route] = []
        var moved: [Route] = []
        var told = Epoch.none
        var walk = registry.walk(slot)
        while let known = registry.next(&walk) {
            let isOurs = known.node == node || isMember(known)
            if isOurs { told = max(told, known.copy.epoch) }
            guard let route = known.copy.route(on: known.node) else { continue }
            if case .moved = known.copy.status {
                moved.append(route)
            } else if isOurs {
                active.append(route)
            } else {
                elsewhere.append(route)
            }
        }
        if active.isEmpty, !elsewhere.isEmpty { active = elsewhere.filter { $0.epoch > told } }
        if active.count == 1 { return (active, false) }
        if active.isEmpty { return (moved.max { $0.epoch < $1.epoch }.map { [$0] } ?? [], true) }
        return (active.sorted { $0.epoch > $1.epoch }, false)
    }

    /// The same where one copy is all that is known, as of nearly every child.
    private mutating func soleHost(_ known: KnownCopy) -> (hosts: [Route], isComing: Bool) {
        guard let route = known.copy.route(on: known.node) else { return ([], false) }
        if case .moved = known.copy.status { return ([route], true) }
        // Nothing that members say came after it.
        return (route.epoch > .none || known.node == node || isMember(known) ? [route] : [], false)
    }

    /// Where it runs, of several the highest epoch.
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

    /// The highest epoch under which another member runs the child, or is about to go on with it after `own` began.
    mutating func rival(of slot: Slot, against own: Epoch) -> Epoch? {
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

    mutating func isMember(_ known: KnownCopy) -> Bool { memberLives.contains(known.incarnation) }

    /// The members that run the child or may yet: those whose slices show it, and those a move of it names.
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

    /// Whether a node that shows the child is about to join: members see each other at different times.
    mutating func awaitsStranger(with slot: Slot) -> Bool {
        guard let until = registry.strangerComes(with: slot, at: now) else { return false }
        due.add(.child(registry.reference(to: slot)), at: until)
        return true
    }
}
