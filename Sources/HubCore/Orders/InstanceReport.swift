// SPDX-License-Identifier: Apache-2.0

/// What an instance of a process reports to the hub's state machine: the result of an order, or a change in its life.
package enum InstanceReport: Equatable, Sendable {
    /// These instances have started. `recovered` names those that loaded a saved state, which the hub cannot know.
    case started([InstanceID], recovered: [InstanceID: Activation] = [:])
    /// The initializer is waiting for the hub, possibly for other children to start.
    case waits(InstanceID)
    /// The instance was started from a caller's specification, and has found no different one stored. Its initializer
    /// is about to run.
    case confirmed(InstanceID)
    /// The instance's own code awaits its stop, or an ancestor's. That stop need not wait for the instance to end.
    case letGo(InstanceID)
    /// The initializer of this child waits for these others, which may be its descendants.
    indirect case initializerAwaits(ChildID, [ChildID])
    /// A parent has asked to stop, and waits for ``ParentOrder/Children/haveEnded``.
    case awaitsChildren(InstanceID)
    /// The instance asks to delay its moves by at most this long; `nil` if it is ready to move.
    case defersMoves(InstanceID, atMost: Duration?)
    /// The instance was made as the target of a move, and waits to be opened for calls.
    case made(InstanceID)
    /// The instance has applied a state that was handed over.
    case took(InstanceID)
    /// The instance runs no more calls, and this is its state, for a move or for a duplicate to merge.
    indirect case sealed(InstanceID, HandedState)
    /// The instance's state could not be captured for a move.
    case notSealed(InstanceID, SealFault)
    /// The last state of an instance that has no copies, for its successor. The report of its end follows.
    indirect case kept(InstanceID, HandedState, ProcessKind)
    /// The instance could not apply the state that it was to start from. A failure report follows.
    case refusedState(InstanceID)
    case failed(InstanceID, StartFault)
    case ended(InstanceID, ExitReason)
    /// An instance that was ordered to save its stop has ended. If it was made only for that, it reports no start.
    ///
    /// - `isFinished`: the stop is saved, and the process's unsent messages are handed over for delivery.
    case stopEnded(InstanceID, ExitReason, isFinished: Bool)
    /// The instance was idle, and its state is saved.
    case slept(InstanceID)
    /// The saved state was written by an instance with a later epoch than this one. A failure report follows.
    case outdated(InstanceID, by: Epoch)
}
