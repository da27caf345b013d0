// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

// Tracks the nodes with which the registry synchronizes, and which of this node's writes each has acknowledged.
//
// - A *peer* is one incarnation of a node. It may be connected before it is a member of the view.
// - A *hub boot* is one run of the hub on that incarnation, identified by its `birth` timestamp.
// - A slice belongs to one hub boot, and is dropped when the peer leaves.
//
// `index` is a peer's index in `peers`.
//
// A *copy* is a row of a slice. An *exchange* (in names, a *round*) compares this registry with a peer's.

extension Registry {
    /// Applies a new settled view. Copies held by incarnations that left it are ignored from now on.
    package mutating func viewChanged(_ view: MemberView, at now: Instant, into actions: inout [RegistryAction]) {
        for index in peers.indices.reversed() {
            let isMember = view[peers[index].name]?.incarnation == peers[index].incarnation
            if peers[index].isMember && !isMember { lose(index) } else { peers[index].isMember = isMember }
        }
        for member in view.members where member.name != node {
            guard peer(member.incarnation) == nil else { continue }
            gone.removeAll { $0 == member.incarnation }
            guard addPeer(member.name, member.incarnation, at: now) != nil else { continue }
            peers[peers.count - 1].isMember = true
        }
        dropFormerIncarnations(isSilentMemberNewer: true)
        if !hasMet, peers.contains(where: \.isMember) { hasMet = true; metAt = now }
        isViewPartial = view.isPartial
        // A departed member may have sent some entries to only a few peers, so compare with all members soon. With
        // gossip, the comparisons are scheduled when the recipients are chosen again.
        needsChoice = settings.relaysChanges
        if !needsChoice {
            for index in peers.indices where peers[index].isMember { scheduleEarlyExchange(index, at: now) }
        }
        becomeReady(if: view.status == .serving && hasExchangedWithAll, into: &actions)
        if hasWork { actions.append(.continueWork) }
    }

    /// Handles a new connection to a node. If the incarnation from the handshake is gone, the connection belongs to the
    /// node's next incarnation, which inherited it.
    package mutating func linked(
        _ name: NodeName, _ handshakeIncarnation: Incarnation, at now: Instant, into actions: inout [RegistryAction]
    ) {
        var incarnation = handshakeIncarnation
        if gone.contains(handshakeIncarnation) {
            guard let member = peers.first(where: { $0.name == name && $0.isMember }) else { return }
            incarnation = member.incarnation
        }
        for index in peers.indices where peers[index].name == name {
            peers[index].isSuperseded = peers[index].incarnation != incarnation
        }
        if let index = peer(incarnation), peers[index].isMember { loseNonMembers(named: name) }
        guard let index = peer(incarnation) ?? addPeer(name, incarnation, at: now) else { return }
        peers[index].attempts = 0
        peers[index].round = nil
        scheduleEarlyExchange(index, at: now)
        sendAgain(index)
        timePassed(at: now, into: &actions)
    }

    /// Switches this node to a new incarnation. The local slice and all its copies pass to a new hub boot.
    package mutating func renew(
        _ incarnation: Incarnation, at now: Instant, into actions: inout [RegistryAction]
    ) {
        clock.become(incarnation)
        hubBoot = HubBoot(node: node, birth: clock.mint(at: now))
        slices[Int(Slice.own)].hubBoot = hubBoot
        isCaughtUp = false
        metAt = now
        for index in peers.indices { restart(index, at: now) }
    }

    var otherMembers: [NodeName] { peers.indices.filter { peers[$0].isMember }.map { peers[$0].name } }

    /// Whether the node has sent the summary that begins an exchange, and so has said what it supports.
    func hasSummary(from name: NodeName) -> Bool {
        let named = peers.indices.filter { peers[$0].name == name }
        return !named.isEmpty && named.allSatisfy { peers[$0].hasHashRange != nil }
    }

    /// Whether the member has received the entry at `position` in this node's log, or a newer one.
    @inline(__always)
    package func holds(_ name: NodeName, _ position: LogPosition) -> Bool {
        peers.indices.contains { peers[$0].isMember && peers[$0].name == name && peers[$0].holds(position) }
    }

    /// How many members hold the entry, including this node.
    @inline(__always)
    package func holders(of position: LogPosition) -> Int {
        peers.indices.reduce(1) { $0 + (peers[$1].isMember && peers[$1].holds(position) ? 1 : 0) }
    }

