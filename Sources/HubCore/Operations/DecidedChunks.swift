// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

/// An owner's record of the starts, stops and changes that it has decided, with the progress or the answer for each
/// child.
///
/// A requester sends an operation in *chunks* of children, and retries them. This table deduplicates the retries, so
/// each chunk is decided once. An *item* is one child of a chunk, and its *place* is its position there. While it
/// waits, it *watches* the child's slot in the registry, which is *pinned* so that it is not reused.
package struct DecidedChunks: Equatable, Sendable {
    private var numbers: [ChunkKey: UInt32] = [:]
    private var chunks = ChunkTable()
    private var lastNumber: UInt32 = 0
    /// The items that wait for each slot to change. Bounded by the requesters' open chunks.
    private var watches: [UInt32: Watchers] = [:]
    /// Slots that lost their last watcher and have yet to be unpinned.
    private var unwatched: [Slot] = []
    /// Chunks in arrival order. The oldest is evicted first.
    private var order = Deque<UInt32>()
    /// Operations whose requester gave up. The oldest is evicted first.
    private var abandoned = Deque<RequestID>()

    package init() {}
}

package struct ChunkKey: Hashable, Sendable {
    package var operation: RequestID
    package var chunk: UInt32
}

/// One child of a chunk that this node decided.
package struct ItemPlace: Hashable, Sendable {
    package var chunk: UInt32
    package var place: UInt8
}

package struct DecidedChunk: Equatable, Sendable {
    fileprivate let number: UInt32
    package let key: ChunkKey
    package let asker: NodeName
    fileprivate let forgetAt: Instant
    fileprivate let priority: CallPriority?
    /// Indexed by position in the chunk; `nil` for items not decided here.
    fileprivate var items: [Item?] = []
    fileprivate var open = 0

    struct Item: Equatable, Sendable {
        var slot: Slot?
        var state: ItemState

        var isOpen: Bool { if case .answered = state { false } else { true } }
    }

    fileprivate func state(at place: UInt8) -> ItemState? {
        Int(place) < items.count ? items[Int(place)]?.state : nil
    }

    fileprivate mutating func put(_ item: Item?, at place: UInt8) {
        while items.count <= Int(place) { items.append(nil) }
        if items[Int(place)]?.isOpen ?? false { open -= 1 }
        if item?.isOpen ?? false { open += 1 }
        items[Int(place)] = item
    }
}

/// Chunks indexed by the low bits of their numbers. Numbers are chosen so that they never collide.
private struct ChunkTable: Equatable, Sendable {
    private var rows: [DecidedChunk?] = []
    private var count = 0

    private func place(_ number: UInt32) -> Int { Int(number) & (rows.count - 1) }

    func contains(_ number: UInt32) -> Bool { !rows.isEmpty && rows[place(number)]?.number == number }

    /// Reads a chunk in place, because it is expensive to copy.
    @inline(__always)
    func read<Value>(_ number: UInt32, _ value: (borrowing DecidedChunk) -> Value?) -> Value? {
        guard contains(number), let chunk = rows[place(number)] else { return nil }
        return value(chunk)
    }

    /// The next number whose row is free.
    mutating func number(after last: UInt32) -> UInt32 {
        if (count + 1) * 2 > rows.count { grow() }
        var number = last &+ 1
        while rows[place(number)] != nil { number &+= 1 }
        return number
    }

    mutating func insert(_ chunk: DecidedChunk) {
        rows[place(chunk.number)] = chunk
        count += 1
    }

    mutating func put(_ item: DecidedChunk.Item?, at place: ItemPlace) {
        guard !rows.isEmpty, rows[self.place(place.chunk)]?.number == place.chunk else { return }
        rows[self.place(place.chunk)]?.put(item, at: place.place)
    }

    mutating func remove(_ number: UInt32) -> DecidedChunk? {
        guard !rows.isEmpty, rows[place(number)]?.number == number else { return nil }
        count -= 1
        return rows[place(number)].take()
    }

