// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

/// One instance of a simulated process, from the order to start it until it has ended. Its lifecycle and mailbox are
/// the production `InstanceState`. Its own state is one number, which the ``CallChecker`` explains.
struct SimulatedInstance {
    /// The arguments of a start that will be rolled back.
    static let doomed: [UInt8] = [0, 0]

    /// The arguments that a scenario's update gives. No start has them.
    static func arguments(ofUpdate value: UInt8) -> [UInt8] { [1, value] }

    var id: InstanceID
    let order: StartOrder
    let behaviour: Behaviour
    var life: InstanceState
    var checker = InstanceChecker()
    var effects: [InstanceEffect] = []
    /// When calls could first reach it.
    var openSince: Time = 0
    var state: CallChecker.State = 0
    var start: StartingState
    /// The callers of running and queued turns.
    var waiters: [TurnID: CallWaiter] = [:]
    /// `nil` until it is in service, and where it has no copies.
    var stream: SimulatedSnapshotStream?
    /// `nil` in a world without system state.
    var systemState: SimulatedSystemState?
    /// Whether this is an entity whose state has never changed, and so need not be stored.
    var isUntouched = false
    var awaitsFirstCall: Bool
    var usedAt: Time = 0

    init(_ order: StartOrder, systemState: SimulatedSystemState? = nil) {
        self.systemState = systemState
        id = order.instance
        self.order = order
        awaitsFirstCall = order.priority != nil
        behaviour = Behaviour(order.child.kind)
        life = InstanceState(order)
        start = StartingState(order)
    }

    var isDoomed: Bool { order.child.arguments == Self.doomed }

    var mailbox: Mailbox {
        _read { yield life.mailbox }
        _modify { yield &life.mailbox }
    }

    mutating func snapshot(at now: Instant) -> HandedState {
        let mailbox = MailboxCopy(epoch: .none, version: 0, since: .none)
        isUntouched = isUntouched && state == 0 && systemState?.writer.scheduler.isBlank == true
        if isUntouched { return HandedState(bytes: HandedState.blankBytes, mailbox: mailbox) }
        let bytes = CallChecker.bytes(of: state)
        return systemState?.snapshot(of: bytes, with: mailbox, at: now) ?? HandedState(bytes: bytes, mailbox: mailbox)
    }

    /// Replaces the instance's state by a saved or handed-over one, or by the initial state.
    mutating func take(_ handed: HandedState?) {
        state = handed.map(CallChecker.state(of:)) ?? 0
        systemState?.take(handed)
        if handed?.isBlank == false { isUntouched = false }
    }

    mutating func take(_ sendings: [TurnID]) -> [CallWaiter] {
        sendings.isEmpty ? [] : sendings.compactMap { waiters.removeValue(forKey: $0) }
    }
}

struct CallWaiter: Equatable {
    /// The index in the `CallChecker`.
    let number: Int
    /// `nil` for a call that stayed local.
    var request: RequestID?
    /// Identifies this attempt of the call.
    let stream: UInt64
    let peer: NodeName
    /// The incoming connection, which the answer must use.
    let link: UInt64
    var oldestOpen: UInt64 = 0
    /// The token by which the receiver recognizes a repeated call, such as an idempotency key.
    var once: Once?
    var deadline = Instant.zero
    var hasThrown = false
    var reply: [UInt8] = []
}

/// An event that a ``HostedHub`` has scheduled for itself. Most cases name an instance by its number.
enum Errand {
    case instance(UInt64, InstanceEvent)
    /// The process stops itself, or its body throws.
    case ends(UInt64, ExitReason)
    /// The process gives or takes a state.
    case works(UInt64, InstanceEffect.Work, WorkID)
    case timer(UInt64, Instant)
    case turnEnds(UInt64, TurnID, CallWaiter)
    /// The deadline of a call that arrived.
    case expires(UInt64, TurnID, RequestID?)
    case forgets(UInt64, RequestID)
    case wakes(UInt64)
    case durability(DurabilityEvent)
    /// A read reaches the store, with the states that were still queued when it left.
    case store(StoreRequest, StoreTicket, unwritten: [StoreWrite])
    case takesBatch(StoreLane)
    /// A batch reaches the store, which may fail before or after it has written it.
    case writes([StoreWrite], StoreLane, isKept: Bool, isAcknowledged: Bool)
    case standby(InstanceID, StandbyReport)
    /// A turn runs that changes nothing.
    case runOwnTurn(UInt64)
    case answerExpires(UInt64, CallWaiter)
    case idles(UInt64)
    /// An instance's `Scheduler` is due to be polled.
    case scheduler(UInt64)
    /// A continuation. It stands for the code after an `await` in the runtime.
    case resumes((HostedHub) -> Void)
    case feed(ChildID)
    case authorityAnswers
    case authorityRegained
    case places(PlacementQuestion)
    case drains
    /// The node drains without leaving.
    case empties
    /// An operation should be over.
    case overdue(UInt64)
}
