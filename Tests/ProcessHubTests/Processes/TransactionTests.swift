// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubCore
import HubTesting
import HubWire
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

@Suite("Transactions", .live)
struct TransactionTests {
    struct Interest: Activity {
        func run(_ context: ActivityContext) -> Int { 1_000 }
    }

    distributed actor Purse: Entity, Publishing {
        struct Failure: Error, Codable {}
        typealias Event = Int
        static var errors: [any (Error & Codable & Sendable).Type] { [Failure.self] }
        var state = 0

        distributed func look() -> Int { state }
        distributed func add(_ cents: Int) { state += cents }
        distributed func close() { context.stop() }
        distributed func surprise() throws { throw CocoaError(.userCancelled) }
        distributed func reach(_ other: Purse) async { try? await withIdempotencyKey("k") { try await other.add(1) } }
        distributed func begin(_ other: Purse) async throws {
            try await context.hub.transaction { try await other.add(1) }
        }
        distributed func earned(_ answer: SendAnswer<Int>) { if case .value(let cents) = answer { state += cents } }

        distributed func doAll(_ event: Int, with other: Purse) async throws {
            state += 1
            publish(event)
            try await schedule("bonus \(event)", after: .seconds(5)) { try await $0.add(100) }
            try await send(to: other) { try await $0.add(10) }
            try await perform(Interest()) { try await $0.earned($1) }
        }
    }

    /// Its id comes after those of purses, and its error has the same name as theirs.
    distributed actor Scroll: Entity, Journaled {
        struct Failure: Error, Codable, Equatable { var lines: Int }
        static var errors: [any (Error & Codable & Sendable).Type] { [Failure.self] }
        var state: [String] = []

        func apply(_ change: String) { state.append(change) }
        distributed func look() -> Int { state.count }
        distributed func write(bytes: Int) throws { try record(String(repeating: "x", count: bytes)) }
        distributed func write(with other: Scroll) async throws {
            try write(bytes: 1)
            try await include(other) { try await $0.write(bytes: 1) }
        }
        distributed func expect(lines: Int) throws { if lines != state.count { throw Failure(lines: state.count) } }
    }

    distributed actor Sketch: Entity {
        static var replication: CopyPace { .every(.seconds(1)) }
        var state = 0
        distributed func add() { state += 1 }
    }

    /// A store whose next commit the test can change.
    final class Teller: Committing {
        typealias Commit = @Sendable ([[StoredRecord]]) async throws -> [Bool]
        let records = MemoryStore()
        let next = Mutex<[Commit]>([])
        let last = Mutex<[[StoredRecord]]>([])
        let isShared: Bool

        init(isShared: Bool = true) { self.isShared = isShared }

        func commit(_ groups: [[StoredRecord]]) async throws -> [Bool] {
            last.withLock { $0 = groups }
            return try await next.withLock { $0.popLast() }?(groups) ?? records.commit(groups)
        }
        func write(_ new: [StoredRecord]) -> Set<StoredRecord.Key> { records.write(new) }
        func read(_ keys: [StoredRecord.Key]) -> [StoredRecord] { records.read(keys) }
        func children(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
            records.children(of: hub, after: last, limit: limit)
        }
        func states(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
            records.states(of: hub, after: last, limit: limit)
        }
        func delete(_ old: [StoredRecord]) -> Bool { false }
    }

    private func withBank(
        nodes: Int = 2, store: TestStore = .shared,
        configure: @escaping @Sendable (inout HubConfiguration, NodeName) -> Void = { _, _ in },
        body: (TestCluster, _ ada: Purse, _ bob: Purse) async throws -> Void
    ) async throws {
        try await withTestCluster(nodes: nodes, store: store, options: .init(callDeadline: .seconds(600))) {
            hub, name in
            hub.processes = [Purse.self, Scroll.self, Sketch.self]
            hub.activities = [Interest.self]
            hub.allowsTransactions = true
            configure(&hub, name)
        } body: {
            try await body($0, $0.hub[Purse.self, "ada"], $0.hub[Purse.self, "bob"])
        }
    }

