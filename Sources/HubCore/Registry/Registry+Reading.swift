// SPDX-License-Identifier: Apache-2.0

// Reads the registry: a child's desired entry and its copies, which say where it runs. A `Slot` is the child's row in
// the table. The queries change nothing except the work counter.
//
// A slice is *live* until its node leaves or its hub restarts.
//
// Small queries are inlined, because a call from a mutating context copies the registry, if only to the stack.

extension Registry {
    package mutating func slot(of id: ChildID) -> Slot? { table.find(id.rawValue) }

    /// Looks up a child without counting work, for observers outside the state machine.
    package func peek(_ id: ChildID) -> Slot? { table.peek(id.rawValue) }

    /// The result of a lookup, which a following write can reuse.
    package struct Found: Sendable {
        package let hash: UInt64
        package let slot: Slot?
    }

    package mutating func find(_ id: ChildID) -> Found {
        let hash = SlotTable.hash(id.rawValue)
        return Found(hash: hash, slot: table.find(id.rawValue, hash: hash))
    }

    @inline(__always)
    package func id(of slot: Slot) -> ChildID { ChildID(rawValue: table.key(of: slot)) }

    @inline(__always)
    package func hash(of slot: Slot) -> UInt64 { table.hash(of: slot) }

    @inline(__always)
    package func reference(to slot: Slot) -> SlotReference { table.reference(to: slot) }

    /// The slot, unless it was freed meanwhile.
    @inline(__always)
    package func slot(of reference: SlotReference) -> Slot? { table.slot(of: reference) }

    /// The number of slots ever allocated, and so the length of the machine's own columns.
    package var slotCapacity: Int { table.capacity }

    /// The desired state, or `nil` if only copies are known.
    @inline(__always)
    package func desired(of slot: Slot) -> Desired? {
        switch desiredEntries[slot.index].state {
        case .none: nil
        case .stopped: .stopped
        case .running: .running
        }
    }

    /// The stamp of the desired entry, or `.zero` if there is none.
    @inline(__always)
    package func stamp(of slot: Slot) -> Stamp { desiredEntries[slot.index].stamp }

    /// The stamp that orders the entry. Usually that is its own. An entry that changes a running child has the stamp of
    /// the original start, and a start or stop that was decided late has the stamp of its request.
    @inline(__always)
    package func since(of slot: Slot) -> Stamp {
        let extra = desiredEntries[slot.index].extra
        guard extra != .none, extras[extra].since != .zero else { return desiredEntries[slot.index].stamp }
        return extras[extra].since
    }

    /// Whether the child has an idle time, after which it sleeps until the next call.
    func isOnDemand(_ slot: Slot) -> Bool {
        desiredEntries[slot.index].extra != .none && extras[desiredEntries[slot.index].extra].idle != nil
    }

    private func history(of slot: Slot) -> DesiredExtra.History? {
        let extra = desiredEntries[slot.index].extra
        return extra == .none ? nil : extras[extra].history.first
    }

    /// Why the child was stopped; `nil` unless it has a tombstone.
    package func stopReason(of slot: Slot) -> StopReason? {
        desired(of: slot) == .stopped ? StopReason(operationID: operationID(of: slot), scope: scope(of: slot)) : nil
    }

    /// The limits on which instances a tombstone ends and which saved states it erases, if it has any.
    func scope(of slot: Slot) -> StopScope? { if case .scope(let scope) = history(of: slot) { scope } else { nil } }

    /// Whether the tombstone has replaced another, and so may erase more than readers were first told.
    func isWidened(_ slot: Slot) -> Bool { history(of: slot) == .widened }

    /// The time up to which the child's last stop erased states, as far as this node can tell; otherwise 0.
    func erasedUntil(_ slot: Slot) -> UInt64 {
        switch history(of: slot) {
        case .scope(let scope): scope.states
        case .erased(let time): time
        case .widened, nil: desired(of: slot) == .stopped && !isAsleep(slot) ? erasure(of: slot).time : 0
        }
    }

    /// The stamp up to which a tombstone without a scope erases states.
    ///
    /// A tombstone may be written long after its stop, when a later start has already saved a state. Its `since` stamp
    /// is then flagged as the limit, so that the later state survives.
    func erasure(of slot: Slot) -> Stamp {
        let since = since(of: slot)
        return since.isLimitedErasure ? since : stamp(of: slot)
    }

    /// The `since` for a start or stop decided now: the request's stamp if the decision is late, otherwise `nil`.
    package func since(_ request: Stamp, at now: Instant) -> Stamp? {
        clock.isLate(for: request, at: now) ? request : nil
    }

    @inline(__always)
    package func version(of slot: Slot) -> DesiredChild.Version {
        DesiredChild.Version(since: since(of: slot), stamp: desiredEntries[slot.index].stamp)
    }

