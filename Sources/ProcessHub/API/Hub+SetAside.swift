// SPDX-License-Identifier: Apache-2.0

public import HubCore

/// States that were set aside for operators after a fork, an edit or a restore replaced them. See
/// <doc:WhenHistoriesFork>.
extension Hub {
    /// The states that were set aside after a fork and not discarded since, sorted by process id. Every member has them
    /// all.
    public func forkedStates() -> [SetAsideState] { allStatesSetAside.filter { $0.replacement == nil } }

    /// The states that edits and restores have replaced, sorted by process id and then by age. See <doc:RepairingData>.
    public func replacedStates() -> [SetAsideState] { allStatesSetAside.filter { $0.replacement != nil } }

    package var allStatesSetAside: [SetAsideState] {
        runtime.durability.driver.inspect { $0.statesSetAside }.map(SetAsideState.init)
    }

    /// Decodes a state that was set aside, converting it if it has an earlier ``Handover/stateVersion``.
    ///
    /// - Throws: ``HubError``: ``HubError/Code/unknownProcess`` if it was discarded, ``HubError/Code/wrongKind``, or
    ///   ``HubError/Code/notStored`` if the store cannot be read. Also whatever decoding the state throws.
    public func read<Process: Handover>(_ state: SetAsideState, as type: Process.Type) async throws -> Process.State {
        guard state.kind == Process.kind else {
            throw HubError(
                .wrongKind, "\(state.child) is a \(state.kind), not a \(Process.kind)", outcome: .notExecuted)
        }
        let copy = try await copy(of: state)
        let child = copy.child ?? Child(id: state.child, kind: state.kind)
        let flat = try await runtime.instances.flattened(copy.state, of: child, in: id)
        return try Process.decode(flat, with: runtime.calls.stateCodec)
    }

    /// Restarts a process from a state that was set aside. Its current state is set aside in turn.
    ///
    /// It returns once the replicas and the store have the state, which stays in the list until you discard it. A state
    /// that an edit has replaced is put back by another edit, so the entity keeps its timers, idempotency keys,
    /// outbox and ``Entity/secretProperties``.
    ///
    /// - Throws: ``HubError``, as ``read(_:as:)`` does, or ``HubError/Code/deadlineExceeded``.
    public func restore(_ state: SetAsideState, deadline: Duration = StartOptions.defaultDeadline)
        async throws(HubError)
    {
        let end = Clock.elapsed().advanced(by: deadline)
        var copy = try await copy(of: state)
        if state.replacement == .edit {
            var edit = StateEdit()
            edit.aside = state.id
            _ = try await self.edit(state.child, of: state.kind, edit, within: deadline)
            return
        }
        await runtime.register([state.child])
        try await runtime.wake(state.child)
        if state.replacement == .restore, let child = copy.child {
            copy.number = 1
            // The restore of a backup that replaced this state may also have removed the process.
            if !runtime.isKnown(child.id) { _ = try? await start([child]).result.get() }
        }
        if let kind = runtime.child(state.child)?.kind, kind != state.kind {
            throw HubError(.wrongKind, "\(state.child) is now a \(kind), not a \(state.kind)", outcome: .notExecuted)
        }
        guard runtime.isKnown(state.child) else {
            throw HubError(.unknownProcess, "\(state.child) was stopped: start it first", outcome: .notExecuted)
        }
        do {
            try await runtime.durability.request { .restoreAsked($0, copy, by: end) }
        } catch {
            throw HubError(
                .deadlineExceeded, "\(state.child) may not have been restored: \(error.why)", outcome: .unknown)
        }
    }

    /// Deletes a state that was set aside, on all members. Does nothing if it is gone already.
    ///
    /// - Throws: ``HubError/Code/notStored`` if this node's store cannot be written.
    public func discard(_ state: SetAsideState) async throws(HubError) {
        try await runtime.whenReady()
        do {
            try await runtime.durability.request { .discardAsked($0, state.id) }
        } catch {
            throw HubError(.notStored, "\(state.child): \(error.why)", outcome: .unknown)
        }
    }

    func copy(of state: SetAsideState) async throws(HubError) -> FoundCopy {
        try await runtime.whenReady()
        return try await runtime.handler.systemStates.state(setAsideAs: state.id, of: state.child)
    }
}
