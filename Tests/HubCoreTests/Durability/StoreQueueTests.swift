// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import HubCore

@Suite("The store's queue")
struct StoreQueueTests {
    private func write(_ child: ChildID, _ version: UInt8, bytes: Int = 1) -> StoreWrite {
        StoreWrite(
            .state(child), version: [version], value: Array(repeating: 0, count: bytes), ticket: .user(Ticket(version)))
    }

    private func tickets(_ answers: [DurabilityEvent]) -> [Ticket] {
        answers.compactMap { if case .storeAnswered(.user(let ticket), _) = $0 { ticket } else { nil } }
    }

    @Test("only the newest record of a key waits, in the place of the first")
    func newest() {
        var queue = StoreQueue()
        let begins = [write("a", 1), write("b", 2), write("a", 4), write("a", 3)].map { queue.add($0) }
        #expect(begins == [true, false, false, false])
        #expect(queue.take()?.map(\.version) == [[4], [2]])
        #expect(tickets(queue.written { _ in .done }) == [4, 2])
        #expect(queue.take() == nil && !queue.isWriting)
    }

    @Test("records gather only after a batch of several, briefly, and not while many wait")
    func gathering() {
        var queue = StoreQueue()
        #expect(queue.pause(after: 1, writtenIn: .microseconds(100)) == nil)
        #expect(queue.pause(after: 10, writtenIn: .microseconds(100)) == .microseconds(200))
        #expect(queue.pause(after: 10, writtenIn: .seconds(1)) == Limits.gathering.time)
        for number in 0..<100 { _ = queue.add(write(ChildID("\(number)"), 1)) }
        #expect(queue.pause(after: 10, writtenIn: .microseconds(100)) == nil)
    }

    @Test("a failure is told to all that wait, and the same batch is written again")
    func failure() {
        var queue = StoreQueue()
        _ = (queue.add(write("a", 1)), queue.take(), queue.add(write("b", 2)))
        #expect(tickets(queue.failed("away", hurries: false).answers) == [1, 2])
        #expect(queue.unwritten(.state("a"))?.version == [1])
        #expect(queue.take()?.map(\.version) == [[1]])
        _ = queue.written { _ in .done }
        #expect(queue.hasWritten(through: 1) && !queue.hasWritten(through: 2))
        #expect(queue.unwritten(.state("a")) == nil)
    }

    @Test("a record larger than a batch is written alone")
    func large() {
        var queue = StoreQueue()
        _ = [write("a", 1), write("b", 2, bytes: Limits.storeBatchBytes + 1), write("c", 3)].map { queue.add($0) }
        for version in 1...3 as ClosedRange<UInt8> {
            #expect(queue.take()?.map(\.version) == [[version]])
            _ = queue.written { _ in .done }
        }
    }
}
