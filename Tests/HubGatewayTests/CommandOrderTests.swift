// SPDX-License-Identifier: Apache-2.0

import Foundation
import TestSupport
import Testing

@testable import HubClient

@Suite("CommandOrder", .live)
struct CommandOrderTests {
    /// A client whose calls are answered when the test says so.
    private struct Desk {
        let calls = Shared<[(input: String, source: ResponseParts.Continuation)]>([])
        let carried = Shared(0)
        let client: GatewayClient

        init(kinds: [[String]]? = nil) {
            let hashes = kinds?.map { $0.map { Wire.hash(Array($0.utf8)) } }
            let time = (try? Wire.encode(Wire.Time(now: 1_000, kinds: hashes, sharedBytes: 9_000))) ?? Data()
            let transport: Transport = { [calls, carried] path, body, _ in
                ResponseParts { source in
                    if let body, let input = try? Wire.decode(String.self, at: "input", in: body) {
                        carried.change { $0 = (try? Wire.decode([String].self, at: "next", in: body))?.count ?? 0 }
                        calls.change { $0.append((input, source)) }
                    } else if path == "time" {
                        Self.write(String(decoding: time, as: UTF8.self), to: source)
                    } else {
                        source.yield(.status(200))
                        source.yield(.data(Data("event: snapshot\ndata: \(Self.result)\n\n".utf8)))
                    }
                }
            }
            client = GatewayClient(user: "ada", transport: transport) { "ada" }
        }

        private static let result = #"{"cursor":"","index":0,"value":""}"#
        var sent: [String] { calls.value.map(\.input) }

        private static func write(_ json: String, to source: ResponseParts.Continuation) {
            source.yield(.status(200))
            source.yield(.data(Data(json.utf8)))
            source.finish()
        }

        func answer(_ input: String, _ json: String = #"{"outcome":"executed","result":1}"#) async throws {
            try await eventually("\(input) in \(sent)") { sent.contains(input) }
            for call in calls.value where call.input == input { Self.write(json, to: call.source) }
        }
    }

    private static let update = LiveList<String, String>(API.text.name).optimistic { text, _ in text += "+" }

    @Test("the commands of tasks that an actor starts leave in that order, one at a time") @MainActor
    func taps() async throws {
        let desk = Desk()
        let inputs = (0..<100).map(\.description)
        let taps = inputs.map { input in
            Task { try await desk.client.call(API.add, "a", input, within: .seconds(3_600), optimistic: [Self.update]) }
        }
        for count in 1...inputs.count {
            try await eventually { desk.sent.count >= count }
            try #require(desk.sent == Array(inputs.prefix(count)))
            try await desk.answer(inputs[count - 1])
        }
        for tap in taps { _ = try await tap.value }
    }

    @Test("one that gives up lets none overtake, others never wait, and an unknown outcome holds none up") @MainActor
    func queue() async throws {
        let desk = Desk()
        let watcher = Watcher("a", desk.client, asList: true)
        try await watcher.shows(" live")
        func call(_ input: String, _ id: String = "a", updates: Bool = true, ordered: Bool? = nil, seconds: Int = 3_600)
            -> Task<Int, any Error>
        {
            Task {
                try await desk.client.call(
                    API.add, id, input, within: .seconds(seconds), optimistic: updates ? [Self.update] : [],
                    ordered: ordered)
            }
        }
        let first = [call("like"), call("late", seconds: 0), call("cancelled"), call("unlike")]
        let last = call("last", updates: false, ordered: true)
        first[2].cancel()
        for task in first[1...2] {
            await #expect(throws: CallError<Refused>.notExecuted(code: "waitingForCommand")) { try await task.value }
        }
        try await watcher.shows("++ live")
        let others = [call("stop", updates: false), call("loose", ordered: false), call("other", "b")]
        defer { for task in others { task.cancel() } }
        try await eventually { desk.sent.count >= 4 }
        #expect(desk.sent.sorted() == ["like", "loose", "other", "stop"])
        try await desk.answer("like")
        try await eventually { desk.sent.count > 4 }
        #expect(desk.sent[4...] == ["unlike"])
        try await desk.answer("unlike", #"{"error":{"code":"trapped","outcome":"unknown","retry":false}}"#)
        try await desk.answer("last")
        await #expect(throws: CallError<Refused>.unknown(code: "trapped")) { try await first[3].value }
        let results = try await [first[0].value, last.value]
        #expect(results == [1, 1])
    }

    @Test("commands for another kind with the same id do not wait, unless their kind is unknown") @MainActor
    func kinds() async throws {
        let desk = Desk(kinds: [["cart"], ["profile"]])
        let calls = [("cart", "stuck"), ("profile", "free"), ("new", "unknown")].map { name, input in
            let command = Command<String, Int, Never>(name)
            return Task { try await desk.client.call(command, "ada", input, within: .seconds(3_600), ordered: true) }
        }
        try await desk.answer("free")
        #expect(try await calls[1].value == 1 && Set(desk.sent) == ["stuck", "free"])
        for input in ["stuck", "unknown"] { try await desk.answer(input) }
        for call in calls { _ = try await call.value }
    }

    @Test(
        "a carried command without an answer goes again, and is in doubt only after a loss", arguments: [false, true])
    @MainActor func carried(isLost: Bool) async throws {
        let desk = Desk(kinds: [["add"]])
        let calls = ["a", "b"].map { input in
            Task { try await desk.client.call(API.add, "a", input, within: .seconds(3_600), ordered: true) }
        }
        var tries = 1
        while true {
            try await eventually { desk.sent.count >= tries }
            if desk.carried.value == 1 { break }
            try await desk.answer("a", #"{"error":{"code":"stale","outcome":"notExecuted","retry":true}}"#)
            tries += 1
        }
        if isLost {
            try await desk.answer("a", "<html>\n</html>")
            try await eventually { desk.sent.count > tries }
        }
        // A gateway of 1.6 answers only the first.
        try await desk.answer("a")
        try await desk.answer("b", #"{"error":{"code":"forbidden","outcome":"notExecuted","retry":false}}"#)
        let end: CallError<Refused> = isLost ? .unknown(code: "forbidden") : .notExecuted(code: "forbidden")
        await #expect(throws: end) { try await calls[1].value }
        #expect(try await calls[0].value == 1)
    }

    @Test("the queue of an id has a limit")
    func limit() throws {
        let order = CommandOrder()
        let places = (0...ClientLimits.queuedCommands).compactMap { _ in order.join("add", "a") }
        #expect(places.count == ClientLimits.queuedCommands && order.join("add", "b") != nil)
        order.leave(places[1])
        #expect(order.join("add", "a") != nil)
    }
}
