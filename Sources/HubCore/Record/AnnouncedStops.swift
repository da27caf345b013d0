// SPDX-License-Identifier: Apache-2.0

/// The stops that a member has been told to expect.
///
/// A stop looks at what a process owes only after all members know of it. From then on, no instance of that process
/// takes a send or acknowledges one that only its own state has, wherever it wakes or moves. So the look misses nothing.
package struct AnnouncedStops: Sendable {
    private var stops: [UInt64: Set<ChildID>] = [:]
    private var counts: [ChildID: Int] = [:]

    package init() {}

    package func contains(_ child: ChildID) -> Bool { !counts.isEmpty && counts[child] != nil }

    /// - Returns: whether the stop is new, so that the caller must see to its end.
    package mutating func add(_ children: [ChildID], to stop: UInt64) -> Bool {
        let isNew = stops[stop] == nil
        for child in children where stops[stop, default: []].insert(child).inserted { counts[child, default: 0] += 1 }
        return isNew
    }

    /// - Returns: the children that no stop is expected for any more.
    package mutating func end(_ stop: UInt64) -> [ChildID] {
        (stops.removeValue(forKey: stop) ?? []).sorted().filter { child in
            counts[child] = counts[child].flatMap { $0 > 1 ? $0 - 1 : nil }
            return counts[child] == nil
        }
    }
}
