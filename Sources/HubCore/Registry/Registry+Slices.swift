// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

// Replicates the slices of other nodes, received directly or through a relay. A slice's changes are numbered, and
// arrive in ranges of those numbers. If this node is too far behind, or the hashes differ, a *resync* transfers the
// whole slice.
//
// A slice belongs to one hub boot (`Registry+Peers.swift`). A *loose* copy arrived ahead of its range. A slice is
// *doubtful* from a hash mismatch until its resync ends. In names, "whole" refers to a resync. A sender *trims*
// (forgets) old removals, so a receiver that lacks them needs a resync.
//
// A *copy* is a row of a slice. A range leaves a *gap* if changes before it are missing here. Its `top` is the sender's
// latest number. A *stream* is how far one slice has been sent to one peer.

extension Registry {
    /// Finds or creates the slice of a hub boot. Returns `nil` if the boot is outdated or its node is not a peer.
    mutating func findOrCreateSlice(of hubBoot: HubBoot) -> Int? {
        if let known = liveSlice(of: hubBoot) { return known }
        guard let index = peer(hubBoot.incarnation), peers[index].name == hubBoot.node,
            peers[index].birth.map({ $0 <= hubBoot.birth }) ?? true,
            !slices.contains(where: { $0.state == .live && hubBoot.precedes($0.hubBoot) })
        else { return nil }
        loseSlices(before: hubBoot)
        if let free = slices.firstIndex(where: { $0.state == .free }) {
            slices[free] = Slice(hubBoot: hubBoot)
            return free
        }
        guard slices.count < Int(UInt16.max) else { return nil }
        slices.append(Slice(hubBoot: hubBoot))
        return slices.count - 1
    }

    @inline(__always)
    func liveSlice(of hubBoot: HubBoot) -> Int? {
        slices.indices.first { slices[$0].state == .live && slices[$0].hubBoot == hubBoot }
    }

    package func knowsCopies(of incarnation: Incarnation) -> Bool {
        slices.contains { $0.state == .live && $0.hubBoot.incarnation == incarnation && $0.count > 0 }
    }

    /// Applies a range of a slice, then any buffered ranges that follow it.
    ///
    /// - Returns: the slice's new position, or `nil` if this node does not want the slice.
    mutating func take(
        _ range: SliceRange, from sender: NodeName, at now: Instant, into actions: inout [RegistryAction]
    ) -> SlicePosition? {
        guard let slice = findOrCreateSlice(of: range.hubBoot), slice != Int(Slice.own) else { return nil }
        if slices[slice].isBehind(range) {
            applyUnorderedRows(range.rows, in: slice, from: sender, at: now, into: &actions)
            return position(of: slice, behind: range, from: sender)
        }
        let isContiguous = write(range, in: slice, from: sender, at: now, into: &actions)
        if isContiguous {
            while let next = slices[slice].takeEarly() {
                _ = write(next, in: slice, from: sender, at: now, into: &actions)
            }
        } else {
            applyUnorderedRows(range.rows, in: slice, from: sender, at: now, into: &actions)
            slices[slice].keep(range)
        }
        return position(of: slice, for: range, isGap: !isContiguous)
    }

    /// Applies a range unless it is too old or leaves a gap, and returns whether it was applied.
    private mutating func write(
        _ range: SliceRange, in slice: Int, from sender: NodeName, at now: Instant,
        into actions: inout [RegistryAction]
    ) -> Bool {
        guard !slices[slice].isBehind(range) else { return false }
        let isWhole = slices[slice].needsResync(range.trimmed)
        let isContiguous = isWhole ? beginResync(range, in: slice) : range.from <= slices[slice].number
        guard isContiguous else { return false }
        let held = slices[slice].position
        for row in range.rows where row.number > held {
            write(row, in: slice, from: sender, at: now, into: &actions)
        }
        if isWhole {
            let before = slices[slice].resync?.number ?? 0
            slices[slice].resync?.extend(by: range)
            if slices[slice].hasHashMismatch, slices[slice].position > before {
                slices[slice].doubted = now.advanced(by: settings.resend * 4)
            }
            if let resync = slices[slice].resync, resync.number >= resync.top { finishResync(slice) }
        } else {
            slices[slice].number = max(held, range.to)
        }
        return true
    }

