// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import HubCore

@Suite("The state that a sleeper's readers see")
struct ReaderLookupTests {
    private func state(_ number: UInt64, epoch time: UInt64 = 1, copies: Int = 2) -> FoundCopy {
        let epoch = Epoch(Stamp(time: time, incarnation: Incarnation(rawValue: 11)))
        var state = HandedState(bytes: [1], mailbox: MailboxCopy(epoch: epoch, version: number, since: epoch))
        state.lineage = Lineage(Lineage.ID(.zero, number: 0, copies: copies), era: .zero)
        return FoundCopy(state: state, number: number, child: Newcomer.activating.child)
    }

    private func lookUp(
        in store: DurabilitySettings.Store = .local, saved: [NodeName: FoundCopy], unsaved: [NodeName: FoundCopy] = [:]
    ) -> String {
        let node = Newcomer(store: store, members: ["a", "b", "c", "s"], evacuated: [])
        for sender in 1...2 { node.hear(from: sender, evacuated: []) }
        node.saved = saved
        node.unsaved = unsaved
        node.tell(.eventsAsked(1, "c"))
        _ = node.replicaStores(at: .seconds(1))
        return switch node.recoveries.first {
        case .found(let copy)?: "\(copy?.number ?? 0)"
        case .unconfirmed(let newest, let confirmed)?: "\(newest.number), confirmed up to \(confirmed?.number ?? 0)"
        default: "no answer"
        }
    }

    @Test("it is confirmed by as many directories as a reply needs")
    func directories() {
        #expect(lookUp(saved: [:]) == "0")
        #expect(lookUp(saved: ["a": state(2), "s": state(2), "b": state(1)]) == "2")
        #expect(lookUp(saved: ["a": state(2, copies: 1)]) == "2")
        #expect(lookUp(saved: ["a": state(2), "b": state(1)]) == "2, confirmed up to 1")
        #expect(lookUp(saved: ["a": state(2)]) == "2, confirmed up to 0")
        #expect(lookUp(saved: ["a": state(2, copies: 3), "b": state(2, copies: 3)]) == "2, confirmed up to 0")
    }

    @Test("a copy in memory confirms nothing, and neither does that of an earlier instance")
    func others() {
        #expect(lookUp(saved: ["a": state(2)], unsaved: ["b": state(2)]) == "2, confirmed up to 0")
        #expect(lookUp(saved: ["a": state(2, epoch: 2), "b": state(2)]) == "2, confirmed up to 0")
    }

    @Test("with a shared store it is the stored one, although a replica is ahead")
    func sharedStore() {
        #expect(lookUp(in: .shared, saved: ["s": state(1)], unsaved: ["a": state(2)]) == "1")
        #expect(lookUp(in: .shared, saved: [:], unsaved: ["a": state(1)]) == "0")
    }

    @Test("a repair does not confirm a state that the next wake undoes")
    func repaired() throws {
        // Only `a` has saved the second call. A later instance went on without it, and only `b` has saved its state.
        let (unanswered, later) = (state(2), state(3, epoch: 2))
        let node = Newcomer(store: .local, members: ["a", "b", "c", "s"], evacuated: [])
        for sender in 1...2 { node.hear(from: sender, evacuated: []) }
        node.saved = ["a": unanswered, "b": later, "c": state(1)]
        node.silent = ["b"]
        var seconds = 0
        func answer(to event: DurabilityEvent) -> Recovery? {
            let earlier = node.recoveries.count
            node.tell(event)
            seconds += 10
            _ = node.replicaStores(at: .seconds(seconds))
            return node.recoveries.dropFirst(earlier).first
        }
        func isShown(_ ticket: Ticket) -> Bool {
            if case .found(let copy)? = answer(to: .eventsAsked(ticket, "c")) { copy?.number == 2 } else { false }
        }
        #expect(!isShown(1))

        let record = StoredState(child: "c", version: [])
        node.tell(.storeAnswered(.sent(by: "a", request: 1), .compared([(record, unanswered, nil)])))
        if !node.adopted.isEmpty { node.saved["s"] = unanswered }
        let isShownAfterRepair = isShown(2)

        node.silent = []
        let waking = Activating(Newcomer.activating.child, under: state(0, epoch: 3).epoch)
        guard case .run(let woken, _, _)? = answer(to: .recoveryAsked(3, waking)) else { throw CancellationError() }
        #expect(!isShownAfterRepair && woken?.epoch == later.epoch)
    }
}
