// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import HubWire
internal import Synchronization

/// Gives one query's machine what it needs: from the store's index, or else all states of the kind.
struct QueryRun<E: Entity>: Sendable {
    typealias Contents = EntityReader<E>.Contents

    enum FoundState: Sendable {
        case state(Contents)
        /// The value of its record, as an index has returned it; empty if it has yet to be read.
        case stored([UInt8])
    }

    struct Result: Sendable {
        var items: [(key: String, contents: Contents?)] = []
        var next: String?
        var count = 0
        var unreadable = 0
    }

    private let reader: EntityReader<E>
    private var machine: QueryMachine<FoundState>
    private let wantsStates: Bool
    private let allowsGaps: Bool
    private var result = Result()

    private var runtime: HubRuntime { reader.runtime }
    private var kind: ProcessKind { machine.fields.kind }

    init(_ terms: QueryTerms, _ reader: EntityReader<E>, wantsStates: Bool, allowsGaps: Bool) throws(HubError) {
        (self.reader, self.wantsStates, self.allowsGaps) = (reader, wantsStates, allowsGaps)
        machine = try QueryMachine(terms, of: reader.table.set)
    }

    /// Returns at the deadline or when it is cancelled, even if the store does not.
    func result(within time: Duration) async throws(HubError) -> Result {
        let outcome = Promise<Swift.Result<Result, HubError>>()
        let task = Task.detached {
            var run = self
            do {
                outcome.fulfill(.success(try await run.perform()))
            } catch {
                let error = error as? HubError ?? failure(.notStored, "the store cannot be read: \(error)")
                outcome.fulfill(.failure(HubError(error.code, error.message, outcome: .notExecuted)))
            }
        }
        let late = runtime.storage == nil ? "an entity is busy, or a member is silent" : "the store is too slow"
        let timer = runtime.calls.deadlines.add(
            .action { outcome.fulfill(.failure(failure(.deadlineExceeded, "no result in \(time): \(late)"))) },
            at: Clock.elapsed().advanced(by: time))
        defer {
            runtime.calls.deadlines.cancel(timer)
            task.cancel()
        }
        return try await withTaskCancellationHandler {
            await outcome.value()
        } onCancel: {
            outcome.fulfill(.failure(failure(.cancelled, "it was cancelled")))
        }.get()
    }

    private func failure(_ code: HubError.Code, _ why: String) -> HubError {
        HubError(code, "a query of \(kind): \(why)", outcome: .notExecuted)
    }

    private mutating func perform() async throws -> Result {
        try await runtime.whenInformed()
        if runtime.storage == nil {
            try await scanInstances()
        } else if try await !search() {
            try await scanStore()
        }
        let page = machine.page
        (result.next, result.count) = (page.next, machine.count)
        let ids = page.matches.map { QueryMachine<FoundState>.child(at: $0.place) }
        let unread = zip(ids, page.matches).filter { if case .stored([]) = $1.payload { wantsStates } else { false } }
        let records = unread.isEmpty ? [] : try await runtime.ownStorage.storedStates(of: unread.map(\.0))
        let late = Dictionary(grouping: records, by: \.child)
        for (id, match) in zip(ids, page.matches) {
            var contents: Contents?
            if case .state(let known) = match.payload { contents = known }
            if wantsStates, case .stored(let value) = match.payload {
                let own = value.isEmpty ? late[id] ?? [] : [StoredState(child: id, version: [], value: value)]
                contents = try await self.contents(of: id, in: own)
                // It may have changed since the search.
                guard let contents, machine.accepts(contents.values) else { continue }
            }
            result.items.append((id.entityName?.key ?? "", contents))
        }
        return result
    }

    private mutating func contents(of id: ChildID, in records: [StoredState]) async throws(HubError) -> Contents? {
        do {
            return try await reader.contents(of: id, in: records)
        } catch {
            guard allowsGaps else { throw failure(error.code, "\(error.message); allowingGaps() leaves it out") }
            result.unreadable += 1
            return nil
        }
    }

