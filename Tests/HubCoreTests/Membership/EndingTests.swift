// SPDX-License-Identifier: Apache-2.0

import TestSupport
import Testing

@testable import HubCore

@Suite(.computing) struct MembershipEndingTests {
    private func lose(_ stage: inout Stage, _ name: NodeName, refused: Bool, end: LinkEnd = .closed) {
        let memberID = stage.memberID(name)
        stage.act { $0.linkDown(name, memberID.incarnation, end, at: $1) }
        guard refused else { return }
        stage.act { $0.dialFailed(Town.address(name), node: name, .refused, at: $1) }
    }

    @Test("a closed connection marks a node dead only if a redial is refused and another member confirms it")
    func twoWitnesses() {
        var stage = Stage(peers: ["a", "b", "c"])
        lose(&stage, "b", refused: false)
        #expect(stage.entry("b")?.isPresent == true)
        lose(&stage, "b", refused: false)
        stage.act { $0.dialFailed(Town.address("b"), node: "b", .refused, at: $1) }
        #expect(stage.entry("b")?.isPresent == true)
        stage.update(.ended(stage.memberID("b"), refutation: 0, by: "m"), from: "a")
        #expect(stage.entry("b")?.isPresent == true, "the same witness, told back, is one")
        stage.update(.ended(stage.memberID("b"), refutation: 0, by: "a"), from: "a")
        #expect(stage.notes.contains(.died("b", stage.memberID("b").incarnation, .processEnded)))
    }

    @Test("a silent or locally closed connection, or an unreachable address, is no evidence of an exit")
    func softEnds() {
        for end in [LinkEnd.silent, .ours] {
            var stage = Stage(peers: ["a", "b"])
            lose(&stage, "b", refused: true, end: end)
            #expect(stage.entry("b")?.witnesses == [])
        }
        var stage = Stage(peers: ["a", "b"])
        lose(&stage, "b", refused: false)
        stage.act { $0.dialFailed(Town.address("b"), node: "b", .unreachable, at: $1) }
        #expect(stage.entry("b")?.witnesses == [])
    }

    @Test("one witness is enough if it is the only other member")
    func onlyWitness() {
        var stage = Stage(peers: ["b"])
        lose(&stage, "b", refused: true)
        #expect(stage.entry("b")?.stage == .gone(.dead))
    }

    @Test("a live node refutes reports that it has exited")
    func witnessesRefuted() {
        var stage = Stage(peers: ["a", "b", "c"])
        stage.update(.ended(stage.memberID("b"), refutation: 0, by: "a"), from: "a")
        stage.statements["b"]?.refutation = 1
        stage.say(.news, from: "b")
        stage.update(.ended(stage.memberID("b"), refutation: 0, by: "c"), from: "c")
        #expect(stage.entry("b")?.stage == .alive)
    }

    @Test("a killed node leaves all views shortly after the settle time", arguments: [2, 3, 5, 9])
    func killed(count: Int) {
        var town = Town()
        let names = (0..<count).map { NodeName("n\($0)") }
        for name in names { town.boot(name, seeds: [names[0]]) }
        town.run(.seconds(4))
        town.kill("n1")
        let time = town.run(atMost: .seconds(10)) { $0.agrees }
        #expect(time.map { $0 < .seconds(1) } == true)
    }

    @Test("no rumour revives a dead incarnation (S15), and the list of dead ones is bounded (S16)")
    func finalDeath() {
        var settings = MembershipSettings()
        settings.deadRemembered = 10
        var stage = Stage(peers: ["a", "b"], settings: settings)
        let dead = stage.memberID("b")
        stage.update(.dead(dead, .silence), from: "a")
        var back = Stage.statement("b", dead.incarnation.rawValue)
        back.version = 100
        back.refutation = 100
        stage.update(.alive(back), from: "a")
        stage.act { $0.linkUp("b", dead.incarnation, Town.address("b"), at: $1) }
        stage.pass(.seconds(2))
        #expect(stage.entry("b")?.isPresent == false)
        #expect(stage.told.contains(.dead(dead, .silence)), "it is told, so that it can take a new incarnation")
        for index in 0..<50 {
            stage.update(.dead(MemberID("x", Incarnation(rawValue: 1_000 + UInt64(index))), .silence), from: "a")
        }
        #expect(stage.membership.endedIncarnations.count == 10)
    }

