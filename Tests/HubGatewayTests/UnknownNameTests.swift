// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubTesting
import ProcessHub
import TestSupport
import Testing

@testable import HubClient
@testable import HubGateway

@Suite("A name that is not exposed", .live)
struct UnknownNameTests {
    private let command = Command<String, Int, Refused>("append")

    /// Whether a command that is stamped so many seconds ago is to be repeated.
    private func repeats(at site: Site, age: Double = -60) async throws -> Bool {
        let born = Int64((Date().timeIntervalSince1970 - age) * 1_000)
        let answer = try await site.post("{'name':'append','id':'pad','input':'a','key':'k','born':\(born)}")
        let start = "400 {'error':{'code':'unknownMethod','name':'append','outcome':'notExecuted','retry':"
        try #require(answer.hasPrefix(start), "\(answer)")
        return answer.hasSuffix("true}}")
    }

    private func run(_ body: (Site) async throws -> Void) async throws {
        try await Site.run(nodes: 2, limits: { $0.exposingTime = .zero }) { site in
            try await site.cluster.settle()
            try await body(site)
        }
    }

    @Test("with one release, a command, a read, a lookup, a signal, a live value and a list all fail")
    func oneRelease() async throws {
        try await run { site throws in
            #expect(try await !repeats(at: site))
            let client = site.client()
            let day = Duration.seconds(86_400)
            try await withTimeLimit(.seconds(120)) {
                await #expect(throws: CallError<Refused>.notExecuted(code: "unknownMethod")) {
                    try await client.call(command, "pad", "a", within: day)
                }
                // `text` is a live value, and `add` a command.
                for (name, code) in [("lok", "unknownMethod"), ("text", "unknownMethod"), ("add", "badRequest")] {
                    await #expect(throws: CallError<Never>.notExecuted(code: code)) {
                        try await client.read(Lookup<String, Int>(name), "pad", "a", within: day)
                    }
                }
            }
            let code = Shared("")
            client.signal(Signal<Int>("pont"), "pad", 1) { failure in code.change { $0 = failure } }
            try await eventually { code.value == "unknownMethod" }
            for states in [
                await client.follow(Live<Int, Int>("txet") { $0 = $1 }, of: "pad"),
                await client.follow(LiveList<Nothing, Int>("lsit")),
            ] {
                #expect(await states.first { $0.failure != nil }?.failure == "unknownMethod")
            }
        }
    }

    @Test("a command that is used as a read is named, and does not run")
    func commandAsRead() async throws {
        try await run { site throws in
            let error = "'code':'badRequest','name':'add','outcome':'notExecuted','property':'key','retry':false"
            #expect(try await site.post("{'name':'add','id':'pad','input':'a'}") == "400 {'error':{\(error)}}")
            #expect(site.cluster.hub.knownChild("pad") == nil)
        }
    }

    @Test("it is repeated while a member runs another release, and no longer once that has left")
    func twoReleases() async throws {
        let release = Shared("1")
        try await Site.run(limits: { $0.exposingTime = .zero }, release: { release.value }) { site throws in
            release.change { $0 = "2" }
            let newer = try await site.cluster.addNode()
            #expect(try await repeats(at: site))
            try await site.cluster.leave(newer)
            #expect(try await !repeats(at: site))
        }
    }

    @Test("a command that has been waiting is repeated, because an outbox of 1.4 would give it up")
    func waiting() async throws {
        try await run { site throws in #expect(try await repeats(at: site, age: 3_600)) }
    }

    @Test("an outbox keeps its command until a release has the name")
    func outbox() async throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        defer { try? FileManager.default.removeItem(at: folder) }
        try await run { site throws in
            let attempts = Shared(0)
            let session = SessionTransport(site.url)
            let transport: Transport = { path, body, token in
                if path == "call" { attempts.change { $0 += 1 } }
                return session.send(path, body, token)
            }
            let outbox = try Outbox(GatewayClient(user: "ada", transport: transport) { "ada" }, in: folder)
            try await outbox.enqueue(command, "pad", "ab", within: .seconds(600))
            async let _ = outbox.run()
            try await eventually { await outbox.count == 0 || attempts.value > 1 }
            let hub = site.cluster.hub
            let pads = site.gateway.processes { try hub.process(ChildID($0), as: Pad.self, orStart: .init()) }
            try pads.expose(command, allow: { _, _ in true }) { pad, text, _ in try await pad.add(text) }
            #expect(await outbox.results(of: command).first { _ in true }?.result == .success(2))
            // This gateway has now exposed a name while it served.
            #expect(try await site.post("{'name':'lok','id':'pad'}").hasSuffix("'retry':true}}"))
        }
    }

    @Test("a gateway expects more names before its first, just after each, and always if one has followed a request")
    func exposure() {
        let start = ContinuousClock.now
        var exposure = Exposure()
        func isComplete(at seconds: Int) -> Bool {
            exposure.isComplete(at: start + .seconds(seconds), after: .seconds(2))
        }
        #expect(!isComplete(at: 100))
        exposure.exposed(at: start)
        exposure.exposed(at: start + .seconds(1))
        exposure.served()
        #expect(!isComplete(at: 2) && isComplete(at: 3))
        exposure.exposed(at: start + .seconds(4))
        #expect(!isComplete(at: 100))
    }
}
