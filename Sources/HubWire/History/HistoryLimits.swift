// SPDX-License-Identifier: Apache-2.0

/// The limits of entities' histories. `HistoryForm.swift` explains their segments.
package enum HistoryLimits {
    /// How long a kind may keep its history.
    package static let time: ClosedRange<Duration> = .seconds(60) ... .seconds(100 * 365 * 86_400)
    /// A segment takes entries for one eighth of the retention time. So its oldest entry is deleted up to that much
    /// late.
    static let segmentsInTime = 8
    /// The most bytes that one entity's history may take. Its last two segments are kept in any case.
    package static let entityBytes = 64 << 20
    /// A segment ends at this many entries, or when the entries are larger than both `bytes` and its first state.
    package static let segment = (entries: 256, bytes: 32 << 10)
    /// What an entry counts beyond its value, in any store. PostgreSQL takes about 550 bytes if the key is a UUID.
    static let entryOverhead = 96
    /// While this many records or bytes wait for the store, further calls join the last entry.
    static let unsaved = (records: 8, bytes: 1 << 20)
    /// Beyond this many calls in one entry, the callers' names are dropped, and calls are counted by method and sort of
    /// origin.
    static let namedCalls = 1_000
    /// A larger first state of a segment is written before a transaction, instead of travelling with it.
    package static let baseInRowBytes = 16 << 10
    /// The entries of a page, and the size of their states at which it ends early.
    package static let page = (standard: 50, most: 1_000, bytes: 8 << 20)
    /// The time after which a page of a search ends, even if it is empty.
    package static let pageTime: Duration = .seconds(5)
    /// How many entities one request reverts concurrently, and the total size of their states at which it takes no
    /// more.
    package static let reverts = (count: 16, bytes: 1 << 20)
    /// How many of an entity's last edits a revert looks at, to see whether an operator has already put the old value
    /// back.
    static let comparedEdits = 8
    /// The pause between two sweeps is `rest` times as long as the last sweep took, within the bounds of `pause`.
    static let sweep = (rest: 50, pause: Duration.seconds(60) ... .seconds(6 * 3_600))
}
