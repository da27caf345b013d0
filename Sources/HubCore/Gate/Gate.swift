// SPDX-License-Identifier: Apache-2.0

/// The gate of a process, its half of a call: which calls run now, which wait, which were executed before.
///
/// One for each activation, a value: whoever owns it asks it under a lock and does what it says after the lock. It knows no
/// clock and no connection, and names each sending of a call by the turn that it will be if it runs; its owner keeps who
/// waits for which, arms a timer for each call that waits, and withdraws it when the time comes.
package struct Gate: Hashable, Sendable {
    /// The epoch of this activation; calls that expect a higher one are refused.
    package private(set) var epoch: Epoch
    /// Where the unbroken line of states began: what was sent to an earlier activation may be executed in another line.
    package private(set) var since: Epoch
    /// Turns finished since the process was first activated.
    package private(set) var version: UInt64
    private var phase: Phase
    private let isConcurrent: Bool
    private var running = RunningTurns()
    /// Empty until it is needed, then with one element: an array is a box that is copied only when it is shared.
    private var box: [Traffic] = []

    /// What a process needs only once a call of it waited or came over the wire: an idle one pays a word for it.
    private struct Traffic: Hashable, Sendable {
        var waiting = WaitingCalls()
        var window = ReplyWindow()
        var limits = GateLimits.standard

        static let none = Traffic()
    }

    private enum Phase: Hashable, Sendable {
        /// Turns begin. → sealed, stopped
        case open
        /// Not in service yet: calls wait. → open, sealed, moved, stopped
        case held
        /// No turn begins but those of a running turn's own chain. → open, moved (once none runs), stopped
        case sealed
        /// The same, and whoever comes is refused: the node's side of the cluster lacks quorum. → open, moved (once none
        /// runs), stopped
        case suspended
        /// The process goes on elsewhere; this gate lets nothing in for ever.
        indirect case moved(Route)
        /// The process ended. What runs may finish, what was executed is still answered.
        case stopped
    }

    /// The gate of an activation that begins with a copy; it is held until ``open()``.
    package init(
        continuing copy: GateCopy, under epoch: Epoch, as continuation: Continuation, concurrent: Bool = false,
        limits: GateLimits = .standard
    ) {
        self.epoch = epoch
        since = continuation == .unbroken ? copy.since : epoch
        version = copy.version
        phase = .held
        isConcurrent = concurrent
        let traffic = Traffic(window: ReplyWindow(copy, within: limits), limits: limits)
        if traffic != .none { box = [traffic] }
    }

    /// The gate of an activation that begins with its arguments alone.
    ///
    /// - Parameter held: calls wait until ``open()``.
    package init(epoch: Epoch, concurrent: Bool = false, held: Bool = false, limits: GateLimits = .standard) {
        self.epoch = epoch
        since = epoch
        version = 0
        phase = held ? .held : .open
        isConcurrent = concurrent
        if limits != .standard { box = [Traffic(limits: limits)] }
    }

    private var traffic: Traffic {
        get { box.isEmpty ? .none : box[0] }
        _modify {
            if box.isEmpty { box.append(.none) }
            yield &box[0]
        }
    }

    private var limits: GateLimits { box.isEmpty ? .standard : box[0].limits }
    private var hasWaiting: Bool { !box.isEmpty && !box[0].waiting.isEmpty }
    /// Calls that wait for their turns.
    package var waitingCount: Int { box.isEmpty ? 0 : box[0].waiting.count }
    /// Requests whose replies are remembered.
    package var windowCount: Int { box.isEmpty ? 0 : box[0].window.count }

    package var runningCount: Int { running.count }
    /// In ascending order.
    package var runningTurns: [TurnID] { running.turns }
    /// Bytes of the replies in the window; counted against the node's budget.
    package var replyBytes: Int { box.isEmpty ? 0 : box[0].window.replyBytes }
    package func runs(_ turn: TurnID) -> Bool { running.contains(anyOf: [turn]) }
    package var isOpen: Bool { if case .open = phase { true } else { false } }
    /// Sealed, and no turn runs.
    package var isSealed: Bool { if case .sealed = phase { running.isEmpty } else { false } }
    package var isStopped: Bool { if case .stopped = phase { true } else { false } }
    /// Where the process went.
    package var movedTo: Route? {
        if case .moved(let route) = phase { route } else { nil }
    }
}

// MARK: - Arrivals

