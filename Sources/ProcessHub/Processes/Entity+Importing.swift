// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import Foundation
internal import HubCore
internal import HubWire
internal import Synchronization

// An import gives an entity its first state. Like an edit, it is a call of a method that the library gives each entity.
// So the entity has read its stored state before, no other call comes between the check and the change, and the result
// is fenced, saved and indexed like that of any call.
extension Entity {
    /// Builds the library's method that takes a ``StateImport``, and returns whether that has created the entity.
    static func importPlan() -> MethodPlan {
        MethodPlan(kind: kind, name: StateImport.method, identifier: "", isIdempotent: true) {
            actor, _, arguments, handler in
            let imported: StateImport = try arguments.decodeNextArgument()
            let isCreated: Bool
            do {
                isCreated = try await (actor as? Self)?.whenLocal { try await $0.take(imported) } == true
            } catch {
                throw refusal(for: error)
            }
            try await handler.onReturn(value: isCreated)
        }
    }

    private func take(_ imported: StateImport) async throws -> Bool {
        guard let instance = id.info?.instance, instance.role == .active else {
            throw HubError(.notActive, "\(id) has no active instance here", outcome: .notExecuted)
        }
        defer { instance.owner.copies?.sleepSoon(instance) }
        let codec = actorSystem.calls.stateCodec
        guard isNew(codec) else { return false }
        let encoded = (imported.stateVersion, Array(imported.state))
        let grown = try Self.grow(encoded, to: freshState, after: id.info?.environment?.releases, with: codec)
        try await replace(with: grown.value, in: instance, keeping: grown.unknown)
        return true
    }

    /// Whether no call has ever changed the entity, so that queries do not find it.
    private func isNew(_ codec: Codec) -> Bool {
        if isBlank(codec) || isUnchanged(codec) { return true }
        // Without a store or fields, an entity does not track whether it has changed. Compare it with a new one.
        guard let info = id.info, info.entity?.state.withLock({ $0.isUntouched && !$0.mayBeBlank }) == true,
            info.systemState?.state.withLock({ $0.scheduler.state.hasTimersSendsOrEvents }) != true,
            let fresh = freshState.flatMap(codec.comparable)
        else { return false }
        return fresh == codec.comparable(state)
    }
}
