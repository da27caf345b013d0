// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

/// Notes the numbers that it is sent. Its method fails once for each number in `failing`.
distributed actor Tray: Entity {
    var state: [Int] = []
    @Transient private var failing: Set<Int> = []

    distributed func numbers() -> [Int] { state }
    distributed func fail(at numbers: Set<Int>) { failing = numbers }

    distributed func put(_ number: Int) throws {
        state.append(number)
        if failing.remove(number) != nil { throw CancellationError() }
    }

    distributed func pass(_ numbers: Range<Int>, to tray: Tray) async throws {
        for number in numbers { try await send(to: tray) { try await $0.put(number) } }
    }

    distributed func pass(_ numbers: Range<Int>, toSpike spike: Spike) async throws {
        for number in numbers { try await send(to: spike) { try await $0.put(number) } }
    }
}

/// Runs its calls concurrently, and is not undone if one throws.
distributed actor Spike: Handover {
    static var turns: Turns { .concurrent }
    private var taken: [Int] = []

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func numbers() -> [Int] { taken }

    distributed func put(_ number: Int) async throws {
        for _ in 0..<number % 3 { await Task.yield() }
        taken.append(number)
        if number == 3 { throw CancellationError() }
    }

    func prepareHandoverState() -> [Int] { taken }
    func alterHandoverState(_ received: [Int]) { taken = received }
}

@Suite("Many sends to one receiver", .live)
struct SendOrderTests {
    private func run(_ body: (TestCluster) async throws -> Void) async throws {
        try await withTestCluster(store: .shared, configure: { $0.processes = [Tray.self, Spike.self] }, body: body)
    }

    @Test("they run once and in order, although some throw at first")
    func throwing() async throws {
        try await run { cluster in
            let tray = cluster.hub[Tray.self, "in"]
            try await tray.fail(at: [5, 6, 190])
            try await cluster.hub[Tray.self, "out"].pass(0..<200, to: tray)
            try await eventually {
                try await cluster.advance(by: .seconds(1))
                return try await tray.numbers().count >= 200
            }
            #expect(try await tray.numbers() == Array(0..<200))
        }
    }

    @Test("they run in order on a concurrent kind, and one that has failed halfway is reported and not repeated")
    func concurrent() async throws {
        try await run { cluster in
            let spike = try await cluster.hub.start(Spike.self, id: "spike")
            try await cluster.hub[Tray.self, "out"].pass(0..<30, toSpike: spike)
            try await eventually { try await spike.numbers().count >= 30 }
            #expect(try await spike.numbers() == Array(0..<30))
            try await eventually { try await cluster.hub.deadLetters().map(\.failed.outcome) == [.unknown] }
        }
    }
}
