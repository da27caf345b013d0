// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubCore
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

/// One hub on one node.
@Suite("Hub on one node", .live)
struct HubTests {
    private func hub(
        _ configure: @escaping @Sendable (inout HubConfiguration) -> Void = { _ in },
        _ body: @Sendable @escaping (Hub) async throws -> Void
    ) async throws {
        let node = testNode("a")
        let hub = try Hub("h", on: node) {
            $0.processes = [Bench.self, Other.self, Subject.self]
            configure(&$0)
        }
        try await running(node) { try await body(hub) }
    }

    @Test("canonically equivalent Unicode ids are different children for readers, callers and the core")
    func unicode() async throws {
        try await hub { hub in
            let one = try await hub.start(Bench.self, id: "caf\u{E9}", .init(start: 1))
            let other = try await hub.start(Bench.self, id: "cafe\u{301}", .init(start: 2))
            #expect(try await one.value == 1)
            #expect(try await other.value == 2)
            #expect(hub.knownChildren().count == 2)
            try await hub.stop("caf\u{E9}")
            #expect(hub.knownChild("caf\u{E9}") == nil && hub.knownChild("cafe\u{301}") != nil)
            #expect(try await other.value == 2)
        }
    }

    @Test("a child that is started can be looked up, called and stopped")
    func lifecycle() async throws {
        try await hub { hub in
            #expect(hub.knownChild("c") == nil)
            let bench = try await hub.start(
                Bench.self, id: "c", .init(start: 5), metadata: ["n": 1], tags: ["billing"])
            let entry = try #require(hub.knownChild("c"))
            #expect(Bench.kind.rawValue == String(describing: Bench.self))
            #expect(entry.kind == Bench.kind && entry.tags == ["billing"] && entry.metadata == ["n": 1])
            #expect(entry.host?.node == "a" && entry.hosts.count == 1)
            let made = try #require(hub.specification(of: "c"))
            #expect(try made.arguments(of: Bench.self)?.start == 5)
            #expect(made.metadata == ["n": 1] && made.tags == ["billing"] && made.restart == .permanent)
            #expect(hub.knownChildren(with: ["n": 1]) == [entry] && hub.knownChildren(with: ["n": 2]).isEmpty)
            #expect(!hub.isRedistributing && hub.specification(of: "d") == nil)
            #expect(try await bench.increment(by: 1) == 6)
            #expect(try await bench.fence() == entry.host?.epoch)
            #expect(try await bench.tags() == ["billing"])
            try await hub.stop("c")
            #expect(
                hub.knownChild("c") == nil && hub.knownChildren().isEmpty
                    && hub.knownChildren(tagged: "billing").isEmpty)
            #expect(hub.specification(of: "c") == nil && hub.knownChildren(with: ["n": 1]).isEmpty)
            let error = await failure { try await bench.value }
            #expect(error?.code == .unknownProcess && error?.outcome == .notExecuted)
            #expect(hub.node.calls.table.instances().isEmpty)
        }
    }

    @Test("a batch start is one request that can be awaited many times or never")
    func many() async throws {
        try await hub { hub in
            let children = (0..<1_000).map { Child(Bench.self, id: "n-\($0)", .init(start: $0), tags: ["t\($0 % 10)"]) }
            let operation = hub.start(children)
            async let again = operation.result.ids
            let result = try await operation.result
            #expect(result.status == .ok && result.ids == children.map(\.id) && result.nodes == ["a"])
            #expect(try await again == result.ids)
            #expect(Set(hub.knownChildren().map(\.id)) == Set(result.ids))
            #expect(hub.knownChildren(on: "a").count == 1_000 && hub.knownChildren(on: "b").isEmpty)
            #expect(
                Set(hub.knownChildren(tagged: "t3").map(\.id))
                    == Set(stride(from: 3, to: 1_000, by: 10).map { ChildID("n-\($0)") }))
            for reference in try result.processes(as: Bench.self).suffix(3) {
                #expect(try await reference.value >= 997)
            }
            let stopped = try await hub.stop(result.ids).result
            #expect(stopped.status == .ok && stopped.ids == result.ids && stopped.nodes == ["a"])
            #expect(hub.knownChildren().isEmpty)
            hub.start([Child(Bench.self, id: "nobody-waits", .init())])
            try await eventually(within: 30) { hub.knownChild("nobody-waits")?.host != nil }
        }
    }

    @Test("an already started child is refused individually, or kept on request")
    func existing() async throws {
        try await hub { hub in
            _ = try await hub.start(Bench.self, id: "a", .init(start: 1))
            let error = await failure { try await hub.start(Bench.self, id: "a", .init(start: 2)) }
            #expect(error?.code == .alreadyStarted && error?.outcome == .notExecuted)
            let batch = [
                Child(Bench.self, id: "a", .init()), Child(Bench.self, id: "b", .init()),
                Child(Bench.self, id: "b", .init()),
            ]
            let result = try await hub.start(batch).result
            #expect(result.ids == ["b"] && result.errors.map(\.child) == ["a", "b"])
            #expect(result.errors.map(\.error.code) == [.alreadyStarted, .alreadyStarted])
            let kept = try await hub.start([batch[0]], options: .init(existing: .keep)).result
            #expect(kept.status == .ok)
            #expect(try await hub.process("a", as: Bench.self).value == 1)
        }
    }

    @Test("a child listed twice in a request is started once, and only the duplicate is refused")
    func namedTwice() async throws {
        try await hub { hub in
            let children = ["c", "d", "c"].map { Child(Bench.self, id: $0, .init()) }
            let result = try await hub.start(children).result
            #expect(result.ids == ["c", "d"])
            #expect(result.errors.map(\.child) == ["c"] && result.errors.map(\.error.code) == [.alreadyStarted])
            let strict = try await hub.start(
                ["e", "f", "e"].map { Child(Bench.self, id: $0, .init()) }, options: .init(onFailure: .rollBack)
            ).result
            #expect(strict.ids.isEmpty && hub.knownChild("e") == nil && hub.knownChild("f") == nil)
            #expect(strict.errors.map(\.error.code) == [.alreadyStarted] && strict.rolledBack.count == 2)
        }
    }

    @Test("a throwing initializer or an unsupported kind fails only that child and leaves no entry")
    func failing() async throws {
        try await hub { hub in
            let batch = [
                Child(Bench.self, id: "bad", .init(refuses: true)), Child(Bench.self, id: "good", .init()),
                Child(Crowd.self, id: "strange"),
            ]
            let result = try await hub.start(batch).result
            #expect(result.ids == ["good"])
            #expect(result.errors.map(\.error.code) == [.startFailed, .unknownKind])
            #expect(result.errors.first?.node == "a")
            #expect(Set(hub.knownChildren().map(\.id)) == ["good"])
            _ = try await hub.start(Bench.self, id: "bad", .init(start: 3))
            #expect(try await hub.process("bad", as: Bench.self).value == 3)
        }
    }

    @Test("with roll-back one failure undoes the whole batch")
    func rollBack() async throws {
        try await hub { hub in
            let batch = [
                Child(Bench.self, id: "good", .init()), Child(Bench.self, id: "bad", .init(refuses: true)),
            ]
            let result = try await hub.start(batch, options: .init(onFailure: .rollBack)).result
            #expect(result.isRolledBack && result.status == .failed)
            #expect(result.errors.map(\.child) == ["bad"] && result.rolledBack == ["good"])
            try await eventually(within: 30) { hub.knownChildren().isEmpty && hub.node.calls.table.instances().isEmpty }
        }
    }

    @Test("a slow initializer keeps no other child waiting, and is given up at its deadline")
    func slow() async throws {
        try await hub { hub in
            let latch = Latch()
            let slow = Subject.Script(startLatch: latch)
            let batch = [Child(Subject.self, id: "slow", .init(slow))]
            let operation = hub.start(batch, options: .init(deadline: .seconds(60)))
            try await eventually(within: 30) { slow.journal.entries == ["init"] }
            for number in 0..<3 { _ = try await hub.start(Bench.self, id: "quick-\(number)", .init()) }
            latch.open()
            #expect(try await operation.result.ids == ["slow"])
            let never = Subject.Script(startLatch: Latch())
            let error = await failure {
                try await hub.start(
                    Subject.self, id: "never", .init(never), options: .init(deadline: .milliseconds(200)))
            }
            #expect(error?.code == .deadlineExceeded || error?.code == .startFailed)
            never.startLatch?.open()
        }
    }

    @Test("stopping an unknown child fails at once, and the rest of the batch is stopped")
    func stopUnknown() async throws {
        try await hub { hub in
            _ = try await hub.start(Bench.self, id: "a", .init())
            let result = try await hub.stop(["ghost", "a", ""]).result
            #expect(result.ids == ["a"] && result.errors.map(\.child) == ["ghost", ""])
            #expect(result.errors.map(\.error.code) == [.unknownProcess, .invalidName])
            #expect(await failure { try await hub.stop("ghost") }?.code == .unknownProcess)
        }
    }

    @Test("metadata and tags change in the registry and in the process")
    func update() async throws {
        try await hub { hub in
            let bench = try await hub.start(Bench.self, id: "c", .init(), metadata: ["n": 1], tags: ["old"])
            let epoch = hub.knownChild("c")?.host?.epoch
            try await hub.update("c", tags: ["new"])
            #expect(hub.knownChildren(tagged: "old").isEmpty && hub.knownChildren(tagged: "new").map(\.id) == ["c"])
            #expect(hub.knownChild("c")?.metadata == ["n": 1])
            try await hub.update("c", metadata: [:])
            #expect(hub.knownChild("c")?.metadata == [:] && hub.knownChild("c")?.tags == ["new"])
            #expect(try await bench.tags() == ["new"])
            #expect(hub.knownChild("c")?.host?.epoch == epoch)
            #expect(await failure { try await hub.update("ghost", tags: []) }?.code == .unknownProcess)
        }
    }

    @Test("requests made before the node runs are executed once it does")
    func early() async throws {
        let node = testNode("a")
        let hub = try Hub("h", on: node) { $0.processes = [Bench.self] }
        let started = Task { try await hub.start(Bench.self, id: "c", .init(start: 4)) }
        try await running(node) {
            let bench = try await started.value
            #expect(try await bench.value == 4)
        }
    }

    @Test("the number of operations waiting for the node to run is bounded (S16)")
    func earlyOverload() async throws {
        let hub = try Hub("h", on: testNode("a")) { $0.processes = [Bench.self] }
        for _ in 0..<Limits.operations { _ = hub.runtime.stop(["c"], StopOptions(deadline: .seconds(60))) }
        let refused = await #expect(throws: HubError.self) {
            try await hub.start(Bench.self, id: "c", .init(start: 4))
        }
        #expect(refused?.code == .overloaded && refused?.outcome == .notExecuted)
    }

    @Test("children of the configuration run, and run on when the same ones are declared again")
    func declared() async throws {
        let children = (0..<10).map { Child(Bench.self, id: "boot-\($0)", .init(start: $0)) }
        try await hub {
            $0.children = children
        } _: { hub in
            try await eventually(within: 30) { hub.knownChildren().filter { $0.host != nil }.count == 10 }
            #expect(try await hub.process("boot-7", as: Bench.self).value == 7)
        }
    }

    @Test("when many callers start the same id at once, exactly one succeeds")
    func race() async throws {
        try await hub { hub in
            for round in 0..<20 {
                let results = await withTaskGroup(of: HubError.Code?.self) { group in
                    for _ in 0..<8 {
                        group.addTask {
                            await failure { try await hub.start(Bench.self, id: "r-\(round)", .init()) }?.code
                        }
                    }
                    return await group.reduce(into: []) { $0.append($1) }
                }
                #expect(results.count { $0 == nil } == 1)
                #expect(results.count { $0 == .alreadyStarted } == 7)
            }
        }
    }
}

