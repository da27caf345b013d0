// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import HubWire

// Reads every process of a hub from its stores, without waking any.

extension HubRuntime {
    struct Listed {
        let child: Child
        let isAsleep: Bool
        /// The state that a wake would choose.
        let copy: FoundCopy?
    }

    /// The next processes by id. A page may be empty before the end.
    ///
    /// - Parameter withStates: for a backup, which has what a full restart would bring back. Otherwise the states' bytes
    ///   are left out, and processes that are not stored are included.
    /// - Returns: also the id to continue after; `nil` at the end.
    func listing(after last: ChildID?, withStates: Bool) async throws(HubError) -> (all: [Listed], next: ChildID?) {
        try await whenInformed()
        var pages = StatePages()
        if withStates {
            pages.add(ids: try await desired(after: last))
        } else {
            let ids = calls.table.listings(of: id).map(\.id).filter { $0 > last ?? "" }
            pages.add(ids: Array(ids.sorted().prefix(Limits.storePage)))
        }
        if storage != nil {
            try await checkKeepers()
            let question = StoreInquiry(withStates ? .page : .heads, about: last.map { [$0] } ?? [])
            for page in try await ask(keepers.map { ($0, question) }) { pages.add(page) }
        }
        var all: [Listed] = []
        for (id, states) in pages.merged {
            let copy = StateChoice(among: try copies(in: states)).winner
            let awake = isKnown(id) ? child(id) : nil
            guard let child = awake ?? copy?.child, !withStates || child.restart != .temporary || child.idle != nil
            else { continue }
            all.append(Listed(child: child, isAsleep: awake == nil, copy: copy))
        }
        return (all, pages.horizon)
    }

    private func desired(after last: ChildID?) async throws(HubError) -> [ChildID] {
        let storage = try ownStorage
        do {
            return try await storage.page(of: id, after: last)?.map(\.key.child) ?? []
        } catch {
            throw HubError(.notStored, "the store cannot be read: \(error)", outcome: .notExecuted)
        }
    }

    /// Fails while a wake would, because the only copies of some states may be on members that are missing.
    func checkKeepers() async throws(HubError) {
        guard storage?.isShared == false else { return }
        let nobody = ChildID("\(UInt64.random(in: 0 ... .max))")
        guard isReunited else {
            throw HubError(.notStored, "members that may have states are not back yet", outcome: .notExecuted)
        }
        if case .unreachable(let why) = await durability.find({ .lookupAsked($0, nobody) }) {
            throw HubError(.notStored, "some process may be missed: \(why)", outcome: .notExecuted)
        }
    }

    /// Skips a damaged record, as a wake does.
    func copies(in states: [StoredState]) throws(HubError) -> [FoundCopy] {
        var copies: [FoundCopy] = []
        for state in states {
            do {
                if let copy = try state.copy() { copies.append(copy) }
            } catch {
                guard error.rule != .laterVersion else {
                    throw HubError(.notStored, "only a later release can read \(state.child)", outcome: .notExecuted)
                }
                if let storage { storage.unreadable(storage.key(.state(state.child)), error) }
            }
        }
        return copies
    }

    /// The state that the stores have of a process.
    func storedCopy(of child: ChildID) async throws(HubError) -> FoundCopy? {
        try await whenInformed()
        guard storage != nil else { return nil }
        switch await durability.find({ .lookupAsked($0, child) }) {
        case .found(let copy): return copy
        case .unreachable(let why): throw HubError(.notStored, "\(child): \(why)", outcome: .notExecuted)
        default: return nil
        }
    }
}
