// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import HubWire
internal import Logging
internal import Synchronization

// In-memory copies of an entity's state, which serve to roll back a call and to detect changes outside calls. The
// *fresh* state is what the initializer made, and the *settled* state is what the last call left.

extension Handover {
    /// Returns a deep copy, which shares no object with the state. A state that cannot be encoded is returned as it is,
    /// since its save fails anyway.
    @inline(__always)
    nonisolated func separate(_ state: State) -> State {
        guard id.info?.entity?.hasObjects == true else { return state }
        let codec = actorSystem.calls.stateCodec
        return (try? codec.decode(State.self, from: codec.encode(state))) ?? state
    }

    nonisolated var freshState: State? {
        id.info?.entity?.state.withLock { $0.fresh }.flatMap { $0 as? State }.map(separate)
    }
}

extension Entity {
    /// Replaces the state with exactly this value, even if a property observer changes it. Logs an error if a wrapper or
    /// a setter does so.
    func assign(_ new: State) {
        let exact = separate(new)
        // The observers run first, because they may update other properties.
        state = new
        guard let cell = id.info?.entity, stateMemory(cell) != nil || stateDiffers(from: exact) else { return }
        if let stored = storedState(cell) { return stored.pointee = exact }
        cell.kind.warn(
            .changingObserver, actorSystem.calls.logger, as: .error,
            "the wrapper or setter of `state` changes it, also when the hub wakes the entity or undoes a call",
            fix: "make that change in the methods")
    }

    /// The memory of `state`, unless that is computed or has a wrapper.
    private func storedState(_ cell: EntityCell) -> UnsafeMutablePointer<State>? {
        cell.stateOffset.map { (Unmanaged.passUnretained(self).toOpaque() + $0).assumingMemoryBound(to: State.self) }
    }

    /// The bytes of `state` in the actor, if they show every change. Unlike those of a copy, they keep their padding.
    private func stateMemory(_ cell: EntityCell) -> UnsafeRawBufferPointer? {
        guard !cell.hasObjects, let stored = storedState(cell) else { return nil }
        return UnsafeRawBufferPointer(start: stored, count: MemoryLayout<State>.size)
    }

    /// Remembers the current state as the settled one.
    func settle() {
        guard let cell = id.info?.entity else { return }
        let (settled, memory) = (separate(state), stateMemory(cell))
        cell.state.withLock {
            $0.settled = settled
            if let memory { $0.settledMemory.replaceSubrange($0.settledMemory.indices, with: memory) }
        }
    }

    /// Calls `settle()` from code that runs on the actor, but has it only as `any Entity`.
    nonisolated func settleOnActor() { assumeIsolated { $0.settle() } }

    /// The settled state, unless it is certain without encoding that `state` still equals it.
    func settledStateIfTouched(_ cell: EntityCell) -> State? {
        let memory = stateMemory(cell)
        guard let kept = cell.state.withLock({ memory?.elementsEqual($0.settledMemory) == true ? nil : $0.settled }),
            let settled = kept as? State, !stateIsIdentical(to: settled)
        else { return nil }
        return settled
    }

    /// The settled state, if `state` differs from it.
    func settledStateIfChanged(_ cell: EntityCell) -> State? {
        guard let settled = settledStateIfTouched(cell) else { return nil }
        if stateDiffers(from: settled) { return settled }
        // It was written with an equal value. Settling again spares the next comparison its encoding.
        if !cell.hasObjects { settle() }
        return nil
    }

    /// Detects a change of `state` since the last call, and has it saved like that of a call.
    ///
    /// The change is undone, and fails the next call, if the kind has a journal, which would lack it. The same holds for
    /// a kind with a `run()`, which goes on during calls, so that any call's rollback might undo its changes by chance.
    func noticeChangeOutsideCalls() {
        guard let cell = id.info?.entity, let settled = settledStateIfChanged(cell),
            cell.state.withLock({ $0.call == nil })
        else { return }
        defer { settle() }
        let call = EntityCell.OpenCall(.state(settled))
        if cell.kind.hasNoBody, !cell.kind.systemState.isJournaled, (try? matchUnknownProperties(after: call)) != nil {
            cell.history?.writer.withLock { $0?.note([PastCall("(Task)", by: CallOrigin())]) }
            return cell.needsSave.store(true, ordering: .relaxed)
        }
        assign(settled)
        cell.state.withLock { $0.hasUnreportedUndo = true }
        let calls = actorSystem.calls
        guard calls.server.overdueLog.admits(at: Clock.elapsed()) else { return }
        calls.logger.error("\(Self.refusal(ofChangeIn: cell))", metadata: ["process": "\(Escaped("\(id)"))"])
    }

    static func refusal(ofChangeIn cell: EntityCell) -> String {
        "refused a change that \(cell.kind.hasNoBody ? "a Task" : "run()") made to the state of an entity: "
            + "only a call is all or nothing, so use a timer or an activity"
    }

    /// A cheap bytewise comparison. It suffices because of copy-on-write: while `copy` exists, a collection in the
    /// state cannot change without getting another address.
    func stateIsIdentical(to copy: State) -> Bool {
        withUnsafeBytes(of: state) { own in withUnsafeBytes(of: copy) { $0.elementsEqual(own) } }
    }

    private func stateDiffers(from copy: State) -> Bool {
        if stateIsIdentical(to: copy) { return false }
        let codec = actorSystem.calls.stateCodec
        let old = codec.comparable(copy)
        guard old != codec.comparable(state) else { return false }
        // A deep copy is never identical. If its encoding varies, as with the time, the difference means nothing.
        return id.info?.entity?.hasObjects != true || old == codec.comparable(copy)
    }
}
