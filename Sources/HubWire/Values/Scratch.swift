// SPDX-License-Identifier: Apache-2.0

/// A uniquely owned, growable buffer of trivial values, without the per-write checks of `Array`.
///
/// There are no bounds checks; callers must keep indices valid.
struct Scratch<Element: BitwiseCopyable>: ~Copyable {
    private(set) var base: UnsafeMutablePointer<Element>
    private(set) var capacity: Int
    var count = 0
    private var isOwner: Bool

    init(capacity: Int) {
        self.capacity = Swift.max(capacity, 1)
        self.base = .allocate(capacity: self.capacity)
        self.isOwner = true
    }

    /// Starts in borrowed memory, which must outlive this buffer, and allocates its own when that is full.
    init(in room: UnsafeMutablePointer<Element>, capacity: Int) {
        self.capacity = capacity
        self.base = room
        self.isOwner = false
    }

    deinit { if isOwner { base.deallocate() } }

    @inline(__always)
    mutating func reserve(_ more: Int) {
        if capacity &- count < more { grow(more) }
    }

    @inline(__always)
    mutating func append(_ element: Element) {
        reserve(1)
        (base + count).initialize(to: element)
        count &+= 1
    }

    mutating func append(_ source: UnsafePointer<Element>, _ length: Int) {
        reserve(length)
        (base + count).update(from: source, count: length)
        count &+= length
    }

    @inline(never)
    private mutating func grow(_ more: Int) {
        let larger = Swift.max(capacity &* 2, count &+ more)
        let fresh = UnsafeMutablePointer<Element>.allocate(capacity: larger)
        fresh.update(from: base, count: count)
        if isOwner { base.deallocate() }
        base = fresh
        isOwner = true
        capacity = larger
    }
}
