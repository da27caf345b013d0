// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubCore
import HubTesting
import HubWire
import TestSupport
import Testing

@testable import ProcessHub

@Suite("Transactions with a lead", .live)
struct LedTransactionTests {
    struct Rejected: Error, Codable, Equatable { var text: String }

    struct Unencodable: Codable {
        func encode(to encoder: any Encoder) throws { throw CancellationError() }
    }

    enum Mistake: String, Codable, CaseIterable {
        case itself = "its own entity"
        case result = "returns nothing"
        case many = "16 entities"
        case nested = "only the method that"
        case direct = "use include"
        case large = "pass less"
        case send = "the closure of include"
    }

    /// Its id comes before those of desks.
    distributed actor Card: Entity {
        static var errors: [any (Error & Codable & Sendable).Type] { [Rejected.self] }
        static var history: Duration? { .seconds(3_600) }
        var state: [String] = []

        distributed func look() -> [String] { state }
        distributed func write(_ text: String) throws {
            if text == "bad" { throw Rejected(text: text) }
            state.append(text)
        }
        distributed func pass(to other: Card) async throws { try await include(other) { try await $0.write("x") } }
    }

    distributed actor Desk: Entity, Journaled {
        var state = 0
        @Transient private var late: Task<String, Never>?
        private let isLate = Latch()
        private var card: Card { context.hub[Card.self, "\(key).\(state)"] }

        func apply(_ change: Int) { state += change }
        distributed func look() -> Int { state }
        distributed func count() throws { try record(1) }
        distributed func open(_ texts: [String], stops: Bool) async throws -> String {
            try record(1)
            for text in texts { try await include(card) { try await $0.write(text) } }
            if stops { context.stop() }
            return "\(state) \(UUID())"
        }
        distributed func count(with other: Desk) async throws {
            try record(1)
            try await include(other) { try await $0.count() }
        }
        distributed func spread(over count: Int) async throws {
            let cards = (0..<count).map { context.hub[Card.self, "\($0)"] }
            try await withThrowingDiscardingTaskGroup { group in
                for card in cards { group.addTask { try await self.write(card) } }
            }
        }
        private func write(_ card: Card) async throws { try await include(card) { try await $0.write("\(state)") } }
        distributed func text(bytes: Int) throws -> String {
            try record(1)
            return String(repeating: "x", count: bytes)
        }
        distributed func unencodable() throws -> Unencodable {
            try record(1)
            return Unencodable()
        }
        distributed func includeLate() {
            late = Task {
                await isLate.wait()
                do { try await write(card) } catch { return "\(error)" }
                return ""
            }
        }
        distributed func lateError() async -> String? {
            isLate.open()
            return await late?.value
        }
        distributed func ignore(_ mistake: Mistake) async throws {
            try record(1)
            switch mistake {
            case .itself: try? await include(self) { try await $0.count() }
            case .result: try? await include(card) { _ = try await $0.look() }
            case .many: try? await spread(over: 16)
            case .nested: try? await include(card) { try await $0.pass(to: context.hub[Card.self, "x"]) }
            case .direct: try? await card.write("x")
            case .large: try? await include(card) { try await $0.write(String(repeating: "x", count: 1_000_000)) }
            case .send: try? await include(card) { try await send(to: $0) { try await $0.write("x") } }
            }
        }
    }

    private func withDesk(nodes: Int = 2, _ body: (TestCluster, Hub, Desk) async throws -> Void) async throws {
        try await withTestCluster(nodes: nodes, store: .shared, options: .init(callDeadline: .seconds(600))) {
            $0.processes = [Card.self, Desk.self]
            $0.allowsTransactions = true
        } body: {
            try await body($0, $0.hub, $0.hub[Desk.self, "d"])
        }
    }

    @Test("a repeat returns the same fresh value, also after a crash or the lead's stop", arguments: [false, true])
    func repeated(stops: Bool) async throws {
        try await withDesk { cluster, hub, desk in
            func open() async throws -> String {
                try await withIdempotencyKey("k") {
                    try await hub.transaction(from: desk) { try await $0.open(["a", "b"], stops: stops) }
                }
            }
            let first = try await open()
            try await cluster.restartAll(crashing: true)
            try await cluster.settle()
            #expect(try await open() == first && first.hasPrefix("1 "))
            #expect(try await hub[Card.self, "d.1"].look() == ["a", "b"])
            #expect(try await desk.look() == (stops ? 0 : 1))
            let calls = try await hub.history(of: Card.self, "d.1").entries.flatMap(\.calls)
            #expect(calls.contains { $0.transaction != nil })
        }
    }

