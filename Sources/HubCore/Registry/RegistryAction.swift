// SPDX-License-Identifier: Apache-2.0

/// A request or notification from the ``Registry`` to the hub's state machine, to be handled in order.
package enum RegistryAction: Equatable, Sendable {
    case send(RegistryMessage, to: NodeName)
    /// The member has received this node's writes up to this position.
    case held(NodeName, upTo: LogPosition)
    /// Starts and stops can now be accepted: the first full exchange is done, or the node is alone.
    case becameReady
    /// An *exchange*, a full comparison of the registries, has completed with this node.
    case exchanged(NodeName)
    /// The child's entry was dropped as stale: the child was stopped so long ago that peers have forgotten the stop.
    case dropped(ChildID)
    /// The node sent a stamp more than a year ahead, which was refused.
    case refusedStamp(Stamp, from: NodeName)
    /// Work remains after this batch. Call ``Registry/work(_:at:into:)`` in the next one.
    case continueWork
}

/// The position of an entry in the local log. A peer that acknowledged this position holds the entry.
package struct LogPosition: Comparable, Sendable {
    package let number: UInt64
    package init(_ number: UInt64) { self.number = number }
    package static func < (left: Self, right: Self) -> Bool { left.number < right.number }
}

/// The result of a local write of a desired entry, which says whether a child should run.
package struct RecordedEntry: Equatable, Sendable {
    package var slot: Slot
    package var stamp: Stamp
    package var position: LogPosition
}
