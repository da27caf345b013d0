// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import HubWire
internal import Logging

/// The clerk that keeps a hub's dead letters. A retry is its own send, in the snapshot that lacks the letter.
distributed actor DeadLetterBox: Replicated, Journaled {
    enum Retry: String, Codable { case sent, missing, needsForce, full }

    static var kind: ProcessKind { .deadLetters }
    static var replication: CopyPace { .synchronous }
    static var reads: Set<MethodName> { ["page(after:limit:)"] }
    static var idempotent: Set<MethodName> { ["page(after:limit:)", "discard(_:)"] }

    private var box = DeadLetters()

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func take(_ parcel: Parcel) throws {
        var letters: [DeadLetters.Letter] = []
        for case .send(let send) in try Parcel.changes(in: parcel.bytes) {
            let bytes = Parcel.bytes(of: .send(send))
            letters.append(.init(send.id, bytes, at: actorSystem.calls.wall, isReported: parcel.isReported))
        }
        try record(.added(letters))
        actorSystem.calls.meters.count(.deadLetter, times: letters.count)
    }

    distributed func page(after number: Int, limit: Int) -> [DeadLetters.Letter] {
        box.page(after: number, limit: limit)
    }

    distributed func retry(_ name: String, force: Bool) throws -> Retry {
        guard let letter = box.letters.first(where: { $0.id == name }), let send = letter.decoded else {
            return .missing
        }
        guard force || !letter.needsForce(send.abandoned) else { return .needsForce }
        do {
            try changeAgenda { agenda throws(HubError) in
                try agenda.send(send.call, to: send.receiver, start: send.start, for: send.sender)
            }
        } catch {
            return .full
        }
        try record(.removed(name))
        return .sent
    }

    distributed func discard(_ name: String) throws -> Bool {
        guard box.letters.contains(where: { $0.id == name }) else { return false }
        try record(.removed(name))
        return true
    }

    func apply(_ change: DeadLetters.Change) {
        guard case let dropped = box.apply(change), dropped > 0, !Replay.isUnderWay else { return }
        actorSystem.calls.meters.count(.droppedDeadLetter, times: dropped)
        actorSystem.calls.logger.error(
            "the oldest dead letters were dropped to make room", metadata: ["hub": "\(id.hub)", "count": "\(dropped)"])
    }

    func prepareHandoverState() -> DeadLetters { box }
    func alterHandoverState(_ received: DeadLetters) { box = received }

    static func resolveConflict(mine: Held<DeadLetters>, theirs: Held<DeadLetters>) -> DeadLetters {
        mine.state.merged(with: theirs.state)
    }
}

extension DeadLetters.Letter {
    var decoded: KeptSend? { if case .send(let kept)? = try? Parcel.changes(in: send).first { kept } else { nil } }
}
