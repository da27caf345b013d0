// SPDX-License-Identifier: Apache-2.0

/// An operation's question to the stores: which of these children are asleep? The registry does not list those.
package struct SleeperLookup: Equatable, Sendable {
    package enum Purpose: Equatable, Sendable {
        /// A start needs the sleepers' specifications.
        case start
        /// As `start`, but the sleepers are woken first, so that no call waits for an instance with arguments that may
        /// fail. One that cannot wake is started with the new arguments.
        case update
        /// A stop needs only their epochs, so it also finds those whose states cannot be read.
        case stop
        /// A move, a restart or a change of tags needs a running child. The answer comes once the sleeper has been woken.
        case wake
    }

    package let operation: OperationID
    /// The chunk whose children an owner did not know; `nil` for the lookup that precedes the first request.
    package let chunk: UInt32?
    package let purpose: Purpose
    package let children: [ChildID]
    /// The time until the operation's deadline.
    package let time: Duration
}

/// What a ``SleeperLookup`` has found of one child.
package struct Sleeper: Equatable, Sendable {
    /// A lookup for a stop may leave it out.
    package var spec: Child?
    /// The epoch of its stored state.
    package var epoch: Epoch
    /// Where it runs, if it is awake for now.
    var route: Route?

    package init(_ spec: Child? = nil, epoch: Epoch) {
        self.spec = spec
        self.epoch = epoch
    }
}

/// Why a whole operation ended before any owner was asked. It has changed nothing.
package enum OperationFault: Error, Equatable, Sendable {
    case deadlinePassed
    /// The stores could not be read, or the sleeper could not be woken.
    case lookupFailed(HubError.Code, String)
    /// The stop of this child would erase a state, and this side of the cluster has no quorum.
    case noQuorum(ChildID)
    /// The stop would erase states in a shared store, and no majority has answered.
    case noMajority(ViewDoubt)
}
