// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import HubWire
internal import Synchronization

// Feeds an entity's history, the log of its past states. Each call that returns is noted here. At each snapshot,
// `HistoryWriter` compares the state with the previous one and makes the new records. These form the *tail*, which goes
// with every snapshot, move and transaction until the store has it. Secret properties are removed first.
extension Entity {
    /// The state as its history keeps it; `nil` if it has no encoding.
    var pastState: PastState? {
        // Encoding renews `lastEncoding`, whose bytes serve here too if their dictionaries and sets are in a fixed order.
        guard lastEncoding != nil, (try? encode(state: state, with: actorSystem.calls.stateCodec)) != nil,
            var last = lastEncoding
        else { return pastState(of: state, keeping: unknownProperties) }
        let secrets = secrets
        if let past = last.past, past.omitted == secrets.paths { return past }
        last.past =
            last.kept.isOrdered
            ? secrets.removed(from: PastState(version: UInt64(Self.stateVersion), bytes: last.kept.bytes))
            : pastState(of: state, keeping: unknownProperties)
        id.info?.entity?.state.withLock { [last] in $0.lastEncoding = last }
        return last.past
    }

    /// The kind's secrets, and those of another release that the state has as unknown properties.
    nonisolated var secrets: SecretProperties {
        id.info?.entity?.history?.writer.withLock { $0?.secrets } ?? declaredSecrets
    }

    private nonisolated var declaredSecrets: SecretProperties { id.info?.entity?.secrets ?? SecretProperties() }

    private func pastState(of state: State, keeping unknown: UnknownProperties) -> PastState? {
        let bytes = actorSystem.calls.stateCodec.ordered(state, keeping: unknown)
        return secrets.removed(from: bytes.map { PastState(version: UInt64(Self.stateVersion), bytes: $0) })
    }

    /// Decodes a past state for a revert, and fills in the secrets that the entity has now.
    func state(goingBackTo past: PastState) throws -> GrownValue<State> {
        let codec = actorSystem.calls.stateCodec
        let current = try? codec.encode(state: state, keeping: unknownProperties)
        func read(_ past: PastState) throws -> GrownValue<State> {
            try secrets.decoding(past, from: current) {
                try Self.grow((past.version, $0), to: freshState, after: id.info?.environment?.releases, with: codec)
            }
        }
        let first = try read(past)
        if secrets.paths.isEmpty { return first }
        // Read the state a second time, because the properties that hold the secrets may exist only after a migration.
        let bytes = try codec.encode(state: first.value, keeping: first.unknown)
        let back = try read(PastState(version: UInt64(Self.stateVersion), bytes: bytes))
        if let now = pastState,
            let lost = pastState(of: back.value, keeping: back.unknown)?.changedSecrets(since: now).first
        {
            throw StateJSON.fault("the state of that time cannot keep the secret \(lost) as it is")
        }
        return back
    }

    /// The secrets that the entity had at a time, and that neither it nor its history has now.
    ///
    /// - Parameter back: what ``state(goingBackTo:)`` has made of `past`, the state at that time.
    func secrets(lostSince time: UInt64, _ past: PastState, in back: State) async throws -> [String] {
        let declared = Self.secretProperties.filter { !Self.formerProperties.contains(.dropped($0)) }
        // Another release may have omitted more secrets. After a migration, their paths no longer mean the same.
        let others = past.omitted.filter { past.version == Self.stateVersion && !declaredSecrets.paths.contains($0) }
        guard !declared.isEmpty || !others.isEmpty, let host = id.info?.environment?.history.load() else { return [] }
        let codec = actorSystem.calls.stateCodec
        let wasStopped = try await host.reading.wasStopped(id.child, time) || isBlank(codec)
        return SecretProperties(declared + others).lost(
            in: try codec.encode(back), now: codec.ordered(state, keeping: unknownProperties) ?? [],
            fresh: freshState.flatMap { codec.ordered($0, keeping: UnknownProperties()) }, wasStopped: wasStopped)
    }

