// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubCore
import Testing

@Suite("Gossip")
struct GossipTests {
    /// In how many steps news of a member reaches everybody.
    private func steps(from start: Member, in members: [Member], _ gossip: Gossip) -> Int {
        var known: Set<NodeName> = [start.name]
        var steps = 0
        while known.count < members.count, steps < members.count {
            steps += 1
            known.formUnion(
                members.filter { known.contains($0.name) }.flatMap { gossip.recipients(of: $0, among: members) })
        }
        return known.count == members.count ? steps : .max
    }

    @Test("an update from any member reaches all others in a few hops", arguments: 1...4)
    func reach(fanout: Int) {
        let gossip = Gossip(fanout: fanout)
        for count in [1, 2, 3, 4, 5, 9, 16, 27, 40] {
            let members = (0..<count).map {
                Member(name: NodeName("n\(100 + $0)"), incarnation: Incarnation(rawValue: UInt64($0 + 1)))
            }
            let most = fanout == 1 ? count : Int(log2(Double(count)) / log2(Double(fanout))) + 2
            for member in members {
                let told = gossip.recipients(of: member, among: members)
                #expect(Set(told).count == min(fanout, count - 1) && !told.contains(member.name))
                #expect(steps(from: member, in: members, gossip) <= most, "\(count) members, from \(member.name)")
            }
        }
    }
}
