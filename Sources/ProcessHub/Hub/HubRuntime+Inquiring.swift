// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import Synchronization

// Requests and replies between members, outside the state machines. Listings, queries, backups, restores and deploys
// use them to read a member's store or instances, or to have it write. ``StoreInquiry`` lists the topics, and
// `answer(_:)` serves them.
//
// Questions and answers both travel as rows of `StoredState`, whatever their topic. A *copy* is one saved state of a
// process, and its *head* is that without the state's bytes.

extension HubRuntime {
    /// The members that have stores of their own; only this node if the store is shared.
    var replicaStores: [NodeName] { storage?.isShared == false ? members.map(\.name) : [calls.name] }

    /// Asks members concurrently, and returns their answers in any order.
    @discardableResult
    func ask(_ questions: [(NodeName, StoreInquiry)]) async throws(HubError) -> [[StoredState]] {
        do {
            return try await withThrowingTaskGroup(of: [StoredState].self) { group in
                for (node, question) in questions { group.addTask { try await self.ask(node, question) } }
                return try await group.reduce(into: []) { $0.append($1) }
            }
        } catch {
            throw error as? HubError ?? HubError(.notStored, "\(error)", outcome: .unknown)
        }
    }

    /// Asks all members, and waits for every one even if another fails. A member whose release lacks the topic adds
    /// nothing to the result.
    @discardableResult
    func askMembers(_ question: StoreInquiry) async throws(HubError) -> [StoredState] {
        let results = await members.concurrentResults { try await self.askIfKnown($0.name, question) ?? [] }
        do {
            return try results.flatMap { try $0.get() }
        } catch {
            throw error as? HubError ?? HubError(.notStored, "\(error)", outcome: .unknown)
        }
    }

    var membersForJobs: [Member] { JobPlacement.members(members, leftOut: driver.inspect { $0.leftOutMembers }) }

    /// The members with their jobs, for ``JobPlacement``. A member that does not answer in time is left out.
    func jobs(of members: [Member]) async -> [(member: Member, jobs: Set<String>)] {
        await answers(of: members) { (member: $0, jobs: try await self.names(.jobs, on: $0.name)) }
    }

    /// The members with their backfills. A member that does not answer in time is left out.
    func backfills(of members: [Member]) async -> [(member: Member, backfills: Set<String>)] {
        await answers(of: members) { (member: $0, backfills: try await self.names(.backfills, on: $0.name)) }
    }

    private func names(_ topic: StoreInquiry.Topic, on node: NodeName) async throws -> Set<String> {
        Set(try await ask(node, StoreInquiry(topic)).map { DeclaredJob(row: $0).name })
    }

    private func answers<Answer: Sendable>(
        of members: [Member], _ ask: @escaping @Sendable (Member) async throws -> Answer
    ) async -> [Answer] {
        await members.concurrentMap { member in
            try? await self.calls.deadlines.within(ObservationLimits.timeout) { try await ask(member) }?.get()
        }.compactMap(\.self)
    }

    func ask(_ node: NodeName, _ question: StoreInquiry) async throws -> [StoredState] {
        if let states = try await askIfKnown(node, question) { return states }
        throw HubError(.notStored, "node \(node): \(StoreInquiry.unknownTopic)", outcome: .unknown)
    }

    /// - Returns: `nil` if the member's release does not know the topic.
    func askIfKnown(_ node: NodeName, _ question: StoreInquiry) async throws -> [StoredState]? {
        if node == calls.name { return try await answer(question) }
        let bytes = try question.bytes()
        // An overloaded member drops the question, so it is sent up to twice.
        let reply = await inquiries.ask(node, within: Limits.storeAnswer, attempts: 2) { number in
            handler.sender.send(.store(.inquiry(request: number, bytes)), to: node)
            return true
        }
        guard let answer = reply.flatMap(StoreInquiry.init) else {
            throw HubError(.notStored, "node \(node) did not answer", outcome: .unknown)
        }
        if answer.topic == .answer { return answer.states }
        let why = String(decoding: answer.states.first?.value ?? [], as: UTF8.self)
        if why == StoreInquiry.unknownTopic { return nil }
        throw HubError(.notStored, "node \(node): \(why)", outcome: .unknown)
    }

    /// Handles an inquiry from a peer: an answer, an unasked restore status, or a question.
    func heard(inquiry bytes: [UInt8], _ number: UInt64, from peer: NodeName) {
        if StoreInquiry.isAnswer(bytes) { return inquiries.heard(bytes, to: number, from: peer) }
        if number == 0 { return heard(restoreStatus: bytes) }
        // Decoding states is too much work for an event loop.
        inquiries.answer(atMost: Limits.storeInquiries) { [self] in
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

    private func answer(_ question: StoreInquiry) async throws -> [StoredState] {
        let ids = question.states.map(\.child)
        switch question.topic {
        case .page:
            // A large state after many small ones would exceed what one transfer carries.
            return try await ownStorage.states(after: ids.first, withUnreadable: true)
                .batches(bytes: 2 * Limits.storeBatchBytes).first ?? []
        case .heads:
            return try await ownStorage.records(after: ids.first).map(StoredState.init).map { state in
                guard let copy = try? state.copy() else {
                    return state.value.isEmpty ? state : StoredState(undecodable: state.child, version: state.version)
                }
                return try StoredState(state.child, copy.head)
            }
        case .find:
            let (heads, _, undecodable) = try await ownStorage.heads(of: ids)
            return try heads.map { try StoredState($0.key, $0.value.copy.head) } + undecodable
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
            if let row = question.states.first { return knownEntities(of: EntitiesQuestion(row: row).kind).map(\.row) }
        case .manifest: return try exchangeManifests(question.states)
        case .jobs: return jobNames.map { DeclaredJob(name: $0).row }
        case .backfills: return backfillNames.map { DeclaredJob(name: $0).row }
        case .historyTimes: return ownHistoryTimes.map(\.row)
        case .recall: try await startRestored()
        case .release: try await releaseDormant(question.states)
        case .lease: return try question.states.prefix(1).map(answer(pause:))
        case .pin, .free: try answer(pin: question)
        case .restoreStatus: return [try await answer(restoreStatus: question.states.first)]
        case .discard:
            try await handler.systemStates.discardSends { [ids = Set(ids)] in ids.isEmpty || ids.contains($0) }
        case .discardAside:
            try await discardStatesSetAside(of: ids)
            for id in ids where storage?.isShared == false { try await storedHistory?.erase(id) }
        case .answer, .failure: break
        }
        return []
    }

    /// The hub's storage. Throws if the hub has no store.
    var ownStorage: HubStorage {
        get throws(HubError) {
            guard let storage else {
                throw HubError(.invalidConfiguration, "hub \(id) has no store", outcome: .notExecuted)
            }
            return storage
        }
    }

    /// Waits until the store has the queued writes of these children, and throws if it fails or times out.
    func untilWritten(_ children: [ChildID]) async throws {
        let storage = try ownStorage
        let fault = Promise<String?>()
        let isOver = Latch()
        storage.afterWrites(of: children) {
            fault.fulfill($0)
            isOver.open()
        }
        let why =
            await isOver.wait(atMost: Limits.storeAnswer) ? await fault.value() : "no answer in \(Limits.storeAnswer)"
        if let why { throw HubError(.notStored, why, outcome: .unknown) }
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
