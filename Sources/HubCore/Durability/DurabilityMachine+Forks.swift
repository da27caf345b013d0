// SPDX-License-Identifier: Apache-2.0

// Resolves forks, and manages the states that lose them.
//
// Two states fork if each may have updates that the other lacks. A fence finds the fork and picks a winner. Nothing
// replaces the losing state until the process's kind has merged it, or it is set aside. A running instance goes on if
// its state wins and nothing is merged into it. Otherwise it restarts, and its successor's fence resolves the fork.

/// A state that lost a fork and was not merged, or that an operator has replaced.
package struct AsideEntry: Equatable, Sendable {
    package let child: ChildID
    package let kind: ProcessKind
    package let epoch: Epoch
    package let turns: UInt64
    package let bytes: Int
    /// `nil` if it lost a fork.
    package let replacement: Replacement?

    /// - Returns: `nil` if the snapshot lacks its child's specification.
    package init?(_ copy: FoundCopy) {
        guard let spec = copy.child else { return nil }
        child = spec.id
        kind = spec.kind
        epoch = copy.epoch
        turns = copy.turns
        bytes = copy.state.byteCount
        replacement = Replacement.allCases.first { $0.number == copy.number }
    }

    /// Unique in a hub, and the same on every member.
    package var id: String { "\(epoch).\(turns)" }
}

/// The states that were set aside. Every member keeps all of them, in its store if it has one.
struct Asides: Sendable {
    /// A state that an operator restores, while it waits for the child's restart.
    struct Chosen: Sendable {
        let copy: FoundCopy
        let request: Restoring
        let until: Instant
    }

    var entries: [String: AsideEntry] = [:]
    /// Without a store, the states themselves, and their ids from the oldest on.
    var states: [String: FoundCopy] = [:]
    var order: [String] = []
    var bytes = 0
    /// The ids of discarded states, oldest first. A member that was away must not bring these states back.
    var discarded: [String] = []
    /// The restores that operators have asked this node for, by the number of the request.
    var restores: [UInt64: (ticket: Ticket, copy: FoundCopy, end: Instant)] = [:]
    /// The states that children on this node are to restart from.
    var chosen: [ChildID: Chosen] = [:]
}

extension DurabilityMachine {
    /// Begins to resolve the fork that fence `number` has found, by asking the kind to merge the states. A state that
    /// an operator restores is not merged.
    mutating func resolve(_ number: UInt64, _ resolving: Fence.Resolving) {
        let choice = resolving.choice
        guard let fence = fences.open[number], let winner = choice.winner else { return }
        fences.open[number]?.resolving = resolving
        guard fence.chosen == nil else { return merged(number, nil) }
        effects.append(
            .merge(number, fence.activating.child, mine: winner.state, theirs: choice.losers.map(\.state)))
    }

    /// Chooses between a running instance's state and the `found` ones, which include its `rivals`.
    ///
    /// - Returns: `nil` unless its own state wins, and leaves exactly the rivals as losers.
    func victory(of stream: SnapshotStream, over rivals: [FoundCopy], among found: [FoundCopy]) -> StateChoice? {
        // Turns that were never acknowledged must not outweigh another state's acknowledged ones.
        guard let own = stream.contender, !stream.isEnded, stream.rows.isEmpty,
            !stream.policy.isSynchronous || (stream.isLatestReplicated && settings.store != .shared)
        else { return nil }
        let choice = StateChoice(among: found, own: own)
        return choice.winner?.point == own.point && choice.losers.map(\.point) == rivals.map(\.point) ? choice : nil
    }

    /// Ends the fence of a running instance whose state has won. Its next snapshots replace the losers.
    mutating func goOn(_ stream: inout SnapshotStream, after number: UInt64, _ resolving: Fence.Resolving) {
        let isRepeated = fences.open[number]?.reach != nil
        close(number)
        stream.fence.number = nil
        for loser in resolving.choice.losers {
            stream.lineage?.name(loser.point)
            stream.lineage?.unchangedSince = nil
            replicaCache.dropPossibleFork(of: stream.child.id, at: loser.point)
        }
        serve(&stream, resolving.fenced, isRepeated: isRepeated, isUnclean: resolving.isUnclean)
    }

