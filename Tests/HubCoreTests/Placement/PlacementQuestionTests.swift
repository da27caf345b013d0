// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

@Suite("Placement decisions of strategies")
struct PlacementQuestionTests {
    private static let view = PlacementView(
        version: 1, node: "a", members: (["a", "b", "c"] as [NodeName]).map { .init(name: $0) })

    private func child(_ id: ChildID, on nodes: [NodeName] = []) -> Child {
        var child = Child(id: id, kind: "k")
        child.nodes = nodes
        return child
    }

    private func answer(
        _ strategy: any DistributionStrategy, _ children: [Child], _ options: StartOptions? = StartOptions(),
        _ reason: PlacementQuestion.Reason = .start(OperationID(1))
    ) throws(HubError) -> PlacementAnswer {
        try PlacementQuestion(reason: reason, children: children, options: options, view: Self.view)
            .answer(of: strategy)
    }

    private func code(_ body: () throws(HubError) -> Void) -> HubError.Code? {
        do throws(HubError) { try body() } catch {
            #expect(error.outcome == .notExecuted)
            return error.code
        }
        return nil
    }

    @Test("a guided start takes its nodes from the options, then from the child")
    func guided() throws {
        let children = [child("x", on: ["a"]), child("y", on: ["b", .anywhere]), child("z")]
        let options = StartOptions(nodes: ["x": ["c", "b"], "z": ["a"], "other": []])
        #expect(try answer(.guided, children, options) == .nodes([["c", "b"], ["b", .anywhere], ["a"]]))
    }

    @Test("a missing mapping, an unknown node and too few nodes are errors of their own")
    func guidedErrors() {
        #expect(
            code { () throws(HubError) in _ = try answer(.guided, [child("x", on: ["a"]), child("y")]) }
                == .missingNodes)
        #expect(code { () throws(HubError) in _ = try answer(.guided, [child("x", on: ["a", "d"])]) } == .unknownNode)
        #expect(
            code { () throws(HubError) in _ = try answer(.guided, [child("x")], StartOptions(nodes: ["x": []])) }
                == .tooFewNodes)
    }

    @Test("a start that names nodes is refused if the strategy would ignore them")
    func unread() throws {
        #expect(
            code { () throws(HubError) in _ = try answer(.consistentHashing, [child("x", on: ["a"])]) }
                == .invalidConfiguration)
        let owners = RendezvousHashing().owners(of: ["x"], copies: 1, in: Self.view)
        #expect(try answer(.consistentHashing, [child("x")]) == .owners(owners))
    }

    @Test("lost children wait, go where the strategy says, or are left to its owners")
    func lost() throws {
        let children = [child("x", on: ["d"]), child("y", on: ["d"])]
        #expect(try answer(.guided, children, nil, .lost([])) == .nodes([["d"], ["d"]]))
        struct Half: DistributionStrategy {
            func owners(of children: [ChildID], copies: Int, in view: PlacementView) -> [[NodeName]] { [] }
            func place(
                _ children: [Child], _ options: StartOptions?, copies: Int, in view: PlacementView
            ) -> [[NodeName]]? { [["b"], ["gone"]] }
        }
        #expect(try answer(Half(), children, nil, .lost([])) == .nodes([["b"], []]))
    }

    @Test("a node that is half full gets half as many, and a full one next to none")
    func balanced() throws {
        var view = Self.view
        for (place, load) in [0, 0.5, 1].enumerated() { view.members[place].load = load }
        let children = (0..<6_000).map { child("c-\($0)") }
        let rows = try #require(LoadBalancer().place(children, nil, copies: 1, in: view))
        let counts = Dictionary(grouping: rows.compactMap(\.first)) { $0 }.mapValues(\.count)
        #expect(abs((counts["a"] ?? 0) - 3_974) < 200 && abs((counts["b"] ?? 0) - 1_987) < 200)
        #expect((counts["c"] ?? 0) < 100)
    }

    @Test("recent load samples weigh more, and an exhausted resource means full load")
    func load() {
        var history = LoadHistory(LoadMeasurement(history: 2, decay: 0.5))
        #expect(history.add(0) == 0)
        #expect(abs(history.add(0.9) - 0.6) < 1e-9)
        #expect(abs(history.add(0.9) - 0.9) < 1e-9)
        #expect(NodeLoad(processors: 0, memory: 0, waitingCalls: 0).total == 0)
        #expect(NodeLoad(processors: 1, memory: 0, waitingCalls: 0).total == 1)
        #expect(NodeLoad(processors: 0, memory: 0, waitingCalls: Limits.busyCalls).total == 0.5)
        #expect(abs(NodeLoad(processors: 0.5, memory: 0.5, waitingCalls: 0).total - 0.75) < 1e-9)
    }
}
