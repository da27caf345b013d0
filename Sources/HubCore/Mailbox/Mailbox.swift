// SPDX-License-Identifier: Apache-2.0

/// The queue in front of a process: decides which calls run, which wait, and which are duplicates.
///
/// Turns run one at a time unless the process is concurrent. Each call carries its chain. A call-back may run inside
/// the turn that waits for it, which would otherwise deadlock.
///
/// Each instance has one mailbox. Its owner calls it under a lock and acts on the result after unlocking. The mailbox
/// has no clock or connection, and identifies each attempt of a call by its turn id. The owner tracks the callers, sets
/// a timer for each waiting call, and withdraws the call on timeout.
///
/// No acknowledged effect is lost within a lineage. The reply *window* caches executed requests, to detect retries.
package struct Mailbox: Hashable, Sendable {
    /// The epoch of this activation; calls that expect a higher one are refused.
    package private(set) var epoch: Epoch
    /// The first epoch of the unbroken state history. Calls sent to earlier epochs may have run in another history.
    package private(set) var since: Epoch
    /// Turns finished since the process was first activated.
    package private(set) var version: UInt64
    private var phase: Phase
    private let isConcurrent: Bool
    /// Whether the process stops once its sends are delivered. Until then only ``admitOwn(turn:)`` starts turns.
    package private(set) var isRetired = false
    private var running = RunningTurns()
    /// A lazily allocated copy-on-write box with at most one element.
    private var box: [Traffic] = []

    /// State that is needed only once a call waits or arrives remotely. It costs an idle process one word.
    private struct Traffic: Hashable, Sendable {
        var waiting = WaitingCalls()
        var window = ReplyWindow()
        var notes = TurnNotes()
        var limits = MailboxLimits.standard
        /// The load shedder, allocated only while the queue is long. At most one element.
        var backlog: [Backlog] = []
        /// The last turn that has led a transaction. It may have ended.
        var lead: TurnID?
        /// The turns for ``DueTimers`` that wait or run, with the times up to which they fire timers.
        var timerTurns: [TurnID: WallTime] = [:]

        static let none = Traffic()
    }

    private enum Phase: Hashable, Sendable {
        /// Turns may start. → sealed, stopped
        case open
        /// Not in service yet: calls wait. → open, sealed, moved, stopped
        case held
        /// Only calls in a running turn's own chain may start. → open, moved (once none runs), stopped
        case sealed
        /// Every call is refused because this side of the cluster lacks quorum. → open, moved (once none runs), stopped
        case suspended
        /// The process has moved. Every call is redirected.
        indirect case moved(Route)
        /// The process ended. Running turns may finish, and cached replies are still returned.
        case stopped
    }

    /// Creates the mailbox of an activation that starts from a copy. It is held until ``open()``.
    package init(
        continuing copy: MailboxCopy, under epoch: Epoch, as continuation: Continuation, concurrent: Bool = false,
        limits: MailboxLimits = .standard
    ) {
        self.epoch = epoch
        since = continuation == .unbroken ? copy.since : epoch
        version = copy.version
        phase = .held
        isConcurrent = concurrent
        let traffic = Traffic(window: ReplyWindow(copy, within: limits), limits: limits)
        if traffic != .none { box = [traffic] }
    }

    /// Creates the mailbox of an activation that starts without state.
    ///
    /// - Parameter held: calls wait until ``open()``.
    package init(epoch: Epoch, concurrent: Bool = false, held: Bool = false, limits: MailboxLimits = .standard) {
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

    private var limits: MailboxLimits { box.isEmpty ? .standard : box[0].limits }
    private var hasWaiting: Bool { !box.isEmpty && !box[0].waiting.isEmpty }
    package var waitingCount: Int { box.isEmpty ? 0 : box[0].waiting.count }
    package var windowCount: Int { box.isEmpty ? 0 : box[0].window.count }

    package var runningCount: Int { running.count }
    /// In ascending order.
    package var runningTurns: [TurnID] { running.turns }
    /// Bytes of the replies in the window; counted against the node's budget.
    package var replyBytes: Int { box.isEmpty ? 0 : box[0].window.replyBytes }
    package func runs(_ turn: TurnID) -> Bool { running.contains(anyOf: [turn]) }
    package var isOpen: Bool { if case .open = phase { true } else { false } }
    package var isSealed: Bool { if case .sealed = phase { running.isEmpty } else { false } }
    package var isSuspended: Bool { if case .suspended = phase { true } else { false } }
    package var isStopped: Bool { if case .stopped = phase { true } else { false } }
    package var movedTo: Route? {
        if case .moved(let route) = phase { route } else { nil }
    }
}

// MARK: - Arrivals

extension Mailbox {
    /// The fast path for a local call. If the call must wait, submit it with `arrive`.
    ///
    /// - Parameter chain: the turns that wait for this call, at most `Limits.chainTurns`.
    package mutating func admitLocal(turn: TurnID, chain: [TurnID], expected: Epoch = .none) -> LocalAdmission {
        if isOpen, running.isEmpty, !isRetired, expected <= epoch {
            running.insert(Turn(id: turn, request: nil))
            return .run
        }
        if expected > epoch { return .refuse(.stale(own: epoch)) }
        if let refusal = refusalOfPhase { return .refuse(refusal) }
        guard mayRun(chain) else { return .wait }
        guard running.count < Int(limits.queued) else { return .refuse(.overloaded) }
        start(Turn(id: turn, request: nil))
        return .run
    }

    /// Starts a turn that no caller has asked for, even in a retired mailbox. Returns `false` if it cannot start now.
    package mutating func admitOwn(turn: TurnID) -> Bool {
        guard isOpen, running.isEmpty else { return false }
        running.insert(Turn(id: turn, request: nil))
        return true
    }

    /// Admits a turn for the timers that must run before a call. No later call overtakes it.
    ///
    /// - Parameter continues: whether the running turn is for the same timers. The new one then comes next.
    /// - Returns: `nil` if an earlier turn fires these timers, or the mailbox refuses calls.
    package mutating func admit(_ turn: TurnID, for due: DueTimers, continues: Bool) -> LocalAdmission? {
        guard refusalOfPhase == nil, continues || !traffic.timerTurns.values.contains(where: { $0 >= due.latest })
        else { return nil }
        let mayRun = mayRun([])
        let own = Turn(id: turn, request: nil)
        traffic.timerTurns[turn] = due.arrival
        if mayRun { start(own) } else { traffic.waiting.append(forTimers: own, isNext: continues) }
        return mayRun ? .run : .wait
    }

    /// Admits a remote call, or a local call that has to wait.
    ///
    /// - Parameter turn: unique for each arrival, so it also identifies the attempt.
    package mutating func arrive(
        _ turn: TurnID, from source: CallSource, chain: [TurnID], priority: CallPriority, at now: Instant
    ) -> Admission {
        let refusal =
            switch source {
            case .local(let expected): expected > epoch ? Admission.refuse(.stale(own: epoch)) : nil
            case .wire(let request, let mode): refusal(of: request, mode, as: turn)
            }
        if let refusal { return refusal }
        if let refusal = refusalOfPhase { return .refuse(refusal) }
        if priority.deadline <= now { return .refuse(.deadlinePassed) }
        guard passesLoadShedding(priority, at: now) else { return .refuse(.overloaded) }
        return admit(Turn(id: turn, request: source.request), chain: chain, priority)
    }

    /// Admits a call that is exempt from load shedding, so that it is not refused for its expected waiting time.
    package mutating func arrive(
        _ turn: TurnID, from source: CallSource, chain: [TurnID], deadline: Instant, at now: Instant
    ) -> Admission {
        arrive(turn, from: source, chain: chain, priority: CallPriority(.begun, since: now, until: deadline), at: now)
    }

    /// Returns whether the call can be served in time. A short queue that is not overloaded accepts every call.
    private mutating func passesLoadShedding(_ priority: CallPriority, at now: Instant) -> Bool {
        let count = waitingCount
        if count < Limits.measuredMailbox {
            guard !box.isEmpty, !box[0].backlog.isEmpty else { return true }
            guard box[0].backlog[0].isOverloaded(at: now) else {
                box[0].backlog = []
                return true
            }
        }
        if box[0].backlog.isEmpty { box[0].backlog = [Backlog()] }
        box[0].backlog[0].observe(isEmpty: count == 0, served: version, at: now)
        return box[0].backlog[0].takes(priority, behind: count, at: now)
    }

    /// The response to an attempt that must not be executed; `nil` if it may be.
    ///
    /// The order matters: duplicates are detected before any refusal that the caller may read as *not executed*.
    private mutating func refusal(of request: RequestID, _ mode: CallMode, as turn: TurnID) -> Admission? {
        if case .moved(let route) = phase { return .refuse(.redirect(route)) }
        if mode.expected > epoch { return .refuse(.stale(own: epoch)) }
        if !box.isEmpty {
            if box[0].waiting.isUnderWay(request) {
                return box[0].waiting.join(request, turn) ? .joined : .refuse(.unknown)
            }
            if let kept = box[0].window.reply(to: request) { return kept.admission }
        }
        switch mode {
        case .first(let expected):
            // The call was addressed to an earlier activation. Have it resent if a duplicate could go undetected here.
            return expected < since || (expected < epoch && mayHaveForgotten(request)) ? .redirectHere : nil
        case .again(let first, _):
            if mayHaveForgotten(request) { return .refuse(.expired) }
            // A retry may run only if its first attempt went to this lineage, whose window would show that it ran.
            return first < since || first > epoch ? .refuse(.unknown) : nil
        }
    }

    private func mayHaveForgotten(_ request: RequestID) -> Bool {
        !box.isEmpty && box[0].window.mayHaveForgotten(request)
    }

    private mutating func admit(_ turn: Turn, chain: [TurnID], _ priority: CallPriority) -> Admission {
        let mayRun = mayRun(chain)
        let limit = isOpen ? limits.queued : limits.parked
        guard (mayRun ? running.count : waitingCount) < Int(limit) else { return .refuse(.overloaded) }
        guard mayRun else {
            let isCallBack = running.contains(anyOf: chain)
            if isCallBack {
                traffic.waiting.append(turn, callingBack: chain)
            } else {
                traffic.waiting.append(turn, for: priority)
            }
            return .waiting
        }
        start(turn)
        if let request = turn.request { traffic.waiting.begin(request, as: turn.id) }
        return .run
    }

    private mutating func start(_ turn: Turn) {
        if !isConcurrent, !running.isEmpty { traffic.notes.nested.append(turn.id) }
        running.insert(turn)
    }

    /// Why the mailbox refuses all calls now; `nil` if it accepts them.
    private var refusalOfPhase: Refusal? {
        switch phase {
        case .open, .held, .sealed: isRetired ? .notHere : nil
        case .suspended: .partitioned
        case .moved(let route): .redirect(route)
        case .stopped: .stopped
        }
    }

    /// Whether a call may start now. A call-back may if the innermost turn waits for it, so that the call-backs of one
    /// chain run one at a time too.
    private func mayRun(_ chain: [TurnID]) -> Bool {
        if isOpen, takesAnyTurn { return true }
        return innermost.map(chain.contains) ?? running.contains(anyOf: chain)
    }

    /// Whether a turn may start that no running one waits for. Even concurrent turns wait for ``DueTimers``.
    private var takesAnyTurn: Bool {
        running.isEmpty || (isConcurrent && (box.isEmpty || !box[0].timerTurns.keys.contains(where: runs)))
    }

    /// The running turn that started last; `nil` if turns are concurrent.
    private var innermost: TurnID? {
        isConcurrent ? nil : (box.isEmpty ? nil : box[0].notes.nested.last) ?? running.sole
    }
}

// MARK: - Deadlocks among call-backs

// A queued call-back keeps the processes in its chain busy. If the running call-back calls any of them, the two
// deadlock. The mailbox's owner therefore follows the running turn's calls from mailbox to mailbox with `probe`.

extension Mailbox {
    package var hasWaitingCallBacks: Bool { !box.isEmpty && box[0].waiting.hasCallBacks }

    /// The turns that must end before a queued call starts.
    package var blockingTurns: [TurnID] { innermost.map { [$0] } ?? running.turns }

    /// The turns of other processes that wait for queued call-backs, in ascending order.
    package var stalledTurns: [TurnID] {
        box.isEmpty ? [] : Set(box[0].waiting.callBackChains.joined()).filter { !runs($0) }.sorted()
    }

    /// Starts a queued call if the turn that blocks it is itself waiting for that call.
    ///
    /// - Parameters:
    ///   - caller: the turn that made the call.
    ///   - stalled: turns that cannot end before the call has.
    package mutating func probe(
        _ turn: TurnID, of request: RequestID?, from caller: TurnID, stalling stalled: Set<TurnID>
    ) -> Probed {
        guard let turn = request.map({ traffic.waiting.turn(of: $0) }) ?? turn else { return .waits(for: []) }
        if runs(turn) { return .waits(for: [turn]) }
        let blocking = blockingTurns
        guard blocking.contains(where: stalled.contains) else { return .waits(for: blocking) }
        guard let call = traffic.waiting.remove(turn) else { return .waits(for: []) }
        traffic.notes.guests.insert(caller)
        start(call)
        return .started(call)
    }

    /// Whether a running turn waits for the calls of this chain, or the caller was let in to end a deadlock.
    package func awaits(_ chain: [TurnID]) -> Bool {
        running.contains(anyOf: chain) || (!box.isEmpty && chain.last.map(box[0].notes.guests.contains) == true)
    }
}

// MARK: - Cycles between call chains

extension Mailbox {
    /// The single running turn that blocks the queued calls; `nil` if none is queued, or turns are concurrent.
    package var awaitedTurn: TurnID? { hasWaiting ? innermost : nil }

    /// Decides what a deadlock probe does at a call. A cycle through a call-back is left to
    /// ``probe(_:of:from:stalling:)``, which fails no call.
    package mutating func pass(_ probe: CycleProbe, at turn: TurnID, of request: RequestID?) -> CycleProbe.Step {
        guard let turn = request.map({ traffic.waiting.turn(of: $0) }) ?? turn else { return .end }
        if runs(turn) { return .follow(turn) }
        guard let awaited = awaitedTurn, awaited <= probe.initiator, !traffic.waiting.isCallBack(turn) else {
            return .end
        }
        guard awaited == probe.initiator else { return .follow(awaited) }
        guard traffic.waiting.remove(turn) != nil else { return .end }
        return .fail([turn] + (request.map { traffic.waiting.end($0) } ?? []))
    }
}

// MARK: - Leads of transactions

// A *step* is the call that takes a transaction to its next entity, with the *rows*, or new states, of those before. A
// *lead* is an entity that comes first in its transaction whatever its id is. A step that carries rows holds other
// entities, which a lead may need. So it never waits for a lead, whichever of the two comes first.

extension Mailbox {
    /// Notes that a running turn leads a transaction.
    ///
    /// - Returns: the queued attempts that carry rows. They are removed, and have not run.
    package mutating func lead(in turn: TurnID) -> [TurnID] {
        traffic.lead = turn
        return traffic.waiting.removeStepsWithRows()
    }

    /// Notes that a request which had to wait carries rows. Call this after `arrive`, so that a resent step which has
    /// run gets its reply.
    ///
    /// - Returns: its attempts, if a lead is running. They are removed, and have not run.
    package mutating func noteRows(of request: RequestID) -> [TurnID] {
        traffic.waiting.noteRows(of: request)
        return traffic.lead.map(runs) == true ? traffic.waiting.removeStepsWithRows() : []
    }
}

// MARK: - Completion

extension Mailbox {
    /// Counts a finished turn, whatever its result, and caches the reply of a remote call.
    ///
    /// - Parameter reply: the reply sent to the caller; `nil` for a local call, or if it is too large to cache.
    /// - Returns: `nil` if nothing waits for the turn.
    package mutating func finish(_ turn: TurnID, reply: StoredReply? = nil) -> Ended? {
        guard let ended = running.remove(turn) else { return nil }
        version &+= 1
        if !box.isEmpty, !box[0].timerTurns.isEmpty { box[0].timerTurns[turn] = nil }
        var answered: [TurnID] = []
        if let request = ended.request {
            answered = traffic.waiting.end(request)
            traffic.window.remember(request, reply, within: limits)
        }
        let hasNotes = !box.isEmpty && !box[0].notes.isEmpty
        let wasInterrupted = hasNotes && box[0].notes.end(turn, isLast: running.isEmpty)
        if isOpen, !hasWaiting, answered.isEmpty, !wasInterrupted { return nil }
        return Ended(answered: answered, starts: startNext(), isSealed: isSealed, wasInterrupted: wasInterrupted)
    }

    private mutating func startNext() -> [Turn] {
        guard hasWaiting else { return [] }
        if let innermost {
            guard let next = traffic.waiting.popCallBack(of: innermost) else { return [] }
            start(next)
            return [next]
        }
        guard isOpen else { return [] }
        var starts: [Turn] = []
        while takesAnyTurn, let next = traffic.waiting.popFirst() {
            running.insert(next)
            starts.append(next)
        }
        return starts
    }

    /// Withdraws an attempt that timed out or was cancelled.
    ///
    /// - Parameter request: the request id, for a remote call.
    package mutating func withdraw(_ turn: TurnID, of request: RequestID? = nil) -> Withdrawn {
        if box.isEmpty { return Withdrawn() }
        guard let request else { return traffic.waiting.withdraw(turn) }
        return traffic.waiting.withdraw(turn, of: request)
    }
}

// MARK: - Moves, stops, new epochs

extension Mailbox {
    /// Stops starting turns. New calls are parked.
    ///
    /// - Returns: whether no turn is running. Otherwise a later `finish` reports the seal.
    package mutating func seal() -> Bool {
        if phase == .open || phase == .held { phase = .sealed }
        return isSealed
    }

    /// Stops starting turns and refuses new calls. The running turns count as interrupted.
    ///
    /// - Returns: the queued attempts, which will never be executed.
    package mutating func suspend() -> [TurnID] {
        guard phase == .open || phase == .held || phase == .sealed else { return [] }
        phase = .suspended
        interrupt()
        return removeWaiting()
    }

    /// Refuses all further calls. Their callers wait as they do for an instance that has ended.
    ///
    /// - Returns: the queued attempts, which will never be executed.
    package mutating func retire() -> [TurnID] {
        isRetired = true
        return removeWaiting()
    }

    package mutating func interrupt() {
        if !running.isEmpty { traffic.notes.interrupted = Set(running.turns) }
    }

    /// Whether quorum was lost while this turn ran. Another instance may have taken over, so the turn must not
    /// report success.
    package func isInterrupted(_ turn: TurnID) -> Bool { !box.isEmpty && box[0].notes.interrupted.contains(turn) }

    /// Opens the mailbox after an aborted move, when a held activation enters service, or when quorum returns.
    ///
    /// - Returns: the turns to start now.
    package mutating func open() -> [Turn] {
        guard phase == .sealed || phase == .held || phase == .suspended else { return [] }
        phase = .open
        return startNext()
    }

    /// Opens a sealed mailbox. A mailbox that was suspended in the meantime stays suspended.
    package mutating func unseal() -> [Turn] { phase == .sealed ? open() : [] }

    /// Redirects all queued and future calls to the new host.
    ///
    /// - Returns: the attempts to redirect. While a turn runs or the mailbox is open, returns `nil` and changes
    ///   nothing.
    package mutating func redirect(to route: Route) -> [TurnID]? {
        guard running.isEmpty, phase == .sealed || phase == .held || phase == .suspended else { return nil }
        phase = .moved(route)
        return removeWaiting()
    }

    /// Closes the mailbox permanently.
    ///
    /// - Returns: the attempts that will never be executed, and the turns to cancel. Each cancelled turn must still
    ///   call `finish`.
    package mutating func stop() -> (refused: [TurnID], cancelled: [TurnID]) {
        if movedTo == nil { phase = .stopped }
        return (removeWaiting(), running.turns)
    }

    private mutating func removeWaiting() -> [TurnID] {
        if box.isEmpty { return [] }
        box[0].timerTurns = box[0].timerTurns.filter { runs($0.key) }
        return traffic.waiting.removeAll()
    }

    /// Adopts a higher epoch; a lower one is ignored.
    ///
    /// - Parameter continuation: `newLineage` if another activation may have executed calls in between.
    package mutating func take(_ newer: Epoch, as continuation: Continuation) {
        guard newer > epoch else { return }
        epoch = newer
        if continuation == .newLineage { since = newer }
    }
}

// MARK: - The window

extension Mailbox {
    /// A snapshot of the mailbox, to be saved or moved with the process's state.
    ///
    /// - Returns: `nil` while a turn runs, because the state is inconsistent then.
    package func copy() -> MailboxCopy? { running.isEmpty ? copyOfFinishedTurns() : nil }

    /// A snapshot that omits running turns. A state taken later may include parts of them, so an activation that
    /// continues from it must begin a new lineage.
    package func copyOfFinishedTurns() -> MailboxCopy {
        traffic.window.copy(epoch: epoch, version: version, since: since)
    }

    /// Notes that a caller has finished all its requests below `oldest`, so snapshots can leave out their replies.
    package mutating func settle(below oldest: UInt64, of caller: Incarnation) {
        if !box.isEmpty { box[0].window.settle(below: oldest, of: caller) }
    }

    /// Evicts a request because it expired or the node needs memory.
    ///
    /// - Returns: whether it was in the window.
    package mutating func forget(_ request: RequestID) -> Bool {
        box.isEmpty ? false : traffic.window.forget(request, within: limits)
    }

    /// Drops a cached reply to free memory, but remembers that the request was executed.
    ///
    /// - Returns: the bytes that were freed.
    package mutating func dropReply(to request: RequestID) -> Int {
        box.isEmpty ? 0 : traffic.window.dropReply(to: request)
    }

    /// Makes a caller's watermark reclaimable after its incarnation has left the settled view.
    /// A *watermark* is the highest of a caller's requests that the window has evicted.
    package mutating func callerLeft(_ caller: Incarnation) {
        if !box.isEmpty { traffic.window.callerLeft(caller) }
    }
}

extension CallSource {
    fileprivate var request: RequestID? {
        if case .wire(let request, _) = self { request } else { nil }
    }
}

extension CachedReply {
    fileprivate var admission: Admission {
        switch self {
        case .whole(let reply): .answer(reply)
        case .gone: .refuse(.replyGone)
        }
    }
}

// MARK: - Equality

extension Mailbox {
    /// Equality ignores whether `box` has been allocated.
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
