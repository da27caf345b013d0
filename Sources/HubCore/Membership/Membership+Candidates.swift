// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

// Admitting nodes, and handling their connections. A node that this one has heard of is a *candidate*. It becomes a
// member only after two-way contact, direct or through a relay. Admitting on an update alone would let stale gossip
// revive dead nodes, and one-way partitions create unreachable members. A *reporter* is a member that passed on news of
// the candidate. A node's *statement*, its description of itself, has version 0 while it is only a placeholder.
//
// `own` is this node's statement, `ring` has the other members, and an entry's `place` is the address to dial. `spread`
// gossips an update, `touch` schedules a member's change of the view, and `bury` ends an incarnation for good.

extension Membership {
    /// Makes the node a candidate, dials it, and greets it if it is connected.
    mutating func makeCandidate(_ statement: Statement, _ reporter: NodeName?) {
        let name = statement.memberID.name
        if table[name] == nil {
            guard table.count < Limits.peers || forgetOldestDeparted() else { return }
        }
        let pause = settings.probeInterval / 2
        let candidacy = Candidacy(
            since: now, reporters: reporter.map { $0 == name ? [] : [$0] } ?? [], nextTry: now.advanced(by: pause),
            firstGreeting: lastNumber + 1)
        var entry = table[name] ?? MemberEntry(statement, .candidate(candidacy))
        entry.statement = statement
        entry.stage = .candidate(candidacy)
        entry.witnesses = []
        entry.claim = nil
        entry.isAddressReused = false
        table[name] = entry
        isRosterDirty = true
        departed.removeAll { $0 == name }
        lostDials.removeAll { $0 == name }
        if !candidates.contains(name) { candidates.append(name) }
        armSweep()
        dial(name)
        if entry.isLinked { send(.greet(number: nextNumber(), own), to: name) }
    }

    /// Remembers another member through which the candidate can be probed.
    mutating func addReporter(_ reporter: NodeName, of name: NodeName) {
        guard reporter != name, var entry = table[name], case .candidate(var candidacy) = entry.stage,
            candidacy.reporters.count < settings.indirectProbes, !candidacy.reporters.contains(reporter)
        else { return }
        candidacy.reporters.append(reporter)
        entry.stage = .candidate(candidacy)
        table[name] = entry
    }

    /// Requests a connection to the node, unless its address is already being dialed.
    mutating func dial(_ name: NodeName) {
        guard let entry = table[name], let address = entry.place, entry.dialed != address else { return }
        table[name]?.dialed = address
        actions.append(.connect(name, address))
    }

    /// Retries contact with each candidate, directly or through its reporters, and drops those that stay unreachable.
    mutating func sweepCandidates() {
        for name in candidates {
            guard var entry = table[name], case .candidate(var candidacy) = entry.stage else { continue }
            if !entry.isLinked, candidacy.since.advanced(by: Self.candidacyTime) < now {
                dropCandidate(name, entry)
                continue
            }
            guard candidacy.nextTry <= now else { continue }
            candidacy.nextTry = now.advanced(by: settings.probeInterval)
            entry.stage = .candidate(candidacy)
            table[name] = entry
            if entry.isLinked {
                send(.greet(number: nextNumber(), own), to: name)
            } else if entry.statement.version > 0 {
                ask(candidacy.reporters, for: entry.memberID, .candidate)
            }
        }
        candidates.removeAll { table[$0]?.isCandidate != true }
    }

    /// Long enough for several contact attempts.
    static var candidacyTime: Duration { .seconds(10) }

    private mutating func dropCandidate(_ name: NodeName, _ entry: MemberEntry) {
        if entry.dialed != nil { disconnect(entry.memberID) }
        isRosterDirty = true
        guard entry.settled == nil, entry.target == nil, entry.link == nil else {
            table[name]?.stage = .gone(.dead)
            departed.append(name)
            return
        }
        table[name] = nil
    }

    mutating func admit(_ name: NodeName) {
        guard var entry = table[name], case .candidate = entry.stage, entry.statement.version > 0 else { return }
        entry.stage = .alive
        entry.witnesses = []
        // The node has just answered, so an earlier connection did not end by its exit.
        if entry.lastEnd?.isHard == true { entry.lastEnd = nil }
        noteReturn(&entry)
        table[name] = entry
        ring.insert(name)
        if !entry.isLinked { noteUnlinked(name) }
        rounds.insert(name, at: Int.random(in: nextInRound...max(nextInRound, rounds.count), using: &generator))
        digest ^= entry.statement.fingerprint
        comparing.changed(at: now)
        actions.append(.note(.joined(name, entry.memberID.incarnation)))
        spread(.alive(entry.statement))
        if !queue.isEmpty, nextGossip == nil { nextGossip = now.advanced(by: settings.gossipInterval / 5) }
        dial(name)
        announceLeaveTo(name)
        isRosterDirty = true
        touch(name)
    }

    // MARK: Greetings

    mutating func greeted(by memberID: MemberID, _ number: UInt64, _ statement: Statement) {
        guard statement.memberID == memberID, statement.isAcceptable else { return }
        hear(statement, from: memberID.name)
        if table[memberID.name]?.claim?.statement.memberID == memberID {
            handleContenderReply(memberID.name, statement)
        }
        send(.greeted(number: number, own), to: memberID.name)
    }

