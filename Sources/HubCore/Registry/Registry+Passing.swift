// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

// Spreads registry changes by gossip: a node sends its changes to the few members that the synchronization strategy
// names, and they relay them. `relaysChanges` says that a node gossips, which it advertises in its summaries. Nodes
// that do not gossip send to and receive from all members directly, and relay nothing.
//
// The changes are desired entries and rows of a slice. A change's *author* is the node that wrote it. An exchange
// (`Registry+Exchange.swift`) repairs what gossip has missed.
//
// A *stream* is how far one slice has been sent to one peer. The `log` lists the entries that this node has written.

extension Registry {
    /// Whether the member relays changes. Assumed until it reports otherwise.
    package func mayPassOn(_ member: Member) -> Bool {
        peer(member.incarnation).map { peers[$0].relaysChanges ?? true } ?? true
    }

    /// Computes this node's recipients and relay paths. Schedules an exchange with the recipients, because new ones may
    /// have missed changes.
    ///
    /// - Parameters:
    ///   - recipients: the recipients of each member, in the order of `members`.
    ///   - members: all members that may relay changes.
    package mutating func choose(_ recipients: [[NodeName]], among members: [Member], at now: Instant) {
        needsChoice = false
        let memberIndices = Dictionary(uniqueKeysWithValues: zip(members.map(\.name), members.indices))
        var reached: Set<NodeName> = []
        let own = memberIndices[node].map { ownIndex in
            recipients[ownIndex].filter { $0 != node && memberIndices[$0] != nil && reached.insert($0).inserted }
        }
        fanout = own.map { $0.count + peers.count { $0.isMember && $0.relaysChanges == false } }
        let edges = recipients.map { $0.compactMap { memberIndices[$0] } }
        for peerIndex in peers.indices {
            // A node that is not yet in its own view sends to all peers.
            peers[peerIndex].isRecipient = own == nil || reached.contains(peers[peerIndex].name)
            peers[peerIndex].next = []
            guard let author = memberIndices[peers[peerIndex].name], let relayNode = memberIndices[node] else {
                continue
            }
            peers[peerIndex].next = Self.next(from: author, by: relayNode, along: edges).map { members[$0].name }
        }
        for peerIndex in peers.indices where peers[peerIndex].isMember && isExchangedRegularly(peerIndex) {
            scheduleEarlyExchange(peerIndex, at: now)
        }
    }

    /// Records whether the peer relays changes. Usually all members do, or none.
    mutating func heard(_ summary: Summary, from peerIndex: Int, at now: Instant) {
        awaitSlices(summary.slices, of: peerIndex, at: now)
        let relaysChanges = summary.relaysChanges
        peers[peerIndex].hasHashRange = summary.hasHashRange
        peers[peerIndex].knowsParents = summary.knowsParents
        peers[peerIndex].knowsStarts = summary.knowsStarts
        if settings.relaysChanges, (peers[peerIndex].relaysChanges ?? true) != relaysChanges {
            needsChoice = true; hasNews = true
        }
        peers[peerIndex].relaysChanges = relaysChanges
    }

    /// Handles the first completed exchange with a peer. What it brought was not relayed, so this schedules exchanges
    /// with this node's recipients.
    mutating func met(_ peerIndex: Int, at now: Instant) {
        if !isExchangedRegularly(peerIndex), peers[peerIndex].roundDue > now {
            peers[peerIndex].roundDue = nextRound(peerIndex, at: now)
        }
        for other in peers.indices where peers[other].isRecipient && peers[other].isExchanged {
            peers[other].roundDue = min(peers[other].roundDue, now.advanced(by: timeout(other)))
        }
    }

    /// The members to which `node` relays an author's changes: its children in the breadth-first tree rooted at the
    /// author. All nodes compute the same tree, so each member receives a change once.
    private static func next(from author: Int, by node: Int, along edges: [[Int]]) -> [Int] {
        var isReached = [Bool](repeating: false, count: edges.count)
        var order = [author]
        isReached[author] = true
        var queuePosition = 0
        while queuePosition < order.count {
            let relayNode = order[queuePosition]
            let before = order.count
            for other in edges[relayNode] where !isReached[other] {
                isReached[other] = true
                order.append(other)
            }
            if relayNode == node { return Array(order[before...]) }
            if order.count == edges.count { return [] }
            queuePosition += 1
        }
        return []
    }

