// SPDX-License-Identifier: Apache-2.0

internal import HubWire
internal import NIOCore
internal import Synchronization

/// The outbound frames of one connection: any thread appends, and the event loop drains.
///
/// Only the first append after a drain wakes the loop, so that many small frames share one write.
///
/// There are two buffers, `control` for urgent frames such as pings, and `calls` for the rest. A sender's `body` writes
/// into one of them, and returns `false` to have its output discarded.
final class OutboundQueue: Sendable {
    private struct State {
        var control = ByteWriter()
        var calls = ByteWriter()
        /// The numbers that stand for method names on this connection. They are rolled back with a discarded frame.
        var methods = OutboundMethods()
        /// Whether a drain is already due, so that no wakeup is needed.
        var isExpected = false
        var isClosed = false
        var wake: (@Sendable () -> Void)?

        var count: Int { control.count + calls.count }
        var isEmpty: Bool { count == 0 }

        mutating func appendControl(_ body: (inout ByteWriter, inout OutboundMethods) -> Bool) -> Bool {
            let start = control.count
            if body(&control, &methods) { return true }
            control.truncate(to: start)
            return false
        }

        mutating func appendCalls(_ body: (inout ByteWriter, inout OutboundMethods) -> Bool) -> Bool {
            let start = calls.count
            let known = methods.count
            if body(&calls, &methods) { return true }
            calls.truncate(to: start)
            methods.rollBack(to: known)
            return false
        }
    }

    private let state: Mutex<State>
    /// The bytes that the event loop has dequeued and not yet written.
    private let taken = Atomic<Int>(0)
    private let limit: Int

    init(limit: Int, wake: (@Sendable () -> Void)? = nil) {
        self.limit = limit
        state = Mutex(State(wake: wake))
    }

    var isClosed: Bool { state.withLock { $0.isClosed } }
    var count: Int { state.withLock { $0.count } + taken.load(ordering: .relaxed) }
    var isIdle: Bool { state.withLock { $0.isEmpty } && taken.load(ordering: .relaxed) == 0 }

    /// Appends what `body` writes, whole frames only, under the lock of the queue: `body` must be quick.
    func send(control: Bool, _ body: (inout ByteWriter, inout OutboundMethods) -> Bool) -> SendResult {
        let (result, wake) = state.withLock { state -> (SendResult, (@Sendable () -> Void)?) in
            guard !state.isClosed else { return (.closed, nil) }
            // Control frames have a limit of their own, so that a backlog of calls does not block them.
            let isFull =
                control
                ? state.control.count >= limit : state.calls.count + taken.load(ordering: .relaxed) >= limit
            guard !isFull else { return (.overloaded, nil) }
            guard control ? state.appendControl(body) : state.appendCalls(body) else { return (.abandoned, nil) }
            if state.isExpected { return (.queued, nil) }
            state.isExpected = true
            return (.queued, state.wake)
        }
        wake?()
        return result
    }

    /// Suppresses wakeups, because the loop is about to drain the queue.
    func expectLoop() { state.withLock { $0.isExpected = true } }

    /// Moves the queued control frames and calls to `writes`, each only if `writes` has none of that sort left.
    func take(into writes: inout WriteQueue) {
        state.withLock { state in
            state.isExpected = false
            let bytes = writes.refill(control: &state.control.bytes, calls: &state.calls.bytes)
            taken.add(bytes, ordering: .relaxed)
        }
    }

    /// Moves all that is queued into `buffer`, control frames first, if that is at most `limit` bytes.
    ///
    /// - Returns: whether the queued bytes were within the limit, which is also true for an empty queue.
    func takeAll(into buffer: inout ByteBuffer, atMost limit: Int) -> Bool {
        state.withLock { state in
            let bytes = state.count
            guard bytes <= limit else { return false }
            state.isExpected = false
            if bytes == 0 { return true }
            if state.control.count > 0 { state.control.move(into: &buffer) }
            if state.calls.count > 0 { state.calls.move(into: &buffer) }
            taken.add(bytes, ordering: .relaxed)
            return true
        }
    }

    /// Records that dequeued bytes were written, which makes room under the limit.
    func wrote(_ bytes: Int) { taken.subtract(bytes, ordering: .relaxed) }

    /// Sets or clears the callback that wakes the writing loop, and keeps the queued frames.
    func attach(wake: (@Sendable () -> Void)?) {
        let now = state.withLock { state -> (@Sendable () -> Void)? in
            state.wake = wake
            state.isExpected = !state.isEmpty
            return state.isEmpty ? nil : wake
        }
        now?()
    }

    /// Discards the queued frames of a lost connection, and stays open for a replacement.
    func drop(wake: (@Sendable () -> Void)?) {
        state.withLock { state in
            state.control = ByteWriter()
            state.calls = ByteWriter()
            state.isExpected = false
            state.wake = wake
        }
        taken.store(0, ordering: .relaxed)
    }

    /// Appends a final frame and rejects further sends; queued frames are still written.
    func finish(_ body: (inout ByteWriter) -> Bool) {
        state.withLock { state in
            guard !state.isClosed else { return }
            _ = body(&state.calls)
            state.isClosed = true
        }
    }

    func close() {
        state.withLock { state in
            state.isClosed = true
            state.control = ByteWriter()
            state.calls = ByteWriter()
            state.wake = nil
        }
    }
}

extension ByteWriter {
    fileprivate mutating func move(into buffer: inout ByteBuffer) {
        bytes.withUnsafeBytes { _ = buffer.writeBytes($0) }
        truncate(to: 0)
    }
}
