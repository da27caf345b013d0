// SPDX-License-Identifier: Apache-2.0

/// Identifies asynchronous work that an instance has asked for. A result with an outdated id is dropped.
package typealias WorkID = UInt32

/// An input of ``InstanceState``, the machine for one instance of a process: an order of the hub, a step of the start,
/// a request of the process, or the result of an ``InstanceEffect``.
///
/// The *body* is the process's `run()`.
package indirect enum InstanceEvent: Sendable {
    // The hub's orders.
    case stop(StopOrder)
    /// Start no more turns, and take the state for a move. `unseal` cancels that.
    case seal(SealOrder)
    case unseal
    /// Load the state that a move has brought, or merge that of a duplicate instance.
    case handOver(HandoverOrder)
    /// A hidden instance enters service.
    case open(OpenOrder)
    case renew(Epoch)
    case suspend
    case resume
    /// Enough members know of the process, so calls and the body need not wait any more.
    case acknowledged
    case children(ParentOrder.Children)

    // The start.
    /// The initializer is still running, and may take this much longer.
    case initializing(within: Duration)
    /// The actor is made and has its state; `nil` if the start needed none.
    case made(StartingState?)
    case startFailed(StartFault)
    /// The actor is made, and threw when it was given its state.
    case stateRefused(String)
    case startReported

    // The process and its node.
    /// The process asks to stop. `isPostponed`: its system state holds the request until its sends are delivered; `nil`
    /// if the system state has not been asked yet.
    case stopAsked(isPostponed: Bool?)
    /// A process with children is about to ask to stop. That request waits until they have ended.
    case parentStops
    case bodyEnded(failure: String?)
    /// A snapshot of the state is wanted. `reader` numbers the request, and is `nil` if the snapshot is for the copies.
    case snapshotAsked(reader: UInt64?)
    /// The decision about a state that cannot be saved. `reverts`: the instance waits to be restarted from its last
    /// saved state; otherwise it keeps running.
    case judged(reverts: Bool)
    case idled
    /// Another instance of this node takes its place.
    case replaced(ExitReason)
    /// This instance is a standby replica, and a new active instance takes over its actor.
    case promoted
    /// The process's code is stuck on a thread that will never resume.
    case lost(HubError.Code, String)
    case quorumLost
    /// A standby's node has lost or regained its quorum. The hub suspends and resumes only its own instances.
    case quorumOfStandby(Bool)
    case nodeLeaves
    /// A turn has ended, or its ``InstanceFacts`` have changed.
    case changed

    // Results. `callersWait` is how much longer a caller may wait for a reply that the copies delay.
    case stateTaken(WorkID, Result<HandedState, SealFault>)
    case stateLabelled(WorkID, HandedState?)
    case stateCopied(WorkID, Bool, callersWait: Duration)
    case recovered(WorkID, Recovery)
    case done(WorkID, failure: String? = nil)
    case timePassed(callersWait: Duration)

    /// The answer to this order if its instance cannot carry it out, as when it does not exist; `nil` if none is
    /// needed.
    package var refusal: InstanceReport? {
        switch self {
        case .stop(let order): .ended(order.instance, .stopped)
        case .seal(let order): .notSealed(order.instance, .hasEnded)
        case .handOver(let order) where order.state.isDuplicate: .took(order.instance)
        default: nil
        }
    }
}

/// Facts about an instance that the runtime passes with each event, from its kind, its specification and its node.
package struct InstanceFacts: Sendable {
    package enum Copies: Sendable { case none, atIntervals, synchronous }

    package let child: ChildID
    package let shutdown: Duration
    package var kind = ProcessKind.standIn
    /// How replicas or a store get its state.
    package var copies = Copies.none
    /// Its kind passes its state to the next instance in a move.
    package var handsOver = false
    /// Its next instance goes on from its last state, also after its body has thrown.
    package var keepsStateAfterFailure = false
    package var isConcurrent = false
    /// It is not restarted after a failure.
    package var isTemporary = false
    /// Its node holds the lease, or the hub has no authority.
    package var isOwned = true
    /// It is a standby replica.
    package var isPassive = false
    package var hasSystemState = false
    package var hasBody = true
    /// Whether it has a `terminate` that may run.
    package var terminates = true
    /// Whether it has a role, because its hub has replicas.
    package var hearsRole = false
    /// Its code has crashed a node, and must not serve calls for now.
    package var isPenalized = false
    /// Its own code awaits its stop.
    package var awaitsOwnStop = false

    package init(child: ChildID, shutdown: Duration) { self.child = child; self.shutdown = shutdown }
}
