// SPDX-License-Identifier: Apache-2.0

/// Asks a majority of the members whether a child exists, before a caller is told that it does not.
///
/// This node's registry lacks what was started while it was cut off or paused, and it may not know yet that it was.
/// Every acknowledged start has reached a majority, so any majority that is asked afterwards knows of it.
///
/// A stop also waits for a majority, so that it does not erase a state that the other side of a partition uses. That
/// question names no child, and is a *roll call*. There, non-members count too if they still renew their votes in the
/// shared store.
struct Searches: Equatable, Sendable {
    enum Asker: Equatable, Sendable {
        case caller(UInt64)
        /// An operation that this node decides, and its fault if the child is absent.
        case operation(ItemPlace, orFails: ChildFault = .unknown)
        /// The roll call of this node's stop with that number.
        case stop(UInt64)
        /// A ``WatchEvent/targetsAsked(_:_:)``, and an end that ``Watches`` suspects. Both need a majority even for a
        /// child that this node knows, because it may know an earlier start.
        case newWatch(UInt64)
        case watchedEnd
    }

    struct Search: Equatable, Sendable {
        /// `nil` for a roll call, which only asks whether a majority answers, and then ends as `absent`.
        let child: ChildID?
        let asker: Asker
        var result = SearchResult.absent
    }

    /// One question to all members.
    private struct Round: Equatable, Sendable {
        var searches: [Search]
        let end: Instant
        var answered: Set<NodeName> = []
        /// The children that some member says exist, each with the latest start that was named.
        var registered: [ChildID: Stamp] = [:]
        /// How long after the end its roll calls still wait, so that the votes of crashed nodes can expire.
        var overtime = Duration.zero

        var hasRollCall: Bool { searches.contains { $0.child == nil } }
    }

    private var unasked = ChunkedQueue<Search>()
    private var rounds: [UInt64: Round] = [:]
    private var ended: [Search] = []

    var hasWork: Bool { unasked.count > 0 || !ended.isEmpty }

    mutating func add(_ child: ChildID?, for asker: Asker) { unasked.append(Search(child: child, asker: asker)) }

    /// Begins a round for the next searches.
    ///
    /// - Returns: the searches that have ended.
    mutating func work(_ hub: inout HubContext) -> [Search] {
        var round = Round(searches: [], end: hub.now.advanced(by: Limits.search * max(1, hub.settings.distance)))
        while round.searches.count < Limits.operationChunk, let next = unasked.popFirst() {
            round.searches.append(next)
        }
        if !round.searches.isEmpty {
            let number = hub.random.next()
            ask(round, as: number, &hub)
            judge(number, isLate: false, &hub)
        }
        return exchange(&ended, with: [])
    }

    /// Answers a peer's search. A node that has not caught up with the registry stays silent. `hub.register` tells
    /// the members of a child that only this node knew, and returns whether the child should run.
    func answer(_ number: UInt64, _ children: [ChildID], to peer: NodeName, _ hub: inout HubContext) {
        guard hub.registry.isReady else { return }
        var registered: [ChildID] = []
        for child in children where hub.register(child) || hub.runsAheadOfItsStart(child) { registered.append(child) }
        let since = registered.map { hub.registry.slot(of: $0).map(hub.registry.since) ?? .zero }
        hub.step.send(.registered(number, registered, since: since), to: peer)
    }

    /// Handles a peer's answer, which lists the children that it knows of.
    mutating func heard(
        _ number: UInt64, _ children: [ChildID], since: [Stamp], from peer: NodeName, _ hub: inout HubContext
    ) {
        guard rounds[number]?.answered.insert(peer).inserted == true else { return }
        let starts = zip(children.prefix(Limits.operationChunk), since + repeatElement(.zero, count: children.count))
        rounds[number]?.registered.merge(starts, uniquingKeysWith: max)
        judge(number, isLate: false, &hub)
    }

    /// Handles a round's timer: ends the searches that can be decided, and asks again for the rest.
    mutating func roundIsDue(_ number: UInt64, _ hub: inout HubContext) {
        judge(number, isLate: true, &hub)
        guard let round = rounds.removeValue(forKey: number) else { return }
        let lacksAnswers = round.hasRollCall && doubt(about: round, isRollCall: true, &hub) == .noMajority
        guard !lacksAnswers, doubt(about: round, &hub) == nil else { return ask(round, as: number, &hub) }
        // A majority has answered, but searches remain. Either a member knows the child, and its entry is still on the
        // way here, or a roll call waits for non-members. Both need fresh answers, so begin a new round.
        ask(Round(searches: round.searches, end: round.end, overtime: round.overtime), as: hub.random.next(), &hub)
    }

    /// Sends the round's question to the members that have not answered it.
    private mutating func ask(_ round: Round, as number: UInt64, _ hub: inout HubContext) {
        rounds[number] = round
        hub.budget -= round.searches.count
        let children = round.searches.compactMap(\.child)
        for peer in hub.registry.otherMembers where !round.answered.contains(peer) {
            hub.step.send(.sought(number, children), to: peer)
        }
        hub.due.add(.search(number), at: hub.now.advanced(by: Limits.searchRound))
    }

