// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import Synchronization
import TestSupport
import Testing

/// Its encoding reads a clock, with the keys that Swift makes.
private struct Stamped: Codable {
    static let clock = Mutex(0)
    var time = 0

    func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(Self.clock.withLock { $0 }, forKey: .time)
    }
}

/// Its encoding has another order each time.
private struct Shuffled: Codable {
    var a = 1, b = 2, c = 3

    func encode(to encoder: any Encoder) throws { try ["a": a, "b": b, "c": c].encode(to: encoder) }
}

private distributed actor StampBook: Entity {
    struct State: Codable { var stamps: [Stamped] = [], shuffled: [Shuffled] = [] }
    var state = State()

    distributed func add() {
        state.stamps.append(Stamped())
        state.shuffled.append(Shuffled())
    }
    distributed func times() -> [Int] { state.stamps.map(\.time) }
}

@Suite struct ReusedEncodingTests {
    @Test("an encoding that reads the time is saved anew, and one whose order varies fails no call")
    func impure() async throws {
        try await withTestCluster(store: .shared, configure: { $0.processes = [StampBook.self] }) { cluster in
            for time in 1...20 {
                Stamped.clock.withLock { $0 = time }
                try await cluster.hub[StampBook.self, "a"].add()
            }
            try await cluster.crash(cluster.host(of: "StampBook:a"))
            let times = try await cluster.hub[StampBook.self, "a"].times()
            #expect(times == Array(repeating: 20, count: 20))
        }
    }
}
