// SPDX-License-Identifier: Apache-2.0

@testable import HubCore
import Testing

@Suite("A move that meets the other side of a split")
struct ArrivalTests {
    private func epoch(_ time: UInt64) -> Epoch { Epoch(Stamp(time: time, incarnation: Incarnation(rawValue: 1))) }

    private func order(source: HubCore.Copy.Status) -> ReconcileOrder {
        let duplicates = [
            DuplicateActivation(node: "a", copy: HubCore.Copy(epoch: epoch(1), status: source, version: 4)),
            DuplicateActivation(node: "c", copy: HubCore.Copy(epoch: epoch(3), status: .active)),
        ]
        return Reconciler.order(
            for: ChildFacts(
                node: "b", desiredEntry: .running(.permanent, isNew: false), owner: "b",
                own: .arriving(epoch(2), isSourceThere: true, isPrepared: true), duplicates: duplicates, serves: true,
                acceptsMoves: true, mayStart: true, mayResume: true, movesToOwner: true))
    }

    @Test("the target keeps its state until the source decides, even if another node runs the child")
    func keeps() {
        #expect(order(source: .moving(to: "b", epoch(2))) == .nothing)
        #expect(order(source: .moved(to: "b", epoch(2))) == .activate(isRestored: false))
        #expect(order(source: .active) == .nothing)
    }

    @Test("a former target does not start a child that has moved on, although it cannot hear the first source")
    func movedOn() {
        let first = DuplicateActivation(node: "a", copy: .init(epoch: epoch(1), status: .moved(to: "b", epoch(2))))
        let later = DuplicateActivation(node: "c", copy: .init(epoch: epoch(3), status: .moved(to: "d", epoch(4))))
        let orders = [[first], [first, later]].map { duplicates in
            Reconciler.order(
                for: ChildFacts(
                    node: "b", desiredEntry: .running(.permanent, isNew: false), owner: "d", own: .nothing,
                    duplicates: duplicates, serves: true, acceptsMoves: true, mayStart: true, mayResume: true,
                    movesToOwner: true))
        }
        #expect(orders == [.begin(.move, epoch: epoch(2)), .nothing])
    }
}
