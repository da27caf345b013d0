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

@Suite("Keys, dead letters and replaced states, at their limits and in restores", .live)
struct KeptWorkTests {
    distributed actor Till: Entity, Publishing {
        typealias Event = String
        struct State: Codable { var sum = 0, filler = "" }
        var state = State()

        distributed func add(_ amount: Int, closing: Bool = false) -> Int {
            state.sum += amount
            if closing { context.stop() }
            return state.sum
        }
        distributed func announce(bytes: Int) {
            state.sum += 1
            publish(String(repeating: "x", count: bytes))
        }
        distributed func bump() { state.sum += 1 }
        distributed func mail() async throws { try await perform(Mail()) }
        distributed func hold() async throws { try await perform(Hold()) }
        /// Stands for many calls with keys.
        distributed func fill(keys: UInt64, bytes: Int) {
            state.filler = String(repeating: "x", count: bytes)
            var chance = SeededGenerator(seed: 1)
            let digests = (0..<keys).map { _ in
                KeyDigest(name: chance.next(), fingerprint: 1, expires: .max, KeyTerms())
            }
            ownSystemState.change { $0.scheduler.record(.digests(digests, dropped: 0, horizon: 0)) }
        }
        /// Stands for many sends that were given up.
        distributed func fillLetters() {
            let box = HubCore.SystemTarget(
                Child(id: .deadLetters, kind: .deadLetters, arguments: [0xA0]), of: id.hub, for: id.child)
            let letters = (0..<UInt64(17)).map { number in
                let call = SavedCall("m()", [UInt8](repeating: 0, count: Limits.deadLetterBytes / 17 + 1))
                var send = SavedSend(SendID(.zero, number), to: Receiver("x", of: id.hub, kind: "X"), call, start: nil)
                send.abandoned = .unknown
                return SystemStateChange.send(send.passedOn(by: id.child))
            }
            ownSystemState.change { $0.scheduler.send(OutboxHandoff(isReported: false).calls(with: letters), to: box) }
        }
    }

    struct Mail: Activity {
        func run(_ context: ActivityContext) async throws { throw RetryLater(after: .seconds(60)) }
    }

    struct Hold: Activity {
        static let hasBegun = Atomic(false), mayEnd = Atomic(false)

        func run(_ context: ActivityContext) async {
            Self.hasBegun.store(true, ordering: .relaxed)
            while !Self.mayEnd.load(ordering: .relaxed) {
                await Task { try? await Task.sleep(for: .milliseconds(2)) }.value
            }
        }
    }

    private let log = Journal()

    private func run(transactions: Bool = false, _ body: (TestCluster, _ file: String) async throws -> Void)
        async throws
    {
        let file = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
        defer { try? FileManager.default.removeItem(atPath: file) }
        try await withTestCluster(nodes: 1, store: .shared, options: TestCluster.Options(logger: log.logger)) {
            ($0.processes, $0.activities, $0.allowsTransactions) = ([Till.self], [Mail.self, Hold.self], transactions)
        } body: {
            try await body($0, file)
        }
    }

    @Test(
        "the digests of keys do not count against the size of a transaction", .needs(.fullRun), arguments: [0, 800_000])
    func digests(bytes: Int) async throws {
        try await run(transactions: true) { cluster, _ in
            let (one, two) = (cluster.hub[Till.self, "a"], cluster.hub[Till.self, "b"])
            try await one.fill(keys: UInt64(Limits.keys), bytes: bytes)
            let refusal = await failure { try await withIdempotencyKey("k") { try await one.add(1) } }
            #expect(refusal?.outcome == .notExecuted && refusal?.message.contains("born:") == true)
            try await cluster.hub.transaction { for till in [one, two] { try await till.bump() } }
            try await cluster.restartAll(crashing: true)
            let tills = ["a", "b"].map { cluster.hub[Till.self, $0] }
            try await cluster.hub.transaction { for till in tills { try await till.bump() } }
            #expect(try await tills[0].add(0) == 2)
        }
    }

