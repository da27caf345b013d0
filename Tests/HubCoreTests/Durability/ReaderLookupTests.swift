// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import HubCore

@Suite("The state that a sleeper's readers see")
struct ReaderLookupTests {
    private func state(_ number: UInt64, epoch time: UInt64 = 1, copies: Int = 2) -> FoundCopy {
        let epoch = Epoch(Stamp(time: time, incarnation: Incarnation(rawValue: 11)))
        var state = HandedState(bytes: [1], gate: GateCopy(epoch: epoch, version: number, since: epoch))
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
        _ = node.keepers(at: .seconds(1))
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
}
