// SPDX-License-Identifier: Apache-2.0

/// The registry's record of a child on one node: whether it is starting, running or moving there. It is not a copy of
/// the process's state. Each node publishes these in its slice.
package struct Copy: Hashable, Sendable {
    /// The epoch of the instance. A move's prepared target shows the epoch of the state that it got from the source.
    package var epoch: Epoch
    package var status: Status
    /// The number of finished method calls plus one, or 0 if they were not counted. While the child is starting or
    /// waiting to restart, the number of consecutive failures instead.
    package var version: UInt64
    /// `false` if the instance is ending, and none follows it on this node, or if the child has given up.
    package var goesOn: Bool
    /// The start that the instance belongs to, or zero. See `Registry+Starts.swift`.
    package var start: Stamp

    package init(epoch: Epoch, status: Status, version: UInt64 = 0, goesOn: Bool = true, start: Stamp = .zero) {
        self.start = start
        self.epoch = epoch
        self.status = status
        self.version = version
        self.goesOn = goesOn
    }

    /// An arrow lists the statuses that may follow; "gone" means that the record is removed.
    package enum Status: Hashable, Sendable {
        /// The instance is being created; no other node starts one. → active, idle, or gone
        case starting
        /// The instance executes calls. → moving, idle, passive, or gone
        case active
        /// The instance ended or is ending. Only this node may restart it. → starting, or gone
        case idle
        /// Offered to another node under this epoch; calls still come here. → active, moved, or gone
        case moving(to: NodeName, Epoch)
        /// The move is committed: the child belongs to that node under this epoch. → gone
        case moved(to: NodeName, Epoch)
        /// The target of the move with this epoch has the state, and waits for the source's commit. → active, or gone
        case prepared(Epoch)
        /// The target of a move is being made, or waits for the state. Only a stop waits for it. → prepared, active, or
        /// gone
        case passive

        /// Whether the child runs on the node, or is about to.
        var hostsChild: Bool {
            switch self {
            case .active, .moving, .starting, .idle: true
            case .moved, .prepared, .passive: false
            }
        }
    }

    package func route(on node: NodeName) -> Route? {
        switch status {
        case .active, .moving: Route(node: node, epoch: epoch)
        case .moved(let target, let next): Route(node: target, epoch: next)
        case .starting, .idle, .prepared, .passive: nil
        }
    }
}

package struct KnownCopy: Equatable, Sendable {
    package var node: NodeName
    package var incarnation: Incarnation
    package var copy: Copy
}

extension Copy {
    /// The epoch of the instance that runs here or is about to, or after a move that of the target's; `nil` if there is
    /// none.
    var livingEpoch: Epoch? {
        if case .moved(_, let next) = status { return next }
        return status.hostsChild && (goesOn || hasGivenUp) ? epoch : nil
    }

    /// Whether the child has failed too often, and waits for an operator. To 1.6 it waits for its restart.
    var hasGivenUp: Bool { status == .idle && !goesOn && version > 0 }

    /// Whether the activation with this epoch has ended here, and any successors here have failed too.
    package func hasEnded(_ epoch: Epoch) -> Bool {
        status == .idle && (self.epoch == epoch || (self.epoch > epoch && version > 0))
    }
}
