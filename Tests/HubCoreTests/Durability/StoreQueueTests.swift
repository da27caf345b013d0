// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import HubCore

@Suite("The store's queue")
struct StoreQueueTests {
    private func write(_ child: ChildID, _ version: UInt8, bytes: Int = 1) -> StoreWrite {
        StoreWrite(
            .state(child), version: [version], value: Array(repeating: 0, count: bytes), ticket: .user(Ticket(version)))
    }

    private func tickets(_ outcome: StoreOutcome) -> [Ticket] {
        outcome.answers.compactMap { if case .storeAnswered(.user(let ticket), _) = $0 { ticket } else { nil } }
    }

    @Test("only the newest record of a key waits, in the place of the first")
    func newest() {
        var queue = StoreQueue()
        let begins = [write("a", 1), write("b", 2), write("a", 4), write("a", 3)].map {
            queue.add($0)
            return queue.laneToBegin() == .main
        }
        #expect(begins == [true, false, false, false])
        #expect(queue.take(in: .main)?.map(\.version) == [[4], [2]])
        #expect(tickets(queue.written(in: .main, took: .zero) { _ in .done }) == [4, 2])
        #expect(queue.take(in: .main) == nil && !queue.isWriting)
    }

    @Test("records gather only after a batch of several, briefly, and not while many wait")
    func gathering() {
        var queue = StoreQueue()
        #expect(queue.pause(after: 1, writtenIn: .microseconds(100)) == nil)
        #expect(queue.pause(after: 10, writtenIn: .microseconds(100)) == .microseconds(200))
        #expect(queue.pause(after: 10, writtenIn: .seconds(1)) == Limits.gathering.time)
        for number in 0..<100 { queue.add(write(ChildID("\(number)"), 1)) }
        #expect(queue.pause(after: 10, writtenIn: .microseconds(100)) == nil)
    }

    @Test("a failure of the probe too is told to all that wait, and the same batch is written again")
    func failure() {
        var queue = StoreQueue()
        _ = (queue.add(write("a", 1)), queue.take(in: .main), queue.add(write("b", 2)))
        #expect(tickets(queue.failed("away", in: .main, hurries: false)).isEmpty)
        #expect(queue.probe(in: .main)?.count == 1)
        #expect(tickets(queue.failed("away", in: .main, hurries: false)) == [1, 2])
        #expect(queue.unwritten(.state("a"))?.version == [1])
        #expect(queue.take(in: .main)?.map(\.version) == [[1]])
        _ = queue.written(in: .main, took: .zero) { _ in .done }
        #expect(queue.firstUnwritten == 2)
        #expect(queue.unwritten(.state("a")) == nil)
    }

    @Test("a late batch holds up only its own process, whose later records take the side lane")
    func late() {
        var queue = StoreQueue(isShared: true)
        _ = (queue.add(write("slow", 1)), queue.laneToBegin(), queue.take(in: .main))
        _ = (queue.add(write("slow", 2)), queue.add(write("other", 3)))
        #expect(queue.laneToBegin() == nil)
        queue.isLate(.main)
        #expect(queue.laneToBegin() == .spare)
        #expect(queue.take(in: .spare)?.map(\.version) == [[3]])
        #expect(tickets(queue.written(in: .spare, took: .milliseconds(1)) { _ in .done }) == [3])
        #expect(queue.take(in: .spare) == nil)
        #expect(queue.firstUnwritten == 1)
        #expect(tickets(queue.written(in: .main, took: .seconds(1)) { _ in .done }) == [1])
        #expect(queue.take(in: .main) == nil)
        #expect(queue.laneToBegin() == .side)
        #expect(queue.take(in: .side)?.map(\.version) == [[2]])
    }

    @Test("nothing overtakes a record of the hub itself, and a large record leaves the main lane of a shared store")
    func lanes() {
        var queue = StoreQueue(isShared: true)
        _ = (queue.add(write("large", 1, bytes: 1 << 20)), queue.add(.probe), queue.laneToBegin())
        #expect(queue.take(in: .main)?.map(\.key) == [StoreWrite.probe.key])
        _ = (queue.add(write("other", 2)), queue.isLate(.main))
        #expect(queue.laneToBegin() == .side)
        #expect(queue.laneToBegin() == nil)
    }

