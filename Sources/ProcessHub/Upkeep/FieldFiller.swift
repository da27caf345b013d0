// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import Logging
internal import Synchronization

/// Maintains the store's indexes for queries. A state is saved with its *fields*, the values that queries filter and
/// sort by. A *gap* is a stored state that lacks them, or was saved with another `stateVersion`. A background task
/// decodes such states and backfills their fields, unless the state has changed meanwhile.
final class FieldFiller: HubPart {
    let parts: HubParts
    /// How many stored entities of each kind lack fields, and a latch that opens when a query has met such entities.
    private let state = Mutex((gaps: [ProcessKind: Int](), gapsEncountered: Latch()))

    init(_ parts: HubParts) { self.parts = parts }

    var index: (any FieldIndexing)? { storage?.store as? any FieldIndexing }

    func gaps(of kind: ProcessKind) -> Int { state.withLock { $0.gaps[kind] ?? 0 } }

    /// Triggers a backfill.
    func queryMetGaps() { state.withLock { $0.gapsEncountered }.open() }

    /// Starts the two background tasks, if the store can index and some kind has fields.
    func start() {
        let types = kinds.sorted().compactMap(calls.kinds.plan(of:)).filter(\.hasFields)
            .compactMap { $0.type as? any Entity.Type }
        guard let index, !types.isEmpty else { return }
        parts.runUntilEnd { await self.keepIndexes(of: index) }
        parts.runUntilEnd { await self.keepFilling(types, in: index) }
    }

    /// Has the store build any missing indexes periodically, and logs its advice.
    private func keepIndexes(of index: any FieldIndexing) async {
        var known: String?
        repeat {
            // Ignore errors, because failing saves already report a store that does not answer.
            let advice = try? await index.keepIndexes { [logger] in
                logger.notice("building an index for queries", metadata: ["statement": "\($0)"])
            }
            if let advice, advice != known { logger.warning("\(advice.escaped)") }
            known = advice
        } while (try? await Task.sleep(for: known == nil ? Limits.indexCheck.pause : Limits.indexCheck.retry)) != nil
    }

    /// Counts and backfills each kind's gaps, periodically and whenever a query has met one.
    private func keepFilling(_ types: [any Entity.Type], in index: any FieldIndexing) async {
        // The kinds with gaps that could not be filled, and when to retry them.
        var stuck: [ProcessKind: (gaps: Int, until: Instant)] = [:]
        while (try? await whenInformed()) != nil, !Task.isCancelled {
            let gapsEncountered = Latch()
            var counting = Duration.zero
            state.withLock { $0.gapsEncountered = gapsEncountered }
            for type in types {
                let began = ContinuousClock.now
                guard let fields = calls.kinds.plan(of: type)?.entity?.fields,
                    let gaps = try? await index.countGaps(in: fields, of: id)
                else { continue }
                counting += .now - began
                show(gaps: gaps, of: fields.kind)
                if let old = stuck[fields.kind], old.gaps == gaps, Clock.elapsed() < old.until { continue }
                guard gaps > 0, let left = try? await fill(gaps, of: type, in: index) else { continue }
                stuck[fields.kind] = (left, Clock.elapsed().advanced(by: Limits.indexCheck.retry))
            }
            // Counting is expensive if the gaps are many or have no index. Pause, so that a flood of queries cannot
            // repeat it at once.
            try? await Task.sleep(for: max(Limits.backfill.pause, counting * 10))
            _ = await calls.deadlines.within(Limits.indexCheck.pause) { await gapsEncountered.waitUnlessCancelled() }
        }
    }

    /// Publishes a kind's number of gaps, for operators and the metrics.
    private func show(gaps: Int, of kind: ProcessKind) {
        state.withLock { $0.gaps[kind] = gaps }
        calls.meters.fieldGaps(gaps, of: kind.rawValue, in: id.rawValue)
    }

    /// Backfills a kind's gaps in one pass. It sleeps between pages, so that the store has time for saves.
    ///
    /// - Returns: how many gaps it could not fill; `nil` if another node is backfilling the kind.
    private func fill<E: Entity>(_ total: Int, of type: E.Type, in index: any FieldIndexing) async throws -> Int? {
        let reader = try EntityReader(type, in: self)
        let isLong = total > Limits.scanBatch
        let fields = reader.table.set
        let clock = ContinuousClock()
        var after = [UInt8]()
        var seen = 0
        var filled = 0
        var reported = ContinuousClock.Instant?.none
        var unreadable: HubError?
        while true {
            let began = clock.now
            // Only one node does a long backfill: the one that holds a short lease in the store.
            if isLong, try await !index.takesTurn(at: fields.layout, of: id) { return nil }
            if isLong, reported.map({ began - $0 >= Limits.backfill.report }) ?? true {
                logger.notice("filling in the fields of \(fields.kind): \(min(seen, total)) of \(total) entities")
                reported = began
            }
            let page = try await index.gaps(in: fields, of: id, after: after, limit: Limits.scanBatch)
            let rows = try await rows(of: page.children, reader) { unreadable = $0 }
            if !rows.isEmpty { filled += try await index.fill(rows, of: id) }
            after = page.next
            seen = seen + page.children.count
            if page.children.count < Limits.scanBatch { break }
            show(gaps: max(0, total - filled), of: fields.kind)
            try await Task.sleep(for: min(clock.now - began, Limits.backfill.pause))
        }
        show(gaps: seen - filled, of: fields.kind)
        if isLong { logger.notice("filled in the fields of \(fields.kind): \(filled) entities") }
        if let unreadable { logger.warning("queries of \(fields.kind) fail, because \(unreadable.message.escaped)") }
        return seen - filled
    }

    /// The rows to backfill. Each has the version of a stored state and its fields, but not the state itself.
    private func rows<E>(of children: [ChildID], _ reader: EntityReader<E>, unreadable: (HubError) -> Void) async throws
        -> [StoredRecord]
    {
        let storage = try ownStorage
        let fields = reader.table.set
        var rows: [StoredRecord] = []
        for stored in try await storage.storedStates(of: children) {
            var row = StoredRecord(key: storage.key(.state(stored.child)), version: stored.version, value: [])
            do throws(HubError) {
                let contents = try await reader.contents(of: stored.child, in: [stored])
                row.fields = contents.map { fields.row(of: reader.table.values(of: $0.state)) } ?? fields.leftOut
                rows.append(row)
            } catch {
                unreadable(error)
            }
        }
        return rows
    }
}
