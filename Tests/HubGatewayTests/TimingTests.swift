// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubClient
import HubTesting
import Synchronization
import TestSupport
import Testing

@testable import HubGateway
@testable import ProcessHub

distributed actor Snail: Entity {
    static let delay = Duration.milliseconds(300)
    static let crawling = Shared<Set<String>>([])
    var state = 0

    distributed func crawl(for time: Duration = .zero) async throws {
        state += 1
        guard time > .zero else { return }
        Self.crawling.change { $0.insert(key) }
        defer { Self.crawling.change { $0.remove(key) } }
        try await Task.sleep(for: time)
    }
}

@Suite("The times of a gateway's requests", .live)
struct TimingTests {
    enum Way: CaseIterable { case command, read, transaction }

    private func load(of name: String, _ site: Site) throws -> EndpointLoad {
        try #require(site.gateway.meters.withLock { $0[name] }).load
    }

    /// Makes one request under a new name.
    private func request(_ key: String, _ way: Way, _ site: Site, for time: Duration = .zero) async throws
        -> EndpointLoad
    {
        let name = "crawl\(site.gateway.meters.withLock { $0.count })"
        let hub = site.gateway.hub
        let run: @Sendable (Snail, Int, Person) async throws -> Int = { snail, _, _ in
            if way == .transaction {
                try await hub.transaction {
                    try await hub[Snail.self, "0"].crawl()
                    try await snail.crawl(for: time)
                }
            } else {
                try await snail.crawl(for: time)
            }
            return 0
        }
        if way == .read {
            try site.gateway[Snail.self].expose(Lookup<Int, Int>(name), allow: { _, _ in true }, run: run)
            _ = try await site.post("{'name':'\(name)','id':'\(key)','input':0}")
        } else {
            let command = Command<Int, Int, Never>(name)
            try site.gateway[Snail.self].expose(command, allow: { _, _ in true }, run: run)
            _ = try await site.client().call(command, key, 0)
        }
        return try load(of: name, site)
    }

    /// It tries again, because a busy machine adds time anywhere.
    private func expect(slow parts: [EndpointLoad.Part], _ measure: () async throws -> EndpointLoad) async throws {
        var last: EndpointLoad?
        try await eventually("only \(parts) in \(last?.seconds ?? [:])") {
            let load = try await measure()
            last = load
            return EndpointLoad.Part.allCases.filter { .seconds(load.mean(of: $0)) > Snail.delay * 0.7 } == parts
        }
        #expect(last?.p99 ?? 0 >= 0.99 * (last?.mean ?? 1))
    }

    @Test(
        "a slow method, mailbox, store or wake shows in its own part", .needs(.fullRun), arguments: Way.allCases,
        [true, false])
    func parts(way: Way, isRemote: Bool) async throws {
        try await Site.run(allowsTransactions: true, isOnHost: !isRemote) { site in
            var key = "\(way) \(isRemote)"
            let snail = site.cluster.hub[Snail.self, key]
            _ = try await request(key, way, site)
            #expect(try (site.cluster.host(of: snail.id.child) != site.gateway.hub.node.name) == isRemote)
            try await expect(slow: [.method]) { try await request(key, way, site, for: Snail.delay) }
            try await expect(slow: [.waiting]) {
                let isOver = Shared(false)
                let other = Task {
                    try? await snail.crawl(for: Snail.delay * 2)
                    isOver.change { $0 = true }
                }
                defer { other.cancel() }
                try await eventually { Snail.crawling.value.contains(key) || isOver.value }
                return try await request(key, way, site)
            }
            try await site.cluster.setStore(.slow(Snail.delay))
            try await expect(slow: [.saving]) { try await request(key, way, site) }
            try await expect(slow: [.waking, .saving]) {
                key += "+"
                return try await request(key, way, site)
            }
            try await site.cluster.setStore(.working)
        }
    }

    @Test("a command's time includes the slowest of its client's lists, once")
    func lists() async throws {
        try await Site.run { site in
            let list = LiveList<Int, Int>("count")
            try site.gateway.expose(list, allow: { _, _ in true }) { number, _ in
                if number > 0 { try await Task.sleep(for: Snail.delay) }
                return site.cluster.hub.query(Chore.self).liveCount()
            } show: { count, _ in
                count
            }
            let client = site.client()
            let tasks = (0..<5).map { number in Task { for await _ in await client.follow(list, number) {} } }
            defer { for task in tasks { task.cancel() } }
            try await eventually { try load(of: "count", site).count >= 5 && load(of: "count", site).followers == 5 }
            try await expect(slow: [.lists]) {
                let step = Command<Nothing, Int, Never>("step\(site.gateway.meters.withLock { $0.count })")
                try site.gateway[Chore.self].expose(step, allow: { _, _ in true }) { try await $0.step(for: $2.id) }
                _ = try await client.call(step, "a")
                return try load(of: step.name, site)
            }
            #expect(try load(of: "count", site).mean(of: .lists) > 0)
        }
    }

    @Test("refusals count apart from errors, and unknown names and malformed requests are listed apart")
    func counts() async throws {
        try await Site.run { site in
            for text in ["a", "", "", "secret"] { _ = try? await site.client().call(API.add, "pad", text) }
            for name in ["other", "other", "add"] { _ = try await site.post("{'name':'\(name)','id':'pad'}") }
            try await Watcher("pad", site.client()).shows("a live")
            try await eventually { try load(of: "text", site).count == 1 }
            let loads = site.gateway.hub.node.calls.observatory.endpoints.withLock { $0 }.map(\.load)
            let sums = EndpointLoad.ranked(loads + loads).map { "\($0.name) \($0.count) \($0.errors) \($0.refusals)" }
            #expect(sums == ["add 10 2 4", "text 2 0 0"])
            let mistakes = site.gateway.hub.node.calls.observatory.badRequests.map { "\($0.name ?? "") \($0.count)" }
            #expect(mistakes.sorted() == ["add 1", "other 2"])
        }
    }
}
