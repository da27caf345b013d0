// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubClient
import HubGateway
import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("The guide to signals", .live)
struct SignalsGuide {
    struct Model: Sendable {
        func answer(_ question: String, after text: String) -> AsyncStream<String> {
            AsyncStream { words in
                for word in ["Why", " not?"] { words.yield(word) }
                words.finish()
            }
        }
    }

    struct Visitor: Identifiable { let id: String }

    // Doc: Signals.md
    struct Point: Codable, Equatable, Sendable { var x: Int, y: Int }

    enum API {
        static let cursor = Signal<Point>("room.cursor")
        static let bell = Signal<String>("room.bell")
    }
    // Doc: end

    static func point(_ gateway: Gateway<Visitor>, _ client: GatewayClient) throws {
        // Doc: Signals.md
        try gateway[Room.self].expose(API.cursor, allow: { user, key in key == "lobby" || key == user.id })
        client.signal(API.cursor, "lobby", Point(x: 3, y: 4))
        // Doc: end
    }

    // Doc: Signals.md
    struct Ask: Activity {
        static var deadline: Duration { .seconds(600) }
        static var silenceDeadline: Duration? { .seconds(60) }
        static var concurrency: Int { 200 }
        static var retry: ActivityRetry { .attempts(3) }
        var question: String

        func run(_ context: ActivityContext) async throws -> String {
            var text = try context.lastCheckpoint(as: String.self) ?? ""
            for start in stride(from: 0, to: text.count, by: 1_000) {
                try context.report(String(text.dropFirst(start).prefix(1_000)))
            }
            for try await word in try context.dependency(Model.self).answer(question, after: text) {
                text += word
                try context.checkpoint(text)
                try context.report(word)
            }
            return text
        }
    }

    distributed actor Room: PresenceTracking {
        typealias Event = String
        var state: [String] = []

        distributed var online: [String] { present }
        distributed func ring() throws { try context.signal(API.bell, "Last orders") }

        distributed func ask(_ question: String) async throws {
            try await perform(Ask(question: question)) { try await $0.answered($1) }
        }

        distributed func answered(_ answer: SendAnswer<String>) throws {
            var text = try context.lastCheckpoint(as: String.self) ?? ""
            if case .value(let whole) = answer { text = whole }
            state.append(text)
            publish(text)
        }
    }

    struct Scene: Codable, Sendable {
        var lines: [String] = []
        var cursors: [String: Point] = [:]
        var drafts: [String: String] = [:]

        static let live = Live<Scene, String>("room.scene") { scene, line in scene.lines.append(line) }
            .on(API.cursor) { scene, point, user in scene.cursors[user ?? ""] = point }
            .onOutput(of: "Ask", as: String.self) { scene, output in
                scene.drafts[output.key] = output.isOver ? nil : output.values.joined()
            }
    }
    // Doc: end

    @Test("a test joins a user, and reads signals and output")
    func story() async throws {
        try await withTestCluster(nodes: 2, store: .shared) {
            $0.processes = [Room.self]
            $0.activities = [Ask.self]
            $0.dependencies[Model.self] = Model()
        } body: { cluster in
            let room = cluster.hub[Room.self, "lobby"]
            let cursors = room.signals(named: API.cursor.name, as: Point.self)
            let ada = try await cluster.join(room, as: "ada")
            try ada.signal(API.cursor.name, Point(x: 3, y: 4))
            #expect(try await cursors.first { $0.user == "ada" }?.value == Point(x: 3, y: 4))
            #expect(try await room.online == ["ada"])
            try await ada.leave()

            let drafts = room.activityOutput(of: Ask.self, as: String.self)
            try await room.ask("Why?")
            #expect(try await drafts.first { $0.isOver }?.values == ["Why", " not?"])
            #expect(try await room.online == [])
            let bells = room.signals(named: API.bell.name, as: String.self)
            try await room.ring()
            #expect(try await bells.first { $0.user == nil }?.value == "Last orders")
        }
    }
}
