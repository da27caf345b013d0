// SPDX-License-Identifier: Apache-2.0

public import HubCore

// Lets operators handle failed sends. A send that is given up becomes a dead letter. Operators can list, retry or
// discard dead letters, and give up stuck sends. The dead letters are the state of a system process, `DeadLetterBox`,
// which these methods call.

/// A send that was given up, and whose failure no `then` callback of its sender has received. See <doc:Sends>.
public struct DeadLetter: Sendable, Identifiable {
    /// Its sender, receiver, last error, outcome and arguments.
    public let failed: FailedSend
    /// When it was given up.
    public let time: HubClock.Instant
    /// Whether a retry may count twice: its outcome is unknown, or a ``HookKey/sendFailed`` hook may have refunded it.
    public let needsForce: Bool
    /// Whether its sender or receiver was erased (<doc:ErasingData>). It then has no arguments and no error, and cannot
    /// be retried even by force. ``needsForce`` is `true`.
    public let isErased: Bool

    /// The id of the send.
    public var id: String { failed.send.id }
}

/// A send that its receiver does not answer, and that holds up later sends to the same receiver.
public struct StuckSend: Hashable, Sendable {
    /// The process whose outbox has the send. For a stopped process, this is its *outbox drainer*, the system process
    /// that delivers what it left behind.
    public let sender: ChildID
    /// Its id, its receiver and the last error.
    public let send: PendingSend
    /// How long its attempts have failed on the sender's current node.
    public let time: Duration
}

extension Hub {
    /// The hub's dead letters, oldest first. Beyond 10,000, or 16 MiB, further ones wait with their senders.
    ///
    /// - Parameter limit: the most to return.
    /// - Throws: ``HubError``, as a call does.
    public func deadLetters(limit: Int = .max) async throws -> [DeadLetter] {
        var all = [DeadLetter]()
        var last = 0
        while all.count < limit,
            let page = try await askBox("page(after:limit:)", last, limit - all.count, as: [DeadLetters.Letter].self),
            let end = page.last
        {
            last = end.number
            for letter in page {
                guard let send = letter.decoded, let sender = send.sender else { continue }
                all.append(
                    DeadLetter(
                        failed: FailedSend(send, from: ProcessID(hub: id, child: sender), runtime.calls.codec),
                        time: HubClock.Instant(since1970: .nanoseconds(letter.time)),
                        needsForce: letter.needsForce(send.abandoned), isErased: send.isErased))
            }
        }
        return all
    }

    /// Replaces a dead letter by a new send. If that is given up too, it is a dead letter again, with a new id. The
    /// receiver sees the same ``ProcessContext/callID`` as before, and an activity has the same key.
    ///
    /// - Parameters:
    ///   - id: the ``DeadLetter/id``.
    ///   - force: whether to retry one that ``DeadLetter/needsForce``.
    /// - Throws: ``HubError``: ``HubError/Code/unknownProcess`` if it was retried or discarded already,
    ///   ``HubError/Code/refused`` if it needs force, ``HubError/Code/expired`` if it ``DeadLetter/isErased``, or what
    ///   a call throws. Repeating it is safe.
    public func retry(deadLetter id: String, force: Bool = false) async throws {
        switch try await askBox("retry(_:force:)", id, force, as: DeadLetterBox.Retry.self) ?? .missing {
        case .sent: return
        case .missing: throw HubError(.unknownProcess, "there is no dead letter \(id)", outcome: .notExecuted)
        case .full: throw HubError(.overloaded, "too many retries are under way", outcome: .notExecuted)
        case .erased:
            let why = "dead letter \(id) lost its arguments when its sender or receiver was erased: discard it"
            throw HubError(.expired, why, outcome: .notExecuted)
        case .needsForce:
            let why = "dead letter \(id) may have run, or a sendFailed hook may have refunded it: check, then force it"
            throw HubError(.refused, why, outcome: .notExecuted)
        }
    }

    /// Deletes a dead letter.
    ///
    /// - Returns: whether it was there.
    /// - Throws: ``HubError``, as a call does.
    @discardableResult
    public func discard(deadLetter id: String) async throws -> Bool {
        try await askBox("discard(_:)", id, as: Bool.self) ?? false
    }

    /// The number of dead letters; `nil` if they cannot be counted quickly, as during a partition.
    package func countDeadLetters() async -> Int? {
        do { return try await askBox("count()", as: Int.self, within: ObservationLimits.timeout / 2) ?? 0 } catch {
            return nil
        }
    }

    /// Calls a method of the hub's `DeadLetterBox`, without starting one.
    ///
    /// - Returns: `nil` if the hub never had a dead letter.
    private func askBox<Value: Decodable>(
        _ method: MethodName, _ values: any Codable..., as type: Value.Type, within time: Duration? = nil
    ) async throws -> Value? {
        let systemStates = runtime.handler.systemStates
        let calls = runtime.calls
        var arguments = Arguments()
        for value in values { arguments.append(value) }
        do {
            let bytes = try await systemStates.call(
                SavedCall(method, try arguments.encoded(with: calls.codec)),
                of: systemStates.deadLetters(for: .deadLetters),
                starts: false, by: Clock.elapsed().advanced(by: time ?? calls.callDeadline))
            return try calls.codec.decode(type, from: bytes)
        } catch let error as HubError where error.code == .unknownProcess {
            return nil
        }
    }

