// SPDX-License-Identifier: Apache-2.0

#if Postgres
    import HubCore
    import HubPostgres
    import HubStores
    import TestPostgres
    import TestSupport
    import Testing

    private func states(_ names: String, _ time: UInt64) -> [StoredRecord] {
        names.map { PostgresTests.state(ChildID(String($0)), time) }
    }

    private func fences(_ names: String, _ time: UInt64) -> [StoredRecord] {
        states(names, time).map {
            let key = StoredRecord.Key(hub: "h\tfences", part: .hub, child: $0.key.child)
            return StoredRecord(key: key, version: epoch(time).bytes, value: [])
        }
    }

    private func group(_ names: String, _ time: UInt64) -> [StoredRecord] { states(names, time) + fences(names, time) }

    extension PostgresTests {
        @Test("a later state, fence or grant refuses its own group only, and a commit can be repeated", .live)
        func commitVerdicts() async throws {
            let driver = LibpqDriver(try await TestDatabase().address)
            let store = PostgresStore(driver)
            let lease = try await PostgresAuthority(driver, leaseTime: .seconds(3_600)).lease(for: "h", in: "", to: "a")
            let later = states("b", 5) + fences("d", 5)
            _ = try await store.write(later)
            _ = try await lease.claim([
                OwnershipClaim(child: "f", epoch: epoch(5), predecessor: nil),
                OwnershipClaim(child: "g", epoch: epoch(4), predecessor: nil),
            ])
            let groups = [group("ab", 4), group("cd", 4), group("ef", 4), group("gh", 4), [], group("ih", 3)]
            for _ in 0..<2 {
                #expect(try await store.commit(groups) == [false, false, false, true, true, false])
                let stored = try await store.read(group("abcdefghi", 1).map(\.key))
                #expect(Set(stored) == Set(later + group("gh", 4)))
            }
        }

        @Test("a successor finds a commit or shuts it out, and neither deadlocks with a batch", .live)
        func commitRaces() async throws {
            let store = PostgresStore(LibpqDriver(try await TestDatabase().address, timeLimit: .seconds(600)))
            for time in stride(from: UInt64(2), to: 80, by: 2) {
                async let verdicts = store.commit([group("dc", time), group("ba", time)])
                async let refused = store.write(group("cd", time))
                _ = try await store.write(fences("a", time + 1))
                let found = try await store.read(states("ab", time).map(\.key)).filter(states("ab", time).contains)
                #expect(try await verdicts == [true, found.count == 2] && found.count != 1)
                #expect(try await refused.isEmpty)
            }
        }
    }
#endif
