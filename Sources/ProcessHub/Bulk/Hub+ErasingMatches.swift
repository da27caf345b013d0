// SPDX-License-Identifier: Apache-2.0

package import HubCore
internal import HubWire
internal import Synchronization

/// What an erasure of many entities is asked to do.
package struct BulkErasure: Sendable {
    /// Without conditions, it is for the whole kind.
    package var terms: QueryTerms
    package var cancelsActivities = false
    /// Whether the steps only name what they would erase.
    package var isPreview = false
    /// A step fails if it finds more entities than this.
    var most: Int?

    package init(_ terms: QueryTerms) {
        self.terms = terms
        self.terms.limit = BulkLimits.erasedPage
    }

    /// Is the same for a repeat of the erasure.
    var owner: UInt64 {
        // Stored records have the hash with this limit, whatever the size of a page is.
        var named = terms
        named.limit = 200
        return XXHash64.hash(named.description)
    }
}

/// Where an erasure goes on. It passes over the matches, the stopped entities and the ``ErasedPage`` records.
private struct ErasureCursor {
    enum Phase: String { case matches, stopped, records }

    var phase = Phase.matches
    /// Tells this run's records from those of earlier ones.
    var run = UInt64.random(in: 1 ... .max)
    var position: String?

    init(_ text: String?) throws(HubError) {
        guard let text else { return }
        let parts = text.utf8.split(separator: 0x20, maxSplits: 2).map { String(decoding: $0, as: UTF8.self) }
        guard parts.count > 1, let phase = Phase(rawValue: parts[0]), let run = UInt64(parts[1], radix: 36) else {
            throw HubError(.invalidConfiguration, "the cursor is not one of an erasure", outcome: .notExecuted)
        }
        (self.phase, self.run, position) = (phase, run, parts.dropFirst(2).first)
    }

    /// The cursor of the next step: at a position of this phase, or else at the beginning of `phase`.
    func text(at position: String?, or phase: Phase?) -> String? {
        (position == nil ? phase : self.phase).map { "\($0) \(String(run, radix: 36)) \(position ?? "")" }
    }
}

// Performs the steps of an erasure of many entities on a node. See `BulkSteps.swift`.
extension Hub {
    /// The entities that a step has found, and those that may match but cannot be read.
    private struct Found {
        var ids: [ChildID] = []
        var unreadable: [BulkFailure] = []
        var next: String?
    }

    package func erasePage(of kind: ProcessKind, _ erasure: BulkErasure, after cursor: String?) async throws -> BulkPage
    {
        try await erasePage(of: entityType(of: kind), erasure, after: cursor)
    }

    func erasePage<E: Entity>(of type: E.Type, _ erasure: BulkErasure, after text: String?) async throws -> BulkPage {
        try TransactionScope.refuseStop()
        let reader = try EntityReader(type, in: runtime)
        let cursor = try ErasureCursor(text)
        let query = try QueryMachine<Bool>(erasure.terms, of: reader.table.set)
        var page: BulkPage
        switch cursor.phase {
        case .matches:
            let found = try await find(erasure.terms, after: cursor.position, reader)
            page = try await erase(found, erasure, as: cursor.run, of: reader.table.set.kind) { id in
                if erasure.terms.conditions.isEmpty { return true }
                do {
                    return try await reader.savedContents(of: id).map { query.accepts($0.values) } ?? true
                } catch let error as HubError where error.code == .undecodableResult {
                    // Only the index can have found it.
                    return true
                }
            }
            page.next = cursor.text(at: found.next, or: .stopped)
        case .stopped:
            let found = try await findStopped(query, for: erasure, at: cursor, reader)
            page = try await erase(found, erasure, as: cursor.run, of: reader.table.set.kind) {
                try await !reader.exists($0)
            }
            page.details = BulkDetails(stopped: page.count)
            page.next = cursor.text(at: found.next, or: .records)
        case .records:
            page = try await finishPages(erasure, as: cursor.run, after: cursor.position, reader)
            page.next = cursor.text(at: page.next, or: nil)
        }
        if !erasure.isPreview { note(page, of: "an erasure of \(reader.table.set.kind)") }
        return page
    }