    /// Handles the result of a merge. With `nil`, the losers are set aside on all members, and the winner continues.
    mutating func merged(_ number: UInt64, _ state: HandedState?) {
        guard let fence = fences.open[number], let resolving = fence.resolving, var winner = resolving.choice.winner
        else { return }
        if let state {
            if fence.stream != nil { return change(fence.stream) { $0.outdate(&$1) } }
            winner.state = state
            effects.append(.tell(.merged(fence.child, states: resolving.choice.losers.count)))
            return finish(number, .run(winner, isUnbroken: false, resolving.fenced))
        }
        for var loser in resolving.choice.losers {
            loser.child = fence.activating.child
            loser.state.mailbox.replies = []
            loser.state.mailbox.watermarks = []
            guard let entry = AsideEntry(loser), !asides.discarded.contains(entry.id) else { continue }
            if asides.entries[entry.id] == nil { effects.append(.tell(.setAside(entry))) }
            if settings.store != .none { fences.open[number]?.resolving?.unwritten.insert(entry.id) }
            keepAside(loser, for: .setAside(fence: number, entry.id))
            for member in view?.members ?? [] { send(.aside(loser), to: member.name) }
        }
        // Ends the fence at once if no write is pending.
        handleAsideWrite("", of: number, .done)
    }

    /// Handles the store's answer to setting a state aside, and ends fence `number` once all its losers are stored.
    mutating func handleAsideWrite(_ id: String, of number: UInt64, _ answer: StoreAnswer) {
        let stream = fences.open[number]?.stream
        if case .failed(let why) = answer {
            if stream != nil { return change(stream) { $0.outdate(&$1) } }
            return finish(number, .unreachable("a state that forks from it cannot be set aside: \(why)"))
        }
        fences.open[number]?.resolving?.unwritten.remove(id)
        guard let resolving = fences.open[number]?.resolving, resolving.unwritten.isEmpty else { return }
        if stream != nil { return change(stream) { $0.goOn(&$1, after: number, resolving) } }
        finish(number, .run(resolving.choice.winner, isUnbroken: false, resolving.fenced))
    }

    /// Keeps a state for operators: in the store, or else in memory, where the oldest make room.
    mutating func keepAside(_ copy: FoundCopy, for ticket: StoreTicket) {
        guard let entry = AsideEntry(copy), !asides.discarded.contains(entry.id) else { return }
        let isNew = asides.entries.updateValue(entry, forKey: entry.id) == nil
        guard settings.store == .none else {
            if isNew || ticket != .none { effects.append(.store(ticket, .saveAside(entry.id, copy))) }
            return
        }
        guard isNew else { return }
        asides.states[entry.id] = copy
        asides.order.append(entry.id)
        asides.bytes += entry.bytes + Limits.leastMessageBytes
        while asides.bytes > Limits.asideBytes, let oldest = asides.order.first, let dropped = asides.entries[oldest] {
            effects.append(.tell(.asideDropped(dropped)))
            forgetAside(oldest, for: .none)
        }
    }

    private mutating func forgetAside(_ id: String, for ticket: StoreTicket) {
        asides.discarded.append(id)
        asides.discarded.removeFirst(max(0, asides.discarded.count - Limits.discardedAsides))
        guard let entry = asides.entries.removeValue(forKey: id) else { return }
        if settings.store != .none { return effects.append(.store(ticket, .saveAside(id, nil))) }
        asides.states[id] = nil
        if let index = asides.order.firstIndex(of: id) { asides.order.remove(at: index) }
        asides.bytes -= entry.bytes + Limits.leastMessageBytes
    }

    // MARK: Members

    mutating func listAsides(to peer: NodeName) {
        sendAll(asides.discarded, to: peer) { .asideList([], discarded: $0) }
        sendAll(asides.entries.keys.sorted(), to: peer) { .asideList($0, discarded: []) }
    }

