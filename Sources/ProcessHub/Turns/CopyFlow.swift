// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// Has instances of a hub's children on several nodes.
protocol CopyKeeper: AnyObject, Sendable {
    /// - Returns: `nil` if the child has one instance alone.
    func flow(for order: StartOrder, of kind: KindPlan) -> CopyFlow?
    /// What an instance begins with whose predecessor was lost, or failed.
    func beginning(of order: StartOrder, _ kind: KindPlan) async -> Beginning
    /// An instance of this node has ended.
    ///
    /// - Parameter isSafe: nobody needs its copies for what it answered: it was stopped, or goes on elsewhere.
    func ended(_ instance: Instance, _ exit: ExitReason, isSafe: Bool)
}

/// What is left of a process that was lost.
struct Beginning {
    var copy: FoundCopy?
    /// The copy holds every update that was acknowledged.
    var isUnbroken = false
    /// Its instance of this node that waited to take over.
    var standby: Instance?
    /// Why nobody can say what is left of it: it is not to begin without that.
    var fault: String?
    /// Holders and stores would refuse this activation: it is to begin anew, above this epoch.
    var laterEpoch: Epoch?
}

/// Copies the state of one instance to other nodes and to a store, and holds answers back until they have it. What is to be done
/// when is decided in ``CopySource``.
final class CopyFlow: Sendable {
    private struct Waiter {
        let version: UInt64
        let go: @Sendable (_ loss: String?) -> Void
    }

    private struct State {
        /// `nil` until the instance is in service.
        var source: CopySource?
        var latest: FoundCopy?
        /// The child as it is to be woken; `nil` if it never sleeps.
        var sleeper: Child?
        var waiters: [Waiter] = []
        var wake: Instant?
        var isOver = false

        mutating func takeReady() -> [Waiter] {
            guard !waiters.isEmpty else { return [] }
            let ready = waiters.filter { source?.isHeld($0.version) ?? false }
            if !ready.isEmpty { waiters.removeAll { source?.isHeld($0.version) ?? false } }
            return ready
        }
    }

    let child: Child
    /// Each answer waits until the copies hold what it tells.
    let isSynchronous: Bool
    /// Without a state there are instances elsewhere that know nothing of this one.
    let hasState: Bool
    private let interval: Duration
    private let kind: KindPlan
    /// Methods that change nothing.
    private let reads: Set<MethodName>
    private let state = Mutex(State())
    private let perform: @Sendable (CopyFlow, CopySource.Step) -> Void

    init(
        _ child: Child, of kind: KindPlan, by plan: CopyPlan?,
        perform: @escaping @Sendable (CopyFlow, CopySource.Step) -> Void
    ) {
        self.child = child
        self.kind = kind
        interval = plan?.interval ?? .zero
        isSynchronous = plan?.isSynchronous ?? false
        hasState = plan != nil
        reads = plan?.reads ?? []
        self.perform = perform
        if child.idle != nil { state.withLock { $0.sleeper = child } }
    }

    var latest: FoundCopy? { state.withLock { $0.latest } }

    /// Whether all that are to have the latest state do.
    var isHeld: Bool {
        state.withLock { state in
            guard let version = state.latest?.state.gate.version else { return true }
            return state.source?.isHeld(version) ?? false
        }
    }

    /// The turns that callers can have been answered for, where answers wait for copies.
    var confirmedTurns: UInt64? { isSynchronous ? state.withLock { $0.source?.confirmed } : nil }

    // MARK: What happens

    /// The instance is in service.
    func begin(version: UInt64, on nodes: [NodeName]) {
        state.withLock { state in
            state.source = CopySource(every: interval, version: version)
            state.source?.choose(nodes, present: Set(nodes))
        }
        update { _ in }
    }

    /// - Parameter method: what was called; `nil` if that is not known.
    func turnEnded(_ version: UInt64, of method: MethodPlan?) {
        guard hasState, method.map({ !reads.contains($0.name) }) ?? true else { return }
        update { $0.turnEnded(version) }
    }

    /// - Parameter handed: `nil` if the process did not come to rest.
    func took(_ handed: HandedState?) {
        let now = Clock.elapsed()
        state.withLock { state in
            guard let handed else {
                state.source?.notTaken(at: now)
                return
            }
            let last = state.latest?.state
            let isNews = handed.bytes != last?.bytes || handed.gate.epoch != last?.gate.epoch
            guard let number = state.source?.took(handed.gate.version, isNews: isNews, at: now) else { return }
            state.latest = FoundCopy(state: handed, number: number, child: state.sleeper)
        }
        update { _ in }
    }

    /// A node has a state that this instance gave.
    func held(_ number: UInt64, under epoch: Epoch, by node: NodeName) {
        guard latest?.state.gate.epoch == epoch else { return }
        update { $0.held(number, by: node) }
    }

    /// The state is not held for now: whoever waits for that is told, and it is tried again.
    func notHeld(_ why: String) {
        let left = state.withLock { state in
            defer { state.waiters = [] }
            state.source?.answersFailed()
            return state.waiters
        }
        for waiter in left { waiter.go(why) }
    }

    func revise(metadata: [String: MetadataValue], tags: Set<String>) {
        let isNews = state.withLock { state in
            guard let sleeper = state.sleeper, sleeper.metadata != metadata || sleeper.tags != tags else {
                return false
            }
            state.sleeper?.metadata = metadata
            state.sleeper?.tags = tags
            return true
        }
        if isNews { update { $0.renewed() } }
    }

    func woken(for instant: Instant) {
        state.withLock { if $0.wake == instant { $0.wake = nil } }
        update { _ in }
    }

    /// The instance has ended: nobody waits for its copies any more.
    ///
    /// - Returns: the last state that was taken.
    func end(isSafe: Bool) -> FoundCopy? {
        let (left, latest) = state.withLock { state in
            defer { state.waiters = [] }
            state.isOver = true
            return (state.waiters, state.latest)
        }
        for waiter in left { waiter.go(isSafe ? nil : Self.ended) }
        return latest
    }

    func update(_ change: (inout CopySource) -> Void) {
        let now = Clock.elapsed()
        let (step, ready) = state.withLock { state -> (CopySource.Step, [Waiter]) in
            guard !state.isOver, var source = state.source.take() else { return (CopySource.Step(), []) }
            change(&source)
            var step = source.next(isRestless: hasState && !kind.hasNoBody, at: now)
            state.source = source
            if let wake = step.wake {
                if let armed = state.wake, armed <= wake { step.wake = nil } else { state.wake = wake }
            }
            return (step, state.takeReady())
        }
        for waiter in ready { waiter.go(nil) }
        if !step.isEmpty { perform(self, step) }
    }

    // MARK: Answers

    /// Does something as soon as the copies hold all that has changed until now, or will not: then with the reason.
    func afterHeld(_ go: @escaping @Sendable (_ loss: String?) -> Void) {
        let loss = state.withLock { state -> String?? in
            let version = state.source?.version ?? 0
            if state.source?.isHeld(version) ?? false { return .some(nil) }
            if state.isOver { return Self.ended }
            state.waiters.append(Waiter(version: version, go: go))
            return nil
        }
        if let loss { go(loss) }
    }

    static let ended = "the process ended before others had its state"
    static let partitioned = "its side of the cluster lost quorum before others had its state"
}
