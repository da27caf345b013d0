// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Lists all processes with a tag, for a broadcast or an operator. It asks every member and reads the stores, and
/// ``TagCensus`` decides.
///
/// The stores come after the members, so that a process which falls asleep meanwhile is in one of the two.
struct TagListing {
    private let hub: ProcessListing
    private let tag: String
    private let members: [Member]
    private(set) var census: TagCensus
    /// The sleepers whose stored data cannot be decoded, and that may therefore have the tag.
    private(set) var unreadable: [ChildID] = []

    init(of tag: String, in hub: ProcessListing, includingSleepers: Bool) async throws(HubError) {
        try ChildRules.check(tags: [tag], of: "the request")
        try await hub.whenInformed()
        let own = hub.children(tagged: tag)
        self.hub = hub
        self.tag = tag
        members = hub.members
        census = TagCensus(own)
        let hasSleepers = try await askMembers(TagQuestion(tag: tag, digest: TagCensus.digest(of: own)))
        if includingSleepers, hasSleepers { try await readStores() }
        try await settleDisputes()
        if hub.isPartitioned { throw HubError(refused: .partitioned, "the tag \(tag)", outcome: .notExecuted) }
    }

    /// - Returns: whether any member knows of sleepers.
    private mutating func askMembers(_ question: TagQuestion) async throws(HubError) -> Bool {
        let others = members.filter { $0.name != hub.calls.name }
        let lists = try await answers(of: others) { [self] in try await list(of: $0, question) }
        for case let list? in lists.map(\.children) { census.add(Dictionary(list.map { ($0.id, $0.kind) }) { $1 }) }
        return hub.storage.map { $0.hasSleepers || lists.contains(where: \.hasSleepers) } ?? false
    }

    /// All pages of a member's list, as one.
    private func list(of member: Member, _ first: TagQuestion) async throws -> TagPage {
        var question = first
        var all: [(id: ChildID, kind: ProcessKind)] = []
        while true {
            guard let rows = try await ask(member, StoreInquiry(.tagged, [question.row])) else {
                return TagPage(hasSleepers: false, children: nil)
            }
            let page = TagPage(rows: rows)
            guard let children = page.children else { return page }
            all += children
            if children.count < Limits.tagPage { return TagPage(hasSleepers: page.hasSleepers, children: all) }
            question.after = children.last?.id
        }
    }

    private mutating func readStores() async throws(HubError) {
        try await hub.checkReplicaStores()
        var last: ChildID?
        repeat {
            try checkStillWanted("the stores were read; `includingSleepers: false` leaves them out")
            var pages = StatePages()
            let question = StoreInquiry(.heads, about: last.map { [$0] } ?? [])
            for page in try await hub.inquiries.askStores(question) { pages.add(page) }
            for (id, states) in pages.merged where !id.isSystem {
                let stored = StoredCopies(states)
                if stored.isUndecodable, !hub.isKnown(id) {
                    unreadable.append(id)
                } else if let child = stored.winner?.child, child.tags.contains(tag) {
                    census.add(stored: child)
                }
            }
            last = pages.horizon
        } while last != nil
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

    /// Repeats a question for as long as a call would wait.
    ///
    /// - Returns: `nil` if the member was handing its processes to the others, and has left.
    private func ask(_ member: Member, _ question: StoreInquiry) async throws(HubError) -> [StoredState]? {
        let end = CallFrame.current.explicitLimit ?? Clock.elapsed().advanced(by: hub.calls.callDeadline)
        while hub.members.contains(where: { $0.name == member.name }), Clock.elapsed() < end {
            let time = min(Limits.tagAnswer, Clock.elapsed().duration(to: end) / 2)
            let rows: [StoredState]?
            do { rows = try await hub.inquiries.askIfKnown(member.name, question, within: time) } catch {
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
