// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

@Suite("Watches", .serialized, .computing)
struct WatchesTests {
    private static let names: [NodeName] = ["a", "b", "c"]
    private static let child = Child(id: "x", kind: "ok")

    /// Three nodes, of which `a` runs the child.
    private func cluster(_ change: (inout HubSettings) -> Void = { _ in }) -> HubCluster {
        let cluster = HubCluster()
        change(&cluster.settings)
        for name in Self.names { cluster.boot(name) }
        cluster.view(of: Self.names)
        cluster.run(.seconds(2))
        cluster.start([Self.child], on: "a")
        cluster.run(.seconds(1))
        _ = cluster.ask("a") { .moveAsked($0, "x", to: "a", deadline: .seconds(5)) }
        cluster.run(.seconds(1))
        return cluster
    }

    @Test("a stop is reported once, whatever becomes of the messages", arguments: 1...3)
    func stop(pause: Int) throws {
        let cluster = cluster()
        cluster.watch(try cluster.currentStart(on: "c"), on: "c")
        cluster.weather = .init(loss: 0.3, duplication: 0.3, delay: 100_000...80_000_000)
        cluster.run(.seconds(pause))
        #expect(cluster.ends(on: "c") == [])
        cluster.stop(["x"], on: "b")
        cluster.run(.seconds(40))
        #expect(cluster.ends(on: "c") == [.stopped])
    }

    @Test("a move, a restart, new tags and a failover are no end")
    func noEnd() throws {
        let cluster = cluster()
        cluster.watch(try cluster.currentStart(on: "c"), on: "c")
        let steps: [(OperationID) -> HubEvent] = [
            { .moveAsked($0, "x", to: "b", deadline: .seconds(5)) }, { .restartAsked($0, "x", deadline: .seconds(5)) },
            { .changeAsked($0, "x", metadata: nil, tags: ["t"], deadline: .seconds(5)) },
        ]
        for step in steps {
            let operation = cluster.ask("a", step)
            #expect(cluster.run(.seconds(5)) { cluster.finished[operation] != nil })
        }
        cluster.kill("b")
        cluster.view(of: ["a", "c"])
        cluster.run(.seconds(40))
        #expect(cluster.runsOnceEverywhere(["x"]) && cluster.ends(on: "c") == [])
    }

    @Test("an earlier end is reported when the watch is opened: as a stop, or as unknown once its trace is gone")
    func earlierEnd() throws {
        let cluster = cluster { $0.registry.tombstoneLifetime = .seconds(5) }
        let start = try cluster.currentStart(on: "a")
        cluster.stop(["x"], on: "a")
        cluster.run(.seconds(1))
        cluster.watch(start, on: "a")
        cluster.run(.seconds(10))
        cluster.watch(start, on: "b")
        cluster.run(.milliseconds(50))
        cluster.start([Self.child], on: "a")
        cluster.run(.seconds(1))
        cluster.watch(start, on: "c")
        cluster.run(.milliseconds(50))
        #expect(Self.names.map(cluster.ends) == [[.stopped], [.unknown], [.unknown]])
    }

    @Test("a closed watch is not reported, and another of the same start is")
    func closed() throws {
        let cluster = cluster()
        let start = try cluster.currentStart(on: "c")
        let first = cluster.watch(start, on: "c")
        cluster.watch(start, on: "c", number: 2)
        cluster.post(.watches(.changed([.closed(first)])), to: "c")
        cluster.stop(["x"], on: "a")
        cluster.run(.seconds(2))
        #expect(cluster.ends(on: "c") == [.stopped])
    }

    @Test("a node that was cut off before the start reports nothing", arguments: [false, true])
    func behind(hasTombstone: Bool) throws {
        let cluster = cluster()
        let id: ChildID = hasTombstone ? "x" : "y"
        cluster.stop(["x"], on: "a")
        cluster.run(.seconds(1))
        for name: NodeName in ["a", "b"] { cluster.cut("c", name) }
        cluster.view(of: ["a", "b"])
        cluster.start([Child(id: id, kind: "ok")], on: "a")
        cluster.run(.seconds(2))
        cluster.watch(try cluster.currentStart(of: id, on: "a"), on: "c")
        cluster.run(.seconds(10))
        cluster.view(of: ["c"])
        cluster.run(.seconds(10))
        cluster.heal()
        cluster.renew("c")
        cluster.view(of: ["a", "b", "c"])
        cluster.run(.seconds(10))
        #expect(cluster.ends(on: "c") == [])
        cluster.stop([id], on: "a")
        cluster.run(.seconds(2))
        #expect(cluster.ends(on: "c") == [.stopped])
    }

