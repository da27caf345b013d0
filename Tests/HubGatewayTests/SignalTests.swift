// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubClient
import HubGateway
import HubTesting
import ProcessHub
import TestSupport
import Testing

/// Reports the words that its test dictates. It fails at "!", and returns at ".".
struct Dictate: Activity {
    static let words = Shared<[String]>([])

    func run(_ context: ActivityContext) async throws -> String {
        var text = ""
        while true {
            try await eventually { !Self.words.value.isEmpty }
            var word = ""
            Self.words.change { word = $0.removeFirst() }
            if word == "!" { throw Refused(why: word) }
            if word == "." { return text }
            try context.report(word)
            text += word
        }
    }
}

distributed actor Studio: Entity, Publishing {
    typealias Event = String
    static let note = Signal<Int>("note")
    static let live = Live<[String], String>("studio") { $0.append($1) }
        .on(note) { $0.append("\($2 ?? "studio") \($1)") }
        .onOutput(of: "Dictate", as: String.self) {
            $0[0] = "\($1.attempt) \($1.values.joined())\($1.isOver ? "." : "")"
        }
    var state = [""]

    distributed var lines: [String] { state }
    distributed func play(_ note: Int) throws { try context.signal(Self.note, note) }
    distributed func dictate() async throws { try await perform(Dictate()) { try await $0.dictated($1) } }
    distributed func dictated(_ answer: SendAnswer<String>) { if case .value(let text) = answer { publish(text) } }
}

@Suite("Signals", .live)
struct SignalTests {
    private final class Viewer: Sendable {
        private let shown = Shared<[String]>([])
        private let task: Task<Void, Never>

        init(_ client: GatewayClient) {
            task = Task { [shown] in
                for await state in await client.follow(Studio.live, of: "s") { shown.change { $0 = state.value ?? [] } }
            }
        }

        deinit { task.cancel() }

        func shows(_ lines: [String], line: Int = #line) async throws {
            try await eventually("\(lines), not \(shown.value)", line: line) { shown.value == lines }
        }
    }

    private func move(in cluster: TestCluster) async throws {
        try await cluster.hub.move("Studio:s", to: cluster.host(of: "Studio:s") == "a" ? "b" : "a")
    }

    private func expose(at site: Site) throws {
        try site.gateway[Studio.self].expose(Studio.live, allow: { _, _ in true }) { try await $0.lines }
        try site.gateway[Studio.self].expose(Studio.note, allow: { user, _ in user.id != "eve" })
    }

    @Test("a client's signals reach the other followers in order, and the entity's reach all, also after a move")
    func senders() async throws {
        try await Site.run(nodes: 2) { site in
            try expose(at: site)
            let (ada, failure) = (site.client("ada"), Shared(""))
            let (own, other) = (Viewer(ada), Viewer(site.client("ada")))
            for viewer in [own, other] { try await viewer.shows([""]) }
            site.client("eve").signal(Studio.note, "s", 0) { code in failure.change { $0 = code } }
            try await eventually { failure.value == "forbidden" }
            for note in 1...150 { ada.signal(Studio.note, "s", note) }
            try await other.shows([""] + (1...150).map { "ada \($0)" })
            try await site.cluster.hub[Studio.self, "s"].play(1)
            try await move(in: site.cluster)
            try await site.cluster.hub[Studio.self, "s"].play(2)
            try await own.shows(["", "studio 1", "studio 2"])
        }
    }

    @Test("a late follower gets the output so far, a move keeps it, a new attempt resets it, and a stop ends it")
    func output() async throws {
        try await Site.run(nodes: 2) { site in
            try expose(at: site)
            try await site.cluster.hub[Studio.self, "s"].dictate()
            Dictate.words.change { $0 += ["a", "\n"] }
            try await eventually { Dictate.words.value.isEmpty }
            let viewer = Viewer(site.client())
            try await viewer.shows(["1 a\n"])
            try await move(in: site.cluster)
            Dictate.words.change { $0 += ["b", "!"] }
            try await viewer.shows(["1 a\nb."])
            Dictate.words.change { $0 += ["x", "y", "."] }
            try await site.cluster.advance(by: .seconds(2))
            try await viewer.shows(["2 xy.", "xy"])
            try await site.cluster.hub[Studio.self, "s"].dictate()
            Dictate.words.change { $0 += ["secret"] }
            let outputs = site.cluster.hub[Studio.self, "s"].activityOutput(of: Dictate.self, as: String.self)
            try await viewer.shows(["1 secret", "xy"])
            try await site.cluster.hub.stop("Studio:s")
            #expect(try await outputs.first { $0.isOver }?.isCutShort == true)
            Dictate.words.change { $0 += ["."] }
        }
    }

    @Test("signals have their own limit, wake nothing, and are refused one by one")
    func refusals() async throws {
        try await Site.run(limits: { $0.signalsPerSecond = 0.81 }) { site in
            try expose(at: site)
            let notes = site.cluster.hub[Studio.self, "s"].signals(named: "note", as: Int.self)
            let signals = [
                "'note','id':'s','value':'x'", "'add','id':'s','value':1", "'note','id':'','value':1",
                "'note','id':'s','value':7,'user':'bob'",
            ]
            let list = (signals + repeatElement(signals[3], count: 60)).map { "{'name':\($0)}" }.joined(separator: ",")
            let answer = try await site.post("{'client':'c','sent':0,'signals':[\(list)]}", to: "signal")
            try #require(answer.contains("['undecodableArguments','unknownMethod','invalidName',null,"))
            #expect(answer.contains("'tooManyRequests'"))
            #expect(try await notes.first { $0.value == 7 }?.user == "ada")
            #expect(try await site.cluster.hub.kind(of: "Studio:s") == nil)
            #expect(try await !site.post("{'name':'look','id':'p','input':{}}").hasPrefix("429"))
            #expect(
                try await site.post("{'client':'c','sent':-1,'signals':[]}", to: "signal", as: "bob").hasPrefix("400"))
        }
    }

    @Test("no client can send a signal that is only declared")
    func declared() async throws {
        try await Site.run { site throws in
            try site.gateway.declare(Studio.note)
            let batch = "{'client':'c','sent':0,'signals':[{'name':'note','id':'s','value':1}]}"
            #expect(try await site.post(batch, to: "signal").contains("['forbidden']"))
        }
    }

    @Test("a name or a value that no client could read is refused")
    func values() {
        let cases: [(String, any Encodable, HubError.Code)] = [
            ("a b", 1, .invalidName), ("a", Double.nan, .unencodableArguments),
            ("a", [Decimal.nan], .unencodableArguments),
            ("a", String(repeating: "x", count: 20_000), .tooLarge),
        ]
        for (name, value, code) in cases {
            let error = #expect(throws: HubError.self) { try RawSignal(checking: name, value) }
            #expect(error?.code == code)
        }
        #expect(throws: Never.self) { try RawSignal(checking: "a", "NaN") }
    }
}