    private func position(of slice: Int, for range: SliceRange, isGap: Bool) -> SlicePosition {
        let isWhole = slices[slice].resync?.canContinue(with: range.trimmed) ?? false
        let needsResync = slices[slice].needsResync(range.trimmed)
        let number = isWhole ? slices[slice].position : needsResync ? 0 : slices[slice].number
        return SlicePosition(hubBoot: range.hubBoot, number: number, isGap: isGap, isWhole: isWhole)
    }

    /// Returns the position to acknowledge for an outdated range. A relay is told that all of its rows have arrived,
    /// and is asked again once it has more. The slice's own node already has more, so it is told to continue from this
    /// node's position.
    private func position(of slice: Int, behind range: SliceRange, from sender: NodeName) -> SlicePosition {
        guard sender != range.hubBoot.node else { return position(of: slice, for: range, isGap: true) }
        return SlicePosition(hubBoot: range.hubBoot, number: range.top, isGap: false, isWhole: false)
    }

    /// Applies out-of-order copies. They take effect immediately and join the ordered list later.
    mutating func applyUnorderedRows(
        _ rows: [SliceRow], in slice: Int, from sender: NodeName, at now: Instant,
        into actions: inout [RegistryAction]
    ) {
        guard slice != Int(Slice.own) else { return }
        for row in rows where row.number > slices[slice].number {
            guard let copy = row.copy, observe(copy, from: sender, at: now, into: &actions) else { continue }
            guard let slot = insert(row.child, find(row.child)) else { continue }
            if let known = copyIndex(of: slot, in: UInt16(slice)), copies[known].number >= row.number { continue }
            put(copy, of: slot, number: row.number, in: UInt16(slice), isLoose: true)
            touch(slot)
        }
    }

    private mutating func write(
        _ row: SliceRow, in slice: Int, from sender: NodeName, at now: Instant, into actions: inout [RegistryAction]
    ) {
        let found = find(row.child)
        let known = found.slot
        let index = known.flatMap { self.copyIndex(of: $0, in: UInt16(slice)) }
        guard let copy = row.copy else {
            remember(Slice.Removal(number: row.number, child: row.child), in: slice)
            guard let known, let index, copies[index].number <= row.number else { return }
            return vacate(copyAt: index, of: known, at: now)
        }
        if let index, copies[index].number > row.number { return }
        guard observe(copy, from: sender, at: now, into: &actions),
            let slot = insert(row.child, found)
        else { return }
        let isNews = index.map { self.copy($0) != copy } ?? true
        put(copy, of: slot, number: row.number, in: UInt16(slice))
        if isNews { touch(slot) }
    }

    /// Advances the clock to the epochs in a copy.
    private mutating func observe(
        _ copy: Copy, from sender: NodeName, at now: Instant, into actions: inout [RegistryAction]
    ) -> Bool {
        guard observe(copy.epoch.stamp, from: sender, at: now, into: &actions) else { return false }
        switch copy.status {
        case .moving(_, let next), .moved(_, let next), .prepared(let next):
            return observe(next.stamp, from: sender, at: now, into: &actions)
        case .starting, .active, .idle, .passive: return true
        }
    }

    /// Records a removal, so that this node can relay it.
    private mutating func remember(_ removal: Slice.Removal, in slice: Int) {
        if let last = slices[slice].removals.last, last.number >= removal.number { return }
        slices[slice].removals.append(removal)
        trimRemovals(of: slice)
    }
}

// MARK: - Resync

extension Registry {
    /// Starts or continues a resync.
    ///
    /// - Returns: whether the range continues the resync without a gap.
    private mutating func beginResync(_ range: SliceRange, in slice: Int) -> Bool {
        if let resync = slices[slice].resync, resync.canContinue(with: range.trimmed) {
            return range.from <= resync.number
        }
        guard range.from == 0, slices[slice].resync?.isClosing != true else { return false }
        slices[slice].resync = Slice.Resync()
        return true
    }

    /// Ends the transfer. Rows before the resync's first row are now stale.
    private mutating func finishResync(_ slice: Int) {
        guard let resync = slices[slice].resync else { return }
        slices[slice].number = resync.number
        slices[slice].trimmed = max(slices[slice].trimmed, resync.trimmed)
        slices[slice].doubted = nil
        slices[slice].resync?.isClosing = true
    }

