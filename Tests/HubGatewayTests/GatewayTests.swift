// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubTesting
import Hummingbird
import NIOCore
import ProcessHub
import TestSupport
import Testing

@testable import HubClient
@testable import HubGateway

#if canImport(FoundationNetworking)
    import FoundationNetworking
#endif

@Suite("Gateway", .live)
struct GatewayTests {
    private let now = Int(Date().timeIntervalSince1970 * 1_000)

    private func add(_ input: String = "'a'", to id: String = "pad", key: String = "k", ahead: Int = 0) -> String {
        "{'name':'add','id':'\(id)','input':\(input),'key':'\(key)','born':\(now + ahead)}"
    }

    private func fault(_ status: Int, _ code: String, _ outcome: String = "notExecuted", retry: Bool = false) -> String
    {
        "\(status) {'error':{'code':'\(code)','outcome':'\(outcome)','retry':\(retry)}}"
    }

    @Test("trouble that passes is marked for retry, and a mistake is not")
    func retries() {
        let passing: Set<HubError.Code> = [
            .cancelled, .connectionLost, .deadlineExceeded, .deadlock, .internalFault, .noOwner, .nodeNotRunning,
            .nodeStopped, .notStored, .overloaded, .partitioned, .processStopped, .rolledBack, .stale, .trapped,
            .unknownKind, .unknownMethod,
            .backingOff,
        ]
        for code in HubError.Code.all {
            let fault = GatewayFault(calling: HubError(code, "", outcome: .notExecuted))
            #expect(fault.wire.retry == passing.contains(code), "\(code)")
        }
        let cause = HubError(.deadlineExceeded, "", outcome: .notExecuted)
        #expect(GatewayFault(calling: HubError(.startFailed, "", outcome: .notExecuted, cause: cause)).wire.retry)
    }

    distributed actor Broken: HubProcess {
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        distributed func look() -> String { "" }
        func run() async throws { throw Pad.Secret() }
    }

    @Test("a client may repeat a call that meets a backoff, but not one to a process that has given up")
    func backoff() async throws {
        try await withTestCluster(nodes: 1) {
            $0.processes = [Broken.self]
            ($0.restarts.shortestWait, $0.restarts.longestWait) = (.seconds(1_000), .seconds(1_000))
            ($0.restarts.giveUpAfter, $0.restarts.window) = (3, .seconds(86_400))
        } body: { cluster in
            let (router, hub) = (Router(), cluster.hub)
            let gateway = Gateway<Person>(hub, on: router) { _, _ in Person(id: "ada") }
            let broken = gateway.processes { try hub.process(ChildID($0), as: Broken.self) }
            try broken.expose(API.look, allow: { _, _ in true }, run: { try await $0.look() })
            try await hub.start(Broken.self, id: "b")
            try await Site.serve(router) { url in
                let site = Site(cluster: cluster, gateway: gateway, url: url, banned: Shared([]))
                let look = "{'name':'look','id':'b','input':{}}"
                try await eventually { hub.knownChild("b")?.failures == 2 }
                #expect(try await site.post(look) == fault(503, "backingOff", retry: true))
                try await cluster.advance(by: .seconds(1_000))
                try await eventually { hub.knownChild("b")?.hasGivenUp == true }
                #expect(try await site.post(look) == fault(503, "gaveUp"))
            }
        }
    }

    @Test("a call that was undone has not run, and one that went back with others may have")
    func undone() {
        for (outcome, told) in [(Outcome.notExecuted, Wire.Outcome.notExecuted), (.unknown, .unknown)] {
            let fault = GatewayFault(calling: HubError(.unsavableState, "", outcome: outcome))
            #expect(fault.wire.outcome == told && !fault.wire.retry)
        }
    }

    @Test("an overload is not logged for each request, and a client waits longer than its Retry-After")
    func overload() {
        let error = HubError(.overloaded, "", outcome: .notExecuted)
        let fault = GatewayFault(calling: error)
        #expect(fault.cause == nil && fault.status == .serviceUnavailable)
        #expect(fault.response.headers[.retryAfter] == "1")
        let pauses = [0.0, 1].compactMap { chance in
            var attempts = Attempts()
            return attempts.ended(with: Reply(fault.wire), timeLeft: .seconds(30), chance: chance)
        }
        #expect(Set(pauses).count == 2 && pauses.allSatisfy { $0 > .seconds(1) })
    }

