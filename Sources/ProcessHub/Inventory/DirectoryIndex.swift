// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores

/// Keeps this node's ``FieldCache`` of one kind current, in a hub with a directory on each node.
///
/// The first query reads all states. Each later one asks the directories which states have changed, and reads only
/// those. A change of the members can change which copy of any state is the newest, so all are then read again. Nothing
/// is stored, and a node that runs no query pays nothing.
actor DirectoryIndex {
    private var cache: FieldCache
    /// The entities whose states could not be read. Each query tries them itself.
    private var unreadable: Set<ChildID> = []
    /// The cache has all changes of each member's directory up to its mark.
    private var marks: [NodeName: ChangeLog.Mark] = [:]
    /// Updates run one after the other. All queries that arrive meanwhile share the next one.
    private var lastUpdate: Task<Bool, any Error>?
    private var hasLastUpdateBegun = true

    init(of fields: FieldSet) { cache = FieldCache(of: fields) }

    /// Passes the entities to a machine, with every change that was saved before this call.
    ///
    /// - Returns: the machine and the entities that it still has to read; `nil` if a member cannot list its changes.
    func feed<E, Payload>(
        _ machine: QueryMachine<Payload>, _ payload: Payload, _ reader: EntityReader<E>, _ listing: ProcessListing
    ) async throws -> (machine: QueryMachine<Payload>, unread: [ChildID])? {
        if exchange(&hasLastUpdateBegun, with: false) {
            // The task outlasts a query that gives up, so that the next one need not begin again. It ends with the hub.
            lastUpdate = Task { [previous = lastUpdate] in
                _ = await previous?.result
                hasLastUpdateBegun = true
                return try await update(EntityReader(E.self, in: reader.hub), listing)
            }
        }
        guard try await lastUpdate?.value == true else { return nil }
        try Task.checkCancellation()
        var machine = machine
        cache.feed(&machine, payload)
        return (machine, unreadable.sorted())
    }

    private func update<E>(_ reader: EntityReader<E>, _ listing: ProcessListing) async throws -> Bool {
        try await listing.checkReplicaStores()
        let members = Set(listing.members.map(\.name))
        guard let changes = try await listing.changes(on: members, after: marks) else { return false }
        let kind = reader.table.set.kind
        guard members == Set(marks.keys), let changed = changes.children else {
            guard try await readAll(reader, listing, on: members) else { return try await update(reader, listing) }
            marks = changes.marks
            return true
        }
        let own = changed.filter { $0.entityName?.kind == kind }.sorted()
        for first in stride(from: 0, to: own.count, by: Limits.scanBatch) {
            let ids = Array(own[first...].prefix(Limits.scanBatch))
            let states = Dictionary(grouping: try await listing.storedStates(of: ids, on: members), by: \.child)
            for id in ids {
                let (values, isReadable) = await Self.values(of: id, in: states[id] ?? [], reader)
                cache.set(values, of: id)
                if isReadable { unreadable.remove(id) } else { unreadable.insert(id) }
            }
            try check(count: cache.count + unreadable.count, kind, listing)
        }
        marks = changes.marks
        return true
    }

    /// Replaces the cache, and returns `true`, unless the members change meanwhile.
    private func readAll<E>(_ reader: EntityReader<E>, _ listing: ProcessListing, on members: Set<NodeName>)
        async throws -> Bool
    {
        let kind = reader.table.set.kind
        var (all, unread) = (FieldCache(of: reader.table.set), Set<ChildID>())
        var last: ChildID?
        repeat {
            let page = try await listing.storedEntities(of: kind, after: last)
            guard members == Set(listing.members.map(\.name)) else { return false }
            for (id, records) in page.all {
                let (values, isReadable) = await Self.values(of: id, in: records, reader)
                all.set(values, of: id)
                if !isReadable { unread.insert(id) }
            }
            try check(count: all.count + unread.count, kind, listing)
            last = page.next
        } while last != nil
        (cache, unreadable) = (all, unread)
        return true
    }

    private static func values<E>(of id: ChildID, in records: [StoredState], _ reader: EntityReader<E>) async -> (
        values: [FieldValue]?, isReadable: Bool
    ) {
        do { return (try await reader.contents(of: id, in: records)?.values, true) } catch { return (nil, false) }
    }

    private func check(count: Int, _ kind: ProcessKind, _ listing: ProcessListing) throws(HubError) {
        if listing.isOver { throw HubError(.nodeStopped, "hub \(listing.id) has ended", outcome: .notExecuted) }
        guard count > Limits.cachedEntities else { return }
        let why = "directories can search \(Limits.cachedEntities) entities of a kind: use the PostgreSQL store"
        throw HubError(.tooLarge, "a query of \(kind): \(why)", outcome: .notExecuted)
    }
}
