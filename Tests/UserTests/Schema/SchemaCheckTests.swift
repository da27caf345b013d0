// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubClient
import HubGateway
import HubTesting
import Hummingbird
import Logging
import ProcessHub
import Synchronization
import TestSupport
import Testing

/// Releases of one kind. `write` sets all that a release has, and `read` shows it.
private protocol Shelf: Entity {
    static func write(in hub: Hub) async throws
    static func read(in hub: Hub) async throws -> String
}

extension Shelf {
    static var kind: ProcessKind { "Shelf" }
}

private struct Book: Codable { var title = "" }

private distributed actor First: Shelf {
    struct State: Codable { var name = "", books: [Book] = [] }
    var state = State()
    distributed func fill() { state.name += "a" }
    distributed func show() -> String { state.name }
    static func write(in hub: Hub) async throws { try await hub[Self.self, "x"].fill() }
    static func read(in hub: Hub) async throws -> String { try await hub[Self.self, "x"].show() }
}

private distributed actor TopLevel: Shelf {
    struct State: Codable { var name = "", books: [Book] = [], floor = 0 }
    var state = State()
    distributed func fill() { state.floor = 3 }
    distributed func show() -> String { "\(state.name) \(state.floor)" }
    static func write(in hub: Hub) async throws { try await hub[Self.self, "x"].fill() }
    static func read(in hub: Hub) async throws -> String { try await hub[Self.self, "x"].show() }
}

private distributed actor Nested: Shelf {
    struct Book: Codable { var title = "", author: String? }
    struct State: Codable { var name = "", books: [Book] = [] }
    var state = State()
    distributed func fill() { state.books = [Book(author: "Ada")] }
    distributed func show() -> String { state.name }
    static func write(in hub: Hub) async throws { try await hub[Self.self, "x"].fill() }
    static func read(in hub: Hub) async throws -> String { try await hub[Self.self, "x"].show() }
}

private distributed actor Prepared: Shelf {
    static var formerProperties: [FormerProperty] { [.renamed("label", to: "name")] }
    var state = First.State()
    distributed func fill() { state.name += "a" }
    distributed func show() -> String { state.name }
    static func write(in hub: Hub) async throws { try await hub[Self.self, "x"].fill() }
    static func read(in hub: Hub) async throws -> String { try await hub[Self.self, "x"].show() }
}

private distributed actor Renamed: Shelf {
    struct State: Codable { var label = "", books: [Book] = [] }
    static var formerProperties: [FormerProperty] { [.renamed("name", to: "label")] }
    var state = State()
    distributed func fill() { state.label += "b" }
    distributed func show() -> String { state.label }
    static func write(in hub: Hub) async throws { try await hub[Self.self, "x"].fill() }
    static func read(in hub: Hub) async throws -> String { try await hub[Self.self, "x"].show() }
}

private distributed actor Till: Entity {
    /// It begins as synthesized coding does.
    struct Receipt: Codable {
        enum CodingKeys: CodingKey { case shop, cents }
        var shop = "", cents = 0
        init() {}
        init(from decoder: any Decoder) throws {
            let container = try decoder.container(keyedBy: CodingKeys.self)
            shop = try container.decode(String.self, forKey: .shop)
            cents = Int(try container.decode(String.self, forKey: .cents)) ?? 0
        }
        func encode(to encoder: any Encoder) throws { try ["shop": shop, "cents": "\(cents)"].encode(to: encoder) }
    }

    var state: [Receipt] = []
    distributed func sell(_ book: Book) { state.append(Receipt()) }
}

private struct Reorder: Activity {
    var book: Book
    func run(_ context: ActivityContext) -> Int { 1 }
}

private distributed actor Allowance: Entity {
    struct Terms: Codable {
        var limit = Allowance.terms.withLock { $0.limit }, plans = [Allowance.terms.withLock { $0.plan }]
    }
    struct State: Codable { var id = UUID(), terms = Terms() }
    static let terms = Mutex((limit: 0, plan: ""))
    var state = State()
}

@Suite("The check of a schema", .live)
final class SchemaCheckTests: Sendable {
    private struct User: Identifiable { let id: String }

    private let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
    private var file: URL { folder.appending(path: "schema.txt") }
    private var text: String { get throws { try String(contentsOf: file, encoding: .utf8) } }

    init() throws {
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        try Data().write(to: folder.appending(path: "Package.swift"))
        try Data("ProcessHub schema 1\nend".utf8).write(to: file)
    }

    deinit { try? FileManager.default.removeItem(at: folder) }

    /// - Returns: the error's text; empty if the check passes.
    private func check(
        _ configure: @Sendable (inout HubConfiguration) -> Void, services: @Sendable (Hub) throws -> Any = { _ in () }
    ) async
        -> String
    {
        do {
            let source = folder.appending(path: "Tests/AppTests/Test.swift").path
            try await checkSchema("schema.txt", configure, services: services, source: source)
            return ""
        } catch {
            return "\(error)"
        }
    }

    private func check(_ kind: any Shelf.Type) async -> String { await check { $0.processes = [kind] } }

