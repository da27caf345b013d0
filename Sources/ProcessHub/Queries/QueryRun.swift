// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import HubWire
internal import Logging
internal import Synchronization

/// One execution of a query. `QueryMachine` filters, sorts, pages and counts; this type does the I/O that feeds it.
///
/// The correct result is defined as what the machine computes from all states of the kind. `scanStore()` reads those
/// from the store, and `scanInstances()` from the running entities if there is no store. On PostgreSQL, `search()` gets
/// the same result from an index of the fields:
///
/// 1. `IndexPlan` turns the query into ranges of index entries, and `PlanChoice` picks a plan by counting entries.
/// 2. One statement returns the matches and the *gaps*: states that were saved without the queried fields, or with
///    another `stateVersion`.
/// 3. The gaps are read and decoded as in a scan, and so are matches that the index alone cannot decide.
///
/// On directories, `searchDirectories()` takes the fields from a ``DirectoryIndex`` in memory.
///
/// ``FieldFiller`` backfills the gaps in the background. A query for some fields gets their entries in step 2,
/// and reads only the states for which those are not exact (`FieldSelection`).
///
/// ``QueryMachine`` explains a match's place, and ``FieldSet`` explains flags.
struct QueryRun<E: Entity>: Sendable {
    typealias Contents = EntityReader<E>.Contents

    enum FoundState: Sendable {
        case state(Contents)
        /// The encoded state, as the index search returned it; empty if it has yet to be read.
        case stored([UInt8])
        case selected([any Encodable & Sendable])
    }

    struct Result: Sendable {
        var items: [(key: String, contents: Contents?)] = []
        /// For each item, the values of the selected fields. Empty if the query has selected none.
        var selected: [[any Encodable & Sendable]] = []
        var next: String?
        var count = 0
        var sum = FieldSum()
        var groups: [(value: [UInt8], count: Int)] = []
        /// See ``QueryMachine/entities``. Also includes the unreadable entities; `nil` if there are too many of those.
        var entities: Set<UInt64>? = []
        var unreadable = 0
        /// The first of those, up to ``QueryRun/namedGaps``.
        var gaps: [(id: ChildID, error: HubError)] = []
        /// The error of the first entity that a live query left out; `nil` if the query allows gaps.
        var failure: HubError?
    }

    private let reader: EntityReader<E>
    private let runtime: HubRuntime
    private var machine: QueryMachine<FoundState>
    private let wantsStates: Bool
    private let allowsGaps: Bool
    /// Whether this run belongs to a live list, which skips unreadable states and needs to know its entities.
    var isLive = false
    /// How many unreadable entities the result names.
    var namedGaps = 0
    private var columns: [QueryColumn<E.State>]?
    /// Set while the index is asked for the values of `columns` instead of states.
    private var selection: FieldSelection?
    private var result = Result()
    /// Set when a search omitted a state for its size, although `readsOneInstant` requires it.
    private var needsLargeStates = false
    /// Set when the gaps are too many to read, and are left out of the result.
    private var skipsGaps = false
    /// The size of the matches so far, if the query has a bound.
    private var bytes = 0

    var subject: ListSubject { machine.subject }
    var terms: QueryTerms { machine.terms }
    private var kind: ProcessKind { machine.fields.kind }
    /// Whether the search itself must return all states. A later read might show half of a transaction.
    private var readsOneInstant: Bool { runtime.durability.settings.allowsTransactions }

    init(_ terms: QueryTerms, _ reader: EntityReader<E>, in runtime: HubRuntime, wantsStates: Bool, allowsGaps: Bool)
        throws(HubError)
    {
        self.reader = reader
        self.runtime = runtime
        self.wantsStates = wantsStates
        self.allowsGaps = allowsGaps
        machine = try QueryMachine(terms, of: reader.table.set)
    }

    /// Makes a run that wants states return only these fields of them.
    ///
    /// - Returns: the fields' numbers.
    @discardableResult
    mutating func select(_ columns: [QueryColumn<E.State>]) throws(HubError) -> [Int] {
        let fields = try columns.map(\.path).map(reader.table.number)
        self.columns = columns
        selection = FieldSelection(fields, of: machine.fields)
        return fields
    }

