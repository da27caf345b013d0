// SPDX-License-Identifier: Apache-2.0

/// The registry's record of whether a child should run, and with which specification. It is replicated to every node,
/// and the higher ``version`` wins. A `Stamp` is a time of the hybrid logical clock.
package struct DesiredChild: Equatable, Sendable {
    package var id: ChildID
    package var stamp: Stamp
    /// The first key by which entries are ordered, usually equal to `stamp`. It is earlier in two cases. A change keeps
    /// the stamp of the original start, so that it cannot override a stop that its writer had not heard of. A start or
    /// stop that was decided late has the stamp of its request, so that later requests win.
    package var since: Stamp
    /// The operation that wrote this entry, if any. Lets any owner, including a later one, recognize a retry.
    package var operationID: RequestID
    package var content: Content
    /// Which instances and states a stop applies to, if it is limited. With `operationID`, it encodes ``stopReason``.
    package var scope: StopScope?
    package var past = Past()

    /// What an entry keeps of those that it has replaced, for the nodes that have missed them. 2.0 drops it.
    package struct Past: Equatable, Sendable {
        /// The starts of the id up to this stamp have ended, whatever the epochs of their instances.
        package var lastStop: Stamp
        /// The start's first `since`, if overriding a tombstone has raised that.
        package var originalSince: Stamp?
        /// The operation that made the start, if another one has changed the child since.
        package var starter: RequestID?
        /// A user has chosen the arguments, by an update or by starting a declared child.
        package var hasUsersArguments = false
        /// The operation that stopped the start before this one. A repeat of its request must not stop this one too.
        package var stopper: RequestID?
        /// The entry changes a running child, and does not override a tombstone. So it must not undo a stop.
        package var isChange = false
        /// What a tombstone tells watchers, if nobody asked for the stop.
        package var cause: ProcessEnd.Cause?

        package init(lastStop: Stamp = .zero, originalSince: Stamp? = nil, starter: RequestID? = nil) {
            self.lastStop = lastStop
            self.originalSince = originalSince
            self.starter = starter
        }
    }

    /// - Parameter since: the stamp of the original start (for a change) or of a request that was decided late.
    ///   Defaults to `stamp`.
    package init(id: ChildID, stamp: Stamp, since: Stamp? = nil, operationID: RequestID, content: Content) {
        self.id = id
        self.stamp = stamp
        self.since = since ?? stamp
        self.operationID = operationID
        self.content = content
    }

    package enum Content: Equatable, Sendable {
        /// The child should run. `placedOn` is the recorded placement if the strategy decides on a single node, and
        /// empty otherwise. → running (changed), stopped
        case running(Child, placedOn: [NodeName])
        /// A tombstone: the child is stopped. → running (a new start), or removed once it has expired
        case stopped
    }

    package var isRunning: Bool {
        if case .running = content { true } else { false }
    }

    package var version: Version { Version(since: since, stamp: stamp) }

    /// Orders the entries of one child: the later start or stop wins, then the later change.
    package struct Version: Hashable, Comparable, Sendable {
        package var since: Stamp
        package var stamp: Stamp

        package init(since: Stamp, stamp: Stamp) {
            self.since = since
            self.stamp = stamp
        }

        package static func < (left: Self, right: Self) -> Bool {
            left.since == right.since ? left.stamp < right.stamp : left.since < right.since
        }
    }
}

package enum Desired: UInt8, Equatable, Sendable, CaseIterable {
    case stopped = 0
    case running = 1
}

extension DesiredChild {
    /// Whether the child may sleep. There may be millions of such children, so a store keeps only their states.
    package var isOfSleeper: Bool {
        if case .running(let child, _) = content { child.idle != nil } else { stopReason == .sleep }
    }
}
