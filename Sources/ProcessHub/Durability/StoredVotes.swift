// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import HubWire
internal import Logging
internal import Synchronization

/// Makes the store requests of a hub's ``VoteWatch``, and logs its warnings.
///
/// Each node renews a record in the shared store, its *vote*, and then lists all votes. After a network split, the side
/// that has most of the votes serves.
final class StoredVotes: Sendable {
    private struct State {
        var own: Vote?
        var writing: Task<Void, Never>?
        var fault: String?
        /// Where nodes that are no members were last found.
        var found: [PeerAddress] = []
        var isOver = false
        /// Whether the last listing did not find the record `end`, so that the next write adds it.
        var lacksEnd = false
    }

    /// The name of a record that sorts after all votes. A listing that reaches it needs no request for an empty last
    /// page.
    private static let end: ChildID = "~"

    private let storage: HubStorage
    private let hub: HubID
    private let logger: Logger
    private let post: @Sendable (HubEvent) -> Void
    private let state = Mutex(State())
    private let adopt = Mutex<Callback<RestoreStatus>?>(nil)

    init(in storage: HubStorage, _ logger: Logger, post: @escaping @Sendable (HubEvent) -> Void) {
        self.storage = storage
        hub = StoredForm.votes(of: storage.hub)
        self.logger = logger
        self.post = post
    }

    var fault: String? { state.withLock { $0.fault } }

    func bind(_ adopt: @escaping @Sendable (RestoreStatus) -> Void) { self.adopt.withLock { $0 = Callback(adopt) } }

    /// Performs one request of the watch, and posts the result. Each task ends when the store answers or its time is
    /// up.
    func perform(_ note: VoteNote) {
        switch note {
        case .write(var vote):
            vote.addresses = storage.calls.home?.addressesForStore ?? []
            state.withLock { [vote] state in
                if state.isOver { return }
                state.own = vote
                let end =
                    exchange(&state.lacksEnd, with: false)
                    ? [StoredRecord(key: key(Self.end), version: [1], value: [0])] : []
                state.writing = Task.detached {
                    // The store's answer is `nil` if the write has failed.
                    let storeAnswer = await self.ask { try await $0.write([self.record(vote)] + end) }
                    self.post(.votes(.written(storeAnswer != nil)))
                }
            }
        case .list(let expired):
            Task.detached {
                await self.drop(expired)
                self.post(.votes(.listed(await self.list())))
            }
        case .found(let addresses):
            if !addresses.isEmpty { state.withLock { $0.found = addresses } }
            storage.calls.home?.foundInStore(addresses)
        case .recall: Task.detached { await self.recall() }
        case .nonMembers([]): logger.notice("only members use the store again")
        case .nonMembers(let nodes):
            var facts: Logger.Metadata = [
                "nodes": "\(Escaped(nodes.prefix(10).map(\.rawValue).joined(separator: ", ")))"
            ]
            let found = state.withLock { $0.found }.prefix(2 * Limits.storedAddresses).map { "\($0)" }
            if !found.isEmpty { facts["addresses"] = "\(found.joined(separator: ", ").escaped)" }
            logger.error(
                "another cluster uses this store, or the network is split: check the secret and the seeds, or give each cluster its own name",
                metadata: facts)
        }
    }

    /// Removes this node's vote, so that the next node to start need not watch it expire.
    func withdraw() async {
        let last = state.withLock { exchange(&$0, with: State(isOver: true)) }
        guard let vote = last.own else { return }
        _ = await storage.calls.deadlines.within(last.fault == nil ? Limits.storeProbe : Limits.promptProbe) {
            await last.writing?.value
            await self.drop([vote])
        }
    }

    /// Reads the registry from the store again.
    private func recall() async {
        let adopt = adopt.withLock { $0 }
        let found = try? await storage.recall { adopt?($0) }
        if let found { post(.recalled(found.records, members: [])) }
        post(.votes(.recalled(found != nil)))
    }

    /// Returns all votes; `nil` if the store fails.
    private func list() async -> [Vote]? {
        var votes: [Vote] = []
        var last: ChildID?
        while last != Self.end {
            let page = await ask { [hub, last] in try await $0.children(of: hub, after: last, limit: Limits.storePage) }
            guard let page else { return nil }
            guard let end = page.last?.key.child else {
                state.withLock { $0.lacksEnd = true }
                break
            }
            guard end > last ?? "" else { return nil }
            last = end
            votes += page.compactMap { try? StoredForm.vote(from: $0.value) }
        }
        return votes
    }

    /// Deletes votes, or writes tombstones if the store cannot delete.
    private func drop(_ votes: [Vote]) async {
        if votes.isEmpty { return }
        _ = await ask { store in
            let tombstones = try votes.map(self.record).map {
                StoredRecord(key: $0.key, version: $0.version, value: [])
            }
            try await store.remove(tombstones)
        }
    }

    private func key(_ name: ChildID) -> StoredRecord.Key { .init(hub: hub, part: .child, child: name) }

    private func record(_ vote: Vote) throws -> StoredRecord {
        let stored = try StoredForm.record(of: vote)
        return StoredRecord(
            key: key(stored.child), version: stored.version, value: stored.value)
    }

    /// Runs a request with a timeout, and records its error in `fault`; `nil` if it fails.
    private func ask<Value: Sendable>(_ request: @escaping @Sendable (any HubStore) async throws -> Value) async
        -> Value?
    {
        let result = await storage.calls.deadlines.within(Limits.storeProbe) { try await request(self.storage.store) }
        let fault: String? =
            switch result {
            case .success?: nil
            case .failure(let error)?: "\(error)".capped(bytes: Limits.shownBytes)
            case nil: "no answer in \(Limits.storeProbe)"
            }
        state.withLock { $0.fault = fault }
        return try? result?.get()
    }
}
