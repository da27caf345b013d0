// SPDX-License-Identifier: Apache-2.0

#if Postgres
    import HubCore
    import HubStores
    import TestPostgres
    import TestSupport
    import Testing

    @testable import HubPostgres

    @Suite("A fence in PostgreSQL", .needs(.postgres), WithPostgres(), .live)
    struct FenceTests {
        private static func epoch(_ time: UInt64) -> [UInt8] {
            Epoch(Stamp(time: time, incarnation: Incarnation(rawValue: 1))).bytes
        }

        private func fence(_ child: ChildID, _ time: UInt64) -> StoredRecord {
            StoredRecord(key: .init(hub: "h\tfences", part: .hub, child: child), version: Self.epoch(time), value: [])
        }

        private func state(_ child: ChildID) -> StoredRecord {
            StoredRecord(key: .init(hub: "h", part: .state, child: child), version: Self.epoch(2) + [1], value: [1])
        }

        @Test("it refuses the save of an earlier instance, and nothing else in its batch", arguments: [true, false])
        func refusal(hasCopy: Bool) async throws {
            let store = PostgresStore.postgres(try await TestDatabase().address)
            _ = try await store.write([fence("late", 3), fence("own", 2), fence("copied", 3)])
            let states = ["late", "own", "unfenced", "copied"].dropLast(hasCopy ? 0 : 1).map(state)
            let fences = ["late", "own", "unfenced"].map { fence($0, 0).key }
            #expect(try await store.write(states, reading: fences).refused == [states[0].key])
            #expect(try await Set(store.read(states.map(\.key))) == Set(states.dropFirst()))
        }

        @Test("a state's same-commit rows are written if and only if it is", arguments: [true, false])
        func sameCommitRows(isBesideWake: Bool) async throws {
            let store = PostgresStore.postgres(try await TestDatabase().address)
            let later = StoredRecord(key: state("stale").key, version: Self.epoch(3), value: [2])
            _ = try await store.write([fence("late", 3), fence("own", 2), later])
            for children: [ChildID] in [["late", "own", "stale"], ["usual"]] {
                var states = children.map(state)
                for (place, child) in children.enumerated() {
                    let key = StoredRecord.Key(hub: "entries", part: .child, child: child)
                    states[place].sameCommitRows = [StoredRecord(key: key, version: Self.epoch(2), value: [1])]
                }
                let records = states + (isBesideWake ? [fence("woken", 2)] : [])
                let refused = try await store.write(records, reading: children.map { fence($0, 0).key }).refused
                #expect(Set(refused.map(\.child)) == Set(children).intersection(["late", "stale"]))
            }
            #expect(try await store.children(of: "entries", after: nil, limit: 9).map(\.key.child) == ["own", "usual"])
            #expect(try await store.states(of: "h", after: nil, limit: 9) == [state("own"), later, state("usual")])
            #expect(try await store.read([fence("woken", 2).key]).count == (isBesideWake ? 1 : 0))
        }

        @Test("the usual save needs only its own function, and any other is handed to the general one")
        func usualSave() async throws {
            let database = try await TestDatabase()
            let store = PostgresStore.postgres(database.address)
            _ = try await store.write([fence("late", 3), fence("own", 2)])
            try await database.execute("alter function process_hub_put rename to hidden")
            let result = try await store.write(
                [state("own"), state("unfenced")], reading: [fence("own", 0).key, fence("unfenced", 0).key])
            #expect(result.refused.isEmpty && result.found.contains(fence("own", 2)))
            await #expect(throws: (any Error).self) {
                try await store.write([state("late")], reading: [fence("late", 0).key])
            }
            #expect(try await store.read([state("own").key, state("late").key]) == [state("own")])
        }

        @Test("a lone save has a function of its own, which writes nothing in an unusual case")
        func loneSave() async throws {
            let database = try await TestDatabase()
            let store = PostgresStore.postgres(database.address)
            let later = StoredRecord(key: state("stale").key, version: Self.epoch(3), value: [2])
            let sentinel = StoredRecord.Key(hub: HubID("h" + StoreSentinel.hubSuffix), part: .hub, child: "s")
            _ = try await store.write([
                fence("late", 3), fence("own", 2), later, StoredRecord(key: sentinel, version: [5], value: [1]),
            ])
            let lease = try await PostgresTests.lease("b", at: database.address)
            _ = try await lease.claim(PostgresTests.claims(1, 3))
            // The store fails if it calls one of the other functions.
            for name in ["process_hub_put", "process_hub_keep"] {
                try await database.execute(
                    "drop function \(name); create function \(name)() returns void language sql as ''")
            }
            func slot(_ child: ChildID) -> StoredRecord.Key {
                .init(hub: sentinel.hub, part: .hub, child: ChildID("s\(child)"))
            }
            func isSaved(_ child: ChildID, sentinel version: UInt8 = 4, fields: FieldRow? = nil) async -> Bool {
                var record = state(child)
                record.fields = fields
                let check = StoredRecord(key: sentinel, version: [version], value: StoreSentinel.checkValue)
                let next = StoredRecord(key: slot(child), version: [6], value: StoreSentinel.value)
                let result = try? await store.write([record, check, next], reading: [fence(child, 0).key])
                return result?.refused == [sentinel]
            }
            let entries = "select count(*) from process_hub_entries"
            #expect(await isSaved("own", fields: FieldRow(layout: Array(" t".utf8), entries: Array(" tv".utf8))))
            #expect(try await database.execute(entries) == "1")
            for child: ChildID in ["own", "unfenced"] { #expect(await isSaved(child)) }
            #expect(try await database.execute(entries) == "0")
            for child: ChildID in ["late", "stale", "c-0"] { #expect(await !isSaved(child)) }
            #expect(await !isSaved("lost", sentinel: 5))
            #expect(try await store.states(of: "h", after: nil, limit: 9) == [state("own"), later, state("unfenced")])
            #expect(
                try await store.read(["own", "late", "stale", "c-0", "lost"].map(slot)).map(\.key) == [slot("own")])
        }

        @Test("a state that was queued before its successor's fence is saved")
        func sameNode() async throws {
            let store = PostgresStore.postgres(try await TestDatabase().address)
            let records = [state("x"), fence("x", 3)]
            let result = try await store.write(records, reading: records.map(\.key))
            #expect(result.refused.isEmpty && result.found.contains(records[0]))
        }
    }
#endif
