// SPDX-License-Identifier: Apache-2.0

// Writes the registry's desired entries, both local ones and those received from peers. The newer entry wins.
//
// An unknown entry that is no newer than the horizon (see ``Registry``) is *covered*: it is rejected, because its child
// may have been stopped since. A tombstone's ``StopScope`` limits the epochs of the instances that it ends. It *spares*
// the others.
//
// A *copy* is a node's record of its instance. A row's ``Exposure`` says how much of it peers are told of. The
// *digests* are hashes of the entries, by which two nodes compare their registries.

extension Registry {
    /// Writes a desired entry with a new stamp and queues it for replication.
    ///
    /// - Returns: `nil` if the registry is full.
    ///
    /// - Parameter since: the stamp of the original start for a change, or of the request for a start or stop that is
    ///   decided late. If `nil`, the entry is ordered by its own stamp.
    package mutating func setDesired(
        _ content: DesiredChild.Content, since: Stamp? = nil, for id: ChildID, operationID: RequestID,
        scope: StopScope? = nil, at now: Instant, into actions: inout [RegistryAction]
    ) -> RecordedEntry? {
        setDesired(
            content, since: since, for: id, at: find(id), operationID: operationID, scope: scope, now, into: &actions)
    }

    /// Writes a desired entry for a child that was just looked up.
    package mutating func setDesired(
        _ content: DesiredChild.Content, since: Stamp? = nil, for id: ChildID, at found: Found, operationID: RequestID,
        scope: StopScope? = nil, past: DesiredChild.Past = .init(), as exposure: Exposure = .registered,
        _ now: Instant, into actions: inout [RegistryAction]
    ) -> RecordedEntry? {
        guard let slot = insert(id, found) else { return nil }
        var desiredEntry = DesiredChild(
            id: id, stamp: clock.mint(at: now), since: since, operationID: operationID, content: content)
        desiredEntry.scope = scope
        desiredEntry.past = past
        desiredEntry.past.isChange =
            since != nil && desiredEntry.isRunning && desired(of: slot) == .running && start(of: slot) == since
            && self.operationID(of: slot) != operationID
        if !families.isEmpty { keepLink(of: slot, in: &desiredEntry) }
        guard write(desiredEntry, to: slot, position: log.last + 1, as: exposure, at: now) else {
            free(slot)
            return nil
        }
        touch(slot)
        return RecordedEntry(slot: slot, stamp: desiredEntry.stamp, position: appendToLog(slot))
    }

    /// Writes a tombstone, as ``setDesired(_:since:for:operationID:scope:at:into:)`` does.
    mutating func setStopped(
        _ id: ChildID, because reason: StopReason, since: Stamp?, lastStop: Stamp = .zero,
        cause: ProcessEnd.Cause? = nil, isUnregistered: Bool = false, at now: Instant,
        into actions: inout [RegistryAction]
    ) -> RecordedEntry? {
        let operationID = reason.operationID(writtenBy: clock.incarnation)
        var past = DesiredChild.Past(lastStop: lastStop)
        past.cause = isUnregistered ? nil : cause
        return setDesired(
            .stopped, since: since, for: id, at: find(id), operationID: operationID, scope: reason.scope,
            past: past, as: isUnregistered ? .unregistered : .registered, now, into: &actions)
    }

    /// Writes and replicates a change of a running child, under a stamp that its writer has chosen.
    mutating func change(_ slot: Slot, to entry: DesiredChild, at now: Instant, into actions: inout [RegistryAction]) {
        var entry = entry
        entry.past.isChange = start(of: slot) == entry.since
        guard observe(entry.stamp, from: node, at: now, into: &actions),
            write(entry, to: slot, position: log.last + 1, at: now)
        else { return }
        touch(slot)
        _ = appendToLog(slot)
    }

    /// Replicates the entry again with the same stamp. The returned position tracks the acknowledgements.
    package mutating func replicateAgain(_ slot: Slot) -> LogPosition { appendToLog(slot) }

