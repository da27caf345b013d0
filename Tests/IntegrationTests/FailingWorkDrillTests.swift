// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubAdmin
import HubClient
import HubGateway
import Hummingbird
import Logging
import NIOCore
import NIOHTTP1
import ProcessHub
import ServiceLifecycle
import Synchronization
import TestSupport
import Testing

@testable import phub

@Suite("Failing work in phub", .live)
struct FailingWorkDrillTests {
    struct Jam: Error, CustomStringConvertible { var description: String { "paper\u{1B}[2J jam" } }

    final class Printer: Sendable {
        let isJammed = Mutex(false)
        let hangs = Mutex(false)

        func use() throws { if isJammed.withLock({ $0 }) { throw Jam() } }
        func untilFree() async throws { try await eventually { !hangs.withLock { $0 } } }
    }

    /// Only its listing of states fails or hangs, so nothing but a list is in trouble.
    struct Archive: HubStore {
        let index = Printer()
        private let store = MemoryStore()

        var isShared: Bool { true }

        func write(_ records: [StoredRecord]) -> Set<StoredRecord.Key> { store.write(records) }
        func read(_ keys: [StoredRecord.Key]) -> [StoredRecord] { store.read(keys) }

        func children(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
            store.children(of: hub, after: last, limit: limit)
        }
        func delete(_ old: [StoredRecord]) -> Bool { false }

        func states(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord] {
            try index.use()
            try await index.untilFree()
            return try await (store as any HubStore).states(of: hub, after: last, limit: limit)
        }
    }

    struct Visitor: Identifiable { let id = "ada" }

    struct Fax: Activity {
        func run(_ context: ActivityContext) throws { try context.dependency(Printer.self).use() }
    }

    struct Courier: Activity {
        func run(_ context: ActivityContext) async throws {
            try await Task.sleep(for: context.attempt == 1 ? .milliseconds(50) : .seconds(3_600))
            throw RetryLater(after: .milliseconds(1))
        }
    }

    distributed actor Dispatcher: Entity {
        var state = 0
        distributed func dispatch() async throws -> String { try await perform(Courier()) }
    }

    distributed actor Clerk: Entity {
        var state = 0

        distributed func count() { state += 1 }
        distributed func work() throws { try context.dependency(Printer.self).use() }

        distributed func begin(with other: Clerk) async throws {
            switch key {
            case "timer": try await schedule("copy", after: .zero) { try await $0.work() }
            case "send": try await send(to: other) { try await $0.work() }
            default: try await perform(Fax())
            }
        }
    }

    /// It writes what it cannot read, as a later release would.
    distributed actor Form: Entity {
        struct State: Codable {
            var pages = 0

            init() {}

            init(from decoder: any Decoder) throws {
                pages = try decoder.container(keyedBy: CodingKeys.self).decode(Int.self, forKey: .pages)
                if pages > 0 { throw Jam() }
            }
        }

        var state = State()

        distributed func fill() -> String {
            state.pages += 1
            return context.hub.node.name.rawValue
        }
    }

    private static let green = "no process, timer, job, send, activity or list is failing"
    private let printer = Printer()

    private func run(on store: any HubStore = MemoryStore(), _ body: @Sendable (AdminCluster, Hub) async throws -> Void)
        async throws
    {
        try await AdminCluster.run(["a", "b", "c"]) { [printer] in
            $0.processes = [Clerk.self, Form.self]
            $0.store = store
            $0.activities = [Fax.self]
            $0.dependencies[Printer.self] = printer
            $0.jobs = [
                Job("yearly report", every: .seconds(365 * 86_400)) { _ in try printer.use() },
                Job("poll", every: .seconds(1)) { _ in try await printer.untilFree() },
            ]
        } _: { cluster in
            try await top(of: cluster, shows: Self.green)
            try await body(cluster, cluster.hubs[0])
        }
    }

    private func top(of cluster: AdminCluster, shows words: String) async throws {
        var text = ""
        try await eventually("\(words) in \(text)", within: Strict.limit(30, otherwise: 120.0)) {
            text = try await cluster.phub("top").output
            return text.contains(words)
        }
        #expect(text.contains(Self.green) == (words == Self.green) && !text.contains("\u{1B}"), "\(text)")
    }

