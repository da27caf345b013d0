// SPDX-License-Identifier: Apache-2.0

/// The entries of the children that this node hosts, with counts of how many are starting or moving.
///
/// Entries are mutated only through ``change(_:_:)``, which keeps the counters in sync.
package struct HostedChildren: Equatable, Sendable {
    private var indexes = Column<UInt32>()
    private var children = Pool<HostedChild?>(blank: nil)
    private var counts = Counts()
    /// The highest epoch of any entry that was removed.
    package private(set) var highestEnded = Epoch.none

    package init() {}

    fileprivate struct Counts: Equatable, Sendable {
        var starting = 0
        var waiting = 0
        var leaving = 0
        var arriving = 0
        var arrived = 0  // outgoing moves that are complete
        var takenOver = 0
        var retried = 0
    }

    /// The number of running initializers and of pending claims at the authority, without `waitingForHub`.
    package var starting: Int { counts.starting }
    /// Initializers that wait for the hub, perhaps for other children to start.
    package var waitingForHub: Int { counts.waiting }
    /// Outgoing moves in progress.
    package var leaving: Int { counts.leaving }
    /// Incoming moves whose instance has been ordered here, but takes no calls yet.
    package var arriving: Int { counts.arriving }
    /// Children of lost nodes that have not finished starting here.
    package var takenOver: Int { counts.takenOver }
    /// Children whose move failed and will be retried soon.
    package var retried: Int { counts.retried }
    package var count: Int { children.count }
    package var capacity: Int { children.capacity }
    /// The number of entries, except those of completed moves.
    package var present: Int { children.count - counts.arrived }
}

// MARK: - Reading

extension HostedChildren {
    @inline(__always)
    package subscript(index: UInt32) -> HostedChild? {
        _read { yield children[index] }
    }

    subscript(slot: Slot) -> HostedChild? { index(of: slot).flatMap { self[$0] } }

    @inline(__always)
    package func index(of slot: Slot) -> UInt32? {
        guard Int(slot.index) < indexes.count else { return nil }
        let index = indexes[slot.index]
        return index == .none ? nil : index
    }
}

// MARK: - Changing

extension HostedChildren {
    @inline(__always)
    package mutating func change(_ index: UInt32, _ body: (inout HostedChild) -> Void) {
        var before = Counted.none
        var after = Counted.none
        children.update(index) { child in
            before = Counted(child)
            child?.change(body)
            after = Counted(child)
        }
        if before != after { counts.move(before, after) }
    }

    /// Adds an entry and returns its index. `slots` is the registry's capacity.
    package mutating func insert(_ child: HostedChild, slots: Int) -> UInt32 {
        indexes.extend(to: slots, with: .none)
        let index = children.insert(child)
        indexes[child.slot.slot.index] = index
        counts.move(.none, Counted(child))
        return index
    }

    package mutating func remove(_ index: UInt32) -> HostedChild? {
        guard let child = children.remove(index) else { return nil }
        indexes[child.slot.slot.index] = .none
        counts.move(Counted(child), .none)
        highestEnded = max(highestEnded, child.epoch)
        return child
    }
}

extension HostedChild {
    /// The child waits although it has not failed, as it does after the authority has refused to grant it to this node.
    var waitsForOwnership: Bool { phase == .waiting && history.failures == 0 }

    /// The child waits out the backoff after a failure of its own, or has given up.
    var isDown: Bool { phase == .waiting && history.wasOwnFailure && !isStateOnly }

    @inline(__always)
    fileprivate mutating func change(_ body: (inout HostedChild) -> Void) { body(&self) }
}

private struct Counted: OptionSet {
    let rawValue: UInt8

    static let none: Counted = []
    static let starting = Counted(rawValue: 1)
    static let leaving = Counted(rawValue: 2)
    static let arriving = Counted(rawValue: 4)
    static let arrived = Counted(rawValue: 8)
    static let waiting = Counted(rawValue: 16)
    static let takenOver = Counted(rawValue: 32)
    static let retried = Counted(rawValue: 64)

    init(rawValue: UInt8) { self.rawValue = rawValue }

    // Inlined, this would add 10 kB to each caller of `change`.
    @inline(never)
    init(_ child: HostedChild?) {
        self = []
        guard let child else { return }
        if child.phase == .claiming || child.phase == .starting {
            insert(child.waitsForHub ? .waiting : .starting)
        }
        if child.cause == .failover, child.phase.isStartingUp || child.waitsForOwnership { insert(.takenOver) }
        switch child.move {
        case .leaving(let move): insert(move.stage == .arrived ? .arrived : .leaving)
        case .arriving: insert(.arriving)
        case nil:
            if child.phase == .active, 1...Limits.retriedMoves ~= Int(child.failedMoves) { insert(.retried) }
        }
    }
}

extension HostedChildren.Counts {
    @inline(never)
    mutating func move(_ before: Counted, _ after: Counted) {
        starting += Self.change(.starting, before, after)
        waiting += Self.change(.waiting, before, after)
        leaving += Self.change(.leaving, before, after)
        arriving += Self.change(.arriving, before, after)
        arrived += Self.change(.arrived, before, after)
        takenOver += Self.change(.takenOver, before, after)
        retried += Self.change(.retried, before, after)
    }

    private static func change(_ part: Counted, _ before: Counted, _ after: Counted) -> Int {
        (after.contains(part) ? 1 : 0) - (before.contains(part) ? 1 : 0)
    }
}

extension HostedChild.Phase {
    var isStartingUp: Bool { self == .queued || self == .claiming || self == .starting }
}