    /// Compares a peer's lists with this node's: applies its discards, reports the discards that it has missed, and
    /// asks for the states that this node lacks.
    mutating func heard(asides ids: [String], discarded: [String], from peer: NodeName) {
        // A fast path: an operator may discard thousands one by one, and each would build the set below.
        if ids.isEmpty, discarded.count == 1, asides.entries[discarded[0]] != nil {
            return forgetAside(discarded[0], for: .none)
        }
        var known = Set(asides.discarded)
        for id in discarded where known.insert(id).inserted { forgetAside(id, for: .none) }
        sendAll(ids.filter(known.contains), to: peer) { .asideList([], discarded: $0) }
        sendAll(ids.filter { asides.entries[$0] == nil && !known.contains($0) }, to: peer) { .asideWanted($0) }
    }

    mutating func sendAside(_ id: String, to peer: NodeName) {
        if let copy = asides.states[id] { return send(.aside(copy), to: peer) }
        if asides.entries[id] != nil { effects.append(.store(.asideFor(peer), .loadAside(id))) }
    }

    // MARK: Operators

    mutating func readAside(_ id: String, for ticket: Ticket) {
        guard settings.store != .none, asides.entries[id] != nil else {
            return effects.append(.recovered(ticket, .found(asides.states[id])))
        }
        effects.append(.store(.user(ticket), .loadAside(id)))
    }

    mutating func discard(_ id: String, for ticket: Ticket) {
        guard asides.entries[id] != nil else { return effects.append(.finished(ticket, nil)) }
        forgetAside(id, for: .user(ticket))
        for member in view?.members ?? [] { send(.asideList([], discarded: [id]), to: member.name) }
        if settings.store == .none { effects.append(.finished(ticket, nil)) }
    }

    mutating func answerUser(_ ticket: Ticket, _ answer: StoreAnswer) {
        switch answer {
        case .aside(let copy): effects.append(.recovered(ticket, .found(copy)))
        case .failed(let why): effects.append(.finished(ticket, Unfinished(child: "", why: why)))
        default: effects.append(.finished(ticket, nil))
        }
    }

}

// MARK: - Restoring

extension DurabilityMachine {
    /// Begins an operator's request to restart a child from a state that was set aside.
    mutating func restore(_ copy: FoundCopy, for ticket: Ticket, by end: Instant) {
        let request = nextNumber()
        asides.restores[request] = (ticket, copy, end)
        askToRestore(request)
    }

    /// Sends the request to the child's host, or wakes the child if it has none. A timer repeats this until the
    /// deadline.
    mutating func askToRestore(_ request: UInt64) {
        guard let (_, copy, end) = asides.restores[request], let child = copy.child?.id else { return }
        guard now < end else { return endRestore(request, Unfinished(child: child, why: "the deadline passed")) }
        let travel = Duration.seconds(copy.state.byteCount / Limits.stateBytesPerSecond)
        due.add(.restore(request), at: min(end, now.advanced(by: Limits.pauseLimit + travel)))
        guard let host = registration(child)?.route?.node else { return effects.append(.wake(child)) }
        if host == node { choose(copy, Restoring(peer: node, number: request)) }
        send(.restore(copy, request: request), to: host)
    }

    mutating func endRestore(_ request: UInt64, _ fault: Unfinished?) {
        if let ticket = asides.restores.removeValue(forKey: request)?.ticket {
            effects.append(.finished(ticket, fault))
        }
    }

    /// Restarts a local instance, whose next fence takes this state as the winner.
    mutating func choose(_ copy: FoundCopy, _ request: Restoring) {
        guard let child = copy.child?.id, copy.hasState else { return }
        change(current[child]) { machine, stream in
            // A repeated request means that the answer was lost.
            guard stream.restore.request != request else { return stream.restore.isAnswered = false }
            guard !stream.isEnded, stream.policy.hasState else { return }
            let until = machine.now.advanced(by: stream.child.shutdown + Limits.copySearch)
            machine.asides.chosen[child] = Asides.Chosen(copy: copy, request: request, until: until)
            machine.due.add(.chosen(child), at: until)
            machine.effects.append(.outdated(stream.instance))
        }
    }

    /// Answers the operator's request once every copy has a snapshot of the restored instance (`isCopied(0)`).
    mutating func confirmRestore(_ stream: inout SnapshotStream) {
        guard let request = stream.restore.request, !stream.restore.isAnswered, stream.source.isCopied(0) else {
            return
        }
        stream.restore.isAnswered = true
        if request.peer == node { endRestore(request.number, nil) }
        send(.restored(request: request.number), to: request.peer)
    }
}
