// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

// Where a strategy names a few members that are told what changes, and these pass it on. Who does so says it in its
// summaries. All others tell everybody what changes on them, are told by everybody, and have nothing to pass on.

extension Registry {
    /// Whether the member passes on what it hears, as far as is known.
    package func mayPassOn(_ member: Member) -> Bool {
        peer(member.incarnation).map { peers[$0].passesOn ?? true } ?? true
    }

    /// Who is told what changes here and by whom others hear of it. Those that are told by this node from now on may have
    /// missed something: it compares all with them.
    ///
    /// - Parameters:
    ///   - recipients: whom each of these members tells, in their order.
    ///   - members: all that may pass on what they hear.
    package mutating func choose(_ recipients: [[NodeName]], among members: [Member], at now: Instant) {
        needsChoice = false
        let places = Dictionary(uniqueKeysWithValues: zip(members.map(\.name), members.indices))
        var told: Set<NodeName> = []
        let own = places[node].map { place in
            recipients[place].filter { $0 != node && places[$0] != nil && told.insert($0).inserted }
        }
        fanout = own.map { $0.count + peers.count { $0.isMember && $0.passesOn == false } }
        let ways = recipients.map { $0.compactMap { places[$0] } }
        for place in peers.indices {
            // Who is in no view yet, as its own node sees it, tells everybody.
            peers[place].isRecipient = own == nil || told.contains(peers[place].name)
            peers[place].next = []
            guard let author = places[peers[place].name], let teller = places[node] else { continue }
            peers[place].next = Self.next(from: author, by: teller, along: ways).map { members[$0].name }
        }
        for place in peers.indices where peers[place].isMember && isNear(place) { hurryRound(place, at: now) }
    }

    /// The peer says whether it passes on what it hears. Mostly all do, or none.
    mutating func heard(_ passesOn: Bool, from place: Int) {
        if settings.passesOn, (peers[place].passesOn ?? true) != passesOn { (needsChoice, hasNews) = (true, true) }
        peers[place].passesOn = passesOn
    }

    /// The first exchange with a peer is done. Of what it told meanwhile, nothing was passed on.
    mutating func met(_ place: Int, at now: Instant) {
        if !isNear(place), peers[place].roundDue > now { peers[place].roundDue = nextRound(place, at: now) }
        for other in peers.indices where peers[other].isRecipient && peers[other].isExchanged {
            peers[other].roundDue = min(peers[other].roundDue, now.advanced(by: patience(other)))
        }
    }

    /// Whom a node tells what it hears of an author: those who have no shorter way to that one, nor one as short that comes
    /// first. All nodes see the same ways, so everybody is told once.
    private static func next(from author: Int, by node: Int, along ways: [[Int]]) -> [Int] {
        var isTold = [Bool](repeating: false, count: ways.count)
        var order = [author]
        isTold[author] = true
        var place = 0
        while place < order.count {
            let teller = order[place]
            let before = order.count
            for other in ways[teller] where !isTold[other] {
                isTold[other] = true
                order.append(other)
            }
            if teller == node { return Array(order[before...]) }
            if order.count == ways.count { return [] }
            place += 1
        }
        return []
    }

    /// This node has something to settle with a member: that one is told directly what changes, for a while, and at least
    /// what was written up to now.
    package mutating func tellDirectly(_ name: NodeName, at now: Instant) {
        guard settings.passesOn else { return }
        for place in peers.indices where peers[place].name == name {
            peers[place].directMark = log.last
            peers[place].directUntil = now.advanced(by: Limits.directTime)
        }
    }

    /// Whether everything is compared with the peer at the usual interval, and whenever the members change.
    func isNear(_ place: Int) -> Bool {
        !settings.passesOn || peers[place].passesOn != true || peers[place].isRecipient || !peers[place].isExchanged
    }

    /// When everything is compared with the peer anew. With those that are told by others that is now and then, with a few
    /// of them in each interval: should the strategy leave somebody out, or a node pass on nothing, it comes to light.
    func nextRound(_ place: Int, at now: Instant) -> Instant {
        guard !isNear(place) else { return now.advanced(by: settings.antiEntropy) }
        let turn = 1 + Mix.finish(lastNumber ^ life.birth.time) % UInt64(peers.count)
        return now.advanced(by: settings.antiEntropy * Int(turn))
    }

    /// Begins to tell peers what changes here, from what was told to others last, or leaves it to those who pass it on.
    mutating func chooseTold(at now: Instant) {
        guard settings.passesOn else { return }
        for place in peers.indices {
            let isTold = isNear(place) || peers[place].isDirect(at: now)
            guard peers[place].isTold != isTold else { continue }
            peers[place].isTold = isTold
            if isTold { beginToTell(place) }
        }
    }

