// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubTesting
import ProcessHub
import Synchronization
import TestSupport
import Testing

@Suite("Activities and the limits of services", .live)
struct ActivityRateTests {
    final class Arrivals: Sendable {
        let times = Mutex([HubClock.Instant]())
        var count: Int { times.withLock { $0.count } }
        var gaps: [Duration] { times.withLock { zip($0, $0.dropFirst()).map { $0.duration(to: $1) } } }
    }

    struct Paced: Activity {
        static let rate = ActivityRate.attempts(3, per: .seconds(60))
        static var retry: ActivityRetry { .never }

        func run(_ context: ActivityContext) throws {
            try context.dependency(Arrivals.self).times.withLock { $0.append(context.clock.now) }
        }
    }

    struct Letter: Activity {
        final class Box: Sendable { let urgencies = Mutex([Bool]()) }
        static let rate = ActivityRate.attempts(1, per: .seconds(60))
        var isUrgent: Bool

        func run(_ context: ActivityContext) throws {
            try context.dependency(Box.self).urgencies.withLock { $0.append(isUrgent) }
        }
    }

    struct PutOff: Activity {
        static var retry: ActivityRetry { .attempts(2) }
        var seconds: Int

        func run(_ context: ActivityContext) throws {
            try context.dependency(Arrivals.self).times.withLock { $0.append(context.clock.now) }
            if context.attempt == 1 { throw RetryLater(after: .seconds(seconds), reason: "429") }
            guard context.attempt == 2 else { throw CancellationError() }
            throw RetryLater(at: context.clock.date.addingTimeInterval(Double(seconds)))
        }
    }

    distributed actor Mailing: Entity {
        static var idle: Duration? { .seconds(3) }
        var state = 0

        distributed func post(_ count: Int) async throws { for _ in 0..<count { try await perform(Paced()) } }
        distributed func write(_ urgencies: [Bool]) async throws {
            for isUrgent in urgencies { try await perform(Letter(isUrgent: isUrgent)) }
        }
        distributed func putOff(_ seconds: Int) async throws { try await perform(PutOff(seconds: seconds)) }
    }

    private let arrivals = Arrivals()

    @Test(
        "urgent activities go first, also after a restart, and the others get every fourth turn", .needs(.fullRun),
        arguments: [1, 6])
    func urgent(senders: Int) async throws {
        let box = Letter.Box()
        try await withTestCluster(nodes: 1, store: .shared) {
            $0.processes = [Mailing.self]
            $0.activities = [Letter.self]
            $0.dependencies[Letter.Box.self] = box
        } body: { cluster in
            for isUrgent in [false, true] {
                for number in 0..<6 {
                    try await cluster.hub[Mailing.self, senders == 1 ? "m" : "\(isUrgent)\(number)"].write([isUrgent])
                }
            }
            if senders == 1 { try await cluster.restartAll() }
            try await cluster.settle()
            box.urgencies.withLock { $0 = [] }
            try await cluster.advance(by: .seconds(900))
        }
        let order = box.urgencies.withLock { $0 }
        #expect(
            order.count >= 10 && order.prefix(4).count { $0 } == 3 && !order.dropFirst(8).contains(true), "\(order)")
    }

    private func run(nodes: Int, _ body: (TestCluster, Mailing) async throws -> Void) async throws {
        try await withTestCluster(nodes: nodes, store: .shared) { [arrivals] in
            $0.processes = [Mailing.self]
            $0.activities = [Paced.self, PutOff.self]
            $0.dependencies[Arrivals.self] = arrivals
        } body: {
            // The slots of two and of three members repeat after 126 seconds. Each run begins at the same point.
            try await $0.advance(by: .seconds(127 - $0.clock.now.since1970.components.seconds % 126))
            try await body($0, $0.hub[Mailing.self, "m"])
        }
    }

    @Test(
        "the members keep one rate together, through sleep and a crash, and waiting uses up no attempt",
        .needs(.fullRun))
    func rate() async throws {
        try await run(nodes: 3) { cluster, _ in
            for key in 0..<8 { try await cluster.hub[Mailing.self, "\(key)"].post(1) }
            try await cluster.settle()
            #expect(arrivals.count == 0)
            try await cluster.advance(by: .seconds(63))
            #expect(arrivals.count == 3)
            try await cluster.crash("c")
            try await cluster.advance(by: .seconds(900))
            #expect(arrivals.count == 8 && arrivals.gaps.min() == .seconds(21))
        }
    }

    @Test("one entity has its node's part of the rate, which grows when a member leaves")
    func part() async throws {
        try await run(nodes: 2) { cluster, mailing in
            try await mailing.post(4)
            let host = try cluster.host(of: mailing.id.child)
            try await cluster.advance(by: .seconds(84))
            #expect(arrivals.gaps == [.seconds(42)])
            try await cluster.leave(host == "a" ? "b" : "a")
            try await cluster.advance(by: .seconds(42))
            #expect(arrivals.count == 4 && arrivals.gaps.last == .seconds(21))
        }
    }

    @Test("the time that an attempt names holds through a move, a crash, sleep and a stop", .needs(.fullRun))
    func retryLater() async throws {
        try await run(nodes: 2) { cluster, mailing in
            let child = mailing.id.child
            try await mailing.putOff(20)
            try await cluster.settle()
            let pending = try #require(try await cluster.hub.pending(of: child).activities.first)
            #expect(pending.nextAttempt == cluster.clock.now.advanced(by: .seconds(20)))
            #expect(pending.lastError?.hasSuffix("429") == true)
            try await cluster.hub.move(child, to: cluster.host(of: child) == "a" ? "b" : "a")
            try await cluster.crash(cluster.host(of: child))
            try await cluster.advance(by: .seconds(25))
            try await cluster.hub.stop(child)
            try await cluster.advance(by: .seconds(60))
            #expect(arrivals.gaps == [.seconds(20), .seconds(20), .seconds(1)])
            try await eventually { try await cluster.hub.deadLetters().count == 1 }
        }
    }

    @Test(
        "a past time leaves the shortest pause, and none exceeds a year", arguments: [(Int.min, 1), (.max, 31_536_000)])
    func extremes(asked: Int, pause: Int) async throws {
        try await run(nodes: 1) { cluster, mailing in
            try await mailing.putOff(asked)
            try await cluster.advance(by: .seconds(pause))
            #expect(arrivals.gaps == [.seconds(pause)])
        }
    }

    private struct Misrated: Activity {
        @TaskLocal static var rate = ActivityRate.unlimited
        func run(_: ActivityContext) {}
    }

    @Test("a wrong rate is refused by name", arguments: [(0, 1), (-1, 1), (1, 0), (1, -1), (1, 86_401), (1, Int.max)])
    func refusals(count: Int, seconds: Int) {
        let error = #expect(throws: HubError.self) {
            try Misrated.$rate.withValue(.attempts(count, per: .seconds(seconds))) {
                try Hub("h", on: Node(name: "a")) { $0.activities = [Misrated.self] }
            }
        }
        #expect(error?.code == .invalidConfiguration && error?.message.contains("its rate must") == true)
    }
}
