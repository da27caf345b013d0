// SPDX-License-Identifier: Apache-2.0

import TestSupport
import Testing

@testable import HubCore
@testable import HubWire

/// Saves encoded states as an entity does.
private struct Saver {
    var writer = FramedStateWriter(Scheduler(producer: .zero, SchedulerSettings(kind: "k")), isJournaled: false)
    var secrets: [String] = []
    var isAllowed = true

    init() { _ = writer.scheduler.begin(since: nil) }

    @discardableResult
    mutating func save(_ bytes: [UInt8]) throws -> HandedState {
        let terms = FramedStateWriter.RunTerms(secrets: secrets, savesDifferences: isAllowed, at: 0)
        let mailbox = MailboxCopy(epoch: .none, version: 0, since: .none)
        let saved = try writer.snapshot(of: (1, bytes), with: mailbox, at: .zero, terms)
        #expect(try FramedStateContents(saved).state?.bytes == bytes)
        #expect(try saved.systemState() == writer.scheduler.state)
        #expect(!saved.holdsRemovedData || saved.due == Limits.differenceTime.wholeNanoseconds)
        return saved
    }

    /// Returns the last of so many saves, each of a state that is one byte longer.
    mutating func append(_ count: Int, to state: inout [UInt8]) throws -> HandedState {
        for _ in 1..<count {
            state.append(7)
            try save(state)
        }
        state.append(7)
        return try save(state)
    }
}

extension HandedState {
    fileprivate var hasDifferences: Bool { (try? FramedStateContents(self))?.hasDifferences == true }
    fileprivate var holdsRemovedData: Bool {
        (try? FramedStateContents(self))?.needsCompaction(isJournaled: false, hasSecrets: false) == true
    }
}

extension SeededGenerator {
    fileprivate mutating func noise(_ count: Int) -> [UInt8] {
        (0..<count).map { _ in UInt8(truncatingIfNeeded: next()) }
    }

    /// Inserts, removes, moves or repeats a range.
    fileprivate mutating func edit(_ bytes: inout [UInt8]) {
        let start = Int.random(in: 0...bytes.count, using: &self)
        let range = start..<min(bytes.count, start + Int.random(in: 0...200, using: &self))
        let part = Array(bytes[range])
        let choice = next() % 4
        if choice < 2 { bytes.removeSubrange(range) }
        if choice == 0 { return }
        bytes.insert(contentsOf: choice == 3 ? noise(part.count) : part, at: .random(in: 0...bytes.count, using: &self))
    }
}

@Suite("Saving differences")
struct DifferenceTests {
    private var random = SeededGenerator(seed: 8)
    private static let size = Limits.leastDifferenceBytes + 2_000

    @Test("composed differences give what they give one after another", arguments: 1...30 as ClosedRange<UInt64>)
    func composed(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        let first = random.noise(Int(seed) * 40 - 40)
        var (state, differences) = (first, [[UInt8]]())
        for _ in 0..<seed {
            let old = state
            for _ in 0..<random.next() % 4 { random.edit(&state) }
            differences.append(ByteDifference.between(old, state))
            #expect(ByteDifference.apply(all: differences, to: first) == state)
        }
    }

    @Test("every snapshot reads back, and stays near the state's size", arguments: 1...4 as ClosedRange<UInt64>)
    func randomSaves(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        var (saver, state, appended) = (Saver(), random.noise(Self.size), 0)
        for _ in 0..<80 {
            switch random.next() % 30 {
            case 0: state = random.noise(Self.size)
            case 1: saver.writer.scheduler.endDifferences()
            case 2: saver.writer.forgetJournal()
            case 3...8: saver.writer.scheduler.publish([1, 2, 3])
            default: random.edit(&state)
            }
            let saved = try saver.save(state)
            guard saved.hasDifferences else { continue }
            appended += 1
            #expect(saved.byteCount < FramedStateForm.baseBytes(of: saved) * 5 / 4 + 100)
            let whole = try saved.compacted()
            #expect(try !whole.hasDifferences && FramedStateContents(whole).state?.bytes == state)
            #expect(try whole.systemState() == saved.systemState())
        }
        #expect(appended > 10)
    }

