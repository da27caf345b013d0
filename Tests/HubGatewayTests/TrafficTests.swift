// SPDX-License-Identifier: Apache-2.0

import Foundation
import HTTPTypes
import HubTesting
import Hummingbird
import NIOCore
import ProcessHub
import TestSupport
import Testing

@testable import HubClient
@testable import HubGateway

@Suite("What one user can take of a gateway", .live)
struct TrafficTests {
    private struct Stuck: ResponseBodyWriter {
        func write(_ buffer: ByteBuffer) async throws { try await Task.sleep(for: .seconds(3_600)) }
        func finish(_ trailingHeaders: HTTPFields?) {}
    }

    private static let owned = LiveList<String, Int>("owned")

    private func exposeList(on site: Site) throws {
        let hub = site.cluster.hub
        try site.gateway.expose(Self.owned, allow: { _, _ in true }) { owner, _ in
            hub.query(Chore.self).where(\.owner == owner).liveCount()
        } show: { count, _ in
            count
        }
    }

    /// Follows a list until the task is cancelled, and keeps its last failure or "live".
    private func follow(_ input: String, with client: GatewayClient) -> (state: Shared<String>, task: Task<Void, Never>)
    {
        let state = Shared("")
        let task = Task {
            for await new in await client.follow(Self.owned, input) { state.change { $0 = new.failure ?? "live" } }
        }
        return (state, task)
    }

    @Test("a list's input has a limit, and so have a user's different lists")
    func lists() async throws {
        try await Site.run(limits: { $0.listsPerUser = 1 }) { site throws in
            try exposeList(on: site)
            let client = site.client()
            let long = follow(String(repeating: "x", count: 4_095), with: client)
            let first = follow(String(repeating: "x", count: 4_094), with: client)
            let same = follow(String(repeating: "x", count: 4_094), with: client)
            try await eventually { [long, first, same].map(\.state.value) == ["tooLarge", "live", "live"] }
            let second = follow("b", with: site.client())
            let others = follow("b", with: site.client("bob"))
            defer { for list in [long, second, others] { list.task.cancel() } }
            try await eventually { second.state.value == "tooManyRequests" && others.state.value == "live" }
            first.task.cancel()
            same.task.cancel()
            try await eventually { second.state.value == "live" }
        }
    }

    @Test("the retries of refused feeds count as requests, and leave half of them to the user's calls")
    func retries() async throws {
        try await Site.run(limits: { $0.requestsPerSecond = 2 }) { site throws in
            let asked = Shared(0)
            let pads = site.gateway.processes { try site.cluster.hub.process(ChildID($0), as: Pad.self) }
            let secret = Live<String, String>("secret") { _, _ in }
            try pads.expose(secret, allow: { _, _ in asked.change { $0 += 1 } < 0 }) { try await $0.text }
            let feeds = Array(repeating: "{'name':'secret','id':'pad'}", count: 64).joined(separator: ",")
            let start = ContinuousClock.now
            let stream = Task { try await site.post("{'follow':[\(feeds)]}", to: "stream") }
            defer { stream.cancel() }
            try await eventually { asked.value >= 64 + 6 }
            #expect(try await site.post("{'name':'look','id':'pad','input':{}}").hasPrefix("200"))
            #expect(Double(asked.value) <= 64 + 5 + 2 * (start.duration(to: .now) / .seconds(1)))
        }
    }

    @Test("a user in debt is refused, but gets the answer of the request that has caused the debt")
    func debt() async throws {
        try await Site.run(limits: { $0.bytesPerSecond = 100 }) { site throws in
            let text = String(repeating: "x", count: 50_000)
            #expect(try await site.client().call(API.add, "pad", text) == text.count)
            let look = "{'name':'look','id':'other','input':{}}"
            let refusal = "429 {'error':{'code':'tooManyRequests','outcome':'notExecuted','retry':true}}"
            #expect(try await site.post(look) == refusal)
            #expect(try await site.post("{'follow':[{'name':'text','id':'pad'}]}", to: "stream") == refusal)
            let longLook = "{'name':'look','id':'other','input':{},'more':'\(text)'}"
            #expect(try await site.post(longLook, as: "bob") == "200 {'outcome':'executed','result':''}")
        }
    }

    @Test("large answers and events arrive whole")
    func large() async throws {
        try await Site.run { site in
            let client = site.client()
            let watcher = Watcher("pad", client)
            try await watcher.shows(" live")
            let parts = ["a", String(repeating: "b", count: 60_000), "c", String(repeating: "d", count: 40_000)]
            for part in parts { try await client.call(API.add, "pad", part) }
            #expect(try await client.read(API.look, "pad") == parts.joined())
            try await watcher.shows(parts.joined() + " live")
        }
    }

