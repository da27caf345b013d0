// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

// How a node answers an ``Inquiry``, a member's request on behalf of an operator, from its local data alone.

extension Node {
    private var observatory: Observatory { calls.observatory }

    /// Carries out an inquiry on this node.
    ///
    /// - Returns: the encoded answer.
    func answer(_ inquiry: Inquiry) async throws(HubError) -> [UInt8] {
        switch inquiry {
        case .report: return try encoded(report)
        case .samples(let time, let until):
            var samples = sampler.samples(after: time, besides: members).filter { $0.time <= until ?? .max }
            // Drop the oldest samples until the answer fits into a frame.
            while true {
                let bytes = try encoded(samples)
                if bytes.count <= Limits.framedResultBytes { return bytes }
                samples.removeFirst(samples.count / 4 + 1)
            }
        case .past(let id, let hasEvents):
            let (failure, events) = observatory.memory.withLock { memory in
                (
                    memory.failures[id],
                    hasEvents ? memory.events.history(of: id.child.rawValue, in: id.hub.rawValue) : []
                )
            }
            let stall = (components[id.hub] as? HubRuntime)?.stalls(of: [id.child]).first
            return try encoded(ProcessPast(failure: failure.map { describe($0, of: id) }, events: events, stall: stall))
        case .cordon(let isOn):
            guard view != nil, setCordon({ $0.asked = isOn ? .closed : .open }) else {
                throw HubError(.nodeNotRunning, "the node is still joining its cluster", outcome: .notExecuted)
            }
            return try encoded(true)
        case .drain(let seconds, let listing): return try encoded(try await drain(seconds: seconds, listing: listing))
        case .dismiss(let dead):
            return try encoded(observatory.memory.withLock { $0.dead.removeValue(forKey: dead) != nil })
        case .unlisted(let hub, let query): return try encoded(query.page(of: hub, in: calls.table))
        case .counts:
            return try encoded(
                Dictionary(uniqueKeysWithValues: (childCounts.running[name] ?? [:]).map { ($0.rawValue, $1) }))
        case .unreadable(let ids): return try encoded(ids.map { downtimeReport(of: $0).unreadable })
        case .downtimes(let ids): return try encoded(ids.map(downtimeReport))
        case .due(let hub): return try encoded(await (components[hub] as? HubRuntime)?.timers.nextDue() ?? [:])
        case .signingKey(let hub):
            return try encoded([await (components[hub] as? HubRuntime)?.signingKeys.knownKey()].compactMap(\.self))
        case .failingWork(let entries):
            observatory.failingWork.withLock { for entry in entries { $0.update(entry) } }
            return try encoded(true)
        case .keep(let sample, let source, let releases):
            observatory.learn(releases ?? [])
            _ = sampler.keep([sample], of: source, as: name)
            return []
        case .keepAll(let samples, let source, let releases):
            observatory.learn(releases ?? [])
            return try encoded(sampler.keep(samples, of: source, as: name))
        }
    }

    private func encoded(_ answer: some Encodable) throws(HubError) -> [UInt8] {
        do {
            return try codec.encode(answer)
        } catch {
            throw HubError(.unencodableResult, "\(error)", outcome: .executed)
        }
    }

    private func drain(seconds: Double, listing: Int) async throws(HubError) -> DrainSummary {
        guard seconds > 0, seconds <= 86_400, listing >= 0 else {
            throw HubError(.invalidConfiguration, "a drain cannot take \(seconds) s", outcome: .notExecuted)
        }
        let receipt = try await drain(deadline: .seconds(seconds))
        let failed = receipt.failed.prefix(listing).map {
            DrainSummary.Failure(hub: $0.hub.rawValue, id: $0.child.rawValue, why: $0.why)
        }
        return DrainSummary(
            moved: receipt.moved.count, left: receipt.failed.count, failed: failed, overruled: receipt.overruled.count)
    }

    /// The members that this node saw die, and that have neither returned nor been dismissed.
    package var deadMembers: [DeadNode] { observatory.memory.withLock { Array($0.dead.values) } }

