// SPDX-License-Identifier: Apache-2.0

public import HubCore
internal import Synchronization

/// States that were set aside. See <doc:WhenHistoriesFork>.
extension Hub {
    /// The states that were set aside and not discarded, sorted by child. Every member has them all.
    public func statesSetAside() -> [SetAsideState] {
        runtime.durability.driver.look { $0.statesSetAside }.map(SetAsideState.init)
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
    /// It returns once the replicas and the store have the state, which stays in the list until you discard it.
    ///
    /// - Throws: ``HubError``, as ``read(_:as:)`` does, or ``HubError/Code/deadlineExceeded``.
    public func restore(_ state: SetAsideState, deadline: Duration = StartOptions.defaultDeadline)
        async throws(HubError)
    {
        let end = Clock.elapsed().advanced(by: deadline)
        let copy = try await copy(of: state)
        try await runtime.wake(state.child)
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
        switch await runtime.durability.find({ .asideAsked($0, state.id) }) {
        case .found(let copy?): return copy
        case .unreachable(let why): throw HubError(.notStored, "\(state.child): \(why)", outcome: .notExecuted)
        default:
            throw HubError(
                .unknownProcess, "no state \(state.id) of \(state.child) is set aside", outcome: .notExecuted)
        }
    }
}
