// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// The operations that callers on this node wait for, by the numbers under which the hub's machine answers them. One
/// that is requested before the hub runs waits here.
final class PendingOperations: Sendable {
    /// Makes the machine's event from the operation's number and the time that it has left.
    typealias Request = @Sendable (OperationID, Duration) -> HubEvent

    private enum Phase { case waiting, running, closed }

    private struct State {
        var phase = Phase.waiting
        var trackers: [OperationID: OperationTracker] = [:]
        /// The operations that the machine has not got yet.
        var early: [OperationID: (deadline: Instant, request: Request)] = [:]
        var lookUp: (@Sendable (SleeperLookup) -> Void)?
    }

    private let hub: HubID
    private let instances: Instances
    private let post: @Sendable (HubEvent) -> Void
    private let state = Mutex(State())

    private var node: NodeName { instances.calls.name }

    init(of hub: HubID, _ instances: Instances, post: @escaping @Sendable (HubEvent) -> Void) {
        self.hub = hub
        self.instances = instances
        self.post = post
    }

    func bind(lookUp: @escaping @Sendable (SleeperLookup) -> Void) { state.withLock { $0.lookUp = lookUp } }
    func lookUp(_ lookup: SleeperLookup) { state.withLock { $0.lookUp }?(lookup) }

    var isEmpty: Bool { state.withLock { $0.trackers.isEmpty } }
    subscript(number: OperationID) -> OperationTracker? { state.withLock { $0.trackers[number] } }
    func take(_ number: OperationID) -> OperationTracker? { state.withLock { $0.trackers.removeValue(forKey: number) } }

    /// Posts an operation to the machine, or keeps it until the hub runs.
    ///
    /// - Returns: the tracker.
    func submit(_ tracker: OperationTracker, within time: Duration, _ request: @escaping Request) -> OperationTracker {
        if tracker.areAllRefused {
            tracker.finish(isRolledBack: false)
        } else {
            add(tracker, within: time, request)
        }
        return tracker
    }

    private func add(_ tracker: OperationTracker, within time: Duration, _ request: @escaping Request) {
        let number = instances.nextOperation()
        let deadline = Clock.elapsed().advanced(by: time)
        let phase = state.withLock { state -> Phase? in
            if state.phase == .waiting, state.early.count >= Limits.operations { return nil }
            if state.phase == .waiting { state.early[number] = (deadline, request) }
            if state.phase != .closed { state.trackers[number] = tracker }
            return state.phase
        }
        switch phase {
        case .waiting: tracker.arm(instances.calls.deadlines, at: deadline) { self.expire(number, at: deadline) }
        case .running:
            abandon(tracker, as: number, after: deadline)
            post(request(number, time))
        case .closed: tracker.fail(left())
        case nil:
            let why = "\(Limits.operations) operations are already waiting for node \(node) to run"
            tracker.fail(HubError(.overloaded, why, outcome: .notExecuted))
        }
    }

    /// Handles the deadline of an operation that was requested before the hub ran.
    private func expire(_ number: OperationID, at deadline: Instant) {
        guard let tracker = self[number] else { return }
        guard state.withLock({ $0.early.removeValue(forKey: number) }) != nil else {
            return abandon(tracker, as: number, after: deadline)
        }
        let why = "node \(node) has not been run, or waits for the store of hub \(hub)"
        take(number)?.fail(HubError(.nodeNotRunning, why, outcome: .notExecuted))
    }

    /// The machine enforces an operation's deadline, so this ends it only after a grace period.
    private func abandon(_ tracker: OperationTracker, as number: OperationID, after deadline: Instant) {
        tracker.arm(instances.calls.deadlines, at: deadline.advanced(by: Limits.operationGrace)) {
            self.take(number)?.abandon(HubError(.deadlineExceeded, "the deadline passed", outcome: .unknown))
        }
    }

    /// Posts the operations that have waited, in their order. New ones queue behind them until all are posted.
    func begin() {
        while true {
            let early = state.withLock { state in
                if state.early.isEmpty, state.phase == .waiting { state.phase = .running }
                return exchange(&state.early, with: [:])
            }
            if early.isEmpty { return }
            for (number, one) in early.sorted(by: { $0.key < $1.key }) {
                post(one.request(number, Clock.elapsed().duration(to: one.deadline)))
            }
        }
    }

    /// Refuses new operations, and those that the machine has not got.
    func close() {
        let early = state.withLock { state in
            state.phase = .closed
            return exchange(&state.early, with: [:])
        }
        for number in early.keys { take(number)?.fail(left()) }
    }

    /// Ends the remaining operations, once the machine has stopped.
    func end() {
        let error = HubError(.nodeStopped, "node \(node) left before the operation completed", outcome: .unknown)
        for tracker in state.withLock({ exchange(&$0.trackers, with: [:]) }).values { tracker.abandon(error) }
    }

    func left() -> HubError {
        HubError(.nodeStopped, "hub \(hub) does not run on node \(node) any more", outcome: .notExecuted)
    }
}
