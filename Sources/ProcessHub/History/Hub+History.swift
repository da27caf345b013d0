// SPDX-License-Identifier: Apache-2.0

package import HubCore
internal import HubWire

#if canImport(FoundationEssentials)
    internal import FoundationEssentials
#else
    internal import Foundation
#endif

extension Hub {
    /// Reads an entity's changes, newest first, without waking it. See <doc:History>.
    ///
    /// - Parameters:
    ///   - type: the entity's kind.
    ///   - key: its name among the entities of that kind.
    ///   - cursor: the ``HistoryPage/next`` of the page before.
    ///   - limit: 1 to 1,000. A page of large states is shorter.
    /// - Throws: ``HubError``: ``HubError/Code/invalidConfiguration`` if the kind or the store keeps no history, or for
    ///   a wrong cursor or limit, and ``HubError/Code/notStored`` if the store fails.
    public func history<E: Entity>(of type: E.Type, _ key: String, after cursor: String? = nil, limit: Int = 50)
        async throws(HubError) -> HistoryPage<E.State>
    {
        let kind = try node.calls.kinds.register(type).kind
        return try await page(of: type, HistorySearch(.entity(ChildID(entity: key, of: kind))), cursor, limit)
    }

    /// Reads all that one release has changed in a kind, entity by entity.
    ///
    /// The other parameters and the errors are those of ``history(of:_:after:limit:)``.
    public func history<E: Entity>(of type: E.Type, release: String, after cursor: String? = nil, limit: Int = 50)
        async throws(HubError) -> HistoryPage<E.State>
    {
        var search = HistorySearch(.kind(try node.calls.kinds.register(type).kind))
        search.release = release
        return try await page(of: type, search, cursor, limit)
    }

    private func page<E: Entity>(of type: E.Type, _ search: HistorySearch, _ cursor: String?, _ limit: Int)
        async throws(HubError) -> HistoryPage<E.State>
    {
        guard E.history != nil else {
            let why = "\(E.kind) keeps no history: give it `static var history: Duration?`"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
        var search = search
        search.cursor = cursor
        search.limit = limit
        let reader = try EntityReader(type, in: runtime)
        var entries: [HistoryEntry<E.State>] = []
        let next = try await search.run(in: runtime) { step in
            func state(_ past: PastState?) async -> E.State? {
                if let past { await reader.state(past, of: step.child)?.value } else { nil }
            }
            entries.append(HistoryEntry(step, reader, before: await state(step.before), after: await state(step.after)))
            return true
        }
        return HistoryPage(entries: entries, next: next, endsInGap: try await endsInGap(search, reader))
    }

    /// Whether the entity's latest changes are missing from its history. Checked only for the first page of one entity.
    private func endsInGap(_ search: HistorySearch, _ reader: (any PastStateReader)?) async throws(HubError) -> Bool {
        guard case .entity(let child) = search.scope, search.cursor == nil,
            let newest = try await runtime.histories.read({ try await $0.steps(of: child, after: nil).first })
        else { return false }
        return await reader?.endsInGap(after: newest) == true
    }

    // MARK: For operators

    package func keepsHistory(of kind: ProcessKind) -> Bool { node.calls.kinds.plan(of: kind)?.entity?.history != nil }

    /// The paths of the kind's properties whose values are kept out of its history.
    package func secretProperties(of kind: ProcessKind) -> [String] {
        node.calls.kinds.plan(of: kind)?.entity?.secrets.paths ?? []
    }

    /// Whether calls should carry their origin, such as the user, because some kind records it in a history.
    package var namesOrigins: Bool { node.calls.kinds.keepHistory }

    /// Reads one page of a history as differences between JSON states, for operators. A kind that no longer keeps a
    /// history may still have old entries.
    package func changes(_ search: HistorySearch) async throws(HubError) -> (
        entries: [ShownChange], next: String?, endsInGap: Bool
    ) {
        let isKept = search.kind.map(keepsHistory) == true
        guard isKept || (runtime.histories.stored != nil && runtime.histories.areWhole) else { return ([], nil, false) }
        let reader = runtime.pastStateReader(of: search.kind)
        var entries: [ShownChange] = []
        let next = try await search.run(in: runtime) { step in
            let json = await step.json(by: reader)
            if let json, let path = search.property, json.before[path] == json.after?[path] { return false }
            let difference = json.map { StateDifference(from: $0.before, to: $0.after) }
            entries.append(ShownChange(child: step.child, entry: HistoryEntry(step, reader), difference: difference))
            return true
        }
        return (entries, next, try await endsInGap(search, reader))
    }
}

/// One history entry as operators see it: without typed states, and with the difference between them as JSON.
package struct ShownChange: Sendable {
    package let child: ChildID
    package let entry: HistoryEntry<Never>
    /// `nil` if the store has lost one of the states.
    package let difference: StateDifference?
}

extension HistoryEntry {
    fileprivate init(_ step: PastStep, _ reader: (any PastStateReader)?, before: State? = nil, after: State? = nil) {
        let change = step.change
        self.init(
            id: String(change.time), key: step.child.entityName?.key ?? step.child.rawValue,
            time: Date(timeIntervalSince1970: Double(change.time / 1_000_000) / 1_000),
            release: change.release.isEmpty ? nil : change.release,
            calls: change.calls.filter { $0.secret == nil }.map(HistoryCall.init),
            changedSecrets: step.changedSecrets(among: reader?.secrets ?? SecretProperties()),
            before: before, after: after, isStop: change.isStop, followsGap: step.followsGap)
    }
}
