// SPDX-License-Identifier: Apache-2.0

import HubCore
import Synchronization

/// An authority in the memory of the tests, which all nodes of a cluster ask; it can be cut off, and answer badly.
final class Register: Authority {
    struct Entry {
        var epoch: Epoch
        var lease: Int
    }

    struct State {
        /// For how long a lease holds.
        var time: Duration
        var entries: [ChildID: Entry] = [:]
        var floor = Epoch.none
        /// Until when each lease holds.
        var leases: [Int: ContinuousClock.Instant] = [:]
        /// Nobody reaches it.
        var isAway = false
        /// Children of which claims are never answered.
        var ignored: Set<ChildID> = []
        /// Answers this many claims of a request and no more.
        var answers = Int.max
        var failingReleases = 0
        var refusals = 0
        var watchers: [@Sendable (OwnershipChange) -> Void] = []
    }

    struct Away: Error {}

    let state: Mutex<State>

    init(time: Duration = .seconds(60)) { state = Mutex(State(time: time)) }

    func lease(for hub: HubID, in cluster: ClusterName, to node: NodeName) async throws -> any OwnershipLease {
        try state.withLock { state in
            if state.isAway { throw Away() }
            let number = state.leases.count
            state.leases[number] = .now + state.time
            return Lease(register: self, number: number)
        }
    }

    func change(_ body: (inout State) -> Void) { state.withLock { body(&$0) } }

    struct Lease: OwnershipLease {
        let register: Register
        let number: Int

        func renew() async throws -> Duration? {
            try register.state.withLock { state in
                if state.isAway { throw Away() }
                guard let end = state.leases[number], end > .now else { return nil }
                state.leases[number] = .now + state.time
                return state.time * 0.9
            }
        }

        func claim(_ claims: [OwnershipClaim]) async throws -> [OwnershipAnswer] {
            let isIgnored = register.state.withLock { state in claims.contains { state.ignored.contains($0.child) } }
            if isIgnored { await withUnsafeContinuation { (_: UnsafeContinuation<Void, Never>) in } }
            return try register.state.withLock { state in
                if state.isAway || state.leases[number] ?? .now <= .now { throw Away() }
                return claims.prefix(state.answers).map { state.answer($0, number) }
            }
        }

        func release(_ claims: [OwnershipClaim]) async throws {
            try register.state.withLock { state in
                state.failingReleases -= 1
                if state.isAway || state.failingReleases >= 0 { throw Away() }
                for claim in claims {
                    state.floor = max(state.floor, claim.epoch)
                    if let entry = state.entries[claim.child], entry.lease == number, entry.epoch <= claim.epoch {
                        state.entries[claim.child] = nil
                    }
                }
            }
        }

        func watch(_ report: @escaping @Sendable (OwnershipChange) -> Void) async {
            register.change { $0.watchers.append(report) }
        }

        func end() async { register.change { $0.leases[number] = .now } }
    }
}

extension Register.State {
    mutating func answer(_ claim: OwnershipClaim, _ lease: Int) -> OwnershipAnswer {
        if let last = entries[claim.child], last.epoch >= claim.epoch {
            if last.epoch > claim.epoch { return .outdated(by: last.epoch) }
        } else if claim.epoch <= floor {
            return .outdated(by: floor)
        } else if let last = entries[claim.child], last.lease != lease, last.epoch != claim.predecessor,
            let end = leases[last.lease], end > .now
        {
            refusals += 1
            return .taken(for: ContinuousClock.now.duration(to: end))
        }
        entries[claim.child] = Register.Entry(epoch: claim.epoch, lease: lease)
        return .granted
    }
}
