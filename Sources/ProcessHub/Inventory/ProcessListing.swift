// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import HubWire
internal import Synchronization

/// Lists every process of a hub page by page, for operators and backups, without waking any. It merges the registry with
/// the stores. The *head* of a state is its metadata without its bytes, which is enough for most listings.
/// A *copy* is one saved state. A store is either shared by all nodes, or a directory on each.
final class ProcessListing: HubPart {
    let parts: HubParts
    let inquiries: StoreInquiries
    /// How many listings have begun, and the cached ids for the next pages of the last one.
    private let state = Mutex<(listings: Int, listedAhead: ListedAhead?)>((0, nil))
    /// By the type of their entities.
    let directoryIndexes = Mutex<[ObjectIdentifier: DirectoryIndex]>([:])

    init(_ parts: HubParts, _ inquiries: StoreInquiries) { (self.parts, self.inquiries) = (parts, inquiries) }

    struct ListedProcess {
        let child: Child
        let isAsleep: Bool
        /// The state that a wake would choose.
        let copy: FoundCopy?
    }

    struct Page {
        var all: [ListedProcess] = []
        /// The processes that a backup must leave out, because their newest states cannot be read.
        var unreadable: [ChildID] = []
        /// The id to continue after; `nil` at the end.
        var next: ChildID?
    }

    /// The next processes by id. A page may be empty before the end.
    ///
    /// - Parameter withStates: `true` for a backup, which gets whole states and only what a full restart would bring
    ///   back. Otherwise only the heads of states are read, and processes that are not stored are included.
    func page(after last: ChildID?, withStates: Bool) async throws(HubError) -> Page {
        try await whenInformed()
        var pages = StatePages()
        var recorded = [ChildID: Child]()
        if withStates {
            let records = try await desired(after: last)
            pages.add(ids: records.map(\.key.child))
            if storage?.isShared == true { recorded = running(in: records) }
        } else {
            pages.add(ids: awakeIDs(after: last))
        }
        if storage != nil {
            try await checkReplicaStores()
            let question = StoreInquiry(withStates ? .page : .heads, about: last.map { [$0] } ?? [])
            for page in try await inquiries.askStores(question) { pages.add(page) }
        }
        var listing = Page(next: pages.horizon)
        for (id, states) in pages.merged {
            let stored = StoredCopies(states)
            let awake = (isKnown(id) ? child(id) : nil) ?? recorded[id]
            let child = awake ?? stored.winner?.child
            if withStates, child.map(isBackedUp) == false { continue }
            if withStates, stored.isUnreadable, child != nil || stored.mayBeAsleep {
                listing.unreadable.append(id)
            } else if let child {
                listing.all.append(ListedProcess(child: child, isAsleep: awake == nil, copy: stored.winner))
            }
        }
        return listing
    }

    /// The next page of ids from the registry. A first page drops the cached ``ListedAhead``, so that a listing has
    /// every process that existed when it began.
    private func awakeIDs(after last: ChildID?) -> [ChildID] {
        let all = (0..<calls.table.partCount).lazy.flatMap { self.calls.table.registryEntries(of: self.id, inPart: $0) }
            .map(\.id)
        let (known, listings) = state.withLock { state in
            if last == nil { state.listings += 1 }
            return (state.listedAhead.take(), state.listings)
        }
        guard let last else { return StatePages.first(Limits.storePage, of: all, after: nil) }
        let now = Clock.elapsed()
        let ahead = known?.advanced(to: last, at: now) ?? ListedAhead(all, after: last, at: now)
        let page = ahead.page
        state.withLock { if $0.listings == listings, page.count == Limits.storePage { $0.listedAhead = ahead } }
        return page
    }

    /// The children that these stored registry entries say should run. A shared store also has the entries of nodes
    /// that are unreachable.
    func running(in records: [StoredRecord]) -> [ChildID: Child] {
        var children: [ChildID: Child] = [:]
        for record in records {
            guard case .running(let child, _)? = (try? StoredForm.desiredEntry(from: record.value))?.content else {
                continue
            }
            children[record.key.child] = child
        }
        return children
    }

    /// A page of the registry's stored entries, which say which children should run.
    private func desired(after last: ChildID?) async throws(HubError) -> [StoredRecord] {
        let storage = try ownStorage
        do {
            return try await storage.page(of: id, after: last) ?? []
        } catch {
            throw HubError(.notStored, "the store cannot be read: \(error)", outcome: .notExecuted)
        }
    }

