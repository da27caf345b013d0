// SPDX-License-Identifier: Apache-2.0

package import HubCore

/// A shared store that indexes the fields of entities, so that a query need not read every state.
///
/// The store indexes a state's ``StoredRecord/fields`` in the transaction that writes it. Each value becomes an
/// *entry*: bytes that sort like the value, followed by the entity's id. A state that was written without a field that
/// a query needs is a *gap* in the index, so the query must read and test that state itself.
package protocol FieldIndexing: HubStore {
    /// Finds the matches, the gaps of the first search, and the values after each prefix, all in one snapshot. Gaps and
    /// values are cut off at one more than ``Limits/scannedEntities``.
    func search(_ searches: [IndexSearch], listing prefixes: [[UInt8]], in hub: HubID) async throws -> IndexAnswer

    /// Counts the entries in each range, up to `limit`, without reading their states.
    func sizes(of ranges: [ByteRange], upTo limit: Int, isDescending: Bool, in hub: HubID) async throws -> [RangeSize]

    /// The distinct values that follow a prefix in the entries, without the ids.
    func values(after prefix: [UInt8], in hub: HubID, limit: Int) async throws -> [[UInt8]]

    /// The next states that lack any of a kind's fields, and what to pass as `after` for more.
    func gaps(in fields: FieldSet, of hub: HubID, after: [UInt8], limit: Int) async throws -> (
        children: [ChildID], next: [UInt8]
    )

    func countGaps(in fields: FieldSet, of hub: HubID) async throws -> Int

    /// Adds the fields of the records to those stored states that have the same version.
    ///
    /// - Returns: how many it has changed.
    func fill(_ records: [StoredRecord], of hub: HubID) async throws -> Int

    /// Takes or renews a short lease on work that only one node needs to do, and returns whether this node holds it.
    func takesTurn(at work: [UInt8], of hub: HubID) async throws -> Bool

    /// Builds the store's missing or invalid indexes unless another node does.
    ///
    /// - Parameter building: is told each statement before it runs.
    /// - Returns: what an operator has to do, if anything.
    func keepIndexes(building: @Sendable (String) -> Void) async throws -> String?
}

package struct IndexAnswer: Sendable {
    /// The matches: `place` is the sort key, and `state` the record's value, or empty if too large or not asked for.
    package var matches: [(place: [UInt8], state: [UInt8])] = []
    /// The entries that ``IndexSearch/selection`` asks for, by the matches' sort keys.
    package var selected: [[UInt8]: [FieldSelection.Stored]] = [:]
    /// The last sort key of each search that has reached its limit, by the search's number.
    package var ends: [Int: [UInt8]] = [:]
    /// The listed values, by their prefix.
    package var values: [[UInt8]: [[UInt8]]] = [:]
    /// The number of matches, for searches that only count.
    package var count = 0
    /// The result of searches with an aggregate. Groups are cut off at one more than ``Limits/queryGroups``.
    package var parts: [AggregatePart] = []
    package var gaps: [ChildID] = []

    package init() {}
}
