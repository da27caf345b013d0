// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

/// Sides of a split, and nodes that find each other late.
@Suite("HubMachine, split", .computing)
struct HubPartitionTests {
    private let children = (0..<40).map { Child(id: ChildID("c-\($0)"), kind: "cart") }
    private var ids: [ChildID] { children.map(\.id) }

    private func cluster(
        _ names: [NodeName], _ partition: any PartitionStrategy, children: Bool = true
    ) -> HubCluster {
        let cluster = HubCluster(seed: 5)
        cluster.settings.partition = partition
        cluster.settings.handovers = ["cart"]
        for name in names { cluster.boot(name) }
        cluster.view(of: names)
        cluster.run(.seconds(2))
        guard children else { return cluster }
        let start = cluster.start(self.children, on: names[0])
        #expect(cluster.run(.seconds(5)) { cluster.finished[start] == false })
        cluster.run(.seconds(2))
        for id in ids { for _ in 0..<3 { _ = cluster.increment(id) } }
        return cluster
    }

    private func split(_ cluster: HubCluster, _ sides: [[NodeName]]) {
        for one in sides.indices {
            for other in sides.indices where one != other {
                for (left, right) in sides[one].flatMap({ left in sides[other].map { (left, $0) } }) {
                    cluster.cut(left, right)
                }
            }
        }
        for side in sides { cluster.view(of: side) }
    }

    private func running(_ cluster: HubCluster, on name: NodeName) -> Set<ChildID> { Set(cluster[name].running) }

    @Test("after each split both states are merged once, above both epochs, while messages are lost and doubled")
    func splitTwice() {
        let cluster = cluster(["a", "b"], .divergence)
        func epochs(of id: ChildID) -> [Epoch] {
            cluster.live.flatMap { $0.instances.filter { $0.key.child == id && $0.value == .running }.map(\.key.epoch) }
        }
        for (merged, meanwhile) in [(4, 1), (19, 5)] {
            split(cluster, [["a"], ["b"]])
            cluster.run(.seconds(3))
            for id in ids { for _ in 0..<meanwhile { _ = cluster.increment(id) } }
            let highest = ids.map { epochs(of: $0).max() ?? Epoch.none }
            (cluster.weather.loss, cluster.weather.duplication) = (0.1, 0.1)
            cluster.heal()
            cluster.view(of: ["a", "b"])
            cluster.run(.seconds(10))
            cluster.weather = HubCluster.Weather()
            cluster.run(.seconds(10))
            #expect(ids.allSatisfy { cluster.counts(of: $0) == [merged] })
            #expect(zip(ids, highest).allSatisfy { id, before in epochs(of: id).allSatisfy { $0 > before } })
            for id in ids { for _ in 0..<10 { _ = cluster.increment(id) } }
        }
    }

    @Test(
        "each conflict is reported once, whichever side learns of it first", .needs(.fullRun),
        arguments: 1...6 as ClosedRange<Int64>)
    func conflictsReported(delay: Int64) {
        let cluster = cluster(["a", "b", "c"], .divergence)
        split(cluster, [["a", "b"], ["c"]])
        cluster.run(.seconds(3))
        cluster.weather.delay = 100_000...(delay * delay * 1_000_000)
        cluster.weather.loss = delay > 4 ? 0.1 : 0
        // Either side may have served more calls.
        for (place, id) in ids.enumerated() {
            let node = cluster[place.isMultiple(of: 2) ? "c" : cluster.hosts(of: id)[0]]
            for instance in node.instances.keys where instance.child == id { node.counts[instance, default: 0] += 10 }
        }
        cluster.heal()
        cluster.view(of: ["a", "b", "c"])
        cluster.run(.seconds(30))
        #expect(cluster.runsOnceEverywhere(ids))
        let reported = cluster.live.flatMap(\.notes).compactMap { note -> ChildID? in
            if case .conflictResolved(let child, _, _) = note { child } else { nil }
        }
        #expect(reported.sorted() == ids.sorted())
    }