    @Test("work that is slow counts by its time, also if it fails")
    func slowWork() async throws {
        var limits = GatewayLimits()
        limits.bytesPerSecond = 1
        let traffic = Traffic(limits)
        await #expect(throws: (any Error).self) {
            try await traffic.spend(inDebt: .refuse) {
                _ = try Wire.encode(Array(0..<10_000))
                throw Refused(why: "")
            } bytes: {
                0
            }
        }
        #expect(traffic.isExhausted)
    }

    @Test("streams that share a user's traffic keep to its rate")
    func rate() async throws {
        var limits = GatewayLimits()
        limits.bytesPerSecond = 1_000_000
        let traffic = Traffic(limits)
        let start = ContinuousClock.now
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<53 { group.addTask { try await traffic.spend(bytes: 100_000) } }
        }
        #expect(start.duration(to: .now) >= .milliseconds(199))
    }

    @Test("a stream whose client takes nothing holds one large chunk for all its feeds")
    func oneLargeChunk() async throws {
        let limits = GatewayLimits()
        let stream = OpenStream(limits, countedIn: Traffic(limits))
        let (begun, chunks) = (Shared(0), Shared(0))
        let running = Task {
            try await stream.run(on: Stuck(), feeds: 64) { _ in
                begun.change { $0 += 1 }
                try? await stream.writeLarge {
                    chunks.change { $0 += 1 }
                    return ByteBuffer(string: "x")
                }
            }
        }
        defer { running.cancel() }
        try await eventually { begun.value == 64 && chunks.value > 0 }
        #expect(chunks.value == 1)
    }

    @Test("answers that nobody reads count against their user until the connection is closed")
    func unreadAnswers() async throws {
        var limits = GatewayLimits()
        limits.heartbeat = .milliseconds(10)
        let traffic = Traffic(limits)
        let responses = (0..<3).map { _ in Response(answer: Data(count: 6 << 20), countedIn: traffic, limits: limits) }
        #expect(traffic.isExhausted)
        await #expect(throws: TimeIsUp.self) { try await responses[0].body.write(Stuck()) }
        #expect(!traffic.isExhausted && responses.count == 3)
    }

    @Test("a user fetches eight values at a time, and one after a large one", arguments: [0, 1 << 20])
    func fetches(bytes: Int) async throws {
        let traffic = Traffic(GatewayLimits())
        try await traffic.spend(inDebt: .allow, on: {}, bytes: { _ in bytes })
        var permits: [Permit] = []
        for _ in 0..<(bytes == 0 ? 8 : 1) { permits.append(try await traffic.beginFetch(inDebt: .wait)) }
        // Only a fetch that has to wait notices that it is cancelled.
        let waiting = Task {
            withUnsafeCurrentTask { $0?.cancel() }
            return try await traffic.beginFetch(inDebt: .wait)
        }
        await #expect(throws: CancellationError.self) { try await waiting.value }
        permits.first?.leave()
        permits.append(try await traffic.beginFetch(inDebt: .wait))
    }

    @Test("a snapshot counts although its stream has ended meanwhile")
    func abandonedSnapshot() async throws {
        try await Site.run { site in
            var limits = GatewayLimits()
            limits.bytesPerSecond = 1
            let traffic = Traffic(limits)
            let feed = FeedWriter(Wire.Feed(name: "text", id: "pad"), at: 0, of: OpenStream(limits, countedIn: traffic))
            let pad = try site.cluster.hub.process("pad", as: Pad.self, orStart: .init())
            let step = Shared(0)
            let snapshot: @Sendable (Pad) async throws -> String = { pad in
                step.change { $0 = 1 }
                try await eventually { step.value == 2 }
                return try await pad.text
            }
            let signature = CursorSignature(secret: [1], account: "ada", process: pad.id)
            let writing = Task { _ = try await feed.write(snapshot, of: pad, signature, countedIn: traffic) }
            try await eventually { step.value == 1 }
            writing.cancel()
            await #expect(throws: CancellationError.self) { try await writing.value }
            step.change { $0 = 2 }
            try await eventually { traffic.isExhausted }
        }
    }

    @Test("a waiter that is cancelled loses no permit")
    func cancelledWaiters() async throws {
        let semaphore = AsyncSemaphore(permits: 1)
        let inside = Shared(0)
        for _ in 0..<100 {
            let tasks = (0..<6).map { _ in
                Task {
                    try await semaphore.acquire()
                    #expect(inside.change { $0 += 1 } == 1)
                    await Task.yield()
                    inside.change { $0 -= 1 }
                    semaphore.release()
                }
            }
            for task in tasks.prefix(3) { task.cancel() }
            for task in tasks.prefix(3) { _ = await task.result }
            for task in tasks.dropFirst(3) { try await task.value }
        }
    }

    @Test("the defaults grow with the limits that an app has raised")
    func defaults() {
        var limits = GatewayLimits()
        #expect(limits.bytesPerSecond == 2 << 20 && limits.listsPerUser == 64)
        limits.requestsPerSecond = 200
        limits.streamsPerUser = 100
        #expect(limits.bytesPerSecond == 20 << 20 && limits.listsPerUser == 800)
        limits.requestsPerSecond = .infinity
        limits.streamsPerUser = .max
        #expect(limits.bytesPerSecond > 1 << 40 && limits.listsPerUser > 1 << 40)
    }
}
