// SPDX-License-Identifier: Apache-2.0

// The query planner. It turns a query into ranges of index entries (`FieldSet`), once for each index that may be the
// best, and `PlanChoice` chooses among those plans. A search returns its matches and the *gaps*: states that were saved
// without the needed entries, for example by an earlier release, and must be read to be judged. A match's *place* is
// its sort key; see `QueryMachine`.
//
// An index compares raw values. An entity gets an extra entry, a *flag*, if a field's own `==` may disagree with its
// raw value; such an entity is judged by its state.
//
// An entry begins with a *tag*, which identifies its index. A state's *layout* lists the tags that it was saved with.

/// A query as a range of entries, and tests of the rows that they belong to. In an index, an entry has no space before
/// it, and ends with a space and its entity's id.
package struct IndexSearch: Sendable {
    /// The first entry that begins with `needle` must exist, and be in the range or outside it.
    package typealias Test = (needle: [UInt8], range: ByteRange, isInside: Bool)

    /// What to compute from a field's values, instead of returning the matches.
    package enum Aggregate: Equatable, Sendable {
        /// The sum of integers or floating-point numbers.
        case binarySum
        case decimalSum
        case groups
    }

    package let fields: FieldSet
    /// A state whose layout lacks one of these is a *gap*. It cannot be a match too.
    package var tags: [[UInt8]] = []
    package var range = ByteRange()
    package var tests: [Test] = []
    /// The length of the prefix before the place in each entry; `nil` unless the entries are in the query's order.
    package var cut: Int?
    /// If `cut` is `nil`: the tag of the sorted field, if there is one, and the place after which the page begins.
    package var sortTag: [UInt8] = []
    package var after: [UInt8] = []
    package let isDescending: Bool
    /// The most matches to return; `nil` for a count.
    package var limit: Int?
    /// If set, it is computed from the values with which the matches' places begin.
    package var aggregate: Aggregate?
    /// The largest state to return with its match.
    package var stateBytes = 0
    /// The fields to return with each match. Only the first search of a plan has this, and it applies to all.
    package var selection: FieldSelection?

    /// Whether it reads no more entries once it has reached its limit.
    var stopsEarly: Bool { cut != nil && limit != nil }
}

/// The searches that answer a query with one index. Each entity that the query may return is a gap, or a match of a
/// search.
///
/// An index knows only bytes. If a field's type has its own operators and few values, there is a search for each value
/// that they accept. Whatever else the index cannot decide is left out, and decided by reading the matches' states.
/// Entities with a flag get searches of their own, so an entity whose state is needed may be found twice.
package struct IndexPlan: Sendable {
    /// The searches. The first one also finds the gaps.
    package var searches: [IndexSearch] = []
    /// The fields whose conditions or order the index cannot decide, so that the matches' states must be read.
    package fileprivate(set) var undecided: [Int] = []
    /// Whether all candidates must be read, because the query counts them or the index has them in another order.
    package fileprivate(set) var needsAll = false
    /// The tag of the plan's index, if that is a compound one. The query can also run without such an index.
    package fileprivate(set) var compound: [UInt8]?

    /// Whether the entity's state must be read to tell if, and where, a match belongs in the result.
    package func needsState(at place: [UInt8]) -> Bool {
        !undecided.isEmpty || FieldValue.truncatedTextPrefix(at: place) != nil
    }

    package mutating func widen() {
        for place in searches.indices {
            searches[place].limit = searches[place].limit.map { min(4 * $0, Limits.scannedEntities + 1) }
            searches[place].stateBytes = 0
        }
    }
}

extension FieldSet {
    package func prefix(of field: Int) -> [UInt8] { Array(members[field].tag.dropFirst()) }
}

extension QueryMachine {
    private typealias Condition = QueryTerms.Condition

    /// The fields with their own operators, whose distinct values must be listed from the index before planning. The
    /// sorted field comes first.
    package var fieldsToList: [Int] {
        var listed = terms.sort.map { customOrderField == nil ? [] : [$0] } ?? []
        for condition in terms.conditions where !listed.contains(condition.field) {
            let shape = fields.shapes[condition.field]
            if !shape.isList, shape.needsOperator(for: condition) { listed.append(condition.field) }
        }
        return listed
    }

