// SPDX-License-Identifier: Apache-2.0

public import HubCore

// Lookups that also find unregistered entities. Each node has a registry of the hub's processes. But entities on a
// shared store may number millions, so normally only the node that hosts an entity lists it, and other nodes must ask
// for it.

extension Hub {
    /// Like ``knownChild(_:)``, but also finds an awake entity that only its host knows, without waking anything.
    ///
    /// - Parameter id: the child's id, such as `Cart:ada`.
    /// - Returns: `nil` if the child is asleep, or does not exist.
    /// - Throws: ``HubError/Code/partitioned`` if a member that may run it does not answer.
    public func locate(_ id: ChildID) async throws(HubError) -> RegistryEntry? {
        try id.validate()
        try await runtime.whenInformed()
        if let entry = knownChild(id) { return entry }
        let found = await unregistered(among: [id])
        if let entry = found.entries.first ?? knownChild(id) { return entry }
        try found.checkAnswered()
        return nil
    }

    /// Like ``knownChildren()``, but also asks all members for the awake entities that only their hosts know.
    ///
    /// An entity that moves meanwhile may be missed. For many entities, read the pages of
    /// ``stored(kind:after:limit:)``.
    ///
    /// - Throws: ``HubError/Code/partitioned`` if a member does not answer.
    public func allChildren() async throws(HubError) -> [RegistryEntry] {
        try await runtime.whenInformed()
        var all: [ChildID: RegistryEntry] = [:]
        for member in members {
            var query = UnregisteredQuery()
            repeat {
                let page = await unregistered(query, on: member.name, within: Limits.callDeadline)
                try page.checkAnswered()
                for entry in page.entries { all[entry.id] = entry }
                query.after = page.entries.count < query.limit ? nil : page.entries.last?.id
            } while query.after != nil
        }
        for entry in knownChildren() { all[entry.id] = entry }
        return Array(all.values)
    }

    package struct Unregistered {
        package var entries: [RegistryEntry] = []
        package var total = 0
        /// A member that did not answer, so that `entries` may be incomplete.
        package var silent: NodeName?

        func checkAnswered() throws(HubError) {
            guard let silent else { return }
            throw HubError(.partitioned, "node \(silent) does not say which entities it runs", outcome: .notExecuted)
        }
    }

    /// Asks the hosts to add these entities to every member's registry, until the entities sleep.
    package func register(_ ids: [ChildID]) async { await runtime.register(ids.filter { knownChild($0) == nil }) }

    /// Asks the other members which of these entities they run.
    func unregistered(among ids: [ChildID]) async -> Unregistered {
        var all = Unregistered()
        var query = UnregisteredQuery()
        var ids = ids.filter(runtime.mayRunUnregistered)[...]
        while !ids.isEmpty {
            query.ids = Array(ids.prefix(query.limit))
            ids = ids.dropFirst(query.limit)
            let part = await unregistered(query)
            all.entries = all.entries + part.entries
            all.silent = all.silent ?? part.silent
        }
        return all
    }

    /// Fetches one page of unregistered entities from every other member, or only from `member`.
    package func unregistered(_ query: UnregisteredQuery, on member: NodeName? = nil, within time: Duration? = nil)
        async
        -> Unregistered
    {
        guard runtime.hasUnregistered else { return Unregistered() }
        let asked = members.map(\.name).filter { $0 != node.name && $0 == member ?? $0 }
        let pages = await asked.concurrentMap { name -> (NodeName, UnregisteredQuery.Page?) in
            (name, try? await self.node.ask(name, .unlisted(self.id, query), within: time) as UnregisteredQuery.Page)
        }
        var found = Unregistered()
        for (name, page) in pages {
            if page == nil { found.silent = name }
            found.total &+= page?.total ?? 0
            for row in page?.rows ?? [] {
                let host = row.epoch.map { ChildHost(Route(node: name, epoch: $0)) }
                var entry = RegistryEntry(id: row.id, kind: row.kind, host: host)
                entry.isUnregistered = true
                found.entries.append(entry)
            }
        }
        return found
    }
}