    /// Returns until when to wait for a non-member that hosts the child and may be joining; `nil` if there is none.
    package func nonMemberDeadline(with slot: Slot, at now: Instant) -> Instant? {
        var until: Instant?
        forEachCopy(of: slot) { known in
            guard let index = peer(known.incarnation), !peers[index].isMember else { return }
            let due = peers[index].nonMemberUntil.advanced(by: Limits.nonMemberTimeout - Limits.nonMemberTime)
            if due > now { until = max(until ?? due, due) }
        }
        return until
    }

    /// How long after ``metAt`` to wait for peers that have yet to report their copies or to enter the view; `nil` if
    /// there are none. Desired entries arrive before copies, and members enter the view one by one.
    var timeoutForUnheard: Duration? {
        var timeout: Duration?
        for index in peers.indices {
            let runsHub = peers[index].birth != nil
            if peers[index].isMember ? !peers[index].isExchanged : runsHub && !hasMet { return Limits.newcomerTimeout }
            // This non-member may have left already, or may not run this hub, so it gets the shorter timeout.
            if !peers[index].isMember, runsHub || !hasMet { timeout = Limits.copyPresumption }
        }
        return timeout
    }

    var hasExchangedWithAll: Bool { !isViewPartial && peers.allSatisfy { !$0.isMember || $0.isExchanged } }

    /// Whether an exchange with the member's current hub boot has completed.
    package func isExchanged(with name: NodeName) -> Bool {
        peers.indices.contains { peers[$0].isMember && peers[$0].name == name && peers[$0].isExchanged }
    }

    /// The number of members whose current hub boot has completed an exchange with this node.
    @inline(__always)
    package var exchangedMembers: Int {
        peers.indices.reduce(0) { $0 + (peers[$1].isMember && peers[$1].isExchanged ? 1 : 0) }
    }
}

// MARK: - Peer lifecycle

extension Registry {
    @inline(__always)
    func peer(_ incarnation: Incarnation) -> Int? { peers.indices.first { peers[$0].incarnation == incarnation } }

    /// Whether another incarnation than the member's is connected under its name.
    func isSuperseded(member: NodeName) -> Bool {
        peers.contains { $0.isSuperseded && $0.isMember && $0.name == member }
    }

    /// Schedules an early exchange. The node with the smaller name starts it, and the other is the fallback.
    mutating func scheduleEarlyExchange(_ index: Int, at now: Instant) {
        let due = node < peers[index].name ? now : now.advanced(by: timeout(index))
        peers[index].roundDue = min(peers[index].roundDue, due)
    }

    /// Adds a peer and returns its index; `nil` for this node, a departed incarnation, or if there are too many.
    mutating func addPeer(_ name: NodeName, _ incarnation: Incarnation, at now: Instant) -> Int? {
        guard name != node, peers.count < Limits.peers, !gone.contains(incarnation) else { return nil }
        peers.append(RegistryPeer(name, incarnation, base: log.last, at: now))
        peers[peers.count - 1].roundDue = nextRound(peers.count - 1, at: now)
        scheduleEarlyExchange(peers.count - 1, at: now)
        if metAt == nil { metAt = now }
        hasNews = true
        return peers.count - 1
    }

    /// Drops older incarnations of members that never entered the view, along with their copies. If one turns out to be
    /// the newer incarnation, a later view adds it again.
    ///
    /// - Parameter isSilentMemberNewer: whether a member that has sent nothing yet counts as the newer incarnation.
    private mutating func dropFormerIncarnations(isSilentMemberNewer: Bool) {
        for index in peers.indices.reversed() where !peers[index].isMember {
            let name = peers[index].name
            let birth = peers[index].birth ?? .zero
            guard let member = peers.first(where: { $0.isMember && $0.name == name }) else { continue }
            if member.birth.map({ birth < $0 }) ?? isSilentMemberNewer { lose(index) }
        }
    }

    /// Drops non-members that have the name of a member that just connected. If one turns out to be the newer
    /// incarnation, a later view adds it again.
    private mutating func loseNonMembers(named name: NodeName) {
        for index in peers.indices.reversed() where peers[index].name == name && !peers[index].isMember { lose(index) }
    }