    package enum Taken: Hashable, Sendable {
        case newer(Slot)
        case same(Slot)
        /// A newer version is already stored.
        case older(Slot)
        /// Ignored: the child is unknown and the entry is at or below the horizon.
        case covered
        /// Its stamp is too far ahead, or there is no room.
        case refused
    }

    /// Merges an entry from another node, if it is newer than the local one.
    package mutating func take(
        _ desiredEntry: DesiredChild, from node: NodeName, at now: Instant, into actions: inout [RegistryAction]
    ) -> Taken {
        let found = find(desiredEntry.id)
        if let slot = found.slot, !isRegistered(slot) {
            if desiredEntry.since <= horizon { return .covered }
            if outlasts(desiredEntry, slot, at: now, into: &actions) { return .older(slot) }
        } else if let slot = found.slot, desiredEntries[slot.index].state != .none {
            let version = version(of: slot)
            if version >= desiredEntry.version { return version == desiredEntry.version ? .same(slot) : .older(slot) }
        } else if desiredEntry.since <= horizon {
            return .covered
        }
        guard observe(desiredEntry.stamp, from: node, at: now, into: &actions),
            let slot = insert(desiredEntry.id, found)
        else {
            return .refused
        }
        if overrideIfForOtherInstance(slot, despite: desiredEntry, at: now, into: &actions) { return .older(slot) }
        if keepsStop(of: slot, despite: desiredEntry, at: now, into: &actions) { return .older(slot) }
        let isNewStart = desired(of: slot) != .running || since(of: slot) != desiredEntry.since
        guard write(desiredEntry, to: slot, position: 0, at: now) else {
            free(slot)
            return .refused
        }
        if isNewStart { desiredEntries[slot.index].awaitsFirstCopy = desiredEntry.isRunning }
        touch(slot)
        return .newer(slot)
    }

    /// Writes a new running entry over a tombstone that was meant for another instance than the one running here, as
    /// after a partition. Without a store, ending this instance would lose its state.
    ///
    /// - Returns: whether the child keeps running.
    private mutating func overrideIfForOtherInstance(
        _ slot: Slot, despite tombstone: DesiredChild, at now: Instant, into actions: inout [RegistryAction]
    ) -> Bool {
        guard !tombstone.isRunning, let copy = ownCopy(of: slot), let own = desiredEntry(of: slot), own.isRunning,
            own.since > tombstone.past.lastStop, !hasEnded(copy.start, of: slot)
        else { return false }
        var concernsOtherInstance = false
        if tombstone.stopReason == .sleep {
            concernsOtherInstance = !settings.isRecorded && copy.status == .active && own.since == tombstone.since
        } else if let scope = tombstone.scope, let epoch = copy.livingEpoch {
            let isOfOtherStart =
                own.since != tombstone.since && starter(of: slot) != tombstone.operationID
                && !waitsForErasedStart(slot, scope)
            concernsOtherInstance =
                scope.spares(epoch, isOfOtherStart: isOfOtherStart) && !isFromSource(scope, of: slot)
        }
        guard concernsOtherInstance else { return false }
        // The entry needs the tombstone's `since` to win over it, but is no new start.
        var past = own.past
        if own.since != tombstone.since { past.originalSince = originalSince(of: slot) }
        past.lastStop = max(past.lastStop, tombstone.past.lastStop)
        return setDesired(
            own.content, since: tombstone.since, for: own.id, at: find(own.id), operationID: own.operationID,
            past: past, now, into: &actions) != nil
    }

    /// Whether this node only waits to make an instance, for a start that the stop has erased from the shared store.
    ///
    /// A requested stop is ordered by its request, so its tombstone looks like that of another start. An entry that
    /// overrode it would be later than the erasure, and the next instance would take itself for a new process.
    private mutating func waitsForErasedStart(_ slot: Slot, _ scope: StopScope) -> Bool {
        guard since(of: slot).time <= scope.states, kind(of: slot).map(settings.storedKinds.contains) == true,
            let index = copyIndex(of: slot, in: Slice.own)
        else { return false }
        return copies[index].status == .idle || (copies[index].status == .starting && copies[index].isQueued)
    }

