// SPDX-License-Identifier: Apache-2.0

internal import Hummingbird
internal import HummingbirdCore
internal import ProcessHub

/// Routes that ask all members, so that any node can say what is wrong in the cluster.
struct OverviewRoutes: Sendable {
    let hubs: KnownHubs

    private var node: Node { hubs.node }

    var all: [AdminRoute] {
        [
            .get("/v1/overview") { .json(await overview(for: $0.access)) },
            .get("/v1/timers", query: ["hub"]) { .json(await TimersAnswer(of: try hubs.named($0.hub()))) },
            .get("/v1/graphs", query: ["since"]) { .json(await GraphsAnswer(of: node, since: try since($0))) },
            .get("/v1/processes/{id}/history", query: ["hub", "id"]) { request in
                // A stopped or sleeping process has events too, and its hub is not known, so ask each hub.
                var events: [PastEvent] = []
                for hub in try hubs.named(request.hub()) { events += await hub.history(of: try request.id()) }
                return .json(HistoryAnswer(events: events.shown))
            },
        ]
    }

    private func since(_ request: AdminRequest) throws -> Int64? {
        guard let text = request["since"] else { return nil }
        guard let time = ShownTime.milliseconds(text) else {
            throw AdminFault.bad("\"since\" must be a time such as 2030-01-31T12:00:00Z")
        }
        return time
    }

    /// Collects a report from each member, and merges them.
    private func overview(for access: AdminAccess?) async -> OverviewAnswer {
        async let stuck = node.hubs.stuckSends()
        async let letters = node.hubs.countDeadLetters()
        async let counted = node.countChildren()
        async let jobs = JobsAnswer(of: node.hubs)
        let reports = await node.reports()
        let all = reports.sorted { $0.key < $1.key }.map(\.value)
        let counts = await counted
        // A stalled entity may be known only to its host. Add it to the registry, so that `failing` can look it up.
        for hub in node.hubs {
            let stalled = all.flatMap { $0.stalled ?? [] }.filter { $0.hub == hub.id.rawValue }
            await hub.register(stalled.prefix(ObservationLimits.shownFailures).map { ChildID($0.id) })
        }
        let (living, dead) = node.shownMembers(counts, dead: all.flatMap(\.dead))
        let failing = failing(all.flatMap(\.failing), all.flatMap { $0.stalled ?? [] })
        let deploys = ReleaseStart.deploys(among: all.flatMap { $0.releases ?? [] })
        let events = all.flatMap(\.events)
        let failingWork: [FailingWork] = all.flatMap { $0.failingWork ?? [] }
        let work = FailingWork.shown(await jobs.failing + failingWork)
        let reportedCount: Int = all.reduce(0) { $0 &+ $1.failingCount }
        return OverviewAnswer(
            cluster: node.clusterName.rawValue, time: ShownTime.now, access: access?.rawValue,
            nodes: living.map { $0.with(reports[NodeName($0.name)]) }, dead: dead, failing: failing,
            failingCount: max(failing.count, counts.failing, reportedCount),
            quarantines: node.hubs.flatMap { hub in
                hub.quarantinesOfMembers.suffix(ObservationLimits.shownFailures).map {
                    ShownQuarantine(
                        hub: hub.id.rawValue, kind: $0.kind.rawValue, id: $0.child?.rawValue, why: $0.reason)
                }
            },
            busiest: Array(all.flatMap(\.busiest).sorted { $0.weight > $1.weight }.prefix(ObservationLimits.ranked)),
            queues: Array(all.flatMap(\.queues).sorted { $0.waiting > $1.waiting }.prefix(ObservationLimits.ranked)),
            crashCosts: node.hubs.flatMap { hub in
                hub.kinds.map { "\($0) in hub \(hub.id) loses \(hub.crashCost(of: $0))." }
            },
            events: (events + deploys).shown,
            stuckSends: await stuck.sends.prefix(ObservationLimits.shownFailures).map { ShownStuckSend($1, in: $0.id) },
            orphans: Array(Set(all.flatMap { $0.orphans ?? [] }).sorted().prefix(ObservationLimits.shownFailures)),
            deadLetterCount: await letters,
            activities: ShownActivityLoad.all(
                in: all.compactMap(\.activities), at: HubClock().now.since1970.wholeNanoseconds / 1_000_000),
            methods: MethodLoad.ranked(all.flatMap { $0.methods ?? [] }),
            deploys: deploys.map { ShownDeploy(release: $0.detail ?? "", time: ShownTime.text($0.time)) },
            failingWork: work.shown.map {
                $0.with(text: $0.sort == "state" ? ErrorText.shown($0.text) : ErrorText.afterColon($0.text))
            }, moreFailingWork: all.reduce(work.more) { $0 &+ ($1.moreFailingWork ?? 0) },
            isWorkKnown: living.allSatisfy { reports[NodeName($0.name)]?.failingWork != nil },
            gateway: EndpointLoad.ranked(all.flatMap { $0.gateway ?? [] }),
            progress: await jobs.progress
                + reports.sorted { $0.key < $1.key }.flatMap { node, report in
                    (report.bulkWork ?? []).map { ShownProgress($0, on: node) }
                },
            badRequests: BadRequest.latest(all.flatMap { $0.badRequests ?? [] }).map {
                ShownBadRequest(
                    hub: $0.hub, name: $0.name, text: $0.text, count: $0.count, time: ShownTime.text($0.time))
            })
    }

