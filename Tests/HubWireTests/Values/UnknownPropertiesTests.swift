// SPDX-License-Identifier: Apache-2.0

import HubCore
import HubWire
import Testing

@Suite("UnknownProperties")
struct UnknownPropertiesTests {
    private struct Old: Codable, Hashable { var id: Int?, text = "", tags: Set<Int> = [1, 2, 3, 4] }
    private struct New: Codable, Hashable { var id: Int?, text = "", tags: Set<Int> = [1, 2, 3, 4], mark: Int? }
    private enum Phase<Item: Codable & Hashable>: Codable, Hashable { case none, draft(Item), sent(Item) }

    private struct State<Item: Codable & Hashable>: Codable, Hashable {
        var one: Item?
        var list: [Item] = []
        var done: [Item] = []
        var set: Set<Item> = []
        var named: [String: Item] = [:]
        var pairs: [Double: Item] = [:]
        var columns: [String: [Item]] = [:]
        var phase = Phase<Item>.none
    }

    private let a = New(text: "a", mark: 1)
    private let b = New(text: "b", mark: 2)
    private let first = New(id: 1, mark: 1)
    private let second = New(id: 2, mark: 2)

    /// The old release wakes with the state, makes the calls, and saves.
    private func after(
        _ stored: State<New>, former: FormerProperties = FormerProperties(), inPlace: Bool = false,
        _ calls: (inout State<Old>) -> Void...
    ) throws -> State<New> {
        let encoder = ValueEncoder()
        let decoder = ValueDecoder()
        let grown = try decoder.decode(encoder.encode(stored), growingTo: State<Old>(), after: former, encoder)
        var state = grown.value
        var unknown = grown.unknown
        for call in calls {
            call(&state)
            unknown = try unknown.matched(with: state, inPlace: inPlace, encoder, decoder)
        }
        return try decoder.decode(State<New>.self, from: unknown.encode(state, encoder, decoder))
    }

    private func expectRefusal(
        _ stored: State<New>, naming name: String, at place: SourceLocation = #_sourceLocation,
        _ call: @escaping (inout State<Old>) -> Void
    ) {
        let error = #expect(throws: AmbiguousChange.self, sourceLocation: place) { try after(stored, call) }
        #expect(error?.description.hasPrefix("\(name) has") == true, sourceLocation: place)
    }

    @Test("an optional, a payload or a dictionary's value changes only if it has an id, or was removed first")
    func paths() throws {
        expectRefusal(State(one: a), naming: "one") { $0.one = Old(text: "c") }
        expectRefusal(State(phase: .draft(a)), naming: "phase.draft._0") { $0.phase = .draft(Old(text: "c")) }
        expectRefusal(State(named: ["x": a]), naming: "named") { $0.named["x"] = Old(text: "c") }
        expectRefusal(State(pairs: [1: a]), naming: "pairs") { $0.pairs[1]?.text = "c" }
        #expect(try after(State(one: a), { $0.one = nil }, { $0.one = Old(text: "c") }).one == New(text: "c"))
        let changed = try after(
            State(one: first, set: [a, b], named: ["x": first, "y": b], phase: .draft(first)),
            { state in
                state.one?.text = "c"
                state.named["x"]?.text = "c"
                state.named["z"] = Old(text: "z")
                state.phase = .draft(Old(id: 1, text: "c"))
            })
        let c = New(id: 1, text: "c", mark: 1)
        #expect(changed == State(one: c, set: [a, b], named: ["x": c, "y": b, "z": New(text: "z")], phase: .draft(c)))
    }

    @Test("a state that is itself optional does not pass its properties to the next one")
    func optionalState() throws {
        let encoder = ValueEncoder()
        let decoder = ValueDecoder()
        let unknown = try decoder.decode(encoder.encode(a), growingTo: Old??.none, encoder).unknown
        #expect(throws: AmbiguousChange.self) { try unknown.matched(with: Old?(Old(text: "c")), encoder, decoder) }
        #expect(try unknown.matched(with: Old?.none, encoder, decoder).isEmpty)
    }

    @Test("elements match by their ids, and a value with another id inherits nothing")
    func ids() throws {
        let list = try after(State(list: [first, second]), { $0.list = [Old(id: 3), Old(id: 1, text: "x")] }).list
        #expect(list == [New(id: 3), New(id: 1, text: "x", mark: 1)])
        #expect(try after(State(one: first), { $0.one = Old(id: 2) }).one == New(id: 2))
        #expect(try after(State(named: ["x": first]), { $0.named = ["y": Old(id: 1)] }).named == ["y": first])
    }

