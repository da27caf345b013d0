// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import HubWire

/// The record of entities whose erasure may have begun.
///
/// An erasure begins with a stop, after which no query finds the entity, although its history or its dead letters may be
/// left. So each page of keys is first recorded in the store, and the record is deleted when they are erased. Every
/// erasure ends by going through the kind's records. It answers for its own, and only helps with those of others.
struct ErasedPage: Codable {
    let keys: [String]
    /// In milliseconds since 1970.
    let recordedAt: UInt64
    /// See ``BulkErasure/owner``. ProcessHub 1.5 writes none, and every erasure answers for such a record.
    let owner: UInt64?
    /// The run that has tried these entities in vain, and has reported them.
    let failedIn: UInt64?

    init(_ ids: [ChildID], owner: UInt64, failedIn: UInt64? = nil) {
        keys = ids.compactMap { $0.entityName?.key }
        recordedAt = Clock.wallMilliseconds()
        self.owner = owner
        self.failedIn = failedIn
    }

    /// Whether an erasure answers for it. That of a whole kind answers for all.
    func belongs(to erasure: BulkErasure) -> Bool {
        erasure.terms.conditions.isEmpty || owner ?? erasure.owner == erasure.owner
    }
}

extension Hub {
    /// Goes through the records up to the next that the erasure answers for.
    func finishPages<E>(_ erasure: BulkErasure, as run: UInt64, after position: String?, _ reader: EntityReader<E>)
        async throws -> BulkPage
    {
        let kind = reader.table.set.kind
        let reported = try await recorded(of: kind) { $0.failedIn == run }
        let helpsUntil = Clock.elapsed().advanced(by: BulkLimits.othersTime)
        var (step, details) = (BulkPage(), BulkDetails())
        for (name, page) in try await erasedPages(of: kind) where name.rawValue > position ?? "" && page.failedIn != run
        {
            let ids = page.keys.map { ChildID(entity: $0, of: kind) }.filter { !reported.contains($0) }
            let isOwn = page.belongs(to: erasure)
            guard !erasure.isPreview, isOwn || Clock.elapsed() < helpsUntil else {
                details.unfinished += ids.count
                continue
            }
            let terms = isOwn ? erasure : BulkErasure(QueryTerms())
            let (erased, failed) = try await eraseEach(ids, terms, waits: isOwn) { id in
                try await self.isLeft(id, since: page.recordedAt, reader)
            }
            details.finished += erased.count
            // Keep the record while its own run may still be on the way to the entities that exist.
            let age = Duration.milliseconds(
                Int64(clamping: Clock.wallMilliseconds()) - Int64(clamping: page.recordedAt))
            if failed.isEmpty, erased.count == ids.count || page.failedIn != nil || age > BulkLimits.abandonedPage {
                try await delete(page: name)
            }
            guard isOwn else {
                details.unfinished += failed.count
                continue
            }
            (step.failures, step.next) = (failed.map(BulkFailure.init), name.rawValue)
            break
        }
        step.details = details
        return step
    }

    /// Whether a recorded entity is gone. One that exists was never stopped, or is a new one, and only a query may
    /// choose it again. A new one loses the history of its predecessor.
    ///
    /// - Throws: if a new one has other data that may be its predecessor's.
    private func isLeft<E>(_ id: ChildID, since time: UInt64, _ reader: EntityReader<E>) async throws -> Bool {
        guard try await reader.exists(id) else { return true }
        guard let history = runtime.histories.stored,
            let stop = try await usingStore({ try await history.stop(of: id, since: time &* 1_000_000) })
        else { return false }
        guard try await !hasLeftovers(of: id) else {
            let why = "\(id) was half erased, and has started again beside its old data: erase it by its id"
            throw HubError(.refused, why, outcome: .notExecuted)
        }
        try await usingStore { try await history.delete(from: stop) }
        return false
    }

    /// The entities of some records.
    func recorded(of kind: ProcessKind, where isChosen: (ErasedPage) -> Bool) async throws -> Set<ChildID> {
        let own = try await erasedPages(of: kind).filter { isChosen($0.page) }
        return Set(own.flatMap(\.page.keys).map { ChildID(entity: $0, of: kind) })
    }

    private func erasedPages(of kind: ProcessKind) async throws -> [(name: ChildID, page: ErasedPage)] {
        guard let storage = runtime.storage else { return [] }
        let prefix = Self.prefix(ofPagesOf: kind)
        var all: [(name: ChildID, page: ErasedPage)] = []
        var last = ChildID(prefix)
        while let page = try await usingStore({ try await storage.page(of: recordsHub, after: last, limit: 64) }) {
            let own = page.prefix { $0.key.child.rawValue.utf8.starts(with: prefix.utf8) }
            all += try own.filter { !$0.value.isEmpty }.map {
                ($0.key.child, try runtime.calls.codec.decode(ErasedPage.self, from: $0.value))
            }
            guard own.count == page.count, let end = own.last else { break }
            last = end.key.child
        }
        return all
    }

    /// Stores a record, and returns its name.
    @discardableResult
    func write(_ page: ErasedPage, of kind: ProcessKind) async throws -> ChildID {
        let name = ChildID(Self.prefix(ofPagesOf: kind) + String(UInt64.random(in: 0 ... .max), radix: 16))
        guard let storage = runtime.storage else { return name }
        let record = record(name, version: 1, try runtime.calls.codec.encode(page))
        _ = try await usingStore { try await storage.reader.inTime { try await storage.store.write([record]) } }
        return name
    }

    func delete(page name: ChildID) async throws {
        guard let storage = runtime.storage else { return }
        let tombstone = record(name, version: 2, [])
        try await usingStore { try await storage.reader.inTime { try await storage.store.remove([tombstone]) } }
    }

    private var recordsHub: HubID { StoredForm.erasedPages(of: id) }

    private static func prefix(ofPagesOf kind: ProcessKind) -> String {
        String(XXHash64.hash(kind.rawValue), radix: 16) + "\t"
    }

    private func record(_ name: ChildID, version: UInt8, _ value: [UInt8]) -> StoredRecord {
        StoredRecord(key: .init(hub: recordsHub, part: .child, child: name), version: [version], value: value)
    }
}
