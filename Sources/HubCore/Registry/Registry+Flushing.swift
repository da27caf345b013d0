// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

// Pushes this node's registry changes to its peers. A *delta* is one message with two kinds of change:
//
// - desired entries, which are sent in the order of the local `log`;
// - rows of a slice.
//
// Each peer has a window of deltas in flight, which are resent unless a *receipt* acknowledges them in time. What
// deltas miss is repaired by an exchange (`Registry+Exchange.swift`).
//
// A *stream* is how far one slice has been sent to one peer. A *copy* is a row of a slice, and a *loose* one is sent
// out of order. A *resync* (`whole`) sends a slice from its beginning. `passing` has the entries to relay to a peer.

extension Registry {
    /// Sends pending changes in as few messages as possible. Call it at the end of every event.
    ///
    /// - Parameters:
    ///   - isAwaited: whether an operation waits for the receipts, so that peers must not delay them.
    ///   - budget: the number of rows to process. The rest follows with ``work(_:at:into:)``.
    package mutating func flush(
        isAwaited: Bool, at now: Instant, budget: inout Int, into actions: inout [RegistryAction]
    ) {
        guard hasNews else { return }
        hasNews = false
        chooseDirectPeers(at: now)
        var peerIndex = 0
        while peerIndex < peers.count {
            guard mayHaveUnsent(peerIndex), peers[peerIndex].flights.count < Limits.windowMessages,
                peers[peerIndex].rowsInFlight < settings.windowRows
            else {
                peerIndex += 1
                continue
            }
            if budget <= 0 {
                hasNews = true
                break
            }
            if !sendDelta(peerIndex, isAwaited, at: now, budget: &budget, into: &actions) { peerIndex += 1 }
        }
        isFlushBehind = hasNews
        noteReleased()
        trimLog()
        if isCollectable(at: now) { isCollecting = true }
        if hasNews || isCollecting { actions.append(.continueWork) }
    }

    /// Returns whether the peer may have unsent changes, either local ones or ones to relay. After most events it has
    /// none, so this check is cheap.
    private func mayHaveUnsent(_ peerIndex: Int) -> Bool {
        !peers[peerIndex].isSuperseded
            && (peers[peerIndex].getsChangesDirectly
                && (peers[peerIndex].own.sent < slices[Int(peers[peerIndex].own.slice)].number
                    || peers[peerIndex].desiredSent < log.last)
                || !peers[peerIndex].relays.isEmpty || !peers[peerIndex].passing.isEmpty)
    }

    /// Sends one delta to a peer, and to all later peers at the same stream position.
    ///
    /// - Returns: whether there may be more to send to the peer.
    private mutating func sendDelta(
        _ peerIndex: Int, _ isAwaited: Bool, at now: Instant, budget: inout Int, into actions: inout [RegistryAction]
    ) -> Bool {
        var room = MessageRoom(rows: min(settings.messageRows, settings.windowRows - peers[peerIndex].rowsInFlight))
        var delta = Delta(number: 0)
        var receivers = [peerIndex]
        // Alternate between relayed and local changes, so that neither starves.
        var passed = lastNumber % 2 == 0 ? addRelayedChanges(to: &delta, for: peerIndex, room: &room) : []
        if delta.isEmpty, peers[peerIndex].getsChangesDirectly {
            receivers += peersAtSamePosition(of: peerIndex, room.rows)
            addOwn(to: &delta, for: receivers, room: &room, at: now)
        }
        if delta.isEmpty {
            receivers = [peerIndex]
            passed = addRelayedChanges(to: &delta, for: peerIndex, room: &room)
        }
        budget -= room.scanned
        guard !delta.isEmpty else { return room.scanned > 0 }
        delta.number = nextNumber()
        let rows = delta.desiredEntries.count + (delta.slice?.rows.count ?? 0) + delta.loose.count
        // The receipt may be delayed if nobody waits for it, the delta is small, and no receiver has a backlog.
        delta.mayDelayReceipt = !isAwaited && rows <= Limits.delayedReceiptRows && receivers.allSatisfy(isKeepingUp)
        let relay = delta.slice.flatMap { $0.hubBoot == hubBoot ? nil : liveSlice(of: $0.hubBoot) }.map { UInt16($0) }
        let message = message(.delta(delta))
        actions.reserveCapacity(actions.count + receivers.count)
        for receiver in receivers {
            sendDelayedReceipts(to: receiver, into: &actions)
            let flight = DeltaFlight(
                number: delta.number, desiredEntries: peers[receiver].desiredSent, rows: rows, relay: relay,
                passed: passed)
            peers[receiver].flights.append(flight)
            if peers[receiver].resendAt == nil {
                peers[receiver].resendAt = now.advanced(by: resendDelay(receiver))
            }
            actions.append(.send(message, to: peers[receiver].name))
        }
        return true
    }

