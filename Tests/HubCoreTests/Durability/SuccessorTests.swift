// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import HubCore

@Suite("An instance with a long activity, whose store has a later instance's state")
struct SuccessorTests {
    private static func copy(epoch time: UInt64, of child: Child, work: UInt64?) -> FoundCopy {
        let epoch = Epoch(Stamp(time: time, incarnation: Incarnation(rawValue: 1)))
        var state = HandedState(bytes: [0], mailbox: MailboxCopy(epoch: epoch, version: 1, since: epoch))
        state.due = 0
        state.workDigest = work
        return FoundCopy(state: state, number: 1, child: child)
    }

    @Test("it gives way if that has other work", arguments: [(7, false), (8, true), (nil, true)] as [(UInt64?, Bool)])
    func otherWork(stored work: UInt64?, givesWay: Bool) {
        var settings = DurabilitySettings()
        var policy = CopyPolicy()
        var child = Child(id: "c", kind: "k")
        policy.hasState = true
        policy.isSynchronous = true
        child.idle = .seconds(60)
        settings.kinds = ["k": policy]
        settings.store = .shared
        settings.storeReadsInWrites = true
        var machine = DurabilityMachine(node: "a", seed: 1, settings: settings) { _ in nil }
        let activating = Activating(child, under: Self.copy(epoch: 2, of: child, work: nil).epoch)
        let first = Self.copy(epoch: 1, of: child, work: 7)
        var hasBegun = false
        var isOutranked = false
        func tell(_ event: DurabilityEvent, at now: Instant = .zero) {
            var effects: [DurabilityEffect] = []
            machine.handle(event, at: now, into: &effects)
            for effect in effects {
                switch effect {
                case .continueWork: tell(.workContinued, at: now)
                case .store(let ticket, .saveFence): tell(.storeAnswered(ticket, .done), at: now)
                case .store(let ticket, .loadStates): tell(.storeAnswered(ticket, .states(["c": first])), at: now)
                case .recovered(_, .run(_, _, let fenced)):
                    hasBegun = true
                    tell(.began(BegunInstance(1, activating, turns: 1, fenced: fenced)), at: now)
                case .outranked: isOutranked = true
                default: break
                }
            }
        }
        let members = [Member(name: "a", incarnation: Incarnation(rawValue: 1))]
        tell(.viewChanged(MemberView(version: 1, node: "a", status: .serving, members: members)))
        tell(.recoveryAsked(1, activating))
        tell(.dueStatesSeen([Self.copy(epoch: 3, of: child, work: work)]))
        tell(.timePassed, at: Instant.zero.advanced(by: Limits.settleTime))
        #expect(hasBegun && isOutranked == givesWay)
    }
}
