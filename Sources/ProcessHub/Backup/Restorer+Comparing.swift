// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Compares the processes of a backup with those of the hub, for a preview or a restore. A restore also sets aside each
// state that it is about to replace. It does so after it has closed the hub, and before it stops any process.
//
// A `FoundCopy` is one saved state of a process, and its *head* is the metadata without the state's bytes. `turns`
// counts an instance's finished calls.

extension Restorer {
    /// Says for each process of the backup whether a restore adds it, replaces it or leaves it the same.
    ///
    /// - Parameter restore: the id of the restore that has closed the hub; `nil` for a preview, which writes nothing.
    func compare(_ entries: [BackupEntry], as restore: UInt64?) async throws -> RestoreComparison {
        for entry in entries { try ChildRules.check(entry.child) }
        if restore != nil { try checkClosed(for: restore) }
        let existingIDs = Set(try await existing(among: entries.map(\.child.id)))
        let heads = try await listing.heads(of: Array(existingIDs))
        var result = RestoreComparison(room: durability.driver.inspect { $0.room(for: .restore) })
        result.declared = declared.filter(existingIDs.contains).map(\.rawValue)
        var room = result.room
        for first in stride(from: 0, to: entries.count, by: Limits.comparedStates) {
            let compared = try await Self.each(of: entries[first...].prefix(Limits.comparedStates)) { entry in
                guard existingIDs.contains(entry.child.id) else { return Compared(RestoreChange(entry.child.id, .add)) }
                return try await self.compare(entry, heads[entry.child.id], isPreview: restore == nil)
            }
            // A restore sets states aside for as long as there is room for them.
            let fitting = compared.map { ($0, restore != nil && $0.change.bytes.map { room.take($0) } == true) }
            result.processes += try await Self.each(of: fitting[...]) { compared, fits in
                fits ? try await self.setAside(compared) : compared.change
            }
        }
        result.processes.sort { $0.id < $1.id }
        return result
    }

    private struct Compared: Sendable {
        var change: RestoreChange
        var current: FoundCopy?

        init(_ change: RestoreChange) { self.change = change }
    }

    /// Maps `inputs` concurrently. The results are in any order.
    private static func each<Input: Sendable, Output: Sendable>(
        of inputs: ArraySlice<Input>, _ body: @escaping @Sendable (Input) async throws -> Output
    ) async throws -> [Output] {
        try await withThrowingTaskGroup(of: Output.self) { group in
            for input in inputs { group.addTask { try await body(input) } }
            return try await group.reduce(into: []) { $0.append($1) }
        }
    }

    private func compare(_ entry: BackupEntry, _ heads: StoredCopies?, isPreview: Bool) async throws -> Compared {
        let child = entry.child.id
        let same = Compared(RestoreChange(child, .same))
        var result = Compared(RestoreChange(child, .replace))
        // Only a call changes an entity. So a sleeping one with the backup's epoch and number of turns is unchanged.
        if !isKnown(child), isOfEntity(child), heads?.isUndecodable == false, let head = heads?.winner,
            head.state.continues == nil, head.epoch == entry.copy.epoch, head.turns == entry.copy.turns
        {
            return same
        }
        do {
            (result.current, result.change.isBusy) = try await lastState(of: child, waits: !isPreview)
        } catch {
            if heads?.isUndecodable != true, await !listing.isDamaged(child) { throw error }
            result.change.isUnreadable = true
            return result
        }
        guard let current = result.current else { return entry.copy.hasState || result.change.isBusy ? result : same }
        if !result.change.isBusy, current.state.stateVersion == entry.copy.state.stateVersion,
            await backups.compacted(current, of: entry.child).state.content
                == backups.compacted(entry.copy, of: entry.child).state.content
        {
            return same
        }
        // A system process holds data of other processes, so it is not set aside: erasing one of those processes later
        // would miss that data.
        if child.isSystem { return result }
        let specification = self.child(child) ?? current.child ?? entry.child
        result.current?.child = specification
        result.change.bytes = current.state.byteCount
        guard isPreview else { return result }
        result.change.difference = await difference(from: (current, specification), to: (entry.copy, entry.child))
        let old = try? current.state.systemState()
        let new = try? entry.copy.state.systemState()
        result.change.losses = RestoreChange.Losses(of: old ?? SystemState(), in: new ?? SystemState())
        return result
    }