    /// A whole kind goes by its ids, and so includes the entities that no query finds.
    private func find<E>(_ terms: QueryTerms, after position: String?, _ reader: EntityReader<E>) async throws -> Found
    {
        let kind = reader.table.set.kind
        guard terms.conditions.isEmpty else {
            var terms = terms
            terms.cursor = position
            let found = try await matches(terms, reader, withStates: false)
            return Found(
                ids: found.items.map { ChildID(entity: $0.key, of: kind) },
                unreadable: found.gaps.map { BulkFailure($0.id, $0.error) }, next: found.next)
        }
        let last = position.map { ChildID($0) }
        let (all, next) = try await patiently { () -> ([ChildID], ChildID?) in
            try await runtime.whenInformed()
            guard runtime.storage != nil else {
                return (try await runtime.listing.awakeEntities(of: kind).keys.filter { $0 > last ?? "" }.sorted(), nil)
            }
            let page = try await runtime.listing.storedEntities(of: kind, after: last)
            let own = page.all.filter {
                let copies = StoredCopies($0.records)
                guard let copy = copies.winner, !copies.isUnreadable else { return copies.isUnreadable }
                return copy.hasState && !copy.state.isBlank
                    && (copy.child ?? runtime.child($0.id))?.kind ?? kind == kind
            }
            return (own.map(\.id), page.next)
        }
        let ids = Array(all.prefix(BulkLimits.erasedPage))
        return Found(ids: ids, next: (all.count > ids.count ? ids.last : next)?.rawValue)
    }

    /// The next entities that have stopped, and whose history ends with a state that matches.
    ///
    /// A kind that no longer keeps a history may have the remains of one. What cannot be searched there is no failure.
    private func findStopped<E>(
        _ query: QueryMachine<Bool>, for erasure: BulkErasure, at cursor: ErasureCursor, _ reader: EntityReader<E>
    )
        async throws -> Found
    {
        guard let history = runtime.histories.stored else { return Found() }
        let kind = reader.table.set.kind
        let page = try await usingStore {
            try await history.entities(
                of: kind, after: cursor.position.map { ChildID($0) }, limit: BulkLimits.erasedPage)
        }
        // The last phase finishes the entities that are half erased.
        let skipped = try await stored(among: page.ids, reader).union(recorded(of: kind) { $0.belongs(to: erasure) })
        let (ids, failed) = try await each(
            page.ids.filter { !skipped.contains($0) }, atOnce: BulkLimits.concurrency.erasures
        ) { id in
            if query.terms.conditions.isEmpty { return true }
            guard let last = try await self.usingStore({ try await history.steps(of: id, after: nil).first }) else {
                return false
            }
            guard let past = last.change.isStop ? last.before : last.after,
                let values = await reader.values(in: past, of: id)
            else {
                let why = "\(id) has stopped, and may match: its last state cannot be read"
                throw HubError(.undecodableResult, why, outcome: .notExecuted)
            }
            // A history has a fresh entity's value in place of a secret, which says nothing.
            var known = query.terms
            known.conditions.removeAll { reader.field($0.field, mayDependOn: reader.secrets.adding(past.omitted)) }
            guard try QueryMachine<Bool>(known, of: query.fields).accepts(values) else { return false }
            guard known.conditions.count == query.terms.conditions.count else {
                let why =
                    "\(id) has stopped, and may match: a condition may depend on a secret, which its history lacks"
                throw HubError(
                    .invalidConfiguration, why + ". Erase it by its id, or by other fields", outcome: .notExecuted)
            }
            return true
        }
        var failures = failed.map(BulkFailure.init)
        if !runtime.histories.areWhole, page.next == nil {
            let why =
                "the stopped entities of \(kind) cannot all be found, because each node has a directory of its own"
            let error = HubError(.invalidConfiguration, why + ": erase them by their ids", outcome: .notExecuted)
            failures.append(BulkFailure(ChildID(kind.rawValue), error))
        }
        return Found(ids: ids, unreadable: keepsHistory(of: kind) ? failures : [], next: page.next?.rawValue)
    }

