// SPDX-License-Identifier: Apache-2.0

package import HubCore
internal import HubTransport
internal import Synchronization

/// Runs a hub's ``SignalMachine``, and resumes the listeners that wait for it.
///
/// Signals are transient messages about a process, which are never saved. They go from the sender's node straight to
/// the members that have listeners. They do not pass the process's host, so they need no wake, and a move does not
/// interrupt them.
final class SignalDriver: Sendable {
    struct Board {
        var machine = SignalMachine()
        var members: Set<NodeName> = []
        var isOver = false
        fileprivate var waiters: [ChildID: [UInt64: Promise<Void>]] = [:]
        fileprivate var isTicking = false
        /// One thread sends at a time, so that signals leave in order.
        fileprivate var isSending = false
    }

    fileprivate let board = Mutex(Board())
    private let calls: CallDriver
    private let sendToPeer: @Sendable (SystemStateMessage, NodeName) -> Void

    init(_ calls: CallDriver, send: @escaping @Sendable (SystemStateMessage, NodeName) -> Void) {
        (self.calls, sendToPeer) = (calls, send)
    }

    func send(_ signal: RawSignal, of child: ChildID) { change { $0.machine.send(signal, of: child) } }

    @discardableResult
    func change<Value: Sendable>(_ body: (inout Board) -> Value) -> Value {
        let isOverloaded = calls.admissions.watch.lacksProcessor
        // `ticks` and `sends` say whether this call is the one that sets the tick timer, and that sends the queued
        // signals.
        let (value, woken, ticks, sends) = board.withLock { board in
            board.machine.isOverloaded = isOverloaded
            let value = body(&board)
            let children = board.machine.takeWoken() + (board.isOver ? Array(board.waiters.keys) : [])
            let woken = children.compactMap { board.waiters.removeValue(forKey: $0) }
            let ticks = board.machine.needsTick && !board.isOver && !exchange(&board.isTicking, with: true)
            return (value, woken, ticks, !exchange(&board.isSending, with: true))
        }
        for waiter in woken.lazy.flatMap(\.values) { waiter.fulfill(()) }
        if ticks {
            LoopTimer.after(Limits.signalTick) { [weak self] in
                self?.change { board in
                    board.isTicking = false
                    board.machine.tick()
                }
            }
        }
        if sends { sendSignals() }
        return value
    }

    /// Sends the queued signals. A task takes over after a few rounds, so that busy senders cannot occupy this thread,
    /// which may be a connection's event loop.
    private func sendSignals() {
        for _ in 0..<4 {
            let (dispatches, members) = board.withLock { board in
                let dispatches = board.machine.takeDispatches()
                board.isSending = !dispatches.isEmpty
                return (dispatches, board.members)
            }
            if dispatches.isEmpty { return }
            for dispatch in dispatches {
                switch dispatch.receivers {
                case .only(let node): send(dispatch, to: node)
                case .all(let deaf):
                    for node in members.union([calls.name]) where !deaf.contains(node) { send(dispatch, to: node) }
                }
            }
        }
        Task.detached { self.sendSignals() }
    }

    /// Sends a signal to one node. It is dropped if the node is not connected, or has too much queued.
    private func send(_ dispatch: SignalMachine.Dispatch, to node: NodeName) {
        guard node != calls.name else {
            return change { $0.machine.received(dispatch.message, of: dispatch.child, from: node) }
        }
        guard let connection = calls.switchboard?.connection(to: node),
            dispatch.mayFollow(queuedBytes: connection.queuedBytes), !board.withLock({ $0.isOver })
        else { return }
        sendToPeer(.signals(dispatch.child, dispatch.message), node)
    }
}

/// Receives the signals and activity outputs of one process, until it is deallocated. Only one task may read it at a
/// time.
package final class SignalListener: Sendable {
    private let child: ChildID
    /// `nil` if this node does not run the process's hub.
    private let driver: SignalDriver?
    private let number: UInt64

    init(of child: ChildID, _ driver: SignalDriver?) {
        self.child = child
        self.driver = driver
        number = driver?.change { $0.machine.addListener(of: child) } ?? 0
    }

    deinit {
        driver?.change { board in
            board.machine.removeListener(number, of: child)
            board.waiters[child]?[number] = nil
            if board.waiters[child]?.isEmpty == true { board.waiters[child] = nil }
        }
    }

    package func news() async throws -> [SignalNews] {
        while true {
            try Task.checkCancellation()
            let waiter = Promise<Void>()
            let news = driver?.board.withLock { board -> [SignalNews]? in
                if board.isOver { return nil }
                let news = board.machine.read(number, of: child)
                if news.isEmpty { board.waiters[child, default: [:]][number] = waiter }
                return news
            }
            guard let news else {
                throw HubError(.nodeStopped, "\(child): its hub does not run on this node", outcome: .notExecuted)
            }
            if !news.isEmpty { return news }
            await withTaskCancellationHandler(operation: waiter.value) { waiter.fulfill(()) }
        }
    }
}
