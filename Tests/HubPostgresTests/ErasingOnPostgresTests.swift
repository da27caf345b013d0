// SPDX-License-Identifier: Apache-2.0

#if Postgres
    import Distributed
    import HubPostgres
    import HubTesting
    import ProcessHub
    import TestPostgres
    import TestSupport
    import Testing

    distributed actor Resident: Entity, Journaled, Publishing {
        typealias Event = String
        enum Change: Codable, Sendable { case moved(String) }
        var state = ""

        func apply(_ change: Change) { if case .moved(let address) = change { state = address } }

        distributed func move(to address: String) async throws {
            try record(.moved(address))
            publish(address)
            try await send(to: context.hub.process("nobody", as: Postman.self)) { try await $0.note(address) }
        }

        distributed func leave() -> String {
            context.stop()
            return state
        }
    }

    distributed actor Postman: HubProcess {
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed func note(_ address: String) {}
    }

    extension TestDatabase {
        /// The tables in which some row has the text, as it is or among its bytes.
        fileprivate func tables(with text: String) async throws -> [String] {
            let tables = try await execute("select tablename from pg_tables where schemaname = current_schema()")
            let hasText = "r::text like '%\(text)%' or r::text like '%' || encode('\(text)', 'hex') || '%'"
            let questions = tables.split(separator: "\n").map {
                "(select '\($0)' from \($0) r where \(hasText) limit 1)"
            }
            return try await execute(questions.joined(separator: " union all ")).split(separator: "\n").map(String.init)
        }
    }

    extension PostgresTests {
        @Test("no row of any table has the data of an erased entity", .live, arguments: [false, true])
        func erasing(hasStopped: Bool) async throws {
            let (database, marker) = (try await TestDatabase(), "13 Marker Lane")
            try await withTestCluster(nodes: 3) { [address = database.address] in
                $0.processes = [Resident.self, Postman.self]
                $0.store = .postgres(address)
                $0.partition = .majority(initialSize: 3)
            } body: { cluster in
                let (ada, address) = (cluster.hub[Resident.self, "ada"], String(repeating: marker, count: 500))
                try await withIdempotencyKey("in") { try await ada.move(to: address) }
                try await eventually { try await cluster.hub.deadLetters().count == 1 }
                if hasStopped { #expect(try await withIdempotencyKey("out") { try await ada.leave() } == address) }
                #expect(try await database.tables(with: marker) == ["process_hub_records"])

                try await cluster.hub.erase(Resident.self, "ada")
                #expect(try await database.tables(with: marker) == [])
                let error = await #expect(throws: HubError.self) {
                    try await withIdempotencyKey("in") { try await ada.move(to: address) }
                }
                #expect(error?.code == .replyGone)
                try await cluster.settle()
                #expect(try await database.tables(with: marker) == [])
            }
        }
    }
#endif
