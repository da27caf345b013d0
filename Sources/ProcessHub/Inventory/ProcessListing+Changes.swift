// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import HubWire

// Asks the members' directories which states have changed, and reads given states from them. A ``DirectoryIndex`` needs
// both. This file also has the answers to those two requests.
extension ProcessListing {
    /// The states that have changed on any of these members since its mark, and the marks to go on from.
    ///
    /// - Returns: `children` is `nil` if any state may have changed. The result is `nil` if a member cannot tell.
    func changes(on members: Set<NodeName>, after marks: [NodeName: ChangeLog.Mark]) async throws -> (
        children: Set<ChildID>?, marks: [NodeName: ChangeLog.Mark]
    )? {
        var all: (children: Set<ChildID>?, marks: [NodeName: ChangeLog.Mark]) = ([], [:])
        for answer in await Array(members).concurrentResults({ ($0, try await self.changes(on: $0, after: marks[$0])) })
        {
            guard case (let member, let page?) = try answer.get() else { return nil }
            all.marks[member] = page.end
            if let children = page.children { all.children?.formUnion(children) } else { all.children = nil }
        }
        return all
    }

    private func changes(on member: NodeName, after mark: ChangeLog.Mark?) async throws -> ChangeLog.Page? {
        var (children, mark) = ([ChildID](), mark)
        while true {
            let question = StoreInquiry(.changes, mark.map { ChangeLog.Page(children: [], end: $0).rows } ?? [])
            guard let page = try await inquiries.askIfKnown(member, question).flatMap(ChangeLog.Page.init(rows:))
            else { return nil }
            guard let more = page.children else { return page }
            children += more
            if more.count < Limits.storePage { return ChangeLog.Page(children: children, end: page.end) }
            mark = page.end
        }
    }

    func answer(changesAfter question: [StoredState]) async throws -> [StoredState] {
        guard let directory = storage?.store as? any ChangeListing else { return [] }
        let mark = ChangeLog.Page(rows: question)?.end
        return try await ownStorage.reader.inTime { [id] in
            try await directory.changes(of: id, after: mark, limit: Limits.storePage).rows
        }
    }

    /// What the stores have of these processes, each state whole.
    ///
    /// - Parameter nodes: the members whose directories to read; `nil` for all.
    func storedStates(of ids: [ChildID], on nodes: Set<NodeName>? = nil) async throws -> [StoredState] {
        if try ownStorage.isShared { return try await ownStorage.storedStates(of: ids) }
        let answers = await (nodes.map(Array.init) ?? members.map(\.name)).concurrentResults { member in
            var rows: [StoredState] = []
            while rows.count < ids.count {
                let question = StoreInquiry(.states, about: ids[rows.count...].prefix(Limits.storePage))
                let more = try await self.inquiries.ask(member, question)
                if more.isEmpty { throw HubError(.notStored, "node \(member) has read nothing", outcome: .unknown) }
                rows += more
            }
            return rows.filter { !$0.version.isEmpty }
        }
        return try answers.flatMap { try $0.get() }
    }

    /// A row for each of the first ids, as many as one transfer carries. That of an absent state has no version.
    func answer(statesOf ids: [ChildID]) async throws -> [StoredState] {
        var (rows, bytes) = ([StoredState](), 0)
        while rows.count < ids.count, bytes < Limits.storeBatchBytes {
            let some = Array(ids[rows.count...].prefix(Limits.wholeQueryBatch))
            let found = Dictionary(grouping: try await ownStorage.storedStates(of: some), by: \.child)
            for id in some {
                rows.append(found[id]?.first ?? StoredState(child: id, version: []))
                bytes += found[id]?.first?.value.count ?? 0
            }
        }
        return rows.batches(bytes: 2 * Limits.storeBatchBytes).first ?? []
    }
}

// The first row has the mark as text, and says whether the other rows name all changes.
extension ChangeLog.Page {
    fileprivate init?(rows: [StoredState]) {
        guard let first = rows.first, let log = UInt64(String(decoding: first.version, as: UTF8.self)),
            let number = UInt64(String(decoding: first.value, as: UTF8.self))
        else { return nil }
        let children = first.child == "listed" ? rows.dropFirst().map(\.child) : nil
        self.init(children: children, end: ChangeLog.Mark(log: log, number: number))
    }

    fileprivate var rows: [StoredState] {
        let first = StoredState(
            child: children == nil ? "unknown" : "listed", version: Array(String(end.log).utf8),
            value: Array(String(end.number).utf8))
        return [first] + (children ?? []).map { StoredState(child: $0, version: []) }
    }
}