    /// Erases those of the found entities that pass a last check, and keeps a record of each that is left half erased.
    private func erase(
        _ found: Found, _ erasure: BulkErasure, as run: UInt64, of kind: ProcessKind,
        if check: @escaping @Sendable (ChildID) async throws -> Bool
    ) async throws -> BulkPage {
        var page = BulkPage(count: found.ids.count)
        page.failures = found.unreadable
        if erasure.isPreview { page.ids = found.ids.map(\.rawValue) }
        if erasure.isPreview || found.ids.isEmpty { return page }
        guard found.ids.count <= erasure.most ?? .max else {
            let why = "more entities of \(kind) have begun to match than the limit allows"
            throw HubError(.invalidConfiguration, why, outcome: .unknown)
        }
        let record = try await write(ErasedPage(found.ids, owner: erasure.owner), of: kind)
        let (erased, failed) = try await eraseEach(found.ids, erasure, waits: true, if: check)
        if !failed.isEmpty {
            try await write(ErasedPage(failed.map(\.id), owner: erasure.owner, failedIn: run), of: kind)
        }
        try await delete(page: record)
        page.count = erased.count
        page.failures = found.unreadable + failed.map(BulkFailure.init)
        return page
    }

    /// Erases the entities that pass a check. Those whose sends are still open come last, and share one wait, so that
    /// they do not hold up the others.
    func eraseEach(
        _ ids: [ChildID], _ erasure: BulkErasure, waits: Bool,
        if check: @escaping @Sendable (ChildID) async throws -> Bool
    ) async throws -> (done: [ChildID], failed: [(id: ChildID, error: any Error)]) {
        @Sendable func erase(_ id: ChildID, waitingUntil end: Instant) async throws {
            var waitsForSends = false
            try await patiently(unless: { _ in waitsForSends }) {
                var machine = ErasureMachine(id, by: max(end, Clock.elapsed()).advanced(by: BulkLimits.patience))
                machine.waitsForSendsUntil = end
                machine.cancelsActivities = erasure.cancelsActivities
                defer { waitsForSends = machine.hasOpenSends }
                try await run(&machine)
            }
        }
        let atOnce = BulkLimits.concurrency.erasures
        let open = OpenSends()
        let first = try await each(ids, atOnce: atOnce) { id in
            guard try await self.patiently({ try await check(id) }) else { return false }
            do { try await erase(id, waitingUntil: Clock.elapsed()) } catch let error as HubError
                where waits && error.code == .deadlineExceeded
            {
                open.ids.withLock { $0.append(id) }
                return false
            }
            return true
        }
        let end = Clock.elapsed().advanced(by: BulkLimits.sendsTime)
        let second = try await each(open.ids.withLock(\.self), atOnce: atOnce) { id in
            try await erase(id, waitingUntil: end)
            return true
        }
        return (first.done + second.done, first.failed + second.failed)
    }

    private final class OpenSends: Sendable {
        let ids = Mutex<[ChildID]>([])
    }
}

extension EntityReader {
    /// Whether the entity has a state, readable or not.
    func exists(_ id: ChildID) async throws(HubError) -> Bool {
        do { return try await savedContents(of: id) != nil } catch {
            guard error.code == .undecodableResult else { throw error }
            return true
        }
    }

    fileprivate func field(_ number: Int, mayDependOn secrets: SecretProperties) -> Bool {
        if secrets.paths.isEmpty { return false }
        let stored = Set(PropertyPaths.of(E.State.self) ?? [])
        // A key path prints as `\State.login?.name`. What is computed can depend on all of the value that has it.
        var steps = "\(table.declared[number].path)".split { ".?!".contains($0) }.dropFirst()
        while !steps.isEmpty, !stored.contains(steps.joined(separator: ".")) { steps.removeLast() }
        return secrets.overlap(steps.joined(separator: "."))
    }
}