    @Test("two duplicates that move to one node without a state both finish their moves")
    func duplicatesMoveToOneNode() {
        let cluster = HubCluster()
        cluster.settings.partition = .divergence
        cluster.settings.migration = .coldSwap
        for name in ["a", "b", "c"] as [NodeName] {
            cluster.boot(name)
            cluster.view(of: [name])
            if name != "a" { cluster.start([Child(id: "x", kind: "ok")], on: name) }
        }
        cluster.run(.seconds(1))
        // Both instances are slow to end, so the target accepts both moves before it begins for either.
        cluster.lingering = Set(cluster.live.flatMap(\.instances.keys))
        cluster.cut("b", "c")
        cluster.view(of: ["a", "b", "c"], for: ["a"], idle: ["b", "c"])
        cluster.view(of: ["a", "b"], for: ["b"], idle: ["b"])
        #expect(cluster.run(.seconds(1)) { cluster["b"].running.isEmpty })
        cluster.view(of: ["a", "c"], for: ["c"], idle: ["c"])
        #expect(cluster.run(.seconds(1)) { cluster["c"].running.isEmpty })
        for node in cluster.live {
            for instance in node.instances.keys where cluster.lingering.contains(instance) {
                cluster.post(.instanceEnded(instance, .stopped), to: node.name)
                cluster.run(.milliseconds(100))
            }
        }
        cluster.heal()
        cluster.view(of: ["a", "b", "c"], idle: ["b", "c"])
        cluster.run(.seconds(30))
        #expect(cluster.hosts(of: "x") == ["a"])
        for node in cluster.live {
            let last = node.notes.last { if case .locked = $0 { true } else { false } }
            #expect(last == .locked(false), "\(node.name)")
        }
    }

    @Test(
        "a new process takes no call, and its start does not succeed, until a majority knows of it",
        arguments: ["ok", "slow"] as [ProcessKind], [true, false])
    func startWhileCutOff(kind: ProcessKind, isNoticed: Bool) {
        let names: [NodeName] = ["a", "b", "c", "d", "e"]
        let cluster = cluster(names, MajorityQuorum(), children: false)
        for near in names.prefix(2) { for far in names.dropFirst(2) { cluster.cut(near, far) } }
        let start = cluster.start(ids.map { Child(id: $0, kind: kind) }, on: "a")
        cluster.run(.seconds(1))
        let started = names.prefix(2).map { running(cluster, on: $0) }
        #expect(started.allSatisfy { !$0.isEmpty })
        if isNoticed { split(cluster, [["a", "b"], ["c", "d", "e"]]) }
        cluster.run(.seconds(1))
        #expect(names.prefix(2).map { cluster[$0].unacknowledged } == started)
        #expect(cluster.answers[start]?.values.contains { if case .started = $0 { true } else { false } } != true)
        cluster.heal()
        cluster.view(of: names)
        cluster.run(.seconds(20))
        #expect(cluster.runsOnceEverywhere(started.flatMap { $0 }))
        #expect(cluster.live.allSatisfy { $0.unacknowledged.isDisjoint(with: $0.running) })
    }

    @Test("a process that is taken over waits for a majority only if its start is recent", arguments: [true, false])
    func takeoverWhileCutOff(isRecent: Bool) throws {
        let names: [NodeName] = ["a", "b", "c", "d", "e"]
        let cluster = cluster(names, MajorityQuorum(), children: !isRecent)
        cluster.run(.seconds(90))
        for near in names.prefix(2) { for far in names.dropFirst(2) { cluster.cut(near, far) } }
        if isRecent { cluster.start(children, on: "a") }
        cluster.run(.seconds(1))
        let lost = running(cluster, on: "a")
        cluster.kill("a")
        cluster.departures = [Departure("a", cluster["a"].incarnation, .ended)]
        cluster.view(of: Array(names.dropFirst()))
        cluster.run(.seconds(3))
        let taken = running(cluster, on: "b").intersection(lost)
        try #require(!taken.isEmpty)
        #expect(cluster["b"].unacknowledged.intersection(taken) == (isRecent ? taken : []))
        cluster.heal()
        cluster.view(of: Array(names.dropFirst()))
        cluster.run(.seconds(20))
        #expect(cluster.runsOnceEverywhere(Array(lost)))
        #expect(cluster.live.allSatisfy { $0.unacknowledged.isDisjoint(with: $0.running) })
    }

