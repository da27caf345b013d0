// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

@Suite("Operations on children that may be asleep")
struct SleeperLookupTests {
    private static let names: [NodeName] = ["a", "b", "c"]
    private let cluster = HubCluster()

    init() {
        (cluster.settings.sharesStore, cluster.settings.registry.isRecorded) = (true, true)
        for name in Self.names { cluster.boot(name) }
        cluster.view(of: Self.names)
        cluster.run(.seconds(1))
    }

    private func spec(_ id: ChildID) -> Child {
        var child = Child(id: id, kind: "ok")
        child.idle = .seconds(60)
        return child
    }

    private func store(_ id: ChildID) {
        cluster.stored[id] = Sleeper(spec(id), epoch: Epoch(Stamp(time: 5, incarnation: Incarnation(rawValue: 1))))
    }

    private func start(_ children: [Child], _ options: StartOptions = StartOptions()) -> UInt64 {
        var options = options
        options.mayBeAsleep = true
        return cluster.start(children, on: "a", options)
    }

    /// Runs until the stores have been read once more, and their answer is on its way.
    private func untilRead() {
        let count = cluster.lookups.count
        #expect(cluster.run(.seconds(1)) { cluster.lookups.count > count })
    }

    private func outcome(of operation: UInt64, _ id: ChildID) -> ChildOutcome? {
        cluster.run(.seconds(15)) { cluster.finished[operation] != nil }
        #expect(cluster.faults == [])
        return cluster.answers[operation]?[id]
    }

    @Test("a stop finds the children that fall asleep after its lookup", arguments: [1, 3, 600])
    func stopRacesSleep(count: Int) {
        let ids = (0..<count).map { ChildID("c\($0)") }
        let stop = cluster.stop(ids + ["nobody"], on: "a")
        untilRead()
        ids.forEach(store)
        #expect(outcome(of: stop, "nobody") == .failed(.unknown))
        #expect(ids.allSatisfy { HubCluster.stopped(cluster.answers[stop]?[$0]) })
    }

    @Test("a child that its owner has missed does not wait for a slow one of its batch")
    func besideSlowChild() throws {
        #expect(HubCluster.started(outcome(of: start([Child(id: "slow", kind: "ok")]), "slow")))
        cluster.lingering = Set(cluster.live.flatMap(\.instances.keys))
        let stop = cluster.stop(["slow", "c"], on: "a")
        untilRead()
        store("c")
        cluster.run(.milliseconds(200))
        #expect(HubCluster.stopped(cluster.answers[stop]?["c"]) && cluster.answers[stop]?["slow"] == nil)
        // Nor does the next operation on that child.
        cluster.stored = [:]
        let again = start([spec("c")])
        cluster.run(.milliseconds(200))
        #expect(HubCluster.started(cluster.answers[again]?["c"]) && cluster.finished[stop] == nil)
    }

    @Test("an update wakes a child that falls asleep after its lookup")
    func changeRacesSleep() {
        cluster.lookupTime = .milliseconds(50)
        let change = cluster.ask("a") { .changeAsked($0, "c", metadata: nil, tags: ["t"], deadline: .seconds(5)) }
        untilRead()
        store("c")
        guard case .changed? = outcome(of: change, "c") else { Issue.record("it was not changed"); return }
        #expect(cluster.lookups.map(\.purpose) == [.wake, .wake])
    }

    @Test("an update that waits for a wake does not hold back one that the child's initializer may make")
    func changeDuringWake() {
        store("c")
        cluster.lookupTime = .seconds(5)
        let first = cluster.ask("a") { .changeAsked($0, "c", metadata: nil, tags: ["t"], deadline: .seconds(10)) }
        cluster.run(.seconds(1))
        let second = cluster.ask("a") { .changeAsked($0, "c", metadata: [:], tags: nil, deadline: .seconds(1)) }
        #expect(outcome(of: second, "c")?.isFailure == false && cluster.finished[first] == nil)
    }

    @Test("a child that stays asleep is looked up with pauses, until the deadline")
    func pauses() {
        cluster.stored["c"] = Sleeper(epoch: .none)
        let restart = cluster.ask("a") { .restartAsked($0, "c", deadline: .seconds(2)) }
        #expect(outcome(of: restart, "c") == .failed(.deadlinePassed(accepted: false)))
        #expect((4...10).contains(cluster.lookups.count))
    }