    /// Records the epoch of the move that brings the child here, or forgets it if `epoch` is `nil`.
    mutating func noteArrival(of slot: Slot, under epoch: Epoch?) {
        if epoch != nil || !arrivedUnder.isEmpty { arrivedUnder[slot] = epoch?.stamp.time }
    }

    /// Whether the tombstone comes from the instance that moved the child to this node, and then stopped itself. That
    /// instance knew only the move's epoch, but its stop also applies to the instance here under any later epoch.
    func isFromSource(_ scope: StopScope, of slot: Slot) -> Bool { arrivedUnder[slot] == scope.instances.upperBound }

    /// Whether a tombstone spares an instance that another node has reported, which will therefore override it.
    func isStopContested(_ slot: Slot) -> Bool {
        guard let scope = scope(of: slot) else { return false }
        var walk = walk(slot)
        while let known = next(&walk) {
            guard known.node != node, let epoch = known.copy.livingEpoch else { continue }
            if scope.spares(epoch), !hasEnded(known.copy.start, of: slot) { return true }
        }
        return false
    }

    /// Drops an entry that a peer's horizon covers, unless the entry has changed since. If the child was running, also
    /// schedules early comparisons with the peers, so that they drop it too.
    mutating func drop(_ key: DesiredKey, at now: Instant, into actions: inout [RegistryAction]) {
        guard let slot = table.find(key.id.rawValue), desiredEntries[slot.index].state != .none,
            desiredEntries[slot.index].stamp == key.version.stamp
        else { return }
        if desiredEntries[slot.index].state == .running {
            counts.covered += 1
            actions.append(.dropped(key.id))
            let due = now.advanced(by: settings.resend * 4)
            for index in peers.indices where peers[index].isMember && isExchangedRegularly(index) {
                peers[index].roundDue = min(peers[index].roundDue, due)
            }
        }
        noteForgotten(slot)
        erase(slot)
        touch(slot)
    }

    /// Postpones pushing a locally written entry to peers until ``release(_:)``, or until this node has a copy of the
    /// child. A full comparison of the registries may still send the entry.
    ///
    /// - Returns: whether the entry is withheld.
    package mutating func withhold(_ slot: Slot) -> Bool {
        guard desiredEntries[slot.index].state == .running, isRegistered(slot),
            desiredEntries[slot.index].stamp.incarnation == clock.incarnation,
            copyIndex(of: slot, in: Slice.own) == nil
        else { return false }
        desiredEntries[slot.index].isWithheld = true
        return true
    }

    @inline(__always)
    package func isWithheld(_ slot: Slot) -> Bool { desiredEntries[slot.index].isWithheld }

    /// Lets an entry that was withheld be pushed to peers.
    package mutating func release(_ slot: Slot) {
        guard desiredEntries[slot.index].isWithheld else { return }
        desiredEntries[slot.index].isWithheld = false
        hasNews = true
    }

    /// Keeps a slot from being freed and reused until a matching ``unpin(_:)``.
    package mutating func pin(_ slot: Slot) { desiredEntries[slot.index].pins += 1 }

    /// Releases a pin. A slot that is now unused is marked dirty, which leads to ``free(_:)``.
    package mutating func unpin(_ slot: Slot) {
        desiredEntries[slot.index].pins -= 1
        if isUnused(slot) { touch(slot) }
    }
}

// MARK: - Rows

extension Registry {
    /// Returns the child's slot, adding a row if there is none; `nil` if the table is full.
    mutating func insert(_ id: ChildID, _ found: Found) -> Slot? {
        if let slot = found.slot { return slot }
        guard let slot = table.add(id.rawValue, hash: found.hash) else { return nil }
        desiredEntries.extend(to: table.capacity, with: DesiredRow())
        return slot
    }

    /// Frees a slot if it has no entry, copies or pins and is not dirty.
    package mutating func free(_ slot: Slot) {
        if !families.isEmpty { unlinkIfEnded(slot) }
        guard isUnused(slot), !desiredEntries[slot.index].isDirty else { return }
        desiredEntries[slot.index] = DesiredRow()
        table.remove(slot)
    }

