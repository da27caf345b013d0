// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import HubWire

// Reports on the declared backfills, which `BackfillEntity` runs, and halts and resumes them.

extension Hub {
    func standing(ofBackfill name: String) async throws -> BackfillStanding {
        let id = ChildID(entity: name, of: .backfill)
        guard let saved = try await saved(backfill: name) else {
            return BackfillStanding(
                exists: await isDeclared(backfill: name), isDone: false, isHalted: false, failures: 0)
        }
        var failures = 0
        if saved.state.isDone {
            // A retry turns a letter into a send, and a failure turns it back. Read the letters on both sides.
            failures += try await deadLetters().count { $0.failed.sender.child == id }
            let box = try await runtime.handler.systemStates.savedSystemState(
                of: .deadLetters, within: Limits.callDeadline)
            failures += box.allSends.count { $0.sender == id }
            failures += try await deadLetters().count { $0.failed.sender.child == id }
        }
        return BackfillStanding(
            exists: true, isDone: saved.state.isDone, isHalted: saved.state.isHalted == true, failures: failures)
    }

    /// How far a declared backfill has come. Any node may ask.
    ///
    /// - Throws: ``HubError`` if no member declares it, or its progress cannot be read.
    public func progress(ofBackfill name: String) async throws -> BackfillProgress {
        guard await isDeclared(backfill: name) else { throw Self.undeclared(name) }
        return try await read(backfill: name, letters: deadLetters()).progress
    }

    /// Halts a declared backfill until ``resume(backfill:)``, also through deploys. It keeps its place.
    ///
    /// The calls that it has sent already are still delivered. A stop or an erasure of its entity does the same.
    ///
    /// - Returns: `false` if it has sent all its calls already, so that there is nothing to halt.
    /// - Throws: ``HubError`` if it is neither declared nor stored, and what a call throws.
    @discardableResult
    public func halt(backfill name: String) async throws -> Bool { try await entity(ofBackfill: name).halt() }

    /// Lets a halted backfill go on with the entities that it has not called.
    ///
    /// - Throws: as ``halt(backfill:)`` does.
    public func resume(backfill name: String) async throws { try await entity(ofBackfill: name).endHalt() }

    /// A stop would delete the backfill's place, and the next deploy would call every match again.
    func haltInsteadOfStop(backfill name: String) async throws(HubError) {
        do { try await halt(backfill: name) } catch {
            throw error as? HubError ?? HubError(.refused, "\(error)", outcome: .unknown)
        }
    }

    private func entity(ofBackfill name: String) async throws -> BackfillEntity {
        if await !isDeclared(backfill: name), try await saved(backfill: name) == nil { throw Self.undeclared(name) }
        return self[BackfillEntity.self, name]
    }

    package func isDeclared(backfill name: String) async -> Bool {
        if runtime.backfillNames.contains(name) { return true }
        return await runtime.inquiries.backfills(of: runtime.members).contains { $0.backfills.contains(name) }
    }

    private static func undeclared(_ name: String) -> HubError {
        HubError(.invalidConfiguration, "no member declares the backfill \"\(Escaped(name))\"", outcome: .notExecuted)
    }

    private func saved(backfill name: String) async throws -> (state: BackfillEntity.State, systemState: SystemState)? {
        guard let saved = try await savedContents(of: ChildID(entity: name, of: .backfill)), let own = saved.state
        else {
            return nil
        }
        return (try runtime.calls.stateCodec.decode(BackfillEntity.State.self, from: own.bytes), saved.systemState)
    }

    /// The status of every backfill that any member declares, as that of a job. Wakes no backfill's entity.
    func backfills() async -> [JobStatus] {
        let members = await runtime.inquiries.backfills(of: runtime.members)
        let names = Set(members.flatMap(\.backfills))
        if names.isEmpty { return [] }
        let read = await runtime.calls.deadlines.within(ObservationLimits.timeout) { () -> [JobStatus] in
            let letters = try await self.deadLetters()
            var all: [JobStatus] = []
            for name in names {
                let (progress, failure) = try await self.read(backfill: name, letters: letters)
                let lacking = progress.isDone ? [] : BackfillPace.members(lacking: name, among: members)
                var wait = lacking.isEmpty ? "" : "; it waits, since it is not declared on "
                wait += lacking.map(\.rawValue).joined(separator: ", ")
                if progress.matches == nil, progress.calls == 0, !progress.isDone, !progress.isHalted,
                    let first = (try? self.runtime.environment.dependency(JobTable.self))?.backfills[name]?.after,
                    case let standing = try await self.standing(ofBackfill: first), standing != .clear
                {
                    wait += "; it waits for \(first), which is \(standing)"
                }
                var status = JobStatus(name: name)
                status.progress = "\(progress)\(wait)"
                (status.isDone, status.isHalted) = (progress.isDone, progress.isHalted)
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
        guard let saved = try await saved(backfill: name) else { return (progress, nil) }
        let state = saved.state
        let pending = saved.systemState.allSends.filter { !$0.receiver.kind.isSystem }.map(PendingSend.init)
        progress.matches = state.matches
        progress.calls = state.sent - pending.count
        progress.unreadable = state.unreadable
        progress.isHalted = state.isHalted == true
        progress.isDone = state.isDone && !progress.isHalted
        for letter in letters where letter.failed.sender.child == id {
            let send = letter.failed.send
            progress.add(failure: send.lastError ?? "", of: send.receiver.child.entityName?.key ?? "")
        }
        if !progress.isHalted, let error = saved.systemState.allTimers.first.flatMap({ ScheduledTimer($0).lastError }) {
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