    private mutating func beginToTell(_ place: Int) {
        peers[place].base = toldWishes
        peers[place].desiredSent = toldWishes
        peers[place].desiredAcknowledged = toldWishes
        peers[place].own = fromEnd(SliceStream(slice: Slice.own, acknowledged: toldCopies, restarted: lastNumber))
    }

    /// The stream where its peer stands, which is near the end: to look for that from the beginning takes long.
    mutating func fromEnd(_ stream: SliceStream) -> SliceStream {
        var stream = stream
        stream.cursor = slices[Int(stream.slice)].list.tail
        return rewound(stream)
    }

    /// Takes note of what those hear now that are told.
    mutating func noteTold() {
        guard settings.passesOn else { return }
        toldWishes = max(toldWishes, log.trimmed)
        while let index = log.row(toldWishes + 1), !wishes[index].isWithheld { toldWishes += 1 }
        toldCopies = slices[Int(Slice.own)].number
    }
}

// MARK: - Passing on

extension Registry {
    /// Whether what the peer tells may be passed on.
    func passesOn(from place: Int) -> Bool { settings.passesOn && peers[place].passesOn != false }

    /// Those who hear from this node what a life wrote of which the peer told.
    private func receivers(of author: Incarnation, from place: Int) -> [Int] {
        guard let author = peer(author), peers[author].isMember else {
            // It is gone, and nobody knows whom it told.
            return peers.indices.filter { $0 != place && peers[$0].isRecipient && isReceiver($0) }
        }
        // Who does not pass on tells everybody itself.
        guard peers[author].passesOn != false else { return [] }
        return peers[author].next.compactMap { name in
            peers.indices.first { peers[$0].name == name && $0 != place && isReceiver($0) }
        }
    }

    private func isReceiver(_ place: Int) -> Bool {
        peers[place].isMember && peers[place].passesOn != false && !peers[place].isSuperseded
    }

    /// Passes on what is new of a slice.
    mutating func pass(_ life: HubLife, after number: UInt64, from place: Int) {
        guard let slice = liveSlice(of: life), slices[slice].number > number,
            peer(life.incarnation).map({ peers[$0].isExchanged }) ?? true  // else all that it has is new only here
        else { return }
        for receiver in receivers(of: life.incarnation, from: place) {
            addStream(of: life, after: number, for: receiver)
        }
    }

    /// Takes a wish, and passes it on if it is news: what comes in the first exchange with a peer may be new only here.
    mutating func learn(
        _ wish: DesiredChild, from place: Int, isExchange: Bool, at now: Instant, into actions: inout [RegistryAction]
    ) -> Taken {
        let taken = take(wish, from: peers[place].name, at: now, into: &actions)
        if case .newer(let slot) = taken, passesOn(from: place), !isExchange || peers[place].isExchanged {
            pass(slot, from: place, at: now)
        }
        if case .older(let slot) = taken, wish.isRunning, isAsleep(slot) { _ = tellAgain(slot) }
        return taken
    }

    private mutating func pass(_ slot: Slot, from place: Int, at now: Instant) {
        for receiver in receivers(of: wishes[slot.index].stamp.incarnation, from: place) {
            hasNews = true
            guard peers[receiver].passing.count < settings.logRows else {
                // It lags too far behind: an exchange tells it more quickly.
                peers[receiver].passing = []
                hurryRound(receiver, at: now)
                continue
            }
            peers[receiver].passing.append(slot.index)
        }
    }

    /// Adds to a delta what others told: copies of one slice and, with the last of these, wishes. So nobody sees a wish
    /// without the start that its owner ordered.
    ///
    /// - Returns: the children whose wishes are in it.
    mutating func addOthers(to delta: inout Delta, for place: Int, room: inout MessageRoom) -> [UInt32] {
        delta.slice = relayRange(for: place, room: &room)
        guard !peers[place].passing.isEmpty, !hasRelays(for: place) else { return [] }
        var passed: [UInt32] = []
        while room.hasSpace, let index = peers[place].passing.popFirst() {
            room.looked += 1
            guard table.isUsed(Slot(index)), let wish = wish(of: Slot(index)) else { continue }
            delta.wishes.append(wish)
            passed.append(index)
            room.take(wish.weight)
        }
        return passed
    }

    private func hasRelays(for place: Int) -> Bool {
        peers[place].relays.contains { $0.sent < slices[Int($0.slice)].number && isTellable($0.slice) }
    }
}