    /// With a directory on each node, throws while members that may have the only copies of some states are missing. It
    /// tests that by looking up an id that does not exist, which fails whenever a wake would.
    func checkReplicaStores() async throws(HubError) {
        guard storage?.isShared == false else { return }
        let nobody = ChildID("\(UInt64.random(in: 0 ... .max))")
        guard areFormerMembersBack else {
            throw HubError(.notStored, "members that may have states are not back yet", outcome: .notExecuted)
        }
        if case .unreachable(let why) = await durability.find({ .lookupAsked($0, nobody) }) {
            throw HubError(.notStored, "some process may be missed: \(why)", outcome: .notExecuted)
        }
    }

    /// Whether the stores return a state that cannot be decoded. It is `false` if a store merely fails to answer.
    func isDamaged(_ child: ChildID) async -> Bool {
        guard let storage else { return false }
        if storage.isShared { return (try? await storage.load([child], known: [:]))?.faults[child] != nil }
        // Check twice, because an outage may end between the failed lookup and the question to the stores.
        for _ in 1...2 {
            guard case .unreachable = await durability.find({ .lookupAsked($0, child) }),
                (try? await checkReplicaStores()) != nil, (try? await heads(of: [child])) != nil
            else { return false }
        }
        return true
    }

    /// The heads that all stores have for these processes.
    func heads(of ids: [ChildID]) async throws(HubError) -> [ChildID: StoredCopies] {
        var states: [StoredState] = []
        for first in stride(from: 0, to: ids.count, by: Limits.storePage) {
            let question = StoreInquiry(.find, about: ids[first...].prefix(Limits.storePage))
            states += try await inquiries.askStores(question).joined()
        }
        return Dictionary(grouping: states, by: \.child).mapValues(StoredCopies.init)
    }
}

// Full scans, for the queries that no index answers. The states of a kind come from the stores or, in a hub without a
// store, from the running instances.

extension ProcessListing {
    typealias Scanned = (id: ChildID, records: [StoredState])

    /// The next stored entities of a kind by id. A page may be empty before the end, where `next` is `nil`.
    func storedEntities(of kind: ProcessKind, after last: ChildID?) async throws(HubError) -> (
        all: [Scanned], next: ChildID?
    ) {
        try await checkReplicaStores()
        // An entity's id is `kind:name`. In ASCII, `9` comes just before the colon and `;` just after, so these bounds
        // enclose all ids of the kind.
        let start = ChildID("\(kind.rawValue)9\u{10FFFF}")
        let end = ChildID("\(kind.rawValue);")
        var pages = StatePages()
        for page in try await inquiries.askStores(StoreInquiry(.page, about: [last ?? start])) { pages.add(page) }
        let all = pages.merged.filter { $0.id.entityName?.kind == kind && $0.states.contains { !$0.value.isEmpty } }
        return (all.map { ($0.id, $0.states) }, pages.horizon.flatMap { $0 < end ? $0 : nil })
    }

    /// The answer to ``StoreInquiry/Topic/entities``.
    func knownEntities(of kind: ProcessKind) -> [KnownEntity] {
        calls.table.registryEntries(of: id).filter { $0.kind == kind && $0.id.entityName?.kind == kind }.map {
            KnownEntity(id: $0.id, epoch: $0.host?.epoch.bytes ?? [], host: $0.host?.node)
        }
    }

    /// The entities of a kind in a hub without a store, with their hosts. It asks all members, because this one may
    /// not have heard yet of an entity that has answered a call.
    func awakeEntities(of kind: ProcessKind) async throws(HubError) -> [ChildID: NodeName?] {
        let rows = try await inquiries.askMembers(StoreInquiry(.entities, [EntitiesQuestion(kind: kind).row]))
        let known = rows.map { ($0.child, KnownEntity(row: $0)) }
        return Dictionary(known) { $0.epoch.lexicographicallyPrecedes($1.epoch) ? $1 : $0 }.mapValues(\.host)
    }

    /// The current states of these running entities. An instance that is busy or has left its host is omitted.
    func liveStates(of entities: some Sequence<(id: ChildID, host: NodeName)>) async throws(HubError) -> [Scanned] {
        try await inquiries.ask(entities.map { ($0.host, StoreInquiry(.live, about: [$0.id])) }).joined().map {
            ($0.child, [$0])
        }
    }
}
