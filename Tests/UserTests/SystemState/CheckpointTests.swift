// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import Synchronization
import TestSupport
import Testing

/// Tells each attempt how to end, and notes what it began with.
private final class Prompter: Sendable {
    enum Ending { case hangs, fails, stalls, postpones, refuses, returns, chats }
    struct Refusal: Error, Codable {}

    let endings: [Ending]
    let beginnings = Mutex<[String]>([])

    init(_ endings: [Ending]) { self.endings = endings }
    var begun: [String] { beginnings.withLock { $0 } }
}

/// Each attempt adds its number to the text.
private func write(_ context: ActivityContext) async throws -> String {
    let prompter = try context.dependency(Prompter.self)
    let start = try context.lastCheckpoint(as: String.self) ?? ""
    let text = start + "\(context.attempt)"
    try context.checkpoint("outdated")
    try context.checkpoint(text)
    prompter.beginnings.withLock { $0.append(start) }
    switch prompter.endings[context.attempt - 1] {
    case .hangs: try await Task.sleep(for: .seconds(3_600))
    case .fails: throw CancellationError()
    case .stalls:
        try context.checkpoint(start)
        throw CancellationError()
    case .postpones: throw RetryLater(after: .milliseconds(50))
    case .refuses: throw Prompter.Refusal()
    case .returns: break
    case .chats:
        for step in 0..<60 {
            if step < 30 { try context.report(step) } else { try context.checkpoint(step) }
            try await Task.sleep(for: .milliseconds(25))
        }
    }
    return text
}

private struct Write: Activity {
    static var retry: ActivityRetry { .attempts(3, backOff: .milliseconds(1) ... .milliseconds(1)) }
    static var errors: [any (Error & Codable & Sendable).Type] { [Prompter.Refusal.self] }
    func run(_ context: ActivityContext) async throws -> String { try await write(context) }
}

private struct WriteBriskly: Activity {
    static var silenceDeadline: Duration? { .milliseconds(600) }
    func run(_ context: ActivityContext) async throws -> String { try await write(context) }
}

/// Copies 100 of 1 000 rows in each attempt, and fails.
private struct Copy: Activity {
    static var retry: ActivityRetry { .attempts(2) }

    func run(_ context: ActivityContext) throws {
        let done = try context.lastCheckpoint(as: Set<Int>.self)?.count ?? 0
        try context.dependency(Prompter.self).beginnings.withLock { $0.append("\(done)") }
        try context.checkpoint(Set(0..<min(done + 100, 1_000)))
        throw CancellationError()
    }
}

private struct Misuse: Activity {
    struct Unencodable: Encodable {
        func encode(to encoder: any Encoder) throws { throw CancellationError() }
    }

    func run(_ context: ActivityContext) async throws -> String {
        if context.attempt == 1 {
            try context.checkpoint(String(repeating: "x", count: 250_000))
            throw RetryLater(after: .milliseconds(1))
        }
        let errors = [
            #expect(throws: HubError.self) { try context.checkpoint(String(repeating: "x", count: 256 << 10)) },
            #expect(throws: HubError.self) { try context.checkpoint(Unencodable()) },
            #expect(throws: HubError.self) { try context.lastCheckpoint(as: Int.self) },
        ]
        #expect(errors.map { $0?.code } == [.tooLarge, .unencodableArguments, .undecodableArguments])
        let title = try await context.hub[Author.self, "a"].title()
        return "\(title) \(try context.lastCheckpoint(as: String.self)?.count ?? 0)"
    }
}

private distributed actor Author: Entity {
    var state: [String] = []

    distributed func answers() -> [String] { state }
    distributed func title() throws -> String { try context.lastCheckpoint(as: String.self) ?? "untitled" }
    distributed func begin() async throws -> String { try await perform(Write()) { try await $0.written($1) } }
    distributed func beginBriskly() async throws { try await perform(WriteBriskly()) { try await $0.written($1) } }
    distributed func beginUnheard() async throws { try await perform(Write()) }
    distributed func copy() async throws { try await perform(Copy()) }
    distributed func misuse() async throws { try await perform(Misuse()) { try await $0.written($1) } }
    distributed func abort(_ key: String) { cancel(activity: key) }

    distributed func written(_ answer: SendAnswer<String>) throws {
        let rest = try context.lastCheckpoint(as: String.self) ?? "nothing"
        switch answer {
        case .value(let text): state.append("\(text), and \(rest)")
        case .thrown: state.append("thrown after \(rest)")
        case .givenUp: state.append("given up after \(rest)")
        }
    }
}

@Suite("Checkpoints of activities", .live)
struct CheckpointTests {
    private let log = Logbook()

    private func run(_ endings: Prompter.Ending..., body: (TestCluster, Author, Prompter) async throws -> Void)
        async throws
    {
        let prompter = Prompter(endings)
        try await withTestCluster(nodes: 2, store: .shared, options: TestCluster.Options(logger: log.logger)) {
            $0.processes = [Author.self]
            $0.activities = [Write.self, WriteBriskly.self, Copy.self, Misuse.self]
            $0.dependencies[Prompter.self] = prompter
        } body: {
            try await body($0, $0.hub[Author.self, "a"], prompter)
        }
    }

