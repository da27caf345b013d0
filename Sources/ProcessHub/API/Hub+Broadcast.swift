// SPDX-License-Identifier: Apache-2.0

public import HubCore

/// What came of a broadcast. Each process with the tag is in exactly one of the two dictionaries.
public struct BroadcastResult<Value: Sendable>: Sendable {
    /// What the closure has returned for each process.
    public fileprivate(set) var values: [ChildID: Value] = [:]
    /// What the closure has thrown for each process, or why it was not run.
    public fileprivate(set) var failures: [ChildID: any Error] = [:]

    /// Returns the values if nothing has failed, and otherwise throws the failure with the lowest id.
    @discardableResult
    public func get() throws -> [ChildID: Value] {
        if let first = failures.min(by: { $0.key < $1.key }) { throw first.value }
        return values
    }
}

extension Hub {
    /// Calls every process that has a tag, and returns each result or failure. See <doc:RegistryAndTags>.
    ///
    /// It first asks every member for its ids, so it reaches each process whose start had returned, on any node. A
    /// process of another kind is not called, and fails with ``HubError/Code/wrongKind``.
    ///
    /// Each call has its usual deadline. To limit the whole broadcast, put it into
    /// ``withCallDeadline(_:isolation:_:)``. After a cancellation, the processes that were not called yet fail with
    /// ``HubError/Code/cancelled``.
    ///
    /// - Parameters:
    ///   - tag: selects the processes.
    ///   - type: their kind.
    ///   - includingSleepers: whether to wake and call the sleeping ones too. If the hub has any sleepers, such as
    ///     entities, finding them reads all its stored states.
    ///   - concurrency: how many processes are called at once.
    ///   - call: makes the calls to one process.
    /// - Throws: ``HubError`` if the list may be incomplete. No process has been called then.
    ///   ``HubError/Code/partitioned`` means that a member does not answer or there is no quorum, and
    ///   ``HubError/Code/notStored`` that the sleepers cannot be read.
    public func broadcast<P: HubProcess, Value: Sendable>(
        tagged tag: String, as type: P.Type, includingSleepers: Bool = true, concurrency: Int = 256,
        _ call: @escaping @Sendable (P) async throws -> Value
    ) async throws(HubError) -> BroadcastResult<Value> {
        guard concurrency > 0 else {
            let why = "the concurrency must be positive, not \(concurrency)"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
        let (children, unreadable) = try await self.children(tagged: tag, includingSleepers: includingSleepers)
        let outcomes = await children.results(atOnce: concurrency) { [kind = P.kind] child in
            if Task.isCancelled { throw HubError(.cancelled, "\(child.id) was not called", outcome: .notExecuted) }
            guard child.kind == kind else {
                throw HubError(.wrongKind, "\(child.id) is a \(child.kind), not a \(kind)", outcome: .notExecuted)
            }
            return try await call(self.process(child.id, as: P.self))
        }
        var result = BroadcastResult<Value>()
        result.values.reserveCapacity(outcomes.count)
        for id in unreadable {
            let why = "\(id) may have the tag \(tag), but its stored data cannot be decoded"
            result.failures[id] = HubError(.notStored, why, outcome: .notExecuted)
        }
        for (child, outcome) in outcomes {
            do { result.values[child.id] = try outcome.get() } catch { result.failures[child.id] = error }
        }
        return result
    }

    /// All processes that have a tag, and the sleepers that may have it but cannot be read.
    package func children(tagged tag: String, includingSleepers: Bool) async throws(HubError) -> (
        all: [(id: ChildID, kind: ProcessKind)], unreadable: [ChildID]
    ) {
        let listing = try await TagListing(of: tag, in: runtime.listing, includingSleepers: includingSleepers)
        let all = listing.census.children
        return (all, listing.unreadable.isEmpty ? [] : Set(listing.unreadable).subtracting(all.map(\.id)).sorted())
    }
}
