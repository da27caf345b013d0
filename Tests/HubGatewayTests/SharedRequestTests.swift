// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubTesting
import ProcessHub
import TestSupport
import Testing

@testable import HubClient
@testable import HubGateway

@Suite("Commands that share a request", .live)
struct SharedRequestTests {
    private let born = Int64(Date().timeIntervalSince1970 * 1_000)

    private func body(_ input: String, name: String = "add", id: String = "pad", concurrent: Bool? = nil) throws -> Data
    {
        try Wire.Call(name: name, id: id, key: "key-\(input)", born: born, concurrent: concurrent).body(
            input: Wire.encode(input))
    }

    /// The result or the code in each line of the response.
    private func post(_ bodies: [Data], to site: Site) async throws -> [String] {
        let next = try bodies.dropFirst().map { try Wire.encode(String(decoding: $0, as: UTF8.self)) }
        let connection = site.client().connection
        let (_, lines) = try await connection.exchange(
            "call", Wire.Call.body(bodies[0], next: next), connection.token())
        return lines.split(separator: UInt8(ascii: "\n")).map { line in
            let code = try? Wire.decode(String.self, at: "error", "code", in: line)
            return code ?? "\((try? Wire.decode(Int.self, at: "result", in: line)) ?? 0)"
        }
    }

    @Test(
        "a slider's commands need few requests, and run once and in order although answers are lost", .needs(.fullRun))
    func slider() async throws {
        try await Site.run(limits: { $0.sharedTime = .seconds(600) }) { site throws in
            let requests = Shared(0)
            let client = site.client { $0 == "call" && requests.change { $0 += 1 } % 4 == 2 }
            let moves = await MainActor.run {
                (1...240).map { step in
                    Task {
                        try await client.call(API.add, "pad", "\(step % 10)", within: .seconds(3_600), ordered: true)
                    }
                }
            }
            for (step, move) in zip(1..., moves) { #expect(try await move.value == step) }
            #expect(try await client.read(API.look, "pad") == String(repeating: "1234567890", count: 24))
            #expect(requests.value < 120)
        }
    }

    @Test("each command has its own key, check and answer, and any failure but a refusal stops the rest")
    func gateway() async throws {
        try await Site.run(limits: { $0.sharedTime = .seconds(600) }) { site throws in
            let pads = site.gateway.processes { try site.cluster.hub.process(ChildID($0), as: Pad.self) }
            try pads.expose(Command<String, Int, Never>("closed"), allow: { _, _ in false }) { _, _, _ in 0 }
            try pads.expose(Command<String, Int, Never>("unsure"), allow: { _, _ in true }) { _, _, _ in
                throw CancellationError()
            }
            let bodies = try ["a", "", "b"].map { try body($0) }
            #expect(try await post(bodies, to: site) == ["1", "thrown", "2"])
            #expect(try await post(Array(bodies[1...]), to: site) == ["thrown", "2"])
            let deep = Data((String(repeating: "[", count: 40) + String(repeating: "]", count: 40)).utf8)
            let stops = try [
                (body("c", name: "closed"), "forbidden"), (body("c", name: "unsure"), "cancelled"),
                (body("c", id: String(repeating: "x", count: 200)), "invalidName"), (deep, "badRequest"),
            ]
            for (stop, code) in stops {
                #expect(try await post([bodies[0], stop, body("d")], to: site) == ["1", code])
            }
            #expect(try await post([stops[1].0, body("d")], to: site) == ["cancelled"])
            #expect(try await post((0...32).map { try body("\($0)") }, to: site) == ["badRequest"])
            #expect(try await site.client().read(API.look, "pad") == "ab")
            #expect(site.gateway.time.kinds?.map(\.count) == [4])
        }
    }

    @Test("concurrent commands run at once, and each is answered whatever becomes of the others")
    func concurrent() async throws {
        try await Site.run { site throws in
            let begun = Shared(0)
            let pads = site.gateway.processes { try site.cluster.hub.process(ChildID($0), as: Pad.self) }
            try pads.expose(Command<String, Int, Never>("closed"), allow: { _, _ in false }) { _, _, _ in 0 }
            try pads.expose(Command<String, Int, Never>("meet"), allow: { _, _ in true }) { _, input, _ in
                begun.change { $0 += 1 }
                try await eventually { begun.value == 2 }
                return input.count
            }
            let bodies = try [
                body("c", name: "closed", concurrent: true), body("x", name: "meet", id: "one"), Data("{".utf8),
                body("yy", name: "meet", id: "two"), body("a"),
            ]
            #expect(try await post(bodies, to: site) == ["forbidden", "1", "badRequest", "2", "1"])
            #expect(try await post([body("a", concurrent: true)], to: site) == ["1"])
        }
    }

    @Test("a rate that the program has chosen counts each command, and a slow request ends early", arguments: 0...2)
    func limits(sort: Int) async throws {
        try await Site.run { limits in
            limits.sharedTime = .seconds(sort == 2 ? 0 : 600)
            if sort == 0 { limits.requestsPerSecond = 0.0001 }
        } body: { site in
            if sort == 1 { site.gateway.limit(requestsPerSecond: 0.0001) { _ in "all" } }
            let answers = try await post(["a", "b", "c"].map { try body($0) }, to: site)
            #expect(answers == (sort == 2 ? ["1"] : ["1", "tooManyRequests"]))
        }
    }
}
