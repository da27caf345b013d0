// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import HubCore

@Suite("A process whose store refuses a state below its fence")
final class FenceRuleTests {
    private let epochs = [1, 2, 3, 4].map { Epoch(Stamp(time: $0, incarnation: Incarnation(rawValue: 1))) }
    private var machine: DurabilityMachine
    private let activating: Activating
    private var now = Instant.zero
    private var asked: [(ticket: StoreTicket, request: StoreRequest)] = []
    private var told: [String] = []
    private var turns: UInt64 = 5
    private var epoch: Epoch

    init() {
        var (settings, policy, child) = (DurabilitySettings(), CopyPolicy(), Child(id: "c", kind: "k"))
        (policy.hasState, policy.isSynchronous, child.idle) = (true, true, .seconds(60))
        (settings.kinds, settings.store, settings.storeReadsInWrites) = (["k": policy], .shared, true)
        machine = DurabilityMachine(node: "a", seed: 1, settings: settings) { _ in nil }
        epoch = epochs[1]
        activating = Activating(child, under: epoch)
        let members = [Member(name: "a", incarnation: Incarnation(rawValue: 1))]
        tell(.viewChanged(MemberView(version: 1, node: "a", status: .serving, members: members)))
    }

    private func state(_ turns: UInt64, under epoch: Epoch) -> HandedState {
        HandedState(bytes: [UInt8(turns)], mailbox: MailboxCopy(epoch: epoch, version: turns, since: epoch))
    }

    private var stored: StoreAnswer {
        .states(["c": FoundCopy(state: state(5, under: epochs[0]), number: 1, child: activating.child)])
    }

    private func tell(_ event: DurabilityEvent) {
        var effects: [DurabilityEffect] = []
        machine.handle(event, at: now, into: &effects)
        for effect in effects {
            switch effect {
            case .continueWork: tell(.workContinued)
            case .store(let ticket, let request) where ticket != .none: asked.append((ticket, request))
            case .recovered(_, .run(_, _, let fenced)):
                tell(.began(BegunInstance(1, activating, turns: turns, fenced: fenced)))
            case .snapshot: tell(.took(1, state(turns, under: epoch), changed: turns, isLast: false))
            case .release(_, let tickets, let loss): told += tickets.map { loss == nil ? "reply \($0)" : "failure" }
            case .labelled(_, let state): told.append(state == nil ? "stays" : "moves")
            case .outranked: told.append("outranked")
            default: break
            }
        }
    }

    private func answer(_ request: String, _ answer: StoreAnswer) throws {
        try #require(asked.first.flatMap { Mirror(reflecting: $0.request).children.first?.label } == request)
        tell(.storeAnswered(asked.removeFirst().ticket, answer))
    }

    private func wake(heedsFences: Bool = true) throws {
        var recalled = StoredDurability()
        recalled.heedsFences = heedsFences
        tell(.recalled(recalled))
        tell(.recoveryAsked(1, activating))
        try answer("saveFence", stored)
    }

    private func call(_ ticket: Ticket, changes: Bool) {
        if changes { turns += 1 }
        tell(.replyWaits(1, ticket, changed: turns))
        if changes { tell(.changed(1, turns)) }
    }

    @Test("it wakes, answers and sleeps without a save, if the store heeds fences", arguments: [true, false])
    func unchanged(heedsFences: Bool) throws {
        try wake(heedsFences: heedsFences)
        call(1, changes: false)
        try answer(heedsFences ? "loadFence" : "saveState", .fence(epoch))
        while !asked.isEmpty { try answer("loadFence", .fence(epoch)) }
        tell(.took(1, state(turns, under: epoch), changed: turns, isLast: true))
        tell(.ended(1, .other))
        #expect(told == ["reply 1"] && asked.isEmpty)
    }

    @Test("it saves its unchanged state if the store has gone back")
    func wentBack() throws {
        try wake()
        tell(.storeWentBack)
        call(1, changes: false)
        try answer("saveState", .fence(epoch))
    }

    @Test("a call outlasts the fence of a duplicate that has changed nothing")
    func duplicate() throws {
        try wake()
        call(1, changes: true)
        try answer("saveState", .refused)
        try answer("saveFence", .refused)
        try answer("loadFence", .fence(epochs[2]))
        now = now.advanced(by: Limits.settleTime)
        tell(.timePassed)
        epoch = epochs[3]
        tell(.renewed(1, epoch))
        try answer("saveFence", stored)
        try answer("saveState", .fence(epoch))
        while !asked.isEmpty { try answer("loadFence", .fence(epoch)) }
        #expect(told == ["outranked", "reply 1"])
    }

    @Test("a stop that a duplicate has fenced out fails soon, because it will get no new epoch")
    func outrankedStop() throws {
        try wake()
        tell(.stopping(1))
        call(1, changes: true)
        try answer("saveState", .fence(epochs[2]))
        now = now.advanced(by: Limits.settleTime)
        tell(.timePassed)
        #expect(told == ["failure", "outranked"])
    }

    @Test("a move waits for the save of a cast, but not for long", arguments: [true, false])
    func move(storeAnswers: Bool) throws {
        try wake()
        turns += 1
        tell(.changed(1, turns))
        tell(.sealed(1, 9, state(turns, under: epoch)))
        #expect(told.isEmpty)
        if storeAnswers { try answer("saveState", .fence(epoch)) } else { now = now.advanced(by: Limits.pauseLimit) }
        tell(.timePassed)
        #expect(told == ["moves"])
    }
}
