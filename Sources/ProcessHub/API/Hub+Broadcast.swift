// SPDX-License-Identifier: Apache-2.0

public import HubCore

/// What came of a broadcast. Each process that was found with the tag is in exactly one of the two dictionaries.
public struct BroadcastResult<Value: Sendable>: Sendable {
    /// What the closure has returned for each process.
    public fileprivate(set) var values: [ChildID: Value] = [:]
    /// What the closure has thrown for each process, or why it was not run.
    public fileprivate(set) var failures: [ChildID: any Error] = [:]
    /// The members that have not said which processes have the tag. One that only they know was not called.
    public fileprivate(set) var silentMembers: [NodeName] = []

    /// Returns the values if nothing has failed, and otherwise throws the failure with the lowest id, or
    /// ``HubError/Code/partitioned`` for silent members.
    @discardableResult
    public func get() throws -> [ChildID: Value] {
        if let first = failures.min(by: { $0.key < $1.key }) { throw first.value }
        guard silentMembers.isEmpty else {
            let names = silentMembers.map(\.rawValue).joined(separator: ", ")
            let why = "the broadcast has reached \(values.count) processes, but may have missed some of \(names)"
            throw HubError(.partitioned, "\(why), which did not answer", outcome: .executed)
        }
        return values
    }
}

extension Hub {
    /// Calls every process that has a tag, and returns each result or failure. See <doc:RegistryAndTags>.
    ///
    /// It first asks every member for its ids, so it reaches each process whose start had returned, on any node. If a
    /// member is slow, the calls begin with the lists of the others. A process of another kind is not called. It fails
    /// with ``HubError/Code/wrongKind``, or is left out if it sleeps and one of the two kinds is an entity.
    ///
    /// Each call has its usual deadline. To limit the whole broadcast, put it into
    /// ``withCallDeadline(_:isolation:_:)``. After a cancellation, the processes that were not called yet fail with
    /// ``HubError/Code/cancelled``.
    ///
    /// - Parameters:
    ///   - tag: selects the processes.
    ///   - type: their kind.
    ///   - includingSleepers: whether to wake and call the sleeping ones too. Finding them reads the stored states
    ///     of the kind if it is an entity, and otherwise those of all processes that are none.
    ///   - concurrency: how many processes are called at once.
    ///   - call: makes the calls to one process.
    /// - Throws: ``HubError``: ``HubError/Code/partitioned`` if no majority of the members answers, and
    ///   ``HubError/Code/notStored`` if the sleepers cannot be read. No process has been called then.
    public func broadcast<P: HubProcess, Value: Sendable>(
        tagged tag: String, as type: P.Type, includingSleepers: Bool = true, concurrency: Int = 256,
        _ call: @escaping @Sendable (P) async throws -> Value
    ) async throws(HubError) -> BroadcastResult<Value> {
        guard concurrency > 0 else {
            let why = "the concurrency must be positive, not \(concurrency)"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
        let sleepers: TagListing.Sleepers = includingSleepers ? .reachable(P.kind) : .none
        let first = try await TagListing(of: tag, in: runtime.listing, sleepers, patience: .brief)
        // The slow members are waited for while the calls run.
        async let second =
            first.silent.isEmpty ? nil : try? TagListing(of: tag, in: runtime.listing, sleepers, patience: .full)
        var result = BroadcastResult<Value>()
        await self.call(first, tag, concurrency, call, into: &result)
        var silent = first.silent
        if let second = await second {
            await self.call(second, tag, concurrency, call, into: &result)
            silent.removeAll { member in second.members.contains { $0.name == member.name } }
        }
        result.silentMembers = silent.map(\.name).sorted()
        return result
    }

    /// Calls the listed processes that have no result yet.
    private func call<P: HubProcess, Value>(
        _ listing: TagListing, _ tag: String, _ concurrency: Int, _ call: @escaping @Sendable (P) async throws -> Value,
        into result: inout BroadcastResult<Value>
    ) async {
        let children = listing.census.children.filter { result.values[$0.id] == nil && result.failures[$0.id] == nil }
        let outcomes = await children.results(atOnce: concurrency) { [kind = P.kind] child in
            if Task.isCancelled { throw HubError(.cancelled, "\(child.id) was not called", outcome: .notExecuted) }
            guard child.kind == kind else {
                throw HubError(.wrongKind, "\(child.id) is a \(child.kind), not a \(kind)", outcome: .notExecuted)
            }
            return try await call(self.process(child.id, as: P.self))
        }
        result.values.reserveCapacity(result.values.count + outcomes.count)
        for (child, outcome) in outcomes {
            do { result.values[child.id] = try outcome.get() } catch { result.failures[child.id] = error }
        }
        for id in listing.unreadable where result.values[id] == nil && result.failures[id] == nil {
            let why = "\(id) may have the tag \(tag), but its stored data cannot be decoded"
            result.failures[id] = HubError(.notStored, why, outcome: .notExecuted)
        }
    }

    /// All processes that have a tag, and the sleepers that may have it but cannot be read.
    package func children(tagged tag: String, includingSleepers: Bool) async throws(HubError) -> (
        all: [(id: ChildID, kind: ProcessKind)], unreadable: [ChildID]
    ) {
        let listing = try await TagListing(
            of: tag, in: runtime.listing, includingSleepers ? .all : .none, patience: .all)
        let all = listing.census.children
        return (all, listing.unreadable.isEmpty ? [] : Set(listing.unreadable).subtracting(all.map(\.id)).sorted())
    }
}
