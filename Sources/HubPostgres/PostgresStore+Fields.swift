// SPDX-License-Identifier: Apache-2.0

package import HubCore
package import HubStores

// Runs entity queries on PostgreSQL's index of state fields, and maintains that index. The index has one *entry* for
// each field value of an entity. A state that was saved without a field that a query needs is a *gap*: the index cannot
// answer for it until `fill` adds the field.
//
// These functions implement `FieldIndexing`, and `Schema+Fields.swift` has their SQL.
// A *tag* identifies a field in its entries, and a state's *layout* lists the tags that it was saved with.
extension PostgresStore: FieldIndexing {
    private static let listingGaps = Schema.call("process_hub_gaps", parameters: 7)

    package func search(_ searches: [IndexSearch], listing prefixes: [[UInt8]], in hub: HubID) async throws
        -> IndexAnswer
    {
        var statement =
            searches.first?.aggregate.map { Schema.computing($0, of: searches, listings: prefixes.count) }
            ?? Schema.finding(searches: searches.count, listings: prefixes.count)
        var arguments = searches.enumerated().flatMap { number, search in
            Schema.FindParameter.allCases.map { argument($0, of: search, in: hub, reportsGaps: number == 0) }
        }
        arguments += prefixes.map { .bytes($0) }
        let selection = searches.first?.selection
        if let selection {
            statement = Schema.selecting(from: statement, parameters: arguments.count)
            arguments += [.list(selection.tags), .list(selection.vouchers)]
        }
        let rows = try await database.query(statement, arguments, columns: selection == nil ? 4 : 5)
        return try answer(to: searches, in: rows.map(FoundRow.init))
    }

    private func argument(_ parameter: Schema.FindParameter, of search: IndexSearch, in hub: HubID, reportsGaps: Bool)
        -> PostgresParameter
    {
        let limit = search.aggregate == nil ? search.limit : Int.max
        return switch parameter {
        case .cluster: .name(cluster)
        case .hub: .name(hub)
        case .start: .bytes(search.fields.start)
        case .kind: .bytes(search.fields.kindTag)
        case .tags: .list(reportsGaps ? search.tags : [])
        case .gaps: .number(Int64(Limits.scannedEntities + 1))
        case .low: .bytes(search.range.low)
        case .high: .bytes(search.range.high)
        case .needles: .list(search.tests.map(\.needle))
        case .lows: .list(search.tests.map(\.range.low))
        case .highs: .list(search.tests.map(\.range.high))
        case .signs: .list(search.tests.map { $0.isInside ? Array("y".utf8) : [] })
        case .how: .bytes(Array((limit == nil ? "count" : search.isDescending ? "down" : "up").utf8))
        case .cut: .number(Int64(search.cut ?? 0))
        case .sort: .bytes(search.sortTag)
        case .after: .bytes(search.after)
        case .count: .number(Int64(limit ?? 0))
        case .bytes: .number(Int64(search.stateBytes))
        }
    }

    private func answer(to searches: [IndexSearch], in rows: [FoundRow]) -> IndexAnswer {
        var answer = IndexAnswer()
        var counts: [Int: Int] = [:]
        for row in rows {
            switch row {
            case .match(let place, let state, let search, let selected):
                answer.matches.append((place, state))
                answer.selected[place] = selected
                counts[search, default: 0] += 1
                if counts[search] == searches.dropFirst(search).first?.limit { answer.ends[search] = place }
            case .listed(let value, let prefix): answer.values[prefix, default: []].append(value)
            case .part(let part): answer.parts.append(part)
            case .gap(let child): answer.gaps.append(child)
            case .count(let count): answer.count += count
            }
        }
        return answer
    }

    package func sizes(of ranges: [ByteRange], upTo limit: Int, isDescending: Bool, in hub: HubID) async throws
        -> [RangeSize]
    {
        if ranges.isEmpty { return [] }
        let parameters: [PostgresParameter] = [
            .name(cluster), .name(hub), .list(ranges.map(\.low)), .list(ranges.map(\.high)),
            .bytes(Array((isDescending ? "down" : "up").utf8)), .number(Int64(limit)),
        ]
        let statement = Schema.call("process_hub_sizes", parameters: 6) + Schema.earlyLocks
        return try await database.query(statement, parameters, columns: 2)
            .map { RangeSize(count: Int(bigint: $0[0]), edge: $0[1].isEmpty ? nil : $0[1]) }
    }

    package func values(after prefix: [UInt8], in hub: HubID, limit: Int) async throws -> [[UInt8]] {
        let parameters: [PostgresParameter] = [.name(cluster), .name(hub), .bytes(prefix), .number(Int64(limit))]
        let statement = Schema.listingValues(after: "$3::bytea", limit: "$4")
        return try await database.query(statement, parameters).map { Array($0[0].dropFirst(prefix.count)) }
    }

    package func gaps(in fields: FieldSet, of hub: HubID, after: [UInt8], limit: Int) async throws -> (
        children: [ChildID], next: [UInt8]
    ) {
        let parameters = parameters(ofGapsIn: fields, of: hub, after: after, limit: limit)
        let places = try await database.query(Self.listingGaps, parameters).map { $0[0] }
        return (places.map(ChildID.init(ofGapAt:)), (places.last ?? after) + [0])
    }

