// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Runs a backfill in the caller's task, and reports on the declared ones, which `BackfillEntity` runs.

extension Hub {
    /// Runs a backfill that the configuration does not declare, and returns when it has called all matches.
    ///
    /// It runs in the calling task, so a crash or a cancellation ends it. Run it again then. Each call has the backfill's
    /// name as its idempotency key, so entities skip the repeat for as long as they remember keys: a day by default.
    ///
    /// - Parameters:
    ///   - backfill: the query and the call.
    ///   - isolation: the actor on which `progress` runs: the caller's.
    ///   - progress: is told after each page of calls.
    /// - Throws: ``BackfillFailure`` at the end if any call has failed. ``HubError`` if the backfill is invalid or
    ///   declared, or its query fails.
    @discardableResult
    public func run(
        _ backfill: Backfill, isolation: isolated (any Actor)? = #isolation,
        progress: (BackfillProgress) -> Void = { _ in }
    ) async throws -> BackfillProgress {
        try backfill.check(in: self) {
            runtime.backfillNames.contains(backfill.name) ? "it is declared, and so runs by itself" : nil
        }
        var done = BackfillProgress()
        done.matches = await backfill.work.count(in: self)
        var cursor: QueryCursor?
        var pace = backfill.pace
        while !done.isDone {
            while node.calls.admissions.watch.lacksProcessor { try await Task.sleep(for: pace.pause) }
            let next = ContinuousClock.now + pace.pause
            let page = try await backfill.work.page(of: pace.pageSize, after: cursor, in: self)
            let failures = await call(page.items, of: backfill)
            try Task.checkCancellation()
            for (key, error) in failures { done.add(failure: error, of: key) }
            done.calls += page.items.count
            done.unreadable = max(done.unreadable, page.unreadable)
            done.isDone = page.next == nil
            cursor = page.next
            pace.adapt(isLate: .now > next)
            progress(done)
            if !done.isDone { try await Task.sleep(until: next) }
        }
        guard done.failed == 0 else { throw BackfillFailure(progress: done) }
        return done
    }

    /// Calls the entities, as many at a time as a process sends to, and returns the keys and errors of those that failed.
    private func call(_ keys: [String], of backfill: Backfill) async -> [(String, String)] {
        await withTaskGroup(of: (String, String)?.self) { group in
            var failures: [(String, String)] = []
            for (index, key) in keys.enumerated() {
                if index >= Limits.sendsUnderWay, case let failure?? = await group.next() { failures.append(failure) }
                group.addTask { await self.failure(ofCalling: key, in: backfill).map { (key, $0) } }
            }
            for await case let failure? in group { failures.append(failure) }
            return failures
        }
    }

    /// Calls one entity, again if the call did not reach its method, and returns the error that remains.
    private func failure(ofCalling key: String, in backfill: Backfill) async -> String? {
        var attempts = 0
        while true {
            attempts += 1
            do {
                try await withIdempotencyKey("backfill \(backfill.name)") {
                    try await backfill.work.callEntity(key, in: self)
                }
                return nil
            } catch let error as HubError {
                if error.code == .replyGone { return nil }
                guard error.code.passes, attempts < Limits.backfillRetry.attempts,
                    (try? await Task.sleep(for: Limits.backfillRetry.pause)) != nil
                else { return "\(error)" }
            } catch {
                return "\(error)"
            }
        }
    }

    /// How far a declared backfill has come. Any node may ask.
    ///
    /// - Throws: ``HubError`` if no member declares it, or its progress cannot be read.
    public func progress(ofBackfill name: String) async throws -> BackfillProgress {
        guard await runtime.backfills(of: runtime.members).contains(where: { $0.backfills.contains(name) }) else {
            let why = "no member declares the backfill \"\(Escaped(name))\""
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
        return try await read(backfill: name, letters: deadLetters()).progress
    }

    /// The status of every backfill that any member declares, as that of a job. Wakes no backfill's entity.
    func backfills() async -> [JobStatus] {
        let members = await runtime.backfills(of: runtime.members)
        let names = Set(members.flatMap(\.backfills))
        if names.isEmpty { return [] }
        let read = await runtime.calls.deadlines.within(ObservationLimits.timeout) { () -> [JobStatus] in
            let letters = try await self.deadLetters()
            var all: [JobStatus] = []
            for name in names {
                let (progress, failure) = try await self.read(backfill: name, letters: letters)
                let lacking = progress.isDone ? [] : BackfillPace.members(lacking: name, among: members)
                let wait = lacking.isEmpty ? "" : "; it waits, since it is not declared on "
                var status = JobStatus(name: name)
                status.progress = "\(progress)\(wait)\(lacking.map(\.rawValue).joined(separator: ", "))"
                status.failure = failure
                all.append(status)
            }
            return all
        }
        if case .success(let all)? = read { return all }
        return names.map { JobStatus(name: $0, failure: "its progress cannot be read now", progress: "not known") }
    }

    /// Reads a backfill's saved progress, and why it counts as failing.
    private func read(backfill name: String, letters: [DeadLetter]) async throws -> (
        progress: BackfillProgress, failure: String?
    ) {
        let id = ChildID(entity: name, of: .backfill)
        var progress = BackfillProgress()
        guard let saved = try await savedContents(of: id), let own = saved.state else { return (progress, nil) }
        let state = try runtime.calls.stateCodec.decode(BackfillEntity.State.self, from: own.bytes)
        let pending = saved.systemState.allSends.filter { !$0.receiver.kind.isSystem }.map(PendingSend.init)
        progress.matches = state.matches
        progress.calls = state.sent - pending.count
        progress.unreadable = state.unreadable
        progress.isDone = state.isDone
        for letter in letters where letter.failed.sender.child == id {
            let send = letter.failed.send
            progress.add(failure: send.lastError ?? "", of: send.receiver.child.entityName?.key ?? "")
        }
        if let error = saved.systemState.allTimers.first.flatMap({ ScheduledTimer($0).lastError }) {
            return (progress, "it cannot go on: \(error)")
        }
        let isPaused = state.hasMore && pending.count + progress.failed >= Limits.backfillFailures
        if let (key, error) = progress.errors.min(by: { $0.key < $1.key }) {
            let pause = isPaused ? "it pauses until you retry or discard its dead letters: " : ""
            return (
                progress, "\(pause)\(progress.failed) of its calls failed for good, such as that to \(key): \(error)"
            )
        }
        guard let call = pending.first(where: { $0.failures > 0 }) else { return (progress, nil) }
        let pause = isPaused ? "it pauses until its calls succeed: " : ""
        return (progress, "\(pause)the call to \(call.receiver.child) throws, and is repeated: \(call.lastError ?? "")")
    }
}

extension HubError.Code {
    /// Whether an error with this code is likely to go away by itself.
    fileprivate var passes: Bool { [.overloaded, .deadlineExceeded, .notStored, .partitioned, .stale].contains(self) }
}
