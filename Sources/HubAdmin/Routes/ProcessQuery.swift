// SPDX-License-Identifier: Apache-2.0

internal import ProcessHub

/// The filters and pagination of a process listing.
struct ProcessQuery: Hashable, Sendable {
    var hub: HubID?
    var kind: String?
    var node: NodeName?
    var tag: String?
    var search: TextSearch?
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
        search = request["search"].map(TextSearch.init)
        after = request["after"].map { ChildID($0) }
        if let text = request["state"] {
            guard let known = ProcessState(rawValue: text) else {
                let states = ProcessState.allCases.map(\.rawValue).joined(separator: ", ")
                throw AdminFault.bad("\"state\" must be one of \(states)")
            }
            state = known
        }
        limit = try request.number("limit", in: 1...AdminLimits.longestPage) ?? limit
    }

    /// Lists a page of matching processes. The registry is scanned part by part, and `found` is trimmed on the way, so
    /// that memory stays bounded.
    func answer(from hubs: KnownHubs) async throws -> ProcessesAnswer {
        var found = [(RegistryEntry, HubID)]()
        var total = 0
        // Once `found` has been trimmed, ids above this one cannot be on the page.
        var last = ChildID?.none
        var silent: String?
        for hub in try hubs.named(hub) {
            for part in 0..<(isIndexed(in: hub) ? 1 : hub.partCount) {
                for entry in candidates(in: hub, part) where matches(entry) {
                    total += 1
                    if after.map({ $0 < entry.id }) ?? true, last.map({ entry.id <= $0 }) ?? true {
                        found.append((entry, hub.id))
                    }
                    if found.count > 2 * (limit + AdminLimits.pageLength) { last = trim(&found) }
                }
                try Task.checkCancellation()
                await Task.yield()
            }
            // Add the running entities that are in no registry but their host's. None of them has tags or is failing,
            // or all members would know it, so skip this if the query asks for a tag or for another state.
            guard tag == nil, state ?? .running == .running else { continue }
            var query = UnregisteredQuery()
            query.kind = kind
            query.search = search?.text
            query.after = after
            query.limit = limit + 1
            let others = await hub.unregistered(query, on: node)
            let known = Set(found.filter { $1 == hub.id }.map(\.0.id))
            found += others.entries.filter { !known.contains($0.id) }.map { ($0, hub.id) }
            total &+= others.total
            silent = silent ?? others.silent?.rawValue
        }
        var answer = page(of: found, total: total)
        answer.silent = silent
        return answer
    }

    /// Trims `found` to one page and the id after it, which shows that more follow.
    ///
    /// - Returns: that id.
    private func trim(_ found: inout [(RegistryEntry, HubID)]) -> ChildID? {
        let ids = Set(found.map(\.0.id)).sorted()
        guard ids.count > limit else { return nil }
        found.removeAll { ids[limit] < $0.0.id }
        return ids[limit]
    }

    /// Whether the hub can look the matches up directly, so that one pass replaces the scan of all parts.
    private func isIndexed(in hub: Hub) -> Bool {
        tag != nil || (state == .failing && hub.quarantinesOfMembers.isEmpty)
    }

    /// Uses the hub's lookup by tag or failure where possible, to avoid a full scan.
    private func candidates(in hub: Hub, _ part: Int) -> [RegistryEntry] {
        if let tag { return hub.knownChildren(tagged: tag) }
        return isIndexed(in: hub) ? hub.failingChildren(atMost: .max) : hub.children(inPart: part)
    }

    func matches(_ entry: RegistryEntry) -> Bool {
        if let kind, entry.kind.rawValue != kind, entry.kind.rawValue.lowercased() != kind.lowercased() { return false }
        if let node, !entry.hosts.contains(where: { $0.node == node }) { return false }
        if let state, ProcessState(entry) != state { return false }
        return search?.matches(entry.id, entry.tags, entry.metadata) ?? true
    }

    /// Pages by id. Processes of different hubs with the same id stay on one page, which may then exceed the limit.
    private func page(of found: [(RegistryEntry, HubID)], total: Int) -> ProcessesAnswer {
        let rest = found.sorted { ($0.0.id, $0.1) < ($1.0.id, $1.1) }
        var end = min(limit, rest.count)
        while end > 0, end < rest.count, rest[end].0.id == rest[end - 1].0.id { end += 1 }
        return ProcessesAnswer(
            processes: rest[..<end].map { ShownProcess($0.0, in: $0.1) },
            next: end < rest.count ? rest[end - 1].0.id.rawValue : nil, total: total)
    }
}

extension TextSearch {
    /// An item of metadata counts as the text `key=value`.
    func matches(_ id: ChildID, _ tags: Set<String>, _ metadata: [String: MetadataValue]) -> Bool {
        if matches(id.rawValue) || tags.contains(where: matches) { return true }
        let spansBoth = text.utf8.contains(UInt8(ascii: "="))
        return metadata.contains { key, value in
            spansBoth ? matches("\(key)=\(value.words)") : matches(key) || matches(value.words)
        }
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