    package func countGaps(in fields: FieldSet, of hub: HubID) async throws -> Int {
        let parameters = parameters(ofGapsIn: fields, of: hub, after: [], limit: Limits.countedGaps)
        let rows = try await database.query("select int8send(count(*)) from (\(Self.listingGaps)) gaps", parameters)
        return rows.first.map { Int(bigint: $0[0]) } ?? 0
    }

    /// Backfills the fields of stored states whose version is unchanged, and returns how many it has changed.
    package func fill(_ records: [StoredRecord], of hub: HubID) async throws -> Int {
        let states: [PostgresParameter] = [
            .name(cluster), .name(hub), .list(records.map(\.key.child.bytes)), .list(records.map(\.version)),
        ]
        let statement = Schema.call("process_hub_fill", parameters: 7)
        return try await database.rows(of: statement, states + parameters(ofFields: records[...])).count
    }

    /// Takes or renews a short lease on maintenance work, and returns whether this node holds it.
    package func takesTurn(at work: [UInt8], of hub: HubID) async throws -> Bool {
        try await takesTurn(at: work, of: hub, in: cluster)
    }

    private func takesTurn(at work: [UInt8], of hub: HubID, in cluster: ClusterName) async throws -> Bool {
        let key: [PostgresParameter] = [.name(cluster), .bytes(hub.bytes + "\tturns".utf8), .bytes(work)]
        return try await !database.rows(of: Schema.takeTurn, key + [.bytes(holder)]).isEmpty
    }

    /// Builds missing or invalid indexes, unless another node does. Returns what an operator must do, if anything.
    package func keepIndexes(building: @Sendable (String) -> Void) async throws -> String? {
        let repairs = try await database.rows(of: Schema.indexRepairs, []).map {
            String(decoding: $0[0], as: UTF8.self)
        }
        // All clusters in a database share its indexes.
        guard !repairs.isEmpty, try await takesTurn(at: Array("indexes".utf8), of: "", in: "") else { return nil }
        for (place, repair) in repairs.enumerated() {
            building(repair)
            do {
                _ = try await database.driver.rows(of: repair, [])
            } catch {
                try Task.checkCancellation()
                return
                    "queries are slow, because an index cannot be built (\(error)). As the owner of the tables, run: "
                    + repairs[place...].map { "\($0);" }.joined(separator: " ")
            }
        }
        return nil
    }

    func parameters(ofFields records: ArraySlice<StoredRecord>) -> [PostgresParameter] {
        [
            .list(records.map { $0.fields?.layout ?? [] }), .list(records.map { $0.fields?.entries ?? [] }),
            .list(records.map { $0.fields?.json ?? [] }),
        ]
    }

    private func parameters(ofGapsIn fields: FieldSet, of hub: HubID, after: [UInt8], limit: Int) -> [PostgresParameter]
    {
        [
            .name(cluster), .name(hub), .bytes(fields.start), .bytes(fields.kindTag), .list(fields.tags), .bytes(after),
            .number(Int64(limit)),
        ]
    }
}

/// A row of the answer to a search.
private enum FoundRow {
    /// `place` is its sort key, and `search` the number of the search that has found it.
    case match(place: [UInt8], state: [UInt8], search: Int, selected: [FieldSelection.Stored]?)
    case listed(value: [UInt8], prefix: [UInt8])
    case part(AggregatePart)
    case gap(ChildID)
    case count(Int)

    init(_ columns: [[UInt8]]) throws {
        let (what, key, value, number) = (columns[0], columns[1], columns[2], Int(bigint: columns[3]))
        switch String(decoding: what, as: UTF8.self) {
        case "match":
            self = .match(
                place: key, state: value, search: number, selected: columns.dropFirst(4).first.map(Self.fields))
        case "value": self = .listed(value: Array(key.dropFirst(value.count)), prefix: value)
        case "part":
            self = .part(AggregatePart(prefix: key, count: number, sum: String(decoding: value, as: UTF8.self)))
        case "gap": self = .gap(ChildID(ofGapAt: key))
        case "count": self = .count(Int(bigint: key))
        default: throw PostgresFailure("the driver returned a row that was not asked for")
        }
    }

    /// Reads the column that ``Schema/selecting(from:parameters:)`` adds.
    private static func fields(in column: [UInt8]) -> [FieldSelection.Stored] {
        column.split(separator: UInt8(ascii: " ")).map {
            FieldSelection.Stored(bytes: Array($0.dropFirst()), isVouchedFor: $0.first == UInt8(ascii: "y"))
        }
    }
}

extension ChildID {
    /// The id in a gap's sort key, where it follows the first zero byte.
    fileprivate init(ofGapAt place: [UInt8]) { self.init(bytes: Array(place.drop { $0 != 0 }.dropFirst())) }
}

extension Int {
    /// Reads a count in the form of `int8send`.
    fileprivate init(bigint bytes: [UInt8]) { self = bytes.suffix(7).reduce(0) { $0 << 8 | Int($1) } }
}