    /// Creates the history writer of a new instance, if the entity's kind keeps a history.
    func beginHistory() {
        guard let cell = id.info?.entity, let time = cell.kind.entity?.history,
            let host = id.info?.environment?.history.load()
        else { return }
        var writer = HistoryWriter(of: id.child, release: host.release, keptFor: time, fresh: pastState)
        writer.secrets = declaredSecrets
        cell.history?.writer.withLock { [writer] in $0 = writer }
    }

    /// Continues the history from the snapshot that this instance has just been given.
    nonisolated func adoptHistory(_ tail: HistoryTail?, _ contents: FramedStateContents) async {
        let stored = contents.pastState
        let exists = contents.hasChanged
        await whenLocal { $0.continueHistory(tail, from: stored, exists: exists) }
    }

    private func continueHistory(_ tail: HistoryTail?, from stored: PastState?, exists: Bool) {
        guard let history = id.info?.entity?.history else { return }
        let codec = actorSystem.calls.stateCodec
        // A secret of the release that saved the state stays one, while the state has it as an unknown property.
        let saved = SecretProperties(savedWith: tail)
        let kept = declaredSecrets.keeping(saved, in: try? codec.encode(state: state, keeping: unknownProperties)) {
            try? codec.encode(state)
        }
        history.writer.withLock { $0?.secrets = kept }
        // The stored state is the base of the next record, so it loses all that either release calls secret, also where
        // a migration has moved it from.
        var former = kept.adding(saved.paths)
        if let stored, stored.version != Self.stateVersion {
            former = former.adding(movedFrom: stored.bytes, to: try? codec.encode(state))
        }
        let (taken, before) = (pastState, former.removed(from: stored))
        history.writer.withLock { $0?.adopt(tail, taken: taken, stored: before, exists: exists) }
    }

    func note(_ call: EntityCell.OpenCall, in history: HistoryCell) {
        if call.stops, let origin = call.calls.first?.origin { history.stopper.withLock { $0 = origin } }
        // A transaction has already made this call's records, in a copy of the writer. Continue with that copy.
        if let committed = call.committedHistory?.writer.withLock({ $0 }) {
            return history.writer.withLock { $0 = committed }
        }
        var mayHaveChanged = call.hasRecorded
        if case .state(let kept) = call.before, let before = kept as? State {
            mayHaveChanged = call.unknownBefore != nil || !stateIsIdentical(to: before)
        }
        if mayHaveChanged { history.writer.withLock { $0?.note(call.calls) } }
    }

    /// The history records to save with a snapshot, or with the state that `call` commits in a transaction.
    func historyTail(committing call: EntityCell.OpenCall? = nil) -> HistoryTail? {
        guard let cell = id.info?.entity, let history = cell.history, let host = id.info?.environment?.history.load()
        else { return nil }
        // Record the entity's own stop together with the request. A later instance that finishes the stop would not
        // know who asked.
        let isStopAsked =
            id.info?.isStopAsked == true
            || id.info?.systemState?.state.withLock { $0.scheduler.state.isStopAsked } == true
        let stopper = isStopAsked ? history.stopper.withLock { $0 } ?? host.stopper(id.child) ?? CallOrigin() : nil
        // No call has changed this journaled entity, and encoding its whole state would cost far more than the
        // snapshot.
        if call == nil, stopper == nil, cell.kind.systemState.isJournaled,
            history.writer.withLock({ $0?.hasCalls }) == false
        {
            return history.writer.withLock { $0?.tail }
        }
        let new = pastState
        let wall = actorSystem.calls.historyWall
        // The state cannot be encoded. Record nothing, and drop the tail.
        guard let new else {
            history.writer.withLock { $0?.adopt(nil, taken: nil, stored: nil, exists: true) }
            return nil
        }
        guard let call else {
            return history.writer.withLock { writer in
                writer?.took(new, at: wall)
                if let stopper { writer?.stopped(by: stopper, at: wall) }
                return writer?.tail
            }
        }
        // The transaction may still abort, so its records go into a copy of the writer.
        let (calls, stops) = cell.state.withLock { _ in (call.calls, call.stops) }
        let row = history.writer.withLock { $0?.row(new, after: calls, stops: stops, at: wall) }
        cell.state.withLock { _ in call.committedHistory = HistoryCell(row?.committed) }
        return row?.tail
    }
}