    /// The process's current state: from its instance if that answers, and otherwise from the store.
    ///
    /// - Parameter waits: whether to wait for the calls that the process had accepted before the hub was closed.
    /// - Returns: also whether a call has outlasted that wait.
    private func lastState(of child: ChildID, waits: Bool) async throws -> (FoundCopy?, Bool) {
        if let kind = self.child(child)?.kind, let plan = calls.kinds.plan(of: kind), plan.handover == nil {
            return (nil, false)
        }
        let end = Clock.elapsed().advanced(by: Limits.lastCallsWait)
        var last: FoundCopy?
        while Clock.elapsed() < end, let host = calls.table[ProcessID(hub: id, child: child)]?.route?.node,
            let answer = try? await listing.liveStates(of: [(id: child, host: host)])
        {
            let live = try answer.first?.records.first?.copy()
            // The state is final once two snapshots in a row have the same number of turns.
            if let live, !waits || live.turns == last?.turns { return (live, false) }
            guard waits else { break }
            if live == nil { try await Task.sleep(for: Limits.copyRetry) }
            last = live
        }
        let isBusy = waits && Clock.elapsed() >= end
        return (try await storedCopy(of: child).flatMap { $0.hasState ? $0 : nil }, isBusy)
    }

    /// Compares two states as the kind's type if this node can decode both, and otherwise as they are stored.
    private func difference(from old: (FoundCopy, Child), to new: (FoundCopy, Child)) async -> StateDifference? {
        guard let first = await ownState(of: old.0, old.1), let second = await ownState(of: new.0, new.1) else {
            return nil
        }
        let codec = calls.stateCodec
        func typed<Process: Handover>(_: Process.Type) -> StateDifference? {
            func read(_ state: FramedStateContents.Encoded) throws -> GrownValue<Process.State> {
                guard Process.self is any Entity.Type else {
                    return GrownValue(value: try Process.decode(state, with: codec))
                }
                return try Process.grow(state, to: nil, after: environment.releases, with: codec)
            }
            return try? StateDifference(from: read(first), to: read(second), codec)
        }
        if old.1.kind == new.1.kind, let type = calls.kinds.plan(of: new.1.kind)?.type as? any Handover.Type,
            let difference = typed(type)
        {
            return difference
        }
        let stored = [first, second].compactMap { StateJSON(stored: ValueTree(state: $0.bytes)) }
        return stored.count == 2 ? StateDifference(from: stored[0], to: stored[1]) : nil
    }

    private func ownState(of copy: FoundCopy, _ child: Child) async -> FramedStateContents.Encoded? {
        guard copy.hasState else { return nil }
        let state = (try? await instances.flattened(copy.state, of: child, in: id)) ?? copy.state
        return (try? FramedStateContents(state)).flatMap { $0.changes.isEmpty ? $0.state : nil }
    }

    private func setAside(_ compared: Compared) async throws -> RestoreChange {
        var change = compared.change
        guard var state = compared.current?.state, let child = compared.current?.child else { return change }
        // Mark the state's pending sends as given up. If an operator puts the state back later, nobody knows whether
        // they have arrived.
        var sends = RestoredSends(keepsExisting: false)
        sends.add(outbox: state.outbox)
        _ = try state.giveUp(sends)
        do {
            _ = try await handler.systemStates.setAside(state, of: child, for: .restore)
            change.isSetAside = true
        } catch {
            // A store that keeps a long journal in chunks may never take it whole.
            if state.byteCount < Limits.largeRecordBytes || error.code != .notStored { throw error }
        }
        return change
    }

    func discardStatesSetAside(of children: [ChildID]) async throws(HubError) {
        for state in durability.driver.inspect({ $0.statesSetAside }) where children.contains(state.child) {
            do {
                try await durability.request { .discardAsked($0, state.id) }
            } catch {
                throw HubError(.notStored, "\(state.child): \(error.why)", outcome: .unknown)
            }
        }
    }
}