    @Test("a live node declared dead continues at once under a new incarnation and keeps its connections (S15)")
    func renewal() {
        var town = Town()
        for name in ["a", "b", "c"] as [NodeName] { town.boot(name, seeds: ["a"]) }
        town.run(.seconds(4))
        let old = town.incarnation("b")
        town.stop("b", for: .seconds(7))
        town.run(.milliseconds(6_900))
        #expect(town.seen(by: "a") == ["a", "c"])
        let time = town.run(atMost: .seconds(3)) { $0.agrees }
        #expect(time.map { $0 < .seconds(1.5) } == true)
        #expect(town.incarnation("b") != old)
        #expect(town.has("b") { $0 == .renewed(from: old, to: town.incarnation("b")) })
        let versions = town.houses["b"]!.views.map(\.version)
        #expect(zip(versions, versions.dropFirst()).allSatisfy(<))
    }

    @Test("a node never reuses an incarnation")
    func newIncarnations() {
        var stage = Stage(peers: ["a"])
        var had: Set<Incarnation> = [stage.membership.incarnation]
        for _ in 0..<20 {
            stage.update(.dead(stage.membership.own.memberID, .silence), from: "a")
            #expect(had.insert(stage.membership.incarnation).inserted)
        }
        stage.update(.dead(MemberID("m", Incarnation(rawValue: 1)), .silence), from: "a")
        #expect(!had.insert(stage.membership.incarnation).inserted, "the death of a former life changes nothing")
    }

    @Test("one witness can declare a disconnected incarnation dead once its successor listens on that host")
    func replaced() {
        let later = Incarnation(rawValue: 77)
        let (same, beside) = (Town.address("b"), PeerAddress(host: "b", port: 2))
        for (end, refused, place, isProof) in [
            (LinkEnd.closed, false, same as PeerAddress?, true), (.broken, false, same, true),
            (.silent, false, same, false), (.closed, true, beside, true), (.closed, false, beside, false),
            (.silent, true, beside, false), (.closed, true, Town.address("x"), false), (.closed, true, nil, false),
        ] {
            var stage = Stage(peers: ["a", "b", "c"])
            let old = stage.memberID("b")
            lose(&stage, "b", refused: refused, end: end)
            stage.act { $0.linkUp("b", later, place, at: $1) }
            #expect(stage.notes.contains(.died("b", old.incarnation, .restarted)) == isProof, "\(end), \(place as Any)")
            #expect((stage.entry("b")?.memberID == old) != isProof)
        }
        // The refusal may also be heard after the other life was.
        for (place, isProof) in [(beside, true), (Town.address("x"), false)] {
            var stage = Stage(peers: ["a", "b", "c"])
            lose(&stage, "b", refused: false)
            stage.act { $0.linkUp("b", later, place, at: $1) }
            stage.act { $0.dialFailed(same, node: "b", .refused, at: $1) }
            #expect((stage.entry("b")?.isPresent == false) == isProof, "\(place)")
        }
        // While the connection to the member stands, nobody else can be where it listens: a claim, and no proof.
        var stage = Stage(peers: ["a", "b", "c"])
        stage.act { $0.linkUp("b", later, Town.address("b"), at: $1) }
        #expect(stage.entry("b")?.isPresent == true)
    }

