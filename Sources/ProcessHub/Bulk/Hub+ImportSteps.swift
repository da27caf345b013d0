// SPDX-License-Identifier: Apache-2.0

internal import Foundation
package import HubCore

// Performs the steps of an import on a node. See `BulkSteps.swift`.
extension Hub {
    /// Checks a batch of rows. Unless one has a fault or this is a dry run, it then creates the missing entities.
    package func importBatch(_ batch: ImportBatch, of kind: ProcessKind, isDryRun: Bool) async throws -> ImportAnswer {
        try await importBatch(batch, of: entityType(of: kind), isDryRun: isDryRun)
    }

    func importBatch<E: Entity>(_ batch: ImportBatch, of type: E.Type, isDryRun: Bool) async throws -> ImportAnswer {
        let reader = try EntityReader(type, in: runtime)
        let kind = reader.table.set.kind
        let form = try ImportForm<E>(
            kind, initial: await reader.fresh(ChildID(entity: "", of: kind)), for: batch, on: node)
        var answer = ImportAnswer()
        func check<Value>(_ row: RowReader.Row, _ read: () throws -> Value) -> Value? {
            do { return try read() } catch {
                let why = StateImport.reason(for: error)
                answer.faults.append(.init(line: row.line, reason: why.capped(bytes: Limits.refusalTextBytes)))
                return nil
            }
        }
        let columns = batch.header.flatMap { header in check(header) { try form.columns(in: header.cells) } }
        guard answer.faults.isEmpty else { return answer }
        var entities: [(id: ChildID, state: StateImport)] = []
        for row in batch.rows {
            let entity = check(row) {
                try columns.map { try form.entity(in: row, of: batch, under: $0) }
                    ?? form.entity(inJSON: row.cells.joined())
            }
            if let entity { entities.append(entity) }
            await Task.yield()
        }
        if isDryRun || !answer.faults.isEmpty { return answer }
        // The entity itself has the last word. This only spares a resumed import from waking all that it has created.
        let existing = runtime.storage?.isShared == true ? try await stored(among: entities.map(\.id), reader) : []
        let missing = entities.filter { !existing.contains($0.id) }
        let states = Dictionary(missing.map { ($0.id, $0.state) }) { first, _ in first }
        let (created, failed) = try await each(missing.map(\.id), atOnce: BulkLimits.concurrency.imports) { id in
            if let state = states[id] { try await self.create(id, of: kind, state) } else { false }
        }
        answer.created = created.count
        answer.failures = failed.map(BulkFailure.init)
        if !entities.isEmpty {
            var step = BulkPage(count: entities.count - failed.count, next: "")
            step.failures = answer.failures
            note(step, of: "an import of \(kind)")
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