    /// Handles the reply to a greeting. A reply within the current candidacy proves two-way contact, and admits.
    mutating func handleGreetingReply(by memberID: MemberID, _ number: UInt64, _ statement: Statement) {
        guard statement.memberID == memberID, statement.isAcceptable else { return }
        hear(statement, from: memberID.name)
        guard let entry = table[memberID.name] else { return }
        if entry.claim?.statement.memberID == memberID { handleContenderReply(memberID.name, statement) }
        guard entry.memberID == memberID, case .candidate(let candidacy) = entry.stage else { return }
        if number >= candidacy.firstGreeting, number <= lastNumber { admit(memberID.name) }
    }
}

// MARK: - Connections

extension Membership {
    /// Handles a new connection. Greets the peer, or tells it that its incarnation has been declared dead.
    ///
    /// - Parameter isDialed: this node dialed the peer at `address`.
    package mutating func linkUp(
        _ name: NodeName, _ incarnation: Incarnation, _ address: PeerAddress?, isDialed: Bool = false, at now: Instant
    ) {
        self.now = now
        let memberID = MemberID(name, incarnation)
        guard isRunning, name != self.name else { return }
        noteSeed(address, leadsTo: name)
        disowned = nil
        let former = table[name]
        table[name]?.link = incarnation
        see(memberID, at: address, isDialed: isDialed)
        if !queue.isEmpty, nextGossip == nil { nextGossip = now.advanced(by: settings.gossipInterval / 5) }
        if let endingUpdate = endedIncarnations[memberID] {
            send(.news, [endingUpdate], to: name)
            return
        }
        // The peer may admit this node before this node admits it.
        defer { announceLeaveTo(name) }
        guard let former else {
            makeCandidate(.unheard(memberID, address: address), nil)
            see(memberID, at: address, isDialed: isDialed)
            greetNewPeer(name, incarnation)
            return
        }
        if former.memberID == memberID {
            send(.greet(number: nextNumber(), own), to: name)
        } else if former.isPresent {
            claim(.unheard(memberID, address: address), nil)
            handleReplacement(former, at: address)
        } else {
            makeCandidate(.unheard(memberID, address: address), nil)
        }
    }

    private mutating func greetNewPeer(_ name: NodeName, _ incarnation: Incarnation) {
        guard table[name] != nil else { return }
        table[name]?.link = incarnation
        send(.greet(number: nextNumber(), own), to: name)
    }

    /// Handles the end of a connection, and usually probes the member at once.
    package mutating func linkDown(_ name: NodeName, _ incarnation: Incarnation, _ end: LinkEnd, at now: Instant) {
        self.now = now
        guard isRunning, let entry = table[name], entry.link == incarnation else { return }
        table[name]?.link = nil
        if entry.isPresent { noteUnlinked(name) }
        table[name]?.lastEnd = MemberEntry.EndedLink(incarnation: incarnation, end: end)
        if isLeaving { return }
        disconnectIfLeft(name)
        guard entry.memberID.incarnation == incarnation, entry.isPresent, entry.lastEnd?.isHard != false else {
            return
        }
        probe(name)
    }

    /// Handles a failed dial, which may show that a member's OS process has exited.
    package mutating func dialFailed(
        _ address: PeerAddress, node: NodeName?, _ fault: DialFault, at now: Instant
    ) {
        self.now = now
        guard isRunning else { return }
        noteSeed(address, failed: fault)
        if fault == .nameTaken, node != nil { handleNameRejection() }
        if fault == .otherNode, let node { stopRedialing(node, at: address) }
        // An exit is likely if the member's connection ended as it would on an exit, and its port now refuses dials.
        guard fault == .refused, let node, let entry = table[node], entry.isPresent, !entry.isLinked,
            let last = entry.lastEnd, last.isHard, last.incarnation == entry.memberID.incarnation,
            entry.ends(with: address)
        else { return }
        if entry.link == nil {
            witness(entry.memberID, entry.statement.refutation, by: name)
        } else if address == entry.place, entry.claim?.statement.address?.host == address.host {
            // The refusal arrived late: a new incarnation on that host is already connected.
            bury(.dead(entry.memberID, .restarted))
        }
    }

    /// Handles a new incarnation that connects after a member's connection ended. The member has certainly exited if
    /// the new one has its address, or runs on its host while the old address refuses connections. Otherwise this node
    /// counts as one of the two witnesses that are needed to declare it dead.
    private mutating func handleReplacement(_ entry: MemberEntry, at address: PeerAddress?) {
        guard let last = entry.lastEnd, last.isHard, last.incarnation == entry.memberID.incarnation else { return }
        let refused = entry.witnesses.contains(name)
        if let address, let former = entry.place,
            address == former || (refused && address.host == former.host)
        {
            bury(.dead(entry.memberID, .restarted))
        } else {
            witness(entry.memberID, entry.statement.refutation, by: name)
        }
    }

    /// Handles a peer that has taken a new incarnation, and kept its connection.
    package mutating func peerRenewed(
        _ name: NodeName, from old: Incarnation, to new: Incarnation, at now: Instant
    ) {
        self.now = now
        guard isRunning, name != self.name else { return }
        bury(.dead(MemberID(name, old), .restarted), isSucceeded: true)
        let address = table[name]?.place
        let isDialed = table[name]?.sight?.isCertain == true
        if table[name]?.link == old { table[name]?.link = nil }
        linkUp(name, new, address, isDialed: isDialed, at: now)
    }
}