    /// The fields whose raw values stand in for their type's `==`. That is wrong for entities with a flag.
    package var fieldsEquatedAsRaw: [Int] {
        let equated = terms.conditions.filter { condition in
            let shape = fields.shapes[condition.field]
            return shape.operators.hashesAsRaw != nil && !condition.comparison.isOrder && condition.value != .none
                && !shape.needsOperator(for: condition)
        }
        return Set(equated.map(\.field)).sorted()
    }

    /// Returns one plan for each index that may be the best. All give the same result. The first is for the earliest
    /// condition.
    ///
    /// - Parameters:
    ///   - stored: all values in the index, for those ``fieldsToList`` that have few, and for flags.
    ///   - unfilled: the tags of compound indexes that are not to be used.
    ///   - hasLongGroups: whether the grouped field has texts that the index has cut.
    package func plans(stored: [Int: [[UInt8]]], without unfilled: [[UInt8]], hasLongGroups: Bool = false)
        -> [IndexPlan]
    {
        let choices = choices(among: stored)
        // 1. Find what the index cannot decide.
        var plan = IndexPlan()
        for condition in terms.conditions where choices[0][condition.field] == nil {
            let needsOperator = fields.shapes[condition.field].needsOperator(for: condition)
            if needsOperator || condition.isLong { plan.undecided.append(condition.field) }
        }
        let flagged = fieldsEquatedAsRaw.filter {
            choices[0][$0] == nil && stored[fields.flag(of: $0)]?.isEmpty != true
        }
        plan.undecided += flagged
        if hasLongGroups, let grouped = terms.grouped { plan.undecided.append(grouped) }
        plan.needsAll = terms.limit == nil && !plan.undecided.isEmpty
        if let sort = terms.sort, customOrderField != nil, choices[0][sort] == nil {
            plan.undecided.append(sort)
            plan.needsAll = true
        }
        // Long texts are cut in the index, so the first and the last match may both turn out not to belong to the page.
        let extra = terms.sort.map { fields.shapes[$0].scalar } == .text ? 3 : 1
        let limit = plan.needsAll ? Limits.scannedEntities + 1 : terms.limit.map { $0 + extra }
        // An aggregate searches as if it were sorted by its field. The entries of such an index have the field's value,
        // so no row of a state need be read.
        let aggregate = plan.needsAll ? nil : self.aggregate
        let sort = plan.needsAll ? nil : terms.sort ?? terms.summed ?? terms.grouped
        // 2. Find the indexes that can serve the query.
        let gainsByOrder = aggregate != nil || (terms.limit != nil && !plan.needsAll)
        let isInOrder = { (path: IndexPath) in gainsByOrder && path.ranged == sort }
        func rank(_ path: IndexPath) -> (Int, Int) { (path.covered.min() ?? .max, isInOrder(path) ? 0 : 1) }
        let most = Limits.queryAlternatives.searches / choices.count
        // The conditions of all choices differ only in their values, so one path suits them all.
        let typical = conditions(with: choices[0])
        var paths = fields.paths(for: typical, sort: sort).filter {
            !unfilled.contains($0.index.tag) && $0.split(typical, atMost: most) != nil
        }
        // An aggregate reads its whole range, so an order alone does not make a path worth counting.
        if aggregate != nil, paths.contains(where: { !$0.covered.isEmpty }) {
            paths.removeAll(where: \.covered.isEmpty)
        }
        // A path that covers a flagged field may be the worst for the search for that flag.
        if flagged.isEmpty { paths = paths.promising(isInOrder: isInOrder) }
        // 3. Make a plan of each, with searches for each combination of values.
        let blank = IndexSearch(fields: fields, isDescending: terms.isDescending, limit: limit, aggregate: aggregate)
        return paths.sorted { rank($0) < rank($1) }.map { path in
            var plan = plan
            if path.index.fields.count > 1 { plan.compound = path.index.tag }
            for choice in choices {
                let start = plan.needsAll ? [] : start(with: choice)
                for part in path.split(conditions(with: choice), atMost: most) ?? [] {
                    plan.searches += blank.following(path, part, flagged: flagged, sort: sort, after: start)
                }
            }
            return plan
        }
    }

    private var aggregate: IndexSearch.Aggregate? {
        guard let summed = terms.summed else { return terms.grouped == nil ? nil : .groups }
        return fields.shapes[summed].scalar == .decimal ? .decimalSum : .binarySum
    }