    /// This node's load, failures and recent events, for the dashboard. Each list is cut to a limit.
    private var report: NodeReport {
        let failing = failing
        let loads = loads
        let store = storeLag
        // The members' counts are added up, so a process that has moved on counts only for its new host.
        var troubled = Set(failing.map(\.id).filter { restarts(of: $0) != nil })
        var stalls = [ProcessStall]()
        for hub in hubs {
            let stalled = hub.runtime.stalledChildren.sorted()
            troubled.formUnion(stalled.map { ProcessID(hub: hub.id, child: $0) })
            stalls += hub.runtime.stalls(
                of: Array(stalled.prefix(max(0, ObservationLimits.shownFailures - stalls.count))))
        }
        let work = FailingWork.shown(failingWork)
        return NodeReport(
            cores: cores, memoryBytes: Int(clamping: MachineMemory.used), storeLag: store.seconds,
            storeFault: store.fault, isPartitioned: hubs.contains(where: \.isPartitioned), dead: deadMembers,
            failing: failing.prefix(ObservationLimits.shownFailures).map { describe($0.failure, of: $0.id) },
            failingCount: troubled.count,
            // A load's `weight` combines its call rate with the time for which the process was busy.
            busiest: Array(
                loads.filter { $0.weight > 0 }.sorted { $0.weight > $1.weight }.prefix(ObservationLimits.ranked)),
            queues: Array(
                loads.filter { $0.waiting > 0 }.sorted { $0.waiting > $1.waiting }.prefix(ObservationLimits.ranked)),
            events: observatory.memory.withLock { $0.events.recent }, stalled: stalls,
            orphans: Array(hubs.flatMap(\.runtime.releases.refusedKinds).prefix(ObservationLimits.shownFailures)),
            activities: activities, overloads: calls.admissions.watch.current, strangers: nonMembers,
            methods: observatory.methods.withLock { $0 }.loads, releases: observatory.releases,
            failingWork: work.shown, moreFailingWork: work.more,
            gateway: EndpointLoad.ranked(observatory.endpoints.withLock { $0 }.map(\.load)),
            bulkWork: observatory.bulkWork, badRequests: observatory.badRequests)
    }

    private var nonMembers: [String] {
        let names = Set(hubs.flatMap { hub in hub.runtime.driver.inspect { $0.nonMembers } })
        return names.sorted().prefix(ObservationLimits.shownFailures).map(\.rawValue)
    }

    /// By hub, the statistics of the activity types (calls to external systems) that were used on this node.
    private var activities: [String: [ActivityLoad]] {
        hubs.reduce(into: [:]) { all, hub in
            for var load in hub.activityLoads
            where load.running + load.waiting + load.succeeded + load.failed > 0 || load.postponed != nil {
                load.lastError = load.lastError?.capped(bytes: ObservationLimits.errorBytes)
                all[hub.id.rawValue, default: []].append(load)
            }
        }
    }

    /// Brings the gauges of activities up to date.
    package func measureActivities() {
        for hub in hubs { for load in hub.activityLoads { Meters.show(load, in: hub.id.rawValue) } }
    }

    /// The processes that are down after a failure here, or failed a moment ago, the latest first.
    private var failing: [(id: ProcessID, failure: Observatory.Failure)] {
        let lately = Observatory.now - ObservationLimits.failingMilliseconds
        return observatory.memory.withLock { $0.failures }.filter { id, failure in
            guard let entry = calls.table.registryEntry(id) else { return false }
            return failure.time > lately || (entry.host == nil && entry.failures > 0)
        }
        .map { (id: $0.key, failure: $0.value) }.sorted { $0.failure.time > $1.failure.time }
    }

    /// See ``HubMachine/restarts(of:)``.
    func restarts(of id: ProcessID) -> (failures: Int, next: Instant?)? {
        (components[id.hub] as? HubRuntime)?.driver.inspect { $0.restarts(of: id.child) }
    }

    /// Combines a failure with the number of failed starts, and the time of the next restart.
    private func describe(_ failure: Observatory.Failure, of id: ProcessID) -> ProcessFailure {
        let restarts = restarts(of: id)
        // A process that has given up has a restart time in the far future, which is not shown.
        let wait = restarts?.next.flatMap { next -> Duration? in
            let now = Clock.elapsed()
            return now < next && next < now.advanced(by: .seconds(365 * 86_400)) ? now.duration(to: next) : nil
        }
        return ProcessFailure(
            hub: id.hub.rawValue, id: id.child.rawValue, node: name.rawValue, error: failure.error, time: failure.time,
            count: max(1, restarts?.failures ?? 0),
            retry: wait.map { Observatory.now + $0.wholeNanoseconds / 1_000_000 })
    }

    /// The processes that were called lately or were seen with a queue.
    private var loads: [ProcessLoad] {
        var (loads, start) = observatory.loads.withLock { ($0.loads, $0.start) }
        for id in calls.server.watch.queued where loads[id] == nil { loads[id] = LoadTable.Load() }
        let seconds = max(1, Double(Clock.elapsedNanoseconds() - start) / 1e9)
        return loads.compactMap { id, load in
            guard !id.child.isSystem, let instance = calls.table.instance(id) else { return nil }
            // The fraction of the time spent in calls. A long call is counted in full when it ends, so cap the fraction
            // at 1 unless the kind runs calls concurrently.
            let busy = min(Double(load.nanoseconds) / 1e9 / seconds, instance.kind.isConcurrent ? .infinity : 1)
            return ProcessLoad(
                hub: instance.owner.visibleHub.rawValue, id: id.child.rawValue, kind: instance.kind.kind.rawValue,
                node: name.rawValue, callsPerSecond: Double(load.calls) / seconds,
                busy: busy, waiting: instance.readMailbox { $0.waitingCount })
        }
    }
}
