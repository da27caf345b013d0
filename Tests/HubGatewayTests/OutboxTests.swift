// SPDX-License-Identifier: Apache-2.0

import Foundation
import TestSupport
import Testing

@testable import HubClient

@Suite("Outbox", .live)
final class OutboxTests: Sendable {
    private let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)

    deinit { try? FileManager.default.removeItem(at: folder) }

    /// Opens the outbox as an app that has just started, and reads so many results.
    private func results(_ count: Int, with client: GatewayClient) async throws -> [Result<Int, CallError<Refused>>] {
        let outbox = try Outbox(client, in: folder)
        async let _ = outbox.run()
        return try await withTimeLimit(.seconds(30)) {
            await outbox.results(of: API.add).prefix(count).reduce(into: []) { $0.append($1.result) }
        }
    }

    @Test("commands run once and in order, though the app restarts before it has an answer")
    func restart() async throws {
        try await Site.run { site in
            do {
                let outbox = try Outbox(site.client { $0 == "call" }, in: folder)
                for text in ["a", "", "b"] { try await outbox.enqueue(API.add, "pad", text, within: .seconds(600)) }
                async let _ = outbox.run()
                try await eventually { [client = site.client()] in try await client.read(API.look, "pad") == "a" }
            }
            #expect(try await Outbox(site.client("Ada"), in: folder).count == 0)
            let all = try await results(3, with: site.client())
            #expect(all == [.success(1), .failure(.refused(Refused(why: "empty"))), .success(2)])
            // The reader never came back from the last result.
            #expect(try await results(1, with: Script([]).client) == [.success(2)])
        }
    }

    @Test("a command that is too late stays at home, and is unknown only if it has left before")
    func late() async throws {
        let (script, files) = (try Script([]), OutboxFolder(of: "ada", in: folder))
        let outbox = try Outbox(script.client, in: folder)
        for _ in 0..<2 { try await outbox.enqueue(API.add, "pad", "a", within: .zero) }
        var first = try files.load()[0]
        first.born = 1
        try files.save(first)
        let all = try await results(2, with: script.client)
        #expect(all == [.failure(.unknown(code: "unreachable")), .failure(.notExecuted(code: "unreachable"))])
        #expect(script.requests.value.isEmpty)
    }

    @Test("an outbox of 1.1 keeps its unread result and its queued command")
    func format3() async throws {
        let kept = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "OutboxFormat1")
        try FileManager.default.copyItem(at: kept, to: folder)
        try await Site.run { site in
            let all = try await results(2, with: site.client())
            #expect(all == [.failure(.notExecuted(code: "unreachable")), .success(6)])
            #expect(try await site.client().read(API.look, "pad") == "queued")
        }
    }

    @Test("a queued command waits for its user to sign in again")
    func signedOut() async throws {
        let client = try Script(["stranger", "stranger", "seven"], user: "../a").client
        try await Outbox(client, in: folder).enqueue(API.add, "pad", "a", within: .seconds(600))
        #expect(try await results(1, with: client) == [.success(7)])
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path) == ["user-%2e%2e%2fa"])
    }
}
