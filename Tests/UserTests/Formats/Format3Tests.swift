// SPDX-License-Identifier: Apache-2.0

import ProcessHub
import TestPostgres
import TestSupport
import Testing

@Suite("Format 3", .live)
struct Format3Tests {
    private let kept = KeptStores("Format3")

    @Test("a directory of 1.1 keeps its entities, keys, heirs and dead letters")
    func directory() async throws { try await kept.directory(Self.check) }

    @Test("a backup of 1.1 keeps its entities, keys, heirs and dead letters")
    func backup() async throws { try await kept.backup(processes: 3, Self.check) }

    @Test("a database of 1.1 keeps its entities, keys, heirs and dead letters", .needs(.postgresTrait, .postgres))
    func postgres() async throws { try await kept.postgres(Self.check) }

    static func check(_ hub: Hub, _ arrivals: Logbook) async throws {
        // No call is needed for the sends of an entity or an heir to go on.
        try await eventually { Set(arrivals.lines).isSuperset(of: ["asked", "bequeathed"]) }
        #expect(try await hub[Passbook.self, "teller"].read() == ["asked"])
        #expect(try await hub[Passbook.self, "niece"].read() == ["bequeathed"])
        try await eventually { try await hub[Passbook.self, "asker"].read() == ["teller has it"] }

        let closing = try await withIdempotencyKey("close") {
            try await hub[Passbook.self, "closed"].close(passing: "bequeathed", to: hub[Passbook.self, "niece"])
        }
        #expect(closing == "closed with 1 lines")
        try await checkKeys(of: hub[Passbook.self, "busy"])

        let letter = try #require(await hub.deadLetters().first { !$0.isErased })
        #expect(try letter.failed.arguments(String.self) == "lost")
        let receiver = try await hub.start(Chronicle.self, id: "nobody", "found")
        try await hub.retry(deadLetter: letter.id, force: letter.needsForce)
        try await eventually { try await receiver.read() == ["found", "lost"] }
    }

    private static func checkKeys(of busy: Passbook) async throws {
        let add = { (number: Int) in try await withIdempotencyKey("key \(number)") { try await busy.add("\(number)") } }
        for number in [Passbook.keys - 90, Passbook.keys] { #expect(try await add(number) == number) }
        let forgotten = await #expect(throws: HubError.self) { try await add(1) }
        #expect(forgotten?.code == .replyGone)
        #expect(try await busy.read() == (1...Passbook.keys).map { "\($0)" })
    }
}