    @Test("the first three changes are saved as without the setting, and so is a small state")
    mutating func beginning() throws {
        var (saver, state) = (Saver(), random.noise(Self.size))
        #expect(try saver.append(3, to: &state).bytes == state)
        for _ in 0..<5 { #expect(try !saver.save(state).isFramed) }
        let base = try saver.append(1, to: &state)
        #expect(try saver.append(1, to: &state).changes(after: #require(base.position))?.byteCount ?? .max < 50)

        (saver, state) = (Saver(), random.noise(1_000))
        #expect(try saver.append(10, to: &state).bytes == state)
    }

    @Test("a state that changes throughout is tried less and less often")
    mutating func backOff() throws {
        var saver = Saver()
        let framed = try (0..<60).filter { _ in try saver.save(random.noise(Limits.leastDifferenceBytes)).isFramed }
        #expect(framed == [3, 8, 16, 30, 56])
    }

    @Test("a run ends by its deadline without a call, at the instance's end, and when it is no longer allowed")
    mutating func ends() throws {
        var (open, state) = (Saver(), random.noise(Self.size))
        #expect(try open.append(9, to: &state).hasDifferences)
        var (late, ending, barred) = (open, open, open)
        let alarm = try #require(late.writer.scheduler.next(at: .zero, wall: 0, isInTurn: false).alarm)
        #expect(alarm < Limits.differenceTime.wholeNanoseconds)
        #expect(late.writer.scheduler.next(at: .zero, wall: alarm, isInTurn: false).touches)
        ending.writer.scheduler.endDifferences()
        barred.isAllowed = false
        for var saver in [late, ending, barred] {
            let saved = try saver.save(state)
            #expect(saved.bytes == state && saved.due == nil)
        }
    }

    @Test("the next instance writes the state whole at once")
    mutating func successor() throws {
        var (saver, next, state) = (Saver(), Saver(), random.noise(Self.size))
        let saved = try saver.append(6, to: &state)
        next.writer.adopt(saved, try FramedStateContents(saved))
        #expect(next.writer.scheduler.next(at: .zero, wall: 0, isInTurn: false).touches)
        #expect(try next.save(state).bytes == state)
    }

    @Test("a secret that is set, changed or removed ends the run")
    mutating func secret() throws {
        struct Card: Codable { var pin: String? }
        struct State: Codable { var text: String, card = Card() }
        var state = State(text: String(repeating: "x", count: Self.size))
        var saver = Saver()
        saver.secrets = ["card.pin"]
        for pin in ["1234", "5678", nil] {
            for count in 1...9 {
                state.text += "y"
                #expect(try saver.save(ValueEncoder().encode(state)).hasDifferences || count < 9)
            }
            state.card.pin = pin
            #expect(try !saver.save(ValueEncoder().encode(state)).isFramed)
        }
    }

    @Test("a transaction's row begins no run, and continues one")
    mutating func row() throws {
        var (saver, state) = (Saver(), random.noise(Self.size))
        for (changes, hasDifferences) in [(3, false), (1, true)] {
            _ = try saver.append(changes, to: &state)
            var row = saver
            row.writer = try saver.writer.committing(
                SchedulerDraft(), stops: false, key: nil, reply: StoredReply(bytes: [], isFailure: false), at: 0)
            let saved = try row.save(state + [1])
            #expect(saved.isFramed == hasDifferences && saved.hasDifferences == hasDifferences)
            #expect(saved.ownBytes == state.count + 1)
        }
    }

    @Test("a large system state stays in chunks when a run ends, so that a transaction's row need not carry it")
    mutating func largeSystemState() throws {
        var (saver, state) = (Saver(), random.noise(Self.size))
        for _ in 0..<10 { saver.writer.scheduler.publish(random.noise(Self.size)) }
        #expect(try saver.append(6, to: &state).hasDifferences)
        saver.writer.scheduler.endDifferences()
        let whole = try saver.save(state)
        #expect(whole.isJournal && !whole.hasDifferences)
    }

    @Test("a small state is appended to a large system state only in a run, and never with another secret")
    mutating func appendedStates() throws {
        var saver = Saver()
        (saver.secrets, saver.isAllowed) = (["pin"], false)
        saver.writer.scheduler.publish(random.noise(5_000))
        let saved = try (0..<6).map { try saver.save(ValueEncoder().encode(["pin": 1, "count": $0])) }
        #expect(saved.map(\.holdsRemovedData) == [false, false, false, false, true, true])
        #expect(try !saved[5].compacted().holdsRemovedData)
        var (ending, next) = (saver, Saver())
        ending.writer.scheduler.endDifferences()
        next.writer.adopt(saved[5], try FramedStateContents(saved[5]))
        #expect(next.writer.scheduler.next(at: .zero, wall: 0, isInTurn: false).touches)
        for (var saver, pin) in [(saver, 2), (ending, 1), (next, 1)] {
            let whole = try saver.save(ValueEncoder().encode(["pin": pin, "count": 5]))
            #expect(!whole.holdsRemovedData && whole.due == nil)
        }
    }

    @Test("a state that shrinks is not appended to its large predecessor")
    mutating func shrinking() throws {
        var (saver, state) = (Saver(), random.noise(Self.size))
        saver.isAllowed = false
        saver.writer.scheduler.publish([1])
        _ = try saver.append(6, to: &state)
        #expect(try saver.save([1]).byteCount < 100)
    }

    @Test("the end of a run changes the bytes, even if no change has followed its beginning")
    mutating func emptyRun() throws {
        var (saver, state) = (Saver(), random.noise(Self.size))
        saver.writer.scheduler.publish([1])
        let base = try saver.append(4, to: &state)
        saver.writer.scheduler.endDifferences()
        #expect(try base.due != nil && !saver.save(state).hasSameContent(as: base))
    }

    @Test("a row that has no chunks to build on carries no differences")
    mutating func rowWithoutChunks() throws {
        var (saver, state) = (Saver(), random.noise(Self.size))
        var plan = StorePlan(isShared: true)
        let row = try plan.row(FoundCopy(state: saver.append(8, to: &state), number: 9), of: "a", at: 0)
        let contents = try FramedStateContents(StoredForm.copy(from: row.value).copy.state)
        #expect(!contents.hasDifferences && contents.state?.bytes == state)
    }

    @Test("a difference that does not give its hash is refused")
    func wrongHash() throws {
        let difference = ByteDifference.between([1, 2], [1, 3])
        let state = try FramedStateForm.make(
            of: [.state(version: 1, [1, 2]), .difference(hash: XXHash64.hash([1, 4] as [UInt8]), difference)],
            mailbox: MailboxCopy(epoch: .none, version: 0, since: .none))
        #expect(throws: WireFault.self) { try FramedStateContents(state) }
    }

    @Test("differences are used once all members are known to read them, and until one is known not to")
    func members() {
        let own = ReleaseManifest("r", kinds: [:])
        let all = ["a", "b", "c"].enumerated().map {
            Member(name: NodeName($1), incarnation: Incarnation(rawValue: UInt64($0 + 1)))
        }
        var releases = MemberReleases(own, on: "a")
        _ = releases.see(Array(all[..<2]))
        #expect(!releases.allReadDifferences)
        releases.heard(own, from: all[1].incarnation)
        _ = releases.see(all)
        #expect(releases.allReadDifferences)
        releases.heard(ReleaseManifest("r", kinds: [:], readsDifferences: nil), from: all[2].incarnation)
        #expect(!releases.allReadDifferences)
        _ = releases.see(Array(all[..<2]))
        #expect(releases.allReadDifferences)
    }
}
