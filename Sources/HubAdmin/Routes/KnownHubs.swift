// SPDX-License-Identifier: Apache-2.0

internal import HTTPTypes
internal import ProcessHub

/// Finds the hub that an admin request means, usually from the id of a process. A node may have several hubs, and a
/// request need not name one.
struct KnownHubs: Sendable {
    let node: Node

    /// Returns the hub of this name, or all hubs for `nil`.
    ///
    /// - Throws: ``AdminFault`` if the node has no hub of this name.
    func named(_ name: HubID?) throws -> [Hub] {
        guard let name else { return node.hubs }
        guard let hub = node.hubs.first(where: { $0.id == name }) else {
            let known = node.hubs.map(\.id.rawValue).joined(separator: ", ")
            throw AdminFault(.notFound, "unknownHub", "the node has no hub \"\(name)\"; it has \(known)")
        }
        return [hub]
    }

    /// Finds a child and its hub.
    func find(_ id: ChildID, in name: HubID?) async throws -> (Hub, ShownProcess) {
        let hubs = try named(name)
        // If no hub has the child in this node's registry, search further. Stop as soon as one has it.
        for hub in hubs where hubs.allSatisfy({ $0.knownChild(id) == nil }) { try await hub.search(id) }
        let found = hubs.compactMap { hub in hub.knownChild(id).map { (hub, ShownProcess($0, in: hub.id)) } }
        guard found.count < 2 else {
            let names = found.map { $0.0.id.rawValue }.joined(separator: ", ")
            throw AdminFault(.conflict, "severalHubs", "several hubs run \(id): set ?hub= to one of \(names)")
        }
        guard let first = found.first else {
            if let hub = hubs.first(where: { $0.awaitsRestore(of: id) }) { throw HubError(restoring: hub.id) }
            throw HubError(.unknownProcess, "process \(id) not found", outcome: .notExecuted)
        }
        return first
    }

    /// Finds the hub and the kind of a child without waking it.
    func kind(of id: ChildID, in name: HubID?) async throws -> (Hub, ProcessKind) {
        let hubs = try named(name)
        if hubs.allSatisfy({ $0.knownChild(id) == nil }) {
            for hub in hubs { if let kind = try await hub.kind(of: id) { return (hub, kind) } }
            if let kind = hubs.lazy.compactMap({ $0.kind(ofEntity: id) }).first {
                return try hub(running: kind.rawValue, named: name)
            }
        }
        let (hub, process) = try await find(id, in: name)
        return (hub, ProcessKind(process.kind))
    }

    /// Finds the hub of a child without waking it.
    func hub(of id: ChildID, in name: HubID?) async throws -> Hub {
        let hubs = try named(name)
        if hubs.allSatisfy({ $0.knownChild(id) == nil }) {
            for hub in hubs where try await hub.isAsleep(id) { return hub }
        }
        return try await find(id, in: name).0
    }

    /// Finds the hub in which to erase a child that may have stopped already. It never guesses among several.
    func hub(erasing id: ChildID, in name: HubID?) async throws -> Hub {
        let hubs = try named(name)
        if hubs.count == 1 { return hubs[0] }
        let possible = hubs.filter { $0.kind(ofEntity: id) != nil }
        if possible.count == 1 { return possible[0] }
        let names = (possible.isEmpty ? hubs : possible).map(\.id.rawValue).joined(separator: ", ")
        throw AdminFault(.conflict, "severalHubs", "several hubs may have data of \(id): set ?hub= to one of \(names)")
    }

    /// Finds the hub that runs a kind, falling back to a case-insensitive match of the kind's name.
    func hub(running name: String, named hub: HubID?) throws -> (Hub, ProcessKind) {
        let hubs = try named(hub)
        let all = hubs.flatMap { hub in hub.kinds.map { kind in (hub, kind) } }
        var found = all.filter { _, kind in kind.rawValue == name }
        if found.isEmpty { found = all.filter { _, kind in kind.rawValue.lowercased() == name.lowercased() } }
        guard let first = found.first else {
            let known = Set(all.map { _, kind in kind.rawValue }).sorted().joined(separator: ", ")
            throw AdminFault(
                .badRequest, "unknownKind", "this node does not know the kind \"\(name)\"; it knows \(known)")
        }
        guard found.count < 2 else {
            let names = found.map { hub, _ in hub.id.rawValue }.joined(separator: ", ")
            throw AdminFault(.conflict, "severalHubs", "several hubs run \(name): set ?hub= to one of \(names)")
        }
        return first
    }

    /// The response to a successful change.
    func changed(_ id: ChildID, in hub: Hub) -> ChangeAnswer {
        ChangeAnswer(process: hub.knownChild(id).map { ShownProcess($0, in: hub.id) })
    }
}

extension ShownProcess {
    init(_ entry: RegistryEntry, in hub: HubID) {
        self.init(
            id: entry.id.rawValue, kind: entry.kind.rawValue, hub: hub.rawValue, node: entry.host?.node.rawValue,
            epoch: entry.host.map { "\($0.epoch)" }, state: ProcessState(entry), failures: entry.failures,
            tags: entry.tags.sorted(), metadata: entry.metadata.mapValues(JSONValue.init),
            parent: entry.parent?.rawValue, hasGivenUp: entry.hasGivenUp ? true : nil)
        if entry.quarantine != nil { isQuarantined = true }
    }
}

extension ProcessState {
    init(_ entry: RegistryEntry) {
        self = entry.host != nil ? .running : entry.failures > 0 || entry.quarantine != nil ? .failing : .waiting
    }
}
