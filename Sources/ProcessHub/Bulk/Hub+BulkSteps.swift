// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubCore

// What the steps of exports, imports and erasures share. See `BulkSteps.swift`.
//
// The steps yield to other calls. They work on only a few entities at a time, their calls are the first that an
// overloaded node refuses, and they pause after a refusal.
extension Hub {
    func entityType(of kind: ProcessKind) throws(HubError) -> any Entity.Type {
        if let type = node.calls.kinds.plan(of: kind)?.type as? any Entity.Type { return type }
        throw HubError(.invalidConfiguration, "\(kind) is no entity", outcome: .notExecuted)
    }

    /// Reads a page of matches, and names the entities that cannot be read and may match. Unlike a query, it repeats
    /// after a passing fault, and takes fewer if they are large.
    func matches<E>(_ terms: QueryTerms, _ reader: EntityReader<E>, withStates: Bool) async throws
        -> QueryRun<E>.Result
    {
        do {
            return try await patiently {
                var run = try QueryRun(terms, reader, in: runtime, wantsStates: withStates, allowsGaps: true)
                run.namedGaps = BulkLimits.unreadable
                return try await run.result(within: Limits.queryDeadline)
            }
        } catch let error as HubError where error.code == .tooLarge && withStates && terms.limit ?? 1 > 1 {
            var fewer = terms
            fewer.limit = terms.limit.map { max(1, $0 / 4) }
            return try await matches(fewer, reader, withStates: true)
        }
    }

    /// Repeats `work` with growing pauses while the cluster is overloaded, or recovers from a fault.
    ///
    /// - Parameter isFinal: whether an error ends it although its code says that it may pass.
    func patiently<Value>(
        unless isFinal: (HubError) -> Bool = { _ in false }, _ work: () async throws -> Value
    ) async throws -> Value {
        let end = Clock.elapsed().advanced(by: BulkLimits.patience)
        var backoff = Backoff()
        var random = SystemRandomNumberGenerator()
        while true {
            do {
                return try await work()
            } catch let error as HubError where error.code.isTransient && Clock.elapsed() < end {
                if runtime.isOver || isFinal(error) { throw error }
                try await Task.sleep(
                    for: backoff.next(
                        using: &random, minimum: BulkLimits.pause.first, maximum: BulkLimits.pause.longest))
            }
        }
    }

    /// Runs `work` for a few entities at a time. One that fails does not stop the others.
    ///
    /// - Returns: those for which `work` has returned `true`, and the errors of those for which it has thrown.
    /// - Throws: if one after the other fails after a long wait. The fault is then the cluster's, and going on would
    ///   take hours.
    func each(_ ids: [ChildID], atOnce: Int, _ work: @escaping @Sendable (ChildID) async throws -> Bool) async throws
        -> (done: [ChildID], failed: [(id: ChildID, error: any Error)])
    {
        typealias Ended = (id: ChildID, result: Result<Bool, any Error>, time: Duration)
        let results = try await withThrowingTaskGroup(of: Ended.self) { group in
            var all: [Ended] = []
            var slowFailures = 0
            for (index, id) in ids.enumerated() {
                if index >= atOnce, let ended = try await group.next() {
                    all.append(ended)
                    if case .failure(let error) = ended.result, ended.time >= BulkLimits.patience {
                        slowFailures += 1
                        if slowFailures > atOnce { throw error }
                    } else {
                        slowFailures = 0
                    }
                }
                try Task.checkCancellation()
                group.addTask {
                    let began = ContinuousClock.now
                    do { return (id, .success(try await work(id)), .zero) } catch {
                        return (id, .failure(error), .now - began)
                    }
                }
            }
            for try await ended in group { all.append(ended) }
            return all.sorted { $0.id < $1.id }
        }
        try Task.checkCancellation()
        let failed = results.compactMap { if case .failure(let error) = $0.result { ($0.id, error) } else { nil } }
        return (results.filter { (try? $0.result.get()) == true }.map(\.id), failed)
    }

    /// Those of `ids` that a shared store has as entities, readable or not. It wakes none.
    func stored<E>(among ids: [ChildID], _ reader: EntityReader<E>) async throws -> Set<ChildID> {
        guard let storage = runtime.storage else { return [] }
        var found: Set<ChildID> = []
        for first in stride(from: 0, to: ids.count, by: Limits.scanBatch) {
            let some = Array(ids[first...].prefix(Limits.scanBatch))
            for state in try await usingStore({ try await storage.storedStates(of: some) }) {
                do {
                    if try await reader.contents(of: state.child, in: [state]) != nil { found.insert(state.child) }
                } catch {
                    found.insert(state.child)
                }
            }
        }
        return found
    }

    /// Shows a step in the overview.
    func note(_ page: BulkPage, of work: String) {
        node.calls.observatory.note(
            step: BulkWork(
                hub: id.rawValue, name: work, done: page.count, failed: page.failures?.count ?? 0,
                hasEnded: page.next == nil))
    }

    func usingStore<Value>(_ request: () async throws -> Value) async throws -> Value {
        try await patiently {
            do {
                return try await request()
            } catch {
                try Task.checkCancellation()
                throw HubError(.notStored, "the store has failed: \(error)", outcome: .unknown)
            }
        }
    }
}