    @Test("the refusal of a start that the other side may have carried out is in doubt")
    func startBeforeCutOff() throws {
        let cluster = cluster(["a", "b", "c"], MajorityQuorum(), children: false)
        let start = cluster.start(ids.map { Child(id: $0, kind: "slow") }, on: "a")
        cluster.run(.milliseconds(100))
        split(cluster, [["a"], ["b", "c"]])
        cluster.run(.seconds(3))
        let elsewhere = running(cluster, on: "b").union(running(cluster, on: "c"))
        try #require(!elsewhere.isEmpty)
        for id in elsewhere { #expect(cluster.answers[start]?[id] == .failed(.inDoubt(.partitioned))) }
        let later = cluster.start([Child(id: "later", kind: "ok")], on: "a")
        #expect(cluster.run { cluster.finished[later] != nil })
        #expect(cluster.answers[later]?["later"] == .failed(.partitioned))
    }

    @Test(
        "any node's refusal of a repeated request is in doubt, and a rollback includes its child",
        arguments: [.overloaded, .tooManyHops, .noOwner, .leaving, .partitioned] as [ChildFault],
        [StartOptions.FailurePolicy.continue, .rollBack])
    func refusedRepeat(fault: ChildFault, onFailure: StartOptions.FailurePolicy) throws {
        let cluster = cluster(["a", "b", "c"], MajorityQuorum())
        let id = try #require(running(cluster, on: "b").min())
        let stop = cluster.stop([id], on: "a")
        #expect(cluster.run { cluster.finished[stop] != nil })
        // The first request is carried out and its answer lost. The second is refused, as by another owner.
        var answers = 0
        cluster.censor = { message in
            guard case .operation(.answered(let key, let chunk, let items)) = message,
                case .decided(.started, _)? = items.first?.result
            else { return message }
            answers += 1
            let refusal = ItemAnswer(place: 0, result: .decided(.failed(fault), stamp: .zero))
            return answers == 1 ? nil : .operation(.answered(key, chunk: chunk, [refusal]))
        }
        let start = cluster.start([Child(id: id, kind: "ok")], on: "a", StartOptions(onFailure: onFailure))
        #expect(cluster.run { cluster.finished[start] != nil })
        #expect(cluster.answers[start]?[id] == .failed(.inDoubt(fault)))
        #expect(running(cluster, on: "b").contains(id) == (onFailure == .continue))
    }

    @Test("quorum is reported as regained after a first view that lacks the hub's own node")
    func emptyFirstView() {
        let cluster = HubCluster()
        cluster.settings.partition = MajorityQuorum()
        cluster.boot("a")
        cluster.view(of: [], for: ["a"])
        cluster.view(of: ["a"])
        cluster.run(.seconds(1))
        let reports = cluster["a"].notes.filter { if case .quorumChanged = $0 { true } else { false } }
        #expect(reports.last == .quorumChanged(true, members: 1, of: 1))
    }

    @Test("a minority seals its processes and refuses starts; the majority takes over after a safe delay")
    func minority() {
        let cluster = cluster(["a", "b", "c"], .majority)
        let cutOff = running(cluster, on: "c")
        #expect(!cutOff.isEmpty)
        split(cluster, [["a", "b"], ["c"]])
        cluster.run(.milliseconds(100))
        #expect(running(cluster, on: "c").isEmpty)
        #expect(cluster["c"].notes.contains(.quorumChanged(false, members: 1, of: 3)))
        let refused = cluster.start([Child(id: "new", kind: "ok")], on: "c")
        cluster.run(Limits.takeoverMargin - .milliseconds(500))
        #expect(cluster.answers[refused]?["new"] == .failed(.partitioned))
        #expect(cutOff.allSatisfy { cluster.hosts(of: $0).isEmpty }, "nobody runs them before the margin is over")
        cluster.run(.seconds(2))
        #expect(cutOff.allSatisfy { cluster.hosts(of: $0).count == 1 })

        // What was sealed has lived, and what took its place has not.
        cluster.heal()
        cluster.view(of: ["a", "b", "c"])
        #expect(cluster.run(.seconds(20)) { cluster.runsOnceEverywhere(ids) })
        #expect(ids.allSatisfy { cluster.counts(of: $0) == [3] })
        #expect(cluster.faults == [])
    }

    @Test("a new node that has yet to reach a majority does not fail a start")
    func newcomer() {
        let cluster = cluster(["a", "b", "c", "d"], .majority, children: false)
        let all: [NodeName] = ["a", "b", "c", "d", "e"]
        cluster.boot("e")
        cluster.view(of: all, for: all.dropLast())
        cluster.view(of: ["a", "e"], for: ["e"], isPartial: true)
        cluster.run(.milliseconds(600))
        let start = cluster.start(children, on: "a")
        cluster.run(.milliseconds(600))
        cluster.view(of: all, for: ["e"])
        #expect(cluster.run(.seconds(5)) { cluster.finished[start] != nil })
        #expect(cluster.runsOnceEverywhere(ids) && !cluster["e"].running.isEmpty)
    }

    @Test(
        "a node that was outnumbered waits for the rest of the other side before it gives a temporary process up",
        arguments: [false, true], [false, true])
    func temporary(isHostLost: Bool, renewsFirst: Bool) {
        var settings = HubSettings()
        settings.sharesStore = true
        let cluster = HubClusterTests().cluster(3, settings)
        cluster.start(ids.map { Child(id: $0, kind: "ok", restart: .temporary) }, on: "a")
        cluster.run(.seconds(3))
        let (hosted, others) = (cluster["c"].running, cluster["b"].running)
        split(cluster, [["a"], ["b", "c"]])
        cluster.run(Limits.formerMembersTime * 2)
        if renewsFirst {
            cluster.renew("a")
            cluster.view(of: ["a"])
            cluster.run(Limits.formerMembersTime * 2)
        }
        cluster.heal()
        cluster.cut("a", "c")
        cluster.view(of: ["a", "b"], for: ["a"])
        cluster.view(of: ["a", "b", "c"], for: ["b"])
        cluster.run(Limits.formerMembersTime - .seconds(5))
        #expect(!hosted.isEmpty && cluster["c"].running.sorted() == hosted.sorted())
        if isHostLost {
            cluster.kill("c")
            cluster.view(of: ["a", "b"])
        } else {
            cluster.heal()
            cluster.view(of: ["a", "b", "c"])
        }
        cluster.run(.seconds(20))
        #expect(isHostLost ? cluster.areGone(hosted) : cluster.runsOnceEverywhere(hosted))
        #expect(cluster.runsOnceEverywhere(others))
    }

    @Test(
        "temporary processes outlast the moment in which their living host is declared dead",
        arguments: [Departure.Way.silent, .ended], [false, true])
    func temporaryOfRenewedHost(way: Departure.Way, sharesStore: Bool) {
        var settings = HubSettings()
        settings.sharesStore = sharesStore
        let cluster = HubClusterTests().cluster(3, settings)
        cluster.start(ids.map { Child(id: $0, kind: "ok", restart: .temporary) }, on: "a")
        cluster.run(.seconds(3))
        #expect(!cluster["c"].running.isEmpty)
        cluster.departures.append(Departure("c", cluster["c"].incarnation, way))
        cluster.view(of: ["a", "b"])
        cluster.run(.milliseconds(1_500))
        cluster.renew("c")
        cluster.view(of: ["a", "b", "c"])
        cluster.run(.seconds(20))
        #expect(cluster.runsOnceEverywhere(ids))
    }

    @Test("a dead node's temporary processes are given up although another member keeps dying")
    func temporaryBesideFlapping() {
        let cluster = HubClusterTests().cluster(4, HubSettings())
        cluster.start(ids.map { Child(id: $0, kind: "ok", restart: .temporary) }, on: "a")
        cluster.run(.seconds(3))
        let hosted = cluster["d"].running
        cluster.kill("d")
        for _ in 0..<40 {
            cluster.renew("c")
            cluster.view(of: ["a", "b", "c"], flapping: ["c"])
            cluster.run(.seconds(1))
        }
        #expect(!hosted.isEmpty && cluster.areGone(hosted))
    }

    private func search(_ child: ChildID?, on name: NodeName, in cluster: HubCluster) -> SearchResult? {
        let number = UInt64(cluster[name].notes.count)
        cluster.post(.searchAsked(number, child), to: name)
        cluster.run(Limits.search * 2)
        return cluster[name].notes.compactMap { if case .searched(number, let result) = $0 { result } else { nil } }
            .first
    }

    @Test("a node that is cut off never says that a process does not exist", arguments: [false, true])
    func unsure(hasQuorum: Bool) {
        let cluster = cluster(["a", "b", "c"], hasQuorum ? MajorityQuorum() : Divergence(), children: false)
        #expect(search("new", on: "c", in: cluster) == .absent)
        for other in ["a", "b"] as [NodeName] { cluster.cut("c", other) }
        #expect(search("new", on: "a", in: cluster) == .absent)
        cluster.view(of: ["a", "b"])
        _ = cluster.start([Child(id: "new", kind: "ok")], on: "a")
        #expect(search("new", on: "c", in: cluster) == .unsure(.noMajority))
        cluster.view(of: ["c"])
        let stop = cluster.stop(["new"], on: "c")
        #expect(search("new", on: "c", in: cluster) == .unsure(hasQuorum ? .noQuorum : .silent))
        #expect(cluster.answers[stop]?["new"] == .failed(.partitioned))
        cluster.heal()
        cluster.view(of: ["a", "b", "c"])
        #expect(search("new", on: "c", in: cluster) == .registered)
    }

    @Test("a process exists if members know of its instance, and not yet of its start")
    func copyBeforeStart() throws {
        let all: [NodeName] = ["a", "b", "c"]
        let cluster = cluster(all, MajorityQuorum(), children: false)
        cluster.censor = { message in
            guard case .registry(var news) = message else { return message }
            guard case .delta(var delta) = news.body else { return nil }
            delta.desiredEntries = []
            news.body = .delta(delta)
            return .registry(news)
        }
        cluster.start([Child(id: "new", kind: "ok")], on: "a", StartOptions(deadline: .seconds(60)))
        cluster.run(.seconds(1))
        let host = try #require(cluster.hosts(of: "new").first)
        let asker = try #require(all.last { $0 != host })
        cluster.cut(host, asker)
        #expect(search("new", on: asker, in: cluster) == .unsure(.unreported))
        cluster.censor = { $0 }
        cluster.heal()
        #expect(cluster.run { cluster.runsOnceEverywhere(["new"]) })
        #expect(search("new", on: asker, in: cluster) == .registered)
    }

    @Test("a roll call fails from the moment of a cut, for as long as it lasts", arguments: [false, true])
    func rollCall(hasQuorum: Bool) {
        let cluster = cluster(["a", "b", "c"], hasQuorum ? MajorityQuorum() : Divergence(), children: false)
        #expect(search(nil, on: "c", in: cluster) == .absent)
        for other in ["a", "b"] as [NodeName] { cluster.cut("c", other) }
        #expect(search(nil, on: "a", in: cluster) == .absent)
        #expect(search(nil, on: "c", in: cluster) == .unsure(.noMajority))
        cluster.view(of: ["a", "b"])
        cluster.view(of: ["c"])
        cluster.run(.seconds(120))
        #expect(search(nil, on: "a", in: cluster) == .absent)
        #expect(search(nil, on: "c", in: cluster) == .unsure(hasQuorum ? .noQuorum : .silent))
        cluster.heal()
        cluster.view(of: ["a", "b", "c"])
        #expect(search(nil, on: "c", in: cluster) == .absent)
    }

    @Test("a process that cannot start for ten seconds is stalled, and says what it waits for")
    func stalled() {
        let cluster = cluster(["a", "b", "c"], .majority)
        let lost = Set(ids).subtracting(running(cluster, on: "c"))
        func stalls() -> [Stall] {
            let machine = cluster["c"].machine
            return machine.stalls(of: machine.stalledChildren(at: cluster.now), at: cluster.now)
        }
        split(cluster, [["a", "b"], ["c"]])
        cluster.run(.seconds(9))
        #expect(stalls() == [])
        cluster.run(.seconds(2))
        #expect(Set(stalls().map(\.child)) == lost && stalls().allSatisfy { $0.awaited == "a quorum" })
        cluster.heal()
        cluster.view(of: ["a", "b", "c"])
        cluster.run(.seconds(20))
        #expect(stalls() == [])
    }

    @Test("an even split delays processes but loses no state")
    func halves() {
        let cluster = cluster(["a", "b", "c", "d"], .majority)
        split(cluster, [["a", "b"], ["c", "d"]])
        cluster.run(.seconds(30))
        #expect(ids.allSatisfy { cluster.hosts(of: $0).isEmpty })
        cluster.heal()
        cluster.view(of: ["a", "b", "c", "d"])
        #expect(cluster.run(.seconds(5)) { cluster.runsOnceEverywhere(ids) })
        #expect(ids.allSatisfy { cluster.counts(of: $0) == [3] })
        #expect(cluster.faults == [])
    }

    @Test("a live node that was declared dead resumes its sealed processes")
    func declaredDead() {
        let cluster = cluster(["a", "b", "c", "d"], .majority)
        split(cluster, [["a", "b"], ["c", "d"]])
        cluster.run(.seconds(10))
        cluster.heal()
        for name in ["a", "b", "c", "d"] as [NodeName] { cluster.renew(name) }
        cluster.view(of: ["a", "b", "c", "d"])
        #expect(cluster.run(.seconds(10)) { cluster.runsOnceEverywhere(ids) })
        #expect(ids.allSatisfy { cluster.counts(of: $0) == [3] })
        #expect(cluster.faults == [])
    }

    @Test("the children of a node that exited or left are taken over at once")
    func ended() {
        let cluster = cluster(["a", "b", "c"], .majority)
        cluster.departures = [Departure("c", cluster["c"].incarnation, .ended)]
        cluster.kill("c")
        cluster.view(of: ["a", "b"])
        #expect(cluster.run(.seconds(2)) { cluster.runsOnceEverywhere(ids) })
        cluster.departures.append(Departure("b", cluster["b"].incarnation, .left))
        cluster.kill("b")
        cluster.view(of: ["a"])
        #expect(cluster.run(.seconds(2)) { cluster.runsOnceEverywhere(ids) })
    }

    @Test("a side resumes once its operator declares that no member is missing")
    func reset() {
        let cluster = cluster(["a", "b", "c", "d"], .majority)
        cluster.kill("c")
        cluster.kill("d")
        cluster.view(of: ["a", "b"])
        cluster.run(.seconds(10))
        #expect(ids.allSatisfy { cluster.hosts(of: $0).isEmpty })
        cluster.post(.clusterSizeReset, to: "a")
        #expect(cluster.run(.seconds(10)) { cluster.runsOnceEverywhere(ids) })
        #expect(cluster.faults == [])
    }

    @Test("three nodes that find each other after ten seconds run each declared child once")
    func late() {
        let cluster = HubCluster(seed: 3)
        cluster.settings.minimumMembers = 3
        let names: [NodeName] = ["a", "b", "c"]
        for name in names { cluster.boot(name) }
        for name in names { cluster.view(of: [name]) }
        var options = StartOptions(deadline: .seconds(60), existing: .keep)
        options.isDeclared = true
        let declared = Array(children.prefix(10))
        let starts = names.map { cluster.start(declared, on: $0, options) }
        cluster.run(.seconds(10))
        #expect(names.allSatisfy { cluster[$0].instances.isEmpty })
        cluster.view(of: names)
        #expect(cluster.run(.seconds(10)) { cluster.runsOnceEverywhere(declared.map(\.id)) })
        #expect(cluster.run(.seconds(10)) { starts.allSatisfy { cluster.finished[$0] == false } })
        #expect(names.reduce(0) { $0 + cluster[$1].activated.count } == 10)
        #expect(cluster.faults == [])
    }
}
