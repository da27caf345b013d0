// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import HubWire
internal import Synchronization

// Encodes an entity's state for a snapshot or a transaction, and decodes a stored state that another release may have
// written.
//
// An entity is *blank* if it has its initial state and no timers (apart from its expiry), sends, events or keys, so
// that nothing needs to be stored. It is *unchanged* if it has its initial state but is stored anyway, as for an
// idempotency key, or because its kind's initial states vary. Queries leave out both.

struct NoMigration: Error {}

extension Entity {
    /// Takes a snapshot of an entity. That of a blank entity has only a marker in place of the state.
    static func takeState(ofEntity actor: any DistributedActor, with codec: Codec) async throws -> HandedState {
        if let state = try await (actor as? Self)?.whenLocal({ try await $0.takeState(with: codec) }) { return state }
        throw HubError(.internalFault, "\(kind) has no instance", outcome: .notExecuted)
    }

    /// Takes the snapshot on the entity's actor.
    private func takeState(with codec: Codec) async throws -> HandedState {
        noticeChangeOutsideCalls()
        // No turn follows the last snapshot, so the copies must learn that they lack a change.
        if id.info?.entity?.needsSave.load(ordering: .relaxed) == true, let instance = id.info?.instance,
            instance.isEnding
        {
            instance.copies?.changedOutsideTurn()
        }
        let mailbox = MailboxCopy(epoch: .none, version: 0, since: .none)
        let isBlank = isBlank(codec)
        let isUnchanged = isUnchanged(codec)
        (isUnchanged ? ownSystemState : id.info?.systemState)?.state.withLock {
            $0.writer.note(isUnchanged: isUnchanged)
        }
        let taken =
            isBlank
            ? HandedState(bytes: HandedState.blankBytes, stateVersion: UInt64(Self.stateVersion), mailbox: mailbox)
            : try await snapshot(with: codec)
        return completed(taken, isLeftOut: isBlank || isUnchanged, historyTail())
    }

    /// Returns the snapshot that the running call would save if its transaction commits, including the call's
    /// idempotency key. The entity's timers, outbox and events stay as they are, and the call can still be rolled back.
    func previewCall(key: Once?, reply: StoredReply) async throws -> HandedState {
        while let callBacks = id.info?.entity?.callBacksUnderWay() { await callBacks.wait() }
        guard let cell = id.info?.entity, case let facts = cell.state.withLock({ $0 }), let call = facts.call else {
            throw HubError(.internalFault, "\(id) is in no call", outcome: .notExecuted)
        }
        if let error = unrecordedChange(by: call) { throw error }
        try matchUnknownProperties(after: call)
        let codec = actorSystem.calls.stateCodec
        let (draft, stops) = cell.state.withLock { _ in (call.draft, call.stops) }
        var writer = try ownSystemState.state.withLock { $0.writer }
            .committing(draft, stops: stops, key: key, reply: reply, at: actorSystem.calls.wall)

        // The entity stays unchanged if it had its initial state (`first`) before the call, still has it, and has no
        // timers, sends or events.
        let first = facts.isUntouched && facts.mayBeBlank ? facts.fresh : facts.unchanged
        var isUnchanged = false
        if let first, let first = first as? State, !call.hasRecorded, !writer.scheduler.state.hasTimersSendsOrEvents {
            isUnchanged = codec.comparable(state).map { $0 == codec.comparable(first) } == true
        }
        cell.state.withLock { _ in
            call.hasRow = true
            call.unchanged = isUnchanged ? first : nil
        }
        writer.note(isUnchanged: isUnchanged)

        let mailbox = MailboxCopy(epoch: .none, version: 0, since: .none)
        let isLeftOut = isUnchanged || stops
        let history = historyTail(committing: call)
        // If the writer can append to its journal, the whole state need not be encoded.
        if let row = try writer.snapshot(with: mailbox, at: .zero, runTerms) {
            return completed(row, isLeftOut: isLeftOut, history)
        }
        let own = try await encodedState(with: codec)
        let row = try writer.snapshot(of: own, with: mailbox, at: .zero, runTerms)
        return completed(row, isLeftOut: isLeftOut, history)
    }

    /// Adds what a store keeps beside the state: new history records, the values of indexed fields, and the due time.
    ///
    /// - Parameter isLeftOut: whether queries must not find the entity.
    private func completed(_ state: HandedState, isLeftOut: Bool, _ history: HistoryTail?) -> HandedState {
        var taken = state
        taken.history = history
        taken.fields = fieldRow(isUnchanged: isLeftOut)
        // The entity counts as overdue while users are present, so that it is woken from the store if all nodes crash.
        if let info = id.info, info.entity?.presence != nil, let list = actorSystem.calls.presenceList(of: info) {
            taken.due = min(taken.due ?? .max, list.since)
        }
        return taken
    }

    /// The values of the entity's fields, for the store's index; `nil` if the store does not index them.
    private func fieldRow(isUnchanged: Bool) -> FieldRow? {
        guard let info = id.info, info.environment?.store == .indexing, let plan = info.entity?.kind.entity,
            let fields = plan.fields, id.child.rawValue.utf8.starts(with: fields.start)
        else { return nil }
        if isUnchanged || info.systemState?.state.withLock({ $0.scheduler.state.isStopAsked }) == true {
            return fields.leftOut
        }
        return fields.row(of: Self.fieldTable(in: plan).values(of: state))
    }