/// What becomes of an instance that ends.
@Suite("Supervision", .live)
struct SupervisionTests {
    private func hub(_ body: @Sendable @escaping (Hub) async throws -> Void) async throws {
        let node = testNode("a")
        let hub = try Hub("h", on: node) { $0.processes = [Bench.self, Subject.self] }
        try await running(node) { try await body(hub) }
    }

    private func start(
        _ id: ChildID, _ script: Subject.Script, _ restart: RestartPolicy, on hub: Hub
    ) async throws -> Subject {
        try await hub.start(Subject.self, id: id, .init(script), restart: restart)
    }

    /// A process whose first instance fails once the latch is open.
    private func failing(at latch: Latch) -> Subject.Script {
        let fuse = Atomic<Int>(0)
        return Subject.Script(body: { _ in
            guard fuse.add(1, ordering: .relaxed).newValue == 1 else { return }
            await latch.wait()
            throw Subject.Broken()
        })
    }

    @Test(
        "a child that fails is started again, under a higher epoch, unless it is temporary",
        arguments: [RestartPolicy.permanent, .transient])
    func failure(policy: RestartPolicy) async throws {
        try await hub { hub in
            let latch = Latch()
            let script = failing(at: latch)
            let subject = try await start("s", script, policy, on: hub)
            let first = try #require(hub.knownChild("s")?.host?.epoch)
            latch.open()
            try await eventually(within: 30) { hub.knownChild("s")?.host.map { $0.epoch > first } ?? false }
            #expect(try await subject.touch() == 1)
            try await eventually(within: 30) { script.journal.entries.count { $0 == "run" } == 2 }
            #expect(script.journal.entries == ["init", "run", "terminate failed: Broken()", "init", "run"])
        }
    }

