// SPDX-License-Identifier: Apache-2.0

internal import HTTPTypes
internal import ProcessHub

// Finds and lists sleeping processes, which exist only in a store, for the admin API. Nothing here wakes one.

extension KnownHubs {
    /// Finds a process and its hub, in the registry or else in a store.
    func findAwakeOrAsleep(_ id: ChildID, in name: HubID?) async throws -> (Hub, ShownProcess) {
        let hubs = try named(name)
        // An awake entity may be known only to its host, so have it added to the registry first.
        for hub in hubs { await hub.register([id]) }
        guard hubs.allSatisfy({ $0.knownChild(id) == nil }) else { return try await find(id, in: name) }
        var found: [(Hub, ShownProcess)] = []
        for hub in hubs where hub.hasStore {
            if let sleeper = try await hub.sleeper(id) { found.append((hub, ShownProcess(sleeper, in: hub.id))) }
        }
        guard found.count < 2 else {
            let names = found.map(\.1.hub).joined(separator: ", ")
            throw AdminFault(.conflict, "severalHubs", "several hubs store \(id): set ?hub= to one of \(names)")
        }
        if let first = found.first { return first }
        return try await find(id, in: name)
    }
}

extension ShownProcess {
    init(_ sleeper: StoredProcess, in hub: HubID) {
        self.init(
            id: sleeper.id.rawValue, kind: sleeper.child.kind.rawValue, hub: hub.rawValue, node: nil,
            epoch: sleeper.epoch.map { "\($0)" }, state: .asleep, failures: 0, tags: sleeper.child.tags.sorted(),
            metadata: sleeper.child.metadata.mapValues(JSONValue.init))
    }
}

extension ProcessQuery {
    /// How long one request reads the stores. A page may therefore be short, or even empty, before the end.
    private static let searchTime = Duration.seconds(10)

    /// Lists a page of sleeping processes. They are not counted anywhere, so the total is that of this page.
    func sleepers(in hubs: KnownHubs) async throws -> ProcessesAnswer {
        let stored = try hubs.named(hub).filter(\.hasStore)
        let end = ContinuousClock.now + Self.searchTime
        guard node == nil else { return ProcessesAnswer(processes: [], next: nil, total: 0) }
        var found = [ShownProcess]()
        var last = after
        repeat {
            // Each hub's page ends at another id. `horizon` is the lowest, up to which all hubs have been read.
            var (page, horizon): ([(process: StoredProcess, hub: HubID)], ChildID?) = ([], nil)
            for hub in stored {
                let (all, next) = try await hub.storedPage(after: last)
                page += all.filter { $0.isAsleep && matches($0.child) }.map { ($0, hub.id) }
                if let next { horizon = min(horizon ?? next, next) }
            }
            found += page.filter { $0.process.id <= horizon ?? "" }.sorted {
                ($0.process.id, $0.hub) < ($1.process.id, $1.hub)
            }
            .map { ShownProcess($0.process, in: $0.hub) }
            last = horizon
        } while last != nil && found.count <= limit && .now < end
        if found.count > limit {
            let cut = ChildID(found[limit - 1].id)
            found.removeAll { ChildID($0.id) > cut }
            last = cut
        }
        return ProcessesAnswer(processes: found, next: last?.rawValue, total: found.count)
    }

    private func matches(_ child: Child) -> Bool {
        if let kind, child.kind.rawValue.lowercased() != kind.lowercased() { return false }
        if let tag, !child.tags.contains(tag) { return false }
        return search?.matches(child.id, child.tags, child.metadata) ?? true
    }
}
