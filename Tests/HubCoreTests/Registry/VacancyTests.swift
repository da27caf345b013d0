// SPDX-License-Identifier: Apache-2.0

internal import TestSupport
internal import Testing

@testable import HubCore

/// Children that a living member let go of, as the one sees it that is to take them over.
@Suite("Vacancies", .computing)
struct VacancyTests {
    /// Two that know each other's children: the first has copies of them all.
    private func pair(_ children: [ChildID], settings: RegistrySettings = RegistrySettings()) -> RegistryWorld {
        var world = RegistryWorld(2, settings: settings)
        world.meet()
        world.run(for: .seconds(2))
        for child in children { world.start(child, on: 0) }
        world.run(for: .seconds(2))
        return world
    }

    private func letGo(_ child: ChildID, in world: inout RegistryWorld) {
        world.act(0) { registry, _, _ in
            if let slot = registry.slot(of: child) { registry.removeCopy(of: slot) }
        }
    }

    private func waits(_ child: ChildID, in world: inout RegistryWorld) -> Bool {
        guard let slot = world.slot(child, on: 1) else { return false }
        let now = world.now
        return world.nodes[1].awaitsUnseenHost(of: slot, at: now) || world.nodes[1].awaitsKnownCopies(at: now)
    }

    private func questions(_ world: RegistryWorld) -> Int {
        world.sent.count { if case .compare = $0.body { true } else { false } }
    }

    @Test("the last host is queried once after a short delay, and its reply is awaited (S9)")
    func asked() {
        var world = pair(["a"])
        let before = questions(world)
        letGo("a", in: &world)
        world.run(for: .milliseconds(10))
        #expect(waits("a", in: &world))
        world.run(for: .milliseconds(30))
        #expect(questions(world) == before, "mostly the word comes by itself")
        world.run(for: .milliseconds(100))
        #expect(questions(world) == before + 1)
        #expect(!waits("a", in: &world))
        world.run(for: .seconds(2))
        #expect(questions(world) == before + 1)
    }

    @Test("no query is sent for a child that runs elsewhere, was stopped or is not awaited")
    func notAsked() {
        var world = pair(["a", "b", "c"])
        let before = questions(world)
        world.act(1) { registry, now, _ in
            guard let slot = registry.slot(of: "a") else { return }
            registry.set(HubCore.Copy(epoch: registry.mintEpoch(at: now), status: .active), of: slot)
        }
        letGo("a", in: &world)
        world.stop("b", on: 0)
        letGo("c", in: &world)
        world.run(for: .seconds(1))
        #expect(!waits("a", in: &world) && !waits("b", in: &world))
        #expect(questions(world) == before)
    }

    @Test("the wait for a silent host is bounded, and a host that left the view is not awaited")
    func silent() {
        var world = pair(["a", "b"])
        letGo("a", in: &world)
        world.run(for: .milliseconds(10))
        world.cuts = [[0, 1]]
        #expect(waits("a", in: &world))
        world.run(for: Limits.vacancyTime - .milliseconds(100))
        #expect(waits("a", in: &world))
        world.run(for: .milliseconds(200))
        #expect(!waits("a", in: &world))
        world.cuts = []
        letGo("b", in: &world)
        world.run(for: .milliseconds(10))
        #expect(waits("b", in: &world))
        let view = world.view([1], of: 1, version: 2)
        world.act(1) { $0.viewChanged(view, at: $1, into: &$2) }
        #expect(!waits("b", in: &world))
    }

    @Test("a start that has arrived without a copy is awaited until its writer has answered (S3)")
    func unreported() {
        var world = pair([])
        world.start("a", on: 0, isStarting: false)
        world.run(for: .seconds(1))
        world.cuts = [[0, 1]]
        #expect(waits("a", in: &world))
        world.run(for: .seconds(1))
        #expect(waits("a", in: &world))
        world.cuts = []
        world.run(for: .seconds(5))
        #expect(!waits("a", in: &world))
    }

    enum SourceEnd: CaseIterable { case forgetsMove, leaves, leavesWithRowsLeft }

    @Test(
        "a child that was moved to a member is awaited for as long as that member cannot be heard (S3)",
        arguments: SourceEnd.allCases)
    func moved(end: SourceEnd) {
        var world = RegistryWorld(3, settings: RegistrySettings())
        world.meet()
        world.run(for: .seconds(2))
        world.start("a", on: 0)
        world.run(for: .seconds(2))
        world.cuts = [[1, 2]]
        let target = world.nodes[2].node
        world.act(0) { registry, now, _ in
            guard let slot = registry.slot(of: "a") else { return }
            let epoch = registry.mintEpoch(at: now)
            registry.set(HubCore.Copy(epoch: epoch, status: .moved(to: target, registry.mintEpoch(at: now))), of: slot)
        }
        world.run(for: .seconds(1))
        let (rest, now) = (world.view([1, 2], of: 1, version: 2), world.now)
        var unperformed: [RegistryAction] = []
        switch end {
        case .forgetsMove: letGo("a", in: &world)
        case .leaves: world.act(1) { $0.viewChanged(rest, at: $1, into: &$2) }
        case .leavesWithRowsLeft:
            world.nodes[1].viewChanged(rest, at: now, into: &unperformed)
            #expect(waits("a", in: &world))
        }
        for _ in 0..<3 {
            world.run(for: Limits.vacancyTime)
            #expect(waits("a", in: &world))
        }
        let view = world.view(end == .forgetsMove ? [0, 1] : [1], of: 1, version: 3)
        world.act(1) { $0.viewChanged(view, at: $1, into: &$2) }
        #expect(!waits("a", in: &world))
    }

    @Test("a child is awaited until the copies that its last host knows of have arrived (S3)")
    func missedMove() throws {
        var settings = RegistrySettings()
        (settings.messageRows, settings.windowRows) = (4, 8)
        var world = RegistryWorld(3, settings: settings)
        world.faults.delay = 5_000_000...5_000_000
        world.meet()
        world.run(for: .seconds(2))
        let others = (0..<200).map { ChildID("c\($0)") }
        for child in others + ["a"] { world.start(child, on: 0) }
        world.run(for: .seconds(10))
        world.cuts = [[1, 2]]
        world.act(2) { registry, now, _ in
            for slot in (others + ["a"]).compactMap({ registry.slot(of: $0) }) {
                registry.set(HubCore.Copy(epoch: registry.mintEpoch(at: now), status: .active), of: slot)
            }
        }
        world.run(for: .milliseconds(600))
        letGo("a", in: &world)
        world.run(for: .milliseconds(20))
        let slot = try #require(world.slot("a", on: 1))
        try #require(world.nodes[1].copies(of: slot).isEmpty)
        for _ in 0..<1_000 where waits("a", in: &world) { world.run(for: .milliseconds(5)) }
        #expect(!waits("a", in: &world) && world.nodes[1].copies(of: slot).map(\.node) == ["n2"])
    }

    @Test("the number of vacancies is bounded (S16)")
    func bounded() {
        let children = (0..<(Limits.vacancies + 100)).map { ChildID("c\($0)") }
        var world = pair(children)
        for child in children { letGo(child, in: &world) }
        world.run(for: .milliseconds(40))
        #expect(world.nodes[1].vacancies.count <= Limits.vacancies)
        world.run(for: Limits.vacancyTime + .seconds(1))
        #expect(world.nodes[1].vacancies.isEmpty)
    }
}
