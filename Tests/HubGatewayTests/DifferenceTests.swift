// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubTesting
import ProcessHub
import TestSupport
import Testing

@testable import HubClient
@testable import HubGateway

@Suite("Differences of lists", .live)
struct DifferenceTests {
    private struct Row: Codable, Equatable {
        var id: Int
        var steps = 0
        var text = String(repeating: "Each row says the same, \"naïvely\". ", count: 9)
    }

    private static let rows = (0..<200).map { Row(id: $0) }

    /// Checks that the difference gives the new text after a trip through JSON, and returns its size.
    @discardableResult
    private func bytes(from old: Data, to new: Data) throws -> Int {
        let json = try Wire.encode(Difference(from: Array(old), to: Array(new)))
        try #require(try Wire.decode(Difference.self, in: json).applied(to: old) == new)
        return json.count
    }

    @Test("a row that changes, moves, comes or goes costs little among similar rows", arguments: [0, 77, 199])
    func small(_ place: Int) throws {
        let changes: [(inout [Row]) -> Void] = [
            { $0[place].steps = 1 },
            { $0.remove(at: place) },
            { $0.insert(Row(id: 500, text: "new"), at: place) },
            { $0.append($0.remove(at: place)) },
            { $0 = [Row(id: 500)] + $0.dropLast() },
            { $0.insert(Row(id: $0.remove(at: place).id, steps: 1), at: 0) },
        ]
        for change in changes {
            var new = Self.rows
            change(&new)
            #expect(try bytes(from: Wire.encode(Self.rows), to: Wire.encode(new)) < 600)
        }
    }

    @Test("any text gives any other, without cutting a character")
    func randomTexts() throws {
        var random = SeededGenerator(seed: 1)
        let letters = ["a", "\"", "é", "è", "ũ", "😀", "😁", "\u{FEFF}", String(repeating: "€", count: 20)]
        func text(_ most: Int) -> [String] {
            (0..<Int.random(in: 0...most, using: &random)).compactMap { _ in letters.randomElement(using: &random) }
        }
        for _ in 0..<500 {
            let old = text(60)
            let new = (0..<Int.random(in: 0...4, using: &random)).flatMap { _ in
                old.dropFirst(.random(in: 0...20, using: &random)).prefix(.random(in: 0...60, using: &random)) + text(2)
            }
            try bytes(from: Data(old.joined().utf8), to: Data(new.joined().utf8))
        }
    }

    @Test("a stream keeps results only if its client has asked, and within its limit")
    func keptResults() {
        let traffic = Traffic(GatewayLimits())
        let most = GatewayLimits.keptResultBytes.stream
        #expect(OpenStream(GatewayLimits(), countedIn: traffic).admitResult(bytes: most) == nil)
        let stream = OpenStream(GatewayLimits(), countedIn: traffic, sendsDifferences: true)
        let permit = stream.admitResult(bytes: most)
        #expect(permit != nil && stream.admitResult(bytes: most) == nil)
        permit?.leave()
        #expect(stream.admitResult(bytes: most) != nil)
    }

    @Test("twenty edits of one row of 73 kB send at most 100 kB, and an earlier client gets whole results")
    func traffic() async throws {
        try await Site.run { site in
            let list = LiveList<Nothing, [Row]>("rows")
            let hub = site.cluster.hub
            try site.gateway.expose(list, allow: { _, _ in true }) { _, _ in
                hub.query(Chore.self).liveStates()
            } show: { page, _ in
                var rows = Array(Self.rows.prefix(197))
                rows[100].steps = page.items.first?.steps ?? 0
                return rows
            }
            let new = Reader(list, at: site, as: "ada", asks: true)
            let old = Reader(list, at: site, as: "bob", asks: false)
            defer { for reader in [new, old] { reader.task.cancel() } }
            for steps in 0...20 {
                if steps > 0 { _ = try await hub[Chore.self, "a"].step(for: "ada") }
                try await eventually { [new, old].allSatisfy { $0.rows.value.dropFirst(100).first?.steps == steps } }
            }
            #expect(new.rows.value == old.rows.value)
            #expect((73_000...100_000).contains(new.bytes.value))
            #expect(old.bytes.value > 21 * 73_000)
        }
    }

    /// Follows a list, and counts the bytes of its streams.
    private struct Reader {
        let bytes = Shared(0)
        let rows = Shared<[Row]>([])
        let task: Task<Void, Never>

        init(_ list: LiveList<Nothing, [Row]>, at site: Site, as user: String, asks: Bool) {
            let session = SessionTransport(site.url)
            let transport: Transport = { [bytes] path, body, token in
                let text = body.map { String(decoding: $0, as: UTF8.self) }
                let sent = asks ? text : text?.replacing(#""differences":true,"#, with: "")
                let parts = session.send(path, sent.map { Data($0.utf8) }, token)
                return ResponseParts {
                    let part = try await parts.first { _ in true }
                    if case .data(let data) = part { bytes.change { $0 += data.count } }
                    return part
                }
            }
            task = Task { [rows] in
                for await state in await GatewayClient(user: user, transport: transport, token: { user }).follow(list) {
                    rows.change { $0 = state.value ?? [] }
                }
            }
        }
    }
}
