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

        init(store: DurabilitySettings.Store, members: [NodeName], evacuated: [UInt64]) {
            var (settings, policy) = (DurabilitySettings(), CopyPolicy())
            policy.hasState = true
            (settings.kinds, settings.redundancy, settings.store) = (["k": policy], .replicated(2), store)
            machine = DurabilityMachine(node: "s", seed: 1, settings: settings) { _ in nil }
            see(members)
            hear(evacuated: evacuated)
        }

        func see(_ names: [NodeName], as own: UInt64 = 1) {
            let members = names.map { Member(name: $0, incarnation: Incarnation(rawValue: $0 == "s" ? own : 1)) }
            let version = (machine.view?.version ?? 0) + 1
            tell(.viewChanged(MemberView(version: version, node: "s", standing: .serving, members: members)))
        }

        func hear(from sender: Int = 0, evacuated: [UInt64]) {
            let all = [Keeper("a", id: 1), Keeper("b", id: 2), Keeper("c", id: 3)]
            var news = RosterNews(own: all[sender], era: .zero, keepers: all, retired: [], replaced: evacuated)
            news.evacuated = evacuated
            tell(.received(.keeps(["k"], asks: true, roster: news), from: all[sender].name))
        }

        /// The directory is empty, and the members have no states.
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
        let node = Newcomer(store: .none, members: ["s"], evacuated: [])
        #expect(node.keepers(at: .seconds(7)) == ["a", "b", "c", "s"])
        #expect(node.keepers(at: .seconds(9)) == ["s"])
    }

    @Test(
        "a new node does not wait for keepers that handed their states over before it came", arguments: [true, false])
    func justLeft(areEvacuated: Bool) {
        let node = Newcomer(store: .local, members: ["a", "s"], evacuated: areEvacuated ? [2, 3] : [])
        let epoch = Epoch(Stamp(time: 1, incarnation: Incarnation(rawValue: 1)))
        node.tell(.recoveryAsked(1, Activating(Child(id: "c", kind: "k"), under: epoch, since: .zero)))
        #expect(node.recoveries.count == (areEvacuated ? 1 : 0))
        #expect(node.keepers(at: .seconds(3)) == (areEvacuated ? ["a", "s"] : ["a", "b", "c", "s"]))
        #expect(node.recoveries.map { if case .run = $0 { true } else { false } } == [areEvacuated])
    }

    @Test("a start on a new node waits for keepers that are about to come into its view")
    func comingIntoView() {
        let node = Newcomer(store: .local, members: ["a", "s"], evacuated: [])
        let epoch = Epoch(Stamp(time: 1, incarnation: Incarnation(rawValue: 1)))
        node.tell(.recoveryAsked(1, Activating(Child(id: "c", kind: "k"), under: epoch, since: .zero)))
        _ = node.keepers(at: .seconds(1))
        node.see(["a", "b", "s"])
        node.hear(from: 1, evacuated: [])
        #expect(node.recoveries.map { if case .run = $0 { true } else { false } } == [true])
    }

    @Test("a node that saw a keeper fail does not believe that it handed its states over")
    func seenLost() {
        let node = Newcomer(store: .local, members: ["a", "b", "s"], evacuated: [])
        node.see(["a", "s"])
        node.hear(evacuated: [2, 3])
        #expect(node.keepers(at: .seconds(1)) == ["a", "b", "s"])
    }

    @Test("a node that was cut off no longer tells which keepers handed their states over")
    func cutOff() {
        let node = Newcomer(store: .local, members: ["a", "s"], evacuated: [2, 3])
        #expect(node.machine.roster.news.evacuated == [2, 3])
        node.see(["a", "s"], as: 2)
        #expect(node.machine.roster.news.evacuated == [])
    }

    @Test("a node that hears from no majority does not guess before the silent members are declared dead")
    func cutOffAgain() {
        let node = Newcomer(store: .none, members: ["a", "b", "c", "s"], evacuated: [])
        let epoch = Epoch(Stamp(time: 1, incarnation: Incarnation(rawValue: 1)))
        let activating = Activating(Child(id: "c", kind: "k"), under: epoch, since: .zero)
        node.tell(.recoveryAsked(1, activating))
        _ = node.keepers(at: .seconds(6))
        node.see(["a", "s"])
        node.tell(.recoveryAsked(2, activating))
        _ = node.keepers(at: .seconds(12))
        #expect(node.recoveries.map { if case .run = $0 { true } else { false } } == [false, true])
    }
}
