// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("Recipe for a mail after the commit", .live)
struct SendingAMailTests {
    // Doc: SendingAMail.md
    protocol Mailer: Sendable {
        /// Sends one mail for each key.
        func send(_ text: String, to address: String, key: String) async throws
    }

    struct Mail: Activity {
        var address: String, text: String

        func run(_ context: ActivityContext) async throws {
            try await context.dependency((any Mailer).self).send(text, to: address, key: context.key)
        }
    }

    struct EmptyOrder: Error, Codable {}

    distributed actor Order: Entity {
        struct State: Codable { var items: [String] = [], isPlaced = false }
        static var errors: [any (Error & Codable & Sendable).Type] { [EmptyOrder.self] }
        var state = State()

        distributed func place(_ items: [String], address: String) async throws {
            guard !state.isPlaced else { return }
            state = State(items: items, isPlaced: true)
            try await perform(Mail(address: address, text: "You have ordered \(items.count) items."))
            if items.isEmpty { throw EmptyOrder() }  // This undoes the mail too.
        }
    }
    // Doc: end

    // Doc: SendingAMail.md
    distributed actor Digest: Entity {
        var state: [String] = []

        distributed func add(_ news: String) { state.append(news) }
        distributed func unsubscribe() { cancel(timer: "daily") }

        distributed func subscribe(_ address: String, in zone: TimeZone) async throws {
            try await schedule("daily", every: DateComponents(hour: 9), in: zone) { try await $0.mail(to: address) }
        }

        distributed func mail(to address: String) async throws {
            guard !state.isEmpty else { return }
            try await perform(Mail(address: address, text: state.joined(separator: "\n")))
            state = []
        }
    }
    // Doc: end

    private actor FakeMailer: Mailer {
        private var mails: [String: String] = [:]
        var sent: [String] { mails.values.sorted() }

        func send(_ text: String, to address: String, key: String) { mails[key] = "\(address): \(text)" }
    }

    private func withShop(_ body: (TestCluster, FakeMailer) async throws -> Void) async throws {
        let mailer = FakeMailer()
        try await withTestCluster(nodes: 1, store: .shared) { hub in
            hub.processes = [Order.self, Digest.self]
            hub.activities = [Mail.self]
            hub.dependencies[(any Mailer).self] = mailer
        } body: { cluster in
            try await body(cluster, mailer)
        }
    }

    @Test("an order that is placed twice sends one mail, wherever a crash falls", .needs(.fullRun))
    func crashes() async throws {
        try await withCrashAtEverySave(logger: GuideCluster.logger) {
            try await withShop { cluster, mailer in
                let order = cluster.hub[Order.self, "o-1"]
                for click in ["first", "second"] {
                    try await withIdempotencyKey(click) { try await order.place(["tea", "jam"], address: "ada") }
                }
                try await cluster.advance(by: .seconds(60))
                try #require(await mailer.sent == ["ada: You have ordered 2 items."])
            }
        }
    }

    @Test("a refused order sends nothing, and a digest sends its news once")
    func digest() async throws {
        try await withShop { cluster, mailer in
            let (order, digest) = (cluster.hub[Order.self, "o-1"], cluster.hub[Digest.self, "ada"])
            await #expect(throws: EmptyOrder.self) { try await order.place([], address: "ada") }
            for _ in 1...2 { try await digest.subscribe("ada", in: .gmt) }
            try await digest.add("new tea")
            try await cluster.advance(by: .seconds(2 * 86_400))
            try await digest.unsubscribe()
            try await digest.add("new jam")
            try await cluster.advance(by: .seconds(86_400))
            #expect(await mailer.sent == ["ada: new tea"])
        }
    }
}
