// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// Simulates the database requests of the `.sharedStore` quorum strategy. Each node renews a *vote* in the store and
// lists all votes, and a side of a partition serves if it has most of them.
//
// A *statement* is one request to the database. A node *steps aside* when it alone cannot save.

struct SimulatedVoter {
    var chance: SeededGenerator
    var own: Vote?
    /// The boot ids whose votes counted when this node last reached the store.
    var known: Set<UInt64> = []
}

// A statement takes effect at any moment before its answer. One that has timed out may still do so afterwards.
extension HostedHub {
    /// Performs a request of the quorum strategy, and posts the answer to the hub.
    func perform(_ note: VoteNote) {
        switch note {
        case .write(var vote):
            if world.plan.conditions.findsInStore { vote.addresses = [node.address] }
            voter.own = vote
            visitVotes(orElse: .written(false)) { [vote] hub in
                // A delayed write must not replace a later renewal.
                if hub.store.votes[vote.bootID]?.renewals ?? 0 <= vote.renewals { hub.store.votes[vote.bootID] = vote }
                return .written(true)
            }
        case .list(let expired):
            visitVotes(orElse: .listed(nil)) { hub in
                for vote in expired where hub.store.votes[vote.bootID]?.renewals ?? 0 <= vote.renewals {
                    hub.store.votes[vote.bootID] = nil
                }
                hub.voter.known = Set(hub.store.votes.filter { $1.status == .counted }.keys)
                return .listed(hub.store.votes.values.sorted { $0.bootID < $1.bootID })
            }
        // A node that has regained its quorum reads which children were started or stopped meanwhile.
        case .recall:
            askDatabase {
                $0.recallRegistry(mayBeSlow: false)
                $0.post(.votes(.recalled(true)))
            } orElse: {
                $0.post(.votes(.recalled(false)))
            }
        case .found(let addresses): orders.append(.dial(addresses))
        case .nonMembers(let nodes):
            if !nodes.isEmpty, world.plan.conditions.hubs.isOrderly { complain(.quorum, "a false alarm: \(note)") }
        }
    }

    func withdrawVote() { if let own = voter.own, !isStoreAway { store.votes[own.bootID] = nil } }

    /// Runs a statement on the votes after a random delay, and posts its answer later still. Posts `failure` if the
    /// store does not answer.
    private func visitVotes(orElse failure: VoteEvent, _ statement: @escaping (HostedHub) -> VoteEvent) {
        // Statements are slow only while faults are injected, and not while one node has lost the store. That node
        // must step aside in time, which needs the others' votes.
        let isSlow = world.liveness?.excusesSlowStore(at: world.now) == true && voter.chance.below(12) == 0
        var time = voter.chance.within(20_000...(.milliseconds(isSlow ? 1_900 : 4)))
        var effect = voter.chance.within(0...time)
        if isStoreAway {
            let outage = storeTime(within: Limits.storeProbe)
            guard outage.succeeds else {
                if isSlow { later(.resumes { if !$0.isStoreAway { _ = statement($0) } }, after: outage.time + time) }
                return later(.resumes { $0.post(.votes(failure)) }, after: outage.time)
            }
            time = outage.time
            effect = outage.time
        }
        let happens = Errand.resumes { [rest = time - effect] hub in
            let answer = statement(hub)
            hub.later(.resumes { $0.post(.votes(answer)) }, after: rest)
        }
        later(happens, after: effect)
    }
}