    @Test("a dead letter that finds no room waits with its sender", .needs(.fullRun))
    func letters() async throws {
        try await run { cluster, _ in
            try await cluster.hub[Till.self, "a"].fillLetters()
            try await eventually { log.entries.contains { $0.contains("no room for more dead letters") } }
            let first = try #require(try await cluster.hub.deadLetters(limit: 1).first)
            #expect(first.id == SendID(.zero, 0).text)
            try await cluster.hub.discard(deadLetter: first.id)
            try await cluster.advance(by: .seconds(60))
            try await eventually { try await cluster.hub.deadLetters().last?.id == SendID(.zero, 16).text }
        }
    }

    @Test("a call is refused if its event would be lost, or its key ignored")
    func refusals() async throws {
        try await run { cluster, _ in
            let till = cluster.hub[Till.self, "a"]
            let error = await #expect(throws: (any Error).self) { try await till.announce(bytes: Limits.eventBytes) }
            #expect("\(error as Any)".contains("cannot publish an event"))
            let refusal = await failure {
                try await withIdempotencyKey("k") { try await till.withLocal { $0.add(1) } }
            }
            #expect(refusal?.code == .invalidConfiguration)
            let sum = try await till.add(0)
            #expect(sum == 0)
        }
    }

    @Test("a repeat after a restore agrees with the state, although the entity had stopped with its keys")
    func laterKeys() async throws {
        try await run { cluster, file in
            let till = cluster.hub[Till.self, "a"]
            _ = try await till.add(1)
            try await cluster.hub.backup(to: file)
            #expect(try await withIdempotencyKey("k") { try await till.add(5) } == 6)
            _ = try await till.add(0, closing: true)
            try await cluster.settle()
            try await cluster.hub.restoreBackup(from: file)
            #expect(try await withIdempotencyKey("k") { try await till.add(5) } == 6)
            #expect(try await till.add(0) == 6)
        }
    }

    @Test("a restore that would have to drop a stopped entity's activity with its keys is refused")
    func laterActivity() async throws {
        try await run { cluster, file in
            let till = cluster.hub[Till.self, "a"]
            _ = try await till.add(1)
            try await cluster.hub.backup(to: file)
            try await withIdempotencyKey("k") { try await till.mail() }
            _ = try await till.add(0, closing: true)
            try await cluster.settle()
            // On a busy machine the stop can outlast `settle()`. The restore is then refused because the till exists.
            var refusal: HubError?
            try await eventually {
                refusal = await failure { try await cluster.hub.restoreBackup(from: file) }
                return refusal?.outcome != .notExecuted || refusal?.code == .refused
            }
            #expect(refusal?.code == .refused && refusal?.message.contains("Mail") == true, "\(refusal as Any)")
            #expect(try await till.add(0) == 0)
        }
    }

    @Test("the end of an attempt does not start its entity again, if that has stopped meanwhile")
    func lateReport() async throws {
        try await run { cluster, _ in
            let till = cluster.hub[Till.self, "a"]
            try await till.hold()
            try await eventually { Hold.hasBegun.load(ordering: .relaxed) }
            _ = try await till.add(0, closing: true)
            let host = try cluster.hub(on: "a")
            try await eventually { !host.runtime.isKnown("Till:a") }
            Hold.mayEnd.store(true, ordering: .relaxed)
            try await cluster.settle()
            #expect(!host.runtime.isKnown("Till:a"))
        }
    }

    @Test("a restore that has no room for a state that it replaces is refused, unless it is forced", .needs(.fullRun))
    func noRoom() async throws {
        try await run { cluster, file in
            let (hub, till) = (cluster.hub, cluster.hub[Till.self, "a"])
            _ = try await till.add(1)
            try await hub.backup(to: file)
            _ = try await till.add(1)
            let mailbox = MailboxCopy(epoch: .none, version: 0, since: .none)
            let filler = HandedState(bytes: [UInt8](repeating: 0, count: 1 << 18), mailbox: mailbox)
            for _ in 0..<Limits.replacedStates.bytes >> 18 {
                _ = try await hub.runtime.handler.systemStates.setAside(
                    filler, of: Child(id: "x", kind: "X"), for: .restore)
            }
            var options = RestoreOptions(existing: .overwrite)
            let refusal = await failure { try await hub.restoreBackup(from: file, options: options) }
            #expect(refusal?.outcome == .notExecuted && refusal?.message.contains("--force") == true)
            #expect(try await till.add(0) == 2)
            options.force = true
            try await hub.restoreBackup(from: file, options: options)
            #expect(try await till.add(0) == 1)
        }
    }
}