    @Test("an included method's error undoes the lead, and a key fits only one sort of transaction")
    func undone() async throws {
        try await withDesk { _, hub, desk in
            await #expect(throws: Rejected(text: "bad")) {
                try await hub.transaction(from: desk) { try await $0.open(["a", "bad"], stops: true) }
            }
            #expect(try await hub[Card.self, "d.1"].look() == [])
            for _ in 1...2 {
                try await withIdempotencyKey("k") { try await hub.transaction(from: desk) { try await $0.count() } }
            }
            let error = await #expect(throws: HubError.self) {
                try await withIdempotencyKey("k") { try await hub.transaction { try await desk.count() } }
            }
            #expect(error?.code == .keyReused)
            #expect(try await desk.look() == 1)
        }
    }

    @Test("leads that include each other, ordinary transactions and creators all get through")
    func crowd() async throws {
        try await withDesk { _, hub, desk in
            let other = hub[Desk.self, "e"]
            let card = hub[Card.self, "shared"]
            try await withThrowingDiscardingTaskGroup { group in
                for _ in 0..<10 {
                    group.addTask { try await hub.transaction(from: desk) { try await $0.count(with: other) } }
                    group.addTask { try await hub.transaction(from: other) { try await $0.count(with: desk) } }
                    group.addTask { try await hub.transaction(from: other) { try await $0.spread(over: 2) } }
                    group.addTask {
                        try await hub.transaction {
                            try await card.write("x")
                            for one in [desk, other] { try await one.count() }
                        }
                    }
                }
            }
            let counts = try await [desk.look(), other.look(), card.look().count, hub[Card.self, "1"].look().count]
            #expect(counts == [30, 30, 10, 10])
        }
    }

    @Test("child tasks include up to 15 entities, and a task that outlives the method includes none")
    func tasks() async throws {
        try await withDesk(nodes: 1) { _, hub, desk in
            try await hub.transaction(from: desk) { try await $0.spread(over: 15) }
            try await hub.transaction(from: desk) { try await $0.includeLate() }
            #expect(try await desk.lateError()?.contains("await each include") == true)
            #expect(try await hub.query(Card.self).keys().items.count == 15)
        }
    }

    @Test("a result that no key could keep commits nothing, and large ones do not add up")
    func results() async throws {
        try await withDesk(nodes: 1) { _, hub, desk in
            let large = await #expect(throws: HubError.self) {
                try await hub.transaction(from: desk) { try await $0.text(bytes: 256 << 10) }
            }
            let odd = await #expect(throws: HubError.self) {
                try await hub.transaction(from: desk) { try await $0.unencodable() }
            }
            #expect([large?.code, odd?.code] == [.tooLarge, .unencodableResult])
            #expect([large?.outcome, odd?.outcome] == [.notExecuted, .notExecuted])
            for number in 0..<12 {
                let count = try await withIdempotencyKey("k\(number % 10)") {
                    try await hub.transaction(from: desk) { try await $0.text(bytes: 250_000).utf8.count }
                }
                #expect(count == 250_000)
            }
            #expect(try await desk.look() == 10)
        }
    }

    @Test("a mistake is refused with what to write instead, even if the code ignores the error")
    func mistakes() async throws {
        try await withDesk(nodes: 1) { _, hub, desk throws in
            let card = hub[Card.self, "c"]
            func expect(_ advice: String, _ outcome: Outcome = .notExecuted, _ body: () async throws -> Void) async {
                let error = await #expect(throws: HubError.self, "\(advice)") { try await body() }
                #expect(error?.outcome == outcome && error?.message.contains(advice) == true, "\(error as Any)")
            }
            for mistake in Mistake.allCases {
                await expect(mistake.rawValue) {
                    try await hub.transaction(from: desk) { try await $0.ignore(mistake) }
                }
            }
            await expect("transaction(from:)") { try await hub.transaction { try await desk.spread(over: 1) } }
            await expect("let the lead's method include") {
                try await hub.transaction(from: desk) {
                    try await $0.count()
                    try? await card.write("x")
                }
            }
            let plain = await #expect(throws: (any Error).self) { try await desk.open(["a"], stops: false) }
            #expect("\(plain as Any)".contains("hub.transaction(from:)"))
            #expect(try await desk.look() == 0)
            await expect("let the lead's method include", .executed) {
                try await hub.transaction(from: desk) { try await card.write($0.text(bytes: 1)) }
            }
            #expect(try await hub.query(Card.self).keys().items == [])
        }
    }

    @Test("only a lead's row may be out of order, and only once")
    func coding() throws {
        var step = TransactionStep(["a", "c"].map { .init($0, kind: "k", start: nil, calls: []) })
        step.isLed = true
        step.born = 7
        step.failures = 2
        #expect(throws: WireFault.self) { try TransactionStep(decoding: step.encoded()) }
        step.rows = [TransactionRow("b", version: [1], value: [2])]
        #expect(try TransactionStep(decoding: step.encoded()) == step)
        // Earlier releases ignore the flag, and so find a step without parts.
        var bytes = try step.encoded()
        bytes[1] = 0
        #expect(throws: WireFault.self) { try TransactionStep(decoding: bytes) }
        step.rows = [TransactionRow("c", version: [1], value: [2])]
        #expect(throws: WireFault.self) { try TransactionStep(decoding: step.encoded()) }
    }
}
