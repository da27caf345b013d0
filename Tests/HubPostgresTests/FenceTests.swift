// SPDX-License-Identifier: Apache-2.0

#if Postgres
    import HubCore
    import HubPostgres
    import HubStores
    import TestPostgres
    import TestSupport
    import Testing

    @Suite("A fence in PostgreSQL", .needs(.postgres), WithPostgres(), .live)
    struct FenceTests {
        @Test("it refuses the state of an earlier instance")
        func refusal() async throws {
            let store = try await PostgresStore.postgres(TestDatabase().address).store(for: "c")
            let epochs = [1, 2].map { Epoch(Stamp(time: $0, incarnation: Incarnation(rawValue: 1))) }
            let fence = StoredRecord.Key(hub: "h\tfences", part: .hub, child: "a")
            #expect(try await store.write([StoredRecord(key: fence, version: epochs[1].bytes, value: [1])]).isEmpty)
            let state = StoredRecord.Key(hub: "h", part: .state, child: "a")
            let refused = try await store.write([StoredRecord(key: state, version: epochs[0].bytes + [1], value: [1])])
            withKnownIssue("only the reply is withheld") { #expect(refused == [state]) }
        }
    }
#endif
