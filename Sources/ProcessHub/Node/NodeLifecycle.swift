// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// A node's lifecycle phase, and the latches for its start and departure.
final class NodeLifecycle: Sendable {
    private enum Phase {
        /// The node has not run yet. → running, over
        case ahead
        /// → over
        case running
        case over
    }

    private let name: NodeName
    private let phase = Mutex(Phase.ahead)
    private let address = Mutex<PeerAddress?>(nil)
    private let fault = Mutex<HubError?>(nil)
    /// The error that `run()` throws after a graceful leave.
    let refusal = Mutex<HubError?>(nil)
    /// Opens when the node listens, or ends without having listened.
    private let begun = Latch()
    /// Opens when the node is asked to leave, or has ended.
    private let leaving = Latch()
    private let isWorkFinished = Atomic(false)

    init(name: NodeName) {
        self.name = name
    }

    /// Records that `run()` was called.
    ///
    /// - Throws: ``HubError`` with ``HubError/Code/invalidConfiguration`` if the node has been run before.
    func begin() throws(HubError) {
        let isFirst = phase.withLock { phase in
            guard case .ahead = phase else { return false }
            phase = .running
            return true
        }
        guard isFirst else {
            throw HubError(.invalidConfiguration, "node \(name) can only be run once", outcome: .notExecuted)
        }
    }

    /// Marks the node as reachable and resumes the waiting operations.
    func begin(listeningAt address: PeerAddress?) {
        self.address.withLock { $0 = address }
        begun.open()
    }

    var listeningAddress: PeerAddress? { address.withLock { $0 } }

    /// Asks the node to leave.
    ///
    /// - Parameter fault: the error that forces the node to leave. Only the first is kept.
    func leave(because fault: HubError? = nil) {
        self.fault.withLock { known in
            if known == nil, !leaving.isOpen { known = fault }
        }
        leaving.open()
    }

    var leftBecause: HubError? { fault.withLock { $0 } }
    var isAskedToLeave: Bool { leaving.isOpen }
    func untilLeaving() async { await leaving.wait() }
    func untilLeavingOrCancelled() async { _ = await leaving.waitUnlessCancelled() }

    /// Records that the leaving node has stopped its processes and saved their states. Only its connections remain.
    func finishWork() { isWorkFinished.store(true, ordering: .relaxed) }
    var hasFinishedWork: Bool { isWorkFinished.load(ordering: .relaxed) }

    func end() {
        phase.withLock { $0 = .over }
        begun.open()
        leaving.open()
    }

    var isOver: Bool {
        phase.withLock { if case .over = $0 { true } else { false } }
    }

    /// Waits for the node to run.
    ///
    /// - Throws: ``HubError`` with ``HubError/Code/nodeNotRunning`` once `time` is over, or
    ///   ``HubError/Code/nodeStopped``; nothing was done.
    func untilRunning(atMost time: Duration) async throws(HubError) {
        guard await begun.wait(atMost: time) else {
            throw HubError(.nodeNotRunning, "node \(name) has not been run", outcome: .notExecuted)
        }
        if isOver { throw HubError(.nodeStopped, "node \(name) has left", outcome: .notExecuted) }
    }
}
