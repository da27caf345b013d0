// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubHTTP
internal import Synchronization

/// Limits the JSON that a node decodes and encodes for one user, with a token bucket of bytes.
///
/// One user's work is serialized, so it occupies at most one thread. The cost of a piece of work is known only
/// afterwards, so it may overdraw the bucket. The user is then *in debt*, and later work waits or is refused.
final class Traffic: Sendable {
    /// What happens to new work while the user is in debt.
    enum Excess {
        case wait
        case refuse
        case allow
    }

    private let bucket: Mutex<TokenBucket>
    /// Serializes the user's work.
    let semaphore = AsyncSemaphore(permits: 1)
    private let fetches: AsyncSemaphore
    private let largeFetches: AsyncSemaphore
    /// Until then, the user's next fetch is expected to be large too.
    private let isLargeUntil = Mutex(ContinuousClock.now)
    private let unsentBytes = Atomic(0)

    init(_ limits: GatewayLimits) {
        let rate = Double(max(1, limits.bytesPerSecond))
        bucket = Mutex(TokenBucket(rate: rate, burst: rate * GatewayLimits.burstSeconds))
        fetches = AsyncSemaphore(permits: GatewayLimits.fetches * Int(limits.weight))
        largeFetches = AsyncSemaphore(permits: Int(limits.weight))
    }

    private var debt: Duration { bucket.withLock { $0.debt(at: .now) } }

    var isExhausted: Bool { debt > .zero || unsentBytes.load(ordering: .relaxed) > GatewayLimits.unsentBytes }

    /// Runs `work` after the user's earlier work. Charges its size or its CPU time, whichever costs more, even if it
    /// throws.
    func spend<Value>(
        inDebt excess: Excess, on work: () throws -> Value, bytes: (Value) -> Int
    ) async throws -> Value {
        try await admit(excess)
        defer { semaphore.release() }
        let start = Self.threadSeconds()
        let result = Result(catching: work)
        let time = (Self.threadSeconds() - start) * GatewayLimits.bytesPerProcessorSecond
        let cost = max(time, Double((try? bytes(result.get())) ?? 0))
        bucket.withLock { $0.take(cost, at: .now) }
        if cost > GatewayLimits.largeFetch.bytes { isLargeUntil.withLock { $0 = .now + GatewayLimits.largeFetch.time } }
        return try result.get()
    }

    /// Waits until the user is out of debt, and counts work whose cost is known.
    func spend(bytes: Int) async throws {
        try await admit(.wait)
        bucket.withLock { $0.take(Double(bytes), at: .now) }
        semaphore.release()
    }

    /// Waits for a permit to fetch a value from a process. Hold the permit until the value's JSON has been charged.
    ///
    /// A fetch is paid for only afterwards, so a user may run only a few at a time, and large ones one by one.
    func beginFetch(inDebt excess: Excess) async throws -> Permit {
        let start = ContinuousClock.now
        try await fetches.acquire()
        var permit = Permit { self.fetches.release() }
        if isLargeUntil.withLock({ $0 > .now }) {
            try await largeFetches.acquire()
            permit = Permit { [usual = permit] in
                self.largeFetches.release()
                usual.leave()
            }
        }
        if excess == .refuse, start.duration(to: .now) > GatewayLimits.fetchWait { throw GatewayFault.tooMany }
        try await admit(excess)
        semaphore.release()
        return permit
    }

    /// Counts an answer's bytes as unsent until the returned permit is released.
    func hold(bytes: Int) -> Permit {
        unsentBytes.add(bytes, ordering: .relaxed)
        return Permit { self.unsentBytes.subtract(bytes, ordering: .relaxed) }
    }

    /// Acquires `semaphore`, which the caller must release. If the user is in debt, it waits, throws or goes on, as
    /// `excess` says.
    private func admit(_ excess: Excess) async throws {
        try await semaphore.acquire()
        guard excess != .allow, case let debt = debt, debt > .zero else { return }
        do {
            guard excess == .wait else { throw GatewayFault.tooMany }
            try await Task.sleep(for: debt)
        } catch {
            semaphore.release()
            throw error
        }
    }

    /// The CPU time of this thread. Wall time would also charge the user for a pause of the whole node.
    private static func threadSeconds() -> Double {
        var time = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
    }
}

/// A user's two budgets. They are separate, so that a busy list does not get its user's commands refused.
struct UserTraffic: Sendable {
    let requests: Traffic
    let streams: Traffic

    init(_ limits: GatewayLimits) {
        requests = Traffic(limits)
        streams = Traffic(limits)
    }
}

/// A held part of a quota, released once: by `leave()`, or on deinit, as when a response is dropped unwritten.
final class Permit: Sendable {
    private struct Held { let giveBack: @Sendable () -> Void }

    private let held: Mutex<Held?>

    init(leave: @escaping @Sendable () -> Void) { held = Mutex(Held(giveBack: leave)) }
    deinit { leave() }

    func leave() { held.withLock { $0.take() }?.giveBack() }
}
