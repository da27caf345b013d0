// SPDX-License-Identifier: Apache-2.0

package import HubCore
internal import HubStores
internal import HubWire

// Erases the matches of a query, a page at a time. An erasure begins with a stop, after which no query finds the entity,
// although its history or its dead letters may be left. So each page of keys is first recorded in the store, and the
// record is deleted when they are erased. Every erasure of the kind ends by finishing the records that remain.
extension Hub {
    /// The record of a page.
    private struct ErasedPage: Codable {
        var keys: [String]
        /// In milliseconds since 1970.
        var recordedAt: UInt64
    }

    /// Erases one page of matches.
    package func erasePage(of kind: ProcessKind, _ terms: QueryTerms) async throws -> BulkPage {
        try await erasePage(of: entityType(of: kind), terms)
    }

    func erasePage<E: Entity>(of type: E.Type, _ terms: QueryTerms) async throws -> BulkPage {
        try TransactionScope.refuseStop()
        let reader = try EntityReader(type, in: runtime)
        let kind = reader.table.set.kind
        var terms = terms
        terms.limit = BulkLimits.erasedPage
        let found = try await matches(terms, reader, withStates: false)
        let page = ErasedPage(keys: found.items.map(\.key), recordedAt: Clock.wallMilliseconds())
        if page.keys.isEmpty { return BulkPage(count: 0, next: found.next) }
        let name = ChildID(Self.prefix(ofPagesOf: kind) + String(UInt64.random(in: 0 ... .max), radix: 16))
        if let storage = runtime.storage {
            let record = record(name, version: 1, try runtime.calls.codec.encode(page))
            _ = try await usingStore { try await storage.reader.inTime { try await storage.store.write([record]) } }
        }
        let query = try QueryMachine<Bool>(terms, of: reader.table.set)
        let count = try await eraseEach(page.keys, reader) { query.accepts($0) }
        try await deleteRecord(name)
        return BulkPage(count: count, next: found.next)
    }

    /// Finishes the erasure of the entities that interrupted runs have stopped, and returns how many it has checked.
    package func finishErasures(of kind: ProcessKind) async throws -> Int {
        try await finishErasures(of: entityType(of: kind))
    }

    func finishErasures<E: Entity>(of type: E.Type) async throws -> Int {
        guard let storage = runtime.storage else { return 0 }
        let reader = try EntityReader(type, in: runtime)
        let prefix = Self.prefix(ofPagesOf: reader.table.set.kind)
        var last = ChildID(prefix)
        var count = 0
        while let record = try await usingStore({ try await storage.page(of: recordsHub, after: last, limit: 1) })?
            .first,
            record.key.child.rawValue.utf8.starts(with: prefix.utf8)
        {
            last = record.key.child
            guard !record.value.isEmpty else { continue }
            let page = try runtime.calls.codec.decode(ErasedPage.self, from: record.value)
            // An entity that exists was never stopped, or is a new one. Only a query may choose it again.
            let erased = try await eraseEach(page.keys, reader) { _ in false }
            count += erased
            // Keep the record while its own run may still be on the way to those.
            let age = Duration.milliseconds(
                Int64(clamping: Clock.wallMilliseconds()) - Int64(clamping: page.recordedAt))
            if erased == page.keys.count || age > BulkLimits.abandonedPage { try await deleteRecord(last) }
        }
        return count
    }

    /// Erases each entity that is gone already, or whose fields still match just then, and returns their number.
    private func eraseEach<E>(
        _ keys: [String], _ reader: EntityReader<E>, ifMatching matches: @escaping @Sendable ([FieldValue]) -> Bool
    ) async throws -> Int {
        try await count(keys, atOnce: BulkLimits.concurrency.erasures) { key in
            let id = ChildID(entity: key, of: reader.table.set.kind)
            do {
                let values = try await self.patiently { try await reader.savedContents(of: id)?.values }
                if let values, !matches(values) { return false }
            } catch let error as HubError where error.code == .undecodableResult {
                return false
            }
            try await self.patiently { try await self.erase(id) }
            return true
        }
    }

    private var recordsHub: HubID { StoredForm.erasedPages(of: id) }

    private static func prefix(ofPagesOf kind: ProcessKind) -> String {
        String(XXHash64.hash(kind.rawValue), radix: 16) + "\t"
    }

    private func record(_ name: ChildID, version: UInt8, _ value: [UInt8]) -> StoredRecord {
        StoredRecord(key: .init(hub: recordsHub, part: .child, child: name), version: [version], value: value)
    }

    private func deleteRecord(_ name: ChildID) async throws {
        guard let storage = runtime.storage else { return }
        let tombstone = record(name, version: 2, [])
        try await usingStore {
            try await storage.reader.inTime {
                if try await !storage.store.delete([tombstone]) { _ = try await storage.store.write([tombstone]) }
            }
        }
    }
}
