// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

/// One entity, and real `Shares` on three nodes. Each node sees its own views, and does everything at any time, so a
/// pause is among the orders. The entity hashes to the first of `ranking` that is a candidate.
private struct ShareWorld: Searchable {
    /// A clause of the rule, left out by changing what `Shares` is told or what is done with its answer.
    enum Mistake: CaseIterable {
        case tellsBeforeListing, overtakesListings, wakesUnanswered, countsStrangers, ignoresOverlap
    }

    enum Step: CustomStringConvertible {
        case sees(Int), sweeps(Int), wakes(Int), hears(Int, from: Int), readsSlice(Int)

        var description: String {
            switch self {
            case .sees(let node): "\(names[node]) sees its next view"
            case .sweeps(let node): "\(names[node]) looks at its processes"
            case .wakes(let node): "\(names[node]) wakes the entity"
            case .hears(let node, let from): "\(names[node]) hears \(names[from])"
            case .readsSlice(let node): "\(names[node]) gets the listing"
            }
        }
    }

    struct Node: Hashable {
        var shares: Shares
        /// Capital letters are candidates, and small ones other members.
        var views: [String]
        var isSwept = true
        var hasListing = false
        /// The last news on its way from each node. Earlier ones are lost.
        var mail: [ShareNews?] = [nil, nil, nil]
    }

    static let names: [NodeName] = ["A", "B", "C"]
    let hash: UInt64
    let mistake: Mistake?
    var nodes: [Node]
    var host: Int?
    var isListed = false
    var violation: String?

    /// - Parameter views: for each node, beginning with the one that has settled; `-` for none.
    init(_ views: [String], ranking: [Int], _ mistake: Mistake? = nil) {
        let all = PlacementView(version: 0, node: "A", members: Self.names.map { .init(name: $0) })
        var (hash, ranked) = (UInt64(0), [Int]())
        while ranked != ranking {
            hash += 1
            RendezvousTable(all).rank(ofHash: hash, copies: 3, into: &ranked)
        }
        (self.hash, self.mistake) = (hash, mistake)
        nodes = zip(Self.names, views).map {
            Node(shares: Shares(node: $0), views: $1.split(separator: " ").map(String.init))
        }
        for node in nodes.indices { apply(.sees(node)) }
        while let step = exchanges.first { apply(step) }
    }

    private var exchanges: [Step] {
        nodes.indices.flatMap { node -> [Step] in
            var steps = nodes.indices.filter { nodes[node].mail[$0] != nil }.map { Step.hears(node, from: $0) }
            if !nodes[node].isSwept { steps.append(.sweeps(node)) }
            if isListed, host != node, !nodes[node].hasListing { steps.append(.readsSlice(node)) }
            return steps
        }
    }

    private var changes: [Step] { nodes.indices.filter { !nodes[$0].views.isEmpty }.map(Step.sees) }

    var steps: [Step] {
        exchanges + changes
            + nodes.indices.filter { host != $0 && !nodes[$0].hasListing && mayWake($0) }.map(Step.wakes)
    }

    private func mayWake(_ node: Int) -> Bool {
        if mistake == .wakesUnanswered { return nodes[node].shares.mayKeep(hash) }
        return nodes[node].shares.verdict(on: hash) { _ in mistake != .ignoresOverlap } == .own
    }

    private static func incarnation(_ node: Int) -> Incarnation { Incarnation(rawValue: UInt64(node + 1)) }

    mutating func apply(_ step: Step) {
        switch step {
        case .sees(let node): see(nodes[node].views.removeFirst(), on: node)
        case .sweeps(let node):
            nodes[node].isSwept = true
            if !nodes[node].shares.mayKeep(hash, runs: { _ in mistake != .ignoresOverlap }) { isListed = true }
        case .wakes(let node):
            if host != nil { violation = "it wakes a second time" }
            host = node
        case .hears(let node, let from):
            guard let news = nodes[node].mail[from].take() else { return }
            nodes[node].shares.hear(news, from: Self.names[from], Self.incarnation(from))
        case .readsSlice(let node): nodes[node].hasListing = true
        }
        for node in nodes.indices { exchange(on: node) }
    }

