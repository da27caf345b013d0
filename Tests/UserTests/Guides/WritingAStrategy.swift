// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub
import Testing

enum WritingAStrategyGuide {
    distributed actor Cart: HubProcess {
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    }

    struct ByName: DistributionStrategy {
        var descending = false

        func owners(of children: [ChildID], copies: Int, in view: PlacementView) -> [[NodeName]] {
            let names = view.members.map(\.name).sorted()
            return children.map { _ in Array((descending ? names.reversed() : names).prefix(copies)) }
        }

        var hooks: [Hook] {
            [.on(.preClusterJoin, id: "by-name") { print("\($0.name) is joining") }]
        }
    }

    static func hub(on node: Node) throws -> Hub {
        let hub = try Hub("carts", on: node) {
            $0.processes = [Cart.self]
            $0.distribution = ByName(descending: true)
        }
        return hub
    }

    struct NearCustomer: DistributionStrategy {
        var loadMeasurement: LoadMeasurement? { LoadMeasurement(interval: .seconds(5)) }

        func place(
            _ children: [Child], _ options: StartOptions?, copies: Int, in view: PlacementView
        ) -> [[NodeName]]? {
            let members = view.members.sorted { ($0.load ?? 0) < ($1.load ?? 0) }
            return children.map { child in
                let near = members.filter { $0.zone.map(MetadataValue.string) == child.metadata["zone"] }
                return (near.isEmpty ? members : near).prefix(copies).map(\.name)
            }
        }

        func owners(of children: [ChildID], copies: Int, in view: PlacementView) -> [[NodeName]] {
            RendezvousHashing().owners(of: children, copies: copies, in: view)
        }
    }
}

@Suite("Guide: Writing a strategy")
struct WritingAStrategyTests {
    private let view = PlacementView(
        version: 1, node: "a",
        members: [.init(name: "a", zone: "eu", load: 0.9), .init(name: "b"), .init(name: "c", zone: "eu")])

    @Test("members are compared by name")
    func byName() {
        #expect(WritingAStrategyGuide.ByName().owners(of: ["x"], copies: 2, in: view) == [["a", "b"]])
        #expect(WritingAStrategyGuide.ByName(descending: true).owners(of: ["x"], copies: 1, in: view) == [["c"]])
    }

    @Test("children go where their customers are, and there is room")
    func nearCustomer() {
        let children = [Child(WritingAStrategyGuide.Cart.self, id: "x", metadata: ["zone": "eu"])]
        let rows = WritingAStrategyGuide.NearCustomer().place(children, nil, copies: 1, in: view)
        #expect(rows == [["c"]])
    }
}
