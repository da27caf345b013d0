// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

/// Gives the places that a node has for one activity to the processes that wait, in turn.
///
/// A process has one entry however many activities it has, and goes to the end after each place. So it cannot crowd out
/// others, and it may sleep while it waits.
package struct ActivityQueue<Waiter: Hashable & Sendable>: Sendable {
    package let places: Int
    /// The places that are offered or used.
    package private(set) var taken = 0
    private var order: Deque<Waiter> = []
    /// The number of each entry, also of those that are being offered a place.
    private var numbers: [Waiter: Int] = [:]
    private var served = 0
    private var isClosed = false

    package init(places: Int) { self.places = places }

    package var waiting: Int { order.count }

    /// Asking again keeps the entry where it is.
    ///
    /// - Returns: how many places must become free before it gets one; 0 if it has one.
    package mutating func ask(_ waiter: Waiter) -> Int {
        if isClosed { return 1 }
        if numbers[waiter] == nil {
            guard order.count < Limits.queuedProcesses else { return order.count }
            order.append(waiter)
            numbers[waiter] = served + order.count
        }
        return max(0, numbers[waiter, default: 0] - served - (places - taken))
    }

    /// Takes a place for the next process. Wake that, and then call ``found(_:)``.
    package mutating func offer() -> Waiter? {
        guard taken < places, let waiter = order.popFirst() else { return nil }
        (taken, served) = (taken + 1, served + 1)
        return waiter
    }

    /// Call this before the process claims its place. From now on, it gets a new entry if it asks.
    package mutating func found(_ waiter: Waiter) { numbers[waiter] = nil }

    /// The place was not claimed, or its attempt has ended.
    package mutating func free() { taken -= 1 }

    /// The node leaves. Those that wait ask their next nodes.
    package mutating func close() { (isClosed, order, numbers) = (true, [], [:]) }
}
