// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubAdmin
internal import ProcessHub
internal import phubSupport

/// The table of `phub top`: each node with its process counts by kind, and warnings about dead or unhealthy nodes.
struct TopTable {
    let nodes: [ShownNode]
    var dead: [ShownDeadNode] = []
    /// The time on the node that was asked.
    var now: String?
    let style: TextStyle

    var lines: [String] {
        let kinds = Set(nodes.flatMap(\.kinds.keys)).sorted().prefix(8)
        let hasHealth = nodes.contains { $0.health != nil }
        let header =
            ["node", "service", "zone", "version", "weight", "processes"] + (hasHealth ? ["cpu", "memory"] : [])
        let rows = nodes.map { node in
            let health = node.health.map { [percent($0.cores), "\($0.memoryBytes >> 20) MB"] } ?? ["-", "-"]
            let facts = [node.name, node.service, node.zone ?? "-", node.version ?? "-", "\(node.weight)"]
            let counts = kinds.map { grouped(Int64(node.kinds[$0] ?? 0)) }
            return facts + [grouped(Int64(node.processes))] + (hasHealth ? health : []) + counts
        }
        let table = aligned(([header + kinds] + rows).map { $0.map(\.escaped) }) { $0 >= 4 }
        let services: [String?] = [nil] + nodes.map(\.service)
        let body: [String] = zip(table, services).map { line, service in
            service == nil ? style.bold(line) : service == "inService" ? line : style.red(line)
        }
        let all = nodes.reduce(0) { $0 + $1.processes }
        return body + (strangers + alarms).map { style.red($0.escaped) } + [
            "processes on all nodes: \(grouped(Int64(all)))"
        ]
    }

    var hasAlarms: Bool { !strangers.isEmpty || !alarms.isEmpty }

    /// A warning about nodes that use the same store but are not members.
    private var strangers: [String] {
        let names = Set(nodes.flatMap { $0.health?.strangers ?? [] }).sorted().joined(separator: ", ")
        return names.isEmpty ? [] : ["another cluster uses this store, or the network is split: \(names)"]
    }

    /// A warning for each dead node, and the most serious problem of each living one.
    private var alarms: [String] {
        dead.map { "\($0.name) is DEAD, since \(ShownTime.distance(of: $0.time, from: now)): \($0.why)" }
            + nodes.compactMap { node in
                if node.isAnswering == false {
                    return "\(node.name) does not answer: it may be stalled"
                }
                if node.health?.isPartitioned == true { return "\(node.name) has no quorum and runs no processes" }
                if let fault = node.health?.storeFault { return "\(node.name) cannot write to its store: \(fault)" }
                if let overloads = node.health?.overloads, !overloads.isEmpty {
                    return "\(node.name) refuses calls: \(overloads.map(\.text).joined(separator: "; "))"
                }
                guard let lag = node.health?.storeLag, lag >= 1 else { return nil }
                return "the store of \(node.name) is \(String(format: "%.0f", lag)) s behind"
            }
    }
}

/// The processes that fail, are busy or have a queue, and the work that is stuck or given up, as text.
struct TroubleTable {
    let overview: OverviewAnswer
    let style: TextStyle

    var lines: [String] {
        let troubles = [orphans, failing, failingWork, stuck, letters].flatMap(\.self)
        return [
            troubles.isEmpty ? verdict : troubles, progress, gateway, activities, loads("busiest", overview.busiest),
            loads("longest queues", overview.queues),
        ].flatMap(\.self)
    }

    /// The all-clear, for when no trouble is listed. It is left out if a node or an activity has a problem.
    private var verdict: [String] {
        let nodes = TopTable(nodes: overview.nodes, dead: overview.dead, style: style)
        if nodes.hasAlarms || overview.activities.contains(where: \.isFailing) { return [] }
        return ["", style.green("no process, timer, job, send, activity or list is failing")]
    }

    private var progress: [String] {
        let all = overview.progress
        guard !all.isEmpty else { return [] }
        return [""] + all.map(\.text.escaped)
    }

    private var failingWork: [String] {
        let work = overview.failingWork
        guard !work.isEmpty else { return [] }
        let more = overview.moreFailingWork
        return [""] + work.map { "\(style.red($0.id.escaped)): \($0.text.escaped)" }
            + (more > 0 ? ["and up to \(grouped(Int64(more))) more"] : [])
    }

