// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import HubSimulator

/// Each test gives the model two histories that differ in one fact: one that the manual allows, and one that it does
/// not. Times are in seconds.
@Suite("SupervisionModel")
struct SupervisionModelTests {
    @Test("of two starts that overlap, both succeed only if a stop may lie between them")
    func rivals() {
        var history = History()
        history.start(1, during: 1...3)
        history.start(2, during: 2...4)
        history.run(1, during: 1...3)
        history.run(2, during: 3...9)
        #expect(history.brokenRule == .answer)
        history.ask(.stop, during: 2...3)
        #expect(history.brokenRule == nil)
    }

    @Test("alreadyStarted needs another start, which may be one with an unknown outcome")
    func alreadyStarted() {
        var history = History()
        history.start(2, during: 5...6, .alreadyStarted)
        #expect(history.brokenRule == .answer)
        history.start(1, during: 1...2, .unknown)
        #expect(history.brokenRule == nil)
    }

    @Test("a stop waits for descendants, even if the id is started again", arguments: [6, 8] as [Time])
    func descendants(end: Time) {
        var history = History()
        history.start(1, during: 1...2)
        history.start(1, of: "k", under: "p", during: 3...4)
        history.ask(.stop, during: 5...7)
        history.start(2, during: 6...7)
        history.run(1, during: 1...6)
        history.run(1, of: "k", during: 3...end)
        history.run(2, during: 6...9)
        #expect(history.brokenRule == (end == 6 ? nil : .stop))
    }

    @Test("a child begins after its parent's initializer, and ends before its terminate", arguments: 0..<3)
    func order(mistake: Int) {
        var history = History()
        history.start(1, during: 0...3)
        history.start(1, of: "k", under: "p", during: 1...4)
        history.ask(.stop, during: 10...14)
        history.run(1, during: 0...14)
        (history.instances[0].made, history.instances[0].terminated) = (.seconds(2), .seconds(12))
        history.run(1, of: "k", during: (mistake == 1 ? 1 : 3)...(mistake == 2 ? 13 : 11))
        #expect(history.brokenRule == (mistake == 0 ? nil : .order))
    }

    @Test("after a partition, the later of two starts wins", arguments: [1, 2])
    func bothSides(winner: Int) {
        var history = History()
        history.addUnrest(0...(.seconds(10)))
        history.start(1, during: 1...2)
        history.start(2, during: 3...4)
        history.run(winner, during: 3...30)
        history.look(at: 20) { $0.kind = "ok" }
        #expect(history.brokenRule == (winner == 2 ? nil : .outcome))
    }

    @Test("a stop during a partition stays, and no later start has its state", arguments: [2, 6] as [Time])
    func revived(oldestCall: Time) {
        var history = History()
        history.addUnrest(0...(.seconds(10)))
        history.start(1, during: 1...2)
        history.ask(.stop, during: 3...4)
        history.start(2, during: 5...6)
        history.run(2, during: 5...30)
        history.look(at: 20) { ($0.kind, $0.oldestCall) = ("ok", .seconds(oldestCall)) }
        #expect(history.brokenRule == (oldestCall == 6 ? nil : .outcome))
    }

    @Test("a process is gone only after a stop, which may have an unknown outcome")
    func gone() {
        var history = History()
        history.start(1, during: 1...2)
        history.run(1, during: 1...4)
        history.look(at: 20) { _ in }
        #expect(history.brokenRule == .outcome)
        history.ask(.stop, during: 3...4, .unknown)
        #expect(history.brokenRule == nil)
    }

    @Test("a watch fires if and only if its start ends", arguments: [false, true], [false, true])
    func watch(fires: Bool, isStopped: Bool) {
        var history = History()
        history.start(1, during: 1...2)
        history.run(1, during: 1...(isStopped ? 10 : 30))
        history.ask(.watch, during: 8...9)
        if fires { history.operations[1].fired = [.seconds(11)] }
        if isStopped { history.ask(.stop, during: 10...11) }
        history.look(at: 20) { $0.kind = isStopped ? nil : "ok" }
        #expect(history.brokenRule == (fires == isStopped ? nil : .watch))
    }

    @Test("a process waits for its lost node, unless it is moved")
    func grace() {
        var history = History()
        history.start(1, during: 1...2)
        history.run(1, during: 1...20)
        history.instances[0].awaitedUntil = .seconds(28)
        history.addUnrest(.seconds(20)...(.seconds(40)))
        history.run(1, on: "b", during: 22...50)
        #expect(history.brokenRule == .place)
        history.ask(.move(to: "b"), during: 21...23)
        #expect(history.brokenRule == nil)
    }
}

extension History {
    fileprivate var brokenRule: SupervisionModel.Finding.Rule? { SupervisionModel(self).finding?.rule }

    fileprivate mutating func ask(
        _ verb: Verb, of id: String = "p", during span: ClosedRange<Time>, _ answer: Answer = .done
    ) {
        var operation = Operation(verb, id, on: "a", at: .seconds(span.lowerBound), within: 0)
        (operation.answered, operation.answer) = (.seconds(span.upperBound), answer)
        operations.append(operation)
    }

    fileprivate mutating func start(
        _ arguments: Int, of id: String = "p", under parent: String? = nil, during span: ClosedRange<Time>,
        _ answer: Answer = .done
    ) {
        var spec = Spec(kind: "ok", arguments: arguments)
        spec.parent = parent
        ask(.start(spec), of: id, during: span, answer)
    }

    fileprivate mutating func run(
        _ arguments: Int, of id: String = "p", on node: String = "a", during span: ClosedRange<Time>
    ) {
        var instance = Instance(id, kind: "ok", arguments: arguments, on: node, at: .seconds(span.lowerBound))
        (instance.made, instance.ran, instance.ended) = (instance.began, instance.began, .seconds(span.upperBound))
        instances.append(instance)
    }

    fileprivate mutating func look(at time: Time, _ fill: (inout Look) -> Void) {
        var look = Look("p", at: .seconds(time))
        fill(&look)
        looks.append(look)
    }
}
