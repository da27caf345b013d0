// SPDX-License-Identifier: Apache-2.0

package import HubCore

// Where queries begin: for programs, and for operators, who know the names of a kind and its fields, and no types.

extension Hub {
    /// A query for the entities of a kind, awake or asleep. It wakes none.
    ///
    /// See <doc:Queries>.
    public func query<E: Entity>(_ type: E.Type) -> Query<E> { Query(runtime: runtime) }
}

/// An entity that an operator has found.
package struct ListedEntity: Sendable {
    package let id: ChildID
    /// `nil` unless it is awake.
    package var node: NodeName?
    /// Its state and the values of its fields, if they were asked for.
    package let contents: (state: any Encodable & Sendable, fields: [FieldValue])?
}

extension Hub {
    /// Returns the queryable fields of a kind; `nil` unless it is a kind of entity.
    package func fields(of kind: ProcessKind) -> [FieldShape]? {
        node.calls.kinds.plan(of: kind)?.entity.map { $0.fields?.shapes ?? [] }
    }

    /// Returns how many stored entities of the kind lacked index entries when this node last looked.
    package func fieldGaps(of kind: ProcessKind) -> Int { runtime.fields.gaps(of: kind) }

    /// Runs a query, and adds the node on which each match is awake. Entities that cannot be read are left out and
    /// counted.
    package func find(_ kind: ProcessKind, _ terms: QueryTerms, withStates: Bool) async throws(HubError) -> (
        page: QueryPage<ListedEntity>, count: Int
    ) {
        guard let type = node.calls.kinds.plan(of: kind)?.type as? any Entity.Type else {
            throw HubError(.invalidConfiguration, "\(kind) is no entity", outcome: .notExecuted)
        }
        var found = try await find(type, terms, withStates: withStates)
        let unregistered = await unregistered(among: found.page.items.map(\.id)).entries
        let hosts = Dictionary(unregistered.map { ($0.id, $0.host) }) { first, _ in first }
        for (index, item) in found.page.items.enumerated() {
            found.page.items[index].node = (knownChild(item.id)?.host ?? hosts[item.id] ?? nil)?.node
        }
        return found
    }

    private func find<E: Entity>(_ type: E.Type, _ terms: QueryTerms, withStates: Bool) async throws(HubError) -> (
        page: QueryPage<ListedEntity>, count: Int
    ) {
        let reader = try EntityReader(type, in: runtime)
        let result = try await QueryRun(terms, reader, in: runtime, wantsStates: withStates, allowsGaps: true)
            .result(within: Limits.queryDeadline)
        let items = result.items.map { key, contents in
            ListedEntity(
                id: ChildID(entity: key, of: reader.table.set.kind), contents: contents.map { ($0.state, $0.values) })
        }
        let page = QueryPage(items: items, next: result.next.map(QueryCursor.init), unreadable: result.unreadable)
        return (page, result.count)
    }
}
