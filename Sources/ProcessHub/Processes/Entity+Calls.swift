// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import HubWire
internal import Synchronization

// Makes each call of an entity atomic. A call changes `state` in place, after `beginCall` has kept the old state for a
// rollback. Changes of the system state go into a draft, which `concludeCall` applies only if the method has returned.
// No snapshot is taken until the call has ended.
extension Entity {
    /// Remembers the state that the initializer has made, and starts the history and the detection of changes.
    func noteFresh() {
        id.info?.entity?.state.withLock { [fresh = separate(state)] in $0.fresh = fresh }
        if watchesFirstChange { id.info?.entity?.state.withLock { $0.mayBeBlank = true } }
        beginHistory()
        settle()
    }

    /// Opens a call, and keeps what a rollback needs.
    ///
    /// - Returns: `false` for a call-back.
    /// - Throws: ``CallRefused`` if a change of the state since the last call was undone.
    func beginCall() throws -> Bool {
        guard let info = id.info, let cell = info.entity else { return false }
        let isCallBack = cell.state.withLock { cell in
            cell.call?.callBacks += 1
            return cell.call != nil
        }
        if isCallBack { return false }
        noticeChangeOutsideCalls()
        if cell.state.withLock({ exchange(&$0.hasUnreportedUndo, with: false) }) {
            let why = "\(id): \(Self.refusal(ofChangeIn: cell))"
            throw CallRefused(error: HubError(.invalidConfiguration, why, outcome: .notExecuted))
        }
        // A journaled entity is rolled back from its journal. Keeping the old state would make the call's first change
        // copy it.
        let journal = info.systemState?.state.withLock { systemState -> EntityCell.OpenCall.Before? in
            guard cell.kind.systemState.isJournaled, let journal = systemState.writer.journal else { return nil }
            return systemState.scheduler.changes.map { .journal(journal, $0) }
        }
        cell.state.withLock { $0.call = EntityCell.OpenCall(journal ?? .state($0.settled ?? state as any Sendable)) }
        return true
    }

    /// Commits the open call, or rolls it back if its method has failed.
    ///
    /// - Throws: ``HubError`` if the system state has refused what the call added, and ``CallRefused`` if unknown
    ///   properties cannot be matched. The call is undone then.
    func concludeCall(hasFailed: Bool) async throws {
        guard let info = id.info, let cell = info.entity else { return }
        // Wait for call-backs that the method has not awaited. A rollback would otherwise undo half of their changes
        // while they go on.
        while let callBacks = cell.callBacksUnderWay() { await callBacks.wait() }
        guard case (let call?, let hasUnknown) = cell.state.withLock({ ($0.call.take(), $0.unknown.hasNested) }) else {
            return
        }
        defer { settle() }
        if let error = unrecordedChange(by: call) {
            undo(call)
            throw CallRefused(error: error)
        }
        if hasFailed { return undo(call) }
        // A method that is listed in `reads` may have changed the state all the same.
        if cell.hasReads, settledStateIfTouched(cell) != nil { cell.needsSave.store(true, ordering: .relaxed) }
        do throws(HubError) {
            if hasUnknown { try matchUnknownProperties(after: call) }
        } catch {
            undo(call)
            throw CallRefused(error: error)
        }
        do {
            if !call.draft.isEmpty { try info.systemState?.change { try call.commit(to: &$0) } }
        } catch {
            undo(call)
            throw error
        }
        if let history = cell.history { note(call, in: history) }
        if call.hasRecorded || call.hasRow {
            cell.state.withLock {
                $0.isUntouched = false
                $0.unchanged = call.hasRecorded ? nil : call.unchanged
            }
        }
        // Both checks remember their answers, from which queries learn whether the entity has ever changed.
        if watchesFirstChange, !isBlank(actorSystem.calls.stateCodec) { _ = isUnchanged(actorSystem.calls.stateCodec) }
        if info.environment?.store == .absent { info.instance?.owner.systemStates?.changed(id.child) }
        guard call.stops else { return }
        // The reply waits until the last state is saved, but not until the stop has erased it.
        ownSystemState.state.withLock { if $0.scheduler.settings.hasCopies { $0.scheduler.saveStopRequest() } }
        info.requestStop(always: true)
    }

    /// Returns an error if a journaled entity has changed its state without `record(_:)`. The call is then marked as
    /// having recorded, so that its rollback rebuilds the state.
    func unrecordedChange(by call: EntityCell.OpenCall) -> HubError? {
        guard let cell = id.info?.entity, cell.kind.systemState.isJournaled, settledStateIfChanged(cell) != nil else {
            return nil
        }
        call.hasRecorded = true
        let why = "\(Self.kind) is Journaled, so it must change its state with record(_:)"
        return HubError(.invalidConfiguration, why, outcome: .notExecuted)
    }

    /// Calls `unrecordedChange(by:)` from code that runs on the actor, but has it only as `any Entity`.
    nonisolated func unrecordedChangeOnActor(by call: EntityCell.OpenCall) -> HubError? {
        assumeIsolated { $0.unrecordedChange(by: call) }
    }

    private func undo(_ call: EntityCell.OpenCall) {
        let wall = actorSystem.calls.wall
        for key in call.keys { id.info?.systemState?.state.withLock { $0.scheduler.revoke(key, at: wall) } }
        if let unknown = call.unknownBefore { id.info?.entity?.state.withLock { $0.unknown = unknown } }
        switch call.before {
        case .state(let before): if let before = before as? State { assign(before) }
        case .journal(let journal, let since):
            do {
                if call.hasRecorded { try rebuild(from: journal, since) }
            } catch {
                id.info?.instance?.post(.lost(.internalFault, "its journal cannot be read to undo a call: \(error)"))
            }
        }
    }

    /// Restores a journaled entity by replaying its last snapshot, and the changes between that and the failed call.
    private func rebuild(from journal: HandedState, _ since: [SystemStateChange]) throws {
        let contents = try FramedStateContents(journal)
        let codec = actorSystem.calls.stateCodec
        var changes = contents.changes
        for case .change(let version, let bytes) in since { changes.append((version, bytes)) }
        // The entity has accepted this state before, so every missing property may count as dropped.
        if let base = contents.state { assign(try Self.grow(base, to: freshState, with: codec) { _, _ in true }.value) }
        try (self as? any Journaled)?.replayOnActor(changes, with: codec)
    }
}
