// SPDX-License-Identifier: Apache-2.0

/// The model of `cluster-program storm`, a chaos test that kills nodes: the expected state of every child, based on the
/// results that callers received.
struct StormChecker {
    enum Fate: Hashable, Sendable {
        case starting
        case runs
        case stopping
        /// It was stopped, or its start did not happen.
        case isGone
        case unknown
    }

    private(set) var fates: [String: Fate] = [:]
    /// For each change that was acknowledged since the nodes last converged, how many nodes had a copy of it.
    private var fresh: [String: Int] = [:]
    /// How many ids have been allocated.
    private var named = 0
    /// Children that were gone at a convergence. They are no longer probed, but are reported if found.
    private var buried: Set<String> = []

    var running: [String] { fates.filter { $0.value == .runs }.keys.sorted() }

    /// The children to probe: all that were not gone at a convergence. Even a stopped one may wrongly still run.
    var doubtful: [String] { fates.keys.filter { !buried.contains($0) }.sorted() }

    mutating func newIDs(_ count: Int) -> [String] {
        let ids = (named..<named + count).map { "w-\($0)" }
        named += count
        for id in ids { fates[id] = .starting }
        return ids
    }

    mutating func stop(_ ids: [String]) {
        for id in ids { fates[id] = .stopping }
    }

    /// Applies the results of starts and stops to the expected states.
    mutating func take(_ answers: [StormAnswer]) {
        for answer in answers {
            guard let fate = fates[answer.id] else { continue }
            switch (fate, answer.outcome) {
            case (.starting, .done(let holders)): settle(answer.id, .runs, holders)
            case (.stopping, .done(let holders)): settle(answer.id, .isGone, holders)
            case (.starting, .notDone): fates[answer.id] = .isGone
            case (.stopping, .notDone): fates[answer.id] = .runs
            case (.starting, .unknown), (.stopping, .unknown): fates[answer.id] = .unknown
            case (.runs, _), (.isGone, _), (.unknown, _): break
            }
        }
    }

    /// Records an acknowledged change, and how many nodes had a copy of it.
    private mutating func settle(_ id: String, _ fate: Fate, _ holders: Int) {
        fates[id] = fate
        fresh[id] = holders
    }

    /// Marks pending operations as unknown, because their replies will never arrive.
    mutating func lose(_ ids: [String]) {
        for id in ids where fates[id] == .starting || fates[id] == .stopping { fates[id] = .unknown }
    }

    /// Records that `count` nodes are killed together, which may lose the changes that at most that many nodes had.
    mutating func kill(_ count: Int) {
        for (id, holders) in fresh where holders <= count { fates[id] = .unknown }
    }

    /// Records that all nodes have converged, so earlier changes survive the loss of any of them.
    mutating func allAgree() {
        fresh = [:]
        for (id, fate) in fates where fate == .isGone { buried.insert(id) }
    }

    /// Compares what each node reports with the expected states, and describes the violations. The result is valid only
    /// while no request is in flight.
    func faults(in surveys: [String: StormSurvey]) -> [String] {
        var hosts: [String: [String]] = [:]
        for (node, survey) in surveys {
            for id in survey.here { hosts[id, default: []].append(node) }
        }
        var faults: [String] = []
        for (id, fate) in fates.sorted(by: { $0.key < $1.key }) {
            let hosts = hosts[id] ?? []
            switch fate {
            case .runs where hosts.count != 1: faults.append("\(id) must run once, and runs on \(hosts)")
            case .isGone where !hosts.isEmpty: faults.append("\(id) is stopped, and runs on \(hosts)")
            case _ where hosts.count > 1: faults.append("\(id) runs on \(hosts)")
            default: break
            }
            for (node, survey) in surveys where survey.known[id] != hosts.first {
                faults.append("\(id) runs on \(hosts), and \(node) knows \(survey.known[id] ?? "nothing") of it")
            }
        }
        return faults
    }
}