    @Test("top names a failing timer, send or activity, and is green only before and after", .needs(.fullRun))
    func work() async throws {
        try await run { cluster, hub in
            for sort in ["timer", "send", "activity"] {
                printer.isJammed.withLock { $0 = true }
                try await hub[Clerk.self, sort].begin(with: hub[Clerk.self, "other"])
                try await top(of: cluster, shows: "Clerk:\(sort): its \(sort)")
                try await ask(until: { $0.contains("[2J jam") }) {
                    try await cluster.phub("why", "Clerk:\(sort)").output
                }
                printer.isJammed.withLock { $0 = false }
                try await top(of: cluster, shows: Self.green)
            }
        }
    }

    @Test("an activity that asks to wait is not failing, has durations and a start, and can be given up")
    func postponed() async throws {
        try await AdminCluster.run(["a", "b"]) {
            $0.processes = [Dispatcher.self]
            $0.activities = [Courier.self]
            $0.jobs = [Job("later", every: .seconds(86_400)) { _ in throw RetryLater(after: .seconds(3_600)) }]
            $0.store = MemoryStore()
        } _: { cluster in
            let hub = cluster.hubs[0]
            for attempts in 1...2 {
                #expect(try await hub.run(job: "later"))
                try await ask(until: { $0?.attempts == attempts && $0?.isRunning == false }) {
                    await hub.jobs().first?.current
                }
            }
            let key = try await hub[Dispatcher.self, "d"].dispatch()
            try await eventually { try await hub.pending(of: "Dispatcher:d").activities.first?.attempts == 2 }
            let pending = ShownPending.Activity(
                try #require(try await hub.pending(of: "Dispatcher:d").activities.first))
            #expect(abs(try #require(pending.began.flatMap(ShownTime.date)).timeIntervalSinceNow) < 120)
            let overview = try await cluster.client.ask(OverviewAnswer.self, .GET, ["v1", "overview"])
            let load = try #require(overview.activities.first { $0.name == "Courier" })
            #expect(overview.failingWork.isEmpty && !load.isFailing && load.failed == 0 && load.postponed == 1)
            #expect((load.mean ?? 0) >= 0.05 && load.p99 == load.mean)
            #expect(try await cluster.phub("set-aside", "give-up", key, "--of", "Dispatcher:d").status == 0)
            #expect(try await hub.pending(of: "Dispatcher:d").activityCount == 0)
        }
    }

    @Test("top names a job that fails or hangs, and jobs shows its runs and runs it", .needs(.fullRun))
    func jobs() async throws {
        try await run { cluster, _ in
            printer.isJammed.withLock { $0 = true }
            #expect(try await cluster.phub("jobs", "yearly report", "--run-now").status == 0)
            try await top(of: cluster, shows: "HubJob:yearly report: its last attempt failed")
            try await ask(until: { $0.contains("a run is tried again") }) { try await cluster.phub("jobs").output }
            try await eventually { try await cluster.phub("jobs", "yearly report", "--run-now").status == 0 }
            printer.isJammed.withLock { $0 = false }
            try await top(of: cluster, shows: Self.green)
            let text = try await cluster.phub("jobs", "yearly report").output
            #expect(text.contains(#/(?s)next: .*in 365 days.*succeeded on .*failed on .*2J jam/#), "\(text)")
            #expect(try await cluster.phub("jobs", "other", "--run-now").output.contains("unknownJob"))

            printer.hangs.withLock { $0 = true }
            try await top(of: cluster, shows: "HubJob:poll: it skips its times")
            #expect(try await cluster.phub("jobs", "poll", "--run-now").output.contains("stillRunning"))
            printer.hangs.withLock { $0 = false }
            try await top(of: cluster, shows: Self.green)
        }
    }

    @Test("top names a list of another node whose query fails or is behind", .needs(.fullRun))
    func lists() async throws {
        let archive = Archive()
        try await run(on: archive) { cluster, hub in
            let count = Mutex<Int?>(nil)
            try await withThrowingTaskGroup(of: Void.self) { group in
                defer { group.cancelAll() }
                group.addTask { @Sendable in
                    for try await update in cluster.hubs[1].query(Clerk.self).liveCount().updates {
                        count.withLock { $0 = update.value }
                    }
                }
                try await eventually { count.withLock { $0 } == 0 }
                for hangs in [false, true] {
                    archive.index.isJammed.withLock { $0 = !hangs }
                    archive.index.hangs.withLock { $0 = hangs }
                    try await hub[Clerk.self, "\(hangs)"].count()
                    try await top(of: cluster, shows: "Clerk: a list on b is not live")
                    archive.index.isJammed.withLock { $0 = false }
                    archive.index.hangs.withLock { $0 = false }
                    try await top(of: cluster, shows: Self.green)
                }
            }
        }
    }

    @Test("top names a list that fails or is behind in a gateway, and has the gateway's figures", .needs(.fullRun))
    func gateway() async throws {
        let desk = Printer()
        let inbox = LiveList<Int, Int>("inbox")
        let count = Command<Nothing, Nothing, Never>("count")
        try await run { cluster, hub in
            try await withGateway(of: cluster.hubs[2]) { gateway, client in
                try gateway[Clerk.self].expose(count, allow: { _, _ in true }) { clerk, _, _ in
                    try await clerk.count()
                }
                try gateway.expose(inbox) { _, _ in
                    try await desk.untilFree()
                    return true
                } query: { _, _ in
                    cluster.hubs[2].query(Clerk.self).liveCount()
                } show: { count, _ in
                    try desk.use()
                    return count
                }
                desk.isJammed.withLock { $0 = true }
                let follower = Task { for await _ in await client.follow(inbox, 0) {} }
                defer { follower.cancel() }
                try await top(of: cluster, shows: "inbox: on c, for 1 of 1 followers, the list fails: paper")
                desk.isJammed.withLock { $0 = false }
                try await top(of: cluster, shows: Self.green)

                desk.hangs.withLock { $0 = true }
                try await hub[Clerk.self, "new"].count()
                try await top(of: cluster, shows: "inbox: on c, for 1 of 1 followers, ")
                desk.hangs.withLock { $0 = false }
                try await top(of: cluster, shows: Self.green)

                _ = try await client.call(count, "new")
                try await ask(until: { $0.contains(#/saving +lists\ninbox +list .*\ncount +command /#) }) {
                    try await cluster.phub("top").output
                }
            }
        }
    }

    private func withGateway(of hub: Hub, _ body: (Gateway<Visitor>, GatewayClient) async throws -> Void) async throws {
        let router = Router()
        var limits = GatewayLimits()
        limits.allowTime = .zero
        let gateway = Gateway(hub, on: router, limits: limits) { _, _ in Visitor() }
        let port = Mutex(0)
        let logger = Logger(label: "site") { _ in SwiftLogNoOpLogHandler() }
        let application = Application(
            router: router, server: .http1WithSafeShutdown(),
            configuration: .init(address: .hostname("127.0.0.1", port: 0)),
            onServerRunning: { channel in port.withLock { $0 = channel.localAddress?.port ?? 0 } }, logger: logger)
        let group = ServiceGroup(services: [application], logger: logger)
        async let served: Void = group.run()
        try await eventually { port.withLock { $0 } != 0 }
        let address = "http://127.0.0.1:\(port.withLock { $0 })/hub"
        try await body(gateway, GatewayClient(try #require(URL(string: address)), user: "ada") { "ada" })
        await group.triggerGracefulShutdown()
        try await served
    }

    @Test("top names an entity that a node cannot read in a query, a list, a move or a start", .needs(.fullRun))
    func unreadable() async throws {
        try await run { cluster, hub in
            _ = try await hub[Form.self, "found"].fill()
            _ = try await hub.query(Form.self).allowingGaps().states()
            try await top(of: cluster, shows: "Form:found: on a, ")

            let target: NodeName = try await hub[Form.self, "moved"].fill() == "b" ? "c" : "b"
            let host = try await hub[Form.self, "started"].fill()
            try? await hub.move("Form:moved", to: target, deadline: .seconds(2))
            try await top(of: cluster, shows: "Form:moved: on \(target), this release cannot read")
            try? await hub.restart("Form:started", deadline: .seconds(2))
            try await top(of: cluster, shows: "Form:started: on \(host), this release cannot read")

            // This comes last, because a list reports all three entities too.
            var list = cluster.hubs[1].query(Form.self).liveStates().makeAsyncIterator()
            _ = try await list.next()
            try await top(of: cluster, shows: "Form: a list on b is not live")
            withExtendedLifetime(list) {}
            for key in ["found", "moved", "started"] { try await hub.stop(hub[Form.self, key].id.child) }
        }
    }
}
