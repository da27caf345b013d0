// SPDX-License-Identifier: Apache-2.0

/// Reduces a failing plan to the fewest faults and requests that still break the same rule.
///
/// Follows Zeller and Hildebrandt, *Simplifying and Isolating Failure-Inducing Input* (2002): removes ever smaller
/// parts of the list, then tries to end the run sooner.
package struct Shrinker {
    private var best: Plan
    private let rule: Violation.Rule
    private let makeMeddler: () -> (any Meddler)?
    package private(set) var runs = 0

    package init(_ plan: Plan, rule: Violation.Rule, meddler: @escaping () -> (any Meddler)? = { nil }) {
        best = plan
        self.rule = rule
        makeMeddler = meddler
    }

    package mutating func shrink(runsAtMost limit: Int = 2_000) -> Plan {
        // Without some of the requests, a fault may no longer be needed.
        reduce(\.faults, limit)
        if reduce(\.requests, limit) { reduce(\.faults, limit) }
        shorten(limit)
        return best
    }

    /// Returns whether the list has become shorter.
    @discardableResult
    private mutating func reduce<Element>(_ list: WritableKeyPath<Plan, [Element]>, _ limit: Int) -> Bool {
        let count = best[keyPath: list].count
        var pieces = 2
        while !best[keyPath: list].isEmpty, runs < limit {
            let size = max(1, best[keyPath: list].count / pieces)
            if leaveOut(size, of: list, limit) {
                pieces = max(2, pieces - 1)
            } else if size == 1 {
                break
            } else {
                pieces = min(best[keyPath: list].count, pieces * 2)
            }
        }
        return best[keyPath: list].count < count
    }

    /// Tries the plan without each run of `size` elements, and returns whether one such plan still fails.
    private mutating func leaveOut<Element>(_ size: Int, of list: WritableKeyPath<Plan, [Element]>, _ limit: Int)
        -> Bool
    {
        let count = best[keyPath: list].count
        for start in stride(from: 0, to: count, by: size) where runs < limit {
            var plan = best
            plan[keyPath: list].removeSubrange(start..<min(start + size, count))
            if take(plan) { return true }
        }
        return false
    }

    /// Ends the run soon after the last fault.
    private mutating func shorten(_ limit: Int) {
        for seconds in [5, 10, 15, 20, 30, 45] as [Int64] where runs < limit {
            var plan = best
            plan.duration = .seconds(seconds)
            let times = plan.faults.map(\.time) + plan.requests.map(\.time)
            guard plan.duration < best.duration, times.allSatisfy({ $0 < plan.duration }) else { continue }
            if take(plan) { return }
        }
    }

    /// Runs a plan, and keeps it as the best if it breaks the same rule. Returns whether it did.
    private mutating func take(_ plan: Plan) -> Bool {
        runs += 1
        guard Simulation.run(plan, meddler: makeMeddler()).violation?.rule == rule else { return false }
        best = plan
        return true
    }
}