    @Test(
        "a process that asks to stop stays stopped until started again, regardless of its restart policy",
        arguments: RestartPolicy.allCases)
    func ownStop(policy: RestartPolicy) async throws {
        try await hub { hub in
            let scripts = [
                Subject.Script(), Subject.Script(body: { $0.context.stop() }), Subject.Script(stopsFromInit: true),
            ]
            for (number, script) in scripts.enumerated() {
                let id = ChildID("s-\(number)")
                // It may be gone before anybody is told that it was started.
                let subject = try? await start(id, script, policy, on: hub)
                if number == 0 { #expect(try await subject?.stopAndGoOn() == 7) }
                try await eventually { hub.knownChild(id) == nil && hub.node.calls.table.instances().isEmpty }
                #expect(script.journal.entries.last == "terminate stopped")
            }
            // A restart would have come by now: the first does not wait.
            #expect(scripts.allSatisfy { $0.journal.entries.count { $0 == "init" } == 1 })
            #expect(try await start("s-0", Subject.Script(), policy, on: hub).touch() == 1)
        }
    }

    @Test("a temporary child is removed everywhere after its first exit, without affecting others")
    func temporary() async throws {
        try await hub { hub in
            let neighbour = try await hub.start(Bench.self, id: "n", .init(start: 3))
            let epoch = hub.knownChild("n")?.host?.epoch
            let script = Subject.Script(body: { _ in throw Subject.Broken() })
            _ = try? await start("t", script, .temporary, on: hub)
            try await eventually(within: 30) { hub.knownChild("t") == nil }
            #expect(script.journal.entries.count { $0 == "init" } == 1)
            #expect(try await neighbour.value == 3 && hub.knownChild("n")?.host?.epoch == epoch)
        }
    }

    @Test("a child that keeps failing backs off without disturbing other children")
    func keepsFailing() async throws {
        try await hub { hub in
            let neighbour = try await hub.start(Bench.self, id: "n", .init())
            let script = Subject.Script(body: { _ in throw Subject.Broken() })
            _ = try? await start("q", script, .permanent, on: hub)
            var last = 0
            try await eventually(within: 60) {
                let count = script.journal.entries.count { $0 == "init" }
                defer { last = count }
                try await Task.sleep(for: .milliseconds(600))
                return count >= 3 && count == last && hub.knownChild("q")?.host == nil
            }
            #expect(hub.knownChild("q") != nil)
            #expect(try await neighbour.increment(by: 1) == 1)
            try await hub.stop("q")
            #expect(hub.knownChild("q") == nil)
        }
    }

    @Test("a call that waits while its process is started again is executed by the new instance")
    func callsAcrossRestart() async throws {
        try await hub { hub in
            let latch = Latch()
            let script = failing(at: latch)
            let subject = try await start("s", script, .permanent, on: hub)
            latch.open()
            while !script.journal.entries.contains("terminate failed: Broken()") { _ = try await subject.touch() }
            #expect(try await withCallDeadline(.seconds(30)) { try await subject.touch() } == 1)
        }
    }

    @Test("a stop is final: a child that is being started again does not come back (S9)")
    func stopDuringRestart() async throws {
        try await hub { hub in
            for number in 0..<20 {
                let id = ChildID("s\(number)")
                let script = Subject.Script(body: { _ in throw Subject.Broken() })
                _ = try? await start(id, script, .permanent, on: hub)
                try await hub.stop(id)
                #expect(hub.knownChild(id) == nil)
                let count = script.journal.entries.count { $0 == "init" }
                try await Task.sleep(for: .milliseconds(60))
                #expect(script.journal.entries.count { $0 == "init" } == count)
            }
        }
    }
}