    private func pay(_ cents: Int, from payer: Purse, to payee: Purse, in hub: Hub) async throws {
        try await hub.transaction {
            try await payer.add(-cents)
            try await payee.add(cents)
        }
    }

    @Test("timers, sends, events, activities and stops take effect with all calls, or with none")
    func effects() async throws {
        try await withBank { cluster, ada, bob in
            let scroll = cluster.hub[Scroll.self, "s"]
            let leaver = cluster.hub[Purse.self, "leaver"]
            try await leaver.add(3)
            func attempt(expecting lines: Int) async throws {
                try await cluster.hub.transaction {
                    try await scroll.write(bytes: 1)
                    try await ada.doAll(lines, with: bob)
                    try await leaver.close()
                    try await scroll.expect(lines: lines)
                }
            }
            await #expect(throws: Scroll.Failure(lines: 1)) { try await attempt(expecting: 7) }
            try await cluster.advance(by: .seconds(60))
            #expect(try await [ada.look(), bob.look(), scroll.look(), leaver.look()] as [Int] == [0, 0, 0, 3])
            try await attempt(expecting: 1)
            try await cluster.restartAll(crashing: true)
            try await cluster.advance(by: .seconds(60))
            try await eventually {
                try await [ada.look(), bob.look(), scroll.look(), leaver.look()] == [1_101, 10, 1, 0]
            }
            #expect(try await ada.events(after: .start).first { _ in true }?.value == 1)
        }
    }