    @Test("two of three nodes that are killed and restarted together are back within 2 s")
    func twoOfThreeRestarted() {
        var town = Town()
        for name in ["a", "b", "c"] as [NodeName] { town.boot(name, seeds: ["a"]) }
        town.run(.seconds(4))
        town.kill("b")
        town.kill("c")
        town.run(.milliseconds(50))
        town.boot("b", seeds: ["a"])
        town.boot("c", seeds: ["a"])
        let time = town.run(atMost: .seconds(10)) { $0.agrees }
        #expect(time.map { $0 < .seconds(2) } == true, "\(time as Any)")
    }

    @Test("a restarted node joins as a new incarnation as soon as the old one is known to have ended (S14)")
    func restart() {
        var town = Town()
        for name in ["a", "b", "c"] as [NodeName] { town.boot(name, seeds: ["a"]) }
        town.run(.seconds(4))
        town.boot("b", seeds: ["a"])
        let time = town.run(atMost: .seconds(5)) { $0.agrees }
        #expect(time.map { $0 < .seconds(2) } == true)
        #expect(town.houses["b"]?.nameTakenBy == nil)
    }

    @Test(
        "two nodes without a direct link join and stay in each other's views through a third node",
        arguments: [true, false])
    func cutPair(before: Bool) {
        var town = Town()
        if before { town.cut("a", "b") }
        for name in ["c", "a", "b"] as [NodeName] { town.boot(name, seeds: ["c"]) }
        if !before {
            town.run(.seconds(4))
            town.cut("a", "b")
        }
        town.run(.seconds(30))
        #expect(town.agrees)
        #expect(!town.has("a") { if case .died = $0 { true } else { false } })
    }

    @Test("a one-way link failure gets no node declared dead")
    func oneWay() {
        var town = Town()
        for name in ["a", "b", "c", "d"] as [NodeName] { town.boot(name, seeds: ["a"]) }
        town.run(.seconds(4))
        town.oneWay.insert(["a", "b"])
        town.run(.seconds(30))
        for name in town.names { #expect(!town.has(name) { if case .died = $0 { true } else { false } }) }
        #expect(town.agrees)
    }

    @Test(
        "both sides of a partition keep running and reconnect without seeds or a restart (L1)",
        arguments: [LinkEnd.silent, .broken, nil])
    func split(end: LinkEnd?) {
        var town = Town()
        let names = (0..<5).map { NodeName("n\($0)") }
        for name in names { town.boot(name, seeds: ["n0"]) }
        town.run(.seconds(4))
        town.split(["n3", "n4"], breakLinks: end)
        town.run(.seconds(15))
        #expect(town.seen(by: "n0") == ["n0", "n1", "n2"])
        #expect(town.seen(by: "n4") == ["n3", "n4"])
        for name in names { town.houses[name]?.dials.removeAll { $0.node == nil } }
        town.heal()
        let time = town.run(atMost: .seconds(30)) { $0.agrees }
        #expect(time.map { $0 < .seconds(5) } == true)
    }

    @Test("nodes that were lost together are all redialed after their connections close (L1)")
    func lostTogether() {
        var stage = Stage(peers: ["a", "x", "y", "z"])
        for name in ["x", "y", "z"] as [NodeName] {
            stage.answering.remove(name)
            stage.update(.dead(stage.memberID(name), .silence), from: "a")
        }
        stage.pass(.seconds(30))
        #expect(stage.dialed == ["a", "x", "y", "z"])
    }

    @Test("dead nodes are dialed for ever, a bounded number at a time (S16)")
    func lostNodes() {
        var stage = Stage(peers: ["a"])
        for index in 0..<200 {
            let name = NodeName("x\(index)")
            stage.meet(name)
            stage.answering.remove(name)
            stage.act { $0.linkDown(name, Incarnation(rawValue: Stage.incarnation(of: name)), .silent, at: $1) }
            stage.update(.dead(stage.memberID(name), .silence), from: "a")
            stage.pass(.milliseconds(10))
        }
        stage.pass(.seconds(120))
        #expect(stage.membership.lostDials.count == Limits.lostDials)
        #expect(stage.membership.departed.count <= Limits.departedShown)
        #expect(stage.membership.table.count <= Limits.departedShown + 1)
        #expect(stage.dialed.count == Limits.lostDials + 1)
    }

    @Test(
        "a dead node is dialed until a trusted node answers at its address",
        arguments: [DialFault.otherNode, .turnedAway])
    func reusedAddress(fault: DialFault) {
        var stage = Stage(peers: ["a", "b"])
        stage.answering.remove("b")
        lose(&stage, "b", refused: false, end: .silent)
        stage.act { $0.dialFailed(Town.address("b"), node: "b", fault, at: $1) }
        #expect(stage.dialed.contains("b"), "a member is dialed in any case")
        stage.update(.dead(stage.memberID("b"), .silence), from: "a")
        stage.pass(.seconds(5))
        #expect(stage.dialed.contains("b"))
        stage.act { $0.dialFailed(Town.address("b"), node: "b", fault, at: $1) }
        stage.pass(.seconds(30))
        #expect(stage.dialed.contains("b") == (fault == .turnedAway))
    }

    @Test("a node that has left is not dialed once its connection has ended", arguments: [true, false])
    func leftAddress(isToldFirst: Bool) {
        var stage = Stage(peers: ["a", "b", "c"])
        let gone = stage.memberID("b")
        // Its farewell comes before that of the node which is tested.
        stage.update(.left(stage.memberID("c")), from: "a")
        if isToldFirst { stage.update(.left(gone), from: "a") }
        #expect(stage.dialed.contains("b"))
        stage.act { $0.linkDown("b", gone.incarnation, .goodbye, at: $1) }
        if !isToldFirst { stage.update(.left(gone), from: "a") }
        #expect(stage.dialed == ["a", "c"])
    }
}

@Suite(.computing) struct MembershipNameTests {
    private let older = Stage.statement("x", 11, born: 100)
    private let younger = Stage.statement("x", 12, born: 200)

