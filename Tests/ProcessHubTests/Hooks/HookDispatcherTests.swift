// SPDX-License-Identifier: Apache-2.0

import HubCore
import Logging
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

/// Hooks by themselves, without a hub.
@Suite("Hook dispatch", .live)
struct HookDispatcherTests {
    private static let key = HookKey<Int>("number")

    private func dispatcher(limit: Duration = .seconds(2), logger: Logger = quietLogger()) -> HookDispatcher {
        let deadlines = Deadlines()
        deadlines.onDue { if case .action(let act) = $0 { act() } }
        return HookDispatcher(
            deadlines, codec: Codec { nil }, faults: HookFaults(logger: logger, meters: Meters()), limit: limit,
            check: { child throws(HubError) in try ChildRules.check(child) })
    }

    @Test("hooks of a key run by priority, then in the order of registration")
    func order() async throws {
        let (hooks, journal) = (dispatcher(limit: timeout), Journal())
        try hooks.add(
            [("a", 0), ("b", 5), ("c", 0), ("d", 5), ("e", -1)].map { id, priority in
                .on(Self.key, id: id, priority: priority) { journal.note("\(id)\($0)") }
            })
        #expect(hooks.hooks(of: "number").map(\.id) == ["b", "d", "a", "c", "e"])
        for number in 0..<100 { hooks.tell(Self.key, number) }
        await hooks.settled(atMost: timeout)
        #expect(journal.entries == (0..<100).flatMap { number in ["b", "d", "a", "c", "e"].map { "\($0)\(number)" } })
    }

    @Test("the cluster's events keep their place, and overtake once the backlog is a second behind")
    func overtaking() {
        var backlog = HookBacklog<String>()
        for key in ["activated", "preClusterLeave", "activated", "activated", "lockChanged"] {
            _ = backlog.add([key], of: key, at: .zero)
        }
        let order = [0, 0, 999, 1_000, 1_000].map { backlog.next(at: Instant.zero.advanced(by: .milliseconds($0))) }
        #expect(order.map(\.?.number) == [1, 2, 3, 5, 4])
    }

    @Test("behind a slow hook, a lost node and the shutdown are still heard, and the dropped events are logged")
    func slowHook() async throws {
        let (journal, log) = (Journal(), Journal())
        let hooks = dispatcher(limit: timeout, logger: Logger(label: "test") { _ in JournalHandler(journal: log) })
        try hooks.add([
            .on(Self.key, id: "slow") { _ in
                journal.note("slow")
                try await Task.sleep(for: .milliseconds(100))
            },
            .on(.preClusterLeave, id: "note") { _ in journal.note("left") },
            .on(.hubShutdown, id: "note") { _ in journal.note("shutdown") },
        ])
        for number in 0..<900 { hooks.tell(Self.key, number) }
        hooks.tell(.preClusterLeave, Member(name: "b", incarnation: Incarnation(rawValue: 1)))
        try await eventually { journal.entries.contains("left") }
        await hooks.announceShutdown(of: "h", within: timeout)
        try await eventually { journal.entries.last == "shutdown" }
        let dropped = 900 - journal.entries.count { $0 == "slow" }
        #expect(dropped > 0 && log.entries.count == 1 && log.entries[0].contains("\(dropped)"))
    }

    @Test("a duplicate hook id for a key is refused, with the whole list that contains it")
    func twice() throws {
        let hooks = dispatcher()
        try hooks.add([.on(Self.key, id: "a") { _ in }, .on(HookKey<Int>("other"), id: "a") { _ in }])
        let new: [Hook] = [.on(Self.key, id: "b") { _ in }, .on(Self.key, id: "a") { _ in }]
        #expect(throws: HubError.self) { try hooks.add(new) }
        #expect(hooks.hooks(of: "number").map(\.id) == ["a"])
        #expect(hooks.remove("a", key: "number") && !hooks.remove("a", key: "number"))
        try hooks.add(new)
        #expect(hooks.hooks(of: "number").map(\.id) == ["b", "a"] && hooks.hooks(of: "other").map(\.id) == ["a"])
    }

    @Test("a hook that throws or hangs does not block other hooks")
    func hanging() async throws {
        let (hooks, journal) = (dispatcher(), Journal())
        let isLetGo = Latch()
        try hooks.add([
            .on(Self.key, id: "throws", priority: 3) { _ in throw CancellationError() },
            .on(Self.key, id: "hangs", priority: 2) { number in
                journal.note("hangs \(number)")
                await isLetGo.wait()
            },
            .on(Self.key, id: "hears", priority: 1) { journal.note("hears \($0)") },
        ])
        for number in 1...3 { hooks.tell(Self.key, number) }
        // It is cut off once, and told nothing more until it returns.
        try await eventually { journal.entries == ["hangs 1", "hears 1", "hears 2", "hears 3"] }
        isLetGo.open()
        try await eventually {
            hooks.tell(Self.key, 4)
            return journal.entries.contains("hangs 4")
        }
    }

    @Test("an altering hook can time out, and one that breaks a limit changes nothing")
    func altering() async throws {
        let (hanging, hooks) = (dispatcher(), dispatcher(limit: timeout))
        try hanging.add([
            .alter(id: "hangs") { child, _ in
                child.tags = ["never"]
                await Latch().wait()
            }
        ])
        try hooks.add([
            .alter(id: "throws") { child, _ in
                child.tags = ["never"]
                throw CancellationError()
            },
            .alter(id: "breaks") { child, _ in child.tags = [""] },
            .alter(id: "works") { child, cause in
                try child.changeArguments(of: Bench.self) { $0.start += 1 }
                child.tags.insert("\(cause)")
            },
        ])
        let original = Child(Bench.self, id: "c", .init(start: 1), tags: ["t"])
        let unchanged = await hanging.alter(original, .failover, in: nil)
        #expect(unchanged.tags == ["t"])
        let child = await hooks.alter(original, .failover, in: nil)
        #expect(child.tags == ["t", "failover"])
        #expect(try child.arguments(of: Bench.self)?.start == 2)
        #expect(try child.arguments(of: Other.self) == nil)
    }

    @Test("a reader sees everything in order; one that is too slow is told how much it missed")
    func events() async throws {
        let hooks = dispatcher()
        let events = hooks.read()
        for number in 0..<(Limits.unreadEvents + 7) { hooks.tell(Self.key, number) }
        hooks.end()
        var (numbers, missed): ([Int], Int) = ([], 0)
        for await event in events {
            missed += event.missed
            numbers.append(try #require(event[Self.key]))
            #expect(event[HookKey<String>("number")] == nil && event[.activated] == nil)
        }
        #expect(missed == 7 && numbers == Array(7..<(Limits.unreadEvents + 7)))
        for await _ in hooks.read() { Issue.record("nothing happens any more") }
    }

    @Test("events without listeners are not dispatched, and a finished reader is removed")
    func nobody() async {
        let hooks = dispatcher()
        func payload() -> Int {
            Issue.record("it was made for nobody")
            return 0
        }
        hooks.tell(Self.key, payload())
        do {
            let events = hooks.read()
            #expect(hooks.hears(Self.key))
            _ = events
        }
        hooks.tell(Self.key, 1)
        #expect(!hooks.isListening)
    }

    @Test("a reader that is cancelled waits no longer")
    func cancelled() async {
        let events = dispatcher().read()
        let reading = Task { for await _ in events {} }
        reading.cancel()
        await reading.value
    }
}
