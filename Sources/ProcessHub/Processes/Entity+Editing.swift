// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import HubWire
internal import Synchronization

// An operator's edit of an entity's state. An edit is a call of a method that the library gives each entity. So no
// other call comes between its check and its change, timers and outbox go on, and the result is fenced, saved and
// indexed like that of any call.
//
// The entity checks the *revision*, a hash of its state as JSON, and decodes the new state. It sets aside the old state
// without its secrets, for an undo, and adopts the new one. It then publishes an event, which ends the streams that
// began with a snapshot.
extension Entity {
    /// Builds the library's method that previews or applies an edit.
    static func editPlan(_ name: MethodName) -> MethodPlan {
        let isPreview = name == StateEdit.previewMethod
        return MethodPlan(kind: kind, name: name, identifier: "", isIdempotent: isPreview) {
            actor, _, arguments, handler in
            let edit: StateEdit = try arguments.decodeNextArgument()
            let result: EditResult?
            do {
                result = try await (actor as? Self)?.whenLocal { try await $0.take(edit, isPreview: isPreview) }
            } catch {
                throw refusal(for: error)
            }
            try await handler.onReturn(value: result)
        }
    }

    /// What the caller of an edit or an import gets for an error.
    static func refusal(for error: any Error) -> CallRefused {
        let known = error as? HubError
        let why = (known?.message ?? "\(error)").capped(bytes: Limits.refusalTextBytes)
        return CallRefused(error: HubError(known?.code ?? .undecodableArguments, why, outcome: .notExecuted))
    }

    /// Checks an edit against the current state, and applies it unless `isPreview` is set.
    private func take(_ edit: StateEdit, isPreview: Bool) async throws -> EditResult {
        guard let instance = id.info?.instance, instance.role == .active, let delegate = instance.owner.systemStates
        else {
            throw HubError(.notActive, "\(id) has no active instance here", outcome: .notExecuted)
        }
        let old = try StateJSON(encoding: state)
        let revision = revision(of: old)
        // A stopped entity restarts with its initial state, which may match the expected value by chance.
        let codec = actorSystem.calls.stateCodec
        let isStopped = edit.isRevert && (isBlank(codec) || isUnchanged(codec))
        guard edit.fits(old, withRevision: revision), !isStopped else { throw changedSinceRead }
        let current = GrownValue(value: state, unknown: unknownProperties)
        let (base, lost) = try await base(of: edit, delegate)
        let edited = try state(setting: edit.values, in: base ?? current)
        var result = EditResult(revision: revision, difference: try StateDifference(from: current, to: edited, codec))
        let unset = lost.filter { !SecretProperties(Array(edit.values.keys)).overlap($0) }
        result.lostSecrets = unset.isEmpty ? nil : unset
        if isPreview, edit.values.isEmpty, edit.time == nil { result.state = old.text }
        if isPreview || result.difference.count == 0 { return result }
        guard unset.isEmpty || edit.force == true else {
            let why =
                "\(id.child) would come back without \(unset.joined(separator: ", ")), since a history has no secrets"
            throw HubError(.refused, why + ": set each, or force the edit", outcome: .notExecuted)
        }
        // A revert sets nothing aside: the history has the replaced state, and the room for set-aside states is small.
        result.setAside = try await replaceState(with: edited, of: instance, edit.isRevert ? nil : delegate)
        result.revision = self.revision(of: try StateJSON(encoding: state))
        // The reply is saved with the new state.
        result.difference = result.difference.hiding(secrets)
        return result
    }

    private var changedSinceRead: HubError {
        let why = "the state of \(id.child) has changed since it was read: read it again, and repeat the edit"
        return HubError(.stale, why, outcome: .notExecuted)
    }

    /// The hash includes the id, so that an edit for one entity does not fit another.
    private func revision(of json: StateJSON) -> String {
        String(XXHash64.hash("\(id.child)\n\(json.text)"), radix: 36)
    }

    /// Returns the state that the edit goes back to, if any: one from the history, or one that was set aside.
    private func base(of edit: StateEdit, _ delegate: any SystemStateDelegate) async throws -> (
        state: GrownValue<State>?, lostSecrets: [String]
    ) {
        if let time = edit.time {
            guard let past = try await id.info?.environment?.history.load()?.reading.state(id.child, time) else {
                throw StateJSON.fault("\(Self.kind) keeps no history")
            }
            let back = try state(goingBackTo: past)
            return (back, try await secrets(lostSince: time, past, in: back.value))
        }
        if let change = edit.stored {
            guard change.stateVersion == Self.stateVersion, var tree = pastState.flatMap({ ValueTree(state: $0.bytes) })
            else { throw StateJSON.fault("\(id.child) runs another version of its state: finish the deploy") }
            guard StateJSON(stored: tree[change.path])?.text ?? "" == change.expected else { throw changedSinceRead }
            tree[change.path] = change.value.flatMap(ValueTree.init(state:))
            return (try state(goingBackTo: PastState(version: UInt64(Self.stateVersion), bytes: tree.encoded)), [])
        }
        guard let aside = edit.aside else { return (nil, []) }
        let kept = try await delegate.state(setAsideAs: aside, of: id.child).state
        return (try state(goingBackTo: PastState(version: kept.stateVersion, bytes: kept.content)), [])
    }