    @Test("saves are expected to wait if the store is slow for each record, but not if it is far away or has paused")
    func expectedWait() {
        func wait(after milliseconds: [Int]) -> Duration {
            var queue = StoreQueue(isShared: true)
            func fill() { for number in 0..<100 { queue.add(write(ChildID("\(number)"), 1)) } }
            for time in milliseconds {
                _ = (fill(), queue.take(in: .main), queue.written(in: .main, took: .milliseconds(time)) { _ in .done })
            }
            fill()
            return queue.expectedWait
        }
        #expect(wait(after: [2, 500, 500]) > .milliseconds(490))
        #expect(wait(after: [500, 500, 500]) == .zero)
        #expect(wait(after: [2, 2, 3_000]) == .zero)
    }

    @Test("a record larger than a batch is written alone")
    func large() {
        var queue = StoreQueue()
        _ = [write("a", 1), write("b", 2, bytes: Limits.storeBatchBytes + 1), write("c", 3)].map { queue.add($0) }
        for version in 1...3 as ClosedRange<UInt8> {
            #expect(queue.take(in: .main)?.map(\.version) == [[version]])
            _ = queue.written(in: .main, took: .zero) { _ in .done }
        }
    }
}

// MARK: - Records that fail or are slow

extension StoreQueueTests {
    /// Writes one batch to a store that gives up after two seconds.
    ///
    /// - Returns: the keys that were written, and the process that is blamed.
    @discardableResult
    private func step(_ queue: inout StoreQueue, _ lane: StoreLane, seconds: (StoreWrite) -> Double) -> (
        written: [StoreKey], blamed: ChildID?
    ) {
        guard let batch = queue.take(in: lane) else { return ([], nil) }
        let time = Duration.seconds(batch.map(seconds).reduce(0, +))
        let fails = time >= .seconds(2)
        _ = fails ? queue.failed("late", in: lane, hurries: false) : queue.written(in: lane, took: time) { _ in .done }
        return (fails ? [] : batch.map(\.key), queue.probed(in: lane, took: .zero).fault?.process)
    }

    @Test("one bad record in a thousand is found in few writes, and a later one replaces it", arguments: [0, 500, 999])
    func bad(number: Int) {
        var queue = StoreQueue()
        let bad = ChildID("\(number)")
        func seconds(_ write: StoreWrite) -> Double { write.key == .state(bad) && write.version == [1] ? 9 : 0 }
        for number in 0..<1_000 { queue.add(write(ChildID("\(number)"), 1)) }
        let steps = (0..<70).map { step(&queue, $0 == 0 ? .main : .side, seconds: seconds) }
        #expect(steps.flatMap(\.written).count == 999 && Set(steps.compactMap(\.blamed)) == [bad])
        #expect(queue.holdsBack([bad], through: queue.last) && queue.holdsBack([], through: queue.last))
        #expect(!queue.holdsBack(["1"], through: queue.last))
        #expect(queue.unwritten(.state(bad))?.version == [1])
        for child in [bad, "1"] { queue.add(write(child, 2)) }
        #expect(step(&queue, .main, seconds: seconds).written == [.state("1")])
        #expect(step(&queue, .side, seconds: seconds).written == [.state(bad)])
        #expect(queue.unsaved == 0)
    }

    @Test("slow records are written one by one beside the others, until they are quick again")
    func slow() {
        var queue = StoreQueue()
        let ids = (0..<12).map { ChildID("\($0)") }
        for version in 1...3 as ClosedRange<UInt8> {
            func seconds(_ write: StoreWrite) -> Double { write.key == .state("quick") || version == 3 ? 0 : 0.5 }
            for id in ids { queue.add(write(id, version, bytes: 9)) }
            queue.add(write("quick", version))
            if version == 1 { step(&queue, .main, seconds: seconds) }
            #expect(step(&queue, version == 1 ? .side : .main, seconds: seconds).written == [.state("quick")])
            for _ in ids { #expect(step(&queue, .side, seconds: seconds).blamed == nil) }
            #expect(queue.unsaved == 0)
        }
        for id in ids { queue.add(write(id, 4)) }
        #expect(queue.take(in: .main)?.count == 12)
    }

    @Test("a record that waited behind a suspect returns to the main lane, and counts from its first place")
    func returning() {
        var queue = StoreQueue()
        queue.add(write("a", 1))
        step(&queue, .main) { _ in 9 }
        _ = queue.take(in: .side)
        queue.add(write("a", 2))
        #expect(queue.take(in: .main) == nil)
        _ = queue.written(in: .side, took: .zero) { _ in .done }
        #expect(queue.firstUnwritten == 2)
        #expect(queue.laneToBegin() == .main)
        #expect(queue.take(in: .main)?.map(\.version) == [[2]])
    }
}
