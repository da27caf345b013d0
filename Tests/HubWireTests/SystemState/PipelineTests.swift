// SPDX-License-Identifier: Apache-2.0

import HubCore
import HubWire
import Testing

@Suite("Pipelines of sends")
struct PipelineTests {
    /// A sender with sends to one receiver, and that receiver.
    private struct Pair {
        static let door = Receiver("door", of: "hub", kind: "Door")
        var sender = Self.scheduler(1)
        var receiver = Self.scheduler(2)
        /// The numbers of the sends whose methods have changed the receiver.
        var ran: [UInt64] = []
        /// The sends that were reported as given up.
        var givenUp: [UInt64: Outcome] = [:]
        var now = Instant.zero

        static func scheduler(_ time: UInt64) -> Scheduler {
            var scheduler = Scheduler(
                producer: Stamp(time: time, incarnation: Incarnation(rawValue: 1)), SchedulerSettings(kind: nil))
            _ = scheduler.begin(since: nil)
            return scheduler
        }

        init(sends: Int) throws { for _ in 0..<sends { try send() } }

        mutating func send(then: CallBack? = nil) throws {
            try sender.send(SavedCall("knock()", []), to: Self.door, start: nil, then: then)
        }

        /// Lets all pauses pass, and returns the attempts that begin.
        mutating func attempts() -> [SavedSend] {
            now = now.advanced(by: .seconds(60))
            for _ in 1...3 {
                let step = sender.next(at: now, wall: now.nanoseconds, isInTurn: false)
                for sends in step.abandoned {
                    for send in sends { givenUp[send.id.number] = send.abandoned }
                    sender.reported(sends, at: now.nanoseconds)
                }
                if !step.sends.isEmpty { return step.sends }
                if let commit = sender.turnEnds(at: now).commit { sender.ended(commit, isCopied: true, at: now) }
            }
            return []
        }

        /// - Parameter failure: what the method does instead of returning.
        mutating func receive(_ send: SavedSend, failure: Delivery? = nil) -> Delivery {
            switch receiver.admit(send.once, at: now.nanoseconds) {
            case .run: break
            case .answer(.whole(let reply)): return reply.isFailure ? .failedHalfway("broken") : .committed
            default: return .missed("not next", .notExecuted)
            }
            if case .threw? = failure {
                receiver.finish(send.once, keeping: nil, at: now.nanoseconds)
            } else {
                let reply = StoredReply(bytes: [], isFailure: failure != nil)
                receiver.finish(.send(send.id, wantsAnswer: failure != nil), keeping: reply, at: now.nanoseconds)
                ran.append(send.id.number)
            }
            return failure ?? .committed
        }

        mutating func report(_ delivery: Delivery, of send: SavedSend) {
            sender.delivered(send, delivery, at: now, wall: now.nanoseconds)
        }

        /// Delivers the next attempts in their order, and returns how many they were.
        mutating func deliver() -> Int {
            let sends = attempts()
            for send in sends { report(receive(send), of: send) }
            return sends.count
        }
    }

    @Test("after one send has arrived, the others leave together")
    func together() throws {
        let most = 1 + Limits.pipelinedSends
        var pair = try Pair(sends: 1 + most + 5)
        #expect([pair.deliver(), pair.deliver(), pair.deliver(), pair.deliver()] == [1, most, 5, 0])
        #expect(pair.ran == Array(1...UInt64(most + 6)) && pair.sender.state.sendCount == 0)
    }

    @Test("a send with a call-back goes alone")
    func callBack() throws {
        var pair = try Pair(sends: 3)
        try pair.send(then: CallBack(SavedCall("then()", []), answerAt: .max))
        try pair.send()
        #expect([pair.deliver(), pair.deliver(), pair.deliver()] == [1, 2, 1])
    }

    @Test("a send that overtakes another does not run, and that is no failure of it")
    func overtaking() throws {
        var pair = try Pair(sends: 4)
        _ = pair.deliver()
        for send in pair.attempts().reversed() { pair.report(pair.receive(send), of: send) }
        #expect(pair.ran == [1, 2] && pair.sender.state.allSends.map(\.failures) == [Failures(), Failures()])
        #expect([pair.deliver(), pair.deliver()] == [1, 1] && pair.ran == [1, 2, 3, 4])
    }

