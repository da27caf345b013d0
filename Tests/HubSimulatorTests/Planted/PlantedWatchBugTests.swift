// SPDX-License-Identifier: Apache-2.0

import TestSupport
import Testing

@testable import HubCore
@testable import HubSimulator

@Suite("Planted bugs in watches", .serialized, .computing)
struct PlantedWatchBugTests {
    enum Bug: CaseIterable {
        /// A hub reports only the ends that happen while a watch is open, as a listener to its events would.
        case overlooksEarlierEnds
        /// A hub reports a start as stopped that has no instance at the moment.
        case takesPauseForEnd
    }

    private final class Careless: Meddler {
        let bug: Bug
        private var open: [Int: [OpenWatch]] = [:]

        init(_ bug: Bug) { self.bug = bug }

        func handle(
            _ event: HubEvent, at now: Instant, seat: Int, by machine: inout HubMachine, into effects: inout [HubEffect]
        ) {
            var event = event
            if case .watches(.changed(var changes)) = event {
                for case .opened(let watch) in changes {
                    open[seat, default: []].append(watch)
                    let hasEnded = machine.registry.currentStart(of: watch.start.child)?.since != watch.start.since
                    if hasEnded, bug == .overlooksEarlierEnds { changes.removeAll { $0 == .opened(watch) } }
                }
                event = .watches(.changed(changes))
            }
            machine.handle(event, at: now, into: &effects)
            guard bug == .takesPauseForEnd, case .instanceEnded(let instance, _) = event else { return }
            for watch in open[seat] ?? [] where watch.start.child == instance.child {
                effects.append(.tell(.watchEnded(watch, ProcessEnd(id: watch.start.child, reason: .stopped))))
            }
        }
    }

    @Test("a watch that fires never or too early is found by a random seed", .needs(.fullRun), arguments: Bug.allCases)
    func planted(bug: Bug) async {
        let world = SmallWorld(profile: .watches, seconds: 12, seed: 2)
        let isFound = await world.finds(hasHubs: true) {
            Simulation.run($0, meddler: Careless(bug)).violation?.rule == .watch ? "watch" : nil
        }
        #expect(isFound)
    }
}