extension Gate {
    /// The quick way for a call from this node: it runs at once, or is brought with `arrive`.
    ///
    /// - Parameter chain: the turns that wait for this call, at most `Limits.chainTurns`.
    package mutating func admitLocal(turn: TurnID, chain: [TurnID], hint: Epoch = .none) -> LocalAdmission {
        if isOpen, running.isEmpty, hint <= epoch {
            running.insert(Turn(id: turn, request: nil))
            return .run
        }
        if hint > epoch { return .refuse(.stale(own: epoch)) }
        // It may come from a turn that runs here, and is brought again with its chain.
        if phase == .suspended, chain.isEmpty, !running.isEmpty { return .wait }
        if let refusal = refusalOfPhase(for: chain) { return .refuse(refusal) }
        guard mayRun(chain) else { return .wait }
        guard running.count < Int(limits.mailbox) else { return .refuse(.overloaded) }
        running.insert(Turn(id: turn, request: nil))
        return .run
    }

    /// A call that comes over a connection, or one from this node that has to wait.
    ///
    /// - Parameter turn: minted anew for each arrival, so it also names this sending.
    package mutating func arrive(
        _ turn: TurnID, from source: CallSource, chain: [TurnID], deadline: Instant, at now: Instant
    ) -> Admission {
        let refusal =
            switch source {
            case .local(let hint): hint > epoch ? Admission.refuse(.stale(own: epoch)) : nil
            case .wire(let request, let mode): refusal(of: request, mode, as: turn)
            }
        if let refusal { return refusal }
        if let refusal = refusalOfPhase(for: chain) { return .refuse(refusal) }
        if deadline <= now { return .refuse(.deadlinePassed) }
        return admit(Turn(id: turn, request: source.request), mayRun: mayRun(chain))
    }

    /// What is said to a sending that must not be executed by itself; `nil` if it may.
    ///
    /// The order matters: what is known about the request is told before anything that the caller may take as *not
    /// executed*.
    private mutating func refusal(of request: RequestID, _ mode: CallMode, as turn: TurnID) -> Admission? {
        if case .moved(let route) = phase { return .refuse(.redirect(route)) }
        if mode.hint > epoch { return .refuse(.stale(own: epoch)) }
        if !box.isEmpty {
            if box[0].waiting.isUnderWay(request) {
                return box[0].waiting.join(request, turn) ? .joined : .refuse(.unknown)
            }
            if let kept = box[0].window.reply(to: request) { return kept.admission }
        }
        switch mode {
        case .first(let hint):
            return hint < since || (hint < epoch && mayHaveForgotten(request)) ? .redirectHere : nil
        case .again(let first, _):
            if mayHaveForgotten(request) { return .refuse(.expired) }
            return first < since || first > epoch ? .refuse(.unknown) : nil
        }
    }

    private func mayHaveForgotten(_ request: RequestID) -> Bool {
        !box.isEmpty && box[0].window.mayHaveForgotten(request)
    }

    private mutating func admit(_ turn: Turn, mayRun: Bool) -> Admission {
        let limit = isOpen ? limits.mailbox : limits.parked
        guard (mayRun ? running.count : waitingCount) < Int(limit) else { return .refuse(.overloaded) }
        guard mayRun else {
            traffic.waiting.append(turn)
            return .waiting
        }
        running.insert(turn)
        if let request = turn.request { traffic.waiting.begin(request, as: turn.id) }
        return .run
    }

    private func refusalOfPhase(for chain: [TurnID]) -> Refusal? {
        switch phase {
        case .open, .held, .sealed: nil
        case .suspended: running.contains(anyOf: chain) ? nil : .partitioned
        case .moved(let route): .redirect(route)
        case .stopped: .stopped
        }
    }

    /// Whether a call may begin its turn now. One whose chain contains a turn that runs here passes everything: that
    /// turn cannot end before it.
    private func mayRun(_ chain: [TurnID]) -> Bool {
        if isOpen, running.isEmpty || isConcurrent { return true }
        return running.contains(anyOf: chain)
    }
}

// MARK: - Ends

extension Gate {
    /// A turn ended, in whatever way: it counts, and the reply of one that came over a connection is remembered.
    ///
    /// - Parameter reply: what goes out to the caller; `nil` for a turn of this node, and for a reply too large to keep.
    /// - Returns: `nil` if nobody waits for it.
    package mutating func finish(_ turn: TurnID, reply: StoredReply? = nil) -> Ended? {
        guard let ended = running.remove(turn) else { return nil }
        version &+= 1
        var answered: [TurnID] = []
        if let request = ended.request {
            answered = traffic.waiting.end(request)
            traffic.window.remember(request, reply, within: limits)
        }
        if isOpen, !hasWaiting, answered.isEmpty { return nil }
        return Ended(answered: answered, starts: startNext(), isSealed: isSealed)
    }

    private mutating func startNext() -> [Turn] {
        guard isOpen, hasWaiting else { return [] }
        var starts: [Turn] = []
        while running.isEmpty || isConcurrent, let next = traffic.waiting.popFirst() {
            running.insert(next)
            starts.append(next)
        }
        return starts
    }