    @Test("elements without an id match by their known part, after each call")
    func knownParts() throws {
        let state = try after(
            State(list: [a, b], set: [a, b]), { $0.list.reverse() }, { $0.list.removeLast() },
            { $0.list.append(Old(text: "a")) }, { $0.set.insert(Old()) })
        #expect(state == State(list: [b, New(text: "a")], set: [a, b, New()]))
        #expect(try after(State(list: [a, b]), { $0.list.append(Old(text: "a")) }).list == [a, b, New(text: "a")])
        #expect(try after(State(list: [a, a]), { $0.list.removeFirst() }).list == [a])
        #expect(try after(State(list: [a]), inPlace: true, { $0.list[0].text = "" }).list == [New(mark: 1)])
        #expect(try after(State(one: a, list: [b], phase: .sent(a)), { $0 = State() }) == State())
    }

    @Test("an ambiguous change names its collection")
    func ambiguous() {
        expectRefusal(State(list: [a]), naming: "list") { $0.list[0].text = "c" }
        expectRefusal(State(list: [a, New(text: "a")]), naming: "list") { $0.list.removeLast() }
        expectRefusal(State(list: [a, b, New(text: "a")]), naming: "list") { $0.list.swapAt(0, 1) }
        expectRefusal(State(list: [first, New(id: 1, text: "x")]), naming: "list") { $0.list[0].text = "y" }
        expectRefusal(State(list: [first]), naming: "list") { $0 = State(done: [Old(id: 1, text: "done")]) }
        expectRefusal(State(list: [a]), naming: "list") { $0 = State(done: [Old(text: "done")]) }
        expectRefusal(State(one: New(), list: [a]), naming: "list") { $0.one = $0.list.popLast() }
        expectRefusal(State(one: a), naming: "one") { $0 = State(one: Old(), done: [Old(text: "a")]) }
        expectRefusal(State(named: ["x": a]), naming: "named") { $0.named = ["y": Old(text: "a")] }
        expectRefusal(State(named: ["x": a]), naming: "named") { $0.named = ["y": Old(text: "y")] }
        expectRefusal(State(pairs: [1: a]), naming: "pairs") { $0.pairs = [2: Old(text: "y")] }
        expectRefusal(State(named: ["x": a, "y": b]), naming: "named") {
            $0.named = ["x": Old(text: "b"), "y": Old(text: "a")]
        }
        expectRefusal(State(columns: ["x": [first]]), naming: "columns") { $0.columns = ["y": [Old(id: 1), Old()]] }
        expectRefusal(State(phase: .draft(a)), naming: "phase.draft") { $0.phase = .sent(Old(text: "a")) }
    }

    @Test("a state is refused if decoding would lose an element, or if its kind keeps less")
    func refused() throws {
        #expect(throws: GrowthFault.self) { try after(State(set: [a, New(text: "a")])) }
        var former = FormerProperties()
        former.keeping = .topLevel
        #expect(throws: GrowthFault.self) { try after(State(one: a), former: former) }
        let dropped = try after(State(one: a, list: [b]), former: FormerProperties([.dropped("one.mark")]))
        #expect(dropped == State(one: New(text: "a"), list: [b]))
    }

    @Test("a random change has the result that it has in the new release, or is refused", arguments: [false, true])
    func random(hasIDs: Bool) throws {
        var served = 0
        for seed in 0..<UInt64(400) {
            var random = SeededGenerator(seed: seed)
            func item(_ id: Int, mark: Int?) -> New {
                New(id: hasIDs ? id : nil, text: "\(random.next() % 4)", tags: [], mark: mark)
            }
            let stored = State(list: (0..<5).map { item($0, mark: $0 == 2 ? nil : $0) })
            var expected = stored
            let place = Int(random.next() % 5)
            switch seed % 4 {
            case 0: expected.list.remove(at: place)
            case 1: expected.list.insert(item(9, mark: nil), at: place)
            case 2: expected.list[place].text = "edited"
            default: expected.done = [expected.list.remove(at: place)]
            }
            let known = try ValueDecoder().decode(State<Old>.self, from: ValueEncoder().encode(expected))
            do {
                let actual = try after(stored, { $0 = known })
                #expect(actual == expected, "seed \(seed)")
                served += 1
            } catch is AmbiguousChange {
                #expect(!hasIDs || seed % 4 == 3, "seed \(seed)")
            }
        }
        #expect(served > 100)
    }
}