    private mutating func see(_ view: String, on node: Int) {
        if view == "-" { return }
        let members = nodes.indices.filter { view.uppercased().contains(Self.names[$0].rawValue) }
        let others = members.filter { $0 != node }.map { (Self.names[$0], Self.incarnation($0)) }
        nodes[node].shares.see(
            Share(view.filter(\.isUppercase).map { .init(name: NodeName("\($0)")) }),
            members: Set(mistake == .countsStrangers ? Self.names : members.map { Self.names[$0] }),
            others: Dictionary(uniqueKeysWithValues: others),
            fresh: Stamp(time: UInt64(9 - nodes[node].views.count), incarnation: Self.incarnation(node)))
        nodes[node].isSwept = host != node || isListed
    }

    private mutating func exchange(on node: Int) {
        let hasListing = nodes[node].hasListing || mistake == .overtakesListings
        if nodes[node].shares.takeNews(hasSlice: { $1 == 0 || hasListing }) {
            nodes[node].isSwept = host != node || isListed
        }
        _ = nodes[node].shares.settle()
        guard nodes[node].isSwept || mistake == .tellsBeforeListing else { return }
        for (news, name) in nodes[node].shares.tell(slice: host == node && isListed ? 1 : 0) {
            if let peer = Self.names.firstIndex(of: name) { nodes[peer].mail[node] = news }
        }
    }

    /// All that is on its way is lost. The repeats must still leave the entity to one node.
    func quietRun() -> (violation: String, steps: [Step])? {
        var world = self
        while let step = world.changes.first { world.apply(step) }
        for node in nodes.indices {
            world.nodes[node].mail = [nil, nil, nil]
            world.nodes[node].shares.askAgain()
        }
        for node in nodes.indices { world.exchange(on: node) }
        while let step = world.exchanges.first { world.apply(step) }
        let wakers = nodes.indices.filter(world.mayWake)
        return wakers.count == 1 || mistake != nil ? nil : ("\(wakers.count) nodes may wake it in the end", [])
    }
}

@Suite("Every order of a handover of unlisted processes", .computing)
struct ShareSearchTests {
    private static let join = ["AB ABC", "AB ABC", "- ABC"]
    private static let twoJoins = Thorough.extent(
        ["A AB ABC", "- AB ABC", "- AC ABC"], otherwise: ["A ABC", "- AB ABC", "- ABC"])
    /// B alone takes A for one that flaps.
    private static let disagreement = ["AB", "AB aB", "-"]

    @Test(
        "an entity never wakes twice, and can wake in the end", .needs(.fullRun),
        arguments: [
            (join, [2, 0, 1]), (["- AB", "B AB", "-"], [0, 1, 2]), (twoJoins, [2, 1, 0]), (disagreement, [0, 1, 2]),
            (["AB Ab", "AB", "-"], [1, 0, 2]), (["AB aB AB", "AB aB AB", "-"], [0, 1, 2]),
            (["AB Ab AB", "AB Ab AB", "-"], [1, 0, 2]), (["ABC ABc", "ABC ABc", "ABC ABc"], [2, 1, 0]),
        ])
    func rule(views: [String], ranking: [Int]) async {
        let search = await Search(from: ShareWorld(views, ranking: ranking), limit: 500_000, quietEvery: 32)
        #expect(search.counterexample?.description == nil)
        #expect(search.isComplete)
    }

    @Test("it wakes twice when any one clause is left out", .needs(.fullRun), arguments: ShareWorld.Mistake.allCases)
    fileprivate func clause(_ mistake: ShareWorld.Mistake) async {
        let world =
            switch mistake {
            case .countsStrangers: ShareWorld(["A AB ABC", "- AB", "- AC ABC"], ranking: [2, 1, 0], mistake)
            case .ignoresOverlap: ShareWorld(Self.disagreement, ranking: [0, 1, 2], mistake)
            default: ShareWorld(["AB Ab", "AB Ab", "-"], ranking: [1, 0, 2], mistake)
            }
        #expect(
            await Search(from: world, limit: 500_000, quietEvery: .max).counterexample?.violation
                == "it wakes a second time")
    }
}
