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

private distributed actor Roster: Entity {
    struct State: Codable { var scores: [String: Int] = [:], names: Set<String> = [] }
    var state = State()

    distributed func add(_ names: [String]) {
        state.names.formUnion(names)
        for name in names { state.scores[name] = name.count }
    }
    distributed func count() -> Int { state.names.count + state.scores.count }
}

@Suite struct ReusedEncodingTests {
    @Test(
        "a wake leaves the bytes of a dictionary and a set as they are, and a change after it is saved",
        arguments: [10, 500])
    func wake(size: Int) async throws {
        let store = RecordingStore()
        try await withTestCluster(nodes: 1) {
            $0.processes = [Roster.self]
            $0.store = store
        } body: { cluster in
            /// The names in the order in which they are stored.
            func stored() -> [ArraySlice<UInt8>] {
                let bytes = store.states(of: cluster.hub.id, after: nil, limit: 1).flatMap(\.value)
                return bytes.split(separator: "name ".utf8).dropFirst().map { $0.prefix { $0 != UInt8(ascii: ".") } }
            }
            try await cluster.hub[Roster.self, "a"].add((0..<size).map { "name \($0)." })
            try await cluster.restartAll()
            let before = stored()
            #expect(try await cluster.hub[Roster.self, "a"].count() == 2 * size)
            try await cluster.settle()
            #expect(stored() == before && before.count == 2 * size)
            try await cluster.hub[Roster.self, "a"].add(["other"])
            try await cluster.restartAll(crashing: true)
            #expect(try await cluster.hub[Roster.self, "a"].count() == 2 * size + 2)
        }
    }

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
