// SPDX-License-Identifier: Apache-2.0

/// A scan of all stored states that repairs the ``TimerIndex``. The scan adds the ``TimerIndexEntry`` of any state that
/// has a due time and lacks one. It also wakes the sleepers whose states hold removed data, so that they are compacted.
///
/// Releases up to 1.3 could delete an entry that a state still needed, and those up to 1.6 left removed data. The store
/// records how far the last scan has come, so that any node can resume it. It also records when a node last saw a member
/// that may run such a release. A scan that began after that time is the final one.
package struct TimerEntrySearch: Equatable, Sendable {
    package enum Step: Equatable, Sendable {
        case read(TimerEntrySearch)
        case wait
        /// No search follows, unless an earlier release returns.
        case end
    }

    package let began: WallTime
    /// How many pages it has read; `.max` once it has ended.
    package let pages: UInt64
    /// The last state of those pages.
    package let last: ChildID?

    package init(began: WallTime, pages: UInt64 = 0, last: ChildID? = nil) {
        self.began = began
        self.pages = pages
        self.last = last
    }

    /// One member searches a shared store.
    package static func isRun(on node: NodeName, among members: [Member], isShared: Bool) -> Bool {
        !isShared || members.first { $0.service != .draining }?.name == node
    }

    /// - Parameter seen: when a member with such a release was last seen, if ever.
    package static func step(after stored: TimerEntrySearch?, earlierReleaseSeen seen: WallTime?, at wall: WallTime)
        -> Step
    {
        guard let stored else { return .read(TimerEntrySearch(began: wall)) }
        guard stored.pages == .max else { return .read(stored) }
        guard let seen, stored.began <= seen else { return .end }
        let next = min(
            seen.later(by: Limits.timerEntrySearch.finalAfter), stored.began.later(by: Limits.timerEntrySearch.pause))
        return next <= wall ? .read(TimerEntrySearch(began: wall)) : .wait
    }

    /// - Parameter last: the last state of the page that was read; `nil` if that was empty.
    package func advanced(to last: ChildID?) -> TimerEntrySearch {
        TimerEntrySearch(began: began, pages: last == nil ? .max : pages + 1, last: last)
    }

    /// The pause after a page, so that a search takes a tenth of the time.
    package static func pause(afterWorkingFor time: Duration) -> Duration { time * 9 }

    /// The entry to write so that the index has `needed`; `nil` if the index has it already.
    ///
    /// - Parameter found: the record under that index entry's name. A tombstone would refuse an earlier version.
    package static func repair(_ needed: TimerIndexEntry, found: StoredState?) -> TimerIndexEntry? {
        guard let found else { return needed }
        guard found.value.isEmpty else { return nil }
        var entry = needed
        if entry.version.lexicographicallyPrecedes(found.version) { entry.version = found.version }
        return entry
    }
}