    private func isKeepingUp(_ peerIndex: Int) -> Bool {
        peers[peerIndex].flights.count < Limits.windowMessages / 4 && !mayHaveUnsent(peerIndex)
    }

    /// The later peers that need the same delta and have room for `rows` in their window.
    private func peersAtSamePosition(of peerIndex: Int, _ rows: Int) -> [Int] {
        let own = peers[peerIndex].own
        let desiredSent = peers[peerIndex].desiredSent
        guard own.whole == nil, own.sent >= slices[Int(own.slice)].trimmed, desiredSent >= log.trimmed
        else { return [] }
        return peers.indices.dropFirst(peerIndex + 1).filter { other in
            !peers[other].isSuperseded && peers[other].getsChangesDirectly && peers[other].desiredSent == desiredSent
                && peers[other].own.isAtSamePosition(of: own)
                && peers[other].flights.count < Limits.windowMessages
                && settings.windowRows - peers[other].rowsInFlight >= rows
        }
    }

    /// Adds the next rows of the local slice and the local log.
    private mutating func addOwn(to delta: inout Delta, for receivers: [Int], room: inout MessageRoom, at now: Instant)
    {
        let first = receivers[0]
        let others = receivers.dropFirst()
        var stream = peers[first].own
        delta.slice = range(for: &stream, room: &room)
        peers[first].own = stream
        let acknowledged = receivers.reduce(stream.acknowledged) { min($0, peers[$1].own.acknowledged) }
        addDesiredEntries(to: &delta, for: receivers, acknowledged: acknowledged, room: &room, at: now)
        for other in others {
            peers[other].own.sent = stream.sent
            peers[other].own.cursor = stream.cursor
            peers[other].desiredSent = peers[first].desiredSent
        }
    }

    /// Adds the next log entries, up to the first withheld one, each with this node's copy of the child if needed.
    private mutating func addDesiredEntries(
        to delta: inout Delta, for receivers: [Int], acknowledged: UInt64, room: inout MessageRoom, at now: Instant
    ) {
        let peerIndex = receivers[0]
        if peers[peerIndex].desiredSent < log.trimmed { skipToEndOfLog(peerIndex, at: now) }
        while room.hasSpace, let index = log.row(peers[peerIndex].desiredSent + 1), !desiredEntries[index].isWithheld {
            peers[peerIndex].desiredSent += 1
            room.scanned += 1
            guard table.isUsed(Slot(index)), let desiredEntry = registeredEntry(of: Slot(index)) else {
                for receiver in receivers { leaveOut(peers[peerIndex].desiredSent, for: receiver, at: now) }
                continue
            }
            if let row = looseRow(of: Slot(index), beside: delta.slice, acknowledged: acknowledged) {
                delta.loose.append(row)
                room.take(SliceRow.weight)
            }
            delta.desiredEntries.append(desiredEntry)
            room.take(desiredEntry.weight)
        }
    }