    @inline(__always)
    private func isUnused(_ slot: Slot) -> Bool {
        desiredEntries[slot.index].state == .none && desiredEntries[slot.index].firstCopy == .none
            && desiredEntries[slot.index].pins == 0
    }

    /// Marks the child dirty after its entry or one of its copies changed.
    mutating func touch(_ slot: Slot) {
        guard !desiredEntries[slot.index].isDirty else { return }
        desiredEntries[slot.index].isDirty = true
        dirty.append(slot.index)
    }

    @inline(__always)
    package var hasDirty: Bool { dirty.count > 0 }

    /// Marks the child's changes so far as handled.
    package mutating func clean(_ slot: Slot) { desiredEntries[slot.index].isDirty = false }

    /// The next child whose entry or copies changed, locally or remotely. Multiple changes are coalesced.
    ///
    /// Call ``free(_:)`` after handling the child, because its slot may now be unused.
    package mutating func takeDirty() -> Slot? {
        while let index = dirty.popFirst() {
            guard desiredEntries[index].isDirty else { continue }  // it was cleaned
            desiredEntries[index].isDirty = false
            return Slot(index)
        }
        return nil
    }

    /// Appends a registered child to the log of entries to replicate, and returns its position; 0 if unregistered.
    private mutating func appendToLog(_ slot: Slot) -> LogPosition {
        guard isRegistered(slot) else { return LogPosition(0) }
        hasNews = true
        defer { log.trim(upTo: log.last - min(log.last, UInt64(settings.logRows))) }
        return LogPosition(log.append(slot.index))
    }

    /// Replaces the row's desired entry. `position` is the entry's place in the local log, or 0 if a peer wrote it.
    ///
    /// - Returns: `false` if the entry's kind is new and the hub already has too many kinds.
    private mutating func write(
        _ desiredEntry: DesiredChild, to slot: Slot, position: UInt64, as exposure: Exposure = .registered,
        at now: Instant
    ) -> Bool {
        var kind = desiredEntries[slot.index].kind
        if case .running(let child, _) = desiredEntry.content {
            guard let number = kinds.number(of: child.kind) else { return false }
            kind = number
        }
        let shutdown = shutdown(of: slot)
        let history = history(after: slot, for: desiredEntry, isOwn: position != 0)
        let past = past(after: slot, for: desiredEntry)
        let hasNewArguments = bringsNewArguments(desiredEntry, to: slot)
        if exposure == .registered, !isRegistered(slot) { registerCopy(of: slot) }
        erase(slot)
        noteNewArguments(hasNewArguments, slot)
        work.count()
        desiredEntries[slot.index].exposure = exposure
        desiredEntries[slot.index].stamp = desiredEntry.stamp
        desiredEntries[slot.index].operationID = desiredEntry.operationID
        desiredEntries[slot.index].kind = kind
        let since = desiredEntry.since == desiredEntry.stamp ? .zero : desiredEntry.since
        switch desiredEntry.content {
        case .stopped:
            desiredEntries[slot.index].state = .stopped
            desiredEntries[slot.index].isVacated = false
            // Keep the shutdown timeout for the instance that must now stop.
            let extra = DesiredExtra(since: since, shutdown: shutdown, past: past, history: history)
            if extra != DesiredExtra() { desiredEntries[slot.index].extra = extras.insert(extra) }
            counts.stopped += 1
            if hasLocalTombstone(slot) {
                scheduleSleepExpiry(slot, desiredEntry.stamp, at: now)
                break
            }
            let due = now.advanced(by: settings.tombstoneLifetime)
            tombstones.append(Tombstone(slot: slot.index, stamp: desiredEntry.stamp, due: due, position: position))
            if tombstones.count > settings.tombstones { isCollecting = true }
        case .running(let child, let placedOn):
            fill(slot, child, placedOn, since: since, past: past, history: history)
            counts.running += 1
        }
        toggleInDigests(slot, bucketCount: 1)
        noteUnrecorded(slot)
        return true
    }

