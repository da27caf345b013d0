// SPDX-License-Identifier: Apache-2.0

import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("When a watch fires, and what it says", .live)
struct WatchedEndTests {
    private let script = Script()
    private let watcher = [Child(Branch.self, id: "watcher", 1)]

    private var heard: [String] { script.log.lines.filter { $0.hasPrefix("heard") || $0.hasPrefix("noted") }.sorted() }

    @Test("a watch fires only after terminate has returned", arguments: Script.stores)
    func afterTerminate(store: TestStore) async throws {
        script.on(.terminate, of: "lock") { _ in try await Task.sleep(for: .milliseconds(300)) }
        try await script.run(store: store, tree: watcher) { cluster in
            try await cluster.hub.branch("watcher").mind(cluster.hub.start(Branch.self, id: "lock", 1))
            try await cluster.hub.stop("lock")
            try await eventually { !heard.isEmpty }
            #expect(script.log.lines.suffix(2) == ["terminate lock", "heard lock stopped none"])
        }
    }

    @Test("the cause tells a finish, a failure and a lost node apart", arguments: Script.stores)
    func causes(store: TestStore) async throws {
        let text = String(repeating: "é", count: 400)
        script.on(.call, of: "done") { $0.stop() }
        script.on(.run, of: "failed") { [log = script.log] _ in
            while !log.lines.contains("call done") { try await Task.sleep(for: .milliseconds(10)) }
            throw Script.Failure(description: text)
        }
        try await script.run(nodes: 3, store: store, tree: watcher) { cluster in
            let hub = cluster.hub
            try await hub.move("watcher", to: "a")
            for id in ["done", "failed", "lost"] as [ChildID] {
                try await hub.branch("watcher").mind(hub.start(Branch.self, id: id, 1, restart: .temporary))
            }
            try await hub.move("lost", to: "c")
            try await hub.branch("done").act()
            try await eventually { heard.count == 2 }
            try await cluster.crash("c")
            try await eventually { heard.count == 3 }
            #expect(heard[0] == "heard done stopped finished" && heard[2] == "heard lost stopped nodeLost")
            #expect(heard[1].hasPrefix("heard failed stopped failed(") && heard[1].contains("éé"), "\(heard[1])")
            #expect(heard[1].utf8.count < 300)
        }
    }

    @Test("an instance cannot replace its own watch with another call, but its successor can")
    func twice() async throws {
        try await script.run(store: .shared, tree: watcher) { cluster in
            let (watcher, other) = (
                try cluster.hub.branch("watcher"), try await cluster.hub.start(Branch.self, id: "x", 1)
            )
            try await watcher.mind(other)
            try await watcher.mind(other)
            let error = await #expect(throws: RemoteError.self) { try await watcher.mind(also: other) }
            #expect("\(error as Any)".contains("call unwatch first"))
            try await watcher.forget(other)
            try await watcher.mind(also: other)
            try await cluster.hub.restart("watcher")
            try await watcher.mind(other)
            try await cluster.hub.stop("x")
            try await cluster.settle()
            #expect(heard == ["heard x stopped none"])
        }
    }

    @Test("a watch waits for a declared process that has yet to start")
    func declared() async throws {
        let ids = (0..<600).map { ChildID("declared-\($0)") }
        script.on(.run, of: "watcher") { try await $0.hub.branch("watcher").mind($0.hub.branch(ids[599])) }
        let children = watcher + ids.map { Child(Branch.self, id: $0, 1) }
        try await script.run(nodes: 1, tree: [], configure: { $0.children = children }) { cluster in
            try await eventually { script.finished(.run).contains("watcher") }
            try await cluster.settle()
            #expect(heard.isEmpty)
            try await cluster.hub.stop(ids[599])
            try await eventually { heard.count == 1 }
        }
    }
}
