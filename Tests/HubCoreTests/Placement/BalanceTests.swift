// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import HubCore

@Suite("Balance and NodeCosts")
struct BalanceTests {
    private static let names: [NodeName] = ["a", "b", "c", "d"]

    private struct Item {
        let id: ChildID
        var node: NodeName
        let cost: Int
        let targets: [NodeName]
    }

    private func plan(_ items: [Item], weights: [Double]) -> [RebalanceMove] {
        var balance = Balance(zip(Self.names, weights).map { PlacementView.Candidate(name: $0, weight: $1) })
        var movable: [Balance.Group: [ChildID]] = [:]
        for item in items {
            balance.add(item.cost, to: item.node)
            movable[Balance.Group(on: item.node, cost: item.cost, targets: item.targets), default: []].append(item.id)
        }
        return balance.moves(of: movable)
    }

    private func items(_ costs: [[Int]]) -> [Item] {
        zip(Self.names, costs).flatMap { node, costs in
            costs.enumerated().map { Item(id: ChildID("\(node)-\($0)"), node: node, cost: $1, targets: Self.names) }
        }
    }

    private func applying(_ moves: [RebalanceMove], to items: [Item]) -> [Item] {
        items.map { item in
            var item = item
            item.node = moves.first { $0.id == item.id }?.to ?? item.node
            return item
        }
    }

    @Test("children of one cost are evened out with the fewest possible moves", arguments: 0..<20 as Range<UInt64>)
    func fewest(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        let counts = Self.names.map { _ in Int.random(in: 0...40, using: &random) }
        let before = items(counts.map { Array(repeating: 3, count: $0) })
        let moves = plan(before, weights: [1, 1, 1, 1])
        let after = applying(moves, to: before)
        let (share, rest) = before.count.quotientAndRemainder(dividingBy: 4)
        #expect(Self.names.allSatisfy { name in (share...share + 1).contains(after.count { $0.node == name }) })
        let surplus = counts.sorted(by: >).enumerated().map { max(0, $1 - share - ($0 < rest ? 1 : 0)) }
        #expect(moves.count == surplus.reduce(0, +))
    }

    @Test(
        "a plan keeps to the targets, has one result, and leaves no move that helps", arguments: 0..<50 as Range<UInt64>
    )
    func mixed(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        let weights = Self.names.map { _ in Double(Int.random(in: 1...30, using: &random)) / 10 }
        let before = (0..<40).map { number in
            Item(
                id: ChildID("x-\(number)"), node: Self.names[Int.random(in: 0...2, using: &random)],
                cost: [1, 1, 2, 7, 50][Int.random(in: 0...4, using: &random)],
                targets: Self.names.filter { _ in Int.random(in: 0...3, using: &random) > 0 })
        }
        func squares(_ items: [Item]) -> Double {
            zip(Self.names, weights).reduce(0) { sum, member in
                let cost = items.filter { $0.node == member.0 }.reduce(0) { $0 + $1.cost }
                return sum + Double(cost * cost) / member.1
            }
        }
        let moves = plan(before, weights: weights)
        #expect(moves == plan(before.reversed(), weights: weights))
        for move in moves {
            #expect(before.contains { $0.id == move.id && $0.node == move.from && $0.targets.contains(move.to) })
        }
        let after = applying(moves, to: before)
        let least = squares(after)
        #expect(least < squares(before) && plan(after, weights: weights).isEmpty)
        for index in after.indices {
            var other = after
            other[index].node = after[index].targets.randomElement(using: &random) ?? after[index].node
            #expect(squares(other) > least - 1e-6)
        }
    }

    @Test("one heavy child moves instead of many light ones")
    func heavy() {
        #expect(plan(items([[20] + Array(repeating: 1, count: 20)]), weights: [1, 1]).map(\.id) == ["a-0"])
    }

    @Test("new children fill the emptiest members in proportion to their weights")
    func fills() throws {
        var members = zip(Self.names, [1, 1, 2, 0]).map { PlacementView.Candidate(name: $0, weight: $1) }
        members[0].cost = 900
        let view = PlacementView(version: 1, node: "a", members: members)
        let children = (0..<300).map { Child(id: ChildID("x-\($0)"), kind: "ok") }
        let rows = try #require(LoadBalancer().place(children, nil, copies: 2, in: view))
        #expect(Self.names.map { name in rows.count { $0.first == name } } == [0, 100, 200, 0])
        #expect(rows.allSatisfy { Set($0).count == 2 && !$0.contains("d") })
    }

    @Test("the sums match the trees after any order of changes", arguments: 0..<20 as Range<UInt64>)
    func sums(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        var costs = NodeCosts()
        var model: [ChildID: (cost: Int, place: NodeCosts.Place)] = [:]
        func node(of id: ChildID) -> NodeName? {
            switch model[id]?.place {
            case .node(let node): node
            case .parent(let parent): node(of: parent)
            case nil: nil
            }
        }
        for _ in 0..<100 {
            let number = Int.random(in: 1..<10, using: &random)
            let parent = NodeCosts.Place.parent(ChildID("x-\(Int.random(in: 0..<number, using: &random))"))
            let place = [nil, .node("a"), .node("b"), parent, parent][Int.random(in: 0..<5, using: &random)]
            let (id, cost) = (ChildID("x-\(number)"), Int.random(in: 1...9, using: &random))
            costs.set(id, cost: cost, at: place)
            model[id] = place.map { (cost, $0) }
            for name in Self.names {
                #expect(
                    costs.cost(on: name) == model.filter { node(of: $0.key) == name }.reduce(0) { $0 + $1.value.cost })
            }
        }
        for id in model.keys.sorted() { costs.remove(id) }
        #expect(costs == NodeCosts())
    }

    @Test("a circle of parents leaves nothing behind")
    func circle() {
        var costs = NodeCosts()
        costs.set("x", cost: 1, at: .parent("y"))
        costs.set("y", cost: 2, at: .parent("x"))
        costs.remove("x")
        costs.remove("y")
        #expect(costs == NodeCosts())
    }

    @Test("a cost travels in a reserved key, and a value that is no cost stays the user's")
    func reserved() {
        var fields = ReservedFields()
        fields.cost = 20
        var metadata = ["own": MetadataValue.integer(1)].adding(fields)
        #expect(metadata["$hub.cost"] == .integer(20))
        #expect(metadata.removeReservedFields() == fields && metadata == ["own": .integer(1)])
        metadata = ["$hub.cost": .integer(-1)]
        #expect(metadata.removeReservedFields().isEmpty && metadata.count == 1)
    }
}
