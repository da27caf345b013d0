// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import Logging

/// The entity that runs one declared ``Backfill``. Its key is the backfill's name.
///
/// A timer calls `step()`, which reads a page of keys and sends the call to each. The cursor is saved together with those
/// sends, so a crash neither skips nor repeats a call. A call that keeps throwing becomes a dead letter, like any send.
/// The entity never stops, which keeps a backfill done through releases that lack it. A request to stop it halts it.
distributed actor BackfillEntity: Entity {
    /// It is stored, so a new property needs a default.
    struct State: Codable {
        var matches: Int?
        var cursor: QueryCursor?
        var sent = 0
        var unreadable = 0
        /// Whether any call has failed, so that it may have dead letters.
        var hasFailures = false
        var hasMore = true
        var isDone = false
        /// A halted backfill also has no ``hasMore``.
        var isHalted: Bool?
    }

    static var kind: ProcessKind { .backfill }
    static var idle: Duration? { .seconds(10) }
    static var idempotent: Set<MethodName> { ["resume()", "halt()", "endHalt()"] }

    var state = State()
    /// It is not saved, so each instance begins slowly.
    @Transient private var pace: BackfillPace?

    /// Begins the backfill, or continues it after a pause. ``JobTable`` calls this whenever the members have changed, and
    /// all declare it.
    distributed func resume() async throws {
        guard !state.isDone, state.isHalted != true else { return }
        if context.timers.isEmpty { return try await step(at: context.clock.now) }
        // A new release may have removed what the timer has failed on.
        try changeScheduler { scheduler throws(HubError) in scheduler.endBackOff(ofTimer: "step") }
    }

    /// Makes no further calls, and keeps the cursor. The calls that were sent are still delivered.
    ///
    /// - Returns: `false` if all matches have been sent their calls already.
    distributed func halt() -> Bool {
        if state.hasMore { (state.hasMore, state.isHalted) = (false, true) }
        return state.isHalted == true
    }

    distributed func endHalt() async throws {
        if state.isHalted == true { (state.hasMore, state.isDone, state.isHalted) = (true, false, nil) }
        try await resume()
    }

    /// Handles the timer. It sets no new one while a member lacks the backfill, as after a rollback.
    distributed func step() async throws {
        let began = context.clock.now
        let table = try context.dependency(JobTable.self)
        guard state.isHalted != true, let backfill = table.backfills[key], try await table.isDeclaredByAll(key) else {
            return
        }
        if state.hasMore, state.cursor == nil {
            if let first = backfill.after, try await context.hub.standing(ofBackfill: first) != .clear {
                return try await step(at: began.advanced(by: Limits.backfillRetry))
            }
            try await backfill.work.checkLimit(in: context.hub)
        }
        let pending = context.pendingSends
        let fresh = pending.count { $0.lastError == nil }
        if fresh < pending.count { state.hasFailures = true }
        let letters = state.hasFailures && state.hasMore ? try await context.hub.deadLetters() : []
        var pace = self.pace ?? backfill.pace
        defer { self.pace = pace }
        let next = pace.step(
            hasMore: state.hasMore, fresh: fresh, failing: pending.count - fresh,
            givenUp: letters.count { $0.failed.sender == id }, isBusy: actorSystem.calls.admissions.watch.lacksProcessor
        )
        switch next {
        case .page:
            try await sendPage(of: backfill.work, size: pace.pageSize)
            try await step(at: began.advanced(by: pace.pause))
        case .wait(let time): try await step(at: began.advanced(by: time))
        case .finish:
            state.isDone = true
            actorSystem.calls.logger.notice(
                "a backfill is done", metadata: ["backfill": "\(Escaped(key))", "calls": "\(state.sent)"])
        }
    }

    private func step(at time: HubClock.Instant) async throws {
        // The first step runs several queries.
        try await schedule("step", at: time, deadline: Limits.queryDeadline * 4) { try await $0.step() }
    }

    private func sendPage<Work: BackfillWork>(of work: Work, size: Int) async throws {
        let hub = context.hub
        if state.cursor == nil { state.matches = await work.count(in: hub) }
        let page = try await work.page(of: size, after: state.cursor, in: hub)
        for key in page.items { try await send(to: hub[Work.Target.self, key], work.call) }
        state.cursor = page.next
        state.hasMore = page.next != nil
        state.sent += page.items.count
        // Each page may count the same unreadable entities again.
        state.unreadable = max(state.unreadable, page.unreadable)
    }
}