    /// The encoded state, with the values of a new entity in place of its secrets.
    private func stateWithoutSecrets() throws -> [UInt8] {
        let (codec, secrets) = (actorSystem.calls.stateCodec, secrets)
        let bytes = try codec.encode(state: state, keeping: unknownProperties)
        if secrets.paths.isEmpty { return bytes }
        let past = PastState(version: UInt64(Self.stateVersion), bytes: secrets.copied(into: bytes, from: nil))
        // A new entity may lack a secret that the type requires. The state can then be put back, but not decoded.
        let decodable = try? secrets.decoding(past, from: freshState.flatMap { try? codec.encode($0) }) { bytes in
            _ = try Self.grow((past.version, bytes), to: nil, after: nil, with: codec)
            return bytes
        }
        return decodable ?? past.bytes
    }

    /// Returns a state with new values, which are JSON by path.
    private func state(setting values: [String: String], in base: GrownValue<State>) throws -> GrownValue<State> {
        if values.isEmpty { return base }
        let codec = actorSystem.calls.stateCodec
        let old = try StateJSON(encoding: base.value)
        // Refuse a state that does not survive the round trip through JSON. The preview's difference could not show
        // that loss.
        if let again: State = try? old.decoded(in: actorSystem), try !StateJSON.isSame(again, base.value) {
            throw StateJSON.fault("the state of \(id.child) has a value that JSON would change, such as a relative URL")
        }
        var json = old
        for (path, value) in values.sorted(by: { $0.key < $1.key }) {
            try json.set(path, to: value.isEmpty ? nil : StateJSON(parsing: value.utf8))
        }
        let typed: State = try json.decoded(in: actorSystem)
        // Encode and decode the state, to get what the next wake would read.
        let edited = try codec.decode(State.self, from: codec.encode(typed))
        // A decoder silently skips a mistyped key, so check for keys that were ignored.
        let known = try StateJSON(encoding: edited).keyPaths().union(old.keyPaths())
        if let unknown = json.keyPaths().subtracting(known).min() {
            throw StateJSON.fault("the state of \(Self.kind) has no property \(unknown) in this release")
        }
        // True if no new value is a JSON array or object. No nested element can then have moved.
        let setsSingleValues = values.values.allSatisfy { text in
            text.first { !$0.isWhitespace }.map { $0 != "[" && $0 != "{" } == true
        }
        let unknown = try unknownProperties(base.unknown, in: edited, inPlace: setsSingleValues)
        return GrownValue(value: edited, unknown: unknown)
    }

    /// Sets the old state aside through `delegate`, if there is one, and adopts the edited state.
    ///
    /// - Returns: the id under which the old state is set aside, if there is a delegate.
    private func replaceState(
        with edited: GrownValue<State>, of instance: Instance, _ delegate: (any SystemStateDelegate)?
    )
        async throws
        -> String?
    {
        let old = HandedState(
            bytes: try stateWithoutSecrets(),
            stateVersion: UInt64(Self.stateVersion),
            mailbox: MailboxCopy(epoch: .none, version: instance.readMailbox { $0.version }, since: .none))
        let aside = try await delegate?.setAside(edited: old, of: Child(id: id.child, kind: instance.kind.kind))
        do {
            try await replace(with: edited.value, in: instance, keeping: edited.unknown)
        } catch {
            if let aside { await delegate?.discard(setAsideAs: aside) }
            throw error
        }
        return aside
    }

    /// Makes `edited` the state, as a change of the open call.
    func replace(with edited: State, in instance: Instance, keeping unknown: UnknownProperties) async throws {
        replaceUnknownProperties(with: unknown)
        instance.info.inOpenCall { $0.hasRecorded = true }
        // The journal's changes do not lead to the new state, so the next snapshot must be a whole one.
        instance.info.systemState?.state.withLock { $0.writer.forgetJournal() }
        defer { settle() }
        try await adopt(edited: edited)
        // Check the size now. The save would fail only after the call, too late to discard the state that was set
        // aside.
        let size = try actorSystem.calls.stateCodec.encode(state: state, keeping: unknown).count
        guard size <= Limits.stateBytes else {
            throw HubError(.tooLarge, "\(id.child): \(SealFault.tooLarge(size).text)", outcome: .notExecuted)
        }
        if instance.kind.systemState.events != nil {
            try changeScheduler(onlyAppends: true) { scheduler throws(HubError) in scheduler.publish(StateEdit.event) }
        }
    }
}

extension Handover {
    /// Passes the state to `alterHandoverState`. In an extension of `Entity`, that call would reach the default and not
    /// the kind's own implementation.
    fileprivate func adopt(edited: State) async throws { try await alterHandoverState(edited) }
}
