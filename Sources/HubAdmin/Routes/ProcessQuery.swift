// SPDX-License-Identifier: Apache-2.0

internal import ProcessHub

/// The filters and pagination of a process listing.
struct ProcessQuery: Hashable, Sendable {
    var hub: HubID?
    var kind: String?
    var node: NodeName?
    var tag: String?
    var search: String?
    var state: ProcessState?
    var limit = AdminLimits.pageLength
    /// The last id of the page before.
    var after: ChildID?

    static let names = ["hub", "kind", "node", "tag", "search", "state", "limit", "after"]

    init() {}

    init(_ request: AdminRequest) throws {
        hub = request.hub()
        kind = request["kind"]
        node = request["node"].map { NodeName($0) }
        tag = request["tag"]
        search = request["search"]?.lowercased()
        after = request["after"].map { ChildID($0) }
        if let text = request["state"] {
            guard let known = ProcessState(rawValue: text) else {
                let states = ProcessState.allCases.map(\.rawValue).joined(separator: ", ")
                throw AdminFault.bad("\"state\" must be one of \(states)")
            }
            state = known
        }
        if let text = request["limit"] {
            guard let number = Int(text), (1...AdminLimits.longestPage).contains(number) else {
                throw AdminFault.bad("\"limit\" must be 1 to \(AdminLimits.longestPage)")
            }
            limit = number
        }
    }

    func answer(from hubs: KnownHubs) throws -> ProcessesAnswer {
        let found = try hubs.named(hub).flatMap { hub in candidates(in: hub).filter(matches).map { ($0, hub.id) } }
        return page(of: found)
    }

    /// Uses the hub's lookup by tag or node where possible, to avoid a full scan.
    private func candidates(in hub: Hub) -> [RegistryEntry] {
        if let tag { return hub.tagged(tag) }
        if let node { return hub.children(on: node) }
        return hub.children()
    }

    func matches(_ entry: RegistryEntry) -> Bool {
        if let kind, entry.kind.rawValue != kind, entry.kind.rawValue.lowercased() != kind.lowercased() { return false }
        if let node, !entry.hosts.contains(where: { $0.node == node }) { return false }
        if let state, ProcessState(entry) != state { return false }
        guard let search else { return true }
        return entry.id.rawValue.lowercased().contains(search)
            || entry.tags.contains { $0.lowercased().contains(search) }
            || entry.metadata.contains { "\($0.key)=\($0.value.words)".lowercased().contains(search) }
    }

    /// Pages by id. Processes of different hubs with the same id stay on one page, which may then exceed the limit.
    private func page(of found: [(RegistryEntry, HubID)]) -> ProcessesAnswer {
        let rest = found.filter { entry, _ in after.map { $0 < entry.id } ?? true }
            .sorted { ($0.0.id, $0.1) < ($1.0.id, $1.1) }
        var end = min(limit, rest.count)
        while end > 0, end < rest.count, rest[end].0.id == rest[end - 1].0.id { end += 1 }
        return ProcessesAnswer(
            processes: rest[..<end].map { ShownProcess($0.0, in: $0.1) },
            next: end < rest.count ? rest[end - 1].0.id.rawValue : nil, total: found.count)
    }
}

extension MetadataValue {
    /// The text that searches match against.
    var words: String {
        switch self {
        case .string(let value): value
        case .integer(let value): "\(value)"
        case .double(let value): "\(value)"
        case .bool(let value): "\(value)"
        case .list(let values): values.map(\.words).joined(separator: " ")
        case .map(let values): values.map { "\($0.key)=\($0.value.words)" }.joined(separator: " ")
        }
    }
}
