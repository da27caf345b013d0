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
        private(set) var acknowledged: [Ticket] = []
        private var turns: UInt64 = 0
        static let activating = Activating(
            Child(id: "c", kind: "k"), under: Epoch(Stamp(time: 1, incarnation: Incarnation(rawValue: 1))), since: .zero
        )

        init(store: DurabilitySettings.Store, members: [NodeName], evacuated: [UInt64], margin: Duration = .zero) {
            var (settings, policy) = (DurabilitySettings(), CopyPolicy())
            (policy.hasState, policy.isSynchronous, settings.margin) = (true, true, margin)
            (settings.kinds, settings.redundancy, settings.store) = (["k": policy], .replicated(2), store)
            machine = DurabilityMachine(node: "s", seed: 1, settings: settings) { _ in nil }
            see(members)
            hear(evacuated: evacuated)
        }

        func see(_ names: [NodeName], as own: UInt64 = 1) {
            let numbers: [NodeName: UInt64] = ["a": 11, "b": 12, "c": 13]
            let members = names.map { Member(name: $0, incarnation: Incarnation(rawValue: numbers[$0] ?? own)) }
            let version = (machine.view?.version ?? 0) + 1
            tell(.viewChanged(MemberView(version: version, node: "s", standing: .serving, members: members)))
        }

        func hear(from sender: Int = 0, evacuated: [UInt64], era: Stamp = .zero) {
            let all = [Keeper("a", id: 1), Keeper("b", id: 2), Keeper("c", id: 3)]
            var news = RosterNews(own: all[sender], era: era, keepers: all, retired: [], replaced: evacuated)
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
                case .release(_, let tickets, nil): acknowledged += tickets
                case .snapshot(let flow):
                    let epoch = Self.activating.epoch
                    let state = HandedState(bytes: [1], gate: GateCopy(epoch: epoch, version: turns, since: epoch))
                    tell(.took(flow, state, changed: turns, isLast: false))
                default: break
                }
            }
        }

        func call(_ flow: FlowID) {
            turns += 1
            tell(.changed(flow, turns))
            tell(.replyWaits(flow, turns, changed: turns))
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
        node.tell(.recoveryAsked(1, Newcomer.activating))
        #expect(node.recoveries.count == (areEvacuated ? 1 : 0))
        #expect(node.keepers(at: .seconds(3)) == (areEvacuated ? ["a", "s"] : ["a", "b", "c", "s"]))
        #expect(node.recoveries.map { if case .run = $0 { true } else { false } } == [areEvacuated])
    }

    @Test("a start on a new node waits for keepers that are about to come into its view")
    func comingIntoView() {
        let node = Newcomer(store: .local, members: ["a", "s"], evacuated: [])
        node.tell(.recoveryAsked(1, Newcomer.activating))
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
        node.tell(.recoveryAsked(1, Newcomer.activating))
        _ = node.keepers(at: .seconds(6))
        node.see(["a", "s"])
        node.tell(.recoveryAsked(2, Newcomer.activating))
        _ = node.keepers(at: .seconds(12))
        #expect(node.recoveries.map { if case .run = $0 { true } else { false } } == [false, true])
    }

    @Test("with a quorum, a node makes no guess before it can know whether it has lost it")
    func quorumLags() {
        let node = Newcomer(store: .none, members: ["a", "b", "c", "s"], evacuated: [], margin: .seconds(4))
        node.see(["a", "s"])
        node.tell(.recoveryAsked(1, Newcomer.activating))
        _ = node.keepers(at: .seconds(3))
        #expect(node.recoveries.isEmpty)
        _ = node.keepers(at: .milliseconds(4500))
        #expect(node.recoveries.map { if case .run = $0 { true } else { false } } == [true])
    }

    @Test("a quorum of members that have not been heard since they returned lets no process go on with fewer copies")
    func returnedInSilence() throws {
        let all: [NodeName] = ["a", "b", "c", "s"]
        let node = Newcomer(store: .none, members: all, evacuated: [], margin: .seconds(4))
        for sender in 1...2 { node.hear(from: sender, evacuated: []) }
        node.tell(.recoveryAsked(1, Newcomer.activating))
        guard case .run(_, _, let fenced) = try #require(node.recoveries.first) else { throw CancellationError() }
        node.tell(.began(BegunInstance(1, Newcomer.activating, turns: 0, fenced: fenced)))
        node.see(["s"])
        node.tell(.quorumChanged(false))
        _ = node.keepers(at: .seconds(10))
        node.see(all)
        node.tell(.quorumChanged(true))
        node.call(1)
        _ = node.keepers(at: .seconds(25))
        #expect(node.acknowledged == [])
        // They are still members, so they are alive and keep no copies.
        _ = node.keepers(at: .seconds(45))
        #expect(node.acknowledged == [1])
    }

    @Test("a running process joins the era that the members agree on, once its side has quorum")
    func joinsEra() throws {
        let node = Newcomer(store: .none, members: ["a", "b", "c", "s"], evacuated: [])
        for sender in 1...2 { node.hear(from: sender, evacuated: []) }
        node.tell(.recoveryAsked(1, Newcomer.activating))
        guard case .run(_, _, let fenced) = try #require(node.recoveries.first) else { throw CancellationError() }
        node.tell(.began(BegunInstance(1, Newcomer.activating, turns: 0, fenced: fenced)))
        node.tell(.quorumChanged(false))
        let era = Stamp(time: 1 << 20, incarnation: Incarnation(rawValue: 11))
        node.hear(evacuated: [], era: era)
        #expect(node.machine.flows[1]?.line?.era == fenced.line.era)
        node.tell(.quorumChanged(true))
        #expect(node.machine.flows[1]?.line?.era == era)
    }
}
