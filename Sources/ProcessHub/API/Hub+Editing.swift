// SPDX-License-Identifier: Apache-2.0

package import HubCore

// Lets an operator edit an entity's state. An edit is a call of a method that the library gives each entity, so it
// waits in the entity's mailbox like any call. `Entity+Editing.swift` has the entity's side.

extension Hub {
    /// Changes an entity's state in a call, and keeps the old state so that the edit can be undone. See
    /// <doc:RepairingData>.
    ///
    /// - Throws: ``HubError/Code/stale`` if the state is no longer at the edit's revision,
    ///   ``HubError/Code/undecodableArguments`` for values that do not fit, and what a call throws.
    package func edit(
        _ child: ChildID, of kind: ProcessKind, _ edit: StateEdit, isPreview: Bool = false,
        within time: Duration = StartOptions.defaultDeadline
    ) async throws(HubError) -> EditResult {
        let calls = runtime.calls
        if let plan = calls.kinds.plan(of: kind), plan.entity == nil {
            throw HubError(.wrongKind, "\(child) cannot be edited: \(kind) is no entity", outcome: .notExecuted)
        }
        let process = ProcessID(hub: id, child: child)
        let method = calls.sender.method(isPreview ? StateEdit.previewMethod : StateEdit.method, of: kind)
        var arguments = Arguments()
        arguments.append(edit)
        do {
            let frame = CallFrame(begunUntil: Clock.elapsed().advanced(by: time))
            let bytes = try await calls.sender.callRemotely(
                process, method, calls.sender.encode(arguments, for: process, method), frame)
            return try calls.codec.decode(EditResult.self, from: bytes)
        } catch let error as HubError where error.code == .unknownMethod {
            let why = "\(child) runs on a node whose version of ProcessHub cannot edit: move it, or finish the deploy"
            throw HubError(.unknownMethod, why, outcome: .notExecuted)
        } catch {
            throw error as? HubError ?? HubError(.refused, "an interceptor has thrown \(error)", outcome: .notExecuted)
        }
    }

    /// When the stored state was taken, in milliseconds since 1970; `nil` if there is none, or the store is slow.
    package func lastSave(of child: ChildID) async -> Int64? {
        guard let storage = runtime.storage else { return nil }
        let found = await runtime.calls.deadlines.within(ObservationLimits.timeout) { [runtime] in
            if storage.isShared { return try await storage.storedHeads(of: [child]).copies[child] }
            return try await runtime.listing.heads(of: [child])[child]?.winner
        }
        guard case .success(let copy?)? = found, copy.hasState else { return nil }
        return Int64(clamping: Clock.wallMilliseconds()) - copy.age.wholeNanoseconds / 1_000_000
    }
}
