// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import HubWire
internal import Synchronization

// Only an actor can apply a journal, so one is made to read a journaled state that no instance has.

extension Instances {
    private final class Scratch: Occupied {
        let id: ProcessID

        init(_ id: ProcessID) { self.id = id }

        func waitsForHub() {}
        func awaitsOwnStop(_ tell: @escaping @Sendable () -> Void) {}
    }

    /// A state whose journal is applied to it. Any other state is returned as it is.
    ///
    /// The kind's initializer runs as it would for a standby. Nothing else of the actor does, and it gets no calls.
    func flattened(_ state: HandedState, of child: Child, in hub: HubID) async throws -> HandedState {
        guard state.isRecord, let plan = calls.kinds.plan(of: child.kind), let handover = plan.handover,
            let type = plan.type as? any Journaled.Type, try !RecordContents(state).changes.isEmpty
        else { return state }
        let facts = InstanceInfo.Facts(
            epoch: .none, activation: .fresh, role: .passive, metadata: child.metadata, tags: child.tags)
        let info = InstanceInfo(facts, calls.home?.environment(of: hub))
        let actor = try await make(type, from: child, as: ProcessID(ProcessID(hub: hub, child: child.id), info: info))
        try await handover.give(state, actor, calls.stateCodec)
        info.record?.state.withLock { $0.writer.forgetJournal() }
        return try await handover.take(actor, calls.stateCodec).taken(with: state.gate)
    }

    private func make<P: Journaled>(_ type: P.Type, from child: Child, as id: ProcessID) async throws
        -> any DistributedActor
    {
        let arguments = try calls.codec.decode(P.Arguments.self, from: child.arguments)
        return try await Placement.$current.withValue(Placement(id: id, type: type, of: Scratch(id))) {
            try await P(arguments, actorSystem: self.actorSystem)
        }
    }
}
