// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

@testable import HubWire

@Suite struct StorePlanTests {
    private typealias Disk = [StoreKey: StoreWrite]

    /// The changes that a node would recover; `nil` if a chunk is missing.
    private func recover(_ disk: Disk) throws -> Int? {
        guard let write = disk[.state("c")], let head = try StoredHead(write.value, version: write.version, at: 0)
        else { return 0 }
        let chunks = head.chunks(of: "c").flatMap { disk[.chunk($0)]?.value ?? [] }
        guard let copy = head.runs.isEmpty ? head.copy : head.joined(to: chunks) else { return nil }
        let contents = try FramedStateContents(copy.state)
        return ((contents.state?.bytes.count ?? 0) + contents.changes.reduce(0) { $0 + $1.bytes.count }) / 700
    }

    @Test("a crash after any write leaves the acknowledged state, and the store stays small", arguments: [false, true])
    func crashes(isShared: Bool) throws {
        var (plan, disk) = (StorePlan(isShared: isShared), Disk())
        var writer = FramedStateWriter(
            Scheduler(producer: FramedStateFormTests.stamp, SchedulerSettings(kind: nil)), isJournaled: true)
        for count in 1...120 {
            writer.scheduler.record(.change(version: 1, Array(repeating: 1, count: 700)))
            let state =
                try writer.snapshot(with: FramedStateFormTests.mailbox, at: .zero)
                ?? writer.snapshot(
                    of: (1, Array(repeating: 1, count: 700 * count)), with: FramedStateFormTests.mailbox, at: .zero)
            let request = StoreRequest.saveState("c", FoundCopy(state: state, number: UInt64(count)))
            let write = try StoredForm.write(request, for: .none, at: 0) { .none }
            plan.add(try #require(write))
            while let batch = plan.take(in: .main, at: 0) {
                // A store may write the records of one batch in any order.
                for write in count % 2 == 0 ? batch : batch.reversed() {
                    if disk[write.key].map({ write.version.lexicographicallyPrecedes($0.version) }) == true { continue }
                    disk[write.key] = write
                    #expect(try [count - 1, count].contains(recover(disk)))
                }
                _ = plan.written(in: .main, took: .zero) { _ in .done }
            }
            #expect(try recover(disk) == count)
            #expect(disk.values.reduce(0) { $0 + $1.value.count } < 700 * count * 3 / 2 + Limits.leastJournalBytes)
        }
        let chunk = try #require(disk.first { if case .chunk = $0.key { !$0.value.value.isEmpty } else { false } })
        disk[chunk.key] = nil
        #expect(try recover(disk) == nil)
    }

    @Test(
        "writes that fail but are applied, even late, never leave a state without its chunks", arguments: UInt64(0)..<8)
    func failures(seed: UInt64) throws {
        var (plan, disk, chance) = (StorePlan(isShared: true), Disk(), SeededGenerator(seed: seed))
        var late: [StoreWrite] = []
        func apply(_ write: StoreWrite) throws {
            if disk[write.key].map({ write.version.lexicographicallyPrecedes($0.version) }) == true { return }
            disk[write.key] = write.value.isEmpty ? nil : write
            #expect(try recover(disk) != nil)
        }
        func step(mayFail: Bool) throws {
            for lane in StoreLane.allCases {
                guard let batch = plan.take(in: lane, at: 0) else { continue }
                let fails = mayFail && chance.next() % 3 == 0
                if fails, chance.next() % 3 == 0 { late += batch } else { try batch.forEach(apply) }
                _ =
                    fails
                    ? plan.failed("", in: lane, hurries: false) : plan.written(in: lane, took: .zero) { _ in .done }
                if chance.next() % 4 == 0, let write = late.popLast() { try apply(write) }
            }
        }
        for count in 7...30 {
            var writer = FramedStateWriter(
                Scheduler(producer: FramedStateFormTests.stamp, SchedulerSettings(kind: nil)), isJournaled: true)
            let bytes = [UInt8](repeating: UInt8(count), count: 700 * count)
            let state = try writer.snapshot(of: (1, bytes), with: FramedStateFormTests.mailbox, at: .zero)
            let request = StoreRequest.saveState("c", FoundCopy(state: state, number: UInt64(count)))
            let write = try StoredForm.write(request, for: .none, at: 0) { .none }
            plan.add(try #require(write))
            for _ in 0..<2 { try step(mayFail: true) }
        }
        for _ in 0..<12 { try step(mayFail: false) }
        #expect(try recover(disk) == 30 && plan.queue.unsaved == 0)
    }

    @Test(
        "a store that goes back is noticed before a save is answered, and one that only fails never is",
        arguments: UInt64(0)..<12)
    func goingBack(seed: UInt64) throws {
        let sentinels = WriteSentinels(bootID: 1, writesPerName: seed % 2 == 0 ? .max : 3)
        var (plan, chance) = (StorePlan(isShared: true, sentinels: sentinels), SeededGenerator(seed: seed))
        var (disk, history) = (Disk(), [Disk()])
        var (acknowledged, isLost, noticed) = (0, false, 0)
        func apply(_ write: StoreWrite) -> Bool {
            if disk[write.key].map({ write.version.lexicographicallyPrecedes($0.version) }) == true { return false }
            disk[write.key] = write.value.isEmpty ? nil : write
            return true
        }
        func step(in lane: StoreLane, mayFail: Bool) throws {
            guard let batch = plan.take(in: lane, at: 0) else { return }
            let fails = mayFail && chance.next() % 5 == 0
            var refused: Set<StoreKey> = []
            if !fails || chance.next() % 2 == 0 {
                refused = Set(batch.filter { !$0.isDeletion && !apply($0) }.map(\.key))
                if batch.allSatisfy({ !$0.isSentinelCheck || refused.contains($0.key) }) {
                    for write in batch where write.isDeletion { _ = apply(write) }
                }
            }
            if fails { return _ = plan.failed("", in: lane, hurries: false) }
            for event in plan.written(in: lane, took: .zero, { refused.contains($0) ? .refused : .done }).answers {
                if case .storeWentBack = event {
                    #expect(isLost)
                    (isLost, noticed, history) = (false, noticed + 1, [])
                } else if case .storeAnswered(.ownState(_, _, let number), .done) = event {
                    acknowledged = Int(number)
                    #expect(try !isLost && recover(disk) == acknowledged)
                    history.append(disk)
                }
            }
        }
        var writer = FramedStateWriter(
            Scheduler(producer: FramedStateFormTests.stamp, SchedulerSettings(kind: nil)), isJournaled: true)
        for count in 1...50 {
            writer.scheduler.record(.change(version: 1, Array(repeating: 1, count: 700)))
            let state =
                try writer.snapshot(with: FramedStateFormTests.mailbox, at: .zero)
                ?? writer.snapshot(
                    of: (1, Array(repeating: 1, count: 700 * count)), with: FramedStateFormTests.mailbox, at: .zero)
            let request = StoreRequest.saveState("c", FoundCopy(state: state, number: UInt64(count)))
            let write = try StoredForm.write(request, for: .ownState(1, .none, number: UInt64(count)), at: 0) { .none }
            plan.add(try #require(write))
            for round in 0..<12 {
                if seed > 2, !isLost, history.count > 1, chance.next() % 30 == 0 {
                    (disk, isLost) = (history[Int(chance.next() % UInt64(history.count - 1))], true)
                }
                for lane in StoreLane.allCases { try step(in: lane, mayFail: round < 3) }
            }
            #expect(acknowledged == count)
        }
        #expect((noticed > 0) == (seed > 2))
    }

    @Test(
        "an entity with many keys that wakes for one call is saved with one write, and a busy one writes its keys once")
    func keys() throws {
        var (plan, disk, mailbox) = (StorePlan(isShared: true), Disk(), FramedStateFormTests.mailbox)
        var writer = FramedStateWriter(
            Scheduler(producer: FramedStateFormTests.stamp, SchedulerSettings(kind: nil)), isJournaled: false)
        var (number, size) = (UInt64(0), 0)
        func call() throws -> [[StoreWrite]] {
            (number, mailbox.version) = (number + 1, mailbox.version + 1)
            let answer = SavedAnswer(.whole(StoredReply(bytes: [1], isFailure: false)), to: number, expires: .max)
            writer.scheduler.record(.key("a key as long as those of clients \(number)", answer))
            let terms = FramedStateWriter.RunTerms(secrets: [], savesDifferences: false, at: 0)
            let state = try writer.snapshot(of: (1, [UInt8(number % 256)]), with: mailbox, at: .zero, terms)
            let request = StoreRequest.saveState("c", FoundCopy(state: state, number: number))
            let write = try StoredForm.write(request, for: .none, at: 0) { .none }
            plan.add(try #require(write))
            var batches: [[StoreWrite]] = []
            while let batch = plan.take(in: .main, at: 0) {
                _ = plan.written(in: .main, took: .zero) { _ in .done }
                // The index entries of runs are no subject here.
                let own = batch.filter { if case .timerEntry = $0.key { false } else { true } }
                for write in own { disk[write.key] = write.value.isEmpty ? nil : write }
                if !own.isEmpty { batches.append(own) }
            }
            size = state.byteCount
            return batches
        }
        for _ in 0..<600 {
            let head = try #require(try call().joined().first { $0.key == .state("c") })
            if number > 200 { #expect(head.value.count < Limits.journalTailBytes * 2) }
        }
        for _ in 0..<3 {
            let stamp = mailbox.epoch.stamp
            mailbox.epoch = Epoch(Stamp(time: stamp.time + 1, incarnation: stamp.incarnation))
            let first = try #require(try call().first)
            #expect(first.map(\.key) == [.state("c")] && first[0].value.count > size)
            #expect(Array(disk.keys) == [.state("c")])
        }
        _ = try call()
        #expect(try disk.count == 2 && recover(disk) != nil)
    }

    @Test("a sweep lists one chunk first, and more only while it finds old ones")
    func sweeping() {
        let epoch = FramedStateFormTests.mailbox.epoch
        var sweep = ChunkSweep(of: "c", from: .none, head: (epoch, epoch.bytes), keeping: [])
        let old = JournalRun(epoch: .none, tag: 0, count: 10).chunks(0..<10, of: "c")
        let others = JournalRun(epoch: .none, tag: 0, count: 100).chunks(0..<100, of: "d")
        var (deleted, limits, goesOn) = ([StoreKey](), [Int](), true)
        while goesOn {
            limits.append(sweep.limit)
            let page = (old + others).filter { $0 > sweep.last }.prefix(sweep.limit)
            let step = sweep.read(page.map { StoredState(child: $0, version: [], value: [1]) })
            (deleted, goesOn) = (deleted + step.tombstones.map(\.key), step.goesOn)
        }
        #expect(deleted == old.map(StoreKey.chunk) && limits == [1, 2, 4, 8])
    }

    @Test("sentinels move on to new records, and leave none behind")
    func movingSentinels() {
        var sentinels = WriteSentinels(bootID: 1, writesPerName: 8)
        var updates: [StoreKey: Int] = [:]
        for _ in 0..<100 {
            for write in sentinels.take(in: .main) where !write.isSentinelCheck {
                updates[write.key] = write.isDeletion ? nil : updates[write.key, default: 0] + 1
            }
            _ = sentinels.written(in: .main) { _ in .refused }
            #expect(updates.count <= 3 && updates.values.allSatisfy { $0 <= 4 })
            #expect(Set(sentinels.all.map { StoreKey.sentinel($0.name) }).isSuperset(of: updates.keys))
        }
    }

    @Test("a store that refuses nothing still gets its saves")
    func neverRefusing() {
        var (plan, writes) = (StorePlan(isShared: true, sentinels: WriteSentinels(bootID: 1)), 0)
        for _ in 0..<10 {
            plan.add(.probe)
            while plan.take(in: .main, at: 0) != nil, writes < 100 {
                writes += 1
                _ = plan.written(in: .main, took: .zero) { _ in .done }
            }
        }
        #expect(writes == 12)
    }

    @Test("a store that begins to lose every write is asked at a calm pace, and one that does not tell is not accused")
    func losingAll() {
        var plan = StorePlan(isShared: true, sentinels: WriteSentinels(bootID: 1))
        let outcomes = [StoreAnswer.done, .refused, .failed(""), .done, .done].map { answer in
            plan.add(.probe)
            _ = plan.take(in: .main, at: 0)
            return plan.written(in: .main, took: .zero) { _ in answer }
        }
        #expect(outcomes.map(\.answers.count) == [0, 0, 0, 1, 1])
        #expect(outcomes.map { $0.pause != nil } == [false, false, false, false, true])
    }

    @Test("a slow reader does not make a later state rely on chunks that a stop has deleted")
    func slowReader() throws {
        var (plan, disk) = (StorePlan(isShared: false), Disk())
        func perform(_ request: StoreRequest) throws {
            let write = try StoredForm.write(request, for: .none, at: 0) { .none }
            plan.add(try #require(write))
            while let batch = plan.take(in: .main, at: 0) {
                for write in batch { disk[write.key] = write }
                _ = plan.written(in: .main, took: .zero) { _ in .done }
            }
        }
        var writer = FramedStateWriter(
            Scheduler(producer: FramedStateFormTests.stamp, SchedulerSettings(kind: nil)), isJournaled: true)
        let bytes = [UInt8](repeating: 1, count: 700 * 100)
        var state = try writer.snapshot(of: (1, bytes), with: FramedStateFormTests.mailbox, at: .zero)
        try perform(.saveState("c", FoundCopy(state: state, number: 1)))
        let stored = try #require(disk[.state("c")])
        let head = try #require(try StoredHead(stored.value, version: stored.version, at: 0))
        try #require(!head.runs.isEmpty)

        plan.saw(head, of: "c")
        var stamp = head.copy.epoch.stamp
        stamp = Stamp(time: stamp.time + 1, incarnation: stamp.incarnation)
        try perform(.erase("c", at: stamp))
        plan.checked(head, of: "c", isWhole: true)
        state.mailbox.epoch = Epoch(Stamp(time: stamp.time + 1, incarnation: stamp.incarnation))
        try perform(.saveState("c", FoundCopy(state: state, number: 1)))
        #expect(try recover(disk) == 100)
    }

    @Test(
        "a store that keeps the order of a write gets a due time in the write of its state", arguments: [false, true])
    func timerEntry(keepsOrder: Bool) throws {
        var plan = StorePlan(isShared: true, keepsOrder: keepsOrder)
        var state = HandedState(bytes: [1], mailbox: FramedStateFormTests.mailbox)
        state.due = WallTime(0).later(by: .seconds(60))
        let copy = FoundCopy(state: state, number: 1, child: Child(id: "c", kind: "k"))
        plan.add(try #require(try StoredForm.write(.saveState("c", copy), for: .none, at: 0) { .none }))
        var writes: [[StoreKey]] = []
        while let batch = plan.take(in: .main, at: 0) {
            writes.append(batch.map(\.key))
            _ = plan.written(in: .main, took: .zero) { _ in .done }
        }
        let timerEntry = StoredForm.key(of: try #require(StoredForm.timerEntry(for: copy, of: "c")))
        #expect(writes == (keepsOrder ? [[timerEntry, .state("c")]] : [[timerEntry], [.state("c")]]))
    }
}
