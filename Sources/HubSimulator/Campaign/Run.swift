// SPDX-License-Identifier: Apache-2.0

/// The outcome of one simulation run: its first violation, if any, and its statistics.
package struct RunResult: Sendable {
    package var plan: Plan
    package var violation: Violation?
    package var traceHash: UInt64
    package var coreEvents: UInt64
    package var calls: UInt64
    package var operations: UInt64
    package var simulated: Time
    package var coverage: Coverage
    /// The longest waits. `nil` unless a ``LivenessChecker`` has checked the run.
    package var delays: Delays?
    /// In a scenario with user steps: when each write reached a store, and from which node.
    var storeWrites: [(time: Time, seat: Int)]
}

package enum Simulation {
    /// Runs a plan to its end or its first violation.
    ///
    /// - Parameter reporter: receives each line of the trace.
    package static func run(
        _ plan: Plan, steps: [UserStep] = [], meddler: (any Meddler)? = nil, reporter: ((String) -> Void)? = nil
    ) -> RunResult {
        let world = World(plan, meddler: meddler, reporter: reporter)
        world.hubs?.isScripted = !steps.isEmpty
        for step in steps where world.violation == nil {
            world.run(until: step.time)
            world.offer(.resident(.hubOrder(.step(step))), to: world.nodes[step.seat])
        }
        world.run()
        world.coverage.add(world.judge.coverage)
        if let hubs = world.hubs { world.coverage.add(hubs.coverage) }
        return RunResult(
            plan: plan, violation: world.violation, traceHash: world.traceHash, coreEvents: world.coreEvents,
            calls: world.callsEnded, operations: world.operationsEnded, simulated: world.now, coverage: world.coverage,
            delays: world.hubs?.liveness?.delays, storeWrites: world.hubs?.storeWrites ?? [])
    }
}