    /// The sends that are stuck, the longest first: at most 100 of each member.
    ///
    /// - Parameter time: how long their attempts must have failed.
    /// - Throws: ``HubError/Code/partitioned`` if a member does not answer within two seconds.
    public func stuckSends(atLeast time: Duration = .seconds(30)) async throws(HubError) -> [StuckSend] {
        let (sends, silent) = await knownStuckSends(atLeast: time)
        guard let silent else { return sends }
        throw HubError(.partitioned, "node \(silent) does not say which of its sends are stuck", outcome: .notExecuted)
    }

    /// The stuck sends of the members that answer, and a member that does not.
    package func knownStuckSends(atLeast time: Duration) async -> (sends: [StuckSend], silent: NodeName?) {
        let systemStates = runtime.handler.systemStates
        let answers = await members.map(\.name).concurrentMap { member in
            (member, await systemStates.ask(member, within: Limits.pauseLimit * 2) { .stuckAsked(request: $0, time) })
        }
        var (all, silent) = ([StuckSend](), NodeName?.none)
        for (member, answer) in answers {
            guard case .stuck(_, let sends, let times)? = answer else {
                silent = member
                continue
            }
            all += zip(sends, times).map { StuckSend(sender: $0.sender ?? "", send: PendingSend($0), time: $1) }
        }
        return (all.sorted { $0.time > $1.time }, silent)
    }

    /// Gives up a stuck send unless its next attempt succeeds, and waits until the sends behind it can go on.
    ///
    /// The send must be the oldest to its receiver. Like any send that is given up, it is reported to its `then`
    /// callback, or becomes a dead letter.
    ///
    /// - Parameters:
    ///   - send: its ``PendingSend/id``, or the key of an activity.
    ///   - sender: the process that has made it. It may sleep or have stopped.
    ///   - deadline: for the whole operation.
    /// - Throws: ``HubError``: ``HubError/Code/unknownProcess`` if the process has no such send, or it is not the
    ///   oldest to its receiver, or ``HubError/Code/deadlineExceeded``.
    public func giveUp(send: String, of sender: ChildID, deadline: Duration = .seconds(30)) async throws {
        try sender.validate()
        try ChildID(send).validate()
        let end = Clock.elapsed().advanced(by: deadline)
        var wasFound = try await giveUp(send, in: sender, by: end)
        // A stop can hand the send to the sender's outbox drainer meanwhile, so look there too.
        if !sender.isSystem, !wasFound || !runtime.isKnown(sender) || runtime.isKnown(sender.drainer),
            try await giveUp(send, in: sender.drainer, by: end)
        {
            wasFound = true
        }
        // The send may also be a retried dead letter, which is in the outbox of the `DeadLetterBox`.
        let time = Clock.elapsed().duration(to: end)
        if !wasFound,
            let box = try? await runtime.handler.systemStates.savedSystemState(of: .deadLetters, within: time),
            let retry = box.firstOfLane(named: send), retry.sender == sender || retry.receiver.child == sender
        {
            wasFound = try await giveUp(send, in: .deadLetters, by: end)
        }
        guard wasFound else {
            throw HubError(.unknownProcess, "\(sender) is not attempting a send \(send)", outcome: .notExecuted)
        }
    }

    /// Asks `holder` to give up the send, until the send has left its outbox. A sleeping holder is woken only if it has
    /// the send.
    ///
    /// - Returns: whether the holder had the send.
    private func giveUp(_ send: String, in holder: ChildID, by end: Instant) async throws -> Bool {
        let systemStates = runtime.handler.systemStates
        var wasFound = false
        while true {
            if !runtime.isKnown(holder) { await runtime.register([holder]) }
            if !runtime.isKnown(holder) {
                guard runtime.storage != nil,
                    try await systemStates.savedSystemState(of: holder, within: Clock.elapsed().duration(to: end))
                        .firstOfLane(named: send) != nil
                else { return wasFound }
                try await runtime.wake(holder)
            }
            // Ask the holder's node. `owing` is empty once the holder no longer has the send.
            if let host = node.calls.table[ProcessID(hub: id, child: holder)]?.route?.node,
                case .owing(_, let owing, let absent)? = await systemStates.ask(
                    host, within: Limits.pauseLimit, { .giveUp(holder, send: send, request: $0) }), absent.isEmpty
            {
                if owing.isEmpty { return wasFound }
                wasFound = true
            }
            guard Clock.elapsed() < end else {
                throw HubError(.deadlineExceeded, "\(holder) has not given up \(send) yet", outcome: .unknown)
            }
            try await Task.sleep(for: Limits.copyRetry)
        }
    }
}