    @Test("a safe change is written to the file, and any other leaves it and names the step")
    func updates() async throws {
        #expect(await check(First.self) == "")
        #expect(await check(TopLevel.self) == "")
        let accepted = try text
        #expect(accepted.contains("required floor: Int"))
        let failure = await check(Nested.self)
        #expect(failure.contains("books.*.author is added") && failure.contains("PHUB_ACCEPT_SCHEMA=1"), "\(failure)")
        #expect(try text == accepted)
    }

    @Test("a changed initial value is not safe, unless it differs each time")
    func initialValues() async throws {
        func check(limit: Int, plan: String) async -> String {
            Allowance.terms.withLock { $0 = (limit, plan) }
            return await self.check { $0.processes = [Allowance.self] }
        }
        for _ in 0..<2 { #expect(await check(limit: 10, plan: "free") == "") }
        #expect(try text.contains("initial id = varies") && !text.contains("free"))
        #expect(await check(limit: -1, plan: "free").contains("initial value of terms.limit: changes from 10 to -1"))
        #expect(await check(limit: 10, plan: "paid").contains("initial value of terms.plans: changes"))
    }

    @Test("a missing or damaged file fails the check, and one from Windows is left as it is")
    func files() async throws {
        #expect(await check(First.self) == "")
        let windows = try #require(text.replacing("\n", with: "\r\n").data(using: .utf16))
        try windows.write(to: file)
        #expect(await check(First.self) == "")
        #expect(try Data(contentsOf: file) == windows)
        try windows.dropLast(20).write(to: file)
        #expect(await check(First.self).contains("schema.txt cannot be read"))
        try FileManager.default.removeItem(at: file)
        #expect(await check(First.self).contains("there is no such file"))
    }

    @Test("activities, jobs and all that a gateway exposes are compared")
    func everything() async throws {
        let failure = await check {
            $0.processes = [First.self]
            $0.activities = [Reorder.self]
            $0.jobs = [Job("count", every: .seconds(5)) { _ in }]
        } services: { hub in
            let gateway = Gateway(hub, on: Router(), at: "/api/") { _, _ in User(id: "ada") }
            try gateway[First.self].expose(Command<Book, Nothing, Never>("fill"), allow: { _, _ in true }) { _, _, _ in
            }
            try gateway[First.self].expose(Read<String>("show"), allow: { _, _ in true }) { try await $0.show() }
            try gateway.expose(LiveList<Nothing, Int>("count"), allow: { _, _ in true }) { _, _ in
                hub.query(First.self).liveCount()
            } show: { count, _ in
                count
            }
            return gateway
        }
        for added in ["activity Reorder", "job count", "command api/fill", "lookup api/show", "list api/count"] {
            #expect(failure.contains("\(added): is added"), "\(failure)")
        }
    }

    @Test("a rollback works exactly where the check has passed", .needs(.fullRun), arguments: 0..<3)
    func rollbacks(row: Int) async throws {
        let rows: [(old: any Shelf.Type, new: any Shelf.Type, last: String?)] = [
            (First.self, TopLevel.self, "aa 3"), (First.self, Renamed.self, nil),
            (Prepared.self, Renamed.self, "aba"),
        ]
        let (old, new, last) = rows[row]
        #expect(await check(old) == "")
        let failure = await check(new)
        #expect(last == nil ? failure.contains("cannot be rolled back") : failure.isEmpty, "\(failure)")

        var options = TestCluster.Options(logger: Logger(label: "quiet") { _ in SwiftLogNoOpLogHandler() })
        options.callsAreRemote = true
        let store = MemoryStore()
        func run<Value>(_ kind: any Shelf.Type, _ body: (Hub) async throws -> Value) async throws -> Value {
            try await withTestCluster(nodes: 1, options: options) { hub in
                hub.processes = [kind]
                hub.store = store
            } body: {
                try await body($0.hub)
            }
        }
        try await run(old, old.write)
        try await run(new, new.write)
        let error = await hubError { try await run(old, old.write) }
        #expect(error?.code == (last == nil ? .startFailed : nil))
        if let last { #expect(try await run(new, new.read) == last) }
    }

    @Test("a test cluster warns once of values that do not fit the schema, and goes on")
    func handWritten() async throws {
        let warnings = Logbook()
        var options = TestCluster.Options(logger: Logger(label: "test") { _ in Recorder(lines: warnings) })
        options.callsAreRemote = true
        try await withTestCluster(nodes: 2, store: .shared, options: options) {
            $0.processes = [Till.self]
        } body: { cluster in
            for key in ["a", "b", "c"] { try await cluster.hub[Till.self, key].sell(Book()) }
        }
        #expect(warnings.lines == ["*.cents is not encoded as Int"])
    }

    private struct Recorder: LogHandler {
        let lines: Logbook
        var metadata: Logger.Metadata = [:]
        var logLevel = Logger.Level.warning

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }

        func log(event: LogEvent) {
            if "\(event.message)".contains("schema") { lines.add("\(event.metadata?["why"] ?? "")") }
        }
    }
}