    private mutating func grow() {
        let old = rows
        rows = Array(repeating: nil, count: max(8, old.count * 2))
        for chunk in old { if let chunk { rows[place(chunk.number)] = chunk } }
    }
}

/// The items that wait for one slot. The usual single item needs no array.
package struct Watchers: Hashable, Sendable, Sequence, IteratorProtocol {
    private var first: ItemPlace?
    private var others: [ItemPlace] = []

    /// - Returns: whether the item is the first watcher.
    fileprivate mutating func add(_ item: ItemPlace) -> Bool {
        if first == nil {
            first = item
            return true
        }
        if first != item, !others.contains(item) { others.append(item) }
        return false
    }

    /// - Returns: whether no watcher is left.
    fileprivate mutating func remove(_ item: ItemPlace) -> Bool {
        if first == item {
            first = others.isEmpty ? nil : others.removeFirst()
        } else {
            others.removeAll { $0 == item }
        }
        return first == nil
    }

    package mutating func next() -> ItemPlace? {
        defer { if first != nil { first = others.isEmpty ? nil : others.removeFirst() } }
        return first
    }
}

/// What a decided child waits for. `stamp` identifies the registry entry that the operation waits on, and `position` is
/// that entry's in the log that members acknowledge. An arrow lists the states that may follow.
package enum ItemState: Equatable, Sendable {
    /// The start is recorded; waiting for an instance. `isOurs`: this operation wrote the entry, and a failure rolls it
    /// back. `isFirst`: the child was not meant to run before. → holding, answered, or forwarded
    case starting(stamp: Stamp, position: UInt64, isOurs: Bool, isFirst: Bool = false)
    /// The stop is recorded; waiting for `hosts` to acknowledge it and end their instances. → holding
    case stopping(stamp: Stamp, position: UInt64, hosts: [NodeName])
    /// The entry names a new host; waiting for the child to run there. → holding, or answered
    case moving(stamp: Stamp, position: UInt64, to: NodeName)
    /// Done locally; waiting for enough members to acknowledge the entry. → answered
    case holding(ChildOutcome, stamp: Stamp, position: UInt64)
    case answered(ItemResult)
}

extension DecidedChunks {
    package var count: Int { numbers.count }

    /// Finds or creates the chunk of a request.
    ///
    /// - Returns: `nil` if the operation was abandoned.
    package mutating func open(_ key: ChunkKey, asker: NodeName, forgetAt: Instant, priority: CallPriority? = nil)
        -> UInt32?
    {
        if let number = numbers[key] { return number }
        if abandoned.contains(key.operation) { return nil }
        if numbers.count >= Limits.decidedChunks { forgetOldest() }
        lastNumber = chunks.number(after: lastNumber)
        chunks.insert(DecidedChunk(number: lastNumber, key: key, asker: asker, forgetAt: forgetAt, priority: priority))
        numbers[key] = lastNumber
        order.append(lastNumber)
        return lastNumber
    }

    package func asker(of number: UInt32) -> NodeName? { chunks.read(number) { $0.asker } }

    /// When the requester gives up.
    func deadline(of number: UInt32) -> Instant? {
        chunks.read(number) { $0.forgetAt.advanced(by: .zero - Limits.decidedTime) }
    }

    package func key(of number: UInt32) -> ChunkKey? { chunks.read(number) { $0.key } }

    package func state(of item: ItemPlace) -> ItemState? { chunks.read(item.chunk) { $0.state(at: item.place) } }

    package mutating func set(_ state: ItemState, of item: ItemPlace, slot: Slot) {
        chunks.put(DecidedChunk.Item(slot: slot, state: state), at: item)
    }

    /// Caches an answer so that retries get the same one.
    package mutating func answer(_ result: ItemResult, _ item: ItemPlace) {
        chunks.put(DecidedChunk.Item(slot: nil, state: .answered(result)), at: item)
    }

