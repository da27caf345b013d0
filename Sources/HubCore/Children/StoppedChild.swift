// SPDX-License-Identifier: Apache-2.0

package struct StoppedChild: Equatable, Sendable {
    package var child: ChildID
    /// Its states are erased up to here.
    package var stamp: Stamp
    /// `nil` if readers do not list the child, as when it is asleep.
    package var kind: ProcessKind?
    /// The node that recorded the stop.
    package let writer: Incarnation

    package init(_ child: ChildID, at stamp: Stamp, kind: ProcessKind?) {
        self.child = child
        self.stamp = stamp
        self.kind = kind
        writer = stamp.incarnation
    }
}