    /// Sends changes directly to a member that this node must coordinate with. This lasts for ``Limits/directTime``,
    /// and at least until the member acknowledges the current log.
    package mutating func sendChangesDirectly(_ name: NodeName, at now: Instant) {
        guard settings.relaysChanges else { return }
        for peerIndex in peers.indices where peers[peerIndex].name == name {
            peers[peerIndex].directUpTo = log.last
            peers[peerIndex].directUntil = now.advanced(by: Limits.directTime)
        }
    }

    /// Whether exchanges with the peer run at the regular interval and on every membership change.
    func isExchangedRegularly(_ peerIndex: Int) -> Bool {
        !settings.relaysChanges || peers[peerIndex].relaysChanges != true || peers[peerIndex].isRecipient
            || !peers[peerIndex].isExchanged
    }

    /// When the next exchange with the peer is due. Indirect peers are spread out, a few per interval. Those exchanges
    /// repair the gaps if the strategy omits a member or a node fails to relay.
    func nextRound(_ peerIndex: Int, at now: Instant) -> Instant {
        guard !isExchangedRegularly(peerIndex) else { return now.advanced(by: settings.antiEntropy) }
        let turn = 1 + Mix.finish(lastNumber ^ hubBoot.birth.time) % UInt64(peers.count)
        return now.advanced(by: settings.antiEntropy * Int(turn))
    }

    /// Updates which peers get changes directly. A new direct peer starts at the position last sent to the others.
    mutating func chooseDirectPeers(at now: Instant) {
        guard settings.relaysChanges else { return }
        for peerIndex in peers.indices {
            let getsChangesDirectly = isExchangedRegularly(peerIndex) || peers[peerIndex].isDirect(at: now)
            guard peers[peerIndex].getsChangesDirectly != getsChangesDirectly else { continue }
            peers[peerIndex].getsChangesDirectly = getsChangesDirectly
            if getsChangesDirectly { beginSendingDirectly(peerIndex) }
        }
    }

    private mutating func beginSendingDirectly(_ peerIndex: Int) {
        peers[peerIndex].base = sentEntries
        peers[peerIndex].desiredSent = sentEntries
        peers[peerIndex].desiredAcknowledged = sentEntries
        peers[peerIndex].own = fromEnd(
            SliceStream(slice: Slice.own, acknowledged: releasedCopies, restarted: lastNumber))
    }

    /// Returns the stream, positioned at its acknowledged row. Searches from the list's tail, which is much closer.
    mutating func fromEnd(_ stream: SliceStream) -> SliceStream {
        var stream = stream
        stream.cursor = slices[Int(stream.slice)].list.tail
        return rewound(stream)
    }

    /// Records how far the local log and slice may be sent. A new direct recipient starts from there.
    mutating func noteReleased() {
        guard settings.relaysChanges else { return }
        sentEntries = max(sentEntries, log.trimmed)
        while let index = log.row(sentEntries + 1), !desiredEntries[index].isWithheld { sentEntries += 1 }
        releasedCopies = slices[Int(Slice.own)].number
    }
}

// MARK: - Relaying

extension Registry {
    func relaysChanges(from peerIndex: Int) -> Bool {
        settings.relaysChanges && peers[peerIndex].relaysChanges != false
    }

    /// The peers to which this node relays the author's changes, excluding the sender.
    private func receivers(of author: Incarnation, from peerIndex: Int) -> [Int] {
        guard let author = peer(author), peers[author].isMember else {
            // The author is gone and its paths are unknown, so relay to all recipients.
            return peers.indices.filter { $0 != peerIndex && peers[$0].isRecipient && isReceiver($0) }
        }
        // An author that does not gossip sends to all members itself.
        guard peers[author].relaysChanges != false else { return [] }
        return peers[author].next.compactMap { name in
            peers.indices.first { peers[$0].name == name && $0 != peerIndex && isReceiver($0) }
        }
    }

