// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import HubCore

@Suite("The roster of keepers")
struct KeeperRosterTests {
    /// The node `s`, which hears from `a` of the keepers `a`, `b` and `c`.
    private final class Newcomer {
        private(set) var machine: DurabilityMachine
        private var now = Instant.zero
        private(set) var recoveries: [Recovery] = []

        init(store: DurabilitySettings.Store, members: [NodeName], replaced: [UInt64]) {
            var (settings, policy) = (DurabilitySettings(), CopyPolicy())
            policy.hasState = true
            (settings.kinds, settings.redundancy, settings.store) = (["k": policy], .replicated(2), store)
            machine = DurabilityMachine(node: "s", seed: 1, settings: settings) { _ in nil }
            let members = members.map { Member(name: $0, incarnation: Incarnation(rawValue: 1)) }
            let all = [Keeper("a", id: 1), Keeper("b", id: 2), Keeper("c", id: 3)]
            let news = RosterNews(own: all[0], era: .zero, keepers: all, retired: [], replaced: replaced)
            tell(.viewChanged(MemberView(version: 1, node: "s", standing: .serving, members: members)))
            tell(.received(.keeps(["k"], asks: true, roster: news), from: "a"))
        }

        /// The directory is empty, and `a` has no states.
        func tell(_ event: DurabilityEvent) {
            var effects: [DurabilityEffect] = []
            machine.handle(event, at: now, into: &effects)
            for effect in effects {
                switch effect {
                case .continueWork: tell(.workContinued)
                case .store(let ticket, .loadStates): tell(.storeAnswered(ticket, .states([:])))
                case .store(let ticket, _): tell(.storeAnswered(ticket, .done))
                case .send(.fence(let questions, _), let peer):
                    let answers = questions.map { FenceAnswer(number: $0.number, .promised) }
                    tell(.received(.answers(answers, serial: 1), from: peer))
                case .recovered(_, let recovery): recoveries.append(recovery)
                default: break
                }
            }
        }

        func keepers(at time: Duration) -> [NodeName] {
            while let next = machine.nextTick, next <= Instant.zero.advanced(by: time) {
                now = max(now, next)
                tell(.timePassed)
            }
            return machine.roster.keepers.map(\.name).sorted()
        }
    }

    @Test("a node that started alone waits before it gives up on the keepers that a stranger names")
    func alone() {
        let node = Newcomer(store: .none, members: ["s"], replaced: [])
        #expect(node.keepers(at: .seconds(7)) == ["a", "b", "c", "s"])
        #expect(node.keepers(at: .seconds(9)) == ["s"])
    }

    @Test("a start on a new node outwaits keepers that are being retired, and no others", arguments: [true, false])
    func justLeft(areRetired: Bool) {
        let node = Newcomer(store: .local, members: ["a", "s"], replaced: areRetired ? [2, 3] : [])
        let epoch = Epoch(Stamp(time: 1, incarnation: Incarnation(rawValue: 1)))
        node.tell(.recoveryAsked(1, Activating(Child(id: "c", kind: "k"), under: epoch, since: .zero)))
        #expect(node.keepers(at: .seconds(1)) == (areRetired ? ["a", "s"] : ["a", "b", "c", "s"]))
        #expect(node.recoveries.map { if case .run = $0 { true } else { false } } == [areRetired])
    }
}