    /// A member holds the name, another life claims it, and both answer.
    private func clash(holder: Statement, contender: Statement) -> Stage {
        var stage = Stage(peers: ["a", "b"])
        stage.meet("x", holder.memberID.incarnation.rawValue, born: holder.born.time)
        stage.act { $0.linkDown("x", holder.memberID.incarnation, .silent, at: $1) }
        stage.answering.remove("x")
        stage.reachable = [holder.memberID, contender.memberID]
        stage.update(.alive(contender), from: "b")
        stage.pass(.seconds(1))
        return stage
    }

    @Test("of two live nodes with the same name the younger exits, whichever was known first (S14)")
    func clashes() {
        let first = clash(holder: older, contender: younger)
        #expect(first.entry("x")?.memberID == older.memberID)
        #expect(
            first.membership.endedIncarnations[younger.memberID]
                == .outranked(younger.memberID, by: older.memberID.incarnation, born: older.born))
        let second = clash(holder: younger, contender: older)
        #expect(
            second.membership.endedIncarnations[younger.memberID]
                == .outranked(younger.memberID, by: older.memberID.incarnation, born: older.born))
        #expect(second.entry("x")?.memberID == older.memberID)
        #expect(second.notes.contains(.died("x", younger.memberID.incarnation, .nameTaken)))
    }

    @Test("a node that learns of another with its name exits only if it is the younger one (S14)")
    func ownName() {
        var stage = Stage(peers: ["a"])
        let own = stage.membership.own
        let later = Stamp(time: own.born.time + 1, incarnation: Incarnation(rawValue: 9))
        stage.update(.outranked(own.memberID, by: Incarnation(rawValue: 9), born: later), from: "a")
        #expect(stage.membership.incarnation != own.memberID.incarnation, "a false word is answered like a death")
        #expect(!stage.actions.contains(.nameTaken(by: Incarnation(rawValue: 9))))
        let earlier = Stamp(time: own.born.time - 1, incarnation: Incarnation(rawValue: 9))
        stage.update(.outranked(stage.membership.own.memberID, by: Incarnation(rawValue: 9), born: earlier), from: "a")
        #expect(stage.actions.contains(.nameTaken(by: Incarnation(rawValue: 9))))
        #expect(stage.membership.status == .left)
    }

    @Test("an old node with no connections exits if members keep reporting that its name is taken (S14)")
    func disowned() {
        var stage = Stage(peers: ["a", "b"])
        stage.pass(.seconds(60))
        func refuse(_ name: NodeName?) {
            stage.act { $0.dialFailed(Town.address(name ?? "a"), node: name, .nameTaken, at: $1) }
        }
        func lose(_ name: NodeName) {
            stage.act { $0.linkDown(name, Incarnation(rawValue: Stage.incarnation(of: name)), .silent, at: $1) }
        }
        lose("a")
        for _ in 0..<10 {
            refuse("a")
            stage.pass(.seconds(1))
        }
        #expect(stage.membership.status == .serving, "b is connected: the members decide")
        lose("b")
        refuse("b")
        stage.pass(.seconds(2))
        stage.meet("b")
        lose("b")
        for _ in 0..<5 {
            refuse("b")
            refuse("a")
            stage.pass(.milliseconds(990))
        }
        #expect(stage.membership.status == .serving, "b took it meanwhile: less than 5 s since")
        for _ in 0..<10 {
            refuse(nil)
            stage.pass(.seconds(1))
        }
        #expect(stage.membership.status == .serving, "whoever is at the address of a seed need not be a member")
        refuse("a")
        #expect(stage.actions.contains(.nameTaken(by: nil)))
        #expect(stage.membership.status == .left)
    }

    @Test("name refusals far apart do not add up, and a leaving node ignores them")
    func refusedLongAgo() {
        var stage = Stage(peers: ["a"])
        stage.pass(.seconds(60))
        stage.act { $0.linkDown("a", Incarnation(rawValue: Stage.incarnation(of: "a")), .silent, at: $1) }
        for _ in 0..<10 {
            stage.act { $0.dialFailed(Town.address("a"), node: "a", .nameTaken, at: $1) }
            stage.pass(.seconds(21))
        }
        #expect(stage.membership.status == .serving)
        stage.act { $0.leave(at: $1) }
        for _ in 0..<10 {
            stage.act { $0.dialFailed(Town.address("a"), node: "a", .nameTaken, at: $1) }
            stage.pass(.milliseconds(900))
        }
        #expect(!stage.actions.contains(.nameTaken(by: nil)))
    }

    @Test("a node reports a younger node with its name, but not its own earlier incarnations (S14)")
    func namesake() {
        var stage = Stage(peers: ["a"])
        stage.pass(.seconds(1))
        let former = stage.membership.own
        stage.update(.dead(former.memberID, .silence), from: "a")
        stage.update(.alive(former), from: "a")
        var other = Stage.statement("m", 77)
        other.born = Stamp(time: .max, incarnation: Incarnation(rawValue: 77))
        stage.update(.alive(other), from: "a")
        stage.pass(.seconds(1))
        #expect(
            stage.told.contains(
                .outranked(other.memberID, by: stage.membership.incarnation, born: stage.membership.own.born)))
        #expect(!stage.told.contains { if case .outranked(former.memberID, _, _) = $0 { true } else { false } })
    }

    @Test("a node joins once the previous holder of its name is dead, whose old replies are ignored")
    func contenderOfDead() {
        var stage = Stage(peers: ["a", "b"])
        stage.meet("x", 12, born: 200)
        stage.answering.remove("x")
        stage.act { $0.linkDown("x", Incarnation(rawValue: 12), .silent, at: $1) }
        stage.statements["x"] = Stage.statement("x", 11, born: 300)
        stage.answering.insert("x")
        stage.act { $0.linkUp("x", Incarnation(rawValue: 11), nil, at: $1) }
        #expect(stage.entry("x")?.memberID.incarnation == Incarnation(rawValue: 12))
        stage.pass(.seconds(6))
        #expect(stage.entry("x")?.memberID.incarnation == Incarnation(rawValue: 11))
        #expect(stage.entry("x")?.isPresent == true)
        #expect(stage.notes.contains(.died("x", Incarnation(rawValue: 12), .silence)))
    }

    @Test("nodes that leave at once do not wait for each other")
    func leaveTogether() {
        var town = Town()
        for name in ["a", "b", "c"] as [NodeName] { town.boot(name, seeds: ["a"]) }
        town.run(.seconds(4))
        town.ask(.leaveAsked, of: "b")
        town.ask(.leaveAsked, of: "c")
        let time = town.run(atMost: .seconds(3)) { $0.houses["b"]!.hasLeft && $0.houses["c"]!.hasLeft }
        #expect(time.map { $0 < .milliseconds(300) } == true)
        #expect(town.seen(by: "a") == ["a"])
        #expect(!town.has("a") { if case .died = $0 { true } else { false } })
    }

    @Test("a leaving node, which is told of no other leave, takes no exit for a crash", arguments: [2, 3])
    func leaveInAnyOrder(size: Int) {
        var formed = Town()
        for name in (["a", "b", "c"] as [NodeName]).prefix(size) { formed.boot(name, seeds: ["a"]) }
        formed.run(.seconds(4))
        let failed = (1...UInt64(100)).filter { seed in
            var (town, random) = (formed, SeededGenerator(seed: seed))
            for name in town.names { town.houses[name]?.delay = .milliseconds(Int.random(in: 0...200, using: &random)) }
            for name in town.names.shuffled(using: &random) {
                town.ask(.leaveAsked, of: name)
                town.run(.milliseconds(Int.random(in: 0...100, using: &random)))
            }
            town.run(.seconds(2))
            return town.names.contains { name in
                town.houses[name]?.hasLeft != true || town.has(name) { if case .died = $0 { true } else { false } }
            }
        }
        #expect(failed.isEmpty)
    }

    @Test("a member without a connection to a leaving node hears of the leave before the node exits")
    func leaveUnconnected() {
        var town = Town()
        for name in ["a", "b", "c", "d"] as [NodeName] { town.boot(name, seeds: ["a"]) }
        town.run(.seconds(4))
        town.cut("a", "d", breakLink: .broken)
        town.run(.milliseconds(100))
        town.ask(.leaveAsked, of: "d")
        let time = town.run(atMost: .seconds(3)) { $0.houses["d"]!.hasLeft }
        #expect(time.map { $0 < .milliseconds(500) } == true)
        #expect(town.has("a") { if case .wentAway("d", _) = $0 { true } else { false } })
    }

    @Test("a leaving node tells newly connected peers that it is leaving")
    func newcomerIsTold() {
        var stage = Stage(peers: ["a"])
        stage.answering = []
        stage.act { $0.leave(at: $1) }
        stage.meet("b")
        stage.answering = ["b"]
        stage.pass(.milliseconds(200))
        #expect(leaving(stage).contains("b"))
    }

    @Test("a leaving node tells a connected peer that it has not admitted yet")
    func candidateIsTold() {
        var stage = Stage(peers: ["a"])
        stage.act { $0.linkUp("b", Incarnation(rawValue: 77), nil, at: $1) }
        stage.act { $0.leave(at: $1) }
        #expect(leaving(stage) == ["a", "b"])
    }

    @Test("a leaving node tells a peer that connects, even if the last member acknowledges before it has met that peer")
    func lateCandidateIsTold() {
        var stage = Stage(peers: ["a"])
        stage.answering = []
        stage.act { $0.leave(at: $1) }
        stage.act { $0.linkUp("b", Incarnation(rawValue: 77), nil, at: $1) }
        #expect(leaving(stage) == ["a", "b"])
        for (message, _) in stage.sent {
            if case .leaving(let number) = message.body { stage.say(.noted(number: number), from: "a") }
        }
        #expect(stage.membership.status == .leaving)
        stage.pass(.seconds(2))
        #expect(stage.membership.status == .left)
    }

    @Test("a leaving node gives gossip time to reach a node that it has only heard of")
    func unconnectedCandidate() {
        var stage = Stage(peers: ["a"])
        stage.update(.alive(Stage.statement("b", 77)), from: "a")
        stage.act { $0.leave(at: $1) }
        #expect(stage.membership.status == .leaving)
        stage.pass(.milliseconds(400))
        #expect(stage.membership.status == .left)
    }

    @Test("a connection that ended before a member was admitted is no evidence of its exit")
    func endBeforeAdmission() {
        var stage = Stage(peers: ["a", "c"])
        let old = Stage.statement("b", 77)
        stage.update(.alive(old), from: "a")
        stage.act { $0.linkUp("b", old.memberID.incarnation, old.address, at: $1) }
        stage.act { $0.linkDown("b", old.memberID.incarnation, .closed, at: $1) }
        stage.reachable = [old.memberID]
        stage.pass(.seconds(1))
        #expect(stage.entry("b")?.isPresent == true)
        stage.reachable = []
        stage.act { $0.linkUp("b", Incarnation(rawValue: 78), old.address, at: $1) }
        stage.update(.left(old.memberID), from: "a")
        #expect(stage.notes.contains(.wentAway("b", old.memberID.incarnation)))
    }

    private func leaving(_ stage: Stage) -> [NodeName] {
        stage.sent.compactMap { if case .leaving = $0.message.body { $0.to } else { nil } }
    }

    @Test("a query about an ended incarnation is answered with how it ended")
    func relayedEpitaph() {
        var stage = Stage(peers: ["a", "b"])
        let gone = stage.memberID("b")
        stage.say(.leaving(number: 1), from: "b")
        stage.actions = []
        stage.say(.ask(number: 7, gone), from: "a")
        let answer = stage.sent.first { $0.message.body == .missed(number: 7) }
        #expect(answer?.to == "a")
        #expect(answer?.message.updates == [.left(gone)])
    }

    @Test("a paused node that was declared dead serves again only once a member sees its new incarnation")
    func renewedInDoubt() {
        var stage = Stage(peers: ["a"])
        stage.pass(.seconds(1))
        stage.now = stage.now.advanced(by: .seconds(3))
        stage.update(.dead(stage.membership.own.memberID, .silence), from: "a")
        #expect(stage.membership.incarnation != Incarnation(rawValue: 1))
        #expect(stage.membership.status == .unsure)
        stage.pass(.milliseconds(500))
        #expect(stage.membership.status == .unsure, "nobody has said that it knows the new life")
        stage.say(.verdict(number: stage.membership.lastNumber, .unknown), from: "a")
        #expect(stage.membership.status == .unsure)
        stage.pass(.milliseconds(500))
        let asked = stage.sent.last { if case .doubt = $0.message.body { true } else { false } }
        guard case .doubt(let number)? = asked?.message.body else {
            Issue.record("it does not ask")
            return
        }
        stage.say(.verdict(number: number, .member), from: "a")
        #expect(stage.membership.status == .serving)
    }

    @Test("a node unsure of its membership waits a limited time for a peer that is about to join")
    func comersInDoubt() {
        var stage = Stage(peers: ["a"])
        stage.pass(.seconds(1))
        stage.answering = []
        stage.statements["c"] = Stage.statement("c", 77)
        stage.act { $0.linkUp("c", Incarnation(rawValue: 77), Town.address("c"), at: $1) }
        stage.now = stage.now.advanced(by: .seconds(3))
        stage.act { $0.tick(at: $1) }
        stage.update(.left(stage.memberID("a")), from: "a")
        stage.pass(.seconds(2))
        #expect(stage.membership.status == .unsure)
        stage.pass(.seconds(9))
        #expect(stage.membership.status == .serving, "nobody is left who could know better")
    }
}
