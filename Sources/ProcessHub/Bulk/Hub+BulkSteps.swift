// SPDX-License-Identifier: Apache-2.0

internal import Foundation
package import HubCore
internal import HubWire
internal import Synchronization

// Performs the steps of an export and of an import on a node. See `BulkSteps.swift`.
//
// The steps yield to other calls. They work on only a few entities at a time, their calls are the first that an
// overloaded node refuses, and they pause after a refusal.
extension Hub {
    func entityType(of kind: ProcessKind) throws(HubError) -> any Entity.Type {
        if let type = node.calls.kinds.plan(of: kind)?.type as? any Entity.Type { return type }
        throw HubError(.invalidConfiguration, "\(kind) is no entity", outcome: .notExecuted)
    }

    /// Reads a page of matches. Unlike a query, it repeats after a passing fault, and takes fewer if they are large.
    func matches<E>(_ terms: QueryTerms, _ reader: EntityReader<E>, withStates: Bool) async throws
        -> QueryRun<E>.Result
    {
        do {
            return try await patiently {
                try await QueryRun(terms, reader, wantsStates: withStates, allowsGaps: false)
                    .result(within: Limits.queryDeadline)
            }
        } catch let error as HubError where error.code == .tooLarge && withStates && terms.limit ?? 1 > 1 {
            var fewer = terms
            fewer.limit = terms.limit.map { max(1, $0 / 4) }
            return try await matches(fewer, reader, withStates: true)
        } catch let error as HubError {
            let why = error.message.replacingOccurrences(of: "; allowingGaps() leaves it out", with: "")
            throw HubError(error.code, why, outcome: error.outcome)
        }
    }

    /// Repeats `work` with growing pauses while the cluster is overloaded, or recovers from a fault.
    func patiently<Value>(_ work: () async throws -> Value) async throws -> Value {
        let passing: Set<HubError.Code> = [
            .overloaded, .deadlineExceeded, .expired, .connectionLost, .processStopped, .notActive, .notStored,
            .partitioned, .noOwner,
        ]
        let end = Clock.elapsed().advanced(by: BulkLimits.patience)
        var pause = BulkLimits.pause.first
        while true {
            do {
                return try await work()
            } catch let error as HubError where passing.contains(error.code) && Clock.elapsed() < end {
                try await Task.sleep(for: pause * Double.random(in: 0.5...1))
                pause = min(pause * 2, BulkLimits.pause.longest)
            }
        }
    }

    /// Runs `work` for a few items at a time, and counts those for which it returns `true`.
    func count<Item: Sendable>(
        _ items: [Item], atOnce: Int, where work: @escaping @Sendable (Item) async throws -> Bool
    ) async throws -> Int {
        try await withThrowingTaskGroup(of: Bool.self) { group in
            var count = 0
            for (index, item) in items.enumerated() {
                if index >= atOnce, try await group.next() == true { count += 1 }
                try Task.checkCancellation()
                group.addTask { try await work(item) }
            }
            for try await isCounted in group where isCounted { count += 1 }
            return count
        }
    }

    /// Those of `ids` that a shared store has as entities, readable or not. It wakes none.
    func stored<E>(among ids: [ChildID], _ reader: EntityReader<E>) async throws -> Set<ChildID> {
        guard let storage = runtime.storage else { return [] }
        var found: Set<ChildID> = []
        for first in stride(from: 0, to: ids.count, by: Limits.scanBatch) {
            let some = Array(ids[first...].prefix(Limits.scanBatch))
            for state in try await usingStore({ try await storage.storedStates(of: some) }) {
                do {
                    if try await reader.contents(of: state.child, in: [state]) != nil { found.insert(state.child) }
                } catch {
                    found.insert(state.child)
                }
            }
        }
        return found
    }

    /// Makes a request to the store, and repeats it after a failure.
    func usingStore<Value>(_ request: () async throws -> Value) async throws -> Value {
        try await patiently {
            do {
                return try await request()
            } catch {
                try Task.checkCancellation()
                throw HubError(.notStored, "the store has failed: \(error)", outcome: .unknown)
            }
        }
    }
}

// MARK: - Exporting

extension Hub {
    /// For each entity that was read with properties which this release lacks, the path of one.
    private final class UnknownPaths: Sendable {
        let byEntity = Mutex<[ChildID: String]>([:])
    }

    /// Returns a page of matches as JSON lines.
    package func exportPage(of kind: ProcessKind, _ terms: QueryTerms) async throws -> BulkPage {
        try await exportPage(of: entityType(of: kind), terms)
    }