    /// Whether each call must check for the entity's first change. Queries need that in a hub without a store, where no
    /// save notices it.
    var watchesFirstChange: Bool {
        guard let info = id.info, info.environment?.store == .absent else { return false }
        return info.entity?.kind.hasFields == true
    }

    /// Returns whether nothing would be lost by forgetting the entity, and remembers the answer. An entity that has
    /// once stopped being blank stays so.
    func isBlank(_ codec: Codec) -> Bool {
        guard let info = id.info, let cell = info.entity, cell.state.withLock({ $0.isUntouched && $0.mayBeBlank }),
            let fresh = freshState
        else { return false }
        let mustBeStored =
            cell.kind.initialStates.vary || info.systemState?.state.withLock { $0.scheduler.isBlank } == false
        // A deep copy's sets may encode in another order, so compare a canonical encoding.
        let form = { (state: State) in cell.hasObjects ? codec.comparable(state) : try? codec.encode(state) }
        let isBlank = !mustBeStored && form(state).map { $0 == form(fresh) } == true
        cell.state.withLock {
            $0.isUntouched = isBlank
            if mustBeStored { $0.unchanged = fresh }
        }
        return isBlank
    }

    /// Whether no call has changed an entity that is not blank. Call this after ``isBlank(_:)``.
    func isUnchanged(_ codec: Codec) -> Bool {
        guard let info = id.info, let cell = info.entity, let kept = cell.state.withLock({ $0.unchanged }),
            let first = kept as? State
        else { return false }
        let isUnchanged =
            info.systemState?.state.withLock { $0.scheduler.state.hasTimersSendsOrEvents } != true
            && codec.comparable(state).map { $0 == codec.comparable(first) } == true
        if !isUnchanged { cell.state.withLock { $0.unchanged = nil } }
        return isUnchanged
    }
}

// These functions are for entities only. They extend `Handover`, because the code that gives an actor its state knows
// only that protocol.
extension Handover {
    /// Decodes a stored state for this entity, and keeps the properties that its type lacks. If it has any, or decoding
    /// fails, it waits until the node has loaded what it knows of earlier releases. The start's deadline ends that wait.
    nonisolated func readAsEntity(_ state: FramedStateContents.Encoded, with codec: Codec) async throws -> GrownValue<
        State
    > {
        let cell = id.info?.entity
        let releases = id.info?.environment?.releases
        if let releases, !releases.isLoaded.isOpen,
            (try? Self.grow(state, to: freshState, after: nil, with: codec))?.unknown.isEmpty != true
        {
            guard await releases.isLoaded.waitUnlessCancelled() else { throw CancellationError() }
        }
        let grown = try Self.grow(state, to: freshState, after: releases, with: codec)
        let unknown = grown.unknown
        let isBlank = state.bytes == HandedState.blankBytes
        cell?.state.withLock {
            $0.unknown = unknown; $0.isUntouched = isBlank
        }
        return grown
    }

    /// Decodes a stored state, with a migration if it has another version. Properties that it lacks are filled in from
    /// `fresh`, and properties that the type lacks are kept in the result.
    static func grow(
        _ state: FramedStateContents.Encoded, to fresh: State?, after releases: KnownReleases?, with codec: Codec
    )
        throws -> GrownValue<State>
    {
        try grow(state, to: fresh, with: codec) {
            releases?.wasDropped($0, before: $1, in: kind) ?? false
        } wasReplaced: {
            releases?.wasReplaced($0, by: $1, in: kind) ?? false
        }
    }

    /// The closures answer as those functions of ``PropertyHistory`` do.
    static func grow(
        _ state: FramedStateContents.Encoded, to fresh: State?, with codec: Codec,
        wasDropped: @escaping (String, String) -> Bool,
        wasReplaced: @escaping (String, String) -> Bool = { _, _ in false }
    ) throws -> GrownValue<State> {
        if let fresh, state.bytes == HandedState.blankBytes { return GrownValue(value: fresh) }
        let old = EncodedState(version: Int(clamping: state.version), bytes: state.bytes, codec: codec)
        do {
            if old.version != stateVersion { return GrownValue(value: try migrate(old)) }
        } catch let error as ValueError {
            let why = "migrate(_:) cannot decode version \(old.version): \(error)"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted, cause: error)
        } catch is NoMigration {
            guard old.version < stateVersion else {
                let why = "the state has version \(old.version), and \(kind) has no migrate(_:) to \(stateVersion)"
                throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
            }
        }
        let entity = self as? any Entity.Type
        var former = FormerProperties(entity?.formerProperties ?? [], wasDropped: wasDropped)
        former.wasReplaced = wasReplaced
        // A nested unknown property must be located in the changed state after each call. The replay of a journal makes
        // no calls, so a journaled entity keeps them only at the top level, of a state that is not optional.
        if self is any Journaled.Type {
            former.keeping = State.self is any ExpressibleByNilLiteral.Type ? .nothing : .topLevel
        }
        if entity?.keepsUnknownProperties == false { former.keeping = .nothing }
        do {
            return try codec.decode(state.bytes, growingTo: fresh, after: former)
        } catch {
            throw HubError(.invalidConfiguration, UnreadableState.reason(error), outcome: .notExecuted, cause: error)
        }
    }
}