    /// Drops an incarnation that left the view, along with its copies.
    mutating func lose(_ index: Int) {
        let peer = peers.remove(at: index)
        gone.append(peer.incarnation)
        if gone.count > Limits.deadRemembered { gone.removeFirst() }
        loseSlices(of: peer.name) { $0 == peer.incarnation }
        resolveVacancies(of: peer.incarnation)
        // The peer may have been retransmitting a slice whose hash did not match, so allow asking another peer now.
        for slice in slices.indices where slices[slice].hasHashMismatch {
            slices[slice].doubted = Instant(nanoseconds: 0)
        }
    }

    /// Resets the replication state of a peer after either side started a new hub boot.
    mutating func restart(_ index: Int, at now: Instant) {
        let old = peers[index]
        peers[index] = RegistryPeer(old.name, old.incarnation, base: log.last, at: now)
        peers[index].isMember = old.isMember
        peers[index].isSuperseded = old.isSuperseded
        peers[index].isRecipient = old.isRecipient
        peers[index].next = old.next
        peers[index].birth = old.birth
        hasNews = true
    }

    mutating func loseSlices(of name: NodeName, where isLost: (Incarnation) -> Bool) {
        for slice in slices.indices.dropFirst()
        where slices[slice].state == .live && slices[slice].hubBoot.node == name
            && isLost(slices[slice].hubBoot.incarnation)
        {
            lose(slice: slice)
        }
    }

    /// Drops the slices of a restarted hub's earlier boots, even if peers still relay them.
    mutating func loseSlices(before hubBoot: HubBoot) {
        for slice in slices.indices.dropFirst()
        where slices[slice].state == .live && slices[slice].hubBoot.precedes(hubBoot) {
            lose(slice: slice)
        }
    }

    /// Marks a slice as lost. Its copies are ignored from now on, and removed in the background.
    mutating func lose(slice: Int) {
        if !settings.lostNodeGrace.isEmpty { noteLastHosted(in: slice) }
        slices[slice].state = .lost
        slices[slice].resync = nil
        slices[slice].removals = []
        slices[slice].early = []
        for index in peers.indices { peers[index].relays.removeAll { Int($0.slice) == slice } }
    }

    /// A node that restarts at once loses its slice before its old incarnation leaves the view.
    private mutating func noteLastHosted(in slice: Int) {
        var hosted: [ProcessKind: [ChildID]] = [:]
        for var index in [slices[slice].list.head, slices[slice].loose.head] {
            while index != .none {
                let slot = Slot(copies[index].child)
                if let kind = kind(of: slot), settings.lostNodeGrace[kind] != nil, copy(index).status.hostsChild {
                    hosted[kind, default: []].append(id(of: slot))
                }
                index = copies[index].next
            }
        }
        lastHosted[slices[slice].hubBoot.incarnation] = hosted
    }

    /// Returns the peer index of a message's sender, or `nil` if the message is invalid or from an outdated hub boot.
    /// Also adds an unknown sender, and resets the state of a sender whose hub has restarted.
    mutating func sender(
        _ name: NodeName, _ incarnation: Incarnation, birth: Stamp, at now: Instant,
        into actions: inout [RegistryAction]
    ) -> Int? {
        guard birth.incarnation == incarnation, observe(birth, from: name, at: now, into: &actions),
            let index = peer(incarnation) ?? addPeer(name, incarnation, at: now)
        else { return nil }
        guard let known = peers[index].birth else {
            peers[index].birth = birth
            if !hasMet { metAt = now }
            // A message queued since before the view changed may be from an older incarnation.
            dropFormerIncarnations(isSilentMemberNewer: false)
            loseSlices(before: HubBoot(node: name, birth: birth))
            return peer(incarnation)
        }
        if known == birth { return index }
        guard known < birth else { return nil }
        restart(index, at: now)
        peers[index].birth = birth
        loseSlices(before: HubBoot(node: name, birth: birth))
        return index
    }

    /// If `condition` holds, records that the registry has caught up, so that starts and stops can be accepted.
    mutating func becomeReady(if condition: Bool, into actions: inout [RegistryAction]) {
        guard condition else { return }
        isCaughtUp = true
        if isReady { return }
        isReady = true
        actions.append(.becameReady)
    }

    func message(_ body: RegistryMessage.Body) -> RegistryMessage { RegistryMessage(birth: hubBoot.birth, body: body) }

    mutating func nextNumber() -> UInt64 {
        lastNumber += 1
        return lastNumber
    }
}
