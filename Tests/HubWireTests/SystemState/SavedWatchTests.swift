// SPDX-License-Identifier: Apache-2.0

import HubCore
import HubWire
import Testing

@Suite("Saved watches")
struct SavedWatchTests {
    private func writer(_ time: UInt64 = 1) -> FramedStateWriter {
        let producer = Stamp(time: time, incarnation: Incarnation(rawValue: 1))
        var writer = FramedStateWriter(Scheduler(producer: producer, SchedulerSettings(kind: nil)), isJournaled: false)
        _ = writer.scheduler.begin(since: nil)
        return writer
    }

    private func watch(_ child: String, bytes: Int = 0) -> SavedWatch {
        let since = Stamp(time: .max, incarnation: Incarnation(rawValue: 7))
        let call = SavedCall("ended(_:)", [0x82] + Array(repeating: 1, count: bytes) + [2])
        return SavedWatch(WatchedStart(ChildID(child), since: since), then: CallBack(call, answerAt: 1))
    }

    private func opened(by scheduler: inout Scheduler) -> [OpenWatch] {
        scheduler.next(at: .zero, wall: 1, isInTurn: false).watches.compactMap {
            if case .opened(let watch) = $0 { watch } else { nil }
        }
    }

    private func successor(of writer: inout FramedStateWriter) throws -> FramedStateWriter {
        let mailbox = MailboxCopy(epoch: .none, version: 0, since: .none)
        let saved = try writer.snapshot(of: (1, [0]), with: mailbox, at: .zero)
        var next = self.writer(writer.scheduler.producer.time + 1)
        next.adopt(saved, try FramedStateContents(saved))
        return next
    }

    @Test("a watch is stored as a timer that never fires, whatever its id", arguments: ["a", "a b-1 ", "\u{301}é"])
    func storedForm(child: String) throws {
        var first = writer()
        first.scheduler.watch(watch(child))
        let timer = try #require(first.scheduler.state.watches.all.first?.timer)
        #expect(first.scheduler.state.asChanges == [.timer(timer)] && timer.due >= SavedTimer.never)
        #expect(timer.name == "(watch) 3w5e11264sgsf-7-0-0 \(child)")
        let state = try successor(of: &first).scheduler.state
        #expect(state.watches.all == [watch(child)] && state.timers.isEmpty)
    }

    @Test("a watch keeps its process awake and due")
    func awake() {
        var scheduler = writer().scheduler
        scheduler.watch(watch("a"))
        _ = scheduler.turnEnds(at: .zero).commit.map { scheduler.ended($0, isCopied: true, at: .zero) }
        #expect(scheduler.due == 0 && [true, false].allSatisfy { !scheduler.maySleep(isStored: $0, at: 1) })
    }

    @Test("a successor finds either the watch or its timer")
    func handedOver() throws {
        var first = writer()
        first.scheduler.watch(watch("a"))
        let early = opened(by: &first.scheduler)
        first.scheduler.heard(early[0], ProcessEnd(id: early[0].start.child, reason: .gaveUp))
        var second = try successor(of: &first)
        let late = opened(by: &second.scheduler)
        second.scheduler.heard(early[0], ProcessEnd(id: early[0].start.child, reason: .gaveUp))
        for _ in 1...2 { second.scheduler.heard(late[0], ProcessEnd(id: late[0].start.child, reason: .stopped)) }
        _ = opened(by: &second.scheduler)
        var third = try successor(of: &second)
        #expect(opened(by: &third.scheduler) == [])
        #expect(third.scheduler.state.allTimers.map(\.call.arguments) == [[0x82, 0x67] + "stopped".utf8 + [2]])
    }

    @Test("unwatching cancels a method that is due, and watching again outdates a report")
    func ended() {
        var scheduler = writer().scheduler
        for child in ["a", "b"] { scheduler.watch(watch(child)) }
        for open in opened(by: &scheduler) { scheduler.heard(open, ProcessEnd(id: open.start.child, reason: .gaveUp)) }
        scheduler.watch(watch("b"))
        #expect(opened(by: &scheduler).map(\.start.child) == ["b"] && scheduler.state.timers.count == 1)
        scheduler.unwatch("a")
        #expect(scheduler.state.timers.isEmpty && scheduler.state.watches.all == [watch("b")])
    }

    @Test("many ends at once take only a few timers, and each fires once")
    func many() {
        var scheduler = writer().scheduler
        for number in 0..<500 { scheduler.watch(watch("\(number)")) }
        for open in opened(by: &scheduler) { scheduler.heard(open, ProcessEnd(id: open.start.child, reason: .stopped)) }
        var fired: [String] = []
        while let timer = scheduler.next(at: .zero, wall: 1, isInTurn: false).timers.first {
            #expect(scheduler.state.timers.count <= Limits.firingTimers)
            if scheduler.admit(timer: timer.name) { fired.append(timer.name) }
            scheduler.fired(timer, error: nil, began: 1, at: 1)
        }
        #expect(fired.count == 500 && Set(fired).count == 500 && scheduler.state.isEmpty)
    }

    @Test("the limits refuse new watches, but not one that replaces another")
    func limits() throws {
        var scheduler = writer().scheduler
        let large = watch("a", bytes: Limits.watchBytes - 10)
        scheduler.watch(large)
        try scheduler.state.watches.checkRoom(for: [large])
        #expect(throws: HubError.self) { try scheduler.state.watches.checkRoom(for: [watch("b", bytes: 10)]) }
        let all = Array(repeating: watch("c"), count: Limits.watches + 1)
        #expect(throws: HubError.self) { try SystemState().watches.checkRoom(for: all) }
    }

    @Test("a merge keeps the watches of both histories")
    func merged() {
        var (one, other) = (writer().scheduler, writer(2).scheduler)
        one.watch(watch("a"))
        for child in ["a", "b"] { other.watch(watch(child)) }
        var state = one.state
        #expect(state.merge(other.state).isEmpty && state.watches.all == [watch("a"), watch("b")])
    }
}