    /// The deadline of a sending passed, or its caller cancelled it.
    ///
    /// - Parameter request: of a call that came over a connection.
    package mutating func withdraw(_ turn: TurnID, of request: RequestID? = nil) -> Withdrawn {
        if box.isEmpty { return Withdrawn() }
        guard let request else { return traffic.waiting.withdraw(turn) }
        return traffic.waiting.withdraw(turn, of: request)
    }
}

// MARK: - Moves, stops, new epochs

extension Gate {
    /// Lets no more turns begin; what arrives waits.
    ///
    /// - Returns: whether no turn runs any more; if not, a `finish` will say so.
    package mutating func seal() -> Bool {
        if phase == .open || phase == .held { phase = .sealed }
        return isSealed
    }

    /// Lets no more turns begin, and refuses whoever comes.
    ///
    /// - Returns: the sendings that wait: they were not executed and never will be.
    package mutating func suspend() -> [TurnID] {
        guard phase == .open || phase == .held || phase == .sealed else { return [] }
        phase = .suspended
        return removeWaiting()
    }

    /// Lets turns begin: after an aborted move, once a held activation goes into service, or its side has quorum again.
    ///
    /// - Returns: the turns that begin now.
    package mutating func open() -> [Turn] {
        guard phase == .sealed || phase == .held || phase == .suspended else { return [] }
        phase = .open
        return startNext()
    }

    /// The same after a seal alone: what was suspended meanwhile stays so.
    package mutating func unseal() -> [Turn] { phase == .sealed ? open() : [] }

    /// The process goes on elsewhere: everyone who waits is redirected, and everyone who comes.
    ///
    /// - Returns: the sendings to redirect; `nil` while a turn runs or the gate is open, and then nothing changed.
    package mutating func redirect(to route: Route) -> [TurnID]? {
        guard running.isEmpty, phase == .sealed || phase == .held || phase == .suspended else { return nil }
        phase = .moved(route)
        return removeWaiting()
    }

    /// Ends the process: nothing begins any more.
    ///
    /// - Returns: sendings that were not executed and never will be, and turns whose tasks are to be cancelled; each of
    ///   these still says `finish`.
    package mutating func stop() -> (refused: [TurnID], cancelled: [TurnID]) {
        if movedTo == nil { phase = .stopped }
        return (removeWaiting(), running.turns)
    }

    private mutating func removeWaiting() -> [TurnID] { box.isEmpty ? [] : traffic.waiting.removeAll() }

    /// Goes on under a higher epoch; a lower one is ignored.
    ///
    /// - Parameter continuation: `newLine` if another activation may have executed calls in between.
    package mutating func take(_ newer: Epoch, as continuation: Continuation) {
        guard newer > epoch else { return }
        epoch = newer
        if continuation == .newLine { since = newer }
    }
}

// MARK: - The window

extension Gate {
    /// What a copy of the process's state must carry.
    ///
    /// - Returns: `nil` while a turn runs: the state would be neither before nor after it.
    package func copy() -> GateCopy? {
        running.isEmpty ? traffic.window.copy(epoch: epoch, version: version, since: since) : nil
    }

    /// The time of a request is over, or the node needs the room.
    ///
    /// - Returns: whether the window knew it.
    package mutating func forget(_ request: RequestID) -> Bool {
        box.isEmpty ? false : traffic.window.forget(request, within: limits)
    }

    /// The node needs the room of a reply: only *executed* is kept.
    ///
    /// - Returns: the bytes that were freed.
    package mutating func dropReply(to request: RequestID) -> Int {
        box.isEmpty ? 0 : traffic.window.dropReply(to: request)
    }

    /// A caller's incarnation left the settled view: what the window has forgotten of it needs no telling apart any more.
    package mutating func callerLeft(_ caller: Incarnation) {
        if !box.isEmpty { traffic.window.callerLeft(caller) }
    }
}

extension CallSource {
    fileprivate var request: RequestID? {
        if case .wire(let request, _) = self { request } else { nil }
    }
}

extension KeptReply {
    fileprivate var admission: Admission {
        switch self {
        case .whole(let reply): .answer(reply)
        case .gone: .refuse(.replyGone)
        }
    }
}

// MARK: - Equality

extension Gate {
    /// Whether anything ever waited makes no difference.
    package static func == (left: Self, right: Self) -> Bool {
        left.epoch == right.epoch && left.since == right.since && left.version == right.version
            && left.phase == right.phase && left.isConcurrent == right.isConcurrent && left.running == right.running
            && (left.box == right.box || left.traffic == right.traffic)
    }

    package func hash(into hasher: inout Hasher) {
        hasher.combine(epoch)
        hasher.combine(since)
        hasher.combine(version)
        hasher.combine(phase)
        hasher.combine(running)
        hasher.combine(traffic)
    }
}
