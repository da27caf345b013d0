// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubClient
import HubGateway
import HubTesting
import Hummingbird
import ProcessHub
import TestSupport
import Testing

import struct HubClient.Live

enum AppsGuide {
    struct Account: Identifiable {
        let id = "ada"
        let mayBid = true

        func user(of request: Request) async throws -> Account? { request.headers[.authorization].map { _ in self } }
        func freshToken() async throws -> String { "token" }
    }

    // Doc: AppsAndPages.md
    struct Standing: Codable, Sendable { var price = 0, leader = "" }
    struct TooLow: Error, Codable { var price: Int }

    enum Auctions {
        static let bid = Command<Int, Standing, TooLow>("auction.bid")
        static let look = Read<Standing>("auction.look")
        static let standing = Live<Standing, Standing>("auction.standing") { value, event in value = event }
    }
    // Doc: end

    // Doc: AppsAndPages.md
    distributed actor Auction: Entity, Publishing {
        typealias Event = Standing
        static var errors: [any (Error & Codable & Sendable).Type] { [TooLow.self] }
        var state = Standing()

        distributed func look() -> Standing { state }
        distributed func bid(_ price: Int, by bidder: String) throws -> Standing {
            guard price > state.price else { throw TooLow(price: state.price) }
            state = Standing(price: price, leader: bidder)
            publish(state)
            return state
        }
    }
    // Doc: end

    static func router(for hub: Hub, accounts: Account) throws -> Router<BasicRequestContext> {
        // Doc: AppsAndPages.md
        let router = Router()
        let gateway = Gateway(hub, on: router) { request, _ in try await accounts.user(of: request) }
        let lots = gateway[Auction.self]
        try lots.expose(Auctions.bid, allow: { user, _ in user.mayBid }) { auction, price, user in
            try await auction.bid(price, by: user.id)
        }
        try lots.expose(Auctions.look, allow: { _, _ in true }) { try await $0.look() }
        try lots.expose(Auctions.standing, allow: { _, _ in true }) { try await $0.look() }
        // Doc: end
        return router
    }

    static func serve(_ router: Router<BasicRequestContext>, beside node: Node) async throws {
        // Doc: WithoutTheStarter.md
        node.contain()
        try await Application(router: router, server: .http1WithSafeShutdown(), services: [node]).runService()
        // Doc: end
    }

    static func bid(at url: URL, as account: Account, show: (String) -> Void) async -> GatewayClient {
        // Doc: AppsAndPages.md
        let client = GatewayClient(url, user: account.id) { try await account.freshToken() }
        do {
            try await client.call(Auctions.bid, "lamp", 20)
        } catch .refused(let refusal) {
            show("Bid more than \(refusal.price)")
        } catch .notExecuted {
            show("Try again")
        } catch {
            show("Your bid may have counted")
        }
        // Doc: end
        return client
    }

    @MainActor static func watch(with client: GatewayClient) async {
        // Doc: AppsAndPages.md
        let lot = Following<Standing>()
        await lot.follow(Auctions.standing, of: "lamp", with: client)
        // Doc: end
    }

    static func queue(with client: GatewayClient, in folder: URL, show: (String) -> Void) async throws {
        // Doc: AppsAndPages.md
        let outbox = try Outbox(client, in: folder)
        async let _ = outbox.run()
        try await outbox.enqueue(Auctions.bid, "lamp", 30, within: .seconds(3_600))
        for await bid in outbox.results(of: Auctions.bid) { show("\(bid.id): \(bid.result)") }
        // Doc: end
    }
}

@Suite("Guide to apps and pages", .live)
struct AppsGuideTests {
    @Test("an app bids at an entity, is refused with its type, and follows another from before its first bid")
    func runs() async throws {
        try await withTestCluster(nodes: 1, store: .shared) {
            $0.processes = [AppsGuide.Auction.self]
        } body: { cluster in
            let (ports, bound) = AsyncStream.makeStream(of: Int.self)
            let application = Application(
                router: try AppsGuide.router(for: cluster.hub, accounts: .init()),
                configuration: .init(address: .hostname("127.0.0.1", port: 0)),
                onServerRunning: { bound.yield($0.localAddress?.port ?? 0) })
            async let _ = application.run()
            let port = await ports.first { _ in true }
            let url = try #require(URL(string: "http://127.0.0.1:\(port ?? 0)/hub"))
            var shown: [String] = []
            let client = await AppsGuide.bid(at: url, as: .init()) { shown.append($0) }
            _ = await AppsGuide.bid(at: url, as: .init()) { shown.append($0) }
            #expect(shown == ["Bid more than 20"])
            #expect(try await client.read(AppsGuide.Auctions.look, "lamp").leader == "ada")

            var states = await client.follow(AppsGuide.Auctions.standing, of: "vase").makeAsyncIterator()
            #expect(await states.next()?.value?.price == 0)
            try await client.call(AppsGuide.Auctions.bid, "vase", 5)
            #expect(await states.next()?.value?.price == 5)
        }
    }
}