    @inline(__always)
    package func operationID(of slot: Slot) -> RequestID { desiredEntries[slot.index].operationID }

    /// The kind of a running child, and of one that this node saw running before it was stopped.
    @inline(__always)
    package func kind(of slot: Slot) -> ProcessKind? {
        let kind = desiredEntries[slot.index].kind
        return desiredEntries[slot.index].state == .none || kind == KindNames.none ? nil : kinds[kind]
    }

    @inline(__always)
    package func restart(of slot: Slot) -> RestartPolicy { desiredEntries[slot.index].restart }

    @inline(__always)
    package func isPlaced(_ slot: Slot) -> Bool {
        desiredEntries[slot.index].extra != .none && !extras[desiredEntries[slot.index].extra].placedOn.isEmpty
    }

    @inline(__always)
    func hasRequirement(_ slot: Slot) -> Bool {
        desiredEntries[slot.index].extra != .none && !extras[desiredEntries[slot.index].extra].requires.isEmpty
    }

    /// The labels that the child's host must have.
    @inline(__always)
    package func requirement(of slot: Slot) -> [String: String] {
        desiredEntries[slot.index].extra == .none ? [:] : extras[desiredEntries[slot.index].extra].requires
    }

    /// Where the recorded decision places the child; empty if nothing was recorded.
    @inline(__always)
    package func placedOn(_ slot: Slot) -> [NodeName] {
        desiredEntries[slot.index].extra == .none ? [] : extras[desiredEntries[slot.index].extra].placedOn
    }

    @inline(__always)
    package func tags(of slot: Slot) -> Set<String> {
        let extra = desiredEntries[slot.index].extra
        return extra == .none || extras[extra].tags == .none ? [] : tags.names(chain: extras[extra].tags)
    }

    @inline(__always)
    package func metadata(of slot: Slot) -> [String: MetadataValue] {
        let extra = desiredEntries[slot.index].extra
        return extra == .none ? [:] : extras[extra].metadata
    }

    /// How long the child's instance may take to end.
    package func shutdown(of slot: Slot) -> Duration {
        let extra = desiredEntries[slot.index].extra
        return extra == .none ? Limits.childShutdown : extras[extra].shutdown
    }

    @inline(__always)
    package func revision(of slot: Slot) -> Int {
        desiredEntries[slot.index].extra == .none ? 0 : extras[desiredEntries[slot.index].extra].revision
    }

    /// The child's full specification, or `nil` unless it should run.
    package func child(of slot: Slot) -> Child? {
        let row = desiredEntries[slot.index]
        guard row.state == .running else { return nil }
        var child = Child(
            id: id(of: slot), kind: kinds[row.kind], arguments: row.arguments.bytes, restart: row.restart)
        if row.extra != .none {
            child.metadata = extras[row.extra].metadata
            child.tags = tags(of: slot)
            child.shutdown = extras[row.extra].shutdown
            child.revision = extras[row.extra].revision
            child.idle = extras[row.extra].idle
            child.requires = extras[row.extra].requires
            child.cost = extras[row.extra].cost
        }
        child.link = families.link(of: slot)
        return child
    }

    /// The child's full specification, including the nodes of its recorded placement.
    package func recordedChild(of slot: Slot) -> Child? {
        var child = child(of: slot)
        child?.nodes = placedOn(slot).withoutRepeat
        return child
    }

    package func desiredEntry(of slot: Slot) -> DesiredChild? {
        let row = desiredEntries[slot.index]
        switch row.state {
        case .none: return nil
        case .stopped:
            var tombstone = DesiredChild(
                id: id(of: slot), stamp: row.stamp, since: since(of: slot), operationID: row.operationID,
                content: .stopped)
            tombstone.scope = scope(of: slot)
            tombstone.past = past(of: slot)
            return tombstone
        case .running:
            guard let child = child(of: slot) else { return nil }
            var entry = DesiredChild(
                id: child.id, stamp: row.stamp, since: since(of: slot), operationID: row.operationID,
                content: .running(child, placedOn: placedOn(slot)))
            entry.past = past(of: slot)
            return entry
        }
    }

    /// Whether this node holds the entry with this stamp, or a newer one.
    package mutating func holds(_ id: ChildID, at stamp: Stamp) -> Bool {
        guard let slot = slot(of: id) else { return false }
        return holds(slot, at: stamp)
    }

    @inline(__always)
    package func holds(_ slot: Slot, at stamp: Stamp) -> Bool {
        desiredEntries[slot.index].state != .none && desiredEntries[slot.index].stamp >= stamp
    }

    /// The children with a tag, in time proportional to their number.
    package mutating func children(tagged tag: String) -> [Slot] { tags.children(of: tag) }

