// SPDX-License-Identifier: Apache-2.0

/// A node's memory limits for calls, scaled to the memory available to its OS process. The limits are lower in a small
/// container and reach their maximum at 2 GiB.
package struct MemoryLimits: Equatable, Sendable {
    /// The limit for the arguments of queued calls.
    package let waitingBytes: Int
    /// The limit for replies cached to answer retries.
    package let replyBytes: Int

    /// - Parameter available: in bytes, or `nil` if unknown.
    package init(available: UInt64?) {
        let available = Int(clamping: available ?? .max)
        waitingBytes = min(Limits.nodeWaitingBytes, max(Limits.nodeMemoryBytes, available / 32))
        replyBytes = min(Limits.nodeReplyBytes, max(Limits.nodeMemoryBytes, available / 8))
    }
}
