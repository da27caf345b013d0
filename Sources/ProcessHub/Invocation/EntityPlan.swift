// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import HubWire
internal import Synchronization

/// What the runtime needs to know of an ``Entity`` type, beyond its ``KindPlan``: its settings, the methods that the
/// library adds, and type-erased closures that begin and conclude its atomic calls.
struct EntityPlan: Sendable {
    /// An empty map in CBOR.
    static let noArguments: [UInt8] = [0xA0]

    let idle: Duration?
    let expiry: Duration?
    let history: Duration?
    let secrets: SecretProperties
    /// Whether the state may contain something that a copy of it would share, such as a class instance.
    let hasObjects: Bool
    /// Where `state` lies in the actor's memory; `nil` if it is computed or has a wrapper.
    let stateOffset: Int?
    /// Whether a snapshot may use the bytes of the last one. A journaled entity would pay for that with a copy of its
    /// state, and rarely encodes it.
    let reusesEncoding: Bool
    let finishesWhenCancelled: Bool
    let shape: StateShape
    /// The fields for queries; `nil` if the kind declares none.
    let fields: FieldSet?
    /// A `FieldTable` of its state.
    let fieldTable: any AnyObject & Sendable
    /// The method that receives a ``PresenceReport``; `nil` unless the kind tracks presence.
    let presence: MethodPlan?
    /// The methods that preview and apply a ``StateEdit``, and the one that takes a ``StateImport``.
    let edits: [MethodPlan]
    /// The method that receives a ``TransactionStep``. The hub runs it, and not the actor.
    let step: MethodPlan
    /// Notes the state that the initializer has made.
    let made: @Sendable (any DistributedActor) async -> Void
    /// Accepts or undoes a change that was made between calls.
    let noticeChange: @Sendable (any DistributedActor) async -> Void
    /// Opens an atomic call. Returns `false` for a call that re-enters the entity from its own running call. Only the
    /// outermost call is concluded.
    let beginCall: @Sendable (any DistributedActor) async throws -> Bool
    let concludeCall: @Sendable (any DistributedActor, _ hasFailed: Bool) async throws -> Void
    /// Returns the snapshot that the open call would leave, including the call's idempotency key (`Once`) with its
    /// reply. The mailbox's cached replies are added later.
    let previewCall: @Sendable (any DistributedActor, Once?, StoredReply) async throws -> HandedState?

    var kind: ProcessKind { shape.kind }

    /// The specification from which a call starts the entity; `nil` unless the id is that of an entity of this kind.
    func spec(of id: ChildID) -> Child? {
        guard id.entityName?.kind == kind else { return nil }
        var spec = Child(id: id, kind: kind, arguments: Self.noArguments)
        // Always set an idle time, because a store then keeps no separate record of the specification. The node that
        // hosts the entity uses the kind's own idle time.
        spec.idle = idle ?? Limits.entityIdle
        return spec
    }
}

/// Whether the initializer of an entity's kind makes different states, as with `UUID()`. An answer may show such a state,
/// and no later instance could make it again.
final class InitialStates: Sendable {
    /// The comparable encoding of the first one that this node has made.
    let first = Mutex<[UInt8]?>(nil)
    private let haveDiffered = Atomic(false)

    var vary: Bool { haveDiffered.load(ordering: .relaxed) }

    func note(_ state: [UInt8]) {
        first.withLock { first in
            if first == nil { first = state }
            if first != state { haveDiffered.store(true, ordering: .relaxed) }
        }
    }
}

extension KindPlan {
    var hasFields: Bool { entity?.fields != nil }
    var tracksPresence: Bool { entity?.presence != nil }
}

extension ChildID {
    init(entity key: String, of kind: ProcessKind) { self.init("\(kind.rawValue):\(key)") }
}

extension Kinds {
    /// What a call starts if the process does not exist. Any reference to an entity starts it.
    func spec(of id: ProcessID, _ kind: ProcessKind) -> Child? {
        id.spec ?? plan(of: kind)?.entity?.spec(of: id.child)
    }
}
