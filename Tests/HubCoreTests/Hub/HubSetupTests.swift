// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import HubCore

@Suite("HubSetup")
struct HubSetupTests {
    private var recommended: HubSetup {
        var (setup, cart) = (HubSetup(), HubSetup.Kind())
        (cart.saving, cart.isEntity) = (.synchronous, true)
        (setup.kinds, setup.store) = (["cart": cart, "plain": HubSetup.Kind()], .shared)
        setup.partition = .majority(initialSize: 3)
        return setup
    }

    @Test("entities are unregistered only with a shared store and without replicas")
    func unregistered() {
        var setup = recommended
        let hub = setup.settings().hub
        #expect(
            hub.unregisteredKinds == ["cart", .drainer] && hub.handovers == ["cart"] && hub.kinds == ["cart", "plain"])
        #expect(hub.savedKinds == ["cart"] && hub.sharesStore && hub.registry.isRecorded && hub.registry.hasHashRange)
        setup.redundancy = .replicated(2)
        #expect(setup.settings().hub.unregisteredKinds.isEmpty)
        (setup.redundancy, setup.store) = (.single, .local)
        #expect(setup.settings().hub.unregisteredKinds.isEmpty)
    }

    @Test("both machines get the authority and the partition strategy's margin")
    func agreement() {
        var setup = recommended
        (setup.hasAuthority, setup.distance) = (true, 2)
        let (hub, durability) = setup.settings()
        #expect(hub.authority == .asked && durability.hasAuthority)
        #expect(durability.margin == hub.partition.takeoverMargin * 2 && durability.margin > .zero)
    }

    @Test("a state is copied at the faster of two paces, and saving counts only with a store")
    func paces() {
        var setup = recommended
        setup.kinds["cart"]?.replication = HubSetup.Pace(interval: .seconds(1), isSynchronous: false)
        #expect(setup.settings().durability.kinds["cart"]?.isSynchronous == true)
        setup.store = .none
        let kinds = setup.settings().durability.kinds
        #expect(kinds["cart"]?.isSynchronous == false && kinds["cart"]?.interval == .seconds(1))
        #expect(kinds["plain"]?.hasState == false)
    }

    @Test("a pace that a kind has chosen beats a default")
    func chosenPace() {
        var setup = recommended
        setup.kinds["cart"]?.replication = HubSetup.Pace(interval: .seconds(1), isSynchronous: false)
        setup.kinds["cart"]?.saving?.isDefault = true
        #expect(setup.settings().durability.kinds["cart"]?.interval == .seconds(1))
    }

    @Test(
        "a hub needs a majority by default if it copies states and has no shared store",
        arguments: [DurabilitySettings.Store.none, .local, .shared], [1, 2])
    func defaultPartition(store: DurabilitySettings.Store, copies: Int) {
        var setup = recommended
        setup.kinds["cart"]?.replication = .synchronous
        (setup.chosenPartition, setup.store, setup.redundancy) = (nil, store, .replicated(copies))
        let isCopied = store == .local || (store == .none && copies == 2)
        let (hub, durability) = setup.settings()
        #expect(
            [hub.partition is MajorityQuorum, hub.doubtsEmptyStart, durability.waitsForCopies].allSatisfy {
                $0 == isCopied
            })
        var sized = setup
        sized.partition = .majority(initialSize: 1)
        #expect(!sized.settings().hub.doubtsEmptyStart)
        setup.kinds["cart"] = nil
        #expect((setup.partition is SharedStoreQuorum) == (store == .shared))
        #expect((setup.partition is Divergence) == (store != .shared))
    }

    @Test("by default, a dynamic quorum lets neither half of an even split serve")
    func evenSplit() {
        let members = ["a", "b"].map { Member(name: $0, incarnation: Incarnation(rawValue: 1)) }
        let lost = ["c", "d"].map { ClusterView.Loss(name: $0, age: .zero) }
        #expect(!DynamicQuorum().hasQuorum(in: ClusterView(node: "a", members: members, size: 4, lost: lost)))
        #expect(DynamicQuorum.dynamicQuorum() == DynamicQuorum())
    }
}