    private func isReceiver(_ peerIndex: Int) -> Bool {
        peers[peerIndex].isMember && peers[peerIndex].relaysChanges != false && !peers[peerIndex].isSuperseded
    }

    mutating func pass(_ hubBoot: HubBoot, after number: UInt64, from peerIndex: Int) {
        guard let slice = liveSlice(of: hubBoot), slices[slice].number > number,
            peer(hubBoot.incarnation).map({ peers[$0].isExchanged }) ?? true  // otherwise the rows are new only here
        else { return }
        for receiver in receivers(of: hubBoot.incarnation, from: peerIndex) {
            addStream(of: hubBoot, after: number, for: receiver)
        }
    }

    /// Merges a peer's entry, and relays it if it is newer. An entry from the first exchange with a peer is not
    /// relayed, because it may be new only to this node.
    mutating func learn(
        _ desiredEntry: DesiredChild, from peerIndex: Int, isExchange: Bool, at now: Instant,
        into actions: inout [RegistryAction]
    ) -> Taken {
        let taken = take(desiredEntry, from: peers[peerIndex].name, at: now, into: &actions)
        if case .newer(let slot) = taken, relaysChanges(from: peerIndex), !isExchange || peers[peerIndex].isExchanged {
            pass(slot, from: peerIndex, at: now)
        }
        if case .newer = taken, isExchange, !peers[peerIndex].isExchanged { metAt = now }
        // The peer believes that a sleeping child is running, so replicate the record of the sleep again.
        if case .older(let slot) = taken, desiredEntry.isRunning, isAsleep(slot) { _ = replicateAgain(slot) }
        // A node with a hash range has a shared store, which keeps a stop without the registry's tombstone.
        if case .older(let slot) = taken, exposure(of: slot).isSpeculative, isExchange, !peers[peerIndex].isExchanged,
            desiredEntry.isRunning || (settings.hasHashRange && desiredEntry.stopReason != .sleep)
        {
            // The peer has missed the sleep that this start has replaced. Without it the exchange could not complete
            // until the start is confirmed, and the wakes of a node that joins wait for that exchange.
            let sleep = DesiredChild(
                id: desiredEntry.id, stamp: clock.mint(at: now), since: desiredEntry.since,
                operationID: StopReason.sleep.operationID(writtenBy: clock.incarnation), content: .stopped)
            actions.append(.send(message(.desiredEntries([sleep])), to: peers[peerIndex].name))
        }
        return taken
    }

    /// Queues the child's entry for the peers to which this node relays its author's changes.
    private mutating func pass(_ slot: Slot, from peerIndex: Int, at now: Instant) {
        for receiver in receivers(of: desiredEntries[slot.index].stamp.incarnation, from: peerIndex) {
            hasNews = true
            guard peers[receiver].passing.count < settings.logRows else {
                // The receiver is so far behind that an exchange is faster.
                peers[receiver].passing = []
                scheduleEarlyExchange(receiver, at: now)
                continue
            }
            peers[receiver].passing.append(slot.index)
        }
    }

    /// Adds relayed rows of one slice to a delta (a message of changes), and desired entries once all rows are sent. In
    /// this order, no peer sees that a child should run without seeing that its owner is already starting it.
    ///
    /// - Returns: the children whose entries were added.
    mutating func addRelayedChanges(to delta: inout Delta, for peerIndex: Int, room: inout MessageRoom) -> [UInt32] {
        delta.slice = relayRange(for: peerIndex, room: &room)
        guard !peers[peerIndex].passing.isEmpty, !hasRelays(for: peerIndex) else { return [] }
        var passed: [UInt32] = []
        while room.hasSpace, let index = peers[peerIndex].passing.popFirst() {
            room.scanned += 1
            guard table.isUsed(Slot(index)), let desiredEntry = registeredEntry(of: Slot(index)) else { continue }
            delta.desiredEntries.append(desiredEntry)
            passed.append(index)
            room.take(desiredEntry.weight)
        }
        return passed
    }

    private func hasRelays(for peerIndex: Int) -> Bool {
        peers[peerIndex].relays.contains { $0.sent < slices[Int($0.slice)].number && canSendSlice($0.slice) }
    }
}