    private var gateway: [String] {
        let loads = overview.gateway
        guard !loads.isEmpty else { return [] }
        let parts = EndpointLoad.Part.allCases
        let rows = loads.prefix(ObservationLimits.ranked).map { load -> [String] in
            let times: [Double?] = [load.p99, load.mean] + parts.map(load.mean(of:))
            return [load.name.escaped, load.sort.escaped, fewDigits(load.perSecond), grouped(Int64(load.errors))]
                + times.map { $0.map { fewDigits($0 * 1_000) } ?? "-" }
        }
        let header = ["gateway, in ms", "sort", "per s", "errors", "p99", "mean"] + parts.map(\.rawValue)
        let table = aligned([header] + rows) { $0 >= 2 }
        let more = loads.count > rows.count ? ["and \(loads.count - rows.count) more: see `phub top --json`"] : []
        return [""] + table.prefix(1).map(style.bold) + table.dropFirst() + more
    }

    /// Each error gets a line of its own, because a terminal cuts long lines off.
    private var activities: [String] {
        let loads = overview.activities.prefix(ObservationLimits.ranked)
        guard !loads.isEmpty else { return [] }
        let rows = loads.map { load in
            [load.name.escaped, load.hub.escaped]
                + [load.running, load.limit, load.waiting, load.answered, load.failed].map { grouped(Int64($0)) }
        }
        let header = ["activity", "hub", "running", "limit/node", "waiting", "answered", "failed"]
        let table = aligned([header] + rows) { $0 >= 2 }
        let errors = loads.compactMap { load -> String? in
            guard let error = load.lastError, let time = load.lastFailure else { return nil }
            let line = "\(load.name) last failed \(ShownTime.distance(of: time, from: overview.time)): \(error)".escaped
            return load.isFailing ? style.red(line) : line
        }
        return [""] + table.prefix(1).map(style.bold) + table.dropFirst() + errors
    }

    /// The number of dead letters.
    private var letters: [String] {
        guard let count = overview.deadLetterCount, count > 0 else { return [] }
        return ["", style.red("\(grouped(Int64(count))) dead letter\(count == 1 ? "" : "s"): see `phub set-aside`")]
    }

    /// New kinds that may be renamed types. Each fix gets its own line, because a terminal cuts long ones
    /// off.
    private var orphans: [String] {
        overview.orphans.flatMap { text -> [String] in
            guard let cut = text.firstRange(of: ": if ") else { return ["", style.red(text.escaped)] }
            let fixes = text[cut.lowerBound...].dropFirst(2).split(separator: "; ").map { String($0).escaped }
            return ["", style.red(String(text[..<cut.lowerBound]).escaped)] + fixes
        }
    }

    /// The messages between processes whose delivery keeps failing.
    private var stuck: [String] {
        let table = Array(overview.stuckSends.prefix(ObservationLimits.ranked)).lines
        return table.first.map { ["", style.red($0)] + table.dropFirst() } ?? []
    }

    private var failing: [String] {
        let kinds = overview.quarantines.filter { $0.id == nil }.map { "the kind \($0.kind) is quarantined: \($0.why)" }
        guard overview.failingCount > 0 || !kinds.isEmpty else { return [] }
        let rows = overview.failing.prefix(ObservationLimits.ranked).map { process in
            [
                process.id, process.kind,
                process.trouble(at: overview.time) ?? "It failed \(process.failures) times in a row.",
            ]
        }
        return ["", style.red("\(overview.failingCount) failing")] + kinds.map { style.red($0.escaped) }
            + aligned(rows.map { $0.map(\.escaped) }).map { $0.trimmingCharacters(in: .whitespaces) }
    }

    private func loads(_ title: String, _ loads: [ProcessLoad]) -> [String] {
        guard !loads.isEmpty else { return [] }
        let rows = loads.map { load in
            let rate = fewDigits(load.callsPerSecond)
            return [load.id, load.kind, load.node, rate, percent(load.busy), grouped(Int64(load.waiting))]
        }
        let table = aligned([[title, "kind", "node", "calls/s", "busy", "waiting"]] + rows.map { $0.map(\.escaped) }) {
            $0 >= 3
        }
        return [""] + table.prefix(1).map(style.bold) + table.dropFirst()
    }
}

private func fewDigits(_ number: Double) -> String { String(format: number < 10 ? "%.1f" : "%.0f", number) }
private func percent(_ fraction: Double) -> String { String(format: "%.0f %%", fraction * 100) }
