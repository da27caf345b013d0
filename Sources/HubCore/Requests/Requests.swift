// SPDX-License-Identifier: Apache-2.0

/// Operations that callers of this node wait for: asked of the owners, asked again, answered once each.
struct Requests: Hashable, Sendable {
    var asked = NumberMap<UInt64, AskedOperation>()
    var runnable = PiecedQueue<UInt64>()
    var unseen = PiecedQueue<UnseenItem>()
    /// Those that readers do not see yet, by child: they are looked at again when the child is.
    var awaited: [ChildID: [UnseenItem]] = [:]
}

/// An owner's answer that this node's registry does not show yet.
struct UnseenItem: Hashable, Sendable {
    var operation: UInt64
    var chunk: UInt32
    var place: UInt8
}
