// SPDX-License-Identifier: Apache-2.0

import Foundation
import TestSupport
import Testing

@testable import HubClient

/// The cases that the JavaScript client passes too.
struct Table: Decodable {
    struct Row: Decodable, CustomTestStringConvertible {
        let name: String
        let answers: [String]
        let end: String
        let after: [String?]?
        let differences: [Bool]?
        let within: Int?
        let tokens: Int?

        var testDescription: String { name }
    }

    struct Steps: Decodable, CustomTestStringConvertible {
        let name: String
        let steps: [String]

        var testDescription: String { name }
    }

    let pieces: [String: String]
    let pending: [Steps]
    let calls: [Row]
    let streams: [Row]

    static let folder = URL(filePath: #filePath).deletingLastPathComponent()
    static let shared = Result {
        try Wire.decode(Self.self, in: Data(contentsOf: folder.appending(path: "cases.json")))
    }
}

/// A client whose gateway gives the answers byte by byte, and then none. The last stream stays open.
struct Script {
    let requests = Shared<[(body: Data, token: String?)]>([])
    let client: GatewayClient

    init(_ answers: [String], user: String = "ada") throws {
        let (pieces, tokens) = (try Table.shared.get().pieces, Shared(0))
        let texts = answers.map { $0.components(separatedBy: "+").compactMap { pieces[$0] }.joined() }
        let transport: Transport = { [requests] path, body, token in
            let count = body.map { body in requests.change { $0.append((body, token)) }.count }
            let text = count.map { texts.dropFirst($0 - 1).first ?? "0 " } ?? "200 {'now':1000}"
            return ResponseParts { source in
                guard let status = Int(text.prefix(3)) else { return source.finish(throwing: TimeIsUp()) }
                source.yield(.status(status))
                for byte in text.dropFirst(4).replacing("'", with: "\"").utf8 { source.yield(.data(Data([byte]))) }
                if path != "stream" || count != texts.count { source.finish() }
            }
        }
        client = GatewayClient(user: user, transport: transport) {
            await Task.yield()
            return "\(tokens.change { $0 += 1 })"
        }
    }
}

@Suite("GatewayClient", .live)
struct ClientTests {
    @Test(
        "a call repeats one request, and ends as the table says", .needs(.fullRun),
        arguments: try Table.shared.get().calls)
    func calls(_ row: Table.Row) async throws {
        let script = try Script(row.answers)
        let end: String
        do {
            end = try await script.client.call(API.add, "a", "x", within: .milliseconds(row.within ?? 3_600_000))
                .description
        } catch {
            switch error {
            case .refused(let refusal): end = "refused \(refusal.why)"
            case .notExecuted(let code): end = "notExecuted \(code)"
            case .unknown(let code): end = "unknown \(code)"
            case .answerLost(let code): end = "answerLost \(code)"
            }
        }
        let requests = script.requests.value
        #expect(end == row.end)
        #expect(requests.map(\.body) == row.answers.map { _ in requests[0].body })
        #expect(try Wire.decode(Wire.Call.self, in: requests[0].body).born == 1_000)
        #expect(requests.last?.token == "\(row.tokens ?? 1)")
    }

    @Test("a live value resumes and ends as the table says", arguments: try Table.shared.get().streams)
    func streams(_ row: Table.Row) async throws {
        let script = try Script(row.answers)
        let watcher = Watcher("a", script.client, asList: row.differences != nil)
        try await eventually { script.requests.value.count == row.answers.count }
        try await watcher.shows(row.end)
        let requests = try script.requests.value.map { try Wire.decode(Wire.Stream.self, in: $0.body) }
        #expect(requests.map { $0.follow[0].after } == row.after)
        if let differences = row.differences { #expect(requests.map(\.differences) == differences) }
        #expect(script.requests.value.last?.token == "\(row.tokens ?? 1)")
    }

    @Test("the JavaScript client passes the same table", .needs(.fullRun, .nodeJS))
    func javaScript() async throws {
        let (status, output) = try await RunningProgram.run(["node", Table.folder.appending(path: "cases.mjs").path])
        #expect(status == 0, "\(output)")
    }

    @Test("a result or a refusal that does not decode is a lost answer")
    func undecodable() async throws {
        let (client, command) = (try Script(["seven", "refused"]).client, Command<Nothing, String, Never>("add"))
        for code in ["undecodableResult", "thrown"] {
            await #expect(throws: CallError<Never>.answerLost(code: code)) { try await client.call(command, "a") }
        }
    }

    @Test("calls that need a token at the same time share one")
    func oneRenewal() async throws {
        let script = try Script(Array(repeating: "seven", count: 10))
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<10 { group.addTask { try await script.client.call(API.add, "a", "x") } }
        }
        #expect(Set(script.requests.value.map(\.token)) == ["1"])
    }

    @Test("a cancelled call says that it may have run")
    func cancelled() async throws {
        let script = try Script([])
        let call = Task { try await script.client.call(API.add, "a", "x", within: .seconds(3_600)) }
        try await eventually { !script.requests.value.isEmpty }
        call.cancel()
        await #expect(throws: CallError<Refused>.unknown(code: "unreachable")) { try await call.value }
    }

    @Test("an observed value outlasts its task, but not a change of its id") @MainActor
    func following() async throws {
        let (client, text) = (try Script(["open+snapshot"]).client, Following<String>())
        let first = Task { await text.follow(API.text, of: "a", with: client) }
        try await eventually { text.isLive }
        first.cancel()
        await first.value
        #expect(text.value == "a" && !text.isLive)
        let second = Task { await text.follow(API.text, of: "b", with: client) }
        defer { second.cancel() }
        try await eventually { text.value == nil && text.failure == "unreachable" }
    }

    @Test("an observed list can keep its rows for another input, but not for another user or list") @MainActor
    func keepsPrevious() async throws {
        let lists = ["text", "other"].map { LiveList<Int, String>($0) }
        for (place, isSameClient, keeps) in [(0, true, true), (0, true, false), (0, false, true), (1, true, true)] {
            let (client, text) = (try Script(["open+snapshot"]).client, Following<String>())
            let first = Task { await text.follow(lists[0], 1, with: client) }
            try await eventually { text.isLive }
            first.cancel()
            await first.value
            let next = isSameClient ? client : try Script([], user: "bob").client
            let second = Task { await text.follow(lists[place], 2, with: next, keepsPrevious: keeps) }
            defer { second.cancel() }
            try await eventually { text.failure == "unreachable" }
            #expect(text.value == (place == 0 && isSameClient && keeps ? "a" : nil))
        }
    }
}
