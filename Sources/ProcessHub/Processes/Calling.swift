// SPDX-License-Identifier: Apache-2.0

public import Distributed
internal import HubCore

// Variants of an ordinary call: without a reply, as a closure on the local actor, with a deadline, and without load
// shedding.

extension HubProcess {
    /// Sends a call and does not wait for it: there is no reply, and the state changes at most once.
    ///
    /// ```swift
    /// try await counter.cast { try await $0.increment(by: 1) }
    /// ```
    ///
    /// The closure's first call to the given process is the cast, and no code after it runs. Earlier calls to other
    /// processes are ordinary calls. Calls and casts from one task to one process run in the order sent, unless the
    /// process moves or runs its calls concurrently. At the node's call deadline, a queued cast is dropped and a
    /// running one is cancelled.
    ///
    /// - Throws: ``HubError`` if the cast could not be sent (not executed). Later failures are not reported.
    public nonisolated func cast<T>(_ call: @Sendable (Self) async throws -> T) async throws {
        // Use a reference even inside the process, so the cast is queued like any other.
        let target = try Self.resolve(id: id, using: actorSystem)
        var frame = CallFrame.current
        frame.castTarget = CastTarget(id)
        do {
            _ = try await CallFrame.$current.withValue(frame) { try await call(target) }
        } catch is CastSent {
            return
        }
        throw HubError(
            .invalidConfiguration, "the closure of a cast made no call to the process it was given",
            outcome: .notExecuted)
    }

    // Specializing more than halves the cost, and inlining avoids an unnecessary executor hop.
    /// Runs a closure inside the process, in order with its calls, if the process runs on this node.
    ///
    /// Use this instead of the standard `whenLocal`, which always returns `nil` for a hub reference. Like a call, the
    /// closure is one *turn* of the process. If the process saves synchronously, this method returns when the state is
    /// saved.
    ///
    /// - Returns: what the closure returned, or `nil` if the process does not run here; the closure was not called
    ///   then.
    /// - Throws: ``HubError`` if the process is here and the turn was not admitted (not executed) or the node lost its
    ///   quorum or lease during it, or could not save its state (unknown), and what the closure throws.
    @inlinable
    @inline(__always)
    public nonisolated func withLocal<T: Sendable>(
        _ body: @Sendable (isolated Self) async throws -> T
    ) async throws -> T? {
        let calls = actorSystem.calls.server
        // Try to start the turn without suspending, and otherwise wait for it in the mailbox.
        var quick = try calls.enterAtOnce(id, as: Self.self)
        if quick == nil { quick = try await calls.enter(id, as: Self.self) }
        guard let turn = quick else { return nil }
        let process = unsafeDowncast(turn.process, to: Self.self)  // `enterAtOnce` or `enter` checked the type.
        let result: T?
        do {
            result = try await CallFrame.slot.withValue(turn.frame) {
                guard turn.isOfEntity else { return try await process.whenLocal(body) }
                return try await calls.supervise(turn) { try await process.whenLocal(body) }
            }
        } catch {
            try calls.leave(turn)
            if turn.isSynchronous { try await calls.untilCopied(turn) }
            throw error
        }
        try calls.leave(turn)
        if turn.isSynchronous { try await calls.untilCopied(turn) }
        return result
    }
}

/// Sets a deadline for every call that the closure makes, including local ones.
///
/// The deadline covers queueing, routing and retries. It may be shorter or longer than the node's `callDeadline` (5
/// seconds by default), which it replaces. A local turn normally runs in its caller's task without a time limit; here
/// it gets its own task so that it can time out. For `withLocal`, the deadline applies only until the closure starts.
///
/// If the caller's task is already cancelled, a call to another node is not sent, and fails with
/// ``HubError/Code/cancelled``. A call on the same node still runs, as on any actor, and a cast is still sent. A stop
/// does not interrupt a method that runs in its caller's task.
///
/// - Parameters:
///   - time: how long the calls may take together, from now.
///   - isolation: the caller's actor, on which the closure runs.
///   - body: makes the calls.
/// - Throws: the closure's error. A call that times out throws ``HubError`` with ``HubError/Code/deadlineExceeded``,
///   whose outcome says whether the call may have been executed.
public func withCallDeadline<T>(
    _ time: Duration, isolation: isolated (any Actor)? = #isolation, _ body: () async throws -> T
) async rethrows -> T {
    var frame = CallFrame.current
    let end = Clock.elapsed().advanced(by: time)
    frame.bound(at: end)
    return try await CallFrame.$current.withValue(frame, operation: body, isolation: isolation)
}

/// Exempts the closure's calls from load shedding, because they belong to an operator or to work in progress.
package func withoutAdmission<T>(isolation: isolated (any Actor)? = #isolation, _ body: () async throws -> T)
    async rethrows -> T
{
    var frame = CallFrame.current
    frame.leastUrgency = .begun
    return try await CallFrame.$current.withValue(frame, operation: body, isolation: isolation)
}