    /// - Returns: whether it is an entity that queries see.
    @discardableResult
    private mutating func read(_ id: ChildID, in records: [StoredState]) async throws -> Bool {
        try Task.checkCancellation()
        guard let contents = try await contents(of: id, in: records) else { return false }
        machine.read(id, contents.values, wantsStates ? .state(contents) : .stored([]))
        return true
    }
}

// MARK: - Sources

extension QueryRun {
    /// - Returns: `false` if no index can answer.
    private mutating func search() async throws -> Bool {
        guard !machine.fields.shapes.isEmpty, let index = runtime.fieldIndex else { return false }
        var search = machine.search
        search.stateBytes = wantsStates ? Limits.readInWriteBytes : 0
        guard let answer = try await index.search(search, in: runtime.id) else { return false }
        if !answer.gaps.isEmpty { runtime.state.withLock { $0.gapsMet }.open() }
        guard answer.gaps.count <= Limits.scannedEntities else {
            if machine.terms.isPlain { return false }
            let left = max(runtime.state.withLock { $0.gaps[kind] } ?? 0, answer.gaps.count)
            throw failure(.overloaded, "about \(left) entities lack one of its fields, which the hub is filling in")
        }
        machine.counted(answer.count)
        for (place, value) in answer.matches {
            // The rest of a long journal is in other records.
            let isWhole = !StoredForm.mayHavePieces(value) || (try? StoredForm.copy(from: value).runs.isEmpty) == true
            machine.found(at: place, .stored(isWhole ? value : []))
        }
        for first in stride(from: 0, to: answer.gaps.count, by: Limits.scanBatch) {
            let ids = Array(answer.gaps[first...].prefix(Limits.scanBatch))
            for state in try await runtime.ownStorage.storedStates(of: ids) { try await read(state.child, in: [state]) }
        }
        return true
    }

    /// A page of all entities by key reads no more than it returns, so it has no limit.
    private mutating func scanStore() async throws {
        let isPlain = machine.terms.isPlain
        var (last, seen) = (isPlain ? machine.lastChild : nil, 0)
        repeat {
            let page = try await runtime.storedEntities(of: kind, after: last)
            for (id, records) in page.all where !(isPlain && machine.isFull) {
                if try await read(id, in: records) { seen += 1 }
            }
            try check(size: seen)
            last = page.next
        } while last != nil && !(isPlain && machine.isFull)
    }

    /// An entity that is busy, starts or moves is asked again.
    private mutating func scanInstances() async throws {
        var hosts = try await runtime.awakeEntities(of: kind)
        try check(size: hosts.count)
        let isPlain = machine.terms.isPlain
        var ahead = hosts.keys.filter { !isPlain || $0 > machine.lastChild ?? "" }.sorted()[...]
        while !ahead.isEmpty, !(isPlain && machine.isFull) {
            var waiting = Set(ahead.prefix(Limits.liveStates))
            ahead = ahead.dropFirst(Limits.liveStates)
            while !waiting.isEmpty {
                let hosted = waiting.compactMap { id in hosts[id].flatMap(\.self).map { (id: id, host: $0) } }
                for (id, records) in try await runtime.liveStates(of: hosted) where waiting.remove(id) != nil {
                    try await read(id, in: records)
                }
                if waiting.isEmpty { break }
                try await Task.sleep(for: Limits.declaredLook)
                hosts = try await runtime.awakeEntities(of: kind)
                waiting.formIntersection(hosts.keys)
            }
        }
    }

    private func check(size: Int) throws(HubError) {
        guard size > Limits.scannedEntities, !machine.terms.isPlain else { return }
        let mend =
            runtime.fieldIndex == nil
            ? "use the PostgreSQL store, which has an index"
            : machine.fields.shapes.isEmpty
                ? "declare a field, so that the kind is indexed"
                : "start one node with the role that owns the tables, so that it adds the index"
        throw failure(.tooLarge, "it would read more than \(Limits.scannedEntities) entities: \(mend)")
    }
}
