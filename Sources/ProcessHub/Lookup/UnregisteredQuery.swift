// SPDX-License-Identifier: Apache-2.0

package import HubCore

/// Asks a node for a page of its unregistered entities.
package struct UnregisteredQuery: Codable, Sendable {
    /// The ids to look up; `nil` for all.
    package var ids: [ChildID]?
    /// Selects one kind, ignoring case.
    package var kind: String?
    /// A part of the id, in lower case.
    package var search: String?
    package var after: ChildID?
    package var limit = Self.longestPage

    /// This many ids of the maximum length fit into one answer.
    static var longestPage: Int { 1_024 }

    package init() {}

    struct Row: Codable, Sendable {
        let id: ChildID
        let kind: ProcessKind
        let epoch: Epoch?
    }

    struct Page: Codable, Sendable {
        /// The first matches after `after`, sorted by id.
        var rows: [Row] = []
        /// The number of all matches, including those before `after`.
        var total = 0
    }

    func page(of hub: HubID, in table: ReadTable) -> Page {
        var page = Page()
        let limit = min(max(limit, 1), Self.longestPage)
        let (kind, search) = (kind?.lowercased(), search.map(TextSearch.init))
        func add(_ entries: [RegistryEntry]) {
            let last = page.rows.count == limit ? page.rows.last?.id : nil
            for entry in entries where entry.isUnregistered {
                if let kind, entry.kind.rawValue.lowercased() != kind { continue }
                if let search, !search.matches(entry.id.rawValue) { continue }
                page.total += 1
                // Skip ids of earlier pages, and ids beyond the end of a page that is already full.
                if entry.id <= after ?? "" || entry.id > last ?? entry.id { continue }
                page.rows.append(Row(id: entry.id, kind: entry.kind, epoch: entry.host?.epoch))
            }
            page.rows = Array(page.rows.sorted { $0.id < $1.id }.prefix(limit))
        }
        if let ids {
            add(ids.compactMap { table.registryEntry(ProcessID(hub: hub, child: $0)) })
        } else {
            for part in 0..<table.partCount { add(table.unregisteredEntries(of: hub, inPart: part)) }
        }
        return page
    }
}