    /// Incrementally removes the stale rows after a resync.
    mutating func close(_ slice: Int, budget: inout Int, at now: Instant, into actions: inout [RegistryAction]) {
        while budget > 0, let index = nextStaleRow(in: slice) {
            vacate(copyAt: index, of: Slot(copies[index].child), at: now)
            budget -= 1
        }
        if nextStaleRow(in: slice) == nil { slices[slice].resync = nil }
    }

    private func nextStaleRow(in slice: Int) -> UInt32? {
        guard let resync = slices[slice].resync else { return nil }
        let listed = slices[slice].list.head
        let loose = slices[slice].loose.head
        if listed != .none, listed != resync.first { return listed }
        return loose != .none && copies[loose].number <= resync.number ? loose : nil
    }

    /// Incrementally removes the copies of a hub boot that ended.
    mutating func bury(_ slice: Int, budget: inout Int, at now: Instant) {
        while budget > 0, let index = lastCopy(of: slice) {
            bury(copyAt: index, at: now)
            budget -= 1
        }
        if lastCopy(of: slice) == nil { slices[slice].state = .free }
    }

    private func lastCopy(of slice: Int) -> UInt32? {
        if slices[slice].list.head != .none { return slices[slice].list.head }
        return slices[slice].loose.head == .none ? nil : slices[slice].loose.head
    }
}

// MARK: - Sending and requesting slices

extension Registry {
    mutating func addStream(of hubBoot: HubBoot, after number: UInt64, for index: Int) {
        guard let slice = liveSlice(of: hubBoot) else { return }
        hasNews = true
        var stream = SliceStream(
            slice: UInt16(slice), acknowledged: number, sent: number, restarted: lastNumber)
        if settings.relaysChanges { stream = fromEnd(stream) }
        if slice == Int(Slice.own), peers[index].getsChangesDirectly {
            peers[index].own = stream
        } else if let known = peers[index].relays.firstIndex(where: { Int($0.slice) == slice }) {
            if number < peers[index].relays[known].acknowledged { peers[index].relays[known] = stream }
        } else if peers[index].relays.count < (settings.relaysChanges ? slices.count : Limits.relays),
            canSendSlice(UInt16(slice))
        {
            peers[index].relays.append(stream)
        }
    }

    var sliceSummaries: [SliceSummary] {
        // With loose copies, the hash does not correspond to the number.
        slices.indices.filter { canSendSlice(UInt16($0)) && ($0 == Slice.own || slices[$0].loose.head == .none) }
            .map { SliceSummary(hubBoot: slices[$0].hubBoot, number: slices[$0].number, hash: slices[$0].hash) }
    }

    /// Requests the slices for which the peer is ahead, or has a different hash at the same number.
    mutating func askForSlices(
        _ summaries: [SliceSummary], of index: Int, at now: Instant, into actions: inout [RegistryAction]
    ) {
        for summary in summaries {
            guard let slice = findOrCreateSlice(of: summary.hubBoot), slice != Int(Slice.own),
                shouldRequest(summary, in: slice, isDirect: isDirect(summary.hubBoot, by: index), at: now)
            else { continue }
            let from = slices[slice].hasHashMismatch ? slices[slice].resync?.number ?? 0 : slices[slice].position
            actions.append(.send(message(.sliceWanted(summary.hubBoot, from: from)), to: peers[index].name))
        }
    }

    /// Whether the peer pushes this slice here without a request.
    private func isDirect(_ hubBoot: HubBoot, by index: Int) -> Bool {
        hubBoot.node == peers[index].name && !(settings.relaysChanges && peers[index].relaysChanges == true)
    }

    /// Returns whether to request the slice from the peer, and marks the slice as doubtful if the hashes differ. A peer
    /// that pushes the slice anyway is asked only for a resync.
    private mutating func shouldRequest(_ summary: SliceSummary, in slice: Int, isDirect: Bool, at now: Instant) -> Bool
    {
        // A resync is pending. Ask each peer that is current enough, but not while another one is making progress.
        if let doubted = slices[slice].doubted { return now >= doubted && !slices[slice].isBehind(summary.number) }
        guard slices[slice].number == summary.number else {
            return slices[slice].number < summary.number && !isDirect && !slices[slice].isBehind(summary.number)
        }
        guard slices[slice].hash != summary.hash, slices[slice].resync == nil, slices[slice].loose.head == .none
        else { return false }
        slices[slice].doubted = now
        return true
    }
}