    /// Ends the searches of a round that can be decided.
    ///
    /// - Parameter isLate: the round's timer has fired, so a majority is enough. Before that all members must answer,
    ///   because a start that is not acknowledged yet may be on one member only.
    private mutating func judge(_ number: UInt64, isLate: Bool, _ hub: inout HubContext) {
        judgeRollCalls(number, &hub)
        guard var round = rounds[number], isLate || hub.registry.otherMembers.allSatisfy(round.answered.contains)
        else { return }
        let doubt = doubt(about: round, &hub)
        hub.budget -= round.searches.count
        for var search in exchange(&round.searches, with: []) {
            guard let child = search.child else {
                round.searches.append(search)
                continue
            }
            let isRunning = hub.register(child)
            let found = hub.registry.find(child)
            let isCurrent = isCurrent(found.slot, for: search, after: round, doubt, &hub)
            if isCurrent, isRunning, let slot = found.slot, hub.registry.isRegistered(slot),
                !hub.registry.isWithheld(slot)
            {
                search.result = .registered
            } else if isCurrent, doubt == nil, !isRunning, round.registered[child] == nil,
                !hub.runsAheadOfItsStart(child)
            {
                search.result = .absent
            } else if doubt == .noQuorum || doubt == .silent || round.end <= hub.now {
                search.result = .unsure(doubt ?? .unreported)
            } else {
                round.searches.append(search)
                continue
            }
            ended.append(search)
        }
        rounds[number] = round.searches.isEmpty ? nil : round
    }

    /// Whether this node's row of a child is as recent as the asker needs. Only watches need more than its existence.
    private func isCurrent(
        _ slot: Slot?, for search: Search, after round: Round, _ doubt: ViewDoubt?, _ hub: inout HubContext
    ) -> Bool {
        switch search.asker {
        case .caller, .operation, .stop: return true
        case .newWatch, .watchedEnd: if doubt != nil { return false }
        }
        guard let slot, hub.registry.desired(of: slot) != nil else {
            // After a restart of the whole cluster, the entry may be in a store that has not been read yet.
            return hub.formerMembers.areBack(at: hub.now) && (hub.hasReadStore || !hub.settings.registry.isRecorded)
        }
        // Only its host knows whether a child that gave up has been restarted since.
        if search.asker == .watchedEnd, let host = hub.gaveUp(slot)?.node, host != hub.node {
            guard round.answered.contains(host) else { return false }
        }
        return hub.registry.since(of: slot) >= search.child.flatMap { round.registered[$0] } ?? .zero
    }

    /// Ends a round's roll calls once a majority has answered, none can, or the time is up.
    private mutating func judgeRollCalls(_ number: UInt64, _ hub: inout HubContext) {
        guard var round = rounds[number], round.hasRollCall else { return }
        let doubt = doubt(about: round, isRollCall: true, &hub)
        if doubt == .nonMemberVotes { round.overtime = Limits.voteExpiry * max(1, hub.settings.distance) }
        let isRefused = doubt == .noQuorum || doubt == .silent || hub.isOutnumberedByNonMembers
        guard doubt == nil || isRefused || round.end.advanced(by: round.overtime) <= hub.now else {
            return rounds[number] = round
        }
        for search in round.searches where search.child == nil {
            ended.append(Search(child: nil, asker: search.asker, result: doubt.map { .unsure($0) } ?? .absent))
        }
        round.searches.removeAll { $0.child == nil }
        rounds[number] = round.searches.isEmpty ? nil : round
    }

    /// Why the answers so far cannot be trusted; `nil` if they can.
    private func doubt(about round: Round, isRollCall: Bool = false, _ hub: inout HubContext) -> ViewDoubt? {
        if hub.isPartitioned { return .noQuorum }
        guard hub.registry.isReady else { return .joining }
        if hub.registry.isViewPartial { return .partial }
        // Members that vanished count toward the cluster's size for a while. For a roll call they always do, and also
        // if this node has lost its lease at the authority, because they may then be running without it.
        let timeout = hub.isAuthorityLost || isRollCall ? nil : hub.settings.formerMembersTime
        let members = hub.otherMembers + 1
        let silent = hub.lostMembers.countSilent(within: timeout, at: hub.now)
        if members <= silent { return .silent }
        guard let nonMemberVotes = isRollCall ? hub.nonMemberVotes.count : 0, members > nonMemberVotes else {
            return .nonMemberVotes
        }
        let size = members + max(silent, nonMemberVotes)
        let unheard = hub.registry.otherMembers.count { !round.answered.contains($0) }
        return (members - unheard) * 2 > size ? nil : .noMajority
    }
}

extension HubContext {
    /// Whether a member runs a child whose start has not arrived here. The two facts are replicated separately.
    fileprivate mutating func runsAheadOfItsStart(_ child: ChildID) -> Bool {
        guard let slot = registry.slot(of: child), registry.desired(of: slot) == nil else { return false }
        return activation(of: slot) != nil
    }
}
