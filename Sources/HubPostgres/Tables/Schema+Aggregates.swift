// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// SQL that sums up or groups a field over the matches of an entity query, so that the matches need not be sent to the
// node. It reads values as `FieldValue` writes them into the index, and its rows are those of `AggregatePart`.
//
// A *gap* is a state that was saved without a field that the query needs. A *part* is the sum or count of the values
// that begin alike. A *listing* has a field's distinct values. `cut` is the number of bytes before an entry's value.
extension Schema {
    /// Returns the gaps, the parts and the listings. It has the parameters of ``finding(searches:listings:)``.
    static func computing(_ aggregate: IndexSearch.Aggregate, of searches: [IndexSearch], listings: Int) -> String {
        let matches = searches.enumerated().map { entries(of: $1, at: $0) }.joined(separator: " union all ")
        let gaps = """
            select 'gap'::bytea, place, ''::bytea, ''::bytea from process_hub_gaps($1, $2, $3, $4, $5, '', $6) place
            """
        let parts = """
            select 'part'::bytea, prefix, convert_to(coalesce(total::text, ''), 'UTF8'), int8send(size)
            from (\(parts(of: aggregate, from: "(\(matches)) matches (entry, cut)"))) parts (prefix, total, size)
            """
        return union(of: [gaps, parts], searches: searches.count, listings: listings)
    }

    /// Selects the bytes of each match that have its value, and how many come before the value. If the entries have the
    /// value and need no test, they are read directly, because a function would store all its rows first.
    private static func entries(of search: IndexSearch, at number: Int) -> String {
        guard search.cut != nil, search.tests.isEmpty else {
            return "select _place, 0 from \(findCall(ofSearch: number)) where _what = 'match'"
        }
        func own(_ parameter: FindParameter) -> String { parameter.placeholder(ofSearch: number) }
        return """
            select entry, \(own(.cut))::integer from process_hub_entries
            where scope = process_hub_lock($1, $2) and entry >= \(own(.low)) and entry < \(own(.high))
            """
    }

    private static func parts(of aggregate: IndexSearch.Aggregate, from matches: String) -> String {
        switch aggregate {
        case .groups:
            """
            select substring(entry from cut + 1 for \(valueLength)), null, count(*) from \(matches)
            group by 1 limit \(Limits.queryGroups + 1)
            """
        case .binarySum:
            // The bytes of `nil` and NaN are below `#`.
            """
            select substring(entry from cut + 1 for 4),
                sum(case when get_byte(entry, cut) >= ascii('#') then \(significand) end), count(*)
            from \(matches) group by 1
            """
        case .decimalSum:
            // A decimal is `P`, or `N` with all that follows inverted, then its exponent + 32768 in hex, then its
            // digits. Decimals with the same sign and exponent are added as fractions, and scaled afterwards.
            """
            select prefix, case get_byte(prefix, 0)
                    when ascii('P') then (total || 'e' || (\(exponent) - 32768))::numeric
                    when ascii('N') then ('-' || total || 'e' || (32768 - \(exponent)))::numeric end, size
            from (
                select substring(entry from cut + 1 for case when get_byte(entry, cut + 1) = 32 then 1 else 5 end),
                    sum(case get_byte(entry, cut)
                        when ascii('P') then ('.' || \(digits))::numeric
                        when ascii('N') then ('.' || translate(\(digits), '0123456789', '9876543210'))::numeric end),
                    count(*)
                from \(matches) group by 1) fractions (prefix, total, size)
            """
        }
    }

    private static let valueLength = "position(' '::bytea in entry) - cut - 1"
    private static let significand = """
        ('x' || encode(substring(entry from cut + 5 for \(AggregatePart.summedDigits)), 'escape'))::bit(52)::bigint
        """
    private static let exponent = "('x' || encode(substring(prefix from 2), 'escape'))::bit(16)::integer"
    private static let digits = "encode(substring(entry from cut + 6 for \(valueLength) - 6), 'escape')"
}
