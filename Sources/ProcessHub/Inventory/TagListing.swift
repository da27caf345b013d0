// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Lists all processes with a tag, for a broadcast or an operator. It asks every member and reads the stores, and
/// ``TagCensus`` decides.
///
/// The stores come after the members, so that a process which falls asleep meanwhile is in one of the two.
struct TagListing {
    enum Sleepers {
        case none, all
        /// Those that can be of this kind. An entity's id begins with its kind, so other entities are not read.
        case reachable(ProcessKind)
    }

    /// How long the members are waited for. A majority must answer, because one of them has every acknowledged start.
    enum Patience {
        /// All of them must answer.
        case all
        /// As long as a call would wait.
        case full
        /// Briefly, if that is enough for a majority.
        case brief
    }

    private let hub: ProcessListing
    private let tag: String
    /// The members that have answered, including this node.
    private(set) var members: [Member]
    /// The others, except for those that have handed their processes over and left.
    private(set) var silent: [Member] = []
    private(set) var census: TagCensus
    /// The sleepers whose stored data cannot be decoded, and that may therefore have the tag.
    private(set) var unreadable: [ChildID] = []

    init(of tag: String, in hub: ProcessListing, _ sleepers: Sleepers, patience: Patience) async throws(HubError) {
        try ChildRules.check(tags: [tag], of: "the request")
        try await hub.whenInformed()
        let own = hub.children(tagged: tag)
        self.hub = hub
        self.tag = tag
        members = hub.members
        census = TagCensus(own)
        let hasSleepers = try await askMembers(TagQuestion(tag: tag, digest: TagCensus.digest(of: own)), patience)
        switch sleepers {
        case .all where hasSleepers: try await readStores(for: nil)
        case .reachable(let kind) where hasSleepers: try await readStores(for: kind)
        case .none, .all, .reachable: break
        }
        try await settleDisputes()
        if hub.isPartitioned { throw HubError(refused: .partitioned, "the tag \(tag)", outcome: .notExecuted) }
    }

    /// - Returns: whether any member knows of sleepers.
    private mutating func askMembers(_ question: TagQuestion, _ patience: Patience) async throws(HubError) -> Bool {
        let others = members.filter { $0.name != hub.calls.name }
        let results = await others.concurrentMap { [self] member -> (member: Member, list: Result<TagPage, HubError>) in
            do throws(HubError) {
                return (member, .success(try await list(of: member, question, isBrief: patience == .brief)))
            } catch {
                return (member, .failure(error))
            }
        }
        let failures = results.compactMap { member, list in
            if case .failure(let error) = list { (member: member, error: error) } else { nil }
        }
        if let fault = failures.first(where: { $0.error.code != .partitioned || patience == .all }) {
            throw fault.error
        }
        guard TagCensus.isComplete(without: failures.count, of: members.count) else {
            if patience == .brief { return try await askMembers(question, .full) }
            throw failures[0].error
        }
        silent = failures.map(\.member)
        members.removeAll { member in failures.contains { $0.member.name == member.name } }
        let lists = results.compactMap { try? $0.list.get() }
        for case let list? in lists.map(\.children) { census.add(Dictionary(list.map { ($0.id, $0.kind) }) { $1 }) }
        return hub.storage.map { $0.hasSleepers || lists.contains(where: \.hasSleepers) } ?? false
    }

    /// All pages of a member's list, as one.
    private func list(of member: Member, _ first: TagQuestion, isBrief: Bool) async throws(HubError) -> TagPage {
        var question = first
        var all: [(id: ChildID, kind: ProcessKind)] = []
        while true {
            guard let rows = try await ask(member, StoreInquiry(.tagged, [question.row]), isBrief: isBrief) else {
                return TagPage(hasSleepers: false, children: nil)
            }
            let page = TagPage(rows: rows)
            guard let children = page.children else { return page }
            all += children
            if children.count < Limits.tagPage { return TagPage(hasSleepers: page.hasSleepers, children: all) }
            question.after = children.last?.id
        }
    }

    /// - Parameter kind: `nil` for all kinds.
    private mutating func readStores(for kind: ProcessKind?) async throws(HubError) {
        // This would wait for a silent member, which the result names anyway.
        if silent.isEmpty { try await hub.checkReplicaStores() }
        let stores = hub.storage?.isShared == false ? members.map(\.name) : [hub.calls.name]
        var scan = SleeperScan(for: kind, entities: hub.driver.inspect { $0.entityKinds })
        while let next = scan.next {
            try checkStillWanted("the stores were read; `includingSleepers: false` leaves them out")
            var pages = StatePages()
            let question = StoreInquiry(.heads, HeadsQuestion(after: next.after, limit: next.limit).rows)
            for page in try await hub.inquiries.ask(stores.map { ($0, question) }) { pages.add(page) }
            for (id, states) in pages.merged where !id.isSystem && scan.covers(id) {
                let stored = StoredCopies(states)
                if stored.isUndecodable, !hub.isKnown(id) {
                    unreadable.append(id)
                } else if let child = stored.winner?.child, child.tags.contains(tag) {
                    census.add(stored: child)
                }
            }
            scan.advance(past: pages.horizon)
        }
    }

