// SPDX-License-Identifier: Apache-2.0

import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("Keys and sends", .live)
struct ExactlyOnceTests {
    @Test("a key gets its first answer or error after a move and a crash", arguments: Keeping.tried)
    func keys(keeping: Keeping) async throws {
        try await keeping.run([Purse.self]) { cluster in
            let purse = try await cluster.hub.start(Purse.self, id: "p")
            for round in 0..<3 {
                let other = try cluster.hub(on: cluster.nodes[round]).process("p", as: Purse.self)
                #expect(try await withIdempotencyKey("k") { try await other.take(30) } == 70)
                await #expect(throws: Purse.Short(missing: 10)) {
                    try await withIdempotencyKey("much") { try await other.take(80) }
                }
                try await purse.credit(50)
                if round == 0 { try await cluster.move("p") } else { try await cluster.failOver("p") }
            }
            #expect(try await purse.balance() == 220)
            #expect(
                await hubError { try await withIdempotencyKey("k") { try await purse.take(31) } }?.code == .keyReused)
            #expect(
                await hubError { try await withIdempotencyKey("") { try await purse.take(1) } }?.code == .invalidName)
        }
    }

    @Test("calls with one key that arrive together run once; a key past its time runs again")
    func retention() async throws {
        try await Keeping.replicas.run([Purse.self]) { cluster in
            let purse = try await cluster.hub.start(Purse.self, id: "p")
            try await withThrowingTaskGroup(of: Int.self) { group in
                for _ in 0..<20 { group.addTask { try await withIdempotencyKey("k") { try await purse.take(1) } } }
                for try await answer in group { #expect(answer == 99) }
            }
            try await cluster.advance(by: .seconds(3601))
            #expect(try await withIdempotencyKey("k") { try await purse.take(1) } == 98)
            for number in 0..<5 { _ = try await withIdempotencyKey("\(number)") { try await purse.take(1) } }
            try await cluster.failOver("p")
            let repeated = await hubError { try await withIdempotencyKey("k") { try await purse.take(1) } }
            #expect(repeated?.code == .replyGone && repeated?.outcome == .executed)
            #expect(
                await hubError { try await withIdempotencyKey("k") { try await purse.take(2) } }?.code == .keyReused)
            #expect(try await purse.balance() == 93)
        }
    }

    @Test("sends arrive once and in order while both sides move and crash", arguments: Keeping.tried)
    func sends(keeping: Keeping) async throws {
        try await keeping.run([Purse.self]) { cluster in
            let (one, two) = (
                try await cluster.hub.start(Purse.self, id: "one"), try await cluster.hub.start(Purse.self, id: "two")
            )
            for amount in 1...12 {
                try await one.pay(amount, to: two)
                if amount % 6 == 1 { try await cluster.move("one") }
                if amount % 6 == 3 { try await cluster.failOver(amount < 6 ? "one" : "two") }
            }
            try await eventually { try await one.pending() == 0 }
            #expect(try await two.credits() == Array(1...12))
            #expect(try await one.balance() + two.balance() == 200)
        }
    }

    @Test("a send starts its receiver, and a process may send to itself")
    func onDemand() async throws {
        try await Keeping.sharedStore.run([Purse.self]) { cluster in
            let one = try await cluster.hub.start(Purse.self, id: "one")
            let two = try cluster.hub.process("two", as: Purse.self)
            try await one.pay(5, toNew: "two")
            try await one.pay(7, to: one)
            try await eventually { try await one.pending() == 0 }
            #expect(cluster.hub.knownChild("two") != nil)
            #expect(try await [one.credits(), two.credits()] == [[7], [5]])
        }
    }

    @Test("a send or a key changes a process that is no entity once, even if its method throws")
    func notUndone() async throws {
        try await Keeping.sharedStore.run([Purse.self]) { cluster in
            let purse = try await cluster.hub.start(Purse.self, id: "p")
            try await cluster.hub.start(Purse.self, id: "sender").spill(purse)
            try await eventually { try await cluster.hub.deadLetters().map(\.needsForce) == [true] }
            for _ in 1...2 {
                await #expect(throws: RemoteError.self) {
                    try await withIdempotencyKey("k") { try await purse.spill() }
                }
            }
            try await cluster.advance(by: .seconds(120))
            #expect(try await purse.balance() == 98)
        }
    }

    @Test("a receiver that is stopped or keeps throwing ends in the hook, and later sends go on")
    func failures() async throws {
        let log = Logbook()
        try await Keeping.replicas.run([Purse.self], log: log) { cluster in
            let (one, two) = (
                try await cluster.hub.start(Purse.self, id: "one"), try await cluster.hub.start(Purse.self, id: "two")
            )
            try await one.pay(-1, to: two)
            try await one.pay(2, to: two)
            try await one.pay(3, to: cluster.hub.process("nobody", as: Purse.self))
            try await eventually {
                try await cluster.advance(by: .seconds(60))
                return try await one.pending() == 0 && log.lines.count >= 2
            }
            #expect(
                log.lines.sorted().map { $0.split(separator: ":")[0] } == [
                    "send of -1 to two failed", "send of 3 to nobody failed",
                ])
            #expect(try await two.credits() == [2])
        }
    }
}
