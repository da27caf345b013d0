// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import HubWire
internal import Synchronization

/// Decodes the stored states of one kind of entity as a wake would, but without starting an instance. Queries,
/// backfills of fields and readers of histories use it.
///
/// Decoding runs the user's code, such as migrations. If that has trapped here before, the entity has a *penalty*, and
/// the code is not run again.
///
/// A stored state may come with a journal, and has a system state. To *grow* a state is to migrate it, and to fill in
/// new properties from the *fresh* state of a new entity.
struct EntityReader<E: Entity>: Sendable {
    typealias Contents = (state: E.State, values: [FieldValue])

    let hub: HubParts
    let table: FieldTable<E.State>
    /// Is told of each state that it has read: of its system state, and of the path of a property that this release
    /// lacks.
    var noteRest: (@Sendable (ChildID, SystemState, _ unknownProperty: String?) -> Void)?
    private let plan: KindPlan
    private let entity: EntityPlan

    init(_: E.Type, in hub: some HubPart) throws(HubError) {
        plan = try hub.calls.kinds.register(E.self)
        guard let entity = plan.entity else {
            throw HubError(.internalFault, "\(plan.kind) is no entity", outcome: .notExecuted)
        }
        self.hub = hub.parts
        self.entity = entity
        table = E.fieldTable(in: entity)
    }

    var secrets: SecretProperties { entity.secrets }

    /// The entity's state, and the values of its queryable fields.
    ///
    /// - Parameter records: what the stores have of the entity.
    /// - Returns: `nil` if queries omit the entity: it has never changed, has asked to stop, or is not of this kind.
    /// - Throws: ``HubError`` that names the entity, if its state cannot be read.
    func contents(of id: ChildID, in records: [StoredState]) async throws(HubError) -> Contents? {
        let copies = StoredCopies(records)
        return try await contents(of: id, newest: copies.winner, isDamaged: copies.isUnreadable)
    }

    /// Like ``contents(of:in:)``, but looks the entity up, in the stores of all members if they have one each.
    func savedContents(of id: ChildID) async throws(HubError) -> Contents? {
        let copy = try await hub.storedCopy(of: id)
        return try await contents(of: id, newest: copy, isDamaged: false)
    }

    private func contents(of id: ChildID, newest: FoundCopy?, isDamaged: Bool) async throws(HubError) -> Contents? {
        do {
            if isDamaged { throw HubStorage.Fault(description: "it is damaged, or of a later release") }
            // Skip a state that has never changed or belongs to another kind.
            guard let copy = newest, copy.hasState, !copy.state.isBlank,
                (copy.child ?? hub.child(id))?.kind ?? plan.kind == plan.kind
            else { return nil }
            // A migration or a computed field that traps would otherwise end every node that fills in fields.
            let penalty = hub.calls.penalties.penalty(of: ProcessID(hub: hub.id, child: id), plan.kind)
            if let penalty, penalty.last.site == .querying { throw HubError(penalty, "\(id)", outcome: .notExecuted) }
            let code = ProcessCode(.querying, of: id, plan.kind, owner: hub.handler.owner, on: hub.instances)
            return try await code.run { try await state(copy.state, of: id).map { ($0, table.values(of: $0).all) } }
        } catch {
            let why = "the state of \(id) cannot be read: \((error as? HubError)?.message ?? "\(error)")"
            if !Task.isCancelled {
                hub.calls.observatory.note(unreadable: ProcessID(hub: hub.id, child: id), why)
            }
            throw HubError(.undecodableResult, why.capped(bytes: Limits.shownBytes), outcome: .notExecuted)
        }
    }

    /// Decodes a stored state; `nil` if the entity has asked to stop, or has neither changed nor any pending work.
    private func state(_ handed: HandedState, of id: ChildID) async throws -> E.State? {
        let contents = try FramedStateContents(handed)
        let codec = hub.calls.stateCodec
        let systemState = contents.systemState
        guard let own = contents.state, !systemState.isStopAsked,
            !contents.isUnchanged || systemState.hasTimersSendsOrEvents
        else {
            return nil
        }
        guard contents.changes.isEmpty else {
            // Only an actor can apply a journal.
            let actor = try await unattached(id)
            try await plan.handover?.give(handed, actor, codec)
            noteRest?(id, systemState, (actor as? E)?.unknownProperties.example)
            return await (actor as? E)?.whenLocal { $0.state }
        }
        let fresh = await fresh(id)
        let releases = hub.environment.releases
        let grown = try E.grow(own, to: fresh, after: releases, with: codec)
        noteRest?(id, systemState, grown.unknown.example)
        let state = grown.value
        // Without a store or fields, an entity does not track whether it has changed. Compare it with a new one
        // instead.
        let isUnwatched = hub.storage == nil && entity.fields == nil && !systemState.hasTimersSendsOrEvents
        return isUnwatched && fresh.flatMap(codec.comparable) == codec.comparable(state) ? nil : state
    }

    /// Decodes a state of an entity's history; `nil` if the running release cannot.
    func state(_ past: PastState, of id: ChildID) async -> GrownValue<E.State>? {
        await unlessTrapped(id) {
            let codec = hub.calls.stateCodec
            let fresh = await fresh(id)
            let source = secrets.adding(past.omitted).paths.isEmpty ? nil : fresh.flatMap { try? codec.encode($0) }
            return try secrets.decoding(past, from: source) {
                try E.grow((past.version, $0), to: fresh, after: hub.environment.releases, with: codec)
            }
        }
    }

    /// The values of the fields in a state of the history; `nil` if the running release cannot decode it.
    func values(in past: PastState, of id: ChildID) async -> [FieldValue]? {
        guard let state = await state(past, of: id)?.value else { return nil }
        return await unlessTrapped(id) { table.values(of: state).all }
    }

    /// Replays a journal on a temporary actor, and returns the resulting state.
    func apply(_ journal: HandedState, of id: ChildID) async -> PastState? {
        await unlessTrapped(id) {
            let actor = try await unattached(id)
            try await plan.handover?.give(journal, actor, hub.calls.stateCodec)
            return await (actor as? E)?.whenLocal { $0.pastState } ?? nil
        }
    }

    /// Runs the entity's code; `nil` if it throws, or has trapped in a read before.
    private func unlessTrapped<Value>(_ id: ChildID, _ body: () async throws -> Value?) async -> Value? {
        let penalty = hub.calls.penalties.penalty(of: ProcessID(hub: hub.id, child: id), plan.kind)
        if penalty?.last.site == .querying { return nil }
        let code = ProcessCode(.querying, of: id, plan.kind, owner: hub.handler.owner, on: hub.instances)
        return try? await code.run { try await body() }
    }

    /// The state of a newly initialized entity. It is cached, so the initializer runs once for each hub on a node.
    func fresh(_ id: ChildID) async -> E.State? {
        if let known = hub.freshStates.withLock({ $0[ObjectIdentifier(E.self)] }) { return known as? E.State }
        _ = await hub.environment.releases.isLoaded.wait(atMost: Limits.historyWait)
        guard let fresh = (try? await unattached(id) as? E)?.freshState else { return nil }
        hub.freshStates.withLock { $0[ObjectIdentifier(E.self)] = fresh }
        return fresh
    }

    /// Makes a temporary actor that gets no calls.
    private func unattached(_ id: ChildID) async throws -> any DistributedActor {
        let child = entity.spec(of: id) ?? Child(id: id, kind: plan.kind)
        return try await hub.instances.makeUnattached(E.self, plan, from: child, in: hub.id).actor
    }
}