    @Test("a start does not overtake a stop that reads the store, and is not undone by its second lookup")
    func startAfterStop() {
        cluster.lookupTime = .milliseconds(200)
        let stop = cluster.stop(["c"], on: "a")
        let start = cluster.start([spec("c")], on: "a")
        #expect(outcome(of: stop, "c") == .failed(.unknown))
        #expect(cluster.hosts(of: "c").isEmpty)
        #expect(HubCluster.started(outcome(of: start, "c")) && cluster.hosts(of: "c").count == 1)
    }

    @Test("a stop does not overtake a start that reads the store")
    func stopAfterStart() {
        cluster.lookupTime = .milliseconds(200)
        _ = start([spec("c")])
        untilRead()
        cluster.lookupTime = .milliseconds(1)
        #expect(HubCluster.stopped(outcome(of: cluster.stop(["c"], on: "a"), "c")))
        cluster.run(.seconds(1))
        #expect(cluster.areGone(["c"]))
    }

    @Test("a lookup that outlasts the deadline ends the stop for good, and lets the next operation go on")
    func slowStore() {
        store("c")
        cluster.lookupTime = .seconds(3)
        let stop = cluster.stop(["c"], on: "a", StopOptions(deadline: .seconds(1)))
        untilRead()
        cluster.lookupTime = .milliseconds(1)
        let start = start([spec("c")], StartOptions(existing: .keep))
        #expect(HubCluster.started(outcome(of: start, "c")))
        cluster.run(.seconds(5))
        #expect(cluster.failed[stop] == .deadlinePassed && cluster.hosts(of: "c").count == 1)
    }

    @Test("without the store, a stop fails before it has changed anything")
    func storeAway() {
        #expect(HubCluster.started(outcome(of: start([spec("awake")]), "awake")))
        cluster.isStoreAway = true
        let stop = cluster.stop(["awake", "c"], on: "a")
        cluster.run(.seconds(1))
        #expect(cluster.failed[stop] == .lookupFailed(.notStored, "away") && cluster.hosts(of: "awake").count == 1)
    }

    @Test("a child is not called unknown while the store is away for its second lookup", arguments: [true, false])
    func storeLeaves(returns: Bool) {
        let stop = cluster.stop(["c"], on: "a")
        untilRead()
        store("c")
        cluster.isStoreAway = true
        cluster.run(.seconds(2))
        cluster.isStoreAway = !returns
        let outcome = outcome(of: stop, "c")
        #expect(returns ? HubCluster.stopped(outcome) : outcome == .failed(.deadlinePassed(accepted: false)))
    }

    @Test("a node that has given up its children answers the operations that wait for a lookup or for their turn")
    func shutdown() {
        store("c")
        cluster.lookupTime = .seconds(2)
        let operations = [cluster.stop(["c"], on: "a"), start([spec("c")])]
        untilRead()
        cluster.post(.drainAsked(deadline: .seconds(1)), to: "a")
        cluster.run(.seconds(5))
        #expect(operations.allSatisfy { outcome(of: $0, "c") == .failed(.leaving) })
    }

    @Test("a stop is refused while no majority answers")
    func cutOff() {
        store("c")
        for other in Self.names.dropFirst() { cluster.cut("a", other) }
        let stop = cluster.stop(["c"], on: "a")
        cluster.run(.seconds(5))
        #expect(cluster.failed[stop] == .noMajority(.noMajority))
    }

    @Test("a start refuses a sleeper, and with a rollback starts nothing else", arguments: [true, false])
    func startOfSleeper(rollsBack: Bool) {
        store("c")
        let start = start([spec("c"), spec("new")], StartOptions(onFailure: rollsBack ? .rollBack : .continue))
        #expect(outcome(of: start, "c") == .failed(.alreadyStarted(nil)))
        #expect(cluster.live.flatMap(\.activated.keys).map(\.child) == (rollsBack ? [] : ["new"]))
        #expect(cluster.finished[start] == rollsBack)
    }
}
