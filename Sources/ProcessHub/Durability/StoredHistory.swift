// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import HubWire

/// Reads and deletes the stored histories of entities. `HistoryForm.swift` has the format, and explains entries,
/// segments and bases.
struct StoredHistory: Sendable {
    let storage: HubStorage
    /// Replays a state that is saved as a log of changes, which needs the entity's code.
    let applyJournal: @Sendable (HandedState, ChildID) async -> PastState?

    private var hub: HubID { StoredForm.histories(of: storage.hub) }

    /// The next page of records whose names have a prefix. Only an empty page means that there are no more.
    func page(of prefix: String, after last: ChildID? = nil, limit: Int) async throws -> [StoredRecord] {
        try Task.checkCancellation()
        let page = try await storage.page(of: hub, after: max(last ?? "", ChildID(prefix)), limit: limit) ?? []
        return Array(page.prefix { $0.key.child.rawValue.utf8.starts(with: prefix.utf8) })
    }

    func value<Value: HistoryValue>(of record: StoredRecord) throws -> Value {
        if let value = Value(record.value) { return value }
        throw HubStorage.Fault(description: "a record of a history is damaged, or of a later release")
    }

    /// Returns an entity's next older entries, newest first, and all from one segment. The result is empty only at the
    /// end.
    ///
    /// - Parameters:
    ///   - name: that of the last entry that the caller has.
    ///   - base: that of the only segment to read.
    func steps(of child: ChildID, after name: ChildID?, in base: SegmentBase? = nil) async throws -> [PastStep] {
        let all = SegmentID.entries(of: child)
        guard let first = try await page(of: base?.id.entries ?? all, after: name, limit: 1).first else { return [] }
        let newest: PastChange = try value(of: first)
        var changes = [newest]
        var last = first.key.child
        while let oldest = changes.last, oldest.segment == newest.segment {
            let page = try await page(of: all, after: last, limit: max(1, oldest.number))
            guard let end = page.last else { break }
            changes += try page.map { try value(of: $0) as PastChange }
            last = end.key.child
        }
        var base = base
        if base == nil {
            let name = SegmentID(child, start: newest.segment).base(in: newest.release)
            base = try await storage.reader.read([key(name)]).first.map { try value(of: $0) }
        }
        let own = changes.prefix { $0.segment == newest.segment }
        var steps = PastStep.replay(own.reversed(), of: child, from: base, after: changes.dropFirst(own.count).first)
        for index in steps.indices {
            if let journal = steps[index].before?.journal { steps[index].before = await applyJournal(journal, child) }
        }
        return steps
    }

    /// Gives `body` an entity's entries, newest first, until it returns `false`.
    func walk(
        _ child: ChildID, after name: ChildID? = nil, in base: SegmentBase? = nil,
        _ body: (PastStep) async throws -> Bool
    ) async throws {
        var name = name
        while case let steps = try await steps(of: child, after: name, in: base), let last = steps.last?.change {
            for step in steps { guard try await body(step) else { return } }
            if base != nil, last.number == 1 { return }
            name = SegmentID(child, start: last.segment).entry(at: last.time)
        }
    }

    /// An entity's last entry up to a time, and its first after that.
    func steps(of child: ChildID, around time: UInt64) async throws -> (last: PastStep?, next: PastStep?) {
        // Find the segments that began after `time`, so that the walk can skip them.
        var later: [SegmentID] = []
        while true {
            let page = try await page(
                of: SegmentID.summaries(of: child), after: later.last?.summary, limit: Limits.storePage)
            let more = page.compactMap { SegmentSummary($0.value)?.id }.filter { $0.start > time }
            if more.isEmpty { break }
            later += more
        }
        // A failed transaction may have left a segment without entries.
        while let oldest = later.last, try await page(of: oldest.entries, limit: 1).isEmpty { later.removeLast() }
        var found: (last: PastStep?, next: PastStep?)
        try await walk(child, after: later.last.map { ChildID($0.entries) }) { step in
            if step.change.time > time { found.next = step } else { found.last = step }
            return found.last == nil
        }
        return found
    }

