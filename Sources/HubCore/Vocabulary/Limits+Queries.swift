// SPDX-License-Identifier: Apache-2.0

// The bounds of queries, and of the fields and indexes that they use. A backfill adds the index entries that a stored
// state lacks (a gap). See `IndexPlan.swift`.
extension Limits {
    /// The most queryable fields of a kind, and the most bytes of a field's name.
    package static let fields = (count: 32, nameBytes: 63)
    /// The most compound indexes of a kind, fields of one, and bytes of an entry. PostgreSQL's keys end at 2 704 bytes.
    package static let compoundIndexes = (count: 32, fields: 8, entryBytes: 2_000)
    /// How many entries of each index ``PlanChoice`` counts in its first round: at least, and for each requested match.
    /// Each further round multiplies that by `growth`.
    package static let indexBudget = (least: 128, perMatch: 4, growth: 4)
    /// A query is logged as wasteful if it reads both `entries` in all and `perMatch` for each match. `lines` caps the
    /// distinct warnings for one kind.
    package static let wastefulQuery = (entries: 500, perMatch: 20, lines: 100)
    /// One in `runs` similar queries counts afterwards how many entries its filters have skipped, up to `entries`.
    package static let queryAudit = (runs: 16, entries: 2_500)
    /// How many bytes of a text an index keeps. Longer texts are compared by reading the states.
    package static let fieldTextBytes = 256
    /// The size of a page's cursor. It holds more than `usual` bytes of the sorted text only if the next page begins
    /// with the same bytes. A cursor above `most` is refused.
    package static let cursorBytes = (usual: 800, most: 1 << 20)
    /// A query on a type with its own operators becomes one search for each stored value, up to `searches`. It is
    /// planned again at most `attempts` times if new values appear meanwhile.
    package static let querySplit = (searches: 64, attempts: 3)
    /// A collection field with more elements or bytes is not indexed, so queries read that entity's state.
    package static let fieldList = (elements: 1_000, bytes: 64 << 10)
    package static let queryConditions = 32
    /// The different values of a condition with `in`, and the searches that a plan may have for all such conditions.
    package static let queryAlternatives = (values: 100, searches: 256)
    /// The values that a query may count by.
    package static let queryGroups = 1_000
    package static let queryPage = (standard: 100, most: 1_000)
    /// The most that a query without a limit returns, and a live list without one.
    package static let wholeQuery = (count: 10_000, bytes: 64 << 20)
    package static let wholeList = (count: 1_000, bytes: 16 << 20)
    /// The states that such a query reads before it checks their size again.
    package static let wholeQueryBatch = 25
    package static let queryDeadline: Duration = .seconds(15)
    /// The states that one query may read because no index has their fields.
    package static let scannedEntities = 10_000
    /// How many entities of a kind a ``FieldCache`` holds.
    package static let cachedEntities = 500_000
    /// The states that a query or a backfill reads at once.
    package static let scanBatch = 250
    /// The instances that a query without a store asks at once.
    package static let liveStates = 16
    /// How often a hub checks its store for missing indexes and for gaps, and the longer pause after a failure.
    package static let indexCheck = (pause: Duration.seconds(10), retry: Duration.seconds(60))
    /// The shortest pause between two backfills, and between two lines about the progress of one.
    package static let backfill = (pause: Duration.seconds(1), report: Duration.seconds(5))
    /// The count of a kind's gaps stops at this number.
    package static let countedGaps = 5_000_000
}