    /// Skips the pauses between attempts until the condition holds.
    private func advance(_ cluster: TestCluster, until isDone: () async throws -> Bool) async throws {
        try await eventually {
            let pending = try? await cluster.hub.pending(of: "Author:a").activities.first
            if pending?.nextAttempt != nil { try await cluster.advance(by: .seconds(1)) }
            return try await isDone()
        }
    }

    private func answers(of author: Author, in cluster: TestCluster) async throws -> [String] {
        try await advance(cluster) { try await !author.answers().isEmpty }
        return try await author.answers()
    }

    @Test("each attempt resumes from the one before, and a value comes without a checkpoint")
    func resumes() async throws {
        try await run(.fails, .postpones, .returns) { cluster, author, prompter in
            _ = try await author.begin()
            #expect(
                try await answers(of: author, in: cluster) == ["123, and nothing"] && prompter.begun == ["", "1", "12"])
        }
    }

    @Test("an activity goes on while it makes progress, and an equal set is none")
    func progress() async throws {
        try await run { cluster, author, prompter in
            try await author.copy()
            try await advance(cluster) { try await !cluster.hub.deadLetters().isEmpty }
            #expect(prompter.begun == (0...10).map { "\($0 * 100)" } + ["1000"])
        }
    }

    @Test("the answer method reads the last one after an error or the last attempt", arguments: [false, true])
    func ends(isRefused: Bool) async throws {
        try await run(.fails, .fails, isRefused ? .refuses : .fails, .stalls, .stalls, .stalls) { cluster, author, _ in
            _ = try await author.begin()
            #expect(
                try await answers(of: author, in: cluster) == [isRefused ? "thrown after 123" : "given up after 123"])
        }
    }

    @Test("a cancellation keeps the latest one, also from another node, and is no failure")
    func cancelled() async throws {
        try await run(.hangs) { cluster, author, prompter in
            let key = try await author.begin()
            try await eventually { prompter.begun.count == 1 }
            try await cluster.hub.move("Author:a", to: cluster.host(of: "Author:a") == "a" ? "b" : "a")
            try await author.abort(key)
            #expect(try await answers(of: author, in: cluster) == ["given up after 1"])
            #expect(!log.lines.contains { $0.contains("activity failed") })
        }
    }

    @Test("a node that shuts down passes on the latest one")
    func shutdown() async throws {
        try await run(.hangs, .returns) { cluster, author, prompter in
            _ = try await author.begin()
            try await eventually { prompter.begun.count == 1 }
            let host = try cluster.host(of: "Author:a")
            try cluster.hub(on: host).node.shutdownTime = .seconds(2)
            try await cluster.leave(host)
            #expect(try await answers(of: author, in: cluster) == ["12, and nothing"])
        }
    }

    @Test("one is saved while its attempt runs, and outlasts a crash", .needs(.fullRun), arguments: [false, true])
    func crash(isStopped: Bool) async throws {
        let store = MemoryStore()
        let prompter = Prompter([.hangs, .returns])
        try await withTestCluster(nodes: 2) {
            $0.store = store
            $0.processes = [Author.self]
            $0.activities = [Write.self]
            $0.dependencies[Prompter.self] = prompter
        } body: { cluster in
            _ = try await cluster.hub[Author.self, "a"].begin()
            try await eventually { prompter.begun.count == 1 }
            let host = try cluster.host(of: "Author:a")
            if isStopped { try await cluster.hub.stop("Author:a") }
            try await eventually { store.has("@ checkpoint", in: cluster.hub.id) }
            try await cluster.crash(host)
            try await cluster.advance(by: .seconds(15))
            try await eventually { prompter.begun == ["", "1"] }
        }
    }

    @Test("the retry of a dead letter resumes")
    func deadLetter() async throws {
        try await run(.fails, .stalls, .stalls, .stalls) { cluster, author, prompter in
            try await author.beginUnheard()
            try await advance(cluster) { try await !cluster.hub.deadLetters().isEmpty }
            let letter = try #require(try await cluster.hub.deadLetters().first)
            try await cluster.hub.retry(deadLetter: letter.id, force: true)
            try await eventually { prompter.begun.starts(with: ["", "1", "1", "1", "1"]) }
        }
    }

    @Test("silence ends an attempt, and output or checkpoints keep it going", .needs(.fullRun))
    func silence() async throws {
        try await run(.hangs, .chats) { cluster, author, _ in
            try await author.beginBriskly()
            #expect(try await answers(of: author, in: cluster) == ["12, and nothing"])
            #expect(log.lines.count { $0.contains("activity failed") } == 1)
        }
    }

    @Test("a wrong checkpoint is refused by its cause, a large one is kept, and an attempt can call its hub")
    func misuse() async throws {
        try await run { cluster, author, _ in
            try await author.misuse()
            #expect(try await answers(of: author, in: cluster) == ["untitled 250000, and nothing"])
        }
    }

    private struct Impatient: Activity {
        static var silenceDeadline: Duration? { .zero }
        func run(_: ActivityContext) {}
    }

    @Test("a deadline for silence must be positive")
    func refusal() {
        let error = #expect(throws: HubError.self) {
            try Hub("h", on: Node(name: "a")) { $0.activities = [Impatient.self] }
        }
        #expect(error?.message.contains("Impatient: its silenceDeadline") == true)
    }
}
