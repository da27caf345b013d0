// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// The public ways to export or erase all matches of a query.
extension Query {
    private var hub: Hub {
        (runtime.calls.home as? Node).map { Hub(runtime, on: $0) } ?? .ended(runtime.id, on: runtime.calls.name)
    }

    /// Writes all matches to a file, whatever the limit and the order, and wakes none. See <doc:ImportingAndExporting>.
    ///
    /// Each line is JSON with a `key` and a `state`, which includes its ``Entity/secretProperties``. Calls go on meanwhile,
    /// so the lines are not from one instant.
    ///
    /// - Parameters:
    ///   - path: the file, which only its owner can read. It appears or is replaced only when it is complete.
    ///   - isolation: the actor on which `progress` runs: the caller's.
    ///   - progress: is called after each page, with the number of entities so far.
    /// - Returns: the number of entities.
    /// - Throws: ``HubError``, as a query does, even with ``allowingGaps()``. ``HubError/Code/unencodableResult`` if a
    ///   state would not import again as it is, for example because this release lacks one of its properties.
    @discardableResult
    public func export(
        to path: String, isolation: isolated (any Actor)? = #isolation, progress: (Int) -> Void = { _ in }
    ) async throws -> Int {
        let hub = hub
        var terms = try unsorted.run(limit: 1).terms
        return try await Bulk.export(to: path, progress: progress) { cursor, limit in
            terms.cursor = cursor
            terms.limit = limit
            return try await hub.exportPage(of: E.self, terms)
        }
    }

    /// Erases all matches, whatever the limit, as ``Hub/erase(_:_:deadline:)`` does. See <doc:ErasingData>.
    ///
    /// It passes over the matches once, so an entity that begins to match meanwhile may stay. Each is checked again
    /// just before its erasure, but a call can still come between the two. Repeat it after an error or a crash.
    /// It also finishes the entities that an interrupted erasure of this kind has left half erased.
    ///
    /// - Parameters:
    ///   - wholeKind: must be `true` if the query has no condition.
    ///   - isolation: the actor on which `progress` runs: the caller's.
    ///   - progress: is called after each page, with the number of entities so far.
    /// - Returns: the number of matches that were erased.
    /// - Throws: ``HubError``, as a query and an erasure do.
    @discardableResult
    public func eraseAll(
        wholeKind: Bool = false, isolation: isolated (any Actor)? = #isolation, progress: (Int) -> Void = { _ in }
    ) async throws -> Int {
        let hub = hub
        var terms = try unsorted.run(limit: 1).terms
        guard wholeKind || !terms.conditions.isEmpty else {
            let why = "a query of \(E.kind) has no condition: add one, or write eraseAll(wholeKind: true)"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
        let count = try await Bulk.erase(progress: progress) { cursor in
            terms.cursor = cursor
            return try await hub.erasePage(of: E.self, terms)
        }
        _ = try await hub.finishErasures(of: E.self)
        return count
    }
}