    /// The time of an entity's newest entry; 0 if it has none that can be read.
    func lastTime(of child: ChildID) async throws -> UInt64 {
        try await page(of: SegmentID.entries(of: child), limit: 1).first.flatMap { PastChange($0.value) }?.time ?? 0
    }

    /// The segment of the stop that has deleted the state which an entity had at a time, or had had last by then.
    func stop(of child: ChildID, since time: UInt64) async throws -> SegmentID? {
        var stop: SegmentID?
        var last: ChildID?
        while case let page = try await page(of: SegmentID.entries(of: child), after: last, limit: 64), !page.isEmpty {
            for record in page {
                let change: PastChange = try value(of: record)
                if change.isStop { stop = SegmentID(child, start: change.segment) }
                if change.time <= time { return stop }
            }
            last = page.last?.key.child
        }
        return stop
    }

    /// The next entities of a kind that have a history, and where to go on; `nil` at the end.
    func entities(of kind: ProcessKind, after name: ChildID?, limit: Int) async throws -> (
        ids: [ChildID], next: ChildID?
    ) {
        let page = try await page(of: SegmentID.summaries(ofKind: kind), after: name, limit: limit)
        let all = try page.map { (try value(of: $0) as SegmentSummary).id.child }
        // Skip the last entity's further segments.
        let next = all.last.map { SegmentID($0, start: 0).summary }
        return (Set(all).filter { $0.entityName?.kind == kind }.sorted(), next)
    }

    /// Gives `body` the segments of one release, sorted by their entities, until it returns `false`.
    func walk(
        release: String, of kind: ProcessKind, after name: ChildID?, _ body: (SegmentBase) async throws -> Bool
    ) async throws {
        let prefix = SegmentID.bases(of: release, kind: kind)
        var name = name
        while case let page = try await page(of: prefix, after: name, limit: 32), let last = page.last {
            for record in page { guard try await body(value(of: record)) else { return } }
            name = last.key.child
        }
    }

    // MARK: Deleting

    private func key(_ name: ChildID) -> StoredRecord.Key { StoredRecord.Key(hub: hub, part: .child, child: name) }

    private func delete(_ names: [ChildID]) async throws {
        let records = names.map { StoredRecord(key: key($0), version: Array(repeating: .max, count: 32), value: []) }
        _ = try await storage.reader.inTime { [storage] in try await storage.store.delete(records) }
    }

    /// Deletes a segment and all older ones. The summaries go last, so that a sweep finishes the work after a crash.
    func delete(from segment: SegmentID) async throws {
        let entries = segment.entriesFromHere
        var limit = 8
        while case let page = try await page(of: entries.prefix, after: entries.after, limit: limit), !page.isEmpty {
            try await delete(page.map(\.key.child))
            limit = min(4 * page.count, Limits.storePage)
        }
        let summaries = segment.summariesFromHere
        while case let page = try await page(of: summaries.prefix, after: summaries.after, limit: 64), !page.isEmpty {
            let bases = page.compactMap { SegmentSummary($0.value) }.map { $0.id.base(in: $0.release) }
            try await delete(bases + page.map(\.key.child))
        }
    }

    /// Deletes the history of an entity that was just stopped. ``HistoryErasure`` decides how.
    ///
    /// - Parameter raisesFence: whether the store is shared, and transactions may write to it.
    func erase(_ child: ChildID, raisesFence: Bool = false) async throws {
        func stored() async throws -> FoundCopy? { try await storage.heads(of: [child]).heads[child]?.copy }
        if raisesFence, let fence = HistoryErasure.fence(of: child, stored: try await stored()) {
            _ = try await storage.reader.inTime { try await storage.store.write([storage.writer.record(fence)]) }
        }
        func first(_ prefix: String) async throws -> [UInt8]? {
            guard try await storage.probes.hasRecords(of: hub, startingWith: prefix) else { return nil }
            return try await page(of: prefix, limit: 1).first?.value
        }
        let (summary, entry) = (
            try await first(SegmentID.summaries(of: child)), try await first(SegmentID.entries(of: child))
        )
        if summary == nil, entry == nil { return }
        let newest = HistoryErasure.newestSegment(of: child, summary: summary, entry: entry, stored: try await stored())
        if let newest { try await delete(from: newest) }
    }
}
