// SPDX-License-Identifier: Apache-2.0

/// A parent's wait for the end of its descendants on this node. It serves calls meanwhile. `Hosting+Trees.swift` has
/// the rules.
struct TreeEnd: Equatable, Sendable {
    enum Cause: Equatable, Sendable {
        /// The ``StopMachine`` has a stop to save with the parent's state.
        case savedStop
        /// These requests want the start with this stamp stopped, which has no state to save that with.
        case requested([StopMachine.Asker], since: Stamp)
        /// The parent's instance has asked to stop.
        case ownStop
        /// Each descendant ends for a reason of its own: an ancestor ends or has ended, or the node shuts down.
        case shared
    }

    /// Except with `shared`, the stop is not certain yet. So the descendants keep their states, and start again if it
    /// is given up. They are erased as orphans, after the parent's tombstone.
    var cause: Cause
    let instance: InstanceID
    /// When the parent stops waiting.
    let deadline: Instant
    /// The descendants that may still have an instance. It is a slice, so that shortening it copies nothing.
    var awaited: ArraySlice<SlotReference>
    /// The method calls that wait for the stop.
    var chain: [TurnID] = []
    /// One of the descendants awaits the stop, and so ends after it.
    var isAwaitedInside = false
}

extension HubContext {
    /// The wait of an ancestor whose stop is not certain yet.
    func endOfAncestor(of slot: Slot) -> TreeEnd? {
        guard !treeEnds.isEmpty else { return nil }
        return registry.ancestors(of: slot).lazy.compactMap { treeEnds[$0] }.first { $0.cause != .shared }
    }

    func endsWithAncestor(_ slot: Slot) -> Bool { endOfAncestor(of: slot) != nil }

    /// Whether the child is in a tree that is ending here.
    func isEnding(_ slot: Slot) -> Bool { !treeEnds.isEmpty && (treeEnds[slot] != nil || endsWithAncestor(slot)) }
}
