// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Logging

// The public ways to export or erase all matches of a query.
extension Query {
    private var hub: Hub {
        (runtime.calls.home as? Node).map { Hub(runtime, on: $0) } ?? .ended(runtime.id, on: runtime.calls.name)
    }

    /// Throws if the query has a limit that more entities match. Work on all matches could not honour that.
    func checkLimit(of work: String) async throws(HubError) {
        guard chosenLimit != nil, try await unsorted.allowingGaps().keys().next != nil else { return }
        throw limitExceeded(by: work)
    }

    private func limitExceeded(by work: String) -> HubError {
        let why =
            "more than \(limit) entities of \(E.kind) match, and \(work) takes all: remove the limit, or add a condition"
        return HubError(.invalidConfiguration, why, outcome: .notExecuted)
    }

    /// Writes all matches to a file, whatever the order, and wakes none. See <doc:ImportingAndExporting>.
    ///
    /// Each line is JSON with a `key`, a `stateVersion` and a `state`, which includes its ``Entity/secretProperties``.
    /// Calls go on meanwhile, so the lines are not from one instant. The node logs a warning that counts the timers,
    /// sends and activities that the file lacks, and one that names the states which are too large to import.
    ///
    /// - Parameters:
    ///   - path: the file, which only its owner can read. It appears or is replaced only when it is complete.
    ///   - isolation: the actor on which `progress` runs: the caller's.
    ///   - progress: is called after each page, with the number of entities so far.
    /// - Returns: the number of entities.
    /// - Throws: ``HubError``, as a query does, even with ``allowingGaps()``, or if more match than a ``limit(_:)``.
    ///   ``HubError/Code/unencodableResult`` if an import would read a state differently, for example because this
    ///   release lacks one of its properties. The error names such entities and the unreadable ones. The others are
    ///   then in a file with `.incomplete` after its name.
    @discardableResult
    public func export(
        to path: String, isolation: isolated (any Actor)? = #isolation, progress: (Int) -> Void = { _ in }
    ) async throws -> Int {
        let hub = hub
        var terms = try unsorted.run(limit: limit).terms
        var count = 0
        let result = try await Bulk.export(to: path, progress: progress) { cursor, limit in
            terms.cursor = cursor
            terms.limit = limit
            let page = try await hub.exportPage(of: E.self, terms)
            count += page.count + (page.failures?.count ?? 0)
            guard count <= chosenLimit ?? .max else { throw limitExceeded(by: "an export") }
            return page
        }
        for warning in result.exportWarnings { runtime.logger.warning("\(warning)", metadata: ["kind": "\(E.kind)"]) }
        return result.count
    }

    /// Erases all matches, as ``Hub/erase(_:_:deadline:cancellingActivities:)`` does. See <doc:ErasingData>.
    ///
    /// That includes the stopped entities whose history ends with a match.
    ///
    /// It passes over the matches once, so an entity that begins to match meanwhile may stay. Each is checked again
    /// just before its erasure, but a call can still come between the two. After an error or a crash, repeat it with
    /// the same conditions. It then finishes the entities that are half erased, although they no longer match.
    ///
    /// - Parameters:
    ///   - wholeKind: must be `true` if the query has no condition.
    ///   - cancellingActivities: whether to give up the entities' activities instead of waiting for them.
    ///   - isolation: the actor on which `progress` runs: the caller's.
    ///   - progress: is called after each page, with the number of entities so far.
    /// - Returns: the number of matches that were erased.
    /// - Throws: ``HubError``, as a query does, or if more match than a ``limit(_:)``. If the erasure of some entities
    ///   fails, or it cannot tell whether they match, it erases the others, and then throws an error that names them.
    @discardableResult
    public func eraseAll(
        wholeKind: Bool = false, cancellingActivities: Bool = false,
        isolation: isolated (any Actor)? = #isolation, progress: (Int) -> Void = { _ in }
    ) async throws -> Int {
        let hub = hub
        var erasure = BulkErasure(try unsorted.run(limit: limit).terms)
        guard wholeKind || !erasure.terms.conditions.isEmpty else {
            let why = "a query of \(E.kind) has no condition: add one, or write eraseAll(wholeKind: true)"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
        erasure.cancelsActivities = cancellingActivities
        if let chosenLimit {
            var preview = erasure
            preview.isPreview = true
            var count = 0
            _ = try await Bulk.run { cursor in
                let page = try await hub.erasePage(of: E.self, preview, after: cursor)
                count += page.count
                guard count <= chosenLimit else { throw limitExceeded(by: "an erasure") }
                return page
            }
            erasure.most = chosenLimit
        }
        var reported = -1
        let result = try await Bulk.run { result in
            if exchange(&reported, with: result.count) != result.count { progress(result.count) }
        } step: { cursor in
            let page = try await hub.erasePage(of: E.self, erasure, after: cursor)
            erasure.most? -= page.count
            return page
        }
        try result.check("erased", outcome: .unknown)
        return result.count
    }
}