    /// The next child from `index` on, for iterating over all children in bounded steps.
    ///
    /// - Parameters:
    ///   - index: the cursor, initially 0. Advanced by the call.
    ///   - steps: the number of rows that may be examined. Decremented by the call.
    /// - Returns: `nil` when the steps are used up, or with steps left when there are no more.
    package mutating func nextSlot(from index: inout UInt32, steps: inout Int) -> Slot? {
        table.next(from: &index, steps: &steps)
    }
}

// MARK: - Copies

extension Registry {
    /// All copies of the child in live slices, sorted by node name.
    package func copies(of slot: Slot) -> [KnownCopy] {
        var held: [KnownCopy] = []
        forEachCopy(of: slot) { held.append($0) }
        if held.count > 1 { held.sort { $0.node < $1.node } }
        return held
    }

    /// Visits the copies in live slices. The order depends on arrival and differs between nodes.
    package func forEachCopy(of slot: Slot, _ body: (KnownCopy) -> Void) {
        var copyRow = desiredEntries[slot.index].firstCopy
        while copyRow != .none {
            if slices[Int(copies[copyRow].slice)].state == .live { body(held(copyRow)) }
            copyRow = copies[copyRow].nextOfChild
        }
    }

    package struct CopyWalk: Sendable {
        fileprivate var copyRow: UInt32
    }

    /// Like ``forEachCopy(of:_:)``, for callers that access the registry between steps.
    @inline(__always)
    package func walk(_ slot: Slot) -> CopyWalk { CopyWalk(copyRow: desiredEntries[slot.index].firstCopy) }

    package func next(_ walk: inout CopyWalk) -> KnownCopy? {
        while walk.copyRow != .none {
            let copyRow = walk.copyRow
            walk.copyRow = copies[copyRow].nextOfChild
            if slices[Int(copies[copyRow].slice)].state == .live { return held(copyRow) }
        }
        return nil
    }

    /// The child's copy, if it is live and there is no other, not even in a lost slice.
    @inline(__always)
    package func onlyCopy(of slot: Slot) -> KnownCopy? {
        let copyRow = desiredEntries[slot.index].firstCopy
        guard copyRow != .none, copies[copyRow].nextOfChild == .none, slices[Int(copies[copyRow].slice)].state == .live
        else {
            return nil
        }
        return held(copyRow)
    }

    /// Whether a live slice shows that the child moved to `node`.
    package func isMoved(_ slot: Slot, to node: NodeName) -> Bool {
        var copyRow = desiredEntries[slot.index].firstCopy
        while copyRow != .none {
            if copies[copyRow].status == .moved, slices[Int(copies[copyRow].slice)].state == .live,
                case .moved(node, _) = copy(copyRow).status
            {
                return true
            }
            copyRow = copies[copyRow].nextOfChild
        }
        return false
    }

    /// Whether another node's slice has a copy, including a lost one that awaits removal.
    @inline(__always)
    package func hasForeignCopy(_ slot: Slot) -> Bool {
        let first = desiredEntries[slot.index].firstCopy
        return first != .none && (copies[first].slice != Slice.own || copies[first].nextOfChild != .none)
    }

    package func ownCopy(of slot: Slot) -> Copy? {
        copyIndex(of: slot, in: Slice.own).map(copy)
    }

    /// The routes for calls, highest epoch first.
    package func routes(of slot: Slot) -> [Route] {
        var routes: [Route] = []
        forEachCopy(of: slot) { held in
            if let route = held.copy.route(on: held.node) { routes.append(route) }
        }
        if routes.count > 1 { routes.sort { $0.epoch > $1.epoch } }
        return routes
    }

    func held(_ copyRow: UInt32) -> KnownCopy {
        let hubBoot = slices[Int(copies[copyRow].slice)].hubBoot
        let copy = asSeen(copy(copyRow), of: Slot(copies[copyRow].child))
        return KnownCopy(node: hubBoot.node, incarnation: hubBoot.incarnation, copy: copy)
    }

    @inline(__always)
    func copy(_ copyRow: UInt32) -> Copy {
        let row = copies[copyRow]
        let target = row.target == .none ? CopyTarget() : targets[row.target]
        return Copy(
            epoch: Epoch(row.epoch), status: status(row, target), version: target.version, goesOn: row.goesOn,
            start: row.start)
    }

    @inline(__always)
    private func status(_ row: CopyRow, _ target: CopyTarget) -> Copy.Status {
        switch row.status {
        case .active: .active
        case .passive: .passive
        case .starting: .starting
        case .idle: .idle
        case .moving: .moving(to: target.node ?? node, target.epoch)
        case .moved: .moved(to: target.node ?? node, target.epoch)
        case .prepared: .prepared(target.epoch)
        }
    }

    @inline(__always)
    func copyIndex(of slot: Slot, in slice: UInt16) -> UInt32? {
        var copyRow = desiredEntries[slot.index].firstCopy
        while copyRow != .none, copies[copyRow].slice != slice { copyRow = copies[copyRow].nextOfChild }
        return copyRow == .none ? nil : copyRow
    }
}
