// SPDX-License-Identifier: Apache-2.0

import HubCore
import HubWire
import Testing

@Suite("OperationMessage on the wire")
struct OperationMessageTests {
    static let stamp = Stamp(time: 77, incarnation: Incarnation(rawValue: 5))
    static let key = RequestID(caller: Incarnation(rawValue: 9), sequence: 1 << 63 | 4)
    static let route = Route(node: "b", epoch: Epoch(stamp))

    static func request(_ work: OperationRequest.Work) -> OperationMessage {
        var request = OperationRequest(
            operation: key, chunk: 3, asker: "a", stamp: stamp, remaining: .seconds(10), work: work)
        request.hops = 2
        request.lacking = ["c"]
        return .asked(request)
    }

    static var declaration: OperationMessage {
        var revised = Child(id: "y", kind: "k")
        revised.revision = 300
        var request = OperationRequest(
            operation: key, chunk: 0, asker: "a", stamp: stamp, remaining: .seconds(1),
            work: .start(
                [StartItem(place: 0, child: Child(id: "x", kind: "k")), StartItem(place: 1, child: revised)], .keep))
        request.isDeclared = true
        return .asked(request)
    }

    static var wakeForCalls: OperationMessage {
        var request = OperationRequest(
            operation: key, chunk: 0, asker: "a", stamp: stamp, remaining: .seconds(9),
            work: .start([StartItem(place: 0, child: Child(id: "x", kind: "k"))], .keep))
        request.callersWait = .seconds(2)
        request.urgency = .background
        return .asked(request)
    }

    static var awaitedStop: OperationMessage {
        var request = OperationRequest(
            operation: key, chunk: 0, asker: "a", stamp: stamp, remaining: .seconds(1),
            work: .stop([StopItem(place: 0, child: "x", known: stamp)]))
        request.chain = [1, 300].map { TurnID(incarnation: Incarnation(rawValue: 9), sequence: $0) }
        return .asked(request)
    }

    static var sleepersStop: OperationMessage {
        var items = [StopItem(place: 0, child: "x", known: .zero), StopItem(place: 4, child: "y", known: .zero)]
        items[1].isAsleep = true
        return request(.stop(items))
    }

    static var wake: OperationMessage {
        var item = StartItem(place: 0, child: Child(id: "x", kind: "k"))
        (item.child.idle, item.sleptUnder) = (.seconds(1), Epoch(stamp))
        return request(.start([item], .keep))
    }

    static var placedStart: OperationMessage {
        let items = (["a", "b", "c"] as [ChildID]).enumerated().map { place, id in
            StartItem(place: UInt8(place), child: Child(id: id, kind: "k"), placedOn: Array(["n", "*"].prefix(place)))
        }
        return request(.start(items, .refuse))
    }

    static let outcomes: [ChildOutcome] =
        [
            .started(route, holders: 2), .stopped(hosts: ["a", "b"], holders: 3), .changed(holders: 1),
        ] + faults.map { .failed($0) }

    static let faults: [ChildFault] = [
        .alreadyStarted(nil), .alreadyStarted(route), .duplicate, .unknown, .noOwner, .tooManyHops,
        .deadlinePassed(accepted: true), .deadlinePassed(accepted: false), .rolledBack, .partitioned, .leaving,
        .overloaded,
        .refused("no"), .startFailed(.unknownKind, on: "b"), .startFailed(.undecodableArguments("x"), on: "b"),
        .startFailed(.initializerThrew("y"), on: "b"), .startFailed(.timedOut, on: "b"),
        .startFailed(.nodeLeaves, on: "b"),
    ]

