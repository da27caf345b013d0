// SPDX-License-Identifier: Apache-2.0

/// An action that ``InstanceState`` asks the runtime to perform for one instance of a process. The runtime performs
/// effects one at a time, in order, and answers some with an ``InstanceEvent``.
///
/// The *body* is the process's `run()` method.
package indirect enum InstanceEffect: Sendable {
    case report(InstanceReport)
    /// Report the start, and then answer with `startReported`.
    case reportStart
    /// Replace the instance's only timer, which fires `timePassed`.
    case setTimer(Instant?)
    case warn(Warning)

    // Making the instance reachable and unreachable.
    /// Let the hub's orders reach the instance, but no calls.
    case hide
    /// Set up the system state, and begin to copy the instance's state.
    case enter(StartingState?)
    /// Activate the system state, and let calls reach the instance.
    case publish
    /// Stop routing calls to the instance. `isAwaited`: its successor must not start until it has ended.
    case withdraw(InstanceEnd, isAwaited: Bool)
    /// Close the system state, and stop copying the instance's state.
    case leave(InstanceEnd.Remains)
    /// Stop routing the hub's orders to the instance.
    case forget

    // Calls and code.
    case runTurns([Turn])
    case refuse([TurnID], Refusal)
    case cancelTurns([TurnID])
    case startBody
    case cancelBody
    /// Let the process's own code stop waiting for its stop, which in turn waits for that code.
    case releaseOwnStop
    /// Have the system state hold back the reports of its watches, or release them.
    case holdReports(Bool)
    /// Ask the system state to postpone the stop until its sends are delivered, and answer with `stopAsked`.
    case postponeStop

    // Notifications for the code that copies the state.
    case renewed(Epoch)
    /// The instance is suspended, as when its node has lost its quorum.
    case suspended
    /// The state has changed outside a method call, by a merge.
    case changedOutsideTurn
    /// The answer to `snapshotAsked`.
    case snapshot(Result<HandedState, SealFault>, reader: UInt64?)
    /// The next snapshot records the stop. It counts as saved only once the copies are known to refuse earlier
    /// instances.
    case stopping
    /// The next snapshot is the last of an instance whose body has thrown.
    case failing
    /// Send the instance's last state to the copies.
    case copyLast(HandedState)

    /// Start asynchronous work. Its result must carry this id.
    case begin(Work, WorkID)
    case cancelTaking

    /// Asynchronous work. The runtime answers with `done`, unless the case names another event.
    package enum Work: Sendable {
        /// Take a snapshot. Answer: `stateTaken`.
        case takeState
        /// Take a snapshot that records the stop. From now on, the system state delivers no messages by itself. Answer:
        /// `stateTaken`.
        case takeStoppedState(leavesKeys: Bool)
        /// Hand the unsent messages to the outbox drainer.
        case passOnPendingMessages
        /// Take the state of a duplicate activation, for a merge. Answer: `stateTaken`, with `busy` if nobody would
        /// merge it.
        case takeDuplicateState(MailboxCopy)
        /// Add the state's ancestry (its ``Lineage``), so that others can tell whether it is newer. Answer:
        /// `stateLabelled`.
        case label(HandedState)
        /// Wait until the copies have all changes so far. Answer: `stateCopied`.
        case awaitCopies
        /// Make the copies refuse earlier instances, and read their state. Answer: `recovered`.
        case recover(StartingState)
        /// Wait for the running timers, sends and idempotent calls of a process whose methods may overlap.
        case awaitSystemState
        /// Load this state into the actor.
        case give(HandedState)
        /// Have the actor merge a duplicate instance's state.
        case merge(HandedState, MailboxCopy)
        case tellRole(Role)
        case terminate(InstanceEnd)
    }

    package enum Warning: Sendable {
        case abandoned(unfinished: String)
        case stopNotSaved
        case lastStateLost(String)
        case pendingMessagesNotPassedOn(String)
        case notMerged(String)
        case notHandedOver(String)
    }
}
