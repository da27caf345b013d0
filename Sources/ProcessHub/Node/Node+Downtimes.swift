// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

// A call waits while its process restarts, but fails at once if the process will not run before its deadline. The
// registry says only where and how often a process has failed. So the caller's node asks that host for the failure and
// the time of the next try, and keeps the answer for a moment. ``Downtime`` decides.

/// What a host knows about a process that has failed there.
struct DowntimeReport: Codable, Sendable {
    /// Why its starts fail, if the host's release cannot read its state or its arguments.
    var unreadable: String?
    var lastFailure: String?
    /// The nanoseconds until its next try, if it waits for one after a failure of its own.
    var wait: Int64?
}

/// A node's cache of the hosts' reports.
struct KnownDowntimes {
    fileprivate struct Entry {
        /// The try that the report is about.
        let host: FailedHost
        /// `nil` until the host has answered, or has failed to.
        var answer: (report: DowntimeReport, time: Instant)?
    }

    fileprivate var entries: [ProcessID: Entry] = [:]
    /// The questions still to be asked. A member has a list for as long as a task works through it.
    fileprivate var unasked: [NodeName: [(id: ProcessID, host: FailedHost)]] = [:]

    mutating func forgetAnswers() { entries = entries.filter { $0.value.answer == nil } }
}

extension Node {
    func refusal(of call: RemoteCall, toFailed entry: RegistryEntry) -> HubError? {
        if entry.failedOn?.stage == .stopping {
            // A send waits, because the stop may yet be given up.
            if call.once?.awaitsCommit == true { return nil }
            return HubError(
                .processStopped, "\(call.place): the process has ended with its ancestor", outcome: .notExecuted)
        }
        guard let host = entry.failedOn,
            let (report, time) = answer(about: ProcessID(hub: call.id.hub, child: entry.id), from: host)
        else { return nil }
        if let why = report.unreadable {
            let text = "\(call.place): the process could not start: \(entry.id) on \(host.node): \(why)"
            return HubError(.startFailed, text, outcome: .notExecuted)
        }
        let wait = report.wait.map { Duration.nanoseconds($0) }
        let downtime = entry.hasGivenUp ? Downtime.gaveUp : wait.map { .until(time.advanced(by: $0)) }
        guard let code = downtime?.refusal(ofCallUntil: call.deadline, isKept: call.once?.awaitsCommit == true) else {
            return nil
        }
        let count = entry.failures == 1 ? "once" : "\(entry.failures) times"
        let next =
            code == .gaveUp
            ? "It has given up: remove the cause, and then use hub.restart or phub restart"
            : "Its next try is in \(Double((report.wait ?? 0) / 100_000_000) / 10) s, after the call's deadline"
        let failure = "the process has failed \(count) on \(host.node)" + (report.lastFailure.map { ": \($0)" } ?? "")
        return HubError(code, "\(call.place): \(failure). \(next)", outcome: .notExecuted)
    }

    /// Returns the cached answer. If there is none, it asks the host in the background.
    private func answer(about id: ProcessID, from host: FailedHost) -> (report: DowntimeReport, time: Instant)? {
        let (entry, asks) = downtimes.withLock { known -> (KnownDowntimes.Entry?, Bool) in
            if let entry = known.entries[id], entry.host == host { return (entry, false) }
            known.entries[id] = KnownDowntimes.Entry(host: host)
            defer { known.unasked[host.node, default: []].append((id, host)) }
            return (nil, known.unasked[host.node] == nil)
        }
        // The task ends when no question is left.
        if asks {
            Task.detached { while let next = self.nextQuestions(to: host.node) { await self.ask(host.node, next) } }
        }
        return entry?.answer
    }

    /// Removes the next batch from `unasked`; `nil` if there is none, and the asking task must end.
    private func nextQuestions(to member: NodeName) -> [(id: ProcessID, host: FailedHost)]? {
        downtimes.withLock { known in
            let batch = Array(known.unasked[member]?.suffix(Limits.downtimeInquiry.processes) ?? [])
            known.unasked[member]?.removeLast(batch.count)
            if batch.isEmpty { known.unasked[member] = nil }
            return batch.isEmpty ? nil : batch
        }
    }

    /// Asks a member, caches its answers for a while, and notifies the waiting calls.
    private func ask(_ member: NodeName, _ questions: [(id: ProcessID, host: FailedHost)]) async {
        let ids = questions.map(\.id)
        let time = Clock.elapsed()
        var reports: [DowntimeReport] = []
        do {
            reports = try await ask(member, .downtimes(ids))
        } catch  where error.outcome == .notExecuted {
            let reasons: [String?]? = try? await ask(member, .unreadable(ids))
            reports = reasons?.map { DowntimeReport(unreadable: $0) } ?? []
        } catch {}  // The member is silent, so only the registry is known.
        downtimes.withLock { [reports] known in
            for (index, (id, host)) in questions.enumerated() where known.entries[id]?.host == host {
                known.entries[id]?.answer = (index < reports.count ? reports[index] : DowntimeReport(), time)
            }
        }
        for id in ids { calls.sender.changed(id) }
        // When the answers expire, wake the calls that still wait, so that they ask again.
        let forget: @Sendable () -> Void = { [weak self] in
            self?.downtimes.withLock { known in
                for (id, host) in questions where known.entries[id]?.host == host { known.entries[id] = nil }
            }
            for id in ids { self?.calls.sender.changed(id) }
        }
        _ = calls.deadlines.add(.action(forget), at: Clock.elapsed().advanced(by: Limits.downtimeInquiry.lifetime))
    }

    /// Answers a member that asks why a process is down here.
    func downtimeReport(of id: ProcessID) -> DowntimeReport {
        guard restarts(of: id)?.failures ?? 0 > 0 else { return DowntimeReport() }
        var report = calls.observatory.memory.withLock {
            DowntimeReport(unreadable: $0.unreadable[id], lastFailure: $0.failures[id]?.error)
        }
        if case .until(let next)? = (components[id.hub] as? HubRuntime)?.driver.inspect({ $0.downtime(of: id.child) }) {
            report.wait = Clock.elapsed().duration(to: max(next, .zero)).wholeNanoseconds
        }
        return report
    }
}
