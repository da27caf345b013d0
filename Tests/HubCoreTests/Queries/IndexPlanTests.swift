// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

@Suite("IndexPlan")
struct IndexPlanTests {
    private func fields(_ indexes: [IndexShape]) throws(HubError) -> FieldSet {
        let shapes = ["a", "b", "c", "tags", "more"].map { name in
            var shape = FieldShape(.text)
            shape.name = name
            shape.isList = name.count > 1
            return shape
        }
        return try FieldSet(shapes, of: "Order", stateVersion: 1, indexes: indexes)
    }

    private func plans(equating order: [Int], in fields: FieldSet) throws -> [IndexPlan] {
        var terms = QueryTerms()
        terms.conditions = order.map { QueryTerms.Condition($0, .equal, .text("v\($0)")) }
        terms.sort = 2
        return try QueryMachine<Int>(terms, of: fields).plans(stored: [:], without: [])
    }

    @Test("an index that has all of a query is its only plan", arguments: [[0, 1], [1, 0]])
    func covering(order: [Int]) throws {
        let plans = try plans(equating: order, in: fields([IndexShape(["b", "a"], sortedBy: "c")]))
        let search = plans[0].searches[0]
        #expect(PlanChoice(among: plans).ranges.isEmpty && search.tests.isEmpty && search.cut != nil)
        #expect(String(decoding: search.range.low, as: UTF8.self).hasSuffix("sv1!sv0!"))
    }

    @Test("a condition with `in` is a search for each value, unless those would be too many")
    func alternatives() throws {
        let fields = try fields([IndexShape(["a", "b"], sortedBy: "c")])
        func widths(_ size: Int) throws -> [Int] {
            var terms = QueryTerms()
            terms.conditions = [0, 1].map { QueryTerms.Condition($0, in: (0..<size).map { .text("v\($0)") }) }
            terms.sort = 2
            return try QueryMachine<Int>(terms, of: fields).plans(stored: [:], without: [])
                .map(\.searches.count)
        }
        #expect(try widths(3) == [9])
        #expect(try widths(100) == [100, 100, 1])
    }

    @Test("a count by a field takes the index that has its values, and refuses too many groups")
    func groups() throws {
        let fields = try fields([IndexShape(["a"], sortedBy: "b")])
        var terms = QueryTerms()
        terms.conditions = [QueryTerms.Condition(0, .equal, .text("v"))]
        terms.limit = nil
        terms.grouped = 1
        var machine = try QueryMachine<Int>(terms, of: fields)
        let searches = machine.plans(stored: [:], without: []).flatMap(\.searches)
        #expect(searches.count == 1 && searches[0].cut != nil && searches[0].tests.isEmpty)
        for group in 0..<Limits.queryGroups { machine.read("Order:1", [.text("v"), .text("\(group)")], 0) }
        #expect(try machine.groups().count == Limits.queryGroups)
        machine.read("Order:1", [.text("v"), .text("more")], 0)
        #expect(throws: HubError.self) { try machine.groups() }
    }

    @Test("a plan in the query's order is tried within the budget, until the smallest range fits")
    func rounds() throws {
        var choice = PlanChoice(among: try plans(equating: [0, 1], in: fields([])))
        let ranges = choice.ranges
        let large = ranges.map { RangeSize(count: choice.budget, edge: $0.low + [65]) }
        let tried = choice.attempts(given: large)
        #expect(tried.map { $0.plan.searches[0].range.high } == [ranges[2].low + [65, 0]])
        #expect(tried[0].hasSucceeded(full: [0]) && !tried[0].hasSucceeded(full: []))
        let last = choice.attempts(given: [
            RangeSize(count: 900, edge: nil), RangeSize(count: 800, edge: nil), large[2],
        ])
        #expect(last[0].plan.searches[0].range.low == ranges[1].low && last[0].hasSucceeded(full: []))
    }

    @Test("a plan that needs all states counts few entries first, and tries no search that cannot reach its limit")
    func needingAll() throws {
        var terms = QueryTerms()
        terms.conditions = [0, 1].map { QueryTerms.Condition($0, .equal, .text(String(repeating: "x", count: 300))) }
        terms.limit = nil
        let plans = try QueryMachine<Int>(terms, of: fields([])).plans(stored: [:], without: [])
        var choice = PlanChoice(among: plans)
        #expect(plans.count == 2 && plans[0].needsAll && choice.budget == Limits.indexBudget.least)
        while choice.budget < Limits.scannedEntities {
            let large = choice.ranges.map { RangeSize(count: choice.budget, edge: $0.low + [65]) }
            #expect(choice.attempts(given: large).isEmpty)
        }
    }

    @Test("a state whose entries are too large is a gap of that index")
    func tooLarge() throws {
        let long = FieldValue.text(String(repeating: "ü", count: 200))
        let indexed = try fields([IndexShape(["a", "b"], sortedBy: "c"), IndexShape(["a", "tags"], sortedBy: nil)])
        for count in [100, 1_001] {
            let values = [long, long, long, .list((0..<count).map { .text("\($0)") }), .list([])]
            #expect(try indexed.row(of: values) == fields([]).row(of: values))
        }
    }

    @Test("a wrong index is refused with its reason")
    func mistakes() {
        let good = IndexShape(["a"], sortedBy: "b")
        let cases = [
            "not among the fields": [IndexShape(["a"], sortedBy: "d")], "twice": [IndexShape(["a"], sortedBy: "a")],
            "2 to 8": [IndexShape(["a"], sortedBy: nil)],
            "sorted by a collection": [IndexShape(["a"], sortedBy: "tags")],
            "one collection": [IndexShape(["tags", "more"], sortedBy: nil)], "repeats": [good, good],
            "at most 32": Array(repeating: good, count: 33),
        ]
        for (reason, indexes) in cases {
            let error = #expect(throws: HubError.self) { try fields(indexes) }
            #expect(error?.message.contains(reason) == true, "\(reason)")
        }
    }
}
