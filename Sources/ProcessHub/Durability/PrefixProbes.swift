// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import Synchronization

/// Finds out whether a store has records whose names begin in a given way, as an erasure must for each entity's chunks
/// and history. Most have none, so questions that wait together share a listing: one that finds a far name answers all
/// the questions before that name.
final class PrefixProbes: Sendable {
    private struct Probe {
        let hub: HubID
        let prefix: ChildID
        let answer = Promise<Result<Bool, any Error>>()
    }

    private let reader: StoreReader
    private let state = Mutex<(waiting: [Probe], isAsking: Bool)>(([], false))

    init(_ reader: StoreReader) { self.reader = reader }

    /// Whether a record of the part `child` has a name that begins with `prefix` and goes on.
    func hasRecords(of hub: HubID, startingWith prefix: String) async throws -> Bool {
        let probe = Probe(hub: hub, prefix: ChildID(prefix))
        let begins = state.withLock { state in
            state.waiting.append(probe)
            return !exchange(&state.isAsking, with: true)
        }
        // The task ends when no question is left.
        if begins { Task.detached { while let probes = self.take() { await self.answer(probes) } } }
        return try await probe.answer.value().get()
    }

    private func take() -> [Probe]? {
        state.withLock { state in
            state.isAsking = !state.waiting.isEmpty
            return state.isAsking ? exchange(&state.waiting, with: []) : nil
        }
    }

    private func answer(_ probes: [Probe]) async {
        var open = probes.sorted { ($0.hub, $0.prefix) < ($1.hub, $1.prefix) }[...]
        do {
            while let first = open.first {
                let next = try await reader.children(of: first.hub, after: first.prefix, limit: 1).first?.key.child
                guard next.map({ first.prefix < $0 }) ?? true else {
                    throw HubStorage.Fault(description: "the store's pages of children are not in order")
                }
                while let probe = open.first, probe.hub == first.hub, next.map({ probe.prefix < $0 }) ?? true {
                    probe.answer.fulfill(.success(next?.rawValue.utf8.starts(with: probe.prefix.rawValue.utf8) == true))
                    open.removeFirst()
                }
            }
        } catch {
            for probe in open { probe.answer.fulfill(.failure(error)) }
        }
    }
}
