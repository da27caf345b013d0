// SPDX-License-Identifier: Apache-2.0

package import HubCore

/// A shared store that indexes the ``StoredRecord/fields`` of the states that it writes, in the same transaction. A
/// state that is written without them becomes a *gap*.
package protocol FieldIndexing: HubStore {
    /// Finds matches, the gaps of the first search, and the values after each prefix, all at one moment. Gaps and values
    /// end at one more than ``Limits/scannedEntities``.
    ///
    /// - Returns: `nil` unless the store is ready for fields.
    func search(_ searches: [IndexSearch], listing prefixes: [[UInt8]], in hub: HubID) async throws -> IndexAnswer?

    /// Counts entries without reading their states.
    ///
    /// - Returns: nothing if the store cannot do that yet.
    func sizes(of ranges: [ByteRange], upTo limit: Int, isDescending: Bool, in hub: HubID) async throws -> [RangeSize]

    /// The different ways in which the entries with a prefix go on, up to their ids.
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

    /// Whether it is this node's turn at some work that only one need do. A turn ends soon unless it is taken again.
    func takesTurn(at work: [UInt8], of hub: HubID) async throws -> Bool

    /// Makes the store ready for fields, and builds its missing or invalid indexes unless another node does.
    ///
    /// - Parameter building: is told each statement before it runs.
    /// - Returns: what an operator has to do, if anything.
    func keepIndexes(building: @Sendable (String) -> Void) async throws -> String?
}

package struct IndexAnswer: Sendable {
    /// `state` is the record's value; empty if it was too large or not asked for.
    package var matches: [(place: [UInt8], state: [UInt8])] = []
    /// The last place of each search that has reached its limit, by the search's number.
    package var ends: [Int: [UInt8]] = [:]
    /// By their prefix.
    package var values: [[UInt8]: [[UInt8]]] = [:]
    package var count = 0
    /// See ``QueryMachine/summed(_:_:)``.
    package var sums: [(value: [UInt8], amount: String)] = []
    package var gaps: [ChildID] = []

    package init() {}
}