    /// Removes an item so that a retry is decided afresh, possibly by another owner.
    package mutating func passOn(_ item: ItemPlace) {
        chunks.put(nil, at: item)
    }
}

// MARK: - Watchers

extension DecidedChunks {
    package func isWatched(_ slot: Slot) -> Bool { watches.keys.contains(slot.index) }

    package func watchers(of slot: Slot) -> Watchers {
        watches[slot.index] ?? Watchers()
    }

    /// Makes an item wait for changes of a slot.
    ///
    /// - Returns: whether this is the slot's first watcher. Keep the slot pinned until ``takeUnwatched()`` returns it.
    package mutating func watch(_ slot: Slot, _ item: ItemPlace) -> Bool {
        watches[slot.index, default: Watchers()].add(item)
    }

    package mutating func unwatch(_ slot: Slot, _ item: ItemPlace) {
        guard watches[slot.index]?.remove(item) == true else { return }
        watches[slot.index] = nil
        unwatched.append(slot)
    }

    /// Whether the start that created the child is waiting for its first instance. Other watchers, such as a move or a
    /// start that accepts an existing child, may wait for a child that has run before.
    package func awaitsFirstInstance(of slot: Slot) -> Bool {
        watchers(of: slot).contains { if case .starting(_, _, _, true) = state(of: $0) { true } else { false } }
    }

    package func longestWait(for slot: Slot, at now: Instant) -> Duration {
        var longest = Duration.zero
        for item in watchers(of: slot) {
            let end = chunks.read(item.chunk) { $0.forgetAt } ?? now
            longest = max(longest, now.duration(to: end) - Limits.decidedTime)
        }
        return longest
    }

    /// The combined priority of the calls that wait for the slot; `nil` if anything but calls waits for it.
    func priority(for slot: Slot) -> CallPriority? {
        var watchers = watchers(of: slot)
        guard let first = watchers.next() else { return nil }
        func priority(_ item: ItemPlace) -> CallPriority? { chunks.read(item.chunk) { $0.priority } }
        return watchers.reduce(priority(first)) { CallPriority.joined($0, priority($1)) }
    }

    package mutating func takeUnwatched() -> Slot? { unwatched.popLast() }
}

// MARK: - Eviction

extension DecidedChunks {
    package var nextForgetting: Instant? { order.first.flatMap { chunks.read($0) { $0.forgetAt } } }

    /// Evicts a local caller's chunk as soon as all its answers are delivered, to save memory in large batches.
    package mutating func forgetAnswered(_ key: ChunkKey) {
        guard let number = numbers[key], chunks.read(number, { $0.open }) == 0 else { return }
        _ = chunks.remove(number)
        numbers[key] = nil
        dropForgotten()
    }

    private mutating func dropForgotten() {
        while let first = order.first, !chunks.contains(first) { order.removeFirst() }
    }

    /// Evicts up to `limit` expired chunks.
    package mutating func forget(at now: Instant, limit: Int) {
        var left = limit
        while left > 0, let at = nextForgetting, at <= now {
            forgetOldest()
            left -= 1
        }
    }

    private mutating func forgetOldest() {
        dropForgotten()
        defer { dropForgotten() }
        guard let number = order.popFirst(), let chunk = chunks.remove(number) else { return }
        numbers[chunk.key] = nil
        for (place, item) in chunk.items.enumerated() {
            if let slot = item?.slot { unwatch(slot, ItemPlace(chunk: number, place: UInt8(place))) }
        }
    }

    /// Records that the requester gave up, so that chunks still in transit are ignored.
    package mutating func abandon(_ operation: RequestID) {
        if abandoned.contains(operation) { return }
        if abandoned.count >= Limits.abandonedOperations { abandoned.removeFirst() }
        abandoned.append(operation)
    }
}
