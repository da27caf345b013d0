// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Answers the ``StoreInquiries`` of members, mostly by passing each to the service that has its topic.

extension HubRuntime {
    /// Handles an inquiry from a peer: an answer, an unasked restore status, or a question.
    func heard(inquiry bytes: [UInt8], _ number: UInt64, from peer: NodeName) {
        if StoreInquiry.isAnswer(bytes) { return inquiries.questions.heard(bytes, to: number, from: peer) }
        if number == 0 { return restorer.heard(restoreStatus: bytes) }
        // Decoding states is too much work for an event loop.
        inquiries.questions.answer(atMost: Limits.storeInquiries) { [self] in
            var reply = StoreInquiry(failure: StoreInquiry.unknownTopic)
            do {
                if let inquiry = StoreInquiry(bytes) { reply = StoreInquiry(.answer, try await answer(inquiry)) }
            } catch {
                reply = StoreInquiry(
                    failure: ((error as? HubError)?.message ?? "\(error)").capped(bytes: Limits.shownBytes))
            }
            if let bytes = try? reply.bytes() {
                handler.sender.send(.store(.inquiry(request: number, bytes)), to: peer)
            }
        }
    }

    func answer(_ question: StoreInquiry) async throws -> [StoredState] {
        let ids = question.states.map(\.child)
        switch question.topic {
        case .page:
            // A large state after many small ones would exceed what one transfer carries.
            return try await ownStorage.states(after: ids.first, withUnreadable: true)
                .batches(bytes: 2 * Limits.storeBatchBytes).first ?? []
        case .heads:
            let page = HeadsQuestion(rows: question.states)
            return try await ownStorage.records(after: page.after, limit: page.limit).map(StoredState.init).map {
                state in
                guard let copy = try? state.copy() else {
                    return state.value.isEmpty ? state : StoredState(undecodable: state.child, version: state.version)
                }
                return try StoredState(state.child, copy.head)
            }
        case .find:
            let (heads, _, undecodable) = try await ownStorage.heads(of: ids)
            return try heads.map { try StoredState($0.key, $0.value.copy.head) } + undecodable
        case .changes: return try await listing.answer(changesAfter: question.states)
        case .states: return try await listing.answer(statesOf: ids)
        case .live: if let id = ids.first { return try await liveState(of: id) }
        case .save:
            for state in question.states {
                guard let copy = try state.copy() else { continue }
                try ownStorage.perform(
                    copy.isErased ? .erase(state.child, at: copy.epoch.stamp) : .saveState(state.child, copy),
                    for: .none)
            }
            try await untilWritten(ids)
        case .desire:
            var records = DesiredRecords()
            records.desiredEntries = try question.states.map { try StoredForm.desiredEntry(from: $0.value) }
            try ownStorage.record(records) { _ in true }
            try await untilWritten(ids)
        case .sleepers:
            try ownStorage.noteSleepers()
            durability.recorded()
            try await untilWritten([StoredForm.sleepersKey])
        case .kinds:
            return question.states.filter {
                let asked = KindQuestion(row: $0)
                return asked.mustRun ? kinds.contains(asked.kind) : calls.kinds.plan(of: asked.kind) != nil
            }
        case .shapes: return environment.releases.answer
        case .entities:
            return question.states.prefix(1).flatMap { listing.knownEntities(of: EntitiesQuestion(row: $0).kind) }
                .map(\.row)
        case .tagged: return try await listing.answer(tagged: question.states.first.flatMap(TagQuestion.init))
        case .tagEntries: return listing.answer(tagEntries: ids)
        case .manifest: return try deploys.exchangeManifests(question.states)
        case .jobs: return jobNames.map { DeclaredJob(name: $0).row }
        case .backfills: return backfillNames.map { DeclaredJob(name: $0).row }
        case .historyTimes: return histories.ownTimes.map(\.row)
        case .recall: try await restorer.startRestored()
        case .release: try await restorer.releaseDormant(question.states)
        case .lease: return try question.states.prefix(1).map(backups.answer(pause:))
        case .pin, .free: try backups.answer(pin: question)
        case .restoreStatus: return [try await restorer.answer(restoreStatus: question.states.first)]
        case .discard:
            try await handler.systemStates.discardSends { [ids = Set(ids)] in ids.isEmpty || ids.contains($0) }
        case .discardAside:
            try await restorer.discardStatesSetAside(of: ids)
            for id in ids where storage?.isShared == false { try await histories.stored?.erase(id) }
        case .answer, .failure: break
        }
        return []
    }

    /// Snapshots an instance between two of its turns. The result is empty if it does not run here, or is busy.
    private func liveState(of child: ChildID) async throws -> [StoredState] {
        guard let epoch = calls.table[ProcessID(hub: id, child: child)]?.route?.epoch,
            let instance = instances.instance(InstanceID(child: child, epoch: epoch), of: handler.owner)
        else { return [] }
        do throws(SealFault) {
            guard let state = try await instances.snapshot(of: instance) else { return [] }
            return (try? [StoredState(child, FoundCopy(state: state, number: 0))]) ?? []
        } catch {
            throw HubError(.notStored, "\(child): \(error.text)", outcome: .notExecuted)
        }
    }
}

extension FoundCopy {
    /// The copy without the state's bytes and cached replies. That is enough to choose among copies, and to describe
    /// their process.
    var head: FoundCopy {
        var copy = self
        copy.state.content = []
        copy.state.continues = nil
        copy.state.mailbox.replies = []
        copy.state.mailbox.watermarks = []
        return copy
    }
}