    @Test("a key keeps a commit and a registered error, and fits no other transaction")
    func keys() async throws {
        try await withBank { cluster, ada, bob in
            let scroll = cluster.hub[Scroll.self, "s"]
            for _ in 1...2 {
                await #expect(throws: Scroll.Failure(lines: 0)) {
                    try await withIdempotencyKey("no") {
                        try await cluster.hub.transaction {
                            try await ada.add(1)
                            try await scroll.expect(lines: 1)
                        }
                    }
                }
                try await scroll.write(bytes: 1)
                try await withIdempotencyKey("yes") {
                    let cents = try await ada.look() + 5
                    try await pay(cents, from: bob, to: ada, in: cluster.hub)
                }
                try await cluster.restartAll(crashing: true)
            }
            let error = await #expect(throws: HubError.self) {
                try await withIdempotencyKey("yes") { try await pay(5, from: ada, to: bob, in: cluster.hub) }
            }
            #expect(error?.code == .keyReused)
            #expect(try await [ada.look(), bob.look()] as [Int] == [5, -5])
        }
    }

    @Test("transfers in all directions beside plain calls neither deadlock nor get lost")
    func crowd() async throws {
        try await withBank { cluster, _, _ in
            let purses = (0..<3).map { cluster.hub[Purse.self, "\($0)"] }
            try await withThrowingTaskGroup(of: Void.self) { group in
                for turn in 0..<60 {
                    let (payer, payee) = (purses[turn % 3], purses[(turn + 1 + turn % 2) % 3])
                    group.addTask { try await pay(7, from: payer, to: payee, in: cluster.hub) }
                    group.addTask { try await payer.add(1) }
                }
                try await group.waitForAll()
            }
            try await cluster.restartAll(crashing: true)
            for purse in purses { #expect(try await purse.look() == 20) }
        }
    }

    @Test("a call that leads back to the state before a commit is saved, and a mere check makes no entity for queries")
    func backAgain() async throws {
        try await withBank { cluster, ada, bob in
            try await ada.add(1)
            try await pay(5, from: ada, to: bob, in: cluster.hub)
            try await ada.add(5)
            try await bob.add(-5)
            try await pay(0, from: ada, to: cluster.hub[Purse.self, "idle"], in: cluster.hub)
            try await cluster.restartAll(crashing: true)
            #expect(try await [ada.look(), bob.look()] as [Int] == [1, 0])
            #expect(try await cluster.hub.query(Purse.self).keys().items == ["ada", "bob"])
        }
    }

    @Test("a journal that is larger than a step takes part, also just after a wake")
    func journal() async throws {
        try await withBank(nodes: 1) { cluster, _, _ in
            let scrolls = ["a", "b"].map { cluster.hub[Scroll.self, $0] }
            try await scrolls[0].write(bytes: 1_200_000)
            for _ in 1...2 {
                try await cluster.hub.transaction { for scroll in scrolls { try await scroll.write(bytes: 1) } }
                try await cluster.restartAll(crashing: true)
            }
            try await cluster.hub.transaction(from: scrolls[1]) { try await $0.write(with: scrolls[0]) }
            let error = await #expect(throws: HubError.self) {
                try await cluster.hub.transaction { for scroll in scrolls { try await scroll.write(bytes: 600_000) } }
            }
            #expect(error?.code == .tooLarge && error?.outcome == .notExecuted)
            #expect(try await [scrolls[0].look(), scrolls[1].look()] as [Int] == [4, 3])
        }
    }

    @Test("an overloaded node refuses a transaction before its closure runs")
    func earlyRefusal() async throws {
        try await withBank(nodes: 1) { cluster, _, _ in
            let hub = cluster.hub
            let waiting = try #require(hub.runtime.handler.transactions).waiting
            // These fill the node's line, and leave it slowly.
            let others = (0..<5_000).map { number in
                Task {
                    let step = TransactionStep([.init(ChildID("e\(number)"), kind: "k", start: nil, calls: [])])
                    let priority = CallPriority(
                        .begun, since: Clock.elapsed(), until: Clock.elapsed().advanced(by: .seconds(600)))
                    try await waiting.admit(step, priority, in: hub.id) {
                        try await Task.sleep(for: .milliseconds(100))
                        throw HubError(.overloaded, "slow", outcome: .notExecuted)
                    }
                }
            }
            defer { for other in others { other.cancel() } }
            try await eventually {
                let runs = Occurrences()
                do {
                    try await withCallDeadline(.seconds(1)) { try await hub.transaction { runs.add() } }
                } catch let error as HubError {
                    #expect(error.code == .overloaded && error.outcome == .notExecuted)
                }
                return runs.count == 0
            }
        }
    }

    @Test("entities in doubt find a commit that was made, and shut out one that was not", arguments: [true, false])
    func doubt(isMade: Bool) async throws {
        let store = Teller()
        try await withBank { hub, _ in
            hub.store = store
        } body: { cluster, ada, bob in
            let refusal: Teller.Commit = { groups in
                if isMade { _ = store.records.commit(groups) }
                return [false]
            }
            store.next.withLock { $0 = [refusal] }
            let error = await #expect(throws: HubError.self) { try await pay(5, from: ada, to: bob, in: cluster.hub) }
            #expect(error?.outcome == .unknown)
            #expect(try await [ada.look(), bob.look()] as [Int] == (isMade ? [-5, 5] : [0, 0]))
            #expect(store.records.commit(store.last.withLock { $0 }) == [false])

            store.next.withLock { $0 = [refusal] }
            try await withIdempotencyKey("k") { try await pay(1, from: ada, to: bob, in: cluster.hub) }
            #expect(try await [ada.look(), bob.look()] as [Int] == (isMade ? [-6, 6] : [-1, 1]))
        }
    }

    @Test("with a store of its own, a node wakes no entity while a commit that it has given up is under way")
    func slowDirectory() async throws {
        let store = Teller(isShared: false)
        let isDue = Latch()
        let slow: Teller.Commit = { groups in
            await isDue.wait()
            return store.records.commit(groups)
        }
        store.next.withLock { $0 = [slow] }
        let node = Node(name: "a", callDeadline: .seconds(600))
        let hub = try Hub("h", on: node) {
            $0.processes = [Purse.self]
            $0.store = store
            $0.allowsTransactions = true
        }
        try await node.run {
            let purses = ["ada", "bob"].map { hub[Purse.self, $0] }
            let error = await #expect(throws: HubError.self) {
                try await pay(5, from: purses[0], to: purses[1], in: hub)
            }
            #expect(error?.outcome == .unknown)
            await #expect(throws: HubError.self) {
                try await withCallDeadline(.milliseconds(300)) {
                    // On a machine that stalls, the attempt may have ended before its commit.
                    if store.last.withLock(\.isEmpty), let error { throw error }
                    _ = try await purses[0].look()
                }
            }
            isDue.open()
            try await eventually { (try? await purses[0].look() + purses[1].look()) == 0 }
        }
    }

    @Test("an operator learns what each entity of a transaction waits for")
    func why() async throws {
        let store = Teller()
        try await withBank(nodes: 1) { hub, _ in
            hub.store = store
        } body: { cluster, ada, bob in
            let runtime = try cluster.hub(on: "a").runtime
            let seen = Promise<[String]>()
            let look: Teller.Commit = { groups in
                seen.fulfill(runtime.stalls(of: [ada.id.child, bob.id.child]).map(\.awaited))
                return store.records.commit(groups)
            }
            store.next.withLock { $0 = [look] }
            try await pay(5, from: ada, to: bob, in: cluster.hub)
            #expect(await seen.value() == ["Purse:bob", "the store's commit"])
        }
    }

    @Test("what cannot be undone is refused with what to write instead, even if the code ignores the error")
    func refusals() async throws {
        try await withBank { cluster, ada, bob in
            let hub = cluster.hub
            let stranger = try Purse.resolve(id: ProcessID(hub: "other", child: "Purse:x"), using: hub.node.actorSystem)
            let mistakes: [(advice: String, call: () async throws -> Void)] = [
                ("read the value beforehand", { _ = try await bob.look() }),
                ("use send(to:)", { try await bob.reach(hub[Purse.self, "eve"]) }),
                ("another hub", { try await stranger.add(1) }),
                ("saves at intervals", { try await hub[Sketch.self, "s"].add() }),
                ("around the whole", { try await withIdempotencyKey("k") { try await bob.add(1) } }),
                ("all calls in one", { try await hub.transaction { try await bob.add(1) } }),
                ("all calls in one", { try await bob.begin(ada) }),
                ("a cast", { try await bob.cast { try await $0.add(1) } }),
                ("withLocal", { try await bob.withLocal { $0.state += 1 } }),
                ("16 entities", { for key in 0..<16 { try await hub[Purse.self, "\(key)"].add(1) } }),
            ]
            for (advice, call) in mistakes {
                let error = await #expect(throws: HubError.self, "\(advice)") {
                    try await hub.transaction {
                        try await ada.add(1)
                        try? await call()
                    }
                }
                #expect(error?.outcome == .notExecuted && error?.message.contains(advice) == true, "\(advice)")
            }
            await #expect(throws: RemoteError.self) {
                try await hub.transaction {
                    try await ada.add(1)
                    try await bob.surprise()
                }
            }
            let inTurn = await #expect(throws: RemoteError.self) { try await ada.begin(bob) }
            #expect(inTurn?.message.contains("use a send") == true)
            #expect(try await [ada.look(), bob.look(), hub[Purse.self, "eve"].look()] as [Int] == [0, 0, 0])

            let path = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
            let backup = await #expect(throws: HubError.self) { try await hub.backup(to: path) }
            #expect(backup?.message.contains("pg_dump") == true)
        }
    }

    @Test("a key outlasts the end of the entity that remembers it", arguments: ["stop", "sleep and stop", "close"])
    func keyAfterStop(how: String) async throws {
        try await withBank { cluster, _, _ in
            var ada: Purse { cluster.hub[Purse.self, "ada"] }
            var bob: Purse { cluster.hub[Purse.self, "bob"] }
            func repeatBoth() async throws {
                try await withIdempotencyKey("k") { try await pay(5, from: ada, to: bob, in: cluster.hub) }
                try await withIdempotencyKey("plain") { try await ada.add(100) }
            }
            try await repeatBoth()
            if how == "sleep and stop" { try await cluster.restartAll() }
            if how == "close" { try await ada.close() } else { try await cluster.hub.stop("Purse:ada") }
            try await cluster.settle()
            try await repeatBoth()
            let balances = try await [ada.look(), bob.look()]
            #expect(balances == [how == "close" ? 0 : 100, 5])
        }
    }

    @Test("a stop or an erasure in the closure is refused, even if the closure ignores that", arguments: [false, true])
    func stopInClosure(erases: Bool) async throws {
        try await withBank(nodes: 1) { cluster, ada, bob in
            let hub = cluster.hub
            try await bob.add(7)
            let error = await #expect(throws: HubError.self) {
                try await hub.transaction {
                    try await ada.add(1)
                    if erases { try? await hub.erase("Purse:bob") } else { try? await hub.stop("Purse:bob") }
                }
            }
            #expect(error?.code == .invalidConfiguration && error?.message.contains("context.stop()") == true)
            let balances = try await [ada.look(), bob.look()]
            #expect(balances == [0, 7])
        }
    }

    @Test("a restore of only some entities needs force")
    func partialRestore() async throws {
        try await withBank(nodes: 1) { cluster, ada, bob in
            let hub = cluster.hub
            try await pay(5, from: ada, to: bob, in: hub)
            let path = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
            defer { try? FileManager.default.removeItem(atPath: path) }
            try await hub.backup(to: path, options: BackupOptions(holdsDeliveries: false))
            try await pay(5, from: ada, to: bob, in: hub)
            var some = RestoreOptions(existing: .overwrite, only: "Purse:bob")
            for options in [some, RestoreOptions(existing: .keep)] {
                let error = await #expect(throws: HubError.self) {
                    try await hub.restoreBackup(from: path, options: options)
                }
                #expect(error?.message.contains("force") == true && error?.outcome == .notExecuted)
            }
            #expect(try await bob.look() == 10)
            some.force = true
            try await hub.restoreBackup(from: path, options: some)
            #expect(try await bob.look() == 5)
        }
    }

    @Test("a store that cannot commit and a node without the setting say so", arguments: ["", "a", "caller"])
    func setups(lacking: String) async throws {
        try await withBank(nodes: 1, store: lacking.isEmpty ? .perNode : .shared) { hub, name in
            hub.allowsTransactions = name.rawValue != lacking
        } body: { cluster, ada, bob in
            let error = await #expect(throws: HubError.self) { try await pay(5, from: ada, to: bob, in: cluster.hub) }
            #expect(error?.message.contains(lacking.isEmpty ? "use PostgreSQL" : "allowsTransactions") == true)
            let balances = try await [ada.look(), bob.look()]
            #expect(balances == [0, 0])
        }
    }

    @Test("a step survives its encoding, and one that is cut off or out of order is refused")
    func coding() throws {
        var step = TransactionStep([.init("b", kind: "k", start: nil, calls: [SavedCall("m", [1])])])
        step.rows = [TransactionRow("a", version: [1], value: [2])]
        step.rows[0].due = 7
        step.rows[0].fields = FieldRow(layout: [1], entries: [2], json: [3])
        let bytes = try step.encoded()
        #expect(try TransactionStep(decoding: bytes) == step)
        for count in bytes.indices { #expect((try? TransactionStep(decoding: Array(bytes[..<count]))) == nil) }
        step.rows += step.rows
        #expect(throws: WireFault.self) { try TransactionStep(decoding: step.encoded()) }
    }
}