    /// Records that the peer may lack an entry up to `position`, which was erased before it was sent, or rejected. Also
    /// schedules an exchange, because later receipts say nothing about that entry.
    mutating func leaveOut(_ position: UInt64, for peerIndex: Int, at now: Instant) {
        guard position > peers[peerIndex].exchangedUpTo else { return }
        peers[peerIndex].base = max(peers[peerIndex].base, position)
        peers[peerIndex].roundDue = now
    }

    /// Returns the local copy to send out of order with a child's entry; `nil` if the receiver has acknowledged the
    /// copy, or will get it from `range`.
    private mutating func looseRow(
        of slot: Slot, beside range: SliceRange?, acknowledged: UInt64
    ) -> SliceRow? {
        guard let own = copyIndex(of: slot, in: Slice.own), copies[own].number > acknowledged else { return nil }
        let number = copies[own].number
        // A range is certain to be applied only if it starts at or before the acknowledged position.
        if let range, range.from <= acknowledged, number <= range.to, range.trimmed <= range.from { return nil }
        return SliceRow(child: id(of: slot), number: number, copy: copy(own))
    }

    /// Handles a peer that is behind the trimmed log: schedules an exchange and resumes deltas from the log's end.
    private mutating func skipToEndOfLog(_ peerIndex: Int, at now: Instant) {
        peers[peerIndex].base = log.last
        peers[peerIndex].desiredSent = log.last
        peers[peerIndex].desiredAcknowledged = log.last
        peers[peerIndex].exchangedUpTo = 0
        peers[peerIndex].round = nil
        peers[peerIndex].roundDue = now
    }

    /// The next rows of a slice that this node relays to the peer.
    mutating func relayRange(for peerIndex: Int, room: inout MessageRoom) -> SliceRange? {
        for relay in peers[peerIndex].relays.indices {
            var stream = peers[peerIndex].relays[relay]
            let range = range(for: &stream, room: &room)
            peers[peerIndex].relays[relay] = stream
            if let range { return range }
        }
        return nil
    }

    private mutating func trimLog() {
        guard log.count > 0 else { return }
        var held = settings.relaysChanges ? sentEntries : log.last
        for peerIndex in peers.indices where !peers[peerIndex].isSuperseded && peers[peerIndex].getsChangesDirectly {
            held = min(held, peers[peerIndex].desiredAcknowledged)
        }
        log.trim(upTo: held)
    }

    func resendDelay(_ peerIndex: Int) -> Duration {
        peers[peerIndex].attempts == 0 ? settings.resend : settings.resend * (1 << min(peers[peerIndex].attempts, 4))
    }

    /// Rewinds to the peer's last acknowledgement in order to resend.
    mutating func sendAgain(_ peerIndex: Int) {
        for flight in peers[peerIndex].flights where !flight.isAcknowledged {
            peers[peerIndex].passing.append(contentsOf: flight.passed)
        }
        peers[peerIndex].flights = []
        peers[peerIndex].resendAt = nil
        peers[peerIndex].desiredSent = peers[peerIndex].desiredAcknowledged
        peers[peerIndex].own = rewound(peers[peerIndex].own)
        for relay in peers[peerIndex].relays.indices {
            peers[peerIndex].relays[relay] = rewound(peers[peerIndex].relays[relay])
        }
        hasNews = true
    }
}

extension Delta {
    fileprivate var isEmpty: Bool { slice == nil && desiredEntries.isEmpty }
}

// MARK: - Ranges of a slice

/// The space left in a message, and the number of rows examined for it.
struct MessageRoom {
    var rows: Int
    var bytes = Limits.registryMessageBytes
    var scanned = 0

    var hasSpace: Bool { rows > 0 && bytes > 0 }

    mutating func take(_ weight: Int) {
        rows -= 1
        bytes -= weight
    }
}

extension SliceRow {
    static var weight: Int { 64 }
}

extension DesiredChild {
    /// The approximate size on the wire.
    var weight: Int {
        guard case .running(let child, let placedOn) = content else { return 64 }
        return 96 + child.arguments.count + child.metadata.adding(child.reserved).packedBytes + child.tags.count * 32
            + placedOn.count * 32
    }
}