    /// Whether the entry changes the arguments of a running child, or follows such a change that is still to be handled.
    private func bringsNewArguments(_ new: DesiredChild, to slot: Slot) -> Bool {
        guard desired(of: slot) == .running, case .running(let child, _) = new.content else { return false }
        return hasNewArguments(slot)
            || (desiredEntries[slot.index].arguments != SmallBytes(child.arguments)
                && (since(of: slot) == new.since || isReplaced(slot, by: child)))
    }

    @inline(__always)
    func hasNewArguments(_ slot: Slot) -> Bool { desiredEntries[slot.index].hasNewArguments }

    @inline(__always)
    mutating func noteNewArguments(_ areNew: Bool, _ slot: Slot) { desiredEntries[slot.index].hasNewArguments = areNew }

    /// Returns what a new entry must remember: a tombstone's scope, or up to which time an earlier stop erased the
    /// child's saved states.
    private func history(after slot: Slot, for new: DesiredChild, isOwn: Bool) -> [DesiredExtra.History] {
        if let scope = new.scope, !new.isRunning { return [.scope(scope)] }
        guard new.isRunning else {
            return desired(of: slot) == .stopped && !isAsleep(slot) && new.stopReason != .sleep ? [.widened] : []
        }
        let erased = erasedUntil(slot)
        let isChange = desired(of: slot) == .running && since(of: slot) == new.since
        return (isOwn || isChange) && erased > 0 ? [.erased(erased)] : []
    }

    private mutating func fill(
        _ slot: Slot, _ child: Child, _ placedOn: [NodeName], since: Stamp, past: DesiredChild.Past,
        history: [DesiredExtra.History]
    ) {
        desiredEntries[slot.index].state = .running
        desiredEntries[slot.index].arguments = SmallBytes(child.arguments)
        desiredEntries[slot.index].restart = child.restart
        let extra = DesiredExtra(
            since: since, metadata: child.metadata, tags: tags.add(slot, child.tags), shutdown: child.shutdown,
            placedOn: placedOn, revision: child.revision, idle: child.idle, requires: child.requires, cost: child.cost,
            past: past, history: history)
        if !placedOn.isEmpty { counts.placed += 1 }
        if settings.countsCosts {
            let place = child.parent.map(NodeCosts.Place.parent) ?? placedOn.first.map(NodeCosts.Place.node)
            costs.set(child.id, cost: child.cost, at: place)
        }
        if extra != DesiredExtra() { desiredEntries[slot.index].extra = extras.insert(extra) }
        setLink(child.link, of: slot)
    }

    /// Clears the desired entry of a row and keeps its copies.
    mutating func erase(_ slot: Slot) {
        let row = desiredEntries[slot.index]
        guard row.state != .none else { return }
        work.count()
        if !families.isEmpty, let stop = stop(of: slot) { families.remember(stop, of: id(of: slot)) }
        toggleInDigests(slot, bucketCount: -1)
        if settings.countsCosts, row.state == .running { costs.remove(id(of: slot)) }
        if row.state == .running { counts.running -= 1 } else { counts.stopped -= 1 }
        if row.extra != .none {
            let extra = extras.remove(row.extra)
            if !extra.placedOn.isEmpty { counts.placed -= 1 }
            tags.remove(chain: extra.tags)
        }
        desiredEntries[slot.index] = DesiredRow(
            firstCopy: row.firstCopy, kind: row.kind, pins: row.pins, isDirty: row.isDirty, isVacated: row.isVacated,
            awaitsFirstCopy: row.awaitsFirstCopy)
    }

    /// Adds the entry to the digests or removes it. With XOR, both are the same operation.
    private mutating func toggleInDigests(_ slot: Slot, bucketCount: Int32) {
        if isAsleep(slot) || !isRegistered(slot) { return }
        let bucket = table.bucket(of: slot)
        let change = DesiredDigest.of(table.hash(of: slot), desiredEntries[slot.index].stamp)
        digests[bucket] ^= change
        digest ^= change
        digestCounts[bucket] = UInt32(truncatingIfNeeded: Int32(truncatingIfNeeded: digestCounts[bucket]) + bucketCount)
    }
}