    /// Whether the matches that a search has left for later cannot change the result.
    ///
    /// - Parameter last: the place of the last match of a search that has reached its limit.
    package func isSettled(before last: [UInt8]) -> Bool {
        guard isFull, let limit = terms.limit, let next = first(limit + 1).last else { return false }
        return !precedes(beforeEqualEntries(last), next.place)
    }

    /// The combinations of stored values that the conditions accept. There is at least one, and all have the same fields.
    private func choices(among stored: [Int: [[UInt8]]]) -> [[Int: FieldValue]] {
        var choices: [[Int: FieldValue]] = [[:]]
        for field in fieldsToList {
            guard let all = stored[field], all.allSatisfy({ FieldValue.truncatedTextPrefix(at: $0) == nil }) else {
                continue
            }
            let shape = fields.shapes[field]
            let values = all.compactMap { FieldValue(bytes: $0, of: shape.scalar) }
            guard values.count == all.count, values.allSatisfy({ shape.has($0) && !$0.isNaN }) else { continue }
            var accepted = values.filter { value in
                terms.conditions.allSatisfy { $0.field != field || shape.accepts(value, $0) }
                    && !(field == terms.sort && isLessThanCursor(value) == !terms.isDescending)
            }
            // No value is accepted, but a search must still run to find the gaps. Search for NaN, which matches
            // nothing.
            if accepted.isEmpty { accepted = [.number(.nan)] }
            guard choices.count * accepted.count <= Limits.querySplit.searches else { continue }
            choices = choices.flatMap { choice in accepted.map { choice.merging([field: $0]) { $1 } } }
        }
        return choices
    }

    /// Whether a value sorts before the cursor's; `nil` for a tie, and on the first page.
    private func isLessThanCursor(_ value: FieldValue) -> Bool? {
        after.isEmpty ? nil : customOrderField?.isLess(value.bytes, Self.value(at: after))
    }

    /// Returns the conditions for the index, where each chosen value replaces its field's conditions by an equality.
    private func conditions(with choice: [Int: FieldValue]) -> [Condition] {
        var conditions = terms.conditions.compactMap { condition -> Condition? in
            if let value = choice[condition.field] { return Condition(condition.field, .equal, value) }
            return fields.shapes[condition.field].needsOperator(for: condition) ? nil : condition.inIndex
        }
        if let sort = terms.sort, let value = choice[sort] { conditions.append(Condition(sort, .equal, value)) }
        return conditions
    }

    /// The place after which a search begins.
    private func start(with choice: [Int: FieldValue]) -> [UInt8] {
        guard !after.isEmpty, customOrderField != nil, let value = terms.sort.flatMap({ choice[$0] }) else {
            return beforeEqualEntries(after)
        }
        return isLessThanCursor(value) == nil ? value.bytes + after.drop { $0 != FieldSet.space } : []
    }

    /// Moves a place back to before all long texts with the same truncated entry. An index has those in the order of
    /// their ids, so they must be read together.
    private func beforeEqualEntries(_ place: [UInt8]) -> [UInt8] {
        FieldValue.truncatedTextPrefix(at: place).map { terms.isDescending ? $0 + [FieldValue.last] : $0 } ?? place
    }
}

extension IndexSearch {
    /// The search for the conditions, and one for each flag, which stands in for the conditions of all flagged fields.
    fileprivate func following(
        _ path: IndexPath, _ conditions: [QueryTerms.Condition], flagged: [Int], sort: Int?, after start: [UInt8]
    ) -> [IndexSearch] {
        var usual = self
        usual.follow(path, conditions, sort: sort, after: start)
        let ignored = Set(conditions.indices.filter { flagged.contains(conditions[$0].field) })
        return [usual]
            + flagged.map(fields.flag).map { flag in
                let conditions = conditions + [QueryTerms.Condition(flag, .equal, .none)]
                let flags = FieldSet.Index(tag: fields.members[flag].tag, fields: [flag])
                let own = path.covered.isDisjoint(with: ignored) ? nil : IndexPath(flags, conditions, sort: sort)
                var search = self
                search.follow(own ?? path, conditions, ignoring: ignored, sort: sort, after: start)
                return search
            }
    }
}