    static let messages: [HubMessage] = [
        .operation(.abandoned(key)),
        .operation(
            request(
                .start(
                    [
                        StartItem(place: 0, child: Child(id: "x", kind: "k", arguments: [1, 2])),
                        StartItem(
                            place: 255,
                            child: Child(
                                id: "y", kind: "l", metadata: ["m": 1], tags: ["t"], restart: .temporary,
                                shutdown: .seconds(1))),
                    ], .keep))),
        .operation(request(.stop([StopItem(place: 1, child: "x", known: stamp)]))),
        .operation(request(.undo([StopItem(place: 1, child: "x", known: .zero)]))),
        .operation(request(.change(ChangeItem(child: "x", known: stamp, metadata: nil, tags: ["t"])))),
        .operation(request(.change(ChangeItem(child: "x", known: stamp, metadata: [:], tags: nil)))),
        .operation(request(.change(ChangeItem(restarting: "x")))),
        .operation(declaration), .operation(awaitedStop), .operation(sleepersStop), .operation(wake),
        .operation(wakeForCalls),
        .operation(
            .answered(
                key, chunk: 7,
                outcomes.enumerated().map {
                    ItemAnswer(place: UInt8($0.offset), result: .decided($0.element, stamp: stamp))
                } + [ItemAnswer(place: 200, result: .outdated(stamp))])),
        .operation(placedStart), .lacking(["k", "l"]), .load(0.25), .declares(["a", "ü"]), .selfFenced(true),
        .kinds(.failing(asked: ["k", "l"], lacked: ["l"])), .kinds(.steady(["k"])),
        .grace(GraceNews(host: "b", kind: "k", remaining: .seconds(30), children: ["a", "ü"])),
        .follows(["a", "ü"]), .signals([WakeSignal("a", .awake, stamp), WakeSignal("ü", .stopped, .zero)], stamp),
        .votes(.question(asked: -5)), .votes(.answer(asked: 1, VoteReport(bootID: 2))),
        .votes(
            .answer(
                asked: 1,
                {
                    var report = VoteReport(bootID: .max)
                    (report.serves, report.age, report.lease) = (true, .seconds(1), .seconds(4))
                    report.votes = [Vote(bootID: 2, node: "a", incarnation: Incarnation(rawValue: 3))]
                    return report
                }())),
        .saving(.works), .saving(.steppedAside), .fitness(.question(asked: -5, .proof)),
        .fitness(.answer(asked: 1, FitnessReport(.new, wall: 2))),
        .fitness(
            .answer(
                asked: .max,
                {
                    var report = FitnessReport(.senior, wall: .max)
                    (report.sharesStore, report.isFresh, report.settings) = (true, true, ["store: shared", ""])
                    report.sentinel = StoreSentinel(bootID: .max, slot: 3, count: 9)
                    return report
                }())),
        .hashRange(
            HashRangeNews(
                HashRange([.init(name: "a"), .init(name: "b", weight: 0.3)]),
                stamp: Stamp(time: 5, incarnation: Incarnation(rawValue: 1)), heard: .zero,
                slice: 7, wantsAnswer: true)),
        .sought(.max, ["a", "ü"]), .registered(1, []),
        .registered(2, ["a"], since: [Stamp(time: 7, incarnation: Incarnation(rawValue: 3))]),
        .traps(
            TrapNews(
                release: Release(7),
                traps: [Trap(of: "x", "k", in: TrapSite(.saving, "m(_:)"), on: ("n", Release(8)), at: stamp)].flatMap {
                    var ruled = $0
                    ruled.rule = TrapRule(threshold: .max, wait: .milliseconds(1_500))
                    return [$0, ruled]
                })),
        .copy(.held("a", Epoch(Stamp(time: 7, incarnation: Incarnation(rawValue: 8))), number: 3)),
        .copy(.dropped(["a"])), .copy(.holds(["a", "b"])), .copy(.lacks(["a"])),
        .copy(.store(.hasSleepers)), .copy(.store(.offer(request: 1, [StoredState(child: "a", version: [1, 2])]))),
        .copy(.store(.states(request: 2, [7]))), .copy(.store(.missing(request: 3, ["a", "b"]))),
        .copy(.store(.inquiry(request: 4, [7]))),
        .cluster(
            ClusterNews(
                reset: stamp, size: 5, leaves: 2, hasBegun: true, lost: [.init(name: "b", age: .seconds(9))])),
    ]

    @Test("every message round-trips", arguments: messages)
    func roundTrip(message: HubMessage) throws {
        var writer = ByteWriter()
        try message.encode(into: &writer)
        let read = try Self.read(writer.bytes)
        #expect(read == message)
    }

    static func read(_ bytes: [UInt8]) throws -> HubMessage {
        try bytes.withUnsafeBytes { memory in
            var reader = ByteReader(memory)
            let message = try HubMessage(from: &reader)
            #expect(reader.remaining == 0)
            return message
        }
    }

    @Test("a stored trap of format 9 keeps its kind's threshold and wait")
    func storedTrap() throws {
        let kept: [UInt8] = [
            1, 45, 1, 43, 1, 120, 1, 107, 4, 5, 109, 40, 95, 58, 41, 1, 110, 0, 0, 0, 0, 0, 0, 0, 8, 0, 0, 0, 0, 0, 0,
            0, 77, 0, 0, 0, 0, 0, 0, 0, 5, 0, 1, 3, 7, 220, 11,
        ]
        var trap = Trap(of: "x", "k", in: TrapSite(.saving, "m(_:)"), on: ("n", Release(8)), at: Self.stamp)
        trap.rule = TrapRule(threshold: 7, wait: .milliseconds(1_500))
        #expect(try StoredForm.traps(from: kept) == [trap])
    }

    @Test("a message truncated at any point throws and does not trap", arguments: messages)
    func cut(message: HubMessage) throws {
        var writer = ByteWriter()
        try message.encode(into: &writer)
        for length in 0..<writer.bytes.count {
            let part = Array(writer.bytes.prefix(length))
            #expect(throws: WireFault.self) { try Self.read(part) }
        }
    }
}
