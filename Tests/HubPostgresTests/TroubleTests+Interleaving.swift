// SPDX-License-Identifier: Apache-2.0

#if Postgres
    import Dispatch
    import HubCore
    import HubStores
    import HubTesting
    import ProcessHub
    import TestPostgres
    import TestSupport
    import Testing

    @testable import HubPostgres

    // MARK: - Writes and grants in flight

    extension TroubleTests {
        private final class OneConnection: PostgresDriver, @unchecked Sendable {  // Only `queue` uses the connection.
            private let queue = DispatchQueue(label: "session")
            private let connection: Connection

            init(_ address: String) throws {
                connection = try Connection(to: ConnectionString(address))
                connection.allowsTransactions = true
            }

            func rows(of statement: String, _ parameters: [PostgresParameter]) async throws -> [[[UInt8]]] {
                let request = Request(statement, parameters)
                return try await request.rows {
                    queue.async {
                        request.answer(Result { try self.connection.rows(of: request, timeLimit: .seconds(60)) })
                    }
                }
            }
        }

        /// A node whose transaction stays open until the test commits it.
        private struct Session {
            let driver: OneConnection
            let store: PostgresStore
            let lease: any OwnershipLease

            init(_ name: NodeName, at address: String) async throws {
                driver = try OneConnection(address)
                store = PostgresStore(driver)
                lease = try await PostgresAuthority(driver, leaseTime: .seconds(600)).lease(for: "h", in: "", to: name)
            }

            func run(_ statement: String) async throws { _ = try await driver.rows(of: statement, []) }

            func claim(_ child: ChildID, _ time: UInt64, after: UInt64? = nil) async throws {
                let claim = OwnershipClaim(child: child, epoch: epoch(time), predecessor: after.map(epoch))
                #expect(try await lease.claim([claim]) == [.granted])
            }

            func release(_ child: ChildID, _ time: UInt64) async throws {
                try await lease.release([OwnershipClaim(child: child, epoch: epoch(time), predecessor: nil)])
            }
        }

        private func sessions(_ route: Route) async throws -> (Session, Session) {
            let address = try await address(route)
            return (try await Session("a", at: address), try await Session("b", at: address))
        }

        private func untilOneWaits() async throws {
            try await eventually {
                try await database.execute("select count(*) from pg_locks where not granted") == "1"
            }
        }

        @Test(
            "a save and the wake and sleep of another process do not wait for each other", .live, arguments: Route.all)
        func apart(route: Route) async throws {
            let (a, b) = try await sessions(route)
            try await a.claim("x", 1)
            for (open, time) in [(a, UInt64(10)), (b, 20)] {
                try await open.run("begin")
                #expect(try await a.store.write([record]).isEmpty)
                try await b.claim("y", time)
                try await b.release("y", time)
                #expect(try await a.store.write([record, PostgresTests.state("stopped", 1, [])]).isEmpty)
                try await open.run("commit")
            }
        }

        @Test("a grant waits for a write in flight, with or without an earlier owner", .live, arguments: Route.all)
        func writeFirst(route: Route) async throws {
            let (a, b) = try await sessions(route)
            try await a.claim("owned", 1)
            try await b.claim("released", 1)
            for child in ["owned", "unowned", "released"] as [ChildID] {
                let record = PostgresTests.state(child, 1)
                try await a.run("begin")
                #expect(try await a.store.write([record]).isEmpty)
                let successor = Task {
                    if child == "released" { try await b.release(child, 1) }
                    try await b.claim(child, 2, after: 1)
                    return try await b.store.read([record.key])
                }
                try await untilOneWaits()
                try await a.run("commit")
                #expect(try await successor.value == [record])
            }
        }

        @Test("a write waits for a grant in flight without holding a row, and is refused", .live, arguments: Route.all)
        func grantFirst(route: Route) async throws {
            let (a, b) = try await sessions(route)
            try await a.claim("owned", 1)
            for child in ["owned", "unowned"] as [ChildID] {
                let other: ChildID = "beside \(child)"
                try await a.claim(other, 1)
                try await b.run("begin")
                try await b.claim(child, 2, after: 1)
                async let refused = a.store.write([other, child].map { PostgresTests.state($0, 1) })
                try await untilOneWaits()
                try await b.claim(other, 2, after: 1)
                try await b.run("commit")
                #expect(try await refused.count == 2)
            }
        }

        @Test("the choice of lz4 waits for no long transaction, and gives way to an operator's own", .live)
        func compression() async throws {
            let a = try await Session("a", at: database.address)
            let methods = "select enumvals from pg_settings where name = 'default_toast_compression'"
            guard try await database.execute(methods).contains("lz4") else { return }
            func methodAfterStart() async throws -> String {
                #expect(try await PostgresStore(try OneConnection(database.address)).write([record]).isEmpty)
                return try await database.execute(
                    """
                    select 'is ' || attcompression::text from pg_attribute
                    where attrelid = 'process_hub_records'::regclass and attname = 'value'
                    """)
            }
            let undo = "delete from process_hub_schema where version < -2; alter table process_hub_records alter value"
            try await database.execute(undo + " set compression default")
            try await a.run("begin")
            try await a.run("select from process_hub_records")
            #expect(await failure { try await methodAfterStart() }.contains("a long transaction uses them"))
            try await a.run("commit")
            #expect(try await methodAfterStart() == "is l")
            try await database.execute(undo + " set compression pglz")
            #expect(try await methodAfterStart() == "is p")
        }
    }

    // MARK: - Saves and fences in flight

    extension TroubleTests {
        private func fence(_ time: UInt64) -> StoredRecord {
            StoredRecord(key: .init(hub: "h\tfences", part: .hub, child: "x"), version: epoch(time).bytes, value: [])
        }

        /// Without `isCombined`, it does what a node of 1.0.0 does.
        private func write(
            _ record: StoredRecord, thenRead key: StoredRecord.Key, in store: PostgresStore, isCombined: Bool
        )
            async throws -> [StoredRecord]
        {
            let found = try await store.write([record], reading: isCombined ? [key] : []).found
            return found.isEmpty ? try await store.read([key]) : found
        }

        @Test(
            "of a save and a successor's fence, the second waits for the first and sees it, in either release", .live,
            arguments: Route.all)
        func saveBesideFence(route: Route) async throws {
            let (a, b) = try await sessions(route)
            let (save, successor) = (PostgresTests.state("x", 1, [2]), fence(2))
            for (first, seen, second) in [(save, fence(1), successor), (successor, record, save)] {
                for isCombined in [true, false] {
                    try await a.run("delete from process_hub_records")
                    _ = try await a.store.write([record, fence(1)])
                    try await a.run("begin")
                    #expect(try await a.store.write([first], reading: [second.key]).found == [seen])
                    async let found = write(second, thenRead: first.key, in: b.store, isCombined: isCombined)
                    try await untilOneWaits()
                    try await a.run("commit")
                    #expect(try await found == [first])
                    // A node of 1.0.0 saves without reading its fence.
                    let isRefused = second == save && isCombined
                    #expect(try await a.store.read([save.key]) == [isRefused ? record : save])
                }
            }
        }

        @Test("a write leaves out rows that are missing, large or being written, and waits for none", .live)
        func leftOut() async throws {
            let (a, b) = try await sessions(.direct)
            let large = PostgresTests.state("large", 2, .init(repeating: 1, count: Limits.readInWriteBytes + 1))
            _ = try await a.store.write([large, fence(1)])
            try await b.run("begin")
            _ = try await b.store.write([fence(2)])
            let other = PostgresTests.state("other", 1)
            let keys = [fence(1).key, large.key, PostgresTests.state("missing", 1).key, other.key]
            let result = try await a.store.write(
                [record, other, other, PostgresTests.state("large", 1)], reading: keys)
            #expect(result.found == [other] && result.refused == [large.key, record.key])
            try await b.run("commit")
        }

        @Test("a save is refused while a successor's fence is being written, although it cannot see that fence", .live)
        func saveDuringFence() async throws {
            let (a, b) = try await sessions(.direct)
            let save = StoredRecord(key: record.key, version: epoch(1).bytes + [1], value: [2])
            _ = try await a.store.write([record, fence(1)])
            try await b.run("begin")
            _ = try await b.store.write([fence(2)])
            let result = try await a.store.write([save], reading: [fence(1).key])
            #expect(result.refused == [save.key] && result.found.isEmpty)
            #expect(try await a.store.read([fence(1).key]) == [fence(1)])
            try await b.run("commit")
            #expect(try await b.store.read([save.key]) == [record])
        }

        @Test("a save is refused, sees the successor's fence or is seen by the successor, however they race", .live)
        func saveRacesFence() async throws {
            let (a, b) = try await sessions(.direct)
            for round in UInt64(1)...120 {
                let (save, successor) = (PostgresTests.state("x", round), fence(round + 1))
                async let states = write(successor, thenRead: save.key, in: b.store, isCombined: round % 3 != 1)
                let saved = try await a.store.write([save], reading: round % 3 != 0 ? [successor.key] : [])
                let fences = saved.found.isEmpty ? try await a.store.read([successor.key]) : saved.found
                let isSeen = try await states == [save]
                if saved.refused.isEmpty {
                    #expect(fences == [successor] || isSeen)
                } else {
                    #expect(try await a.store.read([save.key]) != [save])
                }
            }
        }

        @Test("a fence that is written again is kept for 30 days from then", .live)
        func fenceIsRenewed() async throws {
            let store = PostgresStore.postgres(database.address)
            _ = try await store.write([fence(1)])
            try await database.execute("update process_hub_records set removed = now() - interval '23 hours'")
            _ = try await store.write([fence(2)])
            #expect(
                try await database.execute("select removed > now() - interval '1 hour' from process_hub_records") == "t"
            )
        }

        @Test("a hub answers calls from a state that came with its fence, and none once a successor has fenced", .live)
        func fencedHub() async throws {
            for count in 1...2 {
                let node = Node(name: "a")
                let hub = try Hub("h", on: node) { [address = database.address] in
                    $0.processes = [Tally.self]
                    $0.store = .postgres(address)
                }
                try await node.run {
                    let tally = try hub.process("x", as: Tally.self, orStart: .init(), idle: .seconds(60))
                    #expect(try await withCallDeadline(.seconds(60)) { try await tally.add() } == count)
                    guard count == 2 else { return }
                    try await database.execute(
                        "update process_hub_records set version = set_byte(version, 0, 127) where (part, child) = ('hub', 'x')"
                    )
                    await #expect(throws: HubError.self) {
                        try await withCallDeadline(.milliseconds(300)) { try await tally.add() }
                    }
                }
            }
        }
    }

    // MARK: - Slow records

    extension TroubleTests {
        @Test("states that exceed the statement timeout only together are all saved", .live, arguments: Route.all)
        func slowTogether(route: Route) async throws {
            try await withTestCluster(nodes: 1) { [address = try await address(route)] in
                $0.processes = [Tally.self]
                $0.store = .postgres(address)
            } body: { cluster in
                var all: [Tally] = []
                for number in 0..<12 { all.append(try await cluster.hub.start(Tally.self, id: "t-\(number)")) }
                // The timeout comes with the third state of a statement, however busy the machine is.
                try await database.execute(
                    """
                    create function slow() returns trigger language plpgsql as $$ begin
                        perform pg_sleep(0.02);
                        if set_config('test.states', concat(current_setting('test.states', true), 'x'), true) = 'xxx' then
                            raise query_canceled;
                        end if;
                        return new;
                    end $$;
                    create trigger slow before insert on process_hub_records
                    for each row when (new.part = 'state') execute function slow()
                    """)
                await withDiscardingTaskGroup { group in
                    for tally in all { group.addTask { _ = try? await tally.add() } }
                }
                for tally in all { try await eventually { (try? await tally.count) == 1 } }
            }
        }
    }
#endif
