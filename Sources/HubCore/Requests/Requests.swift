// SPDX-License-Identifier: Apache-2.0

/// The starts, stops and other operations that callers on this node wait for. Each is prepared, sent to the
/// owners of its children, retried, and answered once.
struct Requests: Equatable, Sendable {
    var preparing: [UInt64: Preparation] = [:]
    /// For each child, the prepared operations on it in their order. Only the first may go on.
    var turns: [ChildID: [UInt64]] = [:]
    /// The stops that need a roll call, which the hub's machine passes to ``Searches``.
    var rollCalls: [UInt64] = []
    /// Whether the members' registries have ever arrived. Until then, any child would seem to be asleep.
    var wasInformed = false
    var asked: [UInt64: AskedOperation] = [:]
    var runnable = ChunkedQueue<UInt64>()
    /// The owners' answers that have yet to be checked against this node's registry.
    var unseen = ChunkedQueue<UnseenItem>()
    /// The answers that this node's registry does not show yet, by child. They are rechecked when the child changes.
    var awaited: [ChildID: [UnseenItem]] = [:]
    /// The children that the load balancer has counted before the registry had them, oldest first.
    var counted = ChunkedQueue<CountedStart>()
}

struct CountedStart: Equatable, Sendable {
    var child: ChildID
    var operation: UInt64
}

/// An owner's answer that this node's registry does not show yet.
struct UnseenItem: Equatable, Sendable {
    var operation: UInt64
    var chunk: UInt32
    /// The child's position in its chunk (batch) of the operation.
    var place: UInt8
    var since: Instant
}
