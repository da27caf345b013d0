// SPDX-License-Identifier: Apache-2.0

import TestSupport
import Testing

@testable import HubCore
@testable import HubSimulator

enum TreeBug: CaseIterable, Sendable {
    /// The registry forgets which children a parent has, so they outlive its stop.
    case forgetsChildren
    /// A change of a process counts as a later start, which stops its children.
    case changeIsAStart

    var symptom: String { self == .forgetsChildren ? "should run, and its ancestor" : "neither it nor an ancestor" }
}

private final class Careless: Meddler {
    let bug: TreeBug

    init(_ bug: TreeBug) { self.bug = bug }

    func handle(
        _ event: HubEvent, at now: Instant, seat: Int, by machine: inout HubMachine, into effects: inout [HubEffect]
    ) {
        if bug == .forgetsChildren, !machine.registry.families.isEmpty { machine.registry.families = Families() }
        guard bug == .changeIsAStart, case .changeAsked(_, let id, _, _, _) = event,
            let slot = machine.registry.peek(id), let entry = machine.registry.desiredEntry(of: slot), entry.isRunning
        else { return machine.handle(event, at: now, into: &effects) }
        var actions: [RegistryAction] = []
        _ = machine.registry.setDesired(entry.content, for: id, operationID: entry.operationID, at: now, into: &actions)
        machine.handle(event, at: now, into: &effects)
    }
}

@Suite("PlantedTreeBug", .serialized, .computing)
struct PlantedTreeBugTests {
    @Test("a child that outlives a stop, or ends without one, is found", .needs(.fullRun), arguments: TreeBug.allCases)
    func found(bug: TreeBug) throws {
        let plans = (1...20 as ClosedRange<UInt64>).lazy.map {
            PlanMaker.plan(seed: $0, nodes: 3, duration: .seconds(10), profile: .trees)
        }
        let found = plans.first {
            Simulation.run($0, meddler: Careless(bug)).violation?.description.contains(bug.symptom) == true
        }
        #expect(Simulation.run(try #require(found)).violation == nil)
    }
}
