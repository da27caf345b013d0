// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Writes the processes of a backup into a running hub: first their states, then what makes them run.

extension HubRuntime {
    /// Those of the ids that have a process, awake or asleep.
    func existing(among ids: [ChildID]) async throws(HubError) -> [ChildID] {
        try await checkWritable()
        let heads = try await heads(of: ids)
        return ids.filter { isKnown($0) || StateChoice(among: heads[$0] ?? []).winner?.child != nil }
    }

    /// - Returns: how many were restored.
    func restore(_ entries: [BackupEntry], _ policy: RestoreOptions.Existing) async throws(HubError) -> Int {
        for entry in entries { try ChildRules.check(entry.child) }
        let taken = try await existing(among: entries.map(\.child.id))
        var entries = entries
        if let first = taken.first {
            switch policy {
            case .refuse: throw HubError(existing: first, in: id)
            case .keep:
                let taken = Set(taken)
                entries.removeAll { taken.contains($0.child.id) }
            case .overwrite:
                for (child, outcome) in try await stop(taken, StopOptions()).outcome().children {
                    if let error = outcome.error(of: child), error.code != .unknownProcess { throw error }
                }
            }
        }
        if entries.isEmpty { return 0 }
        if entries.contains(where: { $0.child.idle != nil }) { try await tellMembers(StoreInquiry(.sleepers)) }
        _ = calls.observe(Epoch(Stamp(time: clock.highest, incarnation: calls.incarnation)))
        try await save(entries.filter(\.copy.hasState))
        try await desire(entries.map(\.child).filter { $0.idle == nil })
        return entries.count
    }

    private func checkWritable() async throws(HubError) {
        _ = try ownStorage
        try await whenInformed()
        if isPartitioned { throw HubError(.partitioned, "hub \(id) has no quorum here", outcome: .notExecuted) }
        try await checkKeepers()
    }

    private func tellMembers(_ inquiry: StoreInquiry) async throws(HubError) {
        try await ask(members.map { ($0.name, inquiry) })
    }

    private func heads(of ids: [ChildID]) async throws(HubError) -> [ChildID: [FoundCopy]] {
        var heads: [ChildID: [FoundCopy]] = [:]
        for state in try await ask(keepers.map { ($0, StoreInquiry(.find, about: ids)) }).joined() {
            heads[state.child, default: []] += try copies(in: [state])
        }
        return heads
    }

    private func save(_ entries: [BackupEntry]) async throws(HubError) {
        if entries.isEmpty { return }
        let ids = entries.map(\.child.id)
        let (earlier, homes) = (try await heads(of: ids), homes(of: ids))
        var (shares, marks) = ([NodeName: [StoredState]](), [StateLine.Mark]())
        for (entry, homes) in zip(entries, homes) {
            let earlier = earlier[entry.child.id] ?? []
            for copy in earlier + [entry.copy] { _ = calls.observe(copy.epoch) }
            let copy = entry.renewed(under: calls.mintEpoch(), copies: homes.count, replacing: earlier)
            guard let state = try? StoredState(entry.child.id, copy) else { throw notRestored(entry.child.id) }
            for home in homes { shares[home, default: []].append(state) }
            marks.append(copy.mark)
        }
        try await ask(
            shares.flatMap { home, states in
                states.batches(bytes: Limits.storeBatchBytes).map { (home, StoreInquiry(.save, $0)) }
            })
        // A store refuses a stale or oversized state without failing the write.
        let stored = try await heads(of: ids)
        for (id, mark) in zip(ids, marks) {
            guard let winner = StateChoice(among: stored[id] ?? []).winner,
                ([winner.mark] + (winner.state.line?.earlier ?? [])).contains(where: { $0.covers(mark) })
            else { throw notRestored(id) }
        }
    }

    private func notRestored(_ child: ChildID) -> HubError {
        let why = "it is too large for the store, or the process was started meanwhile"
        return HubError(.notStored, "the state of \(child) was not restored: \(why)", outcome: .unknown)
    }

    /// The nodes whose stores get each state: with directories, the two that a repair would choose.
    private func homes(of ids: [ChildID]) -> [[NodeName]] {
        var homes = [[NodeName]](repeating: [], count: ids.count)
        if storage?.isShared == false {
            // No node has this name, so this node gets its share too.
            for (node, places) in StoreHomes(members, on: "", without: []).shares(of: ids, copies: 2) {
                for place in places { homes[place].append(node) }
            }
        }
        return homes.map { $0.isEmpty ? [calls.name] : $0 }
    }

    /// The members take these like the records that they read at startup, so the instances look for saved states.
    private func desire(_ children: [Child]) async throws(HubError) {
        if children.isEmpty { return }
        var records: [StoredState] = []
        for var child in children {
            let nodes = isHashed ? [] : child.nodes
            child.nodes = []
            let entry = DesiredChild(
                id: child.id, stamp: calls.mintEpoch().stamp, origin: RequestID(caller: calls.incarnation, sequence: 0),
                content: .running(child, placedOn: nodes))
            guard let value = try? StoredForm.bytes(of: entry) else { throw notRestored(child.id) }
            records.append(StoredState(child: child.id, version: [], value: value))
        }
        for batch in records.batches(bytes: Limits.storeBatchBytes) {
            try await tellMembers(StoreInquiry(.desire, batch))
        }
        let end = Clock.elapsed().advanced(by: Limits.storeAnswer)
        while let missing = children.last(where: { !isKnown($0.id) }) {
            guard Clock.elapsed() < end, (try? await Task.sleep(for: Limits.tickSpacing)) != nil else {
                throw HubError(.deadlineExceeded, "\(missing.id) was restored but is not listed", outcome: .unknown)
            }
        }
    }
}