    @Test("a send that has waited a tenth of its time behind others does not begin")
    func waiting() throws {
        var pair = try Pair(sends: 3)
        _ = pair.deliver()
        let sends = pair.attempts()
        _ = pair.receive(sends[0])
        let priority = CallPriority(.background, since: .zero, until: Instant.zero.advanced(by: .seconds(5)))
        let verdicts = [501, 500].map { waited in
            let isAllowed = priority.allowsPipelinedSend(at: Instant.zero.advanced(by: .milliseconds(waited)))
            return pair.receiver.admit(sends[1].once, allowsPipelined: isAllowed, at: 1)
        }
        #expect(verdicts == [.notNext, .run])
    }

    @Test("a stop does not pass on a send of a pipeline as untried")
    func stopping() throws {
        var pair = try Pair(sends: 3)
        _ = pair.deliver()
        #expect(pair.attempts().count == 2)
        try pair.send()
        let drainer = SystemTarget(Child(id: "drainer", kind: .drainer), of: "hub", for: "sender")
        let passed = pair.sender.takePendingMessages(for: drainer, at: 1)?.1 ?? []
        let untried = passed.compactMap { if case .send(let send) = $0 { send.isUntried } else { nil } }
        #expect(untried == [false, false, true])
    }

    @Test("under reordering, losses and failures, sends run once and in order, or are reported", arguments: 1...40)
    func faults(seed: UInt64) throws {
        var chance = SeededGenerator(seed: seed)
        func happens(oneIn count: Int) -> Bool { Int.random(in: 0..<count, using: &chance) == 0 }
        var pair = try Pair(sends: 600)
        var halfway = Set<UInt64>()
        var rounds = 0
        while pair.sender.state.sendCount > 0 {
            rounds += 1
            try #require(rounds < 2_000)
            var sends = pair.attempts()
            if sends.count > 1, happens(oneIn: 3) { sends.swapAt(sends.count / 2, sends.count / 2 - 1) }
            // An operator gives a send up while its attempt gets lost.
            let isDropped = happens(oneIn: 50) && sends.first.map { pair.sender.giveUp(send: $0.id.text) } == true
            var outcomes: [(SavedSend, Delivery)] = []
            for send in sends {
                if happens(oneIn: 200) || (isDropped && sends.count == 1) {
                    outcomes.append((send, .missed("not sent", .notExecuted)))
                    continue
                }
                let failure: Delivery? =
                    happens(oneIn: 200) ? .threw("closed") : happens(oneIn: 200) ? .failedHalfway("broken") : nil
                let delivery = pair.receive(send, failure: failure)
                if case .failedHalfway = delivery { halfway.insert(send.id.number) }
                outcomes.append((send, happens(oneIn: 60) ? .missed("no answer", .unknown) : delivery))
            }
            for (send, delivery) in outcomes.shuffled(using: &chance) { pair.report(delivery, of: send) }
        }
        let ran = Set(pair.ran)
        #expect(pair.ran == ran.sorted() && rounds < 600)
        #expect(ran.union(pair.givenUp.keys) == Set(1...600) && halfway.isSubset(of: pair.givenUp.keys))
        #expect(pair.givenUp.allSatisfy { $0.value == .unknown || !ran.contains($0.key) })
        #expect(pair.sender.state.allSends.isEmpty && pair.attempts().isEmpty)
    }

    @Test("the send before one is named on the wire", arguments: [nil, SendID(.zero, 3)])
    func wire(firstID: SendID?) throws {
        let request = RequestID(caller: Incarnation(rawValue: 1), sequence: 1)
        var envelope = CallEnvelope(to: "door", of: "hub", method: 0, request: request, mode: .first(expected: .none))
        envelope.once = .send(SendID(.zero, 301), firstID: firstID, previous: 300)
        var writer = ByteWriter(capacity: 64)
        try envelope.encode(into: &writer)
        let read = try writer.bytes.withUnsafeBytes { bytes in
            var reader = ByteReader(bytes)
            return try CallEnvelope(from: &reader)
        }
        #expect(read.once == envelope.once)
    }
}
