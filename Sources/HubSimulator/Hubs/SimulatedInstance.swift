// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

/// One instance of a simulated process: from its order until it has ended.
struct SimulatedInstance {
    /// The arguments of a start that will be rolled back.
    static let doomed: [UInt8] = [0, 0]

    var id: InstanceID
    let order: StartOrder
    let behaviour: Behaviour
    var phase = Phase.making
    /// When calls could first reach it.
    var openSince: Time = 0
    /// A stop that arrived during initialization.
    var stop: StopOrder?
    /// Receives no calls until it is opened.
    var isHidden = false
    /// Whether to report the end to the hub; `false` after a reported start failure.
    var isReported = true
    /// Which calls run, wait or were executed before.
    var gate: Gate
    var state: CallBook.State = 0
    /// The predecessor's gate state.
    var handed: GateCopy?
    /// The callers of running and queued turns.
    var waiters: [TurnID: CallWaiter] = [:]
    /// A pending order to capture the state once no turn runs.
    var sealing: SealOrder?
    /// Whether the initial state includes every answered call.
    var line = Continuation.newLine
    /// `nil` until it is in service, and where it has no copies.
    var flow: SimulatedFlow?
    /// The order that ends a serving instance.
    var end: StopOrder?
    /// An order to open that waits for a fence.
    var opening: OpenOrder?
    /// The state that came with a move, and the result of the fence for it.
    var own: HandedState?
    var fenced: Fenced?
    /// Set while a move waits for the copies.
    var moveTicket: Ticket?
    var sleeps = false
    /// Why it ends, and whether its last state was saved, once that is known.
    var exit: ExitReason?
    var isLastStateSaved: Bool?
    /// `nil` in a world without records.
    var record: SimulatedRecord?

    init(_ order: StartOrder, record: SimulatedRecord? = nil) {
        self.record = record
        id = order.instance
        self.order = order
        behaviour = Behaviour(order.child.kind)
        isHidden = order.isHidden
        gate = Gate(epoch: order.epoch)
        own = order.state
        take(order.state)
    }

    var activating: Activating {
        var activating = Activating(order.child, under: id.epoch, own: own)
        activating.isHandedOver = opening?.mayBeStale == false
        return activating
    }

    /// `nil` while a turn runs.
    mutating func snapshot(at now: Instant) -> HandedState? {
        guard let gate = gate.copy() else { return nil }
        let bytes = CallBook.bytes(of: state)
        return record?.snapshot(of: bytes, with: gate, at: now) ?? HandedState(bytes: bytes, gate: gate)
    }

    mutating func take(_ handed: HandedState?) {
        state = handed.map(CallBook.state(of:)) ?? 0
        self.handed = handed?.gate
        record?.take(handed)
    }

    mutating func take(_ sendings: [TurnID]) -> [CallWaiter] {
        sendings.isEmpty ? [] : sendings.compactMap { waiters.removeValue(forKey: $0) }
    }

    enum Phase {
        /// → hidden, running, ending, or gone
        case making
        /// It waits to be opened. → running, ending
        case hidden
        /// Calls reach it. → sealed, ending
        case running
        /// Calls wait. → running, ending
        case sealed
        /// → gone
        case ending
    }
}

/// The caller that awaits an attempt's answer.
struct CallWaiter: Equatable {
    /// The index in the `CallBook`.
    let number: Int
    /// `nil` for a call that stayed local.
    var request: RequestID?
    let stream: UInt64
    let peer: NodeName
    /// The incoming connection, which the answer must use.
    let link: UInt64
    var oldestOpen: UInt64 = 0
    var once: Once?
}

/// A scheduled local event.
enum Errand {
    case made(UInt64)
    case failed(UInt64, StartFault)
    case gaveUp(UInt64)
    case ends(UInt64, ExitReason)
    case ended(UInt64, ExitReason)
    /// The running turns and the body of a sealed instance have ended.
    case sealed(UInt64, SealOrder)
    /// Polls, until the deadline, whether the replicas hold the outgoing state.
    case copied(UInt64, SealOrder, HandedState, Instant)
    /// Sealing timed out.
    case sealingEnds(UInt64, SealOrder)
    /// A hidden instance takes its state in.
    case takes(UInt64, HandoverOrder)
    /// The turn of a call ends.
    case turnEnds(UInt64, TurnID, CallWaiter)
    /// The deadline of a call that arrived.
    case expires(UInt64, TurnID, RequestID?)
    /// A cached reply expires.
    case forgets(UInt64, RequestID)
    /// An outgoing call's timer fires.
    case wakes(UInt64)
    case durability(DurabilityEvent)
    /// A read reaches the store, with the states that were still queued when it left.
    case store(StoreRequest, StoreTicket, unwritten: [StoreWrite])
    /// The store's writer takes its next batch.
    case takesBatch(StoreLane)
    /// A batch reaches the store, which may fail before or after it has written it.
    case writes([StoreWrite], StoreLane, isKept: Bool, isAcknowledged: Bool)
    case standby(InstanceID, StandbyReport)
    /// A turn runs that changes nothing.
    case looks(UInt64)
    case takesCopy(UInt64)
    case answerExpires(UInt64, CallWaiter)
    /// A hidden instance asks again which state it goes on from.
    case recovers(UInt64)
    case lastStateIsLate(UInt64)
    case idles(UInt64)
    /// An instance's record has asked for this time.
    case agenda(UInt64)
    case feed(ChildID)
    case readsIndex
    case authorityAnswers
    case authorityRegained
    /// The strategy answers.
    case places(PlacementQuestion)
    case drains
    /// The node drains without leaving.
    case empties
    /// An operation should be over.
    case overdue(UInt64)
}
