// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

// Lets the waiting sends of a lane leave together, so that they share the receiver's saves. Such a group is a
// *pipeline*.
//
// Each send behind the first names the one before it, and the receiver runs it only if that one has just succeeded
// there. So the order holds even if calls overtake each other, and the sends that have run are always the first ones
// of the lane. A send that the receiver has refused counts as no attempt, and leaves alone later.

/// What the relay knows about the pipelines of one lane. It is not saved.
struct LanePipeline: Sendable {
    /// The sends that have left together, each with its outcome once that has come. Empty between two pipelines.
    var sends: [(send: SavedSend, delivery: Delivery?)] = []
    /// How many more sends must succeed alone before the next pipeline. The first shows that the receiver is there.
    var sendsAlone = 1
    /// The last send that may have run in a pipeline, although the lane still has it.
    var lastInDoubt: SendID?

    func hasDoubt(about id: SendID) -> Bool {
        lastInDoubt.map { $0.producer == id.producer && id.number <= $0.number } ?? false
    }
}

extension Scheduler {
    /// Returns the sends that leave right behind a lane's first one, and notes that they are in flight.
    mutating func beginPipeline(behind first: SavedSend) -> [SavedSend] {
        guard let pipeline = relay.pipelines[first.receiver], pipeline.sendsAlone == 0,
            !pipeline.hasDoubt(about: first.id), relay.lanes[first.receiver] == nil, first.fitsPipeline
        else { return [] }
        let lastCommitted = isOrphan || first.id.producer != producer ? .max : committed?.sends ?? 0
        var behind: [SavedSend] = []
        var bytes = 0
        let lane = state.sends[first.receiver] ?? []
        for var send in lane.dropFirst().prefix(Limits.pipelinedSends - relay.pipelined) {
            bytes += send.byteCount
            guard send.fitsPipeline, send.id.producer == first.id.producer, send.id.number <= lastCommitted,
                bytes <= Limits.pipelineBytes
            else { break }
            send.previous = (behind.last ?? first).id.number
            behind.append(send)
        }
        guard let last = behind.last else { return [] }
        relay.pipelined += behind.count
        relay.pipelines[first.receiver]?.sends = ([first] + behind).map { ($0, nil) }
        relay.pipelines[first.receiver]?.lastInDoubt = last.id
        return behind
    }

    /// Keeps the outcome of a send until all of its pipeline have one.
    ///
    /// - Returns: `false` if the send is in no pipeline.
    mutating func collect(_ delivery: Delivery, of send: SavedSend, at now: Instant, wall: WallTime) -> Bool {
        guard let index = relay.pipelines[send.receiver]?.sends.firstIndex(where: { $0.send.id == send.id }) else {
            return false
        }
        relay.pipelines[send.receiver]?.sends[index].delivery = delivery
        if relay.pipelines[send.receiver]?.sends.last(where: { $0.delivery == nil }) == nil {
            endPipeline(to: send.receiver, at: now, wall: wall)
        }
        return true
    }

    /// Removes the sends that the receiver has committed, and goes on with the first that it has not.
    private mutating func endPipeline(to receiver: Receiver, at now: Instant, wall: WallTime) {
        var rest = (relay.pipelines.removeValue(forKey: receiver)?.sends ?? [])[...]
        while let (send, delivery) = rest.first, delivery == .committed, state.sends[receiver]?.first?.id == send.id {
            remove(send, at: wall, goesOn: false)
            rest.removeFirst()
        }
        guard let next = state.sends[receiver]?.first else { return }
        relay.pipelines[receiver] = LanePipeline(
            sendsAlone: rest.isEmpty ? 0 : Limits.pipelinedSends,
            lastInDoubt: rest.last { $0.delivery?.mayHaveRun == true }?.send.id)
        if let (send, delivery) = rest.first, send.id == next.id, let delivery,
            send.previous == nil || delivery.isMethodFailure
        {
            conclude(send, delivery, at: now, wall: wall)
        } else {
            relay.ready.append(receiver)
        }
    }

    /// Counts a send that has succeeded alone, while others wait behind it.
    mutating func countSendAlone(to receiver: Receiver) {
        if receiver.kind == .activity || relay.pipelines[receiver]?.sendsAlone == 0 { return }
        relay.pipelines[receiver, default: LanePipeline()].sendsAlone -= 1
    }
}

extension SystemState {
    /// Whether the last send that has run here from this producer is `id`, and has succeeded.
    func hasJustRun(_ id: SendID) -> Bool {
        received[id.producer].map { $0.number == id.number && $0.answer?.isFailure != true } ?? false
    }
}

extension CallPriority {
    /// Whether a send of a pipeline may still begin. After a long wait behind the others, its deadline could cut off a
    /// method that has time enough if it comes alone.
    package func allowsPipelinedSend(at now: Instant) -> Bool { time - timeLeft(at: now) <= time / 10 }
}

extension SavedSend {
    /// The receiver keeps only its last answer, so a send with a call-back goes alone. So does one for a system process,
    /// which may keep no receipt.
    fileprivate var fitsPipeline: Bool {
        then == nil && abandoned == nil && failures.count == 0 && !isActivity && !receiver.kind.isSystem
    }
}

extension Delivery {
    /// Whether the send may have changed its receiver.
    fileprivate var mayHaveRun: Bool {
        switch self {
        case .committed, .answered, .refused, .failedHalfway: true
        case .threw, .unknown, .absentMethod: false
        case .missed(_, let outcome), .impossible(_, let outcome): outcome != .notExecuted
        }
    }

    fileprivate var isMethodFailure: Bool {
        switch self {
        case .threw, .failedHalfway, .refused: true
        case .committed, .answered, .unknown, .missed, .absentMethod, .impossible: false
        }
    }
}
