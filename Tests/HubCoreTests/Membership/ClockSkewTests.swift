// SPDX-License-Identifier: Apache-2.0

import TestSupport
import Testing

@testable import HubCore

@Suite(.computing) struct MembershipClockSkewTests {
    @Test("both nodes warn once a minute if their clocks are far apart", arguments: [(4_000, 0), (7_500, 2)])
    func warns(milliseconds: Int, warnings: Int) {
        var town = pair()
        town.houses["b"]?.wallMillisecondsAhead = UInt64(milliseconds)
        town.run(.seconds(110))
        #expect(skews(at: "a", town) == Array(repeating: 7, count: warnings))
        #expect(skews(at: "b", town) == Array(repeating: -7, count: warnings))
    }

    @Test("a reply that was delayed by a pause is not taken for clock skew")
    func delayed() {
        var town = pair()
        let waited = town.run(atMost: .seconds(30)) { town in
            town.letters.contains { letter in
                guard case .received(.membership(let message), "b", _) = letter.event else { return false }
                return message.sender.wallMilliseconds != nil
            }
        }
        for name in town.names { town.stop(name, for: .seconds(10)) }
        town.run(.seconds(20))
        #expect(waited != nil && skews(at: "a", town).isEmpty)
    }

    private func pair() -> Town {
        var town = Town()
        town.boot("a")
        town.boot("b", seeds: ["a"])
        town.run(.seconds(2))
        return town
    }

    private func skews(at name: NodeName, _ town: Town) -> [Int64] {
        (town.houses[name]?.notes ?? []).compactMap {
            if case .clockSkew(_, let skew) = $0.1 { skew.components.seconds } else { nil }
        }
    }
}