    func exportPage<E: Entity>(of type: E.Type, _ terms: QueryTerms) async throws -> BulkPage {
        let unknown = UnknownPaths()
        var reader = try EntityReader(type, in: runtime)
        reader.noteUnknownProperty = { id, path in unknown.byEntity.withLock { $0[id] = path } }
        let page = try await matches(terms, reader, withStates: true)
        var lines = ""
        for case (let key, let contents?) in page.items {
            let id = ChildID(entity: key, of: reader.table.set.kind)
            do {
                if let path = unknown.byEntity.withLock({ $0[id] }) {
                    throw StateJSON.fault(
                        "this release lacks its property \(path): ask a node of a release that has it")
                }
                lines +=
                    StateJSON.object(["key": .string(key), "state": try exactJSON(of: contents.state)]).text + "\n"
            } catch {
                let why = "\(id) cannot be exported: \((error as? HubError)?.message ?? "\(error)")"
                throw HubError(.unencodableResult, why, outcome: .notExecuted)
            }
            await Task.yield()
        }
        return BulkPage(count: page.items.count, lines: lines, next: page.next)
    }

    /// Encodes a state, and checks that an import would read the same state.
    private func exactJSON<State: Codable>(of state: State) throws -> StateJSON {
        let json = try StateJSON(encoding: state)
        guard try StateJSON.isSame(json.decoded(in: node.actorSystem), state) else {
            throw StateJSON.fault("it has a value that JSON would change, such as a relative URL")
        }
        return json
    }
}

// MARK: - Importing

extension Hub {
    /// Checks a batch of rows. Unless one has a fault or this is a dry run, it then creates the missing entities.
    package func importBatch(_ batch: ImportBatch, of kind: ProcessKind, isDryRun: Bool) async throws -> ImportAnswer {
        try await importBatch(batch, of: entityType(of: kind), isDryRun: isDryRun)
    }

    func importBatch<E: Entity>(_ batch: ImportBatch, of type: E.Type, isDryRun: Bool) async throws -> ImportAnswer {
        let reader = try EntityReader(type, in: runtime)
        let kind = reader.table.set.kind
        let form = ImportForm<E>(kind, initial: await reader.fresh(ChildID(entity: "", of: kind)), on: node)
        var answer = ImportAnswer()
        func check<Value>(_ row: RowReader.Row, _ read: ([String]) throws -> Value) -> Value? {
            do { return try read(row.cells) } catch {
                let why = (error as? HubError)?.message ?? (error as? DecodingError)?.words ?? "\(error)"
                answer.faults.append(.init(line: row.line, reason: why.capped(bytes: Limits.refusalTextBytes)))
                return nil
            }
        }
        let columns = batch.header.flatMap { check($0, form.columns) }
        guard answer.faults.isEmpty else { return answer }
        var entities: [(id: ChildID, state: StateImport)] = []
        for row in batch.rows {
            let entity = check(row) { cells in
                try columns.map { try form.entity(inCells: cells, under: $0) } ?? form.entity(inJSON: cells.joined())
            }
            if let entity { entities.append(entity) }
            await Task.yield()
        }
        if isDryRun || !answer.faults.isEmpty { return answer }
        // The entity itself has the last word. This only spares a resumed import from waking all that it has created.
        let existing = runtime.storage?.isShared == true ? try await stored(among: entities.map(\.id), reader) : []
        let missing = entities.filter { !existing.contains($0.id) }
        answer.created = try await count(missing, atOnce: BulkLimits.concurrency.imports) { entity in
            try await self.create(entity.id, of: kind, entity.state)
        }
        return answer
    }

    /// Calls an entity's import method, and returns whether that has created it.
    func create(_ child: ChildID, of kind: ProcessKind, _ state: StateImport) async throws -> Bool {
        guard CallFrame.current.purpose?.transaction == nil else {
            throw HubError(.invalidConfiguration, "a transaction cannot import an entity", outcome: .notExecuted)
        }
        let calls = runtime.calls
        let process = ProcessID(hub: id, child: child)
        let method = calls.sender.method(StateImport.method, of: kind)
        var arguments = Arguments()
        arguments.append(state)
        let encoded = try calls.sender.encode(arguments, for: process, method)
        do {
            // A new frame has the least urgency, even inside a call.
            let reply = try await patiently {
                try await calls.sender.callRemotely(process, method, encoded, CallFrame())
            }
            return try calls.codec.decode(Bool.self, from: reply)
        } catch let error as HubError where error.code == .unknownMethod {
            let why = "\(child) belongs to a node whose version of ProcessHub cannot import: finish the deploy"
            throw HubError(.unknownMethod, why, outcome: .notExecuted)
        }
    }
}
