// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Requests and replies between members, outside the state machines. Listings, queries, backups, restores and deploys
/// use them to read a member's store or instances, or to have it write. ``StoreInquiry`` lists the topics, and
/// `HubRuntime+Inquiring.swift` serves them.
///
/// Questions and answers both travel as rows of `StoredState`, whatever their topic. A *copy* is one saved state of a
/// process, and its *head* is that without the state's bytes.
struct StoreInquiries: HubPart {
    let parts: HubParts
    let questions = Questions<[UInt8]>()

    /// Asks the members that have stores of their own; only this node if the store is shared.
    @discardableResult
    func askStores(_ question: StoreInquiry) async throws(HubError) -> [[StoredState]] {
        try await ask((storage?.isShared == false ? members.map(\.name) : [calls.name]).map { ($0, question) })
    }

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
    func jobs(of members: [Member]) async -> [(member: Member, jobs: Set<String>)] { await names(.jobs, of: members) }

    /// The members with their backfills. A member that does not answer in time is left out.
    func backfills(of members: [Member]) async -> [(member: Member, backfills: Set<String>)] {
        await names(.backfills, of: members)
    }

    private func names(_ topic: StoreInquiry.Topic, of members: [Member]) async -> [(Member, Set<String>)] {
        await members.concurrentMap { member in
            try? await calls.deadlines.within(ObservationLimits.timeout) {
                (member, Set(try await ask(member.name, StoreInquiry(topic)).map { DeclaredJob(row: $0).name }))
            }?.get()
        }.compactMap(\.self)
    }

    func ask(_ node: NodeName, _ question: StoreInquiry) async throws -> [StoredState] {
        if let states = try await askIfKnown(node, question) { return states }
        throw HubError(.notStored, "node \(node): \(StoreInquiry.unknownTopic)", outcome: .unknown)
    }

    /// - Returns: `nil` if the member's release does not know the topic.
    func askIfKnown(_ node: NodeName, _ question: StoreInquiry, within time: Duration = Limits.storeAnswer)
        async throws -> [StoredState]?
    {
        if node == calls.name { return try await runtime.answer(question) }
        let bytes = try question.bytes()
        // An overloaded member drops the question, so it is sent up to twice.
        let reply = await questions.ask(node, within: time, attempts: 2) { number in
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

    /// Which of these kinds some member runs; `nil` unless all members answer in time.
    func kindsRun(among kinds: Set<ProcessKind>) async -> [ProcessKind]? {
        let question = kinds.map { KindQuestion(kind: $0, mustRun: true).row }
        let answers = await calls.deadlines.within(ObservationLimits.timeout) {
            try await self.askMembers(StoreInquiry(.kinds, question))
        }
        return try? answers?.get().map { KindQuestion(row: $0).kind }
    }
}