    private mutating func settleDisputes() async throws(HubError) {
        var ids = Array(census.disputed.keys)[...]
        while !ids.isEmpty {
            let question = StoreInquiry(.tagEntries, about: [ChildID(tag)] + ids.prefix(Limits.storePage))
            ids = ids.dropFirst(Limits.storePage)
            let rows = try await answers(of: members) { [self] in try await ask($0, question) ?? [] }
            for row in rows.joined() { if let entry = TagCensus.Entry(row: row) { census.hear(entry, of: row.child) } }
        }
    }

    private func answers<Answer: Sendable>(
        of members: [Member], _ ask: @escaping @Sendable (Member) async throws -> Answer
    ) async throws(HubError) -> [Answer] {
        do { return try await members.concurrentResults(ask).map { try $0.get() } } catch {
            throw error as? HubError ?? HubError(.internalFault, "\(error)", outcome: .notExecuted)
        }
    }

    /// Repeats a question for as long as a call would wait, or only briefly.
    ///
    /// - Returns: `nil` if the member was handing its processes to the others, and has left.
    private func ask(_ member: Member, _ question: StoreInquiry, isBrief: Bool = false) async throws(HubError)
        -> [StoredState]?
    {
        var end = CallFrame.current.explicitLimit ?? Clock.elapsed().advanced(by: hub.calls.callDeadline)
        if isBrief { end = min(end, Clock.elapsed().advanced(by: Limits.tagPatience)) }
        while hub.members.contains(where: { $0.name == member.name }), Clock.elapsed() < end {
            let time = min(Limits.tagAnswer, Clock.elapsed().duration(to: end) / (isBrief ? 1 : 2))
            let rows: [StoredState]?
            do { rows = try await hub.inquiries.askIfKnown(member.name, question, within: time) } catch {
                if isBrief { break }
                try? await Task.sleep(for: Limits.copyRetry)
                if Task.isCancelled { break }
                continue
            }
            if let rows { return rows }
            let why = "node \(member.name) runs ProcessHub 1.6, which cannot list a tag: upgrade it first"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
        try checkStillWanted("node \(member.name) had said which processes have the tag \(tag)")
        if member.service == .draining, !hub.members.contains(where: { $0.name == member.name }) { return nil }
        let why = "node \(member.name) does not say which processes have the tag \(tag)"
        throw HubError(.partitioned, "\(why); try again when it answers or is no member", outcome: .notExecuted)
    }

    private func checkStillWanted(_ awaited: String) throws(HubError) {
        if Task.isCancelled { throw HubError(.cancelled, "cancelled before \(awaited)", outcome: .notExecuted) }
        guard let end = CallFrame.current.explicitLimit, end <= Clock.elapsed() else { return }
        throw HubError(.deadlineExceeded, "the deadline passed before \(awaited)", outcome: .notExecuted)
    }
}

// MARK: - Answering

extension ProcessListing {
    fileprivate func children(tagged tag: String) -> [(id: ChildID, kind: ProcessKind)] {
        calls.table.registryEntries(of: id, tagged: tag).map { ($0.id, $0.kind) }
    }

    func answer(tagged question: TagQuestion?) async throws(HubError) -> [StoredState] {
        guard let question else { return [] }
        try await whenInformed()
        let all = children(tagged: question.tag)
        let hasSleepers = storage?.hasSleepers == true
        if TagCensus.digest(of: all) == question.digest { return TagPage(hasSleepers: hasSleepers, children: nil).rows }
        let page = all.filter { $0.id > question.after ?? "" }.sorted { $0.id < $1.id }.prefix(Limits.tagPage)
        return TagPage(hasSleepers: hasSleepers, children: Array(page)).rows
    }

    /// - Parameter names: the tag, and then the children.
    func answer(tagEntries names: [ChildID]) -> [StoredState] {
        guard let tag = names.first?.rawValue else { return [] }
        return driver.inspect { machine in
            names.dropFirst().compactMap { machine.registry.censusEntry(of: $0, tag: tag)?.row(of: $0) }
        }
    }
}
