// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// One instance of a simulated process: from its order until it has ended.
struct SimulatedInstance {
    var id: InstanceID
    let order: StartOrder
    let behaviour: Behaviour
    var phase = Phase.making
    /// When calls could first reach it.
    var openSince: Time = 0
    /// A stop that came while it was made.
    var stop: StopOrder?
    /// Nobody reaches it until it is opened.
    var isHidden = false
    /// Whether the hub is told of its end: not if it heard that it was never made.
    var isReported = true
    /// Which calls run, wait or were executed before.
    var gate: Gate
    /// What it holds.
    var state: CallBook.State = 0
    /// What the gate of its predecessor knew.
    var handed: GateCopy?
    /// Who waits for the answers of the calls that run or wait.
    var waiters: [TurnID: CallWaiter] = [:]
    /// Its state is to be taken as soon as no turn runs.
    var sealing: SealOrder?
    /// Whether the state that it begins with holds all that was answered.
    var line = Continuation.newLine
    /// `nil` until it is in service, and where it has no copies.
    var flow: SimulatedFlow?
    /// It ends, and nobody needs its copies for what it answers: it was stopped, or moved.
    var isSafe = false

    init(_ order: StartOrder) {
        id = order.instance
        self.order = order
        behaviour = Behaviour(order.child.kind)
        isHidden = order.isHidden
        gate = Gate(epoch: order.epoch)
        if let kept = order.state { take(kept) }
    }

    mutating func take(_ handed: HandedState) {
        state = CallBook.state(of: handed)
        self.handed = handed.gate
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

/// Who waits for the answer of a sending.
struct CallWaiter: Equatable {
    /// The call in the book: its effect.
    let number: Int
    /// `nil` for a caller on this node that never left it.
    var request: RequestID?
    let stream: UInt64
    let peer: NodeName
    /// The connection that it came over; an answer goes nowhere else.
    let link: UInt64
}

/// Something that happens on a node by itself.
enum Errand {
    case made(UInt64)
    case failed(UInt64, StartFault)
    case gaveUp(UInt64)
    case ends(UInt64, ExitReason)
    case ended(UInt64, ExitReason)
    /// The turns that ran when it was to be sealed, and its body, are over.
    case sealed(UInt64, SealOrder)
    /// Its copies may hold the state that it gives away, for which they have until then.
    case copied(UInt64, SealOrder, HandedState, Instant)
    /// They had their time.
    case sealingEnds(UInt64, SealOrder)
    /// A hidden instance takes its state in.
    case takes(UInt64, HandoverOrder)
    /// The turn of a call ends.
    case turnEnds(UInt64, TurnID, CallWaiter)
    /// The deadline of a call that arrived.
    case expires(UInt64, TurnID, RequestID?)
    /// The reply to a request had its time.
    case forgets(UInt64, RequestID)
    /// A call of this node is to hear of time.
    case wakes(UInt64)
    /// The copies of an instance are to hear of time.
    case copiesDue(UInt64)
    case takesCopy(UInt64)
    case choosesHolders
    case answerExpires(UInt64, CallWaiter)
    /// Members had their time to say what copies they have.
    case searchEnds(UInt64)
    /// The slow authority speaks.
    case authorityAnswers
    case authorityRegained
    /// The strategy answers.
    case places(PlacementQuestion)
    case drains
    /// The node is to be empty, and stays.
    case empties
    /// An operation should be over.
    case overdue(UInt64)
}
