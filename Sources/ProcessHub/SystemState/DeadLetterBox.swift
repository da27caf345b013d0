// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import HubWire
internal import Logging
internal import Synchronization

/// The internal process that stores a hub's dead letters. Operators list, retry and discard them here.
///
/// To retry a letter, the box sends it from its own outbox. The new send and the letter's removal are saved in one
/// snapshot.
distributed actor DeadLetterBox: Replicated, Journaled {
    enum Retry: String, Codable { case sent, missing, needsForce, full, erased }

    static var kind: ProcessKind { .deadLetters }
    static var replication: CopyPace { .synchronous }
    static var reads: Set<MethodName> { ["page(after:limit:)", "count()"] }
    static var idempotent: Set<MethodName> { ["page(after:limit:)", "count()", "discard(_:)", "erase(_:)"] }

    private var box = DeadLetters()
    private let refusals = LogRate()

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    /// Stores the given-up sends that a process hands over. If they do not fit, the process keeps them and tries again.
    distributed func take(_ handoff: OutboxHandoff) throws {
        var letters: [DeadLetters.Letter] = []
        for case .send(let send) in try OutboxHandoff.changes(in: handoff.bytes) {
            let bytes = OutboxHandoff.bytes(of: .send(send))
            letters.append(.init(send.id, bytes, at: actorSystem.calls.wall, isReported: handoff.isReported))
        }
        guard box.hasRoom(for: letters) else {
            let why = "the hub has no room for more dead letters: retry or discard some with `phub set-aside`"
            actorSystem.calls.meters.count(.refusedDeadLetter, times: letters.count)
            if refusals.admits(at: Clock.elapsed()) {
                actorSystem.calls.logger.error("\(why)", metadata: ["hub": "\(id.hub)"])
            }
            throw HubError(.overloaded, why, outcome: .notExecuted)
        }
        try record(.added(letters))
        actorSystem.calls.meters.count(.deadLetter, times: letters.count)
    }

    distributed func page(after number: Int, limit: Int) -> [DeadLetters.Letter] {
        box.page(after: number, limit: limit)
    }

    distributed func count() -> Int { box.letters.count }

    /// Sends a letter again. A letter that may have had its effect, or that a hook was told of, needs `force`.
    distributed func retry(_ name: String, force: Bool) throws -> Retry {
        guard let letter = box.letters.first(where: { $0.id == name }), let send = letter.decoded else {
            return .missing
        }
        guard !send.isErased else { return .erased }
        guard force || !letter.needsForce(send.abandoned) else { return .needsForce }
        do {
            try changeScheduler { scheduler throws(HubError) in try scheduler.retry(send) }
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

    /// Erases the letters from and to a process, unless a retry of such a letter is in flight. The whole state is
    /// rewritten even if no letter matches, because the journal still contains the letters that were removed earlier.
    ///
    /// - Returns: the sends that must end first; empty if the letters were erased.
    distributed func erase(_ child: String) -> [String] {
        let child = ChildID(child)
        let hub = id.hub
        func concerns(_ send: SavedSend) -> Bool {
            send.sender == child || (send.receiver.child == child && send.receiver.hub == hub)
        }
        // Sends to system processes count too, because they may carry a failed retry back to this box.
        let open = ownSystemState.state.withLock { $0.scheduler.state.allSends }.filter {
            concerns($0) || $0.receiver.kind.isSystem
        }
        guard open.isEmpty else { return open.named }
        box.erase { $0.decoded.flatMap { concerns($0) ? OutboxHandoff.bytes(of: .send($0.erased)) : nil } }
        ownSystemState.state.withLock { $0.writer.forgetJournal() }
        // Pages of letters are among the replies that are saved with the state.
        if let instance = id.info?.instance { actorSystem.calls.server.memory.dropSavedReplies(of: instance) }
        return []
    }

    func apply(_ change: DeadLetters.Change) { box.apply(change) }

    func prepareHandoverState() -> DeadLetters { box }
    func alterHandoverState(_ received: DeadLetters) { box = received }

    static func resolveConflict(mine: Held<DeadLetters>, theirs: Held<DeadLetters>) -> DeadLetters {
        mine.state.merged(with: theirs.state)
    }
}

extension DeadLetters.Letter {
    var decoded: SavedSend? {
        if case .send(let kept)? = try? OutboxHandoff.changes(in: send).first { kept } else { nil }
    }
}