    /// Runs the query. Throws at the deadline or on cancellation, even if the store's request does not return.
    func result(within time: Duration) async throws(HubError) -> Result {
        try runtime.calls.refuseBeforeStart("a query of \(kind)")
        let outcome = Promise<Swift.Result<Result, HubError>>()
        let task = Task.detached {
            do {
                outcome.fulfill(.success(try await performWhole()))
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

    /// Runs the query. One with a bound is repeated with larger limits until a single page has all matches. Pages that
    /// are put together could lack an entity that changes meanwhile, and an index is quicker with a small limit.
    private func performWhole() async throws -> Result {
        if let why = await runtime.environment.releases.checkedRefusal(of: E.kind) {
            throw failure(.invalidConfiguration, why)
        }
        var terms = terms
        if let bound = terms.bound, runtime.fields.index == nil { terms.limit = bound.count }
        while true {
            var run = self
            if terms.bound != nil { run.machine = try QueryMachine(terms, of: machine.fields) }
            let result = try await run.perform()
            guard result.next != nil, let bound = terms.bound, let limit = terms.limit else { return result }
            guard limit < bound.count else { throw needsLimit("more than \(bound.count) entities match") }
            terms.limit = min(limit * 10, bound.count)
        }
    }

    private func needsLimit(_ why: String) -> HubError {
        failure(.tooLarge, why + ": add a condition, or ask for pages with `limit`")
    }

    /// Counts what a match adds to the result, and throws if that passes the query's bound.
    private mutating func keep(_ contents: Contents, from records: [StoredState]) throws(HubError) -> FoundState {
        let values = columns?.map { $0.read(contents.state) }
        if let bound = terms.bound {
            let sizes = values?.map { (try? runtime.calls.stateCodec.encode($0).count) ?? 0 }
            bytes += sizes?.reduce(0, +) ?? records.map(\.value.count).max() ?? 0
            guard bytes <= bound.bytes else { throw needsLimit("the matches have more than \(bound.bytes >> 20) MiB") }
        }
        return values.map(FoundState.selected) ?? .state(contents)
    }

    private mutating func perform() async throws -> Result {
        try await runtime.whenInformed()
        if runtime.storage == nil {
            try await scanInstances()
        } else if try await !search(), try await !searchDirectories() {
            try await scanStore()
        }
        let page = machine.page
        result.next = page.next
        result.count = machine.count
        result.sum = machine.sum
        result.groups = try machine.groups()
        if isLive { result.entities?.formUnion(machine.entities) }
        // Too many matches for a query with a bound, so their states are of no use.
        if page.next != nil, terms.bound != nil { return result }
        let step = terms.bound == nil ? Limits.queryPage.most : Limits.wholeQueryBatch
        var places: [[UInt8]] = []
        for first in stride(from: 0, to: page.matches.count, by: step) {
            places += try await addItems(page.matches[first...].prefix(step))
        }
        // A state that was read after the search may have changed its place.
        if !places.elementsEqual(page.matches.lazy.map(\.place)) {
            result.items = machine.sorted(result.items, at: places)
            result.selected = machine.sorted(result.selected, at: places)
        }
        return result
    }

    /// - Returns: the places of the items that were added.
    private mutating func addItems(_ matches: ArraySlice<QueryMachine<FoundState>.Match>) async throws -> [[UInt8]] {
        let ids = matches.map { QueryMachine<FoundState>.child(at: $0.place) }
        let unread = zip(ids, matches).filter { if case .stored([]) = $1.payload { wantsStates } else { false } }
        // Read the states that the caller wants and the search did not return.
        let records = unread.isEmpty ? [] : try await runtime.listing.storedStates(of: unread.map(\.0))
        let late = Dictionary(grouping: records, by: \.child)
        var places: [[UInt8]] = []
        for (id, match) in zip(ids, matches) {
            var (place, found) = match
            if wantsStates, case .stored(let value) = found {
                let own = value.isEmpty ? late[id] ?? [] : [StoredState(child: id, version: [], value: value)]
                // It may have changed since the search.
                guard let contents = try await contents(of: id, in: own), machine.accepts(contents.values) else {
                    continue
                }
                found = try keep(contents, from: own)
                if value.isEmpty { place = machine.place(of: id, contents.values) }
            }
            let contents: Contents? = if case .state(let known) = found { known } else { nil }
            result.items.append((id.entityName?.key ?? "", contents))
            if case .selected(let values) = found { result.selected.append(values) }
            places.append(place)
        }
        return places
    }

    /// Decodes an entity's state. An unreadable one throws, or is counted and skipped if the query allows that.
    private mutating func contents(of id: ChildID, in records: [StoredState]) async throws(HubError) -> Contents? {
        do {
            return try await reader.contents(of: id, in: records)
        } catch {
            guard allowsGaps || isLive else {
                throw failure(error.code, "\(error.message); allowingGaps() leaves it out")
            }
            if !allowsGaps, result.failure == nil { result.failure = failure(error.code, error.message) }
            result.unreadable += 1
            if result.gaps.count < namedGaps { result.gaps.append((id, error)) }
            result.entities?.insert(ChangeHint.entity(id))
            if result.unreadable > Limits.listedCount { result.entities = nil }
            return nil
        }
    }

    /// Decodes an entity's state, and passes it to the machine.
    ///
    /// - Returns: whether it is an entity that queries see.
    @discardableResult
    private mutating func read(_ id: ChildID, in records: [StoredState]) async throws -> Bool {
        try Task.checkCancellation()
        guard let contents = try await contents(of: id, in: records) else { return false }
        let found = wantsStates && machine.accepts(contents.values) ? try keep(contents, from: records) : .stored([])
        machine.read(id, contents.values, found)
        return true
    }
}

// MARK: - Sources

extension QueryRun {
    private typealias Found = (plan: IndexPlan, answer: IndexAnswer)

    /// Answers the query from the store's index, widening the search until the page is certain.
    ///
    /// - Returns: `false` if no index can answer, so that the store must be scanned.
    private mutating func search() async throws -> Bool {
        guard !machine.fields.shapes.isEmpty, let index = runtime.fields.index else { return false }
        var found = try await ask(index)
        // Wake the backfill, which closes the gaps.
        if !found.answer.gaps.isEmpty { runtime.fields.queryMetGaps() }
        if try await skipUnreadable(found.answer.gaps) { found = try await ask(index) }
        var widenings = 0
        while found.answer.gaps.count <= Limits.scannedEntities {
            let matches = found.answer.matches
            let isLarge =
                matches.count > Limits.scannedEntities && Set(matches.map(\.place)).count > Limits.scannedEntities
            if found.plan.needsAll, isLarge { throw tooLarge(found.plan) }
            var attempt = self
            guard try hasAllStates(found), try await attempt.take(found) else {
                found = try await ask(index, widenings)
                continue
            }
            if found.answer.ends.values.allSatisfy(attempt.machine.isSettled) {
                self = attempt
                advise(onStatesOf: found)
                return true
            }
            if isLarge { throw tooLarge(found.plan) }
            widenings += 1
            found = try await ask(index, widenings)
        }
        if machine.terms.isPlain { return false }
        let left = max(runtime.fields.gaps(of: kind), found.answer.gaps.count)
        throw failure(
            .overloaded,
            "about \(left) entities lack one of its fields, which the hub is filling in. It cannot do that for a state "
                + "of a later version, or a very large collection")
    }

    /// Lets a live list skip its gaps if they are too many and this node cannot decode them, as after a rollback. No
    /// backfill would ever close such gaps.
    ///
    /// Only a sample is tested, so readable states may be skipped too. The list therefore does not count as live, even
    /// if it allows gaps.
    private mutating func skipUnreadable(_ gaps: [ChildID]) async throws -> Bool {
        guard isLive, !machine.terms.isPlain, gaps.count > Limits.scannedEntities else { return false }
        var last: HubError?
        for state in try await runtime.ownStorage.storedStates(of: Array(gaps.prefix(Limits.scanBatch))) {
            do throws(HubError) {
                _ = try await reader.contents(of: state.child, in: [state])
                return false
            } catch {
                last = error
            }
        }
        guard let last else { return false }
        skipsGaps = true
        result.failure = failure(last.code, last.message)
        result.unreadable = gaps.count
        result.entities = nil
        return true
    }

    /// Plans and runs one search of the index, with its limits widened this many times.
    private func ask(_ index: any FieldIndexing, _ widenings: Int = 0) async throws -> Found {
        let fields = machine.fields
        var stored = try await values(of: machine.fieldsToList, index)
        // Assume that no entity has a flag; the search shows if one has.
        for field in machine.fieldsEquatedAsRaw { stored[fields.flag(of: field)] = [] }
        var attempts = 0
        var unfilled: [[UInt8]] = []
        var hasLongGroups = false
        while true {
            let plain = machine.plans(stored: stored, without: unfilled, hasLongGroups: hasLongGroups)
            let plans = plain.map { plan in
                var plan = plan
                if selection != nil, !readsOneInstant || plan.undecided.isEmpty, !plan.searches.isEmpty {
                    plan.searches[0].selection = selection
                    for _ in 0..<widenings { plan.widen() }
                    return plan
                }
                if wantsStates, plan.searches.count == 1, !plan.needsAll {
                    plan.searches[0].stateBytes = Limits.readInWriteBytes
                }
                for _ in 0..<widenings { plan.widen() }
                for place in plan.searches.indices where readsOneInstant {
                    if wantsStates || !plan.undecided.isEmpty {
                        plan.searches[place].stateBytes = Limits.readInWriteBytes
                    }
                    if needsLargeStates { plan.searches[place].stateBytes = 2 * Limits.stateBytes }
                }
                return plan
            }
            let (attempt, answer) = try await runBest(of: plans, listing: stored.keys.map(fields.prefix), index)
            let plan = attempt.plan
            if let tag = plan.compound, try await !canReadAll(for: answer.gaps) {
                runtime.fields.queryMetGaps()
                unfilled.append(tag)
                continue
            }
            if answer.parts.contains(where: \.isTruncated) {
                hasLongGroups = true
                continue
            }
            if unfilled.isEmpty { await advise(on: attempt, answer, index) }
            // The plan searched only the values that were known beforehand. If the index has others now, entities were
            // missed, so plan again.
            var later: [Int: [[UInt8]]] = [:]
            for field in stored.keys {
                let all = answer.values[fields.prefix(of: field)] ?? []
                if all.count <= Limits.querySplit.searches { later[field] = all }
            }
            if stored.allSatisfy({ later[$0.key]?.allSatisfy($0.value.contains) == true }) { return (plan, answer) }
            attempts += 1
            stored = attempts < Limits.querySplit.attempts ? later : [:]
        }
    }

    /// Returns whether the states that are missing from a compound index are few and readable. If not, the caller tries
    /// the other indexes, which may have them.
    private func canReadAll(for gaps: [ChildID]) async throws -> Bool {
        if gaps.isEmpty { return true }
        guard gaps.count <= Limits.scanBatch else { return false }
        for state in try await runtime.ownStorage.storedStates(of: gaps) {
            do { _ = try await reader.contents(of: state.child, in: [state]) } catch { return false }
        }
        return true
    }

    /// Runs the cheapest plan, which ``PlanChoice`` finds by counting index entries in rounds.
    private func runBest(of plans: [IndexPlan], listing prefixes: [[UInt8]], _ index: any FieldIndexing) async throws
        -> (PlanChoice.Attempt, IndexAnswer)
    {
        var choice = PlanChoice(among: plans)
        while true {
            try Task.checkCancellation()
            let sizes = try await index.sizes(
                of: choice.ranges, upTo: choice.budget, isDescending: machine.terms.isDescending, in: runtime.id)
            for attempt in choice.attempts(given: sizes) {
                var answer = try await index.search(attempt.plan.searches, listing: prefixes, in: runtime.id)
                if skipsGaps { answer.gaps = [] }
                // With this many gaps the answer is unusable anyway, so trying other plans is pointless.
                if attempt.hasSucceeded(full: answer.ends.keys) || answer.gaps.count > Limits.scannedEntities {
                    return (attempt, answer)
                }
            }
        }
    }

    /// Logs advice if the search has read far more index entries than it found matches.
    private func advise(on attempt: PlanChoice.Attempt, _ answer: IndexAnswer, _ index: any FieldIndexing) async {
        let matches = answer.matches.count + answer.parts.reduce(answer.count) { $0 + $1.count }
        let waste = QueryMachine<FoundState>.waste(finding: matches)
        var entries = attempt.entries
        // The store does not say how many entries its filters have skipped, so count them for a sample of the queries.
        let mayHaveMissed = entries < waste && attempt.plan.hasTests
        if mayHaveMissed, waste <= Limits.queryAudit.entries, reader.table.isAuditDue(for: machine.adviceOnEntries) {
            let ranges = attempt.plan.ranges(readUpTo: answer.ends)
            let sizes = try? await index.sizes(of: ranges, upTo: waste, isDescending: false, in: runtime.id)
            entries = sizes?.reduce(0) { $0 + $1.count } ?? 0
        }
        if entries >= waste { log(machine.adviceOnEntries, read: entries, found: matches) }
    }

    /// Logs advice if the query has read far more states than it returns.
    private func advise(onStatesOf found: Found) {
        let states = found.answer.matches.count { found.plan.needsState(at: $0.place) }
        let returned = min(machine.count, machine.terms.limit ?? .max)
        guard states >= QueryMachine<FoundState>.waste(finding: returned) else { return }
        log(machine.adviceOnStates(of: found.plan), read: states, found: returned)
    }

    private func log(_ advice: String, read: Int, found: Int) {
        guard reader.table.isNew(advice: advice) else { return }
        runtime.logger.warning("\(advice)", metadata: ["read": "\(read)", "found": "\(found)"])
    }

    /// The distinct values in the index, for each of the `listed` fields that has only a few.
    private func values(of listed: [Int], _ index: any FieldIndexing) async throws -> [Int: [[UInt8]]] {
        let most = Limits.querySplit.searches
        var stored: [Int: [[UInt8]]] = [:]
        for field in listed {
            let values = try await index.values(
                after: machine.fields.prefix(of: field), in: runtime.id, limit: most + 1)
            if values.count <= most { stored[field] = values }
        }
        return stored
    }

    /// Whether the search returned every state that must be read at one instant. If not, the next search asks for
    /// states instead of selected fields, or for states of any size.
    private mutating func hasAllStates(_ found: Found) throws(HubError) -> Bool {
        guard readsOneInstant, !needsLargeStates else { return true }
        if found.plan.searches.first?.selection != nil {
            let hasAll = found.answer.matches.allSatisfy {
                !found.plan.needsState(at: $0.place) && selectedValues(at: $0.place, in: found.answer) != nil
            }
            if !hasAll { selection = nil }
            return hasAll
        }
        let large = found.answer.matches.count {
            $0.state.isEmpty && (wantsStates || found.plan.needsState(at: $0.place))
        }
        if large == 0 { return true }
        guard large <= Limits.largeMatches else {
            let why = "a hub with transactions reads a page at one instant, and \(large) large states are too many"
            throw failure(.tooLarge, why + ": add a condition, or lower the limit")
        }
        needsLargeStates = true
        return false
    }

    /// Passes a search's matches to the machine, and reads the gaps and the states that the index cannot decide.
    ///
    /// - Returns: `false` if a journal was rewritten since the search, which must then be repeated.
    private mutating func take(_ found: Found) async throws -> Bool {
        var seen = Set(found.answer.gaps)
        var unread = found.answer.gaps
        machine.counted(found.answer.count)
        for part in found.answer.parts { machine.aggregated(part) }
        for (place, value) in found.answer.matches {
            if readsOneInstant, !value.isEmpty {
                let id = QueryMachine<FoundState>.child(at: place)
                guard let whole = try await runtime.ownStorage.whole(value, of: id) else { return false }
                if !found.plan.needsState(at: place) {
                    machine.found(at: place, .stored(whole))
                } else if seen.insert(id).inserted {
                    try await read(id, in: [StoredState(child: id, version: [], value: whole)])
                }
                continue
            }
            if found.plan.needsState(at: place) {
                unread.append(QueryMachine<FoundState>.child(at: place))
                continue
            }
            if let values = selectedValues(at: place, in: found.answer) {
                machine.found(at: place, .selected(values))
                continue
            }
            // The rest of a long journal is in other records.
            let isWhole = !StoredForm.mayHaveChunks(value) || (try? StoredForm.copy(from: value).runs.isEmpty) == true
            machine.found(at: place, .stored(isWhole ? value : []))
        }
        try await read(Set(unread).sorted())
        return true
    }

    private mutating func read(_ ids: [ChildID]) async throws {
        for first in stride(from: 0, to: ids.count, by: Limits.scanBatch) {
            let some = Array(ids[first...].prefix(Limits.scanBatch))
            let states = Dictionary(grouping: try await runtime.listing.storedStates(of: some), by: \.child)
            for id in some { try await read(id, in: states[id] ?? []) }
        }
    }

    /// - Returns: `false` if the states are not in directories, or if a scan reads less.
    private mutating func searchDirectories() async throws -> Bool {
        guard runtime.storage?.store is any ChangeListing, !machine.terms.isPlain else { return false }
        let index = runtime.listing.directoryIndexes.withLock { [fields = machine.fields] all in
            let index = all[ObjectIdentifier(E.self)] ?? DirectoryIndex(of: fields)
            all[ObjectIdentifier(E.self)] = index
            return index
        }
        guard let found = try await index.feed(machine, .stored([]), reader, runtime.listing) else { return false }
        machine = found.machine
        try await read(found.unread)
        return true
    }

    /// The selected fields of a match; `nil` unless the index has the exact value of each.
    private func selectedValues(at place: [UInt8], in answer: IndexAnswer) -> [any Encodable & Sendable]? {
        guard let columns, let row = answer.selected[place], let stored = selection?.values(in: row) else { return nil }
        let values = zip(columns, stored).compactMap { $0.restore($1) }
        return values.count == columns.count ? values : nil
    }

    private func tooLarge(_ plan: IndexPlan) -> HubError {
        let why = machine.whyStatesAreRead(by: plan)
        return failure(.tooLarge, "it would read more than \(Limits.scannedEntities) entities, because \(why)")
    }

    /// Reads the kind's states from the store, page by page. A *plain* query, for a page of all entities by key, reads
    /// no more than it returns, and so is exempt from the limit on scanned entities.
    private mutating func scanStore() async throws {
        let isPlain = machine.terms.isPlain
        var last = isPlain ? machine.lastChild : nil
        var seen = 0
        repeat {
            let page = try await runtime.listing.storedEntities(of: kind, after: last)
            for (id, records) in page.all where !(isPlain && machine.isFull) {
                if try await read(id, in: records) { seen += 1 }
            }
            try check(size: seen)
            last = page.next
        } while last != nil && !(isPlain && machine.isFull)
    }

    /// Reads the states from the running instances. An entity that is busy, starting or moving is asked again.
    private mutating func scanInstances() async throws {
        var hosts = try await runtime.listing.awakeEntities(of: kind)
        try check(size: hosts.count)
        let isPlain = machine.terms.isPlain
        var ahead = hosts.keys.filter { !isPlain || $0 > machine.lastChild ?? "" }.sorted()[...]
        while !ahead.isEmpty, !(isPlain && machine.isFull) {
            var waiting = Set(ahead.prefix(Limits.liveStates))
            ahead = ahead.dropFirst(Limits.liveStates)
            while !waiting.isEmpty {
                let hosted = waiting.compactMap { id in hosts[id].flatMap(\.self).map { (id: id, host: $0) } }
                for (id, records) in try await runtime.listing.liveStates(of: hosted) where waiting.remove(id) != nil {
                    try await read(id, in: records)
                }
                if waiting.isEmpty { break }
                try await Task.sleep(for: Limits.declaredPollInterval)
                hosts = try await runtime.listing.awakeEntities(of: kind)
                waiting.formIntersection(hosts.keys)
            }
        }
    }

    /// Throws if the query reads too many entities, unless it is plain.
    private func check(size: Int) throws(HubError) {
        guard size > Limits.scannedEntities, !machine.terms.isPlain else { return }
        let fix =
            runtime.fields.index == nil
            ? "use the PostgreSQL store, which has an index" : "declare a field, so that the kind is indexed"
        throw failure(.tooLarge, "it would read more than \(Limits.scannedEntities) entities: \(fix)")
    }
}