    /// The processes whose failures or stalls the members report, and those that are down or quarantined without a
    /// report.
    private func failing(_ reported: [ProcessFailure], _ stalled: [ProcessStall]) -> [ShownProcess] {
        let failing = node.hubs.flatMap { hub in
            let own = reported.filter { $0.hub == hub.id.rawValue }.map { (ChildID($0.id), $0) }
            let last = Dictionary(own) { $0.time > $1.time ? $0 : $1 }
            let down = hub.failingChildren(atMost: ObservationLimits.shownFailures).map(\.id)
            // A quarantined process may have an instance, which only keeps its state.
            let held = hub.quarantinesOfMembers.compactMap(\.child).suffix(ObservationLimits.shownFailures)
            let stalls = Dictionary(grouping: stalled.filter { $0.hub == hub.id.rawValue }) { ChildID($0.id) }
            let ids: Set<ChildID> = Set(last.keys).union(down).union(held).union(stalls.keys)
            return ids.compactMap(hub.knownChild).map { entry in
                ShownProcess(entry, in: hub.id).with(last[entry.id], stalls[entry.id]?.first, in: hub)
            }
        }
        // Processes with a known cause come first, and among them those with the most failures.
        func rank(_ process: ShownProcess) -> (Int, Int, String) {
            let hasCause: Bool = process.failure != nil || process.held != nil || process.stalled != nil
            let failures: Int = process.failure?.count ?? 0
            return (hasCause ? 0 : 1, -failures, process.id)
        }
        return Array(failing.sorted { rank($0) < rank($1) }.prefix(ObservationLimits.shownFailures))
    }
}

extension Node {
    /// The members, and the dead nodes whose names no later incarnation has taken.
    func shownMembers(_ counts: ChildCounts, dead: [DeadNode]) -> (living: [ShownNode], dead: [ShownDeadNode]) {
        // A dead node stays in the view for a moment.
        let living = members.filter { member in
            member.name == name || !dead.contains { $0.incarnation == "\(member.incarnation)" }
        }
        let missed = dead.filter { one in !living.contains { $0.name.rawValue == one.name } }
        // Keep the first report of the same death, but the latest of different deaths.
        let last = Dictionary(missed.map { ($0.name, $0) }) { (one: DeadNode, other: DeadNode) -> DeadNode in
            let (isEarlier, isSameDeath): (Bool, Bool) = (one.time < other.time, one.incarnation == other.incarnation)
            return isEarlier == isSameDeath ? one : other
        }
        return (
            living.map { ShownNode($0, counts.running[$0.name] ?? [:], isSelf: $0.name == name) },
            last.sorted { $0.key < $1.key }.map { ShownDeadNode(name: $0, time: ShownTime.text($1.time), why: $1.why) }
        )
    }
}

extension ShownNode {
    fileprivate func with(_ report: NodeReport?) -> ShownNode {
        var node = self
        node.isAnswering = report != nil
        node.health = report.map {
            ShownHealth(
                cores: $0.cores, memoryBytes: $0.memoryBytes, storeLag: $0.storeLag,
                storeFault: $0.storeFault.map(ErrorText.shown),
                isPartitioned: $0.isPartitioned, overloads: $0.overloads, strangers: $0.strangers)
        }
        return node
    }
}

extension ShownProcess {
    /// Adds the last failure, the stall, and any back-off or quarantine after a trap.
    func with(_ failure: ProcessFailure?, _ stall: ProcessStall?, in hub: Hub) -> ShownProcess {
        var process = self
        process.failure = failure.map(ShownFailure.init)
        if let hold = hub.penalty(of: ChildID(id), ProcessKind(kind)) {
            process.held = hold.reason
            process.isQuarantined = hold.isQuarantine
            process.failure?.retry = nil
        } else {
            process.stalled = stall.map { ErrorText.afterColon($0.text) }
        }
        return process
    }

    /// Adds all that a listing leaves out.
    func detailed(in hub: Hub) async -> ShownProcess {
        async let pending = pending(in: hub)
        async let lastSave = hub.lastSave(of: ChildID(id))
        let (failure, stall) = await hub.trouble(of: ChildID(id))
        var process = with(failure, stall, in: hub)
        process.replicas = hub.instances(of: ChildID(id)).map {
            ShownReplica(node: $0.node.rawValue, role: "\($0.role)")
        }
        if case let children = hub.knownChildren(of: ChildID(id)), !children.isEmpty {
            process.children = children.map(\.id).sorted().prefix(AdminLimits.pageLength).map(\.rawValue)
            process.childCount = children.count
        }
        if let labels = hub.specification(of: ChildID(id))?.requires, !labels.isEmpty { process.requires = labels }
        (process.pending, process.pendingFault) = await pending
        process.lastSaved = await lastSave.map(ShownTime.text)
        return process
    }

    private func pending(in hub: Hub) async -> (ShownPending?, fault: String?) {
        // Timers and sends are part of the state, so only an instance or a store can report them.
        guard node != nil || state == .asleep || isQuarantined == true else {
            return (nil, "it has no instance at the moment")
        }
        do {
            return (ShownPending(try await hub.pending(of: ChildID(id), deadline: ObservationLimits.timeout)), nil)
        } catch {
            return (nil, ErrorText.shown(AdminFault(error).message))
        }
    }
}