    @Test("a new watch does not name an earlier start that only its own node still believes in")
    func staleStart() throws {
        let cluster = cluster()
        let old = try cluster.currentStart(on: "c")
        for name: NodeName in ["a", "b"] { cluster.cut("c", name) }
        cluster.view(of: ["a", "b"])
        cluster.stop(["x"], on: "a")
        cluster.run(.seconds(1))
        cluster.start([Self.child], on: "a")
        cluster.run(.seconds(1))
        cluster.heal()
        cluster.censor = { if case .registry = $0 { nil } else { $0 } }
        cluster.view(of: ["a", "b", "c"])
        #expect(cluster.catchUp(on: "x", "c", number: 1) == .unsure(.unreported))
        cluster.censor = { $0 }
        cluster.run(.seconds(20))
        #expect(try cluster.currentStart(on: "c") != old)
    }

    @Test("a child that gives up is reported, and a watch after its restart waits")
    func givesUp() throws {
        let cluster = cluster { $0.restarts.giveUpAfter = 2 }
        cluster.watch(try cluster.currentStart(on: "c"), on: "c")
        cluster.failingChildren = ["x"]
        cluster.crashAll()
        cluster.run(.seconds(5))
        #expect(cluster.ends(on: "c") == [.gaveUp])
        // `b` hears nothing of the restart.
        cluster.failingChildren = []
        cluster.cut("a", "b")
        _ = cluster.ask("a") { .restartAsked($0, "x", deadline: .seconds(5)) }
        cluster.watch(try #require(cluster["b"].machine.registry.currentStart(of: "x")), on: "b")
        cluster.run(.seconds(10))
        #expect(cluster.ends(on: "b") == [])
    }

    @Test("a stop that an instance on the other side of a split overrides is not reported")
    func overriddenStop() throws {
        let cluster = cluster()
        let start = try cluster.currentStart(on: "a")
        for name: NodeName in ["a", "b"] { cluster.watch(start, on: name) }
        for name: NodeName in ["b", "c"] { cluster.cut("a", name) }
        cluster.view(of: ["b", "c"])
        cluster.view(of: ["a"])
        cluster.run(.seconds(5))
        cluster.post(.instanceEnded(try #require(cluster["a"].instances.keys.first), .normal), to: "a")
        cluster.run(.seconds(5))
        cluster.heal()
        cluster.renew("a")
        cluster.view(of: ["a", "b", "c"])
        cluster.run(.seconds(20))
        #expect(cluster.runsOnceEverywhere(["x"]) && cluster.ends(on: "a") + cluster.ends(on: "b") == [])
    }

    @Test("the only survivor can watch what runs, and hears of its stop")
    func survivor() throws {
        let cluster = cluster()
        for name: NodeName in ["b", "c"] { cluster.kill(name) }
        cluster.view(of: ["a"])
        cluster.watch(try cluster.currentStart(on: "a"), on: "a")
        cluster.stop(["x"], on: "a")
        cluster.run(.seconds(2))
        #expect(cluster.ends(on: "a") == [.stopped])
    }
}

extension HubCluster {
    fileprivate func catchUp(on child: ChildID, _ node: NodeName, number: UInt64) -> SearchResult? {
        let known = self[node].notes.count
        var result: SearchResult?
        post(.watches(.targetsAsked(number, [child])), to: node)
        run(.seconds(10)) {
            for case .searched(number, let found) in self[node].notes[known...] { result = found }
            return result != nil
        }
        return result
    }

    fileprivate func currentStart(of child: ChildID = "x", on node: NodeName) throws -> WatchedStart {
        #expect(catchUp(on: child, node, number: 0) == .registered)
        return try #require(self[node].machine.registry.currentStart(of: child))
    }

    @discardableResult
    fileprivate func watch(_ start: WatchedStart, on node: NodeName, number: UInt64 = 1) -> OpenWatch {
        let watch = OpenWatch(SendID(.zero, number), start)
        post(.watches(.changed([.opened(watch)])), to: node)
        return watch
    }

    fileprivate func ends(on node: NodeName) -> [ProcessEnd.Reason] {
        self[node].notes.compactMap { if case .watchEnded(_, let end) = $0 { end.reason } else { nil } }
    }
}