extension Registry {
    /// Whether the slice can be sent. It cannot while this node's replica of it needs or is getting a resync.
    func canSendSlice(_ slice: UInt16) -> Bool {
        let slice = Int(slice)
        return slices[slice].state == .live && !slices[slice].hasHashMismatch && slices[slice].resync == nil
    }

    /// Returns the next rows of a slice for a peer, and advances `stream`; `nil` if there are none.
    mutating func range(for stream: inout SliceStream, room: inout MessageRoom) -> SliceRange? {
        let slice = Int(stream.slice)
        guard stream.sent < slices[slice].number, canSendSlice(stream.slice) else { return nil }
        let top = slices[slice].number
        let trimmed = slices[slice].trimmed
        // The peer needs removals that were already trimmed, so send the whole slice from the beginning.
        if stream.sent < trimmed, stream.whole.map({ $0 < trimmed }) ?? true {
            stream = SliceStream(slice: stream.slice, whole: top, restarted: lastNumber)
        }
        var range = SliceRange(
            hubBoot: slices[slice].hubBoot, from: stream.sent, to: stream.sent, top: top, trimmed: trimmed, rows: [])
        if fill(&range, from: slices[slice].removals, stream: &stream, room: &room) {
            range.to = top
            stream.whole = nil
        }
        guard range.to > range.from else { return nil }
        stream.sent = range.to
        return range
    }

    /// Adds copies and removals to `range`, merged in the order of their numbers, until the message is full.
    ///
    /// - Returns: whether nothing is left in the slice after these rows.
    private mutating func fill(
        _ range: inout SliceRange, from removals: Deque<Slice.Removal>, stream: inout SliceStream,
        room: inout MessageRoom
    ) -> Bool {
        var rowIndex = stream.cursor == .none ? slices[Int(stream.slice)].list.head : copies[stream.cursor].next
        var removal = removals.partitioningIndex { $0.number > max(range.from, range.trimmed) }
        let most = room.scanned + 4 * settings.messageRows
        defer { noteCursor(at: stream.cursor) }
        while room.hasSpace, room.scanned < most {
            room.scanned += 1
            let nextCopyNumber = rowIndex == .none ? UInt64.max : copies[rowIndex].number
            let nextRemovalNumber = removal < removals.count ? removals[removal].number : .max
            if nextCopyNumber == .max, nextRemovalNumber == .max { return true }
            if nextRemovalNumber < nextCopyNumber {
                range.rows.append(SliceRow(child: removals[removal].child, number: nextRemovalNumber, copy: nil))
                removal += 1
            } else {
                stream.cursor = rowIndex
                rowIndex = copies[rowIndex].next
                if nextCopyNumber <= range.from { continue }
                let child = Slot(copies[stream.cursor].child)
                range.rows.append(SliceRow(child: id(of: child), number: nextCopyNumber, copy: copy(stream.cursor)))
            }
            range.to = min(nextCopyNumber, nextRemovalNumber)
            room.take(SliceRow.weight)
        }
        return rowIndex == .none && removal >= removals.count
    }

    /// Flags a row that a stream points at, so that the stream's cursor is moved if the row is unlinked.
    private mutating func noteCursor(at rowIndex: UInt32) {
        if rowIndex != .none { copies[rowIndex].mayHaveCursor = true }
    }

    mutating func rewound(_ stream: SliceStream) -> SliceStream {
        var stream = stream
        stream.sent = stream.acknowledged
        // The send window bounds this walk. If the position is further back, restart at the head and skip rows.
        var steps = 2 * settings.windowRows
        while stream.cursor != .none, copies[stream.cursor].number > stream.acknowledged, steps > 0 {
            stream.cursor = copies[stream.cursor].previous
            steps -= 1
        }
        if steps == 0 { stream.cursor = .none }
        noteCursor(at: stream.cursor)
        return stream
    }
}
