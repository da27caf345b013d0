// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Shows the states in an entity's history to operators, as JSON and with secret properties masked.
// A *step* is one entry of the history, with the states before and after it.

/// An ``EntityReader`` without its generic parameter, because operators name a kind only at run time.
protocol PastStateReader: Sendable {
    var secrets: SecretProperties { get }
    /// Decodes a past state as its type, and converts it to JSON.
    ///
    /// - Returns: `isExact` is `false` if decoding has migrated the state, or added or left out a property.
    func json(of past: PastState, of id: ChildID) async -> (value: StateJSON, isExact: Bool)?
    /// A past state as the running release would store it, with and without the properties that its type lacks.
    func stored(_ past: PastState, of id: ChildID) async -> StoredPastState?
    /// The state that a journal leads to; `nil` if the running release cannot apply it.
    func apply(_ journal: HandedState, of id: ChildID) async -> PastState?
    /// Whether the history has a gap at its end: the stored state differs from the result of the newest entry, and no
    /// later entry leads to it.
    func endsInGap(after newest: PastStep) async -> Bool
}

struct StoredPastState {
    let json: StateJSON
    let version: Int
    let hasUnknownProperties: Bool
    /// Encodes the state, and returns the value at a path.
    let value: (_ path: String, _ withUnknown: Bool) -> ValueTree?
}

extension EntityReader: PastStateReader {
    func stored(_ past: PastState, of id: ChildID) async -> StoredPastState? {
        guard let grown = await state(past, of: id), let json = try? StateJSON(encoding: grown.value) else {
            return nil
        }
        return StoredPastState(json: json, version: E.stateVersion, hasUnknownProperties: !grown.unknown.isEmpty) {
            [codec = hub.calls.stateCodec] path, withUnknown in
            codec.ordered(grown.value, keeping: withUnknown ? grown.unknown : UnknownProperties())
                .flatMap(ValueTree.init(state:))?[path]
        }
    }

    func json(of past: PastState, of id: ChildID) async -> (value: StateJSON, isExact: Bool)? {
        guard let grown = await state(past, of: id), let json = try? StateJSON(encoding: grown.value) else {
            return nil
        }
        return (json, past.version == E.stateVersion && !grown.isFilled && grown.unknown.isEmpty)
    }

    func endsInGap(after newest: PastStep) async -> Bool {
        let id = newest.child
        guard let storage = hub.storage, let stored = try? await storage.load([id]) else { return false }
        guard let copy = stored[id], copy.hasState else { return !newest.change.isStop }
        let end = copy.state.history.flatMap { HistoryEnd($0.end) }
        if let end, end.time > newest.change.time || end.digest == newest.change.after { return false }
        let codec = hub.calls.stateCodec
        func comparable(_ state: E.State) -> [UInt8]? {
            codec.ordered(state, keeping: UnknownProperties()).map { secrets.copied(into: $0, from: nil) }
        }
        let current = (try? await contents(of: id, in: [StoredState(id, copy)])).flatMap { comparable($0.state) }
        guard let after = newest.after else { return current != nil }
        return await state(after, of: id).flatMap { comparable($0.value) } != current
    }
}

extension HubPart {
    /// `nil` unless this node knows the kind as an entity.
    func pastStateReader(of kind: ProcessKind?) -> (any PastStateReader)? {
        func reader(_ type: (some Entity).Type) -> (any PastStateReader)? { try? EntityReader(type, in: self) }
        guard let type = kind.flatMap(calls.kinds.plan(of:))?.type as? any Entity.Type else { return nil }
        return reader(type)
    }
}

extension PastState {
    var plainJSON: StateJSON? { StateJSON(stored: ValueTree(state: bytes)) }
}

extension PastStep {
    /// The states before and after the step. Secrets are removed, and a changed one is replaced by a placeholder.
    func json(by reader: (any PastStateReader)?) async -> (before: StateJSON, after: StateJSON?)? {
        let secrets = reader?.secrets ?? SecretProperties()
        guard var json = await unmaskedJSON(by: reader) else { return nil }
        let changed = changedSecrets(among: secrets)
        for path in secrets.paths + changed {
            try? json.before.set(path, to: changed.contains(path) ? .string("(secret)") : nil)
            try? json.after?.set(path, to: changed.contains(path) ? .string("(changed)") : nil)
        }
        return json
    }

    func changedSecrets(among secrets: SecretProperties) -> [String] {
        let noted = change.calls.compactMap(\.secret)
        // An entry that was written before the properties were declared secret has their values, so compare those.
        guard noted.isEmpty, let old = secrets.removed(from: before) else { return noted }
        return secrets.removed(from: after)?.changedSecrets(since: old) ?? []
    }

    /// Both states in the same form: decoded as their type if that is exact for both, and otherwise as they were
    /// stored.
    private func unmaskedJSON(by reader: (any PastStateReader)?) async -> (before: StateJSON, after: StateJSON?)? {
        guard let before, after != nil || change.isStop else { return nil }
        let old = await reader?.json(of: before, of: child)
        var new: (value: StateJSON, isExact: Bool)?
        if let after { new = await reader?.json(of: after, of: child) }
        if let old, old.isExact, after == nil || new?.isExact == true { return (old.value, new?.value) }
        let texts = Set([old, new].flatMap { $0?.value.strings ?? [] })
        return before.plainJSON.map { ($0.showingDates(among: texts), after?.plainJSON?.showingDates(among: texts)) }
    }
}
