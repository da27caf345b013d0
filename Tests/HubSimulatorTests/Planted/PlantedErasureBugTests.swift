// SPDX-License-Identifier: Apache-2.0

import TestSupport
import Testing

@testable import HubCore
@testable import HubSimulator

/// Each is named after the scenario that finds it.
enum PlantedErasureBug: String {
    /// An outbox drainer takes back the answers that it has erased, and the erasure does not look.
    case answersReturn = "erase-while-called"
    /// An owner waits for a tombstone that only the requester has.
    case awaitsLocalTombstone = "erase-after-join"
    /// A restore delivers every send of the backup.
    case repeatsSends = "restore-without-receiver"
    /// A stop believes an owner that does not know an entity, although that has only just fallen asleep.
    case missesSleeper = "stop-races-sleep"
}

private final class Planter: Meddler {
    private let bug: PlantedErasureBug

    init(_ bug: PlantedErasureBug) { self.bug = bug }

    func change(drainer: inout Scheduler) {
        if bug == .answersReturn { drainer.record(.digests([], dropped: drainer.state.digests.count, horizon: 0)) }
    }

    func change(_ answer: inout ErasureMachine.Answer) {
        if bug == .answersReturn, case .systemState = answer { answer = .systemState(SystemState()) }
    }

    func change(_ sends: inout RestoredSends) {
        if bug == .repeatsSends { sends = RestoredSends(keepsExisting: false) }
    }

    func handle(
        _ event: HubEvent, at now: Instant, seat: Int, by machine: inout HubMachine, into effects: inout [HubEffect]
    ) {
        var event = event
        if bug == .missesSleeper, case .lookedUp(let lookup, _) = event, lookup.chunk != nil {
            event = .lookedUp(lookup, .success([:]))
        }
        machine.handle(event, at: now, into: &effects)
        for place in effects.indices where bug == .awaitsLocalTombstone {
            guard case .send(.operation(.asked(var request)), let peer) = effects[place],
                case .stop(var items) = request.work, let slot = machine.registry.peek(items[0].child)
            else { continue }
            items[0].known = machine.registry.stamp(of: slot)
            request.work = .stop(items)
            effects[place] = .send(.operation(.asked(request)), to: peer)
        }
    }
}

@Suite("PlantedErasureBug", .serialized, .computing)
struct PlantedErasureBugTests {
    @Test(
        "each planted bug of stopping, erasing and restoring fails its scenario", .needs(.fullRun),
        arguments: [
            (.answersReturn, .erased), (.awaitsLocalTombstone, .unserved), (.repeatsSends, .twice),
            (.missesSleeper, .outcome),
        ]
            as [(PlantedErasureBug, Violation.Rule)])
    func found(bug: PlantedErasureBug, rule: Violation.Rule) throws {
        var script = try Script(SimulationFiles.scenario("\(bug.rawValue).txt"))
        let isFound = (1...10 as ClosedRange<UInt64>).contains { seed in
            script.plan.seed = seed
            return Simulation.run(script.plan, steps: script.steps, meddler: Planter(bug)).violation?.rule == rule
        }
        #expect(isFound)
    }
}