    @Test("a request that is refused starts nothing")
    func refusals() async throws {
        try await Site.run { site throws in
            let (bad, long) = (fault(400, "badRequest"), String(repeating: "x", count: 141))
            let deep = String(repeating: "[", count: 32) + String(repeating: "]", count: 32)
            func wrong(_ property: String, name: String = "'name':'add',") -> String {
                bad.replacing("'outcome'", with: "\(name)'outcome'")
                    .replacing("'retry'", with: "'property':'\(property)','retry'")
            }
            let bodies: [(String, String)] = [
                ("", bad), (add(deep), bad), (add(key: "a b"), wrong("key")), (add(key: long), wrong("key")),
                ("{'name':'add','id':'pad','input':'a'}", wrong("key")),
                ("{'name':'add','id':'pad','input':'a','key':'k'}", wrong("born")),
                (add(to: long), fault(400, "invalidName")), (add(to: #"a\n"#), fault(400, "invalidName")),
                (add(to: ""), fault(400, "invalidName")), (add(ahead: 3_600_000), fault(400, "tooEarly", retry: true)),
                (add(String(repeating: "1", count: 65_536)), fault(413, "tooLarge")),
                (add("'a','user':'bob'"), fault(401, "unauthorized")),
            ]
            for (body, answer) in bodies { #expect(try await site.post(body) == answer, "\(body.prefix(80))") }
            site.banned.change { $0 = ["eve"] }
            let users: [(String?, String)] = [
                (nil, fault(401, "unauthorized")), ("eve", fault(403, "forbidden")), (long, fault(403, "forbidden")),
                ("broken", fault(500, "internalFault", retry: true)),
            ]
            for (user, answer) in users { #expect(try await site.post(add(), as: user) == answer) }
            let feeds = Array(repeating: "{'name':'text','id':'pad'}", count: 65).joined(separator: ",")
            #expect(try await site.post("{'follow':[\(feeds)]}", to: "stream") == wrong("follow", name: ""))
            try await Watcher("pad", site.client("eve")).shows(" forbidden")

            var form = URLRequest(url: site.url.appending(path: "v1/call"))
            (form.httpMethod, form.httpBody) = ("POST", Data(add().replacing("'", with: "\"").utf8))
            form.allHTTPHeaderFields = ["Authorization": "Bearer ada", "Content-Type": "text/plain"]
            #expect(try await (URLSession.shared.data(for: form).1 as? HTTPURLResponse)?.statusCode == 415)
            #expect(site.cluster.hub.knownChild("pad") == nil)
        }
    }

    @Test("an answer is repeated only to its user, while that user has the right and the key is known")
    func keys() async throws {
        try await Site.run { site throws in
            for (user, count) in [("ada", 1), ("bob", 2), ("ada", 1), ("a b", 3), ("a%20b", 4)] {
                #expect(try await site.post(add(), as: user) == "200 {'outcome':'executed','result':\(count)}")
            }
            #expect(try await site.post(add("'b'")) == fault(422, "keyReused", "executed"))
            site.banned.change { $0 = ["bob"] }
            #expect(try await site.post(add(), as: "bob") == fault(403, "forbidden"))
            #expect(try await site.post(add()) == "200 {'outcome':'executed','result':1}")
            try await site.cluster.advance(by: .seconds(2 * 86_400))
            _ = try await site.post(add(key: "later", ahead: 1))
            #expect(try await site.post(add()) == fault(422, "expired", "unknown"))
        }
    }

    @Test("only the declared refusal tells a client more than a code")
    func errors() async throws {
        try await Site.run { site throws in
            for text in ["secret", "listed"] {
                #expect(try await site.post(add("'\(text)'", key: text)) == fault(422, "thrown", "executed"))
            }
            await #expect(throws: CallError.refused(Refused(why: "empty"))) {
                try await site.client().call(API.add, "pad", "")
            }
            struct Unlisted: Error, Codable {}
            let pads = site.gateway.processes { try site.cluster.hub.process(ChildID($0), as: Pad.self) }
            #expect(throws: HubError.self) {
                try pads.expose(Command<Int, Int, Unlisted>("new"), allow: { _, _ in true }) { _, _, _ in 0 }
            }
            for name in ["add", "", "a b"] {
                #expect(throws: HubError.self) { try pads.expose(Read<Int>(name), allow: { _, _ in true }) { _ in 0 } }
            }
        }
    }

    @Test("commands count once and live values end equal, through cut answers, a crash and a deploy")
    func faults() async throws {
        try await Site.run(nodes: 3) { site in
            let chunks = Shared<[String: Int]>([:])
            let client = site.client { path in chunks.change { $0[path, default: 0] += 1 }[path, default: 0] % 4 == 0 }
            let (watcher, text) = (Watcher("pad", client), "é\n\nevent: end\r<b>")
            try await watcher.shows(" live")
            async let counts = {
                var counts: [Int] = []
                for letter in text { counts.append(try await client.call(API.add, "pad", String(letter))) }
                return counts
            }()
            try await site.cluster.crash(site.cluster.host(of: "pad"))
            try await site.cluster.deploy { $0.processes = [Pad.self] }
            #expect(try await counts == Array(1...text.count))
            #expect(try await client.read(API.look, "pad") == text)
            try await watcher.shows("\(text) live")
        }
    }

    @Test("a feed that cannot resume gets a snapshot, also after its process has stopped")
    func snapshots() async throws {
        try await Site.run { site throws in
            let client = site.client()
            for letter in "abcdefg" { try await client.call(API.add, "pad", String(letter)) }
            for cursor in ["0-0", "zz-7", "nonsense"] {
                let text = try await site.post(
                    "{'follow':[{'name':'text','id':'pad','after':'\(cursor)'}]}", to: "stream")
                #expect(text.contains("'value':'abcdefg'") && !text.contains("event: event"))
            }
            let watcher = Watcher("pad", client)
            try await watcher.shows("abcdefg live")
            try await client.call(API.stop, "pad")
            try await watcher.shows(" live")
        }
    }

    @Test("a client's feeds share streams, which close with their last feed and when the server shuts down")
    func streams() async throws {
        var watchers: [Watcher] = []
        try await Site.run(limits: { $0.heartbeat = .milliseconds(300) }) { site throws in
            let client = site.client()
            watchers = (0..<65).map { Watcher("pad-\($0 % 2)", client) }
            try await client.call(API.add, "pad-1", "a")
            for index in 0..<65 { try await watchers[index].shows(index % 2 == 0 ? " live" : "a live") }
            try await eventually { site.gateway.openStreams == 2 }
            watchers = []
            try await eventually { site.gateway.openStreams == 0 }
            watchers = [Watcher("pad-1", client)]
            try await watchers[0].shows("a live")
        }
        try await watchers[0].shows("a unreachable")
    }

    @Test("the streams of clients that have gone make room without waiting for a heartbeat")
    func room() async throws {
        try await Site.run(limits: { ($0.streamsPerUser, $0.heartbeat) = (1, .seconds(3_600)) }) { site in
            var first: Watcher? = Watcher("pad", site.client())
            try await first?.shows(" live")
            let second = Watcher("pad", site.client())
            try await second.shows(" tooManyRequests")
            first = nil
            try await second.shows(" live")
        }
    }

    @Test("a request may be abandoned just as it completes")
    func abandoned() async throws {
        try await Site.run { site in
            let session = SessionTransport(site.url)
            for _ in 0..<100 { _ = try await session.send("time", nil, nil).first { _ in true } }
        }
    }

    @Test("a reader loses and regains its right while it follows")
    func rights() async throws {
        try await Site.run(limits: { $0.streamTime = .milliseconds(500) }) { site in
            let watcher = Watcher("pad", site.client())
            try await watcher.shows(" live")
            site.banned.change { $0 = ["ada"] }
            try await watcher.shows(" forbidden")
            try await site.client("bob").call(API.add, "pad", "a")
            site.banned.change { $0 = [] }
            try await watcher.shows("a live")
        }
    }

    @Test("a stream that lapses ends its feeds at once, and still writes what they have begun")
    func lapsed() async throws {
        struct Slow: ResponseBodyWriter {
            let hasFeedEnded = Shared(false)
            let text = Shared("")

            func write(_ buffer: ByteBuffer) async throws {
                try await eventually { hasFeedEnded.value }
                text.change { $0 += String(buffer: buffer).filter(\.isLetter) }
            }
            func finish(_ trailingHeaders: HTTPFields?) { text.change { $0 += "." } }
        }
        var limits = GatewayLimits()
        limits.presenceTime = .zero
        let (stream, writer) = (OpenStream(limits, countedIn: Traffic(limits)), Slow())
        try await stream.run(on: writer, feeds: 1) { _ in
            // A cancelled write leaves its chunk in the queue, and does not wait.
            let write = Task { await stream.send(ByteBuffer(string: "snapshot")) }
            write.cancel()
            await write.value
            stream.watchClient()
            try? await Task.sleep(for: .seconds(3_600))
            await stream.send(ByteBuffer(string: "late"))
            writer.hasFeedEnded.change { $0 = true }
        }
        #expect(stream.hasLapsed && writer.text.value == "snapshot.")
    }

    @Test("a stream whose client takes nothing holds one chunk of each feed, and is cut")
    func stalled() async throws {
        struct Stuck: ResponseBodyWriter {
            func write(_ buffer: ByteBuffer) async throws { try await Task.sleep(for: .seconds(3_600)) }
            func finish(_ trailingHeaders: HTTPFields?) {}
        }
        var limits = GatewayLimits()
        limits.heartbeat = .milliseconds(10)
        let (stream, chunks) = (OpenStream(limits, countedIn: Traffic(limits)), Shared(0))
        await #expect(throws: (any Error).self) {
            try await stream.run(on: Stuck(), feeds: 2) { _ in
                while !Task.isCancelled {
                    chunks.change { $0 += 1 }
                    await stream.send(ByteBuffer(string: "x"))
                }
            }
        }
        #expect(chunks.value <= 2)
    }
}
