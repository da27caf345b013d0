// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubTesting
import Hummingbird
import Logging
import ProcessHub
import TestSupport
import Testing

@testable import HubClient
@testable import HubGateway

@Suite("A user who loses a right", .live)
struct AuthorizationTests {
    private static let count = LiveList<Nothing, Int>("count")
    private static let online = Live<[String], [String]>("online")

    private func expose(on site: Site) throws {
        let banned = site.banned
        try site.gateway.expose(Self.count, allow: { user, _ in !banned.value.contains(user.id) }) { _, _ in
            site.cluster.hub.query(Chore.self).liveCount()
        } show: { count, _ in
            count
        }
        try site.gateway[Lounge.self].expose(Self.online, allow: { user, _ in !banned.value.contains(user.id) }) {
            try await $0.online
        }
    }

    @Test(
        "gets no more results, events or signals, and is no longer present", .needs(.fullRun), arguments: [false, true])
    func lostRight(isReauthorized: Bool) async throws {
        try await Site.run(nodes: 2, limits: { $0.allowTime = isReauthorized ? .seconds(3_600) : .zero }) { site in
            try expose(on: site)
            let hub = site.cluster.hub
            let user = "ada l%"
            let client = site.client(user)
            let seen = Shared(["", "", "", ""])
            func watch<Value>(_ place: Int, _ states: AsyncStream<LiveState<Value>>) -> Task<Void, Never> {
                Task {
                    for await state in states {
                        seen.change { $0[place] = "\(state.value.map { "\($0)" } ?? "") \(state.failure ?? "live")" }
                    }
                }
            }
            let signalled = API.text.on(Signal<String>("note")) { text, note, _ in text += note }
            let tasks = await [
                watch(0, client.follow(Self.count)), watch(1, client.follow(API.text, of: "pad")),
                watch(2, client.follow(signalled, of: "quiet")), watch(3, client.follow(Self.online, of: "l")),
            ]
            defer { for task in tasks { task.cancel() } }
            let values = ["0", "", "", "\([user])"]
            try await eventually("\(seen.value)") { seen.value == values.map { "\($0) live" } }

            site.banned.change { $0.insert(user) }
            if isReauthorized { try await site.cluster.hub(on: "b").reauthorize(user: user) }
            _ = try await hub[Chore.self, "a"].step(for: "bob")
            try await site.client("bob").call(API.add, "pad", "x")
            try await site.cluster.join(hub[Lounge.self, "l"], as: "bob")
            let bob = try await site.cluster.join(hub.process("quiet", as: Pad.self), as: "bob")
            try await eventually("\(seen.value)") {
                // A busy node drops signals.
                try bob.signal("note", "y")
                return seen.value == values.map { "\($0) forbidden" }
            }
            try await eventually { try await hub[Lounge.self, "l"].online == ["bob"] }

            site.banned.change { $0 = [] }
            try await hub.reauthorize(user: user)
            try await eventually("\(seen.value)") { seen.value.prefix(2) == ["1 live", "x live"] }
        }
    }

    @Test("an answer holds for its time, and an error grants nothing")
    func answers() async throws {
        let asked = Shared(0)
        let authorization = Authorization(validFor: GatewayLimits().allowTime * 100) {
            if asked.change({ $0 += 1 }) == 1 { throw Refused(why: "") }
            return asked.value > 2
        }
        for _ in 0..<2 { await #expect(throws: GatewayFault.self) { try await authorization.check() } }
        for _ in 0..<2 { try await authorization.check() }
        #expect(asked.value == 3 && GatewayLimits().allowTime == .seconds(30))
    }

    /// Holds a request until it is released, as a slow sign-in does.
    private struct Slow: RouterMiddleware {
        let held = Shared(0)
        let isReleased = Shared(false)

        func handle(
            _ request: Request, context: BasicRequestContext,
            next: (Request, BasicRequestContext) async throws -> Response
        ) async throws -> Response {
            held.change { $0 += 1 }
            try await eventually { isReleased.value }
            return try await next(request, context)
        }
    }

    @Test("a stream whose request was in a middleware gets nothing, and the next one opens at once")
    func middleware() async throws {
        let slow = Slow()
        try await Site.run(prepare: { $0.add(middleware: slow) }) { site throws in
            let request = "{'follow':[{'name':'text','id':'pad'}]}"
            async let early = site.post(request, to: "stream")
            async let other = site.post(request, to: "stream", as: "bob")
            try await eventually { slow.held.value == 2 }
            try await site.cluster.hub.reauthorize(user: "ada")
            slow.isReleased.change { $0 = true }
            #expect(try await early == "200 ")
            #expect(try await other.contains("event: snapshot"))
            #expect(try await site.post(request, to: "stream").contains("event: snapshot"))
        }
    }

    @Test("a request that began before is noticed, also if the gateway has no room for its user", arguments: [1, 10])
    func requestUnderWay(users: Int) throws {
        var limits = GatewayLimits()
        limits.users = users
        var quotas = Quotas<OpenStream>(limits)
        let before = RequestMoment.now
        #expect(quotas.reauthorize("ada", at: .now).isEmpty)
        #expect(quotas.isReauthorized("ada", since: before) && !quotas.isReauthorized("ada", since: .now))
        #expect(quotas.isReauthorized("bob", since: before) == (users == 1))
        try quotas.admitRequest(of: "bob", at: .now + GatewayLimits.userTime * 2)
        #expect(quotas.isReauthorized("ada", since: before), "its account is forgotten")
    }

    @Test("the order of requests holds where their numbers wrap around, and follows the clock without numbers")
    func moments() {
        let now = ContinuousClock.now
        let moment = RequestMoment(time: now, number: 1)
        #expect(RequestMoment(time: now + .seconds(3_600), number: .max).mayPrecede(moment))
        #expect(!RequestMoment(time: now, number: 2).mayPrecede(moment))
        let unnumbered = [-1, 1].map {
            RequestMoment(ofRequestWith: Logger(label: "test"), notBefore: now + .seconds($0))
        }
        #expect(unnumbered.map { $0.mayPrecede(moment) } == [true, false])
    }

    @Test("without the ids of requests, the streams that open soon after get nothing")
    func withoutIDs() async throws {
        struct Renaming: RouterMiddleware {
            func handle(
                _ request: Request, context: BasicRequestContext,
                next: (Request, BasicRequestContext) async throws -> Response
            ) async throws -> Response {
                var context = context
                context.logger[metadataKey: "hb.request.id"] = "mine"
                return try await next(request, context)
            }
        }
        let limits = { (limits: inout GatewayLimits) in limits.middlewareTime = .seconds(3_600) }
        try await Site.run(limits: limits, prepare: { $0.add(middleware: Renaming()) }) { site throws in
            try await site.cluster.hub.reauthorize(user: "ada")
            let request = "{'follow':[{'name':'text','id':'pad'}]}"
            #expect(try await site.post(request, to: "stream") == "200 ")
            #expect(try await site.post(request, to: "stream", as: "bob").contains("event: snapshot"))
        }
    }
}
